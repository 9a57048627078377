//! Reads the EIP-7002 and EIP-7251 request contracts from the owner's execution client: the current
//! fee, and whether a request is in a block.
//!
//! Source: EIP-7002 and EIP-7251. Calling a contract without data returns its fee. Each request
//! logs an event without topics, whose data is the sender followed by the request. Storage slot 3
//! holds the tail of the contract's queue, and is 0 while the queue is empty.

use std::sync::Arc;
use std::time::Duration;

use alloy_primitives::U256;
use hearth_beacon::{ExecutionClient, LogQuery, LogScanner, ScanOrder};
use hearth_types::{ChainSpec, ExecutionAddress, HOUR_MS, Wei};

use crate::follow::LoggedRequest;
use crate::log_history::MAX_REORG_BLOCKS;
use crate::transaction::Call;

/// The timeout of the requests to the execution client that a command has to wait for.
const RPC_TIMEOUT: Duration = Duration::from_secs(3);
/// A client whose newest block is this old doesn't count as synced.
const MAX_HEAD_AGE_MS: u64 = HOUR_MS;
/// The storage slot that holds the end of a request contract's queue.
const QUEUE_TAIL_SLOT: u64 = 3;
/// The most blocks in one request for event logs. Some clients refuse more.
pub(crate) const MAX_BLOCKS_PER_LOG_REQUEST: u64 = 1_000;

/// A connection to an execution client that is known to be on the expected chain.
pub(crate) struct Contracts {
    pub(crate) client: Arc<ExecutionClient>,
    /// The number of the client's newest block when the connection was made.
    pub(crate) head: u64,
}

impl Contracts {
    /// Returns `None` if there is no valid URL, or the client doesn't respond or is on another
    /// chain.
    pub(crate) async fn connect(url: Option<String>, chain_id: u64) -> Option<Self> {
        let client = ExecutionClient::new(url?.parse().ok()?).ok()?;
        let answers = async { tokio::try_join!(client.chain_id(), client.block(None)) };
        let (id, head) = tokio::time::timeout(RPC_TIMEOUT, answers).await.ok()?.ok()?;
        if id != chain_id {
            return None;
        }
        Some(Self { client: Arc::new(client), head: head?.block.number })
    }

    /// Like [`Self::connect`], but also requires that the client is synced. A client that is behind
    /// would show a contract's previous owner, and miss recent events.
    pub(crate) async fn connect_if_synced(url: Option<String>, chain_id: u64) -> Option<Self> {
        let contracts = Self::connect(url, chain_id).await?;
        let head_time = contracts.client.block(Some(contracts.head)).await.ok()??.time;
        let age_ms = hearth_home::clock::now().get().saturating_sub(head_time.get());
        if age_ms >= MAX_HEAD_AGE_MS {
            return None;
        }
        Some(contracts)
    }

    /// The fee that this request contract currently charges.
    pub(crate) async fn fee(&self, contract: &ExecutionAddress) -> Option<Wei> {
        let word =
            tokio::time::timeout(RPC_TIMEOUT, self.client.call(contract, &[])).await.ok()?.ok()?;
        Some(Wei::new(U256::from_be_bytes::<32>(word.try_into().ok()?).saturating_to()))
    }

    /// Searches the contract's logs for the request in `call`, from `first_block` to the head.
    ///
    /// Returns the request if it was found, and the block at which the next search should start.
    /// The outer `None` means that the client has failed.
    pub(crate) async fn find_logged_request(
        &self,
        call: &Call,
        owner: Option<ExecutionAddress>,
        first_block: u64,
        spec: &ChainSpec,
    ) -> Option<(Option<LoggedRequest>, u64)> {
        let data = call.data();
        let queries =
            [LogQuery { contract: call.to, topics: Vec::new(), first_values: Vec::new() }];
        let mut scanner = LogScanner::new(ScanOrder::OldestFirst, MAX_BLOCKS_PER_LOG_REQUEST);
        scanner.set_blocks(first_block..self.head.saturating_add(1), Some(self.head));

        let mut found = Vec::new();
        while !scanner.is_done() {
            let Some(batch) = scanner.step(&*self.client, &queries).await.ok()? else { continue };
            for log in batch.logs {
                if let Some((sender, request)) = log.data.split_first_chunk()
                    && request == data
                {
                    found.push((ExecutionAddress::new(*sender), log.block.number));
                }
            }
        }

        // Anyone can send the same request, so prefer the one from the withdrawal address.
        let from_owner = found.iter().find(|(sender, _)| Some(*sender) == owner);
        let Some(&(sender, block)) = from_owner.or(found.first()) else {
            // A reorg can still change the newest blocks, so the next search repeats them.
            return Some((None, first_block.max(self.head.saturating_sub(MAX_REORG_BLOCKS))));
        };

        let slot_of =
            async |number| spec.slot_at(self.client.block(Some(number)).await.ok()??.time);
        // Once the contract's queue is empty, it has passed every request to the beacon chain.
        let is_queue_empty =
            self.client.storage(&call.to, QUEUE_TAIL_SLOT, Some(self.head)).await.ok()? == [0; 32];
        let passed = if is_queue_empty { Some(slot_of(self.head).await?) } else { None };
        Some((
            Some(LoggedRequest { slot: slot_of(block).await?, sender, dequeued_by_slot: passed }),
            first_block,
        ))
    }
}
