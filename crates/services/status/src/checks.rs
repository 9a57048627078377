//! The node's health checks: its clock, Ethereum clients, connectivity, disk, memory and power.
//!
//! The node takes the measurements. This module turns each one into a [`Check`] with a grade (good,
//! unknown, amber or red), a sentence about the result, why it matters, and a suggested action.

mod words;

pub(crate) use words::{beacon_remedy, beacon_state};

use hearth_api::beacons::{BeaconState, BeaconView};
use hearth_api::checks::{
    AfterReboot, Check, ClockSource, ExecutionClientState, Grade, KeepAwake, Measured, PowerSource,
    RouterState, SleepSetting,
};
use hearth_api::clients::ClientsStage;
use hearth_api::ssv_operator::OwnPart;
use hearth_api::view::{ClusterView, ConnectionPath, NodeView};
use hearth_text::{joined, text};
use hearth_types::{ClockAccuracy, Network};

/// Measurements of the node's computer. The other checks use the node's view (the snapshot of its
/// state).
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Machine {
    /// True time minus the computer's, according to time servers.
    pub clock_offset_ms: Option<i64>,
    /// Free space on the disk of the data folder.
    pub free_mib: Option<u64>,
    /// Days until the disk is full.
    pub full_in_days: Option<u32>,
    /// Memory that is still available to programs.
    pub available_mib: Option<u64>,
    /// Sleep setting.
    pub sleep: SleepSetting,
    /// How many times the computer has slept.
    pub slept: u32,
    /// Power supply.
    pub power: PowerSource,
    /// Minutes until the battery is empty.
    pub minutes_left: Option<u32>,
    /// Whether and when the node starts after the computer reboots. `None` if that wasn't measured.
    pub after_reboot: Option<AfterReboot>,
    /// Whether Windows Firewall has no rule for the node.
    pub lacks_firewall_rule: bool,
    /// Whether a service needs the owner's consent for some folders, as on macOS.
    pub guards_folders: bool,
}

/// A beacon node that takes longer than this to respond counts as slow.
pub(crate) const BEACON_SLOW_MS: u64 = 1_000;
/// A beacon node that gets its blocks later than this into the slot is graded amber.
const HEAD_LATE_MS: u64 = 4_000;
/// The disk is graded amber with less free space than this.
pub(crate) const DISK_LOW_MIB: u64 = 5_000;
/// The disk is also graded amber if it's forecast to be full within this many days.
pub(crate) const DISK_DAYS: u32 = 3;
/// With this much free space or less, the node may be unable to write its signing history, and then
/// it doesn't sign.
pub(crate) const DISK_FULL_MIB: u64 = 200;
const MEMORY_LOW_MIB: u64 = 256;
/// Below this, the battery is almost empty.
pub(crate) const BATTERY_LOW_MINUTES: u32 = 10;
/// How many other operators' clocks are needed to estimate this computer's clock offset.
const MIN_PEER_CLOCKS: usize = 2;

/// Grades a measurement and adds its text.
pub fn check(measured: Measured) -> Check {
    let grade = grade(&measured);
    let words = words::describe_measurement(&measured);
    let words::CheckTexts { title, found, why, remedy } = words;
    Check { grade, title, found, why, remedy, measured }
}

/// Grades a measurement. The order of the match arms matters, because the first match wins.
fn grade(measured: &Measured) -> Grade {
    match *measured {
        Measured::Clock { offset_ms: None, .. } => Grade::Unknown,
        Measured::Clock { offset_ms: Some(offset), .. } => {
            match ClockAccuracy::from_offset_ms(offset.unsigned_abs()) {
                ClockAccuracy::Good => Grade::Good,
                ClockAccuracy::Acceptable => Grade::Amber,
                ClockAccuracy::Wrong => Grade::Red,
            }
        }
        Measured::BeaconNode { url: None, .. } => Grade::Red,
        // This beacon node is unusable, but another one may take its place.
        Measured::BeaconNode { replaced: true, .. } => Grade::Amber,
        Measured::BeaconNode { state, latency_ms, head_delay_ms, ref blocks_error, .. } => {
            match state {
                BeaconState::Unknown => Grade::Unknown,
                BeaconState::Ready if blocks_error.is_some() => Grade::Amber,
                BeaconState::Ready if latency_ms.is_some_and(|ms| ms > BEACON_SLOW_MS) => {
                    Grade::Amber
                }
                BeaconState::Ready if head_delay_ms.is_some_and(|ms| ms > HEAD_LATE_MS) => {
                    Grade::Amber
                }
                BeaconState::Ready => Grade::Good,
                _ => Grade::Red,
            }
        }
        Measured::ExecutionClient { ref client, ref network } => match client.state {
            ExecutionClientState::Responds { chain_id } => {
                if is_other_network(chain_id, network.as_deref()) {
                    Grade::Red
                } else {
                    Grade::Good
                }
            }
            // The client may only be restarting. If duties depend on it, another check fails too.
            ExecutionClientState::PortClosed { .. } | ExecutionClientState::Unusable { .. } => {
                Grade::Amber
            }
        },
        // Only an inbound connection proves that other operators can reach this node.
        Measured::Reachability { ref dialed_in, .. } if !dialed_in.is_empty() => Grade::Good,
        Measured::Reachability { direct: 0, relayed: 1.., .. } => Grade::Amber,
        Measured::Reachability { .. } => Grade::Unknown,
        Measured::SsvPeers { inbound: 1.., .. } => Grade::Good,
        Measured::SsvPeers { needed: false, .. } => Grade::Unknown,
        Measured::SsvPeers { peers: 0, .. } => Grade::Red,
        Measured::SsvPeers { .. } => Grade::Amber,
        Measured::SsvRegistry { problem: Some(_), .. } => Grade::Red,
        Measured::SsvRegistry { registered: true, .. } => Grade::Good,
        Measured::SsvRegistry { .. } => Grade::Unknown,
        Measured::Disk { free_mib: None, .. } => Grade::Unknown,
        Measured::Disk { free_mib: Some(..=DISK_FULL_MIB), .. } => Grade::Red,
        Measured::Disk { free_mib: Some(..DISK_LOW_MIB), .. }
        | Measured::Disk { full_in_days: Some(..=DISK_DAYS), .. } => Grade::Amber,
        Measured::Disk { .. } => Grade::Good,
        Measured::Memory { available_mib: None } => Grade::Unknown,
        Measured::Memory { available_mib: Some(..MEMORY_LOW_MIB) } => Grade::Amber,
        Measured::Memory { .. } => Grade::Good,
        Measured::Sleep { slept: 1.., .. } => Grade::Amber,
        Measured::Sleep { awake: KeepAwake::Held, .. } => Grade::Good,
        Measured::Sleep { setting: SleepSetting::WhenIdle { .. }, .. } => Grade::Amber,
        Measured::Sleep { setting: SleepSetting::Unknown, .. } => Grade::Unknown,
        Measured::Sleep { setting: SleepSetting::Never, .. } => Grade::Good,
        Measured::Power { source: PowerSource::Unknown, .. } => Grade::Unknown,
        Measured::Power { source: PowerSource::Battery, minutes_left } => match minutes_left {
            Some(..BATTERY_LOW_MINUTES) => Grade::Red,
            _ => Grade::Amber,
        },
        Measured::Power { .. } => Grade::Good,
        Measured::Reboot { starts, ref guarded_folder } => match starts {
            AfterReboot::AtBoot if guarded_folder.is_some() => Grade::Amber,
            AfterReboot::AtBoot => Grade::Good,
            AfterReboot::Unknown => Grade::Unknown,
            AfterReboot::AfterUnlock | AfterReboot::AtSignIn => Grade::Amber,
            AfterReboot::WithoutKey | AfterReboot::Never => Grade::Red,
        },
    }
}

/// Whether `chain_id` is known not to belong to the network with this name. The chain ID of a
/// custom network isn't known here.
fn is_other_network(chain_id: u64, network: Option<&str>) -> bool {
    Network::public().any(|it| network == Some(it.name.as_str()) && it.chain_id != chain_id)
}

/// Returns all checks that apply to this node, in display order.
pub fn checks(view: &NodeView, machine: &Machine) -> Vec<Check> {
    let mut measurements = vec![measure_clock(&view.clusters, machine)];
    let none_usable = no_beacon_node(&view.beacons) == Some(true);
    measurements.extend(view.beacons.iter().map(|beacon| measure_beacon_node(beacon, none_usable)));
    if view.beacons.is_empty() {
        measurements.push(Measured::BeaconNode {
            url: None,
            state: BeaconState::Unknown,
            latency_ms: None,
            head_delay_ms: None,
            replaced: false,
            unexpected: None,
            address_problem: None,
            blocks_error: None,
        });
    }

    measurements.extend(measure_execution_client(view));

    let clusters = Vec::from_iter(view.without_committees());
    if !clusters.is_empty() || view.node.ssv_operator.is_none() {
        measurements.push(measure_reachability(&clusters));
    }
    if let Some(operator) = &view.node.ssv_operator {
        measurements.push(Measured::SsvRegistry {
            registered: operator.number.is_some(),
            problem: operator.problem.clone(),
        });
        measurements.push(Measured::SsvPeers {
            peers: operator.peers,
            inbound: operator.inbound_peers,
            needed: operator.validators > 0,
            port: operator.port,
            discovery_port: operator.discovery_port,
        });
    }

    measurements
        .push(Measured::Disk { free_mib: machine.free_mib, full_in_days: machine.full_in_days });
    measurements.push(Measured::Memory { available_mib: machine.available_mib });
    let awake = view.node.awake.clone();
    measurements.push(Measured::Sleep { setting: machine.sleep, slept: machine.slept, awake });
    measurements
        .push(Measured::Power { source: machine.power, minutes_left: machine.minutes_left });

    // Starting after a reboot only matters with validators. A cluster that failed to start (because
    // its key is missing, for example) doesn't report its validators, so assume that it has some.
    if view.clusters.iter().any(|cluster| cluster.validators > 0) || !view.left_out.is_empty() {
        let guarded_folder = guarded_folder(view, machine);
        measurements
            .extend(machine.after_reboot.map(|starts| Measured::Reboot { starts, guarded_folder }));
    }
    let graded = measurements.into_iter().map(|measured| allow_for_wait(check(measured), view));
    graded.map(|check| add_firewall_advice(check, machine)).collect()
}

/// An SSV operator has to sync the registry and find peers after each start, so these checks only
/// warn while it waits. A wait that goes on for too long raises an alert.
fn allow_for_wait(mut check: Check, view: &NodeView) -> Check {
    let is_awaited =
        matches!(check.measured, Measured::SsvRegistry { .. } | Measured::SsvPeers { .. });
    if is_awaited && matches!(view.own_part(), OwnPart::Waits { .. }) {
        check.grade = check.grade.min(Grade::Amber);
    }
    check
}

/// Returns the folder of the Ethereum clients that Hearth runs, if it's in a location where macOS
/// can deny access to a background service.
fn guarded_folder(view: &NodeView, machine: &Machine) -> Option<String> {
    let has_service =
        matches!(machine.after_reboot?, AfterReboot::AtBoot | AfterReboot::AfterUnlock);
    let folder = &view.node.clients.as_ref()?.folder;
    let is_guarded = matches!(
        Vec::from_iter(folder.split('/')).as_slice(),
        ["", "Volumes", ..] | ["", "Users", _, "Desktop" | "Documents" | "Downloads", ..]
    );
    if machine.guards_folders && has_service && is_guarded { Some(folder.clone()) } else { None }
}

/// If the firewall has no rule for the node and no peer has got through, puts the advice about the
/// firewall first in the check's remedy.
fn add_firewall_advice(mut check: Check, machine: &Machine) -> Check {
    let is_about_ports =
        matches!(check.measured, Measured::Reachability { .. } | Measured::SsvPeers { .. });
    if machine.lacks_firewall_rule && is_about_ports && check.grade != Grade::Good {
        check.remedy = joined([Some(text!("reach.firewall")), check.remedy]);
    }
    check
}

/// Estimates the clock's offset from time servers, or else from the other operators' clocks.
fn measure_clock(clusters: &[ClusterView], machine: &Machine) -> Measured {
    if let Some(offset) = machine.clock_offset_ms {
        return Measured::Clock { offset_ms: Some(offset), source: ClockSource::TimeServers };
    }
    let seats = clusters.iter().flat_map(|cluster| &cluster.seats).filter(|seat| !seat.me);
    let mut offsets: Vec<i64> = seats.filter_map(|seat| seat.clock_offset_ms).collect();
    offsets.sort_unstable();
    // The median. Of two middle values the lower one is used, because nothing shows which of them
    // is wrong.
    match offsets.get(offsets.len().saturating_sub(1) / 2) {
        Some(median) if offsets.len() >= MIN_PEER_CLOCKS => {
            Measured::Clock { offset_ms: Some(*median), source: ClockSource::Operators }
        }
        _ => Measured::Clock { offset_ms: None, source: ClockSource::Unavailable },
    }
}

/// Whether every beacon node is known to be unusable. Returns `None` if there are no beacon nodes,
/// or if none is usable but some haven't been checked yet.
pub(crate) fn no_beacon_node(beacons: &[BeaconView]) -> Option<bool> {
    let has_usability = |usable| beacons.iter().any(|beacon| beacon.state.usable() == usable);
    if has_usability(Some(true)) {
        Some(false)
    } else if beacons.is_empty() || has_usability(None) {
        None
    } else {
        Some(true)
    }
}

fn measure_beacon_node(beacon: &BeaconView, none_usable: bool) -> Measured {
    Measured::BeaconNode {
        url: Some(beacon.url.clone()),
        state: beacon.state,
        unexpected: beacon.unexpected,
        address_problem: beacon.address_problem,
        latency_ms: beacon.latency_ms,
        head_delay_ms: beacon.head_delay_ms,
        replaced: beacon.state.usable() == Some(false) && !none_usable,
        blocks_error: beacon.blocks_error.clone(),
    }
}

fn measure_execution_client(view: &NodeView) -> Option<Measured> {
    // Until they're ready, the clients that Hearth runs have their own progress and alerts.
    if view.node.clients.as_ref().is_some_and(|clients| clients.stage != ClientsStage::Ready) {
        return None;
    }
    let client = view.node.execution_client.clone()?;
    Some(Measured::ExecutionClient { client, network: view.network_name() })
}

fn measure_reachability(clusters: &[&ClusterView]) -> Measured {
    let others = || clusters.iter().flat_map(|cluster| &cluster.seats).filter(|seat| !seat.me);
    let count = |reach: ConnectionPath| {
        let seats = others().filter(|seat| seat.is_online() && seat.path == reach);
        u8::try_from(seats.count()).unwrap_or(u8::MAX)
    };

    // All clusters are behind the same router, so the first one that knows its state will do.
    let router = clusters
        .iter()
        .map(|cluster| &cluster.router)
        .find(|router| **router != RouterState::Unknown);

    Measured::Reachability {
        dialed_in: others().filter(|seat| seat.dialed_in).map(|seat| seat.called()).collect(),
        direct: count(ConnectionPath::Direct),
        relayed: count(ConnectionPath::Relay),
        others: u8::try_from(others().count()).unwrap_or(u8::MAX),
        router: router.cloned().unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests;
