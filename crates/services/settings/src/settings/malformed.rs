//! Finds the entries of a settings file that can't be parsed, and the lines that they're on.
//!
//! `toml`'s own error isn't enough. It stops at the first problem and returns no settings, but
//! `hearth config` needs the valid ones, so that the user can repair the others one by one. So this
//! tries each entry on its own. Nothing here quotes a line, because an address may contain a
//! password.

use serde::Deserialize as _;
use toml::de::{DeTable, DeValue};
use toml::{Table, Value};

use super::{Settings, first_faults};
use crate::secrets::redacted_error;

/// The smallest entry that a parse error can be blamed on.
pub(crate) struct MalformedEntry {
    /// The entry's name, after those of the tables that it's in.
    pub(crate) path: Vec<String>,
    /// The index of the first invalid item, if the value is a list of several.
    pub(crate) item: Option<usize>,
    /// Whether this is a valid top-level setting that has ended up in a table.
    pub(crate) is_misplaced: bool,
    pub(crate) reason: String,
}

/// Describes the malformed parts of a settings file, each with its line and reason.
pub(super) fn malformed_settings(text: &str) -> Vec<String> {
    let (_, errors) = DeTable::parse_recoverable(text);
    if !errors.is_empty() {
        let line =
            |error: &toml::de::Error| error.span().map_or(1, |span| line_of(text, span.start));
        return first_faults(
            errors.iter().map(|error| format!("line {}: {}", line(error), error.message())),
        );
    }

    let lines = Lines::new(text);
    let entries = take_malformed(&mut text.parse().unwrap_or_default());
    first_faults(entries.into_iter().map(|MalformedEntry { path, item, reason, .. }| {
        let line = lines.find(&path, item).unwrap_or(1);
        format!("line {line}, {}: {reason}", path.join("."))
    }))
}

/// Place and reason of the first syntax error in a text. It quotes no value.
pub(crate) fn syntax_error(text: &str) -> String {
    malformed_settings(text).into_iter().next().unwrap_or_default()
}

/// Removes the malformed entries from a file's table, so that the rest can be deserialized.
pub(crate) fn take_malformed(file: &mut Table) -> Vec<MalformedEntry> {
    let mut found = Vec::new();
    take_from(file, &[], &mut found);
    found
}

fn take_from(table: &mut Table, parents: &[String], found: &mut Vec<MalformedEntry>) {
    table.retain(|name, value| {
        let path = [parents, &[name.to_owned()]].concat();
        let Some(error) = parse_error(&path, value) else { return true };

        let may_be_table =
            parse_error(&path, &Table::new().into()).is_none_or(|error| is_incomplete(&error));
        if may_be_table && let Value::Table(entries) = &mut *value {
            let found_before = found.len();
            take_from(entries, &path, found);
            let Some(error) = parse_error(&path, value) else { return true };
            // Otherwise the table is only incomplete because a malformed field was taken out.
            if found.len() == found_before {
                found.push(describe(path, value, &error));
            }
            return false;
        }

        // On its own, even a valid field of a table such as `[testnet]` lacks the other fields.
        if is_incomplete(&error) {
            return true;
        }
        found.push(describe(path, value, &error));
        false
    });
}

/// Why a file with only this entry can't be deserialized, if it can't.
fn parse_error(path: &[String], value: &Value) -> Option<String> {
    let nest = |inner, name: &String| Value::Table(Table::from_iter([(name.clone(), inner)]));
    let file = path.iter().rev().fold(value.clone(), nest);
    Settings::deserialize(file).err().map(|error| error.message().trim_end().to_owned())
}

fn is_incomplete(error: &str) -> bool {
    error.starts_with("missing field")
}

fn describe(path: Vec<String>, value: &Value, error: &str) -> MalformedEntry {
    // In TOML, a line that's added at the end of the file belongs to the last table.
    if let [tables @ .., name] = path.as_slice()
        && let Some(outer) = tables.first()
        // `[ssv]` has a `listen` and a `peers` of its own.
        && (outer != "ssv" || error.starts_with("unknown field"))
        && parse_error(std::slice::from_ref(name), value).is_none()
    {
        let reason = format!(
            "{name} doesn't belong in the [{}] table. Move this line to the top of the file",
            tables.join(".")
        );
        return MalformedEntry { path, item: None, is_misplaced: true, reason };
    }

    let item = first_invalid_item(&path, value);
    let mut reason = redacted_error(error, value);
    if let Some(index) = item {
        reason = format!("item {}: {reason}", index + 1);
    }
    MalformedEntry { path, item, is_misplaced: false, reason }
}

fn first_invalid_item(path: &[String], value: &Value) -> Option<usize> {
    let is_valid = |items: &[Value]| parse_error(path, &Value::Array(items.to_vec())).is_none();
    let items = value.as_array()?;
    if items.len() < 2 || !is_valid(&[]) {
        return None;
    }
    items.chunks(1).position(|item| !is_valid(item))
}

/// Looks up the lines of a file's entries.
pub(crate) struct Lines<'a> {
    file: DeTable<'a>,
    /// The position of each line break, so that many lookups don't each scan the text.
    breaks: Vec<usize>,
}

impl<'a> Lines<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        let file = DeTable::parse_recoverable(text).0.into_inner();
        Self { file, breaks: text.match_indices('\n').map(|(at, _)| at).collect() }
    }

    /// The line of the entry at `path`, or of one `item` of its list.
    pub(crate) fn find(&self, path: &[String], item: Option<usize>) -> Option<usize> {
        let (first, rest) = path.split_first()?;
        let mut value = self.file.get(first.as_str())?;
        for name in rest {
            let DeValue::Table(entries) = value.get_ref() else { return None };
            value = entries.get(name.as_str())?;
        }
        if let (DeValue::Array(items), Some(index)) = (value.get_ref(), item) {
            value = items.get(index)?;
        }
        Some(self.breaks.partition_point(|at| *at < value.span().start) + 1)
    }
}

/// Line number of a position in a text, from 1.
pub fn line_of(text: &str, at: usize) -> usize {
    text.bytes().take(at).filter(|byte| *byte == b'\n').count().saturating_add(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_malformed_setting_is_reported_with_line_and_form() {
        let text = "beacon-node = 'http://a:1'\nnickname = 'Maya'\nmetrics = 'localhost'\n\n[peers]\n2 = ['h:1']\nx = ['h:2']\n";
        let faults = malformed_settings(text);
        let expected = [
            ("line 1, beacon-node", "beacon-nodes"),
            ("line 3, metrics", "127.0.0.1:3620"),
            ("line 7, peers.x", "`x`"),
        ];
        assert_eq!(faults.len(), expected.len(), "{faults:#?}");
        for (place, form) in expected {
            assert!(
                faults.iter().any(|fault| fault.contains(place) && fault.contains(form)),
                "{place}: {faults:#?}"
            );
        }
        for secret in ["'hunter2'", "8675309", "['hunter2']"] {
            let faults = malformed_settings(&format!("validator-api-token = {secret}"));
            let is_silent =
                |fault: &String| !fault.contains("hunter2") && !fault.contains("8675309");
            assert!(faults.len() == 1 && faults.iter().all(is_silent), "{secret}: {faults:#?}");
        }
        let faults = malformed_settings("metrics = 'http://maya:hunter2@a:1'");
        assert!(faults[0].contains("http://…@a:1"), "{faults:#?}");
        let broken = "beacon-nodes = ['http://maya:hunter2@a:1\nnickname = \n";
        let faults = malformed_settings(broken);
        assert!(faults.iter().any(|fault| fault.starts_with("line 1")), "{faults:#?}");
        assert!(faults.iter().all(|fault| !fault.contains("hunter2")), "{faults:#?}");
    }
}
