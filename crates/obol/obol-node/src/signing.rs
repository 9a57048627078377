//! The signing thread, which sends requests to a cluster's signer one at a time.
//!
//! The signer holds the key shares and the signing history (slashing protection database). It runs
//! in its own process, or inside this one. Calls to it block, so the event loop queues a
//! [`SignerJob`] for this thread and receives the results as events.

mod split_steps;

use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::Duration;

use hearth_crypto::{InvalidPoint, Signature};
use hearth_duties::{DutyMessage, NoSignature, Signable};
use hearth_obol_duties::{CheckReply, CheckRequest, Input, Objection, SignReply, SignRequest};
use hearth_runtime::{DriverError, join_within};
use hearth_signer::{NonSlashableMessage, Signer};
use hearth_signer_process::{
    Check, DutyMessages, EndEpoch, EpochEnd, HistoryAtStart, Message, OpenFailure, OpenHistory,
    Permit, Refusal, Request, Seat, Sign, SignFree, SignerError, SignerHandle, SignerPlace, check,
    sign,
};
use hearth_types::{ChainSpec, Duty, DutyKind, Epoch, SignatureBytes, ValidatorPubkey};
pub use split_steps::ask_split_signer;
use thiserror::Error;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{mpsc, oneshot};

use crate::peer_history;
use crate::task_result::{GateEvent, TaskResult};
use crate::validator_api::ClientHandle;
use hearth_home::RollbackMarkerFile;

/// Capacity of the request queue. Each duty sends one request. If a slow disk lets the queue fill
/// up, further duties are lost.
///
/// The largest burst comes from Gloas on: each proposal in this epoch and the next has preferences
/// and builder requests to sign, which makes up to 128 requests at once.
const SIGNING_QUEUE_CAPACITY: usize = 256;

/// How long a shutdown waits for the signer to finish writing to the disk.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long to wait before treating the exit of an idle signer as a failure. When a user signs out,
/// Windows ends the node and the signer in any order, which shouldn't raise an alert. On other
/// systems, the signer ignores requests to stop.
const SIGN_OUT_GRACE: Duration =
    if cfg!(windows) { Duration::from_secs(5) } else { Duration::ZERO };

/// A job for the signing thread: a request to the signer, and what to do with the reply. A job that
/// returns an error ends the thread.
pub(crate) struct SignerJob(Job);

type Job = Box<dyn FnOnce(&mut SigningThreadState) -> Result<(), SignerError> + Send>;

impl SignerJob {
    /// Creates a job that sends `request`. `on_reply` runs on the signing thread.
    pub(crate) fn new<R: Request + Send + 'static>(
        request: R,
        on_reply: impl FnOnce(R::Reply) + Send + 'static,
    ) -> Self {
        Self::from_fn(move |connection| {
            on_reply(connection.signer.call(request)?);
            Ok(())
        })
    }

    fn from_fn(
        work: impl FnOnce(&mut SigningThreadState) -> Result<(), SignerError> + Send + 'static,
    ) -> Self {
        Self(Box::new(work))
    }
}

/// A request to sign messages that belong to no duty, such as a deposit or a proof that we hold our
/// key shares.
pub(crate) struct NonDutySigningRequest {
    /// The messages, each with the validator whose key share should sign it.
    pub(crate) messages: Vec<(ValidatorPubkey, NonSlashableMessage)>,
    /// Receives the signatures in the order of `messages`, or the reason why one is missing.
    pub(crate) on_signed: Box<dyn FnOnce(Result<Vec<Signature>, NonDutySignError>) + Send>,
}

/// Why a [`NonDutySigningRequest`] got no signatures.
#[derive(Debug, Error)]
pub(crate) enum NonDutySignError {
    /// The signer refused one of the messages.
    #[error(transparent)]
    Refused(Refusal),
    /// The signer's reply has bytes that aren't a signature.
    #[error(transparent)]
    InvalidSignature(InvalidPoint),
}

impl From<NonDutySigningRequest> for SignerJob {
    fn from(NonDutySigningRequest { messages, on_signed }: NonDutySigningRequest) -> Self {
        Self::new(SignFree(messages), move |signed| {
            let parse = |signature: &SignatureBytes| {
                Signature::from_bytes(signature.as_bytes())
                    .map_err(NonDutySignError::InvalidSignature)
            };
            let signed = signed.map_err(NonDutySignError::Refused);
            on_signed(signed.and_then(|signatures| signatures.iter().map(parse).collect()));
        })
    }
}

/// The parts of a running cluster that the signing thread uses.
pub(crate) struct SigningThreadContext {
    /// Sends signatures and other results to the event loop.
    pub(crate) results: mpsc::Sender<TaskResult>,
    /// Records how far we have signed, apart from the signing history. A later start compares the
    /// two to detect that the history was replaced with an old copy.
    pub(crate) marker: RollbackMarkerFile,
    pub(crate) spec: Arc<ChainSpec>,
}

struct SigningThreadState {
    signer: SignerHandle,
    /// `None` until the signing history has been opened.
    cluster: Option<SigningThreadContext>,
    /// The latest epoch in which old entries were removed from the signing history.
    last_pruned_epoch: Epoch,
}

impl SigningThreadState {
    /// Sends a result to the event loop, unless it has ended.
    fn send_to_event_loop(&self, result: Input) {
        if let Some(cluster) = &self.cluster {
            drop(cluster.results.blocking_send(TaskResult::Input(result)));
        }
    }

    /// Tells the signing gate when the history refuses an attestation because its source epoch is
    /// too old, so that the status can say so.
    fn report_refused_source(
        &self,
        request: &CheckRequest,
        refusals: &[(ValidatorPubkey, Refusal)],
    ) {
        let Some((refused, _)) = refusals.iter().find(|(_, refusal)| refusal.is_source_behind())
        else {
            return;
        };
        let message = request.messages.iter().find(|(validator, _)| validator == refused);
        let Some((_, Signable::Attestation(vote, _))) = message else { return };
        let Some(cluster) = &self.cluster else { return };

        let event = GateEvent::SourceRefused(vote.source);
        drop(cluster.results.blocking_send(TaskResult::Gate(event)));
    }

    /// Prunes the signing history and updates the rollback marker, once per epoch. This runs right
    /// after an attestation, when there is time for it.
    fn prune_if_due(&mut self, duty: Duty) -> Result<(), SignerError> {
        let Some(cluster) = &mut self.cluster else { return Ok(()) };
        let epoch = cluster.spec.epoch_of(duty.slot);
        if duty.kind != DutyKind::Attester || epoch <= self.last_pruned_epoch {
            return Ok(());
        }

        self.last_pruned_epoch = epoch;
        let EpochEnd { newest_target, error } = self.signer.call(EndEpoch(epoch))?;
        cluster.marker.record_signed(newest_target);
        if let Some(error) = error {
            tracing::warn!(%error, "cannot prune old signing history");
        }
        Ok(())
    }
}

/// A handle to the signing thread. Closing it ends the signer.
pub(crate) struct SigningThread {
    jobs: mpsc::Sender<SignerJob>,
    thread: JoinHandle<()>,
    /// Why the signer runs inside this process, if it couldn't run in its own. This is set before
    /// the signer's first reply.
    pub(crate) in_process_reason: Arc<OnceLock<String>>,
}

impl SigningThread {
    /// Starts the thread, and the signer of the cluster in `folder`.
    pub(crate) fn start(
        place: &SignerPlace,
        folder: &Path,
        seat: Option<Seat>,
    ) -> std::io::Result<Self> {
        let place = place.clone();
        let folder = folder.to_owned();
        let in_process_reason = Arc::new(OnceLock::new());
        let fallback_reason = Arc::clone(&in_process_reason);

        let thread = Self::start_thread(move |ended| {
            // If the signer's process can't be started, run the signer in this one.
            let signer = place.start(&folder, seat, ended).unwrap_or_else(|reason| {
                fallback_reason.get_or_init(|| reason.to_string());
                place.in_process(&folder, seat)
            });
            SigningThreadState { signer, cluster: None, last_pruned_epoch: Epoch::default() }
        });
        Ok(Self { in_process_reason, ..thread? })
    }

    /// Starts the thread with an open signing history.
    #[cfg(test)]
    pub(crate) fn with_open_history(
        signer: hearth_signer_process::SignerState,
        cluster: SigningThreadContext,
    ) -> std::io::Result<Self> {
        let signer = SignerHandle::InProcess(Box::new(signer));
        Self::start_thread(|_| SigningThreadState {
            signer,
            cluster: Some(cluster),
            last_pruned_epoch: Epoch::default(),
        })
    }

    /// Spawns the thread. `connect` runs on it first, and starts the signer. Its argument is a
    /// callback that must be called when the signer has ended.
    fn start_thread(
        connect: impl FnOnce(Box<dyn FnOnce() + Send>) -> SigningThreadState + Send + 'static,
    ) -> std::io::Result<Self> {
        let (requests, mut queued_jobs) = mpsc::channel::<SignerJob>(SIGNING_QUEUE_CAPACITY);

        // When the signer exits, queue a job that fails, which ends the thread even if it's idle.
        // The sender is weak so that it doesn't keep the thread alive.
        let weak_requests = requests.downgrade();
        let on_signer_ended = move || {
            std::thread::sleep(SIGN_OUT_GRACE);
            if let Some(requests) = weak_requests.upgrade() {
                drop(requests.blocking_send(SignerJob::from_fn(|_| Err(SignerError::Ended))));
            }
        };

        let serve = move || {
            let mut connection = connect(Box::new(on_signer_ended));
            while let Some(SignerJob(job)) = queued_jobs.blocking_recv() {
                if let Err(error) = job(&mut connection) {
                    tracing::error!(%error, "signer ended, signing history is intact");
                    return;
                }
            }
            connection.signer.close();
        };

        let thread = std::thread::Builder::new().name("signing".into()).spawn(serve)?;
        Ok(Self { jobs: requests, thread, in_process_reason: Arc::default() })
    }

    /// Sends a request and waits for the reply.
    ///
    /// Errors: [`DriverError::Signer`] if the signer has ended.
    pub(crate) async fn request<R: Request + Send + 'static>(
        &self,
        request: R,
    ) -> Result<R::Reply, DriverError>
    where
        R::Reply: Send + 'static,
    {
        let (reply, answer) = oneshot::channel();
        self.send_and_wait(answer, SignerJob::new(request, move |answer| drop(reply.send(answer))))
            .await
    }

    /// Opens the signing history when a cluster starts. The inner error says why the signer
    /// couldn't open it.
    ///
    /// Errors: [`DriverError::Signer`] if the signer has ended.
    pub(crate) async fn open_history(
        &self,
        request: OpenHistory,
        mut cluster: SigningThreadContext,
    ) -> Result<Result<HistoryAtStart, OpenFailure>, DriverError> {
        let (reply, answer) = oneshot::channel();
        let work = SignerJob::from_fn(move |connection| {
            let opened = connection.signer.call(request)?;
            if let Ok(HistoryAtStart { history, damaged, restored, .. }) = &opened {
                if let Some((kept, detail)) = damaged {
                    tracing::error!(%kept, detail, "signing history damaged, starting a new one");
                }
                // `restored` is the error from removing the file that marks a restored backup.
                if let Some(error) = restored {
                    tracing::warn!(%error, "cannot remove restore marker, next start waits again");
                }
                cluster.marker.replace_marker(history.mark.clone());
            }

            connection.cluster = Some(cluster);
            drop(reply.send(opened));
            Ok(())
        });
        self.send_and_wait(answer, work).await
    }

    /// Queues `work`, and waits for the reply that it sends to `answer`.
    async fn send_and_wait<A>(
        &self,
        answer: oneshot::Receiver<A>,
        work: SignerJob,
    ) -> Result<A, DriverError> {
        self.jobs.send(work).await.map_err(|_| DriverError::Signer)?;
        answer.await.map_err(|_| DriverError::Signer)
    }

    /// Has the rollback marker record that the signing history was in use in `epoch`.
    pub(crate) fn record_use(&self, epoch: Epoch) {
        self.try_queue(SignerJob::from_fn(move |connection| {
            if let Some(cluster) = &mut connection.cluster {
                cluster.marker.record_use(epoch);
            }
            Ok(())
        }));
    }

    /// Waits until the signer ends unexpectedly.
    pub(crate) async fn wait_until_ended(&self) {
        self.jobs.closed().await;
    }

    /// Queues a duty's messages for signing. The signatures arrive at the event loop as
    /// [`Input::Signed`].
    ///
    /// Errors: the queue is full and the duty is lost, or the thread has ended.
    pub(crate) fn request_signatures(
        &self,
        request: SignRequest,
    ) -> Result<(), TrySendError<Duty>> {
        let duty = request.duty;
        let work = SignerJob::from_fn(move |connection| {
            let signed = connection.signer.call(Sign(to_duty_messages(&request)))?;
            connection.send_to_event_loop(Input::Signed(build_sign_reply(&request, signed)));
            connection.prune_if_due(duty)
        });
        self.queue_for_duty(duty, work)
    }

    /// Queues a duty's messages for an external validator client to sign. The signer checks them
    /// against the signing history and records them, and only the permitted ones are offered to the
    /// client. `messages` are the full messages, in the order of the request.
    ///
    /// Errors: as for [`Self::request_signatures`].
    pub(crate) fn request_client_signatures(
        &self,
        request: SignRequest,
        messages: Vec<DutyMessage>,
        client: ClientHandle,
    ) -> Result<(), TrySendError<Duty>> {
        let duty = request.duty;
        let work = SignerJob::from_fn(move |connection| {
            let results = connection.signer.call(Permit(to_duty_messages(&request)))?;
            let mut checked = Vec::new();
            for (((validator, _), message), result) in
                request.messages.iter().zip(messages).zip(results)
            {
                checked.push((*validator, message, result));
            }

            // This returns the refusals, and any signatures that the client sent in advance. The
            // remaining signatures arrive through the validator API.
            let settled = client.request_signatures(duty, checked);
            connection.send_to_event_loop(Input::SignedByClient(duty, settled));
            connection.prune_if_due(duty)
        });
        self.queue_for_duty(duty, work)
    }

    /// Queues a dry run, which asks the signing history which messages it would refuse. Nothing is
    /// signed or recorded. The result arrives at the event loop as [`Input::Checked`].
    ///
    /// Errors: as for [`Self::request_signatures`].
    pub(crate) fn request_slashing_check(
        &self,
        request: CheckRequest,
    ) -> Result<(), TrySendError<Duty>> {
        let duty = request.duty;
        let work = SignerJob::from_fn(move |connection| {
            let refusals = connection.signer.call(Check(to_signer_messages(&request.messages)))?;
            connection.report_refused_source(&request, &refusals);
            connection.send_to_event_loop(Input::Checked(build_check_reply(&request, refusals)));
            Ok(())
        });
        self.queue_for_duty(duty, work)
    }

    /// Queues a job without waiting. The error names the duty that is lost.
    fn queue_for_duty(&self, duty: Duty, work: SignerJob) -> Result<(), TrySendError<Duty>> {
        self.jobs.try_send(work).map_err(|error| match error {
            TrySendError::Full(_) => TrySendError::Full(duty),
            TrySendError::Closed(_) => TrySendError::Closed(duty),
        })
    }

    /// Queues a job that isn't urgent. Returns `false` and drops the job if the queue is full or
    /// the thread has ended.
    pub(crate) fn try_queue(&self, work: impl Into<SignerJob>) -> bool {
        self.jobs.try_send(work.into()).is_ok()
    }

    /// Returns a sender with which other tasks can queue jobs. It doesn't keep the thread alive.
    pub(crate) fn weak_sender(&self) -> mpsc::WeakSender<SignerJob> {
        self.jobs.downgrade()
    }

    /// Waits until the current request is done and the signing history is closed.
    ///
    /// Errors: [`DriverError::Disk`] if that takes longer than [`CLOSE_TIMEOUT`]. The signer then
    /// still has the database open, and this process must end before another one opens it. No
    /// further signature leaves the thread.
    pub(crate) async fn close(self) -> Result<(), DriverError> {
        self.close_within(CLOSE_TIMEOUT).await
    }

    async fn close_within(self, limit: Duration) -> Result<(), DriverError> {
        // The thread ends once its queue is closed and empty.
        drop(self.jobs);
        match join_within(self.thread, limit).await {
            Some(Ok(())) => Ok(()),
            Some(Err(_)) => {
                tracing::error!("signing thread panicked, signing history is intact");
                Ok(())
            }
            None => Err(DriverError::Disk),
        }
    }
}

/// Converts a request to the signer's format, and adds the proof of the cluster's decision.
fn to_duty_messages(request: &SignRequest) -> DutyMessages {
    DutyMessages {
        messages: to_signer_messages(&request.messages),
        decision: request.decision_proof.as_ref().map(peer_history::encode_proof),
    }
}

fn to_signer_messages(messages: &[(ValidatorPubkey, Signable)]) -> Vec<(ValidatorPubkey, Message)> {
    let message = |signable: &Signable| match *signable {
        Signable::Attestation(_, data) => Message::Vote(data),
        Signable::Block(header) => Message::Block(header),
        Signable::NonSlashable(message) => Message::Free(message),
    };
    messages.iter().map(|(validator, signable)| (*validator, message(signable))).collect()
}

/// Pairs the signer's results, which are in the order of the request, with their validators.
fn build_sign_reply(
    request: &SignRequest,
    signatures: Vec<Result<SignatureBytes, Refusal>>,
) -> SignReply {
    let validators = request.messages.iter().map(|(validator, _)| *validator);
    let signatures = signatures.into_iter().map(|signed| signed.map_err(NoSignature::refused));
    SignReply { duty: request.duty, signatures: validators.zip(signatures).collect() }
}

/// Converts the signer's refusals into the workflow's objections to a proposal.
fn build_check_reply(
    request: &CheckRequest,
    refusals: Vec<(ValidatorPubkey, Refusal)>,
) -> CheckReply {
    let CheckRequest { duty, round, messages } = request;
    let objection = |(validator, refusal): (_, Refusal)| Objection {
        validator,
        slashable: refusal.is_slashable(),
        reason: refusal.to_string(),
    };
    let objections = refusals.into_iter().map(objection).collect();
    CheckReply { duty: *duty, round: *round, checked_count: messages.len(), objections }
}

/// Signs the permitted messages of a request, as the signer of a node does. For simulations.
pub fn sign_request(signer: &mut Signer, spec: &ChainSpec, request: &SignRequest) -> SignReply {
    build_sign_reply(request, sign(signer, spec, to_duty_messages(request)))
}

/// Checks attestations and blocks against the signing history, as the signer of a node does. For
/// simulations.
pub fn check_request(signer: &Signer, spec: &ChainSpec, request: &CheckRequest) -> CheckReply {
    build_check_reply(request, check(signer, spec, &to_signer_messages(&request.messages)))
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc as blocking;

    use hearth_types::{DutyKind, Slot};

    use super::*;

    #[test]
    fn queue_holds_the_preparations_for_two_epochs_of_proposals_and_an_attestation() {
        // Nothing reads the queue, as if the signer were busy.
        let (jobs, _unread) = mpsc::channel::<SignerJob>(SIGNING_QUEUE_CAPACITY);
        let thread = std::thread::spawn(|| {});
        let signing = SigningThread { jobs, thread, in_process_reason: Arc::default() };

        let preparations = (1..=64).map(Slot::new).flat_map(|slot| {
            [DutyKind::ProposerPreferences, DutyKind::BuilderAuth].map(|kind| Duty { slot, kind })
        });
        for duty in preparations.chain([Duty::attester(Slot::new(0))]) {
            let request = SignRequest { duty, messages: Vec::new(), decision_proof: None };
            assert!(signing.request_signatures(request).is_ok(), "{duty} was lost");
        }
    }

    #[tokio::test]
    async fn hanging_disk_does_not_block_a_stop() {
        let (requests, mut waiting) = mpsc::channel::<SignerJob>(SIGNING_QUEUE_CAPACITY);
        let (disk, answers) = blocking::channel::<()>();
        let thread = std::thread::spawn(move || {
            let _disk = answers.recv();
            while waiting.blocking_recv().is_some() {}
        });
        let hangs = SigningThread { jobs: requests, thread, in_process_reason: Arc::default() };
        assert_eq!(hangs.close_within(Duration::from_millis(1)).await, Err(DriverError::Disk));
        drop(disk);

        let (requests, mut waiting) = mpsc::channel::<SignerJob>(SIGNING_QUEUE_CAPACITY);
        let thread = std::thread::spawn(move || while waiting.blocking_recv().is_some() {});
        assert_eq!(
            SigningThread { jobs: requests, thread, in_process_reason: Arc::default() }
                .close()
                .await,
            Ok(())
        );
    }

    #[tokio::test]
    async fn end_of_the_signer_is_noticed_without_a_request() {
        let (told, ended) = blocking::channel();
        let place = SignerPlace {
            installation: Arc::new(hearth_home::Installation::at("none".into())),
            binary: None,
            force_in_process: false,
        };
        let thread = SigningThread::start_thread(move |ended| {
            told.send(ended).unwrap();
            SigningThreadState {
                signer: place.in_process("none".as_ref(), None),
                cluster: None,
                last_pruned_epoch: Epoch::default(),
            }
        });
        let thread = thread.unwrap();
        let ended = tokio::task::spawn_blocking(move || ended.recv().unwrap()()).await;
        ended.unwrap();
        thread.wait_until_ended().await;
        let refused = thread.request(EndEpoch(Epoch::default())).await;
        assert!(matches!(refused, Err(DriverError::Signer)));
    }
}
