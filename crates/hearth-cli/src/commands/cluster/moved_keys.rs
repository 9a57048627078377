//! Parses the owner's choice of the existing validators whose keys are split into key shares.

use std::collections::BTreeSet;

use anyhow::{Context as _, ensure};
use hearth_api::split::SplitValidator;
use hearth_types::typed::items;
use hearth_types::{ValidatorIndex, ValidatorPubkey};

/// The validators that the owner has chosen with `--split-validators`.
pub(crate) struct Choice {
    /// Their public keys in the owner's order, without duplicates. This is only empty if the option
    /// wasn't given, which selects all keys.
    pub(crate) validators: Vec<ValidatorPubkey>,
}

impl Choice {
    /// Parses validator indexes and public keys. `look_up` resolves the indexes, and is only called
    /// if there are any.
    pub(crate) fn read(
        typed: &[String],
        look_up: impl FnOnce(&[ValidatorIndex]) -> anyhow::Result<Vec<SplitValidator>>,
    ) -> anyhow::Result<Self> {
        let names = items(typed);
        // If a script passes an empty variable, that must not select all keys.
        ensure!(
            typed.is_empty() || !names.is_empty(),
            "--split-validators is empty. Specify at least one validator"
        );

        let index_in = |name: &String| name.parse().ok().map(ValidatorIndex::new);
        let indexes = BTreeSet::from_iter(names.iter().filter_map(index_in));
        let indexed =
            if indexes.is_empty() { Vec::new() } else { look_up(&Vec::from_iter(indexes))? };

        let mut validators = Vec::new();
        for name in &names {
            let by_index =
                indexed.iter().find(|it| Some(it.index) == index_in(name)).map(|it| it.pubkey);
            let by_key =
                || format!("0x{}", name.to_ascii_lowercase().trim_start_matches("0x")).parse().ok();
            let unknown = || {
                format!(
                    "{name} doesn't match any validator that can be split. Check --split-validators"
                )
            };
            let pubkey = by_index.or_else(by_key).with_context(unknown)?;
            if !validators.contains(&pubkey) {
                validators.push(pubkey);
            }
        }
        Ok(Self { validators })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_that_means_no_validator_never_chooses_the_whole_folder() {
        for typed in ["", " , ", "7", "0x12", "Sam"] {
            assert!(Choice::read(&[typed.to_owned()], |_| Ok(Vec::new())).is_err(), "{typed:?}");
        }
    }
}
