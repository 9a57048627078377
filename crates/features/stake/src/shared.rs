//! Connects a shared stake to the chain, the disk and this node's member.
//!
//! In a shared stake, a cluster's operators (the members) fund one validator together through a
//! Safe, which is also its withdrawal address. A reading is what the chain showed of both at one
//! block. All rules about the money are in `hearth-shared-stake`.
//!
//! ```text
//! IO      safe           reads the Safe from the execution client, and simulates calls
//!         blocks         reads what its logs don't show from their blocks
//!         history        looks up receipts and fees, which are only displayed
//!         validator      reads the stake from all beacon nodes
//!         folder         loads the plan and the stored state from a cluster's folder
//! pure    session        the stored state, together with the last reading
//!         history_facts  what the session keeps of the lookups in `history`
//!         exit_check     whether the beacon chain would accept a forced exit
//!         view           what the app shows: members, proposals and possible actions
//!         summary        the next step, in sentences
//!         sheet          an action's confirmation, and its transaction or message for the wallet
//!         api_forms      members, proposal kinds and transfers as the API shows them
//! ```

mod api_forms;
mod blocks;
pub(crate) mod exit_check;
pub(crate) mod folder;
pub(crate) mod history;
mod history_facts;
pub(crate) mod safe;
pub(crate) mod session;
pub(crate) mod sheet;
mod summary;
pub(crate) mod validator;
pub(crate) mod view;
