//! A simulated Ethereum chain for Hearth's tests, demo and practice runs. It knows nothing about
//! distributed validator protocols, and only sees the messages that a cluster publishes.
//!
//! - [`chain`] assigns duties, verifies attestations, records their inclusion and detects slashable
//!   pairs. Every simulation is judged by it.
//! - [`http`] serves the chain through the beacon API on loopback, so that real nodes can use it.
//! - [`requests`] processes the execution layer requests that withdrawal addresses send.
//! - [`http::practice`] adds the wallets and the Safe that a practice run needs.
//! - [`test_faults`] tells a test about panics and slashable pairs in any of its processes.
//! - [`validator_client`] is a mock of the validator client that a key is migrated from.

pub mod chain;
pub mod http;
pub mod requests;
pub mod test_faults;
pub mod validator_client;
