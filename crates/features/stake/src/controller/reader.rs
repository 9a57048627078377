//! Questions to an execution client about a contract, and their encoding.
//!
//! Source: Solidity's manual, "Contract ABI Specification"; EIP-7702.

use hearth_beacon::{CallOutcome, LogFilter};
use hearth_crypto::k1::keccak256;
use hearth_types::{ContractCall, ContractLog, ExecutionAddress, Root};

use crate::contracts::Contracts;

pub(super) type Word = [u8; 32];

/// Code of an address.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Code {
    Empty,
    Delegation(ExecutionAddress),
    Hash(Root),
}

impl Code {
    pub(super) fn of(code: &[u8]) -> Self {
        match code.strip_prefix(&[0xef, 1, 0]).and_then(|address| address.try_into().ok()) {
            Some(delegate) => Self::Delegation(ExecutionAddress::new(delegate)),
            None if code.is_empty() => Self::Empty,
            None => Self::Hash(Root::new(keccak256(code))),
        }
    }
}

/// The chain at one block. `None`: the client has failed, or the contract has refused the call.
pub(crate) trait Reader: Sync {
    /// Number of that block.
    fn head(&self) -> u64;
    fn code(&self, of: ExecutionAddress) -> impl Future<Output = Option<Code>> + Send;
    /// Slot 0 of a contract's storage.
    fn first_slot(&self, of: ExecutionAddress) -> impl Future<Output = Option<[u8; 32]>> + Send;
    fn call(&self, to: ExecutionAddress, data: Vec<u8>) -> impl Future<Output = Option<Vec<u8>>> + Send;
    fn logs(&self, filter: LogFilter) -> impl Future<Output = Option<Vec<ContractLog>>> + Send;
}

impl Reader for Contracts {
    fn head(&self) -> u64 {
        self.head
    }

    async fn code(&self, of: ExecutionAddress) -> Option<Code> {
        Some(Code::of(&self.client.code(&of, Some(self.head)).await.ok()?))
    }

    async fn first_slot(&self, of: ExecutionAddress) -> Option<[u8; 32]> {
        self.client.storage(&of, 0, Some(self.head)).await.ok()
    }

    async fn call(&self, to: ExecutionAddress, data: Vec<u8>) -> Option<Vec<u8>> {
        let call = ContractCall { from: None, to, value_wei: 0, data };
        match self.client.try_call(&call, Some(self.head)).await.ok()? {
            CallOutcome::Returned(result) => Some(result),
            CallOutcome::Reverted(_) => None,
        }
    }

    async fn logs(&self, filter: LogFilter) -> Option<Vec<ContractLog>> {
        self.client.logs(&filter).await.ok()
    }
}

/// Result of a call.
pub(super) struct Returned(Vec<u8>);

impl Returned {
    /// The word that starts at this byte.
    pub(super) fn word(&self, at: usize) -> Option<&Word> {
        self.0.get(at..)?.first_chunk()
    }

    pub(super) fn number(&self, at: usize) -> Option<usize> {
        let number = self.word(at)?.strip_prefix(&[0; 28])?.try_into().ok()?;
        u32::from_be_bytes(number).try_into().ok()
    }

    pub(super) fn address(&self) -> Option<ExecutionAddress> {
        address_in(self.word(0)?)
    }

    /// The first value, which is a list of addresses.
    pub(super) fn addresses(&self) -> Option<Vec<ExecutionAddress>> {
        let start = self.number(0)?;
        let item = |place: usize| address_in(self.word(start.checked_add(place.checked_mul(32)?)?)?);
        (1..=self.number(start)?).map(item).collect()
    }
}

pub(super) async fn view(
    reader: &impl Reader,
    contract: ExecutionAddress,
    function: &str,
    values: &[Word],
) -> Option<Returned> {
    reader.call(contract, [selector(function), values.concat()].concat()).await.map(Returned)
}

/// Owner of a contract. The inner `None`: it has none.
pub(super) async fn owner(reader: &impl Reader, of: ExecutionAddress) -> Option<Option<ExecutionAddress>> {
    let owner = view(reader, of, "owner()", &[]).await?.address()?;
    Some((*owner.as_bytes() != [0; 20]).then_some(owner))
}

pub(super) fn selector(function: &str) -> Vec<u8> {
    keccak256(function.as_bytes()).into_iter().take(4).collect()
}

pub(super) fn number_word(number: u128) -> Word {
    padded(&number.to_be_bytes())
}

pub(super) fn address_word(address: ExecutionAddress) -> Word {
    padded(address.as_bytes())
}

pub(super) fn address_in(word: &Word) -> Option<ExecutionAddress> {
    word.strip_prefix(&[0; 12])?.try_into().ok().map(ExecutionAddress::new)
}

fn padded(bytes: &[u8]) -> Word {
    let mut word = [0; 32];
    word.iter_mut().rev().zip(bytes.iter().rev()).for_each(|(place, byte)| *place = *byte);
    word
}
