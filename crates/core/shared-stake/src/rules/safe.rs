//! Checks that Safe's contracts, the members' Safe and its reserves are on the chain as the plan
//! expects. A *reserve* is a second Safe, owned by the shared one, that holds money for one member.
//!
//! Putting money in requires a Safe whose settings are unchanged. Taking money out only requires
//! that the Safe runs known code.

use hearth_types::{ContractCall, MemberIndex, Wei};

use super::Rules;
use crate::contracts::Contract;
use crate::plan::check_network;
use crate::reading::{AccountState, Reading, SafeState};
use crate::refusal::{Refusal, require};
use crate::safe_change::{SafeChange, SafeChanges};

/// Proof that the Safe has the published code, the confirmed owners and the plan's threshold, and
/// has no module, guard or fallback handler. Only [`Rules::verify`] creates one.
#[derive(Clone, Copy, Debug)]
pub struct VerifiedSafe<'a>(pub(super) &'a Rules<'a>);

impl Rules<'_> {
    /// Checks the chain, and the code of the contracts that the Safe relies on. Simulating a
    /// transaction can't replace this, because a call to a missing contract succeeds and does
    /// nothing.
    fn check_contracts(&self) -> Result<(), Refusal> {
        self.state.check_reading(self.reading)?;
        let Reading { chain_id, code, .. } = *self.reading;
        check_network(chain_id).map_err(Refusal::Plan)?;

        let singleton = self.state.plan().singleton();
        let contracts = [
            (Contract::Singleton(singleton), code.singleton(singleton)),
            (Contract::Factory, code.factory),
            (Contract::MultiSend, code.multi_send),
        ];
        for (contract, hash) in contracts {
            require(contract.has_hash(hash, chain_id), Refusal::Contract(contract))?;
        }
        Ok(())
    }

    /// Checks that the Safe exists, and returns its state. Its code and settings may have changed.
    pub(super) fn require_created(&self) -> Result<&SafeState, Refusal> {
        self.check_contracts()?;
        self.reading.safe.contract.as_ref().ok_or(Refusal::NotCreated)
    }

    /// Checks that the Safe runs the published code. This is enough for taking money out, because
    /// that code does what the signed transaction says, whatever the Safe's settings are.
    pub(super) fn require_known_code(&self) -> Result<&SafeState, Refusal> {
        let safe = self.require_created()?;
        require(safe.has_known_code(self.reading), Refusal::Changed(SafeChange::Code.into()))?;
        Ok(safe)
    }

    /// Checks that the Safe is exactly as planned. Every payment and deposit requires this.
    pub fn verify(&self) -> Result<VerifiedSafe<'_>, Refusal> {
        self.require_created()?;
        if let Some(change) = self.safe_change() {
            return Err(Refusal::Changed(change));
        }
        if let Some(owner) = self.new_owners().first() {
            // A new owner can only be confirmed once its transaction is finalized, so that refusal
            // comes first.
            self.check_last_execution_finalized()?;
            return Err(Refusal::WalletUnconfirmed { old: owner.old });
        }
        Ok(VerifiedSafe(self))
    }

    /// Checks that the Safe's last transaction is finalized. Signatures never expire, so one for
    /// the next nonce would still be valid if a reorg swapped in a competing transaction.
    pub fn check_last_execution_finalized(&self) -> Result<(), Refusal> {
        require(self.reading.nonce() == self.finalized_nonce, Refusal::ExecutionNotFinal)
    }

    /// How the Safe has been changed outside Hearth, if at all. A change raises a critical alert.
    pub fn safe_change(&self) -> Option<SafeChanges> {
        let safe = self.require_created().ok()?;
        // Unknown code can report any settings, so they mean nothing.
        if !safe.has_known_code(self.reading) {
            return Some(SafeChange::Code.into());
        }

        let checks = [
            (SafeChange::Owners, self.has_other_owners()),
            (SafeChange::Threshold, safe.threshold != u64::from(self.state.plan().threshold())),
            (SafeChange::Module, safe.has_modules),
            (SafeChange::Guard, safe.guard != [0; 32]),
            (SafeChange::FallbackHandler, safe.fallback_handler != [0; 32]),
        ];
        let found = checks.into_iter().filter(|(_, is_changed)| *is_changed);
        SafeChanges::new(found.map(|(change, _)| change))
    }

    /// The call that creates the Safe or, if `reserve` is set, that member's reserve.
    pub fn create(&self, reserve: Option<MemberIndex>) -> Result<ContractCall, Refusal> {
        self.check_contracts()?;

        let plan = self.state.plan();
        let (account, setup) = match reserve {
            None => (&self.reading.safe, plan.setup()),
            Some(position) => (
                self.nonempty_reserve(position)?,
                plan.reserve_setup(position).ok_or(Refusal::NotMember)?,
            ),
        };

        require(account.contract.is_none(), Refusal::AlreadyCreated)?;
        Ok(setup.creation())
    }

    /// A member's reserve, provided that it holds any money.
    fn nonempty_reserve(&self, position: MemberIndex) -> Result<&AccountState, Refusal> {
        match self.reading.reserves.get(position.as_usize()) {
            Some(reserve) if !reserve.balance.is_zero() => Ok(reserve),
            _ => Err(Refusal::ReserveEmpty),
        }
    }

    /// The balance of a member's reserve, provided that the shared Safe still controls the reserve.
    pub(super) fn releasable_balance(&self, position: MemberIndex) -> Result<Wei, Refusal> {
        let account = self.nonempty_reserve(position)?;
        let reserve = account.contract.as_ref().ok_or(Refusal::ReserveNotCreated)?;
        let obeys_safe =
            reserve.threshold == 1 && reserve.owners.contains(&self.state.plan().safe());
        require(reserve.has_known_code(self.reading) && obeys_safe, Refusal::ReserveChanged)?;
        Ok(account.balance)
    }
}
