use std::fs;

use hearth_api::alerts::{Alert, Severity};
use hearth_api::channels::ChannelView;
use hearth_api::settings::ConfigSource;
use proptest::prelude::*;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::*;

// Shows: redacted-report
#[test]
fn addresses_are_shown_without_their_secrets() {
    let with_login = "https://…@host-1/…";
    for (url, expected) in [
        ("https://u:pw(SECRET)@beacon.example.org/v2/APIKEY", with_login),
        ("https://u:pw,SECRET@beacon.example.org/v2/APIKEY", with_login),
        ("https://u:pw'SECRET@beacon.example.org/v2/APIKEY", with_login),
        ("eth-hoodi.example.org/v2/APIKEY", "…"),
        ("u:SECRET@beacon:5052", "…"),
    ] {
        for (key, value) in [
            ("beacon-nodes", json!([expected])),
            ("execution-client", json!(expected)),
            ("relays", json!([expected])),
        ] {
            let report = Report::of_stopped_node(&format!("{key} = \"{url}\""), url);
            assert_eq!(report.settings()[key], value, "{url}");
            report.assert_lacks(&["SECRET", "APIKEY", "example.org"]);
        }
    }
}

#[test]
fn settings_are_shown_without_secrets_comments_and_names() {
    let text = format!(
        "# paid by Maya\nbeacon-nodes = ['http://maya:hunter2@nas.example:5052/t0ken']\n\
         quic = false\nvalidator-api-token = 'maya-and-sam-are-here'\ngraffiti = 'Hearth/Geth'\n\
         time-servers = ['time.example', 'timebox']\n[peers]\n2 = ['home.example:3610']\n\
         [labels]\n0x{} = 'Maya and Sam'",
        "8d".repeat(48)
    );
    let report = Report::of_stopped_node(&text, "no reply from time.example, running Geth");
    let expected = json!({
        "beacon-nodes": ["http://…@host-1:5052/…"], "quic": false, "peers": {"2": ["host-2:3610"]},
        "validator-api-token": "…", "time-servers": ["host-3", "host-4"], "graffiti": "Hearth/Geth",
    });
    assert_eq!(report.settings(), expected);
    assert!(report.file("log.txt").contains("no reply from host-3, running Geth"));
}

// Shows: redacted-report
#[test]
fn broken_settings_are_described_and_their_secrets_stay_out_of_the_log() {
    let url = "https://maya:pw(SECRET)@a.example/v2/APIKEY";
    for (text, problem) in [
        (format!("beacon-nodes = ['{url}\n"), "line 1"),
        (format!("beacon-node = '{url}'"), "The closest one is beacon-nodes"),
        (format!("metrics = '{url}'"), "is not an address of this computer"),
        (format!("execution-client = ['{url}']"), "expected a string"),
        (format!("[ssv]\ndirectroy = '{url}'"), "The closest one is ssv.directory"),
        (format!("# beacon-nodes = ['{url}']\nquic = 1"), "expected a boolean"),
    ] {
        let report = Report::of_stopped_node(&text, "error -32000: APIKEY or pw(SECRET) is wrong");
        let problems = report.settings()["problems"].to_string();
        assert!(problems.contains(problem), "{text}: {problems}");
        assert!(report.file("log.txt").contains("error -32000: … or … is wrong"), "{text}");
        report.assert_lacks(&["SECRET", "APIKEY", "a.example"]);
    }
}

// Shows: redacted-report
#[test]
fn problems_do_not_quote_a_login_without_its_at_sign() {
    let text = "relays = ['maya:hunter2secret.relay.example.org', 'relay.example.org:hunter3']\n\
                metrics = 'maya:hunter4'";
    let report = Report::of_stopped_node(text, "hunter3 or hunter4 is wrong");
    assert_eq!(report.settings()["relays"], json!(["…", "…"]));
    assert_eq!(report.settings()["problems"].as_array().unwrap().len(), 3);
    assert!(report.file("log.txt").contains("… or … is wrong"));
    report.assert_lacks(&["hunter", "maya:", "example.org"]);
}

#[test]
fn hosts_in_the_domain_of_a_mistyped_address_get_placeholders() {
    let text = "beacon-nodes = ['beacon.maya-home.org/v2/KEYJJJJ']\n\
                time-servers = ['clock7.maya-home.org', 'clock8.maya-home.org:123']";
    let report = Report::of_stopped_node(text, "");
    assert_eq!(report.settings()["time-servers"], json!(["host-1", "host-2:123"]));
    report.assert_lacks(&["KEYJJJJ", "maya-home", "clock7", "clock8"]);
}

#[test]
fn settings_of_a_cluster_are_included() {
    let folder = data_folder("");
    let cluster = folder.path().join("clusters/family");
    fs::create_dir_all(&cluster).unwrap();
    fs::write(cluster.join("cluster-lock.json"), "{}").unwrap();
    fs::write(cluster.join("settings.toml"), "execution-client = 'https://a.example/APIKEY'")
        .unwrap();

    let report = Report::build(&folder, with_log("APIKEY is wrong"));
    let expected = json!({"clusters": {"family": {"execution-client": "https://host-1/…"}}});
    assert_eq!(report.settings(), expected);
    report.assert_lacks(&["APIKEY"]);
}

// Shows: redacted-report
#[test]
fn running_node_shows_its_options_but_no_chat_id() {
    let folder = data_folder("");
    let mut config = list_files(folder.path(), &ConfigTarget::Automatic).unwrap();
    let option = config.settings.iter_mut().find(|entry| entry.key == "beacon-nodes").unwrap();
    option.value = json!(["https://a.example/…"]);
    option.source = ConfigSource::CommandLine;

    let kind = ChannelKind::Telegram;
    let goes_to = "-1001234567".to_owned();
    let channel = ChannelView { id: 2, kind, goes_to, least: Severity::Warning, last: None };
    let of_removed_channel: Alert = serde_json::from_value(json!({
        "kind": AlertKind::ChannelFails { channel: 1, kind, goes_to: "@maya_alerts".into() },
        "severity": "warning", "since_ms": 1, "title": "", "why": "",
        "text": "Messages to @maya_alerts can't be delivered.",
    }))
    .unwrap();

    let found = NodeFindings {
        view: Some(NodeView { channels: vec![channel], ..NodeView::default() }),
        alerts: AlertsReply { current: Vec::new(), past: vec![of_removed_channel] },
        config: Some(config),
        ..NodeFindings::default()
    };
    let report = Report::build(&folder, found);
    let option = json!({"value": ["https://host-1/…"], "source": "command_line", "saved": []});
    assert_eq!(report.settings(), json!({ "beacon-nodes": option }));
    assert!(report.file("status.json").contains("chat-1"));
    assert!(report.file("alerts.json").contains("Messages to chat-2 can't"));
    report.assert_lacks(&["1001234567", "maya_alerts"]);
}

#[test]
fn home_folder_and_user_name_are_replaced() {
    let known = known(Some(Path::new("/home/maya")), &[]);
    let mut redactor = Redactor::new(Default::default(), &known).unwrap();
    assert_eq!(redactor.text("/home/maya/hearth /media/maya/stick"), "~/hearth /media/user/stick");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    // Shows: redacted-report
    #[test]
    fn no_part_of_an_odd_password_or_api_key_stays(
        setting in "beacon-nodes|execution-client|relays|metrics|misspelled",
        scheme in "(https://|HTTP://|htps://|https:/)?",
        // `Ж` marks each part of a secret, and doesn't occur anywhere else in a report.
        password in "Ж[a-z]{3}([ -/:-@\\[-`{-~ä]{1,2}Ж[a-z0-9]{3}){0,3}",
        before_key in r"/|/v2/|/\?key=|\\",
        key in "Ж[a-z]{3}([-_.~()'!*+,;]Ж[A-Z0-9]{3}){0,3}",
    ) {
        let url = format!("{scheme}maya:{password}@node.example:5052{before_key}{key}");
        let encoded: String = password.bytes().map(|byte| format!("%{byte:02X}")).collect();
        let log = format!("url={url:?} error=no {key}, {password:?} or {encoded}");

        let text = format!("{setting} = {}", toml::Value::from(url));
        Report::of_stopped_node(&text, &log).assert_lacks(&["Ж", "%D0%96"]);
    }
}

struct Report(Vec<ReportFile>);

impl Report {
    fn of_stopped_node(settings: &str, log: &str) -> Self {
        Self::build(&data_folder(settings), with_log(log))
    }

    fn build(folder: &TempDir, found: NodeFindings) -> Self {
        Self(build(folder.path(), found, None).unwrap())
    }

    fn file(&self, name: &str) -> &str {
        &self.0.iter().find(|file| file.name == name).unwrap().text
    }

    fn settings(&self) -> Value {
        serde_json::from_str(self.file("settings.json")).unwrap()
    }

    fn assert_lacks(&self, secrets: &[&str]) {
        for ReportFile { name, text } in &self.0 {
            for secret in secrets {
                assert!(!text.contains(secret), "{secret} is in {name}: {text}");
            }
        }
    }
}

fn data_folder(settings: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("settings.toml"), settings).unwrap();
    folder
}

fn with_log(message: &str) -> NodeFindings {
    let line = LogLine { message: message.into(), ..LogLine::default() };
    NodeFindings { log: vec![line], ..NodeFindings::default() }
}
