//! Requests for signatures: messages of a duty, and messages that cannot be slashed.

use hearth_signer::{BlockHeader, NonSlashableMessage, Signer};
use hearth_slashing::{DecisionRecord, SigningRefusal, SlashingDb, StorageError};
use hearth_text::text;
use hearth_types::{
    AttestationData, ChainSpec, Duty, SignatureBytes, UnknownFork, UnsignedAttestation, ValidatorPubkey,
    unsigned_attestation,
};
use serde::{Deserialize, Serialize};

use crate::{HexBytes, Perform, SignerError, SignerState};

/// Message for a key share. Attestations and blocks are complete, so the signed root always belongs to the entry
/// in the signing history.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub enum Message {
    /// An attestation.
    Vote(AttestationData),
    /// A block.
    Block(BlockHeader),
    /// A message that cannot be slashed.
    Free(NonSlashableMessage),
}

/// Proof of the cluster's decision, stored with the resulting signatures.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Decision {
    /// The duty.
    pub duty: Duty,
    /// Not inspected by the signer.
    pub proof: HexBytes,
}

/// Messages of one duty.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct DutyMessages {
    /// Validators and their messages.
    pub messages: Vec<(ValidatorPubkey, Message)>,
    /// The decision, if the cluster agreed on the messages.
    pub decision: Option<Decision>,
}

/// Signs the permitted messages of a duty. The reply has a signature for each message, or the reason why there is
/// none.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Sign(pub DutyMessages);

/// Stores messages that a validator client will sign. The reply has the reason for each refused one.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Permit(pub DutyMessages);

/// Checks attestations and blocks against the signing history. The reply has the refused ones.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Check(pub Vec<(ValidatorPubkey, Message)>);

/// Signs all of these messages, or none.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct SignFree(pub Vec<(ValidatorPubkey, NonSlashableMessage)>);

/// Reason why one message would not be signed.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Refusal {
    /// The validator.
    pub validator: ValidatorPubkey,
    /// Whether it conflicts with an earlier signature, so that both together are slashable.
    pub slashable: bool,
    /// The reason.
    pub reason: String,
}

impl Perform for Sign {
    type Reply = Vec<Result<SignatureBytes, String>>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let (signer, spec) = signer.signer()?;
        Ok(sign(signer, spec, self.0))
    }
}

impl Perform for Permit {
    type Reply = Vec<Result<(), String>>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let (signer, spec) = signer.signer()?;
        Ok(permit(signer.record(), spec, self.0))
    }
}

impl Perform for Check {
    type Reply = Vec<Refusal>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let (signer, spec) = signer.signer()?;
        Ok(check(signer, spec, &self.0))
    }
}

impl Perform for SignFree {
    type Reply = Result<Vec<SignatureBytes>, String>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        if let Err(refused) = self.0.iter().try_for_each(|(_, message)| signer.check_deposit(message)) {
            return Ok(Err(refused));
        }
        let (signer, spec) = signer.signer()?;
        let sign = |(validator, message): &(ValidatorPubkey, NonSlashableMessage)| {
            signer.sign_non_slashable(validator, message, spec).map_err(|refusal| refusal.to_string())
        };
        Ok(self.0.iter().map(sign).collect())
    }
}

/// Signs the permitted messages of a duty, in their order. All attestations are stored together, with the
/// cluster's decision.
pub fn sign(
    signer: &mut Signer,
    spec: &ChainSpec,
    DutyMessages { messages, decision }: DutyMessages,
) -> Vec<Result<SignatureBytes, String>> {
    let votes = match votes_among(spec, &messages) {
        Ok(votes) => votes,
        Err(unknown) => return vec![Err(unknown.to_string()); messages.len()],
    };
    store_decision(signer.record(), decision);
    let mut votes = if votes.is_empty() { Vec::new() } else { signer.sign_attestations(&votes) }.into_iter();
    let sign = |(validator, message): &(ValidatorPubkey, Message)| match message {
        Message::Vote(_) => match votes.next() {
            Some(signature) => signature.map_err(|refusal| refusal.to_string()),
            None => Err("the signer returned too few signatures".to_owned()),
        },
        Message::Block(header) => {
            signer.sign_block(validator, header, spec).map_err(|refusal| refusal.to_string())
        }
        // No duty has a deposit.
        Message::Free(NonSlashableMessage::Deposit(_)) => Err(text!("refuses.deposit")),
        Message::Free(message) => {
            signer.sign_non_slashable(validator, message, spec).map_err(|refusal| refusal.to_string())
        }
    };
    messages.iter().map(sign).collect()
}

fn permit(
    record: &mut SlashingDb,
    spec: &ChainSpec,
    DutyMessages { messages, decision }: DutyMessages,
) -> Vec<Result<(), String>> {
    let votes = match votes_among(spec, &messages) {
        Ok(votes) => votes,
        Err(unknown) => return vec![Err(unknown.to_string()); messages.len()],
    };
    store_decision(record, decision);
    let unwritten = |error: StorageError| text!("refuses.storage", error);
    let mut votes = match record.permit_attestations(&votes) {
        Ok(permits) => {
            permits.into_iter().map(|it| it.map(drop).map_err(|refusal| refusal.to_string())).collect()
        }
        Err(error) => vec![Err(unwritten(error)); votes.len()],
    }
    .into_iter();
    let permit = |(validator, message): &(ValidatorPubkey, Message)| match message {
        Message::Vote(_) => {
            votes.next().unwrap_or_else(|| Err("the signing history returned too few results".to_owned()))
        }
        Message::Block(header) => {
            let root = header.signing_root(spec).map_err(|unknown| unknown.to_string())?;
            let permit = record.permit_block(*validator, header.slot, root).map_err(unwritten)?;
            permit.map(drop).map_err(|refusal| refusal.to_string())
        }
        Message::Free(_) => Ok(()),
    };
    messages.iter().map(permit).collect()
}

fn store_decision(record: &mut SlashingDb, decision: Option<Decision>) {
    if let Some(Decision { duty, proof }) = decision {
        record.store_decision(DecisionRecord { duty, proof: proof.0 });
    }
}

/// Attestations among these messages, with their signing roots.
fn votes_among(
    spec: &ChainSpec,
    messages: &[(ValidatorPubkey, Message)],
) -> Result<Vec<(ValidatorPubkey, UnsignedAttestation)>, UnknownFork> {
    let vote = |(validator, message): &(ValidatorPubkey, Message)| match message {
        Message::Vote(data) => Some(unsigned_attestation(spec, data).map(|vote| (*validator, vote))),
        Message::Block(_) | Message::Free(_) => None,
    };
    messages.iter().filter_map(vote).collect()
}

/// Checks attestations and blocks against the signing history. If it cannot be read, all of them are refused.
pub fn check(signer: &Signer, spec: &ChainSpec, messages: &[(ValidatorPubkey, Message)]) -> Vec<Refusal> {
    let refused = |validator, refusal: SigningRefusal| Refusal {
        validator,
        slashable: refusal.is_slashable(),
        reason: refusal.to_string(),
    };
    let all = |reason: String| -> Vec<Refusal> {
        let refuse = |(validator, _): &(ValidatorPubkey, Message)| Refusal {
            validator: *validator,
            slashable: false,
            reason: reason.clone(),
        };
        messages.iter().map(refuse).collect()
    };
    let votes = match votes_among(spec, messages) {
        Ok(votes) => votes,
        Err(unknown) => return all(unknown.to_string()),
    };
    let mut refusals = match signer.refusals(&votes) {
        Ok(refusals) => refusals.into_iter().map(|(validator, refusal)| refused(validator, refusal)).collect(),
        Err(error) => all(error.to_string()),
    };
    for (validator, message) in messages {
        let Message::Block(header) = message else { continue };
        match signer.refusal_of_block(validator, header, spec) {
            Ok(refusal) => refusals.extend(refusal.map(|refusal| refused(*validator, refusal))),
            Err(error) => refusals = all(error.to_string()),
        }
    }
    refusals
}
