//! Objects that Prysm accepted, with the roots of the executable specification.

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::*;
use crate::testing::{first_izar_block, spec};
use crate::{
    BlockForm, BlockSizes, ChainSpec, ExecutionAddress, ForkName, PayloadAttestationMessage,
    Proposal, ProposerPreferences, Root, SignatureBytes, SignedExecutionPayloadEnvelope,
    SignedObject, SingleAttestation,
};

const IZAR: ForkName = ForkName::Izar;
const PRESET: &Preset = &Preset::MAINNET;

fn read<T: DeserializeOwned>(value: &Value) -> T {
    serde_json::from_value(value.clone()).unwrap()
}

/// A recorded file, and its entry in `objects.json`.
fn recorded(name: &str) -> Option<(Vec<u8>, Value)> {
    let file = format!("{name}.ssz");
    let all = hearth_testkit::vector_json("izar/prysm/objects.json")?;
    let object = all.as_array()?.iter().find(|object| object["file"] == file).unwrap().clone();
    Some((hearth_testkit::vector(&format!("izar/prysm/{file}"))?, object))
}

fn read_short(spec: &ChainSpec, bytes: &[u8]) -> Result<Proposal, ShapeError> {
    Proposal::read_form(spec, IZAR, BlockForm::Short, bytes.into())
}

/// Shortens a block, and checks that a peer reads the same facts from the result.
fn shorten(spec: &ChainSpec, whole: &Proposal) -> Proposal {
    let short = whole.shortened(PRESET).unwrap();
    assert_eq!(read_short(spec, &short.bytes).as_ref(), Ok(&short));
    assert_eq!(short.shortened(PRESET).as_ref(), Some(&short));
    assert_eq!(short.form(), BlockForm::Short);
    assert!(whole.has_whole_block() && !short.has_whole_block() && !short.has_whole_envelope());

    let facts = |block: &Proposal| {
        let flags = (block.blinded, block.lacks_payload, block.is_from_builder());
        let roots = (block.payload.map(|it| it.root), block.randao_root(PRESET));
        let rest = (block.short_envelope(PRESET), block.check_body(PRESET));
        (block.header, block.fee_recipient, flags, roots, rest)
    };
    assert_eq!(facts(&short), facts(whole));
    short
}

#[test]
fn blocks_have_their_roots_in_the_whole_and_the_short_form() {
    let spec = spec(IZAR, Preset::MAINNET);
    for name in ["first", "two-attesters", "after-exit-request", "constructed"] {
        let Some((signed, object)) = recorded(&format!("block-{name}")) else { return };
        assert_eq!(Shape::signed_block(IZAR).root(PRESET, &signed), Ok(read(&object["root"])));

        let (block, signature) = Proposal::read_published(&spec, IZAR, &signed).unwrap();
        assert_eq!(block.header.body_root, read(&object["body_root"]), "{name}");
        assert_eq!(block.header.root(), read(&object["signed_root"]), "{name}");
        assert_eq!(block.randao_root(PRESET), Some(read(&object["randao_reveal_root"])));
        assert!(block.published(&signature) == signed, "{name}");

        let is_real = name != "constructed";
        assert_eq!((block.lacks_payload, block.check_body(PRESET).is_ok()), (is_real, is_real));
        assert_eq!(shorten(&spec, &block).bytes.len(), if is_real { 556 } else { 556 + 6 * 48 });
        assert!(Proposal::read_published(&spec, ForkName::Heze, &signed).is_err());
    }
}

#[test]
fn envelopes_have_their_roots_and_only_fit_their_fork() {
    let [izar, heze] = [IZAR, ForkName::Heze].map(|fork| spec(fork, Preset::MAINNET));
    for (name, own, other) in [
        ("envelope-first", &izar, &heze),
        ("envelope-exit-request", &izar, &heze),
        ("envelope-constructed", &izar, &heze),
        ("heze-envelope", &heze, &izar),
    ] {
        let Some((signed, object)) = recorded(name) else { return };
        let (_, root, _) = SignedExecutionPayloadEnvelope::read(own, &signed, false).unwrap();
        assert_eq!(root, read(&object["signed_root"]), "{name}");
        assert!(SignedExecutionPayloadEnvelope::read(other, &signed, false).is_err(), "{name}");
    }
}

#[test]
fn short_form_shows_the_reveal_and_the_envelope_and_refuses_what_the_chain_would() {
    let Some((spec, whole)) = first_izar_block() else { return };
    let (_, object) = recorded("block-first").unwrap();
    let items: Vec<String> = read(&object["json"]["message"]["body"]["randao_reveal"]);
    let reveal: RandaoReveal = read(&format!("0x{}", items.concat().replace("0x", "")).into());

    let short = shorten(&spec, &whole);
    assert_eq!(short.randao_root(PRESET), Some(reveal.root()));
    let envelope = short.short_envelope(PRESET).unwrap();
    assert_eq!(envelope.root(), read(&recorded("envelope-first").unwrap().1["signed_root"]));
    assert_eq!(envelope.slot().get(), 192);

    let bid = "signed_execution_payload_bid";
    for (path, what) in [
        (&["block", "body", bid, "signature"][..], "signature of the bid"),
        (&["block", "body", "attestations"], "payload"),
        (&["block", "body", "randao_reveal"], "payload"),
        (&["execution_payload_envelope", "execution_requests"], "payload"),
    ] {
        let bytes = SHAPES.short_contents.with_field(PRESET, &short.bytes, path, &[1; 32]).unwrap();
        assert_eq!(read_short(&spec, &bytes), Err(ShapeError { what }), "{path:?}");
    }

    assert!(read_short(&spec, &whole.bytes).is_err());
    assert!(Proposal::read(&spec, IZAR, false, short.bytes.clone()).is_err());
    for length in 0..short.bytes.len() {
        assert!(read_short(&spec, &short.bytes[..length]).is_err(), "cut to {length}");
    }
}

#[test]
fn simulated_block_takes_576_signatures_and_a_reveal_and_its_short_form_stays_small() {
    let spec = spec(IZAR, Preset::MAINNET);
    let root = Root::new([1; 32]);
    let recipient = ExecutionAddress::new([9; 20]);
    let header = crate::BlockHeader {
        slot: crate::Slot::new(77),
        proposer_index: crate::ValidatorIndex::new(5),
        parent_root: root,
        state_root: root,
        body_root: root,
    };
    let reveal = RandaoReveal::from_bytes(&[3; 1_320]).unwrap();
    let minimal = Proposal::minimal_gloas(&spec, &header, recipient).unwrap();
    let signature = ValidatorSignature::from_bytes(&[7; 2_264]).unwrap();
    assert_eq!(minimal.published(&signature).len(), 6_252);

    let sizes = BlockSizes { payload_bytes: 3_000, blobs: 1, ..BlockSizes::FULL_IZAR };
    let full = minimal.with_randao_reveal(&spec, &reveal).unwrap().padded(&spec, sizes).unwrap();
    assert_eq!(full.published(&signature).len() / 1_000, 1_310);
    assert_eq!((full.randao_root(PRESET), full.fee_recipient), (Some(reveal.root()), recipient));
    assert_eq!(shorten(&spec, &full).bytes.len() / 100, 13);

    let envelope = full.signed_payload(&signature).unwrap();
    let again = SignedExecutionPayloadEnvelope::read(&spec, &envelope.bytes, envelope.with_blobs);
    assert_eq!(again, Ok((header.slot, full.payload.unwrap().root, signature)));

    let with_bid = shorten(&spec, &full.with_builder_bid(&spec, recipient).unwrap());
    assert!(with_bid.is_from_builder() && with_bid.short_envelope(PRESET).is_none());

    let too_many = BlockSizes { block_bytes: 577 * 2_264, ..sizes };
    assert!(minimal.padded(&spec, too_many).is_err());
    assert!(minimal.with_randao_reveal(&spec, &SignatureBytes::new([3; 96]).into()).is_err());
}

#[test]
fn signed_messages_are_the_same_in_json_and_ssz() {
    macro_rules! check {
        ($name:literal, $type:ty) => {
            let Some((ssz, object)) = recorded($name) else { return };
            let signed: $type = read(&object["json"]);
            assert_eq!(serde_json::to_value(&signed).unwrap(), object["json"]);
            assert!(signed.to_ssz() == ssz && <$type>::izar_ssz_len() == ssz.len());
            assert_eq!(
                (signed.bls(), signed.signature.leaf().map(|leaf| leaf >> 8)),
                (None, Some(1))
            );
            assert_eq!(<$type>::from_ssz(&ssz), Some(signed));
            assert_eq!(<$type>::from_ssz(&ssz[..ssz.len() - 1]), None);
        };
    }
    check!("attestation", SingleAttestation<ValidatorSignature>);
    check!("payload-attestation", PayloadAttestationMessage<ValidatorSignature>);
    check!("preferences", SignedObject<ProposerPreferences, ValidatorSignature>);
}
