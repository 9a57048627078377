//! Formats the dates in alerts and on the readiness page.

/// Date and time in UTC, because operators in other countries get the same alert.
pub fn utc_date(at_ms: u64) -> String {
    let at =
        i64::try_from(at_ms).ok().and_then(|at_ms| jiff::Timestamp::from_millisecond(at_ms).ok());
    at.unwrap_or(jiff::Timestamp::MAX).strftime("%Y-%m-%d %H:%M UTC").to_string()
}
