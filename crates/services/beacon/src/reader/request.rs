//! Runs one read of the block reader, which finds out whether some validators have attested
//! recently. It asks the beacon nodes for blocks, best node first, and builds the report.
//!
//! If the blocks can't show whether a validator under a doppelganger check attested in an
//! epoch, the read falls back to that epoch's attestation rewards.
//!
//! A head is *current* if it's close enough to the clock to prove that an attestation is missing.
//! See [`NodeRead::is_current`].

use std::collections::BTreeMap;

use hearth_duties::BeaconFailure;
use hearth_types::{Activity, ChainSpec, Epoch, Slot, ValidatorPubkey};

use super::query::{
    AttestationQuery, AttestationReport, DoppelgangerEvidence, ReadFailure, reported_epochs,
};
use super::source::ChainSource;
use super::votes::{AttestationSearch, NodeRead};
use crate::finality::REWARDS_FINAL_AFTER;

/// A query, together with everything that the caller's earlier reads have found.
#[derive(Debug)]
pub struct BlockReadRequest {
    pub(super) query: AttestationQuery,
    pub(super) state: Box<ReaderState>,
    /// Whether to report nothing without asking, because the caller can't sign in this fork anyway.
    pub(super) is_skipped: bool,
}

/// Result of a [`BlockReadRequest`], for [`BlockReadSchedule::end`](super::BlockReadSchedule::end).
#[derive(Debug)]
pub struct BlockReadResponse {
    pub(super) report: AttestationReport,
    pub(super) state: Box<ReaderState>,
}

/// What one read passes on to the next.
#[derive(Debug, Default)]
pub(super) struct ReaderState {
    search: AttestationSearch,
    /// The slot of the head up to which the latest read got all blocks. `None` if it failed.
    read_until_slot: Option<Slot>,
    /// The reads that have failed in close succession since the last complete one.
    failure_streak: Option<FailureStreak>,
}

/// Slots of the first and the latest read in a series of failures.
#[derive(Clone, Copy, Debug)]
struct FailureStreak {
    first: Slot,
    latest: Slot,
}

/// How far reading the blocks got.
#[derive(Debug)]
enum BlocksOutcome {
    /// The beacon node didn't respond, isn't synced, or has a head that is far from the clock.
    NotFollowing(ReadFailure),
    /// A beacon node has served its blocks up to an old head.
    Behind(Slot),
    /// The read has failed. `is_current` says whether that beacon node had a current head.
    Failed { failure: ReadFailure, is_current: bool },
    /// All blocks are read up to a current head.
    Complete(Slot),
}

impl BlockReadRequest {
    /// Creates a request that starts from scratch, such as for a one-off command.
    pub fn new(query: AttestationQuery) -> Self {
        Self { query, state: Box::default(), is_skipped: false }
    }

    /// Epoch of the query.
    pub(super) fn epoch(&self, spec: &ChainSpec) -> Epoch {
        spec.epoch_of(self.query.now)
    }

    /// Reads from these beacon nodes, best first. Dropping the future loses what earlier reads have
    /// found.
    pub async fn read(self, spec: &ChainSpec, sources: &[impl ChainSource]) -> BlockReadResponse {
        let Self { query, mut state, is_skipped } = self;
        let mut report = AttestationReport {
            requested_in_epoch: spec.epoch_of(query.now),
            ..AttestationReport::default()
        };
        if is_skipped {
            return BlockReadResponse { report, state };
        }
        state.search.prepare_read(spec, &query);

        // Set if reads from an up-to-date beacon node have kept failing for a whole epoch.
        let mut is_unreadable = false;
        let needs_requests = state.read_until_slot.is_none() || !state.search.is_idle(spec, &query);
        if needs_requests {
            state.read_until_slot = None;
            match read_blocks_from_any_node(&mut state.search, spec, &query, sources).await {
                BlocksOutcome::Complete(head) => {
                    state.read_until_slot = Some(head);
                    state.failure_streak = None;
                }
                BlocksOutcome::Behind(head) => state.read_until_slot = Some(head),
                BlocksOutcome::NotFollowing(failure)
                | BlocksOutcome::Failed { failure, is_current: false } => {
                    report.blocks_failure = Some(failure);
                }
                BlocksOutcome::Failed { failure, is_current: true } => {
                    report.blocks_failure = Some(failure);
                    is_unreadable = state.record_failure(spec, query.now);
                }
            }

            let wanted =
                rewards_to_request(&state.search, &query, report.requested_in_epoch, is_unreadable);
            report.rewards_failure =
                read_rewards_from_any_node(&mut state.search, spec, &query, sources, wanted)
                    .await
                    .err();
        }

        report.read_until_slot = state.read_until_slot;
        report.leaves = state.search.take_leaves();
        report.attestations = state.search.take_attestations();
        report.attestations.retain(|(validator, _)| query.validators.contains(validator));

        for validator in query.doppelganger_checks.keys() {
            let mut epochs = Vec::new();
            for epoch in reported_epochs(report.requested_in_epoch) {
                let activity = match state.search.activity(validator, epoch) {
                    // The previous epoch's rewards aren't final yet, so only blocks could have
                    // shown its activity.
                    None if is_unreadable && epoch.next() == report.requested_in_epoch => {
                        Some(Activity::Unknown)
                    }
                    known => known,
                };
                epochs.push((epoch, activity));
            }

            let duties_from = state.search.duties_from(validator);
            report.doppelganger_evidence.insert(
                *validator,
                DoppelgangerEvidence { duties_from, activity_by_epoch: epochs },
            );
        }

        BlockReadResponse { report, state }
    }
}

impl BlockReadResponse {
    /// The result of the read.
    pub const fn report(&self) -> &AttestationReport {
        &self.report
    }

    /// Creates a request that continues this read. Its report only lists new attestations.
    pub fn followed_by(self, query: AttestationQuery) -> BlockReadRequest {
        BlockReadRequest { query, state: self.state, is_skipped: false }
    }
}

impl ReaderState {
    /// Counts a failed read at a current head. Returns whether reads have kept failing for an
    /// epoch.
    ///
    /// Once this returns `true`, the previous epoch is reported as [`Activity::Unknown`], and older
    /// epochs count in its place. A few isolated failures must not cause that, because rewards can
    /// never show what happened in the previous epoch.
    fn record_failure(&mut self, spec: &ChainSpec, now: Slot) -> bool {
        let max_gap = spec.slots_per_epoch().div_ceil(2);
        let is_close = |latest: Slot| (latest..=latest.saturating_add(max_gap)).contains(&now);
        let first = match self.failure_streak {
            Some(streak) if is_close(streak.latest) => streak.first,
            _ => now,
        };
        self.failure_streak = Some(FailureStreak { first, latest: now });

        first.saturating_add(spec.slots_per_epoch()) <= now
    }
}

impl BlocksOutcome {
    /// Ranks the outcomes of several beacon nodes. The read uses the first one with the highest
    /// rank.
    const fn rank(&self) -> u8 {
        match self {
            Self::NotFollowing(_) => 0,
            Self::Failed { is_current: false, .. } => 1,
            Self::Behind(_) => 2,
            Self::Failed { is_current: true, .. } => 3,
            Self::Complete(_) => 4,
        }
    }
}

/// Asks one beacon node after the other, until one has served all blocks up to a current head.
async fn read_blocks_from_any_node(
    search: &mut AttestationSearch,
    spec: &ChainSpec,
    query: &AttestationQuery,
    sources: &[impl ChainSource],
) -> BlocksOutcome {
    let mut best: Option<BlocksOutcome> = None;
    for source in sources {
        if !source.is_worth_asking() {
            continue;
        }

        let has_seen_current_head =
            matches!(best, Some(BlocksOutcome::Failed { is_current: true, .. }));
        let outcome = match begin_read(spec, query, source).await {
            // Skip a node with an old head once another node has shown a current one, because going
            // back to the old head would look like a reorg.
            Ok(read) if has_seen_current_head && !read.is_current(read.synced_head) => continue,
            Ok(read) => read_blocks_from_node(search, &read).await,
            Err(failure) => BlocksOutcome::NotFollowing(failure),
        };
        if matches!(outcome, BlocksOutcome::Complete(_)) {
            return outcome;
        }

        if best.as_ref().is_none_or(|best| best.rank() < outcome.rank()) {
            best = Some(outcome);
        }
    }

    best.unwrap_or_else(|| BlocksOutcome::NotFollowing(no_usable_node()))
}

/// Begins a read from a beacon node. Fails unless it's synced, with a head near the clock.
async fn begin_read<'a, S: ChainSource>(
    spec: &'a ChainSpec,
    query: &'a AttestationQuery,
    source: &'a S,
) -> Result<NodeRead<'a, S>, ReadFailure> {
    let read = NodeRead { spec, query, source, synced_head: source.synced_head().await? };
    read.check_head_near_clock(read.synced_head)?;
    Ok(read)
}

/// Reads the blocks from one beacon node, and records the result for that node's status.
async fn read_blocks_from_node(
    search: &mut AttestationSearch,
    read: &NodeRead<'_, impl ChainSource>,
) -> BlocksOutcome {
    let blocks_before = search.blocks_read();
    match search.read_blocks(read).await {
        Ok(head) => {
            if search.blocks_read() > blocks_before {
                read.source.note(read.query.now, Ok(()));
            }
            if read.is_current(head) {
                BlocksOutcome::Complete(head)
            } else {
                BlocksOutcome::Behind(head)
            }
        }
        Err(failure) => {
            read.source.note(read.query.now, Err(&failure));
            BlocksOutcome::Failed { failure, is_current: read.is_current(read.synced_head) }
        }
    }
}

/// Lists, by epoch, the validators under a doppelganger check whose activity the blocks haven't
/// shown, and whose rewards are needed instead.
fn rewards_to_request(
    search: &AttestationSearch,
    query: &AttestationQuery,
    now: Epoch,
    is_unreadable: bool,
) -> BTreeMap<Epoch, Vec<ValidatorPubkey>> {
    let mut wanted = BTreeMap::<Epoch, Vec<ValidatorPubkey>>::new();
    for (validator, needed_epoch) in &query.doppelganger_checks {
        let Some(needed_epoch) = *needed_epoch else { continue };
        for epoch in reported_epochs(now) {
            let has_final_rewards = epoch.saturating_add(REWARDS_FINAL_AFTER) <= now;
            if !has_final_rewards {
                continue;
            }

            // If blocks are unreadable and the previous epoch is needed, the two epochs before it
            // take its place. Both are requested at once, to be in time for the first duties.
            let is_needed = epoch == needed_epoch || (is_unreadable && needed_epoch.next() == now);
            if is_needed
                && search.was_active(validator, epoch)
                && search.activity(validator, epoch).is_none()
            {
                wanted.entry(epoch).or_default().push(*validator);
            }
        }
    }
    wanted
}

/// Requests rewards, newest epoch first, each from the first beacon node that has them. If no node
/// is recent enough to be asked, nothing is learned, and the result is still `Ok`.
async fn read_rewards_from_any_node(
    search: &mut AttestationSearch,
    spec: &ChainSpec,
    query: &AttestationQuery,
    sources: &[impl ChainSource],
    wanted: BTreeMap<Epoch, Vec<ValidatorPubkey>>,
) -> Result<(), ReadFailure> {
    let now = spec.epoch_of(query.now);
    for (epoch, validators) in wanted.into_iter().rev() {
        let mut outcome = Ok(());
        for source in sources {
            if !source.is_worth_asking() {
                continue;
            }
            let Ok(read) = begin_read(spec, query, source).await else { continue };

            // The rewards only become final with the first block of the current epoch, so the node
            // must have that block.
            if spec.epoch_of(read.synced_head) < now || !read.is_current(read.synced_head) {
                continue;
            }

            outcome = search.read_rewards(spec, source, epoch, &validators).await;
            if outcome.is_ok() {
                break;
            }
        }
        outcome?;
    }
    Ok(())
}

fn no_usable_node() -> ReadFailure {
    BeaconFailure::Unreachable("none is usable".into()).into()
}
