//! Lists a node's clusters from its files, so that `hearth config --cluster` can also choose a
//! cluster that's stopped or has failed to start.

use std::path::{Path, PathBuf};

use hearth_api::error::UiError;
use hearth_api::settings::ConfigTarget;
use hearth_cluster::{VerifyOptions, read_identity, show};
use hearth_home::folder::{LOCK, cluster_folders};
use hearth_settings::keys::is_other_operator;
use hearth_types::{ClusterId, ForkVersion};

use crate::output;

pub(super) struct Cluster {
    pub(super) directory: PathBuf,
    /// The settings file that belongs to this cluster. That's the node's own file if the cluster is
    /// in the data directory itself.
    pub(super) target: ConfigTarget,
    name: String,
    /// The hash of its cluster lock, or `None` if the lock is unreadable.
    pub(super) id: Option<ClusterId>,
    /// Its network's genesis fork version, or `None` if the lock is unreadable.
    pub(super) fork_version: Option<ForkVersion>,
    /// The node records (ENR) of its operators. Empty if the lock is unreadable.
    operators: Vec<String>,
}

impl Cluster {
    pub(super) fn all_in(home: &Path) -> Vec<Self> {
        cluster_folders(home)
            .unwrap_or_default()
            .into_iter()
            .map(|folder| Self::read(home, folder))
            .collect()
    }

    fn read(home: &Path, directory: PathBuf) -> Self {
        let target = match directory.file_name() {
            Some(name) if directory != home => {
                ConfigTarget::Cluster(name.to_string_lossy().into_owned())
            }
            _ => ConfigTarget::Node,
        };

        let Ok(facts) = show(&directory.join(LOCK), &VerifyOptions::default()) else {
            return Self {
                directory,
                target,
                name: String::new(),
                id: None,
                fork_version: None,
                operators: Vec::new(),
            };
        };

        let id = facts.lock_hash.and_then(|hash| hash.parse().ok());
        let operators = facts.operators.into_iter().map(|operator| operator.enr).collect();
        let fork_version = facts.fork_version.parse().ok();
        Self { directory, target, name: facts.name, id, fork_version, operators }
    }

    /// The name of its directory in `clusters/`, or `None` if it's in the data directory itself.
    pub(super) fn directory_name(&self) -> Option<&str> {
        match &self.target {
            ConfigTarget::Cluster(name) => Some(name),
            _ => None,
        }
    }

    fn hash(&self) -> String {
        self.id.map(|id| id.to_string().trim_start_matches("0x").to_owned()).unwrap_or_default()
    }

    /// The cluster's name, along with a value for `--cluster` that no other cluster has.
    pub(super) fn label(&self) -> String {
        let unique = self
            .directory_name()
            .map_or_else(|| self.hash().chars().take(8).collect(), str::to_owned);
        let label = if self.name.is_empty() || self.name == unique {
            unique
        } else {
            format!("{} ({unique})", self.name)
        };
        output::plain(&label)
    }

    /// Refuses an operator number in `[peers]` that would keep the cluster from starting: this
    /// node's own, or one that doesn't exist.
    pub(super) fn check_peer(&self, number: u8) -> Result<(), UiError> {
        let own_enr = read_identity(&self.directory).map(|identity| identity.enr).ok();
        let me = (1..=u8::MAX).zip(&self.operators).find(|(_, enr)| Some(*enr) == own_enr.as_ref());
        let me = me.map(|(number, _)| number);

        let count = self.operators.len();
        if count == 0 || is_other_operator(number, count, me) {
            return Ok(());
        }

        let reason = if me == Some(number) {
            format!("Operator {number} is your own node.")
        } else {
            format!("This cluster has no operator {number}, only 1 to {count}.")
        };
        Err(UiError::value_refused(format!("{reason} To see the operators: hearth cluster show")))
    }
}

/// Finds a cluster by its name, by its directory's name, or by the beginning of its lock hash, in
/// that order. Returns `None` unless exactly one matches.
pub(super) fn find<'a>(clusters: &'a [Cluster], wanted: &str) -> Option<&'a Cluster> {
    let hash = wanted.trim_start_matches("0x").to_lowercase();
    let mut fits: Vec<_> = clusters.iter().filter(|cluster| cluster.name == wanted).collect();
    if fits.len() != 1 {
        fits = clusters.iter().filter(|cluster| cluster.directory_name() == Some(wanted)).collect();
    }
    if fits.is_empty() && !hash.is_empty() {
        fits = clusters.iter().filter(|cluster| cluster.hash().starts_with(&hash)).collect();
    }

    match fits.as_slice() {
        [only] => Some(only),
        _ => None,
    }
}

/// Lists the values that `--cluster` accepts, for an error message.
pub(super) fn choices(clusters: &[Cluster]) -> String {
    clusters.iter().map(Cluster::label).collect::<Vec<_>>().join(", ")
}
