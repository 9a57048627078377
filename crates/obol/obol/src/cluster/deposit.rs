//! Deposits: amounts, signing roots, and files for the staking launchpad.
//!
//! Source: obol-cluster.md 6.1, 6.2; consensus-specs, phase0/beacon-chain.md, "Deposits".

use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::{PublicKey, Signature};
use hearth_types::{
    DomainType, ExecutionAddress, ForkVersion, GWEI_PER_ETH, Gwei, Network, Root, SigningRoot,
    compute_domain, compute_signing_root,
};
use serde::Deserialize;
use thiserror::Error;

use super::MAX_VALIDATORS;
use super::merkle::{Leaves, Oversize};
use super::model::Deposit;
use super::read::ParseError;
use super::shape::{Bounded, Object, parse};
use super::write::{Json, text};

const MIN_GWEI: u64 = GWEI_PER_ETH;
const MAX_GWEI: u64 = 32 * GWEI_PER_ETH;
const MAX_COMPOUNDING: u64 = 2_048 * GWEI_PER_ETH;
const MIN_TOTAL_GWEI: u64 = 32 * GWEI_PER_ETH;
/// Version of the deposit tool whose file format is used.
const DEPOSIT_CLI_VERSION: &str = "2.7.0";

/// Reason to reject a list of deposit amounts.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum AmountError {
    /// The deposit is below 1 ETH.
    #[error("a deposit of {0} Gwei is below the minimum of 1 ETH")]
    TooSmall(Gwei),
    /// The deposit is above the maximum balance of a validator.
    #[error("a deposit of {0} Gwei is above 32 ETH (2048 ETH if compounding)")]
    TooLarge(Gwei),
    /// The sum does not activate a validator.
    #[error("the deposits add up to {0} Gwei, which is less than 32 ETH")]
    SumTooSmall(Gwei),
}

/// Checks the deposit amounts of a plan. An empty list means the default amounts.
pub fn check_amounts(amounts: &[Gwei], compounding: bool) -> Result<(), AmountError> {
    let max_gwei = if compounding { MAX_COMPOUNDING } else { MAX_GWEI };
    for amount in amounts {
        match amount.get() {
            small if small < MIN_GWEI => return Err(AmountError::TooSmall(*amount)),
            large if large > max_gwei => return Err(AmountError::TooLarge(*amount)),
            _ => {}
        }
    }

    let sum = amounts.iter().fold(Gwei::new(0), |sum, amount| sum.saturating_add(amount.get()));
    if !amounts.is_empty() && sum.get() < MIN_TOTAL_GWEI {
        return Err(AmountError::SumTooSmall(sum));
    }
    Ok(())
}

/// Deposit amounts to sign, distinct and ascending. The defaults are 1 and 32 ETH, or 1, 8, 32 and
/// 256 ETH with compounding.
pub fn amounts_to_sign(amounts: &[Gwei], compounding: bool) -> Vec<Gwei> {
    let default: &[u64] = match (amounts, compounding) {
        ([], false) => &[1, 32],
        ([], true) => &[1, 8, 32, 256],
        _ => &[],
    };
    let distinct: BTreeSet<Gwei> = amounts
        .iter()
        .copied()
        .chain(default.iter().map(|eth| Gwei::new(eth * GWEI_PER_ETH)))
        .collect();
    distinct.into_iter().collect()
}

/// Withdrawal credentials for this address: type `01`, or `02` for a compounding validator.
pub fn withdrawal_credentials(address: &ExecutionAddress, compounding: bool) -> [u8; 32] {
    let mut credentials = [0; 32];
    let [kind, ..] = &mut credentials;
    *kind = if compounding { 2 } else { 1 };
    credentials
        .iter_mut()
        .rev()
        .zip(address.as_bytes().iter().rev())
        .for_each(|(to, from)| *to = *from);

    // The address fills the last 20 bytes.
    credentials
}

impl Deposit {
    /// Adds the four fields of the deposit data as leaves of a Merkle tree.
    pub(super) fn put(&self, to: &mut Leaves) -> Result<(), Oversize> {
        self.put_message(to)?;
        to.fixed(&self.signature, 96)
    }

    fn put_message(&self, to: &mut Leaves) -> Result<(), Oversize> {
        to.fixed(&self.public_key, 48)?;
        to.fixed(&self.withdrawal_credentials, 32)?;
        to.number(self.amount.get());
        Ok(())
    }

    /// Root of the deposit data, as the deposit contract computes it.
    pub fn data_root(&self) -> Result<Root, Oversize> {
        let mut leaves = Leaves::new();
        self.put(&mut leaves)?;
        Ok(Root::new(leaves.container()))
    }

    /// Root of the signed message, without the domain.
    pub fn message_root(&self) -> Result<Root, Oversize> {
        let mut leaves = Leaves::new();
        self.put_message(&mut leaves)?;
        Ok(Root::new(leaves.container()))
    }

    /// Signing root of the deposit. Deposits are valid on every fork, so the domain is always the
    /// one of genesis.
    pub fn signing_root(&self, genesis: ForkVersion) -> Result<SigningRoot, Oversize> {
        let domain = compute_domain(DomainType::Deposit, genesis, Root::new([0; 32]));
        Ok(compute_signing_root(self.message_root()?, domain))
    }

    /// Whether the validator's key signed the deposit for this network.
    pub fn is_signed(&self, genesis: ForkVersion) -> bool {
        let key = self
            .public_key
            .as_slice()
            .try_into()
            .ok()
            .and_then(|bytes| PublicKey::from_bytes(bytes).ok());
        let signature = self
            .signature
            .as_slice()
            .try_into()
            .ok()
            .and_then(|bytes| Signature::from_bytes(bytes).ok());
        match (key, signature, self.signing_root(genesis)) {
            (Some(key), Some(signature), Ok(root)) => signature.verify(&key, &root),
            _ => false,
        }
    }
}

/// Deposit file for the launchpad: deposits of one amount for every validator.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DepositFile {
    /// File name: `deposit-data.json` for 32 ETH, otherwise `deposit-data-<amount>eth.json`.
    pub name: String,
    /// Content of the file.
    pub json: String,
}

/// Reason why a deposit file cannot be written or read.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum DepositFileError {
    /// The text is not the expected JSON.
    #[error(transparent)]
    Parse(#[from] ParseError),
    /// The deposit is for another network.
    #[error("a deposit for the fork version {found}, not {expected}")]
    OtherNetwork {
        /// Fork version in the file.
        found: String,
        /// Expected fork version.
        expected: ForkVersion,
    },
    /// The file has deposits of several amounts.
    #[error("deposits of different amounts in one file")]
    Amounts,
    /// The roots in the file do not match the deposit.
    #[error("the deposit for {0} doesn't match the roots in the file")]
    Roots(String),
    /// The validator's key did not sign this deposit. The money would be lost.
    #[error("the deposit for {0} is not signed by its key")]
    Signature(String),
}

/// Creates the deposit files, by ascending amount. It checks every signature first, because a
/// deposit with an invalid one is lost.
pub fn deposit_files(
    deposits: &[Deposit],
    network: &Network,
) -> Result<Vec<DepositFile>, DepositFileError> {
    if let Some(unsigned) = deposits.iter().find(|deposit| !deposit.is_signed(network.fork_version))
    {
        return Err(DepositFileError::Signature(hex::encode(&unsigned.public_key)));
    }
    files_of_signed(deposits, network)
}

/// Like [`deposit_files`], for deposits with checked signatures.
pub(super) fn files_of_signed(
    deposits: &[Deposit],
    network: &Network,
) -> Result<Vec<DepositFile>, DepositFileError> {
    let mut by_amount: BTreeMap<Gwei, Vec<&Deposit>> = BTreeMap::new();
    for deposit in deposits {
        by_amount.entry(deposit.amount).or_default().push(deposit);
    }
    by_amount
        .into_iter()
        .map(|(amount, mut deposits)| {
            deposits.sort_by(|a, b| a.public_key.cmp(&b.public_key));
            let entries = deposits
                .into_iter()
                .map(|deposit| deposit_to_json(deposit, network))
                .collect::<Result<_, _>>()?;
            Ok(DepositFile { name: file_name(amount), json: text(&Json::List(entries)) })
        })
        .collect()
}

/// Reads a deposit file and checks all roots and signatures. Accepts `0x` prefixes and additional
/// fields of other tools.
pub fn read_deposit_file(json: &[u8], network: &Network) -> Result<Vec<Deposit>, DepositFileError> {
    let entries: Bounded<Object<RawEntry>, MAX_VALIDATORS> = parse(json)?;
    let deposits = entries
        .0
        .into_iter()
        .map(|Object(entry)| entry.into_deposit(network))
        .collect::<Result<Vec<_>, _>>()?;
    let mut amounts = deposits.iter().map(|deposit| deposit.amount);
    let first = amounts.next();
    if amounts.any(|amount| Some(amount) != first) {
        return Err(DepositFileError::Amounts);
    }
    Ok(deposits)
}

/// Name of the deposit file for this amount.
pub fn file_name(amount: Gwei) -> String {
    let whole = amount.get() / GWEI_PER_ETH;
    let rest = amount.get() % GWEI_PER_ETH;
    match (whole, rest) {
        (32, 0) => "deposit-data.json".to_owned(),
        (_, 0) => format!("deposit-data-{whole}eth.json"),
        _ => format!("deposit-data-{whole}.{}eth.json", format!("{rest:09}").trim_end_matches('0')),
    }
}

fn deposit_to_json<'a>(
    deposit: &Deposit,
    network: &'a Network,
) -> Result<Json<'a>, DepositFileError> {
    let pubkey = hex::encode(&deposit.public_key);
    let (Ok(message_root), Ok(data_root)) = (deposit.message_root(), deposit.data_root()) else {
        return Err(DepositFileError::Roots(pubkey));
    };
    let as_hex = |bytes: &[u8]| Json::OwnedText(hex::encode(bytes));
    Ok(Json::Object(vec![
        ("pubkey", Json::OwnedText(pubkey)),
        ("withdrawal_credentials", as_hex(&deposit.withdrawal_credentials)),
        ("amount", Json::Number(deposit.amount.get())),
        ("signature", as_hex(&deposit.signature)),
        ("deposit_message_root", as_hex(message_root.as_bytes())),
        ("deposit_data_root", as_hex(data_root.as_bytes())),
        ("fork_version", as_hex(network.fork_version.as_bytes())),
        ("network_name", Json::Text(&network.name)),
        ("deposit_cli_version", Json::Text(DEPOSIT_CLI_VERSION)),
    ]))
}

#[derive(Deserialize)]
struct RawEntry {
    pubkey: String,
    withdrawal_credentials: String,
    amount: u64,
    signature: String,
    deposit_message_root: String,
    deposit_data_root: String,
    fork_version: String,
}

impl RawEntry {
    fn into_deposit(self, network: &Network) -> Result<Deposit, DepositFileError> {
        let bytes = |field, text: &str| hex::decode(text).map_err(|_| ParseError::Bytes(field));

        if bytes("fork_version", &self.fork_version)? != network.fork_version.as_bytes() {
            let found = self.fork_version.chars().take(16).collect();
            return Err(DepositFileError::OtherNetwork { found, expected: network.fork_version });
        }

        let deposit = Deposit {
            public_key: bytes("pubkey", &self.pubkey)?,
            withdrawal_credentials: bytes("withdrawal_credentials", &self.withdrawal_credentials)?,
            amount: Gwei::new(self.amount),
            signature: bytes("signature", &self.signature)?,
        };

        let pubkey = self.pubkey.chars().take(96).collect();
        if !root_matches(deposit.message_root(), &self.deposit_message_root)
            || !root_matches(deposit.data_root(), &self.deposit_data_root)
        {
            return Err(DepositFileError::Roots(pubkey));
        }
        if !deposit.is_signed(network.fork_version) {
            return Err(DepositFileError::Signature(pubkey));
        }
        Ok(deposit)
    }
}

/// Whether the root that the file states is the one that we computed.
fn root_matches(computed: Result<Root, Oversize>, stated: &str) -> bool {
    match (computed, hex::decode(stated)) {
        (Ok(computed), Ok(stated)) => stated == computed.as_bytes(),
        _ => false,
    }
}
