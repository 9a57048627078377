//! Messages of a node to programs of the recorded version.

use std::fs;
use std::sync::Arc;

use hearth_api::commands::{Request, Responder};
use hearth_api::error::UiError;
use hearth_api::frame::{Decoder, MAX_FRAME_BYTES, encode};
use hearth_api::publish::ViewSender;
use hearth_api::server::ConnectionServer;
use hearth_api::view::NodeView;
use hearth_tests::workspace;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex};

use super::api_types::{added, can_read, sample};
use super::{RECORDED_AT, text_of};

#[tokio::test]
async fn recorded_programs_can_read_each_message_with_a_new_variant() {
    let now = fs::read_to_string(workspace().join("crates/services/api/bindings/api.ts")).unwrap();
    let old = text_of("api.ts");
    let added = added(&old, &now);
    assert!(added.len() > 5 || RECORDED_AT == crate::NEWEST_RECORD, "{added:#?}");
    for path in added {
        let (root, message) = sample(&path);
        let received = received(message).await;
        assert!(can_read(&old, root, &received), "programs of {RECORDED_AT} receive {received} for {path}");
    }
}

/// Node that gives the same reply to each request.
struct Node(Value);

impl Responder for Node {
    async fn respond(self: Arc<Self>, _request: Request) -> Result<Value, UiError> {
        Ok(self.0.clone())
    }
}

/// Reply of a node as a recorded program receives it.
async fn received(reply: Value) -> Value {
    let hello: Value = serde_json::from_str(text_of("api.jsonl").lines().next().unwrap()).unwrap();
    let call = json!({ "call": { "id": 1, "command": "status", "request": {} } });
    let (mut program, stream) = duplex(MAX_FRAME_BYTES);
    let views = ViewSender::new(NodeView::default());
    let node = ConnectionServer::new(views.watch(), Node(reply), Default::default());
    let reply = async {
        for message in [hello, call] {
            program.write_all(&encode(&message).unwrap()).await.unwrap();
        }
        let mut decoder = Decoder::default();
        let mut chunk = [0; 1_024];
        loop {
            while let Some(mut message) = decoder.take::<Value>().unwrap() {
                assert!(message.get("failed").is_none(), "{message}");
                if let Some(reply) = message.pointer_mut("/reply/reply") {
                    return reply.take();
                }
            }
            let read = program.read(&mut chunk).await.unwrap();
            assert_ne!(read, 0, "the node has disconnected");
            decoder.push(&chunk[..read]);
        }
    };
    tokio::select! {
        reply = reply => reply,
        () = node.handle(stream) => panic!("the node has disconnected"),
    }
}
