//! Parses a source into jq's syntax tree, with errors in plain words at their positions.

use jaq_core::load::lex::{self, Tok, Token};
use jaq_core::load::parse::{self, Term};
use jaq_core::load::{Lexer, Parser};

use crate::diagnostic::codes;

use super::CompileError;

/// Maximum nesting of brackets and interpolated strings.
const MAX_NESTING: usize = 200;
/// Maximum number of tokens in a program. This limits the depth of its syntax tree.
const MAX_TOKENS: usize = 10_000;
/// Stack size for a tree as deep as [`MAX_TOKENS`].
pub(crate) const STACK_BYTES: usize = 256 << 20;

/// A directive `include "name";` at the start of a program.
pub(crate) struct Include<'s> {
    pub(crate) name: String,
    /// The name with its quotes, as a slice of the source.
    pub(crate) written: &'s str,
}

/// Parses a program, or returns all errors.
pub(crate) fn program(source: &str) -> Result<(Vec<Include<'_>>, Term<&str>), Vec<CompileError>> {
    let tokens = tokens(source)?;
    let (mut includes, mut rest) = (Vec::new(), tokens.as_slice());
    while let [Token("include", _), Token(written, Tok::Str(_)), Token(";", _), after @ ..] = rest {
        includes.push(Include { name: written.trim_matches('"').to_owned(), written });
        rest = after;
    }
    refuse_directive(source, rest, "start the program with `include \"name\";` for the file `transforms/name.jq`")?;
    let term = Parser::new(rest).parse(Parser::term).map_err(|errors| parse_errors(source, &errors))?;
    Ok((includes, term))
}

/// Parses a file that has only definitions, or returns all errors.
pub(crate) fn definitions(source: &str) -> Result<Vec<parse::Def<&str>>, Vec<CompileError>> {
    let tokens = tokens(source)?;
    // The metadata of a library has no effect.
    let ([Token("module", _), Token(_, Tok::Block(_)), Token(";", _), tokens @ ..] | tokens) = tokens.as_slice();
    refuse_directive(source, tokens, "a file of functions has only definitions, such as `def cents: . * 100;`")?;
    Parser::new(tokens).parse(Parser::defs).map_err(|errors| parse_errors(source, &errors))
}

fn tokens(source: &str) -> Result<Vec<Token<&str>>, Vec<CompileError>> {
    if let Some(at) = too_deep(source) {
        let message = format!("the program nests more than {MAX_NESTING} levels of brackets");
        return Err(vec![error(source, slice(source, at), message, "name the inner part with `def` or `as $name`")]);
    }
    let tokens = Lexer::new(source).lex().map_err(|errors| {
        let mut errors: Vec<_> = errors.iter().map(|found| lex_error(source, found)).collect();
        errors.truncate(5);
        errors
    })?;
    if count(&tokens) > MAX_TOKENS {
        let message = format!("the program has more than {MAX_TOKENS} tokens");
        return Err(vec![error(source, source, message, "split it into several transforms, or move data to `tables`")]);
    }
    Ok(tokens)
}

fn refuse_directive(source: &str, tokens: &[Token<&str>], hint: &str) -> Result<(), Vec<CompileError>> {
    let [Token(word @ ("import" | "include" | "module"), _), ..] = tokens else { return Ok(()) };
    let refused = error(source, word, format!("`{word}` is not allowed in this form or place"), hint);
    Err(vec![CompileError { code: codes::MAPPING_REFUSED, ..refused }])
}

fn parse_errors(source: &str, errors: &[parse::TError<'_, &str>]) -> Vec<CompileError> {
    errors.iter().take(5).map(|found| parse_error(source, found)).collect()
}

/// Returns the byte where brackets are nested too deeply for the lexer, which is recursive.
fn too_deep(source: &str) -> Option<usize> {
    let mut open: Vec<bool> = Vec::new();
    let mut bytes = source.bytes().enumerate();
    while let Some((at, byte)) = bytes.next() {
        let in_string = open.last() == Some(&true);
        match byte {
            b'"' if in_string => drop(open.pop()),
            b'\\' if in_string => {
                if let Some((_, b'(')) = bytes.next() {
                    open.push(false);
                }
            }
            _ if in_string => {}
            b'"' => open.push(true),
            b'(' | b'[' | b'{' => open.push(false),
            b')' | b']' | b'}' => drop(open.pop()),
            b'#' => {
                for (_, byte) in bytes.by_ref() {
                    if byte == b'\n' {
                        break;
                    }
                }
            }
            _ => {}
        }
        if open.len() > MAX_NESTING {
            return Some(at);
        }
    }
    None
}

fn count(tokens: &[Token<&str>]) -> usize {
    let inner = |Token(_, token): &Token<&str>| match token {
        Tok::Block(tokens) => count(tokens),
        Tok::Str(parts) => parts
            .iter()
            .map(|part| match part {
                lex::StrPart::Term(token) => count(std::slice::from_ref(token)),
                _ => 1,
            })
            .sum(),
        _ => 0,
    };
    tokens.iter().map(|token| 1 + inner(token)).sum()
}

/// Returns the byte range of a slice within the source.
pub(crate) fn place(source: &str, part: &str) -> Option<(usize, usize)> {
    let start = (part.as_ptr() as usize).checked_sub(source.as_ptr() as usize)?;
    let end = start.checked_add(part.len())?;
    source.get(start..end).map(|_| (start, end))
}

/// Returns the character at a byte, or an empty slice at the end.
fn slice(source: &str, at: usize) -> &str {
    let rest = source.get(at..).unwrap_or_default();
    let len = rest.chars().next().map_or(0, char::len_utf8);
    rest.get(..len).unwrap_or_default()
}

fn error(source: &str, part: &str, message: String, hint: &str) -> CompileError {
    let (start, end) = place(source, part).unwrap_or((source.len(), source.len()));
    let hint = (!hint.is_empty()).then(|| hint.to_owned());
    CompileError { code: codes::MAPPING_SYNTAX, span: start..end, message, hint }
}

fn lex_error(source: &str, (expected, rest): &lex::Error<&str>) -> CompileError {
    let at = place(source, rest).map_or(source.len(), |(start, _)| start);
    let found = slice(source, at);
    let (message, hint) = match expected {
        lex::Expect::Delim("\"") => ("a string is not closed".to_owned(), "end it with `\"`".to_owned()),
        lex::Expect::Delim(open) => {
            let close = match *open {
                "(" => ")",
                "[" => "]",
                _ => "}",
            };
            let before = if found.is_empty() { "at the end".to_owned() } else { format!("before `{found}`") };
            (format!("`{open}` is not closed: `{close}` is missing"), format!("add `{close}` {before}"))
        }
        lex::Expect::Digit => {
            ("a number must end with a digit".to_owned(), "write the digits, as in `1.0` or `1e3`".into())
        }
        lex::Expect::Ident => ("a name must follow `$` or `@`".to_owned(), "as in `$name` or `@uri`".into()),
        lex::Expect::Escape => (
            format!("`\\{found}` is not a valid escape sequence"),
            r#"use one of `\"` `\\` `\/` `\b` `\f` `\n` `\r` `\t` `\u0000` or `\(…)`"#.into(),
        ),
        lex::Expect::Unicode => {
            ("`\\u` must be followed by four hexadecimal digits".to_owned(), "as in `\\u00e9`".into())
        }
        _ if found == "'" => ("`'` does not start a string".to_owned(), "write strings in double quotes".into()),
        _ => (
            format!("`{found}` is not expected here"),
            "check for an extra bracket, or for the syntax of another language".into(),
        ),
    };
    error(source, found, message, &hint)
}

fn parse_error(source: &str, (expected, found): &parse::TError<'_, &str>) -> CompileError {
    let part = found.map_or(source.get(source.len()..).unwrap_or_default(), |Token(text, _)| text);
    let first = part.split(char::is_whitespace).next().unwrap_or_default();
    let first = if first.chars().count() > 20 { slice(first, 0) } else { first };
    let (got, shown) = match found {
        None => ("the program ends".to_owned(), part),
        Some(_) => (format!("found `{first}`"), if first.is_empty() { part } else { first }),
    };
    if first == "?" && source.contains("?//") {
        let mut refused = error(source, part, "`?//` is not part of the mapping language".into(), "");
        refused.code = codes::MAPPING_REFUSED;
        refused.hint = Some("use `if` to choose what to destructure".into());
        return refused;
    }
    let (want, hint) = match expected {
        parse::Expect::Just(word) => (format!("`{word}`"), String::new()),
        parse::Expect::Var => ("a variable".into(), "as in `$name`".into()),
        parse::Expect::Pattern => ("a pattern".into(), "as in `as $name`, `as [$a, $b]`, `as {key: $name}`".into()),
        parse::Expect::ElseOrEnd => ("`elif`, `else` or `end`".into(), "close an `if` with `end`".into()),
        parse::Expect::CommaOrRBrack => ("`,` or `]`".into(), String::new()),
        parse::Expect::CommaOrRBrace => {
            ("`,` or `}`".into(), "put a value with low-precedence operators in parentheses: `{ key: (a, b) }`".into())
        }
        parse::Expect::SemicolonOrRParen => ("`;` or `)`".into(), "arguments are separated by `;`".into()),
        parse::Expect::Term => ("an expression".into(), String::new()),
        parse::Expect::Key => ("a key".into(), "as in `.name`, `.\"a name\"` or `.[\"@id\"]`".into()),
        parse::Expect::Ident => ("a name".into(), String::new()),
        parse::Expect::Arg => ("a parameter".into(), "as in `def f(g; $x): …;`".into()),
        parse::Expect::Str => ("a string".into(), String::new()),
        parse::Expect::Nothing => ("an operator or the end".into(), "join expressions with `|` or `,`".into()),
        _ => ("something else".into(), String::new()),
    };
    let hint = match (hint.is_empty(), found) {
        (false, _) => hint,
        (true, None) => format!("add {want} at the end"),
        (true, Some(_)) => format!("add {want} before `{first}`, or remove `{first}`"),
    };
    error(source, shown, format!("{want} is expected here, but {got}"), &hint)
}
