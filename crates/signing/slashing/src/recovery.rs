//! Repairs a signing history with what the other operators return: this node's own signatures, and
//! the cluster's decisions.
//!
//! Source: ADR 16.

use hearth_types::{Epoch, Slot, UnsignedAttestation, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::interchange::HighestSigned;
use crate::records::{Records, to_sql_integer};
use crate::rules::Origin;
use crate::{
    Form, HistoryGap, ImportError, ImportOptions, Interchange, SignedAttestation, SigningHistory,
    SlashingDb, StorageError, StoredGap,
};

/// Consensus decisions for which other operators have sent proofs. Our key shares may have signed
/// the decided messages.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Agreements {
    /// Attestations, with their validators.
    pub votes: Vec<(ValidatorPubkey, UnsignedAttestation)>,
    /// Slots with a block, for each validator that may have proposed it.
    pub blocks: Vec<(ValidatorPubkey, Slot)>,
}

impl Agreements {
    /// Slot of the latest decision.
    pub fn last_slot(&self) -> Option<Slot> {
        let votes = self.votes.iter().map(|(_, vote)| vote.slot);
        votes.chain(self.blocks.iter().map(|(_, slot)| *slot)).max()
    }

    /// The highest target epoch among the attestations for slots up to `last`.
    pub fn last_target(&self, last: Slot) -> Option<Epoch> {
        self.votes.iter().filter(|(_, vote)| vote.slot <= last).map(|(_, vote)| vote.target).max()
    }

    /// Keeps only decisions for slots up to `last`.
    #[must_use]
    pub fn until(mut self, last: Slot) -> Self {
        self.votes.retain(|(_, vote)| vote.slot <= last);
        self.blocks.retain(|(_, slot)| *slot <= last);
        self
    }

    /// Keeps only attestations that `has_duty` confirms.
    #[must_use]
    pub fn with_duties(mut self, has_duty: impl Fn(&ValidatorPubkey, Slot) -> bool) -> Self {
        self.votes.retain(|(validator, vote)| has_duty(validator, vote.slot));
        self
    }
}

impl SlashingDb {
    /// Imports our own signatures, as other operators returned them. If the history lacked any,
    /// this opens a gap and returns the latest target epoch among the affected validators'
    /// signatures.
    ///
    /// This only adds entries, so if a signature contradicts the history, both are enforced. The
    /// new gap is dated `now`, or the returned epoch if that is later.
    ///
    /// Errors: [`ImportError`]. It is safe to try again.
    pub fn recover_signatures(
        &mut self,
        signed: &[SigningHistory],
        now: Epoch,
    ) -> Result<Option<Epoch>, ImportError> {
        let options = ImportOptions { form: Form::Complete, implausible_from: None };
        let signed = Interchange::new(self.genesis_validators_root, signed.to_vec());

        // A dry run of the import shows which signatures the history lacks.
        let candidates = Interchange::new(
            self.genesis_validators_root,
            self.signatures_that_may_reveal_gap(&signed.data)?,
        );
        let summary = self.preview_import(&candidates, options)?;
        let adds_signatures = |history: &SigningHistory| {
            let imported = summary.validators.get(&history.pubkey);
            imported.is_some_and(|imported| imported.recorded > 0 || imported.slashable > 0)
        };
        let forgotten = candidates
            .data
            .iter()
            .filter(|history| adds_signatures(history))
            .map(latest_target)
            .max();

        // A duplicate node may have signed while this node was waiting. Such signatures lie below
        // the fence, so the dry run doesn't count them as missing.
        let newest = signed.data.iter().map(latest_target).max();
        let forgotten = match newest {
            Some(target) if self.is_from_duplicate_node(target) => forgotten.max(newest),
            _ => forgotten,
        };

        if let Some(forgotten) = forgotten {
            // Store the gap before the import. After a crash in between, the next start then finds
            // either the gap or the missing signatures.
            self.store_gap(HistoryGap::Forgotten, now.max(forgotten))?;
            // A history that lost our signatures may also have lost those of other operators.
            self.conn
                .execute("UPDATE ledger SET begun = max(begun, ?1)", [to_sql_integer(now.get())])?;
        }

        self.import(&signed, options)?;
        Ok(forgotten)
    }

    /// Whether a signature for `target` must come from a duplicate node: `target` is later than the
    /// fenced gap, and is the last epoch of its wait, in which this node signed nothing.
    fn is_from_duplicate_node(&self, target: Epoch) -> bool {
        let Some(StoredGap::Fenced(gap)) = self.gap else { return false };
        target > gap.since && target.next() == gap.fence_epoch()
    }

    /// Keeps only the signatures that can reveal a gap: those that the watermarks don't cover, and
    /// those that the history only knows as a cluster decision.
    fn signatures_that_may_reveal_gap(
        &self,
        signed: &[SigningHistory],
    ) -> Result<Vec<SigningHistory>, StorageError> {
        let mut candidates = signed.to_vec();
        for history in &mut candidates {
            let Some(progress) = self.progress_cache.get(&history.pubkey) else { continue };

            let mut votes = Vec::new();
            for vote in history.signed_attestations.drain(..) {
                let is_below_watermark = progress.watermark.is_some_and(|watermark| {
                    vote.target_epoch <= watermark.target && vote.source_epoch <= watermark.source
                });

                let known = Records(&self.conn).neighbors(progress, vote.target_epoch)?.at;
                let is_only_known_as_decision = known.is_some_and(|row| {
                    row.origin == Origin::Decided
                        && row.root.is_some()
                        && row.root == vote.signing_root
                });

                // A validator's first recorded decision becomes its watermark. A later watermark
                // was set by the operator or after a wait, and then a lost signature no longer
                // matters.
                let has_later_watermark = progress
                    .watermark
                    .is_some_and(|watermark| vote.target_epoch < watermark.target);

                if !is_below_watermark || (is_only_known_as_decision && !has_later_watermark) {
                    votes.push(vote);
                }
            }
            history.signed_attestations = votes;

            history.signed_blocks.retain(|block| {
                progress.slot_watermark.is_none_or(|watermark| block.slot > watermark)
            });
        }
        Ok(candidates)
    }

    /// Records the cluster's decisions in the history, because our key shares may have signed them.
    /// This forbids contradicting messages and permits nothing. The decided message itself may be
    /// signed if nothing else forbids it.
    ///
    /// Errors: [`ImportError`]. It is safe to try again.
    pub fn import_agreements(&mut self, agreed: &Agreements) -> Result<(), ImportError> {
        let votes = agreed.votes.iter().map(|(pubkey, vote)| SigningHistory {
            pubkey: *pubkey,
            signed_blocks: Vec::new(),
            signed_attestations: vec![SignedAttestation::from(*vote)],
        });
        // The signing root of a decided block isn't known here, so it only raises the watermark.
        let up_to = |slot| HighestSigned { attestation: None, slot: Some(slot) };
        let blocks = agreed.blocks.iter().map(|(pubkey, slot)| up_to(*slot).to_history(*pubkey));

        self.import_decided(
            &Interchange::new(self.genesis_validators_root, votes.collect()),
            Form::Complete,
        )?;
        self.import_decided(
            &Interchange::new(self.genesis_validators_root, blocks.collect()),
            Form::Minimal,
        )
    }
}

fn latest_target(history: &SigningHistory) -> Epoch {
    history.signed_attestations.iter().map(|signed| signed.target_epoch).max().unwrap_or_default()
}
