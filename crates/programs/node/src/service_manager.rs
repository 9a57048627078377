//! Sends systemd's readiness and watchdog notifications. systemd restarts a node whose watchdog
//! notifications stop.

use std::time::Duration;

use hearth_api::publish::Watcher;
use hearth_home::clock;
use hearth_runtime::TaskMonitor;

/// A loop that makes no progress for this long is considered hung.
const HANG_TIMEOUT: Duration = Duration::from_secs(30);

/// What to tell the service manager.
enum State {
    Started,
    Responsive,
}

/// Reports that the node has started, then keeps reporting while it responds. Never returns; drop
/// it to stop.
///
/// Reports nothing unless a service manager asks for it.
pub(crate) async fn report(task_monitor: TaskMonitor, mut watcher: Watcher) {
    report_start();
    let Some(watchdog_timeout) = watchdog() else { return std::future::pending().await };
    loop {
        if is_responsive(&task_monitor, &mut watcher) {
            notify(&State::Responsive);
        }
        // Report several times per timeout, so that one late report doesn't cause a restart.
        tokio::time::sleep(watchdog_timeout / 4).await;
    }
}

/// Reports that the node has started. A node that exits without this report would be restarted by
/// the service manager.
pub(crate) fn report_start() {
    notify(&State::Started);
}

/// Whether every runner's duty loop is making progress, and the node's status is still being
/// updated.
fn is_responsive(task_monitor: &TaskMonitor, watcher: &mut Watcher) -> bool {
    let view_age = clock::now().get().saturating_sub(watcher.current().at_ms);
    task_monitor.all_progressed_within(HANG_TIMEOUT)
        && u128::from(view_age) <= HANG_TIMEOUT.as_millis()
}

#[cfg(target_os = "linux")]
fn notify(state: &State) {
    let state = match state {
        State::Started => sd_notify::NotifyState::Ready,
        State::Responsive => sd_notify::NotifyState::Watchdog,
    };
    if let Err(error) = sd_notify::notify(&[state]) {
        tracing::warn!(%error, "cannot report to the service manager");
    }
}

/// Time after which the service manager restarts a node that does not report.
#[cfg(target_os = "linux")]
fn watchdog() -> Option<Duration> {
    sd_notify::watchdog_enabled()
}

/// launchd and the Windows Task Scheduler don't accept such reports.
#[cfg(not(target_os = "linux"))]
const fn notify(_: &State) {}

#[cfg(not(target_os = "linux"))]
const fn watchdog() -> Option<Duration> {
    None
}
