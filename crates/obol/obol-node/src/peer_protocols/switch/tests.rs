//! Nodes whose key shares are replaced.

use hearth_cluster::{LostKeyShare, PreviousCluster, PreviousOperator, discard_changes};
use hearth_crypto::k1::NodeKey;
use hearth_files::state::SWITCH_STEPS;
use hearth_home::folder::{CHANGES, CLUSTERS};
use hearth_obol::enr::Enr;
use hearth_p2p::Event;
use hearth_slashing::{OpenedHistory, RollbackMarker, SigningGate, SigningReadiness};
use hearth_testkit::operator;
use hearth_types::Threshold;
use tokio::sync::mpsc;

use super::*;
use crate::peer_protocols::test_node::TestNode;

const NEW: LockHash = LockHash::new([9; 32]);
const LATER: LockHash = LockHash::new([10; 32]);

/// Data directory of operator 1 with a cluster.
pub(in crate::peer_protocols) struct Home {
    path: tempfile::TempDir,
    pub(in crate::peer_protocols) node: TestNode,
    results: mpsc::Receiver<ProtocolEvent>,
}

fn key(number: u8) -> NodeKey {
    NodeKey::from_bytes(&[number; 32]).unwrap()
}

impl Home {
    pub(in crate::peer_protocols) async fn new() -> Self {
        let (node, results) = TestNode::start().await;
        Self::with_node(node, results)
    }

    fn with_node(node: TestNode, results: mpsc::Receiver<ProtocolEvent>) -> Self {
        let home = Self { path: tempfile::tempdir().unwrap(), node, results };
        std::fs::create_dir_all(home.cluster()).unwrap();
        std::fs::write(home.cluster().join(LOCK), "{}").unwrap();
        home
    }

    pub(in crate::peer_protocols) fn cluster(&self) -> PathBuf {
        self.path.path().join(CLUSTERS).join("old")
    }

    pub(in crate::peer_protocols) fn installation(&self) -> Arc<Installation> {
        Arc::new(Installation::at(self.path.path().join("state")))
    }

    fn old(&self) -> OldCluster {
        let threshold = Threshold::default_for(4);
        OldCluster { lock: self.node.id, operators: self.node.operators.clone(), threshold }
    }

    fn open(&self, folder: &Path, cluster: OldCluster) -> SwitchBook {
        SwitchBook::in_folder(folder, &self.installation(), cluster, false)
    }

    /// Description of the cluster before a change in which operator 2 leaves.
    pub(in crate::peer_protocols) fn previous(&self, stopped: Option<Epoch>) -> PreviousCluster {
        let operator = |number: u8| PreviousOperator {
            record: Enr::create(&key(number)).text().to_owned(),
            number: Some(number).filter(|number| *number != 2),
        };
        PreviousCluster {
            lock: self.node.id,
            next: NEW,
            threshold: 3,
            operators: (1..=4).map(operator).collect(),
            was_member: true,
            stopped,
            client_cleared: false,
            lost: Vec::new(),
            changed_ms: 0,
            started_ms: None,
        }
    }

    /// Stores a cluster that was changed from the old one.
    pub(in crate::peer_protocols) fn changed(
        &self,
        subfolder: &str,
        stopped: Option<Epoch>,
    ) -> PathBuf {
        self.store(&format!("{subfolder}/new"), &self.previous(stopped))
    }

    /// Stores a change of the cluster `lock` that the operators began later.
    fn changed_later(&self, lock: LockHash) -> PathBuf {
        let previous = PreviousCluster { lock, next: LATER, changed_ms: 1, ..self.previous(None) };
        self.store(&format!("{CHANGES}/later"), &previous)
    }

    fn store(&self, place: &str, previous: &PreviousCluster) -> PathBuf {
        let folder = self.path.path().join(place);
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join(LOCK), "{}").unwrap();
        previous.write(&folder).unwrap();
        folder
    }

    /// Waits until the cluster has stopped, and returns the effect.
    async fn stopped(&mut self, book: &mut SwitchBook) -> Option<Effect> {
        loop {
            if let Some(ProtocolEvent::Switch(event @ SwitchEvent::Stopped(..))) =
                self.results.recv().await
            {
                return book.handle(event, &self.node.context());
            }
        }
    }
}

impl SwitchBook {
    /// Handles a reply with these steps, and acts on it.
    fn hear(&mut self, message: &[u8], home: &Home) {
        assert!(
            self.on_reply(operator(2), message, Duration::ZERO, &home.node.context()).is_none()
        );
        self.on_turn(&home.node.context());
    }

    /// Step of operator 1 in the change at this position.
    fn own_step(&self, position: usize) -> Option<SwitchStep> {
        self.after[position].steps.switch.switch().step_of(operator(0))
    }

    fn is_stopping(&self) -> bool {
        self.key_shares == KeyShares::Stopping
    }
}

/// Message in which these operators have completed a step.
pub(in crate::peer_protocols) fn steps(
    switch: &mut SignedSwitch,
    of: &[u8],
    step: SwitchStep,
) -> Vec<u8> {
    for number in of {
        switch.report(operator(*number - 1), &key(*number), step);
    }
    switch.write()
}

#[tokio::test]
async fn operator_without_the_new_files_stops_once_the_cluster_is_replaced() {
    let mut home = Home::new().await;
    let mut book = home.open(&home.cluster(), home.old());
    let now = next_epoch(home.node.context().spec);
    let mut others = SignedSwitch::new(home.old(), NEW, BTreeSet::new());
    let one = steps(&mut others, &[2], SwitchStep::Stopped(now));
    book.hear(&one, &home);
    assert!(!book.is_stopping());
    let two = steps(&mut others, &[3], SwitchStep::Stopped(now));
    book.hear(&two, &home);
    assert!(book.is_stopping());
    assert!(matches!(home.stopped(&mut book).await, Some(Effect::Restart(_))));
    let stored = Replacement::in_folder(&home.cluster()).unwrap();
    assert_eq!((stored.by, stored.share), (NEW, operator(0).share()));
    assert!(!home.cluster().join(LOCK).exists(), "no program starts it");
}

// Shows: older-backup
#[tokio::test]
async fn operator_without_the_new_files_reports_its_stop_until_another_one_knows_it() {
    let mut home = Home::new().await;
    let mut book = home.open(&home.cluster(), home.old());
    let now = next_epoch(home.node.context().spec);
    // This operator had agreed, and then restored an older backup.
    let mut others = home.previous(None).switch().unwrap();
    steps(&mut others, &[1], SwitchStep::Agreed(now));
    let message = steps(&mut others, &[3, 4], SwitchStep::Stopped(now));
    book.hear(&message, &home);
    let own = |book: &SwitchBook| book.own_step(0);
    assert_eq!(own(&book), Some(SwitchStep::Agreed(now)), "the old key share can still sign");
    assert!(matches!(home.stopped(&mut book).await, Some(Effect::Restart(_))));
    assert!(
        Replacement::in_folder(&home.cluster()).is_some() && !home.cluster().join(LOCK).exists()
    );
    assert!(own(&book).is_some_and(SwitchStep::is_stopped) && !book.has_reported_all());

    book.on_reply(operator(2), &message, Duration::ZERO, &home.node.context());
    assert!(book.awaits_confirmation(), "operator 3 has not received the step");
    assert_eq!(others.switch().starts_at(), None);
    let reported = book.after[0].steps.switch.write();
    assert_eq!(others.receive(&reported, now), Ok(true));
    assert!(others.switch().starts_at().is_some(), "the others complete the switch");
    book.on_reply(operator(2), &others.write(), Duration::ZERO, &home.node.context());
    assert!(!book.awaits_confirmation());
}

// Shows: leaving-operator
#[tokio::test]
async fn operator_that_leaves_reports_its_stop() {
    let mut home = Home::new().await;
    let mut book = home.open(&home.cluster(), home.old());
    let now = next_epoch(home.node.context().spec);
    // Operator 4 stays, but is offline.
    let mut others = SignedSwitch::new(home.old(), NEW, (1..4).map(operator).collect());
    book.hear(&steps(&mut others, &[2, 3], SwitchStep::Stopped(now)), &home);
    assert!(
        matches!(home.stopped(&mut book).await, Some(Effect::Restart(_)))
            && book.awaits_confirmation()
    );
    others.receive(&book.after[0].steps.switch.write(), now).unwrap();
    assert!(others.switch().starts_at().is_some());
    for (peer, awaits) in [(1, true), (1, true), (2, false)] {
        book.record_rejection(operator(peer));
        assert_eq!(book.awaits_confirmation(), awaits, "a dishonest operator can reject it");
    }
}

// Shows: leaving-operator
#[tokio::test]
async fn new_cluster_accepts_the_operator_that_left_only_while_it_waits() {
    let home = Home::new().await;
    let node = home.node.context();
    let now = next_epoch(home.node.context().spec);
    let folder = home.changed(CLUSTERS, Some(now));
    let mut known = home.previous(None).switch().unwrap();
    let operators = [1, 5, 3, 4].map(|number| key(number).public()).to_vec();
    for (stopped, guests) in [(&[1, 3][..], vec![key(2).public()]), (&[2], Vec::new())] {
        std::fs::write(
            folder.join(SWITCH_STEPS),
            steps(&mut known, stopped, SwitchStep::Stopped(now)),
        )
        .unwrap();
        let book = home
            .open(&folder, OldCluster { lock: NEW, operators: operators.clone(), ..home.old() });
        assert_eq!(book.departed_operator_keys(node.spec), guests);
    }
}

#[tokio::test]
async fn agreement_is_on_disk_before_it_is_sent_and_the_certificate_before_the_stop() {
    let mut home = Home::new().await;
    let change = home.changed(CHANGES, None);
    let now = next_epoch(home.node.context().spec);
    let mut book = home.open(&home.cluster(), home.old());
    let mut others = home.previous(None).switch().unwrap();
    let file = change.join(SWITCH_STEPS);
    book.receive(&steps(&mut others, &[1, 3, 4], SwitchStep::Ready), &home.node.context()).unwrap();
    std::fs::create_dir(&file).unwrap();
    for expected in [SwitchStep::Ready, SwitchStep::Agreed(now.saturating_add(2))] {
        book.update(SwitchesOnDisk::read(&home.cluster(), home.node.id), true);
        book.take_next_step(&home.node.context());
        assert_eq!(book.own_step(0), Some(expected));
        let _writable = std::fs::remove_dir(&file);
    }
    book.receive(&steps(&mut others, &[1, 3, 4], SwitchStep::Agreed(now)), &home.node.context())
        .unwrap();
    book.take_next_step(&home.node.context());
    assert!(home.stopped(&mut book).await.is_some());
    let stored = hearth_cluster::waiting_change_of(&home.cluster(), home.node.id).unwrap().switch;
    assert_eq!(stored.switch().agreed(), Some(now));
}

// Shows: agreed-switch
#[tokio::test]
async fn old_key_shares_stop_at_the_agreed_epoch_unless_the_change_is_gone() {
    let mut home = Home::new().await;
    let change = home.changed(CHANGES, None);
    let mut book = home.open(&home.cluster(), home.old());
    let known = |book: &SwitchBook| book.own_step(0);
    book.on_turn(&home.node.context());
    assert_eq!(known(&book), None, "it is not known whether the chain finalizes");
    let found =
        SwitchEvent::Found(Box::new(SwitchesOnDisk::read(&home.cluster(), home.node.id)), true);
    assert!(book.handle(found, &home.node.context()).is_none());
    book.on_turn(&home.node.context());
    assert_eq!(known(&book), Some(SwitchStep::Ready));

    let now = next_epoch(home.node.context().spec);
    let mut others = home.previous(None).switch().unwrap();
    let agreed = steps(&mut others, &[1, 3, 4], SwitchStep::Agreed(now));
    book.receive(&agreed, &home.node.context()).unwrap();
    let lock = std::fs::read(change.join(LOCK)).unwrap();
    std::fs::remove_file(change.join(LOCK)).unwrap();
    book.on_turn(&home.node.context());
    assert!(home.stopped(&mut book).await.is_none(), "there is no new cluster");
    assert!(home.cluster().join(LOCK).exists(), "the old one continues");

    std::fs::write(change.join(LOCK), lock).unwrap();
    book.key_shares = KeyShares::InUse;
    book.on_turn(&home.node.context());
    assert!(matches!(home.stopped(&mut book).await, Some(Effect::Restart(_))));
}

#[tokio::test]
async fn change_that_was_set_aside_continues_once_an_operator_follows_it() {
    let mut home = Home::new().await;
    home.changed(CHANGES, None);
    discard_changes(home.path.path(), home.node.id).unwrap();
    let mut book = home.open(&home.cluster(), home.old());
    let now = next_epoch(home.node.context().spec);
    let mut others = home.previous(None).switch().unwrap();
    let agreed = steps(&mut others, &[1, 3, 4], SwitchStep::Agreed(now));
    book.receive(&agreed, &home.node.context()).unwrap();
    book.on_turn(&home.node.context());
    assert!(!book.is_stopping(), "the old cluster continues");

    let stopped = steps(&mut others, &[3], SwitchStep::Stopped(now));
    book.receive(&stopped, &home.node.context()).unwrap();
    book.on_turn(&home.node.context());
    assert!(matches!(home.stopped(&mut book).await, Some(Effect::Restart(_))));
    assert_eq!(Replacement::in_folder(&home.cluster()).unwrap().by, NEW);
    assert!(book.own_step(0).is_some_and(SwitchStep::is_stopped) && !book.awaits_confirmation());
}

// Shows: interrupting-change
#[tokio::test]
async fn earlier_change_continues_after_a_later_one_only_if_it_replaces_the_cluster() {
    let mut home = Home::new().await;
    home.changed(CHANGES, None);
    home.changed_later(home.node.id);
    // The operators begin a third change.
    discard_changes(home.path.path(), home.node.id).unwrap();
    let mut book = home.open(&home.cluster(), home.old());
    let locks: Vec<LockHash> =
        book.after.iter().map(|later| later.steps.switch.new_lock()).collect();
    assert_eq!(locks, [NEW, LATER], "oldest first");

    let now = next_epoch(home.node.context().spec);
    let mut first = home.previous(None).switch().unwrap();
    steps(&mut first, &[1, 4], SwitchStep::Agreed(now));
    let one = steps(&mut first, &[3], SwitchStep::Stopped(now));
    book.receive(&one, &home.node.context()).unwrap();
    book.on_turn(&home.node.context());
    assert!(!book.is_stopping(), "the others may have stopped for the second change");

    let two = steps(&mut first, &[4], SwitchStep::Stopped(now));
    book.receive(&two, &home.node.context()).unwrap();
    book.on_turn(&home.node.context());
    assert!(matches!(home.stopped(&mut book).await, Some(Effect::Restart(_))));
    assert_eq!(Replacement::in_folder(&home.cluster()).unwrap().by, NEW);
}

#[tokio::test]
async fn operators_agree_on_another_change_only_after_the_new_key_shares_may_sign() {
    let home = Home::new().await;
    let node = home.node.context();
    let now = next_epoch(home.node.context().spec);
    let folder = home.changed(CLUSTERS, Some(now));
    home.changed_later(NEW);
    let mut known = home.previous(None).switch().unwrap();
    for (stopped, expected) in [(&[1, 3][..], None), (&[4], Some(SwitchStep::Ready))] {
        let stored = steps(&mut known, stopped, SwitchStep::Stopped(now));
        std::fs::write(folder.join(SWITCH_STEPS), stored).unwrap();
        let mut book = home.open(&folder, OldCluster { lock: NEW, ..home.old() });
        let found = SwitchEvent::Found(Box::new(SwitchesOnDisk::read(&folder, NEW)), true);
        assert!(book.handle(found, &node).is_none());
        book.on_turn(&node);
        let own = book.own_step(0);
        assert_eq!(own, expected, "operators {stopped:?} have stopped");
    }
}

#[tokio::test]
async fn switch_waits_until_the_validator_client_has_no_old_key_shares() {
    let home = Home::new().await;
    let change = home.changed(CHANGES, None);
    let mut book = SwitchBook::in_folder(&home.cluster(), &home.installation(), home.old(), true);
    for (client_cleared, step) in [(false, None), (true, Some(SwitchStep::Ready))] {
        PreviousCluster { client_cleared, ..home.previous(None) }.write(&change).unwrap();
        let found =
            SwitchEvent::Found(Box::new(SwitchesOnDisk::read(&home.cluster(), home.node.id)), true);
        assert!(book.handle(found, &home.node.context()).is_none());
        book.on_turn(&home.node.context());
        let known = book.own_step(0);
        assert_eq!(known, step, "confirmed by the owner: {client_cleared}");
    }
}

#[test]
fn no_switch_begins_during_the_trial_of_a_version() {
    let trial = UpdateTrial::default();
    assert!(has_passed_update_trial(Some(&trial)));
    trial.set_running(true);
    assert!(!has_passed_update_trial(Some(&trial)));
    assert!(!has_passed_update_trial(None));
}

// Shows: newer-backup
#[tokio::test]
async fn new_key_shares_wait_for_the_steps_of_the_others() {
    let home = Home::new().await;
    let now = next_epoch(home.node.context().spec);
    let folder = home.changed(CLUSTERS, Some(now));
    let mut book = home.open(&folder, OldCluster { lock: NEW, ..home.old() });
    let signs = |book: &SwitchBook, epoch: Epoch| {
        let mark = RollbackMarker::new(String::new(), 1, now);
        let history = OpenedHistory { gap: None, slashed: 0, mark };
        let mut check = SigningGate::new(4, Threshold::default_for(4), &history, now);
        check.set_first_epoch(book.first_epoch(home.node.context().spec));
        check
            .pending_fence_update(epoch, true)
            .into_iter()
            .for_each(|update| check.confirm_stored(update, epoch));
        !matches!(check.readiness(epoch), SigningReadiness::Waiting { .. })
    };
    book.on_turn(&home.node.context());
    let later = now.saturating_add(5);
    assert!(!signs(&book, later), "the others may still use their old key shares");
    let mut others = home.previous(None).switch().unwrap();
    let stopped = steps(&mut others, &[3, 4], SwitchStep::Stopped(now));
    book.receive(&stopped, &home.node.context()).unwrap();
    assert!(signs(&book, later) && !signs(&book, now.next()));
    assert_eq!(book.surviving_share_counts().collect::<Vec<_>>(), [(home.node.id, 4)]);
    let asked = book.steps_of(home.node.id).unwrap();
    assert!(asked.switch().is_replaced(), "an operator that was offline learns of it");
}

#[tokio::test]
async fn new_key_shares_do_not_wait_for_a_lost_one() {
    let home = Home::new().await;
    let node = home.node.context();
    let now = next_epoch(home.node.context().spec);
    let folder = home.changed(CLUSTERS, Some(now));
    let open = || home.open(&folder, OldCluster { lock: NEW, ..home.old() });
    let mut running = open();
    let mut known = home.previous(None).switch().unwrap();
    let now_ms = clock::now().get();
    let ahead_ms = clock::now().get() + 3_600_000;
    for (stopped, confirmed_ms, awaited) in [
        (1, None, &[3, 4][..]),
        // A wrong confirmation must not be enough.
        (1, Some(now_ms), &[3]),
        (3, None, &[4]),
        // The clock was ahead.
        (3, Some(ahead_ms), &[4]),
        (3, Some(now_ms), &[]),
    ] {
        let stored = steps(&mut known, &[stopped], SwitchStep::Stopped(now));
        std::fs::write(folder.join(SWITCH_STEPS), &stored).unwrap();
        let lost = confirmed_ms
            .map(|confirmed_ms| LostKeyShare { share: operator(3).share(), confirmed_ms });
        let lost = lost.into_iter().collect();
        PreviousCluster { lost, ..home.previous(Some(now)) }.write(&folder).unwrap();
        running.receive(&stored, &node).unwrap();
        let found = SwitchEvent::Found(Box::new(SwitchesOnDisk::read(&folder, NEW)), true);
        assert!(running.handle(found, &node).is_none());
        let mut restarted = open();
        for book in [&mut running, &mut restarted] {
            book.on_minute(&node);
            assert_eq!(
                book.awaited_operators(),
                awaited,
                "operator {stopped} has stopped, confirmed: {confirmed_ms:?}"
            );
            let starts = book.before[0].starts_at(node.spec);
            assert!(if awaited.is_empty() { starts > Some(now.next()) } else { starts.is_none() });
        }
    }
}

#[tokio::test]
async fn stopped_operator_waits_until_its_peers_have_replied() {
    let [(node, _events), (_peer, mut received)] =
        TestNode::pair((SWITCH_PROTOCOL, SWITCH_FRAME_BYTES)).await;
    let home = Home::with_node(node, mpsc::channel(1).1);
    home.changed(CHANGES, None);
    let mut book = home.open(&home.cluster(), home.old());
    let effect = book.handle(SwitchEvent::Stopped(NEW, Ok(())), &home.node.context());
    assert!(matches!(effect, Some(Effect::Restart(_))) && !book.awaits_replies());
    book.on_turn(&home.node.context());
    let reply = loop {
        if let Event::Request { reply, .. } = received.recv().await.unwrap() {
            break reply;
        }
    };
    assert!(book.awaits_replies(), "operator 2 has not replied");
    reply.send(vec![0]);
    book.wait_for_replies().await;
    assert!(book.has_reported_all());
    let mut others = home.previous(None).switch().unwrap();
    let step = steps(&mut others, &[3], SwitchStep::Stopped(next_epoch(home.node.context().spec)));
    book.receive(&step, &home.node.context()).unwrap();
    assert!(
        !book.awaits_replies() && !book.has_reported_all(),
        "the next round sends the step of operator 3"
    );
}

#[tokio::test]
async fn steps_are_repeated_every_minute_while_the_new_key_shares_wait() {
    let [(node, _events), _peer] = TestNode::pair((SWITCH_PROTOCOL, SWITCH_FRAME_BYTES)).await;
    let home = Home::with_node(node, mpsc::channel(1).1);
    let node = home.node.context();
    let now = next_epoch(home.node.context().spec);
    let folder = home.changed(CLUSTERS, Some(now));
    let mut known = home.previous(None).switch().unwrap();
    for (stopped, repeats) in [(&[1, 3][..], true), (&[4], false)] {
        let stored = steps(&mut known, stopped, SwitchStep::Stopped(now));
        std::fs::write(folder.join(SWITCH_STEPS), stored).unwrap();
        let mut book = home.open(&folder, OldCluster { lock: NEW, ..home.old() });
        let requests = node.tasks.len();
        book.on_minute(&node);
        assert_eq!(node.tasks.len() > requests, repeats, "operators {stopped:?} have stopped");
    }
}

#[tokio::test]
async fn destroyed_key_shares_are_known_after_a_restart() {
    let home = Home::new().await;
    let from = next_epoch(home.node.context().spec);
    let folder = home.changed(CLUSTERS, Some(from));
    let cluster = home.node.id;
    let share = operator(0).share();
    for destroyed in [false, true] {
        let replacement = Replacement { cluster, share, by: NEW, from, destroyed };
        replacement.store(&home.cluster(), &home.installation()).unwrap();
        let book = home.open(&folder, OldCluster { lock: NEW, ..home.old() });
        assert_eq!(*book.destroyed().borrow(), if destroyed { vec![cluster] } else { Vec::new() });
    }
}
