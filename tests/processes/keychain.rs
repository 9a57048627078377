//! The key of the sealed passwords in a real keychain: GNOME Keyring, on a separate message bus.

#![cfg(target_os = "linux")]

use std::ffi::OsStr;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use hearth_testkit::{LATE, command_in, missing};
use hearth_tests::{
    GENESIS_FORK_VERSION, Running, TIMEOUT, create_cluster, hearth, node_commands, output_text,
};
use serde_json::{Value, json};
use tempfile::TempDir;

/// Rules of a usual session. It has no list of services, because the bus would start the keychain
/// by itself.
const BUS: &str = r#"<busconfig>
  <type>session</type>
  <listen>unix:tmpdir=/tmp</listen>
  <policy context="default">
    <allow send_destination="*" eavesdrop="true"/>
    <allow eavesdrop="true"/>
    <allow own="*"/>
  </policy>
</busconfig>"#;

/// Session of a user whose node has sealed passwords.
struct Session {
    keychain: Option<Running>,
    _bus: Running,
    /// Home folder, also for the files of the keychain.
    home: TempDir,
}

impl Session {
    /// Starts a session without a keychain. Returns `None` and reports the reason if the machine
    /// lacks a program.
    fn start() -> Option<Self> {
        for program in ["dbus-daemon", "dbus-send", "gnome-keyring-daemon"] {
            if let Err(error) = Command::new(program).arg("--version").output() {
                missing(format_args!("{program} does not start: {error}"));
                return None;
            }
        }
        let home = tempfile::tempdir().expect("a temporary folder");
        let path = |name: &str| home.path().join(name);
        fs::write(path("bus.conf"), BUS).expect("the folder is ours");
        fs::write(path("password"), "amber bridge").expect("the folder is ours");
        let mut bus = Command::new("dbus-daemon");
        bus.args(["--nofork", "--print-address=1"]);
        bus.arg(format!("--config-file={}", path("bus.conf").display()));
        bus.arg(format!("--address=unix:path={}", path("bus").display()));
        let mut bus = Running::start(bus, &path("bus.log"));
        // It prints its address when it is ready.
        bus.wait_for("unix:path=");
        create_cluster(&path("cluster"), "friends", 4, GENESIS_FORK_VERSION, &[]);
        let session = Self { keychain: None, _bus: bus, home };
        session.hearth(&["charon", "import", "cluster/node0", "--data-dir", "node0"]);
        Some(session)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    /// Command of this user.
    fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = command_in(self.home.path(), program);
        for folder in ["HOME", "XDG_DATA_HOME", "XDG_RUNTIME_DIR"] {
            command.env(folder, self.home.path());
        }
        command
            .env("DBUS_SESSION_BUS_ADDRESS", format!("unix:path={}", self.path("bus").display()));
        // It names the running keychain of the user who runs the tests.
        command.env_remove("GNOME_KEYRING_CONTROL");
        command
    }

    fn hearth(&self, arguments: &[&str]) {
        let output = self.command(hearth()).args(arguments).output().expect("hearth starts");
        assert!(output.status.success(), "{arguments:?}: {}", output_text(&output));
    }

    /// Runs the node as the app does, until its log has this text. Returns the log.
    fn run_until(&self, text: &str) -> String {
        let node = node_commands(self.home.path(), 4, |_| "http://127.0.0.1:1").remove(0);
        let mut command = self.command(node.get_program());
        command.args(node.get_args()).args(["--wait-for-cluster", "--kept-running-by", "session"]);
        let mut node = Running::start(command, &self.path("node.log"));
        node.wait_for(text);
        node.terminate();
        assert!(node.wait(), "{}", node.log());
        node.log()
    }

    /// Runs the node until its signer has opened the key shares.
    fn open_key_shares(&self) {
        let log = self.run_until("waiting for beacon node");
        assert!(!log.contains("no signer process"), "{log}");
    }

    /// Starts the keychain, locked as after an automatic sign-in, or unlocked by the password of
    /// the user.
    fn start_keychain(&mut self, is_locked: bool) {
        self.stop_keychain();
        let start = "exec gnome-keyring-daemon --foreground --components=secrets \"$0\" <password";
        let mut command = self.command("sh");
        command.args(["-c", start, if is_locked { "--start" } else { "--unlock" }]);
        self.keychain = Some(Running::start(command, &self.path("keychain.log")));
        self.wait_for_keychain(Some(is_locked));
    }

    fn stop_keychain(&mut self) {
        self.keychain = None;
        self.wait_for_keychain(None);
    }

    /// Waits until the keychain is locked or not. `None`: until none responds.
    fn wait_for_keychain(&self, expected: Option<bool>) {
        let property = ["string:org.freedesktop.Secret.Collection", "string:Locked"];
        let is_locked = || {
            let reply =
                self.ask("/aliases/default", "org.freedesktop.DBus.Properties.Get", &property)?;
            Some(reply.contains("true"))
        };
        let deadline = Instant::now() + TIMEOUT;
        while is_locked() != expected {
            let log = || fs::read_to_string(self.path("keychain.log")).unwrap_or_default();
            assert!(Instant::now() < deadline, "{LATE} timeout, expected: {expected:?}: {}", log());
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Asks the keychain directly. `None`: it has no such object, or does not respond.
    fn ask(&self, object: &str, method: &str, arguments: &[&str]) -> Option<String> {
        let mut command = self.command("dbus-send");
        command.args(["--session", "--print-reply=literal", "--dest=org.freedesktop.secrets"]);
        command.arg(format!("/org/freedesktop/secrets{object}")).arg(method).args(arguments);
        let output = command.output().expect("dbus-send starts");
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Places of the key: file and keychain.
    fn places(&self) -> (bool, bool) {
        let entries = ["dict:string:string:service,org.hearth.app"];
        let found = self.ask("", "org.freedesktop.Secret.Service.SearchItems", &entries);
        let is_stored =
            found.is_some_and(|found| found.contains("/org/freedesktop/secrets/collection/"));
        (self.path("state/sealing-key").exists(), is_stored)
    }

    /// Dates the entry of the keychain back to an earlier day, before a restart of the computer.
    fn age_entry(&self) {
        let path = self.path("state/keychain.json");
        let note = fs::read(&path).expect("the node has noted its entry");
        let note: Value = serde_json::from_slice(&note).expect("the note is JSON");
        let aged = json!({"entry": note.get("entry"), "since_ms": 0, "boot": "earlier"});
        fs::write(&path, aged.to_string()).expect("the folder is ours");
    }
}

#[test]
fn key_moves_from_its_file_to_the_keychain_and_back() {
    let Some(mut session) = Session::start() else { return };
    let key =
        fs::read_to_string(session.path("state/sealing-key")).expect("the import sealed passwords");
    session.open_key_shares();
    assert_eq!(session.places(), (true, false), "without a keychain, the file stays");

    session.start_keychain(false);
    session.open_key_shares();
    assert_eq!(session.places(), (true, true), "the entry is new");
    session.age_entry();
    // The first start deletes the file, and the second one has only the keychain.
    for start in 1..=2 {
        session.open_key_shares();
        assert_eq!(session.places(), (false, true), "start {start}");
    }
    let search =
        session.command("grep").args(["-rlF", key.trim(), "."]).output().expect("grep starts");
    assert_eq!(search.status.code(), Some(1), "the key is in a file: {}", output_text(&search));

    session.hearth(&["prepare-service"]);
    assert_eq!(session.places(), (true, false), "a service starts before the user signs in");
    session.stop_keychain();
    session.open_key_shares();
}

#[test]
fn node_names_its_missing_or_locked_keychain_and_loses_nothing() {
    let Some(mut session) = Session::start() else { return };
    session.start_keychain(false);
    session.open_key_shares();
    session.age_entry();
    session.open_key_shares();
    assert_eq!(session.places(), (false, true));

    session.stop_keychain();
    let stopped = session.run_until("no cluster runs, waiting");
    assert!(stopped.contains("no keychain is responding in this session"), "{stopped}");
    session.start_keychain(true);
    let locked = session.run_until("no cluster runs, waiting");
    assert!(
        locked.contains("unlock the keychain") && !locked.contains("no keychain is responding"),
        "{locked}"
    );
    assert_eq!(session.places(), (false, true), "a new key would open nothing");

    session.start_keychain(false);
    session.open_key_shares();
}
