//! Obol's forms for the duties of Gloas.

use hearth_duties::DutyMessage;
use hearth_obol::wire::partial::{self, PartialRejection};
use hearth_obol::wire::{DutyGater, value};
use hearth_obol_duties::{AgreedValue, Partial, PartialSet};
use hearth_testkit::{chain_spec, operator};
use hearth_types::{
    ChainSpec, Duty, DutyKind, ForkName, PayloadAttestationMessage, Preset, Proposal,
    SignatureBytes, SignedProposerPreferences, Slot,
};
use serde_json::Value;
use ssz::Decode as _;

use crate::wire::partials::{cluster_of, duty_bytes, entry, message};
use crate::wire::support::pubkey;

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
    let agreed = AgreedValue::PayloadAttestations([(pubkey(1), status)].into());
    let encoded = value::encode(&spec, &agreed, false);
    assert!(encoded.bytes.ends_with(&bytes(&all["obol"]["payload_attestation_unsigned"])));
    assert_eq!(
        value::decode(&spec, Duty { slot, kind: DutyKind::PayloadAttestation }, &encoded),
        Ok(agreed)
    );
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
    assert_eq!(partial::encode_whole_envelope(&own, &bare), Err(partial::SetRejection::NoBlobs));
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
