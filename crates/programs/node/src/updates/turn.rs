//! Works out whether it's this node's turn to install a new version.
//!
//! Only a few of a cluster's operators try a release first, and the rest follow later. That way, a
//! release that can't sign doesn't stop the validators.

use std::time::Duration;

use hearth_api::duty::{DutyRecord, Mark};
use hearth_home::clock;
use hearth_monitor::status::StatusQuery;
use hearth_runtime::Mailbox;
use hearth_status::{
    ClusterPresence, NodePresence, NodeProgram, OperatorPresence, OperatorSigning,
};
use hearth_text::text;
use hearth_types::{DutyKind, UnixMillis};
use hearth_update::{ClusterPrograms, OperatorProgram, UpdateTurn, Updater, Version};
use tokio::time::Instant;

use super::trial;

/// How often to recount the attestations of the operator who is trying a new version.
const RECOUNT_INTERVAL: Duration = Duration::from_secs(60);

/// Lists the versions of the other operators that run Hearth, for each cluster with duties.
pub(super) fn peer_versions(node: &NodePresence) -> Vec<ClusterPrograms> {
    node.own_active_clusters().map(cluster_programs).collect()
}

fn cluster_programs(cluster: &ClusterPresence) -> ClusterPrograms {
    ClusterPrograms {
        cluster: cluster.id.to_string(),
        operators: cluster.others().filter_map(operator_program).collect(),
        // How many operators the cluster can lose and still sign.
        spare: cluster.operators.len().saturating_sub(cluster.needed),
    }
}

/// Returns `None` unless the operator runs a known version of Hearth.
fn operator_program(operator: &OperatorPresence) -> Option<OperatorProgram> {
    let NodeProgram::Hearth { version: Some(version) } = &operator.program else { return None };
    let version = Version::parse(version.trim_start_matches('v')).ok()?;
    let signs = match operator.signing {
        OperatorSigning::Signs => Some(true),
        OperatorSigning::Idle => Some(false),
        OperatorSigning::Unconfirmed | OperatorSigning::Unreached => None,
    };
    Some(OperatorProgram { number: operator.number, version, signs })
}

/// Returns whether this node may install the new version now, or why it has to wait.
pub(super) fn current_turn(updater: &Updater, node: &NodePresence) -> UpdateTurn {
    updater.turn(&peer_versions(node), clock::now().get(), trial::duty_baseline(node).epoch_ms)
}

/// Counts how many attestations another operator has signed since it started trying a new version.
#[derive(Debug, Default)]
pub(super) struct PeerTrialProgress {
    /// When the attestations were last counted.
    counted_at: Option<Instant>,
    /// How many of the cluster's attestations that operator has signed.
    signed_attestations: usize,
    /// How many attestations the cluster has had since the operator started trying the version.
    total_attestations: usize,
}

impl PeerTrialProgress {
    /// Explains why this node is waiting: who is trying the new version, how it's going, and when
    /// this node will follow. Returns `None` if it's this node's turn.
    pub(super) async fn explain_wait(
        &mut self,
        updater: &Updater,
        node: &NodePresence,
        questions: &Mailbox<StatusQuery>,
    ) -> Option<String> {
        let (cluster, number, since_ms, from_ms) = match current_turn(updater, node) {
            UpdateTurn::Own => return None,
            // Other operators run the version, but none of them is signing.
            UpdateTurn::Untried => return Some(text!("update.turn.untried")),
            // An operator has rolled back from the version.
            UpdateTurn::GivenUp => return Some(text!("update.turn.givenUp")),
            UpdateTurn::Later { cluster, operator, since_ms, from_ms } => {
                (cluster, operator, since_ms, from_ms)
            }
        };
        let cluster = node.clusters.iter().find(|known| known.id.to_string() == cluster)?;

        if self.counted_at.is_none_or(|counted| counted.elapsed() >= RECOUNT_INTERVAL) {
            self.counted_at = Some(Instant::now());
            let duties = questions
                .request(|reply| StatusQuery::Duties(trial::latest_duties_request(), reply))
                .await;
            let duties = duties.map(|reply| reply.duties).unwrap_or_default();
            let is_trial_duty = |duty: &&DutyRecord| {
                duty.cluster == cluster.id
                    && duty.kind == DutyKind::Attester
                    && duty.due_ms >= since_ms
                    && duty.mark() != Mark::Waiting
            };
            let trial_duties: Vec<_> = duties.iter().filter(is_trial_duty).collect();
            self.total_attestations = trial_duties.len();
            self.signed_attestations =
                trial_duties.iter().filter(|duty| duty.signers.contains(&number)).count();
        }

        let time = |at_ms| clock::format_time_of_day(UnixMillis::new(at_ms), clock::now());
        let name = &cluster.operator(number)?.leading_name;
        let since = time(since_ms);
        let from = time(from_ms);
        if self.total_attestations == 0 && cluster.trial.is_some() {
            return Some(text!("update.turn.idle", name, since, from));
        }
        Some(text!(
            "update.turn.later",
            name,
            since,
            done = self.signed_attestations,
            all = self.total_attestations,
            from
        ))
    }
}
