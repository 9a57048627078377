//! Runbooks: the troubleshooting steps for each kind of alert.
//!
//! Each step is built with `step(text, done, action)`. `done` says whether the step is complete,
//! and is `None` if the node can't tell. `action` is something that the user can open, run or copy.
//!
//! The harmless steps come first, and lead up to the end of the alert. Only an irreversible last
//! resort comes after that.

mod clients;
mod commands;
mod examples;
mod handbook;
mod offline;
mod safe;

use hearth_api::alerts::AlertKind;
use hearth_api::beacons::BeaconState;
use hearth_api::checks::{Grade, Measured};
use hearth_api::duty::DutyStage;
use hearth_api::runbook::{RunbookStep, StepAction, StepPlace};
use hearth_api::view::{ClusterView, NodeView, OperatorState, OperatorStatus};
use hearth_text::{listed, text};
use hearth_types::ClockAccuracy;
use hearth_types::system::System;

use crate::alerts::{CostOfWaiting, Definition, Steps, definition};
use crate::checks::{DISK_LOW_MIB, beacon_remedy};
#[cfg(test)]
pub(crate) use examples::examples;
pub use examples::is_alert_code;
pub use handbook::handbook;

/// The node's current state, which decides which steps apply and which are already done.
#[derive(Clone, Copy, Debug)]
pub struct Situation<'a> {
    /// View of the node.
    pub view: &'a NodeView,
    /// Cluster of the alert. `None`: it concerns the whole node.
    pub cluster: Option<&'a ClusterView>,
    /// Whether the condition of the alert has ended.
    pub over: bool,
    /// Stage at which most of the latest missed duties stopped.
    pub stopped_at: Option<DutyStage>,
    /// System of the node's computer.
    pub system: System,
}

/// Returns the troubleshooting steps for an alert, at most [`hearth_api::alerts::MAX_STEPS`].
pub fn runbook(kind: &AlertKind, now: &Situation<'_>) -> Vec<RunbookStep> {
    let Definition { steps, action, .. } = definition(kind);
    let has_last_resort = matches!(steps, Steps::TooFew { .. }) && !now.over;
    let mut steps = match steps {
        Steps::Action => vec![step(action.unwrap_or_else(|| text!("runbook.nothing")), None, None)],
        Steps::Split => vec![step(action.unwrap_or_default(), None, open(StepPlace::Split))],
        Steps::Refuses { reason } => now.refuses(reason),
        Steps::TooFew { needed, missing } => now.too_few(needed, missing),
        Steps::DutiesMissed => now.duties_missed(),
        Steps::LostPayload => now.lost_payload(),
        Steps::OperatorOffline { seat, name } => now.operator_offline(seat, name),
        Steps::NoBeaconNode { is_outdated, state } => now.no_beacon_node(is_outdated, state),
        Steps::BeaconAddress => now.beacon_address(action.unwrap_or_default()),
        Steps::ClockOff => now.clock_off(),
        Steps::DiskLow => now.disk_low(),
        Steps::Clients(topic) => clients::steps(topic),
        Steps::ClientOutOfMemory => clients::out_of_memory(now.system),
        Steps::ClientKilled => clients::killed(now.system),
        Steps::OtherChain => now.other_chain(),
        Steps::NoFinality => vec![
            step(text!("runbook.stayOnline"), None, None),
            step(text!("runbook.compareFinality"), None, None),
            step(text!("runbook.finalizesAgain"), None, None),
        ],
        Steps::SignedTwice => now.signed_twice(),
        Steps::SafeChanged => now.safe_changed(),
        Steps::SafeTransaction => now.safe_transaction(),
        Steps::Equivocated { name } => now.equivocated(name),
    };

    // The last step always stands for the end of the problem.
    if let Some(last) = steps.last_mut() {
        last.done = Some(now.over);
    }

    // The forced exit comes after the step that waits for the problem to end, so it's never
    // highlighted as the next step.
    if has_last_resort {
        steps.push(step(text!("runbook.forceExit"), None, open(StepPlace::ForceExit)));
    }
    steps
}

/// Says what it can cost if the user puts off the steps.
pub fn describe_cost_of_waiting(kind: &AlertKind, now: &Situation<'_>) -> String {
    match definition(kind).waiting {
        CostOfWaiting::Misses if now.view.node.lacks_finality => text!("runbook.wait.leak"),
        CostOfWaiting::Misses => now.cost_of_misses(),
        CostOfWaiting::Slashing => text!("runbook.wait.slashing"),
        CostOfWaiting::Doppelganger => text!("runbook.wait.doppelganger"),
        CostOfWaiting::Theft => text!("shared.runbook.waitTheft"),
        CostOfWaiting::Fees => text!("runbook.wait.fees"),
        CostOfWaiting::Spare => text!("runbook.wait.spare"),
        CostOfWaiting::Upgrade => text!("runbook.wait.upgrade"),
        CostOfWaiting::SsvFees => text!("runbook.wait.ssvFees"),
        CostOfWaiting::Izar => text!("runbook.wait.izar"),
        CostOfWaiting::Split => text!("runbook.wait.split"),
        CostOfWaiting::LockedStake => text!("runbook.wait.lockedStake"),
        CostOfWaiting::ForeignKey => text!("runbook.wait.foreignKey"),
        CostOfWaiting::UpgradeBlocks => text!("runbook.wait.upgradeBlocks"),
        CostOfWaiting::ClientVersion => text!("runbook.wait.clientVersion"),
        CostOfWaiting::Nothing => text!("runbook.wait.nothing"),
        CostOfWaiting::LeftOut => text!("runbook.wait.leftOut"),
        CostOfWaiting::Unread => text!("runbook.wait.unread"),
    }
}

fn step(say: String, done: Option<bool>, then: Option<StepAction>) -> RunbookStep {
    RunbookStep { say, done, then }
}

const fn open(place: StepPlace) -> Option<StepAction> {
    Some(StepAction::Open { place })
}

fn run(command: impl Into<String>) -> Option<StepAction> {
    Some(StepAction::Run { command: command.into() })
}

const fn copy(text: String) -> Option<StepAction> {
    Some(StepAction::Copy { text })
}

impl Situation<'_> {
    /// The steps for a cluster with too few operators online.
    fn too_few(&self, needed: u8, missing: &[String]) -> Vec<RunbookStep> {
        let names = missing.join(", ");
        let absent = |seat: &&OperatorStatus| {
            !seat.me && matches!(seat.state, OperatorState::Offline | OperatorState::NotSigning)
        };
        let seats = self.cluster.into_iter().flat_map(|cluster| &cluster.seats).filter(absent);
        let note =
            self.message_to_absent(&names, &seats.map(|seat| seat.number).collect::<Vec<_>>());
        vec![
            self.internet_step(),
            step(text!("runbook.write", names), None, copy(note)),
            step(text!("runbook.call"), None, None),
            step(text!("runbook.enoughOnline", needed), None, open(StepPlace::Cluster)),
        ]
    }

    /// The steps for a node that must not sign.
    fn refuses(&self, reason: &str) -> Vec<RunbookStep> {
        let mut steps = vec![step(text!("runbook.reason", reason), None, None), self.clock_step()];
        let may_resume =
            |cluster: &ClusterView| cluster.slashed > 0 || cluster.signed_elsewhere > 0;
        // An alert without a cluster may be about an outage of the SSV operator, and then there is
        // nothing to resume.
        if self.cluster.map_or(self.view.own_part().obstacle().is_none(), may_resume) {
            steps.push(step(text!("runbook.resumeIfKnown"), None, run(self.resume_command())));
        }
        steps.push(step(text!("runbook.signsAgain"), None, open(StepPlace::Log)));
        steps
    }

    /// The steps for missed duties. They depend on the stage at which most of the duties stopped.
    fn duties_missed(&self) -> Vec<RunbookStep> {
        let stage = self.stopped_at.map(|stage| match stage {
            DutyStage::Fetch => text!("runbook.stage.fetch"),
            DutyStage::Agree => text!("runbook.stage.agree"),
            DutyStage::Sign => text!("runbook.stage.sign"),
            DutyStage::Collect => text!("runbook.stage.collect"),
            DutyStage::Submit => text!("runbook.stage.submit"),
        });
        let mut steps = vec![match stage {
            Some(stage) => {
                step(text!("runbook.stoppedAt", stage), Some(true), open(StepPlace::Misses))
            }
            None => step(text!("runbook.findStage"), None, open(StepPlace::Misses)),
        }];
        steps.extend(self.validator_client_step());
        steps.extend(match self.stopped_at {
            Some(DutyStage::Fetch | DutyStage::Submit) => {
                vec![self.beacon_node_step(), self.second_beacon_node_step()]
            }
            Some(DutyStage::Agree | DutyStage::Collect) => {
                vec![self.internet_step(), self.clock_step()]
            }
            Some(DutyStage::Sign) => {
                vec![step(text!("runbook.seeRefusal"), None, open(StepPlace::Log))]
            }
            None => vec![self.beacon_node_step(), self.clock_step()],
        });
        steps.push(step(text!("runbook.twoGoodDuties"), None, open(StepPlace::Misses)));
        steps
    }

    /// The steps for a block that is on chain without its payload. Only one operator publishes the
    /// payload, so the cause may be on another operator's computer.
    fn lost_payload(&self) -> Vec<RunbookStep> {
        vec![
            step(text!("runbook.findPayloadPublisher"), None, open(StepPlace::Misses)),
            step(text!("runbook.checkPayloadUpload"), None, None),
            self.beacon_node_step(),
            step(text!("runbook.twoGoodDuties"), None, open(StepPlace::Misses)),
        ]
    }

    /// The step for validator clients that send no selection proofs. If this node's own client is
    /// one of them, only that one is mentioned.
    fn validator_client_step(&self) -> Option<RunbookStep> {
        let lacking =
            Vec::from_iter(self.cluster?.seats.iter().filter(|seat| seat.lacks_selections));
        if lacking.is_empty() {
            return None;
        }
        let say = if lacking.iter().any(|seat| seat.me) {
            text!("runbook.ownSelections")
        } else {
            let names = Vec::from_iter(lacking.iter().map(|seat| seat.called()));
            text!("runbook.selections", names = listed(&names))
        };
        Some(step(say, None, None))
    }

    fn no_beacon_node(&self, is_outdated: bool, state: BeaconState) -> Vec<RunbookStep> {
        let beacon_node = self.beacon_node_step();
        let is_disk = |measured: &Measured| matches!(measured, Measured::Disk { .. });
        // A beacon node that responds is certainly running. If it doesn't respond, the node can't
        // tell.
        let runs = beacon_node.done.filter(|answers| *answers);
        let mut steps = Vec::new();
        if is_outdated {
            steps.push(step(text!("runbook.updateBeaconNode"), None, None));
        }
        if matches!(state, BeaconState::NoExecution | BeaconState::Stalled | BeaconState::Refusing)
        {
            steps.push(step(beacon_remedy(state, None, None), None, open(StepPlace::Beacons)));
        }
        steps.extend([
            beacon_node,
            step(text!("runbook.programRuns"), runs, run(commands::find_beacon_nodes(self.system))),
            step(text!("runbook.diskHasSpace"), self.check_passes(is_disk), None),
            self.second_beacon_node_step(),
            step(text!("runbook.followsHead"), None, Some(StepAction::Measure)),
        ]);
        steps
    }

    fn beacon_address(&self, remedy: String) -> Vec<RunbookStep> {
        vec![
            step(remedy, None, open(StepPlace::Beacons)),
            self.beacon_node_step(),
            self.second_beacon_node_step(),
            step(text!("runbook.followsHead"), None, Some(StepAction::Measure)),
        ]
    }

    fn clock_off(&self) -> Vec<RunbookStep> {
        let limit_ms = ClockAccuracy::ACCEPTABLE_MS;
        vec![
            step(text!("runbook.setClock"), None, run(commands::set_clock(self.system))),
            step(text!("runbook.clockWithin", limit_ms), None, Some(StepAction::Measure)),
        ]
    }

    fn disk_low(&self) -> Vec<RunbookStep> {
        vec![
            step(
                text!("runbook.findLargeFolders"),
                None,
                run(commands::find_large_folders(self.system)),
            ),
            step(text!("runbook.prune"), None, None),
            step(text!("runbook.diskAbove", mib = DISK_LOW_MIB), None, Some(StepAction::Measure)),
        ]
    }

    fn other_chain(&self) -> Vec<RunbookStep> {
        let question = text!("runbook.askClientsNote", cluster = self.cluster_name());
        vec![
            step(text!("runbook.askClients"), None, copy(question)),
            step(text!("runbook.updateClients"), None, None),
            step(text!("runbook.keepRefusing"), None, None),
            step(text!("runbook.sameChain"), None, open(StepPlace::Beacons)),
        ]
    }

    /// The steps for a validator that two different clients have signed for.
    fn signed_twice(&self) -> Vec<RunbookStep> {
        let warning = text!("runbook.signedTwiceNote", cluster = self.cluster_name());
        vec![
            step(text!("runbook.stopOthers"), None, None),
            step(text!("runbook.findSigners"), None, run(commands::find_signers(self.system))),
            step(text!("runbook.tellOthers"), None, copy(warning)),
            step(text!("runbook.exitIfUnknown"), None, open(StepPlace::Exit)),
            step(text!("runbook.resume"), None, run(self.resume_command())),
        ]
    }

    fn equivocated(&self, name: &str) -> Vec<RunbookStep> {
        let question = text!("runbook.equivocatedNote", name, cluster = self.cluster_name());
        vec![
            step(text!("runbook.askForCopies", name), None, copy(question)),
            step(text!("runbook.sendProof", name), None, None),
            step(text!("runbook.quietForDay", name), None, None),
        ]
    }

    /// The step that checks the internet connection. It's done if an operator or a time server
    /// responds.
    fn internet_step(&self) -> RunbookStep {
        let mut others =
            self.view.clusters.iter().flat_map(|cluster| &cluster.seats).filter(|seat| !seat.me);
        let sees_operator = others.any(OperatorStatus::is_online);
        let has_time =
            |measured: &Measured| matches!(measured, Measured::Clock { offset_ms: Some(_), .. });
        let is_online =
            sees_operator || self.view.checks.iter().any(|check| has_time(&check.measured));
        step(text!("runbook.internet"), Some(is_online), None)
    }

    fn clock_step(&self) -> RunbookStep {
        let is_clock = |measured: &Measured| matches!(measured, Measured::Clock { .. });
        step(
            text!("runbook.clock"),
            self.check_passes(is_clock),
            run(commands::set_clock(self.system)),
        )
    }

    /// The step that checks whether a beacon node responds at its address.
    fn beacon_node_step(&self) -> RunbookStep {
        let beacons = &self.view.beacons;
        let answers = |state| {
            !matches!(
                state,
                BeaconState::Silent | BeaconState::UnexpectedResponse | BeaconState::Unknown
            )
        };
        let is_there = beacons.iter().any(|beacon| answers(beacon.state));
        // A URL whose password was redacted with "…" can't be used in a test command.
        let url = beacons.iter().map(|beacon| beacon.url.as_str()).find(|url| !url.contains('…'));
        let test = url.map(|url| commands::test_beacon_node(self.system, url));
        let then = test.map_or(open(StepPlace::Beacons), run);
        step(text!("runbook.beaconNodeAnswers"), Some(is_there), then)
    }

    fn second_beacon_node_step(&self) -> RunbookStep {
        let has_spare = self.view.beacons.len() > 1;
        step(text!("runbook.secondBeaconNode"), Some(has_spare), open(StepPlace::Beacons))
    }

    /// Whether the first matching health check found no serious problem. Returns `None` if it
    /// hasn't been measured.
    fn check_passes(&self, wanted: impl Fn(&Measured) -> bool) -> Option<bool> {
        let check = self.view.checks.iter().find(|check| wanted(&check.measured))?;
        (check.grade != Grade::Unknown).then_some(check.grade < Grade::Red)
    }

    /// A message that the user can send to the operators whose signatures are missing. If any of
    /// them runs Charon, the message includes Charon's commands.
    fn message_to_absent(&self, names: &str, numbers: &[u8]) -> String {
        let note = text!("runbook.note", names, cluster = self.cluster_name());
        let seats = self.cluster.into_iter().flat_map(|cluster| &cluster.seats);
        let runs_charon = |seat: &OperatorStatus| {
            numbers.contains(&seat.number) && seat.client.as_deref() == Some("charon")
        };
        if seats.into_iter().any(runs_charon) { text!("runbook.noteCharon", note) } else { note }
    }

    fn cluster_name(&self) -> String {
        self.cluster.map_or_else(|| text!("runbook.ourCluster"), |cluster| cluster.name.clone())
    }

    /// The command that resumes signing. It only names the cluster if the node has several.
    fn resume_command(&self) -> String {
        let named = if self.view.clusters.len() > 1 { self.cluster } else { None };
        commands::resume(self.system, named.map(|cluster| cluster.id))
    }

    fn cost_of_misses(&self) -> String {
        let miss = self.cluster.and_then(|cluster| cluster.earnings.miss);
        match miss.zip(self.view.network.as_ref()) {
            Some((miss, network)) => {
                text!("runbook.wait.amount", amount = network.coin.estimate(miss.attestation.get()))
            }
            None => text!("runbook.wait.misses"),
        }
    }
}

#[cfg(test)]
mod tests;
