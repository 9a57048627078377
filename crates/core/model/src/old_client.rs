//! API types for taking validator keys out of the *old client*, which is the validator client that
//! ran them before they're split for a cluster or for SSV operators.

use serde::{Deserialize, Serialize};

use crate::secret::Secret;

/// A Keymanager API that responded on a client's default port. It hasn't been sent a token.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct FoundClient {
    /// The client that the token file belongs to, or else all clients that use this port.
    pub program: String,
    pub address: String,
    /// The client's token file, if it's in the usual place.
    pub token_file: Option<String>,
}

/// The old client's Keymanager API, as the owner has confirmed it.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct OldClientAccess {
    /// The only address that the token is sent to.
    pub address: String,
    /// The file with the token, on the node's computer.
    pub token_file: Option<String>,
    /// The token itself, which is used instead of a file. It's never saved.
    pub token: Option<Secret>,
}

/// How far the keys are on their way out of the old client.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum RemovalStep {
    /// The old client has the keys, or Hearth can't tell.
    #[default]
    InClient,
    /// The client has deleted the keys. It has to be stopped, because it may load them again when
    /// it starts.
    StopClient,
    /// The client has stopped, and has to be started again.
    StartClient,
    /// The keys are gone.
    Removed,
}

/// The removal of some validators' keys from their old client.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct OldClientView {
    pub step: RemovalStep,
    /// Sentences that say why the keys don't count as removed yet, and what to do next.
    pub obstacle: Option<String>,
    /// The address of the Keymanager API, once the owner has confirmed it.
    pub address: Option<String>,
    /// Whether the owner has to provide the token again.
    pub needs_token: bool,
    /// The old client's fee recipient, with checksum. If it has none, or the validators have
    /// different ones, this is `None` and the owner has to be asked.
    pub fee_recipient: Option<String>,
    /// The old client's graffiti, if it's the same for all of the validators.
    pub graffiti: Option<String>,
    /// The folder from which the encrypted copy of the keys was last reopened.
    pub copy: Option<String>,
    /// Whether the copy has been reopened in this session, which deleting the keys requires.
    pub has_copy: bool,
    /// The folder with the signing history that the client returned when it deleted the keys.
    pub history: Option<String>,
    /// Whether the owner has stated in this session that the old client no longer exists.
    pub is_stated_gone: bool,
    /// Whether the keys can be imported into the old client again.
    pub can_put_back: bool,
}
