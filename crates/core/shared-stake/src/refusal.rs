//! The reasons why the rules of a shared stake refuse a payment into the members' Safe, a signature
//! or an execution, and the message that the user sees for each.

use std::fmt;

use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{ExecutionAddress, Wei};

use crate::contracts::Contract;
use crate::plan::PlanError;
use crate::proposal::MAX_EXIT_FEE;
use crate::safe_change::SafeChanges;

/// The first rule that failed. `Display` gives the message for the user.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Refusal {
    Plan(PlanError),
    /// One of Safe's contracts is missing from the chain, or has unexpected code.
    Contract(Contract),
    /// The Safe was changed outside Hearth.
    Changed(SafeChanges),
    /// The fee for a forced exit is above [`MAX_EXIT_FEE`].
    FeeTooHigh,

    // The chain and the Safe.
    WrongChain,
    /// The execution client can't provide the Safe's state and logs at a finalized block.
    NoFinalState,
    /// The execution client's response is older than the stored history, or its finalized state is
    /// ahead of its own head.
    ClientBehind,
    NotCreated,
    AlreadyCreated,
    /// The wallet `old` was replaced, and this node's member hasn't confirmed the new one yet.
    WalletUnconfirmed {
        old: ExecutionAddress,
    },
    /// The pasted address isn't a new owner of the Safe.
    NoNewOwner,
    /// The Safe's last transaction isn't finalized yet.
    ExecutionNotFinal,

    // The stake.
    /// A beacon node isn't responding, or the beacon nodes disagree about the validator.
    StakeUnknown,
    /// The validator's withdrawal address isn't the Safe.
    WrongWithdrawalAddress,
    StakeComplete,
    StakeIncomplete,
    /// An earlier deposit isn't finalized, or not all beacon nodes show it yet.
    DepositNotFinal,
    /// A forced exit needs a validator that is active and not already exiting.
    NotActive,

    // Payments and deposits.
    /// This many members haven't verified their wallets yet.
    TrialsMissing {
        count: usize,
    },
    OwnWalletUnknown,
    AlreadyPaid,
    /// The member's wallet was given a payment that hasn't appeared in a finalized block yet.
    PaymentPending,
    /// A payment is in a block that isn't finalized yet.
    PaymentNotFinal,
    /// The Safe lacks this much for its deposits.
    NotFunded {
        wei: Wei,
    },
    /// The validator needs a different amount than the proposed deposit.
    WrongDepositAmount,

    // Transfers.
    NothingToRefund,
    NothingToPayOut,
    /// The node can't prove that a proportional payout would be fair.
    SettlementNeeded,
    /// The Safe holds this much from unknown senders, and the member must first say who sent it.
    AssignmentNeeded {
        wei: Wei,
    },
    /// The proposal credits a member with money from an unknown sender, and the signer hasn't
    /// confirmed that.
    AssignmentUnconfirmed,
    /// The proposal sends a member more than they are owed.
    AboveDue,
    WrongRecipient {
        to: ExecutionAddress,
    },
    ReserveEmpty,
    ReserveNotCreated,
    /// The member's reserve (the second Safe that holds money for them) has unknown code, or the
    /// shared Safe can no longer control it alone.
    ReserveChanged,

    // Wallets.
    NotMember,
    /// The address is already in use, for example as another member's wallet.
    WalletTaken,
    /// The replacement isn't for the member that the user named.
    OtherMemberReplaced,
    /// The new wallet hasn't signed the test message.
    NewWalletUnverified,
    /// The signer hasn't entered the same new wallet as the proposal has.
    NewWalletUnconfirmed,

    // Proposals and signatures.
    /// The transaction doesn't match the members' plan.
    PlanMismatch,
    /// The proposal isn't for the Safe's next transaction.
    WrongNonce,
    UnknownProposal,
    /// No member has signed the message for this Safe.
    NotSigned,
    WrongSigner {
        expected: ExecutionAddress,
    },
    /// The member hasn't confirmed a check that the node can't make for them.
    RequiredCheckUnconfirmed,
    AlreadySigned,
    /// The wallet has reached [`crate::MAX_PROPOSALS_PER_SIGNER`] for this nonce.
    TooManyProposals,
    SignaturesMissing {
        count: usize,
    },
    /// The pasted text contains no complete proposal or test message.
    Unreadable,
}

pub(crate) fn require(holds: bool, otherwise: Refusal) -> Result<(), Refusal> {
    if holds { Ok(()) } else { Err(otherwise) }
}

impl std::error::Error for Refusal {}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::Plan(error) => error.to_string(),
            Self::Contract(contract) => text!("shared.rule.contract", name = contract.name()),
            Self::Changed(change) => text!("shared.rule.changed", change),
            Self::FeeTooHigh => text!("shared.rule.feeTooHigh", amount = MAX_EXIT_FEE.format_eth()),
            Self::WrongChain => text!("shared.rule.otherChain"),
            Self::NoFinalState => text!("shared.rule.noFinalState"),
            Self::ClientBehind => text!("shared.rule.clientBehind"),
            Self::NotCreated => text!("shared.rule.notCreated"),
            Self::AlreadyCreated => text!("shared.rule.alreadyCreated"),
            Self::WalletUnconfirmed { old } => {
                text!("shared.rule.walletUnconfirmed", old = checksum_address(old))
            }
            Self::NoNewOwner => text!("shared.rule.noNewOwner"),
            Self::ExecutionNotFinal => text!("shared.rule.executionNotFinal"),
            Self::StakeUnknown => text!("shared.rule.stakeUnknown"),
            Self::WrongWithdrawalAddress => text!("shared.rule.stakeElsewhere"),
            Self::StakeComplete => text!("shared.rule.stakeComplete"),
            Self::StakeIncomplete => text!("shared.rule.stakeIncomplete"),
            Self::DepositNotFinal => text!("shared.rule.depositNotFinal"),
            Self::NotActive => text!("shared.rule.notActive"),
            Self::TrialsMissing { count } => text!("shared.rule.trialsMissing", n = count),
            Self::OwnWalletUnknown => text!("shared.rule.ownWalletUnknown"),
            Self::AlreadyPaid => text!("shared.rule.alreadyPaid"),
            Self::PaymentPending => text!("shared.rule.paymentOnItsWay"),
            Self::PaymentNotFinal => text!("shared.rule.paymentNotFinal"),
            Self::NotFunded { wei } => text!("shared.rule.notFunded", amount = wei.format_eth()),
            Self::WrongDepositAmount => text!("shared.rule.otherDeposit"),
            Self::NothingToRefund => text!("shared.rule.nothingToRefund"),
            Self::NothingToPayOut => text!("shared.rule.nothingToPayOut"),
            Self::SettlementNeeded => text!("shared.rule.settlementNeeded"),
            Self::AssignmentNeeded { wei } => {
                text!("shared.rule.assignmentNeeded", amount = wei.format_eth())
            }
            Self::AssignmentUnconfirmed => text!("shared.rule.assignmentUnconfirmed"),
            Self::AboveDue => text!("shared.rule.aboveDue"),
            Self::WrongRecipient { to } => {
                text!("shared.rule.otherRecipient", to = checksum_address(to))
            }
            Self::ReserveEmpty => text!("shared.rule.reserveEmpty"),
            Self::ReserveNotCreated => text!("shared.rule.reserveNotCreated"),
            Self::ReserveChanged => text!("shared.rule.reserveChanged"),
            Self::NotMember => text!("shared.rule.notMember"),
            Self::WalletTaken => text!("shared.rule.walletTaken"),
            Self::OtherMemberReplaced => text!("shared.rule.otherMemberReplaced"),
            Self::NewWalletUnverified => text!("shared.rule.newWalletUntried"),
            Self::NewWalletUnconfirmed => text!("shared.rule.newWalletUnconfirmed"),
            Self::PlanMismatch => text!("shared.rule.notOfPlan"),
            Self::WrongNonce => text!("shared.rule.otherNonce"),
            Self::UnknownProposal => text!("shared.rule.unknownProposal"),
            Self::NotSigned => text!("shared.rule.notSigned"),
            Self::WrongSigner { expected } => {
                text!("shared.rule.otherSigner", expected = checksum_address(expected))
            }
            Self::RequiredCheckUnconfirmed => text!("shared.rule.doubtUnresolved"),
            Self::AlreadySigned => text!("shared.rule.alreadySigned"),
            Self::TooManyProposals => text!("shared.rule.tooManyProposals"),
            Self::SignaturesMissing { count } => text!("shared.rule.signaturesMissing", n = count),
            Self::Unreadable => text!("shared.rule.unreadable"),
        })
    }
}
