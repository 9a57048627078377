//! Publishes an execution payload envelope through one beacon node.
//!
//! A beacon node only accepts an envelope once it has imported the block, and its response to the
//! block doesn't show that, because it may be importing another operator's copy. An early envelope
//! can be lost for good: Nimbus and Teku queue it without its blobs. So the envelope waits until
//! the node shows the block's header. Some nodes show it before the import has ended, and then
//! a retry gets through.

use std::time::Duration;

use hearth_types::{ForkName, Proposal, ValidatorSignature};
use tokio::time::{Instant, sleep, timeout_at};

use crate::block_id::BlockId;
use crate::error::{BeaconError, Problem};
use crate::node::{BeaconNode, is_already_known, none_if_not_found};
use crate::retry::retry_delays;

/// Pause between requests for the block's header.
const IMPORT_POLL_INTERVAL: Duration = Duration::from_millis(50);

impl BeaconNode {
    /// Publishes a payload once this node has imported its block, or at `send_by`, when waiting
    /// longer would make it late.
    pub(crate) async fn publish_payload(
        &self,
        proposal: &Proposal,
        signature: &ValidatorSignature,
        send_by: Instant,
    ) -> Result<(), BeaconError> {
        if !self.was_refused() {
            let _timed_out = timeout_at(send_by, self.wait_for_import(proposal)).await;
        }
        let Err(error) = self.post_envelope(proposal, signature).await else { return Ok(()) };

        // If the node has the envelope already, another operator or beacon node has published it.
        // But once the node has refused ours, or let it time out, it may only have queued that copy.
        if !self.was_refused() && is_duplicate(&error) {
            return Ok(());
        }
        if !matches!(error.problem, Problem::Connection(_)) {
            self.remember_refusal();
        }
        Err(error)
    }

    /// Waits until the node shows a block, which may never happen.
    async fn wait_for_import(&self, proposal: &Proposal) {
        let id = BlockId::Root(proposal.header.root());
        let mut next_delay = retry_delays();
        loop {
            // From Izar on, a header may cost a download of the whole block.
            let shown = if proposal.fork >= ForkName::Izar {
                none_if_not_found(self.block_root(id).await)
            } else {
                self.header(id).await.map(|header| header.map(|header| header.root))
            };
            match shown {
                Ok(Some(_)) | Err(BeaconError { problem: Problem::Optimistic, .. }) => return,
                Ok(None) => sleep(IMPORT_POLL_INTERVAL).await,
                Err(_) => sleep(next_delay()).await,
            }
        }
    }
}

fn is_duplicate(error: &BeaconError) -> bool {
    matches!(&error.problem, Problem::Status { message, .. } if is_already_known(message))
}
