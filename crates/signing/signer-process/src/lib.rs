//! Runs the signer in a separate, sandboxed process, away from the node's network code.
//!
//! The *signer* holds one operator's key shares for one cluster of distributed validators, together
//! with their *signing history* (the slashing protection database). The node never needs the keys
//! themselves. It sends the signer a message and gets back a partial signature or a refusal.
//!
//! ```text
//! node ── SignerProcess ──► pipe ──► run_signer ── SignerState ── key shares, signing history
//! ```
//!
//! Each [`Request`] is plain data and has a plain reply. [`SignerHandle`] either sends it to the
//! signer process or performs it in this process. Both run the same code.
//!
//! ```text
//! place, process     choose where the signer runs, and start its process
//! client, serve      the node's and the signer's end of the pipe
//! pipe               message framing
//! confine            the sandbox: Landlock and seccomp on Linux
//! state              everything that a signer holds
//! request, perform   the list of requests, and the trait that they implement
//! shares             request to unlock the key shares
//! open_history       request to open the signing history at startup
//! open_history_error why that can fail
//! damaged_database   sets a damaged history or leaf record aside
//! open_failure       the reply when a key or the signing history can't be opened
//! duty, refusal      requests to sign, and why a message may be refused
//! history            requests that read or maintain the signing history
//! operator           requests of an SSV operator, whose key is kept in operator_state
//! splits             requests for leanXMSS keys, whose shares are kept in split_state
//! whole_keys         the other process, which holds whole keys while it splits them
//! dealer             that process's job for a leanXMSS key
//! ```
//!
//! This crate knows nothing about the network, other operators' messages or an async runtime. All
//! functions block.
//!
//! Invariants:
//! - No request or reply of a signer contains a secret.
//! - No request carries the signing root of an attestation or a block. The signer computes it.
//! - Only a valid request can make the signer sign.
//! - The signer exits when its node does.

mod client;
mod confine;
mod damaged_database;
pub mod dealer;
mod duty;
mod history;
mod open_failure;
mod open_history;
mod open_history_error;
mod operator;
mod operator_state;
mod perform;
mod pipe;
mod place;
mod process;
mod refusal;
mod request;
mod serve;
mod shares;
mod split_state;
mod splits;
mod state;
pub mod whole_keys;

pub use client::SignerClient;
pub use confine::{Confinement, give_up_network};
pub use duty::{Check, Decision, DutyMessages, Message, Permit, Sign, SignFree, check, sign};
pub use hearth_signer::splits::Seat;
pub use history::{
    CloseGap, EndEpoch, EpochEnd, Export, Import, NewlyStopped, PeerHistory, ReadPeerHistory,
    RecoverSignatures, Resume, SeeOnChain, SetRegistered, StillStopped, StopValidators,
    StorePeerSignatures, Summarize, read_peer_history,
};
pub use open_failure::OpenFailure;
pub use open_history::{Chain, HistoryAtStart, OpenHistory, Registrations};
pub use operator::{
    AnswerCeremony, Held, Hold, OPERATOR_KEY, OpenOperatorKey, OperatorKeyError, OperatorKeyFault,
    ReadValidatorPasts, RecordAgreements, RefusedCeremony, ResumeValidators, SetSourceBounds,
    SignAsOperator, StoreGap, open_operator_key, seal_operator_key,
};
pub use operator_state::HeldShare;
pub use perform::Perform;
pub use pipe::{HexBytes, SignerError, receive, send, send_json};
pub use place::{NoSignerProcess, SignerPlace};
pub use process::{KillOnDrop, SignerHandle, SignerProcess, detach_from_terminal};
pub use refusal::Refusal;
pub use request::{AnyRequest, Request};
pub use serve::{run_signer, serve};
pub use shares::{OpenShares, PublicShares};
pub use splits::{
    AcceptSplit, FinishTable, ForgetSplit, NewShareKey, ReadSplits, ReadTable, Reveal, Round1,
    Round2, SplitReport, Tick,
};
pub use state::SignerState;
