//! Versioned envelopes, which wrap an encoded object together with the fork that it belongs to.
//!
//! Source: obol-duties.md 3.2, 3.3; obol-gloas.md 2.3.

use std::sync::Arc;

use hearth_types::{BlockForm, ChainSpec, ForkName, Proposal, ShapeError, SignatureBytes};

use super::payload::Malformed;

/// Length of the usual header, as used for aggregates: the fork number and the offset of the value.
const VERSIONED_BYTES: u32 = 8 + 4;
/// Length of the header for blocks and payload statuses, which also has a byte for a flag.
const FLAGGED_BYTES: u32 = 8 + 1 + 4;

/// Fork with this number, if this version supports its objects.
pub(super) fn fork_of(version: u64) -> Result<ForkName, Malformed> {
    ForkName::ALL
        .into_iter()
        .find(|fork| *fork >= ForkName::Electra && fork.number() == version)
        .ok_or(Malformed::Rule("the fork of the envelope is not supported"))
}

/// Like [`fork_of`], for objects that only exist from Gloas on.
pub(super) fn gloas_fork_of(version: u64) -> Result<ForkName, Malformed> {
    let fork = fork_of(version)?;
    if fork < ForkName::Gloas {
        return Err(Malformed::Rule("the fork of the envelope has no such object"));
    }
    Ok(fork)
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

/// Encodes a value with its fork and a flag.
pub(super) fn flagged(fork: ForkName, flag: u8, value: &[u8]) -> Vec<u8> {
    [&fork.number().to_le_bytes()[..], &[flag], &FLAGGED_BYTES.to_le_bytes(), value].concat()
}

/// Decodes the fork number, the flag and the value. Returns `None` for any other envelope.
pub(super) fn split_flagged(bytes: &[u8]) -> Option<(u64, u8, &[u8])> {
    let (version, rest) = bytes.split_first_chunk()?;
    let (flag, rest) = rest.split_first()?;
    let value = rest.strip_prefix(&FLAGGED_BYTES.to_le_bytes())?;
    Some((u64::from_le_bytes(*version), *flag, value))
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
        flagged(self.fork, form_number(self.form), self.value)
    }

    pub(super) fn decode(bytes: &'a [u8]) -> Result<Self, Malformed> {
        let malformed = Malformed::Ssz("block envelope");
        let (version, flag, value) = split_flagged(bytes).ok_or(malformed)?;
        let forms = [BlockForm::Full, BlockForm::Blinded, BlockForm::Short];
        let form = forms.into_iter().find(|form| form_number(*form) == flag).ok_or(malformed)?;
        Ok(Self { fork: fork_of(version)?, form, value })
    }

    pub(super) fn read(&self, spec: &ChainSpec) -> Result<Proposal, Malformed> {
        if is_whole_gloas_block(self.fork, self.form) {
            return Err(Malformed::Rule("a value may not contain a block's payload"));
        }
        Proposal::read_form(spec, self.fork, self.form, Arc::from(self.value)).map_err(to_malformed)
    }

    pub(super) fn read_signed(
        &self,
        spec: &ChainSpec,
    ) -> Result<(Proposal, SignatureBytes), Malformed> {
        if !is_whole_gloas_block(self.fork, self.form) {
            return Proposal::read_signed_form(spec, self.fork, self.form, self.value)
                .map_err(to_malformed);
        }

        // Charon uses the flag of a whole block for the block alone.
        let (block, signature) =
            Proposal::read_signed_form(spec, self.fork, BlockForm::Blinded, self.value)
                .map_err(to_malformed)?;
        Ok((block.detach(), signature))
    }
}

/// Whether a block is sent in Charon's forms for Gloas. A whole one is too, because no value or
/// partial signature of a block has room for its contents.
pub(super) fn has_charon_form(block: &Proposal) -> bool {
    block.detached.is_some() || is_whole_gloas_block(block.fork, block.form())
}

/// Encodes a block with its partial signature.
pub(super) fn encode_signed_block(block: &Proposal, signature: &SignatureBytes) -> Vec<u8> {
    let fork = block.fork;
    if has_charon_form(block) {
        ProposalEnvelope {
            fork,
            form: BlockForm::Full,
            value: &block.published(&(*signature).into()),
        }
        .encode()
    } else {
        ProposalEnvelope { fork, form: block.form(), value: &block.signed(signature) }.encode()
    }
}

fn is_whole_gloas_block(fork: ForkName, form: BlockForm) -> bool {
    fork >= ForkName::Gloas && form == BlockForm::Full
}

/// In Obol's protocol, this byte is the blinded flag. Only Hearth knows the short form.
const fn form_number(form: BlockForm) -> u8 {
    match form {
        BlockForm::Full => 0,
        BlockForm::Blinded => 1,
        BlockForm::Short => 2,
    }
}

pub(super) fn to_malformed(ShapeError { what }: ShapeError) -> Malformed {
    Malformed::Ssz(what)
}
