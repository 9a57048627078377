//! Reads and checks a cluster's deposit files, which are what the staking launchpad takes to make a
//! deposit. A cluster has one file per deposit amount.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use hearth_files::write::replace_private;
use hearth_files::{names, read_json};
use hearth_home::folder::LOCK;
use hearth_model::deposit::{DepositDetail, DepositFile, DepositReply};
use hearth_model::error::{ErrorCode, UiError};
use hearth_model::lido::Lido;
use hearth_model::web_pages::LAUNCHPADS;
use hearth_obol::cluster::{
    Deposit, DepositFileError, deposit_files, file_name, read_deposit_file,
};
use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{ACTIVATION_BALANCE_GWEI, Gwei, Network, ValidatorPubkey};
use sha2::{Digest, Sha256};
use thiserror::Error;

use crate::charon::{file_names, is_deposit_file};
use crate::stake_plan::{Credentials, StakePlan, credentials_of};
use crate::verify::VerifyOptions;

/// The subfolder for filtered deposit files, which list only the validators that still need the
/// next deposit.
const STILL_NEEDED_FOLDER: &str = "still-needed";
/// Size limit of a file. 65,536 validators need about 40 MiB.
const MAX_BYTES: u64 = 64 << 20;

/// Reason why a deposit file must not be used. Each variant names the file.
#[derive(Debug, Error)]
pub enum DepositsError {
    /// The file is not readable.
    #[error("{}", text!("file.unreadable", path = path.display(), source))]
    Unreadable { path: PathBuf, source: io::Error },
    /// A deposit with this file would lose money.
    #[error("{}", text!("depositsError.refused", path = path.display(), source))]
    Refused {
        path: PathBuf,
        /// The failed check.
        source: DepositFileError,
    },
    /// The file is for other validators.
    #[error("{}", text!("depositsError.strange", path = .0.display()))]
    Strange(PathBuf),
    /// The stake would go to another withdrawal address.
    #[error("{}", text!("depositsError.otherAddress", path = .0.display()))]
    OtherAddress(PathBuf),
    /// The file is empty, has a validator twice, or lacks a withdrawal address.
    #[error("{}", text!("depositsError.noPlan", path = .0.display()))]
    NoPlan(PathBuf),
}

/// Content of a deposit file.
pub(super) struct ParsedDepositFile {
    pub(super) name: String,
    /// Deposits in the file.
    pub(super) deposits: Vec<Deposit>,
    /// The SHA-256 hash of the file's content, after conversion to UTF-8.
    pub(super) hash: [u8; 32],
}

/// Reads and checks all deposit files in a cluster's folder.
pub fn checked_deposits(folder: &Path, options: &VerifyOptions) -> Result<DepositReply, UiError> {
    let refused = |error: &dyn std::error::Error| UiError::because(ErrorCode::FileRefused, error);
    let (lock, _warned_at_the_start) =
        options.usable_lock(&folder.join(LOCK)).map_err(|error| refused(&error))?;
    let networks = options.networks();
    let unknown = || UiError::because(ErrorCode::FileRefused, text!("deposit.unknownNetwork"));
    let network = networks.by_fork_version(lock.fork_version()).ok_or_else(unknown)?;

    let credentials = credentials_of(lock.lock());
    let plan = &lock.lock().definition;
    // Looks up the planned withdrawal address of the validator with this public key.
    let address = |key: &[u8]| {
        let position = lock.validators().iter().position(|keys| keys.group.to_bytes() == key)?;
        Some(plan.addresses_of(position)?.withdrawal.clone())
    };

    let mut files = Vec::new();
    for path in list(folder).map_err(|error| refused(&error))? {
        let ParsedDepositFile { deposits, hash, .. } =
            read(&path, network, &credentials).map_err(|error| refused(&error))?;
        let detail = |deposit: &Deposit| {
            Some(DepositDetail {
                pubkey: ValidatorPubkey::new(deposit.public_key.as_slice().try_into().ok()?),
                amount: deposit.amount,
                withdrawal_address: address(&deposit.public_key)?,
            })
        };
        let deposits = deposits.iter().filter_map(detail).collect();
        files.push(DepositFile {
            path: path.display().to_string(),
            hash: hex::encode(hash),
            deposits,
        });
    }

    // If the withdrawal address is Lido's vault, every validator must meet Lido's terms, and only
    // deposits of 32 ETH are offered.
    let addresses = Vec::from_iter(
        (0..lock.validators().len()).filter_map(|position| plan.addresses_of(position)),
    );
    let lido =
        addresses.iter().filter_map(|it| it.withdrawal.parse().ok()).find_map(Lido::by_vault);
    if let Some(lido) = lido {
        let meets_terms = addresses
            .iter()
            .all(|it| lido.accepts(&network.name, &it.fee_recipient, plan.compounding));
        if !meets_terms {
            return Err(UiError::value_refused(lido.terms()));
        }
        files.retain(|file| {
            file.deposits.iter().all(|deposit| deposit.amount.get() == ACTIVATION_BALANCE_GWEI)
        });
    }
    Ok(with_pages(files, network, lido))
}

/// Reads and checks a standalone deposit file that belongs to no cluster. Also returns a plan that
/// makes each of its deposits once.
pub fn single_deposit_file(
    path: &Path,
    network: &Network,
) -> Result<(StakePlan, DepositReply), DepositsError> {
    let ParsedDepositFile { deposits, hash, .. } = read_signed(path, network)?;
    let plan = StakePlan::from_deposits(&deposits, network.fork_version);
    let detail = |deposit: &Deposit| {
        let pubkey = ValidatorPubkey::new(deposit.public_key.as_slice().try_into().ok()?);
        let withdrawal_address = checksum_address(&plan.withdrawal_address(&pubkey)?);
        Some(DepositDetail { pubkey, amount: deposit.amount, withdrawal_address })
    };
    let details = Vec::from_iter(deposits.iter().filter_map(detail));

    // The file must have a deposit, each needs a withdrawal address, and no validator may be
    // repeated.
    if details.is_empty()
        || details.len() != deposits.len()
        || details.len() != plan.validators().len()
    {
        return Err(DepositsError::NoPlan(path.to_owned()));
    }

    let file = DepositFile {
        path: path.display().to_string(),
        hash: hex::encode(hash),
        deposits: details,
    };
    Ok((plan, with_pages(vec![file], network, None)))
}

/// Builds the reply, with links to the web pages on which the deposit can be made: Lido's if `lido`
/// is set, and otherwise the network's launchpad.
fn with_pages(files: Vec<DepositFile>, network: &Network, lido: Option<Lido>) -> DepositReply {
    let launchpad =
        LAUNCHPADS.iter().find(|launchpad| launchpad.network == network.name && lido.is_none());
    DepositReply {
        network: network.name.clone(),
        real_money: network.holds_real_money(),
        launchpad: launchpad.map(|launchpad| launchpad.deposit.to_owned()),
        top_up: launchpad.and_then(|launchpad| launchpad.top_up).map(str::to_owned),
        lido: lido.map(|lido| lido.page.to_owned()),
        withheld: None,
        overridable: None,
        warnings: Vec::new(),
        files,
    }
}

/// Keeps validators from being funded twice. If a file in `reply` has deposits of `amount` for the
/// `needed` validators and also has others, it's swapped for a filtered copy on disk.
///
/// This is necessary because the launchpad offers every deposit in a file when it can't reach its
/// block explorer.
pub fn leave_out_funded(
    reply: &mut DepositReply,
    amount: Gwei,
    needed: &BTreeSet<ValidatorPubkey>,
) -> Result<(), UiError> {
    let unwritable = |error: io::Error| UiError::because(ErrorCode::Unwritable, error);
    for file in &mut reply.files {
        let is_needed =
            |deposit: &DepositDetail| deposit.amount == amount && needed.contains(&deposit.pubkey);
        if file.deposits.iter().all(is_needed) || !file.deposits.iter().any(is_needed) {
            continue;
        }

        // Read the file again, and make sure that it hasn't changed since it was checked.
        let original = Path::new(&file.path);
        let json = read_json(original, MAX_BYTES)
            .map_err(|error| UiError::because(ErrorCode::Unreadable, error))?;
        let entries: Vec<serde_json::Value> = serde_json::from_slice(&json).unwrap_or_default();
        if hex::encode(Sha256::digest(&json)) != file.hash || entries.len() != file.deposits.len() {
            return Err(UiError::because(
                ErrorCode::FileRefused,
                DepositsError::Strange(original.to_owned()),
            ));
        }

        let kept =
            entries.into_iter().zip(&file.deposits).filter(|(_, deposit)| is_needed(deposit));
        let json = kept.map(|(entry, _)| entry).collect::<serde_json::Value>().to_string();

        // The folder is named after the content's hash, so a file that was handed to the payer is
        // never overwritten with different content.
        let hash = hex::encode(Sha256::digest(&json));
        let folder =
            original.with_file_name(STILL_NEEDED_FOLDER).join(hash.get(..8).unwrap_or_default());
        let path = folder.join(original.file_name().unwrap_or_default());
        std::fs::create_dir_all(&folder)
            .and_then(|()| replace_private(&path, json.as_bytes()))
            .map_err(unwritable)?;

        file.deposits.retain(is_needed);
        file.path = path.display().to_string();
        file.hash = hash;
    }
    Ok(())
}

/// Adds signed deposits to a cluster's folder, each to the file for its amount. Skips deposits that
/// are already in a file, because they could otherwise be paid twice. Returns the changed files.
pub fn add_deposits(
    folder: &Path,
    options: &VerifyOptions,
    plan: &StakePlan,
    new: Vec<Deposit>,
) -> Result<Vec<PathBuf>, UiError> {
    let refused = |error: &dyn std::error::Error| UiError::because(ErrorCode::FileRefused, error);
    let networks = options.networks();
    let credentials = plan.credentials();
    let unknown = || UiError::because(ErrorCode::FileRefused, text!("deposit.unknownNetwork"));
    let network = networks.by_fork_version(plan.genesis()).ok_or_else(unknown)?;

    let mut existing_files = Vec::new();
    for path in list(folder).map_err(|error| refused(&error))? {
        existing_files.push(read(&path, network, &credentials).map_err(|error| refused(&error))?);
    }

    let known: BTreeSet<(&[u8], Gwei)> = existing_files
        .iter()
        .flat_map(|sheet| &sheet.deposits)
        .map(|deposit| (deposit.public_key.as_slice(), deposit.amount))
        .collect();
    let mut by_amount: BTreeMap<Gwei, Vec<Deposit>> = BTreeMap::new();
    for deposit in new {
        if !known.contains(&(deposit.public_key.as_slice(), deposit.amount)) {
            by_amount.entry(deposit.amount).or_default().push(deposit);
        }
    }

    // Rewrite each affected file with the new deposits plus the ones it already had.
    let mut changed = Vec::new();
    for (amount, mut deposits) in by_amount {
        let same_file = existing_files.iter().filter(|sheet| sheet.name == file_name(amount));
        deposits.extend(same_file.flat_map(|sheet| sheet.deposits.clone()));
        for file in deposit_files(&deposits, network).map_err(|error| refused(&error))? {
            let path = folder.join(file.name);
            let written = replace_private(&path, file.json.as_bytes());
            written.map_err(|error| UiError::because(ErrorCode::Unwritable, error))?;
            changed.push(path);
        }
    }
    Ok(changed)
}

/// Lists the deposit files in a folder, sorted by name. Duplicates are left out, because using one
/// would pay a deposit twice.
pub(super) fn list(folder: &Path) -> Result<Vec<PathBuf>, DepositsError> {
    let unreadable = |source| DepositsError::Unreadable { path: folder.to_owned(), source };
    let names = file_names(folder).map_err(unreadable)?;
    Ok(names
        .into_iter()
        .filter(|name| is_deposit_file(name))
        .map(|name| folder.join(name))
        .collect())
}

/// Lists the names of the duplicate deposit files that [`list`] leaves out.
pub(super) fn copies(folder: &Path) -> Vec<String> {
    let left = names::sort_folder(folder, usize::MAX).unwrap_or_default().ignored;
    left.into_iter().filter(|name| is_deposit_file(name)).collect()
}

/// Reads a deposit file. Checks each root, signature, validator key and withdrawal address.
pub(super) fn read(
    path: &Path,
    network: &Network,
    credentials: &Credentials,
) -> Result<ParsedDepositFile, DepositsError> {
    let sheet = read_signed(path, network)?;
    for deposit in &sheet.deposits {
        let planned = credentials.get(deposit.public_key.as_slice());
        match planned.ok_or_else(|| DepositsError::Strange(path.to_owned()))? {
            Some(planned) if planned[..] == deposit.withdrawal_credentials[..] => {}
            _ => return Err(DepositsError::OtherAddress(path.to_owned())),
        }
    }
    Ok(sheet)
}

/// Reads a deposit file. Checks its network, and each root and signature.
fn read_signed(path: &Path, network: &Network) -> Result<ParsedDepositFile, DepositsError> {
    let unreadable = |source| DepositsError::Unreadable { path: path.to_owned(), source };
    let content = read_json(path, MAX_BYTES).map_err(|error| unreadable(error.into()))?;
    let refused = |source| DepositsError::Refused { path: path.to_owned(), source };
    let deposits = read_deposit_file(&content, network).map_err(refused)?;
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    Ok(ParsedDepositFile { name, deposits, hash: Sha256::digest(&*content).into() })
}
