//! Checks the node's beacon nodes for problems that need an alert: none of them is usable, one is
//! down or slow, they disagree, or their blocks can't be read.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::beacons::{BeaconExcuse, BeaconState, BeaconView};
use hearth_api::view::NodeView;
use hearth_types::MINUTE_MS;

use super::blocks::unreadable_blocks;
use super::clients;
use super::engine::{AlertEngine, AlertVerdict, Cause, Delays, Finding};
use crate::checks::{BEACON_SLOW_MS, no_beacon_node};

const BEACON_DOWN: Delays = Delays { raise_ms: 2 * MINUTE_MS, clear_ms: 2 * MINUTE_MS };
/// Long enough for the brief differences after a late block or a reorg.
const BEACONS_DISAGREE: Delays = Delays { raise_ms: MINUTE_MS, clear_ms: MINUTE_MS };
const BEACON_SLOW: Delays = Delays { raise_ms: 5 * MINUTE_MS, clear_ms: 2 * MINUTE_MS };
/// How long after a wrong clock has been corrected it can still explain why a beacon node refuses
/// requests. By then, the beacon node has either served another request, or its refusals have
/// expired.
const AFTER_WRONG_CLOCK_MS: u64 = 25 * MINUTE_MS;

impl AlertEngine {
    /// Adds the findings about the beacon nodes.
    ///
    /// Returns whether the node has no usable beacon node, and an alert about the beacon nodes or
    /// the clock either says so or soon will. The caller then suppresses the alerts that follow
    /// from this.
    pub(super) fn add_beacon_findings(
        &self,
        now_ms: u64,
        view: &NodeView,
        findings: &mut Vec<Finding>,
    ) -> bool {
        let beacons = view.beacons.as_slice();
        let excuse = clients::beacon_excuse(view);
        let usable = |beacon: &BeaconView| beacon.state.usable();
        let is_outdated = |beacon: &BeaconView| beacon.state == BeaconState::Outdated;

        let outdated = beacons.iter().filter(|beacon| is_outdated(beacon)).count();
        let none_usable = Finding {
            cause: Cause::NoBeaconNode,
            cluster: None,
            kind: AlertKind::NoBeaconNode {
                known: u32::try_from(beacons.len()).unwrap_or(u32::MAX),
                outdated: u32::try_from(outdated).unwrap_or(u32::MAX),
                upgrade: beacons.iter().find_map(|beacon| missed_upgrade(now_ms, view, beacon)),
                state: beacons.first().map(|beacon| beacon.state).unwrap_or_default(),
                unexpected: beacons.first().and_then(|beacon| beacon.unexpected),
                address_problem: beacons.first().and_then(|beacon| beacon.address_problem),
                excuse,
            },
            severity: if excuse.is_some() { Severity::Warning } else { Severity::Critical },
            verdict: match no_beacon_node(beacons) {
                Some(true)
                    if beacons
                        .iter()
                        .any(|beacon| self.is_refusing_due_to_clock(now_ms, beacon)) =>
                {
                    AlertVerdict::Between
                }
                is_bad => AlertVerdict::bad_if(is_bad),
            },
            delays: BEACON_DOWN,
            explained: excuse == Some(BeaconExcuse::FirstSync) && !clients::has_duties(view),
        };
        let all_down = self.may_exist(&none_usable);
        findings.push(none_usable);
        findings.push(unreadable_blocks(view).suppressed_if(all_down));
        findings.push(Finding {
            cause: Cause::BeaconNodesDisagree,
            cluster: None,
            kind: AlertKind::OtherChain,
            severity: Severity::Warning,
            verdict: AlertVerdict::bad_if(Some(beacons.iter().any(|beacon| beacon.dissents))),
            delays: BEACONS_DISAGREE,
            explained: all_down,
        });

        for beacon in beacons {
            let url = beacon.url.clone();
            findings.push(Finding {
                cause: Cause::BeaconNodeDown(url.clone()),
                cluster: None,
                kind: AlertKind::BeaconNodeDown {
                    url: url.clone(),
                    outdated: is_outdated(beacon),
                    upgrade: missed_upgrade(now_ms, view, beacon),
                    state: beacon.state,
                    unexpected: beacon.unexpected,
                    address_problem: beacon.address_problem,
                },
                severity: Severity::Warning,
                verdict: if self.is_refusing_due_to_clock(now_ms, beacon) {
                    AlertVerdict::Between
                } else {
                    AlertVerdict::bad_if(usable(beacon).map(|usable| !usable))
                },
                delays: BEACON_DOWN,
                explained: all_down,
            });

            let latency_ms = if usable(beacon) == Some(true) { beacon.latency_ms } else { None };
            findings.push(Finding {
                cause: Cause::BeaconNodeSlow(url.clone()),
                cluster: None,
                kind: AlertKind::BeaconNodeSlow { url, limit_ms: BEACON_SLOW_MS },
                severity: Severity::Warning,
                verdict: AlertVerdict::bad_if(latency_ms.map(|latency| latency > BEACON_SLOW_MS)),
                delays: BEACON_SLOW,
                explained: false,
            });
        }

        // The engine sets `wrong_clock_ms` to the current time in each update that finds a wrong
        // clock.
        let has_wrong_clock = self.wrong_clock_ms == Some(now_ms);
        all_down || (has_wrong_clock && no_beacon_node(beacons) == Some(true))
    }

    /// Whether a beacon node may be right to refuse requests, because this node's clock was wrong
    /// and it asked for the wrong slots.
    fn is_refusing_due_to_clock(&self, now_ms: u64, beacon: &BeaconView) -> bool {
        let is_recent = |wrong_ms: u64| now_ms.abs_diff(wrong_ms) < AFTER_WRONG_CLOCK_MS;
        beacon.state == BeaconState::Refusing && self.wrong_clock_ms.is_some_and(is_recent)
    }
}

/// The name of the active network upgrade that an outdated beacon node lacks, if this node knows it.
fn missed_upgrade(now_ms: u64, view: &NodeView, beacon: &BeaconView) -> Option<String> {
    if beacon.state != BeaconState::Outdated {
        return None;
    }

    let gloas_ms = view.network.as_ref().and_then(|network| network.gloas_from_ms);
    let starts = view.beacons.iter().flat_map(|other| other.forks_ms.iter().copied());
    let missed = starts.chain(gloas_ms).filter(|ms| *ms <= now_ms && !beacon.forks_ms.contains(ms));
    view.fork_name(missed.max()?)
}
