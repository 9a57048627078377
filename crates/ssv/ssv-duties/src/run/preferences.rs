//! Signs and publishes the proposer preferences for one block, from Gloas on.
//!
//! The preferences tell builders the fee recipient and gas limit, and are tied to a *dependent
//! root*, the block that fixed the proposer schedule. There's no consensus on them: a quorum must
//! happen to sign the same message. So this operator reviews its preferences in every slot before
//! the block, and may sign again with a new dependent root or the gas limit that its peers use.
//!
//! Invariant: this operator only signs and publishes preferences with the fee recipient that its
//! own copy of the registry shows for the proposal's cutoff. Until that is known, it signs none.
//!
//! Source: ssv-network.md 11.1.

use hearth_duties::{
    Announcement, BeaconRequest, DutyMessage, GasLimitFollower, GasLimits, PreferenceConflicts,
    ProposalBasis, RequestWithDeadline, SignedDuty, Stage, are_gas_variants,
    default_target_gas_limit, with_gas_limit,
};
use hearth_types::{
    ChainSpec, Duty, DutyKind, ProposerPreferences, SignatureBytes, SignedObject, faulty_tolerated,
};

use super::{Context, DutyRunner};
use crate::address::MAX_PREFERENCES;
use crate::output::Output;
use crate::task::SigningItem;
use crate::value::ValueRejection;

/// This operator's progress on the preferences for one block.
#[derive(Debug, Default)]
pub(super) struct PreferencesState {
    /// What this operator would sign without regard to peers, as of the latest review.
    pub(super) baseline: Option<ProposerPreferences>,
    /// All preferences that this operator has signed, in order.
    pub(super) signed: Vec<ProposerPreferences>,
    /// Chooses the gas limit to sign from those of the peers, if none is configured.
    follower: GasLimitFollower,
    /// Tracks which operators have disagreed with us for long enough to be reported.
    pub(super) conflicts: PreferenceConflicts,
    /// The latest preferences that a quorum has signed, with the validator's signature.
    complete: Option<SignedObject<ProposerPreferences>>,
    submission: Submission,
}

/// What the beacon nodes said about the latest complete preferences.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
enum Submission {
    #[default]
    Pending,
    Accepted,
    Failed,
}

impl PreferencesState {
    /// The fully signed preferences for the current dependent root, if there are any. Once they're
    /// published, the network accepts no others for that root.
    pub(super) fn current_complete(&self) -> Option<&SignedObject<ProposerPreferences>> {
        let root = self.baseline?.dependent_root;
        self.complete.as_ref().filter(|signed| signed.message.dependent_root == root)
    }

    /// The gas limits of the preferences that we have signed and that equal `like` in all other
    /// fields.
    fn signed_limits(&self, like: ProposerPreferences) -> Vec<u64> {
        let alike = self.signed.iter().filter(|signed| are_gas_variants(like, **signed));
        alike.map(|signed| signed.target_gas_limit).collect()
    }

    /// Whether we haven't signed these preferences yet, and peers would still relay them. Of the
    /// [`MAX_PREFERENCES`] versions that peers relay, one is saved for a change of the dependent
    /// root.
    fn may_sign(&self, preferences: ProposerPreferences) -> bool {
        let with_same_root =
            self.signed.iter().filter(|signed| signed.dependent_root == preferences.dependent_root);
        let has_room =
            self.signed.len() < MAX_PREFERENCES && with_same_root.count() < MAX_PREFERENCES - 1;
        has_room && !self.signed.contains(&preferences)
    }
}

impl DutyRunner {
    /// Whether a beacon node has accepted preferences for the current dependent root.
    pub(crate) fn has_published_preferences(&self) -> bool {
        self.preferences.current_complete().is_some()
            && self.preferences.submission == Submission::Accepted
    }

    /// Sends the preferences again, so that a restarted beacon node prepares its payload for the
    /// right address.
    pub(crate) fn repeat_preferences(&self, context: &mut Context<'_>) {
        if let Some(signed) = self.preferences.current_complete() {
            let query = BeaconRequest::Announce(Announcement::Preferences(signed.clone().into()));
            let until = context.spec.slot_start(self.id.slot);
            context
                .out
                .push(Output::BeaconRequest(Some(self.id), RequestWithDeadline { query, until }));
        }
    }

    /// Decides what to sign, given the beacon node's current dependent root and scheduled gas limit
    /// in `basis`. If the preferences are already fully signed, this only joins them, and
    /// retries a failed submission.
    pub(super) fn review_preferences(&mut self, basis: ProposalBasis, context: &mut Context<'_>) {
        let Some(default) = self.baseline_preferences(basis, context) else {
            let reason = ValueRejection::UnknownFeeRecipient.to_string();
            self.update_outcomes(context, |it| it.record_stage(Stage::Fetch, Some(reason.clone())));
            return;
        };
        self.preferences.baseline = Some(default);
        if let Some(complete) = self.preferences.current_complete() {
            // The others may have reached a quorum before we followed them. Unless we sign it too,
            // our earlier gas limit looks like a conflict.
            if complete.message == default {
                self.sign_preferences(default, context);
            }
            if self.preferences.submission == Submission::Failed {
                self.submit_preferences(context);
            }
            return;
        }

        let limits = GasLimits {
            default: default.target_gas_limit,
            peer_counts: self.gas_limit_signers(default, context.spec, context.committee),
            max_faulty: faulty_tolerated(context.committee.seats.count()),
            threshold: context.committee.seats.quorum(),
            signed_by_us: self.preferences.signed_limits(default),
        };

        // Each fetch schedules the next review, unless the block comes first.
        let is_last_review = self.fetch_at.is_none();
        let limit_to_sign = match context.config.terms.gas_limit {
            Some(configured) => Some(configured),
            None => self.preferences.follower.next_limit_to_sign(&limits, is_last_review),
        };
        if let Some(limit) = limit_to_sign {
            self.sign_preferences(with_gas_limit(default, limit), context);
        }

        // Wait for a quorum on any gas limit that we or enough peers have signed. Our beacon node
        // needs the fee recipient even if the others reach a quorum on a limit that we don't sign.
        let mut wanted_limits = self.preferences.signed_limits(default);
        wanted_limits.extend(limits.supported());
        self.await_preferences(default, &wanted_limits, context);
    }

    /// Publishes the complete preferences with the highest gas limit, and stops waiting for others.
    pub(super) fn publish_preferences(
        &mut self,
        complete: &[(SigningItem, SignatureBytes)],
        context: &mut Context<'_>,
    ) {
        let signed = complete.iter().filter_map(|(item, signature)| match item.message {
            DutyMessage::Preferences(message) => {
                Some(SignedObject { message, signature: *signature })
            }
            _ => None,
        });
        let Some(highest) = signed.max_by_key(|signed| signed.message.target_gas_limit) else {
            return;
        };

        self.pre_consensus.set_wanted(&[]);
        if self.preferences.complete.as_ref() != Some(&highest) {
            self.preferences.complete = Some(highest);
            self.submit_preferences(context);
        }
    }

    /// Records whether a beacon node accepted the preferences.
    pub(super) fn record_preferences_submission(
        &mut self,
        is_accepted: bool,
        context: &mut Context<'_>,
    ) {
        self.preferences.submission =
            if is_accepted { Submission::Accepted } else { Submission::Failed };

        // Preferences are normally sent again at the start of the slot before the block. If we're
        // already in that slot, they have missed that repeat, so do it now.
        if context.spec.slot_at(context.now).is_some_and(|now| now.next() == self.id.slot) {
            self.repeat_preferences(context);
        }
    }

    /// These preferences as a message for the proposer to sign, with their signing root.
    pub(super) fn preferences_item(
        &self,
        spec: &ChainSpec,
        preferences: ProposerPreferences,
    ) -> Option<SigningItem> {
        SigningItem::new(
            spec,
            self.id.slot,
            self.task.validator()?,
            DutyMessage::Preferences(preferences),
        )
        .ok()
    }

    /// The preferences that this operator would sign without regard to its peers. Returns `None` if
    /// the fee recipient isn't known.
    fn baseline_preferences(
        &self,
        basis: ProposalBasis,
        context: &Context<'_>,
    ) -> Option<ProposerPreferences> {
        let (_, validator_index) = self.task.validator()?;

        // Unless a gas limit is configured, keep the one that a quorum has already signed. Starting
        // over after a change of the dependent root would use up the few versions that peers relay.
        let agreed_limit =
            self.preferences.complete.as_ref().map(|signed| signed.message.target_gas_limit);
        let gas_limit = context.config.terms.gas_limit.or(agreed_limit);
        let default_limit = default_target_gas_limit(basis.scheduled_gas_limit);

        Some(ProposerPreferences {
            dependent_root: basis.dependent_root,
            proposal_slot: self.id.slot,
            validator_index,
            fee_recipient: self.cutoff_recipient(context)?,
            target_gas_limit: gas_limit.unwrap_or(default_limit),
        })
    }

    fn sign_preferences(&mut self, preferences: ProposerPreferences, context: &mut Context<'_>) {
        let Some(validator_id) = self.task.validator() else { return };
        if self.preferences.may_sign(preferences) {
            self.preferences.signed.push(preferences);
            self.sign_pre_consensus(
                vec![(validator_id, DutyMessage::Preferences(preferences))],
                context,
            );
        }
    }

    /// Waits for a quorum on any of these gas limits, unless there is one already.
    fn await_preferences(
        &mut self,
        default: ProposerPreferences,
        limits: &[u64],
        context: &mut Context<'_>,
    ) {
        let Some(kind) = self.id.role.pre_consensus_type() else { return };
        if self.preferences.current_complete().is_some() {
            return;
        }

        let variants = limits.iter().map(|limit| with_gas_limit(default, *limit));
        let items: Vec<_> =
            variants.filter_map(|variant| self.preferences_item(context.spec, variant)).collect();
        self.pre_consensus.set_wanted(&items);
        self.combine(kind, context);
    }

    fn submit_preferences(&mut self, context: &mut Context<'_>) {
        let Some(signed) = self.preferences.complete.clone() else { return };
        self.preferences.submission = Submission::Pending;
        let duty = Duty { slot: self.id.slot, kind: DutyKind::ProposerPreferences };
        self.submit(duty, SignedDuty::Preferences(signed.into()), context);
    }
}
