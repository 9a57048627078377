//! Alerts about another operator in the cluster: it's offline, not signing, slow, only reachable
//! through a relay, on an incompatible version, or it has equivocated (sent conflicting messages
//! for one duty). A *seat* is one operator's place in a cluster.

use std::collections::BTreeSet;

use hearth_api::alerts::{Alert, AlertKind, Severity};
use hearth_api::view::{ClusterView, ConnectionPath, OperatorState, OperatorStatus};
use hearth_text::text;
use hearth_types::{ClusterId, MINUTE_MS};

use super::engine::{AT_ONCE, AlertVerdict, Cause, Delays, Finding};
use super::signatures::SILENCE_ALERT_MS;

const OPERATOR_OFFLINE: Delays = Delays { raise_ms: 3 * MINUTE_MS, clear_ms: MINUTE_MS };
const OPERATOR_NOT_SIGNING: Delays = Delays { raise_ms: 0, clear_ms: MINUTE_MS };
/// Waits before it starts, because during a switch to new key shares the nodes restart one after
/// another, and have different cluster locks in the meantime.
const INCOMPATIBLE_DELAYS: Delays = Delays { raise_ms: 2 * MINUTE_MS, clear_ms: 0 };
const PEER_SLOW: Delays = Delays { raise_ms: 10 * MINUTE_MS, clear_ms: MINUTE_MS };
const RELAY_ONLY: Delays = Delays { raise_ms: 15 * MINUTE_MS, clear_ms: 5 * MINUTE_MS };
/// How long the alert about an equivocation lasts.
const EQUIVOCATED_MS: u64 = 24 * 60 * MINUTE_MS;
/// A round-trip time above this starts the alert about a slow peer.
const PEER_SLOW_MS: u32 = crate::operator_state::SLOW_MS;
/// A round-trip time below this ends that alert.
const PEER_FAST_MS: u32 = 200;

/// What the alert engine already knows about an operator and its cluster.
#[derive(Clone, Copy, Debug)]
pub(super) struct OperatorContext {
    /// Whether the whole cluster can't sign. The alert about that already names the missing
    /// operators.
    pub(super) cannot_sign: bool,
    /// Whether an alert reports that the operator does not sign.
    pub(super) not_signing: bool,
    /// Time of the operator's last signature, if it has stopped signing.
    pub(super) silent_since: Option<u64>,
    /// Whether the operator has signed since the start of this node.
    pub(super) has_signed: bool,
    /// When the open alert about the operator's equivocation started. This covers an equivocation
    /// that the node saw before it restarted.
    pub(super) equivocated_since: Option<u64>,
}

/// The alert about an absent operator normally says that the validators keep running. This replaces
/// that text if the cluster has in fact stopped, either because too few operators are left or
/// because it's one of the `paused_clusters`.
pub(super) fn correct_text_if_stopped(alert: &mut Alert, paused_clusters: &BTreeSet<ClusterId>) {
    let (AlertKind::OperatorOffline { here, needed, .. }
    | AlertKind::OperatorNotSigning { here, needed, .. }) = alert.kind
    else {
        return;
    };
    let has_too_few = here < needed && alert.recovering_since_ms.is_none();
    if has_too_few || alert.cluster.is_some_and(|cluster| paused_clusters.contains(&cluster)) {
        alert.text = text!("alert.operatorAbsent.stopped");
    }
}

/// Returns all findings about another operator.
///
/// They are suppressed while the cluster can't sign, because that alert names the missing
/// operators. Planned downtime suppresses the findings about being offline or not signing, until it
/// runs over. Equivocation is never suppressed, since nothing else explains it.
pub(super) fn seat_findings(
    now_ms: u64,
    cluster: &ClusterView,
    seat: &OperatorStatus,
    context: OperatorContext,
) -> [Finding; 6] {
    let explained = context.cannot_sign;
    let is_excused = cluster.absences.for_operator(seat.number, now_ms).is_some();
    let number = seat.number;
    let needed = cluster.needed;
    let here = u8::try_from(cluster.seats.iter().filter(|seat| seat.may_sign()).count())
        .unwrap_or(u8::MAX);
    let finding = |cause, kind, severity, verdict, delays| Finding {
        cause,
        cluster: Some(cluster.id),
        kind,
        severity,
        verdict,
        delays,
        explained,
    };

    let offline = match seat.state {
        _ if seat.is_online() => AlertVerdict::Good,
        OperatorState::Offline => AlertVerdict::Bad,
        _ => AlertVerdict::Unknown,
    };
    let is_long_silent =
        context.silent_since.is_some_and(|since| now_ms.saturating_sub(since) >= SILENCE_ALERT_MS);
    let not_signing = match seat.state {
        OperatorState::Here | OperatorState::Slow if context.has_signed => AlertVerdict::Good,
        OperatorState::NotSigning if is_long_silent => AlertVerdict::Bad,
        _ => AlertVerdict::Unknown,
    };

    // The fewer operators the cluster can still lose, the more a missing one matters.
    let severity = match here.saturating_sub(needed) {
        0 => Severity::Critical,
        1 => Severity::Warning,
        _ => Severity::Info,
    };

    let slow = match seat.rtt_ms {
        Some(rtt) if rtt > PEER_SLOW_MS => AlertVerdict::Bad,
        Some(rtt) if rtt >= PEER_FAST_MS => AlertVerdict::Between,
        Some(_) => AlertVerdict::Good,
        None => AlertVerdict::Unknown,
    };
    let relayed = match seat.path {
        ConnectionPath::Direct => AlertVerdict::Good,
        ConnectionPath::Relay => AlertVerdict::Bad,
        ConnectionPath::None => AlertVerdict::Unknown,
    };

    let equivocated_ms = seat.contradicted_ms.or(context.equivocated_since);
    let equivocated = equivocated_ms.is_some_and(|at| now_ms.saturating_sub(at) < EQUIVOCATED_MS);
    let misfit = match (&seat.misfit, seat.is_online()) {
        (Some(_), _) => AlertVerdict::Bad,
        // The operator hasn't reported its version since this node started.
        (None, false) => AlertVerdict::Unknown,
        (None, true) => AlertVerdict::Good,
    };

    let id = cluster.id;
    let name = seat.called();
    [
        Finding {
            explained: false,
            ..finding(
                Cause::OperatorEquivocated(id, number),
                AlertKind::OperatorEquivocated { seat: number, name: name.clone() },
                Severity::Critical,
                AlertVerdict::bad_if(Some(equivocated)),
                AT_ONCE,
            )
        },
        finding(
            Cause::IncompatibleVersion(id, number),
            AlertKind::IncompatibleVersion {
                seat: number,
                name: name.clone(),
                reason: seat.misfit.clone().unwrap_or_default(),
            },
            Severity::Warning,
            misfit,
            INCOMPATIBLE_DELAYS,
        ),
        Finding {
            explained: explained || is_excused,
            ..finding(
                Cause::OperatorNotSigning(id, number),
                AlertKind::OperatorNotSigning { seat: number, name: name.clone(), here, needed },
                severity,
                not_signing,
                OPERATOR_NOT_SIGNING,
            )
        },
        Finding {
            explained: explained || is_excused || context.not_signing,
            ..finding(
                Cause::OperatorOffline(id, number),
                AlertKind::OperatorOffline { seat: number, name: name.clone(), here, needed },
                severity,
                offline,
                OPERATOR_OFFLINE,
            )
        },
        finding(
            Cause::PeerSlow(id, number),
            AlertKind::PeerSlow {
                seat: number,
                name: name.clone(),
                limit_ms: u64::from(PEER_SLOW_MS),
            },
            Severity::Info,
            slow,
            PEER_SLOW,
        ),
        finding(
            Cause::RelayOnly(id, number),
            AlertKind::RelayOnly { seat: number, name },
            Severity::Info,
            relayed,
            RELAY_ONLY,
        ),
    ]
}

#[cfg(test)]
mod tests {
    use hearth_api::view::{NodeState, NodeView};
    use hearth_testkit::cluster_view;

    use super::*;
    use crate::alerts::AlertEngine;

    #[test]
    fn offline_alert_has_a_running_validator_only_while_enough_sign() {
        for (name, offline, resumes_ms, runs) in [
            ("enough", 1, None, true),
            ("too few", 2, None, false),
            ("a wait", 1, Some(u64::MAX), false),
        ] {
            let view = |offline: u8, resumes_ms| {
                let seat = |number| {
                    let state = if number <= offline {
                        OperatorState::Offline
                    } else {
                        OperatorState::Here
                    };
                    OperatorStatus { number, me: number == 4, state, ..OperatorStatus::default() }
                };
                let cluster = ClusterView {
                    seats: (1..=4).map(seat).collect(),
                    resumes_ms,
                    ..cluster_view()
                };
                let mut view = NodeView { clusters: vec![cluster], ..NodeView::default() };
                view.node.state = NodeState::Running;
                view
            };
            let mut engine = AlertEngine::default();
            for second in 0..=240 {
                engine.update(second * 1_000, &view(1, None));
            }
            engine.update(241_000, &view(offline, resumes_ms));
            let alerts = engine.current();
            let alert =
                alerts.iter().find(|alert| matches!(alert.kind, AlertKind::OperatorOffline { .. }));
            assert_eq!(
                alert.map(|alert| alert.text.contains("is still running")),
                Some(runs),
                "{name}"
            );
        }
    }
}
