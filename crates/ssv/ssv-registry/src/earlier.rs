//! Reads the files in which earlier versions have stored each part. They stay, for a return to such a version.

use std::path::Path;

use hearth_files::read;
use hearth_ssv::OperatorPublicKey;
use hearth_ssv::contract::{MAX_STATE_BYTES, NetworkState};
use hearth_types::{BlockHash, BlockRef, SsvNetwork, UnixMillis};
use rusqlite::{Connection, OpenFlags};

use crate::part::{OPERATOR_DATABASE, Part};
use crate::store::Saved;

/// File in the folder of a cluster.
pub(crate) const CLUSTER_FILE: &str = "ssv-registrations.json";
/// File in the data folder of a node.
const ACCOUNTS_FILE: &str = "ssv-accounts.json";

/// State of a part of the registry in `home`. `None`: it is missing, damaged, or of another network.
pub(crate) fn load(home: &Path, part: &Part, network: &SsvNetwork) -> Option<Saved> {
    let path = match part {
        Part::Cluster { folder, .. } => folder.join(CLUSTER_FILE),
        Part::Accounts(_) => home.join(ACCOUNTS_FILE),
        Part::Network => home.join(format!("ssv-{}.json", network.name)),
        Part::Operator { folder, key } => return of_operator(&folder.join(OPERATOR_DATABASE), key, network),
    };
    let state = NetworkState::from_json(&read(&path, MAX_STATE_BYTES).ok()?, network)?;
    Some(Saved { state, newest_time: None })
}

/// State of the cluster in this folder, on any network.
pub(crate) fn of_cluster(folder: &Path) -> Option<NetworkState> {
    NetworkState::from_any_json(&read(&folder.join(CLUSTER_FILE), MAX_STATE_BYTES).ok()?)
}

fn of_operator(path: &Path, key: &OperatorPublicKey, network: &SsvNetwork) -> Option<Saved> {
    let connection = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_WRITE).ok()?;
    let source = format!("1 {} {} {} {key}", network.chain_id, network.contract, network.first_block);
    let block = |row: &rusqlite::Row<'_>| {
        Ok(BlockRef { number: row.get::<_, i64>(0)?.cast_unsigned(), hash: BlockHash::new(row.get(1)?) })
    };
    let position =
        connection.query_row("SELECT number, hash FROM position WHERE source = ?1", [source], block).ok()?;

    // The first versions lack these tables, and advance `position` without them.
    let number = |query: &str| connection.query_row(query, [], |row| row.get::<_, i64>(0)).ok();
    let has_bindings = number("SELECT 1 FROM position JOIN bound USING (hash)").is_some();
    let newest_ms = number("SELECT time_ms FROM position JOIN newest USING (hash)");

    let bindings = if has_bindings { "UNION ALL SELECT value FROM bindings" } else { "" };
    let mut select = connection.prepare(&format!("SELECT value FROM entries {bindings}")).ok()?;
    let values = select.query_map([], |row| row.get(0)).ok()?.map(Result::ok);
    let state = NetworkState::from_rows(key, position, values, has_bindings)?;
    Some(Saved { state, newest_time: newest_ms.map(|time| UnixMillis::new(time.cast_unsigned())) })
}
