//! The EIP-3076 interchange file, which moves signing history between validator clients.
//!
//! Source: EIP-3076, interchange format version 5. Fields it does not name are ignored.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Write};

use hearth_files::decode;
use hearth_types::{Epoch, Root, SigningRoot, Slot, UnsignedAttestation, ValidatorPubkey};
use serde::de::{Deserializer, Error as _};
use serde::{Deserialize, Serialize};

use crate::{EpochStart, InterchangeError};

/// Size limit of a file: 512 MiB, the complete history of a thousand validators over two weeks. The
/// minimal form is never that large.
pub const MAX_JSON_BYTES: u64 = 512 << 20;

/// Level of detail of a history.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Form {
    /// Every message.
    Complete,
    /// Only the newest epochs and slot of each validator. This is safe, but no message can be
    /// signed again.
    Minimal,
}

/// Interchange file.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Interchange {
    /// Format and chain.
    pub metadata: Metadata,
    /// Histories. One validator may have several.
    pub data: Vec<SigningHistory>,
    /// Validators that were stopped because of a doppelganger. EIP-3076 has no field for them, so
    /// they're only carried over from one Hearth database to another, and never in a file.
    #[serde(skip)]
    pub(crate) stopped: BTreeSet<ValidatorPubkey>,
    /// How many validators had been slashed when the operator last resumed signing. Like `stopped`,
    /// this is never written to a file.
    #[serde(skip)]
    pub(crate) slashed: u64,
}

/// The header of an interchange file.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Metadata {
    /// The format version. Only [`Interchange::VERSION`] can be imported.
    pub interchange_format_version: String,
    /// Identifies the chain.
    pub genesis_validators_root: Root,
}

/// Signing history of one validator.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct SigningHistory {
    /// The validator: for a cluster, its group public key.
    pub pubkey: ValidatorPubkey,
    /// Blocks, in any order.
    #[serde(deserialize_with = "signed_blocks")]
    pub signed_blocks: Vec<SignedBlock>,
    /// Attestations, in any order.
    #[serde(deserialize_with = "signed_attestations")]
    pub signed_attestations: Vec<SignedAttestation>,
}

/// Signed block.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct SignedBlock {
    /// Slot of the block.
    pub slot: Slot,
    /// Signing root, if the writer of the file knew it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signing_root: Option<SigningRoot>,
}

/// Signed attestation.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct SignedAttestation {
    /// Source epoch.
    pub source_epoch: Epoch,
    /// Target epoch.
    pub target_epoch: Epoch,
    /// Signing root, if the writer of the file knew it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signing_root: Option<SigningRoot>,
}

impl From<UnsignedAttestation> for SignedAttestation {
    fn from(vote: UnsignedAttestation) -> Self {
        Self { source_epoch: vote.source, target_epoch: vote.target, signing_root: Some(vote.root) }
    }
}

/// Deserializes a list of blocks, skipping empty entries. Teku writes `{}` in the list of a
/// validator that hasn't signed an attestation, and the same is tolerated for blocks.
fn signed_blocks<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<SignedBlock>, D::Error> {
    #[derive(Deserialize)]
    struct Entry {
        slot: Option<Slot>,
        signing_root: Option<SigningRoot>,
    }

    let mut blocks = Vec::new();
    for Entry { slot, signing_root } in Vec::<Entry>::deserialize(from)? {
        match (slot, signing_root) {
            (Some(slot), _) => blocks.push(SignedBlock { slot, signing_root }),
            (None, None) => {}
            (None, Some(_)) => return Err(D::Error::missing_field("slot")),
        }
    }
    Ok(blocks)
}

/// Deserializes a list of attestations, skipping empty entries like [`signed_blocks`]. An entry
/// with only one of the two epochs is an error, because skipping it could hide a signed message.
fn signed_attestations<'de, D: Deserializer<'de>>(
    from: D,
) -> Result<Vec<SignedAttestation>, D::Error> {
    #[derive(Deserialize)]
    struct Entry {
        source_epoch: Option<Epoch>,
        target_epoch: Option<Epoch>,
        signing_root: Option<SigningRoot>,
    }

    let mut attestations = Vec::new();
    for Entry { source_epoch, target_epoch, signing_root } in Vec::<Entry>::deserialize(from)? {
        match (source_epoch, target_epoch) {
            (Some(source_epoch), Some(target_epoch)) => {
                attestations.push(SignedAttestation { source_epoch, target_epoch, signing_root });
            }
            (None, None) if signing_root.is_none() => {}
            (None, _) => return Err(D::Error::missing_field("source_epoch")),
            (Some(_), None) => return Err(D::Error::missing_field("target_epoch")),
        }
    }
    Ok(attestations)
}

impl Interchange {
    /// The only version of the format.
    pub const VERSION: &str = "5";

    /// Creates an interchange file for this chain.
    pub fn new(genesis_validators_root: Root, data: Vec<SigningHistory>) -> Self {
        let interchange_format_version = Self::VERSION.to_owned();
        let metadata = Metadata { interchange_format_version, genesis_validators_root };
        Self { metadata, data, stopped: BTreeSet::new(), slashed: 0 }
    }

    /// Reads a file, up to [`MAX_JSON_BYTES`], and detects its text encoding.
    ///
    /// Errors: [`InterchangeError`]. A number above 2^64 - 1, a key of the wrong length or a
    /// repeated field makes the whole file malformed.
    pub fn read(file: impl Read) -> Result<Self, InterchangeError> {
        read_up_to(MAX_JSON_BYTES, file)
    }

    /// Writes the file, without line breaks.
    pub fn write(&self, file: impl Write) -> io::Result<()> {
        Ok(serde_json::to_writer(file, self)?)
    }

    /// Returns the smallest file with the same protection. Each validator has one block and one
    /// attestation without roots, with the greatest numbers that occur.
    ///
    /// Source: EIP-3076, advice for minimal databases.
    #[must_use]
    pub fn to_minimal(&self) -> Self {
        let data = self
            .highest_signed()
            .into_iter()
            .map(|(pubkey, highest)| highest.to_history(pubkey))
            .collect();
        Self {
            metadata: self.metadata.clone(),
            data,
            stopped: self.stopped.clone(),
            slashed: self.slashed,
        }
    }

    /// Returns the validators whose history claims messages at or after `limit`.
    ///
    /// A real history ends around the current epoch. After an import, a validator can't sign until
    /// the claimed epoch has passed, so ask the operator before importing these.
    pub fn validators_beyond(&self, limit: EpochStart) -> Vec<ValidatorPubkey> {
        let mut validators = Vec::new();
        for (validator, highest) in self.highest_signed() {
            let has_late_attestation = highest
                .attestation
                .is_some_and(|(source, target)| source.max(target) >= limit.epoch());
            let has_late_block = highest.slot.is_some_and(|slot| slot >= limit.slot());
            if has_late_attestation || has_late_block {
                validators.push(validator);
            }
        }
        validators
    }

    /// Returns each validator's highest source, target and slot, across all of its histories.
    pub(crate) fn highest_signed(&self) -> BTreeMap<ValidatorPubkey, HighestSigned> {
        let mut by_validator = BTreeMap::<ValidatorPubkey, HighestSigned>::new();
        for history in &self.data {
            let highest = by_validator.entry(history.pubkey).or_default();
            for SignedAttestation { source_epoch, target_epoch, .. } in &history.signed_attestations
            {
                let (source, target) = highest.attestation.unwrap_or_default();
                highest.attestation = Some((source.max(*source_epoch), target.max(*target_epoch)));
            }

            let last = history.signed_blocks.iter().map(|block| block.slot).max();
            highest.slot = highest.slot.max(last);
        }
        by_validator
    }
}

/// Greatest source, target and slot that a validator signed.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct HighestSigned {
    /// The highest source and the highest target, which may come from different attestations.
    pub(crate) attestation: Option<(Epoch, Epoch)>,
    pub(crate) slot: Option<Slot>,
}

impl HighestSigned {
    /// Returns a history with at most one block and one attestation, both without a root.
    pub(crate) fn to_history(self, pubkey: ValidatorPubkey) -> SigningHistory {
        let block = self.slot.map(|slot| SignedBlock { slot, signing_root: None });
        let attestation = self.attestation.map(|(source_epoch, target_epoch)| SignedAttestation {
            source_epoch,
            target_epoch,
            signing_root: None,
        });

        SigningHistory {
            pubkey,
            signed_blocks: Vec::from_iter(block),
            signed_attestations: Vec::from_iter(attestation),
        }
    }
}

fn read_up_to(limit_bytes: u64, file: impl Read) -> Result<Interchange, InterchangeError> {
    let mut json = Vec::new();
    // Read one extra byte, to tell a file that is too large from one that just fits.
    file.take(limit_bytes + 1).read_to_end(&mut json)?;
    if json.len() as u64 > limit_bytes {
        return Err(InterchangeError::TooLarge { limit_bytes });
    }
    serde_json::from_str(&decode(&json)?).map_err(InterchangeError::Malformed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_entry_is_skipped_and_half_an_entry_is_an_error() {
        let read = |blocks: &str, attestations: &str| {
            let root = Root::new([7; 32]);
            let json = format!(
                "{{\"metadata\":{{\"interchange_format_version\":\"5\",\"genesis_validators_root\":\"{root}\"}},\"data\":[{{\"pubkey\":\"{}\",\
                 \"signed_blocks\":[{blocks}],\"signed_attestations\":[{attestations}]}}]}}",
                ValidatorPubkey::new([1; 48]),
            );
            let interchange =
                read_up_to(1 << 20, json.as_bytes()).map_err(|error| error.to_string())?;
            let history = interchange.data.into_iter().next().unwrap();
            Ok::<_, String>((history.signed_blocks.len(), history.signed_attestations.len()))
        };
        let whole = "{\"source_epoch\":\"1\",\"target_epoch\":\"2\"}";
        assert_eq!(read("{\"slot\":\"350\"}", "{}"), Ok((1, 0)));
        assert_eq!(read("{}", &format!("{{}},{whole}")), Ok((0, 1)));
        assert_eq!(
            read("{\"slot\":null}", "{\"source_epoch\":null,\"target_epoch\":null}"),
            Ok((0, 0))
        );
        for (blocks, attestations, missing) in [
            ("", "{\"source_epoch\":\"1\"}", "target_epoch"),
            ("", "{\"target_epoch\":\"1\"}", "source_epoch"),
            (
                "{\"signing_root\":\"0x0101010101010101010101010101010101010101010101010101010101010101\"}",
                "",
                "slot",
            ),
        ] {
            let refused = read(blocks, attestations).unwrap_err();
            assert!(refused.contains(missing), "{refused}");
        }
    }

    #[test]
    fn file_above_the_limit_is_rejected_before_parsing() {
        let mut json = Vec::new();
        Interchange::new(Root::new([0; 32]), vec![]).write(&mut json).unwrap();
        assert!(read_up_to(json.len() as u64, json.as_slice()).is_ok());
        let refused = read_up_to(json.len() as u64 - 1, json.as_slice());
        assert!(matches!(refused, Err(InterchangeError::TooLarge { .. })));
        let endless = read_up_to(1_000, std::io::repeat(b'['));
        assert!(matches!(endless, Err(InterchangeError::TooLarge { limit_bytes: 1_000 })));
    }
}
