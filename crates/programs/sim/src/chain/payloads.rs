//! Execution payload envelopes and payload attestations, from Gloas on.
//!
//! On a public chain, a validator is rarely in the payload timeliness committee (PTC). Here, one
//! validator has that duty in one slot of each epoch, and only on request.

use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::k1::keccak256;
use hearth_types::{
    CommitteeIndex, Epoch, ExecutionAddress, NonSlashableMessage, PayloadAttestationMessage,
    PayloadStatus, Proposal, PtcDuty, Root, Shape, Slot, UnixMillis, ValidatorIndex,
    ValidatorSignature,
};

use super::{BeaconNodeId, Chain, DutyCounts, Rejection};

/// Proposers outside the simulation withhold one payload in this many slots. The number is odd, so
/// that this happens in all parts of an epoch.
const WITHHELD_EVERY: u64 = 5;

#[derive(Debug, Default)]
pub(super) struct Payloads {
    /// Whether the PTC duty is assigned, even if the chain doesn't assign all duties.
    has_committee: bool,
    /// SSZ of each accepted block, which its envelope must match.
    pub(super) blocks: BTreeMap<Slot, Vec<u8>>,
    /// Fee recipient of each accepted payload. Before Gloas, the payload comes with its block.
    pub(super) paid: BTreeMap<Slot, ExecutionAddress>,
    /// Slots whose payload is accepted, but never reaches the rest of the network.
    lost: BTreeSet<Slot>,
    /// Slots whose PTC member has attested.
    attested: BTreeSet<Slot>,
    /// The beacon nodes that only keep their last payload, with what they built last.
    last_built: BTreeMap<BeaconNodeId, Option<LastBuilt>>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct LastBuilt {
    slot: Slot,
    state_root: Root,
}

impl Chain {
    /// Assigns payload attestations.
    #[must_use]
    pub const fn with_payload_committee(mut self) -> Self {
        self.payloads.has_committee = true;
        self
    }

    /// Accepts a `SignedExecutionPayloadEnvelope` in SSZ that arrives at a beacon node at `now`, or
    /// returns why it was rejected. `with_blobs` means that `bytes` is a
    /// `SignedExecutionPayloadEnvelopeContents`.
    ///
    /// The first one for a slot counts. A late one is accepted, as by a real beacon node, but the
    /// chain doesn't build on it.
    pub fn submit_envelope(
        &mut self,
        node: BeaconNodeId,
        bytes: &[u8],
        with_blobs: bool,
        now: UnixMillis,
    ) -> Result<(), Rejection> {
        let (signed, blobs) = if with_blobs {
            let (signed, blobs) = split_after_field(bytes, 0).unwrap_or_default();
            (signed, Some(blobs))
        } else {
            (bytes, None)
        };

        let preset = &self.spec.preset;
        let shape = Shape::signed_envelope(self.spec.payload_fork_at(self.head));
        let envelope = shape.part(preset, signed, "message")?;
        let signature =
            ValidatorSignature::from_bytes(shape.part(preset, signed, "signature")?.bytes());
        let signature = signature.ok_or(Rejection::Elsewhere("signature"))?;
        let slot = envelope.part(preset, "payload")?.part(preset, "slot_number")?.number()?;
        let slot = Slot::new(slot);
        if slot != self.head {
            return Err(Rejection::OutOfTime(slot));
        }
        self.check_import(node, slot, now)?;

        let proposal = self.join_with_block(node, slot, envelope.bytes(), blobs)?;
        let root = proposal.payload.ok_or(Rejection::Elsewhere("payload"))?.root;
        let message = NonSlashableMessage::Payload { slot, root };
        self.check_message(proposal.header.proposer_index, slot, message, &signature)?;

        let is_late = now > self.spec.payload_due(slot) || self.is_displaced(node, &proposal);
        if !is_late && !self.payloads.lost.contains(&slot) {
            self.payloads.paid.entry(slot).or_insert(proposal.fee_recipient);
        }
        Ok(())
    }

    /// Checks that an envelope belongs to the accepted block of `slot`, and that the beacon node
    /// has its blobs. `blobs` holds the proofs and blobs that came with the envelope.
    fn join_with_block(
        &self,
        node: BeaconNodeId,
        slot: Slot,
        envelope: &[u8],
        blobs: Option<&[u8]>,
    ) -> Result<Proposal, Rejection> {
        let block = self.payloads.blocks.get(&slot).ok_or(Self::UNKNOWN_BLOCK)?;

        // The blobs are made up, so comparing them takes the place of verifying their proofs.
        if let Some(built) = self.find_built(block, envelope) {
            let (_, expected) = split_after_field(&built.proposal.bytes, 1).unwrap_or_default();
            let has_blobs = match blobs {
                Some(blobs) => blobs == expected,
                None => built.node == node || expected.is_empty(),
            };
            return if has_blobs {
                Ok(built.proposal.clone())
            } else {
                Err(Rejection::MissingBlobs)
            };
        }

        // Reading both together checks the envelope against the block's root and its bid.
        let contents = Proposal::with_payload(block, envelope);
        let fork = self.spec.payload_fork_at(slot);
        let proposal = Proposal::read(&self.spec, fork, false, contents.into())
            .map_err(|_| Rejection::Elsewhere("payload"))?;
        if proposal.payload.is_some_and(|payload| !payload.has_blobs()) {
            return Err(Rejection::MissingBlobs);
        }
        Ok(proposal)
    }

    /// Makes a beacon node build a new payload for each request, and only keep the last one, as
    /// Prysm does. It then takes too long to publish any other.
    pub fn keep_only_last_payload(&mut self, node: BeaconNodeId) {
        self.payloads.last_built.entry(node).or_default();
    }

    /// Records that a beacon node builds a block, and returns that block's state root. `usual` is
    /// the root of its first block in the slot.
    pub(super) fn record_build(&mut self, node: BeaconNodeId, slot: Slot, usual: Root) -> Root {
        let Some(last) = self.payloads.last_built.get_mut(&node) else { return usual };
        let state_root = match last {
            Some(last) if last.slot == slot => Root::new(keccak256(last.state_root.as_bytes())),
            _ => usual,
        };
        *last = Some(LastBuilt { slot, state_root });
        state_root
    }

    /// Whether a beacon node only keeps its last payload, and this block has another one.
    pub(super) fn is_displaced(&self, node: BeaconNodeId, block: &Proposal) -> bool {
        let built = LastBuilt { slot: block.header.slot, state_root: block.header.state_root };
        self.payloads.last_built.get(&node).is_some_and(|last| *last != Some(built))
    }

    /// Makes the chain skip the payload of a future slot, even if it's published on time.
    pub fn lose_payload(&mut self, slot: Slot) {
        self.payloads.lost.insert(slot);
    }

    /// The fee recipient of the accepted block in `slot`. From Gloas on, a block pays nobody until
    /// its envelope is accepted.
    pub fn paid_in(&self, slot: Slot) -> Option<ExecutionAddress> {
        self.payloads.paid.get(&slot).copied()
    }

    /// Whether a proposer from outside the simulation withholds the payload of `slot`.
    pub(crate) fn is_withheld(&self, slot: Slot) -> bool {
        self.spec.is_gloas(slot)
            && slot.get() % WITHHELD_EVERY == WITHHELD_EVERY - 1
            && self.proposer(slot).is_none()
    }

    pub(crate) fn has_payload(&self, slot: Slot) -> bool {
        if self.has_proposal(slot) { self.paid_in(slot).is_some() } else { !self.is_withheld(slot) }
    }

    /// The `index` field of an attestation in `slot`, at a beacon node with this head. From Gloas
    /// on, it's 1 if the head block is from an earlier slot and its payload is present. Otherwise
    /// it's 0.
    pub(crate) fn attestation_index(&self, slot: Slot, head: Slot) -> CommitteeIndex {
        let block = self.branch.block_slot_at(head);
        CommitteeIndex::new(u64::from(
            self.spec.is_gloas(slot) && block < slot && self.has_payload(block),
        ))
    }

    /// Refuses a request for payload committees before the Gloas fork, as Prysm and Lodestar do.
    pub(crate) fn check_payload_committees_exist(&self) -> Result<(), Rejection> {
        if self.spec.is_gloas(self.head) { Ok(()) } else { Err(Rejection::Elsewhere("fork")) }
    }

    /// Payload attestation duties of these validators in an epoch.
    pub fn payload_duties(&self, epoch: Epoch, asked: &[ValidatorIndex]) -> Vec<PtcDuty> {
        self.payload_duty(epoch)
            .into_iter()
            .filter(|duty| asked.contains(&duty.validator_index))
            .collect()
    }

    /// The epoch's one PTC duty, if it has one. Both the slot and the validator rotate with the
    /// epoch.
    fn payload_duty(&self, epoch: Epoch) -> Option<PtcDuty> {
        let slot =
            self.spec.first_slot(epoch).saturating_add(epoch.get() % self.spec.slots_per_epoch());
        let validator_index =
            ValidatorIndex::new(epoch.get().checked_rem(self.validators.len() as u64)?);

        if !(self.payloads.has_committee || self.assigns_all_duties())
            || !self.spec.is_gloas(slot)
            || !self.has_duties(validator_index, epoch)
        {
            return None;
        }
        Some(PtcDuty { pubkey: self.key_in(validator_index, epoch)?, validator_index, slot })
    }

    fn payload_attester(&self, slot: Slot) -> Option<ValidatorIndex> {
        let duty = self.payload_duty(self.spec.epoch_of(slot)).filter(|duty| duty.slot == slot)?;
        Some(duty.validator_index)
    }

    /// What an honest committee member attests to. `None` if the slot has no block.
    pub fn payload_status(&self, slot: Slot) -> Option<PayloadStatus> {
        if !self.has_block(slot) {
            return None;
        }
        let is_present = self.has_payload(slot);
        Some(PayloadStatus {
            beacon_block_root: self.root_at(slot),
            slot,
            payload_present: is_present,
            blob_data_available: is_present,
        })
    }

    /// Accepts a payload attestation, or returns why it was rejected.
    pub fn submit_payload_attestation(
        &mut self,
        message: &PayloadAttestationMessage<ValidatorSignature>,
    ) -> Result<(), Rejection> {
        let PayloadAttestationMessage { validator_index: validator, data, .. } = *message;
        let slot = data.slot;

        // As with sync committee messages, the previous slot is accepted because clocks differ.
        if slot > self.head || slot.next() < self.head {
            return Err(Rejection::OutOfTime(slot));
        }
        if self.payload_attester(slot) != Some(validator) {
            return Err(Rejection::NotInPayloadCommittee { validator, slot });
        }
        if !self.branches().any(|branch| branch.slot_of(data.beacon_block_root) == Some(slot)) {
            return Err(Rejection::Elsewhere("block"));
        }
        let status = NonSlashableMessage::PayloadAttestation(data);
        self.check_message(validator, slot, status, &message.signature)?;

        self.payloads.attested.insert(slot);
        Ok(())
    }

    pub(super) fn payload_attestation_counts(&self, slot: Slot) -> DutyCounts {
        let is_due = self.payload_attester(slot).is_some() && self.has_block(slot);
        DutyCounts::single(is_due, self.payloads.attested.contains(&slot))
    }
}

/// The field at `position` in an SSZ container whose fields all have a variable length, and the
/// bytes of the fields after it.
fn split_after_field(container: &[u8], position: usize) -> Option<(&[u8], &[u8])> {
    let [start, end, ..] = container.as_chunks::<4>().0.get(position..)? else { return None };
    let [start, end] = [start, end].map(|offset| u32::from_le_bytes(*offset) as usize);
    Some((container.get(start..end)?, container.get(end..)?))
}
