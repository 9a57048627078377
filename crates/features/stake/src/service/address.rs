//! Shows who controls a withdrawal address.

use std::time::Duration;

use hearth_api::controller::{StakeAddressReply, StakeAddressRequest};
use hearth_api::error::UiError;
use hearth_home::clock;
use hearth_types::ExecutionAddress;
use hearth_types::typed::{AddressError, PayeeAddress, Prefixed};
use tokio::time::timeout;

use super::{Host, StakeService};
use crate::contracts::Contracts;
use crate::controller::{Controller, Gap};
use crate::lido::{Builders, warn_without_builders};

/// Time for all questions to the execution client about an address, and about the sender of a transaction.
const TIME: Duration = Duration::from_secs(17);
const SENDER_TIME: Duration = Duration::from_secs(3);

impl<H: Host> StakeService<H> {
    /// Asks the execution client. Without its answer, the reply says what is unknown.
    ///
    /// Errors: it is no address.
    pub async fn address(&self, request: StakeAddressRequest) -> Result<StakeAddressReply, UiError> {
        let refused = |error: AddressError| UiError::value_refused(format!("{error}."));
        let typed: Prefixed<PayeeAddress> = request.address.parse().map_err(refused)?;
        let chain_id = match request.network {
            Some(name) => self.id_of(&name),
            None => self.chain_id(self.host.clusters().await.first()),
        };
        let Some(chain_id) = chain_id else { return Ok(Controller::Unknown(Gap::Network).shown()) };
        let address = typed.on_chain(chain_id).and_then(PayeeAddress::owned).map_err(refused)?;
        let reply = self.controller(address, chain_id).await.shown();
        Ok(warn_without_builders(reply, self.builders()))
    }

    fn builders(&self) -> Builders {
        let is_gloas = self.host.beacons().is_some_and(|beacons| {
            let spec = beacons.spec();
            spec.is_gloas(spec.slot_at(clock::now()).unwrap_or_default())
        });
        if !self.host.uses_builders() {
            Builders::Off
        } else if self.host.view().node.clients.is_some() && !is_gloas {
            Builders::Unreachable
        } else {
            Builders::On
        }
    }

    pub(super) async fn controller(&self, address: ExecutionAddress, chain_id: u64) -> Controller {
        let known = Controller::by_address(address, chain_id).await;
        let url = self.host.execution_client();
        let gap = if url.is_some() { Gap::Answer } else { Gap::Client };
        let read = async {
            let contracts = Contracts::synced(url, chain_id).await?;
            Some(match known.clone() {
                Some(known) => known.detailed(address, chain_id, &contracts).await,
                None => Controller::by_code(address, &contracts).await,
            })
        };
        let read = timeout(TIME, Box::pin(read)).await.ok().flatten();
        read.or(known).unwrap_or(Controller::Unknown(gap))
    }
}

/// Kind of the account that must send a transaction.
pub(super) async fn sender(
    address: Option<ExecutionAddress>,
    chain_id: u64,
    contracts: Option<&Contracts>,
) -> Controller {
    let read = async {
        match Controller::by_address(address?, chain_id).await {
            Some(known) => Some(known),
            None => timeout(SENDER_TIME, Box::pin(Controller::by_code(address?, contracts?))).await.ok(),
        }
    };
    read.await.unwrap_or(Controller::Unknown(Gap::Answer))
}
