//! Works out which validators an imported signing history protects, and up to when.
//!
//! An export may be older than the validator's last signature. To spot that, this module looks at
//! the age of each validator's last attestation, and at later attestations on the chain.
//!
//! Invariant: this only informs the owner. It refuses no import, and shortens no wait.

mod chain;

use std::collections::{BTreeMap, BTreeSet};

use hearth_home::clock;
use hearth_model::slashing::SlashingImportReply;
use hearth_slashing::Interchange;
use hearth_text::{joined, listed, text};
use hearth_types::{ChainSpec, Epoch, Network, Root, UnixMillis, ValidatorPubkey};

use crate::error::public_network;

/// Age of the last attestation above which a history may be an old copy.
const MAX_AGE_MS: u64 = 24 * 60 * 60 * 1_000;
/// Maximum number of validators that one sentence lists.
const MAX_NAMED: usize = 4;

/// Last attestations in a history, and later ones on the chain.
#[derive(Clone, Debug)]
pub struct Coverage {
    /// Genesis validators root of the history's chain.
    chain: Root,
    /// Highest target epoch of each validator that the history should protect. `None` if the
    /// history has no attestation for it.
    last: BTreeMap<ValidatorPubkey, Option<Epoch>>,
    /// `None` for a private network whose epoch times are unknown.
    calendar: Option<Calendar>,
    /// Validators that attested on the chain after their history ends, with the latest such epoch.
    later: BTreeMap<ValidatorPubkey, Epoch>,
    /// Epochs whose attestations a beacon node has reported.
    compared: BTreeSet<Epoch>,
}

/// How well the history protects one validator.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum Protection {
    /// Nothing suggests that attestations are missing.
    Current,
    /// The history has no attestation for it.
    Absent,
    /// Its last attestation is older than `MAX_AGE_MS`.
    Old,
    /// The chain has a later attestation than the history.
    BehindChain,
}

/// Times of the epochs of a chain.
#[derive(Clone, Copy, Debug)]
struct Calendar {
    genesis: UnixMillis,
    epoch_ms: u64,
}

impl Calendar {
    fn from_network(network: &Network) -> Option<Self> {
        // Only public networks have a known root, and known slot times.
        network.genesis_validators_root()?;
        let (slot_ms, slots_per_epoch) = network.pace();
        let genesis = UnixMillis::new(network.genesis_time_s.saturating_mul(1_000));
        Some(Self { genesis, epoch_ms: slot_ms.saturating_mul(slots_per_epoch) })
    }

    fn from_spec(spec: &ChainSpec) -> Self {
        let genesis = spec.slot_start(spec.first_slot(Epoch::new(0)));
        Self { genesis, epoch_ms: spec.slot_ms().saturating_mul(spec.slots_per_epoch()) }
    }

    fn start_of(self, epoch: Epoch) -> UnixMillis {
        self.genesis.saturating_add(epoch.get().saturating_mul(self.epoch_ms))
    }

    fn is_old(self, epoch: Epoch, now: UnixMillis) -> bool {
        self.start_of(epoch).saturating_add(MAX_AGE_MS) < now
    }
}

impl Coverage {
    /// Finds the last attestation of each of `validators`. `history` must identify them by their
    /// own public keys, not by those of key shares.
    pub fn assess(
        history: &Interchange,
        validators: impl IntoIterator<Item = ValidatorPubkey>,
    ) -> Self {
        let mut last =
            BTreeMap::from_iter(validators.into_iter().map(|validator| (validator, None)));
        for entry in &history.data {
            let target = entry.signed_attestations.iter().map(|vote| vote.target_epoch).max();
            last.entry(entry.pubkey).and_modify(|last| *last = target.max(*last));
        }

        let chain = history.metadata.genesis_validators_root;
        Self {
            chain,
            last,
            calendar: public_network(chain).as_ref().and_then(Calendar::from_network),
            later: BTreeMap::new(),
            compared: BTreeSet::new(),
        }
    }

    /// Takes the times of the epochs from a beacon node of this chain.
    pub fn set_times(&mut self, spec: &ChainSpec) {
        self.calendar = Some(Calendar::from_spec(spec));
    }

    /// Records that these validators attested on the chain in `epoch`.
    fn compare(&mut self, epoch: Epoch, attested: impl IntoIterator<Item = ValidatorPubkey>) {
        self.compared.insert(epoch);
        for validator in attested {
            if self.last.get(&validator).is_some_and(|last| Some(epoch) > *last) {
                let latest = self.later.entry(validator).or_insert(epoch);
                *latest = epoch.max(*latest);
            }
        }
    }

    /// Tells the user which validators the history protects, and up to when.
    pub fn summary(&self, now: UnixMillis) -> String {
        let current = self.with(Protection::Current, now);
        if current.is_empty() {
            return text!("oldHistory.protectsNone");
        }
        let until = self.until(&current);

        // The chain confirms the history if the epoch after each last attestation was compared.
        let mut ends = current.iter().filter_map(|validator| *self.last.get(validator)?);
        let is_confirmed = ends.all(|last| self.compared.contains(&last.next()));
        let chain = if is_confirmed {
            text!("oldHistory.compared")
        } else {
            text!("oldHistory.notCompared")
        };
        text!("oldHistory.protects", validators = named(&current), until, chain)
    }

    /// Describes the validators whose history is missing, old, or behind the chain. Returns `None`
    /// if there aren't any.
    pub fn gaps(&self, now: UnixMillis) -> Option<String> {
        let group = |protection| Some(self.with(protection, now)).filter(|group| !group.is_empty());
        let absent = group(Protection::Absent)
            .map(|group| text!("oldHistory.noVote", validators = named(&group)));
        let old = group(Protection::Old).map(|group| {
            text!("oldHistory.stale", validators = named(&group), until = self.until(&group))
        });
        let behind = group(Protection::BehindChain).map(|group| {
            let epoch =
                group.iter().filter_map(|it| self.later.get(it).copied()).max().unwrap_or_default();
            text!(
                "oldHistory.behind",
                validators = named(&group),
                until = self.until(&group),
                epoch
            )
        });
        joined([absent, old, behind])
    }

    /// Sentences of [`Self::gaps`] with the advice to export again, or to wait.
    pub fn warning(&self, now: UnixMillis) -> Option<String> {
        self.gaps(now)
            .map(|gaps| text!("oldHistory.exportOrWait", gaps, wait = text!("oldHistory.wait")))
    }

    /// Adds the summary and the warning to the reply to an import.
    pub(crate) fn describe(&self, reply: SlashingImportReply) -> SlashingImportReply {
        let now = clock::now();
        SlashingImportReply {
            summary: Some(self.summary(now)),
            warning: self.warning(now),
            ..reply
        }
    }

    /// Returns the validators that have the `wanted` protection.
    fn with(&self, wanted: Protection, now: UnixMillis) -> Vec<ValidatorPubkey> {
        let protection = |validator, last: Option<Epoch>| match last {
            None => Protection::Absent,
            Some(_) if self.later.contains_key(validator) => Protection::BehindChain,
            Some(last) if self.calendar.is_some_and(|calendar| calendar.is_old(last, now)) => {
                Protection::Old
            }
            Some(_) => Protection::Current,
        };
        let found =
            self.last.iter().filter(|(validator, last)| protection(*validator, **last) == wanted);
        found.map(|(validator, _)| *validator).collect()
    }

    /// Formats the earliest of these validators' last attestations: its epoch, and its time if
    /// known.
    fn until(&self, validators: &[ValidatorPubkey]) -> String {
        let epoch = validators
            .iter()
            .filter_map(|validator| *self.last.get(validator)?)
            .min()
            .unwrap_or_default();
        match self.calendar.map(|calendar| calendar.start_of(epoch)) {
            Some(at) => {
                text!(
                    "oldHistory.time",
                    time = clock::format_time_of_day(at, at),
                    day = clock::format_date(at),
                    epoch
                )
            }
            None => text!("oldHistory.epoch", epoch),
        }
    }
}

/// Lists the validators for a sentence, by abbreviated key.
fn named(validators: &[ValidatorPubkey]) -> String {
    let mut names =
        Vec::from_iter(validators.iter().take(MAX_NAMED).map(ValidatorPubkey::abbreviated));
    if validators.len() > MAX_NAMED {
        names.push(text!("oldHistory.more", more = validators.len() - MAX_NAMED));
    }
    text!("oldHistory.validators", n = validators.len(), names = listed(&names))
}

#[cfg(test)]
mod tests {
    use hearth_slashing::{SignedAttestation, SigningHistory};
    use hearth_testkit::chain_spec;
    use hearth_types::ForkName;

    use super::*;

    #[test]
    fn history_that_is_empty_old_for_other_keys_or_behind_the_chain_counts_as_none() {
        let [own, other] = [1, 2].map(|byte| ValidatorPubkey::new([byte; 48]));
        let spec = chain_spec(ForkName::Electra, 32);
        let now = spec.slot_start(spec.first_slot(Epoch::new(1_000)));
        for (pubkey, target, on_chain, gap) in [
            (own, Some(997), 997, None),
            (own, Some(997), 998, Some("in epoch 998")),
            (own, Some(774), 1, Some("(epoch 774)")),
            (own, None, 1, Some("no attestation")),
            (other, Some(997), 1, Some("no attestation")),
        ] {
            let vote = |target| SignedAttestation {
                source_epoch: Epoch::new(0),
                target_epoch: Epoch::new(target),
                signing_root: None,
            };
            let entry = SigningHistory {
                pubkey,
                signed_blocks: Vec::new(),
                signed_attestations: Vec::from_iter(target.map(vote)),
            };
            let mut coverage = Coverage::assess(
                &Interchange::new(spec.genesis_validators_root, vec![entry]),
                [own],
            );
            coverage.set_times(&spec);
            coverage.compare(Epoch::new(on_chain), [own]);

            let summary = coverage.summary(now);
            assert_eq!(
                summary.contains(&own.abbreviated()) && summary.contains("epoch 997"),
                gap.is_none(),
                "{summary}"
            );
            let warning = coverage.warning(now).unwrap_or_default();
            assert_eq!(warning.contains("two finalized epochs"), gap.is_some(), "{warning}");
            assert!(warning.contains(gap.unwrap_or_default()), "{warning}");

            let confirmed = text!("oldHistory.compared");
            assert!(!summary.contains(&confirmed), "the epoch after its end was not read");
            coverage.compare(Epoch::new(998), []);
            assert_eq!(coverage.summary(now).contains(&confirmed), gap.is_none());
        }
    }
}
