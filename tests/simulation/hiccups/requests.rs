//! A valid example of every request that the duty logic can make, for a chain with one validator.

use std::sync::Arc;

use hearth_crypto::SecretKey;
use hearth_duties::{Announcement, BeaconRequest, SignedDuty};
use hearth_sim::chain::{BeaconNodeId, Chain};
use hearth_tests::new_chain_on;
use hearth_types::{
    AggregateAndProof, BuilderPreferences, BuilderRequestAuth, CommitteeIndex,
    ContributionAndProof, Duty, DutyKind, Epoch, ExecutionAddress, ForkName, Gwei,
    NonSlashableMessage, PayloadAttestationMessage, ProposerPreferences, SignatureBytes,
    SignedBuilderRequestAuth, SignedObject, SingleAttestation, Slot, SyncCommitteeMessage,
    UnixMillis, ValidatorIndex, ValidatorRegistration, VoluntaryExit, unsigned_attestation,
};

/// The current slot, in which the validator has every duty.
pub(super) const SLOT: Slot = Slot::new(5);
/// The adapter's pauses scale with the slot, so a short one keeps the tests fast.
pub(super) const SLOT_MS: u64 = 600;
pub(super) const VALIDATOR: ValidatorIndex = ValidatorIndex::new(0);
pub(super) const RECIPIENT: ExecutionAddress = ExecutionAddress::new([0xfe; 20]);

const EPOCH: Epoch = Epoch::new(1);
const GAS_LIMIT: u64 = 60_000_000;

/// Lists the examples whose condition holds. It doesn't compile unless the patterns cover every
/// request, and it panics if an example doesn't match its pattern.
macro_rules! examples {
    ($($pattern:pat $(if $condition:expr)? => $example:expr,)*) => {{
        let _is_exhaustive = |query: BeaconRequest| match query { $($pattern => {})* };
        let mut all = Vec::new();
        $(if [$($condition)?].into_iter().all(|holds: bool| holds) {
            let query = $example;
            assert!(matches!(query, $pattern));
            all.push(query);
        })*
        all
    }};
}

fn key() -> SecretKey {
    SecretKey::from_bytes(&[1; 32]).unwrap()
}

pub(super) fn new_chain(fork: ForkName) -> Chain {
    let mut spec = new_chain_on(fork, SLOT_MS, 4);
    spec.genesis_time = UnixMillis::new(1_000_000);
    let mut chain = Chain::new(spec, vec![key().public_key()]).with_all_duties();
    chain.advance(SLOT);
    chain
}

pub(super) fn randao_reveal(fork: ForkName) -> SignatureBytes {
    let randao = NonSlashableMessage::Randao { epoch: EPOCH };
    key().sign(&randao.signing_root(new_chain(fork).spec()).unwrap()).to_bytes()
}

/// The requests that `fork` has, in an order in which [`new_chain`] accepts them.
pub(super) fn every_request(fork: ForkName) -> Vec<BeaconRequest> {
    use BeaconRequest::{Announce, Submit};

    // A chain of our own provides the block, the aggregate and the contributions to sign.
    let mut chain = new_chain(fork);
    let node = BeaconNodeId::default();
    let spec = chain.spec().clone();
    let is_gloas = spec.is_gloas(SLOT);
    let slot = SLOT;
    let pubkey = chain.pubkey_of(VALIDATOR).unwrap();
    let sign =
        |message: NonSlashableMessage| key().sign(&message.signing_root(&spec).unwrap()).to_bytes();
    let submit = |kind, finished| Submit { duty: Duty { slot, kind }, finished };

    let randao_reveal = randao_reveal(fork);
    let block =
        Arc::new(chain.produce(node, slot, Slot::new(4), &randao_reveal.into(), false).unwrap());
    let block_signature = key().sign(&block.header.signing_root(&spec).unwrap()).to_bytes();

    let data = chain.attestation_data(slot).unwrap();
    let beacon_block_root = data.beacon_block_root;
    let attestations = SignedDuty::Attestations(vec![SingleAttestation {
        committee_index: CommitteeIndex::new(0),
        attester_index: VALIDATOR,
        data,
        signature: key().sign(&unsigned_attestation(&spec, &data).unwrap().root).to_bytes().into(),
    }]);
    let sync_messages = SignedDuty::SyncMessages(vec![SyncCommitteeMessage {
        slot,
        beacon_block_root,
        validator_index: VALIDATOR,
        signature: sign(NonSlashableMessage::SyncCommitteeMessage { slot, beacon_block_root }),
    }]);
    for votes in [&attestations, &sync_messages] {
        chain.accept_duty(node, votes.clone(), spec.slot_start(slot)).unwrap();
    }

    let aggregate = {
        let message = AggregateAndProof {
            aggregator_index: VALIDATOR,
            aggregate: chain.aggregate(node, data.root(), slot).unwrap(),
            selection_proof: sign(NonSlashableMessage::SelectionProof { slot }),
        };
        let root = message.root(&spec).unwrap();
        SignedObject {
            message,
            signature: sign(NonSlashableMessage::AggregateAndProof { slot, root }),
        }
    };
    let contributions = [0, 1].map(|subcommittee_index| {
        let message = ContributionAndProof {
            aggregator_index: VALIDATOR,
            contribution: chain
                .contribution(node, slot, subcommittee_index, beacon_block_root)
                .unwrap(),
            selection_proof: sign(NonSlashableMessage::SyncCommitteeSelection {
                slot,
                subcommittee_index,
            }),
        };
        let root = message.root(&spec.preset).unwrap();
        SignedObject {
            message,
            signature: sign(NonSlashableMessage::ContributionAndProof { slot, root }),
        }
    });
    let preferences = || {
        let message = ProposerPreferences {
            dependent_root: chain.dependent_root(EPOCH),
            proposal_slot: slot.next(),
            validator_index: VALIDATOR,
            fee_recipient: RECIPIENT,
            target_gas_limit: GAS_LIMIT,
        };
        SignedObject { message, signature: sign(NonSlashableMessage::ProposerPreferences(message)) }
    };

    examples! {
        BeaconRequest::Validators { .. } => BeaconRequest::Validators { pubkeys: vec![pubkey] },
        BeaconRequest::AttesterDuties { .. } =>
            BeaconRequest::AttesterDuties { epoch: EPOCH, validators: vec![VALIDATOR] },
        BeaconRequest::ProposerDuties { .. } => BeaconRequest::ProposerDuties { epoch: EPOCH },
        BeaconRequest::SyncDuties { .. } =>
            BeaconRequest::SyncDuties { epoch: EPOCH, validators: vec![VALIDATOR] },
        BeaconRequest::PayloadDuties { .. } if is_gloas =>
            BeaconRequest::PayloadDuties { epoch: EPOCH, validators: vec![VALIDATOR] },

        Announce(Announcement::Attesters(_)) => {
            let duty = chain.duty(VALIDATOR, EPOCH).unwrap();
            Announce(Announcement::Attesters(vec![(duty, true)]))
        },
        Announce(Announcement::SyncMembers { .. }) => {
            let members = chain.sync_duties(&[VALIDATOR]);
            Announce(Announcement::SyncMembers { until: EPOCH.next(), members })
        },
        Announce(Announcement::FeeRecipients(_)) =>
            Announce(Announcement::FeeRecipients(vec![(VALIDATOR, RECIPIENT)])),
        Announce(Announcement::Registrations(_)) if !is_gloas => {
            let message = ValidatorRegistration {
                fee_recipient: RECIPIENT,
                gas_limit: GAS_LIMIT,
                timestamp_s: 1_000,
                pubkey,
            };
            let signature = sign(NonSlashableMessage::ValidatorRegistration(message));
            Announce(Announcement::Registrations(vec![SignedObject { message, signature }]))
        },
        Announce(Announcement::Builders(_)) if is_gloas => {
            let message = BuilderRequestAuth { data: b"builder".to_vec(), slot };
            let signature = sign(NonSlashableMessage::BuilderAuth(message.reduced().unwrap()));
            Announce(Announcement::Builders(vec![BuilderPreferences {
                proposer_pubkey: pubkey,
                url: b"https://builder.example".to_vec(),
                auth: SignedBuilderRequestAuth { message, signature },
                max_execution_payment: Gwei::new(0),
            }]))
        },

        BeaconRequest::ProposalBasis { .. } if is_gloas =>
            BeaconRequest::ProposalBasis { slot: slot.next() },
        Submit { finished: SignedDuty::Preferences(_), .. } if is_gloas =>
            submit(DutyKind::ProposerPreferences, SignedDuty::Preferences(preferences().into())),
        Announce(Announcement::Preferences(_)) if is_gloas =>
            Announce(Announcement::Preferences(preferences().into())),

        BeaconRequest::Block { .. } => {
            let builders_until = Some(spec.slot_start(slot).saturating_add(SLOT_MS / 8));
            let randao_reveal = randao_reveal.into();
            BeaconRequest::Block { slot, randao_reveal, builders_until, builders: Vec::new() }
        },
        Submit { finished: SignedDuty::Block(..), .. } =>
            submit(DutyKind::Proposer, SignedDuty::Block(Arc::clone(&block), block_signature.into())),
        Submit { finished: SignedDuty::Payload(..), .. } if is_gloas => {
            let root = block.payload.unwrap().root;
            let signature = sign(NonSlashableMessage::Payload { slot, root });
            submit(DutyKind::Payload, SignedDuty::Payload(Arc::clone(&block), signature.into()))
        },

        BeaconRequest::AttestationData { .. } => BeaconRequest::AttestationData { slot },
        Submit { finished: SignedDuty::Attestations(_), .. } =>
            submit(DutyKind::Attester, attestations),
        BeaconRequest::Aggregates { .. } =>
            BeaconRequest::Aggregates { data, committees: [CommitteeIndex::new(0)].into() },
        Submit { finished: SignedDuty::Aggregates(_), .. } =>
            submit(DutyKind::Aggregator, SignedDuty::Aggregates(vec![aggregate])),

        BeaconRequest::HeadRoot { .. } => BeaconRequest::HeadRoot { slot },
        Submit { finished: SignedDuty::SyncMessages(_), .. } =>
            submit(DutyKind::SyncMessage, sync_messages),
        BeaconRequest::Contributions { .. } =>
            BeaconRequest::Contributions { slot, beacon_block_root, subcommittees: [0].into() },
        Submit { finished: SignedDuty::Contributions(_), .. } =>
            submit(DutyKind::SyncContribution, SignedDuty::Contributions(contributions.into())),

        BeaconRequest::PayloadStatus { .. } if is_gloas => BeaconRequest::PayloadStatus { slot },
        Submit { finished: SignedDuty::PayloadAttestations(_), .. } if is_gloas => {
            let data = chain.payload_status(slot).unwrap();
            let signature = sign(NonSlashableMessage::PayloadAttestation(data));
            let message = PayloadAttestationMessage { validator_index: VALIDATOR, data, signature };
            submit(DutyKind::PayloadAttestation, SignedDuty::PayloadAttestations(vec![message.into()]))
        },

        Submit { finished: SignedDuty::Exits(_), .. } => {
            let validator_index = VALIDATOR;
            let signature =
                sign(NonSlashableMessage::VoluntaryExit { epoch: EPOCH, validator_index });
            let message = VoluntaryExit { epoch: EPOCH, validator_index };
            submit(DutyKind::Exit, SignedDuty::Exits(vec![SignedObject { message, signature }]))
        },
    }
}
