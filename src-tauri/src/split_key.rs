//! Lets the owner split their validators' new keys for Izar, on this computer.
//!
//! The app must not link the code that holds keys, so `hearth xmss-owner` takes each step, and the
//! app relays its connection to the node. The UI can't name a path, and the node never gets a
//! keystore or its password.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Mutex;

use hearth_api::error::{ErrorCode, UiError};
use hearth_remote::Task;
use hearth_text::text;
use hearth_types::{ClusterId, ValidatorPubkey};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, copy};
use tokio::process::Command;
use tokio::sync::Notify;

use crate::node_connection::Endpoint;
use crate::program::windowless_command;
use crate::wallet::{lock, parse};

#[derive(Deserialize)]
#[serde(tag = "action", rename_all = "snake_case", deny_unknown_fields)]
enum SplitKeyRequest {
    /// Asks for the folder with the keystores. Returns whether the owner chose one.
    Choose,
    /// `step` is passed on as it is.
    Run {
        cluster: ClusterId,
        validators: Vec<ValidatorPubkey>,
        step: Value,
    },
    Progress,
    Stop,
}

/// A line from the child process.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Report {
    Progress(Value),
    Ended(Result<Value, UiError>),
}

/// Where the steps run.
pub(crate) struct Place {
    /// The `hearth` binary.
    pub(crate) program: PathBuf,
    pub(crate) node: Endpoint,
    /// Replaces the usual folder for the dealer's output.
    pub(crate) work: Option<PathBuf>,
}

/// Takes one step at a time.
#[derive(Debug, Default)]
pub(crate) struct KeySplitter {
    /// The folder that the owner chose last.
    keystores: Mutex<Option<PathBuf>>,
    progress: Mutex<Value>,
    running: tokio::sync::Mutex<()>,
    stop: Notify,
}

impl KeySplitter {
    /// `choose` is only awaited if the UI asks for a folder.
    pub(crate) async fn handle(
        &self,
        place: Place,
        request: Value,
        choose: impl Future<Output = Result<Value, UiError>>,
    ) -> Result<Value, UiError> {
        match parse(request)? {
            SplitKeyRequest::Choose => {
                let Some(folder) = choose.await?.as_str().map(PathBuf::from) else {
                    return Ok(json!(false));
                };
                *lock(&self.keystores) = Some(folder);
                Ok(json!(true))
            }
            SplitKeyRequest::Run { cluster, validators, step } => {
                let _running = self.running.try_lock().map_err(|_| busy())?;
                let stopped = self.stop.notified();
                let keystores = Vec::from_iter(lock(&self.keystores).clone());
                let server = match &place.node {
                    Endpoint::Server(link) => link.session()?.task(Task::XmssClients).await?,
                    Endpoint::Folder(_) => Value::Null,
                };

                let order = json!({
                    "cluster": cluster,
                    "keystores": keystores,
                    "validators": validators,
                    "server": server,
                    "work": place.work,
                    "step": step,
                });
                let outcome = tokio::select! {
                    outcome = self.run(&place.program, &place.node, order) => outcome,
                    () = stopped => Ok(Value::Null),
                };
                *lock(&self.progress) = Value::Null;
                outcome
            }
            SplitKeyRequest::Progress => Ok(lock(&self.progress).clone()),
            SplitKeyRequest::Stop => {
                self.stop.notify_waiters();
                Ok(Value::Null)
            }
        }
    }

    /// Dropping the future ends the child process.
    async fn run(&self, program: &Path, node: &Endpoint, order: Value) -> Result<Value, UiError> {
        let socket = node.open_socket().await?;
        let mut command = Command::from(windowless_command(program));
        command.arg("xmss-owner").kill_on_drop(true);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());

        let mut child = command.spawn().map_err(failed)?;
        let (Some(mut input), Some(mut output), Some(reports)) =
            (child.stdin.take(), child.stdout.take(), child.stderr.take())
        else {
            return Err(failed("no pipes"));
        };
        input.write_all(format!("{order}\n").as_bytes()).await.map_err(failed)?;
        drop(order);

        // Once either side has ended, the child's input is closed, and so its reports end too.
        let relay = async move {
            let (mut from_node, mut to_node) = tokio::io::split(socket);
            tokio::select! {
                _ = copy(&mut output, &mut to_node) => {}
                _ = copy(&mut from_node, &mut input) => {}
            }
        };
        let follow = async {
            let mut lines = BufReader::new(reports).lines();
            while let Ok(Some(line)) = lines.next_line().await {
                match serde_json::from_str(&line) {
                    Ok(Report::Progress(progress)) => *lock(&self.progress) = progress,
                    Ok(Report::Ended(outcome)) => return outcome,
                    Err(_) => {}
                }
            }
            Err(failed("the child process has ended"))
        };
        tokio::join!(relay, follow).1
    }
}

fn busy() -> UiError {
    UiError {
        message: text!("xmss.owner.busy"),
        remedy: String::new(),
        ..UiError::new(ErrorCode::Busy, None)
    }
}

fn failed(details: impl ToString) -> UiError {
    UiError {
        message: text!("xmss.owner.interrupted.message"),
        remedy: text!("xmss.owner.interrupted.remedy"),
        ..UiError::because(ErrorCode::ConnectionLost, details)
    }
}
