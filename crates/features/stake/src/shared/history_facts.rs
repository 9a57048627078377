//! What the lookups in `history` have found, which the session keeps for display. An *execution* is
//! a transaction that the Safe has run.

use hearth_shared_stake::Receipt;
use hearth_types::{Root, Wei};
use serde::{Deserialize, Serialize};

use super::safe::Blocks;

/// When an execution of the Safe happened, and in which transaction. It is stored, because clients
/// prune old blocks.
#[derive(Clone, Deserialize, PartialEq, Serialize)]
pub(super) struct Inclusion {
    /// The Safe's own hash of the execution.
    pub(super) hash: Root,
    pub(super) block: u64,
    /// Whether the block was final at the lookup. Until then, a reorg can put another transaction
    /// at its height.
    pub(super) is_final: bool,
    pub(super) at_ms: u64,
    /// The hash of the Ethereum transaction.
    pub(super) transaction: Root,
}

impl Inclusion {
    pub(super) fn is_of(&self, receipt: &Receipt) -> bool {
        self.hash == receipt.hash && self.block == receipt.block
    }
}

/// Facts about the head of the chain, which are too short-lived to store.
#[derive(Clone, Default)]
pub(super) struct HeadFacts {
    /// The blocks at which the last round of lookups ran.
    pub(super) read_at: Option<Blocks>,
    pub(super) gas_price: Option<Wei>,
    pub(super) awaiting_finality: Option<UnfinalizedBlock>,
}

/// The newest unfinalized block that has an execution or a member's payment.
#[derive(Clone, Copy)]
pub(super) struct UnfinalizedBlock {
    pub(super) number: u64,
    pub(super) at_ms: u64,
}
