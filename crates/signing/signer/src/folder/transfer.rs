//! Copies key shares to another folder, and moves their passwords from text files into a *sealed*
//! file, which only this computer can decrypt, or back.

use hearth_types::ShareIndex;
use rand::CryptoRng;
use thiserror::Error;

use super::encrypted::EncryptedKeystores;
use super::load::{LoadError, LockedValidator};
use super::write::{WriteError, refuse_if_occupied};
use super::{KeystoreFolder, Progress};

/// Error while copying key shares. The source folder is unchanged.
#[derive(Debug, Error)]
pub enum TransferError {
    /// The key shares cannot be loaded.
    #[error(transparent)]
    Load(#[from] LoadError),
    /// The key shares cannot be written.
    #[error(transparent)]
    Write(#[from] WriteError),
}

/// Copies the keystores of this operator, one for every validator in the cluster lock, and writes
/// their passwords where `to` specifies. Opens every keystore first, which takes as long as loading
/// them.
///
/// The folder of `to` must be absent or empty, and its parent must exist. It appears complete or
/// not at all, and only the current user can access it (mode 0700, with files of mode 0600).
///
/// Errors: [`TransferError`]. Nothing has been written then, unless only the final flush failed.
pub fn transfer(
    from: KeystoreFolder<'_>,
    to: KeystoreFolder<'_>,
    validators: &[LockedValidator],
    own: ShareIndex,
    rng: &mut impl CryptoRng,
    progress: impl FnMut(Progress),
) -> Result<(), TransferError> {
    refuse_if_occupied(to.folder)?;
    let keystores = EncryptedKeystores::read(from, validators.len())?;

    // A keystore that does not open here will not open in the copy, and the original may be deleted
    // by then.
    keystores.open(validators, own, progress)?;

    Ok(keystores.write_to(to, rng)?)
}
