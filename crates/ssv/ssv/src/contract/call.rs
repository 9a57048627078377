//! Calls that change the registry of the network. The owner's wallet sends them.
//!
//! Source: ssv-keyshares.md 5.1.

use hearth_types::{ContractCall, ExecutionAddress, ValidatorPubkey};

use super::cluster::{ClusterSnapshot, SsvClusterId};
use super::contracts::Contracts;
use crate::abi::{Value, encode, selector};
use crate::keyshares::KeyShares;

/// Action of an owner.
#[derive(Clone, Copy, Debug)]
pub enum OwnerAction<'a> {
    /// Register these validators, which have the owner and the operators of the cluster.
    Register(&'a [KeyShares]),
    /// Request the exit of these validators.
    Exit(&'a [ValidatorPubkey]),
    /// Remove these validators. Their operators stop at once.
    Remove(&'a [ValidatorPubkey]),
    /// Add the sent ether to the balance.
    Deposit,
    /// Withdraw this part of the balance, in wei.
    Withdraw(u128),
    /// Restart a cluster after its liquidation, with the sent ether as balance.
    Reactivate,
    /// Pay with the sent ether instead of SSV tokens, which the owner gets back. This cannot be reverted.
    Migrate,
    /// Choose the fee recipient of all validators of the owner.
    SetFeeRecipient(ExecutionAddress),
}

impl Contracts {
    /// Transaction for an action. `snapshot` must be the latest state of the cluster.
    pub fn transaction(
        &self,
        action: OwnerAction<'_>,
        (cluster, snapshot): (&SsvClusterId, &ClusterSnapshot),
        value_wei: u128,
    ) -> ContractCall {
        let (signature, mut values) = arguments(action, cluster);
        if signature.ends_with("cluster)") {
            values.extend(snapshot.values());
        }
        ContractCall {
            from: Some(*cluster.owner.account()),
            to: self.contract,
            value_wei,
            data: [&selector(signature)[..], &encode(&values)].concat(),
        }
    }
}

/// Signature of the function, and its arguments without the state of the cluster.
fn arguments(action: OwnerAction<'_>, cluster: &SsvClusterId) -> (&'static str, Vec<Value>) {
    let ids = cluster.ids();
    match action {
        OwnerAction::Register([one]) => {
            let validator = one.validator();
            let shares = one.data().to_bytes();
            let values = vec![Value::bytes(validator.as_bytes()), ids, Value::bytes(&shares)];
            ("registerValidator(bytes,uint64[],bytes,cluster)", values)
        }
        OwnerAction::Register(several) => {
            let validators: Vec<_> = several.iter().map(KeyShares::validator).collect();
            let shares: Vec<_> = several.iter().map(|shares| shares.data().to_bytes()).collect();
            let values = vec![keys(&validators), ids, Value::list(shares.iter().map(Vec::as_slice))];
            ("bulkRegisterValidator(bytes[],uint64[],bytes[],cluster)", values)
        }
        OwnerAction::Exit([one]) => ("exitValidator(bytes,uint64[])", vec![Value::bytes(one.as_bytes()), ids]),
        OwnerAction::Exit(several) => ("bulkExitValidator(bytes[],uint64[])", vec![keys(several), ids]),
        OwnerAction::Remove([one]) => {
            ("removeValidator(bytes,uint64[],cluster)", vec![Value::bytes(one.as_bytes()), ids])
        }
        OwnerAction::Remove(several) => {
            ("bulkRemoveValidator(bytes[],uint64[],cluster)", vec![keys(several), ids])
        }
        OwnerAction::Deposit => {
            ("deposit(address,uint64[],cluster)", vec![Value::address(cluster.owner.account()), ids])
        }
        OwnerAction::Withdraw(wei) => ("withdraw(uint64[],uint256,cluster)", vec![ids, Value::amount(wei)]),
        OwnerAction::Reactivate => ("reactivate(uint64[],cluster)", vec![ids]),
        OwnerAction::Migrate => ("migrateClusterToETH(uint64[],cluster)", vec![ids]),
        OwnerAction::SetFeeRecipient(recipient) => {
            ("setFeeRecipientAddress(address)", vec![Value::address(&recipient)])
        }
    }
}

fn keys(validators: &[ValidatorPubkey]) -> Value {
    Value::list(validators.iter().map(|validator| &validator.as_bytes()[..]))
}
