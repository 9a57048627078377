//! Alerts about the Safe of a *shared stake*, which is the multisig wallet in which a cluster's
//! operators (its *members*) pool their ETH. The alerts cover missing funds, changes to the Safe,
//! unknown transactions, and a Safe that can't be read. They continue after the validators have
//! exited, because the Safe then holds the whole stake.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::shared_stake::SharedObstacleKind::{
    Changed, NewWallet, NoPlan, Unreadable, Unsupported,
};
use hearth_api::view::ClusterView;
use hearth_text::text;
use hearth_types::MINUTE_MS;

use super::engine::AlertVerdict::{Bad, Good, Unknown};
use super::engine::{AT_ONCE, Cause, Delays, Finding};

/// Longer than a restart of the execution client.
const UNREADABLE_DELAYS: Delays = Delays { raise_ms: 15 * MINUTE_MS, clear_ms: 0 };

/// Returns the findings about a cluster's Safe, or none if it has no shared stake.
/// `beacons_are_down` suppresses the finding about an unreadable Safe, because that problem has its
/// own alert.
pub(super) fn findings(cluster: &ClusterView, beacons_are_down: bool) -> Vec<Finding> {
    let Some(shared) = &cluster.shared else { return Vec::new() };

    let obstacle = shared.obstacle.as_ref();
    let (changed_verdict, unreadable_verdict) = match obstacle.map(|obstacle| obstacle.kind) {
        Some(Changed) => (Bad, Good),
        Some(Unreadable | Unsupported | NoPlan) => (Unknown, Bad),
        None if shared.balance_wei.is_none() => (Unknown, Bad),
        Some(NewWallet) | None => (Good, Good),
    };
    let reason = obstacle
        .map_or_else(|| text!("shared.alert.neverRead"), |obstacle| obstacle.reason.clone());

    let (nonce, transaction_reason, transaction_verdict) = match &shared.unknown_transaction {
        Some(unknown) => (unknown.nonce, unknown.reason.clone(), Bad),
        None => (0, String::new(), if unreadable_verdict == Bad { Unknown } else { Good }),
    };

    let shortfall = shared.shortfall.clone().unwrap_or_default();
    let shortfall_verdict = match shortfall.alert {
        Some(_) => Bad,
        // Without its files, the node doesn't know what the member has acknowledged.
        None if shared.plan.is_empty() => Unknown,
        None => Good,
    };
    let severity = shortfall.alert.unwrap_or(Severity::Warning);
    let shortfall_kind = AlertKind::SafeShortfall {
        reason: shortfall.reason,
        certain: severity == Severity::Critical,
    };

    let warning = |cause, kind, verdict| Finding {
        cause,
        cluster: Some(cluster.id),
        kind,
        severity: Severity::Warning,
        verdict,
        delays: AT_ONCE,
        explained: false,
    };
    vec![
        Finding {
            severity,
            ..warning(Cause::SafeShortfall(cluster.id), shortfall_kind, shortfall_verdict)
        },
        Finding {
            severity: Severity::Critical,
            ..warning(
                Cause::SafeChanged(cluster.id),
                AlertKind::SafeChanged { reason: reason.clone() },
                changed_verdict,
            )
        },
        warning(
            Cause::SafeTransactionUnknown(cluster.id),
            AlertKind::SafeTransactionUnknown { nonce, reason: transaction_reason },
            transaction_verdict,
        ),
        Finding {
            delays: UNREADABLE_DELAYS,
            explained: beacons_are_down,
            ..warning(
                Cause::SafeUnreadable(cluster.id),
                AlertKind::SafeUnreadable { reason },
                unreadable_verdict,
            )
        },
    ]
}
