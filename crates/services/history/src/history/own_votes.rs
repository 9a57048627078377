//! Hourly counts of the attestations that this node signed in all its SSV committees. They are kept
//! after a committee is gone.
//!
//! A *committee* is a group of SSV operators that run validators together.

use std::collections::BTreeMap;

use hearth_api::error::UiError;
use hearth_api::ssv_operator::{OperatorRecord, OwnMonth, OwnVotes};
use hearth_types::HOUR_MS;
use rusqlite::{Row, params};

use super::DutyHistory;
use super::store::{Store, clamp, number};

pub(super) const TABLE: &str = "
    CREATE TABLE IF NOT EXISTS own_votes (
        hour INTEGER PRIMARY KEY, signed INTEGER NOT NULL, missed INTEGER NOT NULL, undecided INTEGER NOT NULL);
";
const SUMS: &str =
    "coalesce(sum(signed), 0), coalesce(sum(missed), 0), coalesce(sum(undecided), 0)";
/// The number of months in an [`OperatorRecord`].
const MONTHS: u64 = 13;

impl DutyHistory {
    /// Adds attestations, by hour since 1970. Never waits.
    pub fn add_own_votes(&self, hours: BTreeMap<u64, OwnVotes>) {
        self.note(move |store| store.add_own_votes(&hours));
    }

    /// Totals of the last day and the last months.
    pub async fn operator_record(&self, now_ms: u64) -> Result<OperatorRecord, UiError> {
        self.read(move |store| store.operator_record(now_ms / HOUR_MS)).await
    }
}

impl Store {
    fn add_own_votes(&mut self, hours: &BTreeMap<u64, OwnVotes>) -> rusqlite::Result<()> {
        let transaction = self.connection.transaction()?;
        for (hour, OwnVotes { signed, missed, undecided }) in hours {
            transaction.execute(
                "INSERT INTO own_votes (hour, signed, missed, undecided) VALUES (?1, ?2, ?3, ?4)
                 ON CONFLICT DO UPDATE SET signed = signed + ?2, missed = missed + ?3, undecided = undecided + ?4",
                params![number(*hour), signed, missed, undecided],
            )?;
        }
        transaction.commit()
    }

    fn operator_record(&self, hour: u64) -> rusqlite::Result<OperatorRecord> {
        let last_days = |days: u64| [number(hour.saturating_sub(days * 24)), number(hour)];
        let rows = "FROM own_votes WHERE hour BETWEEN ?1 AND ?2";
        let day =
            self.connection.query_row(&format!("SELECT {SUMS} {rows}"), last_days(1), votes)?;

        let mut months = self.connection.prepare(&format!(
            "SELECT {SUMS}, strftime('%Y-%m', hour * 3600, 'unixepoch') AS month {rows}
             GROUP BY month ORDER BY month DESC LIMIT {MONTHS}"
        ))?;
        let months = months.query_map(last_days(MONTHS * 31), |row| {
            Ok(OwnMonth { month: row.get(3)?, votes: votes(row)? })
        })?;
        Ok(OperatorRecord { day, months: months.collect::<Result<_, _>>()? })
    }
}

/// Reads the [`SUMS`] columns.
fn votes(row: &Row<'_>) -> rusqlite::Result<OwnVotes> {
    Ok(OwnVotes {
        signed: clamp(row.get(0)?),
        missed: clamp(row.get(1)?),
        undecided: clamp(row.get(2)?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// First hour of December 2026.
    const DECEMBER: u64 = 1_796_083_200 / 3_600;

    #[test]
    fn file_of_an_earlier_version_adds_up_votes_by_day_and_month() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.sqlite");
        Store::open(&path).unwrap().connection.execute_batch("DROP TABLE own_votes").unwrap();

        let mut store = Store::open(&path).unwrap();
        let times = |n: u32| OwnVotes { signed: 7 * n, missed: 2 * n, undecided: n };
        for hour in
            [DECEMBER - 30, DECEMBER - 29, DECEMBER - 1, DECEMBER, DECEMBER, DECEMBER + 9_000]
        {
            store.add_own_votes(&[(hour, times(1))].into()).unwrap();
        }
        let months = [("2026-12", 2), ("2026-11", 3)]
            .map(|(month, n)| OwnMonth { month: month.into(), votes: times(n) });
        assert_eq!(
            store.operator_record(DECEMBER).unwrap(),
            OperatorRecord { day: times(3), months: months.into() }
        );
    }
}
