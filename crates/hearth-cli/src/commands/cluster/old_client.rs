//! The steps of a split that concern the old validator client. The node takes the keys out of it,
//! and this file connects the dialog for that to the node.

use std::io::IsTerminal as _;
use std::path::Path;

use anyhow::Context as _;
use hearth_api::client::Client;
use hearth_api::error::UiError;
use hearth_api::forming::{BeginCeremonyRequest, Forming};
use hearth_api::old_client::{FoundClient, OldClientAccess, OldClientView};
use hearth_api::secret::Secret;
use hearth_api::split::{
    FoundHistory, OldClientAction, OldClientReply, OldClientRequest, OldHistoryView,
};
use hearth_home::resolve_path;
use hearth_types::ValidatorPubkey;
use hearth_types::typed::bare;
use tokio::sync::{mpsc, oneshot};

use super::key_change::text::Block;
use super::removal_dialog::OldClientSteps;
use crate::output;
use crate::output::plain;
use crate::prompt::answer;

/// The warning for an organizer who is splitting keys, and whose key ceremony may have started.
pub(crate) const NEVER_AGAIN: &str = "Once a key ceremony has started, the other nodes may end up with a working cluster even if it fails \
     here. Don't put the keys back in the old client after that, or the validator could be slashed.";

/// What the user has to type to continue without the old signing history.
const WITHOUT_HISTORY: &str = "none";
const NOT_STARTED: &str = "the key ceremony hasn't been started. To continue, run this in a terminal: hearth cluster continue";

/// Runs a dialog about the old client of these validators. It blocks, so it gets its own thread,
/// and this task passes its requests to the node.
pub(crate) async fn run_dialog<T: Send + 'static>(
    node: &mut Client,
    validators: &[ValidatorPubkey],
    dialog: impl FnOnce(&mut NodeSteps) -> anyhow::Result<T> + Send + 'static,
) -> anyhow::Result<T> {
    let (sender, mut requests) = mpsc::channel(1);
    let dialog = tokio::task::spawn_blocking(move || dialog(&mut NodeSteps(sender)));

    while let Some((action, reply)) = requests.recv().await {
        let request = OldClientRequest { validators: validators.to_vec(), action };
        // The dialog waits for each reply, so it's still there.
        let _ = reply.send(node.old_client(request).await);
    }
    dialog.await?
}

/// Has the node carry out the steps of a dialog.
pub(crate) struct NodeSteps(mpsc::Sender<PendingAction>);

/// An action with the channel for the node's reply.
type PendingAction = (OldClientAction, oneshot::Sender<Result<OldClientReply, UiError>>);

impl NodeSteps {
    fn request(&self, action: OldClientAction) -> anyhow::Result<OldClientReply> {
        let (sender, reply) = oneshot::channel();
        self.0.blocking_send((action, sender))?;
        Ok(reply.blocking_recv()??)
    }
}

impl OldClientSteps for NodeSteps {
    fn find(&mut self) -> anyhow::Result<(Vec<FoundClient>, String)> {
        let reply = self.request(OldClientAction::Find)?;
        Ok((reply.found, reply.how_to_enable.unwrap_or_default()))
    }

    fn connect(&mut self, access: OldClientAccess) -> anyhow::Result<()> {
        self.request(OldClientAction::Connect { access }).map(drop)
    }

    fn copy(&mut self, folder: &Path, password: &Secret) -> anyhow::Result<()> {
        let is_written = folder.read_dir().is_ok_and(|mut files| files.next().is_some());
        let folder = path_for_node(folder)?;
        if !is_written {
            self.request(OldClientAction::WriteCopy {
                folder: folder.clone(),
                password: password.clone(),
            })?;
        }

        let password = password.clone();
        self.request(OldClientAction::ReopenCopy { folder, files: Vec::new(), password }).map(drop)
    }

    fn block_ahead(&mut self) -> anyhow::Result<Option<String>> {
        Ok(self.request(OldClientAction::CheckBlocks)?.block_ahead)
    }

    fn delete(&mut self) -> anyhow::Result<()> {
        match self.request(OldClientAction::Delete)?.block_ahead {
            Some(reason) => Err(UiError::value_refused(reason).into()),
            None => Ok(()),
        }
    }

    fn confirm_stopped(&mut self) -> anyhow::Result<()> {
        self.request(OldClientAction::ClientStopped).map(drop)
    }

    fn state_gone(&mut self) -> anyhow::Result<()> {
        self.request(OldClientAction::StateGone).map(drop)
    }

    fn check(&mut self) -> anyhow::Result<OldClientView> {
        Ok(self.request(OldClientAction::Check)?.client)
    }

    fn put_back(&mut self, copy: &Path, password: &Secret) -> anyhow::Result<()> {
        let folder = path_for_node(copy)?;
        let password = password.clone();
        self.request(OldClientAction::PutBack { folder, files: Vec::new(), password }).map(drop)
    }
}

/// The node has another working directory.
fn path_for_node(path: impl AsRef<Path>) -> std::io::Result<String> {
    Ok(std::path::absolute(path)?.display().to_string())
}

/// Returns the request that starts the key ceremony, once the keys have been removed. Asks for the
/// signing history, unless the old client has returned it.
pub(crate) fn choose_history(
    forming: &Forming,
    old_client: &OldClientView,
) -> anyhow::Result<BeginCeremonyRequest> {
    if old_client.history.is_some() {
        return Ok(BeginCeremonyRequest::default());
    }
    anyhow::ensure!(std::io::stdin().is_terminal(), NOT_STARTED);

    let found = forming.old_history.as_ref().and_then(|history| history.found.as_ref());
    output::stderr_line(history_text(found));
    loop {
        let typed = answer("Path to the signing history:").context(NOT_STARTED)?;
        if let Some(request) = with_history(&typed, found) {
            return Ok(request);
        }
    }
}

fn history_text(found: Option<&FoundHistory>) -> String {
    let source = match found {
        Some(FoundHistory { export: None, program, path }) => {
            format!("Press Enter to use {program}'s history: {}", plain(path))
        }
        Some(FoundHistory { export: Some(command), program, .. }) => {
            format!("Stop {program}, and export its history: {command}")
        }
        None => "Enter the path to a Lighthouse, Nimbus or Teku database, or to an export from the stopped \
             client."
            .to_owned(),
    };
    format!(
        "\nEvery operator will import the old client's signing history.\n\
         {source}\nTo continue without it, type \"{WITHOUT_HISTORY}\". An earlier attestation that isn't \
         visible on chain could then get the validator slashed."
    )
}

/// Builds the request from the owner's answer: a path, the word `none`, or an empty line for the
/// history that the node has found. Returns `None` if the answer selects nothing.
fn with_history(typed: &str, found: Option<&FoundHistory>) -> Option<BeginCeremonyRequest> {
    let history = match bare(typed) {
        WITHOUT_HISTORY => None,
        // A database that first has to be exported can't be the default.
        "" => Some(found.filter(|found| found.export.is_none())?.path.clone()),
        path => Some(path_for_node(resolve_path(path)).ok()?),
    };
    let without_history = history.is_none().then_some(true);
    Some(BeginCeremonyRequest { history, without_history })
}

/// What to tell the operators after a split has finished. Only the organizer has a `history`.
pub(crate) fn next_steps(history: Option<&OldHistoryView>) -> Vec<Block> {
    let mut lines = vec![
        "\nEach operator now has a key share. The organizer still has the full key.".to_owned(),
        "Keep your node running. The cluster will start signing after two epochs without an attestation, in \
         about 20 minutes."
            .to_owned(),
    ];
    if let Some(OldHistoryView { summary, warning, .. }) = history {
        lines.push(
            "Never load these keys into a validator client again. If it signs with them, the validator can \
             be slashed."
                .into(),
        );
        lines.push(
            "Leave the old client running during the wait, and start it if it's stopped. Only then does \
             its silence show that it can no longer sign with these keys."
                .to_owned(),
        );
        lines.extend(summary.clone());
        lines.extend(warning.iter().map(|warning| format!("Warning: {}", plain(warning))));
    }

    let mut blocks = Vec::from_iter(lines.into_iter().map(Block::Own));
    blocks.extend(history.map(history_delivery).unwrap_or_default());
    blocks.push(Block::Own(
        "Don't make a deposit. Next, back up your key shares: hearth backup create FILE".to_owned(),
    ));
    blocks
}

/// Says who still has to import the old signing history.
fn history_delivery(history: &OldHistoryView) -> Vec<Block> {
    const IMPORT: &str = "hearth slashing import FILE";

    if history.sent.is_some() {
        return vec![Block::Own("Every operator has the old signing history.".to_owned())];
    }

    vec![
        Block::Own(format!(
            "Warning: no operator has the old signing history. Export it, and run: {IMPORT}"
        )),
        Block::Verbatim(format!("Send the file to the other operators, who each run: {IMPORT}")),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_answer_never_skips_the_signing_history() {
        let readable = FoundHistory { program: "Teku".into(), path: "found".into(), export: None };
        let unreadable = FoundHistory { export: Some("export".into()), ..readable.clone() };
        let named = std::path::absolute("my.json").unwrap().display().to_string();
        for (typed, found, expected) in [
            ("", None, None),
            ("", Some(&unreadable), None),
            ("", Some(&readable), Some((Some("found".to_owned()), None))),
            ("'my.json'", Some(&readable), Some((Some(named), None))),
            ("none", Some(&readable), Some((None, Some(true)))),
        ] {
            let chosen = with_history(typed, found)
                .map(|request| (request.history, request.without_history));
            assert_eq!(chosen, expected, "{typed:?}, {found:?}");
        }
    }

    #[test]
    fn organizer_reads_each_warning_after_the_split() {
        let sent = OldHistoryView { sent: Some("sent.json".into()), ..OldHistoryView::default() };
        for (history, part) in [
            (OldHistoryView::default(), "Leave the old client running"),
            (OldHistoryView::default(), "no operator has"),
            (OldHistoryView { warning: Some("It is old.".into()), ..sent }, "Warning: It is old."),
        ] {
            assert!(
                next_steps(Some(&history)).iter().any(|block| block.text().contains(part)),
                "{part}"
            );
        }
    }
}
