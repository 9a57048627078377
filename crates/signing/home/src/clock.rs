//! Clock and time zone of this computer.

use std::time::{SystemTime, UNIX_EPOCH};

use hearth_types::{MINUTE_MS, UnixMillis};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};

/// If two events that are normally seconds apart are further apart than this, the computer slept.
pub const SLEEP_THRESHOLD_MS: u64 = MINUTE_MS;

/// The current time on this computer. A clock that is set before 1970 reads as 1970, when no duty
/// is due.
pub fn now() -> UnixMillis {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    UnixMillis::new(u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX))
}

/// Formats the local date, such as `4 January 2027`.
pub fn format_date(at: UnixMillis) -> String {
    zoned(at).strftime("%-d %B %Y").to_string()
}

/// Formats the local time, such as `14:22 CET`, with the date if `now` is on another day. The zone
/// is named because the reader's laptop or phone may be in a different one.
pub fn format_time_of_day(at: UnixMillis, now: UnixMillis) -> String {
    format_with_zone(&zoned(at), &zoned(now))
}

fn format_with_zone(at: &ZonedDateTime, now: &ZonedDateTime) -> String {
    let format = if at.date() == now.date() { "%H:%M %Z" } else { "%-d %B, %H:%M %Z" };
    at.strftime(format).to_string()
}

/// Converts a time to this computer's time zone.
pub fn zoned(at: UnixMillis) -> ZonedDateTime {
    let at = i64::try_from(at.get()).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    at.unwrap_or(Timestamp::MAX).to_zoned_datetime(TimeZone::system())
}

/// Local time minus UTC, in minutes.
pub fn utc_offset_minutes(at: UnixMillis) -> i32 {
    zoned(at).offset().seconds() / 60
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_for_people_names_its_zone() {
        let in_tokyo = |second| {
            Timestamp::constant(second, 0).to_zoned_datetime(TimeZone::posix("JST-9").unwrap())
        };
        let shown = [60, 86_400].map(|second| format_with_zone(&in_tokyo(second), &in_tokyo(0)));
        assert_eq!(shown, ["09:01 JST", "2 January, 09:00 JST"]);
    }
}
