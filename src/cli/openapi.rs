//! `trunkline openapi`: exports the HTTP entrances of the routes as an OpenAPI document.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use crate::config::http::Http;
use crate::config::{Environment, Project};
use crate::gateway::Document;
use crate::route::Plan;
use crate::route::view::openapi::{Listener, Security, openapi};

use super::{Exit, output};

/// The default title of the document.
pub(super) const TITLE: &str = "HTTP interface of this bus";
/// The default version of the documented interface.
pub(super) const VERSION: &str = "1.0.0";

pub(super) fn run(dir: &Path, listener: Option<&str>, title: &str, version: &str) -> Exit {
    let project = Project::load(dir, &Environment::offline());
    if let Some(end) = output::refuse_broken(&project) {
        return end;
    }
    let http = &project.settings.http;
    let names = || http.listeners.keys().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ");
    let (name, settings) = match (listener, http.listeners.len()) {
        (_, 0) => return output::misuse("the settings have no HTTP listener", None),
        (None, 2..) => {
            let hint = format!("add `--listener` with one of {}", names());
            return output::misuse("there are several HTTP listeners", Some(&hint));
        }
        (wanted, _) => match http.listeners.iter().find(|(name, _)| wanted.is_none_or(|wanted| wanted == *name)) {
            Some(found) => found,
            None => {
                let message = format!("no HTTP listener `{}`", wanted.unwrap_or_default());
                return output::misuse(&message, Some(&format!("use {}", names())));
            }
        },
    };
    let listener = Listener { name, url: settings.url.as_deref(), title, version };
    let document = openapi(project.plans.iter().map(AsRef::as_ref), &listener, &proofs(http));
    output::data(&format!("{document:#}\n"))
}

/// Returns the proofs of identity of all callers.
fn proofs(http: &Http) -> BTreeMap<String, Vec<Security>> {
    let proofs = http.callers.iter().map(|(name, caller)| {
        let jwt = caller.jwt.as_ref().map(|jwt| Security::Jwt { issuer: jwt.issuer.clone() });
        let others = [
            (!caller.api_keys.is_empty(), Security::ApiKey),
            (caller.introspection.is_some() || caller.visitor.is_some(), Security::Token),
            (caller.certificate.is_some(), Security::Certificate),
            (caller.signature.is_some(), Security::Signature),
            (!caller.from.is_empty(), Security::Address),
        ];
        let others = others.into_iter().filter_map(|(is_set, proof)| is_set.then_some(proof));
        (name.clone(), jwt.into_iter().chain(others).collect())
    });
    proofs.collect()
}

/// Returns the document of each listener, which the gateway serves at `/openapi.json`.
pub(super) fn documents(http: &Http, plans: &[Arc<Plan>]) -> BTreeMap<String, Document> {
    let proofs = proofs(http);
    let document = |(name, settings): (&String, &crate::config::http::Listener)| {
        let (listener, url, proofs, plans) = (name.clone(), settings.url.clone(), proofs.clone(), plans.to_vec());
        let write = move || {
            let about = Listener { name: &listener, url: url.as_deref(), title: TITLE, version: VERSION };
            openapi(plans.iter().map(AsRef::as_ref), &about, &proofs).to_string()
        };
        (name.clone(), Document::new(Box::new(write)))
    };
    http.listeners.iter().filter(|(_, settings)| settings.openapi).map(document).collect()
}
