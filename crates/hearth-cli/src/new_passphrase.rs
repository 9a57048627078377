//! Has the user choose a passphrase for a new backup, with the same check as in the app.

use anyhow::ensure;
use hearth_api::secret::Secret;
use hearth_files::passphrase::{MIN_PASSPHRASE_CHARS, Weakness, check_strength};

use crate::output;

/// Returns a new passphrase. `noun` is what the command calls it, and `read` gets it from the file
/// or else prompts with the given question.
///
/// A weak passphrase is refused where the file is written. The prompt only checks it to ask again.
pub(crate) fn choose(
    noun: &str,
    is_from_file: bool,
    mut read: impl FnMut(&str) -> anyhow::Result<Secret>,
) -> anyhow::Result<Secret> {
    let question = format!("Choose a {noun} (at least {MIN_PASSPHRASE_CHARS} characters)");
    if is_from_file {
        return read(&question);
    }

    // Ask again after a mistake. Otherwise the user may type their next attempt into the shell.
    loop {
        let passphrase = read(&question)?;
        ensure!(!passphrase.reveal().is_empty(), "no {noun} was entered, so nothing was written");

        output::stderr_line(match check_strength(passphrase.reveal()) {
            Err(Weakness::TooShort) => "That's too short. Try four or five random words.",
            Err(Weakness::Guessable) => {
                "That's too easy to guess. Avoid repeats and runs like 1234."
            }
            Ok(()) if read(&format!("Repeat the {noun}"))? == passphrase => return Ok(passphrase),
            Ok(()) => "The two entries don't match. Try again.",
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = "amber bridge candle";

    fn chosen(entries: &[&str]) -> Option<String> {
        let mut entries = entries.iter();
        let chosen = choose("passphrase", false, |_| Ok((*entries.next().unwrap()).into()));
        assert_eq!(entries.next(), None);
        chosen.ok().map(|passphrase| passphrase.reveal().to_owned())
    }

    #[test]
    fn prompt_asks_again_until_a_good_passphrase_is_repeated() {
        let entries = ["short", "123456789012", GOOD, "amber bridge handle", GOOD, GOOD];
        assert_eq!(chosen(&entries).as_deref(), Some(GOOD));
        assert_eq!(chosen(&["short", ""]), None);
    }
}
