//! Prepares transactions for registered validators: reads the state, applies the rules, and
//! simulates the resulting call.
//!
//! "Cluster" has SSV's meaning here: all validators with the same owner and operators, which share
//! one balance.

mod exit;
mod order;
mod rules;
mod sheet;
mod standing;
#[cfg(test)]
mod tests;

use hearth_api::ssv_changes::{SsvChange, SsvPrepared};
use hearth_ssv::contract::{ClusterSnapshot, Contracts, Funding, SsvClusterId};
use hearth_ssv_registry::Progress;
use hearth_text::text;
use hearth_types::{ContractCall, ValidatorPubkey};
pub use order::ChangeOrder;
use standing::Agreement;

use super::chain::{Chain, ChainError, ChainSource, block_on_chain_query};
use super::change_refusal::ChangeRefusal;
use super::clearance::{DoppelgangerCheck, DoppelgangerSources};
use super::lido::DepositQueue;
use super::report::{ClusterReport, Subject};
use super::stake::{Members, StakeSources, Stakes};
use super::start_refusal::StartTransaction;
use super::transaction::for_wallet;

/// Checks a change, and returns its transaction. The contract has accepted the transaction in a
/// simulation, unless a warning says that the account has too little ether.
pub fn prepare_change(
    order: ChangeOrder<'_>,
    source: ChainSource<'_>,
    progress: Progress<'_>,
) -> Result<SsvPrepared, ChainError> {
    let signers = DoppelgangerSources {
        home: order.home,
        beacon_nodes: order.beacon_nodes,
        on_wait: order.on_wait,
    };

    block_on_chain_query(DoppelgangerCheck::run(
        StartTransaction::Reactivation,
        signers,
        async |check| {
            // An exit has its own path, because it can be prepared even if the log scan fails.
            if *order.change == SsvChange::Exit {
                return Box::pin(exit::prepare(order, check, source, progress)).await;
            }

            let chain = Chain::open(source, progress).await?;
            Box::pin(chain.prepare(order, check)).await
        },
    ))
}

impl Chain {
    /// Selects the SSV cluster, applies the rule for the change, and simulates the call.
    async fn prepare(
        &self,
        order: ChangeOrder<'_>,
        check: &mut DoppelgangerCheck<'_>,
    ) -> Result<SsvPrepared, ChainError> {
        let cluster =
            rules::choose(self.clusters_of(order.subject), order.operators, order.change)?;
        let mut report = self.report(cluster).await?;
        let mut warnings = Vec::new();
        let mut decision = self.decide(order, check, &mut report, &mut warnings).await?;

        let cluster = (&report.cluster, &report.snapshot);
        let call = Contracts::for_network(&self.network).transaction(
            decision.action(),
            cluster,
            decision.value_wei(),
        );
        let lacks_ether = match self.lacks_ether(&call).await {
            Err(ChainError::Refused(reason)) => {
                return Err(ChangeRefusal::ByContract(reason).into());
            }
            tried => tried?,
        };
        warnings.extend(lacks_ether.then(|| text!("ssv.change.lacksEther")));

        decision.warnings.extend(warnings);
        Ok(self.present(decision, &call))
    }

    /// Builds the confirmation and the transaction for the wallet.
    fn present(&self, decision: rules::Decision, call: &ContractCall) -> SsvPrepared {
        let meanings = [text!("ssv.change.function"), text!("ssv.change.arguments")];
        let transaction = for_wallet(call, self.network.chain_id, decision.title.clone(), meanings);
        let sheet = Some(Box::new(sheet::build_confirmation(&decision, &transaction)));
        let rules::Decision { call, mut effects, warnings, phrase, .. } = decision;
        // For the command line, because the title only has an abbreviated key or a count.
        if let rules::Call::Exit(keys) | rules::Call::Remove(keys) = call {
            effects.extend(keys.iter().map(|key| text!("stake.effect.key", key)));
        }
        SsvPrepared { effects, warnings, phrase, transaction, sheet }
    }

    /// Reads the facts that this change's rule needs, and applies the rule. Warnings about the
    /// assumed stake are added to `warnings`. For a top-up, the costs in `report` are raised to
    /// match the stake on the beacon chain.
    async fn decide(
        &self,
        order: ChangeOrder<'_>,
        check: &mut DoppelgangerCheck<'_>,
        report: &mut ClusterReport,
        warnings: &mut Vec<String>,
    ) -> Result<rules::Decision, ChainError> {
        let ChangeOrder { subject, change, beacon_nodes, .. } = order;
        let sources = StakeSources { beacon_nodes, ..StakeSources::default() };
        let members = self.cluster_validators(&report.cluster);
        // Exits and removals apply to these validators. Payments apply to all `members`.
        let named = match subject {
            Subject::Validator(validator) => vec![validator],
            Subject::Owner(_) => members.clone(),
        };

        let decision = match change {
            SsvChange::AddBalance { days } => {
                warnings.extend(self.add_stake(std::slice::from_mut(report), sources).await?);
                let stages =
                    standing::read(&members, beacon_nodes, self.network, Agreement::Answering)
                        .await;
                rules::add_balance(report, &stages, *days)
            }
            SsvChange::Reactivate { days } => {
                rules::check_reactivation(report, *days)?;
                let clearance = check.request_clearance(&members, self.network).await?;
                let stakes = Stakes::read(sources, &[], &members, self.network).await;
                warnings.extend(stakes.unconfirmed());
                let costs = self.costs_after_reactivation(report, &members, &stakes).await?;
                rules::reactivate(report, costs, clearance, *days)
            }
            SsvChange::FeeRecipient { address } => {
                let owner = report.cluster.owner;
                let current = self.state.fee_recipient(&owner);
                let account =
                    self.lido_account(owner, &[], beacon_nodes, DepositQueue::Search).await;
                rules::set_fee_recipient(
                    report,
                    current,
                    account.as_ref(),
                    address,
                    self.network.chain_id,
                )
            }
            SsvChange::Exit => {
                let stages =
                    standing::read(&named, beacon_nodes, self.network, Agreement::Answering).await;
                rules::exit(report, &stages)
            }
            SsvChange::Remove => {
                let stages =
                    standing::read(&named, beacon_nodes, self.network, Agreement::All).await;
                rules::remove(report, &stages)
            }
            SsvChange::Withdraw => rules::withdraw(report),
        };
        Ok(decision?)
    }

    /// The cluster of a validator, or those of an account that have validators or a balance.
    fn clusters_of(&self, subject: Subject) -> Vec<SsvClusterId> {
        let is_used = |snapshot: &ClusterSnapshot| snapshot.validators > 0 || snapshot.balance > 0;
        match subject {
            Subject::Validator(key) => {
                Vec::from_iter(self.state.registration(&key).map(|it| it.cluster.clone()))
            }
            Subject::Owner(owner) => {
                let used = self.state.clusters_of(owner).filter(|(_, snapshot)| is_used(snapshot));
                used.map(|(id, _)| id.clone()).collect()
            }
        }
    }

    /// The cluster's balance, and what it will cost once it's active again. `accepted` is its
    /// validators, without the registrations that the operators ignore.
    async fn costs_after_reactivation(
        &self,
        report: &ClusterReport,
        accepted: &[ValidatorPubkey],
        stakes: &Stakes,
    ) -> Result<Funding, ChainError> {
        let cluster = (&report.cluster, &report.snapshot);
        // The contract may reject this query for a liquidated cluster. In that case, the stake on
        // the beacon chain is used alone.
        let reported = self
            .try_answer(&Contracts::for_network(&self.network).effective_balance(cluster))
            .await?;
        let reported = reported.and_then(|eth| u64::try_from(eth).ok()).unwrap_or(0);

        let stake =
            stakes.cluster_stake(Members { accepted, count: report.snapshot.validators, reported });
        self.costs(cluster, stake).await
    }
}
