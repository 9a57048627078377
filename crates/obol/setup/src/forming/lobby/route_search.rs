//! Keeps the routes to this node open while a cluster is being formed, and finds out which ones work.

use std::collections::BTreeSet;
use std::time::Duration;

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::reach::{Reachability, SetReachRequest};
use hearth_lobby::{Kind, SeatState};
use hearth_p2p::{PortMapping, PortMappingState, check_relay_address};
use hearth_settings::obol_relays::{OBOL_RELAYS, is_of_obol};
use hearth_text::text;
use hearth_types::Network;
use hearth_types::typed::bare;
use tokio::time::Instant;

use super::super::input::{MAX_RELAYS, own_addresses};
use super::super::kept::Side;
use super::super::lobby_connection::LobbyConnection;
use super::super::reach::is_found;
use super::super::routes::{Part, Routes};
use super::Lobby;

/// Time in which router, relays and test connections must answer. Routers need up to ten seconds.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Search for the routes to this node.
pub(super) struct RouteSearch {
    /// Port that the home router maps to this node. It stays the same in the lobby and in the key ceremony.
    pub(super) mapping: Option<PortMapping>,
    pub(super) found: Reachability,
    /// Start of the search.
    since: Instant,
    /// Time at which an invitation last could work.
    worked: Option<Instant>,
}

impl RouteSearch {
    pub(super) fn new() -> Self {
        Self { mapping: None, found: Reachability::default(), since: Instant::now(), worked: None }
    }

    /// Restarts the search, after the owner has chosen another way.
    fn restart(&mut self) {
        self.since = Instant::now();
        self.worked = None;
    }

    /// Stores a new result. A way that has just worked gets time to return, because a connection may be opened
    /// again. Returns whether the result was stored.
    fn update(&mut self, found: Reachability) -> bool {
        if found.way.works() {
            self.worked = Some(Instant::now());
        } else if self.worked.is_some_and(|worked| worked.elapsed() < TIMEOUT) {
            return false;
        }
        self.found = found;
        true
    }

    /// Closes the port. A cluster that starts can then map it.
    pub(super) async fn close(&mut self) {
        if let Some(mapping) = self.mapping.take() {
            mapping.close().await;
        }
    }
}

impl Lobby {
    /// Updates the addresses of this node, and the result for the owner.
    pub(super) fn find_routes(&mut self, maps_ports: bool) {
        if self.local.automatic && maps_ports && self.route_search.mapping.is_none() {
            self.route_search.mapping = PortMapping::open(&self.local.listen);
        }
        let routes = self.routes();
        if self.route_search.update(routes.judge()) && self.local.automatic {
            self.local.addresses = routes.addresses();
        }
    }

    fn routes(&self) -> Routes {
        let has_relay = !self.local.relays.is_empty();
        let lacks_obol = self.lacks_obol();
        if !self.local.automatic {
            let is_rehearsal = self.network == Some(Network::practice());
            return Routes { entered: true, is_rehearsal, has_relay, lacks_obol, ..Routes::default() };
        }
        let proven = self.connection.as_ref().map(LobbyConnection::reachability).unwrap_or_default();
        let part = match &self.side {
            Side::Organizer(_) | Side::Named(_) => Part::Organizer,
            Side::Participant(participant) => {
                let position = usize::from(participant.invite().seat).saturating_sub(1);
                let own = participant.seats().get(position);
                let found = own.is_some_and(|own| own.status.checks.iter().any(is_found));
                Part::Participant { connected: self.connected, found }
            }
        };
        Routes {
            part,
            entered: false,
            is_rehearsal: false,
            own: self.local.listen.iter().flat_map(|listen| own_addresses(listen)).collect(),
            router: self.route_search.mapping.as_ref().map_or(PortMappingState::NotAsked, PortMapping::state),
            tested: proven.direct,
            has_relay,
            relayed: proven.relayed,
            lacks_obol,
            one_home: self.local.one_home,
            waited: self.route_search.since.elapsed() >= TIMEOUT,
        }
    }

    /// Whether an operator without an address may run Charon, and this node uses no relay of Obol.
    fn lacks_obol(&self) -> bool {
        let is_unknown = |seat: &SeatState| seat.kind == Kind::Named && seat.status.addresses.is_empty();
        !self.local.relays.iter().any(|relay| is_of_obol(relay)) && self.states().iter().any(is_unknown)
    }

    /// Uses another relay, or only the home network.
    pub(in super::super) async fn set_reach(&mut self, request: &SetReachRequest) -> Result<(), UiError> {
        if self.is_in_ceremony() || self.formed.is_some() {
            return Err(UiError::because(ErrorCode::NotReady, text!("lobby.begun")));
        }
        let SetReachRequest { obol_relays, relay, one_home } = request;
        if !self.local.automatic && one_home.is_some() {
            let entered = UiError::because(ErrorCode::NotReady, text!("lobby.enteredAddress"));
            return Err(UiError { remedy: text!("lobby.enteredAddressRemedy"), ..entered });
        }
        let mut relays = self.local.relays.clone();
        if let Some(relay) = relay.as_deref().map(bare).filter(|relay| !relay.is_empty()) {
            check_relay_address(relay).map_err(|error| UiError::because(ErrorCode::ValueRefused, error))?;
            // First, because the number of relays is limited.
            relays.insert(0, relay.to_owned());
        }
        if *obol_relays {
            relays.extend(OBOL_RELAYS.map(str::to_owned));
        }
        let mut seen = BTreeSet::new();
        relays.retain(|relay| seen.insert(relay.clone()));
        relays.truncate(MAX_RELAYS);
        if let Some(one_home) = one_home {
            self.local.one_home = *one_home;
        }
        if relays != self.local.relays {
            self.local.relays = relays;
            // Relays are fixed when the connection opens.
            self.disconnect().await;
            self.open().await;
        }
        self.route_search.restart();
        self.find_routes(false);
        self.keep()
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::reach::ReachWay;

    use super::*;

    #[test]
    fn way_that_has_just_worked_gets_time_to_return() {
        let found = |way| Reachability { way, ..Reachability::default() };
        let mut search = RouteSearch::new();
        assert!(search.update(found(ReachWay::None)), "no way has worked yet");
        assert!(search.update(found(ReachWay::Relay)));
        assert!(!search.update(found(ReachWay::Checking)), "the relay may accept this node again");
        assert_eq!(search.found.way, ReachWay::Relay);
        assert!(search.update(found(ReachWay::Direct)));
        search.restart();
        assert!(search.update(found(ReachWay::Checking)), "the owner has chosen another way");
    }
}
