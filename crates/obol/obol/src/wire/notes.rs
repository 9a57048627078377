//! Notes: signed statements that an operator makes to the rest of its cluster, such as a request
//! for planned downtime. Any operator can forward them, including to one that was offline.
//!
//! A note has an author, a kind, a subject and a body. Only the latest note with the same author,
//! kind and subject counts. Notes spread in two ways. A node pushes new notes at once
//! ([`Notes::drain_new_notes`]). From time to time, it also sends a summary of all its notes, and
//! each peer replies with any newer ones. Notes never change a signed message. The protocol is
//! specific to Hearth, and Charon does not support it.
//!
//! Each kind has limits for its size, number, age and rate, all in `notes/kinds.rs`. To add a kind,
//! add a row there, and a module that encodes its body, such as `deposit_note.rs`. Kinds that are
//! kept for a day or more are called *lasting*, and only those are saved to disk.
//!
//! Invariant: two nodes that received the same notes in any order store the same ones.

mod exported;
mod intake;
mod kinds;
mod message;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::k1::{NodeKey, NodePublicKey, keccak256};
use hearth_types::{LockHash, OperatorIndex, ShareIndex, UnixMillis};
use prost::Message as _;
use thiserror::Error;

pub use exported::ExportedNote;
use intake::{Intake, Recent};
pub use kinds::NoteFault;
use kinds::{CLOCK_TOLERANCE_MS, Limits, MAX_OPERATORS};
use message::{Entry, Exchange, NoteSummary, Page, REVISION, entry};

/// Protocol name; request and response.
pub const NOTES_PROTOCOL: &str = "/hearth/notes/1.0.0";
/// Length limit of a message. It must fit a summary of all of a cluster's notes.
pub const NOTES_FRAME_BYTES: usize = 512 << 10;

/// Maximum number of signatures that are checked for one message, so that other work isn't held up
/// for long.
const MAX_CHECKED: usize = 64;
const SIGNED_PREFIX: &[u8] = b"hearth: note\n1\n";

/// Reason to reject the complete message of another operator.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum NoteRejection {
    /// The message cannot be decoded.
    #[error("not a list of notes")]
    Undecodable,
    /// The signature does not match the author.
    #[error("a note that operator {0} has not signed")]
    NotSigned(ShareIndex),
}

/// Content of a note.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Note {
    /// Kind of the note. Unknown kinds are stored and forwarded.
    pub kind: String,
    /// Tells an operator's notes of one kind apart. Empty for kinds that have only one note.
    pub subject: Vec<u8>,
    /// Creation time by the author's clock.
    pub at: UnixMillis,
    /// Expiry time. It's shortened if it exceeds the limit for the kind.
    pub until: UnixMillis,
    /// Content.
    pub body: Vec<u8>,
}

/// A stored note, without the parts that are in its [`NoteKey`].
#[derive(Clone, Debug, Eq, PartialEq)]
struct SignedNote {
    at_ms: u64,
    /// The first 8 bytes of the signed digest. It breaks ties between notes with the same time.
    mark: u64,
    until_ms: u64,
    body: Vec<u8>,
    signature: [u8; 65],
}

impl SignedNote {
    /// Orders notes that have the same key. The one with the highest rank counts.
    const fn rank(&self) -> (u64, u64) {
        (self.at_ms, self.mark)
    }
}

/// A note's author, kind and subject.
type NoteKey = (OperatorIndex, String, Vec<u8>);

/// Two notes of an operator that contradict each other. Anyone with the cluster lock can verify
/// them.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NoteContradiction {
    /// Operator that signed both.
    pub author: OperatorIndex,
    /// Time of the second note.
    pub at: UnixMillis,
    /// Both notes with their signatures, encoded as on the wire.
    pub notes: [Vec<u8>; 2],
}

impl NoteContradiction {
    fn new(first: (&NoteKey, &SignedNote), second: (&NoteKey, &SignedNote)) -> Self {
        let notes = [first, second].map(|(note_key, note)| entry(note_key, note).encode_to_vec());
        let ((author, _, _), second_note) = second;
        Self { author: *author, at: UnixMillis::new(second_note.at_ms), notes }
    }
}

/// Result of receiving notes.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ReceivedNotes {
    /// Whether any of the notes is new.
    pub new: bool,
    /// Whether the other operator has more notes, which the caller should request right away.
    pub more: bool,
    /// Whether the other operator has opted out of coordinating planned downtime.
    pub abstains: bool,
    /// Reason why a note of the other operator was dropped.
    pub fault: Option<NoteFault>,
    /// Notes of an operator that contradict each other.
    pub contradiction: Option<NoteContradiction>,
}

/// Notes of a cluster, as known to this node.
#[derive(Clone, Debug)]
pub struct Notes {
    cluster: LockHash,
    operators: Vec<NodePublicKey>,
    /// The latest note for each author, kind and subject.
    kept: BTreeMap<NoteKey, SignedNote>,
    /// Rate limits for each author and kind.
    recent: Recent,
    /// Notes that the next call of [`Self::drain_new_notes`] will push.
    fresh: BTreeSet<NoteKey>,
    /// Whether a lasting note has been added since the last save.
    is_unsaved: bool,
    abstains: bool,
}

impl Notes {
    /// State without any notes.
    pub const fn new(cluster: LockHash, operators: Vec<NodePublicKey>) -> Self {
        Self {
            cluster,
            operators,
            kept: BTreeMap::new(),
            recent: BTreeMap::new(),
            fresh: BTreeSet::new(),
            is_unsaved: false,
            abstains: false,
        }
    }

    /// Whether this operator has opted out of coordinating planned downtime.
    pub const fn abstains(&self) -> bool {
        self.abstains
    }

    /// Sets whether this operator has opted out of coordinating planned downtime. Every message
    /// that we send carries this flag.
    pub const fn set_abstains(&mut self, abstains: bool) {
        self.abstains = abstains;
    }

    /// Notes of a kind with their authors.
    pub fn with_kind<'a>(
        &'a self,
        kind: &'a str,
    ) -> impl Iterator<Item = (OperatorIndex, Note)> + 'a {
        self.kept.iter().filter(move |((_, known, _), _)| known == kind).map(
            |((author, kind, subject), note)| {
                let note = Note {
                    kind: kind.clone(),
                    subject: subject.clone(),
                    at: UnixMillis::new(note.at_ms),
                    until: UnixMillis::new(note.until_ms),
                    body: note.body.clone(),
                };
                (*author, note)
            },
        )
    }

    /// Whether this cluster exchanges notes of a kind. Very large clusters only exchange deposit
    /// notes.
    pub fn exchanges(&self, kind: &str) -> bool {
        self.operators.len() <= MAX_OPERATORS || kind == super::deposit_note::DEPOSIT_NOTE
    }

    /// Adds a note of this operator. It replaces the earlier one of the same kind and subject, even
    /// if the clock was set back.
    ///
    /// Has no effect if the cluster does not exchange this kind.
    ///
    /// Errors: [`NoteFault`] if the note is beyond the limits of its kind.
    pub fn add_own(
        &mut self,
        me: OperatorIndex,
        key: &NodeKey,
        note: Note,
    ) -> Result<(), NoteFault> {
        let Note { kind, subject, at, until, body } = note;
        if !self.exchanges(&kind) {
            return Ok(());
        }

        let limits = Limits::for_kind(&kind);
        let note_key = (me, kind, subject);
        let previous = self.kept.get(&note_key);
        if let Some(previous) = previous
            && !limits.is_replaceable
        {
            return if previous.body == body { Ok(()) } else { Err(NoteFault::Fixed) };
        }

        // The new note must be dated after the previous one in order to replace it. That doesn't
        // apply if the previous one is too far in the future, because the peers have rejected it.
        let previous = previous
            .filter(|previous| previous.at_ms <= at.saturating_add(CLOCK_TOLERANCE_MS).get());
        let at_ms = at.get().max(previous.map_or(0, |previous| previous.at_ms.saturating_add(1)));
        let until_ms = until.get().min(limits.latest_end(at_ms));

        let digest = self.digest(&note_key, at_ms, until_ms, &body);
        let note =
            SignedNote { at_ms, mark: mark(&digest), until_ms, body, signature: key.sign(&digest) };
        if let Some(fault) = limits.fault(&entry(&note_key, &note), at_ms) {
            return Err(fault);
        }

        self.kept.insert(note_key.clone(), note);
        self.fresh.insert(note_key);
        self.is_unsaved |= limits.is_lasting();
        self.drop_excess_notes();
        Ok(())
    }

    /// Removes expired notes.
    pub fn remove_expired(&mut self, now: UnixMillis) {
        self.kept.retain(|_, note| note.until_ms > now.get());
    }

    /// Encodes a summary of all our notes, which asks a peer for any newer ones.
    pub fn encode_summary(&self) -> Vec<u8> {
        let known = |((author, kind, subject), note): (&NoteKey, &SignedNote)| NoteSummary {
            share: author.share().get().into(),
            kind: kind.clone(),
            subject: subject.clone(),
            at_ms: note.at_ms,
            mark: note.mark,
        };
        let known = self.kept.iter().map(known).collect();
        Exchange { known, ..self.empty_message() }.encode_to_vec()
    }

    fn empty_message(&self) -> Exchange {
        Exchange { revision: REVISION, abstains: self.abstains, ..Exchange::default() }
    }

    /// Removes as many notes from the queue of new ones as fit in a message, and encodes them for
    /// pushing to peers. Returns `None` if there are none.
    pub fn drain_new_notes(&mut self) -> Option<Vec<u8>> {
        let mut page = Page::default();
        while let Some(note_key) = self.fresh.pop_first() {
            let Some(note) = self.kept.get(&note_key) else { continue };
            if !page.add(&note_key, note) {
                self.fresh.insert(note_key);
                break;
            }
        }

        if page.notes.is_empty() {
            return None;
        }
        Some(Exchange { notes: page.notes, ..self.empty_message() }.encode_to_vec())
    }

    /// Handles a request, which holds either pushed notes or a summary of the requester's notes.
    /// Returns the response. [`ReceivedNotes::more`] is set if the requester has notes that are new
    /// here.
    ///
    /// Errors: [`NoteRejection`]. Then nothing has changed.
    pub fn handle_request(
        &mut self,
        from: OperatorIndex,
        request: &[u8],
        now: UnixMillis,
    ) -> Result<(Vec<u8>, ReceivedNotes), NoteRejection> {
        let Exchange { known, notes, abstains, .. } =
            Exchange::decode(request).map_err(|_| NoteRejection::Undecodable)?;
        let mut response = self.empty_message();

        // Pushed notes: store them, and queue the lasting ones for forwarding.
        if !notes.is_empty() {
            let (accepted, received) = self.add(Some(from), notes, now)?;
            let lasting =
                accepted.into_iter().filter(|(_, kind, _)| Limits::for_kind(kind).is_lasting());
            self.fresh.extend(lasting);
            return Ok((response.encode_to_vec(), ReceivedNotes { abstains, ..received }));
        }

        // A summary: reply with the notes that the requester lacks, or has older versions of.
        let mut their_ranks = BTreeMap::new();
        for NoteSummary { share, kind, subject, at_ms, mark } in known {
            if let Some(author) = self.author(share) {
                their_ranks.insert((author, kind, subject), (at_ms, mark));
            }
        }
        let mut page = Page::default();
        for (note_key, note) in &self.kept {
            // A missing note is `None`, which is less than any rank.
            let is_new_to_them = their_ranks.get(note_key) < Some(&note.rank());
            if !is_new_to_them {
                continue;
            }

            let was_added = page.add(note_key, note);
            if !was_added {
                response.more = true;
                break;
            }
        }
        response.notes = page.notes;

        // The summary also shows whether the requester has notes that we should ask for.
        let is_newer = |(note_key, rank): (&NoteKey, &(u64, u64))| {
            self.exchanges(&note_key.1)
                && self.kept.get(note_key).is_none_or(|note| note.rank() < *rank)
        };
        let more = their_ranks.iter().any(is_newer);
        let received = ReceivedNotes { more, abstains, ..ReceivedNotes::default() };
        Ok((response.encode_to_vec(), received))
    }

    /// Adds the notes of a response.
    ///
    /// Errors: [`NoteRejection`]. Then nothing has changed.
    pub fn receive(
        &mut self,
        from: OperatorIndex,
        response: &[u8],
        now: UnixMillis,
    ) -> Result<ReceivedNotes, NoteRejection> {
        let Exchange { notes, more, abstains, .. } =
            Exchange::decode(response).map_err(|_| NoteRejection::Undecodable)?;
        let (_, received) = self.add(Some(from), notes, now)?;

        // Only ask again if this response brought something new.
        let more = (more || received.more) && received.new;
        Ok(ReceivedNotes { more, abstains, ..received })
    }

    /// Encodes the notes to save, if any were added since the last call. Notes that aren't saved
    /// come back from the other operators after a restart.
    pub fn take_unsaved(&mut self) -> Option<Vec<u8>> {
        if !std::mem::take(&mut self.is_unsaved) {
            return None;
        }
        Some(self.encode_lasting())
    }

    /// Encodes all lasting notes, in the form in which they're saved.
    pub fn encode_lasting(&self) -> Vec<u8> {
        let lasting =
            self.kept.iter().filter(|((_, kind, _), _)| Limits::for_kind(kind).is_lasting());
        let notes = lasting.map(|(note_key, note)| entry(note_key, note)).collect();
        Exchange { notes, ..Exchange::default() }.encode_to_vec()
    }

    /// Adds notes that were saved to disk.
    ///
    /// Errors: [`NoteRejection`]. Then nothing has changed.
    pub fn restore(&mut self, stored: &[u8], now: UnixMillis) -> Result<(), NoteRejection> {
        let Exchange { notes, .. } =
            Exchange::decode(stored).map_err(|_| NoteRejection::Undecodable)?;
        self.add(None, notes, now)?;
        self.recent.clear();
        self.is_unsaved = false;
        Ok(())
    }

    /// Proof that two stored notes of an operator contradict each other, such as two permissions
    /// for one time. `None`: one of them is not stored.
    pub fn contradiction(
        &self,
        author: OperatorIndex,
        kind: &str,
        subjects: [&[u8]; 2],
    ) -> Option<NoteContradiction> {
        let [first, second] = subjects
            .map(|subject| self.kept.get_key_value(&(author, kind.to_owned(), subject.to_vec())));
        Some(NoteContradiction::new(first?, second?))
    }

    /// Checks and adds notes from a peer, or from disk if `from` is `None`. Returns the keys of the
    /// new ones. [`ReceivedNotes::more`] is set if the limit on signature checks left some
    /// unchecked.
    fn add(
        &mut self,
        from: Option<OperatorIndex>,
        notes: Vec<Entry>,
        now: UnixMillis,
    ) -> Result<(Vec<NoteKey>, ReceivedNotes), NoteRejection> {
        let max_checked = if from.is_some() { MAX_CHECKED } else { usize::MAX };
        let mut intake = Intake::new(self, from, now);
        let mut notes = notes.into_iter();
        while intake.checked < max_checked
            && let Some(entry) = notes.next()
        {
            intake.check_note(entry)?;
        }

        // Nothing was rejected, so the result can be applied.
        let Intake { accepted, recent, fault, contradiction, .. } = intake;
        let ranks: Vec<_> =
            accepted.iter().map(|(note_key, note)| (note_key.clone(), note.rank())).collect();
        self.recent = recent;
        self.kept.extend(accepted);
        self.drop_excess_notes();

        // A note only counts as new if it wasn't dropped again as one of the oldest.
        let is_kept = |(note_key, rank): (NoteKey, (u64, u64))| {
            self.kept.get(&note_key).is_some_and(|note| note.rank() == rank).then_some(note_key)
        };
        let new: Vec<NoteKey> = ranks.into_iter().filter_map(is_kept).collect();
        self.is_unsaved |= new.iter().any(|(_, kind, _)| Limits::for_kind(kind).is_lasting());
        let received = ReceivedNotes {
            new: !new.is_empty(),
            more: notes.next().is_some(),
            fault,
            contradiction,
            ..ReceivedNotes::default()
        };
        Ok((new, received))
    }

    /// The operator with this share index, if the cluster has one.
    fn author(&self, share: u32) -> Option<OperatorIndex> {
        let author = u8::try_from(share).ok().and_then(ShareIndex::new)?.operator();
        (author.position() < self.operators.len()).then_some(author)
    }

    /// Drops an author's oldest notes of a kind, if there are more than the kind allows.
    fn drop_excess_notes(&mut self) {
        let mut ranks = BTreeMap::<(OperatorIndex, &'static str), Vec<(u64, u64)>>::new();
        for ((author, kind, _), note) in &self.kept {
            ranks.entry((*author, Limits::for_kind(kind).kind)).or_default().push(note.rank());
        }

        // The rank of the oldest note to keep, for each author and kind that has too many.
        let mut oldest = BTreeMap::new();
        for ((author, kind), mut ranks) in ranks {
            ranks.sort_unstable_by_key(|rank| Reverse(*rank));
            let max_notes = Limits::for_kind(kind).notes;
            if ranks.len() > max_notes
                && let Some(rank) = ranks.get(max_notes - 1)
            {
                oldest.insert((author, kind), *rank);
            }
        }

        self.kept.retain(|(author, kind, _), note| {
            oldest
                .get(&(*author, Limits::for_kind(kind).kind))
                .is_none_or(|oldest| note.rank() >= *oldest)
        });
    }

    /// The hash that a note's author signs.
    fn digest(
        &self,
        (author, kind, subject): &NoteKey,
        at_ms: u64,
        until_ms: u64,
        body: &[u8],
    ) -> [u8; 32] {
        let parts: [&[u8]; 8] = [
            SIGNED_PREFIX,
            self.cluster.as_bytes(),
            &u64::from(author.share().get()).to_be_bytes(),
            &at_ms.to_be_bytes(),
            &until_ms.to_be_bytes(),
            &keccak256(kind.as_bytes()),
            &keccak256(subject),
            &keccak256(body),
        ];
        keccak256(&parts.concat())
    }
}

/// Computes [`SignedNote::mark`].
fn mark(digest: &[u8; 32]) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] = *digest;
    u64::from_be_bytes([a, b, c, d, e, f, g, h])
}

#[cfg(test)]
mod tests;
