//! Rules for each creation, payment, signature and execution.
//!
//! ```text
//! safe       verifies the contracts, the Safe and its reserves
//! funding    the payment and the deposit that are due
//! refund     the amounts of a refund
//! propose    a member's request becomes a proposal
//! review     the one check of any proposal, and its result for people
//! sign       signatures and executions
//! accounts   each member's money, and the step
//! ```

mod accounts;
mod funding;
mod propose;
mod refund;
mod review;
mod safe;
mod sign;

pub use accounts::{Account, Accounts, Step};
pub use propose::Request;
pub use refund::Scope;
pub use review::{Kind, Review};
pub use safe::{NewOwner, VerifiedSafe};
pub use sign::{Confirmations, Execution, OpenProposal, Signable};

use hearth_types::Wei;

use crate::cluster::Cluster;
use crate::ledger::{Ledger, Totals};
use crate::reading::{Finalized, Reading};
use crate::stake::Stake;
use crate::state::SharedStake;

/// The rules at one reading.
#[derive(Debug)]
pub struct Rules<'a> {
    state: &'a SharedStake,
    cluster: &'a Cluster,
    reading: &'a Reading,
    /// For display, and for a forced exit: it outlasts a failure of the beacon nodes.
    seems_complete: bool,
    /// Totals of the final blocks. Only these count for a member.
    settled: Totals,
    /// Ledger and totals of all blocks.
    head_ledger: Ledger,
    head: Totals,
}

impl SharedStake {
    /// The rules at a reading that [`Self::observe`] has got. A payment, signature or execution needs a new one.
    pub fn rules<'a>(&'a self, cluster: &'a Cluster, reading: &'a Reading) -> Rules<'a> {
        let seems_complete =
            reading.stake.is_complete() || (reading.stake == Stake::Unknown && self.was_complete);
        let at_head = Finalized { block: reading.head, balance: reading.safe.balance, nonce: reading.nonce() };
        let head_ledger = self.ledger_until(at_head, cluster, reading);
        let [settled, head] = [&self.ledger, &head_ledger].map(|it| it.totals(&self.roster, seems_complete));
        Rules { state: self, cluster, reading, seems_complete, settled, head_ledger, head }
    }
}

impl Rules<'_> {
    /// Part of each position, in wei.
    fn parts(&self) -> impl Iterator<Item = Wei> {
        self.state.plan().members().iter().map(|member| Wei::from_gwei(member.part))
    }
}
