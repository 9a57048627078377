//! All parts in one SQLite database. The effects of events and their block are stored in one transaction.
//!
//! A node and commands may write the same part. So changes are added only to the header that they follow.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use hearth_files::write::create;
use hearth_ssv::contract::{NetworkState, Row};
use hearth_types::{SsvNetwork, UnixMillis};
use rusqlite::config::DbConfig;
use rusqlite::{Connection, ErrorCode, OpenFlags, OptionalExtension, Result, TransactionBehavior, params};

/// `source`: the contract that a part is read from.
const SCHEMA: &str = "
    PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
    PRAGMA cache_size = -512; PRAGMA journal_size_limit = 4194304;
    CREATE TABLE IF NOT EXISTS parts (
        id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, source TEXT NOT NULL, header TEXT NOT NULL, newest_ms INTEGER
    ) STRICT;
    CREATE TABLE IF NOT EXISTS entries (
        part INTEGER NOT NULL, key TEXT NOT NULL, value TEXT NOT NULL, PRIMARY KEY (part, key)
    ) STRICT, WITHOUT ROWID";
const DELETE_ENTRIES: &str = "DELETE FROM entries WHERE part = (SELECT id FROM parts WHERE name = ?1)";
/// Time between two attempts to write a whole part.
const RETRY: Duration = Duration::from_mins(5);

/// Part as it was stored.
pub(crate) struct Saved {
    pub(crate) state: NetworkState,
    /// Time of the newest block of the chain when it was read. `None`: it is unknown.
    pub(crate) newest_time: Option<UnixMillis>,
}

/// One part in the database. A failure is only logged, because the reader has the state in memory.
pub(crate) struct Store {
    path: PathBuf,
    name: String,
    source: String,
    connection: Option<Connection>,
    content: Content,
}

/// Relation of the stored part to the state of its reader.
enum Content {
    /// The next rows are the first ones, and replace it.
    Obsolete,
    /// The next rows follow this header.
    At(String),
    /// It lacks rows, or another reader has changed it. The whole state may be written from this time on.
    Diverged(Instant),
}

impl Store {
    pub(crate) fn new(path: PathBuf, name: String, network: &SsvNetwork) -> Self {
        let source = format!("1 {} {} {}", network.chain_id, network.contract, network.first_block);
        Self { path, name, source, connection: None, content: Content::Obsolete }
    }

    /// The stored part, if it is like `empty`. Otherwise it stores and returns that of `earlier`, if that is.
    pub(crate) fn load(
        &mut self,
        empty: &NetworkState,
        earlier: impl FnOnce() -> Option<Saved>,
    ) -> Option<Saved> {
        let fits = |saved: &Saved| saved.state.stores_like(empty);
        let read = self.access(|connection, store| select(connection, &store.name, Some(&store.source)));
        // A part that cannot be read may be intact, so only a complete state replaces it.
        let Some(stored) = read else { return earlier().filter(fits) };

        if let Some(stored) = stored.filter(fits) {
            self.content = Content::At(stored.state.header());
            return Some(stored);
        }
        self.content = Content::Obsolete;
        earlier().filter(fits).inspect(|saved| self.replace(&saved.state, saved.newest_time))
    }

    /// Notes that the state begins again. The stored part stays until the next rows.
    pub(crate) fn begin_again(&mut self) {
        if matches!(self.content, Content::At(_)) {
            self.content = Content::Obsolete;
        }
    }

    /// Stores the rows that were taken from the state.
    pub(crate) fn append(&mut self, state: &NetworkState, newest_time: Option<UnixMillis>, rows: Vec<Row>) {
        let header = state.header();
        match &self.content {
            Content::Diverged(_) => {}
            Content::At(stored) if *stored == header && rows.is_empty() => {}
            Content::At(_) | Content::Obsolete => self.write(header, newest_time, rows.into_iter()),
        }
    }

    /// Stores a state without a gap, also after earlier failures.
    pub(crate) fn complete(&mut self, state: &NetworkState, newest_time: Option<UnixMillis>) {
        if matches!(self.content, Content::Diverged(due) if due <= Instant::now()) {
            self.replace(state, newest_time);
        }
    }

    /// Replaces the part by a state.
    pub(crate) fn replace(&mut self, state: &NetworkState, newest_time: Option<UnixMillis>) {
        self.content = Content::Obsolete;
        self.write(state.header(), newest_time, state.all_rows());
        if let Content::Diverged(due) = &mut self.content {
            *due += RETRY;
        }
    }

    /// Deletes the part.
    pub(crate) fn remove(mut self) {
        self.access(|connection, store| {
            let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
            transaction.execute(DELETE_ENTRIES, [&store.name])?;
            transaction.execute("DELETE FROM parts WHERE name = ?1", [&store.name])?;
            transaction.commit()
        });
    }

    fn write(&mut self, header: String, newest_time: Option<UnixMillis>, rows: impl Iterator<Item = Row>) {
        let is_written = self.access(|connection, Self { name, source, content, .. }| {
            let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
            if let Content::At(expected) = content {
                let unchanged = "SELECT 1 FROM parts WHERE name = ?1 AND source = ?2 AND header = ?3";
                if !transaction.prepare(unchanged)?.exists([name, source, expected])? {
                    return Ok(false);
                }
            } else {
                transaction.execute(DELETE_ENTRIES, [name])?;
            }

            let part = transaction.query_row(
                "INSERT INTO parts (name, source, header, newest_ms) VALUES (?1, ?2, ?3, ?4)
                 ON CONFLICT (name) DO UPDATE SET source = ?2, header = ?3, newest_ms = ?4 RETURNING id",
                params![name, source, header, newest_time.map(|time| time.get().cast_signed())],
                |row| row.get(0),
            )?;
            write_rows(&transaction, part, rows)?;
            transaction.commit().map(|()| true)
        });
        self.content =
            if is_written == Some(true) { Content::At(header) } else { Content::Diverged(Instant::now()) };
    }

    /// Works with the database. `None`: that has failed. A damaged database is emptied, and each reader then writes
    /// its part again.
    fn access<T>(&mut self, work: impl FnOnce(&mut Connection, &Self) -> Result<T>) -> Option<T> {
        let connection = self.connection.take().map_or_else(|| open(&self.path), Ok);
        match connection.and_then(|mut connection| Ok((work(&mut connection, self)?, connection))) {
            Ok((result, connection)) => {
                self.connection = Some(connection);
                Some(result)
            }
            Err(error) => {
                tracing::warn!(path = %self.path.display(), %error, "cannot save the state of SSV Network");
                if is_damage(&error) {
                    let _tried_again_next_time = reset(&self.path);
                }
                self.content = Content::Diverged(Instant::now());
                None
            }
        }
    }
}

/// State of a part, from whichever contract. Creates no database.
pub(crate) fn stored_state(path: &Path, name: &str) -> Option<NetworkState> {
    let mut connection = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_WRITE).ok()?;
    Some(select(&mut connection, name, None).ok()??.state)
}

/// Whether the content of a database causes an error, and not the system or another connection.
pub fn is_damage(error: &rusqlite::Error) -> bool {
    matches!(
        error.sqlite_error_code(),
        None | Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase | ErrorCode::Unknown)
    )
}

fn open(path: &Path) -> Result<Connection> {
    // SQLite does not wait for another connection that changes the journal mode.
    static OPENING: Mutex<()> = Mutex::new(());
    let _alone = OPENING.lock().unwrap_or_else(PoisonError::into_inner);

    let _exists = create(path, &[], 0o600);
    let connection = Connection::open(path)?;
    connection.execute_batch(SCHEMA)?;
    Ok(connection)
}

/// Empties a database. Its files cannot be deleted, because other readers may have them open.
fn reset(path: &Path) -> Result<()> {
    let connection = Connection::open(path)?;
    // This keeps the journal mode, if the schema is readable.
    let _damaged = connection.execute_batch("PRAGMA table_list");
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_RESET_DATABASE, true)?;
    connection.execute_batch("VACUUM")?;
    open(path).map(drop)
}

/// Reads a part. `None`: it is missing, of another source, or has a damaged row.
fn select(connection: &mut Connection, name: &str, source: Option<&str>) -> Result<Option<Saved>> {
    let transaction = connection.transaction()?;
    let query = "SELECT id, header, newest_ms FROM parts WHERE name = ?1 AND source = coalesce(?2, source)";
    let part: Option<(i64, String, Option<i64>)> =
        transaction.query_row(query, (name, source), |row| row.try_into()).optional()?;
    let Some((part, header, newest_ms)) = part else { return Ok(None) };

    let mut failure = Ok(());
    let mut entries = transaction.prepare("SELECT value FROM entries WHERE part = ?1")?;
    let values = entries.query_map([part], |row| row.get(0))?;
    let state =
        NetworkState::restore(&header, values.map(|value| value.map_err(|error| failure = Err(error)).ok()));
    failure?;

    let newest_time = newest_ms.map(|time| UnixMillis::new(time.cast_unsigned()));
    Ok(state.map(|state| Saved { state, newest_time }))
}

fn write_rows(connection: &Connection, part: i64, rows: impl Iterator<Item = Row>) -> Result<()> {
    let mut replace = connection.prepare("REPLACE INTO entries VALUES (?1, ?2, ?3)")?;
    let mut delete = connection.prepare("DELETE FROM entries WHERE part = ?1 AND key = ?2")?;
    for Row { key, value, .. } in rows {
        match value {
            Some(value) => replace.execute((part, key, value))?,
            None => delete.execute((part, key))?,
        };
    }
    Ok(())
}
