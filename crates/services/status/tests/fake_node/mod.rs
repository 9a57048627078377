//! Applies the rules of this crate to the cases of the window's fake node, which cannot run Rust.
//!
//! A case is one line: the name of a rule, its facts and its result. `ui/README.md` describes how
//! to add one.

mod alert;
mod health;

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::clients::ClientsView;
use hearth_api::diversity::{Dependency, DependencySource, KnownDependency};
use hearth_api::setup::{SetupStep, SetupStepKind, SetupStepState};
use hearth_api::ssv_operator::SsvOperatorView;
use hearth_api::view::{NodeView, OperatorStatus};
use hearth_status::{GuideInputs, Miss, OwnerFacts, check, diversity_of_seats, judge, setup_step};
use hearth_testkit::with_fields;
use serde_json::{Value, json};

use crate::Owner;

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../ui/src/backend/fake/cases.jsonl");

/// Parses a fact as the type that its place needs.
macro_rules! parsed {
    ($fact:expr) => {
        serde_json::from_value($fact.clone()).unwrap()
    };
}
use parsed;

#[test]
fn cases_have_the_results_of_the_real_rules() {
    let stored = std::fs::read_to_string(FILE).unwrap();
    if std::env::var_os("UPDATE").is_some() {
        let lines = BTreeSet::from_iter(stored.lines().map(|line| with_result(line) + "\n"));
        std::fs::write(FILE, String::from_iter(lines)).unwrap();
        return;
    }
    for line in stored.lines() {
        assert_eq!(line, with_result(line), "run UPDATE=1 cargo test -p hearth-status fake_node");
    }
}

fn with_result(line: &str) -> String {
    let mut case: Value = serde_json::from_str(line).unwrap();
    let facts = &case["facts"];
    case["result"] = match case["rule"].as_str().unwrap() {
        "alert" => alert::texts(&parsed!(facts)),
        "check" => json!(check(parsed!(facts))),
        "diversity" => diversity(facts),
        "earnings" => earnings(facts),
        "health" => json!(health::health(facts)),
        "miss" => miss(facts),
        "step" => json!(step(facts)),
        unknown => panic!("no rule has the name {unknown}"),
    };
    case.sort_all_objects();
    format!(r#"{{"rule":{},"facts":{},"result":{}}}"#, case["rule"], case["facts"], case["result"])
}

/// Entries of a list. The facts omit an empty one.
fn entries(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn diversity(facts: &Value) -> Value {
    let seat = |(number, seat): (u8, &Value)| {
        let parts: BTreeMap<Dependency, _> = parsed!(seat["parts"]);
        let known =
            |(on, values)| KnownDependency { on, values, source: DependencySource::Reported };
        OperatorStatus {
            number,
            me: seat["me"] == true,
            nickname: parsed!(seat["nickname"]),
            dependencies: parts.into_iter().map(known).collect(),
            ..OperatorStatus::default()
        }
    };
    let seats = Vec::from_iter((1..).zip(entries(&facts["seats"])).map(seat));
    json!(diversity_of_seats(&seats, parsed!(facts["needed"])))
}

fn earnings(facts: &Value) -> Value {
    let mut view = Owner::with_cluster(parsed!(facts["operators"]), 1, 1).view;
    let earnings = &mut view.clusters[0].earnings;
    earnings.at_ms = earnings.since_ms + 1;
    earnings.balance = parsed!(facts["balance"]);
    earnings.week.gwei = parsed!(facts["week_gwei"]);

    let earnings = judge(view).into_view().clusters.remove(0).earnings;
    json!({ "headline": earnings.headline, "sentence": earnings.sentence })
}

fn miss(facts: &Value) -> Value {
    let miss = Miss {
        stage: parsed!(facts["stage"]),
        code: facts["code"].as_str().unwrap(),
        detail: "$detail",
        needed: parsed!(facts["needed"]),
        arrived: parsed!(facts["arrived"]),
        missing: &["$missing".into()],
    };
    json!(miss.outcome())
}

/// Step on a node without a cluster. Only the steps about the computer depend on further facts.
fn step(facts: &Value) -> SetupStep {
    let kind: SetupStepKind = parsed!(facts["kind"]);
    if !kind.is_about_computer() {
        return setup_step(kind, SetupStepState::Later, String::new());
    }

    let mut view = NodeView::default();
    for state in entries(&facts["beacons"]) {
        view.beacons.push(parsed!(json!({ "url": "", "state": state })));
    }
    view.node.clients = facts.get("clients").map(clients);
    for delivery in entries(&facts["deliveries"]) {
        let last = json!({ "at_ms": 1, "error": (delivery == "failed").then_some("404") });
        let channel =
            json!({ "id": 1, "kind": "ntfy", "goes_to": "", "least": "warning", "last": last });
        view.channels.push(parsed!(channel));
    }

    let mut judged = judge(view);
    judged.guide(&GuideInputs {
        owner: &OwnerFacts { has_name: facts["has_name"] == true, ..OwnerFacts::default() },
        after_reboot: parsed!(facts["after_reboot"]),
        validators: BTreeMap::new(),
    });
    judged.into_view().node.setup.unwrap().step(kind).unwrap().clone()
}

fn ssv_operator(given: &Value) -> Option<SsvOperatorView> {
    parsed!(with_fields(json!(SsvOperatorView::default()), given))
}

fn clients(stage: &Value) -> ClientsView {
    parsed!(json!({
        "stage": stage, "sentence": "$sentence", "clients": [], "network": "", "folder": "",
        "beacon_node": "", "confined": true, "updates": [], "problems": [],
    }))
}
