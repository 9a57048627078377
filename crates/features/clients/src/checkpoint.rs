//! Decides whether to trust the state that a beacon node loaded by checkpoint sync. Does no I/O.
//!
//! A beacon node can't tell a forged chain from the real one if it starts from a forged state, or
//! from a very old one. So its latest finalized block must be recent, and others must confirm it:
//! either other checkpoint providers, or the cluster's other operators.
//!
//! The *source* is the provider that served the state. The *witnesses* are the other providers.

use std::collections::BTreeSet;

use hearth_types::{DAY_MS, Root};
use serde::{Deserialize, Serialize};

use crate::catalogue::Network;

/// How many providers or operators must confirm a checkpoint, not counting the source.
const REQUIRED_CONFIRMATIONS: usize = 2;
/// How long a beacon node may go without following the chain before its state has to be confirmed
/// again. Gloas shortens the safe period to about seven days (EIP-8061).
const TRUST_PERIOD_MS: u64 = 5 * DAY_MS;
/// [`TRUST_PERIOD_MS`] in slots of 12 s.
const TRUST_PERIOD_SLOTS: u64 = TRUST_PERIOD_MS / 12_000;

/// Progress of checkpoint sync, and of verifying the chain that it led to.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Checkpoint {
    pub(crate) stage: CheckpointStage,
    /// Index of the source among the providers. It wraps around, and goes up with each new attempt.
    attempt: u16,
    /// Providers that were contradicted when the owner chose to resync. They are no longer asked.
    distrusted: BTreeSet<String>,
    /// Providers that reported a conflicting chain. They stay listed even if they stop responding,
    /// until a new state is loaded.
    #[serde(default)]
    pub(crate) contradicted: Vec<String>,
    /// The last time at which the beacon node was known to be on the right chain.
    pub(crate) trusted_ms: u64,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum CheckpointStage {
    /// The beacon node hasn't responded since it started with this database.
    Loading,
    /// Its finalized block is waiting for confirmations.
    Checking,
    Confirmed,
}

/// The latest block that a beacon node regards as finalized.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct FinalizedBlock {
    pub(crate) slot: u64,
    pub(crate) root: Root,
}

/// A provider's URL, and the block root that it reported for that slot, if any.
pub(crate) type ProviderRoot = (String, Option<Root>);

/// The result of comparing the beacon node's finalized block with what others report.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum CheckpointVerdict {
    Confirmed,
    /// Undecided: there are too few confirmations, or the block is too old.
    Open,
    /// These providers disagree with the majority of operators, or with other providers.
    Contradicted(Vec<String>),
}

impl Checkpoint {
    pub(crate) const fn new(attempt: u16) -> Self {
        Self {
            stage: CheckpointStage::Loading,
            attempt,
            distrusted: BTreeSet::new(),
            contradicted: Vec::new(),
            trusted_ms: 0,
        }
    }

    /// Whether the check is still waiting for confirmations, with no provider contradicted.
    pub(crate) fn is_open(&self) -> bool {
        self.stage == CheckpointStage::Checking && self.contradicted.is_empty()
    }

    /// Starts checkpoint sync again, with the next provider as the source.
    pub(crate) fn begin_again(&mut self) {
        self.stage = CheckpointStage::Loading;
        self.attempt = self.attempt.wrapping_add(1);
        self.contradicted.clear();
    }

    /// Stops using the contradicted providers. If that would leave too few for a source and its
    /// confirmations, all providers are trusted again.
    pub(crate) fn distrust(&mut self, network: &Network) {
        self.distrusted.extend(self.contradicted.drain(..));
        if self.providers(network).count() <= REQUIRED_CONFIRMATIONS {
            self.distrusted.clear();
        }
    }

    /// Requires new confirmations if the chain was last trusted more than [`TRUST_PERIOD_MS`] ago.
    pub(crate) fn expire(&mut self, now_ms: u64) {
        let is_stale = now_ms.saturating_sub(self.trusted_ms) > TRUST_PERIOD_MS;
        if self.stage == CheckpointStage::Confirmed && is_stale {
            self.stage = CheckpointStage::Checking;
        }
    }

    /// The network's checkpoint providers, sorted, without duplicates and distrusted ones.
    pub(crate) fn providers<'a>(
        &self,
        network: &'a Network,
    ) -> impl Iterator<Item = &'a str> + Clone {
        let distinct: BTreeSet<&str> =
            network.providers.iter().map(|url| url.trim_end_matches('/')).collect();
        let trusted: Vec<&str> =
            distinct.into_iter().filter(|url| !self.distrusted.contains(*url)).collect();
        trusted.into_iter()
    }

    /// The provider that serves the state in this attempt.
    pub(crate) fn source<'a>(&self, network: &'a Network) -> Option<&'a str> {
        self.providers(network).cycle().nth(self.attempt.into())
    }

    /// The other providers, which are asked to confirm the state.
    pub(crate) fn witnesses<'a>(&self, network: &'a Network) -> Vec<&'a str> {
        let source = self.source(network);
        self.providers(network).filter(|url| Some(*url) != source).collect()
    }
}

/// How many of the other operators make a majority: more than half of them, and at least two. That
/// is more than a cluster allows to be dishonest, so no liar can confirm a chain or hold back a
/// beacon node.
pub(crate) fn majority_size(other_operators: usize) -> usize {
    REQUIRED_CONFIRMATIONS.max(other_operators / 2 + 1)
}

/// The root that a majority of the other operators reported, if there is one.
pub(crate) fn root_of_majority(operators: &[Option<Root>]) -> Option<Root> {
    let needed = majority_size(operators.len());
    let has_enough =
        |root: &Root| operators.iter().flatten().filter(|other| *other == root).count() >= needed;
    operators.iter().flatten().copied().find(has_enough)
}

/// Compares the beacon node's finalized block with the witnesses' `answers`, and with the root that
/// each other operator reported. A majority of the operators overrules all providers.
pub(crate) fn judge_checkpoint(
    block: &FinalizedBlock,
    current_slot: u64,
    source: &str,
    answers: &[ProviderRoot],
    operators: &[Option<Root>],
) -> CheckpointVerdict {
    let mut agreeing = Vec::new();
    let mut disagreeing = Vec::new();
    for (provider, root) in answers {
        match root {
            Some(root) if *root == block.root => agreeing.push(provider.clone()),
            Some(_) => disagreeing.push(provider.clone()),
            None => {}
        }
    }

    let majority_root = root_of_majority(operators);
    let is_outvoted = match majority_root {
        Some(root) => root != block.root,
        // The source counts as one more provider on the beacon node's side.
        None => disagreeing.len() > agreeing.len() + 1,
    };
    if is_outvoted {
        agreeing.push(source.to_owned());
        return CheckpointVerdict::Contradicted(agreeing);
    }

    // From here on, a majority of operators can only be one that agrees with the beacon node.
    let operators_confirm = majority_root.is_some();
    if !disagreeing.is_empty() && !operators_confirm {
        return CheckpointVerdict::Contradicted(disagreeing);
    }

    // A forged chain can branch off after any old block of the real one.
    if current_slot.saturating_sub(block.slot) > TRUST_PERIOD_SLOTS {
        return CheckpointVerdict::Open;
    }

    if agreeing.len() >= REQUIRED_CONFIRMATIONS || operators_confirm {
        CheckpointVerdict::Confirmed
    } else {
        CheckpointVerdict::Open
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Catalogue;

    const REAL: Root = Root::new([1; 32]);
    const FORGED: Root = Root::new([2; 32]);

    fn verdict(root: Root, age: u64, answers: &[Option<Root>]) -> CheckpointVerdict {
        with_operators(root, age, answers, &[])
    }

    fn with_operators(
        root: Root,
        age: u64,
        answers: &[Option<Root>],
        operators: &[Option<Root>],
    ) -> CheckpointVerdict {
        let answers: Vec<ProviderRoot> =
            ('a'..).map(String::from).zip(answers.iter().copied()).collect();
        judge_checkpoint(
            &FinalizedBlock { slot: 64, root },
            64 + age,
            "source",
            &answers,
            operators,
        )
    }

    #[test]
    fn forged_state_is_never_confirmed_while_one_honest_provider_answers_or_only_one_other_lies() {
        for answers in all_answers(4) {
            let liars = answers.iter().filter(|answer| **answer == Some(FORGED)).count();
            let is_confirmed = verdict(FORGED, 0, &answers) == CheckpointVerdict::Confirmed;
            assert_eq!(is_confirmed, liars >= 2 && !answers.contains(&Some(REAL)), "{answers:?}");
        }
    }

    /// All answers of this many.
    fn all_answers(count: u32) -> impl Iterator<Item = Vec<Option<Root>>> {
        let choices = [None, Some(REAL), Some(FORGED)];
        let answers = move |number: usize| {
            (0..count).map(|at| choices[number / 3_usize.pow(at) % 3]).collect()
        };
        (0..3_usize.pow(count)).map(answers)
    }

    #[test]
    fn dishonest_operators_that_a_cluster_allows_neither_confirm_a_forged_state_nor_hold_back_the_real_one()
     {
        for size in 3..=10_u32 {
            let forged =
                |answers: &Vec<_>| answers.iter().filter(|it| **it == Some(FORGED)).count();
            for operators in
                all_answers(size - 1).filter(|it| forged(it) <= ((size as usize - 1) / 3).max(1))
            {
                assert_ne!(
                    with_operators(FORGED, 0, &[Some(FORGED)], &operators),
                    CheckpointVerdict::Confirmed
                );
                assert_eq!(
                    with_operators(REAL, 0, &[Some(REAL); 2], &operators),
                    CheckpointVerdict::Confirmed
                );
            }
        }
    }

    #[test]
    fn majority_of_the_operators_confirms_alone_and_overrules_all_providers() {
        let operators = [Some(REAL), Some(FORGED), Some(REAL)];
        assert_eq!(with_operators(REAL, 0, &[None; 2], &operators), CheckpointVerdict::Confirmed);
        assert_eq!(
            with_operators(REAL, TRUST_PERIOD_SLOTS + 1, &[None; 2], &operators),
            CheckpointVerdict::Open
        );
        let named = |names: &[&str]| {
            CheckpointVerdict::Contradicted(names.iter().map(|&name| name.into()).collect())
        };
        assert_eq!(
            with_operators(FORGED, 0, &[Some(FORGED); 2], &operators),
            named(&["a", "b", "source"])
        );
        assert_eq!(
            with_operators(REAL, 0, &[Some(FORGED); 3], &operators),
            CheckpointVerdict::Confirmed
        );
    }

    #[test]
    fn smaller_side_is_named() {
        let named = |name: &str| CheckpointVerdict::Contradicted(vec![name.into()]);
        assert_eq!(verdict(FORGED, 0, &[Some(REAL), Some(REAL), None]), named("source"));
        assert_eq!(verdict(REAL, 0, &[Some(REAL), Some(FORGED), Some(REAL)]), named("b"));
    }

    #[test]
    fn old_block_of_the_real_chain_proves_nothing() {
        assert_eq!(
            verdict(REAL, TRUST_PERIOD_SLOTS, &[Some(REAL); 2]),
            CheckpointVerdict::Confirmed
        );
        assert_eq!(
            verdict(REAL, TRUST_PERIOD_SLOTS + 1, &[Some(REAL); 2]),
            CheckpointVerdict::Open
        );
    }

    #[test]
    fn record_without_contradictions_opens() {
        let stored = r#"{"stage":"confirmed","attempt":0,"distrusted":[],"trusted_ms":0}"#;
        let expected = Checkpoint { stage: CheckpointStage::Confirmed, ..Checkpoint::new(0) };
        assert_eq!(serde_json::from_str::<Checkpoint>(stored).unwrap(), expected);
    }

    #[test]
    fn five_days_without_the_chain_need_new_confirmations() {
        let mut checkpoint = Checkpoint { stage: CheckpointStage::Confirmed, ..Checkpoint::new(0) };
        checkpoint.expire(TRUST_PERIOD_MS);
        assert_eq!(checkpoint.stage, CheckpointStage::Confirmed);
        checkpoint.expire(TRUST_PERIOD_MS + 1);
        assert_eq!(checkpoint.stage, CheckpointStage::Checking);
    }

    #[test]
    fn source_never_confirms_itself_and_a_distrusted_provider_is_not_asked() {
        let network = Catalogue::built_in().networks.remove(0);
        let mut checkpoint = Checkpoint::new(0);
        let liar = checkpoint.source(&network).unwrap().to_owned();
        checkpoint.contradicted = vec![liar.clone()];
        checkpoint.distrust(&network);
        for _ in 0..10 {
            checkpoint.begin_again();
            let source = checkpoint.source(&network).unwrap();
            let witnesses = checkpoint.witnesses(&network);
            assert!(
                source != liar
                    && !witnesses.contains(&source)
                    && !witnesses.contains(&liar.as_str())
            );
        }
    }
}
