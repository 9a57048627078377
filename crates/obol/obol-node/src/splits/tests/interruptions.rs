//! Handovers that are canceled, or interrupted by a crash.

use hearth_obol::wire::splits::SplitRequest;

use super::*;
use crate::splits::last_share;

#[tokio::test]
async fn cancel_destroys_a_split_that_nobody_else_has_but_keeps_its_leaves_used() {
    let cluster = Cluster::new(small_key().record()).await;
    cluster.offer(&deal_small(&cluster.confirmed_plan().await)).await.unwrap();
    let used = cluster.plan(None).await.unwrap().splits.remove(0).remembered;
    assert_eq!(used.count(), 128 + 35);

    assert!(cluster.change(0, SplitAction::Cancel).await.unwrap().splits.is_empty());
    assert_eq!(cluster.files_of_splits(0), [""; 0]);
    assert_eq!(cluster.plan(None).await.unwrap().splits[0].remembered, used);
}

#[tokio::test]
async fn cancel_keeps_a_split_that_a_peer_may_be_accepting() {
    let cluster = Cluster::new(small_key().record()).await;
    let dealt = deal_small(&cluster.confirmed_plan().await);
    cluster.offer(&dealt).await.unwrap();
    let owner = cluster.node(0);
    let request = SplitRequest::Parcel(dealt.hash).encode(owner.node.members.id);
    assert!(owner.answer(hearth_testkit::operator(1), &request).await.is_some());

    assert_eq!(cluster.change(0, SplitAction::Cancel).await.unwrap().splits.len(), 1);
}

#[tokio::test]
async fn restart_finishes_a_handover_that_stopped_before_the_share_key_was_destroyed() {
    let mut cluster = Cluster::new(small_key().record()).await;
    let dealt = deal_small(&cluster.confirmed_plan().await);
    let read_key = |position| SplitFolder(&cluster.folder(position)).share_key().unwrap().unwrap();
    let keys = [read_key(0), read_key(1)];
    let offer = cluster.offer(&dealt).await.unwrap();
    cluster.accept(1, offer).await.unwrap();

    // These are the files just after the split has been stored.
    let mut unfinished = cluster.node(0).state().offer.clone();
    unfinished.0[0].1.own_share = Some(dealt.split.shares[0].clone());
    unfinished.write(&cluster.folder(0)).unwrap();
    for (position, key) in keys.iter().enumerate() {
        SplitFolder(&cluster.folder(position)).store_share_key(key).unwrap();
        last_share::write(&cluster.folder(position), dealt.hash).unwrap();
        cluster.start(position).await;
        assert!(cluster.node(position).view().offers.is_empty());
    }

    cluster.talk().await;
    let split = hex::encode(dealt.hash.as_bytes()) + ".json";
    assert_eq!(cluster.files_of_splits(1), [split]);
    assert!(SplitFolder(&cluster.folder(0)).share_key().unwrap().is_none());
    assert_eq!(cluster.accept(2, offer).await.unwrap().splits[0].hash, dealt.hash);
}
