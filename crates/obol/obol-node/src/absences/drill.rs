//! Organizes live drills. In a *drill*, one node deliberately stops signing or stops using its
//! first beacon node, to test how the cluster copes.
//!
//! A drill goes through these stages:
//!
//! 1. The node's owner *proposes* it, and the owners of the other nodes agree.
//! 2. Once nothing stands in its way ([`obstacles`]), the node requests an *absence* (planned
//!    downtime), which the other nodes permit automatically.
//! 3. The cluster's event loop runs the drill.
//! 4. When the chain shows the last duties, each node reports the figures that it saw.
//!
//! Proposals, permissions and reports travel as *notes*, which are signed statements to the
//! cluster.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use hearth_api::drill::{DrillChoice, DrillKind, DrillReply, DrillView};
use hearth_api::duty::DutyRecord;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::view::{ClusterView, NodeView};
use hearth_home::clock;
use hearth_monitor::absences::turned_off;
use hearth_obol::absence::{
    AbsenceId, AbsenceProgress, AbsenceReason, AbsenceRequest, AbsenceStage, KnownAbsence,
};
use hearth_obol::wire::drill_note::{DrillNote, DutyFigures};
use hearth_obol_duties::DrillEnd;
use hearth_status::{ClusterPresence, OperatorPresence};
use hearth_text::text;
use hearth_types::{ChainSpec, DAY_MS, HOUR_MS, OperatorIndex, UnixMillis};
use tokio::sync::watch;
use tokio::time::Instant;

use super::drill_obstacles::{DrillFacts, count_duties_lost_without, obstacles};
use super::drill_results::{attestations, figures, results, with_trials};
use super::situation::ClusterSituation;
use super::{AbsenceTask, show};
use crate::peer_protocols::{OperatorNotes, ReportedDrill};
use crate::task_result::{DrillOrder, DrillProgress, TaskResult};

const MONTH_MS: u64 = 30 * DAY_MS;
/// We don't report on another operator's drill if it claims to be longer than this.
const MAX_DRILL_DURATION_MS: u64 = 2 * HOUR_MS;
/// How many epochs after a drill we wait for the chain to show its last duties.
const SETTLING_EPOCHS: u64 = 2;
/// The chain counts as finalizing if its finalized slot is at most this many epochs old.
const FINALITY_EPOCHS: u64 = 4;
/// How often to check for obstacles while an agreed drill is waiting to begin.
const DRILL_CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// The state of this node's own drills. It isn't saved, so no drill continues after a restart.
#[derive(Default)]
pub(super) struct OwnDrill {
    /// Whether we have withdrawn any proposal that was left from before this start.
    has_withdrawn: bool,
    current: Option<RunningDrill>,
    /// Drills that are over but not reported yet, because the chain doesn't show their duties yet.
    ended: Vec<(AbsenceId, DrillNote)>,
    /// When to check for obstacles again.
    next_check: Option<Instant>,
}

/// Our own drill, while it's running.
struct RunningDrill {
    id: AbsenceId,
    kind: DrillKind,
    began: UnixMillis,
    /// The orders to end all drills that already existed when this one began. Only a new order ends
    /// it.
    stops: BTreeSet<AbsenceId>,
    progress: watch::Receiver<DrillProgress>,
}

impl OwnDrill {
    /// Waits until the running drill makes progress. Never returns if no drill is running.
    pub(super) async fn progressed(&mut self) {
        if let Some(current) = &mut self.current
            && current.progress.changed().await.is_ok()
        {
            return;
        }
        std::future::pending().await
    }
}

const fn proposed_kind(proposal: AbsenceReason) -> DrillKind {
    match proposal {
        AbsenceReason::UnplugProposal => DrillKind::Unplug,
        _ => DrillKind::Leave,
    }
}

impl AbsenceTask {
    /// Moves our own drill to its next stage: requests the absence once the others have agreed,
    /// begins the drill once that's granted, and cleans up when it has ended.
    pub(super) async fn advance_drill(
        &mut self,
        view: &NodeView,
        cluster: &ClusterView,
        notes: &OperatorNotes,
        situation: &ClusterSituation,
    ) {
        let now = situation.now;
        let epoch = situation.epoch;

        if !self.drill.has_withdrawn {
            self.drill.has_withdrawn = true;
            self.withdraw_proposal(situation).await;
        }

        if let Some(current) = &self.drill.current {
            let progress = *current.progress.borrow();
            if let Some((ended, end)) = progress.ended {
                self.record_drill_end(ended, end);
                self.planner.cancel();
                self.withdraw_proposal(situation).await;
            } else if !self.stop_orders(situation).is_subset(&current.stops) {
                // An operator has ordered all drills to end since ours began.
                let _stopping = self.cluster.driver.send(TaskResult::Drill(DrillOrder::End)).await;
            }
            return;
        }

        // Go on only if we have proposed a drill, and everyone who can agree has done so.
        let Some(proposal) = self.planner.drill_proposal(self.cluster.me, epoch) else { return };
        let kind = proposed_kind(proposal.note.reason);
        if !pending_operators(&proposal, situation).is_empty() {
            return;
        }

        // A granted absence is acted on at once. Otherwise, leave any pending request alone, and
        // only check for obstacles from time to time.
        let is_granted = self.planner.requested() == Some(AbsenceReason::Drill)
            && self.planner.progress(&situation.to_rules_input(0)) == AbsenceProgress::Granted;
        let should_wait =
            self.planner.requested().is_some() || self.drill.next_check > Some(Instant::now());
        if !is_granted && should_wait {
            return;
        }

        self.drill.next_check = Some(Instant::now() + DRILL_CHECK_INTERVAL);
        let facts = self.drill_facts(notes, now).await;
        let has_obstacles = !obstacles(view, cluster, kind, facts).is_empty();
        match (is_granted, has_obstacles) {
            (true, true) => self.planner.cancel(),
            (true, false) => self.begin_drill(kind, situation).await,
            (false, true) => {}
            (false, false) => {
                self.planner.request(AbsenceRequest { reason: AbsenceReason::Drill, last: None });
            }
        }
    }

    /// Remembers the latest trial signature. A running drill counts one in each epoch.
    pub(super) async fn record_trial(&mut self, cluster: &ClusterPresence) {
        let Some(trial) = &cluster.trial else { return };
        let is_first_in_epoch = self.trials.record(trial);
        if is_first_in_epoch && self.drill.current.is_some() {
            let order = DrillOrder::Count { trial: trial.clone(), needed: self.cluster.needed };
            let _stopping = self.cluster.driver.send(TaskResult::Drill(order)).await;
        }
    }

    /// Orders the event loop to begin the drill.
    async fn begin_drill(&mut self, kind: DrillKind, situation: &ClusterSituation) {
        let me = self.cluster.me;
        let Some(id) = self.planner.own_absence(situation.epoch).map(|own| own.note.id(me)) else {
            return;
        };
        let stops = self.stop_orders(situation);

        let (sender, progress) = watch::channel(DrillProgress::default());
        let order = DrillOrder::Begin { unplugs: kind == DrillKind::Unplug, progress: sender };
        if self.cluster.driver.send(TaskResult::Drill(order)).await.is_ok() {
            tracing::info!(?kind, "live drill begins");
            // The duties of the current slot are no part of it.
            let spec = &self.cluster.spec;
            let began = spec.slot_start(spec.slot_at(situation.now).unwrap_or_default().next());
            self.drill.current = Some(RunningDrill { id, kind, began, stops, progress });
        }
    }

    /// Queues the running drill for reporting. [`Self::report_drills`] fills in its figures later.
    fn record_drill_end(&mut self, ended: UnixMillis, end: DrillEnd) {
        let Some(current) = self.drill.current.take() else { return };
        let result = DrillNote {
            tested: None,
            unplugged: current.kind == DrillKind::Unplug,
            end: Some(end),
            began: current.began,
            ended,
            during: DutyFigures::default(),
            before: DutyFigures::default(),
        };
        self.drill.ended.push((current.id, result));
    }

    /// Ends our drill, and withdraws our proposal and our request, so that no other operator keeps
    /// waiting for them. Call this when the owner turns off the coordination of absences.
    pub(super) async fn leave_agreements(&mut self, situation: &ClusterSituation) {
        if self.drill.current.is_some() {
            let _stopping = self.cluster.driver.send(TaskResult::Drill(DrillOrder::End)).await;
        }
        self.withdraw_proposal(situation).await;
        self.planner.cancel();
        for output in self.planner.step(&situation.to_rules_input(0)) {
            self.publish(output, situation.now).await;
        }
    }

    async fn withdraw_proposal(&mut self, situation: &ClusterSituation) {
        if let Some(output) = self.planner.withdraw_drill(situation.now, situation.epoch) {
            self.publish(output, situation.now).await;
        }
    }

    /// The ids of all current orders to end every drill.
    fn stop_orders(&self, situation: &ClusterSituation) -> BTreeSet<AbsenceId> {
        let current = self.planner.board().current_and_upcoming(situation.epoch);
        let stops = current.filter(|known| known.note.reason == AbsenceReason::DrillStop);
        stops.map(|known| known.note.id(known.by)).collect()
    }

    /// Gathers what [`obstacles`] needs beyond the node's status.
    async fn drill_facts(&self, notes: &OperatorNotes, now: UnixMillis) -> DrillFacts {
        let cluster = &self.cluster;
        let head = cluster.spec.slot_at(now).unwrap_or_default();
        let oldest =
            head.saturating_sub(FINALITY_EPOCHS.saturating_mul(cluster.spec.slots_per_epoch()));
        let duties = self.duties_since(now.saturating_sub(DAY_MS)).await;
        // Only the tested operator's report says how a drill ended, so this selects our own drills.
        let is_own = |drill: &&ReportedDrill| {
            drill.by == cluster.me
                && drill.result.end.is_some()
                && now.millis_since(drill.at) < MONTH_MS
        };
        DrillFacts {
            is_settled: Instant::now() >= self.settled_at,
            is_final: cluster.beacon.finalized_slot().await.is_some_and(|slot| slot >= oldest),
            drills: notes.drills.iter().filter(is_own).count(),
            lost: count_duties_lost_without(
                &duties,
                cluster.me.share().get(),
                cluster.needed,
                &self.drill_times(notes),
            ),
        }
    }

    /// Returns the periods of live drills, in which an operator deliberately didn't sign.
    pub(super) fn drill_times(&self, notes: &OperatorNotes) -> Vec<Range<u64>> {
        let cluster = &self.cluster;
        drill_times((notes, &self.drill.ended), (cluster.me, cluster.needed), &cluster.spec)
    }

    /// Returns the cluster's attestation duties since `from`.
    async fn duties_since(&self, from: UnixMillis) -> Vec<DutyRecord> {
        match &self.cluster.history {
            Some(history) => attestations(history, self.cluster.id, from.get()).await,
            None => Vec::new(),
        }
    }

    /// Sends a note with the figures that this node saw during a finished drill, whether that was
    /// our own or another operator's.
    pub(super) async fn report_drills(&mut self, notes: &OperatorNotes, now: UnixMillis) {
        let cluster = &self.cluster;
        let spec = &cluster.spec;
        let settles_ms =
            spec.slot_ms().saturating_mul(spec.slots_per_epoch()).saturating_mul(SETTLING_EPOCHS);
        let is_settled = |ended: UnixMillis| now >= ended.saturating_add(settles_ms);

        // Each call reports one drill, and our own come first.
        let own = self.drill.ended.iter().find(|(_, result)| is_settled(result.ended)).copied();
        let other = notes.drills.iter().find(|drill| {
            is_settled(drill.result.ended) && owes_report(cluster.me, drill, notes, now)
        });
        let (id, result) = match (own, other) {
            (Some(own), _) => own,
            (None, Some(other)) => {
                (other.drill, DrillNote { tested: Some(other.by), end: None, ..other.result })
            }
            (None, None) => return,
        };

        let began = result.began.get();
        let ended = result.ended.get();
        let duties = self.duties_since(result.began.saturating_sub(DAY_MS)).await;
        let trials = self.trials.iter().filter(|trial| (began..=ended).contains(&trial.at.get()));
        let tested = result.tested.unwrap_or(cluster.me);
        let result = DrillNote {
            during: with_trials(figures(&duties, &(began..ended)), trials, tested, cluster.needed),
            before: figures(&duties, &(began.saturating_sub(DAY_MS)..began)),
            ..result
        };

        self.drill.ended.retain(|(drill, _)| *drill != id);
        let _stopping = self.cluster.peers.write_note(result.note(id, now)).await;
    }

    /// Describes the drills that are proposed or running.
    pub(super) fn drills(
        &self,
        cluster: &ClusterPresence,
        situation: &ClusterSituation,
    ) -> Vec<DrillView> {
        let board = self.planner.board();
        let proposals = board
            .current_and_upcoming(situation.epoch)
            .filter(|known| known.note.reason.is_proposal() && known.note.covers(situation.epoch));
        proposals.map(|proposal| self.drill_view(&proposal, cluster, situation)).collect()
    }

    /// Describes a proposed drill, which may already be running.
    fn drill_view(
        &self,
        proposal: &KnownAbsence<'_>,
        cluster: &ClusterPresence,
        situation: &ClusterSituation,
    ) -> DrillView {
        let board = self.planner.board();
        let agreed_drill = board.current_and_upcoming(situation.epoch).find(|known| {
            known.by == proposal.by
                && known.note.reason == AbsenceReason::Drill
                && known.note.stage == AbsenceStage::Open
                && known.is_agreed(self.cluster.needed)
        });
        let last = agreed_drill.map_or(proposal.note.last, |drill| drill.note.last);

        let is_own = proposal.by == self.cluster.me;
        let own = if is_own { self.drill.current.as_ref() } else { None };
        let running = if is_own { own.is_some() } else { agreed_drill.is_some() };
        // We don't know the other operators' beacon nodes, so assume that they have a second one.
        let has_other_beacon_node = !is_own || self.cluster.beacon.status().borrow().len() > 1;

        let number = |operator: OperatorIndex| operator.share().get();
        let pending: Vec<u8> =
            pending_operators(proposal, situation).into_iter().map(number).collect();
        let seat = cluster.operator(number(proposal.by));
        let name = seat.map(|seat| seat.leading_name.clone()).unwrap_or_default();
        let sentence = if running {
            describe_running_drill(
                proposed_kind(proposal.note.reason),
                has_other_beacon_node,
                &name,
            )
        } else if pending.is_empty() {
            text!("drill.waits", name)
        } else {
            text!("drill.asks", name, n = pending.len())
        };

        DrillView {
            operator: number(proposal.by),
            kind: proposed_kind(proposal.note.reason),
            running,
            agreed: proposal.permitted_by.iter().copied().map(number).collect(),
            open: pending,
            duties: own.map_or(0, |own| own.progress.borrow().duties),
            until_ms: show::start_of(last.next(), &self.cluster.spec).get(),
            sentence,
        }
    }

    /// Carries out the owner's choice about a live drill, and returns the state of all drills.
    pub(super) async fn handle_drill_choice(
        &mut self,
        choice: DrillChoice,
    ) -> Result<DrillReply, UiError> {
        let not_ready = || UiError::because(ErrorCode::NotReady, text!("node.clusterStarts"));
        let view = self.cluster.view.current();
        let node: &NodeView = &view;
        let status = node
            .clusters
            .iter()
            .find(|cluster| cluster.id == self.cluster.id)
            .ok_or_else(not_ready)?;
        let cluster = &ClusterPresence::from_view(status);

        let notes = self.cluster.notes.borrow().clone();
        let spec = &self.cluster.spec;
        let situation = ClusterSituation::new(cluster, &notes.partners, spec, clock::now())
            .ok_or_else(not_ready)?;
        let now = situation.now;
        let epoch = situation.epoch;
        let facts = self.drill_facts(&notes, now).await;
        let unasked = unasked_operators(cluster, &situation);

        let output = match choice {
            DrillChoice::Show => None,
            _ if self.planner.abstains() => return Err(turned_off()),
            // `others_told` confirms that the owner has told the operators whose nodes can't be
            // asked.
            DrillChoice::Propose { failure, others_told } => {
                if !others_told && !unasked.is_empty() {
                    return Err(UiError::value_refused(text!("drill.tellOthers")));
                }
                let obstacles = obstacles(node, status, failure, facts);
                if !obstacles.is_empty() {
                    return Err(UiError {
                        message: text!("drill.notNow"),
                        ..UiError::value_refused(obstacles.join(" "))
                    });
                }
                self.withdraw_proposal(&situation).await;
                let reason = match failure {
                    DrillKind::Leave => AbsenceReason::DrillProposal,
                    DrillKind::Unplug => AbsenceReason::UnplugProposal,
                };
                Some(self.planner.propose_drill(reason, now, epoch))
            }
            DrillChoice::Agree { operator: number } => {
                let seat = cluster.others().find(|seat| seat.number == number);
                let agreed = seat
                    .and_then(OperatorPresence::index)
                    .and_then(|by| self.planner.agree_to_drill(by, epoch));
                Some(agreed.ok_or_else(|| UiError::value_refused(text!("drill.notProposed")))?)
            }
            DrillChoice::End => {
                if self.drill.current.is_some() {
                    let _stopping =
                        self.cluster.driver.send(TaskResult::Drill(DrillOrder::End)).await;
                }
                self.withdraw_proposal(&situation).await;
                // Another operator's drill can only be ended with a note.
                let me = self.cluster.me.share().get();
                let drills = self.drills(cluster, &situation);
                let has_other = drills.iter().any(|drill| drill.running && drill.operator != me);
                if has_other { Some(self.planner.stop_drills(now, epoch)) } else { None }
            }
        };

        if let Some(output) = output {
            self.publish(output, now).await;
        }

        let mut reasons = Vec::new();
        if self.planner.abstains() {
            reasons.push(text!("absence.off"));
        }
        reasons.extend(obstacles(node, status, DrillKind::Leave, facts));
        Ok(DrillReply {
            current: self.drills(cluster, &situation),
            obstacles: reasons,
            results: results(&notes.drills, cluster),
            unasked,
        })
    }
}

/// Returns the periods of the drills that operator `me`, or enough other operators, agreed to.
/// They're in milliseconds since 1970.
///
/// `ended` are our own drills that have no report yet. `needed` is how many operators the cluster
/// needs to sign.
fn drill_times(
    (notes, ended): (&OperatorNotes, &[(AbsenceId, DrillNote)]),
    (me, needed): (OperatorIndex, u8),
    spec: &ChainSpec,
) -> Vec<Range<u64>> {
    // This node reports only drills that its owner has agreed to.
    let reported = notes.drills.iter().filter(|drill| drill.by == me).map(|drill| &drill.result);
    let results = reported.chain(ended.iter().map(|(_, result)| result));
    let exact = results.map(|result| result.began.get()..result.ended.get());

    // Running drills have no report, and neither do those that a restart cut short. For these, use
    // the whole epochs of their absences.
    let absences = notes.absences.all().filter_map(|known| {
        // If some operators don't run Hearth, a drill can take place with fewer than `needed`
        // permissions.
        let is_agreed =
            known.by == me || known.permitted_by.contains(&me) || known.is_agreed(needed);
        if !is_agreed || known.note.reason != AbsenceReason::Drill {
            return None;
        }
        let last = known.note.end()?;
        Some(show::start_of(known.note.first, spec).get()..show::start_of(last.next(), spec).get())
    });
    exact.chain(absences).collect()
}

/// Returns the numbers of the other operators that are online but can't be asked about a drill.
/// Either their client doesn't support that, or they have turned the coordination off.
fn unasked_operators(cluster: &ClusterPresence, situation: &ClusterSituation) -> Vec<u8> {
    let is_unasked = |operator: &&OperatorPresence| {
        operator.may_sign()
            && operator.index().is_some_and(|index| !situation.partners.contains(&index))
    };
    cluster.others().filter(is_unasked).map(|operator| operator.number).collect()
}

/// Operators that can agree to a drill and have not done so.
fn pending_operators(
    proposal: &KnownAbsence<'_>,
    situation: &ClusterSituation,
) -> Vec<OperatorIndex> {
    let may_agree = |operator: &&OperatorIndex| {
        **operator != proposal.by && !proposal.permitted_by.contains(*operator)
    };
    situation.partners.iter().filter(may_agree).copied().collect()
}

/// Whether operator `me` has yet to report its own figures for another operator's recent drill.
fn owes_report(
    me: OperatorIndex,
    drill: &ReportedDrill,
    notes: &OperatorNotes,
    now: UnixMillis,
) -> bool {
    // Only the note of the operator who ran the drill says how it ended.
    let DrillNote { end, began, ended, .. } = drill.result;
    if drill.by == me || end.is_none() {
        return false;
    }

    let is_recent =
        now.millis_since(ended) < DAY_MS && ended.millis_since(began) <= MAX_DRILL_DURATION_MS;
    // This node only shares its figures for a drill that its owner agreed to.
    let was_permitted = notes.absences.all().any(|known| {
        known.note.reason == AbsenceReason::Drill
            && known.by == drill.by
            && known.note.id(known.by) == drill.drill
            && known.permitted_by.contains(&me)
    });
    let is_reported =
        notes.drills.iter().any(|report| report.by == me && report.drill == drill.drill);
    is_recent && was_permitted && !is_reported
}

/// Returns a sentence about a running drill. `has_other_beacon_node` says whether the tested
/// operator has more than one beacon node. If not, unplugging it means leaving the duties.
fn describe_running_drill(kind: DrillKind, has_other_beacon_node: bool, name: &str) -> String {
    match kind {
        DrillKind::Unplug if has_other_beacon_node => text!("drill.unplugged", name),
        DrillKind::Unplug | DrillKind::Leave => text!("drill.left", name),
    }
}

#[cfg(test)]
mod tests {
    use hearth_obol::absence::AbsenceNote;
    use hearth_testkit::{chain_spec, operator};
    use hearth_types::{Epoch, ForkName};

    use super::*;

    #[test]
    fn drill_lasts_as_long_as_its_result_or_its_absence_says() {
        use AbsenceReason::{Drill, Restart};
        use AbsenceStage::{Open, Over, Withdrawn};
        const EPOCH_MS: u64 = 384_000;
        let sam = operator(0);
        let maya = operator(1);
        let spec = chain_spec(ForkName::Fulu, 32);
        let absence = |reason, stage| AbsenceNote {
            number: 1,
            reason,
            first: Epoch::new(10),
            last: Epoch::new(19),
            asked: UnixMillis::new(0),
            stage,
        };
        for (name, note, permitted_by, epochs) in [
            ("in progress", absence(Drill, Open), &[0][..], Some(10..20)),
            ("over", absence(Drill, Over(Epoch::new(11))), &[0], Some(10..12)),
            ("agreed by the others", absence(Drill, Open), &[2, 3], Some(10..20)),
            ("not agreed", absence(Drill, Open), &[2], None),
            ("withdrawn", absence(Drill, Withdrawn), &[0, 2], None),
            ("no drill", absence(Restart, Open), &[0, 2], None),
        ] {
            let mut notes = OperatorNotes::default();
            notes.absences.add(maya, UnixMillis::new(1), note);
            permitted_by.iter().for_each(|by| notes.absences.permit(operator(*by), note.id(maya)));
            let expected = epochs.map(|epochs| epochs.start * EPOCH_MS..epochs.end * EPOCH_MS);
            assert_eq!(
                drill_times((&notes, &[]), (sam, 3), &spec),
                Vec::from_iter(expected),
                "{name}"
            );
        }

        let id = absence(Drill, Withdrawn).id(maya);
        let result = |began, ended| DrillNote {
            tested: None,
            unplugged: false,
            end: None,
            began: UnixMillis::new(began),
            ended: UnixMillis::new(ended),
            during: DutyFigures::default(),
            before: DutyFigures::default(),
        };
        let report = |by, result| ReportedDrill { drill: id, by, at: UnixMillis::new(9), result };
        let drills = vec![report(sam, result(5, 8)), report(maya, result(0, 9))];
        let notes = OperatorNotes { drills, ..OperatorNotes::default() };
        assert_eq!(drill_times((&notes, &[(id, result(20, 30))]), (sam, 3), &spec), [5..8, 20..30]);
    }

    #[test]
    fn operator_without_its_only_beacon_node_signs_nothing() {
        for (kind, has_another, expected) in [
            (
                DrillKind::Unplug,
                true,
                "Maya has disconnected their primary beacon node for a drill.",
            ),
            (DrillKind::Unplug, false, "Maya has paused signing for a drill."),
            (DrillKind::Leave, true, "Maya has paused signing for a drill."),
        ] {
            assert_eq!(describe_running_drill(kind, has_another, "Maya"), expected);
        }
    }
}
