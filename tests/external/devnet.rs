//! Cluster of four real nodes, created in a key ceremony, on the chain of a real consensus client
//! (Lodestar).
//!
//! Later blocks of the chain prove each duty by their committee and aggregation bits.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use hearth_api::client::Client;
use hearth_api::commands::DutiesRequest;
use hearth_api::duty::DutyOutcome;
use hearth_beacon::{BeaconNode, BeaconNodes, BlockId, CommitteePositions, NodeUrl, connect};
use hearth_demo::committee;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_testkit::LATE;
use hearth_tests::client_balances::ClientBalances;
use hearth_tests::inclusion::{InclusionCheck, InclusionResult};
use hearth_tests::lodestar::{
    BUILDER, FORK_VERSION, Lodestar, OTHER_VALIDATORS, Plan, TIMEOUTS, packages,
};
use hearth_tests::proxy::{Proxy, ProxyMode};
use hearth_tests::{
    BURN_ADDRESS, Running, copy, create_cluster, duties_signed_by, form_cluster, free_ports,
    hearth, node_commands, open_window, pubkeys, sign_exit,
};
use hearth_types::system::System;
use hearth_types::{ChainSpec, Epoch, Slot, ValidatorIndex, ValidatorPubkey};
use tokio::time::{Instant, sleep_until};

/// Validators of the cluster.
const CLUSTER_VALIDATORS: usize = 5;
/// The same on a chain with Gloas, enough for own blocks and those of a builder.
const OURS_IN_GLOAS: usize = 20;
/// Shortest slot before Gloas for a machine with two slow cores. A round without leader delays a
/// block by 1.5 s, and the deadline is after five twelfths of the slot. With slots of 4 s, the next
/// round would have only a sixth of a second.
const SLOT_MS: u64 = 6_000;
/// Slot of a chain with Gloas, whose deadlines are earlier.
const GLOAS_SLOT_MS: u64 = 12_000;
/// First epoch in which all duties must be on the chain. In the one before, the nodes start.
const FIRST_EPOCH: u64 = 1;
/// Number of these epochs. `HEARTH_DEVNET_EPOCHS` overrides it.
const EPOCHS: u64 = 2;
/// Builders of `tests/external/devnet/bids.mjs`. The second one never responds.
const BUILDER_URLS: [&str; 2] = ["https://Builder.test:8443/", "https://silent.test/"];
/// Slots after which a new node replaces a killed one on Gloas. By then, each duty has lacked its
/// leader once.
const REPLACEMENT_SLOTS: u64 = 4;
/// Largest accepted inclusion delay.
const INCLUSION_BLOCKS: u64 = 3;

/// Fault in the middle of the test.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Fault {
    Nothing,
    /// A node is killed. On Gloas, a node that has never run takes its place later.
    Operator,
    /// The only beacon node of an operator stops.
    BeaconNode,
    /// The only beacon node of an operator hangs for two slots.
    FrozenBeaconNode,
}

impl Fault {
    const ALL: [(&'static str, Self); 4] = [
        ("nothing", Self::Nothing),
        ("operator", Self::Operator),
        ("beacon-node", Self::BeaconNode),
        ("frozen-beacon-node", Self::FrozenBeaconNode),
    ];

    fn name(self) -> &'static str {
        Self::ALL.into_iter().find(|(_, fault)| *fault == self).map_or("", |(name, _)| name)
    }

    /// Faults in `HEARTH_DEVNET_TROUBLES`, with one chain each.
    fn wanted() -> Vec<Self> {
        let named = std::env::var("HEARTH_DEVNET_TROUBLES").unwrap_or_else(|_| "operator".into());
        let fault =
            |name| Self::ALL.into_iter().find(|(known, _)| *known == name).map(|(_, fault)| fault);
        named.split(',').map(|name| fault(name).expect("a known fault")).collect()
    }
}

fn epochs() -> u64 {
    std::env::var("HEARTH_DEVNET_EPOCHS")
        .map_or(EPOCHS, |epochs| epochs.parse().expect("a number of epochs"))
}

/// Forks of each chain. Default: one chain from Fulu to Gloas. With
/// `HEARTH_DEVNET_FORKS=electra,fulu,gloas`, each fork has its own chain, and the later ones begin
/// with the fork before.
fn forks() -> Vec<Vec<String>> {
    let list = std::env::var("HEARTH_DEVNET_FORKS").unwrap_or_else(|_| "gloas".into());
    let chain = |fork: &str| match fork {
        "fulu" => vec!["electra".into(), fork.into()],
        "gloas" => vec!["fulu".into(), fork.into()],
        _ => vec![fork.to_owned()],
    };
    list.split(',').filter(|fork| !fork.is_empty()).map(chain).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_duties_are_on_a_real_chain_despite_a_fault() {
    if let Ok(url) = std::env::var("HEARTH_DEVNET_BEACON_NODE") {
        return on_existing_chain(&url).await;
    }
    if forks().is_empty() {
        return hearth_testkit::skip("HEARTH_DEVNET_FORKS is empty");
    }
    if let Err(reason) = packages() {
        return hearth_testkit::missing(format_args!(
            "the packages of tests/external/devnet cannot be installed: {reason}"
        ));
    }
    let mut verdicts = Verdicts::default();
    let mut at_once = 0;
    let mut votes = 0;
    for forks in forks() {
        for fault in Fault::wanted() {
            let run = format!("{:<14} {:<18}", forks.join(", "), fault.name());
            verdicts.0.push(format!("{run} FAILED"));
            let verdict = on_lodestar(&forks, fault).await;
            verdicts.0.pop();
            verdicts.0.push(run + &verdict.line);
            at_once += verdict.at_once;
            votes += verdict.votes;
        }
    }
    // With fewer votes, one late vote would exceed the limit of 1 %.
    assert!(
        votes < 100 || 100 * at_once >= 99 * votes,
        "{LATE} {} of {votes} votes were late",
        votes - at_once
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn committee_of_ssv_network_has_all_duties_on_a_real_chain_before_and_after_gloas() {
    if std::env::var_os("HEARTH_DEVNET_SSV").is_none() {
        return hearth_testkit::skip("it takes eight minutes, and HEARTH_DEVNET_SSV is not set");
    }
    packages().expect("the packages of tests/external/devnet can be installed");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (keys, logs) = committee::register(folder.path(), 4, 20).expect("the folder is ours");
    let pubkeys: Vec<_> = keys.iter().map(|key| ValidatorPubkey::new(key.to_bytes())).collect();
    let plan = Plan {
        fork: "fulu",
        gloas_epoch: Some(3),
        slot_ms: GLOAS_SLOT_MS,
        max_seconds: 600,
        ..Plan::default()
    };
    let chain = Lodestar::start(folder.path(), &pubkeys, plan);
    let (beacon, spec) = chain.reach().await;

    // The chain has no execution layer, so a simulated one has the registry.
    let mut registry = Chain::new(spec.clone(), Vec::new());
    registry.logs = logs;
    let registry = SharedChain::new(registry);
    let mut clients = Vec::new();
    for _ in 0..4 {
        clients.push(Server::start(registry.clone()).await.expect("loopback has a free port"));
    }
    let execution_urls = clients.iter().map(Server::execution_url);
    committee::connect(folder.path(), execution_urls, &free_ports(4)).expect("the folder is ours");
    let start = |number| {
        let mut command = Command::new(hearth());
        command.args([
            "run",
            "--time-servers",
            "off",
            "--no-updates",
            "--beacon-node",
            &chain.url,
            "--data-dir",
        ]);
        command.arg(folder.path().join(format!("node{number}")));
        command.env("HEARTH_STATE_DIR", committee::state_folder(folder.path()));
        Running::start(command, &folder.path().join(format!("node{number}.log")))
    };
    let mut nodes: Vec<Running> = (0..4).map(start).collect();

    // The operators wait until the blocks show two silent epochs, which they read during slot 16.
    // One of them is missing in the second half of the first epoch of Gloas.
    let [first, fault, last] = [17, 28, 35].map(Slot::new);
    let mut watch = Watch::new(&chain.url, &beacon, &spec, &pubkeys).await;
    for slot in (first.get()..=last.get() + INCLUSION_BLOCKS).map(Slot::new) {
        sleep_until(moment(&spec, slot, spec.slot_ms() * 7 / 8)).await;
        if slot == fault {
            nodes[3].kill();
        }
        if slot <= last {
            watch.note_duties(spec.epoch_of(slot)).await;
        }
        watch.note_block(slot).await;
    }
    let owner = committee::OWNER.to_string();
    let paid = [(owner.as_str(), "pays the owner"), (BUILDER, "of a builder")];
    let InclusionResult { missing, wrong, .. } =
        watch.inclusion.check(first..=last, Some(fault), &paid);
    let votes = watch
        .votes
        .iter()
        .filter(|vote| (first..=last).contains(&vote.0) && !watch.included.contains_key(vote));
    let votes: Vec<_> = votes.collect();
    assert!(wrong.is_empty(), "{wrong:?}");
    assert!(
        missing.is_empty() && votes.is_empty(),
        "{LATE} {missing:?} {votes:?}\n{}",
        nodes[0].log()
    );
    let mut window = open_window(&folder.path().join("node0"), &mut nodes[0]).await;
    let missed = print_duties(&mut window, first..=last).await;
    assert!(missed.is_empty(), "{LATE} missed: {missed:?}");
}

/// Result of each chain, printed at the end, also after a failure.
#[derive(Default)]
struct Verdicts(Vec<String>);

impl Drop for Verdicts {
    fn drop(&mut self) {
        println!("\n  forks          fault              next block  blocks  sync votes  exit");
        self.0.iter().for_each(|line| println!("  {line}"));
    }
}

/// Duties of the cluster on a chain.
struct Verdict {
    /// Line of the table.
    line: String,
    /// Attestations in the next block.
    at_once: usize,
    votes: usize,
    /// Sync committee messages that were due.
    sync_votes: usize,
}

async fn on_lodestar(forks: &[String], fault: Fault) -> Verdict {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let cluster = folder.path().join("cluster");
    let ours =
        if forks.iter().any(|fork| fork == "gloas") { OURS_IN_GLOAS } else { CLUSTER_VALIDATORS };
    form_cluster(&cluster, 4, FORK_VERSION, ours);
    let pubkeys = pubkeys(&cluster);
    let [fork, later @ ..] = forks else { panic!("at least one fork") };
    println!(
        "Lodestar chain: {} with {ours} distributed validators of {}",
        forks.join(", then "),
        ours + OTHER_VALIDATORS
    );
    // The client takes no preferences for Gloas in epoch 1.
    let epoch_of = |name: &str| {
        later.iter().any(|fork| fork == name).then_some((FIRST_EPOCH + epochs() / 2).max(2))
    };
    let fulu_epoch = epoch_of("fulu");
    let gloas_epoch = epoch_of("gloas");
    let slot_ms = if gloas_epoch.is_some() { GLOAS_SLOT_MS } else { SLOT_MS };
    // Two epochs more than the test checks, with eight slots each.
    let max_seconds = 120 + (epochs() + 2) * 8 * slot_ms / 1_000;
    // By then infosync has shown which contributions the operators support.
    let aggregating_epoch = (fault == Fault::Nothing).then_some(2);
    let plan = Plan {
        fork,
        fulu_epoch,
        gloas_epoch,
        aggregating_epoch,
        payout_epoch: gloas_epoch.map(|epoch| epoch - 1),
        withholds_payloads: true,
        genesis_delay_s: Some(5),
        slot_ms,
        max_seconds,
        ..Plan::default()
    };
    let chain = Lodestar::start(folder.path(), &pubkeys, plan);
    let (beacon, spec) = chain.reach().await;
    let verdict = attest(&cluster, &chain.url, (&beacon, &spec), &pubkeys, fault).await;
    assert!(verdict.sync_votes > 0, "the sync committee has no validator of the cluster");
    verdict
}

/// Runs the test on an existing development chain that has a validator of the cluster.
async fn on_existing_chain(url: &str) {
    let keys = std::env::var("HEARTH_DEVNET_KEYS")
        .expect("HEARTH_DEVNET_KEYS is the folder of its keystores");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let cluster = folder.path().join("cluster");
    let node: NodeUrl = url.parse().expect("HEARTH_DEVNET_BEACON_NODE is a URL");
    let node = BeaconNode::new(node, TIMEOUTS).expect("a node on loopback needs no certificate");
    let version =
        node.genesis().await.expect("the beacon node responds").genesis_fork_version.to_string();
    create_cluster(
        &cluster,
        "devnet",
        4,
        &version,
        &["--split-existing-keys", "--split-keys-dir", &keys],
    );
    let pubkeys = pubkeys(&cluster);
    let nodes = [url.parse().expect("checked above")];
    let (beacon, spec) = connect(&nodes, TIMEOUTS, |_| {}).await.expect("it responded before");
    println!("{}", attest(&cluster, url, (&beacon, &spec), &pubkeys, Fault::Operator).await.line);
}

/// Runs the cluster for some epochs with a fault in the middle, and looks for all duties in the
/// chain's blocks.
async fn attest(
    cluster: &Path,
    url: &str,
    (beacon, spec): (&BeaconNodes, &ChainSpec),
    pubkeys: &[ValidatorPubkey],
    fault: Fault,
) -> Verdict {
    let epochs = epochs();
    let proxy = Proxy::start(url).await;
    for number in 0..4 {
        let settings = cluster.join(format!("node{number}/settings.toml"));
        let before = std::fs::read_to_string(&settings).unwrap_or_default();
        std::fs::write(settings, format!("builder-urls = {BUILDER_URLS:?}\n{before}"))
            .expect("the folder is ours");
    }
    let commands =
        node_commands(cluster, 4, |operator| if operator == 1 { &proxy.url } else { url });
    let newcomer = prepare_newcomer(cluster, &commands[3]);
    let mut nodes: Vec<Running> = commands
        .into_iter()
        .enumerate()
        .map(|(n, mut command)| {
            command.arg("--builders");
            Running::start(command, &cluster.join(format!("node{n}.log")))
        })
        .collect();

    let now = hearth_sim::http::now();
    // The nodes need some seconds to connect. After that, the check starts with the next epoch.
    let ready = now.saturating_add(4_000);
    let first = spec.slot_at(ready).map_or(Epoch::new(0), |slot| spec.epoch_of(slot)).next();
    let half = spec.first_slot(first.saturating_add(epochs / 2));
    let last = spec.first_slot(first.saturating_add(epochs)).saturating_sub(1);
    let first = spec.first_slot(first);
    let has_newcomer = fault == Fault::Operator && spec.is_gloas(half);

    let mut watch = Watch::new(url, beacon, spec, pubkeys).await;
    for slot in (first.get()..=last.get() + INCLUSION_BLOCKS).map(Slot::new) {
        // By then the slot's block and the duties of its epoch are known.
        sleep_until(moment(spec, slot, spec.slot_ms() * 3 / 4)).await;
        if slot == half {
            println!("slot {half}: fault: {fault:?}");
            match fault {
                Fault::Nothing => {}
                Fault::Operator => nodes.last_mut().expect("there are four").kill(),
                Fault::BeaconNode => proxy.set(ProxyMode::Closed),
                Fault::FrozenBeaconNode => proxy.set(ProxyMode::Frozen),
            }
            // The exit takes effect only after the last slot of the test.
            exit_validator(cluster, &mut nodes, pubkeys[0]).await;
        }
        if has_newcomer && slot == half.saturating_add(REPLACEMENT_SLOTS) {
            println!("slot {slot}: first start of a new node for operator 4");
            nodes[3] = Running::start(copy(&newcomer), &cluster.join("newcomer.log"));
        }
        if slot.get() == half.get() + 2 && fault == Fault::FrozenBeaconNode {
            proxy.set(ProxyMode::Open);
        }
        if slot <= last {
            watch.note_duties(spec.epoch_of(slot)).await;
        }
        watch.note_block(slot).await;
    }
    let Watch { node: watch_node, votes, included, inclusion, mut balances, .. } = watch;
    let paid = [(BURN_ADDRESS, "pays the agreed address"), (BUILDER, "of a builder")];
    let InclusionResult { missing: undone, wrong, blocks, sync_votes: (had, due) } =
        inclusion.check(first..=last, (fault != Fault::Nothing).then_some(half), &paid);
    assert!(wrong.is_empty(), "{wrong:?}");
    println!("  slot  validator  fork     included");
    let mut missing = BTreeSet::new();
    for (slot, validator) in &votes {
        let fork =
            spec.forks.at(spec.epoch_of(*slot)).expect("the chain ran through it").name.as_str();
        let block = included.get(&(*slot, *validator));
        let outcome = block.map_or_else(|| "MISSING".to_owned(), |block| format!("block {block}"));
        println!("  {slot:>4}  {validator:>9}  {fork:<8} {outcome}");
        if block.is_none() {
            missing.insert((*slot, *validator));
        }
    }
    missing.iter().for_each(|(slot, _)| print_logs(&nodes, *slot));
    assert!(missing.is_empty(), "{LATE} not on chain: {missing:?}");
    if !undone.is_empty() {
        for (number, node) in (1..).zip(&nodes) {
            let text = node.log();
            let warnings =
                text.lines().filter(|line| !line.contains("\"event\"") && line.contains("WARN"));
            warnings.take(40).for_each(|line| println!("  operator {number}: {line}"));
        }
    }
    assert!(undone.is_empty(), "{LATE} {undone:?}");
    assert_eq!(
        votes.len(),
        pubkeys.len() * usize::try_from(epochs).expect("a few"),
        "every validator, every epoch"
    );

    let exited = watch_node.validators(&pubkeys[..1]).await.expect("the chain has its validators");
    assert!(exited[0].exit_epoch.is_some(), "{LATE} the chain has no exit of {}", pubkeys[0]);
    println!("  exit of validator {}: on chain", exited[0].index);
    let at_once = votes.iter().filter(|vote| included[*vote].get() == vote.0.get() + 1).count();
    println!("  attestations: {} of {} in the next block", at_once, votes.len());
    for (slot, validator) in votes.iter().filter(|vote| included[*vote].get() > vote.0.get() + 1) {
        println!("  late: the vote of validator {validator} in slot {slot}");
        print_logs(&nodes, *slot);
    }

    let first_node = nodes.first_mut().expect("there are four");
    let mut window = open_window(&cluster.join("node0"), first_node).await;
    let of_the_chain =
        votes.iter().map(|vote| (*vote, included[vote].get() - vote.0.get())).collect();
    wait_for_delays(&mut window, &of_the_chain).await;
    let missed = print_duties(&mut window, first..=last).await;
    // From Gloas on, no round waits for an operator that is offline.
    let may_miss = fault != Fault::Nothing && (fault != Fault::Operator || !spec.is_gloas(half));
    assert!(may_miss || missed.is_empty(), "{LATE} missed: {missed:?}");
    balances.check(&mut window, spec, last).await;

    if has_newcomer {
        let signed = duties_signed_by(4, &nodes[3].log());
        println!("  signed by the new node: {signed:?}");
        // Without a signing history, it signs no attestation or block until after the end of this
        // test.
        for kind in ["aggregator", "payload_vote", "sync_message"] {
            assert!(
                signed.contains(kind),
                "{LATE} the new node signed no {kind}:\n{}",
                nodes[3].log()
            );
        }
    }

    let running = if fault == Fault::Operator && !has_newcomer { 3 } else { 4 };
    for node in nodes.iter_mut().take(running) {
        assert!(node.is_running(), "a node ended by itself:\n{}", node.log());
        node.terminate();
        assert!(node.wait(), "a node did not stop cleanly:\n{}", node.log());
    }
    let all = format!("{at_once}/{}", votes.len());
    let sync = format!("{had}/{due}");
    let line = format!(" {all:>10}  {blocks:>6}  {sync:>10}  on chain");
    Verdict { line, at_once, votes: votes.len(), sync_votes: due }
}

/// Copies operator 4's folder before its first start. Returns the command for a node in that copy.
fn prepare_newcomer(cluster: &Path, original: &Command) -> Command {
    let [from, to] = ["node3", "newcomer"].map(|name| cluster.join(name));
    let copied = Command::new("cp").arg("-a").args([&from, &to]).status();
    assert!(copied.expect("cp starts").success());

    // The ceremony has sealed the passwords. The new state folder gets that key, and nothing else.
    let home = std::env::home_dir().expect("the test has a home");
    let key = home.join(System::THIS.state_folder().usual).join("sealing-key");
    let state = cluster.join("newcomer-state");
    std::fs::create_dir(&state).expect("the folder is ours");
    std::fs::copy(key, state.join("sealing-key")).expect("the ceremony has created it");

    let mut command = Command::new(original.get_program());
    command.args(
        original
            .get_args()
            .map(|argument| if argument == from { to.as_os_str() } else { argument }),
    );
    command.arg("--builders").env("HEARTH_STATE_DIR", state);
    command
}

/// Prints the log lines of all operators about a slot.
fn print_logs(nodes: &[Running], slot: Slot) {
    let event = format!("\"slot\":\"{slot}\"");
    let log = format!("duty={slot}/");
    for (number, node) in (1..).zip(nodes) {
        let text = node.log();
        let about = text.lines().filter(|line| line.contains(&event) || line.contains(&log));
        about.for_each(|line| println!("  operator {number}: {line}"));
    }
}

/// Lets three of the four operators exit a validator.
async fn exit_validator(cluster: &Path, nodes: &mut [Running], validator: ValidatorPubkey) {
    for (number, node) in nodes.iter_mut().enumerate().take(3) {
        let mut window = open_window(&cluster.join(format!("node{number}")), node).await;
        sign_exit(&mut window, validator).await;
    }
}

/// Prints how many duties of each kind a node sent in these slots. Returns the missed ones.
async fn print_duties(window: &mut Client, slots: RangeInclusive<Slot>) -> Vec<String> {
    let request = DutiesRequest { limit: Some(500), ..DutiesRequest::default() };
    let duties = window.duties(request).await.expect("the node responds").duties;
    let mut kinds = BTreeMap::<&str, (usize, usize)>::new();
    let mut missed = Vec::new();
    for duty in duties.iter().filter(|duty| slots.contains(&duty.slot)) {
        let (sent, all) = kinds.entry(duty.kind.name()).or_default();
        *all += 1;
        match &duty.outcome {
            DutyOutcome::Sent => *sent += 1,
            outcome => {
                missed.push(format!("{} in slot {}: {outcome:?}", duty.kind.name(), duty.slot))
            }
        }
    }
    for (kind, (sent, all)) in kinds {
        println!("  {kind}: {sent} of {all} submitted by operator 1");
    }
    missed
}

/// Waits until the node shows the inclusion delays that the chain has.
async fn wait_for_delays(
    window: &mut Client,
    of_the_chain: &BTreeMap<(Slot, ValidatorIndex), u64>,
) {
    let deadline = Instant::now() + TIMEOUTS.query;
    loop {
        let duties = window
            .duties(DutiesRequest { limit: Some(500), ..DutiesRequest::default() })
            .await
            .expect("the node responds")
            .duties;
        let votes = duties.iter().flat_map(|duty| {
            let delays = duty.on_chain.iter().flat_map(|on_chain| &on_chain.delays);
            duty.validators
                .iter()
                .zip(delays)
                .map(|(validator, delay)| ((duty.slot, *validator), *delay))
        });
        let shown: BTreeMap<_, _> = votes
            .filter(|(vote, _)| of_the_chain.contains_key(vote))
            .filter_map(|(vote, delay)| Some((vote, u64::from(delay?))))
            .collect();
        if shown == *of_the_chain {
            return;
        }
        assert!(
            Instant::now() < deadline,
            "{LATE} the node shows {shown:?}, the chain has {of_the_chain:?}"
        );
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

fn moment(spec: &ChainSpec, slot: Slot, into_ms: u64) -> Instant {
    let at = spec.slot_start(slot).saturating_add(into_ms);
    Instant::now() + Duration::from_millis(at.millis_since(hearth_sim::http::now()))
}

/// Duties and blocks of the chain, recorded during the test because clients drop old duties.
struct Watch<'a> {
    node: BeaconNode,
    beacon: &'a BeaconNodes,
    spec: &'a ChainSpec,
    ours: Vec<ValidatorIndex>,
    epochs: BTreeSet<Epoch>,
    places: BTreeMap<Slot, CommitteePositions>,
    /// Attestations that were due.
    votes: BTreeSet<(Slot, ValidatorIndex)>,
    /// Own attestations in blocks, with the slot of the block.
    included: BTreeMap<(Slot, ValidatorIndex), Slot>,
    inclusion: InclusionCheck,
    balances: ClientBalances,
}

impl<'a> Watch<'a> {
    async fn new(
        url: &str,
        beacon: &'a BeaconNodes,
        spec: &'a ChainSpec,
        pubkeys: &[ValidatorPubkey],
    ) -> Self {
        let node = url.parse().expect("a URL that was used before");
        let node =
            BeaconNode::new(node, TIMEOUTS).expect("a node on loopback needs no certificate");
        let validators = node.validators(pubkeys).await.expect("the chain has its validators");
        let ours: Vec<_> = validators.iter().map(|validator| validator.index).collect();
        let epochs = BTreeSet::new();
        let votes = BTreeSet::new();
        let inclusion = InclusionCheck::new(url, &ours);
        let balances = ClientBalances::new(url, &ours);
        let places = BTreeMap::new();
        let included = BTreeMap::new();
        Self { node, beacon, spec, ours, epochs, places, votes, included, inclusion, balances }
    }

    async fn note_duties(&mut self, epoch: Epoch) {
        if self.epochs.insert(epoch) {
            let duties = self.node.attester_duties(self.spec, epoch, &self.ours).await;
            let duties = duties.expect("duties of this epoch are known");
            self.votes.extend(duties.iter().map(|duty| (duty.slot, duty.validator_index)));
            self.balances.note(self.spec, epoch).await;
        }
    }

    async fn note_block(&mut self, slot: Slot) {
        let committees =
            self.beacon.committees(slot).await.expect("committees of this slot are known");
        self.places.insert(
            slot,
            CommitteePositions::find_in_committees(&committees, |validator| {
                self.ours.contains(&validator)
            }),
        );
        let block = self.node.block(BlockId::Slot(slot)).await.expect("the beacon node responds");
        self.inclusion.note(&self.node, self.spec, slot, block.is_some()).await;
        for attestation in block.iter().flat_map(|block| &block.attestations) {
            let voted = attestation.data.slot;
            // Attestations of slots before the start of the test do not count.
            let Some(places) = self.places.get(&voted) else { continue };
            for validator in attestation.attesters(places).expect("the bits fit the committees") {
                self.included.entry((voted, validator)).or_insert(slot);
            }
        }
    }
}
