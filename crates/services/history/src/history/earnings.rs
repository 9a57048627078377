//! Stores hourly earnings, and the validators' latest balances.
//!
//! Rows are never removed, because the total covers all time. That adds up to 8,760 rows a year.

use std::collections::BTreeMap;

use hearth_api::earnings::{Earned, EarningsView, FirstBlock, MissCost, PaidBack};
use hearth_api::history::Period;
use hearth_status::Settlement;
use hearth_types::{ClusterId, DutyKind, Epoch, Gwei, HOUR_MS, ValidatorIndex};
use rusqlite::{OptionalExtension as _, params};
use serde::{Deserialize, Serialize};

use super::store::{Store, clamp, number};

/// A row of `earnings` covers the hours from `since` to `hour`. The two only differ if the node was
/// off. `unknown` counts the updates in the row whose earnings aren't known.
///
/// The index is for finding missed blocks.
pub(super) const TABLES: &str = "
    CREATE TABLE IF NOT EXISTS earnings (
        cluster BLOB NOT NULL, hour INTEGER NOT NULL, since INTEGER NOT NULL,
        earned INTEGER NOT NULL, withdrawn INTEGER NOT NULL, deposited INTEGER NOT NULL, unknown INTEGER NOT NULL,
        moved INTEGER NOT NULL DEFAULT 0, estimated INTEGER,
        PRIMARY KEY (cluster, hour, since)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS balances (
        cluster BLOB NOT NULL PRIMARY KEY, first_ms INTEGER NOT NULL, last_ms INTEGER NOT NULL,
        balances TEXT NOT NULL) WITHOUT ROWID;
    CREATE INDEX IF NOT EXISTS missed_duties ON duties (cluster, kind, hour) WHERE missed > 0;
";

/// An SQL expression for whether a row of `earnings` includes an estimate. Earlier versions leave
/// the `estimated` column empty, and always estimate when stake is deposited or moved.
pub(super) const HAS_ESTIMATE: &str = "coalesce(estimated, deposited > 0 OR moved > 0)";

/// Balances of a cluster's validators in the state of a slot.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Balances {
    /// Start of the slot.
    pub at_ms: u64,
    /// Balance of each validator that the chain knows.
    pub validators: BTreeMap<ValidatorIndex, Gwei>,
    /// Effective balances of the same validators.
    #[serde(default)]
    pub stakes: BTreeMap<ValidatorIndex, Gwei>,
    /// Cost of missed duties, if it is known.
    pub miss: Option<MissCost>,
    /// The first epoch in which any of the validators could receive a requested partial withdrawal.
    /// `None` if it's unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earliest_withdrawal: Option<Epoch>,
    #[serde(default)]
    pub milestones: Milestones,
}

/// One-time events in the life of a cluster's validators: their first block, and their final
/// payouts.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub struct Milestones {
    pub(crate) proposals: Proposals,
    /// The sum of the payouts that the balances confirm, with an empty `sentence`. Earlier versions
    /// only store this sum.
    pub(crate) paid_back: Option<PaidBack>,
    /// Withdrawal that has emptied each validator.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) payouts: BTreeMap<ValidatorIndex, PaidBack>,
}

/// Whether a cluster's validators have ever proposed a block, and if so, which was the first.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Proposals {
    #[default]
    Unknown,
    Never,
    Since(FirstBlock),
}

/// New balances, with the earnings since the previous ones.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BalanceUpdate {
    /// New balances.
    pub balances: Balances,
    /// The time of the previous balances. If there are none, it's the time of the new ones.
    pub from_ms: u64,
    /// Earnings of all validators. `None`: not known.
    pub result: Option<Settlement>,
    /// Each validator's share of the earnings in `result`: its rewards minus penalties.
    pub each: BTreeMap<ValidatorIndex, i64>,
}

impl Store {
    /// Last balances.
    pub(crate) fn balances(&self, cluster: ClusterId) -> rusqlite::Result<Option<Balances>> {
        let balances = "SELECT balances FROM balances WHERE cluster = ?1";
        let cluster = params![cluster.as_bytes().as_slice()];
        let text: Option<String> =
            self.connection.query_row(balances, cluster, |row| row.get(0)).optional()?;
        Ok(text.and_then(|text| serde_json::from_str(&text).ok()))
    }

    /// Stores new balances, and the earnings since the previous ones. Balances that aren't newer
    /// than the stored ones are ignored.
    pub(crate) fn store_balances(
        &mut self,
        cluster: ClusterId,
        update: &BalanceUpdate,
    ) -> rusqlite::Result<()> {
        // The cached total is about to change.
        self.earned.remove(&cluster);
        let BalanceUpdate { balances, from_ms, result, each } = update;
        let text = serde_json::to_string(balances)
            .map_err(|error| rusqlite::Error::ToSqlConversionFailure(Box::new(error)))?;
        let cluster = cluster.as_bytes().as_slice();
        let at_ms = balances.at_ms;

        let transaction = self.connection.transaction()?;
        let last: Option<i64> = transaction
            .query_row("SELECT last_ms FROM balances WHERE cluster = ?1", params![cluster], |row| {
                row.get(0)
            })
            .optional()?;

        // The first balances have no earnings to record.
        if let Some(last) = last {
            if last >= number(at_ms) {
                return Ok(());
            }

            // If the update doesn't start at the stored balances, one in between was lost. The
            // earnings for the whole time since then are unknown.
            let result = if last == number(*from_ms) { *result } else { None };
            if result.is_some() {
                super::trends::add_earnings(&transaction, cluster, *from_ms, each)?;
            }

            let hour = at_ms / HOUR_MS;
            let from_ms = u64::try_from(last).unwrap_or_default();
            // A short interval counts for the hour in which it ends, even if it began in the one
            // before.
            let since =
                if at_ms.saturating_sub(from_ms) < HOUR_MS { hour } else { from_ms / HOUR_MS };
            let Settlement { earned, withdrawn, moved, deposited, is_estimate } =
                result.unwrap_or_default();

            transaction.execute(
                &format!("INSERT INTO earnings (cluster, hour, since, earned, withdrawn, deposited, unknown, moved, estimated)
                 VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)
                 ON CONFLICT DO UPDATE SET earned = earned + ?4, withdrawn = withdrawn + ?5,
                     deposited = deposited + ?6, unknown = unknown + ?7, moved = moved + ?8,
                     estimated = {HAS_ESTIMATE} OR ?9"),
                params![
                    cluster,
                    number(hour),
                    number(since),
                    earned,
                    number(withdrawn.get()),
                    number(deposited.get()),
                    result.is_none(),
                    number(moved.get()),
                    is_estimate
                ],
            )?;
        }

        transaction.execute(
            "INSERT INTO balances (cluster, first_ms, last_ms, balances) VALUES (?1, ?2, ?2, ?3)
             ON CONFLICT DO UPDATE SET last_ms = ?2, balances = ?3",
            params![cluster, number(at_ms), text],
        )?;
        transaction.commit()
    }

    /// Balance and earnings, without their texts.
    pub(crate) fn earnings(
        &mut self,
        cluster: ClusterId,
        now_ms: u64,
    ) -> rusqlite::Result<EarningsView> {
        let Some(Balances { at_ms, validators, miss, milestones, .. }) = self.balances(cluster)?
        else {
            return Ok(EarningsView::default());
        };

        let first = "SELECT first_ms FROM balances WHERE cluster = ?1";
        let first: i64 =
            self.connection
                .query_row(first, params![cluster.as_bytes().as_slice()], |row| row.get(0))?;

        // A period starts at a full hour, and includes the current one.
        let since = |period: Period| now_ms.saturating_sub(period.length_ms()) / HOUR_MS + 1;
        let balance =
            validators.values().fold(0, |sum: u64, balance| sum.saturating_add(balance.get()));
        Ok(EarningsView {
            balance: Some(Gwei::new(balance)),
            at_ms,
            day: self.earned_since(cluster, since(Period::Day))?,
            week: self.earned_since(cluster, since(Period::Week))?,
            total: self.earned_in_total(cluster)?,
            since_ms: u64::try_from(first).unwrap_or_default(),
            missed_blocks: self.missed_blocks(cluster, since(Period::Week))?,
            miss,
            paid_back: milestones.paid_back,
            first_block: if let Proposals::Since(first) = milestones.proposals {
                Some(first)
            } else {
                None
            },
            ..EarningsView::default()
        })
    }

    /// Returns the earnings since the first balances. The result is cached until it changes,
    /// because the query has to read years of rows.
    fn earned_in_total(&mut self, cluster: ClusterId) -> rusqlite::Result<Earned> {
        if let Some(known) = self.earned.get(&cluster) {
            return Ok(*known);
        }
        let earned = self.earned_since(cluster, 0)?;
        self.earned.insert(cluster, earned);
        Ok(earned)
    }

    /// Returns the earnings since the start of the hour `from`.
    fn earned_since(&self, cluster: ClusterId, from: u64) -> rusqlite::Result<Earned> {
        let range = params![cluster.as_bytes().as_slice(), number(from)];
        let sums = format!(
            "SELECT coalesce(sum(earned), 0), coalesce(sum(withdrawn), 0), coalesce(sum(deposited), 0),
             coalesce(sum(moved), 0), coalesce(max({HAS_ESTIMATE}), 0)
             FROM earnings WHERE cluster = ?1 AND hour >= ?2 AND since >= ?2"
        );

        // A row that begins before the period can't be split, so its hours count as unknown too.
        let unknown = "SELECT coalesce(sum(hour - max(since, ?2) + 1), 0) FROM earnings
             WHERE cluster = ?1 AND hour >= ?2 AND (unknown > 0 OR since < ?2)";
        let unknown_hours =
            self.connection.query_row(unknown, range, |row| row.get(0).map(clamp))?;

        let gwei = |amount: i64| Gwei::new(u64::try_from(amount).unwrap_or_default());
        self.connection.query_row(&sums, range, |row| {
            let withdrawn = gwei(row.get(1)?);
            let deposited = gwei(row.get(2)?);
            Ok(Earned {
                gwei: row.get(0)?,
                withdrawn,
                moved: gwei(row.get(3)?),
                deposited,
                unknown_hours,
                estimated: row.get(4)?,
            })
        })
    }

    fn missed_blocks(&self, cluster: ClusterId, from: u64) -> rusqlite::Result<u32> {
        let missed = "SELECT count(*) FROM duties INDEXED BY missed_duties
             WHERE cluster = ?1 AND hour >= ?2 AND kind = ?3 AND missed > 0";
        let block =
            params![cluster.as_bytes().as_slice(), number(from), DutyKind::Proposer.number()];
        self.connection.query_row(missed, block, |row| row.get(0).map(clamp))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: ClusterId = ClusterId::new([1; 32]);
    /// A full day since 1970.
    const DAY: u64 = 20_000 * 24 * HOUR_MS;
    const EPOCH_MS: u64 = 384_000;

    fn update(from_ms: u64, at_ms: u64, earned: Option<i64>) -> BalanceUpdate {
        let validators = [(7, 32_000_000_000), (8, 31_000_000_000)];
        let validators =
            validators.map(|(index, balance)| (ValidatorIndex::new(index), Gwei::new(balance)));
        let validators = validators.into();
        let miss = Some(MissCost::default());
        let balances = Balances {
            at_ms,
            validators,
            stakes: BTreeMap::new(),
            miss,
            earliest_withdrawal: None,
            milestones: Default::default(),
        };
        let result = earned.map(|earned| Settlement {
            earned,
            withdrawn: Gwei::new(5),
            moved: Gwei::new(2),
            deposited: Gwei::new(3),
            is_estimate: false,
        });
        BalanceUpdate { balances, from_ms, result, each: BTreeMap::new() }
    }

    fn store() -> (tempfile::TempDir, Store) {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(&folder.path().join("history.sqlite")).unwrap();
        (folder, store)
    }

    #[test]
    fn earnings_are_summed_by_day_week_and_in_total() {
        let (folder, mut store) = store();
        assert_eq!(store.earnings(CLUSTER, DAY).unwrap(), EarningsView::default());
        let mut from_ms = DAY;
        // One epoch on each of three days, and one four weeks later.
        for at_ms in [0, 1, 2]
            .map(|day| DAY + day * 24 * HOUR_MS)
            .into_iter()
            .chain([DAY + 30 * 24 * HOUR_MS])
        {
            for at_ms in [at_ms, at_ms + EPOCH_MS] {
                store.store_balances(CLUSTER, &update(from_ms, at_ms, Some(100))).unwrap();
                from_ms = at_ms;
            }
        }
        drop(store);
        let mut store = Store::open(&folder.path().join("history.sqlite")).unwrap();
        let now_ms = DAY + 30 * 24 * HOUR_MS + EPOCH_MS;
        let view = store.earnings(CLUSTER, now_ms).unwrap();
        assert_eq!(
            (view.balance, view.since_ms, view.at_ms),
            (Some(Gwei::new(63_000_000_000)), DAY, now_ms)
        );
        let sums = |earned: Earned| (earned.gwei, earned.withdrawn.get(), earned.deposited.get());
        assert_eq!(sums(view.total), (700, 35, 21), "the first balances have no earnings");
        assert_eq!((sums(view.day), sums(view.week)), ((100, 5, 3), (100, 5, 3)));
        // The node was off for four weeks. What was earned in the last of them is not known.
        assert_eq!(
            (view.day.unknown_hours, view.week.unknown_hours, view.total.unknown_hours),
            (24, 168, 0)
        );
    }

    #[test]
    fn milestones_outlast_a_restart_and_are_unknown_in_an_earlier_file() {
        let (folder, mut store) = store();
        let mut first = update(DAY, DAY, None);
        let block = FirstBlock { at_ms: DAY, ..FirstBlock::default() };
        let paid_back = Some(PaidBack { gwei: Gwei::new(33), ..PaidBack::default() });
        let payouts = paid_back.iter().map(|paid| (ValidatorIndex::new(7), paid.clone())).collect();
        first.balances.milestones = Milestones {
            proposals: Proposals::Since(block),
            paid_back: paid_back.clone(),
            payouts,
        };
        store.store_balances(CLUSTER, &first).unwrap();
        drop(store);
        let mut store = Store::open(&folder.path().join("history.sqlite")).unwrap();
        let view = store.earnings(CLUSTER, DAY).unwrap();
        assert_eq!((view.first_block, view.paid_back), (Some(block), paid_back));
        assert_eq!(store.balances(CLUSTER).unwrap(), Some(first.balances));

        let earlier: Balances =
            serde_json::from_str(r#"{"at_ms":1,"validators":{},"miss":null}"#).unwrap();
        assert_eq!(earlier.milestones.proposals, Proposals::Unknown);
    }

    #[test]
    fn earnings_from_before_the_column_for_consolidations_are_kept() {
        let (folder, mut store) = store();
        for at_ms in [DAY, DAY + EPOCH_MS] {
            store.store_balances(CLUSTER, &update(DAY, at_ms, Some(100))).unwrap();
        }
        store.connection.execute_batch("ALTER TABLE earnings DROP COLUMN moved").unwrap();
        drop(store);
        let mut store = Store::open(&folder.path().join("history.sqlite")).unwrap();
        store
            .store_balances(CLUSTER, &update(DAY + EPOCH_MS, DAY + 2 * EPOCH_MS, Some(100)))
            .unwrap();
        let total = store.earnings(CLUSTER, DAY + 2 * EPOCH_MS).unwrap().total;
        assert_eq!((total.gwei, total.withdrawn.get(), total.moved.get()), (200, 10, 2));
    }

    #[test]
    fn estimate_stays_marked_also_in_a_file_from_before_its_column() {
        for (is_estimate, is_older) in [(false, false), (true, false), (false, true)] {
            let (folder, mut store) = store();
            store.store_balances(CLUSTER, &update(DAY, DAY, None)).unwrap();
            let mut second = update(DAY, DAY + EPOCH_MS, Some(100));
            second.result.as_mut().unwrap().is_estimate = is_estimate;
            store.store_balances(CLUSTER, &second).unwrap();
            if is_older {
                store
                    .connection
                    .execute_batch("ALTER TABLE earnings DROP COLUMN estimated")
                    .unwrap();
            }
            drop(store);

            let mut store = Store::open(&folder.path().join("history.sqlite")).unwrap();
            let expected = Some(is_estimate || is_older);
            assert_eq!(store.earned_since(CLUSTER, 0).unwrap().estimated, expected);
            store
                .store_balances(CLUSTER, &update(DAY + EPOCH_MS, DAY + 2 * EPOCH_MS, Some(100)))
                .unwrap();
            assert_eq!(store.earned_days(CLUSTER).unwrap()[0].earned.estimated, expected);
        }
    }

    #[test]
    fn time_without_a_result_is_unknown() {
        let hour = |hours: u64| DAY + hours * HOUR_MS;
        let known = |store: &mut Store, now_ms| {
            let Earned { gwei, unknown_hours, .. } = store.earnings(CLUSTER, now_ms).unwrap().day;
            (gwei, unknown_hours)
        };
        for (name, updates, expected) in [
            (
                "all known",
                vec![update(hour(0), hour(1), Some(7)), update(hour(1), hour(2), Some(7))],
                (14, 0),
            ),
            ("off for hours", vec![update(hour(0), hour(5), Some(70))], (70, 0)),
            ("off, and the result is not known", vec![update(hour(0), hour(5), None)], (0, 6)),
            ("an update was lost", vec![update(hour(1), hour(2), Some(7))], (0, 3)),
            ("the same balances twice", vec![update(hour(0), hour(1), Some(7)); 2], (7, 0)),
        ] {
            let (_folder, mut store) = store();
            store.store_balances(CLUSTER, &update(hour(0), hour(0), None)).unwrap();
            updates.iter().for_each(|update| store.store_balances(CLUSTER, update).unwrap());
            assert_eq!(known(&mut store, hour(6)), expected, "{name}");
        }
    }

    #[test]
    fn total_includes_each_new_booking() {
        let (_folder, mut store) = store();
        let hour = |hours: u64| DAY + hours * HOUR_MS;
        for (hours, earned) in [(0, None), (1, Some(7)), (1, Some(7)), (2, Some(-3)), (3, None)] {
            store
                .store_balances(CLUSTER, &update(hour(hours) - HOUR_MS, hour(hours), earned))
                .unwrap();
            for now_ms in [hour(hours), hour(hours + 1)] {
                let total = store.earnings(CLUSTER, now_ms).unwrap().total;
                assert_eq!(total, store.earned_since(CLUSTER, 0).unwrap(), "at hour {hours}");
            }
        }
        assert_eq!(store.earnings(CLUSTER, hour(4)).unwrap().total.gwei, 4);
    }

    #[test]
    fn missed_blocks_of_a_week_are_counted() {
        let (_folder, mut store) = store();
        store.store_balances(CLUSTER, &update(DAY, DAY, None)).unwrap();
        let block = DutyKind::Proposer.number();
        let attestation = DutyKind::Attester.number();
        let hour = DAY / HOUR_MS;
        for (slot, kind, hour, missed) in [
            (1, block, hour, true),
            (2, block, hour, false),
            (3, attestation, hour, true),
            (4, block, hour - 7 * 24, true),
        ] {
            let duty = params![CLUSTER.as_bytes().as_slice(), slot, kind, number(hour), missed];
            let insert = "INSERT INTO duties VALUES (?1, ?2, ?3, ?4, ?5, '')";
            store.connection.execute(insert, duty).unwrap();
        }
        assert_eq!(store.earnings(CLUSTER, DAY).unwrap().missed_blocks, 1);
    }

    #[test]
    fn balances_survive_a_restart() {
        let (folder, mut store) = store();
        assert_eq!(store.balances(CLUSTER).unwrap(), None);
        let update = update(DAY, DAY, None);
        store.store_balances(CLUSTER, &update).unwrap();
        drop(store);
        let store = Store::open(&folder.path().join("history.sqlite")).unwrap();
        assert_eq!(store.balances(CLUSTER).unwrap(), Some(update.balances));
    }
}
