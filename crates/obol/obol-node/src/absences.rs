//! Coordinates planned downtime, so that the operators go offline one at a time.
//!
//! An *absence* is downtime of whole epochs: for a restart, an update, a drill (a test of the
//! cluster), or a period that the node's owner has announced. A node requests one, and the other
//! nodes permit it automatically. Requests and permissions travel as *notes*, which are signed
//! statements to the cluster.
//!
//! Each cluster has a task with an [`AbsencePlanner`], which has the rules. The task tells the
//! planner what the node's status (the *view*) shows, and sends the notes that the planner returns.
//! Restarts, updates and drills wait for their turn. Duties never wait.
//!
//! An operator *abstains* if its owner has turned this coordination off. It then sends no such
//! notes, and restarts follow the rules for clusters with clients other than Hearth.

mod drill;
mod drill_obstacles;
mod drill_results;
mod show;
mod situation;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use hearth_api::absence::{AbsenceReason as NodeReason, AbsencesView};
use hearth_api::drill::{DrillChoice, DrillReply};
use hearth_api::error::UiError;
use hearth_api::publish::Watcher;
use hearth_api::view::{ClusterStage, NodeView};
use hearth_beacon::BeaconNodes;
use hearth_history::DutyHistory;
use hearth_home::clock;
use hearth_monitor::absences::ClusterAbsences;
use hearth_monitor::metrics::Metrics;
use hearth_monitor::status::{ClusterStatusSender, ViewPart};
use hearth_obol::absence::{
    AbsencePlanner, AbsenceProgress, AbsenceReason, AbsenceRequest, AbsenceStage, Output,
};
use hearth_obol::wire::absence_note::permission_note;
use hearth_runtime::Mailbox;
use hearth_status::ClusterPresence;
use hearth_status::RESTART_MS;
use hearth_text::text;
use hearth_types::{ChainSpec, LockHash, OperatorIndex, UnixMillis};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep};

use crate::peer_protocols::{OperatorNotes, PeerProtocolsHandle};
use crate::task_result::TaskResult;
use crate::trial_log::TrialLog;
use drill::OwnDrill;
use situation::ClusterSituation;

/// Longest time between two checks of the cluster.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How long to wait after a start for the other operators' notes, before acting. They include our
/// own earlier permissions, so a node that has lost those doesn't permit two overlapping absences.
const STARTUP_SETTLING_TIME: Duration = Duration::from_secs(60);
const ORDER_QUEUE_CAPACITY: usize = 16;

/// A command for a cluster's [`AbsenceTask`].
enum AbsenceOrder {
    /// Request an absence for a restart.
    Request(AbsenceReason),
    /// Withdraw the request that has this reason.
    Cancel(AbsenceReason),
    /// Announce an absence until this time, or with `None`, that the operator is back.
    Announce(Option<UnixMillis>),
    /// Show or change live drills.
    Drill(DrillChoice, oneshot::Sender<Result<DrillReply, UiError>>),
    /// Return the periods of live drills, in milliseconds since 1970.
    DrillTimes(oneshot::Sender<Vec<Range<u64>>>),
}

/// The state of this operator's own request for an absence.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
struct Progress {
    /// Why we have requested an absence, or `None` if we haven't.
    reason: Option<AbsenceReason>,
    /// The end of the absence, once it has begun and enough operators agree.
    until: Option<UnixMillis>,
    /// Whether the owner has turned the coordination off.
    abstains: bool,
}

/// Sends commands to a cluster's [`AbsenceTask`]. Cheap to clone.
#[derive(Clone)]
pub struct AbsenceHandle {
    orders: Mailbox<AbsenceOrder>,
    progress: watch::Receiver<Progress>,
}

impl AbsenceHandle {
    /// Shows or changes live drills.
    pub async fn drill(&self, choice: DrillChoice) -> Result<DrillReply, UiError> {
        self.orders.request(|reply| AbsenceOrder::Drill(choice, reply)).await?
    }

    /// Returns the periods of live drills, in which an operator deliberately didn't sign. They're
    /// in milliseconds since 1970.
    pub async fn drill_times(&self) -> Result<Vec<Range<u64>>, UiError> {
        self.orders.request(AbsenceOrder::DrillTimes).await
    }
}

impl ClusterAbsences for AbsenceHandle {
    /// Requests an absence if there is no request yet, and returns whether we have been granted one
    /// that leaves enough time for a restart.
    fn may_restart(&self, reason: NodeReason, now: UnixMillis) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            let progress = *self.progress.borrow();
            if progress.reason.is_none() {
                // This only fails if the node is stopping.
                let _stopping =
                    self.orders.send(AbsenceOrder::Request(reason_in_note(reason))).await;
            }

            let has_time =
                progress.until.is_some_and(|until| now.saturating_add(RESTART_MS) <= until);
            has_time && progress.reason != Some(AbsenceReason::Drill)
        })
    }

    fn cancel(&self, reason: NodeReason) -> BoxFuture<'_, ()> {
        let reason = reason_in_note(reason);
        Box::pin(async move {
            let progress = *self.progress.borrow();
            if progress.reason == Some(reason) {
                let _stopping = self.orders.send(AbsenceOrder::Cancel(reason)).await;
            }
        })
    }

    fn abstains(&self) -> bool {
        self.progress.borrow().abstains
    }

    fn announce(&self, until: Option<UnixMillis>) -> BoxFuture<'_, Result<(), UiError>> {
        Box::pin(async move {
            let progress = *self.progress.borrow();
            if progress.reason == Some(AbsenceReason::Drill) {
                return Err(UiError::value_refused(text!("away.drill")));
            }
            self.orders.send(AbsenceOrder::Announce(until)).await
        })
    }
}

/// Converts a reason from the node API's type to the one that notes use.
const fn reason_in_note(reason: NodeReason) -> AbsenceReason {
    match reason {
        NodeReason::Restart => AbsenceReason::Restart,
        NodeReason::Update => AbsenceReason::Update,
        NodeReason::Announced => AbsenceReason::Announced,
        NodeReason::Drill => AbsenceReason::Drill,
    }
}

/// The parts of a running cluster that its [`AbsenceTask`] uses.
pub(crate) struct CoordinatedCluster {
    pub(crate) id: LockHash,
    pub(crate) me: OperatorIndex,
    pub(crate) operators: u8,
    /// How many operators must be online for the cluster to sign.
    pub(crate) needed: u8,
    pub(crate) spec: Arc<ChainSpec>,
    pub(crate) beacon: Arc<BeaconNodes>,
    /// The cluster's event loop, which carries out drills.
    pub(crate) driver: mpsc::Sender<TaskResult>,
    /// Signs and sends notes.
    pub(crate) peers: PeerProtocolsHandle,
    pub(crate) notes: watch::Receiver<OperatorNotes>,
    pub(crate) view: Watcher,
    /// The record of past duties, or `None` if it couldn't be opened.
    pub(crate) history: Option<DutyHistory>,
    pub(crate) events: ClusterStatusSender,
    pub(crate) metrics: Metrics,
}

/// Task that coordinates the absences of a cluster.
pub(crate) struct AbsenceTask {
    cluster: CoordinatedCluster,
    planner: AbsencePlanner,
    drill: OwnDrill,
    trials: TrialLog,
    orders: mpsc::Receiver<AbsenceOrder>,
    progress: watch::Sender<Progress>,
    /// When the [`STARTUP_SETTLING_TIME`] is over.
    settled_at: Instant,
    /// What we last sent to the status.
    shown: AbsencesView,
}

impl AbsenceTask {
    pub(crate) fn new(cluster: CoordinatedCluster) -> (Self, AbsenceHandle) {
        let (orders, received) = Mailbox::new(ORDER_QUEUE_CAPACITY);
        let progress = watch::Sender::new(Progress::default());
        let handle = AbsenceHandle { orders, progress: progress.subscribe() };
        let epoch_ms = cluster.spec.slot_ms().saturating_mul(cluster.spec.slots_per_epoch());
        let planner = AbsencePlanner::new(cluster.me, cluster.operators, cluster.needed, epoch_ms);
        let task = Self {
            trials: TrialLog::new(cluster.spec.genesis_time, epoch_ms),
            cluster,
            planner,
            drill: OwnDrill::default(),
            orders: received,
            progress,
            settled_at: Instant::now() + STARTUP_SETTLING_TIME,
            shown: AbsencesView::default(),
        };
        (task, handle)
    }

    /// Runs until it is dropped.
    pub(crate) async fn run(&mut self) {
        loop {
            self.poll().await;
            tokio::select! {
                () = sleep(POLL_INTERVAL) => {}
                Ok(()) = self.cluster.notes.changed() => {}
                () = self.drill.progressed() => {}
                Some(order) = self.orders.recv() => self.handle(order).await,
            }
        }
    }

    async fn handle(&mut self, order: AbsenceOrder) {
        match order {
            AbsenceOrder::Request(reason) => {
                // A restart must not replace another request, such as an announced absence or a
                // drill.
                let is_free = self.planner.requested().is_none_or(|current| current == reason);
                if is_free && self.progress.borrow().reason.is_none() {
                    self.planner.request(AbsenceRequest { reason, last: None });
                }
            }
            AbsenceOrder::Cancel(reason) => {
                if self.planner.requested() == Some(reason) {
                    self.planner.cancel();
                }
            }
            AbsenceOrder::Announce(Some(until)) => {
                let slot = self.cluster.spec.slot_at(until).unwrap_or_default();
                let last = Some(self.cluster.spec.epoch_of(slot));
                // The new end replaces that of an earlier absence.
                self.planner.cancel();
                self.planner.request(AbsenceRequest { reason: AbsenceReason::Announced, last });
            }
            AbsenceOrder::Announce(None) => self.planner.cancel(),
            AbsenceOrder::Drill(choice, reply) => {
                let answer = self.handle_drill_choice(choice).await;
                let _ = reply.send(answer);
            }
            AbsenceOrder::DrillTimes(reply) => {
                let notes = self.cluster.notes.borrow().clone();
                let _ = reply.send(self.drill_times(&notes));
            }
        }
    }

    /// Updates the planner with the latest notes and status, sends the requests and permissions
    /// that follow, and shows the result.
    async fn poll(&mut self) {
        let view = self.cluster.view.current();
        let node: &NodeView = &view;
        let Some(status) = node.clusters.iter().find(|cluster| cluster.id == self.cluster.id)
        else {
            return;
        };
        let cluster = &ClusterPresence::from_view(status);

        let notes = self.cluster.notes.borrow_and_update().clone();
        let spec = &self.cluster.spec;
        let Some(situation) = ClusterSituation::new(cluster, &notes.partners, spec, clock::now())
        else {
            return;
        };

        self.record_trial(cluster).await;
        self.planner.receive(&notes.absences);
        if notes.abstains != self.planner.abstains() {
            self.planner.set_abstains(notes.abstains);
            if notes.abstains {
                self.leave_agreements(&situation).await;
            }
        }

        let is_settled = Instant::now() >= self.settled_at;
        if is_settled && cluster.stage == ClusterStage::Active {
            self.advance_drill(node, status, &notes, &situation).await;
            let outputs = self.planner.step(&situation.to_rules_input(rand::random()));
            if !notes.abstains {
                for output in outputs {
                    self.publish(output, situation.now).await;
                }
                self.report_drills(&notes, situation.now).await;
            }
        }

        self.show(cluster, &situation, is_settled);
    }

    /// Turns one of the planner's outputs into a note, and sends it to the other operators.
    async fn publish(&self, output: Output, now: UnixMillis) {
        let note = match output {
            Output::Publish(absence) => absence.note(now),
            Output::Permit(absence) => permission_note(absence, now),
        };
        // Fails only if the cluster is stopping.
        let _stopping = self.cluster.peers.write_note(note).await;
    }

    /// Works out the state of our own request, for [`AbsenceHandle`] to read.
    fn current_progress(
        &self,
        cluster: &ClusterPresence,
        situation: &ClusterSituation,
        turn: AbsenceProgress,
    ) -> Progress {
        let requested = self.planner.requested();
        let own = self
            .planner
            .own_absence(situation.epoch)
            .filter(|own| own.note.stage == AbsenceStage::Open);
        let end = own.map(|own| show::start_of(own.note.last.next(), &self.cluster.spec));

        // An announced absence begins automatically in its first epoch, if enough operators agree.
        let has_begun = own.is_some_and(|own| {
            own.note.reason == AbsenceReason::Announced
                && own.note.first <= situation.epoch
                && own.is_agreed(self.cluster.needed)
        });
        let abstains = self.planner.abstains();
        if has_begun {
            return Progress { reason: Some(AbsenceReason::Announced), until: end, abstains };
        }

        // Without duties, an absence needs no agreement.
        let is_granted = turn == AbsenceProgress::Granted
            || matches!(cluster.stage, ClusterStage::Queued | ClusterStage::Exited);
        // An absence that needed no agreement has no end.
        let until = end.unwrap_or(UnixMillis::new(u64::MAX));
        Progress {
            reason: requested,
            until: (requested.is_some() && is_granted).then_some(until),
            abstains,
        }
    }

    /// Publishes the current state to the handles, the metrics and the status.
    fn show(&mut self, cluster: &ClusterPresence, situation: &ClusterSituation, is_settled: bool) {
        // A request counts as waiting until the other operators' notes have had time to arrive. The
        // 0 takes the place of randomness, which this query doesn't use.
        let turn = match self.planner.progress(&situation.to_rules_input(0)) {
            turn if is_settled || turn == AbsenceProgress::Idle => turn,
            _ => AbsenceProgress::Waiting(situation.now),
        };
        let progress = self.current_progress(cluster, situation, turn);
        self.progress.send_replace(progress);

        let spec: &ChainSpec = &self.cluster.spec;
        let needed: u8 = self.cluster.needed;
        let requested = self.planner.requested();
        let shown = AbsencesView {
            current: show::current(self.planner.board(), needed, spec, situation.epoch),
            request: requested
                .and_then(|reason| show::request(reason, (turn, needed), (spec, situation.now))),
            drills: self.drills(cluster, situation),
            ..AbsencesView::default()
        };

        self.cluster.metrics.set_absences(&shown, situation.now.get());
        if shown != self.shown {
            self.cluster.events.show(ViewPart::Absences(Box::new(shown.clone())));
            self.shown = shown;
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_monitor::absences::{NodeAbsences, turned_off};

    use super::*;

    #[tokio::test]
    async fn node_restarts_only_in_an_absence_that_lasts_long_enough() {
        use AbsenceReason::{Announced, Drill, Restart, Update};
        let (orders, mut received) = Mailbox::new(1);
        let progress = watch::Sender::new(Progress::default());
        let handle = AbsenceHandle { orders, progress: progress.subscribe() };
        let now = UnixMillis::new(1_000);
        assert!(!handle.may_restart(NodeReason::Restart, now).await);
        assert!(matches!(received.try_recv(), Ok(AbsenceOrder::Request(Restart))));
        for (reason, left_ms, expected) in [
            (Restart, None, false),
            (Restart, Some(RESTART_MS), true),
            (Restart, Some(RESTART_MS - 1), false),
            (Update, Some(RESTART_MS), true),
            (Announced, Some(RESTART_MS), true),
            (Drill, Some(RESTART_MS), false),
        ] {
            let until = left_ms.map(|left_ms| now.saturating_add(left_ms));
            progress.send_replace(Progress { reason: Some(reason), until, abstains: false });
            assert_eq!(
                handle.may_restart(NodeReason::Restart, now).await,
                expected,
                "{reason:?} {left_ms:?}"
            );
            assert!(received.try_recv().is_err(), "it has asked before");
        }
    }

    #[tokio::test]
    async fn absence_is_announced_only_while_the_agreements_are_on() {
        let (orders, mut received) = Mailbox::new(1);
        let progress = watch::Sender::new(Progress { abstains: true, ..Progress::default() });
        let absences = NodeAbsences::default();
        absences.add(
            LockHash::new([1; 32]),
            Arc::new(AbsenceHandle { orders, progress: progress.subscribe() }),
        );
        let until = Some(clock::now().saturating_add(3_600_000).get());
        assert_eq!(absences.announce(until).await, Err(turned_off()));
        assert!(received.try_recv().is_err());
        progress.send_replace(Progress::default());
        assert!(absences.announce(until).await.is_ok());
        assert!(matches!(received.try_recv(), Ok(AbsenceOrder::Announce(Some(_)))));
    }
}
