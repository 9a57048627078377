//! The result of a check before a step that can't be undone: a first deposit, a key split or an SSV
//! registration.
//!
//! A check passes, fails, or can't run. Only one that has passed yields what the step needs, so a
//! missing client or response can't be taken for a pass.

use hearth_text::text;

use crate::error::UiError;

/// The result of a check. `Ok` means that it has run and passed, and holds what the step needs.
pub type Checked<Passed = (), Reason = String> = Result<Passed, Objection<Reason>>;

/// Why a check hasn't passed. The reason says what to fix or connect. When it's passed between
/// crates, it is in whole sentences.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Objection<Reason = String> {
    /// The check has failed: the step would do harm.
    Refuse(Reason),
    /// The check couldn't run, because a client or a response is missing or late.
    Unknown(Reason),
}

impl<Reason> Objection<Reason> {
    /// The reason of either kind.
    pub fn reason(self) -> Reason {
        match self {
            Self::Refuse(reason) | Self::Unknown(reason) => reason,
        }
    }

    /// Converts the reason, and keeps the kind.
    pub fn map<Other>(self, convert: impl FnOnce(Reason) -> Other) -> Objection<Other> {
        match self {
            Self::Refuse(reason) => Objection::Refuse(convert(reason)),
            Self::Unknown(reason) => Objection::Unknown(convert(reason)),
        }
    }
}

impl<Reason: ToString> From<Objection<Reason>> for UiError {
    fn from(objection: Objection<Reason>) -> Self {
        let message = match objection {
            Objection::Refuse(_) => text!("check.failed"),
            Objection::Unknown(_) => text!("check.couldNotRun"),
        };
        Self { message, ..Self::value_refused(objection.reason().to_string()) }
    }
}
