//! Helpers that the tests of this crate share.
#![allow(
    dead_code,
    unreachable_pub,
    clippy::unwrap_used,
    reason = "each test program uses some of them"
)]

use std::path::{Path, PathBuf};

use hearth_slashing::{
    EpochStart, OpenedHistory, RollbackMarker, SigningGate, SigningRefusal, SlashingDb, StoredGap,
};
use hearth_testkit::chain_spec;
use hearth_types::{
    Epoch, ForkName, Root, SigningRoot, Slot, Threshold, UnsignedAttestation, ValidatorPubkey,
};

pub const CHAIN: Root = Root::new([7; 32]);

pub fn validator(number: u16) -> ValidatorPubkey {
    let mut key = [0xa0; 48];
    key[..2].copy_from_slice(&number.to_be_bytes());
    ValidatorPubkey::new(key)
}

pub fn root(number: u8) -> SigningRoot {
    SigningRoot::new([number; 32])
}

pub fn vote(source: u64, target: u64, number: u8) -> UnsignedAttestation {
    UnsignedAttestation {
        slot: Slot::new(target.saturating_mul(32)),
        source: Epoch::new(source),
        target: Epoch::new(target),
        root: root(number),
    }
}

/// Requests a permit for one attestation of one validator.
pub fn ask(
    db: &mut SlashingDb,
    key: ValidatorPubkey,
    vote: UnsignedAttestation,
) -> Result<(), SigningRefusal> {
    ask_all(db, &[(key, vote)]).remove(0)
}

/// Requests permits for these attestations at once.
pub fn ask_all(
    db: &mut SlashingDb,
    votes: &[(ValidatorPubkey, UnsignedAttestation)],
) -> Vec<Result<(), SigningRefusal>> {
    let answers = db.permit_attestations(votes).unwrap().into_iter().zip(votes);
    answers
        .map(|(answer, (key, vote))| {
            answer.map(|permit| assert_eq!((permit.validator(), permit.root()), (key, &vote.root)))
        })
        .collect()
}

/// Requests a permit for one block of one validator.
pub fn propose(
    db: &mut SlashingDb,
    key: ValidatorPubkey,
    slot: u64,
    root: SigningRoot,
) -> Result<(), SigningRefusal> {
    let permit = db.permit_block(key, Slot::new(slot), root).unwrap()?;
    assert_eq!((permit.validator(), permit.root()), (&key, &root));
    Ok(())
}

/// Returns the start of `epoch`, with 32 slots per epoch.
pub fn start_of(epoch: u64) -> EpochStart {
    EpochStart::new(&chain_spec(ForkName::Fulu, 32), Epoch::new(epoch))
}

/// Signing gate of a cluster whose validator has no other program, for a history with this gap.
pub fn start(
    db: &SlashingDb,
    (operators, threshold): (u8, Threshold),
    gap: Option<StoredGap>,
    now: Epoch,
) -> SigningGate {
    let mark = RollbackMarker::new(String::new(), 1, db.newest_target());
    let mut check =
        SigningGate::new(operators, threshold, &OpenedHistory { gap, slashed: 0, mark }, now);
    check.see_decision(Epoch::FAR_FUTURE);
    check
}

/// Stores the fence of validator 1 as the check decides it. Returns whether signing is allowed.
pub fn poll(check: &mut SigningGate, db: &mut SlashingDb, now: Epoch) -> bool {
    if let Some(update) = check.pending_fence_update(now, true) {
        db.raise_fence(&[validator(1)], update, start_of(update.fence.epoch.get())).unwrap();
        check.confirm_stored(update, now);
    }
    let mut decided = check.clone();
    decided.see_decision(now);
    decided.may_sign(now)
}

pub fn database(folder: &Path) -> PathBuf {
    folder.join("slashing.sqlite")
}

pub fn write_ahead_log(folder: &Path) -> PathBuf {
    folder.join("slashing.sqlite-wal")
}
