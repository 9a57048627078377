//! Carries out the switch from old key shares to new ones after a cluster change.
//!
//! Old and new key shares must never sign at the same time. So each operator signs *steps*, such as
//! "my old key shares have stopped" or "I have destroyed them". This module exchanges those steps
//! with the peers, and stops this cluster's key shares when it's replaced. [`hearth_obol::change`]
//! has the rules.
//!
//! A cluster can be both the result of an *earlier* switch and the starting point of a *later* one.
//! Clusters are identified by the hash of their cluster lock. An operator *has the files* of a new
//! cluster if it holds that cluster's lock and key shares. One that is leaving, or has lost them,
//! only hears of the switch from its peers. The *owner* is the person who runs this node.

mod steps;
#[cfg(test)]
pub(super) mod tests;

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use hearth_beacon::{BeaconNodes, is_finalizing};
use hearth_cluster::{OldGeneration, Replacement, is_too_late_to_change};
use hearth_crypto::k1::NodePublicKey;
use hearth_home::folder::LOCK;
use hearth_home::{Installation, clock};
use hearth_monitor::status::ClusterEvent;
use hearth_obol::change::{ChangeStanding, HeldFiles, SwitchAction, SwitchStep, next_action};
use hearth_obol::wire::switch::{
    OldCluster, SWITCH_FRAME_BYTES, SWITCH_PROTOCOL, SignedSwitch, SwitchRejection,
    encode_switch_request, old_lock_in,
};
use hearth_p2p::Reply;
use hearth_runtime::UpdateTrial;
use hearth_types::{ChainSpec, Epoch, LockHash, OperatorIndex, UnixMillis};
use steps::{StoredSteps, SwitchesOnDisk};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::task::TaskTracker;

use super::{Effect, NodeContext, PeerProtocol, ProtocolEvent};
use crate::signing_gate::epoch_at;

/// How often to look on disk for new cluster changes.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// The result of a task that this module has started.
pub(crate) enum SwitchEvent {
    /// What is on disk, and whether this is a good time to agree to a switch.
    Found(Box<SwitchesOnDisk>, bool),
    /// The result of permanently stopping this cluster's key shares, in favor of the new cluster
    /// with this lock.
    Stopped(LockHash, io::Result<()>),
}

/// A switch that led to this cluster, or to one of its predecessors.
struct EarlierSwitch {
    steps: StoredSteps,
    /// The old key shares, as of the last check of the disk.
    old: OldGeneration,
}

impl EarlierSwitch {
    /// Returns the first epoch that the new key shares may sign for, or `None` if the old ones may
    /// still sign.
    fn starts_at(&self, spec: &ChainSpec) -> Option<Epoch> {
        // Key shares that the owner has confirmed as lost count as stopped from the following
        // epoch.
        let lost = self.old.cluster.lost_until(clock::now()).into_iter().map(|lost| {
            let from = epoch_at(spec, UnixMillis::new(lost.confirmed_ms)).next();
            (lost.share.operator(), from)
        });
        self.steps.switch.switch().starts_without(lost)
    }
}

/// A switch from this cluster to a new one.
struct LaterSwitch {
    steps: StoredSteps,
    /// Whether this operator has the new cluster's files, and may agree to the switch.
    holding: HeldFiles,
    /// Folder of the new cluster, if this operator has one.
    folder: Option<PathBuf>,
}

/// State of this cluster's key shares.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum KeyShares {
    InUse,
    /// A task is recording on disk that the key shares have stopped.
    Stopping,
    /// The key shares could not be stopped. The next check of the disk allows another attempt.
    NotStopped,
    /// The key shares have stopped permanently, in favor of the new cluster with this lock.
    Stopped(LockHash),
}

/// Tracks all switches that concern one cluster, and takes this operator's steps in them.
pub(crate) struct SwitchBook {
    folder: PathBuf,
    installation: Arc<Installation>,
    /// The beacon nodes. We only agree to a switch while they show that the chain is finalizing.
    beacon: Option<Arc<BeaconNodes>>,
    /// Trial period of this version after an update. No switch begins while it's running.
    update_trial: Option<UpdateTrial>,
    /// Whether an external validator client holds the key shares.
    has_client: bool,
    /// This cluster, in its role as the old cluster of a later switch.
    cluster: OldCluster,
    /// Earlier switches, newest first.
    before: Vec<EarlierSwitch>,
    /// Switches to later clusters, in the order that [`next_action`] needs.
    after: Vec<LaterSwitch>,
    /// Whether the other operators no longer need to hear from us that our key shares have stopped.
    /// Either one that has the new cluster's files has replied with that step, or enough others
    /// have stopped.
    is_confirmed: bool,
    /// Peers that have rejected this node's connection since its key shares began to stop.
    rejecting: BTreeSet<OperatorIndex>,
    /// Earlier clusters whose key shares this operator has destroyed, newest first.
    destroyed: watch::Sender<Vec<LockHash>>,
    /// Requests with new steps that are waiting for a reply. The tracker is closed from the start,
    /// so that [`Self::wait_for_replies`] returns whenever it's empty.
    unanswered: TaskTracker,
    key_shares: KeyShares,
    /// When we last checked the disk.
    polled: Instant,
}

impl SwitchBook {
    /// Loads the stored steps.
    pub(super) fn in_folder(
        folder: &Path,
        installation: &Arc<Installation>,
        cluster: OldCluster,
        has_client: bool,
    ) -> Self {
        let earlier = |old: OldGeneration| {
            Some(EarlierSwitch {
                steps: StoredSteps::new(old.switch()?, Some(&old.successor)),
                old,
            })
        };
        let mut book = Self {
            folder: folder.to_owned(),
            installation: Arc::clone(installation),
            beacon: None,
            update_trial: None,
            has_client,
            before: OldGeneration::all(folder).into_iter().filter_map(earlier).collect(),
            after: Vec::new(),
            is_confirmed: false,
            rejecting: BTreeSet::new(),
            cluster,
            destroyed: watch::Sender::default(),
            unanswered: TaskTracker::new(),
            key_shares: KeyShares::InUse,
            polled: Instant::now(),
        };
        book.unanswered.close();

        // Only a later check of the disk finds out whether this is a good time.
        let is_good_time = false;
        book.update(SwitchesOnDisk::read(folder, book.cluster.lock), is_good_time);
        book
    }

    /// Provides the beacon nodes and the update trial. We agree to no switch until this is called.
    pub(crate) fn set_services(&mut self, beacon: Arc<BeaconNodes>, update_trial: UpdateTrial) {
        self.beacon = Some(beacon);
        self.update_trial = Some(update_trial);
    }

    /// Returns the first epoch that this cluster's key shares may sign for, or `None` if older key
    /// shares may still sign.
    pub(crate) fn first_epoch(&self, spec: &ChainSpec) -> Option<Epoch> {
        let mut first = Epoch::default();
        for earlier in &self.before {
            first = first.max(earlier.starts_at(spec)?);
        }
        Some(first)
    }

    /// Returns the node keys of the operators who left in the latest change, for as long as the new
    /// key shares are waiting to sign. They may still connect, because their `Stopped` steps count
    /// too.
    pub(crate) fn departed_operator_keys(&self, spec: &ChainSpec) -> Vec<NodePublicKey> {
        let Some(latest) = self.before.first() else { return Vec::new() };
        if latest.starts_at(spec).is_some() {
            return Vec::new();
        }

        let old_operators = &latest.steps.switch.old().operators;
        old_operators.iter().filter(|key| !self.cluster.operators.contains(key)).copied().collect()
    }

    /// For each earlier cluster, returns its lock hash and how many of its key shares haven't been
    /// reported as destroyed.
    pub(crate) fn surviving_share_counts(&self) -> impl Iterator<Item = (LockHash, usize)> + '_ {
        self.before.iter().map(|earlier| {
            (earlier.old.lock(), earlier.steps.switch.switch().surviving_old_shares())
        })
    }

    /// Subscribes to the earlier clusters whose key shares this operator has destroyed, newest
    /// first.
    pub(crate) fn destroyed(&self) -> watch::Receiver<Vec<LockHash>> {
        self.destroyed.subscribe()
    }

    /// Whether we have sent new steps to peers that haven't replied yet.
    pub(crate) fn awaits_replies(&self) -> bool {
        !self.unanswered.is_empty()
    }

    /// Whether all reachable peers have replied to all steps that this node knows.
    pub(crate) fn has_reported_all(&self) -> bool {
        !self.awaits_replies() && self.all_steps().all(StoredSteps::is_published)
    }

    /// Whether this cluster must keep running, because the other operators may still be waiting for
    /// our `Stopped` step. Without the new cluster's files, this node couldn't send that step after
    /// a restart.
    pub(crate) fn awaits_confirmation(&self) -> bool {
        let KeyShares::Stopped(new_lock) = self.key_shares else { return false };
        let Some(later) = self.after.iter().find(|later| later.steps.switch.new_lock() == new_lock)
        else {
            return false;
        };
        if later.folder.is_some() || self.is_confirmed {
            return false;
        }

        // The new cluster only accepts operators who have left while its key shares are still
        // waiting to sign. So more rejections than there can be dishonest operators count as a
        // confirmation.
        self.rejecting.len() <= later.steps.switch.switch().tolerated()
    }

    /// Records that a peer has rejected our connection. This only counts once our key shares are no
    /// longer in use.
    pub(crate) fn record_rejection(&mut self, peer: OperatorIndex) {
        if self.key_shares != KeyShares::InUse {
            self.rejecting.insert(peer);
        }
    }

    /// Waits until all reachable peers have replied to new steps. Dropping the future is safe.
    pub(crate) fn wait_for_replies(&self) -> impl Future<Output = ()> {
        self.unanswered.wait()
    }

    /// The steps of every switch that we know, earlier and later.
    fn all_steps(&self) -> impl Iterator<Item = &StoredSteps> + '_ {
        let before = self.before.iter().map(|earlier| &earlier.steps);
        before.chain(self.after.iter().map(|later| &later.steps))
    }

    /// Updates the switches from what was found on disk. `is_good_time` says whether a switch may
    /// begin now.
    fn update(&mut self, found: SwitchesOnDisk, is_good_time: bool) {
        for EarlierSwitch { old, .. } in &mut self.before {
            if let Some(stored) = found.earlier.iter().find(|stored| stored.lock() == old.lock()) {
                old.clone_from(stored);
            }
        }

        let destroyed =
            found.earlier.iter().filter(|old| old.is_destroyed()).map(OldGeneration::lock);
        self.destroyed.send_replace(destroyed.collect());

        // Rebuild the later switches. Those that we only know from peers, and still have no files
        // for, stay at the front.
        let mut previous = std::mem::take(&mut self.after);
        let has_files = |lock| found.changes.iter().any(|change| change.switch.new_lock() == lock);
        self.after.extend(previous.extract_if(.., |later| {
            later.folder.is_none() && !has_files(later.steps.switch.new_lock())
        }));

        for change in found.changes {
            // If a validator client holds the key shares, the owner must remove them from it first.
            let may_agree = is_good_time && (change.previous.client_cleared || !self.has_client);
            let holding = if change.is_set_aside {
                HeldFiles::SetAside
            } else {
                HeldFiles::Latest { may_agree }
            };

            // Prefer the steps in memory, because the latest ones may not be on disk yet.
            let in_memory = previous
                .extract_if(.., |later| later.folder.as_ref() == Some(&change.folder))
                .next();
            let steps = match in_memory {
                Some(later) => later.steps,
                None => StoredSteps::new(change.switch, Some(&change.folder)),
            };
            self.after.push(LaterSwitch { steps, holding, folder: Some(change.folder) });
        }
    }

    /// Handles the result of checking the disk, or of stopping the key shares.
    pub(super) fn handle(&mut self, event: SwitchEvent, node: &NodeContext<'_>) -> Option<Effect> {
        // The old key shares stop from the next epoch on, because this epoch's duties may be in
        // progress.
        let first_forbidden_epoch = epoch_at(node.spec, clock::now()).next();
        match event {
            SwitchEvent::Found(found, _) if found.has_rival => {
                tracing::warn!("operators follow another change, restarting");
                return Some(Effect::Restart(first_forbidden_epoch));
            }
            SwitchEvent::Found(found, is_good_time) => self.update(*found, is_good_time),
            SwitchEvent::Stopped(new_lock, Ok(())) => {
                self.key_shares = KeyShares::Stopped(new_lock);
                let followed =
                    self.after.iter_mut().filter(|later| later.steps.switch.new_lock() == new_lock);
                for LaterSwitch { steps, folder, .. } in followed {
                    if folder.is_some() {
                        tracing::warn!(
                            "key shares of this cluster were replaced and have stopped, restarting"
                        );
                    } else {
                        tracing::warn!(
                            "key shares of this cluster were replaced, and this node has no new ones"
                        );
                    }
                    // Report this before the restart, because operators who are leaving can only be
                    // reached through this cluster.
                    steps.report(SwitchStep::Stopped(first_forbidden_epoch), node.identity);
                }
                return Some(Effect::Restart(first_forbidden_epoch));
            }
            SwitchEvent::Stopped(_, Err(error)) => {
                self.key_shares = KeyShares::NotStopped;
                tracing::error!(%error, "cannot stop replaced key shares, trying again");
            }
        }
        None
    }

    /// Takes this operator's next step toward a later cluster, if there is one.
    fn take_next_step(&mut self, node: &NodeContext<'_>) {
        // Don't agree to another change while an earlier switch is unfinished. After another
        // change, the owner could no longer confirm that the key share of an operator who left is
        // lost.
        let may_sign = self.first_epoch(node.spec).is_some();
        let standing = |later: &LaterSwitch| {
            let holding = match later.holding {
                HeldFiles::Latest { may_agree } => {
                    HeldFiles::Latest { may_agree: may_agree && may_sign }
                }
                other => other,
            };
            ChangeStanding::from_switch(
                later.steps.switch.switch(),
                node.me,
                holding,
                next_epoch(node.spec),
            )
        };
        let standings: Vec<_> = self.after.iter().map(standing).collect();

        let Some((position, action)) = next_action(&standings) else { return };
        let Some(later) = self.after.get_mut(position) else { return };
        match action {
            SwitchAction::Report(step) => {
                if let Err(error) = later.steps.store_and_report(step, node.identity) {
                    tracing::error!(%error, "cannot store steps of the switch");
                    later.holding = HeldFiles::Latest { may_agree: false };
                }
            }
            SwitchAction::Stop => self.stop(position, node),
        }
    }

    /// Permanently stops this cluster's key shares in favor of the switch at `position` in
    /// `self.after`, in a task. That switch's steps are saved first. They include the *certificate*
    /// (the steps that fix the epoch of the switch), which the other operators need from us after a
    /// restart.
    fn stop(&mut self, position: usize, node: &NodeContext<'_>) {
        let Some(LaterSwitch { steps, holding, folder }) = self.after.get_mut(position) else {
            return;
        };
        let new_lock_file = match folder {
            Some(folder) if *holding != HeldFiles::SetAside => Some(folder.join(LOCK)),
            _ => None,
        };
        let by = steps.switch.new_lock();
        let steps = steps.content();

        self.key_shares = KeyShares::Stopping;
        let cluster = self.cluster.lock;
        let share = node.me.share();
        let from = next_epoch(node.spec);
        let replacement = Replacement { cluster, share, by, from, destroyed: false };

        let folder = self.folder.clone();
        let installation = Arc::clone(&self.installation);
        let results = node.results.clone();
        node.tasks.spawn_blocking(move || {
            let stop = || {
                // Fail if the new cluster's lock is gone: the owner may have just set the change
                // aside.
                if let Some(path) = new_lock_file {
                    std::fs::metadata(path)?;
                }
                if let Some(steps) = steps {
                    steps.write()?;
                }
                replacement.store(&folder, &installation)
            };
            let _stopping =
                results.blocking_send(ProtocolEvent::Switch(SwitchEvent::Stopped(by, stop())));
        });
    }

    /// Looks for a new change, and for key shares that the owner has destroyed.
    fn poll(&mut self, node: &NodeContext<'_>) {
        if self.key_shares == KeyShares::NotStopped {
            self.key_shares = KeyShares::InUse;
        }

        let folder = self.folder.clone();
        let lock = self.cluster.lock;
        let beacon = self.beacon.clone();
        let spec = Arc::clone(node.spec);
        let results = node.results.clone();
        let has_passed_trial = has_passed_update_trial(self.update_trial.as_ref());
        node.tasks.spawn(async move {
            let izar = spec.izar().map(|izar| spec.slot_start(spec.first_slot(izar.epoch)));
            let read = tokio::task::spawn_blocking(move || {
                let found = SwitchesOnDisk::read(&folder, lock);
                let is_too_late =
                    !found.changes.is_empty() && is_too_late_to_change(&folder, izar, clock::now());
                (found, is_too_late)
            });
            let Ok((found, is_too_late)) = read.await else { return };
            // The beacon nodes are only asked if there is a change to agree to.
            let is_good_time = has_passed_trial
                && !is_too_late
                && found.changes.iter().any(|change| !change.is_set_aside)
                && is_chain_finalizing(beacon, &spec).await;
            let found = SwitchEvent::Found(Box::new(found), is_good_time);
            let _stopping = results.send(ProtocolEvent::Switch(found)).await;
        });
    }

    /// Adds the steps in a peer's message to the switches that they belong to. If they're about
    /// replacing this cluster, also returns them as the peer sent them.
    fn receive(
        &mut self,
        message: &[u8],
        node: &NodeContext<'_>,
    ) -> Result<Option<SignedSwitch>, SwitchRejection> {
        let now = epoch_at(node.spec, clock::now());
        let before = self.before.iter_mut().map(|earlier| &mut earlier.steps);
        for steps in before.chain(self.after.iter_mut().map(|later| &mut later.steps)) {
            steps.receive(message, now)?;
        }

        let Some(received) =
            SignedSwitch::from_unexpected_message(self.cluster.clone(), message, now)?
        else {
            return Ok(None);
        };

        // So many operators may have stopped that this cluster can't sign anymore, in a switch that
        // we have no files for: this operator has left, or has lost them. Start tracking that
        // switch, so that we stop too. At most one switch without files is tracked.
        let is_known = |later: &LaterSwitch| {
            later.folder.is_none() || later.steps.switch.new_lock() == received.new_lock()
        };
        if received.switch().is_replaced() && !self.after.iter().any(is_known) {
            let steps = StoredSteps::new(received.clone(), None);
            self.after.insert(0, LaterSwitch { steps, holding: HeldFiles::Nothing, folder: None });
        }

        // We need no confirmation if the other operators' stops are enough without ours.
        let mut without_files = self.after.iter().filter(|later| later.folder.is_none());
        self.is_confirmed |=
            without_files.any(|later| !later.steps.switch.switch().needs_stop_from(node.me));
        Ok(Some(received))
    }

    /// Returns the numbers of this cluster's operators whose old key shares keep the new ones from
    /// signing.
    fn awaited_operators(&self) -> Vec<u8> {
        let mut awaited = BTreeSet::new();
        for EarlierSwitch { steps: StoredSteps { switch, .. }, old } in &self.before {
            for operator in old.cluster.awaited(switch.switch(), clock::now()) {
                // An operator's number can differ between the clusters, so match by node key.
                let Some(key) = switch.old().operators.get(operator.position()) else { continue };
                let mut numbered = (1..).zip(&self.cluster.operators);
                if let Some((number, _)) = numbered.find(|(_, current_key)| *current_key == key) {
                    awaited.insert(number);
                }
            }
        }
        awaited.into_iter().collect()
    }

    /// Returns the switch that replaces the cluster `old`, which may be this cluster or an earlier
    /// one. Returns `None` unless this operator has the files of its successor.
    fn steps_of(&self, old: LockHash) -> Option<&SignedSwitch> {
        let before = self.before.iter().map(|earlier| &earlier.steps.switch);
        let latest = self.after.last().filter(|later| later.folder.is_some());
        before
            .chain(latest.map(|later| &later.steps.switch))
            .find(|switch| switch.old().lock == old)
    }
}

/// The epoch that the old key shares would sign for next. It advances half a slot early, because
/// duties begin at the start of a slot.
fn next_epoch(spec: &ChainSpec) -> Epoch {
    epoch_at(spec, clock::now().saturating_add(spec.slot_ms() / 2))
}

/// Whether this version of Hearth has passed its trial after an update. Until then, a rollback can
/// bring back an earlier version, which could let the new key shares sign while old ones still do.
fn has_passed_update_trial(trial: Option<&UpdateTrial>) -> bool {
    trial.is_some_and(|trial| !trial.is_running())
}

/// Whether the beacon nodes show a recent finalized epoch.
async fn is_chain_finalizing(beacon: Option<Arc<BeaconNodes>>, spec: &ChainSpec) -> bool {
    let Some(beacon) = beacon else { return false };
    let finalized = beacon.finalized_slot().await.map(|slot| spec.epoch_of(slot));
    finalized.is_some_and(|epoch| is_finalizing(epoch, epoch_at(spec, clock::now())))
}

impl PeerProtocol for SwitchBook {
    fn protocol(&self) -> (&'static str, usize) {
        (SWITCH_PROTOCOL, SWITCH_FRAME_BYTES)
    }

    /// Sends all steps that we know. If we know of no later switch, also asks whether there is one.
    /// Charon does not support this protocol.
    fn on_connected(&mut self, peer: OperatorIndex, node: &NodeContext<'_>) {
        for steps in self.all_steps() {
            node.request(peer, SWITCH_PROTOCOL, steps.switch.write());
        }
        if self.after.is_empty() {
            node.request(peer, SWITCH_PROTOCOL, encode_switch_request(self.cluster.lock));
        }
    }

    /// Repeats the exchange while a switch waits for a step, because a message can be lost without
    /// a lost connection.
    fn on_minute(&mut self, node: &NodeContext<'_>) {
        node.status.send(ClusterEvent::AwaitedOperators(self.awaited_operators()));
        if !self.after.is_empty() || self.first_epoch(node.spec).is_none() {
            for peer in node.peers {
                self.on_connected(*peer, node);
            }
        }
    }

    /// Replies with all known steps about the same cluster.
    fn on_request(
        &mut self,
        from: OperatorIndex,
        question: &[u8],
        reply: Reply,
        node: &NodeContext<'_>,
    ) -> Option<Effect> {
        let received = self.receive(question, node);
        if let Some(switch) = old_lock_in(question).and_then(|old| self.steps_of(old)) {
            reply.send(switch.write());
        }
        received.err().map(|rejection| Effect::reject(from, SWITCH_PROTOCOL, &rejection))
    }

    fn on_reply(
        &mut self,
        from: OperatorIndex,
        answer: &[u8],
        _: Duration,
        node: &NodeContext<'_>,
    ) -> Option<Effect> {
        let received = self.receive(answer, node);
        // Only operators with the new cluster's files reply with steps. If those include our own
        // stop, it has reached the new cluster.
        if let Ok(Some(theirs)) = &received {
            self.is_confirmed |= theirs.switch().stopped().any(|stopped| stopped == node.me);
        }
        received.err().map(|rejection| Effect::reject(from, SWITCH_PROTOCOL, &rejection))
    }

    fn on_turn(&mut self, node: &NodeContext<'_>) {
        if self.polled.elapsed() >= POLL_INTERVAL {
            self.polled = Instant::now();
            self.poll(node);
        }

        // Tell the peers what has become of our key shares from earlier clusters. Reporting a step
        // that is already known has no effect.
        for EarlierSwitch { steps, old } in &mut self.before {
            if let Some(epoch) = old.cluster.stopped
                && old.cluster.was_member
            {
                let step = if old.is_destroyed() {
                    SwitchStep::Destroyed(epoch)
                } else {
                    SwitchStep::Stopped(epoch)
                };
                steps.report(step, node.identity);
            }
            steps.publish(node, &self.unanswered);
        }

        if self.key_shares == KeyShares::InUse {
            self.take_next_step(node);
        }
        for later in &mut self.after {
            later.steps.publish(node, &self.unanswered);
        }
    }
}
