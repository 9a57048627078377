//! Operators that are connected but whose signatures are missing. They count as absent.

use std::collections::BTreeMap;

use hearth_api::beacons::BeaconView;
use hearth_api::drill::{DrillKind, DrillView};
use hearth_api::duty::DutyRecord;
use hearth_api::view::{ClusterStage, ClusterView, OperatorState, OperatorStatus};
use hearth_text::text;
use hearth_types::DutyKind;

use super::engine::MINUTE;

/// Attestation duties in a row without an operator's signature after which it counts as absent.
const MISSING: u32 = 8;
/// The same for this node, whose own signatures need no message.
const OWN_MISSING: u32 = 2;
/// Time without a signature after which there is an alert. A restarted node may have to wait for two epochs.
pub(super) const TOLD_AFTER_MS: u64 = 15 * MINUTE;

/// Operators whose signatures are in the latest attestation duties of a cluster.
#[derive(Debug, Default)]
pub(super) struct SignatureWatch {
    /// Duties with any signature.
    signed: u32,
    latest_ms: u64,
    operators: BTreeMap<u8, Operator>,
    /// Latest reason why this node's signer refused.
    refused: Option<String>,
}

/// State of one operator.
#[derive(Clone, Copy, Debug)]
struct Operator {
    /// [`SignatureWatch::signed`] and [`SignatureWatch::latest_ms`] at its last signature.
    at: (u32, u64),
    silent: bool,
    /// Whether it signed any duty since the start of this node.
    has_signed: bool,
    /// Whether it signed nothing for a live drill, at the last update.
    in_drill: bool,
}

impl Operator {
    const fn new(at: (u32, u64)) -> Self {
        Self { at, silent: false, has_signed: false, in_drill: false }
    }
}

impl SignatureWatch {
    /// Adds a finished duty. A duty without any signature shows nothing about a single operator.
    pub(super) fn take(&mut self, duty: &DutyRecord) {
        if duty.kind != DutyKind::Attester || duty.signers.is_empty() {
            return;
        }
        self.signed = self.signed.wrapping_add(1);
        self.latest_ms = duty.due_ms;
        // The first duty sets the time.
        let unknown = self.operators.values_mut().filter(|operator| operator.at.1 == 0);
        unknown.for_each(|operator| operator.at.1 = duty.due_ms);
        let operator = Operator { has_signed: true, ..Operator::new((self.signed, self.latest_ms)) };
        self.operators.extend(duty.signers.iter().map(|number| (*number, operator)));
    }

    /// Stores why this node did not sign.
    pub(super) fn refuse(&mut self, reason: &str) {
        self.refused = Some(reason.to_owned());
    }

    /// Whether an operator has signed any duty since the start of this node.
    pub(super) fn has_signed(&self, number: u8) -> bool {
        self.operators.get(&number).is_some_and(|operator| operator.has_signed)
    }

    /// Time of an operator's last signature, if it has stopped signing.
    pub(super) fn silent_since(&self, number: u8) -> Option<u64> {
        self.operators.get(&number).filter(|operator| operator.silent).map(|operator| operator.at.1)
    }

    /// Marks operators that do not sign. Adds why this node does not, unless another problem explains it.
    pub(super) fn show(&mut self, cluster: &mut ClusterView, beacons: &[BeaconView]) {
        cluster.silent = false;
        if cluster.stage == ClusterStage::Exited {
            return;
        }
        let now = (self.signed, self.latest_ms);
        let drills = &cluster.absences.drills;
        for seat in &mut cluster.seats {
            let operator = self.operators.entry(seat.number).or_insert(Operator::new(now));
            let connected = !matches!(seat.state, OperatorState::Offline | OperatorState::Unknown);
            let in_drill = drills.iter().any(|drill| withholds_signatures(drill, seat, beacons));
            // The last duty of a drill can arrive together with its end.
            let was_in_drill = std::mem::replace(&mut operator.in_drill, in_drill);
            let waits = seat.me && cluster.pause.is_some();
            if (!connected || waits || in_drill || was_in_drill) && !operator.silent {
                // Its absence is known. After its return it has as much time as the others.
                operator.at = now;
            }
            let missing = self.signed.wrapping_sub(operator.at.0);
            let most = if seat.me { OWN_MISSING } else { MISSING };
            operator.silent |= missing >= most;
            // Up to two duties of each stopped validator can follow each other.
            let stopped = cluster.signed_elsewhere;
            let is_stopped =
                stopped > 0 && (stopped >= cluster.validators || missing <= stopped.saturating_mul(2));
            let explained = beacons.iter().all(|beacon| beacon.state.usable() == Some(false))
                || cluster.other_chain > 0
                || is_stopped;
            if seat.me && operator.silent && cluster.refuses.is_none() && !explained {
                cluster.silent = true;
                cluster.refuses = Some(match &self.refused {
                    Some(reason) => text!("refuses.silentBecause", missing, reason),
                    None => text!("refuses.silent", missing),
                });
            }
            let idle = operator.silent || (seat.me && cluster.refuses.is_some());
            seat.state = match seat.state {
                OperatorState::Here | OperatorState::Slow if idle => OperatorState::NotSigning,
                OperatorState::NotSigning if !idle => OperatorState::Here,
                state => state,
            };
        }
    }
}

/// Whether an operator signs nothing because of this drill. Without its first beacon node, this node signs with
/// the next one.
fn withholds_signatures(drill: &DrillView, seat: &OperatorStatus, beacons: &[BeaconView]) -> bool {
    let has_another = seat.me && drill.kind == DrillKind::Unplug && beacons.len() > 1;
    drill.running && drill.operator == seat.number && !has_another
}
