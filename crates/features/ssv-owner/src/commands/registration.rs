//! Checks key shares against the chain, and prepares the transaction that registers them in SSV's
//! contract.
//!
//! Operators start signing once a validator is registered, so this includes the doppelganger check,
//! whose result is a `Clearance`. "Cluster" has SSV's meaning here: all validators with the same
//! owner and operators, which share one balance.

use std::collections::BTreeSet;
use std::path::Path;

use futures::future::join;
use hearth_api::wallet::Transaction;
use hearth_beacon::CallOutcome;
use hearth_home::draft::{Unwritable, create_atomically};
use hearth_ssv::contract::{
    self, ClusterSnapshot, ContractRefusal, Contracts, Costs, Currency, Funding, OwnerAction,
    SsvClusterId, check_registration, check_removals, first_transaction,
};
use hearth_ssv::keyshares::Registration;
use hearth_ssv::{KeyShares, KeysharesFile, OperatorId};
use hearth_ssv_registry::{Pace, Progress};
use hearth_text::text;
use hearth_types::{ContractCall, OwnerAddress, SsvNetwork, ValidatorPubkey};
use serde_json::json;

use super::chain::{Chain, ChainError, ChainSource, block_on_chain_query};
use super::clearance::{Clearance, DoppelgangerCheck, DoppelgangerSources};
use super::deposit_network::check_deposit_network;
use super::lido::DepositQueue;
use super::stake::{AssumedStake, Members, StakeSources, Stakes};
use super::start_refusal::StartTransaction;
use super::transaction::for_wallet;

/// The result of comparing a key shares file with the chain.
#[derive(Clone, Debug)]
pub struct ChainCheck {
    /// How many of the file's validators are already registered.
    pub registered: usize,
    /// Validators that can be registered next, in this order.
    pub missing: Vec<KeyShares>,
    /// Operators of the registered validators that have left the network. Enough others remain to
    /// sign.
    pub left: BTreeSet<OperatorId>,
}

/// The time and stake that the registration's payment must cover.
#[derive(Clone, Copy, Debug)]
pub struct Coverage<'a> {
    /// Days until the cluster could be liquidated.
    pub days: u32,
    /// Where to find out the validators' stake, which the fees depend on.
    pub stake: StakeSources<'a>,
}

/// A prepared transaction that registers validators.
#[derive(Clone, Debug)]
pub struct RegistrationPlan {
    /// Id of the chain.
    pub chain_id: u64,
    pub transaction: ContractCall,
    /// Validators in the transaction.
    pub validators: Vec<KeyShares>,
    /// Number of validators that need another transaction.
    pub remaining: usize,
    /// Whether the account has less ether than the transaction sends.
    pub lacks_ether: bool,
    /// The stake that the transaction's payment covers.
    pub stake: AssumedStake,
    /// The result of the doppelganger check for these validators.
    clearance: Clearance,
    /// Warnings about Lido's terms.
    lido: Vec<String>,
}

/// Checks the operators, owner and nonce of new key shares against the chain, and that `validators`
/// aren't already registered.
pub fn check_terms(
    terms: &Registration,
    validators: &[ValidatorPubkey],
    source: ChainSource<'_>,
    progress: Progress<'_>,
) -> Result<(), ChainError> {
    block_on_chain_query(async {
        // Before a key ceremony there are no validators yet, so no key shares can have been copied.
        let chain = match validators {
            [] => Chain::open(source, progress).await?,
            _ => Chain::open_with_copies(source, Pace::Command, progress).await?,
        };
        Ok(contract::check_terms(terms, validators, &chain.state)?)
    })
}

/// Returns a warning for each of these validators whose key shares have been copied, that is,
/// registered under another validator key.
pub fn copy_warnings(
    validators: &[ValidatorPubkey],
    owner: OwnerAddress,
    source: ChainSource<'_>,
    progress: Progress<'_>,
) -> Result<Vec<String>, ChainError> {
    block_on_chain_query(async {
        let chain = Chain::open(source, progress).await?;
        Ok(chain.copy_warnings(&chain.state.copies(validators, Some(owner))))
    })
}

/// Checks that a file can be registered: its operators, its nonces, earlier registrations, and
/// whether the contract would accept it. This doesn't ask a beacon node or look for a doppelganger.
pub fn check_on_chain(
    file: &KeysharesFile,
    source: ChainSource<'_>,
    progress: Progress<'_>,
) -> Result<ChainCheck, ChainError> {
    block_on_chain_query(async {
        let chain = Chain::open_with_copies(source, Pace::Command, progress).await?;
        chain.check(file).await
    })
}

/// Like [`check_on_chain`], and also runs the doppelganger check for the validators that aren't
/// registered yet.
pub fn check_before_registration(
    file: &KeysharesFile,
    signers: DoppelgangerSources<'_>,
    source: ChainSource<'_>,
    progress: Progress<'_>,
) -> Result<(ChainCheck, Clearance), ChainError> {
    block_on_chain_query(DoppelgangerCheck::run(
        StartTransaction::Registration,
        signers,
        async |check| {
            let chain = Chain::open_with_copies(source, Pace::Command, progress).await?;
            let checked = chain.check(file).await?;
            let missing = keys(&checked.missing);
            let clearance = check.request_clearance(&missing, chain.network).await?;
            Ok((checked, clearance))
        },
    ))
}

/// Runs the doppelganger check for all validators in a file. Without an execution client, this is
/// all that can be checked, and the owner has to register through SSV Network's web app.
pub fn check_for_web_app(
    file: &KeysharesFile,
    signers: DoppelgangerSources<'_>,
    network: SsvNetwork,
) -> Result<Clearance, ChainError> {
    block_on_chain_query(DoppelgangerCheck::run(
        StartTransaction::Registration,
        signers,
        async |check| Ok(check.request_clearance(&keys(file.validators()), network).await?),
    ))
}

/// Checks a file, and prepares a transaction for as many of its unregistered validators as fit into
/// one. Returns `None` if all of them are registered.
pub fn plan_registration(
    file: &KeysharesFile,
    coverage: Coverage<'_>,
    signers: DoppelgangerSources<'_>,
    source: ChainSource<'_>,
    progress: Progress<'_>,
) -> Result<Option<RegistrationPlan>, ChainError> {
    block_on_chain_query(DoppelgangerCheck::run(
        StartTransaction::Registration,
        signers,
        async |check| {
            let chain = Chain::open_with_copies(source, Pace::Command, progress).await?;
            let ChainCheck { missing, .. } = chain.check(file).await?;
            Box::pin(chain.plan(file, &missing, coverage, check)).await
        },
    ))
}

fn keys(shares: &[KeyShares]) -> Vec<ValidatorPubkey> {
    shares.iter().map(KeyShares::validator).collect()
}

impl Chain {
    /// See [`check_on_chain`].
    async fn check(&self, file: &KeysharesFile) -> Result<ChainCheck, ChainError> {
        let missing = check_registration(file, &self.state)?;
        if let Some((cluster, validators)) = first_transaction(&missing) {
            // If the validators were removed earlier, their old operators must have stopped.
            check_removals(&missing, &self.state, self.client.finalized_block().await?)?;

            let snapshot = self.state.cluster(&cluster);
            let action = OwnerAction::Register(validators);
            // Simulate the registration without a payment. The contract checks the balance last, so
            // `BalanceTooLow` means that all its other checks have passed.
            let call =
                Contracts::for_network(&self.network).transaction(action, (&cluster, &snapshot), 0);
            if let CallOutcome::Reverted(reason) = self.call(&call).await? {
                let refusal = ContractRefusal::read(&reason);
                // Some clients leave out the reason.
                if !reason.is_empty() && refusal != ContractRefusal::BalanceTooLow {
                    return Err(refusal.into());
                }
            }
        }

        let registered =
            file.validators().iter().filter_map(|one| self.state.registration(&one.validator()));
        let left = registered.flat_map(|known| self.state.left(&known.cluster)).collect();
        Ok(ChainCheck { registered: file.validators().len() - missing.len(), missing, left })
    }

    /// Prepares the next registration transaction. `missing` is the validators of `file` that
    /// aren't registered yet.
    async fn plan(
        &self,
        file: &KeysharesFile,
        missing: &[KeyShares],
        coverage: Coverage<'_>,
        check: &mut DoppelgangerCheck<'_>,
    ) -> Result<Option<RegistrationPlan>, ChainError> {
        check_deposit_network(coverage.stake, self.network.chain_id)?;
        let Some((cluster, validators)) = first_transaction(missing) else { return Ok(None) };

        let snapshot = self.state.cluster(&cluster);
        let accepted = self.cluster_validators(&cluster);
        let new = keys(validators);

        // This comes first, so that it doesn't download the deposit queue at the same time as
        // `Stakes::read`, and the doppelganger clearance is as recent as possible.
        let of_file = keys(file.validators());
        let account = self
            .lido_account(
                cluster.owner,
                &of_file,
                coverage.stake.beacon_nodes,
                DepositQueue::Search,
            )
            .await;

        // Run these concurrently, because each of them has to wait for an unresponsive beacon node.
        let (clearance, stakes) = join(
            check.request_clearance(&new, self.network),
            Stakes::read(coverage.stake, &of_file, &accepted, self.network),
        )
        .await;
        let clearance = clearance?;

        // `kinds` holds `true` if any new validator is Lido's, and `false` if any isn't.
        let kinds = BTreeSet::from_iter(new.iter().map(|key| stakes.is_lidos(key)));
        let mut lido = Vec::from_iter(
            account.iter().flat_map(|it| kinds.iter().flat_map(|kind| it.warnings(*kind))),
        );
        lido.extend((kinds.len() > 1).then(|| text!("lido.ssv.mixedFile")));

        // The payment must cover the cluster's existing validators as well as the new ones.
        let reported = self.reported_stake((&cluster, &snapshot)).await?;
        let members = Members { accepted: &accepted, count: snapshot.validators, reported };
        let stake = stakes.with_new(members, &new)?;
        let costs = self.costs((&cluster, &snapshot), stake.total).await?;
        let value = costs.deposit_for(coverage.days);

        let action = OwnerAction::Register(validators);
        let transaction =
            Contracts::for_network(&self.network).transaction(action, (&cluster, &snapshot), value);
        let lacks_ether = self.lacks_ether(&transaction).await?;

        Ok(Some(RegistrationPlan {
            chain_id: self.network.chain_id,
            transaction,
            validators: validators.to_vec(),
            remaining: missing.len() - validators.len(),
            lacks_ether,
            stake,
            clearance,
            lido,
        }))
    }

    /// Returns a cluster's balance, and what it costs with a total of `stake` ETH.
    pub(super) async fn costs(
        &self,
        cluster: (&SsvClusterId, &ClusterSnapshot),
        stake: u64,
    ) -> Result<Funding, ChainError> {
        let network = self.network;
        let (id, snapshot) = cluster;
        let mut fees = self.answer(&Contracts::for_network(&network).network_fee()).await?;
        for operator in id.operators.ids() {
            fees = fees.saturating_add(
                self.answer(&Contracts::for_network(&network).operator(*operator)).await?.fee,
            );
        }

        let balance = if snapshot.is_active && snapshot.validators > 0 {
            self.answer(&Contracts::for_network(&network).balance(cluster, Currency::Eth)).await?
        } else {
            snapshot.balance
        };
        let funding = Funding {
            balance,
            // `applied_to` calculates this below.
            burn_rate: 0,
            minimum_collateral: self
                .answer(&Contracts::for_network(&network).minimum_collateral(Currency::Eth))
                .await?,
            threshold_blocks: self
                .answer(&Contracts::for_network(&network).threshold_blocks(Currency::Eth))
                .await?,
        };
        Ok(Costs { fees, stake: stake.into() }.applied_to(funding))
    }
}

impl RegistrationPlan {
    /// Warnings about the doppelganger check, the assumed stake and Lido's terms.
    pub fn warnings(&self) -> Vec<String> {
        self.clearance
            .warning()
            .into_iter()
            .chain(self.stake.warnings.iter().chain(&self.lido).cloned())
            .collect()
    }

    /// The transaction's calldata in hex.
    pub fn data(&self) -> String {
        format!("0x{}", hex::encode(&self.transaction.data))
    }

    /// The transaction for the owner's wallet.
    pub fn for_wallet(&self) -> Transaction {
        let title = match self.validators.as_slice() {
            [only] => text!("ssv.wallet.single", validator = only.validator().abbreviated()),
            several => text!("ssv.wallet.several", validators = several.len()),
        };
        let meanings = [text!("ssv.wallet.function"), text!("ssv.wallet.shares")];
        for_wallet(&self.transaction, self.chain_id, title, meanings)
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
        create_atomically(path, format!("{transaction:#}\n").as_bytes(), 0o600)
    }
}
