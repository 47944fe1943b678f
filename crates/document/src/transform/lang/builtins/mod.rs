//! The functions of the language.

pub(crate) mod collections;
pub(crate) mod format;
pub(crate) mod native;
pub(crate) mod pattern;
pub(crate) mod special;
pub(crate) mod time;
pub(crate) mod xml;
