//! Checks whether the execution clients have the forks that the beacon nodes have scheduled.
//!
//! This covers the execution client in the node's settings, and the one that Hearth runs. A client
//! on the internet isn't asked, because a hosted provider isn't the client that the beacon node
//! depends on. The result feeds the `fork_missing` alert and this node's report to the other operators.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use hearth_api::execution::ExecutionReadiness;
use hearth_beacon::{ExecutionClient, ExecutionSchedule, NodeUrl};
use hearth_home::clock;
use hearth_monitor::status::{StatusEvent, StatusSender};
use hearth_settings::SettingsHandle;
use hearth_status::{Publisher, RequiredForks};
use hearth_types::{Network, UnixMillis};
use tokio::time::Instant;

/// Time between two checks while every client is ready.
const READY_INTERVAL: Duration = Duration::from_mins(30);
/// Time between two checks otherwise, so that an update is noticed soon.
const RETRY_INTERVAL: Duration = Duration::from_mins(1);
/// A client's last response still counts after this many failed requests, so that restarting the
/// client doesn't change the result.
const TOLERATED_FAILURES: u8 = 10;

/// The latest response of one client.
#[derive(Default)]
struct LastResponse {
    schedule: Option<ExecutionSchedule>,
    failures: u8,
    /// Whether the schedule lacks a fork. Silence never shows that this has been fixed.
    is_outdated: bool,
}

impl LastResponse {
    fn record(&mut self, schedule: Option<ExecutionSchedule>) {
        self.failures = if schedule.is_some() { 0 } else { self.failures.saturating_add(1) };
        if schedule.is_some() || (self.failures > TOLERATED_FAILURES && !self.is_outdated) {
            self.schedule = schedule;
        }
    }
}

/// Repeats the check at intervals, and whenever the clients or the required forks change. Runs until
/// the future is dropped, which is safe at any point.
pub(crate) async fn watch(settings: SettingsHandle, status: Publisher, events: StatusSender) {
    let mut responses: BTreeMap<String, LastResponse> = BTreeMap::new();
    let mut checked = None;
    let mut due = Instant::now();

    // The status is published every few seconds, even if nothing changes.
    let mut updates = status.watch();
    while updates.changed().await {
        let Some(required) = status.required_forks() else { continue };
        let urls = client_urls(settings.execution_client(), &required);
        let subject = Some((required.clone(), urls.clone()));
        if subject == checked && Instant::now() < due {
            continue;
        }

        responses.retain(|url, _| urls.contains(url));
        let mut schedules = Vec::new();
        for url in urls {
            let Ok(address) = url.parse::<NodeUrl>() else { continue };
            let response = responses.entry(url).or_default();
            if address.is_at_home() {
                response.record(Box::pin(request_schedule(address.clone())).await);
            }

            let client = (address.redacted().to_string(), response.schedule);
            let alone = compare(&required, vec![client.clone()], clock::now());
            response.is_outdated = alone.missing_fork_ms.is_some();
            schedules.push(client);
        }

        let readiness = compare(&required, schedules, clock::now());
        let is_settled = readiness.is_ready() && responses.values().all(|it| it.failures == 0);
        due = Instant::now() + if is_settled { READY_INTERVAL } else { RETRY_INTERVAL };
        checked = subject;
        events.send(StatusEvent::ExecutionReadiness(readiness));
    }
}

/// The URLs of the configured client and of the one that Hearth runs, which are usually the same. A
/// hosted provider doesn't matter if Hearth runs a client.
fn client_urls(configured: Option<String>, required: &RequiredForks) -> BTreeSet<String> {
    let is_hosted = |url: &String| url.parse::<NodeUrl>().is_ok_and(|url| !url.is_at_home());
    let configured = configured.filter(|url| required.managed_client.is_none() || !is_hosted(url));
    configured.into_iter().chain(required.managed_client.clone()).collect()
}

async fn request_schedule(url: NodeUrl) -> Option<ExecutionSchedule> {
    let schedule = ExecutionClient::new(url).ok()?.schedule().await;
    schedule.inspect_err(|error| tracing::debug!(%error, "no execution fork schedule")).ok()
}

/// Sorts the clients by whether their schedules have the required forks.
fn compare(
    required: &RequiredForks,
    schedules: Vec<(String, Option<ExecutionSchedule>)>,
    now: UnixMillis,
) -> ExecutionReadiness {
    let RequiredForks { network, newest_ms, starts_ms, .. } = required;
    let mut readiness = ExecutionReadiness { newest_fork_ms: *newest_ms, ..Default::default() };
    for (url, schedule) in schedules {
        let Some(schedule) = schedule.filter(|it| may_be_network(it.chain_id, network)) else {
            readiness.unknown.push(url);
            continue;
        };

        let has_fork = |ms| schedule.has_fork(UnixMillis::new(ms), now);
        let missing_ms = starts_ms.iter().copied().find(|ms| has_fork(*ms) == Some(false));
        if missing_ms.is_some() {
            readiness.missing_fork_ms =
                missing_ms.into_iter().chain(readiness.missing_fork_ms).min();
            readiness.outdated.push(url);
        } else if starts_ms.iter().all(|ms| has_fork(*ms) == Some(true)) {
            readiness.ready.push(url);
        } else {
            readiness.unknown.push(url);
        }
    }
    readiness
}

/// Whether this chain ID fits the network. A private network can have any ID but a public one's.
fn may_be_network(chain_id: u64, name: &str) -> bool {
    Network::public().all(|public| (public.chain_id == chain_id) == (public.name == name))
}

#[cfg(test)]
mod tests;
