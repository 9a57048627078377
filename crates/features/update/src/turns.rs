//! Staged rollout within a cluster: decides which few operators try a new Hearth version first.
//! Does no I/O.
//!
//! All operators may run Hearth, so a bad release could stop all of them at once. Until some
//! operator has signed with a version for a day (its *trial*), the version therefore only runs on
//! so few nodes that the others can sign without them. One node may try it even if the cluster
//! can't spare any.

use std::collections::BTreeMap;

use hearth_types::DAY_MS;
use semver::Version;
use serde::{Deserialize, Serialize};

/// The length of a trial, after which all operators may use the version.
const TRIED_MS: u64 = DAY_MS;
/// Replaces [`TRIED_MS`] for a security release, in epochs. A failing version is rolled back after
/// two complete epochs. Part of another epoch passes before those, and the rollback takes some
/// time.
const TRIED_EPOCHS: u64 = 4;

/// The Hearth version that another operator runs.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct OperatorProgram {
    /// Number of the operator.
    pub number: u8,
    pub version: Version,
    /// Whether the operator is signing. `None` if it's offline, or that's unknown.
    pub signs: Option<bool>,
}

/// The Hearth versions of one cluster's other operators.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ClusterPrograms {
    /// Identifies the cluster.
    pub cluster: String,
    /// The operators that run Hearth.
    pub operators: Vec<OperatorProgram>,
    /// How many operators the cluster can lose and still sign.
    pub spare: usize,
}

impl ClusterPrograms {
    fn running(&self, version: &Version) -> impl Iterator<Item = &OperatorProgram> {
        self.operators.iter().filter(move |operator| operator.version == *version)
    }
}

/// Versions that were seen on other nodes.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct KnownVersions {
    /// One entry for each operator number, by cluster, so that no operator can displace the entries
    /// of others.
    seen: BTreeMap<String, BTreeMap<u8, SeenProgram>>,
    /// Version of the newest signed release.
    released: Option<Version>,
    /// A version that an operator rolled back from. Only records from earlier Hearth versions have
    /// it here.
    given_up: Option<Version>,
}

/// The version that one operator reports, and its history.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct SeenProgram {
    version: Version,
    /// When this node first saw the operator with this version. The operator's own claim about that
    /// couldn't be trusted.
    since_ms: u64,
    /// Since when the operator has been signing with this version whenever it was online.
    #[serde(default)]
    signing_ms: Option<u64>,
    /// A version that the operator rolled back from soon after updating.
    given_up: Option<Version>,
}

/// Whether it is this node's turn to use a version.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum UpdateTurn {
    /// This node may use the version.
    Own,
    /// Others try it first.
    Later {
        cluster: String,
        /// The number of the operator that's trying the version.
        operator: u8,
        /// When that operator began signing with it.
        since_ms: u64,
        /// When this node may follow.
        from_ms: u64,
    },
    /// Other operators run the version, but none of them is signing. The version may be the cause.
    Untried,
    /// An operator has rolled back from this version.
    GivenUp,
}

impl KnownVersions {
    /// Records that this version has a signed release. The first time, it also discards what
    /// operators reported about the version before: their trials start again, and their rollbacks
    /// don't count.
    pub(crate) fn release(&mut self, version: &Version, now_ms: u64) {
        if self.released.replace(version.clone()).as_ref() == Some(version) {
            return;
        }

        for seen in self.seen.values_mut().flat_map(BTreeMap::values_mut) {
            seen.given_up.take_if(|given_up| given_up == version);
            if seen.version == *version {
                seen.since_ms = now_ms;
                seen.signing_ms = seen.signing_ms.map(|_| now_ms);
            }
        }
    }

    /// Records the other operators' current versions. Returns whether anything has changed.
    pub fn see(&mut self, clusters: &[ClusterPrograms], now_ms: u64) -> bool {
        let before = self.clone();
        for ClusterPrograms { cluster, operators, .. } in clusters {
            let known = self.seen.entry(cluster.clone()).or_default();
            for OperatorProgram { number, version, signs } in operators {
                let new = |given_up| SeenProgram {
                    version: version.clone(),
                    since_ms: now_ms,
                    signing_ms: None,
                    given_up,
                };
                let seen = known.entry(*number).or_insert_with(|| new(None));

                if seen.version != *version {
                    // Going back to a lower version within `TRIED_MS` counts as a rollback.
                    let is_given_up =
                        seen.version > *version && now_ms.saturating_sub(seen.since_ms) < TRIED_MS;
                    *seen = new(if is_given_up {
                        Some(seen.version.clone())
                    } else {
                        seen.given_up.take()
                    });
                }

                if let Some(signs) = signs {
                    seen.signing_ms = signs.then_some(seen.signing_ms.unwrap_or(now_ms));
                }
            }
        }
        *self != before
    }

    /// Decides whether this node may use `version`. `security` is whether it's a security release.
    pub fn turn(
        &self,
        clusters: &[ClusterPrograms],
        (version, security): (&Version, bool),
        (now_ms, epoch_ms): (u64, u64),
    ) -> UpdateTurn {
        let seen = || self.seen.values().flat_map(BTreeMap::values);
        if seen()
            .map(|seen| &seen.given_up)
            .chain([&self.given_up])
            .flatten()
            .any(|one| one == version)
        {
            return UpdateTurn::GivenUp;
        }

        let tried_ms = if security { epoch_ms.saturating_mul(TRIED_EPOCHS) } else { TRIED_MS };
        let trial = self.longest_trial(clusters, version);

        // There's no need to wait if every cluster can spare one more node for the version.
        let has_no_spare =
            |cluster: &ClusterPrograms| cluster.running(version).count() >= cluster.spare.max(1);
        if !clusters.iter().any(has_no_spare) {
            return UpdateTurn::Own;
        }

        let Some((since_ms, cluster, operator)) = trial else { return UpdateTurn::Untried };
        let from_ms = since_ms.saturating_add(tried_ms);
        if now_ms < from_ms {
            return UpdateTurn::Later { cluster, operator, since_ms, from_ms };
        }
        UpdateTurn::Own
    }

    /// Among the operators that are signing with `version`, finds the one that has done so the
    /// longest. Returns since when, its cluster and its number.
    fn longest_trial(
        &self,
        clusters: &[ClusterPrograms],
        version: &Version,
    ) -> Option<(u64, String, u8)> {
        let mut trials = Vec::new();
        for programs in clusters {
            for operator in
                programs.running(version).filter(|operator| operator.signs == Some(true))
            {
                let seen =
                    self.seen.get(&programs.cluster).and_then(|known| known.get(&operator.number));
                let since_ms =
                    seen.filter(|seen| seen.version == *version).and_then(|seen| seen.signing_ms);
                trials.extend(
                    since_ms.map(|since_ms| (since_ms, programs.cluster.clone(), operator.number)),
                );
            }
        }
        trials.into_iter().min()
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::HOUR_MS;

    use super::*;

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
            signs: Some(true),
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
            let clusters = cluster(spare, &versions);
            let mut known = KnownVersions::default();
            known.see(&clusters, START_MS);
            let turn =
                known.turn(&clusters, (&version(2), security), (START_MS + after_ms, EPOCH_MS));
            assert_eq!(turn != UpdateTurn::Own, waits, "{name}: {turn:?}");
        }
    }

    #[test]
    fn version_is_tried_only_by_an_operator_that_signs() {
        // State of the operator at every half day.
        for (name, states, is_tried) in [
            ("waits for a beacon node", [Some(false), Some(false), Some(false)], false),
            ("has waited", [Some(false), Some(true), Some(true)], false),
            ("has failed in between", [Some(true), Some(false), Some(true)], false),
            ("has not returned", [Some(true), None, None], false),
            ("was off at night", [Some(true), None, Some(true)], true),
        ] {
            let mut clusters = cluster(1, &[2, 1, 1]);
            // A record of an earlier version, which says nothing about signatures.
            let record =
                r#"{"seen":{"family":{"2":{"version":"0.2.0","since_ms":1,"given_up":null}}}}"#;
            let mut known: KnownVersions = serde_json::from_str(record).unwrap();
            for (step, signs) in (0..).zip(states) {
                clusters[0].operators[0].signs = signs;
                known.see(&clusters, START_MS + step * TRIED_MS / 2);
            }
            let turn = known.turn(&clusters, (&version(2), false), (START_MS + TRIED_MS, EPOCH_MS));
            assert_eq!(turn == UpdateTurn::Own, is_tried, "{name}: {turn:?}");
        }
    }

    #[test]
    fn version_that_an_operator_gave_up_is_not_installed() {
        let mut known = KnownVersions::default();
        assert!(known.see(&cluster(1, &[2, 1, 1]), START_MS));
        assert!(!known.see(&cluster(1, &[2, 1, 1]), START_MS), "nothing new");
        let back = cluster(1, &[1, 1, 1]);
        assert!(known.see(&back, START_MS + HOUR_MS));
        let turn = |minor| {
            known.turn(&back, (&version(minor), false), (START_MS + 99 * HOUR_MS, EPOCH_MS))
        };
        assert_eq!((turn(2), turn(3)), (UpdateTurn::GivenUp, UpdateTurn::Own));
    }

    #[test]
    fn record_of_commit_e52ab44f_keeps_the_version_that_was_given_up() {
        let record =
            r#"{"first_ms":{"0.2.0":1},"operators":{"family":{"2":"0.1.0"}},"given_up":"0.2.0"}"#;
        let known: KnownVersions = serde_json::from_str(record).unwrap();
        assert_eq!(
            known.turn(&[], (&version(2), false), (START_MS, EPOCH_MS)),
            UpdateTurn::GivenUp
        );
    }

    #[test]
    fn version_that_an_operator_reported_before_its_release_is_neither_tried_nor_given_up() {
        let mut known = KnownVersions::default();
        let clusters = cluster(1, &[2, 1, 1]);
        known.see(&cluster(1, &[2, 2, 1]), START_MS);
        known.see(&clusters, START_MS);
        let released_ms = START_MS + 99 * HOUR_MS;
        known.release(&version(2), released_ms);
        known.release(&version(2), released_ms + HOUR_MS);
        let waits = |now_ms| {
            known.turn(&clusters, (&version(2), false), (now_ms, EPOCH_MS)) != UpdateTurn::Own
        };
        assert_eq!([released_ms + TRIED_MS - 1, released_ms + TRIED_MS].map(waits), [true, false]);
    }

    #[test]
    fn second_node_still_waits_after_invented_versions() {
        let mut known = KnownVersions::default();
        for minor in 900..908 {
            known.see(&cluster(1, &[1, 1, minor]), START_MS);
        }
        let turn = |known: &KnownVersions, now| {
            known.turn(now, (&version(2), false), (START_MS, EPOCH_MS))
        };
        let invented = cluster(1, &[1, 1, 907]);
        let tried = cluster(1, &[2, 1, 1]);
        assert_eq!(turn(&known, &invented), UpdateTurn::Own);
        known.see(&tried, START_MS);
        assert!(matches!(turn(&known, &tried), UpdateTurn::Later { operator: 2, .. }));
        assert_eq!(known.seen["family"].len(), 3);
    }
}
