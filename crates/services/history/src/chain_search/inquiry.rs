//! Works out whether one duty made it on chain, by reading the blocks one after another. Does no
//! I/O.
//!
//! The first block after a slot also shows how many validators of the whole network attested on
//! time. From Gloas on, it also decides a proposal, which needs its payload on chain too.

use hearth_api::duty::{NetworkVotes, OnChain};
use hearth_beacon::{Block, Committee, CommitteePositions, last_block_for};
use hearth_types::{ChainSpec, Duty, DutyKind, ExecutionAddress, Slot, SyncDuty, ValidatorIndex};

use super::payload::PayloadInquiry;
use super::search::ChainRequest;

/// A block doesn't fit the fork or the blocks that were read before it, because of a reorg or a
/// wrong response. The inquiry has been restarted.
pub(super) struct InconsistentBlock;

/// The search for one duty, with its result so far.
pub(super) struct Inquiry {
    duty: Duty,
    pub(super) validators: Vec<ValidatorIndex>,
    pub(super) found: OnChain,
    /// Slot of the next block to read.
    pub(super) next: Slot,
    /// The validators' positions in their beacon committees, once they are known.
    places: Option<CommitteePositions>,
    /// Each validator's positions in the sync committee, in the order of `validators`.
    sync_places: Option<Vec<Vec<u64>>>,
    /// The payload of a Gloas proposal. It outlasts a restart, so that it's only downloaded once.
    /// It's boxed because few duties have one.
    payload: Option<Box<PayloadInquiry>>,
}

impl Inquiry {
    pub(super) fn new(duty: Duty, validators: Vec<ValidatorIndex>) -> Self {
        let found = OnChain::default();
        let next = duty.slot;
        let mut inquiry =
            Self { duty, validators, found, next, places: None, sync_places: None, payload: None };
        inquiry.restart();
        inquiry
    }

    /// Discards the result, and starts again at the first block that could include the duty.
    pub(super) fn restart(&mut self) {
        self.found = OnChain { delays: vec![None; self.validators.len()], ..OnChain::default() };
        self.next = if self.duty.kind == DutyKind::Proposer {
            self.duty.slot
        } else {
            self.duty.slot.next()
        };
    }

    /// Returns the next request, or `None` if the result is settled.
    pub(super) fn next_request(&self, spec: &ChainSpec) -> Option<ChainRequest> {
        if self.found.settled {
            return None;
        }

        Some(match self.duty.kind {
            DutyKind::Attester if self.places.is_none() => ChainRequest::Committees(self.duty.slot),
            DutyKind::SyncMessage if self.sync_places.is_none() => {
                ChainRequest::SyncCommittee(spec.epoch_of(self.next))
            }
            _ => ChainRequest::Block(self.next),
        })
    }

    pub(super) fn set_places(&mut self, places: &CommitteePositions) {
        self.places = Some(places.only(&self.validators));
    }

    pub(super) fn set_members(&mut self, members: &[SyncDuty]) {
        let places = |validator: &ValidatorIndex| {
            let own = members.iter().filter(|member| member.validator_index == *validator);
            own.flat_map(|member| member.places.iter().copied()).collect()
        };
        self.sync_places = Some(self.validators.iter().map(places).collect());
    }

    /// Handles the block at the slot `self.next`. `block` is `None` if that slot is empty.
    pub(super) fn read(
        &mut self,
        spec: &ChainSpec,
        block: Option<&Block>,
    ) -> Result<(), InconsistentBlock> {
        let slot = self.next;
        self.next = slot.next();

        match (self.duty.kind, block) {
            (DutyKind::Proposer, _) if slot == self.duty.slot => {
                return self.read_proposal(spec, block);
            }
            (DutyKind::Proposer, Some(next)) => return self.read_block_after_proposal(next),
            // An empty slot leaves the payload to the next block.
            (DutyKind::Proposer, None) => {}

            (DutyKind::SyncMessage, Some(Block { sync_bits: Some(bits), .. })) => {
                let is_set = |place: &u64| {
                    let byte = usize::try_from(place / 8).ok().and_then(|at| bits.get(at));
                    byte.is_some_and(|byte| byte >> (place % 8) & 1 == 1)
                };
                let each = self.sync_places.iter().flatten();
                self.settle(1, each.map(|places| places.iter().any(is_set)).collect());
            }

            // There's no block, or it has no sync committee bits, so the result stays unsettled.
            (DutyKind::SyncMessage, _) => {}

            // An attestation, which any block up to the end of its inclusion window may have.
            _ => {
                if let Some(block) = block {
                    self.read_attestations(block);
                }
                let has_all = self.found.delays.iter().all(Option::is_some);
                self.found.settled = has_all || slot >= last_block_for(spec, self.duty.slot);
            }
        }
        Ok(())
    }

    /// Handles the block in a proposal's own slot.
    fn read_proposal(
        &mut self,
        spec: &ChainSpec,
        block: Option<&Block>,
    ) -> Result<(), InconsistentBlock> {
        let is_own = |proposer: &ValidatorIndex| {
            block.is_some_and(|block| block.proposer_index == *proposer)
        };
        self.settle(0, self.validators.iter().map(is_own).collect());

        if let Some(block) = block
            && self.validators.contains(&block.proposer_index)
            && spec.is_gloas(self.duty.slot)
        {
            let earlier = self.payload.as_deref().copied();
            let Some(payload) = PayloadInquiry::new(block, earlier) else {
                self.restart();
                return Err(InconsistentBlock);
            };
            self.payload = Some(Box::new(payload));
            self.found.payload = Some(payload.found);
            self.found.settled = false;
        }
        Ok(())
    }

    /// Settles a proposal by whether the `next` block builds on its payload.
    fn read_block_after_proposal(&mut self, next: &Block) -> Result<(), InconsistentBlock> {
        let included = self.payload.as_ref().and_then(|payload| payload.is_included_by(next));
        let (Some(payload), Some(_)) = (&mut self.payload, included) else {
            self.restart();
            return Err(InconsistentBlock);
        };

        payload.found.included = included;
        self.found.payload = Some(payload.found);
        self.found.settled = true;
        if self.found.has_lost_payload() {
            self.found.delays.fill(None);
        }
        Ok(())
    }

    /// The payload of a proposal whose block has been found since the last restart.
    pub(super) fn payload(&self) -> Option<&PayloadInquiry> {
        self.found.payload.and(self.payload.as_deref())
    }

    /// Handles the fee recipient of [`Self::payload`], which is `None` if the request failed.
    pub(super) fn record_payload_lookup(&mut self, fee_recipient: Option<ExecutionAddress>) {
        if let Some(payload) = &mut self.payload {
            payload.record_lookup(fee_recipient);
            self.found.payload = Some(payload.found);
        }
    }

    /// Settles a duty that can only be in one block, `delay` slots after the duty. `included` says
    /// for each validator whether that block has it.
    fn settle(&mut self, delay: u8, included: Vec<bool>) {
        let delays = included.into_iter().map(|is_included| is_included.then_some(delay)).collect();
        self.found = OnChain { delays, best: Some(delay), settled: true, ..OnChain::default() };
    }

    /// Records the inclusion delay of each validator whose attestation first appears in `block`.
    fn read_attestations(&mut self, block: &Block) {
        let (Some(places), voted) = (&self.places, self.duty.slot) else { return };
        let delay = u8::try_from(block.slot.get().saturating_sub(voted.get())).unwrap_or(u8::MAX);

        // The first block after the duty's slot sets the best possible delay.
        if self.found.best.is_none() {
            self.found.best = Some(delay);
            self.found.network = network_votes(places, block, voted);
        }

        for attestation in
            block.attestations.iter().filter(|attestation| attestation.data.slot == voted)
        {
            let attesters = attestation.attesters(places).unwrap_or_else(|error| {
                tracing::debug!(%error, block = %block.slot, "invalid attestation in block");
                Vec::new()
            });
            for (validator, found) in self.validators.iter().zip(&mut self.found.delays) {
                if found.is_none() && attesters.contains(validator) {
                    *found = Some(delay);
                }
            }
        }
    }
}

/// Checks whether a validator's attestation for the slot `voted` is in `block`, the first block
/// after that slot. Later blocks can't change whether it was on time.
pub fn in_first_block(
    validator: ValidatorIndex,
    committees: &[Committee],
    voted: Slot,
    block: &Block,
) -> OnChain {
    let mut inquiry = Inquiry::new(Duty::attester(voted), vec![validator]);
    inquiry.set_places(&CommitteePositions::find_in_committees(committees, |member| {
        member == validator
    }));
    inquiry.read_attestations(block);
    OnChain { settled: true, ..inquiry.found }
}

/// Counts the whole network's attestations for a slot, given the first block after it. Returns
/// `None` if the block doesn't match the committees, which means that a beacon node sent wrong
/// data.
fn network_votes(places: &CommitteePositions, block: &Block, voted: Slot) -> Option<NetworkVotes> {
    let on_time = places.attested_in(block, voted).inspect_err(|error| {
        tracing::debug!(%error, block = %block.slot, "attestations do not fit the committees");
    });
    Some(NetworkVotes {
        on_time: u32::try_from(on_time.ok()?).ok()?,
        of: u32::try_from(places.members()).ok()?,
    })
}
