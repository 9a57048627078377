//! Installation folder of this computer, and a warning about files that belong to root.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use hearth_home::{Installation, Keychain, resolve_path};
use hearth_types::system::System;

use crate::keychain::{SystemKeychain, use_file};
use crate::output;

/// Installation of the user who runs this command. The system may ask them to unlock their keychain.
pub(crate) fn installation() -> Installation {
    installation_with(&SystemKeychain)
}

/// Like [`installation`], with another way to the keychain.
pub(crate) fn installation_with(keychain: &dyn Keychain) -> Installation {
    // Service files do not expand `~`.
    let path = |value: OsString| value.to_str().map_or_else(|| PathBuf::from(&value), resolve_path);
    let variable = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(path);
    let account_home = std::env::home_dir().filter(|home| home.is_absolute());
    let found = Installation::of_user(System::THIS, variable, account_home.as_deref());
    found.unlock(keychain)
}

/// `hearth prepare-service`: moves the key of all sealed files to where a node finds it before its user signs in.
pub(crate) fn prepare_service() -> anyhow::Result<ExitCode> {
    use_file(&installation())?;
    Ok(ExitCode::SUCCESS)
}

/// Warns before a command creates files in `folder` that the sudo user could not use.
pub(crate) fn warn_after_sudo(folder: &Path) {
    if let Some(warning) = after_sudo(folder) {
        output::stderr_line(format!("Warning: {warning}\n"));
    }
}

/// Warning with the steps to continue as the user. `None` if root may use the folder.
#[cfg(unix)]
pub(crate) fn after_sudo(folder: &Path) -> Option<String> {
    use std::os::unix::fs::MetadataExt;

    let path = std::path::absolute(folder).ok()?;
    // A new folder belongs to the owner of its parent.
    let owner = path.ancestors().find_map(|folder| folder.metadata().ok())?.uid();
    let variable = |name: &str| std::env::var(name).ok();
    is_by_mistake(rustix::process::geteuid().as_raw(), variable("SUDO_UID").as_deref(), owner).then(|| {
        let user = variable("SUDO_USER").unwrap_or_else(|| owner.to_string());
        let user = output::plain(&user);
        let folder = output::argument(&path);
        format!(
            "this command runs as root, and {folder} belongs to {user}. Its files will belong to root, and {user}'s node and app \
             cannot use them. Run the same command without sudo. If files there belong to root already, first run: \
             sudo chown -R {user} {folder}"
        )
    })
}

/// Windows has no sudo that changes the user.
#[cfg(not(unix))]
pub(crate) fn after_sudo(_: &Path) -> Option<String> {
    None
}

/// Whether root works in the folder of the sudo user. A server that runs as root has its own folder.
#[cfg(unix)]
fn is_by_mistake(process: u32, called_by: Option<&str>, owner: u32) -> bool {
    process == 0 && owner != 0 && called_by.is_some_and(|user| user.parse() == Ok(owner))
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn root_is_warned_only_in_the_folder_of_the_sudo_user() {
        for (name, process, called_by, owner, warned) in [
            ("sudo in the user's own folder", 0, Some("1000"), 1000, true),
            ("server of root, started with sudo", 0, Some("1000"), 0, false),
            ("service of root", 0, None, 1000, false),
            ("root after sudo -i, as root", 0, Some("0"), 0, false),
            ("sudo in a third user's folder", 0, Some("1000"), 1001, false),
            ("sudo -u maya", 1001, Some("1000"), 1001, false),
            ("no sudo", 1000, None, 1000, false),
            ("variable is not a number", 0, Some("maya"), 1000, false),
        ] {
            assert_eq!(is_by_mistake(process, called_by, owner), warned, "{name}");
        }
    }
}
