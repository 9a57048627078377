//! A runner of another protocol, without a cluster lock, next to those of Obol's.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Once};
use std::{io, panic};

use futures::future::BoxFuture;
use hearth_api::client::Client;
use hearth_api::cluster::{ClusterReply, ValidatorDetail, ValidatorStage};
use hearth_api::message::Role;
use hearth_api::view::OperatorState;
use hearth_duties::{DutyEvent, ValidatorRecord};
use hearth_home::Installation;
use hearth_monitor::status::{ClusterEvent, Membership};
use hearth_monitor::{NodeEvent, Services};
use hearth_node::{Clusters, Control, Duties, Opening, RunError, Runner, RunnerKind};
use hearth_settings::Settings;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_testkit::{LATE, operator};
use hearth_tests::{
    GENESIS_FORK_VERSION, create_cluster, free_ports, new_chain, output_text, pubkeys, run,
    wait_for_view,
};
use hearth_types::{Duty, LockHash, Slot, ValidatorIndex, ValidatorPubkey};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::app::{NO_APP, Setup, is_at, shows};
use crate::session::eventually;

const NAME: &str = "committee 7";

/// Protocol with one committee for this validator. Its validator is slashed, and its third operator
/// is offline.
#[derive(Clone, Copy)]
struct Committee(ValidatorPubkey);

impl RunnerKind for Committee {
    fn folders(&self, home: &Path) -> io::Result<Vec<PathBuf>> {
        Ok(vec![home.join("committee")])
    }

    fn open<'a>(&'a self, _: Opening<'a>) -> BoxFuture<'a, Result<Box<dyn Runner>, RunError>> {
        Box::pin(async { Ok(Box::new(*self) as _) })
    }
}

impl Runner for Committee {
    fn clusters(&self) -> Clusters {
        let validator = ValidatorDetail {
            pubkey: self.0,
            index: None,
            stage: ValidatorStage::Active,
            activation_ms: None,
            exit_ms: None,
            paid_out: false,
            fee_recipient: String::new(),
            withdrawal_address: String::new(),
            exit: None,
        };
        let facts = ClusterReply {
            network: None,
            cluster: LockHash::new([7; 32]),
            name: NAME.into(),
            created: String::new(),
            lock_version: String::new(),
            needed: 3,
            words: String::new(),
            cluster_words: Vec::new(),
            operators: Vec::new(),
            validators: vec![validator],
        };
        let membership = Membership {
            me: operator(0),
            operators: 4,
            nickname: "Maya".into(),
            facts,
            features: &[],
            signer_in_node: None,
        };
        Clusters::One(Box::new(membership), GENESIS_FORK_VERSION.parse().expect("a fork version"))
    }

    fn start(
        self: Box<Self>,
        services: Services,
        stop: CancellationToken,
    ) -> BoxFuture<'static, Result<Duties, RunError>> {
        let Services { events, metrics, .. } = services;
        let index = ValidatorIndex::new(0);
        let record = ValidatorRecord {
            pubkey: self.0,
            index,
            active: true,
            slashed: true,
            pending_activation: None,
            exit_epoch: None,
            paid_out: false,
        };
        let finished = DutyEvent::Finished {
            duty: Duty::attester(Slot::new(0)),
            validators: vec![index],
            failure: None,
            signers: vec![operator(0).share()],
            unheard: Vec::new(),
            fetched_ms: None,
            after_ms: None,
            other_chain: false,
        };
        let work = async move {
            events.send(ClusterEvent::Connected(operator(1), "/ip4/127.0.0.1/tcp/13001".into()));
            events.send(ClusterEvent::Away(operator(2)));
            metrics.record_duty_event(&finished);
            events.send(ClusterEvent::Duty(finished));
            events.send(ClusterEvent::Validators(vec![record]));
            stop.cancelled().await;
            Ok(())
        };
        Box::pin(async { Ok(Duties { listener: Arc::new(drop), work: Box::pin(work) }) })
    }
}

/// Fails the test binary if a node in this process panics. The other tests share the process, and
/// their timeouts must still get a retry.
fn report_panics_of_nodes() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let print = panic::take_hook();
        hearth_sim::test_faults::report_panics();
        let report = panic::take_hook();

        panic::set_hook(Box::new(move |panic| {
            let is_late = panic.payload_as_str().is_some_and(|message| message.contains(LATE));
            if is_late { print(panic) } else { report(panic) }
        }));
    });
}

/// Node in this process, with a committee.
struct Node {
    window: Client,
    metrics: u16,
    stop: CancellationToken,
    running: JoinHandle<Result<(), RunError>>,
    _beacon: Server,
}

impl Node {
    async fn start(folder: &Path, committee: Committee) -> Self {
        report_panics_of_nodes();
        let beacon = Server::start(SharedChain::new(Chain::new(new_chain(12_000, 32), Vec::new())));
        let beacon = beacon.await.expect("a port is free");
        let metrics = free_ports(1)[0];
        let settings = Settings {
            beacon_nodes: vec![beacon.url()],
            time_servers: Vec::new(),
            map_ports: false,
            metrics: Some(([127, 0, 0, 1], metrics).into()),
            ..Settings::load(folder).expect("settings")
        };
        let stop = CancellationToken::new();
        let home = folder.to_owned();
        let control = Control {
            stop: stop.clone(),
            runners: vec![Arc::new(committee)],
            ..Control::default()
        };
        let running = tokio::spawn(async move {
            let installation = Installation::at(home.join("state"));
            let observer = Arc::new(|_, _, _: &NodeEvent| {});
            Box::pin(hearth_node::run(&home, settings, installation, observer, control)).await
        });
        let window =
            eventually("the socket", async || Client::connect(folder, Role::Window).await.ok())
                .await;
        Self { window, metrics, stop, running, _beacon: beacon }
    }

    async fn metrics(&self) -> Option<String> {
        let mut page = String::new();
        let mut stream = tokio::net::TcpStream::connect(("127.0.0.1", self.metrics)).await.ok()?;
        stream
            .write_all(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
            .await
            .ok()?;
        stream.read_to_string(&mut page).await.ok().map(|_| page)
    }

    async fn stop(self) {
        self.stop.cancel();
        self.running.await.expect("no panic").expect("a clean stop");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn runner_without_a_lock_is_in_the_status_and_the_metrics_and_raises_an_alert() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut node = Node::start(folder.path(), Committee(ValidatorPubkey::new([1; 48]))).await;
    let view = wait_for_view(&mut node.window, "an alert", |view| {
        view.alerts.iter().any(|alert| alert.kind.code() == "slashed")
    })
    .await;
    let [cluster] = view.clusters.as_slice() else { panic!("{:?}", view.clusters) };
    let states = [1, 2].map(|seat| cluster.seats[seat].is_online());
    assert_eq!((states, cluster.strip.len()), ([true, false], 1));
    assert_eq!(cluster.seats[2].state, OperatorState::Offline);

    let status = output_text(&run(&["status", "--data-dir", &folder.path().display().to_string()]));
    assert!(status.contains(NAME), "{status}");
    let page = eventually("a metric of the alert", async || {
        node.metrics()
            .await
            .filter(|page| page.contains("hearth_alert{code=\"slashed\",severity=\"critical\"} 1"))
    })
    .await;
    let done = page.lines().find(|line| line.starts_with("core_tracker_success_duties_total"));
    assert!(done.is_some_and(|line| line.contains(NAME) && line.ends_with(" 1")), "{page}");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn runner_without_a_lock_is_in_the_window() {
    let Some(app) = std::env::var_os("HEARTH_APP") else { return hearth_testkit::missing(NO_APP) };
    let setup = Setup::empty(app.into()).await;
    let mut node =
        Node::start(Path::new(&setup.node), Committee(ValidatorPubkey::new([1; 48]))).await;
    let view = wait_for_view(&mut node.window, "an alert", |view| {
        view.alerts.iter().any(|alert| alert.kind.code() == "slashed")
    })
    .await;
    let (_driver, window) = setup.window(&[]).await;
    shows(&window, &view.health.sentence).await;
    is_at(&window, NAME).await;
    node.stop().await;
}

// Shows: one-runner
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn validator_of_a_cluster_gets_no_second_runner() {
    let place = tempfile::tempdir().expect("a temporary folder");
    create_cluster(place.path(), "family", 4, GENESIS_FORK_VERSION, &[]);
    let mut node =
        Node::start(&place.path().join("node0"), Committee(pubkeys(place.path())[0])).await;
    let view =
        wait_for_view(&mut node.window, "a refused runner", |view| !view.left_out.is_empty()).await;
    let running: Vec<&str> = view.clusters.iter().map(|cluster| cluster.name.as_str()).collect();
    assert_eq!((running, view.left_out[0].folder.as_str()), (vec!["family"], "committee"));
    assert!(view.left_out[0].reason.contains("same validators"), "{}", view.left_out[0].reason);
    node.stop().await;
}
