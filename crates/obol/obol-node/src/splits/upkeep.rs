//! The task that looks after the splits that the signer has accepted. It tells the signer the time,
//! tells the event loop which split signs when, and destroys those that are no longer needed.
//!
//! Its `trials` module talks to the peers.

mod trials;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use hearth_api::xmss_splits::{SigningEpochs, SplitSigning, TrialView};
use hearth_cluster::{SplitProgress, SplitsProgress};
use hearth_home::clock;
use hearth_signer_process::Tick;
use hearth_types::{ChainSpec, Epoch, Root, Slot};
use tokio::sync::{Mutex, mpsc, watch};
use tokio::time::sleep;

pub(crate) use self::trials::{TrialEvent, TrialLink};
use super::active::{ActiveSplit, ActiveSplits};
use super::delivery::{AskPeer, SplitsHandle};
use super::held::{HeldSplit, HeldSplits, SigningReport};
use super::history::SplitHistory;
use super::takeover::Takeovers;
use super::trial_timing::{DutyLoad, RoundBudget, ms_into_slot};
use super::turns::{PlannedSplit, SplitPlan};

/// The number of peers' requests that can wait. Further ones are dropped.
const EVENT_CAPACITY: usize = 64;

pub(crate) struct SplitUpkeep {
    delivery: SplitsHandle,
    spec: Arc<ChainSpec>,
    /// Sends a request of the trial protocol.
    ask_peer: AskPeer,
    budget: Mutex<RoundBudget>,
    held: watch::Receiver<HeldSplits>,
    load: watch::Receiver<DutyLoad>,
    events: Mutex<mpsc::Receiver<TrialEvent>>,
    active: watch::Sender<ActiveSplits>,
    state: watch::Sender<UpkeepState>,
    /// What's on disk. It's locked during a write.
    stored: Mutex<(SplitsProgress, SplitHistory)>,
}

struct UpkeepState {
    takeovers: Takeovers,
    history: SplitHistory,
    last_trial: Option<TrialView>,
    /// Counts the events after which a trial may have another result, such as a new connection.
    changes: u64,
}

impl SplitUpkeep {
    /// Also returns the event loop's end of the task. The splits on disk are active at once.
    pub(crate) fn new(delivery: SplitsHandle, ask_peer: AskPeer) -> (Self, TrialLink) {
        let stored = SplitsProgress::load(&delivery.node.folder);
        let history = SplitHistory::load(&delivery.node.folder);
        let operators = u8::try_from(delivery.node.members.operators.len()).unwrap_or(u8::MAX);
        let takeovers = Takeovers::new(operators, stored.clone());
        let state =
            UpkeepState { takeovers, history: history.clone(), last_trial: None, changes: 0 };
        let (event_sender, events) = mpsc::channel(EVENT_CAPACITY);
        let link = TrialLink { events: event_sender, load: watch::Sender::default() };

        let upkeep = Self {
            spec: Arc::clone(&delivery.node.spec),
            budget: Mutex::default(),
            held: delivery.held(),
            load: link.load.subscribe(),
            events: Mutex::new(events),
            active: watch::Sender::default(),
            state: watch::Sender::new(state),
            stored: Mutex::new((stored, history)),
            delivery,
            ask_peer,
        };
        upkeep.publish();
        (upkeep, link)
    }

    pub(crate) fn active(&self) -> watch::Receiver<ActiveSplits> {
        self.active.subscribe()
    }

    /// Runs until the future is dropped, which is safe at any point.
    pub(crate) async fn run(&self) {
        tokio::join!(
            self.tick_every_slot(),
            self.publish_changes(),
            self.destroy_every_epoch(),
            self.repeat_trials(),
            self.answer_peers(),
            self.spread_votes(),
        );
    }

    async fn tick_every_slot(&self) {
        loop {
            let has_split = !self.held.borrow().is_empty();
            if has_split {
                // A signer that can't store the time refuses the next trial or duty, with the reason.
                let tick = Tick { now: clock::now(), head: self.head() };
                let _standing = self.delivery.ask_signer(tick).await;
            }
            self.sleep_until_in_slot(0).await;
        }
    }

    async fn publish_changes(&self) {
        let (mut held, mut state) = (self.held.clone(), self.state.subscribe());
        loop {
            self.publish();
            self.store().await;
            let is_open = tokio::select! {
                changed = held.changed() => changed.is_ok(),
                changed = state.changed() => changed.is_ok(),
            };
            if !is_open {
                return;
            }
        }
    }

    /// Passes the splits' epochs to the event loop and to the status.
    pub(super) fn publish(&self) {
        let held = self.held.borrow().clone();
        self.state.send_if_modified(|state| {
            held.values().for_each(|split| state.history.add(&split.description));
            false
        });
        let (progress, history) = (self.progress(), self.history());
        let turns = Vec::from_iter(self.plans(&held).flat_map(|plan| plan.turns()));
        let signed = BTreeSet::from_iter(held.keys().copied().filter(|it| history.has_signed(*it)));

        let mut active = Vec::new();
        let mut splits = BTreeMap::new();
        for (name, split) in held {
            let own = turns.iter().filter(|(of, _)| *of == name).map(|(_, epochs)| epochs.clone());
            let mut own = Vec::from_iter(own);
            splits.insert(name, self.describe(name, progress.of(name), &own));

            // The event loop also has to know the leaves of a split that doesn't sign.
            if own.is_empty() {
                own.push(Range::default());
            }
            active.extend(own.into_iter().map(|epochs| ActiveSplit {
                description: Arc::clone(&split.description),
                epochs,
                table: split.table.clone(),
                cluster_leaves: history.leaves_of(split.description.context().validator),
            }));
        }

        let is_same = self.active.borrow().0.iter().map(identity).eq(active.iter().map(identity));
        if !is_same {
            self.active.send_replace(ActiveSplits(active));
        }
        let last_trial = self.state.borrow().last_trial.clone();
        self.delivery.report(SigningReport { splits, signed, last_trial });
    }

    fn describe(
        &self,
        split: Root,
        progress: SplitProgress,
        turns: &[Range<Epoch>],
    ) -> SplitSigning {
        let (now, spec) = (self.epoch(), &self.spec);
        let start_ms = |epoch| spec.slot_start(spec.first_slot(epoch)).get();

        // A renewal would also sign once the old split has ended, but not every operator may have it.
        let is_waiting = progress.takeover.is_none() && self.next_signing_epoch(split).is_none();
        let epochs = match turns.iter().find(|turn| now < turn.end).or_else(|| turns.last()) {
            Some(turn) if is_waiting && now < turn.start => None,
            turn => turn.map(|&Range { start: from, end: until }| SigningEpochs {
                from,
                until,
                from_ms: start_ms(from),
                until_ms: start_ms(until),
            }),
        };
        SplitSigning { is_ready: progress.is_ready, epochs }
    }

    /// The current epoch if the split signs in it, or its first if it's its validator's next one.
    fn next_signing_epoch(&self, split: Root) -> Option<Epoch> {
        let (now, held) = (self.epoch(), self.held.borrow().clone());
        let plans = self.plans(&held);
        let mut next =
            plans.filter_map(|plan| plan.turns().into_iter().find(|(_, epochs)| now < epochs.end));
        next.find(|(name, _)| *name == split).map(|(_, epochs)| epochs.start.max(now))
    }

    /// Writes any new progress. If that fails, the peers repeat their votes after a restart.
    async fn store(&self) {
        let mut stored = self.stored.lock().await;
        let (progress, history) = (self.progress(), self.history());
        if stored.0 == progress && stored.1 == history {
            return;
        }

        *stored = (progress.clone(), history.clone());
        let written = self.delivery.in_folder(move |folder| {
            history.store(folder.0)?;
            progress.store(folder.0)
        });
        if let Err(error) = written.await {
            tracing::warn!(%error, "cannot store the takeover of a split");
        }
    }

    async fn destroy_every_epoch(&self) {
        let epoch_ms = self.spec.slot_ms().saturating_mul(self.spec.slots_per_epoch());
        loop {
            sleep(Duration::from_millis(epoch_ms)).await;

            // A wrong clock alone mustn't destroy a share, and neither may a beacon node.
            if let Some(head) = self.head() {
                self.destroy_old_splits(self.spec.epoch_of(head).min(self.epoch())).await;
            }
        }
    }

    pub(super) async fn destroy_old_splits(&self, now: Epoch) {
        let held = self.held.borrow().clone();
        let obsolete = self.plans(&held).flat_map(|plan| plan.obsolete_from(now));
        for split in obsolete.filter_map(|name| held.get(&name)) {
            self.state.send_modify(|state| {
                if state.history.record_obsolete(&split.description, now) {
                    state.takeovers.retire(split.description.sha256());
                }
            });
        }
        self.store().await;

        let progress = self.progress();
        for split in held.into_keys().filter(|split| progress.of(*split).is_retired) {
            match self.delivery.destroy(split).await {
                Ok(()) => tracing::info!(%split, "destroyed the share of an old split"),
                Err(error) => tracing::warn!(%split, %error, "cannot destroy an old split"),
            }
        }
    }

    fn progress(&self) -> SplitsProgress {
        self.state.borrow().takeovers.progress().clone()
    }

    fn history(&self) -> SplitHistory {
        self.state.borrow().history.clone()
    }

    /// The plan for each validator's splits.
    fn plans(&self, held: &HeldSplits) -> impl Iterator<Item = SplitPlan> + use<> {
        let state = self.state.borrow();
        let mut by_validator = BTreeMap::<_, Vec<_>>::new();
        for (name, HeldSplit { description, .. }) in held {
            let progress = state.takeovers.progress().of(*name);
            if !progress.is_retired {
                let has_signed = progress.is_ready || state.history.has_signed(*name);
                let planned = PlannedSplit::new(description, progress.takeover, has_signed);
                by_validator.entry(description.context().validator).or_default().push(planned);
            }
        }
        by_validator.into_values().map(SplitPlan::new)
    }

    /// The median head of this node's own synced beacon nodes.
    fn head(&self) -> Option<Slot> {
        let statuses = self.delivery.node.beacon.status();
        let statuses = statuses.borrow();
        let synced = statuses.iter().filter(|status| status.usable());
        let mut heads = Vec::from_iter(synced.filter_map(|status| status.head_slot));
        heads.sort_unstable();
        heads.get(heads.len() / 2).copied()
    }

    fn slot(&self) -> Slot {
        self.spec.slot_at(clock::now()).unwrap_or_default()
    }

    fn epoch(&self) -> Epoch {
        self.spec.epoch_of(self.slot())
    }

    /// Sleeps until the next time that a slot is `offset_ms` old.
    async fn sleep_until_in_slot(&self, offset_ms: u64) {
        let passed = ms_into_slot(&self.spec, clock::now());
        let until = if passed < offset_ms { offset_ms } else { offset_ms + self.spec.slot_ms() };
        sleep(Duration::from_millis(until.saturating_sub(passed))).await;
    }
}

fn identity(split: &ActiveSplit) -> (Root, &Range<Epoch>, Option<usize>, usize) {
    let table = split.table.as_ref().map(|table| Arc::as_ptr(table).addr());
    (split.description.sha256(), &split.epochs, table, split.cluster_leaves.len())
}
