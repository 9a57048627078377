//! Tests of combining partial signatures to group signatures.

use hearth_crypto::threshold::split;
use hearth_crypto::{
    Partial, PartialOrigin, PublicKey, SecretKey, SlotJob, SlotOutcome, ValidatorPartials,
    complete_slot,
};
use hearth_types::{ShareIndex, SignatureBytes, Threshold};
use proptest::prelude::*;

use crate::{OTHER_ROOT, ROOT, seeded, share};

struct Validator {
    whole: SecretKey,
    shares: Vec<SecretKey>,
}

impl Validator {
    fn new(seed: u64) -> Self {
        let mut rng = seeded(seed);
        let whole = SecretKey::generate(&mut rng);
        let shares = split(&whole, three_of_four(), 4, &mut rng);
        Self { whole, shares }
    }

    fn group(&self) -> PublicKey {
        self.whole.public_key()
    }

    fn signature(&self) -> Option<SignatureBytes> {
        Some(self.whole.sign(&ROOT).to_bytes())
    }

    fn good(&self, x: u8) -> Partial {
        let key = &self.shares[usize::from(x) - 1];
        Partial {
            share: share(x),
            key: key.public_key(),
            signature: key.sign(&ROOT).to_bytes(),
            origin: PartialOrigin::Unchecked,
        }
    }

    fn own(&self, x: u8) -> Partial {
        Partial { origin: PartialOrigin::Own, ..self.good(x) }
    }

    /// Valid signature over another root.
    fn wrong(&self, x: u8) -> Partial {
        Partial {
            signature: self.shares[usize::from(x) - 1].sign(&OTHER_ROOT).to_bytes(),
            ..self.good(x)
        }
    }

    /// Bytes that are no signature.
    fn garbage(&self, x: u8) -> Partial {
        Partial { signature: SignatureBytes::new([0xff; 96]), ..self.good(x) }
    }

    /// Point of the curve outside the subgroup.
    fn outside(&self, x: u8) -> Partial {
        let point =
            |last| std::array::from_fn(|at| if at == 0 { 0x80 } else { last * u8::from(at == 95) });
        let is_outside = |bytes: &[u8; 96]| {
            hearth_crypto::Signature::from_bytes(bytes)
                == Err(hearth_crypto::InvalidPoint::NotInSubgroup)
        };
        Partial {
            signature: SignatureBytes::new((1..=255).map(point).find(is_outside).unwrap()),
            ..self.good(x)
        }
    }

    fn own_infinity(&self, x: u8) -> Partial {
        let infinity = std::array::from_fn(|at| if at == 0 { 0xc0 } else { 0 });
        Partial { signature: SignatureBytes::new(infinity), ..self.own(x) }
    }

    fn with(&self, partials: Vec<Partial>) -> ValidatorPartials {
        ValidatorPartials { group: self.group(), partials }
    }
}

fn three_of_four() -> Threshold {
    Threshold::new(3, 4).unwrap()
}

fn run(validators: Vec<ValidatorPartials>) -> SlotOutcome {
    complete_slot(&SlotJob { root: ROOT, threshold: three_of_four(), validators }, &mut seeded(7))
}

// Shows: group-signature-check
#[test]
fn every_combination_for_one_validator_gives_its_result() {
    let v = Validator::new(1);
    let cases: Vec<(&str, Vec<Partial>, bool, &[u8])> = vec![
        ("nothing", vec![], false, &[]),
        ("one too few", vec![v.own(1), v.good(2)], false, &[]),
        ("just enough", vec![v.own(1), v.good(2), v.good(3)], true, &[]),
        ("just enough, all from others", vec![v.good(4), v.good(2), v.good(3)], true, &[]),
        ("all", vec![v.good(4), v.good(3), v.good(2), v.own(1)], true, &[]),
        ("one bad, enough left", vec![v.own(1), v.wrong(2), v.good(3), v.good(4)], true, &[2]),
        (
            "one garbage, enough left",
            vec![v.own(1), v.garbage(2), v.good(3), v.good(4)],
            true,
            &[2],
        ),
        ("one bad, too few left", vec![v.own(1), v.wrong(2), v.good(3)], false, &[2]),
        ("one outside the subgroup", vec![v.own(1), v.outside(2), v.good(4)], false, &[2]),
        ("several bad", vec![v.garbage(4), v.wrong(2), v.wrong(1), v.good(3)], false, &[1, 2, 4]),
        ("the same twice", vec![v.own(1), v.good(2), v.good(2)], false, &[]),
        (
            "a good one and then a bad one of one share",
            vec![v.own(1), v.good(2), v.wrong(2), v.good(3)],
            true,
            &[],
        ),
        (
            "a bad one and then a good one of one share",
            vec![v.own(1), v.wrong(2), v.good(2), v.good(3)],
            false,
            &[2],
        ),
        (
            "garbage and then a good one of one share",
            vec![v.own(1), v.garbage(2), v.good(2), v.good(3)],
            false,
            &[2],
        ),
        (
            "our own garbage",
            vec![Partial { origin: PartialOrigin::Own, ..v.garbage(1) }, v.good(2), v.good(3)],
            false,
            &[1],
        ),
        (
            "our own at infinity",
            vec![v.own_infinity(1), v.good(2), v.good(3), v.good(4)],
            true,
            &[1],
        ),
        (
            "infinity",
            vec![
                v.own(1),
                Partial { origin: PartialOrigin::Unchecked, ..v.own_infinity(2) },
                v.good(3),
            ],
            false,
            &[2],
        ),
        (
            "another share's signature",
            vec![v.own(1), v.good(2), Partial { signature: v.good(4).signature, ..v.good(3) }],
            false,
            &[3],
        ),
    ];
    for (name, partials, whole, invalid) in cases {
        let outcome = run(vec![v.with(partials)]);
        assert_eq!(outcome.signatures, [if whole { v.signature() } else { None }], "{name}");
        let invalid: Vec<(usize, ShareIndex)> = invalid.iter().map(|x| (0, share(*x))).collect();
        assert_eq!(outcome.invalid, invalid, "{name}");
    }
}

// Shows: group-signature-check, mixed-partial-signatures
#[test]
fn hashed_root_gives_the_same_signature_and_is_kept_only_for_its_root() {
    let key = Validator::new(1).whole;
    let mut known = None;
    for root in [ROOT, ROOT, OTHER_ROOT] {
        let hashed = hearth_crypto::HashedRoot::from_root(&root, known);
        assert_eq!(key.sign_hashed(known.insert(hashed)), key.sign(&root));
    }
}

#[test]
fn own_wrong_signature_is_neither_used_nor_reported() {
    let v = Validator::new(1);
    let w = Validator::new(2);
    let wrong = Partial { origin: PartialOrigin::Own, ..v.wrong(1) };
    let outcome = run(vec![
        v.with(vec![wrong, v.good(2), v.good(3)]),
        w.with(vec![w.own(1), w.good(2), w.good(3)]),
    ]);
    assert_eq!(outcome.signatures, [None, w.signature()]);
    assert_eq!(outcome.invalid, []);
}

#[test]
fn shares_of_another_key_give_no_signature() {
    let v = Validator::new(1);
    let w = Validator::new(2);
    let outcome = run(vec![w.with(vec![v.good(1), v.good(2), v.good(3)])]);
    assert_eq!(outcome, SlotOutcome { signatures: vec![None], invalid: vec![] });
}

#[test]
fn signatures_that_are_valid_only_in_their_sum_are_rejected() {
    let [one, other] = [1, 2].map(Validator::new);
    let set = |key: &Validator, signer: &Validator| {
        (
            key.group(),
            [1, 2, 3].map(|x| signer.good(x)).map(|part| (part.share, part.signature)).to_vec(),
        )
    };
    let complete = |sets: [_; 2]| hearth_crypto::recombine_and_verify(&ROOT, &sets);
    assert_eq!(
        complete([set(&one, &one), set(&other, &other)]),
        [&one, &other].map(Validator::signature).into_iter().collect()
    );
    assert_eq!(complete([set(&one, &other), set(&other, &one)]), None);
}

#[test]
fn operator_whose_errors_cancel_out_between_validators_is_reported() {
    let [one, other] = [1, 2].map(Validator::new);
    let swapped = |v: &Validator, w: &Validator| {
        v.with(vec![v.own(1), Partial { signature: w.good(2).signature, ..v.good(2) }, v.good(3)])
    };
    let outcome = run(vec![swapped(&one, &other), swapped(&other, &one)]);
    assert_eq!(outcome.signatures, [None, None]);
    assert_eq!(outcome.invalid, [(0, share(2)), (1, share(2))]);
}

#[test]
fn fewer_partials_than_the_threshold_give_no_signature_even_if_they_would_verify() {
    let whole = SecretKey::generate(&mut seeded(1));
    let shares = split(&whole, Threshold::new(2, 3).unwrap(), 3, &mut seeded(2));
    let v = Validator { whole, shares };

    let outcome = run(vec![v.with(vec![v.good(1), v.good(2)])]);
    assert_eq!(outcome, SlotOutcome { signatures: vec![None], invalid: vec![] });
}

/// This is the usual case, and checking each partial signature would make it slower.
#[test]
fn exact_threshold_of_partials_is_checked_only_against_the_group_key() {
    let v = Validator::new(1);
    let with_another_key = Partial { key: v.good(4).key, ..v.good(3) };

    let outcome = run(vec![v.with(vec![v.good(1), v.good(2), with_another_key])]);
    assert_eq!(outcome, SlotOutcome { signatures: vec![v.signature()], invalid: vec![] });
}

#[test]
fn job_without_validators_has_an_empty_result() {
    assert_eq!(run(vec![]), SlotOutcome { signatures: vec![], invalid: vec![] });
}

#[test]
fn misbehaving_operator_is_reported_for_every_validator() {
    let validators: Vec<Validator> = (0..12).map(Validator::new).collect();
    let outcome = run(validators
        .iter()
        .map(|v| v.with(vec![v.own(1), v.wrong(2), v.good(3), v.good(4)]))
        .collect());
    assert_eq!(outcome.signatures, validators.iter().map(Validator::signature).collect::<Vec<_>>());
    assert_eq!(outcome.invalid, (0..12).map(|at| (at, share(2))).collect::<Vec<_>>());
}

/// Kind of a partial signature. Share 1 is our own.
#[derive(Clone, Copy, Debug, PartialEq)]
enum PartialKind {
    Absent,
    Good,
    Wrong,
    Garbage,
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn enough_valid_partials_give_a_group_signature(
        fates in proptest::collection::vec(
            proptest::array::uniform4(prop_oneof![
                1 => Just(PartialKind::Absent), 6 => Just(PartialKind::Good), 1 => Just(PartialKind::Wrong), 1 => Just(PartialKind::Garbage),
            ]),
            0..10,
        ),
        backwards in any::<bool>(),
    ) {
        let mut expected = SlotOutcome { signatures: vec![], invalid: vec![] };
        let mut job = vec![];
        for (at, fates) in fates.iter().enumerate() {
            let v = Validator::new(at as u64);
            let mut partials: Vec<Partial> = (1..).zip(fates).filter_map(|(x, fate)| match fate {
                PartialKind::Absent => None,
                PartialKind::Good if x == 1 => Some(v.own(x)),
                PartialKind::Good => Some(v.good(x)),
                PartialKind::Wrong => Some(v.wrong(x)),
                PartialKind::Garbage => Some(v.garbage(x)),
            }).collect();
            if backwards {
                partials.reverse();
            }
            let good = fates.iter().filter(|fate| **fate == PartialKind::Good).count();
            expected.signatures.push(if good >= 3 { v.signature() } else { None });
            let bad = (1..).zip(fates).filter(|(_, fate)| matches!(fate, PartialKind::Wrong | PartialKind::Garbage));
            expected.invalid.extend(bad.map(|(x, _)| (at, share(x))));
            job.push(v.with(partials));
        }
        prop_assert_eq!(run(job), expected);
    }
}
