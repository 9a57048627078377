//! Lets tests find the soak program, which simulates long runs. It's built as this package's `soak`
//! example.

use std::path::PathBuf;
use std::process::Command;

/// Returns the program of this build profile. Builds it, unless `HEARTH_PROGRAM` is set, which
/// means that everything is built.
///
/// Panics if it does not build.
pub fn program() -> PathBuf {
    let own = std::env::current_exe().expect("a running test has a path");
    let build = own.ancestors().find(|folder| folder.ends_with("build"));
    let program =
        build.expect("a test is in target/<profile>/build").with_file_name("examples/soak");
    if std::env::var_os("HEARTH_PROGRAM").is_some() && program.exists() {
        return program;
    }
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    // With the whole workspace, so that no crate is built again with other features.
    let built = Command::new(cargo)
        .args(["build", "--quiet", "--workspace", "--example", "soak"])
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .status()
        .expect("cargo starts");
    assert!(built.success(), "the soak program does not build");
    program
}
