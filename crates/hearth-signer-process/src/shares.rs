//! Request to open the key shares.

use hearth_crypto::PublicKey;
use hearth_home::key_shares::open_key_shares;
use hearth_signer::folder::LockedValidator;
use hearth_types::{Root, ShareIndex, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::{Perform, SignerError, SignerState};

/// Opens the key shares. The reply may have a warning about copies of their files.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct OpenShares {
    /// Share index of this operator.
    pub own: ShareIndex,
    /// Validators of the cluster.
    pub validators: Vec<PublicShares>,
}

/// Validator with the public keys of its shares.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct PublicShares {
    /// Group public key.
    pub validator: ValidatorPubkey,
    /// Public keys of the shares, in the order of the operators.
    pub shares: Vec<ValidatorPubkey>,
    /// The only withdrawal credentials for which a deposit is signed.
    pub credentials: Option<Root>,
}

impl Perform for OpenShares {
    type Reply = Result<Option<String>, String>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let locked = |PublicShares { validator, shares, .. }: PublicShares| -> Result<LockedValidator, String> {
            let shares = shares.iter().map(|share| PublicKey::from_bytes(share.as_bytes()));
            let public_shares = shares.collect::<Result<Vec<_>, _>>().map_err(|error| error.to_string())?;
            Ok(LockedValidator { validator, public_shares })
        };
        signer.plan_deposits(self.validators.iter().filter_map(|it| Some((it.validator, it.credentials?))));
        let validators: Result<Vec<LockedValidator>, String> =
            self.validators.into_iter().map(locked).collect();
        Ok(validators.and_then(|validators| {
            let opened = open_key_shares(signer.folder(), &validators, self.own, signer.installation());
            let (keyring, copies) = opened.map_err(|error| error.to_string())?;
            signer.keep(keyring);
            Ok(copies)
        }))
    }
}
