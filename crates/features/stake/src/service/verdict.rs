//! Collects the facts for the *verdict*, the decision whether a deposit may be paid. The decision
//! itself is in [`crate::deposit`].
//!
//! The facts are the state from every beacon node, who controls the withdrawal address, whether
//! someone has copied the key shares, Lido's terms, upcoming forks, and the operators' checklist.
//! The [`Book`] adds the payments that this node has already prepared.

use std::path::PathBuf;
use std::time::Duration;

use hearth_api::deposit::{DepositCheck, DepositReply, DepositView};
use hearth_api::error::UiError;
use hearth_api::payment::{CheckDepositRequest, DepositVerdict};
use hearth_api::stake::StakeKind;
use hearth_beacon::ValidatorName;
use hearth_cluster::{StakePlan, single_deposit_file};
use hearth_home::clock;
use hearth_runtime::{absolute, run_blocking};
use hearth_text::text;
use hearth_types::{ClusterId, Gwei, Network, ValidatorPubkey};
use tokio::time::timeout;

use super::{Clusters, Host, StakeService};
use crate::book::Book;
use crate::concern::{Concern, ForkTimes, Operators, fork_risks, unknown_fork_starts};
use crate::deposit::{
    DueDeposit, Finding, PaymentVerdict, agreed_deposit, check_terms, check_top_up, compare_status,
    estimate_activation_ms, izar_risk, izar_start, next_planned_deposit,
};
use crate::read::{QueueRead, StateQuery, read_all_beacon_nodes};
use crate::refusal::{Objection, Refusal};
use crate::rules::Rule;
use crate::state::ChainState;

/// How long the other checks may take once the beacon nodes have responded.
const FINDINGS_TIMEOUT: Duration = Duration::from_secs(26);
/// The deposit file that an SSV key ceremony writes next to the key shares.
const SSV_DEPOSITS: &str = "deposit_data.json";

/// What a deposit is for.
pub(super) enum DepositSource {
    /// The planned deposits of one of this node's clusters.
    Cluster(ClusterId, StakePlan),
    /// The deposits of validators from an SSV key ceremony.
    Ssv { keyshares: PathBuf, plan: StakePlan, files: DepositReply },
    /// A top-up of any validator by this amount.
    TopUp(ValidatorName, Gwei),
}

/// A verdict, with the beacon nodes' responses that led to it.
pub(super) struct DepositCheckOutcome {
    pub(super) verdict: PaymentVerdict,
    pub(super) states: Vec<ChainState>,
    /// The cluster's deposit status from its background task, before and after the checks.
    pub(super) status_before_and_after: [DepositView; 2],
}

impl<H: Host> StakeService<H> {
    /// Decides whether the next deposit of a cluster, or of SSV validators, may be paid.
    ///
    /// Errors: the record of earlier transactions can't be read.
    pub async fn check_deposit(
        &self,
        request: CheckDepositRequest,
    ) -> Result<DepositVerdict, UiError> {
        let source = match self.find_deposit_source(request.cluster, request.keyshares).await {
            Ok(source) => source,
            Err(objection) => return Ok(PaymentVerdict::Objection(objection).into_reply()),
        };

        let clusters = self.clusters().await;
        let book = self.load_book(&mut *self.memory.lock().await).await?;
        let verdict = self
            .run_deposit_checks(&source, None, &clusters, &book, &request.overrides)
            .await
            .verdict
            .into_reply();

        // The chain shows only months later that an SSV validator is Lido's, so store that now.
        Ok(match (verdict, source) {
            (
                DepositVerdict::Lido { reason, warnings },
                DepositSource::Ssv { keyshares, plan, .. },
            ) => {
                let mut memory = self.memory.lock().await;
                let mut book = self.load_book(&mut memory).await?;
                book.offered_to_lido.extend(plan.validators());
                self.store(&mut memory, book).await?;

                let file = keyshares.with_file_name(SSV_DEPOSITS);
                DepositVerdict::Lido {
                    reason: text!("payment.lidoFile", reason, path = file.display()),
                    warnings,
                }
            }
            (verdict, _) => verdict,
        })
    }

    /// Refuses to sign new deposits for validators whose key shares were copied. An empty `chosen`
    /// means all of the plan's validators.
    pub async fn check_signing(
        &self,
        plan: &StakePlan,
        chosen: &[ValidatorPubkey],
    ) -> Result<(), UiError> {
        let mut keys = plan.validators();
        keys.retain(|key| chosen.is_empty() || chosen.contains(key));
        let are_own = true;
        // A signature pays nothing. The payment has its own check.
        let is_first_deposit = false;
        match self.host.check_copies(&keys, are_own, is_first_deposit).await {
            Ok(_warning) => Ok(()),
            Err(objection) => Err(Refusal::Quoted(objection.reason()).into()),
        }
    }

    /// Finds the deposits that are planned: those of a cluster, or those in the deposit file next
    /// to the SSV `keyshares` file.
    pub(super) async fn find_deposit_source(
        &self,
        cluster: Option<ClusterId>,
        keyshares: Option<String>,
    ) -> Result<DepositSource, Objection> {
        if cluster.is_some_and(|id| self.shared.has(id)) {
            return Err(Objection::Refuse(Refusal::OnlyTheSafePays));
        }
        let Some(keyshares) = keyshares else {
            let source =
                cluster.and_then(|id| Some(DepositSource::Cluster(id, self.host.plan(id)?)));
            return source.ok_or(Objection::Unknown(Refusal::NotInCluster));
        };

        let beacons = self.host.beacons().ok_or(Objection::Unknown(Refusal::NoBeaconNode))?;
        let genesis = beacons.spec().forks.forks().first().map(|fork| fork.version);
        let network = Network::public()
            .chain(self.host.test_network())
            .find(|network| Some(network.fork_version) == genesis);
        let network = network.ok_or(Objection::Unknown(Refusal::UnknownNetwork))?;

        let read = move || {
            let keyshares = absolute(&keyshares)?;
            let file = keyshares.with_file_name(SSV_DEPOSITS);
            if !file.exists() {
                return Err(Refusal::NoSsvDepositFile { path: file }.into());
            }

            let read = single_deposit_file(&file, &network);
            let (plan, files) = read
                .map_err(|error| Refusal::Quoted(hearth_runtime::sentence(&error.to_string())))?;
            Ok::<_, UiError>(DepositSource::Ssv { keyshares, plan, files })
        };
        run_blocking(read).await.map_err(|error| Objection::Refuse(Refusal::Quoted(error.remedy)))
    }

    /// Runs all checks of a deposit.
    ///
    /// `chosen` picks one of the plan's validators. By default, it is the first that needs a
    /// deposit.
    pub(super) async fn run_deposit_checks(
        &self,
        source: &DepositSource,
        chosen: Option<ValidatorPubkey>,
        clusters: &Clusters,
        book: &Book,
        overrides: &[DepositCheck],
    ) -> DepositCheckOutcome {
        let before = self.deposit_status(source);
        let states = Box::pin(self.read_deposit_states(source)).await;
        self.remember_funded(&states).await;

        let other_checks = async {
            let due = agreed_deposit(&states, |state| source.due(chosen, clusters, book, state));
            let keys = match source {
                DepositSource::Cluster(_, plan) | DepositSource::Ssv { plan, .. } => {
                    plan.validators()
                }
                DepositSource::TopUp(..) => {
                    Vec::from_iter(due.iter().map(|due| due.subject.validator))
                }
            };

            let is_first = due.as_ref().is_ok_and(DueDeposit::is_first_deposit);
            let check_due_deposit = async {
                let due = due?;
                let controller =
                    self.identify_controller(due.withdrawal_address, due.chain_id).await;
                let concerns = self.concerns(source, &due, clusters, &states).await;
                Ok((due, controller, concerns))
            };
            let are_own = keys.iter().all(|key| clusters.for_validator(*key).is_some());
            tokio::join!(
                check_due_deposit,
                self.host.check_copies(&keys, are_own, is_first),
                self.check_plan_terms(source, clusters)
            )
        };
        let other_checks = timeout(FINDINGS_TIMEOUT, Box::pin(other_checks)).await;

        let watched = [before, self.deposit_status(source)];
        let verdict = match other_checks {
            Ok((due, copies, terms)) => {
                let copies = copies.map_err(|objection| objection.map(Refusal::Quoted));
                let mut findings = vec![copies];
                findings.extend(terms);
                findings.push(source.compare_with_status(&states, &watched));
                if let Ok((due, _, concerns)) = &due {
                    let is_first = due.is_first_deposit();
                    findings.extend(
                        concerns
                            .iter()
                            .map(|concern| concern.clone().into_finding(is_first, overrides)),
                    );
                    let exits = clusters.signed_exit_warnings(&due.validators());
                    findings.extend(exits.into_iter().map(|warning| Ok(Some(warning))));
                }
                PaymentVerdict::decide(due.map(|(due, controller, _)| (due, controller)), &findings)
            }
            Err(_) => PaymentVerdict::Objection(Objection::Unknown(Refusal::CheckTimedOut)),
        };

        // Remember the stake, for the announcement that follows a payment.
        if let DepositSource::Cluster(cluster, plan) = source
            && !matches!(verdict, PaymentVerdict::Objection(_))
        {
            self.checked_stakes.record(*cluster, plan, &states);
        }
        DepositCheckOutcome {
            verdict,
            states: states.into_iter().flatten().collect(),
            status_before_and_after: watched,
        }
    }

    /// Runs the checks that the payer can override: forks, and the operators' checklist.
    async fn concerns(
        &self,
        source: &DepositSource,
        due: &DueDeposit,
        clusters: &Clusters,
        states: &[Result<ChainState, Refusal>],
    ) -> Vec<Concern> {
        let cluster = match source {
            DepositSource::Cluster(id, _) => Some(*id),
            // SSV operators don't report their versions.
            DepositSource::Ssv { .. } => None,
            DepositSource::TopUp(..) => {
                clusters.for_validator(due.subject.validator).map(|details| details.cluster)
            }
        };
        let operators = cluster.and_then(|id| self.host.operators(id));

        let times = self.fork_times(source, due, states);
        let mut concerns = fork_concerns(&times, operators.as_ref(), Some(due), states);

        // The node only enforces the checklist for a shared stake. For other clusters, the app and
        // the command line do.
        if let DepositSource::Cluster(id, _) = source
            && self.shared.has(*id)
        {
            let has_tested_backup = self.host.has_tested_backup(*id).await;
            concerns.extend(Concern::from_checklist(operators.as_ref(), has_tested_backup));
        }
        concerns
    }

    /// Warns a member of a shared stake, before they pay, about Izar and about each fork for which
    /// the first deposit would be refused.
    pub(super) async fn fork_warnings(&self, id: ClusterId, plan: &StakePlan) -> Vec<String> {
        let Some(beacons) = self.host.beacons() else { return Vec::new() };
        let operators = self.host.operators(id);
        let is_first = true;

        // Estimating the activation takes a slow read of the deposit queue. So first check whether
        // any fork would matter if the activation came after it.
        let states = read_all_beacon_nodes(&beacons, &StateQuery::default()).await;
        let times = self.fork_schedule(&states);
        let mut concerns = fork_concerns(&times, operators.as_ref(), None, &states);

        if concerns.iter().any(|concern| concern.blocks(is_first)) {
            let source = DepositSource::Cluster(id, plan.clone());
            let states = Box::pin(self.read_deposit_states(&source)).await;
            let next =
                |state: &ChainState| next_planned_deposit(plan, None, &Book::default(), state);
            match agreed_deposit(&states, next) {
                Ok(due) if due.is_first_deposit() => {
                    let times = self.fork_times(&source, &due, &states);
                    concerns = fork_concerns(&times, operators.as_ref(), Some(&due), &states);
                }
                Ok(_) => return Vec::new(),
                // The activation stays unknown.
                Err(_) => {}
            }
        }

        let warning = |concern: Concern| match concern {
            _ if concern.blocks(is_first) => {
                Some(text!("shared.caution.forkBlocksDeposit", risk = concern))
            }
            Concern::Izar(_) => Some(concern.to_string()),
            _ => None,
        };
        concerns.into_iter().filter_map(warning).collect()
    }

    /// The dates of the forks, without an estimate of the activation.
    fn fork_schedule(&self, states: &[Result<ChainState, Refusal>]) -> ForkTimes {
        let facts = self.host.facts();
        ForkTimes {
            now_ms: clock::now().get(),
            activation_ms: None,
            gloas_ms: facts.gloas_ms,
            heze_ms: facts.heze_ms,
            izar_ms: izar_start(&Vec::from_iter(states.iter().flatten())).or(facts.izar_ms),
            unknown_ms: unknown_fork_starts(states.iter().flatten(), facts.unknown_fork_ms),
        }
    }

    fn fork_times(
        &self,
        source: &DepositSource,
        due: &DueDeposit,
        states: &[Result<ChainState, Refusal>],
    ) -> ForkTimes {
        let schedule = self.fork_schedule(states);
        let now_ms = schedule.now_ms;

        // A top-up is for an existing validator. If a supported fork is already active, the owner
        // can see whether the validator still works, so only future ones are checked.
        if matches!(source, DepositSource::TopUp(..)) {
            let [gloas_ms, heze_ms] =
                [schedule.gloas_ms, schedule.heze_ms].map(|ms| ms.filter(|ms| *ms > now_ms));
            return ForkTimes { activation_ms: Some(now_ms), gloas_ms, heze_ms, ..schedule };
        }

        // The latest estimate counts. If any beacon node has none, the activation is unknown.
        let mut activations =
            states.iter().flatten().map(|state| estimate_activation_ms(due, state));
        let activation_ms = activations.try_fold(now_ms, |latest, next| Some(latest.max(next?)));
        ForkTimes { activation_ms, ..schedule }
    }

    fn deposit_status(&self, source: &DepositSource) -> DepositView {
        match source {
            DepositSource::Cluster(cluster, _) => self.deposits.for_cluster(*cluster),
            DepositSource::Ssv { .. } | DepositSource::TopUp(..) => DepositView::default(),
        }
    }

    /// Reads the deposit's validators and the whole deposit queue from every beacon node.
    pub(super) async fn read_deposit_states(
        &self,
        source: &DepositSource,
    ) -> Vec<Result<ChainState, Refusal>> {
        let Some(beacons) = self.host.beacons() else { return Vec::new() };
        let names = match source {
            DepositSource::Cluster(_, plan) | DepositSource::Ssv { plan, .. } => {
                plan.validators().into_iter().map(ValidatorName::Key).collect()
            }
            DepositSource::TopUp(name, _) => [*name].into(),
        };
        read_all_beacon_nodes(
            &beacons,
            &StateQuery { names, deposits: Some(QueueRead::Check), for_new_transaction: true },
        )
        .await
    }

    /// Checks a plan against Lido's terms. For SSV validators, also checks that operators will run
    /// them, and warns that there is no small first deposit.
    async fn check_plan_terms(&self, source: &DepositSource, clusters: &Clusters) -> Vec<Finding> {
        match source {
            DepositSource::Cluster(id, plan) => {
                vec![check_terms(plan, &clusters.fee_recipients(*id))]
            }
            DepositSource::Ssv { keyshares, plan, .. } => {
                let recipients = self.host.check_registration(keyshares, &plan.validators()).await;
                let recipients = recipients.map_err(|objection| objection.map(Refusal::Quoted));
                vec![
                    recipients.and_then(|recipients| check_terms(plan, &recipients)),
                    Ok(Some(text!("payment.wholeStake"))),
                ]
            }
            DepositSource::TopUp(..) => Vec::new(),
        }
    }
}

/// What the scheduled forks and Izar mean for a deposit. `due` is `None` if it isn't known yet.
fn fork_concerns(
    times: &ForkTimes,
    operators: Option<&Operators>,
    due: Option<&DueDeposit>,
    states: &[Result<ChainState, Refusal>],
) -> Vec<Concern> {
    let states = Vec::from_iter(states.iter().flatten());
    let izar = Concern::Izar(izar_risk(due, &states, times.now_ms));

    // Only the first refusal is shown, and one override lifts them all. So Izar comes first.
    std::iter::once(izar)
        .chain(fork_risks(times, operators).into_iter().map(Concern::Fork))
        .collect()
}

impl DepositSource {
    /// Objects if the cluster's deposit status shows a wrong address, or has gained a deposit that
    /// `states` lack. Other sources have no such status.
    pub(super) fn compare_with_status(
        &self,
        states: &[Result<ChainState, Refusal>],
        [before, after]: &[DepositView; 2],
    ) -> Finding {
        let Self::Cluster(_, plan) = self else { return Ok(None) };
        compare_status(plan, states, [before, after])
    }

    /// The deposit that is due according to one beacon node.
    fn due(
        &self,
        chosen: Option<ValidatorPubkey>,
        clusters: &Clusters,
        book: &Book,
        state: &ChainState,
    ) -> Result<DueDeposit, Refusal> {
        match self {
            Self::Cluster(_, plan) | Self::Ssv { plan, .. } => {
                next_planned_deposit(plan, chosen, book, state)
            }
            Self::TopUp(name, amount) => {
                if let ValidatorName::Key(key) = name {
                    book.check_none_vanished(&[*key], state)?;
                }
                let validator = state
                    .validator_by_name(*name)
                    .ok_or_else(|| Refusal::by_rule(Rule::UnknownKey, state))?;
                let due = check_top_up(validator, *amount, state, &clusters.validators)?;
                book.check_no_conflict(validator.pubkey, StakeKind::Add)?;
                Ok(due)
            }
        }
    }
}
