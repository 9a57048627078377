//! A Safe transaction: its hashes, its typed data for a wallet, and its execution.
//!
//! Source: EIP-712; safe-smart-account 1.4.1, `Safe.sol`.

use std::fmt;
use std::str::FromStr;

use alloy_primitives::{Address, U256};
use alloy_sol_types::{Eip712Domain, SolCall, SolStruct};
use hearth_types::typed::checksum_address;
use hearth_types::{ExecutionAddress, HexError, Root, Wei};
use serde_json::{Value, json};

use crate::abi::{self, from_address, to_address};
use crate::cluster::NodeId;
use crate::codec::{self, Codec, serde_as_text};

/// The nonce of a [`SafeTransaction::trial`]. No Safe can ever reach it.
pub const TRIAL_NONCE: u64 = u64::MAX;

/// Identifies a Safe on one chain. These two fields make up the EIP-712 domain of its signatures.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct SafeId {
    pub chain_id: u64,
    pub address: ExecutionAddress,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Operation {
    Call = 0,
    DelegateCall = 1,
}

impl Operation {
    pub const fn from_number(number: u8) -> Option<Self> {
        match number {
            0 => Some(Self::Call),
            1 => Some(Self::DelegateCall),
            _ => None,
        }
    }

    pub const fn number(self) -> u8 {
        self as u8
    }
}

/// A transaction for a Safe to execute. Safe's five fields for gas and gas refunds are left out and
/// always encoded as zero, because they can be used to drain a Safe.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SafeTransaction {
    pub safe: SafeId,
    pub to: ExecutionAddress,
    pub value_wei: Wei,
    pub data: Vec<u8>,
    pub operation: Operation,
    pub nonce: u64,
}

impl SafeTransaction {
    pub(crate) const fn call(
        safe: SafeId,
        nonce: u64,
        to: ExecutionAddress,
        value_wei: Wei,
        data: Vec<u8>,
    ) -> Self {
        Self { safe, to, value_wei, data, operation: Operation::Call, nonce }
    }

    /// The test message that a member signs to prove that they control a wallet. It names the node
    /// that asked for it, and its nonce ensures that it can never be executed.
    pub fn trial(safe: SafeId, node: NodeId) -> Self {
        Self::call(safe, TRIAL_NONCE, safe.address, Wei::ZERO, node.0.to_vec())
    }

    pub fn domain_hash(&self) -> Root {
        Root::new(self.domain().separator().0)
    }

    pub fn message_hash(&self) -> Root {
        Root::new(self.message().eip712_hash_struct().0)
    }

    /// The digest that wallets sign. The Safe also logs it when it executes the transaction.
    pub fn hash(&self) -> Root {
        Root::new(self.message().eip712_signing_hash(&self.domain()).0)
    }

    fn domain(&self) -> Eip712Domain {
        Eip712Domain {
            chain_id: Some(U256::from(self.safe.chain_id)),
            verifying_contract: Some(to_address(&self.safe.address)),
            ..Eip712Domain::default()
        }
    }

    fn message(&self) -> abi::SafeTx {
        abi::SafeTx {
            to: to_address(&self.to),
            value: U256::from(self.value_wei.get()),
            data: self.data.clone().into(),
            operation: self.operation.number(),
            safeTxGas: U256::ZERO,
            baseGas: U256::ZERO,
            gasPrice: U256::ZERO,
            gasToken: Address::ZERO,
            refundReceiver: Address::ZERO,
            nonce: U256::from(self.nonce),
        }
    }

    /// The transaction as typed data, for a wallet's `eth_signTypedData_v4`.
    pub fn typed_data(&self) -> Value {
        let field = |name: &str, kind: &str| json!({ "name": name, "type": kind });
        let zero = ExecutionAddress::new([0; 20]);
        json!({
            "types": {
                "EIP712Domain": [
                    field("chainId", "uint256"),
                    field("verifyingContract", "address"),
                ],
                "SafeTx": [
                    field("to", "address"),
                    field("value", "uint256"),
                    field("data", "bytes"),
                    field("operation", "uint8"),
                    field("safeTxGas", "uint256"),
                    field("baseGas", "uint256"),
                    field("gasPrice", "uint256"),
                    field("gasToken", "address"),
                    field("refundReceiver", "address"),
                    field("nonce", "uint256"),
                ],
            },
            "primaryType": "SafeTx",
            "domain": {
                "chainId": self.safe.chain_id,
                "verifyingContract": checksum_address(&self.safe.address),
            },
            "message": {
                "to": checksum_address(&self.to),
                "value": self.value_wei.to_string(),
                "data": hex::encode_prefixed(&self.data),
                "operation": self.operation.number(),
                "safeTxGas": "0",
                "baseGas": "0",
                "gasPrice": "0",
                "gasToken": zero,
                "refundReceiver": zero,
                "nonce": self.nonce.to_string(),
            },
        })
    }

    /// The calldata for the Safe's `execTransaction`. `signatures` has 65 bytes per signer, in
    /// ascending order of address.
    pub fn execution_data(&self, signatures: &[u8]) -> Vec<u8> {
        let message = self.message();
        abi::execTransactionCall {
            to: message.to,
            value: message.value,
            data: message.data,
            operation: message.operation,
            safeTxGas: message.safeTxGas,
            baseGas: message.baseGas,
            gasPrice: message.gasPrice,
            gasToken: message.gasToken,
            refundReceiver: message.refundReceiver,
            signatures: signatures.to_vec().into(),
        }
        .abi_encode()
    }

    /// Decodes [`Self::execution_data`] into the transaction and its signatures. The calldata
    /// doesn't include the Safe or the nonce, so the caller supplies them.
    pub fn from_execution(safe: SafeId, nonce: u64, data: &[u8]) -> Option<(Self, Vec<u8>)> {
        let call: abi::execTransactionCall = abi::decode_call(data)?;
        let transaction = Self {
            safe,
            to: from_address(call.to),
            value_wei: Wei::new(call.value.try_into().ok()?),
            data: call.data.to_vec(),
            operation: Operation::from_number(call.operation)?,
            nonce,
        };

        // Encoding it again rejects a call in which any gas or refund field isn't zero.
        if transaction.execution_data(&call.signatures) != data {
            return None;
        }
        Some((transaction, call.signatures.to_vec()))
    }
}

/// A wallet's ECDSA signature, as `r ‖ s ‖ v`. `v` is always 27 or 28, because a Safe interprets
/// other values as other kinds of approval.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Signature([u8; 65]);
serde_as_text!(Signature, "0x");

impl Signature {
    /// Also accepts a `v` of 0 or 1, which some wallets return.
    pub const fn new(mut bytes: [u8; 65]) -> Option<Self> {
        match bytes[64] {
            0 | 1 => bytes[64] += 27,
            27 | 28 => {}
            _ => return None,
        }
        Some(Self(bytes))
    }

    pub const fn as_bytes(&self) -> &[u8; 65] {
        &self.0
    }
}

impl Codec for Signature {
    fn write(&self, bytes: &mut Vec<u8>) {
        self.0.write(bytes);
    }

    fn read(bytes: &mut &[u8]) -> Option<Self> {
        Self::new(Codec::read(bytes)?)
    }
}

impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&codec::to_text("0x", self))
    }
}

impl FromStr for Signature {
    type Err = HexError;

    fn from_str(text: &str) -> Result<Self, HexError> {
        hex::decode_to_array(text.trim())
            .ok()
            .and_then(Self::new)
            .ok_or(HexError { expected_bytes: 65 })
    }
}
