//! Dishonest operator without a program. It proposes old sources, repeats every vote in consensus as its own, and
//! keeps its partial signatures to itself.

use std::collections::BTreeSet;

use hearth_qbft::Round;
use hearth_sim::chain::Chain;
use hearth_ssv_duties::wire::{Ballot, CONSENSUS, Content, Decode, Encode, Envelope, few};
use hearth_ssv_duties::{Address, Executor, Role, Seats};
use hearth_types::{Root, Slot};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use sha2::{Digest, Sha256};

use crate::keys::{id, key};
use crate::operator::TERMS;

/// Kind of a ballot.
const PROPOSAL: u64 = 0;

pub(crate) struct Colluder {
    pub(crate) position: usize,
    proposed_in: Slot,
    repeated: BTreeSet<Vec<u8>>,
}

impl Colluder {
    pub(crate) fn new(position: usize) -> Self {
        Self { position, proposed_in: Slot::default(), repeated: BTreeSet::new() }
    }

    /// Returns once its proposal for the current slot, if it leads the first round.
    pub(crate) fn propose(&mut self, seats: &Seats, chain: &Chain, rng: &mut ChaCha8Rng) -> Option<Envelope> {
        let slot = chain.head();
        let leads = slot.get() % seats.operators().ids().len() as u64 == self.position as u64;
        if !leads || std::mem::replace(&mut self.proposed_in, slot) == slot {
            return None;
        }
        let vote = chain.attestation_data(slot)?;
        let source = chain.checkpoint(vote.source.epoch.saturating_sub(rng.random_range(3..6)));
        let value = (vote.beacon_block_root, source, vote.target).as_ssz_bytes();
        let executor = Executor::Committee(seats.id());
        let address = Address { domain: TERMS.domain, role: Role::Committee, executor }.to_bytes();
        let ballot = Ballot {
            kind: PROPOSAL,
            slot,
            round: Round::FIRST.get(),
            address: address.to_vec(),
            root: Root::new(Sha256::digest(&value).into()),
            prepared_round: 0,
            round_change_justification: few([]),
            prepare_justification: few([]),
        };
        self.sign(Content { kind: CONSENSUS, address, data: ballot.as_ssz_bytes() }, value, rng)
    }

    /// Returns its copy of a vote that it sees for the first time.
    pub(crate) fn repeat(&mut self, message: &Envelope, rng: &mut ChaCha8Rng) -> Option<Envelope> {
        let content = &message.content;
        let is_vote = content.kind == CONSENSUS && Ballot::from_ssz_bytes(&content.data).ok()?.kind != PROPOSAL;
        if !is_vote || !self.repeated.insert(content.data.clone()) {
            return None;
        }
        self.sign(content.clone(), message.value.clone(), rng)
    }

    fn sign(&self, content: Content, value: Vec<u8>, rng: &mut ChaCha8Rng) -> Option<Envelope> {
        let signature = key(self.position).sign_gossip(&content.as_ssz_bytes(), rng)?;
        Some(Envelope {
            signatures: few([signature.to_vec()]),
            signers: few([id(self.position).get()]),
            content,
            value,
        })
    }
}
