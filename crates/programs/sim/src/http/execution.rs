//! The simulated execution layer and its JSON-RPC endpoint. It has the deposit contract, and the
//! contracts for withdrawal and consolidation requests.
//!
//! A block's number is its slot. Like the balances, the execution client lags one slot behind the
//! beacon chain.
//!
//! Source: EIP-7002, EIP-7251; consensus-specs, solidity_deposit_contract/deposit_contract.sol.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};
use hearth_types::{
    BlockHash, BlockRef, ChainSpec, ContractLog, Epoch, ExecutionAddress, Network, Root,
    SignatureBytes, Slot, ValidatorPubkey, Wei,
};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::SharedChain;
use super::contracts::Contracts;
use super::deposits::{PendingDeposit, final_slot};
use crate::requests::{CONSOLIDATION_CONTRACT, WITHDRAWAL_CONTRACT};

/// The deposit contract's address on every simulated chain. It's the same as on mainnet and Hoodi.
pub const DEPOSIT_CONTRACT: ExecutionAddress = ExecutionAddress::new(
    *b"\x00\x00\x00\x00\x21\x9a\xb5\x40\x35\x6c\xbb\x83\x9c\xbe\x05\x30\x3d\x77\x05\xfa",
);
/// The contracts that `eth_config` names for every fork.
const SYSTEM_CONTRACTS: [(&str, ExecutionAddress); 3] = [
    ("CONSOLIDATION_REQUEST_PREDEPLOY_ADDRESS", CONSOLIDATION_CONTRACT),
    ("DEPOSIT_CONTRACT_ADDRESS", DEPOSIT_CONTRACT),
    ("WITHDRAWAL_REQUEST_PREDEPLOY_ADDRESS", WITHDRAWAL_CONTRACT),
];
/// The chain ID of a simulated chain that doesn't imitate a public network.
pub const CHAIN_ID: u64 = 3_735_928;
/// The path at which a simulated beacon node serves JSON-RPC.
pub(super) const PATH: &str = "/execution";
/// One Gwei in wei. `GWEI * GWEI` is one ETH.
pub(super) const GWEI: u128 = Wei::GWEI.get();
/// The suggested price of gas. No simulated transaction is charged for it.
const GAS_PRICE_WEI: u128 = GWEI;

/// The ID of the public network with the same genesis fork version, or else [`CHAIN_ID`].
pub(super) fn chain_id(spec: &ChainSpec) -> u64 {
    let genesis = spec.forks.forks().first().map(|fork| fork.version);
    Network::public()
        .find(|network| Some(network.fork_version) == genesis)
        .map_or(CHAIN_ID, |it| it.chain_id)
}

/// Block of a slot. Its number and its hash are both the slot.
pub fn block_of(slot: Slot) -> BlockRef {
    let mut hash = [0; 32];
    hash[24..].copy_from_slice(&slot.get().to_be_bytes());
    BlockRef { number: slot.get(), hash: BlockHash::new(hash) }
}

/// Resolves a block tag, either `latest` or a hex number, to a slot.
pub(super) fn slot_in(tag: &str, head: Slot) -> Option<Slot> {
    match tag {
        "latest" => Some(head),
        number => u64::from_str_radix(number.strip_prefix("0x")?, 16).ok().map(Slot::new),
    }
}

/// Same as [`slot_in`], but also accepts the tag `finalized`.
pub(super) fn slot_or_final(tag: &str, spec: &ChainSpec, head: Slot) -> Option<Slot> {
    if tag == "finalized" { Some(final_slot(spec, head)) } else { slot_in(tag, head) }
}

impl SharedChain {
    /// Puts a transaction for the deposit contract or a request contract into the next block. Returns its slot.
    ///
    /// Errors: the contract reverts.
    pub fn send(
        &self,
        from: ExecutionAddress,
        to: ExecutionAddress,
        value_wei: u128,
        data: &[u8],
    ) -> Result<Slot, &'static str> {
        let mut chain = self.lock();
        let slot = chain.head().next();
        if to == DEPOSIT_CONTRACT {
            self.deposits().add(deposit(value_wei, data, slot).ok_or("the deposit is not valid")?);
        } else {
            self.balances()
                .with_contracts(|contracts, _| contracts.add(from, to, value_wei, data, slot))?;
        }
        Ok(chain.use_nonce(from))
    }
}

/// Decodes a call to `deposit(bytes,bytes,bytes,bytes32)`. `None` if it fails the deposit
/// contract's checks.
pub(super) fn deposit(value_wei: u128, data: &[u8], slot: Slot) -> Option<PendingDeposit> {
    let arguments = data.strip_prefix(&[0x22, 0x89, 0x51, 0x18])?;

    // ABI encoding: each `bytes` argument is an offset, which points to a length and the content.
    let number = |at: usize| {
        let low = arguments.get(at..)?.first_chunk::<32>()?.strip_prefix(&[0; 30])?;
        Some(usize::from(u16::from_be_bytes(low.try_into().ok()?)))
    };
    let bytes = |position: usize| {
        let at = number(32 * position)?;
        arguments.get(at + 32..)?.get(..number(at)?)
    };
    let pubkey = bytes(0)?;
    let credentials = bytes(1)?;
    let signature = bytes(2)?;
    let amount = u64::try_from(value_wei / GWEI).ok()?;

    // The SSZ root of the deposit data, which must equal the call's fourth argument.
    let hash = |parts: &[&[u8]]| Sha256::digest(parts.concat()).to_vec();
    let (first, last) = signature.split_at_checked(64)?;
    let signature_root = hash(&[&hash(&[first]), &hash(&[last, &[0; 32]])]);
    let root = hash(&[
        &hash(&[&hash(&[pubkey, &[0; 16]]), credentials]),
        &hash(&[&amount.to_le_bytes(), &[0; 24], &signature_root]),
    ]);

    let deposit = PendingDeposit::new(
        ValidatorPubkey::new(pubkey.try_into().ok()?),
        Root::new(credentials.try_into().ok()?),
        amount,
        SignatureBytes::new(signature.try_into().ok()?),
        slot,
    );
    let is_valid_amount = value_wei >= GWEI * GWEI && value_wei.is_multiple_of(GWEI);
    if !is_valid_amount || arguments.get(96..128)? != root {
        return None;
    }
    Some(deposit)
}

pub(super) fn router() -> Router<SharedChain> {
    Router::new().route(PATH, post(call))
}

/// Serves one JSON-RPC request. The first of these that recognizes it responds: the practice
/// wallet, the extra contract, the registration contract, the practice chain's accounts, and
/// [`read`].
async fn call(State(shared): State<SharedChain>, Json(request): Json<Value>) -> Json<Value> {
    if let Err(error) = shared.apply_execution_limits(&request) {
        return Json(json!({ "jsonrpc": "2.0", "id": request.get("id"), "error": error }));
    }

    let of_wallet = shared.answer_wallet(&request).map(|answer| {
        answer.map_err(|refusal| json!({ "code": -32_003, "message": refusal.to_string() }))
    });
    let answer = of_wallet
        .or_else(|| shared.answer_contract(&request))
        .or_else(|| shared.answer_registry(&request))
        .or_else(|| shared.answer_state(&request));

    let (name, value) = match answer.or_else(|| read(&shared, &request).map(Ok)) {
        Some(Ok(result)) => ("result", result),
        Some(Err(error)) => ("error", error),
        None => (
            "error",
            json!({ "code": -32_601, "message": "the simulated client has no such call" }),
        ),
    };
    Json(json!({ "jsonrpc": "2.0", "id": request.get("id"), name: value }))
}

/// Responds to a request about nonces, event logs, blocks or the request contracts.
fn read(shared: &SharedChain, request: &Value) -> Option<Value> {
    let spec = shared.lock().spec().clone();
    let transactions = shared.transactions_by_log();
    let result = other_logs(request, &spec, &shared.lock().logs, &transactions);
    result.or_else(|| shared.answer_nonce(request)).or_else(|| {
        shared.balances().with_contracts(|contracts, head| {
            answer(request, &spec, contracts, head, &transactions)
        })
    })
}

/// The hash of the transaction that emitted each log, by the contract and the index of the log.
pub(super) type TransactionsByLog = BTreeMap<(ExecutionAddress, u64), Root>;

/// Responds to a request for logs from `all`, which doesn't include those of the request contracts.
/// `None` if it isn't a request for logs, or if the contract has no logs in `all`.
fn other_logs(
    request: &Value,
    spec: &ChainSpec,
    all: &[ContractLog],
    transactions: &TransactionsByLog,
) -> Option<Value> {
    let text = |name: &str| request.pointer("/params/0")?.get(name)?.as_str();
    let block = |name| u64::from_str_radix(text(name)?.strip_prefix("0x")?, 16).ok();
    let contract = text("address")?.parse().ok()?;
    let blocks = block("fromBlock")?..=block("toBlock")?;

    let mut logs = all.iter().filter(|log| log.contract == contract).peekable();
    logs.peek()?;

    let topics = request
        .pointer("/params/0/topics")
        .and_then(Value::as_array)
        .map_or(&[][..], Vec::as_slice);
    let wanted = logs.filter(|log| blocks.contains(&log.block.number) && has_topics(log, topics));
    let entries =
        wanted.map(|log| log_entry(log, spec, transactions.get(&(log.contract, log.index))));
    Some(Value::from_iter(entries))
}

/// Whether a log matches a topic filter, which has a list of allowed topics for each position. An
/// empty list allows any topic.
fn has_topics(log: &ContractLog, lists: &[Value]) -> bool {
    lists.iter().enumerate().all(|(position, list)| {
        list.as_array()
            .is_none_or(|list| list.is_empty() || list.contains(&json!(log.topics.get(position))))
    })
}

/// The timestamp of a slot's block, as a JSON-RPC quantity.
fn block_timestamp(spec: &ChainSpec, slot: Slot) -> String {
    format!("{:#x}", spec.slot_start(slot).get().div_ceil(1_000))
}

/// A log in its JSON-RPC form. Its time is always that of its block.
pub(super) fn log_entry(log: &ContractLog, spec: &ChainSpec, transaction: Option<&Root>) -> Value {
    json!({
        "address": log.contract,
        "topics": log.topics,
        "data": format!("0x{}", hex::encode(&log.data)),
        "blockNumber": format!("{:#x}", log.block.number),
        "blockHash": log.block.hash,
        "blockTimestamp": block_timestamp(spec, Slot::new(log.block.number)),
        "logIndex": format!("{:#x}", log.index),
        "transactionHash": transaction,
    })
}

/// The result of `eth_config` (EIP-7910), with only each fork's time, chain and system contracts.
/// As with Geth, a fork at genesis has the time 0, and there is only a last fork if there is a next
/// one.
fn fork_config(spec: &ChainSpec, contracts: &Contracts, head: Slot) -> Value {
    // Izar has no execution part.
    let forks = spec.forks.forks().iter().filter(|fork| fork.name != hearth_types::ForkName::Izar);
    let epochs = forks.map(|fork| fork.epoch);
    let starts = epochs.filter(|epoch| *epoch != Epoch::FAR_FUTURE).map(|it| spec.first_slot(it));
    let (past, upcoming): (Vec<_>, Vec<_>) = starts.partition(|start| *start <= head);

    let [current, next, last] = [past.last(), upcoming.first(), upcoming.last()].map(|start| {
        let start = *start?;
        let time = if start.get() == 0 { 0 } else { spec.slot_start(start).get().div_ceil(1_000) };
        let mut system_contracts = serde_json::Map::from_iter(
            SYSTEM_CONTRACTS.map(|(name, address)| (name.to_owned(), json!(address))),
        );
        system_contracts
            .extend(contracts.registry.as_ref().and_then(|it| it.system_contract(spec, start)));
        Some(json!({
            "activationTime": time,
            "chainId": format!("{:#x}", chain_id(spec)),
            "systemContracts": system_contracts,
        }))
    });
    json!({ "current": current, "next": next, "last": last })
}

/// Responds to a JSON-RPC request about blocks or the request contracts. `None`: it isn't
/// supported.
fn answer(
    request: &Value,
    spec: &ChainSpec,
    contracts: &Contracts,
    head: Slot,
    transactions: &TransactionsByLog,
) -> Option<Value> {
    let text = |pointer: &str| request.pointer(pointer)?.as_str();
    let address = |pointer: &str| text(pointer)?.parse::<ExecutionAddress>().ok();
    let block = |pointer: &str| slot_or_final(text(pointer)?, spec, head);
    let quantity = |number: u64| format!("{number:#x}");
    let word = |number: u128| format!("{number:#066x}");

    Some(match text("/method")? {
        "eth_chainId" => json!(quantity(chain_id(spec))),
        "eth_config" => fork_config(spec, contracts, head),
        "eth_gasPrice" => json!(format!("{GAS_PRICE_WEI:#x}")),
        "eth_getCode" => json!("0x"),
        // Calling a request contract without data returns its fee.
        "eth_call" if text("/params/0/data")? == "0x" => {
            let fee = contracts.fee(address("/params/0/to")?)?;
            json!(word(fee))
        }
        // Storage slot 3 is the tail index of the contract's queue. Here it's the queue's length.
        "eth_getStorageAt" if text("/params/1")? == "0x3" => {
            let queued = contracts.queue_length(address("/params/0")?, block("/params/2")?);
            json!(word(queued as u128))
        }
        "eth_getBlockByNumber" => {
            let slot = block("/params/0")?;
            if slot > head {
                return Some(Value::Null);
            }

            json!({
                "number": quantity(slot.get()),
                "hash": word(slot.get().into()),
                "timestamp": block_timestamp(spec, slot),
            })
        }
        "eth_getLogs" => {
            let contract = address("/params/0/address")?;
            let blocks = block("/params/0/fromBlock")?..=block("/params/0/toBlock")?.min(head);
            let logs = (0..)
                .zip(contracts.events(contract))
                .filter(|(_, (slot, _))| blocks.contains(slot));
            Value::from_iter(logs.map(|(index, (slot, data))| {
                let block = block_of(slot);
                let log =
                    ContractLog { block, time: None, index, contract, topics: Vec::new(), data };
                log_entry(&log, spec, transactions.get(&(contract, index)))
            }))
        }
        _ => return None,
    })
}
