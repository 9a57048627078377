//! Commands that read and write files, with valid and invalid input.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may fail"
)]

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::{Arc, Mutex};

use hearth_ssv::contract::ClusterSnapshot;
use hearth_testkit::command_in;
use hearth_tests::{hearth, output_text, workspace};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::ssv_world;

const ADDRESS: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
const OTHER: &str = "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359";

/// Working folder, which also has the files of the installation.
struct WorkingFolder {
    folder: TempDir,
}

impl WorkingFolder {
    fn new() -> Self {
        Self { folder: tempfile::tempdir().unwrap() }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Runs `hearth` with these words, separated by spaces.
    fn hearth(&self, words: &str) -> Output {
        let mut command = command_in(self.folder.path(), hearth());
        command.args(words.split_whitespace()).stdin(Stdio::null()).output().unwrap()
    }

    /// Runs a command that must succeed. Returns its standard output.
    fn succeeds(&self, words: &str) -> String {
        let output = self.hearth(words);
        assert!(output.status.success(), "hearth {words}: {}", output_text(&output));
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs a command that must fail for a reason.
    fn refuses(&self, words: &str, reason: &str) {
        let output = self.hearth(words);
        let text = output_text(&output);
        assert!(!output.status.success(), "hearth {words}: {text}");
        assert!(text.contains(reason), "hearth {words}: expected {reason:?} in {text}");
        assert!(!text.contains("panicked"), "hearth {words}: {text}");
    }

    /// Runs a split of the folder `keys`, which must name its two keys for the removal. Returns the standard output.
    fn splits(&self, words: &str) -> String {
        let output = self.hearth(words);
        assert!(output.status.success(), "hearth {words}: {}", output_text(&output));

        let warnings = String::from_utf8(output.stderr).unwrap();
        for number in 0..2 {
            let keystore = fs::read(self.path(&format!("keys/keystore-{number}.json"))).unwrap();
            let keystore: Value = serde_json::from_slice(&keystore).unwrap();
            assert!(warnings.contains(keystore["pubkey"].as_str().unwrap()), "{warnings}");
        }
        assert!(warnings.contains("keystores from") && warnings.contains("is slashing"), "{warnings}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn cluster(&self, more: &str) -> String {
        self.succeeds(&format!(
            "create cluster --network hoodi --insecure-keys --withdrawal-addresses {ADDRESS} --fee-recipient-addresses \
             {ADDRESS} {more}"
        ))
    }
}

/// Path of test vectors. `None` reports a skipped test.
fn vectors(name: &str) -> Option<PathBuf> {
    let found = hearth_testkit::vectors(&format!("obol-cluster/{name}"))?;
    Some(fs::canonicalize(found).unwrap())
}

/// Paths in a folder down to this depth.
fn listing(folder: &Path, depth: usize) -> Vec<String> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let entry = entry.unwrap();
        let name = entry.file_name().into_string().unwrap();
        if entry.path().is_dir() && depth > 1 {
            names.extend(listing(&entry.path(), depth - 1).into_iter().map(|below| format!("{name}/{below}")));
        }
        names.push(name);
    }
    names.sort();
    names
}

#[test]
fn operators_create_enrs_and_a_definition_that_all_can_compare() {
    let work = WorkingFolder::new();
    let records: Vec<String> = (0..4)
        .map(|operator| work.succeeds(&format!("create enr --data-dir op{operator}")).trim().to_owned())
        .collect();
    assert!(records.iter().all(|record| record.starts_with("enr:-HW4Q")), "{records:?}");
    assert_eq!(work.succeeds("enr --data-dir op2").trim(), records[2]);
    assert!(work.succeeds("enr --data-dir op2 --verbose").contains("public key: 0x0"));
    work.refuses("create enr --data-dir op2", "exists already and is not overwritten");
    work.refuses("enr --data-dir nowhere", "cannot read nowhere/charon-enr-private-key");
    let run = "run --data-dir op2 --no-updates --time-servers off --beacon-node http://127.0.0.1:1";
    work.refuses(run, "`hearth run --wait-for-cluster`, then use `hearth invite` or `hearth join`");

    let plan = format!(
        "create dkg --name evening --output-dir plan --operator-enrs {} --num-validators 2 --network hoodi \
         --withdrawal-addresses {ADDRESS} --fee-recipient-addresses {ADDRESS},{OTHER} --compounding --deposit-amounts 8,32",
        records.join(",")
    );
    let planned = work.succeeds(&plan);
    assert!(planned.contains("4 operators with 2 validators. Any 3"), "{planned}");
    work.refuses(&plan, "already exists and was not changed");
    let verified = work.succeeds("cluster verify plan/cluster-definition.json");
    assert!(verified.contains("The definition is valid"), "{verified}");
    let written = fs::read_to_string(work.path("plan/cluster-definition.json")).unwrap();
    assert!(written.contains(r#""version": "v1.10.0""#), "Charon 1.10 reads no later version: {written}");
    let shown: Value =
        serde_json::from_str(&work.succeeds("cluster show --json plan/cluster-definition.json")).unwrap();
    let words: Vec<&str> =
        shown["matching_words"].as_array().unwrap().iter().map(|w| w.as_str().unwrap()).collect();
    assert!(planned.contains(&words.join(" ")), "{planned}");
    let longer = shown["definition_words"].as_array().unwrap();
    assert!(longer.len() == 12 && planned.contains(longer[11].as_str().unwrap()), "{planned}");
    assert_eq!(longer[..6], shown["matching_words"].as_array().unwrap()[..]);
    assert_eq!(shown["validators"][1]["fee_recipient_address"], OTHER);
    assert_eq!(shown["deposit_amounts_gwei"], serde_json::json!(["8000000000", "32000000000"]));
    let page = work.succeeds("cluster show plan/cluster-definition.json");
    assert!(page.contains("3 of 4 operators are needed to sign; 1 may be offline."), "{page}");
    assert_eq!(work.succeeds("cluster show plan"), page, "the folder has no cluster yet");
    assert_eq!(work.succeeds("cluster verify plan"), verified);

    // One changed letter in one copy changes the words, and the file no longer verifies.
    let path = work.path("plan/cluster-definition.json");
    let text = fs::read_to_string(&path).unwrap().replace(OTHER, ADDRESS);
    fs::write(work.path("changed.json"), text).unwrap();
    let changed: Value = serde_json::from_str(&work.succeeds("cluster show --json changed.json")).unwrap();
    assert_ne!(changed["matching_words"], shown["matching_words"]);
    work.refuses("cluster verify changed.json", "config hash: failed");
}

// Shows: weak-threshold
#[test]
fn weak_threshold_on_mainnet_needs_an_option() {
    let work = WorkingFolder::new();
    let records: Vec<String> = (0..4)
        .map(|operator| work.succeeds(&format!("create enr --data-dir op{operator}")).trim().to_owned())
        .collect();
    let plan = |network: &str| {
        work.succeeds(&format!(
            "create dkg --name evening --output-dir {network} --operator-enrs {} --threshold 2 --num-validators 5 --network {network} \
             --withdrawal-addresses {ADDRESS},{ADDRESS},{ADDRESS},{ADDRESS},{OTHER} --fee-recipient-addresses {ADDRESS}",
            records.join(",")
        ))
    };
    assert!(plan("mainnet").contains("twelve words") && plan("hoodi").contains("twelve words"));
    // There is no operator 9, so the command ends at once.
    let dkg = |network: &str| {
        format!("dkg --data-dir op0 --peer 9=127.0.0.1:1 --definition {network}/cluster-definition.json")
    };
    work.refuses(&dkg("mainnet"), "--accept-weak-threshold");
    work.refuses(&format!("{} --accept-weak-threshold", dkg("mainnet")), "no other operator 9");
    work.refuses(&dkg("hoodi"), "no other operator 9");
    let output = work.hearth(&dkg("hoodi"));
    let output = String::from_utf8_lossy(&output.stdout).into_owned();
    for line in [format!("of 4 validators go to {ADDRESS}"), format!("of one validator go to {OTHER}")] {
        assert!(output.contains(&line), "{output}");
    }
}

// Shows: cluster-words
#[test]
fn created_cluster_can_be_imported_exported_and_combined() {
    let work = WorkingFolder::new();
    let made = work.cluster("--cluster-dir c --num-validators 2 --name friends");
    assert!(
        made.contains("Created a cluster of 4 operators with 2 validators. Any 3 operators can sign."),
        "{made}"
    );
    let verified = work.succeeds("cluster verify c/node1");
    for line in ["The lock is valid", "this folder is that of operator 2 of 4", "deposit-data.json: 2 deposits"]
    {
        assert!(verified.contains(line), "{verified}");
    }
    let page = work.succeeds("cluster show c/node1");
    assert!(page.contains("A cluster \"friends\" on hoodi, with its keys."), "{page}");
    let words = |folder: &str| {
        let page = work.succeeds(&format!("cluster show {folder}"));
        page.split_once("Cluster words").unwrap().1.lines().nth(1).unwrap().to_owned()
    };
    work.cluster("--cluster-dir other --num-validators 2 --name friends");
    assert!(words("c/node1") == words("c/node2") && words("c/node1") != words("other/node1"));

    let imported = work.succeeds("import charon c/node1 --data-dir hearth");
    assert!(imported.contains("operator 2 of 4 in the cluster \"friends\", with 2 validators"), "{imported}");
    assert!(listing(&work.path("hearth"), 3).iter().all(|name| !name.ends_with(".txt")));
    assert_eq!(work.succeeds("cluster show"), page);
    work.refuses("import charon c/node1 --data-dir hearth", "is not empty and was not changed");
    work.refuses("import charon hearth --data-dir again", "is already a folder of Hearth");
    work.refuses("export charon back --data-dir hearth", "add --yes");
    assert!(!work.path("back").exists());
    work.succeeds("export charon back --data-dir hearth --yes");
    assert_eq!(listing(&work.path("back"), 3), listing(&work.path("c/node1"), 3));
    assert_eq!(
        work.succeeds("stop-reason --data-dir hearth"),
        "export\n",
        "the app would start a second signer"
    );
    // Without its key, the node ends after the warning.
    fs::remove_file(work.path("hearth/charon-enr-private-key")).unwrap();
    work.refuses(
        "run --data-dir hearth --no-updates --time-servers off --beacon-node http://127.0.0.1:1",
        "another program may have the same key shares",
    );

    fs::remove_dir_all(work.path("c/node3")).unwrap();
    let lock: Value =
        serde_json::from_slice(&fs::read(work.path("c/node0/cluster-lock.json")).unwrap()).unwrap();
    let first = &lock["distributed_validators"][0];
    let hoodi = hearth_types::Networks::known().by_name("hoodi").unwrap().genesis_validators_root();
    let history = |pubkey: &Value| {
        json!({
            "metadata": { "interchange_format_version": "5", "genesis_validators_root": hoodi },
            "data": [{
                "pubkey": pubkey,
                "signed_blocks": [{ "slot": "70" }],
                "signed_attestations": [{ "source_epoch": "3", "target_epoch": "4" }],
            }],
        })
    };
    fs::write(work.path("last.json"), history(&first["public_shares"][3]).to_string()).unwrap();
    let combined = work.succeeds("combine --cluster-dir c --output-dir keys --slashing-protection last.json");
    for part in [
        "source epoch 3, target epoch 4, last block: slot 70, current histories: 1 (2 needed)",
        "Import combined-slashing-protection.json",
    ] {
        assert!(combined.contains(part), "{combined}");
    }
    let merged = fs::read(work.path("combined-slashing-protection.json")).unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&merged).unwrap(), history(&first["distributed_public_key"]));
    assert!(combined.contains("Combined the key shares of 3 operators: 2 full keys in keys."), "{combined}");
    let shown: Value = serde_json::from_str(&work.succeeds("cluster show --json c/node0")).unwrap();
    for validator in shown["validators"].as_array().unwrap() {
        assert!(combined.contains(validator["public_key"].as_str().unwrap()), "{combined}");
    }
    work.refuses("combine --cluster-dir c --output-dir keys", "replace its keystores with --force");
    fs::remove_dir_all(work.path("c/node2")).unwrap();
    work.refuses(
        "combine --cluster-dir c --output-dir more",
        "only 2 of 3 key shares of validator 1 were found",
    );

    // The combined keys can be split into a new cluster, in the same order.
    let command = format!(
        "create cluster --cluster-dir d --nodes 7 --network hoodi --insecure-keys --split-existing-keys --split-keys-dir keys \
         --withdrawal-addresses {ADDRESS},{OTHER} --fee-recipient-addresses {ADDRESS}"
    );
    let hoodi = hearth_types::Networks::known().by_name("hoodi").unwrap().genesis_validators_root().unwrap();
    let validator = shown["validators"][1]["public_key"].as_str().unwrap().parse().unwrap();
    hearth_tests::write_teku_history(&work.path("keys"), hoodi, validator, 1 << 40);
    work.refuses(&command, "is still in the future");
    hearth_tests::write_teku_history(&work.path("keys"), hoodi, validator, 77);
    work.refuses(
        &format!("{command} --slashing-protection validator.db"),
        "slashing-protection-history export",
    );
    let split = work.splits(&command);
    work.succeeds("import charon d/node6 --data-dir split");
    let history: Value = serde_json::from_str(&work.succeeds("slashing show --json --data-dir split")).unwrap();
    assert_eq!(history["validators"][0]["pubkey"], validator.to_string());
    assert_eq!(history["validators"][0]["reach"]["target"], "77");
    assert!(split.contains("do not deposit for them again"), "{split}");
    let again: Value = serde_json::from_str(&work.succeeds("cluster show --json d/node6")).unwrap();
    for (number, address) in [(0, ADDRESS), (1, OTHER)] {
        assert_eq!(again["validators"][number]["public_key"], shown["validators"][number]["public_key"]);
        assert_eq!(again["validators"][number]["withdrawal_address"], address);
    }
}

#[test]
fn commands_find_the_only_cluster_of_the_app() {
    let work = WorkingFolder::new();
    work.cluster("--cluster-dir c --name friends");
    fs::create_dir_all(work.path("home/clusters")).unwrap();
    work.succeeds("import charon c/node1 --data-dir home/clusters/5d0f8a1c");
    assert_eq!(work.succeeds("enr --data-dir home"), work.succeeds("enr --data-dir c/node1"));
    assert!(work.succeeds("cluster show home").contains("A cluster \"friends\""));
    assert!(work.succeeds("cluster verify home").contains("operator 2 of 4"));
    fs::write(work.path("words"), "amber bridge candle meadow").unwrap();
    let made = work.succeeds("backup create backup --data-dir home --passphrase-file words");
    let test = made.lines().find_map(|line| line.strip_prefix("  hearth ")).unwrap();
    work.succeeds(&format!("{test} --passphrase-file words"));
    let notes = fs::read_to_string(work.path("home/clusters/5d0f8a1c/backup-notes.json")).unwrap();
    assert!(!notes.contains("null"), "made and tested: {notes}");
    work.succeeds("export charon back --data-dir home --yes");
    assert_eq!(work.succeeds("stop-reason --data-dir home"), "export\n");

    work.cluster("--cluster-dir d --name office");
    work.succeeds("import charon d/node1 --data-dir home/clusters/77aa00bb");
    for (command, repeated) in [
        ("enr --data-dir home --verbose", "enr --verbose --data-dir home/clusters/77aa00bb"),
        ("backup create other --data-dir home", "backup create other --data-dir home/clusters/77aa00bb"),
        ("slashing show --data-dir home", "slashing show --data-dir home/clusters/77aa00bb"),
        (
            "edit recreate-private-keys --data-dir=home",
            "edit recreate-private-keys --data-dir home/clusters/77aa00bb",
        ),
        ("cluster show home", "cluster show home/clusters/77aa00bb"),
    ] {
        work.refuses(command, &format!("\"office\":\n  hearth {repeated}"));
    }
}

/// Splits the second of two keys, with the command `for_ssv` and for a cluster.
fn only_the_named_validator_is_split(work: &WorkingFolder, for_ssv: &str) {
    let shown: Value = serde_json::from_str(&work.succeeds("cluster show --json c/node0")).unwrap();
    let [other, named] = [0, 1].map(|number| shown["validators"][number]["public_key"].as_str().unwrap());
    let for_cluster = format!(
        "create cluster --cluster-dir one --network hoodi --insecure-keys --split-existing-keys --split-keys-dir keys \
         --withdrawal-addresses {ADDRESS} --fee-recipient-addresses {ADDRESS}"
    );

    for (command, file) in [
        (format!("{for_ssv} --output-file one.json"), "one.json"),
        (for_cluster, "one/node0/cluster-lock.json"),
    ] {
        work.refuses(&format!("{command} --split-validators 7"), "public keys");
        work.refuses(&format!("{command} --split-validators 0x{}", "ab".repeat(48)), "has no usable keystore");

        let printed = output_text(&work.hearth(&format!("{command} --split-validators {named}")));
        assert!(printed.contains("is slashing"), "{printed}");
        for text in [printed, fs::read_to_string(work.path(file)).unwrap()] {
            assert!(text.contains(named) && !text.contains(other), "{text}");
        }
    }
}

#[test]
fn validators_are_split_for_operators_of_ssv_network() {
    let work = WorkingFolder::new();
    work.cluster("--cluster-dir c --num-validators 2");
    work.succeeds("combine --cluster-dir c --output-dir keys");
    let vectors = workspace().join("crates/ssv/ssv/tests/vectors/operators.json");
    let vectors: Value = serde_json::from_slice(&fs::read(vectors).unwrap()).unwrap();
    for position in 0..5 {
        for kind in ["public", "private"] {
            let key = vectors["operators"][position][kind].as_str().unwrap();
            fs::write(work.path(&format!("{kind}{position}")), key).unwrap();
        }
    }
    let owner = format!("--owner-address {ADDRESS} --owner-nonce 7 --never-ran");
    // The operators may be given in any order.
    let split =
        format!("ssv split --keys-dir keys {owner} --operator 221=public2 12=public0 220=public1 2047=public3");
    let unchecked = work.hearth(&format!("{} --output-file unchecked.json", split.replace("--never-ran", "")));
    assert!(
        unchecked.status.success()
            && output_text(&unchecked).contains("add --beacon-node URL --network NETWORK")
    );
    work.refuses(&format!("{split} --data-dir c/node0"), "this node has a key share of the validator");
    only_the_named_validator_is_split(&work, &split);
    let made = work.splits(&split);
    for line in ["nonce 7 ", "nonce 8 ", "operators 12, 220, 221, 2047", "3 operators to sign", ADDRESS] {
        assert!(made.contains(line), "{line}: {made}");
    }
    work.refuses(&split, "keyshares.json already exists and was not changed");
    let checked = work.succeeds("ssv check keyshares.json --operator-key-file private1");
    assert!(checked.contains("Operator 220 can decrypt its key share"), "{checked}");
    work.refuses(
        "ssv check keyshares.json --operator-key-file private4",
        "belongs to none of the validator's operators",
    );

    let again =
        format!("ssv split --keys-dir keys --operators-from keyshares.json --output-file new.json {owner}");
    assert!(work.succeeds(&again).contains("operators 12, 220, 221, 2047"));
    for (operators, reason) in [
        ("12=public0 220=public1 221=public2", "a validator has 4, 7, 10 or 13 operators, not 3"),
        ("12=public0 220=public1 221=public2 222=public2", "have the same public key"),
        ("12=private0 220=public1 221=public2 222=public3", "it is a private key"),
        ("12=public9 220=public1 221=public2 222=public3", "cannot read public9"),
    ] {
        work.refuses(
            &format!("ssv split --keys-dir keys {owner} --output-file third.json --operator {operators}"),
            reason,
        );
    }
    let text = fs::read_to_string(work.path("new.json")).unwrap();
    fs::write(work.path("changed.json"), text.replace("\"ownerNonce\": 8", "\"ownerNonce\": 9")).unwrap();
    work.refuses("ssv check changed.json", "operators would ignore the registration");

    // Only the chain knows the rest.
    assert!(checked.contains("only the chain shows it"), "{checked}");
    for words in ["operators 12", "register keyshares.json", &format!("status {ADDRESS}")] {
        work.refuses(&format!("ssv {words}"), "no execution client is given");
    }
    work.refuses("ssv status maya", "is not an address");
}

#[test]
fn registration_in_ssv_network_needs_the_stake_and_continues_with_the_rest() {
    let work = WorkingFolder::new();
    let contract = Arc::new(Mutex::new(ssv_world::Contract::new()));
    let chain = format!("--execution-client-rpc-endpoint {}", ssv_world::serve(&contract));
    let file = ssv_world::split(work.folder.path(), "keyshares.json", (2, 0));
    let [first, second] = [0, 1].map(|at| file.validators()[at].validator());
    let register = format!("ssv register keyshares.json {chain}");
    let shows = |words: &str, lines: &[&str]| {
        let shown = output_text(&work.hearth(words));
        assert!(lines.iter().all(|line| shown.contains(line)), "{words}: {shown}");
    };
    work.refuses(&register, "--stake ETH");
    // Fees of 0.01296 ETH, and the smallest collateral of the contract.
    shows(&format!("{register} --stake 32"), &["value  0.0139 ETH", "stake  64 ETH (as entered)"]);

    let deposit = |key: &dyn ToString| json!({ "pubkey": key.to_string()[2..], "withdrawal_credentials": "02".repeat(32), "amount": 1_024_000_000_000_u64 });
    fs::write(work.path("deposit_data.json"), json!([deposit(&first), deposit(&second)]).to_string()).unwrap();
    shows(
        &register,
        &["value  0.4307808 ETH", "stake  2048 ETH (deposit file)", "No beacon node has confirmed"],
    );

    let beacon = ssv_world::beacon::serve(&[(first, 2048), (second, 64)], &[]);
    shows(&format!("{register} --beacon-node {beacon}"), &["stake  2112 ETH (beacon chain)"]);
    fs::create_dir(work.path("hearth")).unwrap();
    fs::write(work.path("hearth/settings.toml"), format!("beacon-nodes = ['{beacon}']")).unwrap();
    let one = hearth_ssv::KeysharesFile::new(file.validators()[..1].to_vec()).unwrap();
    fs::write(work.path("one.json"), one.to_json(hearth_types::UnixMillis::new(0))).unwrap();
    work.succeeds(&format!("ssv register one.json {chain} --output-file sent.json"));
    let read = |name: &str| serde_json::from_slice::<Value>(&fs::read(work.path(name)).unwrap()).unwrap();
    let call = call_in(&work.path("sent.json"));
    contract.lock().unwrap().send(&call).unwrap();
    shows(
        &format!("ssv status {first} {chain}"),
        &["stake       2048 ETH", "180 days", "Only the operators know"],
    );
    shows(&register, &["value  0.0134619 ETH", "stake  64 ETH (beacon chain), and 2112 ETH"]);
    work.succeeds(&format!("{register} --safe safe.json"));
    let safe = read("safe.json");
    let rest = &safe["transactions"][0];
    let data = safe["transactions"][0]["data"].as_str().unwrap();
    assert_eq!(
        (&safe["meta"]["createdFromSafeAddress"], &rest["value"]),
        (&json!(ADDRESS), &json!("13461900000000000"))
    );
    let data = hex::decode(&data[2..]).unwrap();
    let call = hearth_types::ContractCall { value_wei: 13_461_900_000_000_000, data, ..call };
    contract.lock().unwrap().send(&call).unwrap();
    shows(&format!("{register} --browser"), &["All validators of this file are registered"]);
    shows(&format!("ssv check keyshares.json {chain}"), &["registered with these key shares"]);
}

#[test]
fn check_refuses_a_registration_that_has_paid_for_less_stake() {
    let work = WorkingFolder::new();
    let contract = Arc::new(Mutex::new(ssv_world::Contract::new()));
    let chain = format!("--execution-client-rpc-endpoint {}", ssv_world::serve(&contract));
    let key = ssv_world::split(work.folder.path(), "keyshares.json", (1, 0)).validators()[0].validator();
    work.succeeds(&format!("ssv register keyshares.json {chain} --stake 32 --output-file sent.json"));
    contract.lock().unwrap().send(&call_in(&work.path("sent.json"))).unwrap();
    work.succeeds(&format!("ssv check keyshares.json {chain}"));
    let deposit = json!([{ "pubkey": key.to_string()[2..], "withdrawal_credentials": "02".repeat(32), "amount": 2_048_000_000_000_u64 }]);
    fs::write(work.path("deposit_data.json"), deposit.to_string()).unwrap();
    work.refuses(&format!("ssv check keyshares.json {chain}"), "does not cover the stake");
}

/// Transaction in a file of `--output-file`.
fn call_in(file: &std::path::Path) -> hearth_types::ContractCall {
    let sent = serde_json::from_slice::<Value>(&fs::read(file).unwrap()).unwrap();
    let digits = |name: &str| &sent[name].as_str().unwrap()[2..];
    hearth_types::ContractCall {
        from: Some(sent["from"].as_str().unwrap().parse().unwrap()),
        to: sent["to"].as_str().unwrap().parse().unwrap(),
        value_wei: u128::from_str_radix(digits("value"), 16).unwrap(),
        data: hex::decode(digits("data")).unwrap(),
    }
}

// Shows: copied-key-shares
#[test]
fn ssv_commands_name_key_shares_that_cannot_sign_or_were_copied() {
    let work = WorkingFolder::new();
    let contract = Arc::new(Mutex::new(ssv_world::Contract::new()));
    let chain = format!("--execution-client-rpc-endpoint {}", ssv_world::serve(&contract));
    work.cluster("--cluster-dir c --num-validators 1");
    work.succeeds("combine --cluster-dir c --output-dir keys");
    fs::write(work.path("other"), ssv_world::operator_key(4)).unwrap();
    let split = format!(
        "ssv split --keys-dir keys --owner-address {ADDRESS} --never-ran {chain} --operator 220 221 223"
    );
    work.refuses(&format!("{split} 12 --owner-nonce 5"), "the next nonce of the owner is 0, not 5");
    work.refuses(&format!("{split} 12=other"), "operator 12 has another public key");
    assert!(work.succeeds(&format!("{split} 12")).contains("hearth ssv check keyshares.json"));

    let file = hearth_ssv::KeysharesFile::parse(&fs::read(work.path("keyshares.json")).unwrap()).unwrap();
    let validator = file.validators()[0].validator();
    validator_with_another_signer_is_not_registered(&work, &chain, validator);
    let mut zeros = file.validators()[0].data().to_bytes();
    zeros[96..].fill(0);
    let parts = (&ssv_world::IDS[..], &validator.as_bytes()[..], &zeros[..]);
    let cluster = ClusterSnapshot { validators: 1, is_active: false, ..ClusterSnapshot::NEW };
    let added = ssv_world::logs::validator_added(ssv_world::owner().account(), parts, &cluster);
    contract.lock().unwrap().emit(vec![added]);
    work.refuses(&format!("{split} 12 --output-file again.json"), "is registered by the account");
    work.refuses(&format!("ssv check keyshares.json {chain}"), "registered with other key shares");
    contract.lock().unwrap().leave(12);
    contract.lock().unwrap().leave(220);
    let status = output_text(&work.hearth(&format!("ssv status {validator} {chain}")));
    assert!(status.contains("do not match its key") && status.contains("quorum      none"), "{status}");
    commands_find_a_copy(&work, &file.validators()[0]);
}

/// The validator of `keyshares.json` is also that of the cluster in the folder `c`.
fn validator_with_another_signer_is_not_registered(
    work: &WorkingFolder,
    chain: &str,
    validator: hearth_types::ValidatorPubkey,
) {
    let attesting = ssv_world::beacon::serve_active(&[validator], ssv_world::beacon::Rewards::Attested);
    for command in ["check", "register --stake 32"] {
        let command = format!("ssv {command} keyshares.json {chain}");
        work.refuses(&format!("{command} --beacon-node {attesting}"), "has signed a short time ago");
        work.refuses(&format!("{command} --data-dir c/node0"), "this node has a key share of the validator");
        let unchecked = work.hearth(&command);
        let shown = output_text(&unchecked);
        assert!(unchecked.status.success() && shown.contains("not checked whether another program"), "{shown}");
    }
}

/// Registers these key shares of the folder `keys` on a new chain, and then a copy of them.
fn commands_find_a_copy(work: &WorkingFolder, shares: &hearth_ssv::KeyShares) {
    const COPIED: &str = "was also registered for";
    let contract = Arc::new(Mutex::new(ssv_world::Contract::new()));
    let chain = format!("--execution-client-rpc-endpoint {}", ssv_world::serve(&contract));
    let split = format!(
        "create cluster --network hoodi --insecure-keys --withdrawal-addresses {ADDRESS} --fee-recipient-addresses \
         {ADDRESS} --split-existing-keys --split-keys-dir keys"
    );
    // The command warns before it checks the proofs.
    let proofs = include_str!("../fuzz/corpus/ssv_ceremony/proofs.json");
    fs::write(
        work.path("proofs"),
        proofs.replace(&"01".repeat(48), &hex::encode(shares.validator().as_bytes())),
    )
    .unwrap();
    let operator =
        |(position, id)| format!(" {id}=https://127.0.0.1:{id},{}", ssv_world::operator_key(position));
    let operators: String = ssv_world::IDS.iter().enumerate().map(operator).collect();
    let change = format!(
        "ssv change --proofs proofs --network hoodi --owner-address {ADDRESS} --owner-nonce 1 --withdrawal-address \
         {ADDRESS} --operator{operators}"
    );
    let commands = [format!("ssv status {}", shares.validator()), format!("ssv status {ADDRESS}"), change];
    let assert_warnings = |is_expected: bool| {
        for command in &commands {
            let text = output_text(&work.hearth(&format!("{command} {chain}")));
            assert_eq!(text.contains(COPIED), is_expected, "{text}");
        }
    };

    contract.lock().unwrap().add(shares);
    assert_warnings(false);
    work.succeeds(&format!("{split} --cluster-dir before {chain}"));

    contract.lock().unwrap().add_copy(shares);
    assert_warnings(true);
    work.refuses(&format!("{split} --cluster-dir after {chain}"), COPIED);
    let blind = work.hearth(&format!("{split} --cluster-dir after"));
    assert!(
        blind.status.success() && output_text(&blind).contains("has not looked"),
        "{}",
        output_text(&blind)
    );
}

#[test]
fn registration_in_ssv_network_is_unknown_with_a_pruned_history() {
    let work = WorkingFolder::new();
    let shares = ssv_world::split(work.folder.path(), "keyshares.json", (1, 0)).validators()[0].clone();
    let validator = shares.validator();
    let mut whole = ssv_world::Contract::new();
    let status = |contract: &ssv_world::Contract| {
        let url = ssv_world::serve(&Arc::new(Mutex::new(contract.clone())));
        let _first = fs::remove_dir_all(work.path("state"));
        output_text(&work.hearth(&format!("ssv status {validator} --execution-client-rpc-endpoint {url}")))
    };
    let absent = "No operator of SSV Network runs this validator";
    assert!(status(&whole).contains(absent), "{}", status(&whole));

    let parts = (&ssv_world::IDS[..], &validator.as_bytes()[..], &shares.data().to_bytes()[..]);
    let cluster = ClusterSnapshot { validators: 1, is_active: false, ..ClusterSnapshot::NEW };
    whole.emit(vec![ssv_world::logs::validator_added(ssv_world::owner().account(), parts, &cluster)]);
    let registered = whole.head;
    let mut refusing = whole.clone();
    let mut empty = whole.clone();
    assert!(status(&whole).contains("Registered by"), "{}", status(&whole));

    // Source: Geth 1.17.5, `GetLogs` in eth/filters/api.go, and `PrunedHistoryError`.
    refusing.pruned_before = registered + 1;
    empty.lost.extend(whole.logs.iter().map(|log| log.block.number));
    let mut recent = empty.clone();
    recent.emit(vec![ssv_world::logs::operator_added(224, &ssv_world::operator_key(0))]);
    for (name, client) in [("error 4444", refusing), ("no events", empty), ("only recent events", recent)] {
        let told = status(&client);
        assert!(told.contains(": 1") && told.contains("in SSV Network is unknown"), "{name}: {told}");
        assert!(told.contains("receipts of all blocks") && !told.contains(absent), "{name}: {told}");
    }
    work.refuses(&format!("ssv status {validator}"), "in SSV Network is unknown");
}

#[test]
fn clients_are_stopped_and_removed_without_their_node() {
    let work = WorkingFolder::new();
    for folder in ["node", "clients/data/geth-1", "clients/data/mine"] {
        fs::create_dir_all(work.path(folder)).unwrap();
    }
    work.refuses("clients remove --yes --data-dir node", "runs no Ethereum clients");
    let catalogue = hearth_clients::Catalogue::built_in();
    let folder = work.path("clients");
    let program = json!({ "recipe": catalogue.clients[0], "origin": { "owner": "geth" } });
    let client = json!({ "package": { "client": program }, "data": "data/geth-1" });
    let setup = json!({
        "folder": folder, "network": catalogue.networks[0], "short_history": false, "ports": 0, "wanted": "running",
        "execution": client, "consensus": client, "announced": [], "created": ["data/geth-1"], "folders": 1,
        "checkpoint": { "stage": "confirmed", "attempt": 0, "distrusted": [], "trusted_ms": 0 },
    });
    let record = json!({ "revision": 1, "folder": folder, "launches": { "execution": {} }, "setup": setup });
    fs::write(work.path("node/clients.json"), record.to_string()).unwrap();
    work.refuses("clients remove --data-dir node", "Nothing was changed");

    // The lock of a supervisor, which ends once the command waits for it.
    let supervisor = fs::File::create(work.path("node/clients.lock")).unwrap();
    supervisor.lock().unwrap();
    let mut stop = command_in(work.folder.path(), hearth());
    let mut stop = stop.args(["clients", "stop", "--data-dir", "node"]).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(stop.stderr.take().unwrap()).lines().map(Result::unwrap);
    let first = lines.next().unwrap();
    let _unlocked = supervisor.unlock();
    let second = lines.next().unwrap();
    assert!(stop.wait().unwrap().success() && first.starts_with("Waiting for the clients to stop"), "{first}");
    assert!(second.contains(&format!("data stays in {}", folder.display())), "{second}");
    assert_eq!(listing(&folder, 2), ["data", "data/geth-1", "data/mine"]);

    assert_eq!(work.succeeds("clients remove --yes --data-dir node").trim(), "The clients are removed.");
    assert_eq!(listing(&folder, 2), ["data", "data/mine"]);
}

#[test]
fn key_ceremony_with_operators_of_ssv_network_needs_usable_operators() {
    let work = WorkingFolder::new();
    let vectors = workspace().join("crates/ssv/ssv/tests/vectors/operators.json");
    let vectors: Value = serde_json::from_slice(&fs::read(vectors).unwrap()).unwrap();
    fs::write(work.path("public0"), vectors["operators"][0]["public"].as_str().unwrap()).unwrap();
    let owner = format!("--owner-address {ADDRESS} --owner-nonce 7 --withdrawal-address {ADDRESS}");
    for (options, reason) in [
        ("--operator 12=public0", "Give its number, its address and its public key"),
        ("--operator 12=http://192.0.2.1,public0", "the address of an operator is https://"),
        ("--operator 12=192.0.2.1,public0", "a validator has 4, 7, 10 or 13 operators, not 1"),
        ("--operators-file absent", "cannot read absent"),
    ] {
        work.refuses(&format!("ssv dkg --network hoodi {owner} {options}"), reason);
    }
}

#[test]
fn cluster_is_created_from_a_definition_with_new_operators() {
    let work = WorkingFolder::new();
    work.cluster("--cluster-dir c --nodes 3 --name first");
    let mut lock: Value =
        serde_json::from_str(&fs::read_to_string(work.path("c/node0/cluster-lock.json")).unwrap()).unwrap();
    fs::write(work.path("plan.json"), lock["cluster_definition"].take().to_string()).unwrap();
    let made = work.hearth("create cluster --cluster-dir d --definition-file plan.json --insecure-keys");
    assert!(output_text(&made).contains("The nodes created here replace them"), "{}", output_text(&made));
    work.succeeds("cluster verify d/node2");
    for (words, reason) in [
        ("create cluster --definition-file c/node0/cluster-lock.json", "already has keys"),
        ("create cluster --definition-file plan.json --name x", "--name and --definition-file exclude"),
        ("create cluster --definition-file plan.json --nodes 4", "cannot be used with"),
        ("create cluster --definition-file http://127.0.0.1:1/x", "cannot fetch the definition"),
        ("create cluster --definition-file nowhere.json", "cannot read nowhere.json"),
    ] {
        work.refuses(words, reason);
    }
    let Some(solo) = vectors("examples/cluster-definition-006.json") else { return };
    let expected = vectors("create-cluster-layout/solo_flow_definition_from_disk.json").unwrap();
    let mut expected: Vec<String> = serde_json::from_slice(&fs::read(expected).unwrap()).unwrap();
    expected.sort();
    let insecure =
        if fs::read_to_string(&solo).unwrap().contains("\"0x00000000\"") { "" } else { "--insecure-keys" };
    work.succeeds(&format!(
        "create cluster --cluster-dir solo --definition-file {} {insecure}",
        solo.display()
    ));
    assert_eq!(listing(&work.path("solo"), 2), expected);
}

#[test]
fn created_folders_have_the_layout_of_other_tools() {
    for (name, nodes, options, deposits) in [
        ("simnet", 4, "", "deposit-data.json"),
        ("custom_target_gas_limit", 4, "--target-gas-limit 30000000", "deposit-data.json"),
        ("goerli", 3, "", "deposit-data.json"),
        ("two_partial_deposits", 4, "--deposit-amounts 1,31", "deposit-data-31eth.json"),
    ] {
        let work = WorkingFolder::new();
        work.cluster(&format!("--cluster-dir c --nodes {nodes} {options}"));
        let made = listing(&work.path("c"), 2);
        let mut expected = Vec::new();
        for node in 0..nodes {
            expected.push(format!("node{node}"));
            for file in [
                "charon-enr-private-key",
                "cluster-lock.json",
                "deposit-data-1eth.json",
                deposits,
                "validator_keys",
            ] {
                expected.push(format!("node{node}/{file}"));
            }
        }
        expected.sort();
        assert_eq!(made, expected, "{name}");
        let Some(theirs) = vectors(&format!("create-cluster-layout/{name}.json")) else { continue };
        let mut theirs: Vec<String> = serde_json::from_slice(&fs::read(theirs).unwrap()).unwrap();
        theirs.sort();
        assert_eq!(made, theirs, "{name}");
    }
}

#[test]
fn folders_of_another_tool_are_verified_imported_and_combined() {
    let Some(solo) = vectors("node-folders/solo") else { return };
    let expected: Value =
        serde_json::from_slice(&fs::read(solo.join("expected-combine.json")).unwrap()).unwrap();
    let validators = expected["validators"].as_array().unwrap();
    for absent in 0..3 {
        let work = WorkingFolder::new();
        fs::create_dir(work.path("c")).unwrap();
        for node in (0..3).filter(|node| *node != absent) {
            let name = format!("node{node}");
            copy(&solo.join(&name), &work.path("c").join(&name));
            let verified = work.succeeds(&format!("cluster verify c/{name}"));
            assert!(verified.contains(&format!("that of operator {} of 3", node + 1)), "{verified}");
        }
        let combined = work.succeeds("combine --cluster-dir c --output-dir keys");
        for validator in validators {
            assert!(combined.contains(validator["distributed_public_key"].as_str().unwrap()), "{combined}");
        }
        if absent == 0 {
            work.succeeds("import charon c/node1 --data-dir hearth");
        }
    }
}

/// Copies a folder, so that tests do not change the vectors.
fn copy(from: &Path, to: &Path) {
    fs::create_dir(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy(&entry.path(), &target);
        } else {
            fs::write(target, fs::read(entry.path()).unwrap()).unwrap();
        }
    }
}

#[test]
fn wrong_input_is_refused_with_a_reason_and_creates_no_file() {
    let work = WorkingFolder::new();
    let create = |options: &str| format!("create cluster --cluster-dir c {options}");
    let addresses = format!("--withdrawal-addresses {ADDRESS} --fee-recipient-addresses {ADDRESS}");
    for (options, reason) in [
        (String::new(), "--network is needed: mainnet, hoodi, sepolia, gnosis, chiado"),
        (format!("--network holesky {addresses}"), "--network holesky is not one of"),
        ("--network hoodi".to_owned(), "--withdrawal-addresses is needed"),
        (format!("--network hoodi {}", addresses.to_lowercase()), "has no valid checksum"),
        (format!("--network hoodi {addresses} --nodes 2"), "2 is not in 3..=254"),
        (format!("--network hoodi {addresses} --threshold 1"), "threshold 1 is outside 2..=4"),
        (format!("--network hoodi {addresses} -t 5"), "threshold 5 is outside 2..=4"),
        (format!("--network hoodi {addresses} --num-validators 0"), "0 is not in 1..=65536"),
        (format!("--network hoodi {addresses} --deposit-amounts 1,2"), "together do not reach 32 ETH"),
        (format!("--network hoodi {addresses} --deposit-amounts 33"), "above 32 ETH"),
        (format!("--network hoodi {addresses} --target-gas-limit 0"), "the gas limit is zero"),
        (format!("--network hoodi {addresses} --consensus-protocol abft"), "only qbft"),
        (format!("--network mainnet {addresses} --insecure-keys"), "insecure keystores are for test networks"),
        (
            format!("--network hoodi {addresses},{OTHER} --num-validators 3"),
            "2 fee recipients for 3 validators; give one for all or one each",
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
        ("cluster verify nowhere.json", "cannot read nowhere.json"),
        ("cluster show .", "cannot read ./cluster-lock.json"),
        ("combine --cluster-dir nowhere", "cannot read nowhere"),
        ("combine --cluster-dir .", "contains no operator folder"),
        ("import charon nowhere", "cannot read nowhere/charon-enr-private-key"),
        ("export charon back --yes", "there is no folder hearth"),
        ("run --data-dir nowhere", "there is no folder nowhere"),
        ("create dkg --operator-enrs enr:xx --network hoodi", "is needed: one address"),
    ] {
        work.refuses(words, reason);
    }
    work.refuses(
        &format!("create dkg --operator-enrs enr:xx,enr:yy,enr:zz --network hoodi {addresses}"),
        "the ENR of operator 1: the node record is not",
    );
    work.refuses(
        &format!("create dkg --operator-enrs enr:xx --network hoodi --dkg-algorithm keygen {addresses}"),
        "[possible values: default, frost, pedersen]",
    );
    assert_eq!(listing(work.folder.path(), 2), [""; 0], "a file was created");
}

#[test]
fn log_and_report_of_a_stopped_node_come_from_its_folder() {
    let work = WorkingFolder::new();
    fs::create_dir(work.path("hearth")).unwrap();
    let settings = "nickname = 'Maya'\nbeacon-nodes = ['http://sam:hunter2@nas.example:5052']\n";
    fs::write(work.path("hearth/settings.toml"), settings).unwrap();
    let log = "2026-05-02T18:20:11.123456Z  WARN connection lost peer=2 address=203.0.113.7:3610\n";
    fs::write(work.path("hearth/hearth.log"), log).unwrap();

    assert!(work.succeeds("logs --level warn lost").contains("connection lost peer=2"));
    assert!(!work.succeeds("logs --level error").contains("lost"));
    work.succeeds("diagnostics report.zip");
    assert!(fs::read(work.path("report.zip")).unwrap().starts_with(b"PK"));
    work.refuses("diagnostics report.zip", "already exists and was not changed");
    let report = work.succeeds("diagnostics --preview --json");
    assert!(report.contains("connection lost peer=2 address=ip-1:3610"), "{report}");
    assert!(report.contains("http://…@host-1:5052") && report.contains("Maya"), "{report}");
    for secret in ["hunter2", "nas.example", "203.0.113.7"] {
        assert!(!report.contains(secret), "{secret} in {report}");
    }
}

#[test]
fn monitoring_files_and_handbook_need_no_node() {
    let work = WorkingFolder::new();
    for (command, part) in [
        ("metrics rules", "alert: HearthNotSigning"),
        ("metrics dashboard", "\"schemaVersion\""),
        ("alerts handbook", "hearth alerts fix not_signing"),
    ] {
        assert!(work.succeeds(command).contains(part), "hearth {command}");
    }
    let page: String = serde_json::from_str(&work.succeeds("alerts handbook --json")).unwrap();
    assert!(work.succeeds("alerts handbook").contains(page.trim_end()));
}

#[test]
fn documented_commands_have_valid_options() {
    let work = WorkingFolder::new();
    let mut count = 0;
    let folders = ["docs", "docs/internals"].map(|folder| fs::read_dir(workspace().join(folder)).unwrap());
    for entry in folders.into_iter().flatten() {
        let path = entry.unwrap().path();
        if path.extension().is_none_or(|end| end != "md") {
            continue;
        }
        let page = fs::read_to_string(&path).unwrap().replace("\\\n", " ");
        let blocks = page.lines().filter(|line| line.starts_with("    "));
        for line in blocks.filter_map(|line| line.trim_start().strip_prefix("hearth ")) {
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
        command.args(["metrics", "rules"]).stdin(Stdio::null()).stdout(output).output().unwrap()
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
        ("deep.json", "[".repeat(size), "at most 67108864 are read"),
        ("nested.json", format!("{{\"operators\":{}", "[".repeat(1 << 20)), "nested more than 32 deep"),
        ("list.json", format!("{{\"x\":[{}0]}}", "0,".repeat(2 << 20)), "more than 1048576 values"),
        ("crowd.json", format!("{{\"operators\":[{}{{}}]}}", "{},".repeat(9_999)), "more than 256 entries"),
        ("big.json", "{\"threshold\":18446744073709551616}".into(), "line 1, column"),
        ("twice.json", "{\"uuid\":\"a\",\"uuid\":\"b\"}".into(), "duplicate field `uuid`"),
        ("type.json", "{\"version\":7}".into(), "invalid type: integer `7`, expected a string"),
        ("empty.json", String::new(), "is not a cluster definition"),
        ("lock.json", "{\"cluster_definition\":{},\"lock_hash\":5}".into(), "is not a cluster lock"),
    ] {
        fs::write(work.path(name), content).unwrap();
        work.refuses(&format!("cluster verify {name}"), reason);
        work.refuses(&format!("cluster show {name}"), reason);
    }
    fs::write(work.path("bytes.json"), b"{\"name\":\"\xff\xfe\"}").unwrap();
    work.refuses("cluster verify bytes.json", "line 1, column");
}

#[cfg(unix)]
#[test]
fn daemon_of_macos_passes_a_stop_to_its_script_and_ends_with_its_code() {
    let work = WorkingFolder::new();
    let script = work.path("script");
    hearth_testkit::write_program(
        &script,
        "#!/bin/sh\ntrap 'kill $!; exit $1' TERM\nsleep 60 &\nkill $PPID\nwait\n",
    );
    let ended = command_in(work.folder.path(), hearth()).arg("run-script").arg(script).arg("75").status();
    assert_eq!(ended.unwrap().code(), Some(75));
}

#[test]
fn services_start_the_node_with_the_options_of_the_app() {
    let folder = workspace().join("installers");
    for (name, service) in [
        ("Linux", "linux/hearth@.service"),
        ("macOS", "macos/always-on.sh"),
        ("Windows", "windows/always-on.ps1"),
    ] {
        let text = std::fs::read_to_string(folder.join(service)).expect("a service file");
        for word in ["run", "--wait-for-cluster", "--data-dir", "system"] {
            assert!(text.contains(word), "{name}: {service} lacks {word}");
        }
        assert!(text.contains("finished first"), "{name}: {service} can stop the node during a duty");
    }
}

#[test]
fn node_refuses_the_data_folder_of_a_newer_version_and_leaves_it_unchanged() {
    let work = WorkingFolder::new();
    fs::create_dir(work.path("home")).unwrap();
    fs::write(work.path("home/data-format"), "1000 99.0.0\n").unwrap();
    fs::write(work.path("home/settings.toml"), "of-a-later-version = true\n").unwrap();
    let before = listing(&work.path("home"), 9);
    for command in ["run --data-dir home", "run --wait-for-cluster --data-dir home"] {
        work.refuses(command, "was written by Hearth 99.0.0, which is newer than this program");
    }
    assert_eq!(listing(&work.path("home"), 9), before);
}

/// Names from older systems may not be valid Unicode.
#[cfg(target_os = "linux")]
#[test]
fn node_accepts_a_folder_with_any_name_next_to_an_address_with_a_token() {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt as _;

    let work = WorkingFolder::new();
    let output = command_in(work.folder.path(), hearth())
        .args(["run", "--no-updates", "--data-dir"])
        .arg(OsStr::from_bytes(b"m\xfcller"))
        .args(["--beacon-node", "http://127.0.0.1:1/token"])
        .stdin(Stdio::null())
        .output()
        .unwrap();
    // The folder does not exist, so the node does not start.
    assert!(output_text(&output).contains("there is no folder"), "{}", output_text(&output));
}
