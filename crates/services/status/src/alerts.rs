//! Decides when alerts start and end, and words them.
//!
//! Each cause has one alert: problems that follow from another one are suppressed while that one lasts.
//!
//! Alerts about sync committee duties and proposals are missing, because the node does not have the data.

mod away;
mod budget;
mod clients;
mod computer;
mod duties;
mod engine;
mod findings;
mod node;
mod operators;
mod recalled;
mod rejections;
mod signatures;
mod ssv;
mod stake;
mod track;
mod upgrades;
mod why;
mod words;

use hearth_api::alerts::AlertKind;

pub use away::Absence;
pub use engine::AlertEngine;
pub use ssv::{SsvBalance, SsvCluster, SsvCopy, SsvOperator, SsvStatus};
pub use track::Transition;

/// Suggested action against an alert of this kind, if there is one.
pub(crate) fn action(kind: &AlertKind) -> Option<String> {
    words::of(kind).2
}

/// Title and description of an alert of this kind.
pub(crate) fn description(kind: &AlertKind) -> (String, String) {
    let (title, text, _) = words::of(kind);
    (title, text)
}
