//! A temporary home folder for a whole test binary, whether Cargo, an IDE or a shell starts it.

use std::ffi::c_int;
use std::fs::DirBuilder;
use std::hash::{BuildHasher as _, RandomState};
use std::path::PathBuf;
use std::sync::OnceLock;

use crate::faults::{TEST_FAULTS, create_checked_file};
use crate::home_variables::{TEST_HOME, environment_changes};

static CREATED_HOME: OnceLock<PathBuf> = OnceLock::new();

#[allow(unsafe_code, reason = "the standard library has no exit handlers")]
unsafe extern "C" {
    pub(crate) safe fn atexit(callback: extern "C" fn()) -> c_int;
}

/// Gives this test binary, and every process that it starts, an empty home folder and no keychain.
/// It also makes the binary fail if a node panics or signs a slashable pair. Call it once, in the
/// binary's root module.
///
/// Rust's test harness has no setup hook, and changing the environment is only sound before it
/// starts its threads. So this registers a constructor, which runs before `main`.
#[macro_export]
macro_rules! temporary_home {
    () => {
        #[allow(
            unsafe_code,
            reason = "the loader calls the functions in this section before any thread starts"
        )]
        #[cfg_attr(all(unix, not(target_os = "macos")), unsafe(link_section = ".init_array"))]
        #[cfg_attr(
            target_os = "macos",
            unsafe(link_section = "__DATA,__mod_init_func,mod_init_funcs")
        )]
        #[cfg_attr(windows, unsafe(link_section = ".CRT$XCU"))]
        #[used]
        static ENTER_TEMPORARY_HOME: unsafe extern "C" fn() = $crate::enter_temporary_home;
    };
}

/// The constructor that [`temporary_home!`] registers.
///
/// # Safety
///
/// The process must have only one thread.
#[doc(hidden)]
#[allow(unsafe_code, reason = "it changes the environment")]
pub unsafe extern "C" fn enter_temporary_home() {
    // If another test started this process, that test checks for faults. Exit handlers run in
    // reverse order, so this one runs after the home folder has been deleted.
    if std::env::var_os(TEST_FAULTS).is_none() {
        // SAFETY: no other thread exists that could read the environment.
        unsafe { std::env::set_var(TEST_FAULTS, create_checked_file()) };
    }

    // `xtask` or another test started this process, and chose its environment.
    if std::env::var_os(TEST_HOME).is_some() {
        return;
    }

    let home = CREATED_HOME.get_or_init(create_home);
    atexit(delete_home);
    for (name, value) in environment_changes(home) {
        // SAFETY: no other thread exists that could read the environment.
        unsafe {
            match value {
                Some(value) => std::env::set_var(name, value),
                None => std::env::remove_var(name),
            }
        }
    }
}

/// A new path in the temporary folder. This avoids `tempfile`, which calls `thread::current`. The
/// standard library doesn't support that before `main`.
pub(crate) fn random_path(prefix: &str) -> PathBuf {
    // Short, because the path of a socket has to fit.
    let random = RandomState::new().hash_one(std::process::id()) >> 32;
    std::env::temp_dir().join(format!("{prefix}{random:x}"))
}

fn create_home() -> PathBuf {
    let home = random_path("home");
    let builder = &mut DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(builder, 0o700);
    builder.create(&home).expect("the temporary folder is writable");
    home
}

extern "C" fn delete_home() {
    if let Some(home) = CREATED_HOME.get() {
        let _still_in_use = std::fs::remove_dir_all(home);
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::process::Command;

    use super::*;

    temporary_home!();

    #[test]
    fn binary_started_directly_gets_a_temporary_home() {
        let inherited = [
            "HOME",
            "USERPROFILE",
            "LOCALAPPDATA",
            "XDG_DATA_HOME",
            "DBUS_SESSION_BUS_ADDRESS",
            "HEARTH_STATE_DIR",
            "CHARON_DATA_DIR",
            "HEARTH_VECTORS",
        ];
        let mut binary = Command::new(std::env::current_exe().unwrap());
        binary.args(["--ignored", "--nocapture", "child_process_prints_its_environment"]);
        binary.env_remove(TEST_HOME).envs(inherited.map(|name| (name, "/real")));
        let output = String::from_utf8(binary.output().unwrap().stderr).unwrap();

        let kept = Vec::from_iter(output.lines().filter_map(|line| line.strip_suffix("=/real")));
        assert_eq!(kept, ["HEARTH_VECTORS"]);

        let home = Path::new(output.lines().find_map(|line| line.strip_prefix("HOME=")).unwrap());
        assert!(home.starts_with(std::env::temp_dir()));
        assert!(!home.exists(), "it is deleted when the binary exits");
    }

    #[test]
    #[ignore = "another test starts it"]
    #[allow(clippy::print_stderr, reason = "the other test reads it")]
    fn child_process_prints_its_environment() {
        assert!(std::env::home_dir().unwrap().is_dir());
        for (name, value) in std::env::vars_os() {
            if name == "HOME" || value == "/real" {
                eprintln!("{}={}", name.display(), value.display());
            }
        }
    }
}
