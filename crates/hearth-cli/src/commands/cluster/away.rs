//! `hearth cluster away`: planned downtime, agreed with the other operators.

use std::process::ExitCode;

use clap::Args;
use hearth_api::absence::AwayRequest;
use hearth_api::error::UiError;
use jiff::{ToSpan, ZonedDateTime};

use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;

/// Options of `hearth cluster away`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// How long you'll be offline, such as 30m, 2h or 3d. Use `until 18:00` to set an end time, or
    /// `end` to end the downtime now.
    #[arg(value_name = "TIME", required = true, num_args = 1..=2)]
    time: Vec<String>,
    #[command(flatten)]
    node: NodeArguments,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let until_ms = end_ms(&arguments.time)?;
        let reply = arguments.node.connect().await?.away(AwayRequest { until_ms }).await?;
        if arguments.node.json {
            print_json(&reply);
        } else {
            output::line(&reply.sentence);
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Parses a duration such as `2h`, or an end such as `until 18:00`, and returns the end in Unix
/// milliseconds. Returns `None` for `end`, which means right now.
pub(crate) fn end_ms(time: &[String]) -> Result<Option<u64>, UiError> {
    let words: Vec<&str> = time.iter().map(String::as_str).collect();
    let unclear = "Enter a time such as 30m, 2h, until 18:00, or end.";
    let until =
        end(&words, &ZonedDateTime::now()).ok_or_else(|| UiError::value_refused(unclear))?;
    Ok(until.and_then(|until| u64::try_from(until.timestamp().as_millisecond()).ok()))
}

/// Works out the end time from the user's words. Returns `Some(None)` for `end`, and `None` if the
/// words can't be parsed.
fn end(words: &[&str], now: &ZonedDateTime) -> Option<Option<ZonedDateTime>> {
    match words {
        ["end"] => Some(None),
        ["until", time] => {
            let (hour, minute) = time.split_once(':')?;
            let hour = hour.parse().ok()?;
            let minute = minute.parse().ok()?;

            let at = |day: &ZonedDateTime| {
                day.with().hour(hour).minute(minute).second(0).subsec_nanosecond(0).build().ok()
            };
            // If that time has already passed today, the user means tomorrow.
            let today = at(now)?;
            if today > *now {
                Some(Some(today))
            } else {
                Some(at(&now.checked_add(1.day()).ok()?))
            }
        }
        [length] => {
            let (number, unit) = length.split_at_checked(length.len().checked_sub(1)?)?;
            let number: i64 = number.parse().ok().filter(|number| (1..=10_000).contains(number))?;
            let span = match unit {
                "m" => number.minutes(),
                "h" => number.hours(),
                "d" => number.checked_mul(24)?.hours(),
                _ => return None,
            };
            Some(Some(now.checked_add(span).ok()?))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn absence_has_a_length_or_an_end() {
        let now: ZonedDateTime = "2026-03-05T14:02:30[UTC]".parse().unwrap();
        for (words, expected) in [
            ("30m", Some("2026-03-05T14:32")),
            ("2h", Some("2026-03-05T16:02")),
            ("3d", Some("2026-03-08T14:02")),
            ("until 18:00", Some("2026-03-05T18:00")),
            ("until 8:15", Some("2026-03-06T08:15")),
            ("end", Some("now")),
            ("until 25:00", None),
            ("until", None),
            ("0m", None),
            ("-1h", None),
            ("30", None),
            ("é", None),
            ("soon", None),
        ] {
            let words: Vec<&str> = words.split(' ').collect();
            let found = end(&words, &now).map(|until| {
                until.map_or_else(
                    || "now".to_owned(),
                    |until| until.strftime("%Y-%m-%dT%H:%M").to_string(),
                )
            });
            assert_eq!(found.as_deref(), expected, "{words:?}");
        }
    }
}
