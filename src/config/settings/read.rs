//! Reads the settings from their file and the environment.

use std::path::Path;

use crate::config::decode::decode;
use crate::config::environment::Environment;
use crate::config::layers::Layers;
use crate::config::project::SETTINGS_FILE;
use crate::config::store::Store;
use crate::config::{files, secrets};
use crate::diagnostic::{Diagnostic, SourceFile};

use super::Settings;

impl Settings {
    /// Reads the settings of the project in a folder: the file if it exists, overridden by the environment. Resolves
    /// secrets and checks the result.
    pub fn load(folder: &Path, environment: &Environment) -> Result<Self, Vec<Diagnostic>> {
        let file = match std::fs::exists(folder.join(SETTINGS_FILE)) {
            Ok(false) => SourceFile::new(SETTINGS_FILE, ""),
            _ => files::read(folder, SETTINGS_FILE).map_err(|found| vec![found])?,
        };
        Self::read(&file, environment, folder)
    }

    /// Returns a substitute for broken settings. It has a store, so that no route reports a missing one.
    pub(in crate::config) fn unknown() -> Self {
        Self { store: Some(Store::default()), ..Self::default() }
    }

    /// Reads a settings file that is already in memory. Its paths are relative to `folder`.
    pub fn read(file: &SourceFile, environment: &Environment, folder: &Path) -> Result<Self, Vec<Diagnostic>> {
        let mut layers = Layers::read(file, environment)?;
        let mut wrong = Vec::new();
        let hidden = secrets::resolve(&mut layers, environment, folder, &mut wrong);
        if !wrong.is_empty() {
            return Err(wrong);
        }
        let mut settings: Self = decode(&layers).map_err(|diagnostic| vec![diagnostic])?;
        for (name, target) in &mut settings.http.targets {
            target.hidden = hidden.of_target(name);
        }
        let wrong = settings.check(&layers, folder);
        if wrong.is_empty() { Ok(settings) } else { Err(wrong) }
    }
}
