//! Four operators form a cluster through the API of the app. Then they change who holds its key,
//! while it continues: one operator is replaced, one leaves, all others get new key shares, and one
//! joins. In the end, the old key shares are worthless.

#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "helpers of a test fail and print as tests do"
)]

use std::time::Instant;

use hearth_api::commands::DutiesRequest;
use hearth_api::deposit::{DepositRequest, DepositStep};
use hearth_api::duty::{DutyRecord, Mark};
use hearth_api::forming::{Forming, FormingStage, LeaveFormingRequest, PlanChangeRequest};
use hearth_api::keys::{DestroyOldSharesRequest, KeysReply, KeysRequest, OldKeyShare};
use hearth_sim::http::{Server, SharedChain};
use hearth_testkit::LATE;
use hearth_tests::{BURN_ADDRESS, TIMEOUT, free_ports, growing_pause, wait_for_view};
use hearth_types::{LockHash, Slot, ValidatorIndex};

use crate::forming::{Lobby, Owner, new_node, serve};

/// Cluster that attests while its operators change it. Sam plans each change.
struct RunningCluster {
    lobby: Lobby,
    chain: SharedChain,
    beacon: Server,
    /// Lock of the latest cluster.
    cluster: LockHash,
}

impl RunningCluster {
    /// Starts the node of a new operator, who gets a port with the plan.
    async fn welcome(&mut self, name: &str) {
        let started = new_node(self.lobby.place.path().join(name));
        let mut owner = Owner::from_running(started, 0).await;
        owner.follow(&self.beacon).await;
        self.lobby.all.push(owner);
    }

    /// Plans a change, and lets the others accept their invitations. A new operator is the last
    /// one. Those who leave are not among the friends anymore.
    async fn plan(&mut self, leaving: &[u8], joins: bool) {
        let all = &mut self.lobby.all;
        // The cluster uses the other ports.
        let ports = free_ports(all.len());
        for (owner, port) in all.iter_mut().zip(ports) {
            owner.port = port;
        }
        let seat = all[0].seat();
        let change = PlanChangeRequest { cluster: None, leaving: leaving.to_vec(), joins, seat };
        let planned = all[0].window.plan_change(change).await.expect("a plan").forming;
        let links = planned.expect("it is prepared").seats.into_iter().filter_map(|seat| seat.link);
        for (owner, link) in all.iter_mut().skip(1).zip(links) {
            owner.takes(&link).await.expect("the seat is free");
        }
    }

    /// All compare the words and get new key shares. Returns once each operator has signed with its
    /// own.
    async fn change(&mut self, leaving: &[u8]) {
        let before = self.chain.lock().head();
        let agreeing = |forming: &Forming| {
            forming.stage == FormingStage::Agreeing
                && forming.change.as_ref().is_some_and(|change| change.leaving == leaving)
        };
        let seen = self.lobby.each("the words of the change", agreeing).await;
        assert!(
            seen.iter().all(|one| one.words == seen[0].words && one.words.len() == 6),
            "{seen:#?}"
        );
        self.lobby.agree().await;
        self.lobby.start_ceremony().await;
        let changed = self.lobby.formed().await.cluster;
        let replaced = std::mem::replace(&mut self.cluster, changed);
        assert_ne!(changed, replaced);
        for owner in &mut self.lobby.all {
            let keys = owner
                .keys("new key shares", |keys| {
                    keys.earlier.first().is_some_and(|old| old.cluster == replaced)
                })
                .await;
            let old = &keys.earlier[0];
            assert!(old.alive == old.operators && old.own != OldKeyShare::Destroyed, "{old:#?}");
        }
        let since = self.chain.lock().head();
        for owner in &mut self.lobby.all {
            owner.signs(changed, since).await;
        }
        assert_eq!(self.chain.lock().slashable_pairs(), [], "no validator has voted twice");
        let missed = self.missed_since(before);
        println!(
            "operators that left: {leaving:?}, missed attestations of each validator: {missed:?}"
        );
    }

    /// Number of missed attestations of each validator between its first and its last included one.
    fn missed_since(&self, first: Slot) -> Vec<usize> {
        let chain = self.chain.lock();
        let missed = |validator: ValidatorIndex| {
            let votes = chain.inclusions(validator, first..=chain.head());
            let included = (0..).zip(&votes).filter(|(_, vote)| vote.included_in.is_some());
            let included: Vec<usize> = included.map(|(epoch, _)| epoch).collect();
            included.windows(2).map(|pair| pair[1] - pair[0] - 1).sum::<usize>()
        };
        chain.validators().map(missed).collect()
    }
}

impl Owner {
    /// Waits until the key shares of this operator meet a condition.
    async fn keys(&mut self, what: &str, wanted: impl Fn(&KeysReply) -> bool) -> KeysReply {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            // The clusters restart during a change.
            match self.window.keys(KeysRequest::default()).await {
                Ok(keys) if wanted(&keys) => return keys,
                keys => assert!(
                    Instant::now() < deadline,
                    "{LATE} {what}: {keys:#?}\n{}",
                    self.node.log()
                ),
            }
            tokio::time::sleep(growing_pause(deadline)).await;
        }
    }

    /// Waits until this operator has signed an attestation that is on the chain, in a slot after
    /// `since`.
    async fn signs(&mut self, cluster: LockHash, since: Slot) {
        let is_signed = |duty: &DutyRecord| {
            let mut delays = duty.on_chain.iter().flat_map(|chain| &chain.delays);
            let is_later = duty.cluster == cluster && duty.slot > since;
            is_later && duty.trace.signed_ms.is_some() && delays.any(Option::is_some)
        };
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let duties = self.window.duties(DutiesRequest::default()).await;
            if duties.as_ref().is_ok_and(|reply| reply.duties.iter().any(is_signed)) {
                return;
            }
            assert!(
                Instant::now() < deadline,
                "{LATE} no signature since {since}: {duties:#?}\n{}",
                self.node.log()
            );
            tokio::time::sleep(growing_pause(deadline)).await;
        }
    }

    /// Destroys the old key shares of this operator as soon as the new ones have done enough
    /// duties.
    async fn destroys_old_key_shares(&mut self) {
        let deadline = Instant::now() + TIMEOUT;
        let request = DestroyOldSharesRequest { cluster: None, confirmed: true };
        while let Err(refused) = self.window.destroy_old_shares(request.clone()).await {
            let is_early = refused.remedy.contains("Keep the old ones until they've completed");
            assert!(is_early, "{refused:?}");
            assert!(Instant::now() < deadline, "{LATE} {refused:?}");
            tokio::time::sleep(growing_pause(deadline)).await;
        }
    }
}

/// Returns the first cluster of four operators, once it attests.
async fn start() -> RunningCluster {
    let mut lobby = Lobby::new().await;
    // With two validators, there is a duty in each slot.
    let seen = lobby.seated(2).await;
    assert!(seen.iter().all(|one| one.words == seen[0].words), "{seen:#?}");
    assert_eq!(seen[2].seats[1].nickname, "Maya");
    lobby.agree().await;
    lobby.start_ceremony().await;
    let formed = lobby.formed().await;
    // The operators agree on the epoch of the switch. If a busy machine is late, they agree on
    // another one.
    let (chain, beacon) = serve(&formed, 2).await;
    lobby.follow(&beacon).await;
    let mut files = Vec::new();
    for owner in &mut lobby.all {
        wait_for_view(&mut owner.window, "the funded cluster", |view| {
            view.clusters.iter().any(|cluster| cluster.deposit.step == DepositStep::Complete)
        })
        .await;
        // Each node reads its own deposit file.
        let request = DepositRequest { cluster: Some(formed.cluster), overrides: Vec::new() };
        files.push(owner.window.deposit(request).await.expect("the deposits are valid").files);
    }
    assert_eq!(files[0][0].deposits[0].withdrawal_address, BURN_ADDRESS);
    assert!(files.iter().all(|other| other[0].hash == files[0][0].hash), "{files:#?}");
    wait_for_view(&mut lobby.all[0].window, "a duty on the chain", |view| {
        let mut strips = view.clusters.iter().flat_map(|cluster| &cluster.strip);
        strips.any(|duty| duty.mark == Mark::Done && duty.delay.is_some())
    })
    .await;
    assert_eq!(chain.lock().slashable_pairs(), []);
    for owner in &mut lobby.all {
        let left =
            owner.window.leave_forming(LeaveFormingRequest::default()).await.expect("it is over");
        assert_eq!(left.forming, None);
    }
    RunningCluster { lobby, chain, beacon, cluster: formed.cluster }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn operators_make_each_change_while_their_cluster_continues() {
    let mut running = Box::pin(start()).await;

    // Tomás cannot be reached anymore, and Ana takes that seat.
    running.lobby.all.remove(3).node.kill();
    running.welcome("Ana").await;
    running.plan(&[4], true).await;
    // The organizer and an operator that stays find their seats again.
    for owner in running.lobby.all.iter_mut().take(2) {
        owner.restart().await;
    }
    running.change(&[4]).await;

    // Maya leaves. Her node is online, but takes no part.
    let mut maya = running.lobby.all.remove(1);
    running.plan(&[2], false).await;
    running.change(&[2]).await;
    wait_for_view(&mut maya.window, "that Maya has left", |view| {
        view.left_out.iter().any(|left| left.reason.contains("new key shares"))
    })
    .await;

    running.plan(&[], false).await;
    running.change(&[]).await;

    running.welcome("Ben").await;
    running.plan(&[], true).await;
    running.change(&[]).await;

    for owner in &mut running.lobby.all {
        owner.destroys_old_key_shares().await;
    }
    // Newest first. Maya may still have two and Tomás one, but three of one cluster are needed.
    let alive = |keys: &KeysReply| keys.earlier.iter().map(|old| old.alive).collect::<Vec<_>>();
    let keys =
        running.lobby.all[0].keys("worthless key shares", |keys| alive(keys) == [0, 0, 1, 2]).await;
    assert!(keys.earlier.iter().all(|old| old.shares_to_destroy() == 0), "{keys:#?}");
}
