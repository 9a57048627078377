//! The view: a snapshot of the node's state. The app, the tray, notifications and the command line
//! all display this same object.
//!
//! A value that may be unknown is an `Option` or has an `unknown` state. Nothing is guessed. Times
//! are milliseconds since 1970 and end in `_ms`. Slots are strings in JSON. The size of the cluster
//! limits each list, and validators are counted instead of listed, so a view stays far below the
//! longest message.
//!
//! The crate `hearth-status` computes the checks, the alerts and the [`Health`] from the rest.
//!
//! The *owner* is the person who runs this node. A *runner* is the Obol or SSV implementation that
//! performs a cluster's duties. A *committee* is a cluster of SSV operators. Any account can
//! register validators with such a group, so it may serve *customers* rather than the owner.

pub use hearth_model::mode::Mode;
use hearth_text::{capitalized, text};
use hearth_types::{ClusterId, DutyKind, HOUR_MS, MINUTE_MS, ManagedClient, Slot};
use serde::{Deserialize, Serialize};

use crate::absence::AbsencesView;
use crate::alerts::{Alert, AlertKind};
use crate::beacons::BeaconView;
use crate::builders::BuildersView;
use crate::channels::{ChannelView, NotificationSettings};
use crate::charter::BudgetStatus;
use crate::checks::{Check, ExecutionClientView, KeepAwake, RouterState};
use crate::clients::ClientsView;
use crate::deposit::{BackupCheck, ChainCheck, DepositView, LockCheck};
use crate::disclosure::NodeCondition;
use crate::diversity::{DiversityView, KnownDependency};
use crate::duty::DutyMark;
use crate::earnings::{Coin, EarningsView, UpcomingDuties};
use crate::error::UiError;
use crate::execution::ExecutionReadiness;
use crate::feature::Feature;
use crate::fee_recipient::FeeRecipientProposal;
use crate::health::{Health, HealthState};
use crate::history::Effectiveness;
use crate::incidents::{Downtime, NodeIncidents};
use crate::restart::RestartTime;
use crate::selection::{Selectable, select};
use crate::self_report::{IdleReason, SelfReport};
use crate::setup::SetupView;
use crate::shared_stake::SharedStakeView;
use crate::ssv::PaidFees;
use crate::ssv_operator::OwnPart;
use crate::stake::StakeView;
use crate::tasks::{OwnerTask, TaskRank};
use crate::text::plain;
use crate::updates::UpdatesView;

/// Maximum duties in [`ClusterView::strip`].
pub const STRIP_DUTIES: usize = 32;
/// Maximum time between two views. The node publishes at least this often, even if nothing changes.
pub const HEARTBEAT_MS: u64 = 5_000;
/// A view that is older than this is out of date.
pub const STALE_MS: u64 = 15_000;

/// State of a node at one moment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct NodeView {
    /// Number of this view since the node's start. Set when it is published.
    pub seq: u64,
    /// Time of this view.
    pub at_ms: u64,
    /// Slot at that time; `None` before genesis or while the network is unknown.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub slot: Option<Slot>,
    /// The node itself.
    pub node: NodeInfo,
    /// Chain of the node; `None` until a beacon node has reported it.
    pub network: Option<NetworkView>,
    /// The node's beacon nodes, in order of preference.
    pub beacons: Vec<BeaconView>,
    /// Clusters of the node.
    pub clusters: Vec<ClusterView>,
    /// Clusters in its folder that do not run, with the reason.
    pub left_out: Vec<FailedCluster>,
    /// Checks of its surroundings, in display order.
    pub checks: Vec<Check>,
    /// Notification channels, in the order of their creation.
    pub channels: Vec<ChannelView>,
    /// Settings for notifications.
    pub telling: NotificationSettings,
    /// Current alerts, most severe first.
    pub alerts: Vec<Alert>,
    /// Health of the node.
    pub health: Health,
}

/// The node itself.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct NodeInfo {
    /// Version of the node's program.
    pub version: String,
    /// Program or session that keeps the node running.
    pub mode: Mode,
    /// Whether the node is part of a practice run or a demo. If so, it has no real keys and doesn't
    /// contact other computers.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(optional, as = "Option<bool>"))]
    pub practice: bool,
    /// State of the node.
    pub state: NodeState,
    /// Start time.
    pub started_ms: u64,
    /// Whether it's currently quiet hours, during which only critical alerts are sent.
    pub quiet: bool,
    /// Whether its beacon node has reported that the chain does not finalize.
    pub lacks_finality: bool,
    /// Unexpected exits and other incidents of its process.
    pub incidents: NodeIncidents,
    /// Whether it keeps its computer awake.
    pub awake: KeepAwake,
    /// Next good time to restart it; `None` while it has no duties.
    pub restart: Option<RestartTime>,
    /// The setup checklist. `None` until the clusters have been opened.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub setup: Option<SetupView>,
    /// The owner's to-do list, most urgent first. `None` in the same cases as `setup`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub tasks: Option<Vec<OwnerTask>>,
    /// Updates of its programs.
    pub updates: UpdatesView,
    /// Ethereum clients that Hearth runs; `None` if it runs none.
    pub clients: Option<ClientsView>,
    /// The latest check of the execution clients' fork schedules. `None` before the first one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub execution_readiness: Option<ExecutionReadiness>,
    /// The execution client in its settings. `None` if there is none, or until it has been checked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub execution_client: Option<ExecutionClientView>,
    /// The SSV operator that the node runs, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub ssv_operator: Option<crate::ssv_operator::SsvOperatorView>,
    /// Transactions that change the stake.
    pub stake: StakeView,
    /// How long the owner's accounts have paid their SSV operators for.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(optional, as = "Option<Vec<PaidFees>>"))]
    pub paid_fees: Vec<PaidFees>,
}

/// State of a node.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum NodeState {
    /// Not ready for duties yet.
    Starting {
        /// What the node is waiting for, worded to follow "Starting: …".
        waiting_for: String,
    },
    /// Performing duties.
    Running,
    /// Finishing the current duty, without starting any new ones.
    Stopping,
}

impl Default for NodeState {
    fn default() -> Self {
        StartStep::default().into()
    }
}

/// A step in the node's startup. The view only carries its text.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum StartStep {
    /// Open the data directory.
    #[default]
    DataFolder,
    /// Check whether another program uses the node key.
    NodeKey,
    /// Wait until the owner sets a beacon node.
    NoBeaconNode,
    /// Open the key shares.
    KeyShares,
    /// Connect to a beacon node.
    BeaconNode,
}

impl From<StartStep> for NodeState {
    fn from(step: StartStep) -> Self {
        let waiting_for = match step {
            StartStep::DataFolder => text!("starting.dataFolder"),
            StartStep::NodeKey => text!("starting.nodeKey"),
            StartStep::NoBeaconNode => text!("starting.noBeaconNode"),
            StartStep::KeyShares => text!("starting.keyShares"),
            StartStep::BeaconNode => text!("starting.beaconNode"),
        };
        Self::Starting { waiting_for }
    }
}

/// Chain of a node.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct NetworkView {
    pub name: String,
    /// Whether this is a testnet, whose ether has no value.
    pub test: bool,
    /// Start of slot 0.
    pub genesis_ms: u64,
    /// Length of a slot.
    pub slot_ms: u64,
    /// Slots in an epoch.
    pub slots_per_epoch: u64,
    /// Currency of the stake.
    pub coin: Coin,
    /// Start of a network upgrade that this version does not support, if the beacon nodes report
    /// one. Nothing is signed from then on.
    pub unknown_from_ms: Option<u64>,
    /// Start of Gloas, if the beacon nodes have scheduled it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub gloas_from_ms: Option<u64>,
    /// Start of Izar, if it's scheduled. Where beacon nodes differ, the earliest date counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub izar_from_ms: Option<u64>,
}

/// Cluster in the node's folder that does not run.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct FailedCluster {
    /// Name of its folder.
    pub folder: String,
    /// The reason, as a sentence without its full stop.
    pub reason: String,
    /// The cluster's lock hash, if the cluster can still be backed up. That's the case if its only
    /// problem is that it's on a different network than the beacon nodes.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
}

/// Cluster of the node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ClusterView {
    /// Hash of its lock.
    #[cfg_attr(test, ts(type = "string"))]
    pub id: ClusterId,
    /// Name from the cluster definition.
    pub name: String,
    /// State of its validators.
    pub stage: ClusterStage,
    /// Why the node must not sign for this cluster, worded to follow "This node does not sign: …".
    /// `None` if it may sign.
    pub refuses: Option<String>,
    /// Whether `refuses` only reports that this node's own signatures are missing, and nothing is
    /// known to keep it from signing.
    pub silent: bool,
    /// Operators that must be online to sign: enough for consensus and for a group signature.
    pub needed: u8,
    /// How many partial signatures make a group signature. The same number of operators must sign
    /// an exit.
    pub threshold: u8,
    /// The cluster's operators, in the order of the cluster definition.
    pub seats: Vec<OperatorStatus>,
    /// Validators of the cluster.
    pub validators: u32,
    /// Number of slashed validators.
    pub slashed: u32,
    /// Number of validators for which nothing is signed, because the chain has attestations that
    /// the cluster did not make.
    pub signed_elsewhere: u32,
    /// In a committee, the number of validators that doppelganger protection is holding back on
    /// this node.
    pub waiting_validators: u32,
    /// Those of the waiting validators for which another client seems to be attesting.
    pub doppelganger: Option<DoppelgangerView>,
    /// For how many of the latest duties in a row the operators proposed attestations to a chain
    /// that this node's beacon nodes don't follow.
    pub other_chain: u32,
    /// Exiting validators that still have duties.
    pub leaving: Option<ExitingValidators>,
    /// A fee recipient that some operators propose, but not yet enough of them.
    pub fee_wish: Option<FeeRecipientProposal>,
    /// Absences of its operators.
    pub absences: AbsencesView,
    /// The features that the cluster's runner supports.
    pub features: Vec<Feature>,
    /// Whether the settings list builders that the cluster's runner doesn't use.
    pub ignores_builder_urls: bool,
    /// Whether it is a committee in which no account of this node's owner has a validator.
    pub for_customers: bool,
    /// Whether to ask the owner which facts about this node the other operators may see.
    pub asks_disclosure: bool,
    /// How many late or missed attestations the charter (the operators' agreement) allows. `None`
    /// if there's no charter.
    pub budget: Option<BudgetStatus>,
    /// State of the deposit for its validators.
    pub deposit: DepositView,
    /// The stake, if its operators share it through a Safe. No wallet then pays a deposit directly.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub shared: Option<Box<SharedStakeView>>,
    /// The validators' keys for Izar, if the cluster has any or is about to get them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub splits: Option<Box<crate::xmss_splits::SplitsView>>,
    /// Next duty; `None` if none is known.
    pub next_duty: Option<NextDuty>,
    /// Next block and sync committee.
    pub upcoming: UpcomingDuties,
    /// Latest duties, oldest first; at most [`STRIP_DUTIES`].
    pub strip: Vec<DutyMark>,
    /// Share of duties that were done.
    pub effectiveness: Effectiveness,
    /// Balance and earnings.
    pub earnings: EarningsView,
    /// State of the port mapping on the router.
    pub router: RouterState,
    /// An assessment of the clients and infrastructure that the operators have in common.
    pub diversity: DiversityView,
    /// Health of the cluster.
    pub health: Health,
    /// Effects of the network upgrade Gloas.
    pub gloas: GloasView,
    /// Why the cluster is in a planned wait and when that ends, in whole sentences. Only set while
    /// the wait doesn't need an alert.
    pub pause: Option<String>,
    /// Earliest end of that wait, if too few operators sign until then.
    pub resumes_ms: Option<u64>,
    /// Whether all operators are waiting, because another client seems to be signing for the
    /// validators.
    pub another_signs: bool,
    /// End of the last possible duty, if all validators have an exit on the chain.
    pub needed_until_ms: Option<u64>,
}

/// Validators of an SSV committee with recent attestations that no known quorum has signed.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DoppelgangerView {
    /// How many validators are affected.
    pub validators: u32,
    /// Index of one of them, or the start of its public key.
    pub validator: String,
    /// Whether there is evidence that no quorum signed. Otherwise this node may only be cut off
    /// from its committee.
    pub is_confirmed: bool,
}

impl ClusterView {
    /// Whether Izar has begun, and one of the cluster's splits signs in this epoch.
    pub fn signs_with_splits(&self) -> bool {
        self.splits.as_ref().is_some_and(|splits| splits.is_signing)
    }

    /// The splits that this node has accepted.
    pub fn accepted_splits(&self) -> &[crate::xmss_splits::SplitView] {
        self.splits.as_ref().map_or(&[], |splits| &splits.splits)
    }

    /// The latest trial signature, if such signatures stand in for duties at the moment.
    pub fn trial_after_izar(&self) -> Option<&crate::xmss_splits::TrialView> {
        if self.signs_with_splits() { self.splits.as_ref()?.last_trial.as_ref() } else { None }
    }

    /// Whether the cluster's runner supports `feature`.
    pub fn has(&self, feature: Feature) -> bool {
        self.features.contains(&feature)
    }
}

impl Selectable for ClusterView {
    fn id(&self) -> ClusterId {
        self.id
    }

    fn name(&self) -> &str {
        &self.name
    }

    fn has(&self, feature: Feature) -> bool {
        Self::has(self, feature)
    }
}

/// How the Gloas network upgrade affects a cluster.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct GloasView {
    /// Start of the upgrade, if it is scheduled.
    pub from_ms: Option<u64>,
    /// Numbers of the operators whose clients don't support Gloas.
    pub outdated: Vec<u8>,
    /// Numbers of the operators whose clients need Charon 2's form of a block.
    pub other_blocks: Vec<u8>,
    /// Whether the owner uses builders, but has listed none.
    pub lacks_builders: bool,
    /// Which builders the operators use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub builders: Option<BuildersView>,
    /// The proposer config that Charon 2 operators sign.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub proposer_config: Option<crate::fee_recipient::ProposerConfigView>,
}

/// Cluster for unit tests, with an active validator and without operators. Signing takes three
/// operators.
#[cfg(test)]
pub(crate) fn cluster_view() -> ClusterView {
    ClusterView {
        needed_until_ms: None,
        pause: None,
        resumes_ms: None,
        another_signs: false,
        id: ClusterId::new([1; 32]),
        name: "four".into(),
        stage: ClusterStage::Active,
        refuses: None,
        silent: false,
        needed: 3,
        threshold: 3,
        seats: Vec::new(),
        validators: 1,
        slashed: 0,
        signed_elsewhere: 0,
        waiting_validators: 0,
        doppelganger: None,
        other_chain: 0,
        leaving: None,
        fee_wish: None,
        absences: Default::default(),
        features: vec![Feature::OwnValidators],
        ignores_builder_urls: false,
        for_customers: false,
        asks_disclosure: false,
        shared: None,
        splits: None,
        gloas: GloasView::default(),
        budget: None,
        deposit: Default::default(),
        next_duty: None,
        upcoming: Default::default(),
        strip: Vec::new(),
        effectiveness: Default::default(),
        earnings: Default::default(),
        router: Default::default(),
        diversity: Default::default(),
        health: Default::default(),
    }
}

/// Exiting validators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ExitingValidators {
    /// Number of validators.
    pub validators: u32,
    /// Time at which the last of them has no more duties.
    pub until_ms: u64,
    /// How many of the exits no operator has signed or announced, as far as this node knows.
    pub unsigned: u32,
    /// Numbers of the operators that have announced a forced exit or a consolidation of one of
    /// them.
    pub announced_by: Vec<u8>,
}

/// State of a cluster's validators.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ClusterStage {
    /// The beacon node has not reported it yet.
    #[default]
    Unknown,
    /// None is active yet.
    Queued,
    /// At least one has duties.
    Active,
    /// All have exited.
    Exited,
}

/// Operator of a cluster, as this node sees it.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OperatorStatus {
    /// Number in the cluster, counted from 1: the share index.
    pub number: u8,
    /// The operator's number in an external registry, such as SSV Network's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub registry_number: Option<u64>,
    /// Name that the operator chose.
    pub nickname: Option<String>,
    /// Whether it is this node.
    pub me: bool,
    /// Whether it signs. `hearth-status` decides this from its connection, its signatures and its
    /// report.
    pub state: OperatorState,
    /// Whether messages of another operator arrive; `None` until that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub connected: Option<bool>,
    /// The operator's own report that it does not sign.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub self_report: Option<SelfReport>,
    /// How this node is connected to the operator.
    pub path: ConnectionPath,
    /// Whether the operator has opened a connection to this node since it started, which proves
    /// that this node is reachable for them.
    #[serde(rename = "dialled_in")]
    pub dialed_in: bool,
    /// Round trip time.
    pub rtt_ms: Option<u32>,
    /// Time of the last message from it.
    pub last_seen_ms: Option<u64>,
    /// The client that the operator runs, such as Hearth or Charon.
    pub client: Option<String>,
    /// The number of the newest fork that another operator says it supports, or `None` if unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub latest_fork: Option<u64>,
    /// Whether it runs a version of Hearth that has Gloas, but not Charon 2's forms of its duties.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(as = "Option<bool>", optional))]
    pub has_older_forms: bool,
    /// Whether it reports another proposer config than the one that this node has.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(as = "Option<bool>", optional))]
    pub has_other_proposer_config: bool,
    /// Version of its program.
    pub version: Option<String>,
    /// The operator's clock minus the local one.
    pub clock_offset_ms: Option<i64>,
    /// Start time of its node, by its own clock.
    pub started_ms: Option<u64>,
    /// Whether it has this cluster's lock and its key share.
    pub lock: LockCheck,
    /// Whether its node follows the chain.
    pub chain: ChainCheck,
    /// Whether another operator has a tested backup.
    pub backup: BackupCheck,
    /// Whether the operator has asked this one to take part in a change to the cluster, and is
    /// waiting.
    pub asks_change: bool,
    /// Whether it keeps signing attestations without their selection proofs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(as = "Option<bool>", optional))]
    pub lacks_selections: bool,
    /// Why its node may be incompatible with this one, as a sentence without its full stop.
    pub misfit: Option<String>,
    /// The condition that the operator's node reports. `None` if it reports none, as with Charon.
    pub condition: Option<NodeCondition>,
    /// The start of the newest fork on the operator's beacon nodes, if it reports that its execution
    /// client is outdated. Its condition then names an earlier fork, which both clients have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub beacon_only_fork_ms: Option<u64>,
    /// Whether the operator reports that its execution client has its beacon nodes' forks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub execution_ready: Option<bool>,
    /// When the operator last signed two conflicting messages for one duty.
    pub contradicted_ms: Option<u64>,
    /// The clients and infrastructure that the operator's node depends on, as far as they are
    /// known.
    pub dependencies: Vec<KnownDependency>,
    /// Clients that Hearth updates for another operator, as that operator reports them.
    #[cfg_attr(
        test,
        ts(
            type = "Array<{ name: string, version: string, failed: string | null, ready: boolean }>"
        )
    )]
    pub managed_clients: Vec<ManagedClient>,
}

impl OperatorStatus {
    /// The start of the newest fork that the operator's beacon nodes have, if it reports that.
    pub fn scheduled_fork_ms(&self) -> Option<u64> {
        self.beacon_only_fork_ms.or(self.condition.as_ref()?.newest_fork_ms)
    }

    /// Whether the cluster can rely on this operator's signature.
    pub const fn signs(&self) -> bool {
        matches!(self.state, OperatorState::Here | OperatorState::Slow)
    }

    /// Whether the operator is known not to be signing.
    pub const fn is_absent(&self) -> bool {
        matches!(self.state, OperatorState::NotSigning | OperatorState::Offline)
    }

    /// Whether the operator's node is running and reachable, even if it isn't signing.
    pub fn is_online(&self) -> bool {
        match self.state {
            OperatorState::Here | OperatorState::Slow | OperatorState::NotSigning => true,
            OperatorState::Offline => false,
            OperatorState::Unknown => self.me || self.connected == Some(true),
        }
    }

    /// Whether the operator is signing, or is online and may turn out to be at the next
    /// attestation.
    pub fn may_sign(&self) -> bool {
        self.is_online() && !self.is_absent()
    }

    /// Whether the operator reports that it's waiting for something, as opposed to having failed.
    pub fn waits(&self) -> bool {
        self.self_report.as_ref().is_some_and(|report| report.reason != IdleReason::Fault)
    }

    /// The number to display: the operator's registry number if it has one, or else its number in
    /// the cluster.
    pub fn shown_number(&self) -> u64 {
        self.registry_number.unwrap_or(self.number.into())
    }

    /// Name for display: the nickname, or else the number.
    pub fn called(&self) -> String {
        match &self.nickname {
            Some(name) if !name.is_empty() => name.clone(),
            _ => text!("operator.number", number = self.number),
        }
    }

    /// Like [`Self::called`], but capitalized for the start of a sentence. A nickname isn't
    /// changed.
    pub fn called_first(&self) -> String {
        if self.nickname.as_ref().is_some_and(|name| !name.is_empty()) {
            return self.called();
        }
        capitalized(&self.called())
    }
}

/// Whether an operator signs.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum OperatorState {
    /// The operator signed the latest attestation. While there's nothing to sign, it only has to
    /// respond.
    Here,
    /// Like `Here`, but the operator responds slowly.
    Slow,
    /// The operator responds, but its signatures are missing, or it has a [`SelfReport`]. It counts
    /// as absent.
    NotSigning,
    /// The operator does not respond.
    #[serde(rename = "dark")]
    Offline,
    /// Not known yet.
    #[default]
    Unknown,
}

/// Connection with an operator.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ConnectionPath {
    /// Direct.
    Direct,
    /// Through a relay.
    Relay,
    /// None.
    #[default]
    None,
}

/// Upcoming duty.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct NextDuty {
    #[cfg_attr(test, ts(type = "string"))]
    pub slot: Slot,
    /// Kind of the duty.
    #[cfg_attr(test, ts(type = "DutyKind"))]
    pub kind: DutyKind,
    /// Due time.
    pub due_ms: u64,
}

/// Maximum length of a nickname, in bytes. Source: Charon's limit.
pub const NAME_BYTES: usize = 32;
/// Maximum length of other untrusted text, in bytes.
pub const TEXT_BYTES: usize = 300;
/// The longest delay between the end of a downtime and its alert.
const LATEST_AWAY_ALERT_MS: u64 = 2 * HOUR_MS;

impl NodeView {
    /// Name of the node's network, if it is known.
    pub fn network_name(&self) -> Option<String> {
        self.network.as_ref().map(|network| network.name.clone())
    }

    /// The clusters whose operators chose their validators and each other. Any account can create
    /// the other kind, so those must not be able to hold back the node.
    pub fn own_clusters(&self) -> impl Iterator<Item = &ClusterView> {
        self.clusters.iter().filter(|cluster| cluster.has(Feature::OwnValidators))
    }

    /// Returns a sentence on when it's a good time to restart. There's no advice while the node
    /// isn't signing, because duties are being missed either way.
    pub fn restart_advice(&self, now_ms: u64) -> Option<&str> {
        if self.health.state == HealthState::NotSigning {
            return None;
        }
        self.node.restart.as_ref()?.sentence_at(now_ms)
    }

    /// The committees that this node's SSV operator is in.
    pub fn committees(&self) -> impl Iterator<Item = &ClusterView> {
        self.clusters.iter().filter(|cluster| cluster.has(Feature::OperatorKey))
    }

    /// The clusters that aren't committees. No registration in a contract can change this list.
    pub fn without_committees(&self) -> impl Iterator<Item = &ClusterView> {
        self.clusters.iter().filter(|cluster| !cluster.has(Feature::OperatorKey))
    }

    /// The clusters and committees whose failure would cost the owner's own stake.
    pub fn without_customers(&self) -> impl Iterator<Item = &ClusterView> {
        self.clusters.iter().filter(|cluster| !cluster.for_customers)
    }

    /// The state of what all committees need from this node: its registry, peers and signer.
    pub fn own_part(&self) -> &OwnPart {
        self.node.ssv_operator.as_ref().map_or(&OwnPart::Unregistered, |operator| &operator.part)
    }

    /// Like [`Self::own_part`], but for the heartbeat and `/readyz`.
    ///
    /// An idle operator needs no peers, so it has to find some when it gets its first validators.
    /// If those all belong to customers, it still counts as working in the meantime, so that a
    /// customer can't make these checks fail.
    pub fn monitored_part(&self) -> &OwnPart {
        let is_joining =
            self.node.ssv_operator.as_ref().is_some_and(|operator| operator.is_joining);
        if is_joining && self.committees().all(|committee| committee.for_customers) {
            &OwnPart::Works
        } else {
            self.own_part()
        }
    }

    /// The activation time of the latest network upgrade that any of the beacon nodes has
    /// scheduled.
    pub fn newest_fork_ms(&self) -> Option<u64> {
        self.beacons.iter().flat_map(|beacon| &beacon.forks_ms).copied().max()
    }

    /// The latest check of the execution clients, unless the newest fork has changed since then.
    pub fn execution_readiness(&self) -> Option<&ExecutionReadiness> {
        let readiness = self.node.execution_readiness.as_ref();
        readiness.filter(|readiness| Some(readiness.newest_fork_ms) == self.newest_fork_ms())
    }

    /// Cluster that a request is about, by the rule of [`select`].
    pub fn cluster(&self, wanted: Option<ClusterId>) -> Result<Option<&ClusterView>, UiError> {
        select(&self.clusters, wanted)
    }

    /// Whether `other` differs only in constantly changing numbers, such as round trip times.
    pub(crate) fn is_as_good_as(&self, other: &Self) -> bool {
        let same_checks = self.checks.len() == other.checks.len()
            && self.checks.iter().zip(&other.checks).all(|(one, other)| {
                (one.grade, &one.title, &one.remedy) == (other.grade, &other.title, &other.remedy)
            });

        // Compare the slot and the duties before the rest. Most changed views differ in these, and
        // comparing the rest means cloning both views.
        let strips = self.clusters.iter().map(|cluster| &cluster.strip);
        let same_duties = self.slot == other.slot
            && strips.eq(other.clusters.iter().map(|cluster| &cluster.strip));
        same_duties && same_checks && self.at_rest() == other.at_rest()
    }

    /// Returns a copy for comparing: without the checks, and with the constantly changing numbers
    /// set to zero. A number that is `None` stays `None`.
    fn at_rest(&self) -> Self {
        let mut view = Self { checks: Vec::new(), ..self.clone() };
        for beacon in &mut view.beacons {
            beacon.latency_ms = beacon.latency_ms.map(|_| 0);
            beacon.head_delay_ms = beacon.head_delay_ms.map(|_| 0);
        }
        for seat in view.clusters.iter_mut().flat_map(|cluster| &mut cluster.seats) {
            seat.rtt_ms = seat.rtt_ms.map(|_| 0);
            seat.last_seen_ms = seat.last_seen_ms.map(|_| 0);
            seat.clock_offset_ms = seat.clock_offset_ms.map(|_| 0);
        }
        view
    }

    /// The task to show in the banner on the app's Home page.
    pub fn first_task(&self) -> Option<&OwnerTask> {
        self.node.tasks.iter().flatten().find(|task| task.rank != TaskRank::Question)
    }

    /// Text of a task. If the node runs several clusters, it names the affected one.
    pub fn text_of(&self, task: &OwnerTask) -> String {
        let affected = self.clusters.iter().find(|cluster| task.cluster == Some(cluster.id));
        match affected {
            Some(cluster) if self.clusters.len() > 1 => {
                text!("cluster.sentence", name = cluster.name, sentence = task.text)
            }
            _ => task.text.clone(),
        }
    }

    /// Returns an alert's title. It names the affected cluster if that is a committee of customers,
    /// or if the owner has stake in several clusters.
    pub fn title_of(&self, alert: &Alert) -> String {
        let affected = self.clusters.iter().find(|cluster| alert.cluster == Some(cluster.id));
        match affected
            .filter(|cluster| cluster.for_customers || self.without_customers().count() > 1)
        {
            Some(cluster) => text!("cluster.sentence", name = cluster.name, sentence = alert.title),
            None => alert.title.clone(),
        }
    }

    /// Whether a notification channel has already delivered this alert, possibly before the node
    /// restarted. Only alerts about unexpected exits and downtime are tracked this way.
    pub fn was_told(&self, alert: &Alert) -> bool {
        let NodeIncidents { exit, absence, .. } = &self.node.incidents;
        match alert.kind {
            AlertKind::NodeExited { .. } | AlertKind::NodeKeepsExiting { .. } => {
                exit.as_ref().is_some_and(|exit| exit.told)
            }
            AlertKind::NodeAway { minutes, .. } => {
                // Check that the alert is about the stored downtime. It could be about a later one
                // that was too short to be stored, which would have begun after the stored one
                // ended.
                let began_ms = alert.since_ms.saturating_sub(minutes.saturating_mul(MINUTE_MS));
                let is_same = |absence: &Downtime| {
                    began_ms <= absence.to_ms.saturating_add(LATEST_AWAY_ALERT_MS)
                };
                absence.as_ref().is_some_and(|absence| absence.told && is_same(absence))
            }
            _ => false,
        }
    }

    /// Sanitizes and shortens the untrusted text in the view. See [`plain`].
    pub fn make_plain(&mut self) {
        let short = |text: &mut Option<String>, most| {
            if let Some(text) = text {
                *text = plain(text, most);
            }
        };

        for beacon in &mut self.beacons {
            beacon.url = plain(&beacon.url, TEXT_BYTES);
            short(&mut beacon.version, TEXT_BYTES);
            short(&mut beacon.execution_client, NAME_BYTES);
            short(&mut beacon.last_error, TEXT_BYTES);
        }

        for left_out in &mut self.left_out {
            left_out.folder = plain(&left_out.folder, TEXT_BYTES);
            left_out.reason = plain(&left_out.reason, TEXT_BYTES);
        }

        for cluster in &mut self.clusters {
            cluster.name = plain(&cluster.name, TEXT_BYTES);
            for seat in &mut cluster.seats {
                for fact in seat.condition.iter_mut().flat_map(|condition| &mut condition.facts) {
                    fact.text = plain(&fact.text, TEXT_BYTES);
                }
                short(&mut seat.nickname, NAME_BYTES);
                short(&mut seat.client, TEXT_BYTES);
                short(&mut seat.version, TEXT_BYTES);
                short(&mut seat.misfit, TEXT_BYTES);
                for value in seat.dependencies.iter_mut().flat_map(|known| &mut known.values) {
                    short(value, NAME_BYTES);
                }
            }
        }
    }
}

/// Health to show at `now_ms`. It is unknown if there is no view, or if the view is too old.
pub fn seen_at(view: Option<&NodeView>, now_ms: u64) -> Health {
    match view {
        Some(view) if now_ms.saturating_sub(view.at_ms) <= STALE_MS => view.health.clone(),
        _ => Health { sentence: text!("health.notConnected"), ..Health::default() },
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn short_absence_is_not_the_long_one_that_was_told() {
        let mut view = NodeView::default();
        let night = Downtime { to_ms: 8 * HOUR_MS, told: true, ..Downtime::default() };
        view.node.incidents.absence = Some(night);
        for (name, minutes, since_ms, told) in [
            ("the night", 480, 9 * HOUR_MS, true),
            ("the night, after some crashes without a duty", 720, 13 * HOUR_MS, true),
            ("twenty minutes on the next day", 20, 33 * HOUR_MS, false),
        ] {
            let alert: Alert = serde_json::from_value(json!({
                "kind": {"code": "node_away", "minutes": minutes, "asleep": true, "missed": 4, "unknown": 0},
                "cluster": null, "severity": "warning", "since_ms": since_ms, "recovering_since_ms": null,
                "resolved_ms": null, "title": "", "text": "", "action": null, "why": "", "rests": null}))
            .unwrap();
            assert_eq!(view.was_told(&alert), told, "{name}");
        }
    }

    #[test]
    fn health_of_an_old_view_is_unknown() {
        let mut view = NodeView { at_ms: 1_000, ..NodeView::default() };
        view.health.state = HealthState::Healthy;
        for (name, seen, now_ms, state) in [
            ("fresh", Some(&view), 1_000, HealthState::Healthy),
            ("just in time", Some(&view), 1_000 + STALE_MS, HealthState::Healthy),
            ("old", Some(&view), 1_001 + STALE_MS, HealthState::Unknown),
            ("a clock set back", Some(&view), 0, HealthState::Healthy),
            ("none", None, 0, HealthState::Unknown),
        ] {
            assert_eq!(seen_at(seen, now_ms).state, state, "{name}");
        }
    }
}
