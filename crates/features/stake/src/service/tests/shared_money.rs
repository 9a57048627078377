//! What a member reads about money that arrives from an exchange, is refunded, or is stolen.

use hearth_api::alerts::Severity;
use hearth_api::shared_stake::SharedAction::{Pay, Propose};
use hearth_api::shared_stake::*;
use hearth_shared_stake::{Action, Proposal, Refusal as Rule, RequiredCheck, Transfer, Warning};
use hearth_types::{ContractCall, Wei};
use serde_json::json;

use super::faulty_client::replying;
use super::members::{Members, spare_wallet, transfer};
use super::*;

#[tokio::test]
async fn exchange_payment_is_claimed_and_the_signers_of_the_deposit_confirm_it() {
    let mut all = Members::new(false).await;
    all.open_payments().await;
    let arrived = Wei::from_milli_eth(7_998);
    transfer(&all.chain, spare_wallet().parse().unwrap(), all.cluster.plan.safe(), arrived);
    all.finalize();

    for (node, amount_wei) in
        all.nodes.iter_mut().rev().zip([arrived, Wei::ZERO, Wei::ZERO, Wei::ZERO])
    {
        assert_eq!(node.view().await.headline, text!("shared.summary.claim", amount = "7.998 ETH"));
        let too_high = node.change(SharedChange::Claim { amount_wei: Wei::from_eth(8) }).await;
        assert_eq!(too_high, Err(text!("shared.node.claimTooHigh", amount = "7.998 ETH")));
        node.change(SharedChange::Claim { amount_wei }).await.unwrap();
        node.restart();

        let rest = Wei::from_eth(8).saturating_sub(amount_wei);
        assert_eq!(
            node.view().await.headline,
            text!("shared.summary.payRest", amount = rest.format_eth())
        );
        let paid = node.act(Pay).await;
        assert_eq!((paid.asks, paid.transaction.unwrap().value_wei), (None, rest));
    }
    all.finalize();
    // Its node tells the others that nothing is owed anymore.
    let payer = all.nodes[3].view().await.own().unwrap().wallet.clone();

    let signer = &all.nodes[0];
    let deposit = signer.explain(Propose { proposal: SharedIntent::Deposit }).await.unwrap();
    let explanation = PrepareSharedRequest { seen: None, ..deposit.clone() };
    let first = signer.prepare(explanation.clone()).await.unwrap();
    let assigned = Warning::Assigned { wallet: all.nodes[3].wallet, wei: arrived };
    assert!(first.sheet.warnings.contains(&assigned.to_string()));
    let credited = text!("shared.question.credited", name = payer, amount = "7.998 ETH");
    let text = format!("{credited} {}", text!("shared.doubt.contributions"));
    assert_eq!(first.asks, Some(SharedQuestion::Doubt { text }));
    assert_eq!(signer.prepare(deposit).await, Err(Rule::AssignmentUnconfirmed.to_string()));

    // The first deposit settles it.
    all.execute(SharedIntent::Deposit).await;
    assert_eq!(signer.prepare(explanation).await.unwrap().asks, None);
    let view = all.nodes[3].view().await;
    assert_eq!(
        (view.own().unwrap().paid_wei, view.unknown_origin_wei),
        (Some(Wei::from_eth(8)), None)
    );
}

#[tokio::test]
async fn members_wait_for_the_one_who_has_not_paid_and_are_asked_about_money_that_a_refund_leaves()
{
    let all = Members::new(false).await;
    all.open_payments().await;
    for node in &all.nodes[..3] {
        node.act(Pay).await;
    }
    let wei = Wei::from_eth(8);
    transfer(&all.chain, spare_wallet().parse().unwrap(), all.cluster.plan.safe(), wei);
    all.finalize();
    all.nodes[3].change(SharedChange::Claim { amount_wei: Wei::ZERO }).await.unwrap();

    let node = &all.nodes[0];
    let view = node.view().await;
    let names = crate::deposit::abbreviate_address(&view.members[3].wallet);
    assert_eq!(view.headline, text!("shared.summary.payments", names));
    assert!(!view.allows(SharedKind::Deposit));

    let proposal =
        SharedIntent::Refund { only_excess: false, assignment: Vec::new(), reserved: Vec::new() };
    let mut refund = node.explain(Propose { proposal }).await.unwrap();
    let first = node.prepare(PrepareSharedRequest { seen: None, ..refund.clone() }).await.unwrap();
    let text = RequiredCheck::LeftOut.to_string();
    assert_eq!(first.asks, Some(SharedQuestion::Doubt { text }));
    assert_eq!(node.prepare(refund.clone()).await, Err(Rule::RequiredCheckUnconfirmed.to_string()));

    refund.confirmations.doubt = true;
    assert!(node.prepare(refund).await.unwrap().message.is_some());
}

#[tokio::test]
async fn nobody_is_told_to_pay_after_everyone_was_refunded() {
    let all = Members::new(false).await;
    all.open_payments().await;
    all.nodes[0].act(Pay).await;
    all.nodes[1].act(Pay).await;
    all.finalize();

    all.execute(SharedIntent::Refund {
        only_excess: false,
        assignment: Vec::new(),
        reserved: Vec::new(),
    })
    .await;
    for node in &all.nodes {
        let view = node.view().await;
        assert_eq!((view.headline, view.shortfall), (text!("shared.summary.refunded"), None));
    }
}

#[tokio::test]
async fn theft_stays_in_the_headline_and_is_critical_until_it_is_acknowledged() {
    let mut all = Members::exited().await;
    let due = Wei::new(all.chain.balance_of(all.cluster.plan.safe()) / 4);
    let ContractCall { to, data, .. } = steal_everything(&all);

    // The simulated client's blocks have no transactions.
    let block = json!({ "result": { "transactions": [{ "to": to, "input": format!("0x{}", hex::encode(data)) }] } });
    let client =
        replying(&all.server.execution_url(), block, |request| request["params"][1] == true).await;

    let victim = &mut all.nodes[3];
    for alert in [Some(Severity::Critical), None] {
        for client in [Some(client.clone()), None, Some(all.server.execution_url())] {
            let is_readable = client.is_some();
            victim.service.host.execution_client = client;
            victim.restart();

            let view = victim.view().await;
            let shortfall = view.shortfall.unwrap();
            assert!(shortfall.missing_wei.get().abs_diff(due.get()) <= 1, "{shortfall:?}");
            assert_eq!((shortfall.alert, shortfall.unverified_wei), (alert, Wei::ZERO));
            if is_readable || alert.is_some() {
                assert_eq!(view.headline, text!("shared.summary.missing"));
            }
        }
        victim.change(SharedChange::Acknowledge).await.unwrap();
    }
}

#[tokio::test]
async fn unreadable_theft_is_unverified_and_never_called_a_payout() {
    let mut all = Members::exited().await;
    steal_everything(&all);

    // One of these nodes has never seen the stake in the Safe.
    all.nodes[2].restore();
    for node in &all.nodes[2..] {
        let view = node.view().await;
        let shortfall = view.shortfall.unwrap();
        assert!(shortfall.unverified_wei > Wei::from_eth(31), "{shortfall:?}");
        assert_eq!((shortfall.alert, shortfall.missing_wei), (Some(Severity::Warning), Wei::ZERO));
        assert_eq!(view.headline, text!("shared.summary.unverified"));

        let acknowledged = node.change(SharedChange::Acknowledge).await.unwrap();
        assert_eq!(
            (acknowledged.headline, acknowledged.shortfall.unwrap().alert),
            (view.headline, None)
        );
    }
}

#[tokio::test]
async fn node_that_waits_for_a_beacon_node_notices_a_theft() {
    let mut all = Members::exited().await;
    steal_everything(&all);

    let node = &mut all.nodes[3];
    node.service.host.beacons = None;
    node.service.host.shows_shortfall = Notify::new();
    node.restart();
    tokio::select! {
        () = Box::pin(node.service.watch_shared_in_standby(node.id)) => unreachable!("the watch never ends"),
        () = node.service.host.shows_shortfall.notified() => {}
    }
}

#[tokio::test]
async fn summary_names_an_overpayment_until_it_is_refunded() {
    let all = Members::deposited().await;
    transfer(&all.chain, all.nodes[1].wallet, all.cluster.plan.safe(), Wei::from_eth(2));
    all.finalize();
    assert_eq!(
        all.nodes[0].view().await.headline,
        text!("shared.summary.overpaid", amount = "2 ETH")
    );

    all.execute(SharedIntent::Refund {
        only_excess: true,
        assignment: Vec::new(),
        reserved: Vec::new(),
    })
    .await;
    assert_eq!(all.nodes[0].view().await.headline, text!("shared.summary.staking"));
}

fn steal_everything(all: &Members) -> ContractCall {
    let wei = Wei::new(all.chain.balance_of(all.cluster.plan.safe()));
    let transfers = vec![Transfer { to: all.nodes[0].wallet, wei }];
    all.execute_elsewhere(&Proposal { nonce: 3, action: Action::Distribute { transfers } })
}
