//! Desktop app in WebKitGTK, controlled through WebDriver, with a tray icon and notifications on a
//! separate desktop.

use std::path::{Path, PathBuf};
use std::process::Command;

use fantoccini::{Client, Locator};
use hearth_tests::{hearth, output_text, run};
use serde_json::{Value, json};

use crate::app::{Group, NO_APP, Setup, button, is_at, shows, text_at};
use crate::session::eventually;

/// Starts a demo. The app shows one of its nodes.
async fn with_demo(app: PathBuf) -> (Setup, Group) {
    let mut setup = Setup::empty(app).await;
    let cluster = setup.home.path().join("cluster");
    let mut demo = Command::new(hearth());
    demo.args(["demo", "--slots", "1000", "--json", "--keep"]).arg(&cluster);
    let demo = Group::start(demo, &setup.home.path().join("demo.log"));
    setup.node = cluster.join("node0").display().to_string();
    eventually("a node that signs", async || {
        run(&["status", "--data-dir", &setup.node]).status.success().then_some(())
    })
    .await;
    (setup, demo)
}

/// Reads the yearly rate in percent from the home screen, once its earnings chart has loaded.
async fn yearly_rate(client: &Client) -> f64 {
    let with_chart = "//main[.//*[@aria-label='Earnings over time']]";
    let text = eventually("the earnings chart", async || text_at(client, with_chart).await).await;

    let rate = text.split_once("% APR").and_then(|(before, _)| before.rsplit(' ').next());
    rate.and_then(|rate| rate.parse().ok()).unwrap_or_else(|| panic!("no yearly rate in: {text}"))
}

/// Opens the Earnings page, and reads what the validator has earned since the demo started.
async fn live_earnings(client: &Client) -> String {
    client.execute("location.hash = '#/earnings'", Vec::new()).await.expect("the page is open");

    let fact = "//div[contains(dt, 'Actually earned')]/dd";
    eventually("live earnings", async || text_at(client, fact).await).await.trim().to_owned()
}

impl Setup {
    /// Starts the app without WebDriver.
    fn launch(&self, arguments: &[&str]) -> Group {
        let mut app = Command::new(&self.app);
        app.args(arguments);
        self.configure(&mut app);
        Group::start(app, &self.home.path().join("app.log"))
    }

    fn app_log(&self) -> String {
        std::fs::read_to_string(self.home.path().join("app.log")).unwrap_or_default()
    }

    /// Waits for the end of the app. One that starts before would pass its arguments to it and end.
    async fn app_has_ended(&self) {
        let has_ended =
            async || self.desktop().tooltip().await.is_none() && !self.desktop().has_app().await;
        eventually("the end of the app", async || has_ended().await.then_some(())).await;
    }

    /// Number of duties that the node has sent.
    fn duties_done(&self) -> usize {
        let output = run(&["validator", "duties", "--json", "--data-dir", &self.node]);
        let reply: Value = serde_json::from_slice(&output.stdout)
            .unwrap_or_else(|_| panic!("{}", output_text(&output)));
        let duties = reply["duties"].as_array().expect("a list");
        duties.iter().filter(|duty| duty["outcome"]["kind"] == "sent").count()
    }

    /// Kills the node of an operator.
    fn stop_operator(&self, position: usize) {
        let folder = self.node.replace("node0", &format!("node{position}"));
        let output = Command::new("pkill")
            .args(["-KILL", "-f", "--", &format!("--data-dir {folder} ")])
            .status();
        assert!(output.is_ok_and(|status| status.success()), "operator {position} is not running");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn app_shows_the_node_state_and_can_crash_without_it() {
    let Some(app) = std::env::var_os("HEARTH_APP") else {
        return hearth_testkit::missing(NO_APP);
    };
    let (setup, _demo) = with_demo(app.into()).await;
    let (driver, client) = setup.window(&[]).await;
    shows(&client, "4 of 4 operators online").await;
    eventually("the same state in the tray", async || {
        (setup.desktop().tooltip().await? == "Hearth: OK. 4 of 4 operators online.").then_some(())
    })
    .await;
    assert!(setup.desktop().has_app().await);
    setup.save_picture(&client, "app").await;
    if let Some(folder) = std::env::var_os("HEARTH_SHELL_PICTURES") {
        std::fs::write(
            Path::new(&folder).join("tray.json"),
            json!(setup.desktop().icon().await).to_string(),
        )
        .expect("the folder is there");
    }

    // With an operator offline, window and tray show the same warning.
    setup.stop_operator(3);
    shows(&client, "3 of 4 operators online, none to spare").await;
    eventually("a warning in the tray", async || {
        let tooltip = setup.desktop().tooltip().await?;
        (tooltip == "Hearth: Warning. 3 of 4 operators online, none to spare.").then_some(())
    })
    .await;
    let lines = setup.desktop().menu().await;
    assert_eq!(
        lines.first().map(String::as_str),
        Some("Warning. 3 of 4 operators online, none to spare.")
    );
    assert!(lines.iter().any(|line| line == "Quit app (the node keeps running)"), "{lines:?}");

    // The tray menu opens a screen, and the dialog that stops the node.
    setup.desktop().choose("Settings").await;
    is_at(&client, "General").await;
    setup.desktop().choose("Stop node on this computer…").await;
    eventually("the dialog", async || client.find(Locator::Css("dialog")).await.ok().map(drop))
        .await;

    // SIGKILL ends the app, which is in the driver's process group. The node continues.
    let before = setup.duties_done();
    drop((driver, client));
    setup.app_has_ended().await;
    eventually("further duties", async || (setup.duties_done() > before + 1).then_some(())).await;

    let (driver, client) = setup.window(&[]).await;
    shows(&client, "3 of 4 operators online").await;

    // Below the threshold, the app shows a notification and a short state.
    setup.stop_operator(2);
    shows(&client, "Not signing").await;
    let notified = async || {
        setup.desktop().notes().contains(&"Not enough operators to sign".to_owned()).then_some(())
    };
    eventually("a notification", notified).await;

    drop((driver, client));
    setup.app_has_ended().await;

    // At login the app starts without a window, and its icon is in the tray.
    let _hidden = setup.launch(&["--hidden"]);
    eventually("the state in the tray", async || {
        let tooltip = setup.desktop().tooltip().await;
        let is_shown =
            tooltip.as_deref() == Some("Hearth: Not signing: 2 of 4 operators online, 3 needed.");
        if !is_shown {
            // Explains a failed test.
            println!("tooltip {tooltip:?}, log of the app {:?}", setup.app_log());
        }
        is_shown.then_some(())
    })
    .await;
    assert!(!setup.desktop().has_window("Hearth"));
    setup.desktop().choose("Open Hearth").await;
    eventually("a window", async || setup.desktop().has_window("Hearth").then_some(())).await;

    // The app keeps running without its window, and a link opens it again.
    setup.desktop().close_window("Hearth");
    eventually("no window", async || (!setup.desktop().has_window("Hearth")).then_some(())).await;
    let mut link = Command::new(&setup.app);
    link.arg("hearth://join/anything");
    setup.configure(&mut link);
    assert!(
        link.status().expect("the app starts").success(),
        "the second app does not pass on its link"
    );
    eventually("a window for the link", async || {
        setup.desktop().has_window("Hearth").then_some(())
    })
    .await;
    setup.desktop().choose("Quit app (the node keeps running)").await;
    eventually("the app's end", async || (!setup.desktop().has_window("Hearth")).then_some(()))
        .await;
    setup.app_has_ended().await;

    // Only without a tray, closing the window ends the app, which says that the node continues.
    let is_told = || setup.desktop().notes().contains(&"Your node is still running".to_owned());
    assert!(!is_told());
    setup.desktop().remove_panel().await;
    let _without_tray = setup.launch(&[]);
    eventually("a window", async || setup.desktop().has_window("Hearth").then_some(())).await;
    setup.desktop().close_window("Hearth");
    setup.app_has_ended().await;
    assert!(is_told(), "{:?}", setup.desktop().notes());
    assert!(
        output_text(&run(&["status", "--data-dir", &setup.node]))
            .contains("2 of 4 operators online")
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn app_opens_a_demo_and_returns_to_its_own_node() {
    let Some(app) = std::env::var_os("HEARTH_APP") else { return hearth_testkit::missing(NO_APP) };
    let setup = Setup::empty(app.into()).await;
    setup.set_animations(true);
    let (driver, client) = setup.window(&[]).await;
    shows(&client, "No cluster yet.").await;
    let press = async |name: &str| {
        let button = button(name);
        let found =
            eventually(name, async || client.find(Locator::XPath(&button)).await.ok()).await;
        found.click().await.expect("it can be clicked");
    };
    press("See a running cluster").await;
    shows(&client, "4 of 4 operators online").await;

    let percent = yearly_rate(&client).await;
    setup.save_picture(&client, "demo").await;
    assert!((1.0..=10.0).contains(&percent), "the demo earns {percent}% a year");

    press("Stop Maya").await;
    shows(&client, "3 of 4 operators online, none to spare").await;
    press("Start Maya").await;
    shows(&client, "4 of 4 operators online").await;

    // At mainnet's rate, it takes about an hour to earn 0.0001 ETH.
    let earned = live_earnings(&client).await;
    setup.save_picture(&client, "demo-earnings").await;
    let tiny_amounts = ["+0 ETH", "under 0.0001 ETH", "−0.0000"];
    assert!(tiny_amounts.iter().any(|tiny| earned.starts_with(tiny)), "{earned}");

    // A page of the real node is dropped if the person stays.
    setup.desktop().choose("Settings").await;
    press("Stay").await;
    press("Leave practice").await;
    shows(&client, "No cluster yet.").await;
    is_at(&client, "Welcome to Hearth").await;

    // The node continues without the app that started it.
    drop((driver, client));
    let status = run(&["status", "--data-dir", &setup.node]);
    assert!(output_text(&status).contains("No cluster yet."), "{}", output_text(&status));
    assert!(run(&["stop", "--yes", "--data-dir", &setup.node]).status.success());
}
