//! Submits signed duties to all beacon nodes at once, and retries until each message has been
//! accepted by at least one of them, every failure is permanent, or the deadline has passed.

use std::sync::Arc;
use std::time::Duration;

use hearth_duties::{BeaconFailure, SignedDuty};
use hearth_types::{Epoch, ForkName, ProposerPreferences, SignedObject, Slot, UnixMillis};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use crate::batch::{PendingEntries, Rejection};
use crate::error::BeaconError;
use crate::fallback::RequestErrors;
use crate::node::BeaconNode;
use crate::nodes::BeaconNodes;
use crate::retry::retry_delays;
use crate::submit_payload::PayloadSchedule;

impl BeaconNodes {
    /// Submits a signed duty; see [`Self::submit_until`].
    pub(crate) async fn submit_finished(
        &self,
        deadline: Instant,
        now: UnixMillis,
        slot: Slot,
        finished: SignedDuty,
    ) -> Result<(), BeaconFailure> {
        let epoch = Some(self.spec.epoch_of(slot));
        let scheduled = self.spec.forks.at(self.spec.epoch_of(slot));
        let fork = scheduled.map_err(|error| BeaconFailure::Refused(error.to_string()))?.name;

        // Exits are exempt: they have the same format in every fork, and may name an old epoch.
        if fork < ForkName::Electra && !matches!(finished, SignedDuty::Exits(_)) {
            let reason = format!(
                "duties in {} have a different format; Electra is the first fork supported",
                fork.as_str()
            );
            return Err(BeaconFailure::Refused(reason));
        }

        match finished {
            SignedDuty::Attestations(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Arc<[_]>| async move {
                    node.submit_attestations(fork, &batch).await
                };
                self.submit_until(deadline, epoch, all, submit).await
            }
            SignedDuty::Block(proposal, signature) => {
                let send = |node: Arc<BeaconNode>| {
                    let proposal = Arc::clone(&proposal);
                    async move { node.publish_block(&proposal, &signature).await }
                };
                let within = |node: &BeaconNode| node.publish_response_time(&proposal);
                self.broadcast_until(deadline, epoch, within, send).await
            }
            SignedDuty::Payload(proposal, signature) => {
                let schedule = PayloadSchedule::new(&self.spec, slot, now, deadline);
                let submit = |node: Arc<BeaconNode>, _: Arc<[()]>| {
                    let proposal = Arc::clone(&proposal);
                    async move {
                        node.publish_payload(&proposal, &signature, schedule).await?;
                        Ok(Vec::new())
                    }
                };
                self.submit_until(deadline, epoch, vec![()], submit).await
            }
            SignedDuty::PayloadAttestations(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Arc<[_]>| async move {
                    node.submit_payload_votes(&batch).await
                };
                self.submit_until(deadline, epoch, all, submit).await
            }
            SignedDuty::Preferences(signed) => self.submit_preferences(deadline, signed).await,
            SignedDuty::Aggregates(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Arc<[_]>| async move {
                    node.submit_aggregates(fork, &batch).await
                };
                self.submit_until(deadline, epoch, all, submit).await
            }
            SignedDuty::SyncMessages(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Arc<[_]>| async move {
                    node.submit_sync_votes(&batch).await
                };
                self.submit_until(deadline, epoch, all, submit).await
            }
            SignedDuty::Contributions(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Arc<[_]>| async move {
                    node.submit_contributions(&batch).await
                };
                self.submit_until(deadline, epoch, all, submit).await
            }
            SignedDuty::Exits(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Arc<[_]>| async move {
                    node.submit_exits(&batch).await
                };
                self.submit_until(deadline, epoch, all, submit).await
            }
        }
    }

    /// Submits proposer preferences; see [`Self::submit_until`].
    pub(crate) async fn submit_preferences(
        &self,
        deadline: Instant,
        signed: SignedObject<ProposerPreferences>,
    ) -> Result<(), BeaconFailure> {
        let epoch = Some(self.spec.epoch_of(signed.message.proposal_slot));
        let submit = |node: Arc<BeaconNode>, batch: Arc<[_]>| async move {
            node.submit_preferences(&batch).await
        };
        self.submit_until(deadline, epoch, vec![signed], submit).await
    }

    /// Publishes a block, and succeeds once any node has accepted it. `within` gives the time that
    /// each node has to respond. A node that takes longer gets another request, while its first one
    /// keeps running.
    async fn broadcast_until<Answer>(
        &self,
        deadline: Instant,
        epoch: Option<Epoch>,
        within: impl Fn(&BeaconNode) -> Duration,
        send: impl Fn(Arc<BeaconNode>) -> Answer,
    ) -> Result<(), BeaconFailure>
    where
        Answer: Future<Output = Result<(), BeaconError>> + Send + 'static,
    {
        // Fires when any request succeeds, even one that was already counted as late.
        let accepted = CancellationToken::new();
        let submit = |node: Arc<BeaconNode>, _: Arc<[()]>| {
            let within = within(&node);
            let accepted = accepted.clone();
            let request = send(Arc::clone(&node));
            let request = self.background_submissions.spawn(async move {
                let answer = request.await;
                if answer.is_ok() {
                    accepted.cancel();
                }
                answer
            });
            async move {
                let in_time = timeout(within, request).await.ok().and_then(Result::ok);
                in_time
                    .unwrap_or_else(|| Err(node.publish_timeout_error(within)))
                    .map(|()| Vec::new())
            }
        };

        // The data is submitted as a batch with one placeholder entry, to reuse the retry loop.
        tokio::select! {
            outcome = self.submit_until(deadline, epoch, vec![()], submit) => outcome,
            () = accepted.cancelled() => Ok(()),
        }
    }

    /// Submits `entries` to all nodes on our chain at once. Retries until each entry has been
    /// accepted by some node, every failure is permanent, or the deadline has passed.
    async fn submit_until<T, Answer>(
        &self,
        deadline: Instant,
        epoch: Option<Epoch>,
        mut entries: Vec<T>,
        submit: impl Fn(Arc<BeaconNode>, Arc<[T]>) -> Answer,
    ) -> Result<(), BeaconFailure>
    where
        T: Clone,
        Answer: Future<Output = Result<Vec<Rejection>, BeaconError>> + Send + 'static,
    {
        let submit = |node: Arc<BeaconNode>, batch| {
            submit(node.with_deadline(self.request_deadline(deadline)), batch)
        };

        let mut last_errors = RequestErrors::default();
        // Resolves to whether every entry was accepted.
        let attempts = async {
            let mut next_delay = retry_delays();
            while !entries.is_empty() {
                let batch: Arc<[T]> = entries.as_slice().into();
                let (pending, errors) = self.submit(epoch, batch, &submit).await;

                // Only the entries that no node has accepted are sent again.
                let mut index = 0..;
                entries.retain(|_| index.next().is_some_and(|index| pending.contains(index)));

                last_errors = errors;
                last_errors.messages.extend(pending.describe());
                last_errors.temporary |= pending.is_temporary();
                last_errors.refused |= pending.describe().is_some();

                if entries.is_empty() {
                    break;
                }
                if !last_errors.temporary {
                    return false;
                }
                sleep(next_delay()).await;
            }
            true
        };

        match timeout_at(deadline, attempts).await {
            Ok(true) => Ok(()),
            Ok(false) => Err(last_errors.into_failure()),
            Err(_) => Err(last_errors.into_unreachable()),
        }
    }

    /// Submits one batch to all nodes of our chain. Waits until all entries were accepted or all
    /// nodes have answered.
    ///
    /// The requests to slower nodes keep running after this returns, because the fastest node may
    /// have no peers to broadcast to.
    async fn submit<T, Answer>(
        &self,
        epoch: Option<Epoch>,
        batch: Arc<[T]>,
        submit: impl Fn(Arc<BeaconNode>, Arc<[T]>) -> Answer,
    ) -> (PendingEntries, RequestErrors)
    where
        Answer: Future<Output = Result<Vec<Rejection>, BeaconError>> + Send + 'static,
    {
        let on_our_chain = || -> Vec<usize> {
            let statuses = self.statuses.borrow();
            let shares =
                statuses.iter().enumerate().filter(|(_, status)| status.shares_chain_at(epoch));
            shares.map(|(index, _)| index).collect()
        };
        let mut targets = on_our_chain();
        if targets.is_empty() {
            self.recheck().await;
            targets = on_our_chain();
        }

        let (answers, mut incoming) =
            mpsc::channel::<(usize, Result<Vec<Rejection>, BeaconError>)>(self.nodes.len().max(1));
        for index in targets {
            let Some(node) = self.nodes.get(index).cloned() else { continue };
            let answer = submit(node, Arc::clone(&batch));
            let answers = answers.clone();
            self.background_submissions.spawn(async move {
                let answer = answer.await;
                // The receiver is gone once other nodes have accepted the batch.
                let _ = answers.send((index, answer)).await;
            });
        }
        drop(answers);

        let mut pending = PendingEntries::all(batch.len());
        let mut errors = RequestErrors::default();
        while let Some((index, answer)) = incoming.recv().await {
            match answer {
                Ok(rejections) => pending.remove_accepted(&rejections),
                Err(error) => {
                    self.record_error(index, &error);
                    errors.add(&error);
                }
            }
            if pending.is_empty() {
                break;
            }
        }

        // If nothing explains the entries that are left, report the status of each node instead.
        let has_no_reason = errors.messages.is_empty() && pending.describe().is_none();
        if has_no_reason && !pending.is_empty() {
            errors.temporary = true;
            errors.messages =
                self.statuses.borrow().iter().map(|status| status.unusable_reason(epoch)).collect();
        }
        (pending, errors)
    }
}
