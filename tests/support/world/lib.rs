//! Deterministic simulation of a whole distributed validator cluster, on virtual time. The same
//! seed always gives the same run.
//!
//! [`world`] runs every operator's duties while it injects faults. [`restarts`] does the same for
//! the rules about planned downtime. The simulated chain in `hearth-sim` judges both.
//!
//! The tests of `hearth-ssv-duties` also use [`bad_day`], [`block_source`], [`clients`],
//! [`exchange`], [`home_day`], [`judge`], [`signed_once`] and [`status`] for an SSV committee.
//!
//! Invariant: no run depends on a real clock, socket or random source.

pub mod bad_day;
pub mod block_source;
pub mod clients;
pub mod exchange;
pub mod home_day;
pub mod judge;
pub mod responses;
pub mod restarts;
pub mod signed_once;
pub mod status;
pub mod world;
