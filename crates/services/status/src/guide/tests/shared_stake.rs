//! Tasks and the deposit step of a shared stake.

use super::*;

/// Tasks and the deposit step of a member.
fn shown(changes: &[&str], mut shared: Value) -> (Vec<String>, String) {
    shared["headline"] = json!("State.");
    shared["members"] = json!([
        {"own": true, "waiting_wei": shared["balance_wei"]},
        {"position": 1, "name": "Sam"},
    ]);
    let mut facts = facts_with(&table(), &json!(changes));
    facts["view"]["clusters"][0]["shared"] = shared;
    let node = guided(&facts).node;
    let step = json!(node.setup.unwrap().step(SetupStepKind::Deposit));
    let tasks = node.tasks.into_iter().flatten().map(|task| json!(task));
    (
        tasks.map(|task| line(&[&task["rank"], &task["subject"]["kind"], &task["text"]])).collect(),
        line(&[&step["state"], &step["waiting_for"][0], &step["command"]]),
    )
}

fn proposal(can_sign: bool, can_execute: bool) -> Value {
    json!([{"hash": ClusterId::new([1; 32]), "kind": "deposit", "title": "Title", "signed_by": [], "missing": [1],
        "needed": u8::from(!can_execute), "can_sign": can_sign, "can_execute": can_execute, "text": ""}])
}

#[test]
fn deposit_leads_to_the_safe_and_is_open_only_at_the_turn_of_this_member() {
    for (step, proposals, expected) in [
        ("trial", json!([]), "open | hearth safe"),
        ("create", json!([]), "open | hearth safe"),
        ("pay", json!([]), "open | hearth safe"),
        ("deposit", json!([]), "open | hearth safe"),
        ("deposit", proposal(false, false), "waiting | Sam | hearth safe"),
    ] {
        let shared = json!({"step": step, "offers": [{"kind": step}], "proposals": proposals});
        let task = "note | shared_stake | State.".to_owned();
        assert_eq!(shown(&["new keys"], shared), (vec![task], expected.to_owned()), "{step}");
    }
    assert_eq!(shown(&["new keys"], json!({"step": "pay"})).1, "running | hearth safe");
}

#[test]
fn signatures_and_the_last_payout_are_tasks_but_rewards_and_dust_are_not() {
    const ETH: &str = "1000000000000000000";
    let sign = "warning | shared_stake | State.";
    let execute = "note | shared_stake | State.";
    for (step, wei, proposals, expected) in [
        ("staking", ETH, json!([]), None),
        ("staking", ETH, proposal(true, false), Some(sign)),
        ("exited", ETH, proposal(true, true), Some(execute)),
        ("exited", ETH, json!([]), Some("note | shared_stake | State.")),
        ("exited", "3", json!([]), None),
    ] {
        let shared = json!({"step": step, "balance_wei": wei, "offers": [{"kind": "payout"}], "proposals": proposals});
        let changes: &[_] = if step == "exited" { &["exited"] } else { &[] };
        assert_eq!(shown(changes, shared).0, expected.as_slice(), "{step}");
    }
}
