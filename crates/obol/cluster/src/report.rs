//! Builds and verifies the files of a cluster's monthly reports.
//!
//! A *note* is a signed statement from one operator to the others, such as the signatures that it
//! saw on one day, its planned downtime, or its agreement to the cluster's charter. A report is
//! computed from notes alone, and its file includes them. So anyone with the cluster lock can check
//! the signatures and compute the report again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hearth_crypto::k1::NodePublicKey;
use hearth_files::{ReadError, read_json};
use hearth_model::charter::{MonthReport, OperatorReport, ReportFile, ReportNote, VoteBudget};
use hearth_model::text::plain;
use hearth_obol::charter::{ClusterSize, MonthlyReport, OperatorMonth, monthly_report};
use hearth_obol::cluster::{UsableLock, matching_words};
use hearth_obol::month::{DAY_HOURS, Month, date_of};
use hearth_obol::wire::notes::{ExportedNote, Note, Notes};
use hearth_obol::wire::seen_note::{SEEN_NOTE, seen_day};
use hearth_text::text;
use hearth_types::{
    Network, OperatorIndex, ShareIndex, UnixMillis, decode_prefixed_hex, operators_needed,
};
use thiserror::Error;

use crate::verify::{ClusterFileError, VerifyOptions};

/// Length limit of a file. A month of 32 operators has about 5 MiB.
const MAX_BYTES: u64 = 32 << 20;
/// The most bytes of a note's kind that are shown in an error.
const KIND_BYTES: usize = 16;

/// Reason to reject a report.
#[derive(Debug, Error)]
pub enum ReportError {
    /// The file is not readable.
    #[error("{}", text!("file.unreadable", path = path.display(), source))]
    Unreadable { path: PathBuf, source: std::io::Error },
    /// The content is not a report.
    #[error("{}", text!("reportError.malformed", path = path.display(), source))]
    Malformed { path: PathBuf, source: serde_json::Error },
    /// The lock of the cluster cannot be used.
    #[error(transparent)]
    Lock(#[from] ClusterFileError),
    /// The report belongs to another cluster.
    #[error("{}", text!("reportError.otherCluster"))]
    OtherCluster,
    /// This note is malformed, or doesn't have its operator's valid signature.
    #[error("{}", text!("reportError.note", note))]
    Note {
        /// Name of the note.
        note: String,
    },
    /// The report's figures don't match those computed from its notes.
    #[error("{}", text!("reportError.numbers"))]
    Numbers,
}

/// Computes the report for a month, and bundles it with the notes that it's based on.
pub fn make_report(cluster: &ClusterSize, month: Month, notes: &[ExportedNote]) -> ReportFile {
    let used = notes.iter().filter(|exported| is_used(&exported.note, month));
    let report = monthly_report(
        cluster,
        month,
        notes.iter().map(|exported| (exported.author, &exported.note)),
    );
    ReportFile {
        cluster: cluster.id,
        report: report_view(&report, cluster),
        notes: used.map(note_view).collect(),
    }
}

/// Collects the details of the cluster and its chain that are needed to interpret notes. If the
/// network is unknown, planned downtime can't be mapped to hours.
fn cluster_size(lock: &UsableLock, network: Option<&Network>) -> ClusterSize {
    let operators = u8::try_from(lock.operators().len()).unwrap_or(u8::MAX);
    let threshold = u8::try_from(lock.threshold().count()).unwrap_or(u8::MAX);
    let (slot_ms, slots) = network.map(Network::pace).unwrap_or_default();
    ClusterSize {
        id: lock.lock_hash(),
        operators,
        needed: operators_needed(operators, threshold),
        genesis: UnixMillis::new(
            network.map_or(0, |network| network.genesis_time_s.saturating_mul(1_000)),
        ),
        epoch_ms: slot_ms.saturating_mul(slots),
    }
}

/// Verifies every signature and every figure in a report, against the cluster lock at `lock`.
///
/// Errors: [`ReportError`]. If a note was tampered with, the error names it.
pub fn verify_report(
    path: &Path,
    lock: &Path,
    options: &VerifyOptions,
) -> Result<ReportFile, ReportError> {
    let (lock, _warnings) = options.usable_lock(lock)?;
    let networks = options.networks();
    let cluster = cluster_size(&lock, networks.by_fork_version(lock.fork_version()));
    let keys = lock.operators().iter().map(|operator| operator.key).collect();

    let unreadable =
        |error: ReadError| ReportError::Unreadable { path: path.to_owned(), source: error.into() };
    let json = read_json(path, MAX_BYTES).map_err(unreadable)?;
    let malformed = |source| ReportError::Malformed { path: path.to_owned(), source };
    let file: ReportFile = serde_json::from_slice(&json).map_err(malformed)?;

    check_report(&cluster, keys, &file)?;
    Ok(file)
}

/// For `hearth-fuzz`: verifies the bytes as a report of whichever cluster they name, with these
/// node keys.
pub fn read_any(json: &[u8], keys: Vec<NodePublicKey>) -> Result<ReportFile, ReportError> {
    let malformed = |source| ReportError::Malformed { path: PathBuf::new(), source };
    let file: ReportFile = serde_json::from_slice(json).map_err(malformed)?;
    let operators = u8::try_from(keys.len()).unwrap_or(u8::MAX);
    let needed = operators_needed(operators, operators);
    let id = file.cluster;
    let genesis = UnixMillis::new(0);
    let epoch_ms = 384_000;
    check_report(&ClusterSize { id, operators, needed, genesis, epoch_ms }, keys, &file)?;
    Ok(file)
}

/// Checks each note's signature, then recomputes the report and compares it with the file's.
fn check_report(
    cluster: &ClusterSize,
    keys: Vec<NodePublicKey>,
    file: &ReportFile,
) -> Result<(), ReportError> {
    if file.cluster != cluster.id {
        return Err(ReportError::OtherCluster);
    }

    let signers = Notes::new(cluster.id, keys);
    let mut notes = Vec::new();
    for note in &file.notes {
        let exported = exported(note).filter(|exported| signers.verifies(exported));
        notes.push(exported.ok_or_else(|| ReportError::Note { note: note_name(note) })?);
    }

    let month = file.report.month.parse().map_err(|_| ReportError::Numbers)?;
    if make_report(cluster, month, &notes).report == file.report {
        Ok(())
    } else {
        Err(ReportError::Numbers)
    }
}

/// Names the notes that other reports of the same month have, and that `file` either lacks or has
/// only in an older version.
pub fn missing_notes(file: &ReportFile, all: &[ReportFile]) -> Vec<String> {
    let key = |note: &ReportNote| (note.operator, note.kind.clone(), note.subject.clone());
    let known: BTreeMap<_, UnixMillis> =
        file.notes.iter().map(|note| (key(note), note.at_ms)).collect();

    let same_month = all.iter().filter(|other| other.report.month == file.report.month);
    let newer = same_month.flat_map(|other| &other.notes);
    let newer = newer.filter(|note| known.get(&key(note)).is_none_or(|at| *at < note.at_ms));
    newer.map(note_name).collect::<BTreeSet<_>>().into_iter().collect()
}

/// Whether a note belongs in this month's report. Daily observations must be from that month. Other
/// kinds, such as charters and planned downtime, may be older.
fn is_used(note: &Note, month: Month) -> bool {
    let hours = month.hours();
    note.kind != SEEN_NOTE
        || seen_day(&note.subject).is_some_and(|day| hours.contains(&(day * DAY_HOURS)))
}

/// Name of a note, such as "operator 2, 12 November 2026".
fn note_name(note: &ReportNote) -> String {
    let day = match decode_prefixed_hex(&note.subject) {
        Some(subject) if note.kind == SEEN_NOTE => seen_day(&subject),
        _ => None,
    };
    let about = day.map_or_else(|| plain(&note.kind, KIND_BYTES), date_of);
    text!("reportError.noteName", operator = note.operator, about)
}

fn note_view(exported: &ExportedNote) -> ReportNote {
    let ExportedNote { author, note, signature } = exported;
    let hex = |bytes: &[u8]| format!("0x{}", hex::encode(bytes));
    ReportNote {
        operator: author.share().get(),
        kind: note.kind.clone(),
        subject: hex(&note.subject),
        at_ms: note.at,
        until_ms: note.until,
        body: hex(&note.body),
        signature: hex(signature),
    }
}

/// Converts a note from a report file back to the form that its operator signed. Returns `None` if
/// a field is malformed.
fn exported(note: &ReportNote) -> Option<ExportedNote> {
    Some(ExportedNote {
        author: ShareIndex::new(note.operator)?.operator(),
        note: Note {
            kind: note.kind.clone(),
            subject: decode_prefixed_hex(&note.subject)?,
            at: note.at_ms,
            until: note.until_ms,
            body: decode_prefixed_hex(&note.body)?,
        },
        signature: decode_prefixed_hex(&note.signature)?,
    })
}

fn report_view(report: &MonthlyReport, cluster: &ClusterSize) -> MonthReport {
    let number = |operator: &OperatorIndex| operator.share().get();
    let of_operator = |of: &OperatorMonth| OperatorReport {
        operator: number(&of.operator),
        charter: of.charter,
        target: of.target,
        duties: of.duties,
        signed: of.signed,
        few_observers: of.few_observers.iter().map(number).collect(),
        outages: of.outages.count,
        answered: of.outages.answered,
        longest_outage_hours: of.outages.longest_hours,
        absence_hours: of.absence_hours,
        drills: of.drills,
        drills_in_year: of.drills_in_year,
        left_ms: of.left.map(UnixMillis::get),
    };
    MonthReport {
        month: report.month.to_string(),
        words: matching_words(&report.hash(cluster)).map(str::to_owned).to_vec(),
        observers: report.observers.iter().map(number).collect(),
        votes: report.votes.votes,
        on_time: report.votes.on_time,
        network_missed: report.votes.network_missed,
        charter: report.charter,
        budget: report
            .budget
            .map(|budget| VoteBudget { allowed: budget.allowed, used: budget.used }),
        operators: report.operators.iter().map(of_operator).collect(),
    }
}

#[cfg(test)]
mod tests {
    use hearth_crypto::k1::NodeKey;
    use hearth_obol::wire::seen_note::{SeenHour, SeenNote};
    use hearth_types::LockHash;

    use super::*;

    /// 12 November 2026.
    const DAY: u64 = 20_769;

    fn cluster() -> ClusterSize {
        ClusterSize {
            id: LockHash::new([7; 32]),
            operators: 4,
            needed: 3,
            genesis: UnixMillis::new(0),
            epoch_ms: 384_000,
        }
    }

    fn key(position: u8) -> NodeKey {
        NodeKey::from_bytes(&[position + 1; 32]).unwrap()
    }

    fn keys() -> Vec<NodePublicKey> {
        (0..4).map(|position| key(position).public()).collect()
    }

    /// Report with a day of each operator.
    fn november() -> ReportFile {
        let mut notes = Notes::new(cluster().id, keys());
        for (position, operator) in (0..).zip(OperatorIndex::all(4)) {
            let hour = SeenHour {
                duties: 9,
                votes: 9,
                on_time: 9,
                network_on_time: 986_000,
                signed: vec![9, 9, 8, 9],
            };
            let seen = SeenNote { day: DAY, hours: vec![hour; 24] };
            let at = UnixMillis::new((DAY + 1) * 86_400_000);
            notes.add_own(operator, &key(position), seen.note(at)).unwrap();
        }
        make_report(&cluster(), "2026-11".parse().unwrap(), &notes.export(&[SEEN_NOTE]))
    }

    fn check(file: &ReportFile) -> Result<(), String> {
        check_report(&cluster(), keys(), file).map_err(|error| error.to_string())
    }

    #[test]
    fn anyone_with_the_keys_can_verify_a_report() {
        let file = november();
        assert_eq!((file.report.votes, file.report.operators[2].signed), (216, 192));
        let text = serde_json::to_string_pretty(&file).unwrap();
        let read: ReportFile = serde_json::from_str(&text).unwrap();
        assert_eq!((check(&read), &read), (Ok(()), &file));
    }

    #[test]
    fn changed_report_names_the_note() {
        let changed = |change: fn(&mut ReportFile)| {
            let mut file = november();
            change(&mut file);
            check(&file).unwrap_err()
        };
        // Replaces a digit of a byte string.
        fn turn(text: &mut String, at: usize) {
            let digit = if text.as_bytes()[at] == b'0' { "1" } else { "0" };
            text.replace_range(at..=at, digit);
        }
        for error in [
            changed(|file| turn(&mut file.notes[1].body, 20)),
            changed(|file| turn(&mut file.notes[1].signature, 20)),
            changed(|file| file.notes[1].at_ms = file.notes[1].at_ms.saturating_add(1)),
            changed(|file| file.notes[1].body.push('x')),
        ] {
            assert!(error.starts_with("operator 2, 12 November 2026"), "{error}");
        }
        let error = changed(|file| file.notes[1].operator = 4);
        assert!(error.starts_with("operator 4, 12 November 2026"), "{error}");
        let error = changed(|file| file.notes[1].kind = "\u{1b}[2J".to_owned());
        assert!(error.starts_with("operator 2, [2J"), "{error:?}");
        for error in [
            changed(|file| file.report.on_time -= 1),
            changed(|file| file.report.words.swap(0, 1)),
            changed(|file| drop(file.notes.pop())),
        ] {
            assert!(error.contains("the report's figures"), "{error}");
        }
        assert!(
            changed(|file| file.cluster = LockHash::new([8; 32])).contains("different clusters")
        );
    }

    #[test]
    fn report_that_differs_lacks_a_note() {
        let complete = november();
        let mut other = november();
        other.notes.remove(3);
        let all = [complete, other];
        assert_eq!(missing_notes(&all[0], &all), Vec::<String>::new());
        assert_eq!(missing_notes(&all[1], &all), ["operator 4, 12 November 2026"]);
    }
}
