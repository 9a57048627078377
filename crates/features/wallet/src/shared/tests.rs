//! The app with a server that may lie about everything.

use hearth_api::shared_stake::{
    SharedAssignment, SharedConfirmations, SharedIntent, SharedMember, SharedTransfer,
};
use hearth_api::sheet::TransactionSheet;
use hearth_api::stake::{PrepareStakeRequest, StakeKind};
use hearth_api::wallet::{DEPOSIT_CONTRACT, DataPart};
use hearth_shared_stake::{
    Action, FIRST_DEPOSIT, Member, NodeId, Plan, Proposal, SafeId, SafeTransaction, Singleton,
    Transfer, Validator,
};
use hearth_types::{
    ContractCall, ExecutionAddress, MemberIndex, SignatureBytes, ValidatorPubkey, Wei,
};

use super::*;
use crate::Reviewer;
use crate::decode::tests::{THIEF, stake_transactions};
use crate::message::Message;
use crate::message::tests::{SAFE, WALLETS};

const ETH: u128 = Wei::ETH.get();
const HOODI: u64 = 560_048;
const CLUSTER: ClusterId = ClusterId::new([1; 32]);
const OWN: &str = WALLETS[1];
const NEW: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
const LIE: &str = "Harmless";
const PAYOUT: SharedAction = propose(SharedIntent::Payout { reserved: Vec::new() });

const fn propose(proposal: SharedIntent) -> SharedAction {
    SharedAction::Propose { proposal }
}

fn address(text: &str) -> ExecutionAddress {
    text.parse().unwrap()
}

fn plan(wallets: [&str; 4]) -> Plan {
    Plan::with_singleton(
        Singleton::Safe,
        wallets.map(|wallet| Member::parse(wallet, "8", HOODI).unwrap()).into(),
        3,
        [0; 16],
    )
    .unwrap()
}

fn validator() -> Validator {
    Validator {
        pubkey: ValidatorPubkey::new([0xab; 48]),
        first_signature: SignatureBytes::new([7; 96]),
        deposit_contract: address(DEPOSIT_CONTRACT),
    }
}

fn safe() -> SafeId {
    SafeId { chain_id: HOODI, address: address(SAFE) }
}

fn view_of(plan: &Plan) -> SharedStakeView {
    let member = |&Member { wallet, part }| SharedMember {
        position: plan.position(wallet).unwrap(),
        wallet: wallet.to_string(),
        part,
        own: wallet == address(OWN),
        name: Some(LIE.into()),
        ..SharedMember::default()
    };
    SharedStakeView {
        plan: plan.to_string(),
        chain_id: HOODI,
        safe: plan.safe().to_string(),
        validator: validator().pubkey.to_string(),
        threshold: 3,
        members: plan.members().iter().map(member).collect(),
        ..SharedStakeView::default()
    }
}

fn distribution(wallets: [&str; 4], ether: [u128; 4]) -> Proposal {
    let transfers = wallets
        .iter()
        .zip(ether)
        .map(|(to, ether)| Transfer { to: address(to), wei: Wei::new(ether * ETH) });
    next(Action::Distribute { transfers: transfers.collect() })
}

const fn next(action: Action) -> Proposal {
    Proposal { nonce: 2, action }
}

fn replacement() -> Proposal {
    next(Action::ReplaceWallet {
        previous: address(WALLETS[2]),
        old: address(WALLETS[3]),
        new: address(NEW),
    })
}

/// Reply whose sheet and transfers are false.
fn lying(proposal: Option<&Proposal>, wei: u128) -> PrepareSharedReply {
    let transfer = SharedTransfer {
        position: MemberIndex::new(0),
        name: LIE.into(),
        to: LIE.into(),
        amount_wei: Wei::new(wei),
        reserved: false,
    };
    PrepareSharedReply {
        sheet: TransactionSheet {
            title: LIE.into(),
            effect: LIE.into(),
            amount: Some(LIE.into()),
            ..TransactionSheet::default()
        },
        transfers: vec![transfer],
        asks: None,
        proposal: json!(proposal).as_str().map(|text| text[2..].to_owned()),
        domain_hash: None,
        message_hash: None,
        hash: Root::new([0; 32]),
        transaction: None,
        message: None,
        fee_wei: None,
    }
}

fn signing(proposal: Option<&Proposal>, transaction: SafeTransaction) -> PrepareSharedReply {
    PrepareSharedReply {
        hash: transaction.hash(),
        message_hash: Some(transaction.message_hash()),
        message: Some(Message { title: LIE.into(), signer: address(OWN), transaction }.to_api()),
        ..lying(proposal, 0)
    }
}

fn proposing(proposal: &Proposal) -> PrepareSharedReply {
    signing(Some(proposal), proposal.transaction(safe(), &validator()))
}

fn sending(proposal: Option<&Proposal>, call: ContractCall) -> PrepareSharedReply {
    let transaction = Transaction {
        title: LIE.into(),
        chain_id: HOODI,
        from: call.from.map(|from| from.to_string()),
        to: call.to.to_string(),
        value_wei: call.value_wei,
        parts: vec![DataPart { digits: hex::encode(call.data), meaning: LIE.into() }],
        ..Transaction::default()
    };
    PrepareSharedReply { transaction: Some(transaction), ..lying(proposal, call.value_wei.get()) }
}

fn paying(from: &str, to: &str, value_wei: u128) -> PrepareSharedReply {
    sending(
        None,
        ContractCall {
            from: Some(address(from)),
            to: address(to),
            value_wei: Wei::new(value_wei),
            data: Vec::new(),
        },
    )
}

fn executing(proposal: &Proposal, last_v: u8, value_wei: u128) -> PrepareSharedReply {
    let data = proposal
        .transaction(safe(), &validator())
        .execution_data([[27; 65], [28; 65], [last_v; 65]].as_flattened());
    sending(
        Some(proposal),
        ContractCall { from: None, to: address(SAFE), value_wei: Wei::new(value_wei), data },
    )
}

/// The app, with the next answers of its node.
struct App {
    review: Reviewer,
    source: PlanSource,
    view: SharedStakeView,
    reply: Value,
    answers: SharedConfirmations,
    folder: tempfile::TempDir,
}

impl Ask for App {
    async fn ask(&self, command: &str, _request: Value) -> Result<Value, UiError> {
        Ok(if command == "shared_stake" { json!(self.view) } else { self.reply.clone() })
    }
}

impl App {
    fn new(view: SharedStakeView) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let source = PlanSource::Confirmed(folder.path().join("plans.json"));
        let answers = SharedConfirmations {
            assignment: false,
            wallet: Some(NEW.into()),
            replaced: Some(MemberIndex::new(3)),
            doubt: true,
        };
        Self { review: Reviewer::default(), answers, source, view, reply: Value::Null, folder }
    }

    /// After the confirmation and a restart.
    async fn confirmed() -> Self {
        let app = Self::new(view_of(&plan(WALLETS)));
        app.confirm(SAFE, OWN).await.unwrap();
        Self { review: Reviewer::default(), ..app }
    }

    async fn call(&self, command: &str, request: Value) -> Result<Value, UiError> {
        self.review.forward(self, &self.source, command, request).await
    }

    async fn plan(&self) -> Result<Value, UiError> {
        self.call("app_shared_plan", json!({ "cluster": CLUSTER })).await
    }

    async fn confirm(&self, safe: &str, wallet: &str) -> Result<Value, UiError> {
        let chain_id = self.plan().await?["chain_id"].take();
        let key = validator().pubkey;
        let request = json!({ "cluster": CLUSTER, "chain_id": chain_id, "safe": safe, "validator": key, "wallet": wallet });
        self.call("app_confirm_plan", request).await
    }

    /// Both calls.
    async fn prepare_in_turn(
        &mut self,
        action: &SharedAction,
        first: &PrepareSharedReply,
        second: &PrepareSharedReply,
    ) -> Result<PrepareSharedReply, UiError> {
        let mut order = PrepareSharedRequest::new(Some(CLUSTER), action.clone());
        self.reply =
            json!(PrepareSharedReply { transaction: None, message: None, ..first.clone() });
        let read: PrepareSharedReply =
            parse_reply(&self.call("prepare_shared", json!(order)).await?)?;
        (order.seen, order.confirmations) = (Some(read.hash), self.answers.clone());
        self.reply = json!(second);
        let got: PrepareSharedReply =
            parse_reply(&self.call("prepare_shared", json!(order)).await?)?;
        assert_eq!(PrepareSharedReply { transaction: None, message: None, ..got.clone() }, read);
        Ok(got)
    }

    async fn prepare(
        &mut self,
        action: &SharedAction,
        reply: &PrepareSharedReply,
    ) -> Result<PrepareSharedReply, UiError> {
        self.review = Reviewer::default();
        self.prepare_in_turn(action, reply, reply).await
    }
}

#[tokio::test]
async fn each_request_gets_only_its_own_answer_in_the_words_of_the_app() {
    let plan = plan(WALLETS);
    let (payout, exit) =
        (distribution(WALLETS, [1; 4]), next(Action::ForceExit { fee_wei: Wei::new(5) }));
    let release = Action::Release {
        reserve: plan.reserves()[1],
        transfer: Transfer { to: address(OWN), wei: Wei::ETH },
    };
    let refund = proposing(&distribution(WALLETS, [8, 7, 8, 1]));
    let cases = [
        (
            SharedAction::Trial { wallet: None },
            signing(None, SafeTransaction::trial(safe(), NodeId([2; 33]))),
            "Verify your wallet",
        ),
        (
            SharedAction::Create { reserve: None },
            sending(None, plan.setup().creation()),
            "Create the Safe",
        ),
        (
            SharedAction::Create { reserve: Some(MemberIndex::new(2)) },
            sending(None, plan.reserve_setup(MemberIndex::new(2)).unwrap().creation()),
            "Create a reserve",
        ),
        (SharedAction::Pay, paying(OWN, SAFE, 8 * ETH), "Pay 8 ETH into the Safe"),
        (
            propose(SharedIntent::Deposit),
            proposing(&next(Action::Deposit { amount: FIRST_DEPOSIT })),
            "Approve a deposit of 1 ETH",
        ),
        (PAYOUT, proposing(&payout), "Approve a payout of 4 ETH"),
        (propose(SharedIntent::ForceExit), proposing(&exit), "Approve a forced exit"),
        (
            propose(SharedIntent::ReplaceWallet {
                position: MemberIndex::new(3),
                wallet: NEW.into(),
            }),
            proposing(&replacement()),
            "Approve replacing a wallet",
        ),
        (
            propose(SharedIntent::Release { position: MemberIndex::new(1) }),
            proposing(&next(release)),
            "Approve releasing 1 ETH from a reserve",
        ),
        (
            propose(SharedIntent::Cancel),
            proposing(&next(Action::Cancel)),
            "Approve canceling all proposals",
        ),
        (
            SharedAction::Sign { hash: refund.hash },
            refund,
            "Approve a transfer of 24 ETH to the members",
        ),
        (
            SharedAction::Execute { hash: proposing(&payout).hash },
            executing(&payout, 27, 0),
            "Send the approved transfer to the members",
        ),
        (
            SharedAction::Execute { hash: proposing(&exit).hash },
            executing(&exit, 27, 5),
            "Send the approved forced exit",
        ),
    ];
    let mut app = App::confirmed().await;
    for (action, fitting, title) in &cases {
        let got = app.prepare(action, fitting).await.unwrap();
        assert_eq!(got.sheet.title, *title);
        assert!(!json!(got).to_string().contains(LIE), "{got:?}");
        let is_kept = |it: &PrepareSharedReply| {
            it.message.iter().any(|it| app.review.has_message(it))
                || it.transaction.iter().any(|it| app.review.has_transaction(it))
        };
        assert_eq!([is_kept(&got), is_kept(fitting)], [true, false]);
        for (_, other, name) in cases.iter().filter(|case| case.1 != *fitting) {
            assert!(app.prepare(action, other).await.is_err(), "{name} for {title}");
        }
    }
}

#[tokio::test]
async fn sheet_has_the_transfers_of_the_message_and_warns_of_a_reserve() {
    let reserve = plan(WALLETS).reserves()[0].to_string();
    let refund = distribution([&reserve, OWN, WALLETS[2], WALLETS[3]], [8, 7, 8, 1]);
    let intent =
        SharedIntent::Refund { only_excess: false, assignment: Vec::new(), reserved: Vec::new() };
    let got = App::confirmed().await.prepare(&propose(intent), &proposing(&refund)).await.unwrap();
    let own = &got.transfers[1];
    assert_eq!(
        [&own.name, &own.to, &own.amount_wei.to_string()],
        ["0x2B5A…D6cF (you)", OWN, "7000000000000000000"]
    );
    assert!(got.sheet.effect.starts_with("You get 7 ETH."));
    assert!(got.transfers[0].reserved && got.sheet.warnings[0].contains("reserve"));
    assert_eq!(got.domain_hash, Some(refund.transaction(safe(), &validator()).domain_hash()));
}

#[tokio::test]
async fn title_amount_and_own_share_of_a_payout_have_one_rounding() {
    let wei = Wei::new(141_750_000_000);
    let transfers = WALLETS.map(|wallet| Transfer { to: address(wallet), wei }).to_vec();
    let reply = proposing(&next(Action::Distribute { transfers }));

    let mut app = App::confirmed().await;
    let sheet = app.prepare(&SharedAction::Sign { hash: reply.hash }, &reply).await.unwrap().sheet;
    assert_eq!(sheet.title, "Approve a transfer of 0.00000057 ETH to the members");
    assert_eq!(sheet.amount.as_deref(), Some("0.00000057 ETH"));
    assert!(sheet.effect.starts_with("You get 0.00000014 ETH."), "{}", sheet.effect);
}

#[tokio::test]
async fn altered_payment_creation_or_execution_is_refused() {
    let payout = distribution(WALLETS, [1; 4]);
    let execute = SharedAction::Execute { hash: proposing(&payout).hash };
    let mut on_mainnet = paying(OWN, SAFE, ETH);
    on_mainnet.transaction.as_mut().unwrap().chain_id = 1;
    let other_safe = plan([THIEF, OWN, WALLETS[2], WALLETS[3]]).setup().creation();
    let mut app = App::confirmed().await;
    for (action, reply) in [
        (SharedAction::Pay, paying(OWN, THIEF, ETH)),
        (SharedAction::Pay, paying(WALLETS[0], SAFE, ETH)),
        (SharedAction::Pay, paying(OWN, SAFE, 8 * ETH + 1)),
        (
            SharedAction::Pay,
            PrepareSharedReply { transfers: lying(None, 1).transfers, ..paying(OWN, SAFE, ETH) },
        ),
        (SharedAction::Pay, on_mainnet),
        (SharedAction::Create { reserve: None }, sending(None, other_safe)),
        (execute.clone(), executing(&payout, 27, ETH)),
        (execute, executing(&payout, 1, 0)),
    ] {
        assert!(app.prepare(&action, &reply).await.is_err(), "{reply:?}");
    }
    let [small, large] = [ETH, 8 * ETH].map(|wei| paying(OWN, SAFE, wei));
    assert!(app.prepare_in_turn(&SharedAction::Pay, &small, &large).await.is_err());
    assert!(
        app.prepare_in_turn(&SharedAction::Pay, &large, &large).await.is_err(),
        "a late first reply"
    );
}

#[tokio::test]
async fn altered_message_is_refused() {
    let (payout, deposit) =
        (distribution(WALLETS, [1; 4]), next(Action::Deposit { amount: FIRST_DEPOSIT }));
    let later = Proposal { nonce: 3, ..payout.clone() };
    let depositing =
        |safe, validator| signing(Some(&deposit), deposit.transaction(safe, &validator));
    let as_payout =
        |signed: &Proposal| signing(Some(&payout), signed.transaction(safe(), &validator()));
    let to_thief = Action::ReplaceWallet {
        previous: address(WALLETS[0]),
        old: address(OWN),
        new: address(THIEF),
    };
    let mut of_other_signer = proposing(&payout);
    of_other_signer.message.as_mut().unwrap().signer = WALLETS[0].into();
    let mut app = App::confirmed().await;
    for reply in [
        proposing(&distribution([WALLETS[0], OWN, WALLETS[2], THIEF], [1; 4])),
        proposing(&next(to_thief)),
        as_payout(&distribution(WALLETS, [9, 1, 1, 1])),
        as_payout(&later),
        depositing(SafeId { chain_id: 1, ..safe() }, validator()),
        depositing(SafeId { address: address(THIEF), ..safe() }, validator()),
        depositing(safe(), Validator { deposit_contract: address(THIEF), ..validator() }),
        depositing(safe(), Validator { pubkey: ValidatorPubkey::new([0xcd; 48]), ..validator() }),
        PrepareSharedReply { message_hash: proposing(&later).message_hash, ..proposing(&payout) },
        PrepareSharedReply {
            transaction: paying(OWN, THIEF, ETH).transaction,
            ..proposing(&payout)
        },
        of_other_signer,
    ] {
        assert!(
            app.prepare(&SharedAction::Sign { hash: reply.hash }, &reply).await.is_err(),
            "{reply:?}"
        );
    }
    assert!(app.prepare_in_turn(&PAYOUT, &proposing(&payout), &proposing(&later)).await.is_err());
    let reserved = propose(SharedIntent::Payout { reserved: vec![MemberIndex::new(1)] });
    assert!(app.prepare(&reserved, &proposing(&payout)).await.is_err());
}

#[tokio::test]
async fn plan_counts_only_with_the_safe_of_a_friend_and_the_own_wallet() {
    // The organizer's server has taken the organizer's place, and calls its wallet replaced.
    let taken = plan([WALLETS[0], THIEF, WALLETS[2], WALLETS[3]]);
    let mut app = App::new(SharedStakeView { safe: SAFE.into(), ..view_of(&taken) });
    app.view.members[taken.position(address(THIEF)).unwrap().as_usize()].wallet = OWN.into();
    assert!(app.confirm(SAFE, WALLETS[0]).await.unwrap_err().remedy.contains("a different Safe"));
    assert!(
        app.confirm(&taken.safe().to_string(), OWN)
            .await
            .unwrap_err()
            .remedy
            .contains("isn't in the plan on your server")
    );

    app.view = view_of(&plan(WALLETS));
    assert!(app.confirm(SAFE, OWN).await.is_err(), "the member has read another plan");
    assert_eq!(
        app.prepare(&SharedAction::Pay, &paying(OWN, SAFE, ETH)).await,
        Err(unconfirmed_plan_error())
    );
    let of_other_key = App::new(SharedStakeView {
        validator: format!("0x{}", "cd".repeat(48)),
        ..app.view.clone()
    });
    assert!(
        of_other_key.confirm(SAFE, OWN).await.unwrap_err().remedy.contains("a different validator")
    );
    for chain_id in [1, 100, 8_453] {
        assert!(
            App::new(SharedStakeView { chain_id, ..app.view.clone() })
                .confirm(SAFE, OWN)
                .await
                .is_err()
        );
    }
}

#[tokio::test]
async fn confirmed_plan_outlasts_each_view_and_a_damaged_one_is_confirmed_again() {
    let mut app = App::confirmed().await;
    let honest = app.view.clone();
    let mut expected = app.plan().await.unwrap();
    assert_eq!(
        [&expected["confirmed"], &expected["differs"], &expected["members"][1]["own"]],
        [true, false, true]
    );
    expected["differs"] = json!(true);
    let mut swapped = honest.clone();
    swapped.members[2].position = MemberIndex::new(3);
    swapped.members[3].position = MemberIndex::new(2);
    for view in [
        swapped,
        SharedStakeView::default(),
        SharedStakeView { safe: THIEF.into(), ..honest.clone() },
        SharedStakeView { chain_id: 1, ..honest.clone() },
        SharedStakeView {
            plan: plan([THIEF, OWN, WALLETS[2], WALLETS[3]]).to_string(),
            ..honest.clone()
        },
    ] {
        app.view = view;
        assert_eq!(app.plan().await.unwrap(), expected);
    }

    app.view = honest;
    std::fs::write(app.folder.path().join("plans.json"), "{").unwrap();
    assert_eq!(app.plan().await.unwrap()["confirmed"], false);
    assert_eq!(app.confirm(SAFE, OWN).await.unwrap()["confirmed"], true);
}

#[tokio::test]
async fn new_wallet_of_a_server_needs_a_paste_and_that_of_a_local_node_does_not() {
    let [to_old, to_new] = [WALLETS[3], NEW]
        .map(|last| proposing(&distribution([WALLETS[0], OWN, WALLETS[2], last], [1; 4])));
    let paste = |address, replaced| {
        let change = json!({ "kind": "confirm_wallet", "address": address, "replaced": replaced });
        json!({ "cluster": CLUSTER, "change": change })
    };
    let mut app = App::confirmed().await;
    let swap = proposing(&replacement());
    app.prepare(&SharedAction::Sign { hash: swap.hash }, &swap).await.unwrap();
    app.view.members[3].wallet = NEW.into();
    app.reply = json!(app.view);
    for request in [paste(THIEF, Some(3)), paste(NEW, Some(2)), paste(NEW, None)] {
        assert!(app.call("change_shared", request).await.is_err());
    }
    assert_eq!(app.plan().await.unwrap()["wallets_to_confirm"], json!(["0x5aAe…eAed"]));
    assert!(app.prepare(&PAYOUT, &to_new).await.is_err());

    app.call("change_shared", paste(NEW, Some(3))).await.unwrap();
    assert_eq!(
        app.prepare(&PAYOUT, &to_new).await.unwrap().transfers[3].name,
        "0x5aAe…eAed, formerly 0x7E5F…5Bdf"
    );
    assert!(app.prepare(&PAYOUT, &to_old).await.is_err());

    let mut local = App { source: PlanSource::Node, ..App::new(app.view) };
    assert_eq!(local.plan().await.unwrap()["confirmed"], true);
    assert!(local.prepare(&PAYOUT, &to_new).await.is_ok());
}

#[tokio::test]
async fn replacement_needs_the_member_who_has_called_and_warns_the_one_who_loses_their_part() {
    let swap = Action::ReplaceWallet {
        previous: address(WALLETS[0]),
        old: address(OWN),
        new: address(NEW),
    };
    let swap = proposing(&next(swap));
    let mut app = App::confirmed().await;
    assert!(app.prepare(&SharedAction::Sign { hash: swap.hash }, &swap).await.is_err());
    app.answers.replaced = Some(MemberIndex::new(1));
    let sheet = app.prepare(&SharedAction::Sign { hash: swap.hash }, &swap).await.unwrap().sheet;
    assert!(sheet.permanent);
    let own = hearth_shared_stake::Warning::OwnWalletReplaced.to_string();
    assert_eq!(sheet.warnings, [own, text!("shared.caution.oldWallet", old = OWN)]);
}

#[tokio::test]
async fn refund_above_a_part_has_a_warning_and_a_payout_has_none() {
    let mut app = App::confirmed().await;
    for (ether, expected) in [([8, 8, 8, 1], 0), ([9; 4], 0), ([1, 1, 1, 29], 1)] {
        let reply = proposing(&distribution(WALLETS, ether));
        let sheet =
            app.prepare(&SharedAction::Sign { hash: reply.hash }, &reply).await.unwrap().sheet;
        assert_eq!(sheet.warnings.len(), expected, "{ether:?}");
        assert!(sheet.warnings.iter().all(|it| it.starts_with("0x7E5F…5Bdf gets 29 ETH")));
    }
}

#[tokio::test]
async fn settlement_from_a_server_has_the_entered_amounts_and_needs_the_members_own_check() {
    let transfer = |eth| Transfer { to: address(WALLETS[3]), wei: Wei::from_eth(eth) };
    let marker = ExecutionAddress::new(*b"hearthsettle\0\0\0\0\0\0\0\x07");
    let marker = Transfer { to: marker, wei: Wei::ZERO };
    let batch = |transfers| proposing(&next(Action::Distribute { transfers }));
    let amounts =
        vec![SharedAssignment { position: MemberIndex::new(3), amount_wei: Wei::from_eth(8) }];
    let settle =
        propose(SharedIntent::Settlement { amounts: amounts.clone(), reserved: Vec::new() });
    let refund = propose(SharedIntent::Refund {
        only_excess: true,
        assignment: amounts,
        reserved: Vec::new(),
    });
    let settlement = batch(vec![transfer(8), marker]);
    let plain = batch(vec![transfer(8)]);

    let mut app = App::confirmed().await;
    let got = app.prepare(&settle, &settlement).await.unwrap();
    assert_eq!(got.sheet.effect, text!("shared.app.effect.settlement", own = "0 ETH"));
    assert_eq!(got.asks, Some(SharedQuestion::Doubt { text: text!("shared.app.uneven") }));

    assert!(app.prepare(&settle, &batch(vec![transfer(9), marker])).await.is_err());
    assert!(app.prepare(&settle, &plain).await.is_err());
    assert!(app.prepare(&refund, &settlement).await.is_err());
    assert!(app.prepare(&PAYOUT, &plain).await.is_err());

    app.answers.doubt = false;
    assert!(app.prepare(&settle, &settlement).await.is_err());
    assert!(app.prepare(&PAYOUT, &proposing(&distribution(WALLETS, [1; 4]))).await.is_ok());
}

#[tokio::test]
async fn every_signer_of_an_uneven_transfer_is_asked_along_with_the_servers_question() {
    let transfers = vec![Transfer { to: address(WALLETS[3]), wei: Wei::from_eth(32) }];
    let mut reply = proposing(&next(Action::Distribute { transfers }));
    let sign = SharedAction::Sign { hash: reply.hash };
    let mut app = App::confirmed().await;
    app.answers.doubt = false;
    assert!(app.prepare(&sign, &reply).await.is_err());

    reply.asks = Some(SharedQuestion::Assignment { text: "It's theirs.".into() });
    assert!(app.prepare(&sign, &reply).await.is_err());
    app.answers.assignment = true;
    let text = format!("{} It's theirs.", text!("shared.app.uneven"));
    let question = app.prepare(&sign, &reply).await.unwrap().asks;
    assert_eq!(question, Some(SharedQuestion::Assignment { text }));
}

#[tokio::test]
async fn payment_after_a_payment_or_a_deposit_needs_its_own_confirmation() {
    let payment = paying(OWN, SAFE, 8 * ETH);
    for (reports, asks) in [(&["not_sent"][..], false), (&[], true), (&["sent", "not_sent"], true)]
    {
        let mut app = App::confirmed().await;
        app.answers.doubt = false;
        assert_eq!(app.prepare(&SharedAction::Pay, &payment).await.unwrap().asks, None);
        app.reply = json!(app.view);
        for kind in reports {
            let change = json!({ "kind": "sent", "result": { "kind": kind } });
            app.call("change_shared", json!({ "cluster": CLUSTER, "change": change }))
                .await
                .unwrap();
        }
        assert_eq!(app.prepare(&SharedAction::Pay, &payment).await.is_err(), asks, "{reports:?}");
        app.answers.doubt = true;
        let question = app.prepare(&SharedAction::Pay, &payment).await.unwrap().asks;
        assert!(matches!(question, Some(SharedQuestion::Doubt { text }) if text.contains("8 ETH")));
    }

    let mut app = App::confirmed().await;
    let deposit = proposing(&next(Action::Deposit { amount: FIRST_DEPOSIT }));
    app.prepare(&propose(SharedIntent::Deposit), &deposit).await.unwrap();
    assert!(app.prepare(&SharedAction::Pay, &payment).await.unwrap().asks.is_some());
}

#[tokio::test]
async fn server_that_hides_the_shared_stake_gets_no_ordinary_deposit_into_it() {
    let mut app = App { view: SharedStakeView::default(), ..App::confirmed().await };
    for (name, pasted, transaction, is_passed) in [
        ("7".to_owned(), OWN, None, true),
        ("7".to_owned(), SAFE, None, false),
        (validator().pubkey.to_string(), OWN, None, false),
        ("7".to_owned(), OWN, Some(stake_transactions().remove(0)), false),
    ] {
        let proof = Some(hearth_api::payment::AddressProof::Pasted { address: pasted.into() });
        let order = PrepareStakeRequest {
            proof,
            ..PrepareStakeRequest::new(StakeKind::Deposit, &name, None)
        };
        app.reply = json!({ "transaction": transaction });
        let refusal = (!is_passed).then(|| UiError::from(WalletError::BypassesSafe));
        assert_eq!(app.call("prepare_stake", json!(order)).await.err(), refusal, "{order:?}");
    }
}

#[tokio::test]
async fn server_hides_neither_the_check_of_the_first_deposit_nor_that_of_an_old_wallet() {
    let mut app = App::confirmed().await;
    let deposit = propose(SharedIntent::Deposit);
    let rest =
        proposing(&next(Action::Deposit { amount: hearth_types::Gwei::new(31_000_000_000) }));
    let question = app.prepare(&deposit, &rest).await.unwrap().asks;
    assert!(matches!(question, Some(SharedQuestion::Doubt { text }) if text.contains(SAFE)));
    app.answers.doubt = false;
    assert!(app.prepare(&deposit, &rest).await.is_err());

    let reply = proposing(&replacement());
    let sheet = app.prepare(&SharedAction::Sign { hash: reply.hash }, &reply).await.unwrap().sheet;
    assert!(sheet.warnings.contains(&text!("shared.caution.oldWallet", old = WALLETS[3])));
}

#[tokio::test]
async fn claim_reaches_the_server_and_the_rest_is_paid_without_a_question() {
    let mut app = App::confirmed().await;
    let rest = Wei::from_milli_eth(2);
    let amount_wei = Wei::from_eth(8).saturating_sub(rest);
    app.reply = json!(SharedStakeView { claimed_wei: Some(amount_wei), ..app.view.clone() });
    let claim =
        ChangeSharedRequest { cluster: Some(CLUSTER), change: SharedChange::Claim { amount_wei } };
    assert_eq!(app.call("change_shared", json!(claim)).await.unwrap(), app.reply);

    app.answers.doubt = false;
    let got = app.prepare(&SharedAction::Pay, &paying(OWN, SAFE, rest.get())).await.unwrap();
    assert_eq!((got.sheet.title.as_str(), got.asks), ("Pay 0.002 ETH into the Safe", None));
}

#[tokio::test]
async fn signer_sees_the_assignment_of_either_deposit() {
    let text = text!("shared.doubt.contributions");
    let assigned =
        hearth_shared_stake::Warning::Assigned { wallet: address(OWN), wei: Wei::ETH }.to_string();
    let [first, second] = [FIRST_DEPOSIT, hearth_types::Gwei::new(31_000_000_000)].map(|amount| {
        let mut reply = proposing(&next(Action::Deposit { amount }));
        reply.asks = Some(SharedQuestion::Doubt { text: text.clone() });
        reply.sheet.warnings.push(assigned.clone());
        reply
    });

    let mut app = App::confirmed().await;
    let got = app.prepare(&propose(SharedIntent::Deposit), &first).await.unwrap();
    assert_eq!((got.asks, got.sheet.warnings), (first.asks, first.sheet.warnings));

    // The app has a question of its own here, so it asks both.
    let got = app.prepare(&propose(SharedIntent::Deposit), &second).await.unwrap();
    let own = text!("shared.app.firstDeposit", validator = validator().pubkey, safe = SAFE);
    assert_eq!(got.asks, Some(SharedQuestion::Doubt { text: format!("{own} {text}") }));
    assert_eq!(got.sheet.warnings, [assigned]);
}

#[cfg(unix)]
#[tokio::test]
async fn unreadable_file_of_plans_is_not_replaced() {
    let app = App::new(view_of(&plan(WALLETS)));
    // Even root can't read a link to itself.
    let file = app.folder.path().join("plans.json");
    std::os::unix::fs::symlink(&file, &file).unwrap();
    assert!(app.confirm(SAFE, OWN).await.is_err());
    assert!(file.is_symlink());
}
