//! Collects the partial signatures of one duty until there are enough to combine.
//!
//! Each operator signs with its key *share*, and a threshold of these partial signatures combine
//! into the validator's *group signature*. Signatures are tracked for each *member*: a validator,
//! plus its subcommittee where it has several.
//!
//! Peers' signatures are stored unverified. Once members have a threshold of them for one message,
//! [`Collection::next_job`] hands them out to be verified and combined in one batch, and
//! [`Collection::finish_job`] takes the result.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use hearth_crypto::{PartialOrigin, Signature, SlotJob, SlotOutcome, ValidatorPartials};
use hearth_duties::{
    DutyEvent, DutyMessage, Equivocation, SignedData, SignerSamples, UnsignableMessage,
};
use hearth_types::{
    ChainSpec, Duty, DutyKind, Epoch, OperatorIndex, ProposerPreferences, ShareIndex,
    SignatureBytes, SigningRoot, ValidatorPubkey,
};
use thiserror::Error;

use crate::message::{DutyMember, are_gas_variant_messages, signing_root};
use crate::{Cluster, Partial, PeerSignature};

/// How many times one share may sign new proposer preferences for a duty. An operator does that
/// after a reorg or a change of settings, and to adopt the other operators' gas limit.
const MAX_REPLACEMENTS: u8 = 16;

/// Why a partial signature was not stored.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub(crate) enum PartialNotStored {
    /// We already have this signature, or the share has used up its [`MAX_REPLACEMENTS`].
    #[error("repeated a partial signature")]
    Repeated,
    /// The validator doesn't have this duty. That isn't misbehavior, because the peer's beacon node
    /// may know of a duty that ours doesn't.
    #[error("sent a partial signature for a validator without this duty")]
    NoDuty,
    /// The share isn't the sender's own.
    #[error("sent a partial signature under share {0}")]
    WrongShare(ShareIndex),
    #[error("sent a partial signature for an unknown validator")]
    UnknownValidatorOrShare,
    /// The message doesn't fit the duty, or has no signing root.
    #[error("{0}")]
    Unsignable(UnsignableMessage),
    /// The share has sent two signatures of one message, and at most one can be valid. We keep the
    /// first.
    #[error("sent two different signatures of one message for {0}")]
    ConflictingSignature(Duty),
    /// The share has signed two different attestations. We keep the first.
    #[error("signed two different messages")]
    Equivocation(Equivocation),
    /// The share has signed two different messages that aren't attestations. We keep the first.
    #[error("signed two different messages for {0}")]
    ConflictingMessage(Duty),
}

impl PartialNotStored {
    /// The event that reports this to the node's operator.
    pub(crate) fn into_event(self, operator: OperatorIndex, duty: Duty) -> DutyEvent {
        match self {
            Self::Equivocation(proof) => DutyEvent::Equivocated { operator, duty, proof },
            other => DutyEvent::Misbehaved { operator, reason: other.to_string() },
        }
    }

    /// Whether this is misbehavior, meaning that an honest peer would never cause it.
    const fn is_violation(&self) -> bool {
        !matches!(self, Self::Repeated | Self::NoDuty)
    }
}

/// Verification state of a partial signature.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Verification {
    /// Made by our own signer, and trusted.
    Own,
    /// Not known to be invalid. Passing verification doesn't change this state.
    Unchecked,
    /// Failed verification.
    Invalid,
}

/// One share's partial signature for one member.
#[derive(Clone, Copy, Debug)]
struct StoredPartial {
    share: ShareIndex,
    root: SigningRoot,
    signature: SignatureBytes,
    check: Verification,
}

/// A combination in progress.
#[derive(Debug)]
struct Combining {
    root: SigningRoot,
    /// The members in the job's order, which is also the order of its results.
    members: Vec<DutyMember>,
    /// The shares whose partial signatures the job uses.
    shares: BTreeSet<ShareIndex>,
}

/// The partial signatures of one duty. We keep the first one from each share for each member.
///
/// Proposer preferences are the exception, because an operator may sign them again. There we keep
/// the latest signature, and earlier ones whose preferences differ from it only in the gas limit.
#[derive(Debug)]
pub(crate) struct Collection {
    duty: Duty,
    /// Each member's partial signatures. They are in a list because a map with a few entries takes
    /// three times the memory, and a cluster stores the selection proofs of several epochs.
    partials: BTreeMap<DutyMember, Vec<StoredPartial>>,
    /// Signed messages by signing root. Bounded by the number of partial signatures.
    messages: BTreeMap<SigningRoot, DutyMessage>,
    /// Members with enough partial signatures of one message, whose combination has not started.
    ready_to_combine: BTreeMap<DutyMember, SigningRoot>,
    combining: Option<Combining>,
    /// Members that have a group signature, with the signing root that it covers.
    combined_roots: BTreeMap<DutyMember, SigningRoot>,
    /// How many times each share has signed new proposer preferences.
    replacement_counts: BTreeMap<ShareIndex, u8>,
    /// Members whose valid partial signatures made no group signature. They aren't tried again.
    uncombinable: BTreeSet<DutyMember>,
    /// Shares whose signatures went into a fully successful combination, so that they need no spot
    /// check. Only tracked for attestations.
    verified_shares: BTreeSet<ShareIndex>,
}

/// A verified group signature and its message.
#[derive(Clone, Debug)]
pub(crate) struct GroupSignature<S = SignatureBytes> {
    pub(crate) member: DutyMember,
    /// The message as its first signer sent it. Fields that the signature doesn't cover may be
    /// wrong.
    pub(crate) message: DutyMessage,
    pub(crate) signature: S,
}

/// Result of a combination.
#[derive(Debug, Default)]
pub(crate) struct Combined {
    pub(crate) group_signatures: Vec<GroupSignature>,
    /// Shares with an invalid partial signature.
    pub(crate) invalid_shares: BTreeSet<ShareIndex>,
    /// Number of members whose partial signatures are all valid but make no group signature.
    pub(crate) uncombinable: usize,
}

/// How many partial signatures one member has. The derived order goes from fewest to most, and a
/// member that lacks our own signature comes first.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) struct SignatureCount {
    /// Whether our own signature is among them.
    pub(crate) includes_own: bool,
    /// The number of shares that signed the most widely signed message.
    pub(crate) same_message: usize,
    /// The number of shares that signed any message.
    pub(crate) any_message: usize,
}

impl Collection {
    pub(crate) fn new(duty: Duty) -> Self {
        Self {
            duty,
            partials: BTreeMap::new(),
            messages: BTreeMap::new(),
            ready_to_combine: BTreeMap::new(),
            combining: None,
            combined_roots: BTreeMap::new(),
            replacement_counts: BTreeMap::new(),
            uncombinable: BTreeSet::new(),
            verified_shares: BTreeSet::new(),
        }
    }

    /// Stores a partial signature of our own signer.
    pub(crate) fn add_own(
        &mut self,
        spec: &ChainSpec,
        cluster: &Cluster,
        partial: Partial,
    ) -> Result<(), PartialNotStored> {
        self.add(spec, cluster, partial, Verification::Own)
    }

    /// Stores the partial signatures that the peer `from` sent. `has_duty` tells whether a member
    /// has the duty. Returns the ways in which the peer misbehaved, at most one of each kind.
    pub(crate) fn add_from_peer(
        &mut self,
        spec: &ChainSpec,
        cluster: &Cluster,
        has_duty: impl Fn(&DutyMember) -> bool,
        from: OperatorIndex,
        partials: impl IntoIterator<Item = Partial>,
    ) -> Vec<PartialNotStored> {
        let mut violations: Vec<PartialNotStored> = Vec::new();
        for partial in partials {
            let member = DutyMember::from_message(partial.validator, &partial.message);
            let stored = if partial.share != from.share() {
                Err(PartialNotStored::WrongShare(partial.share))
            } else if cluster.validators.contains_key(&partial.validator) && !has_duty(&member) {
                Err(PartialNotStored::NoDuty)
            } else {
                self.add(spec, cluster, partial, Verification::Unchecked)
            };

            let Err(error) = stored else { continue };
            let is_new =
                !violations.iter().any(|known| discriminant(known) == discriminant(&error));
            if error.is_violation() && is_new {
                violations.push(error);
            }
        }
        violations
    }

    /// Stores one partial signature, unless it's for an unknown validator or share, doesn't fit the
    /// duty, or repeats or contradicts an earlier one. It isn't verified here.
    fn add(
        &mut self,
        spec: &ChainSpec,
        cluster: &Cluster,
        partial: Partial,
        check: Verification,
    ) -> Result<(), PartialNotStored> {
        let Partial { validator, share, message, signature } = partial;
        let share_key = cluster.validators.get(&validator).and_then(|keys| keys.share_key(share));
        if share_key.is_none() {
            return Err(PartialNotStored::UnknownValidatorOrShare);
        }
        let root = signing_root(spec, self.duty, &message).map_err(PartialNotStored::Unsignable)?;
        let member = DutyMember::from_message(validator, &message);

        // Look for an earlier signature that rules this one out. Where a share may sign several
        // messages, only a signature of the same message does.
        let earlier = if self.allows_several_messages() {
            self.partials_from_share(&member, share).find(|stored| stored.root == root)
        } else {
            self.latest_partial(&member, share)
        };
        if let Some(earlier) = earlier {
            return Err(if earlier.root != root {
                self.conflict_error(validator, earlier, &message, root, signature)
            } else if earlier.signature != signature {
                PartialNotStored::ConflictingSignature(self.duty)
            } else {
                PartialNotStored::Repeated
            });
        }

        // Only proposer preferences get this far with an earlier signature from the same share.
        if self.has_partial(&member, share) {
            self.drop_replaced(member, share, &message)?;
        }
        self.messages.entry(root).or_insert(message);
        self.partials.entry(member).or_default().push(StoredPartial {
            share,
            root,
            signature,
            check,
        });
        self.update_ready(cluster, member);
        Ok(())
    }

    /// Drops a share's earlier proposer preferences when it signs `new` ones. Those that differ
    /// only in the gas limit stay. Otherwise two operators that each adopt the other's limit would
    /// just swap limits, and their signatures would never match.
    fn drop_replaced(
        &mut self,
        member: DutyMember,
        share: ShareIndex,
        new: &DutyMessage,
    ) -> Result<(), PartialNotStored> {
        let replaced = self.replacement_counts.entry(share).or_default();
        if *replaced >= MAX_REPLACEMENTS {
            return Err(PartialNotStored::Repeated);
        }
        *replaced += 1;

        self.partials.entry(member).or_default().retain(|stored| {
            stored.share != share
                || self
                    .messages
                    .get(&stored.root)
                    .is_some_and(|old| are_gas_variant_messages(old, new))
        });
        Ok(())
    }

    /// Whether an honest operator may sign several different messages for this duty.
    fn allows_several_messages(&self) -> bool {
        self.duty.kind == DutyKind::ProposerPreferences
    }

    /// Whether a member already has the group signature that it needs for the message with this
    /// `root`. If `root` is `None`, any group signature counts.
    fn is_complete(&self, member: &DutyMember, root: Option<SigningRoot>) -> bool {
        let Some(done) = self.combined_roots.get(member) else { return false };
        if !self.allows_several_messages() {
            return true;
        }

        // Proposer preferences may need a second group signature, but not for a different gas limit
        // alone, because the network only accepts the first.
        let Some(root) = root else { return true };
        let Some(message) = self.messages.get(&root) else { return true };
        self.messages.get(done).is_some_and(|done| are_gas_variant_messages(done, message))
    }

    /// Error for a share that signed two different messages for one duty.
    fn conflict_error(
        &self,
        validator: ValidatorPubkey,
        earlier: &StoredPartial,
        message: &DutyMessage,
        root: SigningRoot,
        signature: SignatureBytes,
    ) -> PartialNotStored {
        let (
            Some(DutyMessage::Attestation { data: first, .. }),
            DutyMessage::Attestation { data: second, .. },
        ) = (self.messages.get(&earlier.root), message)
        else {
            return PartialNotStored::ConflictingMessage(self.duty);
        };

        let first = SignedData { data: *first, root: earlier.root, signature: earlier.signature };
        let second = SignedData { data: *second, root, signature };
        PartialNotStored::Equivocation(Equivocation::Partials {
            validator,
            share: earlier.share,
            first: Box::new(first),
            second: Box::new(second),
        })
    }

    /// Starts the next combination, unless one is already in progress. The job covers all members
    /// that have enough partial signatures of the same message.
    pub(crate) fn next_job(&mut self, cluster: &Cluster) -> Option<SlotJob> {
        if self.combining.is_some() {
            return None;
        }

        // A job covers one signing root. Members with another root wait for the next job.
        let root = *self.ready_to_combine.values().next()?;
        let mut members = Vec::new();
        let mut validators = Vec::new();
        for (member, ready_root) in &self.ready_to_combine {
            if *ready_root == root {
                members.push(*member);
                validators.push(self.select_partials(cluster, *member, root)?);
            }
        }
        let job = SlotJob { root, threshold: cluster.threshold, validators };

        for member in &members {
            self.ready_to_combine.remove(member);
        }
        let shares = job
            .validators
            .iter()
            .flat_map(|validator| &validator.partials)
            .map(|partial| partial.share)
            .collect();
        self.combining = Some(Combining { root, members, shares });
        Some(job)
    }

    /// Handles the result of the current combination.
    ///
    /// A member that got no group signature is tried again without its invalid partial signatures.
    /// If none was invalid, our own is no longer trusted, and the next attempt verifies it too. If
    /// that fails as well, we give up on the member.
    pub(crate) fn finish_job(&mut self, cluster: &Cluster, outcome: &SlotOutcome) -> Combined {
        let mut combined = Combined::default();
        let Some(Combining { root, members, shares }) = self.combining.take() else {
            return combined;
        };
        if self.duty.kind == DutyKind::Attester && outcome.signatures.iter().all(Option::is_some) {
            self.verified_shares.extend(shares);
        }

        // Mark the invalid partial signatures, so that the next attempt uses others.
        let mut positions_with_invalid = BTreeSet::new();
        for (position, share) in &outcome.invalid {
            let Some(member) = members.get(*position) else { continue };
            let Some(partials) = self.partials.get_mut(member) else { continue };
            if !partials.iter().any(|stored| stored.share == *share) {
                continue;
            }

            // The share may have replaced this signature while the job was running.
            if let Some(stored) =
                partials.iter_mut().find(|stored| stored.share == *share && stored.root == root)
            {
                stored.check = Verification::Invalid;
            }
            positions_with_invalid.insert(*position);
            combined.invalid_shares.insert(*share);
        }

        // Record the group signatures, and decide whether the other members get another attempt.
        let message = self.messages.get(&root).cloned();
        for (position, member) in members.into_iter().enumerate() {
            if let Some(&Some(signature)) = outcome.signatures.get(position)
                && let Some(message) = &message
            {
                self.combined_roots.insert(member, root);
                combined.group_signatures.push(GroupSignature {
                    member,
                    message: message.clone(),
                    signature,
                });
            } else {
                let had_invalid = positions_with_invalid.contains(&position);
                let can_retry = had_invalid || self.stop_trusting_own(member);
                if !can_retry {
                    self.uncombinable.insert(member);
                    combined.uncombinable += 1;
                }
            }
            self.update_ready(cluster, member);
        }
        combined
    }

    /// Shares with at least one partial signature that is not known to be invalid.
    pub(crate) fn signers(&self) -> BTreeSet<ShareIndex> {
        self.partials.values().flat_map(usable).map(|stored| stored.share).collect()
    }

    /// The shares that signed the same message as the cluster, and that have passed a spot check in
    /// this epoch. A share that hasn't passed one yet has one of its signatures verified now.
    pub(crate) fn confirmed_signers(
        &self,
        cluster: &Cluster,
        epoch: Epoch,
        samples: &mut SignerSamples,
    ) -> BTreeSet<ShareIndex> {
        let mut candidates = BTreeMap::new();
        for (member, partials) in &self.partials {
            // The cluster's message is the one with a group signature, or else the one we signed.
            // If there is neither, any message counts.
            let own_root =
                self.latest_partial(member, cluster.me.share()).map(|stored| stored.root);
            let cluster_root = self.combined_roots.get(member).copied().or(own_root);
            for stored in usable(partials) {
                if cluster_root.is_none_or(|root| root == stored.root) {
                    candidates.entry(stored.share).or_insert((member, stored));
                }
            }
        }
        candidates.retain(|share, (member, stored)| {
            samples.confirm(*share, epoch, || self.is_valid(cluster, member, stored))
        });
        candidates.into_keys().collect()
    }

    /// The unverified preferences that each other share has sent, oldest first.
    pub(crate) fn preferences_of_others(
        &self,
        own: ShareIndex,
    ) -> BTreeMap<ShareIndex, Vec<ProposerPreferences>> {
        let mut sent = BTreeMap::<_, Vec<_>>::new();
        for stored in self.partials.values().flat_map(usable).filter(|stored| stored.share != own) {
            if let Some(DutyMessage::Preferences(preferences)) = self.messages.get(&stored.root) {
                sent.entry(stored.share).or_default().push(*preferences);
            }
        }
        sent
    }

    /// Whether a share has a valid partial signature of these preferences.
    pub(crate) fn has_signed(
        &self,
        cluster: &Cluster,
        share: ShareIndex,
        preferences: ProposerPreferences,
    ) -> bool {
        let message = DutyMessage::Preferences(preferences);
        self.partials.keys().any(|member| {
            self.partials_from_share(member, share).any(|stored| {
                self.messages.get(&stored.root) == Some(&message)
                    && self.is_valid(cluster, member, stored)
            })
        })
    }

    /// Verifies a partial signature, unless it's our own or its share is in `verified_shares`.
    fn is_valid(&self, cluster: &Cluster, member: &DutyMember, stored: &StoredPartial) -> bool {
        if stored.check == Verification::Own || self.verified_shares.contains(&stored.share) {
            return true;
        }

        let Some(keys) = cluster.validators.get(&member.validator) else { return false };
        let Some(key) = keys.share_key(stored.share) else { return false };
        let Ok(signature) = Signature::from_bytes(stored.signature.as_bytes()) else {
            return false;
        };
        signature.verify(&key, &stored.root)
    }

    /// The partial signatures of all shares but `own`, grouped by share and message.
    pub(crate) fn peer_signatures(&self, own: ShareIndex) -> Vec<PeerSignature> {
        let mut seen = BTreeMap::<(ShareIndex, SigningRoot), Vec<_>>::new();
        for (member, partials) in &self.partials {
            for stored in usable(partials).filter(|stored| stored.share != own) {
                let signatures = seen.entry((stored.share, stored.root)).or_default();
                signatures.push((member.validator, stored.signature));
            }
        }

        let mut peer_signatures = Vec::new();
        for ((share, root), signatures) in seen {
            let Some(message) = self.messages.get(&root).cloned() else { continue };
            peer_signatures.push(PeerSignature { duty: self.duty, share, message, signatures });
        }
        peer_signatures
    }

    /// Whether a partial signature of this share is stored for the member, valid or not.
    pub(crate) fn has_partial(&self, member: &DutyMember, share: ShareIndex) -> bool {
        self.latest_partial(member, share).is_some()
    }

    /// The latest partial signature from a share for a member.
    fn latest_partial(&self, member: &DutyMember, share: ShareIndex) -> Option<&StoredPartial> {
        self.partials_from_share(member, share).last()
    }

    /// All partial signatures from a share for a member, oldest first.
    fn partials_from_share(
        &self,
        member: &DutyMember,
        share: ShareIndex,
    ) -> impl Iterator<Item = &StoredPartial> + use<'_> {
        self.partials.get(member).into_iter().flatten().filter(move |stored| stored.share == share)
    }

    /// The shares that signed for this member, apart from those whose signature is known to be
    /// invalid.
    pub(crate) fn shares_of(&self, member: &DutyMember) -> BTreeSet<ShareIndex> {
        self.partials.get(member).into_iter().flat_map(usable).map(|stored| stored.share).collect()
    }

    /// Signature count of the member with the fewest signatures, among those without a group
    /// signature. Returns `None` if they all have one.
    pub(crate) fn lowest_signature_count<'a>(
        &self,
        members: impl Iterator<Item = &'a DutyMember>,
        own: ShareIndex,
    ) -> Option<SignatureCount> {
        let own_root = |member| self.latest_partial(member, own).map(|stored| stored.root);
        members
            .filter(|member| !self.is_complete(member, own_root(member)))
            .map(|member| self.signature_count(member, own))
            .min()
    }

    fn signature_count(&self, member: &DutyMember, own: ShareIndex) -> SignatureCount {
        let Some(partials) = self.partials.get(member) else { return SignatureCount::default() };
        SignatureCount {
            includes_own: usable(partials).any(|stored| stored.share == own),
            same_message: most_signed(partials).map_or(0, |(_, count)| count),
            any_message: self.shares_of(member).len(),
        }
    }

    /// Updates whether a member is waiting for a combination.
    fn update_ready(&mut self, cluster: &Cluster, member: DutyMember) {
        if let Some((root, count)) = self.partials.get(&member).and_then(most_signed)
            && count >= cluster.threshold.count()
            && !self.is_complete(&member, Some(root))
            && !self.uncombinable.contains(&member)
        {
            self.ready_to_combine.insert(member, root);
        } else {
            self.ready_to_combine.remove(&member);
        }
    }

    /// Makes the next combination verify our own partial signature. Returns `false` if we have none
    /// for this member, or if it was already untrusted.
    fn stop_trusting_own(&mut self, member: DutyMember) -> bool {
        let Some(partials) = self.partials.get_mut(&member) else { return false };
        let Some(own) = partials.iter_mut().find(|stored| stored.check == Verification::Own) else {
            return false;
        };
        own.check = Verification::Unchecked;
        true
    }

    /// Selects as many partial signatures of one message as the threshold requires, trusted ones
    /// first.
    fn select_partials(
        &self,
        cluster: &Cluster,
        member: DutyMember,
        root: SigningRoot,
    ) -> Option<ValidatorPartials> {
        let keys = cluster.validators.get(&member.validator)?;
        let member_partials = self.partials.get(&member)?;
        let mut stored: Vec<&StoredPartial> =
            usable(member_partials).filter(|stored| stored.root == root).collect();
        stored.sort_by_key(|stored| (stored.check != Verification::Own, stored.share));

        let mut partials = Vec::new();
        for &StoredPartial { share, signature, check, .. } in
            stored.into_iter().take(cluster.threshold.count())
        {
            let Some(key) = keys.share_key(share) else { continue };
            let origin = if check == Verification::Own {
                PartialOrigin::Own
            } else {
                PartialOrigin::Unchecked
            };
            partials.push(hearth_crypto::Partial { share, key, signature, origin });
        }
        Some(ValidatorPartials { group: keys.group, partials })
    }
}

/// The partial signatures that aren't known to be invalid.
fn usable<'a>(
    partials: impl IntoIterator<Item = &'a StoredPartial>,
) -> impl Iterator<Item = &'a StoredPartial> {
    partials.into_iter().filter(|stored| stored.check != Verification::Invalid)
}

/// The signing root that the most shares have signed, and the number of those shares.
fn most_signed<'a>(
    partials: impl IntoIterator<Item = &'a StoredPartial>,
) -> Option<(SigningRoot, usize)> {
    let mut counts = BTreeMap::new();
    for stored in usable(partials) {
        *counts.entry(stored.root).or_insert(0) += 1;
    }
    counts.into_iter().max_by_key(|(_, count)| *count)
}
