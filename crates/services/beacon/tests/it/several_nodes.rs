//! Several nodes as one client: failover for queries, submissions to all, one network for all.

use std::net::SocketAddr;
use std::time::Duration;

use crate::support::{
    Act, FakeNode, SHORT_TIMEOUTS, ask, connected, first_events, respond, submission, unused_url,
};
use hearth_beacon::{
    BeaconNodes, ChainEvent, ConnectError, Difference, NodeUrl, Progress, Timeouts, check_nodes,
    connect, resume, search,
};
use hearth_duties::{BeaconFailure, BeaconRequest, BeaconResponse};
use hearth_testkit::LATE;
use hearth_types::{
    AttestationData, AttesterDuty, Checkpoint, CommitteeIndex, Epoch, ForkName, Root,
    SignatureBytes, SingleAttestation, Slot, UnixMillis, ValidatorIndex,
};
use serde_json::{Value, json};

const DATA: &str = "/eth/v1/validator/attestation_data";
const DUTIES: &str = "/eth/v1/validator/duties/attester/4";
const POOL: &str = "/eth/v2/beacon/pool/attestations";
const SYNCING: &str = "/eth/v1/node/syncing";
const SPEC: &str = "/eth/v1/config/spec";
const SOON_MS: u64 = 500;
const PLENTY_MS: u64 = 60_000;

pub(crate) async fn data(nodes: &BeaconNodes) -> Result<AttestationData, BeaconFailure> {
    match ask(nodes, PLENTY_MS, BeaconRequest::AttestationData { slot: Slot::new(34) }).await {
        BeaconResponse::AttestationData { data, .. } => data,
        other => panic!("{other:?}"),
    }
}

/// Requests data that any single node can return.
pub(crate) async fn duties(nodes: &BeaconNodes) -> Result<Vec<AttesterDuty>, BeaconFailure> {
    let validators = [7, 9, 12].map(ValidatorIndex::new).to_vec();
    match ask(nodes, PLENTY_MS, BeaconRequest::AttesterDuties { epoch: Epoch::new(4), validators })
        .await
    {
        BeaconResponse::AttesterDuties { duties, .. } => duties,
        other => panic!("{other:?}"),
    }
}

fn attestation(validator: u64, slot: u64) -> SingleAttestation {
    let checkpoint =
        |epoch| Checkpoint { epoch: Epoch::new(epoch), root: Root::new([epoch as u8; 32]) };
    SingleAttestation {
        committee_index: CommitteeIndex::new(1),
        attester_index: ValidatorIndex::new(validator),
        data: AttestationData {
            slot: Slot::new(slot),
            index: CommitteeIndex::new(0),
            beacon_block_root: Root::new([9; 32]),
            source: checkpoint(3),
            target: checkpoint(4),
        },
        signature: SignatureBytes::new([validator as u8; 96]),
    }
}

pub(crate) async fn submit(
    nodes: &BeaconNodes,
    budget_ms: u64,
    slot: u64,
    validators: &[u64],
) -> Result<(), BeaconFailure> {
    let attestations = validators.iter().map(|validator| attestation(*validator, slot)).collect();
    let query = submission(Slot::new(slot), attestations);
    match ask(nodes, budget_ms, query).await {
        BeaconResponse::Submitted { outcome, .. } => outcome,
        other => panic!("{other:?}"),
    }
}

/// Rejection as Teku writes it, with the index of an entry as text.
fn refusal(failures: &[(u64, &str)]) -> Act {
    let failure =
        |(index, message): &(u64, &str)| json!({ "index": index.to_string(), "message": message });
    let failures: Vec<Value> = failures.iter().map(failure).collect();
    respond(400, &json!({ "code": 400, "message": "some failed", "failures": failures }))
}

#[tokio::test]
async fn head_events_show_the_delay_of_a_node() {
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    let news = |slot: u64| {
        format!("event: head\r\ndata: {{\"slot\":\"{slot}\",\"block\":\"0x00\"}}\r\n\r\n")
    };
    assert_eq!(now().millis_since(spec.slot_start(Slot::new(34))), 700);
    let stream = [news(34), news(33), news(34), news(34)].concat();
    node.script("/eth/v1/events", [Act::Say(200, stream)]);
    let mut status = nodes.status();
    let seen = async {
        status.wait_for(|all| all[0].head_delay_ms.is_some()).await.unwrap()[0].head_delay_ms
    };
    let delay = tokio::select! {
        delay = seen => delay,
        () = nodes.keep_listening(now, |_| {}) => unreachable!(),
    };
    assert_eq!(delay, Some(700));
    nodes.check().await;
    assert_eq!(status.borrow()[0].head_delay_ms, Some(700), "a check removed it");
}

#[tokio::test]
async fn reorg_that_may_change_proposers_is_reported() {
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    let slot = spec.first_slot(spec.epoch_of(Slot::new(34)));
    let news =
        format!("event: chain_reorg\r\ndata: {{\"slot\":\"{slot}\",\"depth\":\"1\"}}\r\n\r\n");
    node.script("/eth/v1/events", [Act::Say(200, news)]);
    let received = tokio::sync::Notify::new();
    tokio::select! {
        () = received.notified() => {}
        () = nodes.keep_listening(now, |news| if news == ChainEvent::ProposersChanged { received.notify_one() }) => unreachable!(),
    }
}

#[tokio::test]
async fn too_long_event_line_ends_the_stream_until_it_is_reopened() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    // Valid JSON, so that a complete read would report it.
    let long = format!("data: {{\"slot\":\"34\",\"block\":\"{}\"}}\n\n", "0".repeat(20_000));
    let news = |line: &str| Act::Say(200, line.into());
    node.script("/eth/v1/events", [news(&long), news("data: {\"slot\":\"35\"}\n\n")]);
    // The next attempt follows after half a minute.
    tokio::time::pause();
    assert_eq!(first_events(&nodes, 1).await, [ChainEvent::BlockCame(Slot::new(35))]);
}

#[tokio::test]
async fn block_event_needs_every_healthy_node() {
    // Last known head of the second node. The third node is syncing, so it does not count.
    for (name, second, reported) in
        [("the other has it", "34", true), ("the other is behind", "33", false)]
    {
        let all = [FakeNode::healthy().await, FakeNode::healthy().await, FakeNode::healthy().await];
        all[1].change(SYNCING, |body| body["data"]["head_slot"] = json!(second));
        all[2].change(SYNCING, |body| {
            body["data"]["is_syncing"] = json!(true);
            body["data"]["head_slot"] = json!("3");
        });
        let urls: Vec<NodeUrl> = all.iter().map(FakeNode::url).collect();
        let (nodes, _) = connected(&urls, Timeouts::default()).await;
        all[0].script("/eth/v1/events", [Act::Say(200, "data: {\"slot\":\"34\"}\n\n".into())]);
        let events = std::sync::Mutex::new(Vec::new());
        let mut status = nodes.status();
        status.borrow_and_update();
        let measured = status.wait_for(|all| all[0].head_slot == Some(Slot::new(34)));
        tokio::select! {
            biased;
            () = nodes.keep_listening(now, |news| events.lock().unwrap().push(news)) => unreachable!(),
            _ = measured => {}
        }
        let expected = reported.then_some(ChainEvent::BlockCame(Slot::new(34)));
        assert_eq!(*events.lock().unwrap(), expected.into_iter().collect::<Vec<_>>(), "{name}");
    }
}

/// Time in slot 34 of the chain in `tests/vectors`.
fn now() -> UnixMillis {
    UnixMillis::new(1_700_000_204_700)
}

#[tokio::test]
async fn found_nodes_are_described_and_silent_ones_have_an_error() {
    let node = FakeNode::healthy().await;
    let urls = vec![node.url(), unused_url()];
    let [found, silent] = check_nodes(urls, Timeouts::default()).await.try_into().unwrap();
    assert!(
        found.version.is_some() && found.network.is_some() && found.syncing.is_some(),
        "{found:?}"
    );
    assert_eq!((silent.network, silent.error.is_some()), (None, true));
}

#[tokio::test]
async fn search_returns_only_beacon_nodes() {
    let node = FakeNode::healthy().await;
    let other = FakeNode::healthy().await;
    other.script_all(&Act::Say(200, "<html>a printer</html>".into()));
    let address =
        |url: NodeUrl| -> SocketAddr { url.to_string()["http://".len()..].parse().unwrap() };
    let addresses = vec![address(other.url()), address(unused_url()), address(node.url())];
    let found = search(addresses).await;
    assert_eq!(
        found.iter().map(|found| found.url.clone()).collect::<Vec<_>>(),
        [node.url().redacted()]
    );
    assert!(found[0].syncing.is_some() && found[0].error.is_none(), "{found:?}");
}

#[tokio::test]
async fn only_the_first_healthy_node_is_asked() {
    let first = FakeNode::healthy().await;
    let second = FakeNode::healthy().await;
    let (nodes, _) = connected(&[first.url(), second.url()], Timeouts::default()).await;
    assert!(duties(&nodes).await.is_ok());
    assert_eq!((first.seen(DUTIES).len(), second.seen(DUTIES).len()), (1, 0));
}

// Shows: faulty-beacon-node
#[tokio::test]
async fn next_node_is_asked_whatever_is_wrong_with_the_first() {
    let wrong_slot = include_str!("../vectors/attestation_data.json").replace("34", "33");
    for (name, act) in [
        ("hangs", Act::Hang),
        ("endless", Act::Endless),
        ("breaks off", Act::BreakOff),
        ("503", Act::Say(503, String::new())),
        ("400", Act::Say(400, String::new())),
        ("malformed", Act::Say(200, "{".into())),
        ("wrong slot", Act::Say(200, wrong_slot)),
        ("redirect", Act::Redirect("http://127.0.0.1:9/".into())),
    ] {
        let first = FakeNode::healthy().await;
        let second = FakeNode::healthy().await;
        let (nodes, _) = connected(&[first.url(), second.url()], SHORT_TIMEOUTS).await;
        first.script(DATA, [act]);
        let data = data(&nodes).await.unwrap();
        assert_eq!(data.slot, Slot::new(34), "{name}");
        // A request that times out is sent again.
        assert_eq!((first.seen(DATA).len(), second.seen(DATA).len()), (1, 1), "{LATE} {name}");
        assert!(nodes.status().borrow()[0].last_error.is_some(), "{name}");
    }
}

// Shows: beacon-node-disagreement, beacon-node-majority
#[tokio::test]
async fn attestation_needs_checkpoints_that_a_majority_sees() {
    const LIES: [&str; 2] = ["aa", "bb"];
    // For each node the byte of the target that it sees, and the expected target.
    for (name, seen, voted) in [
        ("all the same", &["55", "55", "55"][..], Some("55")),
        ("the first alone", &["aa", "55", "55"], Some("55")),
        ("the last alone", &["55", "55", "aa"], Some("55")),
        ("two that differ", &["55", "aa"], None),
        ("three that differ", &["55", "aa", "bb"], None),
        ("one is down", &["55", "", "55"], Some("55")),
        ("one is down, the others differ", &["", "55", "aa"], None),
        ("one is left", &["", "", "aa"], Some("aa")),
    ] {
        let mut all = Vec::new();
        for byte in seen {
            let node = FakeNode::healthy().await;
            match *byte {
                "" => node.script(DATA, [Act::Say(500, String::new())]),
                byte => node.change(DATA, |body| {
                    body["data"]["target"]["root"] = json!(format!("0x{}", byte.repeat(32)));
                    // Their heads differ as well.
                    let head = if LIES.contains(&byte) { "99" } else { "33" };
                    body["data"]["beacon_block_root"] = json!(format!("0x{}", head.repeat(32)));
                }),
            }
            all.push(node);
        }
        let urls: Vec<_> = all.iter().map(FakeNode::url).collect();
        let (nodes, _) = connected(&urls, Timeouts::default()).await;
        let slot = Slot::new(34);
        let reply = ask(&nodes, SOON_MS, BeaconRequest::AttestationData { slot }).await;
        let BeaconResponse::AttestationData { data, .. } = reply else { panic!("{reply:?}") };
        let target = data.as_ref().map(|data| data.target.root.to_string()[2..4].to_owned());
        match voted {
            Some(voted) => assert_eq!(target.as_deref(), Ok(voted), "{name}"),
            None => {
                let words = target.unwrap_err().to_string();
                assert!(words.contains("different checkpoints"), "{name}: {words}");
            }
        }
    }
}

#[tokio::test]
async fn most_common_head_is_attested_if_checkpoints_agree() {
    for (name, seen, voted) in [
        ("the first is behind", ["11", "22", "22"], "22"),
        ("the last is behind", ["22", "22", "11"], "22"),
        ("three heads: that of the first", ["11", "22", "33"], "11"),
    ] {
        let mut all = Vec::new();
        for byte in seen {
            let node = FakeNode::healthy().await;
            node.change(DATA, |body| {
                body["data"]["beacon_block_root"] = json!(format!("0x{}", byte.repeat(32)));
            });
            all.push(node);
        }
        let urls: Vec<_> = all.iter().map(FakeNode::url).collect();
        let (nodes, _) = connected(&urls, Timeouts::default()).await;
        let head = data(&nodes).await.unwrap().beacon_block_root.to_string();
        assert_eq!(head[2..4], *voted, "{name}");
    }
}

#[tokio::test]
async fn node_on_another_fork_is_asked_last_until_it_agrees() {
    let all = [FakeNode::healthy().await, FakeNode::healthy().await, FakeNode::healthy().await];
    let urls: Vec<NodeUrl> = all.iter().map(FakeNode::url).collect();
    let (nodes, _) = connected(&urls, Timeouts::default()).await;
    let sees = |target: &str| {
        all[0].change(DATA, |body| {
            body["data"]["target"]["root"] = json!(format!("0x{}", target.repeat(32)));
        });
    };
    let right = include_str!("../vectors/attestation_data.json");
    let right = serde_json::from_str::<Value>(right).unwrap()["data"]["target"]["root"].clone();
    for (target, asked) in [("99", 1), (&right.as_str().unwrap()[2..4], 0)] {
        sees(target);
        // Two agreeing nodes are enough and may be faster than the first one. Then the status of
        // the first one does not change.
        while nodes.status().borrow()[0].dissents != (asked == 1) {
            assert!(data(&nodes).await.is_ok());
        }
        let before = all[asked].seen(DUTIES).len();
        assert!(duties(&nodes).await.is_ok());
        assert_eq!(all[asked].seen(DUTIES).len(), before + 1, "{target}");
    }
}

#[tokio::test]
async fn silent_node_is_skipped_until_the_next_check() {
    let first = FakeNode::healthy().await;
    let second = FakeNode::healthy().await;
    let (nodes, _) = connected(&[first.url(), second.url()], SHORT_TIMEOUTS).await;
    let right = Act::Say(200, include_str!("../vectors/duties.json").to_owned());
    first.script(DUTIES, [Act::Hang, right]);
    let mut status = nodes.status();
    assert!(duties(&nodes).await.is_ok() && duties(&nodes).await.is_ok());
    assert_eq!((first.seen(DUTIES).len(), second.seen(DUTIES).len()), (1, 2), "{LATE}");
    assert!(status.borrow_and_update()[0].slow);

    nodes.check().await;
    assert!(status.has_changed().unwrap() && status.borrow()[0].usable());
    assert!(duties(&nodes).await.is_ok());
    assert_eq!((first.seen(DUTIES).len(), second.seen(DUTIES).len()), (2, 2), "{LATE}");
}

#[tokio::test]
async fn unplugged_node_gets_no_requests_until_its_drill_is_over() {
    let first = FakeNode::healthy().await;
    let second = FakeNode::healthy().await;
    let (nodes, _) = connected(&[first.url(), second.url()], Timeouts::default()).await;
    nodes.unplug_first(true);
    for check_first in [false, true] {
        if check_first {
            nodes.check().await;
        }
        assert!(duties(&nodes).await.is_ok());
    }
    assert_eq!((first.seen(DUTIES).len(), second.seen(DUTIES).len()), (0, 2));
    assert!(!nodes.status().borrow()[0].reachable);
    nodes.unplug_first(false);
    nodes.check().await;
    assert!(duties(&nodes).await.is_ok());
    assert_eq!((first.seen(DUTIES).len(), second.seen(DUTIES).len()), (1, 2));
}

#[tokio::test]
async fn node_with_offline_client_or_old_head_is_second_choice() {
    for (field, value) in [("el_offline", json!(true)), ("head_slot", json!("3"))] {
        let first = FakeNode::healthy().await;
        let second = FakeNode::healthy().await;
        first.change(SYNCING, |body| body["data"][field] = value);
        let (nodes, _) = connected(&[first.url(), second.url()], Timeouts::default()).await;
        let old_head = Root::new([0x11; 32]);
        first.change(DATA, |body| body["data"]["beacon_block_root"] = json!(old_head));
        assert!(duties(&nodes).await.is_ok());
        assert_eq!((first.seen(DUTIES).len(), second.seen(DUTIES).len()), (0, 1), "{field}");
        assert_ne!(data(&nodes).await.unwrap().beacon_block_root, old_head, "{LATE} {field}");
        second.script(DATA, [Act::Say(503, String::new())]);
        let head = data(&nodes).await.unwrap().beacon_block_root;
        assert_eq!(head, old_head, "{field}: better than none");
    }
}

// Shows: beacon-node-disagreement
#[tokio::test]
async fn headers_show_whether_a_node_is_only_behind() {
    let [old_head, other, target] = [0x11, 0x22, 0x55].map(|byte| Root::new([byte; 32]));
    let header = |root: Root, slot: u64| {
        let message = json!({ "slot": slot.to_string(), "parent_root": Root::new([0; 32]) });
        let data = json!({ "root": root, "canonical": true, "header": { "message": message } });
        respond(200, &json!({ "data": data }))
    };
    for (name, in_its_slot, target_slot, is_attested) in [
        ("on the same chain", header(old_head, 30), 32, true),
        ("on another chain", header(other, 30), 32, false),
        ("the target is older", header(old_head, 30), 29, false),
        ("unknown", Act::Say(500, String::new()), 32, false),
    ] {
        let behind = FakeNode::healthy().await;
        behind.change(SYNCING, |body| body["data"]["head_slot"] = json!("30"));
        behind.change(DATA, |body| {
            body["data"]["beacon_block_root"] = json!(old_head);
            body["data"]["target"]["root"] = json!(old_head);
        });
        let ahead = FakeNode::healthy().await;
        ahead.change(DATA, |body| body["data"]["target"]["root"] = json!(target));
        ahead.script("/eth/v1/beacon/headers/30", [in_its_slot]);
        ahead.script(&format!("/eth/v1/beacon/headers/{target}"), [header(target, target_slot)]);

        let (nodes, _) = connected(&[behind.url(), ahead.url()], Timeouts::default()).await;
        let attested = data(&nodes).await.ok().map(|data| data.target.root);
        assert_eq!(attested, is_attested.then_some(target), "{LATE} {name}");
    }
}

#[tokio::test]
async fn submission_goes_to_every_node() {
    let all = [FakeNode::healthy().await, FakeNode::healthy().await, FakeNode::healthy().await];
    let urls: Vec<NodeUrl> = all.iter().map(FakeNode::url).collect();
    let (nodes, _) = connected(&urls, Timeouts::default()).await;
    assert_eq!(submit(&nodes, PLENTY_MS, 34, &[7, 12]).await, Ok(()));
    nodes.finish().await;
    for node in &all {
        let seen = node.seen(POOL);
        assert_eq!(seen.len(), 1);
        assert_eq!(seen[0].headers["eth-consensus-version"], ForkName::Fulu.as_str());
        assert_eq!(seen[0].headers["content-type"], "application/json");
        assert_eq!(seen[0].body[1]["attester_index"], "12");
    }
    assert_eq!(submit(&nodes, PLENTY_MS, 31, &[7]).await, Ok(()));
    assert_eq!(all[0].seen(POOL)[1].headers["eth-consensus-version"], ForkName::Electra.as_str());
}

#[tokio::test]
async fn one_node_that_accepts_a_submission_is_enough() {
    for (name, act) in [
        ("hangs", Act::Hang),
        ("503", Act::Say(503, String::new())),
        ("400", Act::Say(400, String::new())),
        ("breaks off", Act::BreakOff),
        ("rejects all", refusal(&[(0, "bad"), (1, "bad")])),
    ] {
        let first = FakeNode::healthy().await;
        let second = FakeNode::healthy().await;
        let (nodes, _) = connected(&[first.url(), second.url()], Timeouts::default()).await;
        first.script(POOL, [act]);
        assert_eq!(submit(&nodes, PLENTY_MS, 34, &[7, 12]).await, Ok(()), "{name}");
    }
}

#[tokio::test]
async fn syncing_node_gets_submissions_and_foreign_node_does_not() {
    let first = FakeNode::healthy().await;
    let second = FakeNode::healthy().await;
    let (nodes, _) = connected(&[first.url(), second.url()], Timeouts::default()).await;
    first.change(SYNCING, |body| body["data"]["is_syncing"] = json!(true));
    second.change("/eth/v1/beacon/genesis", |body| body["data"]["genesis_time"] = json!("1"));
    nodes.check().await;
    assert_eq!(submit(&nodes, PLENTY_MS, 34, &[7]).await, Ok(()));
    nodes.finish().await;
    assert_eq!((first.seen(POOL).len(), second.seen(POOL).len()), (1, 0));
}

#[tokio::test]
async fn nodes_may_each_accept_a_part_of_a_submission() {
    let first = FakeNode::healthy().await;
    let second = FakeNode::healthy().await;
    let (nodes, _) = connected(&[first.url(), second.url()], Timeouts::default()).await;
    first.script(POOL, [refusal(&[(0, "bad signature")])]);
    second.script(
        POOL,
        [refusal(&[(1, "bad signature"), (0, "PriorAttestationKnown { validator: 7 }")])],
    );
    assert_eq!(submit(&nodes, PLENTY_MS, 34, &[7, 12]).await, Ok(()));

    second.script(POOL, [refusal(&[(0, "bad signature"), (1, "bad signature")])]);
    let refused = first.outcome_of(POOL, submit(&nodes, PLENTY_MS, 34, &[7, 12])).await;
    assert!(
        matches!(&refused, Err(BeaconFailure::Refused(words)) if words.contains("1 of the signed messages"))
    );
}

#[tokio::test]
async fn only_rejected_entries_are_submitted_again() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    node.script(POOL, [refusal(&[(1, "slot is in the future")]), Act::Say(200, String::new())]);
    assert_eq!(submit(&nodes, PLENTY_MS, 34, &[7, 9, 12]).await, Ok(()));
    let seen = node.seen(POOL);
    assert_eq!((seen.len(), seen[0].body.as_array().map(Vec::len)), (2, Some(3)));
    assert_eq!(seen[1].body.as_array().map(Vec::len), Some(1));
    assert_eq!(seen[1].body[0]["attester_index"], "9");

    node.script(POOL, [refusal(&[(0, "slot is in the future")])]);
    let refused = node.outcome_of(POOL, submit(&nodes, PLENTY_MS, 34, &[7])).await;
    assert!(
        matches!(refused, Err(BeaconFailure::Refused(words)) if words.contains("in the future"))
    );
}

#[tokio::test]
async fn attestations_of_unsupported_forks_are_rejected_locally() {
    let node = FakeNode::healthy().await;
    node.change(SPEC, |body| body["data"]["NEXT_FORK_EPOCH"] = json!("9"));
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    assert_eq!(spec.forks.horizon(), Epoch::new(9));
    for (slot, words) in [(15, "deneb"), (72, "Update Hearth before epoch 9")] {
        let refused = submit(&nodes, PLENTY_MS, slot, &[7]).await;
        assert!(
            matches!(&refused, Err(BeaconFailure::Refused(why)) if why.contains(words)),
            "{refused:?}"
        );
    }
    assert!(node.seen(POOL).is_empty());
}

#[tokio::test]
async fn connect_reports_waiting_and_silent_nodes_join_later() {
    let silent = FakeNode::healthy().await;
    let ready = FakeNode::healthy().await;
    let healthy: Vec<Act> = vec![Act::Say(200, include_str!("../vectors/genesis.json").to_owned())];
    silent.script("/eth/v1/beacon/genesis", [Act::Say(503, "starting".into())]);
    ready.script("/eth/v1/beacon/genesis", [Act::Say(503, "starting".into()), healthy[0].clone()]);
    let offline = unused_url();
    let mut news = Vec::new();
    let urls = [offline.clone(), silent.url(), ready.url()];
    let (nodes, _) =
        connect(&urls, Timeouts::default(), |progress| news.push(progress)).await.unwrap();
    let waiting: Vec<_> = news
        .iter()
        .filter_map(|n| match n {
            Progress::Waiting { node, error } => Some((node.clone(), error.to_string())),
            Progress::Found { .. } => None,
        })
        .collect();
    assert!(waiting.iter().any(|(node, _)| *node == offline.redacted()));
    assert!(
        waiting.iter().any(|(node, why)| *node == silent.url().redacted() && why.contains("503"))
    );
    let found =
        Progress::Found { node: ready.url().redacted(), version: Some("Hearthside/v1.2.3".into()) };
    assert_eq!(news.last(), Some(&found));
    let usable: Vec<_> = nodes.status().borrow().iter().map(|status| status.usable()).collect();
    assert_eq!(usable, [false, false, true]);
    assert!(data(&nodes).await.is_ok());

    silent.script("/eth/v1/beacon/genesis", healthy);
    nodes.check().await;
    assert!(nodes.status().borrow()[1].usable());
    assert!(data(&nodes).await.is_ok());
    assert_eq!(silent.seen(DATA).len(), 1);
}

#[tokio::test]
async fn silent_node_joins_a_known_chain_later() {
    const GENESIS: &str = "/eth/v1/beacon/genesis";
    let node = FakeNode::healthy().await;
    let (_, spec) = connected(&[node.url()], Timeouts::default()).await;
    node.script(GENESIS, [Act::Say(503, "starting".into())]);
    let nodes = resume(&[node.url()], Timeouts::default(), spec).await.unwrap();
    assert!(!nodes.status().borrow()[0].usable());
    node.script(GENESIS, [Act::Say(200, include_str!("../vectors/genesis.json").to_owned())]);
    nodes.check().await;
    assert!(nodes.status().borrow()[0].usable());
    assert!(data(&nodes).await.is_ok());
}

#[tokio::test]
async fn nodes_of_different_networks_are_rejected_at_the_start() {
    let first = FakeNode::healthy().await;
    let second = FakeNode::healthy().await;
    second.change("/eth/v1/beacon/genesis", |body| {
        body["data"]["genesis_validators_root"] = json!(format!("0x{}", "99".repeat(32)));
    });
    let refused =
        connect(&[first.url(), second.url()], Timeouts::default(), |_| {}).await.unwrap_err();
    let ConnectError::DifferentNetworks { first: a, second: b, difference } = refused else {
        panic!("{refused}")
    };
    assert_eq!((a, b), (first.url().redacted(), second.url().redacted()));
    assert!(matches!(difference, Difference::GenesisValidatorsRoot { .. }));
    assert_eq!(connect(&[], Timeouts::default(), |_| {}).await.unwrap_err(), ConnectError::NoNodes);
}

#[tokio::test]
async fn nodes_with_two_dates_for_a_fork_are_one_network_until_it_begins() {
    let old = FakeNode::healthy().await;
    let new = FakeNode::healthy().await;
    old.change(SPEC, |body| body["data"]["GLOAS_FORK_EPOCH"] = json!("9"));
    new.change(SPEC, |body| body["data"]["GLOAS_FORK_EPOCH"] = json!("12"));
    let urls = [old.url(), new.url()];
    let (nodes, _) = connected(&urls, Timeouts::default()).await;
    let agreement: Vec<_> =
        nodes.status().borrow().iter().map(|status| status.agrees_until).collect();
    assert_eq!(agreement, [Epoch::FAR_FUTURE, Epoch::new(9)]);
    assert!(
        nodes.status().borrow()[1]
            .last_error
            .as_ref()
            .is_some_and(|error| error.contains("another schedule"))
    );

    new.change(SYNCING, |body| body["data"]["head_slot"] = json!("72"));
    let refused = connect(&urls, Timeouts::default(), |_| {}).await.unwrap_err();
    assert!(matches!(
        refused,
        ConnectError::DifferentNetworks { difference: Difference::Fork { .. }, .. }
    ));
}

#[tokio::test]
async fn older_node_is_used_until_the_fork_it_does_not_know() {
    let old = FakeNode::healthy().await;
    let new = FakeNode::healthy().await;
    old.change(SPEC, |body| {
        body["data"].as_object_mut().unwrap().remove("FULU_FORK_EPOCH");
    });
    old.change("/eth/v1/config/fork_schedule", |body| {
        body["data"].as_array_mut().unwrap().pop();
    });
    let (nodes, spec) = connected(&[old.url(), new.url()], Timeouts::default()).await;
    assert_eq!(spec.forks.at(Epoch::new(4)).unwrap().name, ForkName::Fulu);
    let agreement: Vec<_> =
        nodes.status().borrow().iter().map(|status| status.agrees_until).collect();
    assert_eq!(agreement, [Epoch::new(4), Epoch::FAR_FUTURE]);
    assert!(data(&nodes).await.is_ok());
    assert_eq!((old.seen(DATA).len(), new.seen(DATA).len()), (0, 1));
}

#[tokio::test]
async fn checking_continues_until_it_is_dropped() {
    let node = FakeNode::healthy().await;
    node.change(SYNCING, |body| body["data"]["is_syncing"] = json!(true));
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let mut status = nodes.status();
    assert!(!status.borrow_and_update()[0].usable());
    node.change(SYNCING, |body| body["data"]["is_syncing"] = json!(false));
    tokio::select! {
        () = nodes.keep_checking(Duration::from_millis(1)) => unreachable!("it never ends"),
        found = status.wait_for(|all| all[0].usable()) => assert!(found.is_ok()),
    }
}

#[tokio::test]
async fn repeated_checks_read_the_configuration_only_of_a_changed_node() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let mut status = nodes.status();
    let reads = || node.seen("/eth/v1/config/spec").len();
    let before = reads();
    let changes = async {
        node.change(SYNCING, |body| body["data"]["is_syncing"] = json!(true));
        status.wait_for(|all| !all[0].synced).await.unwrap();
        assert_eq!(reads(), before);

        node.change("/eth/v1/node/version", |body| body["data"]["version"] = json!("New/v2"));
        status.wait_for(|all| all[0].version.as_deref() == Some("New/v2")).await.unwrap();
        assert_eq!(reads(), before + 1);

        let root = json!(format!("0x{}", "77".repeat(32)));
        node.change("/eth/v1/beacon/genesis", |body| {
            body["data"]["genesis_validators_root"] = root
        });
        status.wait_for(|all| !all[0].network_ok).await.unwrap();
        assert_eq!(reads(), before + 2);
    };
    tokio::select! {
        () = nodes.keep_checking(Duration::from_millis(1)) => unreachable!("it never ends"),
        () = changes => {}
    }
}

#[tokio::test]
async fn peer_id_is_read_without_an_effect_on_the_rank() {
    const IDENTITY: &str = "/eth/v1/node/identity";
    let mut fakes = Vec::new();
    for answer in [
        respond(403, &json!({ "code": 403, "message": "not in your plan" })),
        respond(200, &json!({ "data": { "peer_id": "" } })),
        respond(200, &json!({ "data": { "peer_id": "16Uiu2HAm7", "enr": "enr:-" } })),
    ] {
        let fake = FakeNode::healthy().await;
        fake.script(IDENTITY, [answer]);
        fakes.push(fake);
    }
    let urls: Vec<NodeUrl> = fakes.iter().map(FakeNode::url).collect();
    let (nodes, _) = connected(&urls, Timeouts::default()).await;
    let mut status = nodes.status();
    let all_were_asked = async {
        status.wait_for(|all| all[2].peer_id.is_some()).await.unwrap();
        for fake in &fakes {
            // A node's next health check starts once it has responded.
            while fake.seen(IDENTITY).is_empty() {
                fake.until_attempt(SYNCING, 1, std::future::pending::<()>()).await;
            }
            fake.until_attempt(SYNCING, 2, std::future::pending::<()>()).await;
        }
    };
    tokio::select! {
        () = nodes.keep_checking(Duration::from_millis(1)) => unreachable!("it never ends"),
        () = all_were_asked => {}
    }
    let all = nodes.status().borrow().clone();
    let ids: Vec<_> = all.iter().map(|status| status.peer_id.as_deref()).collect();
    assert_eq!(ids, [None, None, Some("16Uiu2HAm7")]);
    assert!(all.iter().all(|status| status.usable() && !status.refusing), "{all:?}");
    assert!(fakes.iter().all(|fake| fake.seen(IDENTITY).len() == 1), "it asks once an hour");
}

#[tokio::test]
async fn execution_client_is_read_without_an_effect_on_the_rank() {
    const CLIENTS: &str = "/eth/v2/node/version";
    let consensus =
        json!({ "code": "LH", "name": "Lighthouse", "version": "v8.0.1", "commit": "0xced49dd2" });
    let execution =
        json!({ "code": "NM", "name": "Nethermind", "version": "v1.35.8", "commit": "0xc066aee2" });
    let mut fakes = Vec::new();
    for answer in [
        // Without the route.
        None,
        Some(respond(200, &json!({ "data": { "beacon_node": consensus } }))),
        Some(respond(
            200,
            &json!({ "data": { "beacon_node": consensus, "execution_client": [] } }),
        )),
        Some(respond(500, &json!({ "code": 500, "message": "no engine" }))),
        Some(respond(
            200,
            &json!({ "data": { "beacon_node": consensus, "execution_client": execution } }),
        )),
    ] {
        let fake = FakeNode::healthy().await;
        answer.into_iter().for_each(|answer| fake.script(CLIENTS, [answer]));
        fakes.push(fake);
    }
    let urls: Vec<NodeUrl> = fakes.iter().map(FakeNode::url).collect();
    let (nodes, _) = connected(&urls, Timeouts::default()).await;
    let mut status = nodes.status();
    let checks = || fakes.iter().map(|fake| fake.seen(SYNCING).len()).collect::<Vec<_>>();
    let before = checks();
    tokio::select! {
        () = nodes.keep_checking(Duration::from_millis(1)) => unreachable!("it never ends"),
        found = status.wait_for(|all| all[4].execution_client.is_some()) => assert!(found.is_ok()),
    }
    assert_eq!(checks(), before, "the requests take the place of a check");
    nodes.check().await;
    let all = nodes.status().borrow().clone();
    let names: Vec<_> = all.iter().map(|status| status.execution_client.as_deref()).collect();
    assert_eq!(names, [None, None, None, None, Some("Nethermind")]);
    assert!(all.iter().all(|status| status.usable() && !status.slow), "{all:?}");
    assert!(
        fakes.iter().all(|fake| fake.seen(CLIENTS).len() <= 1),
        "it asks at most once an epoch"
    );
}

#[tokio::test]
async fn requests_may_be_awaited_on_any_thread() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let asking = tokio::spawn(async move {
        tokio::join!(submit(&nodes, PLENTY_MS, 34, &[7]), data(&nodes), nodes.check())
    });
    let (submitted, data, ()) = asking.await.unwrap();
    assert!(submitted.is_ok() && data.is_ok());
}

#[tokio::test]
async fn only_node_is_slow_but_usable_after_a_late_response() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], SHORT_TIMEOUTS).await;
    let looked = node.seen(SPEC).len();
    let right = Act::Say(200, include_str!("../vectors/duties.json").to_owned());
    node.script(DUTIES, [Act::Hang, right]);
    assert!(duties(&nodes).await.is_ok());
    let status = nodes.status().borrow()[0].clone();
    assert!(status.usable() && status.slow, "{status:?}");
    assert_eq!(node.seen(SPEC).len(), looked, "the request is repeated without a check");
}

#[tokio::test]
async fn proposers_are_requested_again_after_a_broken_stream() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let long = format!("data: {{\"slot\":\"34\"}}\n\ndata: {}\n\n", "0".repeat(20_000));
    node.script("/eth/v1/events", [Act::Say(200, long)]);
    tokio::time::pause();
    assert_eq!(
        first_events(&nodes, 2).await,
        [ChainEvent::BlockCame(Slot::new(34)), ChainEvent::ProposersChanged]
    );
}

#[tokio::test]
async fn proposers_are_requested_again_after_a_stream_without_events() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    node.script("/eth/v1/events", [Act::Stall]);
    tokio::time::pause();
    let events = tokio::time::timeout(Duration::from_secs(3_600), first_events(&nodes, 1)).await;
    assert_eq!(events.expect("the stream ended in silence"), [ChainEvent::ProposersChanged]);
}
