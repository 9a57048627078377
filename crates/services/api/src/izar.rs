//! The owner's decision about Izar, the upgrade that replaces BLS keys and exits every validator
//! that hasn't registered a new key. Also says whether a cluster could use such a key, and how to
//! create one.
//!
//! Source: EIP-8483, which is a draft.

use std::fmt;
use std::ops::RangeInclusive;

use hearth_text::{listed, text};
use hearth_types::{Network, ValidatorIndex, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::view::OperatorStatus;

/// How many operators can share a new key. One of three could take the whole key, and more than
/// seven would send too much for each signature.
const KEY_OPERATORS: RangeInclusive<usize> = 4..=7;

/// What should become of a validator at Izar. It's stored, and only steers this node's reminders.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum IzarChoice {
    /// Register a new key, for the cluster to sign with.
    Keep,
    /// Register a new key, for a solo validator client to sign with.
    KeepSolo,
    /// Let Izar exit the validator.
    Exit,
    /// This node's user doesn't control the withdrawal address, so someone else decides.
    NotOwner,
}

/// Stores one decision for several validators. If any of them doesn't allow it, nothing is stored.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct ChooseIzarRequest {
    pub choice: IzarChoice,
    #[cfg_attr(test, ts(type = "string[]"))]
    pub validators: Vec<ValidatorPubkey>,
}

/// Why a cluster couldn't sign with a new key. It's displayed as whole sentences.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum KeyObstacle {
    /// SSV operators run the validator.
    Ssv,
    /// The cluster has this many operators, which is too few or too many.
    OperatorCount(usize),
    /// The threshold is below two thirds.
    LowThreshold { threshold: u8, operators: usize },
    /// These operators don't run Hearth.
    OtherClients(Vec<String>),
    /// These operators haven't said what they run.
    UnknownClients(Vec<String>),
}

/// Checks that a cluster could use a new key: it needs four to seven operators, all on Hearth, with
/// a threshold of two thirds. `threshold` is the one in the cluster's lock.
pub fn key_obstacle(seats: &[OperatorStatus], threshold: u8) -> Option<KeyObstacle> {
    let operators = seats.len();
    if seats.iter().any(|seat| seat.registry_number.is_some()) {
        return Some(KeyObstacle::Ssv);
    }
    if !KEY_OPERATORS.contains(&operators) {
        return Some(KeyObstacle::OperatorCount(operators));
    }
    if 3 * usize::from(threshold) < 2 * operators {
        return Some(KeyObstacle::LowThreshold { threshold, operators });
    }

    let names = |runs_hearth| {
        let found = seats.iter().filter(|seat| seat.runs_hearth() == runs_hearth);
        Vec::from_iter(found.map(OperatorStatus::called))
    };
    let others = names(Some(false));
    if !others.is_empty() {
        return Some(KeyObstacle::OtherClients(others));
    }
    let unknown = names(None);
    if unknown.is_empty() { None } else { Some(KeyObstacle::UnknownClients(unknown)) }
}

impl OperatorStatus {
    /// Whether the operator runs Hearth, or `None` if it hasn't said.
    pub fn runs_hearth(&self) -> Option<bool> {
        if self.me { Some(true) } else { Some(self.client.as_deref()? == "hearth") }
    }
}

impl fmt::Display for KeyObstacle {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reason = match self {
            Self::Ssv => return formatter.write_str(&text!("izar.obstacle.ssv")),
            Self::OperatorCount(operators) => text!("izar.obstacle.count", operators),
            Self::LowThreshold { threshold, operators } => {
                text!("izar.obstacle.threshold", threshold, operators)
            }
            Self::OtherClients(names) => text!("izar.obstacle.clients", names = listed(names)),
            Self::UnknownClients(names) => text!("izar.obstacle.unknown", names = listed(names)),
        };
        formatter.write_str(&text!("izar.obstacle.needs", reason))
    }
}

/// Says who can sign with a registered key, and what it costs if nobody does.
pub fn who_signs(obstacle: Option<&KeyObstacle>) -> String {
    let reason = obstacle.map_or_else(|| text!("izar.mustSplit"), KeyObstacle::to_string);
    text!("izar.whoSigns", reason)
}

/// The command of ethstaker-deposit-cli 2.0 that creates a validator's new key and its registration
/// file. `network` is the name of the validator's network.
///
/// The validator's index is used as the account index, so one mnemonic never gives two validators
/// the same key. The beacon chain would silently ignore the second registration.
pub fn key_command(network: &str, pubkey: ValidatorPubkey, index: ValidatorIndex) -> String {
    let chain = if Network::public().any(|public| public.name == network) {
        format!("--chain {network}")
    } else {
        r#"--devnet_chain_setting "$(cat devnet.json)""#.to_owned()
    };
    format!(
        "./deposit.sh pq-registration {chain} --role validator --bls_pubkeys {pubkey} \
         --start_index {index} --sweep_thresholds none --consolidation_targets none"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seats(count: u8) -> Vec<OperatorStatus> {
        let seat = |number| OperatorStatus {
            number,
            me: number == 1,
            client: (number > 1).then(|| "hearth".to_owned()),
            ..OperatorStatus::default()
        };
        (1..=count).map(seat).collect()
    }

    #[test]
    fn key_needs_four_to_seven_operators_and_two_thirds_of_them() {
        let low = |threshold, operators| Some(KeyObstacle::LowThreshold { threshold, operators });
        for (threshold, operators, expected) in [
            (3, 3, Some(KeyObstacle::OperatorCount(3))),
            (2, 4, low(2, 4)),
            (3, 4, None),
            (3, 5, low(3, 5)),
            (4, 5, None),
            (4, 6, None),
            (4, 7, low(4, 7)),
            (5, 7, None),
            (6, 8, Some(KeyObstacle::OperatorCount(8))),
        ] {
            let found = key_obstacle(&seats(operators), threshold);
            assert_eq!(found, expected, "{threshold} of {operators}");
        }
    }

    #[test]
    fn every_operator_must_be_known_to_run_hearth() {
        let mut seats = seats(4);
        seats[1].client = None;
        let unknown = KeyObstacle::UnknownClients(vec![seats[1].called()]);
        assert_eq!(key_obstacle(&seats, 3), Some(unknown));

        seats[2].client = Some("charon".into());
        let other = KeyObstacle::OtherClients(vec![seats[2].called()]);
        assert_eq!(key_obstacle(&seats, 3), Some(other));

        seats[0].registry_number = Some(12);
        assert_eq!(key_obstacle(&seats, 3), Some(KeyObstacle::Ssv));
    }

    #[test]
    fn command_names_the_network_the_key_and_an_account_of_its_own() {
        let command = |network| {
            key_command(network, ValidatorPubkey::new([0xab; 48]), ValidatorIndex::new(7))
        };
        let expected = format!(
            "./deposit.sh pq-registration --chain hoodi --role validator --bls_pubkeys 0x{} \
             --start_index 7 --sweep_thresholds none --consolidation_targets none",
            "ab".repeat(48)
        );
        assert_eq!(command("hoodi"), expected);
        assert!(
            command("x; rm").contains(r#"n --devnet_chain_setting "$(cat devnet.json)" --role"#)
        );
    }
}
