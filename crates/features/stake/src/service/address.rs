//! Finds out who controls a withdrawal address (an ordinary account, a Safe or another contract),
//! and describes that to the user. The decisions are in [`crate::controller`]; this file adds the
//! execution client and the time limits.

use std::time::Duration;

use futures::future::join_all;
use hearth_api::controller::{StakeAddressReply, StakeAddressRequest};
use hearth_api::error::UiError;
use hearth_beacon::NodeUrl;
use hearth_home::clock;
use hearth_text::text;
use hearth_types::ExecutionAddress;
use hearth_types::typed::{AddressError, PayeeAddress, Prefixed};
use tokio::time::{Instant, timeout, timeout_at};

use super::{Host, StakeService};
use crate::contracts::Contracts;
use crate::controller::role_holders::RolesUnknown;
use crate::controller::{Controller, Manager, UnknownReason, read_roles};
use crate::lido::{Builders, warn_without_builders};

/// How long all requests to the execution client about a withdrawal address may take.
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(17);
/// The shorter limit for [`identify_sender`], which only needs the kind of account.
const SENDER_TIMEOUT: Duration = Duration::from_secs(3);
/// How long an execution client that was found on the home network has to show that it is synced.
const CLIENT_SEARCH_TIMEOUT: Duration = Duration::from_secs(2);

impl<H: Host> StakeService<H> {
    /// Describes who controls an address. If the execution client is missing or fails, the reply
    /// says what is unknown.
    ///
    /// Errors: the text isn't a valid address.
    pub async fn address(
        &self,
        request: StakeAddressRequest,
    ) -> Result<StakeAddressReply, UiError> {
        let refused = |error: AddressError| UiError::value_refused(format!("{error}."));
        let typed: Prefixed<PayeeAddress> = request.address.parse().map_err(refused)?;
        let chain_id = match request.network {
            Some(name) => self.network_by_name(&name).map(|network| network.chain_id),
            None => self.chain_id(self.host.clusters().await.first()),
        };
        let Some(chain_id) = chain_id else {
            return Ok(Controller::Unknown(UnknownReason::NetworkUnknown).to_reply());
        };
        let address =
            typed.on_chain(chain_id).and_then(|payee| payee.owned_on(chain_id)).map_err(refused)?;

        let controller = self.identify_controller(address, chain_id).await;
        let mut reply = controller.to_reply();
        // Without an execution client, suggest one that runs next to a beacon node. If there are no
        // beacon nodes either, the node isn't set up yet, and the check will follow later.
        if matches!(controller, Controller::Unknown(UnknownReason::NoExecutionClient))
            && let Some(url) = self.find_client(chain_id).await
        {
            reply.summary = text!("controller.unknown.foundClient", url);
            reply.details = vec![text!("controller.unknown.useClient", url)];
            reply.found_client = Some(url);
        } else if controller == Controller::Unknown(UnknownReason::NoExecutionClient)
            && self.host.facts().beacon_urls.is_empty()
        {
            reply.summary = text!("controller.unknown.later");
            reply.details = vec![text!("controller.unknown.untilThen")];
        }
        Ok(warn_without_builders(reply, self.builders()))
    }

    /// Looks for a synced execution client of this chain on the computers of the beacon nodes.
    async fn find_client(&self, chain_id: u64) -> Option<String> {
        let beacon_urls = self.host.facts().beacon_urls;
        let client_next_to = |url: &str| url.parse::<NodeUrl>().ok()?.usual_execution_client();
        let candidates = Vec::from_iter(beacon_urls.iter().filter_map(|url| client_next_to(url)));
        let check = |url: String| async move {
            let connect = Contracts::connect_if_synced(Some(url.clone()), chain_id);
            match timeout(CLIENT_SEARCH_TIMEOUT, connect).await {
                Ok(Some(_)) => Some(url),
                Ok(None) | Err(_) => None,
            }
        };
        join_all(candidates.into_iter().map(check)).await.into_iter().flatten().next()
    }

    /// Whether this node can get bids from block builders. Before Gloas that takes MEV-Boost, which
    /// the clients that Hearth runs don't include.
    fn builders(&self) -> Builders {
        let is_gloas = self.host.beacons().is_some_and(|beacons| {
            let spec = beacons.spec();
            spec.is_gloas(spec.slot_at(clock::now()).unwrap_or_default())
        });

        if !self.host.uses_builders() {
            Builders::Off
        } else if self.host.facts().manages_clients && !is_gloas {
            Builders::Unreachable
        } else {
            Builders::On
        }
    }

    /// Finds out who controls an address. If the execution client fails, only what the address
    /// itself shows is known.
    pub(super) async fn identify_controller(
        &self,
        address: ExecutionAddress,
        chain_id: u64,
    ) -> Controller {
        let known = Controller::identify_by_address(address, chain_id).await;
        let url = self.host.execution_client();
        let unknown_reason = if url.is_some() {
            UnknownReason::NoUsableResponse
        } else {
            UnknownReason::NoExecutionClient
        };
        let deadline = Instant::now() + CONTROLLER_TIMEOUT;

        let read = async {
            let contracts = Contracts::connect_if_synced(url.clone(), chain_id).await?;
            let controller = match known.clone() {
                Some(Controller::Manager(_)) => {
                    Controller::Manager(Manager::read(address, &contracts).await)
                }
                Some(known) => known,
                None => Controller::identify_by_code(address, &contracts).await,
            };
            Some((controller, contracts))
        };
        let Ok(Some((mut controller, contracts))) = timeout_at(deadline, Box::pin(read)).await
        else {
            return known.unwrap_or(Controller::Unknown(unknown_reason));
        };

        // A Validator Manager's roles need a scan of its logs. That comes last, because it can use
        // up the remaining time or the client's rate limit.
        if let Controller::Manager(Manager::Read { roles, .. }) = &mut controller {
            let scan = async {
                let holders = self.role_scans.holders(address, chain_id, &contracts).await?;
                // Connect again, to read the roles at the current head.
                let after_scan =
                    Contracts::connect(url, chain_id).await.ok_or(RolesUnknown::Unavailable)?;
                read_roles(address, holders, &after_scan).await
            };
            *roles = timeout_at(deadline, Box::pin(scan))
                .await
                .unwrap_or(Err(RolesUnknown::Unavailable));
        }
        controller
    }
}

/// Identifies the kind of account that must send a request. Unlike `identify_controller`, it
/// doesn't read a Validator Manager's state.
pub(super) async fn identify_sender(
    address: Option<ExecutionAddress>,
    chain_id: u64,
    contracts: Option<&Contracts>,
) -> Controller {
    let unknown = Controller::Unknown(UnknownReason::NoUsableResponse);
    let Some(address) = address else { return unknown };
    if let Some(known) = Controller::identify_by_address(address, chain_id).await {
        return known;
    }

    let Some(contracts) = contracts else { return unknown };
    let read = Box::pin(Controller::identify_by_code(address, contracts));
    timeout(SENDER_TIMEOUT, read).await.unwrap_or(unknown)
}
