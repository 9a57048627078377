//! The SQLite tables of the signing history, and their queries. Every query uses an index.
//!
//! - A *vote* is an attestation.
//! - A *watermark* is the epoch or slot below which a validator signs nothing. The `floor_*`
//!   columns hold the watermarks.
//! - A *gap*, in the `attestations` table, is just a run of epochs in which a validator has no
//!   attestation. It has nothing to do with [`crate::Gap`], which stands for lost signatures.

use std::collections::BTreeMap;

use hearth_types::{Duty, Epoch, SigningRoot, Slot, ValidatorPubkey};
use rusqlite::{Connection, OptionalExtension, Row as SqlRow, params};

use crate::StorageError;
use crate::rules::{
    AttestationEpochs, BlockRow, LAST_RECORDABLE, Neighbors, Origin, Row, Watermark,
};

/// Version of [`SCHEMA`], kept in `user_version`.
pub(crate) const SCHEMA_VERSION: i64 = SCHEMA.len() as i64;

/// Statements that create a database, by the version that introduced them. An older database is
/// upgraded by running the missing ones.
pub(crate) const SCHEMA: [&[&str]; 3] = [&SCHEMA_1, &SCHEMA_2, &SCHEMA_3];

/// Version 1: the signing history itself.
///
/// Attestations and blocks are ordered by time first, so the entries of a slot are stored together.
/// A batch of a thousand validators changes a dozen pages instead of a thousand, and pruning
/// removes one contiguous range. `gaps` indexes only the few attestations before which a validator
/// missed an epoch. It leads to the neighbors of any target, because between two gaps every epoch
/// has its own row.
const SCHEMA_1: [&str; 5] = [
    "CREATE TABLE chain (
        genesis_validators_root BLOB NOT NULL CHECK (length(genesis_validators_root) = 32)
    ) STRICT",
    // One row per group key: the id by which other tables refer to it, and its watermarks.
    "CREATE TABLE validators (
        pubkey       BLOB PRIMARY KEY CHECK (length(pubkey) = 48),
        id           INTEGER NOT NULL UNIQUE,
        floor_source INTEGER CHECK (floor_source >= 0),
        floor_target INTEGER CHECK (floor_target >= 0),
        floor_slot   INTEGER CHECK (floor_slot >= 0),
        CHECK ((floor_source IS NULL) = (floor_target IS NULL))
    ) STRICT, WITHOUT ROWID",
    // `gap_after` is set if a gap precedes this row. It's the target just before that gap, of the
    // previous attestation or of the watermark. `root` is NULL if an import had no signing root, or
    // if imports disagreed about it.
    "CREATE TABLE attestations (
        target    INTEGER NOT NULL,
        validator INTEGER NOT NULL,
        source    INTEGER NOT NULL CHECK (source BETWEEN 0 AND target),
        root      BLOB CHECK (length(root) = 32),
        gap_after INTEGER CHECK (gap_after < target - 1),
        PRIMARY KEY (target, validator)
    ) STRICT, WITHOUT ROWID",
    "CREATE INDEX gaps ON attestations (validator, target) WHERE gap_after IS NOT NULL",
    "CREATE TABLE blocks (
        slot      INTEGER NOT NULL CHECK (slot >= 0),
        validator INTEGER NOT NULL,
        root      BLOB CHECK (length(root) = 32),
        PRIMARY KEY (slot, validator)
    ) STRICT, WITHOUT ROWID",
];

/// Version 2: the data for detecting and repairing a lost history, and the stopped validators.
const SCHEMA_2: [&str; 4] = [
    // A single row, with facts about the whole history:
    // - `line`: its random id.
    // - `starts`: how many times a node has started with it.
    // - `begun`: the epoch since which it's complete.
    // - `doubt` and `doubt_since`: the encoded `StoredGap` and its epoch, or NULL.
    // - `slashed`: how many validators had been slashed when the operator last resumed signing.
    "CREATE TABLE ledger (
        line        TEXT NOT NULL,
        starts      INTEGER NOT NULL CHECK (starts >= 0),
        begun       INTEGER CHECK (begun >= 0),
        doubt       INTEGER,
        doubt_since INTEGER CHECK (doubt_since >= 0),
        slashed     INTEGER NOT NULL DEFAULT 0 CHECK (slashed >= 0),
        CHECK ((doubt IS NULL) = (doubt_since IS NULL))
    ) STRICT",
    // Proofs of the cluster's decisions: the newest ones of each kind of duty.
    "CREATE TABLE agreed (
        kind  INTEGER NOT NULL,
        slot  INTEGER NOT NULL CHECK (slot >= 0),
        proof BLOB NOT NULL,
        PRIMARY KEY (kind, slot)
    ) STRICT, WITHOUT ROWID",
    // Newest signatures of other operators, kept for them.
    "CREATE TABLE seen (
        share INTEGER NOT NULL CHECK (share BETWEEN 1 AND 255),
        kind  INTEGER NOT NULL,
        slot  INTEGER NOT NULL CHECK (slot >= 0),
        proof BLOB NOT NULL,
        PRIMARY KEY (share, kind, slot)
    ) STRICT, WITHOUT ROWID",
    // Validators that were stopped because a doppelganger signs with their full key.
    "CREATE TABLE stopped (
        pubkey BLOB PRIMARY KEY CHECK (length(pubkey) = 48)
    ) STRICT, WITHOUT ROWID",
];

/// Version 3: the [`Origin`] of each message. Earlier versions did not store it, so their entries
/// count as imported.
const SCHEMA_3: [&str; 2] = [
    "ALTER TABLE attestations ADD COLUMN origin INTEGER NOT NULL DEFAULT 0",
    "ALTER TABLE blocks ADD COLUMN origin INTEGER NOT NULL DEFAULT 0",
];

const INSERT_VALIDATOR: &str = "INSERT INTO validators (pubkey, id)
    VALUES (?1, (SELECT coalesce(max(id), 0) + 1 FROM validators)) RETURNING id";
const SAVE_WATERMARKS: &str =
    "UPDATE validators SET floor_source = ?2, floor_target = ?3, floor_slot = ?4 WHERE pubkey = ?1";
const ATTESTATION_AT: &str =
    "SELECT source, root, origin, gap_after FROM attestations WHERE target = ?1 AND validator = ?2";
const NEXT_GAP: &str = "SELECT target, source, gap_after FROM attestations INDEXED BY gaps
    WHERE validator = ?1 AND target > ?2 AND gap_after IS NOT NULL ORDER BY target LIMIT 1";
const INSERT_ATTESTATION: &str = "INSERT INTO attestations \
    (target, validator, source, root, gap_after, origin) VALUES (?1, ?2, ?3, ?4, ?5, ?6)";
const SET_GAP: &str = "UPDATE attestations SET gap_after = ?3 WHERE target = ?1 AND validator = ?2";
const FORGET_ATTESTATION_ROOT: &str =
    "UPDATE attestations SET root = NULL WHERE target = ?1 AND validator = ?2";
const SET_ATTESTATION_ORIGIN: &str =
    "UPDATE attestations SET origin = ?3 WHERE target = ?1 AND validator = ?2";
const BLOCK_AT: &str = "SELECT root, origin FROM blocks WHERE slot = ?1 AND validator = ?2";
const INSERT_BLOCK: &str =
    "INSERT INTO blocks (slot, validator, root, origin) VALUES (?1, ?2, ?3, ?4)";
const FORGET_BLOCK_ROOT: &str = "UPDATE blocks SET root = NULL WHERE slot = ?1 AND validator = ?2";
const SET_BLOCK_ORIGIN: &str = "UPDATE blocks SET origin = ?3 WHERE slot = ?1 AND validator = ?2";

impl Origin {
    /// The value of the `origin` column.
    const fn number(self) -> i64 {
        match self {
            Self::Imported => 0,
            Self::SignedHere => 1,
            Self::Decided => 2,
        }
    }

    /// Reads an `origin` column. A value that this version doesn't know counts as imported.
    fn read(row: &SqlRow<'_>, column: usize) -> rusqlite::Result<Self> {
        Ok(match row.get::<_, i64>(column)? {
            1 => Self::SignedHere,
            2 => Self::Decided,
            _ => Self::Imported,
        })
    }
}

/// What is cached in memory about one validator, so that most checks needn't read its rows.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct SigningProgress {
    /// The validator's id in the tables.
    pub(crate) id: i64,
    /// The watermark for attestations. `None` until the first attestation.
    pub(crate) watermark: Option<Watermark>,
    /// The recorded attestation with the latest target.
    pub(crate) newest_attestation: Option<AttestationEpochs>,
    /// The watermark for blocks. `None` until the first block.
    pub(crate) slot_watermark: Option<Slot>,
}

/// The proof of a consensus decision. It's stored in the same transaction as the messages that are
/// signed because of it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DecisionRecord {
    /// The duty that was decided.
    pub duty: Duty,
    /// The encoded proof, which is opaque to this crate.
    pub proof: Vec<u8>,
}

/// Runs the queries on a connection, or inside a transaction.
pub(crate) struct Records<'c>(pub(crate) &'c Connection);

impl Records<'_> {
    /// Adds a validator to the `validators` table, before its first message is recorded.
    pub(crate) fn add_validator(
        &self,
        validator: &ValidatorPubkey,
    ) -> Result<SigningProgress, StorageError> {
        let id = self
            .0
            .prepare_cached(INSERT_VALIDATOR)?
            .query_row([validator.as_bytes()], |row| row.get(0))?;
        Ok(SigningProgress { id, watermark: None, newest_attestation: None, slot_watermark: None })
    }

    /// Writes the watermarks of `validator`. The rest of its progress follows from the rows.
    pub(crate) fn save_watermarks(
        &self,
        validator: &ValidatorPubkey,
        progress: &SigningProgress,
    ) -> Result<(), StorageError> {
        self.0.prepare_cached(SAVE_WATERMARKS)?.execute(params![
            validator.as_bytes(),
            progress.watermark.map(|watermark| to_sql_integer(watermark.source.get())),
            progress.watermark.map(|watermark| to_sql_integer(watermark.target.get())),
            progress.slot_watermark.map(|slot| to_sql_integer(slot.get())),
        ])?;
        Ok(())
    }

    /// Returns the latest target that this node signed for each validator, keyed by its id. Reads
    /// from the newest row backward, and stops once it has found `validator_count` validators.
    pub(crate) fn latest_signed_targets(
        &self,
        validator_count: usize,
    ) -> Result<BTreeMap<i64, Epoch>, StorageError> {
        let mut statement = self.0.prepare(
            "SELECT validator, target FROM attestations WHERE origin = ?1 ORDER BY target DESC",
        )?;
        let mut rows = statement.query([Origin::SignedHere.number()])?;
        let mut latest = BTreeMap::new();
        while latest.len() < validator_count
            && let Some(row) = rows.next()?
        {
            latest.entry(row.get(0)?).or_insert(Epoch::new(read_u64(row, 1)?));
        }
        Ok(latest)
    }

    /// Returns the validator's attestation for `target`, and the nearest ones below and above it.
    ///
    /// Rows that can't affect the outcome are left out. If this node signed the row at `target`,
    /// only that row is returned. If `target` has no row, and is at or below both the watermark and
    /// the newest row, nothing is returned, because no new row may be added there.
    pub(crate) fn neighbors(
        &self,
        progress: &SigningProgress,
        target: Epoch,
    ) -> Result<Neighbors, StorageError> {
        let Some(newest) = progress.newest_attestation else { return Ok(Neighbors::default()) };
        // The usual case, which needs no read.
        if target > newest.target {
            return Ok(Neighbors { below: Some(newest), ..Neighbors::default() });
        }

        if let Some((at, gap_after)) = self.attestation_at(progress.id, target)? {
            if at.origin == Origin::SignedHere {
                return Ok(Neighbors { at: Some(at), ..Neighbors::default() });
            }

            // Without a gap, the previous attestation is in the epoch before.
            let previous_target = gap_after.or(target.get().checked_sub(1).map(Epoch::new));
            let below = match previous_target {
                Some(previous) => {
                    self.attestation_at(progress.id, previous)?.map(|(row, _)| row.epochs)
                }
                None => None,
            };
            let above = if target < newest.target {
                self.next_attestation(progress.id, target)?
            } else {
                None
            };
            return Ok(Neighbors { below, at: Some(at), above });
        }

        if progress.watermark.is_none_or(|watermark| target <= watermark.target) {
            return Ok(Neighbors::default());
        }

        // The target lies between the watermark and the newest row, but has no row: it's in a gap.
        let (above, gap_after) = self.gap_around(progress.id, target)?;
        let below = self.attestation_at(progress.id, gap_after)?.map(|(row, _)| row.epochs);
        Ok(Neighbors { below, at: None, above: Some(above) })
    }

    /// Adds a row where [`Self::neighbors`] found none, above the current watermark. Updates the
    /// gaps and `progress.newest_attestation`.
    pub(crate) fn insert_attestation(
        &self,
        progress: &mut SigningProgress,
        row: &Row,
    ) -> Result<(), StorageError> {
        let AttestationEpochs { source, target } = row.epochs;
        let newest = progress.newest_attestation.map(|newest| newest.target);

        let previous_target = if newest.is_some_and(|newest| target < newest) {
            // The row splits a gap, so the row above it gets a new predecessor.
            let (above, gap_after) = self.gap_around(progress.id, target)?;
            let gap = gap_between(Some(target), above.target);
            self.0.prepare_cached(SET_GAP)?.execute(params![
                to_sql_integer(above.target.get()),
                progress.id,
                gap
            ])?;
            Some(gap_after)
        } else {
            // The row becomes the newest. It follows the previous newest row or the watermark,
            // whichever is later.
            let watermark = progress
                .watermark
                .map(|watermark| watermark.target)
                .filter(|watermark| *watermark < target);
            progress.newest_attestation = Some(row.epochs);
            newest.max(watermark)
        };

        self.0.prepare_cached(INSERT_ATTESTATION)?.execute(params![
            to_sql_integer(target.get()),
            progress.id,
            to_sql_integer(source.get()),
            row.root.as_ref().map(SigningRoot::as_bytes),
            gap_between(previous_target, target),
            row.origin.number(),
        ])?;
        Ok(())
    }

    /// Removes the root of an attestation, so that none with this target may be signed again.
    pub(crate) fn forget_attestation_root(
        &self,
        progress: &SigningProgress,
        target: Epoch,
    ) -> Result<(), StorageError> {
        self.0
            .prepare_cached(FORGET_ATTESTATION_ROOT)?
            .execute(params![to_sql_integer(target.get()), progress.id])?;
        Ok(())
    }

    /// Changes the origin of an attestation.
    pub(crate) fn set_attestation_origin(
        &self,
        progress: &SigningProgress,
        target: Epoch,
        origin: Origin,
    ) -> Result<(), StorageError> {
        let row = params![to_sql_integer(target.get()), progress.id, origin.number()];
        self.0.prepare_cached(SET_ATTESTATION_ORIGIN)?.execute(row)?;
        Ok(())
    }

    /// Returns the recorded block of `slot`.
    pub(crate) fn block_at(
        &self,
        progress: &SigningProgress,
        slot: Slot,
    ) -> Result<Option<BlockRow>, StorageError> {
        let mut statement = self.0.prepare_cached(BLOCK_AT)?;
        let found = statement.query_row(params![to_sql_integer(slot.get()), progress.id], |row| {
            Ok(BlockRow { root: read_signing_root(row, 0)?, origin: Origin::read(row, 1)? })
        });
        Ok(found.optional()?)
    }

    /// Adds a block where [`Self::block_at`] found none.
    pub(crate) fn insert_block(
        &self,
        progress: &SigningProgress,
        slot: Slot,
        block: BlockRow,
    ) -> Result<(), StorageError> {
        let root = block.root.as_ref().map(SigningRoot::as_bytes);
        let row = params![to_sql_integer(slot.get()), progress.id, root, block.origin.number()];
        self.0.prepare_cached(INSERT_BLOCK)?.execute(row)?;
        Ok(())
    }

    /// Changes the origin of a block.
    pub(crate) fn set_block_origin(
        &self,
        progress: &SigningProgress,
        slot: Slot,
        origin: Origin,
    ) -> Result<(), StorageError> {
        let row = params![to_sql_integer(slot.get()), progress.id, origin.number()];
        self.0.prepare_cached(SET_BLOCK_ORIGIN)?.execute(row)?;
        Ok(())
    }

    /// Removes the root of a block, so that none for this slot may be signed again.
    pub(crate) fn forget_block_root(
        &self,
        progress: &SigningProgress,
        slot: Slot,
    ) -> Result<(), StorageError> {
        self.0
            .prepare_cached(FORGET_BLOCK_ROOT)?
            .execute(params![to_sql_integer(slot.get()), progress.id])?;
        Ok(())
    }

    /// Returns the attestation of `target`, and the target before the gap that ends with it, if
    /// there is one.
    fn attestation_at(
        &self,
        validator: i64,
        target: Epoch,
    ) -> Result<Option<(Row, Option<Epoch>)>, StorageError> {
        let mut statement = self.0.prepare_cached(ATTESTATION_AT)?;
        let found = statement.query_row(params![to_sql_integer(target.get()), validator], |row| {
            let vote = AttestationEpochs { source: Epoch::new(read_u64(row, 0)?), target };
            let row_at = Row {
                epochs: vote,
                root: read_signing_root(row, 1)?,
                origin: Origin::read(row, 2)?,
            };
            Ok((row_at, read_optional_u64(row, 3)?.map(Epoch::new)))
        });
        Ok(found.optional()?)
    }

    /// Returns the first attestation after `target`. It's either in the next epoch or after a gap.
    fn next_attestation(
        &self,
        validator: i64,
        target: Epoch,
    ) -> Result<Option<AttestationEpochs>, StorageError> {
        if let Some((next, _)) = self.attestation_at(validator, target.next())? {
            return Ok(Some(next.epochs));
        }
        Ok(self.next_row_after_gap(validator, target)?.map(|(vote, _)| vote))
    }

    /// Returns the attestation above the gap around `target`, and the target below that gap.
    fn gap_around(
        &self,
        validator: i64,
        target: Epoch,
    ) -> Result<(AttestationEpochs, Epoch), StorageError> {
        match self.next_row_after_gap(validator, target)? {
            Some((above, gap_after)) if gap_after < target => Ok((above, gap_after)),
            _ => Err(StorageError::Damaged {
                detail: format!(
                    "validator number {validator} has neither a vote nor a gap at target {target}"
                ),
            }),
        }
    }

    /// Returns the next attestation above `target` with a gap before it, and the target below that
    /// gap.
    fn next_row_after_gap(
        &self,
        validator: i64,
        target: Epoch,
    ) -> Result<Option<(AttestationEpochs, Epoch)>, StorageError> {
        let mut statement = self.0.prepare_cached(NEXT_GAP)?;
        let found = statement.query_row(params![validator, to_sql_integer(target.get())], |row| {
            let vote = AttestationEpochs {
                target: Epoch::new(read_u64(row, 0)?),
                source: Epoch::new(read_u64(row, 1)?),
            };
            Ok((vote, Epoch::new(read_u64(row, 2)?)))
        });
        Ok(found.optional()?)
    }
}

/// Returns the value of `gap_after` for an attestation of `target` that follows `before`.
fn gap_between(before: Option<Epoch>, target: Epoch) -> Option<i64> {
    let before = before?;
    if before.next() < target { Some(to_sql_integer(before.get())) } else { None }
}

/// Converts an epoch, slot or count for SQLite, which stores numbers up to 2^63 - 1. Greater ones,
/// which only imports contain, are stored as this maximum. Every message that they could protect
/// from is out of range.
pub(crate) fn to_sql_integer(value: u64) -> i64 {
    i64::try_from(value.min(LAST_RECORDABLE)).unwrap_or(i64::MAX)
}

pub(crate) fn read_u64(row: &SqlRow<'_>, column: usize) -> rusqlite::Result<u64> {
    let value: i64 = row.get(column)?;
    u64::try_from(value).map_err(|_| rusqlite::Error::IntegralValueOutOfRange(column, value))
}

pub(crate) fn read_optional_u64(row: &SqlRow<'_>, column: usize) -> rusqlite::Result<Option<u64>> {
    let Some(value) = row.get::<_, Option<i64>>(column)? else { return Ok(None) };
    match u64::try_from(value) {
        Ok(number) => Ok(Some(number)),
        Err(_) => Err(rusqlite::Error::IntegralValueOutOfRange(column, value)),
    }
}

pub(crate) fn read_signing_root(
    row: &SqlRow<'_>,
    column: usize,
) -> rusqlite::Result<Option<SigningRoot>> {
    Ok(row.get::<_, Option<[u8; 32]>>(column)?.map(SigningRoot::new))
}

#[cfg(test)]
mod tests {
    use hearth_files::data_format::WRITTEN_FORMAT;
    use hearth_types::Root;

    use super::*;
    use crate::SlashingDb;
    use crate::progress_cache::load_progress;

    #[test]
    fn new_tables_come_with_a_new_data_format() {
        assert_eq!(
            (SCHEMA_VERSION, WRITTEN_FORMAT),
            (3, 1),
            "first read core/files/src/data_format.rs"
        );
    }

    #[test]
    fn every_query_uses_an_index() {
        let conn = Connection::open_in_memory().unwrap();
        SCHEMA
            .iter()
            .copied()
            .flatten()
            .for_each(|statement| conn.execute_batch(statement).unwrap());
        for sql in [
            INSERT_VALIDATOR,
            SAVE_WATERMARKS,
            ATTESTATION_AT,
            NEXT_GAP,
            INSERT_ATTESTATION,
            SET_GAP,
            FORGET_ATTESTATION_ROOT,
            BLOCK_AT,
            INSERT_BLOCK,
            FORGET_BLOCK_ROOT,
            SET_ATTESTATION_ORIGIN,
            SET_BLOCK_ORIGIN,
        ] {
            let mut statement = conn.prepare(&format!("EXPLAIN QUERY PLAN {sql}")).unwrap();
            let nulls = vec![rusqlite::types::Null; statement.parameter_count()];
            let steps: Vec<String> = statement
                .query_map(rusqlite::params_from_iter(nulls), |row| row.get("detail"))
                .unwrap()
                .map(Result::unwrap)
                .collect();
            let scans: Vec<_> = steps
                .iter()
                .filter(|step| step.starts_with("SCAN") && *step != "SCAN CONSTANT ROW")
                .collect();
            assert!(scans.is_empty(), "{sql}: {scans:?}");
            assert!(steps.iter().all(|step| !step.contains("TEMP B-TREE")), "{sql}: {steps:?}");
        }
    }

    #[test]
    fn reported_attestation_comes_with_both_neighbors() {
        let (conn, progress) = history_with_targets(&[3, 4, 7, 9]);

        for (target, expected) in [
            (3, [None, Some(4)]),
            (4, [Some(3), Some(7)]),
            (7, [Some(4), Some(9)]),
            (9, [Some(7), None]),
        ] {
            let found = Records(&conn).neighbors(&progress, Epoch::new(target)).unwrap();
            let targets = [found.below, found.above].map(|row| row.map(|row| row.target.get()));
            assert_eq!(targets, expected, "target {target}");
        }
    }

    #[test]
    fn attestation_in_the_last_recordable_epoch_has_no_later_neighbor() {
        let (conn, progress) = history_with_targets(&[3, LAST_RECORDABLE]);

        let found = Records(&conn).neighbors(&progress, Epoch::new(LAST_RECORDABLE)).unwrap();
        assert_eq!(found.above, None);
    }

    #[test]
    fn search_for_the_latest_targets_stops_once_it_has_enough_validators() {
        let (conn, _) = history_with_targets(&[]);
        let records = Records(&conn);
        for (key, target) in [(2, 5), (3, 4)] {
            let mut progress = records.add_validator(&ValidatorPubkey::new([key; 48])).unwrap();
            let epochs = AttestationEpochs { source: Epoch::new(1), target: Epoch::new(target) };
            let row = Row { epochs, root: None, origin: Origin::SignedHere };
            records.insert_attestation(&mut progress, &row).unwrap();
        }

        let found = records.latest_signed_targets(1).unwrap();
        assert_eq!(Vec::from_iter(found.into_values()), [Epoch::new(5)]);
    }

    #[test]
    fn missing_row_before_a_gap_is_reported_as_damage() {
        let (conn, progress) = history_with_targets(&[3, 4, 7]);
        conn.execute("DELETE FROM attestations WHERE target = 4", []).unwrap();

        let found = Records(&conn).neighbors(&progress, Epoch::new(4));
        assert!(matches!(found, Err(StorageError::Damaged { .. })), "{found:?}");
    }

    #[test]
    fn reported_block_is_remembered_as_signed_here_after_its_permit() {
        let mut db = SlashingDb::in_memory(Root::new([7; 32])).unwrap();
        let validator = ValidatorPubkey::new([1; 48]);
        let slot = Slot::new(40);
        let root = SigningRoot::new([1; 32]);

        let progress = Records(&db.conn).add_validator(&validator).unwrap();
        let reported = BlockRow { root: Some(root), origin: Origin::Imported };
        Records(&db.conn).insert_block(&progress, slot, reported).unwrap();
        db.progress_cache.insert(validator, progress);

        let _permit = db.permit_block(validator, slot, root).unwrap().unwrap();
        let recorded = Records(&db.conn).block_at(&progress, slot).unwrap();
        assert_eq!(recorded, Some(BlockRow { root: Some(root), origin: Origin::SignedHere }));
    }

    #[test]
    fn history_with_a_surround_vote_above_its_watermark_does_not_load() {
        let (conn, _) = history_with_targets(&[3, 4, 5]);
        conn.execute("UPDATE validators SET floor_source = 1, floor_target = 3", []).unwrap();
        assert!(load_progress(&conn).is_ok());

        conn.execute("UPDATE attestations SET source = 0 WHERE target = 5", []).unwrap();
        let loaded = load_progress(&conn);
        assert!(matches!(loaded, Err(StorageError::Damaged { .. })), "{loaded:?}");
    }

    /// One validator with imported attestations. The first one is its watermark.
    fn history_with_targets(targets: &[u64]) -> (Connection, SigningProgress) {
        let conn = Connection::open_in_memory().unwrap();
        for statement in SCHEMA.iter().copied().flatten() {
            conn.execute_batch(statement).unwrap();
        }

        let records = Records(&conn);
        let mut progress = records.add_validator(&ValidatorPubkey::new([1; 48])).unwrap();
        for &target in targets {
            let epochs = AttestationEpochs { source: Epoch::new(1), target: Epoch::new(target) };
            let row = Row { epochs, root: None, origin: Origin::Imported };
            records.insert_attestation(&mut progress, &row).unwrap();
            progress.watermark.get_or_insert(epochs.into());
        }
        (conn, progress)
    }
}
