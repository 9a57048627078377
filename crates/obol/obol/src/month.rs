//! Calendar months in UTC. These are the periods of a cluster's monthly reports.

use std::fmt;
use std::ops::Range;
use std::str::FromStr;

use hearth_types::{HOUR_MS, UnixMillis};
use jiff::civil::{Date, Time};
use jiff::tz::Offset;
use jiff::{Timestamp, ToSpan};
use thiserror::Error;

/// Hours of a day.
pub const DAY_HOURS: u64 = 24;
/// Days of the next month in which operators can still add to the report of a month.
const REPORT_OPEN_DAYS: u64 = 3;
/// Day numbers are capped at this value, which is within the range of a date.
const LAST_DAY: i64 = 2_000_000;

/// Formats a day, counted since 1970 in UTC, as an English date such as "3 May 2026".
pub fn date_of(day: u64) -> String {
    let days = i64::try_from(day).unwrap_or(i64::MAX).min(LAST_DAY);
    Date::constant(1970, 1, 1).saturating_add(days.days()).strftime("%-d %B %Y").to_string()
}

/// Calendar month in UTC, so that all operators have the same one.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct Month {
    first_day: Date,
}

/// Text that is not a month.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
#[error("a month must look like 2026-11")]
pub struct InvalidMonth;

impl Month {
    /// The month that contains a point in time.
    pub fn containing(at: UnixMillis) -> Self {
        let at = i64::try_from(at.get()).ok().and_then(|at| Timestamp::from_millisecond(at).ok());
        let day = Offset::UTC.to_datetime(at.unwrap_or(Timestamp::MAX)).date();
        Self { first_day: day.first_of_month() }
    }

    /// The month that follows.
    #[must_use]
    pub fn next(self) -> Self {
        Self { first_day: self.first_day.saturating_add(1.month()).first_of_month() }
    }

    /// The month before.
    #[must_use]
    pub fn previous(self) -> Self {
        Self { first_day: self.first_day.saturating_sub(1.month()).first_of_month() }
    }

    /// The month's first moment.
    pub fn start(self) -> UnixMillis {
        let start = Offset::UTC.to_timestamp(self.first_day.to_datetime(Time::midnight()));
        UnixMillis::new(
            start.map_or(0, |start| u64::try_from(start.as_millisecond()).unwrap_or_default()),
        )
    }

    /// The time at which the month's report becomes final: the start of the 4th of the next month.
    pub fn closes(self) -> UnixMillis {
        self.next().start().saturating_add(REPORT_OPEN_DAYS * DAY_HOURS * HOUR_MS)
    }

    /// The month's hours, counted since 1970.
    pub fn hours(self) -> Range<u64> {
        self.start().get() / HOUR_MS..self.next().start().get() / HOUR_MS
    }

    /// The month's name without the year, in English.
    pub fn name(self) -> String {
        self.first_day.strftime("%B").to_string()
    }
}

impl fmt::Display for Month {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04}-{:02}", self.first_day.year(), self.first_day.month())
    }
}

impl FromStr for Month {
    type Err = InvalidMonth;

    fn from_str(text: &str) -> Result<Self, InvalidMonth> {
        let (year, month) = text.split_once('-').ok_or(InvalidMonth)?;
        let year: i16 = year.parse().map_err(|_| InvalidMonth)?;
        let month: i8 = month.parse().map_err(|_| InvalidMonth)?;
        let month = Self { first_day: Date::new(year, month, 1).map_err(|_| InvalidMonth)? };
        // Rejects other spellings, such as 2026-1, and years before 1970.
        if month.to_string() == text && month.start().get() > 0 {
            Ok(month)
        } else {
            Err(InvalidMonth)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 1 November 2026.
    const NOVEMBER: u64 = 1_793_491_200_000;

    #[test]
    fn month_has_its_days_in_utc() {
        let month = Month::containing(UnixMillis::new(NOVEMBER + 5));
        assert_eq!((month.to_string(), month.name()), ("2026-11".into(), "November".into()));
        assert_eq!(month.start().get(), NOVEMBER);
        assert_eq!(month.hours(), NOVEMBER / HOUR_MS..NOVEMBER / HOUR_MS + 720);
        assert_eq!(month.closes().get(), NOVEMBER + 33 * DAY_HOURS * HOUR_MS, "4 December");
        assert_eq!(Month::containing(UnixMillis::new(NOVEMBER - 1)), month.previous());
        assert_eq!(
            [month.previous(), month.next().next()].map(|month| month.to_string()),
            ["2026-10", "2027-01"]
        );
        assert_eq!(month.next().previous(), month);
        assert_eq!(date_of(NOVEMBER / HOUR_MS / DAY_HOURS + 11), "12 November 2026");
        assert_eq!(date_of(u64::MAX), date_of(2_000_000), "no panic");
    }

    #[test]
    fn only_one_spelling_of_a_month_is_accepted() {
        assert_eq!("2026-11".parse(), Ok(Month::containing(UnixMillis::new(NOVEMBER))));
        for text in [
            "",
            "2026",
            "2026-1",
            "2026-13",
            "2026-00",
            "1969-12",
            "+2026-11",
            "2026-11-01",
            "November",
        ] {
            assert_eq!(text.parse::<Month>(), Err(InvalidMonth), "{text}");
        }
        assert_eq!(
            Month::containing(UnixMillis::new(u64::MAX)).next().to_string(),
            "9999-12",
            "no panic at the end"
        );
    }
}
