//! Hash-tree-roots by which the cases name their results.

use hearth_duties::SignedDuty;
use hearth_ssv_duties::wire::{Encode, SignedSsvMessage};
use hearth_types::Shape::{ByteList, Bytes, Container, List, Number};
use hearth_types::Size::Is;
use hearth_types::{
    ChainSpec, ForkName, Preset, Proposal, Root, Shape, SignatureBytes, SignedBuilderRequestAuth,
    SignedObject, ValidatorRegistration,
};

static ENVELOPE: Shape = Container(&[
    ("signatures", &List(&ByteList(256), Is(13))),
    ("signers", &List(&Number(8), Is(13))),
    (
        "content",
        &Container(&[("kind", &Number(8)), ("address", &Bytes(56)), ("data", &ByteList(722_412))]),
    ),
    ("value", &ByteList(8_388_836)),
]);
static SIGNED: Shape = Container(&[("message", &Bytes(32)), ("signature", &Bytes(96))]);
static EXIT: Shape = Container(&[("epoch", &Number(8)), ("validator", &Number(8))]);
static REGISTRATION: Shape = Container(&[
    ("recipient", &Bytes(20)),
    ("gas", &Number(8)),
    ("time", &Number(8)),
    ("key", &Bytes(48)),
]);
static SYNC_VOTE: Shape = Container(&[
    ("slot", &Number(8)),
    ("head", &Bytes(32)),
    ("validator", &Number(8)),
    ("signature", &Bytes(96)),
]);
static PAYLOAD_VOTE: Shape = Container(&[
    ("validator", &Number(8)),
    (
        "data",
        &Container(&[
            ("block", &Bytes(32)),
            ("slot", &Number(8)),
            ("payload", &Number(1)),
            ("blobs", &Number(1)),
        ]),
    ),
    ("signature", &Bytes(96)),
]);
static PREFERENCES: Shape = Container(&[
    ("dependent", &Bytes(32)),
    ("slot", &Number(8)),
    ("validator", &Number(8)),
    ("recipient", &Bytes(20)),
    ("gas", &Number(8)),
]);
static BUILDER_REQUEST: Shape = Container(&[("data", &ByteList(4_096)), ("slot", &Number(8))]);

fn root(shape: &'static Shape, value: &impl Encode) -> Root {
    shape.root(&Preset::MAINNET, &value.as_ssz_bytes()).unwrap()
}

pub(super) fn signed(message: Root, signature: SignatureBytes) -> Root {
    root(&SIGNED, &(message, signature))
}

/// A block with its payload is submitted with its proofs and blobs.
fn block_root(block: &Proposal, signature: SignatureBytes) -> Root {
    static BLOCK: Shape = ByteList(u64::MAX);
    static BLOBS: Shape = List(&Bytes(131_072), Is(4_096));
    static ELECTRA: Shape = Container(&[
        ("block", &BLOCK),
        ("proofs", &List(&Bytes(48), Is(4_096))),
        ("blobs", &BLOBS),
    ]);
    static FULU: Shape = Container(&[
        ("block", &BLOCK),
        ("proofs", &List(&Bytes(48), Is(1 << 25))),
        ("blobs", &BLOBS),
    ]);
    static CONTENTS: Shape =
        Container(&[("block", &Bytes(32)), ("proofs", &Bytes(32)), ("blobs", &Bytes(32))]);
    let alone = signed(block.header.root(), signature);
    let preset = &Preset::MAINNET;
    let shape = if block.fork == ForkName::Electra { &ELECTRA } else { &FULU };
    let part = |name| shape.part(preset, &block.bytes, name).unwrap().root(preset).unwrap();
    if block.blinded { alone } else { root(&CONTENTS, &(alone, part("proofs"), part("blobs"))) }
}

pub(super) fn envelope_root(envelope: &SignedSsvMessage) -> Root {
    root(&ENVELOPE, envelope)
}

pub(super) fn registration_root(one: &SignedObject<ValidatorRegistration>) -> Root {
    let ValidatorRegistration { fee_recipient, gas_limit, timestamp_s, pubkey } = one.message;
    signed(root(&REGISTRATION, &(fee_recipient, gas_limit, timestamp_s, pubkey)), one.signature)
}

pub(super) fn builder_request_root(one: &SignedBuilderRequestAuth) -> Root {
    signed(root(&BUILDER_REQUEST, &one.message), one.signature)
}

pub(super) fn submission_roots(spec: &ChainSpec, finished: &SignedDuty) -> Vec<Root> {
    match finished {
        SignedDuty::Block(block, signature) => vec![block_root(block, signature.bls().unwrap())],
        SignedDuty::SyncMessages(all) => all.iter().map(|one| root(&SYNC_VOTE, one)).collect(),
        SignedDuty::Exits(all) => {
            all.iter().map(|one| signed(root(&EXIT, &one.message), one.signature)).collect()
        }
        SignedDuty::Aggregates(all) => {
            all.iter().map(|one| signed(one.message.root(spec).unwrap(), one.signature)).collect()
        }
        SignedDuty::Contributions(all) => all
            .iter()
            .map(|one| signed(one.message.root(&spec.preset).unwrap(), one.signature))
            .collect(),
        SignedDuty::PayloadAttestations(all) => {
            all.iter().map(|one| root(&PAYLOAD_VOTE, &one.bls().unwrap())).collect()
        }
        SignedDuty::Preferences(one) => {
            vec![signed(root(&PREFERENCES, &one.message), one.signature.bls().unwrap())]
        }
        other => panic!("no case that applies submits {other:?}"),
    }
}
