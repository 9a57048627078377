//! Querying the most recent lines of a node's log.

use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};

use hearth_text::explain;
use hearth_types::Slot;
use serde::{Deserialize, Serialize};

/// Default number of lines in a reply.
pub const DEFAULT_LINES: usize = 200;
/// Maximum lines in a reply.
pub const MAX_LINES: usize = 1_000;
/// Maximum total size of the lines in a reply. Even if JSON escaping doubles it and every event has
/// an explanation, the reply still fits in one message.
const MAX_BYTES: usize = 384 << 10;

/// Severity of a line, most severe first.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum LogLevel {
    /// Part of the node does not work.
    Error,
    /// Something needs attention.
    Warn,
    /// An event that the owner may want to know.
    Info,
    /// Details for developers.
    Debug,
    /// Every step.
    #[default]
    Trace,
}

impl LogLevel {
    /// All levels.
    pub const ALL: [Self; 5] = [Self::Error, Self::Warn, Self::Info, Self::Debug, Self::Trace];

    /// Name in the log and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warn => "warn",
            Self::Info => "info",
            Self::Debug => "debug",
            Self::Trace => "trace",
        }
    }

    /// Parses a level's name, ignoring case.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|level| level.name().eq_ignore_ascii_case(name))
    }
}

/// Requests lines of the log. All fields but `limit` are filters.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct LogsRequest {
    /// Only lines of this level or more severe ones. Default: all.
    pub level: LogLevel,
    /// Only lines of this part of the program: see [`LogLine::component`].
    pub component: Option<String>,
    /// Only lines about this slot or one of its duties.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub slot: Option<Slot>,
    /// Only lines that contain all of these words, in any order and ignoring case.
    pub text: String,
    /// Only lines before this number, to continue a list.
    pub before: Option<u64>,
    /// Only lines after this number, to follow the log.
    pub after: Option<u64>,
    /// Maximum number. Default: [`DEFAULT_LINES`], never more than [`MAX_LINES`].
    pub limit: Option<u32>,
}

/// The latest matching lines.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct LogsReply {
    /// Oldest first.
    pub lines: Vec<LogLine>,
    /// Whether older lines match too, but didn't fit in the reply.
    pub more: bool,
    /// Number of the log's latest line, matching or not; 0 if there is none.
    pub last: u64,
    /// All components that have lines in the log.
    pub components: Vec<String>,
    /// Explanations for those events in `lines` that have one.
    pub explanations: Vec<LogExplanation>,
}

/// Explanation of an event in the log.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct LogExplanation {
    /// The event's [`LogLine::message`]. For lines read from a log file, it's the start of the
    /// message.
    pub event: String,
    /// The event's meaning, and what to do.
    pub text: String,
}

/// Returns one explanation for each distinct event in `lines` that has one.
fn explanations(lines: &[LogLine]) -> Vec<LogExplanation> {
    let known: BTreeMap<_, _> = lines.iter().filter_map(|line| explain(&line.message)).collect();
    known
        .into_iter()
        .map(|(event, text)| LogExplanation { event: event.into(), text: text.into() })
        .collect()
}

/// Line of the log.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct LogLine {
    /// Number of the line since the node's start, from 1.
    pub number: u64,
    /// Time of the event.
    pub at_ms: u64,
    pub level: LogLevel,
    /// Part of the program, such as `p2p`.
    pub component: String,
    pub message: String,
    /// The event's data: `key=value`, separated by spaces.
    pub fields: String,
}

impl LogLine {
    /// Meaning of the event and what to do, if it is one of Hearth's events.
    pub fn explanation(&self) -> Option<&'static str> {
        explain(&self.message).map(|(_, text)| text)
    }

    /// The total size of the line's text, in bytes.
    pub fn bytes(&self) -> usize {
        [&self.component, &self.message, &self.fields].iter().map(|text| text.len()).sum()
    }
}

impl LogsRequest {
    /// Selects the reply from all lines, which are given oldest first.
    pub fn answer<L: Borrow<LogLine>>(&self, lines: &[L]) -> LogsReply {
        let limit =
            self.limit.map_or(DEFAULT_LINES, |limit| usize::try_from(limit).unwrap_or(MAX_LINES));
        let filter = Filter::from_request(self);
        let each = || lines.iter().map(<L as Borrow<LogLine>>::borrow);

        // Go from newest to oldest, so that the limits cut off the oldest lines.
        let mut found = Vec::new();
        let mut bytes = 0_usize;
        let mut more = false;
        for line in each().rev().filter(|line| filter.matches(line)) {
            bytes = bytes.saturating_add(line.bytes());
            if found.len() >= limit.min(MAX_LINES) || bytes > MAX_BYTES {
                more = true;
                break;
            }
            found.push(line.clone());
        }
        found.reverse();

        let components: BTreeSet<&str> = each().map(|line| line.component.as_str()).collect();
        LogsReply {
            explanations: explanations(&found),
            lines: found,
            more,
            last: each().next_back().map_or(0, |line| line.number),
            components: components
                .into_iter()
                .filter(|name| !name.is_empty())
                .map(str::to_owned)
                .collect(),
        }
    }
}

/// A request's filters, prepared once so that they can be applied to many lines.
struct Filter<'a> {
    request: &'a LogsRequest,
    /// The two ways in which a line can mention the slot: the field `slot=N`, and the prefix
    /// `duty=N/`.
    slot: Option<(String, String)>,
    /// The words to search for, in lowercase.
    words: Vec<String>,
}

impl<'a> Filter<'a> {
    fn from_request(request: &'a LogsRequest) -> Self {
        let slot = request.slot.map(|slot| (format!("slot={slot}"), format!("duty={slot}/")));
        let words = request.text.split_whitespace().map(str::to_lowercase).collect();
        Self { request, slot, words }
    }

    fn matches(&self, line: &LogLine) -> bool {
        let Self { request, slot, words } = self;

        let is_in_range = request.before.is_none_or(|before| line.number < before)
            && request.after.is_none_or(|after| line.number > after);
        if line.level > request.level || !is_in_range {
            return false;
        }

        if let Some(component) = &request.component
            && line.component != *component
        {
            return false;
        }

        if let Some((slot_field, duty_prefix)) = slot {
            let mut fields = line.fields.split(' ');
            if !fields.any(|field| field == slot_field || field.starts_with(duty_prefix)) {
                return false;
            }
        }

        if words.is_empty() {
            return true;
        }
        let text = format!("{} {} {}", line.component, line.message, line.fields).to_lowercase();
        words.iter().all(|word| text.contains(word))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frame::MAX_FRAME_BYTES;

    fn line(
        number: u64,
        level: LogLevel,
        component: &str,
        (message, fields): (&str, &str),
    ) -> LogLine {
        let [component, message, fields] = [component, message, fields].map(str::to_owned);
        LogLine { number, at_ms: number, level, component, message, fields }
    }

    #[test]
    fn lines_are_filtered_and_limited() {
        let lines = [
            line(1, LogLevel::Info, "p2p", ("connected", "peer=2 address=192.0.2.7:3610")),
            line(2, LogLevel::Debug, "node", ("decided", "duty=70/attester round=1")),
            line(3, LogLevel::Warn, "node", ("duty missed", "duty=70/attester validators=3")),
            line(4, LogLevel::Error, "node", ("peer equivocated", "peer=3 duty=700/proposer")),
            line(5, LogLevel::Debug, "node", ("infosync finished", "slot=70 heard=3")),
        ];
        let all = LogsRequest::default();
        let text = |text: &str| LogsRequest { text: text.into(), ..all.clone() };
        for (name, request, expected, more) in [
            ("all", all.clone(), vec![1, 2, 3, 4, 5], false),
            ("level", LogsRequest { level: LogLevel::Warn, ..all.clone() }, vec![3, 4], false),
            (
                "component",
                LogsRequest { component: Some("p2p".into()), ..all.clone() },
                vec![1],
                false,
            ),
            (
                "slot",
                LogsRequest { slot: Some(Slot::new(70)), ..all.clone() },
                vec![2, 3, 5],
                false,
            ),
            ("words", text("  Peer 3 "), vec![1, 4], false),
            ("text across fields", text("missed attester"), vec![3], false),
            ("no such text", text("slashed"), vec![], false),
            ("older", LogsRequest { before: Some(3), ..all.clone() }, vec![1, 2], false),
            ("newer", LogsRequest { after: Some(3), ..all.clone() }, vec![4, 5], false),
            ("limit", LogsRequest { limit: Some(2), ..all.clone() }, vec![4, 5], true),
            (
                "limit just met",
                LogsRequest { limit: Some(5), ..all.clone() },
                vec![1, 2, 3, 4, 5],
                false,
            ),
        ] {
            let reply = request.answer(&lines);
            let numbers: Vec<_> = reply.lines.iter().map(|line| line.number).collect();
            assert_eq!((numbers, reply.more, reply.last), (expected, more, 5), "{name}");
            assert_eq!(reply.components, ["node", "p2p"], "{name}");
        }
        let explained = all.answer(&lines).explanations.into_iter().map(|found| found.event);
        assert_eq!(explained.collect::<Vec<_>>(), ["connected", "duty missed", "peer equivocated"]);
        assert_eq!(all.answer::<LogLine>(&[]), LogsReply::default());
    }

    #[test]
    fn longest_reply_fits_into_a_message() {
        for (name, text) in
            [("short lines", ""), ("long ones with quotes", "\"".repeat(4_000).as_str())]
        {
            let lines: Vec<_> = (1..=5_000)
                .map(|number| line(number, LogLevel::Info, "node", (text, text)))
                .collect();
            let reply =
                LogsRequest { limit: Some(u32::MAX), ..LogsRequest::default() }.answer(&lines);
            let bytes = serde_json::to_vec(&reply).unwrap().len();
            assert!(reply.more && !reply.lines.is_empty(), "{name}");
            assert!(bytes < MAX_FRAME_BYTES - 1_000, "{name}: {bytes} bytes");
        }
    }

    #[test]
    fn levels_have_the_same_name_in_json() {
        for level in LogLevel::ALL {
            assert_eq!(serde_json::to_value(level).unwrap(), level.name());
            assert_eq!(LogLevel::named(&level.name().to_uppercase()), Some(level));
        }
        assert_eq!(LogLevel::named("loud"), None);
    }
}
