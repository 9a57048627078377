use super::*;
use crate::controller::SenderForm;
use crate::testing::{OWNER, key, withdraw};
use crate::transaction::{Action, Call, CheckedTransaction};

pub(crate) const OTHER: ExecutionAddress = ExecutionAddress::new([0xbb; 20]);

#[track_caller]
pub(crate) fn assert_all_differ(hashes: &[Root]) {
    for (at, hash) in hashes.iter().enumerate() {
        let first = hashes.iter().position(|other| other == hash);
        assert_eq!(first, Some(at), "two cases have the same hash");
    }
}

/// Makes each change to a fresh value. All results must differ, also from the unchanged value.
#[track_caller]
pub(crate) fn assert_each_change_counts<T>(
    original: impl Fn() -> T,
    hash: impl Fn(&T) -> Root,
    changes: &[fn(&mut T)],
) {
    let mut hashes = vec![hash(&original())];
    assert_eq!(hashes, [hash(&original())]);

    for change in changes {
        let mut value = original();
        change(&mut value);
        hashes.push(hash(&value));
    }
    assert_all_differ(&hashes);
}

pub(crate) fn hash_alone<T: HashFields>(value: &T) -> Root {
    ConfirmationHasher::new(Domain::Request).field(value).finish()
}

pub(crate) fn checked() -> CheckedTransaction {
    CheckedTransaction {
        chain_id: 1,
        validator: key(1),
        index: Some(ValidatorIndex::new(0)),
        action: Action::Compound,
        sender: Some(OWNER),
        call: Call { to: OWNER, parts: vec![(vec![1], "a".into())] },
    }
}

#[test]
fn each_domain_has_its_own_hash() {
    use Domain::*;
    let domains = [Request, IndirectRequest, Deposit, SafeCreation, SafePayment];
    assert_all_differ(&domains.map(|domain| ConfirmationHasher::new(domain).finish()));
}

#[test]
fn nothing_can_move_from_one_field_to_the_next() {
    let start = || ConfirmationHasher::new(Domain::Request);
    assert_ne!(
        start().bytes(b"ab").bytes(b"c").finish(),
        start().bytes(b"a").bytes(b"bc").finish()
    );
    assert_ne!(hash_alone(&vec![vec![1_u64], vec![]]), hash_alone(&vec![vec![], vec![1_u64]]));
    assert_ne!(hash_alone(&vec![Some(1_u64), None]), hash_alone(&vec![None, Some(1_u64)]));
}

#[test]
fn each_field_of_a_request_changes_its_hash() {
    assert_each_change_counts(
        checked,
        CheckedTransaction::hash,
        &[
            |it| it.chain_id = 2,
            |it| it.validator = key(2),
            |it| it.index = None,
            |it| it.index = Some(ValidatorIndex::new(1)),
            |it| it.action = Action::Deposit(Gwei::new(1)),
            |it| it.action = Action::Deposit(Gwei::new(2)),
            |it| it.action = Action::Add(Gwei::new(1)),
            |it| it.action = Action::Add(Gwei::new(2)),
            |it| it.action = withdraw(1),
            |it| it.action = withdraw(2),
            |it| it.action = Action::ForceExit,
            |it| it.action = Action::Move(key(1)),
            |it| it.action = Action::Move(key(2)),
            |it| it.sender = None,
            |it| it.sender = Some(OTHER),
            |it| it.call.to = OTHER,
            |it| it.call.parts = Vec::new(),
            |it| it.call.parts = vec![(vec![2], "a".into())],
            |it| it.call.parts = vec![(vec![1], "b".into())],
        ],
    );
}

#[test]
fn form_changes_the_hash_except_for_a_forced_exit_from_a_safe() {
    let request = checked();
    let exit = CheckedTransaction { action: Action::ForceExit, ..checked() };
    assert_eq!(SenderForm::Direct.hash(&request), request.hash());
    assert_eq!(SenderForm::Safe.hash(&exit), SenderForm::Direct.hash(&exit));

    assert_all_differ(&[
        SenderForm::Direct.hash(&request),
        SenderForm::Safe.hash(&request),
        SenderForm::Manager(OWNER).hash(&request),
        SenderForm::Manager(OTHER).hash(&request),
        SenderForm::Direct.hash(&exit),
        SenderForm::Manager(OWNER).hash(&exit),
    ]);
}

#[test]
fn each_field_of_a_contract_call_changes_its_hash() {
    assert_each_change_counts(
        || ContractCall { from: None, to: OWNER, value_wei: Wei::ZERO, data: vec![1] },
        hash_alone::<ContractCall>,
        &[
            |it| it.from = Some(OWNER),
            |it| it.from = Some(OTHER),
            |it| it.to = OTHER,
            |it| it.value_wei = Wei::new(1),
            |it| it.value_wei = Wei::new(1 << 64),
            |it| it.data = vec![2],
        ],
    );
}

#[test]
fn safe_and_doubt_of_a_payment_change_its_hash() {
    assert_each_change_counts(
        || SafeId { chain_id: 1, address: OWNER },
        hash_alone::<SafeId>,
        &[|it| it.chain_id = 2, |it| it.address = OTHER],
    );
    assert_each_change_counts(
        || None,
        hash_alone::<Option<RequiredCheck>>,
        &[
            |it| *it = Some(RequiredCheck::OwnPayment),
            |it| *it = Some(RequiredCheck::Stake { wei: Wei::ZERO }),
            |it| *it = Some(RequiredCheck::Stake { wei: Wei::ETH }),
            |it| *it = Some(RequiredCheck::Amounts),
            |it| *it = Some(RequiredCheck::LeftOut),
        ],
    );
}
