//! Helpers for the tests of every crate: test vectors, a chain spec, commands, simulated home
//! networks, and checks for requirements that a machine may lack.
//!
//! If a test lacks a requirement, such as npm packages or root, it calls [`missing`] and returns.
//! With `HEARTH_COMPLETE=1`, as in `.ci/run`, it fails instead. `cargo xtask test` points
//! `HEARTH_SKIPPED` to a file that collects the skipped tests, and counts and lists them at the
//! end.
//!
//! Only tests depend on this crate. Because it depends on `hearth-types`, Cargo builds that crate
//! twice for its own unit tests, and the two builds have incompatible types. Those tests therefore
//! have their own helpers in `src/testing.rs`, and only use the functions here that don't involve
//! `hearth-types`. For the same reason, the unit tests of `hearth-api` have their own
//! `cluster_view` in `src/view.rs`.

mod disk;
mod faults;
mod home;
mod home_variables;
mod leaf_oracle;
mod marks;
pub mod network;
pub mod search;
mod seed_split;
mod seeds;
mod uplink;
mod vectors;
#[cfg(feature = "view")]
mod view;

use std::ffi::OsStr;
use std::fmt::Display;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
#[cfg(unix)]
use std::process::Stdio;

use hearth_types::{
    ChainSpec, Epoch, ForkName, ForkSchedule, ForkVersion, OperatorIndex, Root, ScheduledFork,
    UnixMillis,
};
use serde_json::Value;

pub use disk::AMPLE_DISK;
pub use faults::TEST_FAULTS;
pub use home::enter_temporary_home;
pub use leaf_oracle::LeafOracle;
pub use marks::{LATE, NEVER_REPEAT};
pub use seeds::seeds;
pub use uplink::Uplink;
pub use vectors::{own_vectors, vector, vector_json, vectors};
#[cfg(feature = "view")]
pub use view::{cluster_view, cluster_with, view_with, with_fields};

/// [`LATE`] if a timeout has caused the failure, for assertions that also fail for other reasons.
pub const fn late_if(has_timed_out: bool) -> &'static str {
    if has_timed_out { LATE } else { "" }
}

/// Fails a test because another process that ran a part of it has failed.
///
/// It adds no panic message of its own, so the messages in `output` alone decide whether the test
/// was only [`LATE`].
#[allow(clippy::print_stderr, reason = "a test fails")]
pub fn fail_with_child(output: impl Display) -> ! {
    eprintln!("a child process failed: {output}");
    std::panic::resume_unwind(Box::new(()))
}

/// Whether tests fail if a requirement is missing.
pub fn is_complete() -> bool {
    is_on("HEARTH_COMPLETE")
}

fn is_on(variable: &str) -> bool {
    std::env::var(variable).is_ok_and(|value| !matches!(value.as_str(), "" | "0"))
}

/// Reports that the machine lacks a requirement, so that the test is skipped or incomplete.
///
/// Panics with `HEARTH_COMPLETE=1`.
#[allow(clippy::panic, reason = "a test fails")]
pub fn missing(what: impl Display) {
    if is_complete() {
        panic!("{what}. Without HEARTH_COMPLETE=1 this test would be skipped");
    }
    skip(what);
}

/// Reports that the test is skipped or incomplete on machines like this one. The thread of the test
/// must call it, because it has the name of the test.
pub fn skip(why: impl Display) {
    let thread = std::thread::current();
    // Written at once, because other tests write as well.
    let line = format!("{}: {why}\n", thread.name().unwrap_or("a test"));
    // Written directly, because the test harness hides the output of passing tests.
    let _unread = std::io::stderr().write_all(format!("skipped: {line}").as_bytes());
    if let Some(list) = std::env::var_os("HEARTH_SKIPPED") {
        let list = OpenOptions::new().append(true).create(true).open(list);
        let _unlisted = list.and_then(|mut list| list.write_all(line.as_bytes()));
    }
}

/// Command that runs in a test's folder. The files of the installation and of the app's node are
/// there as well. Otherwise the command could reach the node of the app on this computer.
pub fn command_in(folder: &Path, program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.current_dir(folder);
    command
        .env("HEARTH_STATE_DIR", folder.join("state"))
        .env("HEARTH_DATA_DIR", folder.join("app"));
    command
}

fn workspace() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

/// Fails unless a page of the repository has this text. With `UPDATE=1`, writes it first.
pub fn assert_generated(page: &str, text: &str) {
    let path = workspace().join(page);
    let text = format!(
        "<!-- Made from the program. To refresh: UPDATE=1 cargo test manual_lists -->\n\n{text}"
    );
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&path, &text).expect("the repository is writable");
    }
    let saved = std::fs::read_to_string(path).unwrap_or_default().replace('\r', "");
    assert!(saved == text, "{page} is stale. Refresh it: UPDATE=1 cargo test manual_lists");
}

/// Writes a program that the test runs.
///
/// Another process does it. The system runs no file that is open for writing, and each process that
/// another test starts meanwhile has the open files of this one for a moment.
#[cfg(unix)]
pub fn write_program(path: &Path, text: &str) {
    let mut writer = Command::new("sh");
    writer.args(["-c", "cat >\"$0\" && chmod 755 \"$0\""]).arg(path).stdin(Stdio::piped());
    let mut writer = writer.spawn().expect("a shell starts");
    writer
        .stdin
        .take()
        .expect("it is a pipe")
        .write_all(text.as_bytes())
        .expect("the shell reads it");
    assert!(
        writer.wait().expect("it was started here").success(),
        "{} cannot be written",
        path.display()
    );
}

/// Decodes a text of hex digits, with or without `0x`, to exactly `N` bytes.
#[track_caller]
pub fn bytes<const N: usize>(text: &Value) -> [u8; N] {
    let text = text.as_str().expect("hex digits are a text");
    let bytes =
        hex::decode(text.strip_prefix("0x").unwrap_or(text)).expect("the text has only hex digits");
    bytes.try_into().expect("the text has the expected length")
}

/// Chain that has this fork from genesis on. Its genesis is at time 0, and a slot lasts 12 seconds.
///
/// Each byte of the fork version is the fork's number.
#[track_caller]
pub fn chain_spec(fork: ForkName, slots_per_epoch: u64) -> ChainSpec {
    let number = u8::try_from(fork.number()).expect("few forks");
    let fork =
        ScheduledFork { name: fork, epoch: Epoch::new(0), version: ForkVersion::new([number; 4]) };
    let forks = ForkSchedule::new(vec![fork], Epoch::FAR_FUTURE).expect("one fork is a schedule");
    ChainSpec::new(UnixMillis::new(0), Root::new([7; 32]), 12_000, slots_per_epoch, forks)
        .expect("an epoch has a valid length")
}

/// Operator at this position, counted from 0.
#[track_caller]
pub fn operator(position: u8) -> OperatorIndex {
    OperatorIndex::new(position).expect("a cluster has this position")
}
