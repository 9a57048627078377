//! Submits signed duties to all beacon nodes at once, and retries until each message has been
//! accepted by at least one of them, or the deadline has passed.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hearth_duties::{BeaconFailure, SignedDuty};
use hearth_types::{Duty, Epoch, ForkName, UnixMillis};
use tokio::time::Instant;

use crate::attempts::{Attempts, Limits};
use crate::batch::Rejection;
use crate::error::{BeaconError, short};
use crate::node::BeaconNode;
use crate::nodes::BeaconNodes;

/// After this many failed attempts, a node's refusal is no longer put down to a block that it's
/// still importing. On mainnet, the last of them comes 650 ms after the first.
pub const LASTING_REFUSAL_ATTEMPTS: usize = 3;

/// How a signed duty is submitted.
#[derive(Clone, Copy)]
struct Submission<'a> {
    limits: Limits,
    epoch: Epoch,
    /// Whether a rejected message can't become valid by the deadline. That only applies to exits,
    /// where someone may be waiting for the reason.
    is_rejection_final: bool,
    /// How many failures at every usable node it takes until `on_refused` is called.
    failures_to_report: usize,
    on_refused: &'a (dyn Fn() + Sync),
}

/// The failure of a duty that no longer exists.
pub(crate) fn removed_by_izar() -> BeaconFailure {
    BeaconFailure::Refused("the Izar upgrade has removed this duty".to_owned())
}

impl BeaconNodes {
    /// Submits a signed duty; see [`Self::submit_until`].
    pub(crate) async fn submit_finished(
        &self,
        deadline: Instant,
        now: UnixMillis,
        duty: Duty,
        finished: SignedDuty,
        on_refused: &(dyn Fn(Duty) + Sync),
    ) -> Result<(), BeaconFailure> {
        let slot = duty.slot;
        let report = || on_refused(duty);
        let epoch = self.spec.epoch_of(slot);
        let is_exit = matches!(finished, SignedDuty::Exits(_));
        let mut submission = Submission {
            limits: Limits::until(deadline),
            epoch,
            is_rejection_final: is_exit,
            failures_to_report: LASTING_REFUSAL_ATTEMPTS,
            on_refused: &|| (),
        };
        let scheduled = self.spec.forks.at(epoch);
        let fork = scheduled.map_err(|error| BeaconFailure::Refused(error.to_string()))?.name;

        // Exits are exempt: they have the same format in every fork, and may name an old epoch.
        if fork < ForkName::Electra && !is_exit {
            let reason = format!(
                "duties in {} have a different format; Electra is the first fork supported",
                fork.as_str()
            );
            return Err(BeaconFailure::Refused(reason));
        }

        match finished {
            SignedDuty::Aggregates(_)
            | SignedDuty::SyncMessages(_)
            | SignedDuty::Contributions(_)
            | SignedDuty::Exits(_)
                if fork >= ForkName::Izar =>
            {
                Err(removed_by_izar())
            }
            SignedDuty::Block(proposal, _) if !proposal.has_whole_block() => {
                Err(BeaconFailure::Refused("another operator holds the block".to_owned()))
            }
            SignedDuty::Attestations(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Vec<_>| async move {
                    node.submit_attestations(fork, &batch).await
                };
                self.submit_until(submission, all, submit).await
            }
            SignedDuty::Block(proposal, signature) => {
                submission.limits.patience =
                    self.nodes.first().map(|node| node.publish_response_time(&proposal));
                // Only this operator has a block of Izar, and it has no time for retries.
                if fork >= ForkName::Izar {
                    submission =
                        Submission { failures_to_report: 1, on_refused: &report, ..submission };
                }
                let submit = |node: Arc<BeaconNode>, _| {
                    let (proposal, signature) = (Arc::clone(&proposal), signature.clone());
                    async move { node.publish_block(&proposal, &signature).await.map(|()| Vec::new()) }
                };
                self.submit_until(submission, vec![()], submit).await
            }
            SignedDuty::Payload(proposal, signature) => {
                let wait = self.spec.publish_payload_by(slot).millis_since(now);
                let wait = Duration::from_millis(wait).min(deadline.duration_since(Instant::now()));
                let send_by = Instant::now() + wait;
                let submit = |node: Arc<BeaconNode>, _| {
                    let (proposal, signature) = (Arc::clone(&proposal), signature.clone());
                    async move {
                        node.publish_payload(&proposal, &signature, send_by).await?;
                        Ok(Vec::new())
                    }
                };
                let submission = Submission { on_refused: &report, ..submission };
                self.submit_until(submission, vec![()], submit).await
            }
            SignedDuty::PayloadAttestations(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Vec<_>| async move {
                    node.submit_payload_votes(fork, &batch).await
                };
                self.submit_until(submission, all, submit).await
            }
            SignedDuty::Preferences(signed) => {
                let submit = |node: Arc<BeaconNode>, batch: Vec<_>| async move {
                    node.submit_preferences(fork, &batch).await
                };
                self.submit_until(submission, vec![signed], submit).await
            }
            SignedDuty::Aggregates(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Vec<_>| async move {
                    node.submit_aggregates(fork, &batch).await
                };
                self.submit_until(submission, all, submit).await
            }
            SignedDuty::SyncMessages(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Vec<_>| async move {
                    node.submit_sync_votes(&batch).await
                };
                self.submit_until(submission, all, submit).await
            }
            SignedDuty::Contributions(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Vec<_>| async move {
                    node.submit_contributions(&batch).await
                };
                self.submit_until(submission, all, submit).await
            }
            SignedDuty::Exits(all) => {
                let submit = |node: Arc<BeaconNode>, batch: Vec<_>| async move {
                    node.submit_exits(&batch).await
                };
                self.submit_until(submission, all, submit).await
            }
        }
    }

    /// Sends data to a node on our chain, even one that is syncing or has failed. The request keeps
    /// running if the future is dropped, because a faster node may have no peers to broadcast to.
    pub(crate) fn send_in_background<T: Send + 'static>(
        &self,
        index: usize,
        epoch: Option<Epoch>,
        request: impl Future<Output = Result<T, BeaconError>> + Send + 'static,
    ) -> impl Future<Output = Result<T, BeaconFailure>> {
        // A shutdown doesn't wait for a node that is known not to respond.
        let is_reachable = self.is_reachable(index);
        let task = self.check_chain(index, epoch).map(|()| {
            if is_reachable {
                self.background_submissions.spawn(request)
            } else {
                tokio::spawn(request)
            }
        });
        async move {
            let answer =
                task?.await.map_err(|error| BeaconFailure::Unreachable(error.to_string()))?;
            answer.map_err(|error| self.record_error(index, &error))
        }
    }

    fn is_reachable(&self, index: usize) -> bool {
        self.statuses.borrow().get(index).is_some_and(|status| status.reachable)
    }

    /// Whether a node may accept a submission for this epoch.
    fn is_usable(&self, index: usize, epoch: Epoch) -> bool {
        self.is_reachable(index) && self.check_chain(index, Some(epoch)).is_ok()
    }

    /// Submits `entries` to all nodes at once. A retry only has the entries that no node has
    /// accepted yet.
    async fn submit_until<T, Answer>(
        &self,
        submission: Submission<'_>,
        entries: Vec<T>,
        submit: impl Fn(Arc<BeaconNode>, Vec<T>) -> Answer,
    ) -> Result<(), BeaconFailure>
    where
        T: Clone,
        Answer: Future<Output = Result<Vec<Rejection>, BeaconError>> + Send + 'static,
    {
        let Submission { limits, epoch, is_rejection_final, failures_to_report, on_refused } =
            submission;
        let unaccepted = Mutex::new(BTreeSet::from_iter(0..entries.len()));
        let unaccepted = || unaccepted.lock().unwrap_or_else(PoisonError::into_inner);

        // An attempt only succeeds with a failure inside if that failure is final.
        let attempt = |index, node: Arc<BeaconNode>| {
            let positions = Vec::from_iter(unaccepted().iter().copied());
            let batch = positions.iter().filter_map(|at| entries.get(*at)).cloned().collect();
            let name = node.name().clone();
            let request = self.send_in_background(index, Some(epoch), submit(node, batch));
            async move {
                let rejections = request.await?;
                let rejected: BTreeSet<_> =
                    rejections.iter().filter_map(|it| positions.get(it.index)).collect();
                unaccepted().retain(|at| rejected.contains(at));
                let Some(first) = rejections.first() else { return Ok(Ok(())) };
                let refusal = BeaconFailure::Refused(format!(
                    "{name}: {} of the signed messages not accepted: {}",
                    rejected.len(),
                    short(&first.message)
                ));
                if is_rejection_final { Ok(Err(refusal)) } else { Err(refusal) }
            }
        };

        let all = 0..self.nodes.len();
        let mut attempts = Attempts::new(self, limits, attempt);
        if !entries.is_empty() {
            attempts.start(all.clone());
        }

        let mut final_refusal = None;
        while !unaccepted().is_empty() {
            if all.clone().all(|index| attempts.ended(index) > 0)
                && let Some(refusal) = final_refusal
            {
                return Err(refusal);
            }
            match attempts.next().await {
                Some((_, Some(Err(refusal)))) => final_refusal = Some(refusal),
                Some((_, None)) => {
                    let mut usable = all.clone().filter(|index| self.is_usable(*index, epoch));
                    if usable.all(|index| attempts.ended(index) >= failures_to_report) {
                        on_refused();
                    }
                }
                Some(_) => {}
                None => return Err(final_refusal.unwrap_or_else(|| attempts.into_failure())),
            }
        }
        Ok(())
    }
}
