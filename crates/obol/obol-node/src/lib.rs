//! Runs one operator of a distributed validator cluster that uses Obol's protocol.
//!
//! Each operator holds one share of every validator's key. For each duty, the operators agree on
//! the data, sign it with their key shares, and combine a threshold of these partial signatures.
//! [`hearth_obol_duties::Workflow`] makes those decisions. This crate connects it to the network,
//! the beacon nodes, the clock and the disk. It knows nothing about the program that hosts it: it
//! receives [`hearth_monitor::Services`], and reports what happens.
//!
//! Each cluster has a *signer*, which holds the key shares and the signing history (slashing
//! protection database), and usually runs in its own process. The *owner* is the person who runs
//! this node. A *note* is a signed statement from one operator to the rest of the cluster.
//!
//! Invariant: a signature only leaves the process after it's in the signing history on disk.
//!
//! Where to start reading:
//!
//! - `cluster_runtime`: [`OpenCluster`] opens a cluster's folder, and [`RunningCluster`] runs it.
//! - `driver`: the event loop. It receives an event, steps the workflow and performs the outputs.
//!   Anything that has to wait runs in its own task.
//! - `signing`: the one thread that sends requests to the signer.
//! - [`signing_gate`], [`peer_history`]: the checks that must pass before a node starts signing.
//! - `validator_api`: serves a validator client that signs in place of the signer.
//! - `exits`, `deposit`, `obol_api`: voluntary exits, deposits, and Obol's public API.
//! - `peer_protocols`: other exchanges between the nodes, such as the switch to new key shares.
//! - `absences`, `charter`, `contacts`, `disclosure`: how the operators coordinate with each other.

mod absences;
mod alarms;
mod charter;
mod cluster_runtime;
mod contacts;
mod deposit;
mod descriptions;
mod disclosure;
mod driver;
mod evidence;
mod exits;
mod explain;
mod facts;
#[doc(hidden)]
pub mod fuzz;
mod infosync;
mod obol_api;
mod obol_error;
pub mod peer_history;
mod peer_penalty;
mod peer_protocols;
mod registration_watch;
mod reply_delay;
mod reported;
mod shared_notes;
mod signing;
pub mod signing_gate;
mod signing_history;
mod splits;
mod ssv_watch;
mod stake_notes;
mod task_result;
mod trial_log;
mod validator_api;

pub use cluster_runtime::{ObolServices, OpenCluster, RunningHandles};
pub use contacts::Contacts;
pub use descriptions::describe_clients;
pub use disclosure::tell_everything;
pub use driver::LAST_DUTY_TIMEOUT;
pub use explain::explain;
pub use hearth_signer_process::SignerPlace;
pub use obol_error::ObolError;
pub use peer_protocols::typed_fee_recipient;
pub use shared_notes::SharedNotes;
pub use signing::{ask_split_signer, check_request, sign_request};
