//! Parameters of a chain: genesis, slot clock and fork schedule.

use std::num::NonZeroU64;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::{
    CommitteeIndex, DAY_MS, Duty, DutyKind, Epoch, ForkVersion, IzarFork, Root, Slot, UnixMillis,
};

/// Forks in the order of the chain.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ForkName {
    /// Genesis of the beacon chain.
    Phase0,
    /// Sync committees.
    Altair,
    /// The merge.
    Bellatrix,
    /// Withdrawals.
    Capella,
    /// Blobs.
    Deneb,
    /// One attestation root per slot.
    Electra,
    /// Data availability sampling.
    Fulu,
    /// Payloads separate from blocks.
    Gloas,
    /// Blocks lose two fields and gain registrations of post-quantum keys.
    Heze,
    /// Validators sign with leanXMSS keys. It follows drafts.
    Izar,
}

impl ForkName {
    /// Forks that this version can sign for, oldest first.
    pub const ALL: [Self; 10] = [
        Self::Phase0,
        Self::Altair,
        Self::Bellatrix,
        Self::Capella,
        Self::Deneb,
        Self::Electra,
        Self::Fulu,
        Self::Gloas,
        Self::Heze,
        Self::Izar,
    ];

    /// The newest fork that this version supports.
    pub const LATEST: Self = Self::Izar;

    /// The fork with this name in the beacon API, in any letter case.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|fork| fork.as_str().eq_ignore_ascii_case(name))
    }

    /// Name in the beacon API (`Eth-Consensus-Version`).
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Phase0 => "phase0",
            Self::Altair => "altair",
            Self::Bellatrix => "bellatrix",
            Self::Capella => "capella",
            Self::Deneb => "deneb",
            Self::Electra => "electra",
            Self::Fulu => "fulu",
            Self::Gloas => "gloas",
            Self::Heze => "heze",
            Self::Izar => "izar",
        }
    }

    /// The fork's number in Obol's peer-to-peer messages, counting from 0 for phase0. SSV counts
    /// from 1. From Heze on, this is a guess, because neither protocol has published a number.
    pub const fn number(self) -> u64 {
        self as u64
    }
}

/// The [`fork_title`] of [`ForkName::Izar`], which is how alerts store its name.
pub const IZAR: &str = "Izar";

/// A fork's name as it's shown to people, such as `Heze` for `HEZE`. Returns `None` unless `name` is
/// one short word, because it may come from a beacon node.
pub fn fork_title(name: &str) -> Option<String> {
    if name.len() > 20 || !name.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return None;
    }

    let (initial, rest) = name.split_at_checked(1)?;
    Some(initial.to_ascii_uppercase() + &rest.to_ascii_lowercase())
}

/// Fork with its first epoch.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ScheduledFork {
    /// Name of the fork.
    pub name: ForkName,
    /// First epoch under its rules.
    pub epoch: Epoch,
    /// Its version on this chain.
    pub version: ForkVersion,
}

/// The error for an epoch that belongs to a fork that this version of Hearth doesn't support.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Error, PartialEq, Serialize)]
#[error(
    "this version of Hearth doesn't support the fork that's active in epoch {epoch}. Update Hearth before \
     epoch {horizon}"
)]
pub struct UnknownFork {
    /// Requested epoch.
    pub epoch: Epoch,
    /// First epoch of the unknown fork.
    pub horizon: Epoch,
}

/// Invalid chain parameters.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum InvalidSpec {
    /// No fork is in effect at genesis.
    #[error("the fork schedule has no fork at genesis")]
    NothingAtGenesis,
    /// A later fork is scheduled before an earlier one.
    #[error("fork {0} is scheduled before its predecessor")]
    OutOfOrder(&'static str),
    /// A slot or an epoch of length zero, or above the limit.
    #[error("{0} is out of range")]
    OutOfRange(&'static str),
}

/// The first epoch of each fork, and the *horizon*: the first epoch of a fork that has no name in this
/// version of Hearth. No fork version is known from there on, so duties can't be signed.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ForkSchedule {
    forks: Vec<ScheduledFork>,
    horizon: Epoch,
}

impl ForkSchedule {
    /// Takes the named forks in chain order. `horizon` is the first epoch of an unknown
    /// fork, or [`Epoch::FAR_FUTURE`] if none is announced.
    pub fn new(forks: Vec<ScheduledFork>, horizon: Epoch) -> Result<Self, InvalidSpec> {
        if forks.first().is_none_or(|first| first.epoch != Epoch::new(0)) {
            return Err(InvalidSpec::NothingAtGenesis);
        }

        for (earlier, later) in forks.iter().zip(forks.iter().skip(1)) {
            if (later.epoch, later.name) < (earlier.epoch, earlier.name) {
                return Err(InvalidSpec::OutOfOrder(later.name.as_str()));
            }
        }
        Ok(Self { forks, horizon })
    }

    /// The fork in effect at `epoch`.
    pub fn at(&self, epoch: Epoch) -> Result<ScheduledFork, UnknownFork> {
        let beyond = UnknownFork { epoch, horizon: self.horizon };
        if epoch >= self.horizon {
            return Err(beyond);
        }
        self.forks.iter().rev().find(|fork| fork.epoch <= epoch).copied().ok_or(beyond)
    }

    /// First epoch of a fork that this version doesn't know. Nothing is signed from then on.
    pub const fn horizon(&self) -> Epoch {
        self.horizon
    }

    /// The scheduled forks, oldest first.
    pub fn forks(&self) -> &[ScheduledFork] {
        &self.forks
    }
}

/// The sizes and factors that differ between mainnet, Gnosis and minimal test chains.
///
/// Source: consensus-specs, `presets/`; a beacon node returns them in `config/spec`.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Preset {
    /// `MAX_VALIDATORS_PER_COMMITTEE`.
    pub validators_per_committee: u64,
    /// `MAX_COMMITTEES_PER_SLOT`.
    pub committees_per_slot: u64,
    /// `SYNC_COMMITTEE_SIZE`.
    pub sync_committee_size: u64,
    /// `EPOCHS_PER_SYNC_COMMITTEE_PERIOD`.
    pub sync_committee_epochs: u64,
    /// `PTC_SIZE`.
    pub payload_committee_size: u64,
    /// `MAX_WITHDRAWALS_PER_PAYLOAD`.
    pub withdrawals: u64,
    /// `MAX_DEPOSIT_REQUESTS_PER_PAYLOAD`.
    pub deposit_requests: u64,
    /// `MAX_WITHDRAWAL_REQUESTS_PER_PAYLOAD`.
    pub withdrawal_requests: u64,
    /// `MAX_CONSOLIDATION_REQUESTS_PER_PAYLOAD`.
    pub consolidation_requests: u64,
    /// `BASE_REWARD_FACTOR`.
    pub base_reward_factor: u64,
    /// `MIN_GENESIS_ACTIVE_VALIDATOR_COUNT`, or 0 if it isn't known.
    #[serde(default)]
    pub genesis_validators: u64,
}

impl Preset {
    /// The preset of mainnet and its public testnets.
    pub const MAINNET: Self = Self {
        validators_per_committee: 2_048,
        committees_per_slot: 64,
        sync_committee_size: 512,
        sync_committee_epochs: 256,
        payload_committee_size: 512,
        withdrawals: 16,
        deposit_requests: 8_192,
        withdrawal_requests: 16,
        consolidation_requests: 2,
        base_reward_factor: 64,
        genesis_validators: 0,
    };

    /// Small chains for tests.
    pub const MINIMAL: Self = Self {
        committees_per_slot: 4,
        sync_committee_size: 32,
        sync_committee_epochs: 8,
        payload_committee_size: 16,
        withdrawals: 4,
        ..Self::MAINNET
    };

    /// Validators that can attest in one slot.
    pub const fn validators_per_slot(&self) -> u64 {
        self.validators_per_committee.saturating_mul(self.committees_per_slot)
    }

    /// Members of one sync subcommittee.
    pub const fn sync_subcommittee_size(&self) -> u64 {
        self.sync_committee_size / SYNC_SUBCOMMITTEES
    }
}

/// When duties are due within a slot before Gloas, in basis points (ten-thousandths) of the slot.
///
/// Source: consensus-specs, `configs/`; a beacon node returns them in `config/spec`.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Deadlines {
    /// `ATTESTATION_DUE_BPS`.
    pub attestation: u64,
    /// `AGGREGATE_DUE_BPS`.
    pub aggregate: u64,
    /// `SYNC_MESSAGE_DUE_BPS`.
    pub sync_message: u64,
    /// `CONTRIBUTION_DUE_BPS`.
    pub contribution: u64,
}

impl Deadlines {
    /// Mainnet's deadlines: one third and two thirds of the slot.
    pub const MAINNET: Self =
        Self { attestation: 3_333, aggregate: 6_667, sync_message: 3_333, contribution: 6_667 };
}

/// When duties are due within a slot from Gloas on, in basis points (ten-thousandths) of the slot.
///
/// Source: consensus-specs, `configs/`; a beacon node returns them in `config/spec`.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct GloasDeadlines {
    /// `ATTESTATION_DUE_BPS_GLOAS`.
    pub attestation: u64,
    /// `AGGREGATE_DUE_BPS_GLOAS`.
    pub aggregate: u64,
    /// `SYNC_MESSAGE_DUE_BPS_GLOAS`.
    pub sync_message: u64,
    /// `CONTRIBUTION_DUE_BPS_GLOAS`.
    pub contribution: u64,
    /// `PAYLOAD_DUE_BPS`.
    pub payload: u64,
    /// `PAYLOAD_ATTESTATION_DUE_BPS`.
    pub payload_vote: u64,
}

impl GloasDeadlines {
    /// Mainnet.
    pub const MAINNET: Self = Self {
        attestation: 2_500,
        aggregate: 5_000,
        sync_message: 2_500,
        contribution: 5_000,
        payload: 5_000,
        payload_vote: 7_500,
    };
}

/// `SYNC_COMMITTEE_SUBNET_COUNT`. Source: consensus-specs, altair/validator.md.
pub const SYNC_SUBCOMMITTEES: u64 = 4;

/// Chain parameters that duties depend on.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ChainSpec {
    /// Start of slot 0.
    pub genesis_time: UnixMillis,
    /// Distinguishes chains with equal fork versions.
    pub genesis_validators_root: Root,
    slot_ms: NonZeroU64,
    slots_per_epoch: NonZeroU64,
    /// Fork schedule.
    pub forks: ForkSchedule,
    /// The chain's preset, such as committee sizes and list limits.
    pub preset: Preset,
    /// Deadlines before Gloas.
    pub deadlines: Deadlines,
    /// Deadlines from Gloas on.
    pub gloas_deadlines: GloasDeadlines,
}

impl ChainSpec {
    /// Creates a chain with mainnet's preset and deadlines. A slot may last at most a day, an epoch
    /// may have at most 8,192 slots, and neither may be zero.
    pub fn new(
        genesis_time: UnixMillis,
        genesis_validators_root: Root,
        slot_ms: u64,
        slots_per_epoch: u64,
        forks: ForkSchedule,
    ) -> Result<Self, InvalidSpec> {
        let within = |value: u64, most: u64, name| {
            NonZeroU64::new(value).filter(|v| v.get() <= most).ok_or(InvalidSpec::OutOfRange(name))
        };
        Ok(Self {
            genesis_time,
            genesis_validators_root,
            slot_ms: within(slot_ms, DAY_MS, "slot duration")?,
            slots_per_epoch: within(slots_per_epoch, 8_192, "slots per epoch")?,
            forks,
            preset: Preset::MAINNET,
            deadlines: Deadlines::MAINNET,
            gloas_deadlines: GloasDeadlines::MAINNET,
        })
    }

    /// Replaces the preset.
    #[must_use]
    pub const fn with_preset(mut self, preset: Preset) -> Self {
        self.preset = preset;
        self
    }

    /// Replaces the deadlines.
    #[must_use]
    pub const fn with_deadlines(mut self, before_gloas: Deadlines, gloas: GloasDeadlines) -> Self {
        self.deadlines = before_gloas;
        self.gloas_deadlines = gloas;
        self
    }

    /// Length of a slot in milliseconds.
    pub const fn slot_ms(&self) -> u64 {
        self.slot_ms.get()
    }

    /// Slots in an epoch.
    pub const fn slots_per_epoch(&self) -> u64 {
        self.slots_per_epoch.get()
    }

    /// Epoch of `slot`.
    pub const fn epoch_of(&self, slot: Slot) -> Epoch {
        Epoch::new(slot.get() / self.slots_per_epoch.get())
    }

    /// First slot of `epoch`.
    pub const fn first_slot(&self, epoch: Epoch) -> Slot {
        Slot::new(epoch.get().saturating_mul(self.slots_per_epoch.get()))
    }

    /// Whether `slot` is the last of its epoch.
    pub const fn ends_epoch(&self, slot: Slot) -> bool {
        slot.get() % self.slots_per_epoch.get() == self.slots_per_epoch.get() - 1
    }

    /// Start of `slot`.
    pub const fn slot_start(&self, slot: Slot) -> UnixMillis {
        self.genesis_time.saturating_add(slot.get().saturating_mul(self.slot_ms.get()))
    }

    /// Slot at `now`; `None` before genesis.
    pub const fn slot_at(&self, now: UnixMillis) -> Option<Slot> {
        match now.get().checked_sub(self.genesis_time.get()) {
            Some(elapsed) => Some(Slot::new(elapsed / self.slot_ms.get())),
            None => None,
        }
    }

    /// The fork in effect in `slot`.
    pub fn fork_at(&self, slot: Slot) -> Result<ForkName, UnknownFork> {
        Ok(self.forks.at(self.epoch_of(slot))?.name)
    }

    /// The fork whose format applies to an object of `slot` that only exists from Gloas on, such as
    /// an envelope. In a slot that has no such objects, it's Gloas.
    pub fn payload_fork_at(&self, slot: Slot) -> ForkName {
        self.fork_at(slot).map_or(ForkName::Gloas, |fork| fork.max(ForkName::Gloas))
    }

    /// Whether payloads are separate from blocks in `slot`, as they are from Gloas on.
    pub fn is_gloas(&self, slot: Slot) -> bool {
        self.fork_at(slot).is_ok_and(|fork| fork >= ForkName::Gloas)
    }

    /// Whether `slot` is in a fork before Gloas. After an unknown fork, neither this nor
    /// [`Self::is_gloas`] is true.
    pub fn is_before_gloas(&self, slot: Slot) -> bool {
        self.fork_at(slot).is_ok_and(|fork| fork < ForkName::Gloas)
    }

    /// Whether validators sign with leanXMSS keys in `slot`. That's false after an unknown fork.
    pub fn is_izar(&self, slot: Slot) -> bool {
        self.fork_at(slot).is_ok_and(|fork| fork >= ForkName::Izar)
    }

    /// Izar's epoch and version, if it's scheduled.
    pub fn izar(&self) -> Option<IzarFork> {
        let izar = self.forks.forks().iter().find(|fork| fork.name == ForkName::Izar)?;
        Some(IzarFork { epoch: izar.epoch, version: izar.version })
    }

    /// Whether this version can perform duties in `epoch`. From an unknown fork on, they aren't
    /// requested, and don't count as missed.
    pub fn has_duties_in(&self, epoch: Epoch) -> bool {
        epoch < self.forks.horizon()
    }

    /// Like [`Self::has_duties_in`] for a BLS key, whose duties also end at Izar.
    pub fn has_bls_duties_in(&self, epoch: Epoch) -> bool {
        epoch < self.bls_horizon()
    }

    /// The first epoch in which a BLS key has no duties.
    pub fn bls_horizon(&self) -> Epoch {
        self.izar().map_or(Epoch::FAR_FUTURE, |izar| izar.epoch).min(self.forks.horizon())
    }

    /// This chain with Izar as its horizon, for code that can only use BLS keys. It has no duties
    /// and no signing roots from then on.
    #[must_use]
    pub fn until_izar(&self) -> Self {
        let mut spec = self.clone();
        spec.forks.horizon = self.bls_horizon();
        spec
    }

    /// Whether `fork` is in effect in `slot`.
    pub fn is_of(&self, fork: ForkName, slot: Slot) -> bool {
        self.fork_at(slot) == Ok(fork)
    }

    /// Whether `index` is a valid `AttestationData::index` in `slot`. Before Gloas it must be 0,
    /// since Hearth doesn't attest before Electra. From Gloas on it may also be 1, which says that
    /// the head is a block from an earlier slot, and that its payload has arrived.
    ///
    /// Source: consensus-specs, gloas/validator.md, "Attestation".
    pub fn has_index(&self, slot: Slot, index: CommitteeIndex) -> bool {
        index.get() <= u64::from(self.is_gloas(slot))
    }

    /// Time at which attestations of `slot` are due.
    pub fn attestation_due(&self, slot: Slot) -> UnixMillis {
        self.due(Duty::attester(slot))
    }

    /// Time at which a duty is due.
    ///
    /// Source: obol-duties.md 2.4, 5.9, 9; consensus-specs, `validator.md` of phase0, altair and
    /// gloas.
    pub fn due(&self, duty: Duty) -> UnixMillis {
        let slot_ms = self.slot_ms.get();
        let before = self.deadlines;
        let gloas = self.gloas_deadlines;
        let part = |of_ten_thousand| match of_ten_thousand {
            // These values stand for exact thirds, which basis points can only approximate.
            3_333 => slot_ms / 3,
            6_667 => slot_ms * 2 / 3,
            _ => slot_ms * of_ten_thousand / 10_000,
        };

        let offset = match (duty.kind, self.is_gloas(duty.slot)) {
            (DutyKind::Attester, false) => part(before.attestation),
            (DutyKind::SyncMessage, false) => part(before.sync_message),
            (DutyKind::Attester, true) => part(gloas.attestation),
            (DutyKind::SyncMessage, true) => part(gloas.sync_message),
            (DutyKind::Aggregator, false) => part(before.aggregate),
            (DutyKind::SyncContribution, false) => part(before.contribution),
            (DutyKind::Aggregator, true) => part(gloas.aggregate),
            (DutyKind::SyncContribution, true) => part(gloas.contribution),
            (DutyKind::PayloadAttestation, _) => part(gloas.payload_vote),
            (DutyKind::BuilderRegistration, _) => slot_ms * 3 / 4,
            // All other duties are due at the start of the slot.
            _ => 0,
        };
        self.slot_start(duty.slot).saturating_add(offset)
    }

    /// The time at which work on a duty begins. That's when the duty is due, with two exceptions.
    ///
    /// A payload attestation may be made as soon as the payload itself is due. From Izar on,
    /// preferences can only be signed once, so they wait for the middle of the epoch before, when
    /// their dependent root is unlikely to change. Proposers aren't known before the fork.
    ///
    /// Source: obol-gloas.md 2.2; ADR 68.
    pub fn start(&self, duty: Duty) -> UnixMillis {
        match (duty.kind, self.izar()) {
            (DutyKind::PayloadAttestation, _) => self.payload_due(duty.slot).min(self.due(duty)),
            (DutyKind::ProposerPreferences, Some(izar)) if self.is_izar(duty.slot) => {
                let epoch_start = self.first_slot(self.epoch_of(duty.slot));
                let middle_before = epoch_start.saturating_sub(self.slots_per_epoch().div_ceil(2));
                self.slot_start(middle_before.max(self.first_slot(izar.epoch)))
            }
            _ => self.due(duty),
        }
    }

    /// The time by which the network must have the execution payload of `slot`, from Gloas on.
    pub fn payload_due(&self, slot: Slot) -> UnixMillis {
        let offset = self.slot_ms.get() * self.gloas_deadlines.payload / 10_000;
        self.slot_start(slot).saturating_add(offset)
    }

    /// The latest time at which a payload can be published and still spread before it's due. That's
    /// 1.5 seconds earlier on mainnet.
    pub fn publish_payload_by(&self, slot: Slot) -> UnixMillis {
        self.payload_due(slot).saturating_sub(self.slot_ms.get() / 8)
    }

    /// The first epoch in which a validator that exited in `epoch` can no longer be in a sync
    /// committee. Committees are chosen a period ahead, so it may serve until the end of the next
    /// period.
    ///
    /// Source: consensus-specs, altair/beacon-chain.md, `process_sync_committee_updates`.
    pub fn serves_until(&self, epoch: Epoch) -> Epoch {
        let period = self.preset.sync_committee_epochs.max(1);
        Epoch::new((epoch.get() / period).saturating_add(2).saturating_mul(period))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fork(name: ForkName, epoch: u64) -> ScheduledFork {
        ScheduledFork {
            name,
            epoch: Epoch::new(epoch),
            version: ForkVersion::new([epoch as u8; 4]),
        }
    }

    #[test]
    fn latest_started_fork_is_in_effect_until_the_horizon() {
        let schedule = ForkSchedule::new(
            vec![fork(ForkName::Deneb, 0), fork(ForkName::Electra, 0), fork(ForkName::Fulu, 7)],
            Epoch::new(9),
        )
        .unwrap();
        for (epoch, expected) in [
            (0, Some(ForkName::Electra)),
            (6, Some(ForkName::Electra)),
            (7, Some(ForkName::Fulu)),
            (8, Some(ForkName::Fulu)),
            (9, None),
            (u64::MAX, None),
        ] {
            assert_eq!(
                schedule.at(Epoch::new(epoch)).ok().map(|f| f.name),
                expected,
                "epoch {epoch}"
            );
        }
    }

    #[test]
    fn only_one_short_word_is_the_title_of_a_fork() {
        for (name, expected) in [
            ("IZAR", Some(IZAR)),
            ("heze", Some("Heze")),
            ("", None),
            ("VISIT_EXAMPLE.COM", None),
            ("ÍZAR", None),
            ("AAAAAAAAAAAAAAAAAAAAA", None),
        ] {
            assert_eq!(fork_title(name).as_deref(), expected, "{name}");
        }
    }

    #[test]
    fn duties_of_gloas_are_due_earlier_than_before() {
        let forks = vec![fork(ForkName::Fulu, 0), fork(ForkName::Gloas, 1)];
        let forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap();
        let spec =
            ChainSpec::new(UnixMillis::new(0), Root::new([0; 32]), 12_000, 32, forks).unwrap();
        for (kind, before_ms, since_ms) in [
            (DutyKind::Proposer, 0, 0),
            (DutyKind::Attester, 4_000, 3_000),
            (DutyKind::SyncMessage, 4_000, 3_000),
            (DutyKind::Aggregator, 8_000, 6_000),
            (DutyKind::SyncContribution, 8_000, 6_000),
            (DutyKind::PayloadAttestation, 9_000, 9_000),
        ] {
            for (slot, expected) in [(31, before_ms), (32, since_ms)] {
                let due = spec.due(Duty { slot: Slot::new(slot), kind });
                assert_eq!(
                    due.millis_since(spec.slot_start(Slot::new(slot))),
                    expected,
                    "{kind:?} {slot}"
                );
            }
        }
    }

    /// Slots take a second, and Izar begins in slot 64.
    fn with_izar(horizon: u64) -> ChainSpec {
        let forks = vec![fork(ForkName::Heze, 0), fork(ForkName::Izar, 2)];
        let forks = ForkSchedule::new(forks, Epoch::new(horizon)).unwrap();
        ChainSpec::new(UnixMillis::new(0), Root::new([0; 32]), 1_000, 32, forks).unwrap()
    }

    #[test]
    fn bls_duties_end_at_izar_and_all_duties_at_the_horizon() {
        let spec = with_izar(4);
        for (epoch, expected) in
            [(1, [true, true, false]), (2, [true, false, true]), (4, [false, false, false])]
        {
            let slot = Slot::new(32 * epoch);
            let epoch = Epoch::new(epoch);
            let has_bls = spec.has_bls_duties_in(epoch);
            assert_eq!([spec.has_duties_in(epoch), has_bls, spec.is_izar(slot)], expected);
            assert_eq!(spec.until_izar().fork_at(slot).is_ok(), has_bls, "epoch {epoch}");
        }
        assert_eq!(with_izar(1).bls_horizon(), Epoch::new(1));
    }

    #[test]
    fn preferences_of_izar_start_in_the_middle_of_the_epoch_before_but_not_before_the_fork() {
        for (slot, start) in [(63, 63), (64, 64), (95, 64), (96, 80), (127, 80), (128, 112)] {
            let duty = Duty { slot: Slot::new(slot), kind: DutyKind::ProposerPreferences };
            assert_eq!(with_izar(9).start(duty), UnixMillis::new(1_000 * start), "slot {slot}");
        }
    }

    #[test]
    fn a_schedule_without_genesis_or_out_of_order_is_refused() {
        assert_eq!(
            ForkSchedule::new(vec![], Epoch::FAR_FUTURE),
            Err(InvalidSpec::NothingAtGenesis)
        );
        assert_eq!(
            ForkSchedule::new(vec![fork(ForkName::Fulu, 1)], Epoch::FAR_FUTURE),
            Err(InvalidSpec::NothingAtGenesis)
        );
        let backwards =
            vec![fork(ForkName::Electra, 0), fork(ForkName::Fulu, 9), fork(ForkName::Fulu, 3)];
        assert_eq!(
            ForkSchedule::new(backwards, Epoch::FAR_FUTURE),
            Err(InvalidSpec::OutOfOrder("fulu"))
        );
    }

    #[test]
    fn slots_epochs_and_times_convert_without_overflow() {
        let forks = ForkSchedule::new(vec![fork(ForkName::Fulu, 0)], Epoch::FAR_FUTURE).unwrap();
        let spec =
            ChainSpec::new(UnixMillis::new(1_000), Root::new([0; 32]), 12_000, 32, forks.clone())
                .unwrap();
        assert_eq!(spec.slot_at(UnixMillis::new(999)), None);
        assert_eq!(spec.slot_at(UnixMillis::new(1_000)), Some(Slot::new(0)));
        assert_eq!(spec.slot_at(UnixMillis::new(12_999)), Some(Slot::new(0)));
        assert_eq!(spec.slot_at(UnixMillis::new(13_000)), Some(Slot::new(1)));
        assert_eq!(spec.attestation_due(Slot::new(1)), UnixMillis::new(17_000));
        assert_eq!(spec.epoch_of(Slot::new(63)), Epoch::new(1));
        assert!(spec.ends_epoch(Slot::new(63)) && !spec.ends_epoch(Slot::new(64)));
        assert_eq!(spec.slot_start(Slot::new(u64::MAX)), UnixMillis::new(u64::MAX));
        assert_eq!(spec.first_slot(Epoch::new(u64::MAX)), Slot::new(u64::MAX));
        assert!(
            ChainSpec::new(UnixMillis::new(0), Root::new([0; 32]), 0, 32, forks.clone()).is_err()
        );
        assert!(ChainSpec::new(UnixMillis::new(0), Root::new([0; 32]), 12_000, 0, forks).is_err());
    }
}
