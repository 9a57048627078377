//! Contracts and web page of Lido's Community Staking Module.
//!
//! Source: Lido's manual, "Deployed Contracts"; lidofinance/core, `deployed-mainnet.json` and `deployed-hoodi.json`.

use hearth_types::ExecutionAddress;

/// Lido on one network.
#[derive(Clone, Copy, Debug)]
pub struct Lido {
    /// Name of the network.
    pub network: &'static str,
    /// Id of its chain.
    pub chain_id: u64,
    /// Withdrawal address of all validators.
    pub vault: &'static str,
    /// Their fee recipient. Lido punishes any other one.
    pub fee_recipient: &'static str,
    /// Contract whose events ask validators to exit.
    pub exit_bus: &'static str,
    /// Web page that takes the bond and the deposit data.
    pub page: &'static str,
}

/// Networks on which Lido runs.
pub const LIDO: [Lido; 2] = [
    Lido {
        network: "mainnet",
        chain_id: 1,
        vault: "0xB9D7934878B5FB9610B3fE8A5e441e8fad7E293f",
        fee_recipient: "0x388C818CA8B9251b393131C08a736A67ccB19297",
        exit_bus: "0x0De4Ea0184c2ad0BacA7183356Aea5B8d5Bf5c6e",
        page: "https://csm.lido.fi",
    },
    Lido {
        network: "hoodi",
        chain_id: 560_048,
        vault: "0x4473dCDDbf77679A643BdB654dbd86D67F8d32f2",
        fee_recipient: "0x9b108015fe433F173696Af3Aa0CF7CDb3E104258",
        exit_bus: "0x8664d394C2B3278F26A1B44B967aEf99707eeAB2",
        page: "https://csm.testnet.fi",
    },
];

impl Lido {
    /// Lido on the network on which this address is its vault.
    pub fn of_vault(address: ExecutionAddress) -> Option<Self> {
        LIDO.into_iter().find(|lido| lido.vault.parse().ok() == Some(address))
    }

    /// Whether it takes validators with its vault and these terms.
    pub fn takes(&self, network: &str, fee_recipient: &str, compounding: bool) -> bool {
        self.network == network && self.fee_recipient.eq_ignore_ascii_case(fee_recipient) && !compounding
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::Network;
    use hearth_types::typed::checksum_address;

    use super::*;

    #[test]
    fn addresses_have_their_checksums_and_networks_their_ids() {
        for lido in LIDO {
            for address in [lido.vault, lido.fee_recipient, lido.exit_bus] {
                assert_eq!(checksum_address(&address.parse().unwrap()), address);
            }
            assert!(Network::public().any(|it| it.name == lido.network && it.chain_id == lido.chain_id));
        }
    }
}
