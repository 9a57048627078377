//! Translates messages for programs of earlier versions, so they remain usable after an update of the node.

use serde_json::Value;

/// Increases with each new variant that is sent, together with a new row below. A program sends its level in
/// its hello.
pub(crate) const LEVEL: u32 = 16;

/// States that were added after level 0, with the closest older one.
const STATES: [(&str, &str); 4] =
    [("not_signing", "dark"), ("outdated", "syncing"), ("stalled", "syncing"), ("refusing", "silent")];
/// Kind of duty that was added after level 0, with the closest older one.
const DUTY: (&str, &str) = ("builder_auth", "proposer_preferences");
/// Steps of tasks for SSV Network that were added after level 0. The closest older one reads the chain.
const SSV_STEPS: [&str; 2] = ["directory", "candidates"];
/// Checks that were added after level 0.
const CHECKS: [&str; 3] = ["reboot", "ssv_peers", "ssv_registry"];
/// Kinds of alerts that were added after level 0.
const ALERTS: &[&str] = &[
    "alerts_not_sent",
    "budget",
    "change_requested",
    "checkpoint_unconfirmed",
    "client_fails",
    "client_version",
    "clients_disk",
    "connection_flood",
    "fork_missing",
    "lido_exit",
    "local_socket_failed",
    "no_builders",
    "no_finality",
    "node_away",
    "node_exited",
    "node_keeps_exiting",
    "operator_not_signing",
    "operators_lack_fork",
    "operators_not_ready",
    "other_withdrawal_address",
    "signer_in_node",
    "slow_start",
    "ssv_balance_low",
    "ssv_committees_fail",
    "ssv_copied",
    "ssv_copies_unknown",
    "ssv_fee_announced",
    "ssv_ignored",
    "ssv_left_out",
    "ssv_liquidated",
    "ssv_misses",
    "ssv_operator_left",
    "ssv_registry",
    "ssv_removed",
    "ssv_unknown",
    "ssv_unread",
    "unannounced_request",
    "update_undone",
];

/// Makes a message readable for a program of level 0.
pub(crate) fn translate(message: &mut Value) {
    match message {
        Value::Array(items) => {
            items.retain(|item| !item.pointer("/kind/code").and_then(Value::as_str).is_some_and(is_new));
            items.retain(|item| {
                item.pointer("/measured/check").is_none_or(|check| CHECKS.iter().all(|new| check != new))
            });
            items.iter_mut().for_each(translate);
        }
        Value::Object(fields) => {
            if let Some(state) = fields.get_mut("state")
                && let Some((_, before)) = STATES.iter().find(|(name, _)| state.as_str() == Some(name))
            {
                *state = Value::from(*before);
            }
            if let Some(kind) = fields.get_mut("kind").filter(|kind| **kind == DUTY.0) {
                *kind = Value::from(DUTY.1);
            }
            if let Some(step) = fields.get_mut("step")
                && step.as_str().is_some_and(|name| SSV_STEPS.contains(&name))
            {
                *step = Value::from("chain");
            }
            fields.values_mut().for_each(translate);
        }
        _ => {}
    }
}

fn is_new(code: &str) -> bool {
    ALERTS.contains(&code)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn older_programs_receive_only_variants_that_they_know() {
        let mut message = json!({"snapshot": {
            "clusters": [{"seats": [{"number": 1, "state": "here"}, {"number": 2, "state": "not_signing"}]}],
            "beacons": [{"url": "b", "state": "outdated"}],
            "running": {"step": "directory"},
            "checks": [{"measured": {"check": "reboot"}}, {"measured": {"check": "disk"}}],
            "alerts": [{"kind": {"code": "node_away", "minutes": 40}}, {"kind": {"code": "disk_low"}}],
        }});
        translate(&mut message);
        let expected = json!({"snapshot": {
            "clusters": [{"seats": [{"number": 1, "state": "here"}, {"number": 2, "state": "dark"}]}],
            "beacons": [{"url": "b", "state": "syncing"}],
            "running": {"step": "chain"},
            "checks": [{"measured": {"check": "disk"}}],
            "alerts": [{"kind": {"code": "disk_low"}}],
        }});
        assert_eq!(message, expected);
    }
}
