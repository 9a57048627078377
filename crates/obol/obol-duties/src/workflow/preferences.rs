//! The two duties that a proposer signs for builders ahead of its slot, from the Gloas fork on: its
//! *preferences* (fee recipient and gas limit), and a *request* that authenticates it to each
//! builder.
//!
//! Neither goes through consensus, but a threshold of operators must sign the same message to make
//! a *group signature*. Preferences include the *dependent root*, the last block that influenced
//! the choice of proposer, so they are signed again when that changes.
//!
//! From Izar on, there are no requests, and preferences are [agreed](super::agreed_preferences).
//!
//! Source: obol-gloas.md 1.1, 1.2, 3.

use std::collections::BTreeMap;

use hearth_duties::{
    Announcement, BeaconFailure, BeaconRequest, DutyEvent, DutyMessage, GasLimitFollower,
    GasLimits, PreferenceConflicts, ProposalBasis, SignedDuty, are_gas_variants,
    are_preferences_overdue, default_target_gas_limit, with_gas_limit,
};
use hearth_types::{
    BuilderAuth, BuilderPreferences, Duty, DutyKind, ExecutionAddress, ProposerPreferences, Root,
    SignatureBytes, SignedObject, Slot, UnixMillis, ValidatorSignature, faulty_tolerated,
};

use super::active_duty::ActiveDuty;
use super::{Output, Workflow};
use crate::DutyProtocol;
use crate::collect::GroupSignature;

/// The gas limit that Charon (Obol's client) signs unless its operators have set another.
const CHARON_GAS_LIMIT: u64 = 200_000_000;

pub(super) type SignedPreferences = SignedObject<ProposerPreferences, ValidatorSignature>;

/// The preferences and builder requests that have been signed for one proposal.
#[derive(Debug, Default)]
pub(super) struct ProposalPreferences {
    /// The dependent root, as our beacon node last reported it.
    dependent_root: Option<Root>,
    /// The preferences that this operator has signed, oldest first. They differ only in the gas
    /// limit, because any other change clears the list.
    pub(super) signed_by_us: Vec<ProposerPreferences>,
    /// Chooses our gas limit if this operator has no setting for it.
    gas_limit_follower: GasLimitFollower,
    /// Decides when to report operators that sign different preferences.
    pub(super) conflicts: PreferenceConflicts,
    /// The latest preferences with a group signature.
    published: Option<SignedPreferences>,
    /// Requests to builders with their group signatures.
    builder_auth_signatures: BTreeMap<BuilderAuth, SignatureBytes>,
}

impl ProposalPreferences {
    /// The fee recipient that builders and beacon nodes are probably using: the published one, or
    /// else the one that we signed.
    pub(super) fn fee_recipient(&self) -> Option<ExecutionAddress> {
        self.published_message()
            .map(|preferences| preferences.fee_recipient)
            .or_else(|| self.own_fee_recipient())
    }

    /// The fee recipient in the latest preferences that this operator signed.
    pub(super) fn own_fee_recipient(&self) -> Option<ExecutionAddress> {
        self.signed_by_us.last().map(|preferences| preferences.fee_recipient)
    }

    /// The published preferences, unless the dependent root has changed since.
    pub(super) fn published_for_current_root(&self) -> Option<&SignedPreferences> {
        let published = self.published.as_ref()?;
        let is_outdated =
            self.dependent_root.is_some_and(|root| root != published.message.dependent_root);
        if is_outdated { None } else { Some(published) }
    }

    fn published_message(&self) -> Option<ProposerPreferences> {
        self.published.as_ref().map(|signed| signed.message)
    }
}

impl<D: DutyProtocol> Workflow<D> {
    /// Begins the preferences and builder request duties for every upcoming proposal that we know
    /// of. They begin early because builders need time to bid, and beacon nodes take the fee
    /// recipient from the preferences.
    pub(super) fn begin_preferences(&mut self, now: UnixMillis, out: &mut Vec<Output>) {
        let coming = self
            .schedule
            .proposals_from(self.current_slot.next())
            .filter(|slot| self.spec.is_gloas(*slot));
        for slot in coming.collect::<Vec<_>>() {
            let duties = [DutyKind::ProposerPreferences, DutyKind::BuilderAuth]
                .map(|kind| Duty { slot, kind });

            // A consensus can't start over, and all operators begin it at the same time.
            if self.spec.is_izar(slot) {
                let [duty, _] = duties;
                if self.spec.start(duty) <= now {
                    self.begin_duty(now, duty, out);
                }
                continue;
            }

            // After a reorg another validator may propose, and then both duties start over.
            let is_outdated = |duty: &Duty| {
                self.active_duties
                    .get(duty)
                    .is_some_and(|active| active.members != self.duty_members(*duty))
            };
            if duties.iter().any(is_outdated) {
                self.prerequisites.preferences.remove(&slot);
                for duty in &duties {
                    self.active_duties.remove(duty);
                    self.begun_duties.remove(duty);
                }
            }

            for duty in duties {
                self.begin_duty(now, duty, out);
            }
        }
    }

    /// Runs in every slot. Requests the dependent root of each upcoming proposal again, because a
    /// late block can change it without a reorg. Also retries a failed submission, and reports
    /// preferences that are overdue.
    pub(super) fn review_preferences(&self, out: &mut Vec<Output>) {
        for (&duty, ActiveDuty { progress, members, .. }) in &self.active_duties {
            if duty.kind != DutyKind::ProposerPreferences || duty.slot <= self.current_slot {
                continue;
            }
            self.request_within_slot(
                self.current_slot,
                BeaconRequest::ProposalBasis { slot: duty.slot },
                out,
            );

            let current = self
                .prerequisites
                .preferences
                .get(&duty.slot)
                .and_then(ProposalPreferences::published_for_current_root);
            let is_published = current.is_some() && progress.accepted_count > 0;
            // After a reorg, the validator may no longer propose.
            if is_published || *members != self.duty_members(duty) {
                continue;
            }

            if let Some(signed) = current
                && progress.submit_error.is_some()
            {
                let finished = SignedDuty::Preferences(signed.clone());
                self.request_within_slot(
                    self.current_slot,
                    BeaconRequest::Submit { duty, finished },
                    out,
                );
            }
            // At the fork to Izar, their consensus can only begin just before the block.
            let has_just_begun = self.spec.start(duty) == self.spec.slot_start(self.current_slot);
            if !has_just_begun
                && are_preferences_overdue(
                    &self.spec,
                    self.awake_since,
                    self.current_slot,
                    duty.slot,
                )
            {
                out.push(Output::Report(DutyEvent::PreferencesMissing { duty }));
            }
        }
    }

    /// Handles the beacon node's response with a proposal's dependent root, and signs the
    /// proposer's preferences unless this operator has already signed the same ones.
    pub(super) fn sign_preferences(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        basis: Result<ProposalBasis, BeaconFailure>,
        out: &mut Vec<Output>,
    ) {
        let duty = Duty { slot, kind: DutyKind::ProposerPreferences };
        let Some((member, index)) =
            self.active_duties.get(&duty).and_then(ActiveDuty::first_member)
        else {
            return;
        };

        let ProposalBasis { dependent_root, scheduled_gas_limit } = match basis {
            Ok(basis) => basis,
            Err(failure) => return self.record_fetch_error(duty, "dependent root", failure, out),
        };
        self.set_dependent_root(slot, dependent_root, out);

        // The signer's reply doesn't say which request it answers, so only one may be open.
        if !self.messages_being_signed(duty).is_empty() {
            return;
        }

        let Some(fee_recipient) = self.preferred_recipient(&member.validator) else { return };
        let default = ProposerPreferences {
            dependent_root,
            proposal_slot: slot,
            validator_index: index,
            fee_recipient,
            target_gas_limit: self.default_gas_limit(slot, scheduled_gas_limit),
        };

        // An operator with a proposer config or a gas limit setting sticks to it. One with neither
        // adopts the other operators' limit.
        let fixed_limit = self.configured.gas_limit.or(self.proposal_terms.gas_limit);
        if self.spec.is_izar(slot) {
            let wanted = fixed_limit.map_or(default, |limit| with_gas_limit(default, limit));
            return self.propose_preferences(now, duty, member.validator, wanted, out);
        }

        let limit = fixed_limit.or_else(|| self.follow_gas_limit(duty, default));
        let Some(limit) = limit else { return };
        let wanted = with_gas_limit(default, limit);

        // The network only accepts the first preferences for each dependent root. If different ones
        // are already published, there is no point in signing again.
        let preferences = self.prerequisites.preferences.entry(slot).or_default();
        let other_is_published =
            preferences.published_for_current_root().is_some_and(|first| first.message != wanted);
        let has_signed_any = !preferences.signed_by_us.is_empty();
        if preferences.signed_by_us.contains(&wanted) || (other_is_published && has_signed_any) {
            return;
        }

        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        preferences.signed_by_us.retain(|earlier| are_gas_variants(*earlier, wanted));
        preferences.signed_by_us.push(wanted);
        active.progress.knows_what_to_sign = true;
        self.ask_signer(
            duty,
            vec![(member.validator, DutyMessage::Preferences(wanted))],
            None,
            out,
        );
    }

    fn set_dependent_root(&mut self, slot: Slot, root: Root, out: &mut Vec<Output>) {
        let previous =
            self.prerequisites.preferences.entry(slot).or_default().dependent_root.replace(root);
        // If the root has changed, the published preferences may now be the current ones, and need
        // resending.
        if previous.is_some_and(|previous| previous != root) {
            self.resend_preferences_if_next_slot(slot, out);
        }
    }

    /// The gas limit to sign first if this operator has no setting. `scheduled` is the network's
    /// limit, if the beacon node reports one.
    fn default_gas_limit(&self, slot: Slot, scheduled: Option<u64>) -> u64 {
        // Reuse the limit that the operators have already published. After a change of the
        // dependent root, there may be no time to converge on one again.
        if let Some(agreed) = self
            .prerequisites
            .preferences
            .get(&slot)
            .and_then(ProposalPreferences::published_message)
        {
            return agreed.target_gas_limit;
        }
        if self.clients.has_others() {
            CHARON_GAS_LIMIT
        } else {
            default_target_gas_limit(scheduled)
        }
    }

    /// The gas limit to sign now, for an operator without a setting. `None` means that there is
    /// nothing new to sign in this slot.
    fn follow_gas_limit(&mut self, duty: Duty, default: ProposerPreferences) -> Option<u64> {
        let preferences = self.prerequisites.preferences.get(&duty.slot)?;
        if let Some(published) = preferences.published_for_current_root() {
            return Some(published.message.target_gas_limit);
        }

        let signed =
            preferences.signed_by_us.iter().filter(|signed| are_gas_variants(**signed, default));
        let limits = GasLimits {
            default: default.target_gas_limit,
            signed_by_us: signed.map(|signed| signed.target_gas_limit).collect(),
            peer_counts: self.gas_limit_signers(duty, default),
            max_faulty: faulty_tolerated(self.cluster.operators),
            threshold: self.cluster.threshold.count(),
        };
        let is_last_review = duty.slot <= self.current_slot.next();
        self.prerequisites
            .preferences
            .get_mut(&duty.slot)?
            .gas_limit_follower
            .next_limit_to_sign(&limits, is_last_review)
    }

    /// Sends the preferences for the current dependent root again. A beacon node that was restarted
    /// has lost them.
    pub(super) fn resend_preferences(&self, slot: Slot, out: &mut Vec<Output>) {
        let Some(preferences) = self.prerequisites.preferences.get(&slot) else { return };
        let Some(signed) = preferences.published_for_current_root() else { return };
        let announcement = Announcement::Preferences(signed.clone());
        self.request_within_slot(self.current_slot, BeaconRequest::Announce(announcement), out);
    }

    /// Resends the preferences if their block is in the next slot. The regular resending starts at
    /// the beginning of the slot before the block, so it misses preferences that become current
    /// later than that.
    pub(super) fn resend_preferences_if_next_slot(&self, slot: Slot, out: &mut Vec<Output>) {
        if slot == self.current_slot.next() {
            self.resend_preferences(slot, out);
        }
    }

    /// The requests that a slot's proposer signs for this operator's builders. Empty if it doesn't
    /// use builders.
    pub(super) fn builder_auth_messages(&self, slot: Slot) -> Vec<DutyMessage> {
        if !self.accepts_builder_blocks {
            return Vec::new();
        }
        self.proposal_terms.builder_requests(slot).collect()
    }

    pub(super) fn sign_builder_requests(&mut self, duty: Duty, out: &mut Vec<Output>) {
        let Some((member, _)) = self.active_duties.get(&duty).and_then(ActiveDuty::first_member)
        else {
            return;
        };
        let messages = self
            .builder_auth_messages(duty.slot)
            .into_iter()
            .map(|message| (member.validator, message))
            .collect();
        self.ask_signer(duty, messages, None, out);
    }

    /// Stores preferences that have their group signature.
    pub(super) fn store_preferences(&mut self, signed: SignedPreferences) {
        let slot = signed.message.proposal_slot;
        self.prerequisites.preferences.entry(slot).or_default().published = Some(signed);

        // Only the latest preferences count toward the duty's result, and they haven't been submitted
        // yet.
        let duty = Duty { slot, kind: DutyKind::ProposerPreferences };
        if let Some(active) = self.active_duties.get_mut(&duty) {
            active.progress.combined_count = 1;
            active.progress.accepted_count = 0;
        }
    }

    /// Stores the group signatures of builder requests, and announces each so that its builder learns
    /// of it.
    pub(super) fn store_builder_requests(
        &mut self,
        slot: Slot,
        group_signatures: &[GroupSignature],
        out: &mut Vec<Output>,
    ) {
        for GroupSignature { message, signature, .. } in group_signatures {
            let DutyMessage::BuilderAuth(auth) = message else { continue };
            let preferences = self.prerequisites.preferences.entry(slot).or_default();
            preferences.builder_auth_signatures.insert(*auth, *signature);

            let mut new = self.authenticated_builders(slot);
            new.retain(|builder| builder.auth.signature == *signature);
            self.request_within_slot(
                self.current_slot,
                BeaconRequest::Announce(Announcement::Builders(new)),
                out,
            );
        }
    }

    /// The builders whose request has a group signature.
    pub(super) fn authenticated_builders(&self, slot: Slot) -> Vec<BuilderPreferences> {
        match (self.schedule.proposer(slot), self.prerequisites.preferences.get(&slot)) {
            (Some(proposer), Some(preferences)) => self.proposal_terms.builders_to_ask(
                slot,
                proposer.pubkey,
                &preferences.builder_auth_signatures,
            ),
            _ => Vec::new(),
        }
    }
}
