//! Decides when an operator may sign attestations and blocks, in an Obol cluster or in SSV
//! committees. [`SigningGate`] is pure logic. The caller reports events through the `see_*`
//! methods, stores the result of [`SigningGate::pending_fence_update`] in the signing history, and
//! asks [`SigningGate::may_sign`] before each duty.
//!
//! The signing history can't prevent a conflict with a signature that it doesn't contain. There are
//! two kinds of those, and each has one rule:
//!
//! - **Our own signatures that the history has lost.** Such a [`Gap`] is possible after any start,
//!   and stays *open* until it's resolved. The node asks the other operators, who store our recent
//!   signatures. Either enough of them answer that nothing is missing, or the [`Fence`] (the first
//!   epoch that may be signed) rises above the gap, which is then *fenced*. With `n` operators and
//!   threshold `t`, every message that the cluster can still complete has `t` signers, so
//!   `n - t + 1` answers include one of them. A fence comes with a *source bound*, the lowest
//!   source epoch that can't surround a lost attestation. The operators only know the cluster's
//!   attestations, so their answers only end that bound once an answer has proved such an
//!   attestation.
//! - **A doppelganger: another client with a validator's key.** The chain must show that the two
//!   previous epochs are *silent*, meaning that they have no attestation ([`silence`]). Epochs up
//!   to the cluster's latest consensus decision are exempt. That's safe because a node doesn't vote
//!   in consensus without this evidence, so every decision can be traced back to a silence.
//!
//! From Izar on, a validator has no duty in most epochs, so a silence proves nothing and the gate
//! doesn't wait for one. The caller looks for the other client's signatures instead.
//!
//! SSV committees follow the same two rules. But their operators give no answers, and their
//! validators have many owners, so [`committees`] uses other evidence.
//!
//! Source: ADR 16.

mod committees;
mod doppelganger;
mod latest_epochs;
#[cfg(test)]
mod model;
mod silence;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use committees::CommitteeEvidence;
pub use doppelganger::DoppelgangerWait;
use hearth_types::{Activity, Epoch, OperatorIndex, Threshold, faulty_tolerated};
use latest_epochs::LatestEpochs;
use silence::SilenceWatch;

use crate::{AttestationEpochs, Fence, FenceUpdate, Gap, HistoryGap, OpenedHistory, StoredGap};

/// For how many epochs before a gap an operator must have been storing our signatures, if its
/// answer is to count.
const MIN_PEER_STORAGE_EPOCHS: u64 = 2;
/// The distance from the last source that the old key shares may have used to the first epoch of
/// the new key shares. That's two epochs without signatures, the old shares' last target, and the
/// epoch before that target. For example, if the new shares start in epoch 104, then 102 and 103
/// have no signatures, and the old shares' last attestation is at most from source 100 to 101.
const KEY_SWITCH_EPOCHS: u64 = 4;

/// The validators that one gate decides for.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
enum Scope {
    /// One cluster. Its operators answer for each other, and its validators stop together.
    Cluster { operators: u8, threshold: Threshold },
    /// All committees of an SSV operator. No validator affects another one.
    Committees,
}

/// Decides when a node may sign, from all that it knows about earlier signatures of its validators.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct SigningGate {
    scope: Scope,
    /// The state that only an SSV operator needs. Empty in an Obol cluster.
    committees: CommitteeEvidence,
    /// The open gap, which answers haven't ruled out and the stored fence doesn't cover.
    open: Option<Gap>,
    /// The fence, and the gap behind it, as the history currently stores them.
    stored: FenceUpdate,
    /// Latest answer of each operator.
    answers: BTreeMap<OperatorIndex, Answer>,
    /// The latest attestation data that our own beacon node has produced for us to sign.
    beacon_attestation: Option<AttestationEpochs>,
    /// Highest source that the history has refused, because a recorded attestation has a later one.
    refused_source: Option<Epoch>,
    /// The gap whose source bound this node's operator has lifted.
    gap_with_lifted_bound: Option<Gap>,
    /// The first epoch that our key shares may sign for, if they replace earlier ones. Otherwise 0.
    share_first_epoch: Epoch,
    /// The epoch of the latest decision that this node signed before it started.
    signed_decision: Epoch,
    /// The latest epochs in which the cluster reached consensus on an attestation or a block.
    decided: LatestEpochs,
    /// The latest target among the cluster's attestations that other operators have proved to us.
    proven_target: Option<Epoch>,
    /// The beacon node's reports on whether any of the cluster's validators attested.
    silence: SilenceWatch,
    /// The epoch of Izar, if it's scheduled.
    izar: Option<Epoch>,
    /// How many of the cluster's validators have been slashed.
    slashed: u64,
    /// How many had been slashed when this node's operator last resumed signing.
    accepted_slashings: u64,
}

/// Another operator's answer to our request for our own signatures. The signatures that came with
/// it have already been recorded.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct PeerStatement {
    /// The epoch since which that operator has been storing its peers' signatures.
    pub storing_since: Epoch,
    /// Whether that operator's own history has no gap.
    pub is_history_settled: bool,
    /// If that operator had signatures of ours that our history lacked, the latest epoch among
    /// them.
    pub latest_lost_epoch: Option<Epoch>,
}

/// The fields of a [`PeerStatement`] that still matter after it has been processed.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
struct Answer {
    storing_since: Epoch,
    is_history_settled: bool,
}

/// How many answers cover a gap.
struct AnswerCount {
    /// All answers from operators that would have seen the missing signatures.
    all: usize,
    /// How many of those operators have no gap in their own history.
    with_settled_history: usize,
}

/// Whether the node may sign slashable messages, and if not, what it is waiting for.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SigningReadiness {
    /// The node is asking the other operators whether its history lacks any signatures.
    Asking {
        /// Number of answers from operators without a gap.
        heard: usize,
        /// Number of required answers.
        needed: usize,
        /// The last epoch of the wait that applies if too few operators answer.
        last: Epoch,
    },
    /// The node is waiting for the fence, which is still in the future.
    Waiting {
        /// Reason for the fence.
        gap: HistoryGap,
        /// The last epoch of the wait.
        last: Epoch,
    },
    /// Doppelganger protection: the chain hasn't shown yet that the epochs since the cluster's
    /// latest decision are silent.
    Watching {
        /// Whether the chain has attestations in those epochs. If not, the beacon node hasn't
        /// reported on all of them yet.
        attested: bool,
    },
    /// Some of the cluster's validators were slashed, and this node's operator hasn't resumed
    /// signing.
    Halted {
        /// Number of slashed validators.
        slashed: u64,
    },
    /// Only blocks are signed. The chain hasn't justified an epoch since the gap, so a new
    /// attestation's source would be below the source bound.
    SourceUnconfirmed,
    /// Only blocks are signed. A new attestation's source would be below that of a recorded one.
    SourceBehind,
    /// Signing is allowed.
    Ready,
}

impl SigningReadiness {
    /// Readiness once all waits are over. It compares the `source` that our beacon node proposes
    /// with the source bound, and with the highest source that the history has refused.
    fn from_source(source: Option<Epoch>, bound: Epoch, refused: Option<Epoch>) -> Self {
        match source {
            Some(source) if source < bound => Self::SourceUnconfirmed,
            Some(source) if Some(source) <= refused => Self::SourceBehind,
            _ => Self::Ready,
        }
    }

    /// Whether all waits are over, so that the history alone judges each message.
    pub const fn is_wait_over(self) -> bool {
        matches!(self, Self::Ready | Self::SourceUnconfirmed | Self::SourceBehind)
    }
}

impl SigningGate {
    /// Creates the gate for a cluster's node that starts in epoch `now`.
    pub fn new(operators: u8, threshold: Threshold, history: &OpenedHistory, now: Epoch) -> Self {
        let mut gate = Self::with_scope(Scope::Cluster { operators, threshold }, history);
        // Even if the history looks intact, every start counts as a gap until answers rule it out.
        let in_use_until = history.mark.signed.max(history.mark.used_until);
        gate.open.get_or_insert(gap_at_startup(in_use_until, now));
        gate
    }

    /// Sets the epoch of Izar, from which a cluster needs no silence.
    pub const fn set_izar(&mut self, epoch: Epoch) {
        self.izar = Some(epoch);
    }

    fn is_izar(&self, epoch: Epoch) -> bool {
        self.izar.is_some_and(|izar| izar <= epoch)
    }

    fn with_scope(scope: Scope, history: &OpenedHistory) -> Self {
        let (open, fenced) = match history.gap {
            Some(StoredGap::Open(gap)) => (Some(gap), None),
            Some(StoredGap::Fenced(gap)) => (None, Some(gap)),
            None => (None, None),
        };
        let fence = Fence { epoch: fence_epoch_after(fenced) };

        Self {
            scope,
            committees: CommitteeEvidence::default(),
            open,
            stored: FenceUpdate { fence, fenced },
            answers: BTreeMap::new(),
            beacon_attestation: None,
            refused_source: None,
            gap_with_lifted_bound: None,
            share_first_epoch: Epoch::default(),
            signed_decision: Epoch::default(),
            decided: LatestEpochs::default(),
            proven_target: None,
            silence: SilenceWatch::default(),
            izar: None,
            slashed: 0,
            accepted_slashings: history.slashed,
        }
    }

    /// Returns whether signing is allowed for epoch `now`.
    pub fn readiness(&self, now: Epoch) -> SigningReadiness {
        if self.slashed > self.accepted_slashings {
            return SigningReadiness::Halted { slashed: self.slashed };
        }

        let awaits_new_shares = now < self.share_first_epoch
            || (self.open.is_none() && self.stored.fence.epoch < self.share_first_epoch);
        if awaits_new_shares {
            // An unknown first epoch is stored as the far future. All we can say then is that
            // signing won't begin in the next epoch.
            let last = self.share_first_epoch.saturating_sub(1).min(now.next());
            return SigningReadiness::Waiting { gap: HistoryGap::Renewed, last };
        }

        if let Some(gap) = self.gap_to_wait_out(now) {
            let last = gap.fence_epoch().saturating_sub(1);
            return SigningReadiness::Waiting { gap: gap.reason, last };
        }

        if let Some(gap) = self.open {
            let heard = self.count_answers(StoredGap::Open(gap)).with_settled_history;
            let last = gap.fence_epoch().saturating_sub(1);
            return SigningReadiness::Asking { heard, needed: self.answers_needed(gap), last };
        }

        // Doppelganger protection. If the silence has raised the source bound, the history must
        // store the new bound first.
        let is_bound_stored =
            self.stored.fenced.is_none_or(|gap| self.extend_to_silence(gap, now) == gap);
        let decided = self.decided.latest();
        if !self.is_silent(decided, now) || !is_bound_stored {
            return SigningReadiness::Watching {
                attested: self.silence.latest_attested(decided, now).is_some(),
            };
        }

        let bound = self.stored.fenced.map(Gap::source_bound).unwrap_or_default();
        // Ignore an attestation from below the fence: the chain may have justified an epoch since.
        let source = match self.beacon_attestation {
            Some(vote) if vote.target >= self.fence_epoch() => Some(vote.source),
            _ => None,
        };
        SigningReadiness::from_source(source, bound, self.refused_source)
    }

    /// Whether this node may vote in consensus on the attestations and blocks of `epoch`, and sign
    /// them. The signing history still checks each message.
    ///
    /// Consensus on a duty can outlast its epoch. A decision from a later epoch only shows that
    /// later epochs were silent, so it is no evidence for that duty.
    pub fn may_sign(&self, epoch: Epoch) -> bool {
        self.is_silent(self.decided.up_to(epoch), epoch) && self.readiness(epoch).is_wait_over()
    }

    /// Returns the fence that the history should store in epoch `now`, or `None` if there is
    /// nothing to store. Call [`Self::confirm_stored`] once it is on disk.
    ///
    /// `has_answer_time_passed` says that the other operators have had time to answer. Until then,
    /// all of them must answer to rule out a gap.
    pub fn pending_fence_update(
        &self,
        now: Epoch,
        has_answer_time_passed: bool,
    ) -> Option<FenceUpdate> {
        if self.is_listening(now) {
            return None;
        }

        // An open gap is either ruled out by answers, or goes behind the fence.
        let mut fenced = self.stored.fenced;
        if let Some(gap) = self.open {
            let needed = if has_answer_time_passed {
                self.answers_needed(gap)
            } else {
                self.scope.peer_count()
            };
            let is_answerable = gap.reason.peers_can_rule_out();
            let is_ruled_out =
                is_answerable && self.has_enough_answers(StoredGap::Open(gap), needed);
            if !is_ruled_out {
                if is_answerable && now < gap.fence_epoch() {
                    return None; // The missing answers may still arrive.
                }
                fenced = Some(gap.merged_with(fenced));
            }
        }

        let mut fence = self.stored.fence;
        fence.epoch = fence.epoch.max(fence_epoch_after(fenced));
        fence.epoch = fence.epoch.max(fence_epoch_after(self.committees.pause));

        // New key shares are taking over from earlier ones.
        if now >= self.share_first_epoch && self.stored.fence.epoch < self.share_first_epoch {
            fence.epoch = fence.epoch.max(self.share_first_epoch);
            // A node that has signed with these key shares has stored this bound before.
            if self.signed_decision < self.share_first_epoch {
                let earlier_shares = Gap::new(
                    HistoryGap::Renewed,
                    self.share_first_epoch.saturating_sub(KEY_SWITCH_EPOCHS),
                );
                fenced = Some(earlier_shares.merged_with(fenced));
            }
        }

        // The fenced gap is kept only for as long as its source bound is needed.
        let fenced = match fenced {
            Some(gap) if !self.can_end_bound(gap, now) => Some(self.extend_to_silence(gap, now)),
            _ => None,
        };
        fence.epoch = fence.epoch.max(fence_epoch_after(fenced));

        let update = FenceUpdate { fence, fenced };
        let ends_wait = self.open.is_some() || self.committees.pause.is_some();
        if !ends_wait && update == self.stored {
            return None;
        }
        Some(update)
    }

    /// Records that the history has stored `update`. A gap stays open if the update is outdated.
    pub fn confirm_stored(&mut self, update: FenceUpdate, now: Epoch) {
        if self.pending_fence_update(now, true) == Some(update) {
            self.open = None;
            self.committees.pause = None;
        }
        self.stored = update;
    }

    /// Gap that neither answers nor the stored fence cover.
    pub const fn open_gap(&self) -> Option<Gap> {
        self.open
    }

    /// The stored fence: the first epoch that may be signed.
    pub const fn fence_epoch(&self) -> Epoch {
        self.stored.fence.epoch
    }

    /// Whether this node has no open gap and has reached its fence in epoch `now`. Its answers to
    /// other operators include this as [`PeerStatement::is_history_settled`].
    pub fn is_history_settled(&self, now: Epoch) -> bool {
        self.open.is_none() && now >= self.fence_epoch()
    }

    /// Starts over in epoch `now` after the clock has jumped or the computer was suspended, because
    /// we can't know what was signed in between. `before` is the epoch before the jump.
    pub fn restart_after_clock_jump(&mut self, before: Epoch, now: Epoch) {
        // A wait that was interrupted starts again from `now`, for the same reason.
        let interrupted_wait = match self.open {
            Some(gap) if gap.reason != HistoryGap::Restarted => Some(gap),
            _ => self.fenced_gap_still_waiting(before),
        };
        let gap = match interrupted_wait {
            Some(gap) => gap.extended_to(now),
            None => gap_at_startup(before, now),
        };
        let earliest = self.open.map_or(now, Gap::earliest);

        self.open = Some(gap.reaching_back(earliest));
        self.answers.clear();
    }

    /// Discards all answers, so that every operator is asked again. Fresh answers reveal a
    /// duplicate node with our key shares before this node starts to sign.
    pub fn discard_answers(&mut self) {
        self.answers.clear();
    }

    /// Whether `operator` should be asked: it hasn't answered yet, or had a gap itself when it did.
    pub fn wants_answer_from(&self, operator: OperatorIndex) -> bool {
        self.answers.get(&operator).is_none_or(|answer| !answer.is_history_settled)
    }

    /// Records the answer of an operator in epoch `now`.
    pub fn record_answer(&mut self, from: OperatorIndex, statement: PeerStatement, now: Epoch) {
        if let Some(signed) = statement.latest_lost_epoch {
            let wait = self.open.or(self.fenced_gap_still_waiting(now));
            // This node signs nothing while it waits, so a signature from that time was made by a
            // duplicate node.
            let is_shared = wait.is_some_and(|gap| signed > gap.since);
            let reason = if is_shared { HistoryGap::Shared } else { HistoryGap::Forgotten };
            let new = Gap::new(reason, now.max(signed));
            self.open = Some(StoredGap::merge_open(self.open.map(StoredGap::Open), new).gap());
        }

        let answer = Answer {
            storing_since: statement.storing_since,
            is_history_settled: statement.is_history_settled,
        };
        self.answers.insert(from, answer);
    }

    /// Sets the first epoch that our key shares may sign for. `None` means that the validators'
    /// previous key shares may still be signing, so ours sign nothing.
    pub fn set_first_epoch(&mut self, first: Option<Epoch>) {
        self.share_first_epoch = first.unwrap_or(Epoch::FAR_FUTURE);
    }

    /// Records that the cluster reached consensus on an attestation or a block. It doesn't matter
    /// which software the deciding operators run.
    pub fn see_decision(&mut self, epoch: Epoch) {
        self.decided.insert(epoch);
    }

    /// Records the epoch of the latest decision that this node signed before it started, according
    /// to its history.
    pub fn see_signed_decision(&mut self, epoch: Epoch) {
        self.signed_decision = epoch;
        self.see_decision(epoch);
    }

    /// Records that another operator has proved one of the cluster's attestations. The caller adds
    /// it to the history, at the latest when it stores the next [`Self::pending_fence_update`].
    pub fn see_proven_attestation(&mut self, target: Epoch) {
        self.proven_target = self.proven_target.max(Some(target));
    }

    /// Whether duties in epoch `now` need evidence of silence, because the cluster has no decision
    /// in this epoch or the previous one.
    pub fn awaits_silence(&self, now: Epoch) -> bool {
        !self.is_izar(now) && self.decided.up_to(now).is_none_or(|decided| decided.next() < now)
    }

    /// Returns the newest past epoch for which the cluster lacks a report in epoch `now`.
    pub fn epoch_needing_report(&self, now: Epoch) -> Option<Epoch> {
        if self.is_izar(now) {
            return None;
        }
        self.silence.epoch_needing_report(self.decided.up_to(now), now)
    }

    /// Records whether the cluster's validators attested in epoch `past`, according to a report
    /// that was requested in epoch `requested_in`. `None` means no report, or one that a reorg has
    /// voided.
    pub fn see_activity(&mut self, past: Epoch, requested_in: Epoch, activity: Option<Activity>) {
        self.silence.record_report(past, requested_in, activity);
        // The start of the silence only matters until the cluster's first decision.
        if self.decided.latest().is_some() {
            self.silence.forget_start();
        }
    }

    /// Forgets the reports of the beacon nodes, because they were about other validators.
    pub fn forget_activity(&mut self) {
        self.silence = SilenceWatch::default();
    }

    /// Records the epochs of the attestation data that our own beacon node has produced.
    pub const fn see_source(&mut self, source: Epoch, target: Epoch) {
        self.beacon_attestation = Some(AttestationEpochs { source, target });
    }

    /// Whether to ask a beacon node for the source of epoch `now`, to find out if the source bound
    /// would refuse it.
    pub fn wants_source(&self, now: Epoch) -> bool {
        let mut bound = self.stored.fenced.map(Gap::source_bound);
        if self.is_izar(now) {
            // The next attestation, which would show that a refusal is over, may be days away.
            bound = bound.max(self.refused_source.map(Epoch::next));
        }
        let Some(bound) = bound else { return false };
        let is_known =
            self.beacon_attestation.is_some_and(|vote| vote.target >= now || vote.source >= bound);
        !is_known && self.readiness(now).is_wait_over()
    }

    /// Records that the history has refused a source as too old.
    pub fn see_refused_source(&mut self, source: Epoch) {
        self.refused_source = self.refused_source.max(Some(source));
    }

    /// Sets the number of slashed validators of the cluster, as the chain reports it. The cause is
    /// unknown at first, so the remaining validators stop too, until this node's operator resumes
    /// them.
    pub fn see_slashed(&mut self, slashed: u64) {
        self.slashed = self.slashed.max(slashed);
    }

    /// Resumes signing at the operator's request: lifts the source bound and accepts any slashings.
    /// Returns the number of slashed validators.
    pub fn resume(&mut self, now: Epoch) -> u64 {
        self.lift_bound(now);
        self.accept_slashed()
    }

    /// Lifts the source bound at the operator's request, but only if the bound is what keeps the
    /// node from attesting in epoch `now`.
    pub fn lift_bound(&mut self, now: Epoch) {
        if self.readiness(now) == SigningReadiness::SourceUnconfirmed {
            self.gap_with_lifted_bound = self.stored.fenced;
        }
    }

    /// Resumes signing although validators were slashed, without lifting the source bound. Returns
    /// the number of slashed validators.
    pub fn accept_slashed(&mut self) -> u64 {
        self.accepted_slashings = self.accepted_slashings.max(self.slashed);
        self.accepted_slashings
    }

    /// The gap for which the node has to wait in epoch `now`, whatever the other operators answer.
    fn gap_to_wait_out(&self, now: Epoch) -> Option<Gap> {
        match self.unanswerable_gap() {
            Some(gap) => Some(gap.merged_with(self.stored.fenced)),
            None => self.fenced_gap_still_waiting(now),
        }
    }

    /// The gap behind the stored fence, if its wait isn't over yet in `epoch`.
    fn fenced_gap_still_waiting(&self, epoch: Epoch) -> Option<Gap> {
        self.stored.fenced.filter(|gap| epoch < gap.fence_epoch())
    }

    /// The widest gap that only a wait can end.
    fn unanswerable_gap(&self) -> Option<Gap> {
        match self.scope {
            Scope::Cluster { .. } => self.open.filter(|gap| !gap.reason.peers_can_rule_out()),
            Scope::Committees => match self.committees.pause {
                Some(pause) => Some(pause.merged_with(self.open)),
                None => self.open,
            },
        }
    }

    /// Whether the source bound of a fenced gap may end in epoch `now`, because enough operators
    /// have answered, or because this node's operator has lifted it.
    fn can_end_bound(&self, gap: Gap, now: Epoch) -> bool {
        let needed = self.scope.answers_for_honest_cosigner();
        let is_confirmed = self.has_enough_answers(StoredGap::Fenced(gap), needed);

        // Until the wait is over, a duplicate node may add to the gap.
        now >= gap.fence_epoch() && (is_confirmed || self.gap_with_lifted_bound == Some(gap))
    }

    /// Whether the chain shows the cluster's validators as silent since the epoch `decided`. Always
    /// true for SSV committees, which check each validator separately.
    fn is_silent(&self, decided: Option<Epoch>, now: Epoch) -> bool {
        if self.is_izar(now) {
            // A client that was seen just before the fork may have the new key as well.
            return self.silence.latest_attested(decided, now).is_none();
        }
        self.scope == Scope::Committees || self.silence.is_silent(decided, now)
    }

    /// Extends a gap up to the start of the silence, as long as the cluster has decided nothing. A
    /// validator's old client may have attested long after this node started, but not during a
    /// silence that this node has watched.
    fn extend_to_silence(&self, gap: Gap, now: Epoch) -> Gap {
        if self.decided.latest().is_some() {
            return gap;
        }
        let Some(first_silent) = self.silence.silent_since(now) else {
            return gap;
        };

        let old_client = Gap::new(HistoryGap::Foreign, first_silent.saturating_sub(1));
        if old_client.since > gap.since { old_client.merged_with(Some(gap)) } else { gap }
    }

    /// Whether `needed` operators without a gap of their own have answered, or all operators have.
    fn has_enough_answers(&self, gap: StoredGap, needed: usize) -> bool {
        let AnswerCount { all, with_settled_history: certain } = self.count_answers(gap);
        certain >= needed || all >= self.scope.peer_count()
    }

    /// Counts the operators who have answered, and who would have seen the missing signatures.
    fn count_answers(&self, stored: StoredGap) -> AnswerCount {
        let gap = stored.gap();

        // The other operators only know the cluster's own attestations. Before the cluster's first
        // one, a validator's latest attestations came from another client. So answers can only
        // confirm a new history, or end a source bound, once an attestation has been proved.
        let needs_no_proof = matches!(stored, StoredGap::Open(_)) && gap.reason != HistoryGap::New;
        // The proof must be for the current key shares, because the operators' histories don't have
        // the attestations of earlier ones.
        let proven_target = self.proven_target.filter(|target| *target >= self.share_first_epoch);
        let is_witnessed = needs_no_proof || proven_target.is_some();

        // The proved attestation enters our history, and forbids everything that missing ones
        // before it would. So the answers only need to cover the epochs from there on.
        let first_missing = gap.earliest().max(proven_target.unwrap_or_default()).min(gap.since);

        let mut count = AnswerCount { all: 0, with_settled_history: 0 };
        for answer in self.answers.values() {
            // An operator that has stored signatures since genesis has missed nothing, unless there
            // were earlier key shares with a history of their own.
            let watched_since_genesis =
                answer.storing_since == Epoch::new(0) && self.share_first_epoch == Epoch::new(0);
            let watched_long_enough =
                answer.storing_since.saturating_add(MIN_PEER_STORAGE_EPOCHS) <= first_missing;

            if watched_since_genesis || (is_witnessed && watched_long_enough) {
                count.all += 1;
                if answer.is_history_settled {
                    count.with_settled_history += 1;
                }
            }
        }
        count
    }

    /// How many answers rule out `gap`.
    ///
    /// After a plain restart, the history was in use until the start, so only a dishonest operator
    /// can report a gap in it. An answer from one co-signer is enough. If the history is new or
    /// wasn't in use for a while, the other operators are the only source for signatures from that
    /// time. The answers must then include an honest co-signer.
    fn answers_needed(&self, gap: Gap) -> usize {
        if gap.reason == HistoryGap::Restarted {
            self.scope.answers_for_one_cosigner()
        } else {
            self.scope.answers_for_honest_cosigner()
        }
    }
}

/// How many answers are needed. SSV operators store nothing for each other, so in committees every
/// count is `usize::MAX`, which is never reached.
impl Scope {
    /// Enough answers to include one operator that signed with us: `n - t + 1`.
    fn answers_for_one_cosigner(self) -> usize {
        let Self::Cluster { operators, threshold } = self else { return usize::MAX };
        usize::from(operators).saturating_sub(threshold.count()) + 1
    }

    /// Enough answers even if the `f` faulty operators that the cluster tolerates conceal our
    /// signatures: `n - t + 1 + f`, but no more than there are peers.
    fn answers_for_honest_cosigner(self) -> usize {
        let Self::Cluster { operators, .. } = self else { return usize::MAX };
        (self.answers_for_one_cosigner() + faulty_tolerated(operators)).min(self.peer_count())
    }

    /// One answer from every other operator.
    fn peer_count(self) -> usize {
        let Self::Cluster { operators, .. } = self else { return usize::MAX };
        usize::from(operators).saturating_sub(1)
    }
}

/// The first epoch that may be signed after `gap`, or epoch 0 if there is no gap.
fn fence_epoch_after(gap: Option<Gap>) -> Epoch {
    gap.map(Gap::fence_epoch).unwrap_or_default()
}

/// The gap to assume when a node starts in epoch `now` and nothing points to a loss. A history
/// that was last in use before the previous epoch counts as paused.
fn gap_at_startup(in_use_until: Epoch, now: Epoch) -> Gap {
    let reason = if now > in_use_until.next() { HistoryGap::Paused } else { HistoryGap::Restarted };
    Gap::new(reason, now)
}
