//! Tests of the `hearth` program: file commands, key ceremonies, changes of a running cluster, a
//! node without a cluster, the keychain, updates, and the validator API.

mod ceremony;
mod changes;
mod commands;
#[cfg(target_os = "linux")]
mod containers;
mod end_to_end;
#[cfg(unix)]
mod faults;
#[cfg(target_os = "linux")]
mod first_commands;
#[cfg(unix)]
mod followed_output;
mod forming;
mod keychain;
mod manual;
mod replaced;
mod saved_files;
mod separate_signer;
#[cfg(target_os = "linux")]
mod service_directory;
mod setup;
#[allow(dead_code, reason = "other tests use the rest")]
#[allow(clippy::unwrap_used, clippy::panic, clippy::indexing_slicing, reason = "a test may fail")]
#[path = "../../crates/ssv/ssv-registry/tests/ssv_world/mod.rs"]
mod ssv_world;
#[cfg(unix)]
mod updated_program;
mod validator_client;

hearth_testkit::temporary_home!();
