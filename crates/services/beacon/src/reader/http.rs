//! Connects the block reader to real beacon nodes, by implementing [`ChainSource`] over HTTP.
//!
//! Blocks and committees are large, so the latest ones are cached for each beacon node. The runners
//! (the Obol and SSV duty loops) and the statistics share that cache.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hearth_duties::BeaconFailure;
use hearth_types::{
    AttesterDuty, ChainSpec, Epoch, ForkName, ProposerDuty, Root, Slot, ValidatorIndex,
    ValidatorPubkey,
};

use super::query::ReadFailure;
use super::request::{BlockReadRequest, BlockReadResponse};
use super::source::{ChainSource, reader_timeout};
use crate::absent_routes::OptionalRoute;
use crate::block_id::BlockId;
use crate::error::{BeaconError, Problem, WrongAnswer};
use crate::large::{LargeRequest, TimeLimit};
use crate::node::{BLOCK, BeaconNode, KEYS_PER_POST};
use crate::nodes::BeaconNodes;
use crate::shared_reads::RecentCommittees;
use crate::wire::{
    self, Block, BlockData, BlockHeader, Committee, ValidatorDuties, ValidatorEntry,
};
use crate::{check, ssz};

/// How many blocks are cached for each node. The statistics read an attestation's block again once
/// it's finalized, at most a few epochs later. The cache must also hold the blocks that they read
/// for other duties in between.
const MAX_CACHED_BLOCKS: usize = 16;
/// For how many slots the committees are cached, until the statistics take them.
const MAX_CACHED_COMMITTEE_SLOTS: usize = 3;

impl BeaconNodes {
    /// Reads recent blocks from the usable nodes, to find out which validators have attested. A
    /// node's failure here doesn't move duties to other nodes.
    ///
    /// A node that hangs must not hold up a working fallback. So every node but the last starts
    /// with the short time limit of a query, and gets the reader's full limit only if no later node
    /// has completed the read.
    pub async fn read_recent_attestations(&self, request: BlockReadRequest) -> BlockReadResponse {
        let spec = &self.spec;
        let nodes = self.verified_nodes(Some(request.epoch(spec))).await;
        let nodes = nodes.unwrap_or_default().into_iter();
        let nodes: Vec<_> = nodes.map(|node| (node, AtomicBool::new(false))).collect();

        // A node's first attempt and its retry share the flag that records a timeout.
        let mut sources = Vec::new();
        let mut retries = Vec::new();
        for (position, (node, timed_out)) in nodes.iter().enumerate() {
            let is_last = position + 1 == nodes.len();
            sources.push(NodeSource {
                spec,
                node,
                timed_out,
                has_full_timeout: is_last.into(),
                is_retry: false,
            });
            if !is_last {
                retries.push(NodeSource {
                    spec,
                    node,
                    timed_out,
                    has_full_timeout: true.into(),
                    is_retry: true,
                });
            }
        }
        sources.append(&mut retries);

        Box::pin(request.read(spec, &sources)).await
    }
}

impl BeaconNode {
    /// Returns the block that belongs to a header.
    pub(super) async fn block_for_header(
        &self,
        spec: &ChainSpec,
        header: BlockHeader,
    ) -> Result<Block, BeaconError> {
        let check = |block| check::block_matches_header(header, block);
        self.cached_block(spec, header.root, check).await
    }

    /// Returns a block from the cache, or downloads it, as SSZ if the node serves that. Only one
    /// that passes `check` is cached. Of its signatures, only the leaves are kept.
    pub(crate) async fn cached_block(
        &self,
        spec: &ChainSpec,
        root: Root,
        check: impl FnOnce(Block) -> Result<Block, WrongAnswer>,
    ) -> Result<Block, BeaconError> {
        let mut recent = self.shared_reads.blocks.lock().await;
        if let Some((_, block)) = recent.iter().find(|(known, _)| *known == root) {
            return Ok(block.clone());
        }

        let block = self.load_block(spec, root).await?;
        let block = check(block).map_err(|wrong| self.wrong_answer_error(BLOCK.name, wrong))?;
        recent.push_back((root, block.clone()));
        if recent.len() > MAX_CACHED_BLOCKS {
            recent.pop_front();
        }
        Ok(block)
    }

    async fn load_block(&self, spec: &ChainSpec, root: Root) -> Result<Block, BeaconError> {
        let spec = spec.clone();
        let from_ssz = move |fork: ForkName, body: &[u8]| {
            let block = ssz::block(&spec.preset, fork, body).ok()?;
            if spec.is_of(fork, block.slot) { Some(block) } else { None }
        };
        let from_json = |body: &[u8]| wire::verified_data::<BlockData>(body).map(Block::from);

        let path = format!("/eth/v2/beacon/blocks/{root}");
        let time = TimeLimit::for_block(self.timeouts().query);
        let request = LargeRequest { route: BLOCK, path: &path, time, is_list: false };
        self.get_large(request, from_ssz, from_json).await
    }
}

/// One attempt to read from a beacon node on the chain of `spec`.
struct NodeSource<'a> {
    spec: &'a ChainSpec,
    node: &'a BeaconNode,
    /// Whether requests get the reader's full time limit of a slot. The first timeout clears this,
    /// because every further timeout would delay the report by another slot.
    has_full_timeout: AtomicBool,
    /// Whether a request to this node has timed out during the current read.
    timed_out: &'a AtomicBool,
    /// Whether this attempt repeats an earlier one with a longer time limit.
    is_retry: bool,
}

impl NodeSource<'_> {
    /// The node, with the time limit for the next request.
    fn client(&self) -> BeaconNode {
        if self.has_full_timeout.load(Ordering::Relaxed) {
            self.node.with_min_timeout(reader_timeout(self.spec))
        } else {
            self.node.clone()
        }
    }

    /// Records whether a request timed out, and converts its error.
    fn track_timeout<T>(&self, result: Result<T, BeaconError>) -> Result<T, BeaconFailure> {
        if let Err(BeaconError { problem: Problem::Timeout { .. }, .. }) = &result {
            self.timed_out.store(true, Ordering::Relaxed);
            self.has_full_timeout.store(false, Ordering::Relaxed);
        }
        result.map_err(|error| (&error).into())
    }
}

impl ChainSource for NodeSource<'_> {
    fn is_worth_asking(&self) -> bool {
        // A longer time limit only helps if the first attempt timed out.
        !self.is_retry || self.timed_out.load(Ordering::Relaxed)
    }

    async fn synced_head(&self) -> Result<Slot, BeaconFailure> {
        Ok(self.track_timeout(self.client().check_synced().await)?.head_slot)
    }

    async fn validators(
        &self,
        pubkeys: &[ValidatorPubkey],
    ) -> Result<Vec<ValidatorDuties>, BeaconFailure> {
        let entries: Vec<ValidatorEntry> =
            self.track_timeout(self.client().validator_entries(pubkeys).await)?;
        Ok(entries.iter().map(ValidatorEntry::duties).collect())
    }

    async fn duties(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<Vec<AttesterDuty>, BeaconFailure> {
        let mut duties = Vec::new();
        for batch in validators.chunks(KEYS_PER_POST) {
            let response = self.client().attester_duties(self.spec, epoch, batch).await;
            duties.extend(self.track_timeout(response)?);
        }
        Ok(duties)
    }

    async fn head(&self) -> Result<BlockHeader, BeaconFailure> {
        let head = self.track_timeout(self.client().header(BlockId::Head).await)?;
        head.ok_or_else(|| {
            let problem = Problem::NotYet("it has no header for its head block".into());
            (&self.node.http().error(BLOCK, problem)).into()
        })
    }

    async fn header(&self, root: Root) -> Result<Option<BlockHeader>, BeaconFailure> {
        self.track_timeout(self.client().header(BlockId::Root(root)).await)
    }

    async fn block(&self, header: BlockHeader) -> Result<Block, BeaconFailure> {
        self.track_timeout(self.client().block_for_header(self.spec, header).await)
    }

    async fn proposers(&self, epoch: Epoch) -> Result<Vec<ProposerDuty>, BeaconFailure> {
        self.track_timeout(self.client().proposer_duties(self.spec, epoch).await)
    }

    async fn header_in(&self, slot: Slot) -> Result<Option<BlockHeader>, BeaconFailure> {
        self.track_timeout(self.client().header(BlockId::Slot(slot)).await)
    }

    async fn committees(&self, slot: Slot, head: Root) -> Result<Arc<[Committee]>, BeaconFailure> {
        let mut recent = self.node.shared_reads.committees.lock().await;
        if let Some(known) = recent.iter().find(|known| (known.slot, known.head) == (slot, head)) {
            return Ok(Arc::clone(&known.committees));
        }

        // If the node refuses the request for recent committees, try the one for any past slot.
        let committees = match self.client().recent_committees(self.spec, slot).await {
            Err(BeaconError { problem: Problem::Status { .. }, .. }) => {
                self.client().committees(slot).await
            }
            answer => answer,
        };
        let committees = Arc::from(self.track_timeout(committees)?);

        recent.push_back(RecentCommittees { slot, head, committees: Arc::clone(&committees) });
        if recent.len() > MAX_CACHED_COMMITTEE_SLOTS {
            recent.pop_front();
        }
        Ok(committees)
    }

    async fn rewards(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<BTreeMap<ValidatorIndex, bool>, BeaconFailure> {
        // Try even if the endpoint was missing before: duties are waiting for this response, and
        // the owner may have since allowed it in their proxy.
        self.node.absent_routes.remove(OptionalRoute::AttestationRewards);
        let rewards = self.node.attestation_rewards(epoch, validators).await;
        let rewards = rewards.map_err(|error| BeaconFailure::from(&error))?;
        if !self.spec.is_izar(self.spec.first_slot(epoch)) {
            return Ok(rewards.attested());
        }

        // A validator without a duty gets zeros, so only a payment proves an attestation.
        let each = rewards.validators.iter();
        Ok(each.map(|(index, reward)| (*index, reward.source > 0 || reward.target > 0)).collect())
    }

    fn note(&self, now: Slot, outcome: Result<(), &ReadFailure>) {
        let mut failed = self.node.shared_reads.failed();
        match outcome {
            Ok(()) => failed.clear(),
            Err(failure) => failed.add(self.spec, now, failure.to_string()),
        }
    }
}
