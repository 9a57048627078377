//! What the delivery of splits needs to know about the rest of the node, without depending on the
//! full view.

use hearth_api::izar::{KeyObstacle, key_obstacle};
use hearth_api::key_registration::KeyRegistrations;
use hearth_api::publish::Watcher;
use hearth_types::{ClusterId, UnixMillis};

/// Follows those facts in a running node.
#[derive(Clone, Debug)]
pub struct SplitFactsWatch(Watcher);

/// Whether a cluster's operators could sign with a split.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum SplitEligibility {
    Eligible,
    Blocked(KeyObstacle),
    /// The cluster isn't in the node's status yet.
    Unknown,
}

impl From<Watcher> for SplitFactsWatch {
    fn from(watcher: Watcher) -> Self {
        Self(watcher)
    }
}

impl SplitFactsWatch {
    pub fn registrations(&self) -> KeyRegistrations {
        let view = self.0.clone().current();
        view.node.stake.keys.clone()
    }

    pub fn eligibility(&self, id: ClusterId, threshold: u8) -> SplitEligibility {
        let view = self.0.clone().current();
        let Some(cluster) = view.clusters.iter().find(|cluster| cluster.id == id) else {
            return SplitEligibility::Unknown;
        };
        key_obstacle(&cluster.seats, threshold)
            .map_or(SplitEligibility::Eligible, SplitEligibility::Blocked)
    }

    /// When the next block is due, for each of the node's clusters that has one coming up.
    pub fn next_blocks(&mut self) -> Vec<UnixMillis> {
        let view = self.0.current();
        let due = view.clusters.iter().filter_map(|cluster| cluster.upcoming.block_ms);
        due.map(UnixMillis::new).collect()
    }

    /// Waits until the facts may have changed. Returns `false` when the node stops. It's safe to
    /// drop the future.
    pub async fn changed(&mut self) -> bool {
        self.0.changed().await
    }
}
