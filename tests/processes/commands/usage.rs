//! Options, wrong input, and output that cannot be written.

use super::*;
use crate::manual::{page, pages_in};

#[test]
fn wrong_input_is_refused_with_a_reason_and_creates_no_file() {
    let work = WorkingFolder::new();
    let create = |options: &str| format!("create cluster --cluster-dir c {options}");
    let addresses = format!("--withdrawal-addresses {ADDRESS} --fee-recipient-addresses {ADDRESS}");
    for (options, reason) in [
        (String::new(), "--network is required: mainnet, hoodi, sepolia, gnosis, chiado"),
        (format!("--network holesky {addresses}"), "--network holesky is not one of"),
        ("--network hoodi".to_owned(), "--withdrawal-addresses is required"),
        (format!("--network hoodi {}", addresses.to_lowercase()), "has no valid checksum"),
        (format!("--network hoodi {addresses} --nodes 2"), "2 is not in 3..=254"),
        (format!("--network hoodi {addresses} --threshold 1"), "threshold 1 is outside 2..=4"),
        (format!("--network hoodi {addresses} -t 5"), "threshold 5 is outside 2..=4"),
        (format!("--network hoodi {addresses} --num-validators 0"), "0 is not in 1..=65536"),
        (format!("--network hoodi {addresses} --deposit-amounts 1,2"), "which is less than 32 ETH"),
        (format!("--network hoodi {addresses} --deposit-amounts 33"), "above 32 ETH"),
        (format!("--network hoodi {addresses} --target-gas-limit 0"), "the gas limit is zero"),
        (format!("--network hoodi {addresses} --consensus-protocol abft"), "only qbft"),
        (
            format!("--network mainnet {addresses} --insecure-keys"),
            "insecure keystores are only for testnets",
        ),
        (
            format!("--network hoodi {addresses},{OTHER} --num-validators 3"),
            "2 fee recipients for 3 validators; specify one for all of them, or one for each",
        ),
        (
            format!("--network hoodi {addresses} --split-existing-keys --split-keys-dir nowhere"),
            "cannot read nowhere",
        ),
        (format!("--testnet-name mine {addresses}"), "--testnet-fork-version"),
    ] {
        work.refuses(&create(&options), reason);
    }
    for (words, reason) in [
        ("cluster verify nowhere.json", "can't read nowhere.json"),
        ("cluster show .", "can't read ./cluster-lock.json"),
        ("combine --cluster-dir nowhere", "cannot read nowhere"),
        ("combine --cluster-dir .", "contains no operator folder"),
        ("charon import nowhere", "cannot read nowhere/charon-enr-private-key"),
        ("charon export back --yes", "the folder hearth doesn't exist"),
        ("run --data-dir nowhere", "the folder nowhere doesn't exist"),
        ("create dkg --operator-enrs enr:xx --network hoodi", "is required. Give one address"),
    ] {
        work.refuses(words, reason);
    }
    work.refuses(
        &format!("create dkg --operator-enrs enr:xx,enr:yy,enr:zz --network hoodi {addresses}"),
        "the ENR of operator 1: the node record is not",
    );
    work.refuses(
        &format!(
            "create dkg --operator-enrs enr:xx --network hoodi --dkg-algorithm keygen {addresses}"
        ),
        "[possible values: default, frost, pedersen]",
    );
    assert_eq!(listing(work.folder.path(), 2), [""; 0], "a file was created");
}

#[test]
fn documented_commands_have_valid_options() {
    let work = WorkingFolder::new();
    let mut count = 0;
    for name in pages_in("") {
        let page = page(&name).replace("\\\n", " ");
        let blocks = page.lines().filter(|line| line.starts_with("    "));
        let commands = blocks.flat_map(|line| line.split(" && "));
        for line in commands.filter_map(|line| line.trim_start().strip_prefix("hearth ")) {
            // A comment or a file for the output can follow.
            let command = line.split(" #").next().unwrap().split(" > ").next().unwrap();
            // Placeholders such as 0x… are no valid values.
            if !command.contains('…') {
                work.succeeds(&format!("{command} --help"));
                count += 1;
            }
        }
    }
    assert!(count > 50, "{count} commands");
}

#[cfg(target_os = "linux")]
#[test]
fn output_on_a_full_disk_is_a_failure_and_a_closed_pipe_is_none() {
    let rules = |output: Stdio| {
        let mut command = std::process::Command::new(hearth());
        command
            .args(["alerts", "metrics", "rules"])
            .stdin(Stdio::null())
            .stdout(output)
            .output()
            .unwrap()
    };
    let full = rules(fs::File::options().write(true).open("/dev/full").unwrap().into());
    let text = output_text(&full);
    assert!(!full.status.success() && text.contains("incomplete: No space left"), "{text}");
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let closed = rules(writer.into());
    assert!(closed.status.success() && closed.stderr.is_empty(), "{}", output_text(&closed));
}

// Shows: endless-lists, hostile-file
#[test]
fn hostile_files_are_refused_at_once() {
    let work = WorkingFolder::new();
    let size = 100 << 20;
    for (name, content, reason) in [
        ("deep.json", "[".repeat(size), "larger than the limit of 67108864"),
        (
            "nested.json",
            format!("{{\"operators\":{}", "[".repeat(1 << 20)),
            "nested more than 32 deep",
        ),
        ("list.json", format!("{{\"x\":[{}0]}}", "0,".repeat(2 << 20)), "more than 1048576 values"),
        (
            "crowd.json",
            format!("{{\"operators\":[{}{{}}]}}", "{},".repeat(9_999)),
            "more than 256 entries",
        ),
        ("big.json", "{\"threshold\":18446744073709551616}".into(), "line 1, column"),
        ("twice.json", "{\"uuid\":\"a\",\"uuid\":\"b\"}".into(), "duplicate field `uuid`"),
        ("type.json", "{\"version\":7}".into(), "invalid type: integer `7`, expected a string"),
        ("empty.json", String::new(), "isn't a cluster definition"),
        ("lock.json", "{\"cluster_definition\":{},\"lock_hash\":5}".into(), "isn't a cluster lock"),
    ] {
        fs::write(work.path(name), content).unwrap();
        work.refuses(&format!("cluster verify {name}"), reason);
        work.refuses(&format!("cluster show {name}"), reason);
    }
    fs::write(work.path("bytes.json"), b"{\"name\":\"\xff\xfe\"}").unwrap();
    work.refuses("cluster verify bytes.json", "it is not UTF-8 text (line 1)");
}
