//! The SSZ shapes of blocks from Gloas on. In Gloas, a block contains only a builder's bid for its
//! execution payload, and the payload follows in a separate message, the envelope.
//!
//! Source: consensus-specs, gloas/beacon-chain.md and heze/beacon-chain.md, "Containers".

use super::electra::{
    ATTESTATION_DATA, B20, B32, B48, B96, CONSOLIDATION_REQUEST, CREDENTIAL_CHANGE, DEPOSIT,
    DEPOSIT_REQUEST, ETH1_DATA, PROPOSER_SLASHING, SIGNED_EXIT, SYNC_AGGREGATE, U64, WITHDRAWAL,
    WITHDRAWAL_REQUEST, block,
};
use super::overwrite;
use crate::Shape::{BitList, Bits, ByteList, Bytes, Container, Gap, List, Number, Progressive};
use crate::Size::{Is, Of};
use crate::{BlockHeader, ForkName, Part, Preset, Shape, ShapeError};

/// `builder_index` of a payload that the proposer built itself.
const SELF_BUILD: u64 = u64::MAX;

/// A progressive list (EIP-7916) with at most `$most` values. The limit is enforced when the list
/// is read, but doesn't affect its hash.
macro_rules! progressive_list {
    ($of:expr, $most:expr) => {
        Progressive(&List($of, $most))
    };
}

pub(crate) static ATTESTATION: Shape = Progressive(&Container(&[
    ("aggregation_bits", &Progressive(&BitList(Of(Preset::validators_per_slot)))),
    ("data", &ATTESTATION_DATA),
    ("signature", &B96),
    ("committee_bits", &Bits(Of(|preset| preset.committees_per_slot))),
]));
static INDEXED_ATTESTATION: Shape = Progressive(&Container(&[
    ("attesting_indices", &progressive_list!(&U64, Of(Preset::validators_per_slot))),
    ("data", &ATTESTATION_DATA),
    ("signature", &B96),
]));
static PAYLOAD_ATTESTATION: Shape = Progressive(&Container(&[
    ("aggregation_bits", &Bits(Of(|preset| preset.payload_committee_size))),
    (
        "data",
        &Container(&[
            ("beacon_block_root", &B32),
            ("slot", &U64),
            ("payload_present", &Number(1)),
            ("blob_data_available", &Number(1)),
        ]),
    ),
    ("signature", &B96),
]));

/// Builds the shape of the execution requests, with the lists that later forks have added. Izar
/// renames the list of builders' deposits.
macro_rules! execution_requests {
    ($builder_deposits:literal $(, $added:expr)* $(,)?) => {
        Progressive(&Container(&[
            ("deposits", &progressive_list!(&DEPOSIT_REQUEST, Is(u64::MAX))),
            (
                "withdrawals",
                &progressive_list!(&WITHDRAWAL_REQUEST, Of(|preset| preset.withdrawal_requests)),
            ),
            (
                "consolidations",
                &progressive_list!(&CONSOLIDATION_REQUEST, Of(|preset| preset.consolidation_requests)),
            ),
            (
                $builder_deposits,
                &progressive_list!(
                    &Container(&[
                        ("pubkey", &B48),
                        ("withdrawal_credentials", &B32),
                        ("amount", &U64),
                        ("signature", &B96)
                    ]),
                    Is(64)
                ),
            ),
            (
                "builder_exits",
                &progressive_list!(&Container(&[("source_address", &B20), ("pubkey", &B48)]), Is(16)),
            ),
            $($added),*
        ]))
    };
}

static GLOAS_REQUESTS: Shape = execution_requests!("builder_deposits");
static HEZE_REQUESTS: Shape = execution_requests!(
    "builder_deposits",
    ("validator_pq_registrations", &progressive_list!(&VALIDATOR_PQ_REGISTRATION, Is(1_024))),
    ("builder_pq_registrations", &progressive_list!(&BUILDER_PQ_REGISTRATION, Is(1_024))),
);
static VALIDATOR_PQ_REGISTRATION: Shape = Container(&[
    ("source_address", &B20),
    ("validator_pubkey", &B48),
    ("pq_data", &Bytes(80)),
    ("sweep_threshold", &Number(2)),
]);
static BUILDER_PQ_REGISTRATION: Shape =
    Container(&[("source_address", &B20), ("builder_pubkey", &B48), ("pq_data", &Bytes(40))]);

static BID: Shape = Progressive(&Container(&[
    ("parent_block_hash", &B32),
    ("parent_block_root", &B32),
    ("block_hash", &B32),
    ("prev_randao", &B32),
    ("fee_recipient", &B20),
    ("gas_limit", &U64),
    ("builder_index", &U64),
    ("slot", &U64),
    ("value", &U64),
    ("execution_payment", &U64),
    ("blob_kzg_commitments", &progressive_list!(&B48, Is(4_096))),
    ("execution_requests_root", &B32),
]));

/// Builds the shape of a block body around the fields that differ between forks.
macro_rules! body {
    ($eth1_data:expr, $deposits:expr, $execution_requests:expr) => {
        Progressive(&Container(&[
            ("randao_reveal", &B96),
            ("eth1_data", $eth1_data),
            ("graffiti", &B32),
            ("proposer_slashings", &progressive_list!(&PROPOSER_SLASHING, Is(16))),
            (
                "attester_slashings",
                &progressive_list!(
                    &Container(&[
                        ("attestation_1", &INDEXED_ATTESTATION),
                        ("attestation_2", &INDEXED_ATTESTATION)
                    ]),
                    Is(1)
                ),
            ),
            ("attestations", &progressive_list!(&ATTESTATION, Is(8))),
            ("deposits", $deposits),
            ("voluntary_exits", &progressive_list!(&SIGNED_EXIT, Is(16))),
            ("sync_aggregate", &SYNC_AGGREGATE),
            ("bls_to_execution_changes", &progressive_list!(&CREDENTIAL_CHANGE, Is(16))),
            ("signed_execution_payload_bid", &Container(&[("message", &BID), ("signature", &B96)])),
            ("payload_attestations", &progressive_list!(&PAYLOAD_ATTESTATION, Is(4))),
            ("parent_execution_requests", $execution_requests),
        ]))
    };
}

static GLOAS_BODY: Shape = body!(&ETH1_DATA, &progressive_list!(&DEPOSIT, Is(16)), &GLOAS_REQUESTS);
static HEZE_BODY: Shape = body!(&Gap, &Gap, &HEZE_REQUESTS);

/// Builds the shape of an execution payload around the shapes of its large fields.
macro_rules! payload {
    ($transactions:expr, $withdrawals:expr, $block_access_list:expr $(,)?) => {
        Progressive(&Container(&[
            ("parent_hash", &B32),
            ("fee_recipient", &B20),
            ("state_root", &B32),
            ("receipts_root", &B32),
            ("logs_bloom", &Bytes(256)),
            ("prev_randao", &B32),
            ("block_number", &U64),
            ("gas_limit", &U64),
            ("gas_used", &U64),
            ("timestamp", &U64),
            ("extra_data", &ByteList(32)),
            ("base_fee_per_gas", &Number(32)),
            ("block_hash", &B32),
            ("transactions", $transactions),
            ("withdrawals", $withdrawals),
            ("blob_gas_used", &U64),
            ("excess_blob_gas", &U64),
            ("block_access_list", $block_access_list),
            ("slot_number", &U64),
        ]))
    };
}

/// Builds the shape of an envelope around the shapes of its payload and execution requests.
macro_rules! envelope {
    ($payload:expr, $execution_requests:expr) => {
        Progressive(&Container(&[
            ("payload", $payload),
            ("execution_requests", $execution_requests),
            ("builder_index", &U64),
            ("beacon_block_root", &B32),
            ("parent_beacon_block_root", &B32),
        ]))
    };
}

/// Builds the shape of a block with its envelope, KZG proofs and blobs.
macro_rules! contents {
    ($body:expr, $envelope:expr) => {
        Container(&[
            ("block", &block!($body)),
            ("execution_payload_envelope", $envelope),
            ("kzg_proofs", &List(&B48, Is(33_554_432))),
            ("blobs", &List(&Bytes(131_072), Is(4_096))),
        ])
    };
}

pub(super) static PAYLOAD: Shape = payload!(
    &progressive_list!(&Progressive(&ByteList(1 << 30)), Is(1 << 20)),
    &progressive_list!(&WITHDRAWAL, Of(|preset| preset.withdrawals)),
    &Progressive(&ByteList(1 << 30)),
);

// A field's root can stand in for the field, so these have the roots of the whole ones.

static SHORT_PAYLOAD: Shape = payload!(&B32, &B32, &B32);
pub(super) static SHORT_ENVELOPE: Shape = envelope!(&SHORT_PAYLOAD, &B32);
/// The envelope as an SSV committee knows it, with only the root of the payload.
pub(super) static REDUCED_ENVELOPE: Shape = envelope!(&B32, &B32);

/// The shapes that differ between the forks from Gloas on.
pub(super) struct Shapes {
    pub(super) attestation: &'static Shape,
    pub(super) execution_requests: &'static Shape,
    pub(super) block: Shape,
    pub(super) signed_block: Shape,
    pub(super) envelope: Shape,
    pub(super) signed_envelope: Shape,
    /// Block with its payload, as returned by a beacon node that built both.
    pub(super) contents: Shape,
    /// The short form that the operators of an Obol cluster agree on. Its lists must be empty.
    pub(super) short_contents: Shape,
    pub(super) signed_envelope_contents: Shape,
}

macro_rules! signed {
    ($message:expr, $signature:expr) => {
        Container(&[("message", &$message), ("signature", $signature)])
    };
}

macro_rules! shapes {
    (
        body: $body:expr,
        short_body: $short_body:expr,
        attestation: $attestation:expr,
        requests: $requests:expr,
        signature: $signature:expr $(,)?
    ) => {
        Shapes {
            attestation: $attestation,
            execution_requests: $requests,
            block: block!($body),
            signed_block: signed!(block!($body), $signature),
            envelope: envelope!(&PAYLOAD, $requests),
            signed_envelope: signed!(envelope!(&PAYLOAD, $requests), $signature),
            contents: contents!($body, &envelope!(&PAYLOAD, $requests)),
            short_contents: contents!($short_body, &SHORT_ENVELOPE),
            signed_envelope_contents: Container(&[
                (
                    "signed_execution_payload_envelope",
                    &signed!(envelope!(&PAYLOAD, $requests), $signature),
                ),
                ("kzg_proofs", &List(&B48, Is(33_554_432))),
                ("blobs", &List(&Bytes(131_072), Is(4_096))),
            ]),
        }
    };
}

static GLOAS: Shapes = shapes!(
    body: &GLOAS_BODY,
    short_body: &GLOAS_BODY,
    attestation: &ATTESTATION,
    requests: &GLOAS_REQUESTS,
    signature: &B96,
);
static HEZE: Shapes = shapes!(
    body: &HEZE_BODY,
    short_body: &HEZE_BODY,
    attestation: &ATTESTATION,
    requests: &HEZE_REQUESTS,
    signature: &B96,
);

// This comes after the macros, because it uses them.
pub(super) mod izar;

/// The shapes of a fork from Gloas on.
pub(super) fn shapes(fork: ForkName) -> &'static Shapes {
    match fork {
        ForkName::Izar => &izar::SHAPES,
        ForkName::Heze => &HEZE,
        _ => &GLOAS,
    }
}

/// Returns the execution payload bid in a block body.
pub(super) fn bid_in<'a>(preset: &Preset, body: Part<'a>) -> Result<Part<'a>, ShapeError> {
    body.part(preset, "signed_execution_payload_bid")?.part(preset, "message")
}

/// Whether the proposer built the payload of this bid itself.
pub(super) fn is_self_built(preset: &Preset, bid: Part<'_>) -> Result<bool, ShapeError> {
    Ok(bid.part(preset, "builder_index")?.number()? == SELF_BUILD)
}

/// Checks that `envelope` belongs to the block with this `header` and `bid`, and that the proposer
/// is the one who must sign it. The chain would reject it otherwise.
///
/// Source: consensus-specs, gloas/fork-choice.md, `verify_execution_payload_envelope`.
pub(super) fn check_envelope(
    preset: &Preset,
    header: &BlockHeader,
    bid: Part<'_>,
    envelope: Part<'_>,
) -> Result<(), ShapeError> {
    let payload = envelope.part(preset, "payload")?;
    let bid_field = |name| bid.part(preset, name).map(Part::bytes);
    let root = header.root();
    let requests = envelope.part(preset, "execution_requests")?.root(preset)?;

    // The proposer signs only an envelope that it built itself, and that matches the block and bid.
    let mut is_valid =
        is_self_built(preset, bid)? && bid_field("execution_requests_root")? == requests.as_bytes();
    for (part, name, expected) in [
        (envelope, "beacon_block_root", root.as_bytes().as_slice()),
        (envelope, "parent_beacon_block_root", header.parent_root.as_bytes()),
        (envelope, "builder_index", bid_field("builder_index")?),
        (payload, "block_hash", bid_field("block_hash")?),
        (payload, "gas_limit", bid_field("gas_limit")?),
        (payload, "prev_randao", bid_field("prev_randao")?),
        (payload, "slot_number", bid_field("slot")?),
        (payload, "slot_number", &header.slot.get().to_le_bytes()),
    ] {
        is_valid &= part.part(preset, name)?.bytes() == expected;
    }

    if !is_valid {
        return Err(ShapeError { what: "payload" });
    }
    Ok(())
}

/// Encodes the smallest block contents with this header and fee recipient, and a self-built payload.
pub(super) fn minimal_contents(
    preset: &Preset,
    fork: ForkName,
    header: &BlockHeader,
    fee_recipient: &[u8],
) -> Result<Vec<u8>, ShapeError> {
    let Shapes { contents, execution_requests, .. } = shapes(fork);
    let mut bytes = contents.minimal_bytes(preset);
    let slot = header.slot.get().to_le_bytes();
    let own = SELF_BUILD.to_le_bytes();
    let requests = execution_requests.root(preset, &execution_requests.minimal_bytes(preset))?;

    let bid_path = |name| ["body", "signed_execution_payload_bid", "message", name];
    for (path, value) in [
        (&["slot"][..], &slot[..]),
        (&["proposer_index"], &header.proposer_index.get().to_le_bytes()),
        (&["parent_root"], header.parent_root.as_bytes()),
        (&["state_root"], header.state_root.as_bytes()),
        (&bid_path("slot"), &slot),
        (&bid_path("parent_block_root"), header.parent_root.as_bytes()),
        (&bid_path("builder_index"), &own),
        (&bid_path("execution_requests_root"), requests.as_bytes()),
    ] {
        set_field(preset, contents, &mut bytes, "block", path, value)?;
    }

    // The envelope contains the root of the block, so it is filled in last.
    let root = contents.part(preset, &bytes, "block")?.root(preset)?;
    for (path, value) in [
        (&["builder_index"][..], &own[..]),
        (&["beacon_block_root"], root.as_bytes()),
        (&["parent_beacon_block_root"], header.parent_root.as_bytes()),
        (&["payload", "slot_number"], &slot),
        (&["payload", "fee_recipient"], fee_recipient),
    ] {
        set_field(preset, contents, &mut bytes, "execution_payload_envelope", path, value)?;
    }
    Ok(bytes)
}

/// Overwrites a field of encoded block contents. `path` leads to it from the top-level field `top`.
fn set_field(
    preset: &Preset,
    shape: &'static Shape,
    contents: &mut [u8],
    top: &'static str,
    path: &[&'static str],
    value: &[u8],
) -> Result<(), ShapeError> {
    let mut field = shape.part(preset, contents, top)?;
    for name in path {
        field = field.part(preset, name)?;
    }

    // The field is a slice of `contents`, so the difference of their addresses is its position.
    let at = field.bytes().as_ptr().addr() - contents.as_ptr().addr();
    overwrite(contents, at, value);
    Ok(())
}

#[cfg(test)]
mod tests;
