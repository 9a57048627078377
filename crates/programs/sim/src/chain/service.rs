//! Duties in addition to attestations: blocks, aggregates and the sync committee.
//!
//! A chain only assigns them on request ([`Chain::with_all_duties`]). The validators then take
//! turns to propose, and all of them aggregate if their committee is small. The first validators
//! have two places each in the sync committee. Voluntary exits are handled here too.

use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::Signature;
use hearth_crypto::k1::keccak256;
use hearth_duties::SignedDuty;
use hearth_types::{
    AggregateAndProof, AggregatedAttestation, AttestationData, BlockHeader, CommitteeIndex,
    ContributionAndProof, Epoch, ExecutionAddress, ForkName, ForkSchedule, NonSlashableMessage,
    Preset, Proposal, ProposerDuty, RandaoReveal, Root, SignatureBytes, SignedObject, SigningRoot,
    Slot, SyncCommitteeMessage, SyncContribution, SyncDuty, UnixMillis, ValidatorIndex,
    ValidatorRegistration, ValidatorSignature, VoluntaryExit, Voters, is_aggregator,
    is_sync_aggregator,
};

use super::{BeaconNodeId, Chain, Rejection, SlashableMessage};

/// The committee length that duties report if the chain doesn't assign all duties. It's the longest
/// possible, so only one in 128 members is an aggregator.
const FEW_AGGREGATORS: u64 = 2_048;

/// In committees up to this size, every member is an aggregator.
const SMALL_COMMITTEE: usize = 16;
/// The length that larger committees report. It's that of a public chain, so one in 32 members is
/// an aggregator.
const PUBLIC_COMMITTEE: u64 = 512;
/// With mainnet's committees, one in this many epochs has sync committee duties. They're most of
/// the work of a long simulation.
const SYNC_EPOCHS_ONE_IN: u64 = 4;

/// Epochs between an exit and the first one without duties, if no other validator exits. Source:
/// consensus-specs, `MAX_SEED_LOOKAHEAD`.
const EXIT_DELAY: u64 = 5;

// Names of duties in `Chain::served`.
const PREFERENCES: &str = "proposer preference";
const BLOCK: &str = "block";
const ENVELOPE: &str = "payload envelope";

/// What the chain records about blocks, aggregates, the sync committee and exits.
#[derive(Debug, Default)]
pub(super) struct Service {
    /// Whether the chain assigns all duties.
    enabled: bool,
    /// Whether committees have mainnet's sizes, so that few of their members aggregate.
    has_mainnet_committees: bool,
    /// The chain's validators propose in every slot that is a multiple of this. Others propose in
    /// the rest.
    proposes_every: Option<u64>,
    /// They don't propose before this slot.
    proposes_from: Slot,
    /// Fee recipient of the builder's blocks, if there is a builder.
    builder: Option<ExecutionAddress>,
    /// Latest registration of each validator with the builder.
    registered: BTreeMap<ValidatorIndex, ValidatorRegistration>,
    /// Whether blocks from Heze on differ from Hearth's drafts.
    pub(super) outdates_draft: bool,
    /// The signature of each accepted block.
    proposals: BTreeMap<Slot, ValidatorSignature>,
    /// The slot and aggregator of each accepted aggregate.
    aggregates: BTreeSet<(Slot, ValidatorIndex)>,
    /// The block root and signature of each accepted sync committee message.
    sync_votes: BTreeMap<(Slot, ValidatorIndex), (Root, SignatureBytes)>,
    /// The slot, aggregator and subcommittee of each accepted contribution.
    contributions: BTreeSet<(Slot, ValidatorIndex, u64)>,
    /// First epoch without duties of each exiting validator.
    exits: BTreeMap<ValidatorIndex, Epoch>,
    /// Overrides [`EXIT_DELAY`].
    exit_delay: Option<u64>,
    /// Validator with a pending partial withdrawal.
    withdrawing: Option<ValidatorIndex>,
}

/// Assigned and performed duties of a slot.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, serde::Serialize)]
pub struct DutyCounts {
    /// Assigned duties.
    pub due: usize,
    /// Performed duties.
    pub done: usize,
}

impl DutyCounts {
    /// Names in [`Chain::served`] of the duties that make up a proposal.
    pub const PROPOSAL: [&str; 3] = [PREFERENCES, BLOCK, ENVELOPE];

    /// Counts of a duty that a slot has at most once.
    pub(super) fn single(is_due: bool, is_done: bool) -> Self {
        Self { due: usize::from(is_due), done: usize::from(is_due && is_done) }
    }
}

impl Chain {
    /// Assigns all duties. Committees are small, so every member aggregates.
    #[must_use]
    pub const fn with_all_duties(mut self) -> Self {
        self.service.enabled = true;
        self.service.proposes_every = Some(1);
        self.spec.preset = Preset::MINIMAL;
        self.with_room_for_attestations()
    }

    /// Assigns the block of every slot that is a multiple of `slots`, and nothing else except
    /// attestations.
    #[must_use]
    pub const fn with_blocks_every(mut self, slots: u64) -> Self {
        self.service.proposes_every = Some(slots);
        self.spec.preset = Preset::MINIMAL;
        self.with_room_for_attestations()
    }

    /// Assigns no blocks before this slot.
    #[must_use]
    pub const fn with_blocks_from(mut self, slot: Slot) -> Self {
        self.service.proposes_from = slot;
        self
    }

    /// Assigns all duties with mainnet's preset, and the block of every slot that is a multiple of
    /// `slots`. The first validator has one place in the sync committee, in the epochs that
    /// [`Self::has_sync_duties`] names.
    ///
    /// Only the holder of a key knows when it aggregates, so [`Self::served`] never shows a missed
    /// aggregate or contribution.
    #[must_use]
    pub const fn with_mainnet_committees(mut self, slots: u64) -> Self {
        self.service.enabled = true;
        self.service.has_mainnet_committees = true;
        self.service.proposes_every = Some(slots);
        self.spec.preset = Preset::MAINNET;
        self
    }

    /// Adds a builder that pays more than any other block, and sends the fees to this account. It
    /// stops at Gloas.
    #[must_use]
    pub const fn with_builder(mut self, account: ExecutionAddress) -> Self {
        self.service.builder = Some(account);
        self
    }

    /// Ends the duties of a validator this many epochs after its voluntary exit.
    #[must_use]
    pub(crate) const fn with_exit_delay(mut self, epochs: u64) -> Self {
        self.service.exit_delay = Some(epochs);
        self
    }

    pub(super) const fn assigns_all_duties(&self) -> bool {
        self.service.enabled
    }

    /// The length to report for a committee that really has this many `members`. It determines how
    /// many of them are aggregators.
    pub(super) const fn committee_length(&self, members: usize) -> u64 {
        match members {
            _ if !self.service.enabled => FEW_AGGREGATORS,
            0..=SMALL_COMMITTEE if !self.service.has_mainnet_committees => members as u64,
            _ => PUBLIC_COMMITTEE,
        }
    }

    /// Counts the assigned and performed duties in `slot` other than attestations, by name. A sync
    /// committee member owes a contribution for each of its two subcommittees. With `one_each`, it
    /// only owes the one that its cluster selected.
    pub fn served(&self, slot: Slot, one_each: bool) -> [(&'static str, DutyCounts); 7] {
        let validators: Vec<ValidatorIndex> = self.validators().collect();
        let has_sync_duties = self.has_sync_duties(self.spec.epoch_of(slot.next()));
        let members = if has_sync_duties { self.sync_duties(&validators) } else { Vec::new() };
        let has_aggregates = self.service.enabled && !self.is_izar(slot);
        let attesters = if has_aggregates { self.committee(slot).len() } else { 0 };
        let within = (slot, ValidatorIndex::new(0))..(slot.next(), ValidatorIndex::new(0));
        let from = |slot| (slot, ValidatorIndex::new(0), 0);

        let aggregates = self.service.aggregates.range(within).count();
        // In a long committee, only the members know whether they're aggregators, so the aggregates
        // that arrived count as the ones that were due.
        let is_long = attesters > SMALL_COMMITTEE || self.service.has_mainnet_committees;
        let aggregators = if is_long { aggregates } else { attesters };

        let contributions = self.service.contributions.range(from(slot)..from(slot.next()));
        let contributed = if one_each {
            contributions.map(|(_, validator, _)| validator).collect::<BTreeSet<_>>().len()
        } else {
            contributions.count()
        };
        let subcommittees = if one_each { 1 } else { 2 };
        let contributors = if self.service.has_mainnet_committees {
            contributed
        } else {
            subcommittees * members.len()
        };

        let proposes = self.proposer(slot).is_some();
        let proposes_on_gloas = proposes && self.spec.is_gloas(slot);
        // Nobody knows the proposer of Izar's first slot before it begins.
        let is_unforeseen = self.is_izar(slot) && !self.is_izar(slot.saturating_sub(1));
        let has_preferences = self.preferences(slot).is_some();

        [
            (BLOCK, DutyCounts::single(proposes, self.has_proposal(slot))),
            ("aggregate", DutyCounts { due: aggregators, done: aggregates }),
            ("sync vote", DutyCounts { due: members.len(), done: self.sync_votes(slot).len() }),
            ("sync contribution", DutyCounts { due: contributors, done: contributed }),
            (PREFERENCES, DutyCounts::single(proposes_on_gloas && !is_unforeseen, has_preferences)),
            (ENVELOPE, DutyCounts::single(proposes_on_gloas, self.paid_in(slot).is_some())),
            ("payload attestation", self.payload_attestation_counts(slot)),
        ]
    }

    // Blocks.

    /// Proposer duty of `slot`.
    pub fn proposer(&self, slot: Slot) -> Option<ProposerDuty> {
        if slot < self.service.proposes_from {
            return None;
        }

        let count = u64::try_from(self.validators.len()).ok()?;
        let turn = self
            .service
            .proposes_every
            .filter(|every| slot.get().is_multiple_of((*every).max(1)))?;
        let validator_index = ValidatorIndex::new((slot.get() / turn.max(1)).checked_rem(count)?);
        let pubkey = self.key_in(validator_index, self.spec.epoch_of(slot))?;
        Some(ProposerDuty { pubkey, validator_index, slot })
    }

    /// The proposer of the block in `slot`. Blocks that the chain creates itself have the invalid
    /// index `u64::MAX`.
    pub fn proposer_of(&self, slot: Slot) -> ValidatorIndex {
        match self.proposer(slot) {
            Some(duty) if self.has_proposal(slot) => duty.validator_index,
            _ => ValidatorIndex::new(u64::MAX),
        }
    }

    /// Proposer duties of an epoch.
    pub fn proposers(&self, epoch: Epoch) -> Vec<ProposerDuty> {
        let first = self.spec.first_slot(epoch).get();
        let slots = first..first.saturating_add(self.spec.slots_per_epoch());
        slots.map(Slot::new).filter_map(|slot| self.proposer(slot)).collect()
    }

    /// Registers a validator with the builder, or returns why it was rejected. The latest
    /// registration counts.
    pub fn register(
        &mut self,
        signed: &SignedObject<ValidatorRegistration>,
    ) -> Result<(), Rejection> {
        let SignedObject { message, signature } = signed;
        let validator = self.index_of(&message.pubkey).ok_or(Rejection::Elsewhere("validator"))?;
        self.check_bls_message(
            validator,
            NonSlashableMessage::ValidatorRegistration(*message),
            signature,
        )?;

        let last = self.service.registered.entry(validator).or_insert(*message);
        if message.timestamp_s > last.timestamp_s {
            *last = *message;
        }
        Ok(())
    }

    /// Fee recipient of a validator, as the builder knows it.
    pub fn registered(&self, validator: ValidatorIndex) -> Option<ExecutionAddress> {
        self.service.registered.get(&validator).map(|registration| registration.fee_recipient)
    }

    /// Gives blocks from Heze on a layout that differs from Hearth's drafts.
    #[must_use]
    pub const fn with_outdated_draft(mut self) -> Self {
        self.service.outdates_draft = true;
        self
    }

    /// Builds the block that beacon node `node` offers the proposer of `slot`, on top of the newest
    /// block at or before `parent`. With `builders`, the builder's block is used if there is a
    /// builder and the validator has registered with it.
    pub fn produce(
        &mut self,
        node: BeaconNodeId,
        slot: Slot,
        parent: Slot,
        randao_reveal: &RandaoReveal,
        builders: bool,
    ) -> Result<Proposal, Rejection> {
        let ProposerDuty { validator_index, .. } =
            self.proposer(slot).ok_or(Rejection::OutOfTime(slot))?;
        self.check_reveal_in_request(validator_index, slot, randao_reveal)?;

        let registered = builders && self.service.registered.contains_key(&validator_index);
        let builder = if registered { self.service.builder } else { None };
        let paid = if self.spec.is_gloas(slot) {
            self.fee_recipient_at(node, slot)
        } else {
            builder.or_else(|| self.nodes.get(&node)?.fee_recipients.get(&validator_index).copied())
        };
        let paid = paid.unwrap_or(ExecutionAddress::new([0; 20]));

        // Real beacon nodes select different transactions, and a block's root depends on its fee
        // recipient. Deriving the state root from both imitates that.
        let state_root =
            Root::new(keccak256(&[node.0.to_le_bytes().as_slice(), paid.as_bytes()].concat()));
        let header = BlockHeader {
            slot,
            proposer_index: validator_index,
            parent_root: self.root_at(parent),
            state_root: self.record_build(node, slot, state_root),
            body_root: Root::new([0; 32]),
        };

        let fork = self.spec.fork_at(slot).map_err(|_| Rejection::Elsewhere("fork"))?;
        if fork >= ForkName::Heze && self.service.outdates_draft {
            // The layout of the fork before stands in for one that Hearth doesn't know.
            let mut before = self.spec.clone();
            let supported = before.forks.forks().iter().filter(|it| it.name < fork);
            before.forks = ForkSchedule::new(supported.copied().collect(), Epoch::FAR_FUTURE)
                .map_err(|_| Rejection::Elsewhere("fork"))?;
            return Ok(Proposal { fork, ..Proposal::minimal_gloas(&before, &header, paid)? });
        }
        if self.spec.is_gloas(slot) {
            let mut minimal = Proposal::minimal_gloas(&self.spec, &header, paid)?;
            if self.is_izar(slot) {
                minimal = minimal.with_randao_reveal(&self.spec, randao_reveal)?;
            }
            return Ok(self.pad(node, minimal)?);
        }
        let bytes = Proposal::minimal_bytes(&self.spec, &header, paid, builder.is_some());
        let minimal = Proposal::read(&self.spec, fork, builder.is_some(), bytes)?;
        if builder.is_some() { Ok(minimal) } else { Ok(self.pad(node, minimal)?) }
    }

    /// Accepts a block, or returns why it was rejected. Two blocks for one slot are slashable, even
    /// if they were rejected.
    pub fn submit_block(
        &mut self,
        proposal: &Proposal,
        signature: &ValidatorSignature,
    ) -> Result<(), Rejection> {
        let BlockHeader { slot, proposer_index: validator, .. } = proposal.header;
        let block = SlashableMessage::block(&self.spec, &proposal.header)
            .ok_or(Rejection::Elsewhere("fork"))?;
        self.check_duty(validator, slot, SigningRoot::new(block.root), signature)?;
        self.detector.record(&self.spec, validator, block);

        if self.proposer(slot).map(|duty| duty.validator_index) != Some(validator) {
            return Err(Rejection::NotItsTurn { validator, slot });
        }
        if slot != self.head {
            return Err(Rejection::OutOfTime(slot));
        }
        // Before Gloas, a blinded block is useless unless the builder has its payload.
        let needs_builder = proposal.is_from_builder() && !self.spec.is_gloas(slot);
        if needs_builder && self.service.builder != Some(proposal.fee_recipient) {
            return Err(Rejection::Elsewhere("payload"));
        }
        proposal.check_body(&self.spec.preset)?;
        if self.is_izar(slot) {
            self.check_revealed(proposal, signature)?;
        }
        if proposal.header.parent_root != self.root_at(slot.saturating_sub(1)) {
            return Err(Rejection::Elsewhere("parent"));
        }

        self.service.proposals.entry(slot).or_insert_with(|| signature.clone());
        if self.spec.is_gloas(slot) {
            self.payloads
                .blocks
                .entry(slot)
                .or_insert_with(|| proposal.block_and_envelope().0.to_vec());
            self.settle_bid(proposal);
        } else {
            self.payloads.paid.entry(slot).or_insert(proposal.fee_recipient);
        }
        Ok(())
    }

    /// Replaces an accepted block in a reorg. It and all later blocks get other roots, because a
    /// root never names two blocks.
    pub fn orphan(&mut self, slot: Slot) {
        self.service.proposals.remove(&slot);
        self.payloads.blocks.remove(&slot);
        self.payloads.paid.remove(&slot);
        self.forget_import(slot);
        self.reorg(self.head.next().get().saturating_sub(slot.get()), true);
    }

    /// Whether the chain has accepted a validator's block in `slot`.
    pub fn has_proposal(&self, slot: Slot) -> bool {
        self.service.proposals.contains_key(&slot)
    }

    /// The signature of that block.
    pub fn block_signature(&self, slot: Slot) -> Option<ValidatorSignature> {
        self.service.proposals.get(&slot).cloned()
    }

    /// Whether a validator is about to publish the block of the head slot: it's their turn, and the
    /// validators published their previous block.
    pub(crate) fn expects_proposal(&self) -> bool {
        let every = self.service.proposes_every.unwrap_or(1).max(1);
        self.proposer(self.head).is_some()
            && !self.has_proposal(self.head)
            && self.has_proposal(self.head.saturating_sub(every))
    }

    // Aggregates.

    /// Aggregates the attestations for `data_root` that have reached a beacon node.
    pub fn aggregate(
        &self,
        node: BeaconNodeId,
        data_root: Root,
        slot: Slot,
    ) -> Option<AggregatedAttestation> {
        let members = self.committee(slot);
        let votes = self
            .branch
            .pool
            .range((slot, ValidatorIndex::new(0))..(slot.next(), ValidatorIndex::new(0)));
        let votes: Vec<_> = votes
            .map(|(_, vote)| vote)
            .filter(|vote| vote.data.root() == data_root)
            .filter(|vote| self.receives_attestation(node, slot, vote.attester_index))
            .collect();
        let data: AttestationData = votes.first()?.data;

        let voted =
            |member: &ValidatorIndex| votes.iter().any(|vote| vote.attester_index == *member);
        let mut bits: Vec<bool> = members.iter().map(voted).collect();
        // The bit after the last member marks the end of the list.
        bits.push(true);
        Some(AggregatedAttestation {
            aggregation_bits: Voters::new(bytes_of(&bits)),
            data,
            signature: aggregate_signatures(votes.iter().filter_map(|vote| vote.signature.bls()))?,
            committee_bits: Voters::new(self.first_committee()),
        })
    }

    /// Committee bits of a slot, with only the first committee set.
    fn first_committee(&self) -> Vec<u8> {
        let others =
            usize::try_from(self.spec.preset.committees_per_slot).unwrap_or(1).saturating_sub(1);
        bytes_of(&[&[true][..], &vec![false; others]].concat())
    }

    /// Accepts an aggregate, or returns why it was rejected.
    pub fn submit_aggregate(
        &mut self,
        signed: &SignedObject<AggregateAndProof>,
    ) -> Result<(), Rejection> {
        let SignedObject { message, signature } = signed;
        let slot = message.aggregate.data.slot;
        let validator = message.aggregator_index;
        let root = message.root(&self.spec)?;
        self.check_bls_message(
            validator,
            NonSlashableMessage::AggregateAndProof { slot, root },
            signature,
        )?;
        self.check_bls_message(
            validator,
            NonSlashableMessage::SelectionProof { slot },
            &message.selection_proof,
        )?;

        let duty = self.duty(validator, self.spec.epoch_of(slot)).filter(|duty| duty.slot == slot);
        let committee = message.aggregate.committee().unwrap_or(CommitteeIndex::new(u64::MAX));
        let duty = duty.ok_or(Rejection::NotItsDuty { validator, slot, committee })?;
        if !is_aggregator(duty.committee_length, &message.selection_proof) {
            return Err(Rejection::NoAggregator(validator));
        }

        self.service.aggregates.insert((slot, validator));
        Ok(())
    }

    // The sync committee.

    /// Whether the members have duties in an epoch. Those begin in the slot before it.
    pub fn has_sync_duties(&self, epoch: Epoch) -> bool {
        if self.is_izar_epoch(epoch) {
            return false;
        }
        !self.service.has_mainnet_committees || epoch.get().is_multiple_of(SYNC_EPOCHS_ONE_IN)
    }

    /// The sync committee duties of these validators. Each member has one place in the first
    /// subcommittee, and one in the second unless the committees have mainnet's sizes.
    pub fn sync_duties(&self, asked: &[ValidatorIndex]) -> Vec<SyncDuty> {
        let second = self.spec.preset.sync_subcommittee_size();
        let duty = |validator: &ValidatorIndex| {
            let places = match validator.get() {
                _ if !self.service.enabled => return None,
                0 if self.service.has_mainnet_committees => vec![0],
                _ if self.service.has_mainnet_committees => return None,
                first if first < second => vec![first, first + second],
                _ => return None,
            };
            let pubkey = self.pubkey_of(*validator)?;
            Some(SyncDuty { pubkey, validator_index: *validator, places })
        };
        asked.iter().filter_map(duty).collect()
    }

    /// Accepts a sync committee message, or returns why it was rejected. The first one of a slot
    /// counts.
    pub fn submit_sync_vote(&mut self, vote: &SyncCommitteeMessage) -> Result<(), Rejection> {
        let SyncCommitteeMessage { slot, beacon_block_root, validator_index: validator, signature } =
            *vote;
        let signed = NonSlashableMessage::SyncCommitteeMessage { slot, beacon_block_root };
        self.check_bls_message(validator, signed, &signature)?;
        if self.sync_duties(&[validator]).is_empty() {
            return Err(Rejection::NotAMember(validator));
        }

        // Real nodes forward it only in its own slot. The previous slot is accepted as well,
        // because clocks differ.
        if slot > self.head || slot.next() < self.head {
            return Err(Rejection::OutOfTime(slot));
        }

        self.service.sync_votes.entry((slot, validator)).or_insert((beacon_block_root, signature));
        Ok(())
    }

    /// The members whose sync committee messages for `slot` go into the next block. A message
    /// counts if it signs that block's parent.
    pub fn sync_votes(&self, slot: Slot) -> Vec<ValidatorIndex> {
        let within = (slot, ValidatorIndex::new(0))..(slot.next(), ValidatorIndex::new(0));
        let of_slot = self.service.sync_votes.range(within);
        of_slot
            .filter(|(_, (root, _))| *root == self.root_at(slot))
            .map(|((_, member), _)| *member)
            .collect()
    }

    /// Contribution of a subcommittee for a block, from the messages that have reached a beacon node.
    pub fn contribution(
        &self,
        node: BeaconNodeId,
        slot: Slot,
        subcommittee: u64,
        head: Root,
    ) -> Option<SyncContribution> {
        let size = self.spec.preset.sync_subcommittee_size();
        let members: Vec<ValidatorIndex> = self.validators().collect();
        let within = (slot, ValidatorIndex::new(0))..(slot.next(), ValidatorIndex::new(0));
        let votes = self.service.sync_votes.range(within).filter(|(_, (root, _))| *root == head);
        let votes: Vec<(ValidatorIndex, SignatureBytes)> = votes
            .map(|((_, member), (_, signature))| (*member, *signature))
            .filter(|(member, _)| self.receives_sync_vote(node, subcommittee, slot, *member))
            .collect();

        let mut bits = vec![false; usize::try_from(size).ok()?];
        for duty in self.sync_duties(&members) {
            let voted = votes.iter().any(|(member, _)| *member == duty.validator_index);
            for place in duty.places.iter().filter(|place| voted && **place / size == subcommittee)
            {
                if let Some(bit) =
                    usize::try_from(place % size).ok().and_then(|at| bits.get_mut(at))
                {
                    *bit = true;
                }
            }
        }

        Some(SyncContribution {
            slot,
            beacon_block_root: head,
            subcommittee_index: subcommittee,
            aggregation_bits: Voters::new(bytes_of(&bits)),
            signature: aggregate_signatures(votes.into_iter().map(|(_, signature)| signature))?,
        })
    }

    /// Accepts a contribution, or returns why it was rejected.
    pub fn submit_contribution(
        &mut self,
        signed: &SignedObject<ContributionAndProof>,
    ) -> Result<(), Rejection> {
        let SignedObject { message, signature } = signed;
        let ContributionAndProof { aggregator_index: validator, contribution, selection_proof } =
            message;
        let slot = contribution.slot;
        let subcommittee_index = contribution.subcommittee_index;

        let root = message.root(&self.spec.preset)?;
        self.check_bls_message(
            *validator,
            NonSlashableMessage::ContributionAndProof { slot, root },
            signature,
        )?;
        let selected = NonSlashableMessage::SyncCommitteeSelection { slot, subcommittee_index };
        self.check_bls_message(*validator, selected, selection_proof)?;

        let size = self.spec.preset.sync_subcommittee_size();
        let duties = self.sync_duties(&[*validator]);
        let sits = duties
            .iter()
            .flat_map(|duty| &duty.places)
            .any(|place| place / size == subcommittee_index);
        if !sits {
            return Err(Rejection::NotAMember(*validator));
        }
        if !is_sync_aggregator(&self.spec.preset, selection_proof) {
            return Err(Rejection::NoAggregator(*validator));
        }

        self.service.contributions.insert((slot, *validator, subcommittee_index));
        Ok(())
    }

    // Exits.

    /// Accepts a voluntary exit, or returns why it was rejected. A genesis validator keeps its
    /// duties, because its last one would be after the end of a simulation.
    pub fn submit_exit(&mut self, signed: &SignedObject<VoluntaryExit>) -> Result<(), Rejection> {
        let SignedObject { message: VoluntaryExit { epoch, validator_index }, signature } = signed;
        let epoch = *epoch;
        let validator_index = *validator_index;
        self.check_bls_message(
            validator_index,
            NonSlashableMessage::VoluntaryExit { epoch, validator_index },
            signature,
        )?;

        if epoch > self.spec.epoch_of(self.head) {
            return Err(Rejection::OutOfTime(self.spec.first_slot(epoch)));
        }
        if self.service.withdrawing == Some(validator_index) {
            return Err(Rejection::PendingWithdrawal(validator_index));
        }

        self.exit_by_request(validator_index);
        Ok(())
    }

    /// Exits a validator without its key, as its withdrawal address can.
    pub fn exit_by_request(&mut self, validator: ValidatorIndex) {
        let delay = self.service.exit_delay.unwrap_or(EXIT_DELAY);
        self.service
            .exits
            .entry(validator)
            .or_insert(self.spec.epoch_of(self.head).saturating_add(delay));
    }

    /// Begins or ends a partial withdrawal. While one is pending, the chain rejects the validator's
    /// exit.
    pub fn set_pending_withdrawal(&mut self, validator: Option<ValidatorIndex>) {
        self.service.withdrawing = validator;
    }

    /// First epoch without duties, if the validator exits.
    pub fn leaves(&self, validator: ValidatorIndex) -> Option<Epoch> {
        self.service.exits.get(&validator).copied()
    }

    /// Submits the messages of a duty that a cluster has signed, and returns the first rejection.
    /// The remaining messages are still submitted after one is rejected.
    pub fn accept_duty(
        &mut self,
        node: BeaconNodeId,
        finished: SignedDuty,
        now: UnixMillis,
    ) -> Result<(), Rejection> {
        let outcomes: Vec<Result<(), Rejection>> = match finished {
            SignedDuty::Attestations(all) => {
                all.into_iter().map(|one| self.submit_at(node, one)).collect()
            }
            SignedDuty::Block(proposal, signature) => {
                vec![self.publish_block(&proposal, &signature, now)]
            }
            SignedDuty::Aggregates(all) => {
                all.iter().map(|one| self.submit_aggregate(one)).collect()
            }
            SignedDuty::SyncMessages(all) => {
                all.iter().map(|one| self.submit_sync_vote_at(node, one)).collect()
            }
            SignedDuty::Contributions(all) => {
                all.iter().map(|one| self.submit_contribution(one)).collect()
            }
            SignedDuty::Exits(all) => all.iter().map(|one| self.submit_exit(one)).collect(),
            SignedDuty::Payload(proposal, signature) => {
                let envelope =
                    proposal.signed_payload(&signature).ok_or(Rejection::Elsewhere("payload"))?;
                vec![self.submit_envelope(node, &envelope.bytes, envelope.with_blobs, now)]
            }
            SignedDuty::PayloadAttestations(all) => {
                all.iter().map(|one| self.submit_payload_attestation(one)).collect()
            }
            SignedDuty::Preferences(signed) => {
                vec![self.receive_preferences(node, &signed)]
            }
        };
        outcomes.into_iter().collect()
    }
}

fn aggregate_signatures(
    signatures: impl Iterator<Item = SignatureBytes>,
) -> Option<SignatureBytes> {
    let signatures: Vec<Signature> =
        signatures.filter_map(|bytes| Signature::from_bytes(bytes.as_bytes()).ok()).collect();
    Signature::aggregate(&signatures).map(|sum| sum.to_bytes())
}

/// Packs bits as SSZ does: the first bit is the lowest of the first byte.
pub(crate) fn bytes_of(bits: &[bool]) -> Vec<u8> {
    let byte = |bits: &[bool]| bits.iter().rev().fold(0, |byte, bit| byte << 1 | u8::from(*bit));
    bits.chunks(8).map(byte).collect()
}
