//! Transactions of the account that owns an operator. Hearth prepares and tries them, and a wallet sends them.
//!
//! Source: ssv-network.md 14.

use hearth_api::ssv_operator::OperatorChange;
use hearth_api::wallet::{DataPart, Transaction};
use hearth_beacon::{BeaconError, CallOutcome, ExecutionClient, NodeUrl};
use hearth_cluster::settings::Settings;
use hearth_ssv::contract::{
    ContractRefusal, FeeLimits, OperatorAction, SsvNetwork, View, fee_of_yearly, short_ether, yearly,
};
use hearth_ssv::{OperatorId, OperatorPublicKey, OwnerAddress};
use hearth_ssv_owner::commands::ChainError;
use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{ContractCall, ExecutionAddress};

use crate::error::{OperatorError, refused};

const WEI_PER_GWEI: u128 = 1_000_000_000;

struct Contract {
    client: ExecutionClient,
    network: SsvNetwork,
}

/// Prepares a change of the operator with this key. `number`: its number, if it is registered.
///
/// Errors: also if the contract would refuse the transaction.
pub(crate) async fn prepare(
    settings: &Settings,
    key: &OperatorPublicKey,
    number: Option<OperatorId>,
    change: &OperatorChange,
) -> Result<Transaction, OperatorError> {
    let url: NodeUrl = settings
        .execution_client
        .as_deref()
        .ok_or(OperatorError::NoExecutionClient)?
        .parse()
        .map_err(refused)?;
    let client = ExecutionClient::new(url).map_err(refused)?;
    let network = settings
        .ssv
        .network_on(client.chain_id().await.map_err(unanswered)?)
        .ok_or(OperatorError::NoNetwork)?;
    let contract = Contract { client, network };
    let (title, call) = match (change, number) {
        (OperatorChange::Register { owner, yearly_fee, is_public }, None) => {
            let (owner, fee) = (account(owner)?, contract.fee(yearly_fee.get()).await?);
            if *is_public && fee == 0 {
                return Err(refused(text!("ssvOperator.change.publicForNothing")));
            }
            let title = if *is_public {
                text!("ssvOperator.change.public", fee = shown(fee))
            } else {
                text!("ssvOperator.change.private", fee = shown(fee))
            };
            (
                title,
                network
                    .operator_transaction(owner, OperatorAction::Register { key, fee, is_private: !is_public }),
            )
        }
        (OperatorChange::Register { .. }, Some(number)) => {
            return Err(refused(text!("ssvOperator.change.registered", number)));
        }
        (_, None) => return Err(refused(text!("ssvOperator.state.unregistered"))),
        (change, Some(number)) => contract.of_registered(number, change).await?,
    };
    if let CallOutcome::Reverted(reason) = contract.client.try_call(&call, None).await.map_err(unanswered)? {
        return Err(refused(text!("ssvOperator.change.refused", reason = ContractRefusal::read(&reason))));
    }
    let (function, arguments) = call.data.split_at_checked(4).unwrap_or_default();
    let part = |bytes: &[u8], meaning| DataPart { digits: hex::encode(bytes), meaning };
    Ok(Transaction {
        title,
        chain_id: network.chain_id,
        from: call.from.as_ref().map(checksum_address),
        to: checksum_address(&call.to),
        value_wei: "0".into(),
        parts: vec![
            part(function, text!("ssvOperator.change.function")),
            part(arguments, text!("ssvOperator.change.arguments")),
        ],
        ..Transaction::default()
    })
}

impl Contract {
    async fn of_registered(
        &self,
        number: OperatorId,
        change: &OperatorChange,
    ) -> Result<(String, ContractCall), OperatorError> {
        let facts = self.answer(&self.network.operator(number)).await?;
        let accounts;
        let (title, action) = match change {
            OperatorChange::Admit { account: text } | OperatorChange::Dismiss { account: text } => {
                accounts = [account(text)?];
                let account = checksum_address(&accounts[0]);
                match change {
                    OperatorChange::Admit { .. } => {
                        (text!("ssvOperator.change.admit", account), OperatorAction::Admit(number, &accounts))
                    }
                    _ => (
                        text!("ssvOperator.change.dismiss", account),
                        OperatorAction::Dismiss(number, &accounts),
                    ),
                }
            }
            OperatorChange::SetFee { yearly_fee } => {
                let fee = self.fee(yearly_fee.get()).await?;
                let announced = self.answer(&self.network.announced_fee(number)).await?;
                let is_announced = announced.is_some_and(|announced| {
                    announced.fee == fee && announced.expires > hearth_home::clock::now()
                });
                match fee.cmp(&facts.fee) {
                    std::cmp::Ordering::Equal => return Err(refused(text!("ssvOperator.change.sameFee"))),
                    _ if fee == 0 && !facts.is_private => {
                        return Err(refused(text!("ssvOperator.change.publicForNothing")));
                    }
                    _ if fee == 0 => {
                        (text!("ssvOperator.change.toZero"), OperatorAction::LowerFee(number, fee))
                    }
                    std::cmp::Ordering::Less => (
                        text!("ssvOperator.change.lower", fee = shown(fee)),
                        OperatorAction::LowerFee(number, fee),
                    ),
                    _ if facts.fee == 0 => return Err(refused(text!("ssvOperator.change.fromZero"))),
                    _ if is_announced => (
                        text!("ssvOperator.change.confirm", fee = shown(fee)),
                        OperatorAction::ConfirmFee(number),
                    ),
                    _ => (
                        text!("ssvOperator.change.announce", fee = shown(fee)),
                        OperatorAction::AnnounceFee(number, fee),
                    ),
                }
            }
            OperatorChange::Withdraw | OperatorChange::Register { .. } => {
                (text!("ssvOperator.change.withdraw"), OperatorAction::Withdraw(number))
            }
        };
        Ok((title, self.network.operator_transaction(facts.owner, action)))
    }

    /// Fee of the contract for a yearly amount. Errors: the contract allows no such fee.
    async fn fee(&self, yearly_gwei: u64) -> Result<u128, OperatorError> {
        let (fee, FeeLimits { least, most }) =
            (fee_of_yearly(u128::from(yearly_gwei) * WEI_PER_GWEI), self.network.fee_limits());
        if yearly_gwei == 0 {
            return Ok(0);
        }
        // An amount that is rounded down to 0 could never be raised.
        let (least, most) = (self.answer(&least).await?.max(1), self.answer(&most).await?);
        let outside =
            || refused(text!("ssvOperator.change.feeLimits", least = shown(least), most = shown(most)));
        (least..=most).contains(&fee).then_some(fee).ok_or_else(outside)
    }

    async fn answer<T>(&self, view: &View<T>) -> Result<T, OperatorError> {
        let bytes = self.client.call(&view.call.to, &view.call.data).await.map_err(unanswered)?;
        view.read(&bytes).ok_or_else(|| refused(ChainError::NoAnswer))
    }
}

fn account(text: &str) -> Result<ExecutionAddress, OperatorError> {
    text.parse::<OwnerAddress>().map(|owner| *owner.account()).map_err(refused)
}

fn shown(fee: u128) -> String {
    short_ether(yearly(fee))
}

fn unanswered(error: BeaconError) -> OperatorError {
    refused(ChainError::Client(error))
}
