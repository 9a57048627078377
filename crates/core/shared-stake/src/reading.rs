//! A *reading* is one snapshot of the chain: the members' Safe and its logs from the execution
//! client, and the validator's state from the beacon nodes. The rules combine a reading with the
//! stored history of the Safe (the ledger).
//!
//! A reading also covers each member's *reserve*, a second Safe that can hold money for that
//! member.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use alloy_primitives::U256;
use alloy_sol_types::SolEvent;
use hearth_types::{ContractLog, ExecutionAddress, LogTopic, Root, Wei};

use crate::abi::{self, truncate_to_address};
use crate::contracts::{Contract, Singleton};
use crate::stake::Stake;

/// The chain at one moment. `code`, `safe` and `reserves` are read at the block `head`.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Reading {
    /// The chain ID that the execution client reports.
    pub chain_id: u64,
    pub head: u64,
    pub code: CodeHashes,
    pub safe: AccountState,
    /// Each member's reserve, in the plan's order. For an empty reserve, `contract` may be left
    /// out.
    pub reserves: Vec<AccountState>,
    /// The Safe at the finalized block, which must be read before `head` and `logs`. `None` if the
    /// client lacks that block or its state, in which case the last stored finalized state applies.
    pub finalized: Option<Finalized>,
    /// The Safe's logs with [`event_topics`], from `SharedStake::next_unread_block` to `head`,
    /// except for payments from block builders, which are block fees.
    pub logs: Vec<ContractLog>,
    pub coverage: LogCoverage,
    /// For each hash in `SharedStake::unexplained_executions`, the inputs of the transactions that
    /// may contain that execution.
    pub inputs: BTreeMap<Root, Vec<Vec<u8>>>,
    pub stake: Stake,
}

/// Which blocks a reading's logs cover.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum LogCoverage {
    Complete,
    /// The client has pruned the logs before this block, so the senders of earlier payments will
    /// never be known.
    PrunedBefore(u64),
    /// The log scan has failed or is still running, so nothing from this reading is stored in the
    /// ledger.
    Unread,
}

impl LogCoverage {
    pub(crate) const fn includes(self, block: u64) -> bool {
        match self {
            Self::Complete => true,
            Self::PrunedBefore(first) => block >= first,
            Self::Unread => false,
        }
    }
}

/// The Keccak-256 of the code at each address where one of Safe's contracts should be. If a
/// contract is missing, this is the hash of empty code.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct CodeHashes {
    pub safe: Root,
    pub safe_l2: Root,
    pub factory: Root,
    pub multi_send: Root,
}

impl CodeHashes {
    pub(crate) const fn singleton(&self, singleton: Singleton) -> Root {
        match singleton {
            Singleton::Safe => self.safe,
            Singleton::SafeL2 => self.safe_l2,
        }
    }
}

/// The account at a Safe's address. It can hold money even before the Safe has been created.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct AccountState {
    pub balance: Wei,
    /// `None` if the Safe hasn't been created yet.
    pub contract: Option<SafeState>,
}

/// The code and settings of a Safe that has been created.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SafeState {
    pub code_hash: Root,
    /// Content of `SINGLETON_SLOT`.
    pub singleton: [u8; 32],
    /// In the order of `getOwners()`.
    pub owners: Vec<ExecutionAddress>,
    pub threshold: u64,
    pub has_modules: bool,
    /// Content of `GUARD_SLOT`.
    pub guard: [u8; 32],
    /// Content of `FALLBACK_HANDLER_SLOT`.
    pub fallback_handler: [u8; 32],
    pub nonce: u64,
}

impl SafeState {
    /// Whether both the proxy and its singleton (the implementation) have Safe's published code.
    ///
    /// Either singleton is accepted, whichever one the plan used, because Safe's app offers to
    /// migrate a Safe to `SafeL2`.
    pub(crate) fn has_known_code(&self, reading: &Reading) -> bool {
        let Some(singleton) = Singleton::from_word(&self.singleton) else { return false };

        Contract::Proxy.has_hash(self.code_hash, reading.chain_id)
            && Contract::Singleton(singleton)
                .has_hash(reading.code.singleton(singleton), reading.chain_id)
    }
}

/// The Safe's balance and nonce at the latest finalized block.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Finalized {
    pub block: u64,
    pub balance: Wei,
    /// Zero if the Safe hasn't been created yet.
    pub nonce: u64,
}

/// First topics of `SafeReceived`, `ExecutionSuccess` and `ExecutionFailure`.
pub const fn event_topics() -> [LogTopic; 3] {
    [
        LogTopic::new(abi::SafeReceived::SIGNATURE_HASH.0),
        LogTopic::new(abi::ExecutionSuccess::SIGNATURE_HASH.0),
        LogTopic::new(abi::ExecutionFailure::SIGNATURE_HASH.0),
    ]
}

/// A decoded log of the Safe.
#[derive(Clone, Copy, Debug)]
pub enum Event {
    /// The Safe has received a payment.
    Received { from: ExecutionAddress, wei: Wei, block: u64 },
    /// The Safe has used a nonce, and logged either `ExecutionSuccess` or `ExecutionFailure`. There
    /// is no need to tell them apart: Hearth's proposals revert when they fail, so the hash in a
    /// failure log never matches a proposal.
    Executed { hash: Root, block: u64 },
}

impl Event {
    /// The amount that the Safe received in this event, or zero for an execution.
    pub(crate) const fn received(&self) -> Wei {
        if let Self::Received { wei, .. } = self { *wei } else { Wei::ZERO }
    }

    pub fn decode(log: &ContractLog) -> Option<Self> {
        let [received, executed @ ..] = event_topics();
        // The second topic is the sender of a payment, or the hash of an execution.
        let [kind, subject] = log.topics.as_slice() else { return None };
        let block = log.block.number;

        if *kind == received {
            let wei = Wei::new(U256::try_from_be_slice(&log.data)?.try_into().ok()?);
            return Some(Self::Received {
                from: truncate_to_address(subject.as_bytes()),
                wei,
                block,
            });
        }
        if !executed.contains(kind) {
            return None;
        }
        Some(Self::Executed { hash: Root::new(*subject.as_bytes()), block })
    }
}

impl Reading {
    /// The Safe's events in these blocks, in chain order and without duplicates. Payments from the
    /// Safe to itself are left out.
    pub(crate) fn events(&self, safe: ExecutionAddress, blocks: RangeInclusive<u64>) -> Vec<Event> {
        let logs = self
            .logs
            .iter()
            .filter(|log| log.contract == safe && blocks.contains(&log.block.number));
        let sorted = BTreeMap::from_iter(logs.map(|log| ((log.block.number, log.index), log)));

        let is_from_itself =
            |event: &Event| matches!(event, Event::Received { from, .. } if *from == safe);
        sorted
            .into_values()
            .filter_map(Event::decode)
            .filter(|event| !is_from_itself(event))
            .collect()
    }

    /// The finalized block, provided that the logs have been read so that the ledger can advance to
    /// it.
    pub fn finalized_with_logs(&self) -> Option<Finalized> {
        if self.coverage == LogCoverage::Unread { None } else { self.finalized }
    }

    /// The Safe's nonce at the head.
    pub fn nonce(&self) -> u64 {
        self.safe.contract.as_ref().map_or(0, |safe| safe.nonce)
    }

    pub(crate) fn has_modules(&self) -> bool {
        self.safe.contract.as_ref().is_some_and(|safe| safe.has_modules)
    }

    pub(crate) fn owners(&self) -> &[ExecutionAddress] {
        self.safe.contract.as_ref().map_or(&[], |safe| &safe.owners)
    }
}
