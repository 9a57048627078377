//! Handles the node owner's requests to exit validators (voluntary exits).
//!
//! An exit can't be undone, so a request has to be confirmed. It's then saved to disk before
//! anything is signed, and resumes after a restart. The duty workflow signs the exit and collects
//! the other operators' signatures.

mod received;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::exit::{ExitReply, ExitRequest};
use hearth_files::state::{EXITS, StateFile};
use hearth_obol_duties::Input;
use hearth_runtime::{not_stored, run_blocking};
use hearth_text::text;
use hearth_types::{Approved, ValidatorPubkey};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::task_result::TaskResult;
pub(crate) use received::ReceivedExits;

/// How long the owner has to confirm an exit.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(600);

/// The content of the [`EXITS`] file: the validators that the owner has asked to exit.
#[derive(Default, Deserialize, Serialize)]
struct RequestedExits {
    validators: BTreeSet<ValidatorPubkey>,
}

/// An exit request that hasn't been confirmed yet.
struct PendingExit {
    validators: Vec<ValidatorPubkey>,
    /// The random value that the confirmation must repeat.
    nonce: String,
    /// When the request expires.
    expires_at: Instant,
}

/// Handles the owner's exit requests for one cluster.
pub struct ExitHandle {
    file: StateFile<RequestedExits>,
    /// All validators of the cluster.
    validators: BTreeSet<ValidatorPubkey>,
    /// Passes confirmed requests to the workflow.
    event_loop: mpsc::Sender<TaskResult>,
    /// The latest request, while it waits for its confirmation.
    pending_exit: Mutex<Option<PendingExit>>,
    /// Held while the file changes.
    write_lock: Arc<Mutex<()>>,
}

impl ExitHandle {
    pub(crate) fn new(
        folder: &Path,
        validators: impl IntoIterator<Item = ValidatorPubkey>,
        workflow: mpsc::Sender<TaskResult>,
    ) -> Self {
        let validators = validators.into_iter().collect();
        let file = StateFile::new(folder, EXITS);
        Self {
            file,
            validators,
            event_loop: workflow,
            pending_exit: Mutex::default(),
            write_lock: Arc::default(),
        }
    }

    /// Resumes exits that were requested before this start.
    pub(crate) fn resume(&self) {
        match self.file.read().map(Option::unwrap_or_default) {
            Ok(RequestedExits { validators }) if validators.is_empty() => {}
            Ok(RequestedExits { validators }) => {
                tracing::info!(validators = validators.len(), "resuming voluntary exits");
                let requested =
                    TaskResult::Input(Input::ExitRequested(validators.into_iter().collect()));
                // The cluster is just starting, so the channel has room.
                let _room = self.event_loop.try_send(requested);
            }
            Err(error) => {
                let path = self.file.path().display();
                tracing::warn!(%path, %error, "exit requests unreadable, repeat pending exits");
            }
        }
    }

    /// Handles an exit request in two steps. A request without a nonce only returns one. The exit
    /// starts when the same request comes back with that nonce in time.
    pub async fn exit(&self, request: ExitRequest) -> Result<ExitReply, UiError> {
        let ExitRequest { validators, nonce, .. } = request;
        if validators.is_empty() || !validators.iter().all(|key| self.validators.contains(key)) {
            return Err(UiError::value_refused(text!("exit.validators")));
        }

        let Some(nonce) = nonce else { return Ok(self.issue_nonce(validators)) };

        // The pending exit is used up even if the confirmation doesn't match it.
        let pending = self.pending_exit.lock().unwrap_or_else(PoisonError::into_inner).take();
        let is_confirmed = pending.as_ref().is_some_and(|pending| {
            pending.nonce == nonce
                && pending.validators == validators
                && Instant::now() < pending.expires_at
        });
        if !is_confirmed {
            return Err(UiError::value_refused(text!("exit.expired")));
        }

        self.store_and_start(Approved::stated(validators)).await
    }

    /// Stores the request, and only then passes it to the workflow.
    async fn store_and_start(
        &self,
        approved: Approved<Vec<ValidatorPubkey>>,
    ) -> Result<ExitReply, UiError> {
        let validators = approved.to_vec();
        let file = self.file.clone();
        let writing = Arc::clone(&self.write_lock);
        let new = validators.clone();
        let written = run_blocking(move || {
            let _write_lock = writing.lock().unwrap_or_else(PoisonError::into_inner);
            // A damaged file is replaced. At startup, the log told the owner to repeat pending
            // exits.
            let mut requested_exits = file.load().unwrap_or_default();
            requested_exits.validators.extend(new);
            file.write(&requested_exits).map_err(not_stored)
        });
        written.await?;

        tracing::warn!(validators = validators.len(), "voluntary exit requested");
        let requested = TaskResult::Input(Input::ExitRequested(validators));
        if self.event_loop.send(requested).await.is_err() {
            return Err(UiError::because(ErrorCode::NotReady, text!("exit.stopping")));
        }
        Ok(ExitReply { agreed: true, ..ExitReply::default() })
    }

    /// Remembers a request in place of any earlier one, and returns the nonce that confirms it.
    fn issue_nonce(&self, validators: Vec<ValidatorPubkey>) -> ExitReply {
        let nonce = format!("{:032x}", rand::random::<u128>());
        let pending = PendingExit {
            validators,
            nonce: nonce.clone(),
            expires_at: Instant::now() + CONFIRMATION_TIMEOUT,
        };
        *self.pending_exit.lock().unwrap_or_else(PoisonError::into_inner) = Some(pending);
        ExitReply { nonce: Some(nonce), ..ExitReply::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(byte: u8) -> ValidatorPubkey {
        ValidatorPubkey::new([byte; 48])
    }

    fn sent_exits(workflow: &mut mpsc::Receiver<TaskResult>) -> Vec<ValidatorPubkey> {
        match workflow.try_recv() {
            Ok(TaskResult::Input(Input::ExitRequested(validators))) => validators,
            _ => Vec::new(),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn exit_needs_a_recent_confirmation_of_the_same_validators() {
        let folder = tempfile::tempdir().unwrap();
        let (send, mut workflow) = mpsc::channel(4);
        let handle = ExitHandle::new(folder.path(), [key(1), key(2)], send);
        let request = |validators: &[u8], nonce: Option<&str>| ExitRequest {
            validators: validators.iter().copied().map(key).collect(),
            nonce: nonce.map(str::to_owned),
            ..ExitRequest::default()
        };
        for (name, asked, answered, wait_s, agreed) in [
            ("a moment later", &[1][..], &[1][..], 1, true),
            ("another validator", &[1], &[2], 1, false),
            ("more of them", &[1], &[1, 2], 1, false),
            ("too late", &[1], &[1], 601, false),
        ] {
            let nonce = handle.exit(request(asked, None)).await.unwrap().nonce.unwrap();
            assert!(sent_exits(&mut workflow).is_empty(), "{name}: not confirmed yet");
            tokio::time::advance(Duration::from_secs(wait_s)).await;
            let reply = handle.exit(request(answered, Some(&nonce))).await;
            assert_eq!(reply.is_ok_and(|reply| reply.agreed), agreed, "{name}");
            assert_eq!(sent_exits(&mut workflow).is_empty(), !agreed, "{name}");
            assert!(
                handle.exit(request(answered, Some(&nonce))).await.is_err(),
                "{name}: sent again"
            );
            assert!(sent_exits(&mut workflow).is_empty(), "{name}: sent again");
        }
        for refused in [&[3][..], &[1, 3], &[]] {
            assert!(handle.exit(request(refused, None)).await.is_err(), "{refused:?}");
        }
    }

    #[tokio::test]
    async fn requested_exits_resume_after_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let (send, mut workflow) = mpsc::channel(4);
        let handle = || ExitHandle::new(folder.path(), [key(1), key(2)], send.clone());
        handle().resume();
        assert!(sent_exits(&mut workflow).is_empty(), "nothing was requested");
        for validator in [2, 1] {
            let request = |nonce| ExitRequest {
                validators: vec![key(validator)],
                nonce,
                ..ExitRequest::default()
            };
            let handle = handle();
            let nonce = handle.exit(request(None)).await.unwrap().nonce;
            handle.exit(request(nonce)).await.unwrap();
            assert_eq!(sent_exits(&mut workflow), [key(validator)]);
        }
        handle().resume();
        assert_eq!(sent_exits(&mut workflow), [key(1), key(2)]);
        std::fs::write(folder.path().join(EXITS), "{").unwrap();
        handle().resume();
        assert!(sent_exits(&mut workflow).is_empty());
    }

    #[tokio::test]
    async fn simultaneous_exits_are_all_stored() {
        let folder = tempfile::tempdir().unwrap();
        let (send, _workflow) = mpsc::channel(16);
        let handle = Arc::new(ExitHandle::new(folder.path(), (0..16).map(key), send));
        let mut confirmed = Vec::new();
        for validator in 0..16 {
            let request = |nonce| ExitRequest {
                validators: vec![key(validator)],
                nonce,
                ..ExitRequest::default()
            };
            let confirmation = request(handle.exit(request(None)).await.unwrap().nonce);
            let handle = Arc::clone(&handle);
            confirmed.push(tokio::spawn(async move { handle.exit(confirmation).await }));
            // The next request replaces one that waits for its confirmation.
            tokio::task::yield_now().await;
        }
        for reply in confirmed {
            assert!(reply.await.unwrap().unwrap().agreed);
        }
        assert_eq!(
            StateFile::<RequestedExits>::new(folder.path(), EXITS).load().unwrap().validators.len(),
            16
        );
    }
}
