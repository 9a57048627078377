//! Builds the history entry that forbids everything that a stopped cluster may have signed.
//!
//! A backup has no signing history, and any other history may be an old copy. But a cluster that has
//! stopped can't have signed for a later epoch than the current one. The fence lies one epoch beyond
//! that, in case this computer's clock is a few minutes behind.
//!
//! Its source is the epoch before its target. No attestation of the cluster has a higher one, so a
//! client that respects it can't surround any. A healthy chain has justified that epoch by the time
//! that the fence ends. On any other chain, the validator attests again with the next justification.

use hearth_slashing::{SignedAttestation, SignedBlock, SigningHistory};
use hearth_types::{Epoch, Network, Root, Slot, UnixMillis, ValidatorPubkey};
use thiserror::Error;

/// How far another computer's clock may be ahead of this one's. It's less than an epoch on mainnet.
const CLOCK_TOLERANCE_MS: u64 = 5 * 60 * 1_000;

/// The last epoch in which the full keys must not sign.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fence {
    /// Genesis validators root of the chain.
    pub(super) chain: Root,
    epoch: Epoch,
    last_slot: Slot,
}

/// The clock shows a time that has provably passed, so the fence would be too low.
#[derive(Debug, Error)]
#[error(
    "this computer's clock is behind: it shows a time before the network began or a backup was made. Correct \
     it. If it's right, create that backup again on a computer with a correct clock"
)]
pub struct ClockBehind;

impl Fence {
    /// The fence at the time `now`. `newest_backup` is when the newest of the backups was made.
    /// Returns `None` for a private network, whose epoch times and root are unknown.
    pub(super) fn at(
        network: &Network,
        now: UnixMillis,
        newest_backup: Option<UnixMillis>,
    ) -> Result<Option<Self>, ClockBehind> {
        let Some(chain) = network.genesis_validators_root() else { return Ok(None) };

        let genesis = UnixMillis::new(network.genesis_time_s.saturating_mul(1_000));
        let passed = newest_backup.map_or(genesis, |made| made.max(genesis));
        if now.saturating_add(CLOCK_TOLERANCE_MS) < passed {
            return Err(ClockBehind);
        }

        let (slot_ms, slots_per_epoch) = network.pace();
        let epoch = Epoch::new(now.millis_since(genesis) / slot_ms / slots_per_epoch).next();
        let last_slot = Slot::new(epoch.next().get().saturating_mul(slots_per_epoch) - 1);
        Ok(Some(Self { chain, epoch, last_slot }))
    }

    pub(super) fn entry(self, pubkey: ValidatorPubkey) -> SigningHistory {
        let attestation = SignedAttestation {
            source_epoch: self.epoch.saturating_sub(1),
            target_epoch: self.epoch,
            signing_root: None,
        };
        let block = SignedBlock { slot: self.last_slot, signing_root: None };
        SigningHistory {
            pubkey,
            signed_blocks: vec![block],
            signed_attestations: vec![attestation],
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::Networks;

    use super::*;

    /// A public network, and a time after its genesis.
    fn after_genesis(name: &str, elapsed_ms: u64) -> (Network, UnixMillis) {
        let network = Networks::known().by_name(name).unwrap().clone();
        let now = UnixMillis::new(network.genesis_time_s * 1_000 + elapsed_ms);
        (network, now)
    }

    #[test]
    fn fence_ends_with_the_next_epoch_and_its_source_is_the_current_one() {
        for (name, elapsed_ms, expected) in [
            ("mainnet", 384_000_000, [1_000, 1_001, 32_063]),
            ("mainnet", 384_383_999, [1_000, 1_001, 32_063]),
            ("hoodi", 384_384_000, [1_001, 1_002, 32_095]),
            ("gnosis", 80_000_000, [1_000, 1_001, 16_031]),
        ] {
            let (network, now) = after_genesis(name, elapsed_ms);
            let fence = Fence::at(&network, now, None).unwrap().unwrap();
            let entry = fence.entry(ValidatorPubkey::new([1; 48]));
            let vote = entry.signed_attestations[0];
            let found = [
                vote.source_epoch.get(),
                vote.target_epoch.get(),
                entry.signed_blocks[0].slot.get(),
            ];
            assert_eq!(found, expected, "{name} after {elapsed_ms} ms");
        }
    }

    #[test]
    fn clock_that_is_provably_behind_is_refused() {
        let (network, now) = after_genesis("hoodi", 384_000_000);
        assert!(Fence::at(&network, UnixMillis::new(0), None).is_err());
        assert!(Fence::at(&network, now, Some(now.saturating_add(60_000))).is_ok());
        assert!(Fence::at(&network, now, Some(now.saturating_add(600_000))).is_err());
    }
}
