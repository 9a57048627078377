//! Registrations of a cluster's validators, from the first check to their removal.

use hearth_home::Installation;
use hearth_monitor::metrics::Registered;
use hearth_monitor::status::{StatusEvent, StatusSender};
use hearth_signer_process::{Chain, Check, Message, OpenHistory, Refusal, Resume};
use hearth_slashing::SigningRefusal;
use hearth_ssv::contract::ClusterSnapshot;
use hearth_ssv_owner::commands::KeysharesFile;
use hearth_testkit::chain_spec;
use hearth_types::{
    AttestationData, Checkpoint, CommitteeIndex, ContractLog, Epoch, ForkName, LockHash, Root, ShareIndex,
    Slot, UnixMillis,
};
use tempfile::TempDir;

use super::*;
use crate::SignerPlace;
use crate::signing::{SigningCluster, SigningThread};
use crate::ssv_world::logs::{network, validator_added, validator_removed};
use crate::ssv_world::{Contract, IDS, owner, serve, split};
use hearth_home::RollbackMarkerFile;

const CLUSTER: LockHash = LockHash::new([1; 32]);

/// Folder of a cluster with two validators, and the chain.
struct Home {
    folder: TempDir,
    contract: Arc<Mutex<Contract>>,
    url: String,
    file: KeysharesFile,
}

/// Part of a running node.
struct Node {
    watch: SsvWatch,
    thread: SigningThread,
    told: mpsc::Receiver<StatusEvent>,
    _heard: mpsc::Receiver<TaskResult>,
}

impl Home {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let contract = Arc::new(Mutex::new(Contract::new()));
        let url = serve(&contract);
        let file = split(folder.path(), "keyshares.json", (2, 0));
        Self { folder, contract, url, file }
    }

    fn validator(&self, position: usize) -> ValidatorPubkey {
        self.file.validators()[position].validator()
    }

    fn change(&self, change: impl FnOnce(&mut Contract)) {
        change(&mut self.contract.lock().unwrap());
    }

    fn emit(&self, log: ContractLog) {
        self.change(|contract| contract.emit(vec![log]));
    }

    /// Registers a validator with its key shares.
    fn register(&self, position: usize) {
        let shares = &self.file.validators()[position];
        let validator = shares.validator();
        let data = shares.data().to_bytes();
        let values = (&IDS[..], &validator.as_bytes()[..], &data[..]);
        self.emit(validator_added(owner().account(), values, &ClusterSnapshot::NEW));
    }

    fn remove(&self, position: usize) {
        let validator = self.validator(position);
        let values = (&IDS[..], &validator.as_bytes()[..]);
        self.emit(validator_removed(owner().account(), values, &ClusterSnapshot::NEW));
    }

    async fn start(&self) -> Node {
        let mut spec = chain_spec(ForkName::Electra, 32);
        // Before genesis nothing is due, so that no check waits for the quiet part of a slot.
        spec.genesis_time = UnixMillis::new(u64::MAX);
        let spec = Arc::new(spec);
        let folder = self.folder.path();
        let installation = Installation::at(folder.join("state"));
        let marker = RollbackMarkerFile::of(&installation, CLUSTER, ShareIndex::new(1).unwrap()).unwrap();
        let (driver, heard) = mpsc::channel(64);
        let place = SignerPlace { installation: Arc::new(installation), program: None, in_node: false };
        let thread = SigningThread::start(&place, folder).unwrap();
        let registered = recall_registered(folder);
        let epoch = Epoch::default();
        let now = UnixMillis::default();
        let request = OpenHistory {
            chain: Chain::from(&*spec),
            marker: None,
            knows_previous: false,
            epoch,
            now,
            registered,
        };
        let cluster = SigningCluster { results: driver.clone(), marker, spec: Arc::clone(&spec) };
        thread.open_history(request, cluster).await.unwrap().unwrap();
        let (events, told) = StatusSender::new();
        let watch = SsvWatch {
            source: (network(), self.url.clone()),
            folder: folder.to_owned(),
            validators: [self.validator(0), self.validator(1)].into(),
            spec,
            signing: thread.others(),
            driver,
            events: events.of(CLUSTER),
            metrics: Registered::default().cluster(CLUSTER, "four"),
            removal: Duration::ZERO,
            found: Mutex::default(),
        };
        Node { watch, thread, told, _heard: heard }
    }
}

impl Node {
    /// Validators that stay stopped if the owner resumes all.
    async fn stopped_after_resume(&self) -> BTreeSet<ValidatorPubkey> {
        self.thread.request(Resume { slashed: 0 }).await.unwrap().unwrap();
        let checkpoint = Checkpoint { epoch: Epoch::default(), root: Root::new([2; 32]) };
        let vote = AttestationData {
            slot: Slot::new(1),
            index: CommitteeIndex::new(0),
            beacon_block_root: Root::new([3; 32]),
            source: checkpoint,
            target: checkpoint,
        };
        let votes = self.watch.validators.iter().map(|validator| (*validator, Message::Vote(vote)));
        let refusals = self.thread.request(Check(votes.collect())).await.unwrap();
        let stopped = refusals
            .into_iter()
            .filter(|(_, refusal)| *refusal == Refusal::Rule(SigningRefusal::SignsElsewhere));
        stopped.map(|(validator, _)| validator).collect()
    }

    async fn stop(self) {
        let Self { watch, thread, .. } = self;
        drop(watch);
        thread.close().await.unwrap();
    }
}

// Shows: ssv-registered
#[tokio::test]
async fn registered_validator_stays_stopped_across_restarts_until_it_is_removed() {
    let home = Home::new();
    let node = home.start().await;
    node.watch.check().await.unwrap();
    assert!(node.stopped_after_resume().await.is_empty());
    home.register(0);
    node.watch.check().await.unwrap();
    assert_eq!(node.stopped_after_resume().await, [home.validator(0)].into());
    node.stop().await;

    // The first check after this start fails, so only the saved list can stop the validator.
    home.change(|contract| contract.chain_id = 1);
    let node = home.start().await;
    assert!(node.watch.check().await.is_err());
    assert_eq!(node.stopped_after_resume().await, [home.validator(0)].into());

    home.change(|contract| {
        contract.chain_id = 560_048;
        contract.requested.clear();
    });
    home.register(1);
    home.remove(0);
    node.watch.check().await.unwrap();
    assert_eq!(node.stopped_after_resume().await, [home.validator(1)].into());
    let first = home.contract.lock().unwrap().requested.iter().map(|(from, _)| *from).min();
    assert!(first > Some(240_000), "it continues from where it stopped: {first:?}");
    node.stop().await;
}

// Shows: ssv-registered
#[tokio::test]
async fn removed_validator_is_not_resumed_while_its_operators_may_sign() {
    let home = Home::new();
    let mut node = home.start().await;
    node.watch.removal = REMOVAL;
    home.register(0);
    node.watch.check().await.unwrap();
    home.remove(0);
    node.watch.check().await.unwrap();
    assert_eq!(node.stopped_after_resume().await, [home.validator(0)].into());
    node.watch.removal = Duration::ZERO;
    node.watch.check().await.unwrap();
    assert!(node.stopped_after_resume().await.is_empty());
    node.stop().await;
}

// Shows: ssv-registered
#[test]
fn registration_is_found_before_operators_sign() {
    let eight_blocks = Duration::from_secs(8 * 12);
    assert!(PAUSE < eight_blocks, "{PAUSE:?}");
}

// Shows: ssv-unread
#[tokio::test]
async fn stopped_validators_wait_for_the_first_check() {
    let home = Home::new();
    let node = home.start().await;
    home.register(0);
    node.watch.check().await.unwrap();
    node.stop().await;
    home.remove(0);

    // An earlier version of Hearth has no such file.
    std::fs::remove_file(home.folder.path().join("ssv-validators.json")).unwrap();
    let mut node = home.start().await;
    assert_eq!(node.stopped_after_resume().await, [home.validator(0)].into());
    node.watch.check().await.unwrap();
    assert!(node.stopped_after_resume().await.is_empty());
    let told = node.told.try_recv();
    assert!(matches!(told, Ok(StatusEvent::Cluster(id, ClusterEvent::SsvRead(true))) if id == CLUSTER));
    node.stop().await;
}

#[tokio::test]
async fn registration_in_a_replaced_block_does_not_count() {
    let home = Home::new();
    let node = home.start().await;
    home.register(0);
    node.watch.check().await.unwrap();
    assert_eq!(node.stopped_after_resume().await.len(), 1);
    home.change(|contract| contract.replace_blocks(1));
    node.watch.check().await.unwrap();
    assert!(node.stopped_after_resume().await.is_empty());
    node.stop().await;
}

type Fault = fn(&mut Contract);

#[tokio::test]
async fn execution_client_that_is_behind_or_lies_changes_nothing() {
    let home = Home::new();
    let node = home.start().await;
    home.register(0);
    node.watch.check().await.unwrap();
    home.remove(0);
    let faults: [(&str, Fault); 4] = [
        ("an hour behind", |contract| contract.age_ms = 3_600_000),
        ("events in the wrong order", |contract| contract.is_unordered = true),
        ("another chain", |contract| contract.chain_id = 1),
        ("no old events", |contract| contract.logs.clear()),
    ];
    let good = home.contract.lock().unwrap().clone();
    for (name, fault) in faults {
        home.change(fault);
        assert!(node.watch.check().await.is_err(), "{name}");
        assert_eq!(node.stopped_after_resume().await.len(), 1, "{name}");
        home.change(|contract| *contract = good.clone());
    }
    node.watch.check().await.unwrap();
    assert!(node.stopped_after_resume().await.is_empty(), "the removal counts");
    node.stop().await;
}

#[tokio::test]
async fn events_without_counts_keep_guarding_until_a_new_read_is_complete() {
    let home = Home::new();
    let node = home.start().await;
    home.register(0);
    home.change(|contract| contract.advance_days(1));
    node.watch.check().await.unwrap();
    // As an earlier version wrote it.
    let path = home.folder.path().join(WATCHED_EVENTS);
    let mut saved: serde_json::Map<_, _> = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    saved.retain(|field, _| !["operator_count", "cluster_counts", "compared"].contains(&field.as_str()));
    std::fs::write(&path, serde_json::to_vec(&saved).unwrap()).unwrap();
    home.change(|contract| contract.lost.extend(contract.logs.last().map(|log| log.block.number)));

    home.register(1);
    assert!(node.watch.check().await.unwrap_err().is_of_history());
    assert_eq!(node.stopped_after_resume().await.len(), 2);
    home.change(|contract| contract.lost.extend(contract.logs.first().map(|log| log.block.number)));
    assert!(node.watch.read_again().await.unwrap_err().is_of_history());
    assert_eq!(node.stopped_after_resume().await.len(), 2, "a read with a gap removes none");

    home.change(|contract| contract.lost.clear());
    home.remove(0);
    node.watch.read_again().await.unwrap();
    node.watch.check().await.unwrap();
    assert_eq!(node.stopped_after_resume().await, [home.validator(1)].into());
    node.stop().await;
}
