//! Broken rules, and the operator that broke them.

use thiserror::Error;

use crate::operators::OperatorId;

/// Operator that broke a rule of the ceremony. The ceremony ends for all, and the next one has new
/// randomness.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
#[error("operator {operator} {rule}")]
pub struct Violation {
    pub operator: OperatorId,
    /// The broken rule.
    pub rule: Rule,
}

/// Rule of a ceremony. Completes the sentence "operator 3 …".
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum Rule {
    /// The operator refused a request, with this reason.
    #[error("refused the request: {0}")]
    Refused(String),
    /// The operator has a version whose messages have another meaning.
    #[error("has version {0} of the protocol, but 3.1 is needed. Ask it to update, or choose another operator")]
    Version(String),
    /// The operator has another number than expected.
    #[error("reports the number {0}. Check its address")]
    OtherNumber(u64),
    /// The operator reports that its part failed.
    #[error("could not finish its part")]
    Failed,
    /// There is no message from the operator.
    #[error("sent no message")]
    Missing,
    /// The message has another form.
    #[error("sent a message that does not follow the protocol")]
    Unreadable,
    /// The operator key did not sign the message.
    #[error("did not sign its message with its operator key. Check its address and public key")]
    Signature,
    /// The message is for another ceremony.
    #[error("answered for another ceremony")]
    OtherCeremony,
    /// The message belongs to another step.
    #[error("answered with a message of another step")]
    OtherStep,
    /// The key for the run is invalid.
    #[error("sent an invalid key for the ceremony")]
    RunKey,
    /// The key for the run is that of another operator.
    #[error("sent the ceremony key of another operator")]
    RepeatedKey,
    /// The commitments to the existing key are wrong.
    #[error("sent wrong commitments to the existing validator key")]
    Commitments,
    /// The deals are for another run or dealer.
    #[error("dealt key shares for another ceremony")]
    OtherRun,
    /// The key for the run did not sign the deals.
    #[error("did not sign its deals")]
    DealSignature,
    /// The degree of the polynomial does not fit the threshold.
    #[error("sent {found} commitments for a threshold of {wanted}")]
    Degree {
        /// Number of commitments.
        found: usize,
        /// Threshold.
        wanted: usize,
    },
    /// An operator got no deal, or more than one.
    #[error("did not deal one key share to each operator")]
    Receivers,
    /// The dealer did not deal its existing key share.
    #[error("dealt from another key share than its own")]
    OldShare,
    /// A dealt key share does not open or does not match the commitments.
    #[error("dealt a wrong key share")]
    Share,
    /// The operator complains about the deal of another one.
    #[error("reports a wrong key share from operator {0}. One of the two is faulty")]
    Complaint(OperatorId),
    /// The validator key differs from the one that the deals give.
    #[error("computed another validator key")]
    ValidatorKey,
    /// The public key of the key share differs from the one that the deals give.
    #[error("has another key share than it should have")]
    PublicShare,
    /// The proof is for another owner.
    #[error("signed a proof for another owner")]
    Owner,
    /// The operator key did not sign the proof, or the proof has no key share.
    #[error("sent an invalid proof of its key share")]
    Proof,
    /// The key share did not sign the requested deposit.
    #[error("did not sign the requested deposit")]
    DepositSignature,
    /// The key share did not sign the requested owner and nonce.
    #[error("did not sign the requested owner and nonce")]
    OwnerSignature,
}

impl Rule {
    /// Violation of this rule by an operator.
    pub(super) fn by(self, operator: OperatorId) -> Violation {
        Violation { operator, rule: self }
    }
}
