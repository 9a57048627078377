//! Blocks, logs and contract calls of the execution layer.

use serde::{Deserialize, Serialize};

use crate::bytes::{BlockHash, ExecutionAddress, LogTopic};
use crate::number::UnixMillis;
use crate::wei::Wei;

/// Days until a liquidation in SSV Network below which the owner needs to deposit soon.
pub const SSV_LOW_DAYS: u64 = 30;
/// Days until a liquidation in SSV Network below which the owner needs to deposit at once.
pub const SSV_URGENT_DAYS: u64 = 7;

/// Number and hash of a block on the execution layer.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct BlockRef {
    /// Its number.
    pub number: u64,
    /// Its hash, which also identifies all earlier blocks.
    pub hash: BlockHash,
}

/// Block on the execution layer.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ExecutionBlock {
    /// Its number and hash.
    pub block: BlockRef,
    /// Time of its slot.
    pub time: UnixMillis,
}

/// Event that a contract emitted.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ContractLog {
    /// Block that contains it.
    pub block: BlockRef,
    /// Position among all logs of the block.
    pub index: u64,
    /// Contract that emitted it.
    pub contract: ExecutionAddress,
    /// Kind of the event, then its indexed values.
    pub topics: Vec<LogTopic>,
    /// All other values.
    pub data: Vec<u8>,
}

/// Call of a contract, as a question or as a transaction.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ContractCall {
    /// Account that calls. `None`: any.
    pub from: Option<ExecutionAddress>,
    /// The contract.
    pub to: ExecutionAddress,
    /// Ether that the account sends.
    pub value_wei: Wei,
    /// Function and arguments.
    pub data: Vec<u8>,
}
