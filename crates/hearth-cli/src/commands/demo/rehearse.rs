//! `hearth demo --rehearse`. The end of standard input ends it, so it never outlives the app or the terminal.

mod terminal;

use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::rehearsal::{RehearsalMessage, RehearsalRequest};
use hearth_demo::rehearsal::{Outcome, POLL_INTERVAL, Rehearsal};
use terminal::Terminal;

use super::stdin_control::lines;
use crate::output;
use crate::signals::{stop_requested, survive_hangups};

/// `is_held`: whether another program controls the rehearsal.
pub(super) fn run(is_held: bool) -> anyhow::Result<ExitCode> {
    let program = std::env::current_exe().context("cannot find the hearth program itself")?;
    let folder = tempfile::Builder::new().prefix(hearth_home::DEMO_PREFIX).tempdir()?;
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    runtime.block_on(async {
        // A closed terminal must leave time to delete the folder.
        survive_hangups();
        let mut stop = std::pin::pin!(stop_requested());
        let mut rehearsal = tokio::select! {
            started = Rehearsal::start(program, folder.path().to_owned()) => started?,
            () = &mut stop => return Ok(()),
        };
        tokio::select! {
            () = serve(&mut rehearsal, (!is_held).then(Terminal::default)) => {}
            () = stop => {}
        }
        rehearsal.end().await.context("cannot delete the files of the rehearsal")
    })?;
    runtime.shutdown_timeout(Duration::from_secs(1));
    Ok(ExitCode::SUCCESS)
}

/// Executes each line of the input, and prints each change of the state.
async fn serve(rehearsal: &mut Rehearsal, mut terminal: Option<Terminal>) {
    let mut lines = lines();
    let mut shown = None;
    let mut reply = None;
    loop {
        let state = rehearsal.state().await;
        if terminal.is_some() {
            terminal::show(shown.as_ref(), &state);
        } else if shown.as_ref() != Some(&state) {
            send(&RehearsalMessage::State { state: state.clone() });
        }
        shown = Some(state);
        // After the state, so that the app knows the effect of a command when it is done.
        if let Some(reply) = reply.take() {
            send(&reply);
        }

        let Ok(line) = tokio::time::timeout(POLL_INTERVAL, lines.recv()).await else { continue };
        let Some(line) = line else { return };
        match &mut terminal {
            Some(terminal) => terminal.answer(rehearsal, &line).await,
            None => reply = Some(answer(rehearsal, &line).await),
        }
    }
}

async fn answer(rehearsal: &mut Rehearsal, line: &str) -> RehearsalMessage {
    match serde_json::from_str(line) {
        Ok(RehearsalRequest { id, command }) => match rehearsal.execute(command).await {
            Ok(Outcome { hash, signature }) => RehearsalMessage::Done { id, hash, signature },
            Err(error) => RehearsalMessage::Failed { id, error },
        },
        Err(error) => RehearsalMessage::Failed { id: 0, error: UiError::because(ErrorCode::BadRequest, error) },
    }
}

fn send(message: &RehearsalMessage) {
    if let Ok(line) = serde_json::to_string(message) {
        output::line(line);
    }
}
