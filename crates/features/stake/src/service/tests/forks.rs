//! The checks that a payer can override, and the way out after an unknown fork.

use std::sync::atomic::{AtomicBool, Ordering};

use hearth_api::commands::StakeCommands;
use hearth_api::deposit::DepositCheck::{Checklist, Fork};
use hearth_api::shared_stake::SharedAction::{Execute, Pay, Propose, Sign};
use hearth_api::shared_stake::{PrepareSharedRequest, SharedAction, SharedIntent};
use hearth_sim::requests::Constants;
use hearth_types::{DAY_MS, Epoch, ForkSchedule, GWEI_PER_ETH};

use super::faulty_client::{hanging, skip_wait};
use super::members::{Members, Node};
use super::shared_payouts::{beacon_node_without_validator, connect, restart_with};
use super::*;
use crate::deposit::PaymentVerdict;
use crate::refusal::Refusal;
use crate::service::verdict::DepositSource;
use crate::shared::validator::BEACON_WAIT;

const DEPOSIT: SharedAction = Propose { proposal: SharedIntent::Deposit };
const EXIT: SharedAction = Propose { proposal: SharedIntent::ForceExit };

// Shows: shared-deposit-checklist
#[tokio::test]
async fn each_check_of_a_shared_deposit_has_its_own_override_and_only_warns_of_the_second_one() {
    let mut all = Members::new(false).await;
    all.open_payments().await;
    for node in &all.nodes {
        node.act(Pay).await;
    }
    all.finalize();
    let hash = all.agree(SharedIntent::Deposit).await;

    let host = &mut all.nodes[3].service.host;
    host.has_open_checklist = true;
    host.unknown_fork_ms = Some(clock::now().get() + 600_000);
    let warns_of_both = |warnings: String| {
        ["haven't tested a backup", "not synced: operator 1", "Too few operators"]
            .map(|it| warnings.contains(it))
    };

    let node = &all.nodes[3];
    for action in [DEPOSIT, Sign { hash }, Execute { hash }] {
        assert_eq!(explain(node, &action, &[Checklist]).await, Err(Some(Fork)));
        assert_eq!(explain(node, &action, &[Fork]).await, Err(Some(Checklist)));
        assert_eq!(
            explain(node, &action, &[Fork, Checklist]).await.map(warns_of_both),
            Ok([true; 3])
        );
    }

    all.nodes[0].act(Execute { hash }).await;
    all.finalize();
    assert_eq!(explain(node, &DEPOSIT, &[]).await.map(warns_of_both), Ok([true; 3]));
}

#[tokio::test]
async fn payment_warns_of_a_fork_for_which_the_deposit_would_be_refused() {
    let mut all = Members::new(false).await;
    all.open_payments().await;

    let node = &mut all.nodes[0];
    for (starts_in_ms, warns) in [(None, false), (Some(600_000), true), (Some(90 * DAY_MS), false)]
    {
        node.service.host.unknown_fork_ms = starts_in_ms.map(|ms| clock::now().get() + ms);
        let warnings = explain(node, &Pay, &[]).await.unwrap();
        assert_eq!(warnings.contains("would refuse the first deposit"), warns, "{warnings}");
        assert_eq!(warnings.contains("Too few operators"), warns, "{warnings}");
    }
}

// Shows: deposit-before-izar
#[tokio::test]
async fn members_are_warned_of_a_refund_until_izar_has_a_date_and_then_cannot_deposit_too_late() {
    let mut all = Members::new(false).await;
    all.open_payments().await;
    let warnings = explain(&all.nodes[0], &Pay, &[]).await.unwrap();
    assert!(warnings.contains("A refund is likely"), "{warnings}");

    let spec = all.chain.lock().spec().clone();
    let izar = spec.epoch_of(spec.slot_at(clock::now()).unwrap()).saturating_add(8);
    all.chain.schedule_izar(izar);
    let beacons = connect(&[all.server.url()]).await;
    restart_with(&mut all, Some(&beacons));

    let warnings = explain(&all.nodes[0], &Pay, &[]).await.unwrap();
    assert!(warnings.contains("would refuse the first deposit right now. The Izar"), "{warnings}");
    for node in &all.nodes {
        node.act(Pay).await;
    }
    all.finalize();

    assert_eq!(explain(&all.nodes[0], &DEPOSIT, &[]).await, Err(Some(Fork)));
    let warnings = explain(&all.nodes[0], &DEPOSIT, &[Fork]).await.unwrap();
    assert!(warnings.contains("would be refunded") && !warnings.contains("update"), "{warnings}");
}

// Shows: exit-after-unknown-fork
#[tokio::test]
async fn safe_forces_the_exit_with_nodes_that_start_after_an_unknown_fork() {
    let mut all = Members::new(true).await;
    let known = all.chain.lock().spec().forks.forks().to_vec();
    all.chain.lock().plan(ForkSchedule::new(known, Epoch::new(20)).unwrap());

    let server = hearth_sim::http::Server::start(all.chain.clone()).await.unwrap();
    let urls = [server.url().parse().unwrap()];
    let (beacons, _) =
        hearth_beacon::connect(&urls, hearth_beacon::Timeouts::default(), |_| {}).await.unwrap();
    assert_eq!(beacons.spec().forks.horizon(), Epoch::new(20));
    let beacons = Arc::new(beacons);
    for node in &mut all.nodes {
        node.service.host.beacons = Some(Arc::clone(&beacons));
        node.restart();
    }

    all.execute(SharedIntent::ForceExit).await;
    all.advance(20);
    assert!(
        all.chain.balance_of(all.cluster.plan.safe())
            > 31 * u128::from(GWEI_PER_ETH) * 1_000_000_000
    );
}

// Shows: funded-stays-funded
#[tokio::test]
async fn committee_gets_no_deposit_for_a_vanished_validator_after_a_restart() {
    let mut all = Members::new(true).await;
    let node = &mut all.nodes[0];
    node.service.host.clusters.clear();
    node.service.host.ssv_validators = vec![all.cluster.validator];

    let beacons = node.service.host.beacons().unwrap();
    let mut exits = crate::lido::ExitWatch::resume(Default::default());
    let book = node.service.load_book(&mut *node.service.memory.lock().await).await.unwrap();
    Box::pin(node.service.poll_chain(&beacons, &book, &mut exits, &mut Default::default())).await;
    all.chain.deposits().expect([all.cluster.validator]);
    node.restart();

    let service = &node.service;
    let source = DepositSource::Ssv {
        keyshares: "".into(),
        plan: all.cluster.stake.clone(),
        files: DepositReply::default(),
    };
    let book = service.load_book(&mut *service.memory.lock().await).await.unwrap();
    let judged = Box::pin(service.run_deposit_checks(
        &source,
        None,
        &service.clusters().await,
        &book,
        &[Fork, Checklist],
    ))
    .await;
    assert_eq!(
        judged.verdict,
        PaymentVerdict::Objection(Objection::Refuse(Refusal::ValidatorVanished))
    );

    let exit =
        PrepareStakeRequest::new(StakeKind::ForceExit, &all.cluster.validator.to_string(), None);
    let warnings = Box::pin(service.prepare(exit)).await.unwrap().warnings;
    assert!(warnings.contains(&Refusal::ValidatorVanished.to_string()), "{warnings:?}");
}

// Shows: exit-after-unknown-fork
#[tokio::test]
async fn safe_forces_the_exit_of_a_validator_that_is_not_found_by_its_key() {
    let mut all = Members::deposited().await;
    assert!(!explain(&all.nodes[0], &EXIT, &[]).await.unwrap().contains("can't confirm"));

    let server = beacon_node_without_validator(&all).await;
    restart_with(&mut all, Some(&connect(&[server.url()]).await));
    all.nodes[1].restore();
    assert!(explain(&all.nodes[0], &EXIT, &[]).await.unwrap().contains("can't confirm"));

    all.execute(SharedIntent::ForceExit).await;
    all.advance(20);
    assert!(
        all.chain.balance_of(all.cluster.plan.safe())
            > 31 * u128::from(GWEI_PER_ETH) * 1_000_000_000
    );
}

#[tokio::test]
async fn beacon_node_without_the_key_does_not_hide_the_reason_against_an_exit() {
    let mut all = Members::exited().await;
    let exit =
        PrepareStakeRequest::new(StakeKind::ForceExit, &all.cluster.validator.to_string(), None);
    let service = &all.nodes[0].service;
    let source = DepositSource::Cluster(all.cluster.id, all.cluster.stake.clone());
    service.remember_funded(&Box::pin(service.read_deposit_states(&source)).await).await;
    let reason = Box::pin(service.prepare(exit.clone())).await.unwrap_err().remedy;

    let lacking = beacon_node_without_validator(&all).await;
    let beacons = connect(&[lacking.url(), all.server.url()]).await;
    restart_with(&mut all, Some(&beacons));

    let node = &all.nodes[0];
    let warnings = Box::pin(node.service.prepare(exit)).await.unwrap().warnings;
    assert!(warnings.contains(&reason), "{warnings:?}");
    assert!(explain(node, &EXIT, &[]).await.unwrap().contains(&reason));
}

#[tokio::test]
async fn slow_beacon_node_leaves_its_last_reason_against_an_exit_as_a_warning() {
    static IS_SLOW: AtomicBool = AtomicBool::new(false);
    let mut all = Members::deposited().await;
    all.chain
        .balances()
        .set_constants(Constants { shard_committee_period: 256, ..Constants::default() });

    let hangs = |request: &serde_json::Value| {
        IS_SLOW.load(Ordering::Relaxed) && request.to_string().contains("finalized")
    };
    let (url, is_hanging) = hanging(&all.server.url(), hangs).await;
    restart_with(&mut all, Some(&connect(&[url]).await));
    let node = &all.nodes[0];
    let reason = node.explain(EXIT).await.unwrap_err();

    IS_SLOW.store(true, Ordering::Relaxed);
    let (warnings, ()) =
        tokio::join!(explain(node, &EXIT, &[]), skip_wait(&is_hanging, BEACON_WAIT));
    assert!(warnings.unwrap().contains(&reason));
}

/// Returns the warnings, or the check that the refusal offers to override.
async fn explain(
    node: &Node,
    action: &SharedAction,
    overrides: &[DepositCheck],
) -> Result<String, Option<DepositCheck>> {
    let mut request = PrepareSharedRequest::new(Some(node.id), action.clone());
    request.overrides = overrides.to_vec();
    let reply = node.service.prepare_shared(request).await.map_err(|error| error.overridable)?;
    Ok(reply.sheet.warnings.concat())
}
