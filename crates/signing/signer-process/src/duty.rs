//! Requests that sign messages, or check them against the signing history (slashing protection).
//!
//! A *duty* is one task in one slot, such as attesting, for all of the cluster's validators that
//! have it. [`Sign`] records and signs its messages. [`Permit`] only records them, for setups in
//! which an external validator client holds the key shares. [`Check`] is a dry run. In type and
//! variant names, `Vote` means an attestation, and `Free` a message that can't be slashed.
//!
//! Invariant: nothing is signed or permitted for a slot from Izar on. Those requests only see the
//! chain [until Izar](ChainSpec::until_izar), where such a message has no signing root.

use hearth_signer::{BlockHeader, NonSlashableMessage, Signer, UnknownValidator};
use hearth_slashing::{DecisionRecord, SigningRefusal, SlashingDb};
use hearth_types::{
    AttestationData, ChainSpec, Duty, SignatureBytes, UnknownFork, UnsignedAttestation,
    ValidatorPubkey, unsigned_attestation,
};
use serde::{Deserialize, Serialize};

use crate::{HexBytes, Perform, Refusal, SignerError, SignerState};

/// A message to sign. Attestations and block headers are sent in full, so the root that is signed
/// always matches the entry in the signing history.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub enum Message {
    /// An attestation.
    Vote(AttestationData),
    /// A block.
    Block(BlockHeader),
    /// A message that cannot be slashed.
    Free(NonSlashableMessage),
}

/// Proof that the cluster's operators agreed on a duty's messages. It is stored in the signing
/// history with them.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Decision {
    /// The duty.
    pub duty: Duty,
    /// The encoded proof, which the signer stores without checking it.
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

/// Signs the messages of a duty that slashing protection allows. The reply has a signature for each
/// message, or the reason why there is none.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Sign(pub DutyMessages);

/// Records messages that an external validator client is going to sign. The reply says for each one
/// whether slashing protection allows it.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Permit(pub DutyMessages);

/// Checks attestations and blocks against the signing history. The reply has the refused ones.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Check(pub Vec<(ValidatorPubkey, Message)>);

/// Signs messages that can't be slashed. If any of them is refused, no signature is returned.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct SignFree(pub Vec<(ValidatorPubkey, NonSlashableMessage)>);

impl Perform for Sign {
    type Reply = Vec<Result<SignatureBytes, Refusal>>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let (signer, spec) = signer.signer_and_spec()?;
        Ok(sign(signer, spec, self.0))
    }
}

impl Perform for Permit {
    type Reply = Vec<Result<(), Refusal>>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let (signer, spec) = signer.signer_and_spec()?;
        Ok(permit(signer.history(), spec, self.0))
    }
}

impl Perform for Check {
    type Reply = Vec<(ValidatorPubkey, Refusal)>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let (signer, spec) = signer.signer_and_spec()?;
        Ok(check(signer, spec, &self.0))
    }
}

impl Perform for SignFree {
    type Reply = Result<Vec<SignatureBytes>, Refusal>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        for (_, message) in &self.0 {
            if let Err(refused) = signer.check_deposit(message) {
                return Ok(Err(refused));
            }
        }

        let (signer, spec) = signer.signer_and_spec()?;
        let spec = &spec.until_izar();
        let sign = |(validator, message): &(ValidatorPubkey, NonSlashableMessage)| {
            signer.sign_non_slashable(validator, message, spec).map_err(Refusal::from)
        };
        Ok(self.0.iter().map(sign).collect())
    }
}

/// Signs the messages of a duty that slashing protection allows, and returns the results in the
/// same order. All attestations are recorded together, along with the cluster's decision.
pub fn sign(
    signer: &mut Signer,
    spec: &ChainSpec,
    DutyMessages { messages, decision }: DutyMessages,
) -> Vec<Result<SignatureBytes, Refusal>> {
    let spec = &spec.until_izar();
    let attestations = match attestations_among(spec, &messages) {
        Ok(attestations) => attestations,
        Err(unknown) => return vec![Err(unknown.into()); messages.len()],
    };
    store_decision(signer.history(), decision);

    // The attestations are signed as one batch. The loop then picks up their results in order.
    let attestation_results =
        if attestations.is_empty() { Vec::new() } else { signer.sign_attestations(&attestations) };
    let mut attestation_results = attestation_results.into_iter();

    let mut results = Vec::with_capacity(messages.len());
    for (validator, message) in &messages {
        results.push(match message {
            Message::Vote(_) => match attestation_results.next() {
                Some(signed) => signed.map_err(Refusal::from),
                None => Err(UnknownValidator(*validator).into()),
            },
            Message::Block(header) => {
                signer.sign_block(validator, header, spec).map_err(Refusal::from)
            }
            // No duty includes a deposit. Only `SignFree` signs those, after checking them.
            Message::Free(NonSlashableMessage::Deposit(_)) => Err(Refusal::Deposit),
            Message::Free(message) => {
                signer.sign_non_slashable(validator, message, spec).map_err(Refusal::from)
            }
        });
    }
    results
}

/// Records the messages of a duty like [`sign`], but signs nothing.
fn permit(
    history: &mut SlashingDb,
    spec: &ChainSpec,
    DutyMessages { messages, decision }: DutyMessages,
) -> Vec<Result<(), Refusal>> {
    let spec = &spec.until_izar();
    let attestations = match attestations_among(spec, &messages) {
        Ok(attestations) => attestations,
        Err(unknown) => return vec![Err(unknown.into()); messages.len()],
    };
    store_decision(history, decision);

    // The permits are dropped, because the validator client does the signing.
    let attestation_results = match history.permit_attestations(&attestations) {
        Ok(permits) => {
            permits.into_iter().map(|permit| permit.map(drop).map_err(Refusal::from)).collect()
        }
        Err(error) => vec![Err(error.into()); attestations.len()],
    };
    let mut attestation_results = attestation_results.into_iter();

    let mut results = Vec::with_capacity(messages.len());
    for (validator, message) in &messages {
        results.push(match message {
            Message::Vote(_) => match attestation_results.next() {
                Some(permitted) => permitted,
                None => Err(UnknownValidator(*validator).into()),
            },
            Message::Block(header) => record_block(history, spec, validator, header),
            Message::Free(_) => Ok(()),
        });
    }
    results
}

/// Records a block in the signing history, if slashing protection allows it.
fn record_block(
    history: &mut SlashingDb,
    spec: &ChainSpec,
    validator: &ValidatorPubkey,
    header: &BlockHeader,
) -> Result<(), Refusal> {
    let root = header.signing_root(spec)?;
    let permit = history.permit_block(*validator, header.slot, root)?;
    permit.map(drop).map_err(Refusal::from)
}

pub(crate) fn store_decision(history: &mut SlashingDb, decision: Option<Decision>) {
    if let Some(Decision { duty, proof }) = decision {
        history.store_decision(DecisionRecord { duty, proof: proof.0 });
    }
}

/// Attestations among these messages, with their signing roots.
fn attestations_among(
    spec: &ChainSpec,
    messages: &[(ValidatorPubkey, Message)],
) -> Result<Vec<(ValidatorPubkey, UnsignedAttestation)>, UnknownFork> {
    let mut attestations = Vec::new();
    for (validator, message) in messages {
        if let Message::Vote(data) = message {
            attestations.push((*validator, unsigned_attestation(spec, data)?));
        }
    }
    Ok(attestations)
}

/// Checks attestations and blocks against the signing history without recording them, and returns
/// the refused ones. If the history can't be read, all of them are refused.
pub fn check(
    signer: &Signer,
    spec: &ChainSpec,
    messages: &[(ValidatorPubkey, Message)],
) -> Vec<(ValidatorPubkey, Refusal)> {
    match broken_rules(signer, spec, messages) {
        Ok(rules) => rules.into_iter().map(|(validator, rule)| (validator, rule.into())).collect(),
        Err(refusal) => {
            messages.iter().map(|(validator, _)| (*validator, refusal.clone())).collect()
        }
    }
}

/// The slashing protection rule that each refused message would break.
fn broken_rules(
    signer: &Signer,
    spec: &ChainSpec,
    messages: &[(ValidatorPubkey, Message)],
) -> Result<Vec<(ValidatorPubkey, SigningRefusal)>, Refusal> {
    let attestations = attestations_among(spec, messages)?;
    let mut rules = signer.check_attestations(&attestations)?;

    for (validator, message) in messages {
        let Message::Block(header) = message else { continue };
        if let Some(rule) = signer.check_block(validator, header, spec)? {
            rules.push((*validator, rule));
        }
    }
    Ok(rules)
}

#[cfg(test)]
mod tests {
    use hearth_crypto::SecretKey;
    use hearth_signer::Keyring;
    use hearth_testkit::chain_spec;
    use hearth_types::{Checkpoint, CommitteeIndex, Epoch, ForkName, Root, Slot, ValidatorIndex};

    use super::*;

    #[test]
    fn bls_share_signs_and_permits_nothing_from_izar_on() {
        let (slot, epoch, root) = (Slot::new(33), Epoch::new(1), Root::new([1; 32]));
        let vote = AttestationData {
            slot,
            index: CommitteeIndex::new(0),
            beacon_block_root: root,
            source: Checkpoint { epoch: Epoch::new(0), root },
            target: Checkpoint { epoch, root },
        };
        let proposer_index = ValidatorIndex::new(1);
        let header = BlockHeader {
            slot,
            proposer_index,
            parent_root: root,
            state_root: root,
            body_root: root,
        };
        let reveal = NonSlashableMessage::Randao { epoch };

        for (fork, is_allowed) in [(ForkName::Heze, true), (ForkName::Izar, false)] {
            let spec = chain_spec(fork, 32);
            let validator = ValidatorPubkey::new([0xa1; 48]);
            let history = SlashingDb::in_memory(spec.genesis_validators_root).unwrap();
            let keyring = Keyring::new([(validator, SecretKey::from_bytes(&[1; 32]).unwrap())]);
            let mut signer = Signer::new(keyring, history);

            for message in [Message::Vote(vote), Message::Block(header), Message::Free(reveal)] {
                let duty = DutyMessages { messages: vec![(validator, message)], decision: None };
                assert_eq!(sign(&mut signer, &spec, duty.clone())[0].is_ok(), is_allowed);
                if !matches!(message, Message::Free(_)) {
                    assert_eq!(permit(signer.history(), &spec, duty)[0].is_ok(), is_allowed);
                }
            }
        }
    }
}
