//! Stores what the operators of a cluster keep for each other, in case one loses its history: the
//! others' recent signatures (in the `seen` table), and the proofs of recent consensus decisions
//! (in `agreed`).
//!
//! Source: ADR 16.

use hearth_types::{Duty, ShareIndex, Slot};
use rusqlite::{Connection, TransactionBehavior, params};

use crate::records::{read_optional_u64, to_sql_integer};
use crate::{DecisionRecord, SlashingDb, StorageError};

/// For how many slots proofs are kept, per kind of duty. This is two epochs, so the proofs include
/// every validator's newest attestation. Older proofs aren't needed, because the newer messages
/// already forbid everything that they would.
pub const PROOF_RETENTION_SLOTS: u32 = 64;

const INSERT_DECISION: &str =
    "INSERT OR REPLACE INTO agreed (kind, slot, proof) VALUES (?1, ?2, ?3)";
const PRUNE_DECISIONS: &str = "DELETE FROM agreed WHERE kind = ?1
    AND slot <= (SELECT slot FROM agreed WHERE kind = ?1 ORDER BY slot DESC LIMIT 1 OFFSET ?2)";
const INSERT_PEER_SIGNATURE: &str =
    "INSERT OR REPLACE INTO seen (share, kind, slot, proof) VALUES (?1, ?2, ?3, ?4)";
const PRUNE_PEER_SIGNATURES: &str = "DELETE FROM seen WHERE share = ?1 AND kind = ?2
    AND slot <= (SELECT slot FROM seen WHERE share = ?1 AND kind = ?2 \
    ORDER BY slot DESC LIMIT 1 OFFSET ?3)";

impl SlashingDb {
    /// Queues the proof of a decision. It's only written to disk together with the next permit.
    pub fn store_decision(&mut self, agreed: DecisionRecord) {
        let is_same_kind = |known: &DecisionRecord| known.duty.kind == agreed.duty.kind;
        let waiting = self.unwritten_decisions.iter().filter(|known| is_same_kind(known)).count();

        // While the disk is full, no permit empties this queue. Limit it to what the table keeps.
        if waiting >= PROOF_RETENTION_SLOTS as usize
            && let Some(oldest) = self.unwritten_decisions.iter().position(is_same_kind)
        {
            self.unwritten_decisions.remove(oldest);
        }
        self.unwritten_decisions.push(agreed);
    }

    /// Stores signatures of another operator's key shares for a duty.
    ///
    /// Errors: [`StorageError`] if nothing was stored.
    pub fn store_peer_signatures(
        &mut self,
        duty: Duty,
        seen: &[(ShareIndex, Vec<u8>)],
    ) -> Result<(), StorageError> {
        let tx = self.conn.transaction_with_behavior(TransactionBehavior::Immediate)?;
        for (share, proof) in seen {
            let slot = to_sql_integer(duty.slot.get());
            let kind = duty.kind.number();
            tx.prepare_cached(INSERT_PEER_SIGNATURE)?.execute(params![
                share.get(),
                kind,
                slot,
                proof
            ])?;
            tx.prepare_cached(PRUNE_PEER_SIGNATURES)?.execute(params![
                share.get(),
                kind,
                PROOF_RETENTION_SLOTS
            ])?;
        }
        Ok(tx.commit()?)
    }

    /// Returns the stored signatures of one operator's key shares after a slot.
    ///
    /// Errors: [`StorageError`] if the history cannot be read.
    pub fn peer_signatures_of(
        &self,
        share: ShareIndex,
        after: Slot,
    ) -> Result<Vec<Vec<u8>>, StorageError> {
        let mut statement =
            self.conn.prepare_cached("SELECT proof FROM seen WHERE share = ?1 AND slot > ?2")?;
        let proofs = statement
            .query_map(params![share.get(), to_sql_integer(after.get())], |row| row.get(0))?;
        Ok(proofs.collect::<rusqlite::Result<_>>()?)
    }

    /// Returns the proofs of all decisions after a slot.
    ///
    /// Errors: [`StorageError`] if the history cannot be read.
    pub fn decision_proofs(&self, after: Slot) -> Result<Vec<Vec<u8>>, StorageError> {
        let mut statement = self.conn.prepare_cached("SELECT proof FROM agreed WHERE slot > ?1")?;
        let proofs = statement.query_map([to_sql_integer(after.get())], |row| row.get(0))?;
        Ok(proofs.collect::<rusqlite::Result<_>>()?)
    }

    /// Returns the last slot with a stored decision, if there is one.
    ///
    /// Errors: [`StorageError`] if the history cannot be read.
    pub fn last_decision_slot(&self) -> Result<Option<Slot>, StorageError> {
        Ok(self
            .conn
            .query_row("SELECT max(slot) FROM agreed", [], |row| read_optional_u64(row, 0))?
            .map(Slot::new))
    }
}

/// Writes the queued proofs of decisions as part of a permit's transaction, and prunes old proofs.
pub(crate) fn write_decisions(
    tx: &Connection,
    unwritten: &[DecisionRecord],
) -> rusqlite::Result<()> {
    for DecisionRecord { duty, proof } in unwritten {
        let kind = duty.kind.number();
        tx.prepare_cached(INSERT_DECISION)?.execute(params![
            kind,
            to_sql_integer(duty.slot.get()),
            proof
        ])?;
        tx.prepare_cached(PRUNE_DECISIONS)?.execute(params![kind, PROOF_RETENTION_SLOTS])?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use hearth_types::{DutyKind, Root};

    use super::*;

    #[test]
    fn only_the_latest_decisions_wait_for_space_on_the_disk() {
        let mut db = SlashingDb::in_memory(Root::new([7; 32])).unwrap();
        db.conn.pragma_update(None, "query_only", true).unwrap();
        let block = Duty { slot: Slot::new(1), kind: DutyKind::Proposer };
        for duty in std::iter::once(block).chain((1..=1_000).map(Slot::new).map(Duty::attester)) {
            db.store_decision(DecisionRecord { duty, proof: vec![7] });
            assert!(db.permit_attestations(&[]).is_err());
        }
        assert_eq!(db.unwritten_decisions.len(), 1 + PROOF_RETENTION_SLOTS as usize);
        db.conn.pragma_update(None, "query_only", false).unwrap();
        assert!(db.permit_attestations(&[]).unwrap().is_empty());
        assert_eq!(
            db.decision_proofs(Slot::new(0)).unwrap().len(),
            1 + PROOF_RETENTION_SLOTS as usize
        );
        assert_eq!(db.decision_proofs(Slot::new(999)).unwrap().len(), 1);
    }
}
