//! A home folder for one job, so that its tests meet no Hearth that is installed on this computer.

use std::ffi::OsStr;
use std::io;
use std::path::Path;
use std::process::Command;

use tempfile::TempDir;

/// Variables that name the folders of a user.
const FOLDERS: [&str; 4] = ["HOME", "USERPROFILE", "APPDATA", "LOCALAPPDATA"];

/// Folders of tools, which stay those of the real user: variable, and the usual place in the home folder.
const OF_TOOLS: [(&str, &str); 2] = [("CARGO_HOME", ".cargo"), ("RUSTUP_HOME", ".rustup")];

/// Variables that lead to the user's node or screen, or that change what `hearth` does.
const REMOVED: [&str; 13] = [
    "DISPLAY",
    "WAYLAND_DISPLAY",
    "HEARTH_CATALOGUE_KEYS",
    "HEARTH_CATALOGUE_URL",
    "HEARTH_DATA_DIR",
    "HEARTH_KEPT_RUNNING_BY",
    "HEARTH_LOG",
    "HEARTH_NO_UPDATES",
    "HEARTH_RELAYS",
    "HEARTH_SIGNER_IN_NODE",
    "HEARTH_AUTOMATIC_START",
    "HEARTH_STATE_DIR",
    "HEARTH_TIME_SERVERS",
];
const REMOVED_STARTS: [&str; 2] = ["XDG_", "CHARON_"];

/// Gives a command an empty home folder, which is deleted when the result is dropped.
pub(crate) fn give_to(command: &mut Command) -> io::Result<TempDir> {
    let home = tempfile::Builder::new().prefix("home").tempdir()?;
    let names = Vec::from_iter(std::env::vars_os().map(|(name, _)| name));
    replace(command, home.path(), names.iter().map(AsRef::as_ref));
    if let Some(real) = std::env::home_dir() {
        for (variable, place) in OF_TOOLS {
            command.env(variable, std::env::var_os(variable).unwrap_or_else(|| real.join(place).into()));
        }
        // The packages of Lodestar come from the user's registry, and go into the user's cache.
        for (variable, place) in [("npm_config_userconfig", ".npmrc"), ("npm_config_cache", ".npm")] {
            if !names.iter().any(|name| name.eq_ignore_ascii_case(variable)) {
                command.env(variable, real.join(place));
            }
        }
    }
    Ok(home)
}

/// `inherited`: the variables that the command would get.
fn replace<'a>(command: &mut Command, home: &Path, inherited: impl Iterator<Item = &'a OsStr>) {
    let is_removed =
        |name: &str| REMOVED.contains(&name) || REMOVED_STARTS.iter().any(|start| name.starts_with(start));
    for name in inherited.filter(|name| name.to_str().is_some_and(is_removed)) {
        command.env_remove(name);
    }
    // Without this variable, programs find the usual bus, and on it the user's keychain.
    command.env("DBUS_SESSION_BUS_ADDRESS", format!("unix:path={}", home.join("no-bus").display()));
    command.envs(FOLDERS.map(|variable| (variable, home)));
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    #[test]
    fn job_finds_no_folder_of_the_user() {
        let inherited = ["HOME", "XDG_DATA_HOME", "HEARTH_STATE_DIR", "CHARON_DATA_DIR", "HEARTH_VECTORS"];
        let mut command = Command::new("/usr/bin/env");
        command.env_clear().envs(inherited.map(|name| (name, "/real")));
        replace(&mut command, Path::new("/own"), inherited.into_iter().map(OsStr::new));
        let output = String::from_utf8(command.output().unwrap().stdout).unwrap();
        assert_eq!(
            Vec::from_iter(output.lines().filter(|line| line.ends_with("/real"))),
            ["HEARTH_VECTORS=/real"]
        );
        assert!(output.lines().any(|line| line == "HOME=/own"), "{output}");
    }
}
