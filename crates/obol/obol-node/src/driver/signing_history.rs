//! Exchanges signing history (slashing protection data) with the peers.
//!
//! The nodes of a cluster store each other's signatures, so that a node can recover any that it has
//! lost. This module asks the peers what this node has signed, answers their queries, and stores
//! their signatures. The signing gate, which decides whether this node may sign after a start,
//! counts the replies. See [`crate::peer_history`] for the messages.

use std::sync::Arc;

use hearth_home::clock;
use hearth_obol::wire::signing_history::LEDGER_PROTOCOL;
use hearth_obol_duties::PeerSignature;
use hearth_p2p::{Reply, SendError};
use hearth_signer_process::{HexBytes, RecoverSignatures, StorePeerSignatures};
use hearth_slashing::{Agreements, PeerStatement};
use hearth_types::OperatorIndex;
use tokio_util::task::TaskTracker;

use super::Driver;
use crate::peer_history::{
    HistoryVerifier, VerifiedReply, decode_history_query, encode_history_reply, proofs_to_store,
    verify_history_reply,
};
use crate::reply_delay::reply_delay;
use crate::signing::SignerJob;
use crate::task_result::{HistoryEvent, TaskResult};

impl Driver {
    /// Removes attestations from the cluster's decisions if the validator's duty is in another slot
    /// of that epoch. A consensus leader can name any validator in its proposal.
    pub(super) fn drop_attestations_without_duty(&self, agreed: Agreements) -> Agreements {
        agreed.with_duties(|validator, slot| !self.workflow.attests_elsewhere(validator, slot))
    }

    /// Sends a query to a peer and verifies its reply, in a task. The outcome comes back as a
    /// [`HistoryEvent`].
    pub(super) fn query_history(&self, peer: OperatorIndex, query: Vec<u8>, tasks: &TaskTracker) {
        let host = self.network.host().clone();
        let results = self.task_results.sender.clone();
        let spec = Arc::clone(&self.spec);
        let cluster = self.local.cluster().clone();
        let codec = self.consensus.codec.clone();

        tasks.spawn(async move {
            let event = match host.request(peer, LEDGER_PROTOCOL, query).await {
                Ok(bytes) => {
                    let verify = move || {
                        let verifier =
                            HistoryVerifier { spec: &spec, cluster: &cluster, codec: &codec };
                        verify_history_reply(&bytes, verifier)
                    };
                    let verified = tokio::task::spawn_blocking(verify).await.ok().flatten();
                    HistoryEvent::Replied(peer, verified)
                }
                Err(SendError::Unsupported) => HistoryEvent::Unsupported(peer),
                Err(_) => HistoryEvent::Replied(peer, None),
            };
            let _ = results.send(TaskResult::HistoryEvent(event)).await;
        });
    }

    /// Handles the progress of our query to a peer, or a peer's query whose delay is over.
    pub(super) fn handle_history_event(&mut self, event: HistoryEvent) {
        match event {
            HistoryEvent::Unsupported(peer) => self.gate.scheduler.end_unsupported(peer),
            HistoryEvent::Replied(peer, None) => self.gate.scheduler.end_query(peer, None),
            HistoryEvent::Replied(peer, Some(reply)) => self.store_peer_reply(peer, reply),
            HistoryEvent::Asked(peer, query, reply) => {
                self.read_history_and_reply(peer, &query, reply)
            }
            HistoryEvent::Stored(peer, outcome) => {
                if let Err(error) = &outcome {
                    tracing::error!(%error, "cannot store signing history from peer");
                    // The reply may have contained a signature that our history lacks. So restart
                    // the gate's checks, which asks the peers again before we sign.
                    self.gate.scheduler.restart_checks(self.gate.scheduler.epoch());
                }
                self.gate.scheduler.end_query(peer, outcome.ok());
                self.gate.wake();
            }
        }
    }

    /// Adds what a peer has proven to our signing history. The reply only counts for the signing
    /// gate once it's stored.
    fn store_peer_reply(&mut self, peer: OperatorIndex, reply: VerifiedReply) {
        let VerifiedReply {
            storing_since,
            is_history_complete,
            own_signatures: signed,
            decisions: agreed,
            invalid_proofs: worthless,
        } = reply;
        if worthless > 0 {
            tracing::debug!(%peer, worthless, "ignored invalid proofs in signing history");
        }

        // The gate may hold the decisions back, to store them together with its next fence.
        let agreed = self
            .gate
            .scheduler
            .begin_reply(peer, agreed)
            .map(|agreed| self.drop_attestations_without_duty(agreed));
        let results = self.task_results.sender.clone();
        let now = self.gate.scheduler.epoch();
        let work = SignerJob::new(RecoverSignatures { signed, agreed, now }, move |recovered| {
            // `forgotten` is the latest epoch among the signatures that our history lacked.
            let statement = recovered.map(|forgotten| PeerStatement {
                storing_since,
                is_history_settled: is_history_complete,
                latest_lost_epoch: forgotten,
            });
            let stored = HistoryEvent::Stored(peer, statement);
            let _ = results.blocking_send(TaskResult::HistoryEvent(stored));
        });

        if !self.signing_thread.try_queue(work) {
            self.gate.scheduler.end_query(peer, None);
        }
    }

    /// Replies to an operator with its signatures that we have stored. The reply is delayed while
    /// attestations are being signed, so that it doesn't hold them up.
    pub(super) fn reply_with_history(
        &mut self,
        to: OperatorIndex,
        query: &[u8],
        reply: Reply,
        tasks: &TaskTracker,
    ) {
        // Rate limit. Returning drops `reply`, which closes the stream.
        if !self.gate.scheduler.try_claim_reply(to, self.gate.elapsed_ms()) {
            return;
        }

        let delay = reply_delay(&self.spec, clock::now());
        if delay.is_zero() {
            return self.read_history_and_reply(to, query, reply);
        }

        let results = self.task_results.sender.clone();
        let query = query.to_vec();
        tasks.spawn(async move {
            tokio::time::sleep(delay).await;
            let delayed_query = HistoryEvent::Asked(to, query, reply);
            let _ = results.send(TaskResult::HistoryEvent(delayed_query)).await;
        });
    }

    /// Has the signer read the peer's signatures from our history, and replies with them.
    fn read_history_and_reply(&self, to: OperatorIndex, query: &[u8], reply: Reply) {
        let is_history_complete =
            self.gate.scheduler.rules.is_history_settled(self.gate.scheduler.epoch());
        self.signing_thread.try_queue(SignerJob::new(
            decode_history_query(to.share(), query),
            move |history| match history {
                Ok(history) => reply.send(encode_history_reply(history, is_history_complete)),
                Err(error) => tracing::warn!(%error, "cannot read signing history"),
            },
        ));
    }

    /// Stores the peers' signatures, so that we can answer their queries later. This runs in a
    /// task, because aggregating the signatures into proofs takes milliseconds.
    pub(super) fn store_peer_signatures(
        &self,
        signatures: Vec<PeerSignature>,
        tasks: &TaskTracker,
    ) {
        let cluster = self.local.cluster().clone();
        let signing = self.signing_thread.weak_sender();
        tasks.spawn_blocking(move || {
            let mut proofs_by_duty = Vec::new();
            for (duty, proofs) in proofs_to_store(&cluster, &signatures) {
                let proofs = proofs.into_iter().map(|(share, proof)| (share, HexBytes(proof)));
                proofs_by_duty.push((duty, proofs.collect()));
            }

            let work = SignerJob::new(StorePeerSignatures(proofs_by_duty), |stored| {
                if let Err(error) = stored {
                    tracing::warn!(%error, "cannot store signatures of peers");
                }
            });

            // The signing thread has ended if the node is stopping.
            if let Some(signing) = signing.upgrade() {
                drop(signing.blocking_send(work));
            }
        });
    }
}
