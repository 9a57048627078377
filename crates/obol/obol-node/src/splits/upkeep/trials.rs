//! Makes this node's trial signatures, takes part in those of its peers, and exchanges the votes
//! for takeovers.
//!
//! Each node asks all signers for both rounds itself, so it never relies on a peer's result.

use std::time::Duration;

use futures::future::join_all;
use futures::stream::{StreamExt as _, poll_fn};
use hearth_home::clock;
use hearth_obol::wire::trial::{
    TakeoverVotes, TrialParts, TrialRequest, TrialResponse, TrialRound,
};
use hearth_p2p::Reply;
use hearth_signer::splits::SplitRefusal;
use hearth_signer_process::{HexBytes, ReadSplits, Round1, Round2};
use hearth_slashing::leaves::SplitTask;
use hearth_types::{OperatorIndex, Root};
use hearth_xmss::split::{SecondRound, SplitError};
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};

use super::SplitUpkeep;
use crate::splits::trial::{TrialOutcome, floors_of, run_trial};
use crate::splits::trial_timing::{DutyLoad, TrialTimer};

/// The event loop's end of a [`SplitUpkeep`].
pub(crate) struct TrialLink {
    pub(crate) events: mpsc::Sender<TrialEvent>,
    pub(crate) load: watch::Sender<DutyLoad>,
}

pub(crate) enum TrialEvent {
    /// A peer has connected or disconnected.
    PeersChanged,
    Request(OperatorIndex, TrialRequest, Reply),
}

impl SplitUpkeep {
    /// Makes at most two trials per slot. The splits that sign take turns, and so do those that
    /// aren't ready yet.
    pub(super) async fn repeat_trials(&self) {
        let spec = &self.spec;
        let (mut routine, mut pending) = (TrialTimer::default(), TrialTimer::default());
        let mut seen = (0, Vec::new());
        loop {
            // That's between the payload and its attestations.
            self.sleep_until_in_slot(spec.slot_ms() * 5 / 8).await;

            let (slot, usable) = (self.slot(), self.usable_splits());
            let progress = self.progress();
            let mut unready = usable.clone();
            unready.retain(|split| !progress.of(*split).is_ready);
            let mut signing = usable.clone();
            signing.retain(|split| self.next_signing_epoch(*split).is_some());

            let current = (self.state.borrow().changes, usable);
            if current != seen {
                routine.hurry();
                pending.hurry();
                seen = current;
            }

            if let Some(split) = routine.due_split(&signing, slot) {
                unready.retain(|other| *other != split);
                let outcome = self.try_split(split).await;
                routine.finish(spec, slot, outcome.is_complete());
            }
            if let Some(split) = pending.due_split(&unready, slot) {
                if self.try_split(split).await.every_quorum_signs {
                    pending.hurry();
                } else {
                    pending.finish(spec, slot, false);
                }
            }
        }
    }

    /// The splits that have their table, and aren't retired.
    fn usable_splits(&self) -> Vec<Root> {
        let progress = self.progress();
        let held = self.held.borrow();
        let with_table = held.iter().filter(|(_, split)| split.table.is_some());
        with_table.map(|(name, _)| *name).filter(|name| !progress.of(*name).is_retired).collect()
    }

    /// Makes a trial signature, and records what it shows.
    pub(in crate::splits) async fn try_split(&self, split: Root) -> TrialOutcome {
        let held = self.held.borrow().get(&split).cloned();
        let Some(held) = held else { return TrialOutcome::default() };
        let Some(table) = held.table else { return TrialOutcome::default() };

        // The peers have the same duties, so they're quiet at the same time.
        self.wait_until_quiet().await;
        let ask = |operator: OperatorIndex, first_parts| async move {
            let round = TrialRound { split, first_parts };
            if operator == self.delivery.node.members.me {
                self.sign_round(round).await
            } else {
                self.exchange(operator, Some(round)).await
            }
        };
        let outcome = run_trial(&held.description, table, ask).await;

        // A renewal that isn't signing yet says nothing about the next duty.
        let spec = &self.spec;
        let view = self.next_signing_epoch(split).map(|epoch| {
            let slot = spec.first_slot(epoch).max(self.slot());
            outcome.view(spec, &held.description, slot, clock::now())
        });
        self.state.send_modify(|state| {
            if view.is_some() {
                state.last_trial = view;
            }
            if outcome.some_quorum_signs() {
                state.history.record_signature(&held.description);
            }
            let known = state.takeovers.progress().of(split);
            if outcome.every_quorum_signs && !known.is_retired {
                if !known.is_ready {
                    tracing::info!(%split, "every quorum can sign with the split");
                }
                let first_epoch = held.description.lifetime().first_epoch;
                state.takeovers.record_ready(split, first_epoch, self.epoch());
            }
        });
        outcome
    }

    pub(super) async fn answer_peers(&self) {
        let mut events = self.events.lock().await;
        let handle = |event| async move {
            match event {
                TrialEvent::PeersChanged => self.state.send_modify(|state| state.changes += 1),
                TrialEvent::Request(from, request, reply) => {
                    reply.send(self.answer(from, request).await.encode());
                }
            }
        };
        // Only the few requests within a peer's budget have to wait.
        poll_fn(|context| events.poll_recv(context)).for_each_concurrent(None, handle).await;
    }

    pub(in crate::splits) async fn answer(
        &self,
        from: OperatorIndex,
        request: TrialRequest,
    ) -> TrialResponse {
        self.count_votes(from, request.votes);

        let mut parts = None;
        if let Some(round) = request.round {
            let is_admitted = self.budget.lock().await.admit(from, self.slot());
            if is_admitted {
                parts = self.sign_round(round).await;
            }
        }
        TrialResponse { votes: self.votes(), parts }
    }

    /// Has this node's signer compute its parts afresh.
    async fn sign_round(
        &self,
        TrialRound { split, first_parts }: TrialRound,
    ) -> Option<TrialParts> {
        let is_silent = self.load.borrow().is_silent;
        if is_silent || !self.usable_splits().contains(&split) || !self.wait_until_quiet().await {
            return None;
        }

        let request = Round1 { split, task: SplitTask::Trial, now: clock::now(), decision: None };
        let signed = if first_parts.is_empty() {
            self.delivery.ask_signer(request).await.ok()?.map(|parts| parts.0)
        } else {
            let parts = first_parts.into_iter().map(|(from, bytes)| (from, HexBytes(bytes)));
            let request = Round2(request, parts.collect());
            self.delivery.ask_signer(request).await.ok()?.map(SecondRound::into_message)
        };
        let bytes = match signed {
            Ok(bytes) => bytes,
            Err(SplitRefusal::Split(SplitError::NoQuorum)) => return None,
            Err(reason) => {
                tracing::warn!(%split, %reason, "signer refuses the trial signature");
                return None;
            }
        };

        let standing = self.delivery.ask_signer(ReadSplits).await.ok()?.ok()?.standing;
        Some(TrialParts { bytes, floors: floors_of(standing) })
    }

    /// Returns `false` if the duties leave no time for a whole slot.
    async fn wait_until_quiet(&self) -> bool {
        let spec = &self.spec;
        let slot = Duration::from_millis(spec.slot_ms());
        let is_quiet = || self.load.borrow().is_quiet(spec, clock::now());
        let wait = async {
            while !is_quiet() {
                sleep(slot / 48).await;
            }
        };
        timeout(slot, wait).await.is_ok()
    }

    /// Exchanges votes with a peer, and returns its parts for `round`.
    async fn exchange(&self, peer: OperatorIndex, round: Option<TrialRound>) -> Option<TrialParts> {
        let request = TrialRequest { votes: self.votes(), round }.encode();
        let response = (self.ask_peer)(peer, request).await?;
        let TrialResponse { votes, parts } = TrialResponse::decode(&response)?;
        self.count_votes(peer, votes);
        parts
    }

    /// Exchanges votes with all peers whenever ours have changed, or a peer may have missed them.
    pub(super) async fn spread_votes(&self) {
        let mut state = self.state.subscribe();
        let mut sent = None;
        loop {
            let changes = state.borrow_and_update().changes;
            let current = Some((changes, self.votes()));
            let has_split = !self.held.borrow().is_empty();
            if has_split && current != sent {
                sent = current;
                let peers = self.delivery.node.members.peers();
                join_all(peers.map(|peer| self.exchange(peer, None))).await;
            }
            if state.changed().await.is_err() {
                return;
            }
        }
    }

    fn votes(&self) -> TakeoverVotes {
        let progress = self.progress().0.into_iter();
        progress.filter_map(|(split, progress)| Some((split, progress.vote?))).collect()
    }

    fn count_votes(&self, from: OperatorIndex, mut votes: TakeoverVotes) {
        let progress = self.progress();
        votes.retain(|split, _| {
            self.held.borrow().contains_key(split) && !progress.of(*split).is_retired
        });

        self.state.send_if_modified(|state| {
            let mut has_new_voter = false;
            for (split, vote) in votes {
                has_new_voter |= state.takeovers.record_vote(split, from, vote);
            }
            // That peer has seen every quorum sign, so this node's trial should succeed too.
            state.changes += u64::from(has_new_voter);
            has_new_voter || *state.takeovers.progress() != progress
        });
    }
}
