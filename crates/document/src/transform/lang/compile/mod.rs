//! Compiles jq's syntax tree.

pub(crate) mod call;
pub(crate) mod literal;
pub(crate) mod lower;
pub(crate) mod names;
pub(crate) mod reads;
pub(crate) mod refused;
pub(crate) mod shared;
