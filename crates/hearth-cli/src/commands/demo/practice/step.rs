//! Works out the user's next step in a practice run from the state of their node.
//!
//! There are three kinds of run: with friends, with a stake that's shared through a Safe, and with
//! professional SSV operators, whose cluster is called a committee.

use std::path::Path;

use hearth_api::client::Client;
use hearth_api::commands::{
    ClusterRequest, CommitteeRequest, FormingRequest, KeysRequest, StatusRequest,
};
use hearth_api::committee::{Committee, CommitteeAction};
use hearth_api::deposit::DepositStep;
use hearth_api::error::UiError;
use hearth_api::feature::Feature;
use hearth_api::forming::FormingStage;
use hearth_api::rehearsal::{PracticeIzar, PracticeOperatorState, RehearsalState};
use hearth_api::setup::{SetupStepKind, SetupStepState};
use hearth_api::shared_stake::SharedKind;
use hearth_api::view::{ClusterStage, ClusterView, NodeView};
use hearth_home::folder::cluster_folders;
use hearth_status::MemberTurn;
use hearth_types::{ClusterId, Root, ValidatorIndex};

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Step {
    /// Choose between friends, a shared stake and professionals.
    Plan,
    /// Send the open invitations to the simulated operators.
    Invite,
    /// Back up the key shares of this cluster.
    BackUp(ClusterId),
    FirstDeposit,
    SecondDeposit,
    /// Begin a step of a shared stake.
    Safe(SharedKind),
    /// Execute the Safe's proposal with this hash.
    Execute(Root),
    /// Take the next step in a committee's checklist.
    Committee(CommitteeAction),
    /// Deposit for the validators in this keyshares file.
    CommitteeDeposit(String),
    /// The validator is active, and the user can try things or exit.
    Explore {
        validator: ValidatorIndex,
        kind: RunKind,
    },
    /// Take the validator across Izar.
    Izar(PracticeIzar),
    /// Give the seat with this number to someone else, because its operator has been lost.
    Replace(u8),
    /// Restore a backup, from this path if it's known.
    Restore(Option<String>),
    /// The validator has exited, and the run is over.
    Finish,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum RunKind {
    Friends,
    SharedStake,
    Professionals,
}

impl Step {
    /// Asks the node for its state, and returns the next step. Returns `None` while the user can
    /// only wait, or follow a command that's still running.
    pub(super) async fn read(
        node: &mut Client,
        state: &RehearsalState,
    ) -> Result<Option<Self>, UiError> {
        let committee = node.committee(CommitteeRequest::Show).await?.committee;
        let has_committee = committee.is_some();
        if let Some(committee) = committee.filter(|committee| !committee.finished) {
            return Ok(committee_step(committee));
        }

        let forming = node.forming(FormingRequest::default()).await?.forming;
        let forming = forming.filter(|forming| forming.stage != FormingStage::Refused);
        let view = node.status(StatusRequest {}).await?;
        // While a cluster is being formed, there's nothing to suggest until the node has loaded it.
        if let Some(forming) = forming {
            let has_opened = forming
                .formed
                .is_some_and(|new| view.clusters.iter().any(|it| it.id == new.cluster));
            if !has_opened {
                return Ok(None);
            }
        }

        if let Some(cluster) = view.clusters.last() {
            return cluster_step(node, &view, cluster, state).await;
        }

        // A node responds before it has loaded its clusters, so check its files too.
        let has_keys =
            cluster_folders(Path::new(&state.folder)).is_ok_and(|folders| !folders.is_empty());
        Ok(if has_keys || has_committee { None } else { Some(Self::Plan) })
    }
}

fn committee_step(committee: Committee) -> Option<Step> {
    match committee.due? {
        // `Terminal` suggests this step itself, because the practice run knows whether a friend
        // still needs the link.
        CommitteeAction::Invite => None,
        CommitteeAction::Deposit => committee.keyshares.map(Step::CommitteeDeposit),
        action => Some(Step::Committee(action)),
    }
}

async fn cluster_step(
    node: &mut Client,
    view: &NodeView,
    cluster: &ClusterView,
    state: &RehearsalState,
) -> Result<Option<Step>, UiError> {
    let id = Some(cluster.id);
    let needs_backup = cluster.has(Feature::KeyShares) && cluster.stage != ClusterStage::Exited;
    if needs_backup && node.keys(KeysRequest { cluster: id }).await?.tested_ms.is_none() {
        return Ok(Some(Step::BackUp(cluster.id)));
    }
    if let Some(step) = payment_step(view, cluster) {
        return Ok(Some(step));
    }

    match cluster.stage {
        ClusterStage::Unknown | ClusterStage::Queued => Ok(None),
        ClusterStage::Exited if awaits_payout(cluster) => Ok(None),
        ClusterStage::Exited => Ok(Some(Step::Finish)),
        ClusterStage::Active => {
            if let Some(seat) = lost_seat(cluster, state) {
                return Ok(Some(Step::Replace(seat)));
            }
            if let Some(izar) = &state.izar {
                return Ok(Some(Step::Izar(izar.clone())));
            }

            let validators = node.cluster(ClusterRequest { cluster: id }).await?.validators;
            let staying = validators.iter().filter(|validator| validator.exit_ms.is_none());
            let validator = staying.filter_map(|validator| validator.index).min();
            let kind = run_kind(cluster);
            Ok(validator.map(|validator| Step::Explore { validator, kind }))
        }
    }
}

/// Whether the user's share of a shared stake has yet to reach their wallet. Rewards alone are far
/// less than half of it.
fn awaits_payout(cluster: &ClusterView) -> bool {
    let Some(own) = cluster.shared.as_ref().and_then(|shared| shared.own()) else { return false };
    let paid_out = own.paid_out_wei.map_or(0, |wei| wei.to_gwei_floor().get());
    paid_out < own.part.get() / 2
}

/// Returns the seat of a lost operator that the user can replace. Committees are skipped, because
/// the practice wallet can't sign for a change of their operators.
fn lost_seat(cluster: &ClusterView, state: &RehearsalState) -> Option<u8> {
    if cluster.has(Feature::OperatorKey) {
        return None;
    }

    let is_lost = |name: String| {
        state
            .operators
            .iter()
            .any(|operator| operator.name == name && operator.state == PracticeOperatorState::Lost)
    };
    cluster.seats.iter().find(|seat| !seat.me && is_lost(seat.called())).map(|seat| seat.number)
}

fn run_kind(cluster: &ClusterView) -> RunKind {
    if cluster.has(Feature::OperatorKey) {
        RunKind::Professionals
    } else if cluster.shared.is_some() {
        RunKind::SharedStake
    } else {
        RunKind::Friends
    }
}

/// Returns the step that needs the user's wallet, if one is due.
fn payment_step(view: &NodeView, cluster: &ClusterView) -> Option<Step> {
    if let Some(shared) = &cluster.shared {
        match MemberTurn::from_shared_stake(shared)? {
            // The deposit is handled below, as for any other cluster.
            MemberTurn::Begin(SharedKind::Deposit) => {}
            MemberTurn::Begin(kind) => return Some(Step::Safe(kind)),
            MemberTurn::Execute(proposal) => return Some(Step::Execute(proposal.hash)),
            // These don't arise, because the simulated friends propose nothing and only pay from
            // their own wallets.
            MemberTurn::Sign(_) | MemberTurn::Claim | MemberTurn::ConfirmWallet => return None,
        }
    }

    // The deposit would be refused until the other operators have tested their backups.
    let deposit = view.node.setup.as_ref()?.step(SetupStepKind::Deposit)?;
    if deposit.state != SetupStepState::Open {
        return None;
    }
    match cluster.deposit.step {
        DepositStep::First { .. } => Some(Step::FirstDeposit),
        DepositStep::Rest { .. } => Some(Step::SecondDeposit),
        _ => None,
    }
}
