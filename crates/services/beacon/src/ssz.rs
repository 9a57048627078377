//! Decodes the Beacon API's SSZ responses into the same types that `wire` decodes its JSON into. No
//! I/O.
//!
//! Only the fields that Hearth needs are read. A [`Shape`] describes the layout of a container, and
//! `part` finds a field in it by name.
//!
//! Source: consensus-specs, `beacon-chain.md` of electra, gloas and izar, "Containers".

use hearth_types::{
    AttestationData, Checkpoint, CommitteeIndex, Epoch, ExecutionAddress, ForkName, Gwei, Part,
    Preset, Root, Shape, ShapeError, SignatureBytes, Slot, ValidatorIndex, ValidatorPubkey,
    ValidatorSignature,
};

use crate::queue_entries::{PendingConsolidation, PendingWithdrawal};
use crate::queue_reads::PendingDeposit;
use crate::wire::{
    Block, BlockAttestation, BlockPayload, MAX_BIT_BYTES, PayloadBid, PublishedPayload, Withdrawal,
};

/// A fixed-size entry in one of the beacon state's queues.
pub(crate) trait QueueEntry: Sized {
    /// Decodes one entry from the front of `bytes`, and advances past it.
    fn take(bytes: &mut &[u8]) -> Option<Self>;
}

impl QueueEntry for PendingDeposit {
    fn take(bytes: &mut &[u8]) -> Option<Self> {
        Some(Self {
            pubkey: ValidatorPubkey::new(take_array(bytes)?),
            withdrawal_credentials: Root::new(take_array(bytes)?),
            amount: Gwei::new(take_number(bytes)?),
            signature: SignatureBytes::new(take_array(bytes)?),
            slot: Slot::new(take_number(bytes)?),
            place: 0,
        })
    }
}

impl QueueEntry for PendingWithdrawal {
    fn take(bytes: &mut &[u8]) -> Option<Self> {
        Some(Self {
            validator_index: ValidatorIndex::new(take_number(bytes)?),
            amount: Gwei::new(take_number(bytes)?),
            withdrawable_epoch: Epoch::new(take_number(bytes)?),
        })
    }
}

impl QueueEntry for PendingConsolidation {
    fn take(bytes: &mut &[u8]) -> Option<Self> {
        Some(Self {
            source_index: ValidatorIndex::new(take_number(bytes)?),
            target_index: ValidatorIndex::new(take_number(bytes)?),
        })
    }
}

/// Decodes a whole queue. Returns `None` if the last entry is incomplete.
pub(crate) fn queue<T: QueueEntry>(mut bytes: &[u8]) -> Option<Vec<T>> {
    let mut entries = Vec::new();
    while !bytes.is_empty() {
        entries.push(T::take(&mut bytes)?);
    }
    Some(entries)
}

fn take_array<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (first, rest) = bytes.split_first_chunk::<N>()?;
    *bytes = rest;
    Some(*first)
}

fn take_number(bytes: &mut &[u8]) -> Option<u64> {
    take_array(bytes).map(u64::from_le_bytes)
}

/// Decodes a signed block. The fields that are read here are followed by others, so if the response
/// was cut off inside one of them, decoding fails.
pub(crate) fn block(preset: &Preset, fork: ForkName, bytes: &[u8]) -> Result<Block, ShapeError> {
    let message = Shape::signed_block(fork).part(preset, bytes, "message")?;
    let body = message.part(preset, "body")?;
    let payload = if fork >= ForkName::Gloas {
        let bid = body.part(preset, "signed_execution_payload_bid")?.part(preset, "message")?;
        BlockPayload::Bid(PayloadBid {
            parent_block_hash: root(preset, bid, "parent_block_hash")?,
            block_hash: root(preset, bid, "block_hash")?,
            builder_index: number(preset, bid, "builder_index")?,
            fee_recipient: fee_recipient(preset, bid)?,
        })
    } else {
        BlockPayload::Included(withdrawals(preset, body.part(preset, "execution_payload")?)?)
    };
    let attestations = body.part(preset, "attestations")?.items(preset)?;
    let sync_bits = if fork >= ForkName::Izar {
        None
    } else {
        let aggregate = body.part(preset, "sync_aggregate")?;
        Some(aggregate.part(preset, "sync_committee_bits")?.bytes().to_vec())
    };

    Ok(Block {
        slot: Slot::new(number(preset, message, "slot")?),
        proposer_index: ValidatorIndex::new(number(preset, message, "proposer_index")?),
        parent_root: root(preset, message, "parent_root")?,
        attestations: attestations
            .into_iter()
            .map(|item| attestation(preset, fork, item))
            .collect::<Result<_, _>>()?,
        sync_bits,
        payload: Some(payload),
        leaf: leaf(Shape::signed_block(fork).part(preset, bytes, "signature")?),
    })
}

/// Decodes the payload in a signed envelope.
pub(crate) fn envelope(
    preset: &Preset,
    fork: ForkName,
    bytes: &[u8],
) -> Result<PublishedPayload, ShapeError> {
    let payload =
        Shape::signed_envelope(fork).part(preset, bytes, "message")?.part(preset, "payload")?;
    Ok(PublishedPayload {
        block_hash: root(preset, payload, "block_hash")?,
        fee_recipient: fee_recipient(preset, payload)?,
        withdrawals: withdrawals(preset, payload)?,
    })
}

fn fee_recipient(preset: &Preset, container: Part<'_>) -> Result<ExecutionAddress, ShapeError> {
    container.part(preset, "fee_recipient")?.array().map(ExecutionAddress::new)
}

fn leaf(signature: Part<'_>) -> Option<u32> {
    ValidatorSignature::from_bytes(signature.bytes())?.leaf()
}

fn attestation(
    preset: &Preset,
    fork: ForkName,
    attestation: Part<'_>,
) -> Result<BlockAttestation, ShapeError> {
    let bits = attestation.part(preset, "aggregation_bits")?.bytes();
    if bits.len() > MAX_BIT_BYTES {
        return Err(ShapeError { what: "aggregation_bits" });
    }

    let signatures = if fork >= ForkName::Izar {
        attestation.part(preset, "signature")?.items(preset)?
    } else {
        Vec::new()
    };
    let data = attestation.part(preset, "data")?;
    Ok(BlockAttestation {
        data: AttestationData {
            slot: Slot::new(number(preset, data, "slot")?),
            index: CommitteeIndex::new(number(preset, data, "index")?),
            beacon_block_root: root(preset, data, "beacon_block_root")?,
            source: checkpoint(preset, data.part(preset, "source")?)?,
            target: checkpoint(preset, data.part(preset, "target")?)?,
        },
        aggregation_bits: bits.to_vec(),
        committee_bits: attestation.part(preset, "committee_bits")?.bytes().to_vec(),
        leaves: signatures.into_iter().filter_map(leaf).collect(),
    })
}

fn checkpoint(preset: &Preset, part: Part<'_>) -> Result<Checkpoint, ShapeError> {
    Ok(Checkpoint {
        epoch: Epoch::new(number(preset, part, "epoch")?),
        root: root(preset, part, "root")?,
    })
}

fn withdrawals(preset: &Preset, payload: Part<'_>) -> Result<Vec<Withdrawal>, ShapeError> {
    let mut all = Vec::new();
    for part in payload.part(preset, "withdrawals")?.items(preset)? {
        all.push(Withdrawal {
            validator_index: ValidatorIndex::new(number(preset, part, "validator_index")?),
            amount: Gwei::new(number(preset, part, "amount")?),
        });
    }
    Ok(all)
}

fn number(preset: &Preset, container: Part<'_>, field: &'static str) -> Result<u64, ShapeError> {
    container.part(preset, field)?.number()
}

fn root(preset: &Preset, container: Part<'_>, field: &'static str) -> Result<Root, ShapeError> {
    container.part(preset, field)?.array().map(Root::new)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PRESET: &Preset = &Preset::MAINNET;

    #[test]
    fn cut_block_never_looks_like_another_block() {
        let bytes = hex::decode(include_str!("../tests/vectors/prysm_block.hex").trim()).unwrap();
        let whole = block(PRESET, ForkName::Fulu, &bytes).unwrap();
        for length in 0..bytes.len() {
            let cut = block(PRESET, ForkName::Fulu, &bytes[..length]);
            assert!(cut.ok().is_none_or(|cut| cut == whole), "{length} bytes");
        }
    }

    #[test]
    fn block_of_gloas_has_a_bid_and_its_envelope_the_withdrawals() {
        let zero = Root::new([0; 32]);
        let bytes = Shape::signed_block(ForkName::Gloas).minimal_bytes(PRESET);
        let fee_recipient = ExecutionAddress::new([0; 20]);
        let bid = BlockPayload::Bid(PayloadBid {
            parent_block_hash: zero,
            block_hash: zero,
            builder_index: 0,
            fee_recipient,
        });
        assert_eq!(block(PRESET, ForkName::Gloas, &bytes).unwrap().payload, Some(bid));
        assert!(envelope(PRESET, ForkName::Gloas, &bytes).is_err());
        assert_eq!(
            envelope(
                PRESET,
                ForkName::Gloas,
                &Shape::signed_envelope(ForkName::Gloas).minimal_bytes(PRESET)
            ),
            Ok(PublishedPayload { block_hash: zero, fee_recipient, withdrawals: Vec::new() })
        );
    }
}
