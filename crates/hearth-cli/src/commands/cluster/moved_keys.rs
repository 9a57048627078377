//! The steps that are needed whenever existing validator keys are split into key shares: the owner
//! chooses the validators, and removes their keys from the old validator client.

use std::collections::BTreeSet;
use std::io::IsTerminal as _;
use std::path::Path;

use anyhow::{Context as _, ensure};
use hearth_api::split::{KeysToRemove, RemainingKeys, SplitValidator};
use hearth_cluster::remaining_keys;
use hearth_types::typed::items;
use hearth_types::{ValidatorIndex, ValidatorPubkey};

use crate::output;
use crate::output::plain;
use crate::prompt::{answer, ask_to_confirm};

/// What the user has to type to confirm that they've removed the keys.
const PHRASE: &str = "keys removed";
/// What the user has to type if Hearth still finds the keys after that.
const OVERRIDE_PHRASE: &str = "continue anyway";

/// The validators that the owner has chosen with `--split-validators`.
pub(crate) struct Choice {
    /// Their public keys in the owner's order, without duplicates. This is only empty if the option
    /// wasn't given, which selects all keys.
    pub(crate) validators: Vec<ValidatorPubkey>,
    /// The validators that `look_up` has returned, whose indexes can be shown to the owner.
    indexed: Vec<SplitValidator>,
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
        Ok(Self { validators, indexed })
    }

    /// Explains how to remove the `opened` keys from the old validator client. If the owner has
    /// chosen specific validators and is at a terminal, they have to confirm the removal.
    ///
    /// Splitting a whole directory never asks, because scripts that run in a terminal rely on that.
    pub(crate) fn removal_step(
        self,
        folder: &Path,
        opened: &[ValidatorPubkey],
    ) -> anyhow::Result<()> {
        let keys = KeysToRemove { folder: folder.display().to_string(), validators: self.indexed };
        output::stderr_line(removal_text(opened, Some(&keys)));
        output::stderr_line(
            "4. Stop it, and leave it stopped. If it runs other validators, you can start it again for those \
             after this command has finished.",
        );
        if self.validators.is_empty() {
            output::stderr_line(
                "\nEvery key in the directory will be split. To choose specific ones, add \
                 --split-validators.\n",
            );
            return Ok(());
        }

        output::stderr_line("\nAll other validators stay with your old validator client.\n");
        ensure!(
            !std::io::stdin().is_terminal() || confirms_removal(Some(folder), opened),
            "no keys were split. Remove the keys, and run the command again"
        );
        Ok(())
    }
}

/// Has the owner confirm the removal, and looks for the keys before and after that. `folder` is where
/// the keystores were opened.
pub(crate) fn confirms_removal(folder: Option<&Path>, validators: &[ValidatorPubkey]) -> bool {
    let home = std::env::home_dir();
    let look = || match folder {
        Some(folder) => remaining_keys(folder, validators, home.as_deref()),
        None => RemainingKeys {
            files: Vec::new(),
            unchecked: vec!["the node didn't say where the keystores came from".to_owned()],
        },
    };
    let confirm = || ask_to_confirm(&format!("Type \"{PHRASE}\" to continue:"), PHRASE);
    let question = format!("Press Enter to check again, or type \"{OVERRIDE_PHRASE}\":");
    removal_dialog(look, output::stderr_line, confirm, || answer(&question))
}

/// Scripts only give one answer, so there's no second question unless a key is actually found.
/// `confirm` only succeeds at a terminal.
fn removal_dialog(
    mut look: impl FnMut() -> RemainingKeys,
    mut warn: impl FnMut(String),
    confirm: impl FnOnce() -> bool,
    mut ask_again: impl FnMut() -> Option<String>,
) -> bool {
    let mut finds_keys = || {
        let remaining = look();
        if let Some(warning) = remaining_warning(&remaining) {
            warn(warning);
        }
        !remaining.files.is_empty()
    };

    finds_keys();
    if !confirm() {
        return false;
    }
    while finds_keys() {
        let Some(typed) = ask_again() else { return false };
        if typed.trim().eq_ignore_ascii_case(OVERRIDE_PHRASE) {
            break;
        }
    }
    true
}

/// Returns `None` if the search found no key, and could look everywhere.
fn remaining_warning(RemainingKeys { files, unchecked }: &RemainingKeys) -> Option<String> {
    let mut lines = Vec::new();
    for (title, entries) in [
        ("Warning: the keys are still there:", files),
        ("Warning: Hearth can't tell whether the keys are gone:", unchecked),
    ] {
        if !entries.is_empty() {
            lines.push(format!("\n{title}"));
            lines.extend(entries.iter().map(|entry| format!("  {}", plain(entry))));
        }
    }
    if lines.is_empty() {
        return None;
    }

    lines.push(
        "\nA copy that no client reads can stay. Only continue if you've checked that no validator \
         client can load these keys, or the validators can be slashed."
            .to_owned(),
    );
    Some(lines.join("\n"))
}

/// Lists the keys to remove, and steps 1 to 3 of the removal. The caller adds step 4.
pub(crate) fn removal_text(validators: &[ValidatorPubkey], keys: Option<&KeysToRemove>) -> String {
    let mut lines = vec![
        "\nRemove these keys from your old validator client now.".to_owned(),
        "If it signs alongside the cluster, the validators will be slashed, which means a penalty and a \
         forced exit.\n"
            .to_owned(),
    ];
    for pubkey in validators {
        let known = keys.and_then(|keys| keys.validators.iter().find(|it| it.pubkey == *pubkey));
        let index = known.map(|it| format!(" {}", it.index)).unwrap_or_default();
        lines.push(format!("  validator{index}  {pubkey}"));
    }
    lines.extend(keys.map(|keys| format!("  keystores from {}", plain(&keys.folder))));
    lines.push(
        "\n1. Keep a copy of the keystores somewhere that no client reads.\n   \
         Don't delete the client's signing history (its slashing protection database, such as \
         slashing_protection.sqlite), because Hearth needs it next.\n\
         2. Delete these validators in the client itself, because it may have its own copy of the keys.\n   \
         Also delete its key cache: validator_key_cache*.json (Lighthouse, Grandine) or \
         local_keystores.cache (Lodestar).\n\
         3. Restart it, and check that it no longer lists them."
            .to_owned(),
    );
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removal_names_the_indexes_the_folder_and_slashing() {
        let [known, unknown] = [1, 2].map(|byte| ValidatorPubkey::new([byte; 48]));
        let validators = vec![SplitValidator { pubkey: known, index: ValidatorIndex::new(77) }];
        let shown = removal_text(
            &[known, unknown],
            Some(&KeysToRemove { folder: "/old/keys".into(), validators }),
        );
        for part in [
            "validator 77",
            &unknown.to_string(),
            "/old/keys",
            "will be slashed",
            "validator_key_cache",
        ] {
            assert!(shown.contains(part), "{part}: {shown}");
        }
    }

    #[test]
    fn remaining_key_and_unchecked_folder_both_warn() {
        let some = || vec!["/old/keys".to_owned()];
        assert_eq!(remaining_warning(&RemainingKeys::default()), None);
        for (files, unchecked, expected) in [
            (some(), Vec::new(), "the keys are still there:\n  /old/keys"),
            (Vec::new(), some(), "can't tell whether the keys are gone:\n  /old/keys"),
        ] {
            let shown = remaining_warning(&RemainingKeys { files, unchecked }).unwrap();
            assert!(shown.contains(expected) && shown.contains("slashed"), "{shown}");
        }
    }

    #[test]
    fn warning_comes_before_the_prompt_and_only_a_found_key_asks_again() {
        let some = || vec!["/old/keys".to_owned()];
        let found = || RemainingKeys { files: some(), unchecked: Vec::new() };
        let unknown = || RemainingKeys { files: Vec::new(), unchecked: some() };
        let gone = RemainingKeys::default;
        for (looks, typed, expected, continues) in [
            (vec![gone(), gone()], None, "prompt", true),
            (vec![found(), gone()], None, "warning prompt", true),
            (vec![unknown(), unknown()], None, "warning prompt warning", true),
            (vec![found(), found()], None, "warning prompt warning again", false),
            (vec![found(), found(), gone()], Some("\n"), "warning prompt warning again", true),
            (vec![gone(), found()], Some("continue anyway\n"), "prompt warning again", true),
        ] {
            let shown = std::cell::RefCell::new(Vec::new());
            let show = |what: &'static str| shown.borrow_mut().push(what);
            let mut looks = looks.into_iter();
            let confirm = || {
                show("prompt");
                true
            };
            let ask_again = || {
                show("again");
                typed.map(str::to_owned)
            };
            let result =
                removal_dialog(|| looks.next().unwrap(), |_| show("warning"), confirm, ask_again);
            assert_eq!((shown.borrow().join(" ").as_str(), result), (expected, continues));
        }
    }

    #[test]
    fn name_that_means_no_validator_never_chooses_the_whole_folder() {
        for typed in ["", " , ", "7", "0x12", "Sam"] {
            assert!(Choice::read(&[typed.to_owned()], |_| Ok(Vec::new())).is_err(), "{typed:?}");
        }
    }
}
