//! Events for the status view.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hearth_api::absence::AbsencesView;
use hearth_api::alerts::Alert;
use hearth_api::charter::BudgetStatus;
use hearth_api::checks::KeepAwake;
use hearth_api::contact::ContactView;
use hearth_api::deposit::{DepositQueue, DepositStep};
use hearth_api::duty::{DutyRecord, OnChain};
use hearth_api::earnings::{EarningsView, UpcomingDuties};
use hearth_api::fee_recipient::FeeRecipientProposal;
use hearth_api::history::Effectiveness;
use hearth_api::updates::UpdatesView;
use hearth_api::view::{FailedCluster, StartStep};
use hearth_beacon::{NodeStatus, Progress};
use hearth_duties::{DutyEvent, ValidatorRecord};
use hearth_history::chain_search::{ChainSearch, EpochsResult};
use hearth_history::{BalanceUpdate, Balances, Checked, Nicknames};
use hearth_obol::wire::PeerInfo;
use hearth_obol::wire::about_note::AboutNote;
use hearth_obol::wire::deposit_note::DepositNote;
use hearth_obol::wire::key_shares::KeySharesHeld;
use hearth_obol::wire::state_note::StateNote;
use hearth_p2p::{PortMappingState, Rejections};
use hearth_slashing::SigningReadiness;
use hearth_status::{Machine, SsvStatus};
use hearth_text::text;
use hearth_types::{
    ChainSpec, Duty, ExecutionAddress, Gwei, LockHash, OperatorIndex, UnixMillis, ValidatorIndex,
    ValidatorPubkey,
};
use tokio::sync::{Semaphore, mpsc, watch};

use super::dependencies::Descriptions;
use super::membership::Membership;

/// Waiting events from which on dispensable ones are dropped.
const EVENT_CAPACITY: usize = 4_096;

/// Event of the node.
pub(crate) enum StatusEvent {
    /// The node is starting.
    Starting(StartStep),
    /// A cluster was opened.
    ClusterOpened(Box<Membership>),
    /// A cluster was closed.
    ClusterClosed(LockHash),
    /// All clusters that failed to start.
    LeftOut(Vec<FailedCluster>),
    /// Progress of connecting to a beacon node.
    Beacon(Progress),
    /// The node follows a chain.
    Chain(Followed),
    /// The node stopped following the chain, because its beacon nodes change.
    NoChain,
    /// The node performs duties, or has no cluster.
    Running,
    /// The node finishes its last duty.
    Stopping,
    /// Measurements of the computer.
    Machine(Machine),
    /// Whether the node keeps the computer awake.
    Awake(KeepAwake),
    /// Updates of the programs.
    Updates(Box<UpdatesView>),
    /// Error of the local socket. `None`: it is open.
    Socket(Option<String>),
    /// Alerts that ended before this start, newest first.
    PastAlerts(Vec<Alert>),
    /// State of the accounts in SSV Network that the owner follows.
    Ssv(SsvStatus),
    /// Event of a cluster.
    Cluster(LockHash, ClusterEvent),
}

/// Chain that the node follows.
pub(crate) struct Followed {
    pub(crate) spec: Arc<ChainSpec>,
    pub(crate) statuses: watch::Receiver<Vec<NodeStatus>>,
    /// Searches its blocks. `None`: there are no duties.
    pub(crate) chain_search: Option<ChainSearch>,
}

/// Event of a cluster.
pub(crate) enum ClusterEvent {
    /// The owner uses builders, but has listed none for the time from Gloas on.
    LacksBuilders,
    /// Results of duties before this start.
    Past(Vec<DutyRecord>),
    /// Last epoch in which every validator was checked before this start.
    Checked(Option<Checked>),
    /// Nicknames of the operators before this start.
    Nicknames(Nicknames),
    /// Balances of the validators before this start.
    Balances(Option<Balances>),
    /// Attestations on the chain while this node was offline.
    Attested(EpochsResult),
    /// Error that stops this node from signing. `None`: it has ended.
    Obstacle(SigningObstacle, Option<String>),
    /// Share of performed duties, from the history.
    Effectiveness(Effectiveness),
    /// New balances, with the earnings since the last ones.
    BalancesUpdated(Box<BalanceUpdate>),
    /// Balance and earnings, from the history.
    Earnings(Box<EarningsView>),
    /// Next sync committee and mean time between two blocks.
    Outlook(UpcomingDuties),
    /// State of the port mapping.
    Router(PortMappingState),
    /// Progress of the startup check.
    SigningReadiness(SigningReadiness),
    /// Latest time at which the new key shares of a changed cluster sign, if its operators switch as planned.
    PlannedStart(UnixMillis),
    /// Numbers of the operators whose old key shares keep the new ones of a changed cluster from signing.
    AwaitedOperators(Vec<u8>),
    /// Duplicate instance of this node. The text completes "This node does not sign: …". `None`: it has ended.
    DuplicateInstance(Option<String>),
    /// All validators for which signing stopped, because another program has the complete key.
    SignedElsewhere(BTreeSet<ValidatorPubkey>),
    /// Whether the node knows which validators SSV Network runs, or has no execution client to ask.
    SsvRead(bool),
    /// Proposal for a new fee recipient, if there is one.
    FeeProposal(Option<FeeRecipientProposal>),
    /// Fee recipients of the validators, if they differ from the lock.
    FeeRecipients(Vec<(ValidatorPubkey, ExecutionAddress)>),
    /// Next step of the deposit by the state of the chain, the smallest stake of a validator, the progress of a
    /// deposit in the queue, and the first validators that need the next one.
    Stake(DepositStep, Gwei, Option<DepositQueue>, Vec<ValidatorPubkey>),
    /// Facts that operators report about their nodes.
    About(Vec<(OperatorIndex, AboutNote)>),
    /// Conditions that nodes of operators report, with their times.
    States(Vec<(OperatorIndex, StateNote, UnixMillis)>),
    /// Absences of the operators, and live drills.
    Absences(Box<AbsencesView>),
    /// Ways to send messages to operators, and those who have got one.
    Contacts(Vec<ContactView>, Vec<u8>),
    /// An operator signed notes that contradict each other.
    Contradicted(OperatorIndex),
    /// Whether the owner has decided which facts about this node the other operators see.
    DisclosureDecided(bool),
    /// Notes of operators about the deposit, with their times.
    DepositNotes(Vec<(OperatorIndex, DepositNote, UnixMillis)>),
    /// Result of a key share challenge.
    KeyShares(OperatorIndex, KeyShareCheck),
    /// Numbers of operators whose lock the owner has confirmed as identical.
    Confirmed(BTreeSet<u8>),
    /// Programs and surroundings of the operators' nodes that the owner has typed in.
    Described(Descriptions),
    /// A validator client has the key shares of this operator.
    HasValidatorClient,
    /// Votes that the charter allows to be late or missing. `None`: no charter applies.
    Budget(Option<BudgetStatus>),
    /// Progress of a duty.
    Duty(DutyEvent),
    /// Result of a duty on the chain.
    OnChain(Duty, OnChain),
    /// The same for a duty of these validators in which this node took no part.
    Unseen(Duty, Vec<ValidatorIndex>, OnChain),
    /// Next duty and next block, with their times.
    Next { duty: Option<(Duty, UnixMillis)>, block: Option<(Duty, UnixMillis)> },
    /// State of the validators on the chain.
    Validators(Vec<ValidatorRecord>),
    /// Connections that this node rejected in the last minute.
    ConnectionsRejected(Rejections),
    /// A peer connected at this multiaddr.
    Connected(OperatorIndex, String),
    /// A peer disconnected.
    Away(OperatorIndex),
    /// A peer is online and rejects this node.
    Rejected(OperatorIndex),
    /// Round-trip time of a ping, and whether the peer had opened the connection.
    Ping(OperatorIndex, Duration, bool),
    /// Peerinfo of a peer, and the lead of its clock over ours.
    PeerInfo(OperatorIndex, Box<PeerInfo>, i64),
}

/// Result of a key share challenge.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum KeyShareCheck {
    /// The operator replied.
    Answered(KeySharesHeld),
    /// The operator's program does not support challenges.
    Unable,
}

/// Cause that stops a node from signing until its owner acts.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum SigningObstacle {
    /// The battery is nearly empty, and the cluster is stopped.
    Battery,
    /// The signing history cannot be written.
    Record,
    /// The clock may be ahead.
    Clock,
    /// The validator client sends no requests.
    Client,
}

impl SigningObstacle {
    /// Completes "This node does not sign: …".
    pub(super) fn describe(self, error: &str) -> String {
        match self {
            Self::Battery => text!("refuses.battery"),
            Self::Record => text!("refuses.history", error),
            Self::Clock => text!("refuses.clock"),
            Self::Client => text!("refuses.client", error),
        }
    }
}

impl ClusterEvent {
    /// Whether the next one of its kind says the same, or only the log and the metrics need it.
    const fn is_dispensable(&self) -> bool {
        matches!(
            self,
            Self::Ping(..)
                | Self::PeerInfo(..)
                | Self::ConnectionsRejected(_)
                | Self::Duty(DutyEvent::Misbehaved { .. } | DutyEvent::PrepareWithheld { .. })
        )
    }
}

/// Sends events to the status view. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct StatusSender(mpsc::Sender<StatusEvent>);

impl StatusSender {
    pub(crate) fn new() -> (Self, mpsc::Receiver<StatusEvent>) {
        // The queue takes memory only for what waits in it.
        let (sender, receiver) = mpsc::channel(Semaphore::MAX_PERMITS);
        (Self(sender), receiver)
    }

    /// Never waits. While the queue is long, it drops what other computers can cause in any number.
    pub(crate) fn send(&self, event: StatusEvent) {
        let is_long = self.0.max_capacity() - self.0.capacity() >= EVENT_CAPACITY;
        if !(is_long && matches!(&event, StatusEvent::Cluster(_, event) if event.is_dispensable())) {
            let _stopping = self.0.try_send(event);
        }
    }

    /// Sender for events of a cluster.
    pub(crate) fn of(&self, cluster: LockHash) -> ClusterStatusSender {
        ClusterStatusSender { node: self.clone(), cluster }
    }
}

/// Sends events of a cluster to the status view. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct ClusterStatusSender {
    node: StatusSender,
    cluster: LockHash,
}

impl ClusterStatusSender {
    /// Never waits, like [`StatusSender::send`].
    pub(crate) fn send(&self, event: ClusterEvent) {
        self.node.send(StatusEvent::Cluster(self.cluster, event));
    }

    /// Sender for events of the node.
    pub(crate) const fn node(&self) -> &StatusSender {
        &self.node
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flood_of_events_displaces_no_fact() {
        let (sender, mut received) = StatusSender::new();
        let cluster = sender.of(LockHash::new([1; 32]));
        for _ in 0..2 * EVENT_CAPACITY {
            cluster.send(ClusterEvent::Ping(hearth_testkit::operator(1), Duration::ZERO, false));
        }
        cluster.send(ClusterEvent::SignedElsewhere(BTreeSet::new()));
        let all: Vec<_> = std::iter::from_fn(|| received.try_recv().ok()).collect();
        assert_eq!(all.len(), EVENT_CAPACITY + 1);
        assert!(matches!(all.last(), Some(StatusEvent::Cluster(_, ClusterEvent::SignedElsewhere(_)))));
    }
}
