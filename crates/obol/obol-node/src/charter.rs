//! Handles a cluster's charter and its monthly reports.
//!
//! A *charter* is a set of service targets that the operators set themselves. Its *budget* is how
//! many attestations may be late or missed in a month. Each operator accepts a charter with a
//! *note*, a signed statement to the cluster, which also lists the other signatures that it has
//! seen.
//!
//! Once the node's owner has signed a charter, a task reports every hour whose signatures this node
//! saw (its *observations*), and tracks the month's budget. No duty depends on any of this.

mod observations;
mod reports;
mod view;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hearth_api::charter::{CharterChange, CharterForm, CharterReply, ReportReply, ReportRequest};
use hearth_api::error::UiError;
use hearth_api::text::plain;
use hearth_history::DutyHistory;
use hearth_home::clock;
use hearth_monitor::metrics::Metrics;
use hearth_monitor::status::{ClusterStatusSender, ViewPart};
use hearth_obol::charter::{Charters, ClusterSize, with_known_signatures};
use hearth_obol::month::Month;
use hearth_obol::wire::absence_note::{ABSENCE_NOTE, PERMISSION_NOTE};
use hearth_obol::wire::charter_note::{
    CHARTER_NOTE, Charter, CharterNote, CharterSignature, MAX_CHARTER_LINE_BYTES,
};
use hearth_obol::wire::drill_note::DRILL_NOTE;
use hearth_obol::wire::notes::{ExportedNote, Note};
use hearth_obol::wire::seen_note::SEEN_NOTE;
use hearth_obol_duties::Cluster;
use hearth_runtime::sentence;
use hearth_status::describe_charters;
use hearth_status::{NodePresence, NodeProgram, OperatorPresence, PresenceWatch};
use hearth_text::text;
use hearth_types::{
    Approved, ChainSpec, LockHash, OperatorIndex, Root, Slot, UnixMillis, operators_needed,
};
use tokio::sync::Notify;

use self::view::ClusterCharter;
use crate::peer_protocols::PeerProtocolsHandle;
use crate::trial_log::TrialLog;
use reports::ReportFolder;

/// The kinds of notes that charters and reports are computed from.
const CHARTER_NOTE_KINDS: &[&str] =
    &[CHARTER_NOTE, SEEN_NOTE, ABSENCE_NOTE, PERMISSION_NOTE, DRILL_NOTE];
/// How often the task checks the notes. It also waits this long before its first check, so that the
/// other operators' notes have arrived.
const POLL_INTERVAL: Duration = Duration::from_secs(300);

/// Handles requests about charters and reports.
pub struct CharterHandle {
    /// The cluster's id, size and timing.
    cluster: ClusterSize,
    me: OperatorIndex,
    reports: ReportFolder,
    /// Reads and sends notes.
    peers: PeerProtocolsHandle,
    /// The record of past duties, or `None` if it couldn't be opened.
    history: Option<DutyHistory>,
    /// Wakes the task when the owner has signed or left a charter.
    changed: Notify,
}

impl CharterHandle {
    pub(crate) fn new(
        folder: &Path,
        id: LockHash,
        cluster: &Cluster,
        spec: &ChainSpec,
        peers: PeerProtocolsHandle,
        history: Option<DutyHistory>,
    ) -> Self {
        let threshold = u8::try_from(cluster.threshold.count()).unwrap_or(u8::MAX);
        let size = ClusterSize {
            id,
            operators: cluster.operators,
            needed: operators_needed(cluster.operators, threshold),
            genesis: spec.slot_start(Slot::new(0)),
            epoch_ms: spec.slot_ms().saturating_mul(spec.slots_per_epoch()),
        };
        let me = cluster.me;
        let reports = ReportFolder::for_cluster(folder);
        Self { cluster: size, me, reports, peers, history, changed: Notify::new() }
    }

    /// Returns all charters with their signatures.
    pub async fn show(&self, node: &NodePresence) -> Result<CharterReply, UiError> {
        let notes = self.peers.notes(CHARTER_NOTE_KINDS).await?;
        let charters = Charters::read(&self.cluster, by_author(&notes));
        let mut reply = view::charter_reply(&self.cluster, self.me, &charters, clock::now());
        let epoch_ms = node.chain.map(|chain| chain.epoch_ms);
        describe_charters(&mut reply, epoch_ms);
        Ok(reply)
    }

    /// Proposes, signs or leaves a charter.
    pub async fn change(
        &self,
        change: CharterChange,
        node: &NodePresence,
    ) -> Result<CharterReply, UiError> {
        let notes = self.peers.notes(CHARTER_NOTE_KINDS).await?;
        let now = clock::now();
        let charters = Charters::read(&self.cluster, by_author(&notes));
        let cluster = self.cluster.id;

        let own_notes = match change {
            CharterChange::Propose { form } => {
                // A new charter names the one that it follows: ours for next month, or else the
                // cluster's.
                let month = Month::containing(now).next();
                let own = charters.for_operator(self.me, month);
                let before = own.or_else(|| charters.for_cluster(&self.cluster, month));
                let charter = charter_from_form(form, before.copied());
                charter
                    .check()
                    .map_err(|error| UiError::value_refused(sentence(&error.to_string())))?;

                // No further approval is needed, because the owner's request contains the whole
                // form. The node only adds the hash of the previous charter.
                let approved =
                    Approved::asked(ClusterCharter { charter, cluster }, |_| Ok::<_, UiError>(()))?;
                vec![self.signing_note(&approved, &notes, node, now)]
            }
            CharterChange::Sign { hash } => {
                let unknown = || UiError::value_refused(text!("charter.unknown"));
                let charter = charters.get(&hash).ok_or_else(unknown)?.charter.clone();
                let approved = Approved::seen(ClusterCharter { charter, cluster }, hash)
                    .ok_or_else(unknown)?;
                vec![self.signing_note(&approved, &notes, node, now)]
            }
            CharterChange::Leave => {
                let left = self.leaving_notes(&notes, now);
                if left.is_empty() {
                    return Err(UiError::value_refused(text!("charter.notSigned")));
                }
                left
            }
        };

        for note in own_notes {
            self.peers.write_note(note.note(&self.cluster.id, now)).await?;
        }
        self.changed.notify_one();

        // Very large clusters don't exchange charter notes, so check that ours was accepted.
        let reply = self.show(node).await?;
        let mut signatures = reply.charters.iter().flat_map(|charter| &charter.signatures);
        if signatures.any(|signer| signer.operator == reply.me) {
            Ok(reply)
        } else {
            Err(UiError::value_refused(text!("charter.tooManyOperators")))
        }
    }

    /// Builds our note that signs a charter. If we have signed it before, that signature keeps its
    /// time, and we no longer count as having left.
    fn signing_note(
        &self,
        approved: &Approved<ClusterCharter>,
        notes: &[ExportedNote],
        node: &NodePresence,
        now: UnixMillis,
    ) -> CharterNote {
        let charter = approved.charter.clone();
        let earlier_note = self.own_notes(notes).into_iter().find(|own| own.charter == charter);
        let mut note = earlier_note.unwrap_or(CharterNote {
            charter,
            signatures: BTreeMap::new(),
            hearths: BTreeSet::new(),
        });

        let signature =
            note.signatures.entry(self.me).or_insert(CharterSignature { signed: now, left: None });
        signature.left = None;
        note.hearths = self.hearth_operators(node);
        with_known_signatures(&note, self.me, &self.charter_notes(notes), now).unwrap_or(note)
    }

    /// Builds the notes with which we leave every charter that we have signed and not left yet.
    fn leaving_notes(&self, notes: &[ExportedNote], now: UnixMillis) -> Vec<CharterNote> {
        let mut own = self.own_notes(notes);
        own.retain_mut(|note| match note.signatures.get_mut(&self.me) {
            Some(signature) if signature.left.is_none() => {
                signature.left = Some(now);
                true
            }
            _ => false,
        });
        own
    }

    /// Operators that run Hearth, as far as this node knows.
    fn hearth_operators(&self, node: &NodePresence) -> BTreeSet<OperatorIndex> {
        let operators =
            node.cluster(self.cluster.id).into_iter().flat_map(|cluster| &cluster.operators);
        let hearths = operators.filter(|operator| {
            operator.is_me || matches!(operator.program, NodeProgram::Hearth { .. })
        });
        hearths.filter_map(OperatorPresence::index).collect()
    }

    /// Decodes all operators' charter notes, each with its author.
    fn charter_notes(&self, notes: &[ExportedNote]) -> Vec<(OperatorIndex, CharterNote)> {
        let read = |exported: &ExportedNote| {
            CharterNote::read(&exported.note, &self.cluster.id)
                .map(|(_, note)| (exported.author, note))
        };
        notes.iter().filter_map(read).collect()
    }

    fn own_notes(&self, notes: &[ExportedNote]) -> Vec<CharterNote> {
        let own = self.charter_notes(notes).into_iter().filter(|(author, _)| *author == self.me);
        own.map(|(_, note)| note).collect()
    }

    /// Returns a month's report, from its stored file or else computed from the notes.
    pub async fn report(&self, request: ReportRequest) -> Result<ReportReply, UiError> {
        let notes = self.peers.notes(CHARTER_NOTE_KINDS).await?;
        let now = clock::now();
        self.reports.reply(self.cluster, notes, request, now).await
    }

    /// The background task. It keeps our notes up to date, sends our observations, stores finished
    /// reports and shows the budget. Runs until it's dropped or the cluster stops.
    pub(crate) async fn run(
        self: Arc<Self>,
        mut presence: PresenceWatch,
        events: ClusterStatusSender,
        metrics: Metrics,
    ) {
        // On mainnet, an epoch lasts longer than `POLL_INTERVAL`, so no epoch's trial is missed.
        let mut trials = TrialLog::new(self.cluster.genesis, self.cluster.epoch_ms);
        loop {
            tokio::select! {
                () = tokio::time::sleep(POLL_INTERVAL) => {}
                () = self.changed.notified() => {}
            }

            let Ok(notes) = self.peers.notes(CHARTER_NOTE_KINDS).await else { return };
            let now = clock::now();
            let own = self.own_notes(&notes);
            let all_charter_notes = self.charter_notes(&notes);
            let node = presence.current();
            let hearths = self.hearth_operators(&node);
            if let Some(trial) = node.cluster(self.cluster.id).and_then(|it| it.trial.as_ref()) {
                trials.record(trial);
            }

            // Add any new signatures from the other operators to our own notes.
            for note in &own {
                if let Some(next) = with_known_signatures(note, self.me, &all_charter_notes, now) {
                    let next = CharterNote { hearths: hearths.clone(), ..next };
                    if self.peers.write_note(next.note(&self.cluster.id, now)).await.is_err() {
                        return;
                    }
                }
            }

            if let (Some(history), Some(since)) = (&self.history, signed_since(&own, self.me)) {
                self.report_observations(history, &trials, &notes, since, now).await;
            }

            self.reports.store_previous_month(self.cluster, &notes, now).await;
            let budget = self.update_budget(notes, &metrics, now).await;
            events.show(ViewPart::Budget(budget));
        }
    }
}

/// Returns since when this operator has been bound by a charter, or `None` if it has signed none or
/// has left them all.
fn signed_since(own: &[CharterNote], me: OperatorIndex) -> Option<UnixMillis> {
    let signatures = own.iter().filter_map(|note| note.signatures.get(&me));
    signatures.filter(|signature| signature.left.is_none()).map(|signature| signature.signed).min()
}

fn by_author(notes: &[ExportedNote]) -> impl Iterator<Item = (OperatorIndex, &Note)> + Clone {
    notes.iter().map(|exported| (exported.author, &exported.note))
}

/// Builds a charter from the form that the owner filled in. `before` is the hash of the previous
/// charter. The text is cleaned like other user input, so that all operators read the same.
fn charter_from_form(form: CharterForm, before: Option<Root>) -> Charter {
    // Cut at twice the limit, so that `Charter::check` still refuses a line that is too long.
    let line = |text: String| plain(text.trim(), 2 * MAX_CHARTER_LINE_BYTES).trim().to_owned();
    let lines =
        |texts: Vec<String>| texts.into_iter().map(line).filter(|line| !line.is_empty()).collect();
    Charter {
        before,
        late_votes: form.late_votes,
        signed_duties: form.signed_duties,
        answer_hours: form.answer_hours,
        urgent_answer_hours: form.urgent_answer_hours,
        absence_hours: form.absence_hours,
        drills: form.drills,
        notice_days: form.notice_days,
        successor: line(form.successor),
        tasks: lines(form.tasks),
        money: lines(form.money),
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::ShareIndex;

    use super::*;

    const ME: OperatorIndex = ShareIndex::new(2).unwrap().operator();

    #[test]
    fn observations_are_reported_only_while_a_charter_is_signed() {
        let signed = |share, left: Option<u64>| {
            let signature =
                CharterSignature { signed: UnixMillis::new(5), left: left.map(UnixMillis::new) };
            let signatures =
                BTreeMap::from([(ShareIndex::new(share).unwrap().operator(), signature)]);
            CharterNote { charter: Charter::default(), signatures, hearths: BTreeSet::new() }
        };
        for (name, own, since) in [
            ("no charter", vec![], None),
            ("signed by another operator", vec![signed(1, None)], None),
            ("signed", vec![signed(2, None)], Some(UnixMillis::new(5))),
            ("left", vec![signed(2, Some(9))], None),
            (
                "one of two left",
                vec![signed(2, Some(9)), signed(2, None)],
                Some(UnixMillis::new(5)),
            ),
        ] {
            assert_eq!(signed_since(&own, ME), since, "{name}");
        }
    }

    #[test]
    fn typed_lines_are_cleaned() {
        let form = CharterForm {
            successor: " Ada\u{202e}\n".into(),
            tasks: vec!["  ".into(), "Updates: Maya ".into()],
            ..CharterForm::default()
        };
        let charter = charter_from_form(form, None);
        assert_eq!(
            (charter.successor.as_str(), charter.tasks),
            ("Ada", vec!["Updates: Maya".to_owned()])
        );
    }
}
