use hearth_testkit::operator;
use hearth_types::MINUTE_MS;
use proptest::prelude::*;

use super::kinds::{KINDS, MAX_KIND_BYTES, MAX_SUBJECT_BYTES, OTHER_KINDS};
use super::*;

const CLUSTER: LockHash = LockHash::new([7; 32]);
const NOW: UnixMillis = UnixMillis::new(1_000_000_000);

fn key(position: u8) -> NodeKey {
    NodeKey::from_bytes(&[position + 1; 32]).unwrap()
}

fn no_notes() -> Notes {
    Notes::new(CLUSTER, (0..4).map(|position| key(position).public()).collect())
}

fn note(kind: &str, subject: u8, at: u64, body: &[u8]) -> Note {
    let at = NOW.saturating_add(at);
    let until = at.saturating_add(300 * MINUTE_MS);
    Note { kind: kind.into(), subject: vec![subject], at, until, body: body.to_vec() }
}

/// Adds a note about an absence, which can have several subjects.
fn add_absence(notes: &mut Notes, position: u8, subject: u8, at: u64, body: &[u8]) {
    notes.add_own(operator(position), &key(position), note("absence", subject, at, body)).unwrap();
}

/// One node requests notes from another as long as there are more.
fn exchange(from: &mut Notes, to: &mut Notes, now: UnixMillis) {
    loop {
        let (answer, _) = to.handle_request(operator(0), &from.encode_summary(), now).unwrap();
        if !from.receive(operator(1), &answer, now).unwrap().more {
            return;
        }
    }
}

fn bodies(notes: &Notes) -> Vec<(u8, Vec<u8>)> {
    notes.with_kind("absence").map(|(author, note)| (author.share().get(), note.body)).collect()
}

/// Note as in a message, signed by an author that ignores all limits.
fn signed(position: u8, note: &Note) -> Entry {
    let note_key = (operator(position), note.kind.clone(), note.subject.clone());
    let at_ms = note.at.get();
    let until_ms = note.until.get();
    let digest = no_notes().digest(&note_key, at_ms, until_ms, &note.body);
    let signature = key(position).sign(&digest);
    entry(
        &note_key,
        &SignedNote { at_ms, mark: mark(&digest), until_ms, body: note.body.clone(), signature },
    )
}

fn message(notes: Vec<Entry>) -> Vec<u8> {
    Exchange { notes, revision: REVISION, ..Exchange::default() }.encode_to_vec()
}

#[test]
fn latest_note_of_an_operator_reaches_the_others() {
    let mut maya = no_notes();
    let mut sam = no_notes();
    add_absence(&mut maya, 0, 0, 5, b"at noon");
    // The author's clock was set back.
    add_absence(&mut maya, 0, 0, 1, b"tonight");
    let (_, received) = sam.handle_request(operator(0), &maya.encode_summary(), NOW).unwrap();
    assert!(received.more, "the responder must request notes, too");
    exchange(&mut sam, &mut maya, NOW);
    assert_eq!(bodies(&sam), [(1, b"tonight".to_vec())]);
    let (answer, received) = maya.handle_request(operator(1), &sam.encode_summary(), NOW).unwrap();
    assert!(!received.more && !sam.receive(operator(0), &answer, NOW).unwrap().new);
    // The notes are the same after a restart.
    let stored = sam.take_unsaved().unwrap();
    let mut again = no_notes();
    again.restore(&stored, NOW).unwrap();
    assert_eq!((bodies(&again), again.take_unsaved()), (bodies(&sam), None));
}

#[test]
fn news_reach_an_operator_through_another_one() {
    let mut maya = no_notes();
    let mut sam = no_notes();
    let mut priya = no_notes();
    add_absence(&mut maya, 0, 0, 0, b"tonight");
    let news = maya.drain_new_notes().unwrap();
    assert!(maya.drain_new_notes().is_none());
    let (answer, received) = sam.handle_request(operator(0), &news, NOW).unwrap();
    assert!(received.new);
    assert!(!maya.receive(operator(1), &answer, NOW).unwrap().new);
    let forwarded = sam.drain_new_notes().unwrap();
    assert!(priya.handle_request(operator(1), &forwarded, NOW).unwrap().1.new);
    assert_eq!(bodies(&priya), bodies(&maya));
    assert!(
        !maya.handle_request(operator(1), &forwarded, NOW).unwrap().1.new
            && maya.drain_new_notes().is_none()
    );
    // The state of a node is outdated soon, so each node sends only its own.
    maya.add_own(operator(0), &key(0), note("state", 0, 0, b"well")).unwrap();
    assert!(sam.handle_request(operator(0), &maya.drain_new_notes().unwrap(), NOW).unwrap().1.new);
    assert!(sam.drain_new_notes().is_none() && priya.take_unsaved().is_some());
}

#[test]
fn every_message_shows_whether_its_sender_takes_part_in_agreements() {
    let mut maya = no_notes();
    let mut sam = no_notes();
    for abstains in [false, true] {
        maya.set_abstains(abstains);
        add_absence(&mut maya, 0, 0, 0, &[u8::from(abstains)]);
        for request in [maya.encode_summary(), maya.drain_new_notes().unwrap()] {
            assert_eq!(
                sam.handle_request(operator(0), &request, NOW).unwrap().1.abstains,
                abstains
            );
        }
        let (answer, of_sam) =
            maya.handle_request(operator(1), &sam.encode_summary(), NOW).unwrap();
        assert!(!of_sam.abstains);
        assert_eq!(sam.receive(operator(0), &answer, NOW).unwrap().abstains, abstains);
    }
}

#[test]
fn notes_beyond_the_limits_of_their_kind_are_dropped() {
    let state = |at: u64, minutes: u64, bytes: usize| {
        let at = UnixMillis::new(at);
        let until = at.saturating_add(minutes * MINUTE_MS);
        Note { kind: "state".into(), subject: Vec::new(), at, until, body: vec![0; bytes] }
    };
    let now = NOW.get();
    let later = Note { kind: "later".into(), ..state(now, 15, 4 << 10) };
    let long_name = Note { kind: "k".repeat(MAX_KIND_BYTES + 1), ..later.clone() };
    let long_subject = Note { subject: vec![0; MAX_SUBJECT_BYTES + 1], ..later.clone() };
    for (name, note, is_new, fault) in [
        ("as allowed", state(now, 15, 1 << 10), true, None),
        ("too long", state(now, 15, (1 << 10) + 1), false, Some(NoteFault::TooLong)),
        ("lasts too long", state(now, 16, 1), false, Some(NoteFault::EndsTooLate)),
        ("almost too far ahead", state(now + 10 * MINUTE_MS, 15, 1), true, None),
        ("too far ahead", state(now + 10 * MINUTE_MS + 1, 15, 1), false, Some(NoteFault::Future)),
        ("just ended", state(now - 15 * MINUTE_MS, 15, 1), false, None),
        ("ended long ago", state(now - 25 * MINUTE_MS, 15, 1), false, Some(NoteFault::Ended)),
        ("unknown kind", later.clone(), true, None),
        (
            "unknown kind, too long",
            Note { body: vec![0; 5 << 10], ..later },
            false,
            Some(NoteFault::TooLong),
        ),
        ("long name", long_name, false, Some(NoteFault::TooLong)),
        ("long subject", long_subject, false, Some(NoteFault::TooLong)),
    ] {
        let message = message(vec![signed(2, &note)]);
        let by_author = no_notes().receive(operator(2), &message, NOW).unwrap();
        assert_eq!((by_author.new, by_author.fault), (is_new, fault), "{name}");
        let forwarded = no_notes().receive(operator(1), &message, NOW).unwrap();
        assert_eq!(
            (forwarded.new, forwarded.fault),
            (is_new, None),
            "{name}, from a peer with other limits"
        );
    }
}

#[test]
fn author_cannot_add_observations_to_a_month_with_a_final_report() {
    let day = |day: u64| UnixMillis::new(day * 24 * 60 * MINUTE_MS);
    // 12 January 1970.
    let seen = Note {
        kind: "seen".into(),
        subject: 11_u64.to_be_bytes().to_vec(),
        at: day(12),
        until: day(70),
        body: vec![1],
    };
    let message = message(vec![signed(1, &seen)]);
    // The report is final on 4 February. A node that was offline still gets the notes from the
    // others.
    for (from, now, is_new) in [(1, day(33), true), (1, day(34), false), (2, day(34), true)] {
        let received = no_notes().receive(operator(from), &message, now).unwrap();
        assert_eq!((received.new, received.fault), (is_new, None), "from {from} at {now}");
    }
}

// Shows: signed-notes
#[test]
fn message_with_an_invalid_signature_is_rejected() {
    let mine = [
        signed(0, &note("absence", 0, 0, b"mine")),
        signed(0, &note("absence", 1, 0, b"mine, too")),
    ];
    let refused = |change: fn(&mut Entry)| {
        let mut notes = mine.to_vec();
        change(&mut notes[1]);
        let mut sam = no_notes();
        let refused = sam.receive(operator(2), &message(notes), NOW);
        assert_eq!(bodies(&sam), []);
        refused.err()
    };
    let not_signed = |by| Some(NoteRejection::NotSigned(operator(by).share()));
    assert_eq!(refused(|entry| entry.share = 3), not_signed(2), "another operator's name");
    assert_eq!(refused(|entry| entry.body = b"yours".to_vec()), not_signed(0));
    assert_eq!(refused(|entry| entry.until_ms += 1), not_signed(0));
    assert_eq!(refused(|entry| entry.subject = vec![9]), not_signed(0));
    assert_eq!(refused(|entry| entry.signature.clear()), not_signed(0));
    assert_eq!(
        refused(|entry| entry.share = 9),
        Some(NoteRejection::Undecodable),
        "unknown operator"
    );
    let mut elsewhere = Notes { cluster: LockHash::new([8; 32]), ..no_notes() };
    assert_eq!(elsewhere.receive(operator(0), &message(mine.to_vec()), NOW).err(), not_signed(0));
}

#[test]
fn exported_note_is_verified_with_the_keys_of_the_cluster() {
    let mut maya = no_notes();
    add_absence(&mut maya, 0, 1, 0, b"tonight");
    maya.add_own(operator(0), &key(0), note("about", 0, 0, b"Teku")).unwrap();
    let exported = maya.export(&["absence", "yes"]);
    let [note] = exported.as_slice() else { panic!("{exported:?}") };
    assert!(note.note.body == b"tonight" && no_notes().verifies(note));
    let changed = |change: fn(&mut ExportedNote)| {
        let mut note = note.clone();
        change(&mut note);
        no_notes().verifies(&note)
    };
    assert!(!changed(|exported| exported.author = operator(1)));
    assert!(!changed(|exported| exported.author = operator(200)));
    assert!(!changed(|exported| exported.note.body = b"at noon".to_vec()));
    assert!(!changed(|exported| exported.note.at = NOW.saturating_add(1)));
    assert!(!changed(|exported| exported.signature.clear()));
    assert!(!Notes { cluster: LockHash::new([8; 32]), ..no_notes() }.verifies(note));
}

#[test]
fn contradiction_is_proven_by_both_notes_in_any_order() {
    let yes = |at| Note { body: vec![u8::try_from(at).unwrap()], ..note("yes", 0, at, b"") };
    for (name, first, second, is_contradiction) in [
        ("two bodies at one time", note("absence", 0, 0, b"a"), note("absence", 0, 0, b"b"), true),
        ("a change", note("absence", 0, 0, b"a"), note("absence", 0, 1, b"b"), false),
        ("another subject", note("absence", 0, 0, b"a"), note("absence", 1, 0, b"b"), false),
        ("a change of a kind that does not change", yes(0), yes(1), true),
        ("the same again", note("yes", 0, 0, b"a"), note("yes", 0, 1, b"a"), false),
    ] {
        let both = [signed(1, &first), signed(1, &second)];
        let mut kept = Vec::new();
        for order in [[0, 1], [1, 0]] {
            let mut maya = no_notes();
            let notes = order.map(|at: usize| both[at].clone());
            let found =
                maya.receive(operator(2), &message(notes.to_vec()), NOW).unwrap().contradiction;
            assert_eq!(found.is_some(), is_contradiction, "{name}");
            if let Some(found) = found {
                assert_eq!(
                    (found.author, found.notes),
                    (operator(1), notes.map(|note| note.encode_to_vec()))
                );
            }
            kept.push(maya.kept);
        }
        assert_eq!(kept[0], kept[1], "{name}");
    }
    let mut maya = no_notes();
    assert!(
        maya.add_own(operator(0), &key(0), yes(0)).is_ok()
            && maya.add_own(operator(0), &key(0), yes(0)).is_ok()
    );
    assert_eq!(maya.add_own(operator(0), &key(0), yes(1)), Err(NoteFault::Fixed));
    maya.add_own(operator(0), &key(0), Note { subject: vec![1], ..yes(0) }).unwrap();
    assert!(maya.contradiction(operator(0), "yes", [&[0], &[1]]).is_some());
    assert!(maya.contradiction(operator(0), "yes", [&[0], &[2]]).is_none());
}

// Shows: endless-votes
#[test]
fn endless_notes_are_dropped_until_their_author_slows_down() {
    let mut maya = no_notes();
    let mut receive = |second: u64| {
        let note = note("state", 0, 1_000 * second, &second.to_be_bytes());
        let note = Note { until: note.at.saturating_add(MINUTE_MS), ..note };
        let now = NOW.saturating_add(1_000 * second);
        maya.receive(operator(1), &message(vec![signed(1, &note)]), now).unwrap()
    };
    let accepted = (0..600).filter(|second| {
        let received = receive(*second);
        assert_eq!(received.new, received.fault.is_none());
        received.new
    });
    assert_eq!(accepted.count(), 4 + 9, "four at once, then one a minute");
    assert!((20..60).all(|minute| receive(60 * minute).new), "one a minute is allowed");
}

#[test]
fn every_message_states_the_revision_that_0_3_0_requires() {
    let mut maya = no_notes();
    add_absence(&mut maya, 0, 0, 0, b"tonight");
    let (answer, _) = maya.handle_request(operator(1), &no_notes().encode_summary(), NOW).unwrap();
    for message in [answer, maya.encode_summary(), maya.drain_new_notes().unwrap()] {
        assert_eq!(Exchange::decode(&message[..]).unwrap().revision, 1);
    }
}

#[test]
fn clusters_above_32_operators_exchange_only_deposit_notes() {
    let large = |operators: u8| {
        let operators = (0..operators).map(|position| key(position).public()).collect();
        let mut notes = Notes::new(CLUSTER, operators);
        for kind in ["deposit", "about", "later"] {
            notes.add_own(operator(0), &key(0), note(kind, 0, 0, b"")).unwrap();
        }
        notes
            .receive(operator(1), &message(vec![signed(1, &note("about", 0, 0, b""))]), NOW)
            .unwrap();
        notes.kept.len()
    };
    assert_eq!((large(32), large(33)), (4, 1));
}

#[test]
fn list_of_all_notes_fits_into_a_message() {
    let longest = |limits: &Limits| {
        let kind = if limits.kind.is_empty() {
            "k".repeat(MAX_KIND_BYTES)
        } else {
            limits.kind.to_owned()
        };
        let subject = if limits.notes == 1 { Vec::new() } else { vec![0; MAX_SUBJECT_BYTES] };
        let summary = NoteSummary { share: 32, kind, subject, at_ms: 1 << 42, mark: u64::MAX };
        let list = Exchange { known: vec![summary], ..Exchange::default() };
        limits.notes * list.encoded_len()
    };
    let of_operator: usize = KINDS.iter().chain([&OTHER_KINDS]).map(longest).sum();
    assert!(MAX_OPERATORS * of_operator < NOTES_FRAME_BYTES, "{of_operator} bytes for an operator");
}

#[test]
fn messages_stay_short_and_transfer_all_notes() {
    let operators: Vec<_> = (0..32).map(|position| key(position).public()).collect();
    let mut maya = Notes::new(CLUSTER, operators);
    let mut sam = maya.clone();
    for (position, subject) in
        (0..32).flat_map(|position| (0..20).map(move |subject| (position, subject)))
    {
        let note = note("later", subject, subject.into(), &[0; 4 << 10]);
        maya.add_own(operator(position), &key(position), note).unwrap();
    }
    assert_eq!(maya.kept.len(), 32 * 16, "only the latest of each operator");
    let (answer, _) = maya.handle_request(operator(1), &sam.encode_summary(), NOW).unwrap();
    assert!(answer.len() <= 256 << 10 && Exchange::decode(&answer[..]).unwrap().more);
    exchange(&mut sam, &mut maya, NOW);
    assert_eq!(sam.kept, maya.kept);
}

/// Notes of hostile operators: contradictions, replacements and more subjects than are stored.
fn hostile_notes() -> impl Strategy<Value = Vec<Entry>> {
    let kind = prop::sample::select(vec!["deposit", "about", "absence", "yes", "later", "other"]);
    let content = (0..2_u8, kind, 0..40_u8, 0..5_u64, 0..3_u8);
    let signed = |(by, kind, subject, at, body): (u8, &str, u8, u64, u8)| {
        signed(by, &note(kind, subject, at, &[body]))
    };
    prop::collection::vec(content.prop_map(signed), 0..80)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn order_of_arrival_does_not_matter(
        (notes, shuffled) in hostile_notes()
            .prop_flat_map(|notes| (Just(notes.clone()), Just(notes).prop_shuffle())),
    ) {
        let receive = |notes: Vec<Entry>| {
            let mut node = no_notes();
            // A minute between two notes, so that none arrives too early.
            for (minute, note) in (0..).zip(notes) {
                let now = NOW.saturating_add(minute * MINUTE_MS);
                node.receive(operator(3), &message(vec![note]), now).unwrap();
            }
            node.kept
        };
        prop_assert_eq!(receive(notes), receive(shuffled));
    }
}

proptest! {
    #[test]
    fn all_operators_end_with_the_same_notes(
        events in prop::collection::vec((0..4_u8, 0..4_u8, 0..3_u8, 0..6_u64, any::<bool>()), 0..60),
    ) {
        let mut each = vec![no_notes(); 4];
        let ask = |each: &mut [Notes], from: u8, to: u8, now: UnixMillis| {
            let mut other = each[usize::from(to)].clone();
            exchange(&mut each[usize::from(from)], &mut other, now);
        };
        for (one, other, subject, at, wide) in events {
            if one == other {
                // Some operators send more notes than are stored.
                let subject = if wide { subject + 3 * u8::try_from(at).unwrap() } else { subject };
                let note = note("later", subject, at, &[subject]);
                each[usize::from(one)].add_own(operator(one), &key(one), note).unwrap();
            } else {
                ask(&mut each, other, one, NOW);
            }
        }
        // By then, no operator has sent too many notes lately.
        let later = NOW.saturating_add(100 * MINUTE_MS);
        for _ in 0..2 {
            for (from, to) in (0..4).flat_map(|from| (0..4).map(move |to| (from, to))) {
                ask(&mut each, to, from, later);
            }
        }
        prop_assert!(each.iter().all(|notes| notes.kept == each[0].kept));
    }

    #[test]
    fn decoding_never_panics_on_random_bytes(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
        let mut notes = no_notes();
        let _ = notes.receive(operator(1), &bytes, NOW);
        let _ = notes.handle_request(operator(1), &bytes, NOW);
        let _ = notes.restore(&bytes, NOW);
    }
}
