//! Hourly sums of attestations and their rewards, alongside the whole network's, for comparing
//! performance.
//!
//! A row belongs to either a cluster or a *watched* validator, which the user tracks without
//! holding its key. A cluster's rows are never removed, because later ones are compared with them.
//! That adds up to 8,760 rows a year.
//!
//! The table is separate from the main ones, so that older versions can still open the file.

use std::collections::BTreeMap;
use std::ops::Range;

use hearth_api::error::UiError;
use hearth_api::performance::{PerformanceReply, VoteStep, VoteSums};
use hearth_text::text;
use hearth_types::{ClusterId, HOUR_MS, ValidatorIndex};
use rusqlite::{Connection, Row, params};

use super::store::{Store, number};

/// The column `whose` holds a [`DutyOwner::key`].
pub(super) const TABLE: &str = "
    CREATE TABLE IF NOT EXISTS compared (
        whose BLOB NOT NULL, hour INTEGER NOT NULL, votes INTEGER NOT NULL, on_time INTEGER NOT NULL,
        network_votes INTEGER NOT NULL, network_on_time INTEGER NOT NULL, rewarded INTEGER NOT NULL,
        earned INTEGER NOT NULL, ideal INTEGER NOT NULL, saved INTEGER NOT NULL, stake INTEGER NOT NULL,
        PRIMARY KEY (whose, hour)) WITHOUT ROWID;
";

/// Columns of the sums, in the order in which [`sums`] reads them.
const SUMS: &str =
    "coalesce(sum(votes), 0), coalesce(sum(on_time), 0), coalesce(sum(network_votes), 0),
    coalesce(sum(network_on_time), 0), coalesce(sum(rewarded), 0), coalesce(sum(earned), 0),
    coalesce(sum(ideal), 0), coalesce(sum(saved), 0), coalesce(sum(stake), 0)";

/// Hours for which votes of a watched validator are stored: 13 months.
const KEPT_HOURS: u64 = 400 * 24;

/// Once a chart would have this many steps, the next longer step is used.
const MAX_STEPS: u64 = 200;
/// Lengths of a step in hours, shortest first.
const STEP_HOURS: [u64; 3] = [1, 6, 24];
/// The step in hours if all of [`STEP_HOURS`] are too short.
const WEEK: u64 = 7 * 24;

/// The cluster or watched validator that a duty belongs to.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum DutyOwner {
    /// Cluster of this node.
    Cluster(ClusterId),
    /// Watched validator, whose key this node does not need.
    Watched(ValidatorIndex),
}

impl DutyOwner {
    /// The owner's key in the table: a 32-byte lock hash, or an 8-byte validator index.
    fn key(&self) -> Vec<u8> {
        match self {
            Self::Cluster(lock) => lock.as_bytes().to_vec(),
            Self::Watched(validator) => validator.get().to_be_bytes().to_vec(),
        }
    }
}

/// Refuses a start time that is in the future.
pub(super) fn check_start((since_ms, now_ms): (Option<u64>, u64)) -> Result<(), UiError> {
    if since_ms.is_some_and(|since_ms| since_ms > now_ms) {
        return Err(UiError::value_refused(text!("performance.future")));
    }
    Ok(())
}

impl Store {
    /// Adds `change` to the hour that contains `at_ms`. For a watched validator, this also removes
    /// rows that are more than [`KEPT_HOURS`] older.
    pub(crate) fn add_votes(
        &self,
        owner: DutyOwner,
        at_ms: u64,
        change: &VoteSums,
    ) -> rusqlite::Result<()> {
        let key = owner.key();
        let hour = at_ms / HOUR_MS;
        if let DutyOwner::Watched(_) = owner {
            let old = "DELETE FROM compared WHERE whose = ?1 AND hour < ?2";
            self.connection.execute(old, params![key, number(hour.saturating_sub(KEPT_HOURS))])?;
        }
        add(&self.connection, &key, hour, change)
    }

    /// Returns a cluster's sums from `since_ms` on, and those from before it, without any text.
    /// `since_ms` defaults to the cluster's first attestation.
    pub(crate) fn performance(
        &self,
        cluster: ClusterId,
        (since_ms, now_ms): (Option<u64>, u64),
    ) -> rusqlite::Result<PerformanceReply> {
        let owner = DutyOwner::Cluster(cluster);
        let Some(first) = self.first_hour(owner)? else { return Ok(PerformanceReply::default()) };
        let since = since_ms.map_or(first, |since_ms| since_ms / HOUR_MS);
        let end = now_ms / HOUR_MS + 1;

        // If the cluster has no earlier attestations, compare it with watched validators instead.
        let mut before = self.votes_in(owner, 0..since)?;
        let watched =
            if before.votes == 0 { self.watched_before(cluster, since)? } else { Vec::new() };
        let mut parts = vec![(owner, end)];
        for validator in &watched {
            let part = DutyOwner::Watched(*validator);
            before = before + self.votes_in(part, 0..since)?;
            parts.push((part, since));
        }

        Ok(PerformanceReply {
            since_ms: since.saturating_mul(HOUR_MS),
            until_ms: now_ms,
            after: self.votes_in(owner, since..end)?,
            before,
            watched,
            steps: self.vote_steps(&parts, end)?,
            ..PerformanceReply::default()
        })
    }

    /// Sums of all stored hours.
    pub(super) fn all_votes(&self, owner: DutyOwner) -> rusqlite::Result<VoteSums> {
        self.votes_in(owner, 0..u64::MAX)
    }

    pub(super) fn first_hour(&self, owner: DutyOwner) -> rusqlite::Result<Option<u64>> {
        let first = "SELECT min(hour) FROM compared WHERE whose = ?1";
        let first: Option<i64> =
            self.connection.query_row(first, params![owner.key()], |row| row.get(0))?;
        Ok(first.and_then(|hour| u64::try_from(hour).ok()))
    }

    /// Returns the sums for a range of hours since 1970.
    pub(super) fn votes_in(
        &self,
        owner: DutyOwner,
        Range { start: from, end: to }: Range<u64>,
    ) -> rusqlite::Result<VoteSums> {
        let query =
            format!("SELECT {SUMS} FROM compared WHERE whose = ?1 AND hour >= ?2 AND hour < ?3");
        let mut query = self.connection.prepare_cached(&query)?;
        query.query_row(params![owner.key(), number(from), number(to)], |row| sums(row, 0))
    }

    /// Returns the watched validators that have attestations before `hour`. If some of them have
    /// since joined the cluster, only those are returned.
    fn watched_before(
        &self,
        cluster: ClusterId,
        hour: u64,
    ) -> rusqlite::Result<Vec<ValidatorIndex>> {
        // An 8-byte key is a watched validator's.
        let mut rows = self.connection.prepare(
            "SELECT DISTINCT whose FROM compared WHERE length(whose) = 8 AND hour < ?1 AND votes > 0",
        )?;
        let watched = rows.query_map(params![number(hour)], |row| row.get::<_, [u8; 8]>(0))?;
        let watched: Vec<ValidatorIndex> = watched
            .map(|key| key.map(|key| ValidatorIndex::new(u64::from_be_bytes(key))))
            .collect::<Result<_, _>>()?;

        let members =
            self.balances(cluster)?.map(|balances| balances.validators).unwrap_or_default();
        let joined: Vec<_> =
            watched.iter().copied().filter(|one| members.contains_key(one)).collect();
        Ok(if joined.is_empty() { watched } else { joined })
    }

    /// Groups the sums of several owners into steps for a chart. Each entry of `parts` is an owner
    /// and the hour before which its rows count. `end` is the latest of those hours.
    fn vote_steps(&self, parts: &[(DutyOwner, u64)], end: u64) -> rusqlite::Result<Vec<VoteStep>> {
        // Choose the length of a step from the total time span.
        let mut from = end;
        for (owner, _) in parts {
            from = from.min(self.first_hour(*owner)?.unwrap_or(end));
        }
        let step =
            STEP_HOURS.into_iter().find(|step| (end - from) / step < MAX_STEPS).unwrap_or(WEEK);

        let mut rows = self.connection.prepare(&format!(
            "SELECT hour / {step}, {SUMS} FROM compared WHERE whose = ?1 AND hour < ?2 GROUP BY 1"
        ))?;
        let mut steps = BTreeMap::<u64, VoteSums>::new();
        for (owner, to) in parts {
            let found = rows.query_map(params![owner.key(), number(*to)], |row| {
                let past: i64 = row.get(0)?;
                let from_hour = u64::try_from(past).unwrap_or_default().saturating_mul(step);
                Ok((from_hour.saturating_mul(HOUR_MS), sums(row, 1)?))
            })?;
            for found in found {
                let (from_ms, sums) = found?;
                let sum = steps.entry(from_ms).or_default();
                *sum = *sum + sums;
            }
        }
        Ok(steps.into_iter().map(|(from_ms, sums)| VoteStep { from_ms, sums }).collect())
    }
}

/// Adds `change` to an owner's row for this hour, and creates the row if needed.
pub(super) fn add(
    connection: &Connection,
    key: &[u8],
    hour: u64,
    change: &VoteSums,
) -> rusqlite::Result<()> {
    if *change == VoteSums::default() {
        return Ok(());
    }

    let VoteSums {
        votes,
        on_time,
        network_votes,
        network_on_time,
        rewarded,
        earned,
        ideal,
        saved,
        stake,
    } = *change;
    let mut add = connection.prepare_cached(
        "INSERT INTO compared VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)
         ON CONFLICT DO UPDATE SET votes = votes + ?3, on_time = on_time + ?4, network_votes = network_votes + ?5,
             network_on_time = network_on_time + ?6, rewarded = rewarded + ?7, earned = earned + ?8,
             ideal = ideal + ?9, saved = saved + ?10, stake = stake + ?11",
    )?;
    add.execute(params![
        key,
        number(hour),
        votes,
        on_time,
        network_votes,
        network_on_time,
        rewarded,
        earned,
        ideal,
        saved,
        stake
    ])?;
    Ok(())
}

/// Reads the [`SUMS`] columns, starting at the column `first`.
fn sums(row: &Row<'_>, first: usize) -> rusqlite::Result<VoteSums> {
    Ok(VoteSums {
        votes: row.get(first)?,
        on_time: row.get(first + 1)?,
        network_votes: row.get(first + 2)?,
        network_on_time: row.get(first + 3)?,
        rewarded: row.get(first + 4)?,
        earned: row.get(first + 5)?,
        ideal: row.get(first + 6)?,
        saved: row.get(first + 7)?,
        stake: row.get(first + 8)?,
    })
}

#[cfg(test)]
mod tests {
    use hearth_types::Gwei;

    use super::*;
    use crate::history::{BalanceUpdate, Balances};

    const CLUSTER: ClusterId = ClusterId::new([1; 32]);
    const OURS: DutyOwner = DutyOwner::Cluster(CLUSTER);
    /// A full week since 1970, so that steps of every length begin here.
    const START: u64 = 2_900 * WEEK;

    fn votes(votes: i64) -> VoteSums {
        VoteSums { votes, on_time: votes - 1, earned: -7, ..VoteSums::default() }
    }

    const fn watched(index: u64) -> DutyOwner {
        DutyOwner::Watched(ValidatorIndex::new(index))
    }

    /// Store with these numbers of votes, by owner and hour after [`START`].
    fn store_with(all: &[(DutyOwner, u64, i64)]) -> (tempfile::TempDir, Store) {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(&folder.path().join("history.sqlite")).unwrap();
        for (owner, hour, count) in all {
            store.add_votes(*owner, (START + hour) * HOUR_MS, &votes(*count)).unwrap();
        }
        (folder, store)
    }

    #[test]
    fn shown_time_does_not_begin_in_the_future() {
        for (since_ms, expected) in
            [(None, true), (Some(0), true), (Some(7), true), (Some(8), false)]
        {
            assert_eq!(check_start((since_ms, 7)).is_ok(), expected, "{since_ms:?}");
        }
    }

    #[test]
    fn sums_are_divided_at_the_start_of_the_shown_time() {
        let other = DutyOwner::Cluster(ClusterId::new([2; 32]));
        let (_folder, store) = store_with(&[
            (OURS, 0, 10),
            (OURS, 0, 20),
            (OURS, 3, 30),
            (OURS, 8, 40),
            (other, 0, 99),
        ]);
        let now_ms = (START + 9) * HOUR_MS + 5;
        let parts = |since_ms: Option<u64>| {
            let reply = store.performance(CLUSTER, (since_ms, now_ms)).unwrap();
            (reply.since_ms / HOUR_MS - START, reply.before.votes, reply.after.votes)
        };
        assert_eq!(parts(None), (0, 0, 100));
        assert_eq!(parts(Some((START + 3) * HOUR_MS + 1)), (3, 30, 70));
        assert_eq!(parts(Some((START + 9) * HOUR_MS)), (9, 100, 0));
        let after = store.performance(CLUSTER, (None, now_ms)).unwrap().after;
        assert_eq!((after.on_time, after.earned), (96, -28));
    }

    #[test]
    fn watched_validators_are_the_time_before_a_cluster() {
        let (_folder, mut store) =
            store_with(&[(watched(7), 1, 10), (watched(8), 2, 20), (watched(7), 9, 5)]);
        let now_ms = (START + 12) * HOUR_MS;
        let before = |store: &Store, since_ms| {
            let PerformanceReply { before, watched, steps, .. } =
                store.performance(CLUSTER, (since_ms, now_ms)).unwrap();
            let watched: Vec<u64> = watched.iter().map(|validator| validator.get()).collect();
            (watched, before.votes, steps.len())
        };
        assert_eq!(before(&store, None), (vec![], 0, 0), "the cluster has no votes yet");
        store.add_votes(OURS, (START + 5) * HOUR_MS, &votes(40)).unwrap();
        assert_eq!(before(&store, None), (vec![7, 8], 30, 3), "without votes after the first duty");

        let balances = Balances {
            at_ms: now_ms,
            validators: BTreeMap::from([(ValidatorIndex::new(8), Gwei::new(1))]),
            stakes: BTreeMap::new(),
            miss: None,
            earliest_withdrawal: None,
            milestones: Default::default(),
        };
        store
            .store_balances(
                CLUSTER,
                &BalanceUpdate { balances, from_ms: now_ms, result: None, each: [].into() },
            )
            .unwrap();
        assert_eq!(before(&store, None), (vec![8], 20, 2), "validator 8 joined the cluster");
        let later = Some((START + 6) * HOUR_MS);
        assert_eq!(before(&store, later), (vec![], 40, 1), "the cluster has votes from before");
    }

    #[test]
    fn hours_of_a_damaged_file_are_shown_as_the_end_of_time() {
        let (_folder, store) = store_with(&[]);
        add(&store.connection, &watched(7).key(), number(u64::MAX).unsigned_abs() - 1, &votes(3))
            .unwrap();
        add(&store.connection, &OURS.key(), u64::MAX, &votes(5)).unwrap();
        let reply = store.performance(CLUSTER, (None, START * HOUR_MS)).unwrap();
        let steps: Vec<u64> = reply.steps.iter().map(|step| step.from_ms).collect();
        assert_eq!((reply.since_ms, steps), (u64::MAX, vec![u64::MAX]));
    }

    #[test]
    fn votes_of_a_watched_validator_are_removed_after_a_year() {
        let late = KEPT_HOURS + 2;
        let (_folder, store) = store_with(&[
            (watched(7), 1, 10),
            (OURS, 1, 10),
            (watched(7), late, 5),
            (OURS, late, 5),
        ]);
        let sum = |owner| store.all_votes(owner).unwrap().votes;
        assert_eq!((sum(watched(7)), sum(OURS)), (5, 15));
    }

    #[test]
    fn steps_become_longer_with_time() {
        for (name, hours, step) in [
            ("a day", 24, 1),
            ("a month", 30 * 24, 6),
            ("a quarter", 90 * 24, 24),
            ("a year", 365 * 24, WEEK),
        ] {
            let (_folder, store) = store_with(&[(OURS, 0, 2), (OURS, hours - 1, 2)]);
            let last = START + hours - 1;
            let steps = store.performance(CLUSTER, (None, last * HOUR_MS)).unwrap().steps;
            let starts: Vec<u64> = steps.iter().map(|step| step.from_ms / HOUR_MS).collect();
            assert_eq!(starts, [START, last / step * step], "{name}");
        }
    }
}
