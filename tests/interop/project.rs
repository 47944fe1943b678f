//! The project of one client: the shipped example with the routes that its programs need.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use super::clients::{Client, Role};
use super::program::Program;

/// Queue of `send` in a route that starts after the program has declared the queue.
pub const EARLY: &str = "early.orders";

/// Writes the project. It contains the route for `send` twice: with a queue that the program declares before the bus
/// starts, and with a queue that the bus declares first.
pub fn write(shipped: &Path, client: &Client, folder: &Path) {
    let _from_before = std::fs::remove_dir_all(folder);
    // Routes are in one folder with the transforms and contracts that they use, except the common contracts.
    let groups = client.routes.iter().map(|name| name.rsplit_once('/').map_or("", |(group, _)| group));
    for group in groups.collect::<BTreeSet<_>>() {
        copy(&shipped.join("transforms").join(group), &folder.join("transforms").join(group));
        copy(&shipped.join("schemas").join(group), &folder.join("schemas").join(group));
    }
    copy(&shipped.join("schemas"), &folder.join("schemas"));
    let source = format!("queue: {},", client.queue(Role::Send));
    for name in &client.routes {
        let text = std::fs::read_to_string(shipped.join(format!("routes/{name}.yaml"))).expect("a route");
        let text = text.replace("declare: durable", &format!("declare: {}", client.declares));
        if text.contains(&source) {
            write_route(folder, "early", &text.replace(&source, &format!("queue: {EARLY},")));
        }
        write_route(folder, name, &text);
    }
}

/// Returns the folder of the project with this name.
pub fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join("interop").join(name)
}

/// Starts the bus of a project.
pub fn run(folder: &Path, broker: &str) -> Program {
    let settings = [
        ("TRUNKLINE__BROKER__URL", OsString::from(broker)),
        ("TRUNKLINE__OPS__LISTEN", OsString::from("127.0.0.1:0")),
        ("NO_COLOR", OsString::from("1")),
    ];
    Program::spawn(folder, &[env!("CARGO_BIN_EXE_trunkline"), "run"], &settings)
}

pub fn write_route(folder: &Path, name: &str, text: &str) {
    let path = folder.join(format!("routes/{name}.yaml"));
    std::fs::create_dir_all(path.parent().expect("a folder")).expect("made");
    std::fs::write(path, text).expect("written");
}

/// Copies the files of a folder if it exists.
fn copy(from: &Path, to: &Path) {
    let Ok(entries) = std::fs::read_dir(from) else { return };
    std::fs::create_dir_all(to).expect("made");
    for from in entries.map(|entry| entry.expect("an entry").path()).filter(|path| path.is_file()) {
        std::fs::copy(&from, to.join(from.file_name().expect("has a name"))).expect("copied");
    }
}
