//! Gloas objects with the roots on which Lodestar and the executable specification agree.

use serde::de::DeserializeOwned;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use ssz::{Decode, Encode};

use super::*;
use crate::block::join;
use crate::testing::{gloas_vector, spec};
use crate::{
    AggregateAndProof, AttestationData, BlockForm, BlockSizes, BuilderPreferences,
    BuilderRequestAuth, ChainSpec, Epoch, ForkName, ForkSchedule, ForkVersion, NonSlashableMessage,
    PayloadAttestationMessage, PayloadStatus, Proposal, ProposerPreferences, Root, ScheduledFork,
    SignatureBytes, SignedBuilderRequestAuth, SignedExecutionPayloadEnvelope,
    SignedProposerPreferences, SigningRoot, UnixMillis, unsigned_attestation,
};

fn read<T: DeserializeOwned>(value: &Value) -> T {
    serde_json::from_value(value.clone()).unwrap()
}

fn bytes(value: &Value) -> Vec<u8> {
    hex::decode(&value.as_str().unwrap()[2..]).unwrap()
}

/// The vectors and their chain.
fn vectors() -> Option<(Value, ChainSpec)> {
    let all: Value =
        serde_json::from_slice(&hearth_testkit::vector("gloas/objects.json")?).unwrap();
    let spec = chain(&all, ForkName::Gloas, &all["fork_version"]);
    Some((all, spec))
}

/// The chain of a file of vectors, which has mainnet's genesis and runs `fork` from then on.
fn chain(all: &Value, fork: ForkName, version: &Value) -> ChainSpec {
    let from_genesis = |name, version| ScheduledFork { name, epoch: Epoch::new(0), version };
    let forks = vec![
        from_genesis(ForkName::Phase0, ForkVersion::new([0; 4])),
        from_genesis(fork, read(version)),
    ];
    let forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap();
    ChainSpec::new(UnixMillis::new(0), read(&all["genesis_validators_root"]), 12_000, 32, forks)
        .unwrap()
}

/// Decodes an object that must have the same bytes when it is encoded again.
fn decoded<T: Decode + Encode>(ssz: &[u8]) -> T {
    let object = T::from_ssz_bytes(ssz).unwrap();
    assert_eq!(object.as_ssz_bytes(), ssz);
    object
}

#[test]
fn all_objects_have_their_roots_and_signing_roots() {
    let Some((all, spec)) = vectors() else { return };
    let slot = read(&all["slot"]);
    let preset = &spec.preset;
    let free = |message: NonSlashableMessage| Some(message.signing_root(&spec).unwrap());
    let objects = all["objects"].as_array().unwrap();
    let mut signed = 0;
    for object in objects {
        let ssz = bytes(&object["ssz"]);
        let name = &object["name"];
        let root: Root = read(&object["root"]);
        let has_root =
            |shape: &'static Shape| assert_eq!(shape.root(preset, &ssz), Ok(root), "{name}");
        let signing_root: Option<SigningRoot> = match object["type"].as_str().unwrap() {
            "AttestationData" => {
                Some(unsigned_attestation(&spec, &decoded::<AttestationData>(&ssz)).unwrap().root)
            }
            "AggregateAndProof" => {
                let root = AggregateAndProof::from_ssz(&ssz).unwrap().root(&spec).unwrap();
                free(NonSlashableMessage::AggregateAndProof { slot, root })
            }
            "PayloadAttestationData" => {
                free(NonSlashableMessage::PayloadAttestation(decoded::<PayloadStatus>(&ssz)))
            }
            "ProposerPreferences" => {
                free(NonSlashableMessage::ProposerPreferences(decoded::<ProposerPreferences>(&ssz)))
            }
            "BuilderRequestAuth" => free(NonSlashableMessage::BuilderAuth(
                decoded::<BuilderRequestAuth>(&ssz).reduced().unwrap(),
            )),
            "BeaconBlock" => {
                let block =
                    Proposal::read(&spec, ForkName::Gloas, true, ssz.as_slice().into()).unwrap();
                assert_eq!(block.is_from_builder(), name == "block with a builder's bid", "{name}");
                Some(block.header.signing_root(&spec).unwrap())
            }
            "ExecutionPayloadEnvelope" => {
                has_root(&GLOAS.envelope);
                free(NonSlashableMessage::Payload { slot, root })
            }
            unsigned => {
                match unsigned {
                    "ExecutionRequests" => has_root(&GLOAS_REQUESTS),
                    "ExecutionPayload" => has_root(&PAYLOAD),
                    "PayloadAttestationMessage" => {
                        assert_eq!(decoded::<PayloadAttestationMessage>(&ssz).data.slot, slot)
                    }
                    "SignedProposerPreferences" => {
                        assert_eq!(
                            decoded::<SignedProposerPreferences>(&ssz).message.proposal_slot,
                            slot
                        );
                    }
                    "SignedBuilderRequestAuth" => {
                        assert_eq!(decoded::<SignedBuilderRequestAuth>(&ssz).message.slot, slot)
                    }
                    other => panic!("unknown type {other}"),
                }
                None
            }
        };
        assert_eq!(signing_root, object.get("signing_root").map(read), "{name}");
        signed += usize::from(signing_root.is_some());
    }
    assert_eq!((objects.len(), signed), (34, 17));
}

#[test]
fn gloas_and_heze_proposals_have_the_roots_of_the_specification() {
    let Some(all) = hearth_testkit::vector_json("gloas/proposals.json") else { return };
    let mut forks = Vec::new();
    for case in all["proposals"].as_array().unwrap() {
        let fork: ForkName = read(&case["fork"]);
        let name = format!("{fork:?}, {}", case["name"]);
        let spec = chain(&all, fork, &case["fork_version"]);
        let envelope = bytes(&case["envelope"]);
        let contents = Proposal::with_payload(&bytes(&case["block"]), &envelope);

        let proposal = Proposal::read(&spec, fork, false, contents.into()).unwrap();
        let header = proposal.header;
        assert_eq!(header.body_root, read(&case["body_root"]), "{name}");
        assert_eq!(header.root(), read(&case["block_root"]), "{name}");
        assert_eq!(header.signing_root(&spec), Ok(read(&case["block_signing_root"])), "{name}");

        let root = proposal.payload.unwrap().root;
        assert_eq!(root, read(&case["envelope_root"]), "{name}");
        let message = NonSlashableMessage::Payload { slot: header.slot, root };
        let signing_root = message.signing_root(&spec).unwrap();
        assert_eq!(signing_root, read(&case["envelope_signing_root"]), "{name}");
        forks.push(fork);
    }
    assert_eq!(forks, [ForkName::Gloas, ForkName::Gloas, ForkName::Heze, ForkName::Heze]);
}

#[test]
fn own_blocks_and_their_signed_envelopes_have_the_expected_bytes() {
    let Some((all, spec)) = vectors() else { return };
    let named = |name: &Value| {
        all["objects"].as_array().unwrap().iter().find(|it| it["name"] == *name).unwrap()
    };
    for case in all["contents"].as_array().unwrap() {
        let block = named(&case["block"]);
        let envelope = named(&case["envelope"]);
        let blobs = usize::try_from(case["blobs"].as_u64().unwrap()).unwrap();
        let proofs: Vec<u8> = (0..128).flat_map(|number| [number; 48]).collect();
        let proofs = proofs.repeat(blobs);
        let blobs = vec![1; 131_072 * blobs];
        let contents = join(&[&bytes(&block["ssz"]), &bytes(&envelope["ssz"]), &proofs, &blobs]);
        assert_eq!(Sha256::digest(&contents)[..], bytes(&case["block_contents_sha256"]));

        let proposal = Proposal::read(&spec, ForkName::Gloas, false, contents.into()).unwrap();
        let signature: SignatureBytes = read(&envelope["signature"]);
        let signed = proposal.signed_payload(&signature.into()).unwrap();
        assert_eq!(
            Sha256::digest(&signed.bytes)[..],
            bytes(&case["signed_envelope_contents_sha256"])
        );
        let again = SignedExecutionPayloadEnvelope::read(&spec, &signed.bytes, signed.with_blobs);
        assert_eq!(again, Ok((read(&all["slot"]), read(&envelope["root"]), signature.into())));
    }
}

/// A block whose envelope has transactions, withdrawals and requests, with Lodestar's roots.
fn recorded_block() -> (ChainSpec, Proposal) {
    let spec = spec(ForkName::Gloas, Preset::MINIMAL);
    let block = Proposal::read(&spec, ForkName::Gloas, false, gloas_vector("contents").into());
    (spec, block.unwrap())
}

#[test]
fn short_form_has_the_same_roots_and_fee_recipient_but_cannot_be_published() {
    let (spec, whole) = recorded_block();
    let short = whole.shortened(&spec.preset).unwrap();
    let signature = SignatureBytes::new([7; 96]);

    let received =
        Proposal::read_signed_form(&spec, whole.fork, BlockForm::Short, &short.signed(&signature));
    assert_eq!(received, Ok((short.clone(), signature)));
    assert_eq!(short.payload.unwrap().root.as_bytes()[..], gloas_vector("envelope_root"));
    assert_eq!((short.header, short.fee_recipient), (whole.header, whole.fee_recipient));
    assert_eq!(short.published(&signature.into()), whole.published(&signature.into()));
    assert_eq!(short.signed_payload(&signature.into()), None);
}

#[test]
fn short_envelope_gets_every_comparison_of_the_whole_one() {
    let (spec, whole) = recorded_block();
    let short = whole.shortened(&spec.preset).unwrap();
    let changed = |path: &[&'static str]| {
        let path = [&["execution_payload_envelope"], path].concat();
        let mut field = GLOAS.short_contents.part(&spec.preset, &short.bytes, path[0]).unwrap();
        for name in &path[1..] {
            field = field.part(&spec.preset, name).unwrap();
        }
        let value = Vec::from_iter(field.bytes().iter().map(|byte| byte ^ 1));
        let bytes =
            GLOAS.short_contents.with_field(&spec.preset, &short.bytes, &path, &value).unwrap();
        Proposal::read_form(&spec, ForkName::Gloas, BlockForm::Short, bytes.into())
    };

    for path in [
        &["beacon_block_root"][..],
        &["parent_beacon_block_root"],
        &["builder_index"],
        &["execution_requests"],
        &["payload", "block_hash"],
        &["payload", "gas_limit"],
        &["payload", "prev_randao"],
        &["payload", "slot_number"],
    ] {
        assert_eq!(changed(path), Err(ShapeError { what: "payload" }), "{path:?}");
    }

    // Another recipient is visible, and needs another signature.
    let redirected = changed(&["payload", "fee_recipient"]).unwrap();
    assert_ne!(redirected.fee_recipient, short.fee_recipient);
    assert_ne!(redirected.payload, short.payload);

    let with_blob = [&short.bytes[..], &[0; 131_072]].concat();
    assert!(Proposal::read_form(&spec, whole.fork, BlockForm::Short, with_blob.into()).is_err());
    assert!(Proposal::read_form(&spec, ForkName::Fulu, BlockForm::Short, short.bytes).is_err());
}

#[test]
fn short_form_of_a_full_block_is_as_large_as_the_block_alone() {
    let (_, Proposal { header, fee_recipient, .. }) = recorded_block();
    let spec = spec(ForkName::Gloas, Preset::MAINNET);
    let gloas = Proposal::minimal_gloas(&spec, &header, fee_recipient).unwrap();
    let fulu = Proposal::minimal_bytes(&spec, &header, fee_recipient, false);
    let fulu = Proposal::read(&spec, ForkName::Fulu, false, fulu).unwrap();

    let [gloas, fulu] = [gloas, fulu].map(|it| it.padded(&spec, BlockSizes::FULL).unwrap());
    assert_eq!([gloas.bytes.len() / 100_000, fulu.bytes.len() / 100_000], [49, 49]);
    assert!(gloas.payload.unwrap().has_blobs());
    assert_eq!(gloas.shortened(&spec.preset).unwrap().bytes.len() / 1_000, 39);
}

#[test]
fn builder_preferences_are_the_same_in_json_and_ssz() {
    let Some((all, _)) = vectors() else { return };
    let case = &all["requests"]["builder_preferences"];
    let preferences: Vec<BuilderPreferences> = decoded(&bytes(&case["ssz"]));
    assert_eq!(serde_json::to_value(&preferences).unwrap(), case["json"]);
    assert_eq!(read::<Vec<BuilderPreferences>>(&case["json"]), preferences);
}

#[test]
fn deposit_requests_have_no_limit_of_their_own() {
    let requests = join(&[&vec![0; 192 * 8_193], &[], &[], &[], &[]]);
    assert!(GLOAS_REQUESTS.root(&Preset::MAINNET, &requests).is_ok());
}
