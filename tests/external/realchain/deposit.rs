//! From the key ceremony to the first attestation.

use hearth_api::cluster::ValidatorStage;
use hearth_api::deposit::{DepositRequest, DepositStep};
use hearth_tests::{GENESIS_FORK_VERSION, form_cluster_with};
use hearth_types::GWEI_PER_ETH;
use serde_json::Value;

use crate::realchain::chain::{BEACON_PORT, Chain, Plan, SLOTS, validator};
use crate::realchain::http::{items, number, request};
use crate::realchain::life::{Life, OPERATORS};
use crate::realchain::wallet;

async fn step(life: &mut Life) -> DepositStep {
    let _refreshed = life.window(0).await.deposit(DepositRequest::default()).await;
    life.cluster(0).await.map(|cluster| cluster.deposit.step).unwrap_or_default()
}

/// Entries of the file that the node offers for this amount.
async fn offered(life: &mut Life, ether: u64) -> Vec<Value> {
    let files = life
        .window(0)
        .await
        .deposit(DepositRequest::default())
        .await
        .expect("the node responds")
        .files;
    let file = files
        .iter()
        .find(|file| file.deposits[0].amount.get() == ether * GWEI_PER_ETH)
        .expect("it was signed");
    serde_json::from_slice(&std::fs::read(&file.path).expect("the node wrote it"))
        .expect("a list of deposits")
}

/// Each operator tests a backup, and tells the others.
pub(crate) fn test_backups(life: &mut Life) {
    let words = life.folder.path().join("words");
    std::fs::write(&words, "correct horse battery staple and five more words")
        .expect("the folder is ours");
    for (operator, step) in
        (0..OPERATORS).flat_map(|operator| [(operator, "create"), (operator, "test")])
    {
        let told = life.ask(
            operator,
            &format!("backup {step} {0}{operator}.backup --passphrase-file {0}", words.display()),
        );
        life.row(&format!("hearth backup {step}"), told.starts_with("exit status: 0"), &told);
    }
    // Without an invitation that has announced it, a node reports nothing unasked.
    for operator in 0..OPERATORS {
        let told = life.ask(operator, "config privacy backup");
        life.row("hearth config privacy backup", told.starts_with("exit status: 0"), &told);
    }
}

#[tokio::test]
#[ignore = "needs Geth and Prysm: `cargo xtask realchain` runs it"]
async fn deposit_to_first_attestation() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    form_cluster_with(folder.path(), OPERATORS, GENESIS_FORK_VERSION, 2, |operator, command| {
        command.env("HEARTH_STATE_DIR", folder.path().join(format!("state{operator}")));
    });
    let chain = Chain::start(folder.path(), &[], Plan::default());
    let mut life = Life::begin(folder, chain, [BEACON_PORT; OPERATORS]);
    life.until_slot(2).await;
    life.expect("after the key ceremony, the first deposit is due", 20, async |life| {
        let step = step(life).await;
        (matches!(step, DepositStep::First { validators: 2, .. }), step)
    })
    .await;

    let first = offered(&mut life, 1).await;
    let mut edited = first[0].clone();
    edited["withdrawal_credentials"] = format!("01{:062x}", 0xbad).into();
    std::iter::once(&edited).chain(&first).for_each(wallet::deposit);
    life.expect(
        "1 ETH each waits for finality, and an edited deposit is ignored",
        2 * SLOTS,
        async |life| {
            let step = step(life).await;
            (step == DepositStep::Settling { validators: 2 }, step)
        },
    )
    .await;
    let found = life.ask(0, &format!("doctor beacons http://127.0.0.1:{BEACON_PORT}"));
    life.row("hearth doctor beacons", found.contains("Prysm"), &found);
    test_backups(&mut life);
    life.expect("the rest is 31 ETH", 6 * SLOTS, async |life| {
        let step = step(life).await;
        (matches!(step, DepositStep::Rest { validators: 2, missing, .. } if missing.get() == 31 * GWEI_PER_ETH), step)
    })
    .await;
    life.expect("all backups are reported", 8 * SLOTS, async |life| {
        let told = life.ask(0, "deposit");
        (told.matches("has a tested backup").count() == OPERATORS - 1, told)
    })
    .await;
    let told = life.ask(
        0,
        &format!("validator deposit file --yes --withdrawal-address 0x{}", "12".repeat(20)),
    );
    life.row(
        "another pasted address gets no file",
        told.contains("you pasted") && !told.contains(".json"),
        &told,
    );
    let told = life.ask(0, "validator deposit file --yes");
    life.row("the surplus of the file is named", told.contains("1 ETH more"), &told);
    let told = life.ask(0, "validator deposit send --yes");
    life.row(
        "the wallet gets nothing while the file is out",
        told.contains("Wait for the pending deposits"),
        &told,
    );

    let rest = offered(&mut life, 32).await;
    wallet::deposit(&rest[0]);
    let last = life.chain.slot() + 8;
    life.expect("the file has only the validator that lacks stake", last, async |life| {
        let offered = offered(life, 32).await;
        (offered == rest[1..], offered.len())
    })
    .await;
    let mut top_up = rest[1].clone();
    top_up["amount"] = (31 * GWEI_PER_ETH).into();
    wallet::deposit(&top_up);
    life.expect(
        "32 ETH by file and 31 ETH as a top-up complete the stake",
        last + 2 * SLOTS,
        async |life| {
            let step = step(life).await;
            (step == DepositStep::Complete, step)
        },
    )
    .await;
    life.expect("the node has found both deposits of its file", last + 4 * SLOTS, async |life| {
        let stages = Vec::from_iter(
            life.view(0).await.node.stake.requests.iter().map(|request| request.stage),
        );
        (stages.len() == 2 && stages.iter().all(|stage| !stage.is_unseen()), stages)
    })
    .await;

    life.expect("the time of the activation is the chain's", 15 * SLOTS, async |life| {
        let epoch = |key| validator(key)["validator"].get("activation_epoch").map(number);
        let real: Vec<_> = life.keys.iter().map(epoch).collect();
        let shown = life.validators(0).await.into_iter().map(|validator| validator.activation_ms);
        let shown: Vec<_> = shown.map(|time| Some(life.chain.slot_at(time?) / SLOTS)).collect();
        (shown == real && !real.contains(&None), (shown, real))
    })
    .await;
    life.expect("both are active, as on the chain", 17 * SLOTS + 8, async |life| {
        let shown: Vec<_> =
            life.validators(0).await.iter().map(|validator| validator.stage).collect();
        let is_active = life.keys.iter().all(|key| validator(key)["status"] == "active_ongoing");
        (is_active && shown == [ValidatorStage::Active; 2], shown)
    })
    .await;
    life.expect("the beacon node sees one of them attest", 18 * SLOTS, async |life| {
        let indexes = Value::from_iter(life.keys.iter().map(|key| validator(key)["index"].take()));
        let path = format!("/eth/v1/validator/liveness/{}", life.chain.slot() / SLOTS);
        let seen = request(BEACON_PORT, &path, Some(&indexes)).unwrap_or_default()["data"].take();
        (items(&seen).iter().any(|one| one["is_live"] == true), seen.to_string())
    })
    .await;
    let warnings: Vec<_> = life.nodes[0]
        .log()
        .lines()
        .filter(|line| line.contains("refused"))
        .map(str::to_owned)
        .collect();
    life.row("the log blames the beacon node for nothing", warnings.is_empty(), &warnings);
    life.end("deposit");
}
