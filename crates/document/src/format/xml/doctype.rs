//! The document type declaration (XML 1.0, production 28). Its DTD is never loaded, and it cannot declare anything.

use crate::format::position::Refusal;

use super::cursor::{Cursor, Result};

/// The start of the declaration.
pub(super) const START: &str = "<!DOCTYPE";

/// Skips the declaration. An internal subset must be empty.
pub(super) fn skip(cursor: &mut Cursor<'_>) -> Result<()> {
    let start = cursor.at;
    cursor.at += START.len();
    space(cursor)?;
    cursor.qname()?;
    if cursor.skip_space() {
        external_id(cursor)?;
        cursor.skip_space();
    }
    if cursor.eat("[") {
        cursor.skip_space();
        if !cursor.eat("]") {
            let message = "a document type declaration with an internal subset is not allowed";
            return Err(Refusal::new("xml-doctype", start, message));
        }
        cursor.skip_space();
    }
    if cursor.eat(">") { Ok(()) } else { cursor.refused("the document type declaration is not well-formed") }
}

/// Skips production 75 `ExternalID`, if it is next.
fn external_id(cursor: &mut Cursor<'_>) -> Result<()> {
    if cursor.eat("PUBLIC") {
        space(cursor)?;
        let (start, end) = cursor.quoted()?;
        if let Some(at) = cursor.part(start, end).find(|character| !is_public_id_char(character)) {
            return cursor.refused_at(start + at, "the character is not allowed in a public identifier");
        }
    } else if !cursor.eat("SYSTEM") {
        return Ok(());
    }
    space(cursor)?;
    cursor.quoted().map(drop)
}

fn space(cursor: &mut Cursor<'_>) -> Result<()> {
    if cursor.skip_space() { Ok(()) } else { cursor.refused("white space is missing in the document type declaration") }
}

/// Checks production 13 `PubidChar`.
fn is_public_id_char(character: char) -> bool {
    character.is_ascii_alphanumeric() || " \r\n-'()+,./:=?;!*#@$_%".contains(character)
}
