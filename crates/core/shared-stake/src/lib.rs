//! The rules for a shared stake: several people fund one validator and share what it earns.
//!
//! The members' money is held by an unmodified Safe 1.4.1 multisig, which is also the validator's
//! withdrawal address and fee recipient. The Safe only counts signatures and doesn't know whose
//! money it holds. So each member's node uses this crate to work that out from the chain, and to
//! decide what its member may pay or sign. The crate has no IO, clock or keys.
//!
//! Terms:
//!
//! - The *plan* lists each member's wallet and *part*, their contribution to the 32 ETH. It
//!   determines the Safe's address.
//! - A *position* is a member's `MemberIndex`: their place in the plan.
//! - A *proposal* is a Safe transaction that the members are asked to sign. An *execution* is one
//!   that the Safe has run.
//! - A *settlement* is a payout whose amounts the members enter themselves.
//! - A *trial* is a Safe transaction that can never run. A member signs it to prove that they
//!   control their wallet.
//! - A member's *reserve* is a second Safe, owned by the shared one. It holds their money when it
//!   shouldn't go to their wallet, for example because that may be stolen.
//! - A *note* is the message in which a node sends its trials and signatures to its peers.
//!
//! ```text
//! without a chain   amount        the fixed amounts, and each member's share of a total
//!                   plan          wallets and parts, allowed networks, and the risk warning
//!                   contracts     Safe's contracts, and the address and creation of a Safe
//!                   abi           their functions and events
//!                   transaction   a Safe transaction: hashes, typed data, execution
//!                   proposal      what members can propose, and its transaction
//!                   settlement    how a transaction says that it is a settlement
//!                   outflow       where any Safe transaction sends money
//!                   roster        the confirmed wallets; checks a transaction against them
//!                   entry, codec  signatures, trials and notes, as bytes and as text
//! input             cluster       what the rules need from the cluster lock and this node
//!                   reading       the Safe, as the execution client shows it
//!                   stake         the validator, as the beacon nodes show it
//! stored            state         all that a node stores, and the steps that change it
//!                   ledger        finalized payments and executions
//!                   pool          trials, and proposals with their signatures
//!                   answers       what the member has claimed or acknowledged
//! decisions         totals        whose money is in the Safe, from the ledger
//!                   rules         what may be paid, signed and executed; each member's account
//!                   safe_change   how a Safe differs from its plan
//!                   refusal       why something is refused, and the message for each reason
//!                   titles        dialog titles for approving and for sending a proposal
//!                   warning       what a member must see or check first
//! ```
//!
//! A node passes each [`Reading`] to [`SharedStake::observe`], then the newest note of each peer to
//! [`SharedStake::receive`]. It stores the state, sends [`SharedStake::note`], and asks
//! [`SharedStake::rules`]. The app needs only a [`Roster`].
//!
//! Invariants:
//!
//! - Only a verified Safe gives a [`Payment`], and only the rules give a [`Signable`] or an
//!   [`Execution`].
//! - Each Safe transaction corresponds to exactly one [`Proposal`], so a peer can't change anything
//!   about a proposal without invalidating its signatures.
//! - A payment counts as a member's own money only once it is finalized, and only as long as the
//!   node knows what every later execution did.
//! - A payout never takes a member's own money, and a deposit takes only their contribution.
//! - A node only proposes a payout if it can explain the Safe's history since the last settlement,
//!   and nobody is behind. Any other payout needs its signer to confirm each amount (ADR 62).
//! - A member's money goes to their confirmed wallet while that is an owner, or to their reserve
//!   (ADR 57).

pub mod abi;
mod amount;
mod answers;
mod cluster;
mod codec;
mod contracts;
mod entry;
mod ledger;
mod outflow;
mod plan;
mod pool;
mod proposal;
mod reading;
mod refusal;
mod roster;
mod rules;
mod safe_change;
mod stake;
mod state;
mod titles;
mod totals;
mod transaction;
mod warning;

pub use amount::{DUST, FIRST_DEPOSIT, STAKE, portion};
pub use answers::Shortfall;
pub use cluster::{Cluster, NodeId, Recover, Validator};
pub use contracts::{
    Contract, FACTORY, FALLBACK_HANDLER_SLOT, GUARD_SLOT, MULTI_SEND, SENTINEL, SINGLETON_SLOT,
    SafeSetup, Singleton, keccak,
};
pub use entry::{Entry, MAX_NOTE_BYTES, Note, Trial};
pub use ledger::UnknownExecution;
pub use plan::{
    FOREIGN_CHAINS, MAX_MEMBERS, Member, Plan, PlanError, check_network, format_risk_warning,
};
pub use pool::MAX_PROPOSALS_PER_SIGNER;
pub use proposal::settlement::split_settlement;
pub use proposal::{Action, Decoded, MAX_EXIT_FEE, Proposal, Transfer, decode_batch};
pub use reading::{
    AccountState, CodeHashes, Event, Finalized, LogCoverage, Reading, SafeState, event_topics,
};
pub use refusal::Refusal;
pub use roster::{CheckedCall, Recipient, Roster};
pub use rules::{
    Account, Accounts, Confirmations, Execution, NewOwner, OpenProposal, ProposalKind, Receipt,
    RefundScope, Request, Review, Rules, Signable, Step, VerifiedSafe,
};
pub use safe_change::{SafeChange, SafeChanges};
pub use stake::{BeaconReading, QueuedDeposit, Stake, ValidatorLifecycle, ValidatorState};
pub use state::{Payment, SharedStake};
pub use transaction::{Operation, SafeId, SafeTransaction, Signature, TRIAL_NONCE};
pub use warning::{RequiredCheck, Warning};
