//! Detects a shortfall: money that this node's member is due but the Safe no longer covers
//! (*missing*), or that has left the Safe where this node can't trace it (*unverified*).
//!
//! The node stores the amounts that it reports and those that the member has acknowledged. An
//! acknowledged alert only comes back if an amount grows.

use hearth_types::Wei;

use super::Rules;
use crate::amount::{DUST, STAKE, without_dust};
use crate::answers::{Shortfall, ShortfallAlert};
use crate::cluster::Cluster;
use crate::reading::{LogCoverage, Reading};
use crate::stake::Stake;
use crate::state::SharedStake;

impl Rules<'_> {
    /// Computes the current shortfall, as of the finalized block.
    fn compute_shortfall(&self) -> Shortfall {
        let untraced = self.finalized_totals.untraced_outflow.max(self.untraced_stake());
        let mut unverified: Wei =
            [untraced, self.finalized_totals.possibly_misassigned, self.untraced_reserve()]
                .into_iter()
                .sum();
        let mut missing = Wei::ZERO;

        if let Some(member) = self.state.own_position(self.cluster) {
            let coverage = &self.finalized_totals.coverage;
            missing = coverage.certain_loss(self.state.plan(), member, untraced);

            // `missing` assumes that the untraced money reached this member. The rest of the loss
            // is added to `unverified`, so that the warning comes back even if the member has
            // already acknowledged the untraced money.
            let possible_loss = coverage.loss(self.state.plan(), member).saturating_sub(missing);
            unverified = unverified.saturating_add(possible_loss);
        }
        Shortfall { missing: without_dust(missing), unverified: without_dust(unverified) }
    }

    /// How much less this member's reserve (the second Safe that holds money for them) has than the
    /// ledger says it should. If the shared Safe has been changed, it can approve a transaction of
    /// the reserve without executing one itself, so the ledger wouldn't show the transfer.
    fn untraced_reserve(&self) -> Wei {
        let balances = Vec::from_iter(self.reading.reserves.iter().map(|reserve| reserve.balance));
        let expected = self.own_item(&self.head_totals.members).unwrap_or_default().in_reserve;
        expected.saturating_sub(self.own_item(&balances).unwrap_or_default())
    }

    /// How much of the 32 ETH has left the validator without showing up as the Safe's income, if
    /// the Safe may have sent money that this node can't trace. The stake can arrive and leave
    /// again between two readings, so the balance alone wouldn't reveal that.
    fn untraced_stake(&self) -> Wei {
        let has_left_validator = match self.stake {
            Stake::Complete { balance, .. } => balance.get() == 0,
            _ => false,
        };
        if !has_left_validator || self.sees_all_outflows() {
            return Wei::ZERO;
        }
        let settled = self.head_totals.members.iter().map(|member| member.settled).sum();
        Wei::from_gwei(STAKE).saturating_sub(self.head_totals.income()).saturating_sub(settled)
    }

    /// Whether this node knows where all money that left the Safe has gone.
    pub(super) fn sees_all_outflows(&self) -> bool {
        !self.head_totals.has_unknown_outflow && !self.reading.has_modules()
    }
}

impl SharedStake {
    /// Updates the stored shortfall. Call this after each reading, once the peers' messages have
    /// been applied, since they may explain a transaction that this node doesn't know.
    pub fn update_shortfall(&mut self, cluster: &Cluster, reading: &Reading) {
        if reading.coverage == LogCoverage::Unread {
            return;
        }

        let rules = self.rules(cluster, reading);
        let mut current = rules.compute_shortfall();

        // New rewards can cover a loss for a while, but it is only made good once the members'
        // payouts are even again. After that, forget an acknowledged loss, so that a new one
        // alerts.
        let is_made_good = current.missing.is_zero() && rules.is_even();
        if is_made_good && !self.shortfall.has_new_loss() {
            self.shortfall.acknowledged.missing = Wei::ZERO;
            self.shortfall.reported.missing = Wei::ZERO;
        }

        // Lower the acknowledged amount along with the current one, so that a later increase
        // alerts.
        if reading.stake != Stake::Unknown {
            self.shortfall.acknowledged.unverified =
                self.shortfall.acknowledged.unverified.min(current.unverified);
        }

        // The reported loss never shrinks until the member has acknowledged it.
        if self.shortfall.has_new_loss() {
            current.missing = current.missing.max(self.shortfall.reported.missing);
        }
        self.shortfall.reported = current;
    }

    pub const fn reported_shortfall(&self) -> Shortfall {
        self.shortfall.reported
    }

    /// The reported shortfall, with each amount set to zero unless it has grown since the member
    /// last acknowledged it.
    pub fn unacknowledged_shortfall(&self) -> Shortfall {
        let ShortfallAlert { mut reported, acknowledged } = self.shortfall;
        if !self.shortfall.has_new_loss() {
            reported.missing = Wei::ZERO;
        }
        if reported.unverified.saturating_sub(acknowledged.unverified) < DUST {
            reported.unverified = Wei::ZERO;
        }
        reported
    }

    pub const fn acknowledge_shortfall(&mut self) {
        self.shortfall.acknowledged = self.shortfall.reported;
    }
}
