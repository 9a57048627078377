//! The messages and timers of Charon 2, compared with the vectors in `obol-v2/`.

use std::sync::Arc;

use hearth_crypto::SecretKey;
use hearth_crypto::k1::NodeKey;
use hearth_duties::{DutyMessage, Round, signable};
use hearth_obol::wire::{
    ConsensusCodec, DutyGater, ObolProtocol, PARTIALS_PROTOCOL, contents, partial, timing, value,
};
use hearth_obol_duties::{
    AgreedValue, Arming, ConsensusDraft, ConsensusGuard, Digest, DutyProtocol as _, PartialSet,
    PayloadVote, Timer, Value,
};
use hearth_qbft::UnsignedMessage;
use hearth_testkit::{chain_spec, vector_json};
use hearth_types::{
    Builder, ChainSpec, ContentDigests, ContentsMismatch, Duty, DutyKind, Epoch, ForkName,
    ForkSchedule, Proposal, Root, ScheduledFork, SigningRoot, Slot, UnixMillis, ValidatorPubkey,
};
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};

use crate::wire::partials::cluster_of;
use crate::wire::{bytes, pb};

#[test]
fn blocks_have_the_value_and_partial_signatures_of_the_vectors() {
    let Some(vectors) = Vectors::read("blocks.json") else { return };
    for case in vectors.cases() {
        let name = &case["name"];
        let block = vectors.decided_block(case);
        assert_eq!(block.header.root(), read::<Root>(&case["block_root"]), "{name}");
        assert_eq!(block.is_from_builder(), case.get("builder_url").is_some(), "{name}");
        assert!(!block.lacks_payload, "{name}");
        let digests = case.get("envelope_digest").map(|envelope| ContentDigests {
            envelope: hearth_testkit::bytes(envelope),
            blobs: hearth_testkit::bytes(&case["blobs_digest"]),
        });
        assert_eq!(block.content_digests(), digests, "{name}");

        let agreed = AgreedValue::Block(vectors.validator, Arc::clone(&block));
        let expected = without_amounts_and_url(&bytes(&case["consensus"]["value"]));
        assert_eq!(value::encode(&vectors.spec, &agreed).bytes, vectors.value_of(&expected).bytes);

        vectors.check_partials(&case["block_signatures"], |set, frame| {
            // We sign the decided block, whose digests a partial signature doesn't have.
            let mut own = set.clone();
            own.partials[0].message = DutyMessage::Block(Arc::clone(&block));
            let sent = partial::address(&vectors.spec, &own, &[]);
            assert_eq!(sent, Ok((PARTIALS_PROTOCOL, frame.to_vec())), "{name}");
        });
    }
}

#[test]
fn malformed_blocks_of_the_vectors_are_refused() {
    let Some(vectors) = Vectors::read("blocks.json") else { return };
    for case in vectors.file["malformed_values"].as_array().unwrap() {
        let value = vectors.value_of(&bytes(&case["value"]));
        let decoded = value::decode(&vectors.spec, vectors.duty(DutyKind::Proposer), &value);
        assert!(decoded.is_err(), "{}", case["name"]);
    }
}

#[test]
fn contents_and_their_partial_signatures_match_the_vectors() {
    let Some(vectors) = Vectors::read("blocks.json") else { return };
    let Vectors { spec, slot, .. } = &vectors;
    let gate = vectors.gate();
    for case in &vectors.cases()[..2] {
        let name = &case["name"];
        let block = vectors.decided_block(case);
        let request = bytes(&case["payload_request"]);
        assert_eq!(contents::encode_request(*slot, block.header.root()), request);
        assert_eq!(contents::decode_request(&request, &gate), Ok((*slot, block.header.root())));

        let mut message = bytes(&case["payload_message"]);
        let (named_slot, offered) = contents::decode(&message, &gate).unwrap();
        let whole = block.attach(spec, offered).unwrap();
        assert_eq!(named_slot, *slot);
        assert_eq!(whole.payload.unwrap().root, read::<Root>(&case["envelope_root"]), "{name}");
        assert_eq!(whole.detach(), *block, "{name}");

        // The two amounts come right before the body.
        let body_start = message.len() - whole.bytes.len();
        message[body_start - 64..body_start].fill(0);
        assert!(contents::encode(&whole) == Some(message), "{name}");

        if let Some(redirected) = case.get("payload_message_with_another_fee_recipient") {
            let (_, offered) = contents::decode(&bytes(redirected), &gate).unwrap();
            assert_eq!(block.attach(spec, offered), Err(ContentsMismatch::NotDecided));
        }

        vectors.check_partials(&case["envelope_signatures"], |set, frame| {
            assert!(partial::encode_whole_envelope(set, &whole).unwrap() == frame, "{name}");
        });

        // These must be accepted. With the blobs, they are the messages above.
        let Some(short) = case.get("envelope_signatures_without_blobs") else { continue };
        vectors.check_partials(short, |set, _| {
            let share = set.partials[0].share.get();
            let partials = case["envelope_signatures"]["partials"].as_array().unwrap();
            let expected = partials.iter().find(|it| it["share_index"] == share).unwrap();
            if let Some(digest) = expected.get("message_sha256") {
                let frame = partial::encode_whole_envelope(set, &whole).unwrap();
                assert_eq!(Sha256::digest(frame)[..], bytes(digest), "share {share}");
            }
        });
    }
}

#[test]
fn payload_attestations_match_the_vectors() {
    let Some(vectors) = Vectors::read("payload-attestations.json") else { return };
    for case in vectors.cases() {
        let name = &case["name"];
        let (value, agreed) = vectors.proposal(DutyKind::PayloadAttestation, &case["consensus"]);
        assert_eq!(value::encode(&vectors.spec, &agreed), value, "{name}");

        let no_block = [(vectors.validator, PayloadVote::NoBlock(vectors.slot))];
        let has_no_block = agreed == AgreedValue::PayloadAttestations(no_block.into());
        assert_eq!(case["no_block"], has_no_block, "{name}");
        if !has_no_block {
            vectors.check_partials(&case["signatures"], |set, frame| {
                let sent = partial::address(&vectors.spec, set, &[]);
                assert_eq!(sent, Ok((PARTIALS_PROTOCOL, frame.to_vec())), "{name}");
            });
        }
    }
}

#[test]
fn preferences_and_builder_requests_match_the_vectors() {
    let Some(vectors) = Vectors::read("preferences.json") else { return };
    let builders = ["other.example", "builder.example.com"].map(|host| Builder {
        url: format!("https://{host}/"),
        host: host.into(),
        data: None,
    });
    for case in vectors.cases() {
        vectors.check_partials(case, |set, frame| {
            let sent = partial::address(&vectors.spec, set, &builders);
            assert_eq!(sent, Ok((PARTIALS_PROTOCOL, frame.to_vec())), "{}", case["object"]);
        });
    }
}

#[test]
fn rounds_from_gloas_on_match_the_vectors() {
    let Some(all) = vector_json("obol-v2/derived/round-timers.json") else { return };
    let slot = Slot::new(10);
    for (name, rounds) in all.as_object().unwrap() {
        let mut protocol = ObolProtocol::default();
        protocol.proposer_timers.agree(Slot::new(9), name.strip_prefix("proposer "));
        let kind = match name.as_str() {
            "attester" => DutyKind::Attester,
            "payload_attestation" => DutyKind::PayloadAttestation,
            _ => DutyKind::Proposer,
        };

        for spec in [ForkName::Gloas, ForkName::Heze].map(|fork| chain_spec(fork, 32)) {
            for row in rounds.as_array().unwrap() {
                let ends = timers(row).map(|timer| {
                    let end = protocol.round_deadline(&spec, Duty { slot, kind }, timer, true);
                    end.millis_since(spec.slot_start(slot))
                });
                let expected: [u64; 2] = [read(&row["ends"]), read(&row["ends_after_proposal"])];
                assert_eq!(ends, expected, "{name} {row}");
            }
        }
    }
}

/// The file's other entries are for feature flags that are off by default.
#[test]
fn rounds_before_gloas_match_the_defaults_of_charon() {
    let Some(all) = vector_json("obol-v2/obol/round-timers-before-gloas.json") else { return };
    let spec = chain_spec(ForkName::Fulu, 32);
    let slot = Slot::new(10);
    for kind in [DutyKind::Attester, DutyKind::Proposer] {
        let name = format!("eager_dlinear/{}/proposal_timeout=true/zero_timing=false", kind.name());
        for row in all[&name].as_array().unwrap() {
            let ends = timers(row).map(|timer| {
                let end = timing::round_deadline(&spec, Duty { slot, kind }, timer);
                format!("{}s", end.millis_since(spec.slot_start(slot)) as f64 / 1_000.0)
            });
            let expected: [String; 2] = [read(&row["first"]), read(&row["rearm"])];
            assert_eq!(ends, expected, "{name}");
        }
    }
}

/// A row's timer before and after the leader's proposal.
fn timers(row: &Json) -> [Timer; 2] {
    let round = Round::new(read(&row["round"])).unwrap();
    [Arming::First, Arming::Again].map(|arming| Timer { round, arming })
}

fn read<T: DeserializeOwned>(json: &Json) -> T {
    serde_json::from_value(json.clone()).unwrap()
}

/// The envelope G as Hearth writes it.
fn without_amounts_and_url(envelope: &[u8]) -> Vec<u8> {
    let url_offset = u32::from_le_bytes(envelope[77..81].try_into().unwrap());
    [&envelope[..81], &[0; 64], &envelope[145..url_offset as usize]].concat()
}

/// One file of derived vectors, with the chain and cluster that they all share.
struct Vectors {
    file: Json,
    spec: ChainSpec,
    slot: Slot,
    validator: ValidatorPubkey,
    node_keys: Vec<NodeKey>,
    shares: Vec<SecretKey>,
}

impl Vectors {
    fn read(name: &str) -> Option<Self> {
        let file = vector_json(&format!("obol-v2/derived/{name}"))?;
        let cluster = vector_json("obol-v2/derived/cluster.json")?;
        let chain = vector_json("gloas/objects.json")?;

        let forks = [(ForkName::Phase0, "genesis_fork_version"), (ForkName::Gloas, "fork_version")]
            .map(|(name, key)| ScheduledFork {
                name,
                epoch: Epoch::new(0),
                version: read(&chain[key]),
            });
        let forks = ForkSchedule::new(forks.to_vec(), Epoch::FAR_FUTURE).unwrap();
        let validators_root = read(&chain["genesis_validators_root"]);
        let secrets = |key: &'static str| {
            let operators = cluster["operators"].as_array().unwrap().iter();
            operators.map(move |operator| hearth_testkit::bytes::<32>(&operator[key]))
        };
        Some(Self {
            file,
            spec: ChainSpec::new(UnixMillis::new(0), validators_root, 12_000, 32, forks).unwrap(),
            slot: Slot::new(read(&cluster["slot"])),
            validator: read(&cluster["validator"]),
            node_keys: secrets("node_key").map(|it| NodeKey::from_bytes(&it).unwrap()).collect(),
            shares: secrets("secret_share").map(|it| SecretKey::from_bytes(&it).unwrap()).collect(),
        })
    }

    fn cases(&self) -> &[Json] {
        self.file["cases"].as_array().unwrap()
    }

    fn duty(&self, kind: DutyKind) -> Duty {
        Duty { slot: self.slot, kind }
    }

    fn gate(&self) -> DutyGater<'_> {
        DutyGater::new(&self.spec, self.spec.slot_start(self.slot))
    }

    /// A set with one entry, without its hash.
    fn value_of(&self, entry: &[u8]) -> Value {
        let key = self.validator.to_string();
        let entry = [pb::bytes(1, key.as_bytes()), pb::bytes(2, entry)].concat();
        Value { digest: Digest([0; 32]), bytes: pb::bytes(1, &entry).into() }
    }

    /// Checks the first leader's PRE-PREPARE, and returns its value.
    fn proposal(&self, kind: DutyKind, consensus: &Json) -> (Value, AgreedValue) {
        let duty = self.duty(kind);
        let codec = ConsensusCodec::new(self.node_keys.iter().map(NodeKey::public).collect());
        let frame = bytes(&consensus["pre_prepare"]);
        let received = codec.decode(&frame, &self.gate()).unwrap().into_inner();
        let vote = received.message.signed.vote;
        let value = received.values[0].clone();
        assert_eq!(vote.from, timing::first_leader(duty, 4));
        assert_eq!(consensus["leader"], vote.from.position());
        assert_eq!(value.bytes, self.value_of(&bytes(&consensus["value"])).bytes);
        assert_eq!(value.digest.0[..], bytes(&consensus["value_hash"]));

        let draft = UnsignedMessage { vote, justification: Vec::new() };
        let draft = ConsensusDraft { duty, draft, values: received.values };
        let checked =
            ConsensusGuard::default().check(&chain_spec(ForkName::Gloas, 32), draft).unwrap();
        let (signed, _) = codec.encode(&checked, &self.node_keys[vote.from.position()]).unwrap();
        assert_eq!(signed, frame);

        let agreed = value::decode(&self.spec, duty, &value).unwrap();
        (value, agreed)
    }

    fn decided_block(&self, case: &Json) -> Arc<Proposal> {
        let (_, agreed) = self.proposal(DutyKind::Proposer, &case["consensus"]);
        let AgreedValue::Block(_, block) = agreed else { panic!("{agreed:?}") };
        block
    }

    /// Decodes each message that is given in full, checks its root and signature, and passes it to
    /// `check` together with its bytes.
    fn check_partials(&self, signatures: &Json, check: impl Fn(&PartialSet, &[u8])) {
        let cluster = cluster_of(&[self.validator]);
        for expected in signatures["partials"].as_array().unwrap() {
            let Some(frame) = expected.get("message").map(bytes) else { continue };
            let set = partial::decode(&frame, &cluster, &self.gate()).unwrap();
            let [partial] = &set.partials[..] else { panic!("{set:?}") };
            assert_eq!(signatures["duty_type"], set.duty.kind.number());
            assert_eq!(expected["share_index"], partial.share.get());

            let signable = signable(&self.spec, set.duty, &partial.message).unwrap();
            let root = signable.root(&self.spec).unwrap();
            assert_eq!(
                root,
                read::<SigningRoot>(&signatures["signing_root"]),
                "{}",
                signatures["object"]
            );
            let share = &self.shares[usize::from(partial.share.get()) - 1];
            assert_eq!(partial.signature, share.sign(&root).to_bytes());
            check(&set, &frame);
        }
    }
}
