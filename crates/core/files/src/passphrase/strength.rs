//! Checks a passphrase that the user has chosen. Existing passphrases are never checked.
//!
//! The app makes the same check while the user types, in `ui/src/screens/keys/passphrase.ts`. Both
//! take their limits from `strength.json`, and both are tested with its examples.

use serde::Deserialize;
use thiserror::Error;
use zeroize::Zeroizing;

use super::normalize;

/// The shortest passphrase that a new backup accepts.
pub const MIN_PASSPHRASE_CHARS: usize = 12;

const RULES: &str = include_str!("strength.json");

/// Why a new passphrase is too weak.
#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
pub enum Weakness {
    /// It has fewer than [`MIN_PASSPHRASE_CHARS`] characters.
    #[error(
        "the passphrase must be at least {MIN_PASSPHRASE_CHARS} characters long. Try four or five random words"
    )]
    TooShort,
    /// It consists mostly of repeats and of runs such as `1234`.
    #[error("the passphrase is too easy to guess. Try four or five random words")]
    Guessable,
}

#[derive(Default, Deserialize)]
struct Rules {
    min_unpredictable_characters: usize,
    /// Runs of characters that every password cracker tries first, forward and backward.
    common_runs: Vec<String>,
}

/// Refuses a weak passphrase for a new file. Whatever writes the file calls this, so that it applies
/// to every source. It's a rough measure, which only catches the weakest passphrases.
pub fn check_strength(passphrase: &str) -> Result<(), Weakness> {
    let passphrase = normalize(passphrase);
    if passphrase.chars().count() < MIN_PASSPHRASE_CHARS {
        return Err(Weakness::TooShort);
    }

    let rules: Rules = serde_json::from_str(RULES).unwrap_or_default();
    let lowercase = Zeroizing::new(passphrase.to_lowercase());
    // The full capacity up front, because growing would leave copies in freed memory.
    let mut characters = Zeroizing::new(Vec::with_capacity(lowercase.len()));
    characters.extend(lowercase.chars());

    let needed = rules.min_unpredictable_characters;
    let beginnings = (1..=characters.len()).filter_map(|length| characters.get(..length));
    let unpredictable = beginnings.filter(|typed| !ends_predictably(typed, &rules.common_runs));
    if unpredictable.take(needed).count() < needed { Err(Weakness::Guessable) } else { Ok(()) }
}

/// Whether the last character repeats earlier ones, or continues a common run.
fn ends_predictably(typed: &[char], common_runs: &[String]) -> bool {
    match *typed {
        [.., previous, last] if previous == last => true,
        [.., first, second, third] => {
            let ending = [first, second, third];
            let is_repeat = typed.windows(3).rev().skip(1).any(|earlier| earlier == ending);
            is_repeat || common_runs.iter().any(|run| is_part_of(run, ending))
        }
        _ => false,
    }
}

fn is_part_of(run: &str, [first, second, third]: [char; 3]) -> bool {
    let run = Vec::from_iter(run.chars());
    run.windows(3).any(|part| part == [first, second, third] || part == [third, second, first])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn examples_get_the_same_verdict_as_in_the_app() {
        let rules: serde_json::Value = serde_json::from_str(RULES).unwrap();
        assert_eq!(rules["min_characters"], MIN_PASSPHRASE_CHARS);

        for (group, expected) in [
            ("too_short", Some(Weakness::TooShort)),
            ("guessable", Some(Weakness::Guessable)),
            ("accepted", None),
        ] {
            for example in rules["examples"][group].as_array().unwrap() {
                assert_eq!(check_strength(example.as_str().unwrap()).err(), expected, "{example}");
            }
        }
    }
}
