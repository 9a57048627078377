//! Operator in the harness: the process, its folder, and events that affect them.

use std::fs::{File, OpenOptions};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use anyhow::{Context, Result};
use rustix::process::{Pid, Signal};

use crate::connections::{Connections, sockets};
use crate::node::{NodeOrder, Start};

/// Variable with the folder from which tests read the texts.
const TEXTS: &str = "HEARTH_MESSAGES";

pub(crate) struct Operator {
    pub(crate) number: u8,
    pub(crate) start: Start,
    process: Option<Process>,
    /// Whether the computer sleeps, so that its timers have stopped.
    asleep: bool,
    /// Whether its disk does not respond. Commands wait until it does.
    frozen: bool,
    /// Whether it was told to stop.
    stopping: bool,
}

struct Process {
    child: Child,
    orders: ChildStdin,
    answers: BufReader<ChildStdout>,
}

impl Operator {
    pub(crate) fn new(number: u8, start: Start) -> Self {
        Self { number, start, process: None, asleep: false, frozen: false, stopping: false }
    }

    /// Turns the computer on.
    pub(crate) fn start(&mut self) -> Result<()> {
        let log = OpenOptions::new().create(true).append(true).open(self.log())?;
        let mut child = Command::new(std::env::current_exe()?)
            .arg("node")
            .arg(serde_json::to_string(&self.start)?)
            // The node starts no tools that check the setup of this computer.
            .env_clear()
            .envs(std::env::var_os(TEXTS).map(|folder| (TEXTS, folder)))
            // The system kills stopped processes whose process group has lost its shell.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(log)
            .spawn()?;
        let orders = child.stdin.take().context("no standard input")?;
        let answers = BufReader::new(child.stdout.take().context("no standard output")?);
        self.process = Some(Process { child, orders, answers });
        self.asleep = false;
        self.frozen = false;
        self.stopping = false;
        Ok(())
    }

    pub(crate) fn log(&self) -> PathBuf {
        self.start.folder.join("hearth.log")
    }

    /// The first line of each panic in the log, including those that the node survived.
    pub(crate) fn logged_panics(&self) -> Result<Vec<String>> {
        let log = std::fs::read(self.log())?;
        let log = String::from_utf8_lossy(&log);
        let panics = log.lines().filter(|line| line.contains(" panicked at "));
        Ok(panics.map(|line| format!("operator {}: {line}", self.number)).collect())
    }

    /// Process id, while the node can run.
    pub(crate) fn awake(&self) -> Option<u32> {
        if self.asleep || self.frozen {
            return None;
        }
        self.process.as_ref().map(|process| process.child.id())
    }

    /// Sends a command to the node. A computer that is off or asleep does not receive it.
    pub(crate) fn order(&mut self, order: NodeOrder) -> Result<()> {
        let number = self.number;
        let log = self.log();
        if self.asleep {
            return Ok(());
        }
        let Some(process) = self.process.as_mut() else { return Ok(()) };
        if let Some(status) = process.child.try_wait()? {
            self.process = None;
            anyhow::ensure!(
                self.stopping,
                "the node of operator {number} ended by itself ({status}): {}",
                log.display()
            );
            return Ok(());
        }
        let line = serde_json::to_string(&order)?;
        if let Err(error) = writeln!(process.orders, "{line}") {
            anyhow::ensure!(
                self.stopping,
                "the node of operator {number} receives no commands ({error}): {}",
                log.display()
            );
        }
        Ok(())
    }

    /// Tells the node to stop, which takes some time.
    pub(crate) fn stop(&mut self) -> Result<()> {
        self.order(NodeOrder::Stop)?;
        self.stopping = true;
        Ok(())
    }

    /// Whether the node is running.
    pub(crate) const fn is_on(&self) -> bool {
        self.process.is_some()
    }

    /// Number of tasks in the node's runtime.
    pub(crate) fn tasks(&mut self) -> Result<u64> {
        self.order(NodeOrder::Tasks)?;
        let mut line = String::new();
        if let Some(process) = &mut self.process {
            process.answers.read_line(&mut line)?;
        }
        line.trim().parse().context("a node did not return its number of tasks")
    }

    /// Cuts the power. Files without a sync are empty afterwards.
    pub(crate) fn cut_power(&mut self, unsynced: &[&str]) -> Result<()> {
        let Some(mut process) = self.process.take() else { return Ok(()) };
        process.child.kill()?;
        process.child.wait()?;
        for name in unsynced {
            let path = self.start.folder.join(name);
            if path.exists() {
                File::create(path)?;
            }
        }
        Ok(())
    }

    /// Freezes the disk or releases it. The node processes later what happens meanwhile.
    pub(crate) fn freeze(&mut self, frozen: bool) -> Result<()> {
        self.frozen = frozen;
        self.signal(if frozen { Signal::STOP } else { Signal::CONT })
    }

    /// Puts the computer to sleep. Its connections stay half-open.
    pub(crate) fn sleep(&mut self) -> Result<()> {
        self.signal(Signal::STOP)?;
        self.asleep = true;
        Ok(())
    }

    /// Wakes the computer. Only its wall clock has moved.
    pub(crate) fn wake(&mut self) -> Result<()> {
        self.asleep = false;
        self.signal(Signal::CONT)
    }

    /// Closes all connections of the node, as a restart of the router does.
    pub(crate) fn cut_connections(&self) -> Result<()> {
        let Some(pid) = self.pid() else { return Ok(()) };
        // Listeners and local sockets stay open.
        for socket in sockets(pid)?.iter().filter(|socket| socket.remote.is_some()) {
            let _already_closed = rustix::net::shutdown(&socket.copy, rustix::net::Shutdown::Both);
        }
        Ok(())
    }

    /// Counts the sockets of the node.
    pub(crate) fn connections(&self) -> Result<Connections> {
        let sockets = self.pid().map(sockets).transpose()?.unwrap_or_default();
        Ok(Connections::count(&sockets, &self.start.beacon_node, &self.start.webhook))
    }

    fn signal(&self, signal: Signal) -> Result<()> {
        self.pid().map_or(Ok(()), |pid| Ok(rustix::process::kill_process(pid, signal)?))
    }

    fn pid(&self) -> Option<Pid> {
        self.process.as_ref().and_then(|process| Pid::from_raw(process.child.id().try_into().ok()?))
    }
}

impl Drop for Operator {
    fn drop(&mut self) {
        let _already_dead = self.cut_power(&[]);
    }
}
