//! Restart of the clusters when a beacon node announces a new fork.
//!
//! Signing uses the forks known at the start, so that no response changes them during a duty. To learn a new
//! fork, the clusters finish their duties and restart. Operators take turns, so that a quorum stays online even
//! if all beacon nodes are updated on one day.

use std::time::Duration;

use hearth_beacon::NodeStatus;
use hearth_home::clock;
use hearth_types::{ChainSpec, Epoch, OperatorIndex, UnixMillis};
use tokio::sync::watch;

/// Epochs reserved for the restart of one operator.
const EPOCHS_EACH: u64 = 2;

/// Operator of this node among those who restart in turn.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PlaceInLine {
    pub(crate) me: OperatorIndex,
    pub(crate) operators: u8,
}

/// Returns when a beacon node announces a fork missing in `spec` and it is the turn of operator `me`.
pub(crate) async fn is_due(
    mut statuses: watch::Receiver<Vec<NodeStatus>>,
    spec: &ChainSpec,
    place: PlaceInLine,
) {
    let new = |statuses: &[NodeStatus]| {
        let usable = statuses.iter().filter(|status| status.usable() && status.tells_of_forks);
        usable.map(|status| status.agrees_until).min()
    };
    let announced = statuses.wait_for(|statuses| new(statuses).is_some()).await;
    let Some(epoch) = announced.ok().and_then(|statuses| new(&statuses)) else {
        return std::future::pending().await;
    };
    let wait = turn(spec, epoch, clock::now(), place);
    tracing::info!(%epoch, wait_s = wait.as_secs(), "restarting clusters for new fork");
    tokio::time::sleep(wait).await;
}

/// Wait of this operator until its turn. All turns end before the fork.
fn turn(
    spec: &ChainSpec,
    fork: Epoch,
    now: UnixMillis,
    PlaceInLine { me, operators }: PlaceInLine,
) -> Duration {
    let left_ms = spec.slot_start(spec.first_slot(fork)).millis_since(now);
    let epoch_ms = spec.slot_ms().saturating_mul(spec.slots_per_epoch());
    let each_ms = (EPOCHS_EACH.saturating_mul(epoch_ms)).min(left_ms / (u64::from(operators) + 1));
    Duration::from_millis(each_ms.saturating_mul(me.share().get().into()))
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::ForkName;

    use super::*;

    #[test]
    fn operators_take_turns_and_all_restart_before_the_fork() {
        let spec = chain_spec(ForkName::Fulu, 32);
        let epoch_s = 384;
        for (name, epochs_left, [first, last]) in [
            ("weeks ahead", 5_000, [2 * epoch_s, 8 * epoch_s]),
            ("the next epochs", 5, [epoch_s, 4 * epoch_s]),
            ("the fork is active: restart at once", 0, [0, 0]),
        ] {
            let wait = |position| {
                let (fork, me) = (Epoch::new(epochs_left), OperatorIndex::new(position).unwrap());
                turn(&spec, fork, UnixMillis::new(0), PlaceInLine { me, operators: 4 }).as_secs()
            };
            assert_eq!([wait(0), wait(3)], [first, last], "{name}");
        }
    }
}
