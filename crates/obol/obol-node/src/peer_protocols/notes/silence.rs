//! Decides whether this operator still has notes that are worth exchanging with its peers.
//!
//! A note is a signed statement to the rest of the cluster. Once the node's owner has turned off
//! every feature that uses notes, the node stops sending and answering those messages.

use hearth_obol::wire::about_note::ABOUT_NOTE;
use hearth_obol::wire::builders_note::BUILDERS_NOTE;
use hearth_obol::wire::charter_note::{CHARTER_NOTE, CharterNote};
use hearth_obol::wire::deposit_note::DEPOSIT_NOTE;
use hearth_obol::wire::notes::{Note, Notes};
use hearth_obol::wire::shared_note::{PLAN_NOTE, SHARED_NOTE};
use hearth_obol::wire::state_note::STATE_NOTE;
use hearth_types::{DAY_MS, LockHash, OperatorIndex, UnixMillis};

/// How long a note counts even if it says nothing anymore. This lets a withdrawal reach operators
/// that were offline at first.
const WITHDRAWAL_MS: u64 = DAY_MS;

/// Whether this operator has a note that the others should get: about its node, a charter that it
/// has signed, a deposit or a shared stake. Without any, only the coordination of planned downtime
/// needs the notes protocol.
pub(super) fn has_notes_for_others(
    notes: &Notes,
    cluster: &LockHash,
    me: OperatorIndex,
    now: UnixMillis,
) -> bool {
    let is_in_effect = |kind: &str, note: &Note| match kind {
        // A charter counts until this operator leaves it.
        CHARTER_NOTE => CharterNote::read(note, cluster)
            .and_then(|(_, charter)| charter.signatures.get(&me).copied())
            .is_some_and(|own| own.left.is_none()),
        // A deposit announcement only matters while it's recent, and the other nodes pass it on.
        DEPOSIT_NOTE => false,
        // An empty body withdraws the note.
        _ => !note.body.is_empty(),
    };
    let is_recent = |note: &Note| now.millis_since(note.at) < WITHDRAWAL_MS;

    let kinds =
        [ABOUT_NOTE, STATE_NOTE, BUILDERS_NOTE, CHARTER_NOTE, DEPOSIT_NOTE, PLAN_NOTE, SHARED_NOTE];
    kinds.into_iter().any(|kind| {
        let mut own_notes = notes.with_kind(kind).filter(|(author, _)| *author == me);
        own_notes.any(|(_, note)| is_in_effect(kind, &note) || is_recent(&note))
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use hearth_crypto::k1::NodeKey;
    use hearth_obol::wire::charter_note::{Charter, CharterSignature};
    use hearth_obol::wire::shared_note::shared_note;
    use hearth_p2p::{Event, SendError};
    use hearth_shared_stake::{MAX_MEMBERS, MAX_NOTE_BYTES};
    use hearth_testkit::operator;

    use super::super::super::test_node::TestNode;
    use super::super::*;
    use super::*;

    const NOW: UnixMillis = UnixMillis::new(1_800_000_000_000);

    #[test]
    fn withdrawn_notes_matter_for_a_day_and_others_while_they_apply() {
        let key = NodeKey::from_bytes(&[1; 32]).unwrap();
        let cluster = LockHash::new([3; 32]);
        let about = |provider: Option<&str>| {
            let mut about = AboutNote::default();
            about.clients.provider = provider.map(str::to_owned);
            about.note(NOW)
        };
        let charter = |left: Option<UnixMillis>| {
            let signatures =
                BTreeMap::from([(operator(0), CharterSignature { signed: NOW, left })]);
            let note =
                CharterNote { charter: Charter::default(), signatures, hearths: BTreeSet::new() };
            note.note(&cluster, NOW)
        };
        for (name, note, matters_later) in [
            ("a fact", about(Some("Telekom")), true),
            ("no fact", about(None), false),
            ("the longest plan", shared_note(PLAN_NOTE, vec![1; 19 + 28 * MAX_MEMBERS], NOW), true),
            ("the most signatures", shared_note(SHARED_NOTE, vec![1; MAX_NOTE_BYTES], NOW), true),
            ("a signed charter", charter(None), true),
            ("a charter that was left", charter(Some(NOW)), false),
        ] {
            let mut notes = Notes::new(cluster, vec![key.public(); 4]);
            notes.add_own(operator(0), &key, note).unwrap();
            let matters = |number, at| has_notes_for_others(&notes, &cluster, operator(number), at);
            assert!(matters(0, NOW) && !matters(1, NOW), "{name}");
            assert_eq!(matters(0, NOW.saturating_add(WITHDRAWAL_MS)), matters_later, "{name}");
        }
    }

    /// Number of requests of a node in an epoch with three peers.
    async fn requests(abstains: bool) -> usize {
        let folder = tempfile::tempdir().unwrap();
        let (node, _results) = TestNode::start().await;
        let peers = [1, 2, 3].map(operator);
        let context = NodeContext { peers: &peers, ..node.context() };
        let mut notes = Notes::new(node.id, node.operators.clone());
        notes.set_abstains(abstains);
        let mut book = NoteBook::in_folder(folder.path(), notes);
        tokio::time::pause();
        peers.iter().for_each(|peer| book.on_connected(*peer, &context));
        book.disclose(AboutNote::default().note(clock::now()), &context);
        book.on_turn(&context);
        // Tasks end only while this one waits.
        let on_connecting = context.tasks.len();
        let epoch_ms = context.spec.slot_ms() * context.spec.slots_per_epoch();
        tokio::time::advance(Duration::from_millis(epoch_ms)).await;
        let before = context.tasks.len();
        book.on_minute(&context);
        book.on_turn(&context);
        on_connecting + context.tasks.len() - before
    }

    // Shows: undisclosed-facts
    #[tokio::test]
    async fn no_request_leaves_while_everything_is_off() {
        assert_eq!(requests(true).await, 0);
    }

    #[tokio::test]
    async fn agreements_need_requests() {
        assert_eq!(requests(false).await, 6, "to each peer when it connects, and after an epoch");
    }

    // Shows: undisclosed-facts
    #[tokio::test]
    async fn no_byte_of_an_answer_leaves_while_everything_is_off() {
        let folder = tempfile::tempdir().unwrap();
        let protocol = (NOTES_PROTOCOL, NOTES_FRAME_BYTES);
        let [(quiet, mut events), (curious, _events)] = TestNode::pair(protocol).await;
        let mut notes = Notes::new(quiet.id, quiet.operators.clone());
        let question = notes.encode_summary();
        let mut answers = Vec::new();
        for abstains in [true, false] {
            notes.set_abstains(abstains);
            let mut book = NoteBook::in_folder(folder.path(), notes.clone());
            let answering = async {
                while let Some(event) = events.recv().await {
                    if let Event::Request { from, bytes, reply, .. } = event {
                        assert!(book.on_request(from, &bytes, reply, &quiet.context()).is_none());
                    }
                }
            };
            let asking = curious.context();
            tokio::select! {
                answer = asking.host.request(operator(0), NOTES_PROTOCOL, question.clone()) => answers.push(answer),
                () = answering => panic!("the host has stopped"),
            }
        }
        assert_eq!(answers[0], Err(SendError::NoAnswer), "as from a program without notes");
        assert!(answers[1].as_ref().is_ok_and(|bytes| !bytes.is_empty()), "the agreements are on");
    }

    #[tokio::test]
    async fn connected_peers_learn_once_that_an_operator_takes_no_part() {
        let folder = tempfile::tempdir().unwrap();
        let (node, _results) = TestNode::start().await;
        let context = node.context();
        let mut of_peer = Notes::new(node.id, node.operators.clone());
        let mut book = NoteBook::in_folder(folder.path(), of_peer.clone());
        tokio::time::pause();
        for abstains in [false, true] {
            of_peer.set_abstains(abstains);
            assert!(
                book.on_reply(operator(1), &of_peer.encode_summary(), Duration::ZERO, &context)
                    .is_none()
            );
            book.on_turn(&context);
            assert_eq!(book.subscribe().borrow().partners.contains(&operator(1)), !abstains);
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        assert!(context.tasks.is_empty());
        for _ in 0..2 {
            book.set_abstains(true, &context);
            assert_eq!(context.tasks.len(), 1);
        }
        assert!(book.subscribe().borrow().abstains);
    }
}
