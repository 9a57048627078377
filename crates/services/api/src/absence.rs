//! Planned downtime ("absences") for restarts, updates, drills and announced breaks. The operators
//! agree on each one, so that two of them are never away at the same time.
//!
//! A *drill* is a planned test of how the cluster copes with a failure. Fields named `sentence`
//! hold text that is ready to display.

use hearth_types::Slot;
use serde::{Deserialize, Serialize};

use crate::contact::ContactView;
use crate::drill::DrillView;

/// Reason for an absence.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum AbsenceReason {
    /// The node is restarting.
    Restart,
    /// The node is restarting to run another version.
    Update,
    /// The operator has announced a break with [`AwayRequest`].
    Announced,
    /// The node stops signing as part of a drill.
    Drill,
}

impl AbsenceReason {
    /// Name in metrics and JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Restart => "restart",
            Self::Update => "update",
            Self::Announced => "announced",
            Self::Drill => "drill",
        }
    }
}

/// An absence that has been requested or agreed, and hasn't ended yet.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OperatorAbsence {
    /// Number of the operator.
    pub operator: u8,
    pub reason: AbsenceReason,
    pub from_ms: u64,
    /// The time by which the absence ends at the latest.
    pub until_ms: u64,
    /// Whether enough operators have agreed. Until they do, the absence is only a request.
    pub agreed: bool,
}

impl OperatorAbsence {
    /// Whether the absence is agreed and in effect at `now_ms`.
    pub const fn covers(&self, now_ms: u64) -> bool {
        self.agreed && self.from_ms <= now_ms && now_ms < self.until_ms
    }
}

/// This operator's own request for an absence.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OwnAbsenceRequest {
    pub reason: AbsenceReason,
    /// Whether the operator may be absent now.
    pub granted: bool,
    /// The request's progress in a sentence.
    pub sentence: String,
}

/// Absences in a cluster.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct AbsencesView {
    /// The absences that haven't ended, ordered by operator.
    pub current: Vec<OperatorAbsence>,
    /// Request of this operator, if there is one.
    pub request: Option<OwnAbsenceRequest>,
    /// Live drills that are proposed or in progress.
    pub drills: Vec<DrillView>,
    /// Ways to send messages to the other operators while their nodes are offline.
    pub contacts: Vec<ContactView>,
    /// Numbers of the operators that this node has sent a message to through `contacts`.
    pub informed: Vec<u8>,
    /// Slot of the latest duty that this node has signed since its start.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub signed: Option<Slot>,
}

impl AbsencesView {
    /// Returns the operator's agreed absence that is in effect at `now_ms`, if any.
    pub fn for_operator(&self, operator: u8, now_ms: u64) -> Option<&OperatorAbsence> {
        self.current.iter().find(|absence| absence.operator == operator && absence.covers(now_ms))
    }
}

/// Announces an absence of this operator to all its clusters, or ends it.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct AwayRequest {
    /// When the absence ends, at most 72 hours from now. `None` means that the operator is back.
    pub until_ms: Option<u64>,
}

/// Confirms that the request is being passed to the other operators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct AwayReply {
    /// The next step, as a sentence.
    pub sentence: String,
}

/// Restarts the node, or shows what a restart would do.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct RestartRequest {
    pub choice: RestartChoice,
}

/// What a [`RestartRequest`] should do.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum RestartChoice {
    /// Only show whether a restart is pending, and what its effect would be.
    #[default]
    Show,
    /// Restart once the other operators agree and no duty would be disturbed.
    WhenSafe,
    /// Restart after the duty in progress.
    Now,
    /// Cancel a pending restart.
    Cancel,
}

/// State of a restart.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RestartReply {
    /// Whether the node is waiting for a good time to restart.
    pub waiting: bool,
    /// The state as a sentence.
    pub sentence: String,
    /// Effect of a restart at this moment, with a sentence for each cluster.
    pub consequence: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_agreed_absences_count_and_only_while_they_last() {
        let absence = |agreed| OperatorAbsence {
            operator: 2,
            reason: AbsenceReason::Restart,
            from_ms: 100,
            until_ms: 200,
            agreed,
        };
        let view =
            |agreed| AbsencesView { current: vec![absence(agreed)], ..AbsencesView::default() };
        for (name, view, operator, now_ms, expected) in [
            ("begins", view(true), 2, 100, true),
            ("is over", view(true), 2, 200, false),
            ("is ahead", view(true), 2, 99, false),
            ("is only requested", view(false), 2, 150, false),
            ("another operator", view(true), 3, 150, false),
        ] {
            assert_eq!(view.for_operator(operator, now_ms).is_some(), expected, "{name}");
        }
    }

    #[test]
    fn reasons_have_the_same_names_everywhere() {
        use AbsenceReason::{Announced, Drill, Restart, Update};
        for reason in [Restart, Update, Announced, Drill] {
            assert_eq!(serde_json::to_value(reason).unwrap(), reason.name());
        }
    }
}
