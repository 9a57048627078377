//! Works out which operator holds each seat, and whether it's ready. An operator ID only counts if
//! its key and account match those on the chain.

use std::collections::BTreeSet;

use hearth_api::committee::{CommitteeAction as Action, CommitteeSeat, SeatOperator};
use hearth_api::seats::SeatKind;
use hearth_api::text::plain;
use hearth_api::view::NAME_BYTES;
use hearth_ssv::OperatorId;
use hearth_ssv_node::SeatStanding;
use hearth_text::text;
use hearth_types::typed::checksum_address;

use crate::commands::survey::ChainOperator;
use crate::committee::facts::{Facts, Friend};
use crate::committee::plan::{Attempt, Invitation, Milestone, Plan};

/// `Ok` if the seat is ready for a key ceremony, and otherwise its state in a few words.
type Readiness = Result<(), String>;

/// The seats as the owner sees them before a key ceremony.
pub(super) fn for_owner(plan: &Plan, facts: &Facts) -> Vec<CommitteeSeat> {
    let mut seats = empty(plan);
    let mut professionals =
        plan.professionals.iter().filter_map(|server| OperatorId::new(server.operator));
    for seat in &mut seats {
        let readiness = match (seat.kind, facts.friends.get(&seat.number)) {
            (SeatKind::Me, _) => own(seat, facts),
            (SeatKind::Friend, Some(seated)) => friend(seat, seated, facts),
            (SeatKind::Friend, None) => Err(text!("checklist.state.open")),
            (SeatKind::Professional | SeatKind::Charon, _) => {
                professional(seat, professionals.next(), facts)
            }
        };
        set(seat, readiness);
    }

    // If two seats have the same operator, flag the one that's easier to change: a professional's
    // before a friend's, and a friend's before this node's.
    let mut ordered = Vec::from_iter(&mut seats);
    ordered
        .sort_by_key(|seat| (seat.kind == SeatKind::Professional, seat.kind == SeatKind::Friend));
    let mut numbers = BTreeSet::new();
    for seat in ordered {
        if seat.operator.as_ref().is_some_and(|operator| !numbers.insert(operator.number)) {
            set(seat, Err(text!("checklist.state.twice")));
        }
    }
    seats
}

/// The seats that the owner confirmed for the key ceremony `attempt`. They're still checked against
/// the chain, because an operator can leave at any time, and must admit the owner until the
/// registration.
pub(super) fn confirmed(plan: &Plan, attempt: &Attempt, facts: &Facts) -> Vec<CommitteeSeat> {
    let mut seats = empty(plan);
    for (seat, (name, operator)) in seats.iter_mut().zip(&attempt.seats) {
        seat.name.clone_from(name);
        seat.operator = Some(operator.clone());
        seat.ready = true;
        // Until the chain has been read, the seat counts as ready.
        let Some(id) = facts.survey().and(OperatorId::new(operator.number)) else { continue };
        let is_registered = plan.milestone >= Milestone::Registered;
        let readiness =
            if is_registered { on_chain(id, facts).map(drop) } else { place(seat, id, facts) };
        if readiness.is_err() {
            set(seat, readiness);
        }
    }
    seats
}

/// The seats as an invited friend sees them: this node's own, and the others as the owner reports
/// them.
pub(super) fn for_friend(
    plan: &Plan,
    invitation: &Invitation,
    facts: &Facts,
) -> Vec<CommitteeSeat> {
    let mut seats = empty(plan);
    let progress = facts.owner.as_ref().and_then(|owner| owner.progress.as_ref());
    for (position, seat) in seats.iter_mut().enumerate() {
        if seat.kind == SeatKind::Me {
            seat.words =
                facts.owner.as_ref().map(|owner| owner.words.unconfirmed()).unwrap_or_default();
            let readiness = own(seat, facts);
            set(seat, readiness);
        } else if let Some(claimed) = progress.and_then(|progress| progress.seats.get(position)) {
            seat.name = plain(&claimed.name, NAME_BYTES);
            let is_on_chain = claimed.operator.is_some_and(|id| place(seat, id, facts).is_ok());
            seat.ready = is_on_chain && claimed.ready;
        } else {
            seat.ready = plan.milestone >= Milestone::Registered;
        }
        if invitation.owner_position == Some(position) {
            seat.name.clone_from(&invitation.owner_name);
        }
    }
    seats
}

/// The names of the seats that match `is_wanted`, for use in a sentence.
pub(super) fn names(
    seats: &[CommitteeSeat],
    is_wanted: impl Fn(&CommitteeSeat) -> bool,
) -> Vec<String> {
    let name = |seat: &CommitteeSeat| match seat.kind {
        SeatKind::Friend if !seat.name.is_empty() => seat.name.clone(),
        _ => text!("checklist.seatNumber", number = seat.number),
    };
    seats.iter().filter(|seat| is_wanted(seat)).map(name).collect()
}

/// The plan's seats, numbered from one, with no operators yet.
fn empty(plan: &Plan) -> Vec<CommitteeSeat> {
    let seat = |(number, kind): (u8, &SeatKind)| CommitteeSeat {
        number,
        kind: *kind,
        name: String::new(),
        operator: None,
        state: String::new(),
        ready: false,
        link: None,
        words: Vec::new(),
    };
    (1..=u8::MAX).zip(&plan.terms.seats).map(seat).collect()
}

fn set(seat: &mut CommitteeSeat, readiness: Readiness) {
    seat.ready = readiness.is_ok();
    seat.state = readiness.err().unwrap_or_else(|| text!("checklist.state.ready"));
}

/// Fills in this node's own seat.
fn own(seat: &mut CommitteeSeat, facts: &Facts) -> Readiness {
    match &facts.own_seat {
        Some(SeatStanding::Ready(own) | SeatStanding::OwnerNotAllowlisted(own)) => {
            place(seat, own.number, facts)
        }
        Some(SeatStanding::Unknown(_)) => Err(text!("checklist.state.reading")),
        _ => Err(text!("checklist.state.unregistered")),
    }
}

/// Fills in a seat that a friend has taken.
fn friend(seat: &mut CommitteeSeat, friend: &Friend, facts: &Facts) -> Readiness {
    seat.name.clone_from(&friend.name);
    seat.words = friend.words.unconfirmed();
    if !friend.is_here {
        return Err(text!("checklist.state.offline"));
    }
    if !friend.words.are_confirmed() {
        return Err(text!("checklist.state.words"));
    }

    // What the friend's node is still working on, which is shown if the seat isn't ready.
    let occupation = match friend.status.due {
        Some(Action::SetClient) => text!("checklist.state.clients"),
        Some(Action::SetAccount | Action::RegisterOperator) => {
            text!("checklist.state.unregistered")
        }
        _ => text!("checklist.state.reading"),
    };
    let Some(id) = friend.number else { return Err(occupation) };
    // The friend only claims this ID, but has proved that they hold the key.
    if on_chain(id, facts)?.key != friend.key {
        return Err(text!("checklist.state.otherKey"));
    }
    place(seat, id, facts)?;
    if friend.status.ready { Ok(()) } else { Err(occupation) }
}

/// Fills in a professional's seat. `id` is `None` if the owner hasn't chosen an operator yet.
fn professional(seat: &mut CommitteeSeat, id: Option<OperatorId>, facts: &Facts) -> Readiness {
    let id = id.ok_or_else(|| text!("checklist.state.free"))?;
    let mut reviewed = facts.survey().into_iter().flat_map(|survey| &survey.review.found);
    seat.name = reviewed
        .find(|it| it.number == id.get())
        .and_then(|it| it.name.clone())
        .unwrap_or_default();
    place(seat, id, facts)
}

/// Puts the operator `id` on the seat, if the chain lists it. The seat is ready if that operator
/// admits the owner.
fn place(seat: &mut CommitteeSeat, id: OperatorId, facts: &Facts) -> Readiness {
    let operator = on_chain(id, facts)?;
    seat.operator =
        Some(SeatOperator { number: id.get(), account: checksum_address(&operator.account) });
    if operator.admits_owner { Ok(()) } else { Err(text!("checklist.state.notAdmitted")) }
}

fn on_chain(id: OperatorId, facts: &Facts) -> Result<&ChainOperator, String> {
    let survey = facts.survey().ok_or_else(|| text!("checklist.state.reading"))?;
    survey.operators.get(&id).ok_or_else(|| text!("checklist.state.unknown", operator = id))
}
