//! Works out what this member of a shared stake has to do next, for the to-do list and the setup
//! checklist. In a *shared stake*, the operators (its *members*) pool their ETH in a Safe multisig
//! wallet. A *proposal* is a Safe transaction that is collecting their signatures.

use hearth_api::shared_stake::{
    SharedKind, SharedMember, SharedObstacleKind, SharedProposal, SharedStakeView, SharedStep,
};
use hearth_api::tasks::TaskRank;
use hearth_types::Wei;

/// The smallest amount that is worth reminding a member about: 0.001 ETH. There is a minimum
/// because anyone can send dust to a Safe.
const REMINDER_WEI: Wei = Wei::from_milli_eth(1);

/// Action for which a shared stake needs this member.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum MemberTurn<'a> {
    /// Confirm a new wallet that has replaced a member's old one.
    ConfirmWallet,
    /// Send a proposal that has enough signatures.
    Execute(&'a SharedProposal),
    /// Decide on the proposal of another member.
    Sign(&'a SharedProposal),
    /// Say how much of the money of unknown origin this member sent.
    Claim,
    /// Begin the next step.
    Begin(SharedKind),
}

impl<'a> MemberTurn<'a> {
    /// Returns this member's most urgent action, or `None` if there is nothing to do but wait for
    /// other members or the chain.
    pub fn from_shared_stake(shared: &'a SharedStakeView) -> Option<Self> {
        if shared.obstacle.as_ref().is_some_and(|it| it.kind == SharedObstacleKind::NewWallet) {
            return Some(Self::ConfirmWallet);
        }
        if let Some(complete) = shared.proposals.iter().find(|proposal| proposal.can_execute) {
            return Some(Self::Execute(complete));
        }

        // Start with the proposal that needs the fewest further signatures.
        let signable = shared.proposals.iter().filter(|proposal| proposal.can_sign);
        if let Some(proposal) = signable.min_by_key(|proposal| proposal.needed) {
            return Some(Self::Sign(proposal));
        }

        if shared.asks_for_claim {
            return Some(Self::Claim);
        }
        next_action(shared).map(Self::Begin)
    }

    /// How urgent the task is. It's a warning if the other members are waiting for this decision.
    pub(super) const fn rank(self) -> TaskRank {
        match self {
            Self::ConfirmWallet | Self::Sign(_) => TaskRank::Warning,
            Self::Execute(_) | Self::Claim | Self::Begin(_) => TaskRank::Note,
        }
    }
}

/// The action that this member can start in order to move the stake forward. Paying out rewards can
/// wait, so a payout is only suggested after the exit.
fn next_action(shared: &SharedStakeView) -> Option<SharedKind> {
    // If this member's share is unknown, any of the balance may be theirs.
    let unpaid_wei = shared.own().and_then(|own| own.waiting_wei.or(shared.balance_wei));
    let has_money = unpaid_wei >= Some(REMINDER_WEI);
    let kinds: &[_] = match shared.step {
        SharedStep::Trial => &[SharedKind::Trial],
        SharedStep::Create => &[SharedKind::Create],
        SharedStep::Pay if shared.refunded => &[],
        SharedStep::Pay | SharedStep::Deposit => {
            &[SharedKind::Pay, SharedKind::Deposit, SharedKind::RefundExcess, SharedKind::Trial]
        }
        SharedStep::Exited if has_money => {
            &[SharedKind::Payout, SharedKind::Settlement, SharedKind::RefundExcess]
        }
        SharedStep::Staking | SharedStep::Exited => &[SharedKind::RefundExcess],
    };

    // A further proposal would compete with the one that this member has signed.
    let has_proposal = open_proposal(shared).is_some();
    let has_overpayment =
        shared.members.iter().any(|member| member.overpaid_wei >= Some(REMINDER_WEI));
    let mut useful =
        kinds.iter().copied().filter(|kind| *kind != SharedKind::RefundExcess || has_overpayment);
    useful.find(|kind| shared.allows(*kind) && !has_proposal)
}

/// The valid proposal that is closest to having enough signatures.
fn open_proposal(shared: &SharedStakeView) -> Option<&SharedProposal> {
    shared.proposals.iter().filter(|it| it.refusal.is_none()).min_by_key(|it| it.needed)
}

/// Names of the members whose signatures are missing.
pub(super) fn awaited_signers(shared: &SharedStakeView) -> Vec<String> {
    let Some(proposal) = open_proposal(shared) else { return Vec::new() };
    let is_awaited =
        |member: &&SharedMember| !member.own && proposal.missing.contains(&member.position);
    shared.members.iter().filter(is_awaited).filter_map(|member| member.name.clone()).collect()
}
