//! Stake of validators: withdrawal credentials, balances and pending deposits. For people, before and after a
//! deposit.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hearth_duties::{BeaconFailure, ValidatorRecord};
use hearth_types::{Epoch, Gwei, Root, Slot, ValidatorPubkey};
use serde::Deserialize;
use tokio::task::spawn_blocking;

use crate::block_id::BlockId;
use crate::error::{BeaconError, Problem, WrongAnswer};
use crate::http::{Encoded, Route};
use crate::node::{BeaconNode, VALIDATORS};
use crate::nodes::BeaconNodes;
use crate::queue_reads::{MAX_QUEUE_BYTES, PendingDeposit, deposits_from_ssz};
use crate::wire;

pub(crate) const PENDING: Route =
    Route { name: "/eth/v1/beacon/states/head/pending_deposits", limit_bytes: MAX_QUEUE_BYTES };
/// 200,000 deposits in SSZ take 16 s at 20 Mbit/s.
const TIMEOUT: Duration = Duration::from_secs(20);
/// Source: consensus-specs, presets, `MAX_PENDING_DEPOSITS_PER_EPOCH`.
const MAX_DEPOSITS_PER_EPOCH: u64 = 16;
/// Most epochs for which the place of a deposit and its date are not read again: half a day on Mainnet.
const MAX_UNCHANGED_EPOCHS: u64 = 113;

/// Stake of one validator on the chain.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ValidatorStake {
    /// Group public key.
    pub pubkey: ValidatorPubkey,
    /// Withdrawal credentials: a type byte, 11 zero bytes and an execution address.
    pub withdrawal_credentials: Root,
    /// Balance.
    pub balance: Gwei,
    /// Whether it has no duties yet (`pending_*` states).
    pub waiting: bool,
    /// Whether it exits or has exited. More stake would only go to its withdrawal address.
    pub leaving: bool,
    /// Epoch from which on the chain may activate it, if it has enough stake.
    pub eligible_from: Option<Epoch>,
    /// First epoch with duties, if the chain has decided it.
    pub active_from: Option<Epoch>,
}

/// Deposits that the chain has accepted but not yet added to validators, in the order in which it processes
/// them.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct PendingDeposits {
    /// Deposits of the requested validators.
    pub requested: Vec<PendingDeposit>,
    /// Amounts of all deposits.
    pub amounts: Vec<Gwei>,
}

impl PendingDeposits {
    fn of(queue: &[PendingDeposit], pubkeys: &[ValidatorPubkey]) -> Self {
        let asked: BTreeSet<_> = pubkeys.iter().collect();
        let requested = (1..).zip(queue).filter(|(_, deposit)| asked.contains(&deposit.pubkey));
        Self {
            requested: requested.map(|(place, deposit)| PendingDeposit { place, ..*deposit }).collect(),
            amounts: queue.iter().map(|deposit| deposit.amount).collect(),
        }
    }

    /// Epochs in which the requested deposits can only move forward: all are final, and none can reach the front.
    /// Zero without a deposit.
    pub fn unchanged_epochs(&self, finalized: Slot) -> u64 {
        let epochs = self.requested.iter().map(|deposit| {
            let ahead = u64::from(deposit.place.saturating_sub(1));
            if deposit.slot <= finalized { ahead / MAX_DEPOSITS_PER_EPOCH } else { 0 }
        });
        epochs.min().unwrap_or(0).min(MAX_UNCHANGED_EPOCHS)
    }
}

/// Entry of `states/{id}/validators`, reduced to the stake.
#[derive(Deserialize)]
pub(crate) struct StakeEntry {
    balance: Gwei,
    status: String,
    validator: StakeFields,
}

#[derive(Deserialize)]
struct StakeFields {
    pubkey: ValidatorPubkey,
    withdrawal_credentials: Root,
    activation_eligibility_epoch: Option<Epoch>,
    activation_epoch: Option<Epoch>,
}

impl From<StakeEntry> for ValidatorStake {
    fn from(StakeEntry { balance, status, validator }: StakeEntry) -> Self {
        let decided = |epoch: Option<Epoch>| epoch.filter(|epoch| *epoch != Epoch::FAR_FUTURE);
        let waiting = status.starts_with("pending_");
        Self {
            pubkey: validator.pubkey,
            withdrawal_credentials: validator.withdrawal_credentials,
            balance,
            waiting,
            leaving: !waiting && status != "active_ongoing",
            eligible_from: decided(validator.activation_eligibility_epoch),
            active_from: decided(validator.activation_epoch),
        }
    }
}

/// Checks that each entry was requested and appears once.
pub(crate) fn asked_for(
    asked: &[ValidatorPubkey],
    stakes: Vec<ValidatorStake>,
) -> Result<Vec<ValidatorStake>, WrongAnswer> {
    let asked: BTreeSet<_> = asked.iter().collect();
    let mut seen = BTreeSet::new();
    for stake in &stakes {
        if !asked.contains(&stake.pubkey) {
            return Err(WrongAnswer::StrangeValidator(stake.pubkey));
        }
        if !seen.insert(stake.pubkey) {
            return Err(WrongAnswer::ValidatorTwice(stake.pubkey));
        }
    }
    Ok(stakes)
}

impl BeaconNode {
    /// `GET states/{id}/pending_deposits`, without places. SSZ does not tell whether the node has verified that state,
    /// so `GET node/syncing` follows it.
    pub(crate) async fn load_deposits(
        &self,
        route: Route,
        path: &str,
    ) -> Result<Vec<PendingDeposit>, BeaconError> {
        let failed = |problem| self.http().error(route, problem);
        let body = self.http().get_ssz_or_json(route, path, TIMEOUT).await?;
        if matches!(body, Encoded::Ssz(_)) && self.syncing().await?.is_optimistic {
            return Err(failed(Problem::Optimistic));
        }

        // On another thread, so that no duty waits for it.
        let decoded = spawn_blocking(move || match body {
            Encoded::Ssz(body) => deposits_from_ssz(&body),
            Encoded::Json(body) => wire::verified_data(&body),
        });
        decoded.await.unwrap_or_else(|error| Err(Problem::Malformed(error.to_string()))).map_err(failed)
    }

    /// `POST states/head/validators`, in batches. Uses `GET` if the node does not support `POST`. Validators
    /// that the chain does not know are left out.
    pub async fn stakes(&self, pubkeys: &[ValidatorPubkey]) -> Result<Vec<ValidatorStake>, BeaconError> {
        let entries: Vec<StakeEntry> = self.validator_entries(pubkeys).await?;
        let stakes = entries.into_iter().map(ValidatorStake::from).collect();
        asked_for(pubkeys, stakes).map_err(|wrong| self.wrong(VALIDATORS, wrong))
    }

    /// `GET states/head/pending_deposits`: all amounts, and the deposits of these validators.
    ///
    /// Errors: also [`crate::Problem::Status`] from a node that does not have the route, and before Electra.
    pub async fn pending_deposits(&self, pubkeys: &[ValidatorPubkey]) -> Result<PendingDeposits, BeaconError> {
        let queue = self.queue_reads.check(Box::pin(self.load_deposits(PENDING, PENDING.name))).await?;
        Ok(PendingDeposits::of(&queue, pubkeys))
    }

    /// As [`Self::pending_deposits`], for a task that watches the chain. It gives way to that method, and shares a read
    /// that begins meanwhile.
    pub async fn watched_deposits(&self, pubkeys: &[ValidatorPubkey]) -> Result<PendingDeposits, BeaconError> {
        let queue = self.queue_reads.watch(|| Box::pin(self.load_deposits(PENDING, PENDING.name))).await?;
        Ok(PendingDeposits::of(&queue, pubkeys))
    }
}

impl BeaconNodes {
    /// Returns the stake of these validators, from the first healthy node that answers.
    pub async fn stakes(&self, pubkeys: &[ValidatorPubkey]) -> Result<Vec<ValidatorStake>, BeaconFailure> {
        self.query(None, |node: Arc<BeaconNode>| async move { node.stakes(pubkeys).await }).await
    }

    /// Returns indexes and states of these validators, from the first healthy node that answers. For people:
    /// duties ask until their deadline.
    pub async fn states(&self, pubkeys: &[ValidatorPubkey]) -> Result<Vec<ValidatorRecord>, BeaconFailure> {
        self.query(None, |node: Arc<BeaconNode>| async move { node.validators(pubkeys).await }).await
    }

    /// Returns the pending deposits from the first healthy node that answers, with details of these validators.
    /// `None` if no node supports the request. It reads as [`BeaconNode::watched_deposits`] does.
    pub async fn pending_deposits(
        &self,
        pubkeys: &[ValidatorPubkey],
    ) -> Result<Option<PendingDeposits>, BeaconFailure> {
        let ask = |node: Arc<BeaconNode>| async move { node.watched_deposits(pubkeys).await };
        if_supported(self.query(None, ask).await)
    }

    /// As [`Self::pending_deposits`], with their [`PendingDeposits::unchanged_epochs`]. The finalized slot is that of
    /// the same node before the read, because another one may be on another branch.
    pub async fn deposits_with_unchanged_epochs(
        &self,
        pubkeys: &[ValidatorPubkey],
    ) -> Result<Option<(PendingDeposits, u64)>, BeaconFailure> {
        let ask = |node: Arc<BeaconNode>| async move {
            let finalized = node.header(BlockId::Finalized).await.ok().flatten();
            let pending = node.watched_deposits(pubkeys).await?;
            let epochs = finalized.map_or(0, |header| pending.unchanged_epochs(header.slot));
            Ok((pending, epochs))
        };
        if_supported(self.query(None, ask).await)
    }

    /// Returns the slot of the last finalized block, if a node answers.
    pub async fn finalized_slot(&self) -> Option<Slot> {
        self.header(BlockId::Finalized).await.ok().flatten().map(|header| header.slot)
    }
}

fn if_supported<T>(answer: Result<T, BeaconFailure>) -> Result<Option<T>, BeaconFailure> {
    match answer {
        Err(BeaconFailure::Refused(_)) => Ok(None),
        answer => answer.map(Some),
    }
}
