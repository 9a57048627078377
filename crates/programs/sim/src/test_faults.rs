//! Reports the two faults that must fail any test: a panic, and a slashable pair on a served chain.
//!
//! A node survives most panics, and a test rarely knows all the processes that it has caused to
//! start. So each test binary names a file in an environment variable, every process appends its
//! faults to that file, and the binary fails unless the file stays empty. Outside tests the
//! variable isn't set, and nothing happens.

use std::fmt::Display;
use std::fs::{File, OpenOptions};
use std::io::Write as _;
use std::sync::LazyLock;

const TEST_FAULTS: &str = "HEARTH_TEST_FAULTS";

static FILE: LazyLock<Option<File>> =
    LazyLock::new(|| OpenOptions::new().append(true).open(std::env::var_os(TEST_FAULTS)?).ok());

/// Reports every later panic of this process. Call it before entering a sandbox, because it opens
/// the file.
pub fn report_panics() {
    if FILE.is_none() {
        return;
    }

    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let command: Vec<_> = std::env::args_os().take(2).collect();
        report(format_args!("{} {panic}", command.join(" ".as_ref()).display()));
        print(panic);
    }));
}

pub(crate) fn report(fault: impl Display) {
    if let Some(mut file) = FILE.as_ref() {
        // A single write, because other processes append to the file too.
        let _unreported = file.write_all(format!("{fault}\n").as_bytes());
    }
}
