//! Transactions of the account that owns an operator. Hearth prepares and tries them, and a wallet sends them.
//!
//! Source: ssv-network.md 14.

use hearth_api::ssv_operator::OperatorChange;
use hearth_api::wallet::{DataPart, Transaction};
use hearth_beacon::{BeaconError, CallOutcome, ExecutionClient, NodeUrl};
use hearth_settings::Settings;
use hearth_ssv::contract::{
    ContractRefusal, Contracts, FeeLimits, OperatorAction, View, fee_of_yearly, short_ether, yearly,
};
use hearth_ssv::{OperatorId, OperatorPublicKey};
use hearth_ssv_registry::RegistryError;
use hearth_text::text;
use hearth_types::typed::{PayeeAddress, checksum_address};
use hearth_types::{ContractCall, ExecutionAddress, SsvNetwork};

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
            let owner = account(owner, network.chain_id)?;
            let fee = contract.fee(yearly_fee.get()).await?;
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
                Contracts::of(&network)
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
        let facts = self.answer(&Contracts::of(&self.network).operator(number)).await?;
        let accounts;
        let (title, action) = match change {
            OperatorChange::Admit { account: text } | OperatorChange::Dismiss { account: text } => {
                accounts = [account(text, self.network.chain_id)?];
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
                let announced = self.answer(&Contracts::of(&self.network).announced_fee(number)).await?;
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
        Ok((title, Contracts::of(&self.network).operator_transaction(facts.owner, action)))
    }

    /// Fee of the contract for a yearly amount. Errors: the contract allows no such fee.
    async fn fee(&self, yearly_gwei: u64) -> Result<u128, OperatorError> {
        let fee = fee_of_yearly(u128::from(yearly_gwei) * WEI_PER_GWEI);
        let FeeLimits { least, most } = Contracts::of(&self.network).fee_limits();
        if yearly_gwei == 0 {
            return Ok(0);
        }
        // An amount that is rounded down to 0 could never be raised.
        let least = self.answer(&least).await?.max(1);
        let most = self.answer(&most).await?;
        let outside =
            || refused(text!("ssvOperator.change.feeLimits", least = shown(least), most = shown(most)));
        (least..=most).contains(&fee).then_some(fee).ok_or_else(outside)
    }

    async fn answer<T>(&self, view: &View<T>) -> Result<T, OperatorError> {
        let bytes = self.client.call(&view.call.to, &view.call.data).await.map_err(unanswered)?;
        view.read(&bytes).ok_or_else(|| refused(RegistryError::NoAnswer))
    }
}

fn account(text: &str, chain_id: u64) -> Result<ExecutionAddress, OperatorError> {
    PayeeAddress::on_chain(text, chain_id).and_then(PayeeAddress::owned).map_err(refused)
}

fn shown(fee: u128) -> String {
    short_ether(yearly(fee))
}

fn unanswered(error: BeaconError) -> OperatorError {
    refused(RegistryError::Client(error))
}

#[cfg(test)]
mod tests {
    use axum::routing::post;
    use hearth_types::Gwei;
    use serde_json::{Value, json};

    use super::*;

    const OWNER: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
    /// Yearly amounts in gwei that are 1, 2 and 3 times [`FEE`].
    const AMOUNTS: [u64; 3] = [2_628_000, 5_256_000, 7_884_000];
    const FEE: u128 = 1_000_000_000;

    /// Function that a change calls on Hoodi, or the refusal. The operator is public, has `fee`, and has announced
    /// the highest of the amounts. The contract refuses each withdrawal without a fee.
    async fn function(number: u64, fee: u128, change: OperatorChange) -> Result<String, String> {
        let answer = move |body: String| async move {
            let request: Value = serde_json::from_str(&body).unwrap();
            let words =
                |words: &[u128]| words.iter().fold("0x".to_owned(), |all, word| format!("{all}{word:064x}"));
            let result = match request["params"][0]["data"].as_str().map(|data| &data[2..10]) {
                None => "0x88bb0".to_owned(),
                Some("be3f058e") => words(&[7, fee, 0, 0, 0, 1]),
                Some("03b3d436") => words(&[1, 3 * FEE, 1, u32::MAX.into()]),
                Some("fd8bfb1c") => words(&[10_000_000]),
                Some("df02ef7f") => words(&[5_336_500_000]),
                Some("008108d5") if fee == 0 => {
                    let error = json!({ "code": 3, "message": "execution reverted", "data": "0xf4d678b8" });
                    return json!({ "jsonrpc": "2.0", "id": request["id"], "error": error }).to_string();
                }
                Some(_) => words(&[]),
            };
            json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }).to_string()
        };
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let execution_client = Some(format!("http://{}", listener.local_addr().unwrap()));
        tokio::spawn(axum::serve(listener, axum::Router::new().route("/", post(answer))).into_future());
        let keys: Value = serde_json::from_str(include_str!("../../ssv/tests/vectors/operators.json")).unwrap();
        let key = keys["operators"][0]["public"].as_str().unwrap().parse().unwrap();
        let settings = Settings { execution_client, ..Settings::default() };
        let prepared = prepare(&settings, &key, OperatorId::new(number), &change).await;
        prepared.map(|transaction| transaction.parts[0].digits.clone()).map_err(|error| error.to_string())
    }

    #[tokio::test]
    async fn each_change_calls_its_function_unless_it_cannot_work_or_be_undone() {
        let register = |gwei, is_public| OperatorChange::Register {
            owner: OWNER.into(),
            yearly_fee: Gwei::new(gwei),
            is_public,
        };
        let set = |gwei| OperatorChange::SetFee { yearly_fee: Gwei::new(gwei) };
        let [low, middle, high] = AMOUNTS;
        let limits = || {
            Err(text!("ssvOperator.change.feeLimits", least = shown(10_000_000), most = shown(5_336_500_000)))
        };
        for (number, fee, change, expected) in [
            (0, 0, register(low, true), Ok("c9bbc9fa")),
            (0, 0, register(0, false), Ok("c9bbc9fa")),
            (0, 0, register(0, true), Err(text!("ssvOperator.change.publicForNothing"))),
            (0, 0, register(1, false), limits()),
            (0, 0, register(10 * high, false), limits()),
            (0, 0, OperatorChange::Withdraw, Err(text!("ssvOperator.state.unregistered"))),
            (9, FEE, register(low, false), Err(text!("ssvOperator.change.registered", number = 9))),
            (9, FEE, OperatorChange::Admit { account: OWNER.into() }, Ok("5d06ecb4")),
            (9, FEE, OperatorChange::Dismiss { account: OWNER.into() }, Ok("4b2fd45e")),
            (9, 2 * FEE, set(low), Ok("190d82e4")),
            (9, FEE, set(middle), Ok("b317c35f")),
            (9, FEE, set(high), Ok("8932cee0")),
            (9, FEE, set(low), Err(text!("ssvOperator.change.sameFee"))),
            (9, FEE, set(0), Err(text!("ssvOperator.change.publicForNothing"))),
            (9, 0, set(low), Err(text!("ssvOperator.change.fromZero"))),
            (9, FEE, OperatorChange::Withdraw, Ok("008108d5")),
        ] {
            assert_eq!(function(number, fee, change.clone()).await, expected.map(str::to_owned), "{change:?}");
        }
        let reason = ContractRefusal::read(&[0xf4, 0xd6, 0x78, 0xb8]);
        assert_eq!(
            function(9, 0, OperatorChange::Withdraw).await,
            Err(text!("ssvOperator.change.refused", reason))
        );
    }
}
