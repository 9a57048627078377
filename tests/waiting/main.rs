//! Clusters of real processes that mostly wait for a chain. `cargo xtask check waiting` runs them alone.

mod bounds;
#[cfg(target_os = "linux")]
mod clients;
#[cfg(target_os = "linux")]
mod closed_network;
mod deposit;
mod earnings;
mod exit_by_file;
mod faulty_beacon_node;
mod fee_recipient;
mod forks;
mod friends;
mod judged_by_chain;
mod lifetime;
mod missed_duties;
#[cfg(unix)]
mod other_user;
mod power;
mod secrets;
#[cfg(unix)]
mod server;
mod several;
mod signing_history;
mod slashed;
mod ssv_load;
mod ssv_operator;
mod stopped;
#[cfg(target_os = "linux")]
mod unknown_peers;
mod web_page;
