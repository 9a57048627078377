//! A validator of a real validator client moves into a cluster: by a split, or by a consolidation.
//! After the consolidation three operators vanish, and the owner gets the stake back.
//!
//! Each way has its own chain. The duties that a split misses keep its cluster from taking more
//! stake for 20 epochs.

use std::path::{Path, PathBuf};
use std::process::Command;

use hearth_api::commands::DutiesRequest;
use hearth_api::error::UiError;
use hearth_api::forming::{
    BeginCeremonyRequest, ConfirmWordsRequest, Forming, FormingRequest, FormingStage, OwnSeat,
    PlanClusterRequest, SetReadyRequest, TakeSeatRequest,
};
use hearth_api::old_client::{OldClientAccess, RemovalStep};
use hearth_api::performance::PerformanceRequest;
use hearth_api::split::{OldClientAction, OldClientReply, OldClientRequest, OpenKeystoresRequest};
use hearth_api::stake::StakeRequest;
use hearth_crypto::SecretKey;
use hearth_tests::{
    GENESIS_FORK_VERSION, LogsOfFailure, hearth, node_commands, pubkeys, write_keystores,
};
use hearth_types::{DutyKind, ValidatorPubkey};

use crate::realchain::chain::{
    BEACON_PORT, CHAIN_ID, Chain, EXECUTION_PORT, FILLERS, GRPC_PORT, PRYSM, Plan, SLOTS, validator,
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

const COPY_PASSWORD: &str = "granite walrus umbrella 58";
/// Differs from the withdrawal address, which is the default for new validators.
const FEE_RECIPIENT: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
const GRAFFITI: &str = "solo-since-2020";
const LODESTAR: &str = "--paramsFile config.yaml --dataDir lodestar";

/// The validator client that has the keys at first.
#[derive(Clone, Copy)]
enum Solo {
    Prysm,
    Lodestar,
}

impl Solo {
    /// Its folder with the keys, in the folder of the chain.
    const fn folder(self) -> &'static str {
        match self {
            Self::Prysm => ".eth2validators/prysm-wallet-v2",
            Self::Lodestar => "lodestar",
        }
    }

    /// The usual port of its Keymanager API.
    const fn port(self) -> u16 {
        match self {
            Self::Prysm => 7_500,
            Self::Lodestar => 5_062,
        }
    }

    fn import(self, chain: &Chain) {
        chain.output(&match self {
            Self::Prysm => format!(
                "validator accounts import --accept-terms-of-use {WALLET} --keys-dir imported --account-password-file typed"
            ),
            Self::Lodestar => format!(
                "lodestar validator import {LODESTAR} --importKeystores imported --importKeystoresPassword typed"
            ),
        });
    }

    /// Returns once its Keymanager API accepts connections.
    fn start(self, chain: &mut Chain) {
        let line = match self {
            Self::Prysm => format!(
                "validator {PRYSM} {WALLET} --beacon-rpc-provider 127.0.0.1:{GRPC_PORT} --rpc \
                 --suggested-fee-recipient {FEE_RECIPIENT} --graffiti {GRAFFITI}"
            ),
            // `--force` ignores the lock files of a client that was killed.
            Self::Lodestar => format!(
                "lodestar validator {LODESTAR} --beaconNodes http://127.0.0.1:{BEACON_PORT} --keymanager --force \
                 --suggestedFeeRecipient {FEE_RECIPIENT} --graffiti {GRAFFITI}"
            ),
        };
        chain.run("solo".into(), &line, || {
            std::net::TcpStream::connect(("127.0.0.1", self.port())).is_ok()
        });
    }
}

/// Starts the chain with these validators of a cluster, and a validator client with the rest of
/// two.
fn begin_chain(
    folder: &Path,
    mut keys: Vec<ValidatorPubkey>,
    solo: Solo,
) -> (Chain, Vec<ValidatorPubkey>) {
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
    solo.import(&chain);
    solo.start(&mut chain);
    (chain, keys)
}

/// Starts a cluster with the first validator. Prysm's validator client has the second.
fn begin_with_cluster() -> Life {
    let folder = create(1);
    let (chain, _) = begin_chain(folder.path(), pubkeys(folder.path()), Solo::Prysm);
    let url = format!("http://127.0.0.1:{BEACON_PORT}");
    let mut commands = node_commands(folder.path(), OPERATORS, |_| &url);
    commands[0]
        .args(["--execution-client-rpc-endpoint", &format!("http://127.0.0.1:{EXECUTION_PORT}")]);
    Life::with(folder, chain, commands)
}

/// Starts four nodes without a cluster. The validator client has both validators.
fn begin(solo: Solo) -> Life {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (chain, keys) = begin_chain(folder.path(), Vec::new(), solo);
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

async fn old_client(life: &mut Life, action: OldClientAction) -> Result<OldClientReply, UiError> {
    let request = OldClientRequest { validators: vec![life.keys[0]], action };
    life.window(0).await.old_client(request).await
}

async fn old_client_reaches(life: &mut Life, step: RemovalStep) {
    life.expect(
        &format!("the removal reaches {step:?}"),
        life.chain.slot() + SLOTS,
        async |life| {
            let seen = old_client(life, OldClientAction::Check).await.map(|reply| reply.client);
            (seen.as_ref().is_ok_and(|client| client.step == step), seen)
        },
    )
    .await;
}

/// Makes the requests of the app's wizard, up to the plan.
async fn plan_split(life: &mut Life, solo: Solo) {
    let open = OpenKeystoresRequest {
        folder: life.folder.path().join(solo.folder()).display().to_string(),
        password: Some(PASSWORD.into()),
        ..OpenKeystoresRequest::default()
    };
    let opened = life.window(0).await.open_keystores(open).await.expect("they open");
    life.row("both validators can be split", opened.validators.len() == 2, &opened);

    let found = old_client(life, OldClientAction::Find).await.expect("it looks").found;
    let found = found.into_iter().find(|it| it.address.contains(&format!(":{}", solo.port())));
    let found = found.expect("Hearth finds the Keymanager API");
    let access =
        OldClientAccess { address: found.address, token_file: found.token_file, token: None };
    let connected = old_client(life, OldClientAction::Connect { access }).await;
    let client = connected.expect("Hearth has found the token file").client;
    let settings = (client.fee_recipient.as_deref(), client.graffiti.as_deref());
    life.row(
        "Hearth reads the fee recipient and the graffiti",
        settings == (Some(FEE_RECIPIENT), Some(GRAFFITI)),
        &client,
    );

    let at = Some(address(0));
    let plan = PlanClusterRequest {
        name: "Family".into(),
        network: "devnet".into(),
        operators: 4,
        validators: 1,
        withdrawal_address: opened.withdrawal_address.unwrap_or_default(),
        fee_recipient: FEE_RECIPIENT.into(),
        compounding: opened.compounding,
        split: Some(vec![life.keys[0]]),
        seat: OwnSeat { nickname: "Sam".into(), listen: at.clone(), address: at, relay: None },
        ..PlanClusterRequest::default()
    };
    life.window(0).await.plan_cluster(plan).await.expect("the validator can be split");
}

async fn gather(life: &mut Life) {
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
    for operator in 0..OPERATORS {
        let definition_hash = forming(life, operator).await.definition_hash.unwrap_or_default();
        let request = ConfirmWordsRequest { definition_hash, knows_newcomer: false };
        life.window(operator).await.agree(request).await.expect("the words match");
    }
    all_reach(life, FormingStage::Lobby).await;
    for operator in 0..OPERATORS {
        life.window(operator)
            .await
            .set_ready(SetReadyRequest { ready: true })
            .await
            .expect("it is stored");
    }
}

/// Deletes the key at a moment without a block, and returns that epoch.
async fn delete_key(life: &mut Life) -> u64 {
    // One of 46 validators is free for two epochs about a quarter of the time.
    life.expect("the key is deleted", life.chain.slot() + 12 * SLOTS, async |life| {
        let reply = old_client(life, OldClientAction::Delete).await;
        (reply.as_ref().is_ok_and(|reply| reply.client.step == RemovalStep::StopClient), reply)
    })
    .await;
    life.chain.slot() / SLOTS
}

/// Takes the key out of the old client, and runs the ceremony. Returns the last epoch in which that
/// client had the key.
async fn remove_and_split(life: &mut Life, solo: Solo) -> u64 {
    let early = life.window(0).await.begin_ceremony(BeginCeremonyRequest::default()).await;
    let is_refused =
        early.as_ref().is_err_and(|error| error.remedy.contains("old validator client"));
    life.row("no ceremony starts while the old client has the key", is_refused, &early.map(drop));

    let folder = life.folder.path().join("key-copy").display().to_string();
    let password = || COPY_PASSWORD.into();
    let write = OldClientAction::WriteCopy { folder: folder.clone(), password: password() };
    old_client(life, write).await.expect("the copy is written");
    let reopen = OldClientAction::ReopenCopy {
        folder: folder.clone(),
        files: Vec::new(),
        password: password(),
    };
    old_client(life, reopen).await.expect("the copy opens");

    delete_key(life).await;
    let put_back = OldClientAction::PutBack { folder, files: Vec::new(), password: password() };
    let back = old_client(life, put_back).await.map(|reply| reply.client);
    let is_back = back.as_ref().is_ok_and(|client| client.step == RemovalStep::InClient);
    life.row("the old client takes the key back", is_back, &back);
    let stop = delete_key(life).await;

    life.chain.stop("solo");
    life.expect("the client is seen to be down", life.chain.slot() + SLOTS, async |life| {
        let reply = old_client(life, OldClientAction::ClientStopped).await;
        (reply.as_ref().is_ok_and(|reply| reply.client.step == RemovalStep::StartClient), reply)
    })
    .await;
    solo.start(&mut life.chain);
    old_client_reaches(life, RemovalStep::Removed).await;

    let begun = life.window(0).await.begin_ceremony(BeginCeremonyRequest::default()).await;
    begun.expect("the node needs nothing more");
    all_reach(life, FormingStage::Formed).await;

    let friend = forming(life, 3).await;
    let made = friend.formed.map(|formed| formed.validators);
    life.row("the cluster has the key", made == Some(vec![life.keys[0].to_string()]), &made);
    let history =
        std::fs::read_to_string(Path::new(&friend.folder).join("slashing-protection.json"));
    let has_history = history.as_ref().is_ok_and(|json| json.contains("target_epoch"));
    life.row("a friend has the history that the old client returned", has_history, &history);

    let settings = std::fs::read_to_string(life.home(0).join("settings.toml")).unwrap_or_default();
    life.row("the node has the old graffiti", settings.contains(GRAFFITI), &settings);
    let client = old_client(life, OldClientAction::Check).await.map(|reply| reply.client);
    let is_final = client.as_ref().is_ok_and(|client| !client.can_put_back);
    life.row("the key can no longer be put back", is_final, &client);
    stop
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

/// `stop` is the last epoch in which the old client had the key. It keeps running, and restarts.
async fn hand_over(life: &mut Life, solo: Solo, stop: u64) {
    life.expect("the cluster attests after two silent epochs", (stop + 7) * SLOTS, async |life| {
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

    life.chain.stop("solo");
    solo.start(&mut life.chain);
    old_client_reaches(life, RemovalStep::Removed).await;
    life.until_slot(life.chain.slot() + 2 * SLOTS).await;
    let votes = signed(life).await;
    let is_signing = votes.iter().any(|(slot, _)| slot + 2 * SLOTS > life.chain.slot());
    let slashed = validator(SPLIT_VALIDATOR)["validator"]["slashed"].take();
    life.row(
        "the cluster keeps attesting after the old client has restarted",
        is_signing && slashed == false,
        &(votes, slashed),
    );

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

async fn split_from(solo: Solo, name: &str) {
    let mut life = begin(solo);
    let _logs =
        LogsOfFailure { folder: life.folder.path().into(), name: format!("realchain/{name}") };
    // In the first epoch, no earlier one can show the old client.
    life.until_slot(2 * SLOTS).await;
    plan_split(&mut life, solo).await;
    gather(&mut life).await;
    let stop = remove_and_split(&mut life, solo).await;
    hand_over(&mut life, solo, stop).await;
    life.end(name);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Geth and Prysm: `cargo xtask realchain` runs it"]
async fn solo_validator_is_split_into_a_cluster() {
    split_from(Solo::Prysm, "splitting").await;

    let programs = PathBuf::from(std::env::var_os("HEARTH_CHAIN_PROGRAMS").unwrap_or_default());
    if programs.join("lodestar").exists() {
        split_from(Solo::Lodestar, "splitting-lodestar").await;
    }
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
