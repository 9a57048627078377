//! A shared stake whose members have paid. Its first deposit is executed, and all four have signed
//! the second.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_api::shared_stake::SharedStakeRequest;
use hearth_beacon::Timeouts;
use hearth_cluster::{
    ChainStake, GeneratedKeys, SharedCluster, VerifyOptions, check_key_files, restore,
};
use hearth_crypto::k1;
use hearth_home::Installation;
use hearth_obol::cluster::Lock;
use hearth_obol::wire::notes::Notes;
use hearth_obol::wire::shared_note::{PLAN_NOTE, SHARED_NOTE};
use hearth_settings::Settings;
use hearth_shared_stake::{
    Action, Cluster, FIRST_DEPOSIT, NodeId, Note, Plan, Proposal, STAKE, SharedStake, Shortfall,
    Stake, Validator,
};
use hearth_sim::http::execution::DEPOSIT_CONTRACT;
use hearth_sim::http::{Server, SharedChain, now, practice};
use hearth_stake::{StakeFolder, StakeService, read_safe};
use hearth_testkit::chain_spec;
use hearth_types::{
    ContractCall, Epoch, ForkName, ForkSchedule, Gwei, Network, ScheduledFork, SignatureBytes,
    UnixMillis, Wei,
};
use serde_json::{Value, json};

use super::stake::Alone;
use super::{copy, lost, recorded, text_of};
use crate::sealed::seal_for_this_computer;

pub(super) const STATE: &str = "shared-stake-state.json";
/// Enough slots for the practice chain to finalize a block.
pub(super) const FINALITY_SLOTS: u64 = 8;

#[tokio::test]
async fn recorded_stake_is_shown_and_written_with_its_payments_and_signatures() {
    let stored = read_json(&cluster_folder(), STATE);
    let (shown, written) = load_and_save(&stored).await;

    assert_eq!(shown["step"], "deposit", "{shown}");
    assert_eq!(lost(&read_json(&recorded("shared"), "shown.json"), &shown, "view"), None);
    assert_eq!(lost(&stored, &written, "state"), None);
}

#[tokio::test]
async fn recorded_ledger_is_continued_and_its_signed_deposit_still_executes() {
    let cluster = recorded_cluster();
    let mut state: SharedStake =
        serde_json::from_value(read_json(&cluster_folder(), STATE)["state"].take()).unwrap();
    let chain = replay_funding(&state, &cluster.validator, Wei::from_eth(32), &[FIRST_DEPOSIT]);
    let server = Server::start(chain.clone()).await.unwrap();

    let missing = STAKE.saturating_sub(FIRST_DEPOSIT.get());
    let stake = Stake::Incomplete { deposited: FIRST_DEPOSIT, missing, is_settling: false };
    let reading = read_safe(&server.execution_url(), &state, stake).await.unwrap();
    assert_eq!(reading.logs, [], "only the recorded ledger has the payments");
    state.observe(&cluster, &reading).unwrap();
    state = serde_json::from_value(json!(state)).unwrap();

    let rules = state.rules(&cluster, &reading);
    let execution = rules.execute(rules.proposals()[0].hash).unwrap();
    assert_eq!(
        (execution.review.required_checks, execution.review.warnings),
        (Vec::new(), Vec::new())
    );
    chain.pay(&execution.call).unwrap();
    chain.fund(state.plan().safe(), Wei::ETH.get());
    advance(&chain, FINALITY_SLOTS);

    let reading = read_safe(&server.execution_url(), &state, Stake::Unknown).await.unwrap();
    state.observe(&cluster, &reading).unwrap();
    state.update_shortfall(&cluster, &reading);
    assert!(state.is_fully_deposited());
    assert_eq!(state.reported_shortfall(), Shortfall::default());

    let accounts = state.rules(&cluster, &reading).accounts();
    assert_eq!(accounts.unknown_origin, Wei::ZERO);
    for (account, member) in accounts.members.iter().zip(state.plan().members()) {
        assert_eq!(account.paid, Some(Wei::from_gwei(member.part)));
    }
}

#[test]
fn recorded_notes_of_the_members_and_the_origin_of_the_key_are_read() {
    let folder = cluster_folder();
    let paid = UnixMillis::new(read_json(&folder, STATE)["payment"]["at_ms"].as_u64().unwrap());
    let stopped = paid.saturating_add(600_000);
    assert_eq!(GeneratedKeys::recent(&folder, stopped).unwrap().validators.len(), 1);

    let lock = Lock::from_json(&fs::read(folder.join("cluster-lock.json")).unwrap()).unwrap();
    let lock = lock.accept_unverified(&options().networks()).unwrap().into_usable();
    let mut notes =
        Notes::new(lock.lock_hash(), lock.operators().iter().map(|it| it.key).collect());
    notes.restore(&fs::read(folder.join("notes.signed")).unwrap(), stopped).unwrap();

    let (_, note) = notes.with_kind(PLAN_NOTE).next().unwrap();
    assert_eq!(
        json!(Plan::from_bytes(&note.body).unwrap()),
        read_json(&folder, "shared-stake.json")["plan"]
    );
    assert_eq!(notes.with_kind(SHARED_NOTE).count(), 4);
    for (_, note) in notes.with_kind(SHARED_NOTE) {
        assert_eq!(Note::from_bytes(&note.body).unwrap().to_bytes(), note.body);
    }
}

#[test]
fn recorded_backup_restores_the_plan_and_the_payment() {
    let work = tempfile::tempdir().unwrap();
    let backup = recorded("shared/backup.hearthbackup");
    let passphrase = text_of("passphrase.txt").trim().into();
    let installation = Installation::at(work.path().join("state"));
    restore(
        &backup,
        &work.path().join("restored"),
        &passphrase,
        &options(),
        &installation,
        &mut |_, _| true,
    )
    .unwrap();

    for (name, field) in
        [("shared-stake.json", "plan"), ("shared-stake.json", "wallet"), (STATE, "payment")]
    {
        let restored = read_json(&work.path().join("restored"), name);
        assert_eq!(lost(&read_json(&cluster_folder(), name)[field], &restored[field], field), None);
    }
}

#[test]
fn recorded_key_share_of_the_member_opens() {
    let work = tempfile::tempdir().unwrap();
    let [folder, state] = ["cluster", "state"].map(|name| work.path().join(name));
    copy(&cluster_folder(), &folder);
    copy(&recorded("shared/state"), &state);
    seal_for_this_computer(work.path(), &text_of("machine-id.txt"));
    check_key_files(&folder, &options(), &Installation::at(state)).unwrap();
}

/// Lets the node's service load a state file in the recorded cluster. Returns the view that it
/// shows, and the file that it writes back.
pub(super) async fn load_and_save(stored: &Value) -> (Value, Value) {
    let work = tempfile::tempdir().unwrap();
    copy(&cluster_folder(), work.path());
    fs::write(work.path().join(STATE), stored.to_string()).unwrap();
    let cluster = SharedCluster::open(work.path(), &options()).unwrap().unwrap();
    assert_eq!(cluster.wallet, Some(cluster.plan.members()[0].wallet));

    // The beacon node only names the deposit contract. Without an execution client, the Safe isn't
    // read again.
    let beacon = Server::start(practice_chain()).await.unwrap();
    let urls = [beacon.url().parse().unwrap()];
    let (nodes, _) = hearth_beacon::connect(&urls, Timeouts::default(), |_| {}).await.unwrap();

    let service = StakeService::new(work.path(), Alone { beacons: Some(Arc::new(nodes)) });
    service
        .add_folder(cluster.id, StakeFolder { path: work.path().to_owned(), options: options() });
    let request = SharedStakeRequest { cluster: Some(cluster.id) };
    let shown = Box::pin(service.show_shared(request)).await.unwrap();
    (json!(shown), read_json(work.path(), STATE))
}

fn practice_chain() -> SharedChain {
    let mut spec = chain_spec(ForkName::Phase0, 1);
    let genesis = ScheduledFork {
        name: ForkName::Phase0,
        epoch: Epoch::new(0),
        version: Network::practice().fork_version,
    };
    spec.forks = ForkSchedule::new(vec![genesis], Epoch::FAR_FUTURE).unwrap();
    spec.genesis_time = now();
    SharedChain::practice(spec)
}

/// Builds a chain on which the Safe has received `total` and made these deposits. It all happens in
/// the first block, so only the recorded ledger says who has paid.
pub(super) fn replay_funding(
    state: &SharedStake,
    validator: &Validator,
    total: Wei,
    deposits: &[Gwei],
) -> SharedChain {
    let chain = practice_chain();
    let plan = state.plan();
    let to_safe = |value_wei, data| ContractCall { from: None, to: plan.safe(), value_wei, data };
    chain.pay(&plan.setup().creation()).unwrap();
    chain.pay(&to_safe(total, Vec::new())).unwrap();

    for (nonce, &amount) in (0..).zip(deposits) {
        let deposit = Proposal { nonce, action: Action::Deposit { amount } };
        let deposit = deposit.transaction(state.roster().safe(), validator);
        let signatures = plan
            .members()
            .iter()
            .flat_map(|it| practice::sign(it.wallet, deposit.hash().as_bytes()).unwrap());
        let data = deposit.execution_data(&Vec::from_iter(signatures));
        chain.pay(&to_safe(Wei::ZERO, data)).unwrap();
    }

    advance(&chain, state.next_unread_block().unwrap() + FINALITY_SLOTS);
    chain
}

pub(super) fn advance(chain: &SharedChain, slots: u64) {
    for _ in 0..slots {
        let next = chain.lock().head().next();
        chain.advance_to(next);
    }
}

pub(super) fn recorded_cluster() -> Cluster {
    let work = tempfile::tempdir().unwrap();
    copy(&cluster_folder(), work.path());
    let opened = SharedCluster::open(work.path(), &options()).unwrap().unwrap();
    let first = opened.stake.next_deposit(opened.validator, &ChainStake::default()).unwrap();
    let first_signature = SignatureBytes::new(first.signature.try_into().unwrap());

    Cluster {
        validator: Validator {
            pubkey: opened.validator,
            first_signature,
            deposit_contract: DEPOSIT_CONTRACT,
        },
        own_node: NodeId(opened.node_keys[usize::from(opened.me.share().get()) - 1]),
        nodes: opened.node_keys.into_iter().map(NodeId).collect(),
        entered_wallet: opened.wallet,
        recover: |digest, signature| {
            k1::recover(digest, signature).ok().as_ref().map(k1::ethereum_address)
        },
    }
}

pub(super) fn cluster_folder() -> PathBuf {
    fs::read_dir(recorded("shared/folder/clusters")).unwrap().next().unwrap().unwrap().path()
}

fn options() -> VerifyOptions {
    VerifyOptions {
        testnet: Settings::load(&recorded("shared/folder")).unwrap().testnet,
        ..VerifyOptions::default()
    }
}

pub(super) fn read_json(folder: &Path, name: &str) -> Value {
    serde_json::from_slice(&fs::read(folder.join(name)).unwrap()).unwrap()
}
