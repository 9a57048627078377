//! Verifies the contracts, the Safe and its reserves.

use hearth_types::{ContractCall, ExecutionAddress, MemberIndex, Wei};

use super::Rules;
use crate::cluster::Cluster;
use crate::contracts::Contract;
use crate::plan::check_network;
use crate::proposal::Action;
use crate::reading::{AccountState, Reading, SafeState};
use crate::refusal::{Change, Refusal, require};
use crate::state::SharedStake;

/// The rules for a Safe that has the published code, the confirmed owners, the plan's threshold, and no extension.
#[derive(Clone, Copy, Debug)]
pub struct VerifiedSafe<'a>(pub(super) &'a Rules<'a>);

/// Owner of the Safe that this member has not confirmed.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct NewOwner {
    pub position: MemberIndex,
    pub old: ExecutionAddress,
    pub new: ExecutionAddress,
    /// Whether this node knows the proposal that brought it.
    pub is_proposed: bool,
}

impl Rules<'_> {
    /// A call of a missing contract succeeds without effect, so no simulation replaces this check.
    fn check_contracts(&self) -> Result<(), Refusal> {
        self.state.check_reading(self.reading)?;
        let Reading { chain_id, code, .. } = *self.reading;
        check_network(chain_id).map_err(Refusal::Plan)?;
        let singleton = self.state.plan().singleton();
        [
            (Contract::Singleton(singleton), code.singleton(singleton)),
            (Contract::Factory, code.factory),
            (Contract::MultiSend, code.multi_send),
        ]
        .into_iter()
        .try_for_each(|(contract, hash)| {
            require(contract.has_hash(hash, chain_id), Refusal::Contract(contract))
        })
    }

    /// The Safe, which may be changed.
    pub(super) fn created(&self) -> Result<&SafeState, Refusal> {
        self.check_contracts()?;
        self.reading.safe.contract.as_ref().ok_or(Refusal::NotCreated)
    }

    pub fn verify(&self) -> Result<VerifiedSafe<'_>, Refusal> {
        self.created()?;
        if let Some(change) = self.blocking_change() {
            return Err(Refusal::Changed(change));
        }
        if let Some(owner) = self.new_owners().first() {
            self.check_settled()?;
            return Err(Refusal::WalletUnconfirmed { old: owner.old });
        }
        Ok(VerifiedSafe(self))
    }

    /// Signatures never expire, so one for the next nonce would also be valid after a competing transaction.
    pub(super) fn check_settled(&self) -> Result<(), Refusal> {
        require(self.reading.nonce() == self.state.ledger.nonce, Refusal::ExecutionNotFinal)
    }

    /// Change of the Safe outside of Hearth, for the critical alert.
    pub fn change(&self) -> Option<Change> {
        let has_unproposed = self.new_owners().iter().any(|owner| !owner.is_proposed);
        self.blocking_change().or(has_unproposed.then_some(Change::Owners))
    }

    /// Change that no confirmation of a wallet resolves.
    fn blocking_change(&self) -> Option<Change> {
        let safe = self.created().ok()?;
        let roster = &self.state.roster;
        let is_moved = |(position, owner): (MemberIndex, &ExecutionAddress)| {
            roster.position_ever(*owner).is_some_and(|known| known != position)
        };
        let is_shifted = safe.owners.len() != roster.plan().members().len()
            || MemberIndex::enumerate(&safe.owners).any(is_moved);
        safe.change(self.reading, roster.plan().threshold()).or(is_shifted.then_some(Change::Owners))
    }

    /// The wallets to confirm.
    pub fn new_owners(&self) -> Vec<NewOwner> {
        let (Ok(safe), None) = (self.created(), self.blocking_change()) else { return Vec::new() };
        let is_proposed = |owner| {
            self.head_ledger
                .executed()
                .any(|it| matches!(it.action, Action::ReplaceWallet { new, .. } if new == owner))
        };
        let pairs =
            MemberIndex::enumerate(self.state.roster.wallets().into_iter().zip(safe.owners.iter().copied()));
        let differing = pairs.filter(|(_, (old, new))| old != new);
        differing
            .map(|(position, (old, new))| NewOwner { position, old, new, is_proposed: is_proposed(new) })
            .collect()
    }

    /// The call that creates the Safe, or the reserve of a position.
    pub fn create(&self, reserve: Option<MemberIndex>) -> Result<ContractCall, Refusal> {
        self.check_contracts()?;
        let plan = self.state.plan();
        let (account, setup) = match reserve {
            None => (&self.reading.safe, plan.setup()),
            Some(position) => {
                (self.filled_reserve(position)?, plan.reserve_setup(position).ok_or(Refusal::NotMember)?)
            }
        };
        require(account.contract.is_none(), Refusal::AlreadyCreated)?;
        Ok(setup.creation())
    }

    fn filled_reserve(&self, position: MemberIndex) -> Result<&AccountState, Refusal> {
        self.reading
            .reserves
            .get(position.as_usize())
            .filter(|reserve| !reserve.balance.is_zero())
            .ok_or(Refusal::ReserveEmpty)
    }

    /// Balance of a reserve that is verified like the Safe.
    pub(super) fn releasable(&self, position: MemberIndex) -> Result<Wei, Refusal> {
        let account = self.filled_reserve(position)?;
        let reserve = account.contract.as_ref().ok_or(Refusal::ReserveNotCreated)?;
        let is_unchanged = reserve.change(self.reading, 1).is_none();
        require(is_unchanged && reserve.owners == [self.state.plan().safe()], Refusal::ReserveChanged)?;
        Ok(account.balance)
    }
}

impl SharedStake {
    /// Accepts a new owner whose address the member has pasted, once its transaction is final. Returns its position.
    pub fn confirm_wallet(
        &mut self,
        cluster: &Cluster,
        reading: &Reading,
        pasted: ExecutionAddress,
    ) -> Result<MemberIndex, Refusal> {
        let rules = self.rules(cluster, reading);
        let owner =
            rules.new_owners().into_iter().find(|owner| owner.new == pasted).ok_or(Refusal::NoNewOwner)?;
        rules.check_settled()?;
        self.roster.replace(owner.position, pasted)?;
        Ok(owner.position)
    }
}
