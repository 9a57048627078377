//! Builds the user's to-do list, with the most urgent task first.
//!
//! Each function here returns the tasks of one kind. A task's *rank* is its urgency: `Critical`,
//! `Wait` (a planned pause), `Warning`, `Note` (progress) or `Question` (can wait). A *seat* is one
//! operator of a cluster, and a *committee* is a cluster on SSV Network. The *own part* is what
//! this node has to provide as an SSV operator, in all its committees.

use hearth_api::alerts::{Alert, AlertKind, Severity};
use hearth_api::beacons::BeaconState;
use hearth_api::checks::{Grade, KeepAwake, Measured};
use hearth_api::cluster::{ValidatorDetail, ValidatorStage};
use hearth_api::exit::ExitStage;
use hearth_api::feature::Feature;
use hearth_api::health::HealthState;
use hearth_api::setup::{SetupStepKind, SetupStepState, SetupView};
use hearth_api::ssv_operator::OwnPart;
use hearth_api::stake::{RequestStage, StakeKind, StakeNotice, StakeNoticeKind};
use hearth_api::tasks::TaskRank::{Critical, Note, Question, Wait, Warning};
use hearth_api::tasks::{OwnerTask, TaskRank, TaskSubject as Subject};
use hearth_api::text::plain;
use hearth_api::view::{
    ClusterStage, ClusterView, NodeState, NodeView, OperatorState, OperatorStatus, TEXT_BYTES,
};
use hearth_text::{capitalized, listed, text};
use hearth_types::MINUTE_MS;

use super::activation::{Activation, activation, has_bls_ended};
use super::shared_stake::MemberTurn;
use super::steps::{current_step, is_on_the_way};
use super::{DoubtfulSettings, GuideInputs, format_duration};
use crate::affected::undisturbed_pause;
use crate::izar_plans::{Group, IzarPlans, Outlook};

/// Returns all tasks, sorted by rank. Tasks of equal rank stay in the order in which they are added
/// here.
pub(super) fn tasks(view: &NodeView, setup: &SetupView, inputs: &GuideInputs) -> Vec<OwnerTask> {
    // An outage of this SSV operator explains the state of all its committees, so they get no tasks
    // of their own about signing.
    let has_outage = matches!(view.own_part(), OwnPart::Fails { .. });
    let reported_clusters = || {
        view.without_customers()
            .filter(|cluster| !(has_outage && cluster.has(Feature::OperatorKey)))
    };

    let mut tasks =
        Vec::from_iter(reported_clusters().filter_map(|cluster| signing_task(view, cluster)));
    tasks.extend(ssv_operator_task(view));
    tasks.extend(lobby_task(view, setup, inputs));
    tasks.extend(committee_task(view, inputs));
    tasks.extend(beacon_node_task(view));
    tasks.extend(settings_tasks(view, &inputs.owner.settings));

    // Any operator can keep requests open indefinitely. So only the first request goes ahead of the
    // other warnings, and the rest are added further down.
    let mut request_tasks =
        view.clusters.iter().flat_map(|cluster| peer_request_tasks(view, cluster, inputs));
    let absences =
        Vec::from_iter(reported_clusters().flat_map(|cluster| absence_tasks(view, cluster)));
    if let Some(mut request) = request_tasks.next() {
        // A cluster change may be the fix for an absent operator, so the request for it is just as
        // urgent.
        let is_urgent =
            absences.iter().any(|task| task.cluster == request.cluster && task.rank == Critical);
        if is_urgent && matches!(request.subject, Subject::Change { .. }) {
            request.rank = Critical;
        }
        tasks.push(request);
    }
    tasks.extend(absences);
    tasks.extend(reported_clusters().filter_map(selection_proof_task));
    tasks.extend(
        view.alerts
            .iter()
            .filter(|alert| alert.is_open() && !is_covered_by_task(view, alert))
            .map(alert_task),
    );

    for cluster in view.own_clusters() {
        tasks.extend(key_share_tasks(cluster, inputs));
        tasks.extend(shared_stake_task(cluster));
        tasks.extend(deposit_task(view, cluster, setup, inputs));
    }
    tasks.extend(operator_backup_task(view, inputs));
    tasks.extend(request_tasks);
    tasks.extend(view.node.stake.notices.iter().map(stake_task));
    tasks.extend(consolidation_task(view, inputs));
    tasks.extend(izar_tasks(view, inputs));
    if !view.node.practice {
        tasks.extend(question_tasks(view, inputs));
    }
    tasks.extend(unfinished_step_tasks(view, setup, inputs));

    // After an unsupported fork, a stopped cluster is only the symptom. The alerts have the remedy.
    let has_forked = has_bls_ended(view);
    tasks.sort_by_key(|task| (task.rank, has_forked && task.subject == Subject::Stopped));
    tasks
}

const fn node_task(rank: TaskRank, subject: Subject, text: String) -> OwnerTask {
    OwnerTask { rank, cluster: None, text, subject }
}

const fn cluster_task(
    cluster: &ClusterView,
    rank: TaskRank,
    subject: Subject,
    text: String,
) -> OwnerTask {
    OwnerTask { rank, cluster: Some(cluster.id), text, subject }
}

fn stake_task(StakeNotice { kind, validator, text }: &StakeNotice) -> OwnerTask {
    let rank = if *kind == StakeNoticeKind::AutomaticExit { Note } else { Warning };
    node_task(
        rank,
        Subject::Stake { validator: validator.to_string(), notice: *kind },
        text.clone(),
    )
}

fn alert_task(alert: &Alert) -> OwnerTask {
    OwnerTask {
        rank: if alert.severity == Severity::Critical { Critical } else { Warning },
        cluster: alert.cluster,
        text: format!("{}.", alert.title),
        subject: match alert.kind {
            AlertKind::IzarNoSigner { can_split: true, .. }
            | AlertKind::SplitEnding { .. }
            | AlertKind::SplitOffered { .. } => Subject::Split,
            _ => Subject::Alert { code: alert.kind.code() },
        },
    }
}

/// Whether an alert needs no task, because another task already says the same thing and names the
/// operators.
fn is_covered_by_task(view: &NodeView, alert: &Alert) -> bool {
    let Some(cluster) = view.clusters.iter().find(|cluster| alert.cluster == Some(cluster.id))
    else {
        return matches!(view.own_part(), OwnPart::Fails { .. })
            && matches!(alert.kind, AlertKind::NotSigning { .. } | AlertKind::SsvRegistry { .. });
    };
    match alert.kind {
        AlertKind::NotSigning { .. } => is_stopped(cluster),
        AlertKind::ChangeRequested { .. } => true,
        _ => absent_peers(cluster).any(|seat| is_absence_of(alert, seat)),
    }
}

/// Whether `alert` says that `operator` is offline or not signing.
const fn is_absence_of(alert: &Alert, operator: &OperatorStatus) -> bool {
    match alert.kind {
        AlertKind::OperatorOffline { seat, .. } | AlertKind::OperatorNotSigning { seat, .. } => {
            seat == operator.number
        }
        _ => false,
    }
}

/// Whether the whole cluster has stopped signing, or this node has.
fn is_stopped(cluster: &ClusterView) -> bool {
    let state = cluster.health.state;
    state == HealthState::NotSigning
        || (cluster.refuses.is_some() && state == HealthState::NeedsYou)
}

/// Whether Izar or an unknown fork has ended the cluster's duties. No operator is to blame then.
fn is_stopped_by_fork(view: &NodeView, cluster: &ClusterView) -> bool {
    cluster.refuses.is_some() && has_bls_ended(view) && !cluster.signs_with_splits()
}

fn absent_peers(cluster: &ClusterView) -> impl Iterator<Item = &OperatorStatus> {
    cluster.seats.iter().filter(|seat| !seat.me && seat.is_absent())
}

fn alerts_of<'a>(view: &'a NodeView, cluster: &'a ClusterView) -> impl Iterator<Item = &'a Alert> {
    view.alerts.iter().filter(|alert| alert.cluster == Some(cluster.id))
}

/// The task for a cluster that isn't signing, or for which this node isn't.
fn signing_task(view: &NodeView, cluster: &ClusterView) -> Option<OwnerTask> {
    if let Some(pause) = undisturbed_pause(&view.node.state, cluster, &view.alerts) {
        return Some(cluster_task(cluster, Wait, Subject::Pause, pause));
    }
    if !is_stopped(cluster) {
        return None;
    }
    let text = if cluster.stage != ClusterStage::Active {
        cluster.health.sentence.clone()
    } else if cluster.another_signs {
        text!("task.anotherSigns")
    } else if is_stopped_by_fork(view, cluster) {
        text!("task.stoppedByFork")
    } else if cluster.refuses.is_some() {
        describe_own_pause(cluster)
    } else {
        describe_stop(view, cluster)
    };
    Some(cluster_task(cluster, Critical, Subject::Stopped, text))
}

/// Says that this node isn't signing, and whether the other operators can carry on without it.
fn describe_own_pause(cluster: &ClusterView) -> String {
    let n = cluster.seats.iter().filter(|seat| !seat.me && seat.signs()).count();
    let needed = usize::from(cluster.needed);
    if cluster.health.state != HealthState::NotSigning {
        text!("task.pausedRunning", n)
    } else if n >= needed {
        // Enough operators are online, but the cause (a slashing, for example) may stop them as
        // well.
        text!("task.pausedOnline", n, needed)
    } else {
        text!("task.pausedStopped", n, needed)
    }
}

/// Says since when the cluster hasn't been signing, and which operators it's waiting for.
fn describe_stop(view: &NodeView, cluster: &ClusterView) -> String {
    let alert =
        alerts_of(view, cluster).find(|alert| matches!(alert.kind, AlertKind::NotSigning { .. }));
    let since = match alert.map(|alert| view.at_ms.saturating_sub(alert.since_ms)) {
        Some(ms) if ms >= MINUTE_MS => text!("task.stoppedSince", long = format_duration(ms)),
        _ => text!("task.stopped"),
    };
    let names = Vec::from_iter(absent_peers(cluster).map(OperatorStatus::called));
    if names.is_empty() {
        since
    } else {
        format!("{since} {}", text!("task.waiting", names = listed(&names)))
    }
}

/// The task for an SSV operator that isn't signing in any of its committees.
fn ssv_operator_task(view: &NodeView) -> Option<OwnerTask> {
    let has_only_customers = view.left_out.is_empty() && view.without_customers().next().is_none();
    let (rank, text) = match view.own_part() {
        OwnPart::Unregistered => return None,
        OwnPart::Fails { .. } => (Critical, text!("task.operatorStopped")),
        _ if view.health.state == HealthState::NotSigning && has_only_customers => {
            (Critical, view.health.sentence.clone())
        }
        OwnPart::Works => return None,
        OwnPart::Waits { .. } => (Wait, text!("task.operatorWaits")),
    };
    Some(node_task(rank, Subject::OwnPart, text))
}

/// Appends the text of the setup step that is waiting for other operators, if there is one.
fn with_awaited(text: String, setup: &SetupView) -> String {
    match setup.steps.iter().find(|step| step.state == SetupStepState::Waiting) {
        Some(step) => format!("{text} {}", step.text),
        None => text,
    }
}

/// The task for a cluster that is still being formed.
fn lobby_task(view: &NodeView, setup: &SetupView, inputs: &GuideInputs) -> Option<OwnerTask> {
    let name = plain(&inputs.lobby()?.plan.name, TEXT_BYTES);
    let text = if name.is_empty() { text!("task.lobbyUnnamed") } else { text!("task.lobby", name) };
    let text = if setup.cluster.is_none() { with_awaited(text, setup) } else { text };
    Some(node_task(if view.clusters.is_empty() { Note } else { Warning }, Subject::Lobby, text))
}

/// The task for a planned SSV committee that hasn't had its first duty yet.
fn committee_task(view: &NodeView, inputs: &GuideInputs) -> Option<OwnerTask> {
    let step = current_step(&inputs.committee()?.steps)?;
    let is_awaited = step.state == SetupStepState::Open && view.own_clusters().next().is_some();
    let rank = if is_awaited { Warning } else { Note };
    Some(node_task(rank, Subject::Committee, text!("task.committee", step = step.text)))
}

/// The task for a node that has no usable beacon node.
fn beacon_node_task(view: &NodeView) -> Option<OwnerTask> {
    let has = |state| view.beacons.iter().any(|beacon| beacon.state == state);
    if let NodeState::Starting { waiting_for } = &view.node.state
        && has(BeaconState::OtherNetwork)
    {
        return Some(node_task(
            Critical,
            Subject::BeaconNode,
            format!("{}.", capitalized(waiting_for)),
        ));
    }
    let lacks_beacon = !view.clusters.is_empty() && view.beacons.is_empty();
    match &view.node.clients {
        Some(clients) if lacks_beacon || (is_on_the_way(clients) && !has(BeaconState::Ready)) => {
            // Any cluster makes this a warning. Without the chain, the node can't tell a new
            // cluster from a restored one that is missing duties.
            let rank = if view.clusters.is_empty() { Note } else { Warning };
            Some(node_task(rank, Subject::Clients, clients.sentence.clone()))
        }
        _ => lacks_beacon
            .then(|| node_task(Warning, Subject::BeaconNode, text!("task.noBeaconNode"))),
    }
}

/// Tasks for settings that look like they were meant for another computer or network.
fn settings_tasks(view: &NodeView, settings: &DoubtfulSettings) -> Vec<OwnerTask> {
    let task = |rank, text| node_task(rank, Subject::Setting, text);
    let mut tasks =
        Vec::from_iter(settings.foreign_addresses.iter().map(|text| task(Warning, text.clone())));
    for check in &view.checks {
        if let (Measured::ExecutionClient { .. }, Some(remedy)) = (&check.measured, &check.remedy) {
            let rank = if check.grade == Grade::Red { Warning } else { Question };
            tasks.push(task(rank, format!("{} {remedy}", check.found)));
        }
    }
    if let Some(address) = settings.public_ip
        && view
            .node
            .ssv_operator
            .as_ref()
            .is_some_and(|it| it.validators > 0 && it.inbound_peers == 0)
    {
        tasks.push(task(Question, text!("task.publicIp", address)));
    }
    tasks
}

/// A task for each other operator whose signatures are missing.
fn absence_tasks(view: &NodeView, cluster: &ClusterView) -> Vec<OwnerTask> {
    // The task about the stopped cluster already names the absent operators.
    if is_stopped(cluster) && cluster.refuses.is_none() {
        return Vec::new();
    }
    if is_stopped_by_fork(view, cluster) {
        return Vec::new();
    }
    let task = |seat: &OperatorStatus| {
        let alerts =
            alerts_of(view, cluster).filter(|alert| alert.is_open() && is_absence_of(alert, seat));
        let rank = match alerts.map(|alert| alert.severity).max() {
            None if cluster.stage == ClusterStage::Exited => return None,
            _ if seat.waits() && cluster.stage != ClusterStage::Active => Note,
            Some(Severity::Critical) if !seat.waits() => Critical,
            _ => Warning,
        };
        let name = seat.called_first();
        let text = match (&seat.self_report, seat.last_seen_ms) {
            (Some(report), _) if seat.waits() => text!("task.reported", name, report = report.text),
            _ if seat.state != OperatorState::Offline => text!("task.silent", name),
            (_, Some(ms)) => {
                text!(
                    "task.offlineFor",
                    name,
                    long = format_duration(view.at_ms.saturating_sub(ms))
                )
            }
            (_, None) => text!("task.offline", name),
        };
        Some(cluster_task(cluster, rank, Subject::Absent { seat: seat.number }, text))
    };
    absent_peers(cluster).filter_map(task).collect()
}

/// The task for validator clients that send no selection proofs. This node's own client is always
/// reported, and those of other operators only once too few working ones are left.
fn selection_proof_task(cluster: &ClusterView) -> Option<OwnerTask> {
    let lacking =
        Vec::from_iter(cluster.seats.iter().filter(|seat| seat.lacks_selections && seat.signs()));
    if lacking.is_empty() || cluster.stage != ClusterStage::Active {
        return None;
    }
    let left =
        cluster.seats.iter().filter(|seat| !seat.lacks_selections && !seat.is_absent()).count();
    let text = if lacking.iter().any(|seat| seat.me) {
        text!("task.ownSelections")
    } else if left < usize::from(cluster.needed) {
        let names = Vec::from_iter(lacking.iter().map(|seat| seat.called()));
        text!("task.selections", n = names.len(), names = listed(&names))
    } else {
        return None;
    };
    Some(cluster_task(cluster, Warning, Subject::Selections, text))
}

/// Tasks for the decisions that other operators are waiting for: a cluster change, an exit, or a
/// new fee recipient.
fn peer_request_tasks(
    view: &NodeView,
    cluster: &ClusterView,
    inputs: &GuideInputs,
) -> Vec<OwnerTask> {
    let mut tasks = Vec::new();
    let mut add = |subject, text| tasks.push(cluster_task(cluster, Warning, subject, text));

    for operator in cluster.seats.iter().filter(|seat| seat.asks_change && inputs.lobby().is_none())
    {
        let is_snoozed = alerts_of(view, cluster).any(|alert| {
            alert.rests.is_some()
                && matches!(alert.kind, AlertKind::ChangeRequested { seat, .. } if seat == operator.number)
        });
        if !is_snoozed {
            add(
                Subject::Change { seat: operator.number },
                text!("task.change", name = operator.called_first()),
            );
        }
    }

    let keys = cluster.splits.as_ref().and_then(|splits| splits.keys.as_ref());
    let has_started = |seat: &&OperatorStatus| {
        !seat.me && keys.is_some_and(|keys| keys.started_by.contains(&seat.number))
    };
    if let Some(operator) = cluster.seats.iter().find(has_started) {
        add(Subject::Split, text!("task.split.compareKeys", name = operator.called_first()));
    }

    let exits = inputs
        .validators_of(cluster)
        .iter()
        .filter(|validator| awaits_exit(validator, cluster))
        .count();
    if exits > 0 {
        add(Subject::Exit, text!("task.exit", n = exits));
    }

    if let Some(proposal) =
        cluster.fee_wish.as_ref().filter(|it| !includes_me(&it.operators, cluster))
    {
        let proposers =
            cluster.seats.iter().filter(|seat| proposal.operators.contains(&seat.number));
        let names = Vec::from_iter(proposers.map(OperatorStatus::called_first));
        if !names.is_empty() {
            add(
                Subject::FeeRecipient,
                text!("task.feeRecipient", n = names.len(), names = listed(&names)),
            );
        }
    }
    tasks
}

fn includes_me(operators: &[u8], cluster: &ClusterView) -> bool {
    cluster.seats.iter().any(|seat| seat.me && operators.contains(&seat.number))
}

/// Whether others have signed the exit and this operator has not.
fn awaits_exit(validator: &ValidatorDetail, cluster: &ClusterView) -> bool {
    let Some(exit) = &validator.exit else { return false };
    let can_exit = validator.stage == ValidatorStage::Active && validator.exit_ms.is_none();
    can_exit && exit.stage == ExitStage::Agreeing && !includes_me(&exit.operators, cluster)
}

/// Tasks for key shares that could be lost (no tested backup) or misused (old shares still exist).
fn key_share_tasks(cluster: &ClusterView, inputs: &GuideInputs) -> Vec<OwnerTask> {
    let mut tasks = Vec::new();
    let Some(keys) = inputs.owner.keys.get(&cluster.id) else { return tasks };
    if keys.shares.is_empty() || cluster.stage == ClusterStage::Exited {
        return tasks;
    }
    let mut add = |subject, text| tasks.push(cluster_task(cluster, Warning, subject, text));
    if keys.switch.as_ref().is_some_and(|switch| switch.client_has_old) {
        add(Subject::OldShares, text!("task.clientHasOld"));
    }
    match (keys.backed_up_ms, keys.tested_ms) {
        (None, None) => add(Subject::Backup, text!("task.backUp")),
        _ if keys.lacks_split => add(Subject::Backup, text!("task.split.backUp")),
        (Some(_), None) => add(Subject::BackupTest, text!("task.testBackup")),
        (_, Some(_)) => {}
    }
    if !keys.lacks_split && !keys.old_split_backups.is_empty() {
        add(
            Subject::OldShares,
            text!("task.split.oldBackups", paths = listed(&keys.old_split_backups)),
        );
    }
    if keys.earlier.iter().any(|generation| generation.shares_to_destroy() > 0) {
        add(Subject::OldShares, text!("task.oldShares"));
    }
    tasks
}

/// The task for a pooled stake that needs an action from this member, at any stage of the
/// validator's life.
fn shared_stake_task(cluster: &ClusterView) -> Option<OwnerTask> {
    let shared = cluster.shared.as_deref()?;
    let turn = MemberTurn::from_shared_stake(shared)?;
    Some(cluster_task(cluster, turn.rank(), Subject::SharedStake, shared.summary()))
}

/// The task for a cluster whose validators aren't active yet.
fn deposit_task(
    view: &NodeView,
    cluster: &ClusterView,
    setup: &SetupView,
    inputs: &GuideInputs,
) -> Option<OwnerTask> {
    if cluster.stage != ClusterStage::Queued {
        return None;
    }
    Some(match activation(view, cluster, inputs) {
        // `shared_stake_task` already covers this case.
        (Activation::Shared(shared), _) if MemberTurn::from_shared_stake(shared).is_some() => {
            return None;
        }
        (Activation::Shared(_), text) => cluster_task(cluster, Note, Subject::SharedStake, text),
        (Activation::Elsewhere, text) => cluster_task(cluster, Critical, Subject::Activation, text),
        (Activation::NotFound, text) => cluster_task(cluster, Warning, Subject::Activation, text),
        (Activation::Due, text) => {
            let text =
                if setup.cluster == Some(cluster.id) { with_awaited(text, setup) } else { text };
            cluster_task(cluster, Note, Subject::Deposit, text)
        }
        (_, text) => cluster_task(cluster, Note, Subject::Activation, text),
    })
}

/// The task to back up the SSV operator key, or to test that backup.
fn operator_backup_task(view: &NodeView, inputs: &GuideInputs) -> Option<OwnerTask> {
    // Until the operator is registered, a lost key can simply be replaced with a new one.
    if *view.own_part() == OwnPart::Unregistered {
        return None;
    }
    let key = inputs.owner.operator_key.as_ref()?;
    match (key.backed_up_ms, key.tested_ms) {
        (None, None) => Some(node_task(Warning, Subject::Backup, text!("task.backUpOperator"))),
        (Some(_), None) => {
            Some(node_task(Warning, Subject::BackupTest, text!("task.testOperatorBackup")))
        }
        (_, Some(_)) => None,
    }
}

/// The rank of a reminder. While the node isn't healthy, it's a `Question`, which is never shown as
/// the first task.
fn reminder_rank(view: &NodeView) -> TaskRank {
    if view.clusters.is_empty() || view.health.state == HealthState::Healthy {
        Note
    } else {
        Question
    }
}

/// Reminds the user of a planned consolidation that hasn't been sent yet.
fn consolidation_task(view: &NodeView, inputs: &GuideInputs) -> Option<OwnerTask> {
    let (index, pubkey) = inputs.owner.consolidation?;
    let is_sent = view.node.stake.requests.iter().any(|request| {
        let is_on_its_way = (RequestStage::Sent..=RequestStage::Done).contains(&request.stage);
        request.kind == StakeKind::Move && request.validator == pubkey && is_on_its_way
    });
    let validator = index.get().to_string();
    let text = text!("task.consolidation", validator);
    (!is_sent).then(|| node_task(reminder_rank(view), Subject::Consolidation { validator }, text))
}

/// Reminds the user to decide about Izar, or to register a key. Once Izar has a date, an alert does.
fn izar_tasks(view: &NodeView, inputs: &GuideInputs) -> Vec<OwnerTask> {
    let plans = IzarPlans::new(view, &inputs.validators, &inputs.owner.izar);
    if !plans.is_expected || plans.izar_ms.is_some() {
        return Vec::new();
    }

    let task = |group: &Group| {
        let count = |outlook| group.validators.iter().filter(|it| it.outlook == outlook).count();
        let text = match (count(Outlook::Undecided), count(Outlook::ToRegister)) {
            (0, 0) => return None,
            (0, n) => text!("task.izar.register", n),
            (n, _) => text!("task.izar.decide", n),
        };
        let rank = reminder_rank(view);
        Some(OwnerTask { rank, cluster: group.cluster, text, subject: Subject::Izar })
    };
    plans.groups.iter().filter_map(task).collect()
}

fn question_tasks(view: &NodeView, inputs: &GuideInputs) -> Vec<OwnerTask> {
    let mut tasks = Vec::new();
    if inputs.owner.asks_awake && view.node.awake == KeepAwake::Held {
        tasks.push(node_task(Question, Subject::Awake, text!("task.awake")));
    }
    if view
        .clusters
        .iter()
        .any(|cluster| cluster.asks_disclosure && cluster.has(Feature::Disclosure))
    {
        tasks.push(node_task(Question, Subject::Disclosure, text!("task.disclosure")));
    }
    tasks
}

/// Tasks for the setup steps about this computer that are still open or were skipped. A new node
/// only gets them once it's part of a cluster, or about to be.
fn unfinished_step_tasks(
    view: &NodeView,
    setup: &SetupView,
    inputs: &GuideInputs,
) -> Vec<OwnerTask> {
    let has_seat =
        !view.clusters.is_empty() || inputs.lobby().is_some() || inputs.committee().is_some();
    // The step about clients needs no task if something else covers it. On a node with duties,
    // alerts do that.
    let clients_have_task =
        !setup.guided || beacon_node_task(view).is_some() || inputs.committee().is_some();
    let steps = setup.steps.iter().filter(|step| step.kind.is_about_computer());
    let tasks = steps.filter_map(|step| {
        let rank = match step.state {
            _ if step.kind == SetupStepKind::Clients && clients_have_task => return None,
            _ if setup.guided && !has_seat => return None,
            SetupStepState::Skipped => Question,
            SetupStepState::Open if !setup.guided => Question,
            SetupStepState::Open => reminder_rank(view),
            _ => return None,
        };
        Some(node_task(rank, Subject::Step { step: step.kind }, step.text.clone()))
    });
    tasks.collect()
}
