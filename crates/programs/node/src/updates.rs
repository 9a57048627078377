//! Updates Hearth's binaries while the node performs its duties.
//!
//! [`UpdateTask`] drives the state machine in `hearth-update`. It feeds in the time, the results of
//! duties and the owner's decisions, and performs the resulting work one item at a time.
//!
//! A cluster's operators take turns to update (`turn`). After an update, the new version is on
//! *trial* for its first epochs, and is rolled back if it fails its duties (`trial`).

#[cfg(test)]
mod bad_release;
mod show;
mod trial;
mod turn;

use std::collections::VecDeque;

use hearth_api::absence::AbsenceReason;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::publish::Watcher;
use hearth_api::updates::{UpdateChoice, UpdatesView};
use hearth_api::view::NodeView;
use hearth_home::clock;
use hearth_monitor::absences::NodeAbsences;
use hearth_monitor::status::{StatusEvent, StatusQuery, StatusSender};
use hearth_runtime::{Mailbox, UpdateTrial};
use hearth_settings::{Settings, SettingsHandle};
use hearth_setup::forming::FormingHandle;
use hearth_status::{NodePresence, can_spare_this_node};
use hearth_text::text;
use hearth_update::{
    Input, NodeConditions, Output, Phase, Timing, UpdateTurn, Updater, Worker, this_version,
};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use trial::{Observation, Trial};
use turn::PeerTrialProgress;

use crate::battery::BatteryWatch;
use crate::control::Updates;
use crate::restart::can_restart_harmlessly;

/// How many of the owner's decisions can wait for this task.
const ORDER_QUEUE_CAPACITY: usize = 4;
/// Once this many work items are waiting for the disk or the network, new decisions are refused.
const MAX_QUEUED_WORK: usize = 32;

/// The owner's decision, with the channel for the reply.
type UpdateOrder = (UpdateChoice, oneshot::Sender<Result<UpdatesView, UiError>>);

/// Sends the owner's decisions to the [`UpdateTask`]. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct UpdatesHandle(Mailbox<UpdateOrder>);

impl UpdatesHandle {
    /// Creates the handle, and the receiver that the [`UpdateTask`] reads from.
    pub(crate) fn new() -> (Self, mpsc::Receiver<UpdateOrder>) {
        let (orders, received) = Mailbox::new(ORDER_QUEUE_CAPACITY);
        (Self(orders), received)
    }

    /// Applies a decision. Returns the new state.
    pub(crate) async fn choose(&self, choice: UpdateChoice) -> Result<UpdatesView, UiError> {
        self.0.request(|reply| (choice, reply)).await?
    }
}

/// Describes the state of updates while the node isn't running.
pub fn updates_without_node(updater: &Updater, updates: &Updates) -> UpdatesView {
    show::updates(updater, updates, &NodeView::default())
}

/// Refuses changes to the settings while a new version is on trial. After a rollback, a setting
/// that the old version doesn't know would keep it from starting.
pub(crate) fn ensure_settings_may_change(trial: &UpdateTrial) -> Result<(), UiError> {
    if !trial.is_running() {
        return Ok(());
    }
    Err(UiError {
        message: text!("update.onTrial.message"),
        remedy: text!("update.onTrial.remedy"),
        ..UiError::new(ErrorCode::NotReady, None)
    })
}

/// The parts of the node that the maintenance tasks use, including [`UpdateTask`].
#[derive(Clone)]
pub(crate) struct NodeHandles {
    pub(crate) view: Watcher,
    pub(crate) events: StatusSender,
    pub(crate) status_queries: Mailbox<StatusQuery>,
    pub(crate) settings: SettingsHandle,
    pub(crate) battery: BatteryWatch,
    pub(crate) forming: FormingHandle,
    pub(crate) absences: NodeAbsences,
    pub(crate) update_trial: UpdateTrial,
}

/// The task that updates Hearth's binaries.
pub(crate) struct UpdateTask {
    updates: Updates,
    node: NodeHandles,
    orders: mpsc::Receiver<UpdateOrder>,
    /// The state machine, which decides what to do without any I/O.
    updater: Updater,
    /// Performs the downloads and file operations that the state machine asks for.
    worker: Worker,
    /// Work that the state machine has asked for, and that hasn't started yet.
    queued_work: VecDeque<Output>,
    /// The work in progress. Its result is the state machine's next input.
    running_work: Option<JoinHandle<Option<Input>>>,
    /// Whether the work in progress is looking for a newly installed binary on disk.
    is_finding_installed: bool,
    /// The progress of the current download, in percent.
    progress: watch::Sender<u8>,
    trial: Trial,
    /// Tracks how a new version is doing for the operator who is trying it first.
    peer_trial: PeerTrialProgress,
    /// What was last sent to the status view.
    published_view: UpdatesView,
}

impl UpdateTask {
    pub(crate) fn new(
        updates: Updates,
        node: NodeHandles,
        orders: mpsc::Receiver<UpdateOrder>,
    ) -> Self {
        let now_ms = clock::now().get();
        let publisher = updates.publisher.clone();
        // The updater's saved state, including any update that is in progress.
        let memory = updates.files.load();
        let may_replace_binary = updates.manager.is_none();
        let updater =
            Updater::new(this_version(), publisher.clone(), may_replace_binary, memory, now_ms)
                .or_repository(updates.repository.clone());
        node.update_trial.set_running(trial::is_rollback_possible(&updater));
        Self {
            updater,
            worker: Worker::new(updates.files.clone(), publisher),
            trial: Trial::new(now_ms),
            updates,
            node,
            orders,
            queued_work: VecDeque::new(),
            running_work: None,
            is_finding_installed: false,
            progress: watch::Sender::new(0),
            peer_trial: PeerTrialProgress::default(),
            published_view: UpdatesView::default(),
        }
    }

    /// Runs the state machine until the node shuts down.
    pub(crate) async fn run(&mut self) {
        let mut progress = self.progress.subscribe();
        loop {
            if self.running_work.is_none()
                && let Some(output) = self.queued_work.pop_front()
            {
                self.is_finding_installed = output == Output::FindInstalled;
                self.running_work = Some(self.spawn_work(output));
            }

            let input = tokio::select! {
                order = self.orders.recv() => {
                    let Some((choice, reply)) = order else { return };
                    let _ = reply.send(self.handle_choice(choice).await);
                    continue;
                }
                finished = wait_for_work(&mut self.running_work) => finished.unwrap_or(Input::Tick),
                Ok(()) = progress.changed() => Input::Progress(*progress.borrow_and_update()),
                is_open = self.node.view.changed() => {
                    if !is_open {
                        return;
                    }
                    self.evaluate_trial().await;
                    Input::Tick
                }
            };
            self.step(input).await;
        }
    }

    /// Applies the owner's decision, and returns the new state.
    async fn handle_choice(&mut self, choice: UpdateChoice) -> Result<UpdatesView, UiError> {
        if self.queued_work.len() >= MAX_QUEUED_WORK {
            return Err(UiError::new(ErrorCode::Busy, None));
        }

        // Unless the new binary is already on disk, the node has to install it. It can't do that
        // for an unsigned release, or if something else manages the binary.
        let installs = matches!(choice, UpdateChoice::AtGoodTime | UpdateChoice::Now);
        if installs && self.updater.installed().is_none() {
            if let Some(release) = self.updater.unsigned_release() {
                return Err(UiError::value_refused(text!(
                    "update.unsigned.byHand",
                    page = release.page
                )));
            }
            if self.updates.manager.is_some() {
                return Err(UiError::value_refused(text!("update.byHand")));
            }
        }

        let input = match choice {
            UpdateChoice::Check => Input::Check,
            UpdateChoice::AtGoodTime => Input::Update(Timing::GoodTime),
            UpdateChoice::Now => Input::Update(Timing::Now),
            UpdateChoice::Cancel => Input::Cancel,
            UpdateChoice::Skip => Input::Skip,
        };
        self.step(input).await;
        Ok(self.published_view.clone())
    }

    /// Feeds one input to the state machine, queues the work that it asks for, and publishes the
    /// new state.
    async fn step(&mut self, input: Input) {
        let presence = NodePresence::from_view(&self.node.view.current());
        // Tell the state machine which versions the other operators are running.
        let programs = turn::peer_versions(&presence);
        self.queued_work.extend(self.updater.see(&programs, clock::now().get()));

        let Settings { check_updates, preview_releases, .. } = self.node.settings.in_effect();
        let conditions = NodeConditions {
            now_ms: clock::now().get(),
            checks: check_updates,
            previews: preview_releases,
            is_good: self.negotiate_restart().await,
            before: trial::duty_baseline(&presence),
        };

        for output in self.updater.step(&conditions, input) {
            if output == Output::Restart {
                tracing::info!("restarting into another version");
                self.updates.restart.cancel();
            } else {
                self.queued_work.push_back(output);
            }
        }
        self.node.update_trial.set_running(trial::is_rollback_possible(&self.updater));

        let view = self.node.view.current();
        let mut shown = show::updates(&self.updater, &self.updates, &view);
        if shown.previews.is_some() {
            shown.previews = Some(preview_releases);
        }
        shown.turn =
            self.peer_trial.explain_wait(&self.updater, &presence, &self.node.status_queries).await;
        shown.checking |= self.queued_work.contains(&Output::FindInstalled)
            || (self.is_finding_installed && self.running_work.is_some());
        if shown != self.published_view {
            self.node.events.send(StatusEvent::Updates(Box::new(shown.clone())));
            self.published_view = shown;
        }
    }

    /// Asks the other operators for downtime if an update is waiting, it's this node's turn, and a
    /// restart would disturb nothing. Otherwise this withdraws the request. Returns whether the
    /// node may restart now.
    async fn negotiate_restart(&mut self) -> bool {
        let view = self.node.view.current();
        let phase = self.updater.phase();
        let is_ready = phase == Phase::Waiting
            && can_spare_this_node(&view)
            && turn::current_turn(&self.updater, &NodePresence::from_view(&view))
                == UpdateTurn::Own
            && can_restart_harmlessly(&view, &self.node.forming).await;
        if is_ready {
            return self.node.absences.may_restart(AbsenceReason::Update).await;
        }

        // Don't withdraw the request once the binaries are being replaced. The agreed downtime has
        // to last until the node is running again.
        if !phase.is_final() {
            self.node.absences.cancel(AbsenceReason::Update).await;
        }
        false
    }

    /// During a trial, checks whether another window of epochs has finished. If so, this tells the
    /// state machine how the new version performed in it.
    async fn evaluate_trial(&mut self) {
        let Some(replacement) = &self.updater.memory().replacement else { return };
        let before = replacement.before;
        let presence = NodePresence::from_view(&self.node.view.current());
        let battery_is_low = self.node.battery.is_low();
        let seen = Observation { node: &presence, battery_is_low, now_ms: clock::now().get() };
        let Some(window) = self.trial.update(before, seen) else { return };

        let request = trial::latest_duties_request();
        let Ok(reply) =
            self.node.status_queries.request(|reply| StatusQuery::Duties(request, reply)).await
        else {
            return;
        };

        let succeeded = window.succeeded(&presence, &reply.duties);
        tracing::info!(succeeded, "judged two epochs of the new version");
        self.step(Input::Judged(succeeded)).await;
    }

    /// Spawns a task that performs one piece of work.
    fn spawn_work(&self, output: Output) -> JoinHandle<Option<Input>> {
        let worker = self.worker.clone();
        let progress = self.progress.clone();
        tokio::spawn(async move {
            let report_progress = |percent: u8| {
                progress.send_replace(percent);
            };
            worker.perform(output, &report_progress).await
        })
    }
}

/// Waits for the work in progress, clears it, and returns its result. Never returns if there's no
/// such work. Dropping the future is safe.
async fn wait_for_work(running: &mut Option<JoinHandle<Option<Input>>>) -> Option<Input> {
    let Some(work) = running else { return std::future::pending().await };
    let finished = work.await;
    *running = None;
    finished.unwrap_or_else(|error| Some(Input::Failed(error.to_string())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agreed_absence_lasts_until_the_new_version_runs() {
        for (phase, lasts) in [
            (Phase::Idle, false),
            (Phase::Fetching(Timing::GoodTime, 50), false),
            // A duty came closer, so the node stays.
            (Phase::Waiting, false),
            (Phase::Replacing, true),
            (Phase::Restarting, true),
        ] {
            assert_eq!(phase.is_final(), lasts, "{phase:?}");
        }
    }

    #[test]
    fn settings_stay_as_they_are_while_the_old_version_may_return() {
        let trial = UpdateTrial::default();
        for is_running in [false, true, false] {
            trial.set_running(is_running);
            assert_eq!(ensure_settings_may_change(&trial).is_err(), is_running);
        }
    }
}
