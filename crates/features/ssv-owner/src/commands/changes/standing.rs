//! Reads the status of validators on the beacon chain, as far as the beacon nodes agree on it.

use std::fmt::Display;

use hearth_beacon::{
    BeaconError, BeaconNode, ChainValidator, Config, ValidatorName, izar_schedule,
};
use hearth_home::clock;
use hearth_text::text;
use hearth_types::{ChainSpec, Epoch, SsvNetwork, ValidatorPubkey};
use thiserror::Error;

use crate::commands::duties::{DutiesError, connect};

/// How many slots a beacon node's head may lag behind. Source: ADR 41.
const MAX_HEAD_LAG_SLOTS: u64 = 8;
/// How many epochs a validator must be active before it can exit, unless the beacon node's config
/// has another value.
const SHARD_COMMITTEE_PERIOD: u64 = 256;

/// A validator's status on the beacon chain.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Standing {
    /// The status is unknown, for this reason.
    Unknown(String),
    /// The chain doesn't know the validator, or hasn't activated it yet.
    Waiting,
    /// The validator is active, but the chain would ignore an exit before this epoch.
    TooYoung(Epoch),
    Active,
    /// The validator has an exit epoch, and still has duties until then.
    Exiting,
    /// The validator has exited, or Izar has ended the duties of its BLS key.
    Exited,
}

impl Standing {
    /// `least_age` is how many epochs a validator must be active before it can exit.
    pub(super) fn from_validator(validator: &ChainValidator, now: Epoch, least_age: u64) -> Self {
        let may_exit = validator.activation_epoch.saturating_add(least_age);
        if validator.exit_epoch <= now {
            Self::Exited
        } else if validator.exit_epoch != Epoch::FAR_FUTURE {
            Self::Exiting
        } else if validator.activation_epoch > now {
            Self::Waiting
        } else if may_exit > now {
            Self::TooYoung(may_exit)
        } else {
            Self::Active
        }
    }
}

/// One beacon node's statuses for the requested validators, in order, or why it has none.
pub(super) type Answer<Failure = NoStanding> = Result<Vec<Standing>, Failure>;

/// Why a beacon node can't report the statuses.
#[derive(Debug, Error)]
pub(super) enum NoStanding {
    #[error(transparent)]
    Connection(DutiesError),
    #[error(transparent)]
    Request(BeaconError),
    /// The node isn't in sync, or follows another chain.
    #[error("{}", text!("ssv.change.behind", node = .node))]
    Behind { node: String },
}

/// Which beacon nodes must agree on a status.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Agreement {
    /// Every configured beacon node. Used where a wrong status could cost stake.
    All,
    /// The beacon nodes that respond and are synced. Used where a wrong status costs at most a
    /// transaction fee.
    Answering,
}

/// Asks each beacon node about the validators, and returns the agreed status of each.
pub(super) async fn read(
    validators: &[ValidatorPubkey],
    beacon_nodes: &[String],
    network: SsvNetwork,
    agreement: Agreement,
) -> Vec<(ValidatorPubkey, Standing)> {
    let mut answers = Vec::new();
    match connect(beacon_nodes, network).await {
        Ok((nodes, spec)) => {
            for (node, status) in nodes.nodes_with_status() {
                let answer = ask_node(&node, &spec, validators).await.map_err(NoStanding::Request);
                let has_other_chain = status.reachable && !status.network_ok;
                let behind = || NoStanding::Behind { node: node.name().to_string() };
                answers.push(answer.and_then(|found| {
                    if has_other_chain { Err(behind()) } else { found.ok_or_else(behind) }
                }));
            }
        }
        // Without any answers, `agreed_standing` reports that no beacon node responds.
        Err(DutiesError::Silent) => {}
        Err(error) => answers.push(Err(NoStanding::Connection(error))),
    }

    validators
        .iter()
        .enumerate()
        .map(|(position, key)| (*key, agreed_standing(&answers, position, agreement)))
        .collect()
}

/// The agreed status of the validator at `position` in the answers. A beacon node that disagrees
/// with the others can make the status unknown, but can't change it.
pub(super) fn agreed_standing(
    answers: &[Answer<impl Display>],
    position: usize,
    agreement: Agreement,
) -> Standing {
    let failure_counts = agreement == Agreement::All || answers.iter().all(Result::is_err);
    if failure_counts && let Some(reason) = answers.iter().find_map(|answer| answer.as_ref().err())
    {
        return Standing::Unknown(reason.to_string());
    }

    let mut each = answers.iter().flatten().map(|standings| standings.get(position));
    match each.next().flatten() {
        None => Standing::Unknown(text!("ssv.assumed.silent")),
        Some(first) if each.all(|other| other == Some(first)) => first.clone(),
        Some(_) => Standing::Unknown(text!("ssv.change.disagree")),
    }
}

/// Reads the statuses from one beacon node. Returns `None` if it's syncing, optimistic or behind.
async fn ask_node(
    node: &BeaconNode,
    spec: &ChainSpec,
    validators: &[ValidatorPubkey],
) -> Result<Option<Vec<Standing>>, BeaconError> {
    let now = spec.slot_at(clock::now()).unwrap_or_default();
    let syncing = node.syncing().await?;
    if syncing.is_syncing
        || syncing.is_optimistic
        || syncing.head_slot.saturating_add(MAX_HEAD_LAG_SLOTS) < now
    {
        return Ok(None);
    }

    let config = node.config().await?;
    // After Izar, SSV operators have no duties, whether or not the validator has exited.
    if has_reached_izar(&config, spec.epoch_of(syncing.head_slot.min(now))) {
        return Ok(Some(vec![Standing::Exited; validators.len()]));
    }

    let least_age =
        config.get("SHARD_COMMITTEE_PERIOD").and_then(|value| value.as_str()?.parse::<u64>().ok());
    let least_age = least_age.unwrap_or(SHARD_COMMITTEE_PERIOD);

    // `false` selects the head state instead of the finalized one.
    let names = Vec::from_iter(validators.iter().copied().map(ValidatorName::Key));
    let found = node.chain_validators(&names, false).await?;
    let standing = |key: &ValidatorPubkey| {
        let validator = found.iter().find(|validator| validator.pubkey == *key);
        validator.map_or(Standing::Waiting, |validator| {
            Standing::from_validator(validator, spec.epoch_of(now), least_age)
        })
    };
    Ok(Some(validators.iter().map(standing).collect()))
}

/// Whether a beacon node with this config has reached Izar in `epoch`.
pub(super) fn has_reached_izar(config: &Config, epoch: Epoch) -> bool {
    matches!(izar_schedule(config), Ok(Some(izar)) if izar.has_begun(epoch))
}
