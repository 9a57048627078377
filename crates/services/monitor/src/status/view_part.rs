//! Ready-made parts of a cluster's view. They're for features that only some protocols have, so the
//! code that runs the cluster builds them itself.

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::absence::AbsencesView;
use hearth_api::builders::BuilderList;
use hearth_api::charter::BudgetStatus;
use hearth_api::checks::RouterState;
use hearth_api::contact::ContactView;
use hearth_api::deposit::DepositView;
use hearth_api::disclosure::NodeCondition;
use hearth_api::fee_recipient::{FeeRecipientProposal, ProposerConfigView};
use hearth_api::shared_stake::SharedStakeView;
use hearth_api::stake::StakeAnnouncement;
use hearth_api::xmss_splits::SplitsView;
use hearth_types::{Builder, OperatorIndex, ShareIndex};

use super::dependencies::{Descriptions, ReportedSetup};
use super::peers::GloasFit;

/// A part of a cluster's view. It replaces the previous part of the same kind.
pub enum ViewPart {
    /// The builders that this node signs requests for from Gloas on. Only sent if `builders` is on.
    OwnBuilders(Vec<Builder>),
    /// A validator client signs the requests to builders, for a list that this node doesn't know.
    BuildersOfClient,
    /// The builders that the operators report. Their origins don't have to be valid.
    ReportedBuilders(Vec<BuilderList>),
    /// The user has listed builders, but this cluster doesn't use them.
    IgnoresBuilderUrls,
    /// State of the port mapping.
    Router(RouterState),
    /// Proposal for a new fee recipient, if there is one.
    FeeProposal(Option<FeeRecipientProposal>),
    Deposit(DepositView),
    SharedStake(Box<SharedStakeView>),
    Splits(Option<Box<SplitsView>>),
    /// The clients and other dependencies that each operator reports for its node, by operator
    /// number.
    About(BTreeMap<u8, ReportedSetup>),
    /// The condition that each operator's node reports, by operator number.
    States(BTreeMap<u8, ReportedState>),
    /// The operators' planned downtime, and live drills (failure tests).
    Absences(Box<AbsencesView>),
    /// The addresses at which operators can be sent a message, and the numbers of the operators
    /// that this node has sent one to.
    Contacts(Vec<ContactView>, Vec<u8>),
    /// Whether the owner has decided which facts about this node the other operators see.
    DisclosureDecided(bool),
    /// Requests from the withdrawal address, such as forced exits, each with the number of the
    /// operator that announced it.
    StakeNotes(Vec<(u8, StakeAnnouncement)>),
    /// The result of challenging an operator to prove that it holds its key shares.
    KeyShares(OperatorIndex, KeyShareCheck),
    /// Numbers of operators whose lock the owner has confirmed as identical.
    Confirmed(BTreeSet<u8>),
    /// Numbers of operators whose tested backup the owner has confirmed.
    ConfirmedBackups(BTreeSet<u8>),
    /// Numbers of operators that wait for this one to take part in a change of the cluster.
    ChangeRequests(BTreeSet<u8>),
    /// The operators' dependencies that the user has entered manually.
    Described(Descriptions),
    /// A validator client has the key shares of this operator.
    HasValidatorClient,
    /// The operators that didn't run Hearth before this node started, with what their clients need.
    StoredClients(BTreeMap<OperatorIndex, GloasFit>),
    /// The operators that report another proposer config than this node's.
    OtherProposerConfig(BTreeSet<OperatorIndex>),
    /// The cluster's proposer config, if there is anything to say about it.
    ProposerConfig(Option<ProposerConfigView>),
    /// Operators that keep signing attestations without their selection proofs.
    WithoutSelections(BTreeSet<ShareIndex>),
    /// How many late or missed attestations the cluster's charter (the operators' agreement)
    /// allows. `None` if no charter applies.
    Budget(Option<BudgetStatus>),
}

/// What an operator reports about its node.
pub struct ReportedState {
    pub condition: NodeCondition,
    /// The newest fork on its beacon nodes, if its execution client is outdated.
    pub beacon_only_fork_ms: Option<u64>,
    /// Whether its execution client has confirmed the forks.
    pub execution_ready: bool,
}

/// Result of a key share challenge.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum KeyShareCheck {
    /// The operator has proved its key shares.
    Held,
    /// The operator has the key shares of another cluster.
    OfAnotherCluster,
    /// The operator has no key shares.
    Missing,
    /// The operator's validator client has the key shares.
    InValidatorClient,
    /// The operator's client doesn't support challenges.
    Unable,
}
