//! Compares the tasks in the documents with those of `cargo xtask`.
//!
//! `.ci/run` builds this test together with `xtask`. That way, libraries get the features that all other tests
//! need.

#![allow(clippy::unwrap_used, reason = "it is a test")]

use std::path::{Path, PathBuf};
use std::process::Command;

#[test]
fn documents_name_only_tasks_that_exist() {
    let output = Command::new(env!("CARGO_BIN_EXE_xtask")).arg("--help").output().unwrap();
    let help = String::from_utf8(output.stdout).unwrap();
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let folders = ["docs", "docs/internals"].map(|folder| std::fs::read_dir(root.join(folder)).unwrap());
    let mut pages: Vec<PathBuf> = folders.into_iter().flatten().map(|entry| entry.unwrap().path()).collect();
    pages.retain(|page| page.extension().is_some_and(|extension| extension == "md"));
    pages.extend(["README.md", "CONTRIBUTING.md", "tests/README.md"].map(|page| root.join(page)));
    for page in pages {
        let text = std::fs::read_to_string(&page).unwrap();
        for rest in text.split("cargo xtask ").skip(1) {
            let is_other = |letter: char| !letter.is_ascii_lowercase() && letter != '-';
            let task = rest.split(is_other).next().unwrap_or_default();
            // Some texts have a placeholder instead.
            let exists = task.is_empty() || help.contains(&format!("\n  {task} "));
            assert!(exists, "{}: there is no `cargo xtask {task}`", page.display());
        }
    }
}
