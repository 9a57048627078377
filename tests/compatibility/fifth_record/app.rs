//! Files of an app that manages a node on a server.

use hearth_api::error::UiError;
use hearth_wallet::{Ask, PlanSource, SharedReview};
use serde_json::{Value, json};

use super::{APP_PAYMENT, copy, recorded, text_of};
use crate::last_reply_in;

#[cfg(target_os = "linux")]
#[test]
fn recorded_server_is_a_valid_destination() {
    let server: hearth_remote::Destination = text_of("app/server.txt").parse().unwrap();
    assert_eq!(server.to_string(), "sam@node.example:2222");
}

#[tokio::test]
async fn recorded_plan_is_still_confirmed_and_remembers_the_payment() {
    let folder = tempfile::tempdir().unwrap();
    copy(&recorded("app"), folder.path());
    let source = PlanSource::Confirmed(folder.path().join("shared-plans.json"));
    let review = SharedReview::default();
    let run = async |command, request| {
        review
            .handle_command(&RecordedServer, &source, command, request, |_, reply| Ok(reply))
            .await
            .unwrap()
    };
    let stored: Value = serde_json::from_str(&text_of("app/shared-plans.json")).unwrap();
    let cluster = stored.as_object().unwrap().keys().next().unwrap();

    let plan = run("app_shared_plan", json!({ "cluster": cluster })).await;
    assert_eq!(
        [&plan["confirmed"], &plan["differs"], &plan["members"][0]["own"]],
        [true, false, true]
    );

    let second_payment =
        run("prepare_shared", json!({ "cluster": cluster, "action": { "kind": "pay" } })).await;
    assert!(
        second_payment["asks"]["text"].as_str().unwrap().contains(APP_PAYMENT),
        "{second_payment}"
    );
}

struct RecordedServer;

impl Ask for RecordedServer {
    async fn ask(&self, command: &str, request: Value) -> Result<Value, UiError> {
        let matches = |call: &Value| call["command"] == command && call["request"] == request;
        Ok(last_reply_in(&text_of("api.jsonl"), matches))
    }
}
