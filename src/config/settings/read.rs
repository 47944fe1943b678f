//! Reads the settings from their files and the environment.

use std::path::Path;

use crate::config::absent::Absent;
use crate::config::environment::Environment;
use crate::config::layers::Layers;
use crate::config::project::SETTINGS_FILE;
use crate::config::store::Store;
use crate::config::{files, secrets};
use crate::diagnostic::{Diagnostic, SourceFile};

use super::Settings;

impl Settings {
    /// Reads the settings of the project in a folder: the file if it exists, its includes, and the environment.
    /// Resolves secrets and checks the result.
    pub fn load(folder: &Path, environment: &Environment) -> Result<Self, Vec<Diagnostic>> {
        Self::read(&main_file(folder)?, environment, folder)
    }

    /// Returns a substitute for broken settings. It has a store, so that no route reports a missing one.
    pub(in crate::config) fn unknown() -> Self {
        Self { store: Some(Store::default()), ..Self::default() }
    }

    /// Reads a settings file that is already in memory. Its paths are relative to `folder`.
    pub fn read(file: &SourceFile, environment: &Environment, folder: &Path) -> Result<Self, Vec<Diagnostic>> {
        let mut layers = Layers::with_includes(file, environment, folder)?;
        let (hidden, absent) = secrets::resolve(&mut layers, environment, folder)?;
        let mut settings: Self = absent.decode(&mut layers).map_err(|found| vec![found])?;
        for (name, target) in &mut settings.http.targets {
            target.hidden = hidden.of_target(name);
            let place = layers.place_of(&["http", "targets", name, "success"]);
            target.success_place = Some((place.file.clone(), place.span.clone()));
        }
        absent.substitute(&mut layers);
        let with_stand_ins: Self = absent.decode(&mut layers).map_err(|found| vec![found])?;
        let mut wrong = with_stand_ins.check(&layers, folder);
        settings.values.restore(&layers, &mut wrong);
        if wrong.is_empty() { Ok(settings) } else { Err(wrong) }
    }

    /// Returns the settings of a project whose secrets are absent, such as `http.targets.crm.bearer`.
    pub(crate) fn absent_secrets(folder: &Path, environment: &Environment) -> Vec<String> {
        let absent = resolved(folder, environment).map(|(_, absent)| absent).unwrap_or_default();
        absent.0.iter().map(|path| path.join(".")).collect()
    }

    /// Returns the places of a project's settings, without those whose secrets are absent.
    pub(in crate::config) fn places(folder: &Path, environment: &Environment) -> Option<Layers> {
        let (mut layers, absent) = resolved(folder, environment)?;
        layers.places.retain(|path, _| !absent.0.contains(path));
        Some(layers)
    }
}

/// Reads `trunkline.yaml`, which may be missing.
fn main_file(folder: &Path) -> Result<SourceFile, Vec<Diagnostic>> {
    match std::fs::exists(folder.join(SETTINGS_FILE)) {
        Ok(false) => Ok(SourceFile::new(SETTINGS_FILE, "")),
        _ => files::read(folder, SETTINGS_FILE).map_err(|found| vec![found]),
    }
}

/// Reads the layers of a project with their secrets. Returns `None` if they have errors.
fn resolved(folder: &Path, environment: &Environment) -> Option<(Layers, Absent)> {
    let mut layers = Layers::with_includes(&main_file(folder).ok()?, environment, folder).ok()?;
    let (_, absent) = secrets::resolve(&mut layers, environment, folder).ok()?;
    Some((layers, absent))
}
