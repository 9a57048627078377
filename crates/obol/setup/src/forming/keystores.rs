//! Keys of existing validators, between the opening of their keystores and the plan that splits them.
//!
//! Invariant: they are never written. A lobby has its own copy until its cluster is formed or cancelled.

use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use hearth_api::error::UiError;
use hearth_api::split::{KeysToRemove, OpenKeystoresRequest};
use hearth_cluster::{ExistingKeys, KeyOrder, KeysError, read_keys_with};
use hearth_crypto::{PublicKey, SecretKey};
use hearth_lobby::MAX_SPLIT;
use hearth_runtime::{absolute, run_blocking, sentence};
use hearth_text::text;
use tokio_util::task::AbortOnDropHandle;

/// Whole keys of validators. They are wiped with the last copy.
pub(super) type Keys = Arc<[SecretKey]>;

/// Opened keystores.
#[derive(Clone, Debug, Default)]
pub struct Keystores {
    pub(super) keys: Keys,
    /// Their folder and indexes. The signing history of their client is usually next to that folder.
    pub(super) origin: KeysToRemove,
}

/// Time after which keys without a plan are wiped.
const KEPT: Duration = Duration::from_secs(1_800);

/// Keys, with their origin and the task that owns them.
type Kept = (Weak<[SecretKey]>, KeysToRemove, AbortOnDropHandle<()>);

/// The keys that were opened last.
#[derive(Clone, Default)]
pub(super) struct OpenedKeys(Arc<Mutex<Option<Kept>>>);

impl OpenedKeys {
    pub(super) fn set(&self, keystores: Option<Keystores>) {
        let keep = |Keystores { keys, origin }| {
            let known = Arc::downgrade(&keys);
            let owner = tokio::spawn(async move {
                tokio::time::sleep(KEPT).await;
                drop(keys);
            });
            (known, origin, AbortOnDropHandle::new(owner))
        };
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = keystores.map(keep);
    }

    pub(super) fn get(&self) -> Keystores {
        let kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let opened =
            |(keys, origin, _): &Kept| Some(Keystores { keys: keys.upgrade()?, origin: origin.clone() });
        kept.as_ref().and_then(opened).unwrap_or_default()
    }
}

/// Opens all keys of a folder. Each takes about a second, and a command has 30.
pub(super) async fn open(request: &OpenKeystoresRequest) -> Result<ExistingKeys, UiError> {
    let folder = absolute(&request.folder)?;
    let password = request.password.clone();
    let password = password.filter(|password| !password.reveal().is_empty());
    run_blocking(move || {
        let mut are_few = |_, total: u64| total <= MAX_SPLIT as u64;
        read_keys_with(password.as_ref(), &folder, KeyOrder::Any, &mut are_few).map_err(|error| {
            UiError::value_refused(match error {
                KeysError::Interrupted => text!("split.tooMany", most = MAX_SPLIT),
                KeysError::NoPassword { path, unread, .. } => {
                    text!("split.noPassword", path = path.display(), unread)
                }
                other => sentence(&other.to_string()),
            })
        })
    })
    .await
}

/// Copies of the keys of these validators. `None`: one is missing.
pub(super) fn pick(keys: &[SecretKey], validators: &[PublicKey]) -> Option<Keys> {
    let copy = |validator: &PublicKey| {
        SecretKey::from_bytes(&keys.iter().find(|key| key.public_key() == *validator)?.to_bytes()).ok()
    };
    validators.iter().map(copy).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn keys_without_a_plan_are_wiped() {
        let opened = OpenedKeys::default();
        let keys = [SecretKey::from_bytes(&[1; 32]).unwrap()].into();
        opened.set(Some(Keystores { keys, ..Keystores::default() }));
        tokio::time::sleep(KEPT / 2).await;
        assert_eq!(opened.get().keys.len(), 1);
        tokio::time::sleep(KEPT).await;
        assert_eq!(opened.get().keys.len(), 0);
    }
}
