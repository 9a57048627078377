//! Announcements of the deposits of this node.

use DepositProgress::{Made, Making, NotMade};
use hearth_api::deposit::{DepositStep, DepositWord};
use hearth_crypto::PublicKey;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_types::{
    ChainSpec, Epoch, ForkName, ForkSchedule, ForkVersion, GWEI_PER_ETH, Root, ScheduledFork, Slot,
    UnixMillis,
};
use tokio::sync::watch;

use super::*;
use crate::deposit::tests::{PLAN, after_stray_deposit, hand_out};
use crate::service::verdict::DepositSource;
use crate::service::watched::DepositOnChain;

const CLUSTER: ClusterId = ClusterId::new([1; 32]);

// Shows: announcement-lasts
#[tokio::test]
async fn author_renews_an_announcement_after_a_stray_deposit_and_ends_it_with_its_own() {
    let folder = tempfile::tempdir().unwrap();
    let service = StakeService::new(
        folder.path(),
        SlowHost { plan: Some(PLAN.clone()), ..SlowHost::default() },
    );
    let mut memory = Memory::default();
    let mut book = Book::default();
    hand_out(&mut book, None).unwrap();
    service.store(&mut memory, book).await.unwrap();
    // As after a failed announcement, or with the book of an earlier version.
    service.update_announcements(&mut memory, [CLUSTER].into()).await;
    assert_eq!(take_announced(&service), [(Making, 1)]);

    service.update_announcements(&mut memory, [CLUSTER].into()).await;
    assert_eq!(take_announced(&service), [], "nothing has changed");

    let request = &mut memory.book.as_mut().unwrap().requests[0];
    *request = after_stray_deposit(request);
    service.update_announcements(&mut memory, [CLUSTER].into()).await;
    assert_eq!(take_announced(&service), [(Making, 2)]);

    // The announcement is stored, so a node that has restarted still ends it.
    let mut memory = Memory::default();
    service.load_book(&mut memory).await.unwrap();
    memory.book.as_mut().unwrap().requests[0].stage = RequestStage::Queued;
    for expected in [vec![(NotMade, 0)], Vec::new()] {
        service.update_announcements(&mut memory, [CLUSTER].into()).await;
        assert_eq!(take_announced(&service), expected);
    }
}

#[test]
fn announcement_warns_a_payer_before_any_status_has_shown_it() {
    let folder = tempfile::tempdir().unwrap();
    let service = StakeService::new(folder.path(), SlowHost::default());
    let notes = watch::Sender::new(Vec::new());
    service.deposits.start(CLUSTER, 1, notes.subscribe());
    let source = DepositSource::Cluster(CLUSTER, PLAN.clone());

    for (seat, expected) in [
        (2, text!("stake.warning.announced", name = "Operator 2")),
        (1, text!("payment.announced")),
    ] {
        notes.send_replace(vec![(DepositWord { seat, made: true, at_ms: 7 }, Gwei::new(0))]);
        let warnings = service.untracked_deposit_warnings(
            &service.deposits.for_cluster(CLUSTER),
            &source,
            &Book::default(),
        );
        assert_eq!(warnings, [expected]);
    }
}

/// Step of the owner or of the chain.
#[derive(Clone, Copy, Debug)]
enum Event {
    Transaction,
    File,
    Done,
    Undo,
    Reaches(RequestStage),
}

// Shows: announcement-lasts
#[tokio::test]
async fn deposit_that_can_still_arrive_is_announced_after_any_three_events() {
    use Event::{Done, File, Reaches, Transaction, Undo};
    let all = [
        Transaction,
        File,
        Done,
        Undo,
        Reaches(RequestStage::Accepted),
        Reaches(RequestStage::Queued),
    ];
    for number in 0..all.len().pow(3) {
        let events = [0, 1, 2].map(|place| all[number / all.len().pow(place) % all.len()]);
        let folder = tempfile::tempdir().unwrap();
        let mut announced = (NotMade, Gwei::new(0));
        let mut waits_outside = false;
        for event in events {
            // The node restarts before each.
            let host = SlowHost { plan: Some(PLAN.clone()), ..SlowHost::default() };
            host.ends_check.notify_one();
            let service = StakeService::new(folder.path(), host);
            let before = service.load_book(&mut *service.memory.lock().await).await.unwrap();
            let files = || before.requests.iter().filter(|it| it.file.is_some());
            match event {
                Done => waits_outside |= files().count() == 0,
                Undo => waits_outside &= files().any(|it| it.stage == RequestStage::Prepared),
                _ => {}
            }
            let book = Box::pin(apply(&service, before.clone(), event)).await;

            announced = service.host.announced.lock().unwrap().pop().unwrap_or(announced);
            let can_arrive =
                waits_outside || book.requests.iter().any(|it| it.stage.blocks_another());
            assert_eq!(
                announced.0 != NotMade && announced.1.get() > 0,
                can_arrive,
                "{events:?} at {event:?}"
            );
        }
    }
}

#[tokio::test]
async fn undo_takes_back_the_word_of_the_owner_before_a_file_that_is_sent() {
    let folder = tempfile::tempdir().unwrap();
    let service = StakeService::new(
        folder.path(),
        SlowHost { plan: Some(PLAN.clone()), ..SlowHost::default() },
    );
    service.host.ends_check.notify_one();
    let mut book = Book::default();
    for event in [Event::Done, Event::File, Event::Done, Event::Undo] {
        book = Box::pin(apply(&service, book, event)).await;
    }
    assert_eq!((book.outside.len(), book.requests.len()), (0, 2));
    assert_eq!(take_announced(&service).pop(), Some((Made, 1)));
}

#[tokio::test]
async fn deposit_that_is_reported_while_the_first_one_settles_is_that_one() {
    let folder = tempfile::tempdir().unwrap();
    let service = StakeService::new(
        folder.path(),
        SlowHost { plan: Some(PLAN.clone()), ..SlowHost::default() },
    );
    service.deposits.start(CLUSTER, 1, watch::channel(Vec::new()).1).set(DepositOnChain {
        step: DepositStep::Settling { validators: 2 },
        lowest_stake: Gwei::new(GWEI_PER_ETH),
        ..DepositOnChain::default()
    });

    service.host.ends_check.notify_one();
    Box::pin(service.announce_deposit(CLUSTER, Made)).await.unwrap();
    let announced = service.host.announced.lock().unwrap();
    assert_eq!(
        *announced,
        [0, 1].map(|gwei| (Made, Gwei::new(gwei))),
        "without a beacon node, it stays unproven"
    );
}

async fn apply(service: &StakeService<SlowHost>, mut book: Book, event: Event) -> Book {
    match event {
        Event::Transaction => drop(hand_out(&mut book, None)),
        Event::File => {
            drop(hand_out(&mut book, Some(hearth_api::payment::FileReceiver::Launchpad)))
        }
        Event::Reaches(stage) => {
            book.requests.iter_mut().for_each(|it| it.stage = it.stage.max(stage))
        }
        Event::Done | Event::Undo => {}
    }
    book.requests.iter_mut().for_each(|it| it.changed_ms = clock::now().get());
    service.store(&mut *service.memory.lock().await, book).await.unwrap();
    match event {
        Event::Done => service.announce_deposit(CLUSTER, Made).await.unwrap(),
        Event::Undo => drop(service.announce_deposit(CLUSTER, NotMade).await),
        _ => {}
    }
    let mut memory = service.memory.lock().await;
    service.update_announcements(&mut memory, [CLUSTER].into()).await;
    service.load_book(&mut memory).await.unwrap()
}

#[tokio::test]
async fn deposit_undo_during_deposit_done_has_the_last_word() {
    let folder = tempfile::tempdir().unwrap();
    let home = create(folder.path(), 1, Vec::new());
    let member = hearth_cluster::ClusterMember::without_shares(
        &hearth_home::folder::DataFolder::open(&home).unwrap(),
        &hearth_cluster::VerifyOptions::default(),
        |_| {},
    );
    let plan = member.unwrap().stake;
    let beacon = with_first_deposit(&plan, &home.join("deposit-data-1eth.json")).await;
    let urls = [beacon.url().parse().unwrap()];
    let (beacons, _) =
        hearth_beacon::connect(&urls, hearth_beacon::Timeouts::default(), |_| {}).await.unwrap();
    let beacons = Arc::new(beacons);

    // The status lacks the first deposit, so the check corrects the stake of the announcement.
    for (is_undone, expected) in
        [(false, [(Made, 0), (Made, 1)]), (true, [(Made, 0), (NotMade, 0)])]
    {
        let host = SlowHost {
            beacons: Some(beacons.clone()),
            plan: Some(plan.clone()),
            ..SlowHost::default()
        };
        let node = tempfile::tempdir().unwrap();
        let service = StakeService::new(node.path(), host);
        let meanwhile = async {
            service.host.is_checking.notified().await;
            if is_undone {
                Box::pin(service.announce_deposit(CLUSTER, NotMade)).await.unwrap();
            }
            service.host.ends_check.notify_one();
        };
        let (done, ()) = tokio::join!(Box::pin(service.announce_deposit(CLUSTER, Made)), meanwhile);
        assert_eq!((done, take_announced(&service)), (Ok(()), expected.to_vec()));
    }
}

/// Announcements since the last call, with their stakes in ETH.
fn take_announced(service: &StakeService<SlowHost>) -> Vec<(DepositProgress, u64)> {
    let announced = std::mem::take(&mut *service.host.announced.lock().unwrap());
    announced.into_iter().map(|(progress, stake)| (progress, stake.get() / GWEI_PER_ETH)).collect()
}

/// Beacon node of a new chain with the plan's fork version, whose genesis has the deposits of this
/// file.
async fn with_first_deposit(plan: &StakePlan, file: &Path) -> Server {
    let genesis = UnixMillis::new(clock::now().get() / 1_000 * 1_000);
    let spec = ChainSpec::new(genesis, Root::new([7; 32]), 12_000, 32, forks_from(plan.genesis()))
        .unwrap();

    let keys =
        plan.validators().into_iter().map(|key| PublicKey::from_bytes(key.as_bytes()).unwrap());
    let chain = SharedChain::new(Chain::new(spec, keys.collect()));
    chain.deposits().expect(plan.validators());
    chain.deposits().take_file(&std::fs::read(file).unwrap(), Slot::new(0)).unwrap();
    Server::start(chain).await.unwrap()
}

pub(super) fn forks_from(genesis: ForkVersion) -> ForkSchedule {
    let fork = |name: ForkName| {
        let later = ForkVersion::new([u8::try_from(name.number()).unwrap(); 4]);
        let version = if name == ForkName::Phase0 { genesis } else { later };
        ScheduledFork { name, version, epoch: Epoch::new(0) }
    };
    let forks =
        ForkName::ALL.into_iter().filter(|name| *name <= ForkName::Fulu).map(fork).collect();
    ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap()
}
