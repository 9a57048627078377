//! Translates messages for older clients, so that they keep working after the node is updated.
//!
//! A client can't parse a message with an enum variant that it doesn't know. So each variant that
//! was added later is listed with the *API level* that introduced it, and clients below that level
//! receive a substitute. The translation works on the JSON form of a message.

use serde::Deserialize;
use serde_json::Value;

use crate::alerts::AlertKind;
use crate::runbook::{StepAction, StepPlace};

/// This version's API level. It increases when the node gains new variants to send. A client states
/// its own level in its hello.
pub(crate) const LEVEL: u32 = 27;

/// An enum variant that was added after level 0.
struct Variant {
    /// The API level that introduced the variant.
    level: u32,
    /// The JSON field whose value is the variant's name.
    field: &'static str,
    name: &'static str,
    /// The substitute: the closest variant that is known to every client that has this field.
    closest: &'static str,
}

const VARIANTS: &[Variant] = &[
    Variant { level: 1, field: "state", name: "outdated", closest: "syncing" },
    Variant { level: 2, field: "state", name: "not_signing", closest: "dark" },
    Variant { level: 7, field: "kind", name: "builder_auth", closest: "proposer_preferences" },
    Variant { level: 8, field: "state", name: "stalled", closest: "syncing" },
    Variant { level: 8, field: "state", name: "refusing", closest: "silent" },
    Variant { level: 16, field: "step", name: "directory", closest: "chain" },
    Variant { level: 16, field: "step", name: "candidates", closest: "chain" },
    Variant { level: 18, field: "reason", name: "execution_client", closest: "beacon_node" },
    Variant { level: 18, field: "kind", name: "selections", closest: "unknown" },
    Variant { level: 19, field: "due", name: "set_fee_recipient", closest: "admit_owner" },
    Variant { level: 19, field: "topic", name: "folder", closest: "disk" },
    Variant { level: 20, field: "starts", name: "after_unlock", closest: "at_sign_in" },
    Variant { level: 20, field: "kind", name: "setting", closest: "unknown" },
    Variant { level: 21, field: "field", name: "old_history", closest: "validators" },
    Variant { level: 22, field: "kind", name: "shared_stake", closest: "unknown" },
    Variant { level: 23, field: "state", name: "unexpected_response", closest: "silent" },
    Variant { level: 24, field: "kind", name: "vanished", closest: "unknown" },
    Variant { level: 26, field: "stage", name: "unfunded", closest: "pending" },
    Variant { level: 27, field: "on", name: "beacon_node", closest: "consensus_client" },
];

/// The API level from which a troubleshooting step can link to the forced exit. Older clients are
/// given the forced exit's command instead. A link to the ordinary exit wouldn't do, because that
/// needs the other operators.
const FORCE_EXIT_LINK_LEVEL: u32 = 25;

/// The checks that were added after level 0, with their levels. They are left out for older
/// clients.
const CHECKS: &[(&str, u32)] =
    &[("reboot", 16), ("ssv_peers", 16), ("ssv_registry", 16), ("execution_client", 26)];

/// The shareable facts that were added after level 0, with their levels. They are left out for
/// older clients.
const FACTS: &[(&str, u32)] = &[("builders", 27), ("beacon_fingerprints", 27)];

/// List items that have no substitute, and are left out for older clients. Each row has an API
/// level, the list's field, a JSON pointer into the item, and the variant's name.
const LIST_ITEMS: &[(u32, &str, &str, &str)] = &[
    (27, "dependencies", "/on", "beacon_node"),
    (27, "risks", "/on", "beacon_node"),
    (27, "safe", "", "beacon_node"),
];

/// Rewrites `message` in place, so that a client at this API level can read it.
pub(crate) fn translate(message: &mut Value, level: u32) {
    match message {
        Value::Array(items) => {
            items.retain(|item| !is_unknown_check(item, level) && !is_unknown_fact(item, level));
            items.iter_mut().for_each(|item| translate(item, level));
        }
        Value::Object(fields) => {
            for (field, value) in fields {
                if let Value::Array(items) = value {
                    items.retain(|item| !is_unknown_item(field, item, level));
                }
                match replacement(field, value, level) {
                    Some(known) => *value = known,
                    None => translate(value, level),
                }
            }
        }
        _ => {}
    }
}

/// Undoes [`stand_in`] in a request that refers to an alert, such as a snooze. An older client
/// sends back the substitute kind, whose `reason` holds the real kind as JSON.
pub(crate) fn restore_alert_kind(request: &mut Value) {
    if let Some(kind) = request.get_mut("kind")
        && let Ok(AlertKind::LeftOut { reason, .. }) = AlertKind::deserialize(&*kind)
        && let Ok(real @ Value::Object(_)) = serde_json::from_str(&reason)
    {
        *kind = real;
    }
}

/// Whether `item` is a check that a client at this level doesn't know.
fn is_unknown_check(item: &Value, level: u32) -> bool {
    let Some(check) = item.pointer("/measured/check") else { return false };
    CHECKS.iter().any(|(name, since)| check == name && level < *since)
}

/// Whether `item` is about a shareable fact that a client at this level doesn't know.
fn is_unknown_fact(item: &Value, level: u32) -> bool {
    let Some(fact) = item.get("fact") else { return false };
    FACTS.iter().any(|(name, since)| fact == name && level < *since)
}

/// Whether `item`, of the list in `field`, is in [`LIST_ITEMS`] and unknown at this level.
fn is_unknown_item(field: &str, item: &Value, level: u32) -> bool {
    LIST_ITEMS.iter().any(|(since, list, pointer, name)| {
        level < *since && field == *list && item.pointer(pointer).is_some_and(|it| it == name)
    })
}

/// Returns the substitute for a field's value, or `None` if this value itself needs none at this
/// level. The caller then looks inside the value.
fn replacement(field: &str, value: &Value, level: u32) -> Option<Value> {
    // An alert kind. Other enums use `kind` as a field name too, so check that it parses.
    if field == "kind"
        && value.get("code").is_some()
        && let Ok(kind) = AlertKind::deserialize(value)
        && level < kind.level()
    {
        return serde_json::to_value(stand_in(&kind)).ok();
    }

    let links_to_force_exit =
        field == "then" && value.get("place").is_some_and(|place| place == "force_exit");
    if links_to_force_exit && level < FORCE_EXIT_LINK_LEVEL {
        let command = StepPlace::ForceExit.command().to_owned();
        return serde_json::to_value(StepAction::Run { command }).ok();
    }

    let variant =
        VARIANTS.iter().find(|it| level < it.level && it.field == field && value == it.name)?;
    Some(variant.closest.into())
}

/// Disguises a newer alert kind as `left_out`, which every client knows.
///
/// A client shows the alert's text, but not these two fields. It uses `folder` to tell alerts
/// apart, and sends `reason` back in its requests. Real `left_out` alerts are critical, so a user
/// who mutes the kind doesn't hide any of them.
fn stand_in(kind: &AlertKind) -> AlertKind {
    AlertKind::LeftOut {
        folder: kind.subject(None),
        reason: serde_json::to_string(kind).unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn program_receives_the_variants_of_its_level_and_the_closest_for_later_ones() {
        let message = |seat, beacon, step, checks: &[&str]| {
            json!({"snapshot": {
                "clusters": [{"seats": [{"number": 1, "state": "here"}, {"number": 2, "state": seat}]}],
                "beacons": [{"url": "b", "state": beacon}],
                "running": {"step": step},
                "checks": Vec::from_iter(checks.iter().map(|check| json!({"measured": {"check": check}}))),
            }})
        };
        let sent = message("not_signing", "stalled", "directory", &["reboot", "disk"]);
        for (level, expected) in [
            (0, message("dark", "syncing", "chain", &["disk"])),
            (7, message("not_signing", "syncing", "chain", &["disk"])),
            (8, message("not_signing", "stalled", "chain", &["disk"])),
            (16, sent.clone()),
        ] {
            let mut received = sent.clone();
            translate(&mut received, level);
            assert_eq!(received, expected, "level {level}");
        }
    }

    #[test]
    fn faults_of_clients_are_translated_below_level_18() {
        let message = |reason, task| json!({"self_report": {"reason": reason}, "tasks": [{"subject": {"kind": task}}]});
        let sent = message("execution_client", "selections");
        for (level, expected) in [(17, message("beacon_node", "unknown")), (LEVEL, sent.clone())] {
            let mut received = sent.clone();
            translate(&mut received, level);
            assert_eq!(received, expected, "level {level}");
        }
    }

    #[test]
    fn sharing_of_builders_is_left_out_below_level_27() {
        let sent = json!({"lines": [{"fact": "builders"}, {"fact": "disk"}]});
        for (level, expected) in [(26, json!({"lines": [{"fact": "disk"}]})), (27, sent.clone())] {
            let mut received = sent.clone();
            translate(&mut received, level);
            assert_eq!(received, expected, "level {level}");
        }
    }

    #[test]
    fn beacon_node_is_no_dependency_below_level_27() {
        let sent = json!({
            "dependencies": [{"on": "beacon_node"}, {"on": "provider"}],
            "safe": ["beacon_node", "provider"],
            "change": {"on": "beacon_node"},
            "steps": ["beacon_node"],
        });
        let older = json!({
            "dependencies": [{"on": "provider"}],
            "safe": ["provider"],
            "change": {"on": "consensus_client"},
            "steps": ["beacon_node"],
        });
        for (level, expected) in [(26, &older), (LEVEL, &sent)] {
            let mut received = sent.clone();
            translate(&mut received, level);
            assert_eq!(&received, expected, "level {level}");
        }
    }

    #[test]
    fn link_to_a_forced_exit_becomes_its_command_below_level_25() {
        let link = json!({"then": {"kind": "open", "place": "force_exit"}});
        let command =
            json!({"then": {"kind": "run", "command": "hearth validator force-exit --help"}});
        for (level, expected) in [(24, &command), (LEVEL, &link)] {
            let mut received = link.clone();
            translate(&mut received, level);
            assert_eq!(&received, expected, "level {level}");
        }
    }

    #[test]
    fn request_about_a_real_cluster_that_is_left_out_stays_as_it_is() {
        for reason in ["its lock is damaged", "7"] {
            let sent = json!({"kind": {"code": "left_out", "folder": "office", "reason": reason}});
            let mut request = sent.clone();
            restore_alert_kind(&mut request);
            assert_eq!(request, sent);
        }
    }
}
