//! The schedule around Izar, which begins in epoch 2 here. An epoch has four slots.

use hearth_types::{
    ForkName, ForkSchedule, ForkVersion, Root, ScheduledFork, UnixMillis, XmssPubkey,
};

use super::*;

const BLS: ValidatorPubkey = ValidatorPubkey::new([0xa1; 48]);
const KEY: XmssPubkey = XmssPubkey::new([7; 40]);
const INDEX: ValidatorIndex = ValidatorIndex::new(40);

fn spec() -> ChainSpec {
    let fork = |name, epoch| ScheduledFork {
        name,
        epoch: Epoch::new(epoch),
        version: ForkVersion::new([epoch as u8; 4]),
    };
    let forks = vec![fork(ForkName::Heze, 0), fork(ForkName::Izar, 2)];
    let forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap();
    ChainSpec::new(UnixMillis::new(0), Root::new([0; 32]), 12_000, 4, forks).unwrap()
}

/// A split for epochs 2 and 3.
fn with_split() -> Schedule {
    let mut schedule = Schedule::default();
    let key =
        IzarKey { validator: BLS, index: INDEX, key: KEY, epochs: Epoch::new(2)..Epoch::new(4) };
    schedule.set_izar_keys(&spec(), vec![key]);
    schedule
}

/// The lists of duties that are requested in a slot.
fn requested(schedule: &mut Schedule, slot: u64) -> Vec<(&'static str, u64)> {
    let requests = schedule.start_slot(&spec(), &BTreeMap::from([(BLS, ())]), Slot::new(slot));
    let name = |request| match request {
        BeaconRequest::AttesterDuties { epoch, .. } => Some(("attesters", epoch.get())),
        BeaconRequest::SyncDuties { epoch, .. } => Some(("sync", epoch.get())),
        BeaconRequest::ProposerDuties { epoch } => Some(("proposers", epoch.get())),
        BeaconRequest::PayloadDuties { epoch, .. } => Some(("payload", epoch.get())),
        _ => None,
    };
    requests.into_iter().filter_map(name).collect()
}

#[test]
fn duties_are_requested_from_the_fork_itself_to_the_end_of_the_split() {
    let mut schedule = with_split();
    let before = [("attesters", 1), ("sync", 1), ("proposers", 1), ("payload", 1)];
    assert_eq!(requested(&mut schedule, 7), before);
    let at_fork = [("attesters", 2), ("proposers", 2), ("payload", 2), ("proposers", 3)];
    assert_eq!(requested(&mut schedule, 8), at_fork);
    assert_eq!(requested(&mut schedule, 15), [("attesters", 3), ("proposers", 3), ("payload", 3)]);
    assert_eq!(requested(&mut schedule, 16), []);

    schedule.set_izar_keys(&spec(), Vec::new());
    assert_eq!(requested(&mut schedule, 8), []);
}

#[test]
fn duty_needs_the_key_and_the_index_of_the_split_and_keeps_the_bls_name() {
    let mut schedule = with_split();
    let duty = |slot, pubkey, validator_index| ProposerDuty {
        pubkey,
        validator_index,
        slot: Slot::new(slot),
    };
    let duties = Ok(vec![
        duty(8, KEY.request_key(), INDEX),
        duty(9, BLS, INDEX),
        duty(10, XmssPubkey::new([8; 40]).request_key(), INDEX),
        duty(11, KEY.request_key(), ValidatorIndex::new(41)),
    ]);
    schedule
        .store_duties(&spec(), &BeaconResponse::ProposerDuties { epoch: Epoch::new(2), duties });

    assert_eq!(Vec::from_iter(schedule.proposers.into_values()), [duty(8, BLS, INDEX)]);
}

#[test]
fn epoch_without_an_attestation_is_not_requested_in_every_slot() {
    let mut schedule = with_split();
    let record = ValidatorRecord {
        pubkey: BLS,
        index: INDEX,
        active: true,
        slashed: false,
        pending_activation: None,
        exit_epoch: None,
        paid_out: false,
    };
    let epoch = Epoch::new(2);
    requested(&mut schedule, 8);
    schedule.update_validators(&spec(), &BTreeMap::from([(BLS, ())]), epoch, &[record]);
    schedule
        .store_duties(&spec(), &BeaconResponse::AttesterDuties { epoch, duties: Ok(Vec::new()) });

    assert!(!requested(&mut schedule, 9).contains(&("attesters", 2)));
}
