//! Blocks of Electra to Heze, with the roots and bytes that other software gives them.

use proptest::prelude::*;

use super::*;
use crate::testing::{fork_vector, gloas_vector, spec};

fn header() -> BlockHeader {
    BlockHeader {
        slot: Slot::new(77),
        proposer_index: ValidatorIndex::new(5),
        parent_root: Root::new([1; 32]),
        state_root: Root::new([2; 32]),
        body_root: Root::new([0; 32]),
    }
}

#[test]
fn signed_blocks_round_trip_and_truncated_ones_fail() {
    let spec = spec(ForkName::Electra, Preset::MAINNET);
    let fee_recipient = ExecutionAddress::new([9; 20]);
    // The roots are computed like those in `tests/vectors/electra.json`.
    for (blinded, root) in [
        (false, "c4c5c97a9ed03b70b664025b49c69180681a5989cebe9dc4fd571e225c6883d4"),
        (true, "6ca70bed3ae48a8ef39d06de927b9d0662f2cb66f1a1e0faf0c10f4bff80a028"),
    ] {
        let bytes = Proposal::minimal_bytes(&spec, &header(), fee_recipient, blinded);
        let proposal = Proposal::read(&spec, ForkName::Electra, blinded, bytes).unwrap();
        assert_eq!((proposal.header.slot, proposal.fee_recipient), (Slot::new(77), fee_recipient));
        assert_eq!(hex::encode(proposal.header.root().as_bytes()), root, "blinded: {blinded}");
        let signature = SignatureBytes::new([3; 96]);
        let signed = proposal.signed(&signature);
        let read = Proposal::read_signed(&spec, ForkName::Electra, blinded, &signed);
        assert_eq!(read, Ok((proposal.clone(), signature)));
        for length in 0..signed.len() {
            let cut = signed.get(..length).unwrap();
            let read = Proposal::read_signed(&spec, ForkName::Electra, blinded, cut);
            assert!(read.is_err(), "cut to {length}");
        }
    }
}

#[test]
fn electra_and_fulu_blocks_have_the_computed_roots() {
    let vector: serde_json::Value =
        serde_json::from_str(include_str!("../../tests/vectors/electra.json")).unwrap();
    let bytes = |name: &str| hex::decode(vector[name].as_str().unwrap()).unwrap();
    for fork in [ForkName::Electra, ForkName::Fulu] {
        let spec = spec(fork, Preset::MINIMAL);
        let proposal = Proposal::read(&spec, fork, false, bytes("contents").into()).unwrap();
        assert_eq!(proposal.header.body_root.as_bytes()[..], bytes("body_root"));
        assert_eq!(proposal.header.root().as_bytes()[..], bytes("block_root"));
        assert_eq!(proposal.fee_recipient, ExecutionAddress::new([0x63; 20]));
    }
}

#[test]
fn gloas_block_and_envelope_match_lodestar() {
    assert_block_and_envelope_match_lodestar(ForkName::Gloas);
}

#[test]
fn heze_block_and_envelope_match_lodestar() {
    assert_block_and_envelope_match_lodestar(ForkName::Heze);
}

fn assert_block_and_envelope_match_lodestar(fork: ForkName) {
    let spec = spec(fork, Preset::MINIMAL);
    let vector = |name| fork_vector(fork, name);
    let signature = SignatureBytes::new([50; 96]);
    let contents = vector("contents");
    let proposal = Proposal::read(&spec, fork, false, contents.clone().into()).unwrap();
    assert_eq!(proposal.header.body_root.as_bytes()[..], vector("body_root"));
    assert_eq!(proposal.header.root().as_bytes()[..], vector("block_root"));
    assert_eq!(proposal.fee_recipient, ExecutionAddress::new([9; 20]));
    let payload = proposal.payload.unwrap();
    assert_eq!(payload.root.as_bytes()[..], vector("envelope_root"));
    assert!(!payload.has_blobs(), "the beacon node kept the two blobs of the block");
    assert_eq!(proposal.published(&signature.into()), vector("signed_block"));
    let signed = proposal.signed_payload(&signature.into()).unwrap();
    assert_eq!((signed.bytes, signed.with_blobs), (vector("signed_envelope"), false));

    let slot = proposal.header.slot;
    assert!(payload.matches(&spec, slot, proposal.block_and_envelope().1.unwrap()));
    let read = SignedExecutionPayloadEnvelope::read(&spec, &vector("signed_envelope"), false);
    assert_eq!(read, Ok((slot, payload.root, signature.into())));
    let short = proposal.shortened(&spec.preset).unwrap();
    assert_eq!(
        Proposal::read_form(&spec, fork, BlockForm::Short, Arc::clone(&short.bytes)),
        Ok(short)
    );
    let payload_root = proposal.payload_root(&spec.preset).unwrap();
    assert_eq!(proposal.envelope_root(&spec.preset, payload_root), Ok(payload.root));

    let for_peers = proposal.signed(&signature);
    let read = Proposal::read_signed(&spec, fork, false, &for_peers);
    assert_eq!(read, Ok((proposal.clone(), signature)));

    // Some beacon nodes return the block without its envelope.
    let GloasParts { block, envelope, .. } = proposal.gloas_parts().unwrap();
    assert_eq!(Proposal::with_payload(block, envelope), contents);
    let alone = Proposal::read(&spec, fork, true, block.into()).unwrap();
    assert_eq!((alone.header, alone.payload), (proposal.header, None));
    assert!(alone.lacks_payload && !alone.is_from_builder());
    assert_eq!(alone.published(&signature.into()), vector("signed_block"));
}

/// The drafts of Heze have changed the registrations several times.
#[test]
fn block_of_another_fork_or_draft_is_refused() {
    let spec = spec(ForkName::Heze, Preset::MINIMAL);
    for (fork, bytes) in [
        (ForkName::Heze, gloas_vector("contents")),
        (ForkName::Gloas, fork_vector(ForkName::Heze, "contents")),
        (ForkName::Heze, fork_vector(ForkName::Heze, "contents_with_shorter_registrations")),
        (ForkName::Heze, fork_vector(ForkName::Heze, "contents_with_split_registrations")),
    ] {
        assert!(Proposal::read(&spec, fork, false, bytes.into()).is_err());
    }
}

#[test]
fn envelope_that_the_chain_would_refuse_is_rejected() {
    let spec = spec(ForkName::Gloas, Preset::MINIMAL);
    let contents = gloas_vector("contents");
    let envelope = gloas::shapes(ForkName::Gloas)
        .contents
        .part(&spec.preset, &contents, "execution_payload_envelope")
        .unwrap();
    for path in [
        &["beacon_block_root"][..],
        &["parent_beacon_block_root"],
        &["builder_index"],
        &["execution_requests", "withdrawals"],
        &["payload", "block_hash"],
        &["payload", "gas_limit"],
        &["payload", "prev_randao"],
        &["payload", "slot_number"],
    ] {
        let field = path.iter().fold(envelope, |part, name| part.part(&spec.preset, name).unwrap());
        let mut changed = contents.clone();
        changed[field.bytes().as_ptr().addr() - contents.as_ptr().addr()] ^= 1;
        let read = Proposal::read(&spec, ForkName::Gloas, false, changed.into());
        assert_eq!(read, Err(ShapeError { what: "payload" }), "{path:?}");
    }
}

#[test]
fn block_with_too_many_transactions_is_rejected() {
    let empty = |count: u32| (4 * count).to_le_bytes().repeat(usize::try_from(count).unwrap());
    for (fork, most) in [(ForkName::Fulu, 16_384), (ForkName::Gloas, 65_536)] {
        for (count, allowed) in
            [(0, true), (1, true), (most, true), (most + 1, false), (1 << 20, false)]
        {
            assert_eq!(
                check_transaction_count(fork, &empty(count)).is_ok(),
                allowed,
                "{fork:?} {count}"
            );
        }
    }
}

/// Blocks that a real beacon node accepted, and the headers that it returned for them.
#[test]
fn recorded_blocks_have_the_headers_of_the_beacon_node() {
    for (name, fork) in [("electra", ForkName::Electra), ("fulu", ForkName::Fulu)] {
        let recorded = |file: &str| hearth_testkit::vector(&format!("beacon-api/{name}/{file}"));
        let (Some(block), Some(returned)) =
            (recorded("by-fork/publish_block_v2_request.ssz"), recorded("header_by_slot.json"))
        else {
            continue;
        };
        let returned: serde_json::Value = serde_json::from_slice(&returned).unwrap();
        let returned =
            |pointer: &str| returned.pointer(pointer).unwrap().as_str().unwrap().to_owned();
        let (read, signature) =
            Proposal::read_signed(&spec(ForkName::Electra, Preset::MINIMAL), fork, false, &block)
                .unwrap();
        let header = read.header;
        for (field, ours) in [
            ("slot", header.slot.to_string()),
            ("proposer_index", header.proposer_index.to_string()),
            ("parent_root", header.parent_root.to_string()),
            ("state_root", header.state_root.to_string()),
            ("body_root", header.body_root.to_string()),
        ] {
            assert_eq!(ours, returned(&format!("/data/header/message/{field}")), "{name} {field}");
        }
        assert_eq!(header.root().to_string(), returned("/data/root"));
        assert_eq!(signature.to_string(), returned("/data/header/signature"));
        assert_eq!(read.signed(&signature), block);
    }
}

proptest! {
    #[test]
    fn arbitrary_bytes_are_a_block_or_an_error(
        bytes in proptest::collection::vec(any::<u8>(), 0..900),
        blinded: bool,
    ) {
        let spec = spec(ForkName::Electra, Preset::MAINNET);
        let _ = Proposal::read(&spec, ForkName::Fulu, blinded, bytes.clone().into());
        let _ = Proposal::read_signed(&spec, ForkName::Fulu, blinded, &bytes);
        for fork in [ForkName::Gloas, ForkName::Heze, ForkName::Izar] {
            let _ = Proposal::read_form(&spec, fork, BlockForm::Short, bytes.clone().into());
            let _ = Proposal::read(&spec, fork, blinded, bytes.clone().into());
            let _ = Proposal::read_signed(&spec, fork, blinded, &bytes);
        }
    }

    #[test]
    fn a_block_changed_anywhere_never_panics(at: prop::sample::Index, by: u8, blinded: bool) {
        let spec = spec(ForkName::Electra, Preset::MINIMAL);
        let fee_recipient = ExecutionAddress::new([9; 20]);
        let mut bytes = Proposal::minimal_bytes(&spec, &header(), fee_recipient, blinded).to_vec();
        *at.get_mut(&mut bytes) = by;
        let _ = Proposal::read(&spec, ForkName::Fulu, blinded, bytes.into());
        let mut contents = gloas_vector("contents");
        *at.get_mut(&mut contents) = by;
        if let Ok(proposal) = Proposal::read(&spec, ForkName::Gloas, false, contents.into()) {
            let signature = SignatureBytes::new([3; 96]);
            let _ = (proposal.published(&signature.into()), proposal.signed_payload(&signature.into()));
        }
    }
}
