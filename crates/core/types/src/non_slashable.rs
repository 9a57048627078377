//! Messages that cannot get a validator slashed, and their signing roots.
//!
//! Each kind has its own signature domain, separate from attestations and blocks. A signature of
//! such a message is therefore never valid for an attestation or a block.

use serde::{Deserialize, Serialize};
use ssz_derive::{Decode, Encode};
use thiserror::Error;
use tree_hash::TreeHash;
use tree_hash_derive::TreeHash;

use crate::{
    BuilderAuth, ChainSpec, ClusterId, Domain, DomainType, Epoch, ExecutionAddress, ForkName,
    ForkVersion, Gwei, PayloadStatus, Root, SignatureBytes, SigningRoot, Slot, UnknownFork,
    ValidatorIndex, ValidatorPubkey, VoluntaryExit, compute_domain, compute_signing_root,
};

/// A message that is signed without recording it in the signing history (the slashing protection
/// database).
///
/// Source: obol-duties.md 6.3; obol-cluster.md 6.1, 6.3; consensus-specs, phase0/validator.md and
/// altair/validator.md.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum NonSlashableMessage {
    /// RANDAO reveal of a proposal in this epoch.
    Randao {
        /// The epoch of the proposal.
        epoch: Epoch,
    },
    /// Permanent exit from the validator set.
    VoluntaryExit {
        /// First epoch in which the exit may be included.
        epoch: Epoch,
        /// The validator.
        validator_index: ValidatorIndex,
    },
    /// Registration that tells builders the fee recipient.
    ValidatorRegistration(ValidatorRegistration),
    /// Deposit for a new validator.
    Deposit(DepositMessage),
    /// Selection proof: decides whether the validator aggregates the attestations of its committee.
    SelectionProof {
        /// The slot.
        slot: Slot,
    },
    /// Sync committee message for the head of the chain.
    SyncCommitteeMessage {
        /// Slot of the message.
        slot: Slot,
        /// Root of the head block.
        beacon_block_root: Root,
    },
    /// Selection proof: decides whether the validator aggregates the messages of a sync
    /// subcommittee.
    SyncCommitteeSelection {
        /// The slot.
        slot: Slot,
        /// The subcommittee, `0..4`.
        subcommittee_index: u64,
    },
    /// The execution payload envelope of a block that the validator proposed.
    Payload {
        /// The slot.
        slot: Slot,
        /// Hash-tree-root of the envelope.
        root: Root,
    },
    /// Payload attestation.
    PayloadAttestation(PayloadStatus),
    /// Preferences of a slot's proposer. They replace registrations from Gloas on.
    ProposerPreferences(ProposerPreferences),
    /// The message that authenticates a proposer to a builder.
    BuilderAuth(BuilderAuth),
    /// Aggregate of a committee's attestations.
    AggregateAndProof {
        /// Slot of the attestations.
        slot: Slot,
        /// Hash-tree-root of the aggregate with its proof.
        root: Root,
    },
    /// Contribution of a sync subcommittee.
    ContributionAndProof {
        /// Slot of the messages.
        slot: Slot,
        /// Hash-tree-root of the contribution with its proof.
        root: Root,
    },
    /// Proves to another operator that this operator holds its key share. No chain accepts it.
    KeyShareProof(KeyShareProof),
}

/// Registration with builders.
///
/// Source: obol-cluster.md 6.3; builder-specs, `ValidatorRegistrationV1`.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, TreeHash, Serialize, Deserialize)]
pub struct ValidatorRegistration {
    /// Address that receives the fees of the validator's blocks.
    pub fee_recipient: ExecutionAddress,
    /// Gas limit that the validator votes for.
    #[serde(with = "crate::containers::quoted")]
    pub gas_limit: u64,
    /// Creation time in seconds since 1970. The newest registration applies.
    #[serde(rename = "timestamp", with = "crate::containers::quoted")]
    pub timestamp_s: u64,
    /// Group public key of the validator.
    pub pubkey: ValidatorPubkey,
}

/// A proposer's preferences for one slot. Builders only bid to proposers that have sent theirs.
///
/// Source: consensus-specs, gloas/p2p-interface.md, `ProposerPreferences`.
#[derive(
    Clone,
    Copy,
    Debug,
    Decode,
    Encode,
    Eq,
    Ord,
    PartialEq,
    PartialOrd,
    TreeHash,
    Serialize,
    Deserialize,
)]
pub struct ProposerPreferences {
    /// The root of the last block that influenced the choice of the slot's proposer.
    pub dependent_root: Root,
    /// The slot.
    pub proposal_slot: Slot,
    /// Its proposer.
    pub validator_index: ValidatorIndex,
    /// Address that builders pay.
    pub fee_recipient: ExecutionAddress,
    /// Gas limit that the proposer votes for.
    #[serde(with = "crate::containers::quoted")]
    pub target_gas_limit: u64,
}

/// Preferences with their signature.
#[derive(Clone, Copy, Debug, Decode, Encode, Eq, PartialEq, Serialize, Deserialize)]
pub struct SignedProposerPreferences {
    /// The preferences.
    pub message: ProposerPreferences,
    /// Signature of the proposer.
    pub signature: SignatureBytes,
}

/// Deposit before it is signed.
///
/// Source: obol-cluster.md 6.1; consensus-specs, phase0/beacon-chain.md, `DepositMessage`.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, TreeHash, Serialize, Deserialize)]
pub struct DepositMessage {
    /// Group public key of the validator.
    pub pubkey: ValidatorPubkey,
    /// Where withdrawals go: a type byte, 11 zero bytes and an execution address.
    pub withdrawal_credentials: [u8; 32],
    /// Deposited amount.
    pub amount: Gwei,
}

/// A challenge that an operator signs to prove to another operator that it holds its key share.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, TreeHash, Serialize, Deserialize)]
pub struct KeyShareProof {
    /// The cluster.
    pub cluster: ClusterId,
    /// Share index of the operator that requests the proof.
    pub asked_by: u64,
    /// Random bytes chosen by that operator, so that an earlier proof can't be replayed.
    pub challenge: Root,
}

/// The fork schedule lacks the fork version that a message's signature domain needs.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Error, PartialEq, Serialize)]
pub enum DomainError {
    /// The message belongs to a fork that this version of Hearth doesn't support.
    #[error(transparent)]
    UnknownFork(#[from] UnknownFork),
    /// The message is always signed under this fork's version, but the fork isn't in the schedule.
    #[error("the fork schedule has no version for {}", .0.as_str())]
    NotScheduled(ForkName),
}

impl NonSlashableMessage {
    /// Signature domain of this kind of message.
    pub const fn domain_type(&self) -> DomainType {
        match self {
            Self::Randao { .. } => DomainType::Randao,
            Self::VoluntaryExit { .. } => DomainType::VoluntaryExit,
            Self::ValidatorRegistration(_) => DomainType::ApplicationBuilder,
            Self::Deposit(_) => DomainType::Deposit,
            Self::SelectionProof { .. } => DomainType::SelectionProof,
            Self::SyncCommitteeMessage { .. } => DomainType::SyncCommittee,
            Self::SyncCommitteeSelection { .. } => DomainType::SyncCommitteeSelectionProof,
            Self::Payload { .. } => DomainType::BeaconBuilder,
            Self::PayloadAttestation(_) => DomainType::PayloadAttestation,
            Self::ProposerPreferences(_) => DomainType::ProposerPreferences,
            Self::BuilderAuth(_) => DomainType::BuilderRequestAuth,
            Self::AggregateAndProof { .. } => DomainType::AggregateAndProof,
            Self::ContributionAndProof { .. } => DomainType::ContributionAndProof,
            Self::KeyShareProof(_) => DomainType::KeyShareProof,
        }
    }

    /// Root that a validator's key signs for the message on this chain.
    ///
    /// Errors: [`DomainError`] if the schedule ends before the message or lacks the message's fork.
    pub fn signing_root(&self, spec: &ChainSpec) -> Result<SigningRoot, DomainError> {
        // Most messages are signed under the fork that is active in their epoch. "Timeless" ones
        // use the genesis fork version, and stay valid across forks.
        let in_epoch = |object_root: Root, epoch: Epoch| -> Result<SigningRoot, DomainError> {
            Ok(compute_signing_root(object_root, spec.domain(self.domain_type(), epoch)?))
        };
        let timeless = |object_root: Root| -> Result<SigningRoot, DomainError> {
            let domain = timeless_domain(self.domain_type(), version_of(spec, ForkName::Phase0)?);
            Ok(compute_signing_root(object_root, domain))
        };

        match *self {
            Self::Randao { epoch } => in_epoch(root_of(&epoch), epoch),
            Self::VoluntaryExit { epoch, validator_index } => {
                // EIP-7044: an exit stays valid through all forks, so it is always signed under
                // Capella's version.
                let version = version_of(spec, ForkName::Capella)?;
                let domain =
                    compute_domain(self.domain_type(), version, spec.genesis_validators_root);
                Ok(compute_signing_root(root_of(&VoluntaryExit { epoch, validator_index }), domain))
            }
            Self::ValidatorRegistration(message) => {
                Ok(message.signing_root(version_of(spec, ForkName::Phase0)?))
            }
            Self::Deposit(message) => Ok(message.signing_root(version_of(spec, ForkName::Phase0)?)),
            Self::KeyShareProof(proof) => timeless(root_of(&proof)),
            Self::BuilderAuth(auth) => {
                // Its domain has no fork, but it belongs to a duty.
                spec.fork_at(auth.slot)?;
                timeless(root_of(&auth))
            }
            Self::SelectionProof { slot } => in_epoch(root_of(&slot), spec.epoch_of(slot)),
            Self::PayloadAttestation(status) => {
                in_epoch(root_of(&status), spec.epoch_of(status.slot))
            }
            Self::ProposerPreferences(preferences) => {
                in_epoch(root_of(&preferences), spec.epoch_of(preferences.proposal_slot))
            }
            Self::SyncCommitteeMessage { slot, beacon_block_root: root }
            | Self::Payload { slot, root }
            | Self::AggregateAndProof { slot, root }
            | Self::ContributionAndProof { slot, root } => in_epoch(root, spec.epoch_of(slot)),
            Self::SyncCommitteeSelection { slot, subcommittee_index } => in_epoch(
                root_of(&SyncAggregatorSelectionData { slot, subcommittee_index }),
                spec.epoch_of(slot),
            ),
        }
    }

    /// Returns the validator's public key, if the message itself contains it.
    pub const fn names(&self) -> Option<&ValidatorPubkey> {
        match self {
            Self::ValidatorRegistration(ValidatorRegistration { pubkey, .. })
            | Self::Deposit(DepositMessage { pubkey, .. }) => Some(pubkey),
            _ => None,
        }
    }
}

impl ValidatorRegistration {
    /// The sort key for a validator's registrations, of which the highest applies. The fee
    /// recipient breaks a tie between equal timestamps, so that all operators choose the same one.
    pub const fn order(&self) -> (u64, ExecutionAddress) {
        (self.timestamp_s, self.fee_recipient)
    }

    /// The root that the validator's key signs, on the chain with this genesis fork version.
    pub fn signing_root(&self, genesis: ForkVersion) -> SigningRoot {
        compute_signing_root(
            root_of(self),
            timeless_domain(DomainType::ApplicationBuilder, genesis),
        )
    }
}

impl DepositMessage {
    /// The root that the validator's key signs, on the chain with this genesis fork version.
    pub fn signing_root(&self, genesis: ForkVersion) -> SigningRoot {
        compute_signing_root(root_of(self), timeless_domain(DomainType::Deposit, genesis))
    }
}

/// The domain of messages that may be signed before the validator, or even the chain, exists. It
/// uses the genesis fork version, and zeros for the genesis validators root.
fn timeless_domain(kind: DomainType, genesis: ForkVersion) -> Domain {
    compute_domain(kind, genesis, Root::new([0; 32]))
}

fn version_of(spec: &ChainSpec, name: ForkName) -> Result<ForkVersion, DomainError> {
    let fork = spec.forks.forks().iter().find(|fork| fork.name == name);
    fork.map(|fork| fork.version).ok_or(DomainError::NotScheduled(name))
}

fn root_of(message: &impl TreeHash) -> Root {
    Root::new(message.tree_hash_root().0)
}

#[derive(TreeHash)]
struct SyncAggregatorSelectionData {
    slot: Slot,
    subcommittee_index: u64,
}
