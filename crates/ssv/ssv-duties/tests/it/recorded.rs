//! The record of four SSV nodes: its messages, and Hearth in the place of one of these nodes.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::{
    Announcement, BeaconFailure, BeaconRequest, BeaconResponse, SignedDuty, ValidatorRecord,
};
use hearth_signer_process::{HeldShare, HexBytes};
use hearth_sim::chain::Chain;
use hearth_ssv_duties::wire::{
    Decode, Encode, PARTIALS, PartialSignatureMessages, SignedSsvMessage,
};
use hearth_ssv_duties::{
    Body, Committee, ConsensusValue, Input, OwnerEvent, Task, ValidationResult,
};
use hearth_ssv_node::operator::{RegistryStatus, Roster};
use hearth_testkit::bytes;
use hearth_types::{AttesterDuty, ChainSpec, Epoch, SignatureBytes, Slot, ValidatorPubkey};
use hearth_world::block_source::read_votes;
use hearth_world::clients::Clients;

use crate::operator::{CONFIG, News, Operator};
use crate::record::{EXIT_BLOCK, Record, SUBNET, lines};

#[test]
fn recorded_messages_decode_verify_and_pass_validation() {
    let Some(record) = Record::read() else { return };
    let mut message_validator = record.message_validator();
    let mut verdicts = BTreeMap::new();
    for (at, bytes, line) in &record.messages {
        let (verdict, message) =
            message_validator.validate(*at, line["via"].as_u64().unwrap(), SUBNET, bytes);
        let message = message.unwrap_or_else(|| panic!("{verdict:?}: {line}"));
        assert_eq!(message.envelope().as_ssz_bytes(), *bytes);
        assert_eq!(line["slot"], message.body().slot().get());
        assert_eq!(line["signers"], serde_json::json!(message.envelope().signers.to_vec()));
        match message.body() {
            Body::Consensus(_, qbft_message) => assert_eq!(line["round"], qbft_message.round),
            Body::Partials(partials) => assert_eq!(line["type"], partials.kind),
        }
        *verdicts.entry(format!("{verdict:?}")).or_insert(0) += 1;
    }
    assert_eq!(verdicts, BTreeMap::from([(format!("{:?}", ValidationResult::Accept), 2_415)]));
}

/// Beacon node of the record. It makes no blocks or aggregates, so their values come from the
/// recorded leaders.
fn answer(
    record: &Record,
    query: BeaconRequest,
    submitted: &mut BTreeSet<SignatureBytes>,
) -> BeaconResponse {
    let none = || BeaconFailure::Unreachable("not recorded".into());
    match query {
        BeaconRequest::Validators { .. } => {
            let active = |&(pubkey, index)| ValidatorRecord {
                pubkey,
                index,
                active: true,
                slashed: false,
                pending_activation: None,
                exit_epoch: None,
                paid_out: false,
            };
            BeaconResponse::Validators(Ok(record.validators.iter().map(active).collect()))
        }
        BeaconRequest::AttesterDuties { epoch, .. } => {
            let mut duties: Vec<AttesterDuty> =
                serde_json::from_value(record.chain["attester_duties"].clone()).unwrap();
            duties.retain(|duty| record.spec.epoch_of(duty.slot) == epoch);
            BeaconResponse::AttesterDuties { epoch, duties: Ok(duties) }
        }
        BeaconRequest::ProposerDuties { epoch } => {
            BeaconResponse::ProposerDuties { epoch, duties: Ok(record.proposers(epoch)) }
        }
        BeaconRequest::SyncDuties { epoch, .. } => {
            BeaconResponse::SyncDuties { epoch, duties: Ok(record.members()) }
        }
        BeaconRequest::AttestationData { slot } => {
            let is_vote = |(.., line): &&(_, _, serde_json::Value)| {
                line["role"] == 0 && line["slot"] == slot.get() && line["kind"] == "decided"
            };
            let data = record.messages.iter().find(is_vote).map(|(_, bytes, _)| {
                let task = Task::BeaconVote(Vec::new(), Vec::new());
                let value = SignedSsvMessage::read(bytes).unwrap().value;
                let Ok(ConsensusValue::BeaconVote(data)) =
                    ConsensusValue::read(&record.spec, slot, &task, &value)
                else {
                    panic!("no vote")
                };
                data
            });
            BeaconResponse::AttestationData { slot, data: data.ok_or_else(none) }
        }
        BeaconRequest::Block { slot, .. } => BeaconResponse::Block { slot, proposal: Err(none()) },
        BeaconRequest::Aggregates { data, .. } => {
            BeaconResponse::Aggregates { slot: data.slot, aggregates: Err(none()) }
        }
        BeaconRequest::Contributions { slot, .. } => {
            BeaconResponse::Contributions { slot, contributions: Err(none()) }
        }
        BeaconRequest::Submit { duty, finished } => {
            match &finished {
                SignedDuty::Attestations(all) => {
                    submitted.extend(all.iter().map(|one| one.signature.bls().unwrap()))
                }
                SignedDuty::SyncMessages(all) => {
                    submitted.extend(all.iter().map(|one| one.signature))
                }
                SignedDuty::Aggregates(all) => {
                    submitted.extend(all.iter().map(|one| one.signature))
                }
                SignedDuty::Contributions(all) => {
                    submitted.extend(all.iter().map(|one| one.signature))
                }
                SignedDuty::Exits(all) => submitted.extend(all.iter().map(|one| one.signature)),
                SignedDuty::Block(_, signature) => submitted.extend(signature.bls()),
                other => panic!("{other:?} before Gloas"),
            }
            BeaconResponse::Submitted { duty, validators: finished.count(), outcome: Ok(()) }
        }
        BeaconRequest::Announce(announcement) => {
            if let Announcement::Registrations(all) = announcement {
                submitted.extend(all.iter().map(|one| one.signature));
            }
            BeaconResponse::Announced(Ok(()))
        }
        other => panic!("{other:?} is no request of an operator before Gloas"),
    }
}

/// From slot 83 on, a second operator is missing, so nothing succeeds without this one.
#[test]
fn hearth_in_a_recorded_seat_sends_the_same_bytes_and_submits_the_same_signatures() {
    let Some(record) = Record::read() else { return };
    let spec = &record.spec;
    let folder = tempfile::tempdir().unwrap();
    let first = Epoch::new(2);
    let mut operator =
        Operator::start(spec, CONFIG, &record.keys[0], (folder.path(), None), spec.genesis_time);
    let state = record.registry(16);
    let held = state.own_registrations().map(|(validator, _, data)| {
        let public = ValidatorPubkey::new(data.shares[0].public_key);
        let encrypted = HexBytes(data.shares[0].encrypted.as_bytes().to_vec());
        (*validator, HeldShare { public, encrypted, first })
    });
    let shares: BTreeMap<_, _> = held.collect();
    operator.message_validator = record.message_validator();

    let committees = |events| {
        let committees = Committee::all_from_registry(&record.registry(events), |_| Some(first));
        News::Roster(Roster {
            me: None,
            committees,
            shares: shares.clone(),
            owners: BTreeMap::new(),
        })
    };
    let at = |slot| spec.slot_start(Slot::new(slot)).saturating_add(6_000);
    let mut inputs =
        vec![(at(73), Input::OwnerRequest(EXIT_BLOCK, record.validators[11].0, OwnerEvent::Exit))];
    inputs.extend(record.validators.iter().map(|(key, _)| {
        (at(73), Input::OwnerRequest(EXIT_BLOCK.next(), *key, OwnerEvent::FeeRecipient))
    }));
    let (own, others): (Vec<_>, Vec<_>) =
        record.messages.iter().partition(|(.., line)| line["signers"] == serde_json::json!([7]));
    inputs.extend(others.into_iter().map(|(at, bytes, _)| {
        (
            *at,
            Input::Received(operator.message_validator.validate(*at, 0, SUBNET, bytes).1.unwrap()),
        )
    }));
    let mut inputs: Vec<_> =
        inputs.into_iter().map(|(at, input)| (at, News::Input(input))).collect();
    inputs.extend([
        (at(31), committees(16)),
        (at(31), News::Reading(RegistryStatus::Current(Slot::new(31)))),
        (at(63), News::Reading(RegistryStatus::Current(Slot::new(63)))),
        (at(74), committees(18)),
    ]);
    inputs.sort_by_key(|(at, _)| *at);

    let mut submitted = BTreeSet::new();
    let mut sent = BTreeSet::new();
    // The record has no blocks. On this chain, the validators were not active before their
    // registration.
    let mut chain = Chain::new(ChainSpec::clone(spec), Vec::new());
    let mut step = |operator: &mut Operator, now, input| {
        chain.advance(spec.slot_at(now).unwrap());
        let mut next = Some(input);
        while let Some(input) = next {
            let effects = operator.step(now, input, |_, request| {
                Some(answer(&record, request.query, &mut submitted))
            });
            sent.extend(effects.sent.iter().map(|(_, message)| message.as_ssz_bytes()));
            let read = |request| read_votes(request, &chain, Some(&Clients::default())).0;
            next = effects.wanted_blocks.map(read).map(News::Blocks);
        }
    };
    for (now, input) in inputs {
        while let due = operator.next_tick()
            && due <= now
        {
            step(&mut operator, due, News::Input(Input::Tick));
        }
        step(&mut operator, now, input);
    }

    let is_proof = |what: &serde_json::Value| {
        ["randao", "selection-proof", "sync-selection-proof"].iter().any(|name| what == name)
    };
    let mut missing = lines("signatures.jsonl").unwrap();
    missing.retain(|line| {
        !is_proof(&line["what"])
            && !submitted.contains(&SignatureBytes::new(bytes(&line["signature"])))
    });
    let missing: Vec<_> = missing
        .iter()
        .map(|line| format!("{} {} of {}", line["what"], line["slot"], line["validator"]))
        .collect();
    assert_eq!(missing, [""; 0]);

    let has_one_item = |bytes: &[u8]| {
        let content = SignedSsvMessage::read(bytes).unwrap().content;
        content.kind == PARTIALS
            && PartialSignatureMessages::from_ssz_bytes(&content.data).unwrap().items.len() == 1
    };
    let (same, other): (Vec<_>, Vec<_>) = own
        .into_iter()
        .filter(|(_, bytes, _)| has_one_item(bytes))
        .partition(|(_, bytes, _)| sent.contains(bytes));
    let other: Vec<_> = other
        .iter()
        .map(|(.., line)| format!("role {} in slot {}", line["role"], line["slot"]))
        .collect();
    // Hearth sends the owner's new fee recipient four slots later. The last validator has signed it
    // in slot 75 by then.
    assert_eq!((same.len(), other), (391, vec!["role 4 in slot 70".to_owned()]));
}
