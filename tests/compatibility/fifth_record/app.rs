//! Files of an app that manages a node on a server.

use hearth_api::error::UiError;
use hearth_api::shared_stake::{PrepareSharedReply, SharedTransfer};
use hearth_api::sheet::TransactionSheet;
use hearth_types::{MemberIndex, Root, Wei};
use hearth_wallet::{Ask, PlanSource, Reviewer};
use serde_json::{Value, json};

use super::shared_stake::{STATE, cluster_folder, load_and_save, read_json};
use super::{APP_PAYMENT, copy, recorded, text_of};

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
    let (view, _) = load_and_save(&read_json(&cluster_folder(), STATE)).await;
    let server = Server { view };
    let reviewer = Reviewer::default();
    let run = async |command, request| {
        reviewer.forward(&server, &source, command, request).await.unwrap()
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

/// A node that shows the recorded stake, and offers its member another payment.
struct Server {
    view: Value,
}

impl Ask for Server {
    async fn ask(&self, command: &str, _request: Value) -> Result<Value, UiError> {
        if command == "shared_stake" {
            return Ok(self.view.clone());
        }

        let payment = SharedTransfer {
            position: MemberIndex::new(0),
            name: "Sam".into(),
            to: self.view["safe"].as_str().unwrap().into(),
            amount_wei: Wei::ETH,
            reserved: false,
        };
        Ok(json!(PrepareSharedReply {
            sheet: TransactionSheet::default(),
            transfers: vec![payment],
            asks: None,
            proposal: None,
            domain_hash: None,
            message_hash: None,
            hash: Root::new([1; 32]),
            transaction: None,
            message: None,
            fee_wei: None,
        }))
    }
}
