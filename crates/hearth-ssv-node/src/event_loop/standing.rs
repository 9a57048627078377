//! Standing of the operator: which validators it has, and whether it may send.

use std::collections::BTreeSet;

use hearth_api::ssv_operator::{OperatorTerms, SsvOperatorView};
use hearth_home::clock;
use hearth_runtime::DriverError;
use hearth_signer_process::{EndEpoch, Held, Hold, StoreGap};
use hearth_slashing::{Gap, HistoryGap, SigningReadiness};
use hearth_ssv::OperatorId;
use hearth_ssv_duties::Input;
use hearth_ssv_gossip::Status;
use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{Epoch, Slot, ValidatorPubkey};
use tokio::sync::watch;

use super::EventLoop;
use crate::event::{Reading, Roster};

/// Epochs for which duties continue without news of the registry. An owner waits that long after a removal.
const BLIND_EPOCHS: u64 = 2;

/// All that decides whether duties begin.
pub(crate) struct Standing {
    public_key: String,
    /// Number of the operator, for its key ceremonies.
    number: watch::Sender<Option<OperatorId>>,
    roster: Roster,
    reading: Reading,
    /// Latest slot in which the registry was complete.
    read_in: Option<Slot>,
    terms: Option<OperatorTerms>,
    /// Validators that the signer cannot sign for, or that another runner has.
    left_out: BTreeSet<ValidatorPubkey>,
    gap: Option<Gap>,
    /// Latest epoch in which the signing history was in use.
    in_use: Epoch,
    /// Epoch up to which the signer has the roster. `None`: it lacks the latest one.
    held_in: Option<Epoch>,
    /// Slot and peers of the last review. `None`: something else has changed.
    reviewed: Option<(Slot, Status)>,
}

impl Standing {
    pub(crate) fn new(
        public_key: String,
        (gap, in_use): (Option<Gap>, Epoch),
        number: watch::Sender<Option<OperatorId>>,
    ) -> Self {
        let (roster, left_out, reading) = (Roster::default(), BTreeSet::new(), Reading::Behind(0));
        Self {
            public_key,
            number,
            roster,
            reading,
            read_in: None,
            terms: None,
            left_out,
            gap,
            in_use,
            held_in: None,
            reviewed: None,
        }
    }

    fn problem(&self) -> Option<String> {
        if let Reading::Failed(error) | Reading::Gap(error) = &self.reading {
            Some(error.clone())
        } else {
            None
        }
    }

    fn view(&self, status: &Status, is_read: bool) -> SsvOperatorView {
        let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
        let validators = self.roster.shares.len().saturating_sub(self.left_out.len());
        let sentence = match (&self.reading, self.roster.me) {
            (Reading::Behind(percent), _) if !is_read => text!("ssvOperator.state.reading", percent),
            _ if !is_read => text!("ssvOperator.state.unread"),
            (_, None) => text!("ssvOperator.state.unregistered"),
            (_, Some((number, _))) if validators == 0 => text!("ssvOperator.state.idle", number),
            (_, Some((number, _))) if self.gap.is_some() => text!("ssvOperator.state.waiting", number),
            (_, Some((number, _))) if status.peers == 0 => text!("ssvOperator.state.alone", number),
            (_, Some((number, _))) => text!("ssvOperator.state.running", number, n = validators),
        };
        SsvOperatorView {
            sentence,
            public_key: self.public_key.clone(),
            number: self.roster.me.map(|(number, _)| number.get()),
            owner: self.roster.me.map(|(_, owner)| checksum_address(&owner)),
            validators: count(validators),
            unusable: count(self.left_out.len()),
            peers: count(status.peers),
            inbound_peers: count(status.inbound),
            address: status.address.clone(),
            terms: self.terms.clone(),
            problem: self.problem(),
        }
    }
}

impl EventLoop {
    fn slot(&self) -> Slot {
        self.spec.slot_at(clock::now()).unwrap_or_default()
    }

    pub(super) fn set_roster(&mut self, roster: Roster) -> Result<(), DriverError> {
        self.standing.number.send_replace(roster.me.map(|(number, _)| number));
        (self.standing.roster, self.standing.held_in, self.standing.reviewed) = (roster, None, None);
        Ok(())
    }

    pub(super) fn set_reading(&mut self, reading: Reading) -> Result<(), DriverError> {
        let slot = self.slot();
        let standing = &mut self.standing;
        match &reading {
            Reading::Current => standing.read_in = Some(slot),
            Reading::Gap(_) => standing.read_in = None,
            Reading::Behind(_) | Reading::Failed(_) => {}
        }
        if standing.reading != reading {
            if let (None, Reading::Failed(error) | Reading::Gap(error)) = (standing.problem(), &reading) {
                tracing::warn!(error, "cannot read registry of SSV Network");
            }
            (standing.reading, standing.reviewed) = (reading, None);
        }
        Ok(())
    }

    pub(super) fn set_terms(&mut self, terms: OperatorTerms) -> Result<(), DriverError> {
        (self.standing.terms, self.standing.reviewed) = (Some(terms), None);
        Ok(())
    }

    /// Waits as after a lost history, also if that cannot be stored.
    pub(super) fn see_copy(&mut self) -> Result<(), DriverError> {
        tracing::error!(
            remedy = "stop the other program permanently",
            "another program signs with this operator key"
        );
        self.wait(Gap { reason: HistoryGap::Shared, since: self.spec.epoch_of(self.slot()) })
    }

    fn wait(&mut self, gap: Gap) -> Result<(), DriverError> {
        let gap = self.call(StoreGap(gap))?.unwrap_or_else(|_| gap.or_wider(self.standing.gap));
        (self.standing.gap, self.standing.reviewed) = (Some(gap), None);
        Ok(())
    }

    /// Acts on changes of the standing, at least once in each slot.
    pub(super) fn review(&mut self) -> Result<(), DriverError> {
        let (slot, watched) = (self.slot(), self.gossip.status());
        watched.has_changed().map_err(|_| DriverError::Network)?;
        let seen = (slot, watched.borrow().clone());
        // A clock that is ahead must not raise the fence. The beacon nodes may be an epoch behind.
        let head = self.beacon.status().borrow().iter().filter_map(|status| status.head_slot).max();
        let reached =
            self.spec.epoch_of(slot.min(head.unwrap_or_default().saturating_add(self.spec.slots_per_epoch())));
        // Another program may have signed while this one was stopped, asleep, or at a wrong time.
        let in_use = self.standing.in_use;
        self.standing.in_use = in_use.max(reached);
        if reached > in_use.next() {
            self.wait(Gap { reason: HistoryGap::Paused, since: reached })?;
        }
        if self.standing.reviewed.as_ref() == Some(&seen) {
            return Ok(());
        }
        let blind_from =
            self.standing.read_in.map(|read| read.saturating_add(BLIND_EPOCHS * self.spec.slots_per_epoch()));
        let is_read = blind_from.is_some_and(|blind| slot < blind);
        // The fence must cover all validators, so a gap stays open until they are known.
        if self.standing.held_in != Some(reached) && (is_read || self.standing.gap.is_none()) {
            self.hold(reached)?;
        }
        let may_send = is_read && self.standing.gap.is_none() && self.standing.held_in.is_some();
        self.step(Input::SendsFrom(if may_send { slot } else { Slot::new(u64::MAX) }))?;
        let readiness = self.standing.gap.map_or(SigningReadiness::Ready, |gap| SigningReadiness::Waiting {
            gap: gap.reason,
            last: gap.first_epoch().saturating_sub(1),
        });
        let unread =
            (!is_read).then(|| self.standing.problem().unwrap_or_else(|| text!("ssvOperator.reading")));
        self.shown.refresh(seen.1.reached, readiness, unread.as_ref());
        self.shown.set_operator(self.standing.view(&seen.1, is_read));
        self.standing.reviewed = Some(seen);
        Ok(())
    }

    /// Gives the roster to the signer, and the validators that it can sign for to the workflow.
    fn hold(&mut self, now: Epoch) -> Result<(), DriverError> {
        let Roster { mut committees, mut shares, .. } = self.standing.roster.clone();
        let mut left_out = self.shown.host().claim(shares.keys().copied().collect());
        // The fence stays ahead of the other runner, also for the time after that one has gone.
        let contested = shares.iter_mut().filter(|(validator, _)| left_out.contains(*validator));
        contested.for_each(|(_, share)| share.first = now.saturating_add(2));
        let Held { unusable, gap } = match self.call(Hold { shares, now })? {
            Ok(held) => held,
            Err(error) => {
                tracing::error!(%error, "cannot write signing history");
                self.standing.held_in = None;
                return Ok(());
            }
        };
        left_out.extend(unusable);
        for validator in left_out.difference(&self.standing.left_out) {
            tracing::warn!(%validator, "validator left out");
        }
        committees
            .iter_mut()
            .for_each(|committee| committee.validators.retain(|validator, _| !left_out.contains(validator)));
        committees.retain(|committee| !committee.validators.is_empty());
        let unstored = self.standing.gap.filter(|known| now < known.first_epoch());
        let before = self.standing.held_in.replace(now);
        (self.standing.left_out, self.standing.gap) = (left_out, gap.or(unstored));
        self.shown.set_committees(&committees);
        self.gossip.subscribe(committees.iter().map(|committee| committee.seats.id().subnet()).collect());
        self.step(Input::Committees(committees))?;
        if before.is_some() {
            let newest = self.call(EndEpoch(now))?.newest_target;
            self.marker.has_signed(newest);
        }
        Ok(())
    }
}
