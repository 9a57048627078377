//! `hearth update`: checks for a new release, and installs it.
//!
//! A running node normally does both itself, and restarts between duties. If it's stopped, or isn't
//! allowed to replace the binaries, this command tries to do the work instead
//! (`update/stopped.rs`).

mod stopped;

use std::process::ExitCode;
use std::time::Duration;

use anyhow::ensure;
use clap::Args;
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::updates::{
    Fit, Installation, OperatorVersion, ReleaseView, UpdateChoice, UpdateRequest, UpdateState,
    UpdatesView,
};
use hearth_text::text;

use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::prompt::ask_to_confirm;
use crate::words::{moment, now_ms};

/// How often to poll the node for the result of a check. A check takes at most a minute, and
/// [`MAX_POLLS`] allows for longer than that.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const MAX_POLLS: u32 = 500;
/// How often to repeat the check on a node of another version, and how many times.
const RECHECK_INTERVAL: Duration = Duration::from_secs(3);
const MAX_RECHECKS: u32 = 30;
const OLD_PROBLEM_RECHECKS: u32 = 5;

/// Options of `hearth update`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    /// Restart right after the current duty, instead of waiting for a safe time.
    #[arg(long)]
    now: bool,
    /// Never install this version.
    #[arg(long, conflicts_with_all = ["now", "cancel"])]
    skip: bool,
    /// Cancel an update that's waiting for a safe time.
    #[arg(long, conflicts_with = "now")]
    cancel: bool,
    /// Only check for a new release.
    #[arg(long, conflicts_with_all = ["now", "skip", "cancel", "yes"])]
    check: bool,
    /// Don't ask for confirmation.
    #[arg(long)]
    yes: bool,
}

impl Arguments {
    /// The choice that calls off an update, if `--skip` or `--cancel` is given.
    const fn stops(&self) -> Option<UpdateChoice> {
        match (self.skip, self.cancel) {
            (true, _) => Some(UpdateChoice::Skip),
            (_, true) => Some(UpdateChoice::Cancel),
            _ => None,
        }
    }

    /// Whether the command only reports, and installs nothing. That includes `--json` without
    /// `--yes` or `--now`, so that a script isn't asked a question.
    const fn only_looks(&self) -> bool {
        self.check || (self.node.json && !self.yes && !self.now)
    }

    /// Decides whether to install a release. `agrees` asks the user.
    ///
    /// Errors: the user declines. That's an error so that a script can tell that nothing changed.
    fn installs(&self, agrees: impl FnOnce() -> bool) -> anyhow::Result<bool> {
        if self.only_looks() {
            return Ok(false);
        }
        ensure!(self.yes || agrees(), "nothing has changed");
        Ok(true)
    }
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        match arguments.node.connect().await {
            Ok(node) => with_node(arguments, node).await,
            // Only a running node can skip or cancel an update.
            Err(error) if error.code == ErrorCode::NotRunning && arguments.stops().is_none() => {
                stopped::update(arguments, false).await
            }
            Err(error) => Err(error.into()),
        }
    })
}

/// Lets the running node update itself.
async fn with_node(arguments: &Arguments, mut node: Client) -> anyhow::Result<ExitCode> {
    let (updates, has_check_failed) = match node.check_version() {
        Ok(()) => check_for_release(&mut node).await?,
        Err(_) => check_without_status(&mut node).await?,
    };
    if let Some(choice) = arguments.stops() {
        return Ok(show_decision(arguments, &node.update(UpdateRequest { choice }).await?));
    }

    if !arguments.node.json {
        output::line(text(&updates, now_ms()));
    }

    let is_installed = matches!(updates.state, UpdateState::Installed { .. });
    let needs_command = !is_installed
        && updates.release.as_ref().is_some_and(|it| it.installation != Installation::ByItself);
    if needs_command
        && !has_unsigned_release(&updates)
        && !arguments.only_looks()
        && stopped::can_replace()
    {
        // The node can't replace the binaries, but the user who runs this command can.
        return stopped::update(arguments, true).await;
    }

    // Whether there's still a decision for the user to make.
    let is_open = match updates.state {
        UpdateState::Available | UpdateState::Skipped => !needs_command,
        UpdateState::Installed { .. } => true,
        UpdateState::Fetching { .. } | UpdateState::Waiting { .. } => arguments.now,
        _ => false,
    };
    let (choice, question) = if arguments.now {
        (UpdateChoice::Now, "Restart into the new version now? Type yes to continue:")
    } else {
        (
            UpdateChoice::AtGoodTime,
            "Restart into the new version at a safe time? Type yes to continue:",
        )
    };

    if is_open && arguments.installs(|| ask_to_confirm(question, "yes"))? {
        return Ok(show_decision(arguments, &node.update(UpdateRequest { choice }).await?));
    }

    let shown = shown_as_json(arguments, &updates);
    Ok(if has_check_failed { ExitCode::FAILURE } else { shown })
}

/// Has the node check for a release, and waits for the result. Also returns whether the check
/// failed.
async fn check_for_release(node: &mut Client) -> Result<(UpdatesView, bool), UiError> {
    let before = node.update(UpdateRequest { choice: UpdateChoice::Check }).await?;
    let mut updates = before.clone();
    for _ in 0..MAX_POLLS {
        if !updates.checking {
            let has_failed = has_check_failed(&before, &updates);
            return Ok((updates, has_failed));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        updates = node.status(StatusRequest {}).await?.node.updates;
    }
    Err(unfinished_check())
}

/// Like [`check_for_release`], for a node of another version. It doesn't share its status, so the
/// result of one check is read from the reply to the next.
async fn check_without_status(node: &mut Client) -> Result<(UpdatesView, bool), UiError> {
    let request = UpdateRequest { choice: UpdateChoice::Check };
    let before = node.update(request).await?;
    for rechecks in 1..=MAX_RECHECKS {
        tokio::time::sleep(RECHECK_INTERVAL).await;
        let updates = node.update(request).await?;
        if has_result(&before, &updates, rechecks) {
            let has_failed = has_check_failed(&before, &updates);
            return Ok((UpdatesView { checking: false, ..updates }, has_failed));
        }
    }
    Err(unfinished_check())
}

/// Whether `after` has the result of the check that began in `before`, or there's none to wait for.
fn has_result(before: &UpdatesView, after: &UpdatesView, rechecks: u32) -> bool {
    // A node keeps an earlier problem during a check, so the same one only counts after a while.
    let is_problem_current = after.problem != before.problem || rechecks >= OLD_PROBLEM_RECHECKS;
    after.checked_ms != before.checked_ms
        || (after.problem.is_some() && is_problem_current)
        || matches!(
            after.state,
            UpdateState::Unavailable | UpdateState::Installed { .. } | UpdateState::Trial { .. }
        )
}

fn unfinished_check() -> UiError {
    UiError::because(ErrorCode::TimedOut, "the update check hasn't finished")
}

/// Prints the update's state after the user's decision.
fn show_decision(arguments: &Arguments, updates: &UpdatesView) -> ExitCode {
    if !arguments.node.json {
        output::line(state(&updates.state, now_ms()));
        updates.turn.iter().for_each(output::line);
    }
    shown_as_json(arguments, updates)
}

/// Prints the state if `--json` is given, and returns the exit code either way.
fn shown_as_json(arguments: &Arguments, updates: &UpdatesView) -> ExitCode {
    if arguments.node.json {
        print_json(updates);
    }
    if has_failed(updates) { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// Whether the check that was running in `before` has failed. A release in `after` doesn't prove
/// success, because an earlier check may have found it. Only a successful check advances
/// `checked_ms`.
fn has_check_failed(before: &UpdatesView, after: &UpdatesView) -> bool {
    before.checking && after.problem.is_some() && after.checked_ms == before.checked_ms
}

/// Whether there's a problem and no release. A release from an earlier check still gives the user
/// something to decide on.
const fn has_failed(updates: &UpdatesView) -> bool {
    updates.problem.is_some() && updates.release.is_none()
}

/// Whether the release is unsigned. Hearth only links to the page of such a release, and doesn't
/// install it.
fn has_unsigned_release(updates: &UpdatesView) -> bool {
    updates.release.as_ref().is_some_and(|release| release.page.is_some())
}

/// Formats the current version, the available release, and the other operators' versions.
fn text(updates: &UpdatesView, now_ms: u64) -> String {
    let mut lines =
        vec![format!("Hearth {}", env!("CARGO_PKG_VERSION")), state(&updates.state, now_ms)];
    lines.extend(updates.turn.clone());
    lines.extend(updates.problem.clone());
    if let Some(key) = &updates.signed_by {
        let channel = if updates.previews == Some(true) { "previews" } else { "stable releases" };
        lines.push(format!("Channel: {channel}, signed with {}", output::plain(key)));
    }
    if let Some(release) = &updates.release {
        lines.push(release_text(release));
    }

    let operators: Vec<String> = updates.operators.iter().map(operator).collect();
    if !operators.is_empty() {
        let basis =
            if has_unsigned_release(updates) { ", compared with your current version" } else { "" };
        lines.push(format!("\nOther operators{basis}"));
        lines.extend(operators);
    }
    lines.join("\n")
}

/// Describes an update's state in a sentence.
fn state(state: &UpdateState, now_ms: u64) -> String {
    match state {
        UpdateState::Unavailable => text!("common.update.unavailable"),
        UpdateState::Current => text!("common.update.current"),
        UpdateState::Available => "A newer release is available.".into(),
        UpdateState::Skipped => {
            "A newer release is available, but you skipped it or it failed on this computer.".into()
        }
        UpdateState::Fetching { percent } => format!("Downloading the new version: {percent}%."),
        UpdateState::Waiting { until_ms: Some(until_ms) } => {
            text!("common.update.waitingUntil", at = moment(*until_ms, now_ms))
        }
        UpdateState::Waiting { until_ms: None } => text!("common.update.waiting"),
        UpdateState::Restarting => text!("common.update.restarting"),
        UpdateState::Trial { from } => text!("common.update.trial", from),
        UpdateState::Installed { version } => text!("common.update.installed", version),
    }
}

/// Formats a release's notes, and how to install it if the node can't.
fn release_text(release: &ReleaseView) -> String {
    let security = if release.security { " (security fix)" } else { "" };
    let mut lines = vec![format!("\nHearth {}{security}", release.version)];
    lines.extend(release.notes.iter().map(|note| format!("  - {}", output::plain(note))));
    lines.extend(
        release
            .page
            .iter()
            .map(|page| format!("  Release notes and downloads: {}", output::plain(page))),
    );

    match &release.installation {
        Installation::ByItself => {}
        Installation::Command { command } => {
            lines.push(format!("  To install it: {}", output::plain(command)))
        }
        Installation::ByHand => lines.push(format!("  {}", text!("common.update.byHand"))),
    }
    lines.join("\n")
}

/// Another operator's version, and whether it's compatible.
fn operator(operator: &OperatorVersion) -> String {
    let OperatorVersion { cluster, name, program, fits, .. } = operator;
    let fits = match fits {
        Fit::Works => text!("common.fit.works"),
        Fit::TooOld => text!("common.fit.too_old"),
        Fit::Unknown => "compatibility unknown".into(),
    };
    format!("  {name} in {cluster}: {}, {fits}", program.as_deref().unwrap_or("unknown version"))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Command {
        #[command(flatten)]
        arguments: Arguments,
    }

    #[test]
    fn script_learns_that_nothing_changes_without_an_agreement() {
        for (options, expected) in [
            ("", None),
            ("--now", None),
            ("--now --json", None),
            ("--yes", Some(true)),
            ("--yes --json", Some(true)),
            ("--json", Some(false)),
            ("--check", Some(false)),
        ] {
            let words = ["update"].into_iter().chain(options.split_whitespace());
            let arguments = Command::try_parse_from(words).ok().unwrap().arguments;
            assert_eq!(arguments.installs(|| false).ok(), expected, "{options}");
            assert_eq!(
                arguments.installs(|| true).ok(),
                Some(expected != Some(false)),
                "{options}"
            );
        }
    }

    #[test]
    fn failed_check_is_reported_even_if_an_earlier_one_found_a_release() {
        let view = |checking, checked_ms, problem: Option<&str>| UpdatesView {
            checking,
            checked_ms,
            problem: problem.map(str::to_owned),
            release: Some(ReleaseView::default()),
            ..UpdatesView::default()
        };
        for (name, before, after, expected) in [
            ("no answer", view(true, Some(1), None), view(false, Some(1), Some("404")), true),
            ("the first one", view(true, None, None), view(false, None, Some("404")), true),
            ("an answer", view(true, Some(1), Some("404")), view(false, Some(2), None), false),
            (
                "an update was undone",
                view(true, Some(1), Some("x")),
                view(false, Some(2), Some("x")),
                false,
            ),
            ("no check", view(false, None, Some("x")), view(false, None, Some("x")), false),
        ] {
            assert_eq!(has_check_failed(&before, &after), expected, "{name}");
        }
    }

    #[test]
    fn repeated_check_ends_with_a_result_or_without_a_source() {
        let before = UpdatesView { state: UpdateState::Current, ..UpdatesView::default() };
        for (name, after, expected) in [
            ("still running", before.clone(), false),
            ("succeeded", UpdatesView { checked_ms: Some(1), ..before.clone() }, true),
            ("failed", UpdatesView { problem: Some("404".into()), ..before.clone() }, true),
            ("no source", UpdatesView { state: UpdateState::Unavailable, ..before.clone() }, true),
        ] {
            assert_eq!(has_result(&before, &after, 1), expected, "{name}");
        }

        let failing = UpdatesView { problem: Some("404".into()), ..before };
        assert!(!has_result(&failing, &failing, 1), "the problem may be an earlier check's");
        assert!(has_result(&failing, &failing, OLD_PROBLEM_RECHECKS));
    }

    #[test]
    fn unsigned_release_is_shown_with_its_link() {
        let page = "https://git.example/a/b/releases/tag/v9.0.0";
        let release = ReleaseView { page: Some(page.into()), ..ReleaseView::default() };
        assert!(release_text(&release).contains(&format!("Release notes and downloads: {page}")));
    }

    #[test]
    fn release_is_shown_with_its_notes_and_the_versions_of_the_others() {
        let operator = |name: &str, program: Option<&str>, fits| OperatorVersion {
            cluster: "family".into(),
            number: 2,
            name: name.into(),
            program: program.map(str::to_owned),
            fits,
        };
        let command = "sudo apt install ./hearth_0.2.0_amd64.deb".to_owned();
        let updates = UpdatesView {
            state: UpdateState::Available,
            release: Some(ReleaseView {
                has_next_fork: false,
                has_fork_after_next: false,
                version: "0.2.0".into(),
                notes: vec!["Blocks arrive earlier.".into()],
                security: true,
                installation: Installation::Command { command },
                page: None,
            }),
            signed_by: Some("RWTq".into()),
            operators: vec![
                operator("Maya", Some("hearth 0.1.0"), Fit::Works),
                operator("Tomás", Some("charon v1.2.0"), Fit::TooOld),
                operator("Priya", None, Fit::Unknown),
            ],
            ..UpdatesView::default()
        };
        let text = text(&updates, 0);
        for line in [
            "A newer release is available.",
            "Channel: stable releases, signed with RWTq",
            "Hearth 0.2.0 (security fix)",
            "  - Blocks arrive earlier.",
            "  To install it: sudo apt install ./hearth_0.2.0_amd64.deb",
            "  Maya in family: hearth 0.1.0, compatible",
            "  Tomás in family: charon v1.2.0, must update first",
            "  Priya in family: unknown version, compatibility unknown",
        ] {
            assert!(text.lines().any(|found| found == line), "no {line:?} in {text}");
        }
    }
}
