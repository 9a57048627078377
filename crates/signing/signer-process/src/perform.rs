//! Work of the signer.

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{SignerError, SignerState};

/// Work of the signer, with its result.
pub trait Perform {
    /// Result of the work.
    type Reply: DeserializeOwned + Serialize;

    /// Does the work.
    ///
    /// Errors: [`SignerError::NotOpen`].
    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError>;
}
