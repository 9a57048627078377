//! The ways in which a Safe can differ from its plan, after its owners have changed it outside
//! Hearth.

use std::fmt;

use hearth_text::text;

/// A way in which a Safe differs from its plan. `Display` gives a sentence for the user.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SafeChange {
    Code,
    Owners,
    Threshold,
    Module,
    Guard,
    FallbackHandler,
}

/// Every way in which a Safe differs from its plan. `Display` gives a sentence for each.
#[derive(Clone, Copy, Eq, PartialEq)]
pub struct SafeChanges {
    /// One bit for each [`SafeChange`]. At least one is set.
    bits: u8,
}

impl SafeChange {
    const ALL: [Self; 6] = [
        Self::Code,
        Self::Owners,
        Self::Threshold,
        Self::Module,
        Self::Guard,
        Self::FallbackHandler,
    ];

    const fn bit(self) -> u8 {
        1 << self as u8
    }
}

impl SafeChanges {
    /// Returns `None` if there are no changes.
    pub fn new(changes: impl IntoIterator<Item = SafeChange>) -> Option<Self> {
        let bits = changes.into_iter().map(SafeChange::bit).reduce(|all, bit| all | bit)?;
        Some(Self { bits })
    }

    fn iter(self) -> impl Iterator<Item = SafeChange> {
        SafeChange::ALL.into_iter().filter(move |change| self.bits & change.bit() != 0)
    }
}

impl From<SafeChange> for SafeChanges {
    fn from(change: SafeChange) -> Self {
        Self { bits: change.bit() }
    }
}

impl fmt::Debug for SafeChanges {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

impl fmt::Display for SafeChanges {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from_iter(self.iter().map(|change| change.to_string())).join(" "))
    }
}

impl fmt::Display for SafeChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::Code => text!("shared.safeChange.code"),
            Self::Owners => text!("shared.safeChange.owners"),
            Self::Threshold => text!("shared.safeChange.threshold"),
            Self::Module => text!("shared.safeChange.module"),
            Self::Guard => text!("shared.safeChange.guard"),
            Self::FallbackHandler => text!("shared.safeChange.fallbackHandler"),
        })
    }
}
