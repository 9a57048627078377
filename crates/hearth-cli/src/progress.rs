//! Progress bar for long work that can be stopped.

use std::sync::atomic::{AtomicBool, Ordering};

use indicatif::{ProgressBar, ProgressStyle};

use crate::signals;

/// Callback with the number of finished steps and of all steps. Returns whether to continue.
pub(crate) type Progress<'a> = &'a mut (dyn FnMut(u64, u64) -> bool + Send);

/// Runs blocking work with a progress bar. Ctrl-C requests a stop, and a second Ctrl-C ends the process at
/// once.
pub(crate) fn work<T: Send>(
    what: &'static str,
    work: impl FnOnce(Progress<'_>) -> T + Send,
) -> anyhow::Result<T> {
    let bar = ProgressBar::new(0).with_style(
        ProgressStyle::with_template("{msg} {wide_bar} {pos}/{len} {eta}").expect("a constant template"),
    );
    bar.set_message(what);
    let outcome = signals::until_stopped(|stopped: &AtomicBool| {
        work(&mut |done, total| {
            bar.set_length(total);
            bar.set_position(done);
            !stopped.load(Ordering::Relaxed)
        })
    });
    bar.finish_and_clear();
    outcome
}

/// Shows that work without countable steps continues, until the result is dropped.
pub(crate) fn spinner(what: &'static str) -> ProgressBar {
    let spinner = ProgressBar::new_spinner().with_message(what);
    spinner.enable_steady_tick(std::time::Duration::from_millis(200));
    spinner
}
