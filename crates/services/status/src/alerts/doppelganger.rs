//! Alert for attestations on the chain that no known quorum of an SSV committee has signed.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::view::{ClusterView, DoppelgangerView};

use super::engine::{AlertVerdict, Cause, Delays, Finding};

/// An operator that is cut off from its committee sees the same attestations, so only proof is critical.
pub(super) fn finding(committee: &ClusterView, slot_ms: u64) -> Finding {
    let DoppelgangerView { validators, validator, is_confirmed } =
        committee.doppelganger.clone().unwrap_or_default();
    // A customer can cause it alone, so the operator must be able to mute it.
    let is_critical = is_confirmed && !committee.for_customers;
    Finding {
        cause: Cause::Doppelganger(committee.id),
        cluster: Some(committee.id),
        kind: AlertKind::Doppelganger { validators, validator, is_confirmed },
        severity: if is_critical { Severity::Critical } else { Severity::Warning },
        verdict: if validators > 0 { AlertVerdict::Bad } else { AlertVerdict::Good },
        // The last partial signature can arrive after the block.
        delays: Delays { raise_ms: if is_confirmed { 0 } else { slot_ms }, clear_ms: 0 },
        explained: false,
    }
}
