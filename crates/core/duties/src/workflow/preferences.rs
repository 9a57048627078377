//! Messages to builders before a proposal, from Gloas on: the proposer's preferences, and its signed request to
//! each builder. Neither needs consensus, but enough operators must sign the same.
//!
//! Source: obol-gloas.md 1.1, 1.2, 3.

use std::collections::BTreeMap;

use hearth_types::{
    Builder, BuilderAuth, BuilderPreferences, Duty, DutyKind, ExecutionAddress, Gwei, ProposerPreferences,
    SignatureBytes, SignedBuilderRequestAuth, SignedObject, Slot, UnixMillis, ValidatorPubkey,
    faulty_tolerated,
};

use super::active_duty::ActiveDuty;
use super::{Output, Workflow};
use crate::collect::GroupSignature;
use crate::{
    Announcement, BeaconFailure, BeaconRequest, DutyEvent, DutyMessage, DutyProtocol, ProposalBasis,
    SignedDuty, are_preferences_overdue,
};

/// Gas limit that Charon signs unless its operators have set another.
const CHARON_GAS_LIMIT: u64 = 200_000_000;
/// Gas limit of a validator without a registration, on a network without a schedule.
const USUAL_GAS_LIMIT: u64 = 60_000_000;

/// Settings of this operator for proposals from Gloas on.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ProposalTerms {
    /// Gas limit that the operators chose.
    pub gas_limit: Option<u64>,
    /// Builders to ask. One is asked only if a threshold of operators list it.
    pub builders: Vec<Builder>,
    /// Largest part of a bid that may be a promise, which the chain does not enforce.
    pub max_execution_payment: Gwei,
}

impl ProposalTerms {
    /// Requests of a slot's proposer to the builders.
    pub fn builder_requests(&self, slot: Slot) -> impl Iterator<Item = DutyMessage> {
        self.builders
            .iter()
            .filter_map(move |builder| builder.request(slot).reduced())
            .map(DutyMessage::BuilderAuth)
    }

    /// The builders whose request has one of these group signatures. No block waits for the others.
    pub fn builders_to_ask(
        &self,
        slot: Slot,
        proposer_pubkey: ValidatorPubkey,
        signatures: &BTreeMap<BuilderAuth, SignatureBytes>,
    ) -> Vec<BuilderPreferences> {
        let ready = |builder: &Builder| {
            let message = builder.request(slot);
            let signature = *signatures.get(&message.reduced()?)?;
            Some(BuilderPreferences {
                proposer_pubkey,
                url: builder.url.as_bytes().to_vec(),
                auth: SignedBuilderRequestAuth { message, signature },
                max_execution_payment: self.max_execution_payment,
            })
        };
        self.builders.iter().filter_map(ready).collect()
    }
}

/// Signed messages of one proposal.
#[derive(Debug, Default)]
pub(super) struct Preferred {
    /// The latest preferences of this operator.
    own: Option<ProposerPreferences>,
    /// The latest preferences with a group signature.
    published: Option<SignedObject<ProposerPreferences>>,
    /// Requests to builders with their group signatures.
    requests: BTreeMap<BuilderAuth, SignatureBytes>,
}

impl Preferred {
    /// The fee recipient that builders and beacon nodes probably follow.
    pub(super) fn fee_recipient(&self) -> Option<ExecutionAddress> {
        self.published().or(self.own).map(|preferences| preferences.fee_recipient)
    }

    pub(super) fn own_fee_recipient(&self) -> Option<ExecutionAddress> {
        self.own.map(|preferences| preferences.fee_recipient)
    }

    /// The published preferences, unless the dependent root has changed since.
    fn current(&self) -> Option<&SignedObject<ProposerPreferences>> {
        let published = self.published.as_ref();
        published
            .filter(|signed| self.own.is_none_or(|own| own.dependent_root == signed.message.dependent_root))
    }

    fn published(&self) -> Option<ProposerPreferences> {
        self.published.as_ref().map(|signed| signed.message)
    }
}

impl<D: DutyProtocol> Workflow<D> {
    /// Begins both duties for all known later proposals. Builders need time to bid, and beacon nodes take the fee
    /// recipient from the preferences.
    pub(super) fn begin_preferences(&mut self, now: UnixMillis, out: &mut Vec<Output>) {
        let coming = self.schedule.proposals_from(self.now.next()).filter(|slot| self.spec.is_gloas(*slot));
        for slot in coming.collect::<Vec<_>>() {
            let duties = [DutyKind::ProposerPreferences, DutyKind::BuilderAuth].map(|kind| Duty { slot, kind });
            // After a reorg another validator may propose.
            let is_outdated = |duty: &Duty| {
                self.active_duties.get(duty).is_some_and(|active| active.members != self.members(*duty))
            };
            if duties.iter().any(is_outdated) {
                self.settled.preferred.remove(&slot);
                for duty in &duties {
                    self.active_duties.remove(duty);
                    self.begun.remove(duty);
                }
            }
            duties.into_iter().for_each(|duty| self.begin(now, duty, out));
        }
    }

    /// Asks in each slot what the preferences depend on, because a late block changes it without a reorg. Also
    /// retries a failed submission, and reports preferences that are overdue.
    pub(super) fn review_preferences(&self, out: &mut Vec<Output>) {
        let online_since = self.since.unwrap_or_else(|| self.epoch());
        for (&duty, ActiveDuty { progress, members, .. }) in &self.active_duties {
            if duty.kind != DutyKind::ProposerPreferences || duty.slot <= self.now {
                continue;
            }
            self.ask_within_slot(self.now, BeaconRequest::ProposalBasis { slot: duty.slot }, out);

            let current = self.settled.preferred.get(&duty.slot).and_then(Preferred::current);
            let is_published = current.is_some() && progress.accepted > 0;
            // After a reorg, the validator may no longer propose.
            if is_published || *members != self.members(duty) {
                continue;
            }

            if let Some(signed) = current
                && progress.submit_error.is_some()
            {
                let finished = SignedDuty::Preferences(signed.clone());
                self.ask_within_slot(self.now, BeaconRequest::Submit { duty, finished }, out);
            }
            if are_preferences_overdue(&self.spec, online_since, self.now, duty.slot) {
                out.push(Output::Report(DutyEvent::PreferencesMissing { duty }));
            }
        }
    }

    /// Signs the preferences of a slot's proposer, unless this operator has signed the same.
    pub(super) fn sign_preferences(
        &mut self,
        slot: Slot,
        basis: Result<ProposalBasis, BeaconFailure>,
        out: &mut Vec<Output>,
    ) {
        let duty = Duty { slot, kind: DutyKind::ProposerPreferences };
        let Some((member, index)) = self.active_duties.get(&duty).and_then(ActiveDuty::first_member) else {
            return;
        };
        let ProposalBasis { dependent_root, scheduled_gas_limit } = match basis {
            Ok(basis) => basis,
            Err(failure) => return self.record_fetch_error(duty, "dependent root", failure, out),
        };
        let Some(keys) = self.cluster.validators.get(&member.validator) else { return };
        let Some(fee_recipient) = keys.fee_recipient else { return };
        let registered = keys.gas_limit.unwrap_or(USUAL_GAS_LIMIT);
        let wanted = ProposerPreferences {
            dependent_root,
            proposal_slot: slot,
            validator_index: index,
            fee_recipient,
            target_gas_limit: self
                .terms
                .gas_limit
                .unwrap_or_else(|| self.default_gas_limit(duty, scheduled_gas_limit, registered)),
        };
        let preferred = self.settled.preferred.entry(slot).or_default();
        // The network takes the first preferences for each dependent root.
        let is_taken = preferred
            .published()
            .is_some_and(|first| first.dependent_root == dependent_root && first != wanted);
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        // A reply of the signer does not say which request it answers.
        let signer_is_busy = !active.asked.is_empty();
        if preferred.own == Some(wanted) || (is_taken && preferred.own.is_some()) || signer_is_busy {
            return;
        }
        preferred.own = Some(wanted);
        active.progress.decided = true;
        self.ask_signer(duty, vec![(member.validator, DutyMessage::Preferences(wanted))], None, out);
    }

    /// Gas limit without a setting: that of Charon if an operator runs it, or of the schedule, or the registered one.
    ///
    /// Operators may know different things, for example if only some beacon nodes have the latest schedule. So they
    /// follow the highest limit that more operators prefer than can be dishonest. Charon's comes first, because Charon
    /// follows no one.
    fn default_gas_limit(&self, duty: Duty, scheduled: Option<u64>, registered: u64) -> u64 {
        let own = if self.has_other_programs { CHARON_GAS_LIMIT } else { scheduled.unwrap_or(registered) };
        let Some(active) = self.active_duties.get(&duty) else { return own };

        let mut supporters = BTreeMap::from([(own, 1)]);
        for signed in active.collection.of_others(self.cluster.me.share()) {
            if let DutyMessage::Preferences(other) = signed.message {
                *supporters.entry(other.target_gas_limit).or_default() += 1;
            }
        }
        supporters.retain(|_, count| *count > faulty_tolerated(self.cluster.operators));

        if supporters.contains_key(&CHARON_GAS_LIMIT) {
            return CHARON_GAS_LIMIT;
        }
        supporters.into_keys().next_back().unwrap_or(own)
    }

    /// Sends what was published for a proposal again. A beacon node that was restarted has lost it.
    pub(super) fn repeat_preferences(&self, slot: Slot, out: &mut Vec<Output>) {
        let published = self.settled.preferred.get(&slot).and_then(|preferred| preferred.published.clone());
        if let Some(signed) = published {
            self.ask_within_slot(self.now, BeaconRequest::Announce(Announcement::Preferences(signed)), out);
        }
    }

    /// Requests of a slot's proposer to the builders of this operator.
    pub(super) fn builder_requests(&self, slot: Slot) -> impl Iterator<Item = DutyMessage> {
        self.terms.builder_requests(slot).filter(|_| self.builders)
    }

    pub(super) fn sign_builder_requests(&mut self, duty: Duty, out: &mut Vec<Output>) {
        let Some((member, _)) = self.active_duties.get(&duty).and_then(ActiveDuty::first_member) else {
            return;
        };
        let messages = self.builder_requests(duty.slot).map(|message| (member.validator, message)).collect();
        self.ask_signer(duty, messages, None, out);
    }

    /// Stores group signatures of both duties. Builders learn of a new request.
    pub(super) fn settle_preferences(
        &mut self,
        slot: Slot,
        group_signatures: &[GroupSignature],
        out: &mut Vec<Output>,
    ) {
        for GroupSignature { message, signature, .. } in group_signatures {
            let preferred = self.settled.preferred.entry(slot).or_default();
            match message {
                DutyMessage::Preferences(message) => {
                    preferred.published = Some(SignedObject { message: *message, signature: *signature });
                    // The result of the duty is that of the latest preferences.
                    if let Some(active) =
                        self.active_duties.get_mut(&Duty { slot, kind: DutyKind::ProposerPreferences })
                    {
                        active.progress.complete = 1;
                        active.progress.accepted = 0;
                    }
                }
                DutyMessage::BuilderAuth(auth) => {
                    preferred.requests.insert(*auth, *signature);
                    let mut new = self.builders_to_ask(slot);
                    new.retain(|builder| builder.auth.signature == *signature);
                    self.ask_within_slot(self.now, BeaconRequest::Announce(Announcement::Builders(new)), out);
                }
                _ => {}
            }
        }
    }

    /// The builders whose request has a group signature.
    pub(super) fn builders_to_ask(&self, slot: Slot) -> Vec<BuilderPreferences> {
        match (self.schedule.proposer(slot), self.settled.preferred.get(&slot)) {
            (Some(proposer), Some(preferred)) => {
                self.terms.builders_to_ask(slot, proposer.pubkey, &preferred.requests)
            }
            _ => Vec::new(),
        }
    }

    /// Reports the operators that signed another fee recipient or gas limit. Returns the same for a failure.
    pub(super) fn report_other_preferences(&mut self, duty: Duty, out: &mut Vec<Output>) -> Vec<String> {
        let preferred =
            self.settled.preferred.get(&duty.slot).filter(|_| duty.kind == DutyKind::ProposerPreferences);
        let active = self.active_duties.get_mut(&duty).filter(|active| !active.progress.closed);
        let Some((own, active)) = preferred.and_then(|preferred| preferred.own).zip(active) else {
            return Vec::new();
        };
        if preferred
            .and_then(Preferred::published)
            .is_some_and(|last| last.dependent_root != own.dependent_root)
        {
            active.progress.complete = 0;
            active.progress.accepted = 0;
        }
        let mut reasons = Vec::new();
        for signed in active.collection.of_others(self.cluster.me.share()) {
            let DutyMessage::Preferences(other) = signed.message else { continue };
            let (what, theirs, ours) = if other.fee_recipient != own.fee_recipient {
                ("fee recipient", other.fee_recipient.to_string(), own.fee_recipient.to_string())
            } else if other.target_gas_limit != own.target_gas_limit {
                ("gas limit", other.target_gas_limit.to_string(), own.target_gas_limit.to_string())
            } else {
                continue;
            };
            if !active.collection.has_valid(&self.cluster, signed.share) {
                continue;
            }

            let reason = format!("operator {} signed the {what} {theirs}, this one {ours}", signed.share.get());
            reasons.push(reason.clone());
            out.push(Output::Report(DutyEvent::OtherPreferences {
                duty,
                operator: signed.share.operator(),
                reason,
                is_conflict: true,
            }));
        }
        reasons
    }
}
