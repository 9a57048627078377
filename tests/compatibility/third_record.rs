//! The same tests for the record of commit `c73fb448`, and those of its further files.

#![allow(clippy::duplicate_mod, reason = "these tests read the record of their parent module")]

mod clients;
#[path = "folder.rs"]
mod folder;
mod notes;
mod ssv;
mod stake;

use std::fs;
use std::path::PathBuf;

use super::{OLD_FOLDER, copy, lost};

const RECORDED_AT: &str = "c73fb448";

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
