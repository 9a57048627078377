//! Queries that list duties, and add up the duties of a period.

use hearth_api::commands::{DEFAULT_DUTIES, DutiesReply, DutiesRequest, MAX_DUTIES};
use hearth_api::duty::DutyRecord;
use hearth_api::history::{
    Effectiveness, HistoryReply, HistoryRequest, OperatorTally, Period, Step, Tally, ValidatorTally,
};
use hearth_types::{ClusterId, HOUR_MS, ValidatorIndex};
use rusqlite::params;

use super::records::{self, COLUMNS};
use super::store::{Store, clamp, number};

/// Most validators in a reply, those with the most missed duties first.
const MAX_VALIDATORS: usize = 2_000;

/// The longest time until the status view has a duty's result. The result on chain is known within
/// two epochs.
const LATE_MS: u64 = 20 * 60 * 1_000;

/// Columns of a tally, in the order in which [`tally`] reads them.
const SUMS: &str = "sum(done), sum(missed), sum(sent), sum(sent_ms), sum(included), sum(delay)";

impl Store {
    /// Latest duties that match, newest first.
    pub(crate) fn duties(&self, request: &DutiesRequest) -> rusqlite::Result<DutiesReply> {
        let mut statement = self.connection.prepare_cached(&list_query(request))?;
        let cluster = request.cluster.as_ref().map(|cluster| cluster.as_bytes().as_slice());
        let before = request.before.map_or(i64::MAX, |slot| number(slot.get()));
        let mut rows = statement.query(params![cluster, before])?;

        let limit = request
            .limit
            .map_or(DEFAULT_DUTIES, |limit| usize::try_from(limit).unwrap_or(MAX_DUTIES));
        let limit = limit.min(MAX_DUTIES);
        let mut found = Vec::new();
        // Read one more than the limit, to find out whether there are more.
        while found.len() <= limit {
            let Some(row) = rows.next()? else { break };
            let Some(record) = records::read(row)? else { continue };
            if request.wants(&record) {
                found.push(record);
            }
        }

        let more = found.len() > limit;
        found.truncate(limit);
        Ok(DutiesReply { duties: found, more })
    }

    /// Runs `read` over a cluster's duties since the hour of `since_ms`, oldest first. They are
    /// loaded one at a time, because a month can have hundreds of thousands.
    pub(crate) fn read_duties<A>(
        &self,
        cluster: ClusterId,
        since_ms: u64,
        read: impl FnOnce(&mut dyn Iterator<Item = DutyRecord>) -> A,
    ) -> rusqlite::Result<A> {
        let mut statement = self.connection.prepare_cached(&format!(
            "SELECT {COLUMNS} FROM duties WHERE cluster = ?1 AND hour >= ?2 ORDER BY slot, kind"
        ))?;
        let since = params![cluster.as_bytes().as_slice(), number(since_ms / HOUR_MS)];
        let rows = statement.query_map(since, records::read)?;

        let mut failed = None;
        // Stop at a database error, and save it for the result. `flatten` skips the records that
        // are in another version's format.
        let mut duties =
            rows.map_while(|row| row.map_err(|error| failed = Some(error)).ok()).flatten();
        let answer = read(&mut duties);
        drop(duties);
        failed.map_or(Ok(answer), Err)
    }

    /// Totals of a period.
    pub(crate) fn history(
        &self,
        request: &HistoryRequest,
        now_ms: u64,
    ) -> rusqlite::Result<HistoryReply> {
        let Span { from, step } = Span::from_period(request.period, now_ms);
        let cluster = request.cluster.as_ref().map(|cluster| cluster.as_bytes().as_slice());
        let range = params![number(from), cluster];
        const OF_PERIOD: &str = "WHERE hour >= ?1 AND (?2 IS NULL OR cluster = ?2)";

        let mut total = self.connection.query_row(
            &format!("SELECT {SUMS} FROM hour_totals {OF_PERIOD}"),
            range,
            |row| tally(row, 0),
        )?;
        total.unknown = self.unknown_since(from, request.cluster)?;

        let mut steps = self.connection.prepare(&format!(
            "SELECT (hour - ?1) / {step}, {SUMS} FROM hour_totals {OF_PERIOD} GROUP BY 1 ORDER BY 1"
        ))?;
        let steps = steps.query_map(range, |row| {
            let past: i64 = row.get(0)?;
            let from_hour =
                from.saturating_add(u64::try_from(past).unwrap_or_default().saturating_mul(step));
            Ok(Step { from_ms: from_hour.saturating_mul(HOUR_MS), tally: tally(row, 1)? })
        })?;

        // A negative index stands for duties whose validators are unknown.
        let mut validators = self.connection.prepare(&format!(
            "SELECT validator, {SUMS} FROM validators {OF_PERIOD} AND validator >= 0 GROUP BY validator \
             ORDER BY sum(missed) DESC, validator LIMIT {MAX_VALIDATORS}"
        ))?;
        let validators = validators.query_map(range, |row| {
            let index: i64 = row.get(0)?;
            let validator = ValidatorIndex::new(u64::try_from(index).unwrap_or_default());
            Ok(ValidatorTally { validator, tally: tally(row, 1)? })
        })?;

        // An operator could have signed all of the period's duties, except for those from before
        // they joined. The subquery gets that correction from `inherited`, which `trends.rs`
        // describes.
        let duties: i64 = self.connection.query_row(
            &format!("SELECT total(duties) FROM hours {OF_PERIOD}"),
            range,
            |row| row.get::<_, f64>(0).map(|total| total as i64),
        )?;
        let mut operators = self.connection.prepare(&format!(
            "SELECT number, sum(signed), (SELECT coalesce(sum(iif(number = 0, duties, -duties)), 0)
                 FROM inherited {OF_PERIOD} AND number IN (0, operators.number))
             FROM operators {OF_PERIOD} GROUP BY number ORDER BY number"
        ))?;
        let operators = operators.query_map(range, |row| {
            let signed = clamp(row.get(1)?);
            let before_joining: i64 = row.get(2)?;
            Ok(OperatorTally {
                number: row.get(0)?,
                signed,
                of: clamp(duties.saturating_sub(before_joining)),
            })
        })?;

        let mut operators = operators.collect::<Result<Vec<_>, _>>()?;
        let steps = steps.collect::<Result<_, _>>()?;
        let steps = self.with_absences(from, step, request.cluster, steps, &mut operators)?;
        Ok(HistoryReply {
            from_ms: from * HOUR_MS,
            until_ms: now_ms,
            total,
            steps,
            validators: validators.collect::<Result<_, _>>()?,
            operators,
        })
    }

    /// Returns the share of duties that were done in each period, per thousand.
    ///
    /// Each period is extended back by [`LATE_MS`], and then to a full hour. That way, a result
    /// that arrived too late for one daily digest is included in the next.
    pub(crate) fn effectiveness(
        &self,
        cluster: ClusterId,
        now_ms: u64,
    ) -> rusqlite::Result<Effectiveness> {
        let mut statement = self.connection.prepare_cached(&format!(
            "SELECT {SUMS} FROM hour_totals WHERE hour >= ?1 AND cluster = ?2"
        ))?;
        let mut of = |period: Period| {
            let from = now_ms.saturating_sub(period.length_ms() + LATE_MS) / HOUR_MS;
            let range = params![number(from), cluster.as_bytes().as_slice()];
            let mut tally = statement.query_row(range, |row| tally(row, 0))?;
            tally.unknown = self.unknown_since(from, Some(cluster))?;
            Ok::<_, rusqlite::Error>(tally.effectiveness())
        };
        Ok(Effectiveness {
            day: of(Period::Day)?,
            week: of(Period::Week)?,
            month: of(Period::Month)?,
        })
    }
}

/// Builds the query that lists duties, newest first. Its parameters are the cluster, and the slot
/// that the duties must be before.
///
/// The index is named explicitly, because SQLite would otherwise read or sort a whole month of
/// duties.
pub(super) fn list_query(request: &DutiesRequest) -> String {
    let of_cluster = if request.cluster.is_some() { "cluster = ?1" } else { "?1 IS NULL" };
    let (duties, order) = match (request.only_misses, request.cluster) {
        (true, _) => ("duties INDEXED BY missed_duties WHERE missed > 0 AND", "slot DESC, kind"),
        // The primary key has this order.
        (false, Some(_)) => ("duties WHERE", "slot DESC, kind"),
        (false, None) => ("duties INDEXED BY duties_by_hour WHERE", "hour DESC, slot DESC, kind"),
    };
    format!("SELECT {COLUMNS} FROM {duties} {of_cluster} AND slot < ?2 ORDER BY {order}")
}

/// A period, aligned to whole steps.
struct Span {
    /// The first hour, counted since 1970.
    from: u64,
    /// The length of a step, in hours.
    step: u64,
}

impl Span {
    const fn from_period(period: Period, now_ms: u64) -> Self {
        let step = period.step_ms() / HOUR_MS;
        let now = now_ms / HOUR_MS;
        // The current step is the last one of the period.
        let end = (now / step + 1) * step;
        Self { from: end.saturating_sub(period.length_ms() / HOUR_MS), step }
    }
}

/// Reads a tally from the [`SUMS`] columns, starting at the column `first`. Each sum is null if
/// there are no rows.
fn tally(row: &rusqlite::Row<'_>, first: usize) -> rusqlite::Result<Tally> {
    let sum = |column| row.get::<_, Option<i64>>(first + column).map(Option::unwrap_or_default);
    let sent = sum(2)?;
    let sent_ms = sum(3)?;
    let included = sum(4)?;
    let delay = sum(5)?;

    let mean = |total: i64, count: i64| if count > 0 { Some(clamp(total / count)) } else { None };
    Ok(Tally {
        done: clamp(sum(0)?),
        missed: clamp(sum(1)?),
        unknown: 0,
        mean_sent_ms: mean(sent_ms, sent),
        included: clamp(included),
        mean_delay_milli: mean(delay.saturating_mul(1_000), included),
    })
}
