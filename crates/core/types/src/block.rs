//! Reads the fields that the signer and the cluster need from an SSZ-encoded block.
//!
//! A block is never decoded into a struct and encoded again: nodes agree on, sign and submit the
//! bytes that the beacon node returned. The [`Shape`] tables in `electra.rs` describe the containers
//! of Electra and Fulu. From Gloas on, a block is separate from its execution payload, and the
//! tables are in `gloas.rs` and `gloas/izar.rs`.
//!
//! Source: consensus-specs, electra, fulu and gloas `beacon-chain.md`; beacon API,
//! `produceBlockV3`, `produceBlockV4` and `publishBlockV2`.

mod bid;
mod detached;
mod electra;
mod gloas;
mod padding;
mod short_envelope;
mod without_payload;

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use ssz_derive::{Decode, Encode};
use tree_hash::TreeHash;
use tree_hash_derive::TreeHash;

use self::electra::{BLINDED_BLOCK, BLOCK, BLOCK_CONTENTS, SIGNED_BLINDED_BLOCK, SIGNED_BLOCK};
use crate::{
    ChainSpec, DomainType, ExecutionAddress, ForkName, Part, Preset, Root, Shape, ShapeError,
    SignatureBytes, SigningRoot, Slot, UnknownFork, ValidatorIndex, ValidatorSignature,
    compute_signing_root,
};

/// A block whose body is replaced by its root. It has the same hash-tree-root as the full block.
///
/// The signer takes a header instead of a bare root, which guarantees that the slot it records in
/// the signing history is the slot that it signs.
///
/// Source: consensus-specs, phase0/beacon-chain.md, `BeaconBlockHeader`.
#[derive(
    Clone,
    Copy,
    Debug,
    Decode,
    Encode,
    Eq,
    Ord,
    PartialEq,
    PartialOrd,
    TreeHash,
    Serialize,
    Deserialize,
)]
pub struct BlockHeader {
    /// Slot of the block.
    pub slot: Slot,
    /// Validator that proposes it.
    pub proposer_index: ValidatorIndex,
    /// Root of the parent block.
    pub parent_root: Root,
    /// Root of the state after the block.
    pub state_root: Root,
    /// Hash-tree-root of the body, the same for a block and its blinded form.
    pub body_root: Root,
}

impl BlockHeader {
    /// Root that the proposer's key signs.
    ///
    /// Errors: [`UnknownFork`] when the slot lies beyond the configured fork schedule.
    /// Source: consensus-specs, phase0/validator.md, `get_block_signature`.
    pub fn signing_root(&self, spec: &ChainSpec) -> Result<SigningRoot, UnknownFork> {
        let domain = spec.domain(DomainType::BeaconProposer, spec.epoch_of(self.slot))?;
        Ok(compute_signing_root(self.root(), domain))
    }

    /// The root of the block.
    pub fn root(&self) -> Root {
        Root::new(self.tree_hash_root().0)
    }
}

pub use detached::{ContentDigests, ContentsMismatch, DetachedContents};
pub(crate) use electra::ATTESTATION;
pub(crate) use gloas::ATTESTATION as GLOAS_ATTESTATION;
pub use padding::BlockSizes;
pub use short_envelope::ShortEnvelope;

/// An unsigned block from a beacon node, for the forks from Electra on.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Proposal {
    /// The fork whose rules the block follows.
    pub fork: ForkName,
    /// Whether the block comes without its execution payload.
    pub blinded: bool,
    /// Whether the proposer built the payload itself, but the envelope that holds it wasn't
    /// included and won't follow. This can only happen from Gloas on.
    pub lacks_payload: bool,
    /// Header that the proposer signs.
    pub header: BlockHeader,
    /// The address that receives the fees. In a blinded block this is the builder, which pays the
    /// proposer in a transaction. From Gloas on, it's the address that the builder pays. It's
    /// zero for a detached block that the proposer built itself.
    pub fee_recipient: ExecutionAddress,
    /// Envelope that the proposer publishes after the block, from Gloas on. `None` if a builder
    /// publishes it.
    pub payload: Option<ExecutionPayloadEnvelope>,
    /// Set if the block is in Charon's form, which is blinded. See [`Self::detach`].
    pub detached: Option<DetachedContents>,
    /// Whether the block's body has roots in place of its large fields, as in Izar's short form.
    pub has_short_body: bool,
    /// The SSZ encoding. In [`BlockForm::Blinded`], this is the block alone. Otherwise it's a
    /// container of the block, its payload envelope (from Gloas on), its KZG proofs and its blobs.
    pub bytes: Arc<[u8]>,
}

/// What the encoding of a [`Proposal`] contains.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum BlockForm {
    /// The block with its payload, KZG proofs and blobs.
    Full,
    /// The block alone.
    Blinded,
    /// From Gloas on, the block with an [`EnvelopeForm::Short`] envelope, and no proofs or blobs.
    ///
    /// From Izar on, the body also has roots in place of its RANDAO reveal, slashings, attestations,
    /// execution requests and the bid's signature. The envelope is empty if the block has none.
    Short,
}

impl BlockForm {
    const fn from_blinded(blinded: bool) -> Self {
        if blinded { Self::Blinded } else { Self::Full }
    }
}

/// A summary of the execution payload envelope, the message that publishes a block's transactions
/// from Gloas on. The envelope itself stays in [`Proposal::bytes`].
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ExecutionPayloadEnvelope {
    /// Hash-tree-root of the envelope.
    pub root: Root,
    /// How much of it the proposal has.
    pub form: EnvelopeForm,
}

/// How much of an envelope a proposal has. The envelope's root is the same in each form.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum EnvelopeForm {
    /// The whole envelope and its blobs, which any beacon node can publish.
    WithBlobs,
    /// The whole envelope. Only the beacon node that built it has the blobs to publish it with.
    WithoutBlobs,
    /// The transactions, withdrawals, block access list and execution requests are replaced by
    /// their roots. That's enough to check and sign the envelope, but not to publish it.
    Short,
}

impl ExecutionPayloadEnvelope {
    /// Whether its blobs are included.
    pub fn has_blobs(&self) -> bool {
        self.form == EnvelopeForm::WithBlobs
    }

    /// Whether `bytes` are the whole envelope that this summary describes, which is for `slot`.
    pub fn matches(&self, spec: &ChainSpec, slot: Slot, bytes: &[u8]) -> bool {
        let preset = &spec.preset;
        let fork = spec.payload_fork_at(slot);
        let shape = &gloas::shapes(fork).envelope;
        let root = || {
            let payload = shape.part(preset, bytes, "payload")?;
            check_transaction_count(fork, payload.part(preset, "transactions")?.bytes())?;
            shape.root(preset, bytes)
        };
        root() == Ok(self.root)
    }
}

/// Signed envelope in the form that beacon nodes accept.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SignedExecutionPayloadEnvelope {
    /// SSZ: the signed envelope, followed by proofs and blobs if `with_blobs` is set.
    pub bytes: Vec<u8>,
    /// Whether proofs and blobs are included.
    pub with_blobs: bool,
}

impl SignedExecutionPayloadEnvelope {
    /// Reads an encoded envelope. Returns the payload's slot, the envelope's hash-tree-root, and
    /// the signature.
    ///
    /// Errors: [`ShapeError`].
    pub fn read(
        spec: &ChainSpec,
        bytes: &[u8],
        with_blobs: bool,
    ) -> Result<(Slot, Root, ValidatorSignature), ShapeError> {
        let preset = &spec.preset;
        let signed = if with_blobs {
            let contents = &gloas::shapes(ForkName::Gloas).signed_envelope_contents;
            contents.part(preset, bytes, "signed_execution_payload_envelope")?.bytes()
        } else {
            bytes
        };

        // Forks only differ in the signature and inside the execution requests, so either of these
        // can find the slot. The fork of that slot then has to fit.
        let outline = |fork| Shape::signed_envelope(fork).part(preset, signed, "message");
        let envelope = outline(ForkName::Gloas).or_else(|_| outline(ForkName::Izar))?;
        let payload = envelope.part(preset, "payload")?;
        let slot = Slot::new(payload.part(preset, "slot_number")?.number()?);
        let fork = spec.payload_fork_at(slot);
        check_transaction_count(fork, payload.part(preset, "transactions")?.bytes())?;

        let (envelope, signature) = split_signed(preset, Shape::signed_envelope(fork), signed)?;
        Ok((slot, envelope.root(preset)?, signature))
    }
}

impl Shape {
    /// `SignedBeaconBlock` of a fork from Electra on.
    pub fn signed_block(fork: ForkName) -> &'static Self {
        if fork >= ForkName::Gloas { &gloas::shapes(fork).signed_block } else { &SIGNED_BLOCK }
    }

    /// `SignedBlindedBeaconBlock` of Electra and Fulu.
    pub fn signed_blinded_block() -> &'static Self {
        &SIGNED_BLINDED_BLOCK
    }

    /// `SignedExecutionPayloadEnvelope` of a fork from Gloas on.
    pub fn signed_envelope(fork: ForkName) -> &'static Self {
        &gloas::shapes(fork).signed_envelope
    }
}

const OFFSET_BYTES: usize = 4;
const BLOB_BYTES: usize = 131_072;
const COMMITMENT_BYTES: usize = 48;
/// The most transactions accepted in a block, which is several times what the chain has room for.
/// Without this limit, a peer could send a million empty ones, which would take seconds to hash.
const MAX_TRANSACTIONS: u32 = 1 << 14;
/// The limit from Gloas on, where a transaction may cost as little as 12,000 gas.
const MAX_GLOAS_TRANSACTIONS: u32 = 1 << 16;
/// Where the message starts in a signed container before Izar: after an offset and the signature.
const SIGNED_OFFSET: usize = 4 + 96;

impl Proposal {
    /// Reads a block from a beacon node.
    ///
    /// This hashes the block once. Proofs and blobs aren't hashed, since the block commits to them.
    /// Errors: [`ShapeError`].
    pub fn read(
        spec: &ChainSpec,
        fork: ForkName,
        blinded: bool,
        bytes: Arc<[u8]>,
    ) -> Result<Self, ShapeError> {
        Self::read_form(spec, fork, BlockForm::from_blinded(blinded), bytes)
    }

    /// Like [`Self::read`], but also for the short form, which only operators exchange.
    pub fn read_form(
        spec: &ChainSpec,
        fork: ForkName,
        form: BlockForm,
        bytes: Arc<[u8]>,
    ) -> Result<Self, ShapeError> {
        let preset = &spec.preset;
        let is_gloas = fork >= ForkName::Gloas;
        let has_short_body = form == BlockForm::Short && fork >= ForkName::Izar;
        let mut blinded = form == BlockForm::Blinded;
        let shapes = gloas::shapes(fork);
        let mut contents = &shapes.contents;
        if form == BlockForm::Short {
            contents = &shapes.short_contents;
            let is_empty =
                |name| contents.part(preset, &bytes, name).map(|it| it.bytes().is_empty());
            if !is_gloas || !is_empty("kzg_proofs")? || !is_empty("blobs")? {
                return Err(ShapeError { what: "short block" });
            }
            blinded = has_short_body && is_empty("execution_payload_envelope")?;
        }

        let block = block_in(preset, fork, form, &bytes)?;
        let part = |name| block.part(preset, name);
        let body = part("body")?;
        if fork >= ForkName::Izar {
            gloas::izar::check_bid_signature(preset, body)?;
        }

        // The execution payload, or the header or bid that takes its place in a blinded block.
        // Each of them names the fee recipient.
        let (execution, envelope) = match (is_gloas, blinded) {
            (false, false) => (body.part(preset, "execution_payload")?, None),
            (false, true) => (body.part(preset, "execution_payload_header")?, None),
            (true, true) => (gloas::bid_in(preset, body)?, None),
            (true, false) => {
                let envelope = contents.part(preset, &bytes, "execution_payload_envelope")?;
                (envelope.part(preset, "payload")?, Some(envelope))
            }
        };
        if form == BlockForm::Full {
            check_transaction_count(fork, execution.part(preset, "transactions")?.bytes())?;
        }

        let header = BlockHeader {
            slot: Slot::new(part("slot")?.number()?),
            proposer_index: ValidatorIndex::new(part("proposer_index")?.number()?),
            parent_root: Root::new(part("parent_root")?.array()?),
            state_root: Root::new(part("state_root")?.array()?),
            body_root: body.root(preset)?,
        };
        let fee_recipient =
            ExecutionAddress::new(execution.part(preset, "fee_recipient")?.array()?);

        // From Gloas on, check that an included envelope belongs to this block.
        let mut payload = None;
        if let Some(envelope) = envelope {
            let bid = gloas::bid_in(preset, body)?;
            gloas::check_envelope(preset, &header, bid, envelope)?;

            let commitment_count =
                bid.part(preset, "blob_kzg_commitments")?.bytes().len() / COMMITMENT_BYTES;
            let blob_count = contents.part(preset, &bytes, "blobs")?.bytes().len() / BLOB_BYTES;
            let form = match form {
                BlockForm::Short => EnvelopeForm::Short,
                _ if blob_count == commitment_count => EnvelopeForm::WithBlobs,
                _ => EnvelopeForm::WithoutBlobs,
            };
            payload = Some(ExecutionPayloadEnvelope { root: envelope.root(preset)?, form });
        }

        let lacks_payload =
            is_gloas && blinded && gloas::is_self_built(preset, gloas::bid_in(preset, body)?)?;
        Ok(Self {
            fork,
            blinded,
            lacks_payload,
            header,
            fee_recipient,
            payload,
            detached: None,
            has_short_body,
            bytes,
        })
    }

    /// Whether an external builder holds the payload.
    pub const fn is_from_builder(&self) -> bool {
        self.blinded && !self.lacks_payload && self.content_digests().is_none()
    }

    /// What [`Self::bytes`] contains.
    pub const fn form(&self) -> BlockForm {
        match self.payload {
            _ if self.has_short_body => BlockForm::Short,
            Some(ExecutionPayloadEnvelope { form: EnvelopeForm::Short, .. }) => BlockForm::Short,
            _ => BlockForm::from_blinded(self.blinded),
        }
    }

    /// Whether the proposal has a block that can be published. Only Izar's short form doesn't.
    pub const fn has_whole_block(&self) -> bool {
        !self.has_short_body
    }

    /// The root of the block's RANDAO reveal, to compare with [`crate::RandaoReveal::root`].
    pub fn randao_root(&self, preset: &Preset) -> Option<Root> {
        self.body(preset).ok()?.part(preset, "randao_reveal").ok()?.root(preset).ok()
    }

    fn body(&self, preset: &Preset) -> Result<Part<'_>, ShapeError> {
        block_in(preset, self.fork, self.form(), &self.bytes)?.part(preset, "body")
    }

    /// Whether the proposal has an envelope that can be published.
    pub fn has_whole_envelope(&self) -> bool {
        self.payload.is_some_and(|payload| payload.form != EnvelopeForm::Short)
    }

    /// Returns the SSZ of the block alone, and of its whole envelope if the proposal has it. This
    /// is meant for Gloas and later. Before that, it returns all of [`Self::bytes`] and `None`.
    pub fn block_and_envelope(&self) -> (&[u8], Option<&[u8]>) {
        match self.gloas_parts() {
            Some(parts) if self.has_whole_envelope() => (parts.block, Some(parts.envelope)),
            Some(parts) => (parts.block, None),
            None => (&self.bytes, None),
        }
    }

    /// Joins a block and its envelope, for beacon nodes that return them separately and keep the
    /// blobs.
    pub fn with_payload(block: &[u8], envelope: &[u8]) -> Vec<u8> {
        // The lists of proofs and blobs stay empty.
        join(&[block, envelope, &[], &[]])
    }

    /// The number of bytes before the block in [`Self::bytes`]: one offset for each field of the
    /// container, or none for a blinded block, which has no container.
    const fn offset_table_len(fork: ForkName, blinded: bool) -> usize {
        match (blinded, fork as u8 >= ForkName::Gloas as u8) {
            (true, _) => 0,
            (false, false) => 3 * OFFSET_BYTES,
            (false, true) => 4 * OFFSET_BYTES,
        }
    }

    /// Encodes [`Self::bytes`] with the signed block in place of the unsigned one.
    pub fn signed(&self, signature: &SignatureBytes) -> Vec<u8> {
        self.with_signature(signature.as_bytes())
    }

    fn with_signature(&self, signature: &[u8]) -> Vec<u8> {
        let added_bytes = OFFSET_BYTES + signature.len();
        let mut out = Vec::with_capacity(self.bytes.len() + added_bytes);
        let is_alone = self.form() == BlockForm::Blinded;
        let table_len = Self::offset_table_len(self.fork, is_alone).min(self.bytes.len());
        let (offsets, rest) = self.bytes.split_at(table_len);

        // The signature makes the block longer, so the later parts move.
        for (position, offset) in offsets.as_chunks::<4>().0.iter().enumerate() {
            let moved = if position == 0 { 0 } else { added_bytes as u32 };
            out.extend_from_slice(&u32::from_le_bytes(*offset).saturating_add(moved).to_le_bytes());
        }
        out.extend(encode_signed(signature, rest));
        out
    }

    /// Encodes the signed block in the form that beacon nodes accept. From Gloas on, that's the
    /// block without its envelope. The result is useless unless [`Self::has_whole_block`].
    pub fn published(&self, signature: &ValidatorSignature) -> Vec<u8> {
        match self.gloas_parts() {
            Some(parts) => encode_signed(signature.as_bytes(), parts.block),
            None => self.with_signature(signature.as_bytes()),
        }
    }

    /// Reads the output of [`Self::published`], from Gloas on.
    ///
    /// Errors: [`ShapeError`].
    pub fn read_published(
        spec: &ChainSpec,
        fork: ForkName,
        bytes: &[u8],
    ) -> Result<(Self, ValidatorSignature), ShapeError> {
        let shape = &gloas::shapes(fork).signed_block;
        let (block, signature) = split_signed(&spec.preset, shape, bytes)?;
        Ok((Self::read_form(spec, fork, BlockForm::Blinded, block.bytes().into())?, signature))
    }

    /// Encodes the signed envelope for beacon nodes. Returns `None` unless the proposal has the
    /// whole envelope.
    pub fn signed_payload(
        &self,
        signature: &ValidatorSignature,
    ) -> Option<SignedExecutionPayloadEnvelope> {
        let with_blobs = self.payload?.has_blobs();
        let bytes = if with_blobs {
            self.signed_contents(signature)?
        } else {
            encode_signed(signature.as_bytes(), self.block_and_envelope().1?)
        };
        Some(SignedExecutionPayloadEnvelope { bytes, with_blobs })
    }

    /// Encodes the signed envelope with the proofs and blobs that the proposal has, even if there
    /// are none. Returns `None` unless it has the whole envelope.
    pub fn signed_contents(&self, signature: &ValidatorSignature) -> Option<Vec<u8>> {
        if !self.has_whole_envelope() {
            return None;
        }

        let GloasParts { envelope, proofs, blobs, .. } = self.gloas_parts()?;
        Some(join(&[&encode_signed(signature.as_bytes(), envelope), proofs, blobs]))
    }

    /// Block, envelope, proofs and blobs, if the bytes contain all of them.
    fn gloas_parts(&self) -> Option<GloasParts<'_>> {
        if self.fork < ForkName::Gloas || self.form() == BlockForm::Blinded {
            return None;
        }
        GloasParts::split(&self.bytes)
    }

    /// Reads the output of [`Self::signed`].
    ///
    /// Errors: [`ShapeError`].
    pub fn read_signed(
        spec: &ChainSpec,
        fork: ForkName,
        blinded: bool,
        bytes: &[u8],
    ) -> Result<(Self, SignatureBytes), ShapeError> {
        Self::read_signed_form(spec, fork, BlockForm::from_blinded(blinded), bytes)
    }

    /// Like [`Self::read_signed`], but also for the short form.
    pub fn read_signed_form(
        spec: &ChainSpec,
        fork: ForkName,
        form: BlockForm,
        bytes: &[u8],
    ) -> Result<(Self, SignatureBytes), ShapeError> {
        let blinded = form == BlockForm::Blinded;
        let refused = ShapeError { what: "signed block" };
        let mut unsigned = Vec::with_capacity(bytes.len());

        // Move the later parts back to where they were before the signature was inserted.
        let (offsets, rest) =
            bytes.split_at_checked(Self::offset_table_len(fork, blinded)).ok_or(refused)?;
        for (position, offset) in offsets.as_chunks::<4>().0.iter().enumerate() {
            let moved = if position == 0 { 0 } else { SIGNED_OFFSET as u32 };
            let offset = u32::from_le_bytes(*offset).checked_sub(moved).ok_or(refused)?;
            unsigned.extend_from_slice(&offset.to_le_bytes());
        }

        let (offset, rest) = rest.split_first_chunk().ok_or(refused)?;
        let (signature, rest) = rest.split_first_chunk().ok_or(refused)?;
        if u32::from_le_bytes(*offset) != SIGNED_OFFSET as u32 {
            return Err(refused);
        }

        unsigned.extend_from_slice(rest);
        Ok((Self::read_form(spec, fork, form, unsigned.into())?, SignatureBytes::new(*signature)))
    }

    /// Like [`Self::minimal_bytes`], but from Gloas on. The proposer has built the payload itself.
    pub fn minimal_gloas(
        spec: &ChainSpec,
        header: &BlockHeader,
        fee_recipient: ExecutionAddress,
    ) -> Result<Self, ShapeError> {
        let fork = spec.payload_fork_at(header.slot);
        let bytes = gloas::minimal_contents(&spec.preset, fork, header, fee_recipient.as_bytes())?;
        Self::read(spec, fork, false, bytes.into())
    }

    /// Encodes the smallest Electra or Fulu block with this header and fee recipient, for simulated
    /// chains and tests. The header's `body_root` is ignored.
    pub fn minimal_bytes(
        spec: &ChainSpec,
        header: &BlockHeader,
        fee_recipient: ExecutionAddress,
        blinded: bool,
    ) -> Arc<[u8]> {
        let preset = &spec.preset;
        let mut bytes = if blinded {
            BLINDED_BLOCK.minimal_bytes(preset)
        } else {
            BLOCK_CONTENTS.minimal_bytes(preset)
        };

        // These are the first fields of a block, so they directly follow the offset table.
        let fixed = [
            &header.slot.get().to_le_bytes()[..],
            &header.proposer_index.get().to_le_bytes(),
            header.parent_root.as_bytes(),
            header.state_root.as_bytes(),
        ];
        overwrite(&mut bytes, Self::offset_table_len(ForkName::Electra, blinded), &fixed.concat());

        if let Some(at) = fee_recipient_position(preset, &bytes, blinded) {
            overwrite(&mut bytes, at, fee_recipient.as_bytes());
        }
        bytes.into()
    }
}

/// The encoded fields of the block contents from Gloas on.
struct GloasParts<'a> {
    block: &'a [u8],
    envelope: &'a [u8],
    proofs: &'a [u8],
    blobs: &'a [u8],
}

impl<'a> GloasParts<'a> {
    /// Splits a `BlockContents` at its offsets, without looking into the fields.
    fn split(bytes: &'a [u8]) -> Option<Self> {
        let offsets = bytes.first_chunk::<{ 4 * OFFSET_BYTES }>()?;
        let mut starts =
            offsets.as_chunks::<4>().0.iter().map(|offset| u32::from_le_bytes(*offset) as usize);
        let block_start = starts.next()?;
        let envelope_start = starts.next()?;
        let proofs_start = starts.next()?;
        let blobs_start = starts.next()?;
        if block_start != offsets.len() {
            return None;
        }

        Some(Self {
            block: bytes.get(block_start..envelope_start)?,
            envelope: bytes.get(envelope_start..proofs_start)?,
            proofs: bytes.get(proofs_start..blobs_start)?,
            blobs: bytes.get(blobs_start..)?,
        })
    }
}

/// Finds where the fee recipient starts in the bytes of an Electra or Fulu proposal.
fn fee_recipient_position(preset: &Preset, bytes: &[u8], blinded: bool) -> Option<usize> {
    let payload = if blinded {
        let body = BLINDED_BLOCK.part(preset, bytes, "body").ok()?;
        body.part(preset, "execution_payload_header").ok()?
    } else {
        let block = BLOCK_CONTENTS.part(preset, bytes, "block").ok()?;
        let body = BLOCK.part(preset, block.bytes(), "body").ok()?;
        body.part(preset, "execution_payload").ok()?
    };

    let fee_recipient = payload.part(preset, "fee_recipient").ok()?.bytes();
    // The field is a slice of `bytes`, so the difference of their addresses is its position.
    Some(fee_recipient.as_ptr().addr() - bytes.as_ptr().addr())
}

/// Finds the block in the bytes of a proposal. A blinded block comes alone, and any other in a
/// container with its proofs and blobs.
fn block_in<'a>(
    preset: &Preset,
    fork: ForkName,
    form: BlockForm,
    bytes: &'a [u8],
) -> Result<Part<'a>, ShapeError> {
    let shapes = gloas::shapes(fork);
    match (fork >= ForkName::Gloas, form) {
        (false, BlockForm::Blinded) => Ok(Part::new(&BLINDED_BLOCK, bytes)),
        (false, _) => BLOCK_CONTENTS.part(preset, bytes, "block"),
        (true, BlockForm::Blinded) => Ok(Part::new(&shapes.block, bytes)),
        (true, BlockForm::Full) => shapes.contents.part(preset, bytes, "block"),
        (true, BlockForm::Short) => shapes.short_contents.part(preset, bytes, "block"),
    }
}

/// Encodes the signed container of `object`: its offset, the signature, and then the object.
fn encode_signed(signature: &[u8], object: &[u8]) -> Vec<u8> {
    let offset = (OFFSET_BYTES + signature.len()) as u32;
    [&offset.to_le_bytes()[..], signature, object].concat()
}

/// Splits a signed container of this shape into its message and its signature.
fn split_signed<'a>(
    preset: &Preset,
    shape: &'static Shape,
    bytes: &'a [u8],
) -> Result<(Part<'a>, ValidatorSignature), ShapeError> {
    let signature = ValidatorSignature::from_bytes(shape.part(preset, bytes, "signature")?.bytes());
    Ok((shape.part(preset, bytes, "message")?, signature.ok_or(ShapeError { what: "signature" })?))
}

/// Joins objects of variable length, with an offset for each in front.
fn join(objects: &[&[u8]]) -> Vec<u8> {
    let mut at = objects.len() * OFFSET_BYTES;
    let mut out = Vec::new();
    for object in objects {
        out.extend_from_slice(&u32::try_from(at).unwrap_or(u32::MAX).to_le_bytes());
        at += object.len();
    }
    out.extend(objects.concat());
    out
}

/// Refuses an encoded list with too many transactions. The list starts with one 4-byte offset per
/// transaction, so the first offset gives the count without reading the rest.
fn check_transaction_count(fork: ForkName, transactions: &[u8]) -> Result<(), ShapeError> {
    let max_count = if fork >= ForkName::Gloas { MAX_GLOAS_TRANSACTIONS } else { MAX_TRANSACTIONS };
    let first_offset = transactions.first_chunk().map_or(0, |offset| u32::from_le_bytes(*offset));
    if first_offset / 4 > max_count {
        return Err(ShapeError { what: "transactions" });
    }
    Ok(())
}

/// Overwrites `into` with `bytes`, starting at `at`. Bytes that don't fit are dropped.
fn overwrite(into: &mut [u8], at: usize, bytes: &[u8]) {
    into.iter_mut().skip(at).zip(bytes).for_each(|(to, from)| *to = *from);
}

#[cfg(test)]
mod tests;
