//! Tests with recorded objects and messages of the specification. Their content is random.
//!
//! Some vectors are deliberately not decoded completely. `VersionedSignedProposal-blinded` is a
//! block of Deneb, which Hearth does not sign. No program sends the JSON of blocks. Hearth does not
//! display the names that Charon gives to peers in `p2p-identity.json`.

use std::mem::replace;
use std::sync::Arc;

use data_encoding::BASE64URL_NOPAD;
use hearth_crypto::k1::NodeKey;
use hearth_duties::DutyMessage;
use hearth_obol::enr::Enr;
use hearth_obol::wire::partial::{self, EntryRejection, PartialRejection};
use hearth_obol::wire::{DutyGater, Malformed};
use hearth_obol_duties::{Partial, PartialSet};
use hearth_types::{
    AggregateAndProof, AggregatedAttestation, AttestationData, AttesterDuty, ChainSpec,
    CommitteeIndex, ContributionAndProof, Duty, DutyKind, Epoch, ForkName, ForkSchedule, Proposal,
    ScheduledFork, ShareIndex, SignatureBytes, SignedObject, Slot, SyncCommitteeMessage,
    SyncContribution, ValidatorIndex, ValidatorPubkey,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use ssz::Decode as _;

use crate::wire::partials::{cluster_of, duty_bytes, message};
use crate::wire::support::{pubkey, spec, vector};
use crate::wire::{bytes, pb, vector_json};

/// The recorded objects have other slots than their duties. They are decoded and then rejected.
/// With the slot of the duty they are accepted.
#[test]
fn partial_signatures_match_the_recorded_bytes() {
    let Some(json) = vector_json("parsigex-messages.json") else { return };
    let spec = fulu_spec();
    for case in json["cases"].as_array().unwrap() {
        let name = &case["name"];
        let kind = DutyKind::from_number(case["duty"]["type"].as_i64().unwrap()).unwrap();
        let duty = Duty { slot: Slot::new(case["duty"]["slot"].as_u64().unwrap()), kind };
        let frame = bytes(&case["msg_hex"]);
        let data = bytes(&case["data_hex"]);
        assert_eq!(message_with(case, &data), frame, "{name}");
        assert_eq!(
            [pb::varint(frame.len() as u64), frame.clone()].concat(),
            bytes(&case["framed_hex"])
        );

        let validator: ValidatorPubkey = case["pubkey"].as_str().unwrap().parse().unwrap();
        let mut partial = Partial {
            validator,
            share: ShareIndex::new(case["share_idx"].as_u64().unwrap() as u8).unwrap(),
            message: content(kind, &data),
            signature: SignatureBytes::new(bytes(&case["signature_hex"]).try_into().unwrap()),
        };
        let set = |partial: &Partial| PartialSet { duty, partials: vec![partial.clone()] };
        // A single share never signs for eight committees and sets no aggregation bits.
        let of_one_share =
            [&data[..data.len().min(248)], &[1 << 3, 0, 0, 0, 0, 0, 0, 0], &[1]].concat();
        let expected = if kind == DutyKind::Attester {
            message_with(case, &of_one_share)
        } else {
            frame.clone()
        };
        assert_eq!(partial::encode(&spec, &set(&partial)), Ok(expected), "{name}");

        let read = |frame: &[u8]| {
            partial::decode(
                frame,
                &cluster_of(&[validator]),
                &DutyGater::new(&spec, spec.slot_start(duty.slot)),
            )
        };
        let recorded = set(&partial);
        let refused = |reason| Err(PartialRejection::Entry { validator, reason });
        let expected = match move_to(&mut partial.message, duty.slot) {
            _ if kind == DutyKind::Attester => refused(EntryRejection::Malformed(Malformed::Rule(
                "committee bits do not name exactly one committee",
            ))),
            Some(slot) => refused(EntryRejection::OffSlot(slot)),
            None => Ok(recorded),
        };
        assert_eq!(read(&frame), expected, "{name}");
        let on_duty = set(&partial);
        assert_eq!(read(&partial::encode(&spec, &on_duty).unwrap()), Ok(on_duty), "{name}");
        for length in 0..data.len() {
            // Any 112 bytes are a valid exit in SSZ.
            let is_exit = kind == DutyKind::Exit && length == 112;
            let read = read(&message_with(case, &data[..length]));
            assert_eq!(read.is_ok(), is_exit, "{name}: cut to {length} bytes");
        }
    }
}

/// The recorded message with another signed object.
fn message_with(case: &Json, data: &[u8]) -> Vec<u8> {
    let signed = [
        pb::bytes(1, data),
        pb::bytes(2, &bytes(&case["signature_hex"])),
        pb::number(3, case["share_idx"].as_u64().unwrap()),
    ];
    let key = pb::bytes(1, case["pubkey"].as_str().unwrap().as_bytes());
    let entry = pb::bytes(1, &[key, pb::bytes(2, &signed.concat())].concat());
    let number = |field: &str| case["duty"][field].as_u64().unwrap();
    message(&duty_bytes(number("slot"), number("type")), &[entry])
}

/// Content of a signed object, with each field taken from the place in the specification.
fn content(kind: DutyKind, data: &[u8]) -> DutyMessage {
    let json = || serde_json::from_slice::<Json>(data).unwrap();
    let number = |field: &str| json()[field].as_str().unwrap().parse::<u64>().unwrap();
    let validator_index = || ValidatorIndex::new(number("validator_index"));
    match kind {
        DutyKind::Attester => DutyMessage::Attestation {
            data: AttestationData::from_ssz_bytes(&data[24..152]).unwrap(),
            committee_index: CommitteeIndex::new(3),
            validator_index: ValidatorIndex::new(u64::from_le_bytes(
                data[8..16].try_into().unwrap(),
            )),
        },
        DutyKind::Randao => DutyMessage::Randao { epoch: Epoch::new(number("epoch")) },
        DutyKind::Exit => {
            DutyMessage::Exit(serde_json::from_value(json()["message"].clone()).unwrap())
        }
        DutyKind::PrepareAggregator => DutyMessage::Selection {
            slot: Slot::new(number("slot")),
            validator_index: validator_index(),
        },
        DutyKind::PrepareSyncContribution => DutyMessage::SyncSelection {
            slot: Slot::new(number("slot")),
            subcommittee_index: number("subcommittee_index"),
            validator_index: validator_index(),
        },
        DutyKind::Aggregator => DutyMessage::Aggregate(Arc::new(
            AggregateAndProof::from_ssz(&data[12 + 100..]).unwrap(),
        )),
        DutyKind::SyncMessage => {
            let SyncCommitteeMessage { slot, beacon_block_root, validator_index, .. } =
                SyncCommitteeMessage::from_ssz_bytes(data).unwrap();
            DutyMessage::SyncMessage { slot, beacon_block_root, validator_index }
        }
        DutyKind::SyncContribution => DutyMessage::Contribution(Arc::new(
            ContributionAndProof::from_ssz(&data[..264]).unwrap(),
        )),
        other => panic!("nothing is recorded for {other:?}"),
    }
}

/// Moves a message to this slot and an existing subcommittee. Returns its original slot, if it has
/// one.
fn move_to(message: &mut DutyMessage, to: Slot) -> Option<Slot> {
    let slot = match message {
        DutyMessage::Attestation { data, .. } => &mut data.slot,
        DutyMessage::Selection { slot, .. } | DutyMessage::SyncMessage { slot, .. } => slot,
        DutyMessage::SyncSelection { slot, subcommittee_index, .. } => {
            *subcommittee_index = 3;
            slot
        }
        DutyMessage::Aggregate(whole) => &mut Arc::make_mut(whole).aggregate.data.slot,
        DutyMessage::Contribution(whole) => {
            let contribution = &mut Arc::make_mut(whole).contribution;
            contribution.subcommittee_index = 3;
            &mut contribution.slot
        }
        _ => return None,
    };
    Some(replace(slot, to))
}

/// Chain with Fulu from the first slot, like all recorded objects.
fn fulu_spec() -> ChainSpec {
    let mut spec = spec();
    let fulu = *spec.forks.forks().last().unwrap();
    let fulu = ScheduledFork { epoch: Epoch::new(0), ..fulu };
    spec.forks = ForkSchedule::new(vec![fulu], spec.forks.horizon()).unwrap();
    spec
}

#[test]
fn block_matches_its_json_and_the_recorded_bytes() {
    let (Some(ssz), Some(json)) =
        (vector("VersionedSignedProposal.ssz"), vector_json("VersionedSignedProposal.json"))
    else {
        return;
    };
    // The block follows the envelope.
    let (proposal, signature) =
        Proposal::read_signed(&spec(), ForkName::Fulu, false, &ssz[13..]).unwrap();
    assert!(proposal.signed(&signature) == ssz[13..]);
    let block = &json["block"]["signed_block"]["message"];
    let number = |field: &str| block[field].as_str().unwrap().parse::<u64>().unwrap();
    assert_eq!(json["version"], ForkName::Fulu.number());
    assert_eq!(proposal.header.slot.get(), number("slot"));
    assert_eq!(proposal.header.proposer_index.get(), number("proposer_index"));
    assert_eq!(proposal.header.parent_root.as_bytes()[..], bytes(&block["parent_root"]));
    assert_eq!(proposal.header.state_root.as_bytes()[..], bytes(&block["state_root"]));
    let paid = &block["body"]["execution_payload"]["fee_recipient"];
    assert_eq!(proposal.fee_recipient.as_bytes()[..], bytes(paid));
    assert_eq!(signature.as_bytes()[..], bytes(&json["block"]["signed_block"]["signature"]));
    let apart = ["kzg_proofs", "blobs"].map(|field| json["block"][field].as_array().unwrap());
    let apart: Vec<u8> = apart.into_iter().flatten().flat_map(bytes).collect();
    assert!(proposal.bytes.ends_with(&apart));
}

#[test]
fn wrong_blocks_are_rejected_with_a_reason() {
    let fork = Malformed::Rule("the fork of the envelope is not supported");
    let json = EntryRejection::Malformed(Malformed::Ssz("block envelope"));
    for (name, reason) in [
        (
            "VersionedSignedProposal.ssz",
            EntryRejection::OffSlot(Slot::new(8_074_401_586_156_473_090)),
        ),
        ("VersionedSignedProposal.json", json),
        ("VersionedSignedProposal-blinded.ssz", EntryRejection::Malformed(fork)),
        ("VersionedSignedProposal-blinded.json", json),
    ] {
        let Some(data) = vector(name) else { continue };
        let spec = spec();
        let validator = pubkey(1);
        let slot = 20 * 32;
        let signed = [pb::bytes(1, &data), pb::number(3, 2)].concat();
        let key = pb::bytes(1, validator.to_string().as_bytes());
        let frame =
            message(&duty_bytes(slot, 1), &[pb::bytes(1, &[key, pb::bytes(2, &signed)].concat())]);
        let gate = DutyGater::new(&spec, spec.slot_start(Slot::new(slot)));
        let read = partial::decode(&frame, &cluster_of(&[validator]), &gate);
        assert_eq!(read, Err(PartialRejection::Entry { validator, reason }), "{name}");
    }
}

#[test]
fn contribution_matches_the_recorded_bytes() {
    let (Some(ssz), Some(json)) =
        (vector("SyncContributionAndProof.ssz"), vector_json("SyncContributionAndProof.json"))
    else {
        return;
    };
    let read = ContributionAndProof::from_ssz(&ssz).unwrap();
    assert_eq!(serde_json::from_value::<ContributionAndProof>(json).unwrap(), read);
    assert_eq!(read.to_ssz(), ssz);
}

/// JSON as sent to beacon nodes. Operators exchange these objects in SSZ.
#[test]
fn json_matches_the_recorded_text() {
    let table: [(&str, &str, Rewrite); 9] = [
        ("AttestationData", "/attestation_data", rewritten::<AttestationData>),
        ("AttestationData", "/attestation_duty", rewritten::<AttesterDuty>),
        ("SyncContribution", "", rewritten::<SyncContribution>),
        ("SyncContributionAndProof", "", rewritten::<ContributionAndProof>),
        ("SignedSyncContributionAndProof", "", rewritten::<SignedObject<ContributionAndProof>>),
        ("SignedSyncMessage", "", rewritten::<SyncCommitteeMessage>),
        ("VersionedAttestation", "/attestation", rewritten::<AggregatedAttestation>),
        ("VersionedAggregatedAttestation", "/attestation", rewritten::<AggregatedAttestation>),
        (
            "VersionedSignedAggregateAndProof",
            "/aggregate_and_proof",
            rewritten::<SignedObject<AggregateAndProof>>,
        ),
    ];
    for (name, part, rewritten) in table {
        let Some(text) = vector(&format!("{name}.json")) else { continue };
        let json: Json = serde_json::from_slice(&text).unwrap();
        let text: String = String::from_utf8(text).unwrap().split_ascii_whitespace().collect();
        let written = rewritten(json.pointer(part).unwrap());
        assert!(
            if part.is_empty() { text == written } else { text.contains(&written) },
            "{name}: {written}"
        );
    }
}

type Rewrite = fn(&Json) -> String;

fn rewritten<T: DeserializeOwned + Serialize>(json: &Json) -> String {
    serde_json::to_string(&serde_json::from_value::<T>(json.clone()).unwrap()).unwrap()
}

#[test]
fn enrs_match_the_specification() {
    let Some(json) = vector_json("p2p-identity.json") else { return };
    let ours = Enr::create(&NodeKey::from_hex(json["private_key_hex"].as_str().unwrap()).unwrap());
    assert_eq!(ours.text(), json["enr"]);
    let record = BASE64URL_NOPAD.decode(ours.text().trim_start_matches("enr:").as_bytes()).unwrap();
    // The signature precedes it in the same list, so only the length differs.
    assert!(record.ends_with(&bytes(&json["enr_signed_content_rlp_hex"])[1..]));
    for case in [&json].into_iter().chain(json["reference_enrs"].as_array().unwrap()) {
        let read = Enr::parse(case["enr"].as_str().unwrap()).unwrap();
        assert_eq!(read.public_key().to_bytes()[..], bytes(&case["public_key_compressed_hex"]));
        let tcp = case["ip"].as_str().map(|ip| format!("{ip}:{}", case["tcp"]));
        assert_eq!(read.tcp().map(|tcp| tcp.to_string()), tcp);
    }
}
