//! The crate as its users see it, with correct and faulty nodes on loopback.

#![allow(clippy::unwrap_used, clippy::panic, clippy::indexing_slicing, clippy::print_stdout)]

mod absent_routes;
mod conduct;
mod execution;
mod execution_fixtures;
mod followed_queue;
mod gloas;
mod hiccups;
mod izar;
mod izar_duties;
mod large;
mod log_scanner;
mod misbehavior;
mod old_states;
mod own_vectors;
mod reader;
mod recorded;
mod registrations;
mod service;
mod several_nodes;
mod signatures;
mod stake;
mod support;
mod unexpected;
mod web_service;
