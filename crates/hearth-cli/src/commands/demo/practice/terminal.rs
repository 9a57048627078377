//! The terminal in which a practice run (`Rehearsal`) was started. Here, the user triggers events
//! such as an outage, and gets the real commands to paste into a second terminal.
//!
//! Nothing typed here acts on behalf of the user's node, so every step goes through the checks of
//! its real command.

use hearth_api::commands::KeysRequest;
use hearth_api::error::UiError;
use hearth_api::rehearsal::{
    OWN_NODE, PracticeOperator, PracticeOperatorState, RehearsalCommand, RehearsalState,
};
use hearth_demo::rehearsal::Rehearsal;

use super::guide::Guide;
use super::step::{RunKind, Step};
use crate::output;

const INTRODUCTION: &str = "\
This is a practice run on a simulated chain. No real ETH is involved.

Your practice node is running. Paste the commands shown here into a second
terminal. They're the real commands, with two additions: --data-dir and
--state-dir keep them away from your real node. With --browser, a simulated
practice wallet takes the place of your browser's wallet.

Type help here for things to try. Ctrl-C ends the practice run and deletes it.";

const HELP: &str = "\
Type one of these to simulate an event:
  invite            send your open invitations to the practice operators
  stop N, start N   cut operator N's power, or start it again (you are 1)
  lose N            lose that operator for good
  lose computer     lose your own computer, and get an empty one
  izar              schedule the Izar upgrade, for which you need a new key
Or get a command for your second terminal:
  next              your next step
  friends           start with friends and your own stake
  shared            start with a stake that you share through a Safe
  professionals     start with a friend and two professional operators
Ctrl-C ends the practice run and deletes it.";

/// A line that the user has typed.
#[derive(Debug, Eq, PartialEq)]
enum Input {
    /// Something that happens outside the user's node.
    Event(RehearsalCommand),
    /// A request for the next step's command.
    Next,
    /// A request for the command that starts this kind of run.
    Plan(RunKind),
    Unknown,
}

pub(super) struct Terminal {
    guide: Guide,
    /// The step that was printed last.
    shown_step: Option<Step>,
    /// The path of the user's latest backup, as their node knew it before its computer was lost.
    backup: Option<String>,
    /// Whether the user has lost their computer, and should restore a backup instead of starting
    /// over.
    has_lost_cluster: bool,
}

impl Terminal {
    pub(super) fn open(guide: Guide) -> Self {
        output::verbatim(format!("{INTRODUCTION}\n"));
        Self { guide, shown_step: None, backup: None, has_lost_cluster: false }
    }

    /// Prints what has changed since the state `before`, and the next step if it's a new one.
    pub(super) async fn update(
        &mut self,
        rehearsal: &mut Rehearsal,
        before: Option<&RehearsalState>,
        state: &RehearsalState,
    ) {
        // It isn't news when an operator has no more words to compare.
        let mut known = Vec::new();
        for operator in before.iter().flat_map(|before| &before.operators) {
            let without_words = PracticeOperator { words: Vec::new(), ..operator.clone() };
            known.extend([describe_operator(operator), describe_operator(&without_words)]);
        }
        for line in state.operators.iter().map(describe_operator) {
            if !known.contains(&line) {
                output::line(line);
            }
        }

        let step = self.next_step(rehearsal, state).await;
        if let Some(new) = step.as_ref()
            && step != self.shown_step
        {
            output::verbatim(format!("\n{}\n", self.guide.describe(new)));
            self.shown_step = step;
        }
    }

    /// Handles a line that the user has typed.
    pub(super) async fn answer(&mut self, rehearsal: &mut Rehearsal, line: &str) {
        let text = match parse(line) {
            Input::Event(event) => return self.play(rehearsal, event).await,
            Input::Next => {
                let state = rehearsal.state().await;
                let step = self.next_step(rehearsal, &state).await;
                step.map_or_else(|| self.guide.waiting(), |step| self.guide.describe(&step))
            }
            Input::Plan(kind) => self.guide.plan(kind),
            Input::Unknown => HELP.to_owned(),
        };
        output::verbatim(format!("\n{text}\n"));
    }

    /// Returns the user's next step, or `None` while they can only wait or their node is stopped.
    async fn next_step(
        &mut self,
        rehearsal: &mut Rehearsal,
        state: &RehearsalState,
    ) -> Option<Step> {
        if state.open_invitations > 0 {
            return Some(Step::Invite);
        }

        let step = Step::read(&mut rehearsal.own_node().await.ok()?, state).await.ok()??;
        // An empty node reports `Plan`. Any other step means that it has a cluster again, or is
        // setting one up.
        if step != Step::Plan {
            self.has_lost_cluster = false;
        }
        Some(if self.has_lost_cluster { Step::Restore(self.backup.clone()) } else { step })
    }

    /// Simulates an event, and prints the outcome.
    async fn play(&mut self, rehearsal: &mut Rehearsal, event: RehearsalCommand) {
        let loses_computer = event == RehearsalCommand::LoseComputer;
        let stops_own_node =
            loses_computer || event == RehearsalCommand::Stop { operator: OWN_NODE };
        if stops_own_node && rehearsal.is_own_node_external().await {
            output::line(
                "You started your node in another terminal. Press Ctrl-C there to stop it.",
            );
            return;
        }
        if loses_computer {
            self.remember_backup(rehearsal).await;
        }

        match rehearsal.execute(event).await {
            Ok(_) => output::line("Done."),
            Err(error) => print_error(error),
        }
    }

    /// Asks the node about its backups, just before its computer is lost.
    async fn remember_backup(&mut self, rehearsal: &mut Rehearsal) {
        let keys = async { rehearsal.own_node().await?.keys(KeysRequest::default()).await };
        let Ok(mut keys) = keys.await else {
            // A stopped node can't tell us, so the guide will ask the user to fill in the path.
            self.has_lost_cluster = self.shown_step != Some(Step::Plan);
            return;
        };

        if keys.operator_key.is_some() {
            output::line("A practice run can't restore an SSV operator key, so you'll start over.");
        }
        if keys.shares.is_empty() {
            return;
        }

        // A restored node knows that it has a backup but not its path, so keep the earlier path.
        self.backup = keys.backups.pop().or(self.backup.take());
        self.has_lost_cluster = keys.backed_up_ms.is_some();
        if !self.has_lost_cluster {
            output::line("You had no backup, so your key share is gone, and you'll start over.");
        }
    }
}

fn parse(line: &str) -> Input {
    let for_operator = |number: &str, event: fn(u8) -> RehearsalCommand| {
        number.parse().map_or(Input::Unknown, |operator| Input::Event(event(operator)))
    };
    match line.split_whitespace().collect::<Vec<_>>().as_slice() {
        ["invite"] => Input::Event(RehearsalCommand::Invite),
        ["izar"] => Input::Event(RehearsalCommand::ScheduleIzar),
        ["stop", number] => for_operator(number, |operator| RehearsalCommand::Stop { operator }),
        ["start", number] => for_operator(number, |operator| RehearsalCommand::Start { operator }),
        ["lose", "computer"] => Input::Event(RehearsalCommand::LoseComputer),
        ["lose", number] => for_operator(number, |operator| RehearsalCommand::Lose { operator }),
        [] | ["next"] => Input::Next,
        ["friends"] => Input::Plan(RunKind::Friends),
        ["shared"] => Input::Plan(RunKind::SharedStake),
        ["professionals"] => Input::Plan(RunKind::Professionals),
        _ => Input::Unknown,
    }
}

fn print_error(UiError { message, remedy, details, .. }: UiError) {
    // The message of a refused value is generic, and its remedy has the reason.
    let is_generic = message == UiError::value_refused("").message;
    output::line(if is_generic { remedy } else { format!("{message} {remedy}") });
    details.into_iter().for_each(output::line);
}

fn describe_operator(operator: &PracticeOperator) -> String {
    let condition = match (operator.state, &operator.problem) {
        (PracticeOperatorState::Lost, _) => "has been lost.".to_owned(),
        (PracticeOperatorState::Stopped, _) => "is stopped.".to_owned(),
        (PracticeOperatorState::Running, Some(problem)) => format!("has a problem: {problem}"),
        (PracticeOperatorState::Running, None) if operator.words.is_empty() => {
            "is online.".to_owned()
        }
        (PracticeOperatorState::Running, None) => format!("sees: {}", operator.words.join(" ")),
    };
    format!("{} ({}) {condition}", operator.name, operator.id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_typed_word_acts_for_the_user() {
        for word in ["backup", "restore", "send", "deposit", "add", "withdraw"] {
            assert_eq!(parse(word), Input::Unknown, "{word}");
        }
        assert_eq!(parse("next"), Input::Next);
        assert_eq!(parse(" lose  3 "), Input::Event(RehearsalCommand::Lose { operator: 3 }));
        assert_eq!(parse("stop Maya"), Input::Unknown);
    }

    #[test]
    fn own_texts_fit_80_columns() {
        for line in INTRODUCTION.lines().chain(HELP.lines()) {
            assert!(line.len() <= 80, "{line}");
        }
    }
}
