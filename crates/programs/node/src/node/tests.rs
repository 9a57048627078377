mod features;

use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};

use axum::Router;
use axum::routing::{get, post};
use futures::future::BoxFuture;
use hearth_api::alerts::Severity;
use hearth_api::channels::{ChannelTarget, SetChannelRequest};
use hearth_api::client::Client;
use hearth_api::message::Role;
use hearth_api::settings::ChangeSettingsRequest;
use hearth_api::ssv_operator::SsvOperatorRequest;
use hearth_api::view::NodeView;
use hearth_cluster::{Creation, Keys, create_cluster};
use hearth_monitor::status::StatusSender;
use hearth_monitor::{ClusterHost, NodeEvent, Services};
use hearth_testkit::chain_spec;
use hearth_types::{ClusterId, ForkName, ForkVersion};
use serde_json::{Value, json};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;

use super::beacon_connection::connect;
use super::*;
use crate::known_chain::KnownChain;
use crate::runner::{Clusters, Duties, Opening, Runner, RunnerKind};

/// A node with one cluster that fails to start, and a webhook for critical alerts.
struct Broken {
    folder: tempfile::TempDir,
    node: JoinHandle<Result<(), RunError>>,
    stop: CancellationToken,
    task_monitor: TaskMonitor,
    messages: mpsc::Receiver<Value>,
}

impl Broken {
    async fn start(pause: impl Fn(u32) -> Duration + Send + Sync + 'static) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let home = folder.path().join("home");
        std::fs::create_dir_all(home.join("clusters/family")).unwrap();
        std::fs::write(home.join("clusters/family/cluster-lock.json"), "{}").unwrap();
        let settings = Settings {
            beacon_nodes: vec!["http://127.0.0.1:1".into()],
            time_servers: Vec::new(),
            wait_for_cluster: true,
            ..Settings::load(&home).unwrap()
        };
        let installation = Installation::at(folder.path().join("state"));
        let stop = CancellationToken::new();
        let task_monitor = TaskMonitor::default();
        let stopped = stop.clone();
        let watched = task_monitor.clone();
        let at = home.clone();
        let node = tokio::spawn(async move {
            let observer = Arc::new(|_, _, _: &NodeEvent| {});
            run_with(&at, settings, installation, observer, stopped.into(), &pause, watched).await
        });
        let (url, messages) = server().await;
        let mut window = loop {
            match Client::connect(&home, Role::Window).await {
                Ok(window) => break window,
                Err(_) => tokio::task::yield_now().await,
            }
        };
        let target = Some(ChannelTarget::Webhook { url: format!("{url}/hunter2").as_str().into() });
        window
            .set_channel(SetChannelRequest { id: None, target, least: Severity::Critical })
            .await
            .unwrap();
        Self { folder, node, stop, task_monitor, messages }
    }

    async fn next(&mut self) -> (String, String) {
        let message = self.messages.recv().await.unwrap();
        let text = |field: &str| message[field].as_str().unwrap().to_owned();
        (text("state"), text("title") + "\n" + &text("message"))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_cluster_is_reported_once_across_all_attempts() {
    static ATTEMPTS: AtomicU32 = AtomicU32::new(0);
    let (attempted, mut attempts) = watch::channel(0);
    let mut node = Broken::start(move |_| {
        attempted.send_replace(ATTEMPTS.fetch_add(1, Ordering::SeqCst));
        Duration::from_millis(20)
    })
    .await;
    let (state, text) = node.next().await;
    assert!(state == "critical" && text.contains("The cluster in family isn't running"), "{text}");
    let reported_after = *attempts.borrow();
    attempts.wait_for(|attempts| *attempts >= reported_after + 10).await.unwrap();

    // The next message is the end of the alert, so the attempts in between sent none.
    std::fs::remove_dir_all(node.folder.path().join("home/clusters/family")).unwrap();
    assert_eq!(node.next().await.0, "over");
    node.stop.cancel();
    node.node.await.unwrap().unwrap();
}

/// Starts a server that receives the messages of a webhook.
async fn server() -> (String, mpsc::Receiver<Value>) {
    let (sender, messages) = mpsc::channel(64);
    let receive = |axum::Json(message)| async move { sender.send(message).await.unwrap() };
    (serve(Router::new().route("/hunter2", post(receive))).await, messages)
}

async fn serve(router: Router) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, router).await.unwrap() });
    url
}

/// Starts a beacon node that describes a test chain and knows no duties.
async fn beacon_node(fork: ForkVersion) -> String {
    let reply = |data: Value| get(move || async move { axum::Json(json!({ "data": data })) });
    let fork = fork.to_string();
    let root = format!("0x{}", "11".repeat(32));
    let genesis = json!({ "genesis_time": "1", "genesis_validators_root": root, "genesis_fork_version": &fork });
    let spec =
        json!({ "GENESIS_FORK_VERSION": &fork, "SECONDS_PER_SLOT": "12", "SLOTS_PER_EPOCH": "32" });
    let router = Router::new()
        .route("/eth/v1/beacon/genesis", reply(genesis))
        .route("/eth/v1/config/spec", reply(spec));
    serve(router).await
}

// Shows: failed-cluster
#[tokio::test(flavor = "multi_thread")]
async fn failed_cluster_starts_while_another_runs() {
    let folder = tempfile::tempdir().unwrap();
    let home = folder.path().join("home");
    let fork = ForkVersion::new([0, 0xde, 0x30, 1]);
    let place = folder.path().to_owned();
    let clusters = home.join("clusters");
    let office_key = clusters.join("office/charon-enr-private-key");
    std::fs::create_dir_all(&clusters).unwrap();
    let create = move || {
        ["family", "office"].map(|name| {
            let creation = Creation::for_tests(&place.join(name), 4, fork);
            let created = create_cluster(&creation, Keys::Fresh(1), &mut |_, _| true).unwrap();
            std::fs::rename(&created.folders[0], clusters.join(name)).unwrap();
            created.lock_hash
        })
    };
    let [family, office] = tokio::task::spawn_blocking(create).await.unwrap();
    let unfound_key = office_key.with_extension("old");
    std::fs::rename(&office_key, &unfound_key).unwrap();

    let settings = Settings {
        beacon_nodes: vec![beacon_node(fork).await],
        time_servers: Vec::new(),
        map_ports: false,
        ..Settings::load(&home).unwrap()
    };
    let (started, mut starts) = mpsc::unbounded_channel();
    let task_monitor = TaskMonitor::default();
    let loops = task_monitor.clone();
    let observer = Arc::new(move |_, cluster: ClusterId, event: &NodeEvent| {
        if matches!(event, NodeEvent::Started { .. }) {
            // The duties begin when all clusters are open.
            std::thread::sleep(Duration::from_millis(5));
            let _ = started.send((cluster, loops.all_progressed_within(Duration::from_millis(1))));
        }
    });
    let stop = CancellationToken::new();
    let installation = Installation::at(folder.path().join("state"));
    let stopped = stop.clone();
    let node = tokio::spawn(async move {
        let pause = |_: u32| Duration::from_millis(20);
        run_with(&home, settings, installation, observer, stopped.into(), &pause, task_monitor)
            .await
    });
    assert_eq!(
        starts.recv().await,
        Some((family, true)),
        "a cluster that waits for others does not hang"
    );
    std::fs::rename(unfound_key, office_key).unwrap();
    assert_eq!(starts.recv().await.map(|(cluster, _)| cluster), Some(office));
    stop.cancel();
    node.await.unwrap().unwrap();
}

// Shows: optional-port
#[tokio::test(flavor = "multi_thread")]
async fn operator_starts_next_to_a_running_cluster_as_soon_as_it_has_an_execution_client() {
    let folder = tempfile::tempdir().unwrap();
    let home = folder.path().join("home");
    std::fs::create_dir_all(&home).unwrap();
    let hoodi = ForkVersion::new([0x10, 0, 0x09, 0x10]);
    let mut settings = Settings {
        beacon_nodes: vec![beacon_node(hoodi).await],
        time_servers: Vec::new(),
        map_ports: false,
        ..Settings::load(&home).unwrap()
    };
    settings.ssv.listen = "127.0.0.1:0".parse().unwrap();
    settings.ssv.discovery_port = 0;
    // Duties need neither of these ports.
    let taken = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    settings.metrics = taken.local_addr().ok();
    settings.ssv.ceremonies = taken.local_addr().ok();
    let (started, mut runs) = mpsc::unbounded_channel();
    let stop = CancellationToken::new();
    let control =
        Control { runners: vec![Arc::new(Controlled(started))], ..Control::from(stop.clone()) };
    let installation = Installation::at(folder.path().join("state"));
    let at = home.clone();
    let task_monitor = TaskMonitor::default();
    let loops = task_monitor.clone();
    let node = tokio::spawn(async move {
        let observer = Arc::new(|_, _, _: &NodeEvent| {});
        let pause = |_: u32| Duration::from_hours(24);
        run_with(&at, settings, installation, observer, control, &pause, task_monitor).await
    });
    let other = runs.recv().await.unwrap();
    let mut window = Client::connect(&home, Role::Window).await.unwrap();

    let file = folder.path().join("key.json").display().to_string();
    window
        .ssv_operator(SsvOperatorRequest::Create {
            file,
            password: "six words are long enough here".into(),
        })
        .await
        .unwrap();
    await_view(&mut window, |view| !view.left_out.is_empty()).await;

    let execution_client = Some(serve(Router::new()).await);
    window
        .change_settings(ChangeSettingsRequest { execution_client, ..Default::default() })
        .await
        .unwrap();
    await_view(&mut window, |view| view.node.ssv_operator.is_some()).await;
    await_view(&mut window, |view| {
        let names = view.node.incidents.unavailable.iter().map(|failure| &failure.feature);
        names.eq(["key ceremonies", "metrics"])
            && view.alerts.iter().any(|alert| alert.kind.code() == "feature_unavailable")
    })
    .await;

    // The operator has this node's only duty loop. While it's idle, the watchdog sees its heartbeat
    // grow old, and then start again.
    let heartbeat = async {
        for is_recent in [false, true] {
            while loops.all_progressed_within(Duration::from_millis(100)) != is_recent {
                tokio::task::yield_now().await;
            }
        }
    };
    let heartbeat = tokio::time::timeout(Duration::from_mins(1), heartbeat).await;

    assert!(!other.stop.is_cancelled());
    stop.cancel();
    node.await.unwrap().unwrap();
    heartbeat.expect("the watchdog sees the operator's loop");
}

async fn await_view(window: &mut Client, is_wanted: fn(&NodeView) -> bool) {
    let watching = async { while !is_wanted(&window.status(Default::default()).await.unwrap()) {} };
    tokio::time::timeout(Duration::from_mins(1), watching).await.expect("the view changes");
}

/// Runner whose clusters come and go. It passes the control of each run to the test.
#[derive(Clone)]
struct Controlled(mpsc::UnboundedSender<Run>);

struct Run {
    /// Ends the run with this error. Dropping it makes the run panic.
    fail: tokio::sync::oneshot::Sender<DriverError>,
    stop: CancellationToken,
    host: Arc<dyn ClusterHost>,
}

impl RunnerKind for Controlled {
    fn folders(&self, home: &Path) -> std::io::Result<Vec<PathBuf>> {
        Ok(vec![home.join("operator")])
    }

    fn open<'a>(&'a self, _: Opening<'a>) -> BoxFuture<'a, Result<Box<dyn Runner>, RunError>> {
        Box::pin(async { Ok(Box::new(self.clone()) as _) })
    }
}

impl Runner for Controlled {
    fn clusters(&self) -> Clusters {
        Clusters::Changing(ClusterId::new([7; 32]))
    }

    fn start(
        self: Box<Self>,
        services: Services,
        stop: CancellationToken,
    ) -> BoxFuture<'static, Result<Duties, RunError>> {
        let (fail, failed) = tokio::sync::oneshot::channel();
        let _ = self.0.send(Run { fail, stop: stop.clone(), host: services.host });
        let work = async move {
            stop.run_until_cancelled(failed).await.map_or(Ok(()), |error| Err(error.unwrap()))
        };
        Box::pin(async { Ok(Duties { listener: Arc::new(drop), work: Box::pin(work) }) })
    }
}

// Shows: failed-operator
#[tokio::test(flavor = "multi_thread")]
async fn failed_operator_restarts_alone_after_growing_pauses_while_a_cluster_runs() {
    let folder = tempfile::tempdir().unwrap();
    let place = folder.path().join("family");
    let fork = ForkVersion::new([0, 0xde, 0x30, 1]);
    let create = move || {
        create_cluster(&Creation::for_tests(&place, 4, fork), Keys::Fresh(1), &mut |_, _| true)
    };
    let home = tokio::task::spawn_blocking(create).await.unwrap().unwrap().folders[0].clone();
    let settings = Settings {
        beacon_nodes: vec![beacon_node(fork).await],
        time_servers: Vec::new(),
        map_ports: false,
        ..Settings::load(&home).unwrap()
    };
    let (cluster_started, mut cluster_starts) = mpsc::unbounded_channel();
    let observer = Arc::new(move |_, _, event: &NodeEvent| {
        if matches!(event, NodeEvent::Started { .. }) {
            let _ = cluster_started.send(());
        }
    });
    let (started, mut runs) = mpsc::unbounded_channel();
    let (paused, mut pauses) = mpsc::unbounded_channel();
    let stop = CancellationToken::new();
    let installation = Installation::at(folder.path().join("state"));
    let control = Control {
        stop: stop.clone(),
        runners: vec![Arc::new(Controlled(started))],
        ..Control::default()
    };
    let node = tokio::spawn(async move {
        let pause = move |attempts: u32| {
            let _ = paused.send(attempts);
            Duration::from_millis(20)
        };
        run_with(&home, settings, installation, observer, control, &pause, TaskMonitor::default())
            .await
    });
    cluster_starts.recv().await.unwrap();

    let mut run = runs.recv().await.unwrap();
    for (failures, error) in
        (1..).zip([Some(DriverError::Signer), None, Some(DriverError::Network)])
    {
        // The node also asks for a pause when no runner waits for one.
        pauses.recv().await.unwrap();
        match error {
            Some(error) => run.fail.send(error).unwrap(),
            None => drop(run.fail),
        }
        run.stop.cancelled().await;
        assert_eq!(pauses.recv().await, Some(failures));
        run = runs.recv().await.expect("the node still runs");
    }
    stop.cancel();
    node.await.unwrap().unwrap();
    assert!(cluster_starts.try_recv().is_err(), "the cluster has started once");
}

// Shows: corrected-beacon-node
#[tokio::test(flavor = "multi_thread")]
async fn corrected_beacon_node_is_used_without_a_restart() {
    for knows_chain in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        let home = folder.path().join("home");
        std::fs::create_dir(&home).unwrap();
        if knows_chain {
            KnownChain::read(&home, |_| true).store(&chain_spec(ForkName::Fulu, 32)).await;
        }
        let settings = Settings {
            beacon_nodes: vec!["http://127.0.0.1:1".into()],
            time_servers: Vec::new(),
            ..Settings::default()
        };
        let (started, mut runs) = mpsc::unbounded_channel();
        let stop = CancellationToken::new();
        let control =
            Control { runners: vec![Arc::new(Controlled(started))], ..Control::from(stop.clone()) };
        let installation = Installation::at(folder.path().join("state"));
        let at = home.clone();
        let node = tokio::spawn(async move {
            let observer = Arc::new(|_, _, _: &NodeEvent| {});
            let pause = |_: u32| Duration::from_hours(24);
            run_with(&at, settings, installation, observer, control, &pause, TaskMonitor::default())
                .await
        });

        // With a known chain, the runner starts although no beacon node has responded.
        let _first_run = if knows_chain { runs.recv().await } else { None };
        let mut window = loop {
            match Client::connect(&home, Role::Window).await {
                Ok(window) => break window,
                Err(_) => tokio::task::yield_now().await,
            }
        };
        let use_beacon_node = |url| ChangeSettingsRequest {
            beacon_nodes: Some(vec![url]),
            ..ChangeSettingsRequest::default()
        };
        let corrected = beacon_node(ForkVersion::new([0, 0xde, 0x30, 1])).await;
        window.change_settings(use_beacon_node(corrected)).await.unwrap();
        let run = tokio::time::timeout(Duration::from_mins(1), runs.recv()).await;
        let run = run.expect("the runner starts with the new address").unwrap();

        // From now on, a change must not interrupt the duties.
        let later = window.change_settings(use_beacon_node("http://127.0.0.1:2".into())).await;
        assert!(later.unwrap().restart_needed && !run.stop.is_cancelled());
        stop.cancel();
        node.await.unwrap().unwrap();
    }
}

// Shows: late-beacon-node
#[tokio::test(start_paused = true)]
async fn node_uses_the_known_chain_while_no_beacon_node_responds() {
    let folder = tempfile::tempdir().unwrap();
    let spec = chain_spec(ForkName::Fulu, 32);
    let known = || KnownChain::read(folder.path(), |_| true);
    known().store(&spec).await;
    let settings =
        Settings { beacon_nodes: vec!["http://127.0.0.1:1".into()], ..Settings::default() };
    let (events, _unread) = StatusSender::new();
    let connected =
        connect(&settings, &events, &CancellationToken::new(), Some(&known())).await.unwrap();
    let connected = connected.unwrap();
    assert_eq!((connected.spec, connected.is_confirmed), (spec, false));
}

#[tokio::test(flavor = "multi_thread")]
async fn panicking_task_ends_the_node_with_an_alert() {
    let mut node = Broken::start(|_| Duration::from_secs(600)).await;
    assert_eq!(node.next().await.0, "critical", "the cluster");
    let _panics = node.task_monitor.spawn("the task of a test", async { panic!("a fault") });
    let (state, text) = node.next().await;
    assert!(state == "critical" && text.contains("the task of a test"), "{text}");
    let ended = node.node.await.unwrap().unwrap_err();
    assert!(matches!(ended, RunError::Broken(hearth_runtime::DriverError::Part(_))), "{ended}");
}

#[tokio::test(flavor = "multi_thread")]
async fn restarted_task_raises_an_alert_and_the_node_continues() {
    let node = Broken::start(|_| Duration::from_secs(600)).await;
    let fails_once = node.task_monitor.spawn_restarting("the task of a test", false, |has_run| {
        assert!(std::mem::replace(has_run, true), "a fault");
        Box::pin(async {})
    });
    let window = Client::connect(&node.folder.path().join("home"), Role::Window).await.unwrap();
    let mut views = window.follow().unwrap();
    let alert = loop {
        views.next().await.unwrap();
        if let Some(alert) =
            views.view().unwrap().alerts.iter().find(|alert| alert.kind.code() == "task_restarted")
        {
            break alert.clone();
        }
    };
    assert!(alert.is_open() && alert.text.contains("the task of a test"), "{alert:?}");
    fails_once.await.unwrap();
    node.stop.cancel();
    node.node.await.unwrap().unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn panic_ends_the_node_with_an_alert_and_a_stop_without() {
    let mut node = Broken::start(|attempts| match attempts {
        1 => Duration::from_millis(500),
        _ => panic!("a fault"),
    })
    .await;
    let mut last = node.next().await.1;
    while !last.contains("your node stopped unexpectedly") {
        last = node.next().await.1;
    }
    assert!(last.contains("because of a bug"), "{last}");
    assert!(matches!(
        node.node.await.unwrap(),
        Err(RunError::Broken(hearth_runtime::DriverError::Fault))
    ));

    let mut node = Broken::start(|_| Duration::from_secs(600)).await;
    assert_eq!(node.next().await.0, "critical", "the cluster");
    node.stop.cancel();
    node.node.await.unwrap().unwrap();
    assert!(node.messages.try_recv().is_err());
}
