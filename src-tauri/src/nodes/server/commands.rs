//! Handles the UI's commands while the app shows a node on a server. None of them reaches another
//! server, or the node or the service on this computer.
//!
//! The server may be compromised. So its transactions are checked, its file names are sanitized,
//! and a file on this computer is only read or written if the owner has chosen it in a dialog.

use std::path::{Path, PathBuf};

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::logs::{LogsReply, LogsRequest};
use hearth_remote::{Access, Download, ServerFacts, Service, Task, pack};
use hearth_text::text;
use hearth_wallet::{Ask, PlanSource};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tauri::{AppHandle, Manager};

use super::Server;
use crate::file_dialog::{Wanted, choose};
use crate::launch::Launcher;
use crate::nodes::{Node, Nodes};
use crate::opener::reveal;
use crate::report::CollectedReport;
use crate::wallet::{MAX_FILE_NAME_CHARS, file_name, parse};
use crate::web_page::open_page;

/// The file in the app's data folder with the shared stake plans that the owner has confirmed. The
/// server's replies are checked against them.
const PLANS_FILE: &str = "shared-plans.json";

/// A request to download a file or folder from the server.
#[derive(Deserialize)]
struct CopyRequest {
    /// The path on the server.
    path: String,
    /// Whether it's a folder, which is saved as a ZIP archive.
    folder: bool,
}

/// A diagnostics report, as the server sends it.
#[derive(Deserialize, Serialize)]
struct Report {
    files: Vec<ReportFile>,
}

#[derive(Deserialize, Serialize)]
struct ReportFile {
    name: String,
    text: String,
}

impl Ask for Server {
    async fn ask(&self, command: &str, request: Value) -> Result<Value, UiError> {
        self.chosen_files.call(&self.link.session()?, command, request).await
    }
}

impl Server {
    /// Handles a command from the UI. Any command that isn't listed here goes to `node`, which
    /// must be this server's.
    pub(crate) async fn handle_command(
        &self,
        app: &AppHandle,
        node: &Node,
        command: &str,
        request: Value,
    ) -> Result<Value, UiError> {
        match command {
            "app_start_node" => {
                self.run_task_with_remedy::<()>(Task::Start, text!("remote.startByHand")).await?
            }
            "app_stop_reason" => return Ok(json!(self.facts().await?.stop_reason)),
            "app_always_on" => return Ok(json!(self.facts().await?.service)),
            // The server's offset from UTC, in minutes.
            "app_server_zone" => {
                return Ok(json!(self.link.session()?.task::<i16>(Task::Zone).await?));
            }
            "app_stopped_log" => {
                let request: LogsRequest = parse(request)?;
                let all: LogsReply =
                    self.run_task_with_remedy(Task::Log, text!("remote.logByHand")).await?;
                return Ok(json!(request.answer(&all.lines)));
            }
            "app_collect_report" => return self.collect_report(&node.report).await,
            "app_save_report" => {
                // This fails unless the owner has chosen the path in a dialog.
                self.chosen_files.chosen(&request, "path", Access::Create)?;
                node.report.save(&request)?;
            }
            "app_open_page" => open_page(&self.endpoint(), &request).await?,
            "app_choose" => return self.choose(app, request).await,
            "app_show_file" => {
                let path = self.chosen_files.chosen(&request, "path", Access::Show)?;
                reveal(&path.to_string_lossy()).await?;
            }
            "app_save_copy" => return self.save_copy(app, parse(request)?).await,
            "app_unfinished_downloads" => {
                return Ok(json!(self.chosen_files.unfinished(&self.link.session()?).await?));
            }
            "app_finish_download" => return self.finish_download(app, parse(request)?).await,
            "app_discard_download" => {
                self.chosen_files.discard(&self.link.session()?, parse(request)?).await?
            }
            _ => return self.forward_to_node(app, node, command, request).await,
        }
        Ok(Value::Null)
    }

    /// Sends a command to the server's node, and reviews any transactions in its reply.
    async fn forward_to_node(
        &self,
        app: &AppHandle,
        node: &Node,
        command: &str,
        request: Value,
    ) -> Result<Value, UiError> {
        let folder = app
            .path()
            .app_local_data_dir()
            .map_err(|error| UiError::because(ErrorCode::Unreadable, error))?;
        let plans = PlanSource::Confirmed(folder.join(PLANS_FILE));

        app.state::<Nodes>().guard_local_keys(&app.state::<Launcher>(), command, &request).await?;
        let reply = node.wallet.forward(self, &plans, command, request).await;
        if reply.as_ref().is_err_and(|error| error.code == ErrorCode::Unwritable) {
            // A download may have been interrupted. This event makes the UI look for unfinished
            // ones.
            self.emit_state(app);
        }

        let reply = reply?;
        self.mentioned_paths.remember_paths(command, &reply);
        Ok(reply)
    }

    /// Allows the UI to show a file that the app has saved in the file manager.
    pub(crate) fn allow_showing(&self, path: &str) {
        self.chosen_files.allow(Path::new(path), Access::Show);
    }

    async fn facts(&self) -> Result<ServerFacts, UiError> {
        let facts: ServerFacts = self.link.session()?.task(Task::Facts).await?;
        if facts.service == Service::On {
            self.end_setup();
        }
        Ok(facts)
    }

    /// Runs a task on the server. If it fails, `remedy` tells the owner how to do it by hand.
    async fn run_task_with_remedy<T: DeserializeOwned>(
        &self,
        task: Task,
        remedy: String,
    ) -> Result<T, UiError> {
        let done = self.link.session()?.task(task).await;
        done.map_err(|error| UiError { message: text!("remote.taskFailed"), remedy, ..error })
    }

    /// Fetches a diagnostics report. The app builds the archive itself, so that it contains only
    /// the text that the owner gets to see.
    async fn collect_report(&self, store: &CollectedReport) -> Result<Value, UiError> {
        let mut report: Report = self.link.session()?.task(Task::Report).await?;
        for ReportFile { name, .. } in &mut report.files {
            let ending = [".json", ".toml"].into_iter().find(|ending| name.ends_with(ending));
            *name = file_name(name, ending.unwrap_or(".txt"));
        }

        let files =
            report.files.iter().map(|file| (file.name.clone(), file.text.clone().into_bytes()));
        let kept = pack(files.collect()).and_then(|archive| store.store_archive(&archive));
        kept.map_err(|error| UiError::because(ErrorCode::Unwritable, error))?;
        Ok(json!(report))
    }

    /// Opens the file dialog, and allows the access that the dialog asked for on the chosen path.
    async fn choose(&self, app: &AppHandle, request: Value) -> Result<Value, UiError> {
        let access = match parse(request.clone())? {
            Wanted::File | Wanted::Files => Access::Read,
            // `Fill` lets the app create an archive in the folder.
            Wanted::Folder => Access::Fill,
            Wanted::NewFile { name } if is_safe_file_name(&name) => Access::Create,
            Wanted::NewFile { .. } => return Err(UiError::new(ErrorCode::BadRequest, None)),
        };

        let chosen = choose(app, request).await?;
        let paths = chosen.as_array().map_or(std::slice::from_ref(&chosen), Vec::as_slice);
        for path in paths.iter().filter_map(Value::as_str) {
            self.chosen_files.allow(Path::new(path), access);
        }
        Ok(chosen)
    }

    /// Downloads a file or folder that the node has mentioned in a reply, to a path that the owner
    /// chooses.
    async fn save_copy(&self, app: &AppHandle, request: CopyRequest) -> Result<Value, UiError> {
        let CopyRequest { path, folder } = request;

        // For a cluster definition, the node's reply only mentions the folder that contains it.
        let named = path.strip_suffix("/cluster-definition.json").unwrap_or(&path);
        if !self.mentioned_paths.contains(named) {
            return Err(UiError::because(ErrorCode::BadRequest, text!("opener.unknownFile")));
        }

        let last_segment = path.rsplit('/').next().unwrap_or_default();
        let name = file_name(last_segment, if folder { ".zip" } else { ".json" });
        let Some(to) = choose_new(app, &name).await? else { return Ok(Value::Null) };
        self.chosen_files.save_copy(&self.link.session()?, &path, &to).await?;
        Ok(json!(to))
    }

    /// Completes an unfinished download, to a path that the owner chooses.
    async fn finish_download(&self, app: &AppHandle, download: Download) -> Result<Value, UiError> {
        let Some(to) = choose_new(app, download.kind.name()).await? else { return Ok(Value::Null) };
        self.chosen_files.finish(&self.link.session()?, download, &to).await?;
        Ok(json!(to))
    }
}

/// Asks the owner where to save a new file. Returns `None` if they don't choose a path.
async fn choose_new(app: &AppHandle, name: &str) -> Result<Option<PathBuf>, UiError> {
    Ok(choose(app, json!({ "what": "new_file", "name": name })).await?.as_str().map(PathBuf::from))
}

/// Whether a suggested file name is harmless. The UI may have built it from the server's text.
fn is_safe_file_name(name: &str) -> bool {
    name.len() <= MAX_FILE_NAME_CHARS
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    // Shows: hostile-server
    #[test]
    fn proposed_name_keeps_its_folder_and_its_ending() {
        let seats = ["2", "/../a", "a.bat\0", &"a".repeat(250)];
        assert_eq!(
            seats.map(|seat| is_safe_file_name(&format!("seat-{seat}.hearthinvite"))),
            [true, false, false, false]
        );
    }
}
