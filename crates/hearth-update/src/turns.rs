//! Turns of the operators of a cluster: few of them try a new version first. Pure.
//!
//! All operators may run Hearth, so a bad release could stop all of them at once. A version that the cluster has
//! known for less than a day therefore runs on so few nodes that the others can sign without them.

use std::collections::BTreeMap;

use semver::Version;
use serde::{Deserialize, Serialize};

/// Time after which all operators may use a version.
const TRIED_MS: u64 = 86_400_000;
/// The same for a release that closes a security hole, in epochs. A failing version is replaced after two complete
/// ones. Part of another one is over before them, and the replacement takes some time.
const TRIED_EPOCHS: u64 = 4;

/// Another operator's Hearth.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct OperatorProgram {
    /// Number of the operator.
    pub number: u8,
    /// Its version.
    pub version: Version,
}

/// Programs of a cluster's other operators.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ClusterPrograms {
    /// Identifies the cluster.
    pub cluster: String,
    /// The operators that run Hearth.
    pub operators: Vec<OperatorProgram>,
    /// Operators that the cluster can spare.
    pub spare: usize,
}

/// Versions that were seen on other nodes.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct KnownVersions {
    /// Time at which this node first saw the released version in use.
    first_ms: BTreeMap<Version, u64>,
    /// Latest version of each operator, by cluster.
    operators: BTreeMap<String, BTreeMap<u8, Version>>,
    /// Newest version that an operator has given up soon after its update.
    given_up: Option<Version>,
}

/// Whether it is this node's turn to use a version.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum UpdateTurn {
    /// It may use it.
    Own,
    /// Others try it first.
    Later {
        /// The cluster.
        cluster: String,
        /// Number of the operator that tries it.
        operator: u8,
        /// When that operator began.
        since_ms: u64,
        /// When this node may follow.
        from_ms: u64,
    },
    /// An operator has gone back to the version before.
    GivenUp,
}

impl KnownVersions {
    /// Remembers which of the other operators use the `released` version, and which have gone back from it. Returns
    /// whether any of this is new. An operator can report any version and any time, so neither is stored.
    pub fn see(&mut self, clusters: &[ClusterPrograms], released: &Version, now_ms: u64) -> bool {
        let before = self.clone();
        self.first_ms.retain(|version, _| version == released);
        self.given_up.take_if(|version| version != released);
        for ClusterPrograms { cluster, operators, .. } in clusters {
            let known = self.operators.entry(cluster.clone()).or_default();
            for OperatorProgram { number, version } in operators.iter().filter(|one| one.version <= *released) {
                if version == released {
                    self.first_ms.entry(version.clone()).or_insert(now_ms);
                }
                let replaced = known.insert(*number, version.clone()).filter(|before| before > version);
                let is_young = |given_up: &Version| {
                    self.first_ms.get(given_up).is_some_and(|first| now_ms.saturating_sub(*first) < TRIED_MS)
                };
                self.given_up = replaced.filter(is_young).max(self.given_up.take());
            }
        }
        *self != before
    }

    /// Whether this node may use `version`. `security`: it closes a security hole.
    pub fn turn(
        &self,
        clusters: &[ClusterPrograms],
        (version, security): (&Version, bool),
        (now_ms, epoch_ms): (u64, u64),
    ) -> UpdateTurn {
        if self.given_up.as_ref() == Some(version) {
            return UpdateTurn::GivenUp;
        }
        let tried_ms = if security { epoch_ms.saturating_mul(TRIED_EPOCHS) } else { TRIED_MS };
        let Some(since_ms) = self.first_ms.get(version).copied() else { return UpdateTurn::Own };
        let from_ms = since_ms.saturating_add(tried_ms);
        for ClusterPrograms { cluster, operators, spare } in clusters {
            let mut first = operators.iter().filter(|operator| operator.version == *version);
            if now_ms < from_ms
                && first.clone().count() >= (*spare).max(1)
                && let Some(operator) = first.next()
            {
                let (cluster, operator) = (cluster.clone(), operator.number);
                return UpdateTurn::Later { cluster, operator, since_ms, from_ms };
            }
        }
        UpdateTurn::Own
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_MS: u64 = 3_600_000;
    const EPOCH_MS: u64 = 384_000;
    const START_MS: u64 = 1_000 * HOUR_MS;

    fn version(minor: u64) -> Version {
        Version::new(0, minor, 0)
    }

    /// Other operators with these versions, who started at the same time.
    fn cluster(spare: usize, versions: &[u64]) -> Vec<ClusterPrograms> {
        let operator = |(position, minor): (usize, &u64)| OperatorProgram {
            number: u8::try_from(position + 2).unwrap(),
            version: version(*minor),
        };
        let operators = versions.iter().enumerate().map(operator).collect();
        vec![ClusterPrograms { cluster: "family".into(), operators, spare }]
    }

    // Shows: bad-release
    #[test]
    fn new_version_runs_first_where_the_cluster_can_spare_an_operator() {
        let day_ms = 24 * HOUR_MS;
        for (name, spare, versions, security, after_ms, waits) in [
            ("no operator has it", 1, vec![1, 1, 1], false, 0, false),
            ("one of four has it", 1, vec![2, 1, 1], false, 0, true),
            ("one of seven has it", 2, vec![2, 1, 1, 1, 1, 1], false, 0, false),
            ("two of seven have it", 2, vec![2, 2, 1, 1, 1, 1], false, 0, true),
            ("almost a day later", 1, vec![2, 1, 1], false, day_ms - 1, true),
            ("a day later", 1, vec![2, 1, 1], false, day_ms, false),
            ("security, after three epochs", 1, vec![2, 1, 1], true, 3 * EPOCH_MS, true),
            ("security, after four", 1, vec![2, 1, 1], true, 4 * EPOCH_MS, false),
            ("all are always needed", 0, vec![1, 1, 1], false, 0, false),
            ("all needed, one has it", 0, vec![2, 1, 1], false, 0, true),
        ] {
            let (clusters, mut known) = (cluster(spare, &versions), KnownVersions::default());
            known.see(&clusters, &version(2), START_MS);
            let turn = known.turn(&clusters, (&version(2), security), (START_MS + after_ms, EPOCH_MS));
            assert_eq!(turn != UpdateTurn::Own, waits, "{name}: {turn:?}");
        }
    }

    #[test]
    fn version_that_an_operator_gave_up_is_not_installed() {
        let mut known = KnownVersions::default();
        assert!(known.see(&cluster(1, &[2, 1, 1]), &version(2), START_MS));
        assert!(!known.see(&cluster(1, &[2, 1, 1]), &version(2), START_MS), "nothing new");
        let back = cluster(1, &[1, 1, 1]);
        assert!(known.see(&back, &version(2), START_MS + HOUR_MS));
        let turn = |minor| known.turn(&back, (&version(minor), false), (START_MS + 99 * HOUR_MS, EPOCH_MS));
        assert_eq!((turn(2), turn(3)), (UpdateTurn::GivenUp, UpdateTurn::Own));
    }

    #[test]
    fn second_node_still_waits_after_invented_versions() {
        let mut known = KnownVersions::default();
        // Earlier versions stored them.
        known.first_ms.extend((900..908).map(|minor| (version(minor), 0)));
        for minor in 900..908 {
            known.see(&cluster(1, &[1, 1, minor]), &version(2), START_MS);
        }
        let turn = |known: &KnownVersions, now| known.turn(now, (&version(2), false), (START_MS, EPOCH_MS));
        let (invented, tried) = (cluster(1, &[1, 1, 907]), cluster(1, &[2, 1, 1]));
        assert_eq!(turn(&known, &invented), UpdateTurn::Own);
        known.see(&tried, &version(2), START_MS);
        assert!(matches!(turn(&known, &tried), UpdateTurn::Later { operator: 2, .. }));
        assert_eq!(known.first_ms.len(), 1);
    }
}
