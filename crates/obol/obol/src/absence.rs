//! Planned downtime (an absence), which the operators take one at a time.
//!
//! An operator who wants to go offline, for example to restart, requests an absence of whole
//! epochs. The other nodes permit it automatically, but each permits only one absence per epoch. If
//! too few nodes can give permissions (Charon can't), the absence starts in a random epoch instead,
//! so that it's unlikely to overlap with another one.
//!
//! Requests and permissions are notes: signed statements that the caller exchanges with the other
//! operators. Drills use the same notes. A drill is a test in which one operator stops signing or
//! disconnects a beacon node, and the people who run the other nodes must agree to it first.
//!
//! [`AbsencePlanner`] is a pure state machine.
//!
//! Invariant: two correct operators never have an agreed absence in the same epoch, even if `f`
//! operators permit everything and messages are lost. Of `n` operators, `ceil(2n / 3)` or more must
//! agree. So two agreements share a correct operator, and its node permits only one of them.

mod board;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use hearth_obol_duties::DRILL_MS;
use hearth_types::{DAY_MS, Epoch, HOUR_MS, MINUTE_MS, OperatorIndex, UnixMillis};

pub use crate::wire::absence_note::{AbsenceId, AbsenceNote, AbsenceReason, AbsenceStage};
pub use board::{AbsenceBoard, KnownAbsence};

/// Time in which enough operators must permit an absence.
const PERMISSION_TIMEOUT_MS: u64 = MINUTE_MS;
/// Shortest delay before a failed request is repeated.
const MIN_RETRY_DELAY_MS: u64 = MINUTE_MS;
/// Longest random addition to that delay, so that two operators whose requests collided don't
/// collide again.
const MAX_RETRY_JITTER_MS: u64 = 240_000;
/// Usual length of an absence for a restart.
const RESTART_EPOCHS: u64 = 2;
/// Length of a restart in a cluster with Charon nodes, where a node waits after starting before it
/// signs.
const SLOW_RESTART_EPOCHS: u64 = 4;
/// Least time to allow for a restart, including getting the permissions. On chains with short
/// epochs, this takes more than the usual number of epochs.
const RESTART_MS: u64 = 150_000;
/// Number of epochs among which a random start is chosen.
const RANDOM_START_EPOCHS: u64 = 8;
/// Longest absence that an operator may announce.
const MAX_ANNOUNCED_ABSENCE_MS: u64 = 72 * HOUR_MS;
/// Time that the other operators have to agree to a proposed drill.
const DRILL_PROPOSAL_TIMEOUT_MS: u64 = DAY_MS;

/// Absence that this operator wants.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct AbsenceRequest {
    pub reason: AbsenceReason,
    /// The absence's last epoch. `None`: the usual length for this reason.
    pub last: Option<Epoch>,
}

/// What the caller knows about the cluster at one moment.
#[derive(Clone, Copy, Debug)]
pub struct AbsenceContext<'a> {
    /// Current time.
    pub now: UnixMillis,
    /// Current epoch.
    pub epoch: Epoch,
    /// Operators that are online and may sign, including this one.
    pub present: &'a BTreeSet<OperatorIndex>,
    /// Operators that are known to be signing, and so can cover for an absent one. While the
    /// cluster has no duties, this is every operator.
    pub reliable: &'a BTreeSet<OperatorIndex>,
    /// The operators in `present` whose nodes can permit absences, including this one.
    pub partners: &'a BTreeSet<OperatorIndex>,
    /// Whether the cluster has active validators.
    pub has_duties: bool,
    /// Epoch of the cluster's next block proposal, if one is known.
    pub next_block: Option<Epoch>,
    /// Latest epoch in which this node has signed since its start.
    pub signed: Option<Epoch>,
    /// Randomness for choosing a start epoch or a retry delay.
    pub random: u64,
}

impl AbsenceContext<'_> {
    fn reliable_without(&self, absent: OperatorIndex) -> usize {
        self.reliable.iter().filter(|operator| **operator != absent).count()
    }
}

/// Note that the caller signs and sends to the other operators.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Output {
    /// A new request from this operator, or an update to an earlier one.
    Publish(AbsenceNote),
    /// Permission for another operator.
    Permit(AbsenceId),
}

/// Progress of this operator's request.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum AbsenceProgress {
    /// Nothing is requested.
    Idle,
    /// Another operator is absent, or made a request at the same time. The request is repeated at
    /// this time.
    Waiting(UnixMillis),
    /// The request is waiting for permissions. Holds the number of operators that agree so far,
    /// including this one.
    Asking(usize),
    /// Permissions aren't available, so this start epoch was chosen at random. The absence begins
    /// then if enough operators are online.
    Drawn(Epoch),
    /// The operator may be absent.
    Granted,
}

/// How the start of an absence is decided.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum StartRule {
    /// The absence can start at once. Either too few operators are online to sign anyway, or
    /// permissions aren't available and the cluster has no duties.
    Free,
    /// Enough operators must permit it.
    Agreed,
    /// The absence starts in a random epoch, because permissions aren't available: too few nodes
    /// can give them, this operator abstains, or the cluster needs every operator to sign.
    Drawn,
}

/// Requests this operator's absences, and permits those of the other operators.
#[derive(Clone, Debug)]
pub struct AbsencePlanner {
    me: OperatorIndex,
    operators: u8,
    /// Number of operators that the cluster needs in order to sign. As many must agree to an
    /// absence.
    needed: u8,
    epoch_ms: u64,
    board: AbsenceBoard,
    /// The absence that the caller wants, if any.
    request: Option<AbsenceRequest>,
    /// No request is published before this time.
    pause_until: UnixMillis,
    /// Set by [`Self::cancel`], so that the next step closes this operator's open note.
    is_cancelled: bool,
    /// See [`Self::set_abstains`].
    abstains: bool,
}

impl AbsencePlanner {
    /// Creates a planner that knows of no absences. `needed` of `operators` are needed to sign.
    pub fn new(me: OperatorIndex, operators: u8, needed: u8, epoch_ms: u64) -> Self {
        Self {
            me,
            operators,
            needed,
            epoch_ms: epoch_ms.max(1),
            board: AbsenceBoard::default(),
            request: None,
            pause_until: UnixMillis::default(),
            is_cancelled: false,
            abstains: false,
        }
    }

    /// Whether this operator has opted out of requesting and giving permissions.
    pub const fn abstains(&self) -> bool {
        self.abstains
    }

    /// Opts out of requesting and giving permissions, or back in. An operator that abstains permits
    /// nothing and restarts in a random epoch, as it would among Charon nodes. The caller must not
    /// send its notes.
    pub const fn set_abstains(&mut self, abstains: bool) {
        self.abstains = abstains;
    }

    /// All known absences.
    pub const fn board(&self) -> &AbsenceBoard {
        &self.board
    }

    /// Adds the absences and permissions that were read from the cluster's notes.
    pub fn receive(&mut self, notes: &AbsenceBoard) {
        self.board.merge(notes);
    }

    /// Requests an absence, in place of an earlier request.
    pub fn request(&mut self, request: AbsenceRequest) {
        if self.request != Some(request) {
            self.request = Some(request);
            self.pause_until = UnixMillis::default();
        }
    }

    /// Reason of this operator's request, if there is one.
    pub fn requested(&self) -> Option<AbsenceReason> {
        self.request.map(|request| request.reason)
    }

    /// Ends this operator's absence, or its request.
    pub const fn cancel(&mut self) {
        self.request = None;
        self.is_cancelled = true;
    }

    /// Asks the people who run the other nodes to agree to a drill. `reason` must be one of the
    /// proposals (see [`AbsenceReason::is_proposal`]).
    pub fn propose_drill(
        &mut self,
        reason: AbsenceReason,
        now: UnixMillis,
        epoch: Epoch,
    ) -> Output {
        self.publish_new_note(
            reason,
            now,
            epoch,
            epoch.saturating_add(self.epochs_covering(DRILL_PROPOSAL_TIMEOUT_MS)),
        )
    }

    /// Ends the drills of all operators.
    pub fn stop_drills(&mut self, now: UnixMillis, epoch: Epoch) -> Output {
        // The note lasts a little longer, because the others may receive it in a later epoch.
        self.publish_new_note(
            AbsenceReason::DrillStop,
            now,
            epoch,
            epoch.saturating_add(self.epochs_covering(PERMISSION_TIMEOUT_MS)),
        )
    }

    fn publish_new_note(
        &mut self,
        reason: AbsenceReason,
        now: UnixMillis,
        first: Epoch,
        last: Epoch,
    ) -> Output {
        let number = self.board.next_number(self.me);
        self.publish(
            now,
            AbsenceNote { number, reason, first, last, asked: now, stage: AbsenceStage::Open },
        )
    }

    /// Withdraws this operator's drill proposal. Returns `None` if there isn't one.
    pub fn withdraw_drill(&mut self, now: UnixMillis, epoch: Epoch) -> Option<Output> {
        let proposal = *self.drill_proposal(self.me, epoch)?.note;
        Some(self.publish(now, AbsenceNote { stage: AbsenceStage::Withdrawn, ..proposal }))
    }

    /// Agrees to a drill of another operator. `None`: that operator has not proposed one.
    pub fn agree_to_drill(&mut self, by: OperatorIndex, epoch: Epoch) -> Option<Output> {
        let id = self.drill_proposal(by, epoch)?.note.id(by);
        self.board.permit(self.me, id);
        Some(Output::Permit(id))
    }

    /// An operator's current drill proposal, with the operators that have agreed to it.
    pub fn drill_proposal(&self, by: OperatorIndex, epoch: Epoch) -> Option<KnownAbsence<'_>> {
        let is_proposal = |known: &KnownAbsence<'_>| {
            known.by == by && known.note.reason.is_proposal() && known.note.covers(epoch)
        };
        self.board.current_and_upcoming(epoch).find(is_proposal)
    }

    /// Progress of the request.
    pub fn progress(&self, situation: &AbsenceContext<'_>) -> AbsenceProgress {
        let Some(request) = self.request else { return AbsenceProgress::Idle };
        let rule = self.start_rule(situation);
        match self.own_absence(situation.epoch) {
            Some(own) if self.is_granted(&own, situation) => AbsenceProgress::Granted,
            Some(own) if own.note.stage != AbsenceStage::Open => {
                AbsenceProgress::Waiting(self.pause_until)
            }
            Some(own) if rule == StartRule::Drawn => AbsenceProgress::Drawn(own.note.first),
            Some(own) => AbsenceProgress::Asking(own.agreeing()),
            None if rule == StartRule::Free && request.reason != AbsenceReason::Announced => {
                AbsenceProgress::Granted
            }
            None => AbsenceProgress::Waiting(self.pause_until),
        }
    }

    /// Permits the other operators' requests, and advances this operator's own. Must be called
    /// after each change, and every few seconds. Pure: no clock and no randomness.
    #[must_use]
    pub fn step(&mut self, situation: &AbsenceContext<'_>) -> Vec<Output> {
        self.board.forget_before(self.earliest_start(situation.epoch));
        let mut out = self.permit_requests(situation);
        if let Some(note) = self.advance_own_absence(situation) {
            out.push(self.publish(situation.now, note));
        }
        out
    }

    /// Returns the note to publish if this operator's absence is new or has changed.
    fn advance_own_absence(&mut self, situation: &AbsenceContext<'_>) -> Option<AbsenceNote> {
        let own = self.own_absence(situation.epoch).map(|own| *own.note);
        let open = own.filter(|own| own.stage == AbsenceStage::Open);

        let was_cancelled = std::mem::take(&mut self.is_cancelled);
        if was_cancelled {
            return open.map(|open| self.closing_note(open, situation));
        }

        match (self.request, own, open) {
            (Some(request), None, _) => self.prepare_request(request, situation),
            (Some(request), _, Some(open)) => self.withdraw_if_late(request, open, situation),
            (None, _, Some(open)) => self.end_leftover_absence(open, situation),
            _ => None,
        }
    }

    /// Records this operator's note on the board, and returns it for the caller to send.
    fn publish(&mut self, now: UnixMillis, note: AbsenceNote) -> Output {
        self.board.replace(self.me, now, note);
        Output::Publish(note)
    }

    /// This operator's current or upcoming absence.
    pub fn own_absence(&self, epoch: Epoch) -> Option<KnownAbsence<'_>> {
        self.board
            .current_and_upcoming(epoch)
            .find(|known| known.by == self.me && known.note.reason.is_absence())
    }

    fn start_rule(
        &self,
        AbsenceContext { present, partners, has_duties, .. }: &AbsenceContext<'_>,
    ) -> StartRule {
        let needed = usize::from(self.needed);
        let cluster_can_sign = present.len() >= needed;
        let has_spare_operator = self.operators > self.needed;
        let can_get_permissions = partners.len() >= needed && has_spare_operator && !self.abstains;

        if !cluster_can_sign {
            StartRule::Free
        } else if can_get_permissions {
            StartRule::Agreed
        } else if *has_duties {
            StartRule::Drawn
        } else {
            StartRule::Free
        }
    }

    /// Permits all requests that conflict with nothing.
    fn permit_requests(&mut self, situation: &AbsenceContext<'_>) -> Vec<Output> {
        if self.abstains {
            return Vec::new();
        }

        let open = self.board.current_and_upcoming(situation.epoch).filter(|known| {
            let is_open = known.note.stage == AbsenceStage::Open;
            is_open && known.by != self.me && !known.permitted_by.contains(&self.me)
        });
        let requests: Vec<(OperatorIndex, AbsenceNote)> =
            open.map(|known| (known.by, *known.note)).collect();

        let mut out = Vec::new();
        for (by, note) in requests {
            // Checked one at a time, because each permission can rule out the next request.
            if self.may_permit(by, &note, situation) {
                self.board.permit(self.me, note.id(by));
                out.push(Output::Permit(note.id(by)));
            }
        }
        out
    }

    fn may_permit(
        &self,
        by: OperatorIndex,
        note: &AbsenceNote,
        situation: &AbsenceContext<'_>,
    ) -> bool {
        let AbsenceContext { epoch, next_block, .. } = *situation;

        // The request may begin before the current epoch, so absences that are over count as well.
        let has_conflict = self.board.all().any(|known| {
            let has_our_consent = known.by == self.me || known.permitted_by.contains(&self.me);
            has_our_consent && known.note.excludes(note)
        });
        let others_can_sign = situation.reliable_without(by) >= usize::from(self.needed);
        let starts_soon = (self.earliest_start(epoch)..=epoch.saturating_add(RANDOM_START_EPOCHS))
            .contains(&note.first);

        let length = note.last.get().saturating_sub(note.first.get()).saturating_add(1);
        let reason_allows_it = match note.reason {
            AbsenceReason::Restart | AbsenceReason::Update => {
                length <= self.restart_epochs(SLOW_RESTART_EPOCHS)
            }
            // It starts and ends partway through an epoch, so it can touch one epoch more.
            AbsenceReason::Announced => {
                length <= self.epochs_covering(MAX_ANNOUNCED_ABSENCE_MS).saturating_add(1)
            }
            AbsenceReason::Drill => {
                let proposal = self.drill_proposal(by, epoch);
                let agrees = proposal.is_some_and(|known| known.permitted_by.contains(&self.me));
                agrees && length <= self.epochs_covering(DRILL_MS)
            }
            // These are never permitted automatically. Only a person agrees to a drill.
            AbsenceReason::DrillProposal
            | AbsenceReason::UnplugProposal
            | AbsenceReason::DrillStop => false,
        };

        reason_allows_it
            && starts_soon
            && !has_conflict
            && others_can_sign
            && next_block.is_none_or(|block| !note.covers(block))
    }

    /// Earliest first epoch of a request that may still be permitted. The permissions can arrive in
    /// a later epoch than the one of the request.
    fn earliest_start(&self, epoch: Epoch) -> Epoch {
        epoch.saturating_sub(self.epochs_covering(PERMISSION_TIMEOUT_MS))
    }

    /// Builds the note that requests an absence. Returns `None` if no note is needed, or if it's
    /// too early to retry. If the epochs are already taken, it schedules a retry instead.
    fn prepare_request(
        &mut self,
        request: AbsenceRequest,
        situation: &AbsenceContext<'_>,
    ) -> Option<AbsenceNote> {
        let rule = self.start_rule(situation);
        let needs_no_note = rule == StartRule::Free && request.reason != AbsenceReason::Announced;
        if needs_no_note || situation.now < self.pause_until {
            return None;
        }

        let delay_epochs =
            if rule == StartRule::Drawn { situation.random % RANDOM_START_EPOCHS } else { 0 };
        let first = situation.epoch.saturating_add(delay_epochs);
        let usual_epochs = match request.reason {
            AbsenceReason::Drill => self.epochs_covering(DRILL_MS),
            // Some of the nodes that are online can't give permissions, as with Charon.
            _ if situation.partners.len() < situation.present.len() => {
                self.restart_epochs(SLOW_RESTART_EPOCHS)
            }
            _ => self.restart_epochs(RESTART_EPOCHS),
        };
        let note = AbsenceNote {
            number: self.board.next_number(self.me),
            reason: request.reason,
            first,
            last: request.last.unwrap_or(first.saturating_add(usual_epochs - 1)).max(first),
            asked: situation.now,
            stage: AbsenceStage::Open,
        };

        let is_taken = self.overlapping_absences(&note, situation.epoch).any(|known| {
            rule == StartRule::Drawn
                || known.permitted_by.contains(&self.me)
                || known.is_agreed(self.needed)
        });
        if is_taken {
            self.schedule_retry(situation);
            return None;
        }
        Some(note)
    }

    /// Other operators' absences that overlap with `note`.
    fn overlapping_absences<'a>(
        &'a self,
        note: &'a AbsenceNote,
        epoch: Epoch,
    ) -> impl Iterator<Item = KnownAbsence<'a>> {
        let me = self.me;
        self.board
            .current_and_upcoming(epoch)
            .filter(move |known| known.by != me && known.note.excludes(note))
    }

    /// Withdraws a request that too few operators have permitted in time. This frees their
    /// permissions.
    fn withdraw_if_late(
        &mut self,
        request: AbsenceRequest,
        open: AbsenceNote,
        situation: &AbsenceContext<'_>,
    ) -> Option<AbsenceNote> {
        if self.own_absence(situation.epoch).is_some_and(|own| self.is_granted(&own, situation)) {
            // An announced absence needs nothing more, so its request is done. For a restart or a
            // drill, the request stays, because the caller still has to carry it out.
            if request.reason == AbsenceReason::Announced {
                self.request = None;
            }
            return None;
        }

        let is_late = match self.start_rule(situation) {
            StartRule::Drawn => situation.epoch > open.first,
            StartRule::Free | StartRule::Agreed => {
                situation.now.millis_since(open.asked) >= PERMISSION_TIMEOUT_MS
            }
        };
        if !is_late {
            return None;
        }

        self.schedule_retry(situation);
        Some(AbsenceNote { stage: AbsenceStage::Withdrawn, ..open })
    }

    /// Ends an open absence that has no request, because it was requested before the node
    /// restarted. Returns `None` if the absence should stay open for now.
    fn end_leftover_absence(
        &self,
        open: AbsenceNote,
        situation: &AbsenceContext<'_>,
    ) -> Option<AbsenceNote> {
        let is_late = situation.now.millis_since(open.asked) >= PERMISSION_TIMEOUT_MS;
        let is_granted =
            self.own_absence(situation.epoch).is_some_and(|own| self.is_granted(&own, situation));

        match open.reason {
            AbsenceReason::Restart | AbsenceReason::Update => {
                // The restart is over once the node signs again.
                if let Some(signed) = situation.signed
                    && signed >= open.first
                {
                    return Some(AbsenceNote { stage: AbsenceStage::Over(signed), ..open });
                }
                if is_late && !is_granted { Some(self.closing_note(open, situation)) } else { None }
            }
            AbsenceReason::Drill => Some(self.closing_note(open, situation)),
            _ => None,
        }
    }

    /// Returns a note that closes an open absence. If the absence was agreed and has begun, it ends
    /// with the current epoch. Otherwise it's withdrawn.
    fn closing_note(&self, open: AbsenceNote, situation: &AbsenceContext<'_>) -> AbsenceNote {
        let is_agreed =
            self.own_absence(situation.epoch).is_some_and(|own| own.is_agreed(self.needed));
        let is_used = open.first <= situation.epoch && is_agreed;
        let stage =
            if is_used { AbsenceStage::Over(situation.epoch) } else { AbsenceStage::Withdrawn };
        AbsenceNote { stage, ..open }
    }

    /// Whether this operator may be offline now.
    fn is_granted(&self, own: &KnownAbsence<'_>, situation: &AbsenceContext<'_>) -> bool {
        if own.note.stage != AbsenceStage::Open || own.note.first > situation.epoch {
            return false;
        }
        if own.is_agreed(self.needed) {
            return true;
        }

        match self.start_rule(situation) {
            StartRule::Free => true,
            StartRule::Agreed => false,
            StartRule::Drawn => {
                let others_can_sign =
                    situation.reliable_without(self.me) >= usize::from(self.needed);
                let never_has_spare = self.operators <= self.needed;
                let overlaps =
                    self.overlapping_absences(own.note, situation.epoch).next().is_some();
                (others_can_sign || never_has_spare) && !overlaps
            }
        }
    }

    fn schedule_retry(&mut self, situation: &AbsenceContext<'_>) {
        let jitter_ms = situation.random % (MAX_RETRY_JITTER_MS + 1);
        self.pause_until = situation.now.saturating_add(MIN_RETRY_DELAY_MS + jitter_ms);
    }

    /// Length of an absence for a restart. One epoch is added to the minimum time, because the
    /// first epoch has already begun.
    fn restart_epochs(&self, usual_epochs: u64) -> u64 {
        usual_epochs.max(self.epochs_covering(RESTART_MS).saturating_add(1))
    }

    /// Number of epochs that cover this time.
    fn epochs_covering(&self, ms: u64) -> u64 {
        ms.div_ceil(self.epoch_ms).max(1)
    }
}
