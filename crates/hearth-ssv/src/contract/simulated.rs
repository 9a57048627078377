//! Events of the contract, for a simulated chain.

use hearth_types::{BlockRef, ContractLog, ExecutionAddress, LogTopic};

use super::cluster::ClusterSnapshot;
use super::event::{OPERATOR_ADDED, VALIDATOR_ADDED};
use crate::abi::{Value, encode, hash, word};
use crate::keyshares::KeyShares;
use crate::operators::Operators;

/// Events of one block in which an account registers these operators, and then its first validators with them.
pub fn first_events(
    (contract, block): (ExecutionAddress, BlockRef),
    (account, operators): (&ExecutionAddress, &Operators),
    validators: &[KeyShares],
) -> Vec<ContractLog> {
    let (owner, ids) = (word(account.as_bytes()), operators.set().ids());
    let of_operators = operators.iter().map(|(id, key)| {
        let data = encode(&[Value::bytes(&key.to_contract()), Value::amount(0)]);
        (vec![hash(OPERATOR_ADDED), word(&id.get().to_be_bytes()), owner], data)
    });
    let of_validators = (1..).zip(validators).map(|(validators, shares)| {
        let mut values = vec![Value::numbers(ids.iter().map(|id| id.get()))];
        values.extend([Value::bytes(shares.validator().as_bytes()), Value::bytes(&shares.data().to_bytes())]);
        values.extend(ClusterSnapshot { validators, ..ClusterSnapshot::NEW }.values());
        (vec![hash(VALIDATOR_ADDED), owner], encode(&values))
    });
    let log = |(index, (topics, data)): (u64, (Vec<_>, _))| ContractLog {
        block,
        index,
        contract,
        topics: topics.into_iter().map(LogTopic::new).collect(),
        data,
    };
    (0..).zip(of_operators.chain(of_validators)).map(log).collect()
}
