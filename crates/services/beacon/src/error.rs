//! The ways in which a single request to a beacon node or an execution client can fail.

use std::collections::BTreeMap;

use hearth_duties::BeaconFailure;
use hearth_types::{
    CommitteeIndex, Epoch, InvalidSpec, Root, Slot, ValidatorIndex, ValidatorPubkey,
};
use thiserror::Error;

use crate::url::RedactedUrl;

/// Failed request to a node.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
#[error("{node}: {route}: {problem}")]
pub struct BeaconError {
    /// Node that received the request.
    pub node: RedactedUrl,
    /// The endpoint, as the Beacon API's specification writes it, or the JSON-RPC method.
    pub route: &'static str,
    /// Reason of the failure.
    pub problem: Problem,
}

/// Reason why a request failed.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum Problem {
    /// The complete response did not arrive in time.
    #[error("no response within {budget_ms} ms")]
    Timeout {
        /// Time limit.
        budget_ms: u64,
    },
    /// No connection, or a broken one.
    #[error("{0}")]
    Connection(String),
    /// A status that is not a success.
    #[error("status {status}: {}", short(.message))]
    Status {
        /// HTTP status.
        status: u16,
        /// Message of the node, on one line of at most 2,000 characters. `Display` shows the
        /// first 200.
        message: String,
        /// Rejected entries of a batch. The node accepted the others.
        failures: Vec<EntryFailure>,
    },
    /// The node does not have the data yet.
    #[error("not available yet: {}", short(.0))]
    NotYet(String),
    /// The execution client returned a JSON-RPC error.
    #[error("error {code}: {message}")]
    Call {
        /// JSON-RPC error code.
        code: i64,
        /// Message of the client.
        message: String,
    },
    /// The response is longer than its route allows.
    #[error("the response is larger than {limit_bytes} bytes")]
    TooLong {
        /// Limit of the route.
        limit_bytes: usize,
    },
    /// The response is not the JSON that the beacon API describes.
    #[error("the response can't be read: {0}")]
    Malformed(String),
    /// The response is readable but cannot be correct.
    #[error(transparent)]
    Wrong(#[from] WrongAnswer),
    /// The chain that the node describes is impossible.
    #[error(transparent)]
    Spec(#[from] SpecProblem),
    /// The node is syncing, so its view of the chain is old.
    #[error("the node is syncing ({behind_slots} slots behind)")]
    Syncing {
        /// Slots behind the head.
        behind_slots: u64,
    },
    /// The node has not verified the execution payloads of its head.
    #[error("the node is only optimistically synced")]
    Optimistic,
}

/// Rejection of one entry of a batch.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct EntryFailure {
    /// Position in the batch.
    pub index: u64,
    /// Message of the node, on one line of at most 2,000 characters.
    pub message: String,
}

/// Response that does not match its request, or contradicts itself.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum WrongAnswer {
    /// The node had our genesis before its connection was lost, and has another one now.
    #[error("the node is now on another network")]
    Genesis,
    /// The response is for another slot.
    #[error("requested slot {asked}, received slot {answered}")]
    Slot {
        /// Requested slot.
        asked: Slot,
        /// Slot in the response.
        answered: Slot,
    },
    /// The response is for another block.
    #[error("requested block {asked}, received block {answered}")]
    Root {
        /// Requested root.
        asked: Root,
        /// Root in the response.
        answered: Root,
    },
    /// A committee appears twice.
    #[error("committee {0} appears twice")]
    CommitteeTwice(CommitteeIndex),
    /// The response is for another committee.
    #[error("received committee {0}, which was not requested")]
    Committee(CommitteeIndex),
    /// Attestation data whose target is not the epoch of its slot.
    #[error("target epoch {answered} is not {expected}, the epoch of the slot")]
    Target {
        /// Epoch of the slot.
        expected: Epoch,
        /// Epoch in the response.
        answered: Epoch,
    },
    /// Attestation data whose source is later than its target.
    #[error("source epoch {source_epoch} is later than target epoch {target_epoch}")]
    SourceAfterTarget {
        /// Source in the response.
        source_epoch: Epoch,
        /// Target in the response.
        target_epoch: Epoch,
    },
    /// A duty of a validator that was not requested.
    #[error("received a duty for validator {0}, which was not requested")]
    StrangeDuty(ValidatorIndex),
    /// Two duties of one validator in one epoch.
    #[error("two duties for validator {0} in one epoch")]
    DutyTwice(ValidatorIndex),
    /// A duty in another epoch.
    #[error("validator {validator} has its duty in slot {slot}, outside epoch {epoch}")]
    DutyOutsideEpoch {
        validator: ValidatorIndex,
        /// Slot in the response.
        slot: Slot,
        /// Requested epoch.
        epoch: Epoch,
    },
    /// An impossible committee, or an impossible position in it.
    #[error("validator {0} has an impossible committee")]
    ImpossibleCommittee(ValidatorIndex),
    /// A validator that was not requested.
    #[error("received validator {}, which was not requested", .0.abbreviated())]
    StrangeValidator(ValidatorPubkey),
    /// One validator under two indexes, or two validators under one.
    #[error("validator {} appears twice", .0.abbreviated())]
    ValidatorTwice(ValidatorPubkey),
}

/// Description of a chain that is incomplete or cannot be correct.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum SpecProblem {
    /// A required value is missing.
    #[error("config/spec is missing {0}")]
    Missing(String),
    /// A value is unreadable.
    #[error("config/spec has an unreadable {0}")]
    Unreadable(String),
    /// A value is so large that no time can be computed from it.
    #[error("{0} is out of range")]
    OutOfRange(&'static str),
    /// Two routes of one node contradict each other.
    #[error("the node contradicts itself about {0}")]
    Contradiction(&'static str),
    /// Each value is readable, but together they make no valid chain.
    #[error(transparent)]
    Invalid(#[from] InvalidSpec),
}

impl Problem {
    /// Whether the server is down or overloaded, as opposed to refusing this request. Duties don't
    /// ask: they retry after any error.
    pub const fn is_outage(&self) -> bool {
        self.is_unreachable() || matches!(self, Self::Status { status: 429 | 502..=504, .. })
    }

    /// Whether the node could not be reached, as opposed to a bad response.
    pub const fn is_unreachable(&self) -> bool {
        matches!(self, Self::Timeout { .. } | Self::Connection(_))
    }

    /// The texts that may quote the server's response.
    pub(crate) fn server_messages_mut(&mut self) -> Vec<&mut String> {
        match self {
            Self::Status { message, failures, .. } => {
                failures.iter_mut().map(|failure| &mut failure.message).chain([message]).collect()
            }
            Self::NotYet(message) | Self::Call { message, .. } | Self::Malformed(message) => {
                vec![message]
            }
            Self::Timeout { .. }
            | Self::Connection(_)
            | Self::TooLong { .. }
            | Self::Wrong(_)
            | Self::Spec(_)
            | Self::Syncing { .. }
            | Self::Optimistic => Vec::new(),
        }
    }
}

impl From<&BeaconError> for BeaconFailure {
    fn from(error: &BeaconError) -> Self {
        let message = error.to_string();
        match error.problem {
            Problem::Status { .. } => Self::Refused(message),
            Problem::Timeout { .. }
            | Problem::Connection(_)
            | Problem::NotYet(_)
            | Problem::Syncing { .. }
            | Problem::Optimistic => Self::Unreachable(message),
            Problem::TooLong { .. }
            | Problem::Malformed(_)
            | Problem::Wrong(_)
            | Problem::Spec(_)
            | Problem::Call { .. } => Self::Unusable(message),
        }
    }
}

/// The last failure of a request at each node, by the node's index.
#[derive(Debug, Default)]
pub(crate) struct Failures(BTreeMap<usize, BeaconFailure>);

impl Failures {
    /// Records a failure. Silence doesn't replace a response, which says more.
    pub(crate) fn add(&mut self, index: usize, failure: BeaconFailure) {
        let is_silence = |failure: &BeaconFailure| matches!(failure, BeaconFailure::Unreachable(_));
        if !is_silence(&failure) || self.0.get(&index).is_none_or(is_silence) {
            self.0.insert(index, failure);
        }
    }

    /// Combines the failures of all nodes. It's a refusal if any node refused.
    pub(crate) fn combine(self) -> BeaconFailure {
        if self.0.is_empty() {
            return BeaconFailure::Unreachable("the deadline passed first".to_owned());
        }

        let kind = if self.0.values().any(|it| matches!(it, BeaconFailure::Refused(_))) {
            BeaconFailure::Refused
        } else if self.0.values().any(|it| matches!(it, BeaconFailure::Unusable(_))) {
            BeaconFailure::Unusable
        } else {
            BeaconFailure::Unreachable
        };
        kind(Vec::from_iter(self.0.into_values().map(BeaconFailure::into_detail)).join("; "))
    }
}

/// Shortens text from a server for display: one line of at most 200 characters, with an ellipsis if
/// it was cut.
pub(crate) fn short(text: &str) -> String {
    let mut line = one_line(text, 200);
    if text.chars().nth(200).is_some() {
        line.push('…');
    }
    line
}

/// Shortens text from a server for storing in an error. The result is one line, and long enough to
/// keep any phrase that the error is later searched for.
pub(crate) fn shorten_for_storage(text: &str) -> String {
    one_line(text, 2_000)
}

fn one_line(text: &str, max_chars: usize) -> String {
    text.chars().take(max_chars).map(|c| if c.is_control() { ' ' } else { c }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outage_is_told_from_a_refusal_by_its_status_alone() {
        let status = |status, message: &str| Problem::Status {
            status,
            message: message.to_owned(),
            failures: vec![],
        };
        for (problem, expected) in [
            (Problem::Timeout { budget_ms: 2_000 }, true),
            (Problem::Connection("connection refused".to_owned()), true),
            (status(503, ""), true),
            (status(502, ""), true),
            (status(504, ""), true),
            (status(429, "slow down"), true),
            (status(500, "Requested slot 999999 is in the future"), false),
            (status(400, "Cannot get duties for epoch more than one ahead"), false),
            (status(404, "Block not found"), false),
            (status(302, ""), false),
            (Problem::TooLong { limit_bytes: 1 }, false),
            (Problem::Malformed("eof".to_owned()), false),
            (Problem::Wrong(WrongAnswer::Committee(CommitteeIndex::new(1))), false),
        ] {
            assert_eq!(problem.is_outage(), expected, "{problem:?}");
        }
    }

    #[test]
    fn foreign_text_is_cut_and_kept_on_one_line() {
        assert_eq!(short("a\nb\u{1b}[31mc"), "a b [31mc");
        assert_eq!(short(&"ä".repeat(200)), "ä".repeat(200));
        assert_eq!(short(&"ä".repeat(300)), format!("{}…", "ä".repeat(200)));
        assert_eq!(shorten_for_storage(&"ä".repeat(3_000)), "ä".repeat(2_000));
    }
}
