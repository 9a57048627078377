//! Checks a value before we support it. A *value* is what a consensus leader proposes that the
//! operators sign for a duty.
//!
//! [`validity_objection`] finds values that no honest leader proposes, and [`payment_violation`]
//! finds blocks that break our rules for fees.

use std::collections::BTreeMap;

use hearth_duties::{Signable, SlotAttesters, validate_attestation};
use hearth_types::{
    AttestationData, ChainSpec, ExecutionAddress, ForkName, Slot, UnsignedAttestation,
    ValidatorPubkey,
};

use crate::{AgreedValue, Cluster};

/// The attestations in a proposed value that we would sign. Leaves out invalid ones, and those of
/// validators that aren't among the slot's attesters.
pub(crate) fn signable_attestations(
    spec: &ChainSpec,
    slot: Slot,
    attesters: &SlotAttesters,
    proposed: &AgreedValue,
) -> Vec<(ValidatorPubkey, Signable)> {
    let AgreedValue::Attestations(attestations) = proposed else { return Vec::new() };

    // Validators of one slot usually share the attestation data, and its root costs a dozen hashes.
    let mut cache: BTreeMap<AttestationData, Option<UnsignedAttestation>> = BTreeMap::new();
    let mut messages = Vec::new();
    for validator in attesters.keys() {
        let Some(attestation) = attestations.get(validator) else { continue };
        let data = attestation.data;
        let validated =
            *cache.entry(data).or_insert_with(|| validate_attestation(spec, slot, &data).ok());
        if let Some(unsigned) = validated {
            messages.push((*validator, Signable::Attestation(unsigned, data)));
        }
    }
    messages
}

/// Explains why no honest leader would propose this value, or returns `None` if it's valid.
///
/// A value may list other validators than the ones we expect for the slot. We don't object to that,
/// because the leader's beacon node may know of different duties than ours.
pub(crate) fn validity_objection(
    spec: &ChainSpec,
    slot: Slot,
    cluster: &Cluster,
    proposed: &AgreedValue,
) -> Option<String> {
    let validators: Vec<&ValidatorPubkey> = match proposed {
        AgreedValue::Attestations(attestations) => attestations.keys().collect(),
        AgreedValue::Block(validator, _) | AgreedValue::Preferences(validator, _) => {
            vec![validator]
        }
        AgreedValue::Aggregates(aggregates) => aggregates.keys().collect(),
        AgreedValue::Contributions(contributions) => contributions.keys().collect(),
        AgreedValue::PayloadAttestations(statuses) => statuses.keys().collect(),
    };
    if validators.is_empty() {
        return Some("the value is empty".into());
    }
    for validator in validators {
        if !cluster.validators.contains_key(validator) {
            return Some(format!("validator {} isn't in this cluster", validator.abbreviated()));
        }
    }

    match proposed {
        AgreedValue::Attestations(attestations) => {
            let mut previous = None;
            for attestation in attestations.values() {
                // Validators usually share the same data, which needs only one check.
                if previous == Some(attestation.data) {
                    continue;
                }
                if let Err(error) = validate_attestation(spec, slot, &attestation.data) {
                    return Some(error.to_string());
                }
                previous = Some(attestation.data);
            }
            None
        }
        AgreedValue::Block(_, proposal) if !spec.is_of(proposal.fork, slot) => Some(format!(
            "the block is a {} block, which is the wrong fork for its slot",
            proposal.fork.as_str()
        )),
        AgreedValue::Block(_, proposal) => slot_mismatch(slot, proposal.header.slot),
        AgreedValue::Preferences(_, preferences) => slot_mismatch(slot, preferences.proposal_slot),
        AgreedValue::Aggregates(aggregates) => {
            aggregates.values().find_map(|aggregate| slot_mismatch(slot, aggregate.data.slot))
        }
        AgreedValue::Contributions(contributions) => contributions
            .values()
            .flatten()
            .find_map(|contribution| slot_mismatch(slot, contribution.slot)),
        AgreedValue::PayloadAttestations(statuses) => {
            statuses.values().find_map(|status| slot_mismatch(slot, status.slot()))
        }
    }
}

fn slot_mismatch(expected: Slot, actual: Slot) -> Option<String> {
    if actual == expected { None } else { Some(format!("it is of slot {actual}")) }
}

/// This operator's rules for who a block may pay.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PaymentRules {
    /// Whether blocks from builders are accepted.
    pub(crate) allows_builder_blocks: bool,
    /// Whether a bid in Charon's form is accepted regardless. Charon can't be told to ignore the
    /// bids from gossip, and the chain itself pays them to the address that they name.
    pub(crate) allows_charon_bids: bool,
    /// Whether a block may pay the previous fee recipient for some days after a change.
    pub(crate) allows_previous_recipient: bool,
    /// The fee recipient in the slot's proposer preferences. It stays acceptable after a fee
    /// recipient change, because published preferences can't be replaced.
    pub(crate) recipient_in_preferences: Option<ExecutionAddress>,
}

/// Explains how a proposed block breaks the payment rules. Returns `None` if it doesn't, or if the
/// value isn't a block.
///
/// A builder keeps the fees of a blinded block, and pays the proposer in a transaction that
/// operators can't see. So an operator that hasn't opted in to builders rejects blinded blocks.
pub(crate) fn payment_violation(
    spec: &ChainSpec,
    cluster: &Cluster,
    rules: PaymentRules,
    proposed: &AgreedValue,
) -> Option<String> {
    let AgreedValue::Block(validator, proposal) = proposed else { return None };
    if proposal.lacks_payload {
        return None; // A block without a payload pays no fees.
    }
    if proposal.content_digests().is_some() {
        return None; // Only the contents name the fee recipient, so they are checked instead.
    }

    let is_charon_bid = proposal.detached.is_some() && rules.allows_charon_bids;
    if proposal.blinded && !rules.allows_builder_blocks && !is_charon_bid {
        return Some(
            "the block is from a builder, and this operator doesn't accept builder blocks".into(),
        );
    }

    let keys = cluster.validators.get(validator)?;
    let slot = proposal.header.slot;
    let slot_start_s = spec.slot_start(slot).get() / 1_000;
    let accepted_previous = if rules.allows_previous_recipient {
        keys.recent_previous_recipient(slot_start_s)
    } else {
        None
    };

    // Before Gloas, a builder's block doesn't show whom it pays, so we rely on the builders having
    // a registration with an acceptable address. From Gloas on, the block names its fee recipient.
    if proposal.blinded && proposal.fork < ForkName::Gloas {
        if accepted_previous.is_some() || keys.builders_notified(spec.epoch_of(slot)) {
            return None;
        }
        let reason = "the block is from a builder, and not all builders know the new fee recipient";
        return Some(reason.into());
    }

    let wanted = keys.fee_recipient?;
    let pays = proposal.fee_recipient;
    if pays == wanted
        || accepted_previous == Some(pays)
        || rules.recipient_in_preferences == Some(pays)
    {
        return None;
    }
    Some(format!("the fee recipient of the block is {pays}, but the cluster set {wanted}"))
}

/// Describes how proposed attestation data differs from our own beacon node's.
pub(crate) fn describe_difference(own: &AttestationData, proposed: &AttestationData) -> String {
    let (which, own, proposed) = if own.target == proposed.target {
        ("source", own.source, proposed.source)
    } else {
        ("target", own.target, proposed.target)
    };
    format!(
        "our beacon node has {which} {} of epoch {}, the proposal has {} of epoch {}",
        own.root, own.epoch, proposed.root, proposed.epoch
    )
}
