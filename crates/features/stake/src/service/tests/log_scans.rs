//! A shared stake, a manager's roles and forced exits with a slow, limited or failing execution client.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hearth_api::commands::StakeCommands;
use hearth_api::shared_stake::{SharedAction, SharedIntent, SharedKind};
use hearth_api::stake::{PrepareStakeRequest, StakeKind};
use hearth_shared_stake::ETH;
use hearth_sim::http::execution::block_of;
use hearth_sim::http::execution_limits::{ExecutionLimits, RateLimit};
use hearth_types::{ContractLog, ExecutionAddress, Slot};
use serde_json::{Value, json};
use tokio::sync::Notify;

use super::faulty_client::{refusing, replying};
use super::members::Members;
use crate::abi;
use crate::contracts::Contracts;
use crate::controller::role_holders::RoleScans;
use crate::controller::tests::{HOODI, factory, manager_address};
use crate::shared::safe::SCAN_WAIT;

const PAYOUT: SharedIntent = SharedIntent::Payout { reserved: Vec::new() };

#[tokio::test]
async fn restored_node_pays_out_after_a_scan_that_outlasts_the_kept_states() {
    let mut all = Members::new(true).await;
    all.chain.fund(all.cluster.plan.safe(), ETH);
    all.advance(100);
    all.nodes[0].restore();
    all.chain.limit_execution(ExecutionLimits {
        max_log_range: Some(20),
        searched_per_new_block: Some(10),
        kept_states: Some(8),
        rate: None,
    });

    let before = all.chain.lock().head().get();
    all.nodes[0].explain(SharedAction::Propose { proposal: PAYOUT }).await.unwrap();
    assert!(all.chain.lock().head().get() > before + 8);
}

#[tokio::test]
async fn scan_that_uses_up_the_rate_limit_does_not_block_the_exit() {
    let mut all = Members::new(true).await;
    all.nodes[0].restore();
    let rate = Some(RateLimit::new(45, Duration::from_secs(1)));
    all.chain.limit_execution(ExecutionLimits { max_log_range: Some(2), rate, ..ExecutionLimits::default() });
    all.nodes[0].explain(SharedAction::Propose { proposal: SharedIntent::ForceExit }).await.unwrap();
}

#[tokio::test]
async fn failed_scan_resumes_where_it_stopped() {
    let mut all = Members::new(false).await;
    all.open_payments().await;
    all.nodes[0].act(SharedAction::Pay).await;
    let paid_in = all.chain.lock().head().next().get();
    all.advance(40);

    // The client fails for the executions of one block: first an old one, and then one that it has already served.
    let broken = Arc::new(AtomicU64::new(paid_in));
    let block = Arc::clone(&broken);
    let fails = move |request: &Value| {
        let filter = &request["params"][0];
        let number = |name: &str| u64::from_str_radix(filter[name].as_str()?.strip_prefix("0x")?, 16).ok();
        let blocks = number("fromBlock")..=number("toBlock");
        filter["topics"][1].is_null() && blocks.contains(&Some(block.load(Ordering::Relaxed)))
    };
    let node = &mut all.nodes[0];
    let honest = node.service.host.execution_client.clone().unwrap();
    node.service.host.execution_client = Some(refusing(&honest, "busy", fails).await);
    node.restore();
    assert!(node.explain(SharedAction::Propose { proposal: SharedIntent::Cancel }).await.is_err());

    broken.store(paid_in + 20, Ordering::Relaxed);
    let view = node.view().await;
    assert_eq!((view.obstacle, &view.members[0].paid_wei), (None, &Some((8 * ETH).to_string())));
}

#[tokio::test]
async fn hanging_scan_shows_its_progress_and_blocks_neither_kind_of_forced_exit() {
    let mut all = Members::new(true).await;
    let is_hanging = Arc::new(Notify::new());
    let notifier = Arc::clone(&is_hanging);
    let hangs = move |request: &Value| {
        let is_scan = request["method"] == "eth_getLogs";
        if is_scan {
            notifier.notify_one();
        }
        is_scan
    };
    let node = &mut all.nodes[2];
    let honest = node.service.host.execution_client.clone().unwrap();
    node.service.host.execution_client = Some(replying(&honest, Value::Null, hangs).await);

    let skip_the_wait = async {
        is_hanging.notified().await;
        tokio::time::pause();
        tokio::time::advance(SCAN_WAIT).await;
        tokio::time::resume();
    };
    let (payout, ()) = tokio::join!(node.explain(SharedAction::Propose { proposal: PAYOUT }), skip_the_wait);
    assert!(payout.unwrap_err().contains("still scanning"));
    assert!(node.view().await.allows(SharedKind::ForceExit));

    let direct = PrepareStakeRequest::new(StakeKind::ForceExit, &all.cluster.validator.to_string(), None);
    node.service.prepare_stake(direct).await.unwrap();
    all.execute(SharedIntent::ForceExit).await;
    all.advance(20);
    assert!(all.chain.balance_of(all.cluster.plan.safe()) > 31 * ETH);
}

#[tokio::test]
async fn later_look_at_a_manager_scans_only_the_new_blocks() {
    let all = Members::new(false).await;
    let emit = |block, contract, event, value| {
        let topics = vec![event, abi::topic(&value)];
        let block = block_of(Slot::new(block));
        all.chain.lock().logs.push(ContractLog { block, index: 0, contract, topics, data: Vec::new() });
    };
    let manager = manager_address();
    let [early, late] = [1, 2].map(|byte| ExecutionAddress::new([byte; 20]));
    emit(10, factory(), abi::event_topic::<abi::CreateObolValidatorManager>(), manager);
    emit(11, manager, abi::event_topic::<abi::RolesUpdated>(), early);
    emit(1_500, manager, abi::event_topic::<abi::RolesUpdated>(), late);

    let url = all.nodes[0].service.host.execution_client.clone().unwrap();
    let url = replying(&url, json!({ "result": "0x01" }), |request| request["method"] == "eth_getCode").await;
    let client = Arc::new(hearth_beacon::ExecutionClient::new(url.parse().unwrap()).unwrap());
    let at = |head| Contracts { client: Arc::clone(&client), head };

    let scans = RoleScans::default();
    assert_eq!(scans.holders(manager, HOODI, &at(1_000)).await, Ok([early].into()));
    all.chain.prune_logs(500);
    assert_eq!(scans.holders(manager, HOODI, &at(2_000)).await, Ok([early, late].into()));
    assert!(RoleScans::default().holders(manager, HOODI, &at(2_000)).await.is_err());
}
