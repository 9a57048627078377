use std::cell::Cell;

use hearth_api::duty::{DUTY_UNKNOWN, DutyOutcome, DutyStage, OnChain, Trace};
use hearth_api::earnings::{EarningsView, MissCost};
use hearth_api::view::OperatorStatus;
use hearth_testkit::cluster_view;
use hearth_types::{ClusterId, DAY_MS, Slot, ValidatorIndex};
use proptest::prelude::*;

use super::*;

/// Duties of a validator in 30 days.
const MONTH: u64 = 6_750;
const SLOT_MS: u64 = 12_000;

/// Sam with Maya, Priya and Tomás. Three must sign, and a missed attestation costs 15,839 Gwei.
fn cluster() -> ClusterView {
    let names = ["Sam", "Maya", "Priya", "Tomás"];
    let seat = |(number, name): (u8, &str)| OperatorStatus {
        number,
        nickname: Some(name.to_owned()),
        me: number == 1,
        ..OperatorStatus::default()
    };
    let [attestation, block, sync_message] = [15_839, 47_000_000, 46_000].map(Gwei::new);
    let miss = Some(MissCost { attestation, block, sync_message });
    ClusterView {
        seats: (1..).zip(names).map(seat).collect(),
        earnings: EarningsView { miss, ..EarningsView::default() },
        ..cluster_view()
    }
}

/// Attestation in an epoch.
fn duty(epoch: u64, signers: &[u8]) -> DutyRecord {
    let slot = epoch * 32;
    DutyRecord {
        cluster: ClusterId::new([1; 32]),
        slot: Slot::new(slot),
        kind: DutyKind::Attester,
        due_ms: slot * SLOT_MS,
        validator_count: 1,
        validators: vec![ValidatorIndex::new(7)],
        trace: Trace::default(),
        leader: None,
        round: None,
        signers: signers.to_vec(),
        outcome: DutyOutcome::Sent,
        on_chain: None,
    }
}

fn missed(code: &str) -> DutyOutcome {
    DutyOutcome::Missed {
        stage: DutyStage::Agree,
        code: code.into(),
        sentence: String::new(),
        suggestion: None,
        detail: String::new(),
    }
}

fn without(gone: &[u8], duties: impl IntoIterator<Item = DutyRecord>) -> WhatIfReply {
    let day = |at_ms: u64| format!("day {}", at_ms / DAY_MS);
    what_if(&cluster(), &Coin::default(), &gone.iter().copied().collect(), duties, day)
}

#[test]
fn month_without_maya_loses_the_duties_that_priya_missed_as_well() {
    // Priya was offline for 38 epochs of one day.
    let away = 1_900..1_938;
    let read = Cell::new(0_u64);
    let duties = (0..MONTH).map(|epoch| {
        read.set(read.get() + 1);
        duty(epoch, if away.contains(&epoch) { &[1, 2, 4] } else { &[1, 2, 3, 4] })
    });
    let reply = without(&[2], duties);
    assert_eq!((reply.duties, reply.lost, reply.unknown), (6_750, 38, 0));
    assert_eq!(reply.cost, Some(Gwei::new(601_882)));
    let sentence = "38 duties would have been missed, costing 0.0006 ETH. All 38 were on day 8. Priya didn't sign in time either.";
    assert_eq!(reply.sentence, sentence);
    assert_eq!(read.get(), MONTH, "each duty is read once");
}

#[test]
fn result_is_worded_for_every_case() {
    let all = [1, 2, 3, 4];
    for (name, gone, duties, sentence) in [
        ("no history", vec![2], vec![], "There are no duties to replay yet."),
        (
            "harmless",
            vec![2],
            vec![duty(0, &all), duty(1, &all)],
            "All 2 duties in the last 30 days would have succeeded without Maya.",
        ),
        (
            "too few left",
            vec![2, 3],
            vec![duty(0, &all), duty(1, &all)],
            "Without Maya and Priya, there aren't enough operators: 2 left, 3 needed. 2 duties would have been missed, costing 0.000032 ETH. All 2 were on day 0.",
        ),
        (
            "on two days, with different operators offline",
            vec![1],
            vec![duty(0, &[1, 2, 3]), duty(500, &[1, 3, 4]), duty(501, &all)],
            "2 duties would have been missed, costing 0.000032 ETH. The first was on day 0, and the last on day 2.",
        ),
        (
            "signatures arrived too late here",
            vec![2],
            vec![duty(0, &[1]), duty(1, &all)],
            "The only duty in the last 30 days would have succeeded without Maya. One other duty isn't included, because some of its signers are unknown.",
        ),
    ] {
        assert_eq!(without(&gone, duties).sentence, sentence, "{name}");
    }
}

#[test]
fn only_attestations_and_blocks_that_were_done_count() {
    let few: &[u8] = &[1, 2, 3];
    let both = vec![ValidatorIndex::new(7), ValidatorIndex::new(9)];
    let half = Some(OnChain {
        delays: vec![Some(1), None],
        best: Some(1),
        settled: true,
        network: None,
        payload: None,
    });
    for (name, duty, lost, gwei) in [
        ("done", duty(1, few), 1, 15_839),
        ("missed", DutyRecord { outcome: missed("no_consensus"), ..duty(1, few) }, 0, 0),
        ("not known in time", DutyRecord { outcome: missed(DUTY_UNKNOWN), ..duty(1, &[]) }, 0, 0),
        ("in progress", DutyRecord { outcome: DutyOutcome::Waiting, ..duty(1, few) }, 0, 0),
        ("two validators", DutyRecord { validators: both.clone(), ..duty(1, few) }, 2, 31_678),
        ("one of two", DutyRecord { validators: both, on_chain: half, ..duty(1, few) }, 1, 15_839),
        ("a block", DutyRecord { kind: DutyKind::Proposer, ..duty(1, few) }, 1, 47_000_000),
        (
            "a selection proof",
            DutyRecord { kind: DutyKind::PrepareAggregator, ..duty(1, few) },
            0,
            0,
        ),
    ] {
        let reply = without(&[2], [duty]);
        assert_eq!((reply.lost, reply.cost), (lost, Some(Gwei::new(gwei))), "{name}");
    }
}

proptest! {
    #[test]
    fn fewer_operators_never_save_a_duty(
        signers in prop::collection::vec(prop::collection::btree_set(1_u8..=4, 0..=4), 0..40),
        gone in prop::collection::btree_set(1_u8..=4, 0..=3),
        another in 1_u8..=4,
    ) {
        let list = |set: &BTreeSet<u8>| set.iter().copied().collect::<Vec<_>>();
        let lost = |gone: &BTreeSet<u8>| {
            let duties = (0..).zip(&signers).map(|(epoch, signers)| duty(epoch, &list(signers)));
            let reply = without(&list(gone), duties);
            (reply.lost, reply.duties + reply.unknown)
        };
        let is_lost = |signers: &&BTreeSet<u8>| signers.len() >= 3 && signers.difference(&gone).count() < 3;
        let expected = signers.iter().filter(is_lost);
        let expected = u32::try_from(expected.count()).unwrap();
        let (before, all) = lost(&gone);
        prop_assert_eq!((before, usize::try_from(all).unwrap()), (expected, signers.len()));
        prop_assert_eq!(lost(&BTreeSet::new()).0, 0);
        let more = gone.iter().copied().chain([another]).collect();
        prop_assert!(lost(&more).0 >= before);
    }
}
