//! Accounts for *absences*: times for which this node has no duty results, such as while it was
//! off.
//!
//! The node checks that each active validator has a result in every epoch, and stores its progress
//! in the tables `checked` and `unsearched`. Attestations without a result are counted by hour in
//! `absences`. They stay unknown until a search on chain finds out whether the other operators made
//! them.
//!
//! These tables are separate from the main ones, so that older versions can still open the file.

use std::collections::BTreeMap;

use hearth_api::history::{OperatorTally, Step};
use hearth_types::{ClusterId, Epoch, HOUR_MS, ValidatorIndex};
use rusqlite::{OptionalExtension as _, params};

use super::store::{Store, clamp, number};

pub(super) const TABLES: &str = "
    CREATE TABLE IF NOT EXISTS checked (
        cluster BLOB NOT NULL PRIMARY KEY, next INTEGER NOT NULL, validators TEXT NOT NULL) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS unsearched (cluster BLOB NOT NULL PRIMARY KEY, epochs TEXT NOT NULL) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS absences (
        cluster BLOB NOT NULL, hour INTEGER NOT NULL, operator INTEGER NOT NULL,
        duties INTEGER NOT NULL DEFAULT 0, unknown INTEGER NOT NULL DEFAULT 0,
        PRIMARY KEY (hour, cluster)) WITHOUT ROWID;
";

/// Progress of the check that every active validator has a result in every epoch.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct CheckedEpochs {
    /// First unchecked epoch.
    pub next: Epoch,
    /// Active validators in that epoch.
    pub validators: Vec<ValidatorIndex>,
    /// For epochs before `next`, the validators whose results still have to be looked up on chain.
    pub unsearched: BTreeMap<Epoch, Vec<ValidatorIndex>>,
}

/// Duties in one hour of an absence.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct AbsenceHour {
    /// Duties in which this operator could have signed.
    pub duties: u32,
    /// Attestations, one for each validator.
    pub attestations: u32,
}

impl Store {
    /// Reads the stored progress. Returns `None` if there is none, or it can't be parsed.
    pub(crate) fn checked(&self, cluster: ClusterId) -> rusqlite::Result<Option<CheckedEpochs>> {
        let row = self.connection.query_row(
            "SELECT next, validators, epochs FROM checked LEFT JOIN unsearched USING (cluster) WHERE cluster = ?1",
            params![cluster.as_bytes().as_slice()],
            |row| Ok((row.get::<_, i64>(0)?, row.get::<_, String>(1)?, row.get::<_, Option<String>>(2)?)),
        );

        Ok(row.optional()?.and_then(|(next, validators, epochs)| {
            let next = Epoch::new(u64::try_from(next).ok()?);
            let unsearched =
                epochs.and_then(|epochs| serde_json::from_str(&epochs).ok()).unwrap_or_default();
            Some(CheckedEpochs {
                next,
                validators: serde_json::from_str(&validators).ok()?,
                unsearched,
            })
        }))
    }

    pub(crate) fn set_checked(
        &self,
        cluster: ClusterId,
        checked: &CheckedEpochs,
    ) -> rusqlite::Result<()> {
        let unwritable = |error| rusqlite::Error::ToSqlConversionFailure(Box::new(error));
        let validators = serde_json::to_string(&checked.validators).map_err(unwritable)?;
        let epochs = serde_json::to_string(&checked.unsearched).map_err(unwritable)?;

        let row = params![cluster.as_bytes().as_slice(), epochs];
        self.connection
            .execute("INSERT OR REPLACE INTO unsearched (cluster, epochs) VALUES (?1, ?2)", row)?;

        let row = params![cluster.as_bytes().as_slice(), number(checked.next.get()), validators];
        self.connection.execute(
            "INSERT OR REPLACE INTO checked (cluster, next, validators) VALUES (?1, ?2, ?3)",
            row,
        )?;
        Ok(())
    }

    /// Adds duties during an absence, by hour since 1970. Their results are unknown.
    pub(crate) fn add_absence(
        &mut self,
        (cluster, operator): (ClusterId, u8),
        hours: &BTreeMap<u64, AbsenceHour>,
    ) -> rusqlite::Result<()> {
        let transaction = self.connection.transaction()?;
        for (hour, AbsenceHour { duties, attestations }) in hours {
            transaction.execute(
                "INSERT INTO absences (cluster, hour, operator, duties, unknown) VALUES (?1, ?2, ?3, ?4, ?5)
                 ON CONFLICT DO UPDATE SET duties = duties + ?4, unknown = unknown + ?5",
                params![cluster.as_bytes().as_slice(), number(*hour), operator, duties, attestations],
            )?;
        }
        transaction.commit()
    }

    /// Removes `asked` attestations from an hour's unknown count, and adds `results` to the
    /// validators' totals.
    pub(crate) fn settle_absence(
        &mut self,
        (cluster, hour): (ClusterId, u64),
        asked: u32,
        results: &BTreeMap<ValidatorIndex, bool>,
    ) -> rusqlite::Result<()> {
        let cluster = cluster.as_bytes().as_slice();
        let transaction = self.connection.transaction()?;
        transaction.execute(
            "UPDATE absences SET unknown = max(0, unknown - ?3) WHERE cluster = ?1 AND hour = ?2",
            params![cluster, number(hour), asked],
        )?;

        for (validator, done) in results {
            transaction.execute(
                "INSERT INTO validators (cluster, hour, validator, done, missed) VALUES (?1, ?2, ?3, ?4, ?5)
                 ON CONFLICT DO UPDATE SET done = done + ?4, missed = missed + ?5",
                params![cluster, number(hour), number(validator.get()), done, !done],
            )?;
        }
        transaction.commit()
    }

    /// Counts the attestations with an unknown result since the hour `from`.
    pub(super) fn unknown_since(
        &self,
        from: u64,
        cluster: Option<ClusterId>,
    ) -> rusqlite::Result<u32> {
        let cluster = cluster.as_ref().map(|cluster| cluster.as_bytes().as_slice());
        let sum =
            "SELECT total(unknown) FROM absences WHERE hour >= ?1 AND (?2 IS NULL OR cluster = ?2)";
        self.connection.query_row(sum, params![number(from), cluster], |row| {
            Ok(clamp(row.get::<_, f64>(0)? as i64))
        })
    }

    /// Adds the unknown attestations to a period's `steps`, and adds the duties that this operator
    /// was absent for to its entry in `operators`. `from` is the period's first hour, and `step` is
    /// the length of a step in hours.
    pub(super) fn with_absences(
        &self,
        from: u64,
        step: u64,
        cluster: Option<ClusterId>,
        steps: Vec<Step>,
        operators: &mut [OperatorTally],
    ) -> rusqlite::Result<Vec<Step>> {
        let cluster = cluster.as_ref().map(|cluster| cluster.as_bytes().as_slice());
        let mut steps: BTreeMap<u64, Step> =
            steps.into_iter().map(|step| (step.from_ms, step)).collect();

        let mut absences = self.connection.prepare(
            "SELECT hour, operator, duties, unknown FROM absences WHERE hour >= ?1 AND (?2 IS NULL OR cluster = ?2)",
        )?;
        let mut rows = absences.query(params![number(from), cluster])?;
        while let Some(row) = rows.next()? {
            let hour = u64::try_from(row.get::<_, i64>(0)?).unwrap_or_default();
            let operator: u8 = row.get(1)?;
            let duties: u32 = row.get(2)?;
            let unknown: u32 = row.get(3)?;

            // The start of the step that contains this hour.
            let from_ms = (from + (hour - from) / step * step) * HOUR_MS;
            if unknown > 0 {
                let step = steps
                    .entry(from_ms)
                    .or_insert(Step { from_ms, tally: hearth_api::history::Tally::default() });
                step.tally.unknown = step.tally.unknown.saturating_add(unknown);
            }

            for own in operators.iter_mut().filter(|tally| tally.number == operator) {
                own.of = own.of.saturating_add(duties);
            }
        }
        Ok(steps.into_values().collect())
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::history::{HistoryRequest, Period};

    use super::*;

    const CLUSTER: ClusterId = ClusterId::new([1; 32]);

    #[test]
    fn absence_counts_as_unknown_until_the_chain_has_results() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.sqlite");
        let mut store = Store::open(&path).unwrap();
        let hour = 480_000;
        let now_ms = 480_003 * HOUR_MS;
        let missing = AbsenceHour { duties: 9, attestations: 18 };
        store
            .add_absence((CLUSTER, 2), &BTreeMap::from([(hour, missing), (hour + 1, missing)]))
            .unwrap();
        let day = |store: &Store| {
            let request = HistoryRequest { cluster: Some(CLUSTER), period: Period::Day };
            let history = store.history(&request, now_ms).unwrap();
            assert_eq!(
                store.effectiveness(CLUSTER, now_ms).unwrap().day,
                history.total.effectiveness()
            );
            let steps = history.steps.iter().map(|step| step.tally.unknown);
            (
                history.total.done,
                history.total.missed,
                history.total.unknown,
                steps.collect::<Vec<_>>(),
            )
        };
        assert_eq!(day(&store), (0, 0, 36, vec![18, 18]));
        let results =
            [(7, true), (8, false)].map(|(index, done)| (ValidatorIndex::new(index), done));
        store.settle_absence((CLUSTER, hour), 2, &BTreeMap::from(results)).unwrap();
        assert_eq!(day(&store), (1, 1, 34, vec![16, 18]));
    }

    #[test]
    fn checked_epoch_survives_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.sqlite");
        let checked = |next| CheckedEpochs {
            next: Epoch::new(next),
            validators: vec![ValidatorIndex::new(7)],
            unsearched: [(Epoch::new(next - 1), vec![ValidatorIndex::new(7)])].into(),
        };
        let store = Store::open(&path).unwrap();
        assert_eq!(store.checked(CLUSTER).unwrap(), None);
        store.set_checked(CLUSTER, &checked(8)).unwrap();
        store.set_checked(CLUSTER, &checked(9)).unwrap();
        drop(store);
        let store = Store::open(&path).unwrap();
        assert_eq!(store.checked(CLUSTER).unwrap(), Some(checked(9)));
        store.connection.execute_batch("DROP TABLE unsearched").unwrap();
        drop(store);
        let of_earlier_version = CheckedEpochs { unsearched: BTreeMap::new(), ..checked(9) };
        assert_eq!(Store::open(&path).unwrap().checked(CLUSTER).unwrap(), Some(of_earlier_version));
    }
}
