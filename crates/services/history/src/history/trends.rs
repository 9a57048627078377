//! Daily earnings, daily statistics for each operator, and totals for each validator.
//!
//! Round-trip times and the earnings of single validators have their own tables, so that older
//! versions can still open the file.

use std::collections::BTreeMap;

use hearth_api::earnings::Earned;
use hearth_api::error::UiError;
use hearth_api::trends::{EarnedDay, OperatorDay, TrendsReply, ValidatorFigures};
use hearth_types::{ClusterId, DAY_MS, Gwei, HOUR_MS, ValidatorIndex};
use rusqlite::{Connection, Row, params};

use super::DutyHistory;
use super::earnings::HAS_ESTIMATE;
use super::store::{Store, clamp, number};

/// `latencies` has the round-trip times to each operator, by hour. The rows of `validator_earnings`
/// are running totals since `since_ms`, and are never removed.
///
/// `inherited` corrects how many duties each operator could have signed, which is otherwise the
/// count in `hours`. For an operator, that number is `hours`, minus the row with number 0, plus the
/// operator's own row:
///
/// - Number 0 has all the duties in `hours` from before the cluster's latest change.
/// - An operator's row has those of them for which the operator was a member. It also has the
///   duties that failed without a decision while the operator was absent, which don't count for the
///   operators that were present.
pub(super) const TABLES: &str = "
    CREATE TABLE IF NOT EXISTS latencies (
        cluster BLOB NOT NULL, hour INTEGER NOT NULL, number INTEGER NOT NULL,
        samples INTEGER NOT NULL, sum_ms INTEGER NOT NULL,
        PRIMARY KEY (hour, cluster, number)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS inherited (
        cluster BLOB NOT NULL, hour INTEGER NOT NULL, number INTEGER NOT NULL, duties INTEGER NOT NULL,
        PRIMARY KEY (hour, cluster, number)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS validator_earnings (
        cluster BLOB NOT NULL, validator INTEGER NOT NULL, since_ms INTEGER NOT NULL, earned INTEGER NOT NULL,
        PRIMARY KEY (cluster, validator)) WITHOUT ROWID;
";

/// How many days the operator and attestation statistics cover, including today.
const DAYS: u64 = 30;

impl DutyHistory {
    /// Records a round-trip time to each operator in `times`, by operator number. Never waits.
    pub fn add_latencies(&self, cluster: ClusterId, now_ms: u64, times: BTreeMap<u8, u32>) {
        self.note(move |store| store.add_latencies(cluster, now_ms, &times));
    }

    /// Counts an attestation duty that failed without a decision against the `absent` operators
    /// only. Never waits.
    pub fn add_undecided(&self, cluster: ClusterId, due_ms: u64, absent: Vec<u8>) {
        self.note(move |store| store.add_undecided(cluster, due_ms, &absent));
    }

    /// Trends of a cluster. `validators`: whether to list each of them.
    pub async fn trends(
        &self,
        cluster: ClusterId,
        validators: bool,
        now_ms: u64,
    ) -> Result<TrendsReply, UiError> {
        self.read(move |store| store.trends(cluster, validators, now_ms)).await
    }
}

/// Adds to each validator's running total. `from_ms` becomes the start time of any new total.
pub(super) fn add_earnings(
    connection: &Connection,
    cluster: &[u8],
    from_ms: u64,
    each: &BTreeMap<ValidatorIndex, i64>,
) -> rusqlite::Result<()> {
    let mut add = connection.prepare_cached(
        "INSERT INTO validator_earnings (cluster, validator, since_ms, earned) VALUES (?1, ?2, ?3, ?4)
         ON CONFLICT DO UPDATE SET earned = earned + ?4",
    )?;
    for (validator, earned) in each {
        add.execute(params![cluster, number(validator.get()), number(from_ms), earned])?;
    }
    Ok(())
}

impl Store {
    fn add_latencies(
        &self,
        cluster: ClusterId,
        now_ms: u64,
        times: &BTreeMap<u8, u32>,
    ) -> rusqlite::Result<()> {
        let mut add = self.connection.prepare_cached(
            "INSERT INTO latencies (cluster, hour, number, samples, sum_ms) VALUES (?1, ?2, ?3, 1, ?4)
             ON CONFLICT DO UPDATE SET samples = samples + 1, sum_ms = sum_ms + ?4",
        )?;
        for (operator, ms) in times {
            add.execute(params![
                cluster.as_bytes().as_slice(),
                number(now_ms / HOUR_MS),
                operator,
                ms
            ])?;
        }
        Ok(())
    }

    fn add_undecided(
        &self,
        cluster: ClusterId,
        due_ms: u64,
        absent: &[u8],
    ) -> rusqlite::Result<()> {
        let cluster = cluster.as_bytes().as_slice();
        let hour = number(due_ms / HOUR_MS);
        // Make sure that `hours` has a row for this hour. When the cluster changes, `inherited` is
        // only carried over for the hours in that table.
        self.connection.execute(
            "INSERT OR IGNORE INTO hours (cluster, hour) VALUES (?1, ?2)",
            params![cluster, hour],
        )?;

        let mut add = self.connection.prepare_cached(
            "INSERT INTO inherited (cluster, hour, number, duties) VALUES (?1, ?2, ?3, 1)
             ON CONFLICT DO UPDATE SET duties = duties + 1",
        )?;
        for operator in absent {
            add.execute(params![cluster, hour, operator])?;
        }
        Ok(())
    }

    fn trends(
        &self,
        cluster: ClusterId,
        validators: bool,
        now_ms: u64,
    ) -> rusqlite::Result<TrendsReply> {
        // The first hour of the first day.
        let from = number((now_ms / DAY_MS).saturating_sub(DAYS - 1) * 24);
        let since = "SELECT min(since_ms) FROM validator_earnings WHERE cluster = ?1";
        let since: Option<i64> =
            self.connection.query_row(since, [cluster.as_bytes().as_slice()], |row| row.get(0))?;
        Ok(TrendsReply {
            days: self.earned_days(cluster)?,
            operators: self.operator_days(cluster, from)?,
            validators: if validators {
                self.validator_figures(cluster, from)?
            } else {
                Vec::new()
            },
            validators_since_ms: since.map(unsigned),
        })
    }

    /// Runs a query whose two parameters are a cluster and a lower bound, and maps its rows with
    /// `read`.
    fn rows<T>(
        &self,
        query: &str,
        cluster: ClusterId,
        from: i64,
        read: impl FnMut(&Row<'_>) -> rusqlite::Result<T>,
    ) -> rusqlite::Result<Vec<T>> {
        self.connection
            .prepare(query)?
            .query_map(params![cluster.as_bytes().as_slice(), from], read)?
            .collect()
    }

    /// Returns the earnings for each day since the first balances, oldest first.
    pub(super) fn earned_days(&self, cluster: ClusterId) -> rusqlite::Result<Vec<EarnedDay>> {
        let days = format!(
            "SELECT hour / 24, sum(earned), sum(withdrawn), sum(deposited), sum(moved),
                sum((unknown > 0) * (hour - since + 1)), min(since), max({HAS_ESTIMATE})
             FROM earnings WHERE cluster = ?1 AND hour >= ?2 GROUP BY 1 ORDER BY 1"
        );
        self.rows(&days, cluster, 0, |row| {
            let gwei = |column| row.get(column).map(unsigned).map(Gwei::new);
            let withdrawn = gwei(2)?;
            let deposited = gwei(3)?;
            let moved = gwei(4)?;
            let earned = Earned {
                gwei: row.get(1)?,
                withdrawn,
                deposited,
                moved,
                unknown_hours: clamp(row.get(5)?),
                estimated: row.get(7)?,
            };
            let since_ms = unsigned(row.get(6)?).saturating_mul(DAY_MS / 24);
            Ok(EarnedDay {
                from_ms: unsigned(row.get(0)?).saturating_mul(DAY_MS),
                since_ms,
                earned,
            })
        })
    }

    /// Returns each operator's statistics for each day since the hour `from`.
    fn operator_days(&self, cluster: ClusterId, from: i64) -> rusqlite::Result<Vec<OperatorDay>> {
        // `counts` gathers the hourly rows for each operator. Its `absent` column has the duties
        // that only count for that operator, from `absences` and `inherited`. Its last branch makes
        // sure that an operator gets a row even on a day without any signatures. `due` has each
        // day's duties that count for all operators.
        let days = "WITH
            counts (hour, number, signed, absent, samples, sum_ms) AS (
                SELECT hour, number, signed, 0, 0, 0 FROM operators WHERE cluster = ?1 AND hour >= ?2
                UNION ALL SELECT hour, operator, 0, duties, 0, 0 FROM absences WHERE cluster = ?1 AND hour >= ?2
                UNION ALL SELECT hour, number, 0, duties, 0, 0 FROM inherited WHERE cluster = ?1 AND hour >= ?2 AND number > 0
                UNION ALL SELECT hour, number, 0, 0, samples, sum_ms FROM latencies WHERE cluster = ?1 AND hour >= ?2
                UNION ALL SELECT hour, number, 0, 0, 0, 0 FROM hours, (SELECT DISTINCT number FROM operators WHERE cluster = ?1)
                    WHERE cluster = ?1 AND hour >= ?2),
            due (day, duties) AS (SELECT hour / 24, sum(duties) FROM (
                SELECT hour, duties FROM hours WHERE cluster = ?1
                UNION ALL SELECT hour, -duties FROM inherited WHERE cluster = ?1 AND number = 0) GROUP BY 1)
            SELECT hour / 24, number, sum(signed), sum(absent) + coalesce(max(duties), 0), sum(sum_ms) / sum(samples)
            FROM counts LEFT JOIN due ON day = hour / 24 GROUP BY 1, 2 ORDER BY 1, 2";
        self.rows(days, cluster, from, |row| {
            Ok(OperatorDay {
                from_ms: unsigned(row.get(0)?).saturating_mul(DAY_MS),
                number: row.get(1)?,
                signed: clamp(row.get(2)?),
                of: clamp(row.get(3)?),
                rtt_ms: row.get::<_, Option<i64>>(4)?.map(clamp),
            })
        })
    }

    /// Returns the figures for each validator in the last balances. Attestations are counted since
    /// the hour `from`, and earnings over all time.
    fn validator_figures(
        &self,
        cluster: ClusterId,
        from: i64,
    ) -> rusqlite::Result<Vec<ValidatorFigures>> {
        let results = "SELECT validator, sum(done), sum(missed) FROM validators WHERE cluster = ?1 AND hour >= ?2 GROUP BY 1";
        let results = self.rows(results, cluster, from, |row| {
            Ok((row.get(0)?, [clamp(row.get(1)?), clamp(row.get(2)?)]))
        })?;

        let earned = "SELECT validator, earned FROM validator_earnings WHERE cluster = ?1 AND since_ms >= ?2";
        let earned = self.rows(earned, cluster, 0, |row| Ok((row.get(0)?, row.get(1)?)))?;
        let results = BTreeMap::<i64, [u32; 2]>::from_iter(results);
        let earned = BTreeMap::<i64, i64>::from_iter(earned);

        let figures = |(index, balance): (ValidatorIndex, Gwei)| {
            let [done, missed] = results.get(&number(index.get())).copied().unwrap_or_default();
            ValidatorFigures {
                index,
                balance,
                earned: earned.get(&number(index.get())).copied(),
                done,
                missed,
            }
        };
        Ok(self
            .balances(cluster)?
            .into_iter()
            .flat_map(|balances| balances.validators)
            .map(figures)
            .collect())
    }
}

fn unsigned(number: i64) -> u64 {
    u64::try_from(number).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use hearth_api::duty::{DutyOutcome, DutyRecord, Trace};
    use hearth_api::history::{HistoryRequest, Period};
    use hearth_status::Settlement;
    use hearth_types::{DutyKind, Slot};

    use super::super::{BalanceUpdate, Balances, ClusterReplacement};
    use super::*;

    const CLUSTER: ClusterId = ClusterId::new([1; 32]);
    const DAY: u64 = 20_000 * DAY_MS;

    fn store() -> (tempfile::TempDir, Store) {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(&folder.path().join("history.sqlite")).unwrap();
        (folder, store)
    }

    #[test]
    fn earnings_are_added_up_by_day_and_by_validator() {
        let (_folder, mut store) = store();
        let [seven, eight] = [7, 8].map(ValidatorIndex::new);
        let mut from_ms = DAY;
        for (hours, earned) in
            [(0, None), (1, Some([30, -4])), (2, Some([20, 6])), (24, None), (25, Some([5, 5]))]
        {
            let at_ms = DAY + hours * HOUR_MS;
            let validators = [(seven, Gwei::new(32)), (eight, Gwei::new(31))].into();
            let update = BalanceUpdate {
                balances: Balances {
                    at_ms,
                    validators,
                    stakes: BTreeMap::new(),
                    miss: None,
                    earliest_withdrawal: None,
                    milestones: Default::default(),
                },
                from_ms: std::mem::replace(&mut from_ms, at_ms),
                result: earned.map(|[one, other]| Settlement {
                    earned: one + other,
                    ..Settlement::default()
                }),
                each: earned
                    .into_iter()
                    .flat_map(|earned| [seven, eight].into_iter().zip(earned))
                    .collect(),
            };
            store.store_balances(CLUSTER, &update).unwrap();
        }
        let new = ClusterId::new([2; 32]);
        store.follow(&ClusterReplacement { old: CLUSTER, new, numbers: BTreeMap::new() }).unwrap();
        let trends = store.trends(new, true, from_ms).unwrap();
        let days: Vec<_> = trends
            .days
            .iter()
            .map(|day| (day.from_ms, day.earned.gwei, day.earned.unknown_hours))
            .collect();
        assert_eq!(days, [(DAY, 52, 0), (DAY + DAY_MS, 10, 23)]);
        let each: Vec<_> =
            trends.validators.iter().map(|it| (it.index, it.balance.get(), it.earned)).collect();
        assert_eq!(
            (each, trends.validators_since_ms),
            (vec![(seven, 32, Some(55)), (eight, 31, Some(7))], Some(DAY))
        );
    }

    #[test]
    fn duties_of_a_new_operator_count_from_its_change() {
        let (_folder, mut store) = store();
        let hour = DAY / HOUR_MS;
        let id = |generation| ClusterId::new([generation; 32]);
        // Each generation has 10 duties in the same hour. Then operator 1 leaves, and a new one
        // becomes number 3.
        for generation in 1..=3 {
            let numbers = BTreeMap::from([(2, 1), (3, 2)]);
            let change =
                ClusterReplacement { old: id(generation - 1), new: id(generation), numbers };
            store.follow(&change).unwrap();
            let key = format!("x'{}', {hour}", format!("0{generation}").repeat(32));
            let rows = format!(
                "INSERT INTO hours VALUES ({key}, 10) ON CONFLICT DO UPDATE SET duties = duties + 10;
                 INSERT INTO operators VALUES ({key}, 1, 9), ({key}, 2, 9), ({key}, 3, 9)
                     ON CONFLICT DO UPDATE SET signed = signed + 9;"
            );
            store.connection.execute_batch(&rows).unwrap();
            store.follow(&change).unwrap();
        }
        let expected = [(27, 30), (18, 20), (9, 10)];
        let days = store.trends(id(3), false, DAY).unwrap().operators;
        assert_eq!(Vec::from_iter(days.iter().map(|day| (day.signed, day.of))), expected);
        let request = HistoryRequest { cluster: Some(id(3)), period: Period::Day };
        let totals = store.history(&request, DAY + HOUR_MS).unwrap().operators;
        assert_eq!(Vec::from_iter(totals.iter().map(|total| (total.signed, total.of))), expected);
    }

    #[test]
    fn duty_without_a_decision_lowers_only_the_uptime_of_the_absent_operators() {
        let (_folder, mut store) = store();
        let duty = |slot: u64, signers: Vec<u8>| DutyRecord {
            cluster: CLUSTER,
            slot: Slot::new(slot),
            kind: DutyKind::Attester,
            due_ms: DAY + slot * HOUR_MS,
            validator_count: 1,
            validators: vec![ValidatorIndex::new(7)],
            trace: Trace::default(),
            leader: None,
            round: None,
            signers,
            outcome: DutyOutcome::Sent,
            on_chain: None,
        };
        store.keep(&duty(0, vec![1, 2, 3, 4])).unwrap();
        for slot in [1, 2] {
            store.keep(&duty(slot, Vec::new())).unwrap();
            store.add_undecided(CLUSTER, DAY + slot * HOUR_MS, &[3, 4]).unwrap();
        }

        let new = ClusterId::new([2; 32]);
        let expected = [(1, 1), (1, 1), (1, 3), (1, 3)];
        for cluster in [CLUSTER, new] {
            if cluster == new {
                let numbers = (1..=4).map(|number| (number, number)).collect();
                store.follow(&ClusterReplacement { old: CLUSTER, new, numbers }).unwrap();
            }
            let days = store.trends(cluster, false, DAY).unwrap().operators;
            assert_eq!(Vec::from_iter(days.iter().map(|day| (day.signed, day.of))), expected);
            let request = HistoryRequest { cluster: Some(cluster), period: Period::Day };
            let totals = store.history(&request, DAY + 3 * HOUR_MS).unwrap().operators;
            assert_eq!(
                Vec::from_iter(totals.iter().map(|total| (total.signed, total.of))),
                expected
            );
        }
    }

    #[test]
    fn operator_has_its_signatures_and_its_mean_latency_on_each_day() {
        let (_folder, store) = store();
        let hour = DAY / HOUR_MS;
        let cluster = format!("x'{}'", "01".repeat(32));
        let next = hour + 24;
        let old = hour - 29 * 24;
        let rows = format!(
            "INSERT INTO hours VALUES ({cluster}, {old}, 9), ({cluster}, {hour}, 10), ({cluster}, {hour} + 1, 10), ({cluster}, {next}, 10);
             INSERT INTO operators VALUES ({cluster}, {old}, 1, 9), ({cluster}, {hour}, 1, 10), ({cluster}, {hour} + 1, 1, 10),
                 ({cluster}, {hour}, 2, 7), ({cluster}, {next}, 1, 10);
             INSERT INTO absences VALUES ({cluster}, {next} + 1, 1, 5, 0);"
        );
        store.connection.execute_batch(&rows).unwrap();
        for (at_ms, ms) in [(DAY, 20), (DAY, 30), (DAY + HOUR_MS, 70)] {
            store.add_latencies(CLUSTER, at_ms, &[(2, ms)].into()).unwrap();
        }
        let days = store.trends(CLUSTER, false, DAY + DAY_MS).unwrap().operators;
        let days: Vec<_> = days
            .iter()
            .map(|it| (it.from_ms - DAY, it.number, it.signed, it.of, it.rtt_ms))
            .collect();
        let expected = [
            (0, 1, 20, 20, None),
            (0, 2, 7, 20, Some(40)),
            (DAY_MS, 1, 10, 15, None),
            (DAY_MS, 2, 0, 10, None),
        ];
        assert_eq!(days, expected);
    }
}
