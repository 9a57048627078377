//! Looks up duties, balances and rewards on chain. This file has the queries and their results.
//!
//! [`ChainSearch`] sends queries to a task in `hearth-monitor`, which talks to the beacon nodes.
//! The search types in the submodules do no I/O: they tell that task which requests to send, and it
//! passes the responses back.
//!
//! A *watched* validator is one that the user tracks for comparison, without holding its key.

mod balances;
mod epochs;
mod inquiry;
mod past;
mod payload;
mod rewards;
mod search;
mod watched;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use hearth_types::{ClusterId, Duty, Epoch, ValidatorIndex};
use tokio::sync::mpsc;

use crate::history::{Balances, DutyOwner};
pub use balances::{BalanceRequest, BalanceSearch};
pub use epochs::{DETAILED_EPOCHS, EpochSearch};
pub use inquiry::in_first_block;
pub use past::PastSearch;
pub use rewards::{DueRewards, RewardSearch};
pub use search::{ChainRequest, FoundDuty, Search};
pub use watched::WatchSearch;

/// Capacity of the channel for queries. It holds an epoch's worth for several clusters.
const SEARCH_QUEUE_CAPACITY: usize = 1_024;

/// Sends queries to the search task. Cheap to clone.
#[derive(Clone, Debug)]
pub struct ChainSearch(mpsc::Sender<SearchRequest>);

/// Requested search.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum SearchRequest {
    /// Result of a duty on the chain.
    Duty(DutyQuery),
    /// Attestations while this node was offline or did not know the duty.
    Epochs(EpochsQuery),
    /// Track the validators' balances and sync committees from now on.
    Balances(BalancesQuery),
}

impl ChainSearch {
    /// Creates the channel for requests.
    pub fn new() -> (Self, mpsc::Receiver<SearchRequest>) {
        let (chain_search, wanted) = mpsc::channel(SEARCH_QUEUE_CAPACITY);
        (Self(chain_search), wanted)
    }

    /// Requests the result of a duty. Never waits. If the channel is full, the result stays
    /// unknown.
    pub fn search_duty(&self, query: DutyQuery) {
        let _not_searched = self.0.try_send(SearchRequest::Duty(query));
    }

    /// Requests the attestations of past epochs. Never waits. Returns `false` if the channel is
    /// full, in which case the result stays unknown.
    pub fn search_epochs(&self, query: EpochsQuery) -> bool {
        self.0.try_send(SearchRequest::Epochs(query)).is_ok()
    }

    /// Requests balances. Never waits. If the channel is full, the query is dropped, and the caller
    /// repeats it in the next epoch.
    pub fn search_balances(&self, query: BalancesQuery) {
        let _not_searched = self.0.try_send(SearchRequest::Balances(query));
    }
}

/// Duty to search for: an attestation, a proposal or a sync committee message.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DutyQuery {
    /// Cluster or watched validator with this duty.
    pub owner: DutyOwner,
    /// Slot and kind of the duty.
    pub duty: Duty,
    /// Validators that perform it.
    pub validators: Vec<ValidatorIndex>,
    /// Whether this operator signed it.
    pub is_ours: bool,
}

/// Attestations without a result on this node.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct EpochsQuery {
    /// Cluster of the validators.
    pub cluster: ClusterId,
    /// Epochs without results.
    pub epochs: RangeInclusive<Epoch>,
    /// The validators that have no result in any of these epochs. If it's empty, only blocks and
    /// sync committee messages are searched for.
    pub validators: Vec<ValidatorIndex>,
}

/// Validators whose balances are read.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BalancesQuery {
    /// Cluster of the validators.
    pub cluster: ClusterId,
    /// All of the cluster's validators. This replaces the list from any earlier query.
    pub validators: Vec<ValidatorIndex>,
    /// The balances that were stored before the node started. Only a cluster's first query uses
    /// them.
    pub last: Option<Balances>,
}

/// Attestations of past epochs, as the chain shows them.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct EpochsResult {
    /// Epochs to which the result applies.
    pub epochs: RangeInclusive<Epoch>,
    /// Number of validators in each epoch.
    pub asked: u32,
    /// Whether each validator attested. `None`: unknown.
    pub results: Option<BTreeMap<ValidatorIndex, bool>>,
}
