//! The single entry point for commands from the *page*, the web UI in the app's window.
//!
//! Commands that start with `app_` are handled by the app. The rest are forwarded to the node that
//! the window shows. That's either one of the owner's real nodes, on this computer or on a server,
//! or the simulated node of a practice run. A request can't name another node.

use std::path::PathBuf;

use hearth_api::error::{ErrorCode, UiError};
use hearth_publisher::Repository;
use hearth_wallet::PlanSource;
use serde::Deserialize;
use serde_json::{Value, json};
use tauri::{AppHandle, Manager};

use crate::always_on::always_on;
use crate::file_dialog::choose;
use crate::launch::Launcher;
use crate::login::starts_at_login;
use crate::manual::open_manual;
use crate::named_files::NamedFiles;
use crate::node_connection::{Endpoint, LocalNode};
use crate::nodes::server::{self, Target};
use crate::nodes::shown_node::{ShownNode, leave_practice, show, start_practice};
use crate::nodes::{Node, Nodes, emit_list, now_ms};
use crate::opener::{open_address, open_settings, show_file};
use crate::registration::choose_registration;
use crate::report::read_stopped_node_log;
use crate::seat_command::seat_command;
use crate::split_key::Place;
use crate::wallet::{parse, save_text};
use crate::web_page::open_page;
use crate::{local_network, window};

/// A request to load the page of another node.
#[derive(Deserialize)]
struct ShowNodeRequest {
    id: u64,
    /// The route to open there.
    to: Option<String>,
}

/// The only Tauri command that the page can call. `node` is the ID of the node that the page
/// belongs to, which it gets from `app_info`.
#[tauri::command]
pub(crate) async fn rpc(
    command: String,
    request: Value,
    node: Option<u64>,
    app: AppHandle,
) -> Result<Value, UiError> {
    // This is `None` if the window shows a real node.
    let shown = app.state::<ShownNode>().practice();
    // The real node is only looked up once, so that a switch can't redirect a request under way.
    let real = app.state::<Nodes>().shown();
    let shown_id = shown.as_ref().map_or(real.id, |shown| shown.id);

    match command.as_str() {
        "app_info" => {
            let server = match (&shown, &real.server) {
                (None, Some(server)) => Some(server.name()),
                _ => None,
            };
            let is_local = shown.is_none() && server.is_none();
            let log = if is_local {
                Some(app.state::<Launcher>().log_path().display().to_string())
            } else {
                None
            };
            let practice = shown.map(|shown| shown.practice.process.kind);
            let version = env!("CARGO_PKG_VERSION");
            let install = Repository::for_this_build().map(|it| it.server_install_command(version));

            return Ok(json!({
                "version": version,
                "log": log,
                "node": shown_id,
                "practice": practice,
                "server": server,
                "server_install_command": install,
            }));
        }
        // A page that was loaded for another node must not reach this one.
        _ if node != Some(shown_id) => return Err(UiError::new(ErrorCode::ConnectionLost, None)),
        // The page has started listening. Send it the node's full state and any pending route.
        "app_watch" => {
            match shown {
                Some(shown) => shown.connection.refresh(),
                None => real.connection.refresh(),
            }
            window::on_page_listening(&app);
        }
        "app_start_practice" => start_practice(&app, parse(request)?).await?,
        "app_leave_practice" => leave_practice(&app, parse(request)?),
        // A server could draw a QR code of any link, so the node isn't asked.
        "link_code" => return Ok(json!(hearth_api::qr_code::draw(&parse(request)?)?)),
        "app_open_manual" => open_manual(parse(request)?).await?,
        "app_quit" => app.exit(0),
        "app_restart" => app.request_restart(),
        _ => {
            return match shown {
                Some(shown) => shown.practice.handle_command(&command, request).await,
                None => handle_for_real_node(&app, &real, &command, request).await,
            };
        }
    }
    Ok(Value::Null)
}

/// Handles a command while the window shows a real node. The commands listed here work
/// the same wherever that node runs.
async fn handle_for_real_node(
    app: &AppHandle,
    node: &Node,
    command: &str,
    request: Value,
) -> Result<Value, UiError> {
    local_network::request_access_for(command);

    let server = node.server.as_ref();
    // While a server is shown, a saved file needs permission to appear in the file manager.
    let allow_showing = |saved: &Value| {
        if let (Some(server), Some(path)) = (server, saved.as_str()) {
            server.allow_showing(path);
        }
    };
    let open_in_browser =
        |file: PathBuf| async move { open_address(&file.to_string_lossy()).await };

    match command {
        "app_nodes" => {
            emit_list(app, &app.state::<Nodes>().listed(now_ms()));
            Ok(Value::Null)
        }
        "app_show_node" => {
            let ShowNodeRequest { id, to } = parse(request)?;
            let other = app.state::<Nodes>().find(id);
            let other = other.ok_or_else(|| UiError::new(ErrorCode::BadRequest, None))?;
            // A route only opens a screen. Anything else would name a dialog.
            show(app, &other, to.as_deref().filter(|to| to.starts_with('/')));
            Ok(Value::Null)
        }
        "app_server" => {
            server::handle_request(app, Target::Own(server), request).await.map(|()| Value::Null)
        }
        "app_new_server" => {
            server::handle_request(app, Target::New, request).await.map(|()| Value::Null)
        }
        "app_starts_at_login" => {
            let wanted = request.get("wanted").and_then(Value::as_bool);
            starts_at_login(&app.config().identifier, wanted).map(Value::Bool)
        }
        "app_sign_in_browser" => {
            node.wallet.sign(request, open_in_browser).await.map(|result| json!(result))
        }
        "app_sign_message" => {
            let signature = node.wallet.sign_message(request, open_in_browser).await?;
            Ok(json!({ "signature": signature }))
        }
        "app_cancel_signing" => {
            node.wallet.cancel();
            Ok(Value::Null)
        }
        "app_save_transaction" => node.wallet.save(app, request).await.inspect(allow_showing),
        "app_choose_registration" => choose_registration(app, &node.wallet, request).await,
        "app_split_key" => {
            let launcher = app.state::<Launcher>();
            let local = || Endpoint::Folder(launcher.folder().to_owned());
            let endpoint = server.map_or_else(local, |server| server.endpoint());
            let place =
                Place { program: launcher.program().to_owned(), node: endpoint, work: None };
            node.splitter.handle(place, request, choose(app, json!({ "what": "folder" }))).await
        }
        "app_seat_command" => seat_command(&parse(request)?).map(|built| json!(built)),
        "app_save_text" => save_text(app, request).await.inspect(allow_showing),
        _ => match server {
            Some(server) => server.handle_command(app, node, command, request).await,
            None => handle_for_local_node(app, node, command, request).await,
        },
    }
}

/// Handles a command while the window shows the node on this computer.
async fn handle_for_local_node(
    app: &AppHandle,
    node: &Node,
    command: &str,
    request: Value,
) -> Result<Value, UiError> {
    let launcher = app.state::<Launcher>();
    let folder = launcher.folder();
    let nodes = app.state::<Nodes>();
    match command {
        "app_start_node" => nodes.start_local(&launcher)?,
        "app_stop_reason" => {
            let reason = launcher.stop_reason().await;
            let may_have_moved = match reason {
                Some("owner") => nodes.has_had_server(),
                Some(_) => false,
                None => nodes.holds_local(),
            };
            if may_have_moved && !launcher.lacks_keys().await {
                return Ok(json!("server"));
            }
            return Ok(json!(reason));
        }
        "app_always_on" => {
            let wanted = request.get("wanted").and_then(Value::as_bool);
            return Ok(json!(always_on(wanted, &launcher, nodes.holds_local()).await?));
        }
        "app_choose" => return choose(app, request).await,
        "app_stopped_log" => {
            return read_stopped_node_log(launcher.program(), folder, request).await;
        }
        "app_collect_report" => {
            return node.report.collect(launcher.program(), folder).await;
        }
        "app_save_report" => node.report.save(&request)?,
        "app_open_page" => open_page(&Endpoint::Folder(folder.to_owned()), &request).await?,
        "app_open_settings" => open_settings(request).await?,
        "app_show_file" => show_file(&request, &app.state::<NamedFiles>()).await?,
        _ => {
            let wallet = &node.wallet;
            let reply =
                wallet.forward(&LocalNode(folder), &PlanSource::Node, command, request).await?;
            app.state::<NamedFiles>().remember_paths(command, &reply);
            return Ok(reply);
        }
    }
    Ok(Value::Null)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node_connection::send_command;

    #[tokio::test]
    async fn page_reaches_only_the_commands_of_the_node() {
        let folder = tempfile::tempdir().unwrap();
        for (command, code) in
            [("app_sign", ErrorCode::UnknownCommand), ("status", ErrorCode::NotRunning)]
        {
            let refused = send_command(folder.path(), command, json!({})).await.unwrap_err();
            assert_eq!(refused.code, code, "{command}");
        }
    }
}
