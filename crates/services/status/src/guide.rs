//! Works out the setup checklist (its *steps*) and the user's to-do list (its *tasks*). Both are
//! derived from the node's state, so they survive a restart.
//!
//! The *owner* is the user who runs this node. The *lobby* is the stage of a new cluster between
//! the invitations and the key ceremony (DKG). A *committee* is a cluster on SSV Network.

mod activation;
mod cluster_steps;
mod shared_stake;
mod steps;
mod tasks;

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::checks::{AfterReboot, ExecutionClientView};
use hearth_api::cluster::ValidatorDetail;
use hearth_api::committee::Committee;
use hearth_api::forming::{Forming, FormingStage};
use hearth_api::izar::IzarChoice;
use hearth_api::keys::{KeysReply, OperatorKeyFacts};
use hearth_api::setup::SetupStepKind;
use hearth_api::view::{ClusterView, NodeView};
use hearth_text::text;
use hearth_types::{ClusterId, MINUTE_MS, ValidatorIndex, ValidatorPubkey};

pub use activation::has_bls_ended;
pub use cluster_steps::CLUSTER_STEPS;
pub use shared_stake::MemberTurn;
pub use steps::{clients as clients_step, is_connecting, step as setup_step};

/// The facts that the guide needs and that aren't in the view. They come from the node's files and
/// its lobby.
#[derive(Clone, Default, Eq, PartialEq)]
pub struct OwnerFacts {
    /// Whether the settings have a nickname.
    pub has_name: bool,
    /// Whether the owner still has to decide if Hearth should keep the computer awake.
    pub asks_awake: bool,
    /// Steps that the owner has postponed.
    pub skipped: BTreeSet<SetupStepKind>,
    /// Cluster that is being formed.
    pub forming: Option<Forming>,
    /// Planned committee of SSV Network.
    pub committee: Option<Committee>,
    /// The key shares of each cluster, with the state of their backups.
    pub keys: BTreeMap<ClusterId, KeysReply>,
    /// Key of the operator of SSV Network.
    pub operator_key: Option<OperatorKeyFacts>,
    /// The source validator of a planned consolidation, for as long as the chain allows it.
    pub consolidation: Option<(ValidatorIndex, ValidatorPubkey)>,
    /// What the owner wants to become of each validator at Izar.
    pub izar: BTreeMap<ValidatorPubkey, IzarChoice>,
    /// The execution client in the settings, once it has been checked.
    pub execution_client: Option<ExecutionClientView>,
    /// Settings that may come from another computer.
    pub settings: DoubtfulSettings,
}

/// Settings that may not fit this computer.
#[derive(Clone, Default, Eq, PartialEq)]
pub struct DoubtfulSettings {
    /// A sentence for each listen address that this computer doesn't have.
    pub foreign_addresses: Vec<String>,
    /// The IP address that the SSV operator is configured to advertise, instead of the one that its
    /// peers see.
    pub public_ip: Option<std::net::IpAddr>,
}

/// Everything but the view that steps and tasks depend on.
pub struct GuideInputs<'a> {
    /// Facts from files and lobby.
    pub owner: &'a OwnerFacts,
    /// Whether and when the node starts after a reboot, once that has been measured.
    pub after_reboot: Option<AfterReboot>,
    /// Validators of each cluster.
    pub validators: BTreeMap<ClusterId, &'a [ValidatorDetail]>,
}

impl GuideInputs<'_> {
    /// Cluster that is being formed, while it has no keys.
    fn lobby(&self) -> Option<&Forming> {
        self.owner.forming.as_ref().filter(|forming| forming.stage != FormingStage::Formed)
    }

    /// Planned committee before its first duty.
    fn committee(&self) -> Option<&Committee> {
        self.owner.committee.as_ref().filter(|committee| !committee.finished)
    }

    fn validators_of(&self, cluster: &ClusterView) -> &[ValidatorDetail] {
        self.validators.get(&cluster.id).copied().unwrap_or_default()
    }
}

/// Fills in the view's setup steps and tasks. The view's health must already be set.
pub(crate) fn guide(view: &mut NodeView, inputs: &GuideInputs) {
    let setup = steps::setup(view, inputs);
    view.node.tasks = Some(tasks::tasks(view, &setup, inputs));
    view.node.setup = Some(setup);
}

/// Formats a duration, rounded to minutes, hours or days. It never shows seconds, because every
/// change to a text causes a new view to be published.
fn format_duration(ms: u64) -> String {
    let minutes = (ms.saturating_add(MINUTE_MS / 2) / MINUTE_MS).max(1);
    let hours = (minutes + 30) / 60;
    if minutes < 60 {
        text!("time.wholeMinutes", n = minutes)
    } else if hours < 48 {
        text!("time.wholeHours", n = hours)
    } else {
        text!("time.wholeDays", n = (hours + 12) / 24)
    }
}

#[cfg(test)]
mod tests;
