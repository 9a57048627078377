//! The SSZ shapes of blocks in Electra and Fulu, many of which later forks reuse. `B20` and the like
//! are byte vectors of that length.

use crate::Shape::{BitList, Bits, ByteList, Bytes, Container, List, Number, Vector};
use crate::Size::{Is, Of};
use crate::{Preset, Shape};

pub(super) const U64: Shape = Number(8);
pub(super) const B20: Shape = Bytes(20);
pub(super) const B32: Shape = Bytes(32);
pub(super) const B48: Shape = Bytes(48);
pub(super) const B96: Shape = Bytes(96);

/// Source: consensus-specs, phase0/beacon-chain.md, `Checkpoint`.
static CHECKPOINT: Shape = Container(&[("epoch", &U64), ("root", &B32)]);
/// Source: consensus-specs, phase0/beacon-chain.md, `AttestationData`.
pub(super) static ATTESTATION_DATA: Shape = Container(&[
    ("slot", &U64),
    ("index", &U64),
    ("beacon_block_root", &B32),
    ("source", &CHECKPOINT),
    ("target", &CHECKPOINT),
]);
/// Source: consensus-specs, electra/beacon-chain.md, `Attestation`.
pub(crate) static ATTESTATION: Shape = Container(&[
    ("aggregation_bits", &BitList(Of(Preset::validators_per_slot))),
    ("data", &ATTESTATION_DATA),
    ("signature", &B96),
    ("committee_bits", &Bits(Of(|preset| preset.committees_per_slot))),
]);
static INDEXED_ATTESTATION: Shape = Container(&[
    ("attesting_indices", &List(&U64, Of(Preset::validators_per_slot))),
    ("data", &ATTESTATION_DATA),
    ("signature", &B96),
]);
pub(super) static HEADER: Shape = Container(&[
    ("slot", &U64),
    ("proposer_index", &U64),
    ("parent_root", &B32),
    ("state_root", &B32),
    ("body_root", &B32),
]);
static SIGNED_HEADER: Shape = Container(&[("message", &HEADER), ("signature", &B96)]);
static DEPOSIT_DATA: Shape = Container(&[
    ("pubkey", &B48),
    ("withdrawal_credentials", &B32),
    ("amount", &U64),
    ("signature", &B96),
]);
static EXIT: Shape = Container(&[("epoch", &U64), ("validator_index", &U64)]);
pub(super) static SIGNED_EXIT: Shape = Container(&[("message", &EXIT), ("signature", &B96)]);
pub(super) static CREDENTIAL_CHANGE: Shape = Container(&[
    (
        "message",
        &Container(&[
            ("validator_index", &U64),
            ("from_bls_pubkey", &B48),
            ("to_execution_address", &B20),
        ]),
    ),
    ("signature", &B96),
]);
pub(super) static ETH1_DATA: Shape =
    Container(&[("deposit_root", &B32), ("deposit_count", &U64), ("block_hash", &B32)]);
pub(super) static PROPOSER_SLASHING: Shape =
    Container(&[("signed_header_1", &SIGNED_HEADER), ("signed_header_2", &SIGNED_HEADER)]);
pub(super) static DEPOSIT: Shape =
    Container(&[("proof", &Vector(&B32, 33)), ("data", &DEPOSIT_DATA)]);
pub(super) static SYNC_AGGREGATE: Shape = Container(&[
    ("sync_committee_bits", &Bits(Of(|preset| preset.sync_committee_size))),
    ("sync_committee_signature", &B96),
]);
pub(super) static DEPOSIT_REQUEST: Shape = Container(&[
    ("pubkey", &B48),
    ("withdrawal_credentials", &B32),
    ("amount", &U64),
    ("signature", &B96),
    ("index", &U64),
]);
pub(super) static WITHDRAWAL_REQUEST: Shape =
    Container(&[("source_address", &B20), ("validator_pubkey", &B48), ("amount", &U64)]);
pub(super) static CONSOLIDATION_REQUEST: Shape =
    Container(&[("source_address", &B20), ("source_pubkey", &B48), ("target_pubkey", &B48)]);
pub(super) static WITHDRAWAL: Shape =
    Container(&[("index", &U64), ("validator_index", &U64), ("address", &B20), ("amount", &U64)]);
/// Source: consensus-specs, electra/beacon-chain.md, `ExecutionRequests`.
static EXECUTION_REQUESTS: Shape = Container(&[
    ("deposits", &List(&DEPOSIT_REQUEST, Of(|preset| preset.deposit_requests))),
    ("withdrawals", &List(&WITHDRAWAL_REQUEST, Of(|preset| preset.withdrawal_requests))),
    ("consolidations", &List(&CONSOLIDATION_REQUEST, Of(|preset| preset.consolidation_requests))),
]);

/// Builds the shape of a block body. Full and blinded bodies differ only in their payload field.
macro_rules! body {
    ($payload_name:literal, $payload:expr) => {
        Container(&[
            ("randao_reveal", &B96),
            ("eth1_data", &ETH1_DATA),
            ("graffiti", &B32),
            ("proposer_slashings", &List(&PROPOSER_SLASHING, Is(16))),
            (
                "attester_slashings",
                &List(
                    &Container(&[
                        ("attestation_1", &INDEXED_ATTESTATION),
                        ("attestation_2", &INDEXED_ATTESTATION),
                    ]),
                    Is(1),
                ),
            ),
            ("attestations", &List(&ATTESTATION, Is(8))),
            ("deposits", &List(&DEPOSIT, Is(16))),
            ("voluntary_exits", &List(&SIGNED_EXIT, Is(16))),
            ("sync_aggregate", &SYNC_AGGREGATE),
            ($payload_name, $payload),
            ("bls_to_execution_changes", &List(&CREDENTIAL_CHANGE, Is(16))),
            ("blob_kzg_commitments", &List(&B48, Is(4_096))),
            ("execution_requests", &EXECUTION_REQUESTS),
        ])
    };
}

/// Builds the shape of an execution payload, or of its header, which has roots in place of the
/// transactions and withdrawals.
macro_rules! payload {
    ($transactions:expr, $withdrawals:expr) => {
        Container(&[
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
            $transactions,
            $withdrawals,
            ("blob_gas_used", &U64),
            ("excess_blob_gas", &U64),
        ])
    };
}

/// Builds the shape of a block around the shape of its body.
macro_rules! block {
    ($body:expr) => {
        Container(&[
            ("slot", &U64),
            ("proposer_index", &U64),
            ("parent_root", &B32),
            ("state_root", &B32),
            ("body", $body),
        ])
    };
}
pub(super) use block;

pub(super) static PAYLOAD: Shape = payload!(
    ("transactions", &List(&ByteList(1 << 30), Is(1 << 20))),
    ("withdrawals", &List(&WITHDRAWAL, Of(|preset| preset.withdrawals)))
);
static PAYLOAD_HEADER: Shape = payload!(("transactions_root", &B32), ("withdrawals_root", &B32));
/// Source: consensus-specs, electra/beacon-chain.md, `BeaconBlockBody`; fulu changes nothing of it.
pub(super) static BODY: Shape = body!("execution_payload", &PAYLOAD);
static BLINDED_BODY: Shape = body!("execution_payload_header", &PAYLOAD_HEADER);
pub(super) static BLOCK: Shape = block!(&BODY);
pub(super) static SIGNED_BLOCK: Shape = Container(&[("message", &BLOCK), ("signature", &B96)]);
pub(super) static BLINDED_BLOCK: Shape = block!(&BLINDED_BODY);
pub(super) static SIGNED_BLINDED_BLOCK: Shape =
    Container(&[("message", &BLINDED_BLOCK), ("signature", &B96)]);
/// A full block with its KZG proofs and blobs. The limit on proofs is Fulu's, which has one per
/// cell and therefore many more than Electra.
pub(super) static BLOCK_CONTENTS: Shape = Container(&[
    ("block", &BLOCK),
    ("kzg_proofs", &List(&B48, Is(33_554_432))),
    ("blobs", &List(&Bytes(131_072), Is(4_096))),
]);
