//! The stored answers that this node's member has given about their money: how much of the money
//! from unknown senders they sent (a *claim*), and how much of a loss (a *shortfall*) they have
//! acknowledged.

use hearth_types::Wei;
use serde::{Deserialize, Serialize};

use crate::amount::DUST;

/// The member's statement that some of the money from unknown senders is theirs, for example
/// because they paid from an exchange.
///
/// A claim lowers what the member's node asks them to pay, and reports as owed. The money becomes
/// theirs when the signers of a deposit or a refund confirm it.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Claim {
    /// The amount that the member says they sent.
    pub(crate) own: Wei,
    /// The total from unknown senders when the member answered. If that total grows, the member is
    /// asked again.
    pub(crate) out_of: Wei,
    /// The Safe's nonce when the member answered. The claim lapses when the nonce changes.
    pub(crate) nonce: u64,
}

/// Money that is or may be lost. Amounts below [`DUST`] are reported as zero.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Shortfall {
    /// What this member is due, but the Safe no longer covers.
    pub missing: Wei,
    /// Money that has left the Safe without this node being able to tell whether it reached the
    /// members it belongs to. This covers all members, not just this one.
    pub unverified: Wei,
}

/// The state of the shortfall alert. It is stored, so that neither a restart nor a later reward
/// clears the alert.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct ShortfallAlert {
    /// The shortfall that the node currently reports.
    pub(crate) reported: Shortfall,
    /// How much of the shortfall the member has acknowledged.
    pub(crate) acknowledged: Shortfall,
}

impl ShortfallAlert {
    /// Whether more money is missing than the member has acknowledged.
    pub(crate) fn has_new_loss(&self) -> bool {
        self.reported.missing.saturating_sub(self.acknowledged.missing) >= DUST
    }
}
