//! A cluster's attestations and their rewards, compared with the network and with an earlier
//! period.
//!
//! A *vote* here is an attestation. A *watched* validator is one whose attestations the node tracks
//! for comparison, without holding its key. `hearth-status` computes the results and writes the
//! text.

use std::ops::{Add, Sub};

use hearth_types::{ClusterId, ValidatorIndex};
use serde::{Deserialize, Serialize};

use crate::duty::OnChain;

/// Most validators that a node watches.
pub const MAX_WATCHED: usize = 100;

/// Sums over attestations. An attestation is on time if it is in the first block that can include
/// it.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct VoteSums {
    /// Attestations that are compared with the network.
    pub votes: i64,
    /// How many of `votes` were on time.
    pub on_time: i64,
    /// All attestations of the network in their slots. A slot counts once for each of
    /// [`Self::votes`] in it.
    pub network_votes: i64,
    /// How many of `network_votes` were on time.
    pub network_on_time: i64,
    /// Attestations whose rewards are known, including missed ones.
    pub rewarded: i64,
    /// Rewards minus penalties of the `rewarded` attestations, in Gwei.
    pub earned: i64,
    /// The highest possible rewards for the `rewarded` attestations, in Gwei.
    pub ideal: i64,
    /// The rewards and avoided penalties of the attestations that the other operators made without
    /// this one, in Gwei.
    pub saved: i64,
    /// The validator's effective balance in ether, summed over the `rewarded` attestations.
    pub stake: i64,
}

impl VoteSums {
    /// Counts a duty's attestations. All sums are zero until the duty's result has settled and the
    /// network's result is known.
    pub fn from_on_chain(on_chain: &OnChain) -> Self {
        let Some(network) = on_chain.network.filter(|network| on_chain.settled && network.of > 0)
        else {
            return Self::default();
        };

        let count = |votes: usize| i64::try_from(votes).unwrap_or(i64::MAX);
        let votes = count(on_chain.delays.len());
        let is_on_time = |delay: &&Option<u8>| delay.is_some() && **delay == on_chain.best;
        Self {
            votes,
            on_time: count(on_chain.delays.iter().filter(is_on_time).count()),
            network_votes: votes.saturating_mul(network.of.into()),
            network_on_time: votes.saturating_mul(network.on_time.into()),
            ..Self::default()
        }
    }

    /// Applies `with` to each pair of matching fields.
    fn combined(self, other: Self, with: fn(i64, i64) -> i64) -> Self {
        Self {
            votes: with(self.votes, other.votes),
            on_time: with(self.on_time, other.on_time),
            network_votes: with(self.network_votes, other.network_votes),
            network_on_time: with(self.network_on_time, other.network_on_time),
            rewarded: with(self.rewarded, other.rewarded),
            earned: with(self.earned, other.earned),
            ideal: with(self.ideal, other.ideal),
            saved: with(self.saved, other.saved),
            stake: with(self.stake, other.stake),
        }
    }
}

impl Add for VoteSums {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        self.combined(other, i64::saturating_add)
    }
}

impl Sub for VoteSums {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self.combined(other, i64::saturating_sub)
    }
}

/// Requests the comparison of a cluster.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct PerformanceRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// The start of the period to show. Earlier attestations go into `before`. Defaults to the
    /// cluster's first duty.
    pub since_ms: Option<u64>,
}

/// The requested comparison.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PerformanceReply {
    /// Start of the time that is shown: a full hour. 0 if nothing is known.
    pub since_ms: u64,
    /// The period's end: now.
    pub until_ms: u64,
    /// The sums from `since_ms` on.
    pub after: VoteSums,
    /// The sums from before `since_ms`.
    pub before: VoteSums,
    /// The watched validators that `before` was taken from. Empty if it's from the cluster itself.
    #[cfg_attr(test, ts(type = "Array<string>"))]
    pub watched: Vec<ValidatorIndex>,
    /// Both periods divided into intervals, oldest first. Empty intervals are left out.
    pub steps: Vec<VoteStep>,
    /// The comparison with the network in a sentence.
    pub sentence: String,
    /// All results.
    pub results: Vec<PerformanceResult>,
}

/// The sums for one interval.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct VoteStep {
    /// Start of the step.
    pub from_ms: u64,
    pub sums: VoteSums,
}

/// Result of a comparison in words.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PerformanceResult {
    /// The result's name, such as "Before and after".
    pub name: String,
    /// The result's value, such as "+1.31 points".
    pub value: String,
    /// The numbers behind it, or why there is none, as a sentence without its full stop.
    pub detail: String,
}

/// Changes the list of watched validators. The node needs neither their keys nor a cluster.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct WatchRequest {
    /// Validators to watch from now on.
    #[cfg_attr(test, ts(type = "Array<string>"))]
    pub add: Vec<ValidatorIndex>,
    /// Validators to watch no longer. Their votes stay stored.
    #[cfg_attr(test, ts(type = "Array<string>"))]
    pub remove: Vec<ValidatorIndex>,
}

/// All watched validators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct WatchReply {
    /// By their index.
    pub validators: Vec<WatchedValidator>,
}

/// Validator that the node watches.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct WatchedValidator {
    #[cfg_attr(test, ts(type = "string"))]
    pub index: ValidatorIndex,
    /// When the node started watching the validator.
    pub since_ms: u64,
    /// Whether the chain has slashed it.
    pub slashed: bool,
    /// Sums of all its stored votes.
    pub sums: VoteSums,
    /// The sums in words, such as "98.07 % of 6750 votes on time".
    pub result: String,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::duty::NetworkVotes;

    #[test]
    fn attestations_are_counted_once_their_slot_is_known() {
        let network = Some(NetworkVotes { on_time: 97, of: 100 });
        let sums = |votes, on_time| VoteSums {
            votes,
            on_time,
            network_votes: votes * 100,
            network_on_time: votes * 97,
            ..VoteSums::default()
        };
        for (name, delays, best, settled, network, expected) in [
            ("all on time", vec![Some(1), Some(1)], Some(1), true, network, sums(2, 2)),
            ("after an empty slot", vec![Some(2)], Some(2), true, network, sums(1, 1)),
            (
                "one late, one missed",
                vec![Some(1), Some(2), None],
                Some(1),
                true,
                network,
                sums(3, 1),
            ),
            ("not settled", vec![Some(1), None], Some(1), false, network, sums(0, 0)),
            ("no first block", vec![None], None, true, None, sums(0, 0)),
            (
                "empty committees",
                vec![Some(1)],
                Some(1),
                true,
                Some(NetworkVotes::default()),
                sums(0, 0),
            ),
        ] {
            assert_eq!(
                VoteSums::from_on_chain(&OnChain { delays, best, settled, network, payload: None }),
                expected,
                "{name}"
            );
        }
    }
}
