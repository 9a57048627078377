//! The SSZ shapes of blocks from Izar on. Signatures are leanXMSS, so an attestation has one for each
//! attester, and a block can take 1.3 MB. The envelope only gains execution requests.
//!
//! Source: consensus-specs, izar/beacon-chain.md, which is a draft.

use super::{
    BID, BUILDER_PQ_REGISTRATION, PAYLOAD, SHORT_ENVELOPE, Shapes, VALIDATOR_PQ_REGISTRATION,
    bid_in, is_self_built,
};
use crate::Shape::{BitList, Bits, Bytes, Container, Gap, List, Progressive, Vector};
use crate::Size::{Is, Of};
use crate::block::electra::{
    ATTESTATION_DATA, B20, B32, B48, B96, CONSOLIDATION_REQUEST, DEPOSIT_REQUEST, HEADER, U64,
    WITHDRAWAL_REQUEST, block,
};
use crate::{Part, Preset, RandaoReveal, Shape, ShapeError, ValidatorSignature};

/// The most attestation signatures that the chain allows in one block.
pub(in crate::block) const MAX_SIGNATURES: usize = 576;

const B40: Shape = Bytes(40);
const SIGNATURE: Shape = Bytes(ValidatorSignature::XMSS_BYTES);

/// One for each attester, in the order of their validator indices.
static SIGNATURES: Shape = progressive_list!(&SIGNATURE, Of(Preset::validators_per_slot));

static ATTESTATION: Shape = Progressive(&Container(&[
    ("aggregation_bits", &Progressive(&BitList(Of(Preset::validators_per_slot)))),
    ("data", &ATTESTATION_DATA),
    ("signature", &SIGNATURES),
    ("committee_bits", &Bits(Of(|preset| preset.committees_per_slot))),
]));

static INDEXED_ATTESTATION: Shape = Progressive(&Container(&[
    ("attesting_indices", &progressive_list!(&U64, Of(Preset::validators_per_slot))),
    ("data", &ATTESTATION_DATA),
    ("signature", &SIGNATURES),
]));

static ATTESTER_SLASHING: Shape =
    Container(&[("attestation_1", &INDEXED_ATTESTATION), ("attestation_2", &INDEXED_ATTESTATION)]);

static SIGNED_HEADER: Shape = signed!(HEADER, &SIGNATURE);

static PROPOSER_SLASHING: Shape =
    Container(&[("signed_header_1", &SIGNED_HEADER), ("signed_header_2", &SIGNED_HEADER)]);

static VALIDATOR_DEPOSIT: Shape = Container(&[
    ("pubkey", &B40),
    ("vrf_root", &B40),
    ("execution_address", &B20),
    ("max_effective_balance", &U64),
    ("amount", &U64),
]);

static BUILDER_DEPOSIT: Shape =
    Container(&[("pubkey", &B40), ("execution_address", &B20), ("amount", &U64)]);

static REQUESTS: Shape = execution_requests!(
    "legacy_builder_deposits",
    ("validator_pq_registrations", &progressive_list!(&VALIDATOR_PQ_REGISTRATION, Is(1_024))),
    ("builder_pq_registrations", &progressive_list!(&BUILDER_PQ_REGISTRATION, Is(1_024))),
    ("validator_deposits", &progressive_list!(&VALIDATOR_DEPOSIT, Is(u64::MAX))),
    ("builder_deposits", &progressive_list!(&BUILDER_DEPOSIT, Is(u64::MAX))),
);

pub(in crate::block) static SIGNED_BID: Shape = signed!(BID, &SIGNATURE);

pub(in crate::block) static BODY: Shape = Progressive(&Container(&[
    ("randao_reveal", &Vector(&Bytes(RandaoReveal::VRF_ITEM_BYTES), RandaoReveal::VRF_ITEMS)),
    ("eth1_data", &Gap),
    ("graffiti", &B32),
    ("proposer_slashings", &progressive_list!(&PROPOSER_SLASHING, Is(16))),
    ("attester_slashings", &progressive_list!(&ATTESTER_SLASHING, Is(1))),
    ("attestations", &progressive_list!(&ATTESTATION, Is(16))),
    ("deposits", &Gap),
    ("voluntary_exits", &Gap),
    ("sync_aggregate", &Gap),
    ("bls_to_execution_changes", &Gap),
    ("signed_execution_payload_bid", &SIGNED_BID),
    ("payload_attestations", &Gap),
    ("parent_execution_requests", &REQUESTS),
]));

/// A field's root can stand in for the field, so this has the root of the whole body.
static SHORT_BODY: Shape = Progressive(&Container(&[
    ("randao_reveal", &B32),
    ("eth1_data", &Gap),
    ("graffiti", &B32),
    ("proposer_slashings", &B32),
    ("attester_slashings", &B32),
    ("attestations", &B32),
    ("deposits", &Gap),
    ("voluntary_exits", &Gap),
    ("sync_aggregate", &Gap),
    ("bls_to_execution_changes", &Gap),
    ("signed_execution_payload_bid", &signed!(BID, &B32)),
    ("payload_attestations", &Gap),
    ("parent_execution_requests", &B32),
]));

pub(super) static SHAPES: Shapes = shapes!(
    body: &BODY,
    short_body: &SHORT_BODY,
    attestation: &ATTESTATION,
    requests: &REQUESTS,
    signature: &SIGNATURE,
);

/// Checks that the bid for an own payload has a signature of zeros, in a whole or a short body. The
/// chain would reject the block otherwise.
pub(in crate::block) fn check_bid_signature(
    preset: &Preset,
    body: Part<'_>,
) -> Result<(), ShapeError> {
    let signature = body.part(preset, "signed_execution_payload_bid")?.part(preset, "signature")?;
    let of_zeros = SIGNATURE.root(preset, &SIGNATURE.minimal_bytes(preset))?;
    if is_self_built(preset, bid_in(preset, body)?)? && signature.root(preset)? != of_zeros {
        return Err(ShapeError { what: "signature of the bid" });
    }
    Ok(())
}

#[cfg(test)]
mod tests;
