//! A split's life after its delivery: trial signatures, a renewal, and the end of the old share.

use std::sync::Weak;

use hearth_obol::wire::trial::TrialRequest;

use super::*;
use crate::splits::{DutyLoad, SplitUpkeep, TrialLink};

type Running = Vec<(Arc<SplitUpkeep>, TrialLink)>;

/// Starts each node's upkeep from its files, once it has all tables that it can get.
async fn start_upkeep(cluster: &Cluster) -> Running {
    let all = Arc::new(Mutex::new(Vec::<Weak<SplitUpkeep>>::new()));
    let mut running = Vec::new();
    for position in 0..4 {
        cluster.work(position).await;
        let (me, peers) = (operator(position as u8), Arc::clone(&all));
        let (upkeep, link) = SplitUpkeep::new(
            cluster.node(position),
            Box::new(move |peer, request| {
                let peer = peers.lock().unwrap()[peer.position()].upgrade();
                let request = TrialRequest::decode(&request).unwrap();
                Box::pin(async move { Some(peer?.answer(me, request).await.encode()) })
            }),
        );
        let upkeep = Arc::new(upkeep);
        all.lock().unwrap().push(Arc::downgrade(&upkeep));
        running.push((upkeep, link));
    }
    running
}

/// The epochs that the event loop is given for a split.
fn epochs(upkeep: &SplitUpkeep, split: &Dealt) -> Option<(u64, u64)> {
    upkeep.publish();
    let active = upkeep.active().borrow().clone();
    let found = active.0.iter().find(|active| active.description.sha256() == split.hash)?;
    Some((found.epochs.start.get(), found.epochs.end.get()))
}

/// Delivers a split for epochs 40 to 70.
async fn renew(cluster: &Cluster) -> Dealt {
    let plan = cluster.confirmed_plan().await;
    let lifetime = Lifetime { first_epoch: Epoch::new(40), ..LIFETIME };
    let mut used = plan.splits[0].remembered.clone();
    let leaves = Reservation::choose(lifetime, 8, &mut used, &mut StdRng::seed_from_u64(3));
    let new = deal(&plan, small_key(), None, leaves.unwrap());
    let offer = cluster.offer(&new).await.unwrap();
    for position in 1..4 {
        cluster.accept(position, offer).await.unwrap();
    }
    cluster.upload(&new).await.unwrap();
    new
}

// Shows: trial-signature, split-renewal
#[tokio::test]
async fn renewal_takes_over_once_every_quorum_has_signed_and_the_old_share_is_destroyed() {
    let (cluster, old) = Cluster::with_split().await;
    let nodes = start_upkeep(&cluster).await;
    let first = &nodes[0].0;
    assert_eq!(epochs(first, &old), Some((32, 62)), "it signs without a trial");

    // A new signer sits out, and a silent one isn't proven.
    for (is_silent, expected) in [(true, vec![1, 2, 3]), (false, vec![1, 2, 3, 4])] {
        nodes[3].1.load.send_replace(DutyLoad { is_silent, ..DutyLoad::default() });
        first.try_split(old.hash).await;
        first.publish();

        let view = cluster.node(0).view();
        let trial = view.last_trial.unwrap();
        let proven = trial.operators.iter().filter(|it| it.proven && it.sits_out);
        assert_eq!(Vec::from_iter(proven.map(|it| it.number)), expected);
        assert_eq!((view.splits[0].signing.is_ready, trial.can_sign), (!is_silent, false));
    }
    assert!(!first.try_split(old.hash).await.every_quorum_signs, "the slot's budget is used up");

    let new = renew(&cluster).await;
    let nodes = start_upkeep(&cluster).await;
    let both = |upkeep: &SplitUpkeep| [&old, &new].map(|split| epochs(upkeep, split));
    assert_eq!(both(&nodes[0].0), [Some((32, 62)), Some((62, 70))]);
    nodes[0].0.destroy_old_splits(Epoch::new(61)).await;

    // The trials carry the votes.
    for position in [0, 1, 2, 3] {
        assert!(nodes[position].0.try_split(new.hash).await.every_quorum_signs);
    }
    for (upkeep, _) in &nodes {
        upkeep.destroy_old_splits(Epoch::new(40)).await;
        upkeep.destroy_old_splits(Epoch::new(47)).await;
    }

    for (position, (upkeep, _)) in start_upkeep(&cluster).await.iter().enumerate() {
        assert_eq!(both(upkeep), [Some((32, 40)), Some((40, 70))]);
        upkeep.destroy_old_splits(Epoch::new(48)).await;
        assert_eq!(both(upkeep), [None, Some((40, 70))]);
        assert_eq!(SplitFolder(&cluster.folder(position)).splits().unwrap().len(), 1);
        assert!(!cluster.table_path(position, &old).exists());
    }
}

// Shows: split-renewal, foreign-leaf
#[tokio::test]
async fn late_vote_neither_destroys_the_old_share_at_once_nor_makes_its_leaves_foreign() {
    let (cluster, old) = Cluster::with_split().await;
    let new = renew(&cluster).await;
    let nodes = start_upkeep(&cluster).await;
    let first = &nodes[0].0;
    let leaves = first.active().borrow().0[0].cluster_leaves.clone();
    assert_eq!(leaves.len(), 2);

    // Only the first node votes for epoch 40, until the liar's vote in epoch 51 brings in the others.
    assert!(first.try_split(new.hash).await.every_quorum_signs);
    first.destroy_old_splits(Epoch::new(50)).await;
    for (from, epoch) in [(3, 0), (1, 40)] {
        let votes = [(new.hash, Epoch::new(epoch))].into();
        first.answer(operator(from), TrialRequest { votes, round: None }).await;
    }
    for (now, expected) in [(51, Some((32, 40))), (58, Some((32, 40))), (59, None)] {
        first.destroy_old_splits(Epoch::new(now)).await;
        assert_eq!(epochs(first, &old), expected, "epoch {now}");
    }

    let active = start_upkeep(&cluster).await[0].0.active().borrow().clone();
    assert_eq!((active.0.len(), &active.0[0].cluster_leaves), (1, &leaves));
}

// Shows: split-renewal
#[tokio::test]
async fn abandoned_split_gives_way_to_one_that_a_quorum_has_signed_with() {
    let cluster = Cluster::new(small_key().record()).await;
    let abandoned = deal_small(&cluster.confirmed_plan().await);
    cluster.offer(&abandoned).await.unwrap();
    let new = renew(&cluster).await;

    let nodes = start_upkeep(&cluster).await;
    let owner = &nodes[0].0;
    assert_eq!(epochs(owner, &new), Some((62, 70)));

    nodes[3].1.load.send_replace(DutyLoad { is_silent: true, ..DutyLoad::default() });
    assert!(!owner.try_split(new.hash).await.every_quorum_signs);
    assert_eq!(epochs(owner, &new), Some((40, 70)));

    // This stores the result, for the restart.
    owner.destroy_old_splits(Epoch::new(0)).await;
    assert_eq!(epochs(&start_upkeep(&cluster).await[0].0, &new), Some((40, 70)));
}
