//! The kinds of notes (the operators' signed statements), and the limits for each. A new kind needs
//! a row in [`KINDS`].

use hearth_types::{DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS};
use thiserror::Error;

use super::message::Entry;
use crate::wire::builders_note::{BUILDERS_NOTE_LIFETIME_MS, MAX_BUILDERS_NOTE_BYTES};

/// Maximum length of the name of a kind, in bytes.
pub(super) const MAX_KIND_BYTES: usize = 16;
/// Maximum length of a subject, in bytes.
pub(super) const MAX_SUBJECT_BYTES: usize = 32;
/// How far an author's clock may be ahead, and how long after its expiry a note may arrive without
/// being a fault.
pub(super) const CLOCK_TOLERANCE_MS: u64 = 10 * MINUTE_MS;
/// Maximum number of operators in a cluster that exchanges all kinds. Larger ones only exchange
/// deposit notes, because their lists of notes would be too long.
pub(super) const MAX_OPERATORS: usize = 32;

/// Period of notes that stay until another one replaces them.
const FOREVER: u64 = u64::MAX;

/// Limits of a kind of notes. Notes beyond them are dropped.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// Name of the kind in messages.
    pub(super) kind: &'static str,
    /// Maximum length of a body.
    pub(super) bytes: usize,
    /// Maximum number of notes of an operator, one for each subject. The oldest are dropped.
    pub(super) notes: usize,
    /// Maximum time from the creation of a note to its expiry.
    pub(super) kept_ms: u64,
    /// Rate limit: the minimum average time between an operator's notes.
    pub(super) every_ms: u64,
    /// Whether the author may replace a note by one with another body.
    pub(super) is_replaceable: bool,
}

/// Kinds that this version knows.
pub(super) static KINDS: [Limits; 12] = [
    Limits {
        kind: "deposit",
        bytes: 1 << 10,
        notes: 1,
        kept_ms: 62 * DAY_MS,
        every_ms: SECOND_MS,
        is_replaceable: true,
    },
    Limits {
        kind: "about",
        bytes: 2 << 10,
        notes: 1,
        kept_ms: FOREVER,
        every_ms: MINUTE_MS,
        is_replaceable: true,
    },
    Limits {
        kind: "state",
        bytes: 1 << 10,
        notes: 1,
        kept_ms: 15 * MINUTE_MS,
        every_ms: MINUTE_MS,
        is_replaceable: true,
    },
    Limits {
        kind: "builders",
        bytes: MAX_BUILDERS_NOTE_BYTES,
        notes: 1,
        kept_ms: BUILDERS_NOTE_LIFETIME_MS,
        every_ms: MINUTE_MS,
        is_replaceable: true,
    },
    Limits {
        kind: "absence",
        bytes: 256,
        notes: 32,
        kept_ms: 62 * DAY_MS,
        every_ms: MINUTE_MS,
        is_replaceable: true,
    },
    Limits {
        // A permission for an absence.
        kind: "yes",
        bytes: 64,
        notes: 96,
        kept_ms: 62 * DAY_MS,
        every_ms: SECOND_MS,
        is_replaceable: false,
    },
    Limits {
        kind: "charter",
        bytes: 4 << 10,
        notes: 12,
        kept_ms: FOREVER,
        every_ms: MINUTE_MS,
        is_replaceable: true,
    },
    Limits {
        // One day's observations, for the monthly report.
        kind: "seen",
        bytes: 3_584,
        notes: 62,
        kept_ms: 62 * DAY_MS,
        every_ms: HOUR_MS,
        is_replaceable: true,
    },
    Limits {
        // The result of a drill.
        kind: "result",
        bytes: 1 << 10,
        notes: 24,
        kept_ms: 731 * DAY_MS,
        every_ms: MINUTE_MS,
        is_replaceable: false,
    },
    Limits {
        kind: "stake",
        bytes: 1 << 10,
        notes: 1,
        kept_ms: 62 * DAY_MS,
        every_ms: SECOND_MS,
        is_replaceable: true,
    },
    Limits {
        kind: "shared-plan",
        bytes: 512,
        notes: 1,
        kept_ms: FOREVER,
        every_ms: MINUTE_MS,
        is_replaceable: true,
    },
    Limits {
        kind: "shared",
        bytes: 4 << 10,
        notes: 1,
        kept_ms: FOREVER,
        every_ms: SECOND_MS,
        is_replaceable: true,
    },
];

/// Limits of all other kinds together. Later versions may send them.
pub(super) static OTHER_KINDS: Limits = Limits {
    kind: "",
    bytes: 4 << 10,
    notes: 16,
    kept_ms: FOREVER,
    every_ms: MINUTE_MS,
    is_replaceable: true,
};

/// Reason to drop a note.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum NoteFault {
    /// The body is too long.
    #[error("a note is too long")]
    TooLong,
    /// The note would be stored too long.
    #[error("a note expires too far in the future")]
    EndsTooLate,
    /// The note ended some time ago.
    #[error("a note has expired")]
    Ended,
    /// The time of the note is too far ahead.
    #[error("a note is from the future")]
    Future,
    /// The author sends too many notes of this kind.
    #[error("notes are arriving too often")]
    TooOften,
    /// A note of this kind cannot be replaced.
    #[error("this kind of note can't be changed")]
    Fixed,
}

impl Limits {
    /// Limits of a kind.
    pub(super) fn for_kind(kind: &str) -> &'static Self {
        KINDS.iter().find(|limits| limits.kind == kind).unwrap_or(&OTHER_KINDS)
    }

    /// Whether notes of this kind are kept for a day or more. Only these are saved to disk, and
    /// forwarded as soon as they arrive.
    pub(super) const fn is_lasting(&self) -> bool {
        self.kept_ms >= DAY_MS
    }

    /// Latest allowed expiry for a note that was created at `at_ms`.
    pub(super) const fn latest_end(&self, at_ms: u64) -> u64 {
        at_ms.saturating_add(self.kept_ms)
    }

    /// Checks the size and times of a note. A note that has only just expired isn't a fault,
    /// because clocks differ and messages take time.
    pub(super) fn fault(&self, note: &Entry, now_ms: u64) -> Option<NoteFault> {
        let Entry { kind, subject, body, at_ms, until_ms, .. } = note;
        if kind.len() > MAX_KIND_BYTES
            || subject.len() > MAX_SUBJECT_BYTES
            || body.len() > self.bytes
        {
            Some(NoteFault::TooLong)
        } else if *until_ms > self.latest_end(*at_ms) {
            Some(NoteFault::EndsTooLate)
        } else if until_ms.saturating_add(CLOCK_TOLERANCE_MS) <= now_ms {
            Some(NoteFault::Ended)
        } else if *at_ms > now_ms.saturating_add(CLOCK_TOLERANCE_MS) {
            Some(NoteFault::Future)
        } else {
            None
        }
    }
}
