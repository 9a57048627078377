//! Decides whether the keys count as removed from the old client.

use hearth_model::old_client::RemovalStep;
use hearth_types::ValidatorPubkey;

use super::error::RemovalError;
use super::record::Stage;
use crate::keys::RemainingKeys;

/// What the old client's Keymanager API shows right now.
pub(super) enum Sighting {
    /// It lists at least this one of the keys.
    Key(ValidatorPubkey),
    NoKey,
    /// It isn't running.
    Down(RemovalError),
    /// It's running, but doesn't list its keys.
    Unclear(RemovalError),
}

/// Everything that Hearth knows at one moment.
pub(super) struct Evidence {
    /// `None` if the owner hasn't confirmed a Keymanager API.
    pub(super) client: Option<(Stage, Sighting)>,
    pub(super) folders: RemainingKeys,
    pub(super) is_stated_gone: bool,
    /// Whether the keys left so long ago that their absence says nothing about other clients.
    pub(super) is_expired: bool,
}

impl Evidence {
    /// Returns the current step and why it isn't over, or `None` if the keys are gone. `advice`
    /// says how to turn the API on.
    pub(super) fn obstacle(
        self,
        advice: impl FnOnce() -> String,
    ) -> Option<(RemovalStep, RemovalError)> {
        use RemovalStep::{InClient, StartClient, StopClient};

        let RemainingKeys { files, unchecked } = self.folders;
        match self.client {
            // A running client that has a key, or may have one, outweighs everything else.
            Some((Stage::Listed, Sighting::Key(_))) => Some((InClient, RemovalError::NotRemoved)),
            Some((_, Sighting::Key(key))) => Some((InClient, RemovalError::Returned(key))),
            Some((Stage::Stopped, Sighting::Unclear(error))) => Some((StartClient, error)),
            Some((Stage::Deleted, Sighting::Unclear(error))) => Some((StopClient, error)),
            Some((_, Sighting::Unclear(error))) => Some((InClient, error)),

            // So does a key that a client would find when it starts.
            _ if !files.is_empty() => Some((InClient, RemovalError::InFiles(files))),

            // A client that responds still exists, whatever the owner has stated.
            None | Some((_, Sighting::Down(_))) if self.is_stated_gone => None,

            _ if self.is_expired && !self.is_stated_gone => Some((InClient, RemovalError::Expired)),

            Some((Stage::Stopped, Sighting::NoKey)) => None,
            Some((Stage::Stopped, _)) => Some((StartClient, RemovalError::NotStarted)),
            Some((Stage::Deleted, _)) => Some((StopClient, RemovalError::NotStopped)),
            Some((_, Sighting::Down(error))) => Some((InClient, error)),
            Some((_, Sighting::NoKey)) => Some((InClient, RemovalError::NotRemoved)),

            None if unchecked.is_empty() => None,
            None => {
                Some((InClient, RemovalError::CannotTell { reasons: unchecked, advice: advice() }))
            }
        }
    }
}
