//! Proof that another operator has this cluster and its key shares, requested before a deposit.
//!
//! The requester sends random bytes. The other operator signs them with its key shares and returns
//! the aggregate of those signatures. A cluster is identified by the hash of its lock file. The
//! protocol is specific to Hearth, and Charon does not support it.

use hearth_crypto::{PublicKey, Signature};
use hearth_obol_duties::{Cluster, ClusterValidator};
use hearth_types::{
    ChainSpec, KeyShareProof, LockHash, NonSlashableMessage, OperatorIndex, Root, ShareIndex,
    ValidatorPubkey,
};
use prost::Message as _;

/// Protocol name; request and response.
pub const KEY_SHARES_PROTOCOL: &str = "/hearth/key-shares/1.0.0";
/// Length limit of a message: a hash and a signature.
pub const KEY_SHARES_FRAME_BYTES: usize = 512;
/// Maximum number of key shares in a proof, which limits the work to 5 ms. If there are more
/// validators, the challenge selects some.
const MAX_SHARES: usize = 16;

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Request {
    #[prost(bytes = "vec", tag = "1")]
    lock_hash: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    challenge: Vec<u8>,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Response {
    #[prost(bytes = "vec", tag = "1")]
    lock_hash: Vec<u8>,
    /// The aggregate signature. Empty if a validator client has the key shares.
    #[prost(bytes = "vec", tag = "2")]
    signature: Vec<u8>,
}

/// Result of a proof.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum KeySharesHeld {
    /// The operator has this cluster's lock and its key shares.
    Yes,
    /// The operator has another lock.
    OtherLock,
    /// A validator client has the key shares and cannot sign the challenge.
    InValidatorClient,
    /// The operator did not sign with the key shares of this lock.
    No,
}

/// Random bytes that another operator must sign.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Challenge([u8; 32]);

impl Challenge {
    /// Creates a challenge. The bytes must be random and never be reused.
    pub const fn new(random: [u8; 32]) -> Self {
        Self(random)
    }

    /// Encodes the request to another operator.
    pub fn encode_request(&self, cluster: LockHash) -> Vec<u8> {
        Request { lock_hash: cluster.as_bytes().to_vec(), challenge: self.0.to_vec() }
            .encode_to_vec()
    }

    /// Decodes a request. `None` if it is malformed or for another cluster; then nothing is signed.
    pub fn read(request: &[u8], cluster: LockHash) -> Option<Self> {
        let Request { lock_hash, challenge } = Request::decode(request).ok()?;
        if lock_hash != cluster.as_bytes() {
            return None;
        }
        challenge.try_into().ok().map(Self)
    }

    /// Message that the other operator signs with each of the selected key shares.
    pub fn message(&self, cluster: LockHash, asked_by: ShareIndex) -> NonSlashableMessage {
        NonSlashableMessage::KeyShareProof(KeyShareProof {
            cluster,
            asked_by: asked_by.get().into(),
            challenge: Root::new(self.0),
        })
    }

    /// The validators whose key shares must sign: up to `MAX_SHARES` in a row, starting at a
    /// position that the challenge's first two bytes select, and wrapping around.
    pub fn selected_validators<'a>(
        &self,
        cluster: &'a Cluster,
    ) -> impl Iterator<Item = (&'a ValidatorPubkey, &'a ClusterValidator)> + use<'a> {
        let count = cluster.validators.len();
        let [first, second, ..] = self.0;
        let start =
            usize::from(u16::from_be_bytes([first, second])).checked_rem(count).unwrap_or(0);
        cluster.validators.iter().cycle().skip(start).take(count.min(MAX_SHARES))
    }

    /// Checks the response that `operator` sent to `me`. `id` is the hash of our cluster lock.
    /// Costs one pairing.
    pub fn verify_response(
        &self,
        answer: &[u8],
        cluster: &Cluster,
        id: LockHash,
        operator: OperatorIndex,
        me: OperatorIndex,
        spec: &ChainSpec,
    ) -> KeySharesHeld {
        let Ok(Response { lock_hash, signature }) = Response::decode(answer) else {
            return KeySharesHeld::No;
        };
        if lock_hash != id.as_bytes() {
            return KeySharesHeld::OtherLock;
        }
        if signature.is_empty() {
            return KeySharesHeld::InValidatorClient;
        }

        let signature = signature
            .as_slice()
            .try_into()
            .ok()
            .and_then(|bytes| Signature::from_bytes(bytes).ok());
        let keys: Option<Vec<PublicKey>> = self
            .selected_validators(cluster)
            .map(|(_, validator)| validator.share_key(operator.share()))
            .collect();
        match (signature, keys, self.message(id, me.share()).signing_root(spec)) {
            (Some(signature), Some(keys), Ok(root)) if signature.verify_aggregate(&keys, &root) => {
                KeySharesHeld::Yes
            }
            _ => KeySharesHeld::No,
        }
    }
}

/// Encodes the response with the signatures of the selected key shares, or without any if a
/// validator client has them.
pub fn encode_key_shares_response(cluster: LockHash, signatures: &[Signature]) -> Vec<u8> {
    let signature = Signature::aggregate(signatures).map(|sum| sum.to_bytes().as_bytes().to_vec());
    Response { lock_hash: cluster.as_bytes().to_vec(), signature: signature.unwrap_or_default() }
        .encode_to_vec()
}

#[cfg(test)]
mod tests {
    use hearth_crypto::SecretKey;
    use hearth_testkit::chain_spec;
    use hearth_types::{ForkName, Threshold};
    use proptest::prelude::*;

    use super::*;

    const CLUSTER: LockHash = LockHash::new([7; 32]);
    const MAYA: OperatorIndex = OperatorIndex::new(0).unwrap();
    const SAM: OperatorIndex = OperatorIndex::new(1).unwrap();
    const PRIYA: OperatorIndex = OperatorIndex::new(2).unwrap();

    fn spec() -> ChainSpec {
        chain_spec(ForkName::Phase0, 32)
    }

    fn secret(validator: usize, operator: OperatorIndex) -> SecretKey {
        let mut bytes = [1; 32];
        bytes[30] = u8::try_from(validator).unwrap();
        bytes[31] = operator.share().get();
        SecretKey::from_bytes(&bytes).unwrap()
    }

    fn cluster(validators: usize) -> Cluster {
        let validator = |number| {
            let shares = [MAYA, SAM, PRIYA].map(|of| secret(number, of).public_key()).to_vec();
            let key = ValidatorPubkey::new([u8::try_from(number).unwrap(); 48]);
            (key, ClusterValidator::new(shares[0], shares))
        };
        let validators = (0..validators).map(validator).collect();
        Cluster { me: MAYA, operators: 3, threshold: Threshold::new(2, 3).unwrap(), validators }
    }

    /// Signatures by the key shares of one operator, requested by `asked_by`.
    fn signed(
        challenge: Challenge,
        (of, asked_by): (OperatorIndex, OperatorIndex),
        all: usize,
    ) -> Vec<Signature> {
        let root = challenge.message(CLUSTER, asked_by.share()).signing_root(&spec()).unwrap();
        let cluster = cluster(all);
        let chosen = challenge.selected_validators(&cluster);
        chosen.map(|(key, _)| secret(usize::from(key.as_bytes()[0]), of).sign(&root)).collect()
    }

    #[test]
    fn proof_needs_the_key_shares_and_names_the_requester() {
        for all in [1, 3, 40] {
            let challenge = Challenge::new([9; 32]);
            let cluster = cluster(all);
            let judge = |answer: &[u8]| {
                challenge.verify_response(answer, &cluster, CLUSTER, SAM, MAYA, &spec())
            };
            let own = signed(challenge, (SAM, MAYA), all);
            assert_eq!(own.len(), all.min(MAX_SHARES));
            // With a single validator, one too few leaves no signature at all. That's the response
            // of an operator whose key shares are in a validator client.
            let one_too_few =
                if all == 1 { KeySharesHeld::InValidatorClient } else { KeySharesHeld::No };
            for (name, answer, expected) in [
                ("its own", encode_key_shares_response(CLUSTER, &own), KeySharesHeld::Yes),
                (
                    "another lock",
                    encode_key_shares_response(LockHash::new([8; 32]), &own),
                    KeySharesHeld::OtherLock,
                ),
                (
                    "no signatures",
                    encode_key_shares_response(CLUSTER, &[]),
                    KeySharesHeld::InValidatorClient,
                ),
                ("one too few", encode_key_shares_response(CLUSTER, &own[1..]), one_too_few),
                (
                    "one too many",
                    encode_key_shares_response(
                        CLUSTER,
                        &[&own[1..], &own[..1], &own[..1]].concat(),
                    ),
                    KeySharesHeld::No,
                ),
                (
                    "of another operator",
                    encode_key_shares_response(CLUSTER, &signed(challenge, (PRIYA, MAYA), all)),
                    KeySharesHeld::No,
                ),
                (
                    "made for another",
                    encode_key_shares_response(CLUSTER, &signed(challenge, (SAM, PRIYA), all)),
                    KeySharesHeld::No,
                ),
                (
                    "made before",
                    encode_key_shares_response(
                        CLUSTER,
                        &signed(Challenge::new([10; 32]), (SAM, MAYA), all),
                    ),
                    KeySharesHeld::No,
                ),
                ("no answer", b"no answer".to_vec(), KeySharesHeld::No),
            ] {
                assert_eq!(judge(&answer), expected, "{name}, {all} validators");
            }
        }
    }

    #[test]
    fn request_for_another_cluster_is_rejected() {
        let challenge = Challenge::new([9; 32]);
        assert_eq!(Challenge::read(&challenge.encode_request(CLUSTER), CLUSTER), Some(challenge));
        assert_eq!(
            Challenge::read(&challenge.encode_request(LockHash::new([8; 32])), CLUSTER),
            None
        );
        assert_eq!(Challenge::read(b"", CLUSTER), None);
    }

    proptest! {
        #[test]
        fn decoding_never_panics_on_random_bytes(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
            let challenge = Challenge::read(&bytes, CLUSTER).unwrap_or(Challenge::new([1; 32]));
            let judged = challenge.verify_response(&bytes, &cluster(2), CLUSTER, SAM, MAYA, &spec());
            prop_assert_ne!(judged, KeySharesHeld::Yes);
        }
    }
}
