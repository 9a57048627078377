//! The protocol in which each operator proves to the others that it holds its key shares.
//!
//! A node sends a random *challenge*, and the peer signs it with its key shares. The result appears
//! in the status, so that it can be checked before a deposit.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hearth_crypto::Signature;
use hearth_monitor::status::{KeyShareCheck, ViewPart};
use hearth_obol::wire::key_shares::{
    Challenge, KEY_SHARES_FRAME_BYTES, KEY_SHARES_PROTOCOL, encode_key_shares_response,
};
use hearth_p2p::{Reply, SendError};
use hearth_types::OperatorIndex;
use tokio::time::Instant;

use super::{Effect, NodeContext, PeerProtocol, ProtocolEvent};
use crate::facts;
use crate::signing::{NonDutySignError, NonDutySigningRequest};

/// The shortest time between two proofs for one operator. An operator may ask twice when it
/// reconnects.
const MIN_PROOF_INTERVAL: Duration = Duration::from_secs(5);
/// How long a result counts before we challenge that peer again.
const PROOF_LIFETIME: Duration = Duration::from_secs(600);

/// Challenges the peers, and answers their challenges.
#[derive(Debug)]
pub(crate) struct KeyShareProofs {
    /// Whether an external validator client holds our key shares, in which case we can't prove
    /// them.
    in_client: bool,
    /// When each operator last challenged us.
    asked_by: BTreeMap<OperatorIndex, Instant>,
    /// When our last challenge to each operator had a result.
    checked_at: BTreeMap<OperatorIndex, Instant>,
}

impl KeyShareProofs {
    pub(crate) fn new(in_client: bool) -> Self {
        Self { in_client, asked_by: BTreeMap::new(), checked_at: BTreeMap::new() }
    }

    /// Records the result of our challenge to a peer, and shows it in the status.
    pub(super) fn store(
        &mut self,
        from: OperatorIndex,
        check: KeyShareCheck,
        node: &NodeContext<'_>,
    ) {
        self.checked_at.insert(from, Instant::now());
        node.status.show(ViewPart::KeyShares(from, check));
    }

    /// Challenges a peer if its proof is missing or old.
    fn challenge_if_due(&self, peer: OperatorIndex, node: &NodeContext<'_>) {
        let has_recent_result =
            self.checked_at.get(&peer).is_some_and(|at| at.elapsed() < PROOF_LIFETIME);
        if has_recent_result {
            return;
        }

        let challenge = Challenge::new(rand::random());
        let host = node.host.clone();
        let results = node.results.clone();
        let id = node.id;
        let me = node.me;
        let spec = Arc::clone(node.spec);
        let cluster = node.cluster.clone();
        node.tasks.spawn(async move {
            let check =
                match host.request(peer, KEY_SHARES_PROTOCOL, challenge.encode_request(id)).await {
                    Ok(answer) => {
                        // Verifying takes a pairing (a millisecond), so it runs on a blocking
                        // thread.
                        let judge = move || {
                            challenge.verify_response(&answer, &cluster, id, peer, me, &spec)
                        };
                        let Ok(outcome) = tokio::task::spawn_blocking(judge).await else { return };
                        facts::key_share_check(outcome)
                    }
                    Err(SendError::Unsupported) => KeyShareCheck::Unable,
                    // `on_minute` tries again.
                    Err(_) => return,
                };
            let _ = results.send(ProtocolEvent::KeyShares(peer, check)).await;
        });
    }
}

impl PeerProtocol for KeyShareProofs {
    fn protocol(&self) -> (&'static str, usize) {
        (KEY_SHARES_PROTOCOL, KEY_SHARES_FRAME_BYTES)
    }

    fn on_connected(&mut self, peer: OperatorIndex, node: &NodeContext<'_>) {
        self.challenge_if_due(peer, node);
    }

    /// Forgets that the peer was checked, because it may come back with different files.
    fn on_disconnected(&mut self, peer: OperatorIndex) {
        self.checked_at.remove(&peer);
    }

    /// Replies to a challenge with a proof of our key shares. Ignores operators that ask too often.
    /// A challenge for another cluster gets no proof.
    fn on_request(
        &mut self,
        from: OperatorIndex,
        question: &[u8],
        reply: Reply,
        node: &NodeContext<'_>,
    ) -> Option<Effect> {
        let last_asked = self.asked_by.get(&from);
        if last_asked.is_some_and(|at| at.elapsed() < MIN_PROOF_INTERVAL) {
            return None;
        }

        let id = node.id;
        let Some(challenge) = Challenge::read(question, id) else {
            // Reply without signatures. That still tells the peer which cluster lock we have.
            reply.send(encode_key_shares_response(id, &[]));
            return None;
        };

        self.asked_by.insert(from, Instant::now());
        if self.in_client {
            reply.send(encode_key_shares_response(id, &[]));
            return None;
        }

        let message = challenge.message(id, from.share());
        let messages = challenge
            .selected_validators(node.cluster)
            .map(|(validator, _)| (*validator, message))
            .collect();
        let on_signed = move |signatures: Result<Vec<Signature>, NonDutySignError>| match signatures
        {
            Ok(signatures) => reply.send(encode_key_shares_response(id, &signatures)),
            Err(error) => tracing::warn!(error = error.to_string(), "cannot prove our key shares"),
        };
        Some(Effect::Prove(NonDutySigningRequest { messages, on_signed: Box::new(on_signed) }))
    }

    fn on_minute(&mut self, node: &NodeContext<'_>) {
        for peer in node.peers {
            self.challenge_if_due(*peer, node);
        }
    }
}
