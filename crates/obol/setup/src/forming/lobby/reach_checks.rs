//! The organizer's checks on the participants in its lobby: whether it can connect to each one's
//! port. The checks run in the background, and their results become part of each seat's status.

use std::collections::BTreeMap;
use std::time::Duration;

use hearth_crypto::k1::NodePublicKey;
use hearth_home::clock;
use hearth_lobby::{Check, CheckKind, Kind, Organizer, Seat, SeatState};
use hearth_obol::enr::Enr;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use super::super::kept::Side;
use super::super::reach::{self, ProbeResult, evaluate_probes};
use super::{Lobby, SYSTEM_CHECK_INTERVAL};

/// Interval between checks while a participant is unreachable.
const RECHECK_INTERVAL: Duration = Duration::from_secs(2);

impl Lobby {
    /// Starts a round of checks if one is due, and stores the results of a round that has finished.
    /// Rounds are more frequent while a participant has a reachability problem.
    pub(super) async fn check_reach(&mut self) {
        let Side::Organizer(organizer) = &mut self.side else { return };
        let states = organizer.states(clock::now());

        let is_reach_problem = |check: &Check| check.kind == CheckKind::Reach && !check.good;
        let has_problem = states.iter().any(|seat| seat.status.checks.iter().any(is_reach_problem));
        let interval = if has_problem { RECHECK_INTERVAL } else { SYSTEM_CHECK_INTERVAL };
        let is_due = self.reach_checked_at.is_none_or(|started| started.elapsed() >= interval);
        if self.reach_checks.is_none() && is_due {
            self.reach_checked_at = Some(Instant::now());
            let checks = check_participants(participants(organizer, &states));
            self.reach_checks = Some(AbortOnDropHandle::new(tokio::spawn(checks)));
        }

        // Only await a task that has finished, so that the lobby isn't held up.
        let Some(checks) = self.reach_checks.take_if(|checks| checks.is_finished()) else { return };
        let Ok(found) = checks.await else { return };
        let reach_results = evaluate_probes(&found);
        for (number, _) in (1..).zip(&states) {
            let results = Vec::from_iter(reach_results.get(&number).cloned());
            organizer.set_check_results(number, results);
        }
    }

    /// Discards the results of all checks.
    pub(super) fn reset_reach_checks(&mut self) {
        self.reach_checks = None;
        self.reach_checked_at = None;
        if let Side::Organizer(organizer) = &mut self.side {
            (1..=organizer.terms().operators)
                .for_each(|seat| organizer.set_check_results(seat, Vec::new()));
        }
    }
}

/// Returns the seat, addresses and node key of each connected participant.
fn participants(
    organizer: &Organizer,
    states: &[SeatState],
) -> Vec<(u8, Vec<String>, NodePublicKey)> {
    let seats = (1..).zip(organizer.seats().iter().zip(states));
    let participant = |(number, (seat, state)): (u8, (&Seat, &SeatState))| {
        if state.kind != Kind::Invited || !state.here {
            return None;
        }
        let key = *Enr::parse(seat.record()?).ok()?.public_key();
        Some((number, state.status.addresses.clone(), key))
    };
    seats.filter_map(participant).collect()
}

/// Tries to reach all participants at the same time. Returns the results by seat.
async fn check_participants(
    participants: Vec<(u8, Vec<String>, NodePublicKey)>,
) -> BTreeMap<u8, ProbeResult> {
    let mut checks = JoinSet::new();
    for (seat, addresses, key) in participants {
        checks.spawn(async move {
            let by_relay = addresses.iter().any(|address| address.ends_with("/p2p-circuit"));
            (seat, ProbeResult { directly: reach::probe(&addresses, &key).await, by_relay })
        });
    }
    checks.join_all().await.into_iter().collect()
}
