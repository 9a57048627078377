//! Chooses the form in which this operator proposes a block, from Gloas on (ADR 60).
//!
//! The *short form* shows the fee recipient, and only Hearth can read it. *Charon's form* only has
//! digests of the payload, which follows after the decision. Charon votes for a value without
//! reading it, so it would help to decide a short block that it then can't sign.

use std::collections::BTreeSet;
use std::sync::Arc;

use hearth_qbft::MessageKind;
use hearth_types::{ContentDigests, Duty, DutyKind, OperatorIndex, Proposal, Quorum};

use super::{Output, Workflow};
use crate::DutyProtocol;

/// The client that each peer was last known to run, whether or not it's connected now. A peer in
/// neither set has never been heard.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct PeerClients {
    /// The peers that run Hearth.
    pub hearth: BTreeSet<OperatorIndex>,
    /// The peers that run another client, such as Charon.
    pub other: BTreeSet<OperatorIndex>,
}

impl PeerClients {
    pub(super) fn has_others(&self) -> bool {
        !self.other.is_empty()
    }
}

/// The block from our own beacon node, which we keep in case it's decided.
#[derive(Debug)]
pub(super) struct OwnBlock {
    /// The block with its payload and blobs.
    pub(super) whole: Arc<Proposal>,
    /// The digests of its contents, if we proposed it in Charon's form.
    pub(super) digests: Option<ContentDigests>,
}

impl<D: DutyProtocol> Workflow<D> {
    /// Sets the peers' last known clients.
    ///
    /// Next to other clients, we use Charon's form from Gloas on. Before that, we let a consensus
    /// round run to its end even if its leader is offline. Those clients also learn of a fee
    /// recipient change late, so their blocks may pay the previous address for some days.
    pub fn set_peer_clients(&mut self, clients: PeerClients) {
        self.clients = clients;
        self.ignore_client_claims();
    }

    /// Only Hearth runs a cluster after Izar, so no peer can change our rules by naming another client.
    pub(super) fn ignore_client_claims(&mut self) {
        if self.spec.is_izar(self.current_slot) {
            self.clients =
                PeerClients { hearth: self.cluster.peers().collect(), other: BTreeSet::new() };
        }
    }

    /// Whether every peer is known to run Hearth.
    fn is_all_hearth(&self) -> bool {
        self.cluster.peers().all(|peer| self.clients.hearth.contains(&peer))
    }

    /// Whether this operator proposes blocks in Charon's form, and votes for those of others.
    pub(super) fn uses_charon_form(&self) -> bool {
        if self.clients.has_others() {
            return true;
        }
        if self.is_all_hearth() {
            return false;
        }

        // A peer that we have never heard may run Charon. That only matters if the block needs it.
        // Otherwise a seat that stays offline would cost home connections their payloads.
        let is_connected_hearth = |peer: &OperatorIndex| {
            self.clients.hearth.contains(peer) && !self.disconnected_since.contains_key(peer)
        };
        let hearth_nodes = 1 + self.cluster.peers().filter(is_connected_hearth).count();
        let quorum = Quorum::for_operators(self.cluster.operators).count();
        hearth_nodes < quorum.max(self.cluster.threshold.count())
    }

    /// Keeps our beacon node's block in case it's decided, and returns the form to propose.
    pub(super) fn hold_own_block(&mut self, duty: Duty, whole: Arc<Proposal>) -> Arc<Proposal> {
        if !self.spec.is_gloas(duty.slot) {
            return whole;
        }

        let proposed = if self.uses_charon_form() {
            Arc::new(whole.detach())
        } else {
            // Before Izar, a bid has nothing to shorten.
            whole.shortened(&self.spec.preset).map_or_else(|| Arc::clone(&whole), Arc::new)
        };
        if let Some(active) = self.active_duties.get_mut(&duty) {
            active.own_block = Some(OwnBlock { whole, digests: proposed.content_digests() });
        }
        proposed
    }

    /// Removes the block from our PREPARE and COMMIT votes. Hearth nodes get it from the leader,
    /// and the vote's digest is enough to name it. Charon drops a vote without its value.
    pub(super) fn omit_repeated_blocks(&self, out: &mut [Output]) {
        for output in out {
            if let Output::SendConsensus(vote) = output
                && vote.duty.kind == DutyKind::Proposer
                && matches!(vote.draft.vote.kind, MessageKind::Prepare | MessageKind::Commit)
                && self.spec.is_gloas(vote.duty.slot)
                && self.is_all_hearth()
            {
                vote.values.clear();
            }
        }
    }
}
