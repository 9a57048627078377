//! The one account of a practice chain. It needs no key and pays no gas.
//!
//! Source: execution-apis, `eth_accounts`, `eth_getBalance`, `eth_sendTransaction`, `eth_getTransactionReceipt`.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hearth_crypto::k1::keccak256;
use hearth_types::{ContractCall, ContractLog, ExecutionAddress, LogTopic, Root};
use serde_json::{Value, json};
use thiserror::Error;

use crate::chain::Chain;
use crate::http::SharedChain;
use crate::http::execution::{DEPOSIT_CONTRACT, GWEI, block_of, chain_id, deposit, log_entry};
use crate::requests::{CONSOLIDATION_CONTRACT, WITHDRAWAL_CONTRACT};

/// Address of the practice wallet.
pub const WALLET: ExecutionAddress = hearth_types::typed::PRACTICE_WALLET;

/// The wallet's balance at genesis.
pub(super) const FUNDS_WEI: u128 = 10_000 * GWEI * GWEI;
/// Most transactions. The chain keeps all of them.
pub(super) const MAX_TRANSACTIONS: usize = 1_000;
const DEPOSIT_EVENT: &[u8] = b"DepositEvent(bytes,bytes,bytes,bytes,bytes)";

/// Reason why the practice wallet has sent nothing.
#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
pub enum PaymentError {
    /// The chain is no practice chain, or the transaction names another one.
    #[error("The practice wallet pays only on the chain of its rehearsal. Prepare the transaction there.")]
    OtherChain,
    /// Another account must send the transaction.
    #[error(
        "Only {0} can send this. Start a new rehearsal with the practice wallet as the withdrawal address."
    )]
    OtherSender(ExecutionAddress),
    /// The recipient is no contract of the chain.
    #[error("The practice wallet sends only to the contracts of the rehearsal. Try others on a test network.")]
    OtherRecipient,
    /// A field is malformed, or the contract reverts.
    #[error("The chain rejects the transaction: {0}. Prepare it again.")]
    Invalid(&'static str),
    /// The value is above the balance.
    #[error("The practice wallet has too little ETH. Choose a smaller amount.")]
    Funds,
    /// The limit of transactions is reached.
    #[error("The practice wallet has sent {MAX_TRANSACTIONS} transactions. Start a new rehearsal.")]
    TooMany,
}

#[derive(Debug, Default)]
struct Payments {
    spent_wei: u128,
    /// The events of each transaction, by its hash.
    events: BTreeMap<Root, Vec<ContractLog>>,
}

/// Transactions of the account. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Wallet(Arc<Mutex<Payments>>);

impl Wallet {
    /// Lock it before the chain.
    fn lock(&self) -> MutexGuard<'_, Payments> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl SharedChain {
    /// Puts a transaction of the practice wallet into the next block. Returns its hash.
    pub fn pay(&self, call: &ContractCall) -> Result<Root, PaymentError> {
        let mut payments = self.wallet.as_ref().ok_or(PaymentError::OtherChain)?.lock();
        if let Some(sender) = call.from.filter(|sender| *sender != WALLET) {
            return Err(PaymentError::OtherSender(sender));
        }
        if call.value_wei > self.balance_wei(&payments) {
            return Err(PaymentError::Funds);
        }
        let nonce = payments.events.len();
        if nonce >= MAX_TRANSACTIONS {
            return Err(PaymentError::TooMany);
        }

        // As in the request contracts, the index of an event counts those of its contract.
        let index = payments.events.values().flatten().filter(|event| event.contract == call.to).count() as u64;
        let events = match self.contract.filter(|contract| contract.address == call.to) {
            Some(contract) => contract
                .send(&mut self.lock(), &ContractCall { from: Some(WALLET), ..call.clone() })
                .ok_or(PaymentError::Invalid("the contract refuses it"))?,
            None => vec![self.execute(call, index, &mut self.lock())?],
        };
        let hash = Root::new(keccak256(&[&nonce.to_be_bytes()[..], &call.data].concat()));
        payments.spent_wei += call.value_wei;
        payments.events.insert(hash, events);
        Ok(hash)
    }

    fn execute(&self, call: &ContractCall, index: u64, chain: &mut Chain) -> Result<ContractLog, PaymentError> {
        let slot = chain.head().next();
        let event =
            |topics, data| ContractLog { block: block_of(slot), index, contract: call.to, topics, data };
        if [WITHDRAWAL_CONTRACT, CONSOLIDATION_CONTRACT].contains(&call.to) {
            self.balances
                .with_contracts(|contracts, _| contracts.add(WALLET, call.to, call.value_wei, &call.data, slot))
                .map_err(PaymentError::Invalid)?;
            return Ok(event(Vec::new(), [&WALLET.as_bytes()[..], &call.data].concat()));
        }
        if call.to != DEPOSIT_CONTRACT {
            return Err(PaymentError::OtherRecipient);
        }

        let deposit = deposit(call.value_wei, &call.data, slot)
            .ok_or(PaymentError::Invalid("the deposit is not valid"))?;
        if chain.index_of(&deposit.pubkey).is_none() {
            self.deposits.expect([deposit.pubkey]);
            chain.admit(deposit.pubkey);
        }
        let event = event(vec![LogTopic::new(keccak256(DEPOSIT_EVENT))], deposit.event(index));
        chain.logs.push(event.clone());
        self.deposits.add(deposit);
        Ok(event)
    }

    fn balance_wei(&self, payments: &Payments) -> u128 {
        (FUNDS_WEI + u128::from(self.balances.paid_to(WALLET)) * GWEI).saturating_sub(payments.spent_wei)
    }

    /// Answers a request of JSON-RPC. `None`: it is not for the wallet, or the chain has none.
    pub(crate) fn answer_wallet(&self, request: &Value) -> Option<Result<Value, PaymentError>> {
        let wallet = self.wallet.as_ref()?;
        let argument = request.pointer("/params/0").unwrap_or(&Value::Null);
        Some(match request.get("method")?.as_str()? {
            "eth_accounts" => Ok(json!([WALLET])),
            "eth_getBalance" if address(argument)? == WALLET => {
                Ok(json!(format!("{:#x}", self.balance_wei(&wallet.lock()))))
            }
            "eth_sendTransaction" => self.send_transaction(argument).map(|hash| json!(hash)),
            "eth_getTransactionReceipt" => Ok(json!(self.receipt(wallet, argument.as_str()?.parse().ok()?))),
            _ => return None,
        })
    }

    fn send_transaction(&self, fields: &Value) -> Result<Root, PaymentError> {
        let own_chain = u128::from(chain_id(self.lock().spec()));
        if field(fields, "chainId", quantity)?.is_some_and(|id| id != own_chain) {
            return Err(PaymentError::OtherChain);
        }
        self.pay(&call_in(fields)?)
    }

    /// `None`: no block of the execution client has the transaction.
    fn receipt(&self, wallet: &Wallet, hash: Root) -> Option<Value> {
        let head = self.balances.with_contracts(|_, head| head);
        let payments = wallet.lock();
        let events = payments.events.get(&hash)?;
        let event = events.first().filter(|event| event.block.number <= head.get())?;
        Some(json!({
            "transactionHash": hash,
            "status": "0x1",
            "from": WALLET,
            "to": event.contract,
            "blockNumber": format!("{:#x}", event.block.number),
            "blockHash": event.block.hash,
            "logs": Value::from_iter(events.iter().map(log_entry)),
        }))
    }
}

/// Reads the fields of a transaction or a call.
pub(crate) fn call_in(fields: &Value) -> Result<ContractCall, PaymentError> {
    Ok(ContractCall {
        from: field(fields, "from", address)?,
        to: field(fields, "to", address)?.ok_or(PaymentError::OtherRecipient)?,
        value_wei: field(fields, "value", quantity)?.unwrap_or(0),
        data: field(fields, "data", |data| hex::decode(digits(data)?).ok())?.unwrap_or_default(),
    })
}

fn field<T>(fields: &Value, name: &str, read: fn(&Value) -> Option<T>) -> Result<Option<T>, PaymentError> {
    let value = fields.get(name).filter(|value| !value.is_null());
    value.map(|value| read(value).ok_or(PaymentError::Invalid("a field is malformed"))).transpose()
}

fn digits(value: &Value) -> Option<&str> {
    value.as_str()?.strip_prefix("0x")
}

fn quantity(value: &Value) -> Option<u128> {
    u128::from_str_radix(digits(value)?, 16).ok()
}

fn address(value: &Value) -> Option<ExecutionAddress> {
    value.as_str()?.parse().ok()
}
