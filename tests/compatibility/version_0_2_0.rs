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
#[path = "older_programs.rs"]
mod older_programs;
#[path = "fifth_record/shared_stake.rs"]
mod shared_stake;
mod shared_stake_stages;
#[path = "third_record/ssv.rs"]
mod ssv;
#[path = "third_record/stake.rs"]
mod stake;

use std::fs;
use std::path::PathBuf;

use hearth_lobby::Invite;
use hearth_shared_stake::Singleton;
use hearth_types::typed::checksum_address;

use super::{OLD_FOLDER, api_types, copy, last_reply_in, lost};

const RECORDED_AT: &str = "388754afb";
/// What the member has paid through the app.
const APP_PAYMENT: &str = "9 ETH";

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
        &super::text_of("6d13e7186/options.txt"),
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

#[test]
fn recorded_invitation_to_a_safe_l2_plan_gives_the_same_safe() {
    let messages = text_of("api.jsonl");
    let planned = last_reply_in(&messages, |call| call["command"] == "plan_cluster");
    let link = planned["forming"]["seats"][1]["link"].as_str().unwrap();
    assert!(link.starts_with("hearth://join/7/"), "{link}");

    let invite = Invite::read(link).unwrap();
    let plan = invite.terms.shared_plan().unwrap();
    let shown = last_reply_in(&messages, |call| call["command"] == "shared_stake");
    assert_eq!(plan.singleton(), Singleton::SafeL2);
    assert_eq!(checksum_address(&plan.safe()), shown["safe"]);
}
