//! Files of a node and of a cluster.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use hearth_api::channels::{ChannelsRequest, RemoveChannelRequest};
use hearth_api::commands::DutiesRequest;
use hearth_api::committee::CommitteeRequest;
use hearth_api::forming::FormingRequest;
use hearth_api::history::{HistoryRequest, Period};
use hearth_api::setup::{SetupStepKind, SkipStepRequest};
use hearth_api::slashing::SlashingRequest;
use hearth_api::trends::TrendsRequest;
use hearth_crypto::PublicKey;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain, now};
use hearth_testkit::command_in;
use hearth_tests::{Running, free_ports, hearth, open_window, output_text};
use hearth_types::{
    ChainSpec, Epoch, ForkName, ForkSchedule, ForkVersion, HOUR_MS, Root, ScheduledFork, UnixMillis,
};
use rusqlite::Connection;
use serde_json::Value;
use tempfile::TempDir;

use super::{RECORDED_AT, copy, lost, recorded, text_of};

/// Network of the demo.
const TESTNET: [&str; 8] = [
    "--testnet-name",
    "hearth-test",
    "--testnet-fork-version",
    "0x00de3001",
    "--testnet-chain-id",
    "56880",
    "--testnet-genesis-timestamp",
    "1",
];
/// So long that no duty ends while a test looks.
const SLOT_MS: u64 = 60_000;

/// Copies of the recorded files, for programs that write next to them.
struct WorkingFolder(TempDir);

impl WorkingFolder {
    fn new() -> Self {
        let work = Self(tempfile::tempdir().unwrap());
        for name in ["folder", "state", "charon", "cluster"] {
            copy(&recorded(name), &work.path(name));
        }
        let sealed_again = crate::recorded("sealed-again").join(RECORDED_AT);
        if sealed_again.exists() {
            copy(&sealed_again, work.0.path());
        }
        crate::sealed::seal_for_this_computer(
            work.0.path(),
            &crate::text_of("c73fb448/machine-id.txt"),
        );
        work
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn command(&self) -> Command {
        command_in(self.0.path(), hearth())
    }

    fn succeeds(&self, words: &str, more: &[&str]) -> Output {
        let output = self.command().args(words.split_whitespace()).args(more).output().unwrap();
        assert!(output.status.success(), "hearth {words}: {}", output_text(&output));
        output
    }
}

fn json(text: &[u8]) -> Value {
    serde_json::from_slice(text).unwrap()
}

/// The chain of the demo, shortly after this slot.
fn chain(folder: &Path, slot: u64) -> SharedChain {
    let fork = |name: ForkName| {
        let number = u8::try_from(name.number()).unwrap();
        ScheduledFork {
            name,
            epoch: Epoch::new(0),
            version: ForkVersion::new([number, 0xde, 0x30, 0x01]),
        }
    };
    let forks =
        ForkName::ALL.into_iter().filter(|name| *name <= ForkName::Fulu).map(fork).collect();
    let schedule = ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap();
    let genesis = UnixMillis::new((now().get() - slot * SLOT_MS) / 1_000 * 1_000);
    let spec = ChainSpec::new(genesis, Root::new([0xde; 32]), SLOT_MS, 2, schedule).unwrap();
    let lock = json(&fs::read(folder.join("cluster-lock.json")).unwrap());
    let key = |validator: &Value| {
        let text = validator["distributed_public_key"].as_str().unwrap();
        PublicKey::from_bytes(&hex::decode(&text[2..]).unwrap().try_into().unwrap()).unwrap()
    };
    let keys = lock["distributed_validators"].as_array().unwrap().iter().map(key).collect();
    SharedChain::new(Chain::new(spec, keys))
}

/// Whether a duty has all values of a stored one.
fn has_values(old: &Value, new: &Value) -> bool {
    let same = |field: &str| old.get(field).is_none_or(|value| *value == new[field]);
    ["slot", "kind", "due_ms", "leader", "signers"].into_iter().all(same)
        && lost(old, new, "duty").is_none()
}

/// Duty of a row. Done ones can have a short form: due time, validators, stages, leader, round and
/// signers.
fn duty(slot: i64, record: Value) -> Value {
    let Value::Array(short) = record else { return record };
    serde_json::json!({
        "slot": slot.to_string(),
        "due_ms": short[0],
        "trace": { "fetched_ms": short[2][0], "sent_ms": short[2][4] },
        "leader": short[3],
        "signers": short[5],
    })
}

/// Moves the duty history to the last hours, because a node forgets duties after a month. Returns
/// its duties, and the numbers of done and missed ones, and the last slot.
fn renewed_history(folder: &Path) -> (Vec<Value>, [u64; 3]) {
    let history = Connection::open(folder.join("history.sqlite")).unwrap();
    let number = |query: &str| history.query_row(query, [], |row| row.get::<_, i64>(0)).unwrap();
    let shift =
        i64::try_from(now().get() / HOUR_MS).unwrap() - number("SELECT max(hour) FROM duties");
    for table in ["duties", "validators", "operators", "hours"] {
        history.execute(&format!("UPDATE {table} SET hour = hour + ?1"), [shift]).unwrap();
    }
    let mut rows =
        history.prepare("SELECT slot, record FROM duties ORDER BY slot DESC, kind").unwrap();
    let rows =
        rows.query_map([], |row| Ok((row.get::<_, i64>(0)?, row.get::<_, String>(1)?))).unwrap();
    let duties = rows
        .map(Result::unwrap)
        .map(|(slot, record)| duty(slot, json(record.as_bytes())))
        .collect();
    let numbers = [
        "SELECT sum(done) FROM validators",
        "SELECT sum(missed) FROM validators",
        "SELECT max(slot) FROM duties",
    ];
    (duties, numbers.map(|query| u64::try_from(number(query)).unwrap()))
}

/// Moves the committee's invitations to a free port. All records have the same one, and their tests
/// run at the same time.
fn move_committee_port(folder: &Path) {
    let path = folder.join("committee-invitations.cbor");
    let Ok(mut bytes) = fs::read(&path) else { return };
    let [old, new] = ["0.0.0.0:3611".to_owned(), format!("127.0.0.1:{}", free_ports(1)[0])]
        .map(|address| minicbor::to_vec(address).unwrap());

    let start = bytes.windows(old.len()).position(|window| window == old).unwrap();
    bytes.splice(start..start + old.len(), new);
    fs::write(path, bytes).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_runs_on_the_recorded_folder_with_its_whole_history() {
    let work = WorkingFolder::new();
    let folder = work.path("folder");
    let (duties, [done, missed, last]) = renewed_history(&folder);
    assert!(duties.len() > 20 && done > 0, "{} duties, {done} done", duties.len());

    // No test asks the router of its network for anything.
    let settings = fs::read_to_string(folder.join("settings.toml")).unwrap();
    fs::write(folder.join("settings.toml"), format!("map-ports = false\n{settings}")).unwrap();
    move_committee_port(&folder);
    let chain = chain(&folder, last + 3);
    let beacon = Server::start(chain).await.unwrap();
    let mut command = work.command();
    command
        .args(["run", "--time-servers", "off", "--beacon-node", &beacon.url(), "--data-dir"])
        .arg(&folder);
    command.args(["--p2p-tcp-address", &format!("127.0.0.1:{}", free_ports(1)[0])]);
    let mut node = Running::start(command, &work.path("node.log"));
    let mut window = open_window(&folder, &mut node).await;

    // The recorded channels lead to sockets of another program. No alert is old enough yet.
    let channels = window.channels(ChannelsRequest {}).await.unwrap().channels;
    assert_eq!(channels.len(), 3, "{channels:?}");
    for channel in channels {
        window.remove_channel(RemoveChannelRequest { id: channel.id }).await.unwrap();
    }

    let lobby = window.forming(FormingRequest::default()).await.unwrap().forming.unwrap();
    assert_eq!((lobby.plan.name.as_str(), lobby.seats.len()), ("second", 4));

    if recorded("folder/committee.json").exists() {
        let old = json(text_of("folder/committee.json").as_bytes());
        let shown =
            serde_json::to_value(window.committee(CommitteeRequest::Show).await.unwrap()).unwrap();
        assert_eq!(lost(&old["terms"], &shown["committee"]["terms"], "terms"), None);
        assert!(
            shown["committee"]["seats"][1]["link"].is_string(),
            "a friend is still invited: {shown}"
        );
    }
    if recorded("folder/setup.json").exists() {
        // The node writes the file again, with the choices that it has read.
        window
            .skip_step(SkipStepRequest { step: SetupStepKind::Phone, skipped: true })
            .await
            .unwrap();
        let written = json(&fs::read(folder.join("setup.json")).unwrap());
        let expected = serde_json::json!({ "skipped": ["boot", "phone"], "consolidation": "7" });
        assert_eq!(lost(&expected, &written, "setup"), None);
    }

    let request = DutiesRequest { limit: Some(500), ..DutiesRequest::default() };
    let shown = serde_json::to_value(window.duties(request).await.unwrap().duties).unwrap();
    let shown = shown.as_array().unwrap();
    for old in &duties {
        let is_shown = shown.iter().any(|new| has_values(old, new));
        assert!(is_shown, "{old} is not in the history: {}", node.log());
    }
    let request = HistoryRequest { period: Period::Month, ..HistoryRequest::default() };
    let total = serde_json::to_value(window.history(request).await.unwrap().total).unwrap();
    assert_eq!(
        (total["done"].as_u64(), total["missed"].as_u64()),
        (Some(done), Some(missed)),
        "{total}"
    );

    // The signing history is open once the chain is known.
    node.wait_for("HearthSim");
    let signed = loop {
        match window.slashing(SlashingRequest::default()).await {
            Ok(signed) => break serde_json::to_value(signed).unwrap(),
            Err(error) => assert!(node.is_running(), "{error}: {}", node.log()),
        }
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    };
    let old = json(text_of("slashing.json").as_bytes());
    assert_eq!(lost(&old["validators"], &signed["validators"], "validators"), None);
    let days =
        window.trends(TrendsRequest { cluster: None, validators: true }).await.unwrap().operators;
    assert!(days.iter().any(|day| day.signed > 0), "{days:?}");
    // A stop would wait for the duty of the long slot.
    node.kill();
}

#[test]
fn the_recorded_signing_history_is_shown_and_exported_without_a_node() {
    let work = WorkingFolder::new();
    let old = json(text_of("slashing.json").as_bytes());
    let shown = json(&work.succeeds("slashing show --json --data-dir folder", &[]).stdout);
    assert_eq!(lost(&old["validators"], &shown["validators"], "validators"), None);
    work.succeeds("slashing export exported.json --share-keys --complete --data-dir folder", &[]);
    let exported = json(&fs::read(work.path("exported.json")).unwrap());
    let old = json(text_of("charon/slashing-protection.json").as_bytes());
    assert_eq!(exported["metadata"], old["metadata"]);
}

#[test]
fn the_default_folder_of_that_time_is_used_where_it_is() {
    let work = WorkingFolder::new();
    fs::rename(work.path("folder"), work.path(super::OLD_FOLDER)).unwrap();
    let shown = json(&work.succeeds("slashing show --json", &[]).stdout);
    let old = json(text_of("slashing.json").as_bytes());
    assert_eq!(lost(&old["validators"], &shown["validators"], "validators"), None);
}

#[test]
fn the_recorded_backup_is_tested_and_restored() {
    let work = WorkingFolder::new();
    let backup = recorded("backup.hearthbackup");
    let words = recorded("passphrase.txt");
    let from = [backup.to_str().unwrap(), "--passphrase-file", words.to_str().unwrap()];
    work.succeeds("backup", &[&["test"], &from[..]].concat());
    work.succeeds("backup restore --yes --data-dir restored", &from);
    let notes = json(&fs::read(work.path("restored/backup-notes.json")).unwrap());
    assert!(notes["practised_ms"].is_u64(), "a restore counts as a test: {notes}");
    for name in ["cluster-lock.json", "charon-enr-private-key", "deposit-data.json"] {
        assert_eq!(
            fs::read(work.path("restored").join(name)).unwrap(),
            fs::read(recorded("folder").join(name)).unwrap(),
            "{name}"
        );
    }
}

#[test]
fn the_recorded_charon_folder_and_cluster_are_read() {
    let work = WorkingFolder::new();
    work.succeeds("charon import charon --data-dir taken", &TESTNET);
    let shown = json(&work.succeeds("slashing show --json --data-dir taken", &TESTNET).stdout);
    assert_eq!(shown["validators"].as_array().map(Vec::len), Some(2), "{shown}");
    for node in 0..4 {
        work.succeeds(&format!("cluster verify cluster/node{node}"), &[]);
    }
    let password = recorded("passphrase.txt");
    work.succeeds(
        "keys combine --cluster-dir cluster --output-dir whole --yes --password-file",
        &[password.to_str().unwrap()],
    );
    assert!(work.path("whole/keystore-0.json").exists());
    assert!(work.path("combined-slashing-protection.json").exists());
}
