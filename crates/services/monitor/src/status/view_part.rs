//! Finished parts of a cluster's view, for features that only some runners have.

use std::collections::{BTreeMap, BTreeSet};

use hearth_api::absence::AbsencesView;
use hearth_api::charter::BudgetStatus;
use hearth_api::checks::RouterState;
use hearth_api::contact::ContactView;
use hearth_api::deposit::DepositView;
use hearth_api::disclosure::NodeCondition;
use hearth_api::fee_recipient::FeeRecipientProposal;
use hearth_api::shared_stake::SharedStakeView;
use hearth_api::stake::StakeAnnouncement;
use hearth_types::{OperatorClients, OperatorIndex, ShareIndex};

use super::dependencies::Descriptions;

/// Part of a cluster's view. It replaces the earlier one of its kind.
pub enum ViewPart {
    /// The owner uses builders, but has listed none for the time from Gloas on.
    LacksBuilders,
    /// The owner has listed builders, but the runner does not ask them.
    IgnoresBuilderUrls,
    /// State of the port mapping.
    Router(RouterState),
    /// Proposal for a new fee recipient, if there is one.
    FeeProposal(Option<FeeRecipientProposal>),
    Deposit(DepositView),
    SharedStake(Box<SharedStakeView>),
    /// Facts that operators report about their nodes.
    About(BTreeMap<u8, OperatorClients>),
    /// Conditions that nodes of operators report, by their numbers.
    States(BTreeMap<u8, NodeCondition>),
    /// Absences of the operators, and live drills.
    Absences(Box<AbsencesView>),
    /// Ways to send messages to operators, and those who have got one.
    Contacts(Vec<ContactView>, Vec<u8>),
    /// Whether the owner has decided which facts about this node the other operators see.
    DisclosureDecided(bool),
    /// Requests of the withdrawal address that operators announce, with their numbers.
    StakeNotes(Vec<(u8, StakeAnnouncement)>),
    /// Result of a key share challenge.
    KeyShares(OperatorIndex, KeyShareCheck),
    /// Numbers of operators whose lock the owner has confirmed as identical.
    Confirmed(BTreeSet<u8>),
    /// Numbers of operators whose tested backup the owner has confirmed.
    ConfirmedBackups(BTreeSet<u8>),
    /// Numbers of operators that wait for this one to take part in a change of the cluster.
    ChangeRequests(BTreeSet<u8>),
    /// Programs and surroundings of the operators' nodes that the owner has typed in.
    Described(Descriptions),
    /// A validator client has the key shares of this operator.
    HasValidatorClient,
    /// Operators that keep signing attestations without their selection proofs.
    WithoutSelections(BTreeSet<ShareIndex>),
    /// Votes that the charter allows to be late or missing. `None`: no charter applies.
    Budget(Option<BudgetStatus>),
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
    /// The operator's program does not support challenges.
    Unable,
}
