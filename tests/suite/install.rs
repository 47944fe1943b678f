//! `make install` puts the program and its completions in the standard folders, and the Debian package contains its
//! files.

use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Runs the script with the test binary instead of a release build.
fn install(home: &Path, variables: &[(&str, &Path)]) {
    let (tools, built) = (home.join("tools"), home.join("built/release"));
    std::fs::create_dir_all(&tools).expect("made");
    std::fs::create_dir_all(&built).expect("made");
    symlink(env!("CARGO_BIN_EXE_trunkline"), built.join("trunkline")).expect("is new");
    std::fs::write(tools.join("cargo"), "#!/bin/sh\n").expect("written");
    std::fs::set_permissions(tools.join("cargo"), PermissionsExt::from_mode(0o755)).expect("is set");
    let path = format!("{}:{}", tools.display(), std::env::var("PATH").expect("is set"));
    let mut script = Command::new(root().join("scripts/install"));
    script.env("PATH", path).env("HOME", home).env("CARGO_TARGET_DIR", home.join("built"));
    for name in ["PREFIX", "CARGO_HOME", "XDG_DATA_HOME"] {
        script.env_remove(name);
    }
    let out = script.envs(variables.iter().copied()).output().expect("runs");
    assert!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
}

fn is_installed(bin: &Path, share: &Path) {
    let version = Command::new(bin.join("trunkline")).arg("version").output().expect("is executable");
    assert!(version.stdout.starts_with(b"trunkline "), "{version:?}");
    for file in [
        "bash-completion/completions/trunkline",
        "fish/vendor_completions.d/trunkline.fish",
        "zsh/site-functions/_trunkline",
    ] {
        let text = std::fs::read_to_string(share.join(file)).expect("is installed");
        assert!(text.contains("validate"), "{file}");
    }
}

#[test]
fn installs_for_one_user_or_below_a_prefix() {
    let home = tempfile::tempdir().expect("a folder");
    install(home.path(), &[]);
    is_installed(&home.path().join(".cargo/bin"), &home.path().join(".local/share"));

    let home = tempfile::tempdir().expect("a folder");
    let prefix = home.path().join("usr");
    install(home.path(), &[("PREFIX", &prefix)]);
    is_installed(&prefix.join("bin"), &prefix.join("share"));
    assert!(!home.path().join(".cargo").exists());
}

#[test]
fn the_files_of_the_debian_package_exist() {
    let manifest = include_str!("../../Cargo.toml");
    let assets = manifest.split_once("\nassets = [\n").expect("are listed").1.split_once("\n]").expect("ends").0;
    let sources: Vec<&str> = assets.lines().filter_map(|line| line.split('"').nth(1)).collect();
    assert!(sources.len() >= 8, "{sources:?}");
    for source in sources.iter().filter(|source| !source.starts_with("target/")) {
        assert!(root().join(source.trim_end_matches("**/*")).exists(), "there is no `{source}`");
    }
}
