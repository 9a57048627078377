//! Decodes text files: UTF-8, or UTF-16 if a byte order mark says so.

use std::borrow::Cow;

use thiserror::Error;
use zeroize::Zeroize;

/// Reason why bytes are not accepted as text.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
#[error("{}. {}", self.cause(), self.remedy())]
pub enum NotText {
    /// The bytes aren't valid in their encoding.
    Encoding {
        /// Line of the first invalid byte, from 1.
        line: usize,
    },
    /// Zero bytes, as after a power cut, or in UTF-16 without a byte order mark.
    Zeros,
}

impl NotText {
    /// Splits the error message into the cause and the suggested fix, which the app shows
    /// separately.
    pub fn cause_and_remedy(&self) -> (String, Option<&'static str>) {
        (self.cause(), Some(self.remedy()))
    }

    fn cause(&self) -> String {
        match self {
            Self::Encoding { line } => format!("it is not UTF-8 text (line {line})"),
            Self::Zeros => "it contains null bytes, so it's damaged or isn't UTF-8 text".to_owned(),
        }
    }

    const fn remedy(&self) -> &'static str {
        match self {
            Self::Encoding { .. } => "Open it in a text editor and save it as UTF-8",
            Self::Zeros => "Use another copy of the file, or save it as UTF-8",
        }
    }
}

/// Decodes the text of a file and removes its byte order mark. UTF-8 is borrowed.
///
/// Errors: [`NotText`].
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);

    let error = if is_malformed {
        let valid = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
        NotText::Encoding { line: valid.split('\n').count() }
    } else if text.contains('\0') {
        NotText::Zeros
    } else {
        return Ok(text);
    };

    // The text may be a secret.
    if let Cow::Owned(mut text) = text {
        text.zeroize();
    }
    Err(error)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The text in the encodings of PowerShell, Notepad and others.
    fn forms(text: &str) -> [(&'static str, Vec<u8>); 4] {
        let marked = format!("\u{feff}{text}");
        let utf16 = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect();
        [
            ("UTF-8", text.into()),
            ("UTF-8 with a mark", marked.clone().into()),
            ("UTF-16 LE with a mark", utf16(u16::to_le_bytes)),
            ("UTF-16 BE with a mark", utf16(u16::to_be_bytes)),
        ]
    }

    #[test]
    fn all_editor_encodings_give_the_same_text() {
        for text in ["{\"a\": 1}\r\n", "Grüße aus Köln 🔑 1", "a", "enr:-HW4Q", ""] {
            for (name, bytes) in forms(text) {
                assert_eq!(decode(&bytes).as_deref(), Ok(text), "{name} of {text:?}");
            }
        }
        assert!(matches!(decode(b"plain"), Ok(Cow::Borrowed("plain"))), "nothing is copied");
    }

    #[test]
    fn invalid_text_is_rejected_with_the_cause() {
        for (name, bytes, expected) in [
            ("Windows-1252", &b"one\nGr\xfc\xdfe"[..], NotText::Encoding { line: 2 }),
            ("a cut UTF-16 file", b"\xff\xfea\0b", NotText::Encoding { line: 1 }),
            ("a lone surrogate", b"\xff\xfe\0\xd8", NotText::Encoding { line: 1 }),
            ("UTF-16 without a mark", b"a\0b\0", NotText::Zeros),
            ("UTF-32", b"\xff\xfe\0\0a\0\0\0", NotText::Zeros),
            ("zeros", &[0; 64], NotText::Zeros),
            ("zeros within", b"abc\0\0\0def", NotText::Zeros),
        ] {
            assert_eq!(decode(bytes), Err(expected), "{name}");
            assert!(expected.to_string().contains("save it as UTF-8"), "{name}");
        }
    }
}
