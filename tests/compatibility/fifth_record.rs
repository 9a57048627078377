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
#[path = "older_programs.rs"]
mod older_programs;
mod shared_stake;
#[path = "third_record/ssv.rs"]
mod ssv;
#[path = "third_record/stake.rs"]
mod stake;

use std::fs;
use std::path::PathBuf;

use super::{OLD_FOLDER, api_types, copy, lost};

const RECORDED_AT: &str = "6d13e7186";
/// What the member has paid through the app.
const APP_PAYMENT: &str = "11 ETH";

fn recorded(name: &str) -> PathBuf {
    super::recorded(RECORDED_AT).join(name)
}

fn text_of(name: &str) -> String {
    fs::read_to_string(recorded(name)).unwrap()
}

#[test]
fn each_recorded_command_and_option_is_accepted() {
    super::accepts_changed_commands(
        &text_of("options.txt"),
        &super::text_of("e66b7b3d3/options.txt"),
    );
}

#[test]
fn each_recorded_message_of_the_local_socket_is_understood_and_keeps_its_fields() {
    super::understands_messages(&text_of("api.jsonl"));
}

#[test]
fn each_recorded_type_of_the_local_socket_has_its_fields_and_values() {
    let now =
        fs::read_to_string(hearth_tests::workspace().join("crates/services/api/bindings/api.ts"))
            .unwrap();
    let gone = api_types::gone(&text_of("api.ts"), &now);
    assert!(gone.is_empty(), "since {RECORDED_AT}: {gone:#?}");
}
