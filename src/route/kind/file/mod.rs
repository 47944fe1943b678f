//! The source and the target `file`.

pub(crate) mod headers;
mod names;
mod source;
mod target;

use std::ops::Range;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{SourceFile, codes};
use crate::route::compile::Compiler;

pub(crate) use names::{LONGEST_NAME, Marker, REASON_SUFFIX, split_extension};
pub(crate) use source::{Completion, Done, FileFeed, FileSource};
pub(crate) use target::{FileTarget, FileWrite};

/// The key `folder`, with its place.
#[derive(Clone, Debug)]
pub(crate) struct Folder {
    pub(crate) path: String,
    pub(crate) file: SourceFile,
    pub(crate) span: Range<usize>,
}

impl Folder {
    fn compile(written: &Spanned<String>, compiler: &mut Compiler<'_>) -> Option<Self> {
        let Spanned { value: path, span } = written.clone();
        if path.is_empty() || path.starts_with('~') || path.contains("${") || path.contains(char::is_control) {
            let hint = "write a path without variables, such as `inbox` or `/srv/erp/out`; `file.root` of the settings \
                        moves all relative paths";
            compiler.error(codes::VALUE_INVALID, &span, format!("`{}` is not a folder", path.escape_debug()), hint);
            return None;
        }
        Some(Self { path, file: compiler.file.clone(), span })
    }
}
