//! Tests of the registry with owners who copy key shares.

mod bindings;
mod network;
mod thief;
mod upgrade;
