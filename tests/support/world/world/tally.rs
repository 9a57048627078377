//! Partial signatures that the programs have sent. The judge gets each of them.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::DutyMessage;
use hearth_obol_duties::{ClusterValidator, PartialSet};
use hearth_sim::chain::{Chain, SlashableMessage};
use hearth_types::{DutyKind, OperatorIndex, Slot, ValidatorIndex, ValidatorPubkey};

use super::ProgramIndex;
use crate::judge::{Judge, Signed};

/// Signers of each message, by the validator and the signing root.
pub type SignedRoots = BTreeMap<(ValidatorIndex, [u8; 32]), BTreeSet<OperatorIndex>>;

/// Partial signatures that operators have sent.
#[derive(Debug)]
pub(super) struct Tally {
    pub(super) judge: Judge,
    /// Whether the judge finds the key share of each signature by verifying it, which costs a
    /// pairing.
    pub(super) verifies: bool,
    /// Operators that sign everything.
    bad: BTreeSet<OperatorIndex>,
    validators: BTreeMap<ValidatorPubkey, ClusterValidator>,
    signers: BTreeMap<(ValidatorIndex, SlashableMessage), BTreeSet<OperatorIndex>>,
    /// Programs that signed an attestation or a block in a slot.
    active: BTreeSet<(DutyKind, Slot, ProgramIndex)>,
}

impl Tally {
    pub(super) fn new(
        threshold: usize,
        bad: BTreeSet<OperatorIndex>,
        validators: BTreeMap<ValidatorPubkey, ClusterValidator>,
        chain: &Chain,
    ) -> Self {
        let mut judge = Judge::default();
        for (pubkey, validator) in &validators {
            let index = chain.index_of(pubkey).expect("the chain has all validators");
            judge.add_split(index, &validator.shares, threshold.saturating_sub(bad.len()));
        }
        Self {
            judge,
            verifies: false,
            bad,
            validators,
            signers: BTreeMap::new(),
            active: BTreeSet::new(),
        }
    }

    /// Counts the partial signatures of a program.
    pub(super) fn count(
        &mut self,
        program: ProgramIndex,
        by: OperatorIndex,
        set: &PartialSet,
        chain: &mut Chain,
    ) {
        if self.bad.contains(&by) {
            return;
        }
        for partial in &set.partials {
            let signed = match &partial.message {
                DutyMessage::Attestation { data, .. } => Signed::Vote(*data),
                DutyMessage::Block(proposal) => Signed::Block(proposal.header),
                _ => return,
            };
            let validator =
                chain.index_of(&partial.validator).expect("a signer has only our validators");
            self.active.insert((set.duty.kind, set.duty.slot, program));
            self.signers.entry((validator, signed.message(chain))).or_default().insert(by);

            let claimed =
                self.validators.get(&partial.validator).and_then(|it| it.shares.get(by.position()));
            let claimed = claimed.expect("each operator has a key share");
            if self.verifies {
                self.judge.see_signature(chain, signed, &partial.signature, claimed);
            } else {
                self.judge.count(chain, signed, claimed);
            }
        }
    }

    /// Signing roots of all attestations and blocks, with the operators that signed them.
    pub(super) fn signed(&self) -> SignedRoots {
        let roots = self
            .signers
            .iter()
            .map(|((validator, signed), by)| ((*validator, signed.root), by.clone()));
        roots.collect()
    }

    /// Slots in which a program signed for a duty of this kind.
    pub(super) fn slots(&self, kind: DutyKind, program: ProgramIndex) -> BTreeSet<u64> {
        let of_program = self.active.iter().filter(|(of, _, by)| (*of, *by) == (kind, program));
        of_program.map(|(_, slot, _)| slot.get()).collect()
    }
}
