//! Resends a validator's signed proposer preferences, which include its fee recipient, during the
//! slot before it proposes.
//!
//! From Gloas on, the preferences may be a beacon node's only source for the fee recipient, and it
//! forgets them when it restarts. They can't simply go out with the block request, because the node
//! may reject them once their slot has begun.

use std::time::Duration;

use futures::future::join_all;
use hearth_duties::BeaconFailure;
use hearth_types::{ProposerPreferences, SignedObject};
use tokio::time::{Instant, sleep};

use crate::nodes::BeaconNodes;

impl BeaconNodes {
    /// Sends the preferences to every node three times before `deadline`, which is the start of the
    /// proposal's slot: right away, halfway there (before the nodes prepare the payload), and at
    /// the last moment (after 7/8 of the time).
    ///
    /// Errors: no node responded to any of these.
    pub(crate) async fn repeat_preferences(
        &self,
        deadline: Instant,
        signed: &SignedObject<ProposerPreferences>,
    ) -> Result<(), BeaconFailure> {
        let time_left = deadline.saturating_duration_since(Instant::now());
        let attempts = [Duration::ZERO, time_left / 2, time_left * 7 / 8].map(|delay| async move {
            sleep(delay).await;
            match self.submit_preferences(deadline, signed.clone()).await {
                // A node that still has the preferences may reject them with any message, so a
                // rejection counts as a success.
                Err(BeaconFailure::Refused(_)) => Ok(()),
                outcome => outcome,
            }
        });

        // One successful attempt is enough.
        join_all(attempts).await.into_iter().reduce(Result::or).unwrap_or(Ok(()))
    }
}
