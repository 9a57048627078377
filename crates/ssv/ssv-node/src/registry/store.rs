//! The registry in SQLite. The effects of events and the number of their block are stored in one transaction.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use hearth_ssv::OperatorPublicKey;
use hearth_ssv::contract::{NetworkState, Row};
use hearth_types::{BlockHash, BlockRef, Epoch, SsvNetwork, UnixMillis, ValidatorPubkey};
use rusqlite::{Connection, OpenFlags, OptionalExtension, Result, params};

/// `source`: the contract and the operator that the rows are for. `running`: first epoch of each key share.
/// `newest`: time of the newest block of the chain when the block with this hash was read.
///
/// Earlier versions read `entries`, and advance `position` without `bindings`. So `bound` has the block up to which
/// the bindings are complete.
const SCHEMA: &str = "
    PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
    CREATE TABLE IF NOT EXISTS position (source TEXT NOT NULL, number INTEGER NOT NULL, hash BLOB NOT NULL) STRICT;
    CREATE TABLE IF NOT EXISTS newest (id INTEGER PRIMARY KEY, hash BLOB NOT NULL, time_ms INTEGER NOT NULL) STRICT;
    CREATE TABLE IF NOT EXISTS entries (key TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT, WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS bindings (key TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT, WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS bound (hash BLOB NOT NULL) STRICT;
    CREATE TABLE IF NOT EXISTS running (share BLOB PRIMARY KEY, first INTEGER NOT NULL) STRICT, WITHOUT ROWID";
const ENTRIES: &str = "entries";
const BINDINGS: &str = "bindings";
const MARK_BOUND: &str = "DELETE FROM bound; INSERT INTO bound SELECT hash FROM position";

/// Validator and the public key of our share of it.
pub(super) type Share = (ValidatorPubkey, ValidatorPubkey);

/// Database of the registry. All its content can be read again from the chain.
pub(super) struct Store {
    connection: Connection,
    source: String,
    /// Whether it has the bindings of all events so far.
    has_bindings: bool,
}

impl Store {
    /// Opens the database with its state. One that is damaged, or of another network or operator, is replaced.
    pub(super) fn open(
        path: &Path,
        network: &SsvNetwork,
        key: &OperatorPublicKey,
    ) -> Result<(Self, NetworkState)> {
        let source = format!("1 {} {} {} {key}", network.chain_id, network.contract, network.first_block);
        let open = || {
            let mut store =
                Self { connection: Connection::open(path)?, source: source.clone(), has_bindings: false };
            store.connection.execute_batch(SCHEMA)?;
            let state = store.load(key)?;
            // A damaged table must be found here, where the file is replaced.
            store.running()?;
            Ok((store, state))
        };
        open().or_else(|error: rusqlite::Error| {
            tracing::warn!(%error, path = %path.display(), "reading the registry again");
            Self::remove(path);
            open()
        })
    }

    /// Deletes the files of a database that is closed.
    pub(super) fn remove(path: &Path) {
        for ending in ["sqlite-wal", "sqlite-shm", "sqlite"] {
            let _absent = std::fs::remove_file(path.with_extension(ending));
        }
    }

    fn load(&mut self, key: &OperatorPublicKey) -> Result<NetworkState> {
        let read = |row: &rusqlite::Row<'_>| {
            let block =
                BlockRef { number: row.get::<_, i64>(1)?.cast_unsigned(), hash: BlockHash::new(row.get(2)?) };
            Ok((row.get::<_, String>(0)?, block))
        };
        let Some((source, block)) = self.connection.query_row("SELECT * FROM position", [], read).optional()?
        else {
            // An earlier version leaves the bindings when it begins again.
            self.save(None, &[])?;
            return Ok(NetworkState::of_operator(key));
        };
        let is_bound = "SELECT EXISTS (SELECT 1 FROM position JOIN bound USING (hash))";
        self.has_bindings = self.connection.query_row(is_bound, [], |row| row.get(0))?;
        let mut entries = self
            .connection
            .prepare("SELECT value FROM entries UNION ALL SELECT value FROM bindings WHERE ?1")?;
        let values = entries.query_map([self.has_bindings], |row| row.get(0))?.map(Result::ok);
        NetworkState::from_rows(key, block, values, self.has_bindings)
            .filter(|_| source == self.source)
            .ok_or(rusqlite::Error::InvalidQuery)
    }

    /// Stores the changes up to a block. `None`: the state begins again.
    pub(super) fn save(&mut self, position: Option<BlockRef>, rows: &[Row]) -> Result<()> {
        let transaction = self.connection.transaction()?;
        transaction.execute("DELETE FROM position", [])?;
        let Some(BlockRef { number, hash }) = position else {
            transaction.execute_batch("DELETE FROM entries; DELETE FROM bindings; DELETE FROM bound")?;
            transaction.commit()?;
            self.has_bindings = true;
            return Ok(());
        };
        for Row { key, value, is_binding, interrupted } in rows {
            // Its owner may run it elsewhere, also if it is back before the next roster.
            for validator in interrupted {
                let any_share = [[0; 48], [u8::MAX; 48]].map(|share| [*validator.as_bytes(), share].concat());
                transaction
                    .prepare_cached("DELETE FROM running WHERE share BETWEEN ?1 AND ?2")?
                    .execute(any_share)?;
            }
            write(&transaction, if *is_binding { BINDINGS } else { ENTRIES }, key, value.as_deref())?;
        }
        transaction.execute(
            "INSERT INTO position VALUES (?1, ?2, ?3)",
            params![self.source, number.cast_signed(), hash.as_bytes()],
        )?;
        if self.has_bindings {
            transaction.execute_batch(MARK_BOUND)?;
        }
        transaction.commit()
    }

    /// Replaces the state by that of a database with bindings, which must be at the same block. The key shares keep
    /// their first epochs.
    pub(super) fn replace_state(&mut self, other: &Self) -> Result<()> {
        let transaction = self.connection.transaction()?;
        for table in [ENTRIES, BINDINGS] {
            transaction.execute(&format!("DELETE FROM {table}"), [])?;
            let mut select = other.connection.prepare(&format!("SELECT key, value FROM {table}"))?;
            for row in select.query_map([], |row| Ok((row.get(0)?, row.get(1)?)))? {
                let (key, value): (String, String) = row?;
                write(&transaction, table, &key, Some(&value))?;
            }
        }
        transaction.execute_batch(MARK_BOUND)?;
        transaction.commit()?;
        self.has_bindings = true;
        Ok(())
    }

    /// Key shares that run, each with its first epoch.
    pub(super) fn running(&self) -> Result<BTreeMap<Share, Epoch>> {
        running(&self.connection)
    }

    /// Stores the time of the newest block of the chain, for the stored position.
    pub(super) fn save_newest_time(&self, time: UnixMillis) -> Result<()> {
        let statement = "REPLACE INTO newest SELECT 0, hash, ?1 FROM position";
        self.connection.execute(statement, [time.get().cast_signed()]).map(drop)
    }

    /// That time. `None`: it is not known for the stored position.
    pub(super) fn newest_time(&self) -> Option<UnixMillis> {
        let query = "SELECT time_ms FROM newest JOIN position USING (hash)";
        let time: i64 = self.connection.query_row(query, [], |row| row.get(0)).ok()?;
        Some(UnixMillis::new(time.cast_unsigned()))
    }

    /// Replaces the key shares that run. Returns the first epoch of each: `first` for one that did not run.
    pub(super) fn run(
        &mut self,
        shares: impl Iterator<Item = Share>,
        first: Epoch,
    ) -> Result<BTreeMap<ValidatorPubkey, Epoch>> {
        let mut before = self.running()?;
        // An earlier version may have run a key share for two validators. A new fence covers the votes of both.
        let mut seen = BTreeSet::new();
        let shared: BTreeSet<_> =
            before.keys().map(|(_, share)| *share).filter(|it| !seen.insert(*it)).collect();

        let name = |(validator, share): Share| [*validator.as_bytes(), *share.as_bytes()].concat();
        let transaction = self.connection.transaction()?;
        let mut firsts = BTreeMap::new();
        for (validator, share) in shares {
            let known = before.remove(&(validator, share)).filter(|_| !shared.contains(&share));
            if known.is_none() {
                transaction
                    .prepare_cached("REPLACE INTO running VALUES (?1, ?2)")?
                    .execute(params![name((validator, share)), first.get().cast_signed()])?;
            }
            firsts.insert(validator, known.unwrap_or(first));
        }
        for gone in before.into_keys() {
            transaction.prepare_cached("DELETE FROM running WHERE share = ?1")?.execute([name(gone)])?;
        }
        transaction.commit().map(|()| firsts)
    }
}

/// First epoch of each key share in the database of an operator that does not run.
pub(crate) fn running_shares(path: &Path) -> Result<BTreeMap<Share, Epoch>> {
    running(&Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_WRITE)?)
}

fn running(connection: &Connection) -> Result<BTreeMap<Share, Epoch>> {
    let read = |row: &rusqlite::Row<'_>| {
        let share = (ValidatorPubkey::new(row.get(0)?), ValidatorPubkey::new(row.get(1)?));
        Ok((share, Epoch::new(row.get::<_, i64>(2)?.cast_unsigned())))
    };
    let mut select =
        connection.prepare("SELECT substr(share, 1, 48), substr(share, 49), first FROM running")?;
    select.query_map([], read)?.collect()
}

/// Replaces a row. `None` removes it.
fn write(connection: &Connection, table: &str, key: &str, value: Option<&str>) -> Result<()> {
    match value {
        Some(value) => connection
            .prepare_cached(&format!("REPLACE INTO {table} VALUES (?1, ?2)"))?
            .execute([key, value])?,
        None => connection.prepare_cached(&format!("DELETE FROM {table} WHERE key = ?1"))?.execute([key])?,
    };
    Ok(())
}

#[cfg(test)]
mod tests {
    use hearth_ssv::contract::SimulatedEvents;
    use hearth_ssv::{Operator, OperatorId};
    use hearth_testkit::vector_json;

    use super::*;

    #[test]
    fn saved_state_is_read_again_unless_it_is_damaged_or_of_another_operator() {
        let Some(keys) = vector_json("ssv/live/keys.json") else { return };
        let key = |at: usize| {
            keys["operators"][at]["public_key"].as_str().unwrap().parse::<OperatorPublicKey>().unwrap()
        };
        let operators = (0..4).map(|at| Operator { id: OperatorId::new(at as u64 + 1).unwrap(), key: key(at) });
        let network = SsvNetwork::by_chain_id(1).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("registry.sqlite");
        let block = BlockRef { number: 9, hash: BlockHash::new([9; 32]) };
        let mut events = SimulatedEvents::new(network.contract, &network.views, block);
        operators.for_each(|operator| events.add_operator(operator.id, operator.key.as_str()));
        let fill = || {
            let (mut store, mut state) = Store::open(&path, &network, &key(1)).unwrap();
            state.apply(block, &events.logs).unwrap();
            store.save(state.position(), &state.take_rows()).unwrap();
        };
        let read = |at| {
            let (_, state) = Store::open(&path, &network, &key(at)).unwrap();
            (state.position(), state.own_operator().map(OperatorId::get), state.gap(&network))
        };
        fill();
        assert_eq!(
            [read(1), read(2), read(1)],
            [(Some(block), Some(2), None), (None, None, None), (None, None, None)]
        );
        fill();
        std::fs::write(&path, [7; 4_096]).unwrap();
        assert_eq!(read(1), (None, None, None));
    }

    #[test]
    fn time_of_the_newest_block_counts_only_for_its_position() {
        let connection = Connection::open_in_memory().unwrap();
        let mut store = Store { connection, source: String::new(), has_bindings: true };
        store.connection.execute_batch(SCHEMA).unwrap();
        let block = |number: u8| Some(BlockRef { number: number.into(), hash: BlockHash::new([number; 32]) });
        for number in [1, 2] {
            store.save(block(number), &[]).unwrap();
            assert_eq!(store.newest_time(), None, "as after an earlier version");
            store.save_newest_time(UnixMillis::new(number.into())).unwrap();
            assert_eq!(store.newest_time(), Some(UnixMillis::new(number.into())));
        }
    }

    #[test]
    fn key_share_keeps_its_first_epoch_until_it_stops_running() {
        let connection = Connection::open_in_memory().unwrap();
        let mut store = Store { connection, source: String::new(), has_bindings: true };
        store.connection.execute_batch(SCHEMA).unwrap();
        let key = |byte| ValidatorPubkey::new([byte; 48]);
        let mut run = |shares: &[(u8, u8)], epoch| {
            let firsts = store
                .run(shares.iter().map(|(validator, share)| (key(*validator), key(*share))), Epoch::new(epoch));
            Vec::from_iter(firsts.unwrap().into_values().map(Epoch::get))
        };
        assert_eq!(run(&[(1, 11), (2, 12), (3, 13)], 5), [5, 5, 5]);
        assert_eq!(run(&[(1, 11), (2, 22)], 7), [5, 7]);
        assert_eq!(run(&[(1, 11), (2, 22), (3, 13)], 9), [5, 7, 9]);
    }
}
