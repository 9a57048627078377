//! Opens the history's SQLite file, and creates or migrates its tables.
//!
//! Each duty is stored as a record for lists. Attestations are also added to hourly counters for
//! each validator and operator. Totals over all validators come from `hour_totals`, which adds up
//! those counters by hour. The `hour` columns count hours since 1970.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use hearth_api::earnings::Earned;
use hearth_types::{ClusterId, ValidatorIndex};
use rusqlite::{Connection, ErrorCode};

use super::{absence, alerts, compared, earnings, hour_totals, migrations, nicknames, watched};

/// The version of the main tables. An older file is migrated, and a newer one is renamed and
/// replaced.
const SCHEMA_VERSION: i64 = 2;

/// The size of SQLite's own page cache. The operating system also caches frequently read pages.
const CACHE_KIB: i64 = 256;

/// The main tables. `duties` has the records. For each hour, `validators` has each validator's
/// attestation counters, `operators` has how many attestation duties each operator signed, and
/// `hours` has how many were signed at all.
const TABLES: &str = "
    CREATE TABLE duties (
        cluster BLOB NOT NULL, slot INTEGER NOT NULL, kind INTEGER NOT NULL,
        hour INTEGER NOT NULL, missed INTEGER NOT NULL, record TEXT NOT NULL,
        PRIMARY KEY (cluster, slot, kind)) WITHOUT ROWID;
    CREATE INDEX duties_by_hour ON duties (hour);
    CREATE TABLE validators (
        cluster BLOB NOT NULL, hour INTEGER NOT NULL, validator INTEGER NOT NULL,
        done INTEGER NOT NULL DEFAULT 0, missed INTEGER NOT NULL DEFAULT 0, sent_ms INTEGER NOT NULL DEFAULT 0,
        sent INTEGER NOT NULL DEFAULT 0, included INTEGER NOT NULL DEFAULT 0, delay INTEGER NOT NULL DEFAULT 0,
        PRIMARY KEY (hour, cluster, validator)) WITHOUT ROWID;
    CREATE TABLE operators (
        cluster BLOB NOT NULL, hour INTEGER NOT NULL, number INTEGER NOT NULL, signed INTEGER NOT NULL DEFAULT 0,
        PRIMARY KEY (hour, cluster, number)) WITHOUT ROWID;
    CREATE TABLE hours (
        cluster BLOB NOT NULL, hour INTEGER NOT NULL, duties INTEGER NOT NULL DEFAULT 0,
        PRIMARY KEY (hour, cluster)) WITHOUT ROWID;
";

/// Maximum number of unreadable files to keep.
const MAX_UNREADABLE: u32 = 9;

/// Whether opening failed because of the file's content: damage, missing tables or a newer version.
fn is_unreadable(error: &rusqlite::Error) -> bool {
    let missing_table = error.sqlite_error_code() == Some(ErrorCode::Unknown);
    is_damaged(error)
        || missing_table
        || matches!(error, rusqlite::Error::IntegralValueOutOfRange(..))
}

/// Whether the file is damaged.
pub(crate) fn is_damaged(error: &rusqlite::Error) -> bool {
    matches!(error.sqlite_error_code(), Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase))
}

/// Open database.
pub(crate) struct Store {
    pub(super) connection: Connection,
    /// The hour for which old rows were last removed.
    pub(super) swept: u64,
    /// Watched validators for which no beacon node has the attestations from before they joined
    /// their cluster.
    pub(super) without_past: BTreeSet<ValidatorIndex>,
    /// A cache of each cluster's total earnings.
    pub(super) earned: BTreeMap<ClusterId, Earned>,
}

impl Store {
    /// Opens the file, or creates it. A file that is damaged or from a newer version is renamed,
    /// and a new one is created.
    ///
    /// Errors: the file is temporarily unusable, for example because another program has locked it.
    /// It isn't renamed in that case.
    pub(crate) fn open(path: &Path) -> rusqlite::Result<Self> {
        match Self::try_open(path) {
            Err(error) if is_unreadable(&error) => Self::replace(path, &error),
            opened => opened,
        }
    }

    /// Renames an unreadable file and creates a new one.
    pub(crate) fn replace(path: &Path, error: &rusqlite::Error) -> rusqlite::Result<Self> {
        let mut names = (1..=MAX_UNREADABLE).map(|number| match number {
            1 => path.with_extension("unreadable.sqlite"),
            _ => path.with_extension(format!("unreadable-{number}.sqlite")),
        });
        // If all the names are taken, the file is deleted instead. By then the disk is probably
        // failing, and more copies would only fill it.
        let to = names.find(|name| !name.exists());
        let kept = to.as_deref().map(Path::display);
        tracing::warn!(%error, kept = kept.map(tracing::field::display), "duty history is unreadable, starting a new one");

        for suffix in ["", "-wal", "-shm"] {
            let with = |path: &Path| {
                let mut name = path.as_os_str().to_owned();
                name.push(suffix);
                name
            };
            // If this fails, opening fails too and reports the reason.
            let _moved = match &to {
                Some(to) => std::fs::rename(with(path), with(to)),
                None => std::fs::remove_file(with(path)),
            };
        }

        Self::try_open(path)
    }

    fn try_open(path: &Path) -> rusqlite::Result<Self> {
        close_to_others(path);
        let connection = Connection::open(path)?;

        // Without exclusive locking, SQLite memory-maps its index file, and the operating system
        // kills the node if the disk becomes read-only.
        connection.pragma_update(None, "locking_mode", "EXCLUSIVE")?;
        connection.pragma_update(None, "journal_mode", "WAL")?;
        // A negative size is in KiB rather than pages.
        connection.pragma_update(None, "cache_size", -CACHE_KIB)?;
        // A power cut may lose the last few minutes, which is fine because nothing depends on them.
        connection.pragma_update(None, "synchronous", "NORMAL")?;

        let layout: i64 = connection.pragma_query_value(None, "user_version", |row| row.get(0))?;
        let bring_up = |steps| {
            connection.execute_batch(&format!(
                "BEGIN; {steps} PRAGMA user_version = {SCHEMA_VERSION}; COMMIT;"
            ))
        };
        match layout {
            0 => bring_up(TABLES)?,
            1 => bring_up(migrations::FROM_VERSION_1)?,
            SCHEMA_VERSION => {
                // Fail now if the table is missing or damaged, so that the file gets replaced.
                connection
                    .query_row("SELECT count(*) FROM hours", [], |row| row.get::<_, i64>(0))?;
            }

            // An unknown version. `is_unreadable` recognizes this error.
            other => return Err(rusqlite::Error::IntegralValueOutOfRange(0, other)),
        }

        // These tables are added if they are missing, without a new schema version.
        connection.execute_batch(absence::TABLES)?;
        connection.execute_batch(nicknames::TABLE)?;
        connection.execute_batch(super::own_votes::TABLE)?;
        connection.execute_batch(alerts::TABLE)?;
        connection.execute_batch(earnings::TABLES)?;
        migrations::add_earnings_columns(&connection)?;
        connection.execute_batch(compared::TABLE)?;
        connection.execute_batch(watched::TABLE)?;
        connection.execute_batch(super::trends::TABLES)?;
        hour_totals::create(&connection)?;

        Ok(Self { connection, swept: 0, without_past: BTreeSet::new(), earned: BTreeMap::new() })
    }
}

/// Converts an SQLite integer to a count, saturating at both ends.
pub(super) fn clamp(number: i64) -> u32 {
    u32::try_from(number.max(0)).unwrap_or(u32::MAX)
}

/// Converts to SQLite's signed integers, saturating at the maximum.
pub(super) fn number(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

/// Makes the database private, because any user who can open it can also lock it. SQLite gives its
/// other files the same permissions.
#[cfg(unix)]
fn close_to_others(path: &Path) {
    use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt};
    let file = std::fs::OpenOptions::new().create(true).append(true).mode(0o600).open(path);
    let closed = file.and_then(|file| file.set_permissions(PermissionsExt::from_mode(0o600)));
    for suffix in ["-wal", "-shm"] {
        let mut name = path.as_os_str().to_owned();
        name.push(suffix);
        // These files exist only after a crash.
        let _absent = std::fs::set_permissions(name, PermissionsExt::from_mode(0o600));
    }
    if let Err(error) = closed {
        tracing::debug!(%error, "cannot change the permissions of the history");
    }
}

#[cfg(not(unix))]
const fn close_to_others(_: &Path) {}

#[cfg(test)]
mod tests;
