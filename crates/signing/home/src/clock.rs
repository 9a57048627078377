//! Clock and time zone of this computer.

use std::time::{SystemTime, UNIX_EPOCH};

use hearth_types::UnixMillis;
use jiff::tz::TimeZone;
use jiff::{Timestamp, Zoned};

/// A longer time between two events that follow each other in seconds means that the computer slept.
pub const SLEPT_MS: u64 = 60_000;

/// Current time of this computer. A clock before 1970 reads as 1970, when nothing is due.
pub fn now() -> UnixMillis {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    UnixMillis::new(u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX))
}

/// Local date, such as `4 January 2027`.
pub fn day(at: UnixMillis) -> String {
    zoned(at).strftime("%-d %B %Y").to_string()
}

/// Local time, such as `14:22`, with the date if `now` is on another day.
pub fn time_of_day(at: UnixMillis, now: UnixMillis) -> String {
    let at = zoned(at);
    let now = zoned(now);
    let format = if at.date() == now.date() { "%H:%M" } else { "%-d %B, %H:%M" };
    at.strftime(format).to_string()
}

/// Local time.
pub fn zoned(at: UnixMillis) -> Zoned {
    let at = i64::try_from(at.get()).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    at.unwrap_or(Timestamp::MAX).to_zoned(TimeZone::system())
}

/// Local time minus UTC, in minutes.
pub fn utc_offset_minutes(at: UnixMillis) -> i32 {
    zoned(at).offset().seconds() / 60
}
