//! Cause and remedy of an error. The window shows them apart, and commands print them as one text.

mod foreign;

use std::fmt;

pub(crate) use self::foreign::quoting;

pub(crate) trait Explain {
    fn explain(&self) -> Explanation;
}

/// The cause begins in lower case, and neither part needs a final period.
pub(crate) struct Explanation {
    pub(crate) cause: String,
    pub(crate) remedy: Option<String>,
}

impl Explanation {
    pub(crate) fn new(cause: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { cause: cause.into(), remedy: Some(remedy.into()) }
    }

    pub(crate) fn without_remedy(cause: impl fmt::Display) -> Self {
        Self { cause: cause.to_string(), remedy: None }
    }

    /// Puts the context, such as a file, before the cause.
    pub(crate) fn context(self, context: impl fmt::Display) -> Self {
        Self { cause: format!("{context}: {}", self.cause), ..self }
    }

    /// Adds a last step to the remedy.
    pub(crate) fn and_remedy(self, step: &str) -> Self {
        let remedy = self.remedy.map_or_else(|| step.to_owned(), |first| format!("{first}. {step}"));
        Self::new(self.cause, remedy)
    }
}

impl fmt::Display for Explanation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.remedy {
            Some(remedy) => write!(formatter, "{}. {remedy}", self.cause),
            None => formatter.write_str(&self.cause),
        }
    }
}
