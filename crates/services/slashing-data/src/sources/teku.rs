//! Slashing protection of Teku: a folder with one flat YAML file for each validator.
//!
//! Source: Teku's manual, "Validator slashing protection file".

use std::path::Path;
use std::str::FromStr;

use hearth_files::yaml::{self, Entry};
use hearth_text::text;
use hearth_types::{Epoch, Slot, ValidatorPubkey};

use super::Watermarks;
use crate::error::SlashingDataError;

/// Size limit of a file. It has five lines.
const MAX_FILE_BYTES: u64 = 4 << 10;

/// Reads the entries of those validators that have a file.
pub(super) fn read(
    folder: &Path,
    validators: &[ValidatorPubkey],
) -> Result<Vec<Watermarks>, SlashingDataError> {
    let mut entries = Vec::new();
    for &validator in validators {
        let path = folder.join(format!("{}.yml", hex::encode(validator.as_bytes())));
        if path.try_exists().is_ok_and(|exists| !exists) {
            continue;
        }
        let text =
            hearth_files::read_text(&path, MAX_FILE_BYTES).map_err(|error| error.to_string());
        let entry = text.and_then(|text| parse(validator, &text));
        entries.push(entry.map_err(|reason| SlashingDataError::Database { path, reason })?);
    }
    Ok(entries)
}

fn parse(validator: ValidatorPubkey, text: &str) -> Result<Watermarks, String> {
    let documents = yaml::entries(text).map_err(|error| error.to_string())?;
    let Some(file) = documents.first() else { return Err(text!("oldHistory.incomplete")) };

    let source = field(file, "lastSignedAttestationSourceEpoch")?.map(Epoch::new);
    let target = field(file, "lastSignedAttestationTargetEpoch")?.map(Epoch::new);
    let block = field(file, "lastSignedBlockSlot")?.map(Slot::new);
    // Teku writes slot 0 for a validator without a block, so a missing slot means an incomplete
    // file.
    if block.is_none() || source.is_some() != target.is_some() {
        return Err(text!("oldHistory.incomplete"));
    }
    Ok(Watermarks {
        validator,
        chain: field(file, "genesisValidatorsRoot")?,
        vote: source.zip(target),
        block,
    })
}

/// Parses the value of `name`. Returns `None` if it's missing or `null`.
fn field<T: FromStr>(file: &Entry, name: &str) -> Result<Option<T>, String> {
    let value = file.get(name).and_then(|values| values.first());
    value.map(|value| value.parse().map_err(|_| text!("oldHistory.invalid", name))).transpose()
}
