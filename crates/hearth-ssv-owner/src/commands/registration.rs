//! Registration of key shares: the last check, and the transaction for the owner's wallet.

use std::path::Path;

use hearth_beacon::{BeaconError, CallOutcome, Problem};
use hearth_home::draft::{Unwritable, put_whole};
use hearth_ssv::contract::{
    ClusterId, ClusterSnapshot, ContractRefusal, Costs, Currency, Funding, OwnerAction, check_registration,
    first_transaction,
};
use hearth_ssv::{KeyShares, KeysharesFile};
use hearth_types::ContractCall;
use serde_json::json;

use super::chain::{Chain, ChainError, ChainSource, Progress, ask};

/// Comparison of a file with the chain.
#[derive(Clone, Debug)]
pub struct ChainCheck {
    /// Number of validators that the owner has registered.
    pub registered: usize,
    /// Validators that can be registered next, in this order.
    pub missing: Vec<KeyShares>,
}

/// Time and stake that a deposit must cover.
#[derive(Clone, Copy, Debug)]
pub struct Coverage {
    /// Days until the cluster could be liquidated.
    pub days: u32,
    /// Stake of each new validator, in ETH.
    pub stake: u32,
}

/// Transaction that registers validators.
#[derive(Clone, Debug)]
pub struct RegistrationPlan {
    /// Id of the chain.
    pub chain_id: u64,
    /// The transaction.
    pub transaction: ContractCall,
    /// Validators in it.
    pub validators: Vec<KeyShares>,
    /// Number of validators that need another transaction.
    pub remaining: usize,
    /// Whether the account has less ether than the transaction sends.
    pub lacks_ether: bool,
}

/// Checks against the chain that a file can be registered: operators, nonces, earlier registrations, and that
/// the contract would accept it.
pub fn check_on_chain(
    file: &KeysharesFile,
    source: ChainSource<'_>,
    progress: Progress<'_>,
) -> Result<ChainCheck, ChainError> {
    ask(async {
        let chain = Chain::open(source, progress).await?;
        chain.check(file).await
    })
}

/// Checks a file, and returns the transaction for its first validators that are not registered. `None`: all are
/// registered.
pub fn plan_registration(
    file: &KeysharesFile,
    coverage: Coverage,
    source: ChainSource<'_>,
    progress: Progress<'_>,
) -> Result<Option<RegistrationPlan>, ChainError> {
    ask(async {
        let chain = Chain::open(source, progress).await?;
        let ChainCheck { missing, .. } = chain.check(file).await?;
        chain.plan(&missing, coverage).await
    })
}

impl Chain {
    async fn check(&self, file: &KeysharesFile) -> Result<ChainCheck, ChainError> {
        let missing = check_registration(file, &self.state)?;
        if let Some((cluster, validators)) = first_transaction(&missing) {
            let snapshot = self.state.cluster(&cluster);
            let action = OwnerAction::Register(validators);
            // Without ether the contract refuses at the latest for the balance, which it checks last.
            let call = self.network.transaction(action, (&cluster, &snapshot), 0);
            if let CallOutcome::Reverted(reason) = self.call(&call).await? {
                let refusal = ContractRefusal::read(&reason);
                // Some clients leave out the reason.
                if !reason.is_empty() && refusal != ContractRefusal::BalanceTooLow {
                    return Err(refusal.into());
                }
            }
        }
        Ok(ChainCheck { registered: file.validators().len() - missing.len(), missing })
    }

    async fn plan(
        &self,
        missing: &[KeyShares],
        coverage: Coverage,
    ) -> Result<Option<RegistrationPlan>, ChainError> {
        let Some((cluster, validators)) = first_transaction(missing) else { return Ok(None) };
        let snapshot = self.state.cluster(&cluster);
        let added = validators.iter().map(|_| u128::from(coverage.stake)).sum();
        let costs = self.costs((&cluster, &snapshot), added).await?;
        let value = costs.deposit_for(coverage.days);
        let action = OwnerAction::Register(validators);
        let transaction = self.network.transaction(action, (&cluster, &snapshot), value);
        let lacks_ether = match self.call(&transaction).await {
            Ok(CallOutcome::Returned(_)) => false,
            Ok(CallOutcome::Reverted(reason)) => return Err(ContractRefusal::read(&reason).into()),
            Err(BeaconError { problem: Problem::Call { message, .. }, .. }) if names_balance(&message) => true,
            Err(error) => return Err(error.into()),
        };
        Ok(Some(RegistrationPlan {
            chain_id: self.network.chain_id,
            transaction,
            validators: validators.to_vec(),
            remaining: missing.len() - validators.len(),
            lacks_ether,
        }))
    }

    /// Balance of a cluster, and its costs with this additional stake.
    async fn costs(
        &self,
        cluster: (&ClusterId, &ClusterSnapshot),
        added_stake: u128,
    ) -> Result<Funding, ChainError> {
        let (network, (id, snapshot)) = (self.network, cluster);
        let mut fees = self.answer(&network.network_fee()).await?;
        for operator in id.operators.ids() {
            fees = fees.saturating_add(self.answer(&network.operator(*operator)).await?.fee);
        }
        let (balance, stake) = if snapshot.validators > 0 {
            let balance = self.answer(&network.balance(cluster, Currency::Eth)).await?;
            (balance, self.answer(&network.effective_balance(cluster)).await?)
        } else {
            (snapshot.balance, 0)
        };
        let funding = Funding {
            balance,
            burn_rate: 0,
            minimum_collateral: self.answer(&network.minimum_collateral(Currency::Eth)).await?,
            threshold_blocks: self.answer(&network.threshold_blocks(Currency::Eth)).await?,
        };
        Ok(Costs { fees, stake: stake.saturating_add(added_stake) }.applied_to(funding))
    }
}

/// Whether an execution client did not try a transaction because its account has too little ether.
fn names_balance(message: &str) -> bool {
    let message = message.to_lowercase();
    message.contains("funds") || message.contains("balance")
}

impl RegistrationPlan {
    /// Data of the transaction as text.
    pub fn data(&self) -> String {
        format!("0x{}", hex::encode(&self.transaction.data))
    }

    /// Writes the transaction to a new file, in the form of `eth_sendTransaction`.
    pub fn write(&self, path: &Path) -> Result<(), Unwritable> {
        let ContractCall { from, to, value_wei, .. } = &self.transaction;
        let transaction = json!({
            "chainId": format!("{:#x}", self.chain_id),
            "from": from,
            "to": to,
            "value": format!("{value_wei:#x}"),
            "data": self.data(),
        });
        put_whole(path, format!("{transaction:#}\n").as_bytes(), 0o600)
    }
}
