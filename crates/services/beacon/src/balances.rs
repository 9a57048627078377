//! Fetches validators' balances and duties for the statistics, which show the owner their earnings
//! and comparisons. Nothing here is used to perform a duty. From an unknown fork on, the lists of
//! duties are empty. From Izar on, a duty has the request key of the validator's new key.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use hearth_duties::BeaconFailure;
use hearth_types::{
    AttesterDuty, Epoch, ExecutionAddress, Gwei, ProposerDuty, Root, Slot, SyncDuty, ValidatorIndex,
};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::error::BeaconError;
use crate::node::{BeaconNode, DUTIES, PROPOSERS, per_validator};
use crate::nodes::BeaconNodes;
use crate::validator_entry::RawEntry;
use crate::validator_lookup::ValidatorName;

const VALIDATORS: &str = "/eth/v1/beacon/states/{slot}/validators";
/// Time limit for a request about a past state, which the node may have to compute first.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(20);

/// A validator's balance and status in the state at one slot.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ValidatorBalance {
    pub balance: Gwei,
    /// Effective balance, which determines rewards and penalties.
    pub effective_balance: Gwei,
    /// First byte of the withdrawal credentials: 1 for an address, 2 for an address with
    /// compounding rewards.
    pub credentials: u8,
    /// Whether the validator can receive rewards and penalties: its status is `active_*` or
    /// `exited_*`.
    pub earns: bool,
    pub slashed: bool,
    /// Whether the validator is waiting to be activated.
    pub is_pending: bool,
    /// `None` unless the credentials are of type 1 or 2.
    pub withdrawal_address: Option<ExecutionAddress>,
}

/// Entry of `states/{id}/validators`, reduced to the balances.
#[derive(Deserialize)]
pub(crate) struct BalanceEntry {
    index: ValidatorIndex,
    balance: Gwei,
    status: String,
    validator: BalanceFields,
}

#[derive(Deserialize)]
struct BalanceFields {
    effective_balance: Gwei,
    slashed: bool,
    withdrawal_credentials: Root,
}

impl From<BalanceEntry> for ValidatorBalance {
    fn from(BalanceEntry { balance, status, validator, .. }: BalanceEntry) -> Self {
        let BalanceFields { effective_balance, slashed, withdrawal_credentials } = validator;

        // A validator's last attestations are rewarded after it has exited.
        let earns = status.starts_with("active_") || status.starts_with("exited_");
        let credentials = withdrawal_credentials.as_bytes().first().copied().unwrap_or_default();
        let is_pending = status.starts_with("pending_");
        let withdrawal_address = match *withdrawal_credentials.as_bytes() {
            bytes @ [1 | 2, ..] => bytes.last_chunk().copied().map(ExecutionAddress::new),
            _ => None,
        };

        Self {
            balance,
            effective_balance,
            credentials,
            earns,
            slashed,
            is_pending,
            withdrawal_address,
        }
    }
}

impl BeaconNode {
    /// `POST states/{slot}/validators`, in batches. Validators that the chain does not know are
    /// left out.
    pub async fn balances(
        &self,
        slot: Slot,
        validators: &[ValidatorIndex],
    ) -> Result<BTreeMap<ValidatorIndex, ValidatorBalance>, BeaconError> {
        let asked: BTreeSet<_> = validators.iter().collect();
        let entries: Vec<BalanceEntry> = self.validators_at(slot, validators).await?;
        let ours = entries.into_iter().filter(|entry| asked.contains(&entry.index));
        Ok(ours.map(|entry| (entry.index, ValidatorBalance::from(entry))).collect())
    }

    /// `POST states/{slot}/validators`, in batches. Decodes each entry as a `T`, and doesn't check
    /// that it was requested.
    pub(crate) async fn validators_at<T: DeserializeOwned>(
        &self,
        slot: Slot,
        validators: &[ValidatorIndex],
    ) -> Result<Vec<T>, BeaconError> {
        let path = format!("/eth/v1/beacon/states/{slot}/validators");
        let names = Vec::from_iter(validators.iter().copied().map(ValidatorName::Index));
        let entries = self.entries_at(VALIDATORS, &path, &names).await?;
        let decoded: Result<_, _> = entries.into_iter().map(RawEntry::decode).collect();
        decoded.map_err(|problem| self.http().error(per_validator(VALIDATORS, 0), problem))
    }
}

impl BeaconNodes {
    /// Returns the balances of these validators in the state of `slot`, from the first healthy node
    /// that answers.
    pub async fn balances(
        &self,
        slot: Slot,
        validators: &[ValidatorIndex],
    ) -> Result<BTreeMap<ValidatorIndex, ValidatorBalance>, BeaconFailure> {
        let ask = |node: Arc<BeaconNode>| async move { node.balances(slot, validators).await };
        self.query_state(VALIDATORS, self.spec.epoch_of(slot), ask).await
    }

    /// Whether the statistics should request balances in the epoch `now`. They skip some epochs
    /// while a beacon node is slow to serve balances.
    pub fn are_balances_due(&self, now: Epoch) -> bool {
        self.is_routine_request_due(VALIDATORS, now)
    }

    /// Returns the attestation duties of these validators in `epoch`, from the first healthy node
    /// that answers.
    pub async fn attester_duties(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<Vec<AttesterDuty>, BeaconFailure> {
        if !self.spec.has_duties_in(epoch) {
            return Ok(Vec::new());
        }
        let spec = &self.spec;
        let ask = |node: Arc<BeaconNode>| async move {
            node.attester_duties(spec, epoch, validators).await
        };
        self.query_state(DUTIES, epoch, ask).await
    }

    /// Returns the proposers of `epoch`, from the first healthy node that answers.
    pub async fn proposer_duties(&self, epoch: Epoch) -> Result<Vec<ProposerDuty>, BeaconFailure> {
        if !self.spec.has_duties_in(epoch) {
            return Ok(Vec::new());
        }
        let spec = &self.spec;
        let ask = |node: Arc<BeaconNode>| async move { node.proposer_duties(spec, epoch).await };
        self.query_state(PROPOSERS.name, epoch, ask).await
    }

    /// Returns these validators' positions in the sync committee of `epoch`, from the first healthy
    /// node that answers. Nodes only know the committees of the current and the next period.
    pub async fn sync_committee(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<Vec<SyncDuty>, BeaconFailure> {
        if !self.spec.has_bls_duties_in(epoch) {
            return Ok(Vec::new());
        }
        self.query(None, |node: Arc<BeaconNode>| async move {
            node.sync_duties(epoch, validators).await
        })
        .await
    }
}
