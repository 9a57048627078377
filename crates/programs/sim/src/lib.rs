//! Simulations of a cluster: a beacon chain that detects slashable messages, its HTTP API, and the demo.
//!
//! [`chain`] assigns duties, verifies attestations, records inclusion and detects slashable pairs. It judges
//! every simulation. [`http`] serves it as a beacon node on loopback, so that real nodes can use it.
//! [`requests`] processes those of withdrawal addresses. [`demo`] runs such nodes. [`process`]
//! reads what a node uses of its computer.

pub mod chain;
pub mod demo;
pub mod http;
pub mod process;
pub mod requests;
