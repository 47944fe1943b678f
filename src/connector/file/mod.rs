//! Folders as sources and targets.
//!
//! All calls to the file system run on blocking threads, because a network drive can hang.

mod archive;
mod disk;
mod inbox;
mod pump;
mod reader;
mod writer;

use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::external::{Driver, Pump};
use crate::route::Plan;
use crate::route::engine::external::ExternalTarget;
use crate::route::kind::file::{FileFeed, FileWrite, Folder};
use crate::route::plan::source::ExternalSource;

use super::Connector;

/// The folders that routes read and write.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "Files")]
#[non_exhaustive]
pub struct Settings {
    /// The folder at which the relative paths of sources and targets begin; the project's folder if omitted.
    pub root: Option<String>,
}

impl Settings {
    fn path(&self, project: &Path, folder: &Folder) -> PathBuf {
        let path = project.join(self.root.as_deref().unwrap_or_default()).join(&folder.path);
        path.components().filter(|part| *part != Component::CurDir).collect()
    }

    fn is_same(&self, one: &Folder, other: &Folder) -> bool {
        self.path(Path::new(""), one) == self.path(Path::new(""), other)
    }
}

impl Connector for Settings {
    fn check(&self, plans: &[Arc<Plan>]) -> Vec<Diagnostic> {
        let (mut diagnostics, mut earlier) = (Vec::new(), Vec::<(&Plan, &FileFeed)>::new());
        for plan in plans {
            let Some(feed) = plan.sources().iter().find_map(ExternalSource::downcast::<FileFeed>) else { continue };
            let FileFeed { folder, names, .. } = feed;
            if let Some((other, _)) =
                earlier.iter().find(|(_, other)| self.is_same(folder, &other.folder) && names.overlaps(&other.names))
            {
                let message = format!("the route `{}` can take the same files from this folder", other.name());
                let shared = Diagnostic::error(codes::ROUTE_SOURCE_SHARED, &folder.file, folder.span.clone(), message);
                diagnostics
                    .push(shared.hint("write `names` that no file matches in both routes, or use separate folders"));
            }
            let writes = plan.external_targets().filter_map(ExternalTarget::downcast::<FileWrite>);
            for FileWrite { folder: target, .. } in
                writes.filter(|write| names.is_all() && self.is_same(folder, &write.folder))
            {
                let message = "the route takes every file that it writes, and never ends";
                let endless = Diagnostic::warning(codes::VALUE_INVALID, &target.file, target.span.clone(), message);
                diagnostics.push(endless.hint("write to another folder, or add `names` to the source"));
            }
            earlier.push((plan, feed));
        }
        diagnostics
    }

    fn pump(&self, project: &Path, plan: &Plan, source: &ExternalSource) -> Option<Arc<dyn Pump>> {
        let feed = source.downcast::<FileFeed>()?;
        Some(Arc::new(pump::FilePump::new(self.path(project, &feed.folder), feed, plan)))
    }

    fn driver(&self, project: &Path, target: &ExternalTarget) -> Option<Arc<dyn Driver>> {
        Some(Arc::new(writer::FileDriver::new(self.path(project, &target.downcast::<FileWrite>()?.folder))))
    }
}
