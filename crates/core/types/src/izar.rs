//! When Izar begins, and until when a validator can register its new key. Both follow drafts.

use serde::{Deserialize, Serialize};

use crate::bytes::ForkVersion;
use crate::number::Epoch;

/// The date of the drafts that everything about Izar follows.
pub const IZAR_DRAFTS_DATE: &str = "2 January 2027";

/// How long before Izar a public network is assumed to close its registration contract. EIP-8588
/// plans about four days, but has no time yet.
const PUBLIC_NOTICE_EPOCHS: u64 = 1_000;
/// A registration must be finalized when Izar begins, and finality is two epochs behind at best.
///
/// Source: consensus-specs, izar/fork.md.
const PRIVATE_NOTICE_EPOCHS: u64 = 2;

/// Izar's entry in a chain's fork schedule.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct IzarFork {
    pub epoch: Epoch,
    pub version: ForkVersion,
}

/// Izar's dates on a chain that has scheduled it. Registration is open on a chain that hasn't.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct IzarSchedule {
    /// The fork's first epoch.
    pub epoch: Epoch,
    /// Registration closes when this epoch starts.
    pub deadline: Epoch,
}

impl IzarSchedule {
    pub const fn new(epoch: Epoch, is_public: bool) -> Self {
        let notice = if is_public { PUBLIC_NOTICE_EPOCHS } else { PRIVATE_NOTICE_EPOCHS };
        Self { epoch, deadline: Epoch::new(epoch.get().saturating_sub(notice)) }
    }

    pub fn is_registration_open(&self, now: Epoch) -> bool {
        now < self.deadline
    }

    pub fn has_begun(&self, now: Epoch) -> bool {
        self.epoch <= now
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn registration_closes_earlier_on_a_public_network() {
        for (epoch, is_public, deadline) in [(5_000, true, 4_000), (6, false, 4), (6, true, 0)] {
            let izar = IzarSchedule::new(Epoch::new(epoch), is_public);
            assert_eq!(izar.deadline, Epoch::new(deadline));
        }

        let izar = IzarSchedule::new(Epoch::new(6), false);
        let at =
            |now| (izar.is_registration_open(Epoch::new(now)), izar.has_begun(Epoch::new(now)));
        assert_eq!(
            [3, 4, 5, 6].map(at),
            [(true, false), (false, false), (false, false), (false, true)]
        );
    }
}
