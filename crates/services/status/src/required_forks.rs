//! Works out which forks an execution client must have. This is the input of the task that asks the
//! execution clients.

use hearth_api::beacons::BeaconView;
use hearth_api::view::NodeView;

/// The forks that the node's beacon nodes expect of an execution client.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RequiredForks {
    /// The name of the beacon nodes' network.
    pub network: String,
    /// The start of their newest fork.
    pub newest_ms: u64,
    /// The start of their newest fork that changes execution clients, and of any upcoming fork
    /// before it, earliest first. Forks that are active from genesis are left out, because execution
    /// clients report no time for them.
    pub starts_ms: Vec<u64>,
    /// The URL of the execution client that Hearth runs, even while it's stopped.
    pub managed_client: Option<String>,
}

impl RequiredForks {
    /// Returns `None` while the network or its forks are unknown.
    pub(crate) fn from_view(view: &NodeView) -> Option<Self> {
        let network = view.network.as_ref()?;
        let newest_ms = view.newest_fork_ms()?;
        let last_ms = newest_execution_fork_ms(view)?;
        // Another beacon node may still have a date that has since been postponed.
        let beacon = view.beacons.iter().find(|beacon| beacon.forks_ms.contains(&last_ms))?;
        let is_required =
            |ms: &u64| *ms > network.genesis_ms && (*ms > view.at_ms || *ms == last_ms);

        Some(Self {
            network: network.name.clone(),
            newest_ms,
            starts_ms: beacon.execution_forks_ms().filter(is_required).collect(),
            managed_client: view.node.clients.as_ref().and_then(|it| it.execution_client.clone()),
        })
    }
}

/// The start of the beacon nodes' newest fork that changes execution clients.
pub(crate) fn newest_execution_fork_ms(view: &NodeView) -> Option<u64> {
    view.beacons.iter().flat_map(BeaconView::execution_forks_ms).max()
}

#[cfg(test)]
mod tests {
    use hearth_api::earnings::Coin;
    use hearth_api::view::NetworkView;

    use super::*;

    #[test]
    fn newest_fork_and_every_upcoming_one_are_required() {
        const IZAR_MS: u64 = 90;
        let network = NetworkView {
            name: "devnet".into(),
            test: true,
            genesis_ms: 10,
            slot_ms: 1,
            slots_per_epoch: 1,
            coin: Coin::default(),
            unknown_from_ms: None,
            gloas_from_ms: None,
            izar_from_ms: None,
        };
        for (name, schedules, expected) in [
            ("no schedule", vec![vec![]], None),
            ("all forks are from genesis", vec![vec![10]], Some(vec![])),
            ("none is upcoming", vec![vec![10, 20, 30]], Some(vec![30])),
            ("two are upcoming", vec![vec![10, 30, 60, 70]], Some(vec![60, 70])),
            ("one was postponed", vec![vec![10, 60], vec![10, 70]], Some(vec![70])),
            ("Izar follows an upcoming fork", vec![vec![10, 30, 60, IZAR_MS]], Some(vec![60])),
            ("only Izar is upcoming", vec![vec![10, 20, 30, IZAR_MS]], Some(vec![30])),
            ("an unknown fork follows", vec![vec![10, 30, IZAR_MS, IZAR_MS + 5]], Some(vec![30])),
        ] {
            let beacon = |forks_ms| BeaconView {
                forks_ms,
                fork_names: [(IZAR_MS, hearth_types::IZAR.into())].into(),
                unknown_fork_ms: Some(IZAR_MS + 5),
                ..BeaconView::default()
            };
            let view = NodeView {
                at_ms: 50,
                network: Some(network.clone()),
                beacons: schedules.into_iter().map(beacon).collect(),
                ..NodeView::default()
            };
            let required = RequiredForks::from_view(&view);
            assert_eq!(required.map(|required| required.starts_ms), expected, "{name}");
        }
    }
}
