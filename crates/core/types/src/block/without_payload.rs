//! Blinds a block: replaces its execution payload with roots, so that the block keeps its root.
//! This lets operators agree on a block while only the node that built it holds the payload.

use super::electra::{BLOCK, BLOCK_CONTENTS, BODY, PAYLOAD};
use super::gloas::{self, izar};
use super::{ShortEnvelope, block_in};
use crate::Shape::Bytes;
use crate::shape::join;
use crate::{
    EnvelopeForm, ExecutionPayloadEnvelope, ForkName, Part, Preset, Proposal, Root, Shape,
    ShapeError,
};

static ROOT: Shape = Bytes(32);

impl Proposal {
    /// Encodes the blinded block, which has the same root but no transactions or blobs. From Gloas
    /// on, that's simply the block without its envelope.
    ///
    /// Errors: [`ShapeError`].
    pub fn blinded_bytes(&self, preset: &Preset) -> Result<Vec<u8>, ShapeError> {
        if self.blinded || self.fork >= ForkName::Gloas {
            return Ok(self.block_and_envelope().0.to_vec());
        }

        let block = BLOCK_CONTENTS.part(preset, &self.bytes, "block")?;
        replace_fields(&BLOCK, preset, block, &|name, part| match name {
            "body" => Ok(Some((&BODY, blind_body(preset, part)?))),
            _ => Ok(None),
        })
    }

    /// Returns the same proposal in [`BlockForm::Short`](crate::BlockForm::Short). Before Izar,
    /// that takes a whole envelope, and the result is otherwise `None`.
    pub fn shortened(&self, preset: &Preset) -> Option<Self> {
        if self.has_short_body {
            return Some(self.clone());
        }

        let has_short_body = self.fork >= ForkName::Izar;
        let (block, envelope) = self.block_and_envelope();
        let envelope = match envelope {
            Some(whole) => short_envelope(self.fork, preset, whole).ok()?,
            None if has_short_body => Vec::new(),
            None => return None,
        };
        let block = if has_short_body { self.short_block(preset).ok()? } else { block.to_vec() };

        let shorten = |whole| ExecutionPayloadEnvelope { form: EnvelopeForm::Short, ..whole };
        Some(Self {
            payload: self.payload.map(shorten),
            has_short_body,
            bytes: Self::with_payload(&block, &envelope).into(),
            ..*self
        })
    }

    /// The envelope in the form that a signer gets. `None` if the proposal has no envelope.
    pub fn short_envelope(&self, preset: &Preset) -> Option<ShortEnvelope> {
        let envelope = self.gloas_parts()?.envelope;
        let short = match self.payload?.form {
            EnvelopeForm::Short => envelope.to_vec(),
            _ => short_envelope(self.fork, preset, envelope).ok()?,
        };
        short.try_into().ok()
    }

    /// Encodes a block of Izar with its short body.
    fn short_block(&self, preset: &Preset) -> Result<Vec<u8>, ShapeError> {
        let block = block_in(preset, self.fork, self.form(), &self.bytes)?;
        replace_fields(&gloas::shapes(self.fork).block, preset, block, &|name, part| match name {
            "body" => Ok(Some((&izar::BODY, short_body(preset, part)?))),
            _ => Ok(None),
        })
    }

    /// Computes the hash-tree-root of the payload in the block's envelope. Returns `None` if
    /// there's no envelope, or it can't be read.
    pub fn payload_root(&self, preset: &Preset) -> Option<Root> {
        let envelope = self.block_and_envelope().1?;
        let payload = gloas::shapes(self.fork).envelope.part(preset, envelope, "payload").ok()?;
        payload.root(preset).ok()
    }

    /// Computes the hash-tree-root of this block's envelope from just the root of its payload. The
    /// envelope's other fields follow from the block and its bid. For Gloas and later.
    ///
    /// Errors: [`ShapeError`].
    pub fn envelope_root(&self, preset: &Preset, payload: Root) -> Result<Root, ShapeError> {
        let bid = gloas::bid_in(preset, self.body(preset)?)?;

        let block = self.header.root();
        let parent = self.header.parent_root;
        let fields = [
            payload.as_bytes().as_slice(),
            bid.part(preset, "execution_requests_root")?.bytes(),
            bid.part(preset, "builder_index")?.bytes(),
            block.as_bytes(),
            parent.as_bytes(),
        ];
        gloas::REDUCED_ENVELOPE.root(preset, &fields.concat())
    }
}

/// Encodes a block body with the header of its execution payload in place of the payload.
fn blind_body(preset: &Preset, body: Part<'_>) -> Result<Vec<u8>, ShapeError> {
    replace_fields(&BODY, preset, body, &|name, part| match name {
        "execution_payload" => Ok(Some((&PAYLOAD, payload_header(preset, part)?))),
        _ => Ok(None),
    })
}

/// Encodes an execution payload with roots in place of its transactions and withdrawals.
fn payload_header(preset: &Preset, payload: Part<'_>) -> Result<Vec<u8>, ShapeError> {
    replace_fields(&PAYLOAD, preset, payload, &|name, part| match name {
        "transactions" | "withdrawals" => root_in_place_of(preset, part),
        _ => Ok(None),
    })
}

/// Encodes a body of Izar with roots in place of all fields that hold signatures or requests.
fn short_body(preset: &Preset, body: Part<'_>) -> Result<Vec<u8>, ShapeError> {
    let short_bid = |bid: Part<'_>| {
        replace_fields(&izar::SIGNED_BID, preset, bid, &|name, part| match name {
            "signature" => root_in_place_of(preset, part),
            _ => Ok(None),
        })
    };
    replace_fields(&izar::BODY, preset, body, &|name, part| match name {
        "randao_reveal"
        | "proposer_slashings"
        | "attester_slashings"
        | "attestations"
        | "parent_execution_requests" => root_in_place_of(preset, part),
        "signed_execution_payload_bid" => Ok(Some((&izar::SIGNED_BID, short_bid(part)?))),
        _ => Ok(None),
    })
}

/// Encodes an envelope with roots in place of all fields that grow with the block's transactions.
fn short_envelope(fork: ForkName, preset: &Preset, envelope: &[u8]) -> Result<Vec<u8>, ShapeError> {
    let short_payload = |payload: Part<'_>| {
        replace_fields(&gloas::PAYLOAD, preset, payload, &|name, part| match name {
            "transactions" | "withdrawals" | "block_access_list" => root_in_place_of(preset, part),
            _ => Ok(None),
        })
    };
    let shape = &gloas::shapes(fork).envelope;
    replace_fields(shape, preset, Part::new(shape, envelope), &|name, part| match name {
        "payload" => Ok(Some((&gloas::PAYLOAD, short_payload(part)?))),
        "execution_requests" => root_in_place_of(preset, part),
        _ => Ok(None),
    })
}

fn root_in_place_of(preset: &Preset, field: Part<'_>) -> Replacement {
    Ok(Some((&ROOT, field.root(preset)?.as_bytes().to_vec())))
}

/// The shape and bytes that replace a field, or `None` to keep the field as it is.
type Replacement = Result<Option<(&'static Shape, Vec<u8>)>, ShapeError>;

/// Encodes a container again, calling `replace` with each field's name and value. The shape of a
/// replacement only decides whether it's encoded as a fixed-length or variable-length field.
fn replace_fields(
    shape: &'static Shape,
    preset: &Preset,
    container: Part<'_>,
    replace: &dyn Fn(&str, Part<'_>) -> Replacement,
) -> Result<Vec<u8>, ShapeError> {
    let mut parts = Vec::new();
    for (name, field_shape) in shape.fields() {
        let part = container.part(preset, name)?;
        match replace(name, part)? {
            Some(replacement) => parts.push(replacement),
            None => parts.push((*field_shape, part.bytes().to_vec())),
        }
    }
    Ok(join(preset, &parts))
}
