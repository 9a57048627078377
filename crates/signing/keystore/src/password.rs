//! Keystore passwords, and their normalization.
//!
//! EIP-2335 defines how a password becomes bytes, but not every tool follows it, and editors add
//! characters to password files. So a password has several *forms*. Opening a keystore tries each
//! of them, while a new keystore always uses the standard one.

use hearth_files::{NotText, decode, passphrase::unquoted};
use rand::CryptoRng;
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::is_combining_mark;
use zeroize::Zeroizing;

/// Password in the form that EIP-2335 uses for the key derivation. Wiped on drop, never printed.
///
/// Form: NFKD, without the control characters C0 (U+0000–U+001F), DEL and C1 (U+0080–U+009F), in
/// UTF-8. A line break at the end of a password file therefore has no effect.
///
/// Source: EIP-2335, "Password requirements".
pub struct Password {
    /// Original text. It is kept because neither form below can restore the other: removed
    /// characters can change how letters are normalized.
    original: Zeroizing<String>,
    normalized: Zeroizing<String>,
    /// The form that keeps C1 control characters, if the password has any. Charon's library keeps
    /// them, although the EIP says to remove them.
    with_c1: Option<Zeroizing<String>>,
    /// Forms that other tools may have used for this password. They're only tried when opening a
    /// keystore.
    other_forms: Vec<Zeroizing<String>>,
}

impl Password {
    /// Takes a password as typed or as read from a file.
    pub fn new(text: &str) -> Self {
        let normalized = normalize(text, |c| c.is_control());
        let with_c1 = normalize(text, |c| c.is_ascii_control());
        let with_c1 = if *normalized == *with_c1 { None } else { Some(with_c1) };
        let other_forms = other_forms(text, &normalized);
        Self { original: Zeroizing::new(text.to_owned()), normalized, with_c1, other_forms }
    }

    /// Decodes the content of a password file, which may be UTF-8 or UTF-16.
    ///
    /// Errors: [`NotText`] if it contains no password.
    pub fn from_file_content(content: &[u8]) -> Result<Self, NotText> {
        let text = match (std::str::from_utf8(content), decode(content)) {
            // Plain UTF-8 is taken as it is. A byte order mark stays, because the tool that wrote
            // the keystore may have treated it as part of the password.
            (Ok(text), _) if !content.contains(&0) => text.into(),
            // Another encoding, such as UTF-16.
            (_, Ok(text)) if !text.is_empty() => text,
            (_, Ok(_)) => return Err(NotText::Zeros),
            // UTF-8 with zero bytes. They are control characters, which normalization removes.
            (Ok(text), Err(_)) => text.into(),
            (Err(_), Err(error)) => return Err(error),
        };

        // A decoded copy of the password must be wiped too.
        Ok(match text {
            std::borrow::Cow::Borrowed(text) => Self::new(text),
            std::borrow::Cow::Owned(text) => Self::new(&Zeroizing::new(text)),
        })
    }

    /// Generates a random password of 128 bits: 32 lower-case hex digits, like Obol's tools.
    pub fn generate(rng: &mut impl CryptoRng) -> Self {
        let mut bytes = Zeroizing::new([0; 16]);
        rng.fill_bytes(&mut *bytes);
        Self::from_random(&bytes)
    }

    pub(crate) fn from_random(bytes: &[u8; 16]) -> Self {
        Self::new(&Zeroizing::new(hex::encode(bytes)))
    }

    /// The original text, which opens whatever this password opens. Store it only where the user
    /// will find it.
    pub fn reveal(&self) -> &str {
        &self.original
    }

    /// Form from which a new keystore derives its key.
    pub(super) fn normalized(&self) -> &[u8] {
        self.normalized.as_bytes()
    }

    /// Whether every EIP-2335 reader derives the same key from it.
    pub(super) const fn is_portable(&self) -> bool {
        self.with_c1.is_none()
    }

    /// Forms from which an existing keystore may derive its key, most likely first.
    pub(super) fn forms(&self) -> impl Iterator<Item = &[u8]> {
        let others = self.with_c1.iter().chain(&self.other_forms);
        std::iter::once(&self.normalized).chain(others).map(|form| form.as_bytes())
    }
}

impl std::fmt::Debug for Password {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Password(..)")
    }
}

/// Returns the nonstandard forms that other tools may have used for this password. These drop the
/// whitespace and quotes that an editor or a shell added, or the diacritics that older versions of
/// ethdo, Prysm and SSV removed.
fn other_forms(text: &str, normalized: &str) -> Vec<Zeroizing<String>> {
    let trimmed = text.trim_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
    let strip_rules: [fn(char) -> bool; 2] =
        [char::is_control, |c| c.is_control() || is_combining_mark(c)];

    let mut forms: Vec<Zeroizing<String>> = Vec::new();
    for text in [trimmed, unquoted(trimmed)] {
        for should_strip in strip_rules {
            let form = normalize(text, |c| should_strip(*c));
            if !form.is_empty() && *form != normalized && !forms.contains(&form) {
                forms.push(form);
            }
        }
    }
    forms
}

/// Returns the NFKD form of `text`, without the characters that `should_strip` selects.
fn normalize(text: &str, should_strip: impl Fn(&char) -> bool) -> Zeroizing<String> {
    let form = || text.nfkd().filter(|c| !should_strip(c));

    // The length is computed first, because a growing string leaves copies of the password in
    // memory.
    let mut normalized = Zeroizing::new(String::with_capacity(form().map(char::len_utf8).sum()));
    normalized.extend(form());
    normalized
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_stripped_and_letters_are_decomposed() {
        for (name, text, expected) in [
            ("plain", "b919b2444a86", "b919b2444a86"),
            ("line break of a text file", "secret\r\n", "secret"),
            ("composed letter", "passw\u{f6}rd", "passwo\u{308}rd"),
            ("compatibility letters, EIP-2335 test vector", "𝔱𝔢𝔰𝔱𝔭𝔞𝔰𝔰𝔴𝔬𝔯𝔡🔑", "testpassword🔑"),
            ("all of C0 and DEL", "\0a\u{1}b\u{1f}c\u{7f}", "abc"),
            ("C1", "a\u{80}b\u{9f}c", "abc"),
            ("spaces stay", " a b ", " a b "),
            ("nothing", "", ""),
        ] {
            assert_eq!(Password::new(text).normalized(), expected.as_bytes(), "{name}");
        }
    }

    #[test]
    fn only_c1_characters_make_readers_disagree() {
        assert!(Password::new("plain\u{1}\n\u{7f}ö").is_portable());
        let disputed = Password::new("a\u{80}b");
        assert!(!disputed.is_portable());
        assert_eq!(disputed.forms().collect::<Vec<_>>(), [b"ab".as_slice(), "a\u{80}b".as_bytes()]);
    }

    #[test]
    fn password_is_found_in_forms_of_editors_and_older_tools() {
        let utf16: Vec<u8> =
            "\u{feff}Grüße\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (name, file) in [
            ("as typed", "Grüße".as_bytes()),
            ("a mark before it", "\u{feff}Grüße\r\n".as_bytes()),
            ("UTF-16", &utf16),
            ("blanks around it", b" Gr\xc3\xbc\xc3\x9fe \n\n"),
            ("quotes around it", "\"Grüße\"".as_bytes()),
        ] {
            let password = Password::from_file_content(file).unwrap();
            let forms: Vec<&[u8]> = password.forms().collect();
            assert!(forms.contains(&"Gru\u{308}ße".as_bytes()), "{name}");
            assert!(forms.contains(&"Gruße".as_bytes()), "{name}: without the marks over letters");
        }
        assert!(Password::from_file_content(b"Gr\xfc\xdfe").is_err());
        assert_eq!(
            Password::new("plain").forms().count(),
            1,
            "one form keeps a wrong password cheap"
        );
        assert_eq!(
            Password::new("Grüße").normalized(),
            "Gru\u{308}ße".as_bytes(),
            "new keystores follow the EIP"
        );
    }

    #[test]
    fn debug_output_does_not_contain_the_password() {
        assert_eq!(format!("{:?}", Password::new("hunter2")), "Password(..)");
    }
}
