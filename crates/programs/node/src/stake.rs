//! Connects `hearth-stake`, which prepares deposits and other changes to the stake, to the rest of
//! the node.
//!
//! Through the [`Host`] trait, it reads the node's status snapshot (the *view*) and the settings,
//! runs safety checks, and exchanges signed statements (*notes*) with the other operators. The
//! trait documents each method.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::Duration;

use hearth_api::check::Objection;
use hearth_api::cluster::ClusterReply;
use hearth_api::deposit::{DepositProgress, DepositReply, DepositView};
use hearth_api::error::UiError;
use hearth_api::feature::Feature;
use hearth_api::forks::built_in_gloas_ms;
use hearth_api::lido::LidoValidator;
use hearth_api::shared_stake::SharedStakeView;
use hearth_api::stake::{StakeAnnouncement, StakeView};
use hearth_api::view::ClusterView;
use hearth_beacon::BeaconNodes;
use hearth_cluster::{StakePlan, VerifyOptions, left_shared_stakes};
use hearth_monitor::status::{StatusEvent, StatusQuery, StatusSender, ViewPart};
use hearth_runtime::Mailbox;
use hearth_settings::SettingsHandle;
use hearth_ssv_owner::{CopyWatch, RegistrationCheck};
use hearth_stake::{ClusterFacts, Host, NodeFacts, Operators, StakeFolder};
use hearth_status::Publisher;
use hearth_types::{ClusterId, ExecutionAddress, Gwei, Network, ValidatorPubkey, operators_needed};
use tokio::sync::watch;

use crate::cluster_handles::ClusterHandles;

/// How long a command waits for a connection to the beacon nodes that is still being made.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// The parts of the node that the stake service uses.
pub(crate) struct StakeHost {
    /// The node's data directory.
    pub(crate) home: PathBuf,
    pub(crate) publisher: Publisher,
    pub(crate) events: StatusSender,
    /// Requests to the task that maintains the view, for details that aren't in the snapshot.
    pub(crate) status_queries: Mailbox<StatusQuery>,
    pub(crate) settings: SettingsHandle,
    pub(crate) clusters: ClusterHandles,
    /// Detects key shares that someone has copied and registered with SSV under another validator
    /// key.
    pub(crate) copy_watch: Arc<CopyWatch>,
    /// Checks that SSV operators will run a validator with the key shares in a given file.
    pub(crate) registration: RegistrationCheck,
    /// The Lido validators of the SSV accounts that this node follows.
    pub(crate) lido_in_ssv_network: watch::Sender<Vec<LidoValidator>>,
    /// The running validators of the SSV accounts that this node follows.
    pub(crate) ssv_validators: watch::Receiver<Vec<ValidatorPubkey>>,
    /// The custom testnet from the settings, if there is one.
    pub(crate) test_network: Option<Network>,
    /// The beacon nodes in use. They're dropped when the clusters stop, or when the wait for a
    /// first cluster ends.
    pub(crate) beacons: watch::Receiver<Weak<BeaconNodes>>,
}

impl StakeHost {
    fn read_cluster<T>(&self, id: ClusterId, read: impl FnOnce(&ClusterView) -> T) -> Option<T> {
        self.publisher.current().clusters.iter().find(|cluster| cluster.id == id).map(read)
    }
}

impl Host for StakeHost {
    fn facts(&self) -> NodeFacts {
        let view = self.publisher.current();
        let cluster_facts = |cluster: &ClusterView| ClusterFacts {
            signs: cluster.refuses.is_none(),
            effectiveness: cluster.effectiveness.day,
            operator_names: cluster
                .seats
                .iter()
                .map(|seat| (seat.number, seat.called_first()))
                .collect(),
        };

        // All operators of a practice run are simulated, so their versions need no warning.
        let network = if view.node.practice { None } else { view.network.as_ref() };
        NodeFacts {
            gloas_ms: network
                .and_then(|network| network.gloas_from_ms.or_else(|| built_in_gloas_ms(network))),
            heze_ms: network.and_then(|_| view.fork_start_ms(hearth_types::ForkName::Heze)),
            izar_ms: network.and_then(|network| network.izar_from_ms),
            unknown_fork_ms: network.and_then(|network| network.unknown_from_ms),
            network: view.network_name(),
            beacon_urls: view.beacons.iter().map(|beacon| beacon.url.clone()).collect(),
            manages_clients: view.node.clients.is_some(),
            clusters: view
                .clusters
                .iter()
                .map(|cluster| (cluster.id, cluster_facts(cluster)))
                .collect(),
        }
    }

    fn show_deposit(&self, cluster: ClusterId, deposit: DepositView) {
        self.events.for_cluster(cluster).show(ViewPart::Deposit(deposit));
    }

    fn show(&self, stake: StakeView) {
        self.events.send(StatusEvent::Stake(Box::new(stake)));
    }

    fn show_shared(&self, cluster: ClusterId, shared: SharedStakeView) {
        self.events.for_cluster(cluster).show(ViewPart::SharedStake(Box::new(shared)));
    }

    fn shared_notes(&self, cluster: ClusterId) -> Vec<(u8, Vec<u8>)> {
        match self.clusters.running(Some(cluster), Feature::Deposits) {
            Ok(handles) => handles.shared.announced(),
            Err(_) => Vec::new(),
        }
    }

    async fn send_shared_note(&self, cluster: ClusterId, note: Vec<u8>) {
        if let Ok(handles) = self.clusters.running(Some(cluster), Feature::Deposits) {
            let _repeated_later = handles.shared.announce(note).await;
        }
    }

    /// The folders of shared stakes whose cluster this operator has left.
    fn left_folders(&self) -> Vec<StakeFolder> {
        let options = VerifyOptions::from_settings(&self.settings.in_effect());
        let folders = left_shared_stakes(&self.home).into_iter();
        folders.map(|path| StakeFolder { path, options: options.clone() }).collect()
    }

    fn beacons(&self) -> Option<Arc<BeaconNodes>> {
        self.beacons.borrow().upgrade()
    }

    async fn wait_for_beacons(&self) -> Option<Arc<BeaconNodes>> {
        if !self.settings.in_effect().beacon_nodes.is_empty() {
            let mut beacons = self.beacons.clone();
            let connected = beacons.wait_for(|beacons| beacons.strong_count() > 0);
            let _may_time_out = tokio::time::timeout(CONNECTION_TIMEOUT, connected).await;
        }
        self.beacons()
    }

    fn execution_client(&self) -> Option<String> {
        self.settings.execution_client()
    }

    fn uses_builders(&self) -> bool {
        self.settings.in_effect().builders
    }

    fn test_network(&self) -> Option<Network> {
        self.test_network.clone()
    }

    async fn clusters(&self) -> Vec<ClusterReply> {
        let view = self.publisher.current();
        let mut all = Vec::new();
        for cluster in view.own_clusters() {
            let reply =
                self.status_queries.request(|reply| StatusQuery::Cluster(cluster.id, reply)).await;
            if let Ok(Some(details)) = reply {
                all.push(details);
            }
        }
        all
    }

    fn operators(&self, cluster: ClusterId) -> Option<Operators> {
        self.read_cluster(cluster, |cluster| {
            let count = u8::try_from(cluster.seats.len()).unwrap_or(u8::MAX);
            Operators {
                seats: cluster.seats.clone(),
                threshold: operators_needed(count, cluster.threshold).into(),
                with_charon_2: cluster.gloas.other_blocks.clone(),
            }
        })
    }

    async fn has_tested_backup(&self, cluster: ClusterId) -> bool {
        let Ok(keys) = self.clusters.keys(Some(cluster), Feature::Deposits) else { return false };
        keys.show().await.is_ok_and(|keys| keys.tested_ms.is_some())
    }

    fn ssv_validators(&self) -> Vec<ValidatorPubkey> {
        self.ssv_validators.borrow().clone()
    }

    fn plan(&self, cluster: ClusterId) -> Option<StakePlan> {
        let handles = self.clusters.running(Some(cluster), Feature::Deposits).ok()?;
        Some(handles.stake_plan.clone())
    }

    async fn deposit_files(&self, cluster: ClusterId) -> Result<DepositReply, UiError> {
        self.clusters.keys(Some(cluster), Feature::Deposits)?.deposit().await
    }

    async fn check_copies(
        &self,
        keys: &[ValidatorPubkey],
        are_own: bool,
        is_first_deposit: bool,
    ) -> Result<Option<String>, Objection> {
        let verdict = if are_own {
            self.copy_watch.check_own(keys).await
        } else {
            self.copy_watch.check(keys).await
        };
        if is_first_deposit { verdict.for_first_deposit() } else { verdict.for_deposit() }
    }

    async fn check_registration(
        &self,
        keyshares: &Path,
        keys: &[ValidatorPubkey],
    ) -> Result<BTreeSet<ExecutionAddress>, Objection> {
        let recipients = self.registration.check(keyshares, keys).await?;

        // If the validators all have the same fee recipient, update our cached value now. The task
        // that follows the account can be half an hour behind, which would raise a false alert.
        if let [recipient] = Vec::from_iter(recipients.iter().copied())[..] {
            self.lido_in_ssv_network.send_modify(|validators| {
                for validator in validators {
                    if keys.contains(&validator.pubkey) {
                        validator.fee_recipient = recipient;
                    }
                }
            });
        }
        Ok(recipients)
    }

    fn lido_in_ssv_network(&self) -> Vec<LidoValidator> {
        self.lido_in_ssv_network.borrow().clone()
    }

    async fn announce_deposit(
        &self,
        cluster: ClusterId,
        progress: DepositProgress,
        stake_before: Gwei,
    ) -> Result<(), UiError> {
        self.clusters
            .running(Some(cluster), Feature::Deposits)?
            .deposits
            .announce(progress, stake_before)
            .await
    }

    async fn announce(
        &self,
        cluster: ClusterId,
        requests: &[StakeAnnouncement],
    ) -> Option<Vec<(String, StakeAnnouncement)>> {
        let seats = self.read_cluster(cluster, |view| view.seats.clone())?;
        let handles = self.clusters.running(Some(cluster), Feature::OwnValidators).ok()?;
        handles.stake_notes.announce(requests).await.ok()?;

        // Return what the other operators have announced, each with its author's name.
        let mut from_others = Vec::new();
        for (author, request) in handles.stake_notes.announced() {
            if let Some(seat) = seats.iter().find(|seat| seat.number == author && !seat.me) {
                from_others.push((seat.called_first(), request));
            }
        }
        Some(from_others)
    }
}
