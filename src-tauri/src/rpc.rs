//! Commands of the page. Those of the node are forwarded, and a few belong to the app.

use std::path::PathBuf;

use hearth_api::error::{ErrorCode, UiError};
use serde_json::{Value, json};
use tauri::{AppHandle, Manager};

use crate::always_on::always_on;
use crate::file_dialog::choose;
use crate::launch::{Launcher, Start};
use crate::login::starts_at_login;
use crate::named_files::NamedFiles;
use crate::node_connection::{NodeConnection, ask};
use crate::opener::{open_address, open_settings, show_file};
use crate::report::{CollectedReport, stopped_log};
use crate::shown_node::{REAL_NODE, ShownNode, leave_practice, start_practice};
use crate::wallet::{WalletHandle, parse, save_text};
use crate::web_page::open_page;
use crate::window;

/// The one command that the page can call. `node`: id of the node that the page belongs to, from `app_info`.
#[tauri::command]
pub(crate) async fn rpc(
    command: String,
    request: Value,
    node: Option<u64>,
    app: AppHandle,
) -> Result<Value, UiError> {
    let shown = app.state::<ShownNode>().practice();
    let shown_id = shown.as_ref().map_or(REAL_NODE, |shown| shown.id);
    match command.as_str() {
        "app_info" => {
            let log = shown.is_none().then(|| app.state::<Launcher>().log().display().to_string());
            let practice = shown.map(|shown| shown.practice.process.kind);
            return Ok(
                json!({ "version": env!("CARGO_PKG_VERSION"), "log": log, "node": shown_id, "practice": practice }),
            );
        }
        _ if node != Some(shown_id) => return Err(UiError::new(ErrorCode::ConnectionLost, None)),
        "app_watch" => {
            match shown {
                Some(shown) => shown.connection.refresh(),
                None => app.state::<NodeConnection>().refresh(),
            }
            window::page_listens(&app);
        }
        "app_start_practice" => start_practice(&app, parse(request)?).await?,
        "app_leave_practice" => leave_practice(&app, parse(request)?),
        "app_quit" => app.exit(0),
        "app_restart" => app.request_restart(),
        _ => {
            return match shown {
                Some(shown) => shown.practice.answer(&command, request).await,
                None => answer(&app, &command, request).await,
            };
        }
    }
    Ok(Value::Null)
}

/// Runs a command for the owner's node.
async fn answer(app: &AppHandle, command: &str, request: Value) -> Result<Value, UiError> {
    let launcher = app.state::<Launcher>();
    let folder = launcher.folder();
    match command {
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
        "app_choose" => return choose(app, request).await,
        "app_stopped_log" => return stopped_log(launcher.program(), folder, request).await,
        "app_collect_report" => {
            return app.state::<CollectedReport>().collect(launcher.program(), folder).await;
        }
        "app_save_report" => app.state::<CollectedReport>().save(&request)?,
        "app_open_page" => open_page(folder, &request).await?,
        "app_open_settings" => open_settings(request).await?,
        "app_show_file" => show_file(&request, &app.state::<NamedFiles>()).await?,
        "app_sign_in_browser" => {
            let open = |file: PathBuf| async move { open_address(&file.to_string_lossy()).await };
            return app.state::<WalletHandle>().sign(request, open).await.map(|result| json!(result));
        }
        "app_cancel_signing" => app.state::<WalletHandle>().cancel(),
        "app_save_transaction" => return app.state::<WalletHandle>().save(app, request).await,
        "app_save_text" => return save_text(app, request).await,
        _ => {
            let reply = ask(folder, command, request.clone()).await?;
            app.state::<NamedFiles>().note(command, &reply);
            return app.state::<WalletHandle>().review(command, request, reply);
        }
    }
    Ok(Value::Null)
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
