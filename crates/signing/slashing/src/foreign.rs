//! Stops validators whose full key is in use somewhere else, and resumes them when the node's
//! operator asks. A *stopped* validator signs no attestations or blocks, even after a restart.
//!
//! The cluster creates one attestation per target epoch, and its operators record it. A different
//! attestation on the chain must have been signed with the full key, by a doppelganger. Registering
//! the validator with SSV takes a signature from the full key too. In both cases, the validator is
//! only safe if this cluster stops signing for it.

use std::collections::BTreeSet;

use hearth_types::{UnsignedAttestation, ValidatorPubkey};
use rusqlite::{Connection, TransactionBehavior};

use crate::records::{Records, to_sql_integer};
use crate::rules::Origin;
use crate::{SlashingDb, StorageError};

impl SlashingDb {
    /// Compares attestations on the chain with those that this node signed. If they differ for the
    /// same target, the validator is stopped until the operator resumes it. Returns the validators
    /// that this call has stopped.
    ///
    /// A target for which this node signed nothing proves nothing. The cluster may have attested
    /// without us, and a row that others reported may be wrong.
    ///
    /// Errors: [`StorageError`]. It is safe to try again.
    pub fn stop_on_conflicting_attestations(
        &mut self,
        votes: &[(ValidatorPubkey, UnsignedAttestation)],
    ) -> Result<Vec<ValidatorPubkey>, StorageError> {
        let mut newly_stopped = Vec::new();
        for (validator, vote) in votes {
            if self.stopped.contains(validator) {
                continue;
            }
            let Some(progress) = self.progress_cache.get(validator) else { continue };
            let Some(row) = Records(&self.conn).neighbors(progress, vote.target)?.at else {
                continue;
            };

            let has_other_root = row.root.is_some_and(|root| root != vote.root);
            if row.origin == Origin::SignedHere && has_other_root {
                newly_stopped.push(*validator);
            }
        }

        self.stop(&newly_stopped)?;
        Ok(newly_stopped)
    }

    /// Replaces the list of validators that are registered with SSV, and stops them. They stay
    /// stopped until they've been removed from SSV and the operator resumes them here. Returns the
    /// validators that this call has stopped.
    ///
    /// Errors: [`StorageError`]. It is safe to try again.
    pub fn set_ssv_registrations(
        &mut self,
        validators: BTreeSet<ValidatorPubkey>,
    ) -> Result<Vec<ValidatorPubkey>, StorageError> {
        let newly_stopped: Vec<_> = validators.difference(&self.stopped).copied().collect();
        self.registered_with_ssv = Some(validators);
        if !newly_stopped.is_empty() {
            self.stop(&newly_stopped)?;
        }
        Ok(newly_stopped)
    }

    /// Resumes signing at the operator's request. This accepts that `slashed` validators have been
    /// slashed, and releases the validators that were stopped because of a doppelganger.
    ///
    /// Validators that are registered with SSV stay stopped. While those registrations
    /// are unknown, every stopped validator stays stopped.
    ///
    /// Errors: [`StorageError`]. Then nothing has changed.
    pub fn resume(&mut self, slashed: u64) -> Result<(), StorageError> {
        let still_stopped =
            self.registered_with_ssv.clone().unwrap_or_else(|| self.stopped.clone());

        let tx = self.conn.transaction_with_behavior(TransactionBehavior::Immediate)?;
        tx.execute("UPDATE ledger SET slashed = ?1", [to_sql_integer(slashed)])?;
        tx.execute("DELETE FROM stopped", [])?;
        store_stopped(&tx, &still_stopped)?;
        tx.commit()?;

        self.stopped = still_stopped;
        Ok(())
    }

    /// Marks the SSV registrations as unknown, until [`Self::set_ssv_registrations`] is called.
    /// Meanwhile, no stopped validator can be resumed, because SSV operators may be running it.
    pub fn mark_ssv_registrations_unknown(&mut self) {
        self.registered_with_ssv = None;
    }

    /// Whether the SSV registrations are known. Also true on a node that doesn't check them.
    pub const fn knows_ssv_registrations(&self) -> bool {
        self.registered_with_ssv.is_some()
    }

    /// Stops these validators until the operator resumes them.
    ///
    /// Errors: [`StorageError`]. It is safe to try again.
    pub fn stop(&mut self, validators: &[ValidatorPubkey]) -> Result<(), StorageError> {
        let tx = self.conn.transaction_with_behavior(TransactionBehavior::Immediate)?;
        store_stopped(&tx, validators)?;
        tx.commit()?;
        self.stopped.extend(validators);
        Ok(())
    }

    /// Resumes these validators at the operator's request, except for those that are registered
    /// with SSV.
    ///
    /// Errors: [`StorageError`]. Then nothing has changed.
    pub fn resume_validators(
        &mut self,
        validators: &BTreeSet<ValidatorPubkey>,
    ) -> Result<(), StorageError> {
        // While the registrations are unknown, any stopped validator might be registered.
        let must_stay_stopped = self.registered_with_ssv.as_ref().unwrap_or(&self.stopped);
        let resumed = validators - must_stay_stopped;

        let tx = self.conn.transaction_with_behavior(TransactionBehavior::Immediate)?;
        for validator in &resumed {
            tx.execute("DELETE FROM stopped WHERE pubkey = ?1", [validator.as_bytes()])?;
        }
        tx.commit()?;

        self.stopped.retain(|validator| !resumed.contains(validator));
        Ok(())
    }

    /// Returns the validators for which nothing is signed, because a doppelganger signs with their
    /// full key.
    pub const fn stopped(&self) -> &BTreeSet<ValidatorPubkey> {
        &self.stopped
    }
}

pub(crate) fn store_stopped<'a>(
    conn: &Connection,
    validators: impl IntoIterator<Item = &'a ValidatorPubkey>,
) -> rusqlite::Result<()> {
    for validator in validators {
        conn.execute("INSERT OR IGNORE INTO stopped VALUES (?1)", [validator.as_bytes()])?;
    }
    Ok(())
}

pub(crate) fn load_stopped(conn: &Connection) -> rusqlite::Result<BTreeSet<ValidatorPubkey>> {
    let mut statement = conn.prepare("SELECT pubkey FROM stopped")?;
    statement.query_map([], |row| Ok(ValidatorPubkey::new(row.get(0)?)))?.collect()
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::{Epoch, ForkName, Root, SigningRoot, Slot};

    use super::*;
    use crate::{EpochStart, Form, ImportOptions, SigningRefusal};

    const CHAIN: Root = Root::new([7; 32]);
    const VALIDATOR: ValidatorPubkey = ValidatorPubkey::new([1; 48]);
    const OTHER: ValidatorPubkey = ValidatorPubkey::new([2; 48]);

    fn vote(target: u64, root: u8) -> UnsignedAttestation {
        let source = Epoch::new(target - 1);
        let target = Epoch::new(target);
        UnsignedAttestation {
            slot: Slot::new(target.get() * 32),
            source,
            target,
            root: SigningRoot::new([root; 32]),
        }
    }

    #[test]
    fn only_a_contradicting_vote_comes_from_another_program() {
        for (name, validator, target, root, foreign) in [
            ("ours", VALIDATOR, 6, 1, false),
            ("another for the same target", VALIDATOR, 6, 2, true),
            ("one of an epoch without ours", VALIDATOR, 5, 2, false),
            ("one of an epoch that is still to come", VALIDATOR, 7, 2, false),
            ("one that is too old", VALIDATOR, 2, 2, false),
            ("of a validator that never signed here", OTHER, 6, 2, false),
        ] {
            let mut db = SlashingDb::in_memory(CHAIN).unwrap();
            for target in [3, 4, 6] {
                assert!(
                    db.permit_attestations(&[(VALIDATOR, vote(target, 1))]).unwrap()[0].is_ok()
                );
            }
            db.prune(EpochStart::new(&chain_spec(ForkName::Fulu, 32), Epoch::new(4))).unwrap();
            let stopped =
                db.stop_on_conflicting_attestations(&[(validator, vote(target, root))]).unwrap();
            assert_eq!(stopped, if foreign { vec![validator] } else { vec![] }, "{name}");
            let again =
                db.stop_on_conflicting_attestations(&[(validator, vote(target, root))]).unwrap();
            assert!(again.is_empty(), "{name}: already reported");
        }
    }

    #[test]
    fn validator_of_another_network_is_resumed_only_after_its_removal_there() {
        let mut db = SlashingDb::in_memory(CHAIN).unwrap();
        let votes = [(VALIDATOR, vote(3, 1)), (OTHER, vote(3, 1))];
        assert_eq!(db.set_ssv_registrations([VALIDATOR].into()).unwrap(), [VALIDATOR]);
        assert!(
            db.set_ssv_registrations([VALIDATOR].into()).unwrap().is_empty(),
            "already reported"
        );
        for _ in 0..2 {
            assert_eq!(db.refusals(&votes).unwrap(), [(VALIDATOR, SigningRefusal::SignsElsewhere)]);
            db.resume(0).unwrap();
        }
        db.set_ssv_registrations(BTreeSet::new()).unwrap();
        assert_eq!(db.stopped().len(), 1, "the owner decides when it is safe");
        db.resume(0).unwrap();
        assert!(db.permit_attestations(&votes).unwrap().iter().all(Result::is_ok));
    }

    // Shows: ssv-unread
    #[test]
    fn stopped_validator_is_not_resumed_while_registrations_are_unknown() {
        let mut db = SlashingDb::in_memory(CHAIN).unwrap();
        let votes = [(VALIDATOR, vote(3, 1)), (OTHER, vote(3, 1))];
        db.set_ssv_registrations([VALIDATOR].into()).unwrap();
        db.mark_ssv_registrations_unknown();
        db.resume(0).unwrap();
        assert_eq!(db.refusals(&votes).unwrap(), [(VALIDATOR, SigningRefusal::SignsElsewhere)]);
        assert!(!db.knows_ssv_registrations());
        db.set_ssv_registrations(BTreeSet::new()).unwrap();
        db.resume(0).unwrap();
        assert!(db.knows_ssv_registrations() && db.refusals(&votes).unwrap().is_empty());
    }

    // Shows: carried-history
    #[test]
    fn stopped_validator_stays_stopped_after_a_change_of_the_cluster() {
        for form in [Form::Complete, Form::Minimal] {
            let mut old = SlashingDb::in_memory(CHAIN).unwrap();
            old.set_ssv_registrations([VALIDATOR].into()).unwrap();
            let mut new = SlashingDb::in_memory(CHAIN).unwrap();
            let history = old.export(form).unwrap();
            let options = ImportOptions { form, implausible_from: None };
            new.preview_import(&history, options).unwrap();
            assert!(new.stopped().is_empty(), "a rehearsal changes nothing");
            new.import(&history, options).unwrap();
            // The new folder does not know the registrations yet.
            new.mark_ssv_registrations_unknown();
            new.resume(0).unwrap();
            let votes = [(VALIDATOR, vote(3, 1)), (OTHER, vote(3, 1))];
            assert_eq!(
                new.refusals(&votes).unwrap(),
                [(VALIDATOR, SigningRefusal::SignsElsewhere)],
                "{form:?}"
            );
        }
    }

    #[test]
    fn one_validator_is_stopped_until_the_owner_resumes_it() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("slashing.sqlite");
        let mut db = SlashingDb::open(&path, CHAIN).unwrap();
        assert!(db.permit_attestations(&[(VALIDATOR, vote(2, 1))]).unwrap()[0].is_ok());
        assert_eq!(
            db.stop_on_conflicting_attestations(&[(VALIDATOR, vote(2, 2))]).unwrap(),
            [VALIDATOR]
        );
        drop(db);
        let mut db = SlashingDb::open(&path, CHAIN).unwrap();
        let votes = [(VALIDATOR, vote(3, 1)), (OTHER, vote(3, 1))];
        assert_eq!(db.refusals(&votes).unwrap(), [(VALIDATOR, SigningRefusal::SignsElsewhere)]);
        let permits = db.permit_attestations(&votes).unwrap();
        assert_eq!(permits[0].as_ref().unwrap_err(), &SigningRefusal::SignsElsewhere);
        assert!(permits[1].is_ok());
        let slot = Slot::new(100);
        let root = SigningRoot::new([1; 32]);
        assert_eq!(
            db.refusal_of_block(&VALIDATOR, slot, root).unwrap(),
            Some(SigningRefusal::SignsElsewhere)
        );
        assert_eq!(
            db.permit_block(VALIDATOR, slot, root).unwrap().unwrap_err(),
            SigningRefusal::SignsElsewhere
        );
        db.resume(0).unwrap();
        assert!(db.stopped().is_empty());
        assert!(db.permit_attestations(&votes).unwrap().iter().all(Result::is_ok));
        drop(db);
        assert!(SlashingDb::open(&path, CHAIN).unwrap().stopped().is_empty());
    }
}
