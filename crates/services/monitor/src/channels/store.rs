//! File with the channels. It is sealed for this computer, because it contains secrets.

use std::path::PathBuf;
use std::sync::Arc;

use hearth_api::alerts::Severity;
use hearth_api::channels::{ChannelTarget, NotificationSettings};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::secret::Secret;
use hearth_files::state::{CHANNELS, StateFile};
use hearth_home::Installation;
use hearth_text::text;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

const HEADER: &[u8] = b"hearth-sealed-channels-1\n";

/// Stored channel.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Kept {
    pub(super) id: u32,
    pub(super) least: Severity,
    pub(super) target: ChannelTarget,
}

/// Content of the file.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Choices {
    pub(super) telling: NotificationSettings,
    pub(super) channels: Vec<Kept>,
    /// Address that the heartbeat calls. Omitted if there is none, so that earlier versions can read the file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) heartbeat: Option<Secret>,
}

/// Handle of the file.
pub(super) struct Store {
    file: StateFile,
    installation: Arc<Installation>,
}

impl Store {
    pub(super) fn new(folder: PathBuf, installation: Arc<Installation>) -> Self {
        Self { file: StateFile::raw(&folder, CHANNELS), installation }
    }

    /// Reads channels and settings. A missing file counts as empty.
    pub(super) fn read(&self) -> Result<Choices, UiError> {
        let failed = |error: &dyn std::fmt::Display| {
            let details = text!("channels.unreadable", file = CHANNELS, error);
            UiError {
                remedy: text!("channels.unreadableRemedy", file = CHANNELS),
                ..UiError::because(ErrorCode::Unreadable, details)
            }
        };
        let Some(file) = self.file.read_bytes().map_err(|error| failed(&error))? else {
            return Ok(Choices::default());
        };
        let key = self.installation.opening_key().map_err(|error| failed(&error))?;
        let text = key.open(HEADER, &file).map_err(|error| failed(&error))?;
        // Without details, because they could contain secrets.
        serde_json::from_slice(&text).map_err(|_| failed(&text!("channels.otherVersion")))
    }

    /// Writes the file atomically.
    pub(super) fn write(&self, choices: &Choices) -> Result<(), UiError> {
        let failed = |error: &dyn std::fmt::Display| UiError::because(ErrorCode::Unwritable, error);
        let key = self.installation.sealing_key().map_err(|error| failed(&error))?;
        let text = Zeroizing::new(serde_json::to_vec(choices).map_err(|error| failed(&error))?);
        let file = key.close(HEADER, &text, &mut rand::rng());
        self.file.write_bytes(&file).map_err(|error| failed(&error))
    }
}
