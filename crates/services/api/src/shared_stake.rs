//! A shared stake: one that a cluster's operators fund together through a Safe multisig. The rules
//! are in `hearth-shared-stake`.
//!
//! - A *member* is an operator whose wallet contributes to the stake. Their *part* is their
//!   contribution to the 32 ETH.
//! - A *position* is a member's place in the plan, counted from 0. It stays the same if their
//!   wallet is replaced.
//! - A *proposal* is a Safe transaction that the members are asked to sign.
//! - A *trial* is a Safe transaction that can never run. A member signs it to prove that they
//!   control their wallet.
//! - A member's *reserve* is a second Safe, which holds their money when it can't or shouldn't go
//!   to their wallet.
//!
//! Amounts that end in `_wei` are decimal numbers, and addresses are checksummed.

use hearth_types::{ClusterId, Gwei, MemberIndex, Root, Wei};
use serde::{Deserialize, Serialize};

use crate::alerts::Severity;
use crate::deposit::DepositCheck;
use crate::earnings::Coin;
use crate::sheet::TransactionSheet;
use crate::wallet::{SafeMessage, Transaction, WalletResult};

/// Requests the shared stake of a cluster. The node reads the Safe first.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SharedStakeRequest {
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
}

/// A shared stake, as of the last read of its Safe.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct SharedStakeView {
    /// The plan as text. With [`SharedObstacleKind::NoPlan`], this and all the lists are empty.
    pub plan: String,
    pub chain_id: u64,
    /// Address of the Safe.
    pub safe: String,
    /// Public key of the validator.
    pub validator: String,
    /// How many wallets must sign a Safe transaction.
    pub threshold: u8,
    /// The risk of that threshold, in whole sentences.
    pub risk: String,
    pub step: SharedStep,
    /// The state or the next step, in one sentence.
    pub headline: String,
    /// The sentences below the headline.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub detail: Option<String>,
    pub obstacle: Option<SharedObstacle>,
    /// The Safe's latest transaction that matches no known proposal. It's reported for a week.
    pub unknown_transaction: Option<UnknownTransaction>,
    /// Whether the Safe's last transaction isn't finalized yet. Until it is, nothing is signed
    /// except a forced exit.
    pub settling: bool,
    /// Balance of the Safe. `None` until it is read.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub balance_wei: Option<Wei>,
    /// Money of unknown origin, which can be assigned to a member if the signers confirm it. `None`
    /// if there is none.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub unknown_origin_wei: Option<Wei>,
    /// Whether this member should say how much of that money they sent, with
    /// [`SharedChange::Claim`].
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(optional, as = "Option<bool>"))]
    pub asks_for_claim: bool,
    /// How much of that money this member says they sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional, as = "Option<String>"))]
    pub claimed_wei: Option<Wei>,
    /// Whether all payments were refunded before the stake was complete.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(optional, as = "Option<bool>"))]
    pub refunded: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub shortfall: Option<SharedShortfall>,
    /// The members, ordered by position.
    pub members: Vec<SharedMember>,
    /// This member's pending payment, until it's in a block. No other payment can be made
    /// meanwhile.
    pub payment: Option<SharedPayment>,
    /// Proposals for the Safe's next transaction. Only one of them can run.
    pub proposals: Vec<SharedProposal>,
    /// Whether this member can begin each [`SharedKind`] of action.
    pub offers: Vec<SharedOffer>,
    /// Whether enough wallets have signed a forced exit.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(optional, as = "Option<bool>"))]
    pub exit_agreed: bool,
    /// The trial that a new wallet has signed on this node, as text to pass to the member who
    /// proposes the replacement.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub new_wallet_trial: Option<String>,
    /// The Safe's latest transactions, newest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(optional, as = "Option<Vec<SharedReceipt>>"))]
    pub history: Vec<SharedReceipt>,
    /// Whether the Safe has executed more transactions than `history` lists.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(optional, as = "Option<bool>"))]
    pub history_is_partial: bool,
    /// Time of the newest execution or member's payment that is in a block, but isn't finalized
    /// yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub finalizing_since_ms: Option<u64>,
    /// Estimated network fee for sending a payout now. `None`: unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional, as = "Option<String>"))]
    pub payout_fee_wei: Option<Wei>,
    /// Whether the validator has exited, and the node has verified that the members received
    /// everything.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(optional, as = "Option<bool>"))]
    pub stake_returned: bool,
}

impl SharedStakeView {
    /// The headline, followed by the sentences below it.
    pub fn summary(&self) -> String {
        match &self.detail {
            Some(detail) => format!("{} {detail}", self.headline),
            None => self.headline.clone(),
        }
    }

    /// The member who owns this node.
    pub fn own(&self) -> Option<&SharedMember> {
        self.members.iter().find(|member| member.own)
    }

    /// Whether this member can begin an action of this kind.
    pub fn allows(&self, kind: SharedKind) -> bool {
        self.offers.iter().any(|offer| offer.kind == kind && offer.refusal.is_none())
    }
}

/// Rounds an amount that the Safe pays to members in the same way as the app's pages do.
pub fn rounded_transfer(wei: Wei) -> String {
    Coin::default().amount(wei.to_gwei_floor().get())
}

/// A transaction that the Safe has executed.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SharedReceipt {
    /// The Safe's own hash, as in [`SharedProposal::hash`].
    #[cfg_attr(test, ts(type = "string"))]
    pub hash: Root,
    /// `None`: no proposal on this node explains it.
    pub kind: Option<SharedKind>,
    /// The total that was transferred or deposited, including to addresses outside the plan. `None`
    /// if it's nothing or unknown.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub amount_wei: Option<Wei>,
    /// Its transfers to members.
    pub transfers: Vec<SharedTransfer>,
    pub block: u64,
    pub is_final: bool,
    /// Time of the block. `None`: the execution client hasn't returned it.
    pub at_ms: Option<u64>,
    /// The Ethereum transaction hash, as a block explorer lists it. `None` if the execution client
    /// hasn't returned it.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub transaction: Option<Root>,
}

/// Progress of a shared stake, in order.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum SharedStep {
    /// Each member proves their wallet.
    #[default]
    Trial,
    /// Anyone creates the Safe.
    Create,
    /// Each member pays their part.
    Pay,
    /// The Safe makes both deposits.
    Deposit,
    /// The whole stake is finalized, so payouts are possible.
    Staking,
    /// The validator has exited. Payouts are still possible.
    Exited,
}

/// A problem that blocks a shared stake.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SharedObstacle {
    pub kind: SharedObstacleKind,
    /// The problem and its remedy, in whole sentences.
    pub reason: String,
}

/// The kind of a [`SharedObstacle`].
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum SharedObstacleKind {
    /// The Safe was changed outside of Hearth.
    Changed,
    /// A wallet was replaced, and this member has to confirm the new one.
    NewWallet,
    /// The last read of the Safe failed, so the amounts are from an earlier one.
    Unreadable,
    /// The network is not allowed, or lacks Safe's contracts.
    Unsupported,
    /// The file of the plan is lost or damaged.
    NoPlan,
}

/// Transaction of the Safe that no known proposal explains.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct UnknownTransaction {
    pub nonce: u64,
    /// In whole sentences.
    pub reason: String,
}

/// Money that has left the Safe without provably reaching its owners.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct SharedShortfall {
    /// What this member is due, but the Safe no longer covers.
    #[cfg_attr(test, ts(type = "string"))]
    pub missing_wei: Wei,
    /// The money, across all members, that this node can't verify either way.
    #[cfg_attr(test, ts(type = "string"))]
    pub unverified_wei: Wei,
    /// In whole sentences.
    pub reason: String,
    /// Severity of its alert. `None` after [`SharedChange::Acknowledge`].
    pub alert: Option<Severity>,
}

/// A member and their money. An amount that is `None` is unknown.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct SharedMember {
    #[cfg_attr(test, ts(type = "number"))]
    pub position: MemberIndex,
    /// The wallet that this node has confirmed.
    pub wallet: String,
    /// A different wallet that the Safe now has at this position. It's abbreviated, because the
    /// user has to paste the full address to confirm it.
    pub wallet_to_confirm: Option<String>,
    /// Number of the operator whose trial this wallet has signed.
    pub operator: Option<u8>,
    /// Name of that operator.
    pub name: Option<String>,
    /// Whether this is the owner of this node.
    pub own: bool,
    /// The member's contribution to the 32 ETH, in Gwei.
    #[cfg_attr(test, ts(type = "string"))]
    pub part: Gwei,
    /// Whether the member's wallet has signed a trial.
    pub has_trial: bool,
    /// Payments minus refunds, including those that aren't finalized.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub paid_wei: Option<Wei>,
    /// Payments above the contribution. They stay in the Safe until they are refunded.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional, as = "Option<String>"))]
    pub overpaid_wei: Option<Wei>,
    /// The member's share of the validator's balance.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub staked_wei: Option<Wei>,
    /// The member's share of the Safe's balance.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub waiting_wei: Option<Wei>,
    /// Sum of all payouts.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub paid_out_wei: Option<Wei>,
    /// Rewards less penalties. It can be negative.
    pub earned_wei: Option<String>,
    /// Address of the Safe that keeps this member's money while their wallet rejects ETH.
    pub reserve: String,
    /// Balance of that reserve. `None`: it has none.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub reserve_wei: Option<Wei>,
    /// Whether the reserve has been created. It must exist before its money can be released.
    pub reserve_exists: bool,
}

/// A payment that the node has prepared and handed to the owner for their wallet.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SharedPayment {
    #[cfg_attr(test, ts(type = "string"))]
    pub amount_wei: Wei,
    pub at_ms: u64,
    pub result: WalletResult,
}

/// Kind of an action that a member can begin. Those from `deposit` on are proposals.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum SharedKind {
    Trial,
    Create,
    Pay,
    Deposit,
    /// Returns all payments.
    Refund,
    /// Returns what members have paid above their parts.
    RefundExcess,
    Payout,
    /// A payout whose amounts the members enter, because the node can't prove a proportional one
    /// fair. Whatever it leaves in the Safe belongs to all members by shares.
    Settlement,
    ForceExit,
    ReplaceWallet,
    /// Pays a reserve to its member.
    Release,
    /// Withdraws all signatures.
    Cancel,
}

/// Whether this member can begin an action. When the action is prepared, the node repeats this
/// check and makes further ones.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SharedOffer {
    pub kind: SharedKind,
    /// Why the action isn't possible, in whole sentences. `None` if it is.
    pub refusal: Option<String>,
}

/// Proposed transaction of the Safe.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SharedProposal {
    /// The Safe's hash of the transaction.
    #[cfg_attr(test, ts(type = "string"))]
    pub hash: Root,
    pub kind: SharedKind,
    /// The purpose in a few words.
    pub title: String,
    /// Positions that have signed.
    #[cfg_attr(test, ts(type = "Array<number>"))]
    pub signed_by: Vec<MemberIndex>,
    /// Positions that have not.
    #[cfg_attr(test, ts(type = "Array<number>"))]
    pub missing: Vec<MemberIndex>,
    /// How many more signatures the proposal needs.
    pub needed: u8,
    /// Whether it is allowed, and lacks this member's signature.
    pub can_sign: bool,
    /// Whether it is allowed, and has enough signatures.
    pub can_execute: bool,
    /// Reason why it is not allowed, in whole sentences.
    pub refusal: Option<String>,
    /// The proposal with its signatures, for [`SharedChange::Import`] on another node.
    pub text: String,
}

/// Checks and explains an action. This takes two calls. The first returns an explanation for the
/// user to read. The second, with `seen` set, checks the action again and returns it for the
/// wallet.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct PrepareSharedRequest {
    #[serde(default)]
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    pub action: SharedAction,
    /// In the second call, [`PrepareSharedReply::hash`] from the first reply.
    #[serde(default)]
    #[cfg_attr(test, ts(type = "string | null"))]
    pub seen: Option<Root>,
    /// Answers to [`PrepareSharedReply::asks`], in the second call.
    #[serde(default)]
    pub confirmations: SharedConfirmations,
    /// Checks for a first deposit that should only warn instead of refusing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(as = "Option<Vec<DepositCheck>>", optional))]
    pub overrides: Vec<DepositCheck>,
}

impl PrepareSharedRequest {
    /// Builds the request for the first call.
    pub fn new(cluster: Option<ClusterId>, action: SharedAction) -> Self {
        Self {
            cluster,
            action,
            seen: None,
            confirmations: SharedConfirmations::default(),
            overrides: Vec::new(),
        }
    }
}

/// Action that needs a wallet.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum SharedAction {
    /// A message that proves a wallet.
    Trial {
        /// A new wallet that will replace a member's. Defaults to this member's current wallet.
        #[serde(default)]
        wallet: Option<String>,
    },
    /// A transaction that creates the Safe.
    Create {
        /// Creates the reserve of this position instead.
        #[serde(default)]
        #[cfg_attr(test, ts(type = "number | null"))]
        reserve: Option<MemberIndex>,
    },
    /// A transaction that pays the rest of this member's contribution.
    Pay,
    /// A message with a new proposal. The others receive it once it is signed.
    Propose { proposal: SharedIntent },
    /// The message of a listed proposal.
    Sign {
        #[cfg_attr(test, ts(type = "string"))]
        hash: Root,
    },
    /// A transaction that executes a listed proposal.
    Execute {
        #[cfg_attr(test, ts(type = "string"))]
        hash: Root,
    },
}

/// What a member wants to propose. The node computes the amounts, except in a settlement.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum SharedIntent {
    Deposit,
    Refund {
        /// Returns only what members have paid above their parts.
        #[serde(default)]
        only_excess: bool,
        /// Owners of the money of unknown origin.
        #[serde(default)]
        assignment: Vec<SharedAssignment>,
        /// Positions whose amounts go to their reserves, as in `Payout`.
        #[serde(default)]
        #[cfg_attr(test, ts(type = "Array<number>"))]
        reserved: Vec<MemberIndex>,
    },
    Payout {
        /// Positions whose amounts go to their reserves. The node adds those whose wallets reject
        /// ETH.
        #[serde(default)]
        #[cfg_attr(test, ts(type = "Array<number>"))]
        reserved: Vec<MemberIndex>,
    },
    Settlement {
        /// What each member gets. A member who isn't listed gets nothing.
        amounts: Vec<SharedAssignment>,
        /// Positions whose amounts go to their reserves, as in `Payout`.
        #[serde(default)]
        #[cfg_attr(test, ts(type = "Array<number>"))]
        reserved: Vec<MemberIndex>,
    },
    ForceExit,
    /// The new wallet must have signed a trial on any member's node.
    ReplaceWallet {
        #[cfg_attr(test, ts(type = "number"))]
        position: MemberIndex,
        wallet: String,
    },
    Release {
        #[cfg_attr(test, ts(type = "number"))]
        position: MemberIndex,
    },
    Cancel,
}

/// An amount that the user says belongs to a member.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct SharedAssignment {
    #[cfg_attr(test, ts(type = "number"))]
    pub position: MemberIndex,
    #[cfg_attr(test, ts(type = "string"))]
    pub amount_wei: Wei,
}

/// Something that no node can check, so each signer has to confirm it personally.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum SharedQuestion {
    /// Needs [`SharedConfirmations::assignment`].
    Assignment { text: String },
    /// Needs [`SharedConfirmations::doubt`].
    Doubt { text: String },
    /// Needs [`SharedConfirmations::wallet`] and [`SharedConfirmations::replaced`].
    Wallet { text: String },
}

/// Answers of a signer.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SharedConfirmations {
    /// Whether the signer confirms that the money of unknown origin is assigned to the right
    /// members.
    pub assignment: bool,
    /// The new wallet's address, as given by its owner.
    pub wallet: Option<String>,
    /// The position of the member who asked for the replacement. The new wallet gets their share.
    #[cfg_attr(test, ts(type = "number | null"))]
    pub replaced: Option<MemberIndex>,
    /// Whether the member has checked a payment, a stake or amounts that the node cannot explain.
    pub doubt: bool,
}

/// Explanation of an action. The second reply has either `transaction` or `message`.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PrepareSharedReply {
    /// Title, effect and warnings.
    pub sheet: TransactionSheet,
    /// Money that goes to members, or the payment of this member to the Safe.
    pub transfers: Vec<SharedTransfer>,
    pub asks: Option<SharedQuestion>,
    /// The proposal being signed or executed, as hex bytes, so that the app can rebuild it.
    pub proposal: Option<String>,
    /// For a message: the domain hash, which is the first hash that a hardware wallet shows.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub domain_hash: Option<Root>,
    /// For a message: the message hash, which is the second hash that a hardware wallet shows.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub message_hash: Option<Root>,
    /// Identifies what the owner has read. For a message it is the Safe's hash, which the wallet
    /// signs.
    #[cfg_attr(test, ts(type = "string"))]
    pub hash: Root,
    pub transaction: Option<Transaction>,
    pub message: Option<SafeMessage>,
    /// Estimated network fee of a transaction, in the first reply. `None`: unknown, or it is only a
    /// message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional, as = "Option<String>"))]
    pub fee_wei: Option<Wei>,
}

/// Transfer to a member, or from one.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SharedTransfer {
    #[cfg_attr(test, ts(type = "number"))]
    pub position: MemberIndex,
    /// The member's display name.
    pub name: String,
    pub to: String,
    #[cfg_attr(test, ts(type = "string"))]
    pub amount_wei: Wei,
    /// Whether `to` is the member's reserve.
    pub reserved: bool,
}

/// Tells the node something about a shared stake.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct ChangeSharedRequest {
    #[serde(default)]
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    pub change: SharedChange,
}

/// Input from the member or their wallet.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum SharedChange {
    /// The wallet's signature of a prepared message.
    Signed {
        /// [`PrepareSharedReply::hash`].
        #[cfg_attr(test, ts(type = "string"))]
        hash: Root,
        /// 65 bytes in hex.
        signature: String,
    },
    /// [`SharedProposal::text`] from another member.
    Import { text: String },
    /// Whether the payment was sent. Other transactions need no report.
    Sent { result: WalletResult },
    /// Confirms a replacement wallet, with its address as given by its owner.
    ConfirmWallet {
        address: String,
        /// That owner's position. The app requires it when the node runs on a server.
        #[serde(default)]
        #[cfg_attr(test, ts(type = "number | null"))]
        replaced: Option<MemberIndex>,
    },
    /// How much of the money of unknown origin this member sent. Zero: none. The node then asks
    /// only for the rest.
    Claim {
        #[cfg_attr(test, ts(type = "string"))]
        amount_wei: Wei,
    },
    /// Ends the alert about [`SharedStakeView::shortfall`], until the shortfall grows.
    Acknowledge,
    /// Discards what execution clients have reported, and reads it again. Payments whose logs have
    /// been pruned become money of unknown origin.
    Reread,
    /// The plan as text, if this node has lost it. The Safe's address authenticates it.
    SetPlan {
        text: String,
        /// This member's wallet.
        #[serde(default)]
        wallet: Option<String>,
    },
}
