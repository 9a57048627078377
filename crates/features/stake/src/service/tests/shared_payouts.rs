//! Payouts of a stake that the Safe itself has deposited, while beacon nodes or log scans fail.

use std::time::Duration;

use hearth_api::shared_stake::*;
use hearth_beacon::Timeouts;
use hearth_shared_stake::Refusal as Rule;
use hearth_sim::http::{Server, SharedChain};
use hearth_types::{MemberIndex, Wei};
use serde_json::Value;

use super::faulty_client::{hanging, refusing, skip_wait};
use super::members::Members;
use super::*;
use crate::shared::safe::SCAN_WAIT;
use crate::shared::validator::BEACON_WAIT;

const PAYOUT: SharedAction =
    SharedAction::Propose { proposal: SharedIntent::Payout { reserved: Vec::new() } };

#[tokio::test]
async fn dead_spare_beacon_node_hides_neither_the_returned_stake_nor_its_payout() {
    let mut all = Members::exited().await;
    let dead = refusing(&all.server.url(), "no beacon node here", |_| true).await;
    let beacons = connect(&[all.server.url(), dead]).await;
    restart_with(&mut all, Some(&beacons));

    assert_eq!(all.nodes[3].view().await.headline, text!("shared.summary.lastPayout"));
    assert_plain_payout(&all).await;
    assert_eq!(all.nodes[3].view().await.headline, text!("shared.summary.done"));
}

#[tokio::test]
async fn payout_needs_no_beacon_node_after_a_restart() {
    let mut all = Members::exited().await;
    restart_with(&mut all, None);

    assert_eq!(all.nodes[3].view().await.headline, text!("shared.summary.lastPayout"));
    assert_plain_payout(&all).await;
    assert_eq!(all.nodes[3].view().await.shortfall, None);
}

#[tokio::test]
async fn payout_stays_open_when_the_validator_is_not_found_by_its_key() {
    let mut all = Members::deposited().await;
    let server = beacon_node_without_validator(&all).await;
    restart_with(&mut all, Some(&connect(&[server.url()]).await));
    receive(&all, 32);

    let view = all.nodes[3].view().await;
    assert!(
        ![SharedKind::Pay, SharedKind::Deposit, SharedKind::Refund]
            .iter()
            .any(|kind| view.allows(*kind))
    );
    assert_eq!(
        (view.step, view.detail),
        (SharedStep::Staking, Some(text!("shared.detail.unseen")))
    );
    assert_plain_payout(&all).await;
}

#[tokio::test]
async fn hanging_deposit_queue_does_not_hold_up_a_payout() {
    let mut all = Members::deposited().await;
    let server = beacon_node_without_validator(&all).await;
    let is_queue =
        |request: &Value| request.as_str().is_some_and(|head| head.contains("pending_deposits"));
    let (url, is_hanging) = hanging(&server.url(), is_queue).await;
    let beacons = connect(&[url]).await;
    all.nodes[0].service.host.beacons = Some(Arc::clone(&beacons));
    receive(&all, 4);

    let node = &all.nodes[0];
    let payout = async {
        // The watch gets there first, and keeps the validator's lock.
        is_hanging.notified().await;
        is_hanging.notify_one();
        tokio::join!(biased; node.explain(PAYOUT), skip_wait(&is_hanging, BEACON_WAIT)).0.unwrap();
    };
    tokio::select! {
        () = Box::pin(node.service.watch_shared(node.id, beacons.spec())) => unreachable!("the watch never ends"),
        () = Box::pin(payout) => {}
    }

    // This reads nothing. Had the payout waited for the queue to fail, the stake would now be
    // unknown.
    let view = node.change(SharedChange::Acknowledge).await.unwrap();
    assert!(view.own().unwrap().staked_wei.is_some());
}

#[tokio::test]
async fn members_settle_twice_by_name_while_the_log_scan_fails_or_hangs() {
    let mut all = Members::deposited().await;
    let honest = all.server.execution_url();
    let failing =
        refusing(&honest, "no such method", |request| request["method"] == "eth_getLogs").await;
    all.nodes[3].service.host.execution_client = Some(failing);
    receive(&all, 4);
    for node in &mut all.nodes[..3] {
        let is_hanging = node.hang_log_scans().await;
        let refusal = tokio::join!(node.explain(PAYOUT), skip_wait(&is_hanging, SCAN_WAIT)).0;
        assert_eq!(refusal, Err(Rule::SettlementNeeded.to_string()));
    }

    for _ in 0..2 {
        receive(&all, 4);
        let before = all.balances();
        let share = all.chain.balance_of(all.cluster.plan.safe()) / 4;
        let node = &all.nodes[3];
        let view = node.view().await;
        assert!(view.allows(SharedKind::Settlement) && !view.allows(SharedKind::Payout));

        let action = SharedAction::Propose { proposal: equal_settlement(share) };
        let reply = node.prepare(PrepareSharedRequest::new(Some(node.id), action.clone())).await;
        let Some(SharedQuestion::Doubt { text }) = reply.unwrap().asks else {
            panic!("no question")
        };
        for member in view.members {
            let named = text.split(". ").find(|sentence| sentence.contains(&member.wallet));
            assert!(named.unwrap().ends_with(&Wei::new(share).format_eth()), "{text}");
        }
        let unconfirmed = node.prepare(node.explain(action).await.unwrap()).await;
        assert_eq!(unconfirmed, Err(Rule::RequiredCheckUnconfirmed.to_string()));

        all.execute(equal_settlement(share)).await;
        assert_eq!(all.gains_since(&before), [share; 4]);
    }

    // With the logs back, each node recognizes both.
    for node in &mut all.nodes {
        node.service.host.execution_client = Some(honest.clone());
        let view = node.view().await;
        assert!(view.own().unwrap().paid_out_wei >= Some(Wei::from_eth(3)));
        assert_eq!((view.obstacle, view.shortfall, view.unknown_transaction), (None, None, None));
    }
    receive(&all, 4);
    assert_plain_payout(&all).await;
}

pub(super) fn equal_settlement(wei_each: u128) -> SharedIntent {
    let amount_wei = Wei::new(wei_each);
    let entry = |position| SharedAssignment { position: MemberIndex::new(position), amount_wei };
    SharedIntent::Settlement { amounts: (0..4).map(entry).collect(), reserved: Vec::new() }
}

/// The tests skip time, which must not end a request.
pub(super) async fn connect(urls: &[String]) -> Arc<BeaconNodes> {
    let urls = Vec::from_iter(urls.iter().map(|url| url.parse().unwrap()));
    let timeouts = Timeouts { query: Duration::from_secs(600), ..Timeouts::default() };
    Arc::new(hearth_beacon::connect(&urls, timeouts, |_| {}).await.unwrap().0)
}

pub(super) async fn beacon_node_without_validator(all: &Members) -> Server {
    let spec = all.chain.lock().spec().clone();
    let chain = SharedChain::practice(spec);
    chain.advance_to(all.chain.lock().head());
    Server::start(chain).await.unwrap()
}

pub(super) fn restart_with(all: &mut Members, beacons: Option<&Arc<BeaconNodes>>) {
    for node in &mut all.nodes {
        node.service.host.beacons = beacons.cloned();
        node.restart();
    }
}

fn receive(all: &Members, eth: u128) {
    all.chain.fund(all.cluster.plan.safe(), eth * Wei::ETH.get());
    all.finalize();
}

/// Pays out the whole balance, and returns what its proposer has read.
async fn pay_out(all: &Members) -> PrepareSharedReply {
    let before = all.balances();
    let share = all.chain.balance_of(all.cluster.plan.safe()) / 4;
    let reply = all.nodes[0]
        .prepare(PrepareSharedRequest::new(Some(all.cluster.id), PAYOUT))
        .await
        .unwrap();

    all.execute(SharedIntent::Payout { reserved: Vec::new() }).await;
    assert_eq!(all.gains_since(&before), [share; 4]);
    reply
}

async fn assert_plain_payout(all: &Members) {
    let reply = pay_out(all).await;
    assert_eq!((reply.asks, reply.sheet.warnings), (None, Vec::new()));
}
