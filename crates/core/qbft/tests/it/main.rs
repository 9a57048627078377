//! Tests of one instance by itself, against a model, and in simulated clusters.

mod common;
mod faults;
mod justification;
mod model;
mod simulation;
