//! Holds the decrypted keys of existing validators in memory, from when the operator opens their
//! keystores until a cluster plan splits them into key shares.
//!
//! Invariant: the keys are only written to disk as the owner's encrypted copy. A lobby has its own
//! copy of them in memory until its cluster is formed or canceled.

use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use hearth_api::error::UiError;
use hearth_api::split::{KeysToRemove, OpenKeystoresRequest};
use hearth_cluster::{ExistingKeys, list_keys, read_chosen_keys};
use hearth_crypto::SecretKey;
use hearth_lobby::MAX_SPLIT;
use hearth_runtime::{absolute, run_blocking};
use hearth_types::ValidatorPubkey;
use tokio_util::task::AbortOnDropHandle;

use crate::refusal::Refusal;

/// Whole validator keys, as opposed to key shares. They're wiped when the last reference is
/// dropped.
pub(super) type Keys = Arc<[SecretKey]>;

/// The keys from a folder of decrypted keystores.
#[derive(Clone, Debug, Default)]
pub struct Keystores {
    pub(super) keys: Keys,
    /// The folder that the keys came from, and their validators. The old validator client's signing
    /// history is usually next to that folder.
    pub(super) origin: KeysToRemove,
}

/// Time after which decrypted keys are wiped if no plan has used them.
const UNUSED_KEYS_LIFETIME: Duration = Duration::from_secs(1_800);

/// A folder of keystores that the operator has opened, and that's waiting for a plan.
pub(super) struct OpenedFolder {
    pub(super) keystores: Keystores,
    /// The request with the password, for decrypting the remaining keystores later. `None` if all
    /// are already decrypted, so that the password is wiped.
    pub(super) request: Option<OpenKeystoresRequest>,
}

/// A weak reference to a folder, and the timer task that holds the strong one. The keys are dropped
/// when that task ends or is aborted.
type ExpiringFolder = (Weak<OpenedFolder>, AbortOnDropHandle<()>);

/// The keys that were opened most recently. Clones share them.
#[derive(Clone, Default)]
pub(super) struct OpenedKeys(Arc<Mutex<Option<ExpiringFolder>>>);

impl OpenedKeys {
    /// Replaces the keys, and wipes the previous ones. The new keys expire after
    /// [`UNUSED_KEYS_LIFETIME`].
    pub(super) fn set(&self, folder: Option<OpenedFolder>) {
        let start_expiry = |folder: OpenedFolder| {
            let folder = Arc::new(folder);
            let weak = Arc::downgrade(&folder);
            let owner = tokio::spawn(async move {
                tokio::time::sleep(UNUSED_KEYS_LIFETIME).await;
                drop(folder);
            });
            (weak, AbortOnDropHandle::new(owner))
        };
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = folder.map(start_expiry);
    }

    fn get(&self) -> Option<Arc<OpenedFolder>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).as_ref()?.0.upgrade()
    }

    /// Returns the keys for a plan that splits these validators. If the folder was too large to
    /// decrypt in full, this decrypts their keystores now.
    pub(super) async fn for_plan(&self, split: &[ValidatorPubkey]) -> Result<Keystores, UiError> {
        let Some(folder) = self.get() else { return Ok(Keystores::default()) };
        let mut keystores = folder.keystores.clone();
        if pick_keys(&keystores.keys, split).is_none()
            && let Some(request) = folder.request.clone()
        {
            keystores.keys = open(&request, split.to_vec()).await?.keys.into();
            // Keep them, because the old validator client may be about to delete their keystores.
            self.set(Some(OpenedFolder { keystores: keystores.clone(), request: Some(request) }));
        }
        Ok(keystores)
    }
}

/// Decrypts the keystores in a folder.
///
/// Each keystore takes about a second, and a request times out after 30. So if the folder has more
/// than [`MAX_SPLIT`] keys, this only decrypts the `planned` ones, or a single one to test the
/// password if there's no plan yet.
pub(super) async fn open(
    request: &OpenKeystoresRequest,
    planned: Vec<ValidatorPubkey>,
) -> Result<ExistingKeys, UiError> {
    let folder = absolute(&request.folder)?;
    let password = request.password.clone().filter(|password| !password.reveal().is_empty());
    let requested = request.validator;

    run_blocking(move || {
        // The progress callback stops the decryption by returning false.
        let mut is_within_limit = |_, total: u64| total <= MAX_SPLIT as u64;
        let mut read = |chosen: &[ValidatorPubkey]| {
            read_chosen_keys(password.as_ref(), &folder, chosen, &mut is_within_limit)
                .map_err(|error| UiError::from(Refusal::from(error)))
        };

        let listed = list_keys(&folder).map_err(Refusal::from)?;
        if listed.validators.len() <= MAX_SPLIT {
            // An empty selection reads all keys.
            return read(&[]);
        }
        if !planned.is_empty() {
            return read(&planned);
        }

        let requested = requested.filter(|validator| listed.validators.contains(validator));
        let tested = requested.or_else(|| listed.validators.first().copied());
        Ok(ExistingKeys { warnings: listed.warnings, ..read(tested.as_slice())? })
    })
    .await
}

/// Returns copies of the keys of these validators, or `None` if one is missing.
pub(super) fn pick_keys(keys: &[SecretKey], validators: &[ValidatorPubkey]) -> Option<Keys> {
    let copy = |validator: &ValidatorPubkey| {
        let key = keys.iter().find(|key| key.public_key().to_bytes() == *validator.as_bytes())?;
        SecretKey::from_bytes(&key.to_bytes()).ok()
    };
    validators.iter().map(copy).collect()
}

#[cfg(test)]
mod tests {
    use hearth_signer::keystore::{Cost, Password, encrypt};

    use super::*;

    #[tokio::test]
    async fn limit_counts_the_chosen_keys_and_not_those_of_the_folder() {
        let home = tempfile::tempdir().unwrap();
        for number in 1..=20 {
            let key = SecretKey::from_bytes(&[number; 32]).unwrap();
            let json =
                encrypt(&key, &Password::new("all"), Cost::Insecure, &mut rand::rng()).unwrap();
            std::fs::write(home.path().join(format!("keystore-{number}.json")), json).unwrap();
        }
        let request = |password: &str| OpenKeystoresRequest {
            folder: home.path().display().to_string(),
            password: Some(password.into()),
            ..OpenKeystoresRequest::default()
        };

        assert!(
            open(&request("wrong"), Vec::new())
                .await
                .unwrap_err()
                .remedy
                .contains("Couldn't find a password")
        );
        let ExistingKeys { keys, others, .. } = open(&request("all"), Vec::new()).await.unwrap();
        assert_eq!((keys.len(), others.len()), (1, 19));

        let opened = OpenedKeys::default();
        opened.set(Some(OpenedFolder {
            keystores: Keystores::default(),
            request: Some(request("all")),
        }));
        for count in [2, MAX_SPLIT] {
            assert_eq!(opened.for_plan(&others[..count]).await.unwrap().keys.len(), count);
        }
        assert!(
            opened.for_plan(&others[..=MAX_SPLIT]).await.unwrap_err().remedy.contains("up to 16")
        );

        home.close().unwrap();
        assert!(opened.for_plan(&others[..2]).await.is_ok(), "the old client has deleted them");
    }

    #[tokio::test(start_paused = true)]
    async fn keys_without_a_plan_are_wiped() {
        let opened = OpenedKeys::default();
        let keys = [SecretKey::from_bytes(&[1; 32]).unwrap()].into();
        opened.set(Some(OpenedFolder {
            keystores: Keystores { keys, ..Keystores::default() },
            request: None,
        }));
        tokio::time::sleep(UNUSED_KEYS_LIFETIME / 2).await;
        assert_eq!(opened.for_plan(&[]).await.unwrap().keys.len(), 1);
        tokio::time::sleep(UNUSED_KEYS_LIFETIME).await;
        assert_eq!(opened.for_plan(&[]).await.unwrap().keys.len(), 0);
    }
}
