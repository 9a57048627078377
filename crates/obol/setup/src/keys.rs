//! Handles requests about a cluster's key shares: listing them, making and testing backups, and
//! dealing with the old key shares after a cluster change. No reply contains a secret.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_api::deposit::DepositReply;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::keys::{
    BackUpRequest, BackupReply, ConfirmLostShareRequest, DUTIES_BEFORE_DESTROYING,
    DestroyOldSharesReply, DestroyOldSharesRequest, KeyShare, KeysReply, TestBackupRequest,
};
use hearth_api::secret::Secret;
use hearth_cluster::{
    BackupFacts, VerifyOptions, back_up, backup_lacks_split, backups_of_retired_splits,
    checked_deposits, known_backups, test_backup,
};
use hearth_home::{BackupNotes, Installation, clock};
use hearth_runtime::{Progress, absolute, run_blocking};
use hearth_signer::folder::{FOLDER_NAME, is_sealed};
use hearth_slashing_data::ClusterKeys;
use hearth_text::text;
use hearth_types::{LockHash, ValidatorPubkey};
use tokio::sync::Mutex;

use crate::old_keys;
use crate::refusal::Refusal;

/// Lists key shares and creates backups without delaying duties. Cheap to clone.
#[derive(Clone, Debug)]
pub struct KeysHandle(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    folder: PathBuf,
    /// `None`: the folder has no cluster.
    cluster: Option<(LockHash, Arc<ClusterKeys>)>,
    verify: VerifyOptions,
    installation: Arc<Installation>,
    /// Held while making or testing a backup, or destroying old key shares. Backups run one at a
    /// time, because each uses all CPU cores.
    busy: Mutex<()>,
}

impl KeysHandle {
    /// Creates the handle for a folder. `cluster` is the lock hash and the keys of the cluster in
    /// that folder, if there is one.
    pub fn new(
        folder: &Path,
        cluster: Option<(LockHash, Arc<ClusterKeys>)>,
        verify: VerifyOptions,
        installation: Arc<Installation>,
    ) -> Self {
        let folder = folder.to_owned();
        let busy = Mutex::const_new(());
        Self(Arc::new(Inner { folder, cluster, verify, installation, busy }))
    }

    /// Installation of the node.
    pub fn installation(&self) -> Arc<Installation> {
        Arc::clone(&self.0.installation)
    }

    /// Lists the key shares.
    pub async fn show(&self) -> Result<KeysReply, UiError> {
        let inner = Arc::clone(&self.0);
        run_blocking(move || {
            let notes = BackupNotes::load(&inner.folder);
            let keys = inner.folder.join(FOLDER_NAME);
            let shares = inner.cluster.iter().flat_map(|(_, cluster)| cluster.shares());
            let share =
                |(share, validator)| KeyShare { validator, share: ValidatorPubkey::new(share) };
            Ok::<_, UiError>(KeysReply {
                shares: shares.map(share).collect(),
                sealed: is_sealed(&keys),
                folder: keys.display().to_string(),
                backed_up_ms: notes.made_ms,
                tested_ms: notes.tested_ms,
                in_keychain: inner.installation.is_in_keychain(),
                backups: old_keys::paths(&known_backups(&inner.folder)),
                lacks_split: notes.made_ms.is_some() && backup_lacks_split(&inner.folder),
                old_split_backups: old_keys::paths(&backups_of_retired_splits(&inner.folder)),
                operator_key: None,
                earlier: old_keys::earlier_generations(&inner.folder),
                switch: inner
                    .cluster
                    .as_ref()
                    .and_then(|(id, _)| old_keys::pending_switch(&inner.folder, *id)),
            })
        })
        .await
    }

    /// Records the operator's confirmation that the old key shares have been removed from their
    /// validator client.
    pub async fn confirm_client(&self) -> Result<KeysReply, UiError> {
        let inner = Arc::clone(&self.0);
        run_blocking(move || match &inner.cluster {
            Some((cluster, _)) => old_keys::confirm_client(&inner.folder, *cluster),
            None => Err(UiError::because(ErrorCode::NotReady, text!("node.noCluster"))),
        })
        .await?;
        self.show().await
    }

    /// Records the confirmation that another operator's old key share is lost. The new key shares
    /// then no longer wait for that operator to stop it before they sign.
    pub async fn confirm_lost(
        &self,
        request: ConfirmLostShareRequest,
    ) -> Result<KeysReply, UiError> {
        if !request.confirmed {
            return Err(Refusal::LossUnconfirmed.into());
        }
        let inner = Arc::clone(&self.0);
        run_blocking(move || old_keys::confirm_lost(&inner.folder, request.operator)).await?;
        self.show().await
    }

    /// Destroys the key shares that a change has replaced. `duties` is the number of duties that
    /// the new ones have performed, which must be high enough to show that they work.
    pub async fn destroy_old(
        &self,
        request: DestroyOldSharesRequest,
        duties: u32,
    ) -> Result<DestroyOldSharesReply, UiError> {
        if duties < DUTIES_BEFORE_DESTROYING {
            return Err(
                Refusal::TooFewDuties { done: duties, needed: DUTIES_BEFORE_DESTROYING }.into()
            );
        }
        if !request.confirmed {
            return Err(Refusal::DestructionUnconfirmed.into());
        }
        let inner = Arc::clone(&self.0);
        let _busy = self.0.busy.lock().await;
        run_blocking(move || old_keys::destroy(&inner.folder, &inner.installation)).await
    }

    /// Returns the cluster's deposit files, after verifying them.
    pub async fn deposit(&self) -> Result<DepositReply, UiError> {
        let inner = Arc::clone(&self.0);
        if inner.cluster.is_none() {
            return Err(UiError::because(ErrorCode::NotReady, text!("node.noCluster")));
        }
        run_blocking(move || checked_deposits(&inner.folder, &inner.verify)).await
    }

    /// Writes an encrypted backup of the cluster, and records when it was made.
    pub async fn back_up(
        &self,
        request: BackUpRequest,
        progress: Progress,
    ) -> Result<BackupReply, UiError> {
        let inner = Arc::clone(&self.0);
        let _busy = self.0.busy.lock().await;
        let path = absolute(&request.path)?;
        let now_ms = clock::now().get();
        run_blocking(move || {
            let Inner { folder, verify, installation, .. } = &*inner;
            let passphrase: &Secret = &request.passphrase;
            let made = back_up(
                folder,
                &path,
                passphrase,
                verify,
                installation,
                now_ms,
                &mut progress.pass(1, 1),
            )?;
            BackupNotes { made_ms: Some(now_ms), ..BackupNotes::load(folder) }.save(folder);
            Ok::<_, UiError>(backup_reply(&path, made))
        })
        .await
    }

    /// Checks that a backup can be opened, without restoring it, and records when it was tested.
    /// Fails if it isn't the backup of this cluster's key shares.
    pub async fn test_backup(
        &self,
        request: TestBackupRequest,
        progress: Progress,
    ) -> Result<BackupReply, UiError> {
        let inner = Arc::clone(&self.0);
        let _busy = self.0.busy.lock().await;
        let path = absolute(&request.path)?;
        run_blocking(move || {
            let Inner { folder, verify, .. } = &*inner;
            let facts = test_backup(&path, &request.passphrase, verify, &mut progress.pass(1, 1))?;
            // Without a cluster, there's nothing to record, and any backup may be tested.
            if inner.cluster.is_some() {
                facts.record_test(folder)?;
            }
            let left_behind = facts.lacks_of(hearth_home::folder::home_of(folder));
            Ok::<_, UiError>(backup_reply(&path, BackupFacts { left_behind, ..facts }))
        })
        .await
    }
}

fn backup_reply(path: &Path, facts: BackupFacts) -> BackupReply {
    BackupReply {
        path: path.display().to_string(),
        bytes: facts.bytes,
        cluster: facts.name,
        lock_hash: facts.lock_hash,
        operator: facts.operator.share().get(),
        validators: u32::try_from(facts.validators).unwrap_or(u32::MAX),
        made_ms: facts.made_ms,
        sheet: facts.sheet.map(|path| path.display().to_string()),
        left_behind: facts.left_behind.backup_sentences(),
    }
}
