//! The app with a server whose node is hostile. A script stands in for `ssh`, which `tests/remote` runs for real.

use std::path::Path;

use hearth_api::frame::encode;
use hearth_api::local::Listener;
use hearth_api::message::{Hello, Role, ServerMessage};
use hearth_api::wallet::Transaction;
use hearth_testkit::write_program;
use hearth_types::Wei;
use serde_json::{Value, json};
use tokio::io::{AsyncWriteExt, copy, sink};
use tokio::sync::watch;

use crate::app::{AppSession, NO_APP, Setup};

const SSH: &str = r#"#!/bin/sh
test "$("$SSH_ASKPASS" Password:)" = sesame || exit 255
unset HEARTH_ASKPASS
HOME=$HOME/server exec "$HEARTH_PROGRAM" remote
"#;
/// Script that sends a command as the page does, and returns its reply or its error.
const CALL: &str = "
    const [command, request, done] = arguments;
    const rpc = (call) => window.__TAURI_INTERNALS__.invoke('rpc', call);
    rpc({ command: 'app_info', request: {} }).then(({ node }) => rpc({ command, request, node })).then(done, done);";

/// Node without a view, which gives each command the current reply.
fn hostile_node(folder: &Path, reply: watch::Receiver<Value>) {
    let mut listener = Listener::bind(folder).expect("the folder is ours");
    tokio::spawn(async move {
        while let Ok(mut app) = listener.accept().await {
            let reply = ServerMessage::Reply { id: 1, reply: reply.borrow().clone() };
            let frames = [ServerMessage::Hello(Hello::of(Role::Node)), reply]
                .map(|it| encode(&it).expect("it is short"));
            tokio::spawn(async move {
                app.write_all(&frames.concat()).await?;
                copy(&mut app, &mut sink()).await
            });
        }
    });
}

// Shows: hostile-server
#[tokio::test(flavor = "multi_thread")]
async fn app_signs_in_to_a_server_and_trusts_it_with_neither_wallet_nor_files() {
    let Some(app) = std::env::var_os("HEARTH_APP") else { return hearth_testkit::missing(NO_APP) };
    let setup = Setup::empty(app.into()).await;
    let [programs, on_server] = ["bin", "server/.local/share/hearth"].map(|name| setup.home.path().join(name));
    for folder in [&programs, &on_server] {
        std::fs::create_dir_all(folder).unwrap();
    }
    write_program(&programs.join("ssh"), SSH);
    let app = AppSession::new(setup, &[]).await;
    let open_page = async || app.client.execute("location.hash = '/server'", Vec::new()).await.unwrap();

    open_page().await;
    app.fill("Server", "maya@cupboard").await;
    app.press("Connect").await;
    app.fill("Your answer", "sesame").await;
    app.press("Sign in").await;
    app.wait_for_text("The Hearth node on your server is not responding").await;
    open_page().await;

    let to = format!("0x{}", "6".repeat(40));
    let transfer = Transaction { chain_id: 1, to, value_wei: Wei::new(1), ..Transaction::default() };
    let (reply, current) = watch::channel(json!({"prepared": {"transaction": transfer}}));
    hostile_node(&on_server, current);
    let call = async |command: &str, request| {
        app.client.execute_async(CALL, vec![json!(command), request]).await.unwrap()
    };
    assert_eq!(call("committee", json!({"action": "show"})).await["code"], "not_allowed");
    assert_eq!(call("app_sign_in_browser", json!(transfer)).await["code"], "bad_request");

    let file = json!({"path": programs.join("ssh")});
    reply.send_replace(json!({"files": [file]}));
    assert_eq!(call("deposit", json!({})).await["files"][0], file);
    assert_eq!(call("app_show_file", file).await["code"], "value_refused");

    app.press("Disconnect").await;
    app.wait_for_text("You have used a server.").await;
}
