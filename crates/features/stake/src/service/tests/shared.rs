//! A shared stake through the commands of its members.

use std::fs;

use hearth_api::commands::StakeCommands;
use hearth_api::payment::{AddressProof, CheckDepositRequest, DepositVerdict};
use hearth_api::shared_stake::SharedAction::{Create, Execute, Pay, Propose, Sign, Trial};
use hearth_api::shared_stake::*;
use hearth_api::stake::StakeRequest;
use hearth_files::state::{SHARED_PLAN, SHARED_STATE};
use hearth_shared_stake::{Refusal as Rule, SafeChange, event_topics};
use hearth_types::typed::checksum_address;
use hearth_types::{MemberIndex, Wei};
use serde_json::{Value, json};

use super::faulty_client::{refusing, replying};
use super::members::{Members, spare_wallet};
use super::shared_payouts::equal_settlement;
use super::*;
use crate::refusal::Refusal;

const ETH: u128 = Wei::ETH.get();
const PAYOUT: SharedIntent = SharedIntent::Payout { reserved: Vec::new() };

fn obstacle(view: &SharedStakeView) -> Option<SharedObstacleKind> {
    view.obstacle.as_ref().map(|it| it.kind)
}

fn block_number(tag: &Value) -> Option<u64> {
    u64::from_str_radix(tag.as_str()?.strip_prefix("0x")?, 16).ok()
}

#[tokio::test]
async fn members_pay_once_and_deposit_by_the_verdict_across_restarts() {
    let mut all = Members::new(false).await;
    assert_eq!(all.nodes[0].explain(Pay).await, Err(Rule::NotCreated.to_string()));
    all.open_payments().await;

    let node = &mut all.nodes[0];
    let pay = node.explain(Pay).await.unwrap();
    let (one, other) = tokio::join!(node.prepare(pay.clone()), node.prepare(pay));
    assert_eq!(one.ok().xor(other.ok()).unwrap().transaction.unwrap().value_wei, Wei::from_eth(8));
    node.restart();
    assert_eq!(node.explain(Pay).await, Err(Rule::PaymentPending.to_string()));
    let not_sent = SharedChange::Sent { result: WalletResult::NotSent };
    node.change(not_sent.clone()).await.unwrap();
    for node in &all.nodes {
        node.act(Pay).await;
    }
    all.advance(2);
    assert_eq!(all.nodes[0].change(not_sent).await, Err(Refusal::AlreadyOnChain.to_string()));
    all.finalize();

    // A competing proposal, whose node restarts while the wallet signs.
    let node = &mut all.nodes[3];
    let cancel = node.explain(Propose { proposal: SharedIntent::Cancel }).await.unwrap();
    let cancel = node.prepare(cancel).await.unwrap();
    node.service.host.copies = Some(Err(Objection::Refuse("copied".into())));
    node.restart();
    node.use_wallet(&cancel).await;
    let hash = all.agree(SharedIntent::Deposit).await;
    for action in [Sign { hash }, Execute { hash }] {
        assert_eq!(all.nodes[3].explain(action).await, Err("copied".into()));
    }
    assert_eq!(all.nodes[0].view().await.proposals.len(), 2);
    all.nodes[0].act(Execute { hash }).await;
    all.finalize();
    for node in &mut all.nodes {
        node.restart();
        assert_eq!(node.view().await.proposals, []);
    }

    assert_eq!(
        all.nodes[0].explain(Propose { proposal: PAYOUT }).await,
        Err(Rule::StakeIncomplete.to_string())
    );
    all.execute(SharedIntent::Deposit).await;
    let view = all.nodes[3].view().await;
    assert_eq!((view.step, view.balance_wei), (SharedStep::Staking, Some(Wei::ZERO)));
    assert_eq!(view.own().unwrap().staked_wei, Some(Wei::from_eth(8)));
}

#[tokio::test]
async fn restored_nodes_without_peers_exit_and_pay_out_by_text() {
    let mut all = Members::new(true).await;
    let safe = all.cluster.plan.safe();
    all.chain.fund(safe, ETH);
    all.advance(2);
    let mut payout = all.nodes[0].explain(Propose { proposal: PAYOUT }).await.unwrap();
    // The Safe has not sent this stake.
    assert_eq!(
        all.nodes[0].prepare(payout.clone()).await,
        Err(Rule::RequiredCheckUnconfirmed.to_string())
    );
    payout.confirmations.doubt = true;
    all.chain.fund(safe, ETH);
    all.advance(2);
    let shown = payout.seen;
    assert_eq!(
        Some(all.nodes[0].prepare(payout).await.unwrap().hash),
        shown,
        "later rewards change nothing"
    );
    all.execute(PAYOUT).await;

    // One member has also left the operators.
    all.nodes[1].service.host.left = vec![all.nodes[1].folder.clone()];
    for node in &mut all.nodes {
        node.restore();
        let view = node.view().await;
        assert_eq!((view.step, view.unknown_transaction), (SharedStep::Staking, None));
    }
    all.execute(SharedIntent::ForceExit).await;
    all.advance(20);
    assert!(all.nodes[0].view().await.exit_agreed);
    let uninformed = all.nodes[3].view().await;
    assert_eq!(
        (uninformed.exit_agreed, uninformed.unknown_transaction.map(|it| it.nonce)),
        (false, Some(1))
    );

    let (before, stake) = (all.balances(), all.chain.balance_of(safe));
    assert!(stake > 31 * ETH);
    assert!(!all.nodes[0].view().await.allows(SharedKind::Payout));
    all.execute(equal_settlement(stake / 4)).await;
    assert_eq!(all.gains_since(&before), [stake / 4; 4]);
}

#[tokio::test]
async fn part_of_a_rejecting_wallet_reaches_its_successor_and_a_module_leaves_the_way_out_open() {
    let mut all = Members::new(true).await;
    let safe = all.cluster.plan.safe();
    all.chain.fund(safe, 4 * ETH);
    all.advance(2);
    let hash = all.agree(PAYOUT).await;
    all.chain.reject_ether(all.nodes[3].wallet, true);
    all.advance(2);
    assert!(all.nodes[0].explain(Execute { hash }).await.unwrap_err().contains("rejects ETH"));
    let (before, part) = (all.balances(), all.chain.balance_of(safe) / 4);
    all.execute(PAYOUT).await;
    assert_eq!(all.gains_since(&before), [part, part, part, 0]);

    all.nodes[3].act(Trial { wallet: Some(spare_wallet()) }).await;
    all.nodes[3].act(Create { reserve: Some(MemberIndex::new(3)) }).await;
    let theft =
        SharedIntent::ReplaceWallet { position: MemberIndex::new(2), wallet: spare_wallet() };
    let PrepareSharedReply { hash, sheet, .. } =
        all.nodes[3].act(Propose { proposal: theft }).await;
    assert!(sheet.warnings.contains(&text!(
        "shared.caution.oldWallet",
        old = checksum_address(&all.nodes[2].wallet)
    )));
    let mut sign = all.nodes[0].explain(Sign { hash }).await.unwrap();
    (sign.confirmations.wallet, sign.confirmations.replaced) =
        (Some(spare_wallet()), Some(MemberIndex::new(3)));
    assert_eq!(all.nodes[0].prepare(sign).await, Err(Rule::OtherMemberReplaced.to_string()));
    all.execute(SharedIntent::ReplaceWallet {
        position: MemberIndex::new(3),
        wallet: spare_wallet(),
    })
    .await;
    let confirm = |position| SharedChange::ConfirmWallet {
        address: spare_wallet(),
        replaced: Some(MemberIndex::new(position)),
    };
    assert_eq!(all.nodes[0].change(confirm(2)).await, Err(Rule::OtherMemberReplaced.to_string()));
    for node in &all.nodes {
        assert_eq!(obstacle(&node.view().await), Some(SharedObstacleKind::NewWallet));
        node.change(confirm(3)).await.unwrap();
    }
    all.nodes[3].wallet = spare_wallet().parse().unwrap();
    let before = all.balances();
    all.execute(SharedIntent::Release { position: MemberIndex::new(3) }).await;
    assert_eq!(all.gains_since(&before), [0, 0, 0, part]);

    all.chain.enable_module(safe, ExecutionAddress::new([9; 20]));
    all.chain.fund(safe, ETH);
    all.advance(2);
    let node = &mut all.nodes[3];
    assert_eq!(node.explain(Pay).await, Err(Rule::Changed(SafeChange::Module.into()).to_string()));
    node.explain(Propose { proposal: equal_settlement(ETH / 4) }).await.unwrap();
    assert!(node.view().await.allows(SharedKind::ForceExit));
    node.service.host.execution_client = None;
    assert_eq!(obstacle(&node.view().await), Some(SharedObstacleKind::Changed));
}

#[tokio::test]
async fn contribution_and_first_deposit_have_izar_in_their_details() {
    let has_izar = |sentences: &[String]| sentences.concat().contains("EIP-8530");
    let warns = |reply: &PrepareSharedReply| {
        has_izar(&reply.sheet.background) && !has_izar(&reply.sheet.warnings)
    };
    let all = Members::new(false).await;
    all.open_payments().await;
    for node in &all.nodes {
        assert!(warns(&node.act(Pay).await));
    }
    all.finalize();

    assert!(warns(&all.nodes[0].act(Propose { proposal: SharedIntent::Deposit }).await));
}

#[tokio::test]
async fn pruned_payment_is_of_unknown_origin_and_its_refund_needs_a_confirmation() {
    let mut all = Members::new(false).await;
    all.open_payments().await;
    all.nodes[0].act(Pay).await;
    all.finalize();
    let kept = all.chain.lock().head().next();
    all.nodes[1].act(Pay).await;
    all.finalize();

    // A passing fault must not store the payment as one of unknown origin.
    let node = &mut all.nodes[0];
    let honest = node.service.host.execution_client.clone().unwrap();
    let is_old = move |it: &Value| {
        block_number(&it["params"][0]["fromBlock"]).is_some_and(|it| it < kept.get())
    };
    node.service.host.execution_client =
        Some(refusing(&honest, "timeout while reading receipts", is_old).await);
    assert_eq!(obstacle(&node.view().await), Some(SharedObstacleKind::Unreadable));
    node.service.host.execution_client = Some(honest);
    assert_eq!(node.view().await.members[0].paid_wei, Some(Wei::from_eth(8)));

    all.chain.prune_logs(kept.get());
    all.nodes[0].restore();

    let view = all.nodes[0].view().await;
    let amount_wei = Wei::from_eth(8);
    let paid = Vec::from_iter(view.members.iter().map(|member| member.paid_wei.as_ref()));
    assert_eq!(paid, [None, Some(&amount_wei), None, None]);
    assert_eq!(view.unknown_origin_wei.as_ref(), Some(&amount_wei));

    let assignment = vec![SharedAssignment { position: MemberIndex::new(0), amount_wei }];
    let refund = SharedIntent::Refund { only_excess: false, assignment, reserved: Vec::new() };
    let unconfirmed = all.nodes[0].explain(Propose { proposal: refund.clone() }).await.unwrap();
    assert_eq!(
        all.nodes[0].prepare(unconfirmed).await,
        Err(Rule::AssignmentUnconfirmed.to_string())
    );
    let before = all.balances();
    all.execute(refund).await;
    assert_eq!(all.gains_since(&before), [8 * ETH, 8 * ETH, 0, 0]);
}

#[tokio::test]
async fn no_damaged_or_lost_file_opens_another_way_to_pay() {
    use SharedObstacleKind::{NoPlan, Unreadable};
    let mut all = Members::new(false).await;
    all.open_payments().await;
    let (node, validator) = (&mut all.nodes[0], all.cluster.validator.to_string());
    let [plan, state] = [SHARED_PLAN, SHARED_STATE].map(|name| node.folder.path.join(name));

    let pay = node.explain(Pay).await.unwrap();
    fs::remove_file(&state).and_then(|()| fs::create_dir(&state)).unwrap();
    assert!(node.prepare(pay).await.unwrap_err().contains("can't record the payment"));
    fs::remove_dir(&state).unwrap();
    assert!(node.view().await.allows(SharedKind::Pay));

    // Each fault adds to the earlier ones. The state's copy mends the first.
    for (file, is_lost, expected) in [
        (&plan, true, None),
        (&state, false, Some(Unreadable)),
        (&plan, true, Some(NoPlan)),
        (&plan, false, Some(NoPlan)),
        (&state, true, Some(NoPlan)),
    ] {
        if is_lost { fs::remove_file(file) } else { fs::write(file, "{") }.unwrap();
        node.restart();
        let reason = node.service.withholds_files(node.id).unwrap();
        let mut direct = PrepareStakeRequest::new(StakeKind::Deposit, &validator, None);
        direct.proof = Some(AddressProof::Waived);
        assert_eq!(node.service.prepare_stake(direct).await.unwrap_err().remedy, reason);
        let check =
            CheckDepositRequest { cluster: Some(node.id), keyshares: None, overrides: Vec::new() };
        assert_eq!(
            Box::pin(node.service.check_deposit(check)).await,
            Ok(DepositVerdict::Refuse { reason, overridable: None })
        );
        assert_eq!(obstacle(&node.view().await), expected);
        assert_eq!(node.explain(Pay).await.is_ok(), expected.is_none());
    }

    let (text, wallet) = (all.cluster.plan.to_string(), Some(checksum_address(&node.wallet)));
    node.change(SharedChange::SetPlan { text: text.clone(), wallet }).await.unwrap();
    assert!(node.view().await.allows(SharedKind::Pay));
    let sheet = node.service.stake(StakeRequest { validator }).await.unwrap().emergency_sheet;
    assert!(
        sheet.contains(&text) && sheet.contains(&checksum_address(&all.cluster.plan.reserves()[3]))
    );
}

#[tokio::test]
async fn shared_validator_takes_no_request_but_the_exit() {
    use StakeKind::{Add, Compound, ForceExit, Move, Withdraw};
    let all = Members::new(true).await;
    let (service, key) = (&all.nodes[0].service, all.cluster.validator.to_string());
    for (kind, validator, target) in [
        (Add, key.as_str(), None),
        (Compound, "0", None),
        (Withdraw, &key, None),
        (Move, &key, Some("7")),
        (Move, "7", Some("0")),
    ] {
        let mut request = PrepareStakeRequest::new(kind, validator, Some(Gwei::new(1_000_000_000)));
        request.target = target.map(str::to_owned);
        let refusal = service.prepare_stake(request).await.unwrap_err().remedy;
        assert_eq!(refusal, Refusal::NotForSharedStake.to_string(), "{kind:?}");
    }
    let offers = service.stake(StakeRequest { validator: key }).await.unwrap().actions;
    assert_eq!(
        Vec::from_iter(offers.iter().filter(|it| it.refusal.is_none()).map(|it| it.kind)),
        [ForceExit]
    );
}

#[tokio::test]
async fn flood_hides_only_its_senders_payment_until_a_better_client_is_read() {
    let mut all = Members::new(false).await;
    all.open_payments().await;
    let paid_in = all.chain.lock().head().next();
    all.nodes[0].act(Pay).await;
    all.nodes[1].act(Pay).await;
    all.finalize();
    let node = &mut all.nodes[0];
    let honest = node.service.host.execution_client.clone().unwrap();
    let [received, own] =
        [event_topics()[0], crate::abi::address_topic(&node.wallet)].map(|topic| topic.to_string());
    let meets_flood = move |request: &Value| {
        let topics = &request["params"][0]["topics"];
        topics[0].to_string().contains(&received)
            && (topics[1].is_null() || topics[1].to_string().contains(&own))
    };
    node.service.host.execution_client =
        Some(refusing(&honest, "more than 10000 results", meets_flood).await);

    let part = Some(Wei::from_eth(8));
    let view = node.change(SharedChange::Sent { result: WalletResult::NotSent }).await.unwrap();
    assert_eq!(
        (obstacle(&view), &view.members[0].paid_wei, &view.members[1].paid_wei),
        (None, &None, &part)
    );
    let again = node.explain(Pay).await.unwrap();
    let first = node.prepare(PrepareSharedRequest { seen: None, ..again.clone() }).await.unwrap();
    assert!(matches!(first.asks, Some(SharedQuestion::Doubt { .. })));
    assert_eq!(node.prepare(again).await, Err(Rule::RequiredCheckUnconfirmed.to_string()));

    node.service.host.execution_client = Some(honest.clone());
    assert_eq!(node.change(SharedChange::Reread).await.unwrap().members[0].paid_wei, part);

    // A failed attempt keeps the payments, which no client has any more.
    let unfinal =
        refusing(&honest, "no such block", |request| request["params"][0] == "finalized").await;
    node.service.host.execution_client = Some(unfinal);
    assert_eq!(node.change(SharedChange::Reread).await, Err(Rule::NoFinalState.to_string()));
    node.service.host.execution_client = Some(honest);
    all.chain.prune_logs(paid_in.get() + 1);
    assert_eq!(node.view().await.members[0].paid_wei, part);
}

#[tokio::test]
async fn client_without_the_final_state_is_named_and_opens_no_payment() {
    let mut all = Members::new(false).await;
    all.open_payments().await;
    let host = &mut all.nodes[0].service.host;
    let honest = host.execution_client.clone().unwrap();
    let client = hearth_beacon::ExecutionClient::new(honest.parse().unwrap()).unwrap();
    let block = format!("{:#x}", client.finalized_block().await.unwrap().unwrap());
    host.execution_client =
        Some(refusing(&honest, "missing trie node", move |it| it["params"][1] == block).await);

    assert_eq!(all.nodes[0].explain(Pay).await, Err(Rule::NoFinalState.to_string()));
    assert_eq!(all.nodes[0].view().await.obstacle.unwrap().reason, Rule::NoFinalState.to_string());
}

#[tokio::test]
async fn null_for_the_final_state_allows_the_exit_and_ends_with_the_next_final_block() {
    let mut all = Members::new(true).await;
    let honest = all.nodes[0].service.host.execution_client.clone().unwrap();
    let client = hearth_beacon::ExecutionClient::new(honest.parse().unwrap()).unwrap();
    let block = client.finalized_block().await.unwrap();
    let is_pruned = move |it: &Value| block_number(&it["params"][1]) == block;
    let pruned = replying(&honest, json!({ "result": null }), is_pruned).await;
    for node in &mut all.nodes {
        node.service.host.execution_client = Some(pruned.clone());
    }
    assert_eq!(all.nodes[0].view().await.obstacle.unwrap().reason, Rule::NoFinalState.to_string());

    all.execute(SharedIntent::ForceExit).await;
    let view = all.nodes[0].view().await;
    assert_eq!((obstacle(&view), view.exit_agreed), (None, true));
}

#[tokio::test]
async fn only_a_failure_of_the_called_code_proposes_a_reserve_or_shows_a_changed_safe() {
    let mut all = Members::new(true).await;
    let wallet = all.nodes[3].wallet;
    all.chain.fund(all.cluster.plan.safe(), 4 * ETH);
    all.chain.reject_ether(wallet, true);
    all.advance(2);
    let node = &mut all.nodes[0];
    let honest = node.service.host.execution_client.clone().unwrap();
    let reason = format!("transfer to {}: error -32000: rate limit", checksum_address(&wallet));
    for (message, reserved, expected) in [
        ("rate limit", vec![], Err(Refusal::SafeReadFailed { reason }.to_string())),
        ("rate limit", vec![MemberIndex::new(3)], Ok(vec![false, false, false, true])),
        ("out of gas", vec![], Ok(vec![false, false, false, true])),
    ] {
        let is_transfer = move |it: &Value| it["params"][0]["to"] == json!(wallet);
        node.service.host.execution_client = Some(refusing(&honest, message, is_transfer).await);
        let action = Propose { proposal: SharedIntent::Payout { reserved } };
        let reply = node.prepare(PrepareSharedRequest::new(Some(node.id), action)).await;
        assert_eq!(
            reply.map(|it| Vec::from_iter(it.transfers.iter().map(|it| it.reserved))),
            expected
        );
    }

    for (message, expected) in [
        ("rate limit", SharedObstacleKind::Unreadable),
        ("out of gas", SharedObstacleKind::Changed),
    ] {
        node.service.host.execution_client =
            Some(refusing(&honest, message, |it| it["method"] == "eth_call").await);
        node.restart();
        assert_eq!(obstacle(&node.view().await), Some(expected));
    }
}

#[tokio::test]
async fn unknown_error_of_a_transfer_is_a_warning_and_allows_the_signature() {
    let mut all = Members::new(true).await;
    let wallet = all.nodes[3].wallet;
    all.chain.fund(all.cluster.plan.safe(), 4 * ETH);
    all.advance(2);
    let hash = all.nodes[0]
        .act(Propose { proposal: SharedIntent::Payout { reserved: vec![] } })
        .await
        .hash;
    let text = all.nodes[0].view().await.proposals.remove(0).text;
    all.chain.reject_ether(wallet, true);
    all.advance(2);

    let node = &mut all.nodes[1];
    node.change(SharedChange::Import { text }).await.unwrap();
    let honest = node.service.host.execution_client.clone().unwrap();
    let is_transfer = move |it: &Value| it["params"][0]["to"] == json!(wallet);
    node.service.host.execution_client =
        Some(refusing(&honest, "execution aborted", is_transfer).await);
    let reason =
        format!("transfer to {}: error -32000: execution aborted", checksum_address(&wallet));
    let warnings = node.act(Sign { hash }).await.sheet.warnings;
    assert_eq!(warnings.last(), Some(&Refusal::SafeReadFailed { reason }.to_string()));
}

#[tokio::test]
async fn clients_without_events_allow_only_the_way_out() {
    let mut all = Members::new(true).await;
    all.chain.fund(all.cluster.plan.safe(), ETH);
    all.execute(SharedIntent::Cancel).await;
    let honest = all.nodes[0].service.host.execution_client.clone().unwrap();
    let faulty =
        refusing(&honest, "no such method", |request| request["method"] == "eth_getLogs").await;
    for node in &mut all.nodes {
        node.service.host.execution_client = Some(faulty.clone());
        node.restore();
    }
    let view = all.nodes[0].view().await;
    let offered =
        Vec::from_iter(view.offers.iter().filter(|it| it.refusal.is_none()).map(|it| it.kind));
    assert_eq!(
        offered,
        [
            SharedKind::Trial,
            SharedKind::Settlement,
            SharedKind::ForceExit,
            SharedKind::ReplaceWallet,
            SharedKind::Cancel
        ]
    );
    assert_eq!(obstacle(&view), Some(SharedObstacleKind::Unreadable));

    all.execute(SharedIntent::ForceExit).await;
    all.advance(20);
    assert!(all.chain.balance_of(all.cluster.plan.safe()) > 31 * ETH);
    assert_eq!(all.nodes[0].view().await.unknown_transaction, None);
}
