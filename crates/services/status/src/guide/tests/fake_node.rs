//! Writes the steps and tasks of the window's fake node. `ui/README.md` describes the cases.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use hearth_api::committee::Committee;
use hearth_api::setup::{SetupStep, SetupStepKind as Kind};
use hearth_api::tasks::{OwnerTask, TaskSubject};
use hearth_types::ClusterId;
use serde_json::{Value, from_value, json};

use super::{facts_with, guided, table};
use crate::guide::{CLUSTER_STEPS, setup_step};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../ui/src/backend/fake/guide.jsonl");

#[test]
fn cases_have_the_results_of_the_real_rules() {
    let stored = std::fs::read_to_string(FILE).unwrap();
    let cases = stored.lines().map(|line| serde_json::from_str(line).unwrap()).chain(enumerated());
    let lines = BTreeSet::from_iter(cases.map(with_result));
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(FILE, String::from_iter(lines.into_iter().map(|line| line + "\n"))).unwrap();
        return;
    }
    let stored = BTreeSet::from_iter(stored.lines().map(str::to_owned));
    let outdated = lines.symmetric_difference(&stored).next();
    assert_eq!(outdated, None, "run UPDATE=1 cargo test -p hearth-status fake_node");
}

/// All cases of the rules but `progress`.
fn enumerated() -> Vec<Value> {
    let mut cases = vec![json!({ "rule": "order", "facts": {} })];
    for seat in ["none", "lobby", "ceremony", "healthy_cluster", "unhealthy_cluster"] {
        cases.push(json!({ "rule": "consolidation", "facts": { "seat": seat } }));
        for bits in 0..8 {
            let [guided, practice, skipped] = [1, 2, 4].map(|bit| bits & bit != 0);
            let facts =
                json!({ "seat": seat, "guided": guided, "practice": practice, "skipped": skipped });
            cases.push(json!({ "rule": "gaps", "facts": facts }));
        }
    }
    cases
}

fn with_result(mut case: Value) -> String {
    let facts = &case["facts"];
    case["result"] = match case["rule"].as_str().unwrap() {
        "consolidation" => consolidation(facts),
        "gaps" => gaps(facts),
        "order" => order(),
        "progress" => progress(facts),
        unknown => panic!("no rule has the name {unknown}"),
    };
    case.sort_all_objects();
    format!(r#"{{"rule":{},"facts":{},"result":{}}}"#, case["rule"], case["facts"], case["result"])
}

/// Node of `guide.json` after the changes with these names.
fn node_with(changes: &[&str]) -> Value {
    static TABLE: LazyLock<Value> = LazyLock::new(table);
    facts_with(&TABLE, &json!(changes))
}

fn with_placeholder(result: &Value, text: &str, placeholder: &str) -> Value {
    serde_json::from_str(&result.to_string().replace(text, placeholder)).unwrap()
}

fn order() -> Value {
    let of_computer = [Kind::Name, Kind::Clients, Kind::Boot, Kind::Phone];
    let of_committee = [Kind::OperatorKey, Kind::Seats, Kind::Operators, Kind::Registration];
    json!(BTreeSet::from_iter(CLUSTER_STEPS.into_iter().chain(of_computer).chain(of_committee)))
}

/// Node before its first duty, with the seat of the facts.
fn seated(facts: &Value, changes: &[&str]) -> Value {
    let seat: &[&str] = match facts["seat"].as_str().unwrap() {
        "none" => &["no cluster"],
        "lobby" => &["no cluster", "lobby"],
        "ceremony" => &["no cluster", "lobby", "ceremony"],
        "healthy_cluster" => &["new keys"],
        "unhealthy_cluster" => &["new keys", "connecting"],
        unknown => panic!("no seat is {unknown}"),
    };
    node_with(&[seat, changes].concat())
}

fn consolidation(facts: &Value) -> Value {
    let tasks = guided(&seated(facts, &["consolidation"])).node.tasks.unwrap();
    let task = tasks.iter().find(|task| matches!(task.subject, TaskSubject::Consolidation { .. }));
    with_placeholder(&json!(task.unwrap()), "7", "$validator")
}

/// Effect of each reason for an open step about the computer, while the other such steps are done.
fn gaps(facts: &Value) -> Value {
    let mut unnamed = seated(facts, &[]);
    unnamed["has_name"] = json!(false);
    for pointer in ["/forming/seats/0/nickname", "/view/clusters/0/seats/0/nickname"] {
        if let Some(name) = unnamed.pointer_mut(pointer) {
            *name = json!("");
        }
    }
    let mut silent = seated(facts, &[]);
    silent["view"]["beacons"][0]["state"] = json!("silent");

    let mut effects = json!({});
    for (gap, kind, mut node) in [
        ("name", Kind::Name, unnamed),
        ("clients", Kind::Clients, silent),
        ("clients_with_task", Kind::Clients, seated(facts, &["other network"])),
        ("boot", Kind::Boot, seated(facts, &["start without key"])),
        ("boot_unknown", Kind::Boot, seated(facts, &["start unknown"])),
        ("phone", Kind::Phone, seated(facts, &["channel fails"])),
    ] {
        node["view"]["node"]["practice"] = facts["practice"].clone();
        if facts["skipped"] == true {
            node["skipped"] = json!([kind]);
        }
        if facts["guided"] == false {
            node["view"]["node"]["ssv_operator"] = json!({});
        }
        let node = guided(&node).node;
        let setup = node.setup.unwrap();
        let Some(step) = setup.step(kind) else { continue };
        let task = node
            .tasks
            .iter()
            .flatten()
            .find(|task| task.subject == TaskSubject::Step { step: kind });
        let rank = task.map(|task| task.rank);
        effects[gap] =
            json!({ "state": step.state, "rank": rank, "next": setup.next == Some(kind) });
    }
    effects
}

/// Steps and tasks from a plan to its first duty, on a computer that is prepared.
fn progress(facts: &Value) -> Value {
    let view = guided(&node(facts));
    let setup = view.node.setup.unwrap();
    let position = view.clusters.iter().position(|cluster| Some(cluster.id) == setup.cluster);
    let is_of_setup = |task: &&OwnerTask| match task.subject {
        TaskSubject::Lobby | TaskSubject::Committee => true,
        TaskSubject::Deposit | TaskSubject::Activation => task.cluster == setup.cluster,
        _ => false,
    };
    let mut result = json!(setup);
    result["cluster"] = json!(position);
    result["steps"] =
        setup.steps.iter().filter(|step| !step.kind.is_about_computer()).map(shortened).collect();
    result["tasks"] = json!(Vec::from_iter(view.node.tasks.iter().flatten().filter(is_of_setup)));

    let Some(position) = position else { return result };
    let tasks = guided(&with_deposit(&facts["clusters"][position])).node.tasks.unwrap();
    let result = with_placeholder(&result, &tasks[0].text, "$activation");
    with_placeholder(&result, json!(setup.cluster).as_str().unwrap(), "$cluster")
}

/// Step without what follows from its kind. It waits for groups of operators.
fn shortened(step: &SetupStep) -> Value {
    if step.text.is_empty() {
        return json!([step.kind, step.state]);
    }
    let groups = Vec::from_iter(step.waiting_for.iter().map(|name| name.trim_start_matches('$')));
    json!([step.kind, step.state, { "text": step.text, "command": step.command, "waiting_for": groups }])
}

fn node(facts: &Value) -> Value {
    let mut node = node_with(&[]);
    let mut clusters = Vec::new();
    for (byte, facts) in (2..).zip(facts["clusters"].as_array().into_iter().flatten()) {
        let id = json!(ClusterId::new([byte; 32]));
        node["other_keys"][id.as_str().unwrap()] = keys(facts);
        clusters.push(cluster(id, facts));
    }
    if facts["in_committee"] == true {
        clusters.push(node_with(&["SSV operator"])["view"]["clusters"][0].take());
    }
    node["view"]["clusters"] = json!(clusters);
    node["forming"] = json!(facts.get("lobby").map(lobby));
    node["committee"] = json!(facts.get("committee").map(committee));
    if facts["operator"] == true {
        node["view"]["node"]["ssv_operator"] = json!({});
    }
    if facts["left_out"] == true {
        node["view"]["left_out"] = json!([{ "folder": "", "reason": "" }]);
    }
    node
}

fn committee(due: &Value) -> Committee {
    let (kind, state) = from_value(json!([due["kind"], due["state"]])).unwrap();
    Committee { steps: vec![setup_step(kind, state, "$due".into())], ..Committee::default() }
}

fn lobby(facts: &Value) -> Value {
    let changes: &[&str] = if facts["split"] == true { &["lobby", "split"] } else { &["lobby"] };
    let mut lobby = node_with(changes)["forming"].take();
    let seat = |number: u8, name: &str, done: bool| {
        json!({
            "number": number, "nickname": name, "named": false, "version": "", "checks": [],
            "taken": done, "agreed": done, "ready": done, "here": done,
        })
    };
    let (me, other, name) =
        if facts["organizes"] == true { (1, 2, "$done") } else { (2, 1, "$organizer") };
    let mut seats = vec![seat(me, "", facts["me_done"] == true)];
    if facts["others_done"] == true {
        seats.push(seat(other, name, true));
    }
    if facts["others_behind"] == true {
        seats.push(seat(3, "$behind", false));
    }
    lobby["me"] = json!(me);
    lobby["seats"] = json!(seats);
    lobby["stage"] = facts["stage"].clone();
    lobby["plan"]["name"] = json!(if facts["unnamed"] == true { "" } else { "$plan" });
    if let Some(role) = facts.get("change") {
        lobby["change"] = json!({
            "cluster": ClusterId::new([2; 32]), "leaving": [], "effect": [], "needs_contact": false,
            "is_newcomer": role == "newcomer", "shares_to_destroy": 0,
        });
    }
    lobby
}

/// Node whose only task is the deposit of a cluster with these facts.
fn with_deposit(facts: &Value) -> Value {
    let mut node = node_with(match facts["deposit"].as_str() {
        Some("unknown" | "due") => &["new keys"],
        Some("elsewhere") => &["new keys", "other address"],
        Some("announced") => &["new keys", "Maya pays"],
        Some("sent") => &["new keys", "sent"],
        Some("paid") | None => &["new keys", "paid"],
        Some(unknown) => panic!("no deposit is {unknown}"),
    });
    let cluster = &mut node["view"]["clusters"][0];
    if facts["deposit"] == "unknown" {
        cluster["deposit"]["step"] = json!({ "kind": "unknown" });
    }
    for (seat, group) in [(1, "$payers"), (2, "$without_backup"), (3, "$without_chain")] {
        cluster["seats"][seat]["nickname"] = json!(group);
    }
    node
}

fn cluster(id: Value, facts: &Value) -> Value {
    let mut cluster = with_deposit(facts)["view"]["clusters"][0].take();
    cluster["id"] = id;
    cluster["stage"] = facts["stage"].clone();
    if facts["duties"] != "none" {
        cluster["effectiveness"]["month"] =
            json!(if facts["duties"] == "signed" { 990 } else { 0 });
    }
    for (fact, seat, field, value) in [
        ("me_without_chain", 0, "chain", "syncing"),
        ("others_without_backup", 2, "backup", "missing"),
        ("others_without_chain", 3, "chain", "syncing"),
    ] {
        if facts[fact] == true {
            cluster["seats"][seat][field] = json!(value);
        }
    }
    cluster
}

fn keys(facts: &Value) -> Value {
    let mut node = node_with(match facts["backup"].as_str().unwrap() {
        "missing" => &["no backup"],
        "untested" => &["untested backup"],
        _ => &[],
    });
    if facts["backup"] == "no_shares" {
        node["keys"]["shares"] = json!([]);
    }
    node["keys"].take()
}
