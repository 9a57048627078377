//! The record of version 0.3.0 (commit `3f70ccf8a`). It gets the same tests as that of 0.2.0, except
//! for the app's files.

#![allow(clippy::duplicate_mod, reason = "these tests read the record of their parent module")]

#[path = "third_record/clients.rs"]
mod clients;
#[path = "folder.rs"]
mod folder;
#[path = "third_record/notes.rs"]
mod notes;
#[path = "fifth_record/shared_stake.rs"]
mod shared_stake;
#[path = "version_0_2_0/shared_stake_stages.rs"]
mod shared_stake_stages;
#[path = "third_record/ssv.rs"]
mod ssv;
#[path = "third_record/stake.rs"]
mod stake;

use std::fs;
use std::path::PathBuf;

use super::{OLD_FOLDER, copy, lost};

const RECORDED_AT: &str = "3f70ccf8a";

fn recorded(name: &str) -> PathBuf {
    super::recorded(RECORDED_AT).join(name)
}

fn text_of(name: &str) -> String {
    fs::read_to_string(recorded(name)).unwrap()
}
