//! Tells the beacon nodes what they need to know ahead of a duty, such as subscriptions and fee
//! recipients. Unlike a signed duty, an announcement has to reach every one of them.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use hearth_duties::{Announcement, BeaconFailure};
use hearth_types::{ChainSpec, Slot};
use tokio::time::{Instant, sleep};

use crate::absent_routes::OptionalRoute;
use crate::attempts::{Attempts, Limits};
use crate::error::BeaconError;
use crate::node::BeaconNode;
use crate::nodes::BeaconNodes;

impl BeaconNodes {
    /// Sends an announcement to every node, and retries each of them until the deadline.
    ///
    /// Errors: no node accepted it.
    pub(crate) async fn announce(
        &self,
        deadline: Instant,
        announcement: &Announcement,
        now: Slot,
    ) -> Result<(), BeaconFailure> {
        let is_gloas = self.spec.is_gloas(now);
        let send = |limits| self.announce_to_all(limits, announcement, is_gloas);
        match announcement {
            // Izar has no sync committee, and no builder API.
            Announcement::SyncMembers { .. } | Announcement::Registrations(_)
                if self.spec.is_izar(now) =>
            {
                Ok(())
            }
            Announcement::Builders(all)
                if all.iter().any(|it| self.spec.is_izar(it.auth.message.slot)) =>
            {
                Ok(())
            }
            Announcement::Registrations(_) if !self.proposals.builder => Ok(()),
            Announcement::Preferences(_) => repeat_preferences(deadline, send).await,
            _ => send(Limits::until(deadline)).await,
        }
    }

    async fn announce_to_all(
        &self,
        limits: Limits,
        announcement: &Announcement,
        is_gloas: bool,
    ) -> Result<(), BeaconFailure> {
        let epoch = match announcement {
            Announcement::Preferences(signed) => {
                Some(self.spec.epoch_of(signed.message.proposal_slot))
            }
            _ => None,
        };
        let attempt = |index, node| {
            let request = announce_to(node, announcement.clone(), self.spec.clone(), is_gloas);
            self.send_in_background(index, epoch, request)
        };
        let mut attempts = Attempts::new(self, limits, attempt);
        attempts.start(0..self.nodes.len());

        let mut is_accepted = false;
        while let Some((_, response)) = attempts.next().await {
            is_accepted |= response.is_some();
        }
        if is_accepted { Ok(()) } else { Err(attempts.into_failure()) }
    }
}

async fn announce_to(
    node: Arc<BeaconNode>,
    announcement: Announcement,
    spec: ChainSpec,
    is_gloas: bool,
) -> Result<(), BeaconError> {
    match &announcement {
        Announcement::Attesters(attesters) => node.subscribe_committees(attesters).await,
        Announcement::SyncMembers { until, members } => {
            node.subscribe_members(*until, members).await
        }
        // From Gloas on each proposal has its own preferences. This route is still the fallback for
        // a block without them, but nodes may ignore or lack it.
        Announcement::FeeRecipients(_) if is_gloas && only_reads_preferences(&node) => Ok(()),
        Announcement::FeeRecipients(paid) if is_gloas => {
            let route = OptionalRoute::FeeRecipientsFromGloas;
            node.if_present(route, Box::pin(node.prepare_proposers(paid))).await.map(|_| ())
        }
        Announcement::FeeRecipients(paid) => node.prepare_proposers(paid).await,
        Announcement::Preferences(signed) => {
            let fork = spec.payload_fork_at(signed.message.proposal_slot);
            node.announce_preferences(fork, signed).await
        }
        Announcement::Builders(builders) => {
            // They're all for the same proposal.
            let slot = builders.first().map(|builder| builder.auth.message.slot);
            let fork = spec.payload_fork_at(slot.unwrap_or_default());
            node.submit_builder_preferences(fork, builders).await
        }
        Announcement::Registrations(registrations) => node.register_proposers(registrations).await,
    }
}

/// Whether the node is known to ignore `prepare_beacon_proposer` from Gloas on. Prysm logs a warning
/// for each request, but responds with 200, so only its version shows this.
fn only_reads_preferences(node: &BeaconNode) -> bool {
    let version = node.known_identity().and_then(|identity| identity.version);
    version.is_some_and(|version| version.starts_with("Prysm/"))
}

/// Sends a validator's proposer preferences three times before `deadline`, which is the start of
/// the proposal's slot: right away, halfway there (before the nodes prepare the payload), and at
/// the last moment (after 7/8 of the time). Each time has room for three attempts.
///
/// From Gloas on, the preferences may be a beacon node's only source for the fee recipient, and it
/// forgets them when it restarts. They can't simply go out with the block request, because the node
/// may reject them once their slot has begun.
///
/// Errors: no node responded to any of these.
async fn repeat_preferences<Sent>(
    deadline: Instant,
    send: impl Fn(Limits) -> Sent,
) -> Result<(), BeaconFailure>
where
    Sent: Future<Output = Result<(), BeaconFailure>>,
{
    let send = &send;
    let time_left = deadline.saturating_duration_since(Instant::now());
    let repeats = [Duration::ZERO, time_left / 2, time_left * 7 / 8].map(|delay| async move {
        sleep(delay).await;
        let last_retry = Some(Instant::now() + time_left / 12);
        match send(Limits { last_retry, ..Limits::until(deadline) }).await {
            // A node that still has the preferences may reject them with any message, so a
            // rejection counts as a success.
            Err(BeaconFailure::Refused(_)) => Ok(()),
            outcome => outcome,
        }
    });

    // One success is enough.
    join_all(repeats).await.into_iter().reduce(Result::or).unwrap_or(Ok(()))
}
