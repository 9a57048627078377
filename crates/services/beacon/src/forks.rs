//! Detects when the beacon nodes schedule, move or withdraw a fork while Hearth is running. No I/O.
//!
//! A schedule's *horizon* is the first epoch of a fork that this version of Hearth doesn't know.

use hearth_types::{Epoch, ForkName, ForkSchedule, ScheduledFork};

use crate::network::{find_fork, first_difference, without_overtaken};
use crate::status::NodeStatus;

/// A fork schedule that should replace the one that Hearth is using.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ForkChange {
    /// The new schedule.
    pub forks: ForkSchedule,
    /// First epoch in which it differs from ours.
    pub from: Epoch,
}

/// Returns the fork schedule that the usable beacon nodes announce in the epoch `now`. Returns
/// `None` if it equals `ours`, or if no node is usable.
///
/// - A new fork is adopted if any node announces it, because the others may run older versions.
/// - A future fork is withdrawn if no node announces it.
/// - A fork that has begun in `ours` never changes.
///
/// Applying this to its own result, with the same nodes, finds no further change. So Hearth only
/// has to reload once.
pub fn fork_change(ours: &ForkSchedule, statuses: &[NodeStatus], now: Epoch) -> Option<ForkChange> {
    let usable = statuses.iter().filter(|status| status.usable());
    let announced: Vec<&ForkSchedule> = usable.filter_map(|status| status.forks.as_ref()).collect();
    let begun = |name| find_fork(ours, name).filter(|own| own.epoch <= now);
    let forks = ForkName::ALL
        .into_iter()
        .filter_map(|name| begun(name).or_else(|| most_common(&announced, name)));
    let forks = without_overtaken(forks, now);

    // Use the earliest horizon. Once ours has been reached, it can't move to a later epoch. But if
    // it comes from the cache of an older version, that fork may have a name now.
    let horizon = announced.iter().map(|schedule| schedule.horizon()).min()?;
    let is_named_now =
        forks.iter().any(|fork| fork.epoch == ours.horizon() && !ours.forks().contains(fork));
    let is_binding = ours.horizon() <= now && !is_named_now;
    let horizon = if is_binding { horizon.min(ours.horizon()) } else { horizon };

    let forks = ForkSchedule::new(forks, horizon).ok()?;
    let from = first_difference(ours, &forks);
    (from != Epoch::FAR_FUTURE).then_some(ForkChange { forks, from })
}

/// Returns the most common epoch and version for the fork `name`. In a tie, the earlier entry of
/// `schedules` wins.
fn most_common(schedules: &[&ForkSchedule], name: ForkName) -> Option<ScheduledFork> {
    let dates: Vec<ScheduledFork> =
        schedules.iter().filter_map(|schedule| find_fork(schedule, name)).collect();
    // Reversed, because `max_by_key` returns the last of several equal elements.
    dates
        .iter()
        .rev()
        .max_by_key(|date| dates.iter().filter(|other| other == date).count())
        .copied()
}

#[cfg(test)]
mod tests {
    use hearth_types::ForkVersion;

    use super::*;

    const NEVER: u64 = u64::MAX;
    const NOW: Epoch = Epoch::new(50);

    /// Schedule with Gloas, and with a fork that this version does not know, at these epochs.
    fn schedule((gloas, unknown): (u64, u64)) -> ForkSchedule {
        let fork = |name, epoch| ScheduledFork {
            name,
            epoch: Epoch::new(epoch),
            version: ForkVersion::new([1; 4]),
        };
        let gloas = (gloas != NEVER).then(|| fork(ForkName::Gloas, gloas));
        ForkSchedule::new(
            [fork(ForkName::Fulu, 0)].into_iter().chain(gloas).collect(),
            Epoch::new(unknown),
        )
        .unwrap()
    }

    fn node(epochs: (u64, u64)) -> NodeStatus {
        let url = "http://127.0.0.1:1".parse::<crate::NodeUrl>().unwrap().redacted();
        let forks = Some(schedule(epochs));
        NodeStatus {
            reachable: true,
            synced: true,
            network_ok: true,
            forks,
            ..NodeStatus::unknown(url)
        }
    }

    #[test]
    fn future_fork_has_the_date_of_most_usable_nodes_and_is_withdrawn_once_none_has_it() {
        let gloas = |epoch| (epoch, NEVER);
        let unknown = |epoch| (NEVER, epoch);
        let none = (NEVER, NEVER);
        let syncing = NodeStatus { synced: false, ..node(gloas(100)) };
        for (name, ours, nodes, expected) in [
            ("unchanged", gloas(100), vec![node(gloas(100))], None),
            ("new", none, vec![node(none), node(gloas(100))], Some((gloas(100), 100))),
            ("new, and has begun", none, vec![node(gloas(40))], Some((gloas(40), 40))),
            ("withdrawn", gloas(100), vec![node(none)], Some((none, 100))),
            ("postponed", gloas(100), vec![node(gloas(200))], Some((gloas(200), 100))),
            ("brought forward", gloas(100), vec![node(gloas(70))], Some((gloas(70), 70))),
            ("one node lacks it", gloas(100), vec![node(none), node(gloas(100))], None),
            (
                "the second node has moved it",
                gloas(100),
                vec![node(gloas(100)), node(gloas(200))],
                None,
            ),
            (
                "the first node has",
                gloas(100),
                vec![node(gloas(200)), node(gloas(100))],
                Some((gloas(200), 100)),
            ),
            (
                "ours is of a minority",
                gloas(200),
                [200, 100, 100].map(|at| node(gloas(at))).into(),
                Some((gloas(100), 100)),
            ),
            (
                "a syncing node has it",
                gloas(100),
                vec![node(none), syncing.clone()],
                Some((none, 100)),
            ),
            ("no node is usable", gloas(200), vec![syncing], None),
            ("only an old node is left after the fork", gloas(50), vec![node(none)], None),
            ("an unknown one is new", none, vec![node(unknown(100))], Some((unknown(100), 100))),
            ("an unknown one is withdrawn", unknown(100), vec![node(none)], Some((none, 100))),
            (
                "an unknown one is postponed",
                unknown(100),
                vec![node(unknown(200))],
                Some((unknown(200), 100)),
            ),
            ("an unknown one has begun", unknown(50), vec![node(none)], None),
            (
                "an update has given it a name",
                unknown(40),
                vec![node(gloas(40))],
                Some((gloas(40), 40)),
            ),
        ] {
            let change = fork_change(&schedule(ours), &nodes, NOW);
            let expected = expected.map(|(epochs, from)| ForkChange {
                forks: schedule(epochs),
                from: Epoch::new(from),
            });
            assert_eq!(change, expected, "{name}");
            let again = change.and_then(|change| fork_change(&change.forks, &nodes, NOW));
            assert_eq!(again, None, "{name}: one reload is enough");
        }
    }
}
