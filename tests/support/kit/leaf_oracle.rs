//! Sees everything that leaves an honest signer or a solo client for one leanXMSS key, and fails on
//! what must never.

use std::collections::{BTreeMap, BTreeSet};

use hearth_types::{ChainSpec, Epoch, IzarDuty, OperatorIndex, Root};

type Message = [u8; 40];

/// What decides the digits at a leaf, and the split whose masks hide them. A solo client has none.
type Digits = (Option<Root>, [u8; 20], Message);

#[derive(Debug, Default)]
struct Senders {
    all: BTreeSet<OperatorIndex>,
    /// Whether any of them needed no forged parts of round 1.
    is_genuine: bool,
}

/// The judge of one key's leaves.
#[derive(Debug)]
pub struct LeafOracle {
    enough_honest: usize,
    leaves: BTreeMap<u32, BTreeMap<Digits, Senders>>,
    /// The message that each operator has sent parts for, by split and leaf.
    messages: BTreeMap<(OperatorIndex, Root, u32), Message>,
    signed: Vec<IzarDuty>,
}

impl LeafOracle {
    /// With the dishonest operators, `enough_honest` others make a signature.
    pub const fn new(enough_honest: usize) -> Self {
        Self {
            enough_honest,
            leaves: BTreeMap::new(),
            messages: BTreeMap::new(),
            signed: Vec::new(),
        }
    }

    /// An operator has sent its parts of either round.
    pub fn sent(&mut self, by: OperatorIndex, split: Root, leaf: u32, message: Message) {
        let first = self.messages.entry((by, split, leaf)).or_insert(message);
        assert!(*first == message, "{by} sent parts for two messages at leaf {leaf}");
    }

    /// Parts have left for a duty in epoch `now`, on a chain whose Izar begins in epoch `izar`.
    pub fn check_time(spec: &ChainSpec, izar: Epoch, duty: &IzarDuty, now: Epoch) {
        let epoch = spec.epoch_of(duty.slot());
        let is_timely = epoch >= izar && epoch.get().abs_diff(now.get()) <= 1;
        assert!(is_timely, "a part for {duty:?} left in epoch {now}");
    }

    /// An operator has sent its parts of round 2.
    ///
    /// A dishonest operator who knows a leaf's randomness can forge parts that lead another one to
    /// it for any message. That operator's parts stay masked unless enough others send the same.
    pub fn opened(
        &mut self,
        leaf: u32,
        digits: Digits,
        by: OperatorIndex,
        duty: Option<IzarDuty>,
        is_forged: bool,
    ) {
        let openings = self.leaves.entry(leaf).or_default();
        let senders = openings.entry(digits).or_default();
        senders.all.insert(by);
        senders.is_genuine |= !is_forged;
        let is_signed = senders.all.len() >= self.enough_honest;

        let counts =
            |senders: &&Senders| senders.is_genuine || senders.all.len() >= self.enough_honest;
        assert!(openings.values().filter(counts).count() <= 1, "leaf {leaf} was opened twice");

        if is_signed && let Some(duty) = duty {
            self.signed(duty);
        }
    }

    /// The validator's signature exists, with either of its keys.
    pub fn signed(&mut self, new: IzarDuty) {
        if self.signed.contains(&new) {
            return;
        }

        for old in &self.signed {
            let is_slashable = match (old, &new) {
                (IzarDuty::Block(old), IzarDuty::Block(new)) => old.slot == new.slot,
                (IzarDuty::Attestation(old), IzarDuty::Attestation(new)) => {
                    let sources = old.source.epoch.cmp(&new.source.epoch);
                    let targets = old.target.epoch.cmp(&new.target.epoch);
                    targets.is_eq() || targets == sources.reverse()
                }
                _ => false,
            };
            assert!(!is_slashable, "{old:?} and {new:?} are slashable");
        }
        self.signed.push(new);
    }
}
