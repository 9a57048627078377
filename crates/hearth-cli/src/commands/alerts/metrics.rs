//! `hearth alerts metrics`: files for Prometheus and Grafana.

use std::process::ExitCode;

use clap::Subcommand;

use crate::output;

/// Subcommands of `hearth alerts metrics`.
#[derive(Clone, Copy, Debug, Subcommand)]
pub(crate) enum Command {
    /// Print alerting rules for Prometheus.
    ///
    /// They need the metrics of your nodes in a job with the name hearth.
    Rules,
    /// Print a dashboard for Grafana, as JSON.
    Dashboard,
}

pub(crate) fn run(command: Command) -> ExitCode {
    let file = match command {
        Command::Rules => hearth_monitor::monitoring::rules(),
        Command::Dashboard => hearth_monitor::monitoring::dashboard(),
    };
    output::verbatim(file.trim_end());
    ExitCode::SUCCESS
}
