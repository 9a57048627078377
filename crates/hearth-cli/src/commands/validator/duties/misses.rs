//! `hearth validator duties --misses`: groups missed duties by their cause.

use std::collections::BTreeMap;

use hearth_api::duty::{DutyOutcome, DutyRecord, Mark, OnChain};
use hearth_types::ClusterId;

use crate::words::{duty, moment};

/// Duties of one cluster that failed in the same way.
struct Group<'a> {
    cause: (ClusterId, String),
    newest: &'a DutyRecord,
    oldest: &'a DutyRecord,
    /// The number of duties of each kind, by the kind's name.
    counts: BTreeMap<String, usize>,
}

/// Describes each cause once, starting with the most recent. `duties` are sorted newest first.
/// `cluster_name` returns a cluster's name with its leading spaces, or nothing.
pub(super) fn lines(
    duties: &[DutyRecord],
    cluster_name: impl Fn(&DutyRecord) -> String,
    now_ms: u64,
) -> Vec<String> {
    let mut lines = vec!["Missed duties by cause, newest first".to_owned()];
    for Group { cause: (_, cause), newest, oldest, counts } in group(duties) {
        let kinds = Vec::from_iter(counts.iter().map(|(kind, count)| format!("{count} × {kind}")));
        let (from, until) = (moment(oldest.due_ms, now_ms), moment(newest.due_ms, now_ms));
        let when = if oldest.slot == newest.slot {
            format!("{until}{}  slot {}", cluster_name(newest), newest.slot)
        } else {
            format!(
                "{from} to {until}{}  slots {} to {}",
                cluster_name(newest),
                oldest.slot,
                newest.slot
            )
        };
        lines.push(format!("  {when}: {}", kinds.join(", ")));
        lines.push(format!("      {cause}"));

        if let DutyOutcome::Missed { code, detail, .. } = &newest.outcome {
            let detail = if detail.is_empty() { String::new() } else { format!(": {detail}") };
            lines.push(format!("      ({code}{detail})"));
        }
    }
    lines
}

fn group(duties: &[DutyRecord]) -> Vec<Group<'_>> {
    let mut groups: Vec<Group<'_>> = Vec::new();
    for record in duties {
        let cause = (record.cluster, describe_cause(record));
        let kind = duty(record.kind);
        if let Some(group) = groups.iter_mut().find(|group| group.cause == cause) {
            group.oldest = record;
            *group.counts.entry(kind).or_default() += 1;
        } else {
            let counts = BTreeMap::from([(kind, 1)]);
            groups.push(Group { cause, newest: record, oldest: record, counts });
        }
    }
    groups
}

fn describe_cause(record: &DutyRecord) -> String {
    let DutyOutcome::Missed { sentence, suggestion, .. } = &record.outcome else {
        return describe_loss_on_chain(record.on_chain.as_ref()).to_owned();
    };
    let result = match record.mark() {
        Mark::Missed => None,
        Mark::Waiting => Some("The result on chain isn't known."),
        Mark::Done | Mark::Late => Some("The other operators did the duty."),
    };

    // The suggestion is part of the cause, because it can name the missing operators.
    let parts = [Some(sentence.as_str()), suggestion.as_deref(), result];
    Vec::from_iter(parts.into_iter().flatten()).join(" ")
}

/// The cause of a miss that only the chain shows.
fn describe_loss_on_chain(on_chain: Option<&OnChain>) -> &'static str {
    match on_chain {
        Some(on_chain) if on_chain.has_lost_payload() => {
            "The block is on chain, but its payload was lost, so it earned no fees."
        }
        Some(on_chain) if on_chain.worst().is_some() => {
            "The duty was sent, but it's only on chain for some of the validators."
        }
        _ => "The duty was sent, but it isn't on chain.",
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    fn record(cluster: u8, slot: u64, kind: &str, outcome: &Value) -> DutyRecord {
        from_value(json!({
            "cluster": ClusterId::new([cluster; 32]), "slot": slot.to_string(), "kind": kind,
            "due_ms": 0, "validator_count": 1, "validators": ["0"], "trace": {}, "signers": [],
            "outcome": outcome, "on_chain": {"delays": [null], "settled": true},
        }))
        .unwrap()
    }

    #[test]
    fn each_cause_is_listed_once_for_each_cluster() {
        let no_consensus = json!({"kind": "missed", "stage": "agree", "code": "no_consensus",
            "sentence": "No consensus.", "suggestion": "Check the clocks.", "detail": "round 3"});
        let duties = [
            record(1, 20, "attester", &no_consensus),
            record(1, 19, "attester", &json!({"kind": "sent"})),
            record(2, 18, "attester", &no_consensus),
            record(1, 17, "proposer", &no_consensus),
            record(1, 15, "attester", &no_consensus),
        ];

        let text = lines(&duties, |_| String::new(), 0).join("\n").replace(&moment(0, 0), "TIME");
        let expected = "\
Missed duties by cause, newest first
  TIME to TIME  slots 15 to 20: 2 × attestation, 1 × block proposal
      No consensus. Check the clocks.
      (no_consensus: round 3)
  TIME  slot 19: 1 × attestation
      The duty was sent, but it isn't on chain.
  TIME  slot 18: 1 × attestation
      No consensus. Check the clocks.
      (no_consensus: round 3)";
        assert_eq!(text, expected);
    }
}
