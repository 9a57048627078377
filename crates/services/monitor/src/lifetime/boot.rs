//! Whether the computer is starting. A service then starts the node without a request of its owner.

use std::time::Duration;

use hearth_runtime::output_of;
use sysinfo::System;

/// Time after the start of a computer without systemd in which its services start.
const BOOT: Duration = Duration::from_secs(600);

pub(super) async fn is_starting() -> bool {
    let systemd = output_of(&["systemctl", "is-system-running"]).await;
    let uptime = System::uptime().map_or(Duration::MAX, Duration::from_secs);
    starts(systemd.as_deref(), uptime)
}

/// `systemd`: state of the system as systemd reports it, if it runs.
fn starts(systemd: Option<&str>, uptime: Duration) -> bool {
    match systemd.map(str::trim) {
        Some("initializing" | "starting") => true,
        Some("running" | "degraded" | "maintenance" | "stopping") => false,
        _ => uptime < BOOT,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn computer_starts_until_its_services_run() {
        for (systemd, minutes, expected) in [
            (Some("starting\n"), 90, true),
            (Some("running\n"), 1, false),
            (Some("degraded\n"), 1, false),
            (Some("offline\n"), 1, true),
            (None, 9, true),
            (None, 10, false),
        ] {
            assert_eq!(
                starts(systemd, Duration::from_secs(minutes * 60)),
                expected,
                "{systemd:?}, {minutes} min"
            );
        }
    }
}
