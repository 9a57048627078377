//! Runs `hearth demo --held`, the child process that simulates a chain and its nodes for a practice
//! run. The app talks to it over stdin and stdout. The process exits when its stdin closes, so it
//! never outlives the app.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_api::rehearsal::{RehearsalCommand, RehearsalMessage, RehearsalRequest, RehearsalState};
use hearth_text::text;
use hearth_types::Root;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::sync::{broadcast, oneshot, watch};
use tokio::time::{sleep, timeout};

use crate::program::windowless_command;

/// Time limit for the start, and for each command.
const TIMEOUT: Duration = Duration::from_secs(120);
const CONNECT_RETRY_INTERVAL: Duration = Duration::from_millis(200);
/// How many unread replies are buffered for a command that is waiting for its own.
const BUFFERED_REPLIES: usize = 16;

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PracticeKind {
    /// The user forms a cluster, and Hearth plays the other operators.
    Rehearsal,
    /// The cluster already exists and is running.
    Demo,
}

/// Result of a command: the hash of a payment, or the signature of a message.
#[derive(Clone, Debug, Default)]
pub(super) struct CommandOutput {
    pub(super) hash: Option<Root>,
    pub(super) signature: Option<String>,
}

/// The ID of a request, and its result.
type Reply = (u64, Result<CommandOutput, UiError>);

/// The child process of a running rehearsal or demo.
#[derive(Debug)]
pub(crate) struct DemoProcess {
    pub(crate) kind: PracticeKind,
    /// The data folder of the node that the app shows.
    pub(crate) folder: PathBuf,
    /// The folder for the files that the user saves, such as backups.
    pub(super) files: PathBuf,
    child: Mutex<Child>,
    /// The child's stdin. Setting it to `None` closes it, which tells the child to exit.
    input: Mutex<Option<ChildStdin>>,
    next_id: AtomicU64,
    state: watch::Receiver<Option<RehearsalState>>,
    replies: broadcast::Receiver<Reply>,
}

impl DemoProcess {
    pub(super) async fn start(program: &Path, kind: PracticeKind) -> Result<Self, UiError> {
        timeout(TIMEOUT, Self::spawn(program, kind)).await.map_err(no_response)?
    }

    async fn spawn(program: &Path, kind: PracticeKind) -> Result<Self, UiError> {
        let mut command = windowless_command(program);
        command.args(["demo", "--held"]);
        if kind == PracticeKind::Rehearsal {
            command.arg("--practice");
        }
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().map_err(no_response)?;
        let output = child.stdout.take().ok_or_else(has_ended)?;

        // A demo prints its cluster's folder as the first line. A rehearsal prints JSON messages.
        let (first_sender, first_line) = oneshot::channel();
        let (state_sender, mut state) = watch::channel(None);
        let (reply_sender, replies) = broadcast::channel(BUFFERED_REPLIES);
        std::thread::spawn(move || {
            let mut lines = BufReader::new(output).lines().map_while(Result::ok).peekable();
            let _timed_out = first_sender.send(lines.peek().cloned());
            for message in lines.filter_map(|line| serde_json::from_str(&line).ok()) {
                match message {
                    RehearsalMessage::State { state } => drop(state_sender.send(Some(state))),
                    RehearsalMessage::Done { id, hash, signature } => {
                        drop(reply_sender.send((id, Ok(CommandOutput { hash, signature }))))
                    }
                    RehearsalMessage::Failed { id, error } => {
                        drop(reply_sender.send((id, Err(error))))
                    }
                }
            }
        });

        let (folder, files) = match kind {
            PracticeKind::Rehearsal => {
                state.changed().await.map_err(|_closed| has_ended())?;
                let first = state.borrow().clone().ok_or_else(has_ended)?;
                (first.folder.into(), first.files.into())
            }
            PracticeKind::Demo => {
                let cluster = PathBuf::from(first_line.await.ok().flatten().ok_or_else(has_ended)?);
                let folder = cluster.join("node0");
                wait_for_node(&folder, &mut child).await?;
                (folder, cluster.join("files"))
            }
        };

        let input = Mutex::new(child.stdin.take());
        Ok(Self {
            kind,
            folder,
            files,
            child: Mutex::new(child),
            input,
            next_id: AtomicU64::new(1),
            state,
            replies,
        })
    }

    /// Returns the latest state of a rehearsal, or `None` for a demo.
    pub(super) fn state(&self) -> Option<RehearsalState> {
        self.state.borrow().clone()
    }

    /// Sends a command to the child. In a rehearsal, this also waits for the reply.
    pub(super) async fn run(&self, command: RehearsalCommand) -> Result<CommandOutput, UiError> {
        if self.kind == PracticeKind::Demo {
            // A demo only takes an operator's number, which stops or starts that operator's node.
            let (RehearsalCommand::Stop { operator } | RehearsalCommand::Start { operator }) =
                command
            else {
                return Err(UiError::value_refused(text!("demo.onlyRehearsal")));
            };
            return self.send(&operator.to_string()).map(|()| CommandOutput::default());
        }

        // Subscribe before sending, so that the reply can't be missed.
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let mut replies = self.replies.resubscribe();
        self.send(&json!(RehearsalRequest { id, command }).to_string())?;
        loop {
            let received = timeout(TIMEOUT, replies.recv()).await.map_err(no_response)?;
            let (reply_id, result) = received.map_err(no_response)?;
            if reply_id == id {
                return result;
            }
        }
    }

    fn send(&self, line: &str) -> Result<(), UiError> {
        let mut input = self.input.lock().unwrap_or_else(PoisonError::into_inner);
        writeln!(input.as_mut().ok_or_else(has_ended)?, "{line}").map_err(no_response)
    }

    /// Tells the child to exit by closing its stdin. Blocks until it has stopped its nodes and
    /// deleted their folders.
    pub(crate) fn end(&self) {
        *self.input.lock().unwrap_or_else(PoisonError::into_inner) = None;
        let _ended = self.child.lock().unwrap_or_else(PoisonError::into_inner).wait();
    }
}

/// Waits until the node in `folder` accepts a connection. Fails if the demo exits first.
async fn wait_for_node(folder: &Path, demo: &mut Child) -> Result<(), UiError> {
    while Client::connect(folder, Role::Window).await.is_err() {
        let is_running = matches!(demo.try_wait(), Ok(None));
        if !is_running {
            return Err(has_ended());
        }
        sleep(CONNECT_RETRY_INTERVAL).await;
    }
    Ok(())
}

fn has_ended() -> UiError {
    no_response("hearth demo has ended")
}

fn no_response(details: impl ToString) -> UiError {
    UiError {
        message: text!("demo.noResponse.message"),
        remedy: text!("demo.noResponse.remedy"),
        ..UiError::because(ErrorCode::NotRunning, details)
    }
}
