//! Locates and opens this user's *installation*: the state directory, which is outside the data
//! directory, and the secret that unlocks the key shares on this computer.
//!
//! That secret is in the system's keychain or in a file in the state directory.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use hearth_home::{Installation, Keychain, STATE_VARIABLE, resolve_path};
use hearth_types::system::System;

use crate::invocation;
use crate::keychain::{SystemKeychain, permitted, use_file};

/// A directory's full path, or the given one if the current directory is gone.
pub(crate) fn absolute(directory: &Path) -> PathBuf {
    std::path::absolute(directory).unwrap_or_else(|_| directory.to_owned())
}

/// Opens the installation of the user who runs this command. The system may ask them to unlock
/// their keychain.
pub(crate) fn installation() -> Installation {
    installation_with(&SystemKeychain)
}

/// Like [`installation`], with a different way to access the keychain.
pub(crate) fn installation_with(keychain: &dyn Keychain) -> Installation {
    locate().unlock(permitted(keychain))
}

/// The state directory, which may not exist yet. Doesn't touch the keychain.
pub(crate) fn state_folder() -> PathBuf {
    locate().folder().to_owned()
}

/// Where the splits of leanXMSS keys wait until the node has them. There may be no data directory
/// on this computer.
pub(crate) fn dealer_folder() -> PathBuf {
    state_folder().join("dealt-splits")
}

/// Passes `--state-dir` on to child processes, such as the signer. Call it only while no other
/// thread is running.
#[allow(unsafe_code, reason = "other crates start the children, which inherit the environment")]
pub(crate) fn export_state_dir() {
    if let Some(directory) = invocation::state_dir() {
        // SAFETY: no other thread can be reading the environment.
        unsafe { std::env::set_var(STATE_VARIABLE, absolute(directory)) };
    }
}

/// `hearth prepare-service`: moves the secret from the keychain to its file, so that a node can
/// read it before its user has signed in.
pub(crate) fn prepare_service() -> anyhow::Result<ExitCode> {
    use_file(&installation())?;
    Ok(ExitCode::SUCCESS)
}

/// Finds the state directory, without loading the secret.
fn locate() -> Installation {
    if let Some(directory) = invocation::state_dir() {
        return Installation::at(absolute(directory));
    }

    // Service files don't expand `~`.
    let path = |value: OsString| value.to_str().map_or_else(|| PathBuf::from(&value), resolve_path);
    let variable = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(path);
    let account_home = std::env::home_dir().filter(|home| home.is_absolute());
    Installation::for_user(System::THIS, variable, account_home.as_deref())
}
