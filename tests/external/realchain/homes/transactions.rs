//! Fills the chain's blocks with transactions.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use crate::realchain::chain::{Chain, now_ms};
use crate::realchain::wallet::offer_data;

/// When transactions are offered, in percent of a slot. No measured duty is due at these times. The
/// second offer only has an effect if the slot's block came after the first.
const OFFERS_PERCENT: [u64; 2] = [45, 75];

/// Runs `measure`, and meanwhile keeps `kb` of transactions ready for the next block.
pub(super) fn while_filling_blocks<T>(chain: &Chain, kb: usize, measure: impl FnOnce() -> T) -> T {
    let first_slot = chain.slot() + 1;
    let genesis_ms = chain.genesis_ms;
    let slot_ms = chain.slot_ms;
    let offers_ms = (first_slot..).flat_map(move |slot| {
        OFFERS_PERCENT.map(|percent| genesis_ms + slot * slot_ms + slot_ms * percent / 100)
    });

    std::thread::scope(|scope| {
        // Dropping the sender ends the thread, also if the measurement panics.
        let (_measuring, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            for offer_ms in offers_ms {
                let wait = Duration::from_millis(offer_ms.saturating_sub(now_ms()));
                if ended.recv_timeout(wait) != Err(RecvTimeoutError::Timeout) {
                    break;
                }
                offer_data(kb * 1_000);
            }
        });
        measure()
    })
}
