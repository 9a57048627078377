//! The text of each health check in `checks.rs`: its title, its result, why it matters, and what to
//! do about it.

use hearth_api::beacons::{AddressProblem, BeaconState, ClientApi, UnexpectedResponse};
use hearth_api::checks::{
    AfterReboot, ClockSource, ExecutionClientState, ExecutionClientView, Grade, KeepAwake,
    Measured, PowerSource, RouterState, SleepSetting,
};
use hearth_text::{joined, text};
use hearth_types::Network;

use super::{grade, is_other_network};

pub(super) struct CheckTexts {
    pub(super) title: String,
    /// What was measured.
    pub(super) found: String,
    /// Why the check matters.
    pub(super) why: String,
    /// What the user can do about a bad result.
    pub(super) remedy: Option<String>,
}

/// Returns the texts for a measurement. Only an amber or red result includes a remedy.
pub(super) fn describe_measurement(measured: &Measured) -> CheckTexts {
    let needs_remedy = grade(measured) > Grade::Unknown;
    let words = match measured {
        Measured::Clock { offset_ms, source } => CheckTexts {
            title: text!("check.clock.title"),
            found: describe_clock(*offset_ms, *source),
            why: text!("check.clock.why"),
            remedy: Some(text!("check.clock.remedy")),
        },
        Measured::BeaconNode {
            url: Some(url),
            state: BeaconState::Ready,
            blocks_error: Some(error),
            ..
        } => CheckTexts {
            title: text!("check.beaconNode.title"),
            found: text!("check.beaconNode.noBlocks", url, error),
            why: text!("check.beaconNode.whyBlocks"),
            remedy: Some(text!("check.beaconNode.serveBlocks")),
        },
        Measured::BeaconNode {
            url,
            state,
            unexpected,
            address_problem,
            latency_ms,
            head_delay_ms,
            ..
        } => CheckTexts {
            title: text!("check.beaconNode.title"),
            found: describe_beacon_node(
                url.as_deref(),
                &beacon_state(*state, *unexpected),
                *latency_ms,
                *head_delay_ms,
            ),
            why: text!("check.beaconNode.why"),
            remedy: Some(if url.is_some() {
                beacon_remedy(*state, *unexpected, *address_problem)
            } else {
                text!("check.beaconNode.choose")
            }),
        },
        Measured::ExecutionClient { client, network } => {
            describe_execution_client(client, network.as_deref())
        }
        Measured::Reachability { dialed_in, direct, relayed, others, router } => CheckTexts {
            title: text!("check.reachability.title"),
            found: describe_reachability(dialed_in, *direct, *relayed, *others, router),
            why: text!("check.reachability.why"),
            remedy: Some(reachability_remedy(router)),
        },
        Measured::SsvPeers { peers, inbound, needed, port, discovery_port } => CheckTexts {
            title: text!("check.ssvPeers.title"),
            found: match (peers, needed) {
                (0, false) => text!("check.ssvPeers.idle"),
                _ => text!("check.ssvPeers.found", peers, inbound, port),
            },
            why: text!("check.ssvPeers.why"),
            remedy: Some(match discovery_port {
                0 => text!("check.ssvPeers.named", port),
                _ => text!("check.ssvPeers.remedy", port, discovery_port),
            }),
        },
        Measured::SsvRegistry { registered, problem } => CheckTexts {
            title: text!("check.ssvRegistry.title"),
            found: match problem {
                Some(reason) => text!("check.ssvRegistry.failed", reason),
                None if *registered => text!("check.ssvRegistry.current"),
                None => text!("check.ssvRegistry.unregistered"),
            },
            why: text!("check.ssvRegistry.why"),
            remedy: Some(text!("alert.ssvRegistry.action")),
        },
        Measured::Disk { free_mib, full_in_days } => CheckTexts {
            title: text!("check.disk.title"),
            found: match (free_mib, full_in_days) {
                (None, _) => text!("check.disk.unknown"),
                (Some(free), Some(days)) => {
                    text!("check.disk.fullSoon", size = format_size(*free), n = days)
                }
                (Some(free), None) => text!("check.disk.free", size = format_size(*free)),
            },
            why: text!("check.disk.why"),
            remedy: Some(text!("check.disk.remedy")),
        },
        Measured::Memory { available_mib } => CheckTexts {
            title: text!("check.memory.title"),
            found: match available_mib {
                None => text!("check.memory.unknown"),
                Some(free) => text!("check.memory.free", size = format_size(*free)),
            },
            why: text!("check.memory.why"),
            remedy: Some(text!("check.memory.remedy")),
        },
        Measured::Sleep { setting, slept, awake } => CheckTexts {
            title: text!("check.sleep.title"),
            found: describe_sleep(*setting, *slept, awake),
            why: text!("check.sleep.why"),
            remedy: Some(text!("check.sleep.remedy")),
        },
        Measured::Power { source, minutes_left } => CheckTexts {
            title: text!("check.power.title"),
            found: describe_power(*source, *minutes_left),
            why: text!("check.power.why"),
            remedy: Some(text!("check.power.remedy")),
        },
        Measured::Reboot { starts, guarded_folder } => {
            describe_reboot(*starts, guarded_folder.as_deref())
        }
    };
    if needs_remedy { words } else { CheckTexts { remedy: None, ..words } }
}

fn describe_reboot(starts: AfterReboot, guarded_folder: Option<&str>) -> CheckTexts {
    let turn_on = Some(text!("check.reboot.remedy"));
    let (found, remedy) = match starts {
        AfterReboot::AtBoot => (text!("check.reboot.atBoot"), None),
        AfterReboot::WithoutKey => {
            (text!("check.reboot.withoutKey"), Some(text!("check.reboot.moveKey")))
        }
        AfterReboot::AfterUnlock => {
            (text!("check.reboot.afterUnlock"), Some(text!("check.reboot.fileVault")))
        }
        AfterReboot::Unknown => (text!("check.reboot.unknown"), turn_on),
        AfterReboot::AtSignIn => (text!("check.reboot.atSignIn"), turn_on),
        AfterReboot::Never => (text!("check.reboot.never"), turn_on),
    };
    let guarded = guarded_folder.map(|path| text!("check.reboot.guarded", path));
    let grant = guarded.is_some().then(|| text!("check.reboot.grant"));
    CheckTexts {
        title: text!("check.reboot.title"),
        found: joined([Some(found), guarded]).unwrap_or_default(),
        why: text!("check.reboot.why"),
        remedy: joined([remedy, grant]),
    }
}

fn describe_clock(offset_ms: Option<i64>, source: ClockSource) -> String {
    let Some(offset) = offset_ms else { return text!("check.clock.unknown") };
    let source = match source {
        ClockSource::Operators => text!("check.clock.byOperators"),
        ClockSource::TimeServers | ClockSource::Unavailable => text!("check.clock.byServers"),
    };
    match offset {
        0 => text!("check.clock.exact", source),
        1.. => text!("check.clock.behind", offset, source),
        _ => text!("check.clock.ahead", offset = offset.unsigned_abs(), source),
    }
}

fn describe_beacon_node(
    url: Option<&str>,
    state: &str,
    latency: Option<u64>,
    head_delay: Option<u64>,
) -> String {
    let Some(url) = url else { return text!("check.beaconNode.none") };
    let latency = latency.map(|ms| text!("check.beaconNode.latency", ms)).unwrap_or_default();
    let head = head_delay
        .map(|ms| text!("check.beaconNode.headDelay", time = format_seconds(ms)))
        .unwrap_or_default();
    text!("check.beaconNode.found", url, state, latency, head)
}

/// Completes a sentence that begins with the address of a beacon node.
pub(crate) fn beacon_state(state: BeaconState, unexpected: Option<UnexpectedResponse>) -> String {
    match state {
        BeaconState::Unknown => text!("check.beaconNode.unknown"),
        BeaconState::Ready => text!("check.beaconNode.ready"),
        BeaconState::NoExecution => text!("check.beaconNode.noExecution"),
        BeaconState::Stalled => text!("check.beaconNode.stalled"),
        BeaconState::Refusing => text!("check.beaconNode.refusing"),
        BeaconState::Syncing => text!("check.beaconNode.syncing"),
        BeaconState::OtherNetwork => text!("check.beaconNode.otherNetwork"),
        BeaconState::Outdated => text!("check.beaconNode.outdated"),
        BeaconState::Silent => text!("check.beaconNode.silent"),
        BeaconState::UnexpectedResponse => {
            unexpected.unwrap_or(UnexpectedResponse::ServerError).describe(ClientApi::Beacon)
        }
    }
}

/// Advice for a beacon node in this state.
pub(crate) fn beacon_remedy(
    state: BeaconState,
    unexpected: Option<UnexpectedResponse>,
    address_problem: Option<AddressProblem>,
) -> String {
    if let Some(problem) = address_problem {
        return problem.remedy() + ".";
    }

    match state {
        BeaconState::Stalled => text!("check.beaconNode.findBlocks"),
        BeaconState::Refusing => text!("check.beaconNode.seeError"),
        BeaconState::Outdated => text!("check.beaconNode.update"),
        BeaconState::Syncing => text!("check.beaconNode.wait"),
        BeaconState::OtherNetwork => text!("check.beaconNode.chooseOther"),
        BeaconState::NoExecution => text!("check.beaconNode.startExecution"),
        BeaconState::Ready => text!("check.beaconNode.slow"),
        BeaconState::Unknown | BeaconState::Silent => text!("check.beaconNode.start"),
        BeaconState::UnexpectedResponse => {
            unexpected.unwrap_or(UnexpectedResponse::ServerError).remedy(ClientApi::Beacon) + "."
        }
    }
}

fn describe_execution_client(client: &ExecutionClientView, network: Option<&str>) -> CheckTexts {
    let url = &client.url;
    let (found, remedy) = match &client.state {
        ExecutionClientState::Responds { chain_id } => {
            let chain = match Network::public().find(|it| it.chain_id == *chain_id) {
                Some(public) => public.name,
                None => text!("check.executionClient.chain", chain_id),
            };
            match network {
                Some(network) if is_other_network(*chain_id, Some(network)) => (
                    text!("check.executionClient.otherNetwork", url, chain, network),
                    Some(text!("check.executionClient.chooseOther", network)),
                ),
                _ => (text!("check.executionClient.found", url, chain), None),
            }
        }
        ExecutionClientState::PortClosed { port } => (
            text!("check.executionClient.closedPort", port),
            Some(text!("check.executionClient.start")),
        ),
        ExecutionClientState::Unusable { reason } => (
            text!("task.unusableExecutionClient", diagnosis = reason),
            Some(text!("check.executionClient.checkAddress")),
        ),
    };
    CheckTexts {
        title: text!("check.executionClient.title"),
        found,
        why: text!("check.executionClient.why"),
        remedy,
    }
}

fn describe_reachability(
    dialed_in: &[String],
    direct: u8,
    relayed: u8,
    others: u8,
    router: &RouterState,
) -> String {
    let found = match dialed_in {
        [] if others == 0 => text!("check.reachability.noCluster"),
        [] if direct > 0 => text!("check.reachability.outgoing", direct, others),
        [] if relayed > 0 => text!("check.reachability.relay"),
        [] => text!("check.reachability.none"),
        names => text!("check.reachability.direct", names = names.join(", ")),
    };
    match router {
        RouterState::Unknown => found,
        RouterState::Silent => text!("check.router.silent", found),
        RouterState::Refuses { reason } => {
            // The reason comes from the router, so strip control characters and limit its length.
            let reason: String = reason.chars().filter(|c| !c.is_control()).take(80).collect();
            text!("check.router.refuses", found, reason = reason.trim_end_matches('.'))
        }
        RouterState::Nested { address } if address == "0.0.0.0" => {
            text!("check.router.noAddress", found)
        }
        RouterState::Nested { address } => text!("check.router.nested", found, address),
        RouterState::Open { outside } => {
            text!("check.router.open", found, addresses = outside.join(", "))
        }
    }
}

fn reachability_remedy(router: &RouterState) -> String {
    match router {
        RouterState::Nested { .. } => text!("check.router.nestedRemedy"),
        RouterState::Silent | RouterState::Refuses { .. } => text!("check.router.remedy"),
        RouterState::Unknown | RouterState::Open { .. } => text!("check.reachability.remedy"),
    }
}

fn describe_sleep(setting: SleepSetting, slept: u32, awake: &KeepAwake) -> String {
    let known = match setting {
        SleepSetting::Unknown => text!("check.sleep.unknown"),
        SleepSetting::Never => text!("check.sleep.never"),
        SleepSetting::WhenIdle { minutes: 0 } => text!("check.sleep.whenIdle"),
        SleepSetting::WhenIdle { minutes } => text!("check.sleep.afterMinutes", n = minutes),
    };
    let slept = (slept > 0).then(|| text!("check.sleep.slept", n = slept));
    let awake = match awake {
        KeepAwake::Held => Some(text!("check.sleep.keptAwake")),
        KeepAwake::TurnedOff if setting != SleepSetting::Never => {
            Some(text!("check.sleep.turnedOff"))
        }
        KeepAwake::Refused { reason } if setting != SleepSetting::Never => {
            Some(text!("check.sleep.refused", reason))
        }
        _ => None,
    };
    [slept, Some(known), awake].into_iter().flatten().collect::<Vec<_>>().join(" ")
}

fn describe_power(source: PowerSource, minutes_left: Option<u32>) -> String {
    match (source, minutes_left) {
        (PowerSource::Unknown, _) => text!("check.power.unknown"),
        (PowerSource::MainsOnly, _) => text!("check.power.mainsOnly"),
        (PowerSource::Mains, _) => text!("check.power.mains"),
        (PowerSource::Battery, Some(minutes)) => text!("check.power.batteryMinutes", n = minutes),
        (PowerSource::Battery, None) => text!("check.power.battery"),
    }
}

fn format_size(mib: u64) -> String {
    match mib {
        ..1_024 => format!("{mib} MiB"),
        _ => format!("{}.{} GiB", mib / 1_024, mib % 1_024 * 10 / 1_024),
    }
}

fn format_seconds(ms: u64) -> String {
    format!("{}.{} s", ms / 1_000, ms % 1_000 / 100)
}
