//! Normalizes the passphrase of a backup, so that typed and saved words give the same key.
//!
//! Earlier versions of Hearth used the first line of a file unchanged, including any byte-order
//! mark, spaces and quotes. Their backups still open, because those forms are tried too.

mod strength;

use thiserror::Error;
use unicode_normalization::UnicodeNormalization;
use zeroize::Zeroizing;

pub use self::strength::{MIN_PASSPHRASE_CHARS, Weakness, check_strength};

/// Quotes that people and shells put around a value.
const QUOTES: [(char, char); 5] = [('"', '"'), ('\'', '\''), ('“', '”'), ('„', '“'), ('«', '»')];

/// Zero-width characters that editors and web pages add.
const INVISIBLE: [char; 3] = ['\u{feff}', '\u{200b}', '\u{2060}'];

/// Reason why the passphrase in a text is ambiguous.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum UnclearPassphrase {
    /// The first line ends with a colon, and more lines follow.
    #[error("the first line of the passphrase is a heading. Leave only the passphrase in the file")]
    Heading,
    /// The file is rich text, which is what TextEdit saves by default.
    #[error("the passphrase file is rich text (RTF). Save it as plain text")]
    RichText,
}

/// Extracts the passphrase for a new backup from a typed or saved text.
///
/// Whitespace between words becomes a single space. Whitespace and quotes around the text are
/// removed. Letters are composed (Unicode NFC), as keyboards type them.
///
/// Errors: [`UnclearPassphrase`].
pub fn normalize_for_backup(text: &str) -> Result<Zeroizing<String>, UnclearPassphrase> {
    // No parser reads a passphrase, so nothing else would notice the markup. It would become part
    // of the passphrase, and the words alone would never open the backup.
    if text.trim_start().starts_with("{\\rtf") {
        return Err(UnclearPassphrase::RichText);
    }
    if below_heading(text).is_some() {
        return Err(UnclearPassphrase::Heading);
    }
    Ok(normalize(text))
}

/// Lists the passphrases that a text may stand for, to try when opening a backup. The most likely
/// comes first, and there are no duplicates.
pub fn candidate_passphrases(text: &str) -> Vec<Zeroizing<String>> {
    let text = text.trim_start_matches('\u{feff}');
    let first_line = text.lines().next().unwrap_or_default();
    let first_line_with_bom = Zeroizing::new(format!("\u{feff}{first_line}"));

    let mut readings = vec![normalize(text)];
    readings.extend(below_heading(text).map(normalize));
    // The forms that earlier versions used.
    readings.extend([Zeroizing::new(first_line.to_owned()), first_line_with_bom]);

    let mut distinct: Vec<Zeroizing<String>> = Vec::with_capacity(readings.len());
    for reading in readings {
        if !distinct.contains(&reading) {
            distinct.push(reading);
        }
    }
    distinct
}

/// If the first line ends with a colon, as in `My passphrase:`, returns the text below it.
fn below_heading(text: &str) -> Option<&str> {
    let (first, rest) = text.trim().split_once('\n')?;
    let has_heading = first.trim_end().ends_with(':') && !rest.trim().is_empty();
    if has_heading { Some(rest) } else { None }
}

/// Removes invisible characters and surrounding quotes, collapses whitespace, and applies NFC.
fn normalize(text: &str) -> Zeroizing<String> {
    // Each string gets its full capacity up front. Growing would leave copies of the passphrase in
    // freed memory.
    let mut visible = Zeroizing::new(String::with_capacity(text.len()));
    visible.extend(text.chars().filter(|letter| !INVISIBLE.contains(letter)));

    let mut spaced = Zeroizing::new(String::with_capacity(visible.len()));
    for word in unquoted(visible.trim()).split_whitespace() {
        if !spaced.is_empty() {
            spaced.push(' ');
        }
        spaced.push_str(word);
    }

    let mut composed =
        Zeroizing::new(String::with_capacity(spaced.nfc().map(char::len_utf8).sum()));
    composed.extend(spaced.nfc());
    composed
}

/// Removes all pairs of matching quotes around `text`, unless nothing would be left.
pub fn unquoted(mut text: &str) -> &str {
    loop {
        let strip_quotes =
            |(open, close): (char, char)| text.strip_prefix(open)?.strip_suffix(close);
        match QUOTES.into_iter().find_map(strip_quotes).map(str::trim) {
            None | Some("") => return text,
            Some(inner) => text = inner,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WORDS: &str = "amber bridge candle meadow";

    #[test]
    fn typed_and_saved_words_give_the_same_passphrase() {
        for text in [
            WORDS,
            "amber bridge candle meadow\r\n",
            "\u{feff}amber bridge candle meadow\n",
            "\n  amber bridge\n\tcandle meadow  \n\n",
            "amber  bridge\u{a0}candle meadow",
            "\"amber bridge candle meadow\"",
            "“amber bridge candle meadow”\n",
            "' \"amber bridge candle meadow\" '",
            "amber\u{200b} bridge candle meadow",
        ] {
            assert_eq!(
                normalize_for_backup(text).as_deref().map(String::as_str),
                Ok(WORDS),
                "{text:?}"
            );
            assert_eq!(*candidate_passphrases(text)[0], WORDS, "{text:?}");
        }
        assert_eq!(
            normalize_for_backup("gru\u{308}n"),
            normalize_for_backup("gr\u{fc}n"),
            "letters may be composed or not"
        );
        assert_eq!(
            **normalize_for_backup("it's \"fine\" here").as_ref().unwrap(),
            *"it's \"fine\" here"
        );
    }

    #[test]
    fn ambiguous_passphrase_is_rejected_before_encryption() {
        for heading in
            ["Passphrase of the backup:\namber bridge", "\r\nPassphrase: \r\n\r\namber\r\n"]
        {
            assert_eq!(
                normalize_for_backup(heading),
                Err(UnclearPassphrase::Heading),
                "{heading:?}"
            );
        }
        assert_eq!(
            normalize_for_backup("{\\rtf1\\ansi\n amber}"),
            Err(UnclearPassphrase::RichText)
        );
        assert!(normalize_for_backup("amber bridge:").is_ok(), "a single line is no heading");
    }

    #[test]
    fn backups_of_earlier_versions_still_open() {
        for (name, file, earlier) in [
            ("a file with a mark", "amber bridge\n", "\u{feff}amber bridge"),
            ("the first of two lines", "amber bridge\ncandle meadow\n", "amber bridge"),
            ("a heading", "Passphrase:\namber bridge\n", "Passphrase:"),
            ("blanks at the end", "amber bridge \n", "amber bridge "),
            ("quotes", "\"amber bridge\"", "\"amber bridge\""),
            ("letters that are not composed", "gru\u{308}n", "gru\u{308}n"),
        ] {
            assert!(
                candidate_passphrases(file).iter().any(|reading| **reading == earlier),
                "{name}"
            );
        }
        assert!(
            candidate_passphrases("Passphrase:\namber bridge\n")
                .iter()
                .any(|reading| **reading == "amber bridge")
        );
        assert_eq!(candidate_passphrases(WORDS).len(), 2, "a wrong passphrase costs two attempts");
    }
}
