//! Text files in every encoding, and the parsers of definitions, keystores and signing histories
//! that read them.

use hearth_files::passphrase::{candidate_passphrases, normalize_for_backup};
use hearth_files::{decode, sort};
use hearth_slashing::Interchange;

use crate::{assert_is_a_line, definition, keystore};

/// Reads the bytes as text, as JSON, as a passphrase and as the names in a folder.
pub fn text(input: &[u8]) {
    match decode(input) {
        Ok(text) => {
            check_encodings(&text);
            check_passphrase(&text);
            check_names(&text);
            definition(text.as_bytes());
            keystore(text.as_bytes());
        }
        Err(error) => assert_is_a_line(&error),
    }
    check_history(input);
}

/// Every encoding with a byte-order mark must give the same text.
fn check_encodings(text: &str) {
    let marked = format!("\u{feff}{text}");
    let units =
        |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
    for bytes in [marked.clone().into_bytes(), units(u16::to_le_bytes), units(u16::to_be_bytes)] {
        assert_eq!(decode(&bytes).as_deref(), Ok(text));
    }
}

/// A passphrase must open the file that it encrypted, also if it is typed on one line.
fn check_passphrase(text: &str) {
    let normalized = match normalize_for_backup(text) {
        Ok(normalized) => normalized,
        Err(error) => return assert_is_a_line(&error),
    };
    assert!(
        candidate_passphrases(text).first() == Some(&normalized)
            && !normalized.contains(['\n', '\r', '\t'])
    );
    if let Ok(typed) = normalize_for_backup(&normalized) {
        assert_eq!(typed, normalized);
    }
}

/// Every name must be either used or ignored.
fn check_names(text: &str) {
    let names: Vec<String> = text.lines().map(str::to_owned).collect();
    let sorted = sort(names.iter().cloned());
    for name in &names {
        assert_ne!(sorted.files.contains(name), sorted.ignored.contains(name), "{name:?}");
    }
}

/// A history must not change when it is written again, and its minimal form must be stable.
fn check_history(input: &[u8]) {
    let history = match Interchange::read(input) {
        Ok(history) => history,
        Err(error) => return assert_is_a_line(&error),
    };
    let mut written = Vec::new();
    history.write(&mut written).expect("writing to memory succeeds");
    assert_eq!(Interchange::read(written.as_slice()).expect("a written file is valid"), history);
    assert_eq!(history.to_minimal().to_minimal(), history.to_minimal());
}
