//! Alert checks that only need the current view (the snapshot of the node's state), and no history.
//! Each function returns a [`Finding`], which says whether one problem exists right now.
//! `engine.rs` turns findings into alerts.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::channels::ChannelView;
use hearth_api::deposit::DepositStep;
use hearth_api::feature::Feature;
use hearth_api::view::{
    ClusterStage, ClusterView, ExitingValidators, FailedCluster, OperatorStatus,
};
use hearth_types::{DAY_MS, MINUTE_MS};

use super::engine::{AT_ONCE, AlertVerdict, Cause, Delays, Finding};

const CHANNEL_FAILS: Delays = Delays { raise_ms: MINUTE_MS, clear_ms: 0 };
/// How many duties in a row must show a different chain before the alert starts. One isn't enough:
/// a beacon node that has missed a single block briefly follows another chain at the start of an
/// epoch.
pub(super) const OTHER_CHAIN_DUTIES: u32 = 2;

/// Reports a cluster that failed to start. The finding lasts until the node tries to start it
/// again.
pub(super) fn left_out_finding(FailedCluster { folder, reason, .. }: &FailedCluster) -> Finding {
    Finding {
        cause: Cause::LeftOut(folder.clone()),
        cluster: None,
        kind: AlertKind::LeftOut { folder: folder.clone(), reason: reason.clone() },
        severity: Severity::Critical,
        verdict: AlertVerdict::Bad,
        delays: AT_ONCE,
        explained: false,
    }
}

/// Whether a problem with a cluster's validators exists. Finding no affected validator only counts
/// as good once a beacon node has reported their state.
fn validator_verdict(cluster: &ClusterView, is_affected: bool) -> AlertVerdict {
    if is_affected {
        AlertVerdict::Bad
    } else if cluster.stage == ClusterStage::Unknown {
        AlertVerdict::Unknown
    } else {
        AlertVerdict::Good
    }
}

/// Findings for slashed validators, and for validators that another program signs for.
pub(super) fn key_findings(cluster: &ClusterView) -> [Finding; 2] {
    let finding = |cause, kind, validators| Finding {
        cause,
        cluster: Some(cluster.id),
        kind,
        severity: Severity::Critical,
        verdict: validator_verdict(cluster, validators > 0),
        delays: AT_ONCE,
        explained: false,
    };
    let slashed = cluster.slashed;
    let elsewhere = cluster.signed_elsewhere;
    [
        finding(Cause::Slashed(cluster.id), AlertKind::Slashed { validators: slashed }, slashed),
        finding(
            Cause::SignedElsewhere(cluster.id),
            AlertKind::SignedElsewhere { validators: elsewhere },
            elsewhere,
        ),
    ]
}

/// Checks whether the withdrawal address on the chain differs from the planned one.
pub(super) fn withdrawal_finding(cluster: &ClusterView) -> Finding {
    let (validators, found, planned) = match &cluster.deposit.step {
        DepositStep::Elsewhere { validators, found, planned } => {
            (*validators, found.clone(), planned.clone())
        }
        _ => Default::default(),
    };
    let verdict = match cluster.deposit.step {
        DepositStep::Elsewhere { .. } => AlertVerdict::Bad,
        DepositStep::Unknown | DepositStep::Vanished => AlertVerdict::Unknown,
        _ => AlertVerdict::Good,
    };
    Finding {
        cause: Cause::OtherWithdrawalAddress(cluster.id),
        cluster: Some(cluster.id),
        kind: AlertKind::OtherWithdrawalAddress { validators, found, planned },
        severity: Severity::Critical,
        verdict,
        delays: AT_ONCE,
        explained: false,
    }
}

/// Checks whether the other operators follow a different chain than this node's beacon nodes.
/// `explained` is set if no beacon node works, in which case this node's chain is merely out of
/// date.
pub(super) fn other_chain_finding(cluster: &ClusterView, explained: bool) -> Finding {
    Finding {
        cause: Cause::OtherChain(cluster.id),
        cluster: Some(cluster.id),
        kind: AlertKind::OtherChain,
        severity: Severity::Warning,
        verdict: match cluster.other_chain {
            0 => AlertVerdict::Good,
            OTHER_CHAIN_DUTIES.. => AlertVerdict::Bad,
            _ => AlertVerdict::Between,
        },
        delays: AT_ONCE,
        explained,
    }
}

/// Checks for exiting validators. An exit that the operators haven't signed may mean that the
/// withdrawal key was stolen.
///
/// If an operator has announced the exit, that only changes the wording, and it's still a warning.
/// That operator may be the thief, or may never have sent the request.
pub(super) fn leaving_finding(now_ms: u64, cluster: &ClusterView) -> Finding {
    let ExitingValidators { validators, until_ms, unsigned, announced_by } =
        cluster.leaving.clone().unwrap_or_default();
    let is_agreed = cluster.shared.as_ref().is_some_and(|shared| shared.exit_agreed);
    // On SSV Network, owners exit their validators without asking the operators, so an unsigned
    // exit is normal there. So is an exit that the members of a shared stake have agreed on.
    let unsigned = if cluster.has(Feature::OwnValidators) && !is_agreed { unsigned } else { 0 };
    let is_expected = unsigned == 0 && announced_by.is_empty();

    let authors = cluster.seats.iter().filter(|seat| announced_by.contains(&seat.number));
    let announced_by = authors.map(OperatorStatus::called).collect();
    let days = u32::try_from(until_ms.saturating_sub(now_ms) / DAY_MS).unwrap_or(u32::MAX);
    Finding {
        cause: Cause::Leaving(cluster.id),
        cluster: Some(cluster.id),
        kind: AlertKind::Leaving { validators, days, unsigned, announced_by },
        severity: if is_expected { Severity::Info } else { Severity::Warning },
        verdict: validator_verdict(cluster, validators > 0),
        delays: AT_ONCE,
        explained: false,
    }
}

/// Checks whether other operators have proposed a new fee recipient that this operator hasn't
/// agreed to yet.
pub(super) fn fees_finding(cluster: &ClusterView) -> Finding {
    let proposal = cluster.fee_wish.clone().unwrap_or_default();
    let is_me = |number: &u8| cluster.seats.iter().any(|seat| seat.me && seat.number == *number);
    let awaits_me = !proposal.operators.is_empty() && !proposal.operators.iter().any(is_me);
    let seats = cluster.seats.iter().filter(|seat| proposal.operators.contains(&seat.number));
    Finding {
        cause: Cause::FeesWanted(cluster.id),
        cluster: Some(cluster.id),
        kind: AlertKind::FeesWanted {
            fee_recipient: proposal.fee_recipient,
            names: seats.map(OperatorStatus::called).collect(),
            needed: cluster.threshold,
        },
        severity: Severity::Info,
        verdict: AlertVerdict::bad_if(Some(awaits_me)),
        delays: AT_ONCE,
        explained: false,
    }
}

/// Returns a finding for each operator that is waiting for this node to join a cluster change, such
/// as new key shares or different operators.
pub(super) fn change_findings(cluster: &ClusterView) -> impl Iterator<Item = Finding> {
    cluster.seats.iter().filter(|seat| seat.asks_change).map(|seat| Finding {
        cause: Cause::ChangeRequested(cluster.id, seat.number),
        cluster: Some(cluster.id),
        kind: AlertKind::ChangeRequested { seat: seat.number, name: seat.called_first() },
        severity: Severity::Warning,
        verdict: AlertVerdict::Bad,
        delays: AT_ONCE,
        explained: false,
    })
}

/// Checks whether a notification channel failed to deliver its latest message. A channel that
/// hasn't sent anything yet counts as working.
pub(super) fn channel_finding(channel: &ChannelView) -> Finding {
    let ChannelView { id, kind, goes_to, last, .. } = channel;
    Finding {
        cause: Cause::ChannelFails(*id),
        cluster: None,
        kind: AlertKind::ChannelFails { channel: *id, kind: *kind, goes_to: goes_to.clone() },
        severity: Severity::Warning,
        verdict: AlertVerdict::bad_if(Some(last.as_ref().is_some_and(|last| last.error.is_some()))),
        delays: CHANNEL_FAILS,
        explained: false,
    }
}
