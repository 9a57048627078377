//! Encrypts a share for one operator. A threshold of shares is the whole key for years, so this
//! must also resist a quantum computer, which the connections between nodes don't.
//!
//! Format: the encapsulated key and the ciphertext of HPKE (RFC 9180), with X-Wing (ML-KEM-768 and
//! X25519), HKDF-SHA256 and ChaCha20-Poly1305.

use hearth_xmss::split::XmssShare;
use hpke::aead::ChaCha20Poly1305;
use hpke::kdf::HkdfSha256;
use hpke::kem::XWing;
use hpke::{Deserializable as _, Kem, OpModeR, OpModeS, Serializable as _};
use rand::CryptoRng;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::SplitRefusal;
use super::stored::SplitSeal;

const PURPOSE: &[u8] = b"hearth split share 1";
const KEY_HEADER: &[u8] = b"hearth-share-key-1\n";

type EncappedKey = <XWing as Kem>::EncappedKey;

/// The public key that a dealer encrypts an operator's share for. Whoever has its secret gets the
/// share, so people must compare it first.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct ShareRecipient(#[serde(with = "hex")] Vec<u8>);

impl From<Vec<u8>> for ShareRecipient {
    fn from(bytes: Vec<u8>) -> Self {
        Self(bytes)
    }
}

impl ShareRecipient {
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    fn key(&self) -> Option<<XWing as Kem>::PublicKey> {
        <XWing as Kem>::PublicKey::from_bytes(&self.0).ok()
    }

    pub fn is_valid(&self) -> bool {
        self.key().is_some()
    }

    /// `None` if this isn't a valid key.
    pub fn encrypt(&self, share: &XmssShare, rng: &mut impl CryptoRng) -> Option<Vec<u8>> {
        let sealed = hpke::single_shot_seal_with_rng::<ChaCha20Poly1305, HkdfSha256, XWing>(
            &OpModeS::Base,
            &self.key()?,
            PURPOSE,
            &share.to_bytes(),
            &[],
            rng,
        );
        sealed.ok().map(|(encapped, text)| [&encapped.to_bytes()[..], &text].concat())
    }
}

/// A recipient with its sealed secret. Destroy it once its shares have arrived, so that a recording
/// of them is worthless.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ShareKey {
    pub recipient: ShareRecipient,
    #[serde(with = "hex")]
    sealed_secret: Vec<u8>,
}

impl ShareKey {
    pub(super) fn generate(seal: &SplitSeal, rng: &mut impl CryptoRng) -> Self {
        let mut secret = Zeroizing::new([0; 32]);
        rng.fill_bytes(&mut *secret);
        let (_, public) = XWing::derive_keypair(&*secret);
        Self {
            recipient: ShareRecipient(public.to_bytes().to_vec()),
            sealed_secret: seal.key.seal(KEY_HEADER, &*secret, rng),
        }
    }

    pub(super) fn decrypt(
        &self,
        seal: &SplitSeal,
        bytes: &[u8],
    ) -> Result<XmssShare, SplitRefusal> {
        let secret = seal.key.open(KEY_HEADER, &self.sealed_secret);
        let (secret, _) = XWing::derive_keypair(&secret.map_err(|_| SplitRefusal::Unsealable)?);

        let open = || {
            let (encapped, text) = bytes.split_at_checked(EncappedKey::size())?;
            let opened = hpke::single_shot_open::<ChaCha20Poly1305, HkdfSha256, XWing>(
                &OpModeR::Base,
                &secret,
                &EncappedKey::from_bytes(encapped).ok()?,
                PURPOSE,
                text,
                &[],
            );
            opened.ok().map(Zeroizing::new)
        };
        Ok(XmssShare::from_bytes(&open().ok_or(SplitRefusal::Undecryptable)?)?)
    }
}
