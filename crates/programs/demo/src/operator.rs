//! One operator in the demo: an ordinary `hearth run` process, and the events that it prints.

use std::fs::OpenOptions;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use hearth_sim::http::Port;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};
use tokio::sync::mpsc;

use crate::process::{children, memory_kib, processor_ms};
use crate::{DemoError, Options};

/// How long a node may take to open its keys. The largest demos need minutes on a slow computer.
const START_TIMEOUT: Duration = Duration::from_secs(600);
/// What a node logs when its duties or one of its tasks crash but its process carries on.
const CRASH_MARKS: [&str; 2] = ["runner failed, restarting it alone", " panicked at "];

/// Event that an operator printed on its standard output.
#[derive(Clone, Debug)]
pub(crate) struct OperatorEvent {
    pub(crate) operator: u8,
    /// Which run of the operator printed it. See [`Operator::instance`].
    pub(crate) instance: u32,
    pub(crate) event: Value,
}

/// Names of the first operators. The first one is the user.
pub(crate) const NAMES: [&str; 12] = [
    "Sam", "Maya", "Priya", "Tomás", "Ada", "Chidi", "Emre", "Fatou", "Noor", "Ivan", "Mei", "Lena",
];

/// An operator's command line, and its process while it's running.
pub(crate) struct Operator {
    /// The operator's number, counting from 1.
    pub(crate) number: u8,
    /// The file that receives the process's standard error.
    pub(crate) log: PathBuf,
    program: PathBuf,
    arguments: Vec<String>,
    /// A state directory to use instead of the user's own.
    state: Option<PathBuf>,
    /// Folder of the demo, if it is temporary.
    temporary: Option<PathBuf>,
    sender: mpsc::Sender<OperatorEvent>,
    process: Option<Child>,
    instance: u32,
}

impl Operator {
    /// Prepares one operator per folder, each with its own beacon node and port, and the addresses
    /// of all others.
    pub(crate) fn prepare(
        options: &Options,
        beacon_nodes: &[Port],
        sender: &mpsc::Sender<OperatorEvent>,
        ports: &[u16],
    ) -> Vec<Self> {
        let mut operators = Vec::new();
        for (number, (port, beacon_node)) in (1..).zip(ports.iter().zip(beacon_nodes)) {
            let folder = node_folder(&options.folder, number);
            let program = options.other_programs.get(&number).unwrap_or(&options.program).clone();
            let state = if options.ssv { Some(state_folder(&options.folder)) } else { None };
            let temporary = if options.is_temporary { Some(options.folder.clone()) } else { None };

            operators.push(Self {
                number,
                log: folder.join("hearth.log"),
                program,
                arguments: Self::run_arguments(number, &folder, beacon_node, *port, ports),
                state,
                temporary,
                sender: sender.clone(),
                process: None,
                instance: 0,
            });
        }
        operators
    }

    /// Builds the `hearth run` arguments of operator `number`. `ports` has every operator's port.
    fn run_arguments(
        number: u8,
        folder: &Path,
        beacon_node: &Port,
        port: u16,
        ports: &[u16],
    ) -> Vec<String> {
        let mut arguments = Vec::from(["run", "--events", "--beacon-node"].map(str::to_owned));
        arguments.extend([
            beacon_node.url(),
            "--data-dir".to_owned(),
            folder.display().to_string(),
        ]);
        // The demo needs nothing outside of this computer.
        arguments.extend(["--time-servers", "off"].map(str::to_owned));

        let name = usize::from(number).checked_sub(1).and_then(|position| NAMES.get(position));
        if let Some(name) = name {
            arguments.extend(["--nickname".to_owned(), (*name).to_owned()]);
        }

        arguments.extend(["--p2p-tcp-address".to_owned(), format!("127.0.0.1:{port}")]);
        for (peer, at) in (1..).zip(ports).filter(|(peer, _)| *peer != number) {
            arguments.extend(["--peer".to_owned(), format!("{peer}=127.0.0.1:{at}")]);
        }
        arguments
    }

    /// Starts the process, and a task that forwards the events that it prints.
    pub(crate) fn start(&mut self) -> io::Result<()> {
        let log = OpenOptions::new().create(true).append(true).open(&self.log)?;
        let mut command = Command::new(&self.program);
        command
            .args(&self.arguments)
            // This is an environment variable because older versions don't know the option.
            .env("HEARTH_NO_UPDATES", "true")
            .envs(self.state.iter().map(|state| (hearth_home::STATE_VARIABLE, state)))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(log)
            .kill_on_drop(true);
        if let Some(folder) = &self.temporary {
            isolate(&mut command, folder);
        }

        let mut child = command.spawn()?;
        self.instance += 1;

        if let Some(stdout) = child.stdout.take() {
            let operator = self.number;
            let instance = self.instance;
            let sender = self.sender.clone();
            tokio::spawn(async move {
                let mut lines = BufReader::new(stdout).lines();
                while let Ok(Some(line)) = lines.next_line().await {
                    // A line that is cut off by a kill is not an event.
                    let Ok(event) = serde_json::from_str(&line) else { continue };
                    if sender.send(OperatorEvent { operator, instance, event }).await.is_err() {
                        return;
                    }
                }
            });
        }
        self.process = Some(child);
        Ok(())
    }

    /// Kills the process like a power cut: it flushes and sends nothing.
    pub(crate) fn kill(&mut self) {
        if let Some(mut child) = self.process.take() {
            // The process may have ended already.
            let _gone = child.start_kill();
            tokio::spawn(async move { child.wait().await });
        }
    }

    /// How many times the operator has been started. This identifies its current or last process.
    pub(crate) const fn instance(&self) -> u32 {
        self.instance
    }

    /// Whether a process has been started, and hasn't been killed or found to have exited.
    pub(crate) fn is_running(&self) -> bool {
        self.process.is_some()
    }

    /// If the process has exited without being killed here, forgets it and returns its exit status.
    pub(crate) fn take_exit_status(&mut self) -> Option<ExitStatus> {
        let status = self.process.as_mut()?.try_wait().ok()??;
        self.process = None;
        Some(status)
    }

    /// The first crash that the node has logged and survived, if there was one.
    pub(crate) fn logged_crash(&self) -> Option<String> {
        let log = std::fs::read(&self.log).ok()?;
        let log = String::from_utf8_lossy(&log);
        log.lines()
            .find(|line| CRASH_MARKS.iter().any(|mark| line.contains(mark)))
            .map(str::to_owned)
    }

    /// Waits until the process asks `beacon_node` about the chain. By then, it has opened its keys.
    pub(crate) async fn wait_for_keys(&mut self, beacon_node: &mut Port) -> Result<(), DemoError> {
        let Some(process) = &mut self.process else { return Ok(()) };

        // Waiting for a process closes its standard input, which would end a practice node.
        let input = process.stdin.take();
        let problem = tokio::select! {
            () = beacon_node.wait_for_client() => {
                process.stdin = input;
                return Ok(());
            }
            _status = process.wait() => "it exited",
            () = tokio::time::sleep(START_TIMEOUT) => "it never contacted its beacon node",
        };
        Err(DemoError::Start { operator: self.number, problem, last_line: last_line(&self.log) })
    }

    /// Resident memory of the process in KiB, if the system reports it (Linux).
    pub(crate) fn resident_kib(&self) -> Option<u64> {
        memory_kib(self.pid()?, "VmRSS:")
    }

    /// Memory of the signer process in KiB. This excludes the pages of the binary, which the signer
    /// shares with the node.
    pub(crate) fn signer_kib(&self) -> Option<u64> {
        memory_kib(self.signer()?, "RssAnon:")
    }

    /// CPU time of the process and its signer since they started, in milliseconds, if the system
    /// reports it (Linux).
    pub(crate) fn processor_ms(&self) -> Option<u64> {
        Some(processor_ms(self.pid()?)? + self.signer().and_then(processor_ms).unwrap_or_default())
    }

    /// The signer's process ID. `None` if the node has no separate signer process, or the system
    /// doesn't list processes.
    fn signer(&self) -> Option<u32> {
        children(self.pid()?).into_iter().find(|child| {
            std::fs::read_to_string(format!("/proc/{child}/comm"))
                .is_ok_and(|name| name == "hearth-signer\n")
        })
    }

    pub(crate) fn pid(&self) -> Option<u32> {
        self.process.as_ref().and_then(Child::id)
    }
}

/// The last line of a log, which usually says why its process ended.
pub(crate) fn last_line(log: &Path) -> String {
    let log = std::fs::read_to_string(log).unwrap_or_default();
    log.lines().rev().find(|line| !line.trim().is_empty()).unwrap_or("nothing").to_owned()
}

/// Sets up `command` to run as a practice node, with its state directory in `folder`. A practice
/// node exits when its standard input closes, so it ends with this process.
pub(crate) fn isolate(command: &mut Command, folder: &Path) {
    // Don't inherit the options of the user's real node, or the variables of its service manager.
    let of_real_node =
        ["CHARON_", "HEARTH_KEPT_RUNNING_BY", "HEARTH_AUTOMATIC_START", "NOTIFY_SOCKET"];
    for (name, _) in std::env::vars_os() {
        if of_real_node.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }

    command.env("HEARTH_IN_DEMO", "true").env(hearth_home::STATE_VARIABLE, state_folder(folder));
    // If the user has a proxy, loopback requests must not go through it.
    command.env("NO_PROXY", "127.0.0.1");
    command.stdin(Stdio::piped());
}

/// The state directory that the nodes in `folder` share. The demo's keys must not depend on the
/// user's keychain.
pub fn state_folder(folder: &Path) -> PathBuf {
    folder.join("state")
}

/// An operator's data directory. Operators count from 1, but the directories start at `node0`.
pub(crate) fn node_folder(folder: &Path, number: u8) -> PathBuf {
    folder.join(format!("node{}", number.saturating_sub(1)))
}
