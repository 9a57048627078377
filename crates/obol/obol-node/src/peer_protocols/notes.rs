//! Stores the operators' notes, exchanges them with the peers, and passes them on to the status and
//! to other tasks.
//!
//! A *note* is a signed statement from one operator to the rest of the cluster, such as a request
//! for planned downtime (an *absence*) or facts about its node. Notes spread in two ways. New ones
//! are *pushed* to the peers that support this. We also *pull*, by sending a summary of all our
//! notes, to which a peer replies with any newer ones. [`hearth_obol::wire::notes`] has the rules.
//!
//! An operator *abstains* if the node's owner has opted out of coordinating absences. If it has
//! nothing else to share either, the node is *silent*, and stops exchanging notes.

mod migrations;
mod silence;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use hearth_api::builders::BuilderList;
use hearth_api::deposit::DepositWord;
use hearth_api::error::UiError;
use hearth_files::state::{NOTES, StateFile};
use hearth_home::clock;
use hearth_monitor::status::{ReportedSetup, ViewPart};
use hearth_obol::wire::about_note::{ABOUT_NOTE, AboutNote};
use hearth_obol::wire::builders_note::{BUILDERS_NOTE, BuildersNote};
use hearth_obol::wire::deposit_note::{DEPOSIT_NOTE, DepositNote};
use hearth_obol::wire::notes::{
    ExportedNote, NOTES_FRAME_BYTES, NOTES_PROTOCOL, Note, Notes, ReceivedNotes,
};
use hearth_obol::wire::state_note::{STATE_NOTE, StateNote};
use hearth_p2p::{Bytes, Reply};
use hearth_runtime::StoredFile;
use hearth_types::{Gwei, OperatorIndex};
use tokio::sync::watch;
use tokio::time::Instant;

use super::operator_notes::OperatorNotes;
use super::rounds::Rounds;
use super::{Effect, NodeContext, PeerProtocol, PeerProtocolsHandle, ProtocolEvent};
use crate::facts;
use crate::reported::reported_state;
use silence::has_notes_for_others;

/// The notes of all operators, in memory and on disk.
pub(crate) struct NoteBook {
    notes: Notes,
    file: StoredFile,
    /// Connected peers that have sent us a message of this protocol.
    push_peers: BTreeSet<OperatorIndex>,
    /// The peers in `push_peers` that take part in coordinating absences.
    partners: BTreeSet<OperatorIndex>,
    /// Whether `partners` has changed since other tasks were last told. Telling them is rate
    /// limited, because a peer can keep changing its mind.
    has_new_partners: bool,
    /// Peers to pull from, as soon as the rate limit allows.
    pull_from: BTreeSet<OperatorIndex>,
    /// The rate limit for requests to the peers.
    requests: Rounds,
    /// The rate limit for writes to the disk.
    writes: Rounds,
    /// When the last routine pull took place, and the position in the list of peers at which the
    /// next one starts.
    last_routine_pull: (Instant, usize),
    /// Publishes the decoded notes that other tasks act on.
    operator_notes: watch::Sender<OperatorNotes>,
    /// Publishes the deposits that operators have announced, each with the stake before it.
    deposits: watch::Sender<Vec<(DepositWord, Gwei)>>,
}

impl NoteBook {
    /// Loads the stored notes.
    pub(crate) fn in_folder(folder: &Path, mut notes: Notes) -> Self {
        let file = StateFile::raw(folder, NOTES);
        let restored = match file.read_bytes() {
            Ok(None) => Ok(()),
            Err(error) => Err(error.to_string()),
            Ok(Some(bytes)) => {
                notes.restore(&bytes, clock::now()).map_err(|rejection| rejection.to_string())
            }
        };
        if let Err(error) = restored {
            tracing::warn!(
                path = %file.path().display(),
                error,
                "notes unreadable, asking the other operators"
            );
        }
        if let Err(error) = migrations::merge_long_notes(folder, &mut notes, &file) {
            tracing::error!(%error, "cannot store notes");
        }

        let operator_notes = watch::Sender::new(OperatorNotes::read(&notes, &BTreeSet::new()));
        Self {
            deposits: watch::Sender::new(announced_deposits(&notes)),
            notes,
            file: StoredFile::new(file),
            push_peers: BTreeSet::new(),
            partners: BTreeSet::new(),
            has_new_partners: false,
            pull_from: BTreeSet::new(),
            requests: Rounds::default(),
            writes: Rounds::default(),
            last_routine_pull: (Instant::now(), 0),
            operator_notes,
        }
    }

    /// Applies the owner's choice of whether to coordinate absences. If it has changed, the
    /// connected peers get a request at once, which tells them.
    pub(super) fn set_abstains(&mut self, abstains: bool, node: &NodeContext<'_>) {
        if self.notes.abstains() != abstains {
            self.notes.set_abstains(abstains);
            self.notify_subscribers();
            self.push_peers
                .iter()
                .for_each(|peer| node.request(*peer, NOTES_PROTOCOL, self.notes.encode_summary()));
        }
    }

    /// Whether the owner has turned off every feature that needs notes.
    fn is_silent(&self, node: &NodeContext<'_>) -> bool {
        self.notes.abstains() && !has_notes_for_others(&self.notes, &node.id, node.me, clock::now())
    }

    /// Subscribes to the notes that other tasks act on.
    pub(super) fn subscribe(&self) -> watch::Receiver<OperatorNotes> {
        self.operator_notes.subscribe()
    }

    pub(super) fn subscribe_to_deposits(&self) -> watch::Receiver<Vec<(DepositWord, Gwei)>> {
        self.deposits.subscribe()
    }

    /// Passes on the notes that other tasks act on, if they have changed.
    fn notify_subscribers(&self) {
        send_if_changed(&self.operator_notes, OperatorNotes::read(&self.notes, &self.partners));
        send_if_changed(&self.deposits, announced_deposits(&self.notes));
    }

    /// Builds the parts of the status that come from notes: each operator's clients, the health of
    /// its node, its builders, and its announced requests about the stake.
    pub(crate) fn view_parts(&self) -> [ViewPart; 4] {
        let about = self.notes.with_kind(ABOUT_NOTE);
        let about = about.filter_map(|(author, note)| {
            let AboutNote { clients, beacon_fingerprints, connection, .. } =
                AboutNote::read(&note)?;
            Some((author.share().get(), ReportedSetup { clients, beacon_fingerprints, connection }))
        });

        let states = self.notes.with_kind(STATE_NOTE).filter_map(|(author, note)| {
            Some((
                author.share().get(),
                reported_state(&StateNote::read(&note)?, note.at, clock::now())?,
            ))
        });

        let requests = OperatorNotes::read(&self.notes, &self.partners).stake;
        [
            ViewPart::About(about.collect()),
            ViewPart::States(states.collect()),
            ViewPart::ReportedBuilders(reported_builders(&self.notes)),
            ViewPart::StakeNotes(requests.iter().filter_map(facts::stake_announcement).collect()),
        ]
    }

    /// Signs and adds one of our own notes. [`Self::on_turn`] then stores and sends it.
    pub(super) fn write(&mut self, note: Note, node: &NodeContext<'_>) {
        let kind = note.kind.clone();
        match self.notes.add_own(node.me, node.identity, note) {
            Ok(()) => {
                self.writes.reset();
                self.show(node);
            }
            Err(fault) => tracing::error!(kind, %fault, "cannot send note"),
        }
    }

    /// Like [`Self::write`], but skips a note that would tell the peers nothing new. An empty body
    /// withdraws our earlier note, so it's skipped if there is nothing to withdraw.
    pub(super) fn disclose(&mut self, note: Note, node: &NodeContext<'_>) {
        let current = self
            .notes
            .with_kind(&note.kind)
            .find(|(author, _)| *author == node.me)
            .map(|(_, current)| current);
        let is_redundant = match current {
            Some(current) if note.body.is_empty() => current.body.is_empty(),
            Some(current) => current.body == note.body && current.until >= note.until,
            None => note.body.is_empty(),
        };
        if !is_redundant {
            self.write(note, node);
        }
    }

    /// Returns all operators' notes of these kinds.
    pub(super) fn export(&self, kinds: &[&str]) -> Vec<ExportedNote> {
        self.notes.export(kinds)
    }

    /// Passes the current notes to the subscribers, the status and the metrics.
    fn show(&self, node: &NodeContext<'_>) {
        self.notify_subscribers();
        self.view_parts().into_iter().for_each(|part| node.status.show(part));

        let states = self
            .notes
            .with_kind(STATE_NOTE)
            .filter_map(|(author, note)| Some((author, StateNote::read(&note)?)));
        node.metrics.set_operator_states(states.flat_map(|(author, state)| {
            facts::state_fields(&state)
                .into_iter()
                .filter_map(move |(field, value)| Some((author, field, value?)))
        }));
    }

    /// Acts on what a peer's message contained. An invalid note counts toward that peer's penalty,
    /// and has no other effect.
    fn handle_received(
        &mut self,
        from: OperatorIndex,
        received: ReceivedNotes,
        node: &NodeContext<'_>,
    ) -> Option<Effect> {
        let ReceivedNotes { new, more, abstains, fault, contradiction } = received;
        self.push_peers.insert(from);
        self.has_new_partners |=
            if abstains { self.partners.remove(&from) } else { self.partners.insert(from) };
        if more {
            self.pull_from.insert(from);
        }
        if new {
            self.show(node);
        }

        // We don't accuse ourselves. Only one effect can be returned, and a contradiction comes
        // first.
        let contradiction = contradiction.filter(|notes| notes.author != node.me);
        let fault = fault.map(|fault| Effect::reject(from, NOTES_PROTOCOL, &fault));
        contradiction.map(Effect::Contradicted).or(fault)
    }

    /// Writes new notes to disk, if the rate limit allows it. If that fails, the peers return the
    /// notes after a restart.
    fn store(&mut self, node: &NodeContext<'_>) {
        if !self.writes.is_due() {
            return;
        }
        if let Some(bytes) = self.notes.take_unsaved() {
            self.writes.begin();
            let content = self.file.next_content(bytes);
            node.tasks.spawn_blocking(move || {
                if let Err(error) = content.write() {
                    tracing::error!(%error, "cannot store notes");
                }
            });
        }
    }
}

/// Returns the builders that each operator reports.
fn reported_builders(notes: &Notes) -> Vec<BuilderList> {
    let lists = notes.with_kind(BUILDERS_NOTE).filter_map(|(author, note)| {
        let builders = BuildersNote::read(&note)?;
        Some(BuilderList {
            operator: author.share().get(),
            origins: builders.origins().to_vec(),
            is_complete: builders.is_complete(),
        })
    });
    lists.collect()
}

/// Returns the deposits that operators have announced, each with the stake that its author saw
/// before it.
fn announced_deposits(notes: &Notes) -> Vec<(DepositWord, Gwei)> {
    let deposits = notes.with_kind(DEPOSIT_NOTE);
    deposits
        .filter_map(|(author, note)| {
            facts::announced_deposit(author, DepositNote::read(&note)?, note.at)
        })
        .collect()
}

fn send_if_changed<T: PartialEq>(sender: &watch::Sender<T>, current: T) {
    sender.send_if_modified(|known| {
        let is_new = *known != current;
        *known = current;
        is_new
    });
}

impl PeerProtocolsHandle {
    /// Signs a note, and sends it to all operators.
    pub(crate) async fn write_note(&self, note: Note) -> Result<(), UiError> {
        self.0.send(ProtocolEvent::Note(note)).await
    }

    /// Returns all operators' notes of these kinds.
    pub(crate) async fn notes(
        &self,
        kinds: &'static [&'static str],
    ) -> Result<Vec<ExportedNote>, UiError> {
        self.0.request(|reply| ProtocolEvent::ExportNotes(kinds, reply)).await
    }

    /// Signs and sends a note about this node, unless it says nothing new. An empty body withdraws
    /// an earlier note.
    pub(crate) async fn disclose(&self, note: Note) -> Result<(), UiError> {
        self.0.send(ProtocolEvent::Disclosure(note)).await
    }

    /// Sets whether this operator has opted out of coordinating absences.
    pub(crate) async fn set_abstains(&self, abstains: bool) -> Result<(), UiError> {
        self.0.send(ProtocolEvent::Abstains(abstains)).await
    }
}

impl PeerProtocol for NoteBook {
    fn protocol(&self) -> (&'static str, usize) {
        (NOTES_PROTOCOL, NOTES_FRAME_BYTES)
    }

    /// Schedules a pull from the peer.
    fn on_connected(&mut self, peer: OperatorIndex, _: &NodeContext<'_>) {
        self.pull_from.insert(peer);
    }

    /// Forgets what the peer supports, because it may come back with another client.
    fn on_disconnected(&mut self, peer: OperatorIndex) {
        self.push_peers.remove(&peer);
        self.partners.remove(&peer);
        self.notify_subscribers();
    }

    /// Replies with the notes that the peer lacks, and schedules a pull if it has newer ones. A
    /// silent node closes the stream, just like a client that doesn't support this protocol.
    fn on_request(
        &mut self,
        from: OperatorIndex,
        question: &[u8],
        reply: Reply,
        node: &NodeContext<'_>,
    ) -> Option<Effect> {
        if self.is_silent(node) {
            return None;
        }

        let now = clock::now();
        self.notes.remove_expired(now);
        match self.notes.handle_request(from, question, now) {
            Ok((answer, received)) => {
                reply.send(answer);
                self.handle_received(from, received, node)
            }
            Err(rejection) => {
                reply.send(Vec::new());
                Some(Effect::reject(from, NOTES_PROTOCOL, &rejection))
            }
        }
    }

    fn on_reply(
        &mut self,
        from: OperatorIndex,
        answer: &[u8],
        _: Duration,
        node: &NodeContext<'_>,
    ) -> Option<Effect> {
        match self.notes.receive(from, answer, clock::now()) {
            Ok(received) => self.handle_received(from, received, node),
            Err(rejection) => Some(Effect::reject(from, NOTES_PROTOCOL, &rejection)),
        }
    }

    /// Removes expired notes, and schedules a routine pull from the peers once per epoch.
    fn on_minute(&mut self, node: &NodeContext<'_>) {
        self.notes.remove_expired(clock::now());
        self.show(node);

        let (last_pull, next_peer) = self.last_routine_pull;
        let epoch =
            Duration::from_millis(node.spec.slot_ms().saturating_mul(node.spec.slots_per_epoch()));
        if last_pull.elapsed() < epoch || node.peers.is_empty() || self.is_silent(node) {
            return;
        }

        // Each pull sends our whole summary. Only ask as many peers as one full message's worth of
        // summaries covers, and continue with the following peers next time.
        let summary_bytes = self.notes.encode_summary().len().max(1);
        let peer_count = (NOTES_FRAME_BYTES / summary_bytes).clamp(1, node.peers.len());
        self.pull_from.extend(node.peers.iter().cycle().skip(next_peer).take(peer_count));
        self.last_routine_pull = (Instant::now(), (next_peer + peer_count) % node.peers.len());
    }

    /// Stores new notes, and then pushes and pulls if the rate limit allows it. A silent node
    /// doesn't pull. It only pushes the notes that its owner has just written, such as a
    /// withdrawal.
    fn on_turn(&mut self, node: &NodeContext<'_>) {
        self.store(node);
        if !self.requests.is_due() {
            return;
        }

        if std::mem::take(&mut self.has_new_partners) {
            self.notify_subscribers();
            self.requests.begin();
        }

        // Push. This call removes the new notes from their queue.
        let news = self.notes.drain_new_notes().map(Bytes::from);
        if let Some(request) = &news {
            for peer in &self.push_peers {
                node.request(*peer, NOTES_PROTOCOL, request.clone());
            }
            // The remaining peers may not have replied yet. Our summary tells them what's new.
            let others = node.peers.iter().filter(|peer| !self.push_peers.contains(*peer));
            self.pull_from.extend(others);
        }

        let is_silent = self.is_silent(node);
        if news.is_some() || is_silent || !self.pull_from.is_empty() {
            self.requests.begin();
        }
        if is_silent {
            return;
        }

        // Pull. A failed request isn't retried, because an unreachable peer asks us when it
        // connects. Charon does not support this protocol.
        for peer in std::mem::take(&mut self.pull_from) {
            node.request(peer, NOTES_PROTOCOL, self.notes.encode_summary());
        }
    }

    fn on_stop(&mut self, node: &NodeContext<'_>) {
        // Skip the rate limit.
        self.writes.reset();
        self.store(node);
    }
}

#[cfg(test)]
mod tests {
    use hearth_crypto::k1::NodeKey;
    use hearth_testkit::operator;
    use hearth_types::HOUR_MS;

    use super::super::test_node::TestNode;
    use super::*;

    #[tokio::test]
    async fn faults_of_a_peer_are_counted_and_contradictions_are_proven() {
        let folder = tempfile::tempdir().unwrap();
        let (node, _results) = TestNode::start().await;
        let no_notes = || Notes::new(node.id, node.operators.clone());
        let mut book = NoteBook::in_folder(folder.path(), no_notes());
        let sam = operator(1);
        let now = clock::now();
        let mut receive = |at, body: &[u8]| {
            let mut notes = no_notes();
            let until = now.saturating_add(2 * HOUR_MS);
            let note = Note {
                kind: "absence".into(),
                subject: Vec::new(),
                at,
                until,
                body: body.to_vec(),
            };
            notes.add_own(sam, &NodeKey::from_bytes(&[2; 32]).unwrap(), note).unwrap();
            book.on_reply(sam, &notes.drain_new_notes().unwrap(), Duration::ZERO, &node.context())
        };
        assert!(receive(now, b"tonight").is_none());
        assert!(
            matches!(receive(now, b"at noon"), Some(Effect::Contradicted(notes)) if notes.author == sam)
        );
        let future = receive(now.saturating_add(HOUR_MS), b"later");
        let Some(Effect::Misbehaved(by, reason)) = future else { panic!("not counted") };
        assert_eq!((by, &*reason), (sam, "/hearth/notes/1.0.0: a note is from the future"));
    }

    #[tokio::test]
    async fn last_notes_before_a_stop_outlast_earlier_writes() {
        let folder = tempfile::tempdir().unwrap();
        let (node, _results) = TestNode::start().await;
        let open =
            || NoteBook::in_folder(folder.path(), Notes::new(node.id, node.operators.clone()));
        let mut book = open();
        let now = clock::now();
        for number in 1..=64 {
            let kind = "absence".to_owned();
            let until = now.saturating_add(HOUR_MS);
            book.write(
                Note { kind, subject: Vec::new(), at: now, until, body: vec![number] },
                &node.context(),
            );
            book.on_stop(&node.context());
        }
        node.context().tasks.close();
        node.context().tasks.wait().await;
        let stored: Vec<_> =
            open().export(&["absence"]).into_iter().map(|stored| stored.note.body).collect();
        assert_eq!(stored, [[64]]);
    }

    // Shows: undisclosed-facts
    #[tokio::test]
    async fn facts_leave_the_node_only_while_they_are_told() {
        let folder = tempfile::tempdir().unwrap();
        let (node, _results) = TestNode::start().await;
        let no_notes = || Notes::new(node.id, node.operators.clone());
        let mut book = NoteBook::in_folder(folder.path(), no_notes());
        let about = |provider: Option<&str>| {
            let mut about = AboutNote::default();
            about.clients.provider = provider.map(str::to_owned);
            about.note(clock::now())
        };
        let unsent = |book: &mut NoteBook| {
            let request = no_notes().encode_summary();
            let now = clock::now();
            let answer = book.notes.handle_request(operator(1), &request, now).unwrap().0;
            assert_eq!(answer, no_notes().handle_request(operator(1), &request, now).unwrap().0);
            assert_eq!(
                (book.notes.encode_summary(), book.notes.drain_new_notes()),
                (request, None)
            );
            assert_eq!(book.notes.take_unsaved(), None);
        };
        for note in [about(None), StateNote::default().note(clock::now())] {
            book.disclose(note, &node.context());
            unsent(&mut book);
        }
        let has_provider = |bytes: &[u8]| bytes.windows(7).any(|bytes| bytes == b"Telekom");
        for (provider, is_sent) in [(Some("Telekom"), true), (None, false)] {
            book.disclose(about(provider), &node.context());
            let answer = book
                .notes
                .handle_request(operator(1), &no_notes().encode_summary(), clock::now())
                .unwrap()
                .0;
            let news = book.notes.drain_new_notes().unwrap();
            assert_eq!(
                (has_provider(&answer), has_provider(&news)),
                (is_sent, is_sent),
                "{provider:?}"
            );
            assert_eq!(has_provider(&book.notes.take_unsaved().unwrap()), is_sent, "{provider:?}");
            book.disclose(about(provider), &node.context());
            assert_eq!(book.notes.drain_new_notes(), None, "the others have it already");
        }
    }
}
