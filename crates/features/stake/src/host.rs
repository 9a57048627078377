//! What this crate needs from the node that it runs in: facts about its clusters and clients, a way
//! to update the view, and a way to exchange notes (signed statements) with the other operators.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use hearth_api::check::Objection;
use hearth_api::cluster::ClusterReply;
use hearth_api::deposit::{DepositProgress, DepositReply, DepositView};
use hearth_api::error::UiError;
use hearth_api::lido::LidoValidator;
use hearth_api::shared_stake::SharedStakeView;
use hearth_api::stake::{StakeAnnouncement, StakeView};
use hearth_beacon::BeaconNodes;
use hearth_cluster::StakePlan;
use hearth_types::{ClusterId, ExecutionAddress, Gwei, Network, ValidatorPubkey};

use crate::concern::Operators;
use crate::shared::folder::StakeFolder;

/// A snapshot of what other parts of the node know.
#[derive(Default)]
pub struct NodeFacts {
    /// Name of the network, once a beacon node has reported it.
    pub network: Option<String>,
    /// Start of Gloas, if it is scheduled.
    pub gloas_ms: Option<u64>,
    /// Start of Heze, if it is scheduled.
    pub heze_ms: Option<u64>,
    /// Start of Izar, if it is scheduled.
    pub izar_ms: Option<u64>,
    /// Start of the first scheduled fork that this version doesn't know.
    pub unknown_fork_ms: Option<u64>,
    pub beacon_urls: Vec<String>,
    /// Whether Hearth runs the Ethereum clients.
    pub manages_clients: bool,
    pub clusters: BTreeMap<ClusterId, ClusterFacts>,
}

pub struct ClusterFacts {
    /// Whether this node may sign for the cluster.
    pub signs: bool,
    /// How many of the last day's duties were performed, per thousand.
    pub effectiveness: Option<u16>,
    /// Each operator's name by operator number, capitalized for the start of a sentence.
    pub operator_names: BTreeMap<u8, String>,
}

/// The node, as this crate sees it.
pub trait Host: Send + Sync + 'static {
    fn facts(&self) -> NodeFacts;
    /// Publishes the prepared transactions and their alerts to the app and the command line.
    fn show(&self, stake: StakeView);
    /// Publishes a cluster's deposit status.
    fn show_deposit(&self, cluster: ClusterId, deposit: DepositView);
    /// Publishes the view of a cluster's shared stake.
    fn show_shared(&self, cluster: ClusterId, shared: SharedStakeView);
    /// The operators' notes about a shared stake, each with its author's operator number. The
    /// authors are authenticated, but the content isn't checked.
    fn shared_notes(&self, cluster: ClusterId) -> Vec<(u8, Vec<u8>)>;
    /// Replaces this operator's note about a shared stake. Does nothing unless the cluster is
    /// running.
    fn send_shared_note(
        &self,
        cluster: ClusterId,
        note: Vec<u8>,
    ) -> impl Future<Output = ()> + Send;
    /// The folders of shared stakes whose cluster this operator has left.
    fn left_folders(&self) -> Vec<StakeFolder>;
    /// The node's beacon nodes. `None` until one of them has responded.
    fn beacons(&self) -> Option<Arc<BeaconNodes>>;
    /// Like [`Self::beacons`], but waits briefly if the node is still connecting. Commands use this,
    /// because they can arrive right after the node has started or its settings have changed.
    fn wait_for_beacons(&self) -> impl Future<Output = Option<Arc<BeaconNodes>>> + Send {
        async { self.beacons() }
    }
    /// The URL of the node's execution client.
    fn execution_client(&self) -> Option<String>;
    /// Whether the node takes bids from block builders.
    fn uses_builders(&self) -> bool;
    /// The custom testnet in the node's settings, if any.
    fn test_network(&self) -> Option<Network>;
    /// The details of each of the node's clusters.
    fn clusters(&self) -> impl Future<Output = Vec<ClusterReply>> + Send;
    /// The status of a cluster's operators. `None` if this node doesn't run the cluster.
    fn operators(&self, cluster: ClusterId) -> Option<Operators>;
    /// Whether the owner has tested a backup of the cluster's key shares.
    fn has_tested_backup(&self, cluster: ClusterId) -> impl Future<Output = bool> + Send;
    /// The running validators of the SSV accounts that the node follows.
    fn ssv_validators(&self) -> Vec<ValidatorPubkey>;
    /// The deposits that a running cluster's validators need.
    fn plan(&self, cluster: ClusterId) -> Option<StakePlan>;
    /// Reads and verifies a cluster's deposit files.
    fn deposit_files(
        &self,
        cluster: ClusterId,
    ) -> impl Future<Output = Result<DepositReply, UiError>> + Send;
    /// Checks whether someone has copied these validators' key shares and registered them on SSV
    /// Network. Returns a warning, if there is one, or an objection to adding stake.
    ///
    /// `are_own` says that all the validators belong to this node's clusters. A first deposit also
    /// gets an objection if the search is impossible.
    fn check_copies(
        &self,
        keys: &[ValidatorPubkey],
        are_own: bool,
        is_first_deposit: bool,
    ) -> impl Future<Output = Result<Option<String>, Objection>> + Send;
    /// Checks that SSV operators will run these validators with the key shares in this file.
    /// Returns the validators' fee recipients.
    fn check_registration(
        &self,
        keyshares: &Path,
        keys: &[ValidatorPubkey],
    ) -> impl Future<Output = Result<BTreeSet<ExecutionAddress>, Objection>> + Send;
    /// The validators that are or may be Lido's, among the SSV accounts that the node follows.
    fn lido_in_ssv_network(&self) -> Vec<LidoValidator>;
    /// Tells the other operators about a deposit, so that they don't pay it too. `stake_before` is
    /// the validator's stake without that deposit.
    fn announce_deposit(
        &self,
        cluster: ClusterId,
        progress: DepositProgress,
        stake_before: Gwei,
    ) -> impl Future<Output = Result<(), UiError>> + Send;
    /// Tells the other operators about this node's withdrawals, exits, consolidations and switches
    /// to compounding. Also returns the requests that they have announced, each with its operator's
    /// name. Returns `None` if the cluster isn't running.
    fn announce(
        &self,
        cluster: ClusterId,
        requests: &[StakeAnnouncement],
    ) -> impl Future<Output = Option<Vec<(String, StakeAnnouncement)>>> + Send;
}
