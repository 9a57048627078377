//! The protocol with which a node checks that a new beacon node follows the same chain as the other
//! operators: it asks them for the root of a block.
//!
//! A request is a slot number. The reply is the root of that slot's block, or empty if the peer has
//! none.
//!
//! Source: hearth.md 13.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use hearth_api::error::UiError;
use hearth_beacon::{BeaconNodes, BlockId};
use hearth_p2p::Reply;
use hearth_types::{OperatorIndex, Root, Slot};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};

use super::{Effect, NodeContext, PeerProtocol, PeerProtocolsHandle, ProtocolEvent};

const PROTOCOL: &str = "/hearth/root/1.0.0";
const FRAME_BYTES: usize = 32;
/// Shortest time between two replies to one operator.
const MIN_REPLY_INTERVAL: Duration = Duration::from_secs(5);
/// Time limit for the reply of an operator.
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);

/// The root from each other operator, or `None` for an operator that sent none.
pub(crate) type Roots = Vec<Option<Root>>;

/// Answers the other operators' requests for block roots.
#[derive(Default)]
pub(crate) struct BlockRoots {
    beacon: Option<Arc<BeaconNodes>>,
    /// Time of the last reply to each operator.
    answered: BTreeMap<OperatorIndex, Instant>,
}

impl BlockRoots {
    /// Sets the beacon nodes that the roots come from. Until then, requests get no reply.
    pub(crate) fn set_beacon_nodes(&mut self, beacon: Arc<BeaconNodes>) {
        self.beacon = Some(beacon);
    }

    /// Decodes a request and applies the rate limit. Returns the requested slot if it should be
    /// answered, and records that reply. Other requests never reach the beacon node.
    fn accept(&mut self, from: OperatorIndex, question: &[u8], now: Instant) -> Option<Slot> {
        let slot = Slot::new(u64::from_be_bytes(question.try_into().ok()?));
        if self
            .answered
            .get(&from)
            .is_some_and(|before| now.duration_since(*before) < MIN_REPLY_INTERVAL)
        {
            return None;
        }
        self.answered.insert(from, now);
        Some(slot)
    }
}

/// Asks all other operators for a slot's block root, and sends the results to `reply`.
pub(super) fn request(slot: Slot, reply: oneshot::Sender<Roots>, node: &NodeContext<'_>) {
    let host = node.host.clone();
    let peers = node.peers.to_vec();
    node.tasks.spawn(async move {
        let host = &host;
        let fetch_root = |peer| async move {
            let answer = timeout(
                REPLY_TIMEOUT,
                host.request(peer, PROTOCOL, slot.get().to_be_bytes().to_vec()),
            );
            // A timeout, a failed request and a reply of the wrong length all give `None`.
            answer.await.ok()?.ok()?.try_into().ok().map(Root::new)
        };
        let _ = reply.send(join_all(peers.into_iter().map(fetch_root)).await);
    });
}

impl PeerProtocolsHandle {
    /// Returns the root that each other operator has for a slot's block, or `None` for an operator
    /// that sent none. The roots aren't verified, so any of them may be a lie.
    pub async fn block_roots(&self, slot: Slot) -> Result<Vec<Option<Root>>, UiError> {
        self.0.request(|reply| ProtocolEvent::BlockRoots(slot, reply)).await
    }
}

impl PeerProtocol for BlockRoots {
    fn protocol(&self) -> (&'static str, usize) {
        (PROTOCOL, FRAME_BYTES)
    }

    fn on_connected(&mut self, _: OperatorIndex, _: &NodeContext<'_>) {}

    fn on_request(
        &mut self,
        from: OperatorIndex,
        question: &[u8],
        reply: Reply,
        node: &NodeContext<'_>,
    ) -> Option<Effect> {
        let slot = self.accept(from, question, Instant::now())?;
        let beacon = self.beacon.clone()?;
        node.tasks.spawn(async move {
            let header = beacon
                .header(BlockId::Slot(slot))
                .await
                .ok()
                .flatten()
                .filter(|header| header.canonical);
            reply.send(header.map(|header| header.root.as_bytes().to_vec()).unwrap_or_default());
        });
        None
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::operator;

    use super::*;

    #[test]
    fn thousand_requests_in_a_second_cause_one_question_to_the_beacon_node() {
        let mut roots = BlockRoots::default();
        let start = Instant::now();
        let question = 7_u64.to_be_bytes();
        assert_eq!(roots.accept(operator(1), &question[1..], start), None);
        for from in [operator(1), operator(2)] {
            let moments = (0..1_000).map(|ms| start + Duration::from_millis(ms));
            let slots =
                Vec::from_iter(moments.filter_map(|now| roots.accept(from, &question, now)));
            assert_eq!(slots, [Slot::new(7)]);
        }
        assert!(roots.accept(operator(1), &question, start + MIN_REPLY_INTERVAL).is_some());
    }
}
