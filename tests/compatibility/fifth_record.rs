//! The same tests for the record of commit `6d13e7186`, and those of its shared stake and the app's
//! files.

#![allow(clippy::duplicate_mod, reason = "these tests read the record of their parent module")]

mod app;
#[path = "third_record/clients.rs"]
mod clients;
#[path = "folder.rs"]
mod folder;
#[path = "third_record/notes.rs"]
mod notes;
mod shared_stake;
#[path = "third_record/ssv.rs"]
mod ssv;
#[path = "third_record/stake.rs"]
mod stake;

use std::fs;
use std::path::PathBuf;

use super::{OLD_FOLDER, copy, lost};

const RECORDED_AT: &str = "6d13e7186";
/// What the member has paid through the app.
const APP_PAYMENT: &str = "11 ETH";

fn recorded(name: &str) -> PathBuf {
    super::recorded(RECORDED_AT).join(name)
}

fn text_of(name: &str) -> String {
    fs::read_to_string(recorded(name)).unwrap()
}
