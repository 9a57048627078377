//! Partial signatures, as an attacker sees them who gets every message and has the key shares of all dishonest
//! operators.
//!
//! A validator is slashable for two signatures that can be created, even if no program here creates them.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::{DutyMessage, PartialSet};
use hearth_sim::chain::{Chain, SlashableMessage};
use hearth_types::{DutyKind, OperatorIndex, Slot, ValidatorIndex, ValidatorPubkey};

use super::ProgramIndex;

/// Signers of each message, by the validator and the signing root.
pub type SignedRoots = BTreeMap<(ValidatorIndex, [u8; 32]), BTreeSet<OperatorIndex>>;

/// Partial signatures that operators have sent.
#[derive(Debug)]
pub(super) struct Tally {
    needed: usize,
    /// Operators that sign everything.
    bad: BTreeSet<OperatorIndex>,
    validators: BTreeMap<ValidatorPubkey, ValidatorIndex>,
    signers: BTreeMap<(ValidatorIndex, SlashableMessage), BTreeSet<OperatorIndex>>,
    /// Programs that signed an attestation or a block in a slot.
    active: BTreeSet<(DutyKind, Slot, ProgramIndex)>,
}

impl Tally {
    pub(super) fn new(needed: usize, bad: BTreeSet<OperatorIndex>, chain: &Chain) -> Self {
        let validators = chain.validators().filter_map(|index| Some((chain.pubkey_of(index)?, index)));
        let validators = validators.collect();
        Self { needed, bad, validators, signers: BTreeMap::new(), active: BTreeSet::new() }
    }

    /// Counts the partial signatures of a program. Reports a message to the chain if its group signature can be
    /// created.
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
                DutyMessage::Attestation { data, .. } => SlashableMessage::vote(chain.spec(), data),
                DutyMessage::Block(proposal) => SlashableMessage::block(chain.spec(), &proposal.header),
                _ => return,
            };
            let Some((signed, validator)) = signed.zip(self.validators.get(&partial.validator).copied()) else {
                continue;
            };
            self.active.insert((set.duty.kind, set.duty.slot, program));
            let signers = self.signers.entry((validator, signed)).or_default();
            signers.insert(by);
            if signers.union(&self.bad).count() >= self.needed {
                chain.add_unpublished(validator, signed);
            }
        }
    }

    /// Signing roots of all attestations and blocks, with the operators that signed them.
    pub(super) fn signed(&self) -> SignedRoots {
        let roots =
            self.signers.iter().map(|((validator, signed), by)| ((*validator, signed.root), by.clone()));
        roots.collect()
    }

    /// Slots in which a program signed for a duty of this kind.
    pub(super) fn slots(&self, kind: DutyKind, program: ProgramIndex) -> BTreeSet<u64> {
        let of_program = self.active.iter().filter(|(of, _, by)| (*of, *by) == (kind, program));
        of_program.map(|(_, slot, _)| slot.get()).collect()
    }
}
