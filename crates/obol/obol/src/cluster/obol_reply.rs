//! Parses the responses of Obol's public API, where operators deposit partial signatures for each
//! other. The service isn't trusted: each signature is checked against the key shares in the
//! cluster lock.
//!
//! Source: obol-cluster.md 11.

use std::collections::BTreeMap;

use hearth_crypto::{PublicKey, Signature, threshold};
use hearth_obol_duties::ClusterValidator;
use hearth_types::{
    DepositMessage, Epoch, ExecutionAddress, Gwei, OperatorIndex, ShareIndex, SigningRoot,
    Threshold, ValidatorIndex, ValidatorPubkey, ValidatorRegistration, VoluntaryExit,
};
use serde::Deserialize;

use super::read::{ParseError, entries};
use super::shape::{Bounded, Object, Texts, parse};
use super::{MAX_DEPOSIT_AMOUNTS, MAX_OPERATORS, MAX_VALIDATORS};

/// Message with the partial signatures that the service has.
#[derive(Clone, Debug)]
pub struct CollectedPartials<M> {
    /// The signed message.
    pub message: M,
    /// The unverified signatures, each with the position of the key share that probably made it.
    signatures: Vec<(usize, Signature)>,
}

impl<M> CollectedPartials<M> {
    /// Verifies the signatures, and returns the valid ones by the share that made them.
    pub fn by_share(
        &self,
        shares: &[PublicKey],
        root: &SigningRoot,
    ) -> BTreeMap<ShareIndex, Signature> {
        let all: Vec<(OperatorIndex, &PublicKey)> =
            OperatorIndex::all(u8::MAX).zip(shares).collect();
        let mut found = BTreeMap::new();
        for (likely, signature) in &self.signatures {
            // Try every share's key, starting with the most likely one.
            let mut tried = all.iter().cycle().skip(*likely).take(all.len());
            if let Some((operator, _)) = tried.find(|(_, key)| signature.verify(key, root)) {
                found.insert(operator.share(), *signature);
            }
        }
        found
    }

    /// Combines the valid partial signatures into the validator's signature. Returns `None` if
    /// there are too few.
    pub fn combine(
        &self,
        keys: &ClusterValidator,
        threshold: Threshold,
        root: &SigningRoot,
    ) -> Option<Signature> {
        if self.signatures.len() < threshold.count() {
            return None;
        }
        let partials: Vec<(ShareIndex, Signature)> =
            self.by_share(&keys.shares, root).into_iter().collect();
        let signature = threshold::recombine(&partials).ok()?;
        (partials.len() >= threshold.count() && signature.verify(&keys.group, root))
            .then_some(signature)
    }
}

/// Reads the exit of a validator.
pub fn read_collected_exit(json: &[u8]) -> Result<CollectedPartials<VoluntaryExit>, ParseError> {
    let Object(RawExit { epoch, validator_index, signatures }) = parse(json)?;
    let message = VoluntaryExit {
        epoch: Epoch::new(epoch.read("epoch")?),
        validator_index: ValidatorIndex::new(validator_index.read("validator_index")?),
    };
    // An operator without a signature has an empty text.
    let signatures = entries(signatures).into_iter().enumerate();
    Ok(CollectedPartials {
        message,
        signatures: decode_signatures(signatures.map(|(at, text)| (at, text.unwrap_or_default()))),
    })
}

/// Reads the deposits of a validator. Their withdrawal credentials are those that the operators
/// signed.
pub fn read_collected_deposits(
    json: &[u8],
    validator: ValidatorPubkey,
) -> Result<Vec<CollectedPartials<DepositMessage>>, ParseError> {
    let Object(RawDeposits { withdrawal_credentials, amounts }) = parse(json)?;
    let withdrawal_credentials = decode_hex("withdrawal_credentials", &withdrawal_credentials)?;
    let deposit = |Object(raw): Object<RawAmount>| {
        let amount = Gwei::new(raw.amount.read("amount")?);
        let message = DepositMessage { pubkey: validator, withdrawal_credentials, amount };
        let signatures = entries(raw.partials).into_iter().enumerate();
        let signatures =
            signatures.map(|(at, Object(partial))| (at, partial.partial_deposit_signature));
        Ok(CollectedPartials { message, signatures: decode_signatures(signatures) })
    };
    entries(amounts).into_iter().map(deposit).collect()
}

/// Reads the latest registrations of validators. A validator has at most one with enough signatures
/// and one without.
pub fn read_collected_registrations(
    json: &[u8],
) -> Result<Vec<CollectedPartials<ValidatorRegistration>>, ParseError> {
    let Object(RawValidators { validators }) = parse(json)?;
    let all = entries(validators).into_iter();
    let all = all.flat_map(|Object(validator)| entries(validator.builder_registrations));
    let registration = |Object(raw): Object<RawRegistration>| {
        let Object(message) = raw.message;
        let message = ValidatorRegistration {
            fee_recipient: ExecutionAddress::new(decode_hex(
                "fee_recipient",
                &message.fee_recipient,
            )?),
            gas_limit: message.gas_limit.read("gas_limit")?,
            timestamp_s: message.timestamp.read("timestamp")?,
            pubkey: ValidatorPubkey::new(decode_hex("pubkey", &message.pubkey)?),
        };
        let signatures = entries(raw.partial_signatures).into_iter().map(|Object(partial)| {
            (usize::from(partial.share_index).saturating_sub(1), partial.signature)
        });
        Ok(CollectedPartials { message, signatures: decode_signatures(signatures) })
    };
    all.map(registration).collect()
}

/// Decodes hex signatures without verifying them, and skips any that are malformed.
fn decode_signatures(texts: impl Iterator<Item = (usize, String)>) -> Vec<(usize, Signature)> {
    let read = |(likely, text): (usize, String)| {
        Some((likely, Signature::from_bytes(&decode_hex("signature", &text).ok()?).ok()?))
    };
    texts.filter_map(read).collect()
}

fn decode_hex<const N: usize>(field: &'static str, text: &str) -> Result<[u8; N], ParseError> {
    hex::decode_to_array(text).map_err(|_| ParseError::Bytes(field))
}

/// Number with or without quotes.
#[derive(Deserialize)]
#[serde(untagged)]
enum Number {
    Plain(u64),
    Quoted(String),
}

impl Number {
    fn read(&self, field: &'static str) -> Result<u64, ParseError> {
        match self {
            Self::Plain(number) => Ok(*number),
            Self::Quoted(text) => text.parse().map_err(|_| ParseError::Decimal(field)),
        }
    }
}

#[derive(Deserialize)]
struct RawExit {
    epoch: Number,
    validator_index: Number,
    signatures: Option<Texts>,
}

#[derive(Deserialize)]
struct RawDeposits {
    withdrawal_credentials: String,
    amounts: Option<Bounded<Object<RawAmount>, MAX_DEPOSIT_AMOUNTS>>,
}

#[derive(Deserialize)]
struct RawAmount {
    amount: Number,
    partials: Option<Bounded<Object<RawPartialDeposit>, MAX_OPERATORS>>,
}

#[derive(Deserialize)]
struct RawPartialDeposit {
    partial_deposit_signature: String,
}

#[derive(Deserialize)]
struct RawValidators {
    validators: Option<Bounded<Object<RawValidator>, MAX_VALIDATORS>>,
}

#[derive(Deserialize)]
struct RawValidator {
    builder_registrations: Option<Bounded<Object<RawRegistration>, 2>>,
}

#[derive(Deserialize)]
struct RawRegistration {
    message: Object<RawMessage>,
    partial_signatures: Option<Bounded<Object<RawPartialRegistration>, MAX_OPERATORS>>,
}

#[derive(Deserialize)]
struct RawMessage {
    fee_recipient: String,
    gas_limit: Number,
    timestamp: Number,
    pubkey: String,
}

#[derive(Deserialize)]
struct RawPartialRegistration {
    share_index: u8,
    signature: String,
}

#[cfg(test)]
mod tests {
    use hearth_crypto::SecretKey;
    use hearth_types::ForkVersion;
    use rand_chacha::ChaCha20Rng;
    use rand_chacha::rand_core::SeedableRng as _;
    use serde_json::{Value, json};

    use super::*;

    const GENESIS: ForkVersion = ForkVersion::new([0, 0, 9, 0x10]);

    /// Validator of four operators with a threshold of three, and their secret shares.
    fn validator() -> (ClusterValidator, Vec<SecretKey>, Threshold) {
        let secret = SecretKey::from_bytes(&[9; 32]).unwrap();
        let threshold = Threshold::default_for(4);
        let shares = threshold::split(&secret, threshold, 4, &mut ChaCha20Rng::seed_from_u64(1));
        let public = shares.iter().map(SecretKey::public_key).collect();
        (ClusterValidator::new(secret.public_key(), public), shares, threshold)
    }

    #[test]
    fn deposit_is_complete_with_signatures_of_enough_operators() {
        let (keys, shares, threshold) = validator();
        let pubkey = ValidatorPubkey::new(keys.group.to_bytes());
        let message =
            DepositMessage { pubkey, withdrawal_credentials: [1; 32], amount: Gwei::new(32) };
        let root = message.signing_root(GENESIS);
        let partial = |position: usize| {
            let signature = shares[position].sign(&root).to_bytes();
            json!({ "partial_public_key": "0x", "partial_deposit_signature": signature })
        };
        let nothing = json!({ "partial_public_key": "0x", "partial_deposit_signature": "" });
        let other = shares[1].sign(&SigningRoot::new([7; 32])).to_bytes();
        let other = json!({ "partial_public_key": "0x", "partial_deposit_signature": other });
        for (name, partials, complete) in [
            ("three, in another order", vec![partial(3), partial(0), partial(2)], true),
            ("all", (0..4).map(partial).collect(), true),
            ("two", vec![partial(3), partial(0)], false),
            ("one twice", vec![partial(3), partial(0), partial(0)], false),
            ("an empty one", vec![partial(3), nothing, partial(0)], false),
            ("one for another message", vec![partial(3), other, partial(0)], false),
        ] {
            let credentials = "01".repeat(32);
            let amounts = json!([{ "amount": "32", "partials": partials }]);
            let reply = json!({ "withdrawal_credentials": credentials, "amounts": amounts, "pubkey": "0x" });
            let found = read_collected_deposits(reply.to_string().as_bytes(), pubkey).unwrap();
            assert_eq!(found[0].message, message);
            let signature = found[0].combine(&keys, threshold, &root);
            assert_eq!(
                signature.is_some_and(|signature| signature.verify(&keys.group, &root)),
                complete,
                "{name}"
            );
        }
    }

    #[test]
    fn exit_signatures_are_assigned_to_the_shares_that_made_them() {
        let (keys, shares, _) = validator();
        let root = SigningRoot::new([3; 32]);
        let signature =
            |position: usize| Value::from(shares[position].sign(&root).to_bytes().to_string());
        let reply = json!({
            "epoch": "194048",
            "validator_index": 7,
            "signatures": [signature(0), "", signature(3), signature(2)],
        });
        let exit = read_collected_exit(reply.to_string().as_bytes()).unwrap();
        let expected =
            VoluntaryExit { epoch: Epoch::new(194_048), validator_index: ValidatorIndex::new(7) };
        assert_eq!(exit.message, expected);
        let found: Vec<u8> =
            exit.by_share(&keys.shares, &root).into_keys().map(ShareIndex::get).collect();
        assert_eq!(found, [1, 3, 4]);
    }

    #[test]
    fn registrations_are_read_in_each_form() {
        let message = |pubkey: &str, number: fn(u64) -> Value| {
            json!({
                "fee_recipient": format!("0x{}", "09".repeat(20)),
                "gas_limit": number(60),
                "timestamp": number(3),
                "pubkey": pubkey,
            })
        };
        let with = |message: Value| json!({ "message": message, "partial_signatures": [], "quorum": false });
        let pubkey = "01".repeat(48);
        let registrations = [
            with(message(&pubkey, Value::from)),
            with(message(&format!("0x{pubkey}"), |number| Value::from(number.to_string()))),
        ];
        let reply =
            json!({ "validators": [{ "pubkey": pubkey, "builder_registrations": registrations }] });
        let found = read_collected_registrations(reply.to_string().as_bytes()).unwrap();
        let expected = ValidatorRegistration {
            fee_recipient: ExecutionAddress::new([9; 20]),
            gas_limit: 60,
            timestamp_s: 3,
            pubkey: ValidatorPubkey::new([1; 48]),
        };
        assert_eq!(found.iter().map(|found| found.message).collect::<Vec<_>>(), [expected; 2]);
    }

    #[test]
    fn malformed_replies_are_refused() {
        let pubkey = ValidatorPubkey::new([1; 48]);
        for (deposits, exit, registrations) in [
            ("", "", ""),
            ("[]", "[]", "[]"),
            (
                r#"{"withdrawal_credentials":"0x01","amounts":[]}"#,
                r#"{"epoch":"-1","validator_index":1,"signatures":[]}"#,
                r#"{"validators":[{"builder_registrations":[{"message":{}}]}]}"#,
            ),
        ] {
            assert!(read_collected_deposits(deposits.as_bytes(), pubkey).is_err(), "{deposits}");
            assert!(read_collected_exit(exit.as_bytes()).is_err(), "{exit}");
            assert!(
                read_collected_registrations(registrations.as_bytes()).is_err(),
                "{registrations}"
            );
        }
    }
}
