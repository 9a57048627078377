//! Duty statistics for the last day, week or month, broken down by time, validator and operator.

use hearth_types::{ClusterId, HOUR_MS, ValidatorIndex};
use serde::{Deserialize, Serialize};

/// Period that a history covers.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Period {
    /// 24 hours, by the hour.
    #[default]
    Day,
    /// 7 days, in steps of 6 hours.
    Week,
    /// 30 days, by the day.
    Month,
}

impl Period {
    /// All periods, shortest first.
    pub const ALL: [Self; 3] = [Self::Day, Self::Week, Self::Month];

    /// Length of the period.
    pub const fn length_ms(self) -> u64 {
        match self {
            Self::Day => 24 * HOUR_MS,
            Self::Week => 7 * 24 * HOUR_MS,
            Self::Month => 30 * 24 * HOUR_MS,
        }
    }

    /// Length of one step, the interval by which the period's totals are grouped.
    pub const fn step_ms(self) -> u64 {
        match self {
            Self::Day => HOUR_MS,
            Self::Week => 6 * HOUR_MS,
            Self::Month => 24 * HOUR_MS,
        }
    }
}

/// Requests the history of duties.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct HistoryRequest {
    /// Only duties of this cluster.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Period up to now.
    pub period: Period,
}

/// Counts of duties. A duty with several validators counts once for each of them.
///
/// The result on chain is used, or this node's own result until that's known. See
/// [`crate::duty::DutyRecord::was_done`].
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Tally {
    /// Duties that were done.
    pub done: u32,
    /// Duties that were missed.
    pub missed: u32,
    /// Duties with an unknown result, because this node was offline and no beacon node can report
    /// it.
    #[serde(default)]
    pub unknown: u32,
    /// Mean time from the due time until the beacon node accepted a duty; `None` if it accepted
    /// none.
    pub mean_sent_ms: Option<u32>,
    /// Attestations that a block includes.
    pub included: u32,
    /// Mean delay of the included attestations in thousandths of a slot, 1,000 at best; `None` if
    /// there are none.
    pub mean_delay_milli: Option<u32>,
}

impl Tally {
    /// The share of duties that were done, per thousand. Duties with an unknown result count as not
    /// done. `None` if there were no duties.
    pub fn effectiveness(&self) -> Option<u16> {
        let done = u64::from(self.done);
        let all = done + u64::from(self.missed) + u64::from(self.unknown);
        u16::try_from((done * 1_000).checked_div(all)?).ok()
    }
}

/// The totals for one interval of a period.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Step {
    /// Start of the step.
    pub from_ms: u64,
    /// Duties in the step.
    pub tally: Tally,
}

/// Duties of one validator.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ValidatorTally {
    #[cfg_attr(test, ts(type = "string"))]
    pub validator: ValidatorIndex,
    pub tally: Tally,
}

/// Signatures of one operator.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OperatorTally {
    /// Number of the operator.
    pub number: u8,
    /// Duties for which the operator's partial signature arrived in time.
    pub signed: u32,
    /// Duties that the operator could have signed.
    pub of: u32,
}

/// The requested history.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct HistoryReply {
    /// Start of the history: a full hour.
    pub from_ms: u64,
    /// End of the history: now.
    pub until_ms: u64,
    /// Totals of all duties.
    pub total: Tally,
    /// Totals by time, oldest first, without empty steps.
    pub steps: Vec<Step>,
    /// Totals by validator.
    pub validators: Vec<ValidatorTally>,
    /// Signatures by operator.
    pub operators: Vec<OperatorTally>,
}

/// The share of duties that were done in the last day, week and month, per thousand. `None` for a
/// period without duties.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Effectiveness {
    /// Last 24 hours.
    pub day: Option<u16>,
    /// Last 7 days.
    pub week: Option<u16>,
    /// Last 30 days.
    pub month: Option<u16>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_period_has_whole_steps_of_whole_hours() {
        for period in Period::ALL {
            assert_eq!(
                (period.length_ms() % period.step_ms(), period.step_ms() % HOUR_MS),
                (0, 0),
                "{period:?}"
            );
        }
    }
}
