//! Fee recipient of blocks: from the cluster lock, after a change by a threshold of operators or by
//! the file of Charon, and with a builder.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use hearth_crypto::SecretKey;
use hearth_crypto::threshold::recombine_secret;
use hearth_obol::cluster::{OVERRIDES_FILE, write_overrides};
use hearth_sim::chain::Chain;
use hearth_sim::http::now;
use hearth_testkit::LATE;
use hearth_tests::signing_client::read_shares;
use hearth_tests::{BURN_ADDRESS, GENESIS_FORK_VERSION, TIMEOUT, TestCluster, pubkeys};
use hearth_types::{
    ExecutionAddress, ForkName, ForkVersion, ShareIndex, SignedObject, Slot, ValidatorIndex,
    ValidatorPubkey, ValidatorRegistration,
};

const WANTED: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
/// A valid email address that would run a command if it were pasted into a shell.
const CONTACT: &str = "a`echo${IFS}pasted`@example.org";
/// Time between two checks of the chain.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// Waits until four blocks since a slot pay this account, so that each operator has led once.
/// Returns the other accounts that were paid.
async fn blocks_pay(
    cluster: &mut TestCluster,
    from: Slot,
    account: ExecutionAddress,
) -> BTreeSet<ExecutionAddress> {
    let paid = |cluster: &TestCluster| -> Vec<ExecutionAddress> {
        let chain = cluster.chain.lock();
        (from.get()..=chain.head().get())
            .filter_map(|slot| chain.paid_in(Slot::new(slot)))
            .collect()
    };
    let each_has_led =
        |cluster: &TestCluster| paid(cluster).iter().filter(|paid| **paid == account).count() >= 4;
    cluster.until(&format!("blocks pay {account}"), each_has_led).await;
    paid(cluster).into_iter().filter(|paid| *paid != account).collect()
}

// Shows: fees-by-threshold
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn fee_recipient_changes_once_enough_operators_agree() {
    let mut cluster = TestCluster::with_operators(4)
        .slot_ms(2_000)
        .slots_per_epoch(2)
        .chain(Chain::with_all_duties)
        .start()
        .await;
    // A contact takes a while to reach the other nodes, so this cluster is also used to test that.
    let share = ["config", "privacy", "wake", CONTACT];
    let is_shared = |cluster: &TestCluster| cluster.ask(2, &share).starts_with("exit status: 0");
    cluster.until("operator 2 shares a contact", is_shared).await;

    let agreed: ExecutionAddress = BURN_ADDRESS.parse().expect("an address");
    let wanted: ExecutionAddress = WANTED.parse().expect("an address");
    let others = blocks_pay(&mut cluster, Slot::new(0), agreed).await;
    assert_eq!(others, BTreeSet::new(), "blocks pay the address in the lock");
    let paid =
        |cluster: &TestCluster, number: u8| cluster.ask(number, &["validator", "fee-recipient"]);
    let want = |cluster: &TestCluster, number: u8, address: &str| {
        cluster.ask(number, &["validator", "fee-recipient", address, "--yes"])
    };

    let mistyped = want(&cluster, 1, &WANTED.replace("5aAe", "5aAf"));
    let is_refused = !mistyped.starts_with("exit status: 0") && mistyped.contains("checksum");
    assert!(is_refused, "an address with a wrong letter is accepted: {mistyped}");
    // A folder in place of the file makes storing fail.
    let file = cluster.home(1).join("fee-recipient.signed");
    std::fs::create_dir_all(file.join("in the way")).expect("the folder is ours");
    let unstored = want(&cluster, 1, WANTED);
    assert!(
        !unstored.starts_with("exit status: 0") && unstored.contains("free space"),
        "{unstored}"
    );
    assert!(
        !paid(&cluster, 1).contains("by operator 1"),
        "a proposal that is not stored is not made"
    );
    std::fs::remove_dir_all(&file).expect("the folder is ours");
    for (number, wanted_by) in [(1, "by operator 1;"), (2, "by operator 1, 2;")] {
        let noted = want(&cluster, number, WANTED);
        assert!(
            noted.contains(&format!("Proposed by {number} of the 3")),
            "two operators are not enough: {noted}"
        );
        for operator in 1..=4 {
            cluster
                .until("every operator shows it", |cluster| {
                    paid(cluster, operator).contains(wanted_by)
                })
                .await;
        }
    }
    let since = cluster.head();
    let others = blocks_pay(&mut cluster, since, agreed).await;
    assert_eq!(others, BTreeSet::new(), "two operators changed the address: {}", paid(&cluster, 3));

    let enough = want(&cluster, 4, WANTED);
    assert!(enough.contains("Enough operators agree"), "three are enough: {enough}");
    let pays =
        |cluster: &TestCluster| paid(cluster, 3).contains(&format!("Fee recipient: {WANTED}"));
    cluster.until("operator 3, which made no proposal, has the new address", pays).await;
    let is_filed = |cluster: &TestCluster| {
        let file =
            std::fs::read_to_string(cluster.home(3).join(OVERRIDES_FILE)).unwrap_or_default();
        file.to_lowercase().contains(&WANTED.to_lowercase())
    };
    cluster.until("the file for operators with Charon has the new address", is_filed).await;
    let since = cluster.head();
    blocks_pay(&mut cluster, since, wanted).await;
    cluster.restart(&[3]);
    cluster.until("it has the new address after a restart", pays).await;
    // Blocks that were decided before are included by then.
    let since = cluster.head().saturating_add(2);
    let others = blocks_pay(&mut cluster, since, wanted).await;
    assert_eq!(others, BTreeSet::new(), "after a restart");

    allow_contact_by_number(&mut cluster).await;
}

/// Follows the hint in operator 1's status, which is about operator 2's contact.
async fn allow_contact_by_number(cluster: &mut TestCluster) {
    let has_hint = |cluster: &TestCluster| {
        cluster.ask(1, &["status"]).contains("\n    hearth alerts channels allow 2 --data-dir ")
    };
    cluster.until("the status suggests allowing the contact", has_hint).await;
    let decisions = cluster.home(1).join("contacts.json");
    let is_decided = || std::fs::read_to_string(&decisions).is_ok_and(|it| it.contains(CONTACT));

    let asked = cluster.ask(1, &["alerts", "channels", "allow", "2"]);
    assert!(asked.contains(CONTACT) && asked.contains("needs confirmation"), "{asked}");
    assert!(!is_decided(), "the contact was allowed without confirmation");

    for (arguments, decision) in [
        (&["allow", "2", "--yes"][..], "Allowed"),
        (&["refuse", "2"], "Refused"),
        (&["allow", CONTACT], "Allowed"),
    ] {
        let output = cluster.ask(1, &[&["alerts", "channels"], arguments].concat());
        assert!(
            output.contains(&format!("{decision} notifications through {CONTACT}.")),
            "{output}"
        );
        assert!(is_decided(), "{arguments:?}");
    }
}

/// File with which operators of Charon change the fee recipient of all validators.
fn file_of_charon(cluster: &TestCluster, fee_recipient: ExecutionAddress) -> Vec<u8> {
    let genesis: ForkVersion = GENESIS_FORK_VERSION.parse().expect("a version");
    let shares: Vec<(ShareIndex, Vec<SecretKey>)> = (1..=3)
        .map(|number| {
            (ShareIndex::new(number).expect("an operator"), read_shares(&cluster.home(number)))
        })
        .collect();
    let registration = |(position, pubkey): (usize, ValidatorPubkey)| {
        let of_validator: Vec<_> = shares
            .iter()
            .map(|(share, keys)| (*share, keys.get(position).expect("a key share")))
            .collect();
        let secret = recombine_secret(&of_validator).expect("three of four are enough");
        let timestamp_s = now().get() / 1_000;
        let message =
            ValidatorRegistration { fee_recipient, gas_limit: 36_000_000, timestamp_s, pubkey };
        SignedObject { signature: secret.sign(&message.signing_root(genesis)).to_bytes(), message }
    };
    let registrations: Vec<_> =
        pubkeys(cluster.folder()).into_iter().enumerate().map(registration).collect();
    write_overrides(&registrations)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn fee_recipient_follows_the_file_of_charon_while_nodes_run() {
    let plan =
        TestCluster::with_operators(4).fork(ForkName::Fulu).slot_ms(2_000).slots_per_epoch(2);
    let mut cluster = plan.chain(Chain::with_all_duties).create().await;
    let agreed: ExecutionAddress = BURN_ADDRESS.parse().expect("an address");
    let wanted: ExecutionAddress = WANTED.parse().expect("an address");
    let file = file_of_charon(&cluster, wanted);
    cluster.start();
    let others = blocks_pay(&mut cluster, Slot::new(0), agreed).await;
    assert_eq!(others, BTreeSet::new(), "blocks pay the address in the lock");
    for number in 1..=4 {
        std::fs::write(cluster.home(number).join(OVERRIDES_FILE), &file)
            .expect("the folder is ours");
    }
    let since = cluster.head();
    blocks_pay(&mut cluster, since, wanted).await;
    // Blocks that were decided before are included by then.
    let since = cluster.head().saturating_add(2);
    let others = blocks_pay(&mut cluster, since, wanted).await;
    assert_eq!(others, BTreeSet::new(), "blocks still pay the address in the lock");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn builder_blocks_are_proposed_if_enough_operators_accept_them() {
    let builder = ExecutionAddress::new([0xb1; 20]);
    let agreed: ExecutionAddress = BURN_ADDRESS.parse().expect("an address");
    // First all three operators accept builder blocks, then one. The others would not sign its
    // blocks, so it proposes none.
    for (takers, paid) in [(3, builder), (1, agreed)] {
        // Blinded blocks and registrations end with Fulu.
        let plan = TestCluster::with_operators(3).fork(ForkName::Fulu).validators(1).slot_ms(2_000);
        let mut cluster =
            plan.chain(move |chain| chain.with_all_duties().with_builder(builder)).create().await;
        cluster.start_with(|number, command| {
            if number <= takers {
                command.arg("--builders");
            }
        });
        let chain = &cluster.chain;
        let blocks_pay = async |from: Slot| {
            let deadline = Instant::now() + TIMEOUT;
            loop {
                let paid_in: Vec<_> = {
                    let chain = chain.lock();
                    let slots = (from.get()..=chain.head().get()).map(Slot::new);
                    slots.filter_map(|slot| chain.paid_in(slot)).collect()
                };
                if takers == 1 {
                    assert!(!paid_in.contains(&builder), "{paid_in:?}");
                }
                // Each of the three has led once.
                if paid_in.iter().filter(|account| **account == paid).count() >= 3 {
                    break;
                }
                let logs = || [1, 2, 3].map(|number| cluster.log(number)).concat();
                assert!(
                    Instant::now() < deadline,
                    "{LATE} {takers} accept builder blocks, and blocks pay {paid_in:?}: {}",
                    logs()
                );
                tokio::time::sleep(CHECK_INTERVAL).await;
            }
        };
        blocks_pay(Slot::new(0)).await;
        if takers == 1 {
            continue;
        }
        for number in 1..=3 {
            let wanted = cluster.ask(number, &["validator", "fee-recipient", WANTED, "--yes"]);
            assert!(wanted.starts_with("exit status: 0"), "{wanted}");
        }
        let wanted = WANTED.parse().ok();
        let deadline = Instant::now() + TIMEOUT;
        while chain.lock().registered(ValidatorIndex::new(0)) != wanted {
            assert!(Instant::now() < deadline, "{LATE} no registration with {WANTED}");
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
        let since = chain.lock().head().next();
        blocks_pay(since).await;
    }
}
