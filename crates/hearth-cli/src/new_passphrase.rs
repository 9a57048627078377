//! Has the user choose a passphrase for a new backup, with the same check as in the app.

use anyhow::ensure;
use hearth_api::secret::Secret;
use hearth_files::passphrase::{MIN_PASSPHRASE_CHARS, Weakness, weakness};

use crate::output;

/// Returns a new passphrase. `noun` is what the command calls it, and `read` gets it from the file
/// or else prompts with the given question.
///
/// A guessable passphrase from a file only causes a warning, so that scripts keep working.
pub(crate) fn choose(
    noun: &str,
    is_from_file: bool,
    mut read: impl FnMut(&str) -> anyhow::Result<Secret>,
) -> anyhow::Result<Secret> {
    let question = format!("Choose a {noun} (at least {MIN_PASSPHRASE_CHARS} characters)");
    if is_from_file {
        let passphrase = read(&question)?;
        // One that's too short is refused when the backup is written.
        let is_long_enough = passphrase.reveal().trim().chars().count() >= MIN_PASSPHRASE_CHARS;
        if is_long_enough && weakness(passphrase.reveal()).is_some() {
            output::warnings(&[format!(
                "This {noun} is too easy to guess, so anyone who gets the backup could open it. \
                 Replace the backup with one whose {noun} has four or five random words."
            )]);
        }
        return Ok(passphrase);
    }

    output::stderr_line(format!("If you run several seats, give each one its own {noun}."));

    // Ask again after a mistake. Otherwise the user may type their next attempt into the shell.
    loop {
        let passphrase = read(&question)?;
        ensure!(!passphrase.reveal().is_empty(), "no {noun} was entered, so nothing was written");

        output::stderr_line(match weakness(passphrase.reveal()) {
            Some(Weakness::TooShort) => "That's too short. Try four or five random words.",
            Some(Weakness::Guessable) => {
                "That's too easy to guess. Avoid repeats and runs like 1234."
            }
            None if read(&format!("Repeat the {noun}"))? == passphrase => return Ok(passphrase),
            None => "The two entries don't match. Try again.",
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = "amber bridge candle";

    fn chosen(is_from_file: bool, entries: &[&str]) -> Option<String> {
        let mut entries = entries.iter();
        let chosen = choose("passphrase", is_from_file, |_| Ok((*entries.next().unwrap()).into()));
        assert_eq!(entries.next(), None);
        chosen.ok().map(|passphrase| passphrase.reveal().to_owned())
    }

    #[test]
    fn prompt_asks_again_until_a_good_passphrase_is_repeated() {
        let entries = ["short", "123456789012", GOOD, "amber bridge handle", GOOD, GOOD];
        assert_eq!(chosen(false, &entries).as_deref(), Some(GOOD));
        assert_eq!(chosen(false, &["short", ""]), None);
    }

    #[test]
    fn guessable_passphrase_from_a_file_is_used() {
        assert_eq!(chosen(true, &["123456789012"]).as_deref(), Some("123456789012"));
    }
}
