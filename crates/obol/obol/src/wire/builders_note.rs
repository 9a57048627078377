//! The signed note ([`Note`]) in which an operator tells the rest of the cluster which builders it
//! signs requests for.

use hearth_types::{MAX_BUILDERS, MINUTE_MS, UnixMillis};
use prost::Message as _;

use super::notes::Note;

/// The [`Note::kind`] of these notes.
pub const BUILDERS_NOTE: &str = "builders";

/// Maximum length of a body. Versions that don't know this kind reject longer ones.
pub(super) const MAX_BUILDERS_NOTE_BYTES: usize = 4 << 10;
/// A note expires, so that a node that has gone silent or was downgraded stops being counted.
pub(super) const BUILDERS_NOTE_LIFETIME_MS: u64 = 15 * MINUTE_MS;

/// An operator's builders. The default reports nothing, and has an empty body.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct BuildersNote(Body);

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Body {
    #[prost(string, repeated, tag = "1")]
    origins: Vec<String>,
    #[prost(bool, tag = "2")]
    is_complete: bool,
}

impl BuildersNote {
    /// Keeps as many of the origins as fit into a note.
    pub fn new(origins: Vec<String>, is_complete: bool) -> Self {
        let is_complete = is_complete && origins.len() <= MAX_BUILDERS;
        let mut body = Body { origins, is_complete };
        body.origins.truncate(MAX_BUILDERS);
        while body.encoded_len() > MAX_BUILDERS_NOTE_BYTES {
            body.origins.pop();
            body.is_complete = false;
        }
        Self(body)
    }

    /// The scheme, host and port of each builder. **Not validated**: this is whatever the operator
    /// sent.
    pub fn origins(&self) -> &[String] {
        &self.0.origins
    }

    /// Whether the operator uses no builders other than these.
    pub const fn is_complete(&self) -> bool {
        self.0.is_complete
    }

    /// Encodes the list as a note.
    pub fn note(&self, now: UnixMillis) -> Note {
        Note {
            kind: BUILDERS_NOTE.into(),
            subject: Vec::new(),
            at: now,
            until: now.saturating_add(BUILDERS_NOTE_LIFETIME_MS),
            body: self.0.encode_to_vec(),
        }
    }

    /// Decodes a note; `None` if it is malformed.
    pub fn read(note: &Note) -> Option<Self> {
        let Body { origins, is_complete } = Body::decode(&note.body[..]).ok()?;
        Some(Self::new(origins, is_complete))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: UnixMillis = UnixMillis::new(5);

    #[test]
    fn having_no_builders_differs_from_reporting_nothing() {
        for (builders, body) in [
            (BuildersNote::default(), &b""[..]),
            (BuildersNote::new(Vec::new(), true), b"\x10\x01"),
            (BuildersNote::new(vec!["https://a.bc".into()], true), b"\x0a\x0chttps://a.bc\x10\x01"),
        ] {
            let note = builders.note(NOW);
            assert_eq!((&note.body[..], note.until.get()), (body, 900_005));
            assert_eq!(BuildersNote::read(&note), Some(builders));
        }
    }

    #[test]
    fn list_that_does_not_fit_is_shortened_and_marked_as_incomplete() {
        for (count, length, expected) in
            [(64, 30, (64, true)), (65, 30, (64, false)), (64, 250, (16, false))]
        {
            let builders = BuildersNote::new(vec!["a".repeat(length); count], true);
            assert_eq!((builders.origins().len(), builders.is_complete()), expected);
        }
    }
}
