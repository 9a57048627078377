//! The end of `hearth status`: the user's open tasks and the next step of the setup, each with the
//! command for it.

use hearth_api::alerts::AlertKind;
use hearth_api::setup::{SetupStep, SetupStepKind, SetupStepState, SetupView};
use hearth_api::stake::StakeNoticeKind;
use hearth_api::tasks::{OwnerTask, TaskSubject};
use hearth_api::view::NodeView;
use hearth_monitor::lifetime::Service;
use hearth_text::text;

use crate::commands::config::skip::skip_command;
use crate::node::NodeArguments;
use crate::{container, data_folder, invocation};

pub(super) const SET_BEACON_NODE: &str = "hearth config set beacon-nodes URL";

/// Lists the open tasks and the next setup step. `complete` adds the data directory to a command.
pub(crate) fn lines(
    view: &NodeView,
    service: Service,
    complete: impl Fn(&str) -> String,
) -> Vec<String> {
    let line = |text: &str, command| line(text, command, &complete);
    let Some(setup) = &view.node.setup else { return Vec::new() };

    // Only a new node is guided through the setup. Otherwise, the open steps are among the tasks.
    let next = if setup.guided { setup.next.and_then(|kind| setup.step(kind)) } else { None };
    let is_not_next = |task: &OwnerTask| {
        next.is_none_or(|next| task.subject != TaskSubject::Step { step: next.kind })
    };
    let mut lines = task_lines(view, service, is_not_next, &complete);

    if let Some(next) = next {
        // Some commands need a beacon node, so don't wait for that step's turn to mention it.
        let lacks_beacon_node = view.beacons.is_empty()
            && view.node.clients.is_none()
            && setup
                .step(SetupStepKind::Clients)
                .is_some_and(|it| it.state == SetupStepState::Open);
        if lacks_beacon_node && next.kind != SetupStepKind::Clients {
            lines.push(format!(
                "\nYour node has no beacon node yet. To use your own: {}",
                complete(SET_BEACON_NODE)
            ));
        }

        let done = setup.steps.iter().filter(|step| step.state == SetupStepState::Done).count();
        lines.push(format!(
            "\nNext step: {} ({done} of {} steps done)",
            next.title,
            setup.steps.len()
        ));
        lines.push(line(&next.text, next.command.clone()));
        lines.extend(
            other_way(next, view, service)
                .map(|(text, command)| line(&text, command.map(str::to_owned))),
        );
        lines.extend(
            skip_command(next.kind).map(|command| line("Or leave it for later.", Some(command))),
        );
    }
    lines
}

/// Lists the most important task, and any tasks that the rest of the status doesn't mention.
/// `is_wanted` lets the caller leave out a task that it shows in another way.
pub(crate) fn task_lines(
    view: &NodeView,
    service: Service,
    is_wanted: impl Fn(&OwnerTask) -> bool,
    complete: impl Fn(&str) -> String,
) -> Vec<String> {
    let mut lines = Vec::new();
    let Some(setup) = &view.node.setup else { return lines };

    let tasks = view.node.tasks.iter().flatten().filter(|task| is_wanted(task));
    for task in
        tasks.filter(|task| view.first_task() == Some(*task) || is_only_a_task(&task.subject))
    {
        if lines.is_empty() {
            lines.push("\nTasks".to_owned());
        }
        lines.push(line(&view.text_of(task), command(task, view, setup), &complete));
        if task.subject == (TaskSubject::Step { step: SetupStepKind::Boot }) {
            lines.push(line(&start_at_boot(service), None, &complete));
        }
    }
    lines
}

fn line(text: &str, command: Option<String>, complete: impl Fn(&str) -> String) -> String {
    match command {
        Some(command) => format!("  {text}   ({})", complete(&command)),
        None => format!("  {text}"),
    }
}

/// Looks up the state of the system service, but only if the lines may mention it.
pub(crate) async fn service(view: &NodeView, node: &NodeArguments) -> Service {
    let step = view.node.setup.as_ref().and_then(|setup| setup.step(SetupStepKind::Boot));
    if step.is_some_and(|step| step.state != SetupStepState::Done) {
        Service::for_data_folder(&node.folder()).await
    } else {
        Service::Unknown
    }
}

/// An alternative way to complete a setup step, for which the app has a button. Returns its text
/// and its command.
fn other_way(
    step: &SetupStep,
    view: &NodeView,
    service: Service,
) -> Option<(String, Option<&'static str>)> {
    match step.kind {
        SetupStepKind::Boot => Some((start_at_boot(service), None)),
        SetupStepKind::Clients if view.beacons.is_empty() => {
            Some(("Or use your own.".into(), Some(SET_BEACON_NODE)))
        }
        SetupStepKind::Clients => {
            Some(("Or switch to another beacon node.".into(), Some(SET_BEACON_NODE)))
        }
        SetupStepKind::Plan => {
            Some(("With an invitation:".into(), Some("hearth cluster join LINK")))
        }
        _ => None,
    }
}

/// Advice on how to have the node start when the computer boots.
fn start_at_boot(service: Service) -> String {
    match service.enable_command() {
        Some(command) => {
            format!("To have the service take over this node, using the settings in its file: {command}")
        }
        None if service == Service::On => text!("check.reboot.moveKey"),
        None if container::is_detected() => {
            "A container starts at boot if Docker does and it has a restart policy, as in Hearth's \
             Compose files."
                .to_owned()
        }
        None if service == Service::OtherDirectory => {
            data_folder::hand_over_to_service(&data_folder::node_folder(invocation::data_dir()))
        }
        None => {
            "Install the Hearth package, which includes a service, or start this node from your own service \
             manager."
                .to_owned()
        }
    }
}

/// Whether a task is the only place where the status mentions this subject.
const fn is_only_a_task(subject: &TaskSubject) -> bool {
    matches!(
        subject,
        TaskSubject::Lobby
            | TaskSubject::Committee
            | TaskSubject::Selections
            | TaskSubject::Setting
            | TaskSubject::Exit
            | TaskSubject::SharedStake
            | TaskSubject::FeeRecipient
            | TaskSubject::Backup
            | TaskSubject::BackupTest
            | TaskSubject::OldShares
            | TaskSubject::Consolidation { .. }
            | TaskSubject::Stake { .. }
            | TaskSubject::Izar
            | TaskSubject::Split
            | TaskSubject::Step { .. }
    )
}

/// The command that carries out a task, if there is one.
fn command(task: &OwnerTask, view: &NodeView, setup: &SetupView) -> Option<String> {
    let for_cluster = |command: &str| match task.cluster {
        Some(cluster) if view.clusters.len() > 1 => {
            format!("{command} --cluster {:.10}", cluster.to_string())
        }
        _ => command.to_owned(),
    };
    let is_shared =
        view.clusters.iter().any(|it| task.cluster == Some(it.id) && it.shared.is_some());

    Some(match &task.subject {
        TaskSubject::Step { step } => setup.step(*step)?.command.clone()?,
        TaskSubject::Consolidation { validator } => {
            format!("hearth validator consolidate {validator} TARGET")
        }
        TaskSubject::Stake { validator, notice } => match notice {
            StakeNoticeKind::NeedsIndex => format!("hearth validator set-index {validator} INDEX"),
            StakeNoticeKind::NewSheet => format!("hearth validator emergency-sheet {validator}"),
            StakeNoticeKind::AutomaticExit => format!("hearth validator show {validator}"),
        },
        TaskSubject::Alert { code } => format!("hearth alerts fix {code}"),
        TaskSubject::Change { seat } => format!("hearth cluster join --from {seat}"),
        TaskSubject::Backup => for_cluster("hearth backup create FILE"),
        TaskSubject::OldShares => for_cluster("hearth keys"),
        TaskSubject::SharedStake => for_cluster("hearth safe"),
        TaskSubject::Activation if is_shared => for_cluster("hearth safe"),
        TaskSubject::Deposit | TaskSubject::Activation => for_cluster("hearth validator deposit"),
        TaskSubject::FeeRecipient => for_cluster("hearth validator fee-recipient"),
        TaskSubject::Exit => for_cluster("hearth validator exit"),
        TaskSubject::Izar => for_cluster("hearth validator izar"),
        TaskSubject::Split => for_cluster("hearth keys split-xmss"),
        TaskSubject::BackupTest => "hearth backup test FILE".into(),
        TaskSubject::Committee => "hearth cluster committee".into(),
        TaskSubject::Clients => "hearth clients".into(),
        TaskSubject::BeaconNode => SET_BEACON_NODE.into(),
        TaskSubject::Stopped => "hearth alerts fix".into(),
        TaskSubject::OwnPart => "hearth ssv operator status".into(),
        TaskSubject::Lobby => "hearth cluster continue".into(),
        TaskSubject::Disclosure => for_cluster("hearth config privacy"),
        // The texts of these tasks are enough.
        TaskSubject::Pause
        | TaskSubject::Absent { .. }
        | TaskSubject::Selections
        | TaskSubject::Setting
        | TaskSubject::Awake => return None,
    })
}

/// The command to suggest for an alert whose advice refers to a screen in the app.
pub(crate) const fn in_place_of_screen(alert: &AlertKind) -> Option<&'static str> {
    Some(match alert {
        AlertKind::ChannelFails { .. } | AlertKind::AlertsNotSent { .. } => {
            "hearth alerts channels"
        }
        AlertKind::BudgetUsed { .. }
        | AlertKind::DutiesMissed { .. }
        | AlertKind::SsvCommitteesFail => "hearth validator duties --misses",
        AlertKind::SafeUnreadable { .. } => "hearth safe",
        AlertKind::TaskRestarted { .. } => "hearth doctor report",
        AlertKind::UpdateUndone { .. } => "hearth update",
        AlertKind::NoBeaconNode { .. } => SET_BEACON_NODE,
        AlertKind::SsvUnknown { .. }
        | AlertKind::SsvUnread
        | AlertKind::SsvRegistry { .. }
        | AlertKind::SsvCopiesUnknown { .. } => "hearth config set execution-client URL",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn first_task_and_next_step_have_their_commands() {
        let mut view = NodeView::default();
        assert!(
            lines(&view, Service::Missing, str::to_owned).is_empty(),
            "a node that is still starting sends neither"
        );

        let task = |text: &str, kind: &str| json!({"rank": "warning", "text": text, "subject": {"kind": kind}});
        let tasks =
            [task("First.", "pause"), task("Syncing.", "clients"), task("Back up.", "backup")];
        let step = json!({"kind": "words", "state": "waiting", "title": "Words", "text": "Waiting for Maya.",
            "waiting_for": ["Maya"], "can_skip": false, "command": "hearth cluster join"});
        view.node.tasks = from_value(json!(tasks)).unwrap();
        view.node.setup =
            from_value(json!({"steps": [step], "next": "words", "guided": true})).unwrap();
        assert_eq!(
            lines(&view, Service::Missing, |command| format!("{command} --data-dir d")),
            [
                "\nTasks",
                "  First.",
                "  Back up.   (hearth backup create FILE --data-dir d)",
                "\nNext step: Words (0 of 1 steps done)",
                "  Waiting for Maya.   (hearth cluster join --data-dir d)",
            ]
        );
    }

    #[test]
    fn missing_beacon_node_is_mentioned_once_whichever_step_is_next() {
        let step = |kind: &str, state: &str| json!({"kind": kind, "state": state, "title": "", "text": "", "waiting_for": [], "can_skip": false});
        for (next, clients, mentions) in
            [("name", "open", 1), ("clients", "open", 1), ("name", "done", 0)]
        {
            let steps = [step("name", "open"), step("clients", clients)];
            let mut view = NodeView::default();
            view.node.setup =
                from_value(json!({"steps": steps, "next": next, "guided": true})).unwrap();
            let text = lines(&view, Service::Missing, str::to_owned).concat();
            assert_eq!(text.matches(SET_BEACON_NODE).count(), mentions, "{text}");
        }
    }

    #[test]
    fn each_named_command_exists_and_starts_no_second_node() {
        use SetupStepKind::{Backup, Boot, Clients, Deposit, Name, Phone, Plan};

        let view =
            NodeView { clusters: vec![hearth_testkit::cluster_view(); 2], ..NodeView::default() };
        let setup = from_value(json!({"steps": [], "next": null, "guided": true})).unwrap();
        let subjects = "consolidation alert change backup old_shares deposit fee_recipient exit backup_test committee \
                        clients beacon_node stopped own_part lobby disclosure shared_stake";
        let mut commands = Vec::from_iter(subjects.split(' ').map(|kind| {
            let subject = json!({"kind": kind, "validator": "7", "code": "disk_low", "seat": 2});
            let task =
                json!({"rank": "warning", "text": "", "cluster": view.clusters[0].id, "subject": subject});
            command(&from_value(task).unwrap(), &view, &setup).unwrap()
        }));
        for kind in [Name, Clients, Boot, Phone, Plan, Backup, Deposit] {
            let step = hearth_status::setup_step(kind, SetupStepState::Open, String::new());
            assert_eq!(skip_command(kind).is_some(), step.can_skip, "{kind:?}");
            commands.extend(step.command.into_iter().chain(skip_command(kind)));
        }
        for command in commands {
            let parsed = crate::commands::tree()
                .try_get_matches_from(command.split(' ').chain(["--data-dir", "d"]));
            assert!(parsed.is_ok() && !command.starts_with("hearth run"), "{command}");
        }
    }
}
