//! The marks in front of the items of a checklist.

use std::fmt;

use super::Tone;

/// The result of one item in a checklist.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum CheckMark {
    Pass,
    Fail,
    /// The item doesn't fail, but the user should read it.
    Note,
    /// Only the user can tell whether the item is done.
    ToDo,
}

impl fmt::Display for CheckMark {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&match self {
            Self::Pass => Tone::Good.paint("[ ok ]"),
            Self::Fail => Tone::Bad.paint("[FAIL]"),
            Self::Note => Tone::Warning.paint("[note]"),
            Self::ToDo => "[todo]".to_owned(),
        })
    }
}
