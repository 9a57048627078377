//! Facts about a cluster from the history and the chain, whatever its runner reports.

use hearth_api::duty::{DutyRecord, OnChain};
use hearth_api::earnings::{EarningsView, UpcomingDuties};
use hearth_api::history::Effectiveness;
use hearth_history::chain_search::EpochsResult;
use hearth_history::{BalanceUpdate, Balances, Checked, Nicknames};
use hearth_types::{Duty, ValidatorIndex};

use super::Tally;
use crate::metrics::Metrics;

/// Result of a search in the history or on the chain.
pub enum Finding {
    /// Results of duties before this start.
    Past(Vec<DutyRecord>),
    /// Last epoch in which every validator was checked before this start.
    Checked(Option<Checked>),
    /// Nicknames of the operators before this start.
    Nicknames(Nicknames),
    /// Balances of the validators before this start.
    Balances(Option<Balances>),
    /// Attestations on the chain while this node was offline.
    Attested(EpochsResult),
    /// Share of performed duties, from the history.
    Effectiveness(Effectiveness),
    /// New balances, with the earnings since the last ones.
    BalancesUpdated(Box<BalanceUpdate>),
    /// Balance and earnings, from the history.
    Earnings(Box<EarningsView>),
    /// Next sync committee and mean time between two blocks.
    Outlook(UpcomingDuties),
    /// Result of a duty on the chain.
    OnChain(Duty, OnChain),
    /// Result on the chain of a duty of these validators in which this node took no part.
    Unseen(Duty, Vec<ValidatorIndex>, OnChain),
    /// Result for the sums, with the metrics of the cluster if it runs.
    Tally(Box<Tally>, Option<Box<Metrics>>),
}
