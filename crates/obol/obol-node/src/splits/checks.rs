//! Compares a split with the chain and the cluster. Anyone can write a description, and its leaves
//! count as used for good, so the signer only sees one that passes.

use std::collections::BTreeSet;

use hearth_api::key_registration::RegisteredKey;
use hearth_text::text;
use hearth_types::{ChainSpec, Epoch, LockHash, OperatorIndex, ValidatorIndex, ValidatorPubkey};
use hearth_xmss::split::{Description, SplitContext};
use hearth_xmss::{KeyRecord, UsedLeaves};
use thiserror::Error;

/// An eighth of a full key's upper half. It's well above what the dealer lets the operators add,
/// because that stays in the owner's files, and so is in every later description.
const MAX_NEW_USED_LEAVES: u64 = 1 << 28;
const FULL_KEY_LOG_LIFETIME: u8 = 32;

/// What the cluster lock says.
#[derive(Clone, Debug)]
pub(crate) struct Members {
    pub(crate) id: LockHash,
    pub(crate) me: OperatorIndex,
    /// The compressed public key of each operator's node, as hex.
    pub(crate) operators: Vec<String>,
    pub(crate) threshold: u8,
    pub(crate) validators: BTreeSet<ValidatorPubkey>,
}

#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
pub(super) enum Mismatch {
    #[error("{}", text!("splits.mismatch.chain"))]
    Chain,
    #[error("{}", text!("splits.mismatch.cluster"))]
    Cluster,
    #[error("{}", text!("splits.mismatch.unregistered"))]
    Unregistered,
    #[error("{}", text!("splits.mismatch.key"))]
    Key,
    #[error("{}", text!("splits.mismatch.ended"))]
    Ended,
    #[error("{}", text!("splits.mismatch.usedLeaves"))]
    UsedLeaves,
}

/// What the node knows about the chain.
#[derive(Clone, Copy)]
pub(super) struct Chain<'a> {
    pub(super) id: u64,
    pub(super) spec: &'a ChainSpec,
    pub(super) now: Epoch,
}

impl Members {
    pub(super) fn all(&self) -> impl Iterator<Item = OperatorIndex> + Clone + use<> {
        OperatorIndex::all(self.operators.len() as u8)
    }

    /// The other operators, starting after this one, so that not all nodes ask the same peer first.
    pub(super) fn peers(&self) -> impl Iterator<Item = OperatorIndex> + use<> {
        self.all().cycle().skip(self.me.position() + 1).take(self.operators.len().saturating_sub(1))
    }

    pub(super) fn context(
        &self,
        chain: Chain<'_>,
        validator: ValidatorPubkey,
        validator_index: ValidatorIndex,
    ) -> SplitContext {
        SplitContext {
            chain_id: chain.id,
            genesis_validators_root: chain.spec.genesis_validators_root,
            validator_index,
            validator,
            operators: self.operators.clone(),
            threshold: self.threshold,
        }
    }

    /// `registered` is what the chain has for the description's validator.
    pub(super) fn check(
        &self,
        description: &Description,
        chain: Chain<'_>,
        registered: Option<RegisteredKey>,
    ) -> Result<(), Mismatch> {
        let context = description.context();
        let lifetime = description.lifetime();
        if context.chain_id != chain.id
            || context.genesis_validators_root != chain.spec.genesis_validators_root
            || u64::from(lifetime.slots_per_epoch) != chain.spec.slots_per_epoch()
        {
            return Err(Mismatch::Chain);
        }

        if context.operators != self.operators
            || context.threshold != self.threshold
            || !self.validators.contains(&context.validator)
        {
            return Err(Mismatch::Cluster);
        }

        if !has_key(description, registered.ok_or(Mismatch::Unregistered)?) {
            return Err(Mismatch::Key);
        }

        if lifetime.first_epoch.saturating_add(lifetime.epochs.into()) <= chain.now {
            return Err(Mismatch::Ended);
        }
        Ok(())
    }
}

/// Adds a description's used leaves to the `known` ones, unless that would use up much of the key.
pub(super) fn add_used_leaves(
    known: &mut UsedLeaves,
    description: &Description,
) -> Result<(), Mismatch> {
    known.add_lower_half(FULL_KEY_LOG_LIFETIME);
    let limit = known.count() + MAX_NEW_USED_LEAVES;
    known.merge(&description.used_leaves());
    if known.count() > limit { Err(Mismatch::UsedLeaves) } else { Ok(()) }
}

/// Without a VRF root from the beacon node, the key identifies the registration.
pub(super) fn has_key(description: &Description, registered: RegisteredKey) -> bool {
    let KeyRecord { key, vrf_root } = description.record();
    description.context().validator_index == registered.index
        && key == registered.key
        && registered.vrf_root.is_none_or(|root| root == vrf_root)
}
