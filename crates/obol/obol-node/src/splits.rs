//! The cluster's splits of leanXMSS keys, with which it signs from Izar on.
//!
//! The [`Delivery`] gets a split from the owner's dealer onto this node:
//!
//! ```text
//! plan       what the dealer needs to know
//! handover   the user's steps, from the share key to the accepted split
//! checks     compares a description with the chain and the cluster
//! own_offer  the encrypted shares that the peers have yet to fetch
//! last_share shows after a crash that the share key has done its job
//! peers      exchanges statuses, and answers requests
//! fetch      gets a table, checks it, and has the signer read it
//! transfer   which piece comes next, and from whom
//! pace       when a piece may be sent
//! tables     the large files on the disk
//! state      everything that it knows, from which `show` builds the view
//! held       what it hands to the rest of the node
//! ```
//!
//! [`SplitUpkeep`] takes it from there:
//!
//! ```text
//! trial         one trial signature, and what it shows
//! trial_timing  when trials are made
//! takeover      the vote on when a renewal begins to sign
//! history       what this node has seen of every split that it has held
//! turns         which split signs in which epoch
//! active        that result, for the event loop
//! ```
//!
//! Invariant: no share reaches the signer, and no table the disk, before the user has confirmed its
//! description and that has passed the checks.

pub(crate) mod active;
mod checks;
mod delivery;
mod fetch;
mod handover;
pub(crate) mod held;
mod history;
mod last_share;
mod own_offer;
mod pace;
mod peers;
mod plan;
mod show;
mod state;
mod tables;
mod takeover;
#[cfg(test)]
mod tests;
mod transfer;
mod trial;
mod trial_timing;
mod turns;
mod upkeep;

pub(crate) use self::checks::Members;
pub(crate) use self::delivery::{AskPeer, Delivery, DeliveryContext, SplitsHandle};
pub(crate) use self::trial_timing::DutyLoad;
pub(crate) use self::upkeep::{SplitUpkeep, TrialEvent, TrialLink};
