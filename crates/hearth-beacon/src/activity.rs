//! Whether validators have attested in a recent epoch, with whatever program.

use std::sync::Arc;
use std::time::Duration;

use hearth_duties::BeaconFailure;
use hearth_types::{ChainSpec, Epoch, ValidatorIndex, ValidatorPubkey};
use serde::Deserialize;

use crate::error::{BeaconError, Problem};
use crate::node::{BeaconNode, json, per_validator};
use crate::nodes::BeaconNodes;
use crate::rewards::REWARDS_FINAL_AFTER;
use crate::wire::{self, ValidatorEntry};

const LIVENESS: &str = "/eth/v1/validator/liveness/{epoch}";
const TIMEOUT: Duration = Duration::from_secs(10);

/// Entry of `validator/liveness/{epoch}`.
#[derive(Deserialize)]
struct Liveness {
    index: ValidatorIndex,
    is_live: bool,
}

impl BeaconNode {
    async fn has_attested(
        &self,
        spec: &ChainSpec,
        validators: &[ValidatorPubkey],
        (past, now): (Epoch, Epoch),
    ) -> Result<Option<bool>, BeaconError> {
        let route = per_validator(LIVENESS, validators.len());
        // A node that has stopped to follow the chain may call itself synced, and sees no attestations.
        let head = self.following().await?.head_slot;
        if spec.epoch_of(head) < now {
            let behind = Problem::NotYet(format!("its head is in slot {head}, before epoch {now}"));
            return Err(self.http().error(route, behind));
        }
        let entries: Vec<ValidatorEntry> = self.validator_entries(validators).await?;
        let active: Vec<ValidatorIndex> =
            entries.iter().filter_map(|entry| entry.active_in(past..=now)).collect();
        if active.is_empty() {
            return Ok(Some(false));
        }
        // Rewards come from the state. Some nodes take liveness from memory, which is empty after their restart.
        let has_rewards = past.saturating_add(REWARDS_FINAL_AFTER) <= now;
        let mut reported = None;
        if has_rewards {
            reported =
                supported(self.attestation_rewards(past, &active).await)?.map(|rewards| rewards.attested());
        }
        if reported.is_none() {
            let path = format!("/eth/v1/validator/liveness/{past}");
            let Some(body) = supported(self.http().post(route, &path, json(&active), None, TIMEOUT).await)?
            else {
                return Ok(None);
            };
            let entries: Vec<Liveness> =
                wire::data(&body).map_err(|problem| self.http().error(route, problem))?;
            reported = Some(entries.into_iter().map(|entry| (entry.index, entry.is_live)).collect());
        }
        // A validator that the answer leaves out is not shown to be silent.
        let each = active.iter().map(|validator| reported.as_ref()?.get(validator).copied());
        Ok(each.collect::<Option<Vec<bool>>>().map(|each| each.contains(&true)))
    }
}

/// `None`: the node lacks the route, has turned it off, or does not serve it for that epoch.
fn supported<T>(answer: Result<T, BeaconError>) -> Result<Option<T>, BeaconError> {
    match answer {
        Err(BeaconError { problem: Problem::Status { status: 400 | 404 | 405 | 501, .. }, .. }) => Ok(None),
        answer => answer.map(Some),
    }
}

impl BeaconNodes {
    /// Whether the chain has an attestation of one of these validators for the epoch `past`, according to a synced
    /// node whose head is in the epoch `now`. `None`: the node does not report that epoch.
    pub async fn has_attested(
        &self,
        validators: &[ValidatorPubkey],
        past: Epoch,
        now: Epoch,
    ) -> Result<Option<bool>, BeaconFailure> {
        let spec = &self.spec;
        let ask = |node: Arc<BeaconNode>| async move { node.has_attested(spec, validators, (past, now)).await };
        self.query(Some(now), ask).await
    }
}
