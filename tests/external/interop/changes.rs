//! Changes of a cluster by operators with Hearth and Charon. Both programs get the same command
//! line, because Hearth accepts that of Charon.
//!
//! With the path of `hearth` in `HEARTH_CHARON`, all operators run Hearth. That tests this file.
//!
//! Source: obol-changes.md 2.2, 14.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use hearth_cluster::stated_lock_hash;
use hearth_tests::charon::relay;
use hearth_tests::{BURN_ADDRESS, Running, free_ports, hearth, output_text, run};
use serde_json::Value;
use tempfile::TempDir;

use super::{ONE, charon_program};

const LOCK: &str = "cluster-lock.json";

/// Operator with its program and the folder of its cluster.
struct Operator {
    program: PathBuf,
    folder: PathBuf,
}

/// Cluster whose operators meet through a relay.
struct Cluster {
    /// In the order of the cluster lock.
    operators: Vec<Operator>,
    /// Number of changes so far.
    changes: usize,
    charon: PathBuf,
    relay: (Running, String),
    place: TempDir,
}

impl Cluster {
    /// The first operator runs Hearth, and the others run Charon.
    fn new(charon: PathBuf, operators: usize) -> Self {
        let place = tempfile::tempdir().expect("a temporary folder");
        let cluster = place.path().join("0");
        let folder = cluster.display().to_string();
        let nodes = operators.to_string();
        // Charon knows this network, and the names of these keystores.
        let create =
            ["create", "cluster", "--name", "mixed", "--network", "hoodi", "--num-validators", "2"];
        let size = ["--nodes", &nodes, "--cluster-dir", &folder];
        let addresses =
            ["--withdrawal-addresses", BURN_ADDRESS, "--fee-recipient-addresses", BURN_ADDRESS];
        let created = run(&[&create[..], &size, &addresses].concat());
        assert!(created.status.success(), "{}", output_text(&created));
        let operator = |number: usize| Operator {
            program: if number == 0 { hearth() } else { charon.clone() },
            folder: cluster.join(format!("node{number}")),
        };
        let operators = (0..operators).map(operator).collect();
        Self { operators, changes: 0, relay: relay(place.path()), charon, place }
    }

    /// Node record of an operator, with the same characters as in the lock.
    fn record(&self, operator: usize) -> String {
        let lock = std::fs::read(self.operators[operator].folder.join(LOCK)).expect("a lock");
        let lock: Value = serde_json::from_slice(&lock).expect("a lock is JSON");
        lock["cluster_definition"]["operators"][operator]["enr"]
            .as_str()
            .expect("a record")
            .to_owned()
    }

    /// A new operator with its node record. The others have sent it the cluster lock and the
    /// deposit files.
    fn newcomer(&self, program: PathBuf) -> (Operator, String) {
        let folder = self.place.path().join(format!("new{}", self.changes));
        let mut create = Command::new(&program);
        let created =
            create.args(["create", "enr", "--data-dir"]).arg(&folder).output().expect("it starts");
        let text = output_text(&created);
        let record = text.split_whitespace().find(|word| word.starts_with("enr:-"));
        let record = record.unwrap_or_else(|| panic!("no record: {text}")).to_owned();
        send_files(&self.operators[0].folder, &folder);
        (Operator { program, folder }, record)
    }

    /// Starts a change at these participants, each with its own options. Their new folders are in
    /// the returned one.
    fn start(
        &mut self,
        participants: &[Operator],
        options: impl Fn(usize) -> Vec<String>,
    ) -> (PathBuf, Vec<Running>) {
        self.changes += 1;
        let new = self.place.path().join(self.changes.to_string());
        std::fs::create_dir(&new).expect("a folder");
        let begin = |(number, (operator, port)): (usize, (&Operator, u16))| {
            let mut command = Command::new(&operator.program);
            command.args(["alpha", "edit"]).args(options(number));
            let file = |name: &str| operator.folder.join(name).display().to_string();
            for (flag, value) in [
                ("private-key-file", file("charon-enr-private-key")),
                ("lock-file", file(LOCK)),
                ("validator-keys-dir", file("validator_keys")),
                ("output-dir", new.join(format!("node{number}")).display().to_string()),
                ("timeout", "2m".to_owned()),
                ("p2p-relays", self.relay.1.clone()),
                ("p2p-tcp-address", format!("127.0.0.1:{port}")),
            ] {
                command.arg(format!("--{flag}={value}"));
            }
            Running::start(
                command,
                &self.place.path().join(format!("change{}-{number}.log", self.changes)),
            )
        };
        let started = participants
            .iter()
            .zip(free_ports(participants.len()))
            .enumerate()
            .map(begin)
            .collect();
        (new, started)
    }

    /// Changes the cluster. `leaving`: position of a participant that only helps the others.
    fn change(&mut self, options: &[&str], participants: Vec<Operator>, leaving: Option<usize>) {
        let all =
            |_: usize| options.iter().map(|option| (*option).to_owned()).collect::<Vec<String>>();
        let (new, mut started) = self.start(&participants, all);
        for process in &mut started {
            assert!(process.wait(), "{options:?}: {}", process.log());
        }
        let members =
            participants.into_iter().enumerate().filter(|(number, _)| Some(*number) != leaving);
        let moved = |(number, old): (usize, Operator)| {
            let folder = new.join(format!("node{number}"));
            // Charon copies no deposit files, which the next new validators need.
            send_files(&old.folder, &folder);
            Operator { folder, ..old }
        };
        self.operators = members.map(moved).collect();
        let locks: BTreeSet<_> =
            self.operators.iter().map(|operator| stated_lock_hash(&operator.folder)).collect();
        assert!(locks.len() == 1 && !locks.contains(&None), "{options:?}: {locks:?}");

        // Hearth seals its passwords, so only an export has them in Charon's layout.
        let exports = self.place.path().join(format!("exports{}", self.changes));
        for (number, operator) in self.operators.iter().enumerate() {
            let [from, to] = [&operator.folder, &exports.join(format!("node{number}"))]
                .map(|folder| folder.display().to_string());
            let exported = run(&["charon", "export", &to, "--data-dir", &from, "--yes"]);
            assert!(exported.status.success(), "{options:?}: {}", output_text(&exported));
        }
        let password = self.place.path().join("password");
        std::fs::write(&password, "violet tundra lantern quilt").expect("the folder is ours");
        for (name, program) in [("hearth", hearth()), ("charon", self.charon.clone())] {
            let keys = self.place.path().join(format!("{name}-keys{}", self.changes));
            let mut combine = Command::new(&program);
            combine.args(["combine", "--cluster-dir"]).arg(&exports).arg("--output-dir").arg(&keys);
            if program == hearth() {
                combine.args(["--yes", "--password-file"]).arg(&password);
            }
            let combined = combine.output().expect("it starts");
            let is_complete = combined.status.success() && keys.join("keystore-1.json").exists();
            assert!(is_complete, "{options:?}, {name}: {}", output_text(&combined));
        }
    }
}

/// Copies the cluster lock and the deposit files, without replacing any.
pub(crate) fn send_files(from: &Path, to: &Path) {
    for entry in std::fs::read_dir(from).expect("a folder").flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if (name == LOCK || name.starts_with("deposit-data")) && !to.join(&name).exists() {
            std::fs::copy(entry.path(), to.join(&name)).expect("a file");
        }
    }
}

#[test]
fn hearth_and_charon_operators_make_each_change() {
    let Some(charon) = charon_program() else { return };
    let _alone = ONE.blocking_lock();
    let mut cluster = Cluster::new(charon.clone(), 4);
    let all = std::mem::take(&mut cluster.operators);
    cluster.change(&["recreate-private-keys"], all, None);

    // Hearth is first the new operator, and then one of those that stay.
    for program in [hearth(), charon.clone()] {
        let (newcomer, new) = cluster.newcomer(program);
        let old = format!("--old-operator-enr={}", cluster.record(3));
        let new = format!("--new-operator-enr={new}");
        let mut participants = std::mem::take(&mut cluster.operators);
        participants[3] = newcomer;
        cluster.change(&["replace-operator", &old, &new], participants, None);
    }

    let (newcomer, new) = cluster.newcomer(charon);
    let mut participants = std::mem::take(&mut cluster.operators);
    participants.push(newcomer);
    cluster.change(&["add-operators", &format!("--new-operator-enrs={new}")], participants, None);

    let leaves = format!("--operator-enrs-to-remove={}", cluster.record(4));
    let mut participants = std::mem::take(&mut cluster.operators);
    participants.pop();
    cluster.change(&["remove-operators", &leaves], participants, None);

    let leaves = format!("--operator-enrs-to-remove={}", cluster.record(1));
    let records: Vec<String> = (0..4).map(|operator| cluster.record(operator)).collect();
    let helps = format!("--participating-operator-enrs={}", records.join(","));
    let participants = std::mem::take(&mut cluster.operators);
    cluster.change(&["remove-operators", &leaves, &helps], participants, Some(1));

    let addresses = ["withdrawal-addresses", "fee-recipient-addresses"];
    let [withdrawal, fees] = addresses.map(|option| format!("--{option}={BURN_ADDRESS}"));
    let all = std::mem::take(&mut cluster.operators);
    cluster.change(&["add-validators", "--num-validators=1", &withdrawal, &fees], all, None);
}

#[test]
fn different_thresholds_end_the_change_for_all() {
    let Some(charon) = charon_program() else { return };
    let _alone = ONE.blocking_lock();
    let mut cluster = Cluster::new(charon, 7);
    let leaves = format!("--operator-enrs-to-remove={}", cluster.record(6));
    let mut participants = std::mem::take(&mut cluster.operators);
    participants.pop();
    let options = |number: usize| {
        let threshold = if number == 0 { 5 } else { 4 };
        vec!["remove-operators".to_owned(), leaves.clone(), format!("--new-threshold={threshold}")]
    };
    let (new, mut started) = cluster.start(&participants, options);
    for process in &mut started {
        assert!(!process.wait(), "{}", process.log());
    }
    let locks = (0..participants.len())
        .filter(|number| new.join(format!("node{number}")).join(LOCK).exists());
    assert_eq!(locks.count(), 0, "the old cluster continues");
}
