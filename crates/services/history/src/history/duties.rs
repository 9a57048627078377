//! Stores duties, and keeps hourly counters for each validator and operator.
//!
//! A duty can be stored several times, as its result on chain becomes known or changes. The
//! validators' counters are then corrected by the difference.

use std::collections::BTreeMap;

use hearth_api::duty::{DutyOutcome, DutyRecord, Mark};
use hearth_api::performance::VoteSums;
use hearth_types::{DutyKind, HOUR_MS};
use rusqlite::{OptionalExtension as _, Transaction, params};

use super::compared;
use super::records::{self, COLUMNS};
use super::store::{Store, number};

/// How long rows are kept: the longest period that can be requested, plus a day.
pub(super) const KEPT_HOURS: u64 = 31 * 24;

impl Store {
    /// Stores a duty, or replaces its earlier record. A duty that is still in progress is ignored.
    pub(crate) fn keep(&mut self, record: &DutyRecord) -> rusqlite::Result<()> {
        if record.outcome == DutyOutcome::Waiting {
            return Ok(());
        }

        let missed = record.mark() == Mark::Missed;
        let hour = record.due_ms / HOUR_MS;
        let cluster = record.cluster.as_bytes().as_slice();
        let slot = number(record.slot.get());
        let kind = records::column(record.kind);
        let text = records::text_of(record)
            .map_err(|error| rusqlite::Error::ToSqlConversionFailure(Box::new(error)))?;

        let transaction = self.connection.transaction()?;

        // `None` if the duty is new, and `Some(None)` if its stored record can't be parsed.
        let before = transaction
            .query_row(
                &format!(
                    "SELECT {COLUMNS} FROM duties WHERE cluster = ?1 AND slot = ?2 AND kind = ?3"
                ),
                params![cluster, slot, kind],
                records::read,
            )
            .optional()?;

        transaction.execute(
            "INSERT OR REPLACE INTO duties (cluster, slot, kind, hour, missed, record) VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
            params![cluster, slot, kind, number(hour), missed, text],
        )?;

        match before {
            // Only attestations are counted, because every validator has one in each epoch. Other
            // duties are only listed.
            _ if record.kind != DutyKind::Attester => {}
            None => {
                // A duty that nobody signed says nothing about individual operators.
                if !record.signers.is_empty() {
                    count_signers(&transaction, record, hour)?;
                }
                recount(&transaction, None, record, hour)?;
            }
            Some(Some(before)) => recount(&transaction, Some(&before), record, hour)?,
            // Another version stored this duty and counted it in its own way, so leave the
            // counters.
            Some(None) => {}
        }

        // Remove old rows whenever the hour changes. Use `!=`, so that this also works after a
        // clock that was ahead has been corrected.
        if hour != self.swept {
            sweep(&transaction, hour.saturating_sub(KEPT_HOURS))?;
            self.swept = hour;
        }
        transaction.commit()
    }
}

/// The value of the `validator` column for a duty whose validators are unknown.
const NO_VALIDATOR: i64 = -1;

/// Totals of a validator's duties.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
struct Sums {
    done: i64,
    missed: i64,
    /// The number of duties that were submitted.
    sent: i64,
    /// The sum of their submission times.
    sent_ms: i64,
    /// The number of duties that were included in a known block.
    included: i64,
    /// The sum of their inclusion delays.
    delay: i64,
}

impl Sums {
    /// Adds `other` if `sign` is 1, and subtracts it if `sign` is -1.
    fn add(&mut self, other: &Self, sign: i64) {
        self.done += sign * other.done;
        self.missed += sign * other.missed;
        self.sent += sign * other.sent;
        self.sent_ms = self.sent_ms.saturating_add(sign * other.sent_ms);
        self.included += sign * other.included;
        self.delay += sign * other.delay;
    }
}

/// Contribution of a duty to the totals of each of its validators.
fn parts_of(record: &DutyRecord) -> impl Iterator<Item = (i64, Sums)> + '_ {
    (0..record.validators.len().max(1)).map(|position| {
        let validator = record
            .validators
            .get(position)
            .map_or(NO_VALIDATOR, |validator| number(validator.get()));
        let delays = record.on_chain.as_ref().map(|on_chain| &on_chain.delays);
        // A delay of zero means that the including block wasn't searched for.
        let delay = delays.and_then(|delays| *delays.get(position)?).filter(|delay| *delay > 0);
        let done = record.was_done(position);
        let sent = record.trace.sent_ms;
        let sums = Sums {
            done: i64::from(done == Some(true)),
            missed: i64::from(done == Some(false)),
            sent: i64::from(sent.is_some()),
            sent_ms: sent.map_or(0, number),
            included: i64::from(delay.is_some()),
            delay: delay.map_or(0, i64::from),
        };
        (validator, sums)
    })
}

/// Replaces the contribution of `before` to the totals with that of `record`.
fn recount(
    transaction: &Transaction<'_>,
    before: Option<&DutyRecord>,
    record: &DutyRecord,
    hour: u64,
) -> rusqlite::Result<()> {
    let mut changes: BTreeMap<i64, Sums> = parts_of(record).collect();
    for (validator, sums) in before.into_iter().flat_map(parts_of) {
        changes.entry(validator).or_default().add(&sums, -1);
    }

    let mut add = transaction.prepare_cached(
        "INSERT INTO validators (cluster, hour, validator, done, missed, sent, sent_ms, included, delay)
         VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)
         ON CONFLICT DO UPDATE SET done = done + ?4, missed = missed + ?5, sent = sent + ?6, sent_ms = sent_ms + ?7,
             included = included + ?8, delay = delay + ?9",
    )?;
    let cluster = record.cluster.as_bytes().as_slice();
    for (validator, sums) in changes {
        if sums != Sums::default() {
            let Sums { done, missed, sent, sent_ms, included, delay } = sums;
            add.execute(params![
                cluster,
                number(hour),
                validator,
                done,
                missed,
                sent,
                sent_ms,
                included,
                delay
            ])?;
        }
    }

    // Update the comparison with the network in the same way.
    let votes = |record: &DutyRecord| {
        record.on_chain.as_ref().map(VoteSums::from_on_chain).unwrap_or_default()
    };
    let change = votes(record) - before.map(votes).unwrap_or_default();
    compared::add(transaction, cluster, hour, &change)
}

/// Counts a duty and each operator that signed it.
fn count_signers(
    transaction: &Transaction<'_>,
    record: &DutyRecord,
    hour: u64,
) -> rusqlite::Result<()> {
    let cluster = record.cluster.as_bytes().as_slice();
    let mut add = transaction.prepare_cached(
        "INSERT INTO operators (cluster, hour, number, signed) VALUES (?1, ?2, ?3, 1)
         ON CONFLICT DO UPDATE SET signed = signed + 1",
    )?;
    for operator in &record.signers {
        add.execute(params![cluster, number(hour), operator])?;
    }
    transaction.execute(
        "INSERT INTO hours (cluster, hour, duties) VALUES (?1, ?2, 1) ON CONFLICT DO UPDATE SET duties = duties + 1",
        params![cluster, number(hour)],
    )?;
    Ok(())
}

/// Removes the rows from before the hour `before`, in the tables that are only kept for a month.
fn sweep(transaction: &Transaction<'_>, before: u64) -> rusqlite::Result<()> {
    for table in [
        "duties",
        "validators",
        "operators",
        "hours",
        "absences",
        "alerts",
        "latencies",
        "inherited",
    ] {
        transaction
            .execute(&format!("DELETE FROM {table} WHERE hour < ?1"), params![number(before)])?;
    }
    Ok(())
}
