//! The signed note ([`Note`]) in which an operator tells the others that it's making a deposit, so
//! that two operators don't make the same one.

use hearth_types::{DAY_MS, Gwei, UnixMillis};
use prost::Message as _;

use super::notes::Note;

/// The [`Note::kind`] of these notes.
pub const DEPOSIT_NOTE: &str = "deposit";

/// How long these notes are kept. This is longer than any deposit queue so far.
const RETENTION_MS: u64 = 62 * DAY_MS;

/// Progress of an operator with a deposit.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum DepositProgress {
    /// The operator is making the deposit.
    Making,
    /// The operator has made the deposit.
    Made,
    /// The operator does not make the deposit, or corrects an earlier note.
    NotMade,
}

/// Note of an operator about the next deposit.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct DepositNote {
    /// Progress of the operator.
    pub progress: DepositProgress,
    /// The lowest stake of any validator before the deposit. This tells the deposit apart from
    /// later ones.
    pub stake_before: Gwei,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Body {
    /// 0: not made. 1: in progress. 2: made.
    #[prost(uint32, tag = "1")]
    progress: u32,
    #[prost(uint64, tag = "2")]
    stake_before_gwei: u64,
}

impl DepositNote {
    /// Encodes this as a note that is dated `now`.
    pub fn note(self, now: UnixMillis) -> Note {
        let progress = match self.progress {
            DepositProgress::NotMade => 0,
            DepositProgress::Making => 1,
            DepositProgress::Made => 2,
        };
        let body = Body { progress, stake_before_gwei: self.stake_before.get() }.encode_to_vec();
        Note {
            kind: DEPOSIT_NOTE.into(),
            subject: Vec::new(),
            at: now,
            until: now.saturating_add(RETENTION_MS),
            body,
        }
    }

    /// Decodes a note; `None` if it has a value from a later version.
    pub fn read(note: &Note) -> Option<Self> {
        let Body { progress, stake_before_gwei } = Body::decode(&note.body[..]).ok()?;
        let progress = match progress {
            0 => DepositProgress::NotMade,
            1 => DepositProgress::Making,
            2 => DepositProgress::Made,
            _ => return None,
        };
        Some(Self { progress, stake_before: Gwei::new(stake_before_gwei) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deposit_notes_survive_a_round_trip() {
        for progress in [DepositProgress::Making, DepositProgress::Made, DepositProgress::NotMade] {
            let said = DepositNote { progress, stake_before: Gwei::new(1_000_000_000) };
            assert_eq!(DepositNote::read(&said.note(UnixMillis::new(5))), Some(said));
        }
        let later =
            Note { body: Body { progress: 3, stake_before_gwei: 0 }.encode_to_vec(), ..note() };
        assert_eq!(DepositNote::read(&later), None);
        assert_eq!(DepositNote::read(&Note { body: vec![0xff], ..note() }), None);
    }

    fn note() -> Note {
        DepositNote { progress: DepositProgress::Made, stake_before: Gwei::new(0) }
            .note(UnixMillis::new(5))
    }
}
