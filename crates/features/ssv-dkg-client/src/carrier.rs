//! Delivers key ceremony (DKG) requests to an SSV operator that has no HTTPS server.
//!
//! Such an operator runs Hearth, either in this node or in a friend's node. A *carrier* is the
//! transport that takes the place of HTTPS for one of these operators.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::BoxFuture;
use hearth_ssv::OperatorId;
use hearth_ssv::ceremony::Route;

/// A transport for the ceremony requests to one operator that runs Hearth.
pub trait Carrier: Send + Sync {
    /// Sends a request, and returns the operator's response.
    ///
    /// The implementation must limit the size of the response. The caller enforces the timeout by
    /// dropping the future.
    fn ask(&self, route: Route, body: Vec<u8>) -> BoxFuture<'_, Result<Vec<u8>, CarrierError>>;
}

/// The carrier for each operator that has no server.
pub type Carriers = BTreeMap<OperatorId, Arc<dyn Carrier>>;

/// Why a carrier didn't return a response.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum CarrierError {
    /// The operator refused the request. Holds the error body that a server would have sent.
    Refused(Vec<u8>),
    /// The operator can't respond. Holds the reason.
    Unavailable(String),
}
