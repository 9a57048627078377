//! Partial signatures and parts that the programs have sent. The judge gets each of them, and the
//! oracle of each leanXMSS key gets its parts.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::DutyMessage;
use hearth_obol_duties::{ClusterValidator, PartialSet};
use hearth_sim::chain::{Chain, SlashableMessage};
use hearth_testkit::LeafOracle;
use hearth_types::{
    Duty, DutyKind, IzarDuty, OperatorIndex, SignatureBytes, Slot, ValidatorIndex, ValidatorPubkey,
};
use hearth_xmss::split::{Description, Signable};

use super::ProgramIndex;
use crate::judge::{Judge, Signed};

/// Signers of each message, by the validator and the signing root.
pub type SignedRoots = BTreeMap<(ValidatorIndex, [u8; 32]), BTreeSet<OperatorIndex>>;

/// The parts that have left a signer in one round.
pub(super) struct SentParts<'a> {
    pub(super) duty: Duty,
    pub(super) object: IzarDuty,
    pub(super) description: &'a Description,
    pub(super) signable: Signable,
    /// Only round 2 has one.
    pub(super) randomizer: Option<[u8; 20]>,
}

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
    oracles: BTreeMap<ValidatorPubkey, LeafOracle>,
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
        let mut oracles = BTreeMap::new();
        let needed = threshold.saturating_sub(bad.len());
        for (pubkey, validator) in &validators {
            let index = chain.index_of(pubkey).expect("the chain has all validators");
            judge.add_split(index, &validator.shares, needed);
            oracles.insert(*pubkey, LeafOracle::new(needed));
        }
        Self {
            judge,
            verifies: false,
            bad,
            validators,
            signers: BTreeMap::new(),
            oracles,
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
            self.active.insert((set.duty.kind, set.duty.slot, program));
            self.count_signer(by, &partial.validator, signed, Some(&partial.signature), chain);
        }
    }

    /// Counts the parts of a program's signer, whether or not they reach anyone.
    pub(super) fn count_parts(
        &mut self,
        program: ProgramIndex,
        by: OperatorIndex,
        SentParts { duty, object, description, signable, randomizer }: SentParts<'_>,
        chain: &mut Chain,
    ) {
        if self.bad.contains(&by) {
            return;
        }

        let (validator, split) = (description.context().validator, description.sha256());
        let (leaf, message) = description.assign(signable).expect("the signer found the leaf");
        let oracle = self.oracles.get_mut(&validator).expect("a signer has only our validators");
        oracle.sent(by, split, leaf, message);

        let Some(randomizer) = randomizer else { return };
        oracle.opened(leaf, (Some(split), randomizer, message), by, Some(object.clone()), false);

        // The judge also knows what the validator has signed with its BLS key.
        let signed = match object {
            IzarDuty::Attestation(data) => Signed::Vote(data),
            IzarDuty::Block(header) => Signed::Block(header),
            _ => return,
        };
        self.active.insert((duty.kind, duty.slot, program));
        self.count_signer(by, &validator, signed, None, chain);
    }

    fn count_signer(
        &mut self,
        by: OperatorIndex,
        validator: &ValidatorPubkey,
        signed: Signed,
        signature: Option<&SignatureBytes>,
        chain: &mut Chain,
    ) {
        let index = chain.index_of(validator).expect("a signer has only our validators");
        self.signers.entry((index, signed.message(chain))).or_default().insert(by);

        let claimed = self.validators.get(validator).and_then(|it| it.shares.get(by.position()));
        let claimed = claimed.expect("each operator has a key share");
        match signature {
            Some(signature) if self.verifies => {
                self.judge.see_signature(chain, signed, signature, claimed);
            }
            _ => self.judge.count(chain, signed, claimed),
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
