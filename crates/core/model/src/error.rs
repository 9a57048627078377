//! Errors as users see them, with a code that the app can branch on.

use hearth_text::text;
use serde::{Deserialize, Serialize};

use crate::deposit::DepositCheck;

/// A machine-readable error code. Every error that a command can return has one of these.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ErrorCode {
    /// No node responds at the address for this data folder.
    NotRunning,
    /// The process that responds at that address doesn't belong to the node's owner.
    NotTrusted,
    /// The node is older than the calling program.
    NodeTooOld,
    /// The calling program is older than the node.
    ProgramTooOld,
    /// The connection ended, or the received data was not a message.
    ConnectionLost,
    /// There was no response in time.
    TimedOut,
    /// The node does not have that command.
    UnknownCommand,
    /// The request is invalid.
    BadRequest,
    /// A value in the request is invalid.
    ValueRefused,
    /// The caller only has read access.
    NotAllowed,
    /// There are too many connections or calls.
    Busy,
    /// The reply is longer than a message may be.
    TooMuch,
    /// The node has not finished starting.
    NotReady,
    /// A file for the node cannot be read.
    Unreadable,
    /// A file of the node cannot be written.
    Unwritable,
    /// A file has the wrong content or would do harm.
    FileRefused,
    /// A message could not be delivered.
    NotDelivered,
    /// The node had an internal error.
    Internal,
}

impl ErrorCode {
    /// Whether the node and the calling program have different API versions.
    pub const fn is_version_mismatch(self) -> bool {
        matches!(self, Self::NodeTooOld | Self::ProgramTooOld)
    }
}

/// Error as shown to people. Only `details` may contain a raw error.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[error("{message}")]
pub struct UiError {
    /// Code for programs.
    pub code: ErrorCode,
    /// Description of the error.
    pub message: String,
    /// Effect on the owner's stake.
    pub stake: String,
    /// Suggested action.
    pub remedy: String,
    /// Technical details.
    pub details: Option<String>,
    /// The input field that the user has to correct, if the error is about a single field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub field: Option<InputField>,
    /// The check that has refused a deposit, if the owner can override it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub overridable: Option<DepositCheck>,
}

/// The field of a request that an error is about.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum InputField {
    Name,
    Network,
    Operators,
    Validators,
    WithdrawalAddress,
    FeeRecipient,
    /// The signing history of the validator client that held the keys before they were split.
    OldHistory,
}

impl UiError {
    /// Creates an error with the default texts for `code`.
    pub fn new(code: ErrorCode, details: Option<String>) -> Self {
        let (message, stake, remedy) = default_texts(code);
        Self { code, message, stake, remedy, details, field: None, overridable: None }
    }

    /// Creates an error for an invalid value. `remedy` should describe the valid values, without
    /// repeating the user's input.
    pub fn value_refused(remedy: impl Into<String>) -> Self {
        Self { remedy: remedy.into(), ..Self::new(ErrorCode::ValueRefused, None) }
    }

    /// Creates an error with the default texts for `code`, and with technical details. If those
    /// show that a write has failed on a full disk, the texts say that instead.
    #[must_use]
    pub fn because(code: ErrorCode, details: impl ToString) -> Self {
        let details = details.to_string();
        let is_disk_full = code == ErrorCode::Unwritable && details.contains(DISK_FULL);

        let mut error = Self::new(code, Some(details));
        if is_disk_full {
            error.message = text!("error.diskFull.message");
            error.remedy = text!("error.diskFull.remedy");
        }
        error
    }
}

/// How the system's error for a full disk ends, in any language. Matching the text also finds it
/// inside other errors.
const DISK_FULL: &str = if cfg!(windows) { "(os error 112)" } else { "(os error 28)" };

/// Returns the default message, effect on the stake, and remedy for `code`.
fn default_texts(code: ErrorCode) -> (String, String, String) {
    match code {
        ErrorCode::NotRunning => (
            text!("error.notRunning.message"),
            text!("error.notRunning.stake"),
            text!("error.notRunning.remedy"),
        ),
        ErrorCode::NotTrusted => (
            text!("error.notTrusted.message"),
            text!("error.notTrusted.stake"),
            text!("error.notTrusted.remedy"),
        ),
        ErrorCode::NodeTooOld => (
            text!("error.nodeTooOld.message"),
            text!("error.otherVersion.stake"),
            text!("error.nodeTooOld.remedy"),
        ),
        ErrorCode::ProgramTooOld => (
            text!("error.programTooOld.message"),
            text!("error.otherVersion.stake"),
            text!("error.programTooOld.remedy"),
        ),
        ErrorCode::ConnectionLost => (
            text!("error.connectionLost.message"),
            text!("error.stakeUnknown"),
            text!("error.connectionLost.remedy"),
        ),
        ErrorCode::TimedOut => (
            text!("error.timedOut.message"),
            text!("error.stakeUnknown"),
            text!("error.timedOut.remedy"),
        ),
        ErrorCode::UnknownCommand => (
            text!("error.unknownCommand.message"),
            text!("error.nothingChanged"),
            text!("error.unknownCommand.remedy"),
        ),
        ErrorCode::BadRequest => (
            text!("error.badRequest.message"),
            text!("error.nothingChanged"),
            text!("error.badRequest.remedy"),
        ),
        ErrorCode::ValueRefused => (
            text!("error.valueRefused.message"),
            text!("error.nothingChanged"),
            text!("error.valueRefused.remedy"),
        ),
        ErrorCode::NotAllowed => (
            text!("error.notAllowed.message"),
            text!("error.nothingChanged"),
            text!("error.notAllowed.remedy"),
        ),
        ErrorCode::Busy => {
            (text!("error.busy.message"), text!("error.nothingChanged"), text!("error.busy.remedy"))
        }
        ErrorCode::TooMuch => (
            text!("error.tooMuch.message"),
            text!("error.nothingChanged"),
            text!("error.tooMuch.remedy"),
        ),
        ErrorCode::NotReady => (
            text!("error.notReady.message"),
            text!("error.nothingChanged"),
            text!("error.notReady.remedy"),
        ),
        ErrorCode::Unreadable => (
            text!("error.unreadable.message"),
            text!("error.nothingChanged"),
            text!("error.unreadable.remedy"),
        ),
        ErrorCode::Unwritable => (
            text!("error.unwritable.message"),
            text!("error.nothingChanged"),
            text!("error.unwritable.remedy"),
        ),
        ErrorCode::FileRefused => (
            text!("error.fileRefused.message"),
            text!("error.nothingChanged"),
            text!("error.fileRefused.remedy"),
        ),
        ErrorCode::NotDelivered => (
            text!("error.notDelivered.message"),
            text!("error.notDelivered.stake"),
            text!("error.notDelivered.remedy"),
        ),
        ErrorCode::Internal => (
            text!("error.internal.message"),
            text!("error.internal.stake"),
            text!("error.internal.remedy"),
        ),
    }
}
