//! Reads and writes the file with the notification channels and settings. The file is encrypted,
//! because the channels' URLs and tokens are secrets.

use std::path::PathBuf;
use std::sync::Arc;

use hearth_api::alerts::Severity;
use hearth_api::channels::{ChannelTarget, NotificationSettings};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::secret::Secret;
use hearth_files::state::CHANNELS;
use hearth_home::{Installation, channels_file};
use hearth_text::text;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

/// A notification channel, as it's stored.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct StoredChannel {
    pub(super) id: u32,
    /// The lowest severity that the channel reports.
    pub(super) least: Severity,
    pub(super) target: ChannelTarget,
}

/// Content of the file.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct StoredChannelSettings {
    /// Quiet hours, the digest and muted alert kinds.
    pub(super) telling: NotificationSettings,
    pub(super) channels: Vec<StoredChannel>,
    /// Address that the heartbeat calls.
    pub(super) heartbeat: Option<Secret>,
}

/// A handle to the file.
pub(super) struct Store {
    folder: PathBuf,
    /// Provides the key that encrypts the file.
    installation: Arc<Installation>,
}

impl Store {
    pub(super) const fn new(folder: PathBuf, installation: Arc<Installation>) -> Self {
        Self { folder, installation }
    }

    /// Reads channels and settings. A missing file counts as empty.
    pub(super) fn read(&self) -> Result<StoredChannelSettings, UiError> {
        let failed = |error: &dyn std::fmt::Display| {
            let details = text!("channels.unreadable", file = CHANNELS, error);
            UiError {
                remedy: text!("channels.unreadableRemedy", file = CHANNELS),
                ..UiError::because(ErrorCode::Unreadable, details)
            }
        };
        let Some(text) = channels_file::read(&self.folder, &self.installation)
            .map_err(|error| failed(&error))?
        else {
            return Ok(StoredChannelSettings::default());
        };
        // The parser's error is left out, because it could quote a secret.
        serde_json::from_slice(&text).map_err(|_| failed(&text!("channels.otherVersion")))
    }

    /// Writes the file atomically.
    pub(super) fn write(&self, choices: &StoredChannelSettings) -> Result<(), UiError> {
        let failed = |error: &dyn std::fmt::Display| UiError::because(ErrorCode::Unwritable, error);
        let text = Zeroizing::new(serde_json::to_vec(choices).map_err(|error| failed(&error))?);
        channels_file::write(&self.folder, &self.installation, &text)
            .map_err(|error| failed(&error))
    }
}
