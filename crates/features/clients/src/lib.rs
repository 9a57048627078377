//! Installs, runs and updates an execution client and a consensus client (ADR 40, ADR 48).
//!
//! A validator needs both. If the node's owner doesn't run their own, Hearth suggests a pair that
//! adds to the cluster's client diversity, downloads and verifies it, checkpoint syncs the beacon
//! node, and keeps both up to date. Three kinds of process share the work, so that the clients keep
//! running while the Hearth node restarts:
//!
//! ```text
//!  node                              supervisor                 one keeper for each client
//!  Manager ──► clients.json ───────► starts, restarts, stops ──► drops privileges, starts client
//!          ◄── clients-state.json ◄─
//! ```
//!
//! A *recipe* describes how to download and run one client. A *catalogue* is a list of recipes and
//! releases, signed by a Hearth publisher. A *maker* is the upstream team that releases a client.
//! Modules marked "pure" do no I/O.
//!
//! ```text
//! recipe         how to run a client, as data
//! release        one version, with its download and the means to verify it
//! makers         looks up upstream releases
//! release_cache  remembers those lookups
//! release_texts  describes a release to the owner
//! catalogue      signed recipes and releases
//! choice         picks a pair for a computer and a cluster (pure)
//! volume         the disk and the folder for the databases
//! own_folder     the folder for everything else
//! rights         keeps other users out of both folders
//! supply         finds a client's files: from the owner, a catalogue or upstream
//! offer          what the owner reviews before an installation
//! package        a client's files and command line
//! options        the owner's changes to that command line
//! ports          the ports that the clients listen on
//! setup          the installed clients, and every change to them (pure)
//! migrations     reads what earlier versions stored about them
//! checkpoint     decides whether to trust a checkpoint sync (pure)
//! turn           which operator tries a new version first (pure)
//! download       resumable, verified downloads; uses piece, http, signature, checksums, unpack
//! trial          test start of a downloaded binary
//! start_failure  finds the cause of a failed start in a client's log (pure)
//! probe          requests to clients and checkpoint providers
//! manager        the node's task that drives all of the above
//! removal        deletes the clients' files while the node is stopped
//! orders         the two files between node and supervisor
//! supervisor     the process that outlives the node; uses keeper, interrupt, restarts, log
//! ```
//!
//! Invariants:
//!
//! - **One file decides what runs.** It's replaced atomically, and only names binaries that are
//!   complete on disk.
//! - **Hearth only deletes paths that it has recorded as its own.**
//! - **A beacon node isn't used until its checkpoint is confirmed.** Until then, it listens on a
//!   port that no setting names.
//! - **An upstream binary runs only after the owner has approved it,** and replaces nothing before
//!   its test start.
//! - **The disk that the owner chose holds only databases.** Nothing there is executed, and no
//!   symlink there is followed.
//! - **Arguments never pass through a shell.**

mod catalogue;
mod checkpoint;
mod checksums;
mod choice;
mod download;
mod http;
mod interrupt;
mod keeper;
mod log;
mod makers;
mod manager;
mod migrations;
mod offer;
mod options;
mod orders;
mod own_folder;
mod package;
mod piece;
mod ports;
mod probe;
mod recipe;
mod release;
mod release_cache;
mod release_texts;
mod removal;
mod restarts;
mod rights;
mod setup;
mod signature;
mod start_failure;
mod supervisor;
mod supply;
mod trial;
mod turn;
mod unpack;
mod volume;

pub use catalogue::{Catalogue, Fork, Network, publisher};
pub use download::{DownloadError, download};
pub use http::HttpClientError;
pub use keeper::keep;
pub use makers::{NoRelease, NoReleaseKind, ReleaseQuery, UpstreamReleases};
pub use manager::{
    ClientsHandle, ClusterPlace, Host, Manager, Places, offer_without_node, stop_without_node,
};
pub use offer::sufficient_gib;
pub use orders::{StartVerdict, client_log};
pub use package::{Origin, Package, Program};
pub use piece::Piece;
pub use recipe::{Hosting, Layer, Maker, Recipe};
pub use release::{Artifact, Evidence, Release};
pub use removal::{clients_folder, remove_without_node};
pub use supervisor::{Lifetime, MAX_STOP_TIME, supervise};
pub use trial::Trial;
pub use unpack::unpack;

const GIB: u64 = 1 << 30;
/// Free space below which the clients stop. The signing history may be on the same disk.
const RESERVE_GIB: u64 = 10;

/// Unix time in milliseconds.
fn now_ms() -> u64 {
    let since = std::time::SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}
