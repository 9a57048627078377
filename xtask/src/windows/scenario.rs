//! Main tasks of an operator with the node for Windows.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;
use tempfile::NamedTempFile;
use xtask::steps::print_line;

use super::{Part, Toolchain, for_windows};

const ADDRESS: &str = "0x000000000000000000000000000000000000dEaD";
/// Operator of the demo that is killed, and its folder.
const KILLED: (&str, &str) = ("3", "demo/node2");
/// Slots without this operator, and the number of all slots.
const ABSENCE: (u64, u64) = (3, 5);
const SLOTS: &str = "7";
/// In Wine, four nodes and their signers need much longer than on Linux, also for a restart.
const SLOT_MS: &str = "30000";
/// Longest wait for a node that starts or stops.
const TIMEOUT: Duration = Duration::from_secs(180);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

type Step<'a> = fn(&Scenario<'a>) -> Result<()>;

/// Built program with a folder for its files.
pub(super) struct Scenario<'a> {
    toolchain: &'a Toolchain,
    program: PathBuf,
    folder: PathBuf,
}

/// Node that ends with its step.
pub(super) struct Running(pub(super) Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _already_dead = self.0.kill();
        let _reaped = self.0.wait();
    }
}

impl<'a> Scenario<'a> {
    pub(super) const STEPS: [(Part, &'static str, Step<'a>); 5] = [
        (Part::Node, "Import of files as Windows programs save them", Self::import),
        (Part::Node, "Node: status, backup, second instance, stop", Self::node),
        (Part::Node, "File permissions", Self::permissions),
        (Part::Node, "Credential store", Self::credential_store),
        (Part::Demo, "Demo with a key ceremony and a killed node", Self::demo),
    ];

    /// Creates `folder`, which then has all files.
    pub(super) fn new(toolchain: &'a Toolchain, program: PathBuf, folder: PathBuf) -> Result<Self> {
        fs::create_dir(&folder)?;
        Ok(Self { toolchain, program, folder })
    }

    fn file(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    /// Path as the node gets it.
    fn path(&self, name: &str) -> String {
        for_windows(&self.file(name))
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = self.toolchain.run_hearth(&self.program);
        command.args(arguments).stdin(Stdio::null()).env("HEARTH_STATE_DIR", self.path("state"));
        command
    }

    /// Runs a command, with its output in files. If it starts Wine's server, that would keep a pipe
    /// open for as long as the node runs.
    fn output(&self, arguments: &[&str]) -> Result<Output> {
        let stdout = NamedTempFile::new_in(&self.folder)?;
        let stderr = NamedTempFile::new_in(&self.folder)?;
        let mut command = self.command(arguments);
        command.stdout(stdout.reopen()?).stderr(stderr.reopen()?);
        let status = command.status().context("cannot start the program")?;
        Ok(Output { status, stdout: fs::read(&stdout)?, stderr: fs::read(&stderr)? })
    }

    /// Runs a command that must succeed. Returns its output.
    fn succeeds(&self, arguments: &[&str]) -> Result<String> {
        let output = self.output(arguments)?;
        ensure!(output.status.success(), "hearth {}: {}", arguments.join(" "), text_of(&output));
        Ok(text_of(&output))
    }

    /// A killed node keeps a record of everything that it has signed.
    fn demo(&self) -> Result<()> {
        let (operator, folder) = KILLED;
        let (from, until) = ABSENCE;
        let kill = format!("{operator}@{from}-{until}");
        let keep = self.path("demo");
        let output = self.succeeds(&[
            "demo",
            "--dkg",
            "--slots",
            SLOTS,
            "--slot-ms",
            SLOT_MS,
            "--kill",
            &kill,
            "--keep",
            &keep,
        ])?;
        let signed = slots_signed_by(operator, &output);
        ensure!(
            signed.iter().any(|slot| *slot < from),
            "operator {operator} signed nothing:\n{output}"
        );

        let file = self.path("history.json");
        let data_dir = self.path(folder);
        let export =
            ["slashing", "export", "--complete", file.as_str(), "--data-dir", data_dir.as_str()];
        let mut reason = String::new();
        // The processes of the demo are still ending.
        let exported = eventually("the signing history", || {
            let output = self.output(&export)?;
            reason = text_of(&output);
            Ok(output.status.success().then_some(()))
        });
        exported.with_context(|| reason)?;
        let history: Value = serde_json::from_slice(&fs::read(self.file("history.json"))?)?;
        let recorded = recorded_epochs(&history);
        let lost: Vec<_> = signed.difference(&recorded).collect();
        ensure!(lost.is_empty(), "signed, but not in the signing history: slots {lost:?}");
        print_line(&format!("{} signed slots are in the signing history.", signed.len()));
        Ok(())
    }

    /// Files have a byte-order mark and the line ends of Windows.
    fn import(&self) -> Result<()> {
        let cluster = self.path("cluster");
        let node = self.path("cluster/node0");
        self.succeeds(&[
            "create",
            "cluster",
            "--cluster-dir",
            &cluster,
            "--name",
            "family",
            "--network",
            "hoodi",
            "--insecure-keys",
            "--withdrawal-addresses",
            ADDRESS,
            "--fee-recipient-addresses",
            ADDRESS,
        ])?;
        for name in [
            "charon-enr-private-key",
            "cluster-lock.json",
            "validator_keys/keystore-insecure-0.txt",
        ] {
            let file = self.file("cluster/node0").join(name);
            let text = fs::read_to_string(&file).with_context(|| file.display().to_string())?;
            fs::remove_file(&file)?;
            fs::write(&file, format!("\u{feff}{}\r\n", text.trim_end().replace('\n', "\r\n")))?;
        }
        self.succeeds(&["cluster", "verify", &node])?;
        self.succeeds(&["charon", "import", &node, "--data-dir", &self.path("node")])?;
        Ok(())
    }

    /// Every command reaches the node through its named pipe.
    fn node(&self) -> Result<()> {
        let data_dir = self.path("node");
        let settings = [
            "# No beacon node answers here.",
            "beacon-nodes = ['http://127.0.0.1:1']",
            "time-servers = []",
        ];
        fs::write(self.file("node/settings.toml"), settings.join("\r\n"))?;
        let node = self.start(&[])?;
        let second = self.output(&["run", "--data-dir", &data_dir])?;
        ensure!(!second.status.success(), "a second node runs on the same folder");
        ensure!(
            text_of(&second).contains("another Hearth process is already using"),
            "{}",
            text_of(&second)
        );

        fs::write(self.file("words.txt"), "amber bridge candle meadow\r\n")?;
        self.backup("create", "node.hearthbackup")?;
        self.backup("test", "node.hearthbackup")?;
        self.stop(node)
    }

    /// Starts the node with these options, and waits until it responds.
    fn start(&self, options: &[&str]) -> Result<Running> {
        let data_dir = self.path("node");
        let log = fs::File::create(self.file("node.log"))?;
        let mut command =
            self.command(&[&["run", "--data-dir", data_dir.as_str()][..], options].concat());
        command.stdout(log.try_clone()?).stderr(log);
        let mut node = Running(command.spawn()?);
        // It responds, but does not sign.
        eventually("a node that responds", || {
            ensure!(
                matches!(node.0.try_wait(), Ok(None)),
                "{}",
                fs::read_to_string(self.file("node.log"))?
            );
            let status = self.output(&["status", "--data-dir", &data_dir])?.status;
            Ok((status.code() == Some(3)).then_some(()))
        })?;
        Ok(node)
    }

    fn stop(&self, mut node: Running) -> Result<()> {
        self.succeeds(&["stop", "--yes", "--data-dir", &self.path("node")])?;
        let ended = eventually("the end of the node", || Ok(node.0.try_wait()?))?;
        ensure!(ended.success(), "the node ended with {ended}");
        Ok(())
    }

    /// Creates or tests a backup of the node.
    fn backup(&self, task: &str, name: &str) -> Result<()> {
        let file = self.path(name);
        let words = self.path("words.txt");
        let data_dir = self.path("node");
        self.succeeds(&[
            "backup",
            task,
            &file,
            "--passphrase-file",
            &words,
            "--data-dir",
            &data_dir,
        ])
        .map(drop)
    }

    /// A node that runs while its user is signed in has the key of its sealed files in the
    /// credential store.
    fn credential_store(&self) -> Result<()> {
        // The nodes before started without a user, and need the key in its file.
        fs::remove_file(self.file("state/unattended")).context("no node has started yet")?;
        let node = self.start(&["--kept-running-by", "session"])?;
        self.stop(node)?;
        let key = self.file("state/sealing-key");
        fs::remove_file(&key).context("there is no key")?;
        self.backup("create", "second.hearthbackup")
            .context("the store does not return the key")?;
        // The app runs this before it turns on "always on".
        self.succeeds(&["prepare-service"])?;
        ensure!(
            key.exists() && !self.file("state/keychain.json").exists(),
            "the key is still in the store"
        );
        Ok(())
    }

    /// Only the owner, the administrators and the system can read the key shares.
    fn permissions(&self) -> Result<()> {
        if !cfg!(windows) {
            print_line("Not checked, because Wine does not have those of Windows.");
            return Ok(());
        }
        let keystore = self.path("node/validator_keys/passwords.sealed");
        let descriptor = Command::new("powershell.exe")
            // With the module path of PowerShell 7, Windows PowerShell can't load `Get-Acl`.
            .env_remove("PSModulePath")
            .args(["-NoProfile", "-Command", &format!("(Get-Acl -LiteralPath '{keystore}').Sddl")])
            .output()?;
        let descriptor = text_of(&descriptor);
        ensure!(descriptor.contains("D:"), "{descriptor}");
        match open_to(&descriptor) {
            Some(group) => bail!("the group {group} can read {keystore}: {descriptor}"),
            None => Ok(()),
        }
    }
}

/// Group of other users in a security descriptor: everyone, signed-in users, or the users of the
/// computer.
fn open_to(descriptor: &str) -> Option<&'static str> {
    ["WD", "AU", "BU"].into_iter().find(|group| descriptor.contains(&format!(";;;{group})")))
}

/// Slots with a signature of this operator, from the output of the demo.
fn slots_signed_by(operator: &str, output: &str) -> BTreeSet<u64> {
    let signed = output.lines().filter_map(|line| {
        let (slot, rest) = line.strip_prefix("slot ")?.trim_start().split_once(' ')?;
        let signers = rest.split_once("signed by ")?.1.split_once(',')?.0;
        signers.split(' ').any(|signer| signer == operator).then(|| slot.parse().ok())?
    });
    signed.collect()
}

/// Target epochs in a slashing protection file. In the demo, every slot is an epoch.
fn recorded_epochs(history: &Value) -> BTreeSet<u64> {
    let validators = history.get("data").and_then(Value::as_array).into_iter().flatten();
    let attestations = validators
        .filter_map(|validator| validator.get("signed_attestations")?.as_array())
        .flatten();
    attestations
        .filter_map(|attestation| attestation.get("target_epoch")?.as_str()?.parse().ok())
        .collect()
}

/// Waits until `check` returns something.
pub(super) fn eventually<T>(what: &str, mut check: impl FnMut() -> Result<Option<T>>) -> Result<T> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        if let Some(found) = check()? {
            return Ok(found);
        }
        ensure!(Instant::now() < deadline, "timeout, expected: {what}");
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn text_of(output: &Output) -> String {
    [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text).into_owned()).concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_record_of_a_killed_node_is_found() {
        let output = "slot    3  led by operator 1, round 1, decided after   90 ms, signed by 1 2 3, included\r\n\
                      slot    4  not decided, signed by no operator, NOT included\n\
                      slot   11  led by operator 1, round 1, decided after   90 ms, signed by 1 3 4, included\n";
        assert_eq!(slots_signed_by("3", output), BTreeSet::from([3, 11]));
        let history = serde_json::json!({"data": [{"signed_attestations": [
            {"source_epoch": "2", "target_epoch": "3"}, {"source_epoch": "3", "target_epoch": "4"}]}]});
        assert_eq!(recorded_epochs(&history), BTreeSet::from([3, 4]));
    }

    #[test]
    fn file_that_other_users_can_read_is_found() {
        let private =
            "O:S-1-5-21-1-2-3-1001D:AI(A;ID;FA;;;SY)(A;ID;FA;;;BA)(A;ID;FA;;;S-1-5-21-1-2-3-1001)";
        assert_eq!(open_to(private), None);
        assert_eq!(open_to(&format!("{private}(A;ID;0x1200a9;;;BU)")), Some("BU"));
    }
}
