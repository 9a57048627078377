//! Sam's `shared-stake-state.json` at each stage of one shared stake.
//!
//! In the plan's order, the members contribute 11, 7, 9 and 5 ETH. Sam is the first, and sends 2 of
//! the 11 ETH from an exchange. The second member later overpays by 1.5 ETH.

use std::collections::BTreeMap;

use hearth_shared_stake::{
    Account, Action, Cluster, Entry, FIRST_DEPOSIT, Proposal, Reading, RefundScope, Refusal,
    Request, Review, Rules, STAKE, SharedStake, Shortfall, Signature, Stake, Step,
    ValidatorLifecycle,
};
use hearth_sim::http::{Server, SharedChain, practice};
use hearth_stake::read_safe;
use hearth_types::typed::PRACTICE_WALLETS;
use hearth_types::{ContractCall, ExecutionAddress, Gwei, MemberIndex, Wei};
use serde_json::Value;

use super::shared_stake::{
    FINALITY_SLOTS, STATE, advance, cluster_folder, load_and_save, read_json, recorded_cluster,
    replay_funding,
};
use super::{lost, recorded};

const SECOND_DEPOSIT: Gwei = Gwei::new(31_000_000_000);
const NO_STAKE: Stake =
    Stake::Incomplete { deposited: Gwei::new(0), missing: STAKE, is_settling: false };
const FIRST_STAKE: Stake =
    Stake::Incomplete { deposited: FIRST_DEPOSIT, missing: SECOND_DEPOSIT, is_settling: false };
const FULL_STAKE: Stake = Stake::Complete { balance: STAKE, life: ValidatorLifecycle::Waiting };

#[tokio::test]
async fn each_stage_is_loaded_and_saved_with_all_its_fields() {
    for (name, step) in
        [("collecting", "pay"), ("signed", "deposit"), ("funded", "staking"), ("pruned", "staking")]
    {
        let stored = stage_file(name);
        let (shown, written) = load_and_save(&stored).await;
        assert_eq!(shown["step"], step, "{name}: {shown}");
        assert_eq!(lost(&stored, &written, name), None);
    }
}

#[tokio::test]
async fn collecting_stake_keeps_the_payments_the_claim_and_the_pending_payment() {
    let mut stage = Stage::open(stage_file("collecting"), "23", &[], NO_STAKE).await;
    let rules = stage.rules();
    assert_eq!(rules.step(), Step::Pay);
    assert_eq!(stage.amounts(|account| account.proven), ["0", "7", "9", "5"]);
    assert_eq!(rules.accounts().unknown_origin, eth("2"));
    assert_eq!(rules.claimed(), Some(eth("2")));
    assert_eq!(stage.proposals(), []);
    assert_eq!(rules.verify().unwrap().payment(), Err(Refusal::PaymentPending));

    stage.state.abandon_payment();
    assert_eq!(stage.rules().verify().unwrap().payment().unwrap().wei(), eth("9"));
}

#[tokio::test]
async fn signed_first_deposit_keeps_its_three_signatures_and_still_executes() {
    let stage = Stage::open(stage_file("signed"), "32", &[], NO_STAKE).await;
    let rules = stage.rules();
    assert_eq!(rules.step(), Step::Deposit);
    assert_eq!(stage.amounts(|account| account.proven), ["9", "7", "9", "5"]);
    assert_eq!(rules.accounts().unknown_origin, eth("2"));
    assert_eq!(stage.proposals(), [(deposit(0, FIRST_DEPOSIT), vec![0, 1, 2])]);

    let execution = rules.execute(rules.proposals()[0].hash).unwrap();
    assert_eq!(Vec::from_iter(execution.review.assignment), [(MemberIndex::new(0), eth("2"))]);
    stage.chain.pay(&execution.call).unwrap();
}

#[tokio::test]
async fn stake_between_the_deposits_credits_the_exchange_payment_to_its_member() {
    let stored = read_json(&cluster_folder(), STATE);
    let stage = Stage::open(stored, "32", &[FIRST_DEPOSIT], FIRST_STAKE).await;
    let rules = stage.rules();
    assert_eq!(rules.step(), Step::Deposit);
    assert_eq!(stage.amounts(|account| account.proven), ["11", "7", "9", "5"]);
    assert_eq!(
        stage.amounts(|account| account.in_safe.unwrap()),
        ["10.65625", "6.78125", "8.71875", "4.84375"]
    );
    assert_eq!(rules.accounts().unknown_origin, Wei::ZERO);
    assert_eq!(stage.proposals(), [(deposit(1, SECOND_DEPOSIT), vec![0, 1, 2, 3])]);
}

#[tokio::test]
async fn funded_stake_owes_the_overpayment_only_to_the_member_who_made_it() {
    let deposits = [FIRST_DEPOSIT, SECOND_DEPOSIT];
    let stage = Stage::open(stage_file("funded"), "33.5", &deposits, FULL_STAKE).await;
    let rules = stage.rules();
    assert_eq!(rules.step(), Step::Staking);
    assert_eq!(stage.amounts(|account| account.proven), ["11", "8.5", "9", "5"]);
    assert_eq!(stage.amounts(|account| account.overpaid), ["0", "1.5", "0", "0"]);
    assert_eq!(stage.proposals(), []);
    assert_eq!(stage.history(), ["31", "1"]);

    let refund = Request::Refund {
        scope: RefundScope::Excess,
        assignment: BTreeMap::new(),
        reserved: Vec::new(),
    };
    let recipients = rules.propose(&refund).unwrap().recipients;
    let wallet: ExecutionAddress = "0xe74c52d7184dd3574de9be234c2ae027a1c56249".parse().unwrap();
    assert_eq!(Vec::from_iter(recipients.iter().map(|it| (it.to, it.wei))), [(wallet, eth("1.5"))]);

    let payout = Request::Payout { reserved: Vec::new() };
    assert_eq!(rules.propose(&payout), Err(Refusal::NothingToPayOut));
}

#[tokio::test]
async fn stake_with_pruned_logs_treats_the_overpayment_as_money_of_unknown_origin() {
    let deposits = [FIRST_DEPOSIT, SECOND_DEPOSIT];
    let stage = Stage::open(stage_file("pruned"), "33.5", &deposits, FULL_STAKE).await;
    let accounts = stage.rules().accounts();
    assert_eq!(stage.rules().step(), Step::Staking);
    assert_eq!(stage.amounts(|account| account.overpaid), ["0", "0", "0", "0"]);
    assert_eq!(accounts.unknown_origin, eth("1.5"));
    assert_eq!(stage.history(), ["31"]);
    assert_eq!(Vec::from_iter(accounts.unknown_executions.iter().map(|it| it.hash)), [None]);
}

#[tokio::test]
async fn each_stage_continues_to_a_last_payout_that_returns_every_members_money() {
    let mut collecting = Stage::open(stage_file("collecting"), "23", &[], NO_STAKE).await;
    let plan = collecting.state.plan().clone();
    let from = Some(plan.members()[0].wallet);
    collecting.send(&ContractCall { from, to: plan.safe(), value_wei: eth("9"), data: Vec::new() });
    collecting.read(NO_STAKE).await;
    assert_eq!(collecting.rules().verify().unwrap().payment(), Err(Refusal::AlreadyPaid));

    for mut stage in [collecting, Stage::open(stage_file("signed"), "32", &[], NO_STAKE).await] {
        stage.execute(&Request::Deposit, FIRST_STAKE).await;
        stage.execute(&Request::Deposit, FULL_STAKE).await;
        stage.assert_last_payout().await;
    }

    // With pruned logs, the members have to say whose the overpayment is.
    let overpayment = BTreeMap::from([(MemberIndex::new(1), eth("1.5"))]);
    for (name, assignment) in [("funded", BTreeMap::new()), ("pruned", overpayment)] {
        let deposits = [FIRST_DEPOSIT, SECOND_DEPOSIT];
        let mut stage = Stage::open(stage_file(name), "33.5", &deposits, FULL_STAKE).await;
        let refund =
            Request::Refund { scope: RefundScope::Excess, assignment, reserved: Vec::new() };
        assert_eq!(
            stage.execute(&refund, FULL_STAKE).await,
            ["0", "1.5", "0", "0"].map(eth),
            "{name}"
        );
        stage.assert_last_payout().await;
    }
}

/// A recorded state, after it has read its Safe from a chain again.
struct Stage {
    state: SharedStake,
    cluster: Cluster,
    chain: SharedChain,
    reading: Reading,
}

impl Stage {
    /// On the chain, the Safe has received `total_eth` and made `deposits`.
    async fn open(mut stored: Value, total_eth: &str, deposits: &[Gwei], stake: Stake) -> Self {
        let cluster = recorded_cluster();
        let mut state: SharedStake = serde_json::from_value(stored["state"].take()).unwrap();
        let chain = replay_funding(&state, &cluster.validator, eth(total_eth), deposits);
        let server = Server::start(chain.clone()).await.unwrap();

        let reading = read_safe(&server.execution_url(), &state, stake).await.unwrap();
        assert_eq!(reading.logs, [], "only the recorded ledger has the payments");
        state.observe(&cluster, &reading).unwrap();
        state.update_shortfall(&cluster, &reading);
        assert_eq!(state.reported_shortfall(), Shortfall::default());
        Self { state, cluster, chain, reading }
    }

    fn send(&self, call: &ContractCall) {
        self.chain.pay(call).unwrap();
        advance(&self.chain, FINALITY_SLOTS);
    }

    async fn read(&mut self, stake: Stake) {
        let server = Server::start(self.chain.clone()).await.unwrap();
        self.reading = read_safe(&server.execution_url(), &self.state, stake).await.unwrap();
        self.state.observe(&self.cluster, &self.reading).unwrap();
    }

    /// All members sign what this node proposes. Returns what each of their wallets has gained.
    async fn execute(&mut self, request: &Request, stake_afterward: Stake) -> Vec<Wei> {
        let Review { proposal, hash, .. } = self.rules().propose(request).unwrap();
        let wallets = self.state.roster().wallets();
        let sign = |wallet: &ExecutionAddress| practice::sign(*wallet, hash.as_bytes()).unwrap();
        let signatures =
            wallets.iter().map(|wallet| Signature::new(sign(wallet)).unwrap()).collect();
        let entry = Entry { proposal, signatures, trial: None };
        self.state.import(&self.cluster, &entry.to_string()).unwrap();

        let before = Vec::from_iter(wallets.iter().map(|wallet| self.chain.balance_of(*wallet)));
        let from = Some(PRACTICE_WALLETS[4]);
        self.send(&ContractCall { from, ..self.rules().execute(hash).unwrap().call });
        self.read(stake_afterward).await;

        let gain = |(wallet, before)| Wei::new(self.chain.balance_of(wallet) - before);
        wallets.into_iter().zip(before).map(gain).collect()
    }

    /// The stake comes back, along with any rewards that the simulated validator has earned.
    async fn assert_last_payout(&mut self) {
        let exited = Stake::Complete { balance: Gwei::new(0), life: ValidatorLifecycle::Exited };
        self.chain.fund(self.state.plan().safe(), eth("32").get());
        advance(&self.chain, FINALITY_SLOTS);
        self.read(exited).await;

        let shares = self.state.plan().divide(self.reading.safe.balance);
        assert!(shares[0] >= eth("11"));
        let mut request = Request::Payout { reserved: Vec::new() };
        if !self.rules().accounts().unknown_executions.is_empty() {
            assert_eq!(self.rules().propose(&request), Err(Refusal::SettlementNeeded));
            let amounts = MemberIndex::enumerate(shares.clone()).collect();
            request = Request::Settlement { amounts, reserved: Vec::new() };
        }
        assert_eq!(self.execute(&request, exited).await, shares);
        self.state.update_shortfall(&self.cluster, &self.reading);
        assert_eq!(self.state.reported_shortfall(), Shortfall::default());
    }

    fn rules(&self) -> Rules<'_> {
        self.state.rules(&self.cluster, &self.reading)
    }

    /// One amount from each member's account, in ETH.
    fn amounts(&self, select: impl Fn(&Account) -> Wei) -> Vec<String> {
        let members = self.rules().accounts().members;
        members.iter().map(|account| select(account).format_eth_number()).collect()
    }

    /// The open proposals, each with the positions of the members who have signed it.
    fn proposals(&self) -> Vec<(Proposal, Vec<u8>)> {
        let open = self.rules().proposals().into_iter();
        open.map(|it| (it.entry.proposal, it.signed_by.into_iter().map(MemberIndex::get).collect()))
            .collect()
    }

    /// The amounts of the Safe's known transactions in ETH, newest first.
    fn history(&self) -> Vec<String> {
        self.rules().history().map(|receipt| receipt.amount.unwrap().format_eth_number()).collect()
    }
}

fn stage_file(name: &str) -> Value {
    read_json(&recorded("shared/stages"), &format!("{name}.json"))
}

fn deposit(nonce: u64, amount: Gwei) -> Proposal {
    Proposal { nonce, action: Action::Deposit { amount } }
}

fn eth(amount: &str) -> Wei {
    Wei::parse_eth(amount).unwrap()
}
