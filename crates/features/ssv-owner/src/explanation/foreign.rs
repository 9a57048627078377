//! Explanations of the errors of other crates.
//!
//! Most of them have only one text, whose first sentence is the cause. Only this module divides such a text, and it
//! skips the paths and inputs that the text quotes. An error of this crate states both parts instead.

use std::fmt::Display;

use hearth_slashing_data::SlashingDataError;
use hearth_ssv::ceremony::{CeremonyError, Rule, Violation};
use hearth_ssv::keyshares::KeysharesError;
use hearth_ssv_client::ClientError;
use hearth_ssv_registry::RegistryError;
use hearth_types::typed::AddressError;

use super::{Explain, Explanation};

const SENTENCE_END: &str = ". ";

impl Explanation {
    /// Divides a text of another crate that quotes no path and no input.
    pub(crate) fn of_fixed_text(text: impl Display) -> Self {
        quoting(text, &[])
    }
}

/// Divides a text at the first end of a sentence that lies outside the `quoted` values.
pub(crate) fn quoting(text: impl Display, quoted: &[&dyn Display]) -> Explanation {
    let text = text.to_string();
    let mut quotes = Vec::new();
    for value in quoted.iter().map(ToString::to_string) {
        quotes.extend(text.match_indices(&value).map(|(start, _)| start..start + value.len()));
    }

    let mut ends = text.match_indices(SENTENCE_END).map(|(end, _)| end);
    match ends.find(|end| !quotes.iter().any(|quote| quote.contains(end))) {
        Some(end) => Explanation::new(&text[..end], &text[end + SENTENCE_END.len()..]),
        None => Explanation::without_remedy(&text),
    }
}

impl Explain for AddressError {
    fn explain(&self) -> Explanation {
        match self {
            Self::Form(typed) => quoting(self, &[&format!("{typed:?}")]),
            Self::Checksum(typed) | Self::OtherChain(typed) | Self::UnknownPrefix(typed) => {
                quoting(self, &[typed])
            }
            Self::Zero | Self::Practice => Explanation::of_fixed_text(self),
        }
    }
}

impl Explain for ClientError {
    fn explain(&self) -> Explanation {
        match self {
            Self::Ceremony(CeremonyError::Violation(Violation { rule: Rule::Refused(_), .. })) => {
                Explanation::without_remedy(self)
            }
            Self::Ceremony(CeremonyError::Violation(Violation { rule: Rule::Version(version), .. })) => {
                quoting(self, &[version])
            }
            Self::Ceremony(error) => Explanation::of_fixed_text(error),
            _ => Explanation { cause: self.reason(), remedy: self.remedy().map(str::to_owned) },
        }
    }
}

impl Explain for RegistryError {
    fn explain(&self) -> Explanation {
        match self {
            Self::Events { client, .. } => quoting(self, &[client]),
            Self::NoTrustRoots(error) => Explanation::of_fixed_text(error),
            _ => Explanation { cause: self.reason(), remedy: self.remedy().map(str::to_owned) },
        }
    }
}

impl Explain for KeysharesError {
    fn explain(&self) -> Explanation {
        match self {
            Self::OldForm { form: stated } | Self::UnknownVersion { version: stated } => {
                quoting(self, &[stated])
            }
            _ => Explanation::of_fixed_text(self),
        }
    }
}

impl Explain for SlashingDataError {
    fn explain(&self) -> Explanation {
        match self {
            Self::Unreadable { path, .. }
            | Self::Malformed { path, .. }
            | Self::NeedsExport { path, .. }
            | Self::Database { path, .. }
            | Self::NoChain { path, .. }
            | Self::OtherChain { path, .. }
            | Self::InUse(path)
            | Self::Archive(path)
            | Self::Keystore(path)
            | Self::Strange(path)
            | Self::NothingFound(path) => quoting(self, &[&path.display()]),
            Self::Unwritable(error) => Explanation::without_remedy(error),
            Self::NoShares | Self::Beyond { .. } | Self::Refused(_) | Self::Storage(_) => {
                Explanation::of_fixed_text(self)
            }
        }
    }
}
