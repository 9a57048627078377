//! The node's local API, which the app, the tray and the command line use to talk to it.
//!
//! A client connects to a local socket. It can call *commands*, and subscribe to the *view*, a
//! snapshot of the node's state. The node fills in a [`view::NodeView`] and implements
//! [`commands::Handler`], and this crate provides everything else for both sides. It performs no
//! duties, holds no keys and reads none of the node's files. It also re-exports the modules of
//! `hearth-model`, whose types appear in its messages.
//!
//! The transport:
//!
//! ```text
//! commands.rs           the single list of commands
//! selection.rs          which cluster a request refers to
//! paths.rs              which computer each path in a request belongs to
//! progress.rs           progress of a long-running call
//! message.rs            messages, the handshake and the version check
//! frame.rs              length-prefixed framing
//! publish.rs            shares the view with its subscribers
//! follow.rs             incremental updates of a view
//! socket_path.rs        where a node's socket is
//! local.rs              the socket on each operating system
//! server.rs, client.rs  the two sides of a connection
//! typescript.rs         generates the UI's TypeScript types (tests only)
//! ```
//!
//! Monitoring:
//!
//! ```text
//! view.rs               the view of a node
//! health.rs             health of a cluster and of the node: a state and a sentence
//! feature.rs            what a cluster's protocol implementation supports
//! setup.rs, tasks.rs    the setup checklist and the user's to-do list
//! alerts.rs             alerts, and what changed since the last notification
//! severity.rs           how severe an alert is
//! runbook.rs            troubleshooting steps for an alert
//! channels.rs           notification channels
//! checks.rs             clock, beacon nodes, reachability, disk, memory, sleep and power
//! duty.rs               duty results, with the reason for each miss
//! explain.rs            a missed duty, as each operator saw it
//! self_report.rs        a node's own report that it isn't signing
//! history.rs, trends.rs totals and trends of recent days
//! earnings.rs           balances, earnings, and upcoming blocks and sync committees
//! performance.rs        attestations and their rewards, compared with the network
//! diversity.rs          what operators' setups have in common, and replays of past duties
//! builders.rs           how many operators use each builder
//! incidents.rs          unexpected exits of the node, and time offline
//! logs.rs               the most recent log lines
//! ```
//!
//! Running a node:
//!
//! ```text
//! clients.rs            the execution and consensus clients that Hearth runs
//! forks.rs              fork dates that are known without a beacon node
//! readiness.rs          whether the operators and validators are ready for upcoming upgrades
//! izar.rs               the owner's decision about Izar, and who could use a new key
//! xmss_splits.rs        handing such a key to a cluster
//! updates.rs            Hearth updates, and the other operators' versions
//! restart.rs            a time to restart without missing a duty
//! absence.rs            planned downtime, one operator at a time
//! drill.rs              live drills
//! contact.rs            messages to operators whose nodes are offline
//! ```
//!
//! Creating a cluster and managing its stake:
//!
//! ```text
//! seats.rs              what follows from the choice of operators
//! forming.rs            a cluster that is being formed
//! qr_code.rs            QR codes of invitations and other links
//! reach.rs              how the other operators reach this node in the meantime
//! rehearsal.rs          messages between the app and a practice run
//! committee.rs          setting up an SSV committee of home and professional operators
//! ssv.rs                validators that SSV operators run
//! ssv_changes.rs        the owner's transactions for those validators
//! ssv_directory.rs      SSV operators' names and claims
//! ssv_operator.rs       this node as an SSV operator
//! deposit_checklist.rs  what the operators complete before a deposit
//! payment.rs            the assessment of a deposit, and proof of its withdrawal address
//! controller.rs         who controls a withdrawal address
//! stake.rs              transactions that change a validator's stake
//! shared_stake.rs       a stake that the operators share through a Safe
//! fee_recipient.rs      a cluster's fee recipient
//! sheet.rs, wallet.rs   a transaction's confirmation, and its way to the owner's wallet
//! ```
//!
//! Invariants:
//!
//! - **This crate doesn't interpret a view.** `hearth-status` does, and this crate only carries the
//!   result.
//! - **Subscribers never delay the node.** [`publish::ViewSender::send`] never waits, and nothing
//!   is queued for a subscriber.
//! - **An update applies to exactly one view,** whose number it carries. A subscriber that has any
//!   other view is sent the whole view.
//! - **Lengths are checked before use**, and no outside input causes a panic.
//! - **Only the node's owner has access** (and the system administrator). The directory has mode
//!   0700, the socket has mode 0600, and the other side's user is checked before a byte is read.
//! - **Secrets only travel one way.** A passphrase is sent to the node, and no reply contains a
//!   secret. Invitation links are meant to be shared, and only clients that may act can see them.

pub mod absence;
pub mod alerts;
pub mod builders;
pub mod channels;
pub mod checks;
pub mod client;
pub mod clients;
pub mod commands;
pub mod committee;
pub mod contact;
pub mod controller;
pub mod deposit_checklist;
pub mod diversity;
pub mod drill;
pub mod duty;
pub mod earnings;
pub mod execution;
pub mod explain;
pub mod feature;
pub mod fee_recipient;
pub mod follow;
pub mod forks;
pub mod forming;
pub mod frame;
pub mod health;
pub mod history;
pub mod incidents;
pub mod izar;
pub mod key_registration;
pub mod local;
pub mod logs;
pub mod message;
pub mod paths;
pub mod payment;
pub mod performance;
pub mod progress;
pub mod publish;
pub mod qr_code;
pub mod reach;
pub mod readiness;
pub mod rehearsal;
pub mod restart;
pub mod runbook;
pub mod seats;
pub mod selection;
pub mod self_report;
pub mod server;
pub mod setup;
mod severity;
#[cfg(test)]
mod shared_cases;
pub mod shared_stake;
pub mod sheet;
pub mod socket_path;
pub mod ssv;
pub mod ssv_changes;
pub mod ssv_directory;
pub mod ssv_operator;
pub mod stake;
pub mod tasks;
pub mod trends;
#[cfg(test)]
mod typescript;
pub mod updates;
pub mod view;
pub mod wallet;
pub mod xmss_splits;

pub use hearth_model::{
    beacons, charter, check, cluster, deposit, disclosure, display, error, exit, keys, lido,
    old_client, secret, settings, slashing, slashings, split, text, web_pages,
};
