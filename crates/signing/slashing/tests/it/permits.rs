//! Permitted and refused messages.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "it is a test"
)]

use std::collections::BTreeMap;

use hearth_slashing::{
    Agreements, AttestationEpochs, Fence, FenceUpdate, Form, Gap, HistoryGap, ImportOptions,
    Interchange, SignedAttestation, SignedBlock, SigningHistory, SigningRefusal, SlashingDb,
};
use hearth_types::{Epoch, SigningRoot, Slot, UnsignedAttestation, ValidatorPubkey};
use proptest::collection::vec;
use proptest::prelude::*;

use crate::common::{CHAIN, ask, database, propose, root, start_of, validator, vote};

#[test]
fn vote_is_permitted_unless_it_is_slashable() {
    let recorded = |source, target| AttestationEpochs {
        source: Epoch::new(source),
        target: Epoch::new(target),
    };
    for (name, next, expected) in [
        ("same vote again", vote(3, 5, 0xaa), Ok(())),
        ("double vote", vote(3, 5, 0xbb), Err(double_vote(recorded(3, 5), 0xaa))),
        (
            "double vote from another source",
            vote(4, 5, 0xaa),
            Err(double_vote(recorded(3, 5), 0xaa)),
        ),
        (
            "surrounds",
            vote(2, 8, 0xbb),
            Err(SigningRefusal::Surrounds { recorded: recorded(3, 5) }),
        ),
        (
            "surrounds the newest only",
            vote(5, 21, 0xbb),
            Err(SigningRefusal::Surrounds { recorded: recorded(6, 20) }),
        ),
        (
            "is surrounded",
            vote(7, 10, 0xbb),
            Err(SigningRefusal::SurroundedBy { recorded: recorded(6, 20) }),
        ),
        ("fills the gap", vote(4, 10, 0xbb), Ok(())),
        ("follows", vote(20, 21, 0xbb), Ok(())),
        ("skips epochs", vote(6, 400, 0xbb), Ok(())),
        (
            "goes backwards",
            vote(6, 4, 0xbb),
            Err(SigningRefusal::SourceAfterTarget {
                source_epoch: Epoch::new(6),
                target: Epoch::new(4),
            }),
        ),
        (
            "precedes the history",
            vote(0, 1, 0xbb),
            Err(SigningRefusal::TargetNotAboveWatermark {
                target: Epoch::new(1),
                watermark: Epoch::new(2),
            }),
        ),
        ("ends time", vote(6, u64::MAX, 0xbb), Err(SigningRefusal::OutOfRange { value: u64::MAX })),
    ] {
        let mut db = SlashingDb::in_memory(CHAIN).unwrap();
        for history in [vote(1, 2, 0xaa), vote(3, 5, 0xaa), vote(6, 20, 0xaa)] {
            ask(&mut db, validator(1), history).unwrap();
        }
        assert_eq!(ask(&mut db, validator(1), next), expected, "{name}");
    }
}

#[test]
fn block_is_permitted_unless_its_slot_has_another() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    let double = Err(SigningRefusal::DoubleProposal { slot: Slot::new(9), root: Some(root(1)) });
    let early =
        Err(SigningRefusal::SlotNotAboveWatermark { slot: Slot::new(8), watermark: Slot::new(9) });
    for (name, slot, number, expected) in [
        ("first", 9, 1, Ok(())),
        ("same again", 9, 1, Ok(())),
        ("another", 9, 2, double),
        ("before the first", 8, 1, early),
        ("next", 12, 1, Ok(())),
        ("between", 10, 3, Ok(())),
        ("the end of time", u64::MAX, 1, Err(SigningRefusal::OutOfRange { value: u64::MAX })),
    ] {
        assert_eq!(propose(&mut db, validator(1), slot, root(number)), expected, "{name}");
    }
    assert_eq!(propose(&mut db, validator(2), 9, root(2)), Ok(()), "another validator's block");
}

// Shows: concurrent-double-vote
#[test]
fn only_one_of_two_contradicting_votes_in_a_batch_is_permitted() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    let batch = [
        (validator(1), vote(1, 2, 0xaa)),
        (validator(2), vote(1, 2, 0xaa)),
        (validator(1), vote(1, 2, 0xbb)), // Double vote.
        (validator(2), vote(0, 3, 0xbb)), // Surrounds.
        (validator(1), vote(1, 2, 0xaa)), // The same again.
    ];
    let permitted: Vec<bool> =
        db.permit_attestations(&batch).unwrap().iter().map(Result::is_ok).collect();
    assert_eq!(permitted, [true, true, false, false, true]);
}

#[test]
fn permit_names_the_recorded_validator_and_root() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    let permits = db
        .permit_attestations(&[(validator(1), vote(1, 2, 3)), (validator(4), vote(5, 6, 7))])
        .unwrap();
    let named: Vec<_> =
        permits.iter().flatten().map(|permit| (*permit.validator(), *permit.root())).collect();
    assert_eq!(named, [(validator(1), root(3)), (validator(4), root(7))]);
    assert!(db.permit_attestations(&[]).unwrap().is_empty());
}

#[test]
fn pruning_forgets_old_roots_but_keeps_the_protection() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    for target in 1..=100 {
        ask(&mut db, validator(1), vote(target - 1, target, 1)).unwrap();
        propose(&mut db, validator(1), target * 32, root(1)).unwrap();
    }
    assert_eq!(db.prune(start_of(61)).unwrap(), 120);
    assert_eq!(db.prune(start_of(61)).unwrap(), 0);
    for target in 1..=100 {
        let again = ask(&mut db, validator(1), vote(target - 1, target, 1)).is_ok();
        assert_eq!(again, target > 60, "vote {target} again");
        assert!(
            ask(&mut db, validator(1), vote(target - 1, target, 2)).is_err(),
            "other vote {target}"
        );
        let again = propose(&mut db, validator(1), target * 32, root(1)).is_ok();
        assert_eq!(again, target > 60, "block {target} again");
        assert!(
            propose(&mut db, validator(1), target * 32, root(2)).is_err(),
            "other block {target}"
        );
    }
    let watermark = Epoch::new(99);
    let surrounding = ask(&mut db, validator(1), vote(50, 101, 1));
    assert_eq!(
        surrounding,
        Err(SigningRefusal::Surrounds {
            recorded: AttestationEpochs { source: watermark, target: watermark.next() }
        })
    );

    db.prune(start_of(u64::MAX)).unwrap();
    assert!(ask(&mut db, validator(1), vote(98, 101, 1)).is_err());
    assert_eq!(ask(&mut db, validator(1), vote(99, 101, 1)), Ok(()));
}

#[test]
fn nothing_is_permitted_below_an_imported_watermark() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    let signed = SignedAttestation {
        source_epoch: Epoch::new(5),
        target_epoch: Epoch::new(9),
        signing_root: Some(root(1)),
    };
    let block = SignedBlock { slot: Slot::new(40), signing_root: Some(root(1)) };
    let file = interchange(&[(1, signed)], &[(1, block)]);
    db.import(&file, ImportOptions { form: Form::Minimal, implausible_from: None }).unwrap();
    let target = |target| {
        Err(SigningRefusal::TargetNotAboveWatermark {
            target: Epoch::new(target),
            watermark: Epoch::new(9),
        })
    };
    for (name, next, expected) in [
        ("the imported vote", vote(5, 9, 1), target(9)),
        ("an earlier target", vote(5, 6, 1), target(6)),
        (
            "an earlier source",
            vote(4, 10, 1),
            Err(SigningRefusal::SourceBelowWatermark {
                source_epoch: Epoch::new(4),
                watermark: Epoch::new(5),
            }),
        ),
        ("just above", vote(5, 10, 1), Ok(())),
    ] {
        assert_eq!(ask(&mut db, validator(1), next), expected, "{name}");
    }
    let watermark = Slot::new(40);
    assert_eq!(
        propose(&mut db, validator(1), 40, root(1)),
        Err(SigningRefusal::SlotNotAboveWatermark { slot: watermark, watermark })
    );
    assert_eq!(propose(&mut db, validator(1), 41, root(1)), Ok(()));
}

// Shows: false-proposal
#[test]
fn decision_that_contradicts_our_history_is_not_signed() {
    let decided = vote(4, 7, 2);
    let agreed = Agreements { votes: vec![(validator(1), decided)], blocks: Vec::new() };
    let watermark = |db: &mut SlashingDb| {
        let signed = SignedAttestation {
            source_epoch: Epoch::new(6),
            target_epoch: Epoch::new(6),
            signing_root: None,
        };
        db.import(
            &interchange(&[(1, signed)], &[]),
            ImportOptions { form: Form::Minimal, implausible_from: None },
        )
        .unwrap();
    };
    type Before<'a> = &'a dyn Fn(&mut SlashingDb);
    let before: [(&str, Before<'_>, bool); 4] = [
        ("a vote that it surrounds", &|db| ask(db, validator(1), vote(5, 6, 1)).unwrap(), false),
        ("a watermark", &watermark, false),
        ("a vote that it follows", &|db| ask(db, validator(1), vote(3, 6, 1)).unwrap(), true),
        ("nothing", &|_| {}, true),
    ];
    for (name, happen, allowed) in before {
        let mut db = SlashingDb::in_memory(CHAIN).unwrap();
        happen(&mut db);
        db.import_agreements(&agreed).unwrap();
        assert!(ask(&mut db, validator(1), vote(4, 7, 3)).is_err(), "{name}: another vote");
        assert_eq!(ask(&mut db, validator(1), decided).is_ok(), allowed, "{name}");
        assert_eq!(ask(&mut db, validator(1), decided).is_ok(), allowed, "{name}, again");
    }
}

#[test]
fn wait_closes_votes_and_blocks_up_to_its_end() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    let fence = Fence { epoch: Epoch::new(10) };
    let fenced = Some(Gap::new(HistoryGap::Gone, Epoch::new(8)));
    db.raise_fence(&[validator(1)], FenceUpdate { fence, fenced }, start_of(10)).unwrap();
    for (source, target, allowed) in [(8, 9, false), (7, 10, false), (8, 10, true), (10, 11, true)]
    {
        assert_eq!(
            ask(&mut db, validator(1), vote(source, target, 1)).is_ok(),
            allowed,
            "{source} to {target}"
        );
    }
    for (slot, allowed) in [(1, false), (319, false), (320, true)] {
        assert_eq!(propose(&mut db, validator(1), slot, root(1)).is_ok(), allowed, "slot {slot}");
    }
}

#[test]
fn slot_with_a_decided_block_is_closed() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    db.import_agreements(&Agreements {
        votes: Vec::new(),
        blocks: vec![(validator(1), Slot::new(40))],
    })
    .unwrap();
    for (slot, allowed) in [(39, false), (40, false), (41, true)] {
        assert_eq!(propose(&mut db, validator(1), slot, root(1)).is_ok(), allowed, "slot {slot}");
    }
}

#[test]
fn reported_message_is_refused_if_another_may_be_signed() {
    let signed = SignedAttestation {
        source_epoch: Epoch::new(3),
        target_epoch: Epoch::new(5),
        signing_root: Some(root(1)),
    };
    let block = SignedBlock { slot: Slot::new(40), signing_root: Some(root(1)) };
    let file = interchange(&[(1, signed)], &[(1, block)]);
    for closed in [false, true] {
        let mut db = SlashingDb::in_memory(CHAIN).unwrap();
        db.import(&file, ImportOptions { form: Form::Complete, implausible_from: None }).unwrap();
        if closed {
            db.import(&file, ImportOptions { form: Form::Minimal, implausible_from: None })
                .unwrap();
        }
        assert_eq!(ask(&mut db, validator(1), vote(3, 5, 1)).is_err(), closed);
        assert_eq!(propose(&mut db, validator(1), 40, root(1)).is_err(), closed);
    }
}

/// The first imported vote is the watermark, so only its neighbor can forbid signing it.
#[test]
fn imported_vote_is_refused_if_a_later_imported_one_surrounds_it() {
    let imported = |source, target| SignedAttestation {
        source_epoch: Epoch::new(source),
        target_epoch: Epoch::new(target),
        signing_root: Some(root(1)),
    };

    for (name, target) in [("in the next epoch", 6), ("after a gap", 8)] {
        let mut db = SlashingDb::in_memory(CHAIN).unwrap();
        let file = interchange(&[(1, imported(3, 5)), (1, imported(1, target))], &[]);
        db.import(&file, ImportOptions { form: Form::Complete, implausible_from: None }).unwrap();

        let recorded = AttestationEpochs { source: Epoch::new(1), target: Epoch::new(target) };
        assert_eq!(
            ask(&mut db, validator(1), vote(3, 5, 1)),
            Err(SigningRefusal::SurroundedBy { recorded }),
            "{name}"
        );
    }
}

#[test]
fn foreign_vote_against_a_mere_decision_stops_no_validator() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    db.import_agreements(&Agreements {
        votes: vec![(validator(1), vote(4, 5, 1))],
        blocks: Vec::new(),
    })
    .unwrap();
    let other = (validator(1), vote(4, 5, 2));
    assert_eq!(db.stop_on_conflicting_attestations(&[other]).unwrap(), []);
    ask(&mut db, validator(1), vote(4, 5, 1)).unwrap();
    assert_eq!(
        db.stop_on_conflicting_attestations(&[other]).unwrap(),
        [validator(1)],
        "this node signed another one"
    );
}

#[test]
fn nothing_is_permitted_while_the_history_may_have_gaps() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    ask(&mut db, validator(1), vote(4, 5, 1)).unwrap();
    let forgotten = SignedAttestation {
        source_epoch: Epoch::new(5),
        target_epoch: Epoch::new(6),
        signing_root: Some(root(1)),
    };
    let returned = interchange(&[(1, forgotten)], &[]).data;
    assert_eq!(db.recover_signatures(&returned, Epoch::new(6)).unwrap(), Some(Epoch::new(6)));
    let refused = SigningRefusal::Incomplete(HistoryGap::Forgotten);
    assert_eq!(ask(&mut db, validator(2), vote(6, 7, 1)), Err(refused));
    assert_eq!(propose(&mut db, validator(2), 300, root(1)), Err(refused));
    assert_eq!(db.refusals(&[(validator(1), vote(6, 7, 1))]).unwrap(), [(validator(1), refused)]);
    db.raise_fence(&[], FenceUpdate::default(), start_of(0)).unwrap();
    assert_eq!(ask(&mut db, validator(1), vote(6, 7, 1)), Ok(()));
    assert_eq!(db.recover_signatures(&returned, Epoch::new(7)).unwrap(), None, "it is recorded");
}

#[test]
fn returned_signature_is_new_even_if_its_decision_was_known() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    db.import_agreements(&Agreements {
        votes: vec![(validator(1), vote(4, 5, 1))],
        blocks: Vec::new(),
    })
    .unwrap();
    let signed = SignedAttestation {
        source_epoch: Epoch::new(4),
        target_epoch: Epoch::new(5),
        signing_root: Some(root(1)),
    };
    let returned = interchange(&[(1, signed)], &[]).data;
    assert_eq!(db.recover_signatures(&returned, Epoch::new(5)).unwrap(), Some(Epoch::new(5)));
}

// Shows: running-charon
#[test]
fn signature_from_the_last_epoch_of_a_wait_is_new() {
    for (target, is_new) in [(9, false), (10, true)] {
        let mut db = SlashingDb::in_memory(CHAIN).unwrap();
        let gap = Gap::new(HistoryGap::Moved, Epoch::new(9));
        let fence = Fence { epoch: gap.fence_epoch() };
        db.raise_fence(&[validator(1)], FenceUpdate { fence, fenced: Some(gap) }, start_of(11))
            .unwrap();
        let target_epoch = Epoch::new(target);
        let signed = SignedAttestation {
            source_epoch: Epoch::new(0),
            target_epoch,
            signing_root: Some(root(1)),
        };
        let forgotten =
            db.recover_signatures(&interchange(&[(1, signed)], &[]).data, Epoch::new(10)).unwrap();
        assert_eq!(forgotten, is_new.then_some(target_epoch));
    }
}

#[test]
fn returned_signature_is_not_new_after_the_wait_for_it() {
    let mut db = SlashingDb::in_memory(CHAIN).unwrap();
    db.import_agreements(&Agreements {
        votes: vec![(validator(1), vote(4, 5, 1))],
        blocks: Vec::new(),
    })
    .unwrap();
    let fence = Fence { epoch: Epoch::new(7) };
    db.raise_fence(&[validator(1)], FenceUpdate { fence, fenced: None }, start_of(7)).unwrap();
    let signed = SignedAttestation {
        source_epoch: Epoch::new(4),
        target_epoch: Epoch::new(5),
        signing_root: Some(root(1)),
    };
    assert_eq!(
        db.recover_signatures(&interchange(&[(1, signed)], &[]).data, Epoch::new(7)).unwrap(),
        None
    );
    assert_eq!(ask(&mut db, validator(1), vote(6, 7, 1)), Ok(()));
}

fn double_vote(recorded: AttestationEpochs, number: u8) -> SigningRefusal {
    SigningRefusal::DoubleVote { recorded, root: Some(root(number)) }
}

/// Creates another database from the export of this one.
fn fresh_copy(db: &SlashingDb) -> SlashingDb {
    let mut copy = SlashingDb::in_memory(CHAIN).unwrap();
    let exported = db.export(Form::Complete).unwrap();
    copy.import(&exported, ImportOptions { form: Form::Complete, implausible_from: None }).unwrap();
    copy
}

/// Event in the life cycle of a signing history.
#[derive(Clone, Debug)]
enum Event {
    Ask(Vec<(u16, UnsignedAttestation)>),
    Propose(u16, u64, SigningRoot),
    Import(Form, Vec<(u16, SignedAttestation)>, Vec<(u16, SignedBlock)>),
    /// Another operator returns our signatures.
    Recover(Vec<(u16, SignedAttestation)>, Vec<(u16, SignedBlock)>),
    /// The cluster decided it.
    Close(Vec<(u16, UnsignedAttestation)>, Vec<(u16, u64)>),
    Prune(u64),
    Reopen,
}

/// Signed message. `root` is `None` if only the epochs or the slot are known.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Signed {
    Vote { source: u64, target: u64, root: Option<SigningRoot> },
    Block { slot: u64, root: Option<SigningRoot> },
}

/// Whether a validator that signed both may be slashed. Written from consensus-specs,
/// `is_slashable_attestation_data` and `process_proposer_slashing`.
fn slashable(first: Signed, second: Signed) -> bool {
    match (first, second) {
        (
            Signed::Vote { source: s1, target: t1, root: r1 },
            Signed::Vote { source: s2, target: t2, root: r2 },
        ) => {
            let double = t1 == t2 && (s1 != s2 || r1 != r2 || r1.is_none());
            double || (s1 < s2 && t2 < t1) || (s2 < s1 && t1 < t2)
        }
        (Signed::Block { slot: first, root: r1 }, Signed::Block { slot: second, root: r2 }) => {
            first == second && (r1 != r2 || r1.is_none())
        }
        _ => false,
    }
}

fn any_vote() -> impl Strategy<Value = (u16, UnsignedAttestation)> {
    (0..2u16, 0..12u64, 0..12u64, 1..3u8)
        .prop_map(|(key, source, target, root)| (key, vote(source, target, root)))
}

fn any_event() -> impl Strategy<Value = Event> {
    let root_or_none = || prop_oneof![Just(None), (1..3u8).prop_map(|number| Some(root(number)))];
    let attestation = (0..2u16, 0..12u64, 0..12u64, root_or_none()).prop_map(
        |(key, source, target, signing_root)| {
            let source_epoch = Epoch::new(source);
            let target_epoch = Epoch::new(target);
            (key, SignedAttestation { source_epoch, target_epoch, signing_root })
        },
    );
    let block = (0..2u16, 0..12u64, root_or_none()).prop_map(|(key, slot, signing_root)| {
        (key, SignedBlock { slot: Slot::new(slot), signing_root })
    });
    let form = prop_oneof![Just(Form::Complete), Just(Form::Minimal)];
    let reported = || (vec(attestation.clone(), 0..4), vec(block.clone(), 0..3));
    let slot = (0..2u16, 0..12u64);
    prop_oneof![
        12 => vec(any_vote(), 1..5).prop_map(Event::Ask),
        4 => (0..2u16, 0..12u64, 1..3u8).prop_map(|(key, slot, number)| Event::Propose(key, slot, root(number))),
        2 => (form, reported()).prop_map(|(form, (votes, blocks))| Event::Import(form, votes, blocks)),
        2 => reported().prop_map(|(votes, blocks)| Event::Recover(votes, blocks)),
        3 => (vec(any_vote(), 0..4), vec(slot, 0..2)).prop_map(|(votes, blocks)| Event::Close(votes, blocks)),
        1 => (0..12u64).prop_map(Event::Prune),
        2 => Just(Event::Reopen),
    ]
}

fn interchange(votes: &[(u16, SignedAttestation)], blocks: &[(u16, SignedBlock)]) -> Interchange {
    let votes = votes.iter().map(|(key, vote)| SigningHistory {
        pubkey: validator(*key),
        signed_blocks: vec![],
        signed_attestations: vec![*vote],
    });
    let blocks = blocks.iter().map(|(key, block)| SigningHistory {
        pubkey: validator(*key),
        signed_blocks: vec![*block],
        signed_attestations: vec![],
    });
    Interchange::new(CHAIN, votes.chain(blocks).collect())
}

/// Messages that validators signed here, and those that others reported. Each permit is checked
/// against all earlier ones.
#[derive(Debug, Default, PartialEq)]
struct SignedMessages {
    signed: BTreeMap<u16, Vec<Signed>>,
    reported: BTreeMap<u16, Vec<Signed>>,
}

impl SignedMessages {
    fn permitted(&mut self, key: u16, signed: Signed) {
        let before = self.signed.entry(key).or_default();
        // Signing the same message twice adds nothing. A report of the same message is no reason to
        // sign it.
        if !before.contains(&signed) {
            let others = self
                .reported
                .entry(key)
                .or_default()
                .iter()
                .filter(|reported| **reported != signed);
            let offended = before.iter().chain(others).find(|earlier| slashable(**earlier, signed));
            assert_eq!(offended, None, "validator {key} was permitted to sign {signed:?}");
        }
        before.push(signed);
    }

    fn reported(&mut self, key: u16, signed: Signed) {
        self.reported.entry(key).or_default().push(signed);
    }

    fn add_reports(&mut self, votes: &[(u16, SignedAttestation)], blocks: &[(u16, SignedBlock)]) {
        for (key, SignedAttestation { source_epoch, target_epoch, signing_root: root }) in votes {
            let source = source_epoch.get();
            let target = target_epoch.get();
            self.reported(*key, Signed::Vote { source, target, root: *root });
        }
        for (key, SignedBlock { slot, signing_root: root }) in blocks {
            self.reported(*key, Signed::Block { slot: slot.get(), root: *root });
        }
    }
}

fn happen(db: &mut SlashingDb, messages: &mut SignedMessages, event: &Event) {
    match event {
        Event::Ask(votes) => {
            let asked: Vec<_> = votes.iter().map(|(key, vote)| (validator(*key), *vote)).collect();
            let answers = db.permit_attestations(&asked).unwrap();
            for ((key, vote), answer) in votes.iter().zip(answers) {
                let source = vote.source.get();
                let target = vote.target.get();
                if answer.is_ok() {
                    assert!(source <= target);
                    messages
                        .permitted(*key, Signed::Vote { source, target, root: Some(vote.root) });
                }
            }
        }
        Event::Propose(key, slot, root) => {
            if propose(db, validator(*key), *slot, *root).is_ok() {
                messages.permitted(*key, Signed::Block { slot: *slot, root: Some(*root) });
            }
        }
        Event::Import(form, votes, blocks) => {
            let options = ImportOptions { form: *form, implausible_from: None };
            db.import(&interchange(votes, blocks), options).unwrap();
            messages.add_reports(votes, blocks);
        }
        Event::Recover(votes, blocks) => {
            db.recover_signatures(&interchange(votes, blocks).data, Epoch::new(0)).unwrap();
            messages.add_reports(votes, blocks);
            // As after a wait that closes nothing: the rules alone must be enough.
            db.raise_fence(&[], FenceUpdate::default(), start_of(0)).unwrap();
        }
        Event::Close(votes, blocks) => {
            let decided = Agreements {
                votes: votes.iter().map(|(key, vote)| (validator(*key), *vote)).collect(),
                blocks: blocks
                    .iter()
                    .map(|(key, slot)| (validator(*key), Slot::new(*slot)))
                    .collect(),
            };
            db.import_agreements(&decided).unwrap();
            for (key, UnsignedAttestation { source, target, root, .. }) in votes {
                let source = source.get();
                let target = target.get();
                messages.reported(*key, Signed::Vote { source, target, root: Some(*root) });
            }
            for (key, slot) in blocks {
                messages.reported(*key, Signed::Block { slot: *slot, root: None });
            }
        }
        Event::Prune(epoch) => {
            db.prune(start_of(*epoch)).unwrap();
        }
        Event::Reopen => {}
    }
}

/// Greatest source and target, and greatest slot, of one validator.
type Reach = (Option<(Epoch, Epoch)>, Option<Slot>);

/// Returns the greatest numbers of each validator, as the database exports them.
fn reach(db: &SlashingDb) -> BTreeMap<ValidatorPubkey, Reach> {
    let exported = db.export(Form::Minimal).unwrap();
    assert_eq!(exported, db.export(Form::Complete).unwrap().to_minimal(), "both forms agree");
    let reach = |history: SigningHistory| {
        let vote =
            history.signed_attestations.first().map(|vote| (vote.source_epoch, vote.target_epoch));
        (history.pubkey, (vote, history.signed_blocks.first().map(|block| block.slot)))
    };
    exported.data.into_iter().map(reach).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(256))]

    // Shows: no-slashable-signature
    #[test]
    fn permits_are_never_slashable(votes in vec(any_vote(), 40)) {
        let mut db = SlashingDb::in_memory(CHAIN).unwrap();
        let mut messages = SignedMessages::default();
        for vote in votes {
            happen(&mut db, &mut messages, &Event::Ask(vec![vote]));
        }
    }

    #[test]
    fn permits_are_safe_with_imports_and_pruning_in_between(events in vec(any_event(), 1..40)) {
        let mut db = SlashingDb::in_memory(CHAIN).unwrap();
        let mut messages = SignedMessages::default();
        let mut reached: BTreeMap<ValidatorPubkey, Reach> = BTreeMap::new();
        for event in events {
            happen(&mut db, &mut messages, &event);
            let now = reach(&db);
            for (validator, (vote, slot)) in reached {
                let (vote_now, slot_now) = now[&validator];
                let (source, target) = vote.unzip();
                let (source_now, target_now) = vote_now.unzip();
                prop_assert!(source_now >= source && target_now >= target && slot_now >= slot, "it only rises");
            }
            reached = now;
        }
        for key in 0..2 {
            prop_assert!(ask(&mut db, validator(key), vote(12, 13, 1)).is_ok(), "what is above all is free");
            prop_assert!(propose(&mut db, validator(key), 13 * 32, root(1)).is_ok());
        }
    }

    #[test]
    fn complete_history_matches_a_list_that_forgets_nothing(votes in vec(any_vote(), 60)) {
        let mut db = SlashingDb::in_memory(CHAIN).unwrap();
        let mut lists = BTreeMap::<u16, Vec<Signed>>::new();
        for (key, vote) in votes {
            let list = lists.entry(key).or_default();
            let source = vote.source.get();
            let target = vote.target.get();
            let signed = Signed::Vote { source, target, root: Some(vote.root) };
            let min = |pick: fn(&Signed) -> u64| list.iter().map(pick).min();
            let min_source = min(|signed| if let Signed::Vote { source, .. } = signed { *source } else { 0 });
            let min_target = min(|signed| if let Signed::Vote { target, .. } = signed { *target } else { 0 });
            let expected = list.contains(&signed)
                || source <= target
                    && !list.iter().any(|earlier| slashable(*earlier, signed))
                    && min_source.is_none_or(|min| source >= min)
                    && min_target.is_none_or(|min| target > min);
            prop_assert_eq!(ask(&mut db, validator(key), vote).is_ok(), expected, "{:?} after {:?}", vote, list);
            if expected {
                list.push(signed);
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn exported_copy_is_never_laxer_than_the_original(
        events in vec(any_event(), 1..12)
    ) {
        let replay = || {
            let mut db = SlashingDb::in_memory(CHAIN).unwrap();
            events.iter().for_each(|event| happen(&mut db, &mut SignedMessages::default(), event));
            db
        };
        let only_permits = events.iter().all(|event| matches!(event, Event::Ask(_) | Event::Propose(..)));
        let mut both = None;
        for source in (0..13).step_by(3) {
            for target in source..13 {
                let probe = vote(source, target, 1);
                let (original, copy) = both.get_or_insert_with(|| (replay(), fresh_copy(&replay())));
                let first = ask(original, validator(0), probe);
                let second = ask(copy, validator(0), probe);
                prop_assert!(first.is_ok() || second.is_err(), "{:?}: {:?}, copy {:?}", probe, first, second);
                let is_unchanged = first.is_err() && second.is_err();
                if only_permits {
                    prop_assert_eq!(first, second);
                }
                // A refusal records nothing, so the next vote finds the same histories.
                if !is_unchanged {
                    both = None;
                }
            }
        }
    }

    #[test]
    fn reopened_database_answers_as_if_it_had_stayed_open(
        events in vec(any_event(), 1..30)
    ) {
        let folder = tempfile::tempdir().unwrap();
        let path = database(folder.path());
        let mut on_disk = SlashingDb::open(&path, CHAIN).unwrap();
        let mut in_memory = SlashingDb::in_memory(CHAIN).unwrap();
        let mut message_lists = (SignedMessages::default(), SignedMessages::default());
        for event in &events {
            if let Event::Reopen = event {
                drop(on_disk);
                on_disk = SlashingDb::open(&path, CHAIN).unwrap();
            }
            happen(&mut on_disk, &mut message_lists.0, event);
            happen(&mut in_memory, &mut message_lists.1, event);
            prop_assert_eq!(&message_lists.0, &message_lists.1);
        }
        drop(on_disk);
        let reopened = SlashingDb::open(&path, CHAIN).unwrap();
        prop_assert_eq!(reopened.export(Form::Complete).unwrap(), in_memory.export(Form::Complete).unwrap());
    }
}
