//! Health of a node with one cluster or none.

use hearth_api::alerts::Alert;
use hearth_api::health::Health;
use hearth_api::view::{ClusterStage, ClusterView, OperatorStatus};
use hearth_status::judge;
use hearth_testkit::cluster_view;
use serde_json::{Value, json};

use super::{entries, parsed};
use crate::Owner;

pub(super) fn health(facts: &Value) -> Health {
    let mut view = Owner::with_validators(1).view;
    view.node.state = parsed!(json!({ "kind": facts["node"], "waiting_for": "$waiting" }));
    view.clusters = Vec::from_iter(facts.get("cluster").map(cluster));
    view.alerts = entries(&facts["alerts"]).map(alert).collect();
    if let Some(operator) = facts.get("operator") {
        let part = json!({ "kind": operator["part"], "reason": "$obstacle" });
        let problem = placeholder(operator, "problem");
        view.node.ssv_operator = super::ssv_operator(
            &json!({ "part": part, "problem": problem, "sentence": "$sentence" }),
        );
    }
    judge(view).into_view().health
}

fn cluster(facts: &Value) -> ClusterView {
    let mut states = vec![parsed!(facts["me"])];
    for (state, count) in facts["others"].as_object().unwrap() {
        states.resize(states.len() + count.as_u64().unwrap() as usize, parsed!(json!(state)));
    }
    let seat = |(number, state)| OperatorStatus {
        number,
        me: number == 1,
        state,
        ..OperatorStatus::default()
    };
    ClusterView {
        stage: facts.get("stage").map_or(ClusterStage::Active, |stage| parsed!(stage)),
        needed: parsed!(facts["needed"]),
        seats: (1..).zip(states).map(seat).collect(),
        refuses: placeholder(facts, "refuses"),
        pause: placeholder(facts, "pause"),
        ..cluster_view()
    }
}

/// Open alert of a class, such as `warning` or `critical_action`.
fn alert(class: &Value) -> Alert {
    let class = class.as_str().unwrap();
    let (severity, action) =
        class.split_once('_').map_or((class, None), |(one, other)| (one, Some(other)));
    parsed!(json!({
        "kind": { "code": "disk_low", "free_mib": 0 }, "severity": severity, "since_ms": 0,
        "title": format!("${class}"), "text": "", "why": "", "action": action,
    }))
}

/// Placeholder for a text of the fake node, if the facts have one.
fn placeholder(facts: &Value, name: &str) -> Option<String> {
    (facts[name] == true).then(|| format!("${name}"))
}
