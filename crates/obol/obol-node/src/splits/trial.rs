//! One trial signature: both rounds with every operator, and what they show.
//!
//! Wrong parts can't be traced, so an operator is only ever proven, and never blamed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::join_all;
use hearth_api::xmss_splits::{TrialOperator, TrialView};
use hearth_obol::wire::trial::{Floors, TrialParts};
use hearth_slashing::leaves::Standing;
use hearth_types::{ChainSpec, OperatorIndex, Slot, UnixMillis};
use hearth_xmss::split::{Description, Parts, Signable};

use super::active::OpenTable;

/// Honest parts of round 1 have up to 300 bytes. They're passed on in round 2, so much longer ones
/// would make this node's requests too long.
const MAX_FIRST_PARTS_BYTES: usize = 1 << 10;

/// The year 9000. A peer can name any floor, but not every time has a date.
const LATEST_MS: u64 = 221_845_392_000_000;

#[derive(Debug, Default)]
pub(super) struct TrialOutcome {
    /// The operators that answered.
    floors: BTreeMap<OperatorIndex, Floors>,
    /// The members of all quorums whose signature is valid.
    proven: BTreeSet<OperatorIndex>,
    pub(super) every_quorum_signs: bool,
}

/// Makes a trial signature. `ask` gets one operator's parts, including this node's. It's given no
/// parts in round 1, and those of round 1 in round 2. Dropping the future is safe.
pub(super) async fn run_trial<F: Future<Output = Option<TrialParts>>>(
    split: &Description,
    table: Arc<OpenTable>,
    ask: impl Fn(OperatorIndex, Parts) -> F,
) -> TrialOutcome {
    let operators = u8::try_from(split.context().operators.len()).unwrap_or_default();
    let threshold = split.context().threshold;
    let mut floors = BTreeMap::new();

    let mut parts = Parts::new();
    let mut asked = Vec::from_iter(OperatorIndex::all(operators));
    for max_bytes in [MAX_FIRST_PARTS_BYTES, usize::MAX] {
        let answers = join_all(asked.iter().map(|operator| ask(*operator, parts.clone()))).await;
        parts.clear();
        for (operator, answer) in asked.into_iter().zip(answers) {
            if let Some(answer) = answer
                && answer.bytes.len() <= max_bytes
            {
                floors.insert(operator, answer.floors);
                parts.insert(operator, answer.bytes);
            }
        }

        asked = parts.keys().copied().collect();
        if asked.len() < threshold.into() {
            return TrialOutcome { floors, ..TrialOutcome::default() };
        }
    }

    let verify = move || verify_quorums(&table, operators, threshold, &parts);
    let verified = tokio::task::spawn_blocking(verify).await.unwrap_or_default();
    TrialOutcome { floors, ..verified }
}

/// Combines each quorum's messages of round 2. This waits for the disk.
fn verify_quorums(table: &OpenTable, operators: u8, threshold: u8, parts: &Parts) -> TrialOutcome {
    // A table that can't be read is checked again, and fetched from a peer if it's damaged.
    let Ok(leaf) = table.read_leaf(Signable::Trial) else { return TrialOutcome::default() };

    let mut outcome = TrialOutcome { every_quorum_signs: true, ..TrialOutcome::default() };
    for quorum in (0..1_u32 << operators).filter(|set| set.count_ones() == u32::from(threshold)) {
        let mut members = parts.clone();
        members.retain(|operator, _| (quorum >> operator.position()) & 1 == 1);
        if table.combiner.combine_messages(&leaf, &members).is_ok() {
            outcome.proven.extend(members.into_keys());
        } else {
            outcome.every_quorum_signs = false;
        }
    }
    outcome
}

/// The part of a signer's standing that its peers are told.
pub(super) const fn floors_of(standing: Standing) -> Floors {
    Floors {
        epoch: if standing.is_stale { None } else { Some(standing.floor) },
        period: if standing.is_interrupted { None } else { Some(standing.period_floor) },
    }
}

impl TrialOutcome {
    pub(super) fn some_quorum_signs(&self) -> bool {
        !self.proven.is_empty()
    }

    /// Whether there's no reason to try again soon.
    pub(super) fn is_complete(&self) -> bool {
        let is_settled = |floors: &Floors| floors.epoch.is_some() && floors.period.is_some();
        self.every_quorum_signs && self.floors.values().all(is_settled)
    }

    /// Judges the floors for a duty in `slot`, which the split must cover.
    pub(super) fn view(
        &self,
        spec: &ChainSpec,
        split: &Description,
        slot: Slot,
        now: UnixMillis,
    ) -> TrialView {
        let period_start = split.lifetime().period_start(slot).unwrap_or(slot);
        let describe = |(operator, floors): (&OperatorIndex, &Floors)| {
            let floor = floors.epoch.map(|floor| spec.first_slot(floor));
            let is_below = |slot: Slot, floor: Option<Slot>| floor.is_none_or(|floor| slot < floor);
            let sits_out = is_below(slot, floor);
            let skips_period =
                is_below(period_start, floor) || is_below(period_start, floors.period);
            TrialOperator {
                number: operator.share().get(),
                proven: self.proven.contains(operator),
                sits_out,
                until_ms: floor.map(|floor| spec.slot_start(floor).get().min(LATEST_MS)),
                only_attests: skips_period && !sits_out,
            }
        };

        let operators = Vec::from_iter(self.floors.iter().map(describe));
        let signing = operators.iter().filter(|operator| operator.proven && !operator.sits_out);
        let can_sign = signing.count() >= split.context().threshold.into();
        TrialView { at_ms: now.get(), can_sign, operators }
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::{Epoch, ForkName};
    use hearth_xmss::UsedLeaves;
    use hearth_xmss::split::{Lifetime, Reservation};
    use hearth_xmss::testing::{TestKey, TestSplit, context};
    use rand::SeedableRng as _;
    use rand::rngs::StdRng;

    use super::*;

    // Shows: trial-signature
    #[tokio::test]
    async fn trial_only_proves_the_members_of_valid_quorums_and_counts_those_that_attest() {
        let spec = chain_spec(ForkName::Heze, 4);
        let rng = &mut StdRng::seed_from_u64(1);
        let lifetime =
            Lifetime { first_epoch: Epoch::new(8), epochs: 4, period: 16, slots_per_epoch: 4 };
        let reservation =
            Reservation::choose(lifetime, 6, &mut UsedLeaves::default(), rng).unwrap();
        let key = TestKey::with_size([1; 32], 12345, 6, 0);
        let dealt = TestSplit::deal(key, None, context(4, 3), reservation, rng).unwrap();
        let first = dealt.round_1(Signable::Trial).unwrap();
        let second = Vec::from_iter(
            dealt
                .signers
                .iter()
                .map(|signer| signer.round_2(Signable::Trial, &first).unwrap().into_message()),
        );

        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, &dealt.table).unwrap();
        let path = file.path().to_owned();
        let table = Arc::new(OpenTable {
            combiner: dealt.combiner,
            path,
            vrf_cache: None,
            is_suspect: false.into(),
        });
        let split = dealt.signers[0].description();

        // Each is honest, offline, wrong, too long, stale, below its floor, or in a skipped period.
        for (operators, expected, is_ready, can_sign) in [
            ("hhhh", "1+ 2+ 3+ 4+", true, true),
            ("hohh", "1+ 3+ 4+", false, true),
            ("hhwh", "1+ 2+ 3 4+", false, true),
            ("hhlh", "1+ 2+ 4+", false, true),
            ("howh", "1 3 4", false, false),
            ("hooh", "1 4", false, false),
            ("shph", "1+out 2+ 3+attests 4+", true, true),
            ("hofh", "1+ 3+out 4+", false, false),
        ] {
            let ask = |operator: OperatorIndex, given: Parts| {
                let kind = operators.as_bytes()[operator.position()];
                assert!(given.is_empty() || given.len() >= 3);
                let round =
                    if given.is_empty() { &first[&operator] } else { &second[operator.position()] };
                let mut bytes = round.clone();
                if kind == b'w' {
                    bytes.iter_mut().skip(20).for_each(|byte| *byte ^= 1);
                }
                if kind == b'l' {
                    bytes.resize(100_000, 0);
                }
                let floors = floors_of(Standing {
                    is_stale: kind == b's',
                    floor: Epoch::new(if kind == b'f' { u64::MAX } else { 8 }),
                    period_floor: Slot::new(if kind == b'p' { 33 } else { 32 }),
                    ..Standing::default()
                });
                std::future::ready(if kind == b'o' {
                    None
                } else {
                    Some(TrialParts { bytes, floors })
                })
            };

            let outcome = run_trial(split, Arc::clone(&table), ask).await;
            let view = outcome.view(&spec, split, Slot::new(40), UnixMillis::new(5));
            let shown = Vec::from_iter(view.operators.iter().map(|operator| {
                let marks = [
                    (operator.proven, "+"),
                    (operator.sits_out, "out"),
                    (operator.only_attests, "attests"),
                ];
                let marks = marks.into_iter().filter(|(is_set, _)| *is_set).map(|(_, mark)| mark);
                operator.number.to_string() + &String::from_iter(marks)
            }));
            assert_eq!(shown.join(" "), expected);
            assert_eq!(
                (outcome.every_quorum_signs, view.can_sign),
                (is_ready, can_sign),
                "{operators}"
            );
        }
    }
}
