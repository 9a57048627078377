//! Commands that read and write files, with valid and invalid input.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may fail"
)]

mod clusters;
mod node_start;
mod ssv;
mod usage;
mod without_node;

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::{Arc, Mutex};

use hearth_ssv::contract::ClusterSnapshot;
use hearth_testkit::command_in;
use hearth_tests::{hearth, output_text, workspace};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::ssv_world;

const ADDRESS: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
const OTHER: &str = "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359";

/// Working folder, which also has the files of the installation.
struct WorkingFolder {
    folder: TempDir,
}

impl WorkingFolder {
    fn new() -> Self {
        Self { folder: tempfile::tempdir().unwrap() }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Runs `hearth` with these words, separated by spaces.
    fn hearth(&self, words: &str) -> Output {
        let mut command = command_in(self.folder.path(), hearth());
        command.args(words.split_whitespace()).stdin(Stdio::null()).output().unwrap()
    }

    /// Runs a command that must succeed. Returns its standard output.
    fn succeeds(&self, words: &str) -> String {
        let output = self.hearth(words);
        assert!(output.status.success(), "hearth {words}: {}", output_text(&output));
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs a command that must fail for a reason.
    fn refuses(&self, words: &str, reason: &str) {
        let output = self.hearth(words);
        let text = output_text(&output);
        assert!(!output.status.success(), "hearth {words}: {text}");
        assert!(text.contains(reason), "hearth {words}: expected {reason:?} in {text}");
        assert!(!text.contains("panicked"), "hearth {words}: {text}");
    }

    /// Runs a split of the folder `keys`, which must name its two keys for the removal. Returns the
    /// standard output.
    fn splits(&self, words: &str) -> String {
        let output = self.hearth(words);
        assert!(output.status.success(), "hearth {words}: {}", output_text(&output));

        let warnings = String::from_utf8(output.stderr).unwrap();
        for number in 0..2 {
            let keystore = fs::read(self.path(&format!("keys/keystore-{number}.json"))).unwrap();
            let keystore: Value = serde_json::from_slice(&keystore).unwrap();
            assert!(warnings.contains(keystore["pubkey"].as_str().unwrap()), "{warnings}");
        }
        assert!(warnings.contains("Rocket Pool"), "{warnings}");
        assert!(
            warnings.contains("taken from") && warnings.contains("you'll be slashed"),
            "{warnings}"
        );
        String::from_utf8(output.stdout).unwrap()
    }

    /// Combines the cluster in `c` into `keys`, and puts the password there for commands that split
    /// the keys again.
    fn combine(&self) -> String {
        fs::write(self.path("password"), "violet tundra lantern quilt").unwrap();
        let combined = self
            .succeeds("combine --cluster-dir c --output-dir keys --password-file password --yes");
        fs::rename(self.path("password"), self.path("keys/password.txt")).unwrap();
        combined
    }

    fn cluster(&self, more: &str) -> String {
        self.succeeds(&format!(
            "create cluster --network hoodi --insecure-keys --withdrawal-addresses {ADDRESS} --fee-recipient-addresses \
             {ADDRESS} {more}"
        ))
    }
}

/// Path of test vectors. `None` reports a skipped test.
fn vectors(name: &str) -> Option<PathBuf> {
    let found = hearth_testkit::vectors(&format!("obol-cluster/{name}"))?;
    Some(fs::canonicalize(found).unwrap())
}

/// Paths in a folder down to this depth.
fn listing(folder: &Path, depth: usize) -> Vec<String> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let entry = entry.unwrap();
        let name = entry.file_name().into_string().unwrap();
        if entry.path().is_dir() && depth > 1 {
            names.extend(
                listing(&entry.path(), depth - 1)
                    .into_iter()
                    .map(|below| format!("{name}/{below}")),
            );
        }
        names.push(name);
    }
    names.sort();
    names
}

/// Copies a folder, so that tests do not change the vectors.
fn copy(from: &Path, to: &Path) {
    fs::create_dir(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy(&entry.path(), &target);
        } else {
            fs::write(target, fs::read(entry.path()).unwrap()).unwrap();
        }
    }
}
