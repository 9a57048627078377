//! Builds the transactions that a validator owner's wallet sends to SSV's contract.
//!
//! Most of them act on a *cluster*: the owner's validators that have the same operators, and pay
//! them from one balance.
//!
//! Source: ssv-keyshares.md 5.1.

use alloy_primitives::{Bytes, U256};
use alloy_sol_types::SolCall;
use hearth_types::{ContractCall, ExecutionAddress, OwnerAddress, ValidatorPubkey, Wei};

use super::cluster::{ClusterSnapshot, SsvClusterId, operator_ids};
use super::contracts::Contracts;
use crate::abi;
use crate::keyshares::KeyShares;

/// Something that a validator owner can do in the contract.
#[derive(Clone, Copy, Debug)]
pub enum OwnerAction<'a> {
    /// Register these validators. They must have the cluster's owner and operators.
    Register(&'a [KeyShares]),
    /// Request the exit of these validators.
    Exit(&'a [ValidatorPubkey]),
    /// Remove these validators. Their operators stop at once.
    Remove(&'a [ValidatorPubkey]),
    /// Add the transaction's ether to the cluster's balance.
    Deposit,
    /// Withdraw this amount from the cluster's balance, in wei.
    Withdraw(u128),
    /// Restart a liquidated cluster, and add the transaction's ether to its balance.
    Reactivate,
    /// Switch the cluster from SSV tokens to the transaction's ether. The owner gets the tokens
    /// back. This can't be undone.
    Migrate,
    /// Set the fee recipient for all of the owner's validators.
    SetFeeRecipient(ExecutionAddress),
}

impl Contracts {
    /// Builds the transaction for an action. `snapshot` must be the cluster's latest state.
    pub fn transaction(
        &self,
        action: OwnerAction<'_>,
        (cluster, snapshot): (&SsvClusterId, &ClusterSnapshot),
        value_wei: u128,
    ) -> ContractCall {
        ContractCall {
            from: Some(*cluster.owner.account()),
            to: self.contract,
            value_wei: Wei::new(value_wei),
            data: calldata(action, cluster, snapshot),
        }
    }

    /// Builds the transaction for [`OwnerAction::SetFeeRecipient`], which needs no cluster.
    pub fn fee_recipient_transaction(
        &self,
        owner: OwnerAddress,
        recipient: ExecutionAddress,
    ) -> ContractCall {
        ContractCall {
            from: Some(*owner.account()),
            to: self.contract,
            value_wei: Wei::ZERO,
            data: fee_recipient_calldata(recipient),
        }
    }
}

/// ABI-encodes an action. Several validators use the bulk form of the contract function.
fn calldata(action: OwnerAction<'_>, id: &SsvClusterId, snapshot: &ClusterSnapshot) -> Vec<u8> {
    let owner = abi::to_address(id.owner.account());
    let ids = operator_ids(&id.operators);
    let cluster = snapshot.to_abi();
    let key = |validator: &ValidatorPubkey| Bytes::copy_from_slice(validator.as_bytes());
    let keys = |validators: &[ValidatorPubkey]| Vec::from_iter(validators.iter().map(key));
    let payload = |shares: &KeyShares| Bytes::from(shares.data().to_bytes());

    match action {
        OwnerAction::Register([one]) => abi::registerValidatorCall {
            publicKey: key(&one.validator()),
            operatorIds: ids,
            sharesData: payload(one),
            cluster,
        }
        .abi_encode(),
        OwnerAction::Register(several) => abi::bulkRegisterValidatorCall {
            publicKeys: several.iter().map(|shares| key(&shares.validator())).collect(),
            operatorIds: ids,
            sharesData: several.iter().map(payload).collect(),
            cluster,
        }
        .abi_encode(),
        OwnerAction::Exit([one]) => {
            abi::exitValidatorCall { publicKey: key(one), operatorIds: ids }.abi_encode()
        }
        OwnerAction::Exit(several) => {
            abi::bulkExitValidatorCall { publicKeys: keys(several), operatorIds: ids }.abi_encode()
        }
        OwnerAction::Remove([one]) => {
            abi::removeValidatorCall { publicKey: key(one), operatorIds: ids, cluster }.abi_encode()
        }
        OwnerAction::Remove(several) => {
            abi::bulkRemoveValidatorCall { publicKeys: keys(several), operatorIds: ids, cluster }
                .abi_encode()
        }
        OwnerAction::Deposit => abi::depositCall { owner, operatorIds: ids, cluster }.abi_encode(),
        OwnerAction::Withdraw(wei) => {
            abi::withdrawCall { operatorIds: ids, amount: U256::from(wei), cluster }.abi_encode()
        }
        OwnerAction::Reactivate => abi::reactivateCall { operatorIds: ids, cluster }.abi_encode(),
        OwnerAction::Migrate => {
            abi::migrateClusterToETHCall { operatorIds: ids, cluster }.abi_encode()
        }
        OwnerAction::SetFeeRecipient(recipient) => fee_recipient_calldata(recipient),
    }
}

fn fee_recipient_calldata(recipient: ExecutionAddress) -> Vec<u8> {
    abi::setFeeRecipientAddressCall { recipient: abi::to_address(&recipient) }.abi_encode()
}
