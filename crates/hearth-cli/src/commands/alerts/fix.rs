//! `hearth alerts fix`: the troubleshooting steps for an alert.

use std::io::IsTerminal as _;
use std::process::ExitCode;

use hearth_api::alerts::Alert;
use hearth_api::commands::StatusRequest;
use hearth_api::runbook::{RunbookStep, StepAction, first_open};
use hearth_api::view::NodeView;

use crate::commands::status::next_view;
use crate::failure::CodedError;
use crate::node::NodeArguments;
use crate::output::{self, CheckMark, print_json};
use crate::words::{moment, now_ms, severity};

/// Shows the troubleshooting steps for the active alerts with this code, or for the most severe
/// alert if there's no code.
///
/// In a terminal, this keeps running until those alerts are resolved, and prints each step whose
/// result changes.
pub(crate) async fn fix(node: &NodeArguments, code: Option<&str>) -> anyhow::Result<ExitCode> {
    let mut client = node.connect().await?;
    let view = client.status(StatusRequest {}).await?;

    let mut alerts = view.alerts.clone();
    match code {
        Some(code) => alerts.retain(|alert| alert.kind.code() == code),
        // The most severe alert comes first.
        None => alerts.truncate(1),
    }

    // With `--json`, the list is printed even if the code turns out to be invalid.
    if node.json {
        print_json(&alerts);
    }
    if let Some(code) = code
        && alerts.is_empty()
        && !hearth_status::is_alert_code(code)
    {
        let message = format!(
            "'{code}' isn't an alert code. To see the codes of your alerts: hearth alerts --why"
        );
        return Err(CodedError::new("value_refused", message).into());
    }

    if node.json {
        return Ok(ExitCode::SUCCESS);
    }
    if alerts.is_empty() {
        output::line(no_alert_text(code));
        return Ok(ExitCode::SUCCESS);
    }

    print(&view, &alerts, node);
    if !std::io::stdout().is_terminal() {
        return Ok(ExitCode::SUCCESS);
    }

    let keys: Vec<String> = alerts.iter().map(Alert::key).collect();
    let mut subscription = client.follow()?;
    loop {
        let view = next_view(&mut subscription).await?;
        let current = view.alerts.iter().filter(|alert| keys.contains(&alert.key()));
        let current: Vec<Alert> = current.cloned().collect();
        if current.is_empty() {
            output::line("\nThe alert has been resolved.");
            return Ok(ExitCode::SUCCESS);
        }

        for before in &alerts {
            let after = current.iter().find(|alert| alert.key() == before.key());
            let changes = match after {
                Some(after) => changed_steps(&before.steps, &after.steps, node),
                None => vec!["  Resolved.".to_owned()],
            };
            if !changes.is_empty() {
                let time = moment(view.at_ms, now_ms());
                output::line(format!(
                    "\n{time}  {}\n{}",
                    view.title_of(before),
                    changes.join("\n")
                ));
            }
        }
        alerts = current;
    }
}

/// The message for when no matching alert is active.
fn no_alert_text(code: Option<&str>) -> String {
    let of_code = |code: &str| {
        format!(
            "The alert {code} isn't active. To see the steps for every alert: hearth alerts handbook"
        )
    };
    code.map_or("No alerts.".to_owned(), of_code)
}

/// Formats the steps whose result has changed, and the next step if that's now a different one.
fn changed_steps(
    before: &[RunbookStep],
    after: &[RunbookStep],
    node: &NodeArguments,
) -> Vec<String> {
    let next = first_open(after);
    let mut lines = Vec::new();
    for (position, step) in after.iter().enumerate() {
        let is_next = next == Some(position);
        let has_new_result = before.get(position).is_none_or(|old| old.done != step.done);
        if has_new_result || (is_next && next != first_open(before)) {
            lines.extend(step_lines(step, is_next, node));
        }
    }
    lines
}

fn print(view: &NodeView, alerts: &[Alert], node: &NodeArguments) {
    let pages = alerts.iter().map(|alert| page(alert, &view.title_of(alert), node, now_ms()));
    output::line(pages.collect::<Vec<_>>().join("\n\n"));
}

/// Formats an alert as a checklist. `>` marks the next step.
fn page(alert: &Alert, title: &str, node: &NodeArguments, now_ms: u64) -> String {
    let kind = severity(alert.severity);
    let since = moment(alert.since_ms, now_ms);
    let mut lines = vec![format!("{kind}: {title} (since {since})")];

    // `alert.waiting` says what it costs to put off the fix. Some alerts already include that
    // sentence in their text.
    let waiting = if alert.text.contains(&alert.waiting) { "" } else { alert.waiting.as_str() };
    lines.push(format!("{} {waiting}", alert.text).trim_end().to_owned());

    let open = first_open(&alert.steps);
    for (position, step) in alert.steps.iter().enumerate() {
        lines.extend(step_lines(step, open == Some(position), node));
    }
    lines.join("\n")
}

/// One step with its mark, and its action below it unless it's done.
fn step_lines(step: &RunbookStep, is_next: bool, node: &NodeArguments) -> Vec<String> {
    let mark = match step.done {
        Some(true) => CheckMark::Pass,
        Some(false) => CheckMark::Fail,
        None => CheckMark::ToDo,
    };
    let pointer = if is_next { '>' } else { ' ' };

    let mut lines = vec![format!("{pointer} {mark}  {}", step.say)];
    if mark != CheckMark::Pass
        && let Some(action) = &step.then
    {
        lines.push(format!("            {}", describe_action(action, node)));
    }
    lines
}

fn describe_action(action: &StepAction, node: &NodeArguments) -> String {
    match action {
        StepAction::Open { place } => command(place.command(), node),
        StepAction::Run { command: given } => command(given, node),
        StepAction::Copy { text } => format!("Message to copy: {text}"),
        StepAction::Measure => command("hearth doctor", node),
    }
}

/// Adapts a `hearth` command so that it addresses this node. Other commands stay unchanged.
fn command(given: &str, node: &NodeArguments) -> String {
    if given.starts_with("hearth ") { node.command(given) } else { given.to_owned() }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn steps_of_past_alerts_are_in_the_handbook() {
        assert_eq!(no_alert_text(None), "No alerts.");
        assert!(no_alert_text(Some("not_signing")).ends_with("hearth alerts handbook"));
    }

    #[test]
    fn change_prints_only_its_step_and_the_next_one() {
        let steps = |online| {
            let step = |say: &str, done| RunbookStep { say: say.into(), done, then: None };
            [
                step("Clock.", Some(true)),
                step("Online.", Some(online)),
                step("Call.", None),
                step("Signs.", Some(false)),
            ]
        };
        let node = NodeArguments { data_dir: None, json: false };
        assert_eq!(changed_steps(&steps(false), &steps(false), &node), [""; 0]);
        assert_eq!(
            changed_steps(&steps(false), &steps(true), &node),
            ["  [ ok ]  Online.", "> [todo]  Call."]
        );
    }

    #[test]
    fn page_marks_the_first_open_step_and_names_the_node_in_its_commands() {
        let step =
            |say: &str, done: Option<bool>, then| json!({"say": say, "done": done, "then": then});
        let steps = [
            step("Online.", Some(true), json!({"kind": "measure"})),
            step("Look.", None, json!({"kind": "open", "place": "cluster"})),
            step(
                "Start it.",
                Some(false),
                json!({"kind": "run", "command": "docker compose up -d"}),
            ),
            step("Write.", None, json!({"kind": "copy", "text": "Hi Priya"})),
            step("Signs.", Some(false), json!(null)),
        ];
        let alert: Alert = serde_json::from_value(json!({"kind": {"code": "other_chain"}, "cluster": null,
            "severity": "critical", "since_ms": 1, "recovering_since_ms": null, "resolved_ms": null,
            "title": "Another chain", "text": "It does not sign.", "action": null, "why": "", "rests": null,
            "steps": steps, "waiting": "Waiting costs nothing."}))
        .unwrap();
        let node = NodeArguments { data_dir: Some("my node".into()), json: false };
        let page = page(&alert, &alert.title, &node, 1);
        let (first, steps) = page.split_once('\n').unwrap();
        assert!(first.contains("Another chain"), "{first}");
        let expected = "\
It does not sign. Waiting costs nothing.
  [ ok ]  Online.
> [todo]  Look.
            hearth status --data-dir \"my node\"
  [FAIL]  Start it.
            docker compose up -d
  [todo]  Write.
            Message to copy: Hi Priya
  [FAIL]  Signs.";
        assert_eq!(steps, expected);
        let same = Alert { text: alert.waiting.clone(), ..alert };
        assert_eq!(
            super::page(&same, &same.title, &node, 1).matches("Waiting costs nothing.").count(),
            1
        );
    }
}
