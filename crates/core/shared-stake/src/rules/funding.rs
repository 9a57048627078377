//! The payment and the deposit that are due.

use hearth_types::{Gwei, Wei};

use super::{Rules, VerifiedSafe};
use crate::amount::{DUST, FIRST_DEPOSIT, STAKE};
use crate::refusal::{Refusal, require};
use crate::stake::Stake;
use crate::state::Payment;
use crate::warning::{Doubt, Warning};

impl Rules<'_> {
    /// The next deposit, and all the missing stake in wei.
    fn missing(&self) -> Result<(Gwei, Wei), Refusal> {
        match self.reading.stake {
            Stake::Unknown => Err(Refusal::StakeUnknown),
            Stake::Elsewhere => Err(Refusal::StakeElsewhere),
            Stake::Complete { .. } => Err(Refusal::StakeComplete),
            Stake::Incomplete { deposited, missing, is_settling } => {
                // The beacon nodes may be behind the execution client.
                require(
                    !is_settling && Wei::from_gwei(deposited) >= self.head.deposited,
                    Refusal::DepositNotFinal,
                )?;
                let is_first = deposited.get() == 0 || self.has_not_deposited();
                Ok(if is_first {
                    (FIRST_DEPOSIT, Wei::from_gwei(STAKE))
                } else {
                    (missing, Wei::from_gwei(missing))
                })
            }
        }
    }

    /// Direct deposits do not count until the Safe has made its own first one. The rest has no signature, and is lost if
    /// the beacon nodes have made them up. And each member must be able to bear a portion of that 1 ETH.
    pub(super) fn has_not_deposited(&self) -> bool {
        self.head.deposited.is_zero() && self.head.unknown_executions.is_empty()
    }

    /// Amount that each position has paid above its part, final or not.
    pub(super) fn overpaid(&self) -> impl Iterator<Item = Wei> {
        self.head.members.iter().zip(self.parts()).map(|(member, part)| member.paid.saturating_sub(part))
    }

    /// Whether the Safe would have this amount after a refund of the excess.
    pub(super) fn has_collected(&self, wei: Wei) -> bool {
        self.reading.safe.balance.saturating_sub(self.overpaid().sum::<Wei>()) >= wei
    }

    pub(super) fn due_deposit(&self) -> Result<Gwei, Refusal> {
        let (next, missing) = self.missing()?;
        let mut overpaid = self.state.roster.wallets().into_iter().zip(self.overpaid());
        if let Some((wallet, wei)) = overpaid.find(|(_, wei)| !wei.is_zero()) {
            return Err(Refusal::Overpaid { wallet, wei });
        }
        let lacking = missing.saturating_sub(self.reading.safe.balance);
        require(lacking.is_zero(), Refusal::NotFunded { wei: lacking })?;
        require(self.state.ledger.balance >= missing, Refusal::PaymentNotFinal)?;
        Ok(next)
    }

    /// Warning for a payment and for a deposit.
    pub fn funding_warning(&self) -> Option<Warning> {
        let wei = self.head.unknown_origin.max(self.settled.unknown_origin);
        (wei >= DUST).then_some(Warning::UnknownOrigin { wei })
    }

    pub(super) fn unproven_parts(&self) -> impl Iterator<Item = Warning> {
        let lacking =
            self.settled.members.iter().zip(self.parts()).map(|(it, part)| part.saturating_sub(it.paid));
        let lacking = self.state.roster.wallets().into_iter().zip(lacking);
        lacking.filter(|(_, wei)| !wei.is_zero()).map(|(wallet, wei)| Warning::Unproven { wallet, wei })
    }

    /// Several members may rely on one beacon node, which a member who has not paid may run.
    pub(super) fn stake_doubt(&self) -> Option<Doubt> {
        let shown =
            if let Stake::Incomplete { deposited, .. } = self.reading.stake { deposited } else { STAKE };
        let wei = Wei::from_gwei(shown).saturating_sub(self.settled.deposited);
        (!wei.is_zero()).then_some(Doubt::Stake { wei })
    }

    pub(super) fn missing_trials(&self) -> usize {
        self.state.plan().positions().filter(|position| !self.state.has_trial(*position)).count()
    }
}

impl VerifiedSafe<'_> {
    /// The rest of this member's part. Show it with the plan's risk and [`Rules::funding_warning`].
    pub fn payment(self) -> Result<Payment, Refusal> {
        let Self(rules) = self;
        let (_, missing) = rules.missing()?;
        let count = rules.missing_trials();
        require(count == 0, Refusal::TrialsMissing { count })?;
        // No refund could follow with such a client.
        require(rules.reading.finalized.is_some(), Refusal::NoFinalState)?;
        rules.check_settled()?;

        let accounts = rules.accounts().members;
        let own = accounts.iter().find(|account| account.is_own).ok_or(Refusal::OwnWalletUnknown)?;
        let wei = Wei::from_gwei(own.part).saturating_sub(own.proven);
        require(!wei.is_zero(), Refusal::AlreadyPaid)?;
        require(own.unsettled.is_zero(), Refusal::PaymentNotFinal)?;
        require(!rules.state.is_paying(), Refusal::PaymentOnItsWay)?;
        require(!rules.has_collected(missing), Refusal::AlreadyFunded)?;
        Ok(Payment { from: own.wallet, wei, doubt: own.paid.is_none().then_some(Doubt::OwnPayment) })
    }
}
