//! The validators' leanXMSS keys, and the splits of them that every operator has accepted.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use hearth_duties::{IzarKey, IzarKeys};
use hearth_sim::chain::Chain;
use hearth_types::{Epoch, OperatorIndex, ValidatorPubkey};
use hearth_xmss::UsedLeaves;
use hearth_xmss::split::{Description, Lifetime, Reservation, SplitContext, SplitSigner};
use hearth_xmss::testing::{TestKey, TestSplit};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha20Rng;

/// The first epoch of Izar in every simulation. A new leaf record sits out the epochs before.
pub const IZAR_EPOCH: u64 = 3;

/// What the owners of all validators ask their dealers for.
pub(super) struct SplitPlan<'a> {
    pub(super) seed: u64,
    /// The cluster. Its validator is replaced by each of the chain's.
    pub(super) context: SplitContext,
    /// The epoch in which each split stops signing, and the next one takes over.
    pub(super) ends: &'a [u64],
    pub(super) period: u32,
}

/// One split, with its table and the shares of all operators.
pub(super) struct Split {
    pub(super) dealt: TestSplit,
    pub(super) description: Description,
    epochs: Range<Epoch>,
}

impl Split {
    pub(super) fn signer(&self, operator: OperatorIndex) -> &SplitSigner {
        self.dealt.signers.get(operator.position()).expect("each operator has a share")
    }
}

impl fmt::Debug for Split {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Split({:?})", self.epochs)
    }
}

#[derive(Debug)]
pub(super) struct Splits(Vec<Arc<Split>>);

impl Splits {
    /// Registers a small key for each validator, and splits it. Without any split, it does neither.
    pub(super) fn deal(plan: &SplitPlan<'_>, chain: &mut Chain) -> Self {
        let Some(end) = plan.ends.last() else { return Self(Vec::new()) };
        let mut rng = ChaCha20Rng::seed_from_u64(plan.seed);
        rng.set_stream(2);

        let slots_per_epoch = chain.spec().slots_per_epoch();
        let starts = std::iter::once(&IZAR_EPOCH).chain(plan.ends);
        let terms = starts.zip(plan.ends).map(|(start, until)| {
            let lifetime = Lifetime {
                first_epoch: Epoch::new(*start),
                // A split that's renewed still covers the epoch in which the next one takes over.
                epochs: (until - start) as u32 + u32::from(until != end),
                period: plan.period,
                slots_per_epoch: slots_per_epoch as u32,
            };
            (lifetime, Epoch::new(*start)..Epoch::new(*until))
        });
        let terms = Vec::from_iter(terms);

        // Splits get the upper half, where an earlier one may lie anywhere.
        let leaves = terms.iter().map(|(lifetime, _)| lifetime.leaves().expect("it has epochs"));
        let log_leaves = log_size(2 * u64::from(leaves.sum::<u32>()) * terms.len() as u64);
        let log_slots = log_size(end * slots_per_epoch);

        let mut splits = Vec::new();
        for validator_index in chain.validators() {
            let validator = chain.pubkey_of(validator_index).expect("the chain listed it");
            let context = SplitContext { validator_index, validator, ..plan.context.clone() };
            let account_seed = rng.random();
            let mut used = UsedLeaves::default();
            for (lifetime, epochs) in terms.iter().cloned() {
                let key = TestKey::with_size(account_seed, context.chain_id, log_leaves, log_slots);
                chain.register_izar_key(validator_index, key.record());

                let dealt = Reservation::choose(lifetime, log_leaves, &mut used, &mut rng)
                    .and_then(|leaves| {
                        TestSplit::deal(key, None, context.clone(), leaves, &mut rng)
                    })
                    .expect("the key has room, and the cluster has four to seven operators");
                let description = Description::parse(dealt.description.as_bytes());
                let description = description.expect("the dealer wrote it");
                splits.push(Arc::new(Split { dealt, description, epochs }));
            }
        }
        Self(splits)
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn signing_in(
        &self,
        validator: ValidatorPubkey,
        epoch: Epoch,
    ) -> Option<Arc<Split>> {
        let signs = |split: &&Arc<Split>| {
            split.description.context().validator == validator && split.epochs.contains(&epoch)
        };
        self.0.iter().find(signs).cloned()
    }

    /// What the duty workflow needs to know.
    pub(super) fn keys(&self) -> IzarKeys {
        let key = |split: &Arc<Split>| {
            let SplitContext { validator, validator_index, .. } = *split.description.context();
            let key = split.description.record().key;
            IzarKey { validator, index: validator_index, key, epochs: split.epochs.clone() }
        };
        self.0.iter().map(key).collect()
    }
}

/// The height of the smallest tree with this many leaves.
const fn log_size(leaves: u64) -> u8 {
    leaves.next_power_of_two().ilog2() as u8
}
