//! Fetches the attestation rewards of a past epoch. Rewards also show which validators attested,
//! which is useful when this operator was offline at the time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use hearth_duties::BeaconFailure;
use hearth_types::{AttestationReward, Epoch, Gwei, ValidatorIndex};
use serde::Deserialize;

use crate::absent_routes::OptionalRoute;
use crate::error::{BeaconError, Problem};
use crate::http::Route;
use crate::node::{BeaconNode, KIB, json, per_validator};
use crate::nodes::BeaconNodes;
use crate::wire;

pub(crate) const REWARDS: &str = "/eth/v1/beacon/rewards/attestations/{epoch}";
/// Extra room in the size limit for the ideal rewards that every response includes: one row for
/// each effective balance, up to 2,048 ETH.
const IDEAL_BYTES: usize = KIB * KIB;
/// A node may have to compute an old state first.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Rewards for the attestations of an epoch.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct AttestationRewards {
    /// Rewards of the requested validators. Those without a duty in that epoch are left out.
    pub validators: BTreeMap<ValidatorIndex, AttestationReward>,
    /// Rewards of a perfect attestation, by effective balance.
    pub ideal: BTreeMap<Gwei, AttestationReward>,
}

impl AttestationRewards {
    /// For each validator, whether its rewards show that an attestation was included on chain.
    pub fn attested(&self) -> BTreeMap<ValidatorIndex, bool> {
        self.validators.iter().map(|(validator, reward)| (*validator, reward.attested())).collect()
    }
}

/// Response of `rewards/attestations/{epoch}`.
#[derive(Deserialize)]
pub(crate) struct Rewards {
    #[serde(default)]
    ideal_rewards: Vec<Entry>,
    total_rewards: Vec<Entry>,
}

/// Rewards of a validator, or the ideal ones for an effective balance.
#[derive(Deserialize)]
struct Entry {
    validator_index: Option<ValidatorIndex>,
    effective_balance: Option<Gwei>,
    #[serde(deserialize_with = "signed")]
    source: i64,
    #[serde(deserialize_with = "signed")]
    target: i64,
    #[serde(deserialize_with = "signed")]
    head: i64,
    /// The inactivity penalty, which not every node reports.
    #[serde(default, deserialize_with = "signed")]
    inactivity: i64,
}

/// Parses a quoted integer that may be negative.
fn signed<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<i64, D::Error> {
    let text = std::borrow::Cow::<'de, str>::deserialize(deserializer)?;
    text.parse().map_err(serde::de::Error::custom)
}

impl Entry {
    const fn reward(&self) -> AttestationReward {
        let Self { source, target, head, inactivity, .. } = *self;
        AttestationReward { source, target, head, inactivity }
    }
}

impl Rewards {
    /// Keeps only the requested validators.
    pub(crate) fn for_validators(self, validators: &[ValidatorIndex]) -> AttestationRewards {
        let asked: BTreeSet<_> = validators.iter().collect();
        let each = self
            .total_rewards
            .iter()
            .filter_map(|entry| Some((entry.validator_index?, entry.reward())));
        let ideal = self
            .ideal_rewards
            .iter()
            .filter_map(|entry| Some((entry.effective_balance?, entry.reward())));
        AttestationRewards {
            validators: each.filter(|(validator, _)| asked.contains(validator)).collect(),
            ideal: ideal.collect(),
        }
    }
}

impl BeaconNode {
    /// `POST beacon/rewards/attestations/{epoch}` for these validators.
    pub(crate) async fn attestation_rewards(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<AttestationRewards, BeaconError> {
        let mut route = per_validator(REWARDS, validators.len());
        route = Route { limit_bytes: route.limit_bytes.saturating_add(IDEAL_BYTES), ..route };
        let path = format!("/eth/v1/beacon/rewards/attestations/{epoch}");
        let request = Box::pin(self.http().post(route, &path, json(&validators), None, TIMEOUT));

        let Some(body) = self.if_present(OptionalRoute::AttestationRewards, request).await? else {
            let message = "the node doesn't support this endpoint".to_owned();
            return Err(self
                .http()
                .error(route, Problem::Status { status: 404, message, failures: Vec::new() }));
        };

        let rewards: Rewards =
            wire::verified_data(&body).map_err(|problem| self.http().error(route, problem))?;
        Ok(rewards.for_validators(validators))
    }
}

impl BeaconNodes {
    /// Rewards for the attestations of a past epoch, from the first healthy node that answers.
    pub async fn attestation_rewards(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<AttestationRewards, BeaconFailure> {
        let ask = |node: Arc<BeaconNode>| async move {
            node.attestation_rewards(epoch, validators).await
        };
        self.query_state(REWARDS, epoch, ask).await
    }

    /// Whether the statistics should request rewards in the epoch `now`. They skip some epochs
    /// while a beacon node is slow to serve rewards.
    pub fn are_rewards_due(&self, now: Epoch) -> bool {
        self.is_routine_request_due(REWARDS, now)
    }

    /// Whether the chain has attestations of these validators in a past epoch, read from their
    /// rewards. From Izar on, it is also `true` for a validator that had no duty.
    pub async fn attested(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<BTreeMap<ValidatorIndex, bool>, BeaconFailure> {
        self.attestation_rewards(epoch, validators).await.map(|rewards| rewards.attested())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attestation_is_missing_if_both_checkpoints_cost() {
        for (name, source, target, attested) in [
            ("all in time", "4000", "7000", true),
            ("late", "-4000", "7000", true),
            ("wrong target", "4000", "-7000", true),
            ("in a leak nothing is paid", "0", "0", true),
            ("no vote", "-4000", "-7000", false),
        ] {
            let body = format!(
                r#"{{"data": {{"ideal_rewards": [], "total_rewards": [
                    {{"validator_index": "7", "head": "0", "source": "{source}", "target": "{target}"}}]}}}}"#
            );
            let rewards: Rewards = wire::data(body.as_bytes()).unwrap();
            let validator = ValidatorIndex::new(7);
            assert_eq!(
                rewards.for_validators(&[validator]).attested(),
                BTreeMap::from([(validator, attested)]),
                "{name}"
            );
        }
    }

    #[test]
    fn only_requested_validators_are_returned() {
        let body = br#"{"data": {
            "ideal_rewards": [
                {"effective_balance": "32000000000",
                 "head": "2359", "target": "4381", "source": "2359", "inactivity": "0"}],
            "total_rewards": [
                {"validator_index": "7", "head": "0", "target": "4381", "source": "2359", "inactivity": "-5"},
                {"validator_index": "8", "head": "9", "target": "9", "source": "9", "inactivity": "0"}]}}"#;
        let rewards: Rewards = wire::data(body).unwrap();
        let reward =
            |head, inactivity| AttestationReward { source: 2_359, target: 4_381, head, inactivity };
        let expected = AttestationRewards {
            validators: BTreeMap::from([(ValidatorIndex::new(7), reward(0, -5))]),
            ideal: BTreeMap::from([(Gwei::new(32_000_000_000), reward(2_359, 0))]),
        };
        assert_eq!(rewards.for_validators(&[ValidatorIndex::new(7)]), expected);
    }
}
