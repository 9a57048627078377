//! Turn of this node to use a new version, after few of the other operators have tried it.

use std::time::Duration;

use hearth_api::duty::{DutyRecord, Mark};
use hearth_api::view::{ClusterStage, ClusterView, NodeView, OperatorState, OperatorStatus};
use hearth_home::clock;
use hearth_monitor::status::Question;
use hearth_runtime::Mailbox;
use hearth_text::text;
use hearth_types::{DutyKind, UnixMillis};
use hearth_update::{ClusterPrograms, OperatorProgram, UpdateTurn, Updater, Version};
use tokio::time::Instant;

use super::trial;

/// Time between two counts of duties.
const COUNT_AGAIN: Duration = Duration::from_secs(60);

/// Versions of the other operators that run Hearth, in clusters with duties.
pub(super) fn programs(view: &NodeView) -> Vec<ClusterPrograms> {
    let program = |seat: &OperatorStatus| {
        let version =
            seat.version.as_deref().filter(|_| !seat.me && seat.client.as_deref() == Some("hearth"))?;
        let version = Version::parse(version.trim_start_matches('v')).ok()?;
        let is_known = seat.signs() || seat.state == OperatorState::NotSigning;
        Some(OperatorProgram { number: seat.number, version, signs: is_known.then_some(seat.signs()) })
    };
    let active = view.own_clusters().filter(|cluster| cluster.stage == ClusterStage::Active);
    let of_cluster = |cluster: &ClusterView| ClusterPrograms {
        cluster: cluster.id.to_string(),
        operators: cluster.seats.iter().filter_map(program).collect(),
        spare: cluster.seats.len().saturating_sub(usize::from(cluster.needed)),
    };
    active.map(of_cluster).collect()
}

/// Whether it is this node's turn.
pub(super) fn of(updater: &Updater, view: &NodeView) -> UpdateTurn {
    updater.turn(&programs(view), clock::now().get(), trial::before(view).epoch_ms)
}

/// Duties of the operator that tries a new version.
#[derive(Debug, Default)]
pub(super) struct TriedByOthers {
    counted: Option<Instant>,
    done: usize,
    all: usize,
}

impl TriedByOthers {
    /// Operator that tries the new version, and the time at which this node follows. `None`: it is its turn.
    pub(super) async fn sentence(
        &mut self,
        updater: &Updater,
        view: &NodeView,
        questions: &Mailbox<Question>,
    ) -> Option<String> {
        let (cluster, number, since_ms, from_ms) = match of(updater, view) {
            UpdateTurn::Own => return None,
            UpdateTurn::Untried => return Some(text!("update.turn.untried")),
            UpdateTurn::GivenUp => return Some(text!("update.turn.givenUp")),
            UpdateTurn::Later { cluster, operator, since_ms, from_ms } => {
                (cluster, operator, since_ms, from_ms)
            }
        };
        let cluster = view.clusters.iter().find(|known| known.id.to_string() == cluster)?;
        if self.counted.is_none_or(|counted| counted.elapsed() >= COUNT_AGAIN) {
            self.counted = Some(Instant::now());
            let duties = questions.request(|reply| Question::Duties(trial::request(), reply)).await;
            let duties = duties.map(|reply| reply.duties).unwrap_or_default();
            let during = |duty: &&DutyRecord| {
                duty.cluster == cluster.id
                    && duty.kind == DutyKind::Attester
                    && duty.due_ms >= since_ms
                    && duty.mark() != Mark::Waiting
            };
            let during: Vec<_> = duties.iter().filter(during).collect();
            self.all = during.len();
            self.done = during.iter().filter(|duty| duty.signers.contains(&number)).count();
        }
        let seat = cluster.seats.iter().find(|seat| seat.number == number)?;
        let time = |at_ms| clock::time_of_day(UnixMillis::new(at_ms), clock::now());
        let name = seat.called_first();
        let since = time(since_ms);
        let from = time(from_ms);
        Some(text!("update.turn.later", name, since, done = self.done, all = self.all, from))
    }
}
