//! Reads and writes files safely on a home computer.
//!
//! People edit Hearth's files with all kinds of editors, and sync tools leave copies in its
//! folders. This crate accepts the harmless variations that result, and writes files atomically.
//!
//! ```text
//! text        decodes UTF-8, and UTF-16 with a byte order mark
//! yaml        reads the YAML files of other clients
//! passphrase  normalizes the passphrase of a backup, typed or saved
//! names       tells the user's files from copies and system files
//! read        reads whole files up to a size limit
//! state       files that only Hearth writes, in one table
//! write       creates files atomically on every file system
//! data_format tells an older program that a data folder is newer
//! ```
//!
//! Callers parse the content. `text`, `yaml` and `passphrase` do no IO.
//!
//! Invariants: A file gives the same text however a common editor has saved it. An ambiguous file
//! is rejected with the reason. Only `write::replace_private` replaces a file, and always
//! completely.

pub mod data_format;
pub mod names;
pub mod passphrase;
pub mod read;
pub mod state;
pub mod text;
pub mod write;
pub mod yaml;

pub use names::{Sorted, sort};
pub use read::{ReadError, read, read_json, read_text};
pub use text::{NotText, decode};
