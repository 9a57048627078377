//! Deposits from the first ether to the activation, on a simulated chain and on that of a real
//! consensus client, and a deposit with another withdrawal address.

mod stake;

use std::path::Path;

use hearth_api::alerts::AlertKind;
use hearth_api::client::Client;
use hearth_api::deposit::{
    AnnounceDepositRequest, ChainCheck, DepositFile, DepositProgress, DepositRequest, DepositStep,
    LockCheck,
};
use hearth_api::self_report::IdleReason;
use hearth_api::stake::RequestStage;
use hearth_api::view::{ClusterView, NodeView};
use hearth_sim::http::Server;
use hearth_tests::lodestar::{FORK_VERSION, Lodestar, Plan, packages};
use hearth_tests::{
    Running, TestCluster, create_cluster, node_commands, open_window, output_text, run,
    wait_for_view,
};
use hearth_types::{GWEI_PER_ETH, Gwei, Root};

const OPERATORS: usize = 3;

/// Cluster with a validator that is not deposited yet. No node runs.
async fn undeposited_cluster() -> TestCluster {
    let mut cluster = TestCluster::with_operators(OPERATORS).validators(1).without_beacon_node();
    cluster.chain.deposits().expect(cluster.validators.iter().copied());
    cluster.start_beacon_node().await;
    cluster
}

/// Deposits this amount with the node's deposit file, as on the launchpad.
async fn deposit(cluster: &TestCluster, window: &mut Client, amount: Gwei) {
    let reply = window.deposit(DepositRequest::default()).await.expect("the files are valid");
    let of = |file: &&DepositFile| file.deposits.iter().all(|deposit| deposit.amount == amount);
    let file = reply.files.iter().find(of).expect("a file with this amount");
    let text = std::fs::read(Path::new(&file.path)).expect("it can be read");
    let head = cluster.head();
    cluster.chain.deposits().take_file(&text, head).expect("a deposit file");
}

fn only(view: &NodeView) -> &ClusterView {
    view.clusters.first().expect("the node has one cluster")
}

fn step(view: &NodeView) -> Option<&DepositStep> {
    view.clusters.first().map(|cluster| &cluster.deposit.step)
}

fn announce(progress: DepositProgress) -> AnnounceDepositRequest {
    AnnounceDepositRequest { cluster: None, progress }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn friend_without_a_beacon_node_is_connected_has_a_name_and_waits() {
    let mut cluster = undeposited_cluster().await;
    let port = hearth_tests::free_ports(1)[0];
    for (number, name, url) in
        [(1, "Maya", cluster.url.clone()), (2, "Sam", format!("http://127.0.0.1:{port}"))]
    {
        let mut command = cluster.new_command(number, Some(&url));
        command.args(["--nickname", name]);
        cluster.start_node(number, command);
    }
    let mut maya = cluster.window(1).await;
    let mut sam = cluster.window(2).await;
    let seat = |view: &NodeView, name: &str| {
        let seats = &view.clusters.first()?.seats;
        seats.iter().find(|seat| seat.called() == name && seat.is_online()).cloned()
    };

    let view =
        wait_for_view(&mut maya, "Sam is connected", |view| seat(view, "Sam").is_some()).await;
    let waiting = &only(&view).seats[1];
    assert_eq!(
        waiting.self_report.as_ref().map(|report| report.reason),
        Some(IdleReason::BeaconNode)
    );
    assert!(!waiting.signs() && waiting.chain.prevents_deposit(), "{waiting:?}");
    let status = cluster.ask(1, &["status"]);
    let is_row = |line: &str| {
        line.contains("waiting  Sam") && line.contains("waiting for a working beacon node")
    };
    assert!(status.lines().any(is_row), "{status}");
    wait_for_view(&mut sam, "Maya is connected", |view| seat(view, "Maya").is_some()).await;

    let _beacon = Server::start_at(cluster.chain.clone(), port).await.expect("the port is free");
    let is_ready = |view: &NodeView| {
        seat(view, "Sam").is_some_and(|sam| sam.signs() && sam.lock == LockCheck::Proven)
    };
    wait_for_view(&mut maya, "Sam's node has started on the same port", is_ready).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rest_is_due_once_the_chain_has_the_planned_address() {
    let mut cluster = undeposited_cluster().await;
    let execution_client = cluster.execution_url();
    cluster.start_with(|_, command| {
        command.args(["--execution-client", &execution_client]);
    });
    let mut maya = cluster.window(1).await;
    let mut sam = cluster.window(2).await;
    let all_ready = |view: &NodeView| {
        view.clusters.first().is_some_and(|cluster| {
            let mut seats = cluster.seats.iter();
            seats.all(|seat| (seat.lock, seat.chain) == (LockCheck::Proven, ChainCheck::Following))
        })
    };
    wait_for_view(&mut maya, "every operator has its key share and follows the chain", all_ready)
        .await;
    let first = |view: &NodeView| matches!(step(view), Some(DepositStep::First { .. }));
    let view = wait_for_view(&mut maya, "nothing is deposited", first).await;
    let expected = DepositStep::First {
        validators: 1,
        amount: Gwei::new(GWEI_PER_ETH),
        whole: false,
        blind: false,
    };
    assert_eq!(only(&view).deposit.step, expected);

    sam.announce_deposit(announce(DepositProgress::Making)).await.expect("it is stored");
    let by_sam = |made| {
        move |view: &NodeView| {
            view.clusters.first().is_some_and(
                |cluster| matches!(cluster.deposit.said[..], [word] if word.seat == 2 && word.made == made),
            )
        }
    };
    wait_for_view(&mut maya, "Sam makes the deposit", by_sam(false)).await;
    sam.announce_deposit(announce(DepositProgress::Made)).await.expect("it is stored");
    wait_for_view(&mut maya, "Sam has made it", by_sam(true)).await;

    // The node stores announcements, so they survive a restart without the other operators.
    drop((maya, sam));
    cluster.stop(&[1, 2, 3]);
    cluster.start_again(&[1]);
    let mut maya = cluster.window(1).await;
    wait_for_view(&mut maya, "Sam has made it, still", by_sam(true)).await;
    drop(maya);
    cluster.stop(&[1]);
    cluster.start_again(&[1, 2, 3]);
    let mut maya = cluster.window(1).await;
    wait_for_view(&mut maya, "nothing is deposited, still", first).await;

    let first_file = stake::take_file(&mut maya, cluster.validators[0]).await;
    deposit(&cluster, &mut maya, Gwei::new(GWEI_PER_ETH)).await;
    let view = wait_for_view(&mut maya, "the deposit is not final yet", |view| {
        matches!(step(view), Some(DepositStep::Settling { .. }))
    })
    .await;
    let queue = only(&view).deposit.queue.expect("the deposit was seen");
    assert_eq!((queue.place, queue.active_ms), (Some(1), None), "the rest of the stake is missing");
    let rest = |view: &NodeView| matches!(step(view), Some(DepositStep::Rest { .. }));
    let view = wait_for_view(&mut maya, "the rest is due", rest).await;
    let expected = DepositStep::Rest {
        validators: 1,
        amount: Gwei::new(32 * GWEI_PER_ETH),
        missing: Gwei::new(31 * GWEI_PER_ETH),
    };
    assert_eq!(only(&view).deposit.step, expected);
    assert_eq!(only(&view).deposit.said, [], "announcements of the first deposit remain");
    let home = cluster.home(1).display().to_string();
    // This late report must not count for the rest.
    stake::reaches(&mut maya, first_file, RequestStage::Queued).await;
    assert!(run(&["deposit", "done", "--data-dir", &home]).status.success());
    let output = output_text(&run(&["deposit", "--data-dir", &home]));
    assert!(
        output.contains("The remaining deposit is 31 ETH") && output.contains("key share proven"),
        "{output}"
    );
    let refused =
        output_text(&run(&["validator", "deposit", "file", "--yes", "--data-dir", &home]));
    assert!(refused.contains("backup hasn't been tested"), "{refused}");
    let backup = cluster.folder().join("maya.hearthbackup").display().to_string();
    let passphrase = cluster.folder().join("passphrase");
    std::fs::write(&passphrase, "amber bridge candle meadow").expect("the folder is ours");
    let passphrase = passphrase.display().to_string();
    for command in ["create", "test"] {
        let arguments =
            ["backup", command, &backup, "--data-dir", &home, "--passphrase-file", &passphrase];
        let output = run(&arguments);
        assert!(output.status.success(), "{}", output_text(&output));
    }
    wait_for_view(&mut maya, "every operator is ready, still", all_ready).await;
    let refused =
        output_text(&run(&["validator", "deposit", "file", "--yes", "--data-dir", &home]));
    assert!(refused.contains("hearth validator deposit confirm 3 --backup"), "{refused}");
    for operator in ["2", "3"] {
        assert!(
            run(&["deposit", "confirm", operator, "--backup", "--data-dir", &home])
                .status
                .success()
        );
    }
    let backed_up =
        |view: &NodeView| only(view).seats.iter().all(|seat| seat.me || seat.backup.is_done());
    wait_for_view(&mut maya, "the backups of the others are confirmed", backed_up).await;
    let other = format!("0x{}00dead", "11".repeat(17));
    for command in [["validator", "deposit", "file"], ["validator", "deposit", "send"]] {
        for (options, reason) in [
            (&[][..], "needs confirmation"),
            (&["--yes", "--withdrawal-address", &other], "you pasted"),
        ] {
            let refused =
                output_text(&run(&[&command[..], options, &["--data-dir", &home]].concat()));
            assert!(
                refused.contains(reason) && !refused.contains(hearth_tests::BURN_ADDRESS),
                "{refused}"
            );
        }
    }
    for command in [&["validator", "deposit", "file", "--yes"][..], &["deposit", "undo"]] {
        let output = run(&[command, &["--data-dir", &home]].concat());
        assert!(output.status.success(), "{}", output_text(&output));
        let is_announced = command.contains(&"file");
        wait_for_view(&mut maya, "the announcement", |view| {
            only(view).deposit.said.is_empty() != is_announced
        })
        .await;
    }
    let started = run(&["validator", "deposit", "file", "--yes", "--json", "--data-dir", &home]);
    let file: DepositFile = serde_json::from_slice(&started.stdout).expect("the file as JSON");
    assert!(
        file.path.ends_with("deposit-data.json"),
        "it is not the file for the rest: {}",
        file.path
    );
    let refused =
        output_text(&run(&["validator", "deposit", "send", "--yes", "--data-dir", &home]));
    assert!(refused.contains("Wait for the pending deposits"), "{refused}");

    let head = cluster.chain.lock().head();
    cluster.chain.deposits().top_up(cluster.validators[0], Gwei::new(31 * GWEI_PER_ETH), head);
    let complete = |view: &NodeView| step(view) == Some(&DepositStep::Complete);
    let view = wait_for_view(&mut maya, "the planned stake is there", complete).await;
    let queue = only(&view).deposit.queue.expect("the validator waits for its first duty");
    assert!(queue.active_ms.is_some_and(|active_ms| active_ms > view.at_ms), "{queue:?}");
    let active = |view: &NodeView| {
        view.clusters
            .first()
            .is_some_and(|cluster| cluster.stage == hearth_api::view::ClusterStage::Active)
    };
    wait_for_view(&mut maya, "the validator has duties", active).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn validator_with_one_ether_is_not_called_queued_and_exits_only_with_an_override() {
    let mut cluster = undeposited_cluster().await;
    cluster.start();
    let mut maya = cluster.window(1).await;
    let first = |view: &NodeView| matches!(step(view), Some(DepositStep::First { .. }));
    wait_for_view(&mut maya, "nothing is deposited", first).await;
    deposit(&cluster, &mut maya, Gwei::new(GWEI_PER_ETH)).await;

    let shows = |text: &'static str| {
        move |cluster: &TestCluster| cluster.ask(1, &["validator", "exit"]).contains(text)
    };
    cluster.until("the validator is on the chain", shows("the rest of its stake")).await;
    let refused = cluster.ask(1, &["validator", "exit", "all", "--yes"]);
    assert!(refused.contains("--override-stake-check"), "{refused}");
    assert!(!cluster.home(1).join("exits.json").exists());

    let signed = cluster.ask(1, &["validator", "exit", "all", "--yes", "--override-stake-check"]);
    assert!(signed.contains("Warning") && signed.contains("Signed the exit"), "{signed}");
    cluster.until("the operator's signature", shows("exit signed by")).await;
}

// Shows: two-step-deposit
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_withdrawal_address_on_the_chain_stops_all_deposits() {
    let mut cluster = undeposited_cluster().await;
    cluster.start();
    let mut maya = cluster.window(1).await;
    wait_for_view(&mut maya, "nothing is deposited", |view| {
        matches!(step(view), Some(DepositStep::First { .. }))
    })
    .await;
    let theirs = std::array::from_fn(|at| match at {
        0 => 1,
        1..12 => 0,
        _ => 0xbb,
    });
    cluster.chain.deposits().set_credentials(cluster.validators[0], Root::new(theirs));
    let alarm = |view: &NodeView| {
        let has_alert = view
            .alerts
            .iter()
            .any(|alert| matches!(alert.kind, AlertKind::OtherWithdrawalAddress { .. }));
        has_alert && matches!(step(view), Some(DepositStep::Elsewhere { .. }))
    };
    let view = wait_for_view(&mut maya, "the alert", alarm).await;
    let DepositStep::Elsewhere { found, planned, .. } = &only(&view).deposit.step else { return };
    assert!(found.eq_ignore_ascii_case(&format!("0x{}", "bb".repeat(20))), "{found}");
    assert_eq!(planned, hearth_tests::BURN_ADDRESS);
    let home = cluster.home(1).display().to_string();
    for (arguments, expected) in [
        (&["status"][..], "DO NOT DEPOSIT"),
        (&["deposit"], "DO NOT DEPOSIT"),
        (&["deposit", "--json"], "DO NOT DEPOSIT"),
        (&["validator", "deposit", "file", "--yes"], "DO NOT DEPOSIT"),
    ] {
        let output = output_text(&run(&[arguments, &["--data-dir", &home]].concat()));
        assert!(
            output.contains(expected) && !output.contains("deposit-data"),
            "{arguments:?}: {output}"
        );
    }
    let log = cluster.log(1);
    assert!(log.contains("another withdrawal address"), "{log}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deposit_is_followed_on_the_chain_of_a_real_client() {
    if std::env::var("HEARTH_DEVNET_FORKS").is_ok_and(|forks| forks.is_empty()) {
        return hearth_testkit::skip("HEARTH_DEVNET_FORKS is empty");
    }
    if let Err(reason) = packages() {
        return hearth_testkit::missing(format_args!(
            "the packages of tests/external/devnet cannot be installed: {reason}"
        ));
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let cluster = folder.path().join("cluster");
    // The client's execution engine pays no withdrawals, so the validators must be compounding.
    create_cluster(
        &cluster,
        "family",
        OPERATORS,
        FORK_VERSION,
        &["--compounding", "--num-validators", "2"],
    );
    // A small deposit for both, and the rest for one of them.
    let small = cluster.join("node0/deposit-data-1eth.json");
    let rest = std::fs::read(cluster.join("node0/deposit-data.json")).expect("a deposit file");
    let mut rest: Vec<serde_json::Value> =
        serde_json::from_slice(&rest).expect("a list of deposits");
    rest.truncate(1);
    let of_one = folder.path().join("rest.json");
    std::fs::write(&of_one, serde_json::to_vec(&rest).expect("it came as JSON"))
        .expect("the folder is ours");
    let plan = Plan { fork: "fulu", slot_ms: 1_000, max_seconds: 600, ..Plan::default() };
    let chain = Lodestar::start_with(folder.path(), &[], plan, &[(small, 6), (of_one, 20)]);
    let _ready = chain.reach().await;
    let commands = (0..).zip(node_commands(&cluster, OPERATORS, |_| chain.url.as_str()));
    let mut nodes: Vec<Running> = commands
        .map(|(number, command)| {
            Running::start(command, &folder.path().join(format!("{number}.log")))
        })
        .collect();
    let mut maya = open_window(&cluster.join("node0"), nodes.first_mut().expect("it runs")).await;
    wait_for_view(&mut maya, "the deposit is not final yet", |view| {
        matches!(step(view), Some(DepositStep::Settling { .. }))
    })
    .await;
    let due = DepositStep::Rest {
        validators: 1,
        amount: Gwei::new(32 * GWEI_PER_ETH),
        missing: Gwei::new(31 * GWEI_PER_ETH),
    };
    wait_for_view(&mut maya, "the rest of one is due", |view| step(view) == Some(&due)).await;
    let active = |view: &NodeView| {
        view.clusters
            .first()
            .is_some_and(|cluster| cluster.stage == hearth_api::view::ClusterStage::Active)
    };
    wait_for_view(&mut maya, "the other has duties", active).await;
}
