//! Migrates the notes that earlier versions of Hearth stored.

use std::path::Path;
use std::{fs, io};

use hearth_files::state::{LONG_NOTES, StateFile};
use hearth_home::clock;
use hearth_obol::wire::notes::Notes;

/// Up to 0.3.0, notes above 1 KiB had a file of their own. Adds them to `notes` and to `file`, and
/// then deletes the second file. 0.3.0 also reads them from the main one.
pub(super) fn merge_long_notes(
    folder: &Path,
    notes: &mut Notes,
    file: &StateFile,
) -> io::Result<()> {
    let long_file = StateFile::raw(folder, LONG_NOTES);
    let Some(bytes) = long_file.read_bytes()? else { return Ok(()) };

    // If the file is damaged, the other operators send its notes again.
    if notes.restore(&bytes, clock::now()).is_ok() {
        file.write_bytes(&notes.encode_lasting())?;
    }
    fs::remove_file(long_file.path())
}

#[cfg(test)]
mod tests {
    use hearth_crypto::k1::NodeKey;
    use hearth_files::state::NOTES;
    use hearth_obol::wire::notes::Note;
    use hearth_testkit::operator;
    use hearth_types::{HOUR_MS, LockHash};

    use super::super::NoteBook;
    use super::*;

    fn key() -> NodeKey {
        NodeKey::from_bytes(&[1; 32]).unwrap()
    }

    fn no_notes() -> Notes {
        Notes::new(LockHash::new([7; 32]), vec![key().public()])
    }

    /// A file with one note.
    fn file_with(kind: &str, bytes: usize) -> Vec<u8> {
        let at = clock::now();
        let until = at.saturating_add(HOUR_MS);
        let note = Note { kind: kind.into(), subject: Vec::new(), at, until, body: vec![0; bytes] };
        let mut notes = no_notes();
        notes.add_own(operator(0), &key(), note).unwrap();
        notes.encode_lasting()
    }

    #[tokio::test]
    async fn notes_of_both_files_end_up_in_one() {
        for (long_file, expected) in
            [(file_with("shared", 2 << 10), vec![9, 2 << 10]), (b"damaged".to_vec(), vec![9])]
        {
            let folder = tempfile::tempdir().unwrap();
            fs::write(folder.path().join(NOTES), file_with("deposit", 9)).unwrap();
            fs::write(folder.path().join(LONG_NOTES), long_file).unwrap();

            for start in ["first start", "second start"] {
                let book = NoteBook::in_folder(folder.path(), no_notes());
                let notes = book.export(&["deposit", "shared"]);
                let lengths = Vec::from_iter(notes.iter().map(|stored| stored.note.body.len()));
                assert_eq!(lengths, expected, "{start}");
                assert!(!folder.path().join(LONG_NOTES).exists(), "{start}");
            }
        }
    }
}
