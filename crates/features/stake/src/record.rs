//! Explains why a record of money can't be loaded, and what to do about it.
//!
//! Invariant: the advice never includes deleting the file. It may be intact, and the chain can't
//! replace everything in it.

use std::path::Path;

use hearth_files::state::StateError;
use hearth_text::text;

/// `without_it` says what the user must check, and what they lose, if the node starts a new file.
pub(crate) fn explain_load_error(path: &Path, error: &StateError, without_it: &str) -> String {
    let path = path.display();
    match error {
        StateError::Unreadable(error) => text!("record.unreadable", path, error),
        StateError::Damaged(_) if error.may_be_newer() => text!("record.newer", path, error),
        StateError::Damaged(error) => text!("record.damaged", path, error, loss = without_it),
    }
}
