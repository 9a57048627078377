//! Commands read files in every format in which editors and shells save them.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may fail"
)]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

use hearth_testkit::command_in;
use hearth_tests::{hearth, output_text};
use serde_json::Value;
use tempfile::TempDir;

const ADDRESS: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
const HOODI: &str = "0x212f13fc4df078b6cb7db228f1c8307566dcecf900867401a92023d7ba99cb5f";
const MAINNET: &str = "0x4b363db94e286120d76eb905340fdd4e54bfe9f06bf33ff6cf5ad27f511bfe95";

/// Folder with a cluster of four operators on Hoodi in `c`.
struct WorkingFolder(TempDir);

impl WorkingFolder {
    fn new() -> Self {
        let work = Self(tempfile::tempdir().unwrap());
        work.succeeds(&format!(
            "create cluster --cluster-dir c --name family --network hoodi --insecure-keys --withdrawal-addresses {ADDRESS} \
             --fee-recipient-addresses {ADDRESS}"
        ));
        work
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn hearth(&self, words: &str) -> Output {
        let mut command = command_in(self.0.path(), hearth());
        command.args(words.split_whitespace()).stdin(Stdio::null()).output().unwrap()
    }

    fn succeeds(&self, words: &str) -> String {
        let output = self.hearth(words);
        assert!(output.status.success(), "hearth {words}: {}", output_text(&output));
        output_text(&output)
    }

    fn refuses(&self, words: &str, reason: &str) {
        let output = self.hearth(words);
        assert!(!output.status.success(), "hearth {words}: {}", output_text(&output));
        assert!(
            output_text(&output).contains(reason),
            "hearth {words}: expected {reason:?} in {}",
            output_text(&output)
        );
    }

    /// Creates a copy of the first operator's folder.
    fn seat(&self) -> PathBuf {
        let seat = self.path("seat");
        let _none_before = fs::remove_dir_all(&seat);
        copy(&self.path("c/node0"), &seat);
        seat
    }

    /// Imports that copy, and removes the new folder.
    fn import(&self, more: &str) -> String {
        let output = self.succeeds(&format!("charon import seat --data-dir taken {more}"));
        fs::remove_dir_all(self.path("taken")).unwrap();
        output
    }

    /// Interchange file with one block and one attestation of a validator.
    fn history(&self, root: &str, target: u64, slot: u64) -> String {
        let shown = self.hearth("cluster show --json c/node0/cluster-lock.json").stdout;
        let shown: Value = serde_json::from_slice(&shown).unwrap();
        let validator = shown["validators"][0]["public_key"].as_str().unwrap();
        format!(
            "{{\"metadata\":{{\"interchange_format_version\":\"5\",\"genesis_validators_root\":\"{root}\"}},\"data\":[{{\"pubkey\":\
             \"{validator}\",\"signed_blocks\":[{{\"slot\":\"{slot}\"}}],\"signed_attestations\":[{{\"source_epoch\":\"{}\",\
             \"target_epoch\":\"{target}\"}}]}}]}}",
            target - 1
        )
    }
}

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

/// Text in the encodings of editors and shells.
fn forms(text: &str) -> [(&'static str, Vec<u8>); 5] {
    let utf16 = |text: &str, bytes: fn(u16) -> [u8; 2]| {
        text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>()
    };
    let marked = format!("\u{feff}{text}");
    [
        ("a byte-order mark", marked.clone().into_bytes()),
        ("UTF-16 of PowerShell", utf16(&marked, u16::to_le_bytes)),
        ("UTF-16 in the other byte order", utf16(&marked, u16::to_be_bytes)),
        ("line ends of Windows", text.replace('\n', "\r\n").into_bytes()),
        ("lines and blanks around", format!("\r\n {text} \r\n\r\n").into_bytes()),
    ]
}

#[test]
fn operator_files_are_read_in_every_encoding() {
    let work = WorkingFolder::new();
    let files = [
        "cluster-lock.json",
        "charon-enr-private-key",
        "deposit-data.json",
        "validator_keys/keystore-insecure-0.json",
        "validator_keys/keystore-insecure-0.txt",
    ];
    for file in files {
        let clean = fs::read_to_string(work.path("c/node0").join(file)).unwrap();
        for (form, bytes) in forms(&clean) {
            println!("{file}: {form}");
            fs::write(work.seat().join(file), bytes).unwrap();
            work.succeeds("cluster verify seat");
            work.import("");
        }
        if file.ends_with("json") {
            let end = clean.trim_end().len() - 1;
            fs::write(work.seat().join(file), format!("{},{}", &clean[..end], &clean[end..]))
                .unwrap();
            let reader = if file.contains("keystore") {
                "charon import seat --data-dir taken"
            } else {
                "cluster verify seat"
            };
            work.refuses(reader, "trailing comma");
        }
    }
}

#[test]
fn signing_history_and_settings_are_read_in_every_encoding() {
    let work = WorkingFolder::new();
    work.seat();
    work.succeeds("charon import seat --data-dir hearth");
    for (form, bytes) in forms(&work.history(HOODI, 100, 3_200)) {
        fs::write(work.path("history.json"), bytes).unwrap();
        let outlook = work.succeeds("slashing import history.json --data-dir hearth --dry-run");
        assert!(outlook.contains("99 → 100"), "{form}: {outlook}");
        assert!(
            work.import("--slashing-protection history.json")
                .contains("Imported the signing history of one validator"),
            "{form}"
        );
    }
    for (form, bytes) in forms("no-such-setting = 1\n") {
        fs::write(work.path("hearth/settings.toml"), bytes).unwrap();
        println!("settings.toml: {form}");
        work.refuses("slashing show --data-dir hearth", "no-such-setting");
    }
}

#[test]
fn signing_history_that_would_stop_signing_is_refused() {
    let work = WorkingFolder::new();
    work.seat();
    let zeros = format!("0x{}", "0".repeat(64));
    for (history, reason) in [
        (work.history(&zeros, 11, 350), "doesn't say which chain it's for"),
        (work.history(MAINNET, 11, 350), "a different chain, mainnet"),
        (work.history(HOODI, 90_000_000, 350), "from signing until 16 May 3120"),
        (work.history(HOODI, 11, 32 * 90_000_000), "from signing until 16 May 3120"),
    ] {
        fs::write(work.path("history.json"), history).unwrap();
        work.refuses(
            "charon import seat --data-dir taken --slashing-protection history.json",
            reason,
        );
        assert!(!work.path("taken").exists(), "{reason}");
    }
    // With the history of another chain the node would not start.
    work.succeeds("charon import seat --data-dir hearth");
    fs::write(work.path("history.json"), work.history(MAINNET, 11, 350)).unwrap();
    work.refuses(
        "slashing import history.json --data-dir hearth --yes",
        "a different chain, mainnet",
    );
    assert!(!work.path("hearth/slashing.sqlite").exists());
    let empty = work
        .history(HOODI, 11, 350)
        .replace("{\"source_epoch\":\"10\",\"target_epoch\":\"11\"}", "{}");
    fs::write(work.path("history.json"), empty).unwrap();
    work.import("--slashing-protection history.json");
}

#[test]
fn copies_of_keystores_are_reported_and_ignored() {
    let work = WorkingFolder::new();
    for copy in [
        "keystore-insecure-0.json:Zone.Identifier",
        "keystore-insecure-0.sync-conflict-20261001-101500-ABCDEFG.json",
        "keystore-insecure-0 (Maya's conflicted copy 2026-10-01).json",
        "keystore-insecure-0-MAYA-PC.json",
        "keystore-insecure-0 - Copy.txt",
        "keystore-insecure-0.json~",
        "._keystore-insecure-0.json",
    ] {
        fs::write(work.seat().join("validator_keys").join(copy), "").unwrap();
        let output = work.import("");
        assert!(output.contains("ignored keystore copies") && output.contains(copy), "{output}");
    }
    // With a copied deposit file, the owner could deposit twice.
    fs::write(work.seat().join("deposit-data (1).json"), "").unwrap();
    assert!(work.succeeds("cluster verify seat").contains("deposit-data (1).json: ignored"));

    fs::rename(work.seat().join("cluster-lock.json"), work.path("seat/Cluster-Lock.json.txt"))
        .unwrap();
    work.refuses("cluster verify seat", "there is Cluster-Lock.json.txt: rename it");
}

#[test]
fn backup_passphrase_works_on_one_line_or_two() {
    let work = WorkingFolder::new();
    work.seat();
    work.succeeds("charon import seat --data-dir hearth");
    fs::write(work.path("typed.txt"), "amber bridge candle meadow").unwrap();
    for (number, (form, bytes)) in forms("amber bridge\ncandle meadow\n").into_iter().enumerate() {
        fs::write(work.path("words.txt"), bytes).unwrap();
        println!("words.txt: {form}");
        work.succeeds(&format!(
            "backup create {number}.hearthbackup --data-dir hearth --passphrase-file words.txt"
        ));
        work.succeeds(&format!(
            "backup test {number}.hearthbackup --data-dir hearth --passphrase-file typed.txt"
        ));
    }
    fs::write(work.path("words.txt"), "Passphrase:\namber bridge candle meadow\n").unwrap();
    work.refuses(
        "backup create h.hearthbackup --data-dir hearth --passphrase-file words.txt",
        "is a heading",
    );
    fs::write(work.path("words.txt"), b"Gr\xfc\xdfe aus K\xf6ln").unwrap();
    work.refuses(
        "backup create h.hearthbackup --data-dir hearth --passphrase-file words.txt",
        "save it as UTF-8",
    );
}
