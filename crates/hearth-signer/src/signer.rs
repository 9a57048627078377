//! Signs permitted messages and non-slashable ones.

use hearth_slashing::{SigningRefusal, SlashingDb, StorageError};
use hearth_types::{ChainSpec, SignatureBytes, UnknownFork, UnsignedAttestation, ValidatorPubkey};
use thiserror::Error;

use crate::{BlockHeader, Keyring, NonSlashableMessage, NonSlashableRefusal, UnknownValidator};

/// Keyring with its signing history. Blocks, so it needs its own thread.
///
/// Every slashable signature is on disk before it is returned. A validator without a share here gets no entry
/// in the history.
#[derive(Debug)]
pub struct Signer {
    keyring: Keyring,
    history: SlashingDb,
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
    /// Signer for these shares with this signing history.
    pub const fn new(keyring: Keyring, history: SlashingDb) -> Self {
        Self { keyring, history }
    }

    /// The keyring, for its validators and for non-slashable messages.
    pub const fn keyring(&self) -> &Keyring {
        &self.keyring
    }

    /// The keyring, for validators that come and go.
    pub const fn keyring_mut(&mut self) -> &mut Keyring {
        &mut self.keyring
    }

    /// The signing history, for export and import.
    pub const fn history(&mut self) -> &mut SlashingDb {
        &mut self.history
    }

    /// Signs the attestations of one slot. One transaction stores all of them before the first is signed.
    ///
    /// Returns the results in the order of `votes`.
    pub fn sign_attestations(
        &mut self,
        votes: &[(ValidatorPubkey, UnsignedAttestation)],
    ) -> Vec<Result<SignatureBytes, SignError>> {
        let ours = |validator: &ValidatorPubkey| self.keyring.holds(validator);
        let known: Vec<_> = votes.iter().filter(|(validator, _)| ours(validator)).copied().collect();
        let permits = match self.history.permit_attestations(&known) {
            Ok(permits) => permits,
            Err(error) => return votes.iter().map(|_| Err(error.clone().into())).collect(),
        };
        let mut signatures = self.keyring.sign_all(permits).into_iter();
        let answer = |(validator, _): &(ValidatorPubkey, UnsignedAttestation)| match ours(validator) {
            true => signatures.next().map_or(Err(UnknownValidator(*validator).into()), |signed| Ok(signed??)),
            false => Err(UnknownValidator(*validator).into()),
        };
        votes.iter().map(answer).collect()
    }

    /// Reasons why [`Self::sign_attestations`] would reject these attestations, each checked by itself. Signs
    /// and stores nothing.
    ///
    /// Errors: the signing history cannot be read. Then nothing could be signed either.
    pub fn refusals(
        &self,
        votes: &[(ValidatorPubkey, UnsignedAttestation)],
    ) -> Result<Vec<(ValidatorPubkey, SigningRefusal)>, StorageError> {
        self.history.refusals(votes)
    }

    /// Reason why [`Self::sign_block`] would reject this block, if any. Signs and stores nothing.
    ///
    /// Errors: the block could not be signed for another reason.
    pub fn refusal_of_block(
        &self,
        validator: &ValidatorPubkey,
        header: &BlockHeader,
        spec: &ChainSpec,
    ) -> Result<Option<SigningRefusal>, SignError> {
        Ok(self.history.refusal_of_block(validator, header.slot, header.signing_root(spec)?)?)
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
