//! `$caller` in the steps of a route.
//!
//! The name of the caller is a control header. Its claims, roles and address are in a header whose seal covers route, id,
//! URL and body. So a copy of this header proves nothing for another request.

use std::sync::{LazyLock, OnceLock};

use regex::Regex;
use trunkline_http::callers::visitor;

use crate::format::json;
use crate::message::{Failure, Field, Headers, Limits, Message, Text, Value, header_names as names};
use crate::route::ports::signer::Signer;
use crate::transform::Embedded;

/// The prefix of message headers with values from the path of a request.
pub const PATH_PREFIX: &str = "path-";
/// The prefix of message headers with query parameters of a request.
pub const QUERY_PREFIX: &str = "query-";

/// The members of `$caller` that need the seal.
const SEALED: [&str; 3] = ["roles", "claims", "address"];

/// A claim in the source of a program, such as `.claims.email` or `.claims["a.b"].c // 0`.
static CLAIM: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let claim = r#"\.claims(?:\.(?<plain>[[:word:]]+)|\.?\[?"(?<quoted>[^"]*)"\]?)"#;
    Regex::new(&format!(r"{claim}[.?[:word:]]*(?<alternative>[[:space:]]*//)?")).ok()
});

/// Returns `$caller` with all members. A caller without a token has no claims.
pub(crate) fn value(name: &str, roles: &[String], claims: Option<Value>, address: &str) -> Value {
    [
        (Text::borrowed("name"), Value::from(name)),
        (Text::borrowed("roles"), roles.iter().map(|role| Value::from(role.as_str())).collect()),
        (Text::borrowed("claims"), claims.unwrap_or_else(|| std::iter::empty::<(Text, Value)>().collect())),
        (Text::borrowed("address"), Value::from(address)),
    ]
    .into_iter()
    .collect()
}

/// Writes the members of `$caller` into a message that has its final id and body.
pub(crate) fn write(message: &mut Message, route: &str, caller: &Value, signer: &Signer) {
    let sealed = signer.seal(&json::compact(caller), &context(message, route));
    message.headers.insert(Text::borrowed(names::CALLER_CLAIMS), sealed);
}

/// Returns `$caller` with only its `name`, or `null` if the message has not come over HTTP.
pub(crate) fn named(headers: &Headers) -> Value {
    name(headers).map_or(Value::Null, |name| [name].into_iter().collect())
}

/// The sealed caller of one message. The seal covers the whole body, so it is verified only at its first use.
#[derive(Debug, Default)]
pub(crate) struct Proof(OnceLock<Box<Result<Value, &'static str>>>);

impl Proof {
    fn caller(&self, message: &Message, route: &str, signer: &Signer) -> &Result<Value, &'static str> {
        self.0.get_or_init(|| Box::new(verified(message, route, signer)))
    }

    /// Returns the id of the anonymous visitor that has sent the message to this route, if there is one.
    ///
    /// # Errors
    /// The message names a caller that cannot be verified, and that may thus be a visitor.
    pub(crate) fn visitor(
        &self,
        message: &Message,
        route: &str,
        signer: &Signer,
    ) -> Result<Option<&str>, &'static str> {
        // The name is removed with an invalid signature, but the claims stay.
        if ![names::CALLER, names::CALLER_CLAIMS].into_iter().any(|name| message.headers.contains_key(name)) {
            return Ok(None);
        }
        let caller = self.caller(message, route, signer).as_ref().map_err(|reason| *reason)?;
        let claim = |name: &str| caller.get("claims")?.get(name)?.as_str();
        Ok(claim("sub").filter(|_| claim("iss") == Some(visitor::ISSUER)))
    }
}

/// The members and claims of `$caller` that a program names.
#[derive(Debug)]
pub(crate) struct Access {
    sealed_members: Vec<&'static str>,
    required_claims: Vec<Text>,
}

impl Access {
    pub(crate) fn of(program: &Embedded) -> Self {
        let sealed_members: Vec<_> = SEALED.into_iter().filter(|member| is_named(program, member)).collect();
        let claims = sealed_members.contains(&"claims").then(|| required_claims(program).map(Text::from).collect());
        Self { sealed_members, required_claims: claims.unwrap_or_default() }
    }

    /// Returns `$caller` for the program. It has only the members that the program names, so that a program that copies
    /// the whole variable passes no claims on. `proof` must belong to `message`.
    ///
    /// # Errors
    /// The program names a member that cannot be verified. With `null` in its place, a filter by user would be omitted.
    pub(crate) fn read(
        &self,
        program: &Embedded,
        message: &Message,
        proof: &Proof,
        route: &str,
        signer: &Signer,
    ) -> Result<Value, Failure> {
        if self.sealed_members.is_empty() {
            return Ok(named(&message.headers));
        }
        let caller = proof.caller(message, route, signer);
        let member = |name: &'static str| {
            let unknown = |reason: &str| program.failure(&format!("`$caller.{name}` cannot be verified: {reason}"));
            match caller.as_ref().map_err(|reason| unknown(reason))?.get(name) {
                Some(Value::Object(claims)) if claims.is_empty() => Err(unknown("the caller has sent no token")),
                Some(Value::Null) | None => Err(unknown("it is not known")),
                Some(value) => Ok((Text::borrowed(name), value.clone())),
            }
        };
        let sealed = self.sealed_members.iter().copied().map(member);
        let caller = name(&message.headers).map(Ok).into_iter().chain(sealed).collect::<Result<_, _>>()?;
        self.require(program, &caller, |claim| claim == "sub")?;
        Ok(caller)
    }

    /// Fails if `$caller` lacks a claim that the program requires. With `null` in its place, all such users would share
    /// a key, or a filter by user would be omitted.
    pub(crate) fn require(
        &self,
        program: &Embedded,
        caller: &Value,
        counts: impl Fn(&str) -> bool,
    ) -> Result<(), Failure> {
        let Some(claims) = caller.get("claims") else { return Ok(()) };
        let mut required = self.required_claims.iter().map(Text::as_str);
        match required.find(|name| counts(name) && matches!(claims.get(name), None | Some(Value::Null))) {
            Some(name) => Err(program.failure(&format!("the token has no `{name}`; add `// null` if it is optional"))),
            None => Ok(()),
        }
    }
}

fn name(headers: &Headers) -> Option<(Text, Value)> {
    Some((Text::borrowed("name"), Value::from(headers.get(names::CALLER)?.as_str()?)))
}

/// Whether a program reads a member directly, or can reach it in another way, such as `$caller | .claims`.
fn is_named(program: &Embedded, member: &str) -> bool {
    let source = program.source();
    let may_reach = || source.contains(member) && source.split("$caller").skip(1).any(passes_on);
    program.members("caller").any(|read| read.map_or_else(may_reach, |read| read == member))
}

/// Whether the source after a variable hands its value to a filter. A copy or a test of the value does not.
fn passes_on(rest: &str) -> bool {
    let rest = rest.trim_start();
    !rest.is_empty() && ![",", "}", "]", ".", "==", "!=", "then", "and", "or"].iter().any(|end| rest.starts_with(end))
}

/// Returns the claims that a program names without an alternative after `//`.
fn required_claims(program: &Embedded) -> impl Iterator<Item = &str> {
    let found = CLAIM.iter().flat_map(|pattern| pattern.captures_iter(program.source()));
    let required = found.filter(|found| found.name("alternative").is_none());
    required.filter_map(|found| Some(found.name("plain").or(found.name("quoted"))?.as_str()))
}

/// Returns a member that a program reads although `$caller` never has it.
pub(crate) fn unknown_member(program: &Embedded) -> Option<&str> {
    program.members("caller").flatten().find(|member| *member != "name" && !SEALED.contains(member))
}

fn verified(message: &Message, route: &str, signer: &Signer) -> Result<Value, &'static str> {
    let sealed = message.headers.get(names::CALLER_CLAIMS).ok_or("the message has no proof of an HTTP caller")?;
    let text = signer.unseal(sealed, &context(message, route));
    let text = text.ok_or("the message was changed, belongs to another route, or its signing key was removed")?;
    json::read_text(text, &Limits::default()).map_err(|_| "the token is nested too deeply")
}

fn context<'m>(message: &'m Message, route: &'m str) -> Vec<&'m [u8]> {
    let is_covered = |name: &str| {
        name.starts_with(PATH_PREFIX) || name.starts_with(QUERY_PREFIX) || [names::CALLER, names::CLAIM].contains(&name)
    };
    let headers = message.headers.iter().filter(|(name, _)| is_covered(name));
    let headers = headers.flat_map(|(name, value)| [name.as_str(), Field::as_str(value).unwrap_or("\0")]);
    let id = message.properties.message_id.as_deref().unwrap_or_default();
    [names::CALLER_CLAIMS, route, id].into_iter().chain(headers).map(str::as_bytes).chain([&*message.body]).collect()
}
