//! Attestations that a quorum has signed for a validator whose key share still waits, also while no duty runs here.
//!
//! Only the decided attestation counts. Operators sign messages that cannot be slashed without any wait.
//!
//! Source: ADR 45.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::Signable;
use hearth_types::{UnixMillis, ValidatorPubkey};

use super::{CommitteeWork, Moment};
use crate::address::{AFTER_DECISION, RunnerRole};
use crate::collection::PartialSigContainer;
use crate::message::{Body, VerifiedMessage};
use crate::output::{Output, RunId};
use crate::task::Item;

/// Partial signatures for the waiting validators of a committee.
#[derive(Debug, Default)]
pub(super) struct QuorumWatch {
    awaited: BTreeSet<ValidatorPubkey>,
    /// Only votes in which one of them attests.
    votes: BTreeMap<RunId, PartialSigContainer>,
    /// Time of the latest news. They are checked in the next step, so that they delay no submission.
    pub(super) check_at: Option<UnixMillis>,
}

impl QuorumWatch {
    pub(super) fn retain(&mut self, is_kept: impl Fn(&RunId) -> bool) {
        self.votes.retain(|id, _| is_kept(id));
    }
}

impl CommitteeWork {
    /// Takes the validators of all committees whose key shares wait.
    pub(crate) fn set_awaited(&mut self, awaited: &BTreeSet<ValidatorPubkey>) {
        let own = awaited.iter().filter(|validator| self.committee.validators.contains_key(validator));
        self.quorums.awaited = own.copied().collect();
    }

    /// Stores the partial signatures of a message that are for waiting attesters.
    pub(super) fn watch_partials(&mut self, id: RunId, message: &VerifiedMessage, moment: Moment<'_>) {
        let (Body::Partials(partials), Some(from)) = (&message.body, message.author()) else { return };
        if id.role != RunnerRole::Committee
            || partials.kind != AFTER_DECISION
            || self.quorums.awaited.is_empty()
        {
            return;
        }
        let waiting = self.attesters(id.slot).filter(|duty| self.quorums.awaited.contains(&duty.pubkey));
        let waiting: BTreeSet<_> = waiting.map(|duty| duty.validator_index).collect();
        let items: Vec<_> =
            partials.items.iter().filter(|item| waiting.contains(&item.validator)).cloned().collect();
        if !items.is_empty() {
            self.quorums.votes.entry(id).or_default().add(from, &items, 1);
            self.quorums.check_at = Some(moment.now);
        }
    }

    /// Takes the messages that follow from a decision.
    pub(super) fn watch_decision(&mut self, id: RunId, items: &[Item], moment: Moment<'_>) {
        let is_wanted = |item: &&Item| {
            matches!(item.signable, Signable::Vote(..)) && self.quorums.awaited.contains(&item.who.0)
        };
        let wanted: Vec<_> = items.iter().filter(is_wanted).cloned().collect();
        if !wanted.is_empty() {
            self.quorums.votes.entry(id).or_default().want(&wanted);
            self.quorums.check_at = Some(moment.now);
        }
    }

    /// Reports the validators whose attestations are complete since the last call.
    pub(super) fn report_quorums(&mut self, moment: Moment<'_>, out: &mut Vec<Output>) {
        if self.quorums.check_at.take().is_none() {
            return;
        }
        for (id, partials) in &mut self.quorums.votes {
            let complete = partials.combine(&self.committee, |_| true).complete;
            if !complete.is_empty() {
                let validators = complete.iter().map(|(item, _)| item.who.0).collect();
                out.push(Output::SignedByQuorum(moment.spec.epoch_of(id.slot), validators));
            }
        }
    }
}
