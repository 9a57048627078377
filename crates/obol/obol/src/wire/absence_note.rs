//! Signed notes ([`Note`]) that request an operator's planned downtime (an absence), or permit it.
//!
//! An absence covers whole epochs. A permission names the request that it was given for, so it
//! can't be reused for a later request from the same operator. The same notes also propose and stop
//! drills, which are tests of how the cluster copes with a failure. [`crate::absence`] has the
//! rules.

use hearth_crypto::k1::keccak256;
use hearth_types::{DAY_MS, Epoch, OperatorIndex, UnixMillis};
use prost::Message as _;

use super::notes::Note;

/// Kind of notes about an absence. Their subject is its number.
pub const ABSENCE_NOTE: &str = "absence";
/// Kind of notes that permit an absence. Their subject is its [`AbsenceId`].
pub const PERMISSION_NOTE: &str = "yes";

/// How long these notes are kept. A monthly report needs them during the month after, too.
const RETENTION_MS: u64 = 62 * DAY_MS;
const HASHED_PREFIX: &[u8] = b"hearth: absence\n1\n";

/// Identifies a request for an absence.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct AbsenceId([u8; 32]);

impl AbsenceId {
    /// The ID as the [`Note::subject`] of a note that refers to the absence.
    pub const fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Decodes the subject of a note.
    pub(super) fn read(subject: &[u8]) -> Option<Self> {
        subject.try_into().ok().map(Self)
    }
}

/// Reason for an absence.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum AbsenceReason {
    /// The node restarts.
    Restart,
    /// The node restarts into another version.
    Update,
    /// The operator has announced downtime, for example for maintenance.
    Announced,
    /// The node stops signing for a drill, which the other operators have agreed to beforehand.
    Drill,
    /// Not an absence. Asks the people who run the other nodes to agree to a drill.
    DrillProposal,
    /// Like `DrillProposal`, but for a drill in which the node disconnects its first beacon node.
    UnplugProposal,
    /// Not an absence. Ends the drills of all operators.
    DrillStop,
}

impl AbsenceReason {
    const ALL: [Self; 7] = [
        Self::Restart,
        Self::Update,
        Self::Announced,
        Self::Drill,
        Self::DrillProposal,
        Self::UnplugProposal,
        Self::DrillStop,
    ];

    /// Whether the note proposes a drill.
    pub const fn is_proposal(self) -> bool {
        matches!(self, Self::DrillProposal | Self::UnplugProposal)
    }

    /// Whether the note is about actual downtime, rather than proposing or stopping a drill.
    pub const fn is_absence(self) -> bool {
        !self.is_proposal() && !matches!(self, Self::DrillStop)
    }

    /// The number that represents this reason on the wire.
    const fn number(self) -> u32 {
        match self {
            Self::Restart => 1,
            Self::Update => 2,
            Self::Announced => 3,
            Self::Drill => 4,
            Self::DrillProposal => 5,
            Self::UnplugProposal => 6,
            Self::DrillStop => 7,
        }
    }
}

/// Progress of an absence.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum AbsenceStage {
    /// The absence is requested, and counts if enough operators permit it.
    Open,
    /// The operator does not use it, even if the others permit it later.
    Withdrawn,
    /// The absence ends early, with this epoch.
    Over(Epoch),
}

/// An operator's request for an absence, and how far it has got.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct AbsenceNote {
    /// Sequence number among this operator's absences. A later request with the same number
    /// replaces this one.
    pub number: u32,
    pub reason: AbsenceReason,
    /// First epoch.
    pub first: Epoch,
    /// Last epoch.
    pub last: Epoch,
    /// Time of the request.
    pub asked: UnixMillis,
    pub stage: AbsenceStage,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Body {
    /// 1: restart. 2: update. 3: announced. 4: drill. 5 and 6: proposal for a drill. 7: end of all
    /// drills.
    #[prost(uint32, tag = "1")]
    reason: u32,
    #[prost(uint64, tag = "2")]
    first: u64,
    #[prost(uint64, tag = "3")]
    last: u64,
    #[prost(uint64, tag = "4")]
    asked_ms: u64,
    #[prost(bool, tag = "5")]
    withdrawn: bool,
    /// Epoch with which it ended early.
    #[prost(uint64, optional, tag = "6")]
    over: Option<u64>,
}

impl AbsenceNote {
    /// The ID of this request, whose author is `by`. It stays the same when `stage` changes.
    pub fn id(&self, by: OperatorIndex) -> AbsenceId {
        let numbers: [u64; 6] = [
            by.share().get().into(),
            self.number.into(),
            self.reason.number().into(),
            self.first.get(),
            self.last.get(),
            self.asked.get(),
        ];
        let numbers = numbers.map(u64::to_be_bytes).concat();
        AbsenceId(keccak256(&[HASHED_PREFIX, &numbers].concat()))
    }

    /// Encodes the absence as a note that is dated `now`.
    pub fn note(&self, now: UnixMillis) -> Note {
        let body = Body {
            reason: self.reason.number(),
            first: self.first.get(),
            last: self.last.get(),
            asked_ms: self.asked.get(),
            withdrawn: self.stage == AbsenceStage::Withdrawn,
            over: match self.stage {
                AbsenceStage::Over(epoch) => Some(epoch.get()),
                AbsenceStage::Open | AbsenceStage::Withdrawn => None,
            },
        };
        Note {
            kind: ABSENCE_NOTE.into(),
            subject: self.number.to_be_bytes().to_vec(),
            at: now,
            until: now.saturating_add(RETENTION_MS),
            body: body.encode_to_vec(),
        }
    }

    /// Decodes a note; `None` if it is malformed or has a value from a later version.
    pub fn read(note: &Note) -> Option<Self> {
        let Body { reason, first, last, asked_ms, withdrawn, over } =
            Body::decode(&note.body[..]).ok()?;
        let reason = AbsenceReason::ALL.into_iter().find(|known| known.number() == reason)?;
        let stage = match over {
            _ if withdrawn => AbsenceStage::Withdrawn,
            Some(epoch) => AbsenceStage::Over(Epoch::new(epoch)),
            None => AbsenceStage::Open,
        };

        let number = u32::from_be_bytes(note.subject.as_slice().try_into().ok()?);
        let first = Epoch::new(first);
        let last = Epoch::new(last);
        let asked = UnixMillis::new(asked_ms);
        (first <= last).then_some(Self { number, reason, first, last, asked, stage })
    }
}

/// Creates a note that permits an absence.
pub fn permission_note(id: AbsenceId, now: UnixMillis) -> Note {
    Note {
        kind: PERMISSION_NOTE.into(),
        subject: id.as_bytes().to_vec(),
        at: now,
        until: now.saturating_add(RETENTION_MS),
        body: Vec::new(),
    }
}

/// Decodes the absence that a note permits; `None` if it is malformed.
pub fn read_permission(note: &Note) -> Option<AbsenceId> {
    AbsenceId::read(&note.subject)
}

#[cfg(test)]
mod tests {
    use hearth_testkit::operator;

    use super::*;

    const NOW: UnixMillis = UnixMillis::new(1_800_000_000_000);

    fn absence() -> AbsenceNote {
        AbsenceNote {
            number: 7,
            reason: AbsenceReason::Restart,
            first: Epoch::new(400_000),
            last: Epoch::new(400_001),
            asked: NOW,
            stage: AbsenceStage::Open,
        }
    }

    #[test]
    fn absences_and_permissions_survive_a_round_trip() {
        for reason in AbsenceReason::ALL {
            for stage in [
                AbsenceStage::Open,
                AbsenceStage::Withdrawn,
                AbsenceStage::Over(Epoch::new(0)),
                AbsenceStage::Over(Epoch::new(400_000)),
            ] {
                let said = AbsenceNote { reason, stage, ..absence() };
                let note = said.note(NOW);
                assert!(note.body.len() <= 256, "{} bytes", note.body.len());
                assert_eq!(AbsenceNote::read(&note), Some(said));
            }
        }
        let id = absence().id(operator(1));
        assert_eq!(read_permission(&permission_note(id, NOW)), Some(id));
    }

    #[test]
    fn permission_counts_for_one_request_at_every_stage() {
        let id = absence().id(operator(1));
        assert_eq!(AbsenceNote { stage: AbsenceStage::Withdrawn, ..absence() }.id(operator(1)), id);
        for other in [
            AbsenceNote { number: 8, ..absence() },
            AbsenceNote { reason: AbsenceReason::Drill, ..absence() },
            AbsenceNote { first: Epoch::new(399_999), ..absence() },
            AbsenceNote { last: Epoch::new(400_002), ..absence() },
            AbsenceNote { asked: NOW.saturating_add(1), ..absence() },
        ] {
            assert_ne!(other.id(operator(1)), id, "{other:?}");
        }
        assert_ne!(absence().id(operator(2)), id, "another operator");
    }

    #[test]
    fn malformed_absences_are_ignored() {
        let note = absence().note(NOW);
        let later = Body { reason: 8, ..Body::default() }.encode_to_vec();
        let backwards = AbsenceNote { last: Epoch::new(1), ..absence() }.note(NOW);
        for (name, note) in [
            ("reason of a later version", Note { body: later, ..note.clone() }),
            ("no message", Note { body: vec![0xff], ..note.clone() }),
            ("no number", Note { subject: vec![1, 2], ..note.clone() }),
            ("ends before it begins", backwards),
        ] {
            assert_eq!(AbsenceNote::read(&note), None, "{name}");
        }
        assert_eq!(read_permission(&note), None);
    }
}
