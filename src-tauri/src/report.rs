//! Gets the node's log and a diagnostics report by running the `hearth` binary. Both work while the
//! node is stopped.

use std::ffi::OsStr;
use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::process::Stdio;
use std::sync::{Mutex, MutexGuard, PoisonError};

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::logs::{LogsReply, LogsRequest, MAX_LINES};
use hearth_text::text;
use serde_json::Value;
use tempfile::TempDir;
use tokio::process::Command;

use crate::program::windowless_command;

/// Name of the collected report in its temporary folder.
const REPORT_FILE: &str = "report.zip";

/// The latest diagnostics report. It's held in a temporary folder, so that the owner can read it
/// before deciding to save it.
#[derive(Debug, Default)]
pub(crate) struct CollectedReport(Mutex<Option<TempDir>>);

/// Answers a [`LogsRequest`] from the log file, for a node that isn't running.
pub(crate) async fn read_stopped_node_log(
    program: &Path,
    folder: &Path,
    request: Value,
) -> Result<Value, UiError> {
    let request: LogsRequest = serde_json::from_value(request)
        .map_err(|error| UiError::because(ErrorCode::BadRequest, error))?;

    let max_lines = MAX_LINES.to_string();
    let all =
        run_for_json(program, folder, &["logs", "--limit", &max_lines].map(OsStr::new)).await?;
    let all: LogsReply = serde_json::from_value(all).map_err(unreadable)?;
    serde_json::to_value(request.answer(&all.lines)).map_err(unreadable)
}

impl CollectedReport {
    /// Collects a report and holds on to it for [`Self::save`]. Returns the report's files with
    /// their text.
    pub(crate) async fn collect(&self, program: &Path, folder: &Path) -> Result<Value, UiError> {
        let temp_dir =
            tempfile::tempdir().map_err(|error| UiError::because(ErrorCode::Unwritable, error))?;
        let path = temp_dir.path().join(REPORT_FILE);
        let arguments = [OsStr::new("doctor"), OsStr::new("report"), path.as_os_str()];
        let report = run_for_json(program, folder, &arguments).await?;
        // Dropping the previous temporary folder deletes the earlier report.
        *self.lock_report() = Some(temp_dir);
        Ok(report)
    }

    /// Holds on to a report that was collected on a server, for [`Self::save`].
    pub(crate) fn store_archive(&self, archive: &[u8]) -> std::io::Result<()> {
        let temp_dir = tempfile::tempdir()?;
        hearth_files::write::create(&temp_dir.path().join(REPORT_FILE), archive, 0o600)?;
        *self.lock_report() = Some(temp_dir);
        Ok(())
    }

    /// Saves the collected report as a new file.
    pub(crate) fn save(&self, request: &Value) -> Result<(), UiError> {
        let path = request.get("path").and_then(Value::as_str).unwrap_or_default();
        let collected = self.lock_report();
        let Some(temp_dir) = collected.as_ref() else {
            return Err(UiError::because(ErrorCode::NotReady, text!("report.none")));
        };

        let report = std::fs::read(temp_dir.path().join(REPORT_FILE)).map_err(unreadable)?;
        let written = File::create_new(path).and_then(|mut file| file.write_all(&report));
        written.map_err(|error| UiError::because(ErrorCode::Unwritable, error))
    }

    fn lock_report(&self) -> MutexGuard<'_, Option<TempDir>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs the `hearth` binary on a data folder with `--json`, and parses its output.
async fn run_for_json(
    program: &Path,
    folder: &Path,
    arguments: &[&OsStr],
) -> Result<Value, UiError> {
    let mut command = Command::from(windowless_command(program));
    command.args(arguments).arg("--json").arg("--data-dir").arg(folder);
    let output = command.stdin(Stdio::null()).kill_on_drop(true).output().await;
    let output = output.map_err(|error| unreadable(format!("{}: {error}", program.display())))?;
    if !output.status.success() {
        return Err(unreadable(String::from_utf8_lossy(&output.stderr)));
    }
    serde_json::from_slice(&output.stdout).map_err(unreadable)
}

fn unreadable(details: impl ToString) -> UiError {
    UiError::because(ErrorCode::Unreadable, details)
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    use serde_json::json;

    use super::*;

    /// Replacement for the node's program, a shell script.
    fn program(home: &Path, script: &str) -> std::io::Result<std::path::PathBuf> {
        let path = home.join("hearth");
        fs::write(&path, format!("#!/bin/sh\n{script}\n"))?;
        fs::set_permissions(&path, fs::Permissions::from_mode(0o700))?;
        Ok(path)
    }

    #[tokio::test]
    async fn saved_report_is_the_one_that_was_shown() {
        let home = tempfile::tempdir().unwrap();
        let report = CollectedReport::default();
        let target = home.path().join("saved.zip");
        let request = json!({ "path": target });
        assert_eq!(report.save(&request).unwrap_err().code, ErrorCode::NotReady);
        let program =
            program(home.path(), r#"echo "$1 $2 $4 $5" >"$3"; echo '{"files":[]}'"#).unwrap();
        let shown = report.collect(&program, Path::new("/own")).await.unwrap();
        assert_eq!(shown, json!({"files": []}));
        report.save(&request).unwrap();
        assert_eq!(fs::read_to_string(&target).unwrap(), "doctor report --json --data-dir\n");
        assert_eq!(report.save(&request).unwrap_err().code, ErrorCode::Unwritable, "it exists");
    }

    #[tokio::test]
    async fn log_of_a_stopped_node_is_filtered() {
        let home = tempfile::tempdir().unwrap();
        let line = |number: u64, level: &str| {
            let texts = json!({"component": "", "message": "m", "fields": ""});
            let mut line = json!({"number": number, "at_ms": 1, "level": level});
            line.as_object_mut().unwrap().extend(texts.as_object().unwrap().clone());
            line
        };
        let lines = [line(1, "info"), line(2, "error")];
        let all =
            json!({"lines": lines, "more": false, "last": 2, "components": [], "explanations": []});
        let path = program(home.path(), &format!("echo '{all}'")).unwrap();
        let found = read_stopped_node_log(&path, Path::new("/own"), json!({"level": "warn"}))
            .await
            .unwrap();
        assert_eq!(found["lines"], json!([line(2, "error")]));
        let path = program(home.path(), "echo nothing here >&2; exit 1").unwrap();
        let refused = read_stopped_node_log(&path, Path::new("/own"), json!({})).await.unwrap_err();
        assert_eq!(
            (refused.code, refused.details.as_deref()),
            (ErrorCode::Unreadable, Some("nothing here\n"))
        );
    }
}
