//! Setup of a node without a cluster: checks, beacon node, settings and notification channels.

use std::path::Path;
use std::process::Command;

use hearth_api::beacons::{BeaconState, FindBeaconsRequest};
use hearth_api::checks::{ChecksRequest, Grade};
use hearth_api::client::Client;
use hearth_api::commands::StopRequest;
use hearth_api::error::ErrorCode;
use hearth_api::settings::{ChangeSettingsRequest, SettingsRequest};
use hearth_api::setup::{SetupStepKind, SetupStepState, SkipStepRequest};
use hearth_api::view::{NodeState, NodeView};
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_testkit::LATE;
use hearth_tests::{
    Running, TIMEOUT, hearth, new_chain, open_window, output_text, run, wait_for_view, webhook,
};

/// Starts a node without a cluster, and connects to it as the app does.
async fn new_node(folder: &Path) -> (Running, Client) {
    let mut command = Command::new(hearth());
    command.args(["run", "--wait-for-cluster", "--time-servers", "off", "--data-dir"]).arg(folder);
    let mut node = Running::start(command, &folder.join("node.log"));
    let window = open_window(folder, &mut node).await;
    (node, window)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_finds_its_beacon_node_and_keeps_its_settings() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let beacon = Server::start(SharedChain::new(Chain::new(new_chain(200, 8), Vec::new())))
        .await
        .expect("a port is free");
    let (mut node, mut window) = new_node(folder.path()).await;

    let checked =
        |view: &NodeView| view.node.state == NodeState::Running && !view.checks.is_empty();
    let view = wait_for_view(&mut window, "a node with a list of checks", checked).await;
    assert_eq!(view.clusters.len(), 0);
    assert_eq!(view.health.sentence, "No cluster yet.");
    let checks = window.checks(ChecksRequest {}).await.expect("it responds").checks;
    let grade =
        |title: &str| checks.iter().find(|check| check.title == title).map(|check| check.grade);
    assert_eq!(grade("Beacon node"), Some(Grade::Red), "{checks:#?}");
    assert_eq!(grade("Disk").filter(|grade| *grade == Grade::Unknown), None, "{checks:#?}");

    let named = FindBeaconsRequest { urls: vec![beacon.url()] };
    let found = window.find_beacons(named).await.expect("it responds").found;
    assert_eq!(found.first().map(|found| found.state), Some(BeaconState::Ready), "{found:?}");

    let wrong = ChangeSettingsRequest {
        beacon_nodes: Some(vec!["127.0.0.1:5052".into()]),
        ..ChangeSettingsRequest::default()
    };
    assert_eq!(
        window.change_settings(wrong).await.expect_err("no address").code,
        ErrorCode::ValueRefused
    );
    let choice = ChangeSettingsRequest {
        beacon_nodes: Some(vec![beacon.url()]),
        nickname: Some("Maya".into()),
        ..ChangeSettingsRequest::default()
    };
    assert!(!window.change_settings(choice).await.expect("it is accepted").restart_needed);
    let ready =
        |view: &NodeView| view.beacons.iter().any(|beacon| beacon.state == BeaconState::Ready);
    let view = wait_for_view(&mut window, "a beacon node that is ready", ready).await;
    assert!(view.network.is_some_and(|network| network.test && network.slot_ms == 200));
    let late = |view: &NodeView| view.beacons.iter().any(|beacon| beacon.head_delay_ms.is_some());
    wait_for_view(&mut window, "the head delay of the beacon node", late).await;
    window
        .skip_step(SkipStepRequest { step: SetupStepKind::Phone, skipped: true })
        .await
        .expect("it is stored");

    config_changes_a_running_node(folder.path());
    assert!(window.stop(StopRequest { confirmed: true }).await.expect("it stops").stopping);
    assert!(node.wait(), "{}", node.log());
    config_repairs_a_stopped_node(folder.path());

    let (_again, mut window) = new_node(folder.path()).await;
    let stored = window.settings(SettingsRequest::default()).await.expect("it responds").settings;
    assert_eq!((stored.nickname.as_str(), stored.beacon_nodes), ("Maya", vec![beacon.url()]));

    let has_steps = |view: &NodeView| ready(view) && view.node.setup.is_some();
    let setup = wait_for_view(&mut window, "the steps of the setup", has_steps)
        .await
        .node
        .setup
        .expect("steps");
    let states = [SetupStepKind::Name, SetupStepKind::Clients, SetupStepKind::Phone]
        .map(|kind| setup.step(kind).map(|step| step.state));
    assert_eq!(
        states,
        [SetupStepState::Done, SetupStepState::Done, SetupStepState::Skipped].map(Some)
    );
    assert_eq!(setup.next, Some(SetupStepKind::Plan));
}

/// Runs a command for the node in `folder`. Returns whether it succeeded, and its standard output.
fn hearth_in(folder: &Path, arguments: &str) -> (bool, String) {
    let data_dir = folder.display().to_string();
    let words = Vec::from_iter(arguments.split(' ').chain(["--data-dir", &data_dir]));
    let output = run(&words);
    assert!(!output_text(&output).contains("hunter2"), "{arguments}: {}", output_text(&output));
    (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
}

fn config_changes_a_running_node(folder: &Path) {
    let (_, option) = hearth_in(folder, "config get time-servers --json");
    assert!(option.contains(r#""source": "command_line""#), "{option}");
    let (_, report) = hearth_in(folder, "doctor report --preview");
    assert!(report.contains(r#""source": "command_line""#), "{report}");

    assert!(hearth_in(folder, "config set graffiti From home").0);
    assert_eq!(hearth_in(folder, "config get graffiti"), (true, "From home\n".to_owned()));
    assert!(hearth_in(folder, "config set listen 127.0.0.1:4001").0);
    assert!(hearth_in(folder, "config get listen --json").1.contains("127.0.0.1:4001"));
    assert!(hearth_in(folder, "config unset listen").0);

    assert!(!hearth_in(folder, "config set no-verify true").0, "it needs a confirmation");
    assert!(!hearth_in(folder, "config set validator-api-token hunter2-hunter2-hunter2 --yes").0);
    let token = folder.join("token");
    std::fs::write(&token, "hunter2-hunter2-hunter2\n").expect("the folder is ours");
    assert!(
        hearth_in(
            folder,
            &format!("config set validator-api-token --yes --from-file {}", token.display())
        )
        .0
    );
    assert!(hearth_in(folder, "config").1.contains("validator-api-token"));
}

fn config_repairs_a_stopped_node(folder: &Path) {
    let file = folder.join("settings.toml");
    let before = std::fs::read_to_string(&file).expect("the node has written it");
    std::fs::write(&file, format!("grafitti = 'mistyped'\n{before}")).expect("the folder is ours");
    assert!(hearth_in(folder, "config unset grafitti").0);
    assert_eq!(std::fs::read_to_string(&file).expect("it is still there"), before);

    let absent = folder.join("absent");
    assert!(!hearth_in(&absent, "config set nickname Sam").0);
    assert!(!absent.exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_find_the_node_from_its_folder_and_by_an_early_option() {
    let folder = tempfile::tempdir().expect("a folder");
    let (_node, _window) = new_node(folder.path()).await;
    let status = |place: &std::path::Path, words: &[&str]| {
        output_text(
            &Command::new(hearth())
                .args(words)
                .current_dir(place)
                .env("HOME", place)
                .output()
                .expect("it starts"),
        )
    };
    let elsewhere = tempfile::tempdir().expect("a folder");
    let data_dir = folder.path().display().to_string();
    for (place, words) in [
        (folder.path(), &["status"][..]),
        (elsewhere.path(), &["--data-dir", &data_dir, "status"]),
        (elsewhere.path(), &[&format!("--data-dir={data_dir}"), "status"]),
    ] {
        let shown = status(place, words);
        assert!(shown.contains("No cluster yet"), "{words:?}: {shown}");
    }
    let shown = status(elsewhere.path(), &["status"]);
    let absent = elsewhere.path().canonicalize().expect("it exists").join("hearth");
    assert!(shown.contains(&format!("No node was found in {}.", absent.display())), "{shown}");
    for shell in ["bash", "fish", "zsh"] {
        assert!(
            status(elsewhere.path(), &["completions", shell]).contains("fee-recipient"),
            "{shell}"
        );
    }
}

#[test]
fn wrong_data_folder_is_reported() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let data_dir = folder.path().display().to_string();
    let refused = run(&[
        "run",
        "--time-servers",
        "off",
        "--data-dir",
        &data_dir,
        "--beacon-node",
        "http://127.0.0.1:1",
    ]);
    assert!(!refused.status.success(), "{}", output_text(&refused));
    assert!(output_text(&refused).contains(&data_dir), "{}", output_text(&refused));
}

#[tokio::test(flavor = "multi_thread")]
async fn added_channel_is_tested_and_survives_a_restart() {
    let folder = tempfile::tempdir().expect("a folder");
    let (url, messages) = webhook();
    let secret = folder.path().join("address");
    std::fs::write(&secret, format!("{url}/hunter2\n")).expect("a file");
    let (node, window) = new_node(folder.path()).await;
    let channels = |arguments: &[&str]| {
        let data_dir = folder.path().display().to_string();
        run(&[&["alerts", "channels"], arguments, &["--data-dir", &data_dir]].concat())
    };
    assert!(output_text(&channels(&[])).contains("No notification channels"));
    let secret = secret.display().to_string();
    let added = channels(&["add", "webhook", "--least", "critical", "--secret-file", &secret]);
    assert!(added.status.success(), "{}", output_text(&added));
    let message = messages.recv_timeout(TIMEOUT).expect(LATE);
    assert!(message.contains("This is only a test"), "{message}");
    assert!(
        output_text(&added).contains("delivered")
            && !output_text(&added).contains("not delivered")
            && !output_text(&added).contains("hunter2"),
        "{}",
        output_text(&added)
    );
    let refused = channels(&["test", "7"]);
    assert!(
        !refused.status.success() && output_text(&refused).contains("That channel doesn't exist"),
        "{}",
        output_text(&refused)
    );
    drop((node, window));

    let (node, _window) = new_node(folder.path()).await;
    assert!(
        output_text(&channels(&[])).contains(&format!("webhook {url}/…")),
        "{}",
        output_text(&channels(&[]))
    );
    assert!(output_text(&channels(&["remove", "1"])).contains("No notification channels"));
    assert!(!node.log().contains("hunter2"));
}

// Shows: separate-folders
#[cfg(unix)]
#[test]
fn import_keeps_the_sealing_key_outside_the_data_folder() {
    use hearth_tests::{GENESIS_FORK_VERSION, create_cluster};
    use hearth_types::system::System;

    let home = tempfile::tempdir().expect("a temporary folder");
    let charon = home.path().join("charon");
    create_cluster(&charon, "friends", 4, GENESIS_FORK_VERSION, &[]);
    let data = System::THIS
        .folder_of_app(|_| None, Some(home.path().to_owned()))
        .expect("there is a home");
    std::fs::create_dir_all(&data).expect("the folder is ours");
    let mut import = Command::new(hearth());
    import.args(["charon", "import"]).arg(charon.join("node0")).arg("--data-dir").arg(&data);
    import.env_clear().env("HOME", home.path());
    // Without this variable, the import would find the developer's keychain.
    import.env(
        "DBUS_SESSION_BUS_ADDRESS",
        format!("unix:path={}", home.path().join("no-bus").display()),
    );
    let imported = import.output().expect("hearth starts");
    assert!(imported.status.success(), "{}", output_text(&imported));

    let key = home.path().join(System::THIS.state_folder().usual).join("sealing-key");
    let secret = std::fs::read_to_string(&key).expect("the import has created the key");
    let mut search = Command::new("grep");
    let found =
        search.args(["-rlF", secret.trim()]).arg(home.path()).output().expect("grep starts");
    assert_eq!(
        String::from_utf8_lossy(&found.stdout).trim(),
        key.display().to_string(),
        "it has a copy"
    );
    assert!(!key.starts_with(&data), "{}", key.display());
}
