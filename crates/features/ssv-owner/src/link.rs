//! The connection ("link") between the owner of a planned SSV committee and the friends who are
//! invited to run its operators at home.
//!
//! Each invitation is for one seat. A friend's node claims that seat by signing with its operator
//! key, and both people then compare six words to authenticate the connection.
//!
//! ```text
//! preview          shows an invitation, before this node contacts anyone
//! message          a friend's reports, and the owner's replies
//! owner, friend    the two state machines. Pure: time, randomness and messages are arguments
//! owner_link       runs the owner's side
//! friend_link      runs a friend's side
//! local_operator   this node's operator key
//! saved            state that is written to disk before it takes effect
//! ```
//!
//! A friend's node sends a report about once a second. The owner's reply can contain a key ceremony
//! request, and the next report carries the answer. Both are repeated until they arrive.
//!
//! Invariants: A seat belongs to the first claim that is signed by the operator key in it. A friend
//! only answers requests after confirming the words, and only creates a key on the terms of the
//! invitation.
//!
//! Source: hearth.md 14.

mod friend;
mod friend_link;
mod local_operator;
mod message;
mod owner;
mod owner_link;
mod preview;
mod saved;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

pub use friend::FriendView;
pub use friend_link::FriendLink;
pub use hearth_lobby::committee::{Holder, LinkTerms};
use hearth_runtime::TaskMonitor;
use hearth_settings::SettingsHandle;
pub use hearth_ssv_dkg_client::{Carrier, Carriers};
pub use local_operator::{LocalOperator, own_carrier};
pub use message::Statement;
pub use owner::{InvitedSeat, SeatedFriend};
pub use owner_link::{OwnerLink, OwnerView};
pub use preview::{Preview, preview};
use tokio_util::sync::CancellationToken;

/// The most commands that can be queued for either side's task.
const COMMAND_QUEUE_CAPACITY: usize = 16;

/// Resources of the node that both sides use.
#[derive(Clone)]
pub struct LinkResources {
    /// The data folder.
    pub home: PathBuf,
    /// Settings of the node.
    pub settings: SettingsHandle,
    /// Supervises the tasks.
    pub task_monitor: TaskMonitor,
    /// Ends the tasks.
    pub stop: CancellationToken,
}
