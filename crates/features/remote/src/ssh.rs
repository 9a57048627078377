//! The `ssh` process of one login.

use std::cmp::Ordering;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use hearth_text::text;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, BufReader, Join, join};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command};
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

use crate::askpass::FOLDER_VARIABLE;
use crate::destination::Destination;
use crate::problem::{Problem, ProblemKind};
use crate::wire::{MARKER, PROTOCOL};

/// No terminal, and the server gets no agent, no display and no Kerberos ticket.
const FLAGS: [&str; 4] = ["-T", "-a", "-x", "-k"];
/// They override the owner's configuration, which may be made for trusted servers.
const OPTIONS: [&str; 7] = [
    "ClearAllForwardings=yes",
    "RemoteCommand=none",
    "ControlPath=none",
    "PermitLocalCommand=no",
    "StrictHostKeyChecking=ask",
    "ConnectTimeout=15",
    // Without its message, a refused login would look like a failed network, and be repeated.
    "LogLevel=ERROR",
];
/// Most output of the server's shell before the marker line.
const MAX_GREETING_BYTES: u64 = 64 << 10;
/// Bytes of the error output that are kept, the latest ones.
const MAX_ERROR_BYTES: usize = 4 << 10;
/// Wait for the end of a process whose output has ended.
const ENDING: Duration = Duration::from_secs(5);
/// Source: Microsoft, "Process Creation Flags".
#[cfg(windows)]
const CREATE_NO_WINDOW: u32 = 0x0800_0000;

pub(crate) type Pipe = Join<BufReader<ChildStdout>, ChildStdin>;

/// Programs of the laptop.
#[derive(Clone, Debug)]
pub struct Ssh {
    pub program: PathBuf,
    /// The program `hearth`, which is the helper for prompts.
    pub askpass: PathBuf,
}

/// Running `ssh`. Dropping it ends its children too: the helper, and the `ssh` for a jump host.
pub(crate) struct Process {
    child: Child,
    errors: watch::Receiver<Vec<u8>>,
    error_reader: AbortOnDropHandle<()>,
}

impl Ssh {
    pub(crate) fn start(&self, destination: &Destination, prompts: &Path) -> Result<Process, Problem> {
        let mut command = Command::new(&self.program);
        command.args(FLAGS).args(OPTIONS.into_iter().flat_map(|option| ["-o", option]));
        if let Some(port) = destination.port {
            command.args(["-p", &port.to_string()]);
        }
        // Plain words, which every shell reads alike.
        command.args(["--", &destination.login, "hearth", "remote"]);
        command
            .env("SSH_ASKPASS", &self.askpass)
            .env("SSH_ASKPASS_REQUIRE", "force")
            .env(FOLDER_VARIABLE, prompts);
        // Before version 8.4, `ssh` starts a helper only with this variable.
        if std::env::var_os("DISPLAY").is_none() {
            command.env("DISPLAY", "none");
        }
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        #[cfg(unix)]
        command.process_group(0);
        #[cfg(windows)]
        command.creation_flags(CREATE_NO_WINDOW);

        let mut child = command.spawn().map_err(|error| Problem::new(ProblemKind::NoSsh, error))?;
        let (kept, errors) = watch::channel(Vec::new());
        let error_reader = AbortOnDropHandle::new(tokio::spawn(keep_latest(child.stderr.take(), kept)));
        Ok(Process { child, errors, error_reader })
    }
}

impl Process {
    /// Waits until `hearth remote` runs on the server.
    pub(crate) async fn pipe(&mut self) -> Result<Pipe, Problem> {
        if let (Some(input), Some(output)) = (self.child.stdin.take(), self.child.stdout.take())
            && let Some(output) = after_marker(output).await?
        {
            return Ok(join(output, input));
        }
        // A child of `ssh` can keep the error output open.
        let _still_open = timeout(ENDING, &mut self.error_reader).await;
        let status = timeout(ENDING, self.child.wait()).await.ok().and_then(Result::ok);
        Err(Problem::of_exit(status.and_then(|status| status.code()), &self.errors()))
    }

    pub(crate) fn errors(&self) -> String {
        String::from_utf8_lossy(&self.errors.borrow()).into_owned()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // There is no id after a wait, when another process could have it.
        if let Some(id) = self.child.id() {
            end_with_children(id);
        }
    }
}

#[cfg(unix)]
fn end_with_children(id: u32) {
    use rustix::process::{Pid, Signal, kill_process_group};
    if let Some(group) = i32::try_from(id).ok().and_then(Pid::from_raw) {
        let _has_ended = kill_process_group(group, Signal::KILL);
    }
}

#[cfg(windows)]
fn end_with_children(id: u32) {
    use std::os::windows::process::CommandExt;
    let mut taskkill = std::process::Command::new("taskkill.exe");
    let _has_ended =
        taskkill.args(["/F", "/T", "/PID", &id.to_string()]).creation_flags(CREATE_NO_WINDOW).output();
}

async fn keep_latest(output: Option<ChildStderr>, kept: watch::Sender<Vec<u8>>) {
    let Some(mut output) = output else { return };
    let mut chunk = Vec::with_capacity(MAX_ERROR_BYTES);
    while output.read_buf(&mut chunk).await.is_ok_and(|bytes| bytes > 0) {
        kept.send_modify(|kept| {
            kept.append(&mut chunk);
            kept.drain(..kept.len().saturating_sub(MAX_ERROR_BYTES));
        });
    }
}

/// Skips the output of the server's shell. `None`: the output has ended without a marker line.
pub(crate) async fn after_marker<R: AsyncRead + Unpin>(output: R) -> Result<Option<BufReader<R>>, Problem> {
    let mut greeting = BufReader::new(output).take(MAX_GREETING_BYTES);
    let mut line = Vec::new();
    while greeting.read_until(b'\n', &mut line).await.is_ok_and(|bytes| bytes > 0) {
        let version = str::from_utf8(&line).ok().and_then(|line| line.strip_prefix(MARKER));
        match version
            .and_then(|version| version.trim().parse::<u32>().ok())
            .map(|version| version.cmp(&PROTOCOL))
        {
            Some(Ordering::Equal) => return Ok(Some(greeting.into_inner())),
            Some(Ordering::Less) => return Err(Problem::new(ProblemKind::OldHearth, "")),
            Some(Ordering::Greater) => return Err(Problem::new(ProblemKind::OldApp, "")),
            None => line.clear(),
        }
    }
    if greeting.limit() == 0 {
        return Err(Problem::new(ProblemKind::Unexpected, text!("remote.longGreeting")));
    }
    Ok(None)
}
