//! Stake of validators: withdrawal credentials, balances and pending deposits. For people, before and after a
//! deposit.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hearth_duties::{BeaconFailure, ValidatorRecord};
use hearth_types::{Epoch, Gwei, Root, SignatureBytes, Slot, ValidatorPubkey};
use serde::Deserialize;

use crate::block_id::BlockId;
use crate::error::{BeaconError, WrongAnswer};
use crate::http::Route;
use crate::node::{BeaconNode, VALIDATORS};
use crate::nodes::BeaconNodes;
use crate::wire;

/// 100,000 deposits of 450 bytes each, as many as the longest queue had.
pub(crate) const PENDING: Route =
    Route { name: "/eth/v1/beacon/states/head/pending_deposits", limit_bytes: 64 << 20 };
/// A node needs a moment to create such a large response.
const TIMEOUT: Duration = Duration::from_secs(20);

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

/// Deposit that the chain has accepted but not yet added to a validator.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
pub struct PendingDeposit {
    /// Group public key.
    pub pubkey: ValidatorPubkey,
    /// Withdrawal credentials, used if this is the first deposit of its validator.
    pub withdrawal_credentials: Root,
    /// Amount.
    pub amount: Gwei,
    /// Signature by the validator's key. Not verified yet.
    pub signature: SignatureBytes,
    /// Slot of the block with the deposit. Zero if it is older than this queue.
    pub slot: Slot,
    /// Place in the queue, counted from 1.
    #[serde(skip)]
    pub place: u32,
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
        let body = self.http().get(PENDING, PENDING.name, None, TIMEOUT).await?;
        let all: Vec<PendingDeposit> =
            wire::verified_data(&body).map_err(|problem| self.http().error(PENDING, problem))?;
        let asked: BTreeSet<_> = pubkeys.iter().collect();
        let amounts = all.iter().map(|deposit| deposit.amount).collect();
        let placed = (1..).zip(all).map(|(place, deposit)| PendingDeposit { place, ..deposit });
        Ok(PendingDeposits { requested: placed.filter(|one| asked.contains(&one.pubkey)).collect(), amounts })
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
    /// `None` if no node supports the request.
    pub async fn pending_deposits(
        &self,
        pubkeys: &[ValidatorPubkey],
    ) -> Result<Option<PendingDeposits>, BeaconFailure> {
        let ask = |node: Arc<BeaconNode>| async move { node.pending_deposits(pubkeys).await };
        match self.query(None, ask).await {
            Ok(pending) => Ok(Some(pending)),
            Err(BeaconFailure::Refused(_)) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Returns the slot of the last finalized block, if a node answers.
    pub async fn finalized_slot(&self) -> Option<Slot> {
        self.header(BlockId::Finalized).await.ok().flatten().map(|header| header.slot)
    }
}
