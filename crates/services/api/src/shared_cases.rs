//! Tests the rules that the UI has its own implementation of, against the cases in
//! `tests/cases.json`. The UI's `shared-cases.test.ts` reads the same file.

use hearth_types::{ClusterId, DutyKind, Quorum, Slot};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::alerts::{Alert, AlertKind};
use crate::builders::BuilderSupport;
use crate::deposit_checklist::open_checklist_items;
use crate::duty::{DutyRecord, OnChain, Trace};
use crate::earnings::Coin;
use crate::history::Tally;
use crate::keys::{KeyGeneration, OldKeyShare};
use crate::view::OperatorStatus;

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cases.json");

/// Checks that `rule` turns what is `given` in each case of this name into what is `expected`.
fn check<Given: DeserializeOwned>(name: &str, rule: impl Fn(Given) -> Value) {
    let file: Value = serde_json::from_str(&std::fs::read_to_string(FILE).unwrap()).unwrap();
    let cases = file[name].as_array().unwrap();
    assert!(!cases.is_empty());

    for case in cases {
        let given = serde_json::from_value(case["given"].clone()).unwrap();
        assert_eq!(rule(given), case["expected"], "{case}");
    }
}

/// Builds a value from the fields that a case gives, and takes the others from `base`.
fn with_fields<T: DeserializeOwned>(mut base: Value, given: &Value) -> T {
    base.as_object_mut().unwrap().extend(given.as_object().unwrap().clone());
    serde_json::from_value(base).unwrap()
}

fn operator(given: &Value) -> OperatorStatus {
    with_fields(json!(OperatorStatus { number: 2, ..OperatorStatus::default() }), given)
}

#[test]
fn result_on_the_chain_overrides_the_local_one() {
    let base = json!({
        "cluster": ClusterId::new([1; 32]),
        "slot": Slot::new(1),
        "kind": DutyKind::Attester,
        "due_ms": 0,
        "validator_count": 2,
        "validators": ["7", "9"],
        "trace": Trace::default(),
        "signers": [],
    });
    check("duty_results", |given| {
        let duty: DutyRecord = with_fields(base.clone(), &given);
        let lost_payload = duty.on_chain.as_ref().is_some_and(OnChain::has_lost_payload);
        json!({ "mark": duty.mark(), "lost_payload": lost_payload })
    });
}

#[test]
fn alert_is_open_until_it_recovers_or_is_suppressed() {
    let base = json!({
        "kind": AlertKind::NoFinality,
        "since_ms": 0,
        "title": "",
        "text": "",
        "why": "",
    });
    check("open_alerts", |given| json!(with_fields::<Alert>(base.clone(), &given).is_open()));
}

#[test]
fn amounts_are_rounded_for_people() {
    check("rounded_amounts", |gwei: String| {
        let gwei = gwei.parse().unwrap();
        let ether = Coin::default();
        json!({ "amount": ether.amount(gwei), "estimate": ether.estimate(gwei) })
    });
}

#[test]
fn exact_amounts_have_all_decimals() {
    check("exact_amounts", |given: Value| {
        let coin = Coin::for_network(given["network"].as_str().unwrap());
        json!(coin.exact(given["gwei"].as_str().unwrap().parse().unwrap()))
    });
}

#[test]
fn effectiveness_is_per_thousand_and_none_without_duties() {
    check("effectiveness", |given| {
        json!(with_fields::<Tally>(json!(Tally::default()), &given).effectiveness())
    });
}

#[test]
fn quorum_is_two_thirds_rounded_up() {
    check("quorums", |operators| json!(Quorum::for_operators(operators).count()));
}

#[test]
fn builder_needs_a_threshold_of_operators() {
    check("builder_support", |given| {
        let builder: BuilderSupport = with_fields(json!({ "host": "" }), &given);
        let count = builder.count(4, 3);
        json!({ "enough": count.has_threshold(), "possible": count.may_have_threshold() })
    });
}

#[test]
fn old_key_shares_are_destroyed_until_too_few_are_left() {
    let base = json!({
        "cluster": ClusterId::new([1; 32]),
        "replaced_ms": 0,
        "operators": 4,
        "awaited": [],
        "own": OldKeyShare::None,
        "unstopped": [],
        "backups": [],
        "duties": 0,
    });
    check("shares_to_destroy", |given| {
        json!(with_fields::<KeyGeneration>(base.clone(), &given).shares_to_destroy())
    });
}

#[test]
fn operator_without_a_nickname_has_a_number() {
    check("operator_names", |given| {
        let seat = operator(&given);
        json!({ "inside": seat.called(), "first": seat.called_first() })
    });
}

#[test]
fn operator_is_online_while_connected() {
    check("online_operators", |given| json!(operator(&given).is_online()));
}

#[test]
fn operator_waits_unless_it_reports_a_fault() {
    check("waiting_operators", |given| json!(operator(&given).waits()));
}

#[test]
fn deposit_waits_for_the_checklist() {
    check("deposit_checklist", |given| {
        let seats = [operator(&given)];
        let open = open_checklist_items(&seats, true);
        open.iter().map(|(item, _)| format!("{item:?}")).collect()
    });
}
