//! Lets the desktop app on a laptop control a node on a headless server, over the system's `ssh`.
//!
//! The app logs in and runs `hearth remote` on the server. Commands and files then travel as
//! multiplexed streams over that one SSH session.
//!
//! ```text
//! laptop   destination.rs      validates the server's name
//!          ssh.rs              runs the ssh process
//!          askpass.rs          passes its prompts to the app
//!          output.rs           separates its log from the server's banner
//!          problem.rs          reasons why a login fails
//!          session.rs          the streams of one login
//!          link.rs             logs in again after a network failure
//!          laptop_files.rs     commands that read or write a file on the laptop
//!          outage.rs           decides when an outage deserves a notification
//! both     wire.rs             the messages
//!          content.rs          files in memory, and archives
//!          keystores.rs        the keystores that are sent for a split
//! server   serve.rs            `hearth remote`
//!          transfer_folder.rs  holds files in transit
//! ```
//!
//! Invariants:
//!
//! - The server can't open a stream or choose a path on the laptop. Everything that it sends has a
//!   size limit.
//! - A file written on the laptop is always new, and either complete or absent.
//! - Commands and refused logins are never retried. A prompt appears only for a login that the
//!   owner asked for.
//! - The node never waits for the laptop.

pub mod askpass;
mod content;
mod destination;
mod keystores;
mod laptop_files;
mod link;
mod outage;
mod output;
mod problem;
mod serve;
mod session;
mod ssh;
#[cfg(test)]
mod tests;
mod transfer_folder;
mod wire;

pub use content::pack;
pub use destination::Destination;
pub use laptop_files::{Access, LaptopFiles};
pub use link::{Link, LinkState, Login, Phase};
pub use outage::{Outage, Silent};
pub use problem::{Problem, ProblemKind};
pub use serve::{Host, serve};
pub use session::Session;
pub use ssh::Ssh;
pub use wire::{Download, ServerFacts, Service, StopReason, Task};
