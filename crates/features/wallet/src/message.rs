//! Parses a Safe message (EIP-712) that a member is asked to sign, and verifies the signature that
//! their wallet returns.

use hearth_api::wallet::SafeMessage;
use hearth_shared_stake::{Decoded, Operation, SafeId, SafeTransaction, Signature, keccak};
use hearth_types::typed::{PayeeAddress, checksum_address};
use hearth_types::{ExecutionAddress, decode_prefixed_hex};
use secp256k1::ecdsa::{RecoverableSignature, RecoveryId};
use serde_json::Value;

use crate::call::network_name;
use crate::error::WalletError;

/// A parsed [`SafeMessage`] for a shared stake. It is either a proposal, or the test message with
/// which a member verifies their wallet.
#[derive(Clone, Debug)]
pub struct Message {
    pub(crate) title: String,
    pub(crate) signer: ExecutionAddress,
    pub(crate) transaction: SafeTransaction,
}

impl Message {
    /// Parses a message, and checks that it is of a kind that Hearth builds.
    ///
    /// Errors: [`WalletError::Field`], [`WalletError::UnknownCall`].
    pub fn new(message: &SafeMessage) -> Result<Self, WalletError> {
        Self::parse_with(message, |address| address.owned().ok())
    }

    /// Like [`Self::new`], but also accepts the built-in practice wallets if the message is for the
    /// simulated chain of a practice run.
    pub(crate) fn parse_allowing_practice_wallets(
        message: &SafeMessage,
    ) -> Result<Self, WalletError> {
        Self::parse_with(message, |address| address.owned_on(message.chain_id).ok())
    }

    /// `check_address` returns `None` for an address that isn't acceptable.
    fn parse_with(
        message: &SafeMessage,
        check_address: impl Fn(PayeeAddress) -> Option<ExecutionAddress>,
    ) -> Result<Self, WalletError> {
        let address = |text: &str, field| {
            text.parse().ok().and_then(&check_address).ok_or(WalletError::Field(field))
        };
        let transaction = SafeTransaction {
            safe: SafeId { chain_id: message.chain_id, address: address(&message.safe, "Safe")? },
            to: address(&message.to, "contract")?,
            value_wei: message.value_wei,
            data: decode_prefixed_hex(&message.data).ok_or(WalletError::Field("data"))?,
            operation: Operation::from_number(message.operation)
                .ok_or(WalletError::Field("operation"))?,
            nonce: message.nonce.parse().map_err(|_| WalletError::Field("nonce"))?,
        };

        // Only messages that Hearth itself would build are accepted.
        Decoded::from_transaction(&transaction).ok_or(WalletError::UnknownCall)?;
        Ok(Self {
            title: message.title.clone(),
            signer: address(&message.signer, "signer")?,
            transaction,
        })
    }

    /// The argument of `eth_signTypedData_v4`.
    pub fn typed_data(&self) -> Value {
        self.transaction.typed_data()
    }

    /// The chain ID for display, with the network's name if it is a public one.
    pub fn network_label(&self) -> String {
        network_name(self.transaction.safe.chain_id)
    }

    pub(crate) fn to_api(&self) -> SafeMessage {
        let SafeTransaction { safe, to, value_wei, data, operation, nonce } = &self.transaction;
        SafeMessage {
            title: self.title.clone(),
            chain_id: safe.chain_id,
            safe: checksum_address(&safe.address),
            signer: checksum_address(&self.signer),
            to: checksum_address(to),
            value_wei: *value_wei,
            data: format!("0x{}", hex::encode(data)),
            operation: operation.number(),
            nonce: nonce.to_string(),
        }
    }

    /// Parses the signature that a wallet returned. Returns `None` unless it is the expected
    /// signer's signature of this message.
    pub(crate) fn verify(&self, wallet_response: &str) -> Option<Signature> {
        let signature: Signature = wallet_response.parse().ok()?;
        let [r_and_s @ .., v] = signature.as_bytes();
        let parity = if *v == 27 { RecoveryId::Zero } else { RecoveryId::One };
        let recoverable = RecoverableSignature::from_compact(r_and_s, parity).ok()?;

        let digest = secp256k1::Message::from_digest(*self.transaction.hash().as_bytes());
        let key = recoverable.recover_ecdsa(digest).ok()?;

        // An address is the last 20 bytes of the hash of the public key.
        let [_, point @ ..] = key.serialize_uncompressed();
        if keccak(&point).ends_with(self.signer.as_bytes()) { Some(signature) } else { None }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use hearth_types::Wei;

    use super::*;

    /// Accounts of the private keys 4, 2, 3 and 1.
    pub(crate) const WALLETS: [&str; 4] = [
        "0x1efF47bc3a10a45D4B230B5d10E37751FE6AA718",
        "0x2B5AD5c4795c026514f8317c7a215E218DcCD6cF",
        "0x6813Eb9362372EEF6200f3b1dbC3f819671cBA69",
        "0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf",
    ];
    pub(crate) const SAFE: &str = "0x43d7Bf282F449aAf1fA25dcBc54453BeAf8d2d49";
    /// Answer of Anvil 1.7.1 to `eth_signTypedData_v4` with [`payout`].
    pub(crate) const SIGNATURE: &str = "0xf120acb002b6c871576292daadb19a7af3cacad75a9a1d30874295912e3ab67561320074dde307695d043ea9fb9888ff26db89bdf56504489f63a4c2428bf58d1b";

    /// Payout of 0.25 ETH to each wallet on Hoodi, for Anvil's first account.
    pub(crate) fn payout() -> SafeMessage {
        let pack =
            |to: &str| format!("00{}{:064x}{:064x}", &to[2..], 250_000_000_000_000_000_u64, 0);
        SafeMessage {
            title: "Pay out 1 ETH".into(),
            chain_id: 560_048,
            safe: SAFE.into(),
            signer: "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266".into(),
            to: "0x9641d764fc13c8B624c04430C7356C1C7C8102e2".into(),
            value_wei: Wei::ZERO,
            data: format!("0x8d80ff0a{:064x}{:064x}{:0<704}", 32, 340, WALLETS.map(pack).concat()),
            operation: 1,
            nonce: "2".into(),
        }
    }

    #[test]
    fn signature_counts_only_from_the_signer_and_for_this_message() {
        let verified = |message, answer: &str| {
            Message::new(&message).unwrap().verify(answer).map(|it| it.to_string())
        };
        let (numbers, v) = SIGNATURE.split_at(130);
        let of_ledger = format!("{numbers}{:02x}", u8::from_str_radix(v, 16).unwrap() - 27);
        for answer in [SIGNATURE, &of_ledger] {
            assert_eq!(verified(payout(), answer).as_deref(), Some(SIGNATURE));
        }
        for answer in ["", numbers, &format!("{numbers}1f"), &"00".repeat(65)] {
            assert_eq!(verified(payout(), answer), None, "{answer}");
        }
        for other in [
            SafeMessage { signer: WALLETS[0].into(), ..payout() },
            SafeMessage { chain_id: 1, ..payout() },
            SafeMessage { nonce: "3".into(), ..payout() },
        ] {
            assert_eq!(verified(other, SIGNATURE), None);
        }
    }

    #[test]
    fn message_that_the_page_cannot_explain_is_refused() {
        for message in [
            SafeMessage { to: WALLETS[0].into(), ..payout() },
            SafeMessage { operation: 2, ..payout() },
            SafeMessage { data: "0xabc".into(), ..payout() },
            SafeMessage { nonce: "-1".into(), ..payout() },
            SafeMessage {
                signer: hearth_types::typed::PRACTICE_WALLETS[0].to_string(),
                ..payout()
            },
        ] {
            assert!(Message::new(&message).is_err(), "{message:?}");
        }
    }
}
