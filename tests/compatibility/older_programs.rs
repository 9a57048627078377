//! Messages between a node and programs of the recorded version.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;

use hearth_api::alerts::{Alert, AlertKind};
use hearth_api::commands::{Request, Responder};
use hearth_api::error::UiError;
use hearth_api::frame::{Decoder, MAX_FRAME_BYTES, encode};
use hearth_api::publish::ViewSender;
use hearth_api::server::ConnectionServer;
use hearth_api::view::NodeView;
use hearth_tests::workspace;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, duplex};

use super::api_types::{added, can_read, examples, sample};
use super::{RECORDED_AT, text_of};

#[tokio::test]
async fn recorded_programs_can_read_each_message_with_a_new_variant() {
    let now = present_types();
    let old = text_of("api.ts");
    let kinds = examples(&now, "AlertKind");
    let added = added(&old, &now);
    assert!(added.len() > 5 || RECORDED_AT == crate::NEWEST_RECORD, "{added:#?}");
    for path in added {
        let (root, mut message) = sample(&path);
        complete_alert_kinds(&mut message, &kinds);
        let received = Program::connect(message).await.call("status", json!({})).await;
        assert!(
            can_read(&old, root, &received),
            "programs of {RECORDED_AT} receive {received} for {path}"
        );
    }
}

#[tokio::test]
async fn recorded_programs_receive_each_alert_with_its_kind_or_else_as_text() {
    let old = text_of("api.ts");
    let known = examples(&old, "AlertKind");
    let sent = alert_of_each_kind();
    assert!(sent.len() >= known.len() && known.len() > 15, "{} kinds were known", known.len());

    let mut program = Program::connect(json!({ "current": sent })).await;
    let in_reply = program.call("alerts", json!({ "past": 0 })).await["current"].take();
    program.send(json!({ "subscribe": { "id": 2 } })).await;
    program.receive("/event/event/snapshot").await;
    program.views.send(NodeView { alerts: sent.clone(), ..NodeView::default() });
    let in_update = program.receive("/event/event/update/changes/0/now").await;
    program.send(json!({ "subscribe": { "id": 3 } })).await;
    let in_snapshot = program.receive("/event/event/snapshot/alerts").await;

    for received in [in_reply, in_update, in_snapshot] {
        let alerts: Vec<Alert> = serde_json::from_value(received.clone()).unwrap();
        let keys = BTreeSet::from_iter(alerts.iter().map(Alert::key));
        assert_eq!(keys.len(), sent.len(), "each alert has a notification of its own: {received}");
        for (sent, received) in sent.iter().zip(alerts) {
            // It shares its code with the alert about an unknown fork. An older program couldn't
            // tell the two apart, and they can be raised together.
            let is_provisional = matches!(sent.kind, AlertKind::NewRules { provisional: true, .. });
            if !is_provisional && known.iter().any(|kind| kind["code"] == sent.kind.code()) {
                assert_eq!(received, *sent);
            } else {
                assert!(can_read(&old, "AlertKind", &json!(received.kind)), "{:?}", received.kind);
                assert_eq!(Alert { kind: sent.kind.clone(), ..received }, *sent);
            }
        }
    }
}

#[tokio::test]
async fn recorded_programs_snooze_each_alert_that_they_receive() {
    let sent = alert_of_each_kind();
    let mut program = Program::connect(json!(sent)).await;
    let received = program.call("alerts", json!({ "past": 0 })).await;
    for (at, alert) in sent.iter().enumerate() {
        let request = json!({ "kind": received[at]["kind"], "cluster": null, "until_ms": 1 });
        assert_eq!(program.call("snooze", request).await, alert.kind.subject(None));
    }
}

fn present_types() -> String {
    fs::read_to_string(workspace().join("crates/services/api/bindings/api.ts")).unwrap()
}

fn alert_of_each_kind() -> Vec<Alert> {
    let alert = |kind: Value| {
        let kind: AlertKind = serde_json::from_value(kind).unwrap();
        let alert = json!({
            "kind": kind, "severity": "critical", "since_ms": 1,
            "title": kind.code(), "text": "The problem.", "action": "The remedy.", "why": "The rule.",
        });
        serde_json::from_value(alert).unwrap()
    };
    let mut kinds = examples(&present_types(), "AlertKind");

    // The example of `new_rules` is about a provisional fork, so add one about an unknown fork.
    let mut unknown_fork = kinds.iter().find(|kind| kind["code"] == "new_rules").unwrap().clone();
    unknown_fork["provisional"] = json!(false);
    kinds.push(unknown_fork);
    kinds.into_iter().map(alert).collect()
}

/// Gives the kinds of alerts in a [`sample`] their fields, because the node translates only whole
/// ones.
fn complete_alert_kinds(message: &mut Value, kinds: &[Value]) {
    if let Some(kind) = kinds.iter().find(|kind| kind["code"] == message["code"]) {
        *message = kind.clone();
        return;
    }
    match message {
        Value::Array(items) => items.iter_mut().for_each(|item| complete_alert_kinds(item, kinds)),
        Value::Object(fields) => {
            fields.values_mut().for_each(|field| complete_alert_kinds(field, kinds))
        }
        _ => {}
    }
}

/// Node that replies to a snooze with the subject of its alert, and to other requests with one
/// value.
struct Node(Value);

impl Responder for Node {
    async fn respond(self: Arc<Self>, request: Request) -> Result<Value, UiError> {
        match request {
            Request::Snooze(request) => Ok(request.kind.subject(None).into()),
            _ => Ok(self.0.clone()),
        }
    }
}

/// Window of the recorded version, connected to a [`Node`].
struct Program {
    stream: DuplexStream,
    decoder: Decoder,
    views: ViewSender,
}

impl Program {
    async fn connect(reply: Value) -> Self {
        let (stream, other_end) = duplex(MAX_FRAME_BYTES);
        let views = ViewSender::new(NodeView::default());
        let node = ConnectionServer::new(views.watch(), Node(reply), Default::default());
        tokio::spawn(async move { node.handle(other_end).await });

        // A window has the level of the node of its version.
        let mut hello: Value =
            serde_json::from_str(text_of("api.jsonl").lines().nth(1).unwrap()).unwrap();
        hello["hello"]["role"] = json!("window");
        let mut program = Self { stream, decoder: Decoder::default(), views };
        program.send(hello).await;
        program
    }

    async fn call(&mut self, command: &str, request: Value) -> Value {
        self.send(json!({ "call": { "id": 1, "command": command, "request": request } })).await;
        self.receive("/reply/reply").await
    }

    async fn send(&mut self, message: Value) {
        self.stream.write_all(&encode(&message).unwrap()).await.unwrap();
    }

    /// Part of the next message that has this JSON pointer.
    async fn receive(&mut self, pointer: &str) -> Value {
        let mut chunk = [0; 1_024];
        loop {
            while let Some(mut message) = self.decoder.take::<Value>().unwrap() {
                assert!(message.get("failed").is_none(), "{message}");
                if let Some(part) = message.pointer_mut(pointer) {
                    return part.take();
                }
            }
            let read = self.stream.read(&mut chunk).await.unwrap();
            assert_ne!(read, 0, "the node has disconnected");
            self.decoder.push(&chunk[..read]);
        }
    }
}
