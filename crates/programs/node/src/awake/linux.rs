//! Inhibits sleep on Linux, over D-Bus. It asks both systemd and the desktop, because GNOME ignores
//! a systemd inhibitor lock that its own user holds.

use std::time::Duration;

use hearth_api::text::plain;
use hearth_text::text;
use zbus::fdo::DBusProxy;
use zbus::{Connection, DBusError, Error, OwnedFd};

const NAME: &str = "Hearth";
const APP: &str = "org.hearth.app";
/// The time limit for acquiring all the inhibitor locks together.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The system's error message is truncated to this length.
const MAX_REASON_BYTES: usize = 200;
/// GNOME's flag for inhibiting suspend.
const GNOME_SUSPEND: u32 = 4;

/// The inhibitor locks. Dropping this releases them.
pub(crate) struct Lock {
    _systemd: Vec<OwnedFd>,
    _desktop: Option<Connection>,
}

/// Acquires every inhibitor lock that the system allows. Succeeds if either systemd or the desktop
/// grants a lock against sleep.
pub(crate) async fn lock() -> Result<Lock, String> {
    let locks =
        async { acquire_locks(Connection::system().await, Connection::session().await).await };
    let taken = tokio::time::timeout(TIMEOUT, locks).await;
    taken.unwrap_or_else(|_| Err(text!("awake.silent")))
}

async fn acquire_locks(
    system: zbus::Result<Connection>,
    session: zbus::Result<Connection>,
) -> Result<Lock, String> {
    let (idle, sleep) = match &system {
        // A service without a login session only gets the "idle" lock from systemd, unless Hearth's
        // package has installed a rule that allows "sleep" too.
        Ok(bus) => {
            (inhibit_with_systemd(bus, "idle").await, inhibit_with_systemd(bus, "sleep").await)
        }
        Err(error) => (Err(error.clone()), Err(error.clone())),
    };
    let desktop = match session {
        Ok(bus) => inhibit_with_desktop(bus).await,
        Err(error) => Err(error),
    };

    match (sleep, desktop) {
        (Err(error), Err(_)) => Err(describe_error(&error)),
        (sleep, desktop) => {
            Ok(Lock { _systemd: idle.into_iter().chain(sleep).collect(), _desktop: desktop.ok() })
        }
    }
}

/// Source: `Inhibit` in the manual of `org.freedesktop.login1`. The lock lasts until its file is
/// closed.
async fn inhibit_with_systemd(bus: &Connection, what: &str) -> zbus::Result<OwnedFd> {
    let name = "org.freedesktop.login1";
    let path = "/org/freedesktop/login1";
    let request = (what, NAME, text!("awake.reason"), "block");
    let manager = Some("org.freedesktop.login1.Manager");
    let reply = bus.call_method(Some(name), path, manager, "Inhibit", &request).await?;
    reply.body().deserialize()
}

/// Asks GNOME's session manager, or else the freedesktop power manager, to inhibit sleep. The lock
/// lasts as long as the returned connection.
async fn inhibit_with_desktop(bus: Connection) -> zbus::Result<Connection> {
    let names = DBusProxy::new(&bus).await?;

    // Check that each service is running first, because calling it would start it.
    let gnome = "org.gnome.SessionManager";
    if names.name_has_owner(gnome.try_into()?).await? {
        let request = (APP, 0_u32, text!("awake.reason"), GNOME_SUSPEND);
        bus.call_method(Some(gnome), "/org/gnome/SessionManager", Some(gnome), "Inhibit", &request)
            .await?;
        return Ok(bus);
    }

    let freedesktop = "org.freedesktop.PowerManagement";
    if names.name_has_owner(freedesktop.try_into()?).await? {
        let path = "/org/freedesktop/PowerManagement/Inhibit";
        let interface = "org.freedesktop.PowerManagement.Inhibit";
        let request = (NAME, text!("awake.reason"));
        bus.call_method(Some(freedesktop), path, Some(interface), "Inhibit", &request).await?;
        return Ok(bus);
    }
    Err(Error::Unsupported)
}

/// Formats a D-Bus error so that it can be used inside a sentence.
fn describe_error(error: &Error) -> String {
    let text = match error {
        Error::MethodError(_, Some(text), _) => text.clone(),
        Error::FDO(reply) if let Some(text) = reply.description() => text.to_owned(),
        other => other.to_string(),
    };
    plain(text.trim_end_matches('.'), MAX_REASON_BYTES)
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Read};
    use std::os::unix::net::UnixStream;
    use std::process::{Child, Command, Stdio};
    use std::sync::{Arc, Mutex};

    use zbus::{connection, interface};

    use super::*;

    /// Message bus for one test.
    struct Bus {
        daemon: Child,
        address: String,
        _folder: tempfile::TempDir,
    }

    impl Bus {
        /// `None`: `dbus-daemon` is not installed.
        fn start() -> Option<Self> {
            let folder = tempfile::tempdir().unwrap();
            let address = format!("unix:path={}", folder.path().join("bus").display());
            let mut command = Command::new("dbus-daemon");
            command
                .args(["--session", "--nofork", "--print-address=1"])
                .arg(format!("--address={address}"));
            command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
            let mut bus = Self { daemon: command.spawn().ok()?, address, _folder: folder };
            // It prints its address when it is ready.
            BufReader::new(bus.daemon.stdout.take().unwrap())
                .read_line(&mut String::new())
                .unwrap();
            Some(bus)
        }

        fn builder(&self) -> connection::Builder<'_> {
            connection::Builder::address(self.address.as_str())
        }
    }

    impl Drop for Bus {
        fn drop(&mut self) {
            let _ended = self.daemon.kill().and_then(|()| self.daemon.wait());
        }
    }

    /// Replacement for systemd, with the other end of each lock.
    struct Systemd {
        locks: Arc<Mutex<Vec<(String, UnixStream)>>>,
        allows_sleep: bool,
    }

    #[interface(name = "org.freedesktop.login1.Manager")]
    impl Systemd {
        fn inhibit(
            &self,
            what: String,
            _who: String,
            _why: String,
            mode: String,
        ) -> zbus::fdo::Result<OwnedFd> {
            if mode != "block" || (what == "sleep" && !self.allows_sleep) {
                return Err(zbus::fdo::Error::AccessDenied("Permission denied.".into()));
            }
            let (ours, theirs) = UnixStream::pair().unwrap();
            self.locks.lock().unwrap().push((what, ours));
            Ok(std::os::fd::OwnedFd::from(theirs).into())
        }
    }

    /// Replacement for the session of GNOME.
    struct Gnome;

    #[interface(name = "org.gnome.SessionManager")]
    impl Gnome {
        fn inhibit(&self, _app: String, _window: u32, _why: String, flags: u32) -> u32 {
            flags
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn one_lock_against_sleep_is_enough_and_ends_when_it_is_dropped() {
        for (allows_sleep, has_desktop, expected) in [
            (true, false, Ok(vec!["idle", "sleep"])),
            (false, true, Ok(vec!["idle"])),
            (false, false, Err("Permission denied".to_owned())),
        ] {
            let Some(bus) = Bus::start() else {
                return hearth_testkit::missing("dbus-daemon is not installed");
            };
            let locks = Arc::new(Mutex::new(Vec::new()));
            let systemd = Systemd { locks: Arc::clone(&locks), allows_sleep };
            let service = bus.builder().name("org.freedesktop.login1");
            let _service =
                service.serve_at("/org/freedesktop/login1", systemd).build().await.unwrap();
            let mut desktop = bus.builder();
            if has_desktop {
                desktop = desktop.name("org.gnome.SessionManager");
            }
            let _desktop =
                desktop.serve_at("/org/gnome/SessionManager", Gnome).build().await.unwrap();

            let taken =
                acquire_locks(bus.builder().build().await, bus.builder().build().await).await;
            let mut ends = std::mem::take(&mut *locks.lock().unwrap());
            let whats = ends.iter().map(|(what, _)| what.as_str()).collect::<Vec<_>>();
            assert_eq!(taken.as_ref().map(|_| whats).map_err(Clone::clone), expected);
            drop(taken);
            for (what, end) in &mut ends {
                assert_eq!(end.read(&mut [0]).unwrap(), 0, "the lock against {what} remains");
            }
        }
    }
}
