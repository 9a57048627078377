//! The beacon node of a modelled Charon, on the simulated chain. It responds at once.

use hearth_sim::chain::{self, BeaconNodeId, Chain};
use hearth_types::{
    Epoch, ForkName, PayloadAttestationMessage, Proposal, ProposerPreferences, SignatureBytes,
    SignedBuilderRequestAuth, SignedExecutionPayloadEnvelope, SignedObject, SingleAttestation,
    Slot, UnixMillis,
};
use sha2::{Digest as _, Sha256};
use ssz::{Decode, Encode as _};

use crate::charon::{
    Attester, Beacon, BlockFacts, Contents, EnvelopeFacts, Produced, Publication, Rejection, Root,
};

/// What precedes the message in a signed container: its offset and the signature.
const SIGNED_OFFSET: u32 = 100;

pub(super) struct BeaconNode<'a> {
    pub(super) chain: &'a mut Chain,
    pub(super) id: BeaconNodeId,
    pub(super) now: UnixMillis,
}

impl Beacon for BeaconNode<'_> {
    fn read_block(&self, ssz: &[u8]) -> Option<BlockFacts> {
        let block = Proposal::read(self.chain.spec(), ForkName::Gloas, true, ssz.into()).ok()?;
        Some(BlockFacts {
            root: *block.header.root().as_bytes(),
            slot: block.header.slot.get(),
            is_own: !block.is_from_builder(),
        })
    }

    fn read_envelope(&self, ssz: &[u8]) -> Option<EnvelopeFacts> {
        let signed = [&SIGNED_OFFSET.to_le_bytes()[..], &[0; 96], ssz].concat();
        let (slot, root, _) =
            SignedExecutionPayloadEnvelope::read(self.chain.spec(), &signed, false).ok()?;
        Some(EnvelopeFacts { root: *root.as_bytes(), slot: slot.get() })
    }

    /// Source: consensus-specs, phase0/beacon-chain.md, `compute_domain`.
    fn domain(&self, domain_type: [u8; 4], epoch: u64) -> Root {
        let spec = self.chain.spec();
        let version = spec.forks.at(Epoch::new(epoch)).unwrap().version;
        let fork_data =
            [&version.as_bytes()[..], &[0; 28], spec.genesis_validators_root.as_bytes()];
        let root = Sha256::digest(fork_data.concat());
        [&domain_type[..], &root[..28]].concat().try_into().unwrap()
    }

    fn genesis_fork_version(&self) -> [u8; 4] {
        *self.chain.spec().forks.forks()[0].version.as_bytes()
    }

    fn proposer(&self, slot: u64) -> Option<u64> {
        // The genesis block has no proposer.
        if slot == 0 {
            return None;
        }
        Some(self.chain.proposer(Slot::new(slot))?.validator_index.get())
    }

    fn dependent_root(&self, slot: u64) -> Root {
        *self.chain.dependent_root(self.epoch_of(slot)).as_bytes()
    }

    fn payload_committee(&self, slot: u64) -> Vec<u64> {
        let validators = Vec::from_iter(self.chain.validators());
        let duties = self.chain.payload_duties(self.epoch_of(slot), &validators);
        let of_slot = duties.iter().filter(|duty| duty.slot.get() == slot);
        of_slot.map(|duty| duty.validator_index.get()).collect()
    }

    fn attesters(&self, slot: u64) -> Vec<Attester> {
        let committee = self.chain.committee(Slot::new(slot)).into_iter();
        committee
            .filter_map(|validator| self.chain.duty(validator, self.epoch_of(slot)))
            .map(|duty| Attester {
                validator_index: duty.validator_index.get(),
                committee_index: duty.committee_index.get(),
                committee_length: duty.committee_length,
                committees_at_slot: duty.committees_at_slot,
                position: duty.position_in_committee,
            })
            .collect()
    }

    fn attestation_data(&mut self, slot: u64) -> Option<Vec<u8>> {
        Some(self.chain.attestation_data(Slot::new(slot))?.as_ssz_bytes())
    }

    fn payload_attestation_data(&mut self, slot: u64) -> Option<Vec<u8>> {
        Some(self.chain.payload_status(Slot::new(slot))?.as_ssz_bytes())
    }

    fn produce_block(
        &mut self,
        slot: u64,
        randao: [u8; 96],
        auths: &[Vec<u8>],
    ) -> Option<Produced> {
        let slot = Slot::new(slot);
        let randao = SignatureBytes::new(randao);
        let requests: Vec<SignedBuilderRequestAuth> = auths.iter().map(|it| decode(it)).collect();
        let own = self
            .chain
            .produce(self.id, slot, slot.saturating_sub(1), &randao.into(), false)
            .unwrap();
        let block = self.chain.prefer_bid(own, &requests).unwrap();

        let contents = block.payload.map(|_| {
            let [_, envelope, proofs, blobs] = split(&block.bytes);
            Contents { envelope, proofs, blobs }
        });
        let is_asked_directly = block.is_from_builder() && !requests.is_empty();
        let builder_url = if is_asked_directly { "https://user:secret@builder.test" } else { "" };
        Some(Produced {
            block: block.block_and_envelope().0.to_vec(),
            contents,
            builder_url: builder_url.to_owned(),
            execution_value: 50_000_000_000_000_000,
            consensus_value: 40_000_000_000_000_000,
        })
    }

    fn publish(&mut self, publication: Publication) -> Result<(), Rejection> {
        match self.submit(publication) {
            Ok(()) => Ok(()),
            Err(Chain::UNKNOWN_BLOCK) => Err(Rejection::UnknownBlock),
            Err(rejection) => {
                println!("beacon node {} rejects a publication: {rejection}", self.id.0);
                Err(Rejection::Invalid)
            }
        }
    }
}

impl BeaconNode<'_> {
    fn epoch_of(&self, slot: u64) -> Epoch {
        self.chain.spec().epoch_of(Slot::new(slot))
    }

    fn submit(&mut self, publication: Publication) -> Result<(), chain::Rejection> {
        let chain = &mut *self.chain;
        match publication {
            Publication::Block { signed_block, .. } => {
                let (block, signature) =
                    Proposal::read_signed(chain.spec(), ForkName::Gloas, true, &signed_block)?;
                chain.publish_block(&block, &signature.into(), self.now)
            }
            Publication::Envelope { signed_envelope, proofs, blobs } => {
                let contents = join([&signed_envelope, &proofs, &blobs]);
                chain.submit_envelope(self.id, &contents, true, self.now)
            }
            Publication::Attestation { single_attestation } => {
                chain.submit(decode::<SingleAttestation>(&single_attestation))
            }
            Publication::PayloadAttestation { message } => chain
                .submit_payload_attestation(&decode::<PayloadAttestationMessage>(&message).into()),
            Publication::Preferences { signed_preferences } => {
                let (message, signature) = signed_preferences.split_last_chunk().unwrap();
                let message: ProposerPreferences = decode(message);
                let signed = SignedObject { message, signature: SignatureBytes::new(*signature) };
                chain.submit_preferences(self.id, &signed.into())
            }
            Publication::BuilderPreferences { signed_auth, .. } => {
                chain.submit_builder_request(&decode(&signed_auth))
            }
        }
    }
}

#[track_caller]
fn decode<T: Decode>(ssz: &[u8]) -> T {
    T::from_ssz_bytes(ssz).unwrap()
}

/// The fields of an SSZ container in which all have a variable length.
fn split<const N: usize>(container: &[u8]) -> [Vec<u8>; N] {
    let offsets = container.as_chunks::<4>().0;
    let start = |field: usize| {
        if field < N { u32::from_le_bytes(offsets[field]) as usize } else { container.len() }
    };
    std::array::from_fn(|field| container[start(field)..start(field + 1)].to_vec())
}

/// The opposite of [`split`].
fn join<const N: usize>(fields: [&[u8]; N]) -> Vec<u8> {
    let mut container = Vec::new();
    let mut offset = 4 * N;
    for field in fields {
        container.extend(u32::try_from(offset).unwrap().to_le_bytes());
        offset += field.len();
    }
    container.extend_from_slice(&fields.concat());
    container
}
