//! SSV Network on a simulated chain: its contract, and an execution client that shows it.

pub(crate) mod beacon;
#[path = "../../../ssv/tests/it/logs.rs"]
pub(crate) mod logs;
#[path = "../../../ssv/tests/it/saved.rs"]
pub(crate) mod saved;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::routing::post;
use hearth_crypto::SecretKey;
use hearth_home::clock;
use hearth_ssv::contract::ClusterSnapshot;
use hearth_ssv::keyshares::{Registration, split_keys};
use hearth_ssv::{KeyShares, KeysharesFile, Operator, OperatorId, Operators};
use hearth_types::{
    BlockRef, ContractCall, ContractLog, ExecutionAddress, OwnerAddress, OwnerNonce, ValidatorPubkey,
};
use logs::{
    DEPOSITED, LIQUIDATED, Part, VALIDATOR_ADDED, VALIDATOR_REMOVED, block, cluster_changed, encode, network,
    operator_added, operator_removed, place, validator_added, validator_removed,
};
use serde_json::{Value, json};

pub(crate) const OWNER: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
pub(crate) const IDS: [u64; 4] = [12, 220, 221, 223];
/// Fee of each operator and of the network, for each block and 32 ETH.
pub(crate) const FEE: u128 = 1_000_000_000;
pub(crate) const COLLATERAL: u128 = 940_000_000_000_000;
pub(crate) const THRESHOLD_BLOCKS: u64 = 50_190;
pub(crate) const BLOCKS_A_DAY: u64 = 7_200;

/// Account of a cluster, and the block of its latest event.
type Account = (ClusterSnapshot, u64);

/// Contract that emits the events of SSV Network, and the chain that contains it.
#[derive(Clone)]
pub(crate) struct Contract {
    pub(crate) chain_id: u64,
    pub(crate) head: u64,
    /// Blocks from this number on belong to the second branch.
    fork: u64,
    /// Finalized block that the client reports.
    pub(crate) finalized: Option<u64>,
    /// Age of the newest block.
    pub(crate) age_ms: u64,
    /// Largest range of blocks for logs.
    max_blocks: u64,
    /// Whether the client has lost the events of removed validators.
    pub(crate) omits_removals: bool,
    /// Blocks whose events the client leaves out without an error.
    pub(crate) lost: BTreeSet<u64>,
    /// First block whose receipts the client has.
    pub(crate) pruned_before: u64,
    /// Error code for the logs of earlier blocks.
    pub(crate) pruned_code: i64,
    /// Whether the client returns events in the wrong order.
    pub(crate) is_unordered: bool,
    /// First and last block of each request for logs.
    pub(crate) requested: Vec<(u64, u64)>,
    pub(crate) logs: Vec<ContractLog>,
    /// Operators that have left.
    left: BTreeSet<u64>,
    /// Announced fees of operators.
    pub(crate) announced: BTreeMap<u64, u128>,
    accounts: BTreeMap<(ExecutionAddress, Vec<u64>), Account>,
}

/// Number in the word at this position.
fn number(data: &[u8], at: usize) -> usize {
    u64::from_be_bytes(data[32 * at + 24..32 * at + 32].try_into().unwrap()).try_into().unwrap()
}

fn bytes(data: &[u8], at: usize) -> Vec<u8> {
    let content = &data[number(data, at)..];
    content[32..32 + number(content, 0)].to_vec()
}

fn numbers(data: &[u8], at: usize) -> Vec<u64> {
    let content = &data[number(data, at)..];
    (1..=number(content, 0)).map(|at| number(content, at) as u64).collect()
}

fn list(data: &[u8], at: usize) -> Vec<Vec<u8>> {
    let content = &data[number(data, at)..];
    (0..number(content, 0)).map(|at| bytes(&content[32..], at)).collect()
}

fn snapshot(data: &[u8], at: usize) -> ClusterSnapshot {
    ClusterSnapshot {
        validators: number(data, at) as u32,
        network_fee_index: number(data, at + 1) as u64,
        index: number(data, at + 2) as u64,
        is_active: number(data, at + 3) == 1,
        balance: u128::from_be_bytes(data[32 * at + 144..32 * at + 160].try_into().unwrap()),
    }
}

impl Contract {
    pub(crate) fn new() -> Self {
        let accounts = BTreeMap::new();
        let logs = Vec::new();
        let mut contract = Self {
            chain_id: 560_048,
            head: 250_000,
            fork: u64::MAX,
            finalized: None,
            age_ms: 0,
            max_blocks: 60_000,
            omits_removals: false,
            lost: BTreeSet::new(),
            pruned_before: 0,
            pruned_code: 4444,
            is_unordered: false,
            requested: Vec::new(),
            logs,
            left: BTreeSet::new(),
            announced: BTreeMap::new(),
            accounts,
        };
        for (position, id) in IDS.iter().enumerate() {
            contract.emit(vec![operator_added(*id, &operator_key(position))]);
        }
        // The contract leaves out no number. The network ignores these operators, because their key is known.
        let others = (1..IDS[3]).filter(|id| !IDS.contains(id));
        let key = operator_key(3);
        let last = contract.logs.pop().into_iter().chain(others.map(|id| operator_added(id, &key)));
        let last = place(last.collect(), contract.block(contract.head));
        contract.logs.extend(last);
        contract
    }

    /// Facts of an operator, as `getOperatorById` returns them.
    fn operator(&self, id: u64) -> [u128; 6] {
        let added = operator_added(id, "");
        if !self.logs.iter().any(|log| log.topics[..2] == added.topics[..2]) {
            return [0; 6];
        }
        let paying =
            self.accounts.iter().filter(|((_, ids), (cluster, _))| ids.contains(&id) && cluster.is_active);
        let validators = paying.map(|(_, (cluster, _))| u128::from(cluster.validators)).sum();
        [7, FEE, validators, 0, 0, (!self.left.contains(&id)).into()]
    }

    /// Puts events into a new block.
    pub(crate) fn emit(&mut self, logs: Vec<ContractLog>) {
        self.head += 1;
        let block = self.block(self.head);
        self.logs.extend(place(logs, block));
    }

    fn block(&self, number: u64) -> BlockRef {
        block(number, (number >= self.fork).into())
    }

    /// Replaces the newest blocks by others without events.
    pub(crate) fn replace_blocks(&mut self, count: u64) {
        self.fork = self.head - count + 1;
        self.logs.retain(|log| log.block.number < self.fork);
        self.head += 1;
    }

    /// Registers key shares for the owner, without a balance.
    pub(crate) fn add(&mut self, shares: &KeyShares) {
        self.add_for(owner(), shares.validator(), &shares.data().to_bytes());
    }

    /// The same in a cluster that is not liquidated.
    pub(crate) fn add_active(&mut self, shares: &KeyShares) {
        let cluster = ClusterSnapshot { validators: 1, is_active: true, ..ClusterSnapshot::NEW };
        let key = shares.validator();
        let payload = shares.data().to_bytes();
        self.emit(vec![validator_added(owner().account(), (&IDS, key.as_bytes(), &payload), &cluster)]);
    }

    /// The same in a new cluster with a balance of 1 ETH.
    pub(crate) fn add_funded(&mut self, shares: &KeyShares) {
        let validators = [(shares.validator().as_bytes().to_vec(), shares.data().to_bytes())];
        let cluster = (*owner().account(), IDS.to_vec());
        self.register(cluster, &validators, &ClusterSnapshot::NEW, 10_u128.pow(18)).unwrap();
    }

    /// Registers them for another validator of a new account, with a valid signature.
    pub(crate) fn add_copy(&mut self, shares: &KeyShares) {
        let key = SecretKey::generate(&mut rand::rng());
        let thief = OwnerAddress::new(ExecutionAddress::new(rand::random())).unwrap();
        let signature = key.sign(&thief.message(OwnerNonce::after(0))).to_bytes();
        let payload = [&signature.as_bytes()[..], &shares.data().to_bytes()[96..]].concat();
        self.add_for(thief, ValidatorPubkey::new(key.public_key().to_bytes()), &payload);
    }

    pub(crate) fn add_for(&mut self, owner: OwnerAddress, key: ValidatorPubkey, payload: &[u8]) {
        let cluster = ClusterSnapshot { validators: 1, is_active: false, ..ClusterSnapshot::NEW };
        self.emit(vec![validator_added(owner.account(), (&IDS, key.as_bytes(), payload), &cluster)]);
    }

    /// Reverts [`Self::add`].
    pub(crate) fn take_out(&mut self, shares: &KeyShares) {
        let key = shares.validator();
        self.emit(vec![validator_removed(owner().account(), (&IDS, key.as_bytes()), &ClusterSnapshot::NEW)]);
    }

    /// Removes an operator from the network.
    pub(crate) fn leave(&mut self, operator: u64) {
        self.left.insert(operator);
        self.emit(vec![operator_removed(operator)]);
    }

    pub(crate) fn advance_days(&mut self, days: u64) {
        self.head += days * BLOCKS_A_DAY;
    }

    fn burn_rate(snapshot: &ClusterSnapshot) -> u128 {
        5 * FEE * u128::from(snapshot.validators)
    }

    /// Balance after the fees since the latest event.
    fn balance(&self, (snapshot, since): &Account) -> u128 {
        snapshot.balance.saturating_sub(Self::burn_rate(snapshot) * u128::from(self.head - since))
    }

    /// Executes a transaction. Fails with the selector of an error.
    pub(crate) fn send(&mut self, call: &ContractCall) -> Result<(), &'static str> {
        let selector = hex::encode(&call.data[..4]);
        let data = &call.data[4..];
        let owner = call.from.unwrap();
        match selector.as_str() {
            "b84319fd" => {
                let validators = [(bytes(data, 0), bytes(data, 2))];
                self.register((owner, numbers(data, 1)), &validators, &snapshot(data, 3), call.value_wei)
            }
            "a1b483ca" => {
                let validators: Vec<_> = list(data, 0).into_iter().zip(list(data, 2)).collect();
                self.register((owner, numbers(data, 1)), &validators, &snapshot(data, 3), call.value_wei)
            }
            "45f47188" => {
                let cluster = (owner, numbers(data, 1));
                let account = self.account(&cluster, &snapshot(data, 2))?;
                let after = ClusterSnapshot { balance: account.0.balance + call.value_wei, ..account.0 };
                self.emit(vec![cluster_changed(DEPOSITED, (&owner, &cluster.1), &[call.value_wei], &after)]);
                self.accounts.insert(cluster, (after, account.1));
                Ok(())
            }
            "5aed1142" => self.remove((owner, numbers(data, 1)), &list(data, 0), &snapshot(data, 2)),
            other => panic!("no such function: {other}"),
        }
    }

    /// State of a cluster, if the caller knows it.
    fn account(
        &self,
        cluster: &(ExecutionAddress, Vec<u64>),
        given: &ClusterSnapshot,
    ) -> Result<Account, &'static str> {
        let account = self.accounts.get(cluster).copied().unwrap_or((ClusterSnapshot::NEW, self.head));
        if account.0 == *given { Ok(account) } else { Err("12e04c87") }
    }

    fn register(
        &mut self,
        cluster: (ExecutionAddress, Vec<u64>),
        validators: &[(Vec<u8>, Vec<u8>)],
        given: &ClusterSnapshot,
        value: u128,
    ) -> Result<(), &'static str> {
        let account = self.account(&cluster, given)?;
        let after = ClusterSnapshot {
            validators: account.0.validators + validators.len() as u32,
            index: self.head,
            balance: self.balance(&account) + value,
            ..account.0
        };
        if after.balance < COLLATERAL.max(Self::burn_rate(&after) * u128::from(THRESHOLD_BLOCKS)) {
            return Err("f4d678b8");
        }
        let added = validators.iter().map(|(key, shares)| {
            validator_added(&cluster.0, (&cluster.1, key.as_slice(), shares.as_slice()), &after)
        });
        self.emit(added.collect());
        self.accounts.insert(cluster, (after, self.head));
        Ok(())
    }

    fn remove(
        &mut self,
        cluster: (ExecutionAddress, Vec<u64>),
        validators: &[Vec<u8>],
        given: &ClusterSnapshot,
    ) -> Result<(), &'static str> {
        let account = self.account(&cluster, given)?;
        let left = account.0.validators - validators.len() as u32;
        let after = ClusterSnapshot { validators: left, balance: self.balance(&account), ..account.0 };
        let removed =
            validators.iter().map(|key| validator_removed(&cluster.0, (&cluster.1, key.as_slice()), &after));
        self.emit(removed.collect());
        self.accounts.insert(cluster, (after, self.head));
        Ok(())
    }

    /// Liquidates all clusters that have too little balance.
    pub(crate) fn liquidate(&mut self) {
        let all: Vec<_> = self.accounts.iter().map(|(id, account)| (id.clone(), *account)).collect();
        for (id, account) in all {
            if self.balance(&account) < COLLATERAL {
                let after = ClusterSnapshot { index: 0, is_active: false, balance: 0, ..account.0 };
                self.emit(vec![cluster_changed(LIQUIDATED, (&id.0, &id.1), &[], &after)]);
                self.accounts.insert(id, (after, self.head));
            }
        }
    }

    /// Whether the owner has registered a validator. Both are arguments of a call.
    fn is_registered(&self, arguments: &[u8]) -> bool {
        let key = bytes(arguments, 1);
        let concerns = |log: &&ContractLog| {
            let kind = log.topics[0].to_string();
            (kind == VALIDATOR_ADDED || kind == VALIDATOR_REMOVED)
                && log.topics[1].as_bytes()[..] == arguments[..32]
                && bytes(&log.data, 1) == key
        };
        let latest = self.logs.iter().rev().find(concerns);
        latest.is_some_and(|log| log.topics[0].to_string() == VALIDATOR_ADDED)
    }

    /// Returns the result of a call, or the selector of an error.
    fn call(&self, call: &Value) -> Result<Vec<u8>, &'static str> {
        let data = hex::decode(call["data"].as_str().unwrap().trim_start_matches("0x")).unwrap();
        let selector = hex::encode(&data[..4]);
        let arguments = &data[4..];
        let account = || {
            let owner = ExecutionAddress::new(arguments[12..32].try_into().unwrap());
            self.account(&(owner, numbers(arguments, 1)), &snapshot(arguments, 2))
        };
        let words = |words: &[u128]| Ok(encode(&words.iter().copied().map(Part::Number).collect::<Vec<_>>()));
        let operator = || number(arguments, 0) as u64;
        match selector.as_str() {
            "0d8e6e2c" => Ok(encode(&[Part::Bytes(b"v2.0.0")])),
            "be3f058e" => words(&self.operator(operator())),
            "03b3d436" => match self.announced.get(&operator()) {
                Some(fee) => words(&[1, *fee, 0, u32::MAX.into()]),
                None => words(&[0; 4]),
            },
            "fc043830" => words(&[FEE]),
            "5ba3d62a" => words(&[COLLATERAL]),
            "9040f7c3" => words(&[THRESHOLD_BLOCKS.into()]),
            "eb8ecfa7" => words(&[self.balance(&account()?), 0]),
            "ca162e5e" => words(&[Self::burn_rate(&account()?.0)]),
            "3e2ec160" => words(&[self.is_registered(arguments).into()]),
            "8905bd7c" => words(&[32 * u128::from(account()?.0.validators)]),
            _ => {
                let value = call["value"].as_str().unwrap_or("0x0").trim_start_matches("0x");
                let call = ContractCall {
                    from: Some(call["from"].as_str().unwrap().parse().unwrap()),
                    to: network().contract,
                    value_wei: u128::from_str_radix(value, 16).unwrap(),
                    data,
                };
                self.clone().send(&call).map(|()| Vec::new())
            }
        }
    }

    /// Responds to a JSON-RPC request.
    fn respond(&mut self, request: &Value) -> Value {
        let params = &request["params"];
        let number = |text: &Value| u64::from_str_radix(text.as_str().unwrap().trim_start_matches("0x"), 16);
        let result = match request["method"].as_str().unwrap() {
            "eth_chainId" => Ok(json!(format!("{:#x}", self.chain_id))),
            "eth_getBlockByNumber" if params[0] == "finalized" => Ok(self.finalized.map_or(
                Value::Null,
                |at| json!({ "number": format!("{at:#x}"), "hash": self.block(at).hash, "timestamp": "0x0" }),
            )),
            "eth_getBlockByNumber" if number(&params[0]).is_ok_and(|at| at > self.head) => Ok(Value::Null),
            "eth_getBlockByNumber" => {
                let at = number(&params[0]).unwrap_or(self.head);
                let age_ms = self.age_ms + (self.head - at) * 12_000;
                let time = clock::now().saturating_sub(age_ms).get() / 1_000;
                let hash = self.block(at).hash;
                Ok(json!({ "number": format!("{at:#x}"), "hash": hash, "timestamp": format!("{time:#x}") }))
            }
            "eth_getCode" => Ok(json!("0x")),
            "eth_getLogs" => {
                let from = number(&params[0]["fromBlock"]).unwrap();
                let to = number(&params[0]["toBlock"]).unwrap();
                self.requested.push((from, to));
                if from < self.pruned_before {
                    Err(json!({ "code": self.pruned_code, "message": "pruned history unavailable" }))
                } else if to - from < self.max_blocks {
                    let logs = self.logs.iter().filter(|log| (from..=to).contains(&log.block.number));
                    let is_lost = |log: &&ContractLog| {
                        self.lost.contains(&log.block.number)
                            || (self.omits_removals && log.topics[0].to_string() == VALIDATOR_REMOVED)
                    };
                    let logs = logs.filter(|log| is_selected(log, &params[0]["topics"]) && !is_lost(log));
                    let mut logs: Vec<_> = logs.map(in_json).collect();
                    if self.is_unordered {
                        logs.reverse();
                    }
                    Ok(logs.into())
                } else {
                    Err(json!({ "code": -32_005, "message": "block range too large" }))
                }
            }
            "eth_call" => match self.call(&params[0]) {
                Ok(result) => Ok(json!(format!("0x{}", hex::encode(result)))),
                Err(error) => {
                    Err(json!({ "code": 3, "message": "execution reverted", "data": format!("0x{error}") }))
                }
            },
            other => panic!("{other}"),
        };
        match result {
            Ok(result) => json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }),
            Err(error) => json!({ "jsonrpc": "2.0", "id": request["id"], "error": error }),
        }
    }
}

/// Whether the request has the topics of a log in its lists.
fn is_selected(log: &ContractLog, lists: &Value) -> bool {
    let lists = lists.as_array().unwrap();
    let topics = log.topics.iter().map(ToString::to_string);
    let has = |(list, topic): (&Value, String)| {
        list.as_array().unwrap().iter().any(|wanted| wanted.as_str() == Some(topic.as_str()))
    };
    lists.len() <= topics.len() && lists.iter().zip(topics).all(has)
}

fn in_json(log: &ContractLog) -> Value {
    json!({
        "address": log.contract,
        "topics": log.topics,
        "data": format!("0x{}", hex::encode(&log.data)),
        "blockNumber": format!("{:#x}", log.block.number),
        "blockHash": log.block.hash,
        "logIndex": format!("{:#x}", log.index),
    })
}

/// Starts an execution client in its own thread, and returns its URL.
pub(crate) fn serve(contract: &Arc<Mutex<Contract>>) -> String {
    let contract = Arc::clone(contract);
    let answer = move |body: String| {
        let request = serde_json::from_str(&body).unwrap();
        let response = contract.lock().unwrap().respond(&request).to_string();
        async move { response }
    };
    listen(Router::new().route("/", post(answer)))
}

pub(crate) fn listen(router: Router) -> String {
    let (sender, address) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            sender.send(listener.local_addr().unwrap()).unwrap();
            axum::serve(listener, router).await.unwrap();
        });
    });
    format!("http://{}", address.recv().unwrap())
}

pub(crate) fn operator_key(position: usize) -> String {
    let vectors = include_str!("../../../ssv/tests/vectors/operators.json");
    let vectors: Value = serde_json::from_str(vectors).unwrap();
    vectors["operators"][position]["public"].as_str().unwrap().to_owned()
}

pub(crate) fn owner() -> OwnerAddress {
    OWNER.parse().unwrap()
}

/// Splits new validator keys, and writes the file `name`.
pub(crate) fn split(folder: &Path, name: &str, (validators, nonce): (usize, u64)) -> KeysharesFile {
    let keys: Vec<_> = (0..validators).map(|_| SecretKey::generate(&mut rand::rng())).collect();
    split_these(folder, name, &keys, nonce)
}

/// The same for given keys.
pub(crate) fn split_these(folder: &Path, name: &str, keys: &[SecretKey], nonce: u64) -> KeysharesFile {
    let operator = |(position, id): (usize, &u64)| Operator {
        id: OperatorId::new(*id).unwrap(),
        key: operator_key(position).parse().unwrap(),
    };
    let operators = IDS.iter().enumerate().map(operator).collect();
    let registration = Registration {
        operators: Operators::new(operators).unwrap(),
        owner: owner(),
        first_nonce: OwnerNonce::after(nonce),
    };
    let file = split_keys(keys, &registration, &mut rand::rng(), &mut |_, _| true).unwrap();
    std::fs::write(folder.join(name), file.to_json(clock::now())).unwrap();
    file
}
