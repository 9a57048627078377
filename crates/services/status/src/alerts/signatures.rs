//! Tracks which operators signed a cluster's latest attestations. This is the evidence for each
//! operator's state, and for the alert about an operator that is online but not signing. After
//! Izar, when attestations are rare, each trial signature counts like one.
//!
//! A *seat* is one operator's place in the cluster. A *self-report* is an operator's own statement
//! that it isn't signing at the moment. A *drill* is a deliberate failure test, in which an
//! operator withholds its signatures.

use std::collections::BTreeMap;

use hearth_api::beacons::BeaconView;
use hearth_api::drill::{DrillKind, DrillView};
use hearth_api::duty::DutyRecord;
use hearth_api::feature::Feature;
use hearth_api::view::{ClusterStage, ClusterView, OperatorStatus};
use hearth_api::xmss_splits::TrialView;
use hearth_text::text;
use hearth_types::{DutyKind, MINUTE_MS, ShareIndex};

use crate::operator_state::{Signatures, operator_state};

/// An operator counts as absent after this many attestation duties in a row without its signature.
const ABSENT_AFTER: u32 = 2;
/// After this many unsigned attestation duties in a row, an operator counts as `silent`. That can
/// raise an alert, and reconnecting no longer resets the operator's state to unknown.
const MAX_UNSIGNED_DUTIES: u32 = 8;
/// The lower limit for this node itself, whose own signatures don't have to cross the network.
const MAX_OWN_UNSIGNED_DUTIES: u32 = 2;
/// How long an operator must go without a signature before there is an alert. This leaves room for
/// a restarted node, which may have to wait for two epochs.
pub(super) const SILENCE_ALERT_MS: u64 = 15 * MINUTE_MS;

/// Operators whose signatures are in the latest attestation duties of a cluster.
#[derive(Debug, Default)]
pub(super) struct SignatureTracker {
    /// How many attestation duties had at least one signature.
    signed_duties: u32,
    /// The due time of the latest of those duties.
    latest_ms: u64,
    /// Latest time at which doppelganger protection held back a validator at this node.
    doppelganger_wait_ms: Option<u64>,
    /// Due time of the latest duty, with or without signatures.
    attempted_ms: u64,
    operators: BTreeMap<u8, Operator>,
    /// Operators needed to sign, at the last update.
    needed: u8,
    /// Latest reason why this node's signer refused.
    refused: Option<String>,
    /// The time of the latest trial signature that has been counted.
    trial_ms: Option<u64>,
}

/// A position in the cluster's sequence of signed attestation duties.
#[derive(Clone, Copy, Debug)]
struct DutyPosition {
    /// The value of [`SignatureTracker::signed_duties`] at this position.
    signed_duties: u32,
    /// The due time of the duty at this position, or 0 before the first duty.
    due_ms: u64,
}

/// What this node has observed of one operator.
#[derive(Clone, Copy, Debug)]
struct Operator {
    /// The position from which the operator's unsigned duties are counted: its last signature, or
    /// the last time that it had a known reason not to sign.
    baseline: DutyPosition,
    /// Whether the operator has left too many duties in a row unsigned. Only a signature clears
    /// this.
    silent: bool,
    /// Whether the operator was withholding its signatures for a drill at the last update.
    in_drill: bool,
    /// The due time of the latest duty that the operator signed.
    signed_ms: Option<u64>,
    /// How many duties in a row the others have signed without this operator since it connected.
    /// Duties during a self-report don't count.
    skipped: u32,
    /// Like `skipped`, for duties without a decision in which the operator sent no consensus
    /// message.
    unheard: u32,
    /// Since when a signature has been expected from the operator: the start of its latest
    /// connection, or the end of a wait that it reported before skipping any duty.
    expected_since_ms: u64,
    /// Whether the operator had a self-report at the last update.
    had_report: bool,
    /// Whether the operator was connected at the last update.
    was_connected: bool,
    /// When the operator last disconnected. Earlier signatures prove nothing, because it may have
    /// come back with different clients or files.
    lost_ms: Option<u64>,
}

impl Operator {
    const fn new(baseline: DutyPosition) -> Self {
        Self {
            baseline,
            silent: false,
            in_drill: false,
            signed_ms: None,
            skipped: 0,
            unheard: 0,
            expected_since_ms: 0,
            had_report: false,
            was_connected: false,
            lost_ms: None,
        }
    }

    /// Updates the operator's record from its current connection and self-report.
    fn observe(&mut self, seat: &OperatorStatus, now_ms: u64) {
        let is_connected = seat.me || seat.connected == Some(true);
        if self.was_connected && !is_connected {
            self.lost_ms = Some(now_ms);
        }
        let is_excused = self.had_report && self.skipped == 0 && self.unheard == 0;
        if is_excused || !self.was_connected {
            self.expected_since_ms = now_ms;
        }

        // If the clock was ahead and has been corrected, `lost_ms` could lie in the future.
        self.lost_ms = self.lost_ms.map(|lost_ms| lost_ms.min(now_ms));
        self.was_connected = is_connected;
        self.had_report = seat.self_report.is_some();

        // A peer can't erase the evidence against it by sending a self-report. Only this node's own
        // self-report resets the counts.
        if !is_connected || (seat.me && self.had_report) {
            self.skipped = 0;
            self.unheard = 0;
        }
    }
}

impl SignatureTracker {
    const fn position(&self) -> DutyPosition {
        DutyPosition { signed_duties: self.signed_duties, due_ms: self.latest_ms }
    }

    /// Records who signed a finished duty. Only attestations count. A duty without any signature is
    /// no evidence for or against any operator.
    pub(super) fn record_signers(&mut self, duty: &DutyRecord) {
        if duty.kind == DutyKind::Attester {
            self.record(duty.due_ms, &duty.signers, &[]);
        }
    }

    /// Counts a trial signature, unless that has been done. An operator that answered in vain isn't
    /// blamed, because the wrong parts may be another's.
    fn record_trial(&mut self, trial: &TrialView) {
        if self.trial_ms.replace(trial.at_ms) == Some(trial.at_ms) {
            return;
        }

        let numbers = |proven: bool| {
            let operators = trial.operators.iter().filter(|operator| operator.proven == proven);
            Vec::from_iter(operators.map(|operator| operator.number))
        };
        self.record(trial.at_ms, &numbers(true), &numbers(false));
    }

    /// Records a signature that was due at `due_ms`. It's no evidence about the `excused` operators.
    fn record(&mut self, due_ms: u64, signers: &[u8], excused: &[u8]) {
        self.attempted_ms = due_ms;
        if signers.is_empty() {
            return;
        }

        self.signed_duties = self.signed_duties.wrapping_add(1);
        self.latest_ms = due_ms;

        // Operators that were added before the first duty take their baseline time from it.
        let unknown = self.operators.values_mut().filter(|operator| operator.baseline.due_ms == 0);
        unknown.for_each(|operator| operator.baseline.due_ms = due_ms);

        // Count the duty as skipped for everyone, and then reset the count of those who signed it.
        for (number, operator) in &mut self.operators {
            if excused.contains(number) {
                operator.baseline.signed_duties = operator.baseline.signed_duties.wrapping_add(1);
            } else if !operator.had_report {
                operator.skipped = operator.skipped.saturating_add(1);
            }
        }
        let current = self.position();
        for number in signers {
            let operator = self.operators.entry(*number).or_insert(Operator::new(current));
            operator.baseline = current;
            operator.silent = false;
            operator.signed_ms = Some(due_ms);
            operator.skipped = 0;
            operator.unheard = 0;
        }
    }

    /// Records which peers took no part in a failed consensus on an attestation.
    pub(super) fn record_unheard(&mut self, unheard: &[ShareIndex]) {
        let connected = unheard
            .iter()
            .filter_map(|share| self.operators.get(&share.get()))
            .filter(|operator| operator.was_connected);
        // If the unheard peers are enough for a quorum, they may be signing among themselves while
        // this node has a wrong clock or follows another chain. So they aren't blamed.
        if unheard.is_empty() || connected.count() >= usize::from(self.needed) {
            return;
        }

        for (number, operator) in
            self.operators.iter_mut().filter(|(_, operator)| !operator.had_report)
        {
            let is_unheard = unheard.iter().any(|share| share.get() == *number);
            operator.unheard = if is_unheard { operator.unheard.saturating_add(1) } else { 0 };
        }
    }

    /// Stores why this node did not sign.
    pub(super) fn record_refusal(&mut self, reason: &str) {
        self.refused = Some(reason.to_owned());
    }

    /// Whether an operator has signed any duty since the start of this node.
    pub(super) fn has_signed(&self, number: u8) -> bool {
        self.operators.get(&number).is_some_and(|operator| operator.signed_ms.is_some())
    }

    /// Time of an operator's last signature, if it has stopped signing.
    pub(super) fn silent_since(&self, number: u8) -> Option<u64> {
        self.operators
            .get(&number)
            .filter(|operator| operator.silent)
            .map(|operator| operator.baseline.due_ms)
    }

    /// Sets the state of each operator in `cluster`. `proof_ms` is how long a signature counts as
    /// proof that an operator is signing.
    pub(super) fn set_states(&self, cluster: &mut ClusterView, now_ms: u64, proof_ms: u64) {
        // After the last exit a cluster stays active for a sync committee, but no attestation will
        // come.
        let has_stopped_attesting = cluster.needed_until_ms.is_some() && cluster.leaving.is_none();
        let evidence = |seat: &OperatorStatus| match cluster.stage {
            _ if seat.me && cluster.refuses.is_some() => Signatures::Missing,
            ClusterStage::Exited => Signatures::NotDue,
            _ if sits_out(cluster, seat, now_ms) => Signatures::Missing,
            // A cluster that is still queued has no signatures due, so a connection is enough. SSV
            // committees are excluded, because gossip has no connection that could show an idle
            // operator.
            ClusterStage::Queued if !cluster.has(Feature::OperatorKey) => Signatures::NotDue,
            _ => match self.signatures(cluster, seat, now_ms.saturating_sub(proof_ms)) {
                Signatures::Awaited if has_stopped_attesting => Signatures::NotDue,
                signatures => signatures,
            },
        };
        let evidence: Vec<_> = cluster.seats.iter().map(evidence).collect();
        for (seat, signatures) in cluster.seats.iter_mut().zip(evidence) {
            seat.state = operator_state(seat, signatures);
        }

        // With too few operators left for consensus, no signatures can be expected from them.
        let remaining: Vec<_> = cluster.seats.iter_mut().filter(|seat| !seat.is_absent()).collect();
        if remaining.len() < usize::from(cluster.needed) {
            for seat in remaining {
                seat.state = operator_state(seat, Signatures::NotDue);
            }
        }
    }

    /// What the signatures show about an operator. Signatures before `oldest_ms` don't count.
    fn signatures(
        &self,
        cluster: &ClusterView,
        seat: &OperatorStatus,
        oldest_ms: u64,
    ) -> Signatures {
        let Some(operator) = self.operators.get(&seat.number) else { return Signatures::Awaited };
        // Only a signature since the operator last disconnected counts as proof.
        let proven_at_ms =
            operator.signed_ms.filter(|signed_ms| Some(*signed_ms) > operator.lost_ms);
        let is_outdated = proven_at_ms.unwrap_or(operator.expected_since_ms) < oldest_ms;
        match operator.skipped.saturating_add(operator.unheard) {
            _ if operator.silent => Signatures::Missing,
            ABSENT_AFTER.. => Signatures::Missing,
            1.. if is_outdated => Signatures::Missing,
            // This node needs no proof about itself, because it knows when something keeps it from
            // signing. That doesn't hold for a split, whose parts it can't check alone.
            0 if seat.me && !cluster.signs_with_splits() => Signatures::Recent,
            0 if proven_at_ms == Some(self.attempted_ms) && !is_outdated => Signatures::Recent,
            _ => Signatures::Awaited,
        }
    }

    /// Updates each operator's record from the view. If this node's own signatures are missing and
    /// no other problem explains it, this also sets `cluster.silent` and `cluster.refuses`.
    pub(super) fn observe(
        &mut self,
        cluster: &mut ClusterView,
        beacons: &[BeaconView],
        now_ms: u64,
    ) {
        self.needed = cluster.needed;
        cluster.silent = false;
        if cluster.stage == ClusterStage::Exited {
            return;
        }

        if let Some(trial) = cluster.trial_after_izar() {
            self.record_trial(trial);
        }

        let current = self.position();
        if cluster.waiting_validators > 0 {
            self.doppelganger_wait_ms = Some(now_ms);
        }
        // Doppelganger protection may have kept this node from signing the latest duty.
        let may_have_sat_out = self.doppelganger_wait_ms >= Some(self.latest_ms);
        let drills = &cluster.absences.drills;
        for seat in &cluster.seats {
            let operator = self.operators.entry(seat.number).or_insert(Operator::new(current));
            operator.observe(seat, now_ms);

            let in_drill = drills.iter().any(|drill| withholds_signatures(drill, seat, beacons));
            // The last duty of a drill can arrive together with its end.
            let was_in_drill = std::mem::replace(&mut operator.in_drill, in_drill);
            let waits = seat.me && (cluster.pause.is_some() || may_have_sat_out);
            let has_known_reason = !operator.was_connected || waits || in_drill || was_in_drill;
            if has_known_reason && !operator.silent {
                // Don't count these duties, so that the operator gets the full allowance once it's
                // back.
                operator.baseline = current;
            }

            let missing = self.signed_duties.wrapping_sub(operator.baseline.signed_duties);
            let limit = if seat.me { MAX_OWN_UNSIGNED_DUTIES } else { MAX_UNSIGNED_DUTIES };
            operator.silent |= missing >= limit;

            // This node deliberately doesn't sign for validators that another client signs for.
            // Each of them can account for up to two unsigned duties in a row.
            let stopped = cluster.signed_elsewhere;
            let is_stopped = stopped > 0
                && (stopped >= cluster.validators || missing <= stopped.saturating_mul(2));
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
        }
    }
}

/// Whether an operator's signer has said in the latest trial that it signs no attestations now.
fn sits_out(cluster: &ClusterView, seat: &OperatorStatus, now_ms: u64) -> bool {
    let mut operators = cluster.trial_after_izar().into_iter().flat_map(|trial| &trial.operators);
    operators.any(|operator| operator.number == seat.number && operator.sits_out_at(now_ms))
}

/// Whether a running drill keeps this operator from signing. The `Unplug` drill only disconnects
/// the first beacon node, so this node keeps signing if it has another.
pub fn withholds_signatures(
    drill: &DrillView,
    seat: &OperatorStatus,
    beacons: &[BeaconView],
) -> bool {
    let has_another = seat.me && drill.kind == DrillKind::Unplug && beacons.len() > 1;
    drill.running && drill.operator == seat.number && !has_another
}

#[cfg(test)]
mod tests {
    use hearth_api::view::{ExitingValidators, OperatorState};
    use hearth_testkit::cluster_view;

    use super::*;

    #[test]
    fn no_signature_is_awaited_after_the_last_validator_has_exited() {
        let exiting =
            ExitingValidators { validators: 1, until_ms: 5, unsigned: 0, announced_by: Vec::new() };
        for (name, needed_until_ms, leaving, expected) in [
            ("no exit", None, None, OperatorState::Unknown),
            ("still attesting", Some(9), Some(exiting), OperatorState::Unknown),
            ("exited", Some(9), None, OperatorState::Here),
        ] {
            let seat = |number| OperatorStatus {
                number,
                connected: Some(true),
                ..OperatorStatus::default()
            };
            let seats = (1..=4).map(seat).collect();
            let stage = ClusterStage::Active;
            let mut cluster =
                ClusterView { stage, seats, needed_until_ms, leaving, ..cluster_view() };

            SignatureTracker::default().set_states(&mut cluster, 1, 1);
            assert!(cluster.seats.iter().all(|seat| seat.state == expected), "{name}");
        }
    }
}
