//! Keeps a snapshot of a long deposit queue up to date by following the blocks after it, which are
//! far smaller than the queue.
//!
//! Invariant: blocks are only used to show that some validators' deposits haven't changed. After
//! any change, or in any doubt, the queue is downloaded again.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hearth_duties::BeaconFailure;
use hearth_types::{ChainSpec, Epoch, Slot, ValidatorPubkey};
use tokio::time::timeout;

use crate::block_id::BlockId;
use crate::error::BeaconError;
use crate::node::BeaconNode;
use crate::nodes::BeaconNodes;
use crate::stake::{PendingDeposits, if_supported};
use crate::url::RedactedUrl;
use crate::wire::BlockHeader;

/// A shorter queue is simply downloaded each time. At this length it takes 3.8 MB, about as much as
/// the full blocks of half an epoch.
const MIN_DEPOSITS: usize = 20_000;
/// If the head has moved by more slots than this since the last update, the queue is downloaded
/// again.
const MAX_SLOTS: u64 = 96;
/// Time limit for reading the blocks in one update.
const BLOCK_SCAN_TIMEOUT: Duration = Duration::from_secs(60);

/// Some validators' pending deposits, as of one beacon node's head.
#[derive(Clone, Debug)]
pub struct FollowedQueue {
    /// The result of the last download. The deposits' positions in the queue, and the amounts of
    /// other validators' deposits, may have changed since then.
    pub deposits: PendingDeposits,
    node: RedactedUrl,
    validators: BTreeSet<ValidatorPubkey>,
    /// The finalized slot just before that download.
    finalized: Option<Slot>,
    /// How far the blocks have confirmed `deposits`. If `None`, the next update downloads the
    /// queue.
    span: Option<UnchangedSpan>,
}

/// The blocks since the download, none of which has changed the validators' deposits.
#[derive(Clone, Copy, Debug)]
struct UnchangedSpan {
    /// The newest block that has been checked.
    newest: BlockHeader,
    /// The epoch from which the queue must be downloaded again, because one of the deposits may
    /// have reached the front by then.
    until: Epoch,
}

impl FollowedQueue {
    /// How many epochs the caller can wait before the next update, if it isn't expecting a new
    /// deposit.
    pub fn pause_epochs(&self, spec: &ChainSpec) -> u64 {
        let pause = self.finalized.map_or(0, |finalized| self.deposits.pause_epochs(finalized));
        let epochs_left = |span: UnchangedSpan| {
            span.until.get().saturating_sub(spec.epoch_of(span.newest.slot).get())
        };
        self.span.map_or(pause, |span| pause.min(epochs_left(span)))
    }

    /// Whether one of the deposits has been finalized since the download, given the finalized slot
    /// now. If that slot is unknown, any deposit that wasn't finalized then counts.
    ///
    /// A finalized deposit permits the next payment, so this must be confirmed by a new download.
    fn has_newly_finalized_deposit(&self, finalized: Option<Slot>) -> bool {
        let was_unfinalized = |slot: Slot| self.finalized.is_none_or(|before| slot > before);
        let mut unfinalized =
            self.deposits.requested.iter().filter(|deposit| was_unfinalized(deposit.slot));
        unfinalized.any(|deposit| finalized.is_none_or(|finalized| deposit.slot <= finalized))
    }
}

impl UnchangedSpan {
    /// Starts a span at `head`, the node's head just before the download.
    ///
    /// Returns `None` if the queue is too short to be worth following, or if one of the deposits is
    /// newer than `head`. Such a deposit may be in a block that has since been orphaned.
    fn begin(spec: &ChainSpec, head: BlockHeader, deposits: &PendingDeposits) -> Option<Self> {
        let is_followed = deposits.amounts.len() >= MIN_DEPOSITS
            && deposits.requested.iter().all(|deposit| deposit.slot <= head.slot);
        let until = spec.epoch_of(head.slot).saturating_add(deposits.waiting_epochs());
        is_followed.then_some(Self { newest: head, until })
    }
}

impl BeaconNode {
    /// Like [`Self::watched_deposits`], but skips the download if the new blocks show that `known`,
    /// the previous result, is still valid.
    pub async fn follow_deposits(
        &self,
        spec: &ChainSpec,
        pubkeys: &[ValidatorPubkey],
        known: Option<&FollowedQueue>,
    ) -> Result<FollowedQueue, BeaconError> {
        let validators = BTreeSet::from_iter(pubkeys.iter().copied());
        let finalized =
            self.header(BlockId::Finalized).await.ok().flatten().map(|header| header.slot);
        if let Some(known) = known
            && (&known.node, &known.validators) == (self.name(), &validators)
            && !known.has_newly_finalized_deposit(finalized)
            && let Some(span) = self.extend_span(spec, known.span, &validators).await
        {
            return Ok(FollowedQueue { span: Some(span), ..known.clone() });
        }

        let head = self.header(BlockId::Head).await.ok().flatten();
        let deposits = self.watched_deposits(pubkeys).await?;
        // Check the blocks that arrived during the download. The queue only belongs to `head` if
        // there was no reorg in the meantime.
        let span = self
            .extend_span(
                spec,
                head.and_then(|head| UnchangedSpan::begin(spec, head, &deposits)),
                &validators,
            )
            .await;
        Ok(FollowedQueue { deposits, node: self.name().clone(), validators, finalized, span })
    }

    /// Extends `span` to the current head. Returns `None` if the queue must be downloaded instead:
    /// a new block names one of `validators`, the head doesn't descend from the span, the span has
    /// expired, or a request fails.
    async fn extend_span(
        &self,
        spec: &ChainSpec,
        span: Option<UnchangedSpan>,
        validators: &BTreeSet<ValidatorPubkey>,
    ) -> Option<UnchangedSpan> {
        let UnchangedSpan { newest: last, until } = span?;
        let head = self.header(BlockId::Head).await.ok()??;
        // Izar empties the queue without a request in any block.
        let until = until.min(spec.bls_horizon());
        if spec.epoch_of(head.slot) >= until || head.slot > last.slot.saturating_add(MAX_SLOTS) {
            return None;
        }
        let fork = spec.fork_at(head.slot).ok()?;

        // Follow parent roots from the head back to the last block that was checked.
        let walk = async {
            let mut root = head.root;
            let mut child_slot = head.slot.next();
            while root != last.root {
                let block = self.block_requests(spec.preset, fork, root).await.ok()?;
                let is_between = last.slot < block.slot && block.slot < child_slot;
                if !is_between || block.validators.iter().any(|key| validators.contains(key)) {
                    return None;
                }
                root = block.parent_root;
                child_slot = block.slot;
            }
            Some(UnchangedSpan { newest: head, until })
        };
        timeout(BLOCK_SCAN_TIMEOUT, Box::pin(walk)).await.ok()?
    }
}

impl BeaconNodes {
    /// Calls [`BeaconNode::follow_deposits`] on the first healthy node that answers. Returns `None`
    /// if no node serves the queue.
    pub async fn follow_deposits(
        &self,
        pubkeys: &[ValidatorPubkey],
        known: Option<&FollowedQueue>,
    ) -> Result<Option<FollowedQueue>, BeaconFailure> {
        let ask = |node: Arc<BeaconNode>| async move {
            Box::pin(node.follow_deposits(&self.spec, pubkeys, known)).await
        };
        if_supported(self.query(None, ask).await)
    }
}
