//! The request and response protocols that a node speaks with the other operators' nodes, apart
//! from those for duties.
//!
//! Each protocol has one module with its state, its messages, and its commands from the node's
//! owner. It implements [`PeerProtocol`], whose hooks the cluster's event loop calls, and is listed
//! in [`PeerProtocols`]. A protocol can't reach the duty workflow, the signer or the peer
//! penalties, so it returns an [`Effect`] for the event loop to perform.
//!
//! Infosync and the signing history exchange aren't here, because they're part of consensus and of
//! signing.

mod block_roots;
mod change_requests;
mod duty_accounts;
mod fee_recipient;
mod key_shares;
mod notes;
mod operator_notes;
mod peer_clients;
mod peer_configs;
mod peer_info;
mod peer_programs;
mod rounds;
mod splits;
mod switch;
#[cfg(test)]
mod test_node;
mod trials;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use duty_accounts::DutyAccounts;
pub(crate) use duty_accounts::{AccountSource, own_account, to_api_account};
pub use fee_recipient::typed_fee_recipient;
use fee_recipient::{FeeRecipientEvent, FeeRecipientStore};
use hearth_api::deposit::DepositWord;
use hearth_api::explain::OperatorAccount;
use hearth_cluster::disclosure::DisclosureSettings;
use hearth_crypto::k1::{NodeKey, NodePublicKey};
use hearth_home::{Installation, clock};
use hearth_monitor::Observer;
use hearth_monitor::metrics::Metrics;
use hearth_monitor::status::{ClusterStatusSender, KeyShareCheck};
use hearth_obol::wire::duplicate_instance::InstanceId;
use hearth_obol::wire::fee_recipient::FeeRecipientVotes;
use hearth_obol::wire::notes::{ExportedNote, Note, NoteContradiction, Notes};
use hearth_obol::wire::switch::OldCluster;
use hearth_obol_duties::{Cluster, Input};
use hearth_p2p::{Bytes, Host, Pattern, Protocol, Reply};
use hearth_runtime::Mailbox;
use hearth_settings::Settings;
use hearth_types::{ChainSpec, Duty, Epoch, Gwei, LockHash, OperatorIndex, Slot};
use key_shares::KeyShareProofs;
use notes::NoteBook;
pub(crate) use operator_notes::{OperatorNotes, ReportedDrill};
pub(crate) use peer_info::{OwnProfile, PeerInfoHandle, duplicate_node_message};
use switch::{SwitchBook, SwitchEvent};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;
use tokio_util::task::TaskTracker;

use crate::evidence::EquivocationProof;
use crate::signing::NonDutySigningRequest;

/// The hooks through which the event loop runs a protocol.
pub(crate) trait PeerProtocol {
    /// Returns the protocol's id, and its size limit for a message in bytes.
    fn protocol(&self) -> (&'static str, usize);

    /// Handles a new connection to a peer.
    fn on_connected(&mut self, peer: OperatorIndex, node: &NodeContext<'_>);

    /// Handles the end of the last connection to a peer.
    fn on_disconnected(&mut self, _peer: OperatorIndex) {}

    /// Handles a request of a peer. Dropping `reply` closes the stream.
    fn on_request(
        &mut self,
        from: OperatorIndex,
        question: &[u8],
        reply: Reply,
        node: &NodeContext<'_>,
    ) -> Option<Effect>;

    /// Handles a peer's reply to [`NodeContext::request`]. `rtt` is its round-trip time.
    fn on_reply(
        &mut self,
        _from: OperatorIndex,
        _answer: &[u8],
        _rtt: Duration,
        _node: &NodeContext<'_>,
    ) -> Option<Effect> {
        None
    }

    /// Runs once a minute.
    fn on_minute(&mut self, _node: &NodeContext<'_>) {}

    /// Runs in every turn (iteration) of the event loop, which is at least once a second.
    fn on_turn(&mut self, _node: &NodeContext<'_>) {}

    /// Runs before the node stops, to save any state that hasn't been written yet.
    fn on_stop(&mut self, _node: &NodeContext<'_>) {}
}

/// The parts of the node that a protocol may use in its hooks.
pub(crate) struct NodeContext<'a> {
    /// The cluster's id, which is the hash of its lock.
    pub(crate) id: LockHash,
    pub(crate) me: OperatorIndex,
    /// This operator's node key, which signs its statements.
    pub(crate) identity: &'a NodeKey,
    pub(crate) peers: &'a [OperatorIndex],
    pub(crate) cluster: &'a Cluster,
    pub(crate) spec: &'a Arc<ChainSpec>,
    /// The peer-to-peer network.
    pub(crate) host: &'a Host,
    pub(crate) tasks: &'a TaskTracker,
    /// Receives the results of tasks.
    pub(crate) results: &'a mpsc::Sender<ProtocolEvent>,
    /// Updates the status that the app and the command line show.
    pub(crate) status: &'a ClusterStatusSender,
    pub(crate) metrics: &'a Metrics,
    pub(crate) observer: &'a dyn Observer,
}

impl NodeContext<'_> {
    /// Sends a request to a peer. [`PeerProtocol::on_reply`] gets the reply, if there is one.
    fn request(&self, peer: OperatorIndex, protocol: &'static str, question: impl Into<Bytes>) {
        self.tasks.spawn(self.exchange(peer, protocol, question.into()));
    }

    /// Like [`Self::request`], but returns the future instead of spawning it. The future ends after
    /// the reply, or once it's clear that none will arrive.
    fn exchange(
        &self,
        peer: OperatorIndex,
        protocol: &'static str,
        question: Bytes,
    ) -> impl Future<Output = ()> + Send + use<> {
        let host = self.host.clone();
        let results = self.results.clone();
        async move {
            let sent_at = Instant::now();
            if let Ok(answer) = host.request(peer, protocol, question).await {
                let reply =
                    ProtocolEvent::Reply { from: peer, protocol, answer, rtt: sent_at.elapsed() };
                let _ = results.send(reply).await;
            }
        }
    }
}

/// Something that a protocol asks the event loop to do.
pub(crate) enum Effect {
    /// Pass this to the workflow.
    Input(Input),
    /// Have the signer sign a peer's challenge, which proves that we hold our key shares.
    Prove(NonDutySigningRequest),
    /// Report that a peer broke a rule. Many reports lead to a penalty.
    Misbehaved(OperatorIndex, String),
    /// Report that a peer equivocated, and store the proof.
    Accuse(EquivocationProof),
    /// Report that an operator signed notes that contradict each other, and store the proof.
    Contradicted(NoteContradiction),
    /// Sign nothing slashable from this epoch on, and restart the clusters, because the key shares
    /// of this one were replaced.
    Restart(Epoch),
}

impl Effect {
    /// Builds the effect that reports a peer's invalid message.
    fn reject(from: OperatorIndex, protocol: &str, rejection: &dyn std::error::Error) -> Self {
        Self::Misbehaved(from, format!("{protocol}: {rejection}"))
    }
}

/// An event for one of the protocols: a command from the owner, or the result of a task.
///
/// A *note* is a signed statement from one operator to the rest of the cluster.
pub(crate) enum ProtocolEvent {
    /// A peer's reply to one of our requests, with its round-trip time.
    Reply { from: OperatorIndex, protocol: &'static str, answer: Vec<u8>, rtt: Duration },
    /// The owner proposes a fee recipient, or that proposal has been saved.
    FeeRecipient(FeeRecipientEvent),
    /// Sign this note, and send it to all operators.
    Note(Note),
    /// Return all operators' notes of these kinds.
    ExportNotes(&'static [&'static str], oneshot::Sender<Vec<ExportedNote>>),
    /// Like [`Self::Note`], but only if it differs from our current note. It has facts about this
    /// node that the other operators may see. An empty body withdraws earlier facts.
    Disclosure(Note),
    /// Sets whether this operator has opted out of coordinating planned downtime.
    Abstains(bool),
    /// The result of asking a peer to prove that it holds its key shares.
    KeyShares(OperatorIndex, KeyShareCheck),
    /// The owner wants to know what the other operators saw of a duty. The reply is `None` if this
    /// node has that exchange turned off.
    ExplainDuty(Duty, oneshot::Sender<Option<Vec<OperatorAccount>>>),
    /// Ask the peers for a slot's block root, to check that a new beacon node follows their chain.
    BlockRoots(Slot, oneshot::Sender<block_roots::Roots>),
    /// Result of a task for the switch to new key shares.
    Switch(SwitchEvent),
    /// Return the invitation to a cluster change that the operator with this number has sent.
    ChangeRequest(u8, oneshot::Sender<Option<String>>),
}

/// Sends commands to a cluster's peer protocols. Each protocol's module adds its own methods.
#[derive(Clone)]
pub struct PeerProtocolsHandle(Mailbox<ProtocolEvent>);

impl PeerProtocolsHandle {
    pub(crate) fn new(driver: mpsc::Sender<ProtocolEvent>) -> Self {
        Self(driver.into())
    }
}

/// A cluster's id, its operators and its validators.
#[derive(Clone, Copy)]
pub(crate) struct Members<'a> {
    pub(crate) id: LockHash,
    pub(crate) cluster: &'a Cluster,
    /// The operators' public node keys, in order.
    pub(crate) node_keys: &'a [NodePublicKey],
}

/// All peer protocols of a cluster, with their state.
pub(crate) struct PeerProtocols {
    /// Versions, clocks, and detection of duplicate nodes.
    pub(crate) peer_info: PeerInfoHandle,
    /// Votes on a new fee recipient.
    pub(crate) fee_recipient: FeeRecipientStore,
    /// What each node saw of a missed duty.
    pub(crate) duty_accounts: DutyAccounts,
    /// The switch from old key shares to new ones.
    pub(crate) switch: SwitchBook,
    /// Invitations to change the cluster.
    pub(crate) requests: change_requests::RequestBook,
    /// Block roots, for checking a new beacon node.
    pub(crate) roots: block_roots::BlockRoots,
    /// The delivery of splits.
    pub(crate) splits: splits::SplitRequests,
    /// Their trial signatures and takeovers.
    pub(crate) trials: trials::Trials,
    /// The operators' signed notes.
    notes: NoteBook,
    /// Proofs that each operator holds its key shares.
    key_shares: KeyShareProofs,
}

impl PeerProtocols {
    /// Loads each protocol's stored state from the cluster's folder, and shows it in the status.
    pub(crate) fn open(
        folder: &Path,
        installation: &Arc<Installation>,
        Members { id, cluster, node_keys: operators }: Members<'_>,
        settings: &Settings,
        spec: &ChainSpec,
        status: &ClusterStatusSender,
    ) -> Self {
        let nickname = settings.nickname.clone();
        let builders = settings.builders;
        let profile = OwnProfile {
            lock_hash: id,
            me: cluster.me,
            operators: operators.to_vec(),
            nickname,
            builders,
        };
        let instance = InstanceId { started: clock::now(), number: rand::random() };

        let votes = FeeRecipientVotes::new(id, operators.to_vec(), cluster.threshold);
        let has_client = settings.validator_api.is_some();
        let threshold = cluster.threshold;
        // From the point of view of a future switch, this cluster is the old one.
        let old = OldCluster { lock: id, operators: operators.to_vec(), threshold };
        let mut notes = Notes::new(id, operators.to_vec());
        notes.set_abstains(DisclosureSettings::load(folder).abstains);

        let protocols = Self {
            peer_info: PeerInfoHandle::new(profile, spec, instance).with_stored_clients(folder),
            fee_recipient: FeeRecipientStore::in_folder(folder, votes),
            duty_accounts: DutyAccounts::default(),
            notes: NoteBook::in_folder(folder, notes),
            switch: SwitchBook::in_folder(folder, installation, old, has_client),
            key_shares: KeyShareProofs::new(has_client),
            requests: change_requests::RequestBook::default(),
            roots: block_roots::BlockRoots::default(),
            splits: splits::SplitRequests::default(),
            trials: trials::Trials::default(),
        };

        status.show(protocols.peer_info.view_part());
        status.show(protocols.fee_recipient.view_part());
        protocols.notes.view_parts().into_iter().for_each(|part| status.show(part));
        protocols
    }

    /// Subscribes to the operators' notes about planned downtime, drills and offline operators.
    pub(crate) fn operator_notes(&self) -> watch::Receiver<OperatorNotes> {
        self.notes.subscribe()
    }

    /// Subscribes to the deposits that operators have announced, each with the stake before it.
    pub(crate) fn deposit_notes(&self) -> watch::Receiver<Vec<(DepositWord, Gwei)>> {
        self.notes.subscribe_to_deposits()
    }

    pub(crate) fn all(&mut self) -> [&mut dyn PeerProtocol; 10] {
        let Self {
            peer_info,
            fee_recipient,
            duty_accounts,
            switch,
            notes,
            key_shares,
            requests,
            roots,
            splits,
            trials,
        } = self;
        [
            peer_info,
            fee_recipient,
            duty_accounts,
            switch,
            notes,
            key_shares,
            requests,
            roots,
            splits,
            trials,
        ]
    }

    /// Describes the protocols, for registering them with the network.
    pub(crate) fn protocols(&mut self) -> [Protocol; 10] {
        self.all().map(|exchange| {
            let (id, max_frame_bytes) = exchange.protocol();
            Protocol { id, max_frame_bytes, pattern: Pattern::RequestResponse }
        })
    }

    /// Returns the protocol with this id.
    pub(crate) fn find(&mut self, id: &str) -> Option<&mut dyn PeerProtocol> {
        self.all().into_iter().find(|exchange| exchange.protocol().0 == id)
    }

    /// Passes an event to the protocol that it's for.
    pub(crate) fn handle(
        &mut self,
        event: ProtocolEvent,
        node: &NodeContext<'_>,
    ) -> Option<Effect> {
        match event {
            ProtocolEvent::Reply { from, protocol, answer, rtt } => {
                return self.find(protocol)?.on_reply(from, &answer, rtt, node);
            }
            ProtocolEvent::FeeRecipient(event) => return self.fee_recipient.handle(event, node),
            ProtocolEvent::Note(note) => self.notes.write(note, node),
            ProtocolEvent::ExportNotes(kinds, reply) => drop(reply.send(self.notes.export(kinds))),
            ProtocolEvent::Disclosure(note) => self.notes.disclose(note, node),
            ProtocolEvent::Abstains(abstains) => self.notes.set_abstains(abstains, node),
            ProtocolEvent::KeyShares(from, check) => self.key_shares.store(from, check, node),
            ProtocolEvent::ExplainDuty(duty, reply) => {
                self.duty_accounts.explain(duty, reply, node)
            }
            ProtocolEvent::ChangeRequest(operator, reply) => {
                drop(reply.send(self.requests.invitation_from(operator, node)))
            }
            ProtocolEvent::BlockRoots(slot, reply) => block_roots::request(slot, reply, node),
            ProtocolEvent::Switch(event) => return self.switch.handle(event, node),
        }
        None
    }
}
