//! Finds the planned downtime (absences) that the monthly report recognizes. Enough other operators
//! must have permitted it before its first epoch ended.

use std::collections::BTreeMap;
use std::ops::Range;

use hearth_types::{Epoch, HOUR_MS, OperatorIndex, UnixMillis};

use super::ClusterSize;
use crate::month::Month;
use crate::wire::absence_note::{
    ABSENCE_NOTE, AbsenceId, AbsenceNote, AbsenceReason, PERMISSION_NOTE, read_permission,
};
use crate::wire::notes::Note;

/// Agreed absence of an operator.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct AgreedAbsence {
    pub(super) operator: OperatorIndex,
    pub(super) from: UnixMillis,
    pub(super) until: UnixMillis,
    /// Whether it was a drill.
    pub(super) is_drill: bool,
}

impl AgreedAbsence {
    /// The hours of a month that the absence touches, counted since 1970.
    pub(super) fn hours_of(&self, month: Month) -> Range<u64> {
        let Range { start, end } = month.hours();
        start.max(self.from.get() / HOUR_MS)..end.min(self.until.get().div_ceil(HOUR_MS))
    }
}

/// Finds all agreed absences in the notes of the operators.
pub(super) fn agreed_absences<'a>(
    cluster: &ClusterSize,
    notes: impl IntoIterator<Item = (OperatorIndex, &'a Note)>,
) -> Vec<AgreedAbsence> {
    let mut absences = Vec::new();
    let mut permissions = BTreeMap::<AbsenceId, BTreeMap<OperatorIndex, UnixMillis>>::new();
    for (author, note) in notes {
        match note.kind.as_str() {
            ABSENCE_NOTE => {
                absences.extend(AbsenceNote::read(note).map(|absence| (author, absence)))
            }
            PERMISSION_NOTE => {
                if let Some(id) = read_permission(note) {
                    permissions.entry(id).or_default().insert(author, note.at);
                }
            }
            _ => {}
        }
    }

    let mut agreed = Vec::new();
    for (operator, absence) in absences {
        let Some(last_epoch) = absence.end() else { continue };
        let from = epoch_start(cluster, absence.first);
        let until = epoch_start(cluster, last_epoch.next());
        let Some(permitted) = permissions.get(&absence.id(operator)) else { continue };

        // An absence can begin in the current epoch, so a permission counts until that epoch ends.
        let deadline = from.saturating_add(cluster.epoch_ms);
        let others =
            permitted.iter().filter(|(by, at)| **by != operator && **at < deadline).count();

        // The absent operator counts as agreeing.
        if absence.reason.is_absence() && others + 1 >= usize::from(cluster.needed) {
            let is_drill = absence.reason == AbsenceReason::Drill;
            agreed.push(AgreedAbsence { operator, from, until, is_drill });
        }
    }
    agreed
}

fn epoch_start(cluster: &ClusterSize, epoch: Epoch) -> UnixMillis {
    cluster.genesis.saturating_add(epoch.get().saturating_mul(cluster.epoch_ms))
}

#[cfg(test)]
mod tests {
    use hearth_testkit::operator;
    use hearth_types::LockHash;

    use super::*;
    use crate::wire::absence_note::{AbsenceStage, permission_note};

    const EPOCH_MS: u64 = 384_000;
    const CLUSTER: ClusterSize = ClusterSize {
        id: LockHash::new([7; 32]),
        operators: 4,
        needed: 3,
        genesis: UnixMillis::new(5_000),
        epoch_ms: EPOCH_MS,
    };

    #[test]
    fn absence_counts_if_enough_operators_agreed_in_time() {
        let sam = operator(2);
        let begin = UnixMillis::new(5_000 + 10 * EPOCH_MS);
        let absence = |reason, stage| AbsenceNote {
            number: 1,
            reason,
            first: Epoch::new(10),
            last: Epoch::new(19),
            asked: UnixMillis::new(1),
            stage,
        };
        let announced = absence(AbsenceReason::Announced, AbsenceStage::Open);
        let over = absence(AbsenceReason::Drill, AbsenceStage::Over(Epoch::new(11)));
        let before = begin.saturating_add(EPOCH_MS - 1);
        let after = begin.saturating_add(EPOCH_MS);
        for (name, absence, permissions, epochs) in [
            ("two others agreed", announced, vec![(0, before), (1, before)], 10),
            ("one agreed", announced, vec![(0, before)], 0),
            ("one agreed afterwards", announced, vec![(0, before), (1, after)], 0),
            ("its own agreement", announced, vec![(0, before), (2, before)], 0),
            ("a drill that ended early", over, vec![(0, before), (1, before)], 2),
            (
                "withdrawn",
                absence(AbsenceReason::Restart, AbsenceStage::Withdrawn),
                vec![(0, before), (1, before)],
                0,
            ),
        ] {
            let mut notes = vec![(sam, absence.note(UnixMillis::new(1)))];
            let permission = |(by, at)| (operator(by), permission_note(absence.id(sam), at));
            notes.extend(permissions.into_iter().map(permission));
            let agreed =
                agreed_absences(&CLUSTER, notes.iter().map(|(author, note)| (*author, note)));
            let lengths: Vec<u64> =
                agreed.iter().map(|of| of.until.millis_since(of.from) / EPOCH_MS).collect();
            let expected: Vec<u64> = if epochs > 0 { vec![epochs] } else { Vec::new() };
            assert_eq!(lengths, expected, "{name}");
            assert!(
                agreed.iter().all(|of| of.from == begin && of.is_drill == (epochs == 2)),
                "{name}"
            );
        }
    }
}
