//! Blinds a block: replaces its execution payload with roots, so that the block keeps its root.
//! This lets operators agree on a block while only the node that built it holds the payload.

use super::{BLOCK, BLOCK_CONTENTS, BODY, PAYLOAD, gloas};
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

    /// Returns the same proposal with an [`EnvelopeForm::Short`] envelope, and without its proofs
    /// and blobs. Returns `None` unless it has a whole envelope.
    pub fn shortened(&self, preset: &Preset) -> Option<Self> {
        let root = self.payload?.root;
        let shapes = gloas::shapes(self.fork);
        let whole = shapes.contents.part(preset, &self.bytes, "execution_payload_envelope").ok()?;
        let (block, Some(_)) = self.block_and_envelope() else { return None };

        let envelope = short_envelope(&shapes.envelope, preset, whole).ok()?;
        Some(Self {
            payload: Some(ExecutionPayloadEnvelope { root, form: EnvelopeForm::Short }),
            bytes: Self::with_payload(block, &envelope).into(),
            ..*self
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
        let body =
            gloas::shapes(self.fork).block.part(preset, self.block_and_envelope().0, "body")?;
        let bid = gloas::bid_in(preset, body)?;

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

/// Encodes an envelope with roots in place of all fields that grow with the block's transactions.
fn short_envelope(
    shape: &'static Shape,
    preset: &Preset,
    envelope: Part<'_>,
) -> Result<Vec<u8>, ShapeError> {
    let short_payload = |payload: Part<'_>| {
        replace_fields(&gloas::PAYLOAD, preset, payload, &|name, part| match name {
            "transactions" | "withdrawals" | "block_access_list" => root_in_place_of(preset, part),
            _ => Ok(None),
        })
    };
    replace_fields(shape, preset, envelope, &|name, part| match name {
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
