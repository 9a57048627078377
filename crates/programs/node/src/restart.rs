//! Restarts the node when its owner asks, either immediately or at a good time.
//!
//! At a good time, the restart won't disturb a duty or a key ceremony, and the other operators have
//! agreed to the downtime (an *absence*).

use std::time::Duration;

use hearth_api::absence::{AbsenceReason, RestartChoice, RestartReply};
use hearth_api::beacons::BeaconView;
use hearth_api::error::UiError;
use hearth_api::forming::FormingStage;
use hearth_api::publish::Watcher;
use hearth_api::view::{NodeState, NodeView};
use hearth_monitor::absences::NodeAbsences;
use hearth_runtime::Mailbox;
use hearth_setup::forming::{FormingHandle, LobbyOrder};
use hearth_status::describe_stop_effect;
use hearth_text::text;
use tokio::sync::{mpsc, oneshot};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

/// How often to check whether it's a good time.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
const ORDER_QUEUE_CAPACITY: usize = 4;

/// The owner's decision, with the channel for the reply.
type RestartOrder = (RestartChoice, oneshot::Sender<RestartReply>);

/// Sends the owner's decisions to the [`RestartTask`]. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct RestartHandle(Mailbox<RestartOrder>);

impl RestartHandle {
    /// Creates the handle, and the receiver that the [`RestartTask`] reads from.
    pub(crate) fn new() -> (Self, mpsc::Receiver<RestartOrder>) {
        let (orders, received) = Mailbox::new(ORDER_QUEUE_CAPACITY);
        (Self(orders), received)
    }

    /// Applies a decision. Returns the new state.
    pub(crate) async fn choose(&self, choice: RestartChoice) -> Result<RestartReply, UiError> {
        self.0.request(|reply| (choice, reply)).await
    }
}

/// Whether the node can restart now without disturbing a duty or a key ceremony.
pub(crate) async fn can_restart_harmlessly(view: &NodeView, forming: &FormingHandle) -> bool {
    let avoids_duties = view.node.state == NodeState::Running
        && view.node.restart.as_ref().is_none_or(|restart| restart.good);
    avoids_duties && has_no_ceremony(forming).await
}

/// Whether the node is still starting, and none of its beacon nodes is usable. A restart may help,
/// by picking up a new beacon node from the settings.
fn is_stuck_without_beacon_node(view: &NodeView) -> bool {
    let is_unusable = |beacon: &BeaconView| beacon.state.usable() == Some(false);
    matches!(view.node.state, NodeState::Starting { .. })
        && !view.beacons.is_empty()
        && view.beacons.iter().all(is_unusable)
}

/// Whether this node is neither in a key ceremony nor gathering with other operators for one.
async fn has_no_ceremony(forming: &FormingHandle) -> bool {
    let Ok(reply) = forming.order(LobbyOrder::Show).await else { return true };
    let Some(lobby) = reply.forming else { return true };
    !matches!(lobby.stage, FormingStage::Agreeing | FormingStage::Lobby | FormingStage::Ceremony)
}

/// Task that restarts the node.
pub(crate) struct RestartTask {
    pub(crate) orders: mpsc::Receiver<RestartOrder>,
    pub(crate) view: Watcher,
    pub(crate) absences: NodeAbsences,
    pub(crate) forming: FormingHandle,
    /// Cancelling this restarts the node.
    pub(crate) restart: CancellationToken,
}

impl RestartTask {
    /// Handles the owner's decisions, and returns once a restart has begun.
    pub(crate) async fn run(&mut self) {
        let mut is_waiting = false;
        loop {
            tokio::select! {
                Some((choice, reply)) = self.orders.recv() => {
                    is_waiting = self.apply_choice(choice, is_waiting).await;
                    let _ = reply.send(self.build_reply(is_waiting));
                }
                () = sleep(POLL_INTERVAL), if is_waiting => {}
                else => return,
            }

            if is_waiting && self.negotiate_restart().await {
                tracing::info!("restarting at a good time");
                self.restart.cancel();
            }
            if self.restart.is_cancelled() {
                return;
            }
        }
    }

    /// Applies a decision, and returns whether the node is now waiting for a good time.
    async fn apply_choice(&self, choice: RestartChoice, is_waiting: bool) -> bool {
        match choice {
            RestartChoice::Show => is_waiting,
            RestartChoice::WhenSafe => true,
            RestartChoice::Now => {
                tracing::info!("restarting at once");
                self.restart.cancel();
                is_waiting
            }
            RestartChoice::Cancel => {
                self.absences.cancel(AbsenceReason::Restart).await;
                false
            }
        }
    }

    /// Asks the other operators for downtime if a restart would disturb nothing, and withdraws the
    /// request otherwise. Returns whether the node may restart now.
    async fn negotiate_restart(&mut self) -> bool {
        let view = self.view.current();
        let is_harmless = can_restart_harmlessly(&view, &self.forming).await
            || (is_stuck_without_beacon_node(&view) && has_no_ceremony(&self.forming).await);
        if is_harmless {
            return self.absences.may_restart(AbsenceReason::Restart).await;
        }
        self.absences.cancel(AbsenceReason::Restart).await;
        false
    }

    /// Describes the state of the restart for the owner.
    fn build_reply(&mut self, waiting: bool) -> RestartReply {
        let view = self.view.current();
        let awaiting_approval = view
            .clusters
            .iter()
            .filter_map(|cluster| cluster.absences.request.as_ref())
            .find(|request| !request.granted)
            .map(|request| request.sentence.clone());
        let timing = view.node.restart.as_ref().map(|restart| restart.sentence.clone());
        // Without a time to restart, the node has no duties that a cluster could lose.
        let consequence =
            if timing.is_some() { describe_stop_effect(&view) } else { String::new() };

        let sentence = if self.restart.is_cancelled() {
            text!("restart.begins")
        } else if waiting {
            awaiting_approval.or(timing).unwrap_or_else(|| text!("restart.soon"))
        } else if matches!(view.node.state, NodeState::Starting { .. }) {
            text!("restart.notSigning")
        } else {
            timing.unwrap_or_else(|| text!("restart.anyTime"))
        };
        RestartReply { waiting, sentence, consequence }
    }
}
