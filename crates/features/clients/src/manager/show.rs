//! Builds the clients' status for the app and the command line: their stage, pending updates and
//! problems.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use hearth_api::alerts::Severity;
use hearth_api::clients::{
    ClientExit, ClientLayer, ClientView, ClientsProblem, ClientsStage, ClientsTopic, ClientsView,
};
use hearth_text::{listed, text};
use hearth_types::{DAY_MS, HOUR_MS, MINUTE_MS};

use super::record::Record;
use super::updates::{FORK_DUE_MS, is_withdrawn, missing_operators, unknown_fork};
use super::{Host, Manager, ManagerState, show_versions};
use crate::RESERVE_GIB;
use crate::checkpoint::CheckpointStage;
use crate::keeper::can_confine;
use crate::offer::alternatives;
use crate::orders::Orders;
use crate::probe::ClientReadings;
use crate::setup::{Installed, Setup, TestStart, Wanted};
use crate::start_failure::{LocalCause, classify_exit};
use crate::turn::Turn;

/// A warning is raised this many days before the disk is expected to be full.
const DISK_NOTICE_DAYS: u32 = 30;
/// From this many days before, the problem is critical.
const DISK_CRITICAL_DAYS: u32 = 7;
/// How long the supervisor may be missing before that's a problem.
const UNSUPERVISED_MS: u64 = MINUTE_MS;
/// How long a checkpoint may stay unconfirmed before that's a problem.
const UNCONFIRMED_MS: u64 = 20 * MINUTE_MS;

/// The status to show when `clients.json` can't be read.
pub(super) fn unknown(reason: &str) -> ClientsView {
    let problem = ClientsProblem {
        topic: ClientsTopic::Program,
        severity: Severity::Critical,
        reason: reason.to_owned(),
        exit: None,
    };
    ClientsView {
        sentence: text!("clients.stage.unknown"),
        problems: vec![problem],
        ..ClientsView::default()
    }
}

impl<H: Host> Manager<H> {
    pub(super) fn build_view(&self, Record { orders, setup }: &Record, now_ms: u64) -> ClientsView {
        let run = &self.run;
        let catalogue = self.catalogue_cache.recipes(now_ms);
        let client = |layer| {
            let installed @ Installed { package, failed, next, options, .. } = setup.client(layer);
            let process = run.report.as_ref().and_then(|report| report.clients.get(&layer));
            // A process that was started from earlier orders doesn't count as running.
            let is_current = orders
                .launches
                .get(&layer)
                .is_none_or(|it| process.is_some_and(|own| own.id == it.id));
            ClientView {
                name: package.name().to_owned(),
                layer,
                version: package.version().map(ToString::to_string),
                failed_version: failed.as_ref().map(ToString::to_string),
                running: is_current && process.is_some_and(|process| process.is_running),
                peers: match layer {
                    ClientLayer::Execution => run.following.seen.execution_peers,
                    ClientLayer::Consensus => run.following.seen.consensus_peers,
                },
                alternatives: alternatives(&catalogue, &setup.network.name, &package.client.recipe),
                update: installed.update().and_then(|update| update.describe(now_ms)),
                replacement: next
                    .as_ref()
                    .filter(|next| next.is_of_owner())
                    .map(|next| next.package.title()),
                remedy: show_versions::remedy(
                    setup,
                    layer,
                    run.unfit_client(setup, layer).as_deref(),
                ),
                added_options: options.added_names(),
                replaced_options: options.replaced_names(&package.client.recipe),
                dropped_options: options.dropped_names(),
            }
        };

        let clients = Vec::from(ClientLayer::ALL.map(client));
        let (stage, sentence) = self.stage(setup, &clients, now_ms);
        let has_stopped = stage == ClientsStage::CatchingUp && run.following.has_stopped(now_ms);
        let (percent, left_ms) = match (stage, run.following.estimate(setup)) {
            (ClientsStage::Download, _) => (Some(run.files.percent(&setup.wanted_pieces())), None),
            (ClientsStage::CatchingUp, Some((percent, _))) if has_stopped => (Some(percent), None),
            (ClientsStage::CatchingUp, Some((percent, left_ms))) => (Some(percent), left_ms),
            _ => (None, None),
        };

        let mut problems = self.problems(setup, orders, now_ms);
        problems.sort_by_key(|problem| Reverse(problem.severity));

        let updates = ClientLayer::ALL
            .into_iter()
            .filter_map(|layer| self.describe_update(setup, layer, now_ms));
        let silent = ClientLayer::ALL
            .into_iter()
            .find_map(|layer| show_versions::silence(setup.client(layer), now_ms));
        let moving = setup
            .is_moving()
            .then(|| text!("clients.update.moving", path = setup.own_folder().display()));

        let execution_client = clients
            .iter()
            .find(|client| client.layer == ClientLayer::Execution)
            .map(|client| setup.ports.url(client.layer));

        ClientsView {
            stage,
            sentence,
            // The execution client's URL is only added to the node's settings once both clients
            // follow the chain, which marks the end of the first sync.
            first_sync: stage.is_on_the_way()
                && !has_stopped
                && !setup.announced.contains(&ClientLayer::Execution),
            percent,
            left_ms,
            clients,
            network: setup.network.name.clone(),
            folder: setup.folder.display().to_string(),
            beacon_node: setup.ports.url(ClientLayer::Consensus),
            execution_client,
            free_gib: run.files.free_gib,
            full_in_days: run.following.full_in_days,
            confined: can_confine(),
            updates: updates
                .chain(moving)
                .chain(silent)
                .chain(self.catalogue_cache.error.clone())
                .collect(),
            problems,
        }
    }

    fn is_disk_full(&self) -> bool {
        self.run.report.as_ref().is_some_and(|report| report.disk_is_full)
            || self.run.files.free_gib.is_some_and(|free| free < RESERVE_GIB)
    }

    /// The current stage, and a sentence that describes it. The first matching case wins.
    fn stage(&self, setup: &Setup, clients: &[ClientView], now_ms: u64) -> (ClientsStage, String) {
        let names = listed(&Vec::from_iter(clients.iter().map(|client| &client.name)));
        let name = setup.client(ClientLayer::Consensus).package.name();
        let source = setup.checkpoint.source(&setup.network).unwrap_or_default();
        let is_stopping = clients.iter().any(|client| client.running);

        // Clients that haven't passed their test start (a run with `--help`). Where the owner has
        // chosen a replacement, that's what counts.
        let untested = ClientLayer::ALL.into_iter().map(|layer| setup.client(layer));
        let untested = Vec::from_iter(
            untested.filter(|it| it.test != TestStart::Passed).map(Installed::latest),
        );
        let coming = listed(&Vec::from_iter(untested.iter().map(|(package, _)| package.name())));
        let stuck = Vec::from_iter(
            untested.iter().filter(|(_, test)| test.needs_owner()).map(|(it, _)| it.name()),
        );

        match (setup.wanted, setup.checkpoint.stage) {
            (Wanted::Removed, _) => {
                (ClientsStage::Removing, text!("clients.stage.removing", names))
            }
            (Wanted::Stopped, _) if is_stopping => {
                (ClientsStage::Stopped, text!("clients.stage.stopping", names))
            }
            (Wanted::Stopped, _) => (ClientsStage::Stopped, text!("clients.stage.stopped", names)),
            _ if self.run.files.is_missing => {
                (ClientsStage::Stopped, text!("clients.stage.missing", names))
            }
            _ if self.is_disk_full() => (ClientsStage::Stopped, text!("clients.stage.full", names)),
            _ if !stuck.is_empty() => {
                (ClientsStage::Stopped, text!("clients.stage.stuck", names = listed(&stuck)))
            }
            _ if untested.iter().any(|(package, _)| !self.run.files.has_package(package)) => {
                (ClientsStage::Download, text!("clients.stage.download", names = coming))
            }
            _ if !untested.is_empty() => {
                (ClientsStage::Download, text!("clients.stage.testing", names = coming))
            }
            _ if !self.run.files.can_start(setup) => {
                (ClientsStage::Download, text!("clients.stage.download", names))
            }
            (_, CheckpointStage::Loading) => {
                (ClientsStage::Checkpoint, text!("clients.stage.loading", name, source))
            }
            (_, CheckpointStage::Checking) => {
                (ClientsStage::Checkpoint, text!("clients.stage.checking", name))
            }
            _ if self.run.following.is_ready => {
                (ClientsStage::Ready, text!("clients.stage.ready", names))
            }
            _ => match self.run.following.standstill_minutes(now_ms) {
                Some(minutes) => (
                    ClientsStage::CatchingUp,
                    standstill(name, clients, &self.run.following.seen, minutes),
                ),
                None => (ClientsStage::CatchingUp, text!("clients.stage.catchingUp", names)),
            },
        }
    }

    /// A sentence about the progress of a client's pending replacement, if it has one.
    fn describe_update(&self, setup: &Setup, layer: ClientLayer, now_ms: u64) -> Option<String> {
        let client = setup.client(layer);
        // If the client hasn't passed its own test start, or the replacement needs the owner, the
        // stage or a problem already describes it.
        let next = client
            .next
            .as_ref()
            .filter(|next| client.test == TestStart::Passed && !next.test.needs_owner())?;
        let name = next.package.title();

        if setup.wanted != Wanted::Running {
            return Some(text!("clients.update.afterStart", name));
        }

        Some(match self.run.updating.turns.get(&layer) {
            None if !self.run.files.has_package(&next.package) => {
                text!("clients.update.download", name)
            }
            None if next.test == TestStart::Due => text!("clients.stage.testing", names = name),
            None => text!("clients.update.unlisted", name),
            Some(Turn::Own) => match missing_operators(&self.host.presence()).as_slice() {
                [] => text!("clients.update.own", name),
                missing => text!("clients.update.needed", name, operators = listed(missing)),
            },
            Some(Turn::Later(operator, None)) => text!("clients.update.silent", name, operator),
            Some(Turn::Later(operator, Some(until_ms))) => {
                text!(
                    "clients.update.later",
                    name,
                    operator,
                    n = until_ms.saturating_sub(now_ms).div_ceil(HOUR_MS)
                )
            }
            Some(Turn::Failed(operator)) => text!("clients.update.failed", name, operator),
        })
    }

    /// Collects the problems to show the owner. The caller sorts them by severity.
    fn problems(&self, setup: &Setup, orders: &Orders, now_ms: u64) -> Vec<ClientsProblem> {
        let run = &self.run;
        let mut problems = Vec::new();
        let mut add = |topic, severity, reason: String| {
            problems.push(ClientsProblem { topic, severity, reason, exit: None });
        };

        if let Some(error) = &run.error {
            add(ClientsTopic::Program, Severity::Warning, error.clone());
        }
        if setup.wanted != Wanted::Running {
            return problems;
        }

        let path = setup.folder.display();
        let folder_problem = match &run.files.link {
            Some(link) => Some(text!("clients.problem.link", path = link.display())),
            None if run.files.is_denied && cfg!(target_os = "macos") => {
                Some(text!("clients.problem.noAccessOnMac", path))
            }
            None if run.files.is_denied => Some(text!("clients.problem.noAccess", path)),
            None if run.files.is_missing => Some(text!("clients.problem.missing", path)),
            None => None,
        };
        if let Some(reason) = folder_problem {
            add(ClientsTopic::Program, Severity::Warning, reason);
        }
        if let Some(reason) = &run.files.exposure {
            add(ClientsTopic::Folder, Severity::Warning, reason.clone());
        }
        if let Some(reason) = &run.files.unmoved {
            add(ClientsTopic::Program, Severity::Warning, reason.clone());
        }
        if run.files.lacks_room && !run.files.has(&setup.wanted_pieces()) {
            let reason = text!("clients.problem.noRoom", path = setup.own_folder().display());
            add(ClientsTopic::Program, Severity::Warning, reason);
        }

        let is_unsupervised = run
            .unsupervised_ms
            .is_some_and(|since_ms| now_ms.abs_diff(since_ms) >= UNSUPERVISED_MS);
        if is_unsupervised {
            add(ClientsTopic::Program, Severity::Warning, text!("clients.problem.unsupervised"));
        }
        if run.report.as_ref().is_some_and(|report| report.is_outdated(orders)) {
            add(ClientsTopic::Program, Severity::Warning, text!("clients.problem.oldSupervisor"));
        }

        // A single interrupted download isn't worth reporting.
        if let Some(failure) = &run.files.failure
            && failure.times > 1
        {
            add(ClientsTopic::Program, Severity::Warning, failure.sentence.clone());
        }

        let free_gib = run.files.free_gib.unwrap_or_default();
        if self.is_disk_full() {
            add(
                ClientsTopic::Disk,
                Severity::Critical,
                text!("clients.problem.full", free_gib, path),
            );
        }
        if let Some(days) = run.following.full_in_days
            && days <= DISK_NOTICE_DAYS
        {
            let severity =
                if days <= DISK_CRITICAL_DAYS { Severity::Critical } else { Severity::Warning };
            let reason = text!("clients.problem.filling", n = days, free_gib, path);
            add(ClientsTopic::Disk, severity, reason);
        }

        let contradicted = &setup.checkpoint.contradicted;
        if !contradicted.is_empty() {
            let reason = text!("clients.problem.contradicted", providers = listed(contradicted));
            add(ClientsTopic::Checkpoint, Severity::Warning, reason);
        }
        let is_late = run
            .following
            .checking_ms
            .is_some_and(|since_ms| now_ms.abs_diff(since_ms) >= UNCONFIRMED_MS);
        if is_late {
            let source = setup.checkpoint.source(&setup.network).unwrap_or_default();
            let reason = text!("clients.problem.unconfirmed", source);
            add(ClientsTopic::Checkpoint, Severity::Warning, reason);
        }

        for layer in ClientLayer::ALL {
            let Installed { package, failed, .. } = setup.client(layer);
            let name = package.name();

            if let Some(fork) = unknown_fork(setup, package, now_ms) {
                let left_ms = fork.from_ms.saturating_sub(now_ms);
                let severity =
                    if left_ms <= FORK_DUE_MS { Severity::Critical } else { Severity::Warning };
                let reason =
                    text!("clients.problem.fork", name, fork = fork.name, n = left_ms / DAY_MS);
                add(ClientsTopic::Version, severity, reason);
            }

            let catalogue = self.catalogue_cache.signed(now_ms);
            if catalogue.is_some_and(|catalogue| is_withdrawn(&catalogue, package)) {
                let reason = text!("clients.problem.withdrawn", name);
                add(ClientsTopic::Version, Severity::Warning, reason);
            }

            if let Some(version) = failed
                && package.version() != Some(version)
            {
                let reason = text!("clients.problem.givenUp", name, version);
                add(ClientsTopic::Version, Severity::Warning, reason);
            }
        }

        problems.extend(failed_starts(run, setup));
        for layer in ClientLayer::ALL {
            problems.extend(show_versions::problems(setup.client(layer), now_ms));
        }
        // These go last, because the alert shows the first problem and they can be hours old.
        problems.extend(
            ClientLayer::ALL
                .into_iter()
                .filter_map(|layer| repeated_crashes(run, setup, layer, now_ms)),
        );
        problems
    }
}

/// Problems of clients that don't stay up.
fn failed_starts(run: &ManagerState, setup: &Setup) -> Vec<ClientsProblem> {
    let mut problems = Vec::new();
    let mut exiting =
        BTreeMap::from_iter(run.exiting.iter().map(|(layer, lines)| (*layer, lines.join(" | "))));

    match run.lines_without_state(setup) {
        // A client that rejects its options never gets as far as asking a provider.
        Some(lines) if LocalCause::find(&lines) == Some(LocalCause::RejectedOption) => {
            exiting.insert(ClientLayer::Consensus, lines);
        }
        Some(lines) => {
            let name = setup.client(ClientLayer::Consensus).package.name();
            let mut problem = exit_problem(text!("clients.problem.noState", name), &lines);
            // It may have timed out rather than exited.
            problem.exit.take_if(|exit| *exit == ClientExit::Other);
            problems.push(problem);
        }
        None => {}
    }

    for (layer, lines) in exiting {
        let name = setup.client(layer).package.name();
        problems.push(exit_problem(text!("clients.problem.exiting", name), &lines));
    }
    problems
}

/// Problem of a client that starts, but is killed or crashes every few hours.
fn repeated_crashes(
    run: &ManagerState,
    setup: &Setup,
    layer: ClientLayer,
    now_ms: u64,
) -> Option<ClientsProblem> {
    let process = run.report.as_ref()?.clients.get(&layer)?;
    if !process.keeps_crashing(now_ms) || run.exiting.contains_key(&layer) {
        return None;
    }

    let name = setup.client(layer).package.name();
    Some(exit_problem(text!("clients.problem.crashing", name), &process.last_lines.join(" | ")))
}

/// Builds the problem for a client's exit: the summary, advice if the log `lines` show a local
/// cause, and the lines themselves.
fn exit_problem(summary: String, lines: &str) -> ClientsProblem {
    let mut sentences = vec![summary];
    sentences.extend(LocalCause::find(lines).map(LocalCause::advice));
    sentences.push(text!("clients.problem.lastLines", lines));

    ClientsProblem {
        topic: ClientsTopic::Program,
        severity: Severity::Warning,
        exit: Some(classify_exit(lines)),
        reason: sentences.join(" "),
    }
}

/// A sentence about the beacon node `name`, whose head isn't moving. It points to the execution
/// client if that is down.
fn standstill(name: &str, clients: &[ClientView], seen: &ClientReadings, minutes: u64) -> String {
    match clients.iter().find(|client| client.layer == ClientLayer::Execution) {
        Some(client) if !client.running || !seen.execution_answers => {
            text!("clients.stage.executionDown", execution = client.name, name, minutes)
        }
        _ => text!("clients.stage.standstill", name, minutes),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::setup::tests::{package, setup};

    #[test]
    fn running_client_that_was_killed_three_times_is_a_problem_that_names_memory() {
        let setup = setup(package("Geth", 1), package("Prysm", 1));
        let problem_of = |process| {
            let report =
                serde_json::from_value(json!({ "clients": { "execution": process } })).unwrap();
            repeated_crashes(
                &ManagerState { report, ..ManagerState::default() },
                &setup,
                ClientLayer::Execution,
                9 * HOUR_MS,
            )
        };

        let killed = json!({
            "is_running": true,
            "crashes_ms": [0, 4 * HOUR_MS, 8 * HOUR_MS],
            "last_lines": ["geth has ended: signal: 9 (SIGKILL)"],
        });
        let problem = problem_of(killed).unwrap();
        assert_eq!(problem.exit, Some(ClientExit::Killed));
        assert!(
            problem.reason.contains("memory") && problem.reason.contains("Geth"),
            "{problem:?}"
        );

        let of_earlier_supervisor =
            json!({ "id": "geth", "is_running": true, "exits": 3, "exits_ms": [0] });
        assert_eq!(problem_of(of_earlier_supervisor), None);
    }

    #[test]
    fn new_beacon_node_that_rejects_an_option_does_not_blame_the_checkpoint_providers() {
        let setup = setup(package("Geth", 1), package("Lodestar", 1));
        let mut run = ManagerState::default();
        run.following.failed_loads = setup.checkpoint.providers(&setup.network).count().max(1);
        run.following.loading_lines = vec!["✖ Unknown argument: quicPort6".to_owned()];

        // The supervisor reports the exits too, but only after a while.
        for is_reported in [false, true] {
            if is_reported {
                run.exiting.insert(ClientLayer::Consensus, run.following.loading_lines.clone());
            }
            let [problem] = &failed_starts(&run, &setup)[..] else { panic!("not one problem") };
            let reason = &problem.reason;
            assert!(reason.starts_with("Lodestar keeps exiting. This version"), "{reason}");
            assert!(reason.contains("rejects one of") && reason.contains("quicPort6"), "{reason}");
        }
    }

    #[test]
    fn standstill_names_an_execution_client_that_is_down() {
        for (case, running, execution_answers, expected) in [
            ("it works", true, true, "It may not have peers"),
            ("it does not answer", true, false, "Geth isn't responding"),
            ("it has exited, and an earlier process answers", false, true, "Geth isn't responding"),
        ] {
            let geth = json!({
                "name": "Geth", "layer": "execution", "running": running, "alternatives": [],
                "added_options": [], "dropped_options": [],
            });
            let clients: [ClientView; 1] = [serde_json::from_value(geth).unwrap()];
            let sentence = standstill(
                "Prysm",
                &clients,
                &ClientReadings { execution_answers, ..ClientReadings::default() },
                4,
            );
            assert!(sentence.contains(expected), "{case}: {sentence}");
        }
    }
}
