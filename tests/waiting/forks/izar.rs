//! Two validators go through Izar: one with a registered key, and one without.

use hearth_api::key_registration::{KeyOrigin, KeyStage};
use hearth_api::view::NodeView;
use hearth_api::wallet::Transaction;
use hearth_sim::http::execution::CHAIN_ID;
use hearth_sim::http::izar::REGISTRATION_CONTRACT;
use hearth_sim::requests::Constants;
use hearth_tests::{BURN_ADDRESS, TestCluster, wait_for_view};
use hearth_types::{Epoch, ForkName, ValidatorIndex};
use hearth_xmss::testing::TestKey;
use serde_json::Value;

const KEPT: ValidatorIndex = ValidatorIndex::new(0);

/// Runs a command of the first operator until it prints a transaction, and sends that as the
/// owner's wallet would.
async fn send(cluster: &mut TestCluster, command: &[&str]) -> Transaction {
    let command = [&["validator"], command, &["--yes", "--json"]].concat();
    let printed = std::cell::OnceCell::new();
    let is_prepared = |cluster: &TestCluster| {
        let output = cluster.ask(1, &command);
        let (_status, json) = output.split_once('\n').unwrap_or_default();
        let reply = serde_json::Deserializer::from_str(json).into_iter::<Value>().next();
        let reply = reply.and_then(Result::ok).unwrap_or_default();
        serde_json::from_value(reply["transaction"].clone()).is_ok_and(|it| printed.set(it).is_ok())
    };
    cluster.until(&command.join(" "), is_prepared).await;

    let transaction: Transaction = printed.into_inner().expect("it was printed");
    let [from, to] = [BURN_ADDRESS, &transaction.to].map(|it| it.parse().expect("an address"));
    let data = hex::decode(&transaction.data()[2..]).expect("hex digits");
    cluster.chain.send(from, to, transaction.value_wei.get(), &data).expect("no revert");
    transaction
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn registered_validator_exits_with_its_new_key_and_the_other_is_paid_out() {
    let mut cluster = super::plan().fork(ForkName::Heze).validators(2).without_beacon_node();
    cluster.chain.schedule_izar(Epoch::FAR_FUTURE);
    cluster.chain.balances().set_constants(Constants {
        shard_committee_period: 0,
        unregistered_withdrawability_delay: 1,
        ..Constants::default()
    });
    cluster.start_beacon_node().await;
    // Two of the three operators are enough to sign.
    for number in [1, 2] {
        let mut command = cluster.new_command(number, Some(&cluster.url));
        command.args(["--execution-client", &cluster.execution_url()]);
        cluster.start_node(number, command);
    }

    let [kept, exited] = cluster.validators[..] else { unreachable!("the plan has two") };
    let key = TestKey::new(1, CHAIN_ID);
    let file = cluster.folder().join("pq_registration_data-1.json");
    let keystore = cluster.folder().join("keystore-1.json");
    std::fs::write(&file, key.registration_json(kept)).expect("written");
    std::fs::write(keystore, key.keystore_json()).expect("written");
    let sent = send(&mut cluster, &["register-key", &file.display().to_string()]).await;
    assert_eq!(sent.to.parse().ok(), Some(REGISTRATION_CONTRACT));

    let has_stages = |view: &NodeView| {
        let stages = [kept, exited].map(|it| view.node.stake.keys.of(it).map(|it| it.stage));
        stages == [Some(KeyStage::Finalized), Some(KeyStage::None)]
    };
    let mut window = cluster.window(1).await;
    let view = wait_for_view(&mut window, "a finalized registration", has_stages).await;
    assert_eq!(
        view.node.stake.keys.of(kept).and_then(|it| it.origin.clone()),
        Some(KeyOrigin::Own)
    );

    let registered = cluster.chain.registrations()[0].slot;
    let is_attesting = |cluster: &TestCluster| {
        cluster.votes_since(registered).iter().any(|(_, validator)| *validator == KEPT)
    };
    cluster.until("an attestation after the registration", is_attesting).await;

    let indices = cluster.folder().join("node0/validator-indices.json");
    let is_stored = |_: &TestCluster| {
        std::fs::read_to_string(&indices).is_ok_and(|stored| stored.contains(&kept.to_string()))
    };
    cluster.until("the stored index", is_stored).await;

    // An epoch has one slot. After the restart, only the stored index leads to the validator.
    cluster.chain.schedule_izar(Epoch::new(cluster.head().get() + 1));
    cluster.stop(&[2]);
    cluster.restart(&[1]);
    let is_paid_out = |cluster: &TestCluster| {
        let shown = cluster.ask(1, &["validator", "show", &exited.to_string(), "--json"]);
        shown.contains("\"0 ETH. The Izar upgrade exited this validator automatically")
    };
    cluster.until("the payout of the unregistered validator", is_paid_out).await;
    wait_for_view(&mut cluster.window(1).await, "both keys after the fork", has_stages).await;

    let advice = cluster.ask(1, &["validator", "register-key", "--validator", &exited.to_string()]);
    assert!(advice.contains("too late") && !advice.contains("pq-registration"), "{advice}");

    let new_name = format!("{}{}", "00".repeat(8), hex::encode(key.record().key.as_bytes()));
    let sheet = cluster.ask(1, &["validator", "emergency-sheet", &kept.to_string()]);
    assert!(sheet.split_whitespace().collect::<String>().contains(&new_name), "{sheet}");
    let sent = send(&mut cluster, &["force-exit", &kept.to_string()]).await;
    assert_eq!(sent.data(), format!("0x{new_name}{}", "00".repeat(8)));
    let is_exiting = |cluster: &TestCluster| {
        cluster.chain.validator(KEPT).is_some_and(|it| it.exit_epoch != Epoch::FAR_FUTURE)
    };
    cluster.until("the exit with the new key", is_exiting).await;
}
