//! Passes the peers' requests about splits on to their delivery, which runs outside the event loop.
//!
//! Source: hearth.md 16.

use std::collections::BTreeMap;
use std::sync::Arc;

use hearth_obol::wire::splits::{SPLITS_FRAME_BYTES, SPLITS_PROTOCOL};
use hearth_p2p::Reply;
use hearth_types::OperatorIndex;
use tokio::sync::Semaphore;

use super::{Effect, NodeContext, PeerProtocol};
use crate::splits::SplitsHandle;

/// An honest peer has at most one open request of each kind.
const MAX_OPEN_REQUESTS: usize = 4;

#[derive(Default)]
pub(crate) struct SplitRequests {
    delivery: Option<SplitsHandle>,
    open: BTreeMap<OperatorIndex, Arc<Semaphore>>,
}

impl SplitRequests {
    /// Until this is called, requests get no reply.
    pub(crate) fn set_delivery(&mut self, delivery: SplitsHandle) {
        self.delivery = Some(delivery);
    }
}

impl PeerProtocol for SplitRequests {
    fn protocol(&self) -> (&'static str, usize) {
        (SPLITS_PROTOCOL, SPLITS_FRAME_BYTES)
    }

    fn on_connected(&mut self, peer: OperatorIndex, _node: &NodeContext<'_>) {
        if let Some(delivery) = &self.delivery {
            delivery.on_connected(peer);
        }
    }

    fn on_request(
        &mut self,
        from: OperatorIndex,
        question: &[u8],
        reply: Reply,
        node: &NodeContext<'_>,
    ) -> Option<Effect> {
        let delivery = self.delivery.clone()?;
        let open =
            self.open.entry(from).or_insert_with(|| Semaphore::new(MAX_OPEN_REQUESTS).into());
        let permit = Arc::clone(open).try_acquire_owned().ok()?;

        let question = question.to_vec();
        node.tasks.spawn(async move {
            let answer = delivery.answer(from, &question).await;
            drop(permit);
            reply.send(answer.unwrap_or_default());
        });
        None
    }
}
