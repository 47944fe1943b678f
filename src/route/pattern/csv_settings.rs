//! Checks the settings that `read_csv` and `write_csv` share. Each function reports a mistake and returns `None`.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::format::Charset;
use crate::format::csv::{Columns, Delimiter};
use crate::message::Text;
use crate::route::compile::Compiler;

/// Resolves the contract of one row.
pub(super) fn contract(compiler: &mut Compiler<'_>, written: &Spanned<String>) -> Option<(Arc<Contract>, Columns)> {
    let contract = compiler.contract(written)?;
    let problem = match contract.columns() {
        None => "is not a JSON Schema of an object".to_owned(),
        Some(columns) => match columns.nested() {
            Some(name) => format!("requires `{name}`, which does not fit into a cell"),
            None => return Some((contract, columns)),
        },
    };
    let hint = "name the contract of one row: an object of texts, numbers and booleans";
    invalid(compiler, &written.span, format!("`{}` {problem}", written.value), hint);
    None
}

pub(super) fn delimiter(compiler: &mut Compiler<'_>, written: &Spanned<String>) -> Option<Delimiter> {
    let delimiter = Delimiter::parse(&written.value);
    if delimiter.is_none() {
        let hint = "write one character such as `\";\"`, or the word `tab`";
        invalid(compiler, &written.span, format!("`{}` cannot be a delimiter", written.value), hint);
    }
    delimiter
}

pub(super) fn charset(compiler: &mut Compiler<'_>, written: &Spanned<String>) -> Option<Charset> {
    let charset = Charset::named(&written.value);
    if charset.is_none() {
        let hint = "write a name such as `windows-1252`, `iso-8859-15`, `shift_jis` or `utf-16`";
        invalid(compiler, &written.span, format!("unknown charset `{}`", written.value), hint);
    }
    charset
}

/// Checks a list of column names. Several columns may have no name.
pub(super) fn names(compiler: &mut Compiler<'_>, written: &Spanned<Vec<Spanned<String>>>) -> Option<Vec<Text>> {
    let mut seen = BTreeSet::new();
    if let Some(twice) = written.value.iter().find(|name| !name.value.is_empty() && !seen.insert(&name.value)) {
        invalid(compiler, &twice.span, format!("the column `{}` is listed twice", twice.value), "rename one");
        return None;
    }
    if seen.is_empty() {
        invalid(compiler, &written.span, "the list names no column", "write names, such as `[sku, quantity]`");
        return None;
    }
    Some(written.value.iter().map(|name| Text::from(name.value.as_str())).collect())
}

/// Reports an invalid setting.
pub(super) fn invalid(compiler: &mut Compiler<'_>, span: &Range<usize>, message: impl Into<String>, hint: &str) {
    compiler.report(Diagnostic::error(codes::VALUE_INVALID, compiler.file, span.clone(), message.into()).hint(hint));
}
