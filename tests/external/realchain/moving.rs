//! A validator of Prysm's validator client moves into a cluster: by a split, or by a consolidation.
//! After the consolidation three operators vanish, and the owner gets the stake back.
//!
//! Each way has its own chain. The duties that a split misses keep its cluster from taking more
//! stake for 20 epochs.

use std::path::Path;
use std::process::Command;

use hearth_api::commands::DutiesRequest;
use hearth_api::forming::{
    ConfirmWordsRequest, Forming, FormingRequest, FormingStage, OwnSeat, SetReadyRequest,
    TakeSeatRequest,
};
use hearth_api::performance::PerformanceRequest;
use hearth_api::stake::StakeRequest;
use hearth_crypto::SecretKey;
use hearth_tests::{
    GENESIS_FORK_VERSION, LogsOfFailure, hearth, node_commands, pubkeys, write_keystores,
};
use hearth_types::{DutyKind, ValidatorPubkey};

use crate::realchain::chain::{
    BEACON_PORT, CHAIN_ID, Chain, EXECUTION_PORT, FILLERS, PRYSM, Plan, SLOTS, validator,
};
use crate::realchain::compare::Blocks;
use crate::realchain::http::{call, number};
use crate::realchain::life::{Life, OPERATORS, create};
use crate::realchain::owner::Owner;
use crate::realchain::wallet::ACCOUNT;

const SPLIT_VALIDATOR: usize = FILLERS;
const MOVED_VALIDATOR: usize = FILLERS + 1;
const PASSWORD: &str = "the password of the wallet 7";
/// The wallet is at its default place.
const WALLET: &str = "--wallet-dir .eth2validators/prysm-wallet-v2 --wallet-password-file typed";

/// Starts the chain with these validators of a cluster, and Prysm's validator client with the rest
/// of two.
fn begin_chain(folder: &Path, mut keys: Vec<ValidatorPubkey>) -> (Chain, Vec<ValidatorPubkey>) {
    let secrets = Vec::from_iter(
        [7, 8]
            .iter()
            .skip(keys.len())
            .map(|byte| SecretKey::from_bytes(&[*byte; 32]).expect("a key")),
    );
    keys.extend(secrets.iter().map(|key| ValidatorPubkey::new(key.public_key().to_bytes())));
    write_keystores(&folder.join("imported"), &secrets, PASSWORD);
    std::fs::write(folder.join("typed"), PASSWORD).expect("the folder is ours");
    let mut chain = Chain::start(folder, &keys, Plan::default());
    chain.output(&format!(
        "validator accounts import --accept-terms-of-use {WALLET} --keys-dir imported --account-password-file typed"
    ));
    start_solo(&mut chain);
    (chain, keys)
}

/// Starts a cluster with the first validator. Prysm's validator client has the second.
fn begin_with_cluster() -> Life {
    let folder = create(1);
    let (chain, _) = begin_chain(folder.path(), pubkeys(folder.path()));
    let url = format!("http://127.0.0.1:{BEACON_PORT}");
    let mut commands = node_commands(folder.path(), OPERATORS, |_| &url);
    commands[0]
        .args(["--execution-client-rpc-endpoint", &format!("http://127.0.0.1:{EXECUTION_PORT}")]);
    Life::with(folder, chain, commands)
}

/// Starts four nodes without a cluster. Prysm's validator client has both validators.
fn begin() -> Life {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (chain, keys) = begin_chain(folder.path(), Vec::new());
    let command = |operator: usize| {
        let home = folder.path().join(format!("node{operator}"));
        let settings = format!(
            "beacon-nodes = ['http://127.0.0.1:{BEACON_PORT}']\n[testnet]\nname = 'devnet'\n\
             fork-version = '{GENESIS_FORK_VERSION}'\nchain-id = {CHAIN_ID}\ngenesis-timestamp = 1\n"
        );
        std::fs::create_dir(&home)
            .and_then(|()| std::fs::write(home.join("settings.toml"), settings))
            .expect("ours");
        let mut command = Command::new(hearth());
        command.args([
            "run",
            "--wait-for-cluster",
            "--time-servers",
            "off",
            "--execution-client-rpc-endpoint",
        ]);
        command
            .arg(format!("http://127.0.0.1:{EXECUTION_PORT}"))
            .arg("--data-dir")
            .arg(home)
            .env("HOME", folder.path());
        command
    };
    let commands = (0..OPERATORS).map(command).collect();
    Life::with_keys(folder, chain, commands, keys)
}

fn start_solo(chain: &mut Chain) {
    let line = format!(
        "validator {PRYSM} {WALLET} --beacon-rpc-provider 127.0.0.1:{} --suggested-fee-recipient {ACCOUNT}",
        crate::realchain::chain::GRPC_PORT
    );
    chain.run("solo".into(), &line, || true);
}

fn address(operator: usize) -> String {
    format!("127.0.0.1:{}", 4_610 + operator)
}

async fn forming(life: &mut Life, operator: usize) -> Forming {
    let reply = life.window(operator).await.forming(FormingRequest::default()).await;
    reply.expect("the node responds").forming.expect("it has a seat")
}

async fn all_reach(life: &mut Life, stage: FormingStage) {
    for operator in 0..OPERATORS {
        life.expect(
            &format!("operator {operator}: {stage:?}"),
            life.chain.slot() + SLOTS,
            async |life| {
                let forming = forming(life, operator).await;
                (forming.stage == stage, (forming.stage, forming.trouble))
            },
        )
        .await;
    }
}

async fn split(life: &mut Life, owner: &mut Owner) {
    owner.does(&[&["open", "/"], &["see", "Welcome to Hearth"]]);
    owner.picture("welcome");
    owner.does(&[
        &["press", "Start"],
        &["press", "An existing validator"],
        &["press", "Run it in a cluster"],
        &["fill", "Validator index", &SPLIT_VALIDATOR.to_string()],
        &["press", "Next"],
    ]);
    owner.does(&[&["see", "Consolidate"]]);
    owner.picture("ways");
    owner.does(&[
        &["press", "Split the key"],
        &["press", "Prysm"],
        &["fill", "Keystore password", PASSWORD],
    ]);
    owner.picture("keystores");
    owner.does(&[
        &["press", "Open the keystores"],
        &["see", &format!("Validator {MOVED_VALIDATOR}")],
    ]);
    owner.picture("validators");
    owner.does(&[&["press", "Next"], &["fill", "Your name", "Sam"]]);
    owner.picture("plan");
    owner.does(&[
        &["unfold", "How the others reach this computer"],
        &["fill", "Public address", &address(0)],
        &["fill", "Listen on", &address(0)],
    ]);
    owner.does(&[&["press", "Next"], &["fill", "Cluster name", "Family"], &["press", "Next"]]);
    owner.does(&[&["press", "Next"], &["press", "Save the plan"], &["press", "Later"]]);
    owner.does(&[&["open", "/forming"], &["see", "The plan"]]);
    let links = forming(life, 0).await.seats.into_iter().filter_map(|seat| seat.link);
    for (operator, link) in (1..).zip(links) {
        let at = Some(address(operator));
        let seat = OwnSeat {
            nickname: format!("Friend {operator}"),
            listen: at.clone(),
            address: at,
            relay: None,
        };
        let request = TakeSeatRequest { link, wallet: None, seat };
        life.window(operator).await.take_seat(request).await.expect("the seat is free");
    }
    all_reach(life, FormingStage::Agreeing).await;
    owner.does(&[&["unfold", "Risks"], &["see", "still holds the full key"]]);
    owner.picture("words");
    owner.does(&[&["press", "They match"]]);
    for operator in 1..OPERATORS {
        let definition_hash = forming(life, operator).await.definition_hash.unwrap_or_default();
        let request = ConfirmWordsRequest { definition_hash, knows_newcomer: false };
        life.window(operator).await.agree(request).await.expect("the words match");
    }
    all_reach(life, FormingStage::Lobby).await;
    for operator in 1..OPERATORS {
        life.window(operator)
            .await
            .set_ready(SetReadyRequest { ready: true })
            .await
            .expect("it is stored");
    }
    // The owner is wrong about that, and the old client continues.
    owner.does(&[&["press", "Remove the keys"]]);
    owner.does(&[&["fill", "keys removed", "keys removed"]]);
    let step = owner.does(&[&["read", "dialog"]]).to_string();
    let is_complete =
        [&format!("Validator {SPLIT_VALIDATOR}"), "prysm-wallet-v2", "will be slashed"]
            .iter()
            .all(|part| step.contains(part));
    life.row("the removal names the validator, its folder and slashing", is_complete, &step);
    owner.picture("removal");
    owner.does(&[&["press", "I've removed these keys"]]);
    owner.does(&[&["see", "can't tell whether the keys are gone"]]);
    owner
        .does(&[&["tick", "I've checked that no validator client"], &["press", "Continue anyway"]]);
    owner.picture("ready");
    owner.does(&[
        &["see", "slashing-protection-history export"],
        &["tick", "Continue without the history"],
    ]);
    owner.does(&[&["press", "Start the key ceremony"]]);
    all_reach(life, FormingStage::Formed).await;
    let history =
        owner.does(&[&["unfold", "Add the old signing history"], &["see", "validator.db"]]);
    owner.picture("formed");
    let made = forming(life, 3).await.formed.map(|formed| formed.validators);
    life.row(
        "the cluster has the key from Prysm's wallet",
        made == Some(vec![life.keys[0].to_string()]),
        &history,
    );
}

/// Attestations that any operator has signed: the slot of each, and the slot in which it was
/// signed.
async fn signed(life: &mut Life) -> Vec<(u64, u64)> {
    let mut slots = Vec::new();
    for operator in 0..OPERATORS {
        let request = DutiesRequest { limit: Some(500), ..DutiesRequest::default() };
        let duties =
            life.window(operator).await.duties(request).await.expect("the node responds").duties;
        let votes = duties.iter().filter(|duty| duty.kind == DutyKind::Attester);
        slots.extend(votes.filter_map(|duty| {
            Some((duty.slot.get(), duty.slot.get() + duty.trace.signed_ms? / life.chain.slot_ms))
        }));
    }
    slots
}

async fn hand_over(life: &mut Life, owner: &mut Owner) {
    let stop = life.chain.slot() / SLOTS + 3;
    life.until_slot(stop * SLOTS).await;
    owner.does(&[&["open", "/"], &["see", "Family"]]);
    owner.picture("waiting");
    let slots = signed(life).await;
    life.row("no operator signs while the old client attests", slots.is_empty(), &slots);
    life.chain.stop("solo");
    let key = life.keys[0];
    life.chain.output(&format!(
        "validator accounts delete --accept-terms-of-use {WALLET} --delete-public-keys {key}"
    ));
    start_solo(&mut life.chain);
    life.expect("the cluster attests after two silent epochs", (stop + 5) * SLOTS, async |life| {
        // A vote of the second silent epoch can still be signed in the epoch after it.
        let votes = signed(life).await;
        let blocks = Blocks::read(life);
        let is_included = votes.iter().any(|(slot, _)| {
            let position = life.attesters.get(&(*slot, SPLIT_VALIDATOR as u64));
            position.is_some_and(|position| blocks.vote(*slot, *position).is_some())
        });
        let has_waited =
            votes.iter().all(|(slot, at)| slot / SLOTS > stop && at / SLOTS >= stop + 2);
        (is_included && has_waited, (stop, votes))
    })
    .await;
    let compared = life.window(0).await.performance(PerformanceRequest::default()).await;
    let seen = compared.map(|it| (it.watched, it.before.votes, it.after.votes, it.sentence));
    println!("| | Compare | | {seen:?} |");
}

async fn consolidate(life: &mut Life, owner: &mut Owner) {
    life.expect("the cluster can take more stake", life.chain.slot() + 4 * SLOTS, async |life| {
        let reply = life
            .window(0)
            .await
            .stake(StakeRequest { validator: MOVED_VALIDATOR.to_string() })
            .await;
        (
            reply.as_ref().is_ok_and(|reply| reply.targets.len() == 1),
            reply.map(|reply| reply.actions),
        )
    })
    .await;
    owner.does(&[
        &["open", "/existing"],
        &["fill", "Validator index", &MOVED_VALIDATOR.to_string()],
        &["press", "Next"],
    ]);
    owner.does(&[&["press", "Consolidate into"], &["press", "Move into the cluster…"]]);
    owner.does(&[&["select", "Target validator"], &["press", "Next"]]);
    owner.sends("move permanently");
    life.expect("the chain moves the second validator", life.chain.slot() + 8, async |_| {
        let status = validator(MOVED_VALIDATOR)["status"].take();
        (status == "active_exiting", status)
    })
    .await;
}

fn ether_of_the_owner() -> u128 {
    let wei =
        call(EXECUTION_PORT, "eth_getBalance", &serde_json::json!([ACCOUNT, "latest"]))["result"]
            .take();
    u128::from_str_radix(&wei.as_str().expect("a number")[2..], 16).expect("a number")
        / 10_u128.pow(17)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Geth and Prysm: `cargo xtask realchain` runs it"]
async fn solo_validator_is_split_into_a_cluster() {
    let mut life = begin();
    let _logs =
        LogsOfFailure { folder: life.folder.path().into(), name: "realchain/splitting".into() };
    // In the first epoch, no earlier one can show the old client.
    life.until_slot(2 * SLOTS).await;
    let mut owner = Owner::start(&life);
    split(&mut life, &mut owner).await;
    hand_over(&mut life, &mut owner).await;
    drop(owner);
    life.end("splitting");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Geth and Prysm: `cargo xtask realchain` runs it"]
async fn solo_validator_is_consolidated_into_a_cluster_and_the_stake_returns() {
    let mut life = begin_with_cluster();
    let _logs =
        LogsOfFailure { folder: life.folder.path().into(), name: "realchain/moving".into() };
    life.until_slot(SLOTS + 1).await;
    let mut owner = Owner::start(&life);
    owner.does(&[
        &["open", &format!("/stake/{SPLIT_VALIDATOR}")],
        &["press", "Switch to compounding"],
    ]);
    owner.sends("switch permanently");
    consolidate(&mut life, &mut owner).await;

    let before = ether_of_the_owner();
    life.nodes[1..].iter_mut().for_each(|node| node.terminate());
    owner.does(&[&["open", &format!("/stake/{SPLIT_VALIDATOR}")], &["press", "Force the exit"]]);
    owner.sends("exit permanently");
    drop(owner);
    life.expect(
        "without the three others, the owner gets 64 ETH back",
        life.chain.slot() + 9 * SLOTS,
        async |_| {
            let left = [SPLIT_VALIDATOR, MOVED_VALIDATOR].map(|index| {
                (
                    number(&validator(index)["balance"]),
                    validator(index)["validator"]["slashed"].take(),
                )
            });
            let tenths = ether_of_the_owner().saturating_sub(before);
            (
                tenths >= 638
                    && left.iter().all(|(gwei, slashed)| *gwei < 100_000_000 && slashed == false),
                (tenths, left),
            )
        },
    )
    .await;
    life.end("moving");
}
