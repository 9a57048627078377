//! The last steps of splitting existing validator keys into key shares, starting with the one in
//! which the owner removes the keys from the old validator client.

use std::io::IsTerminal as _;
use std::path::Path;

use anyhow::{Context as _, ensure};
use hearth_api::forming::{BeginCeremonyRequest, Forming};
use hearth_api::split::{FoundHistory, OldHistoryView};
use hearth_home::resolve_path;
use hearth_types::typed::bare;

use super::key_change::text::Block;
use super::moved_keys::{confirms_removal, removal_text};
use crate::output;
use crate::output::plain;
use crate::prompt::answer;

/// The warning for an organizer who is splitting keys, and whose key ceremony may have started.
pub(crate) const NEVER_AGAIN: &str = "If the key ceremony fails here, the other nodes may still end up with a working cluster. Check each \
     of them before you put the keys back in the old client, or the validator could be slashed.";

/// What the user has to type to continue without the old signing history.
const WITHOUT_HISTORY: &str = "none";
const NOT_STARTED: &str = "the key ceremony hasn't been started. To continue, run this in a terminal: hearth cluster continue";

/// Proof that the owner has confirmed removing the keys. [`choose_history`] requires it, because a
/// signing history that was exported earlier could lack the latest attestations.
pub(crate) struct KeysRemoved(());

/// Asks the owner to remove the keys.
pub(crate) fn confirm_removal(forming: &Forming) -> anyhow::Result<KeysRemoved> {
    ensure!(std::io::stdin().is_terminal(), NOT_STARTED);
    output::stderr_line(removal_text(&forming.plan.split, forming.keys_to_remove.as_ref()));
    output::stderr_line(format!(
        "4. Stop it, and leave it stopped. If it runs other validators, you can start it again for those \
         after the key ceremony.\n\n{NEVER_AGAIN}\n"
    ));
    let folder = forming.keys_to_remove.as_ref().map(|keys| Path::new(&keys.folder));
    ensure!(confirms_removal(folder, &forming.plan.split), NOT_STARTED);
    Ok(KeysRemoved(()))
}

/// Asks for the signing history, and returns the request that starts the key ceremony.
pub(crate) fn choose_history(
    forming: &Forming,
    _: &KeysRemoved,
) -> anyhow::Result<BeginCeremonyRequest> {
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
        path => Some(std::path::absolute(resolve_path(path)).ok()?.display().to_string()),
    };
    let without_history = history.is_none().then_some(true);
    Some(BeginCeremonyRequest { keys_removed: Some(true), history, without_history })
}

/// What to tell the operators after a split has finished. Only the organizer has a `history`.
pub(crate) fn next_steps(history: Option<&OldHistoryView>) -> Vec<Block> {
    let mut lines = vec![
        "\nEach operator now has a key share. The organizer's keystore still contains the full key.".to_owned(),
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
            "If the old client runs other validators, you can start it again for those.".to_owned(),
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
            (OldHistoryView::default(), "start it again"),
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
