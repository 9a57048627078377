//! Tests of the rules, with the stored state of each member's node on a model of the chain.

#![allow(clippy::unwrap_used, clippy::panic, clippy::indexing_slicing)]

mod chain;
mod doubts;
mod encoding;
mod funding;
mod overpayments;
mod search;
mod settlements;
mod shortfall;
mod staking;
mod world;
