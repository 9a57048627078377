//! Asks the chain whether the validators have signed since their keys left the old
//! client. If they have, another client runs them, and the old one proves nothing any more.

use std::time::Duration;

use hearth_beacon::{NodeUrl, REWARDS_FINAL_AFTER, block_on, connect_within};
use hearth_home::clock;
use hearth_types::{UnixMillis, ValidatorPubkey};

use super::error::RemovalError;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// How many epochs are read. Beacon nodes only keep the rewards of recent ones.
const EPOCHS: u64 = 2;

/// What the recent epochs show.
pub(super) enum Attestations {
    By(ValidatorPubkey),
    None,
    /// No epoch is late enough yet.
    NotKnownUntil(UnixMillis),
}

/// Looks for a validator that has attested recently, and clearly later than `since`. Blocks.
pub(super) fn attestations_since(
    beacon_nodes: &[String],
    validators: &[ValidatorPubkey],
    since: UnixMillis,
) -> Result<Attestations, RemovalError> {
    let urls = Vec::from_iter(beacon_nodes.iter().filter_map(|url| url.parse::<NodeUrl>().ok()));
    let silent = || unknown("no beacon node is responding");
    if urls.is_empty() {
        return Err(silent());
    }

    let read = async {
        let connected = Box::pin(connect_within(&urls, CONNECT_TIMEOUT)).await;
        let (nodes, spec) = connected.map_err(unknown)?.ok_or_else(silent)?;
        let epoch_at = |time| spec.epoch_of(spec.slot_at(time).unwrap_or_default());
        let newest = epoch_at(clock::now()).saturating_sub(REWARDS_FINAL_AFTER);
        let epochs = (0..EPOCHS).map(|back| newest.saturating_sub(back));

        let mut active = nodes.states(validators).await.map_err(unknown)?;
        active.retain(|record| record.active);
        let indexes = Vec::from_iter(active.iter().map(|record| record.index));

        if active.is_empty() {
            return Ok(Attestations::None);
        }

        // The old client may have signed in the epoch that began while it deleted the keys.
        let first = epoch_at(since).saturating_add(2);
        if newest < first {
            let ready = spec.first_slot(first.saturating_add(REWARDS_FINAL_AFTER));
            return Ok(Attestations::NotKnownUntil(spec.slot_start(ready)));
        }
        for epoch in epochs.filter(|it| *it >= first) {
            let attested = nodes.attested(epoch, &indexes).await.map_err(unknown)?;
            for record in &active {
                if *attested.get(&record.index).ok_or_else(|| unknown("rewards are missing"))? {
                    return Ok(Attestations::By(record.pubkey));
                }
            }
        }
        Ok(Attestations::None)
    };
    block_on(read).map_err(unknown)?
}

fn unknown(reason: impl std::fmt::Display) -> RemovalError {
    RemovalError::SignersUnknown(reason.to_string())
}
