//! The checks that a payer can override, and the way out after an unknown fork.

use hearth_api::commands::StakeCommands;
use hearth_api::deposit::DepositCheck::{Checklist, Fork};
use hearth_api::shared_stake::SharedAction::{Execute, Pay, Propose, Sign};
use hearth_api::shared_stake::{PrepareSharedRequest, SharedAction, SharedIntent};
use hearth_types::{Epoch, ForkSchedule};

use super::members::{Members, Node};
use super::*;
use crate::deposit::PaymentVerdict;
use crate::refusal::Refusal;
use crate::service::verdict::Source;

const DEPOSIT: SharedAction = Propose { proposal: SharedIntent::Deposit };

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
        assert_eq!(explain(node, &action, &[Fork, Checklist]).await.map(warns_of_both), Ok([true; 3]));
    }

    all.nodes[0].act(Execute { hash }).await;
    all.finalize();
    assert_eq!(explain(node, &DEPOSIT, &[]).await.map(warns_of_both), Ok([true; 3]));
}

// Shows: exit-after-unknown-fork
#[tokio::test]
async fn safe_forces_the_exit_with_nodes_that_start_after_an_unknown_fork() {
    let mut all = Members::new(true).await;
    let known = all.chain.lock().spec().forks.forks().to_vec();
    all.chain.lock().plan(ForkSchedule::new(known, Epoch::new(20)).unwrap());

    let server = hearth_sim::http::Server::start(all.chain.clone()).await.unwrap();
    let urls = [server.url().parse().unwrap()];
    let (beacons, _) = hearth_beacon::connect(&urls, hearth_beacon::Timeouts::default(), |_| {}).await.unwrap();
    assert_eq!(beacons.spec().forks.horizon(), Epoch::new(20));
    let beacons = Arc::new(beacons);
    for node in &mut all.nodes {
        node.service.host.beacons = Some(Arc::clone(&beacons));
        node.restart();
    }

    all.execute(SharedIntent::ForceExit).await;
    all.advance(20);
    assert!(all.chain.balance_of(all.cluster.plan.safe()) > 31 * u128::from(ETH) * 1_000_000_000);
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
    let book = node.service.book(&mut *node.service.memory.lock().await).await.unwrap();
    Box::pin(node.service.look(&beacons, &book, &mut exits, &mut Default::default())).await;
    all.chain.deposits().expect([all.cluster.validator]);
    node.restart();

    let service = &node.service;
    let source =
        Source::Ssv { keyshares: "".into(), plan: all.cluster.stake.clone(), files: DepositReply::default() };
    let book = service.book(&mut *service.memory.lock().await).await.unwrap();
    let judged =
        Box::pin(service.judge(&source, None, &service.clusters().await, &book, &[Fork, Checklist])).await;
    assert_eq!(judged.verdict, PaymentVerdict::Objection(Objection::Refuse(Refusal::ValidatorVanished)));

    let exit = PrepareStakeRequest::new(StakeKind::ForceExit, &all.cluster.validator.to_string(), None);
    let warnings = Box::pin(service.prepare(exit)).await.unwrap().warnings;
    assert!(warnings.contains(&Refusal::ValidatorVanished.to_string()), "{warnings:?}");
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
