//! Forks that are scheduled while nodes run, and Gloas on networks with and without real money.

#![allow(clippy::indexing_slicing, reason = "helpers of a test fail as tests do")]

mod izar;

use std::process::Command;

use hearth_api::alerts::Severity;
use hearth_api::deposit::{DepositCheck, DepositRequest, DepositStep};
use hearth_api::duty::{DutyMark, Mark};
use hearth_api::payment::{CheckDepositRequest, DepositVerdict};
use hearth_api::view::{ClusterStage, NodeView};
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_sim::requests::Constants;
use hearth_testkit::LATE;
use hearth_tests::{
    BURN_ADDRESS, ClusterPlan, GENESIS_FORK_VERSION, TestCluster, hearth, output_text,
    wait_for_view,
};
use hearth_types::{
    Epoch, ForkName, ForkSchedule, ForkVersion, ScheduledFork, Slot, ValidatorIndex,
};

const OPERATORS: [u8; 3] = [1, 2, 3];
/// First epoch of a fork that the nodes know from their start.
const FORK: Epoch = Epoch::new(30);
/// Epochs between the announcement of a fork and its start, so that every operator knows its date
/// before.
const NOTICE: u64 = 20;

/// Cluster on Fulu with an attestation in each slot.
fn plan() -> ClusterPlan {
    TestCluster::with_operators(OPERATORS.len())
        .fork(ForkName::Fulu)
        .validators(1)
        .slots_per_epoch(1)
}

fn change_forks(chain: &mut Chain, change: impl FnOnce(&mut Vec<ScheduledFork>)) {
    let mut forks = chain.spec().forks.forks().to_vec();
    change(&mut forks);
    chain.plan(ForkSchedule::new(forks, Epoch::FAR_FUTURE).expect("in order"));
}

fn fork(name: ForkName, epoch: Epoch) -> ScheduledFork {
    let number = u8::try_from(name.number()).expect("few forks");
    ScheduledFork { name, epoch, version: ForkVersion::new([number, 0, 0, 0x42]) }
}

// Shows: exit-after-unknown-fork, funded-stays-funded
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn nodes_sign_after_a_new_fork_and_exit_after_an_unknown_one() {
    let mut cluster = plan().create().await;
    let execution_client = cluster.execution_url();
    cluster.start_with(|_, command| {
        // Operators attest as soon as a block arrives, which is not the default.
        command.args(["--early-votes", "--execution-client", &execution_client]);
    });
    let mut window = cluster.window(1).await;
    let done = |after: Epoch| {
        move |view: &NodeView| {
            let is_done = |duty: &DutyMark| {
                duty.slot.get() > after.get() && matches!(duty.mark, Mark::Done | Mark::Late)
            };
            view.clusters.iter().any(|cluster| cluster.strip.iter().any(is_done))
        }
    };
    wait_for_view(&mut window, "a duty that is done", done(Epoch::new(0))).await;

    // An epoch has one slot.
    let epoch = Epoch::new(cluster.head().get() + NOTICE);
    let heze = epoch.saturating_add(2);
    let new_forks = [fork(ForkName::Gloas, epoch), fork(ForkName::Heze, heze)];
    change_forks(&mut cluster.chain.lock(), |forks| forks.extend(new_forks));
    let view = wait_for_view(&mut window, "a duty that is done after both forks", done(heze)).await;
    assert_eq!(view.network.map(|network| network.unknown_from_ms), Some(None));
    assert!(view.alerts.iter().all(|alert| alert.kind.code() != "new_rules"), "{:?}", view.alerts);
    for log in OPERATORS.map(|number| cluster.log(number)) {
        assert!(log.contains("restarting clusters for new fork"), "{log}");
    }

    exit_after_an_unknown_fork(&mut cluster).await;
    cluster.stop(&[2, 3]);
    lose_the_key(&mut cluster).await;
    cluster.stop(&[1]);
    assert_eq!(cluster.chain.lock().slashable_pairs(), []);
}

/// Operator 1 runs through the fork, operator 2 restarts after it, and operator 3 is off until
/// then.
async fn exit_after_an_unknown_fork(cluster: &mut TestCluster) {
    cluster.stop(&[3]);
    let horizon = Epoch::new(cluster.head().get() + 1);
    let known = cluster.chain.lock().spec().forks.forks().to_vec();
    cluster.chain.lock().plan(ForkSchedule::new(known, horizon).expect("in order"));
    cluster
        .chain
        .balances()
        .set_constants(Constants { shard_committee_period: 0, ..Constants::default() });

    let is_after_fork = |view: &NodeView| {
        let from_ms = view.network.as_ref().and_then(|network| network.unknown_from_ms);
        from_ms.is_some_and(|from_ms| from_ms <= view.at_ms)
            && view.alerts.iter().any(|alert| alert.title.contains("The Unknown upgrade"))
            && view.clusters.iter().any(|cluster| cluster.stage == ClusterStage::Active)
    };
    wait_for_view(&mut cluster.window(2).await, "the unknown fork", is_after_fork).await;
    cluster.restart(&[2]);
    cluster.start_again(&[3]);

    for number in OPERATORS {
        wait_for_view(&mut cluster.window(number).await, "the unknown fork", is_after_fork).await;
        let is_prepared = |cluster: &TestCluster| {
            cluster
                .ask(number, &["validator", "force-exit", "0", "--yes", "--json"])
                .contains("value_wei")
        };
        cluster.until("a forced exit", is_prepared).await;
    }

    // Two signatures are enough. These nodes haven't attested since their start.
    let has_exited = |cluster: &TestCluster| {
        for number in [2, 3] {
            cluster.ask(number, &["exit", "all", "--yes"]);
        }
        cluster.chain.lock().leaves(ValidatorIndex::new(0)).is_some()
    };
    cluster.until("the voluntary exit", has_exited).await;
}

/// The beacon node no longer finds the validator by its key.
async fn lose_the_key(cluster: &mut TestCluster) {
    cluster.chain.deposits().expect(cluster.validators.clone());
    let has_task = |view: &NodeView, text| {
        view.node.tasks.iter().flatten().any(|task| task.text.contains(text))
    };
    let overriding = CheckDepositRequest {
        overrides: vec![DepositCheck::Fork],
        ..CheckDepositRequest::default()
    };

    for restarts in [false, true] {
        if restarts {
            cluster.restart(&[1]);
        }
        let mut window = cluster.window(1).await;
        let view =
            wait_for_view(&mut window, "the task", |view| has_task(view, "Don't deposit again"))
                .await;
        assert_eq!(view.clusters[0].deposit.step, DepositStep::Vanished);
        assert_eq!(window.deposit(DepositRequest::default()).await.expect("a reply").files, []);

        let verdict = window.check_deposit(overriding.clone()).await;
        assert!(
            matches!(&verdict, Ok(DepositVerdict::Refuse { reason, overridable: None }) if reason.contains("already funded")),
            "{verdict:?}"
        );
    }

    // A restored node doesn't remember the validator, which leaves the fork check. No override passes
    // it if that fork is Izar.
    let izar = cluster.chain.lock().spec().forks.horizon();
    change_forks(&mut cluster.chain.lock(), |forks| forks.push(fork(ForkName::Izar, izar)));
    cluster.while_stopped(&[1], |home| {
        std::fs::remove_file(home.join("stake.json")).expect("it exists")
    });
    let mut window = cluster.window(1).await;
    wait_for_view(&mut window, "the task", |view| has_task(view, "Don't deposit until")).await;
    let shown = cluster.ask(1, &["deposit"]);
    assert!(!shown.contains("--override-fork-check"), "{shown}");
    let shown = cluster.ask(1, &["status"]);
    assert!(shown.contains("Deposit: unknown"), "{shown}");
    let verdict = window.check_deposit(overriding).await;
    assert!(
        matches!(&verdict, Ok(DepositVerdict::Refuse { reason, overridable: None }) if reason.contains("Izar")),
        "{verdict:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn operators_with_an_old_beacon_node_or_execution_client_are_warned_and_the_others_see_it() {
    let mut cluster = plan().keys(Vec::new()).create().await;
    let mut updated = Chain::new(cluster.chain.lock().spec().clone(), Vec::new());
    change_forks(&mut updated, |forks| forks.push(fork(ForkName::Gloas, Epoch::new(100_000))));
    let updated = Server::start(SharedChain::new(updated)).await.expect("a port is free");

    for number in OPERATORS {
        std::fs::write(cluster.home(number).join("disclosure.json"), r#"{"announced":true}"#)
            .expect("written");
    }
    let [old, new] = [cluster.url.clone(), updated.url()];
    // Operator 1 has updated neither client, operator 2 both, and operator 3 only its beacon node.
    let execution_url = updated.execution_url();
    let old_execution_url = execution_url.replace(&new, &old);
    cluster.start_at(
        |number| if number == 1 { &old } else { &new },
        |number, command| {
            let url = if number == 2 { &execution_url } else { &old_execution_url };
            command.args(["--execution-client", url]);
        },
    );

    for (operator, code, severity, name) in [
        (1, "fork_missing", Severity::Critical, "operator 3"),
        (3, "fork_missing", Severity::Critical, "not on your execution client"),
        (3, "operators_lack_fork", Severity::Info, "operator 1"),
        (2, "operators_lack_fork", Severity::Critical, "operator 3"),
    ] {
        let mut window = cluster.window(operator).await;
        let has_alert = |view: &NodeView| {
            view.alerts.iter().any(|it| {
                it.kind.code() == code && it.severity == severity && it.text.contains(name)
            })
        };
        wait_for_view(&mut window, code, has_alert).await;
    }

    let is_ready = |view: &NodeView| view.execution_readiness().is_some_and(|it| it.is_ready());
    wait_for_view(&mut cluster.window(2).await, "a ready execution client", is_ready).await;
}

/// Runs a cluster of this network. Returns the number of its attestations in blocks before Gloas
/// and since.
async fn votes_around_gloas(network: &[&str], genesis: ForkVersion) -> [usize; 2] {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let made = Command::new(hearth())
        .args(["create", "cluster", "--name", "family", "--nodes", "3", "--cluster-dir"])
        .arg(folder.path())
        .args(["--withdrawal-addresses", BURN_ADDRESS, "--fee-recipient-addresses", BURN_ADDRESS])
        .args(network)
        .output()
        .expect("hearth starts");
    assert!(made.status.success(), "{}", output_text(&made));
    let with_gloas = move |mut chain| {
        change_forks(&mut chain, |forks| {
            forks[0].version = genesis;
            forks.push(fork(ForkName::Gloas, FORK));
        });
        chain
    };
    let mut cluster = plan().formed_in(folder).chain(with_gloas).start().await;
    let first = Slot::new(FORK.get());
    let is_over = |cluster: &TestCluster| {
        cluster.votes_since(first).len() >= 3 || cluster.head() >= first.saturating_add(10)
    };
    cluster.until("several attestations of Gloas, or the time for them", is_over).await;
    assert_eq!(cluster.chain.lock().slashable_pairs(), []);
    let votes = cluster.votes_since(Slot::new(0)).into_iter();
    let (before, since): (Vec<_>, Vec<_>) = votes.partition(|(slot, _)| *slot < first);
    [before.len(), since.len()]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn gloas_duties_are_signed_on_every_network() {
    let version = GENESIS_FORK_VERSION.parse().expect("a version");
    let devnet = ["--testnet-name", "devnet", "--testnet-fork-version", GENESIS_FORK_VERSION];
    let devnet =
        [&devnet[..], &["--testnet-chain-id", "3735928", "--testnet-genesis-timestamp", "1"]]
            .concat();
    let ([mainnet, real], [devnet, gloas]) = tokio::join!(
        votes_around_gloas(&["--network", "mainnet"], ForkVersion::new([0; 4])),
        votes_around_gloas(&devnet, version)
    );
    assert!(real > 0, "{LATE} no attestation of Gloas on Mainnet");
    assert!(mainnet > 0 && devnet > 0, "{LATE} attestations before Gloas: {mainnet}, {devnet}");
    assert!(gloas > 0, "{LATE} no attestation of Gloas on the test network");
}
