//! What a duty consists of: the [`Task`] says who has to do what, and each [`SigningItem`] is one
//! message that one validator signs for it.
//!
//! Source: ssv-network.md 7, 11.1.

use std::sync::Arc;

use hearth_duties::{DutyMessage, Signable, SignedDuty, UnsignableMessage, signable};
use hearth_types::{
    AttesterDuty, ChainSpec, Duty, DutyKind, NonSlashableMessage, PayloadAttestationMessage,
    SignatureBytes, SignedObject, SigningRoot, SingleAttestation, Slot, SyncCommitteeMessage,
    SyncDuty, ValidatorIndex, ValidatorPubkey, ValidatorRegistration, VoluntaryExit,
};

use crate::address::RunnerRole;

/// When an owner requests an exit or a new fee recipient, the duty's slot is this many slots after
/// the block with the request.
pub(crate) const OWNER_EVENT_DELAY_SLOTS: u64 = 4;
/// How many of a validator's positions in the sync committee fit into one SSV message.
const MAX_SYNC_POSITIONS: usize = 13;

/// A validator's public key and index.
pub(crate) type ValidatorId = (ValidatorPubkey, ValidatorIndex);

/// What one validator, or a whole committee of operators, has to do in one slot.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Task {
    /// The attestations of the first list of validators, and the sync committee messages of the
    /// second.
    BeaconVote(Vec<AttesterDuty>, Vec<ValidatorId>),
    /// An aggregate, if the validator turns out to be an aggregator.
    Aggregate(AttesterDuty),
    /// Block.
    Block(ValidatorId),
    /// Contributions for the subcommittees in which the validator is selected.
    Contribution(SyncDuty),
    /// Registration with builders.
    Registration(ValidatorIndex, ValidatorRegistration),
    /// Voluntary exit.
    Exit(ValidatorPubkey, VoluntaryExit),
    /// Payload attestation.
    PayloadAttestation(ValidatorId),
    /// Preferences for a proposal.
    Preferences(ValidatorId),
}

/// One message for one validator to sign.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct SigningItem {
    pub(crate) validator_id: ValidatorId,
    /// The duty under which this message's progress is reported.
    pub(crate) duty: Duty,
    pub(crate) message: DutyMessage,
    /// The message in the form that the signer takes.
    pub(crate) signable: Signable,
    pub(crate) root: SigningRoot,
}

impl SigningItem {
    /// Prepares a message for signing. Fails if the message doesn't fit the slot.
    pub(crate) fn new(
        spec: &ChainSpec,
        slot: Slot,
        validator_id: ValidatorId,
        message: DutyMessage,
    ) -> Result<Self, UnsignableMessage> {
        let (kind, slot) = match &message {
            DutyMessage::Attestation { .. } => (DutyKind::Attester, slot),
            DutyMessage::Block(_) => (DutyKind::Proposer, slot),
            DutyMessage::Payload { .. } => (DutyKind::Payload, slot),
            DutyMessage::PayloadAttestation { .. } => (DutyKind::PayloadAttestation, slot),
            DutyMessage::Preferences(_) => (DutyKind::ProposerPreferences, slot),
            DutyMessage::BuilderAuth(_) => (DutyKind::BuilderAuth, slot),
            DutyMessage::Registration(_) => (DutyKind::BuilderRegistration, slot),
            DutyMessage::Randao { .. } => (DutyKind::Randao, slot),
            DutyMessage::Selection { .. } => (DutyKind::PrepareAggregator, slot),
            DutyMessage::Aggregate(_) => (DutyKind::Aggregator, slot),
            DutyMessage::SyncMessage { .. } => (DutyKind::SyncMessage, slot),
            DutyMessage::SyncSelection { .. } => (DutyKind::PrepareSyncContribution, slot),
            DutyMessage::Contribution(_) => (DutyKind::SyncContribution, slot),
            DutyMessage::Exit(exit) => (DutyKind::Exit, spec.first_slot(exit.epoch)),
        };
        let duty = Duty { slot, kind };

        let signable = match &message {
            // `signable` would apply Obol's rule for the registration's timestamp.
            DutyMessage::Registration(own) => {
                Signable::NonSlashable(NonSlashableMessage::ValidatorRegistration(*own))
            }
            _ => signable(spec, duty, &message)?,
        };
        Ok(Self { validator_id, duty, root: signable.root(spec)?, message, signable })
    }
}

impl Task {
    /// The role under which this task's messages are sent.
    pub const fn role(&self) -> RunnerRole {
        match self {
            Self::BeaconVote(..) => RunnerRole::Committee,
            Self::Aggregate(_) => RunnerRole::Aggregator,
            Self::Block(_) => RunnerRole::Proposer,
            Self::Contribution(_) => RunnerRole::Contribution,
            Self::Registration(..) => RunnerRole::Registration,
            Self::Exit(..) => RunnerRole::Exit,
            Self::PayloadAttestation(_) => RunnerRole::PayloadAttestation,
            Self::Preferences(_) => RunnerRole::Preferences,
        }
    }

    /// The validator that performs the task, or `None` for a task of the whole committee.
    pub(crate) const fn validator(&self) -> Option<ValidatorId> {
        match self {
            Self::BeaconVote(..) => None,
            Self::Aggregate(AttesterDuty { pubkey, validator_index, .. })
            | Self::Contribution(SyncDuty { pubkey, validator_index, .. })
            | Self::Registration(validator_index, ValidatorRegistration { pubkey, .. })
            | Self::Exit(pubkey, VoluntaryExit { validator_index, .. }) => {
                Some((*pubkey, *validator_index))
            }
            Self::Block(validator_id)
            | Self::PayloadAttestation(validator_id)
            | Self::Preferences(validator_id) => Some(*validator_id),
        }
    }

    /// The duties under which this task's results are reported, each with its validators.
    /// Registrations and exits have no reported result.
    pub(crate) fn duties(&self, slot: Slot) -> Vec<(Duty, Vec<ValidatorIndex>)> {
        let kind = match self {
            Self::BeaconVote(attesters, sync_members) => {
                let mut duties = Vec::new();
                if !attesters.is_empty() {
                    let validators = attesters.iter().map(|duty| duty.validator_index).collect();
                    duties.push((Duty::attester(slot), validators));
                }
                if !sync_members.is_empty() {
                    let validators = sync_members.iter().map(|(_, index)| *index).collect();
                    duties.push((Duty::sync_message(slot), validators));
                }
                return duties;
            }
            Self::Aggregate(_) => DutyKind::Aggregator,
            Self::Block(_) => DutyKind::Proposer,
            Self::Contribution(_) => DutyKind::SyncContribution,
            Self::PayloadAttestation(_) => DutyKind::PayloadAttestation,
            Self::Preferences(_) => DutyKind::ProposerPreferences,
            Self::Registration(..) | Self::Exit(..) => return Vec::new(),
        };

        let validators = self.validator().into_iter().map(|(_, index)| index).collect();
        vec![(Duty { slot, kind }, validators)]
    }

    /// The messages that are signed as soon as the duty starts, without waiting for consensus.
    pub(crate) fn pre_consensus_messages(
        &self,
        spec: &ChainSpec,
        slot: Slot,
    ) -> Vec<(ValidatorId, DutyMessage)> {
        let Some(validator_id @ (_, validator_index)) = self.validator() else { return Vec::new() };
        let messages = match self {
            Self::Aggregate(_) => vec![DutyMessage::Selection { slot, validator_index }],
            Self::Block(_) => vec![DutyMessage::Randao { epoch: spec.epoch_of(slot) }],
            // Sign once for each position, even if two positions are in the same subcommittee and
            // so give the same message. Peers check the number of signatures.
            Self::Contribution(duty) => {
                let size = spec.preset.sync_subcommittee_size().max(1);
                let selection = |place: &u64| DutyMessage::SyncSelection {
                    slot,
                    subcommittee_index: place / size,
                    validator_index,
                };
                duty.places.iter().take(MAX_SYNC_POSITIONS).map(selection).collect()
            }
            Self::Registration(_, registration) => vec![DutyMessage::Registration(*registration)],
            Self::Exit(_, exit) => vec![DutyMessage::Exit(*exit)],
            Self::BeaconVote(..) | Self::PayloadAttestation(_) | Self::Preferences(_) => Vec::new(),
        };
        messages.into_iter().map(|message| (validator_id, message)).collect()
    }
}

/// Turns fully signed messages into batches for the beacon nodes. Blocks, payloads, preferences and
/// registrations are left out, because they're submitted separately.
pub(crate) fn batch_for_submission(
    complete: Vec<(SigningItem, SignatureBytes)>,
) -> Vec<(Duty, SignedDuty)> {
    let mut batches: Vec<(Duty, SignedDuty)> = Vec::new();
    for (SigningItem { duty, message, .. }, signature) in complete {
        let signed = match message {
            DutyMessage::Attestation { data, committee_index, validator_index: attester_index } => {
                SignedDuty::Attestations(vec![SingleAttestation {
                    committee_index,
                    attester_index,
                    data,
                    signature: signature.into(),
                }])
            }
            DutyMessage::SyncMessage { slot, beacon_block_root, validator_index } => {
                SignedDuty::SyncMessages(vec![SyncCommitteeMessage {
                    slot,
                    beacon_block_root,
                    validator_index,
                    signature,
                }])
            }
            DutyMessage::Aggregate(message) => SignedDuty::Aggregates(vec![SignedObject {
                message: Arc::unwrap_or_clone(message),
                signature,
            }]),
            DutyMessage::Contribution(message) => SignedDuty::Contributions(vec![SignedObject {
                message: Arc::unwrap_or_clone(message),
                signature,
            }]),
            DutyMessage::PayloadAttestation { status: data, validator_index } => {
                SignedDuty::PayloadAttestations(vec![PayloadAttestationMessage {
                    validator_index,
                    data,
                    signature: signature.into(),
                }])
            }
            DutyMessage::Exit(message) => {
                SignedDuty::Exits(vec![SignedObject { message, signature }])
            }
            _ => continue,
        };

        // Consecutive attestations, sync committee messages or contributions share a batch.
        match (batches.last_mut().map(|(_, batch)| batch), signed) {
            (Some(SignedDuty::Attestations(all)), SignedDuty::Attestations(more)) => {
                all.extend(more)
            }
            (Some(SignedDuty::SyncMessages(all)), SignedDuty::SyncMessages(more)) => {
                all.extend(more)
            }
            (Some(SignedDuty::Contributions(all)), SignedDuty::Contributions(more)) => {
                all.extend(more)
            }
            (_, signed) => batches.push((duty, signed)),
        }
    }
    batches
}
