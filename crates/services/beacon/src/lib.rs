//! Hearth's HTTP client for the Beacon API, with failover across several beacon nodes. It also
//! makes a few JSON-RPC calls to an execution client.
//!
//! Hearth's duty workflows do no I/O. Each describes what it needs from the chain as a
//! [`BeaconRequest`](hearth_duties::BeaconRequest), and this crate carries that out against the
//! beacon nodes that the node's owner has configured.
//!
//! - [`connect()`] waits for the first beacon node that responds, and reads the chain's parameters.
//! - [`BeaconNodes::answer`] sends a duty's request to the nodes in order, and retries until its
//!   deadline. Submissions go to all nodes at once.
//! - [`BeaconNodes::read_recent_attestations`] is the only block reader. It shows which validators
//!   have attested, which doppelganger protection relies on.
//! - [`ExecutionClient`] calls contracts, and [`LogScanner`] is the only scanner of their event
//!   logs.
//! - [`download`] fetches a file from a URL that the owner entered, and [`WebService`] calls a JSON
//!   API at such a URL.
//!
//! Beacon nodes aren't trusted: every response has a size and time limit, is decoded into the types
//! of `hearth-types`, and is checked against its request. This crate has no keys, no peers and no
//! consensus. It doesn't decide which messages are signed.
//!
//! Good places to start reading:
//!
//! ```text
//! http, url           one connection pool and its limits; URLs that hide their credentials
//! node, wire, check   one beacon node's endpoints, their JSON, and the checks on each response
//! nodes, status       all configured nodes, their health and their ranking
//! requests, fallback  requests for duties, and failover between the nodes
//! attestation_data    the comparison of the nodes, whose rule is in `checkpoint_vote`
//! attempts, verify    the two rules: every failure is retried, and only an answer excludes a node
//! submit, batch       publishing signed duties, with the rule for payloads in `submit_payload`
//! reader              who has attested in recent blocks
//! stake, balances     deposits and balances, for the owner
//! validator_lookup    finding validators by their BLS keys, also after Izar
//! registrations       the keys that are registered for Izar
//! execution           the execution client, with event logs in `log_scanner`
//! keymanager          the validator client that a key is migrated from
//! ```
//!
//! Invariants:
//!
//! - No response is used from a node that is syncing, optimistic or on another chain.
//! - No response about a slot, epoch or validator that wasn't requested leaves this crate.
//! - Credentials in a URL never reach an error or a log.

mod absent_routes;
mod address;
mod announce;
mod attempts;
mod attestation_data;
mod balance_queues;
mod balances;
mod batch;
mod block_id;
mod block_on;
mod block_requests;
mod builder_origin;
mod check;
mod checkpoint_vote;
mod comparison;
mod connect;
mod deposit_queue;
mod download;
mod empty_slots;
mod error;
mod execution;
mod execution_errors;
mod execution_schedule;
mod failed_reads;
mod failing;
mod fallback;
mod finality;
mod find;
mod followed_queue;
mod forks;
#[doc(hidden)]
pub mod fuzz;
mod heads;
mod http;
mod inclusion;
mod izar;
mod keymanager;
mod large;
mod log_scanner;
mod network;
mod node;
mod nodes;
mod old_states;
mod past;
mod past_queries;
mod proxy;
mod published_payload;
mod queue_entries;
mod queue_reads;
mod reader;
mod registrations;
mod requests;
mod retry;
mod rewards;
mod shared_reads;
mod ssz;
mod stacks;
mod stake;
mod stake_queues;
mod status;
mod submit;
mod submit_payload;
#[cfg(test)]
mod teku_tests;
mod unexpected;
mod url;
mod validator_entry;
mod validator_lookup;
mod verify;
mod web_service;
mod wire;

pub use address::has_container_network;
pub use balances::ValidatorBalance;
pub use batch::Rejection;
pub use block_id::BlockId;
pub use block_on::block_on;
pub use builder_origin::{builder_origin, parse_shared_builder, shareable_origin};
pub use connect::{ConnectError, Progress, connect, connect_within, resume};
pub use deposit_queue::QueuePace;
pub use download::{DownloadError, download, download_directly};
pub use error::{BeaconError, EntryFailure, Problem, SpecProblem, WrongAnswer};
pub use execution::{CallOutcome, ChainTransaction, ExecutionClient, LogFilter};
pub use execution_schedule::ExecutionSchedule;
pub use finality::{REWARDS_FINAL_AFTER, is_finalizing};
pub use find::{FoundNode, USUAL_PORTS, check_nodes, find_execution_client, search};
pub use followed_queue::FollowedQueue;
pub use forks::{ForkChange, fork_change};
pub use http::{NoTrustRoots, ProxyRequest, Timeouts};
pub use inclusion::{CommitteePositions, NotCounted, last_block_for};
pub use izar::izar_schedule;
pub use keymanager::{Deletion, KeyOutcome, KeyStatus, Keymanager, KeymanagerError};
pub use log_scanner::{
    LogBatch, LogQuery, LogScanner, LogSource, ScanError, ScanFailure, ScanOrder,
};
pub use network::{Difference, UnsupportedFork, unsupported_forks};
pub use node::{BeaconNode, DRAFT_MISMATCH};
pub use nodes::{BeaconNodes, ChainEvent, Proposals};
pub use old_states::RECENT_EPOCHS;
pub use proxy::ProxyResponse;
pub use queue_entries::{PendingConsolidation, PendingWithdrawal};
pub use queue_reads::PendingDeposit;
pub use reader::{
    AttestationQuery, AttestationReport, BlockReadRequest, BlockReadResponse, BlockReadSchedule,
    ChainSource, DoppelgangerEvidence, ReadFailure, SearchDepth, UsedLeaf, reader_timeout,
};
pub use registrations::{PqRegistration, RegistrationQuery, Registrations};
pub use retry::duty_backoff;
pub use rewards::AttestationRewards;
pub use stacks::stack_beacon_urls;
pub use stake::{PendingDeposits, ValidatorStake};
pub use stake_queues::ChainValidator;
pub use status::NodeStatus;
pub use submit::LASTING_REFUSAL_ATTEMPTS;
pub use url::{
    InvalidBuilderUrl, InvalidNodeUrl, NodeUrl, RedactedUrl, builder_url_with_data,
    parse_builder_url, without_relay_key,
};
pub use validator_entry::IzarRecord;
pub use validator_lookup::{StoredIndex, ValidatorName};
pub use web_service::WebService;
pub use wire::{
    Block, BlockAttestation, BlockHeader, BlockPayload, Committee, Config, Genesis, PayloadBid,
    PublishedPayload, ScheduleEntry, Syncing, ValidatorDuties, Withdrawal,
};
