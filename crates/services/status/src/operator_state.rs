//! Decides whether an operator is signing, from its connection, its partial signatures, and its
//! *self-report* (its own statement that it isn't signing). The app, the command line and the rules
//! for planned downtime all use this result.
//!
//! Invariant: a self-report can only make an operator's state worse.

use hearth_api::duty::Mark;
use hearth_api::self_report::{IdleReason, SelfReport};
use hearth_api::view::{ClusterView, OperatorState, OperatorStatus};
use hearth_text::text;
use hearth_types::{DAY_MS, DutyKind};

/// A longer round-trip time counts as slow.
pub(crate) const SLOW_MS: u32 = 235;
/// This many missed attestations in a row show that a cluster isn't signing.
const MISSES_IN_A_ROW: usize = 2;

/// For how many slots a signature counts as proof that an operator is signing. A validator's
/// attestations are less than two epochs apart, and the result of the next one takes one more slot.
pub const fn proof_slots(slots_per_epoch: u64) -> u64 {
    slots_per_epoch.saturating_mul(2).saturating_add(1)
}

/// What the partial signatures that this node has received show about an operator.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Signatures {
    /// The operator has signed the latest attestation, and was connected since.
    Recent,
    /// No signature can be expected, because the cluster has no duties or too few operators for
    /// consensus.
    NotDue,
    /// It will take the next attestation to show whether the operator is signing.
    Awaited,
    /// The others are signing without this operator, or it takes no part in consensus.
    Missing,
}

/// Computes an operator's state. The existing `seat.state` is ignored.
pub(crate) fn operator_state(seat: &OperatorStatus, signatures: Signatures) -> OperatorState {
    let connected = if seat.me { Some(true) } else { seat.connected };
    match (connected, signatures) {
        (None, _) => OperatorState::Unknown,
        (Some(false), _) => OperatorState::Offline,
        _ if seat.self_report.is_some() => OperatorState::NotSigning,
        (_, Signatures::Missing) => OperatorState::NotSigning,
        (_, Signatures::Awaited) => OperatorState::Unknown,
        _ if seat.rtt_ms > Some(SLOW_MS) => OperatorState::Slow,
        (_, Signatures::Recent | Signatures::NotDue) => OperatorState::Here,
    }
}

/// Whether the latest attestations of a cluster show that it does not sign. After Izar they can be
/// days old, so a trial signature takes priority.
pub fn misses_attestations(cluster: &ClusterView) -> bool {
    let can_sign = cluster.trial_after_izar().is_some_and(|trial| trial.can_sign);
    !can_sign && missed_latest_attestations(cluster)
}

pub(crate) fn missed_latest_attestations(cluster: &ClusterView) -> bool {
    let latest = cluster.strip.iter().rev();
    let results =
        latest.filter(|duty| duty.kind == DutyKind::Attester && duty.mark != Mark::Waiting);
    results.take(MISSES_IN_A_ROW).filter(|duty| duty.mark == Mark::Missed).count()
        == MISSES_IN_A_ROW
}

/// Whether too few operators are signing for a cluster. An operator's self-report only counts
/// against it if the cluster is also missing attestations.
pub fn has_stopped(cluster: &ClusterView) -> bool {
    let is_failing = misses_attestations(cluster);
    let counts_as_signer = |seat: &&OperatorStatus| {
        if is_failing { seat.signs() } else { !seat.is_absent() || seat.self_report.is_some() }
    };
    cluster.seats.iter().filter(counts_as_signer).count() < usize::from(cluster.needed)
}

/// Returns a copy of a self-report with its display text filled in, and without implausible
/// numbers. `local` formats a timestamp for the user.
pub fn describe_self_report(
    report: &SelfReport,
    now_ms: u64,
    local: impl Fn(u64) -> String,
) -> SelfReport {
    const LONGEST_WAIT_MS: u64 = 30 * DAY_MS;
    let until_ms = report
        .until_ms
        .filter(|until| (1..=LONGEST_WAIT_MS).contains(&until.saturating_sub(now_ms)));
    let percent = report.percent.filter(|percent| *percent <= 100);

    let reason = match (report.reason, percent) {
        (IdleReason::BeaconNode, _) => text!("selfReport.beaconNode"),
        (IdleReason::ExecutionClient, _) => text!("selfReport.executionClient"),
        (IdleReason::Syncing, Some(percent)) => text!("selfReport.syncingAt", percent),
        (IdleReason::Syncing, None) => text!("selfReport.syncing"),
        (IdleReason::SlashingProtection, _) => text!("selfReport.slashingProtection"),
        (IdleReason::OtherProgram, _) => text!("selfReport.otherProgram"),
        (IdleReason::Drill, _) => text!("selfReport.drill"),
        (IdleReason::Fault, _) => text!("selfReport.fault"),
    };
    let text = match until_ms {
        Some(until_ms) => text!("selfReport.until", reason, at = local(until_ms)),
        None => reason,
    };
    SelfReport { reason: report.reason, until_ms, percent, text }
}

/// Sentence about an operator that does not sign.
pub(crate) fn absence_sentence(seat: &OperatorStatus) -> String {
    let name = if seat.me { text!("absent.thisNode") } else { seat.called_first() };
    match (&seat.self_report, seat.state) {
        (_, OperatorState::Offline) => text!("absent.offline", name),
        (Some(report), _) => text!("absent.reported", name, report = report.text),
        (None, _) => text!("absent.silent", name),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operator_signs_only_with_a_connection_and_a_signature_and_without_a_report() {
        use OperatorState::{Here, NotSigning, Offline, Slow, Unknown};
        use Signatures::{Awaited, Missing, NotDue, Recent};
        for (connected, rtt_ms, signatures, without_report, with_report) in [
            (None, 9, Recent, Unknown, Unknown),
            (None, 9, NotDue, Unknown, Unknown),
            (Some(false), 9, Recent, Offline, Offline),
            (Some(true), 9, Recent, Here, NotSigning),
            (Some(true), 236, Recent, Slow, NotSigning),
            (Some(true), 9, NotDue, Here, NotSigning),
            (Some(true), 236, Awaited, Unknown, NotSigning),
            (Some(true), 9, Missing, NotSigning, NotSigning),
        ] {
            let mut seat =
                OperatorStatus { connected, rtt_ms: Some(rtt_ms), ..OperatorStatus::default() };
            assert_eq!(
                operator_state(&seat, signatures),
                without_report,
                "{connected:?} {signatures:?}"
            );
            seat.self_report = Some(IdleReason::Syncing.into());
            assert_eq!(
                operator_state(&seat, signatures),
                with_report,
                "{connected:?} {signatures:?}"
            );
        }
    }

    #[test]
    fn report_shows_only_numbers_that_can_be_true() {
        for (percent, until_ms, expected) in [
            (43, 2_000, "is waiting for the Ethereum clients to sync (43%), until about 2000"),
            (101, 1_000, "is waiting for the Ethereum clients to sync"),
            (255, u64::MAX, "is waiting for the Ethereum clients to sync"),
        ] {
            let report = SelfReport {
                percent: Some(percent),
                until_ms: Some(until_ms),
                ..IdleReason::Syncing.into()
            };
            assert_eq!(
                describe_self_report(&report, 1_000, |at_ms| at_ms.to_string()).text,
                expected
            );
        }
    }
}
