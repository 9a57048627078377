//! Connects a plan to its link, the connection between the owner and invited friends. The link
//! supplies facts for the checklist, and receives the checklist in return.

use std::collections::BTreeMap;

use hearth_api::committee::{Committee, CommitteeSeat};
use hearth_api::error::UiError;
use hearth_api::forming::OwnSeat;
use hearth_api::seats::SeatKind;
use hearth_api::setup::{SetupStepKind, SetupStepState};
use hearth_ssv::OperatorId;
use hearth_ssv_node::SeatStanding;

use super::clients::HomeClients;
use super::facts::{ClaimedSeat, Facts, Friend, FriendStatus, OwnKey, Owner, OwnerProgress, Words};
use super::plan::{Milestone, Plan};
use super::{CommitteeHost, terms};
use crate::link::{FriendLink, OwnerLink, SeatedFriend};
use crate::refusal::Refusal;
use crate::tasks::named_network;

/// This node's side of the link, if it has one open.
pub(super) enum Link {
    None,
    Owner(OwnerLink),
    Friend(FriendLink),
}

impl Link {
    /// Creates new invitations, if the plan has seats for friends.
    pub(super) async fn invite(
        host: &CommitteeHost,
        plan: &Plan,
        own: &OwnSeat,
    ) -> Result<Self, UiError> {
        if !plan.terms.seats.contains(&SeatKind::Friend) {
            return Ok(Self::None);
        }
        let (chain, _) = named_network(&host.node.settings.in_effect(), &plan.terms.network)?;
        Ok(Self::Owner(
            Box::pin(OwnerLink::create(&host.node, terms::for_invitations(plan, &chain), own))
                .await?,
        ))
    }

    /// Opens or removes the link, depending on whether the plan still needs one. If the owner's
    /// stored invitations are missing, new ones are created.
    pub(super) async fn adjust(
        &mut self,
        host: &CommitteeHost,
        plan: &Plan,
    ) -> Result<(), UiError> {
        if !plan.needs_link() {
            return self.remove().await;
        }
        if !matches!(self, Self::None) {
            return Ok(());
        }

        if plan.invitation.is_some() {
            let link = Box::pin(FriendLink::resume(&host.node, host.seat.clone())).await?;
            *self = Self::Friend(link.ok_or(Refusal::InvitationLost)?);
        } else if plan.terms.seats.contains(&SeatKind::Friend) {
            *self = match Box::pin(OwnerLink::resume(&host.node)).await? {
                Some(link) => Self::Owner(link),
                None => Self::invite(host, plan, &OwnSeat::default()).await?,
            };
        }
        Ok(())
    }

    /// Closes the link, and deletes its file.
    pub(super) async fn remove(&mut self) -> Result<(), UiError> {
        match std::mem::replace(self, Self::None) {
            Self::None => Ok(()),
            Self::Owner(link) => link.remove().await,
            Self::Friend(link) => link.remove().await,
        }
    }

    pub(super) const fn as_owner(&self) -> Option<&OwnerLink> {
        if let Self::Owner(link) = self { Some(link) } else { None }
    }

    /// For the owner: the friends who have taken their seats, by seat number.
    pub(super) fn friends(&self) -> BTreeMap<u8, Friend> {
        let seats = self.as_owner().into_iter().flat_map(|link| link.view().seats);
        seats.filter_map(|seat| Some((seat.number, friend(seat.friend?)))).collect()
    }

    /// For a friend: the owner. Its progress only counts once both sides have confirmed the words
    /// that authenticate the link.
    pub(super) fn owner(&self) -> Option<Owner> {
        let Self::Friend(link) = self else { return None };
        let view = link.view();
        let words = Words {
            words: view.words,
            confirmed_here: view.friend_confirmed,
            confirmed_there: view.owner_confirmed,
        };
        let progress = if words.are_confirmed() { view.progress.read() } else { None };
        Some(Owner { words, is_here: view.connected, has_refused: view.refused, progress })
    }

    /// Sends this side's progress to the other side.
    pub(super) fn report(
        &self,
        plan: &Plan,
        facts: &Facts,
        committee: &Committee,
        clients: HomeClients,
    ) {
        match self {
            Self::None => {}
            Self::Owner(link) => link.set_progress(&progress(committee)),
            Self::Friend(link) => {
                // The owner's nonce must be recorded before a ceremony, so that this node can tell
                // the plan's validators from earlier ones.
                let ready = facts.own_key == OwnKey::BackedUp
                    && matches!(facts.own_seat, Some(SeatStanding::Ready(_)))
                    && plan
                        .invitation
                        .as_ref()
                        .is_some_and(|invitation| invitation.first_nonce.is_some());
                link.set_status(&FriendStatus { clients, ready, due: committee.due });
            }
        }
    }

    /// Adds the invitation links and any connection problem to `committee`.
    pub(super) fn complete(&self, plan: &Plan, committee: &mut Committee) {
        let problem = match self {
            Self::None => None,
            // The owner closes the link after the registration, so a lost connection is expected.
            Self::Friend(_) if plan.milestone >= Milestone::Registered => None,
            Self::Friend(link) => link.view().problem,
            Self::Owner(link) => {
                let view = link.view();
                for seat in committee.seats.iter_mut().filter(|seat| !seat.ready) {
                    let invited = view.seats.iter().find(|invited| invited.number == seat.number);
                    seat.link = invited.and_then(|invited| invited.link.clone());
                }
                committee.reach = Some(view.reach);
                view.problem
            }
        };
        committee.trouble = committee.trouble.take().or(problem);
    }
}

fn friend(seated: SeatedFriend) -> Friend {
    let status: FriendStatus = seated.status.read().unwrap_or_default();
    Friend {
        name: seated.name,
        key: seated.key.as_str().to_owned(),
        words: Words {
            words: seated.words,
            confirmed_here: seated.owner_confirmed,
            confirmed_there: seated.friend_confirmed,
        },
        is_here: seated.is_here,
        number: seated.operator,
        status,
    }
}

/// The owner's progress for the friends, leaving out the steps that only concern the owner's
/// computer.
fn progress(committee: &Committee) -> OwnerProgress {
    let mut steps = committee.steps.iter().filter(|step| !step.kind.is_about_computer());
    let current = steps.find(|step| step.state != SetupStepState::Done);
    let claimed = |seat: &CommitteeSeat| ClaimedSeat {
        name: seat.name.clone(),
        operator: seat.operator.as_ref().and_then(|operator| OperatorId::new(operator.number)),
        ready: seat.ready,
    };
    OwnerProgress {
        step: current.map_or(SetupStepKind::FirstDuty, |step| step.kind),
        seats: committee.seats.iter().map(claimed).collect(),
    }
}
