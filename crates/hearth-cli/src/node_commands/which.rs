//! Option `--cluster`, and the names of a cluster's operators.

use std::collections::BTreeMap;

use clap::Args;
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::error::UiError;
use hearth_api::view::ClusterView;
use hearth_types::ClusterId;

use crate::given::FreeText;

/// Selects one of several clusters.
#[derive(Args, Clone, Debug)]
pub(crate) struct ClusterArguments {
    /// One of several clusters, by its name or the beginning of its lock hash.
    #[arg(long, global = true, value_name = "NAME", allow_hyphen_values = true, value_parser = FreeText)]
    pub(crate) cluster: Option<String>,
}

impl ClusterArguments {
    /// Returns the lock hash of the cluster, or `None` if the option is absent.
    pub(super) async fn of(&self, node: &mut Client) -> Result<Option<ClusterId>, UiError> {
        let Some(wanted) = &self.cluster else { return Ok(None) };
        let view = node.status(StatusRequest {}).await?;
        // Any account can form a committee whose hash begins like that of an own cluster.
        let own = Vec::from_iter(view.own_clusters().cloned());
        pick(&own, wanted).or_else(|_| pick(&view.clusters, wanted)).map(Some)
    }
}

/// Names of a cluster's operators.
#[derive(Debug, Default)]
pub(super) struct Names(BTreeMap<u8, String>);

impl Names {
    /// Reads the names of a cluster, or of the default one.
    pub(super) async fn read(node: &mut Client, cluster: Option<ClusterId>) -> Result<Self, UiError> {
        let view = node.status(StatusRequest {}).await?;
        let seats = view.cluster(cluster)?.into_iter().flat_map(|cluster| &cluster.seats);
        Ok(Self(seats.map(|seat| (seat.number, seat.called())).collect()))
    }

    pub(super) fn of(&self, operator: u8) -> String {
        self.0.get(&operator).cloned().unwrap_or_else(|| format!("operator {operator}"))
    }

    /// Several names, such as "Maya, Sam".
    pub(super) fn all(&self, operators: impl IntoIterator<Item = u8>) -> String {
        operators.into_iter().map(|operator| self.of(operator)).collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
impl Names {
    /// Names of the first operators.
    pub(super) fn given<const N: usize>(names: [&str; N]) -> Self {
        Self((1..).zip(names.map(str::to_owned)).collect())
    }
}

/// Selects a cluster by name, otherwise by hash. Rejects a text that fits several clusters or none.
fn pick(clusters: &[ClusterView], wanted: &str) -> Result<ClusterId, UiError> {
    let hash = wanted.trim_start_matches("0x").to_lowercase();
    let begins = |cluster: &&ClusterView| {
        !hash.is_empty() && cluster.id.to_string().trim_start_matches("0x").starts_with(&hash)
    };
    let named: Vec<_> = clusters.iter().filter(|cluster| cluster.name == wanted).collect();
    let fits = if named.is_empty() { clusters.iter().filter(begins).collect() } else { named };
    match fits.as_slice() {
        [only] => Ok(only.id),
        _ => {
            let each: Vec<_> =
                clusters.iter().map(|cluster| format!("{:?} ({})", cluster.name, cluster.id)).collect();
            Err(UiError::value_refused(format!(
                "Enter the name of a cluster or the beginning of its lock hash: {}.",
                if each.is_empty() { "this node has none".to_owned() } else { each.join(", ") }
            )))
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::cluster_view;

    use super::*;

    fn cluster(id: u8, name: &str) -> ClusterView {
        ClusterView { id: ClusterId::new([id; 32]), name: name.into(), ..cluster_view() }
    }

    #[test]
    fn cluster_is_selected_by_name_or_hash_prefix() {
        let clusters = [
            cluster(0xab, "family"),
            cluster(0xac, "office"),
            cluster(0xcd, "ab"),
            cluster(1, "two"),
            cluster(2, "two"),
        ];
        for (wanted, found) in [
            ("family", Some(0xab)),
            ("ab", Some(0xcd)),
            ("abab", Some(0xab)),
            ("0xAC", Some(0xac)),
            ("a", None),
            ("two", None),
            ("0101", Some(1)),
            ("", None),
            ("unknown", None),
        ] {
            let picked = pick(&clusters, wanted).ok();
            assert_eq!(picked, found.map(|id| ClusterId::new([id; 32])), "{wanted}");
        }
        assert!(pick(&clusters[..2], "x").unwrap_err().remedy.contains("\"family\" (0xabab"));
        assert!(pick(&[], "x").unwrap_err().remedy.contains("this node has none"));
    }
}
