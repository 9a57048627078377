//! The record of version 0.2.0 (commit `388754afb`). It gets the same tests as the earlier records,
//! and has a shared stake at several stages.

#![allow(clippy::duplicate_mod, reason = "these tests read the record of their parent module")]

#[path = "fifth_record/app.rs"]
mod app;
#[path = "third_record/clients.rs"]
mod clients;
#[path = "folder.rs"]
mod folder;
#[path = "third_record/notes.rs"]
mod notes;
#[path = "fifth_record/shared_stake.rs"]
mod shared_stake;
mod shared_stake_stages;
#[path = "third_record/ssv.rs"]
mod ssv;
#[path = "third_record/stake.rs"]
mod stake;

use std::fs;
use std::path::PathBuf;

use super::{OLD_FOLDER, copy, lost};

const RECORDED_AT: &str = "388754afb";
/// What the member has paid through the app.
const APP_PAYMENT: &str = "9 ETH";

fn recorded(name: &str) -> PathBuf {
    super::recorded(RECORDED_AT).join(name)
}

fn text_of(name: &str) -> String {
    fs::read_to_string(recorded(name)).unwrap()
}
