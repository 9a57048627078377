//! `hearth validator performance`: compares the validators' attestations with the rest of the
//! network, and with an earlier period.

use std::process::ExitCode;

use clap::Args;
use hearth_api::performance::{PerformanceReply, PerformanceRequest, PerformanceResult};
use hearth_types::typed::bare;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use crate::node::which::ClusterArguments;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::words::{moment, now_ms};

/// Options of `hearth validator performance`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// First day to show, such as 2026-11-01. Earlier attestations are used for comparison.
    /// Default: the day of the cluster's first duty
    #[arg(long, value_name = "DATE", value_parser = start_of_day)]
    since: Option<u64>,
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let cluster = arguments.which.resolve_cluster(&mut node).await?;
        let reply =
            node.performance(PerformanceRequest { cluster, since_ms: arguments.since }).await?;
        if arguments.node.json {
            print_json(&reply);
        } else {
            output::line(text(&reply, now_ms()));
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Parses a date, and returns the start of that day in the local time zone, in Unix milliseconds.
fn start_of_day(text: &str) -> Result<u64, String> {
    let day = bare(text).parse::<Date>().and_then(|day| day.to_zoned_datetime(TimeZone::system()));
    let start = day.ok().and_then(|start| u64::try_from(start.timestamp().as_millisecond()).ok());
    start.ok_or_else(|| "enter a date such as 2026-11-01".into())
}

fn text(reply: &PerformanceReply, now_ms: u64) -> String {
    let mut lines = vec![reply.sentence.clone()];
    // Zero means that the node has no data yet.
    if reply.since_ms > 0 {
        lines.push(format!("Since {}:", moment(reply.since_ms, now_ms)));
        let width = reply
            .results
            .iter()
            .map(|result| result.name.chars().count())
            .max()
            .unwrap_or_default();
        let line = |PerformanceResult { name, value, detail }: &PerformanceResult| {
            format!("  {name:width$}  {value}. {detail}")
        };
        lines.extend(reply.results.iter().map(line));
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use hearth_types::DAY_MS;

    use super::*;

    #[test]
    fn day_begins_in_the_time_zone_of_the_computer() {
        let start = start_of_day(" \"2026-02-01\" ").unwrap();
        // It is 20,485 days after 1970. Time zones differ by less than a day.
        assert!(start.abs_diff(20_485 * DAY_MS) < DAY_MS, "{start}");
        assert_eq!(start_of_day("2026-02-02").unwrap() - start, DAY_MS);
        for wrong in ["", "yesterday", "2026-13-01", "1960-01-01"] {
            assert!(start_of_day(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn each_result_has_a_line() {
        let result = |name: &str, value: &str| PerformanceResult {
            name: name.into(),
            value: value.into(),
            detail: "Because".into(),
        };
        let mut reply =
            PerformanceReply { sentence: "All is well.".into(), ..PerformanceReply::default() };
        assert_eq!(text(&reply, 0), "All is well.");
        reply.since_ms = 3_600_000;
        reply.results = vec![result("Earned", "98.7 %"), result("In a year", "2.31 %")];
        let text = text(&reply, 7_200_000);
        let lines: Vec<&str> = text.lines().skip(2).collect();
        assert_eq!(lines, ["  Earned     98.7 %. Because", "  In a year  2.31 %. Because"]);
    }
}
