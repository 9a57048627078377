//! `hearth status`: shows the node's health, clusters, beacon nodes and alerts, and what to do
//! next.
//!
//! A *seat* is one operator's place in a cluster. If the node is an SSV operator, the committees
//! that it only serves for customers are summarized by `own_part.rs`, and aren't shown in full.

pub(crate) mod builders;
mod earnings;
pub(crate) mod own_part;
pub(crate) mod to_do;

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use hearth_api::absence::AbsencesView;
use hearth_api::alerts::{Alert, Suppression};
use hearth_api::beacons::{BeaconState, BeaconView, ClientApi};
use hearth_api::client::{Client, Subscription};
use hearth_api::clients::ClientsStage;
use hearth_api::commands::StatusRequest;
use hearth_api::deposit::DepositStep;
use hearth_api::duty::Mark;
use hearth_api::earnings::REAL_MONEY_WARNING;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::health::HealthState;
use hearth_api::view::{
    ClusterView, ConnectionPath, FailedCluster, NodeView, OperatorState, OperatorStatus,
};
use hearth_status::{NodeVerdict, node_verdict};
use hearth_text::text;
use hearth_types::ClockAccuracy;

use crate::node::{NodeArguments, run_node_command};
use crate::output::print_json;
use crate::output::{self, Tone};
use crate::words::{deposit_queue, duty, moment, now_ms, severity, span};

/// How long a subscription waits for a message before it gives up on the node. A running node sends
/// one at least every five seconds.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(15);
/// The exit code if the node responds but isn't signing.
pub(crate) const NOT_SIGNING: u8 = 3;

/// Options of `hearth status`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    /// Keep running, and print a line for every change. With --json, each line is the full status.
    #[arg(long, short = 'f')]
    follow: bool,
    /// Also show what the other operators' nodes report about themselves.
    #[arg(long, conflicts_with = "follow")]
    operators: bool,
    /// Also show the details of everything that's working, such as connections and earnings.
    #[arg(long, short = 'v', conflicts_with = "follow")]
    verbose: bool,
}

/// How much the status shows. Problems and open tasks are in both forms.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Detail {
    Short,
    Verbose,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        if arguments.follow {
            return Ok(follow(node, arguments.node.json).await?);
        }

        let view = node.status(StatusRequest {}).await?;
        if arguments.node.json {
            print_json(&view);
        } else {
            let detail = if arguments.verbose { Detail::Verbose } else { Detail::Short };
            output::line(text(&view, detail, now_ms()));

            let service = to_do::service(&view, &arguments.node).await;
            to_do::lines(&view, service, |command| arguments.node.command(command))
                .into_iter()
                .for_each(output::line);

            if arguments.operators {
                output::line(conditions(&view, now_ms()));
                builders::print_lists(&mut node, &view).await?;
            }
            if detail == Detail::Short && !view.clusters.is_empty() {
                output::line("\nFor more details: hearth status --verbose");
            }
        }
        crate::data_folder::mention_misplaced_node(&arguments.node.folder()).await;

        Ok(match node_verdict(&view) {
            NodeVerdict::Ready => ExitCode::SUCCESS,
            NodeVerdict::Waiting | NodeVerdict::Failing => ExitCode::from(NOT_SIGNING),
        })
    })
}

/// Waits for the node's next status update.
pub(crate) async fn next_view(subscription: &mut Subscription) -> Result<&NodeView, UiError> {
    let silent = || UiError::new(ErrorCode::TimedOut, None);
    let _event = tokio::time::timeout(SILENCE_TIMEOUT, subscription.next())
        .await
        .map_err(|_| silent())??;
    subscription.view().ok_or_else(silent)
}

/// Implements `--follow`: prints a line whenever the headline changes, or with `--json` for every
/// update, until the output is closed.
async fn follow(node: Client, json: bool) -> Result<ExitCode, UiError> {
    let mut subscription = node.follow()?;
    let mut printed = String::new();
    let mut is_open = true;
    while is_open {
        let view = next_view(&mut subscription).await?;
        if json {
            if let Ok(line) = serde_json::to_string(view) {
                is_open = output::next_line(line);
            }
            continue;
        }

        let sentence = hearth_api::health::headline(&view.health, view.clusters.is_empty());
        if sentence != printed {
            is_open = output::next_line(format!("{}  {sentence}", moment(view.at_ms, now_ms())));
            printed = sentence;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Formats the status, apart from the tasks at its end.
fn text(view: &NodeView, detail: Detail, now_ms: u64) -> String {
    let is_verbose = detail == Detail::Verbose;
    let mut lines = vec![headline(view)];
    if view.node.practice {
        lines.insert(
            0,
            "Practice run: this node is on a simulated chain, with no real stake.".to_owned(),
        );
    }

    let running = format!(
        "Hearth {}, running for {}",
        view.node.version,
        span(now_ms.saturating_sub(view.node.started_ms))
    );
    let chain = view.network.as_ref().map(|network| {
        let test = if network.test { " (testnet)" } else { "" };
        let slot = view.slot.map_or("before genesis".to_owned(), |slot| {
            let epoch = slot.get().checked_div(network.slots_per_epoch).unwrap_or_default();
            format!("slot {slot}, epoch {epoch}")
        });
        format!(" · {}{test} · {slot}", network.name)
    });
    lines.push(running + &chain.unwrap_or_default());
    if is_verbose {
        lines.extend(view.restart_advice(now_ms).map(str::to_owned));
    }
    if let Some(warning) = REAL_MONEY_WARNING
        && view.network.as_ref().is_some_and(|it| !it.test)
    {
        lines.push(format!("Warning: real funds are at stake on this network. {warning}"));
    }

    if let Some(clients) = &view.node.clients
        && (is_verbose || clients.stage != ClientsStage::Ready)
    {
        lines.push(crate::commands::clients::progress(clients));
    }
    lines.extend(own_part::summary(view, detail));
    lines
        .extend(view.node.paid_fees.iter().map(|fees| format!("{}: {}", fees.name, fees.sentence)));

    let has_several = view.without_customers().count() > 1;
    for cluster in view.without_customers() {
        lines.push(String::new());
        lines.extend(cluster_lines(view, cluster, has_several, detail, now_ms));
        lines.extend(earnings::lines(cluster, view.network.as_ref(), detail, now_ms));
    }

    lines.extend(view.left_out.iter().map(|failed| format!("\n{}", left_out_line(failed))));

    let is_working =
        |beacon: &BeaconView| beacon.state == BeaconState::Ready && beacon.blocks_error.is_none();
    if !view.beacons.is_empty() && (is_verbose || !view.beacons.iter().all(is_working)) {
        lines.push("\nBeacon nodes".into());
        lines.extend(view.beacons.iter().map(beacon_line));
        if view.beacons.iter().any(may_have_wrong_address) {
            lines.push(format!("  To correct an address: {}", to_do::SET_BEACON_NODE));
        }
    }
    lines.extend(alert_section(view, now_ms));
    lines.join("\n")
}

/// Whether a typo in a beacon node's address would explain its state.
const fn may_have_wrong_address(beacon: &BeaconView) -> bool {
    matches!(
        beacon.state,
        BeaconState::Silent | BeaconState::UnexpectedResponse | BeaconState::OtherNetwork
    )
}

/// Says why a cluster didn't load.
pub(crate) fn left_out_line(FailedCluster { folder, reason, .. }: &FailedCluster) -> String {
    format!("The cluster in {folder} isn't running: {reason}.")
}

/// The active alerts under a heading. Empty if there are none.
pub(crate) fn alert_section(view: &NodeView, now_ms: u64) -> Vec<String> {
    if view.alerts.is_empty() {
        return Vec::new();
    }
    let alerts = view.alerts.iter().map(|alert| alert_lines(view, alert, now_ms));
    std::iter::once("\nAlerts".to_owned()).chain(alerts).collect()
}

/// The one-sentence summary of the node's health, colored by the verdict.
pub(crate) fn headline(view: &NodeView) -> String {
    let headline = hearth_api::health::headline(&view.health, view.clusters.is_empty());
    match (node_verdict(view), view.health.state) {
        (NodeVerdict::Failing, _) => Tone::Bad.paint(&headline),
        _ if view.clusters.is_empty() => headline,
        (_, HealthState::Healthy) => Tone::Good.paint(&headline),
        _ => Tone::Warning.paint(&headline),
    }
}

/// Implements `--operators`: what the other operators' nodes report about themselves.
fn conditions(view: &NodeView, now_ms: u64) -> String {
    let mut lines = Vec::new();
    for cluster in view.without_customers() {
        lines.push(format!("\nNode health in {:?}", cluster.name));
        for seat in cluster.seats.iter().filter(|seat| !seat.me) {
            let Some(condition) = &seat.condition else {
                lines.push(format!("  {}: not reported", seat.called_first()));
                continue;
            };
            lines.push(format!("  {}, {}", seat.called_first(), moment(condition.at_ms, now_ms)));
            lines.extend(
                condition.facts.iter().map(|fact| format!("    {}: {}", fact.title, fact.text)),
            );
        }
    }
    lines.join("\n")
}

/// Describes one cluster. If the node `has_several`, each one gets a headline of its own.
fn cluster_lines(
    view: &NodeView,
    cluster: &ClusterView,
    has_several: bool,
    detail: Detail,
    now_ms: u64,
) -> Vec<String> {
    let validators =
        output::counted(usize::try_from(cluster.validators).unwrap_or(usize::MAX), "validator");
    let operators = cluster.seats.len();
    let name = &cluster.name;
    let mut lines = vec![format!(
        "Cluster {name:?}: {validators}, threshold {} of {operators}",
        cluster.needed
    )];
    if has_several {
        lines.push(format!("  {}", hearth_api::health::headline(&cluster.health, false)));
    }

    lines.extend(operator_lines(cluster, detail, now_ms));
    lines.extend(absence_lines(view, cluster, now_ms));
    lines.extend(builders::count_lines(cluster));
    if cluster.ignores_builder_urls {
        lines.push(format!("  {}", hearth_text::text!("feature.ignoresBuilderUrls")));
    }

    match &cluster.shared {
        Some(shared) => lines.push(crate::commands::safe::status_line(shared)),
        None => lines.extend(deposit_line(view, &cluster.deposit.step)),
    }
    if let Some(until_ms) = cluster.needed_until_ms
        && until_ms > now_ms
        && !hearth_status::has_bls_ended(view)
    {
        let until = moment(until_ms, now_ms);
        lines.push(format!(
            "  All validators are exiting or have exited. A sync committee may need this node \
             until {until}"
        ));
    }
    if let Some(queue) = &cluster.deposit.queue {
        lines.push(format!("  {}", deposit_queue(queue, now_ms)));
    }

    lines.push(match &cluster.next_duty {
        Some(next) => {
            let left = span(next.due_ms.saturating_sub(now_ms));
            let note = earnings::wait_note(next.due_ms, cluster.resumes_ms);
            format!("  Next duty: {} in slot {}, in {left}{note}", duty(next.kind), next.slot)
        }
        None if cluster.signs_with_splits() => {
            "  Next duty: none known. After Izar, most epochs have none".into()
        }
        None => "  Next duty: not known yet".into(),
    });

    lines.extend(recent_duties_line(cluster));
    if cluster.strip.iter().any(|duty| duty.mark == Mark::Missed) {
        lines.push("  To see why duties were missed: hearth validator duties --misses".to_owned());
    }
    lines
}

/// The cluster's operators. In the short form, those without a problem share one line.
fn operator_lines(cluster: &ClusterView, detail: Detail, now_ms: u64) -> Vec<String> {
    let row = |seat: &OperatorStatus| operator_line(seat, now_ms);
    if detail == Detail::Verbose {
        let summary = cluster.health.operators.iter().map(|text| format!("  Operators: {text}"));
        return summary.chain(cluster.seats.iter().map(row)).collect();
    }

    let (fine, others): (Vec<_>, Vec<_>) = cluster.seats.iter().partition(|seat| {
        seat.state == OperatorState::Here
            && seat.self_report.is_none()
            && inaccurate_clock_ms(seat).is_none()
    });
    let name = |seat: &OperatorStatus| {
        if seat.me { format!("{} (this node)", seat.called()) } else { seat.called() }
    };

    let mut lines = Vec::new();
    if !fine.is_empty() {
        lines.push(format!("  Online: {}", Vec::from_iter(fine.into_iter().map(name)).join(", ")));
    }
    lines.extend(others.into_iter().map(row));
    lines
}

/// The offset of an operator's clock, if it's large enough to mention.
fn inaccurate_clock_ms(seat: &OperatorStatus) -> Option<i64> {
    let accuracy = |offset: i64| ClockAccuracy::from_offset_ms(offset.unsigned_abs());
    seat.clock_offset_ms.filter(|offset| accuracy(*offset) != ClockAccuracy::Good)
}

/// One mark for each recent duty, and a legend of the marks that appear.
fn recent_duties_line(cluster: &ClusterView) -> Option<String> {
    let marks: String = cluster.strip.iter().map(|duty| mark(duty.mark)).collect();
    if marks.is_empty() {
        return None;
    }

    let legend = [
        (Mark::Done, "done"),
        (Mark::Late, "late"),
        (Mark::Missed, "missed"),
        (Mark::Waiting, "pending"),
    ];
    let used = legend.into_iter().filter(|(result, _)| marks.contains(mark(*result)));
    let legend = Vec::from_iter(used.map(|(result, name)| format!("{} {name}", mark(result))));
    Some(format!("  Recent duties, oldest first: {marks}   ({})", legend.join(", ")))
}

/// Planned downtime, live drills, and operators who ask to be notified when their node is offline.
fn absence_lines(view: &NodeView, cluster: &ClusterView, now_ms: u64) -> Vec<String> {
    let name = |number: u8| {
        let seat = cluster.seats.iter().find(|seat| seat.number == number);
        seat.map(OperatorStatus::called_first).unwrap_or_default()
    };
    let AbsencesView { current, request, drills, contacts, .. } = &cluster.absences;

    let mut lines = Vec::new();
    for absence in current.iter().filter(|absence| absence.covers(now_ms)) {
        let name = name(absence.operator);
        let until = moment(absence.until_ms, now_ms);
        lines.push(format!("  {name} may be offline until {until} ({})", absence.reason.name()));
    }
    if let Some(request) = request {
        lines.push(format!("  Your planned downtime: {}", request.sentence));
    }

    for drill in drills {
        lines.push(format!("  Drill: {}   (hearth cluster drill show)", drill.sentence));
    }

    for contact in contacts.iter().filter(|contact| contact.allowed.is_none()) {
        let name = name(contact.operator);
        let goes_to = output::plain(&contact.goes_to);
        lines.push(format!(
            "  {name} wants to be notified through {goes_to} when their node is offline. \
             To allow it:"
        ));

        // The other operator wrote the name and the address, so they stay off the command's line.
        let mut command = format!("    hearth alerts channels allow {}", contact.operator);
        if view.clusters.len() > 1 {
            command += &format!(" --cluster {:.10}", cluster.id.to_string());
        }
        lines.push(command);
    }
    lines
}

/// The state of the deposit, for as long as it needs attention.
fn deposit_line(view: &NodeView, step: &DepositStep) -> Option<String> {
    let state = match step {
        DepositStep::Unknown | DepositStep::Complete => return None,
        DepositStep::Vanished => "sent, but the beacon node can no longer find the validator",
        DepositStep::First { .. } if hearth_status::has_bls_ended(view) => {
            "unknown since the network upgrade"
        }
        DepositStep::First { .. } => "not made yet",
        DepositStep::Settling { .. } => "sent, but not finalized yet",
        DepositStep::Rest { .. } => "the rest of the stake hasn't been deposited yet",
        DepositStep::Elsewhere { .. } => {
            "DO NOT DEPOSIT, the chain shows a different withdrawal address"
        }
    };
    Some(format!("  Deposit: {state}   (hearth validator deposit)"))
}

const fn mark(mark: Mark) -> char {
    match mark {
        Mark::Waiting => '.',
        Mark::Done => 'o',
        Mark::Late => 'l',
        Mark::Missed => 'x',
    }
}

/// One operator's row: its number, state and name, followed by details of its connection.
fn operator_line(seat: &OperatorStatus, now_ms: u64) -> String {
    let cell = |word: &str| format!("{word:<7}");
    let state = match seat.state {
        OperatorState::Here => Tone::Good.paint(&cell(&text!("common.operator.here"))),
        OperatorState::Slow => Tone::Warning.paint(&cell(&text!("common.operator.slow"))),
        OperatorState::NotSigning if seat.waits() => {
            Tone::Warning.paint(&cell(&text!("common.operator.waits")))
        }
        OperatorState::NotSigning => Tone::Warning.paint(&cell("idle")),
        OperatorState::Offline => Tone::Bad.paint(&cell(&text!("common.operator.dark"))),
        OperatorState::Unknown => cell(&text!("common.operator.unknown")),
    };

    let mut facts = Vec::new();
    if seat.me {
        facts.push("this node".to_owned());
    }
    match (&seat.self_report, seat.state) {
        (Some(report), _) => facts.push(report.text.clone()),
        (None, OperatorState::NotSigning) => facts.push("not signing".into()),
        (None, OperatorState::Unknown) if seat.is_online() => {
            facts.push("connected, no recent signature".into())
        }
        (None, _) => {}
    }

    let rtt = seat.rtt_ms.map(|rtt| format!(", {rtt} ms")).unwrap_or_default();
    match seat.path {
        ConnectionPath::Direct => facts.push(text!("common.path.direct") + &rtt),
        ConnectionPath::Relay => facts.push(text!("common.path.relay") + &rtt),
        ConnectionPath::None => {}
    }
    if let (Some(client), Some(version)) = (&seat.client, &seat.version) {
        facts.push(format!("{client} {version}"));
    }
    if let Some(offset) = inaccurate_clock_ms(seat) {
        facts.push(format!("clock {offset:+} ms"));
    }
    if let (OperatorState::Offline, Some(seen)) = (seat.state, seat.last_seen_ms) {
        facts.push(format!("last seen {}", moment(seen, now_ms)));
    }

    format!("  {:>3}  {state}  {:<24}  {}", seat.shown_number(), seat.called(), facts.join(" · "))
        .trim_end()
        .to_owned()
}

pub(crate) fn beacon_state(state: BeaconState) -> String {
    match state {
        BeaconState::Unknown => "not checked yet".into(),
        BeaconState::Ready => "ready".into(),
        BeaconState::NoExecution => text!("common.beacon.no_execution"),
        BeaconState::Stalled => text!("common.beacon.stalled"),
        BeaconState::Refusing => text!("common.beacon.refusing"),
        BeaconState::Syncing => text!("common.beacon.syncing"),
        BeaconState::OtherNetwork => text!("common.beacon.other_network"),
        BeaconState::Outdated => "needs an update for the current network upgrade".into(),
        BeaconState::Silent => text!("common.beacon.silent"),
        BeaconState::UnexpectedResponse => text!("common.beacon.unexpected_response"),
    }
}

/// One beacon node's row, with its latest error below it.
pub(crate) fn beacon_line(beacon: &BeaconView) -> String {
    let state = match beacon.unexpected {
        Some(response) => response.describe(ClientApi::Beacon),
        None => beacon_state(beacon.state),
    };
    let latency = beacon.latency_ms.map(|ms| format!(", {ms} ms")).unwrap_or_default();
    let version =
        beacon.version.as_deref().map(|version| format!(" · {version}")).unwrap_or_default();

    let usable = beacon.state.usable() == Some(true);
    let error = if usable {
        beacon.blocks_error.as_deref().map(|error| format!("\n    can't read its blocks: {error}"))
    } else {
        beacon.last_error.as_deref().map(|error| format!("\n    {error}"))
    };
    format!("  {}  {state}{latency}{version}{}", beacon.url, error.unwrap_or_default())
}

/// Formats an alert for `hearth status` and `hearth alerts`. `view` provides the clusters for its
/// title.
pub(crate) fn alert_lines(view: &NodeView, alert: &Alert, now_ms: u64) -> String {
    let kind = severity(alert.severity);
    let since = moment(alert.since_ms, now_ms);
    let when = match (alert.resolved_ms, alert.recovering_since_ms) {
        (Some(over), _) => {
            format!("{since}, resolved after {}", span(over.saturating_sub(alert.since_ms)))
        }
        (None, Some(_)) => format!("since {since}, recovering"),
        (None, None) => format!("since {since}"),
    };

    let suppression = match alert.rests {
        None => String::new(),
        Some(Suppression::Muted) => ", muted".into(),
        Some(Suppression::Snoozed { until_ms }) => {
            format!(", snoozed for {}", span(until_ms.saturating_sub(now_ms)))
        }
    };

    let action =
        alert.action.as_deref().map(|action| match to_do::in_place_of_screen(&alert.kind) {
            Some(command) => format!("\n      What to do: {action}   ({command})"),
            None => format!("\n      What to do: {action}"),
        });

    format!(
        "  {kind}: {} ({when}{suppression})\n      {}{}",
        view.title_of(alert),
        alert.text,
        action.unwrap_or_default()
    )
}

#[cfg(test)]
mod tests {
    use hearth_api::deposit::DepositQueue;
    use hearth_api::disclosure::{NodeCondition, NodeFact, ReportedFact};
    use hearth_status::judge;
    use hearth_types::ClusterId;
    use serde_json::json;

    use super::*;

    /// View as it comes over the socket.
    fn view() -> NodeView {
        let seat = |number, me, state| {
            json!({"number": number, "nickname": if me { Some("Maya") } else { None }, "me": me, "state": state,
                   "path": if state == "dark" { "none" } else { "direct" }, "dialled_in": false, "rtt_ms": if me { None } else { Some(12) },
                   "last_seen_ms": 1000, "client": "hearth", "version": "0.1.0", "clock_offset_ms": -240})
        };
        let view = hearth_testkit::view_with(&json!({
            "seq": 0, "at_ms": 5000, "slot": "65",
            "node": {"version": "0.1.0", "mode": "foreground", "state": {"kind": "running"}, "started_ms": 1000,
                     "quiet": false},
            "network": {"name": "hoodi", "test": true, "genesis_ms": 0, "slot_ms": 12000, "slots_per_epoch": 32},
            "beacons": [{"url": "http://127.0.0.1:5052", "version": "Lodestar/v1", "state": "silent", "head_slot": null,
                         "latency_ms": null, "head_delay_ms": null, "last_error": "no answer"}],
            "clusters": [{"id": format!("0x{}", "11".repeat(32)), "name": "four", "stage": "active", "needed": 3,
                "seats": [seat(1, true, "here"), seat(2, false, "here"), seat(3, false, "here"), seat(4, false, "dark")],
                "validators": 1, "next_duty": {"slot": "66", "kind": "attester", "due_ms": 197_000},
                "strip": [{"slot": "63", "kind": "attester", "mark": "late", "delay": 3}, {"slot": "64", "kind": "attester", "mark": "done", "delay": null},
                    {"slot": "65", "kind": "attester", "mark": "missed"}],
                "effectiveness": {"day": 995, "week": null, "month": null},
                "earnings": {"balance": "32021400000", "since_ms": 1000, "at_ms": 4000, "day": {"gwei": 2_300_000},
                    "week": {"gwei": 16_000_000}, "total": {"gwei": 16_000_000},
                    "miss": {"attestation": "15839", "block": "47390625", "sync_message": "46278"}},
                "health": {"flame": "ash", "sentence": "", "here": 0, "spare": 0}}],
            "left_out": [], "checks": [], "channels": [],
            "telling": {"quiet": null, "digest": true, "muted": []}, "alerts": [], "health": {"flame": "ash", "sentence": "", "here": 0, "spare": 0}
        }));
        // As a node publishes it.
        judge(view).into_view()
    }

    #[test]
    fn page_shows_the_place_of_a_deposit() {
        let mut view = view();
        view.clusters[0].deposit.queue = Some(DepositQueue { place: Some(1_204), active_ms: None });
        let page = text(&view, Detail::Short, 5_000);
        assert!(page.contains("\n  Deposit seen, position 1,204 in the queue\n"), "{page}");
    }

    #[test]
    fn page_names_the_cluster_of_an_alert_if_there_are_several() {
        let mut view = view();
        let alert = json!({"kind": {"code": "disk_low", "free_mib": 9, "full_in_days": null},
            "cluster": view.clusters[0].id, "severity": "warning", "since_ms": 1, "recovering_since_ms": null,
            "resolved_ms": null, "title": "Disk", "text": "", "action": null, "why": "", "rests": null});
        view.alerts = vec![serde_json::from_value(alert).unwrap()];
        let page = text(&view, Detail::Short, 5_000);
        assert!(page.contains("warning: Disk ("), "{page}");
        view.clusters.push(ClusterView { id: ClusterId::new([2; 32]), ..view.clusters[0].clone() });
        let page = text(&view, Detail::Short, 5_000);
        assert!(page.contains("warning: four: Disk ("), "{page}");
    }

    // Shows: names-as-text
    #[cfg(unix)]
    #[test]
    fn pasted_hint_contains_nothing_that_another_operator_wrote() {
        let goes_to = "a`echo${IFS}pasted`@example.org";
        let mut view = view();
        view.clusters[0].name = "$(echo cluster)".into();
        view.clusters[0].seats[1].nickname = Some("$(echo name)".into());
        view.clusters[0].absences.contacts = vec![hearth_api::contact::ContactView {
            operator: 2,
            goes_to: goes_to.into(),
            allowed: None,
        }];
        let paste_hint = |view: &NodeView| {
            let page = text(view, Detail::Short, 5_000);
            assert!(page.contains(&format!("notified through {goes_to} when")), "{page}");
            let hint = page.lines().find(|line| line.contains("channels allow")).unwrap();
            output::paste_into_shell(hint)
        };
        assert_eq!(paste_hint(&view), ["alerts", "channels", "allow", "2"]);

        view.clusters.push(ClusterView { id: ClusterId::new([2; 32]), ..view.clusters[0].clone() });
        let arguments = paste_hint(&view);
        assert_eq!(arguments, ["alerts", "channels", "allow", "2", "--cluster", "0x11111111"]);
        let command = std::iter::once("hearth".to_owned()).chain(arguments);
        crate::commands::tree().try_get_matches_from(command).unwrap();
    }

    #[test]
    fn page_shows_health_then_operators_then_next_duty() {
        let page = text(&view(), Detail::Verbose, 5_000);
        let mut rest = page.as_str();
        for expected in [
            "Warning. 3 of 4 operators online, none to spare.",
            "Hearth 0.1.0, running for 4 s · hoodi (testnet) · slot 65, epoch 2",
            "Cluster \"four\": one validator, threshold 3 of 4",
            "online   Maya                      this node",
            "clock -240 ms",
            "4  offline  operator 4",
            "last seen",
            "Next duty: attestation in slot 66, in 3 min 12 s",
            "Recent duties, oldest first: lox",
            "Balance: 32.0214 ETH, +0.016 this week",
            "Earned: +0.0023 in the last 24 hours, +0.016 since",
            "A missed attestation costs about 0.00002 ETH, and a missed block about 0.05 ETH",
            "http://127.0.0.1:5052  not responding · Lodestar/v1\n    no answer",
        ] {
            let at = rest
                .find(expected)
                .unwrap_or_else(|| panic!("`{expected}` is not where it belongs in:\n{page}"));
            rest = &rest[at + expected.len()..];
        }
    }

    #[test]
    fn short_form_fits_in_ten_lines_and_keeps_every_problem() {
        let broken = text(&view(), Detail::Short, 5_000);
        for problem in ["clock -240 ms", "4  offline", "--misses", "not responding", "no answer"] {
            assert!(broken.contains(problem), "`{problem}` is missing from:\n{broken}");
        }
        assert!(broken.contains("To correct an address: hearth config set beacon-nodes URL"));

        let mut view = view();
        view.beacons[0].state = BeaconState::Ready;
        view.clusters[0].strip.retain(|duty| duty.mark == Mark::Done);
        for seat in &mut view.clusters[0].seats {
            seat.state = OperatorState::Here;
            seat.clock_offset_ms = Some(3);
        }
        let expected = "\
OK. 4 of 4 operators online.
Hearth 0.1.0, running for 4 s · hoodi (testnet) · slot 65, epoch 2

Cluster \"four\": one validator, threshold 3 of 4
  Online: Maya (this node), operator 2, operator 3, operator 4
  Next duty: attestation in slot 66, in 3 min 12 s
  Recent duties, oldest first: o   (o done)
  Balance: 32.0214 ETH, +0.016 this week";
        assert_eq!(text(&judge(view).into_view(), Detail::Short, 5_000), expected);
    }

    #[test]
    fn operators_that_report_nothing_are_not_left_out() {
        let mut view = view();
        let facts = vec![ReportedFact {
            fact: NodeFact::Disk,
            title: "Disk".into(),
            text: "full in 3 days".into(),
        }];
        view.clusters[0].seats[1].condition =
            Some(NodeCondition { at_ms: 1_000, facts, ..NodeCondition::default() });
        let page = conditions(&view, 5_000);
        assert!(
            page.contains("\n    Disk: full in 3 days\n")
                && page.contains("Operator 4: not reported"),
            "{page}"
        );
        assert_eq!(page.matches("not reported").count(), 2);
    }
}
