//! Builds the view of a lobby (the waiting room before a key ceremony) that the app displays: its
//! stage, the plan, and the state of each operator's seat.

use hearth_api::forming::{
    AddressShare, ClusterChangeView, ClusterPlan, Forming, FormingSeat, FormingStage, SeatCheck,
    SeatCheckKind,
};
use hearth_lobby::{
    Check, CheckKind, ClusterTerms, Kind, NAME_BYTES, SeatState, SplitTerms, decode_version,
};
use hearth_obol::cluster::weak_threshold;
use hearth_publisher::publisher_value;
use hearth_types::{Network, Networks, Threshold, ValidatorPubkey};

use super::lobby::Lobby;
use super::shared;
use crate::planned::warning;
pub(super) use crate::planned::{count, sanitize_name};

/// URL of the page that opens invitations in the app. It is set if the publisher of this build
/// hosts `installers/join/index.html`.
const JOIN_PAGE: Option<&str> = publisher_value!("HEARTH_JOIN_PAGE");
/// The step of the key ceremony in which the files are written.
const SAVING_STEP: u8 = 6;
/// Longest displayed text from another operator, in bytes.
const TEXT_BYTES: usize = 300;

/// Builds the view of the lobby.
pub(super) fn forming(lobby: &Lobby) -> Forming {
    let states = lobby.seat_states();
    let view = lobby.plan_view();
    let hash = view.as_ref().map(|view| view.hash);
    let stage = stage(lobby, &states, hash);

    let (plan, words, effect) = match view {
        Some(view) => (view.cluster, view.words, view.effect),
        None => (lobby.announced_plan(), Vec::new(), Vec::new()),
    };
    let seats = (1..=plan.operators).map(|number| {
        let state = states.get(usize::from(number - 1));
        seat(lobby, number, state, hash)
    });

    let ceremony = lobby.ceremony();
    let step = if lobby.has_unwritten_share() {
        Some(SAVING_STEP)
    } else {
        ceremony.map(|ceremony| u8::try_from(ceremony.step).unwrap_or_default())
    };

    Forming {
        stage,
        me: lobby.own_seat(),
        record: lobby.external_enr(),
        signed: lobby.is_signed(),
        plan,
        change: lobby.change_view().map(|change| ClusterChangeView { effect, ..change }),
        definition_hash: hash.map(|hash| hash.to_string()),
        words: words.into_iter().map(str::to_owned).collect(),
        seats: seats.collect(),
        connected: lobby.connected,
        addresses: lobby.addresses().to_vec(),
        reach: lobby.reachability().clone(),
        trouble: lobby.problem.as_deref().map(|text| hearth_api::text::plain(text, TEXT_BYTES)),
        silent: lobby.silent().to_vec(),
        needs_keystores: lobby.needs_keys(),
        keys_to_remove: lobby.keys_to_remove.clone(),
        old_history: lobby.old_history(),
        step,
        saving: ceremony
            .and_then(|ceremony| ceremony.saving)
            .map(|(done, total)| (count(done), count(total))),
        formed: lobby.formed.clone(),
        folder: lobby.folder().display().to_string(),
    }
}

/// Determines how far the lobby has come. `hash` is the plan's hash, once there's a plan to
/// confirm.
fn stage(lobby: &Lobby, states: &[SeatState], hash: Option<hearth_types::Root>) -> FormingStage {
    // The seat states come from the organizer, who could claim anything, so this node's own
    // confirmation is checked separately. Seats that were assigned by ENR don't confirm in the
    // lobby.
    let others_agree =
        states.iter().filter(|seat| seat.kind != Kind::Named).all(|seat| seat.status.agrees(hash));
    let all_agree = lobby.confirmed_hash() == hash && others_agree;

    if lobby.formed.is_some() {
        FormingStage::Formed
    } else if lobby.refused {
        FormingStage::Refused
    } else if lobby.is_in_ceremony() {
        FormingStage::Ceremony
    } else if hash.is_none() && lobby.external_enr().is_some() {
        // This node has an ENR to hand out, and is waiting for an external definition.
        FormingStage::Defining
    } else if hash.is_none() {
        FormingStage::Inviting
    } else if all_agree {
        FormingStage::Lobby
    } else {
        FormingStage::Agreeing
    }
}

/// Builds the view of one seat. `state` is `None` while nothing is known about it.
fn seat(
    lobby: &Lobby,
    number: u8,
    state: Option<&SeatState>,
    hash: Option<hearth_types::Root>,
) -> FormingSeat {
    let Some(SeatState { kind, taken, here, status }) = state else {
        return FormingSeat {
            number,
            operator: lobby.operator_of(number),
            ..FormingSeat::default()
        };
    };

    let link = if *taken { None } else { lobby.invitation_link(number) };
    let (connected, step) = match lobby.ceremony() {
        Some(ceremony) if number == lobby.own_seat() => (true, u8::try_from(ceremony.step).ok()),
        Some(ceremony) => {
            let (here, step) = ceremony.others.get(&number).copied().unwrap_or_default();
            (here, step.and_then(|step| u8::try_from(step).ok()))
        }
        None => (*here, None),
    };

    FormingSeat {
        number,
        operator: lobby.operator_of(number),
        nickname: sanitize_name(&status.nickname),
        named: *kind == Kind::Named,
        taken: *taken,
        here: connected,
        rtt_ms: lobby.rtt_ms(number),
        agreed: status.agrees(hash),
        ready: status.ready,
        version: hearth_api::text::plain(&decode_version(&status.version), NAME_BYTES),
        checks: status.checks.iter().map(check).collect(),
        step,
        expires_ms: link.as_ref().map(|(_, expires_ms)| *expires_ms),
        charon_message: lobby.charon_message(*kind, *taken, hash),
        page_link: link.as_ref().and_then(|(link, _)| page_link(JOIN_PAGE?, link)),
        link: link.map(|(link, _)| link),
    }
}

/// Converts a `hearth://` invitation link to a link to the web page. The invitation goes after the
/// `#`, so browsers don't send it to the server.
fn page_link(page: &str, link: &str) -> Option<String> {
    let (version, data) = link.rsplit_once('/')?;
    let (_, version) = version.rsplit_once('/')?;
    Some(format!("{page}#{version}.{data}"))
}

fn check(check: &Check) -> SeatCheck {
    let kind = match check.kind {
        CheckKind::Clock => SeatCheckKind::Clock,
        CheckKind::Disk => SeatCheckKind::Disk,
        CheckKind::Folder => SeatCheckKind::Folder,
        CheckKind::Version => SeatCheckKind::Version,
        CheckKind::Reach => SeatCheckKind::Reach,
    };
    SeatCheck { kind, good: check.good, detail: hearth_api::text::plain(&check.detail, TEXT_BYTES) }
}

/// Summarizes the terms of a cluster for the app.
pub(super) fn plan(terms: &ClusterTerms, networks: &Networks) -> ClusterPlan {
    plan_on(terms, networks.by_fork_version(terms.network()))
}

pub(super) fn plan_on(terms: &ClusterTerms, network: Option<&Network>) -> ClusterPlan {
    let split = terms.split.iter().flat_map(SplitTerms::validators);
    ClusterPlan {
        name: sanitize_name(&terms.name),
        network: network
            .map_or_else(|| terms.network().to_string(), |network| network.name.clone()),
        network_known: network.is_some(),
        real_money: network.is_none_or(Network::holds_real_money),
        operators: terms.operators,
        threshold: terms.threshold,
        validators: terms.validators,
        withdrawal_address: terms.withdrawal_text(),
        withdrawals: vec![AddressShare {
            address: terms.withdrawal_text(),
            validators: terms.validators,
        }],
        fee_recipient: terms.fee_recipient_text(),
        compounding: terms.compounding,
        threshold_warning: warning(terms.operators, terms.threshold.into()),
        // The organizer's node accepts only addresses with their checksum.
        address_warning: None,
        split: split.map(|key| ValidatorPubkey::new(key.to_bytes())).collect(),
        shared: terms.shared_plan().map(|plan| shared::show(plan, None)),
    }
}

/// Returns the reason why this threshold is too weak, if it is and the network holds real money.
pub(super) fn weak_threshold_reason(
    network: Option<&Network>,
    operators: u8,
    threshold: u64,
) -> Option<String> {
    // Unknown networks are rejected elsewhere.
    if !network?.holds_real_money() {
        return None;
    }
    weak_threshold(operators, Threshold::new(threshold, operators).ok()?)
}

pub(super) fn hex(bytes: &[u8]) -> String {
    format!("0x{}", hex::encode(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn web_address_contains_the_invitation() {
        let page = page_link("https://hearth.example/join", "hearth://join/1/aB-_9").unwrap();
        assert_eq!(page, "https://hearth.example/join#1.aB-_9");
    }
}
