//! Migration tests: what earlier versions have stored still opens whole. The messages between
//! nodes, including Charon's, also keep their bytes.
//!
//! `tests/recorded/README.md` lists the files and the commits that they are from.

#![allow(clippy::unwrap_used, clippy::panic, clippy::indexing_slicing, reason = "a test may fail")]

mod charon;
mod charon_ceremony;
mod fifth_record;
mod folder;
mod fourth_record;
mod later_messages;
mod later_record;
mod messages;
mod sealed;
mod third_record;
mod version_0_2_0;
mod version_0_3_0;

use std::fs;
use std::path::{Path, PathBuf};

use hearth_settings::Settings;
use hearth_tests::workspace;
use serde_json::Value;

hearth_testkit::temporary_home!();

/// Default data folder at that time. A test of its own shows that it is still used where it is.
const OLD_FOLDER: &str = ".charon";

/// Commit that the records are from.
const RECORDED_AT: &str = "da9f37d";

fn recorded(name: &str) -> PathBuf {
    workspace().join("tests/recorded").join(name)
}

fn text_of(name: &str) -> String {
    fs::read_to_string(recorded(name)).unwrap()
}

/// Copies a folder with its content.
fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let path = entry.unwrap().path();
        let target = to.join(path.file_name().unwrap());
        if path.is_dir() {
            copy(&path, &target);
        } else {
            fs::write(target, fs::read(path).unwrap()).unwrap();
        }
    }
}

/// Place in `new` that does not have what `old` has. New fields are fine.
fn lost(old: &Value, new: &Value, place: &str) -> Option<String> {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => old.iter().find_map(|(name, old)| {
            let place = format!("{place}.{name}");
            new.get(name).map_or(Some(place.clone()), |new| lost(old, new, &place))
        }),
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            let mut pairs = old.iter().zip(new).enumerate();
            pairs.find_map(|(at, (old, new))| lost(old, new, &format!("{place}[{at}]")))
        }
        _ => (old != new).then(|| format!("{place}: {new} was {old}")),
    }
}

#[test]
fn each_recorded_setting_is_read() {
    reads_settings(&text_of("settings.toml"));
}

fn reads_settings(text: &str) {
    let folder = tempfile::tempdir().unwrap();
    let load = |text: &str| {
        fs::write(folder.path().join("settings.toml"), text).unwrap();
        Settings::load(folder.path()).unwrap()
    };
    let all = load(text);
    for line in text.lines() {
        let without: String =
            text.lines().filter(|other| *other != line).map(|line| format!("{line}\n")).collect();
        assert_ne!(load(&without), all, "{line} has no effect");
    }
}

/// Messages between nodes in a record, by name.
fn messages_in(name: &str) -> messages::All {
    let text = text_of(name);
    let lines = text.lines().map(|line| line.split_once(' ').unwrap());
    lines.map(|(name, hex)| (name.into(), hex::decode(hex).unwrap())).collect()
}

#[test]
fn each_recorded_message_between_nodes_is_read_and_written_to_the_same_bytes() {
    let first = messages_in("messages.txt");
    let later = messages_in("2df5f411/messages.txt");
    assert!(first.len() > 40 && later.len() > 20);
    let written = [messages::messages(&first), later_messages::messages(&first)];
    for (recorded, written) in [first, later].into_iter().zip(written) {
        // Obol's numbers and forms for these duties of Gloas have replaced Hearth's own (ADR 36).
        let is_replaced = |name: &str| {
            ["payload", "payload_vote", "proposer_preferences"]
                .map(|kind| format!("partial/{kind}"))
                .contains(&name.to_owned())
        };
        for (name, bytes) in recorded {
            if is_replaced(&name) {
                assert!(messages::is_dropped_without_blame(&bytes), "{name}");
                continue;
            }
            assert_eq!(written.get(&name).map(hex::encode), Some(hex::encode(bytes)), "{name}");
        }
    }
}
