//! Decides whether a beacon node's response may be used.
//!
//! An error or a timeout only changes the order of the nodes. Only an answer excludes one: it's on
//! another chain, has missed a fork, or is syncing or optimistic. But an error can leave those facts
//! unknown, and then the request itself checks them, instead of waiting for a health check.

use std::sync::Arc;

use futures::future::{join_all, ready};
use futures::stream::{FuturesUnordered, StreamExt as _};
use hearth_duties::BeaconFailure;
use hearth_types::Epoch;

use crate::error::BeaconError;
use crate::node::BeaconNode;
use crate::nodes::BeaconNodes;
use crate::status::ranked;

impl BeaconNodes {
    /// Fails unless the node has proved that it's on our chain, with our forks in `epoch`.
    pub(crate) fn check_chain(
        &self,
        index: usize,
        epoch: Option<Epoch>,
    ) -> Result<(), BeaconFailure> {
        match self.statuses.borrow().get(index) {
            Some(status) if status.shares_chain_at(epoch) => Ok(()),
            Some(status) => Err(BeaconFailure::Unreachable(status.unusable_reason(epoch))),
            None => Err(BeaconFailure::Unreachable("there is no such beacon node".to_owned())),
        }
    }

    /// Sends one request about `epoch` to a node, and returns the response if it may be used.
    pub(crate) async fn ask_verified<T>(
        &self,
        index: usize,
        node: Arc<BeaconNode>,
        epoch: Option<Epoch>,
        request: impl Future<Output = Result<T, BeaconError>>,
    ) -> Result<T, BeaconFailure> {
        self.check_chain(index, epoch)?;

        let answer = async {
            let is_synced = self.statuses.borrow().get(index).is_some_and(|status| status.synced);
            if !is_synced {
                self.confirm_synced(index, &node).await?;
            }

            // After a lost connection, another client may have the node's port, or the node may
            // have restarted and be syncing.
            let Some(losses) = node.unexplained_losses() else { return request.await };
            let confirmation = async {
                tokio::try_join!(node.check_genesis(&self.spec), node.check_synced())?;
                node.confirm_chain(losses);
                self.update_status(index, |status| status.reachable = true);
                Ok(())
            };
            Ok(tokio::try_join!(request, confirmation)?.0)
        };
        answer.await.map_err(|error| self.record_error(index, &error))
    }

    async fn confirm_synced(&self, index: usize, node: &BeaconNode) -> Result<(), BeaconError> {
        let syncing = node.check_synced().await?;
        self.update_status(index, |status| {
            status.record_sync(&syncing);
            status.reachable = node.unexplained_losses().is_none();
        });
        Ok(())
    }

    /// Returns the nodes to ask for data that no duty is waiting for, best first, or why there are
    /// none. Nodes that have failed are only tried if no other is usable.
    pub(crate) async fn verified_nodes(
        &self,
        epoch: Option<Epoch>,
    ) -> Result<Vec<&Arc<BeaconNode>>, BeaconFailure> {
        let verify = |index: usize| async move {
            let node = self.nodes.get(index).ok_or(())?;
            self.ask_verified(index, Arc::clone(node), epoch, ready(Ok(node))).await.map_err(drop)
        };

        let usable = ranked(&self.statuses.borrow(), epoch);
        let verified: Vec<_> =
            join_all(usable.into_iter().map(verify)).await.into_iter().flatten().collect();
        if !verified.is_empty() {
            return Ok(verified);
        }

        // One is enough here, so that a node that hangs doesn't hold up the read.
        let mut checks: FuturesUnordered<_> = (0..self.nodes.len()).map(verify).collect();
        while let Some(outcome) = checks.next().await {
            if let Ok(node) = outcome {
                return Ok(vec![node]);
            }
        }
        let statuses = self.statuses.borrow();
        let reasons: Vec<_> = statuses.iter().map(|status| status.unusable_reason(epoch)).collect();
        Err(BeaconFailure::Unreachable(reasons.join("; ")))
    }
}
