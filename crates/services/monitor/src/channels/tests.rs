use std::sync::atomic::{AtomicI32, Ordering};

use axum::Router;
use axum::routing::post;
use hearth_api::alerts::{Severity, Suppression};
use hearth_api::channels::{ChannelKind, ChannelTarget, TestChannelRequest};
use hearth_api::commands::{ChannelCommands, ChannelsRequest};
use hearth_api::view::ClusterView;
use hearth_files::state::CHANNELS;
use hearth_home::channels_file;
use hearth_status::{AlertEngine, Publisher, judge};
use hearth_testkit::cluster_view;
use hearth_types::ClusterId;
use serde_json::{Value, json};

use super::*;

fn alert(severity: &str) -> Alert {
    serde_json::from_value(json!({"kind": {"code": "disk_low", "free_mib": 9, "full_in_days": null},
        "cluster": null, "severity": severity, "since_ms": 1, "recovering_since_ms": null, "resolved_ms": null,
        "title": "Disk", "text": "It is full.", "action": "Make room.", "why": "", "rests": null}))
    .unwrap()
}

/// Starts a server that returns posted messages, and rejects those to `/no`.
async fn server() -> (String, mpsc::Receiver<Value>) {
    let (sender, received) = mpsc::channel(16);
    let take = move |axum::Json(body): axum::Json<Value>| async move {
        sender.send(body).await.unwrap();
    };
    let no = || async { (axum::http::StatusCode::FORBIDDEN, "hunter2 may not") };
    let router = Router::new().route("/hunter2", post(take)).route("/no/hunter2", post(no));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, router).await.unwrap() });
    (url, received)
}

fn open(folder: &Path, publisher: &Publisher) -> ChannelsHandle {
    let installation = Arc::new(Installation::at(folder.join("state")));
    let (dispatcher, handle) = AlertDispatcher::new(folder, installation, Lifetime::load(folder));
    tokio::spawn(dispatcher.run(publisher.watch()));
    handle
}

fn webhook(url: &str, least: Severity) -> SetChannelRequest {
    SetChannelRequest { id: None, target: Some(ChannelTarget::Webhook { url: url.into() }), least }
}

fn publish(publisher: &Publisher, alerts: Vec<Alert>) {
    let at_ms = publisher.current().at_ms + 1;
    publisher.publish(judge(NodeView { at_ms, alerts, ..NodeView::default() }));
}

#[tokio::test]
async fn severe_alert_and_its_end_are_sent_once() {
    let folder = tempfile::tempdir().unwrap();
    let (url, mut received) = server().await;
    let publisher = Publisher::new(judge(NodeView::default()));
    let handle = open(folder.path(), &publisher);
    let reply =
        handle.set_channel(webhook(&format!("{url}/hunter2"), Severity::Critical)).await.unwrap();
    assert_eq!(reply.channels[0].goes_to, format!("{url}/…"));

    publish(&publisher, vec![alert("warning")]);
    publish(&publisher, vec![alert("critical")]);
    let message = received.recv().await.unwrap();
    assert_eq!(
        (message["state"].as_str(), message["title"].as_str()),
        (Some("critical"), Some("Hearth: Disk"))
    );
    publish(&publisher, vec![alert("warning")]);
    publish(&publisher, vec![]);
    assert_eq!(received.recv().await.unwrap()["state"], "over", "a lower severity is not its end");

    let reply = handle.remove_channel(RemoveChannelRequest { id: 1 }).await.unwrap();
    assert_eq!(reply.channels, []);
    let reply = handle.set_channel(webhook(&url, Severity::Critical)).await.unwrap();
    assert_eq!(reply.channels[0].id, 2, "numbers of removed channels are not reused");
}

#[tokio::test]
async fn running_node_sends_alerts_to_restored_channels_and_keeps_its_own() {
    let [old, new] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [here, elsewhere] =
        [&old, &new].map(|folder| Installation::at(folder.path().join("state")));
    let [lost, publisher] = [(); 2].map(|()| Publisher::new(judge(NodeView::default())));
    let (url, mut received) = server().await;
    open(old.path(), &lost)
        .set_channel(webhook(&format!("{url}/hunter2"), Severity::Critical))
        .await
        .unwrap();
    let handle = open(new.path(), &publisher);
    assert!(!handle.load_restored().await);

    let content = channels_file::for_backup(old.path(), &here).unwrap();
    channels_file::restore(new.path(), &elsewhere, &content);
    channels_file::restore(new.path(), &elsewhere, b"of a second backup");
    assert!(handle.load_restored().await);
    publish(&publisher, vec![alert("critical")]);
    assert_eq!(received.recv().await.unwrap()["state"], "critical");
}

/// Restarts a node. Its first view has these alerts.
fn restart(folder: &Path, alerts: Vec<Alert>) -> Publisher {
    let publisher = Publisher::new(judge(NodeView { alerts, ..NodeView::default() }));
    let _handle = open(folder, &publisher);
    publisher
}

/// Waits until the file shows that the first channel has delivered this number of alerts without
/// their end.
async fn until_stored(folder: &Path, delivered: usize) {
    while AlertStore::load(folder).delivered(1).len() != delivered {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test]
async fn restart_repeats_no_message_and_reports_an_end_that_the_node_missed() {
    let folder = tempfile::tempdir().unwrap();
    let (url, mut received) = server().await;
    let one = |since_ms: u64| Alert { since_ms, title: format!("{since_ms}"), ..alert("critical") };
    let mut titles = async |count: usize| {
        let mut titles = BTreeSet::new();
        for _ in 0..count {
            titles.insert(received.recv().await.unwrap()["title"].as_str().unwrap().to_owned());
        }
        titles.into_iter().collect::<Vec<_>>()
    };
    let node = Publisher::new(judge(NodeView::default()));
    let handle = open(folder.path(), &node);
    handle.set_channel(webhook(&format!("{url}/hunter2"), Severity::Critical)).await.unwrap();
    publish(&node, vec![one(1)]);
    assert_eq!(titles(1).await, ["Hearth: 1"]);
    until_stored(folder.path(), 1).await;
    drop(node);

    let node = restart(folder.path(), vec![one(1)]);
    publish(&node, vec![one(1), one(2)]);
    assert_eq!(titles(1).await, ["Hearth: 2"], "the first one lasts");
    until_stored(folder.path(), 2).await;
    drop(node);

    let node = restart(folder.path(), vec![]);
    assert_eq!(titles(2).await, ["Hearth: resolved: 1", "Hearth: resolved: 2"]);
    until_stored(folder.path(), 0).await;
    drop(node);

    let node = restart(folder.path(), vec![]);
    publish(&node, vec![one(3)]);
    assert_eq!(titles(1).await, ["Hearth: 3"], "each end is sent once");
}

#[tokio::test]
async fn only_a_delivery_that_was_not_stored_is_repeated() {
    let folder = tempfile::tempdir().unwrap();
    let (url, mut received) = server().await;
    let node = Publisher::new(judge(NodeView::default()));
    let handle = open(folder.path(), &node);
    handle.set_channel(webhook(&format!("{url}/hunter2"), Severity::Critical)).await.unwrap();
    publish(&node, vec![alert("critical")]);
    assert_eq!(received.recv().await.unwrap()["state"], "critical");
    until_stored(folder.path(), 1).await;
    drop(node);

    // The node was killed before it wrote the file.
    std::fs::remove_file(folder.path().join("alerts.json")).unwrap();
    let node = restart(folder.path(), vec![alert("critical")]);
    assert_eq!(received.recv().await.unwrap()["state"], "critical");
    publish(&node, vec![]);
    assert_eq!(received.recv().await.unwrap()["state"], "over");
}

#[test]
fn message_names_the_cluster_if_there_are_several() {
    let cluster = |id, name: &str| ClusterView {
        id: ClusterId::new([id; 32]),
        name: name.into(),
        ..cluster_view()
    };
    let one = vec![cluster(1, "family")];
    let two = vec![cluster(1, "family"), cluster(2, "office")];
    for (clusters, title) in [(one, "Hearth: Disk"), (two, "Hearth: family: Disk")] {
        let target = ChannelTarget::Webhook { url: "https://example.org".into() };
        let mut channel =
            Channel::new(StoredChannel { id: 1, least: Severity::Warning, target }, Vec::new());
        let alerts = vec![Alert { cluster: Some(ClusterId::new([1; 32])), ..alert("critical") }];
        channel.update(
            1,
            QuietPolicy::HoldNothing,
            &NodeView { clusters, alerts, ..NodeView::default() },
        );
        assert_eq!(channel.outbox.start_delivery(1).unwrap().title, title);
    }
}

#[tokio::test]
async fn test_message_reports_its_delivery_without_secrets() {
    let folder = tempfile::tempdir().unwrap();
    let (url, mut received) = server().await;
    let publisher = Publisher::new(judge(NodeView::default()));
    let handle = open(folder.path(), &publisher);
    handle.set_channel(webhook(&format!("{url}/hunter2"), Severity::Warning)).await.unwrap();
    handle.set_channel(webhook(&format!("{url}/no/hunter2"), Severity::Warning)).await.unwrap();
    let reply = handle.test_channel(TestChannelRequest { id: 1 }).await.unwrap();
    assert_eq!(received.recv().await.unwrap()["state"], "test");
    assert_eq!(reply.channels[0].last.as_ref().map(|last| last.error.clone()), Some(None));

    let refused = handle.test_channel(TestChannelRequest { id: 2 }).await.unwrap_err();
    assert_eq!(refused.code, ErrorCode::NotDelivered);
    assert!(refused.details.as_ref().is_some_and(|details| details.contains("403")), "{refused:?}");
    let shown = handle.channels(ChannelsRequest {}).await.unwrap();
    assert!(!format!("{refused:?} {shown:?}").contains("hunter2"));
    let sealed = std::fs::read(folder.path().join(CHANNELS)).unwrap();
    assert!(!sealed.windows(7).any(|bytes| bytes == b"hunter2"));
    assert_eq!(
        handle.test_channel(TestChannelRequest { id: 3 }).await.unwrap_err().code,
        ErrorCode::ValueRefused
    );
}

#[tokio::test]
async fn failing_channel_is_reported_only_through_others() {
    let folder = tempfile::tempdir().unwrap();
    let (url, mut received) = server().await;
    let publisher = Publisher::new(judge(NodeView::default()));
    let handle = open(folder.path(), &publisher);
    handle.set_channel(webhook(&format!("{url}/hunter2"), Severity::Warning)).await.unwrap();
    let fails = |channel: u32| {
        let kind =
            AlertKind::ChannelFails { channel, kind: ChannelKind::Email, goes_to: "m".into() };
        Alert { kind, title: format!("{channel} fails"), ..alert("warning") }
    };
    publish(&publisher, vec![fails(1), fails(2)]);
    assert_eq!(received.recv().await.unwrap()["title"], "Hearth: 2 fails");
    publish(&publisher, vec![]);
    assert_eq!(received.recv().await.unwrap()["title"], "Hearth: resolved: 2 fails");
}

#[tokio::test]
async fn quiet_hours_allow_only_critical_alerts() {
    let folder = tempfile::tempdir().unwrap();
    let (url, mut received) = server().await;
    let publisher = Publisher::new(judge(NodeView::default()));
    let at_three = |publisher: &Publisher| {
        let installation = Arc::new(Installation::at(folder.path().join("state")));
        let (mut dispatcher, handle) =
            AlertDispatcher::new(folder.path(), installation, Lifetime::load(folder.path()));
        dispatcher.local = |_| LocalTime { day: 1, minute: 3 * 60 };
        let posted = dispatcher.channel_state();
        tokio::spawn(dispatcher.run(publisher.watch()));
        (handle, posted)
    };
    let (handle, _) = at_three(&publisher);
    handle.set_channel(webhook(&format!("{url}/hunter2"), Severity::Warning)).await.unwrap();
    let night = QuietHours { from_minute: 22 * 60, to_minute: 7 * 60 };
    let reply = handle.set_quiet_hours(SetQuietHoursRequest { hours: Some(night) }).await.unwrap();
    assert_eq!(reply.telling.quiet, Some(night));
    let disk = |since_ms, severity| Alert { since_ms, ..alert(severity) };
    publish(&publisher, vec![disk(1, "warning"), disk(2, "critical")]);
    assert_eq!(received.recv().await.unwrap()["state"], "critical");
    let no_hours =
        SetQuietHoursRequest { hours: Some(QuietHours { from_minute: 9, to_minute: 9 }) };
    assert_eq!(handle.set_quiet_hours(no_hours).await.unwrap_err().code, ErrorCode::ValueRefused);
    handle.set_quiet_hours(SetQuietHoursRequest::default()).await.unwrap();
    assert_eq!(received.recv().await.unwrap()["state"], "warning", "afterwards");
    handle.set_quiet_hours(SetQuietHoursRequest { hours: Some(night) }).await.unwrap();

    let quiet = Publisher::new(judge(NodeView::default()));
    let (again, mut posted) = at_three(&quiet);
    assert_eq!(again.channels(ChannelsRequest {}).await.unwrap().telling.quiet, Some(night));
    posted.wait_for(|posted| posted.quiet).await.unwrap();
}

#[tokio::test]
async fn digest_is_sent_at_nine_unless_turned_off() {
    static DAY: AtomicI32 = AtomicI32::new(1);
    let folder = tempfile::tempdir().unwrap();
    let (url, mut received) = server().await;
    let publisher = Publisher::new(judge(NodeView::default()));
    let (mut dispatcher, handle) = AlertDispatcher::new(
        folder.path(),
        Arc::new(Installation::at(folder.path().join("s"))),
        Lifetime::load(folder.path()),
    );
    dispatcher.local = |_| LocalTime { day: DAY.load(Ordering::SeqCst), minute: 9 * 60 };
    tokio::spawn(dispatcher.run(publisher.watch()));
    handle.set_channel(webhook(&format!("{url}/hunter2"), Severity::Critical)).await.unwrap();
    let muted = MuteKindRequest { kind: "disk_low".into(), muted: true };
    assert_eq!(handle.mute_kind(muted).await.unwrap().telling.muted, ["disk_low"]);
    let resting = || Alert { rests: Some(Suppression::Muted), ..alert("warning") };
    publish(&publisher, vec![resting(), Alert { since_ms: 2, ..alert("critical") }]);
    assert_eq!(received.recv().await.unwrap()["state"], "critical");
    DAY.store(2, Ordering::SeqCst);
    publish(&publisher, vec![resting()]);
    let mut messages = BTreeMap::new();
    for _ in 0..2 {
        let message = received.recv().await.unwrap();
        messages.insert(
            message["state"].as_str().unwrap().to_owned(),
            message["message"].as_str().unwrap().to_owned(),
        );
    }
    assert!(
        messages.contains_key("over") && messages["digest"].starts_with("- Disk: ongoing for "),
        "{messages:?}"
    );

    assert!(!handle.set_digest(SetDigestRequest { on: false }).await.unwrap().telling.digest);
    DAY.store(3, Ordering::SeqCst);
    publish(&publisher, vec![resting(), Alert { since_ms: 3, ..alert("critical") }]);
    assert_eq!(received.recv().await.unwrap()["state"], "critical");
    for wrong in ["", "Disk", "disk low", "disk_lwo"] {
        let wrong = MuteKindRequest { kind: wrong.into(), muted: true };
        assert_eq!(handle.mute_kind(wrong).await.unwrap_err().code, ErrorCode::ValueRefused);
    }
    let loud = MuteKindRequest { kind: "disk_low".into(), muted: false };
    assert_eq!(handle.mute_kind(loud).await.unwrap().telling.muted, Vec::<String>::new());
}

#[tokio::test]
async fn invalid_channel_changes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let publisher = Publisher::new(judge(NodeView::default()));
    let handle = open(folder.path(), &publisher);
    for wrong in [
        webhook("hooks.example", Severity::Info),
        SetChannelRequest { id: None, target: None, least: Severity::Info },
        SetChannelRequest { id: Some(1), target: None, least: Severity::Info },
    ] {
        assert_eq!(handle.set_channel(wrong).await.unwrap_err().code, ErrorCode::ValueRefused);
    }
    assert!(!folder.path().join(CHANNELS).exists());
    for _ in 0..MAX_CHANNELS {
        handle.set_channel(webhook("https://hooks.example/a", Severity::Info)).await.unwrap();
    }
    let full =
        handle.set_channel(webhook("https://hooks.example/a", Severity::Info)).await.unwrap_err();
    assert_eq!(full.code, ErrorCode::ValueRefused);
}

#[tokio::test]
async fn unreadable_channels_raise_an_alert_and_are_not_replaced() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join(CHANNELS);
    std::fs::write(&file, b"hearth-sealed-channels-1\nnot for us").unwrap();
    let publisher = Publisher::new(judge(NodeView::default()));
    let installation = Arc::new(Installation::at(folder.path().join("state")));
    let (dispatcher, handle) =
        AlertDispatcher::new(folder.path(), installation, Lifetime::load(folder.path()));
    let mut posted = dispatcher.channel_state();
    tokio::spawn(dispatcher.run(publisher.watch()));
    let refused = handle.channels(ChannelsRequest {}).await.unwrap_err();
    assert_eq!(refused.code, ErrorCode::Unreadable);
    assert!(handle.set_channel(webhook("https://hooks.example/a", Severity::Info)).await.is_err());

    let unsent = posted
        .wait_for(|posted| posted.incidents.channels_unreadable.is_some())
        .await
        .unwrap()
        .clone();
    let mut view = NodeView::default();
    view.node.incidents = unsent.incidents;
    let mut alerts = AlertEngine::default();
    alerts.update(1, &view);
    let alert = alerts.current().remove(0);
    assert_eq!(
        (alert.title.as_str(), alert.severity),
        ("Alerts aren't being sent", Severity::Warning)
    );
    assert!(alert.action.is_some_and(|action| action.contains("channels.sealed")));

    std::fs::remove_file(file).unwrap();
    handle.set_channel(webhook("https://hooks.example/a", Severity::Info)).await.unwrap();
    posted.wait_for(|posted| posted.incidents.channels_unreadable.is_none()).await.unwrap();
}

#[tokio::test]
async fn heartbeat_calls_only_while_the_node_signs() {
    let folder = tempfile::tempdir().unwrap();
    let (called, mut calls) = mpsc::channel(16);
    let take = move || async move { called.clone().send(()).await.unwrap() };
    let router = Router::new().route("/ping/hunter2", axum::routing::get(take));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, router).await.unwrap() });
    let on = |url: &str| SetHeartbeatRequest { url: Some(url.into()) };
    let ping = format!("{url}/ping/hunter2");

    let publisher = Publisher::new(judge(NodeView::default()));
    let handle = open(folder.path(), &publisher);
    assert_eq!(
        handle.set_heartbeat(on("hunter2")).await.unwrap_err().code,
        ErrorCode::ValueRefused
    );
    let reply = handle.set_heartbeat(on(&ping)).await.unwrap();
    let heartbeat = reply.heartbeat.unwrap();
    assert_eq!(
        (heartbeat.last, heartbeat.withheld.as_deref()),
        (None, Some("the node is starting"))
    );
    assert!(calls.try_recv().is_err(), "it does not sign");

    let cluster = json!({"id": format!("0x{}", "1".repeat(64)), "name": "Family", "stage": "active", "refuses": null,
        "needed": 1, "validators": 1, "next_duty": null, "strip": [],
        "seats": [{"number": 1, "nickname": null, "me": true, "state": "here", "path": "direct", "dialled_in": false,
                   "rtt_ms": null, "last_seen_ms": null, "client": null, "version": null, "clock_offset_ms": null}],
        "effectiveness": {"day": null, "week": null, "month": null},
        "health": {"flame": "ash", "sentence": "", "here": 0, "spare": 0}});
    let mut signs = NodeView {
        at_ms: 9,
        clusters: vec![hearth_testkit::cluster_with(&cluster)],
        ..NodeView::default()
    };
    signs.node.state = hearth_api::view::NodeState::Running;
    publisher.publish(judge(signs));
    calls.recv().await.unwrap();
    // After another setup, even after a restart, the reply contains the result of a call.
    let handle = open(folder.path(), &publisher);
    assert_eq!(
        handle.channels(ChannelsRequest {}).await.unwrap().heartbeat.unwrap().goes_to,
        format!("{url}/…")
    );
    let reply = handle.set_heartbeat(on(&ping)).await.unwrap();
    assert_eq!(reply.heartbeat.clone().unwrap().last.unwrap().error, None);
    let missing =
        handle.set_heartbeat(on(&format!("{url}/hunter2"))).await.unwrap().heartbeat.unwrap();
    assert!(missing.last.clone().unwrap().error.unwrap().contains("404"), "{missing:?}");
    let sealed = std::fs::read(folder.path().join(CHANNELS)).unwrap();
    assert!(!sealed.windows(7).any(|bytes| bytes == b"hunter2"));
    assert!(!format!("{reply:?} {missing:?}").contains("hunter2"));
    assert_eq!(handle.set_heartbeat(SetHeartbeatRequest::default()).await.unwrap().heartbeat, None);
}
