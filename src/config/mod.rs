//! A project on disk: its settings, its files and the compiled result, and the output of diagnostics.

mod absent;
mod commons;
mod decode;
mod environment;
pub(crate) mod files;
mod fingerprint;
mod include;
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
mod values;

pub(crate) use absent::Purpose;
pub use environment::Environment;
pub use fingerprint::Fingerprint;
pub(crate) use include::settings_files;
pub use project::{Project, SETTINGS_FILE, Sources, test_files};
pub use settings::Settings;
pub use units::{Duration, Size};
