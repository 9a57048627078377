//! Estimates the stake of validators, because SSV's fees are proportional to it.
//!
//! The contract counts 32 ETH for a new validator until an oracle reports more. The higher fees
//! after that report can get the cluster (the validators with the same owner and operators)
//! liquidated. So Hearth finds out the stake in advance, from the beacon chain, the deposit file
//! and the owner.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;

use hearth_api::lido::Lido;
use hearth_beacon::{PendingDeposit, ValidatorStake};
use hearth_files::read;
use hearth_ssv::keyshares::MAX_BYTES;
use hearth_text::text;
use hearth_types::explanation::{Explain, Explanation};
use hearth_types::{ForkVersion, GWEI_PER_ETH, Root, SsvNetwork, ValidatorPubkey};
use serde::Deserialize;

use super::duties::{DutiesError, connect};
use super::withdrawal::{has_vault, withdrawal_address};

/// The least stake that the contract counts for a validator, in ETH.
const MIN_ETH: u64 = 32;
/// Largest effective balance, in ETH.
const MAX_ETH: u64 = 2048;
/// The effective balance falls only when the balance is this far below it.
const HYSTERESIS_GWEI: u64 = GWEI_PER_ETH / 4;
/// First byte of compounding withdrawal credentials.
const COMPOUNDING_PREFIX: u8 = 2;
/// File that a key ceremony writes next to the key shares.
pub(super) const DEPOSIT_FILE: &str = "deposit_data.json";

/// Where to find out the validators' stake. The source that shows the most stake is used.
#[derive(Clone, Copy, Debug, Default)]
pub struct StakeSources<'a> {
    /// The stake that the owner entered, in ETH. It applies to each validator in the key shares
    /// file.
    pub entered: Option<u32>,
    /// URLs of beacon nodes.
    pub beacon_nodes: &'a [String],
    /// The path of the key shares file. A deposit file may be next to it.
    pub keyshares: Option<&'a Path>,
}

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum StakeSource {
    Entered,
    DepositFile,
    BeaconChain,
}

/// What one source shows about a validator's balance and deposits.
#[derive(Clone, Copy, Debug, Default)]
struct Funds {
    gwei: u64,
    compounds: bool,
    /// Whether the validator has been activated.
    has_started: bool,
    /// Whether its withdrawal address is Lido's vault.
    is_lidos: bool,
}

impl Funds {
    fn add(&mut self, gwei: u64, compounds: bool) {
        self.gwei = self.gwei.saturating_add(gwei);
        self.compounds |= compounds;
    }

    /// The effective balance in ETH. `None` for a compounding validator that hasn't started and has
    /// less than 32 ETH, because more deposits of an unknown size must follow.
    fn stake(&self) -> Option<u64> {
        let eth = self.gwei.saturating_add(HYSTERESIS_GWEI) / GWEI_PER_ETH;
        if self.compounds {
            (self.has_started || eth >= MIN_ETH).then(|| eth.clamp(MIN_ETH, MAX_ETH))
        } else {
            Some(MIN_ETH)
        }
    }
}

type FundsByValidator = BTreeMap<ValidatorPubkey, Funds>;

/// The stake that a registration's payment covers.
#[derive(Clone, Debug)]
pub struct AssumedStake {
    /// Stake of the new validators, in ETH.
    pub added: u64,
    /// Stake of all validators with the same owner and operators, in ETH.
    pub total: u64,
    /// Reasons why the real stake may be higher.
    pub warnings: Vec<String>,
    sources: BTreeSet<StakeSource>,
}

impl fmt::Display for AssumedStake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |source: &StakeSource| match source {
            StakeSource::Entered => text!("ssv.source.entered"),
            StakeSource::DepositFile => text!("ssv.source.depositFile"),
            StakeSource::BeaconChain => text!("ssv.source.beaconChain"),
        };
        let sources = self.sources.iter().map(name).collect::<Vec<_>>().join(", ");
        f.write_str(&if self.total == self.added {
            text!("ssv.assumed.new", eth = self.added, sources)
        } else {
            text!("ssv.assumed.all", eth = self.added, sources, total = self.total)
        })
    }
}

/// No source shows the stake of a new validator.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{}", self.explain())]
pub struct UnknownStake {
    validator: ValidatorPubkey,
}

impl Explain for UnknownStake {
    fn explain(&self) -> Explanation {
        Explanation::new(
            text!("ssv.assumed.unknown.cause", validator = self.validator.abbreviated()),
            text!("ssv.assumed.unknown.remedy"),
        )
    }
}

/// Registered validators of a cluster.
#[derive(Clone, Copy)]
pub(super) struct Members<'a> {
    /// The validators whose registration the operators accept.
    pub(super) accepted: &'a [ValidatorPubkey],
    /// The number of validators in the contract, including those that the operators ignore.
    pub(super) count: u32,
    /// Stake that the contract counts, in ETH.
    pub(super) reported: u64,
}

/// The stake of each validator, according to each source.
#[derive(Default)]
pub(super) struct Stakes {
    entered: BTreeMap<ValidatorPubkey, u64>,
    deposits: FundsByValidator,
    chain: FundsByValidator,
    /// Why the beacon chain or its deposit queue couldn't be read.
    unread: Option<DutiesError>,
}

impl Stakes {
    /// Reads the stake of the validators in the key shares file (`of_file`) and of `others`. The
    /// stake that the owner entered only applies to `of_file`.
    pub(super) async fn read(
        sources: StakeSources<'_>,
        of_file: &[ValidatorPubkey],
        others: &[ValidatorPubkey],
        network: SsvNetwork,
    ) -> Self {
        let all: BTreeSet<_> = of_file.iter().chain(others).copied().collect();
        let (chain, unread) =
            match read_chain(&Vec::from_iter(all), sources.beacon_nodes, network).await {
                Ok((chain, true)) => (chain, None),
                Ok((chain, false)) => (chain, Some(DutiesError::NoQueue)),
                Err(error) => (FundsByValidator::new(), Some(error)),
            };

        let entered = sources.entered.map(|eth| u64::from(eth).clamp(MIN_ETH, MAX_ETH));
        Self {
            entered: of_file.iter().filter_map(|validator| Some((*validator, entered?))).collect(),
            deposits: sources.keyshares.and_then(read_deposits).unwrap_or_default(),
            chain,
            unread,
        }
    }

    /// Fails unless the beacon chain and its deposit queue have been read.
    pub(super) fn confirmed(self) -> Result<Self, DutiesError> {
        match self.unread {
            Some(error) => Err(error),
            None => Ok(self),
        }
    }

    /// Whether the validator is on the beacon chain or in its deposit queue.
    pub(super) fn has_deposit(&self, validator: &ValidatorPubkey) -> bool {
        self.chain.contains_key(validator)
    }

    /// The highest stake that any source shows for a validator, in ETH, and that source.
    fn validator_stake(&self, validator: &ValidatorPubkey) -> Option<(u64, StakeSource)> {
        let on_chain = self.chain.get(validator);
        // Ignore the deposit file once the validator has started. By then the chain has all
        // deposits, and withdrawals may have followed.
        let deposits = if on_chain.is_some_and(|on| on.has_started) {
            None
        } else {
            self.deposits.get(validator)
        };
        let answers = [
            (self.entered.get(validator).copied(), StakeSource::Entered),
            (deposits.and_then(Funds::stake), StakeSource::DepositFile),
            (on_chain.and_then(Funds::stake), StakeSource::BeaconChain),
        ];
        answers.into_iter().filter_map(|(eth, source)| Some((eth?, source))).max()
    }

    /// Whether the chain or the deposit file shows Lido's vault for this validator.
    pub(super) fn is_lidos(&self, validator: &ValidatorPubkey) -> bool {
        [&self.chain, &self.deposits]
            .into_iter()
            .filter_map(|all| all.get(validator))
            .any(|funds| funds.is_lidos)
    }

    /// The stake that the contract will count for a cluster after the oracle's next report, in ETH.
    /// It's at least the stake that the contract counts now.
    pub(super) fn cluster_stake(&self, members: Members<'_>) -> u64 {
        let known = members.accepted.iter().filter_map(|validator| self.validator_stake(validator));
        let above_least: u64 = known.map(|(eth, _)| eth.saturating_sub(MIN_ETH)).sum();
        members.reported.max(MIN_ETH * u64::from(members.count) + above_least)
    }

    /// The stake of a cluster once the `new` validators are added. Fails if no source shows the
    /// stake of one of them.
    pub(super) fn with_new(
        &self,
        members: Members<'_>,
        new: &[ValidatorPubkey],
    ) -> Result<AssumedStake, UnknownStake> {
        let mut added = 0;
        let mut sources = BTreeSet::new();
        for validator in new {
            let (eth, source) =
                self.validator_stake(validator).ok_or(UnknownStake { validator: *validator })?;
            added += eth;
            sources.insert(source);
        }

        let mut warnings = Vec::new();
        if members.accepted.iter().any(|validator| self.validator_stake(validator).is_none()) {
            warnings.push(text!("ssv.assumed.others"));
        }
        Ok(AssumedStake {
            added,
            total: self.cluster_stake(members).saturating_add(added),
            warnings,
            sources,
        })
    }

    /// A warning if the beacon chain or its deposit queue couldn't be read.
    pub(super) fn unconfirmed(&self) -> Option<String> {
        self.unread.as_ref().map(|error| text!("ssv.assumed.unconfirmed", reason = error.cause()))
    }
}

/// Reads each validator's balance plus its pending deposits. The flag says whether a beacon node
/// served the deposit queue.
async fn read_chain(
    validators: &[ValidatorPubkey],
    beacon_nodes: &[String],
    network: SsvNetwork,
) -> Result<(FundsByValidator, bool), DutiesError> {
    let (nodes, spec) = connect(beacon_nodes, network).await?;
    let genesis = spec.forks.forks().first().map(|fork| fork.version);
    // The queue is read first, so a deposit that leaves it meanwhile is not missed.
    let pending = nodes.pending_deposits(validators).await?;
    let has_queue = pending.is_some();
    let pending = pending.unwrap_or_default();

    let stakes = nodes.stakes(validators).await?;
    Ok((funds_on_chain(&stakes, &pending.requested, genesis), has_queue))
}

/// Adds up each validator's balance and pending deposits.
fn funds_on_chain(
    stakes: &[ValidatorStake],
    pending: &[PendingDeposit],
    genesis: Option<ForkVersion>,
) -> FundsByValidator {
    let compounds = |credentials: Root| credentials.as_bytes().first() == Some(&COMPOUNDING_PREFIX);

    let mut all = FundsByValidator::new();
    for stake in stakes {
        let funds = all.entry(stake.pubkey).or_default();
        funds.add(stake.balance.get(), compounds(stake.withdrawal_credentials));
        funds.has_started = !stake.waiting;
    }

    let known: BTreeSet<_> = all.keys().copied().collect();
    for deposit in pending {
        // The chain ignores the credentials in a deposit for a validator that it knows.
        let compounds =
            compounds(deposit.withdrawal_credentials) && !known.contains(&deposit.pubkey);
        all.entry(deposit.pubkey).or_default().add(deposit.amount.get(), compounds);
    }

    for (validator, funds) in &mut all {
        let address =
            genesis.and_then(|genesis| withdrawal_address(validator, stakes, pending, genesis));
        funds.is_lidos = address.and_then(Lido::by_vault).is_some();
    }
    all
}

/// Reads the deposit file next to the key shares. Returns `None` if it's missing or invalid.
fn read_deposits(keyshares: &Path) -> Option<FundsByValidator> {
    #[derive(Deserialize)]
    struct Entry {
        pubkey: String,
        withdrawal_credentials: String,
        amount: u64,
    }

    let json = read(&keyshares.with_file_name(DEPOSIT_FILE), MAX_BYTES).ok()?;
    let mut all = FundsByValidator::new();
    for Entry { pubkey, withdrawal_credentials, amount } in
        serde_json::from_slice::<Vec<Entry>>(&json).ok()?
    {
        let validator = format!("0x{}", pubkey.trim_start_matches("0x")).parse().ok()?;
        let credentials = hex::decode(withdrawal_credentials).ok()?;
        let funds = all.entry(validator).or_default();
        funds.add(amount, *credentials.first()? == COMPOUNDING_PREFIX);
        funds.is_lidos |= has_vault(&credentials);
    }
    Some(all)
}

/// Whether any deposit in the file next to these key shares withdraws to Lido's vault.
pub(crate) fn is_for_lido(keyshares: &Path) -> bool {
    read_deposits(keyshares).is_some_and(|all| all.values().any(|funds| funds.is_lidos))
}

#[cfg(test)]
mod tests {
    use hearth_api::lido::LIDO;
    use hearth_types::ExecutionAddress;

    use super::*;
    use crate::commands::withdrawal::tests::queued_deposit;

    const VALIDATOR: ValidatorPubkey = ValidatorPubkey::new([1; 48]);

    #[test]
    fn source_with_the_most_stake_counts() {
        let funds = |eth: u64, compounds, has_started| {
            Some(Funds { gwei: eth * GWEI_PER_ETH, compounds, has_started, is_lidos: false })
        };
        let large = funds(2048, true, false);
        let first = funds(1, true, false);
        for (name, entered, deposit, chain, expected) in [
            ("no source", None, None, None, None),
            ("rewards that are paid out", None, None, funds(40, false, true), Some(32)),
            ("above the largest stake", None, None, funds(2100, true, true), Some(2048)),
            ("after penalties", None, None, funds(30, true, true), Some(32)),
            ("only the first deposit", None, None, first, None),
            ("the file has the second deposit", None, large, first, Some(2048)),
            ("withdrawn since the deposit", None, large, funds(100, true, true), Some(100)),
            (
                "added since the deposit",
                None,
                funds(32, false, false),
                funds(900, true, true),
                Some(900),
            ),
            ("entered too little", Some(32), None, funds(900, true, true), Some(900)),
            ("entered for a later deposit", Some(1000), None, funds(900, true, true), Some(1000)),
        ] {
            let stakes = Stakes {
                entered: entered.map(|eth| (VALIDATOR, eth)).into_iter().collect(),
                deposits: deposit.map(|funds| (VALIDATOR, funds)).into_iter().collect(),
                chain: chain.map(|funds| (VALIDATOR, funds)).into_iter().collect(),
                unread: None,
            };
            assert_eq!(stakes.validator_stake(&VALIDATOR).map(|(eth, _)| eth), expected, "{name}");
        }
    }

    #[test]
    fn first_valid_deposit_decides_whether_a_queued_validator_is_lidos() {
        let [genesis, other_chain] = [1, 2].map(|byte| ForkVersion::new([byte; 4]));
        let vault = LIDO[0].vault.parse().unwrap();
        let lido = queued_deposit(vault, genesis);
        let invalid = queued_deposit(vault, other_chain);
        let other = queued_deposit(ExecutionAddress::new([1; 20]), genesis);

        for (name, queue, expected) in [
            ("Lido's deposit", &[lido][..], true),
            ("a top-up that names another address", &[lido, other], true),
            ("a top-up that names the vault", &[other, lido], false),
            ("an invalid first deposit", &[invalid, other], false),
        ] {
            let funds = funds_on_chain(&[], queue, Some(genesis));
            assert_eq!(funds[&lido.pubkey].is_lidos, expected, "{name}");
        }
    }

    #[test]
    fn stake_counts_once_before_and_after_the_report_of_the_oracle() {
        let stakes = Stakes { entered: [(VALIDATOR, 2048)].into(), ..Stakes::default() };
        for (reported, expected) in [(64, 2080), (2080, 2080), (3000, 3000)] {
            assert_eq!(
                stakes.cluster_stake(Members { accepted: &[VALIDATOR], count: 2, reported }),
                expected
            );
        }
    }
}
