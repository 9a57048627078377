//! `hearth remote`: lets the app on another computer use this computer's node.
//!
//! The app runs this command through `ssh`, and talks to it over standard input and output. The
//! protocol is in `hearth_remote`, and this file provides the tasks that depend on this computer.

use std::io::{IsTerminal, stdin, stdout};
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::process::{ExitCode, Stdio};

use anyhow::{Context, ensure};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::logs::MAX_LINES;
use hearth_home::clock;
use hearth_monitor::lifetime;
use hearth_remote::{Host, ServerFacts, Service, StopReason, Task, serve};
use hearth_types::system::System;
use serde_json::{Value, json};
use tokio::process::{ChildStdin, ChildStdout, Command};

use crate::service::{block_on, start_service};

struct Server {
    /// The path of this binary. It's determined at startup, because an update replaces the file.
    program: PathBuf,
    /// The data directory of the service's node.
    folder: PathBuf,
}

pub(crate) fn run() -> anyhow::Result<ExitCode> {
    ensure!(
        !stdin().is_terminal(),
        "this command is only meant for the app. In the app, choose: Connect to my server"
    );

    // Ignore environment variables, because the service doesn't have those of a login session.
    let folder = System::THIS
        .folder_of_app(|_| None, std::env::home_dir())
        .context("this user has no home directory")?;
    let server = Server { program: std::env::current_exe()?, folder };

    block_on(async {
        // Standard input and output are pipes here. Tokio's types for child processes use them
        // without an extra thread or line buffering. This process reads, so its input is a
        // `ChildStdout`.
        let input = ChildStdout::from_std(stdin().as_fd().try_clone_to_owned()?.into())?;
        let output = ChildStdin::from_std(stdout().as_fd().try_clone_to_owned()?.into())?;
        serve(tokio::io::join(input, output), server).await
    })??;
    Ok(ExitCode::SUCCESS)
}

impl Host for Server {
    fn data_folder(&self) -> &Path {
        &self.folder
    }

    async fn run(&self, task: Task) -> Result<Value, UiError> {
        let done = match task {
            Task::Facts => Ok(json!(self.facts().await)),
            Task::Start => self.start().await.map(|()| Value::Null),
            Task::Log => self.output_of(&["logs", "--limit", &MAX_LINES.to_string()]).await,
            Task::Report => self.output_of(&["doctor", "report", "--preview"]).await,
            Task::Zone => Ok(json!(clock::utc_offset_minutes(clock::now()))),
            Task::XmssClients => Ok(json!(hearth_xmss_owner::ClientSurvey::of_this_computer())),
        };
        let code = if task == Task::Start { ErrorCode::NotRunning } else { ErrorCode::Unreadable };
        done.map_err(|error| UiError::because(code, format!("{error:#}")))
    }
}

impl Server {
    async fn facts(&self) -> ServerFacts {
        let service = match lifetime::Service::for_current_user().await {
            lifetime::Service::On => Service::On,
            lifetime::Service::Off => Service::Off,
            lifetime::Service::Missing
            | lifetime::Service::OtherDirectory
            | lifetime::Service::Unknown => Service::Missing,
        };
        let stop_reason = lifetime::stop_reason(&self.folder).map(|reason| match reason {
            lifetime::StopReason::Owner => StopReason::Owner,
            lifetime::StopReason::Export => StopReason::Export,
        });
        ServerFacts { service, stop_reason }
    }

    /// Starts the node through its service, because a child of this process could be stopped when
    /// the SSH session ends.
    async fn start(&self) -> anyhow::Result<()> {
        ensure!(
            lifetime::Service::for_current_user().await == lifetime::Service::On,
            "the service is not turned on"
        );
        // If the user had stopped the node, it clears that record itself after such a request. So
        // if the request is refused, the node still stays stopped at the next boot.
        lifetime::Service::request_start().await.map_err(anyhow::Error::msg)?;
        start_service(&self.folder).await.map_err(anyhow::Error::msg)
    }

    /// Runs a `hearth` command with `--json` for the service's node, and returns its output.
    async fn output_of(&self, arguments: &[&str]) -> anyhow::Result<Value> {
        let mut command = Command::new(&self.program);
        command.args(arguments).args(["--json", "--data-dir"]).arg(&self.folder);
        let output = command.stdin(Stdio::null()).kill_on_drop(true).output().await?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
        Ok(serde_json::from_slice(&output.stdout)?)
    }
}
