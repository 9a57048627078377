//! The signed note ([`Note`]) with one day of a node's observations: whose partial signatures
//! arrived, and which attestations were included on chain. It contains only hourly counts. The
//! cluster's monthly report is computed from these notes.

use hearth_types::{HOUR_MS, UnixMillis};
use prost::Message as _;

use super::notes::Note;
use crate::month::{DAY_HOURS, Month};

/// The [`Note::kind`] of these notes.
pub const SEEN_NOTE: &str = "seen";

/// 100% in the unit of [`SeenHour::network_on_time`].
pub const MILLION: u32 = 1_000_000;

/// Time for which a note is kept.
const RETENTION_MS: u64 = 62 * DAY_HOURS * HOUR_MS;
/// Largest count. Each count then needs at most four bytes.
const MAX_COUNT: u32 = (1 << 28) - 1;

/// Observations of one hour.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct SeenHour {
    /// Attestation duties of the cluster. 0: this node saw none, for example because it was off.
    pub duties: u32,
    /// Attestations of the cluster's validators whose result is known. 0: the chain was not read.
    pub votes: u32,
    /// How many of `votes` were included in the first possible block.
    pub on_time: u32,
    /// Share of the network's attestations for the same slots that were on time, in millionths.
    pub network_on_time: u32,
    /// For each operator in order, the number of duties for which its partial signature arrived.
    pub signed: Vec<u32>,
}

/// Observations of one day.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SeenNote {
    /// Days since 1970, in UTC.
    pub day: u64,
    /// The day's 24 hours.
    pub hours: Vec<SeenHour>,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Body {
    /// For each hour: duties, votes, votes on time, share of the network, and duties signed by each
    /// operator.
    #[prost(uint32, repeated, tag = "1")]
    counts: Vec<u32>,
}

impl SeenNote {
    /// Encodes the observations as a note. A later note about the same day replaces it.
    pub fn note(&self, now: UnixMillis) -> Note {
        let counts = self.hours.iter().flat_map(|hour| {
            let SeenHour { duties, votes, on_time, network_on_time, signed } = hour;
            [duties, votes, on_time, network_on_time].into_iter().chain(signed)
        });
        let body = Body { counts: counts.map(|count| (*count).min(MAX_COUNT)).collect() };
        Note {
            kind: SEEN_NOTE.into(),
            subject: self.day.to_be_bytes().to_vec(),
            at: now,
            until: now.saturating_add(RETENTION_MS),
            body: body.encode_to_vec(),
        }
    }

    /// Decodes a note of a cluster with this number of operators. `None`: it is malformed, or has
    /// another kind.
    pub fn read(note: &Note, operators: u8) -> Option<Self> {
        if note.kind != SEEN_NOTE {
            return None;
        }

        let day = seen_day(&note.subject)?;
        let Body { counts } = Body::decode(&note.body[..]).ok()?;
        let hour = |counts: &[u32]| match *counts {
            [duties, votes, on_time, network_on_time, ref signed @ ..] => {
                Some(SeenHour { duties, votes, on_time, network_on_time, signed: signed.to_vec() })
            }
            _ => None,
        };

        // Each hour has four counts for the cluster, followed by one for each operator.
        let mut chunks = counts.chunks_exact(4 + usize::from(operators));
        let hours: Vec<SeenHour> = chunks.by_ref().filter_map(hour).collect();
        let is_whole_day =
            chunks.remainder().is_empty() && u64::try_from(hours.len()) == Ok(DAY_HOURS);
        is_whole_day.then_some(Self { day, hours })
    }

    /// The day's hours, counted since 1970.
    pub fn numbered_hours(&self) -> impl Iterator<Item = (u64, &SeenHour)> {
        (self.day.saturating_mul(DAY_HOURS)..).zip(&self.hours)
    }
}

/// Whether a note holds observations from a month whose report is final. Such notes are ignored
/// when their author sends them, because an operator could otherwise change the report afterwards.
pub(super) fn is_for_closed_month(kind: &str, subject: &[u8], now: UnixMillis) -> bool {
    if kind != SEEN_NOTE {
        return false;
    }
    let start =
        seen_day(subject).map(|day| UnixMillis::new(day.saturating_mul(DAY_HOURS * HOUR_MS)));
    start.is_some_and(|start| now >= Month::containing(start).closes())
}

/// Day of a note by its subject, in days since 1970. `None`: it has none, or one in the far future.
pub fn seen_day(subject: &[u8]) -> Option<u64> {
    subject.try_into().ok().map(u64::from_be_bytes).filter(|day| u32::try_from(*day).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 1 November 2026.
    const DAY: u64 = 20_758;
    const NOW: UnixMillis = UnixMillis::new(DAY * DAY_HOURS * HOUR_MS + 5);

    fn seen(operators: usize, count: u32) -> SeenNote {
        let hour = SeenHour {
            duties: count,
            votes: count,
            on_time: count,
            network_on_time: count,
            signed: vec![count; operators],
        };
        SeenNote { day: DAY, hours: vec![hour; 24] }
    }

    #[test]
    fn observations_survive_a_round_trip_and_stay_short() {
        for (operators, count) in [(4_u8, 0), (4, 9), (32, MAX_COUNT)] {
            let seen = seen(operators.into(), count);
            let note = seen.note(NOW);
            let most = 96 * (usize::from(operators) + 4) + 4;
            assert!(note.body.len() <= most, "{} bytes for {operators} operators", note.body.len());
            assert_eq!(SeenNote::read(&note, operators), Some(seen));
            assert_eq!(SeenNote::read(&note, operators + 1), None, "another cluster");
        }
        assert_eq!(SeenNote::read(&seen(32, u32::MAX).note(NOW), 32), Some(seen(32, MAX_COUNT)));
        let note = seen(4, 9).note(NOW);
        assert_eq!(SeenNote::read(&Note { subject: vec![1], ..note.clone() }, 4), None);
        assert_eq!(SeenNote::read(&Note { body: vec![0xff], ..note }, 4), None);
    }

    #[test]
    fn hours_are_numbered_since_1970() {
        let seen = seen(4, 9);
        let numbers: Vec<u64> = seen.numbered_hours().map(|(hour, _)| hour).collect();
        assert_eq!((numbers.first(), numbers.last()), (Some(&(DAY * 24)), Some(&(DAY * 24 + 23))));
    }

    #[test]
    fn month_is_closed_from_the_fourth_of_the_next_one() {
        let subject = DAY.to_be_bytes();
        // November has 30 days.
        let fourth = UnixMillis::new((DAY + 33) * DAY_HOURS * HOUR_MS);
        for (kind, now, closed) in [
            (SEEN_NOTE, fourth.saturating_sub(1), false),
            (SEEN_NOTE, fourth, true),
            ("absence", fourth, false),
        ] {
            assert_eq!(is_for_closed_month(kind, &subject, now), closed, "{kind} {now}");
        }
        assert!(!is_for_closed_month(SEEN_NOTE, b"", fourth));
    }
}
