//! Compares our proposer preferences with those that other operators have signed, to adopt their
//! gas limit and to report conflicts. Only valid partial signatures count.
//!
//! *Proposer preferences* tell builders which fee recipient and gas limit a proposer wants. They
//! don't go through consensus, but a threshold of operators must sign the same ones. They also name
//! the *dependent root*, the last block that influenced the choice of proposer.

use std::collections::BTreeMap;

use hearth_duties::{DutyEvent, are_gas_variants};
use hearth_types::{Duty, DutyKind, ProposerPreferences, Slot};

use super::{Output, Workflow};
use crate::DutyProtocol;

impl<D: DutyProtocol> Workflow<D> {
    /// Counts the other operators that have signed each gas limit, among preferences that otherwise
    /// match `own`.
    pub(super) fn gas_limit_signers(
        &self,
        duty: Duty,
        own: ProposerPreferences,
    ) -> BTreeMap<u64, usize> {
        let mut signers = BTreeMap::new();
        let Some(active) = self.active_duties.get(&duty) else { return signers };

        for (share, sent) in active.collection.preferences_of_others(self.cluster.me.share()) {
            for other in sent {
                if are_gas_variants(own, other)
                    && active.collection.has_signed(&self.cluster, share, other)
                {
                    *signers.entry(other.target_gas_limit).or_default() += 1;
                }
            }
        }
        signers
    }

    /// Reports lasting differences ahead of the block, while the operators can still change their
    /// settings.
    pub(super) fn report_conflicts(&mut self, slot: Slot, out: &mut Vec<Output>) {
        let differences =
            self.preference_differences(Duty { slot, kind: DutyKind::ProposerPreferences });
        if let Some(preferences) = self.prerequisites.preferences.get_mut(&slot) {
            out.extend(
                preferences
                    .conflicts
                    .review(self.current_slot, differences)
                    .into_iter()
                    .map(Output::Report),
            );
        }
    }

    /// At the end of the duty, reports the differences that haven't been reported yet. Returns
    /// descriptions of all of them, which help to explain a failure.
    pub(super) fn finish_preferences_duty(
        &mut self,
        duty: Duty,
        out: &mut Vec<Output>,
    ) -> Vec<String> {
        if duty.kind != DutyKind::ProposerPreferences {
            return Vec::new();
        }
        let Some(preferences) = self.prerequisites.preferences.get(&duty.slot) else {
            return Vec::new();
        };

        // If the published preferences are for an outdated dependent root, the duty hasn't
        // succeeded. Reset its progress, so that the caller reports a failure.
        if preferences.published_for_current_root().is_none()
            && let Some(active) = self.active_duties.get_mut(&duty)
        {
            active.progress.combined_count = 0;
            active.progress.accepted_count = 0;
        }

        let mut reasons = Vec::new();
        for difference in self.preference_differences(duty) {
            if let DutyEvent::OtherPreferences { reason, .. } = &difference {
                reasons.push(reason.clone());
            }
            if !preferences.conflicts.has_reported(&difference) {
                out.push(Output::Report(difference));
            }
        }
        reasons
    }

    /// An event for each operator that has signed a different fee recipient, or none of our gas
    /// limits.
    fn preference_differences(&self, duty: Duty) -> Vec<DutyEvent> {
        let Some(active) = self.active_duties.get(&duty) else { return Vec::new() };
        if active.progress.is_reporting_done {
            return Vec::new();
        }
        let Some(preferences) = self.prerequisites.preferences.get(&duty.slot) else {
            return Vec::new();
        };
        let Some(own) = preferences.signed_by_us.last() else { return Vec::new() };
        let own_limits: Vec<_> =
            preferences.signed_by_us.iter().map(|signed| signed.target_gas_limit).collect();

        let mut reports = Vec::new();
        for (share, sent) in active.collection.preferences_of_others(self.cluster.me.share()) {
            let Some(other) = sent.last() else { continue };
            let shares_a_limit = sent.iter().any(|one| own_limits.contains(&one.target_gas_limit));
            let (what, theirs, ours) = if other.fee_recipient != own.fee_recipient {
                ("fee recipient", other.fee_recipient.to_string(), own.fee_recipient.to_string())
            } else if !shares_a_limit {
                ("gas limit", other.target_gas_limit.to_string(), own.target_gas_limit.to_string())
            } else {
                continue;
            };

            // Peers' signatures are stored unverified, so verify this one before we report it.
            if !active.collection.has_signed(&self.cluster, share, *other) {
                continue;
            }

            reports.push(DutyEvent::OtherPreferences {
                duty,
                operator: share.operator(),
                reason: format!(
                    "operator {} signed the {what} {theirs}, this one {ours}",
                    share.get()
                ),
                is_conflict: true,
                has_quorum: preferences.published_for_current_root().is_some(),
            });
        }
        reports
    }
}
