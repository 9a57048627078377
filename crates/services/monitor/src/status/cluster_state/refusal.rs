//! Explains to the user why this node isn't signing for a cluster. If there are several reasons, it
//! picks the most important.
//!
//! Most reasons come from [`SigningReadiness`], which says what slashing protection is waiting for.
//! This module only describes that decision, and has no effect on signing.

use hearth_api::feature::Feature;
use hearth_api::view::ClusterStage;
use hearth_slashing::{HistoryGap, SigningReadiness};
use hearth_text::{listed, text};
use hearth_types::{ChainSpec, Epoch, MINUTE_MS, UnixMillis};

use super::{ClusterState, PlannedStart, SigningObstacle};

/// The checks after each start normally take a moment. They're only shown once they take longer
/// than this.
const GRACE_MS: u64 = 20_000;
/// How much longer a planned pause can take, because a node may restart shortly before the epoch in
/// which its old key shares stop signing.
const EARLY_RESTART_MS: u64 = 30_000;

impl ClusterState {
    /// Returns the reason why this node isn't signing, if there is one. While the cluster has no
    /// duties, only a duplicate node or a low battery is reported.
    pub(in crate::status) fn refusal_reason(
        &self,
        stage: ClusterStage,
        spec: Option<&ChainSpec>,
        now: UnixMillis,
    ) -> Option<String> {
        if let Some(reason) = &self.duplicate {
            return Some(reason.clone());
        }
        if let Some(error) = self.obstacles.get(&SigningObstacle::Battery) {
            return Some(SigningObstacle::Battery.describe(error));
        }
        if stage != ClusterStage::Active {
            return None;
        }
        if let Some(spec) = spec
            && !self.has_duties(spec, now)
        {
            return Some(match spec.has_duties_in(super::wait::epoch_at(spec, now)) {
                false => text!("refuses.unknownFork"),
                true if self.is_committee() => text!("refuses.ssvAfterIzar"),
                true => text!("refuses.noSplit"),
            });
        }
        if let Some((obstacle, error)) = self.obstacles.first_key_value() {
            return Some(obstacle.describe(error));
        }

        let minutes_until_end_of = |last: Epoch| {
            let from = spec?.slot_start(spec?.first_slot(last.next()));
            Some(from.millis_since(now).div_ceil(MINUTE_MS).max(1))
        };
        match self.readiness? {
            // A switch to new key shares is overdue, because some operators still use their old
            // ones.
            (SigningReadiness::Waiting { gap: HistoryGap::Renewed, .. }, _)
                if !self.awaited_operators.is_empty() && !self.pauses_as_planned(now) =>
            {
                let operators: Vec<String> =
                    self.awaited_operators.iter().map(u8::to_string).collect();
                Some(text!("refuses.awaited", operators = listed(&operators)))
            }
            (SigningReadiness::Waiting { gap, last }, _) => Some(text!(
                "refuses.historyGap",
                gap = self.describe_gap(gap),
                minutes = minutes_until_end_of(last)?
            )),
            (SigningReadiness::Halted { .. }, _) => Some(text!("refuses.slashed")),
            // The doppelganger alert names the validators, and the node itself is fine.
            (SigningReadiness::Watching { attested: true }, _) if self.is_committee() => None,
            (SigningReadiness::Watching { attested: true }, _) => Some(text!("refuses.attested")),
            (SigningReadiness::SourceBehind, _) => Some(text!("refuses.sourceBehind")),
            (SigningReadiness::SourceUnconfirmed, _)
                if !self.features.contains(&Feature::PeerChecks) =>
            {
                Some(text!("refuses.sourceInCommittee"))
            }
            (SigningReadiness::SourceUnconfirmed, _) => Some(text!("refuses.source")),
            // So many operators reject this node that the rest can't sign. This ranks below the
            // reasons above, because a new operator should see those until the others accept its
            // node.
            _ if self.rejecting.len() > self.spare_operators => Some(text!("refuses.rejected")),
            // These two checks take a moment after every start, so they get a grace period.
            (SigningReadiness::Asking { heard, needed, last }, since)
                if now.millis_since(since) > GRACE_MS =>
            {
                Some(text!(
                    "refuses.checking",
                    heard,
                    needed,
                    minutes = minutes_until_end_of(last)?
                ))
            }
            (SigningReadiness::Watching { .. }, since) if now.millis_since(since) > GRACE_MS => {
                Some(match &self.watch_failure {
                    Some(error) => text!("refuses.watchFailed", error),
                    None => text!("refuses.watching"),
                })
            }
            _ => {
                let minutes = self.splits.sits_out_until?.millis_since(now).div_ceil(MINUTE_MS);
                Some(text!("refuses.historyGap", gap = text!("historyGap.leaves"), minutes))
            }
        }
    }

    /// Whether the only reason for not signing is the operators' switch to new key shares, and the
    /// switch is on schedule.
    pub(in crate::status) fn pauses_as_planned(&self, now: UnixMillis) -> bool {
        let is_switching = matches!(
            self.readiness,
            Some((SigningReadiness::Waiting { gap: HistoryGap::Renewed, .. }, _))
        );
        // The planned start must still be ahead. If it's further off than the longest planned
        // pause, a clock is or was wrong.
        let is_in_time = |PlannedStart { at, longest_ms }| {
            (1..=longest_ms).contains(&at.saturating_add(EARLY_RESTART_MS).millis_since(now))
        };
        is_switching
            && self.is_only_held_by_signing_gate()
            && self.planned_start.is_some_and(is_in_time)
    }
}
