//! Finds the `hearth` binary and its data folder, and starts the node as a process that outlives
//! the app. [`supervise`](crate::supervise) restarts it if it crashes while the app is running.

use std::fs::{self, OpenOptions};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use hearth_api::error::{ErrorCode, UiError};
use hearth_types::system::{FOLDER_VARIABLE, System};

use crate::program::{detached_command, windowless_command};

/// The environment variable that overrides the path of the `hearth` binary.
const PROGRAM_VARIABLE: &str = "HEARTH_PROGRAM";

/// Why the node is being started.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum StartCause {
    /// The node's owner asked for it. This also starts a node that they had stopped.
    ByOwner,
    /// The app is launching, or retrying after a failure. A node that its owner stopped stays
    /// stopped.
    Automatic,
}

/// Starts the node on this computer, and knows where its binary and data folder are.
#[derive(Clone, Debug)]
pub(crate) struct Launcher {
    program: PathBuf,
    folder: PathBuf,
    pub(crate) supervisor: Supervisor,
}

/// Restarts the node after a crash. Its methods are in [`supervise`](crate::supervise).
#[derive(Clone, Debug, Default)]
pub(crate) struct Supervisor {
    /// The ID of the most recent start. A thread that supervises an earlier start gives up instead
    /// of restarting the node.
    pub(crate) latest_start_id: Arc<AtomicU64>,
}

impl Launcher {
    pub(crate) fn new(program: PathBuf, folder: PathBuf) -> Self {
        Self { program, folder, supervisor: Supervisor::default() }
    }

    /// Finds the binary and the data folder for this user. Environment variables can override both.
    /// `local_data` is the user's folder for application data.
    pub(crate) fn for_this_computer(local_data: PathBuf) -> Self {
        let program = match std::env::var_os(PROGRAM_VARIABLE) {
            Some(path) => PathBuf::from(path),
            None => node_program(std::env::current_exe()),
        };
        let folder = match std::env::var_os(FOLDER_VARIABLE) {
            Some(path) => PathBuf::from(path),
            None => local_data.join(System::THIS.data_folder()),
        };
        Self::new(program, folder)
    }

    /// Data folder of the node.
    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    /// The path of the `hearth` binary.
    pub(crate) fn program(&self) -> &Path {
        &self.program
    }

    /// The file that the node logs to when the app starts it.
    pub(crate) fn log_path(&self) -> PathBuf {
        self.folder.join("hearth.log")
    }

    /// Returns why the node mustn't be started automatically: `owner` if its owner stopped it, or
    /// `export` if its key shares were exported to another client. `None` if the app may start it.
    pub(crate) async fn stop_reason(&self) -> Option<&'static str> {
        let answer = self.query_binary("stop-reason").await?;
        ["owner", "export"].into_iter().find(|reason| answer == *reason)
    }

    /// Whether the data folder has no keys to sign with. This also works while the node is stopped.
    pub(crate) async fn lacks_keys(&self) -> bool {
        self.query_binary("has-keys").await.is_some_and(|answer| answer == "no")
    }

    /// Runs `hearth <command>` on the data folder, and returns what it prints. Returns `None` if
    /// the binary can't be run.
    async fn query_binary(&self, command: &str) -> Option<String> {
        let mut program = tokio::process::Command::from(windowless_command(&self.program));
        program.args([command, "--data-dir"]).arg(&self.folder);
        let output = program.stdin(Stdio::null()).stderr(Stdio::null()).output().await.ok()?;
        Some(String::from_utf8_lossy(output.stdout.trim_ascii()).into_owned())
    }

    /// Starts the node in its own process group, so that it outlives the app.
    ///
    /// If a node is already running, the new process finds the data folder in use and exits. If the
    /// *Always on* service is enabled, the new process leaves it to the service to run the node.
    pub(crate) fn spawn(&self, start: StartCause) -> Result<Child, UiError> {
        let failed = |what: &Path, error: std::io::Error| {
            UiError::because(ErrorCode::NotRunning, format!("{}: {error}", what.display()))
        };
        create_private(&self.folder).map_err(|error| failed(&self.folder, error))?;
        recover_renamed_binary(&self.program);

        let path = self.log_path();
        let log = OpenOptions::new()
            .create(true)
            .append(true)
            .open(&path)
            .map_err(|error| failed(&path, error))?;
        let errors = log.try_clone().map_err(|error| failed(&path, error))?;

        let mut node = detached_command(&self.program);
        node.args(["run", "--wait-for-cluster", "--kept-running-by", "session", "--data-dir"])
            .arg(&self.folder);
        node.arg("--log-file").arg(&path);
        // This isn't a flag, because an older binary would reject that after an update is rolled
        // back.
        node.env("HEARTH_AUTOMATIC_START", (start == StartCause::Automatic).to_string());
        node.stdin(Stdio::null()).stdout(Stdio::from(log)).stderr(Stdio::from(errors));
        node.spawn().map_err(|error| failed(&self.program, error))
    }
}

/// Returns the path of the `hearth` binary, which is next to the app's executable. If the app's own
/// path is unknown, this returns just the name, so that the system searches for it.
fn node_program(app: std::io::Result<PathBuf>) -> PathBuf {
    let name = format!("hearth{}", std::env::consts::EXE_SUFFIX);
    match app {
        Ok(app) => app.with_file_name(name),
        Err(error) => {
            tracing::warn!(%error, "cannot find the folder of the app");
            name.into()
        }
    }
}

/// Recovers the `hearth` binary after an interrupted update.
///
/// On Windows, an update first renames the old binary, and then moves the new one into its place.
/// If the power fails in between, there's no binary under the usual name. This renames the old one
/// back, and the node rolls back the rest of the update when it starts.
fn recover_renamed_binary(program: &Path) {
    if program.exists() {
        return;
    }
    let (Some(folder), Some(name)) = (program.parent(), program.file_stem()) else { return };

    let prefix = format!("{}.previous-", name.to_string_lossy());
    let files = fs::read_dir(folder).into_iter().flatten().flatten();
    let old = files.filter(|file| file.file_name().to_string_lossy().starts_with(&prefix));
    // There can be several, because Windows can't delete a binary that was still running when its
    // update finished.
    let latest = old.max_by_key(|file| file.metadata().and_then(|file| file.modified()).ok());
    if let Some(latest) = latest {
        // If this fails, starting the node will report the missing binary.
        let _still_missing = fs::rename(latest.path(), program);
    }
}

/// Creates a folder that only its owner can access. Its parents have the usual permissions.
fn create_private(folder: &Path) -> std::io::Result<()> {
    if let Some(above) = folder.parent() {
        fs::create_dir_all(above)?;
    }

    let mut builder = fs::DirBuilder::new();
    builder.recursive(false);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    match builder.create(folder) {
        Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => Ok(()),
        made => made,
    }
}

#[cfg(all(test, unix))]
impl Launcher {
    /// A launcher for a node that isn't running, whose binary gives these answers.
    pub(crate) fn of_silent_node(home: &Path, has_keys: &str, reason: &str, service: &str) -> Self {
        let program = home.join("hearth");
        let script = format!(
            "#!/bin/sh\ncase $1 in\nhas-keys) echo {has_keys};;\nstop-reason) echo {reason};;\n\
             service-state) echo {service};;\nesac\n"
        );
        hearth_testkit::write_program(&program, &script);
        Self::new(program, home.into())
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn node_has_a_program_even_if_the_app_does_not_know_its_own_path() {
        let deleted = std::io::Error::from(std::io::ErrorKind::NotFound);
        assert_eq!(
            node_program(Ok("/opt/hearth/hearth-app".into())),
            Path::new("/opt/hearth/hearth")
        );
        assert_eq!(node_program(Err(deleted)), Path::new("hearth"));
    }

    // Shows: interrupted-update
    #[test]
    fn program_that_an_update_left_without_a_name_gets_it_back() {
        let home = tempfile::tempdir().unwrap();
        let program = home.path().join("hearth");
        for (version, age_s) in [("0.9.0", 20), ("0.10.0", 10)] {
            let old =
                fs::File::create(home.path().join(format!("hearth.previous-{version}"))).unwrap();
            let modified = std::time::SystemTime::now() - std::time::Duration::from_secs(age_s);
            old.set_modified(modified).unwrap();
        }
        for _ in 0..2 {
            recover_renamed_binary(&program);
            let left = fs::read_dir(home.path()).unwrap().map(|file| file.unwrap().file_name());
            let mut left: Vec<_> = left.collect();
            left.sort();
            assert_eq!(left, ["hearth", "hearth.previous-0.9.0"]);
        }
    }

    #[test]
    fn node_starts_in_its_folder_and_its_output_is_logged() {
        let home = tempfile::tempdir().unwrap();
        let folder = home.path().join("new").join("hearth");
        let launcher = Launcher::new("echo".into(), folder.clone());
        launcher.start(StartCause::ByOwner).unwrap();
        let at = folder.display();
        let log = launcher.log_path();
        let expected = format!(
            "run --wait-for-cluster --kept-running-by session --data-dir {at} --log-file {}\n",
            log.display()
        );
        let deadline = std::time::Instant::now() + std::time::Duration::from_secs(30);
        while fs::read_to_string(launcher.log_path()).unwrap_or_default() != expected {
            assert!(std::time::Instant::now() < deadline, "the program printed nothing");
            std::thread::yield_now();
        }
        let mode =
            std::os::unix::fs::PermissionsExt::mode(&fs::metadata(&folder).unwrap().permissions());
        assert_eq!(mode & 0o777, 0o700);
        let absent = Launcher::new(home.path().join("absent"), folder);
        assert_eq!(absent.start(StartCause::ByOwner).unwrap_err().code, ErrorCode::NotRunning);
    }

    #[tokio::test]
    async fn stop_reason_is_one_that_the_page_knows() {
        let home = tempfile::tempdir().unwrap();
        let program = home.path().join("hearth");
        for (printed, reason) in
            [("owner", Some("owner")), ("export", Some("export")), ("", None), ("x", None)]
        {
            fs::write(&program, format!("#!/bin/sh\necho {printed}\n")).unwrap();
            let runnable = std::os::unix::fs::PermissionsExt::from_mode(0o700);
            fs::set_permissions(&program, runnable).unwrap();
            let launcher = Launcher::new(program.clone(), home.path().to_owned());
            assert_eq!(launcher.stop_reason().await, reason, "{printed:?}");
        }
        assert_eq!(
            Launcher::new(home.path().join("absent"), home.path().into()).stop_reason().await,
            None
        );
    }
}

/// On Linux, the desktop tests and those of the clients cover this.
#[cfg(all(test, not(target_os = "linux")))]
mod system_tests {
    use std::time::{Duration, Instant};

    use hearth_api::client::Client;
    use hearth_api::message::Role;

    use super::*;

    #[tokio::test]
    #[ignore = "needs the program of the node, as `cargo xtask windows` builds it"]
    async fn app_starts_its_node() {
        let program =
            std::env::var_os(PROGRAM_VARIABLE).expect("HEARTH_PROGRAM is the program of the node");
        let home = tempfile::tempdir().unwrap();
        let folder = home.path().join("Anna Maria").join("hearth-node");
        fs::create_dir_all(&folder).unwrap();
        // A test sends no request to other computers.
        fs::write(folder.join("settings.toml"), "time-servers = []\r\n").unwrap();
        let launcher = Launcher::new(program.into(), folder.clone());
        let mut node = launcher.spawn(StartCause::ByOwner).unwrap();
        let deadline = Instant::now() + Duration::from_secs(180);
        let connected = loop {
            let connected = Client::connect(&folder, Role::Window).await;
            let is_over = !matches!(node.try_wait(), Ok(None)) || Instant::now() > deadline;
            if connected.is_ok() || is_over {
                break connected;
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        };
        // The log is in the folder, which is removed at the end.
        let _already_ended = node.kill();
        node.wait().unwrap();
        let log = fs::read_to_string(launcher.log_path()).unwrap_or_default();
        assert!(connected.is_ok(), "{connected:?}: {log}");
    }

    /// A node stands in for the client: it handles Ctrl-C, and its files show whether it was
    /// killed.
    #[tokio::test]
    #[ignore = "needs the program of the node, as `cargo xtask windows` builds it"]
    async fn client_stops_in_time_if_its_supervisor_descends_from_the_app() {
        let program =
            std::env::var(PROGRAM_VARIABLE).expect("HEARTH_PROGRAM is the program of the node");
        let top = tempfile::tempdir().unwrap();
        let home = top.path().join("client");
        fs::create_dir(&home).unwrap();
        fs::write(home.join("settings.toml"), "time-servers = []\ncheck-updates = false\n")
            .unwrap();
        let order = |launches| {
            let orders =
                serde_json::json!({"revision": 1, "logs": top.path(), "launches": launches});
            fs::write(top.path().join("next.json"), orders.to_string()).unwrap();
            fs::rename(top.path().join("next.json"), top.path().join("clients.json")).unwrap();
        };
        order(serde_json::json!({"execution": {
            "id": "stand-in", "program": program, "home": home,
            "arguments": ["run", "--wait-for-cluster", "--data-dir", home],
        }}));
        let mut supervisor = crate::program::detached_command(&program);
        supervisor.args(["clients", "run", "--while-needed", "--data-dir"]).arg(top.path());
        let mut supervisor = supervisor.spawn().unwrap();

        let deadline = Instant::now() + Duration::from_secs(180);
        while Client::connect(&home, Role::Window).await.is_err() && Instant::now() < deadline {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        let has_started = Instant::now() < deadline;
        order(serde_json::json!({}));
        supervisor.wait().unwrap();

        let mut report = crate::program::windowless_command(&program);
        report.args(["report-exit", "--result", "unknown", "--data-dir"]).arg(&home);
        let report = String::from_utf8(report.output().unwrap().stderr).unwrap();
        let log = fs::read_to_string(top.path().join("execution.log")).unwrap_or_default();
        assert!(has_started && report.contains("the exit was requested"), "{report}\n{log}");
    }
}
