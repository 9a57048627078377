//! Why a step of the removal failed, or why the keys don't count as removed yet.

use std::io;
use std::path::{Path, PathBuf};

use hearth_beacon::KeymanagerError;
use hearth_files::read::cause_and_remedy;
use hearth_home::clock;
use hearth_types::explanation::{Explain, Explanation};
use hearth_types::{Slot, UnixMillis, ValidatorPubkey};
use thiserror::Error;

/// Reason why the keys haven't moved on. Every step can be repeated after any of these.
#[derive(Debug, Error)]
#[error("{}", self.explain())]
pub enum RemovalError {
    /// A file can't be read or written.
    File { path: PathBuf, source: io::Error },

    /// The password isn't good enough for the copy. Holds the reason and the remedy.
    Password(String),
    /// The folder for a new copy already has files.
    CopyFolderInUse(PathBuf),
    /// A keystore of the copy doesn't yield its key.
    CopyUnusable { path: PathBuf, reason: String },
    /// The copy is in a folder that a validator client loads or deletes keys from.
    CopyInClient(PathBuf),
    /// No copy of all the keys has been reopened.
    NoCopy,

    /// A validator proposes a block soon.
    BlockAhead { validator: ValidatorPubkey, slot: Slot },
    /// It isn't known whether a validator proposes soon.
    BlocksUnknown(String),

    /// The owner hasn't confirmed a Keymanager API, or its token is missing.
    NotConnected,
    /// A request to the Keymanager API failed. `advice` says how to turn the API on.
    Api { source: KeymanagerError, advice: String },
    /// The client at the confirmed address isn't the one that runs this validator.
    NotListed(ValidatorPubkey),
    /// The keys were deleted at this address, so no client can prove at another that it's the same.
    OtherAddress(String),
    /// The client didn't confirm that it has deleted this key.
    NotDeleted { validator: ValidatorPubkey, reason: String },
    /// The client's response has no valid signing history.
    NoHistory(String),
    /// The client didn't confirm that it has imported this key.
    NotImported { validator: ValidatorPubkey, reason: String },
    /// Key shares may have left this computer, so the key can't be put back.
    SharesLeft,
    /// This validator has attested since the deletion, so its key can't be put back.
    MaySignElsewhere(ValidatorPubkey),
    /// It isn't known which validators one of this node's clusters has.
    ClusterUnreadable(String),

    /// The client hasn't confirmed the deletion of all keys yet.
    NotRemoved,
    /// The client lists this key again, although it has been deleted.
    Returned(ValidatorPubkey),
    /// The owner hasn't stopped the client since it deleted the keys.
    NotStopped,
    /// The owner says that the client has stopped, but it responds.
    StillRunning,
    /// The client isn't running, so it can't show which keys it loads.
    NotStarted,
    /// These files of a validator client still have a key.
    InFiles(Vec<String>),
    /// Without the API, the folders don't show that the keys are gone.
    CannotTell { reasons: Vec<String>, advice: String },
    /// This validator has attested since its key left the old client.
    OtherSigner(ValidatorPubkey),
    /// It isn't known whether a validator has.
    SignersUnknown(String),
    /// Another client may have the keys by now, and the chain can't show that yet.
    TooEarly { ready: UnixMillis },
    /// The keys left the old client too long ago.
    Expired,
    /// A command that can't remove keys has found them in these places of a validator client.
    OfflineInClient(Vec<String>),
}

impl RemovalError {
    /// Whether it's enough to wait, and then try again.
    pub const fn is_block_ahead(&self) -> bool {
        matches!(self, Self::BlockAhead { .. })
    }

    pub(super) fn file<E: Into<io::Error>>(path: &Path) -> impl Fn(E) -> Self {
        move |source| Self::File { path: path.to_owned(), source: source.into() }
    }
}

impl Explain for RemovalError {
    fn explain(&self) -> Explanation {
        match self {
            Self::File { path, source } => {
                Explanation::from_parts(cause_and_remedy(source)).context(path.display())
            }

            Self::Password(reason) => Explanation::without_remedy(reason),
            Self::CopyFolderInUse(folder) => Explanation::new(
                format!("{} isn't empty", folder.display()),
                "Choose a new folder for the copy of the keys",
            ),
            Self::CopyUnusable { path, reason } => Explanation::new(
                format!("cannot open the copy {}: {reason}", path.display()),
                "Choose the folder that Hearth wrote the copy to, and enter the copy's password",
            ),
            Self::CopyInClient(folder) => Explanation::new(
                format!("the copy is inside a validator client's folder, {}", folder.display()),
                "Move it to a place where no client will load or delete it, and open it from there",
            ),
            Self::NoCopy => Explanation::new(
                "the old client may delete the keystores, and Hearth hasn't tested a copy of them",
                "Save an encrypted copy of the keys, or reopen the one that you've saved",
            ),

            Self::BlockAhead { validator, slot } => Explanation::new(
                format!("validator {validator} proposes a block in slot {slot}"),
                "Leave the old client running until then, or the block is lost",
            ),
            Self::BlocksUnknown(reason) => Explanation::new(
                format!("Hearth can't tell whether a validator is about to propose: {reason}"),
                "Check that your beacon node is running and synced, and try again",
            ),

            Self::NotConnected => Explanation::new(
                "Hearth isn't connected to the old client",
                "Enter the address and the token of its Keymanager API",
            ),
            Self::Api { source, advice } => {
                let remedy = match source {
                    KeymanagerError::Address => "Check the address",
                    KeymanagerError::Unencrypted => {
                        "Use an https address, or forward the port over SSH"
                    }
                    KeymanagerError::KeysExposed => {
                        "Forward the client's port to the node's computer, as in `ssh -N -L \
                         5062:127.0.0.1:5062 USER@CLIENT`, connect to http://127.0.0.1:5062, and \
                         try again. Or import the copy and its signing history in the client itself"
                    }
                    KeymanagerError::Unauthorized => {
                        "Connect again, with the token file of the client at this address"
                    }
                    KeymanagerError::Down(_) => {
                        &format!("Check that the client is running at this address. {advice}")
                    }
                    KeymanagerError::Status { .. } | KeymanagerError::Unusable(_) => {
                        "Check the address and the client's log, and try again"
                    }
                };
                Explanation::new(format!("cannot use the old client's API: {source}"), remedy)
            }
            Self::NotListed(validator) => Explanation::new(
                format!("the client at this address doesn't have validator {validator}"),
                "Enter the address of the client that runs it",
            ),
            Self::OtherAddress(known) => Explanation::new(
                format!(
                    "the keys were deleted at {known}, and Hearth can't tell whether the client at \
                     another address is the same one"
                ),
                format!(
                    "Start the old client with its API at {known} again, or forward that port to \
                     it, and connect to that address"
                ),
            ),
            Self::NotDeleted { validator, reason } => Explanation::new(
                format!("the old client didn't delete validator {validator}: {reason}"),
                "If it loads this key from a folder or a remote signer, take the key out of its \
                 configuration and restart it. Then remove the keys again, or put them back",
            ),
            Self::NoHistory(reason) => Explanation::new(
                format!("the old client didn't return a valid signing history: {reason}"),
                "Check its log. Then remove the keys again, or put them back",
            ),
            Self::NotImported { validator, reason } => Explanation::new(
                format!("the old client didn't import validator {validator}: {reason}"),
                "Check the copy's password, and try again",
            ),
            Self::MaySignElsewhere(validator) => Explanation::new(
                format!("validator {validator} has signed since its key was deleted"),
                "If another client runs it now, leave it there, because a second one would get it \
                 slashed. Otherwise, try again in half an hour",
            ),
            Self::ClusterUnreadable(reason) => Explanation::new(
                format!("Hearth can't tell whether a cluster runs these validators: {reason}"),
                "Restore that cluster. If it has other validators, you can also stop it and move \
                 its directory away",
            ),
            Self::SharesLeft => Explanation::new(
                "key shares of these validators may have left this computer",
                "If a client signs alongside their holders, the validator is slashed. Make sure \
                 that none of them can sign before you use the full key again",
            ),

            Self::NotRemoved => Explanation::new(
                "the keys haven't been removed from the old client yet",
                "Have Hearth remove them. The validators then miss their duties until they've moved",
            ),
            Self::Returned(validator) => Explanation::new(
                format!("the old client still loads validator {validator}"),
                "Take the key out of the place that the client imports it from at startup, such \
                 as the folder of Lodestar's --importKeystores along with its \
                 imported_keystores.cache, or a staking pool's software. Then remove the keys again",
            ),
            Self::NotStopped => Explanation::new(
                "the old client has deleted the keys, but it may load them again at its next startup",
                "Stop the old validator client now, and don't start it until Hearth asks you to. \
                 Leave your beacon node and execution client running",
            ),
            Self::StillRunning => Explanation::new(
                "the old client still responds",
                "Stop it, wait until it has exited, and try again",
            ),
            Self::NotStarted => Explanation::new(
                "the old client has stopped",
                "Start the old validator client the way it usually starts, but with its Keymanager \
                 API still on at the same address. Leave it running, so that Hearth can see which \
                 keys it loads",
            ),
            Self::InFiles(files) => Explanation::new(
                format!("a validator client's folder still has the keys: {}", files.join(", ")),
                "Save an encrypted copy first. Then delete these validators from that client, \
                 restart it and leave it running. If it signs with them again, they can be slashed",
            ),
            Self::CannotTell { reasons, advice } => Explanation::new(
                format!(
                    "Hearth can't tell whether the old client still has the keys: {}",
                    reasons.join("; ")
                ),
                format!("Connect Hearth to the client. {advice}"),
            ),
            Self::OtherSigner(validator) => Explanation::new(
                format!("validator {validator} has signed since its key left the old client"),
                "Connect Hearth to the client that runs it now, and remove the keys from that one",
            ),
            Self::SignersUnknown(reason) => Explanation::new(
                format!(
                    "Hearth can't tell whether a validator has signed since its key left the old \
                     client: {reason}"
                ),
                "Check that your beacon node is running and synced, and try again",
            ),
            Self::TooEarly { ready } => Explanation::new(
                "the chain can't show yet that no other client signs with these keys",
                format!("Try again at {}", clock::format_time_of_day(*ready, clock::now())),
            ),
            Self::Expired => Explanation::new(
                "the keys left the old client more than three days ago, so another client may have \
                 them by now",
                "Connect Hearth to the client that has them. If no client does, not even a stopped \
                 one, put the keys back and remove them again, or state that the old client no \
                 longer exists",
            ),
            Self::OfflineInClient(places) => Explanation::new(
                format!("a validator client's folder still has the keys: {}", places.join(", ")),
                "If that client ever starts with them, the validators can be slashed. Copy the \
                 keystores and their passwords to a new directory, delete the validators from the \
                 client, and split the copy",
            ),
        }
    }
}
