//! Detects a signing history that was lost or rolled back, and fences what it may have lost.
//!
//! At startup, the history is compared with a [`RollbackMarker`] that is kept outside its folder. A
//! mismatch opens a [`Gap`], which stands for signatures that the history may have lost. Nothing is
//! signed until [`SlashingDb::raise_fence`] ends the gap. That raises the *fence*, the first epoch
//! that may be signed. The gap is then *fenced*, and only forbids old source epochs.
//!
//! The `ledger` table has a single row, with these facts about the history as a whole.
//!
//! Source: ADR 16.

use hearth_types::{Epoch, ValidatorPubkey};
use rusqlite::{Connection, TransactionBehavior, params};
use serde::{Deserialize, Serialize};

use crate::interchange::HighestSigned;
use crate::records::{read_optional_u64, read_u64, to_sql_integer};
use crate::{
    EpochStart, Fence, FenceUpdate, Form, Gap, HistoryGap, ImportError, ImportOptions, Interchange,
    SlashingDb, StorageError, StoredGap,
};

/// Added to a gap's stored reason once the gap is fenced. See [`encode_gap`].
const FENCED_OFFSET: i64 = 64;
/// Multiplies the number of epochs that a merged gap reaches back. See [`encode_gap`].
const REACH_BACK_FACTOR: i64 = 256;

/// A summary of the history that is stored outside its folder. It shows whether the history is the
/// one that was last used on this computer.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct RollbackMarker {
    /// The history's id, a random value chosen when it was created.
    pub line: String,
    /// How many times a node has started with this history.
    pub starts: u64,
    /// The history has attestations up to at least this target epoch.
    pub signed: Epoch,
    /// From Izar on, the latest epoch in which a node ran with this history and without a gap. Most
    /// epochs have no attestation then, so `signed` doesn't show that.
    #[serde(default, skip_serializing_if = "is_genesis")]
    pub used_until: Epoch,
}

fn is_genesis(epoch: &Epoch) -> bool {
    *epoch == Epoch::default()
}

impl RollbackMarker {
    pub const fn new(line: String, starts: u64, signed: Epoch) -> Self {
        Self { line, starts, signed, used_until: Epoch::new(0) }
    }

    /// Caps `signed` at its value in `before`, the marker from the previous run.
    ///
    /// An SSV operator's history also grows while the operator is waiting to sign, but its marker
    /// must show when the history was last used for signing.
    #[must_use]
    pub fn until_last_use(self, before: Option<&Self>) -> Self {
        let last_use = before.map(|before| before.signed).unwrap_or_default();
        Self { signed: self.signed.min(last_use), ..self }
    }
}

/// The result of [`SlashingDb::open_history`].
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct OpenedHistory {
    /// Signatures that the history may have lost.
    pub gap: Option<StoredGap>,
    /// How many validators had been slashed when this node's operator last resumed signing.
    pub slashed: u64,
    /// Marker to store outside of the history's folder.
    pub mark: RollbackMarker,
}

/// Reads the stored gap. The `doubt` column holds the result of [`encode_gap`].
pub(crate) fn load_gap(conn: &Connection) -> rusqlite::Result<Option<StoredGap>> {
    conn.query_row("SELECT doubt, doubt_since FROM ledger", [], |row| {
        let number: Option<i64> = row.get(0)?;
        let since = read_optional_u64(row, 1)?.map(Epoch::new);
        match (number, since) {
            (Some(number), Some(since)) => Ok(Some(decode_gap(number, since))),
            _ => Ok(None),
        }
    })
}

fn save_gap(conn: &Connection, gap: Option<StoredGap>) -> rusqlite::Result<()> {
    let since = gap.map(|gap| to_sql_integer(gap.gap().since.get()));
    conn.execute(
        "UPDATE ledger SET doubt = ?1, doubt_since = ?2",
        params![gap.map(encode_gap), since],
    )
    .map(drop)
}

/// Packs a gap's reason, its state and its earliest epoch into one number.
///
/// The number starts as the reason, plus [`FENCED_OFFSET`] if the gap is fenced. If the gap reaches
/// back before `since`, those epochs times [`REACH_BACK_FACTOR`] are added, and the sum is negated.
fn encode_gap(stored: StoredGap) -> i64 {
    let gap = stored.gap();
    let code = match stored {
        StoredGap::Open(_) => gap.reason as i64,
        StoredGap::Fenced(_) => gap.reason as i64 + FENCED_OFFSET,
    };

    let epochs_back = to_sql_integer(gap.since.get().saturating_sub(gap.earliest().get()));
    if epochs_back == 0 {
        return code;
    }
    -(epochs_back.min(i64::MAX / REACH_BACK_FACTOR) * REACH_BACK_FACTOR + code)
}

/// The reverse of [`encode_gap`].
fn decode_gap(number: i64, since: Epoch) -> StoredGap {
    let (code, epochs_back) = match number.checked_neg() {
        Some(sum) if sum > REACH_BACK_FACTOR => {
            (sum % REACH_BACK_FACTOR, (sum / REACH_BACK_FACTOR).unsigned_abs())
        }
        _ => (number, 0),
    };

    let is_fenced = code > FENCED_OFFSET;
    let reason = HistoryGap::from_number(if is_fenced { code - FENCED_OFFSET } else { code });
    let gap = Gap::new(reason, since).reaching_back(since.saturating_sub(epochs_back));
    if is_fenced { StoredGap::Fenced(gap) } else { StoredGap::Open(gap) }
}

/// Creates the `ledger` row of a new history, with the random id that the rollback marker copies.
pub(crate) fn create_ledger_row(conn: &Connection) -> rusqlite::Result<()> {
    conn.execute("INSERT INTO ledger (line, starts) VALUES (lower(hex(randomblob(16))), 0)", [])
        .map(drop)
}

impl SlashingDb {
    /// Opens the history for signing, and compares it with `stored_marker`, the rollback marker
    /// from the previous run. If that reveals a gap, the gap stays open until
    /// [`Self::raise_fence`].
    ///
    /// Errors: [`StorageError`].
    pub fn open_history(
        &mut self,
        stored_marker: Option<&RollbackMarker>,
        now: Epoch,
    ) -> Result<OpenedHistory, StorageError> {
        let signed = self.newest_target();
        // `gap_reason()` leaves out a fenced gap that no longer matters.
        let known_gap = if self.gap_reason().is_some() { self.gap } else { None };

        let tx = self.conn.transaction_with_behavior(TransactionBehavior::Immediate)?;
        let sql = "SELECT line, starts, begun, slashed FROM ledger";
        let (line, starts, begun, slashed) = tx.query_row(sql, [], |row| {
            let begun = read_optional_u64(row, 2)?.map_or(now, Epoch::new);
            Ok((row.get::<_, String>(0)?, read_u64(row, 1)?, begun, read_u64(row, 3)?))
        })?;

        let is_new = self.is_new || starts == 0;
        let new_gap_reason = match stored_marker {
            None if is_new => Some(HistoryGap::New),
            None => Some(HistoryGap::Moved),
            Some(_) if is_new => Some(HistoryGap::Gone),
            Some(mark) if mark.line != line || starts < mark.starts || signed < mark.signed => {
                Some(HistoryGap::Older)
            }
            Some(_) => None,
        };
        let gap = StoredGap::at_start(known_gap, new_gap_reason, now);

        // With a new gap, the history is complete only from now on.
        let begun = if new_gap_reason.is_some() { now } else { begun };
        let starts = starts.saturating_add(1);
        tx.execute(
            "UPDATE ledger SET starts = ?1, begun = ?2",
            [to_sql_integer(starts), to_sql_integer(begun.get())],
        )?;
        save_gap(&tx, gap)?;
        tx.commit()?;

        self.is_new = false;
        self.gap = gap;

        // A later epoch comes from a clock that was ahead.
        let used_until = stored_marker.map(|mark| mark.used_until).filter(|used| *used <= now);
        let used_until = used_until.unwrap_or_default();
        let mark = RollbackMarker { line, starts, signed, used_until };
        Ok(OpenedHistory { gap, slashed, mark })
    }

    /// Returns why the history may have a gap. A fenced gap no longer counts once every validator
    /// has an attestation that forbids the same sources.
    pub fn gap_reason(&self) -> Option<HistoryGap> {
        match self.gap? {
            StoredGap::Fenced(gap) if self.all_validators_reached_source(gap.source_bound()) => {
                None
            }
            stored => Some(stored.gap().reason),
        }
    }

    /// Whether every validator's newest attestation has at least this source.
    fn all_validators_reached_source(&self, source: Epoch) -> bool {
        self.progress_cache
            .values()
            .all(|progress| progress.newest_attestation.is_some_and(|vote| vote.source >= source))
    }

    /// Merges a new gap with the known one, and stores and returns the result. Nothing is
    /// permitted until [`Self::raise_fence`].
    ///
    /// Errors: [`StorageError`].
    pub fn store_gap(
        &mut self,
        reason: HistoryGap,
        since: Epoch,
    ) -> Result<StoredGap, StorageError> {
        let gap = StoredGap::merge_open(self.gap, Gap::new(reason, since));
        save_gap(&self.conn, Some(gap))?;
        self.gap = Some(gap);
        Ok(gap)
    }

    /// Raises the fence of these validators, and ends an open gap. `start` is the start of the
    /// fence's epoch.
    ///
    /// Errors: [`ImportError`]. Then the gap remains.
    pub fn raise_fence(
        &mut self,
        validators: &[ValidatorPubkey],
        update: FenceUpdate,
        start: EpochStart,
    ) -> Result<(), ImportError> {
        self.raise_watermarks_to_fence(validators, update.fence, start)?;

        // Update the gap only after the fence is stored, so that a crash in between keeps the gap.
        let gap = update.fenced.map(StoredGap::Fenced);
        save_gap(&self.conn, gap)?;
        self.gap = gap;

        // The fenced gap's lowest source also applies to validators with a bound of their own.
        let shared_bound = gap.map(StoredGap::source_bound_if_fenced).unwrap_or_default();
        for bound in self.source_bounds.values_mut() {
            *bound = shared_bound.max(*bound);
        }
        Ok(())
    }

    /// Raises these validators' watermarks to the fence, without changing the stored gap. `start`
    /// is the start of the fence's epoch.
    ///
    /// Errors: [`ImportError`].
    pub fn raise_watermarks_to_fence(
        &mut self,
        validators: &[ValidatorPubkey],
        fence: Fence,
        start: EpochStart,
    ) -> Result<(), ImportError> {
        if fence.epoch == Epoch::default() {
            return Ok(());
        }

        // A fence is stored as watermarks, by importing a history that ends just before it. Its
        // source is 0, which keeps the gap's source bound out of the watermark.
        let attestation = Some((Epoch::default(), fence.epoch.saturating_sub(1)));
        let highest = HighestSigned { attestation, slot: Some(start.slot().saturating_sub(1)) };
        let watermarks = Interchange::new(
            self.genesis_validators_root,
            validators.iter().map(|key| highest.to_history(*key)).collect(),
        );
        self.import(&watermarks, ImportOptions { form: Form::Minimal, implausible_from: None })
            .map(drop)
    }

    /// Returns the open gap, if there is one. Nothing is permitted while it exists.
    pub const fn open_gap(&self) -> Option<Gap> {
        if let Some(StoredGap::Open(gap)) = self.gap { Some(gap) } else { None }
    }

    /// Returns the latest target of all attestations and watermarks.
    pub fn newest_target(&self) -> Epoch {
        let mut newest = Epoch::default();
        for progress in self.progress_cache.values() {
            if let Some(vote) = progress.newest_attestation {
                newest = newest.max(vote.target);
            }
            if let Some(watermark) = progress.watermark {
                newest = newest.max(watermark.target);
            }
        }
        newest
    }

    /// Returns the epoch since which the history is complete: that of its first start, or of the
    /// latest loss that was detected.
    ///
    /// Errors: [`StorageError`] if the history cannot be read.
    pub fn complete_since(&self) -> Result<Option<Epoch>, StorageError> {
        Ok(self
            .conn
            .query_row("SELECT begun FROM ledger", [], |row| read_optional_u64(row, 0))?
            .map(Epoch::new))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merged_gap_is_stored_with_its_earliest_epoch() {
        let single = Gap::new(HistoryGap::Paused, Epoch::new(400_000));
        assert_eq!([StoredGap::Open(single), StoredGap::Fenced(single)].map(encode_gap), [9, 73]);
        for earliest in [400_000, 399_999, 0] {
            let gap = single.reaching_back(Epoch::new(earliest));
            for stored in [StoredGap::Open(gap), StoredGap::Fenced(gap)] {
                assert_eq!(decode_gap(encode_gap(stored), gap.since), stored);
                assert_eq!(encode_gap(stored) < 0, gap != single);
            }
        }
        for unknown in [i64::MIN, -REACH_BACK_FACTOR, -1, 0] {
            assert_eq!(
                decode_gap(unknown, single.since),
                StoredGap::Open(Gap::new(HistoryGap::Gone, single.since))
            );
        }
    }
}
