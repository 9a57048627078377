//! What the workflow asks of its caller in order to sign after Izar.
//!
//! Each operator then holds a share of a *split*, which is a range of the validator's leanXMSS key.
//! After the decision, the operators exchange *parts* in two rounds. Those of the second combine
//! into the signature.

use hearth_duties::NoSignature;
use hearth_types::{Duty, IzarDuty, RandaoReveal, ValidatorPubkey, ValidatorSignature};
use hearth_xmss::split::Parts;

use crate::DecisionProof;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SigningRound {
    First,
    Second,
}

/// One operator's message in one round of a signature. Nobody can check it alone.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SignatureParts {
    pub duty: Duty,
    pub validator: ValidatorPubkey,
    pub round: SigningRound,
    pub bytes: Vec<u8>,
}

/// Work for the split that signs for a validator in the duty's epoch. Each gets one [`SplitReply`].
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SplitRequest {
    pub duty: Duty,
    pub validator: ValidatorPubkey,
    pub step: SplitStep,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum SplitStep {
    /// Have the signer compute the RANDAO reveal for the duty's slot.
    Reveal,
    /// Have the signer use the duty's leaf for this decided message, and store the proof.
    FirstRound(Box<IzarDuty>, Option<DecisionProof>),
    /// Have the signer continue with these messages of the first round.
    SecondRound(Box<IzarDuty>, Parts),
    /// Combine these messages of the second round with the table. This needs no signer.
    Combine(Box<IzarDuty>, Parts),
}

#[derive(Clone, Debug)]
pub struct SplitReply {
    pub duty: Duty,
    pub validator: ValidatorPubkey,
    pub outcome: SplitOutcome,
}

#[derive(Clone, Debug)]
pub enum SplitOutcome {
    Revealed(RandaoReveal),
    /// This operator's message for a round.
    Parts(SigningRound, Vec<u8>),
    /// No quorum's messages of the first round fit together. More of them may still help.
    NoQuorum,
    /// The signer did nothing.
    Refused(NoSignature),
    /// A verified signature, or why there is none.
    Combined(Result<ValidatorSignature, String>),
}
