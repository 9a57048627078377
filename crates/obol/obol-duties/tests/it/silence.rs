//! Drill in which this operator is silent.

use hearth_duties::BeaconResponse;
use hearth_obol_duties::{Input, Output};
use hearth_qbft::MessageKind;
use hearth_types::{DutyKind, ProposerDuty};

use crate::support::{
    Operator, cluster, data, index, partials, record, requests, sent_kinds, sign, slot, spec,
    submissions, validator, value, vote_from,
};

/// Operator 2 leads slot 9.
const THEIRS: u64 = 9;

/// Operator whose drill begins in the slot before its duty.
fn silent_operator() -> Operator {
    let mut operator = Operator::new(cluster(1));
    let _planned = operator.start_slot(THEIRS - 1);
    assert!(operator.step(Input::SetSilent(true)).is_empty());
    operator.load_duties(THEIRS, 1);
    operator
}

/// Begins the duty and receives the proposal. Returns the types of the messages that the operator
/// sends.
fn support(operator: &mut Operator) -> Vec<MessageKind> {
    let mut outputs = operator.begin(THEIRS);
    let data = Ok(data(THEIRS, 1));
    outputs.extend(operator.receive(BeaconResponse::AttestationData { slot: slot(THEIRS), data }));
    outputs.extend(operator.step(vote_from(
        THEIRS,
        MessageKind::PrePrepare,
        2,
        1,
        &value(THEIRS, 1, 1),
    )));
    sent_kinds(&outputs)
}

#[test]
fn silent_operator_signs_nothing_and_follows_the_duty() {
    let mut operator = silent_operator();
    assert_eq!(support(&mut operator), []);
    let mut outputs = operator.decide(THEIRS, &value(THEIRS, 1, 1));
    assert_eq!((requests(&outputs).len(), sent_kinds(&outputs).len()), (0, 0));
    for from in [2, 3, 4] {
        outputs.extend(operator.step(partials(from, &[0], data(THEIRS, 1))));
    }
    let outputs = operator.combine_all(outputs);
    assert!(!outputs.iter().any(|output| matches!(output, Output::SendPartials(_))));
    assert_eq!(submissions(&outputs).len(), 1, "the others have signed");
    let _taken = operator.taken(THEIRS, 1);
    let (failure, signers) = operator.verdict(THEIRS);
    let signers: Vec<u8> = signers.iter().map(|share| share.get()).collect();
    assert_eq!((failure, signers), (None, vec![2, 3, 4]));
}

#[test]
fn drill_begins_with_the_next_slot_and_ends_at_once() {
    let mut ended = silent_operator();
    let _no_output = ended.step(Input::SetSilent(false));
    assert_eq!(support(&mut ended), [MessageKind::Prepare]);
    let mut begun = Operator::new(cluster(1));
    begun.load_duties(THEIRS, 1);
    let _no_output = begun.step(Input::SetSilent(true));
    assert_eq!(support(&mut begun), [MessageKind::Prepare], "its slot has begun");
}

#[test]
fn signature_that_arrives_during_the_drill_is_not_sent() {
    let mut operator = Operator::on_duty(THEIRS, 1);
    let outputs = operator.decide(THEIRS, &value(THEIRS, 1, 1));
    let [request] = &requests(&outputs)[..] else { panic!("{outputs:?}") };
    // The clock was set back, so that the drill begins with an earlier slot.
    let _planned = operator.start_slot(THEIRS - 1);
    let _no_output = operator.step(Input::SetSilent(true));
    assert!(operator.step(Input::Signed(sign(request))).is_empty());
}

#[test]
fn block_that_becomes_known_in_the_last_slot_gets_its_signature() {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    let _asked = operator.start_slot(THEIRS - 1);
    let _begun = operator.step(Input::SetSilent(true));
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    let epoch = spec().epoch_of(slot(THEIRS));
    let proposer =
        ProposerDuty { pubkey: validator(0), validator_index: index(0), slot: slot(THEIRS) };
    let planned =
        operator.receive(BeaconResponse::ProposerDuties { epoch, duties: Ok(vec![proposer]) });
    assert!(
        requests(&planned).iter().any(|request| request.duty.kind == DutyKind::Randao),
        "{planned:?}"
    );
}
