//! Carries out the `hearth` commands that work on a running cluster's signing history (slashing
//! protection database): summary, export, import, and resuming stopped validators.

use std::collections::BTreeMap;
use std::sync::Arc;

use hearth_api::commands::ResumeRequest;
use hearth_api::error::{ErrorCode, UiError};
use hearth_runtime::{Mailbox, WeakMailbox};
use hearth_signer_process::{Export, Import, Request, StillStopped, Summarize};
use hearth_slashing::{ImportSummary, Interchange, Overview};
use hearth_slashing_data::{ClusterKeys, HistoryAccess, RunnerReply, SlashingDataError};
use hearth_text::text;
use hearth_types::ValidatorPubkey;
use tokio::sync::{mpsc, oneshot};

use crate::signing::SignerJob;
use crate::task_result::{GateEvent, TaskResult};

/// Passes commands from the node's owner to the signer, which holds the signing history.
pub(crate) struct SigningHistoryHandle {
    /// The signing thread's queue. It's weak, so that this handle doesn't keep the signer alive.
    thread: WeakMailbox<SignerJob>,
    /// The event loop, which handles a request to resume signing.
    driver: Mailbox<TaskResult>,
    keys: Arc<ClusterKeys>,
}

impl HistoryAccess for SigningHistoryHandle {
    fn keys(&self) -> RunnerReply<'_, Arc<ClusterKeys>> {
        Box::pin(async { Ok(Arc::clone(&self.keys)) })
    }

    fn summarize(&self) -> RunnerReply<'_, BTreeMap<ValidatorPubkey, Overview>> {
        Box::pin(self.ask_signer(Summarize {}))
    }

    fn export(&self, complete: bool) -> RunnerReply<'_, Interchange> {
        Box::pin(self.ask_signer(Export { complete }))
    }

    fn import(&self, file: Interchange, confirmed: bool) -> RunnerReply<'_, ImportSummary> {
        Box::pin(self.ask_signer(Import { file, confirmed }))
    }

    fn resume(&self, request: ResumeRequest) -> RunnerReply<'_, ()> {
        Box::pin(self.resume_validators(request))
    }
}

impl SigningHistoryHandle {
    pub(crate) fn new(
        thread: mpsc::WeakSender<SignerJob>,
        driver: mpsc::Sender<TaskResult>,
        keys: Arc<ClusterKeys>,
    ) -> Self {
        Self { thread: thread.into(), driver: driver.into(), keys }
    }

    /// Resumes signing after a slashing or a doppelganger has stopped it.
    ///
    /// Errors: some validators stay stopped, because SSV operators run them or may run them.
    async fn resume_validators(&self, request: ResumeRequest) -> Result<(), UiError> {
        // Selecting validators by their owner's address doesn't apply to an Obol cluster.
        if request.owner.is_some() {
            return Err(UiError::value_refused(text!("resume.ownerOfCluster")));
        }

        let resumed = |reply| TaskResult::Gate(GateEvent::Resumed(reply));
        let StillStopped { validators, are_registered } = self.driver.request(resumed).await?;
        if validators.is_empty() {
            return Ok(());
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

    /// Sends a request to the signer, waits for the reply, and converts its error for the user.
    async fn ask_signer<A: Send + 'static, E: Into<SlashingDataError> + Send + 'static>(
        &self,
        request: impl Request<Reply = Result<A, E>> + Send + 'static,
    ) -> Result<A, UiError> {
        let command = |reply: oneshot::Sender<_>| {
            SignerJob::new(request, move |answer| {
                let _ = reply.send(answer);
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
        use hearth_api::slashing::{
            RecordKeys, SlashingExportRequest, SlashingImportRequest, SlashingReply,
        };
        use hearth_slashing::{SignedAttestation, SigningHistory, SlashingDb};
        use hearth_slashing_data::{RunningHistory, write};
        use hearth_testkit::chain_spec;
        use hearth_types::{ChainSpec, Epoch, ForkName};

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
        let marker = hearth_home::RollbackMarkerFile::open(
            &installation,
            hearth_types::LockHash::new([1; 32]),
            share,
        )
        .unwrap();
        let cluster =
            crate::signing::SigningThreadContext { results, marker, spec: Arc::clone(&spec) };
        let signer = hearth_signer_process::SignerState::open(
            folder.path().to_owned(),
            signer,
            ChainSpec::clone(&cluster.spec),
        );
        let thread = crate::signing::SigningThread::with_open_history(signer, cluster).unwrap();
        let access = SigningHistoryHandle::new(thread.weak_sender(), driver, Arc::new(keys));
        let handle =
            RunningHistory::new(access, Arc::clone(&spec), folder.path().join("slashing.sqlite"));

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
        let signed = Interchange::new(spec.genesis_validators_root, vec![history]);
        write(&file, &signed).unwrap();
        let request = |confirmed| SlashingImportRequest {
            cluster: None,
            path: file.display().to_string(),
            more_paths: Vec::new(),
            confirmed,
        };
        assert!(!handle.import(request(false), &[]).await.unwrap().imported);
        assert!(handle.import(request(true), &[]).await.unwrap().imported);
        let relative = SlashingExportRequest {
            cluster: None,
            path: "out.json".into(),
            keys: RecordKeys::Validators,
            complete: false,
        };
        assert_eq!(handle.export(relative).await.unwrap_err().code, ErrorCode::ValueRefused);
        let out = folder.path().join("out.json").display().to_string();
        let export = SlashingExportRequest {
            cluster: None,
            path: out,
            keys: RecordKeys::Shares,
            complete: true,
        };
        assert_eq!(handle.export(export).await.unwrap().validators, 1);

        thread.close().await.unwrap();
        assert_eq!(handle.slashing().await.unwrap_err().code, ErrorCode::NotReady);
    }
}
