//! Sync committee aggregators whose selection proofs arrive late. Some validator clients sign them
//! just before the contribution is due.

use std::collections::BTreeSet;

use hearth_duties::{BeaconRequest, BeaconResponse, DutyEvent, DutyMessage};
use hearth_obol_duties::{Alarm, DutyProtocol as _, Input, Output, Partial, PartialSet, Workflow};
use hearth_types::{Duty, DutyKind, NonSlashableMessage, Preset, Slot, SyncDuty, UnixMillis};

use crate::support::{
    self, Operator, Plain, SLOTS_PER_EPOCH, alarms, cluster, index, queries, record, requests,
    share, sign, signature_of, slot, spec, validator,
};
use crate::sync::votes;

/// In the middle of an epoch.
const SLOT: u64 = 9;
const CONTRIBUTION: Duty = duty_of_kind(DutyKind::SyncContribution);
const SELECTION: Duty = duty_of_kind(DutyKind::PrepareSyncContribution);

const fn duty_of_kind(kind: DutyKind) -> Duty {
    Duty { slot: Slot::new(SLOT), kind }
}

/// An operator whose validator is in two sync subcommittees and aggregates in both, and the planned
/// time of its contributions. The cluster has signed the head, but only this operator has signed
/// the selection proofs.
fn member() -> (Operator, BTreeSet<UnixMillis>) {
    // In small committees all members aggregate.
    let workflow = Workflow::new(cluster(1), spec().with_preset(Preset::MINIMAL), Plain);
    let mut operator = Operator { all_outputs: true, workflow, ..Operator::new(cluster(1)) };
    let _long_before = operator.start_slot(SLOT - 2 * SLOTS_PER_EPOCH);
    let _asked = operator.start_slot(SLOT);
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    let places = vec![0, Preset::MINIMAL.sync_subcommittee_size()];
    let duties = Ok(vec![SyncDuty { pubkey: validator(0), validator_index: index(0), places }]);
    let epoch = spec().epoch_of(slot(SLOT + 1));
    let planned = operator.receive(BeaconResponse::SyncDuties { epoch, duties });
    let selections = requests(&planned).into_iter().filter(|request| request.duty == SELECTION);
    for request in selections {
        let _sent = operator.step(Input::Signed(sign(&request)));
    }
    operator.now = spec().due(Duty::sync_message(slot(SLOT)));
    let mut outputs = operator.fire(Alarm::Due(Duty::sync_message(slot(SLOT))));
    for from in 2..=4 {
        outputs.extend(operator.step(votes(from, SLOT, 1, 1)));
    }
    let _submitted = operator.combine_all(outputs);
    (operator, begins(&planned))
}

/// Times at which the contribution begins, according to these outputs.
fn begins(outputs: &[Output]) -> BTreeSet<UnixMillis> {
    alarms(outputs).get(&Alarm::Due(CONTRIBUTION)).copied().into_iter().collect()
}

/// Two other operators sign the selection proof of a subcommittee.
fn prove(operator: &mut Operator, subcommittee_index: u64) -> Vec<Output> {
    let message = DutyMessage::SyncSelection {
        slot: slot(SLOT),
        subcommittee_index,
        validator_index: index(0),
    };
    let signed =
        NonSlashableMessage::SyncCommitteeSelection { slot: slot(SLOT), subcommittee_index };
    let root = signed.signing_root(&spec()).unwrap();
    let mut outputs = Vec::new();
    for from in [2, 3] {
        let message = message.clone();
        let signature = signature_of(from, 0, &root);
        let partials =
            vec![Partial { validator: validator(0), share: share(from), message, signature }];
        let set = PartialSet { duty: SELECTION, partials };
        outputs.extend(operator.step(Input::Partials { from: support::operator(from), set }));
    }
    operator.combine_all(outputs)
}

/// Subcommittees whose contributions are requested.
fn requested(outputs: &[Output]) -> Vec<u64> {
    let subcommittees = |query| match query {
        BeaconRequest::Contributions { subcommittees, .. } => subcommittees,
        _ => BTreeSet::new(),
    };
    queries(outputs).into_iter().flat_map(subcommittees).collect()
}

#[test]
fn contribution_begins_when_all_selection_proofs_are_known() {
    // The contribution is due after 8,000 ms. Times of the proofs by subcommittee, and of the
    // request.
    for (name, proofs, expected) in [
        ("in time", &[(7_000, 0), (7_100, 1)][..], (8_000, vec![0, 1])),
        ("late", &[(8_300, 0), (8_300, 1)], (8_300, vec![0, 1])),
        ("late, one after the other", &[(8_300, 0), (8_600, 1)], (8_600, vec![0, 1])),
        ("one is late", &[(7_900, 0), (8_200, 1)], (8_200, vec![0, 1])),
        ("one is late, and the other is missing", &[(8_300, 1)], (8_800, vec![1])),
        ("one is missing", &[(7_000, 0)], (8_000, vec![0])),
    ] {
        let (mut operator, mut pending) = member();
        let mut begun = Vec::new();
        for passed_ms in (7_000..12_000).step_by(100) {
            operator.now = spec().slot_start(slot(SLOT)).saturating_add(passed_ms);
            for (_, subcommittee) in proofs.iter().filter(|(at_ms, _)| *at_ms == passed_ms) {
                pending.extend(begins(&prove(&mut operator, *subcommittee)));
            }
            while pending.first().is_some_and(|at| *at <= operator.now) {
                let _fired = pending.pop_first();
                let outputs = operator.fire(Alarm::Due(CONTRIBUTION));
                pending.extend(begins(&outputs));
                let subcommittees = requested(&outputs);
                begun.extend((!subcommittees.is_empty()).then_some((passed_ms, subcommittees)));
            }
        }
        assert_eq!(begun, [expected], "{name}");
    }
}

#[test]
fn contribution_is_missed_if_selection_proofs_arrive_after_its_deadline() {
    let due = spec().due(CONTRIBUTION);
    let deadline = Plain.duty_deadline(&spec(), CONTRIBUTION).unwrap();
    for (name, proven, missed) in
        [("in time", due, false), ("too late", deadline.saturating_add(1), true)]
    {
        let (mut operator, _) = member();
        operator.now = proven;
        for subcommittee in [0, 1] {
            let _whole = prove(&mut operator, subcommittee);
        }
        let begun = operator.fire(Alarm::Due(CONTRIBUTION));
        assert_eq!(requested(&begun).is_empty(), missed, "{name}");
        let reported = operator.fire(Alarm::ReportResult(SELECTION));
        let failure = reported.iter().find_map(|output| match output {
            Output::Report(DutyEvent::Finished { duty, validators, failure, .. }) => {
                Some((*duty, validators.clone(), failure.as_ref()?.code.name()))
            }
            _ => None,
        });
        let expected = (CONTRIBUTION, vec![index(0)], "sync_contribution_failed_prepare");
        assert_eq!(failure, missed.then_some(expected), "{name}");
    }
}
