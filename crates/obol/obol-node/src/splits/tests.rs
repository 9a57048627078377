//! Four nodes with real signers and files, whose steps the tests take one by one.

mod interruptions;
mod renewal;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use hearth_api::error::UiError;
use hearth_api::key_registration::{KeyStage, KeyStatus, RegisteredKey};
use hearth_api::view::{ClusterView, NodeView, OperatorStatus};
use hearth_api::xmss_splits::{
    DealtSplit, LifetimeChoice, PlanSplitsRequest, PlannedSplit, SplitAction, SplitFile, SplitPlan,
    SplitsView, TableState, UploadSplitRequest, UploadedPiece,
};
use hearth_home::Installation;
use hearth_monitor::status::StatusSender;
use hearth_signer::splits::{ShareRecipient, SplitFolder};
use hearth_signer_process::{Chain, OpenHistory, Registrations, Seat, SignerPlace};
use hearth_status::{Publisher, judge};
use hearth_testkit::{chain_spec, cluster_view, operator};
use hearth_text::text;
use hearth_types::{
    ChainSpec, Epoch, ForkName, LockHash, Network, Root, UnixMillis, ValidatorIndex,
    ValidatorPubkey,
};
use hearth_xmss::split::{Lifetime, Reservation};
use hearth_xmss::testing::{TestKey, TestSplit};
use hearth_xmss::{KeyRecord, LeafRange, UsedLeaves};
use rand::SeedableRng as _;
use rand::rngs::StdRng;
use tempfile::TempDir;

use super::checks::Mismatch;
use super::fetch::Outcome;
use super::{Delivery, DeliveryContext, Members, SplitsHandle};
use crate::signing::SigningThread;

const ID: LockHash = LockHash::new([1; 32]);
const VALIDATOR: ValidatorPubkey = ValidatorPubkey::new([9; 48]);
const INDEX: ValidatorIndex = ValidatorIndex::new(9);
const CHAIN_ID: u64 = 12345;
/// 35 leaves, which make four pieces.
const LIFETIME: Lifetime =
    Lifetime { first_epoch: Epoch::new(32), epochs: 30, period: 120, slots_per_epoch: 4 };
/// A file with this name makes its folder's disk full.
const FULL: &str = "full";

/// Before genesis, transfers never pause.
fn spec() -> ChainSpec {
    let ChainSpec { genesis_validators_root, forks, .. } = chain_spec(ForkName::Izar, 4);
    ChainSpec::new(UnixMillis::new(1 << 50), genesis_validators_root, 12_000, 4, forks).unwrap()
}

fn small_key() -> TestKey {
    TestKey::with_size([1; 32], CHAIN_ID, 8, 3)
}

fn small_reservation(mut used: UsedLeaves) -> Reservation {
    Reservation::choose(LIFETIME, 8, &mut used, &mut StdRng::seed_from_u64(1)).unwrap()
}

fn free_space(path: &Path) -> std::io::Result<u64> {
    let is_full = path.ancestors().take(2).any(|folder| folder.join(FULL).exists());
    Ok(if is_full { 1_000_000 } else { u64::MAX })
}

struct Cluster {
    root: TempDir,
    view: Publisher,
    public_network: Option<Network>,
    /// `None` while a node is stopped.
    nodes: Arc<Mutex<[Option<SplitsHandle>; 4]>>,
    signers: [Option<SigningThread>; 4],
}

struct Dealt {
    hash: Root,
    split: DealtSplit,
    table: Vec<u8>,
    vrf_cache: Vec<u8>,
}

impl Cluster {
    async fn new(record: KeyRecord) -> Self {
        let mut cluster = Self {
            root: tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap(),
            view: Publisher::new(judge(NodeView::default())),
            public_network: None,
            nodes: Arc::default(),
            signers: Default::default(),
        };
        cluster.show("hearth", Some(record));
        for position in 0..4 {
            cluster.start(position).await;
        }
        cluster
    }

    fn show(&self, client: &str, record: Option<KeyRecord>) {
        let seat = OperatorStatus { client: Some(client.into()), ..OperatorStatus::default() };
        let clusters = vec![ClusterView { id: ID, seats: vec![seat; 4], ..cluster_view() }];
        let mut view = NodeView { clusters, ..NodeView::default() };
        view.node.stake.keys.validators = vec![KeyStatus {
            validator: VALIDATOR,
            has_address: true,
            stage: KeyStage::Finalized,
            origin: None,
            outstanding: None,
            registered: record.map(|KeyRecord { key, vrf_root }| RegisteredKey {
                index: INDEX,
                key,
                vrf_root: Some(vrf_root),
            }),
        }];
        self.view.publish(judge(view));
    }

    fn folder(&self, position: usize) -> PathBuf {
        self.root.path().join(position.to_string())
    }

    fn node(&self, position: usize) -> SplitsHandle {
        self.nodes.lock().unwrap()[position].clone().unwrap()
    }

    async fn stop(&mut self, position: usize) {
        self.nodes.lock().unwrap()[position] = None;
        if let Some(signer) = self.signers[position].take() {
            signer.close().await.unwrap();
        }
    }

    async fn start(&mut self, position: usize) {
        self.stop(position).await;
        let (me, folder, spec) = (operator(position as u8), self.folder(position), spec());
        fs::create_dir_all(&folder).unwrap();
        let installation = Arc::new(Installation::at(folder.with_extension("state")));
        let place = SignerPlace { installation, binary: None, force_in_process: false };
        let seat = Seat { cluster: ID, operator: me };
        let signer = SigningThread::start(&place, &folder, Some(seat)).unwrap();
        let history = OpenHistory {
            chain: Chain::from(&spec),
            marker: None,
            epoch: Epoch::new(0),
            now: UnixMillis::new(0),
            registered: Registrations::Unwatched,
            knows_previous: false,
        };
        signer.request(history).await.unwrap().unwrap();

        let nodes = Arc::clone(&self.nodes);
        let delivery = Delivery::open(DeliveryContext {
            folder,
            members: Members {
                id: ID,
                me,
                operators: (1..=4).map(|number| number.to_string()).collect(),
                threshold: 3,
                validators: [VALIDATOR].into(),
            },
            public_network: self.public_network.clone(),
            is_practice: false,
            beacon: Arc::new(hearth_beacon::fuzz::no_nodes(spec.clone())),
            spec: Arc::new(spec),
            facts: self.view.watch().into(),
            events: StatusSender::new().0.for_cluster(ID),
            signer: signer.weak_sender().into(),
            ask_peer: Box::new(move |peer, request| {
                let peer = nodes.lock().unwrap()[peer.position()].clone();
                Box::pin(async move { peer?.answer(me, &request).await })
            }),
            free_space,
        });
        let _is_public = delivery.chain_id.set(CHAIN_ID);
        delivery.read_signer().await;
        self.nodes.lock().unwrap()[position] = Some(delivery);
        self.signers[position] = Some(signer);
    }

    fn running(&self) -> Vec<SplitsHandle> {
        self.nodes.lock().unwrap().iter().flatten().cloned().collect()
    }

    /// Lets the nodes exchange their statuses, and act on them.
    async fn talk(&self) {
        for _ in 0..2 {
            for node in self.running() {
                node.act_on_statuses().await.unwrap();
                for peer in node.node.members.peers() {
                    node.exchange_status(peer).await;
                }
            }
        }
    }

    /// Lets a node work on its tables for as long as it gets anywhere.
    async fn work(&self, position: usize) -> SplitsView {
        let node = self.node(position);
        let mut failures = 0;
        while failures < 10 {
            failures += usize::from(node.work_on_tables().await != Outcome::Progress);
        }
        self.talk().await;
        node.view()
    }

    async fn change(&self, position: usize, action: SplitAction) -> Result<SplitsView, UiError> {
        let view = self.node(position).change(action).await;
        self.talk().await;
        view
    }

    fn keys_code(&self, position: usize) -> Root {
        self.node(position).view().keys.unwrap().code.unwrap().hash
    }

    async fn plan(&self, confirmed_keys: Option<Root>) -> Result<SplitPlan, UiError> {
        let lifetime = LifetimeChoice { first_epoch: None, epochs: Some(30), period: Some(120) };
        let request = PlanSplitsRequest { lifetime, confirmed_keys, ..Default::default() };
        self.node(0).plan(request).await
    }

    async fn confirmed_plan(&self) -> SplitPlan {
        self.change(0, SplitAction::Start).await.unwrap();
        self.plan(Some(self.keys_code(0))).await.unwrap()
    }

    async fn offer(&self, dealt: &Dealt) -> Result<Root, UiError> {
        let view = self.change(0, SplitAction::Offer { splits: vec![dealt.split.clone()] }).await?;
        Ok(view.offers[0].code.hash)
    }

    async fn accept(&self, position: usize, offer: Root) -> Result<SplitsView, UiError> {
        self.change(position, SplitAction::Accept { offer }).await
    }

    async fn upload(&self, dealt: &Dealt) -> Result<(), UiError> {
        let mut piece = None;
        loop {
            let request = UploadSplitRequest { cluster: None, split: dealt.hash, piece };
            let Some(at) = self.node(0).upload(request).await?.wanted else { return Ok(()) };
            let file = if at.file == SplitFile::Table { &dealt.table } else { &dealt.vrf_cache };
            let rest = &file[at.offset as usize..];
            let bytes = &rest[..rest.len().min(200_000)];
            let is_last = bytes.len() == rest.len();
            piece = Some(UploadedPiece { at, bytes: hex::encode(bytes), is_last });
        }
    }

    /// Returns a cluster in which everyone has accepted a split, and the owner has its table.
    async fn with_split() -> (Self, Dealt) {
        let cluster = Self::new(small_key().record()).await;
        let dealt = deal_small(&cluster.confirmed_plan().await);
        let offer = cluster.offer(&dealt).await.unwrap();
        for position in 1..4 {
            cluster.accept(position, offer).await.unwrap();
        }
        cluster.upload(&dealt).await.unwrap();
        assert_eq!(cluster.work(0).await.splits[0].table, TableState::Checked);
        (cluster, dealt)
    }

    fn table_path(&self, position: usize, dealt: &Dealt) -> PathBuf {
        self.node(position).tables.path(dealt.hash, SplitFile::Table)
    }

    fn files_of_splits(&self, position: usize) -> Vec<String> {
        let entries = fs::read_dir(self.folder(position).join("splits")).unwrap();
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
    }
}

fn deal(plan: &SplitPlan, key: TestKey, cache: Option<Vec<u8>>, leaves: Reservation) -> Dealt {
    let rng = &mut StdRng::seed_from_u64(2);
    let context = plan.splits[0].context.clone();
    let dealt = TestSplit::deal(key, cache.as_deref(), context, leaves, rng).unwrap();

    let mut shares = Vec::new();
    for (share, recipient) in dealt.shares.iter().zip(&plan.recipients) {
        let recipient = ShareRecipient::from(hex::decode(recipient).unwrap());
        shares.push(hex::encode(recipient.encrypt(share, rng).unwrap()));
    }
    Dealt {
        hash: dealt.signers[0].description().sha256(),
        split: DealtSplit { description: dealt.description, shares },
        table: dealt.table,
        vrf_cache: cache.unwrap_or_default(),
    }
}

fn deal_small(plan: &SplitPlan) -> Dealt {
    deal(plan, small_key(), None, small_reservation(plan.splits[0].remembered.clone()))
}

fn remedy<T: std::fmt::Debug>(result: Result<T, UiError>) -> String {
    result.unwrap_err().remedy
}

#[tokio::test]
async fn full_size_key_reaches_every_signer_and_leaves_no_key_or_encrypted_share() {
    let rng = &mut StdRng::seed_from_u64(1);
    let leaves = Reservation::choose(LIFETIME, 32, &mut UsedLeaves::default(), rng).unwrap();
    let (key, [_, vrf_cache]) = TestKey::full_size([1; 32], CHAIN_ID, leaves.leaves());
    let mut cluster = Cluster::new(key.record()).await;
    assert!(!cluster.node(1).state().is_in_use());

    let plan = cluster.confirmed_plan().await;
    assert!((1..4).all(|position| cluster.keys_code(position) == cluster.keys_code(0)));
    assert_eq!((plan.splits[0].lifetime, plan.splits[0].summary.table_bytes), (LIFETIME, 224_700));
    assert_eq!(plan.upload_bytes, 3 * plan.disk_bytes);

    let mut dealt = deal(&plan, key, Some(vrf_cache), leaves);
    let offer = cluster.offer(&dealt).await.unwrap();
    dealt.vrf_cache[99] ^= 1;
    assert_eq!(remedy(cluster.upload(&dealt).await), text!("splits.wrongCopy"));
    dealt.vrf_cache[99] ^= 1;
    cluster.upload(&dealt).await.unwrap();

    // The offer and the share keys outlast a restart, and an offer alone brings no table.
    cluster.start(0).await;
    cluster.start(1).await;
    cluster.work(0).await;
    let view = cluster.work(1).await;
    assert_eq!((view.offers[0].code.hash, &view.offers[0].accepted_by), (offer, &vec![1]));
    assert!(view.splits.is_empty() && !SplitFolder(&cluster.folder(1)).tables().exists());

    for position in 1..4 {
        cluster.accept(position, offer).await.unwrap();
    }
    cluster.work(1).await;
    cluster.stop(0).await;
    cluster.work(2).await;
    cluster.start(0).await;
    cluster.work(3).await;
    cluster.work(0).await;

    for position in 0..4 {
        let view = cluster.node(position).view();
        assert!(view.keys.is_none() && view.offers.is_empty() && view.problems.is_empty());
        assert_eq!(view.splits[0].table, TableState::Checked);
        assert_eq!(view.splits[0].has_registered_key, Some(true));
        let percents = view.splits[0].operators.iter().map(|holder| holder.table_percent);
        assert_eq!(Vec::from_iter(percents), [100; 4]);

        let held = cluster.node(position).held().borrow()[&dealt.hash].clone();
        assert!(held.table.is_some() && held.accepted_by.len() == 4);
        assert_eq!(
            cluster.files_of_splits(position),
            [hex::encode(dealt.hash.as_bytes()) + ".json"]
        );
    }
}

#[tokio::test]
async fn table_arrives_despite_a_liar_a_full_disk_and_a_restart() {
    let (mut cluster, dealt) = Cluster::with_split().await;
    cluster.work(2).await;
    fs::write(cluster.table_path(2, &dealt), vec![7; dealt.table.len()]).unwrap();

    fs::write(cluster.folder(1).join(FULL), "").unwrap();
    let TableState::Fetching { problem, .. } = cluster.work(1).await.splits.remove(0).table else {
        panic!("the table was stored");
    };
    assert!(problem.unwrap().contains("1 MB"));
    assert!(cluster.node(0).view().splits[0].operators[1].cannot_store);

    fs::remove_file(cluster.folder(1).join(FULL)).unwrap();
    cluster.node(1).work_on_tables().await;
    cluster.start(1).await;
    cluster.talk().await;
    cluster.node(1).work_on_tables().await;
    assert_eq!(cluster.node(1).view().splits[0].operators[1].table_percent, 28);
    assert_eq!(fs::read(cluster.table_path(1, &dealt)).unwrap(), [7; 65_536]);

    assert_eq!(cluster.work(1).await.splits[0].table, TableState::Checked);
    assert_eq!(fs::read(cluster.table_path(1, &dealt)).unwrap(), dealt.table);
}

#[tokio::test]
async fn lost_table_is_fetched_again_and_a_destroyed_split_leaves_only_its_used_leaves() {
    let (mut cluster, dealt) = Cluster::with_split().await;
    cluster.work(1).await;

    fs::remove_file(cluster.table_path(0, &dealt)).unwrap();
    cluster.node(0).look_for_losses().await;
    assert!(cluster.node(0).held().borrow()[&dealt.hash].table.is_none());
    assert_eq!(cluster.work(0).await.splits[0].table, TableState::Checked);

    // Only one peer remembers the split when the next is planned.
    let leaves = cluster.node(1).held().borrow()[&dealt.hash].description.leaves();
    let table = cluster.table_path(1, &dealt);
    cluster.node(1).destroy(dealt.hash).await.unwrap();
    assert!(cluster.files_of_splits(1).is_empty() && !table.exists());
    for position in [0, 2, 3] {
        cluster.stop(position).await;
        fs::remove_dir_all(cluster.folder(position)).unwrap();
        cluster.start(position).await;
    }
    let expected = UsedLeaves::from(vec![LeafRange::new(0, 127).unwrap(), leaves]);
    assert_eq!(cluster.confirmed_plan().await.splits[0].remembered, expected);
}

#[tokio::test]
async fn replaced_share_key_changes_the_code_and_gets_no_share() {
    let mut cluster = Cluster::new(small_key().record()).await;
    let dealt = deal_small(&cluster.confirmed_plan().await);
    let confirmed = cluster.keys_code(0);

    cluster.change(2, SplitAction::Cancel).await.unwrap();
    assert_ne!(cluster.keys_code(0), confirmed);
    assert_eq!(remedy(cluster.plan(Some(confirmed)).await), text!("splits.keysChanged"));
    assert!(cluster.plan(None).await.unwrap().recipients.is_empty());

    cluster.stop(3).await;
    let offline = text!("splits.noAnswer", operator = 4);
    assert_eq!(remedy(cluster.plan(Some(cluster.keys_code(0))).await), offline);

    let offer = cluster.offer(&dealt).await.unwrap();
    assert!(remedy(cluster.accept(2, offer).await).contains("encrypted for another key"));
    assert_eq!(cluster.files_of_splits(2), ["share-key"]);
}

// Shows: split-checked
#[tokio::test]
async fn signer_sees_no_split_that_differs_from_the_chain_or_the_cluster() {
    let cluster = Cluster::new(small_key().record()).await;
    let plan = cluster.confirmed_plan().await;
    let mismatch = |index: u64, reason: Mismatch| text!("splits.mismatch", index, reason);

    type Change = fn(&mut PlannedSplit);
    let cases: [(Change, String); 6] = [
        (|it| it.context.chain_id = 1, mismatch(9, Mismatch::Chain)),
        (
            |it| it.context.genesis_validators_root = Root::new([0; 32]),
            mismatch(9, Mismatch::Chain),
        ),
        (|it| it.context.operators.swap(1, 2), mismatch(9, Mismatch::Cluster)),
        (|it| it.context.threshold = 4, mismatch(9, Mismatch::Cluster)),
        (|it| it.context.validator = ValidatorPubkey::new([8; 48]), mismatch(9, Mismatch::Cluster)),
        (|it| it.context.validator_index = ValidatorIndex::new(8), mismatch(8, Mismatch::Key)),
    ];
    for (change, expected) in cases {
        let mut plan = plan.clone();
        change(&mut plan.splits[0]);
        assert_eq!(remedy(cluster.offer(&deal_small(&plan)).await), expected);
    }

    let mut forged = plan.clone();
    forged.splits[0].remembered.add(LeafRange::new(1 << 31, (1 << 31) + (1 << 28)));
    let refusal = remedy(cluster.offer(&deal_small(&forged)).await);
    assert_eq!(refusal, mismatch(9, Mismatch::UsedLeaves));
    assert_eq!(cluster.files_of_splits(0), ["share-key"]);

    let offer = cluster.offer(&deal_small(&plan)).await.unwrap();
    let (right, other) = (small_key().record(), TestKey::new(2, CHAIN_ID).record());
    for (record, reason) in [
        (None, Mismatch::Unregistered),
        (Some(KeyRecord { key: other.key, ..right }), Mismatch::Key),
        (Some(KeyRecord { vrf_root: other.vrf_root, ..right }), Mismatch::Key),
    ] {
        cluster.show("hearth", record);
        assert_eq!(remedy(cluster.accept(1, offer).await), mismatch(9, reason));
    }

    cluster.show("hearth", Some(right));
    fs::write(cluster.folder(1).join(FULL), "").unwrap();
    let full = text!("splits.diskFull", needed = 541, free = 1);
    assert_eq!(remedy(cluster.accept(1, offer).await), full);
    assert_eq!(cluster.files_of_splits(1), ["share-key"]);
    assert!(SplitFolder(&cluster.folder(1)).used().unwrap().keys().is_empty());
}

#[tokio::test]
async fn copied_offer_neither_displaces_the_real_one_nor_swaps_its_description() {
    let cluster = Cluster::new(small_key().record()).await;
    let plan = cluster.confirmed_plan().await;
    let dealt = deal_small(&plan);
    let offer = cluster.offer(&dealt).await.unwrap();

    let mut forged = cluster.node(0).state().offer.clone();
    forged.0[0].1.description.push(' ');
    cluster.node(3).update(|state| state.offer = forged);
    cluster.talk().await;
    let from = |view: SplitsView| Vec::from_iter(view.offers.iter().map(|offer| offer.from));
    assert_eq!(from(cluster.node(1).view()), [1, 4]);

    let declined = cluster.change(1, SplitAction::Decline { offer }).await.unwrap();
    assert!(declined.offers.is_empty());
    assert_eq!(cluster.node(0).view().offers[0].declined_by, [2]);
    assert_eq!(cluster.accept(1, offer).await.unwrap().splits[0].hash, dealt.hash);
    assert!(cluster.node(0).state().offer.parcel(dealt.hash, operator(1)).is_none());

    let canceled = cluster.change(0, SplitAction::Cancel).await.unwrap();
    assert_eq!(canceled.splits.len(), 1, "another operator has it");
    assert_eq!(remedy(cluster.accept(2, offer).await), text!("splits.notAsOffered"));
}

#[tokio::test]
async fn plan_is_refused_before_anything_is_created() {
    let mut cluster = Cluster::new(small_key().record()).await;
    cluster.show("hearth", None);
    assert_eq!(remedy(cluster.plan(None).await), text!("splits.unregistered"));

    cluster.show("charon", Some(small_key().record()));
    assert!(remedy(cluster.plan(None).await).contains("Hearth"));
    assert!(cluster.change(0, SplitAction::Start).await.is_err());
    assert!(!cluster.folder(0).join("splits").exists());

    cluster.show("hearth", Some(small_key().record()));
    cluster.public_network = Network::public().next();
    cluster.start(0).await;
    assert_eq!(remedy(cluster.plan(None).await), text!("splits.publicLifetime"));
}
