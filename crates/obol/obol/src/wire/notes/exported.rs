//! Exports notes (the operators' signed statements) with their signatures, so that they can be
//! verified from a file.

use hearth_crypto::k1::recover;
use hearth_types::{OperatorIndex, UnixMillis};

use super::{Note, Notes};

/// Note with the signature of its author. Anyone with the cluster lock can verify it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ExportedNote {
    /// Operator that signed it.
    pub author: OperatorIndex,
    pub note: Note,
    /// Signature of the author's node key.
    pub signature: Vec<u8>,
}

impl Notes {
    /// Exports all notes of some kinds.
    pub fn export(&self, kinds: &[&str]) -> Vec<ExportedNote> {
        let wanted = self.kept.iter().filter(|((_, kind, _), _)| kinds.contains(&kind.as_str()));
        let exported = wanted.map(|((author, kind, subject), note)| ExportedNote {
            author: *author,
            note: Note {
                kind: kind.clone(),
                subject: subject.clone(),
                at: UnixMillis::new(note.at_ms),
                until: UnixMillis::new(note.until_ms),
                body: note.body.clone(),
            },
            signature: note.signature.to_vec(),
        });
        exported.collect()
    }

    /// Whether the author has signed this note for this cluster.
    pub fn verifies(&self, exported: &ExportedNote) -> bool {
        let ExportedNote { author, note, signature } = exported;
        let note_key = (*author, note.kind.clone(), note.subject.clone());
        let digest = self.digest(&note_key, note.at.get(), note.until.get(), &note.body);
        let key = self.operators.get(author.position());
        recover(&digest, signature).is_ok_and(|signer| Some(&signer) == key)
    }
}
