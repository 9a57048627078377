//! The single entry point for commands from the *page*, the web UI in the app's window.
//!
//! Commands that start with `app_` are handled by the app. The rest are forwarded to the node that
//! the window shows. That's either the owner's real node, on this computer or on a server, or the
//! simulated node of a practice run.

use std::path::PathBuf;

use hearth_api::error::{ErrorCode, UiError};
use hearth_publisher::Repository;
use hearth_wallet::PlanSource;
use serde_json::{Value, json};
use tauri::{AppHandle, Manager};

use crate::always_on::always_on;
use crate::file_dialog::choose;
use crate::launch::{Launcher, StartCause};
use crate::login::starts_at_login;
use crate::named_files::NamedFiles;
use crate::node_connection::{Endpoint, LocalNode, NodeConnection};
use crate::opener::{open_address, open_settings, show_file};
use crate::report::{CollectedReport, read_stopped_node_log};
use crate::seat_command::seat_command;
use crate::shown_node::{ShownNode, leave_practice, real_node_id, start_practice};
use crate::wallet::{WalletHandle, parse, save_text};
use crate::web_page::open_page;
use crate::{local_network, server, window};

/// The only Tauri command that the page can call. `node` is the ID of the node that the page
/// belongs to, which it gets from `app_info`.
#[tauri::command]
pub(crate) async fn rpc(
    command: String,
    request: Value,
    node: Option<u64>,
    app: AppHandle,
) -> Result<Value, UiError> {
    // This is `None` if the window shows the owner's real node.
    let shown = app.state::<ShownNode>().practice();
    let shown_id = match &shown {
        Some(shown) => shown.id,
        None => real_node_id(&app),
    };

    match command.as_str() {
        "app_info" => {
            let server = if shown.is_none() {
                server::in_use(&app).map(|server| server.name())
            } else {
                None
            };
            let is_local = shown.is_none() && server.is_none();
            let log = if is_local {
                Some(app.state::<Launcher>().log_path().display().to_string())
            } else {
                None
            };
            let practice = shown.map(|shown| shown.practice.process.kind);
            let version = env!("CARGO_PKG_VERSION");
            let install = Repository::for_this_build()
                .map(|repository| repository.server_install_command(version));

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
                None => app.state::<NodeConnection>().refresh(),
            }
            window::on_page_listening(&app);
        }
        "app_start_practice" => start_practice(&app, parse(request)?).await?,
        "app_leave_practice" => leave_practice(&app, parse(request)?),
        "app_quit" => app.exit(0),
        "app_restart" => app.request_restart(),
        _ => {
            return match shown {
                Some(shown) => shown.practice.handle_command(&command, request).await,
                None => handle_for_real_node(&app, &command, request).await,
            };
        }
    }
    Ok(Value::Null)
}

/// Handles a command while the window shows the owner's real node. The commands listed here work
/// the same wherever that node runs.
async fn handle_for_real_node(
    app: &AppHandle,
    command: &str,
    request: Value,
) -> Result<Value, UiError> {
    local_network::request_access_for(command);

    let server = server::in_use(app);
    // While a server is shown, a saved file needs permission to appear in the file manager.
    let allow_showing = |saved: &Value| {
        if let (Some(server), Some(path)) = (&server, saved.as_str()) {
            server.allow_showing(path);
        }
    };
    let open_in_browser =
        |file: PathBuf| async move { open_address(&file.to_string_lossy()).await };

    match command {
        "app_server" => server::handle_request(app, request).await.map(|()| Value::Null),
        "app_starts_at_login" => {
            let wanted = request.get("wanted").and_then(Value::as_bool);
            starts_at_login(&app.config().identifier, wanted).map(Value::Bool)
        }
        "app_sign_in_browser" => app
            .state::<WalletHandle>()
            .sign(request, open_in_browser)
            .await
            .map(|result| json!(result)),
        "app_sign_message" => {
            let signature =
                app.state::<WalletHandle>().sign_message(request, open_in_browser).await?;
            Ok(json!({ "signature": signature }))
        }
        "app_cancel_signing" => {
            app.state::<WalletHandle>().cancel();
            Ok(Value::Null)
        }
        "app_save_transaction" => {
            app.state::<WalletHandle>().save(app, request).await.inspect(allow_showing)
        }
        "app_seat_command" => seat_command(&parse(request)?).map(|built| json!(built)),
        "app_save_text" => save_text(app, request).await.inspect(allow_showing),
        _ => match &server {
            Some(server) => server.handle_command(app, command, request).await,
            None => handle_for_local_node(app, command, request).await,
        },
    }
}

/// Handles a command while the window shows the node on this computer.
async fn handle_for_local_node(
    app: &AppHandle,
    command: &str,
    request: Value,
) -> Result<Value, UiError> {
    let launcher = app.state::<Launcher>();
    let folder = launcher.folder();
    match command {
        "app_start_node" => launcher.start(StartCause::ByOwner)?,
        "app_stop_reason" => {
            let reason = launcher.stop_reason().await;
            // Switching to a server stops the local node, whose key shares may have moved there.
            if reason == Some("owner") && server::was_ever_used(app) {
                return Ok(json!("server"));
            }
            return Ok(json!(reason));
        }
        "app_always_on" => {
            let wanted = request.get("wanted").and_then(Value::as_bool);
            return always_on(wanted, &launcher).await.map(|service| json!(service));
        }
        "app_choose" => return choose(app, request).await,
        "app_stopped_log" => {
            return read_stopped_node_log(launcher.program(), folder, request).await;
        }
        "app_collect_report" => {
            return app.state::<CollectedReport>().collect(launcher.program(), folder).await;
        }
        "app_save_report" => app.state::<CollectedReport>().save(&request)?,
        "app_open_page" => open_page(&Endpoint::Folder(folder.to_owned()), &request).await?,
        "app_open_settings" => open_settings(request).await?,
        "app_show_file" => show_file(&request, &app.state::<NamedFiles>()).await?,
        _ => {
            let wallet = app.state::<WalletHandle>();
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
