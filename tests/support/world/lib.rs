//! A whole cluster on a seeded clock, for tests.
//!
//! [`world`] runs the workflows of all operators, with faults. [`restarts`] does the same with the rules for absences
//! of operators. The chain of `hearth-sim` judges both.
//!
//! Invariant: nothing here uses a real clock, socket or random source.

pub mod restarts;
pub mod world;
