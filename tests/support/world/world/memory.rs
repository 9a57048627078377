//! Signing gate of a simulated operator. It is that of a real node, whose signer replies at once.

use std::collections::BTreeMap;

use hearth_beacon::BlockReadResponse;
use hearth_obol_duties::Cluster;
use hearth_obol_node::peer_history::VerifiedReply;
use hearth_obol_node::signing_gate::{ClockReading, SigningGateScheduler};
use hearth_sim::chain::Chain;
use hearth_slashing::{FenceUpdate, PeerStatement, RollbackMarker};
use hearth_types::{ChainSpec, Epoch, OperatorIndex, Slot, UnixMillis, ValidatorPubkey};

use super::record::Record;
use crate::block_source::read_votes;
use crate::clients::Clients;

/// Time limit for a reply, in milliseconds.
const ANSWER_MS: u64 = 7_000;

/// Recipient and content of a query.
type Query = (OperatorIndex, Vec<u8>);

/// Whether a validator may have voted in a slot, as far as its duties are known.
type MayVote<'a> = &'a dyn Fn(&ValidatorPubkey, Slot) -> bool;

/// Surroundings of a check.
pub(super) struct Outside<'a> {
    pub(super) true_time: UnixMillis,
    pub(super) chain: &'a Chain,
    /// Its clients. `None`: the beacon node refuses all requests.
    pub(super) clients: Option<&'a Clients>,
}

/// Knowledge of an operator about its past, in addition to its signing history.
#[derive(Debug)]
pub(super) struct Memory {
    /// Whether it queries the others.
    remembering: bool,
    /// Rollback marker, which the computer stores outside of the folder.
    pub(super) mark: Option<RollbackMarker>,
    /// Check since the last start. `None`: the program has none.
    pub(super) task: Option<SigningGateScheduler>,
    /// Queried operators, with the time limit for their reply.
    asking: BTreeMap<OperatorIndex, u64>,
    /// Report of a slow beacon node, with the time of its arrival.
    late_report: Option<(u64, BlockReadResponse)>,
}

impl Memory {
    pub(super) const fn new(remembering: bool) -> Self {
        Self { remembering, mark: None, task: None, asking: BTreeMap::new(), late_report: None }
    }

    pub(super) const fn is_remembering(&self) -> bool {
        self.remembering
    }

    pub(super) fn may_sign(&self, epoch: Epoch) -> bool {
        self.task.as_ref().is_none_or(|task| task.rules.may_sign(epoch))
    }

    /// Whether its signing history is complete.
    pub(super) fn is_certain(&self) -> bool {
        self.task.as_ref().is_none_or(|task| task.rules.is_history_settled(task.epoch()))
    }

    pub(super) fn has_signed(&mut self, record: &mut Record) {
        if let Some(mark) = &mut self.mark {
            mark.signed = mark.signed.max(record.db().newest_target());
        }
    }

    /// Opens the signing history.
    pub(super) fn start(
        &mut self,
        record: &mut Record,
        (cluster, spec): (&Cluster, &ChainSpec),
        moment: ClockReading,
    ) {
        let epoch = spec.epoch_of(spec.slot_at(moment.now).unwrap_or_default());
        let history = record.open_history(moment.now, self.mark.as_ref(), epoch);
        let last_agreed = record.db().last_decision_slot().expect("memory is always readable");
        self.task = self
            .remembering
            .then(|| SigningGateScheduler::new(cluster, spec, &history, last_agreed, moment));
        if !self.remembering {
            record.raise_fence(moment.now, FenceUpdate::default());
        }
        self.mark = Some(history.mark);
        self.asking.clear();
        self.late_report = None;
    }

    /// Runs a check. Returns the queries to send, and whether the clock has jumped.
    pub(super) fn poll(
        &mut self,
        record: &mut Record,
        may_vote: MayVote<'_>,
        moment: ClockReading,
        Outside { true_time, chain, clients }: Outside<'_>,
    ) -> (Vec<Query>, bool) {
        let Some(task) = &mut self.task else { return (Vec::new(), false) };
        for (peer, _) in self.asking.extract_if(.., |_, until| *until <= moment.monotonic_ms) {
            task.end_query(peer, None);
        }
        let has_jumped = task.poll(moment, true_time);
        if let Some((mark, epoch)) = self.mark.as_mut().zip(task.take_epoch_in_use()) {
            mark.used_until = epoch;
        }
        if let Some((update, agreed)) = task.begin_fence_write() {
            agreed
                .into_iter()
                .for_each(|agreed| record.close(moment.now, agreed.with_duties(may_vote)));
            record.raise_fence(moment.now, update);
            task.end_fence_write(true);
        }
        let stopped = record.db().stopped().clone();
        if let Some((_, response)) = self.late_report.take_if(|(at, _)| *at <= moment.monotonic_ms)
        {
            task.end_block_scan(response, &stopped);
        }
        if let Some(request) = task.begin_block_scan(&stopped) {
            match read_votes(request, chain, clients) {
                (response, 0) => _ = task.end_block_scan(response, &stopped),
                (response, delay_ms) => {
                    self.late_report = Some((moment.monotonic_ms + delay_ms, response))
                }
            }
        }
        let queries = task.begin_due_queries();
        self.asking.extend(
            queries.iter().map(|(peer, _)| (*peer, moment.monotonic_ms.saturating_add(ANSWER_MS))),
        );
        (queries, has_jumped)
    }

    /// Returns the query for an operator that has connected.
    pub(super) fn connect(&mut self, peer: OperatorIndex, moment: ClockReading) -> Option<Query> {
        let question = self.task.as_mut()?.begin_query(peer)?;
        self.asking.insert(peer, moment.monotonic_ms.saturating_add(ANSWER_MS));
        Some((peer, question))
    }

    /// Whether a reply of this operator is expected.
    pub(super) fn is_asking(&self, peer: OperatorIndex) -> bool {
        self.asking.contains_key(&peer)
    }

    /// Handles a reply, even if it cannot be read. `None` if the other program does not know the
    /// query.
    pub(super) fn receive(
        &mut self,
        record: &mut Record,
        (from, reply): (OperatorIndex, Option<Option<VerifiedReply>>),
        may_vote: MayVote<'_>,
        now: UnixMillis,
    ) {
        let Some(task) = &mut self.task else { return };
        self.asking.remove(&from);
        let Some(reply) = reply else { return task.end_unsupported(from) };
        let statement = reply.map(
            |VerifiedReply {
                 storing_since: watching,
                 is_history_complete: certain,
                 own_signatures: signed,
                 decisions: agreed,
                 ..
             }| {
                let forgotten = record.recover_signatures(now, signed, task.epoch());
                if let Some(agreed) = task.begin_reply(from, agreed) {
                    record.close(now, agreed.with_duties(may_vote));
                }
                PeerStatement {
                    storing_since: watching,
                    is_history_settled: certain,
                    latest_lost_epoch: forgotten,
                }
            },
        );
        task.end_query(from, statement);
    }

    /// Resumes stopped validators, as the owner requested.
    pub(super) fn resume(&mut self, record: &mut Record) {
        if let Some(task) = &mut self.task {
            let slashed = task.rules.resume(task.epoch());
            record.db().resume(slashed).expect("memory is always writable");
            task.rules.forget_activity();
        }
    }
}
