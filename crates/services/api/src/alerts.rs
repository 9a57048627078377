//! Alerts, which tell the node's owner about problems.
//!
//! An alert covers a problem from its start to its end, so a hundred missed duties make one alert
//! and not a hundred. `hearth-status` decides when an alert starts and ends, and writes its text.
//! Code that sends notifications uses [`AlertDiff`] to find out what has changed.
//!
//! Terms used here:
//!
//! - The *owner* is the person who runs this node. In the SSV alerts, a field named `owner` is the
//!   account that registered the validators.
//! - A *seat* is an operator's place in a cluster, and is identified by the operator's number.
//! - A *committee* is a group of SSV operators that run validators together.
//! - A *shared stake* is one that the operators fund together through a Safe multisig.
//! - *Gloas* is the network upgrade after Electra and Fulu.

mod diff;

use hearth_types::ClusterId;
use serde::{Deserialize, Serialize};

use crate::beacons::{AddressProblem, BeaconExcuse, BeaconState, UnexpectedResponse};
use crate::builders::BuilderCount;
use crate::channels::ChannelKind;
use crate::clients::ClientExit;
use crate::incidents::UnavailableFeature;
use crate::runbook::RunbookStep;

pub use crate::severity::Severity;
pub use diff::{AlertChange, AlertDiff, QuietPolicy};

/// Problem that the owner should know about.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Alert {
    /// Kind of the alert, with its data.
    pub kind: AlertKind,
    /// The affected cluster, or `None` if the alert concerns the whole node.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Severity of the alert.
    pub severity: Severity,
    /// When the problem began, which can be before the alert was raised.
    pub since_ms: u64,
    /// When the problem went away, if the alert is being kept until it's clear that the problem
    /// won't return. Such an alert doesn't affect the node's health.
    pub recovering_since_ms: Option<u64>,
    /// When the alert ended; `None` while it lasts.
    pub resolved_ms: Option<u64>,
    /// Summary in a few words without a full stop.
    pub title: String,
    /// Description of the problem and its effect on the stake.
    pub text: String,
    /// Suggested action for the owner; `None` if there is none.
    pub action: Option<String>,
    /// Explains when alerts of this kind start and end.
    pub why: String,
    /// Set if the owner has snoozed or muted the alert. The alert engine doesn't fill this in.
    pub rests: Option<Suppression>,
    /// Troubleshooting steps, at most [`MAX_STEPS`]. Set for current alerts.
    #[serde(default)]
    pub steps: Vec<RunbookStep>,
    /// A sentence on what it costs to leave the problem for later. Set for current alerts.
    #[serde(default)]
    pub waiting: String,
    /// What caused an alert that has ended, in the owner's words. Empty if the owner gave no cause,
    /// and `None` if they haven't been asked yet.
    #[serde(default)]
    pub cause: Option<String>,
}

/// Maximum number of troubleshooting steps for one alert.
pub const MAX_STEPS: usize = 6;
/// Maximum length of [`Alert::cause`], in bytes.
pub const MAX_CAUSE_BYTES: usize = 200;

/// The JSON fields of [`AlertKind`] that say what an alert is about, such as which operator or
/// beacon node. Unlike counts and measurements, they don't change while the alert lasts.
pub(crate) const ALERT_SUBJECT: [&str; 11] = [
    "code",
    "seat",
    "url",
    "channel",
    "folder",
    "at",
    "from",
    "owner",
    "operators",
    "operator",
    "provisional",
];

/// Stores the cause of an alert that has ended. The first three fields identify the alert.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct SetCauseRequest {
    /// The alert's [`Alert::kind`].
    pub kind: AlertKind,
    /// The alert's [`Alert::cluster`].
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// The alert's [`Alert::since_ms`].
    pub since_ms: u64,
    /// The cause in one line. Empty if the owner doesn't want to give one.
    pub cause: String,
}

/// Why an alert is suppressed. A suppressed alert is still shown, but it isn't sent or counted
/// unless it's critical.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Suppression {
    /// The alert was snoozed.
    Snoozed {
        /// End of the snooze.
        until_ms: u64,
    },
    /// All alerts of this kind are muted.
    Muted,
}

/// Snoozes an alert. A restart of the node ends the snooze.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct SnoozeRequest {
    /// The alert's [`Alert::kind`].
    pub kind: AlertKind,
    /// The alert's [`Alert::cluster`].
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// When the snooze ends. `None` ends it immediately.
    pub until_ms: Option<u64>,
}

/// Kinds of alerts, with the data that a translation of their text needs.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum AlertKind {
    /// Too few operators are online, or this node must not sign.
    NotSigning {
        /// Operators that are online.
        here: u8,
        /// Operators needed to sign.
        needed: u8,
        /// Names of the missing operators.
        missing: Vec<String>,
        /// Why this node refuses to sign, if it does.
        reason: Option<String>,
    },
    /// A validator missed several duties in a row, or too many recently.
    DutiesMissed {
        /// Duties missed since the start.
        missed: u32,
        /// The slot of the latest missed proposal, if its block is on chain but its payload isn't.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        lost_payload: Option<u64>,
    },
    /// In a single day, the cluster used a large part of its monthly budget of late or missed
    /// attestations. The budget is set in the charter, the agreement between the operators.
    #[serde(rename = "budget")]
    BudgetUsed {
        /// Attestations that were late or missed within a day, beyond the network's own miss rate.
        used: u32,
        /// How many late or missed attestations the charter allows per month.
        allowed: u32,
    },
    /// An operator is offline.
    #[serde(rename = "operator_dark")]
    OperatorOffline {
        /// Number of the operator.
        seat: u8,
        /// Name of the operator.
        name: String,
        /// Operators that are online.
        here: u8,
        /// Operators needed to sign.
        needed: u8,
    },
    /// An operator is connected but does not sign.
    OperatorNotSigning {
        /// Number of the operator.
        seat: u8,
        /// Name of the operator.
        name: String,
        /// Operators that sign.
        here: u8,
        /// Operators needed to sign.
        needed: u8,
    },
    /// This node was off or asleep while validators had duties.
    NodeAway {
        /// Length of the absence.
        minutes: u64,
        /// Whether the computer slept.
        asleep: bool,
        /// Attestations from that time that aren't on chain.
        missed: u32,
        /// Attestations from that time whose result is unknown.
        unknown: u32,
        /// Epochs from Izar on for which it's unknown whether they had duties.
        #[serde(default)]
        #[cfg_attr(test, ts(as = "Option<u32>", optional))]
        unknown_epochs: u32,
    },
    /// No beacon node can be used.
    NoBeaconNode {
        /// Number of beacon nodes.
        known: u32,
        /// Beacon nodes that do not support the current network upgrade.
        #[serde(default)]
        outdated: u32,
        /// The name of that upgrade, if it's known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        upgrade: Option<String>,
        /// State of the first beacon node.
        #[serde(default)]
        state: BeaconState,
        /// What kind of response came back, if the state is `unexpected_response`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        unexpected: Option<UnexpectedResponse>,
        /// Why the address may not work from where the node runs, if the state is `silent`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        address_problem: Option<AddressProblem>,
        /// Why the outage is less urgent than usual, if it is.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        excuse: Option<BeaconExcuse>,
    },
    /// One beacon node does not work, but another one does.
    BeaconNodeDown {
        /// Address of the beacon node.
        url: String,
        /// Whether it does not support the current network upgrade.
        #[serde(default)]
        outdated: bool,
        /// The name of that upgrade, if it's known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        upgrade: Option<String>,
        /// State of the beacon node.
        #[serde(default)]
        state: BeaconState,
        /// What kind of response came back, if the state is `unexpected_response`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        unexpected: Option<UnexpectedResponse>,
        /// Why the address may not work from where the node runs, if the state is `silent`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        address_problem: Option<AddressProblem>,
    },
    /// A beacon node responds slowly.
    BeaconNodeSlow {
        /// Address of the beacon node.
        url: String,
        /// The response time at which a beacon node counts as slow.
        limit_ms: u64,
    },
    /// No beacon node serves blocks that this node can read, so it wouldn't notice a doppelganger.
    BlocksUnreadable {
        /// Error of the first beacon node.
        error: String,
    },
    /// Messages to an operator are slow.
    PeerSlow {
        /// Number of the operator.
        seat: u8,
        /// Name of the operator.
        name: String,
        /// The round-trip time at which an operator counts as slow.
        limit_ms: u64,
    },
    /// The computer's clock is wrong.
    ClockOff {
        /// True time minus the computer's.
        offset_ms: i64,
    },
    /// The disk is nearly full.
    DiskLow {
        /// Free space.
        free_mib: u64,
        /// Days until the disk is full.
        full_in_days: Option<u32>,
    },
    /// The computer runs on a battery.
    OnBattery {
        /// Minutes until the battery is empty.
        minutes_left: Option<u32>,
    },
    /// Messages through a notification channel are not delivered.
    ChannelFails {
        /// Number of the channel.
        channel: u32,
        /// Kind of the channel.
        kind: ChannelKind,
        /// Target of the channel, without its secret part.
        goes_to: String,
    },
    /// A cluster in the node's data directory isn't running.
    LeftOut {
        /// Name of the cluster's directory.
        folder: String,
        /// The reason, as a sentence without its full stop.
        reason: String,
    },
    /// An operator signed two conflicting messages for one duty.
    #[serde(rename = "contradicted")]
    OperatorEquivocated {
        /// Number of the operator.
        seat: u8,
        /// Name of the operator.
        name: String,
    },
    /// An operator's client is incompatible with this node.
    #[serde(rename = "misfit")]
    IncompatibleVersion {
        /// Number of the operator.
        seat: u8,
        /// Name of the operator.
        name: String,
        /// The reason, as a sentence without its full stop.
        reason: String,
    },
    /// The chain has slashed validators for conflicting signatures.
    Slashed {
        /// Number of slashed validators.
        validators: u32,
    },
    /// Some validators have a different withdrawal address on chain than in the cluster's plan.
    OtherWithdrawalAddress {
        /// Number of affected validators.
        validators: u32,
        /// Address on the chain.
        found: String,
        /// Address in the plan.
        planned: String,
    },
    /// A doppelganger: another client is signing for some validators with their full keys.
    SignedElsewhere {
        /// Number of affected validators.
        validators: u32,
    },
    /// The chain has attestations that no known quorum of an SSV committee has signed.
    Doppelganger {
        /// Number of affected validators.
        validators: u32,
        /// The index of one affected validator, or the start of its public key.
        validator: String,
        /// Whether there is evidence that no quorum signed.
        is_confirmed: bool,
    },
    /// The operators attest to a chain that this node's beacon nodes do not follow.
    OtherChain,
    /// The chain isn't finalizing.
    NoFinality,
    /// Validators are about to exit.
    Leaving {
        /// Number of exiting validators.
        validators: u32,
        /// Whole days until the last exiting validator has no more duties.
        days: u32,
        /// How many of the exits no operator is known to have signed or announced.
        #[serde(default)]
        unsigned: u32,
        /// Names of the operators that have announced one of the exits.
        #[serde(default)]
        announced_by: Vec<String>,
    },
    /// Lido has asked for validators to exit, or the node can't read Lido's requests.
    LidoExit {
        /// Describes the requests, or why they can't be read, in whole sentences.
        reason: String,
    },
    /// Some Lido validators have a fee recipient other than Lido's.
    LidoFees {
        /// The validators and the rule, in whole sentences.
        reason: String,
    },
    /// The withdrawal address has sent a request that this node has not prepared.
    UnannouncedRequest {
        /// The requests in whole sentences.
        reason: String,
        /// IDs of all the requests, including those that `reason` counts but doesn't describe.
        #[serde(default)]
        requests: Vec<String>,
    },
    /// The Safe of a shared stake differs from its plan.
    SafeChanged {
        /// The difference, in whole sentences.
        reason: String,
    },
    /// The Safe of a shared stake has executed a transaction that matches no proposal.
    SafeTransactionUnknown {
        /// Nonce of the latest such transaction.
        nonce: u64,
        /// The transaction, in whole sentences.
        reason: String,
    },
    /// Money has left the Safe of a shared stake without provably reaching its owners.
    SafeShortfall {
        /// The amounts, in whole sentences.
        reason: String,
        /// Whether this member's money is certainly missing.
        certain: bool,
    },
    /// The node cannot read the Safe of a shared stake, so it would not notice a change.
    SafeUnreadable {
        /// The cause, in whole sentences.
        reason: String,
    },
    /// Other operators propose a new fee recipient that this operator hasn't proposed.
    FeesWanted {
        /// The proposed address.
        fee_recipient: String,
        /// Names of the operators that propose it.
        names: Vec<String>,
        /// How many operators must propose the address for it to take effect.
        needed: u8,
    },
    /// Some operators signed proposer preferences whose gas limit or fee recipient differs from
    /// this node's.
    PreferencesConflict {
        /// Names of these operators.
        names: Vec<String>,
        /// What differs, as in the log.
        detail: String,
    },
    /// Shortly before a block, no beacon node had accepted proposer preferences for it.
    PreferencesMissing {
        /// Slot of the latest such block.
        slot: u64,
    },
    /// A block paid an address other than the validator's fee recipient.
    WrongFeeRecipient {
        /// Slot of the latest such block.
        slot: u64,
        /// The address in the block.
        paid: String,
        /// The validator's fee recipient.
        expected: String,
    },
    /// Another operator asks this one to take part in a change of the cluster.
    ChangeRequested {
        /// Number of the operator.
        seat: u8,
        name: String,
    },
    /// A network upgrade is scheduled that this version of Hearth doesn't support.
    NewRules {
        /// Whole days until the upgrade.
        days: u32,
        /// When the upgrade activates.
        #[serde(default)]
        from_ms: u64,
        /// A Hearth release that supports the upgrade, if one is known.
        #[serde(default)]
        release: Option<String>,
        /// Whether the node knows the publisher's newest release.
        #[serde(default)]
        checked: bool,
        /// Only set in alerts from version 0.3.0, which knew Heze from a draft.
        #[serde(default)]
        provisional: bool,
        /// The name of the upgrade, if it's known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        upgrade: Option<String>,
    },
    /// Izar has a date, and validators have neither a finalized registration nor the owner's
    /// decision to let them be exited.
    IzarDeadline {
        /// Number of these validators.
        validators: u32,
        /// When registration closes, if that is known.
        deadline_ms: Option<u64>,
        has_passed: bool,
    },
    /// Validators have `0x00` credentials, so Izar would lock their stake.
    IzarNoAddress {
        /// Number of these validators.
        validators: u32,
    },
    /// Validators have a registration for Izar whose files this node hasn't seen.
    IzarForeignKey {
        /// Number of these validators.
        validators: u32,
        /// The operators who say that they made the registrations. Empty if any is unclaimed.
        names: Vec<String>,
    },
    /// Validators have a new key for Izar, and nobody is known to sign with it.
    IzarNoSigner {
        /// Number of these validators.
        validators: u32,
        /// Why their operators can't sign, in whole sentences.
        reason: String,
        /// Whether the next step is to split the keys among the operators.
        #[serde(default)]
        #[cfg_attr(test, ts(as = "Option<bool>", optional))]
        can_split: bool,
    },
    /// The splits of validators' keys for Izar end soon, and no ready split follows them.
    SplitEnding {
        /// Number of these validators.
        validators: u32,
        /// When the first of them ends.
        until_ms: u64,
    },
    /// Another operator offers splits, and waits for this one to accept them.
    SplitOffered {
        /// Number of the operator.
        seat: u8,
        name: String,
    },
    /// This node lacks the table of a split, and isn't making progress with it.
    SplitTableMissing {
        /// Why the table can't be stored or was discarded, if that's known.
        reason: Option<String>,
    },
    /// The signer can't use its splits, or one of them.
    SplitsUnavailable { reason: String },
    /// The chain has another key for some validators than their splits.
    SplitKeyDiffers {
        /// Number of these validators.
        validators: u32,
    },
    /// The cluster has a ready split, but no recent trial signature was valid.
    SplitTrialFails,
    /// A beacon node built a block that doesn't fit this version's draft of the fork.
    BlockUnfit {
        /// Slot of the latest such block.
        slot: u64,
    },
    /// A registration for Izar was handed to a wallet, and can still be included.
    IzarTransactionPending {
        /// Number of validators with such a transaction.
        validators: u32,
        /// Whether one would replace an earlier registration after the deadline.
        is_late: bool,
    },
    /// Some operators run distributed validator clients that don't support a network upgrade.
    OperatorsNotReady {
        /// Start of the upgrade.
        from_ms: u64,
        /// The name of the upgrade, if it's known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        upgrade: Option<String>,
        /// Operators whose clients don't support it.
        outdated: Vec<String>,
        /// Whether enough operators remain to sign.
        attests: bool,
    },
    /// Some operators run a version of Hearth that can't share all Gloas duties with this one.
    OperatorsOutdated {
        /// Start of Gloas.
        from_ms: u64,
        /// The operators who must update.
        names: Vec<String>,
        /// Whether blocks are affected too, because the cluster includes Charon.
        loses_blocks: bool,
    },
    /// Some operators report another proposer config than the one that this node has.
    ProposerConfigDiffers {
        /// The operators that report this.
        names: Vec<String>,
    },
    /// The proposer config in the cluster's directory can't be used.
    ProposerConfigUnusable {
        /// Why not, as a whole sentence.
        reason: String,
    },
    /// One of this node's Ethereum clients doesn't have a network upgrade, or can't be checked.
    ForkMissing {
        /// Start of the upgrade.
        from_ms: u64,
        /// The name of the upgrade, if it's known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        upgrade: Option<String>,
        /// Says where that date came from and which clients are affected, in whole sentences.
        reason: String,
    },
    /// Other operators report Ethereum clients that lack a network upgrade.
    OperatorsLackFork {
        /// Start of the upgrade.
        from_ms: u64,
        /// The name of the upgrade, if it's known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        upgrade: Option<String>,
        /// The operators that report this.
        names: Vec<String>,
        /// Operators that report nothing.
        unknown: Vec<String>,
    },
    /// The cluster includes Charon, so large self-built blocks need a fast upload from Gloas on.
    LargeBlocksAtRisk {
        /// The operators who run Charon.
        names: Vec<String>,
        /// The upload that the operator who builds a block needs, in Mbit/s.
        #[serde(default)]
        upload_mbit: u32,
    },
    /// The owner uses block builders, but hasn't listed any for use after Gloas activates, or none
    /// is known to have a threshold of operators.
    NoBuilders {
        /// Start of the upgrade.
        from_ms: u64,
        /// The count of the builder that is closest to a threshold. Absent if the owner lists none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        closest: Option<BuilderCount>,
    },
    /// An operator is reachable only through a relay.
    RelayOnly {
        /// Number of the operator.
        seat: u8,
        /// Name of the operator.
        name: String,
    },
    /// The node exited unexpectedly and was restarted.
    NodeExited {
        /// Local time of the exit, such as `14:03`.
        at: String,
        /// The cause as a sentence without its full stop, if it is known.
        reason: Option<String>,
    },
    /// The node exited unexpectedly several times within an hour.
    NodeKeepsExiting {
        /// Number of unexpected exits.
        times: u32,
        /// Local time of the latest exit.
        latest: String,
        /// The cause of the latest exit, if it is known.
        reason: Option<String>,
    },
    /// Some of the node's background tasks failed within the last hour, and are being restarted.
    TaskRestarted {
        /// Names of these tasks.
        tasks: Vec<String>,
    },
    /// The notification channels cannot be read, so no alert is sent.
    AlertsNotSent {
        /// The cause as a sentence without its full stop.
        reason: String,
    },
    /// The node can't open its local socket, so the app and the command line can't connect.
    LocalSocketFailed {
        /// The cause as a sentence without its full stop.
        reason: String,
    },
    /// Features that duties don't need, such as metrics, can't start.
    FeatureUnavailable {
        /// These features, each with the cause.
        features: Vec<UnavailableFeature>,
    },
    /// The signer isn't running in a separate process, so the key shares are in the process that
    /// talks to the network.
    SignerInNode {
        /// The cause as a sentence without its full stop.
        reason: String,
    },
    /// The node takes unusually long to start.
    SlowStart {
        /// The current startup step, worded to follow "Starting: …".
        waiting_for: String,
    },
    /// Unknown computers keep connecting, and the node rejects them.
    ConnectionFlood {
        /// Address from which most of them connect, if there is one.
        address: Option<String>,
    },
    /// The balance that pays some validators' SSV operators is running out.
    SsvBalanceLow {
        /// Account that registered them.
        owner: String,
        /// Numbers of their operators, such as `12, 220, 221, 223`.
        operators: String,
        /// Whole days until they can be liquidated.
        days: u32,
    },
    /// Validators in SSV Network were liquidated, so their operators have stopped.
    SsvLiquidated {
        /// Account that registered them.
        owner: String,
        /// Numbers of their operators.
        operators: String,
        /// Number of validators.
        validators: u32,
    },
    /// Validators were removed from SSV Network within a day.
    SsvRemoved {
        /// Account that had registered them.
        owner: String,
        /// Numbers of their operators.
        operators: String,
        /// Number of validators.
        validators: u32,
    },
    /// Validators are missing attestations, although their SSV operators are being paid.
    SsvMisses {
        /// Account that has registered them.
        owner: String,
        /// Number of validators.
        validators: u32,
    },
    /// Validators are still registered on SSV Network after Izar, so their owner pays for nothing.
    SsvAfterIzar {
        /// Account that has registered them.
        owner: String,
        /// Number of validators.
        validators: u32,
    },
    /// Validators were registered in a contract that SSV has retired.
    SsvContractReplaced {
        /// Account that had registered them.
        owner: String,
        /// Number of validators.
        validators: u32,
    },
    /// SSV operators are ignoring registered validators that their owner is paying for.
    SsvIgnored {
        /// Account that has registered them.
        owner: String,
        /// Number of validators.
        validators: u32,
        /// Why the first of these validators is ignored, as a sentence without its full stop.
        reason: String,
    },
    /// This node is an SSV operator, and can't read the SSV registry.
    SsvRegistry {
        /// The cause as a sentence without its full stop.
        reason: String,
    },
    /// A key share of one of the owner's validators has also been registered on SSV Network for a
    /// different validator.
    SsvCopied {
        /// Number of these validators.
        validators: u32,
        /// The abbreviated public key of the validator that is most at risk.
        validator: String,
        /// Whether that validator could be slashed or miss duties as things stand.
        acute: bool,
    },
    /// This node is an SSV operator, and isn't signing for some validators that are registered with
    /// it.
    SsvLeftOut {
        /// Number of these validators.
        validators: u32,
    },
    /// This node's SSV operator isn't signing in any of its committees, although its registry,
    /// peers and signer all seem to work.
    SsvCommitteesFail,
    /// The node can't check whether the owner's key shares have been copied on SSV Network.
    SsvCopiesUnknown {
        /// The cause as a sentence without its full stop.
        reason: String,
    },
    /// An SSV operator that ran some of the validators has left SSV Network.
    SsvOperatorLeft {
        /// Number of the operator.
        operator: u64,
        /// The name that the operator claims in SSV's directory.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        name: Option<String>,
        /// Whether any validator is left with too few operators to sign.
        too_few: bool,
    },
    /// An SSV operator that runs some of the validators has announced a new fee.
    SsvFeeAnnounced {
        /// Number of the operator.
        operator: u64,
        /// The name that the operator claims in SSV's directory.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        name: Option<String>,
        /// The current yearly fee per 32 ETH of stake, in ETH.
        current: String,
        /// The announced fee, in the same unit.
        announced: String,
    },
    /// The node can't read the state of the SSV validators that it monitors.
    SsvUnknown {
        /// The cause as a sentence without its full stop.
        reason: String,
    },
    /// The node doesn't know yet whether any of the cluster's validators also run on SSV Network.
    SsvUnread,
    /// A client that Hearth runs cannot be installed or started.
    ClientFails {
        /// The problem in whole sentences.
        reason: String,
        /// How the client exited, if the problem is that it keeps exiting.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        exit: Option<ClientExit>,
    },
    /// The Ethereum clients that Hearth runs are running out of disk space.
    ClientsDisk {
        /// The problem in whole sentences.
        reason: String,
    },
    /// Another user can replace the folder of the clients that Hearth runs.
    ClientsExposed {
        /// The folder and the remedy, in whole sentences.
        reason: String,
    },
    /// Other providers don't confirm the state that the beacon node used for checkpoint sync.
    CheckpointUnconfirmed {
        /// The problem in whole sentences.
        reason: String,
    },
    /// One of the Ethereum clients that Hearth runs needs a different version.
    ClientVersion {
        /// The problem in whole sentences.
        reason: String,
    },
    /// A Hearth update failed, and was rolled back to the previous version.
    UpdateUndone {
        /// Version that failed.
        version: String,
        /// Description of the failure, as a sentence.
        reason: String,
    },
}

impl AlertKind {
    /// Whether the alert is about something that happened, rather than an ongoing state. The end of
    /// such an alert isn't reported.
    pub const fn is_event(&self) -> bool {
        matches!(
            self,
            Self::NodeExited { .. } | Self::NodeKeepsExiting { .. } | Self::NodeAway { .. }
        )
    }

    /// The kind's name in JSON, such as `relay_only`.
    pub fn code(&self) -> String {
        let kind = serde_json::to_value(self).unwrap_or_default();
        kind.get("code").and_then(serde_json::Value::as_str).unwrap_or_default().to_owned()
    }

    /// The command that shows the troubleshooting steps for this kind of alert.
    pub fn fix_command(&self) -> String {
        format!("hearth alerts fix {}", self.code())
    }

    /// Returns a string that says what the alert is about: its `ALERT_SUBJECT` fields and its
    /// cluster. The string stays the same while the alert lasts.
    pub fn subject(&self, cluster: Option<ClusterId>) -> String {
        let kind = serde_json::to_value(self).unwrap_or_default();
        let mut about = Vec::from_iter(
            ALERT_SUBJECT.map(|field| kind.get(field).map(ToString::to_string).unwrap_or_default()),
        );
        // Stored alerts are identified by this string, so a later field only counts where it's set.
        about.pop_if(|provisional| provisional != "true");
        let cluster = cluster.map(|cluster| cluster.to_string()).unwrap_or_default();
        format!("{}/{cluster}", about.join("/"))
    }
}

impl Alert {
    /// Identifies the alert by its subject and start time. For an event, the start time is left
    /// out, so that the key stays the same after the node restarts.
    pub fn key(&self) -> String {
        let since_ms = if self.kind.is_event() { 0 } else { self.since_ms };
        format!("{}/{since_ms}", self.kind.subject(self.cluster))
    }

    /// Returns a copy for storing on disk, without `steps` and `waiting`. Those are derived from
    /// the node's current state.
    pub fn without_steps(&self) -> Self {
        Self { steps: Vec::new(), waiting: String::new(), ..self.clone() }
    }

    /// Whether the alert is suppressed. Critical alerts never are.
    pub fn is_resting(&self) -> bool {
        self.rests.is_some() && self.severity < Severity::Critical
    }

    /// Whether the alert counts toward the node's health: the problem is still there, and the alert
    /// is neither suppressed nor merely informational.
    pub fn is_open(&self) -> bool {
        self.resolved_ms.or(self.recovering_since_ms).is_none()
            && !self.is_resting()
            && self.severity > Severity::Info
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subject_is_the_one_that_earlier_versions_stored() {
        let fork = |provisional| AlertKind::NewRules {
            days: 1,
            from_ms: 1,
            release: None,
            checked: false,
            provisional,
            upgrade: None,
        };
        assert_eq!(AlertKind::OtherChain.subject(None), r#""other_chain"//////////"#);
        assert_eq!(fork(false).subject(None), r#""new_rules"//////////"#);
        assert_ne!(fork(true).subject(None), fork(false).subject(None));
    }
}
