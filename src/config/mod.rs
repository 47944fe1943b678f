//! A project on disk: its settings, its files and the compiled result, and the output of diagnostics.

mod decode;
mod environment;
pub(crate) mod files;
mod fingerprint;
pub mod layout;
mod project;
mod references;
pub mod render;
mod secrets;
pub mod settings;
pub mod store;
pub mod http;
mod layers;
pub(crate) mod raw;
mod units;
mod unused;

pub use environment::Environment;
pub use fingerprint::Fingerprint;
pub use project::{Project, SETTINGS_FILE, Sources, test_files};
pub use settings::Settings;
pub use units::{Duration, Size};
