//! Log of the latest duties, built from their events.

use std::collections::BTreeMap;

use hearth_api::commands::MOST_DUTIES;
use hearth_api::duty::{DUTY_UNKNOWN, DutyMark, DutyOutcome, DutyRecord, DutyStage, OnChain, Trace};
use hearth_api::view::{OperatorStatus, STRIP_DUTIES};
use hearth_duties::{DutyEvent, Stage};
use hearth_status::Miss;
use hearth_types::{ChainSpec, Duty, DutyKind, Epoch, LockHash, Slot, ValidatorIndex};

use super::membership::Membership;

/// Most duties in the log. It covers each kind in each slot of three epochs, so that results from the chain
/// still find their duty.
const KEPT: usize = 1_024;
/// Epochs in which the chain can have a new result of a duty, also if a day's absence is searched first. Older
/// duties stay only while there are no more than a request returns.
const SEARCHED_EPOCHS: u64 = 12;

/// Result of a duty to store in the history.
pub(super) enum DutyResult {
    /// The duty has its first result.
    Finished(DutyRecord),
    /// The result has changed, because of a late submission or data from the chain.
    Corrected(DutyRecord),
}

/// Latest duties of a cluster.
#[derive(Debug)]
pub(super) struct DutyLog {
    cluster: LockHash,
    needed: u8,
    /// Boxed, because about half of the space in the nodes of a map is free.
    records: BTreeMap<Duty, Box<DutyRecord>>,
}

impl DutyLog {
    pub(super) fn new(membership: &Membership) -> Self {
        Self { cluster: membership.facts.cluster, needed: membership.facts.needed, records: BTreeMap::new() }
    }

    /// Adds duties from before this start, in any order.
    pub(super) fn remember(&mut self, past: Vec<DutyRecord>) {
        for record in past.into_iter().take(KEPT) {
            let duty = Duty { slot: record.slot, kind: record.kind };
            self.records.entry(duty).or_insert_with(|| Box::new(record));
        }
    }

    /// Applies an event. Returns the result if the event ends or corrects the duty.
    pub(super) fn apply(
        &mut self,
        spec: &ChainSpec,
        report: &DutyEvent,
        seats: &[OperatorStatus],
    ) -> Option<DutyResult> {
        let count = |validators: &usize| u32::try_from(*validators).unwrap_or(u32::MAX);
        match report {
            DutyEvent::Decided { duty, round, leader, after_ms } => {
                let record = self.record(spec, *duty)?;
                record.trace.agreed_ms = Some(*after_ms);
                (record.leader, record.round) = (Some(leader.share().get()), Some(round.get()));
            }
            DutyEvent::Signed { duty, validators, after_ms } => {
                let record = self.record(spec, *duty)?;
                record.trace.signed_ms = Some(*after_ms);
                record.validator_count = record.validator_count.max(count(validators));
            }
            DutyEvent::Completed { duty, after_ms, .. } => {
                self.record(spec, *duty)?.trace.complete_ms = Some(*after_ms);
            }
            DutyEvent::Submitted { duty, validators, after_ms } => {
                let record = self.record(spec, *duty)?;
                record.trace.sent_ms = Some(*after_ms);
                // There is no later event for an exit.
                if duty.kind == DutyKind::Exit && record.outcome == DutyOutcome::Waiting {
                    (record.outcome, record.validator_count) = (DutyOutcome::Sent, count(validators));
                    return Some(DutyResult::Finished(record.clone()));
                }
                // Submitted after the duty counted as missed.
                if matches!(record.outcome, DutyOutcome::Missed { .. }) {
                    record.outcome = DutyOutcome::Sent;
                    return Some(DutyResult::Corrected(record.clone()));
                }
            }
            DutyEvent::Finished { duty, validators, failure, signers, fetched_ms, after_ms, .. } => {
                let needed = self.needed;
                let record = self.record(spec, *duty)?;
                record.validator_count = count(&validators.len());
                record.validators.clone_from(validators);
                record.validators.sort_unstable();
                record.signers = signers.iter().map(|share| share.get()).collect();
                record.trace.fetched_ms = *fetched_ms;
                record.trace.sent_ms = record.trace.sent_ms.or(*after_ms);
                record.outcome = match failure {
                    None => DutyOutcome::Sent,
                    Some(failure) => Miss {
                        stage: stage(failure.stage),
                        code: failure.code,
                        detail: &failure.detail,
                        needed,
                        arrived: u8::try_from(signers.len()).unwrap_or(u8::MAX),
                        missing: &missing(record, seats),
                    }
                    .outcome(),
                };
                return Some(DutyResult::Finished(record.clone()));
            }
            DutyEvent::Refused { .. }
            | DutyEvent::PrepareWithheld { .. }
            | DutyEvent::Misbehaved { .. }
            | DutyEvent::Equivocated { .. }
            | DutyEvent::BuildersNotNotified { .. }
            | DutyEvent::OtherPreferences { .. }
            | DutyEvent::Leaving { .. }
            | DutyEvent::ChainTrouble { .. } => {}
        }
        None
    }

    /// Adds a missed duty of validators whose slot in an epoch is unknown. It gets a slot without another duty.
    /// `false`: there is none, and the log does not list it.
    pub(super) fn miss_unknown(
        &mut self,
        spec: &ChainSpec,
        epoch: Epoch,
        validators: Vec<ValidatorIndex>,
        detail: &str,
    ) -> (DutyRecord, bool) {
        let (first, end) = (spec.first_slot(epoch).get(), spec.first_slot(epoch.next()).get());
        let last = Duty::attester(Slot::new(end.saturating_sub(1)));
        let free = (first..end).rev().map(|slot| Duty::attester(Slot::new(slot)));
        let free = free.into_iter().find(|duty| !self.records.contains_key(duty));
        let miss = Miss {
            stage: DutyStage::Fetch,
            code: DUTY_UNKNOWN,
            detail,
            needed: self.needed,
            arrived: 0,
            missing: &[],
        };
        let count = u32::try_from(validators.len()).unwrap_or(u32::MAX);
        let outcome = miss.outcome();
        let listed = free.and_then(|duty| self.record(spec, duty));
        if let Some(record) = listed {
            (record.validator_count, record.validators, record.outcome) = (count, validators, outcome);
            return (record.clone(), true);
        }
        let begun = begun(self.cluster, spec, last);
        (DutyRecord { validator_count: count, validators, outcome, ..begun }, false)
    }

    /// Adds the result of a duty on the chain.
    pub(super) fn on_chain(&mut self, duty: Duty, on_chain: OnChain) -> Option<DutyResult> {
        let record = &mut **self.records.get_mut(&duty)?;
        if record.validators.len() != on_chain.delays.len() || record.on_chain.as_ref() == Some(&on_chain) {
            return None;
        }
        record.on_chain = Some(on_chain);
        Some(DutyResult::Corrected(record.clone()))
    }

    /// Duties without a result, newest first.
    pub(super) fn pending(&self) -> impl Iterator<Item = &DutyRecord> {
        self.newest_first().filter(|record| record.outcome == DutyOutcome::Waiting)
    }

    /// All duties in the log, newest first.
    pub(super) fn newest_first(&self) -> impl Iterator<Item = &DutyRecord> {
        self.records.values().rev().map(|record| &**record)
    }

    /// Marks of the latest duties, oldest first.
    pub(super) fn strip(&self) -> Vec<DutyMark> {
        let mut latest: Vec<DutyMark> =
            self.newest_first().take(STRIP_DUTIES).map(DutyRecord::in_strip).collect();
        latest.reverse();
        latest
    }

    /// Record of a duty, created if it is new. `None`: the duty is older than all in a full log.
    fn record(&mut self, spec: &ChainSpec, duty: Duty) -> Option<&mut DutyRecord> {
        let cluster = self.cluster;
        self.records.entry(duty).or_insert_with(|| Box::new(begun(cluster, spec, duty)));
        let newest = self.records.last_key_value().map_or(duty.slot, |(newest, _)| newest.slot);
        let young_from = newest.saturating_sub(SEARCHED_EPOCHS.saturating_mul(spec.slots_per_epoch()));
        let most = |oldest: &Duty| if oldest.slot < young_from { MOST_DUTIES } else { KEPT };
        while self.records.first_key_value().is_some_and(|(oldest, _)| self.records.len() > most(oldest)) {
            self.records.pop_first();
        }
        self.records.get_mut(&duty).map(|record| &mut **record)
    }
}

/// New record of a duty.
fn begun(cluster: LockHash, spec: &ChainSpec, duty: Duty) -> DutyRecord {
    DutyRecord {
        cluster,
        slot: duty.slot,
        kind: duty.kind,
        due_ms: spec.due(duty).get(),
        validator_count: 0,
        validators: Vec::new(),
        trace: Trace::default(),
        leader: None,
        round: None,
        signers: Vec::new(),
        outcome: DutyOutcome::Waiting,
        on_chain: None,
    }
}

/// Whether the chain may have a newer result of a duty.
pub(super) fn is_unsettled(record: &DutyRecord) -> bool {
    // Its slot is made up.
    !record.was_unknown()
        && matches!(record.kind, DutyKind::Attester | DutyKind::Proposer)
        && record.outcome != DutyOutcome::Waiting
        && !record.on_chain.as_ref().is_some_and(|on_chain| on_chain.settled)
}

/// Names of the operators whose partial signature is missing.
fn missing(record: &DutyRecord, seats: &[OperatorStatus]) -> Vec<String> {
    seats.iter().filter(|seat| !record.signers.contains(&seat.number)).map(OperatorStatus::called).collect()
}

const fn stage(stage: Stage) -> DutyStage {
    match stage {
        Stage::Fetch => DutyStage::Fetch,
        Stage::Agree => DutyStage::Agree,
        Stage::Sign => DutyStage::Sign,
        Stage::Collect => DutyStage::Collect,
        Stage::Submit => DutyStage::Submit,
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::{ForkName, Slot};

    use super::*;

    #[test]
    fn submitted_exit_is_not_pending() {
        let spec = chain_spec(ForkName::Fulu, 32);
        let mut duty_log = DutyLog { cluster: LockHash::new([1; 32]), needed: 3, records: BTreeMap::new() };
        let taken = |kind| DutyEvent::Submitted {
            duty: Duty { slot: Slot::new(64), kind },
            validators: 2,
            after_ms: 0,
        };
        assert!(matches!(duty_log.apply(&spec, &taken(DutyKind::Exit), &[]), Some(DutyResult::Finished(_))));
        assert!(
            duty_log.apply(&spec, &taken(DutyKind::Exit), &[]).is_none(),
            "an exit is submitted until the chain has it"
        );
        assert_eq!(duty_log.pending().count(), 0);
        assert!(duty_log.apply(&spec, &taken(DutyKind::Attester), &[]).is_none(), "its result comes later");
        assert_eq!(duty_log.pending().count(), 1);
    }

    #[test]
    fn log_keeps_young_duties_and_as_many_as_a_request_returns() {
        use DutyKind::{Aggregator, Attester, PayloadAttestation, SyncContribution, SyncMessage};
        let spec = chain_spec(ForkName::Fulu, 32);
        for (name, kinds, slots_between, kept) in [
            ("one validator", &[Attester][..], 32, MOST_DUTIES),
            ("attestations in each slot", &[Attester], 1, MOST_DUTIES),
            ("two kinds in each slot", &[Attester, Aggregator], 1, 2 * (12 * 32 + 1)),
            (
                "all kinds in each slot",
                &[Attester, Aggregator, SyncMessage, SyncContribution, PayloadAttestation],
                1,
                KEPT,
            ),
        ] {
            let mut duty_log = DutyLog { cluster: LockHash::new([1; 32]), needed: 3, records: BTreeMap::new() };
            for slot in (0..1_500).map(|number| Slot::new(number * slots_between)) {
                for kind in kinds {
                    let duty = Duty { slot, kind: *kind };
                    let taken = DutyEvent::Submitted { duty, validators: 1, after_ms: 0 };
                    assert!(duty_log.apply(&spec, &taken, &[]).is_none(), "{name}");
                    assert!(duty_log.records.contains_key(&duty), "{name}");
                }
            }
            assert_eq!(duty_log.records.len(), kept, "{name}");
        }
    }
}
