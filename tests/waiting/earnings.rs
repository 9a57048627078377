//! Balance, earnings, cost of a miss and the network's share of votes on time, compared with the
//! chain.

use std::collections::BTreeMap;

use hearth_api::earnings::EarningsView;
use hearth_api::performance::{PerformanceReply, VoteSums};
use hearth_api::view::NodeView;
use hearth_sim::chain::Chain;
use hearth_sim::http::balances::Account;
use hearth_sim::http::deposits::DEFAULT_CREDENTIALS;
use hearth_tests::{TestCluster, run};
use hearth_types::{
    Epoch, ForkName, ForkSchedule, ForkVersion, GWEI_PER_ETH, Gwei, ScheduledFork, Slot,
    UnixMillis, ValidatorIndex,
};

/// Earnings that the first operator sees.
fn shown(cluster: &TestCluster) -> EarningsView {
    let home = cluster.home(1).display().to_string();
    let output = run(&["status", "--json", "--data-dir", &home]).stdout;
    // The node is not ready at once.
    let clusters =
        serde_json::from_slice(&output).map(|view: NodeView| view.clusters).unwrap_or_default();
    clusters.into_iter().next().map(|cluster| cluster.earnings).unwrap_or_default()
}

/// Compared votes of the cluster, as the first operator sees them.
fn compared(cluster: &TestCluster) -> VoteSums {
    let home = cluster.home(1).display().to_string();
    let output = run(&["validator", "performance", "--json", "--data-dir", &home]).stdout;
    serde_json::from_slice(&output).map(|reply: PerformanceReply| reply.after).unwrap_or_default()
}

/// Sums of all validators on the chain at this time: earnings, withdrawals, deposits and balance.
fn on_chain(cluster: &TestCluster, at_ms: u64) -> [i64; 4] {
    let slot = cluster.chain.lock().spec().slot_at(UnixMillis::new(at_ms)).expect("after genesis");
    let state = cluster.chain.balances().at(slot).expect("the state is stored");
    let sum = |of: fn(&Account) -> i64| state.values().map(of).sum();
    [
        sum(|it| it.earned),
        sum(|it| it.withdrawn.cast_signed()),
        sum(|it| it.deposited.cast_signed()),
        sum(|it| it.balance().cast_signed()),
    ]
}

/// Difference between an attested and a missed epoch of a validator on the chain.
fn cost_of_a_miss(cluster: &TestCluster) -> u64 {
    let balances = cluster.chain.balances();
    let head = cluster.head();
    let states: Vec<BTreeMap<ValidatorIndex, Account>> =
        (0..head.get()).filter_map(|slot| balances.at(Slot::new(slot))).collect();
    let changes = states.windows(2).flat_map(|pair| match pair {
        [before, after] => after
            .iter()
            .filter_map(|(validator, now)| Some(now.earned - before.get(validator)?.earned))
            .collect::<Vec<_>>(),
        _ => Vec::new(),
    });
    let changes: Vec<i64> = changes.filter(|change| *change != 0).collect();
    let least = changes.iter().min();
    let most = changes.iter().max();
    least.zip(most).map_or(0, |(least, most)| most.abs_diff(*least))
}

/// Schedules Gloas. From then on, the chain withholds some payloads.
fn with_gloas(mut chain: Chain) -> Chain {
    let mut forks = chain.spec().forks.forks().to_vec();
    let version = ForkVersion::new([7, 0, 0, 0x42]);
    forks.push(ScheduledFork { name: ForkName::Gloas, epoch: Epoch::new(3), version });
    chain.plan(ForkSchedule::new(forks, Epoch::FAR_FUTURE).expect("in order"));
    chain
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn every_amount_agrees_with_the_chain() {
    // Each slot has one of our validators and 99 others. Three of those are always late.
    let plan = TestCluster::with_operators(4).fork(ForkName::Fulu);
    let mut cluster = plan.chain(|chain| with_gloas(chain).with_network(99, 3)).create().await;
    let validator = cluster.chain.lock().pubkey_of(ValidatorIndex::new(0)).expect("it exists");
    let deposits = cluster.chain.deposits();
    deposits.set_credentials(validator, DEFAULT_CREDENTIALS);
    cluster.start();

    // The chain pays out rewards in every epoch, so the earnings never stay in the balance.
    let gained = |cluster: &TestCluster| {
        let EarningsView { total, .. } = shown(cluster);
        total.gwei > 0 && total.withdrawn > Gwei::new(0)
    };
    cluster.until("the cluster earns", gained).await;
    let found = shown(&cluster);
    let before = on_chain(&cluster, found.since_ms);
    let now = on_chain(&cluster, found.at_ms);
    let balance = found.balance.map(|balance| balance.get().cast_signed());
    assert_eq!(balance, Some(now[3]), "balance");
    let total = [found.total.gwei, found.total.withdrawn.get().cast_signed(), 0];
    assert_eq!(
        total,
        [now[0] - before[0], now[1] - before[1], now[2] - before[2]],
        "earned, withdrawn, deposited"
    );
    assert_eq!(
        (found.day, found.week),
        (found.total, found.total),
        "the chain is some minutes old"
    );
    assert_eq!(found.total.unknown_hours, 0);
    let cost = found.miss.expect("it is known").attestation.get();
    let expected = cost_of_a_miss(&cluster);
    assert!(cost.abs_diff(expected) < 10, "a miss costs {cost} Gwei, on the chain {expected}");

    deposits.top_up(validator, Gwei::new(GWEI_PER_ETH), cluster.head());
    let known = found.at_ms;
    let deposited = |cluster: &TestCluster| shown(cluster).total.deposited > Gwei::new(0);
    cluster.until("the deposit is seen", deposited).await;
    let found = shown(&cluster);
    let now = on_chain(&cluster, found.at_ms);
    let earned = now[0] - before[0];
    assert_eq!(
        found.total.estimated,
        Some(true),
        "this chain has no deposit queues of past states"
    );
    // The earnings between the two balances around a deposit are an estimate, as if the validator
    // missed nothing. On a busy machine, balances are read less often, and duties are missed.
    let epoch = |at_ms: u64| {
        let chain = cluster.chain.lock();
        let slot = chain.spec().slot_at(UnixMillis::new(at_ms)).expect("after genesis");
        chain.spec().epoch_of(slot).get()
    };
    let tolerance = cost.saturating_mul(epoch(found.at_ms) - epoch(known) + 1);
    assert!(
        found.total.gwei.abs_diff(earned) <= tolerance,
        "{} Gwei, on the chain {earned}",
        found.total.gwei
    );
    assert!(found.total.deposited.get().abs_diff(GWEI_PER_ETH) <= tolerance, "{:?}", found.total);
    assert_eq!(found.total.withdrawn.get().cast_signed(), now[1] - before[1], "withdrawn");
    let moved =
        found.total.deposited.get().cast_signed() - found.total.withdrawn.get().cast_signed();
    assert_eq!(
        before[3] + found.total.gwei + moved,
        now[3],
        "every Gwei of the balance is explained"
    );

    cluster.until("rewards are known", |cluster| compared(cluster).rewarded > 0).await;
    let VoteSums { votes, on_time, network_votes, network_on_time, earned, ideal, .. } =
        compared(&cluster);
    assert!(votes > 0 && on_time <= votes, "{on_time} of {votes} votes on time");
    assert_eq!((network_votes, network_on_time), (100 * votes, 96 * votes + on_time));
    assert!(ideal > 0 && earned <= ideal, "{earned} of {ideal} Gwei");
}
