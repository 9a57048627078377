//! The reader of SSV Network's contract, as the host lends it to its clusters.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use hearth_clients::prunes_logs;
use hearth_monitor::registrations::{Finding, GuardedCluster, RegistrationSource};
use hearth_ssv_registry::Registry;
use hearth_types::{ForkVersion, ValidatorPubkey};
use tokio::sync::mpsc;

/// Reader that knows the history of the execution client that Hearth runs.
pub(crate) struct NodeRegistrations {
    pub(crate) registry: Registry,
    pub(crate) data_folder: PathBuf,
}

impl RegistrationSource for NodeRegistrations {
    fn covers(&self, genesis: ForkVersion) -> bool {
        self.registry.covers(genesis)
    }

    /// Only the first check needs old events.
    fn can_check(&self, folder: &Path, execution_client: &str) -> bool {
        !prunes_logs(&self.data_folder, execution_client) || self.recall(folder).is_some()
    }

    fn recall(&self, folder: &Path) -> Option<BTreeSet<ValidatorPubkey>> {
        self.registry.recall(folder)
    }

    fn watch(&self, cluster: GuardedCluster) -> mpsc::Receiver<Finding> {
        self.registry.watch(cluster)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHORT: &str = include_str!("../../../../tests/recorded/c73fb448/clients/clients.json");
    const OWN: &str = "http://127.0.0.1:8545";

    #[test]
    fn only_the_own_client_with_a_short_history_is_spared_the_first_check() {
        let full = SHORT.replace(r#""short_history":true"#, r#""short_history":false"#);
        for (name, record, url, expected) in [
            ("short history", SHORT, OWN, false),
            ("another client", SHORT, "http://127.0.0.1:9545", true),
            ("full history", &full, OWN, true),
            ("damaged record", "{", OWN, true),
        ] {
            let home = tempfile::tempdir().unwrap();
            let folder = home.path();
            std::fs::write(folder.join("clients.json"), record).unwrap();
            let source =
                NodeRegistrations { registry: Registry::in_folder(folder), data_folder: folder.to_owned() };
            assert_eq!(source.can_check(folder, url), expected, "{name}");
        }
    }
}
