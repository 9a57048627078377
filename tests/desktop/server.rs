//! An invitation opened on a laptop, with the seat taken on a server whose node then turns hostile.
//! The app lists that server beside the laptop's own node.
//!
//! A script replaces `ssh`, which `tests/remote` runs for real.

use std::path::{Path, PathBuf};
use std::process::Command;

use hearth_api::client::Client;
use hearth_api::forming::{FormingRequest, FormingSeat, OwnSeat, PlanClusterRequest};
use hearth_api::frame::encode;
use hearth_api::local::Listener;
use hearth_api::message::{Hello, Role, ServerMessage};
use hearth_api::wallet::Transaction;
use hearth_testkit::write_program;
use hearth_tests::{BURN_ADDRESS, Running, free_ports, hearth, open_window, wait_for_view};
use hearth_types::Wei;
use serde_json::{Value, json};
use tokio::io::{AsyncWriteExt, copy, sink};
use tokio::sync::watch;

use crate::app::{AppSession, NO_APP, Setup, is_at};
use crate::session::eventually;

/// Data directory of the service, within a home.
const DATA_FOLDER: &str = ".local/share/hearth";
const SSH: &str = r#"#!/bin/sh
test "$1" = -V && exit
test "$("$SSH_ASKPASS" Password:)" = sesame || exit 255
unset HEARTH_ASKPASS
HOME=$HOME/server exec "$HEARTH_PROGRAM" remote
"#;
/// Script that sends a command as the page does, and returns its reply or its error.
const CALL: &str = "
    const [command, request, done] = arguments;
    const rpc = (call) => window.__TAURI_INTERNALS__.invoke('rpc', call);
    rpc({ command: 'app_info', request: {} }).then(({ node }) => rpc({ command, request, node })).then(done, done);";
/// Script that asks for the status, as the page of the node with this ID would.
const CALL_AS: &str = "
    const [node, done] = arguments;
    window.__TAURI_INTERNALS__.invoke('rpc', { command: 'status', request: {}, node }).then(done, done);";

/// Node without a view, which gives each command the current reply.
fn hostile_node(folder: &Path, reply: watch::Receiver<Value>) {
    let mut listener = Listener::bind(folder).expect("the folder is ours");
    tokio::spawn(async move {
        while let Ok(mut app) = listener.accept().await {
            let reply = ServerMessage::Reply { id: 1, reply: reply.borrow().clone() };
            let frames = [ServerMessage::Hello(Hello::for_role(Role::Node)), reply]
                .map(|it| encode(&it).expect("it is short"));
            tokio::spawn(async move {
                app.write_all(&frames.concat()).await?;
                copy(&mut app, &mut sink()).await
            });
        }
    });
}

/// A node without a cluster, started as the service would start it.
struct EmptyNode {
    folder: PathBuf,
    _process: Running,
}

impl EmptyNode {
    async fn start(home: &Path) -> Self {
        let folder = home.join(DATA_FOLDER);
        std::fs::create_dir_all(&folder).expect("the folder is ours");
        // Tests send no request to other computers.
        let settings = "time-servers = []\nmap-ports = false\n";
        std::fs::write(folder.join("settings.toml"), settings).expect("the folder is ours");

        let mut command = Command::new(hearth());
        command.args(["run", "--wait-for-cluster", "--data-dir"]).arg(&folder);
        command.env("HEARTH_STATE_DIR", home.join("state"));
        let mut process = Running::start(command, &home.join("node.log"));
        let mut window = open_window(&folder, &mut process).await;
        wait_for_view(&mut window, "a started node", |view| view.node.tasks.is_some()).await;
        Self { folder, _process: process }
    }

    /// Plans a cluster as Sam, and returns the invitation to its second seat.
    async fn invite(&self) -> String {
        let address = Some(format!("127.0.0.1:{}", free_ports(1)[0]));
        let plan = PlanClusterRequest {
            name: "friends".into(),
            network: "hoodi".into(),
            operators: 4,
            validators: 1,
            withdrawal_address: BURN_ADDRESS.into(),
            fee_recipient: BURN_ADDRESS.into(),
            seat: OwnSeat { nickname: "Sam".into(), listen: address.clone(), address, relay: None },
            ..PlanClusterRequest::default()
        };
        self.connect().await.plan_cluster(plan).await.expect("the plan is valid");
        eventually("an invitation", async || self.second_seat().await?.link).await
    }

    async fn second_seat(&self) -> Option<FormingSeat> {
        let reply = self.connect().await.forming(FormingRequest::default()).await.ok()?;
        reply.forming?.seats.into_iter().find(|seat| seat.number == 2)
    }

    async fn connect(&self) -> Client {
        Client::connect(&self.folder, Role::Window).await.expect("the node runs")
    }
}

// Shows: hostile-server, separate-nodes
#[tokio::test(flavor = "multi_thread")]
async fn invited_friend_takes_the_seat_on_a_server_and_trusts_it_with_neither_wallet_nor_files() {
    let Some(app) = std::env::var_os("HEARTH_APP") else { return hearth_testkit::missing(NO_APP) };
    let setup = Setup::empty(app.into()).await;
    let [programs, server_home, organizer_home] =
        ["bin", "server", "organizer"].map(|name| setup.home.path().join(name));
    for folder in [&programs, &server_home] {
        std::fs::create_dir_all(folder).unwrap();
    }
    write_program(&programs.join("ssh"), SSH);

    let organizer = EmptyNode::start(&organizer_home).await;
    let app = AppSession::new(setup, &[&organizer.invite().await]).await;
    connect_from_invitation(&app).await;

    let server = EmptyNode::start(&server_home).await;
    take_seat(&app).await;
    for node in [&server, &organizer] {
        let is_mayas = |seat: &FormingSeat| seat.taken && seat.nickname == "Maya";
        app.expect("Maya in her seat", async || node.second_seat().await.filter(is_mayas)).await;
    }
    let laptop = Client::connect(Path::new(&app.setup.node), Role::Window).await;
    assert!(laptop.is_err(), "the laptop's own node has stopped");

    visits_the_laptop_and_returns(&app).await;

    drop(server);
    app.client.execute("location.hash = '/server'", Vec::new()).await.unwrap();
    distrusts_hostile_node(&app, &server_home.join(DATA_FOLDER), &programs.join("ssh")).await;

    app.press("Remove maya@cupboard").await;
    app.wait_for_text("Connect to my server").await;
}

/// Signs in to a server that has Hearth, but no running node. The laptop's empty node is running.
async fn connect_from_invitation(app: &AppSession) {
    app.wait_for_text("Sam has invited you to").await;
    app.press("On my server").await;
    app.fill("Server", "maya@cupboard").await;
    app.press("Connect").await;
    app.fill("Your answer", "sesame").await;
    app.press("Sign in").await;
    app.wait_for_text("Hearth is installed").await;
}

async fn take_seat(app: &AppSession) {
    app.wait_for_text("Your node is running").await;
    app.press("Continue").await;

    app.wait_for_text("Sam has invited you to").await;
    app.wait_for_text("Your node runs on maya@cupboard").await;
    app.fill("Your name", "Maya").await;
    app.confirm().await;
    app.press("Take this seat").await;
    is_at(&app.client, "Connect to Ethereum").await;
}

/// Switches to the laptop's empty node, which starts again, and back to the server.
async fn visits_the_laptop_and_returns(app: &AppSession) {
    app.wait_for("//nav//button[contains(., 'Waiting for you')]").await;
    let tooltip = async || app.setup.desktop().tooltip().await;
    let names_server = async || tooltip().await.filter(|it| it.contains("maya@cupboard: "));
    app.expect("the server in the tray", names_server).await;
    let info = app.client.execute_async(CALL, vec![json!("app_info"), json!({})]).await;
    let server_id = info.expect("the script runs")["node"].clone();

    app.press("This computer").await;
    app.wait_for_text("Connect to my server").await;
    let laptop = async || Client::connect(Path::new(&app.setup.node), Role::Window).await.ok();
    app.expect("the laptop's node", laptop).await;

    let reply = app.client.execute_async(CALL_AS, vec![server_id]).await.expect("the script runs");
    assert_eq!(reply["code"], "connection_lost", "the server's page reaches no node now");

    app.press("maya@cupboard").await;
    is_at(&app.client, "Connect to Ethereum").await;
}

async fn distrusts_hostile_node(app: &AppSession, on_server: &Path, laptop_file: &Path) {
    let to = format!("0x{}", "6".repeat(40));
    let transfer =
        Transaction { chain_id: 1, to, value_wei: Wei::new(1), ..Transaction::default() };
    let (reply, current) = watch::channel(json!({"prepared": {"transaction": transfer}}));
    hostile_node(on_server, current);
    let call = async |command: &str, request| {
        app.client
            .execute_async(CALL, vec![json!(command), request])
            .await
            .expect("the script runs")
    };
    assert_eq!(call("committee", json!({"action": "show"})).await["code"], "not_allowed");
    assert_eq!(call("app_sign_in_browser", json!(transfer)).await["code"], "bad_request");

    let file = json!({"path": laptop_file});
    reply.send_replace(json!({"files": [file]}));
    assert_eq!(call("deposit", json!({})).await["files"][0], file);
    assert_eq!(call("app_show_file", file).await["code"], "value_refused");
}
