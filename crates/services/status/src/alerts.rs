//! Decides when alerts start and end, and provides their text.
//!
//! Most modules here look for one group of problems and return *findings*, each of which says
//! whether a problem exists right now. `engine.rs` collects the findings, `track.rs` turns them
//! into alerts over time, and `table.rs` has the text for each kind of alert.
//!
//! Each root cause gets one alert. A problem that follows from another problem is suppressed for as
//! long as the other one lasts.
//!
//! There are no alerts about sync committee duties, because the node doesn't have the data.

mod away;
mod beacons;
mod blocks;
mod budget;
mod builders;
mod clients;
mod computer;
mod definition;
mod doppelganger;
mod duties;
mod engine;
mod fees;
mod finality;
mod findings;
mod forks;
mod izar;
mod izar_texts;
mod mixed_cluster;
mod node;
mod operators;
mod own_part;
mod recalled;
mod registrations;
mod rejections;
mod safe;
mod signatures;
mod split_texts;
mod splits;
mod ssv;
mod stake;
mod table;
mod track;
mod upgrade_texts;
mod upgrades;
mod why;

pub use away::Absence;
pub(crate) use definition::{CostOfWaiting, Definition, Steps};
pub use engine::AlertEngine;
pub use fees::FeeEvent;
pub use signatures::withholds_signatures;
pub use ssv::{SsvBalance, SsvCluster, SsvCopy, SsvOperator, SsvStatus};
pub(crate) use table::definition;
pub use track::Transition;
