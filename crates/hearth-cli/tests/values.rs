//! Accepted forms of values on the command line. No test opens a connection.

#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test may fail")]

use std::path::PathBuf;
use std::process::{Command, Stdio};

use hearth_testkit::command_in;
use tempfile::TempDir;

hearth_testkit::temporary_home!();

const ADDRESS: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";

/// Working folder of a test, with a home folder in it.
struct TestDir(TempDir);

impl TestDir {
    fn new() -> Self {
        let dir = Self(tempfile::tempdir().unwrap());
        std::fs::create_dir(dir.path("home")).unwrap();
        dir
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Runs `hearth`. Returns whether it succeeded, its result, and its whole output.
    fn hearth(&self, arguments: &[&str]) -> (bool, String, String) {
        let output = command_in(self.0.path(), env!("CARGO_BIN_EXE_hearth"))
            .args(arguments)
            .env("HOME", self.path("home"))
            .env("USERPROFILE", self.path("home"))
            .stdin(Stdio::null())
            .output()
            .unwrap();
        let result = String::from_utf8_lossy(&output.stdout).into_owned();
        let printed = format!("{result}{}", String::from_utf8_lossy(&output.stderr));
        assert!(!printed.contains("panicked"), "{arguments:?}: {printed}");
        (output.status.success(), result, printed)
    }

    fn record(&self, folder: &str) -> String {
        let (succeeds, record, printed) = self.hearth(&["create", "enr", "--data-dir", folder]);
        assert!(succeeds, "{printed}");
        record.trim().to_owned()
    }
}

#[test]
fn every_command_rejects_addresses_that_would_lose_money() {
    let dir = TestDir::new();
    let records = ["a", "b", "c"].map(|folder| dir.record(folder)).join(",");
    let typo = ADDRESS.replace("BeAed", "BeAeb");
    let zero = format!("0x{}", "0".repeat(40));
    let small = ADDRESS.to_lowercase();
    for (number, (network, withdrawal, fee_recipient, reason)) in [
        ("hoodi", ADDRESS, small.as_str(), None),
        ("hoodi", &format!("\"{ADDRESS}\" "), ADDRESS, None),
        ("hoodi", ADDRESS, &zero, None),
        ("hoodi", ADDRESS, &typo, Some("fee recipient")),
        ("hoodi", &typo, ADDRESS, Some("withdrawal address")),
        ("hoodi", ADDRESS, "maya.eth", Some("40 hex digits")),
        ("mainnet", ADDRESS, &zero, Some("lost")),
        ("mainnet", &zero, ADDRESS, Some("lost")),
    ]
    .into_iter()
    .enumerate()
    {
        let addresses =
            ["--withdrawal-addresses", withdrawal, "--fee-recipient-addresses", fee_recipient];
        let folder = format!("plan{number}");
        let plan = [
            "create",
            "dkg",
            "--output-dir",
            &folder,
            "--network",
            network,
            "--operator-enrs",
            &records,
        ];
        let folder = format!("cluster{number}");
        let cluster = ["create", "cluster", "--cluster-dir", &folder, "--network", network];
        for command in [&plan[..], &cluster] {
            let insecure = if network == "hoodi" && command.len() == cluster.len() {
                &["--insecure-keys"][..]
            } else {
                &[]
            };
            let (succeeds, _, printed) = dir.hearth(&[command, &addresses, insecure].concat());
            assert_eq!(succeeds, reason.is_none(), "{command:?} {addresses:?}: {printed}");
            assert!(printed.contains(reason.unwrap_or_default()), "{addresses:?}: {printed}");
        }
    }
    for (address, reason) in
        [(typo.as_str(), "checksum"), (&zero, "lost"), ("maya.eth", "40 hex digits")]
    {
        let (succeeds, _, printed) = dir.hearth(&["validator", "fee-recipient", address]);
        assert!(!succeeds && printed.contains(reason), "{address}: {printed}");
    }
}

#[test]
fn node_records_accept_all_common_separators() {
    let dir = TestDir::new();
    let records = ["a", "b", "c"].map(|folder| dir.record(folder));
    let [one, two, three] = records.each_ref().map(String::as_str);
    let message =
        format!("Maya: <{one}>\n\nSam:\n> {}\n> {}\nTomás: {three}.", &two[..76], &two[76..]);
    for (number, given) in [
        vec![one, two, three],
        vec![&records.join(",")],
        vec![&records.join(", ")],
        vec![&records.join("\r\n")],
        vec![&format!("{one},"), &format!("{two},"), three],
        vec![&message],
    ]
    .into_iter()
    .enumerate()
    {
        let folder = format!("plan{number}");
        let options = [
            "--withdrawal-addresses",
            ADDRESS,
            "--fee-recipient-addresses",
            ADDRESS,
            "--network",
            "hoodi",
        ];
        let plan = ["create", "dkg", "--output-dir", &folder, "--operator-enrs"];
        let (succeeds, _, printed) = dir.hearth(&[&plan[..], &given, &options].concat());
        assert!(succeeds, "{given:?}: {printed}");
        let definition =
            std::fs::read_to_string(dir.path(&folder).join("cluster-definition.json")).unwrap();
        let places = records.each_ref().map(|record| definition.find(record.as_str()));
        assert!(places[0].is_some() && places.is_sorted(), "{given:?}: {definition}");
    }
}

#[test]
fn text_may_begin_with_a_hyphen_but_is_no_option() {
    let dir = TestDir::new();
    std::fs::write(dir.path("token"), "123456:abcdef").unwrap();
    let add = |chat: &[&str]| {
        dir.hearth(
            &[&["alerts", "channels", "add", "telegram", "--secret-file", "token"][..], chat]
                .concat(),
        )
        .2
    };
    let no_node = add(&["--chat=-1001234567890"]);
    assert!(!no_node.contains("--help"), "{no_node}");
    assert_eq!(add(&["--chat", "-1001234567890"]), no_node);
    for forgotten in [&["--chat", "--json"][..], &["--chat", "--data-dir=x"], &["--chat", "-h"]] {
        let printed = add(forgotten);
        assert!(printed.contains("--chat <CHAT> needs a value"), "{forgotten:?}: {printed}");
    }
    let options = [
        "--withdrawal-addresses",
        ADDRESS,
        "--fee-recipient-addresses",
        ADDRESS,
        "--network",
        "hoodi",
    ];
    let named = ["create", "cluster", "--insecure-keys", "--name", "- family -"];
    let (succeeds, _, printed) = dir.hearth(&[&named[..], &options].concat());
    assert!(succeeds, "{printed}");
}

#[test]
fn tilde_is_the_home_folder_in_every_form() {
    for form in [&["--data-dir=~/node"][..], &["--data-dir", "~/node"], &["--data-dir", "'~/node'"]]
    {
        let dir = TestDir::new();
        let (succeeds, record, printed) = dir.hearth(&[&["create", "enr"][..], form].concat());
        assert!(succeeds && dir.path("home/node").is_dir(), "{form:?}: {printed}");
        assert_eq!(dir.hearth(&[&["enr"][..], form].concat()).1, record, "{form:?}");
    }
    let dir = TestDir::new();
    let earlier = dir.record("./~/node");
    let (_, record, printed) = dir.hearth(&["enr", "--data-dir=~/node"]);
    assert_eq!(record.trim(), earlier, "a folder that an earlier version made: {printed}");
}

#[test]
fn switch_in_the_environment_accepts_the_usual_values() {
    let dir = TestDir::new();
    for (name, value) in [
        // As `HEARTH_NO_UPDATES=${UNSET}` in a compose file.
        ("HEARTH_NO_UPDATES", ""),
        ("HEARTH_NO_UPDATES", "0"),
        ("HEARTH_NO_UPDATES", "1"),
        ("HEARTH_NO_UPDATES", "true"),
        ("HEARTH_SIGNER_IN_NODE", "1"),
    ] {
        let mut node = Command::new(env!("CARGO_BIN_EXE_hearth"));
        node.args(["run", "--data-dir"]).arg(dir.path("missing")).stdin(Stdio::null());
        node.env(name, value).env("HEARTH_STATE_DIR", dir.path("state"));
        let printed = String::from_utf8(node.output().unwrap().stderr).unwrap();
        assert!(printed.contains("missing doesn't exist"), "{name}={value}: {printed}");
    }
}

#[test]
fn commands_without_a_folder_use_the_same_default() {
    let dir = TestDir::new();
    let (_, record, printed) = dir.hearth(&["create", "enr"]);
    assert!(
        dir.path("hearth").is_dir() && !printed.contains("Using the data directory"),
        "{printed}"
    );
    assert_eq!(dir.hearth(&["enr"]).1, record);
    let dir = TestDir::new();
    let earlier = dir.record(".charon");
    let (_, record, printed) = dir.hearth(&["enr"]);
    assert_eq!(record.trim(), earlier);
    assert!(printed.contains("Using the data directory .charon"), "{printed}");
}

#[test]
fn key_ceremony_without_a_way_to_the_others_names_the_options() {
    let dir = TestDir::new();
    let records = ["hearth", "b", "c"].map(|folder| dir.record(folder)).join(",");
    let (succeeds, _, printed) = dir.hearth(&["dkg"]);
    assert!(!succeeds && printed.contains("Add --definition"), "{printed}");
    let options = [
        "--withdrawal-addresses",
        ADDRESS,
        "--fee-recipient-addresses",
        ADDRESS,
        "--network",
        "hoodi",
    ];
    let plan = ["create", "dkg", "--output-dir", "hearth", "--operator-enrs", &records];
    let (succeeds, _, printed) = dir.hearth(&[&plan[..], &options].concat());
    assert!(succeeds, "{printed}");
    let (succeeds, _, printed) = dir.hearth(&["dkg", "--timeout", "1h30m"]);
    assert!(!succeeds && printed.contains("operator 2, 3"), "{printed}");
    assert!(printed.contains("--obol-relays") && printed.contains("--peer"), "{printed}");
}
