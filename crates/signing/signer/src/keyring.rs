//! Holds this operator's decrypted key shares, and makes partial signatures with them.
//!
//! An attestation or a block is signed only in exchange for a [`SigningPermit`], which proves that
//! the message is already recorded in the slashing protection database.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use hearth_crypto::{HashedRoot, SecretKey};
use hearth_slashing::SigningPermit;
use hearth_types::{ChainSpec, SignatureBytes, SigningRoot, ValidatorPubkey};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::cores::map_parallel;
use crate::{Binding, DomainError, NonSlashableMessage};

/// Signatures needed to make another thread worthwhile. A signature takes 0.3 ms, and starting a
/// thread takes a tenth of that.
const PERMITS_PER_THREAD: usize = 4;

/// The key shares of one operator, by the group public key of the validator. Wiped on drop.
///
/// It accepts shares and returns signatures. It cannot sign a bare root:
/// ```compile_fail,E0308
/// fn bare(keyring: &hearth_signer::Keyring, root: hearth_types::SigningRoot) {
///     let _signature = keyring.sign(root);
/// }
/// ```
/// and its shares cannot be copied:
/// ```compile_fail,E0277
/// fn copy(keyring: &hearth_signer::Keyring) -> hearth_signer::Keyring {
///     hearth_signer::Keyring::clone(keyring)
/// }
/// ```
pub struct Keyring {
    /// Each share is boxed, because moving a key leaves a copy that isn't wiped.
    shares: BTreeMap<ValidatorPubkey, Box<SecretKey>>,
    /// The last signed root, hashed to the curve. It is cached because in most duties all
    /// validators sign the same root.
    last_hashed_root: Mutex<Option<HashedRoot>>,
}

/// Error for a validator without a key share here.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Error, PartialEq, Serialize)]
#[error("there is no key share for validator {}", .0.abbreviated())]
pub struct UnknownValidator(pub ValidatorPubkey);

/// Reason why a non-slashable message was not signed.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Error, PartialEq, Serialize)]
pub enum NonSlashableRefusal {
    /// This operator has no key share of the validator.
    #[error(transparent)]
    UnknownValidator(#[from] UnknownValidator),
    /// The signature domain is unknown.
    #[error(transparent)]
    NoDomain(#[from] DomainError),
    /// The deposit or registration belongs to another validator.
    #[error(
        "the message belongs to validator {}, not to {}",
        named.abbreviated(),
        signer.abbreviated()
    )]
    OfAnother {
        /// Validator whose key was requested.
        signer: ValidatorPubkey,
        /// Validator in the message.
        named: ValidatorPubkey,
    },
}

impl Keyring {
    /// Keyring with these shares. If a validator has two, the later one is used.
    pub fn new(shares: impl IntoIterator<Item = (ValidatorPubkey, SecretKey)>) -> Self {
        let shares = shares.into_iter().map(|(validator, share)| (validator, Box::new(share)));
        Self { shares: shares.collect(), last_hashed_root: Mutex::default() }
    }

    /// Group public keys of the validators with a share, in ascending order.
    pub fn validators(&self) -> impl ExactSizeIterator<Item = &ValidatorPubkey> {
        self.shares.keys()
    }

    /// Public key of each share, with its validator.
    pub(crate) fn bindings(&self) -> Vec<Binding> {
        self.shares.iter().map(|(validator, share)| share_binding(*validator, share)).collect()
    }

    /// Adds a share, or replaces that of the same validator.
    pub(crate) fn insert(&mut self, validator: ValidatorPubkey, share: Box<SecretKey>) {
        self.shares.insert(validator, share);
    }

    /// Wipes the share of this validator.
    pub(crate) fn remove(&mut self, validator: &ValidatorPubkey) {
        self.shares.remove(validator);
    }

    /// Whether it has a share of this validator.
    pub fn holds(&self, validator: &ValidatorPubkey) -> bool {
        self.shares.contains_key(validator)
    }

    /// Signs the permitted message and consumes the permit. A second use does not compile:
    /// ```compile_fail,E0382
    /// fn twice(keyring: &hearth_signer::Keyring, permit: hearth_slashing::SigningPermit) {
    ///     let _first = keyring.sign(permit);
    ///     let _second = keyring.sign(permit);
    /// }
    /// ```
    pub fn sign(&self, permit: SigningPermit) -> Result<SignatureBytes, UnknownValidator> {
        let share = self.share(permit.validator())?;
        Ok(self.sign_root(share, permit.root()))
    }

    /// Signs the permits of a slot, on several cores if there are many. Returns the results in
    /// the same order, and passes refusals (`Err`) through unchanged.
    pub(crate) fn sign_all<E: Send>(
        &self,
        permits: Vec<Result<SigningPermit, E>>,
    ) -> Vec<Result<Result<SignatureBytes, UnknownValidator>, E>> {
        map_parallel(permits, PERMITS_PER_THREAD, |permit| permit.map(|permit| self.sign(permit)))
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
        let share = self.share(validator)?;
        if let Some(named) = message.names()
            && named != validator
        {
            return Err(NonSlashableRefusal::OfAnother { signer: *validator, named: *named });
        }

        let root = message.signing_root(spec)?;
        Ok(self.sign_root(share, &root))
    }

    fn sign_root(&self, share: &SecretKey, root: &SigningRoot) -> SignatureBytes {
        // The lock is released before signing, so that threads can sign in parallel.
        let hashed = {
            let mut latest = self.last_hashed_root.lock().unwrap_or_else(PoisonError::into_inner);
            let hashed = HashedRoot::from_root(root, *latest);
            *latest = Some(hashed);
            hashed
        };
        share.sign_hashed(&hashed).to_bytes()
    }

    fn share(&self, validator: &ValidatorPubkey) -> Result<&SecretKey, UnknownValidator> {
        self.shares.get(validator).map(Box::as_ref).ok_or(UnknownValidator(*validator))
    }
}

/// Returns the record that ties `share` to `validator`, the only validator it may sign for.
pub(crate) fn share_binding(validator: ValidatorPubkey, share: &SecretKey) -> Binding {
    Binding { share: ValidatorPubkey::new(share.public_key().to_bytes()), validator }
}

impl std::fmt::Debug for Keyring {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.validators()).finish()
    }
}
