//! Access to this node's SSV operator key, which never leaves the signer.

use std::sync::Arc;

use futures::future::BoxFuture;
use hearth_ssv::ceremony::Route;
use hearth_ssv::{OperatorId, OperatorPublicKey};
use hearth_ssv_dkg_client::{Carrier, CarrierError};
use hearth_ssv_node::{HomeSeat, OperatorError, SeatSigner};
use hearth_text::text;
use tokio::sync::Mutex;

/// The SSV operator with which a friend takes a seat in a committee.
pub trait LocalOperator: Send + Sync + 'static {
    /// Key of the operator, once there is one.
    fn public_key(&self) -> Option<OperatorPublicKey>;
    /// The operator's ID, once it's registered.
    fn number(&self) -> Option<OperatorId>;
    /// Signs the claim to a seat with the operator key.
    fn prove(&self, message: Vec<u8>) -> BoxFuture<'_, Result<Vec<u8>, OperatorError>>;
    /// Returns a carrier, which delivers key ceremony requests to the operator. It only knows the
    /// ceremonies that were started through it.
    fn carrier(&self) -> Arc<dyn Carrier>;
}

impl LocalOperator for HomeSeat {
    fn public_key(&self) -> Option<OperatorPublicKey> {
        self.key()
    }

    fn number(&self) -> Option<OperatorId> {
        self.operator().map(|operator| operator.number)
    }

    fn prove(&self, message: Vec<u8>) -> BoxFuture<'_, Result<Vec<u8>, OperatorError>> {
        Box::pin(self.sign(message))
    }

    fn carrier(&self) -> Arc<dyn Carrier> {
        own_carrier(self.clone())
    }
}

/// Returns a carrier that delivers key ceremony requests to this node's operator. Its signer starts
/// with the first request, and ends when the carrier is dropped.
pub fn own_carrier(seat: HomeSeat) -> Arc<dyn Carrier> {
    Arc::new(OwnCarrier { seat, signer: Mutex::default() })
}

struct OwnCarrier {
    seat: HomeSeat,
    signer: Mutex<Option<SeatSigner>>,
}

impl Carrier for OwnCarrier {
    fn ask(&self, route: Route, body: Vec<u8>) -> BoxFuture<'_, Result<Vec<u8>, CarrierError>> {
        Box::pin(async move {
            let mut kept = self.signer.lock().await;
            let signer = match kept.take() {
                Some(signer) => signer,
                None => self
                    .seat
                    .signer()
                    .await
                    .map_err(|error| CarrierError::Unavailable(error.to_string()))?,
            };

            // The signer responds with an HTTP status code, as a ceremony server would.
            let answer = match signer.answer(route, body).await {
                (200, answer) => Ok(answer),
                (400..500, refusal) => Err(CarrierError::Refused(refusal)),
                // The signer isn't put back, so the next request starts a new one.
                _ => return Err(CarrierError::Unavailable(text!("link.signerFailed"))),
            };
            *kept = Some(signer);
            answer
        })
    }
}
