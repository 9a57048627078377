//! Files for Prometheus and Grafana, and the handbook of all runbooks.
//!
//! They are made from the constants of the alerts and metrics, so they always fit this version.

mod dashboard;
mod rules;

use hearth_types::system::System;

pub use dashboard::dashboard;
pub use rules::rules;

/// All runbooks as Markdown, with the commands of this system.
pub fn handbook() -> String {
    hearth_status::handbook(System::THIS)
}

#[cfg(test)]
mod tests;
