//! A publisher's certificates, which say which keys may sign its releases, and how many of them
//! must.
//!
//! A certificate is a root file of The Update Framework (TUF), and `tough` checks its signatures.
//! It must be signed by a majority of the *root keys*. Each certificate revokes the one before, and
//! can name different root keys.
//!
//! Source: <https://theupdateframework.github.io/specification/latest/>, sections 4.3 and 5.3.

use std::collections::{BTreeSet, HashMap};
use std::num::NonZeroU64;

use ed25519_dalek::{Signer, SigningKey, VerifyingKey};
use hearth_text::text;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use thiserror::Error;
use tough::schema::key::{Ed25519Key, Ed25519Scheme, Key};
use tough::schema::{Role, RoleKeys, RoleType, Root, Signature, Signed};

/// The version of the TUF specification that's used.
pub(crate) const SPECIFICATION: &str = "1.0.0";
/// Lowest threshold for a certificate or a release, so that no single key can ship an update.
const MIN_SIGNATURES: u64 = 2;

/// Why a signed text, such as a release manifest, isn't trusted.
#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
pub enum Untrusted {
    /// The publisher has not signed it.
    #[error("{}", text!("update.rejected.forged"))]
    Forged,
    /// Some of the publisher's signatures are missing.
    #[error("{}", text!("update.rejected.fewSignatures", valid, needed))]
    FewSignatures {
        /// The number of valid signatures.
        valid: usize,
        /// Threshold of the certificate.
        needed: u64,
    },
    /// The certificates don't include the newest one that was seen before.
    #[error("{}", text!("update.rejected.revoked"))]
    Revoked,
    /// The newest certificate has expired.
    #[error("{}", text!("update.rejected.keyExpired"))]
    KeyExpired,
}

/// Content of a certificate.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct CertificateContent {
    /// Root keys. A majority of them signs this certificate and the next one.
    pub roots: Vec<VerifyingKey>,
    /// The keys that sign releases.
    pub keys: Vec<VerifyingKey>,
    /// How many of `keys` must sign a release.
    pub threshold: u64,
    /// When the certificate expires.
    pub until: Timestamp,
}

impl CertificateContent {
    fn from_root(root: &Root) -> Self {
        let keys = |role| root.keys(role).filter_map(ed25519).collect();
        let threshold = root.roles.get(&RoleType::Targets).map_or(0, |role| role.threshold.get());
        // tough has its own version of jiff. A time that doesn't convert counts as expired.
        let until =
            Timestamp::from_nanosecond(root.expires.as_nanosecond()).unwrap_or(Timestamp::MIN);
        Self { roots: keys(RoleType::Root), keys: keys(RoleType::Targets), threshold, until }
    }

    /// Builds the unsigned root file of The Update Framework for this content.
    fn root(&self, version: NonZeroU64) -> Option<Root> {
        let distinct: BTreeSet<_> = self.roots.iter().map(VerifyingKey::as_bytes).collect();
        let majority = u64::try_from(distinct.len() / 2 + 1).ok()?.max(MIN_SIGNATURES);

        let mut keys = HashMap::new();
        let mut roles = HashMap::new();
        for (role, role_keys, threshold) in [
            (RoleType::Root, &self.roots, majority),
            (RoleType::Targets, &self.keys, self.threshold),
        ] {
            let mut keyids = Vec::new();
            for key in role_keys.iter().map(framework_key) {
                let id = key.key_id().ok()?;
                keyids.push(id.clone());
                keys.insert(id, key);
            }
            let threshold = NonZeroU64::new(threshold)?;
            roles.insert(role, RoleKeys { keyids, threshold, _extra: HashMap::new() });
        }

        let spec_version = SPECIFICATION.to_owned();
        let expires = self.until.to_string().parse().ok()?;
        Some(Root {
            spec_version,
            consistent_snapshot: false,
            version,
            expires,
            keys,
            roles,
            _extra: HashMap::new(),
        })
    }
}

/// All certificates of a publisher, the oldest first. They may be forged until
/// [`Self::check`] accepts them.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(transparent)]
pub struct Certificates(Vec<Signed<Root>>);

impl Certificates {
    /// Appends a certificate that has no signatures yet. Returns `None` if its threshold is zero.
    pub fn add(&mut self, permission: &CertificateContent) -> Option<()> {
        let version = self.last().map_or(NonZeroU64::MIN, |last| last.version.saturating_add(1));
        self.0.push(Signed { signed: permission.root(version)?, signatures: Vec::new() });
        Some(())
    }

    /// Signs the newest certificate with a root key. Returns `None` if there's no certificate.
    pub fn sign(&mut self, root: &SigningKey) -> Option<()> {
        let Signed { signed, signatures } = self.0.last_mut()?;
        add_signature(signatures, signed, root)
    }

    /// Content of the newest certificate.
    pub fn permission(&self) -> Option<CertificateContent> {
        self.last().map(CertificateContent::from_root)
    }

    pub(crate) fn last(&self) -> Option<&Root> {
        self.0.last().map(|last| &last.signed)
    }

    /// Whether one of the certificates has this hash.
    pub(crate) fn contains(&self, wanted: &str) -> bool {
        self.0.iter().any(|one| hash(&one.signed).as_deref() == Some(wanted))
    }

    /// Verifies the chain of certificates, and returns the hash of the newest.
    ///
    /// `roots` are the root keys that this binary was built with. `seen` is the hash of the newest
    /// certificate seen so far, which can only make the check stricter.
    ///
    /// Errors: [`Untrusted`] with the reason.
    pub fn check(
        &self,
        roots: &[VerifyingKey],
        seen: Option<&str>,
        now_ms: u64,
    ) -> Result<String, Untrusted> {
        // Wrap the built-in keys in a certificate, so that `tough` can verify against them.
        let built = CertificateContent {
            roots: roots.to_vec(),
            keys: Vec::new(),
            threshold: MIN_SIGNATURES,
            until: Timestamp::MAX,
        };
        let built = built.root(NonZeroU64::MIN).ok_or(Untrusted::Forged)?;

        // The built-in keys must vouch for one certificate. The chain carries that trust onward.
        let is_anchored = self.0.iter().any(|certificate| built.verify_role(certificate).is_ok());
        if !is_anchored {
            return Err(Untrusted::Forged);
        }

        for (previous, next) in self.0.iter().zip(self.0.iter().skip(1)) {
            if !is_successor(previous, next) {
                return Err(Untrusted::Forged);
            }
        }
        if !self.0.iter().all(is_self_signed_with_safe_thresholds) {
            return Err(Untrusted::Forged);
        }

        let newest = self.last().ok_or(Untrusted::Forged)?;
        if seen.is_some_and(|seen| !self.contains(seen)) {
            return Err(Untrusted::Revoked);
        }
        if i128::from(now_ms) >= i128::from(newest.expires.as_millisecond()) {
            return Err(Untrusted::KeyExpired);
        }

        hash(newest).ok_or(Untrusted::Forged)
    }
}

/// Whether `next` has the following version, and is signed by the root keys of `previous`.
fn is_successor(previous: &Signed<Root>, next: &Signed<Root>) -> bool {
    previous.signed.version.checked_add(1) == Some(next.signed.version)
        && previous.signed.verify_role(next).is_ok()
}

fn is_self_signed_with_safe_thresholds(certificate: &Signed<Root>) -> bool {
    certificate.signed.roles.values().all(|role| role.threshold.get() >= MIN_SIGNATURES)
        && certificate.signed.verify_role(certificate).is_ok()
}

fn hash(root: &Root) -> Option<String> {
    Some(hex::encode(Sha256::digest(root.canonical_form().ok()?)))
}

/// Adds `key`'s signature, replacing any earlier signature from the same key.
pub(crate) fn add_signature(
    signatures: &mut Vec<Signature>,
    signed: &impl Role,
    key: &SigningKey,
) -> Option<()> {
    let keyid = framework_key(&key.verifying_key()).key_id().ok()?;
    let sig = key.sign(&signed.canonical_form().ok()?).to_bytes().to_vec().into();
    signatures.retain(|earlier| earlier.keyid != keyid);
    signatures.push(Signature { keyid, sig });
    Some(())
}

/// Converts a key to TUF's format.
fn framework_key(key: &VerifyingKey) -> Key {
    let keyval = Ed25519Key { public: key.as_bytes().to_vec().into(), _extra: HashMap::new() };
    Key::Ed25519 { keyval, scheme: Ed25519Scheme::Ed25519, _extra: HashMap::new() }
}

pub(crate) fn ed25519(key: &Key) -> Option<VerifyingKey> {
    let Key::Ed25519 { keyval, .. } = key else { return None };
    VerifyingKey::try_from(&*keyval.public).ok()
}
