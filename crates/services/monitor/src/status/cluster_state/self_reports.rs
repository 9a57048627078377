//! Maintains the operators' *self-reports*, in which a node says why it isn't signing. This module
//! builds this node's report, which is also sent to its peers.

use hearth_api::beacons::BeaconView;
use hearth_api::clients::{ClientLayer, ClientView, ClientsStage, ClientsView};
use hearth_api::deposit::ChainCheck;
use hearth_api::self_report::{IdleReason, SelfReport};
use hearth_api::view::ClusterView;
use hearth_home::clock;
use hearth_slashing::SigningReadiness;
use hearth_status::{describe_self_report, withholds_signatures};
use hearth_types::{ChainSpec, UnixMillis};

use super::ClusterState;
use super::splits::report_from_trial;

/// The estimated end of a sync is rounded up to a multiple of this.
const ESTIMATE_MS: u64 = 600_000;

impl ClusterState {
    /// Adds this node's report to the view, drops the reports of disconnected peers, and writes the
    /// text for each remaining report.
    pub(in crate::status) fn show_self_reports(
        &mut self,
        cluster: &mut ClusterView,
        beacons: &[BeaconView],
        clients: Option<&ClientsView>,
        spec: Option<&ChainSpec>,
        now: UnixMillis,
    ) {
        let chain = ChainCheck::from_beacon_states(beacons.iter().map(|beacon| beacon.state));
        // The first reason that applies is reported.
        let own = chain_report(chain, clients, now)
            .or_else(|| drill_report(cluster, beacons))
            .or_else(|| self.wait_report(cluster))
            .or_else(|| cluster.refuses.is_some().then(|| self.refusal_report(spec, now)));

        let local = |at_ms| clock::format_time_of_day(UnixMillis::new(at_ms), now);
        let trial = cluster.trial_after_izar().cloned();
        let from_trial = &mut self.splits.reported_by_trial;
        for seat in &mut cluster.seats {
            let is_connected = seat.me || seat.connected == Some(true);
            let was_from_trial = from_trial.remove(&seat.number);
            let mut report = match seat.self_report.take() {
                _ if seat.me => own.clone(),
                received if is_connected && !was_from_trial => received,
                _ => None,
            };

            if report.is_none() && is_connected {
                report = report_from_trial(trial.as_ref(), seat.number, now);
                if report.is_some() {
                    from_trial.insert(seat.number);
                }
            }
            seat.self_report = report.map(|report| describe_self_report(&report, now.get(), local));
        }
    }

    /// The report during a planned wait. It has the same end time that the user is shown.
    fn wait_report(&self, cluster: &ClusterView) -> Option<SelfReport> {
        let (Some(wait), Some(_)) = (self.wait, &cluster.pause) else { return None };
        Some(SelfReport {
            until_ms: Some(wait.until.get()),
            ..IdleReason::SlashingProtection.into()
        })
    }

    /// The report while slashing protection, a fault or an unsupported fork keeps this node from
    /// signing.
    pub(super) fn refusal_report(&self, spec: Option<&ChainSpec>, now: UnixMillis) -> SelfReport {
        let has_forked = spec.is_some_and(|spec| !self.has_duties(spec, now));
        let has_fault = has_forked || self.duplicate.is_some() || !self.obstacles.is_empty();
        let readiness = if has_fault { None } else { self.readiness };
        match readiness.map(|(readiness, _)| readiness) {
            Some(
                SigningReadiness::Waiting { last, .. } | SigningReadiness::Asking { last, .. },
            ) => SelfReport {
                until_ms: spec.map(|spec| spec.slot_start(spec.first_slot(last.next())).get()),
                ..IdleReason::SlashingProtection.into()
            },
            Some(SigningReadiness::SourceBehind | SigningReadiness::SourceUnconfirmed) => {
                IdleReason::SlashingProtection.into()
            }
            Some(SigningReadiness::Watching { .. }) => IdleReason::OtherProgram.into(),
            Some(SigningReadiness::Ready) if self.splits.sits_out_until.is_some() => SelfReport {
                until_ms: self.splits.sits_out_until.map(UnixMillis::get),
                ..IdleReason::SlashingProtection.into()
            },
            _ => IdleReason::Fault.into(),
        }
    }
}

/// The report while this node isn't following the chain. `clients` are the Ethereum clients that
/// Hearth manages, if any.
fn chain_report(
    chain: ChainCheck,
    clients: Option<&ClientsView>,
    now: UnixMillis,
) -> Option<SelfReport> {
    let reason = IdleReason::from_chain_check(chain)?;
    let estimated_end =
        |left_ms| now.saturating_add(left_ms).get().checked_next_multiple_of(ESTIMATE_MS);
    let is_execution_client_down =
        |client: &ClientView| client.layer == ClientLayer::Execution && client.peers.is_none();

    Some(match clients {
        Some(ClientsView { stage: ClientsStage::CatchingUp, clients, .. })
            if reason == IdleReason::ExecutionClient
                && clients.iter().any(is_execution_client_down) =>
        {
            reason.into()
        }
        Some(ClientsView { stage: ClientsStage::CatchingUp, percent, left_ms, .. }) => SelfReport {
            percent: *percent,
            until_ms: left_ms.and_then(estimated_end),
            ..IdleReason::Syncing.into()
        },
        Some(ClientsView { stage: ClientsStage::Download | ClientsStage::Checkpoint, .. }) => {
            IdleReason::Syncing.into()
        }
        _ => reason.into(),
    })
}

/// The report while this node withholds its signatures for a drill, which is a deliberate failure
/// test.
fn drill_report(cluster: &ClusterView, beacons: &[BeaconView]) -> Option<SelfReport> {
    let me = cluster.seats.iter().find(|seat| seat.me)?;
    let mut drills = cluster.absences.drills.iter();
    drills.any(|drill| withholds_signatures(drill, me, beacons)).then(|| IdleReason::Drill.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn syncing_clients_report_their_progress_unless_another_beacon_node_works() {
        let clients = ClientsView {
            stage: ClientsStage::CatchingUp,
            percent: Some(43),
            left_ms: Some(700_000),
            ..ClientsView::default()
        };
        let report = |chain| chain_report(chain, Some(&clients), UnixMillis::new(1));
        let expected = SelfReport {
            percent: Some(43),
            until_ms: Some(1_200_000),
            ..IdleReason::Syncing.into()
        };
        assert_eq!(report(ChainCheck::NoBeaconNode), Some(expected));
        assert_eq!(report(ChainCheck::Following), None);
    }

    #[test]
    fn execution_client_that_does_not_answer_is_not_called_syncing() {
        for (peers, expected) in
            [(None, IdleReason::ExecutionClient), (Some(3), IdleReason::Syncing)]
        {
            let geth = serde_json::json!({
                "name": "Geth", "layer": "execution", "running": true, "peers": peers, "alternatives": [],
                "added_options": [], "dropped_options": [],
            });
            let clients = vec![serde_json::from_value(geth).unwrap()];
            let clients =
                ClientsView { stage: ClientsStage::CatchingUp, clients, ..ClientsView::default() };
            let report = chain_report(ChainCheck::NoExecution, Some(&clients), UnixMillis::new(1));
            assert_eq!(report, Some(expected.into()));
        }
    }
}
