//! Tests of consensus messages.

use std::collections::BTreeMap;
use std::sync::Arc;

use hearth_crypto::Verified;
use hearth_crypto::k1::{NodeKey, NodePublicKey};
use hearth_duties::{Proof, Round};
use hearth_obol::wire::value::ValueRejection;
use hearth_obol::wire::{
    ConsensusCodec, ConsensusRejection, DraftRejection, DutyGater, ObolProtocol, OutsideDutyWindow,
    VoteRejection, proto_hash,
};
use hearth_obol_duties::{
    AgreedAttestation, AgreedValue, CheckedDraft, ConsensusDraft, ConsensusGuard, ConsensusMessage,
    Digest, DutyProtocol as _, Value,
};
use hearth_qbft::{MessageKind, UnsignedMessage, Vote, VoteWithProof};
use hearth_testkit::operator;
use hearth_types::{Duty, DutyKind, OperatorIndex, Slot, UnixMillis};
use proptest::prelude::*;
use serde_json::Value as Json;

use crate::wire::support::{at, attestation_data, attester_duty, pubkey, spec};
use crate::wire::{bytes, pb, vector_json};

const DUTY: Duty = Duty::attester(Slot::new(123));

mod vectors {
    use super::*;

    #[test]
    fn consensus_messages_match_the_specification() {
        let Some(json) = vector_json("qbft-messages.json") else { return };
        let author = NodeKey::from_hex(json["signing_private_key_hex"].as_str().unwrap()).unwrap();
        let mut operators: Vec<NodePublicKey> = (1..=4).map(|seed| key(seed).public()).collect();
        operators[2] = author.public();
        let codec = ConsensusCodec::new(operators);
        for (case, kind) in cases(&json).iter().zip([
            MessageKind::PrePrepare,
            MessageKind::Prepare,
            MessageKind::Commit,
            MessageKind::RoundChange,
        ]) {
            let name = &case["name"];
            let frame = bytes(&case["consensus_msg_hex"]);
            let ConsensusMessage { duty, message, values } =
                decode(&codec, &frame).unwrap().into_inner();
            assert_eq!(duty, DUTY, "{name}");
            let number = |field: &str| case[field].as_u64().unwrap();
            let expected = Vote {
                kind,
                from: operator(2),
                round: Round::new(number("round")).unwrap(),
                value: digest(&case["value_hash_hex"]),
                prepared_round: Round::new(number("prepared_round")),
                prepared_value: digest(&case["prepared_value_hash_hex"]),
            };
            assert_eq!(message.signed.vote, expected, "{name}");
            assert_eq!(message.signed.proof.0[..], bytes(&case["signed_msg_hex"]), "{name}");
            for value in &values {
                assert_eq!(value.bytes[..], bytes(&json["unsigned_data_set_hex"]), "{name}");
                assert_eq!(Some(value.digest), digest(&json["value_hash_hex"]), "{name}");
            }
            assert_eq!(
                hex::encode(proto_hash(&bytes(&case["unsigned_msg_hex"]))),
                case["digest_hex"],
                "{name}"
            );
            assert_eq!(
                hex::encode(author.sign(&bytes(&case["digest_hex"]).try_into().unwrap())),
                case["signature_hex"]
            );
            let framed = [pb::varint(frame.len() as u64), frame.clone()].concat();
            assert_eq!(framed, bytes(&case["framed_hex"]), "{name}");

            let draft =
                UnsignedMessage { vote: message.signed.vote, justification: message.justification };
            let (written, back) =
                codec.encode(&checked(ConsensusDraft { duty, draft, values }), &author).unwrap();
            assert_eq!(written, frame, "{name}");
            assert_eq!(back.message.signed, message.signed, "{name}");
        }
    }

    #[test]
    fn justification_vectors_are_rejected_as_expected() {
        let Some(json) = vector_json("qbft-justification.json") else { return };
        let keys: Vec<NodeKey> = json["private_keys_hex"]
            .as_array()
            .unwrap()
            .iter()
            .map(|key| NodeKey::from_hex(key.as_str().unwrap()).unwrap())
            .collect();
        let codec = ConsensusCodec::new(keys.iter().map(NodeKey::public).collect());
        for case in cases(&json) {
            let name = &case["name"];
            let frame = bytes(&case["consensus_msg_hex"]);
            let read = decode(&codec, &frame);
            assert_eq!(read.is_err(), case["expect"] == "rejected", "{name}: {read:?}");
            let Ok(read) = read.map(Verified::into_inner) else { continue };
            assert_eq!(
                read.message.justification.len() as u64,
                case["justifications"].as_u64().unwrap(),
                "{name}"
            );
            let author = &keys[read.message.signed.vote.from.position()];
            let draft = UnsignedMessage {
                vote: read.message.signed.vote,
                justification: read.message.justification,
            };
            let draft = ConsensusDraft { duty: read.duty, draft, values: read.values };
            let (written, _) = codec.encode(&checked(draft), author).unwrap();
            assert_eq!(parts(&written), parts(&frame), "{name}");
        }
    }

    #[test]
    fn node_signature_matches_the_reference() {
        let Some(json) = vector_json("p2p-identity.json") else { return };
        let key = NodeKey::from_hex(json["private_key_hex"].as_str().unwrap()).unwrap();
        let case = &json["ecdsa_recoverable_sign"];
        let digest = bytes(&case["digest_hex"]).try_into().unwrap();
        assert_eq!(hex::encode(key.sign(&digest)), case["signature_r_s_v_hex"]);
    }

    fn cases(json: &Json) -> &[Json] {
        json["cases"].as_array().unwrap()
    }

    fn digest(field: &Json) -> Option<Digest> {
        Some(Digest(bytes(field).try_into().unwrap())).filter(|digest| digest.0 != [0; 32])
    }

    /// Fields in another order, because values may be in any order.
    fn parts(frame: &[u8]) -> Vec<Vec<u8>> {
        let mut parts = Vec::new();
        let mut rest = frame;
        while let Some((tag, after)) = rest.split_first() {
            let mut length = 0_usize;
            let mut shift = 0;
            let mut after = after;
            loop {
                let byte = after[0];
                length |= usize::from(byte & 0x7f) << shift;
                shift += 7;
                after = &after[1..];
                if byte < 0x80 {
                    break;
                }
            }
            parts.push([&[*tag], &after[..length]].concat());
            rest = &after[length..];
        }
        parts.sort();
        parts
    }
}

mod our_own {
    use super::*;

    #[test]
    fn encoding_matches_the_stored_message() {
        let expected = include_str!("../../vectors/wire-round-change.hex").trim();
        let (frame, _) = codec().encode(&checked(prepared_round_change()), &key(4)).unwrap();
        assert_eq!(hex::encode(&frame), expected);
        assert!(decode(&codec(), &frame).is_ok());
    }

    #[test]
    fn own_message_equals_the_one_that_peers_decode() {
        let draft = prepared_round_change();
        let (frame, ours) = codec().encode(&checked(draft.clone()), &key(4)).unwrap();
        let ours = ours.into_inner();
        let theirs = decode(&codec(), &frame).unwrap().into_inner();
        assert_eq!(
            (ours.duty, &ours.message, &ours.values),
            (theirs.duty, &theirs.message, &theirs.values)
        );
        assert_eq!(ours.message.signed.vote, draft.draft.vote);
        assert_eq!(ours.message.justification, draft.draft.justification);
    }

    #[test]
    fn draft_that_peers_would_drop_is_rejected() {
        let good = prepared_round_change();
        let with = |change: fn(&mut ConsensusDraft)| {
            let mut draft = good.clone();
            change(&mut draft);
            codec().encode(&checked(draft.clone()), &key(4)).err()
        };
        assert_eq!(with(|_| {}), None);
        let too_much = |what, count, most| Some(DraftRejection::TooMuch { what, count, most });
        let nine = |draft: &mut ConsensusDraft| {
            draft.draft.justification = vec![draft.draft.justification[0].clone(); 9];
        };
        assert_eq!(with(nine), too_much("justifications", 9, 8));
        let values = |draft: &mut ConsensusDraft| draft.values = vec![draft.values[0].clone(); 9];
        assert_eq!(with(values), too_much("values", 9, 8));
        let huge = |draft: &mut ConsensusDraft| draft.values[0].bytes = vec![0; 32 << 20].into();
        assert!(matches!(with(huge), Some(DraftRejection::TooMuch { what: "bytes", .. })));
        let late =
            |draft: &mut ConsensusDraft| draft.draft.vote.round = Round::new(u64::MAX).unwrap();
        assert_eq!(with(late), Some(DraftRejection::Round(Round::new(u64::MAX).unwrap())));
        let unknown_author = |draft: &mut ConsensusDraft| draft.draft.vote.from = operator(9);
        assert_eq!(with(unknown_author), Some(DraftRejection::Vote(VoteRejection::Author(9))));
        let another = |draft: &mut ConsensusDraft| draft.draft.vote.from = operator(1);
        let foreign = VoteRejection::ForeignSignature { author: operator(1) };
        assert_eq!(with(another), Some(DraftRejection::Vote(foreign)));
    }

    proptest! {
        #[test]
        fn consensus_messages_survive_a_round_trip(
            kind in prop::sample::select(vec![
                MessageKind::PrePrepare, MessageKind::Prepare, MessageKind::Commit, MessageKind::RoundChange, MessageKind::Decided,
            ]),
            author in 0_u8..4,
            round in 1..=i64::MAX as u64,
            prepared_round in 0..=i64::MAX as u64,
            value in prop::option::of(0_u8..3),
            prepared in prop::option::of(0_u8..3),
            justifying in proptest::collection::vec((0_u8..4, prop::option::of(0_u8..3)), 0..=8),
        ) {
            let mut values = BTreeMap::new();
            let mut named = |number: Option<u8>| number.map(|number| {
                let value = value_of(&[number]);
                values.insert(value.digest, value.clone());
                value.digest
            });
            let justification = justifying
                .into_iter()
                .map(|(author, value)| signed(&Vote { value: named(value), ..vote(MessageKind::Prepare, author) }, author))
                .collect();
            let vote = Vote {
                kind,
                from: operator(author),
                round: Round::new(round).unwrap(),
                value: named(value),
                prepared_round: Round::new(prepared_round),
                prepared_value: named(prepared),
            };
            let draft = UnsignedMessage { vote, justification };
            let values: Vec<Value> = values.into_values().collect();
            let draft = ConsensusDraft { duty: DUTY, draft, values: values.clone() };
            let (frame, ours) = codec().encode(&checked(draft.clone()), &key(author + 1)).unwrap();
            let read = decode(&codec(), &frame).unwrap().into_inner();
            prop_assert_eq!(read.duty, DUTY);
            prop_assert_eq!(read.message.signed.vote, vote);
            prop_assert_eq!(read.message, ours.into_inner().message);
            prop_assert_eq!(read.values, values);
        }
    }
}

mod received {
    use super::*;

    // Shows: forged-message, missing-fields, signed-consensus-messages
    #[test]
    fn every_vote_must_follow_the_rules() {
        let commit = RawVote { value: None, ..RawVote::new(2, 3) };
        let huge = u64::MAX; // Minus one, as a signed number.
        let foreign_key = NodeKey::from_bytes(&[9; 32]).unwrap();
        let author = operator(2);
        let table: Vec<(&str, Vec<u8>, VoteRejection)> = vec![
            ("type 0", RawVote { kind: 0, ..commit }.signed(&key(3)), VoteRejection::Kind(0)),
            ("type 6", RawVote { kind: 6, ..commit }.signed(&key(3)), VoteRejection::Kind(6)),
            (
                "negative type",
                RawVote { kind: huge, ..commit }.signed(&key(3)),
                VoteRejection::Kind(-1),
            ),
            ("no duty", RawVote { duty: None, ..commit }.signed(&key(3)), VoteRejection::NoDuty),
            (
                "duty 0",
                RawVote { duty: Some((123, 0)), ..commit }.signed(&key(3)),
                VoteRejection::DutyKind(0),
            ),
            (
                "duty 5",
                RawVote { duty: Some((123, 5)), ..commit }.signed(&key(3)),
                VoteRejection::DutyKind(5),
            ),
            (
                "duty 18",
                RawVote { duty: Some((123, 18)), ..commit }.signed(&key(3)),
                VoteRejection::DutyKind(18),
            ),
            (
                "duty -1",
                RawVote { duty: Some((123, huge)), ..commit }.signed(&key(3)),
                VoteRejection::DutyKind(-1),
            ),
            ("round 0", RawVote { round: 0, ..commit }.signed(&key(3)), VoteRejection::Round(0)),
            (
                "round -1",
                RawVote { round: huge, ..commit }.signed(&key(3)),
                VoteRejection::Round(-1),
            ),
            (
                "prepared round -1",
                RawVote { prepared_round: huge, ..commit }.signed(&key(3)),
                VoteRejection::PreparedRound(-1),
            ),
            (
                "position 4",
                RawVote { author: 4, ..commit }.signed(&key(3)),
                VoteRejection::Author(4),
            ),
            (
                "position -1",
                RawVote { author: huge, ..commit }.signed(&key(3)),
                VoteRejection::Author(-1),
            ),
            (
                "position 256",
                RawVote { author: 256, ..commit }.signed(&key(3)),
                VoteRejection::Author(256),
            ),
            (
                "another operator's signature",
                commit.signed(&key(1)),
                VoteRejection::ForeignSignature { author },
            ),
            (
                "an unknown key's signature",
                commit.signed(&foreign_key),
                VoteRejection::ForeignSignature { author },
            ),
            (
                "a signature over another message",
                commit.with_signature(&key(3).sign(&[7; 32])),
                VoteRejection::ForeignSignature { author },
            ),
            ("no signature", commit.with_signature(&[]), invalid(author, 0)),
            (
                "64 bytes of signature",
                commit.with_signature(&commit.sign(&key(3))[..64]),
                invalid(author, 64),
            ),
            ("66 bytes of signature", commit.with_signature(&[0; 66]), invalid(author, 66)),
            (
                "two duties",
                [commit.signed(&key(3)), pb::bytes(2, &[])].concat(),
                VoteRejection::Undecodable,
            ),
            (
                "a number for the duty",
                [commit.signed(&key(3)), pb::number(2, 1)].concat(),
                VoteRejection::Undecodable,
            ),
            ("bytes for the type", pb::bytes(1, b"1"), VoteRejection::Undecodable),
            ("a broken duty", pb::bytes(2, &[0x08]), VoteRejection::Undecodable),
            (
                "a malformed duty after an unknown field",
                pb::bytes(2, &[0x18, 1, 0x0c]),
                VoteRejection::Undecodable,
            ),
            ("an unfinished field", vec![0x08], VoteRejection::Undecodable),
            ("nothing", vec![], VoteRejection::NoDuty),
            (
                "too long",
                [commit.signed(&key(3)), pb::bytes(99, &[0; 1_024])].concat(),
                VoteRejection::TooLong,
            ),
        ];
        for (name, bad, reason) in table {
            let read = decode(&codec(), &pb::bytes(1, &bad));
            assert_eq!(read.err(), Some(ConsensusRejection::Message(reason.clone())), "{name}");
            let good = pb::bytes(2, &commit.signed(&key(3)));
            let read = decode(
                &codec(),
                &[pb::bytes(1, &commit.signed(&key(3))), good, pb::bytes(2, &bad)].concat(),
            );
            assert_eq!(
                read.err(),
                Some(ConsensusRejection::Justification { position: 1, reason }),
                "{name}"
            );
        }
        assert!(decode(&codec(), &pb::bytes(1, &commit.signed(&key(3)))).is_ok());
    }

    #[test]
    fn only_messages_that_another_version_may_send_are_innocent() {
        let commit = RawVote { value: None, ..RawVote::new(2, 3) };
        for (name, vote, innocent) in [
            ("the next duty type", RawVote { duty: Some((123, 18)), ..commit }, true),
            ("a type that never existed", RawVote { duty: Some((123, 5)), ..commit }, false),
            ("type 0", RawVote { duty: Some((123, 0)), ..commit }, false),
            ("a duty without consensus", RawVote { duty: Some((123, 10)), ..commit }, true),
            ("an expired duty", RawVote { duty: Some((1, 2)), ..commit }, true),
            ("round 0", RawVote { round: 0, ..commit }, false),
        ] {
            let refused = decode(&codec(), &pb::bytes(1, &vote.signed(&key(3)))).unwrap_err();
            assert_eq!(refused.is_innocent(), innocent, "{name}: {refused}");
        }
    }

    #[test]
    fn frame_without_a_valid_message_is_rejected() {
        let vote = pb::bytes(1, &RawVote { value: None, ..RawVote::new(2, 3) }.signed(&key(3)));
        for (name, frame, expected) in [
            ("nothing", vec![], ConsensusRejection::Missing),
            ("only a later field", pb::number(9, 1), ConsensusRejection::Missing),
            (
                "two messages",
                [vote.clone(), vote.clone()].concat(),
                ConsensusRejection::Undecodable,
            ),
            ("a number for the message", pb::number(1, 1), ConsensusRejection::Undecodable),
            (
                "a number for a justification",
                [vote.clone(), pb::number(2, 1)].concat(),
                ConsensusRejection::Undecodable,
            ),
            (
                "a number for a value",
                [vote, pb::number(3, 1)].concat(),
                ConsensusRejection::Undecodable,
            ),
            ("noise", vec![0xff; 40], ConsensusRejection::Undecodable),
            (
                "too long",
                vec![0; (32 << 20) + 1],
                ConsensusRejection::TooLong { bytes: (32 << 20) + 1 },
            ),
        ] {
            assert_eq!(decode(&codec(), &frame).err(), Some(expected), "{name}");
        }
    }

    // Shows: endless-lists
    #[test]
    fn justifications_and_values_are_counted_first() {
        let vote = pb::bytes(1, &RawVote { value: None, ..RawVote::new(2, 3) }.signed(&key(3)));
        let justification =
            pb::bytes(2, &RawVote { value: None, ..RawVote::new(2, 2) }.signed(&key(2)));
        let value = wrapped(&value_of(&[1]).bytes);
        let frame = |justifications: usize, values: usize| {
            [vote.clone(), value.repeat(values), justification.repeat(justifications)].concat()
        };
        let too_many_values = |most| Some(ConsensusRejection::TooManyValues { most });
        for (justifications, values, expected) in [
            (8, 18, None),
            (9, 1, Some(ConsensusRejection::TooManyJustifications { most: 8 })),
            (8, 19, too_many_values(18)),
            (0, 2, None),
            (0, 3, too_many_values(2)),
            (3, 8, None),
            (3, 9, too_many_values(8)),
        ] {
            let read = decode(&codec(), &frame(justifications, values)).err();
            assert_eq!(read, expected, "{justifications} justifications, {values} values");
        }
        let flood = [vote, pb::bytes(2, &[]).repeat(1 << 20)].concat();
        assert_eq!(
            decode(&codec(), &flood).err(),
            Some(ConsensusRejection::TooManyJustifications { most: 8 })
        );
    }

    // Shows: replayed-justification
    #[test]
    fn justification_for_another_duty_is_rejected() {
        let vote = RawVote { value: None, ..RawVote::new(4, 3) };
        for (slot, kind) in [(124, 2), (123, 1)] {
            let foreign = RawVote { duty: Some((slot, kind)), ..vote };
            let frame =
                [pb::bytes(1, &vote.signed(&key(3))), pb::bytes(2, &foreign.signed(&key(3)))]
                    .concat();
            let duty =
                Duty { slot: Slot::new(slot), kind: DutyKind::from_number(kind as i64).unwrap() };
            let expected = ConsensusRejection::ForeignJustification { position: 0, duty };
            assert_eq!(decode(&codec(), &frame).err(), Some(expected));
        }
    }

    #[test]
    fn wrong_duties_are_rejected_before_signature_checks() {
        let unsigned = |slot, kind| {
            let vote = RawVote { duty: Some((slot, kind)), value: None, ..RawVote::new(2, 3) };
            pb::bytes(1, &vote.with_signature(&[0; 65]))
        };
        let duty = |slot, kind| Duty { slot: Slot::new(slot), kind };
        let now = at(123 * 12_000);
        let epoch = spec().epoch_of(DUTY.slot);
        let too_far =
            OutsideDutyWindow::TooFarAhead { duty: duty(192, DutyKind::Attester), now: epoch };
        let expired = OutsideDutyWindow::Expired {
            duty: duty(90, DutyKind::Attester),
            deadline: at(90 * 12_000 + 385_000),
        };
        let no_consensus = OutsideDutyWindow::NoConsensus { duty: duty(123, DutyKind::Exit) };
        for (name, frame, expected) in [
            ("two epochs ahead", unsigned(191, 2), ConsensusRejection::Message(bad_signature())),
            ("three epochs ahead", unsigned(192, 2), too_far.into()),
            ("just not expired", unsigned(91, 2), ConsensusRejection::Message(bad_signature())),
            ("expired", unsigned(90, 2), expired.into()),
            ("exit", unsigned(123, 4), no_consensus.into()),
            (
                "randao",
                unsigned(123, 7),
                ConsensusRejection::NotPerformed(duty(123, DutyKind::Randao)),
            ),
            ("info sync", unsigned(123, 13), ConsensusRejection::Message(bad_signature())),
        ] {
            assert_eq!(decode_at(&codec(), &frame, now).err(), Some(expected), "{name}");
        }
    }

    #[test]
    fn only_referenced_values_are_required_and_kept() {
        let one = value_of(&[1]);
        let two = value_of(&[2]);
        let vote = RawVote { value: Some(one.digest), ..RawVote::new(2, 3) }.signed(&key(3));
        let other = RawVote { value: Some(two.digest), ..RawVote::new(2, 2) }.signed(&key(2));
        let prepared = RawVote { value: None, prepared: Some(two.digest), ..RawVote::new(4, 3) }
            .signed(&key(3));
        let frame = |votes: &[&[u8]], values: &[&Value]| {
            let votes =
                votes.iter().enumerate().flat_map(|(i, vote)| pb::bytes(1 + i.min(1) as u64, vote));
            votes.chain(values.iter().flat_map(|value| wrapped(&value.bytes))).collect::<Vec<u8>>()
        };
        let missing = |value: &Value| Err(ConsensusRejection::ValueMissing(value.digest));
        for (name, frame, expected) in [
            ("all there", frame(&[&vote], &[&one]), Ok(vec![one.clone()])),
            ("one too many", frame(&[&vote], &[&two, &one]), Ok(vec![one.clone()])),
            ("twice", frame(&[&vote], &[&one, &one]), Ok(vec![one.clone()])),
            ("none", frame(&[&vote], &[]), missing(&one)),
            ("another", frame(&[&vote], &[&two]), missing(&one)),
            ("a justification's missing", frame(&[&vote, &other], &[&one]), missing(&two)),
            ("a prepared one missing", frame(&[&prepared], &[&one]), missing(&two)),
        ] {
            let read = decode(&codec(), &frame).map(|message| message.into_inner().values);
            assert_eq!(read, expected, "{name}");
        }
    }

    #[test]
    fn known_value_is_reused_and_changes_no_result() {
        let spec = spec();
        let codec = codec();
        let value = value_of(&[1]);
        let gate = DutyGater::new(&spec, at(123 * 12_000 + 4_000));
        let known = |duty, digest| (duty == DUTY && digest == value.digest).then_some(&value);
        let values = |message: Verified<ConsensusMessage>| message.into_inner().values;
        let read = |frame: &[u8]| codec.decode_with_known(frame, &gate, known).map(values);
        let vote = pb::bytes(1, &RawVote::new(2, 3).signed(&key(3)));
        let frame = [vote.clone(), wrapped(&value.bytes)].concat();
        assert!(Arc::ptr_eq(&read(&frame).unwrap()[0].bytes, &value.bytes));
        assert_eq!(read(&vote), Err(ConsensusRejection::ValueMissing(value.digest)));
        assert!(read(&vote).unwrap_err().is_innocent());
        for position in vote.len()..frame.len() {
            let mut changed = frame.clone();
            changed[position] ^= 1;
            assert_eq!(read(&changed), decode(&codec, &changed).map(values), "byte {position}");
        }
    }

    #[test]
    fn values_of_unknown_type_or_form_are_rejected_without_blame() {
        let vote = pb::bytes(1, &RawVote { value: None, ..RawVote::new(2, 3) }.signed(&key(3)));
        let typed = |url: &str, value: &[u8]| {
            pb::bytes(3, &[pb::bytes(1, url.as_bytes()), pb::bytes(2, value)].concat())
        };
        let known = "type.googleapis.com/core.corepb.v1.UnsignedDataSet";
        for (name, value, fine) in [
            ("known", typed(known, &value_of(&[1]).bytes), true),
            (
                "known under another host",
                typed("example.org/core.corepb.v1.UnsignedDataSet", &[]),
                true,
            ),
            ("another type", typed("type.googleapis.com/google.protobuf.Value", &[]), false),
            ("no type", pb::bytes(3, &pb::bytes(2, &value_of(&[1]).bytes)), false),
            ("no Any", pb::bytes(3, &[0xff]), false),
            ("a type that is no text", pb::bytes(3, &pb::bytes(1, &[0xff])), false),
            ("no set", typed(known, &[0xff]), false),
            ("an entry that is a number", typed(known, &pb::number(1, 1)), false),
            ("an entry that is noise", typed(known, &pb::bytes(1, &[0xff])), false),
        ] {
            let refused = decode(&codec(), &[vote.clone(), value].concat()).err();
            assert_eq!(refused.is_none(), fine, "{name}");
            assert!(refused.is_none_or(|refused| refused.is_innocent()), "{name}");
        }
        let flood: Vec<u8> = (0..=65_536_u32)
            .flat_map(|i| pb::bytes(1, &pb::bytes(1, i.to_string().as_bytes())))
            .collect();
        let refused = decode(&codec(), &[vote, typed(known, &flood)].concat()).unwrap_err();
        assert_eq!(
            refused,
            ConsensusRejection::Value { position: 0, reason: ValueRejection::TooManyEntries }
        );
        assert!(refused.is_innocent());
    }

    #[test]
    fn peer_that_repeats_a_value_without_a_validator_is_not_blamed() {
        let set = pb::number(7, 9);
        let vote =
            RawVote { value: Some(Digest(proto_hash(&set))), ..RawVote::new(2, 3) }.signed(&key(3));
        let refused = decode(&codec(), &[pb::bytes(1, &vote), wrapped(&set)].concat()).unwrap_err();
        assert_eq!(
            refused,
            ConsensusRejection::Value { position: 0, reason: ValueRejection::NoSubject }
        );
        assert!(refused.is_innocent());
    }

    #[test]
    fn hash_of_a_value_ignores_the_order_of_entries() {
        let value = value_of(&[1, 2]);
        let entry = |number: u8| {
            let whole = value_of(&[number]).bytes.to_vec();
            assert!(value.bytes.windows(whole.len()).any(|window| window == whole));
            whole
        };
        let vote = |digest| RawVote { value: Some(digest), ..RawVote::new(2, 3) }.signed(&key(3));
        for (name, set, digest) in [
            ("in order", [entry(1), entry(2)].concat(), value.digest),
            ("out of order", [entry(2), entry(1)].concat(), value.digest),
            ("one twice", [entry(2), entry(1), entry(2)].concat(), value.digest),
        ] {
            let read = decode(&codec(), &[pb::bytes(1, &vote(digest)), wrapped(&set)].concat());
            assert_eq!(
                read.map(|message| message.into_inner().values),
                Ok(vec![value.clone()]),
                "{name}"
            );
        }
        // Of entries with the same key, the last one counts. A field of a later version is kept
        // after the entries.
        let key = pubkey(1).to_string();
        let empty = pb::bytes(1, &[pb::bytes(1, key.as_bytes()), pb::bytes(2, &[])].concat());
        for (name, set, expected) in [
            ("replaced", [entry(1), empty.clone()].concat(), empty),
            (
                "later field",
                [pb::number(7, 9), entry(1)].concat(),
                [entry(1), pb::number(7, 9)].concat(),
            ),
        ] {
            let frame =
                [pb::bytes(1, &vote(Digest(proto_hash(&expected)))), wrapped(&set)].concat();
            let values =
                decode(&codec(), &frame).map(|message| message.into_inner().values).unwrap();
            assert_eq!(values[0].bytes[..], expected, "{name}");
        }
    }

    #[test]
    fn unknown_fields_are_verified_and_forwarded() {
        let plain = RawVote { value: None, ..RawVote::new(4, 3) };
        let later = pb::bytes(20, b"from the future");
        let signature = key(3).sign(&proto_hash(&[plain.content(), later.clone()].concat()));
        let vote = [plain.with_signature(&signature), later.clone()].concat();
        let read = decode(&codec(), &pb::bytes(1, &vote)).unwrap().into_inner();
        assert_eq!(read.message.signed.proof.0[..], vote);

        let draft = UnsignedMessage {
            vote: self::vote(MessageKind::PrePrepare, 1),
            justification: vec![read.message.signed],
        };
        let (frame, _) = codec()
            .encode(&checked(ConsensusDraft { duty: DUTY, draft, values: vec![] }), &key(2))
            .unwrap();
        assert!(decode(&codec(), &frame).is_ok(), "the vote still verifies as a justification");

        let stripped = plain.with_signature(&signature);
        let foreign = VoteRejection::ForeignSignature { author: operator(2) };
        assert_eq!(
            decode(&codec(), &pb::bytes(1, &stripped)).err(),
            Some(ConsensusRejection::Message(foreign))
        );
    }

    #[test]
    fn unusual_encoding_is_verified_and_normalized() {
        let plain = RawVote { value: None, ..RawVote::new(4, 3) };
        let signature = plain.sign(&key(3));
        let usual = plain.with_signature(&signature);
        let kind = pb::number(1, 4);
        let peer = pb::number(3, 2);
        let round = pb::number(4, 1);
        let duty = [pb::number(2, 2), pb::number(1, 123)].concat();
        let zeros = [0; 32];
        let backwards = [
            pb::bytes(12, &zeros),
            pb::bytes(11, &zeros),
            pb::bytes(8, &signature),
            pb::number(6, 0),
            round,
            peer,
            pb::bytes(2, &duty),
            pb::number(1, 3),
            kind,
        ];
        let read = decode(&codec(), &pb::bytes(1, &backwards.concat())).unwrap().into_inner();
        assert_eq!(read.message.signed.proof.0[..], usual);
        let later = [usual.clone(), pb::bytes(2, &[])].concat();
        assert!(decode(&codec(), &pb::bytes(1, &later)).is_err());
    }

    #[test]
    fn signature_covers_unknown_fields_of_the_duty() {
        let duty = [pb::number(1, 123), pb::number(2, 2), pb::number(9, 1)].concat();
        let vote = |signature: &[u8]| {
            let signature = if signature.is_empty() { vec![] } else { pb::bytes(8, signature) };
            [pb::number(1, 4), pb::bytes(2, &duty), pb::number(3, 2), pb::number(4, 1), signature]
                .concat()
        };
        let signed = vote(&key(3).sign(&proto_hash(&vote(&[]))));
        assert!(decode(&codec(), &pb::bytes(1, &signed)).is_ok());
    }

    #[test]
    fn hashes_of_other_lengths_mean_no_value() {
        for length in [0, 1, 31, 33, 64] {
            let content = |signature: &[u8]| {
                let duty = pb::bytes(2, &[pb::number(1, 123), pb::number(2, 2)].concat());
                let hash = if length == 0 { vec![] } else { pb::bytes(11, &vec![7; length]) };
                let signature = if signature.is_empty() { vec![] } else { pb::bytes(8, signature) };
                [pb::number(1, 2), duty, pb::number(3, 2), pb::number(4, 1), signature, hash]
                    .concat()
            };
            let frame = pb::bytes(1, &content(&key(3).sign(&proto_hash(&content(&[])))));
            let read = decode(&codec(), &frame).unwrap();
            assert_eq!(read.message.signed.vote.value, None, "{length} bytes");
        }
    }

    #[test]
    fn recovery_byte_may_start_at_27() {
        let vote = RawVote { value: None, ..RawVote::new(2, 3) };
        let mut signature = vote.sign(&key(3));
        signature[64] += 27;
        assert!(decode(&codec(), &pb::bytes(1, &vote.with_signature(&signature))).is_ok());
        signature[64] = 2;
        assert!(decode(&codec(), &pb::bytes(1, &vote.with_signature(&signature))).is_err());
    }

    // Shows: malformed-frame
    #[test]
    fn truncated_message_is_rejected() {
        let (frame, _) = codec().encode(&checked(prepared_round_change()), &key(4)).unwrap();
        for length in 0..frame.len() {
            assert!(decode(&codec(), &frame[..length]).is_err(), "cut to {length} bytes");
        }
    }

    proptest! {
        #[test]
        fn decoding_never_panics_on_random_bytes(bytes in proptest::collection::vec(any::<u8>(), 0..300)) {
            let _ = decode(&codec(), &bytes);
            let _ = decode(&codec(), &pb::bytes(1, &bytes));
            let _ = decode(&codec(), &[pb::bytes(1, &RawVote::new(2, 3).signed(&key(3))), wrapped(&bytes)].concat());
        }

        #[test]
        fn changed_byte_never_changes_a_signed_vote(position: prop::sample::Index, by in 1_u8..) {
            let (mut frame, ours) = codec().encode(&checked(prepared_round_change()), &key(4)).unwrap();
            let position = position.index(frame.len());
            frame[position] ^= by;
            if let Ok(read) = decode(&codec(), &frame) {
                let votes = |message: &ConsensusMessage| {
                    let message = &message.message;
                    let signed = std::iter::once(&message.signed).chain(&message.justification);
                    signed.map(|signed| signed.vote).collect::<Vec<_>>()
                };
                let read = votes(&read);
                let ours = votes(&ours);
                prop_assert!(read.iter().all(|vote| ours.contains(vote)));
            }
        }
    }
}

/// Vote with freely chosen fields.
#[derive(Clone, Copy)]
struct RawVote {
    kind: u64,
    duty: Option<(u64, u64)>,
    author: u64,
    round: u64,
    prepared_round: u64,
    value: Option<Digest>,
    prepared: Option<Digest>,
}

impl RawVote {
    /// Vote of this type for the first value, by the operator with this share.
    fn new(kind: u64, share: u64) -> Self {
        let value = Some(value_of(&[1]).digest);
        Self {
            kind,
            duty: Some((123, 2)),
            author: share - 1,
            round: 1,
            prepared_round: 0,
            value,
            prepared: None,
        }
    }

    fn content(&self) -> Vec<u8> {
        self.write(None)
    }

    fn sign(&self, key: &NodeKey) -> [u8; 65] {
        key.sign(&proto_hash(&self.content()))
    }

    fn signed(&self, key: &NodeKey) -> Vec<u8> {
        self.with_signature(&self.sign(key))
    }

    fn with_signature(&self, signature: &[u8]) -> Vec<u8> {
        self.write(Some(signature))
    }

    fn write(&self, signature: Option<&[u8]>) -> Vec<u8> {
        let nonzero = |field, value| if value == 0 { vec![] } else { pb::number(field, value) };
        let hash = |field, digest: Option<Digest>| {
            pb::bytes(field, &digest.map_or([0; 32], |digest| digest.0))
        };
        let duty = |(slot, kind)| pb::bytes(2, &[nonzero(1, slot), nonzero(2, kind)].concat());
        [
            nonzero(1, self.kind),
            self.duty.map(duty).unwrap_or_default(),
            nonzero(3, self.author),
            nonzero(4, self.round),
            nonzero(6, self.prepared_round),
            signature.map(|signature| pb::bytes(8, signature)).unwrap_or_default(),
            hash(11, self.value),
            hash(12, self.prepared),
        ]
        .concat()
    }
}

/// Marks a draft as checked.
fn checked(draft: ConsensusDraft) -> CheckedDraft {
    let mut guard = ConsensusGuard::default();
    guard.check(&hearth_testkit::chain_spec(hearth_types::ForkName::Fulu, 32), draft).unwrap()
}

/// Round change of operator 4, which saw operators 1 to 3 prepare a value in round 1.
fn prepared_round_change() -> ConsensusDraft {
    let value = value_of(&[1, 2]);
    let prepare = |author| Vote { value: Some(value.digest), ..vote(MessageKind::Prepare, author) };
    let vote = Vote {
        round: Round::new(2).unwrap(),
        prepared_round: Some(Round::FIRST),
        prepared_value: Some(value.digest),
        ..vote(MessageKind::RoundChange, 3)
    };
    let justification = (0..3).map(|author| signed(&prepare(author), author)).collect();
    ConsensusDraft {
        duty: DUTY,
        draft: UnsignedMessage { vote, justification },
        values: vec![value],
    }
}

fn vote(kind: MessageKind, author: u8) -> Vote<Digest> {
    let from = operator(author);
    let round = Round::FIRST;
    Vote { kind, from, round, value: None, prepared_round: None, prepared_value: None }
}

/// Vote signed by its author.
fn signed(vote: &Vote<Digest>, author: u8) -> VoteWithProof<Digest, Proof> {
    let raw = RawVote {
        kind: vote.kind as u64 + 1,
        value: vote.value,
        ..RawVote::new(2, u64::from(author) + 1)
    };
    VoteWithProof { vote: *vote, proof: Proof(raw.signed(&key(author + 1)).into()) }
}

fn value_of(validators: &[u8]) -> Value {
    let entry = |v: &u8| {
        (
            pubkey(*v),
            AgreedAttestation { data: attestation_data(123), duty: attester_duty(*v, 123) },
        )
    };
    ObolProtocol::default()
        .encode_value(&spec(), &AgreedValue::Attestations(validators.iter().map(entry).collect()))
}

fn wrapped(set: &[u8]) -> Vec<u8> {
    let url = pb::bytes(1, b"type.googleapis.com/core.corepb.v1.UnsignedDataSet");
    pb::bytes(3, &[url, pb::bytes(2, set)].concat())
}

fn invalid(author: OperatorIndex, length: usize) -> VoteRejection {
    VoteRejection::Signature {
        author,
        reason: hearth_crypto::k1::InvalidNodeSignature::Length(length),
    }
}

fn bad_signature() -> VoteRejection {
    VoteRejection::Signature {
        author: operator(2),
        reason: hearth_crypto::k1::InvalidNodeSignature::NoKey,
    }
}

fn decode(
    codec: &ConsensusCodec,
    frame: &[u8],
) -> Result<Verified<ConsensusMessage>, ConsensusRejection> {
    decode_at(codec, frame, at(123 * 12_000 + 4_000))
}

fn decode_at(
    codec: &ConsensusCodec,
    frame: &[u8],
    now: UnixMillis,
) -> Result<Verified<ConsensusMessage>, ConsensusRejection> {
    codec.decode(frame, &DutyGater::new(&spec(), now))
}

fn codec() -> ConsensusCodec {
    ConsensusCodec::new((1..=4).map(|share| key(share).public()).collect())
}

/// Node key of the operator with this share.
fn key(share: u8) -> NodeKey {
    NodeKey::from_bytes(&[share; 32]).unwrap()
}
