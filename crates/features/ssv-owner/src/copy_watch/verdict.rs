//! Decides whether copied key shares rule out a deposit or a key split. A copy is a validator's key
//! shares that someone has registered on SSV Network under another validator key.
//!
//! Refusals and warnings are complete sentences.

use hearth_api::check::{Checked, Objection};
use hearth_runtime::sentence;
use hearth_ssv::contract::{CopyRisk, FoundCopy};
use hearth_text::{joined, text};

/// Result of a search for copies of some validators' key shares.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum CopyVerdict {
    /// There is no copy.
    Clear,
    /// There are copies, and this is the most dangerous one.
    Copied(FoundCopy),
    /// An earlier scan has found a copy, and there may be worse ones by now.
    CopiedEarlier {
        /// The most dangerous one back then.
        copy: FoundCopy,
        /// Why there is no current result.
        now: Box<Self>,
    },
    /// The result is unknown for this reason, but a later search can succeed.
    Pending(String),
    /// The result is unknown for this reason, and waiting won't help.
    Unavailable(String),
}

impl CopyVerdict {
    /// Decides whether a validator may get its first deposit. `Ok` can hold a warning about a
    /// harmless copy.
    pub fn for_first_deposit(&self) -> Checked<Option<String>> {
        let warning = self.for_deposit()?;
        self.require_search()?;
        Ok(warning)
    }

    /// Decides whether stake may be added to a validator that already has some. A search that is
    /// impossible only adds a warning, because a refusal would strand that stake.
    pub fn for_deposit(&self) -> Result<Option<String>, Objection> {
        match self {
            Self::Clear => Ok(None),
            Self::Copied(FoundCopy { shares, risk: CopyRisk::Harmless, .. }) => {
                Ok(Some(text!("ssv.copies.harmless", validator = shares.validator.abbreviated())))
            }
            Self::Copied(copy) => Err(Objection::Refuse(sentence(&copy.shares.to_string()))),
            Self::CopiedEarlier { copy, now } => {
                Ok(joined([Self::Copied(*copy).for_deposit()?, now.for_deposit()?]))
            }
            Self::Pending(_) => self.require_search().map(|()| None),
            Self::Unavailable(reason) => Ok(Some(text!("ssv.copies.unknown", reason))),
        }
    }

    /// Decides whether the key may be split into new key shares. Those would sign alongside the
    /// copied ones as a doppelganger, so no copy is harmless here.
    pub fn for_split(&self) -> Checked {
        let (Self::Copied(copy) | Self::CopiedEarlier { copy, .. }) = self else {
            return self.require_search();
        };
        let validator = copy.shares.validator.abbreviated();
        Err(Objection::Refuse(text!("ssv.copies.noSplit", validator)))
    }

    /// Passes only if a current search has finished.
    fn require_search(&self) -> Checked {
        match self {
            Self::Clear | Self::Copied(_) => Ok(()),
            Self::CopiedEarlier { now, .. } => now.require_search(),
            Self::Pending(reason) => Err(Objection::Unknown(text!("ssv.copies.pending", reason))),
            Self::Unavailable(reason) => {
                Err(Objection::Unknown(text!("ssv.copies.unavailable", reason)))
            }
        }
    }
}
