//! Moves a cluster's history to its replacement.
//!
//! Changing a cluster's operators or key shares creates a new cluster with the same validators, but
//! with a new ID and possibly different operator numbers.

use std::collections::BTreeMap;

use hearth_api::duty::DutyRecord;
use hearth_types::ClusterId;
use rusqlite::{Transaction, params};

use super::records::{self, COLUMNS};
use super::store::Store;

/// Duties that are moved at a time.
const MOVE_BATCH_SIZE: usize = 500;

/// A cluster and the one that replaced it.
#[derive(Clone, Debug)]
pub struct ClusterReplacement {
    /// Cluster before the change.
    pub old: ClusterId,
    /// Cluster that replaced it.
    pub new: ClusterId,
    /// Maps each remaining operator's old number to their new one. Operators who left aren't
    /// listed.
    pub numbers: BTreeMap<u8, u8>,
}

impl Store {
    /// Moves everything to the new cluster. Signatures of operators that left are forgotten.
    pub(crate) fn follow(&mut self, replacement: &ClusterReplacement) -> rusqlite::Result<()> {
        let ClusterReplacement { old, new, numbers } = replacement;
        self.earned.clear();
        let transaction = self.connection.transaction()?;

        // Alerts contain their cluster's ID as text, in both the key and the JSON.
        let alerts =
            "UPDATE OR IGNORE alerts SET key = replace(key, ?1, ?2), alert = replace(alert, ?1, ?2)
                      WHERE instr(alert, ?1) > 0";
        transaction.execute(alerts, params![old.to_string(), new.to_string()])?;

        // This reads the old cluster's rows in `hours`, so it has to come before they are moved.
        count_inherited(&transaction, replacement)?;

        // Move the tables that don't refer to operators.
        let old = old.as_bytes().as_slice();
        let new = new.as_bytes().as_slice();
        for table in [
            "validators",
            "hours",
            "checked",
            "unsearched",
            "earnings",
            "balances",
            "validator_earnings",
        ] {
            let update = format!("UPDATE OR IGNORE {table} SET cluster = ?2 WHERE cluster = ?1");
            transaction.execute(&update, params![old, new])?;
        }
        transaction.execute(
            "UPDATE OR IGNORE compared SET whose = ?2 WHERE whose = ?1",
            params![old, new],
        )?;

        // In the others, also renumber the operators, and delete the rows that are left over.
        for (table, column) in [
            ("operators", "number"),
            ("nicknames", "number"),
            ("absences", "operator"),
            ("latencies", "number"),
        ] {
            let update = format!(
                "UPDATE OR IGNORE {table} SET cluster = ?2, {column} = ?4 WHERE cluster = ?1 AND {column} = ?3"
            );
            for (before, after) in numbers {
                transaction.execute(&update, params![old, new, before, after])?;
            }
            transaction
                .execute(&format!("DELETE FROM {table} WHERE cluster = ?1"), params![old])?;
        }

        while move_duties(&transaction, replacement)? > 0 {}
        transaction.commit()
    }
}

/// Fills the `inherited` table, which says how many of the old cluster's duties count for each
/// operator. None of them count for a new operator. The table is described in `trends.rs`.
fn count_inherited(
    transaction: &Transaction<'_>,
    replacement: &ClusterReplacement,
) -> rusqlite::Result<()> {
    let old = replacement.old.as_bytes().as_slice();
    let new = replacement.new.as_bytes().as_slice();

    // An operator's count is the hour's duties, minus those that the old cluster had itself
    // inherited (number 0), plus those of them that counted for this operator.
    let insert = "INSERT OR IGNORE INTO inherited (cluster, hour, number, duties)
        SELECT ?2, hour, ?4, duties
            - coalesce((SELECT duties FROM inherited WHERE hour = hours.hour AND cluster = ?1 AND number = 0), 0)
            + coalesce((SELECT duties FROM inherited WHERE hour = hours.hour AND cluster = ?1 AND number = ?3), 0)
        FROM hours WHERE cluster = ?1 AND hour NOT IN (SELECT hour FROM hours WHERE cluster = ?2)";

    // Number 0 isn't an operator. Its row holds the hour's total.
    for (before, after) in replacement.numbers.iter().chain([(&0, &0)]) {
        transaction.execute(insert, params![old, new, before, after])?;
    }
    transaction.execute("DELETE FROM inherited WHERE cluster = ?1", params![old])?;
    Ok(())
}

/// Moves one batch of duties, and renumbers their leaders and signers. Returns the size of the
/// batch, which is 0 once all have been moved.
fn move_duties(
    transaction: &Transaction<'_>,
    replacement: &ClusterReplacement,
) -> rusqlite::Result<usize> {
    let ClusterReplacement { old, new, numbers } = replacement;
    let cluster = old.as_bytes().as_slice();
    let select = format!("SELECT {COLUMNS} FROM duties WHERE cluster = ?1 LIMIT {MOVE_BATCH_SIZE}");
    let mut select = transaction.prepare_cached(&select)?;
    let rows =
        select.query_map([cluster], |row| Ok((row.get(1)?, row.get(2)?, records::read(row)?)))?;
    let duties = rows.collect::<rusqlite::Result<Vec<(i64, i64, Option<DutyRecord>)>>>()?;
    let moved = duties.len();

    for (slot, kind, record) in duties {
        if let Some(record) = record {
            let number_of = |number: u8| numbers.get(&number).copied();
            let record = DutyRecord {
                cluster: *new,
                leader: record.leader.and_then(number_of),
                signers: record.signers.iter().copied().filter_map(number_of).collect(),
                ..record
            };
            let text = records::text_of(&record)
                .map_err(|error| rusqlite::Error::ToSqlConversionFailure(Box::new(error)))?;
            let update = "UPDATE OR IGNORE duties SET cluster = ?2, record = ?3
                          WHERE cluster = ?1 AND slot = ?4 AND kind = ?5";
            transaction
                .execute(update, params![cluster, new.as_bytes().as_slice(), text, slot, kind])?;
        }

        // Delete the row if it's still there, as when another version wrote it and it can't be
        // parsed.
        let delete = "DELETE FROM duties WHERE cluster = ?1 AND slot = ?2 AND kind = ?3";
        transaction.execute(delete, params![cluster, slot, kind])?;
    }
    Ok(moved)
}

#[cfg(test)]
mod tests {
    use hearth_api::commands::DutiesRequest;
    use hearth_api::duty::{DutyOutcome, Trace};
    use hearth_api::history::{HistoryRequest, Period};
    use hearth_api::performance::VoteSums;
    use hearth_types::{DutyKind, HOUR_MS, Slot, ValidatorIndex};

    use super::*;
    use crate::history::compared::DutyOwner;

    #[test]
    fn history_continues_with_the_new_numbers_of_the_operators() {
        let folder = tempfile::tempdir().unwrap();
        let mut store = Store::open(&folder.path().join("history.sqlite")).unwrap();
        let old = ClusterId::new([1; 32]);
        let new = ClusterId::new([2; 32]);
        let other = ClusterId::new([3; 32]);
        let due_ms = 480_000 * HOUR_MS;
        let duty = |cluster, slot| DutyRecord {
            cluster,
            slot: Slot::new(slot),
            kind: DutyKind::Attester,
            due_ms,
            validator_count: 1,
            validators: vec![ValidatorIndex::new(7)],
            trace: Trace::default(),
            leader: Some(2),
            round: Some(1),
            signers: vec![1, 2, 3],
            outcome: DutyOutcome::Sent,
            on_chain: None,
        };
        for slot in 0..MOVE_BATCH_SIZE + 3 {
            store.keep(&duty(old, u64::try_from(slot).unwrap())).unwrap();
        }
        store.keep(&duty(other, 1)).unwrap();
        let votes = VoteSums { votes: 9, ..VoteSums::default() };
        store.add_votes(DutyOwner::Cluster(old), due_ms, &votes).unwrap();
        [(1, "Maya"), (2, "Sam"), (3, "Ana")]
            .into_iter()
            .for_each(|(number, name)| store.set_nickname(old, number, name).unwrap());

        let unsearched = [(hearth_types::Epoch::new(8), vec![ValidatorIndex::new(7)])].into();
        let checked = crate::CheckedEpochs {
            next: hearth_types::Epoch::new(9),
            validators: Vec::new(),
            unsearched,
        };
        store.set_checked(old, &checked).unwrap();

        // Operator 2 has left, and operator 3 has its number.
        let replacement =
            ClusterReplacement { old, new, numbers: BTreeMap::from([(1, 1), (3, 2)]) };
        store.follow(&replacement).unwrap();
        store.follow(&replacement).unwrap();
        assert_eq!(store.checked(new).unwrap(), Some(checked));
        assert_eq!(
            store.nicknames(new).unwrap(),
            BTreeMap::from([(1, "Maya".into()), (2, "Ana".into())])
        );
        let duties = |cluster| {
            let request = DutiesRequest {
                cluster: Some(cluster),
                limit: Some(1),
                ..DutiesRequest::default()
            };
            store.duties(&request).unwrap().duties
        };
        let [last] = <[DutyRecord; 1]>::try_from(duties(new)).unwrap();
        assert_eq!((last.cluster, last.leader, last.signers), (new, None, vec![1, 2]));
        assert!(duties(old).is_empty() && !duties(other).is_empty());
        assert_eq!(store.all_votes(DutyOwner::Cluster(new)).unwrap(), votes);
        let done = |cluster| {
            let request = HistoryRequest { cluster: Some(cluster), period: Period::Day };
            store.history(&request, due_ms + HOUR_MS).unwrap().total.done
        };
        assert_eq!(
            (done(old), usize::try_from(done(new)).unwrap(), done(other)),
            (0, MOVE_BATCH_SIZE + 3, 1)
        );
    }
}
