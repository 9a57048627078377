//! Batch checks, which cost less than verifying each signature or key on its own.
//!
//! Each check multiplies every signature and its key by a random *factor*, and verifies only the
//! sums. The factors keep the errors in invalid signatures from canceling out. A *claim* is a
//! signature that hasn't been verified yet, together with its key.
//!
//! Since Electra, all validators that attest in one slot sign the same root. So one hash to the
//! curve and one pairing check are enough for all of them ([`find_invalid`]). If each key signed
//! several roots, one pairing per key is enough ([`verify_batch`]). A single interpolation checks
//! the public shares of many keys ([`all_interpolate`]).

use std::ops::Range;

use blst::{blst_p1_affine, blst_p2_affine};
use hearth_types::{OperatorIndex, SigningRoot, Threshold};
use rand::CryptoRng;

use crate::bls::{PublicKey, Signature};
use crate::curve;
use crate::k1::keccak256;
use crate::threshold::recombine_public;

/// Signatures of one key over several roots.
#[derive(Clone, Debug)]
pub struct Claims {
    /// The key.
    pub key: PublicKey,
    /// Roots with their signatures.
    pub signed: Vec<(SigningRoot, Signature)>,
}

/// Whether all signatures are valid. Costs one Miller loop per key, and a hash to the curve and two
/// short multiplications per signature.
///
/// The factors are derived from a hash of the claims, so no random number generator is needed. They
/// have 128 bits, because an attacker can try many claims offline before sending them.
pub fn verify_batch(claims: &[Claims]) -> bool {
    const BITS: usize = 128;
    let seed = hash_claims(claims);

    let mut keys = Vec::new();
    let mut messages = Vec::new();
    let mut signatures = Vec::new();
    let mut all_factors = Vec::new();
    for (number, Claims { key, signed }) in (0_u64..).zip(claims) {
        let mut factors = Vec::new();
        for (position, (_, signature)) in (0_u64..).zip(signed) {
            let factor_input = [&seed[..], &number.to_le_bytes(), &position.to_le_bytes()].concat();
            factors.extend(keccak256(&factor_input).into_iter().take(BITS / 8));
            signatures.push(signature.point());
        }

        let hashes: Vec<_> = signed.iter().map(|(root, _)| curve::hash_to_g2(root)).collect();
        // Skip a key whose messages sum to the identity, which adds nothing to the product.
        if let Some(message) = curve::g2_affine(&curve::g2_multiply_sum(&hashes, &factors, BITS)) {
            keys.push(key.point());
            messages.push(message);
        }
        all_factors.extend(factors);
    }

    let signature = curve::g2_affine(&curve::g2_multiply_sum(&signatures, &all_factors, BITS));
    curve::pairings_hold(&keys, &messages, signature.as_ref())
}

/// Like [`verify_batch`], for keys that have signed one root each. The factors multiply the keys
/// instead of the messages, which is cheaper.
pub fn verify_single_root_batch(claims: &[(PublicKey, SigningRoot, Signature)]) -> bool {
    const BITS: usize = 128;
    let bytes = |(key, root, signature): &(PublicKey, SigningRoot, Signature)| {
        [&key.to_bytes()[..], root.as_bytes(), signature.to_bytes().as_bytes()].concat()
    };
    let seed = keccak256(&claims.iter().flat_map(bytes).collect::<Vec<u8>>());
    let factors = derive_factors(&seed, claims.len(), BITS / 8);

    let mut keys = Vec::new();
    let mut messages = Vec::new();
    let mut signatures = Vec::new();
    for ((key, root, signature), factor) in claims.iter().zip(factors.chunks(BITS / 8)) {
        let Some(key) = curve::g1_affine(&curve::g1_multiply_sum(&[key.point()], factor, BITS))
        else {
            return false;
        };
        keys.push(key);
        messages.push(curve::hash_to_g2(root));
        signatures.push(signature.point());
    }

    let signature = curve::g2_affine(&curve::g2_multiply_sum(&signatures, &factors, BITS));
    curve::pairings_hold(&keys, &messages, signature.as_ref())
}

/// Whether each group key matches its public shares, so that any `threshold` of them recombine to
/// that key. Element `i` of the shares is share `i + 1`. False if the keys have different numbers
/// of shares, or too few.
///
/// The keys and shares are multiplied by a factor per key, then the sums are interpolated. This
/// costs one interpolation and a short multiplication per point. The factors are derived as in
/// [`verify_batch`].
pub fn all_interpolate(keys: &[(PublicKey, &[PublicKey])], threshold: Threshold) -> bool {
    const BITS: usize = 128;
    let Some((_, first)) = keys.first() else { return true };
    let share_count = first.len();
    let needed = threshold.count();
    if share_count < needed || keys.iter().any(|(_, shares)| shares.len() != share_count) {
        return false;
    }

    let all_points = keys.iter().flat_map(|(key, shares)| std::iter::once(key).chain(*shares));
    let seed = keccak256(&all_points.flat_map(PublicKey::to_bytes).collect::<Vec<u8>>());
    let factors = derive_factors(&seed, keys.len(), BITS / 8);
    let weighted_sum = |points: Vec<blst_p1_affine>| {
        PublicKey::from_sum(&curve::g1_multiply_sum(&points, &factors, BITS))
    };

    // If a sum is the identity, the caller must check the keys one by one.
    let Some(key_sum) = weighted_sum(keys.iter().map(|(key, _)| key.point()).collect()) else {
        return false;
    };
    let mut share_sums = Vec::new();
    for (position, operator) in OperatorIndex::all(u8::MAX).take(share_count).enumerate() {
        let operator_shares = keys.iter().filter_map(|(_, shares)| shares.get(position));
        let Some(sum) = weighted_sum(operator_shares.map(PublicKey::point).collect()) else {
            return false;
        };
        share_sums.push((operator.share(), sum));
    }
    if share_sums.len() != share_count {
        return false;
    }

    // The key and `needed - 1` shares determine the polynomial. Every other share must lie on it.
    let (base, rest) = share_sums.split_at(needed - 1);
    rest.iter().all(|share| recombine_public(&[base, &[*share]].concat()) == Ok(key_sum))
}

/// Derives `count` factors of `factor_bytes` bytes each from `seed`, and concatenates them.
fn derive_factors(seed: &[u8; 32], count: usize, factor_bytes: usize) -> Vec<u8> {
    let mut factors = Vec::new();
    for number in (0_u64..).take(count) {
        let hash = keccak256(&[&seed[..], &number.to_le_bytes()].concat());
        factors.extend(hash.into_iter().take(factor_bytes));
    }
    factors
}

/// Hashes all claims into the seed for the factors, so that changing any claim changes them all.
fn hash_claims(claims: &[Claims]) -> [u8; 32] {
    let mut bytes = Vec::new();
    for Claims { key, signed } in claims {
        bytes.extend_from_slice(&key.to_bytes());
        bytes.extend_from_slice(&signed.len().to_le_bytes());
        for (root, signature) in signed {
            bytes.extend_from_slice(root.as_bytes());
            bytes.extend_from_slice(signature.to_bytes().as_bytes());
        }
    }
    keccak256(&bytes)
}

/// Length of the random factors. Invalid signatures pass with probability 2^-64 per attempt.
const FACTOR_BYTES: usize = 8;

/// Positions of the invalid signatures over `root`, ascending. Empty if all are valid.
///
/// Multiplies each signature and its key by the same random factor and checks the sums. If the
/// check fails, it is repeated for halves until every invalid signature is found. A valid signature
/// is never reported.
///
/// Costs one pairing check if all signatures are valid, and at most two per signature otherwise.
/// Place the signatures of a peer next to each other, so that a misbehaving peer costs least.
pub fn find_invalid(
    root: &SigningRoot,
    claims: &[(PublicKey, Signature)],
    rng: &mut impl CryptoRng,
) -> Vec<usize> {
    if claims.is_empty() {
        Vec::new()
    } else {
        find_invalid_over(curve::hash_to_g2(root), claims, rng)
    }
}

/// Like [`find_invalid`], for a root that is already hashed to the curve.
pub(crate) fn find_invalid_over(
    message: blst_p2_affine,
    claims: &[(PublicKey, Signature)],
    rng: &mut impl CryptoRng,
) -> Vec<usize> {
    let mut invalid = Vec::new();
    Batch::random(message, claims, rng).search(0..claims.len(), RangeStatus::Nothing, &mut invalid);
    invalid
}

/// Whether all signatures over a hashed root are valid. Costs one pairing check.
pub(crate) fn verify_over_hashed_root(
    message: blst_p2_affine,
    claims: &[(PublicKey, Signature)],
    rng: &mut impl CryptoRng,
) -> bool {
    Batch::random(message, claims, rng).holds(0..claims.len())
}

/// Like [`verify_over_hashed_root`], but derives the factors from the claims as [`verify_batch`]
/// does. They are twice as long, so multiplying takes longer.
pub(crate) fn verify_over_hashed_root_without_rng(
    message: blst_p2_affine,
    claims: &[(PublicKey, Signature)],
) -> bool {
    const BYTES: usize = 16;
    let bytes = |(key, signature): &(PublicKey, Signature)| {
        [&key.to_bytes()[..], signature.to_bytes().as_bytes()].concat()
    };
    let seed = keccak256(&claims.iter().flat_map(bytes).collect::<Vec<u8>>());
    let factors = derive_factors(&seed, claims.len(), BYTES);
    Batch::new(message, claims, factors, BYTES).holds(0..claims.len())
}

/// Signatures over one message, with their keys and a factor for each.
struct Batch {
    message: blst_p2_affine,
    keys: Vec<blst_p1_affine>,
    signatures: Vec<blst_p2_affine>,
    factors: Vec<u8>,
    factor_bytes: usize,
}

/// What earlier checks have shown about a range of a batch.
#[derive(PartialEq)]
enum RangeStatus {
    Nothing,
    Bad,
}

impl Batch {
    fn new(
        message: blst_p2_affine,
        claims: &[(PublicKey, Signature)],
        factors: Vec<u8>,
        factor_bytes: usize,
    ) -> Self {
        let (keys, signatures) =
            claims.iter().map(|(key, signature)| (key.point(), signature.point())).unzip();
        Self { message, keys, signatures, factors, factor_bytes }
    }

    fn random(
        message: blst_p2_affine,
        claims: &[(PublicKey, Signature)],
        rng: &mut impl CryptoRng,
    ) -> Self {
        let mut factors = vec![0; claims.len() * FACTOR_BYTES];
        rng.fill_bytes(&mut factors);
        Self::new(message, claims, factors, FACTOR_BYTES)
    }

    /// Bisects `range`, and adds the positions of its invalid signatures to `invalid`.
    fn search(&self, range: Range<usize>, known: RangeStatus, invalid: &mut Vec<usize>) {
        if known == RangeStatus::Nothing && self.holds(range.clone()) {
            return;
        }
        if range.len() == 1 {
            invalid.push(range.start);
            return;
        }

        let middle = range.start + range.len() / 2;
        let before = invalid.len();
        self.search(range.start..middle, RangeStatus::Nothing, invalid);
        // The factors stay the same. So if the whole range is invalid and the left half valid, the
        // right half is invalid.
        let right = if invalid.len() == before { RangeStatus::Bad } else { RangeStatus::Nothing };
        self.search(middle..range.end, right, invalid);
    }

    /// Whether all signatures in `range` are valid. Costs one pairing check.
    fn holds(&self, range: Range<usize>) -> bool {
        let bytes = range.start * self.factor_bytes..range.end * self.factor_bytes;
        let (Some(keys), Some(signatures), Some(factors)) =
            (self.keys.get(range.clone()), self.signatures.get(range), self.factors.get(bytes))
        else {
            return false;
        };
        // A single signature needs no factor.
        if let ([key], [signature]) = (keys, signatures) {
            return curve::pairing_holds(key, &self.message, signature);
        }

        let key = curve::g1_affine(&curve::g1_multiply_sum(keys, factors, 8 * self.factor_bytes));
        let signature =
            curve::g2_affine(&curve::g2_multiply_sum(signatures, factors, 8 * self.factor_bytes));
        match (key, signature) {
            (Some(key), Some(signature)) => curve::pairing_holds(&key, &self.message, &signature),
            // Both sums are the identity, so both sides of the pairing equation are 1.
            (None, None) => true,
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::SecretKey;

    const ROOT: SigningRoot = SigningRoot::new([1; 32]);
    const OTHER_ROOT: SigningRoot = SigningRoot::new([2; 32]);

    /// An attacker who knew the factors in advance could choose errors that cancel out.
    #[test]
    fn seed_of_the_factors_depends_on_the_key_the_root_and_the_signature() {
        let (key, signature) = claim(1);
        let (other_key, other_signature) = claim(2);

        let seeds = [
            (key, ROOT, signature),
            (other_key, ROOT, signature),
            (key, OTHER_ROOT, signature),
            (key, ROOT, other_signature),
        ]
        .map(|(key, root, signature)| {
            hash_claims(&[Claims { key, signed: vec![(root, signature)] }])
        });
        assert_eq!(BTreeSet::from(seeds).len(), 4);
    }

    /// Two swapped signatures only pass if their factors are equal, which shows the factors in use.
    #[test]
    fn signature_keeps_its_own_factor_in_a_part_of_the_batch() {
        let mut claims = [1, 2, 3, 4].map(claim);
        let [.., third, fourth] = &mut claims;
        std::mem::swap(&mut third.1, &mut fourth.1);

        for (factors, expected) in [([1, 2, 3, 3], true), ([3, 3, 1, 2], false)] {
            let bytes = factors.map(u16::to_le_bytes).concat();
            let batch = Batch::new(curve::hash_to_g2(&ROOT), &claims, bytes, 2);
            assert_eq!(batch.holds(2..4), expected, "{factors:?}");
        }
    }

    fn claim(byte: u8) -> (PublicKey, Signature) {
        let key = SecretKey::from_bytes(&[byte; 32]).unwrap();
        (key.public_key(), key.sign(&ROOT))
    }
}
