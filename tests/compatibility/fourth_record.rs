//! The same tests for the record of commit `e66b7b3d3`.

#![allow(clippy::duplicate_mod, reason = "these tests read the record of their parent module")]

#[path = "third_record/clients.rs"]
mod clients;
#[path = "folder.rs"]
mod folder;
#[path = "third_record/notes.rs"]
mod notes;
#[path = "third_record/ssv.rs"]
mod ssv;
#[path = "third_record/stake.rs"]
mod stake;

use std::fs;
use std::path::PathBuf;

use super::{OLD_FOLDER, copy, lost};

const RECORDED_AT: &str = "e66b7b3d3";

fn recorded(name: &str) -> PathBuf {
    super::recorded(RECORDED_AT).join(name)
}

fn text_of(name: &str) -> String {
    fs::read_to_string(recorded(name)).unwrap()
}

#[test]
fn each_recorded_setting_is_read() {
    super::reads_settings(&text_of("settings.toml"));
}
