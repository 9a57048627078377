//! Lists the invalid entries of a settings file, by the same rules as a starting node.

use std::collections::BTreeMap;

use hearth_model::settings::ConfigProblem;
use hearth_types::typed::items;
use serde::Deserialize as _;
use toml::{Table, Value};

use crate::check::faults;
use crate::keys::{KeyPath, Kind, suggest};
use crate::secrets::redacted_error;
use crate::settings::{Lines, MalformedEntry, Settings, take_malformed};

/// The `[ssv]` table, the only one whose entries are separate settings.
pub(super) const SSV: &str = "ssv";

/// The most problems that are listed for one setting, which can have thousands of entries.
const PROBLEMS_PER_SETTING: usize = 20;

/// Returns the settings without the malformed entries, and the problems without their file. `table`
/// is the parsed `text`.
pub(super) fn check_entries(text: &str, table: &Table) -> (Settings, Vec<ConfigProblem>) {
    let mut readable = table.clone();
    let malformed = take_malformed(&mut readable);
    let settings = Settings::deserialize(readable).unwrap_or_default();

    let lines = Lines::new(text);
    let mut counts = BTreeMap::<String, usize>::new();
    let mut is_listed = |path: &[String]| {
        let count = counts.entry(setting_name(path)).or_default();
        *count += 1;
        *count <= PROBLEMS_PER_SETTING
    };

    let mut problems = Vec::new();
    for entry in malformed {
        if is_listed(&entry.path) {
            let line = lines.find(&entry.path, entry.item);
            problems.push(problem(table, &entry.path, line, describe_malformed(&entry)));
        }
    }
    for fault in faults(&settings) {
        let path = fault.path();
        if is_listed(&path) {
            let line = fault.line_in(text).or_else(|| lines.find(&path, None));
            let value = table.get(fault.key).cloned().unwrap_or_else(|| "".into());
            problems.push(problem(table, &path, line, redacted_error(&fault.reason, &value)));
        }
    }
    (settings, problems)
}

fn problem(table: &Table, path: &[String], line: Option<usize>, reason: String) -> ConfigProblem {
    let key = setting_name(path);
    let name = path.join(".");
    ConfigProblem {
        entry: if name == key { None } else { Some(name) },
        key,
        reason,
        line: line.and_then(|line| line.try_into().ok()),
        removable: is_removable(table, path),
        file: String::new(),
        cluster: None,
    }
}

/// The setting that the entry at `path` is a part of.
fn setting_name(path: &[String]) -> String {
    match path {
        [table, name, ..] if table == SSV => format!("{SSV}.{name}"),
        _ => path.first().cloned().unwrap_or_default(),
    }
}

/// Whether `hearth config unset` would solve the problem at `path`, and delete nothing else.
fn is_removable(table: &Table, path: &[String]) -> bool {
    // The command can't address a name that has a dot in it.
    if path.iter().any(|name| name.contains('.')) {
        return false;
    }

    let name = path.join(".");
    let known = KeyPath::parse(&name).ok();
    let is_required_field =
        known.is_some_and(|known| known.part.is_some() && matches!(known.key.kind, Kind::Table(_)));
    let is_list = known.is_some_and(|known| matches!(known.kind, Kind::List | Kind::Urls));

    let Some((first, rest)) = path.split_first() else { return false };
    let value = table.get(first).and_then(|top| rest.iter().try_fold(top, |at, name| at.get(name)));
    !is_required_field && value.is_some_and(|value| count_values(value, is_list) <= 1)
}

/// `is_list`: whether a string stands for several items if it has spaces or commas.
fn count_values(value: &Value, is_list: bool) -> usize {
    match value {
        Value::String(text) if is_list => items([text]).len(),
        Value::Array(values) => values.iter().map(|value| count_values(value, is_list)).sum(),
        Value::Table(values) => values.values().map(|value| count_values(value, is_list)).sum(),
        _ => 1,
    }
}

fn describe_malformed(entry: &MalformedEntry) -> String {
    let name = entry.path.join(".");
    if entry.is_misplaced || name == SSV || KeyPath::parse(&name).is_ok() {
        return entry.reason.clone();
    }
    match suggest(&name) {
        Some(known) => format!("there's no such setting. The closest one is {known}"),
        None => "there's no such setting".to_owned(),
    }
}
