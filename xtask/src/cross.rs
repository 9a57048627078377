//! Builds for another system, also on a machine that cannot download its standard library.

use std::path::{Path, PathBuf};
use std::process::Command;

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

    /// Entry for a list of missing tools, if the standard library is neither installed nor can be built.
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
            command.env_remove("RUSTUP_TOOLCHAIN").current_dir(root());
            command
        } else {
            cargo(first)
        };
        command.args(["--target", self.name]).args(others);
        command
    }
}

/// Whether this toolchain has the standard library of the target.
fn has_std(target: &str) -> bool {
    let output = Command::new("rustc").args(["--print", "target-libdir", "--target", target]).output();
    output.is_ok_and(|output| Path::new(String::from_utf8_lossy(&output.stdout).trim()).is_dir())
}

/// Whether the nightly toolchain can build it.
fn has_std_source() -> bool {
    let mut rustc = Command::new("rustc");
    let output = rustc.args(["+nightly", "--print", "sysroot"]).env_remove("RUSTUP_TOOLCHAIN").output();
    output.is_ok_and(|output| {
        let sysroot = PathBuf::from(String::from_utf8_lossy(&output.stdout).trim());
        sysroot.join("lib/rustlib/src/rust/library/std/src/lib.rs").exists()
    })
}
