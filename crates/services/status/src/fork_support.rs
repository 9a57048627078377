//! What another operator's reports say about its support for a fork. `None` means unknown.

use hearth_api::view::{ClusterView, OperatorStatus};
use hearth_text::text;
use hearth_types::ForkName;

/// Whether the operator's distributed validator client supports `fork`. Without a name, that's the
/// first fork that this version doesn't know.
pub(crate) fn supports_fork(
    cluster: &ClusterView,
    seat: &OperatorStatus,
    fork: Option<ForkName>,
) -> Option<bool> {
    if cluster.gloas.outdated.contains(&seat.number) {
        return Some(false);
    }
    match fork {
        // Only Hearth signs with splits.
        Some(ForkName::Izar) if seat.runs_hearth() == Some(false) => Some(false),
        Some(ForkName::Gloas) if cluster.gloas.other_blocks.contains(&seat.number) => Some(true),
        Some(fork) => Some(seat.latest_fork? >= fork.number()),
        None => Some(seat.latest_fork? > ForkName::LATEST.number()),
    }
}

/// Whether the operator's Ethereum clients have the fork that starts at `from_ms`.
pub(crate) fn clients_have_fork(seat: &OperatorStatus, from_ms: u64) -> Option<bool> {
    if seat.condition.as_ref()?.newest_fork_ms? < from_ms {
        return Some(false);
    }
    if seat.execution_ready == Some(true) { Some(true) } else { None }
}

/// The operator's name with its number, because an operator can take the nickname of another.
pub(crate) fn unique_name(seat: &OperatorStatus) -> String {
    match seat.nickname.as_deref() {
        None | Some("") => seat.called(),
        Some(name) => text!("operator.named", name, number = seat.number),
    }
}
