//! Works out which chain a beacon node is on, from its genesis, parameters and fork schedule, and
//! whether two nodes are on the same chain. No I/O.
//!
//! A fork schedule's *horizon* is the first epoch of a fork that this version of Hearth doesn't
//! know.

use hearth_types::{
    ChainSpec, Deadlines, Epoch, ForkName, ForkSchedule, GloasDeadlines, InvalidSpec, Preset, Root,
    ScheduledFork, UnixMillis, fork_title,
};
use thiserror::Error;

use crate::error::{SpecProblem, short};
use crate::wire::{Config, Genesis, ScheduleEntry};

/// A difference that shows two nodes to be on different networks. In each variant, `ours` is the
/// first chain's value and `theirs` is the second's.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum Difference {
    /// The genesis validators roots differ.
    #[error("genesis validators root {ours} vs. {theirs}")]
    GenesisValidatorsRoot { ours: Root, theirs: Root },
    /// The genesis times differ.
    #[error("genesis at {ours} ms vs. {theirs} ms")]
    GenesisTime { ours: UnixMillis, theirs: UnixMillis },
    /// The slot lengths differ.
    #[error("slots of {ours} ms vs. {theirs} ms")]
    SlotLength { ours: u64, theirs: u64 },
    /// The numbers of slots per epoch differ.
    #[error("{ours} slots per epoch vs. {theirs}")]
    EpochLength { ours: u64, theirs: u64 },
    /// Both chains have this fork and it has begun on at least one, but its version or epoch
    /// differs.
    #[error("fork {} with version {} at epoch {} vs. {} at epoch {}",
        .ours.name.as_str(), .ours.version, .ours.epoch, .theirs.version, .theirs.epoch)]
    Fork { ours: ScheduledFork, theirs: ScheduledFork },
    /// The two chains' forks can't be combined into one valid schedule.
    #[error("incompatible forks: {0}")]
    Forks(#[from] InvalidSpec),
}

/// Builds the chain's parameters from a node's `beacon/genesis`, `config/spec` and
/// `config/fork_schedule`.
///
/// Forks are read by name. The schedule ends at a fork whose name or version this version of Hearth
/// does not know: nothing is signed from its epoch on. `SLOT_DURATION_MS` defines the slot length.
/// `SECONDS_PER_SLOT` is used for nodes without it.
pub(crate) fn chain_spec(
    genesis: &Genesis,
    config: &Config,
    schedule: Option<&[ScheduleEntry]>,
) -> Result<ChainSpec, SpecProblem> {
    let forks = known_forks(config)?;
    if forks.first().is_some_and(|first| first.version != genesis.genesis_fork_version) {
        return Err(SpecProblem::Contradiction("the fork version at genesis"));
    }

    let unnamed = first_unnamed_fork_epoch(&forks, schedule.unwrap_or_default())?;
    let horizon =
        unsupported_forks(config)?.iter().map(|fork| fork.epoch).fold(unnamed, Epoch::min);

    let genesis_ms =
        genesis.genesis_time_s.checked_mul(1_000).ok_or(SpecProblem::OutOfRange("genesis time"))?;
    Ok(ChainSpec::new(
        UnixMillis::new(genesis_ms),
        genesis.genesis_validators_root,
        slot_ms(config)?,
        required(config, "SLOTS_PER_EPOCH")?,
        ForkSchedule::new(forks, horizon)?,
    )?
    .with_preset(preset(config)?)
    .with_deadlines(deadlines(config)?, gloas_deadlines(config)?))
}

/// Upper bound for a preset value. The largest on any real chain is 8,192.
const MAX_PRESET_VALUE: u64 = 1 << 20;

/// Reads the preset: the sizes and factors that differ between chains. Missing values default to
/// mainnet's.
fn preset(config: &Config) -> Result<Preset, SpecProblem> {
    let size = |key: &'static str, mainnet| match optional_value(config, key)?.unwrap_or(mainnet) {
        0 => Err(SpecProblem::OutOfRange(key)),
        size if size > MAX_PRESET_VALUE => Err(SpecProblem::OutOfRange(key)),
        size => Ok(size),
    };
    let mainnet = Preset::MAINNET;
    Ok(Preset {
        validators_per_committee: size(
            "MAX_VALIDATORS_PER_COMMITTEE",
            mainnet.validators_per_committee,
        )?,
        committees_per_slot: size("MAX_COMMITTEES_PER_SLOT", mainnet.committees_per_slot)?,
        sync_committee_size: size("SYNC_COMMITTEE_SIZE", mainnet.sync_committee_size)?,
        sync_committee_epochs: size(
            "EPOCHS_PER_SYNC_COMMITTEE_PERIOD",
            mainnet.sync_committee_epochs,
        )?,
        payload_committee_size: size("PTC_SIZE", mainnet.payload_committee_size)?,
        withdrawals: size("MAX_WITHDRAWALS_PER_PAYLOAD", mainnet.withdrawals)?,
        deposit_requests: size("MAX_DEPOSIT_REQUESTS_PER_PAYLOAD", mainnet.deposit_requests)?,
        withdrawal_requests: size(
            "MAX_WITHDRAWAL_REQUESTS_PER_PAYLOAD",
            mainnet.withdrawal_requests,
        )?,
        consolidation_requests: size(
            "MAX_CONSOLIDATION_REQUESTS_PER_PAYLOAD",
            mainnet.consolidation_requests,
        )?,
        base_reward_factor: size("BASE_REWARD_FACTOR", mainnet.base_reward_factor)?,
        // This is only used for estimates, so a missing or unreadable value isn't an error.
        genesis_validators: optional_value(config, "MIN_GENESIS_ACTIVE_VALIDATOR_COUNT")
            .ok()
            .flatten()
            .unwrap_or(0),
    })
}

/// A whole slot, in the basis points that deadlines are given in.
const SLOT_BPS: u64 = 10_000;

/// Reads a deadline, in basis points from the start of the slot. Defaults to mainnet's.
fn due(config: &Config, key: &'static str, mainnet: u64) -> Result<u64, SpecProblem> {
    match optional_value(config, key)?.unwrap_or(mainnet) {
        due if due < SLOT_BPS => Ok(due),
        _ => Err(SpecProblem::OutOfRange(key)),
    }
}

fn deadlines(config: &Config) -> Result<Deadlines, SpecProblem> {
    let due = |key, mainnet| due(config, key, mainnet);
    let mainnet = Deadlines::MAINNET;
    Ok(Deadlines {
        attestation: due("ATTESTATION_DUE_BPS", mainnet.attestation)?,
        aggregate: due("AGGREGATE_DUE_BPS", mainnet.aggregate)?,
        sync_message: due("SYNC_MESSAGE_DUE_BPS", mainnet.sync_message)?,
        contribution: due("CONTRIBUTION_DUE_BPS", mainnet.contribution)?,
    })
}

fn gloas_deadlines(config: &Config) -> Result<GloasDeadlines, SpecProblem> {
    let due = |key, mainnet| due(config, key, mainnet);
    let mainnet = GloasDeadlines::MAINNET;
    Ok(GloasDeadlines {
        attestation: due("ATTESTATION_DUE_BPS_GLOAS", mainnet.attestation)?,
        aggregate: due("AGGREGATE_DUE_BPS_GLOAS", mainnet.aggregate)?,
        sync_message: due("SYNC_MESSAGE_DUE_BPS_GLOAS", mainnet.sync_message)?,
        contribution: due("CONTRIBUTION_DUE_BPS_GLOAS", mainnet.contribution)?,
        payload: due("PAYLOAD_DUE_BPS", mainnet.payload)?,
        payload_vote: due("PAYLOAD_ATTESTATION_DUE_BPS", mainnet.payload_vote)?,
    })
}

/// Returns the gas limit that `GAS_LIMIT_SCHEDULE` sets for `epoch`. `None` if the schedule is
/// absent or empty, or if none of its entries has begun.
///
/// Source: EIP-8261.
pub(crate) fn gas_limit(config: &Config, epoch: Epoch) -> Result<Option<u64>, SpecProblem> {
    const KEY: &str = "GAS_LIMIT_SCHEDULE";
    let Some(schedule) = config.get(KEY).filter(|schedule| !schedule.is_null()) else {
        return Ok(None);
    };
    let entries: Vec<Config> = serde_json::from_value(schedule.clone())
        .map_err(|_| SpecProblem::Unreadable(KEY.into()))?;

    let mut latest = None;
    for entry in &entries {
        let from: Epoch = required(entry, "EPOCH")?;
        let limit: u64 = required(entry, "GAS_LIMIT")?;
        if from <= epoch {
            latest = latest.max(Some((from, limit)));
        }
    }
    Ok(latest.map(|(_, limit)| limit))
}

fn slot_ms(config: &Config) -> Result<u64, SpecProblem> {
    if let Some(slot_ms) = optional_value(config, "SLOT_DURATION_MS")? {
        return Ok(slot_ms);
    }
    let seconds: u64 = required(config, "SECONDS_PER_SLOT")?;
    seconds.checked_mul(1_000).ok_or(SpecProblem::OutOfRange("SECONDS_PER_SLOT"))
}

/// Returns the forks that this version knows and the node has scheduled, oldest first.
fn known_forks(config: &Config) -> Result<Vec<ScheduledFork>, SpecProblem> {
    let mut forks = Vec::new();
    for name in ForkName::ALL {
        let upper = name.as_str().to_uppercase();
        let (epoch_key, version_key) = match name {
            ForkName::Phase0 => (None, "GENESIS_FORK_VERSION".to_owned()),
            _ => (Some(format!("{upper}_FORK_EPOCH")), format!("{upper}_FORK_VERSION")),
        };
        let epoch = match epoch_key {
            None => Epoch::new(0),
            Some(key) => optional_value(config, &key)?.unwrap_or(Epoch::FAR_FUTURE),
        };
        if epoch != Epoch::FAR_FUTURE {
            forks.push(ScheduledFork { name, epoch, version: required(config, &version_key)? });
        }
    }
    Ok(forks)
}

/// A fork in `config/spec` that this version doesn't support.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct UnsupportedFork {
    /// Its first epoch, or [`Epoch::FAR_FUTURE`] if it isn't scheduled.
    pub epoch: Epoch,
    /// Its name, if that is fit to be shown.
    pub name: Option<String>,
}

/// Returns the forks in `config/spec` that this version doesn't support, earliest first.
pub fn unsupported_forks(config: &Config) -> Result<Vec<UnsupportedFork>, SpecProblem> {
    let mut forks = Vec::new();
    for key in config.keys() {
        let Some(name) = key.strip_suffix("_FORK_EPOCH") else { continue };
        if ForkName::from_name(name).is_none() {
            forks.push(UnsupportedFork { epoch: required(config, key)?, name: fork_title(name) });
        }
    }
    forks.sort_unstable();
    Ok(forks)
}

/// Returns the name that `config/spec` has for the unsupported fork that starts in `epoch`.
pub(crate) fn unsupported_fork_name(config: &Config, epoch: Epoch) -> Option<String> {
    if epoch == Epoch::FAR_FUTURE {
        return None;
    }
    unsupported_forks(config).ok()?.into_iter().find(|fork| fork.epoch == epoch)?.name
}

/// Returns the first epoch in `schedule` whose fork version matches none of the known `forks`, or
/// [`Epoch::FAR_FUTURE`] if there is none.
///
/// Errors: `schedule` and `forks` give different epochs for the same version.
fn first_unnamed_fork_epoch(
    forks: &[ScheduledFork],
    schedule: &[ScheduleEntry],
) -> Result<Epoch, SpecProblem> {
    let mut horizon = Epoch::FAR_FUTURE;
    for entry in schedule.iter().filter(|entry| entry.epoch != Epoch::FAR_FUTURE) {
        let mut named =
            forks.iter().filter(|fork| fork.version == entry.current_version).peekable();
        if named.peek().is_none() {
            horizon = horizon.min(entry.epoch);
        } else if named.all(|fork| fork.epoch != entry.epoch) {
            return Err(SpecProblem::Contradiction("the epoch of a fork"));
        }
    }
    Ok(horizon)
}

fn required<T: std::str::FromStr>(config: &Config, key: &str) -> Result<T, SpecProblem> {
    optional_value(config, key)?.ok_or_else(|| SpecProblem::Missing(short(key)))
}

/// Parses the value for `key` in `config/spec`. `None` if the key is missing.
pub(crate) fn optional_value<T: std::str::FromStr>(
    config: &Config,
    key: &str,
) -> Result<Option<T>, SpecProblem> {
    let Some(value) = config.get(key) else { return Ok(None) };
    let parsed = value.as_str().and_then(|text| text.parse().ok());
    parsed.map(Some).ok_or_else(|| SpecProblem::Unreadable(short(key)))
}

/// Checks that two chains are the same network, and returns the first epoch in which their fork
/// schedules differ.
///
/// `reached` is the epoch that the chain has reached. Two differences are tolerated: a fork that
/// only one side knows, because an older node doesn't know the newest fork, and a disagreement
/// about a fork after `reached`, because that fork can still be moved.
///
/// Izar's date never makes two networks. A node that has missed a postponement must not keep the
/// owner from registering a key or exiting, and those decisions need every node's date.
///
/// Errors: the difference that makes them two networks.
pub(crate) fn agree_until(
    ours: &ChainSpec,
    theirs: &ChainSpec,
    reached: Epoch,
) -> Result<Epoch, Difference> {
    if ours.genesis_validators_root != theirs.genesis_validators_root {
        let ours = ours.genesis_validators_root;
        let theirs = theirs.genesis_validators_root;
        return Err(Difference::GenesisValidatorsRoot { ours, theirs });
    }
    if ours.genesis_time != theirs.genesis_time {
        return Err(Difference::GenesisTime {
            ours: ours.genesis_time,
            theirs: theirs.genesis_time,
        });
    }
    if ours.slot_ms() != theirs.slot_ms() {
        return Err(Difference::SlotLength { ours: ours.slot_ms(), theirs: theirs.slot_ms() });
    }
    if ours.slots_per_epoch() != theirs.slots_per_epoch() {
        let ours = ours.slots_per_epoch();
        let theirs = theirs.slots_per_epoch();
        return Err(Difference::EpochLength { ours, theirs });
    }
    for name in ForkName::ALL.into_iter().filter(|name| *name != ForkName::Izar) {
        if let (Some(ours), Some(theirs)) =
            (find_fork(&ours.forks, name), find_fork(&theirs.forks, name))
            && ours != theirs
            && ours.epoch.min(theirs.epoch) <= reached
        {
            return Err(Difference::Fork { ours, theirs });
        }
    }
    Ok(first_difference(&ours.forks, &theirs.forks))
}

/// Merges two nodes' descriptions of the same network. The result has every fork that either knows,
/// and the earlier of their horizons. Where they may disagree about a fork, `ours` wins.
pub(crate) fn merge(
    ours: &ChainSpec,
    theirs: &ChainSpec,
    reached: Epoch,
) -> Result<ChainSpec, Difference> {
    agree_until(ours, theirs, reached)?;

    let forks = ForkName::ALL
        .into_iter()
        .filter_map(|name| find_fork(&ours.forks, name).or(find_fork(&theirs.forks, name)));
    let forks = without_overtaken(forks, reached);
    let horizon = ours.forks.horizon().min(theirs.forks.horizon());
    let mut both = ours.clone();
    both.forks = ForkSchedule::new(forks, horizon)?;
    Ok(both)
}

/// Leaves out each fork after `reached` that would start before its predecessor. With dates from
/// several nodes, one may have postponed the predecessor and have no date for that fork yet.
pub(crate) fn without_overtaken(
    forks: impl Iterator<Item = ScheduledFork>,
    reached: Epoch,
) -> Vec<ScheduledFork> {
    let mut kept: Vec<ScheduledFork> = Vec::new();
    for fork in forks {
        if fork.epoch <= reached || kept.last().is_none_or(|before| before.epoch <= fork.epoch) {
            kept.push(fork);
        }
    }
    kept
}

/// Returns the first epoch in which two schedules have different rules, or [`Epoch::FAR_FUTURE`] if
/// they're equal.
pub(crate) fn first_difference(ours: &ForkSchedule, theirs: &ForkSchedule) -> Epoch {
    let mut differences = Vec::new();
    for name in ForkName::ALL {
        let our_fork = find_fork(ours, name);
        let their_fork = find_fork(theirs, name);
        if our_fork != their_fork {
            differences.extend(our_fork.map(|scheduled| scheduled.epoch));
            differences.extend(their_fork.map(|scheduled| scheduled.epoch));
        }
    }
    if ours.horizon() != theirs.horizon() {
        differences.push(ours.horizon().min(theirs.horizon()));
    }

    differences.into_iter().min().unwrap_or(Epoch::FAR_FUTURE)
}

pub(crate) fn find_fork(schedule: &ForkSchedule, name: ForkName) -> Option<ScheduledFork> {
    schedule.forks().iter().find(|fork| fork.name == name).copied()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn genesis() -> Genesis {
        crate::wire::data(include_bytes!("../tests/vectors/genesis.json")).unwrap()
    }

    fn config() -> Config {
        crate::wire::data(include_bytes!("../tests/vectors/spec.json")).unwrap()
    }

    fn schedule() -> Vec<ScheduleEntry> {
        crate::wire::data(include_bytes!("../tests/vectors/fork_schedule.json")).unwrap()
    }

    fn with(changes: &[(&str, Option<Value>)]) -> Config {
        let mut config = config();
        for (key, value) in changes {
            match value {
                Some(value) => config.insert((*key).to_owned(), value.clone()),
                None => config.remove(*key),
            };
        }
        config
    }

    fn chain(changes: &[(&str, Option<Value>)]) -> Result<ChainSpec, SpecProblem> {
        chain_spec(&genesis(), &with(changes), None)
    }

    const FAR: &str = "18446744073709551615";

    #[test]
    fn slot_length_in_milliseconds_has_priority() {
        for (name, changes, expected) in [
            ("both", vec![], 6_000),
            ("both, different", vec![("SLOT_DURATION_MS", Some(json!("5500")))], 5_500),
            (
                "seconds only",
                vec![("SLOT_DURATION_MS", None), ("SECONDS_PER_SLOT", Some(json!("12")))],
                12_000,
            ),
            ("milliseconds only", vec![("SECONDS_PER_SLOT", None)], 6_000),
        ] {
            assert_eq!(chain(&changes).unwrap().slot_ms(), expected, "{name}");
        }
    }

    #[test]
    fn deadlines_come_from_the_node_and_default_to_exact_thirds() {
        use hearth_types::{Duty, DutyKind::*, Slot};
        for (key, kind, told, due_ms) in [
            ("ATTESTATION_DUE_BPS", Attester, None, 2_000),
            ("ATTESTATION_DUE_BPS", Attester, Some("3333"), 2_000),
            ("ATTESTATION_DUE_BPS", Attester, Some("2500"), 1_500),
            ("AGGREGATE_DUE_BPS", Aggregator, Some("6667"), 4_000),
            ("AGGREGATE_DUE_BPS", Aggregator, Some("5000"), 3_000),
            ("SYNC_MESSAGE_DUE_BPS", SyncMessage, Some("2500"), 1_500),
            ("CONTRIBUTION_DUE_BPS", SyncContribution, Some("5000"), 3_000),
        ] {
            let spec = chain(&[(key, told.map(|told| json!(told)))]).unwrap();
            let slot = Slot::new(1);
            let due = spec.due(Duty { slot, kind }).millis_since(spec.slot_start(slot));
            assert_eq!(due, due_ms, "{key}: {told:?}");
        }
    }

    #[test]
    fn gloas_deadlines_come_from_the_node_and_lie_in_the_slot() {
        const KEY: &str = "PAYLOAD_ATTESTATION_DUE_BPS";
        for (told, expected) in [
            (None, Ok(7_500)),
            (Some("6000"), Ok(6_000)),
            (Some("10000"), Err(SpecProblem::OutOfRange(KEY))),
        ] {
            let chain = chain(&[(KEY, told.map(|told| json!(told)))]);
            assert_eq!(chain.map(|chain| chain.gloas_deadlines.payload_vote), expected, "{told:?}");
        }
    }

    #[test]
    fn gas_limit_is_that_of_the_last_entry_that_has_begun() {
        let entry = |epoch: &str, limit: &str| json!({ "EPOCH": epoch, "GAS_LIMIT": limit });
        for (schedule, expected) in [
            (None, Ok(None)),
            (Some(json!([])), Ok(None)),
            (Some(json!([entry("10", "200")])), Ok(None)),
            (
                Some(json!([entry("9", "200"), entry("2", "300"), entry("10", "400")])),
                Ok(Some(200)),
            ),
            (Some(json!([entry("9", "much")])), Err(SpecProblem::Unreadable("GAS_LIMIT".into()))),
            (Some(json!("200")), Err(SpecProblem::Unreadable("GAS_LIMIT_SCHEDULE".into()))),
        ] {
            let config = with(&[("GAS_LIMIT_SCHEDULE", schedule.clone())]);
            assert_eq!(gas_limit(&config, Epoch::new(9)), expected, "{schedule:?}");
        }
    }

    #[test]
    fn schedule_ends_at_the_first_unknown_fork() {
        for (name, changes, expected) in [
            ("none scheduled", vec![], Epoch::FAR_FUTURE),
            ("the next fork", vec![("NEXT_FORK_EPOCH", Some(json!("9")))], Epoch::new(9)),
            (
                "the earlier of two",
                vec![("X_FORK_EPOCH", Some(json!("7"))), ("NEXT_FORK_EPOCH", Some(json!("9")))],
                Epoch::new(7),
            ),
            ("already there", vec![("NEXT_FORK_EPOCH", Some(json!("0")))], Epoch::new(0)),
            ("a name of its own", vec![("X_Y_FORK_EPOCH", Some(json!("3")))], Epoch::new(3)),
        ] {
            assert_eq!(chain(&changes).unwrap().forks.horizon(), expected, "{name}");
        }
    }

    fn heze_and_izar(heze: &str, izar: &str) -> [(&'static str, Option<Value>); 5] {
        [
            ("HEZE_FORK_EPOCH", Some(json!(heze))),
            ("HEZE_FORK_VERSION", Some(json!("0x08000042"))),
            ("IZAR_FORK_EPOCH", Some(json!(izar))),
            ("IZAR_FORK_VERSION", Some(json!("0x09000042"))),
            ("NEXT_FORK_EPOCH", Some(json!("50"))),
        ]
    }

    #[test]
    fn heze_and_izar_are_supported_and_the_fork_after_them_is_not() {
        let changes = heze_and_izar("9", "12");
        let forks = chain(&changes).unwrap().forks;
        for (epoch, name, version) in
            [(11, ForkName::Heze, "0x08000042"), (12, ForkName::Izar, "0x09000042")]
        {
            let fork = forks.at(Epoch::new(epoch)).unwrap();
            assert_eq!((fork.name, fork.version.to_string()), (name, version.into()));
        }
        assert_eq!(forks.horizon(), Epoch::new(50));

        let config = with(&changes);
        let next = UnsupportedFork { epoch: Epoch::new(50), name: Some("Next".into()) };
        assert_eq!(unsupported_forks(&config).unwrap()[0], next);
        assert_eq!(unsupported_fork_name(&config, next.epoch), next.name);
        assert_eq!(unsupported_fork_name(&config, Epoch::new(12)), None);
    }

    #[test]
    fn node_with_another_date_for_izar_stays_on_our_network() {
        for (name, ours, theirs, reached, agrees_until, izar) in [
            ("only they have it", ("9", FAR), ("9", "12"), 6, 12, Some(12)),
            ("they have missed a postponement", ("9", "30"), ("9", "12"), 20, 12, Some(30)),
            ("they have missed one of Heze too", ("20", FAR), ("9", "12"), 6, 9, None),
        ] {
            let [ours, theirs] =
                [ours, theirs].map(|(heze, izar)| chain(&heze_and_izar(heze, izar)).unwrap());
            let reached = Epoch::new(reached);
            assert_eq!(
                agree_until(&ours, &theirs, reached),
                Ok(Epoch::new(agrees_until)),
                "{name}"
            );
            let both = merge(&ours, &theirs, reached).unwrap();
            assert_eq!(both.izar().map(|izar| izar.epoch.get()), izar, "{name}");
        }
    }

    #[test]
    fn known_fork_without_an_epoch_is_left_out() {
        for epoch in [Some(json!(FAR)), None] {
            let spec = chain(&[("FULU_FORK_EPOCH", epoch), ("FULU_FORK_VERSION", None)]).unwrap();
            assert_eq!(spec.forks.at(Epoch::new(u64::MAX - 1)).unwrap().name, ForkName::Electra);
        }
    }

    #[test]
    fn schedule_ends_at_a_fork_without_a_name() {
        let mut entries = schedule();
        let spec = chain_spec(&genesis(), &config(), Some(&entries)).unwrap();
        assert_eq!(spec.forks.horizon(), Epoch::FAR_FUTURE);
        let mut unknown = ScheduleEntry {
            current_version: "0x09000042".parse().unwrap(),
            epoch: Epoch::FAR_FUTURE,
        };
        entries.push(unknown);
        let spec = chain_spec(&genesis(), &config(), Some(&entries)).unwrap();
        assert_eq!(spec.forks.horizon(), Epoch::FAR_FUTURE, "announced without an epoch");
        unknown.epoch = Epoch::new(6);
        entries.push(unknown);
        let spec = chain_spec(&genesis(), &config(), Some(&entries)).unwrap();
        assert_eq!(spec.forks.horizon(), Epoch::new(6));
    }

    #[test]
    fn invalid_chain_is_rejected_with_the_name_of_the_value() {
        let unreadable = |key: &str| Err(SpecProblem::Unreadable(key.to_owned()));
        let missing = |key: &str| Err(SpecProblem::Missing(key.to_owned()));
        for (key, value, expected) in [
            ("SLOTS_PER_EPOCH", None, missing("SLOTS_PER_EPOCH")),
            (
                "SLOTS_PER_EPOCH",
                Some(json!("0")),
                Err(InvalidSpec::OutOfRange("slots per epoch").into()),
            ),
            (
                "SLOTS_PER_EPOCH",
                Some(json!(FAR)),
                Err(InvalidSpec::OutOfRange("slots per epoch").into()),
            ),
            ("SLOTS_PER_EPOCH", Some(json!(8)), unreadable("SLOTS_PER_EPOCH")),
            (
                "SLOT_DURATION_MS",
                Some(json!("0")),
                Err(InvalidSpec::OutOfRange("slot duration").into()),
            ),
            (
                "SLOT_DURATION_MS",
                Some(json!(FAR)),
                Err(InvalidSpec::OutOfRange("slot duration").into()),
            ),
            ("SLOT_DURATION_MS", Some(json!("-1")), unreadable("SLOT_DURATION_MS")),
            ("SLOT_DURATION_MS", Some(json!("")), unreadable("SLOT_DURATION_MS")),
            ("FULU_FORK_VERSION", None, missing("FULU_FORK_VERSION")),
            ("FULU_FORK_VERSION", Some(json!("0x06")), unreadable("FULU_FORK_VERSION")),
            ("FULU_FORK_EPOCH", Some(json!("soon")), unreadable("FULU_FORK_EPOCH")),
            ("FULU_FORK_EPOCH", Some(json!("18446744073709551616")), unreadable("FULU_FORK_EPOCH")),
            ("GLOAS_FORK_EPOCH", Some(json!(["9"])), unreadable("GLOAS_FORK_EPOCH")),
            ("FULU_FORK_EPOCH", Some(json!("1")), Err(InvalidSpec::OutOfOrder("fulu").into())),
            ("GENESIS_FORK_VERSION", None, missing("GENESIS_FORK_VERSION")),
            (
                "GENESIS_FORK_VERSION",
                Some(json!("0x00000001")),
                Err(SpecProblem::Contradiction("the fork version at genesis")),
            ),
        ] {
            assert_eq!(chain(&[(key, value.clone())]), expected, "{key} {value:?}");
        }
        let seconds = [("SLOT_DURATION_MS", None), ("SECONDS_PER_SLOT", Some(json!(FAR)))];
        assert_eq!(chain(&seconds), Err(SpecProblem::OutOfRange("SECONDS_PER_SLOT")));
        let late = Genesis { genesis_time_s: u64::MAX, ..genesis() };
        assert_eq!(
            chain_spec(&late, &config(), None),
            Err(SpecProblem::OutOfRange("genesis time"))
        );
        let mut moved = schedule();
        moved.iter_mut().for_each(|entry| entry.epoch = Epoch::new(5));
        assert_eq!(
            chain_spec(&genesis(), &config(), Some(&moved)),
            Err(SpecProblem::Contradiction("the epoch of a fork"))
        );
    }

    #[test]
    fn nodes_agree_up_to_the_first_fork_that_only_one_knows() {
        let next = |epoch: &str| vec![("NEXT_FORK_EPOCH", Some(json!(epoch)))];
        let gloas = |epoch: &str| vec![("GLOAS_FORK_EPOCH", Some(json!(epoch)))];
        let reached = Epoch::new(6);
        let no_fulu = vec![("FULU_FORK_EPOCH", None)];
        for (name, ours, theirs, expected) in [
            ("equal", vec![], vec![], Some(Epoch::FAR_FUTURE)),
            ("both expect a next one", next("9"), next("9"), Some(Epoch::FAR_FUTURE)),
            ("one expects a next one", vec![], next("9"), Some(Epoch::new(9))),
            ("at different epochs", next("7"), next("9"), Some(Epoch::new(7))),
            ("one does not know fulu", no_fulu.clone(), vec![], Some(Epoch::new(4))),
            ("nor a next one", no_fulu, next("3"), Some(Epoch::new(3))),
            ("fulu at another epoch", vec![], vec![("FULU_FORK_EPOCH", Some(json!("5")))], None),
            (
                "fulu of another version",
                vec![],
                vec![("FULU_FORK_VERSION", Some(json!("0x06000043")))],
                None,
            ),
            ("gloas is moved", gloas("9"), gloas("7"), Some(Epoch::new(7))),
            ("gloas is moved after it began", gloas("9"), gloas("6"), None),
            ("longer slots", vec![], vec![("SLOT_DURATION_MS", Some(json!("12000")))], None),
        ] {
            let ours = chain(&ours).unwrap();
            let theirs = chain(&theirs).unwrap();
            assert_eq!(agree_until(&ours, &theirs, reached).ok(), expected, "{name}");
            assert_eq!(
                agree_until(&theirs, &ours, reached).ok(),
                expected,
                "{name}, the other way round"
            );
            let Ok(both) = merge(&ours, &theirs, reached) else {
                assert_eq!(expected, None, "{name}");
                continue;
            };
            let first = if name == "gloas is moved" { &theirs } else { &both };
            assert_eq!(merge(&theirs, &ours, reached).as_ref(), Ok(first), "{name}");
            assert_eq!(
                both.forks.horizon(),
                ours.forks.horizon().min(theirs.forks.horizon()),
                "{name}"
            );
            let known = ours.forks.forks().len().max(theirs.forks.forks().len());
            assert_eq!(both.forks.forks().len(), known.max(7), "{name}: both know all forks");
        }
    }
}
