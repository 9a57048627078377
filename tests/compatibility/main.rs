//! Everything that users, scripts and other nodes rely on stays as `tests/recorded` has it.
//!
//! README.md there lists the files and the commits that they are from.

#![allow(clippy::unwrap_used, clippy::panic, clippy::indexing_slicing, reason = "a test may fail")]

mod api_types;
mod charon;
mod charon_ceremony;
mod fifth_record;
mod folder;
mod fourth_record;
mod later_messages;
mod later_record;
mod messages;
mod metrics;
mod older_programs;
mod refusals;
mod sealed;
mod third_record;
mod version_0_2_0;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use hearth_api::absence::{AwayReply, RestartReply};
use hearth_api::beacons::FindBeaconsReply;
use hearth_api::channels::ChannelsReply;
use hearth_api::charter::{CharterReply, ReportReply};
use hearth_api::checks::ChecksReply;
use hearth_api::clients::{ChangeClientsReply, ClientLogReply, ClientsOffer};
use hearth_api::cluster::ClusterReply;
use hearth_api::commands::{AlertsReply, DutiesReply, Request, ResumeReply, StopReply};
use hearth_api::committee::CommitteeReply;
use hearth_api::controller::StakeAddressReply;
use hearth_api::deposit::{ConfirmOperatorReply, DepositReply, PlanDepositsReply};
use hearth_api::disclosure::DisclosureReply;
use hearth_api::display::DisplaySettings;
use hearth_api::diversity::{DescribeOperatorReply, DiversityReply, WhatIfReply};
use hearth_api::drill::DrillReply;
use hearth_api::error::ErrorCode;
use hearth_api::exit::ExitReply;
use hearth_api::explain::ExplainDutyReply;
use hearth_api::fee_recipient::SetFeeRecipientReply;
use hearth_api::forming::{FormingReply, InviteReply};
use hearth_api::history::HistoryReply;
use hearth_api::keys::{BackupReply, KeysReply, NewClusterReply};
use hearth_api::logs::LogsReply;
use hearth_api::message::{ClientMessage, Role, ServerMessage};
use hearth_api::payment::DepositVerdict;
use hearth_api::performance::{PerformanceReply, WatchReply};
use hearth_api::seats::SeatPlan;
use hearth_api::settings::{ChangeConfigReply, ConfigReply, SettingsReply};
use hearth_api::setup::SetupChoiceReply;
use hearth_api::shared_stake::{PrepareSharedReply, SharedStakeView};
use hearth_api::slashing::{SlashingExportReply, SlashingImportReply, SlashingReply};
use hearth_api::ssv::SsvReply;
use hearth_api::ssv_operator::SsvOperatorReply;
use hearth_api::stake::{PrepareStakeReply, StakeReply, StakeView};
use hearth_api::trends::TrendsReply;
use hearth_api::view::NodeView;
use hearth_settings::Settings;
use hearth_tests::{output_text, run, workspace};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

hearth_testkit::temporary_home!();

/// Default data folder at that time. A test of its own shows that it is still used where it is.
const OLD_FOLDER: &str = ".charon";

/// Commit that the records are from.
const RECORDED_AT: &str = "da9f37d";
/// Commit of the newest record.
const NEWEST_RECORD: &str = "388754afb";

fn recorded(name: &str) -> PathBuf {
    workspace().join("tests/recorded").join(name)
}

fn text_of(name: &str) -> String {
    fs::read_to_string(recorded(name)).unwrap()
}

/// The reply to the last call in a record's `api.jsonl` that matches.
fn last_reply_in(messages: &str, matches: impl Fn(&Value) -> bool) -> Value {
    let lines: Vec<Value> =
        messages.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    lines.windows(2).rfind(|pair| matches(&pair[0]["call"])).unwrap()[1]["reply"]["reply"].clone()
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

/// One line of `options.txt`: an argument of a command, or a command alone.
#[derive(Debug)]
struct Argument<'a> {
    command: &'a str,
    /// `--name`, `-n`, or empty for a value without a name.
    name: &'a str,
    /// Placeholder of the value with its brackets, or empty.
    value: &'a str,
    /// Facts in its help: `default`, `values`, `env`, `alias`, `short`.
    facts: BTreeMap<&'a str, &'a str>,
}

impl<'a> Argument<'a> {
    fn read(line: &'a str) -> Self {
        let (parts, facts): (Vec<&str>, Vec<&str>) = line.split(' ').partition(|part| {
            let fact = part.split_once('=').map(|(name, _)| name);
            !matches!(fact, Some("default" | "values" | "env" | "alias" | "short"))
        });
        let words = parts.iter().take_while(|part| !part.starts_with(['-', '<', '['])).count();
        let rest = &parts[words..];
        let name = rest.first().copied().filter(|part| part.starts_with('-')).unwrap_or_default();
        let value = rest.last().copied().filter(|part| !part.starts_with('-')).unwrap_or_default();
        let command = &line[..parts[..words].join(" ").len()];
        Self {
            command,
            name,
            value,
            facts: facts.into_iter().filter_map(|fact| fact.split_once('=')).collect(),
        }
    }

    /// Every form in which a script may give it.
    fn forms(&self) -> Vec<Vec<String>> {
        let aliases = ["alias", "short"].into_iter().filter_map(|fact| self.facts.get(fact));
        let names = std::iter::once(self.name).chain(aliases.flat_map(|names| names.split(',')));
        let values: Vec<&str> = match self.facts.get("values") {
            Some(values) => values.split(',').collect(),
            None if self.name == "--signature" => vec![SIGNATURE],
            None => vec![sample(self.value)],
        };
        let form = |name: &str, value: &str| match self.value {
            "" => vec![name.to_owned()],
            _ if name.is_empty() => vec![value.to_owned()],
            // An equals sign is needed where the value can be left out.
            optional if optional.starts_with("[=") => vec![format!("{name}={value}")],
            _ => vec![name.to_owned(), value.to_owned()],
        };
        names.flat_map(|name| values.iter().map(move |value| form(name, value))).collect()
    }
}

/// A value in the form of a wallet's signature.
const SIGNATURE: &str = "0x1111111111111111111111111111111111111111111111111111111111111111\
    22222222222222222222222222222222222222222222222222222222222222221b";

/// A value that fits a placeholder.
fn sample(placeholder: &str) -> &'static str {
    match placeholder.trim_matches(['<', '>', '[', ']', '.']) {
        "IP:PORT" => "127.0.0.1:3610",
        "HOST:PORT" => "localhost:3610",
        "URL" | "FILE|URL" => "http://127.0.0.1:5052",
        "NUMBER=ADDRESS" => "2=127.0.0.1:3610",
        "OPERATOR@SLOT[-SLOT" => "3@10-20",
        "HEX" => "0x00000042",
        "SECONDS" => "60",
        "SLOT_MS" => "3000",
        "CONSENSUS/EXECUTION," => "teku/besu",
        "KEY" => {
            "0x97f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb"
        }
        "ETH" => "32",
        "MEMBER=ETH" => "2=8",
        "WALLET=ETH" => "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed=8",
        "HASH" => "0x1111111111111111111111111111111111111111111111111111111111111111",
        "NAME" => "hoodi",
        "FACT" => "country",
        "PART=NAME" => "country=PT",
        "NUMBER:PART=NAME" => "12:country=PT",
        "ORDER" => "fee",
        "DATE" => "2026-11-01",
        "ADDRESS" | "NEW_WALLET" | "VALIDATOR|OWNER" => {
            "0x000000000000000000000000000000000000dEaD"
        }
        "CHAT" | "DIR" | "ENR" | "FILE" | "FOLDER" | "HOST" | "KIND" | "LOG_LEVEL" | "NETWORK"
        | "NICKNAME" | "SERVER" | "TEXT" | "USER" | "VALIDATOR" | "VERSION" => "info",
        _ => "4",
    }
}

/// Options that some commands keep as hidden aliases, each with the name that their help shows.
const RENAMED_OPTIONS: &[(&str, &str)] = &[("--name", "--nickname"), ("--lines", "--limit")];

/// Part of a command's help that describes an option, on one line.
fn described(help: &str, name: &str) -> Option<String> {
    let starts = |line: &str| {
        line.trim_start().starts_with('-') && line.len() - line.trim_start().len() <= 6
    };
    let names =
        |line: &&str| starts(line) && line.split([' ', ',', '[', '=']).any(|word| word == name);
    let mut lines = help.lines().skip_while(|line| !names(line));
    let first = lines.next()?;
    let more = lines.take_while(|line| !starts(line));
    Some(
        std::iter::once(first)
            .chain(more)
            .flat_map(str::split_whitespace)
            .collect::<Vec<_>>()
            .join(" "),
    )
}

#[test]
fn each_recorded_command_and_option_is_accepted() {
    accepts_commands(&text_of("options.txt"));
}

fn accepts_commands(text: &str) {
    accepts_changed_commands(text, "");
}

/// Skips the commands that an earlier record has unchanged, because the test of that record runs
/// them.
fn accepts_changed_commands(text: &str, earlier: &str) {
    let mut commands = BTreeMap::<&str, Vec<Argument<'_>>>::new();
    for argument in text.lines().map(Argument::read) {
        commands.entry(argument.command).or_default().push(argument);
    }
    assert!(commands.len() > 40, "{} commands", commands.len());

    let known = BTreeSet::from_iter(earlier.lines());
    let new_lines = text.lines().filter(|line| !known.contains(line));
    let changed = BTreeSet::from_iter(new_lines.map(|line| Argument::read(line).command));
    commands.retain(|command, _| changed.contains(command));

    for (command, arguments) in commands {
        let words: Vec<&str> = command.split_whitespace().collect();
        let accepts = |more: &[String]| {
            let more = more.iter().map(String::as_str);
            // The help is shown after everything in front of it was understood.
            let all: Vec<&str> = words.iter().copied().chain(more).chain(["--help"]).collect();
            let output = run(&all);
            assert!(output.status.success(), "hearth {}: {}", all.join(" "), output_text(&output));
            String::from_utf8(output.stdout).unwrap()
        };
        let help = accepts(&[]);
        let given = arguments.iter().filter(|it| !(it.name.is_empty() && it.value.is_empty()));
        let given: Vec<_> = given.filter(|it| !matches!(it.name, "--help" | "--version")).collect();
        // One call for all first forms, one for all second forms, and so on: each form is given
        // once.
        let forms: Vec<Vec<Vec<String>>> = given.iter().map(|argument| argument.forms()).collect();
        for round in 0..forms.iter().map(Vec::len).max().unwrap_or_default() {
            accepts(
                &forms
                    .iter()
                    .filter_map(|forms| forms.get(round))
                    .flatten()
                    .cloned()
                    .collect::<Vec<_>>(),
            );
        }
        for argument in given.iter().filter(|argument| !argument.name.is_empty()) {
            let renamed = RENAMED_OPTIONS.iter().find(|(old, _)| *old == argument.name);
            let text = described(&help, argument.name)
                .or_else(|| described(&help, renamed?.1))
                .unwrap_or_default();
            if let Some(default) =
                argument.facts.get("default").filter(|default| **default != OLD_FOLDER)
            {
                let same = [
                    format!("[default: {default}]"),
                    format!("Default: {default}"),
                    format!("Default: ./{default}"),
                ];
                let same = same.iter().any(|same| text.contains(same));
                assert!(
                    same,
                    "hearth {command} {}: its default was {default}: {text}",
                    argument.name
                );
            }
            if let Some(variable) = argument.facts.get("env") {
                assert!(
                    text.contains(&format!("[env: {variable}=")),
                    "hearth {command}: {variable}: {text}"
                );
            }
        }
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

/// A recorded value as the present type writes it.
fn rewritten<T: DeserializeOwned + Serialize>(old: &Value) -> Value {
    let read: T =
        serde_json::from_value(old.clone()).unwrap_or_else(|error| panic!("{error}: {old}"));
    serde_json::to_value(read).unwrap()
}

fn rewritten_reply(command: &str, reply: &Value) -> Value {
    let rewritten = match command {
        "status" => rewritten::<NodeView>,
        "duties" => rewritten::<DutiesReply>,
        "history" => rewritten::<HistoryReply>,
        "cluster" => rewritten::<ClusterReply>,
        "alerts" | "snooze" => rewritten::<AlertsReply>,
        "checks" => rewritten::<ChecksReply>,
        "find_beacons" => rewritten::<FindBeaconsReply>,
        "settings" | "change_settings" => rewritten::<SettingsReply>,
        "config" => rewritten::<ConfigReply>,
        "change_config" => rewritten::<ChangeConfigReply>,
        "channels" | "set_channel" | "remove_channel" | "test_channel" | "set_quiet_hours"
        | "set_digest" | "set_heartbeat" | "mute_kind" => rewritten::<ChannelsReply>,
        "keys" => rewritten::<KeysReply>,
        "back_up" | "practise_restore" => rewritten::<BackupReply>,
        "bring_back" | "move_in" => rewritten::<NewClusterReply>,
        "deposit" => rewritten::<DepositReply>,
        "read_invite" => rewritten::<InviteReply>,
        "forming" | "plan_cluster" | "take_seat" | "prepare_record" | "set_definition"
        | "save_invite" | "name_seat" | "reopen_seat" | "agree" | "set_ready"
        | "begin_ceremony" | "leave_forming" => rewritten::<FormingReply>,
        "slashing" => rewritten::<SlashingReply>,
        "slashing_export" => rewritten::<SlashingExportReply>,
        "slashing_import" => rewritten::<SlashingImportReply>,
        "resume" => rewritten::<ResumeReply>,
        "exit" => rewritten::<ExitReply>,
        "set_fee_recipient" => rewritten::<SetFeeRecipientReply>,
        "explain_duty" => rewritten::<ExplainDutyReply>,
        "trends" => rewritten::<TrendsReply>,
        "performance" => rewritten::<PerformanceReply>,
        "watch" => rewritten::<WatchReply>,
        "charter" | "change_charter" => rewritten::<CharterReply>,
        "monthly_report" => rewritten::<ReportReply>,
        "diversity" => rewritten::<DiversityReply>,
        "what_if" => rewritten::<WhatIfReply>,
        "describe_operator" => rewritten::<DescribeOperatorReply>,
        "disclosure" | "disclose" => rewritten::<DisclosureReply>,
        "logs" => rewritten::<LogsReply>,
        "display" | "change_display" => rewritten::<DisplaySettings>,
        "suggest_clients" => rewritten::<ClientsOffer>,
        "change_clients" => rewritten::<ChangeClientsReply>,
        "client_log" => rewritten::<ClientLogReply>,
        "confirm_operator" => rewritten::<ConfirmOperatorReply>,
        "plan_deposits" => rewritten::<PlanDepositsReply>,
        "stake" => rewritten::<StakeReply>,
        "prepare_stake" => rewritten::<PrepareStakeReply>,
        "report_stake" => rewritten::<StakeView>,
        "stake_address" => rewritten::<StakeAddressReply>,
        "shared_stake" | "change_shared" => rewritten::<SharedStakeView>,
        "prepare_shared" => rewritten::<PrepareSharedReply>,
        "ssv" => rewritten::<SsvReply>,
        "ssv_operator" => rewritten::<SsvOperatorReply>,
        "check_deposit" => rewritten::<DepositVerdict>,
        "skip_step" | "plan_consolidation" => rewritten::<SetupChoiceReply>,
        "plan_seats" => rewritten::<SeatPlan>,
        "committee" => rewritten::<CommitteeReply>,
        "away" => rewritten::<AwayReply>,
        "drill" => rewritten::<DrillReply>,
        "restart" => rewritten::<RestartReply>,
        "stop" => rewritten::<StopReply>,
        _ => panic!("no type for the reply to {command}"),
    };
    rewritten(reply)
}

#[test]
fn each_recorded_message_of_the_local_socket_is_understood_and_keeps_its_fields() {
    understands_messages(&text_of("api.jsonl"));
}

fn understands_messages(text: &str) {
    let messages: Vec<Value> =
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let mut called = BTreeMap::new();
    let mut role = Role::Window;
    for (at, message) in messages.iter().enumerate() {
        let is_answer = ["reply", "failed", "event"].iter().any(|kind| message.get(kind).is_some());
        let from_node = is_answer || message["hello"]["role"] == "node";
        let new = if from_node {
            rewritten::<ServerMessage>(message)
        } else {
            rewritten::<ClientMessage>(message)
        };
        assert_eq!(lost(message, &new, ""), None, "line {}", at + 1);
        if !from_node && let Some(hello) = message.get("hello") {
            role = serde_json::from_value(hello["role"].clone()).unwrap();
        }
        if let Some(call) = message.get("call") {
            let command = call["command"].as_str().unwrap();
            let request = &call["request"];
            let read = Request::read(role, command, request.clone()).map(|_| ());
            let unknown = command == "no_such_command";
            assert_eq!(
                read.is_err_and(|error| error.code == ErrorCode::UnknownCommand),
                unknown,
                "{command}"
            );
            let read = Request::read(role, command, request.clone());
            assert!(read.is_ok() || unknown, "{command}: {read:?}");
            called.insert(call["id"].as_u64().unwrap(), command);
        }
        if let Some(reply) = message.get("reply") {
            let command = called[&reply["id"].as_u64().unwrap()];
            let new = rewritten_reply(command, &reply["reply"]);
            assert_eq!(lost(&reply["reply"], &new, ""), None, "reply to {command}");
        }
    }
    assert!(called.len() > 40, "{} calls", called.len());
}

#[test]
fn each_recorded_type_of_the_local_socket_has_its_fields_and_values() {
    let now = fs::read_to_string(workspace().join("crates/services/api/bindings/api.ts")).unwrap();
    let gone = api_types::gone(&text_of("api.ts"), &now);
    assert!(gone.is_empty(), "since {RECORDED_AT}: {gone:#?}");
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
