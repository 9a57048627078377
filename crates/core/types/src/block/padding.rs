//! Fills a minimal block up to the sizes of a real one, for simulated chains and tests.

use std::sync::Arc;

use super::electra::{ATTESTATION, BLOCK_CONTENTS};
use super::gloas::{self, izar};
use super::{BLOB_BYTES, BlockForm, COMMITMENT_BYTES, Proposal, join};
use crate::{ChainSpec, ForkName, Preset, RandaoReveal, Shape, ShapeError, ValidatorSignature};

/// The most attestations that a block can have before Izar.
const ATTESTATIONS: usize = 8;
const TRANSACTION_BYTES: usize = 1_000;
/// From Fulu on, each of a blob's cells has its own KZG proof.
const PROOFS_PER_BLOB: usize = 128;

/// The approximate sizes of a block's parts. The default adds nothing to a minimal block.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct BlockSizes {
    /// The beacon block without its execution payload. From Izar on, it's filled with signatures.
    pub block_bytes: usize,
    /// The transactions.
    pub payload_bytes: usize,
    /// The number of blobs.
    pub blobs: usize,
}

impl BlockSizes {
    /// A full block on mainnet.
    pub const FULL: Self = Self { block_bytes: 35_000, payload_bytes: 2_000_000, blobs: 21 };

    /// The same from Izar on, with as many signatures as the chain allows.
    pub const FULL_IZAR: Self =
        Self { block_bytes: izar::MAX_SIGNATURES * ValidatorSignature::XMSS_BYTES, ..Self::FULL };
}

impl Proposal {
    /// Fills a minimal block with incompressible bytes, which changes its root. A blinded block
    /// stays as it is.
    ///
    /// Errors: [`ShapeError`] if the sizes exceed the chain's limits.
    pub fn padded(&self, spec: &ChainSpec, sizes: BlockSizes) -> Result<Self, ShapeError> {
        if sizes == BlockSizes::default() || self.form() != BlockForm::Full {
            return Ok(self.clone());
        }

        let preset = &spec.preset;
        let layout =
            if self.fork >= ForkName::Gloas { Layout::gloas(self.fork) } else { Layout::FULU };
        let mut noise = Noise::seeded(self.header.root().as_bytes());

        let attestations = if self.fork >= ForkName::Izar {
            layout.signed_attestations(preset, sizes.block_bytes, &mut noise)?
        } else {
            layout.attestations(preset, sizes.block_bytes, &mut noise)?
        };
        let transactions = noise.bytes(sizes.payload_bytes);
        let transactions = join(&Vec::from_iter(transactions.chunks(TRANSACTION_BYTES)));

        let set = |bytes: &[u8], path: &[&'static str], value: &[u8]| {
            layout.contents.with_field(preset, bytes, path, value)
        };
        let mut bytes = set(&self.bytes, &["block", "body", "attestations"], &attestations)?;
        bytes = set(&bytes, layout.commitments, &noise.bytes(sizes.blobs * COMMITMENT_BYTES))?;
        if self.fork >= ForkName::Gloas {
            bytes = link_envelope(preset, layout.contents, &bytes)?;
        }

        let proofs = noise.bytes(sizes.blobs * PROOFS_PER_BLOB * COMMITMENT_BYTES);
        bytes = set(&bytes, &["kzg_proofs"], &proofs)?;
        bytes = set(&bytes, layout.transactions, &transactions)?;
        bytes = set(&bytes, &["blobs"], &noise.bytes(sizes.blobs * BLOB_BYTES))?;
        Self::read(spec, self.fork, false, Arc::from(bytes))
    }

    /// The same block with this RANDAO reveal, which changes its root.
    ///
    /// Errors: [`ShapeError`] unless it's a block from Gloas on with its whole envelope, and the
    /// reveal is of its fork.
    pub fn with_randao_reveal(
        &self,
        spec: &ChainSpec,
        reveal: &RandaoReveal,
    ) -> Result<Self, ShapeError> {
        let preset = &spec.preset;
        let contents = &gloas::shapes(self.fork).contents;
        let path = ["block", "body", "randao_reveal"];
        let bytes = contents.with_field(preset, &self.bytes, &path, reveal.as_bytes())?;
        Self::read(spec, self.fork, false, link_envelope(preset, contents, &bytes)?.into())
    }
}

/// Makes the envelope in `bytes` name the block next to it, after that block has changed.
fn link_envelope(
    preset: &Preset,
    contents: &'static Shape,
    bytes: &[u8],
) -> Result<Vec<u8>, ShapeError> {
    let root = contents.part(preset, bytes, "block")?.root(preset)?;
    let path = ["execution_payload_envelope", "beacon_block_root"];
    contents.with_field(preset, bytes, &path, root.as_bytes())
}

/// Where a fork keeps the parts that grow.
struct Layout {
    contents: &'static Shape,
    attestation: &'static Shape,
    commitments: &'static [&'static str],
    transactions: &'static [&'static str],
}

impl Layout {
    const FULU: Self = Self {
        contents: &BLOCK_CONTENTS,
        attestation: &ATTESTATION,
        commitments: &["block", "body", "blob_kzg_commitments"],
        transactions: &["block", "body", "execution_payload", "transactions"],
    };

    fn gloas(fork: ForkName) -> Self {
        Self {
            contents: &gloas::shapes(fork).contents,
            attestation: gloas::shapes(fork).attestation,
            commitments: &[
                "block",
                "body",
                "signed_execution_payload_bid",
                "message",
                "blob_kzg_commitments",
            ],
            transactions: &["execution_payload_envelope", "payload", "transactions"],
        }
    }

    /// Encodes a list of attestations whose aggregation bits add up to `total_bytes`.
    fn attestations(
        &self,
        preset: &Preset,
        total_bytes: usize,
        noise: &mut Noise,
    ) -> Result<Vec<u8>, ShapeError> {
        let minimal = self.attestation.minimal_bytes(preset);
        let mut all = Vec::new();
        for _ in 0..ATTESTATIONS {
            let mut bits = noise.bytes(total_bytes / ATTESTATIONS);
            // The bit that marks the end of a bitlist.
            bits.push(1);
            all.push(self.attestation.with_field(
                preset,
                &minimal,
                &["aggregation_bits"],
                &bits,
            )?);
        }
        Ok(join(&Vec::from_iter(all.iter().map(Vec::as_slice))))
    }

    /// Encodes a list with one attestation of Izar, whose signatures take up to `total_bytes`.
    fn signed_attestations(
        &self,
        preset: &Preset,
        total_bytes: usize,
        noise: &mut Noise,
    ) -> Result<Vec<u8>, ShapeError> {
        let count = total_bytes / ValidatorSignature::XMSS_BYTES;
        if count > izar::MAX_SIGNATURES {
            return Err(ShapeError { what: "attestations" });
        }

        // A bit for each signature, and one that marks the end.
        let mut bits = vec![u8::MAX; count / 8];
        bits.push(u8::MAX >> (7 - count % 8));
        let signatures = noise.bytes(count * ValidatorSignature::XMSS_BYTES);

        let mut attestation = self.attestation.minimal_bytes(preset);
        for (field, value) in [("aggregation_bits", bits), ("signature", signatures)] {
            attestation = self.attestation.with_field(preset, &attestation, &[field], &value)?;
        }
        Ok(join(&[&attestation]))
    }
}

/// A xorshift generator. It only has to defeat compression.
struct Noise(u64);

impl Noise {
    fn seeded(seed: &[u8; 32]) -> Self {
        Self(seed.first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes)) | 1)
    }

    fn bytes(&mut self, count: usize) -> Vec<u8> {
        let mut bytes = vec![0; count.next_multiple_of(8)];
        for word in bytes.as_chunks_mut().0 {
            self.0 ^= self.0 << 13;
            self.0 ^= self.0 >> 7;
            self.0 ^= self.0 << 17;
            *word = self.0.to_le_bytes();
        }
        bytes.truncate(count);
        bytes
    }
}
