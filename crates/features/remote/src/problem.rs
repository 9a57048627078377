//! Reasons why the app has no login. The window has a remedy for each.

use hearth_api::text::plain;
use serde::Serialize;

/// Exit codes of `ssh` itself, of a shell without the program, and of a program without the subcommand.
const SSH_FAILED: i32 = 255;
const NOT_FOUND: i32 = 127;
const USAGE: i32 = 2;
const LONGEST_LINE: usize = 500;

#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Problem {
    pub kind: ProblemKind,
    /// Output of `ssh`, which the server can influence.
    pub details: String,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ProblemKind {
    /// The only kind after which the app tries again by itself.
    Unreachable,
    /// The login needs an answer of the owner.
    SignedOut,
    Refused,
    HostKeyChanged,
    NoSsh,
    NoHearth,
    OldHearth,
    OldApp,
    Unexpected,
}

impl Problem {
    pub(crate) fn new(kind: ProblemKind, details: impl ToString) -> Self {
        Self { kind, details: plain_lines(&details.to_string()) }
    }

    /// Reason for an end of `ssh` before the marker line.
    pub(crate) fn of_exit(code: Option<i32>, errors: &str) -> Self {
        let has = |texts: &[&str]| texts.iter().any(|text| errors.contains(text));
        let refusals = ["Permission denied (", "authentication failures", "Host key verification failed"];
        let kind = match code {
            Some(SSH_FAILED) if has(&["IDENTIFICATION HAS CHANGED", "REVOKED HOST KEY"]) => {
                ProblemKind::HostKeyChanged
            }
            Some(SSH_FAILED) if has(&refusals) => ProblemKind::Refused,
            Some(SSH_FAILED) | None => ProblemKind::Unreachable,
            Some(NOT_FOUND) => ProblemKind::NoHearth,
            Some(USAGE) => ProblemKind::OldHearth,
            // csh has no code for it.
            Some(_) if has(&["Command not found"]) => ProblemKind::NoHearth,
            Some(_) => ProblemKind::Unexpected,
        };
        Self::new(kind, errors)
    }
}

/// Text without empty lines, which could push its start out of sight, and without invisible characters.
pub(crate) fn plain_lines(text: &str) -> String {
    let lines = text.lines().map(|line| plain(line, LONGEST_LINE).trim().to_owned());
    Vec::from_iter(lines.filter(|line| !line.is_empty())).join("\n")
}
