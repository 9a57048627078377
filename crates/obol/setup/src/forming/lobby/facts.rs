//! Read-only queries about a lobby, the waiting room before a key ceremony. The app's view and the
//! operator's actions are built on them.
//!
//! Most answers depend on this node's role ([`Side`]): the organizer, an invited participant, or a
//! node that joins through an external definition, which has no organizer. A *seat* is an
//! operator's place in the lobby, numbered from 1.

use std::path::Path;
use std::sync::Arc;

use hearth_api::forming::{ClusterChangeView, ClusterPlan, Forming};
use hearth_api::reach::Reachability;
use hearth_cluster::ChangePlan;
use hearth_home::clock;
use hearth_lobby::{Check, CheckKind, Kind, Numbering, SeatAccess, SeatState};
use hearth_obol::cluster::{Definition, LONG_MATCHING_WORDS, MATCHING_WORDS};
use hearth_obol::enr::Enr;
use hearth_text::text;
use hearth_types::{Approvable, Approved, Root};

use super::super::dkg_task::DkgTask;
use super::super::kept::Side;
use super::super::{charon_message, shared, show};
use super::Lobby;
use super::change::ChangeTask;
use crate::forming::ChangeRequests;
use crate::forming::dkg_task::CeremonyStartError;
use crate::planned::{PlanView, Planned};

impl Lobby {
    /// Returns the seats of the operators who didn't respond in the last ceremony. Empty once
    /// another problem has replaced that failure.
    pub(in super::super) fn silent(&self) -> &[u8] {
        let is_latest = self.problem.is_some() && self.problem == self.last_failure();
        if is_latest { &self.silent } else { &[] }
    }

    /// Returns this node's seat. With an external definition, it's 0 until the definition is set.
    pub(in super::super) fn own_seat(&self) -> u8 {
        match &self.side {
            Side::Organizer(_) => 1,
            Side::Participant(participant) => participant.invite().seat,
            Side::External(named) => named.seat_of(&self.key.public()),
        }
    }

    /// Returns the plan as the organizer announced it. The app shows this until there's a final
    /// plan to approve.
    pub(in super::super) fn announced_plan(&self) -> ClusterPlan {
        let Some(terms) = self.side.terms() else { return ClusterPlan::default() };
        let shared = terms.shared_plan().map(|plan| shared::show(plan, self.wallet));
        ClusterPlan { shared, ..show::plan_on(terms, self.network.as_ref()) }
    }

    /// Returns this node's ENR if it joins through an external definition, whose author needs it.
    pub(in super::super) fn external_enr(&self) -> Option<String> {
        matches!(self.side, Side::External(_)).then(|| Enr::create(&self.key).text().to_owned())
    }

    /// Whether the operators' wallets have signed the definition.
    pub(in super::super) fn is_signed(&self) -> bool {
        matches!(&self.side, Side::External(named) if named.is_signed())
    }

    /// Returns the new cluster that the ceremony would create, once its definition exists.
    pub(super) fn planned_cluster(&self) -> Option<Planned<Definition>> {
        if self.change.is_some() {
            return None;
        }
        Planned::cluster(self.definition()?.clone(), self.network.as_ref())
    }

    /// Returns the change that the ceremony would make, once this node has accepted it.
    pub(super) fn planned_change(&self) -> Option<Planned<Arc<ChangePlan>>> {
        Some(Planned::change(Arc::clone(self.change.as_ref()?.plan()?), self.network.as_ref()))
    }

    /// Returns what the operator is asked to approve, or `None` if there's no final plan yet.
    pub(in super::super) fn plan_view(&self) -> Option<PlanView> {
        let change = self.planned_change().map(|change| change.view());
        let mut view = change.or_else(|| Some(self.planned_cluster()?.view()))?;
        view.words.truncate(self.word_count());

        // A definition can't describe existing keys to split or a shared stake, so these come from
        // the announced plan. They never change during a lobby.
        let ClusterPlan { split, shared, .. } = self.announced_plan();
        if shared.is_some() && self.change.is_some() {
            view.effect.push(text!("shared.forming.change"));
        }
        if self.change.as_ref().is_some_and(super::change::ChangeTask::ends_splits) {
            view.effect.push(text!("changeEffect.endsSplits"));
        }
        view.cluster = ClusterPlan { split, shared, ..view.cluster };
        Some(view)
    }

    /// Returns the hash of the plan whose words this node's operator has confirmed.
    pub(in super::super) fn confirmed_hash(&self) -> Option<Root> {
        let agreed = match &self.side {
            // Use the local status, because the list of seats comes from the organizer.
            Side::Participant(participant) => participant.status().agreed,
            _ => {
                self.seat_states().get(usize::from(self.own_seat()).checked_sub(1)?)?.status.agreed
            }
        };
        agreed.map(Root::new)
    }

    /// Marks `planned` as approved. Fails unless it's the plan that this node's operator has
    /// confirmed.
    pub(super) fn require_approved<T>(
        &self,
        planned: Planned<T>,
    ) -> Result<Approved<Planned<T>>, CeremonyStartError> {
        let approved = self.confirmed_hash().and_then(|seen| Approved::seen(planned, seen));
        approved.ok_or(CeremonyStartError::NotApproved)
    }

    /// Returns how many words the operators have to compare. If every node contributed randomness
    /// to the definition, no single author could search for another one with the same words, so the
    /// short list is enough.
    fn word_count(&self) -> usize {
        let from_all = match &self.side {
            Side::Organizer(organizer) => organizer.has_all_contributions(),
            Side::Participant(participant) => participant.has_all_contributions(),
            Side::External(_) => false,
        };
        if from_all { MATCHING_WORDS } else { LONG_MATCHING_WORDS }
    }

    pub(in super::super) fn definition(&self) -> Option<&Definition> {
        match &self.side {
            Side::Organizer(organizer) => organizer.definition(),
            Side::Participant(participant) => participant.definition(),
            Side::External(named) => named.definition(),
        }
    }

    /// Returns the state of every seat, in order. For its own seat, a participant relies on its
    /// local status instead of the organizer's copy.
    pub(in super::super) fn seat_states(&self) -> Vec<SeatState> {
        match &self.side {
            Side::Organizer(organizer) => organizer.states(clock::now()),
            Side::Participant(participant) => {
                let mut seats = participant.seats().to_vec();
                let own_seat = usize::from(self.own_seat())
                    .checked_sub(1)
                    .and_then(|position| seats.get_mut(position));
                if let Some(own_seat) = own_seat {
                    // Only the organizer can check this node's reachability and version, so its
                    // results for those replace the local ones.
                    let mut organizer_checks = std::mem::take(&mut own_seat.status.checks);
                    organizer_checks.retain(|check| {
                        matches!(check.kind, CheckKind::Reach | CheckKind::Version)
                    });
                    let is_replaced = |local: &Check| {
                        organizer_checks.iter().any(|check| check.kind == local.kind)
                    };

                    own_seat.status = participant.status().clone();
                    own_seat.status.checks.retain(|local| !is_replaced(local));
                    own_seat.status.checks.extend(organizer_checks);
                    own_seat.here = true;
                }
                seats
            }
            Side::External(named) => named.states(self.own_seat(), &self.external_status),
        }
    }

    /// Returns a seat's invitation link, and when it expires in Unix milliseconds. Returns `None`
    /// if the seat has no invitation, or while the other operators have no way to reach this node.
    pub(in super::super) fn invitation_link(&self, seat: u8) -> Option<(String, u64)> {
        let Side::Organizer(organizer) = &self.side else { return None };
        if !self.route_search.reachability.way.works() {
            return None;
        }

        let position = usize::from(seat).checked_sub(1)?;
        let SeatAccess::Invited { expires_ms, .. } = organizer.seats().get(position)?.seating()
        else {
            return None;
        };
        let invite = organizer.invite(seat, &self.key.public(), self.local.addresses.clone())?;
        Some((invite.link(&self.key), *expires_ms))
    }

    /// Returns the instructions that the organizer can send to an operator who runs Charon, for a
    /// seat of this kind. `hash` is the definition's hash, once there is one.
    pub(in super::super) fn charon_message(
        &self,
        kind: Kind,
        is_taken: bool,
        hash: Option<Root>,
    ) -> Option<String> {
        let Side::Organizer(organizer) = &self.side else { return None };
        let needs_hearth = self.change.is_some()
            || organizer.terms().split.is_some()
            || self.shared_plan().is_some();
        if needs_hearth {
            return None;
        }

        // The seat has already been assigned by ENR, so the next step is the ceremony.
        if kind == Kind::Named {
            return Some(charon_message::ceremony(hash?, &self.local.relays));
        }
        if is_taken { None } else { Some(charon_message::invitation(&self.announced_plan())) }
    }

    /// Builds the app's view of the lobby.
    pub(in super::super) fn show(&self) -> Forming {
        show::forming(self)
    }

    /// Round-trip time to the operator of a seat, while this node is connected with theirs.
    pub(in super::super) fn rtt_ms(&self, seat: u8) -> Option<u32> {
        u32::try_from(self.connection.as_ref()?.rtt(seat)?.as_millis()).ok()
    }

    /// Describes the change that this lobby prepares. Returns `None` for a new cluster.
    pub(in super::super) fn change_view(&self) -> Option<ClusterChangeView> {
        let mut change = self.change.as_ref().map(ChangeTask::show)?;
        // Until a participant has a plan, it only knows who leaves from its invitation.
        if change.leaving.is_empty()
            && let Some(numbering) = self.numbering()
        {
            change.leaving.clone_from(&numbering.leaving);
        }
        Some(change)
    }

    fn numbering(&self) -> Option<&Numbering> {
        match &self.side {
            Side::Organizer(organizer) => organizer.numbering.as_ref(),
            Side::Participant(participant) => participant.invite().numbering.as_ref(),
            Side::External(_) => None,
        }
    }

    /// In a change, returns the number that a seat's operator has in the existing cluster, or will
    /// get if they're new.
    pub(in super::super) fn operator_of(&self, seat: u8) -> Option<u8> {
        self.numbering()?.seats.get(usize::from(seat).checked_sub(1)?).copied()
    }

    /// Returns the invitations to a change for the existing operators who haven't taken their seats
    /// yet.
    pub(in super::super) fn change_requests(&self) -> ChangeRequests {
        let Side::Organizer(organizer) = &self.side else { return ChangeRequests::default() };
        let awaited = (1..).zip(organizer.seats()).filter(|(_, seat)| seat.is_awaited());
        let links = awaited
            .filter_map(|(seat, _)| Some((self.operator_of(seat)?, self.invitation_link(seat)?.0)));
        ChangeRequests { cluster: organizer.changed(), links: links.collect() }
    }

    pub(in super::super) const fn ceremony(&self) -> Option<&DkgTask> {
        self.ceremony.as_ref()
    }

    pub(in super::super) fn folder(&self) -> &Path {
        &self.folder
    }

    pub(in super::super) fn addresses(&self) -> &[String] {
        &self.local.addresses
    }

    pub(in super::super) const fn reachability(&self) -> &Reachability {
        &self.route_search.reachability
    }
}
