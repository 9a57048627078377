//! Publishes an execution payload envelope through one beacon node.
//!
//! A beacon node only accepts an envelope once it has imported the block, and its response to the
//! block doesn't show that, because it may be importing another operator's copy. An early envelope
//! can be lost for good: Nimbus and Teku queue it without its blobs. So the envelope waits until
//! the node shows the block's header. Some nodes show it before the import has ended, so every
//! refusal is retried too.

use std::time::Duration;

use hearth_types::{ChainSpec, Proposal, Root, SignatureBytes, Slot, UnixMillis};
use tokio::time::{Instant, sleep, timeout_at};

use crate::block_id::BlockId;
use crate::error::{BeaconError, Problem};
use crate::node::{BeaconNode, is_already_known};

/// Pause between requests for the block's header.
const IMPORT_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// When a payload is sent.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PayloadSchedule {
    /// When to stop waiting for the block's import.
    send_by: Instant,
    /// When the last retry starts, just before the payload is due.
    last_retry: Instant,
    slot_duration: Duration,
}

impl PayloadSchedule {
    /// The schedule for the payload of `slot`, in a request that ends at `deadline`.
    pub(crate) fn new(spec: &ChainSpec, slot: Slot, now: UnixMillis, deadline: Instant) -> Self {
        let start = Instant::now();
        let time_left = deadline.saturating_duration_since(start);
        let instant =
            |at: UnixMillis| start + Duration::from_millis(at.millis_since(now)).min(time_left);

        // A late payload gets as much time for retries as one that has waited for its block in
        // vain, because the next proposer may still build on it.
        let send_by = spec.publish_payload_by(slot);
        let retry_ms = spec.payload_due(slot).millis_since(send_by);
        let retry_ms = retry_ms.saturating_sub(spec.slot_ms() / 48);
        Self {
            send_by: instant(send_by),
            last_retry: instant(send_by.max(now).saturating_add(retry_ms)),
            slot_duration: Duration::from_millis(spec.slot_ms()),
        }
    }

    /// The pauses between attempts: 250 ms, 500 ms and then a second each on mainnet. That allows
    /// eight attempts, each of which may carry 5 MB. Like any submission, a payload is also sent
    /// again if the last error is temporary.
    fn pauses(self) -> impl Iterator<Item = Duration> {
        let fractions = [48, 24, 12, 12, 12, 12, 12];
        fractions.into_iter().map(move |fraction| self.slot_duration / fraction)
    }
}

impl BeaconNode {
    /// Publishes a payload once this node has imported its block, or when waiting longer would make
    /// it late. Retries after any error until the payload is due.
    ///
    /// There's only one request at a time, since a second one would slow down the upload of the
    /// first.
    pub(crate) async fn publish_payload(
        &self,
        proposal: &Proposal,
        signature: &SignatureBytes,
        schedule: PayloadSchedule,
    ) -> Result<(), BeaconError> {
        let _timed_out =
            timeout_at(schedule.send_by, self.wait_for_import(proposal.header.root())).await;

        let mut pauses = schedule.pauses();
        let mut was_refused = false;
        loop {
            let Err(error) = self.post_envelope(proposal, signature).await else { return Ok(()) };

            // If the node has the envelope already, another operator or beacon node has published
            // it. But once the node has refused ours, it may only have queued that copy.
            if !was_refused && is_duplicate(&error) {
                return Ok(());
            }
            was_refused |= !error.problem.is_unreachable();

            let time_left = schedule.last_retry.saturating_duration_since(Instant::now());
            match pauses.next() {
                Some(pause) if !time_left.is_zero() => sleep(pause.min(time_left)).await,
                _ => return Err(error),
            }
        }
    }

    /// Waits until the node shows a block's header, which may never happen.
    async fn wait_for_import(&self, block: Root) {
        loop {
            match self.header(BlockId::Root(block)).await {
                Ok(Some(_)) | Err(BeaconError { problem: Problem::Optimistic, .. }) => return,
                Ok(None) | Err(_) => sleep(IMPORT_POLL_INTERVAL).await,
            }
        }
    }
}

fn is_duplicate(error: &BeaconError) -> bool {
    matches!(&error.problem, Problem::Status { message, .. } if is_already_known(message))
}
