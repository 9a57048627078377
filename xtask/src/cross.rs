//! Builds for another system, also on a machine that cannot download its standard library.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use xtask::steps::{cargo, root};

/// Target of a cross compiler.
pub(crate) struct Target {
    name: &'static str,
    /// Whether the standard library must be built, too.
    builds_std: bool,
}

impl Target {
    pub(crate) fn new(name: &'static str) -> Self {
        Self { name, builds_std: !has_std(name) }
    }

    /// Entry for a list of missing tools, if the standard library is neither installed nor can be
    /// built.
    pub(crate) fn missing_std(&self) -> Option<String> {
        let is_missing = self.builds_std && !has_std_source();
        is_missing.then(|| format!("the standard library (rustup target add {})", self.name))
    }

    /// Cargo command for the target.
    pub(crate) fn cargo(&self, arguments: &[&str]) -> Command {
        let (first, others) = arguments.split_at(arguments.len().min(1));
        let mut command = if self.builds_std {
            // Only this toolchain can build the standard library.
            let mut command = Command::new("cargo");
            command.arg("+nightly").args(first).arg("-Zbuild-std=std,panic_abort,panic_unwind");
            // The nightly toolchain has to match the library's source, which may be older.
            command.arg("--ignore-rust-version");
            command.env_remove("RUSTUP_TOOLCHAIN").current_dir(root());
            command
        } else {
            cargo(first)
        };
        command.args(["--target", self.name]).args(others);
        command
    }
}

/// Runs `prepare.sh` of this folder, and returns the variables that `env.sh` sets.
pub(crate) fn run_scripts(folder: &Path) -> Result<Vec<(OsString, OsString)>> {
    let script = folder.join("prepare.sh");
    if script.exists() {
        let prepared = Command::new("bash").arg(&script).status().context("cannot start bash")?;
        ensure!(prepared.success(), "{} failed", script.display());
    }
    let script = folder.join("env.sh");
    let output =
        Command::new("bash").args(["-c", ". \"$1\" && env -0", "bash"]).arg(&script).output()?;
    ensure!(output.status.success(), "cannot read {}", script.display());
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let variables = text.split('\0').filter_map(|line| line.split_once('='));
    let is_new = |(name, value): &(&str, &str)| std::env::var(name).ok().as_deref() != Some(*value);
    // The shell has its own values of these.
    let is_own = |name: &str| ["_", "SHLVL", "PWD", "OLDPWD"].contains(&name);
    let changed = variables.filter(is_new).filter(|(name, _)| !is_own(name));
    Ok(changed.map(|(name, value)| (name.into(), value.into())).collect())
}

/// Value of a variable in the result of [`run_scripts`], or else in this process.
pub(crate) fn variable(environment: &[(OsString, OsString)], name: &str) -> Option<OsString> {
    let known = environment.iter().find(|(variable, _)| variable == name);
    known.map(|(_, value)| value.clone()).or_else(|| std::env::var_os(name))
}

/// Whether this toolchain has the standard library of the target.
fn has_std(target: &str) -> bool {
    let output =
        Command::new("rustc").args(["--print", "target-libdir", "--target", target]).output();
    output.is_ok_and(|output| Path::new(String::from_utf8_lossy(&output.stdout).trim()).is_dir())
}

/// Whether the nightly toolchain can build it.
fn has_std_source() -> bool {
    let mut rustc = Command::new("rustc");
    let output =
        rustc.args(["+nightly", "--print", "sysroot"]).env_remove("RUSTUP_TOOLCHAIN").output();
    output.is_ok_and(|output| {
        let sysroot = PathBuf::from(String::from_utf8_lossy(&output.stdout).trim());
        sysroot.join("lib/rustlib/src/rust/library/std/src/lib.rs").exists()
    })
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn variables_come_from_the_script_of_the_tools() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        std::fs::write(folder.path().join("env.sh"), "export HEARTH_LINKER_OF_A_TEST='a b'\n")
            .expect("a file");
        let variables = run_scripts(folder.path()).expect("the script works");
        let expected: (OsString, OsString) = ("HEARTH_LINKER_OF_A_TEST".into(), "a b".into());
        assert_eq!(variables, [expected]);
    }
}
