//! Signing history of a running node, accessed between duties.

use std::path::PathBuf;
use std::sync::Arc;

use hearth_api::commands::ResumeReply;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::slashing::{
    SlashingExportReply, SlashingExportRequest, SlashingImportReply, SlashingImportRequest, SlashingReply,
};
use hearth_home::clock;
use hearth_runtime::quiet_time::until_quiet;
use hearth_runtime::{Mailbox, WeakMailbox, absolute, run_blocking};
use hearth_signer_process::{Export, Import, Request, StillStopped, Summarize};
use hearth_slashing_data::{
    ClusterKeys, SlashingDataError, first_in_the_future, read_for_chain, rename, summarize, write,
};
use hearth_text::text;
use hearth_types::ChainSpec;
use tokio::sync::{Mutex, mpsc, oneshot};

use crate::signing::Work;
use crate::task_result::{GateEvent, TaskResult};

/// Sends requests of the owner to the signer.
pub struct SigningHistoryHandle {
    /// Weak, so that requests do not keep the signer alive.
    thread: WeakMailbox<Work>,
    /// Event loop, which receives decisions of the owner.
    driver: Mailbox<TaskResult>,
    /// Database of the signing history.
    path: PathBuf,
    keys: Arc<ClusterKeys>,
    spec: Arc<ChainSpec>,
    /// Allows one request at a time, so that together they take no longer than one.
    turn: Mutex<()>,
}

impl SigningHistoryHandle {
    pub(crate) fn new(
        thread: mpsc::WeakSender<Work>,
        driver: mpsc::Sender<TaskResult>,
        path: PathBuf,
        keys: Arc<ClusterKeys>,
        spec: Arc<ChainSpec>,
    ) -> Self {
        Self { thread: thread.into(), driver: driver.into(), path, keys, spec, turn: Mutex::const_new(()) }
    }

    pub async fn slashing(&self) -> Result<SlashingReply, UiError> {
        let validators = self.ask(Summarize {}).await?;
        let path = self.path.clone();
        run_blocking(move || Ok::<_, UiError>(summarize(validators, &path))).await
    }

    /// Resumes signing after a slashing or after foreign signatures, by decision of the owner.
    ///
    /// Errors: some validators stay stopped, because SSV Network runs them or may run them.
    pub async fn resume(&self) -> Result<ResumeReply, UiError> {
        let resumed = |reply| TaskResult::Gate(GateEvent::Resumed(reply));
        let StillStopped { validators, are_registered } = self.driver.request(resumed).await?;
        if validators.is_empty() {
            return Ok(ResumeReply {});
        }
        let n = validators.len();
        let (message, remedy) = if are_registered {
            (text!("resume.registered", n), text!("resume.registeredRemedy"))
        } else {
            (text!("resume.unread", n), text!("resume.unreadRemedy"))
        };
        let stake = text!("resume.stake");
        Err(UiError { message, stake, remedy, ..UiError::new(ErrorCode::NotReady, None) })
    }

    pub async fn export(&self, request: SlashingExportRequest) -> Result<SlashingExportReply, UiError> {
        let SlashingExportRequest { cluster: _, path, keys, complete } = request;
        let path = absolute(&path)?;
        let cluster = Arc::clone(&self.keys);
        let interchange = self.ask(Export { complete }).await?;
        run_blocking(move || write(&path, &rename(interchange, &cluster, keys))).await
    }

    pub async fn import(&self, request: SlashingImportRequest) -> Result<SlashingImportReply, UiError> {
        let SlashingImportRequest { cluster: _, path, confirmed } = request;
        let path = absolute(&path)?;
        let cluster = Arc::clone(&self.keys);
        let chain = self.spec.genesis_validators_root;
        let foreign = run_blocking(move || read_for_chain(&path, &cluster, chain)).await?;
        let file = foreign.within(Some(first_in_the_future(&self.spec, clock::now())))?.clone();
        Ok(foreign.effect(self.ask(Import { file, confirmed }).await?, confirmed))
    }

    /// Sends a request to the signer when no duty is due. Dropping the future before that cancels it.
    async fn ask<A: Send + 'static, E: Into<SlashingDataError> + Send + 'static>(
        &self,
        request: impl Request<Reply = Result<A, E>> + Send + 'static,
    ) -> Result<A, UiError> {
        let _turn = self.turn.lock().await;
        until_quiet(&self.spec).await;
        let command = |reply: oneshot::Sender<_>| {
            Work::new(request, move |answer| {
                let _unheard = reply.send(answer);
            })
        };
        let reply: Result<A, E> = self.thread.request(command).await?;
        Ok(reply.map_err(Into::<SlashingDataError>::into)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn requests_reach_the_signing_thread_without_keeping_it_alive() {
        use hearth_api::slashing::RecordKeys;
        use hearth_slashing::{Interchange, SignedAttestation, SigningHistory, SlashingDb};
        use hearth_testkit::chain_spec;
        use hearth_types::{Epoch, ForkName, ValidatorPubkey};

        let folder = tempfile::tempdir().unwrap();
        let validator = ValidatorPubkey::new([1; 48]);
        let share_key = [3; 48];
        let keys = ClusterKeys::new([validator].into(), [(share_key, validator)].into());
        let spec = Arc::new(chain_spec(ForkName::Electra, 32));
        let record = SlashingDb::in_memory(spec.genesis_validators_root).unwrap();
        let signer = hearth_signer::Signer::new(hearth_signer::Keyring::new([]), record);
        let (results, _none) = mpsc::channel(1);
        let driver = results.clone();
        let installation = hearth_home::Installation::at(folder.path().join("state"));
        let share = hearth_types::ShareIndex::new(1).unwrap();
        let marker =
            hearth_home::RollbackMarkerFile::of(&installation, hearth_types::LockHash::new([1; 32]), share)
                .unwrap();
        let cluster = crate::signing::SigningCluster { results, marker, spec: Arc::clone(&spec) };
        let signer = hearth_signer_process::SignerState::open(
            folder.path().to_owned(),
            signer,
            ChainSpec::clone(&cluster.spec),
        );
        let thread = crate::signing::SigningThread::of(signer, cluster).unwrap();
        let handle = SigningHistoryHandle::new(
            thread.others(),
            driver,
            folder.path().join("slashing.sqlite"),
            Arc::new(keys),
            spec,
        );

        assert_eq!(handle.slashing().await.unwrap(), SlashingReply::default());
        let file = folder.path().join("in.json");
        let history = SigningHistory {
            pubkey: validator,
            signed_blocks: Vec::new(),
            signed_attestations: vec![SignedAttestation {
                source_epoch: Epoch::new(4),
                target_epoch: Epoch::new(5),
                signing_root: None,
            }],
        };
        let signed = Interchange::new(handle.spec.genesis_validators_root, vec![history]);
        write(&file, &signed).unwrap();
        let request =
            |confirmed| SlashingImportRequest { cluster: None, path: file.display().to_string(), confirmed };
        assert!(!handle.import(request(false)).await.unwrap().imported);
        assert!(handle.import(request(true)).await.unwrap().imported);
        let relative = SlashingExportRequest {
            cluster: None,
            path: "out.json".into(),
            keys: RecordKeys::Validators,
            complete: false,
        };
        assert_eq!(handle.export(relative).await.unwrap_err().code, ErrorCode::ValueRefused);
        let out = folder.path().join("out.json").display().to_string();
        let export =
            SlashingExportRequest { cluster: None, path: out, keys: RecordKeys::Shares, complete: true };
        assert_eq!(handle.export(export).await.unwrap().validators, 1);

        thread.close().await.unwrap();
        assert_eq!(handle.slashing().await.unwrap_err().code, ErrorCode::NotReady);
    }
}
