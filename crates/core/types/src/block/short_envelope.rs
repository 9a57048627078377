//! An envelope in the form that a signer gets, so that it can read the slot from what it signs.

use serde::{Deserialize, Serialize};

use super::gloas::SHORT_ENVELOPE;
use crate::{Preset, Root, ShapeError, Slot};

/// The SSZ of an envelope in [`EnvelopeForm::Short`](super::EnvelopeForm::Short). That form is the
/// same in every fork and preset.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(try_from = "Vec<u8>", into = "Vec<u8>")]
pub struct ShortEnvelope {
    bytes: Vec<u8>,
    slot: Slot,
    root: Root,
}

impl ShortEnvelope {
    pub const fn slot(&self) -> Slot {
        self.slot
    }

    /// The root of the whole envelope.
    pub const fn root(&self) -> Root {
        self.root
    }
}

impl TryFrom<Vec<u8>> for ShortEnvelope {
    type Error = ShapeError;

    fn try_from(bytes: Vec<u8>) -> Result<Self, ShapeError> {
        let preset = &Preset::MAINNET;
        let root = SHORT_ENVELOPE.root(preset, &bytes)?;
        let payload = SHORT_ENVELOPE.part(preset, &bytes, "payload")?;
        let slot = Slot::new(payload.part(preset, "slot_number")?.number()?);
        Ok(Self { bytes, slot, root })
    }
}

impl From<ShortEnvelope> for Vec<u8> {
    fn from(envelope: ShortEnvelope) -> Self {
        envelope.bytes
    }
}
