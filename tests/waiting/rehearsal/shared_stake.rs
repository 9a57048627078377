//! The whole life of a shared stake with three practice friends.

use hearth_api::forming::{PlannedMember, StakeToShare};
use hearth_api::shared_stake::{
    SharedAction, SharedChange, SharedIntent, SharedKind, SharedProposal, SharedStakeView,
};
use hearth_types::Wei;

use super::*;

const GWEI: u128 = Wei::GWEI.get();
/// They differ, so that a payout to the wrong member shows, and they leave a remainder.
const PARTS: [u64; 4] = [11_000_000_001, 9_000_000_000, 7_000_000_000, 4_999_999_999];
const PAYOUT: SharedIntent = SharedIntent::Payout { reserved: Vec::new() };

#[tokio::test]
async fn four_members_get_their_parts_of_stake_and_rewards() {
    let home = tempfile::tempdir().unwrap();
    let mut app = App::start(home.path()).await;
    let before = app.balances();
    app.plan_shared_stake().await;
    let (cluster, validator) = app.make_keys().await;
    app.back_up(cluster).await;
    assert!(!app.stake("the plan", Some).await.allows(SharedKind::Pay));

    // The command line takes two of the steps, after the app has reviewed them and backed out.
    assert!(app.prepare(SharedAction::Trial { wallet: None }).await.message.is_some());
    app.succeeds(&["safe", "trial", "--browser", "--yes"]).await;
    app.act(SharedAction::Create { reserve: None }).await;
    assert!(app.prepare(SharedAction::Pay).await.transaction.is_some());
    let canceled = SharedChange::Sent { result: WalletResult::NotSent };
    tell(&mut app.node().await, canceled).await.unwrap();
    app.succeeds(&["safe", "pay", "--browser", "--yes"]).await;
    // The small deposit, and the rest.
    for _ in 0..2 {
        let hash = app.act(SharedAction::Propose { proposal: SharedIntent::Deposit }).await;
        assert!(!app.stake("the deposit", Some).await.allows(SharedKind::Payout));
        app.execute(hash).await;
    }
    assert_eq!(app.balances(), std::array::from_fn(|at| before[at] - u128::from(PARTS[at]) * GWEI));

    app.attests(cluster, 1).await;
    app.until("the exit", async |node| {
        let request = ExitRequest { validators: vec![validator], ..ExitRequest::default() };
        let nonce = node.exit(request.clone()).await?.nonce;
        node.exit(ExitRequest { nonce, ..request }).await.map(Some)
    })
    .await;
    let total = app
        .stake("the stake in the Safe", |stake| {
            balance(&stake).filter(|wei| *wei > 31 * GWEI * GWEI)
        })
        .await;

    let hash = app.sign_payout_without_peers().await;
    app.execute(hash).await;
    let stake = app.stake("an empty Safe", |stake| (balance(&stake)? <= 3).then_some(stake)).await;
    while app.balances()[3] == before[3] - u128::from(PARTS[3]) * GWEI {
        app.read().await;
    }
    let due = PARTS.map(|part| total * u128::from(part) / (32 * GWEI));
    assert_eq!(
        app.balances(),
        std::array::from_fn(|at| before[at] - u128::from(PARTS[at]) * GWEI + due[at])
    );
    assert_eq!((stake.obstacle, stake.unknown_transaction), (None, None));
    let paid_out = |stake: SharedStakeView| stake.own()?.paid_out_wei?.nonzero();
    assert_eq!(app.stake("the own payout", paid_out).await, Wei::new(due[0]));

    // A receipt's hash is in a field named `transaction`, which the review must let through.
    app.stake("the payout's receipt", |stake| {
        let mut receipts = stake.history.into_iter();
        receipts.find(|receipt| receipt.kind == Some(SharedKind::Payout))?.transaction
    })
    .await;
}

fn balance(stake: &SharedStakeView) -> Option<u128> {
    stake.balance_wei.map(Wei::get)
}

async fn tell(node: &mut Client, change: SharedChange) -> Result<(), UiError> {
    node.change_shared(ChangeSharedRequest { cluster: None, change }).await.map(drop)
}

impl App {
    fn balances(&self) -> [u128; 4] {
        std::array::from_fn(|at| self.state.wallets[at].balance_wei.get())
    }

    async fn plan_shared_stake(&self) {
        let mut node = self.node().await;
        let name = ChangeSettingsRequest {
            nickname: Some("Sam".into()),
            ..ChangeSettingsRequest::default()
        };
        node.change_settings(name).await.unwrap();
        let members = self.state.wallets.iter().zip(PARTS);
        let members = members
            .map(|(it, part)| PlannedMember { wallet: it.address.clone(), part: Gwei::new(part) });
        let plan = PlanClusterRequest {
            name: "Family".into(),
            network: "practice".into(),
            operators: 4,
            validators: 1,
            shared: Some(StakeToShare {
                members: members.collect(),
                own_wallet: self.state.wallet.clone(),
            }),
            ..PlanClusterRequest::default()
        };
        node.plan_cluster(plan).await.unwrap();
    }

    async fn stake<T>(&self, what: &str, find: impl Fn(SharedStakeView) -> Option<T>) -> T {
        self.until(what, async |node| {
            node.shared_stake(SharedStakeRequest::default()).await.map(&find)
        })
        .await
    }

    /// Gets an action's transaction or message as soon as the node allows it.
    async fn prepare(&self, action: SharedAction) -> PrepareSharedReply {
        self.until(&format!("{action:?}"), async |node| {
            let cluster = node.status(StatusRequest {}).await?.clusters[0].id;
            let request = PrepareSharedRequest::new(Some(cluster), action.clone());
            let seen = Some(node.prepare_shared(request.clone()).await?.hash);
            node.prepare_shared(PrepareSharedRequest { seen, ..request }).await.map(Some)
        })
        .await
    }

    /// Takes an action as soon as the node allows it. Returns its hash.
    async fn act(&mut self, action: SharedAction) -> Root {
        let PrepareSharedReply { hash, message, transaction, .. } = self.prepare(action).await;
        if let Some(message) = message {
            assert!(self.review.reviewer.has_message(&message), "{message:?}");
            let signature =
                self.send(RehearsalCommand::Sign { message }).await.unwrap().signature.unwrap();
            tell(&mut self.node().await, SharedChange::Signed { hash, signature }).await.unwrap();
        } else {
            self.send_from_wallet(transaction.unwrap()).await;
        }
        hash
    }

    async fn execute(&mut self, hash: Root) {
        self.act(SharedAction::Execute { hash }).await;
        self.stake("the execution", |stake| stake.proposals.is_empty().then_some(())).await;
    }

    /// Only one node runs at a time, so the signatures travel as text.
    async fn sign_payout_without_peers(&mut self) -> Root {
        for operator in 2..=4 {
            self.send(RehearsalCommand::Stop { operator }).await.unwrap();
        }
        let hash = self.act(SharedAction::Propose { proposal: PAYOUT }).await;
        let mut proposal = self.stake("the proposal", |mut stake| stake.proposals.pop()).await;
        for (from, to, signers) in [(OWN_NODE, 2, 2), (2, 3, 3), (3, OWN_NODE, 3)] {
            self.send(RehearsalCommand::Stop { operator: from }).await.unwrap();
            self.send(RehearsalCommand::Start { operator: to }).await.unwrap();
            let is_signed = |it: &SharedProposal| it.signed_by.len() == signers;
            let signed = self.until_at(to, "a signature", async |node| {
                tell(node, SharedChange::Import { text: proposal.text.clone() }).await?;
                Ok(node
                    .shared_stake(SharedStakeRequest::default())
                    .await?
                    .proposals
                    .pop()
                    .filter(is_signed))
            });
            proposal = signed.await;
        }
        hash
    }
}
