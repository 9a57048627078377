//! Decides when alerts start and end.
//!
//! The engine receives each *view*, a snapshot of the node's state, and derives a [`Finding`] for
//! every problem that the node could have. A finding must stay bad for a while to start an alert,
//! and stay good for a while to end it. One [`Track`] per problem keeps that timing. A finding is
//! suppressed while another problem explains it, or may soon do so.
//!
//! In the view, a *seat* is one operator of a cluster, and a *committee* is a cluster on SSV
//! Network. A committee is `for_customers` if none of its validators belong to this node's user.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use hearth_api::alerts::{Alert, AlertKind, MAX_CAUSE_BYTES, SetCauseRequest, Severity};
use hearth_api::clients::ClientsTopic;
use hearth_api::duty::{DutyOutcome, DutyRecord, DutyStage, Mark};
use hearth_api::feature::Feature;
use hearth_api::text::plain;
use hearth_api::view::{ClusterStage, ClusterView, NodeState, NodeView, OperatorStatus, StartStep};
use hearth_types::{ClusterId, DutyKind, MINUTE_MS, SECOND_MS, ShareIndex, ValidatorIndex};

use super::away::{self, Absence};
use super::builders::builders_finding;
use super::duties::{DutyTracker, MissedStages};
use super::fees::FeeTracker;
use super::findings::{
    change_findings, channel_finding, fees_finding, key_findings, leaving_finding,
    left_out_finding, other_chain_finding, withdrawal_finding,
};
use super::mixed_cluster::{mixed_cluster_findings, unusable_config_finding};
use super::node::{self, NodeCause};
use super::operators::{OperatorContext, seat_findings};
use super::own_part::customer_findings;
use super::registrations::{self, KeyCause};
use super::rejections::Rejected;
use super::signatures::SignatureTracker;
use super::splits::{SplitCause, SplitCheck};
use super::ssv::{SsvCause, SsvReports};
use super::track::{Track, Transition};
use super::upgrades::{new_rules_finding, not_ready_finding};
use super::{budget, clients, computer, doppelganger, finality, forks, safe};
use crate::izar_plans::IzarPlans;
use crate::operator_state::proof_slots;

/// How long a problem must last before its alert starts (`raise_ms`), and how long it must be gone
/// before the alert ends (`clear_ms`).
#[derive(Clone, Copy, Debug)]
pub(super) struct Delays {
    pub(super) raise_ms: u64,
    pub(super) clear_ms: u64,
}

pub(super) const AT_ONCE: Delays = Delays { raise_ms: 0, clear_ms: 0 };
/// A cluster that can't sign gets an alert after this many slots.
const NOT_SIGNING_SLOTS: u64 = 2;
/// This many successful duties in a row prove that a cluster is signing again.
const PROOF_DUTIES: u32 = 2;
/// Without such duties, the cluster must have enough operators for this many epochs instead.
const PROOF_EPOCHS: u64 = 2;
/// How many epochs to look back for missed duties.
const MISSED_WINDOW_EPOCHS: u64 = 2;
/// The alert about missed duties becomes critical after this many epochs.
const MISSED_CRITICAL_EPOCHS: u64 = 4;

/// A longer gap between two views means that the computer has slept or its clock was changed. All
/// delays then start over.
const MAX_VIEW_GAP_MS: u64 = MINUTE_MS;
/// Maximum ended alerts that are kept.
const MAX_PAST_ALERTS: usize = 200;

/// Whether a problem exists at the moment.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum AlertVerdict {
    /// The problem exists.
    Bad,
    /// The problem has neither clearly started nor clearly ended. No alert starts, an existing
    /// alert stays open, and both delays start over.
    Between,
    /// The problem does not exist.
    Good,
    /// The state is unknown, so nothing changes.
    Unknown,
}

impl AlertVerdict {
    /// Converts the answer to "does the problem exist?", where `None` means unknown.
    pub(super) fn bad_if(bad: Option<bool>) -> Self {
        match bad {
            Some(true) => Self::Bad,
            Some(false) => Self::Good,
            None => Self::Unknown,
        }
    }
}

/// Identifies a problem across views.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum Cause {
    NotSigning(ClusterId),
    DutiesMissed(ClusterId),
    BudgetUsed(ClusterId),
    OperatorOffline(ClusterId, u8),
    OperatorNotSigning(ClusterId, u8),
    PeerSlow(ClusterId, u8),
    RelayOnly(ClusterId, u8),
    OperatorEquivocated(ClusterId, u8),
    IncompatibleVersion(ClusterId, u8),
    NoBeaconNode,
    BeaconNodeDown(String),
    BeaconNodeSlow(String),
    BeaconNodesDisagree,
    BlocksUnreadable,
    ChannelFails(u32),
    LeftOut(String),
    Slashed(ClusterId),
    SignedElsewhere(ClusterId),
    Doppelganger(ClusterId),
    OtherWithdrawalAddress(ClusterId),
    SafeChanged(ClusterId),
    SafeShortfall(ClusterId),
    SafeTransactionUnknown(ClusterId),
    SafeUnreadable(ClusterId),
    OtherChain(ClusterId),
    Leaving(ClusterId),
    FeesWanted(ClusterId),
    PreferencesConflict(ClusterId),
    PreferencesMissing(ClusterId),
    WrongFeeRecipient(ClusterId),
    ChangeRequested(ClusterId, u8),
    NoFinality,
    NewRules,
    Key(Option<ClusterId>, KeyCause),
    Split(ClusterId, SplitCause),
    BlockUnfit(ClusterId),
    ForkMissing,
    OperatorsLackFork(ClusterId),
    OperatorsNotReady(ClusterId),
    OperatorsOutdated(ClusterId),
    ProposerConfigDiffers(ClusterId),
    ProposerConfigUnusable(ClusterId),
    LargeBlocksAtRisk(ClusterId),
    NoBuilders(ClusterId),
    ClockOff,
    DiskLow,
    Clients(ClientsTopic),
    UnannouncedRequest,
    LidoExit,
    LidoFees,
    OnBattery,
    ConnectionFlood,
    Node(NodeCause),
    NodeAway,
    Ssv(SsvCause),
    /// A placeholder for an alert from before the node restarted, keyed by the alert's subject.
    /// It's replaced by the real cause once a finding has the same subject.
    Recalled(String),
}

/// The result of checking one view for one possible problem.
pub(super) struct Finding {
    pub(super) cause: Cause,
    /// The affected cluster, or `None` if the problem is about the whole node.
    pub(super) cluster: Option<ClusterId>,
    /// The details that the alert would show.
    pub(super) kind: AlertKind,
    pub(super) severity: Severity,
    pub(super) verdict: AlertVerdict,
    pub(super) delays: Delays,
    /// Whether another problem or a planned pause explains this one. If so, no new alert starts.
    pub(super) explained: bool,
}

/// Decides which alerts are open. It does no I/O, and the time is passed in.
///
/// The caller must pass it every view before that view is published, and every duty whose result is
/// known. The caller also stores the current alerts, and hands them back after a restart with
/// [`Self::recall`].
#[derive(Debug, Default)]
pub struct AlertEngine {
    pub(super) tracks: BTreeMap<Cause, Track>,
    duties: BTreeMap<ClusterId, DutyTracker>,
    pub(super) signatures: BTreeMap<ClusterId, SignatureTracker>,
    pub(super) fees: BTreeMap<ClusterId, FeeTracker>,
    /// The stages at which each cluster's latest missed duties stopped.
    stages: BTreeMap<ClusterId, MissedStages>,
    /// Latest absence of this node.
    absence: Option<Absence>,
    /// Latest step of this node's start.
    start_step: StartStep,
    pub(super) ssv: SsvReports,
    izar: IzarPlans,
    /// The connections that each cluster rejected in the last minute.
    pub(super) rejected: BTreeMap<ClusterId, Rejected>,
    /// The clusters whose missed duties another problem may currently explain.
    excused: BTreeSet<ClusterId>,
    /// The clusters for which this node signs nothing because of a planned pause.
    pausing: BTreeSet<ClusterId>,
    /// The clusters in the latest view that have too few signing operators because of such a pause.
    standing_still: BTreeSet<ClusterId>,
    /// Whether the chain did not finalize in the latest view.
    lacks_finality: bool,
    /// Latest time at which the clock was off by a slot or more.
    pub(super) wrong_clock_ms: Option<u64>,
    /// Ended alerts, newest first.
    past: VecDeque<Alert>,
    /// The time of the latest call to [`Self::update`].
    updated_ms: Option<u64>,
}

impl AlertEngine {
    /// Records which operators' partial signatures arrived for a duty.
    pub fn record_signers(&mut self, duty: &DutyRecord) {
        self.signatures.entry(duty.cluster).or_default().record_signers(duty);
    }

    /// Records which peers took no part in a failed consensus on an attestation.
    pub fn record_unheard(&mut self, cluster: ClusterId, unheard: &[ShareIndex]) {
        self.signatures.entry(cluster).or_default().record_unheard(unheard);
    }

    /// Records the result of a duty. A duty whose result isn't known yet is ignored.
    pub fn record_duty(&mut self, duty: &DutyRecord) {
        // A payload counts as part of its block proposal, which every operator has a record of.
        if duty.kind == DutyKind::Payload {
            return;
        }

        let tracker = self.duties.entry(duty.cluster).or_default();
        if !tracker.counts(duty.kind) {
            return;
        }

        let stage = match (duty.mark(), &duty.outcome) {
            (Mark::Waiting, _) => return,
            (Mark::Done | Mark::Late, _) => {
                return tracker.record(duty.due_ms, duty.kind, &duty.validators, true);
            }
            (Mark::Missed, DutyOutcome::Missed { stage, .. }) => *stage,
            // The duty was missed, although none of its stages failed at this node.
            (Mark::Missed, _) => DutyStage::Submit,
        };

        let Some(validators) = tracker.unintended_misses(duty, stage) else { return };
        self.stages.entry(duty.cluster).or_default().add(stage);
        tracker.note_lost_payload(duty);
        if self.excused.contains(&duty.cluster) {
            tracker.defer_miss(duty.due_ms, duty.kind, &validators);
        } else {
            tracker.record(duty.due_ms, duty.kind, &validators, false);
        }
    }

    /// Stores why this node's signer refused an attestation.
    pub fn record_refusal(&mut self, cluster: ClusterId, reason: &str) {
        self.signatures.entry(cluster).or_default().record_refusal(reason);
    }

    /// Stores whether this node is in a planned pause for a cluster, during which it signs nothing.
    /// Such a pause needs no alert.
    pub fn set_planned_pause(&mut self, cluster: ClusterId, is_planned: bool) {
        if is_planned {
            self.pausing.insert(cluster);
        } else {
            self.pausing.remove(&cluster);
        }
    }

    /// Stores the validators of a cluster for which nothing is signed, because another program
    /// signs for them. Their missed duties need no alert.
    pub fn set_stopped(&mut self, cluster: ClusterId, validators: BTreeSet<ValidatorIndex>) {
        self.duties.entry(cluster).or_default().set_stopped(validators);
    }

    /// Stores the latest absence of this node, with its result as far as it is known.
    pub fn record_absence(&mut self, absence: Absence) {
        self.absence = Some(absence);
    }

    /// Stores which step of its startup the node is in. This only matters while the node is
    /// starting.
    pub fn set_start_step(&mut self, step: StartStep) {
        self.start_step = step;
    }

    /// Stores what will become of the owner's validators at Izar.
    pub fn set_izar_plans(&mut self, plans: IzarPlans) {
        self.izar = plans;
    }

    /// Drops the latest absence, because the node was running.
    pub fn drop_absence(&mut self) {
        self.absence = None;
    }

    /// Works out whether each operator is signing, and writes that into `view`. This also sets a
    /// cluster's `refuses` if this node's own signatures are missing. Must be called before
    /// [`Self::update`].
    pub fn set_operator_states(&mut self, now_ms: u64, view: &mut NodeView) {
        let network = view.network.as_ref();
        let proof_ms = network.map_or(0, |network| {
            proof_slots(network.slots_per_epoch).saturating_mul(network.slot_ms)
        });
        for cluster in &mut view.clusters {
            let signatures = self.signatures.entry(cluster.id).or_default();
            signatures.observe(cluster, &view.beacons, now_ms);
            signatures.set_states(cluster, now_ms, proof_ms);
        }
    }

    /// Updates the alerts from a new view, and returns what has changed. The view's own `alerts`
    /// and `health` are ignored.
    pub fn update(&mut self, now_ms: u64, view: &NodeView) -> Vec<Transition> {
        if self.updated_ms.is_some_and(|before| now_ms.abs_diff(before) > MAX_VIEW_GAP_MS) {
            for track in self.tracks.values_mut() {
                track.restart_timers();
            }
        }
        self.updated_ms = Some(now_ms);
        self.lacks_finality = view.node.lacks_finality;
        let standing_still = view.clusters.iter().filter(|cluster| cluster.resumes_ms.is_some());
        self.standing_still = standing_still.map(|cluster| cluster.id).collect();

        let findings = self.findings(now_ms, view);
        let mut transitions = Vec::new();
        let mut found = BTreeSet::new();
        for finding in findings {
            found.insert(finding.cause.clone());
            self.adopt_recalled(&finding);
            let track = self.tracks.entry(finding.cause.clone()).or_default();
            // Right after a restart, "no problem" may only mean that the node hasn't looked yet.
            if finding.verdict == AlertVerdict::Good && track.awaits_evidence(view, &self.ssv) {
                track.restart_timers();
            } else {
                transitions.extend(track.step(now_ms, finding));
            }
        }

        // A problem that no longer has a finding has lost its subject, such as a beacon node that
        // was removed from the settings. That ends its alert.
        self.tracks.retain(|cause, track| {
            if found.contains(cause) {
                return true;
            }
            if track.awaits_evidence(view, &self.ssv) {
                track.restart_timers();
                return true;
            }
            transitions.extend(track.handle_subject_gone(now_ms));
            !track.is_empty()
        });

        // Forget the clusters that are no longer in the view.
        let still_exists =
            |cluster: &ClusterId| view.clusters.iter().any(|known| known.id == *cluster);
        self.duties.retain(|cluster, _| still_exists(cluster));
        self.signatures.retain(|cluster, _| still_exists(cluster));
        self.fees.retain(|cluster, _| still_exists(cluster));
        self.stages.retain(|cluster, _| still_exists(cluster));
        self.pausing.retain(still_exists);
        self.rejected.retain(|cluster, _| still_exists(cluster));

        for transition in &transitions {
            if let Transition::Resolved(alert) = transition {
                self.past.truncate(MAX_PAST_ALERTS - 1);
                self.past.push_front(alert.clone());
            }
        }
        transitions
    }

    /// Current alerts, most severe first, then oldest first.
    pub fn current(&self) -> Vec<Alert> {
        let alert_of = |track: &Track| {
            if self.lacks_finality { track.alert_during_leak() } else { track.alert().cloned() }
        };
        let mut alerts: Vec<Alert> = self.tracks.values().filter_map(alert_of).collect();
        for alert in &mut alerts {
            super::operators::correct_text_if_stopped(alert, &self.standing_still);
        }
        alerts.sort_by_key(|alert| (std::cmp::Reverse(alert.severity), alert.since_ms));
        alerts
    }

    /// Ended alerts, newest first.
    pub fn past(&self) -> impl Iterator<Item = &Alert> {
        self.past.iter()
    }

    /// Adds alerts that ended before this start, newest first.
    pub fn add_past(&mut self, past: Vec<Alert>) {
        let room = MAX_PAST_ALERTS.saturating_sub(self.past.len());
        self.past.extend(past.into_iter().take(room));
    }

    /// Attaches the user's note about the cause to an ended alert. Returns that alert, or `None` if
    /// there is no such alert.
    pub fn set_cause(&mut self, request: &SetCauseRequest) -> Option<&Alert> {
        let SetCauseRequest { kind, cluster, since_ms, cause } = request;
        let subject = kind.subject(*cluster);
        let wanted = |alert: &&mut Alert| {
            alert.since_ms == *since_ms && alert.kind.subject(alert.cluster) == subject
        };
        let alert = self.past.iter_mut().find(wanted)?;
        alert.cause = Some(plain(cause.trim(), MAX_CAUSE_BYTES));
        Some(alert)
    }

    /// Stage at which most of the latest missed duties of a cluster stopped.
    pub fn stopped_at(&self, cluster: ClusterId) -> Option<DutyStage> {
        self.stages.get(&cluster)?.most_frequent()
    }

    /// Checks the view for every possible problem: first those of the node, then those of each
    /// cluster.
    fn findings(&mut self, now_ms: u64, view: &NodeView) -> Vec<Finding> {
        let (slot_ms, epoch_ms) = match &view.network {
            Some(network) => {
                (network.slot_ms, network.slot_ms.saturating_mul(network.slots_per_epoch))
            }
            // Until a beacon node has reported the network, assume mainnet's timing.
            None => (12 * SECOND_MS, 384 * SECOND_MS),
        };
        let clock_error_ms = computer::clock_error_ms(&view.checks);
        // If this node's clock is off by a slot or more, it looks for the results of duties at a
        // different time than the other operators perform them.
        let clock_is_wrong = clock_error_ms >= slot_ms;
        if clock_is_wrong {
            self.wrong_clock_ms = Some(now_ms);
        }

        let mut findings = Vec::new();
        let beacons_are_down = self.add_beacon_findings(now_ms, view, &mut findings);
        findings.extend(view.checks.iter().filter_map(computer::finding));
        findings.extend(
            node::findings(now_ms, view)
                .chain(clients::findings(view))
                .chain(super::stake::findings(view)),
        );
        findings.push(node::start_finding(view, self.start_step, beacons_are_down));
        findings.push(self.flood_finding());
        findings.push(finality::finding(view, beacons_are_down));
        findings.extend(forks::findings(now_ms, view));
        findings.extend(view.channels.iter().map(channel_finding));
        findings.extend(view.left_out.iter().map(left_out_finding));
        findings.push(away::finding(now_ms, self.absence, clock_error_ms));

        let ssv_operator_is_down =
            self.add_ssv_operator_findings(view, beacons_are_down, epoch_ms, &mut findings);
        findings.extend(self.ssv.findings(
            now_ms,
            view.node.ssv_operator.as_ref(),
            beacons_are_down,
            super::izar::has_izar_started(now_ms, view),
        ));
        if let Some(network) = &view.network {
            findings.push(new_rules_finding(now_ms, view, network));
        }
        findings.extend(registrations::findings(now_ms, &self.izar));

        self.excused.clear();
        for cluster in &view.clusters {
            findings.push(doppelganger::finding(cluster, slot_ms));
            // A customer's committee only gets alerts about keys and fees, besides the one above.
            if cluster.for_customers {
                findings.extend(customer_findings(cluster));
                findings.extend(self.fee_findings(
                    now_ms,
                    cluster,
                    ssv_operator_is_down || clock_is_wrong,
                ));
                continue;
            }

            findings.extend(key_findings(cluster));
            findings.push(withdrawal_finding(cluster));
            findings.extend(safe::findings(cluster, beacons_are_down));
            if cluster.stage == ClusterStage::Exited {
                // An exited cluster has no duties, so no operator needs to be online.
                continue;
            }

            let is_in_outage = ssv_operator_is_down && cluster.has(Feature::OperatorKey);
            let first_finding = findings.len();
            let cannot_sign =
                self.add_not_signing_finding(view, cluster, slot_ms, epoch_ms, &mut findings);
            // While another problem may explain missed duties, `record_duty` defers them. They are
            // dropped if that problem gets an alert, and counted if it goes away without one.
            let may_be_explained =
                cannot_sign || beacons_are_down || clock_is_wrong || is_in_outage;
            if may_be_explained {
                self.excused.insert(cluster.id);
            }
            let explained_by_alert = self.has_alert(&Cause::NotSigning(cluster.id))
                || self.has_alert(&Cause::NoBeaconNode)
                || is_in_outage
                || (clock_is_wrong && self.has_alert(&Cause::ClockOff));

            let is_pausing = self.pausing.contains(&cluster.id);
            let tracker = self.duties.entry(cluster.id).or_default();
            if explained_by_alert || is_pausing {
                tracker.discard_deferred();
            } else if !may_be_explained {
                tracker.count_deferred();
            }
            tracker.track_pause(now_ms, is_pausing);

            self.add_missed_duties_finding(
                now_ms,
                cluster,
                epoch_ms,
                may_be_explained,
                &mut findings,
            );
            findings.push(budget::finding(cluster, epoch_ms, may_be_explained));
            findings.push(other_chain_finding(cluster, beacons_are_down));
            findings.extend(self.ssv.unread_finding(cluster.id));
            findings.push(leaving_finding(now_ms, cluster));
            findings.push(fees_finding(cluster));
            findings.extend(self.fee_findings(now_ms, cluster, may_be_explained || is_pausing));
            findings.extend(change_findings(cluster));
            findings.push(not_ready_finding(view, cluster, &self.izar));
            let proof_ms = proof_slots(epoch_ms / slot_ms.max(1)).saturating_mul(slot_ms);
            let splits = SplitCheck { now_ms, view, cluster, plans: &self.izar, proof_ms };
            findings.extend(splits.findings(may_be_explained));
            findings.extend(mixed_cluster_findings(now_ms, cluster));
            findings.push(unusable_config_finding(cluster));
            findings.push(builders_finding(cluster));

            for seat in cluster.seats.iter().filter(|seat| !seat.me) {
                let signatures = self.signatures.get(&cluster.id);
                let equivocated =
                    self.tracks.get(&Cause::OperatorEquivocated(cluster.id, seat.number));
                let known = OperatorContext {
                    cannot_sign,
                    not_signing: self
                        .has_alert(&Cause::OperatorNotSigning(cluster.id, seat.number)),
                    silent_since: signatures
                        .and_then(|signatures| signatures.silent_since(seat.number)),
                    has_signed: signatures
                        .is_some_and(|signatures| signatures.has_signed(seat.number)),
                    equivocated_since: equivocated
                        .and_then(Track::alert)
                        .map(|alert| alert.since_ms),
                };
                findings.extend(seat_findings(now_ms, cluster, seat, known));
            }

            // An outage of this SSV operator has a single alert, so it suppresses the findings of
            // each committee.
            let cluster_findings = findings.split_off(first_finding);
            findings.extend(
                cluster_findings.into_iter().map(|finding| finding.suppressed_if(is_in_outage)),
            );
        }
        findings
    }

    /// Whether a problem exists, as an alert or as a finding that may become one.
    pub(super) fn may_exist(&self, finding: &Finding) -> bool {
        finding.verdict == AlertVerdict::Bad || self.has_alert(&finding.cause)
    }

    /// Whether `cause` has an alert that can explain other problems. A flapping problem only counts
    /// while it's present.
    pub(super) fn has_alert(&self, cause: &Cause) -> bool {
        self.tracks.get(cause).is_some_and(Track::explains)
    }

    /// Adds the finding about a cluster that can't sign, because too few operators are signing or
    /// because this node must not sign. Returns whether that problem exists, as far as this node
    /// knows.
    fn add_not_signing_finding(
        &mut self,
        view: &NodeView,
        cluster: &ClusterView,
        slot_ms: u64,
        epoch_ms: u64,
        findings: &mut Vec<Finding>,
    ) -> bool {
        let count = |wanted: fn(&OperatorStatus) -> bool| {
            cluster.seats.iter().filter(|seat| wanted(seat)).count()
        };
        let here = count(OperatorStatus::may_sign);
        // An operator that reports a temporary wait gets the benefit of the doubt, unless the
        // cluster is actually missing attestations.
        let waiting =
            if crate::misses_attestations(cluster) { 0 } else { count(OperatorStatus::waits) };
        let unknown = waiting + count(|seat| !(seat.is_absent() || seat.is_online()));
        let needed = usize::from(cluster.needed);
        let reason = cluster.refuses.clone();

        let verdict = match &view.node.state {
            NodeState::Starting { .. } | NodeState::Stopping => AlertVerdict::Unknown,
            NodeState::Running if reason.is_some() || here + unknown < needed => AlertVerdict::Bad,
            NodeState::Running if here < needed => AlertVerdict::Unknown,
            NodeState::Running => AlertVerdict::Good,
        };

        let tracker = self.duties.entry(cluster.id).or_default();
        if verdict == AlertVerdict::Bad {
            tracker.reset_good_in_a_row();
        }
        let proved = tracker.good_in_a_row() >= PROOF_DUTIES;
        if proved {
            self.confirm_signing(cluster);
        }
        let delays = Delays {
            raise_ms: if reason.is_some() { 0 } else { NOT_SIGNING_SLOTS.saturating_mul(slot_ms) },
            clear_ms: if proved { 0 } else { PROOF_EPOCHS.saturating_mul(epoch_ms) },
        };

        let missing =
            cluster.seats.iter().filter(|seat| seat.is_absent()).map(OperatorStatus::called);
        let explained = self.pausing.contains(&cluster.id);
        let finding = Finding {
            cause: Cause::NotSigning(cluster.id),
            cluster: Some(cluster.id),
            kind: AlertKind::NotSigning {
                here: u8::try_from(here).unwrap_or(u8::MAX),
                needed: cluster.needed,
                missing: missing.collect(),
                reason,
            },
            severity: Severity::Critical,
            verdict,
            delays,
            explained,
        };
        let cannot_sign = self.may_exist(&finding);
        findings.push(finding);
        cannot_sign
    }

    /// Adds the finding about a cluster's missed duties. It becomes critical if its alert lasts.
    fn add_missed_duties_finding(
        &mut self,
        now_ms: u64,
        cluster: &ClusterView,
        epoch_ms: u64,
        explained: bool,
        findings: &mut Vec<Finding>,
    ) {
        let cause = Cause::DutiesMissed(cluster.id);
        let since = self.tracks.get(&cause).and_then(Track::alert).map(|alert| alert.since_ms);
        let tracker = self.duties.entry(cluster.id).or_default();
        tracker.set_rare_duties(cluster.signs_with_splits());

        let lasting = since.map_or(0, |since| tracker.observed_until(now_ms).saturating_sub(since));
        let critical = lasting >= MISSED_CRITICAL_EPOCHS.saturating_mul(epoch_ms);

        findings.push(Finding {
            cause,
            cluster: Some(cluster.id),
            verdict: tracker.verdict(now_ms, MISSED_WINDOW_EPOCHS.saturating_mul(epoch_ms)),
            kind: AlertKind::DutiesMissed {
                missed: tracker.missed(),
                lost_payload: tracker.lost_payload(),
            },
            severity: if critical { Severity::Critical } else { Severity::Warning },
            delays: AT_ONCE,
            explained,
        });
    }
}
