//! Commands of the page. Those of the node are forwarded, and a few belong to the app.

use std::path::Path;

use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use serde_json::{Value, json};
use tauri::{AppHandle, Manager, State};

use crate::always_on::always_on;
use crate::demo::ShownNode;
use crate::file_dialog::choose;
use crate::launch::{Launcher, Start};
use crate::login::starts_at_login;
use crate::named_files::NamedFiles;
use crate::node_connection::NodeConnection;
use crate::opener::{open_address, open_settings, show_file};
use crate::report::{CollectedReport, stopped_log};
use crate::wallet::{WalletHandle, save_text};
use crate::web_page::open_page;
use crate::window;

/// The one command that the page can call.
#[tauri::command]
pub(crate) async fn rpc(
    command: String,
    request: Value,
    app: AppHandle,
    connection: State<'_, NodeConnection>,
    launcher: State<'_, Launcher>,
    shown_node: State<'_, ShownNode>,
) -> Result<Value, UiError> {
    let folder = shown_node.folder().borrow().clone();
    match command.as_str() {
        "app_watch" => {
            connection.refresh();
            window::page_listens(&app);
        }
        "app_info" => {
            return Ok(
                json!({ "version": env!("CARGO_PKG_VERSION"), "log": launcher.log().display().to_string(),
                        "demo": shown_node.shows_demo() }),
            );
        }
        "app_start_demo" => shown_node.start_demo(launcher.program()).await?,
        "app_leave_demo" => drop(shown_node.leave_demo()),
        "app_toggle_operator" => {
            let number =
                request.get("number").and_then(Value::as_u64).and_then(|number| u8::try_from(number).ok());
            shown_node.toggle_operator(number.unwrap_or_default())?;
        }
        "app_start_node" => launcher.start(Start::ByOwner)?,
        "app_stop_reason" => return Ok(json!(launcher.stop_reason().await)),
        "app_starts_at_login" => {
            let wanted = request.get("wanted").and_then(Value::as_bool);
            return starts_at_login(wanted).map(Value::Bool);
        }
        "app_always_on" => {
            let wanted = request.get("wanted").and_then(Value::as_bool);
            return always_on(wanted, &launcher).await.map(|service| json!(service));
        }
        "app_choose" => return choose(&app, request).await,
        "app_stopped_log" => return stopped_log(launcher.program(), &folder, request).await,
        "app_collect_report" => {
            return app.state::<CollectedReport>().collect(launcher.program(), &folder).await;
        }
        "app_save_report" => app.state::<CollectedReport>().save(&request)?,
        "app_open_page" => open_page(&folder, &request).await?,
        "app_open_settings" => open_settings(request).await?,
        "app_show_file" => show_file(&request, &app.state::<NamedFiles>()).await?,
        "app_sign_in_browser" => {
            let open = |url: String| async move { open_address(&url).await };
            return app.state::<WalletHandle>().sign(request, open).await.map(|result| json!(result));
        }
        "app_cancel_signing" => app.state::<WalletHandle>().cancel(),
        "app_save_transaction" => return app.state::<WalletHandle>().save(&app, request).await,
        "app_save_text" => return save_text(&app, request).await,
        "app_quit" => app.exit(0),
        "app_restart" => app.request_restart(),
        _ => {
            let reply = ask(&folder, &command, request).await?;
            app.state::<NamedFiles>().note(&command, &reply);
            app.state::<WalletHandle>().note(&reply);
            return Ok(reply);
        }
    }
    Ok(Value::Null)
}

/// Forwards a command over its own connection, so that a slow command does not delay others.
async fn ask(folder: &Path, command: &str, request: Value) -> Result<Value, UiError> {
    if command.starts_with("app_") {
        return Err(UiError::new(ErrorCode::UnknownCommand, None));
    }
    let mut node = Client::connect(folder, Role::Window).await?;
    node.pass_on(command, request).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn page_reaches_only_the_commands_of_the_node() {
        let folder = tempfile::tempdir().unwrap();
        for (command, code) in [("app_sign", ErrorCode::UnknownCommand), ("status", ErrorCode::NotRunning)] {
            let refused = ask(folder.path(), command, json!({})).await.unwrap_err();
            assert_eq!(refused.code, code, "{command}");
        }
    }
}
