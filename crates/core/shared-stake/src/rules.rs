//! Decides whether this node's member may create the Safe, pay into it, or sign or execute a
//! proposal. [`Rules`] combines the stored state with one reading of the chain, and each submodule
//! adds one group of its methods.
//!
//! ```text
//! safe       verifies the contracts, the Safe and its reserves
//! owners     compares the owners with the confirmed wallets
//! funding    the payment and the deposit that are due
//! refund     the amounts of a refund
//! payout     the amounts of a payout, and when it takes a settlement instead
//! propose    turns a member's request into a proposal
//! review     checks any proposal, and collects what its signer must see
//! sign       signatures and executions
//! accounts   each member's money, and how far the stake has progressed
//! history    the Safe's past transactions
//! shortfall  money that this node's member is missing
//! ```

mod accounts;
mod funding;
mod history;
mod owners;
mod payout;
mod propose;
mod refund;
mod review;
mod safe;
mod shortfall;
mod sign;

pub use accounts::{Account, Accounts, Step};
pub use history::Receipt;
pub use owners::NewOwner;
pub use propose::Request;
pub use refund::RefundScope;
pub use review::{ProposalKind, Review};
pub use safe::VerifiedSafe;
pub use sign::{Confirmations, Execution, OpenProposal, Signable};

use hearth_types::Wei;

use crate::cluster::Cluster;
use crate::ledger::Ledger;
use crate::reading::{Finalized, Reading};
use crate::stake::Stake;
use crate::state::SharedStake;
use crate::totals::Totals;

/// A view of the stored state and one reading of the chain, from which all decisions are made.
#[derive(Debug)]
pub struct Rules<'a> {
    state: &'a SharedStake,
    cluster: &'a Cluster,
    reading: &'a Reading,
    /// What the beacon nodes report, unless the Safe's own deposits contradict it.
    stake: Stake,
    /// Whether the validator is fully funded, or was when that was last known. Unlike `stake`, this
    /// survives a failure of the beacon nodes. It isn't enough to allow a payout.
    seems_complete: bool,
    /// Whose money is in the Safe, as of the finalized block. A payment only counts as a member's
    /// once it is included here.
    finalized_totals: Totals,
    /// The Safe's nonce as of the finalized block.
    finalized_nonce: u64,
    /// The Safe's history up to the head, including blocks that aren't finalized.
    head_ledger: Ledger,
    /// Whose money is in the Safe, as of the head.
    head_totals: Totals,
}

impl SharedStake {
    /// Builds the rules for a reading, which must have been passed to [`Self::observe`] first. Take
    /// a fresh reading for every payment, signature or execution.
    pub fn rules<'a>(&'a self, cluster: &'a Cluster, reading: &'a Reading) -> Rules<'a> {
        // While the logs are still being scanned, the stored ledger lags behind the finalized
        // block. In that case, extend a temporary copy.
        let finalized_ledger = match reading.finalized {
            Some(finalized) if Some(finalized.block) > self.ledger.block => {
                &self.ledger_until(finalized, cluster, reading)
            }
            _ => &self.ledger,
        };
        let settled = Totals::new(finalized_ledger, &self.roster, reading);
        let settled_nonce = finalized_ledger.nonce;

        // The head isn't finalized. `Finalized` only serves to carry its block, balance and nonce.
        let at_head = Finalized {
            block: reading.head,
            balance: reading.safe.balance,
            nonce: reading.nonce(),
        };
        let head_ledger = self.ledger_until(at_head, cluster, reading);
        let head = Totals::new(&head_ledger, &self.roster, reading);

        let stake = match reading.stake {
            Stake::Incomplete { .. } if settled.is_fully_deposited() => Stake::Unknown,
            stake => stake,
        };
        let was_complete = self.was_complete || settled.is_fully_deposited();
        let seems_complete = stake.is_complete() || (stake == Stake::Unknown && was_complete);

        Rules {
            state: self,
            cluster,
            reading,
            stake,
            seems_complete,
            finalized_totals: settled,
            finalized_nonce: settled_nonce,
            head_ledger,
            head_totals: head,
        }
    }
}

impl Rules<'_> {
    /// Picks the entry for this node's member from a list that has one entry per member.
    fn own_item<T: Copy>(&self, by_member: &[T]) -> Option<T> {
        by_member.get(self.state.own_position(self.cluster)?.as_usize()).copied()
    }
}

/// Subtracts `limits` from `amounts` element by element, stopping at zero.
fn excess_over(amounts: &[Wei], limits: &[Wei]) -> Vec<Wei> {
    amounts.iter().zip(limits).map(|(amount, limit)| amount.saturating_sub(*limit)).collect()
}
