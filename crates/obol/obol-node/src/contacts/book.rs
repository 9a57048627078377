//! Stores which destinations the node's owner allows us to notify when another operator's node is
//! offline, and when we last notified each operator.
//!
//! A destination (`goes_to`) is an email address or an ntfy server that the other operator chose.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use hearth_api::error::{ErrorCode, UiError};
use hearth_files::state::{CONTACTS, StateFile};
use hearth_text::text;
use hearth_types::{HOUR_MS, LockHash, UnixMillis};
use serde::{Deserialize, Serialize};

/// The maximum number of destinations that can be allowed or blocked.
const MAX_DECISIONS: usize = 256;

/// Content of the file. A later version may add fields.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
struct Content {
    /// Whether messages may go to a server or an email address.
    allowed: BTreeMap<String, bool>,
    /// Times of messages within the last hour, by cluster and operator.
    sent_ms: BTreeMap<String, u64>,
}

/// The file, with a copy of its content in memory.
#[derive(Debug)]
pub(super) struct ContactBook {
    file: StateFile<Content>,
    content: Mutex<Content>,
}

impl ContactBook {
    /// Loads the file. Without a readable one, there are no decisions.
    pub(super) fn open(folder: &Path) -> Self {
        let file = StateFile::new(folder, CONTACTS);
        Self { content: Mutex::new(file.load().unwrap_or_default()), file }
    }

    fn content(&self) -> MutexGuard<'_, Content> {
        self.content.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether the owner allows a destination, or `None` if the owner hasn't decided yet.
    pub(super) fn is_allowed(&self, goes_to: &str) -> Option<bool> {
        self.content().allowed.get(goes_to).copied()
    }

    /// Allows or blocks a destination. Blocks the thread until the file is written.
    pub(super) fn allow(&self, goes_to: String, allowed: bool) -> Result<(), UiError> {
        self.change(|content| {
            if content.allowed.len() >= MAX_DECISIONS && !content.allowed.contains_key(&goes_to) {
                return Err(UiError::value_refused(text!("contact.tooMany")));
            }
            content.allowed.insert(goes_to, allowed);
            Ok(())
        })
    }

    /// Returns when we last notified an operator, given as its cluster and number. Times that are
    /// more than an hour old may have been removed.
    pub(super) fn last_message(&self, to: (LockHash, u8)) -> Option<UnixMillis> {
        self.content().sent_ms.get(&recipient_key(to)).copied().map(UnixMillis::new)
    }

    /// Records that we have notified an operator. Blocks the thread until the file is written.
    pub(super) fn record_message(
        &self,
        to: (LockHash, u8),
        now: UnixMillis,
    ) -> Result<(), UiError> {
        self.change(|content| {
            content.sent_ms.retain(|_, sent_ms| now.get().saturating_sub(*sent_ms) < HOUR_MS);
            content.sent_ms.insert(recipient_key(to), now.get());
            Ok(())
        })
    }

    /// Applies `change` to the content, and writes the file. If `change` fails, nothing changes.
    fn change(
        &self,
        change: impl FnOnce(&mut Content) -> Result<(), UiError>,
    ) -> Result<(), UiError> {
        let mut content = self.content();
        let mut changed = content.clone();
        change(&mut changed)?;
        // Update the memory first, so that the limit of one message per hour holds even if the file
        // can't be written.
        *content = changed;
        self.file.write(&content).map_err(|error| UiError::because(ErrorCode::Unwritable, error))
    }
}

/// The key for an operator in [`Content::sent_ms`].
fn recipient_key((cluster, operator): (LockHash, u8)) -> String {
    format!("{cluster}/{operator}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decisions_and_messages_outlast_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let sam = (LockHash::new([1; 32]), 4);
        let now = UnixMillis::new(10 * HOUR_MS);
        let book = ContactBook::open(folder.path());
        assert_eq!((book.is_allowed("ntfy.sh"), book.last_message(sam)), (None, None));
        book.allow("ntfy.sh".into(), true).unwrap();
        book.record_message(sam, now).unwrap();
        let book = ContactBook::open(folder.path());
        assert_eq!((book.is_allowed("ntfy.sh"), book.last_message(sam)), (Some(true), Some(now)));
        let other = (sam.0, 3);
        book.record_message(other, now.saturating_add(HOUR_MS)).unwrap();
        assert_eq!(book.last_message(sam), None, "an hour later");
    }
}
