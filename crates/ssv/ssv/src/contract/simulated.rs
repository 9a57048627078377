//! Events of the contract, for a simulated chain.

use std::collections::BTreeMap;

use hearth_types::{BlockRef, ContractLog, ExecutionAddress, LogTopic, ValidatorPubkey};

use super::cluster::ClusterSnapshot;
use super::event::{
    CLUSTER_LIQUIDATED, CLUSTER_REACTIVATED, OPERATOR_ADDED, VALIDATOR_ADDED, VALIDATOR_REMOVED,
};
use crate::abi::{Value, Word, encode, hash, word};
use crate::operators::{OperatorId, OperatorSet};

/// Writes the events in which accounts register operators and validators.
#[derive(Clone, Debug)]
pub struct SimulatedEvents {
    /// Block of the next events.
    pub block: BlockRef,
    /// Events so far.
    pub logs: Vec<ContractLog>,
    contract: ExecutionAddress,
    owner: Word,
    validators: BTreeMap<(Word, OperatorSet), u32>,
}

impl SimulatedEvents {
    /// Contract without events.
    pub fn new(contract: ExecutionAddress, account: &ExecutionAddress, block: BlockRef) -> Self {
        Self { block, logs: Vec::new(), contract, owner: word(account.as_bytes()), validators: BTreeMap::new() }
    }

    /// Sets the account that sends the next transactions.
    pub fn set_account(&mut self, account: &ExecutionAddress) {
        self.owner = word(account.as_bytes());
    }

    /// Registers an operator with the text of its key.
    pub fn add_operator(&mut self, id: OperatorId, key: &str) {
        let values = [Value::bytes(&encode(&[Value::bytes(key.as_bytes())])), Value::amount(0)];
        self.emit(&[hash(OPERATOR_ADDED), word(&id.get().to_be_bytes()), self.owner], &values);
    }

    /// Registers a validator with the payload of its key shares.
    pub fn add_validator(&mut self, operators: &OperatorSet, validator: &ValidatorPubkey, shares: &[u8]) {
        let validators = *self
            .validators
            .entry((self.owner, operators.clone()))
            .and_modify(|count| *count += 1)
            .or_insert(1);
        let mut values = vec![Value::numbers(operators.ids().iter().map(|id| id.get()))];
        values.extend([Value::bytes(validator.as_bytes()), Value::bytes(shares)]);
        values.extend(ClusterSnapshot { validators, ..ClusterSnapshot::NEW }.values());
        self.emit(&[hash(VALIDATOR_ADDED), self.owner], &values);
    }

    /// Removes a validator.
    pub fn remove_validator(&mut self, operators: &OperatorSet, validator: &ValidatorPubkey) {
        let count = self.validators.entry((self.owner, operators.clone())).or_default();
        *count = count.saturating_sub(1);
        let snapshot = ClusterSnapshot { validators: *count, ..ClusterSnapshot::NEW };
        let mut values = vec![Value::numbers(operators.ids().iter().map(|id| id.get()))];
        values.push(Value::bytes(validator.as_bytes()));
        values.extend(snapshot.values());
        self.emit(&[hash(VALIDATOR_REMOVED), self.owner], &values);
    }

    /// Liquidates the validators of the account with these operators, or reactivates them.
    pub fn set_active(&mut self, operators: &OperatorSet, is_active: bool) {
        let validators = self.validators.get(&(self.owner, operators.clone())).copied().unwrap_or_default();
        let mut values = vec![Value::numbers(operators.ids().iter().map(|id| id.get()))];
        values.extend(ClusterSnapshot { validators, is_active, ..ClusterSnapshot::NEW }.values());
        let event = if is_active { CLUSTER_REACTIVATED } else { CLUSTER_LIQUIDATED };
        self.emit(&[hash(event), self.owner], &values);
    }

    fn emit(&mut self, topics: &[Word], values: &[Value]) {
        let topics = topics.iter().copied().map(LogTopic::new).collect();
        let index = self.logs.len() as u64;
        self.logs.push(ContractLog {
            block: self.block,
            index,
            contract: self.contract,
            topics,
            data: encode(values),
        });
    }
}
