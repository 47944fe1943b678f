//! Compiles the parts of a project that all routes share: values, files of functions, and the rules of targets.

use std::sync::Arc;

use crate::contract::Registry;
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, SourceFile, codes};
use crate::route::compile::Commons;
use crate::route::engine::expression::Expression;
use crate::route::engine::http::TargetRules;
use crate::transform::lang::{Definitions, Tables};
use crate::transform::{Embedded, Scope, StepVariables, VARIABLES};

use super::http::Target;
use super::project::{SETTINGS_FILE, Sources};
use super::settings::Settings;

/// Compiles the shared parts, and reports their mistakes in `wrong`.
pub(super) fn compile(
    settings: &Settings,
    sources: &Sources,
    contracts: &Registry,
    wrong: &mut Vec<Diagnostic>,
) -> Commons {
    let definitions = Definitions::new(settings.values.0.clone(), sources.functions.clone());
    let scope = Scope::new(contracts, &definitions);
    wrong.extend(sources.functions.values().flat_map(|file| scope.check_functions(file)));
    let rules = |(name, target): (&String, &Target)| {
        let success = success(target, scope).map_err(|found| wrong.extend(found)).unwrap_or_default();
        let success = success.map(|program| Expression::of(program, &settings.limits.message()));
        (name.clone(), Arc::new(TargetRules { success, pause_on: target.pause_on.clone() }))
    };
    let targets = settings.http.targets.iter().map(rules).collect();
    Commons { definitions, targets }
}

fn success(target: &Target, scope: Scope<'_>) -> Result<Option<Embedded>, Vec<Diagnostic>> {
    let Some(value) = target.success.clone() else { return Ok(None) };
    let (file, span) = target.success_place.clone().unwrap_or_else(|| (SourceFile::new(SETTINGS_FILE, ""), 0..0));
    let written = Spanned { value, span };
    let program = Embedded::compile_in(scope, &file, &written, &Tables::new(), &StepVariables::new())?;
    let Some((name, _)) = VARIABLES.iter().zip(program.uses()).find(|(_, is_used)| *is_used) else {
        return Ok(Some(program));
    };
    let message = format!("`success` of a target cannot read `${name}`");
    let found = Diagnostic::error(codes::SETTING_INVALID, &file, written.span, message);
    Err(vec![found.hint("read `.status`, `.headers` or `.body` of the answer")])
}
