//! Signed notes between operators: lists, notes and their bodies, and reports that are made from
//! them.

use std::sync::LazyLock;

use hearth_beacon::parse_shared_builder;
use hearth_channels::Contact;
use hearth_cluster::read_any_report;
use hearth_crypto::k1::{NodeKey, keccak256};
use hearth_obol::charter::{ClusterSize, monthly_report};
use hearth_obol::month::Month;
use hearth_obol::wire::about_note::{ABOUT_NOTE, AboutNote};
use hearth_obol::wire::absence_note::{ABSENCE_NOTE, AbsenceNote, permission_note};
use hearth_obol::wire::builders_note::{BUILDERS_NOTE, BuildersNote};
use hearth_obol::wire::charter_note::{CHARTER_NOTE, CharterNote};
use hearth_obol::wire::deposit_note::{DEPOSIT_NOTE, DepositNote};
use hearth_obol::wire::drill_note::{DRILL_NOTE, DrillNote};
use hearth_obol::wire::notes::{Note, Notes};
use hearth_obol::wire::seen_note::SEEN_NOTE;
use hearth_obol::wire::state_note::{STATE_NOTE, StateNote};
use hearth_types::is_private_host;
use hearth_types::{LockHash, OperatorIndex, UnixMillis};

use crate::assert_is_a_line;

const ID: LockHash = LockHash::new([7; 32]);
const NOW: UnixMillis = UnixMillis::new(1_800_000_000_000);

/// Node keys of a cluster of four operators.
static KEYS: LazyLock<Vec<NodeKey>> = LazyLock::new(|| {
    (1..=4).filter_map(|number| NodeKey::from_bytes(&[number; 32]).ok()).collect()
});

fn no_notes() -> Notes {
    Notes::new(ID, KEYS.iter().map(NodeKey::public).collect())
}

/// Reads the bytes as a message, as a file, as the file of a report, and as the body of each kind
/// of note. Makes a monthly report.
pub fn notes(input: &[u8]) {
    let (Some(from), Some(key)) = (OperatorIndex::new(1), KEYS.get(1)) else { return };
    let mut notes = no_notes();
    let results = [
        notes.handle_request(from, input, NOW).err(),
        notes.receive(from, input, NOW).err(),
        notes.restore(input, NOW).err(),
    ];
    for rejection in results.iter().flatten() {
        assert_is_a_line(rejection);
    }
    if let Err(error) = read_any_report(input, KEYS.iter().map(NodeKey::public).collect()) {
        let is_foreign = |c: char| c.is_control() && c != '\n';
        assert!(!error.to_string().contains(is_foreign), "{error:?}");
    }
    report(input);
    builder(&format!("https://{}", String::from_utf8_lossy(input)));
    for kind in [ABOUT_NOTE, STATE_NOTE, BUILDERS_NOTE, DEPOSIT_NOTE] {
        let subject = Vec::new();
        let until = NOW.saturating_add(60_000);
        let note = Note { kind: kind.into(), subject, at: NOW, until, body: input.to_vec() };
        body(&note);
        let mut author = no_notes();
        match author.add_own(from, key, note) {
            Ok(()) => {
                let news = author.drain_new_notes().unwrap_or_default();
                let received = no_notes().handle_request(from, &news, NOW);
                assert!(
                    received.is_ok_and(|(_, received)| received.new),
                    "a note of the author was dropped"
                );
            }
            Err(fault) => assert_is_a_line(&fault),
        }
    }
}

/// Any notes lead to a report, in which an operator signs at most its duties. All operators send
/// the same notes, because some numbers count only if several operators send them.
fn report(input: &[u8]) {
    let cluster = ClusterSize {
        id: ID,
        operators: 4,
        needed: 3,
        genesis: UnixMillis::new(0),
        epoch_ms: 384_000,
    };
    let day = NOW.get() / 86_400_000;
    let number = 1_u32;
    let subjects = [
        (SEEN_NOTE, day.to_be_bytes().to_vec()),
        (ABSENCE_NOTE, number.to_be_bytes().to_vec()),
        (CHARTER_NOTE, charter_hash(input)),
        (DRILL_NOTE, vec![0; 32]),
    ];
    let note = |(kind, subject): (&str, Vec<u8>)| Note {
        kind: kind.into(),
        subject,
        at: NOW,
        until: NOW.saturating_add(60_000),
        body: input.to_vec(),
    };
    let of_each = subjects.map(note);
    of_each.iter().for_each(body);
    let absence = of_each.iter().find(|note| note.kind == ABSENCE_NOTE).and_then(AbsenceNote::read);
    let mut notes = Vec::new();
    for author in OperatorIndex::all(cluster.operators) {
        notes.extend(of_each.iter().map(|note| (author, note.clone())));
        // The others permit the absence before it begins.
        if let Some(absence) = absence {
            let permission = permission_note(absence.id(author), UnixMillis::new(0));
            notes.extend(
                OperatorIndex::all(cluster.operators).map(|other| (other, permission.clone())),
            );
        }
    }
    let report = monthly_report(
        &cluster,
        Month::containing(NOW),
        notes.iter().map(|(author, note)| (*author, note)),
    );
    assert!(
        report.operators.iter().all(|of| of.signed <= of.duties),
        "more signatures than duties"
    );
    assert!(report.votes.on_time <= report.votes.votes, "more votes on time than votes");
}

/// Hash of the charter in a body, where it is the first field. Without it as the subject, no
/// charter is read.
fn charter_hash(body: &[u8]) -> Vec<u8> {
    let charter = match *body {
        [0x0a, length @ 0..=0x7f, ref rest @ ..] => rest.get(..usize::from(length)),
        [0x0a, low, high, ref rest @ ..] => {
            rest.get(..(usize::from(low & 0x7f) | usize::from(high) << 7))
        }
        _ => None,
    };
    let mut hashed = b"hearth: charter\n1\n".to_vec();
    hashed.extend(ID.as_bytes());
    hashed.extend(charter.unwrap_or_default());
    keccak256(&hashed).to_vec()
}

/// A body that was read is written with the same content.
fn body(note: &Note) {
    if let Some(about) = AboutNote::read(note) {
        about.wake.iter().for_each(|wake| contact(&wake.address));
        assert_eq!(AboutNote::read(&about.note(NOW)), Some(about));
    }
    if let Some(state) = StateNote::read(note) {
        assert_eq!(StateNote::read(&state.note(NOW)), Some(state));
    }
    if let Some(builders) = BuildersNote::read(note) {
        builders.origins().iter().for_each(|origin| builder(origin));
        assert_eq!(BuildersNote::read(&builders.note(NOW)), Some(builders));
    }
    if let Some(deposit) = DepositNote::read(note) {
        assert_eq!(DepositNote::read(&deposit.note(NOW)), Some(deposit));
    }
    if let Some(absence) = AbsenceNote::read(note) {
        assert_eq!(AbsenceNote::read(&absence.note(NOW)), Some(absence));
    }
    if let Some((drill, result)) = DrillNote::read(note) {
        assert_eq!(DrillNote::read(&result.note(drill, NOW)), Some((drill, result)));
    }
    if let Some((hash, charter)) = CharterNote::read(note, &ID) {
        assert_eq!(CharterNote::read(&charter.note(&ID, NOW), &ID), Some((hash, charter)));
    }
}

/// A peer's builder must be public, and be nothing but a scheme, a host and a port.
fn builder(origin: &str) {
    let Some(builder) = parse_shared_builder(origin) else { return };
    assert!(!is_private_host(&builder.host), "{origin:?}");

    let address = origin.strip_prefix("https://").or_else(|| origin.strip_prefix("http://"));
    let is_plain = |c: char| c.is_ascii_alphanumeric() || ".-:[]".contains(c);
    assert!(address.is_some_and(|address| address.chars().all(is_plain)), "{origin:?}");
}

/// Messages to an operator must not go to this computer or a private network.
fn contact(address: &str) {
    let host = match Contact::parse(address) {
        Some(Contact::Ntfy { host, .. }) => host,
        Some(Contact::Email(address)) => {
            address.rsplit('@').next().unwrap_or_default().trim_end_matches('>').to_owned()
        }
        None => return,
    };
    assert!(!is_private_host(&host), "{address:?}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn charter_is_read_by_its_hash() {
        for charter in [
            include_bytes!("../corpus/notes/charter").as_slice(),
            include_bytes!("../corpus/notes/charter-that-applies").as_slice(),
        ] {
            let subject = charter_hash(charter);
            let body = charter.to_vec();
            let note = Note { kind: CHARTER_NOTE.into(), subject, at: NOW, until: NOW, body };
            assert!(CharterNote::read(&note, &ID).is_some());
        }
    }
}
