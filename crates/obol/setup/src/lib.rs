//! How a node gets its cluster: settings, import, lobby and key ceremony.
//!
//! ```text
//! settings_handle                   settings of a node, shown and changed
//! settings_file, settings_check     changes in settings.toml; checks before a start
//! display                           names of validators and links to an explorer, in the same file
//! keys, cluster_import              backups of key shares; clusters from a backup or from Charon
//! forming                           lobby: invitations, seats, word check, then the key ceremony
//! ceremony                          key ceremony with the other operators, and changes of a cluster
//! relay_finder                      addresses of relays that are configured by URL
//! obol_relays                       public relays of Obol, after the owner's consent
//! ```
//!
//! The node calls these while it performs duties, so that none of them delays a task. This crate performs no
//! duties and knows no signing history of a running node.
//!
//! Invariants: A node writes each message of a key ceremony to its journal before it acts on it. No reply to a
//! request contains a secret.

mod ceremony;
mod cluster_import;
mod display;
pub mod forming;
#[doc(hidden)]
pub mod fuzz;
mod keys;
mod obol_relays;
mod old_keys;
mod planned;
mod relay_finder;
mod settings_check;
mod settings_file;
mod settings_handle;

pub use ceremony::{
    CEREMONY_FILE, CeremonyError, CeremonyOptions, ChangeConfig, ConnectionKeys, DkgConfig, DkgProgress,
    DkgResult, Release, StopSignals, peers_in_change, renewal_step_words, run_ceremony, run_change, step_words,
};
pub use cluster_import::ClusterImporter;
pub use display::DisplayHandle;
pub use keys::KeysHandle;
pub use obol_relays::{OBOL_RELAYS, relay_learns};
pub use planned::{PlanView, Planned, words_of};
pub use relay_finder::{RelayQuery, find_relays};
pub use settings_check::check_settings;
pub use settings_file::url_remedy;
pub use settings_handle::SettingsHandle;
