//! Versioned envelopes, which wrap an encoded object together with the fork that it belongs to.
//!
//! Source: obol-duties.md 3.2, 3.3.

use std::sync::Arc;

use hearth_types::{BlockForm, ChainSpec, ForkName, Proposal, ShapeError, SignatureBytes};

use super::payload::Malformed;

/// Length of the usual header, as used for aggregates: the fork number and the offset of the value.
const VERSIONED_BYTES: u32 = 8 + 4;
/// Length of the header for block proposals, which also has a byte for the block's form.
const PROPOSAL_BYTES: u32 = 8 + 1 + 4;

/// Fork with this number, if this version supports its objects.
pub(super) fn fork_of(version: u64) -> Result<ForkName, Malformed> {
    ForkName::ALL
        .into_iter()
        .find(|fork| *fork >= ForkName::Electra && fork.number() == version)
        .ok_or(Malformed::Rule("the fork of the envelope is not supported"))
}

/// Encodes a value with its fork.
pub(super) fn versioned(fork: ForkName, value: &[u8]) -> Vec<u8> {
    [&fork.number().to_le_bytes()[..], &VERSIONED_BYTES.to_le_bytes(), value].concat()
}

/// Decodes the fork and the value.
pub(super) fn split_versioned(bytes: &[u8]) -> Result<(ForkName, &[u8]), Malformed> {
    let malformed = Malformed::Ssz("envelope");
    let (version, rest) = bytes.split_first_chunk().ok_or(malformed)?;
    let (offset, value) = rest.split_first_chunk().ok_or(malformed)?;
    if u32::from_le_bytes(*offset) != VERSIONED_BYTES {
        return Err(malformed);
    }
    Ok((fork_of(u64::from_le_bytes(*version))?, value))
}

/// Decodes an object whose envelope must name Gloas or a later fork. `what` names the object in errors.
pub(super) fn decode_gloas_envelope<T: ssz::Decode>(
    bytes: &[u8],
    what: &'static str,
) -> Result<T, Malformed> {
    match split_versioned(bytes)? {
        (fork, value) if fork >= ForkName::Gloas => {
            T::from_ssz_bytes(value).map_err(|_| Malformed::Ssz(what))
        }
        _ => Err(Malformed::Rule("the fork of the envelope has no such object")),
    }
}

/// Describes a block that couldn't be decoded by its length and first bytes, for the log.
///
/// Source: obol-gloas.md 3.
pub(super) fn describe_bytes(bytes: &[u8]) -> String {
    format!(
        "{} bytes that begin with 0x{}",
        bytes.len(),
        hex::encode(bytes.get(..96).unwrap_or(bytes))
    )
}

/// Block in its envelope, signed or unsigned.
#[derive(Clone, Copy, Debug)]
pub(super) struct ProposalEnvelope<'a> {
    pub(super) fork: ForkName,
    pub(super) form: BlockForm,
    pub(super) value: &'a [u8],
}

impl<'a> ProposalEnvelope<'a> {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(self.value.len() + PROPOSAL_BYTES as usize);
        out.extend_from_slice(&self.fork.number().to_le_bytes());
        out.push(form_number(self.form));
        out.extend_from_slice(&PROPOSAL_BYTES.to_le_bytes());
        out.extend_from_slice(self.value);
        out
    }

    pub(super) fn decode(bytes: &'a [u8]) -> Result<Self, Malformed> {
        let malformed = Malformed::Ssz("block envelope");
        let (version, rest) = bytes.split_first_chunk().ok_or(malformed)?;
        let (number, rest) = rest.split_first().ok_or(malformed)?;
        let forms = [BlockForm::Full, BlockForm::Blinded, BlockForm::Short];
        let form = forms.into_iter().find(|form| form_number(*form) == *number).ok_or(malformed)?;
        let (offset, value) = rest.split_first_chunk().ok_or(malformed)?;
        if u32::from_le_bytes(*offset) != PROPOSAL_BYTES {
            return Err(malformed);
        }
        Ok(Self { fork: fork_of(u64::from_le_bytes(*version))?, form, value })
    }

    pub(super) fn read(&self, spec: &ChainSpec) -> Result<Proposal, Malformed> {
        Proposal::read_form(spec, self.fork, self.form, Arc::from(self.value)).map_err(to_malformed)
    }

    pub(super) fn read_signed(
        &self,
        spec: &ChainSpec,
    ) -> Result<(Proposal, SignatureBytes), Malformed> {
        Proposal::read_signed_form(spec, self.fork, self.form, self.value).map_err(to_malformed)
    }
}

/// In Obol's protocol, this byte is the blinded flag. Only Hearth knows the short form.
const fn form_number(form: BlockForm) -> u8 {
    match form {
        BlockForm::Full => 0,
        BlockForm::Blinded => 1,
        BlockForm::Short => 2,
    }
}

fn to_malformed(ShapeError { what }: ShapeError) -> Malformed {
    Malformed::Ssz(what)
}
