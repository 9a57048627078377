//! Holds peers' messages for duties that haven't begun on this node yet. A peer's clock may be
//! ahead, or our beacon node may be behind.
//!
//! A duty is *near* if it's within a few slots of the clock. Only duties that are signed ahead of
//! time, such as selection proofs, are kept when they are *far*.

use std::collections::BTreeMap;

use hearth_types::{ChainSpec, Duty, DutyKind, MAX_BUILDERS, OperatorIndex, Slot};

use crate::agree::{EarlyConsensus, needs_consensus};
use crate::message::DutyMember;
use crate::values::Values;
use crate::{Cluster, ConsensusMessage, Partial, PartialSet, SignatureParts};

/// How many slots ahead of the clock a duty still counts as near.
const SLOTS_AHEAD: u64 = 1;
/// How many slots behind the clock a duty still counts as near.
const SLOTS_BEHIND: u64 = 2;
/// How many epochs ahead selection proofs and proposer preferences may be signed.
const EPOCHS_AHEAD: u64 = 2;
/// How many partial signatures for far duties a peer may store for each validator. A validator
/// attests once per epoch, and few validators are in the sync committee.
const FAR_PARTIALS_PER_VALIDATOR: usize = 8;
/// The lowest limit on a peer's partial signatures for far duties. It allows for a small cluster
/// whose validators are all in the sync committee.
///
/// So each peer's limit is `max(8 * validators, 2048)`.
const MIN_FAR_PARTIALS_LIMIT: usize = 2_048;

/// How many messages with parts of a signature a peer may store. That's both rounds for the
/// preferences of two epochs, and as many again for the duties of the near slots.
const MAX_PARTS_PER_PEER: usize = 256;

/// Messages that are waiting for their duty to begin.
///
/// Its size is bounded. Consensus messages are only stored for expected duties, within
/// [`EarlyConsensus`]'s limits for each peer. In the near slots, a peer may also store one partial
/// signature for each duty and validator (or subcommittee). The constants above limit its partial
/// signatures for far duties.
#[derive(Debug, Default)]
pub(crate) struct Inbox {
    consensus: BTreeMap<Duty, EarlyConsensus>,
    partials: BTreeMap<Duty, PartialsByPeer>,
    parts: Vec<(OperatorIndex, SignatureParts)>,
    /// The number of partial signatures that each peer has stored for far duties.
    far_partial_counts: BTreeMap<OperatorIndex, usize>,
}

type PartialsByPeer = BTreeMap<OperatorIndex, BTreeMap<DutyMember, Partial>>;

/// Early messages of one duty.
#[derive(Debug)]
pub(crate) struct EarlyMessages {
    pub(crate) consensus: EarlyConsensus,
    pub(crate) partials: PartialsByPeer,
    pub(crate) parts: Vec<(OperatorIndex, SignatureParts)>,
}

impl Inbox {
    /// Stores a consensus message that `from` delivered. Drops it if the duty is too far away or
    /// the peer's limit is reached.
    pub(crate) fn store_consensus(
        &mut self,
        spec: &ChainSpec,
        now: Slot,
        cluster: &Cluster,
        from: OperatorIndex,
        message: ConsensusMessage,
    ) {
        let duty = message.duty;
        if is_expected(spec, now, duty) && needs_consensus(spec, duty) {
            let new_store = || EarlyConsensus::new(Values::for_duty(spec, duty, cluster));
            self.consensus.entry(duty).or_insert_with(new_store).store(from, message);
        }
    }

    /// Stores partial signatures that the peer `from` delivered, at most one for each validator and
    /// subcommittee. Drops those that are too early, too late or for unknown validators.
    pub(crate) fn store_partials(
        &mut self,
        spec: &ChainSpec,
        now: Slot,
        cluster: &Cluster,
        from: OperatorIndex,
        set: PartialSet,
    ) {
        let duty = set.duty;
        let is_far = !is_near(now, duty.slot);
        let max_far =
            (cluster.validators.len() * FAR_PARTIALS_PER_VALIDATOR).max(MIN_FAR_PARTIALS_LIMIT);
        // A block's partial signature comes with the block, which is large. An operator that begins
        // the duty late isn't needed for it anyway.
        if duty.kind == DutyKind::Proposer || !is_expected(spec, now, duty) {
            return;
        }

        let far_count = self.far_partial_counts.entry(from).or_default();
        let stored = self.partials.entry(duty).or_default().entry(from).or_default();
        for partial in set.partials {
            let member = DutyMember::from_message(partial.validator, &partial.message);
            if let Some(earlier) = stored.get_mut(&member) {
                // Only proposer preferences may be replaced. Otherwise the first signature stays.
                if duty.kind == DutyKind::ProposerPreferences {
                    *earlier = partial;
                }
                continue;
            }

            let too_many_far = is_far && *far_count >= max_far;
            let too_many_builders =
                duty.kind == DutyKind::BuilderAuth && stored.len() >= MAX_BUILDERS;
            if too_many_far
                || too_many_builders
                || !cluster.validators.contains_key(&partial.validator)
            {
                continue;
            }

            *far_count += usize::from(is_far);
            stored.insert(member, partial);
        }
    }

    /// Stores a peer's parts of a signature, unless their duty is too far away or it has too many.
    pub(crate) fn store_parts(
        &mut self,
        spec: &ChainSpec,
        now: Slot,
        from: OperatorIndex,
        parts: SignatureParts,
    ) {
        let stored = self.parts.iter().filter(|(peer, _)| *peer == from).count();
        if stored < MAX_PARTS_PER_PEER && is_expected(spec, now, parts.duty) {
            self.parts.push((from, parts));
        }
    }

    /// Removes and returns the early messages of a duty that begins.
    pub(crate) fn take(
        &mut self,
        spec: &ChainSpec,
        cluster: &Cluster,
        duty: Duty,
    ) -> EarlyMessages {
        let consensus = self.consensus.remove(&duty);
        EarlyMessages {
            consensus: consensus
                .unwrap_or_else(|| EarlyConsensus::new(Values::for_duty(spec, duty, cluster))),
            partials: self.partials.remove(&duty).unwrap_or_default(),
            parts: self.parts.extract_if(.., |(_, parts)| parts.duty == duty).collect(),
        }
    }

    /// Moves on to slot `now`. Removes messages that are too old, and recounts the far signatures,
    /// because some of their duties are now near.
    pub(crate) fn advance(&mut self, now: Slot) {
        let is_open = |duty: &Duty| duty.slot.saturating_add(SLOTS_BEHIND) >= now;
        self.consensus.retain(|duty, _| is_open(duty));
        self.partials.retain(|duty, _| is_open(duty));
        self.parts.retain(|(_, parts)| is_open(&parts.duty));

        self.far_partial_counts.clear();
        for (_, by_peer) in self.partials.iter().filter(|(duty, _)| !is_near(now, duty.slot)) {
            for (peer, partials) in by_peer {
                *self.far_partial_counts.entry(*peer).or_default() += partials.len();
            }
        }
    }
}

/// Whether an honest peer may be working on a duty in slot `now`.
fn is_expected(spec: &ChainSpec, now: Slot, duty: Duty) -> bool {
    match duty.kind {
        DutyKind::PrepareAggregator
        | DutyKind::PrepareSyncContribution
        | DutyKind::ProposerPreferences
        | DutyKind::BuilderAuth => {
            let epochs = spec.epoch_of(now)..=spec.epoch_of(now).saturating_add(EPOCHS_AHEAD);
            epochs.contains(&spec.epoch_of(duty.slot))
        }
        // A RANDAO reveal is signed one slot ahead, and a peer's clock may be ahead as well.
        DutyKind::Randao => is_near(now.next(), duty.slot),
        _ => is_near(now, duty.slot),
    }
}

fn is_near(now: Slot, slot: Slot) -> bool {
    slot <= now.saturating_add(SLOTS_AHEAD) && slot.saturating_add(SLOTS_BEHIND) >= now
}
