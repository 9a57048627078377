//! Which duties a slot has, and by when each must have reached the chain.

use std::ops::Range;

use hearth_crypto::SecretKey;
use hearth_sim::chain::Chain;
use hearth_types::{
    ChainSpec, Duty, DutyKind, ExecutionAddress, NonSlashableMessage, Slot, UnixMillis,
    ValidatorIndex, is_aggregator, is_sync_aggregator,
};

/// The duties that count, with their names in the report. A slot has at most one of each.
pub(super) const KINDS: [(DutyKind, &str); 7] = [
    (DutyKind::Proposer, "Blocks"),
    (DutyKind::Payload, "Payloads"),
    (DutyKind::Attester, "Attestations"),
    (DutyKind::Aggregator, "Aggregates"),
    (DutyKind::SyncMessage, "Sync committee messages"),
    (DutyKind::SyncContribution, "Sync committee contributions"),
    (DutyKind::PayloadAttestation, "Payload attestations"),
];

/// How long the simulated chain's beacon nodes take to import a block.
pub(super) const IMPORT_MS: u64 = 300;

/// The duties of a slot, in the order of their deadlines. `secrets` are the validators' keys.
pub(super) fn due_in(chain: &Chain, secrets: &[SecretKey], slot: Slot) -> Vec<Duty> {
    let spec = chain.spec();
    let epoch = spec.epoch_of(slot);
    let sign = |validator: ValidatorIndex, message: NonSlashableMessage| {
        let secret = secrets.get(validator.get() as usize).expect("each validator has a key");
        secret.sign(&message.signing_root(spec).expect("the fork is known")).to_bytes()
    };

    let mut kinds = Vec::new();
    if chain.proposer(slot).is_some() {
        kinds.extend([DutyKind::Proposer, DutyKind::Payload]);
    }

    if let Some(duty) = attester(chain, slot).and_then(|validator| chain.duty(validator, epoch)) {
        kinds.push(DutyKind::Attester);
        let proof = || sign(duty.validator_index, NonSlashableMessage::SelectionProof { slot });
        if !spec.is_izar(slot) && is_aggregator(duty.committee_length, &proof()) {
            kinds.push(DutyKind::Aggregator);
        }
    }

    if !spec.is_izar(slot) && chain.has_sync_duties(spec.epoch_of(slot.next())) {
        kinds.push(DutyKind::SyncMessage);
        let selection = NonSlashableMessage::SyncCommitteeSelection { slot, subcommittee_index: 0 };
        if is_sync_aggregator(&spec.preset, &sign(ValidatorIndex::new(0), selection)) {
            kinds.push(DutyKind::SyncContribution);
        }
    }

    let validators = Vec::from_iter(chain.validators());
    if chain.payload_duties(epoch, &validators).iter().any(|duty| duty.slot == slot) {
        kinds.push(DutyKind::PayloadAttestation);
    }

    let mut duties = Vec::from_iter(kinds.into_iter().map(|kind| Duty { slot, kind }));
    duties.sort_by_key(|duty| deadline(spec, *duty));
    duties
}

/// The last moment at which a duty is on time.
pub(super) fn deadline(spec: &ChainSpec, Duty { slot, kind }: Duty) -> UnixMillis {
    match kind {
        // The attesters must have imported it.
        DutyKind::Proposer => spec.attestation_due(slot).saturating_sub(IMPORT_MS),
        DutyKind::Payload => spec.publish_payload_by(slot),
        // These only reach the next proposer for certain if the aggregators have them.
        DutyKind::Attester => spec.due(Duty { slot, kind: DutyKind::Aggregator }),
        DutyKind::SyncMessage => spec.due(Duty { slot, kind: DutyKind::SyncContribution }),
        DutyKind::ProposerPreferences => spec.slot_start(slot),
        _ => spec.slot_start(slot.next()).saturating_sub(1),
    }
}

/// The time from a duty's start to its deadline, in milliseconds since genesis.
pub(super) fn window(spec: &ChainSpec, duty: Duty) -> Range<u64> {
    let since_genesis = |at: UnixMillis| at.millis_since(spec.genesis_time);
    since_genesis(spec.start(duty))..since_genesis(deadline(spec, duty))
}

/// Whether the chain has accepted a duty by now.
pub(super) fn is_on_chain(chain: &Chain, Duty { slot, kind }: Duty) -> bool {
    let name = match kind {
        DutyKind::Attester => {
            return attester(chain, slot).is_some_and(|validator| chain.has_vote(slot, validator));
        }
        // A beacon node without the proposer's preferences pays the zero address.
        DutyKind::Payload => {
            return chain.paid_in(slot).is_some_and(|paid| paid != ExecutionAddress::new([0; 20]));
        }
        DutyKind::Proposer => "block",
        DutyKind::Aggregator => "aggregate",
        DutyKind::SyncMessage => "sync vote",
        DutyKind::SyncContribution => "sync contribution",
        _ => "payload attestation",
    };
    chain.served(slot, false).iter().any(|(served, counts)| *served == name && counts.done > 0)
}

fn attester(chain: &Chain, slot: Slot) -> Option<ValidatorIndex> {
    chain.committee(slot).first().copied()
}
