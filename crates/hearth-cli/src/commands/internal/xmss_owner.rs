//! `hearth xmss-owner`: takes one of the owner's steps of a split for the app, which must not link
//! the code that holds keys.
//!
//! The first line of standard input is the [`Order`]. After that, standard input and output are the
//! connection to the node, which the app relays. [`Report`]s go to standard error, one JSON object
//! per line. The process ends when its input does, which is how the app cancels.

use std::io::{Read as _, Write as _, stdin, stdout};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use futures::executor::block_on;
use hearth_api::client::Client;
use hearth_api::error::UiError;
use hearth_api::message::Role;
use hearth_api::secret::Secret;
use hearth_api::xmss_splits::LifetimeChoice;
use hearth_types::{ClusterId, ValidatorPubkey};
use hearth_xmss_owner::{ClientSurvey, Handover, OnProgress, Progress};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream};
use zeroize::Zeroizing;

use super::signer::signer_program;
use crate::installation::dealer_folder;
use crate::node::run_node_command;
use crate::output;

const BUFFER_BYTES: usize = 64 << 10;

#[derive(Deserialize)]
struct Order {
    cluster: ClusterId,
    keystores: Vec<PathBuf>,
    validators: Vec<ValidatorPubkey>,
    /// The clients on the node's computer, if that's another one.
    server: Option<ClientSurvey>,
    /// A practice run has its own folder for the dealer's output.
    work: Option<PathBuf>,
    step: Step,
}

#[derive(Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum Step {
    Inspect,
    Split { code: Vec<String>, password: Secret },
    Resume,
    Cancel,
}

#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Report {
    Progress(Progress),
    Ended(Result<Value, UiError>),
}

pub(super) fn run() -> anyhow::Result<ExitCode> {
    let mut line = Zeroizing::new(String::new());
    stdin().read_line(&mut line)?;
    // The parser's error could quote the password.
    let Ok(order) = serde_json::from_str(&line) else {
        anyhow::bail!("this command is only meant for the app. Use: hearth keys split-xmss");
    };
    drop(line);

    run_node_command(async {
        report(&Report::Ended(take_step(order).await));
        Ok(ExitCode::SUCCESS)
    })
}

async fn take_step(order: Order) -> Result<Value, UiError> {
    let node = &mut Client::over(standard_streams(), Role::Window).await?;
    let handover = Handover {
        cluster: order.cluster,
        keystores: order.keystores,
        validators: order.validators,
        lifetime: LifetimeChoice::default(),
        work: order.work.unwrap_or_else(dealer_folder),
        program: Some(signer_program()),
    };
    let on_progress: OnProgress = Arc::new(|progress| report(&Report::Progress(progress)));
    let inspect = async |node: &mut Client| {
        let mut clients = ClientSurvey::of_this_computer();
        clients.add_server(order.server.unwrap_or_default());
        handover.inspect(&handover.plan(node).await?, &clients)
    };

    Ok(match order.step {
        Step::Inspect => json!(inspect(node).await?),
        Step::Split { code, password } => {
            let inspection = inspect(node).await?;
            json!(handover.split(node, &inspection, &code, &password, &on_progress).await?)
        }
        Step::Resume => {
            handover.resume(node, &on_progress).await?;
            json!(handover.offered_words())
        }
        Step::Cancel => handover.cancel(node).await.map(|()| Value::Null)?,
    })
}

fn report(report: &Report) {
    output::stderr_verbatim(serde_json::to_string(report).unwrap_or_default());
}

/// Joins standard input and output into one stream. Threads work on every system, and don't keep
/// the process from ending.
fn standard_streams() -> DuplexStream {
    let (near, far) = tokio::io::duplex(BUFFER_BYTES);
    let (mut to_node, mut from_node) = tokio::io::split(far);

    std::thread::spawn(move || {
        let mut buffer = vec![0; BUFFER_BYTES];
        while let Ok(count @ 1..) = stdin().read(&mut buffer) {
            let _unread = block_on(from_node.write_all(buffer.get(..count).unwrap_or_default()));
        }
        std::process::exit(1);
    });
    std::thread::spawn(move || {
        let mut buffer = vec![0; BUFFER_BYTES];
        while let Ok(count @ 1..) = block_on(to_node.read(&mut buffer)) {
            let _unsent = stdout()
                .write_all(buffer.get(..count).unwrap_or_default())
                .and_then(|()| stdout().flush());
        }
    });
    near
}
