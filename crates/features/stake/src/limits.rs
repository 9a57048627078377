//! The constants of the connected chain that determine whether it accepts a deposit, withdrawal,
//! exit or consolidation. Amounts are in Gwei.
//!
//! Source: consensus-specs, electra/beacon-chain.md and gloas/beacon-chain.md,
//! `get_consolidation_churn_limit`.

use hearth_api::wallet::{DEPOSIT_CONTRACT, DEPOSIT_NETWORKS};
use hearth_beacon::{Config, izar_schedule, unsupported_forks};
use hearth_types::{
    ACTIVATION_BALANCE_GWEI, Epoch, ExecutionAddress, ForkVersion, GWEI_PER_ETH, Network,
};

/// The chain's constants, as one beacon node reports them.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct ChainLimits {
    pub(crate) chain_id: u64,
    /// Whether the stake is real money.
    pub(crate) is_real_money: bool,
    /// Whether the stake is ether. It isn't on Gnosis Chain and its testnet.
    pub(crate) is_ether: bool,
    /// `None` if Hearth doesn't make deposits on this chain.
    pub(crate) deposit_contract: Option<ExecutionAddress>,
    /// The balance that activates a validator.
    pub(crate) min_balance: u64,
    /// The highest effective balance of a compounding validator.
    pub(crate) max_balance: u64,
    /// How many epochs a validator must be active before it can exit, withdraw or be consolidated.
    pub(crate) shard_committee_period: u64,
    /// Epochs from an exit request to the exit, if the exit queue is empty.
    pub(crate) exit_delay: u64,
    /// Epochs from an exit until the balance can be withdrawn.
    pub(crate) payout_delay: u64,
    /// The capacity of the queue of partial withdrawals.
    pub(crate) max_withdrawals: usize,
    /// The capacity of the consolidation queue.
    pub(crate) max_consolidations: usize,
    /// Forks that this version doesn't support, earliest first.
    pub(crate) unknown_forks: Vec<Epoch>,
    /// The first epoch of Izar, or [`Epoch::FAR_FUTURE`] if it isn't scheduled.
    pub(crate) izar: Epoch,
    churn: Churn,
}

/// The constants that limit how much stake can be consolidated per epoch.
#[derive(Clone, Debug, Eq, PartialEq)]
struct Churn {
    /// The minimum churn per epoch.
    min_per_epoch: u64,
    /// The total churn is the active stake divided by this.
    quotient: u64,
    /// The part of the total churn that goes to deposits and exits. Consolidations get the rest.
    for_exits: u64,
    /// From Gloas on, the consolidation churn is the active stake divided by this.
    gloas_quotient: u64,
}

impl ChainLimits {
    /// Reads a beacon node's `config/spec` response. `genesis` is the chain's genesis fork version.
    /// Missing constants default to mainnet's values.
    ///
    /// Returns `None` if the response is malformed, doesn't identify a chain, or contradicts what
    /// Hearth knows about a public network.
    pub(crate) fn from_config(config: &Config, genesis: ForkVersion) -> Option<Self> {
        let value = |key: &str| config.get(key)?.as_str();
        let number =
            |key: &str, mainnet: u64| value(key).map_or(Some(mainnet), |text| text.parse().ok());
        let count = |key, mainnet| usize::try_from(number(key, mainnet)?).ok();

        let chain_id = value("DEPOSIT_CHAIN_ID")?.parse().ok()?;
        let contract: ExecutionAddress = value("DEPOSIT_CONTRACT_ADDRESS")?.parse().ok()?;
        let public = Network::public()
            .find(|network| network.chain_id == chain_id || network.fork_version == genesis);
        let name = public.as_ref().map(|network| network.name.as_str());
        let takes_ether = name.is_some_and(|name| DEPOSIT_NETWORKS.contains(&name));

        let mixes_networks = public
            .as_ref()
            .is_some_and(|network| (network.chain_id, network.fork_version) != (chain_id, genesis));
        let has_wrong_contract = takes_ether && DEPOSIT_CONTRACT.parse() != Ok(contract);
        if mixes_networks || has_wrong_contract {
            return None;
        }

        let unknown_forks = unsupported_forks(config).ok()?;
        let izar = izar_schedule(config).ok()?;

        let allows_deposits = takes_ether || public.is_none();
        Some(Self {
            chain_id,
            is_real_money: public.as_ref().is_some_and(Network::holds_real_money),
            is_ether: !matches!(name, Some("gnosis" | "chiado")),
            deposit_contract: if allows_deposits { Some(contract) } else { None },
            min_balance: number("MIN_ACTIVATION_BALANCE", ACTIVATION_BALANCE_GWEI)?,
            max_balance: number("MAX_EFFECTIVE_BALANCE_ELECTRA", 2_048 * GWEI_PER_ETH)?,
            shard_committee_period: number("SHARD_COMMITTEE_PERIOD", 256)?,
            // The specification's `compute_activation_exit_epoch` adds 1 + `MAX_SEED_LOOKAHEAD`.
            exit_delay: number("MAX_SEED_LOOKAHEAD", 4)?.saturating_add(1),
            payout_delay: number("MIN_VALIDATOR_WITHDRAWABILITY_DELAY", 256)?,
            max_withdrawals: count("PENDING_PARTIAL_WITHDRAWALS_LIMIT", 1 << 27)?,
            max_consolidations: count("PENDING_CONSOLIDATIONS_LIMIT", 1 << 18)?,
            unknown_forks: unknown_forks.iter().map(|fork| fork.epoch).collect(),
            izar: izar.map_or(Epoch::FAR_FUTURE, |fork| fork.epoch),
            churn: Churn {
                min_per_epoch: number("MIN_PER_EPOCH_CHURN_LIMIT_ELECTRA", 128 * GWEI_PER_ETH)?,
                quotient: number("CHURN_LIMIT_QUOTIENT", 1 << 16)?,
                for_exits: number("MAX_PER_EPOCH_ACTIVATION_EXIT_CHURN_LIMIT", 256 * GWEI_PER_ETH)?,
                gloas_quotient: number("CONSOLIDATION_CHURN_LIMIT_QUOTIENT", 1 << 16)?,
            },
        })
    }

    /// Whether a chain with this total active stake has enough churn to accept consolidations.
    ///
    /// On mainnet before Gloas, the churn is `max(stake / 65,536, 128 ETH) - 256 ETH`. It must
    /// reach 33 ETH, which takes about 18.9 million ETH of stake.
    pub(crate) fn has_consolidation_churn(&self, stake: u64, is_gloas: bool) -> bool {
        let Churn { min_per_epoch: least, quotient, for_exits, gloas_quotient } = self.churn;
        let churn = if is_gloas {
            stake.checked_div(gloas_quotient).unwrap_or(0)
        } else {
            let total_churn = stake.checked_div(quotient).unwrap_or(0).max(least);
            total_churn.saturating_sub(for_exits)
        };

        // The specification rounds the churn down to whole ether.
        churn - churn % GWEI_PER_ETH > self.min_balance
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limits(chain_id: u64, genesis: u32, contract: &str) -> Option<ChainLimits> {
        let config = [
            ("DEPOSIT_CHAIN_ID", chain_id.to_string()),
            ("DEPOSIT_CONTRACT_ADDRESS", contract.into()),
        ];
        let config = config.map(|(key, value)| (key.to_owned(), value.into()));
        ChainLimits::from_config(&config.into(), ForkVersion::new(genesis.to_be_bytes()))
    }

    #[test]
    fn beacon_node_cannot_name_another_deposit_contract_for_a_public_network() {
        let other = format!("0x{}", "42".repeat(20));
        let contract =
            |id, genesis, told| limits(id, genesis, told).map(|it| it.deposit_contract.is_some());
        assert_eq!(contract(1, 0, DEPOSIT_CONTRACT), Some(true));
        assert_eq!(contract(1, 0, &other), None);
        assert_eq!(contract(1, 77, &other), None, "the chain id of mainnet");
        assert_eq!(contract(77, 0, &other), None, "the fork version of mainnet");
        assert_eq!(contract(77, 77, &other), Some(true), "a private chain");
        assert_eq!(contract(100, 0x64, &other), Some(false), "Gnosis takes a token");
    }

    #[test]
    fn mainnet_consolidates_from_289_ether_of_churn_and_from_33_with_gloas() {
        let limits = limits(1, 0, DEPOSIT_CONTRACT).unwrap();
        for (least, is_gloas) in [(289, false), (33, true)] {
            let stake = (least * GWEI_PER_ETH) << 16;
            assert_eq!(
                [stake - 1, stake].map(|stake| limits.has_consolidation_churn(stake, is_gloas)),
                [false, true]
            );
        }
    }
}
