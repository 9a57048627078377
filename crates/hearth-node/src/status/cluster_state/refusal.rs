//! Reason why this node does not sign for a cluster.

use std::time::Duration;

use hearth_api::deposit::ChainCheck;
use hearth_api::view::{ClusterStage, ClusterView};
use hearth_cluster::LONGEST_SWITCH_MS;
use hearth_slashing::{HistoryGap, SigningReadiness};
use hearth_text::{listed, text};
use hearth_types::{ChainSpec, Epoch, UnixMillis};
use tokio::time::Instant;

use super::{ClusterState, SigningObstacle};

/// Time of the startup check before the view shows that the node waits for its peers.
const GRACE_MS: u64 = 20_000;
/// Time by which a planned pause can take longer, because a node can restart shortly before the epoch in which its
/// old key shares stop.
const EARLY_RESTART_MS: u64 = 30_000;
/// Longest usual time until a working beacon node reports the state of the validators.
const FIRST_REPORT: Duration = Duration::from_secs(600);

impl ClusterState {
    /// Reason for not signing, if any. Before the cluster has duties, only a duplicate instance and an empty
    /// battery count.
    pub(in crate::status) fn refuses(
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
        if let Some((obstacle, error)) = self.obstacles.first_key_value() {
            return Some(obstacle.describe(error));
        }
        let minutes = |last: Epoch| {
            let from = spec?.slot_start(spec?.first_slot(last.next()));
            Some(from.millis_since(now).div_ceil(60_000).max(1))
        };
        match self.readiness? {
            (SigningReadiness::Waiting { gap: HistoryGap::Renewed, .. }, _)
                if !self.awaited_operators.is_empty() && !self.pauses_as_planned(now) =>
            {
                let operators: Vec<String> = self.awaited_operators.iter().map(u8::to_string).collect();
                Some(text!("refuses.awaited", operators = listed(&operators)))
            }
            (SigningReadiness::Waiting { gap, last }, _) => {
                Some(text!("refuses.historyGap", gap, minutes = minutes(last)?))
            }
            (SigningReadiness::Halted { .. }, _) => Some(text!("refuses.slashed")),
            (SigningReadiness::Watching { attested: true }, _) => Some(text!("refuses.attested")),
            (SigningReadiness::SourceUnconfirmed, _) => Some(text!("refuses.source")),
            // After the first reason, which a new operator sees until the others accept its node.
            _ if self.rejecting.len() > self.dispensable => Some(text!("refuses.rejected")),
            // The check takes a moment after each start.
            (SigningReadiness::Asking { heard, needed, last }, since) if now.millis_since(since) > GRACE_MS => {
                Some(text!("refuses.checking", heard, needed, minutes = minutes(last)?))
            }
            (SigningReadiness::Watching { .. }, since) if now.millis_since(since) > GRACE_MS => {
                Some(text!("refuses.watching"))
            }
            _ => None,
        }
    }

    /// Reason for not signing if the beacon nodes work, but do not report the state of the validators. Without it,
    /// this node knows no duties. Needed at each update. `own_chain`: state of the beacon nodes.
    pub(in crate::status) fn unread_validators(
        &mut self,
        cluster: &ClusterView,
        own_chain: ChainCheck,
    ) -> Option<String> {
        if cluster.stage != ClusterStage::Unknown || own_chain != ChainCheck::Following {
            self.unread_since = None;
            return None;
        }
        let is_late = self.unread_since.get_or_insert_with(Instant::now).elapsed() >= FIRST_REPORT;
        let error = self.duties_error.as_ref().filter(|_| is_late)?;
        Some(text!("refuses.validators", error))
    }

    /// Whether this node signs nothing only because the operators switch to new key shares, and not for longer than
    /// planned.
    pub(in crate::status) fn pauses_as_planned(&self, now: UnixMillis) -> bool {
        let is_switching =
            matches!(self.readiness, Some((SigningReadiness::Waiting { gap: HistoryGap::Renewed, .. }, _)));
        let is_only_reason = self.duplicate.is_none() && self.obstacles.is_empty();
        let end = self.planned_start.map(|start| start.saturating_add(EARLY_RESTART_MS));
        let left_ms = end.map_or(0, |end| end.millis_since(now));
        is_switching && is_only_reason && (1..=LONGEST_SWITCH_MS).contains(&left_ms)
    }
}
