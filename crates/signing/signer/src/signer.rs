//! The [`Signer`], which puts slashing protection in front of the key shares.
//!
//! An attestation or a block is first checked against the signing history (slashing protection
//! database) and recorded there. Only then is it signed. A *binding* ties each key share to one
//! validator, so that a share can never sign under two separate histories.

use std::io;
use std::path::Path;

use hearth_crypto::SecretKey;
use hearth_slashing::{SigningRefusal, SlashingDb, StorageError};
use hearth_types::{ChainSpec, SignatureBytes, UnknownFork, UnsignedAttestation, ValidatorPubkey};
use thiserror::Error;

use crate::bindings::Bindings;
use crate::keyring::share_binding;
use crate::{
    Binding, BlockHeader, Keyring, NonSlashableMessage, NonSlashableRefusal, UnknownValidator,
};

/// An operator's key shares, together with their signing history. Its methods block on disk IO, so
/// it needs its own thread.
///
/// Every slashable signature is on disk before it is returned. A validator without a share here
/// gets no entry in the history. A share signs only for the validator that it was first bound to.
#[derive(Debug)]
pub struct Signer {
    keyring: Keyring,
    history: SlashingDb,
    bindings: Bindings,
}

/// Why [`Signer::open`] failed.
#[derive(Debug, Error)]
pub enum BindingError {
    /// The file with the bindings cannot be read or written.
    #[error(transparent)]
    File(#[from] io::Error),
    /// The key share of this validator also belongs to another one.
    #[error("the key share of validator {} also belongs to another validator", .0.abbreviated())]
    BoundToOtherValidator(ValidatorPubkey),
}

/// Reason why an attestation or a block was not signed.
#[derive(Clone, Debug, Error)]
pub enum SignError {
    /// This operator has no key share of the validator.
    #[error(transparent)]
    UnknownValidator(#[from] UnknownValidator),
    /// Signing it could get the validator slashed.
    #[error(transparent)]
    Refused(#[from] SigningRefusal),
    /// The signing history could not be written, so nothing of the batch was signed.
    #[error("nothing was signed: {0}")]
    NotRecorded(#[from] StorageError),
    /// The block belongs to an epoch that this version cannot sign for.
    #[error(transparent)]
    UnknownFork(#[from] UnknownFork),
}

impl Signer {
    /// Opens the bindings in `folder`, and binds any new shares in `keyring`. The bindings file has
    /// no lock of its own, so the signing history's lock must cover that folder.
    ///
    /// Errors: [`BindingError`].
    pub fn open(
        keyring: Keyring,
        history: SlashingDb,
        folder: &Path,
    ) -> Result<Self, BindingError> {
        let wanted = keyring.bindings();
        let mut bindings = Bindings::open(folder)?;
        bindings.bind(&wanted)?;

        if let Some(refused) = wanted.iter().find(|binding| !bindings.has(binding)) {
            return Err(BindingError::BoundToOtherValidator(refused.validator));
        }
        Ok(Self { keyring, history, bindings })
    }

    /// Creates a signer whose bindings are only in memory, for simulations and tests. A share that
    /// is listed for two validators is dropped.
    pub fn new(mut keyring: Keyring, history: SlashingDb) -> Self {
        let wanted = keyring.bindings();
        let bindings = Bindings::in_memory(&wanted);
        for refused in wanted.iter().filter(|binding| !bindings.has(binding)) {
            keyring.remove(&refused.validator);
        }
        Self { keyring, history, bindings }
    }

    /// The keyring, for its validators and for non-slashable messages.
    pub const fn keyring(&self) -> &Keyring {
        &self.keyring
    }

    /// Stores the bindings of new shares, with one flush to disk. Skips a share that is bound
    /// already, or that is wanted for two validators.
    ///
    /// Errors: [`StorageError`] if nothing was bound.
    pub fn bind(&mut self, wanted: &[Binding]) -> Result<(), StorageError> {
        self.bindings.bind(wanted).map_err(|error| match error.kind() {
            io::ErrorKind::StorageFull => StorageError::DiskFull,
            _ => StorageError::Failed { detail: error.to_string() },
        })
    }

    /// Whether this share may sign for this validator.
    pub fn is_bound(&self, binding: &Binding) -> bool {
        self.bindings.has(binding)
    }

    /// Adds a share if it is bound to this validator, and wipes it otherwise.
    pub fn add_share(&mut self, validator: ValidatorPubkey, share: Box<SecretKey>) {
        if self.is_bound(&share_binding(validator, &share)) {
            self.keyring.insert(validator, share);
        }
    }

    /// Wipes the share of this validator. Its binding stays.
    pub fn remove_share(&mut self, validator: &ValidatorPubkey) {
        self.keyring.remove(validator);
    }

    /// The signing history, for export and import.
    pub const fn history(&mut self) -> &mut SlashingDb {
        &mut self.history
    }

    /// Signs the attestations of one slot. One transaction stores all of them before the first is
    /// signed.
    ///
    /// Returns the results in the order of `attestations`.
    pub fn sign_attestations(
        &mut self,
        attestations: &[(ValidatorPubkey, UnsignedAttestation)],
    ) -> Vec<Result<SignatureBytes, SignError>> {
        // A validator without a key share here must not get an entry in the history.
        let with_share: Vec<_> = attestations
            .iter()
            .filter(|(validator, _)| self.keyring.holds(validator))
            .copied()
            .collect();
        let permits = match self.history.permit_attestations(&with_share) {
            Ok(permits) => permits,
            Err(error) => return attestations.iter().map(|_| Err(error.clone().into())).collect(),
        };

        // There is one signature or refusal for each entry of `with_share`. Merge them back into
        // the order of `attestations`.
        let mut signatures = self.keyring.sign_all(permits).into_iter();
        let mut results = Vec::with_capacity(attestations.len());
        for (validator, _) in attestations {
            if !self.keyring.holds(validator) {
                results.push(Err(UnknownValidator(*validator).into()));
                continue;
            }
            results.push(match signatures.next() {
                Some(Ok(signed)) => signed.map_err(SignError::from),
                Some(Err(refusal)) => Err(refusal.into()),
                None => Err(UnknownValidator(*validator).into()),
            });
        }
        results
    }

    /// A dry run: returns why [`Self::sign_attestations`] would reject these attestations, checking
    /// each on its own. Signs and stores nothing.
    ///
    /// Errors: the signing history cannot be read. Then nothing could be signed either.
    pub fn check_attestations(
        &self,
        attestations: &[(ValidatorPubkey, UnsignedAttestation)],
    ) -> Result<Vec<(ValidatorPubkey, SigningRefusal)>, StorageError> {
        self.history.refusals(attestations)
    }

    /// Reason why [`Self::sign_block`] would reject this block, if any. Signs and stores nothing.
    ///
    /// Errors: the block could not be signed for another reason.
    pub fn check_block(
        &self,
        validator: &ValidatorPubkey,
        header: &BlockHeader,
        spec: &ChainSpec,
    ) -> Result<Option<SigningRefusal>, SignError> {
        let root = header.signing_root(spec)?;
        Ok(self.history.refusal_of_block(validator, header.slot, root)?)
    }

    /// Signs a block after its slot is stored in the validator's signing history.
    ///
    /// Errors: [`SignError`].
    pub fn sign_block(
        &mut self,
        validator: &ValidatorPubkey,
        header: &BlockHeader,
        spec: &ChainSpec,
    ) -> Result<SignatureBytes, SignError> {
        let root = header.signing_root(spec)?;
        if !self.keyring.holds(validator) {
            return Err(UnknownValidator(*validator).into());
        }

        // The outer error is a storage failure, and the inner one a slashing protection refusal.
        let permit = self.history.permit_block(*validator, header.slot, root)??;
        Ok(self.keyring.sign(permit)?)
    }

    /// Signs a non-slashable message with the share of `validator`.
    ///
    /// Errors: [`NonSlashableRefusal`].
    pub fn sign_non_slashable(
        &self,
        validator: &ValidatorPubkey,
        message: &NonSlashableMessage,
        spec: &ChainSpec,
    ) -> Result<SignatureBytes, NonSlashableRefusal> {
        self.keyring.sign_non_slashable(validator, message, spec)
    }
}
