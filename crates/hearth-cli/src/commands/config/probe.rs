//! Tries a beacon node or an execution client that `hearth config set` has just saved.

use hearth_api::settings::ConfigEdit;
use hearth_node::ClientProbe;
use hearth_settings::Settings;
use hearth_types::Network;
use hearth_types::typed::items;
use hearth_web::HIDDEN;

use super::clusters::Cluster;
use super::store::Store;

/// Returns a warning for each client in the edit that the node couldn't use right now.
pub(super) async fn client_warnings(store: &Store, edit: &ConfigEdit) -> Vec<String> {
    let mut urls = items(edit.value.iter().map(|value| value.reveal()));
    // A redacted URL stands for one that was already saved.
    urls.retain(|url| !url.contains(HIDDEN));

    match edit.key.as_str() {
        "beacon-nodes" => probe_for(&store.clusters).beacon_nodes(&urls).await,
        "execution-client" => {
            let clusters = store.cluster().map_or(store.clusters.as_slice(), std::slice::from_ref);
            probe_for(clusters).execution_clients(&urls).await
        }
        _ => Vec::new(),
    }
}

fn probe_for(clusters: &[Cluster]) -> ClientProbe {
    // If one cluster's network is unknown, no client can be said to be on the wrong one.
    let networks: Option<Vec<Network>> = clusters.iter().map(network_of).collect();
    ClientProbe { expected: networks.unwrap_or_default() }
}

fn network_of(cluster: &Cluster) -> Option<Network> {
    let networks = Settings::load(&cluster.directory).unwrap_or_default().networks();
    networks.by_fork_version(cluster.fork_version?).cloned()
}
