//! Every command about a cluster, for a runner without features.

use std::collections::BTreeSet;

use hearth_api::commands::{AwayRequest, ClusterReply, Request, StatusRequest};
use hearth_api::feature::Feature;
use hearth_monitor::status::Membership;
use hearth_types::Builder;

use super::*;

const ID: ClusterId = ClusterId::new([9; 32]);
const NAME: &str = "plain";

/// Commands, each with the feature that it needs and the other fields of a request.
fn commands() -> Vec<(&'static str, Option<Feature>, Value)> {
    use Feature::*;
    vec![
        ("cluster", None, json!({})),
        ("duties", None, json!({})),
        ("history", None, json!({ "period": "day" })),
        ("trends", None, json!({})),
        ("performance", None, json!({})),
        ("diversity", None, json!({})),
        ("what_if", None, json!({ "operators": [2] })),
        ("settings", None, json!({})),
        ("change_settings", None, json!({ "nickname": "Maya" })),
        ("charter", Some(Charter), json!({})),
        ("change_charter", Some(Charter), json!({ "change": { "kind": "leave" } })),
        ("monthly_report", Some(Charter), json!({})),
        ("deposit", Some(Deposits), json!({})),
        ("check_deposit", Some(Deposits), json!({})),
        ("announce_deposit", Some(Deposits), json!({ "progress": "making" })),
        ("confirm_operator", Some(Deposits), json!({ "seat": 2, "confirmed": true })),
        ("plan_deposits", Some(Deposits), json!({ "validators": [], "amounts": [] })),
        ("sign_deposits", Some(Deposits), json!({ "validators": [], "amounts": [] })),
        ("fetch_deposits", Some(Deposits), json!({})),
        (
            "describe_operator",
            Some(Descriptions),
            json!({ "operator": 1, "on": "country", "value": "" }),
        ),
        ("disclosure", Some(Disclosure), json!({})),
        ("disclose", Some(Disclosure), json!({ "changes": [] })),
        ("explain_duty", Some(DutyExplanations), json!({ "slot": "1", "kind": "attester" })),
        ("exit", Some(Exits), json!({ "validators": [] })),
        ("set_fee_recipient", Some(FeeRecipient), json!({ "fee_recipient": "" })),
        ("load_proposer_config", Some(FeeRecipient), json!({ "path": "" })),
        ("confirm_client", Some(KeyChanges), json!({})),
        ("confirm_lost_share", Some(KeyChanges), json!({ "operator": 2, "confirmed": false })),
        ("destroy_old_shares", Some(KeyChanges), json!({ "confirmed": false })),
        ("read_change", Some(KeyChanges), json!({ "operator": 2 })),
        ("plan_change", Some(KeyChanges), json!({ "leaving": [], "joins": false, "seat": {} })),
        ("keys", None, json!({})),
        ("back_up", Some(KeyShares), json!({ "path": "backup", "passphrase": "words" })),
        ("plan_splits", Some(KeyShares), json!({})),
        ("change_splits", Some(KeyShares), json!({ "action": { "kind": "start" } })),
        ("upload_split", Some(KeyShares), json!({ "split": hearth_types::Root::new([1; 32]) })),
        ("drill", Some(LiveDrills), json!({ "choice": { "kind": "show" } })),
        ("slashing", Some(SigningHistory), json!({})),
        (
            "slashing_export",
            Some(SigningHistory),
            json!({ "path": "out", "keys": "shares", "complete": true }),
        ),
        ("slashing_import", Some(SigningHistory), json!({ "path": "in", "confirmed": false })),
        ("resume", Some(SigningHistory), json!({})),
    ]
}

/// Commands that need no runner, because a member keeps their part after leaving the operators.
fn about_a_shared_stake() -> [(&'static str, Value); 3] {
    [
        ("shared_stake", json!({ "cluster": ID })),
        ("prepare_shared", json!({ "cluster": ID, "action": { "kind": "pay" } })),
        ("change_shared", json!({ "cluster": ID, "change": { "kind": "import", "text": "" } })),
    ]
}

#[test]
fn table_has_every_command_that_names_a_cluster() {
    let names_cluster = |command: &&str| {
        let error = Request::read(Role::Cli, command, json!({ "cluster": 7 })).err();
        error
            .and_then(|error| error.details)
            .is_some_and(|details| details.contains("invalid type: integer"))
    };
    let expected: BTreeSet<_> = Request::NAMES.iter().copied().filter(names_cluster).collect();

    let about_alerts = ["snooze", "set_cause"];
    let listed: BTreeSet<_> = commands()
        .into_iter()
        .map(|(command, ..)| command)
        .chain(about_alerts)
        .chain(about_a_shared_stake().map(|(command, _)| command))
        .chain(["practise_restore"])
        .collect();
    assert_eq!(listed, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn command_works_without_features_or_names_the_missing_one() {
    let folder = tempfile::tempdir().unwrap();
    let home = folder.path().to_owned();
    let settings = Settings {
        beacon_nodes: vec![beacon_node(ForkVersion::new([0, 0xde, 0x30, 1])).await],
        builder_urls: vec![Builder {
            url: "https://builder.example".into(),
            host: "builder.example".into(),
            data: None,
        }],
        time_servers: Vec::new(),
        map_ports: false,
        ..Settings::load(&home).unwrap()
    };
    let (started, mut runs) = mpsc::unbounded_channel();
    let stop = CancellationToken::new();
    let control = Control {
        stop: stop.clone(),
        runners: vec![Arc::new(Controlled(started))],
        ..Control::default()
    };
    let node = tokio::spawn(async move {
        let installation = Installation::at(home.join("state"));
        let observer = Arc::new(|_, _, _: &NodeEvent| {});
        Box::pin(run(&home, settings, installation, observer, control)).await
    });

    let Run { host, fail: _running, .. } = runs.recv().await.unwrap();
    host.open(membership());
    drop(host);
    let mut window = Client::connect(folder.path(), Role::Window).await.unwrap();
    let shown = async {
        while !window
            .status(StatusRequest {})
            .await
            .unwrap()
            .clusters
            .iter()
            .any(|it| it.ignores_builder_urls)
        {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), shown)
        .await
        .expect("the cluster ignores builder-urls");

    for (command, feature, mut request) in commands() {
        let expected = feature.map(|feature| feature.refusal(Some(NAME)));
        let has_default = command != "explain_duty";
        if has_default {
            assert_eq!(
                window.pass_on(command, request.clone()).await.err(),
                expected,
                "{command} by default"
            );
        }
        request["cluster"] = json!(ID);
        assert_eq!(window.pass_on(command, request).await.err(), expected, "{command}");
    }
    for (command, request) in about_a_shared_stake() {
        let refusal = window.pass_on(command, request).await.unwrap_err();
        assert!(
            refusal.remedy.starts_with("This cluster has no shared stake."),
            "{command}: {refusal:?}"
        );
    }
    // The test of a backup needs no cluster, so it gets as far as the file.
    let backup = json!({ "path": folder.path().join("missing"), "passphrase": "words" });
    let tested = window.pass_on("practise_restore", backup).await;
    assert_eq!(tested.unwrap_err().code, hearth_api::error::ErrorCode::Unreadable);

    let away = window.away(AwayRequest { until_ms: None }).await;
    assert_eq!(away, Err(Feature::Absences.refusal(Some(NAME))));

    stop.cancel();
    node.await.unwrap().unwrap();
}

fn membership() -> Membership {
    let facts = ClusterReply {
        cluster: ID,
        name: NAME.into(),
        network: None,
        created: String::new(),
        lock_version: String::new(),
        needed: 3,
        words: String::new(),
        cluster_words: Vec::new(),
        operators: Vec::new(),
        validators: Vec::new(),
    };
    let me = hearth_testkit::operator(0);
    Membership {
        me,
        operators: 4,
        nickname: String::new(),
        facts,
        features: &[],
        signer_in_node: None,
    }
}
