//! Lists and changes any setting by its key, for `hearth config`. A running node uses this code,
//! and so does the command line while the node is stopped.
//!
//! ```text
//! files     the node's file and those of its clusters, even if they have invalid settings
//! problems  the invalid entries of a file
//! list      values in effect, and where they come from
//! change    checks and writes a change
//! edit      turns a typed value into the file's text
//! limits    checks of values that a start would accept, but not use
//! risks     changes that need a confirmation
//! secrets   finds and hides the secrets of each kind of setting
//! ```

mod change;
mod edit;
mod files;
mod limits;
mod list;
mod problems;
mod risks;
mod secrets;
#[cfg(test)]
mod tests;

use std::path::Path;

use hearth_model::error::UiError;
use hearth_model::settings::{ChangeConfigReply, ChangeConfigRequest, ConfigReply, ConfigTarget};

pub(crate) use self::change::{Outcome, change};
pub(crate) use self::list::{Running, list, overrides};
pub(crate) use self::risks::is_always_risky;
pub use self::secrets::{has_secret, secrets_in_files};

/// Lists the settings in the files of the data directory `home`.
pub fn list_files(home: &Path, target: &ConfigTarget) -> Result<ConfigReply, UiError> {
    list(home, target, None)
}

/// Changes the files of a stopped node. The caller must lock the data directory, and check that no
/// update is on trial (can still be rolled back).
pub fn change_files(
    home: &Path,
    request: &ChangeConfigRequest,
) -> Result<ChangeConfigReply, UiError> {
    let outcome = change(home, request)?;
    Ok(outcome.reply(list(home, &request.target, None)?))
}
