//! Calls of SSV Network's contract.
//!
//! Source: ssv-keyshares.md 5.1, ssv-network.md 14.

use alloy_primitives::{Address, Bytes, U256};
use alloy_sol_types::sol;
use hearth_api::sheet::rounded_ether;
use hearth_text::{listed, text};
use hearth_types::typed::checksum_address;
use hearth_types::{ExecutionAddress, SsvNetwork};

use super::{Decoded, Effect, SELECTOR_BYTES, arguments, divide, require, validator_key};
use crate::call::{Call, ether};
use crate::error::WalletError;

/// The contract has fees for a block.
const BLOCKS_A_YEAR: u128 = 7_200 * 365;

sol! {
    struct Cluster {
        uint32 validatorCount;
        uint64 networkFeeIndex;
        uint64 index;
        bool active;
        uint256 balance;
    }

    function registerValidator(bytes key, uint64[] ids, bytes shares, Cluster cluster);
    function bulkRegisterValidator(bytes[] keys, uint64[] ids, bytes[] shares, Cluster cluster);
    function deposit(address owner, uint64[] ids, Cluster cluster);
    function reactivate(uint64[] ids, Cluster cluster);
    function migrateClusterToETH(uint64[] ids, Cluster cluster);

    function exitValidator(bytes key, uint64[] ids);
    function bulkExitValidator(bytes[] keys, uint64[] ids);
    function removeValidator(bytes key, uint64[] ids, Cluster cluster);
    function bulkRemoveValidator(bytes[] keys, uint64[] ids, Cluster cluster);
    function withdraw(uint64[] ids, uint256 amount, Cluster cluster);
    function setFeeRecipientAddress(address recipient);

    function registerOperator(bytes key, uint256 fee, bool is_private);
    function setOperatorsWhitelists(uint64[] ids, address[] accounts);
    function removeOperatorsWhitelists(uint64[] ids, address[] accounts);
    function reduceOperatorFee(uint64 id, uint256 fee);
    function declareOperatorFee(uint64 id, uint256 fee);
    function executeOperatorFee(uint64 id);
    function withdrawAllVersionOperatorEarnings(uint64 id);
}

pub(super) fn decode(call: &Call, data: &[u8]) -> Result<Decoded, WalletError> {
    let title = if let Some(title) = payment(call, data) {
        title
    } else {
        let title = of_owner(data).or_else(|| of_operator(data)).ok_or(WalletError::UnknownCall)?;
        require(call.value_wei == 0, WalletError::ExcessValue)?;
        title
    };
    let is_contract = call.public_network().is_none_or(|network| {
        SsvNetwork::by_chain_id(network.chain_id).is_some_and(|network| network.contract == call.to)
    });
    require(is_contract, WalletError::OtherContract)?;
    if let Some(depositCall { owner, .. }) = arguments(data) {
        require(call.from == Some(account(owner)), WalletError::OtherOwner)?;
    }

    let values = [
        (0, SELECTOR_BYTES, text!("wallet.call.function")),
        (SELECTOR_BYTES, data.len(), text!("wallet.call.arguments", title)),
    ];
    Ok(Decoded { effect: Effect::Ssv, title, parts: divide(data, values) })
}

/// Title of a call that takes ether.
fn payment(call: &Call, data: &[u8]) -> Option<String> {
    let amount = rounded_ether(call.value_wei);
    Some(if let Some(registerValidatorCall { key, ids, .. }) = arguments(data) {
        text!("wallet.call.register", validators = validators(&[key])?, operators = numbers(&ids), amount)
    } else if let Some(bulkRegisterValidatorCall { keys, ids, .. }) = arguments(data) {
        text!("wallet.call.register", validators = validators(&keys)?, operators = numbers(&ids), amount)
    } else if let Some(depositCall { owner, ids, .. }) = arguments(data) {
        text!("wallet.call.addBalance", amount, owner = addresses(&[owner]), operators = numbers(&ids))
    } else if let Some(reactivateCall { ids, .. }) = arguments(data) {
        text!("wallet.call.reactivate", operators = numbers(&ids), amount)
    } else {
        let migrateClusterToETHCall { ids, .. } = arguments(data)?;
        text!("wallet.call.migrate", operators = numbers(&ids), amount)
    })
}

/// Title of another call by the owner of validators.
fn of_owner(data: &[u8]) -> Option<String> {
    Some(if let Some(exitValidatorCall { key, .. }) = arguments(data) {
        text!("wallet.call.exit", validators = validators(&[key])?)
    } else if let Some(bulkExitValidatorCall { keys, .. }) = arguments(data) {
        text!("wallet.call.exit", validators = validators(&keys)?)
    } else if let Some(removeValidatorCall { key, .. }) = arguments(data) {
        text!("wallet.call.remove", validators = validators(&[key])?)
    } else if let Some(bulkRemoveValidatorCall { keys, .. }) = arguments(data) {
        text!("wallet.call.remove", validators = validators(&keys)?)
    } else if let Some(withdrawCall { ids, amount, .. }) = arguments(data) {
        text!("wallet.call.withdraw", amount = ether(amount.try_into().ok()?), operators = numbers(&ids))
    } else {
        let setFeeRecipientAddressCall { recipient } = arguments(data)?;
        text!("wallet.call.feeRecipient", address = addresses(&[recipient]))
    })
}

/// Title of a call by the owner of an operator.
fn of_operator(data: &[u8]) -> Option<String> {
    Some(if let Some(registerOperatorCall { fee, is_private, .. }) = arguments(data) {
        let fee = yearly(fee);
        if is_private {
            text!("wallet.call.privateOperator", fee)
        } else {
            text!("wallet.call.publicOperator", fee)
        }
    } else if let Some(setOperatorsWhitelistsCall { ids, accounts }) = arguments(data) {
        text!("wallet.call.admit", accounts = addresses(&accounts), operator = numbers(&ids))
    } else if let Some(removeOperatorsWhitelistsCall { ids, accounts }) = arguments(data) {
        text!("wallet.call.dismiss", accounts = addresses(&accounts), operator = numbers(&ids))
    } else if let Some(reduceOperatorFeeCall { id, fee }) = arguments(data) {
        text!("wallet.call.lowerFee", id, fee = yearly(fee))
    } else if let Some(declareOperatorFeeCall { id, fee }) = arguments(data) {
        text!("wallet.call.announceFee", id, fee = yearly(fee))
    } else if let Some(executeOperatorFeeCall { id }) = arguments(data) {
        text!("wallet.call.confirmFee", id)
    } else {
        let withdrawAllVersionOperatorEarningsCall { id } = arguments(data)?;
        text!("wallet.call.earnings", id)
    })
}

fn validators(keys: &[Bytes]) -> Option<String> {
    Some(match keys {
        [key] => text!("wallet.call.validator", key = validator_key(key).ok()?.abbreviated()),
        _ => text!("wallet.call.validators", count = keys.len()),
    })
}

fn numbers(ids: &[u64]) -> String {
    listed(&Vec::from_iter(ids.iter().map(u64::to_string)))
}

fn addresses(accounts: &[Address]) -> String {
    listed(&Vec::from_iter(accounts.iter().map(|address| checksum_address(&account(*address)))))
}

fn account(address: Address) -> ExecutionAddress {
    ExecutionAddress::new(address.into_array())
}

fn yearly(fee: U256) -> String {
    ether(fee.saturating_to::<u128>().saturating_mul(BLOCKS_A_YEAR))
}
