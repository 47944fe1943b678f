//! Chooses linker options that save resident memory, if this machine supports them.
//!
//! - Packed relocations save a megabyte that the loader would read at each start and keep in memory.
//! - `layout.ld` separates the functions that a running bus needs from the others, which then stay on disk.

use std::path::Path;
use std::process::Command;

/// The first glibc version that loads packed relocations (`DT_RELR`).
const LOADS_PACKED: (u32, u32) = (2, 36);

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    let is_glibc = variable("CARGO_CFG_TARGET_OS") == "linux" && variable("CARGO_CFG_TARGET_ENV") == "gnu";
    // The C library of a cross-compilation target is unknown here.
    if is_glibc && variable("HOST") == variable("TARGET") && glibc().is_some_and(|version| version >= LOADS_PACKED) {
        println!("cargo:rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
    if variable("PROFILE") == "release" {
        println!("cargo:rerun-if-changed=layout.ld");
        let layout = format!("-T{}/layout.ld", variable("CARGO_MANIFEST_DIR"));
        if links_with(&layout) {
            println!("cargo:rustc-link-arg-bins={layout}");
        }
    }
}

fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_default()
}

/// Checks that an empty program can be linked with an argument. Some linkers, such as gold, cannot insert sections.
fn links_with(argument: &str) -> bool {
    let folder = variable("OUT_DIR");
    let source = Path::new(&folder).join("empty.rs");
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.arg(&source).args(["--out-dir", &folder, "--target", &variable("TARGET")]);
    rustc.args(variable("CARGO_ENCODED_RUSTFLAGS").split_terminator('\x1f'));
    rustc.args(std::env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    rustc.arg(format!("-Clink-arg={argument}"));
    std::fs::write(&source, "fn main() {}").is_ok() && rustc.status().is_ok_and(|status| status.success())
}

/// Returns the version of this machine's glibc from a line such as `glibc 2.36`.
fn glibc() -> Option<(u32, u32)> {
    let output = Command::new("getconf").arg("GNU_LIBC_VERSION").output().ok()?;
    let line = String::from_utf8(output.stdout).ok()?;
    let (major, minor) = line.trim().rsplit(' ').next()?.split_once('.')?;
    Some((major.parse().ok()?, minor.split('.').next()?.parse().ok()?))
}
