//! Hosts on loopback: their start, connections among themselves, hostile peers, and relays.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "clippy counts only functions marked #[test] as tests"
)]

mod compression;
mod hostile;
mod mesh;
mod relay;
mod request_stream;
mod start;
#[path = "../support/mod.rs"]
mod support;
