//! The protobuf messages in which nodes exchange signed notes and lists of the notes they have.

use super::{NoteKey, SignedNote};

/// Length limit of the notes in a message. Further notes follow in the next one.
const NOTES_BYTES: usize = 256 << 10;
/// Length of a note in a message, without its kind, subject and body.
const ENTRY_BYTES: usize = 128;
/// Revision of the protocol. Hearth 0.3.0 only sends all notes to a peer that states it.
pub(super) const REVISION: u32 = 1;

/// A signed note on the wire. `share` is its author's share index.
#[derive(Clone, Eq, PartialEq, prost::Message)]
pub(super) struct Entry {
    #[prost(uint32, tag = "1")]
    pub(super) share: u32,
    #[prost(string, tag = "2")]
    pub(super) kind: String,
    #[prost(bytes = "vec", tag = "3")]
    pub(super) subject: Vec<u8>,
    #[prost(uint64, tag = "4")]
    pub(super) at_ms: u64,
    #[prost(uint64, tag = "5")]
    pub(super) until_ms: u64,
    #[prost(bytes = "vec", tag = "6")]
    pub(super) body: Vec<u8>,
    #[prost(bytes = "vec", tag = "7")]
    pub(super) signature: Vec<u8>,
}

/// Summary of a note that a node has.
#[derive(Clone, Eq, PartialEq, prost::Message)]
pub(super) struct NoteSummary {
    #[prost(uint32, tag = "1")]
    pub(super) share: u32,
    #[prost(string, tag = "2")]
    pub(super) kind: String,
    #[prost(bytes = "vec", tag = "3")]
    pub(super) subject: Vec<u8>,
    #[prost(uint64, tag = "4")]
    pub(super) at_ms: u64,
    /// Distinguishes two notes with the same time.
    #[prost(fixed64, tag = "5")]
    pub(super) mark: u64,
}

/// A request or a response. Saved notes use the same format.
#[derive(Clone, Eq, PartialEq, prost::Message)]
pub(super) struct Exchange {
    /// Notes that the requester has.
    #[prost(message, repeated, tag = "1")]
    pub(super) known: Vec<NoteSummary>,
    /// In a response, notes that the requester does not have. In a request, new notes.
    #[prost(message, repeated, tag = "2")]
    pub(super) notes: Vec<Entry>,
    /// Whether there are more notes than fit.
    #[prost(bool, tag = "3")]
    pub(super) more: bool,
    /// Revision of the sender's protocol.
    #[prost(uint32, tag = "4")]
    pub(super) revision: u32,
    /// Whether the sender has opted out of coordinating planned downtime.
    #[prost(bool, tag = "5")]
    pub(super) abstains: bool,
}

/// Collects as many notes as fit in one message.
pub(super) struct Page {
    pub(super) notes: Vec<Entry>,
    /// Bytes that are still free.
    room: usize,
}

impl Default for Page {
    fn default() -> Self {
        Self { notes: Vec::new(), room: NOTES_BYTES }
    }
}

impl Page {
    /// Adds a note. Returns `false` if it does not fit.
    pub(super) fn add(&mut self, note_key: &NoteKey, note: &SignedNote) -> bool {
        let (_, kind, subject) = note_key;
        let Some(left) =
            self.room.checked_sub(ENTRY_BYTES + kind.len() + subject.len() + note.body.len())
        else {
            return false;
        };
        self.room = left;
        self.notes.push(entry(note_key, note));
        true
    }
}

/// Converts a stored note to its wire form.
pub(super) fn entry((author, kind, subject): &NoteKey, note: &SignedNote) -> Entry {
    Entry {
        share: author.share().get().into(),
        kind: kind.clone(),
        subject: subject.clone(),
        at_ms: note.at_ms,
        until_ms: note.until_ms,
        body: note.body.clone(),
        signature: note.signature.to_vec(),
    }
}
