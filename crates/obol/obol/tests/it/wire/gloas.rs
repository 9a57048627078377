//! Obol's forms for the duties of Gloas.

use std::sync::Arc;

use hearth_duties::DutyMessage;
use hearth_obol::wire::contents::{self, ContentsRejection};
use hearth_obol::wire::partial::{self, PartialRejection};
use hearth_obol::wire::{DutyGater, NEW_PARTIALS_PROTOCOL, PARTIALS_PROTOCOL, value};
use hearth_obol_duties::{AgreedValue, Digest, Partial, PartialSet, PayloadVote};
use hearth_testkit::{chain_spec, operator};
use hearth_types::{
    BlockHeader, Builder, BuilderData, ChainSpec, Duty, DutyKind, ExecutionAddress, ForkName,
    PayloadAttestationMessage, PayloadStatus, Preset, Proposal, Root, SignatureBytes,
    SignedBuilderRequestAuth, SignedProposerPreferences, Slot, ValidatorIndex,
};
use serde_json::Value;
use ssz::{Decode as _, Encode as _};

use crate::wire::partials::{cluster_of, duty_bytes, entry, message};
use crate::wire::pb;
use crate::wire::support::pubkey;

const SLOT: Slot = Slot::new(9);
const SIGNATURE: SignatureBytes = SignatureBytes::new([4; 96]);
const PROPOSAL: Duty = Duty { slot: SLOT, kind: DutyKind::Proposer };

fn bytes(value: &Value) -> Vec<u8> {
    hex::decode(&value.as_str().unwrap()[2..]).unwrap()
}

fn decode(spec: &ChainSpec, slot: Slot, frame: &[u8]) -> Result<PartialSet, PartialRejection> {
    partial::decode(frame, &cluster_of(&[pubkey(1)]), &DutyGater::new(spec, spec.slot_start(slot)))
}

fn set(duty: Duty, message: DutyMessage, signature: SignatureBytes) -> PartialSet {
    PartialSet {
        duty,
        partials: vec![Partial {
            validator: pubkey(1),
            share: operator(1).share(),
            message,
            signature,
        }],
    }
}

fn contains(frame: &[u8], part: &[u8]) -> bool {
    frame.windows(part.len()).any(|window| window == part)
}

#[test]
fn payload_attestations_and_preferences_have_the_bytes_of_the_vectors() {
    let Some(all) = hearth_testkit::vector("gloas/objects.json") else { return };
    let all: Value = serde_json::from_slice(&all).unwrap();
    let spec = chain_spec(ForkName::Gloas, 32);
    let ssz = |name: &str| {
        bytes(
            &all["objects"].as_array().unwrap().iter().find(|it| it["name"] == name).unwrap()["ssz"],
        )
    };
    let PayloadAttestationMessage { validator_index, data: status, signature } =
        PayloadAttestationMessage::from_ssz_bytes(&ssz("payload attestation message")).unwrap();
    let slot = status.slot;
    let signed = ssz("signed proposer preferences");
    let preferences = SignedProposerPreferences::from_ssz_bytes(&signed).unwrap();
    let vote = DutyMessage::PayloadAttestation { status, validator_index };
    for (number, data, own, signature) in [
        (14, bytes(&all["obol"]["payload_attestation_partial"]), vote, signature),
        (15, signed, DutyMessage::Preferences(preferences.message), preferences.signature),
    ] {
        let own = set(Duty { slot, kind: DutyKind::from_number(number).unwrap() }, own, signature);
        assert!(contains(&partial::encode(&spec, &own).unwrap(), &data), "duty {number}");
        let frame = message(&duty_bytes(slot.get(), number.cast_unsigned()), &[entry(1, &data, 2)]);
        assert_eq!(decode(&spec, slot, &frame), Ok(own));
    }
}

fn own_block(spec: &ChainSpec) -> Proposal {
    let root = Root::new([1; 32]);
    let header = BlockHeader {
        slot: SLOT,
        proposer_index: ValidatorIndex::new(5),
        parent_root: root,
        state_root: root,
        body_root: root,
    };
    Proposal::minimal_gloas(spec, &header, ExecutionAddress::new([9; 20])).unwrap()
}

fn block_value(block: &Proposal) -> AgreedValue {
    AgreedValue::Block(pubkey(1), Arc::new(block.clone()))
}

/// Decodes a set with this entry.
fn decode_entry(spec: &ChainSpec, duty: Duty, entry: &[u8]) -> Option<AgreedValue> {
    let entry = [pb::bytes(1, pubkey(1).to_string().as_bytes()), pb::bytes(2, entry)].concat();
    let bytes = pb::bytes(1, &entry).into();
    value::decode(spec, duty, &hearth_obol_duties::Value { digest: Digest([0; 32]), bytes }).ok()
}

/// The envelope P.
fn flagged(fork: ForkName, flag: u8, value: &[u8]) -> Vec<u8> {
    [&fork.number().to_le_bytes()[..], &[flag, 13, 0, 0, 0], value].concat()
}

#[test]
fn block_is_read_and_signed_in_the_form_in_which_it_was_proposed() {
    for fork in [ForkName::Gloas, ForkName::Heze] {
        let spec = chain_spec(fork, 32);
        let whole = own_block(&spec);
        let bid = whole.with_builder_bid(&spec, ExecutionAddress::new([7; 20])).unwrap();
        let short = whole.shortened(&spec.preset).unwrap();
        for (name, block, flag, signed) in [
            ("short", short.clone(), 2, short.signed(&SIGNATURE)),
            ("bid among Hearth nodes", bid.clone(), 1, bid.published(&SIGNATURE.into())),
            ("own for Charon", whole.detach(), 0, whole.published(&SIGNATURE.into())),
            (
                "without payload for Charon",
                whole.with_digests(None),
                0,
                whole.published(&SIGNATURE.into()),
            ),
            ("bid for Charon", bid.detach(), 0, bid.published(&SIGNATURE.into())),
        ] {
            let agreed = block_value(&block);
            let value = value::encode(&spec, &agreed);
            assert_eq!(value::decode(&spec, PROPOSAL, &value), Ok(agreed), "{name}");

            let own = set(PROPOSAL, DutyMessage::Block(Arc::new(block.clone())), SIGNATURE);
            let frame = partial::encode(&spec, &own).unwrap();
            assert!(contains(&frame, &flagged(fork, flag, &signed)), "{name}");
            let received = decode(&spec, SLOT, &frame).unwrap().partials.remove(0).message;
            assert!(matches!(received, DutyMessage::Block(it) if it.header == block.header));
        }
    }
}

#[test]
fn whole_gloas_block_is_neither_written_nor_read() {
    let spec = chain_spec(ForkName::Gloas, 32);
    let whole = own_block(&spec);
    assert_eq!(
        value::encode(&spec, &block_value(&whole)),
        value::encode(&spec, &block_value(&whole.detach()))
    );
    assert_eq!(decode_entry(&spec, PROPOSAL, &flagged(whole.fork, 0, &whole.bytes)), None);

    let signed = flagged(whole.fork, 0, &whole.signed(&SIGNATURE));
    let frame = message(&duty_bytes(SLOT.get(), 1), &[entry(1, &signed, 2)]);
    assert!(decode(&spec, SLOT, &frame).unwrap_err().is_innocent());
}

#[test]
fn url_of_a_builder_is_dropped_and_has_a_limit() {
    let spec = chain_spec(ForkName::Gloas, 32);
    let bid = own_block(&spec).with_builder_bid(&spec, ExecutionAddress::new([7; 20])).unwrap();
    let agreed = block_value(&bid.detach());
    let set = value::encode(&spec, &agreed).bytes;
    let envelope = &set[set.len() - 145 - bid.bytes.len()..];
    for (url_bytes, expected) in [(2_048, Some(agreed)), (2_049, None)] {
        let with_url = [envelope, &vec![b'a'; url_bytes]].concat();
        assert_eq!(decode_entry(&spec, PROPOSAL, &with_url), expected);
    }
}

#[test]
fn contents_are_accepted_until_the_envelope_expires_and_only_for_a_proposal() {
    let spec = chain_spec(ForkName::Heze, 32);
    let gate = |ms| DutyGater::new(&spec, spec.slot_start(SLOT).saturating_add(ms));
    let whole = own_block(&spec);
    let push = contents::encode(&whole).unwrap();
    assert_eq!(contents::decode(&push, &gate(13_000)), Ok((SLOT, Arc::clone(&whole.bytes))));
    assert!(contents::decode(&push, &gate(13_001)).unwrap_err().is_innocent());
    assert_eq!(contents::encode(&whole.shortened(&spec.preset).unwrap()), None);

    let gloas = contents::encode(&own_block(&chain_spec(ForkName::Gloas, 32))).unwrap();
    assert_eq!(contents::decode(&gloas, &gate(0)), Err(ContentsRejection::OtherFork));

    let envelope = &push[push.len() - 145 - whole.bytes.len()..];
    let block_alone = [&envelope[..8], &[1], &envelope[9..]].concat();
    let frame = |kind, data: &[u8]| message(&duty_bytes(SLOT.get(), kind), &[data.to_vec()]);
    for (name, frame) in [
        ("no duty", pb::bytes(2, envelope)),
        ("duty 16", frame(16, envelope)),
        ("empty", frame(1, &[])),
        ("block alone", frame(1, &block_alone)),
    ] {
        assert!(!contents::decode(&frame, &gate(0)).unwrap_err().is_innocent(), "{name}");
    }
    assert!(contents::decode_request(&frame(1, &[1; 32]), &gate(0)).is_ok());
    assert!(contents::decode_request(&frame(1, &[1; 31]), &gate(0)).is_err());
}

#[test]
fn payload_vote_has_55_bytes_and_is_the_same_for_all_validators() {
    let duty = Duty { slot: SLOT, kind: DutyKind::PayloadAttestation };
    let status = PayloadStatus {
        beacon_block_root: Root::new([2; 32]),
        slot: SLOT,
        payload_present: true,
        blob_data_available: false,
    };
    let no_block = [&[0; 32][..], &9_u64.to_le_bytes(), &[0, 0]].concat();
    for fork in [ForkName::Gloas, ForkName::Heze] {
        let spec = chain_spec(fork, 32);
        for (vote, entry) in [
            (PayloadVote::Status(status), flagged(fork, 0, &status.as_ssz_bytes())),
            (PayloadVote::NoBlock(SLOT), flagged(fork, 1, &no_block)),
        ] {
            let agreed = AgreedValue::PayloadAttestations([(pubkey(1), vote)].into());
            assert!(entry.len() == 55 && value::encode(&spec, &agreed).bytes.ends_with(&entry));
            assert_eq!(decode_entry(&spec, duty, &entry), Some(agreed));
        }

        let without_flag =
            [&fork.number().to_le_bytes()[..], &[12, 0, 0, 0], &status.as_ssz_bytes()].concat();
        assert_eq!(decode_entry(&spec, duty, &without_flag), None);
        let votes =
            [(pubkey(1), PayloadVote::Status(status)), (pubkey(2), PayloadVote::NoBlock(SLOT))];
        let split = value::encode(&spec, &AgreedValue::PayloadAttestations(votes.into()));
        assert!(value::decode(&spec, duty, &split).is_err());
    }
}

#[test]
fn host_of_a_builder_is_sent_to_everyone_but_other_data_stays_on_this_node() {
    let spec = chain_spec(ForkName::Gloas, 32);
    let duty = Duty { slot: SLOT, kind: DutyKind::BuilderAuth };
    let builders = ["", "secret-token"].map(|data| Builder {
        url: "https://b.example/".into(),
        host: "b.example".into(),
        data: BuilderData::new(data.into()),
    });
    for (builder, expected) in builders.iter().zip([PARTIALS_PROTOCOL, NEW_PARTIALS_PROTOCOL]) {
        let request = builder.request(SLOT);
        let own = set(duty, DutyMessage::BuilderAuth(request.reduced().unwrap()), SIGNATURE);
        let (protocol, frame) = partial::address(&spec, &own, &builders).unwrap();
        assert_eq!(protocol, expected);
        assert_eq!(contains(&frame, &request.data), builder.data.is_none());
        assert!(!contains(&frame, hex::encode(&request.data).as_bytes()));
        assert_eq!(decode(&spec, SLOT, &frame), Ok(own));
    }
}

#[test]
fn request_to_a_builder_may_have_4096_bytes_of_data() {
    let spec = chain_spec(ForkName::Gloas, 32);
    for (length, is_valid) in [(4_096, true), (4_097, false)] {
        let request = hearth_types::BuilderRequestAuth { data: vec![b'a'; length], slot: SLOT };
        let signed = SignedBuilderRequestAuth { message: request, signature: SIGNATURE };
        let frame = message(&duty_bytes(SLOT.get(), 17), &[entry(1, &signed.as_ssz_bytes(), 2)]);
        assert_eq!(decode(&spec, SLOT, &frame).is_ok(), is_valid, "{length} bytes");
    }
}

#[test]
fn whole_envelope_and_its_short_form_are_the_same_partial_signature() {
    let all: Value =
        serde_json::from_str(include_str!("../../../../../core/types/tests/vectors/gloas.json"))
            .unwrap();
    let spec = chain_spec(ForkName::Gloas, 32).with_preset(Preset::MINIMAL);
    let read =
        |contents: Vec<u8>| Proposal::read(&spec, ForkName::Gloas, false, contents.into()).unwrap();
    let bare = read(bytes(&all["contents"]));
    let whole = read([bytes(&all["contents"]), vec![1; 2 << 17]].concat());
    let slot = whole.header.slot;
    let root = whole.payload.unwrap().root;
    let own = set(
        Duty { slot, kind: DutyKind::Payload },
        DutyMessage::Payload { slot, root },
        SignatureBytes::new([4; 96]),
    );
    let short = partial::encode(&spec, &own).unwrap();
    let long = partial::encode_whole_envelope(&own, &whole).unwrap();
    assert!(short.len() < 1_000 && long.len() > 2 << 17);
    assert_eq!(
        (decode(&spec, slot, &short), decode(&spec, slot, &long)),
        (Ok(own.clone()), Ok(own.clone()))
    );

    let without_blobs = partial::encode_whole_envelope(&own, &bare).unwrap();
    assert_eq!(decode(&spec, slot, &without_blobs), Ok(own.clone()));
    assert_eq!(
        partial::encode_whole_envelope(&own, &whole.detach()),
        Err(partial::SetRejection::NoEnvelope)
    );

    let in_json = message(&duty_bytes(slot.get(), 16), &[entry(1, br#"{"blobs":[]}"#, 2)]);
    assert!(decode(&spec, slot, &in_json).unwrap_err().is_innocent());
}

#[test]
fn block_in_an_unknown_form_is_logged_without_blame_only_from_gloas_on() {
    let slot = Slot::new(9);
    let frame = message(&duty_bytes(9, 1), &[entry(1, &[0xab; 500], 2)]);
    let [before, since] = [ForkName::Fulu, ForkName::Gloas]
        .map(|fork| decode(&chain_spec(fork, 32), slot, &frame).unwrap_err());
    assert!(!before.is_innocent() && since.is_innocent());
    assert!(
        since.to_string().ends_with(&format!("500 bytes that begin with 0x{}", "ab".repeat(96))),
        "{since}"
    );
}
