//! The signed note ([`Note`]) with the result of a drill. A drill tests how a running cluster copes
//! with a failure: one operator stops signing, or disconnects its first beacon node. Each operator
//! reports what its own node saw.

use hearth_obol_duties::DrillEnd;
use hearth_types::{DAY_MS, OperatorIndex, ShareIndex, UnixMillis};
use prost::Message as _;

use super::absence_note::AbsenceId;
use super::notes::Note;

/// Kind of these notes. Their subject is the [`AbsenceId`] of the drill.
pub const DRILL_NOTE: &str = "result";

/// How long these notes are kept: two years, because results are compared with the previous year's.
const RETENTION_MS: u64 = 731 * DAY_MS;

/// Statistics about the attestation duties in some period.
#[derive(Clone, Copy, Eq, PartialEq, prost::Message)]
pub struct DutyFigures {
    /// Number of duties.
    #[prost(uint32, tag = "1")]
    pub duties: u32,
    /// Duties that were completed.
    #[prost(uint32, tag = "2")]
    pub done: u32,
    /// Duties whose attestation was included in the first possible block.
    #[prost(uint32, tag = "3")]
    pub on_time: u32,
    /// Duties that needed more than one consensus round.
    #[prost(uint32, tag = "4")]
    pub more_rounds: u32,
    /// Median time until enough partial signatures had arrived, if it's known.
    #[prost(uint32, optional, tag = "5")]
    pub complete_ms: Option<u32>,
    /// How many of `duties` were trial signatures, which stand in for duties from Izar on.
    #[prost(uint32, tag = "6")]
    pub trials: u32,
}

/// Result of a drill on the node of one operator.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct DrillNote {
    /// The operator that was tested. `None` means the author of the note.
    pub tested: Option<OperatorIndex>,
    /// Whether the tested operator only disconnected its first beacon node. Otherwise it stopped
    /// signing.
    pub unplugged: bool,
    /// Why the drill ended. Only the tested operator knows this.
    pub end: Option<DrillEnd>,
    /// Beginning of the drill.
    pub began: UnixMillis,
    pub ended: UnixMillis,
    /// The duties during the drill.
    pub during: DutyFigures,
    /// The duties in the 24 hours before the drill, for comparison.
    pub before: DutyFigures,
}

#[derive(Clone, Copy, Eq, PartialEq, prost::Message)]
struct Body {
    #[prost(bool, tag = "1")]
    unplugged: bool,
    /// 0: not known. 1: complete. 2: time over. 3: block ahead. 4: duties missed. 5: operator
    /// offline. 6: requested.
    #[prost(uint32, tag = "2")]
    end: u32,
    /// If `end` is 5, the share index of the operator that was offline. Otherwise 0.
    #[prost(uint32, tag = "3")]
    share: u32,
    #[prost(uint64, tag = "4")]
    began_ms: u64,
    #[prost(uint64, tag = "5")]
    ended_ms: u64,
    #[prost(message, optional, tag = "6")]
    during: Option<DutyFigures>,
    #[prost(message, optional, tag = "7")]
    before: Option<DutyFigures>,
    /// Share index of the operator that was tested, or 0 for the author.
    #[prost(uint32, tag = "8")]
    tested: u32,
}

impl DrillNote {
    /// Encodes the result of `drill` as a note that is dated `now`.
    pub fn note(&self, drill: AbsenceId, now: UnixMillis) -> Note {
        let (end, operator) = match self.end {
            None => (0, None),
            Some(DrillEnd::Complete) => (1, None),
            Some(DrillEnd::TimeOver) => (2, None),
            Some(DrillEnd::BlockAhead) => (3, None),
            Some(DrillEnd::DutiesMissed) => (4, None),
            Some(DrillEnd::OperatorOffline(operator)) => (5, Some(operator)),
            Some(DrillEnd::Requested) => (6, None),
        };
        let share = |operator: Option<OperatorIndex>| {
            operator.map_or(0, |index| u32::from(index.share().get()))
        };
        let body = Body {
            unplugged: self.unplugged,
            end,
            share: share(operator),
            began_ms: self.began.get(),
            ended_ms: self.ended.get(),
            during: Some(self.during),
            before: Some(self.before),
            tested: share(self.tested),
        };
        Note {
            kind: DRILL_NOTE.into(),
            subject: drill.as_bytes().to_vec(),
            at: now,
            until: now.saturating_add(RETENTION_MS),
            body: body.encode_to_vec(),
        }
    }

    /// Decodes a note into the drill's ID and its result. Returns `None` if it's malformed. If the
    /// reason for the end comes from a later version, `end` is `None`.
    pub fn read(note: &Note) -> Option<(AbsenceId, Self)> {
        let body = Body::decode(&note.body[..]).ok()?;
        let operator = |share: u32| {
            u8::try_from(share).ok().and_then(ShareIndex::new).map(ShareIndex::operator)
        };
        let end = match body.end {
            1 => Some(DrillEnd::Complete),
            2 => Some(DrillEnd::TimeOver),
            3 => Some(DrillEnd::BlockAhead),
            4 => Some(DrillEnd::DutiesMissed),
            5 => operator(body.share).map(DrillEnd::OperatorOffline),
            6 => Some(DrillEnd::Requested),
            _ => None,
        };
        let result = Self {
            tested: operator(body.tested),
            unplugged: body.unplugged,
            end,
            began: UnixMillis::new(body.began_ms),
            ended: UnixMillis::new(body.ended_ms),
            during: body.during.unwrap_or_default(),
            before: body.before.unwrap_or_default(),
        };
        Some((AbsenceId::read(&note.subject)?, result))
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::operator;
    use hearth_types::Epoch;

    use super::*;
    use crate::wire::absence_note::{AbsenceNote, AbsenceReason, AbsenceStage};

    const NOW: UnixMillis = UnixMillis::new(1_800_000_000_000);

    #[test]
    fn results_of_drills_survive_a_round_trip() {
        let number = 1;
        let first = Epoch::new(7);
        let last = Epoch::new(9);
        let absence = AbsenceNote {
            number,
            reason: AbsenceReason::Drill,
            first,
            last,
            asked: NOW,
            stage: AbsenceStage::Open,
        };
        let id = absence.id(operator(0));
        let figures = DutyFigures {
            duties: 8,
            done: 8,
            on_time: 7,
            more_rounds: 1,
            complete_ms: Some(740),
            trials: 0,
        };
        for end in [
            None,
            Some(DrillEnd::Complete),
            Some(DrillEnd::TimeOver),
            Some(DrillEnd::BlockAhead),
            Some(DrillEnd::DutiesMissed),
            Some(DrillEnd::OperatorOffline(operator(3))),
            Some(DrillEnd::Requested),
        ] {
            let result = DrillNote {
                tested: end.is_none().then(|| operator(0)),
                unplugged: end.is_none(),
                end,
                began: NOW,
                ended: NOW.saturating_add(1),
                during: figures,
                before: DutyFigures::default(),
            };
            let note = result.note(id, NOW);
            assert_eq!(DrillNote::read(&note), Some((id, result)));
            assert_eq!(DrillNote::read(&Note { subject: vec![1], ..note }), None, "no drill");
        }
    }
}
