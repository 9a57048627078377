//! Timing of the signing gate: when to ask the peers and beacon nodes, and when to store the fence.
//!
//! After a start, the signing history (slashing protection database) may have a *gap*: signatures
//! that it doesn't know about. The peers store our signatures and the cluster's consensus
//! *decisions*, so they can fill it. The gate keeps the node from signing until its peers have
//! confirmed the history, or until it has waited for the *fence*, the first epoch beyond the gap.
//! It also reads blocks to check that no *doppelganger* (another client with the same validator
//! key) is attesting.
//!
//! [`SigningGate`] has the rules. This module does no I/O and takes the time as an argument, so
//! nodes and simulations share it. The caller *polls* it regularly. Each `begin_` method hands out
//! a piece of work, and the caller reports the result to an `end_` method.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_beacon::{
    AttestationQuery, AttestationReport, BlockReadRequest, BlockReadResponse, BlockReadSchedule,
    SearchDepth,
};
use hearth_obol_duties::Cluster;
use hearth_runtime::quiet_time::is_quiet;
use hearth_slashing::{
    Agreements, FenceUpdate, OpenedHistory, PeerStatement, SigningGate, SigningReadiness,
};
use hearth_types::{ChainSpec, Epoch, MINUTE_MS, OperatorIndex, Slot, UnixMillis, ValidatorPubkey};

use crate::peer_history::encode_history_query;

/// Time between two polls. They continue while the node is signing.
pub const GATE_POLL_INTERVAL_MS: u64 = 500;
/// Shortest time between two replies to one operator, and between two queries to it.
const MIN_QUERY_INTERVAL_MS: u64 = 2_000;
/// Time between two queries to one operator after [`MAX_QUICK_QUERIES`] queries.
const SLOW_QUERY_INTERVAL_MS: u64 = 30_000;
/// How many consecutive queries an operator gets before we slow down.
const MAX_QUICK_QUERIES: u32 = 10;
/// How long to wait before retrying a failed write of the fence.
const STORE_RETRY_MS: u64 = 10_000;
/// How many past epochs a routine [`Comparison`] asks the peers about.
const COMPARED_EPOCHS: u64 = 2;
/// How long before genesis the history counts as complete without asking the peers. If the clock
/// shows an even earlier time, we assume that it's wrong.
const PRE_GENESIS_WINDOW_MS: u64 = 600_000;
/// If the wall clock gains more than this on the monotonic clock between two polls, it has jumped.
///
/// Two polls that are further apart than this also count as a jump, because on Windows `Instant`
/// keeps running while the computer sleeps. A poll is due every [`GATE_POLL_INTERVAL_MS`], and a
/// slow computer is only late by seconds.
const CLOCK_JUMP_MS: u64 = MINUTE_MS;
/// How far the start of a gap may be ahead of the time that the beacon nodes and peers show, before
/// our clock counts as ahead. Blocks can be missing for minutes, and peers send their time once a
/// minute.
const MAX_CLOCK_LEAD_MS: u64 = 600_000;
/// How many slots into an epoch the beacon nodes may take to report on the previous one.
const REPORT_GRACE_SLOTS: u64 = 2;

/// A reading of both the wall clock and a monotonic clock.
#[derive(Clone, Copy, Debug)]
pub struct ClockReading {
    /// The wall clock's time.
    pub now: UnixMillis,
    /// The monotonic clock's time, in milliseconds. Setting the wall clock doesn't affect it.
    pub monotonic_ms: u64,
}

/// Schedules the signing gate's work for one run of a cluster.
#[derive(Debug)]
pub struct SigningGateScheduler {
    /// The rules, which decide whether the node may sign.
    pub rules: SigningGate,
    spec: ChainSpec,
    peers: Vec<OperatorIndex>,
    /// The slot up to which the history is taken as complete. The gate's queries ask for everything
    /// after it.
    complete_until: Slot,
    /// The slot in which this node started or restarted its checks, moved forward when a fence
    /// ends a gap. The signing history has all later signatures.
    checks_began_slot: Slot,
    /// The monotonic time at which this node started, or restarted its checks.
    checks_began_ms: u64,
    /// The time of the latest poll. Other methods use it as the current time.
    last_poll: ClockReading,
    /// Peers with a query in flight.
    queries_in_flight: BTreeSet<OperatorIndex>,
    /// When and how often we have queried each peer.
    query_records: BTreeMap<OperatorIndex, QueryRecord>,
    /// The last epoch of the wait for which [`Self::requery_before_wait_ends`] has already run.
    requeried_for_wait: Option<Epoch>,
    /// Peers whose clients don't store the signatures of other operators.
    unsupported_peers: BTreeSet<OperatorIndex>,
    /// The monotonic time of our last reply to each peer.
    last_reply_ms: BTreeMap<OperatorIndex, u64>,
    /// Replies that the signer is storing, each with the latest target epoch among the decisions
    /// that it adds to the history. A reply can open a new gap, which an earlier fence update must
    /// not close.
    replies_being_stored: BTreeMap<OperatorIndex, Option<Epoch>>,
    /// The latest decisions that each peer has proved. They're only stored with the fence, because
    /// right after a start we don't know the validators' duties, which we need to check them.
    pending_decisions: BTreeMap<OperatorIndex, Agreements>,
    comparison: Comparison,
    fence_write: FenceWrite,
    validators: Arc<BTreeSet<ValidatorPubkey>>,
    /// Keeps track of reading our validators' attestations from blocks.
    block_scan: BlockReadSchedule,
    /// The latest time that a beacon node or a peer has shown.
    latest_external_time: UnixMillis,
    /// Readiness that [`Self::take_readiness_change`] last returned.
    last_reported_readiness: Option<SigningReadiness>,
    /// The epoch that [`Self::take_epoch_in_use`] last returned.
    last_epoch_in_use: Option<Epoch>,
}

/// Our queries to one peer since the checks began.
#[derive(Debug, Default)]
struct QueryRecord {
    /// The monotonic time of the latest query.
    last_ms: u64,
    /// Consecutive queries that the gate needed an answer to. A routine comparison resets it.
    consecutive_queries: u32,
}

impl QueryRecord {
    /// Whether enough time has passed to query this peer again.
    fn may_repeat(&self, monotonic_ms: u64) -> bool {
        let interval_ms = if self.consecutive_queries < MAX_QUICK_QUERIES {
            MIN_QUERY_INTERVAL_MS
        } else {
            SLOW_QUERY_INTERVAL_MS
        };
        monotonic_ms.saturating_sub(self.last_ms) > interval_ms
    }
}

/// The routine comparison of our history with the peers' records, which runs while the node signs.
#[derive(Debug)]
struct Comparison {
    /// The monotonic time at which the first comparison after a wait is due.
    first_due_ms: Option<u64>,
    /// The epoch of the latest comparison.
    last_epoch: Epoch,
    /// The peers that the current comparison still has to query.
    remaining_peers: BTreeSet<OperatorIndex>,
}

/// Progress of writing the fence to the signing history.
#[derive(Clone, Copy, Debug)]
enum FenceWrite {
    Idle,
    /// The signer is writing this update.
    Pending(FenceUpdate),
    /// The latest write has failed.
    Failed {
        retry_at_ms: u64,
    },
}

impl SigningGateScheduler {
    /// Creates the gate for a node that is starting. `last_agreed` is the slot of the latest
    /// decision in its history.
    pub fn new(
        cluster: &Cluster,
        spec: &ChainSpec,
        history: &OpenedHistory,
        last_agreed: Option<Slot>,
        reading: ClockReading,
    ) -> Self {
        let slot = spec.slot_at(reading.now).unwrap_or_default();
        let mut rules =
            SigningGate::new(cluster.operators, cluster.threshold, history, spec.epoch_of(slot));
        if let Some(izar) = spec.izar() {
            rules.set_izar(izar.epoch);
        }
        if let Some(agreed_slot) = last_agreed {
            rules.see_signed_decision(spec.epoch_of(agreed_slot));
        }

        let last_complete = match last_agreed {
            Some(agreed_slot) if history.gap.is_none() => agreed_slot,
            _ => Slot::default(),
        };
        // Go back an epoch, because the last decision may be on a block whose attestations came
        // later.
        let complete_until = last_complete.saturating_sub(spec.slots_per_epoch());

        Self {
            rules,
            spec: spec.clone(),
            peers: cluster.peers().collect(),
            complete_until,
            checks_began_slot: slot,
            checks_began_ms: reading.monotonic_ms,
            last_poll: reading,
            queries_in_flight: BTreeSet::new(),
            query_records: BTreeMap::new(),
            requeried_for_wait: None,
            unsupported_peers: BTreeSet::new(),
            last_reply_ms: BTreeMap::new(),
            replies_being_stored: BTreeMap::new(),
            pending_decisions: BTreeMap::new(),
            comparison: Comparison {
                first_due_ms: None,
                last_epoch: spec.epoch_of(slot),
                remaining_peers: BTreeSet::new(),
            },
            fence_write: FenceWrite::Idle,
            validators: Arc::new(cluster.validators.keys().copied().collect()),
            block_scan: BlockReadSchedule::default(),
            latest_external_time: UnixMillis::default(),
            last_reported_readiness: None,
            last_epoch_in_use: None,
        }
    }

    /// Advances the gate's time. `external_time` is the latest time that a beacon node or a peer
    /// shows. Returns whether the clock has jumped, which restarts the checks.
    pub fn poll(&mut self, reading: ClockReading, external_time: UnixMillis) -> bool {
        let previous = std::mem::replace(&mut self.last_poll, reading);
        let elapsed_ms = reading.monotonic_ms.saturating_sub(previous.monotonic_ms);

        // A jump forward means that the clock was set, the computer slept, or this is a copy of a
        // running machine. Only successive polls are compared, because the clocks drift apart over
        // weeks.
        let jumped_forward = elapsed_ms > CLOCK_JUMP_MS
            || reading.now.millis_since(previous.now) > elapsed_ms.saturating_add(CLOCK_JUMP_MS);
        // The clock is now more than an epoch before the one in which the checks began.
        let jumped_back = self.spec.epoch_of(self.checks_began_slot) > self.epoch().next();
        let has_jumped = jumped_forward || jumped_back;
        if has_jumped {
            self.restart_checks(epoch_at(&self.spec, previous.now));
        }

        // Keep the latest value, because a beacon node that stops responding shows no time.
        self.latest_external_time = self.latest_external_time.max(external_time);

        // Just before genesis, nothing can have been signed, so every peer counts as confirming
        // that.
        let genesis = self.spec.genesis_time;
        let now = self.epoch();
        if (genesis.saturating_sub(PRE_GENESIS_WINDOW_MS)..=genesis).contains(&reading.now) {
            let nothing_signed = PeerStatement {
                storing_since: now,
                is_history_settled: true,
                latest_lost_epoch: None,
            };
            for peer in &self.peers {
                self.rules.record_answer(*peer, nothing_signed, now);
            }
        }

        self.requery_before_wait_ends();
        has_jumped
    }

    /// Restarts the checks, as if the node had just started. `last_used` is the last epoch in which
    /// the history was in use.
    pub fn restart_checks(&mut self, last_used: Epoch) {
        self.checks_began_slot = self.slot();
        self.checks_began_ms = self.last_poll.monotonic_ms;
        self.query_records.clear();
        self.requeried_for_wait = None;
        self.rules.restart_after_clock_jump(last_used, self.epoch());
    }

    /// Has all peers queried again one slot before a wait ends, to detect a duplicate node that has
    /// signed with our key shares in the meantime.
    fn requery_before_wait_ends(&mut self) {
        let (SigningReadiness::Asking { last, .. } | SigningReadiness::Waiting { last, .. }) =
            self.rules.readiness(self.epoch())
        else {
            return;
        };

        let wait_end = self.spec.first_slot(last.next());
        if self.slot().next() >= wait_end && self.requeried_for_wait != Some(last) {
            self.requeried_for_wait = Some(last);
            self.query_records.clear();
            self.rules.discard_answers();
        }
    }

    /// Returns the readiness if it differs from the one that this method last returned.
    pub fn take_readiness_change(&mut self) -> Option<SigningReadiness> {
        let readiness = self.rules.readiness(self.epoch());
        if self.last_reported_readiness == Some(readiness) {
            return None;
        }

        // At the start of an epoch, the beacon nodes need a moment to report the previous one. A
        // node that is shown as ready stays so in the meantime.
        let awaits_report =
            readiness == SigningReadiness::Watching { attested: false } && !self.is_report_due();
        if awaits_report && self.last_reported_readiness == Some(SigningReadiness::Ready) {
            return None;
        }

        self.last_reported_readiness = Some(readiness);
        Some(readiness)
    }

    /// Returns the current epoch if the rollback marker should record that the history was in use
    /// in it. Otherwise every restart of an idle node would look like the end of a long pause.
    pub fn take_epoch_in_use(&mut self) -> Option<Epoch> {
        let now = self.epoch();
        let is_due = self.spec.is_izar(self.slot())
            && self.last_epoch_in_use != Some(now)
            && is_quiet(&self.spec, self.last_poll.now);
        // With a gap, a second start must need as many answers as the first.
        if !is_due || !self.rules.is_history_settled(now) {
            return None;
        }

        self.last_epoch_in_use = Some(now);
        Some(now)
    }

    /// Whether the beacon nodes have had the time to report the previous epoch.
    pub(crate) fn is_report_due(&self) -> bool {
        self.slot() >= self.spec.first_slot(self.epoch()).saturating_add(REPORT_GRACE_SLOTS)
    }

    /// Whether the wait is over, but the fence can't be stored because no beacon node or peer
    /// confirms our time.
    pub fn is_blocked_by_clock(&self) -> bool {
        self.clock_may_be_ahead()
            && self.rules.open_gap().is_some_and(|gap| self.epoch() >= gap.fence_epoch())
    }

    /// Whether the open gap starts well after any time that a beacon node or a peer has shown.
    ///
    /// A fence is never lowered, so one stored with a clock that is ahead would block signing until
    /// that future epoch. Waiting for a recent block or a peer costs nothing, because no duty is
    /// possible without them.
    fn clock_may_be_ahead(&self) -> bool {
        let Some(gap) = self.rules.open_gap() else { return false };
        let gap_start = self.spec.slot_start(self.spec.first_slot(gap.since));
        gap_start.millis_since(self.latest_external_time) > MAX_CLOCK_LEAD_MS
    }

    /// Returns the fence update that is due, with the peers' decisions to store along with it. Each
    /// update is handed out once, and [`Self::end_fence_write`] must follow.
    pub fn begin_fence_write(&mut self) -> Option<(FenceUpdate, Vec<Agreements>)> {
        let may_write = match self.fence_write {
            FenceWrite::Idle => true,
            FenceWrite::Pending(_) => false,
            FenceWrite::Failed { retry_at_ms } => self.last_poll.monotonic_ms >= retry_at_ms,
        };
        // The peers get half a slot to answer. Until then, only answers from all of them can rule
        // out a gap.
        let peers_had_time = self.last_poll.monotonic_ms.saturating_sub(self.checks_began_ms)
            >= self.spec.slot_ms() / 2;
        let update = self.rules.pending_fence_update(self.epoch(), peers_had_time)?;
        if !may_write || !self.replies_being_stored.is_empty() {
            return None;
        }

        let raises_fence = update.fence.epoch > self.rules.fence_epoch();
        if raises_fence && self.rules.open_gap().is_some() {
            if self.clock_may_be_ahead() {
                return None;
            }
            // A duplicate node may have signed with our key shares until now.
            self.checks_began_slot = self.checks_began_slot.max(self.slot().saturating_sub(1));
        }

        self.fence_write = FenceWrite::Pending(update);
        let until = self.unrecorded_until(update.fence.epoch);
        let decisions =
            self.pending_decisions.values().map(|agreed| agreed.clone().until(until)).collect();
        Some((update, decisions))
    }

    /// Records whether the history has stored the update. A failed write is retried later, since
    /// the disk may be full.
    pub fn end_fence_write(&mut self, is_stored: bool) {
        match self.fence_write {
            FenceWrite::Pending(update) if is_stored => {
                self.fence_write = FenceWrite::Idle;
                self.rules.confirm_stored(update, self.epoch());
                self.pending_decisions.clear();
            }
            _ => {
                self.fence_write = FenceWrite::Failed {
                    retry_at_ms: self.last_poll.monotonic_ms.saturating_add(STORE_RETRY_MS),
                }
            }
        }
    }

    /// The last slot in which our key shares may have signed without a trace in the signing
    /// history. That's the slot of the start, or the last slot before `fence` if it's later,
    /// because a duplicate node may have signed during the wait.
    ///
    /// For example, with 32 slots per epoch and a start in slot 330 (epoch 10), this is slot 383
    /// for a fence at epoch 12, and slot 330 for a fence at epoch 10 or earlier.
    fn unrecorded_until(&self, fence: Epoch) -> Slot {
        self.checks_began_slot.max(self.spec.first_slot(fence).saturating_sub(1))
    }

    /// Returns the queries that are due, with their peers.
    ///
    /// While this node signs, it compares its history with all peers a slot after the start, and
    /// then once an epoch. This reveals a duplicate node that signs with our key shares, and data
    /// that the disk has lost, without waiting for the next start.
    pub fn begin_due_queries(&mut self) -> Vec<(OperatorIndex, Vec<u8>)> {
        let now = self.epoch();
        let monotonic_ms = self.last_poll.monotonic_ms;

        // Once the history is confirmed as complete, only the routine comparison sends queries.
        if self.rules.is_history_settled(now) {
            // Only compare between duties, because storing the replies keeps the signer busy.
            if !is_quiet(&self.spec, self.last_poll.now) {
                return Vec::new();
            }
            self.begin_comparison_if_due(now, monotonic_ms);
            if self.comparison.remaining_peers.is_empty() {
                return Vec::new();
            }
        } else {
            // Keep postponing the first comparison until a slot after the history is confirmed.
            self.comparison.first_due_ms = Some(monotonic_ms.saturating_add(self.spec.slot_ms()));
            self.comparison.last_epoch = now;
        }

        let mut queries = Vec::new();
        for peer in self.peers.clone() {
            if let Some(query) = self.begin_query(peer) {
                queries.push((peer, query));
            }
        }
        queries
    }

    /// Marks the peers to query, if the first comparison is due or the epoch has changed.
    fn begin_comparison_if_due(&mut self, now: Epoch, monotonic_ms: u64) {
        let is_first_due =
            self.comparison.first_due_ms.is_some_and(|next_ms| monotonic_ms >= next_ms);
        if is_first_due {
            self.comparison.first_due_ms = None;
        }

        // Not `>`, because a clock that was ahead may be set back.
        let is_other_epoch = now != self.comparison.last_epoch;
        if !is_first_due && !is_other_epoch {
            return;
        }

        if now > Epoch::default() {
            let supporting =
                self.peers.iter().filter(|peer| !self.unsupported_peers.contains(peer));
            self.comparison.remaining_peers.extend(supporting);
        }
        self.comparison.last_epoch = now;
    }

    /// Returns the query for a peer if one is due, and marks it as in flight. [`Self::end_query`]
    /// must follow.
    ///
    /// A peer that connects late is queried too, because it may know signatures that all the others
    /// have lost.
    pub fn begin_query(&mut self, peer: OperatorIndex) -> Option<Vec<u8>> {
        let monotonic_ms = self.last_poll.monotonic_ms;
        let may_repeat =
            self.query_records.get(&peer).is_none_or(|record| record.may_repeat(monotonic_ms));
        let gate_needs_answer = self.rules.wants_answer_from(peer);
        let is_needed = gate_needs_answer || self.comparison.remaining_peers.contains(&peer);
        if !may_repeat || !is_needed || self.unsupported_peers.contains(&peer) {
            return None;
        }

        let is_in_flight = !self.queries_in_flight.insert(peer);
        if is_in_flight {
            return None;
        }

        let record = self.query_records.entry(peer).or_default();
        record.last_ms = monotonic_ms;
        record.consecutive_queries =
            if gate_needs_answer { record.consecutive_queries.saturating_add(1) } else { 0 };

        let recent = self.spec.first_slot(self.epoch().saturating_sub(COMPARED_EPOCHS));
        let after = if gate_needs_answer { self.complete_until } else { recent };
        Some(encode_history_query(after))
    }

    /// Handles the decisions in a peer's reply. Returns the ones that the caller should store now,
    /// along with the reply's signatures, or `None` if there are none or they wait for the next
    /// fence update. [`Self::end_query`] must follow.
    pub fn begin_reply(&mut self, from: OperatorIndex, agreed: Agreements) -> Option<Agreements> {
        let last_target = agreed.last_target(self.unrecorded_until(self.rules.fence_epoch()));
        self.replies_being_stored.insert(from, last_target);
        if let Some(slot) = agreed.last_slot() {
            self.rules.see_decision(self.spec.epoch_of(slot));
        }

        // While a gap is open, the decisions wait for the next fence update and are stored with it.
        if self.rules.open_gap().is_some() && !matches!(self.fence_write, FenceWrite::Pending(_)) {
            self.pending_decisions.insert(from, agreed);
            return None;
        }

        let fence = match self.fence_write {
            FenceWrite::Pending(update) => update.fence.epoch,
            FenceWrite::Idle | FenceWrite::Failed { .. } => self.rules.fence_epoch(),
        };
        let unrecorded = agreed.until(self.unrecorded_until(fence));
        if unrecorded.last_slot().is_some() { Some(unrecorded) } else { None }
    }

    /// Ends a query. `statement` is the peer's answer, or `None` if no answer was stored.
    pub fn end_query(&mut self, peer: OperatorIndex, statement: Option<PeerStatement>) {
        self.queries_in_flight.remove(&peer);
        let last_target = self.replies_being_stored.remove(&peer).flatten();
        self.comparison.remaining_peers.remove(&peer);

        let Some(statement) = statement else { return };
        if let Some(target) = last_target {
            self.rules.see_proven_attestation(target);
        }
        self.rules.record_answer(peer, statement, self.epoch());
    }

    /// Ends a query that the peer's client doesn't support.
    pub fn end_unsupported(&mut self, peer: OperatorIndex) {
        self.unsupported_peers.insert(peer);
        self.end_query(peer, None);
    }

    /// Returns whether we may reply to a peer's query now, and if so records the reply. Replies are
    /// rate limited, because each one reads the signing history.
    pub fn try_claim_reply(&mut self, peer: OperatorIndex, monotonic_ms: u64) -> bool {
        let is_allowed = self
            .last_reply_ms
            .get(&peer)
            .is_none_or(|last| monotonic_ms.saturating_sub(*last) >= MIN_QUERY_INTERVAL_MS);
        if is_allowed {
            self.last_reply_ms.insert(peer, monotonic_ms);
        }
        is_allowed
    }

    /// Returns the request to read our validators' attestations from blocks, if one is due.
    /// [`Self::end_block_scan`] must follow.
    ///
    /// `stopped` are the validators that are known to have a doppelganger. That doppelganger may
    /// never stop, so the remaining validators don't wait for it.
    pub fn begin_block_scan(
        &mut self,
        stopped: &BTreeSet<ValidatorPubkey>,
    ) -> Option<BlockReadRequest> {
        let now = self.slot();
        // Doppelganger protection needs past epochs that are *silent*: without any attestation from
        // our validators. `unreported_epoch` is the newest one that still lacks a report.
        let unreported_epoch = self.rules.epoch_needing_report(self.epoch());
        let awaits_silence = self.rules.awaits_silence(self.epoch());
        self.block_scan.begin(&self.spec, self.last_poll.now, unreported_epoch.is_some(), || {
            // The validators whose silence we need, each with the newest epoch to report on.
            let mut awaited = BTreeMap::new();
            if awaits_silence {
                awaited.extend(
                    self.validators
                        .difference(stopped)
                        .map(|validator| (*validator, unreported_epoch)),
                );
            }
            AttestationQuery {
                now,
                validators: Arc::clone(&self.validators),
                search_depth: SearchDepth::FirstInclusion,
                doppelganger_checks: awaited,
            }
        })
    }

    /// Tells the gate in which epochs the validators attested or were silent. Returns the report,
    /// so that the caller can check its attestations against the signing history.
    pub fn end_block_scan(
        &mut self,
        response: BlockReadResponse,
        stopped: &BTreeSet<ValidatorPubkey>,
    ) -> AttestationReport {
        let report = self.block_scan.end(response, self.last_poll.now);
        let running = &*self.validators - stopped;
        for (past, activity) in report.group_activity_by_epoch(&running) {
            self.rules.see_activity(past, report.requested_in_epoch, activity);
        }
        report
    }

    /// The epoch of the latest poll.
    pub fn epoch(&self) -> Epoch {
        self.spec.epoch_of(self.slot())
    }

    fn slot(&self) -> Slot {
        self.spec.slot_at(self.last_poll.now).unwrap_or_default()
    }
}

/// Returns the epoch at time `now`, or epoch 0 before genesis.
pub(crate) fn epoch_at(spec: &ChainSpec, now: UnixMillis) -> Epoch {
    spec.epoch_of(spec.slot_at(now).unwrap_or_default())
}
