//! A summary of which operators are signing right now. Other crates use it to decide about
//! restarts, updates and planned downtime, without depending on the full view of the node.
//!
//! These types aren't part of any message or file, so they can change freely along with the rules
//! that read them.

use std::collections::BTreeSet;

use hearth_api::absence::AbsenceReason;
use hearth_api::duty::Mark;
use hearth_api::feature::Feature;
use hearth_api::publish::Watcher;
use hearth_api::view::{
    ClusterStage, ClusterView, ConnectionPath, NodeView, OperatorState, OperatorStatus,
};
use hearth_api::xmss_splits::TrialView;
use hearth_types::{ClusterId, ManagedClient, OperatorIndex, ShareIndex, Slot, UnixMillis};

use crate::operator_state::{has_stopped, misses_attestations};

/// The node, its beacon nodes, and the operators of its clusters.
#[derive(Clone, Debug)]
pub struct NodePresence {
    /// The chain's timing, or `None` until a beacon node has reported it.
    pub chain: Option<ChainTiming>,
    pub beacons: Vec<BeaconPresence>,
    pub clusters: Vec<ClusterPresence>,
}

#[derive(Clone, Copy, Debug)]
pub struct ChainTiming {
    pub genesis_ms: u64,
    pub slot_ms: u64,
    pub epoch_ms: u64,
}

#[derive(Clone, Debug)]
pub struct BeaconPresence {
    pub url: String,
    /// Whether the beacon node is usable, or `None` until it has responded or failed.
    pub is_usable: Option<bool>,
}

#[derive(Clone, Debug)]
pub struct ClusterPresence {
    pub id: ClusterId,
    pub stage: ClusterStage,
    pub has_own_validators: bool,
    pub has_slashed_validator: bool,
    /// Operators that must be online to sign.
    pub needed: usize,
    pub operators: Vec<OperatorPresence>,
    pub own_signing: OwnSigning,
    /// Whether this node is withholding its signatures for a drill (a deliberate failure test).
    pub is_in_drill: bool,
    /// Whether at least one of the latest duties succeeded.
    pub has_done_duty: bool,
    /// Whether the latest attestations were all missed.
    pub misses_attestations: bool,
    /// Whether too few operators sign.
    pub has_stopped: bool,
    pub next_block_ms: Option<u64>,
    /// Latest slot in which this node has signed since its start.
    pub last_signed: Option<Slot>,
    /// The latest trial signature since this node's start. `None` unless the cluster signs with
    /// splits, because it says nothing about BLS key shares.
    pub trial: Option<TrialPresence>,
}

/// What a trial signature shows. From Izar on, it stands in for the attestation that most epochs
/// don't have.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct TrialPresence {
    pub at: UnixMillis,
    /// The operators that made a valid signature, and whose signers don't sit out.
    pub attesting: Vec<ShareIndex>,
    /// Whether this node's signer sits out until a known epoch.
    pub is_below_own_floor: bool,
}

impl TrialPresence {
    fn from_view(trial: &TrialView, me: Option<u8>) -> Self {
        let attesting = trial.operators.iter().filter(|it| it.proven && !it.sits_out);
        let own = trial.operators.iter().find(|it| Some(it.number) == me);
        Self {
            at: UnixMillis::new(trial.at_ms),
            attesting: attesting.filter_map(|it| ShareIndex::new(it.number)).collect(),
            is_below_own_floor: own.is_some_and(|own| own.sits_out && own.until_ms.is_some()),
        }
    }
}

/// Whether this node signs for a cluster.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum OwnSigning {
    Signs,
    /// The node's signatures are missing, although nothing prevents them.
    Silent,
    /// Something keeps the node from signing.
    Prevented,
}

#[derive(Clone, Debug)]
pub struct OperatorPresence {
    /// The operator's number in the cluster, starting at 1.
    pub number: u8,
    pub is_me: bool,
    pub name: String,
    /// The name at the start of a sentence.
    pub leading_name: String,
    pub signing: OperatorSigning,
    /// Whether the operator itself reports that it isn't signing.
    pub reports_idle: bool,
    pub has_connection: bool,
    pub program: NodeProgram,
    /// The names of the operator's Ethereum clients, as far as they are known.
    pub clients: BTreeSet<String>,
    /// The clients that Hearth keeps updated for the operator, according to the operator's own
    /// report.
    pub managed_clients: Vec<ManagedClient>,
}

/// Whether an operator signs.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum OperatorSigning {
    Signs,
    /// The operator is online, but nobody may rely on it yet. It will take the next attestation to
    /// show whether it's signing, or its signer sits out some duties.
    Unconfirmed,
    /// The operator is online, and does not sign.
    Idle,
    /// The operator is offline, or hasn't been heard from since this node started.
    Unreached,
}

/// The software that an operator's node runs.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum NodeProgram {
    Hearth { version: Option<String> },
    OtherOrUnknown,
}

impl NodePresence {
    pub fn from_view(view: &NodeView) -> Self {
        let chain = view.network.as_ref().map(|network| ChainTiming {
            genesis_ms: network.genesis_ms,
            slot_ms: network.slot_ms,
            epoch_ms: network.slot_ms.saturating_mul(network.slots_per_epoch),
        });
        let beacons = view
            .beacons
            .iter()
            .map(|it| BeaconPresence { url: it.url.clone(), is_usable: it.state.usable() });
        Self {
            chain,
            beacons: beacons.collect(),
            clusters: view.clusters.iter().map(ClusterPresence::from_view).collect(),
        }
    }

    pub fn cluster(&self, id: ClusterId) -> Option<&ClusterPresence> {
        self.clusters.iter().find(|cluster| cluster.id == id)
    }

    pub fn active_clusters(&self) -> impl Iterator<Item = &ClusterPresence> {
        self.clusters.iter().filter(|cluster| cluster.stage == ClusterStage::Active)
    }

    /// The active clusters that have the user's own validators. Other SSV committees are left out:
    /// any account can create one with this operator, and that must not hold the node back.
    pub fn own_active_clusters(&self) -> impl Iterator<Item = &ClusterPresence> {
        self.active_clusters().filter(|cluster| cluster.has_own_validators)
    }
}

impl ClusterPresence {
    pub fn from_view(cluster: &ClusterView) -> Self {
        let own_absence = cluster.absences.request.as_ref();
        let me = cluster.seats.iter().find(|seat| seat.me).map(|seat| seat.number);
        let trial = cluster.trial_after_izar();
        let operators = cluster.seats.iter().map(|seat| OperatorPresence::from_seat(seat, trial));
        Self {
            id: cluster.id,
            stage: cluster.stage,
            has_own_validators: cluster.has(Feature::OwnValidators),
            has_slashed_validator: cluster.slashed > 0,
            needed: cluster.needed.into(),
            operators: operators.collect(),
            own_signing: match cluster.refuses {
                None => OwnSigning::Signs,
                Some(_) if cluster.silent => OwnSigning::Silent,
                Some(_) => OwnSigning::Prevented,
            },
            is_in_drill: own_absence
                .is_some_and(|own| own.granted && own.reason == AbsenceReason::Drill),
            has_done_duty: cluster
                .strip
                .iter()
                .any(|duty| matches!(duty.mark, Mark::Done | Mark::Late)),
            misses_attestations: misses_attestations(cluster),
            has_stopped: has_stopped(cluster),
            next_block_ms: cluster.upcoming.block_ms,
            last_signed: cluster.absences.signed,
            trial: trial.map(|trial| TrialPresence::from_view(trial, me)),
        }
    }

    /// The time of the latest trial signature, if it shows that this node could attest.
    pub fn passed_trial_at(&self) -> Option<UnixMillis> {
        let trial = self.trial.as_ref()?;
        let me = self.operators.iter().find(|operator| operator.is_me)?.index()?;
        if trial.attesting.contains(&me.share()) { Some(trial.at) } else { None }
    }

    pub fn operator(&self, number: u8) -> Option<&OperatorPresence> {
        self.operators.iter().find(|operator| operator.number == number)
    }

    /// All operators except this one.
    pub fn others(&self) -> impl Iterator<Item = &OperatorPresence> {
        self.operators.iter().filter(|operator| !operator.is_me)
    }
}

impl OperatorPresence {
    fn from_seat(seat: &OperatorStatus, trial: Option<&TrialView>) -> Self {
        let mut in_trial = trial.into_iter().flat_map(|trial| &trial.operators);
        let sits_out =
            in_trial.any(|it| it.number == seat.number && (it.sits_out || it.only_attests));
        let known_clients = seat.dependencies.iter().filter(|known| known.on.is_client());
        let known_clients = known_clients.flat_map(|known| known.values.iter().flatten());
        Self {
            number: seat.number,
            is_me: seat.me,
            name: seat.called(),
            leading_name: seat.called_first(),
            signing: match seat.state {
                OperatorState::Here | OperatorState::Slow if sits_out => {
                    OperatorSigning::Unconfirmed
                }
                OperatorState::Here | OperatorState::Slow => OperatorSigning::Signs,
                OperatorState::NotSigning => OperatorSigning::Idle,
                OperatorState::Unknown if seat.is_online() => OperatorSigning::Unconfirmed,
                OperatorState::Unknown | OperatorState::Offline => OperatorSigning::Unreached,
            },
            reports_idle: seat.self_report.is_some(),
            has_connection: seat.path != ConnectionPath::None,
            program: match seat.client.as_deref() {
                Some("hearth") => NodeProgram::Hearth { version: seat.version.clone() },
                _ => NodeProgram::OtherOrUnknown,
            },
            clients: known_clients
                .chain(seat.managed_clients.iter().map(|client| &client.name))
                .cloned()
                .collect(),
            managed_clients: seat.managed_clients.clone(),
        }
    }

    pub fn index(&self) -> Option<OperatorIndex> {
        ShareIndex::new(self.number).map(ShareIndex::operator)
    }

    pub fn signs(&self) -> bool {
        self.signing == OperatorSigning::Signs
    }

    /// Whether the operator is signing, or is online and not known to be idle.
    pub const fn may_sign(&self) -> bool {
        matches!(self.signing, OperatorSigning::Signs | OperatorSigning::Unconfirmed)
    }
}

/// Follows the [`NodePresence`] of a running node.
#[derive(Clone, Debug)]
pub struct PresenceWatch(Watcher);

impl From<Watcher> for PresenceWatch {
    fn from(watcher: Watcher) -> Self {
        Self(watcher)
    }
}

impl PresenceWatch {
    pub fn current(&mut self) -> NodePresence {
        NodePresence::from_view(&self.0.current())
    }

    /// Waits until the presence may have changed. Returns `false` when the node stops. It's safe to
    /// drop the future.
    pub async fn changed(&mut self) -> bool {
        self.0.changed().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decisions_count_the_same_operators_as_the_status_shows() {
        use OperatorState::{Here, NotSigning, Offline, Slow, Unknown};
        for state in [Here, Slow, NotSigning, Offline, Unknown] {
            for (me, connected) in
                [(true, None), (false, None), (false, Some(false)), (false, Some(true))]
            {
                let seat = OperatorStatus { state, me, connected, ..OperatorStatus::default() };
                let operator = OperatorPresence::from_seat(&seat, None);
                assert_eq!(
                    (operator.signs(), operator.may_sign()),
                    (seat.signs(), seat.may_sign()),
                    "{seat:?}"
                );
            }
        }
    }
}
