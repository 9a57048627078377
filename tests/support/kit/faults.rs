//! Fails a test binary if a node has panicked or signed a slashable pair, even if all of its tests
//! have passed.
//!
//! `hearth`, the simulated chain and the Lodestar chain append these faults to the file that
//! [`TEST_FAULTS`] names. The binary reads it when it exits.

use std::ffi::c_int;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::PathBuf;
use std::sync::OnceLock;

use crate::home::{atexit, random_path};
use crate::marks::NEVER_REPEAT;

/// The variable that names the file. A test that clears the environment of a node must pass it on.
pub const TEST_FAULTS: &str = "HEARTH_TEST_FAULTS";

/// The exit code of a test binary with failed tests.
const TESTS_FAILED: c_int = 101;

static CREATED_FILE: OnceLock<PathBuf> = OnceLock::new();

/// Creates an empty file for faults, and has this process check it on exit.
pub(crate) fn create_checked_file() -> &'static PathBuf {
    let path = CREATED_FILE.get_or_init(|| random_path("faults"));
    File::create_new(path).expect("the temporary folder is writable");

    // Some tests run their nodes as another user.
    #[cfg(unix)]
    fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o622))
        .expect("the file is ours");

    atexit(fail_on_faults);
    path
}

#[allow(unsafe_code, reason = "an exit handler must not call `exit` again")]
extern "C" fn fail_on_faults() {
    unsafe extern "C" {
        safe fn _exit(status: c_int) -> !;
    }

    let Some(path) = CREATED_FILE.get() else { return };
    let faults = fs::read(path).unwrap_or_else(|error| format!("unknown: {error}\n").into_bytes());
    let _already_gone = fs::remove_file(path);
    if faults.is_empty() {
        return;
    }

    let faults = String::from_utf8_lossy(&faults);
    let _unread = write!(std::io::stderr(), "error: {NEVER_REPEAT} a node misbehaved:\n{faults}");
    _exit(TESTS_FAILED);
}
