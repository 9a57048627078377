//! The result of a demo run: which duties were performed, and whether anything was slashable.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use hearth_sim::chain::{Chain, DutyCounts, SlashablePair};
use hearth_types::{Slot, UnixMillis};
use serde::Serialize;

use crate::excuse::Excuses;
use crate::{HandoverStage, IzarView, SlotView, View};

/// A slot in which some attestations were missed, and the reason.
#[derive(Clone, Debug, Serialize)]
pub struct Missed {
    /// Slot number.
    pub slot: Slot,
    /// Validators without an included attestation.
    pub validators: usize,
    /// The excuse if there is one, and otherwise the reasons that the operators report.
    pub why: String,
    /// Whether the miss was unavoidable, because of the protocol's waits or a requested outage.
    pub excused: bool,
}

/// A node that exited with an error, was killed by something other than the demo, or had to restart
/// its duties after a failure.
#[derive(Clone, Debug, Serialize)]
pub struct Crash {
    /// Number of the operator, from 1.
    pub operator: u8,
    /// The process's exit status, or the line in which it logged the failure.
    pub reason: String,
}

/// What a cluster has done with its new keys.
#[derive(Clone, Debug, Serialize)]
pub struct IzarVerdict {
    pub first_slot: Slot,
    /// Counts of all duties from then on, by name. This leaves out the slots that have an excuse.
    pub served: BTreeMap<&'static str, DutyCounts>,
    /// Where the handover stopped, unless the splits became ready.
    pub problem: Option<String>,
}

impl IzarVerdict {
    fn evaluate(chain: &Chain, view: &View, excuses: &Excuses, last: Slot) -> Option<Self> {
        let IzarView { first_slot, handover } = view.izar.as_ref()?;
        let slots = *first_slot..=last.max(*first_slot);

        let mut served = count_served(chain, view, excuses, slots.clone());
        for (slot, seen) in view.slots.range(slots) {
            if excuses.of(*slot).is_none() {
                let attestations = served.entry("attestation").or_default();
                attestations.due += seen.duties;
                attestations.done += seen.included;
            }
        }

        let problem = match (handover.stage, &handover.problem) {
            (HandoverStage::Ready, _) => None,
            (stage, Some(problem)) => Some(format!("{stage} {problem}")),
            (stage, None) => Some(stage.to_string()),
        };
        Some(Self { first_slot: *first_slot, served, problem })
    }
}

/// Quantiles of a time in milliseconds.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct Times {
    /// The median.
    pub p50: u64,
    /// The 99th percentile.
    pub p99: u64,
}

impl Times {
    /// Computes the quantiles. They're zero if there are no samples.
    pub fn from_samples(mut times: Vec<u64>) -> Self {
        times.sort_unstable();
        let at = |share: usize| {
            times.get((times.len() * share / 100).min(times.len().saturating_sub(1))).copied()
        };
        Self { p50: at(50).unwrap_or_default(), p99: at(99).unwrap_or_default() }
    }
}

/// The result of a demo run. The timings are measured from the moment an attestation was due.
#[derive(Clone, Debug, Serialize)]
pub struct DemoVerdict {
    /// Whether at least one attestation was included, and there was no slashable pair, crash or
    /// avoidable miss.
    pub passed: bool,
    /// Number of evaluated slots.
    pub slots: u64,
    /// Number of operators.
    pub operators: usize,
    /// Partial signatures needed for a group signature.
    pub threshold: usize,
    /// Attestations that were due.
    pub duties: usize,
    /// Attestations that were included.
    pub included: usize,
    /// Attestations that were included in the next block.
    pub included_at_distance_1: usize,
    /// Counts of the duties other than attestations, by name. This leaves out the slots that
    /// have an excuse.
    pub served: BTreeMap<&'static str, DutyCounts>,
    /// Only if the chain crosses Izar.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub izar: Option<IzarVerdict>,
    /// Slots with an attestation that was not included.
    pub missed: Vec<Missed>,
    /// Nodes that crashed.
    pub crashes: Vec<Crash>,
    /// Number of slashable pairs.
    pub slashable_pairs: usize,
    /// The slashable pairs.
    #[serde(rename = "convictions")]
    pub pairs: Vec<SlashablePair>,
    /// Time from launching the nodes until all of them had opened their keys.
    pub startup_ms: u64,
    /// Time from the command to the block with the first attestation.
    pub first_inclusion_ms: Option<u64>,
    /// Largest memory of a running operator in MiB, if the system reports it.
    pub memory_mib: Option<u64>,
    /// Largest memory of a signer process in MiB, excluding the pages of the binary.
    pub signer_mib: Option<u64>,
    /// CPU time per slot of the busiest operator, in milliseconds on one core, since all operators
    /// were ready. `None` if the system doesn't report it, or an operator was stopped.
    pub processor_ms_per_slot: Option<f64>,
    /// Time until consensus was reached, over all operators and slots.
    pub decide_ms: Times,
    /// Time until the partial signatures were combined into a group signature.
    pub complete_ms: Times,
    /// Time until the beacon node responded to the submission.
    pub submit_ms: Times,
    /// Same as `submit_ms`, for slots that were decided in the first round.
    pub first_round_submit_ms: Times,
}

/// What the demo has observed about the operators' processes. [`DemoVerdict`] explains the fields.
pub(crate) struct Processes {
    pub(crate) crashes: Vec<Crash>,
    pub(crate) startup_ms: u64,
    pub(crate) memory_mib: Option<u64>,
    pub(crate) signer_mib: Option<u64>,
    pub(crate) processor_ms_per_slot: Option<f64>,
}

impl DemoVerdict {
    /// Judges the slots up to and including `last`. `began` is when the user ran the command.
    pub(crate) fn evaluate(
        chain: &Chain,
        view: &View,
        excuses: &Excuses,
        began: UnixMillis,
        last: Slot,
        processes: Processes,
    ) -> Self {
        let Processes { crashes, startup_ms, memory_mib, signer_mib, processor_ms_per_slot } =
            processes;
        let judged: Vec<(Slot, &SlotView)> =
            view.slots.range(..=last).map(|(slot, seen)| (*slot, seen)).collect();
        let missed: Vec<Missed> = judged
            .iter()
            .filter(|(_, seen)| seen.included < seen.duties)
            .map(|(slot, seen)| {
                let excuse = excuses.of(*slot);
                Missed {
                    slot: *slot,
                    validators: seen.duties - seen.included,
                    why: match excuse {
                        Some(excuse) => excuse.to_string(),
                        None => explain_miss(seen, view.threshold),
                    },
                    excused: excuse.is_some(),
                }
            })
            .collect();
        let served = count_served(chain, view, excuses, Slot::new(0)..=last);
        let izar = IzarVerdict::evaluate(chain, view, excuses, last);
        let pairs = chain.slashable_pairs().to_vec();

        let passed = pairs.is_empty()
            && crashes.is_empty()
            && izar.as_ref().is_none_or(|izar| izar.problem.is_none())
            && missed.iter().all(|missed| missed.excused)
            && served.values().all(|served| served.done == served.due)
            && judged.iter().any(|(_, seen)| seen.included > 0);

        let on_time = |seen: &SlotView| if seen.distance == Some(1) { seen.included } else { 0 };
        let first_inclusion_ms =
            view.first_included.map(|block| view.slot_start(block).millis_since(began));
        let times = |select: fn(&SlotView) -> Vec<u64>| {
            Times::from_samples(judged.iter().flat_map(|(_, seen)| select(seen)).collect())
        };

        Self {
            passed,
            slots: judged.len() as u64,
            operators: view.operators.len(),
            threshold: view.threshold,
            duties: judged.iter().map(|(_, seen)| seen.duties).sum(),
            included: judged.iter().map(|(_, seen)| seen.included).sum(),
            included_at_distance_1: judged.iter().map(|(_, seen)| on_time(seen)).sum(),
            served,
            izar,
            missed,
            crashes,
            slashable_pairs: pairs.len(),
            pairs,
            startup_ms,
            first_inclusion_ms,
            memory_mib,
            signer_mib,
            processor_ms_per_slot,
            decide_ms: times(|seen| seen.decided_ms.values().copied().collect()),
            complete_ms: times(|seen| seen.completed_ms.values().copied().collect()),
            submit_ms: times(|seen| seen.submitted_ms.values().copied().collect()),
            first_round_submit_ms: times(|seen| match seen.round {
                Some(1) => seen.submitted_ms.values().copied().collect(),
                _ => Vec::new(),
            }),
        }
    }
}

/// Sums the duties other than attestations that the operators could have done in `slots`.
fn count_served(
    chain: &Chain,
    view: &View,
    excuses: &Excuses,
    slots: RangeInclusive<Slot>,
) -> BTreeMap<&'static str, DutyCounts> {
    let mut served = BTreeMap::<&'static str, DutyCounts>::new();
    for (slot, seen) in view.slots.range(slots) {
        if excuses.of(*slot).is_some() {
            continue;
        }

        // From Gloas on, a proposal needs preferences, which the chain only accepts before its
        // slot.
        let lacks_preferences = chain.spec().is_gloas(*slot) && chain.preferences(*slot).is_none();
        let is_proposal_excused = lacks_preferences && excuses.of(slot.saturating_sub(1)).is_some();

        for (name, counts) in &seen.served {
            if is_proposal_excused && DutyCounts::PROPOSAL.contains(name) {
                continue;
            }
            let sum = served.entry(name).or_default();
            sum.due += counts.due;
            sum.done += counts.done;
        }
    }

    served.retain(|_, counts| counts.due > 0);
    served
}

/// Explains an avoidable miss: either too few operators were online, or the reasons that they
/// reported.
fn explain_miss(seen: &SlotView, threshold: usize) -> String {
    if let Some(running) = seen.running
        && running < threshold
    {
        return format!("{running} operators were online, but {threshold} are needed");
    }

    let reasons: std::collections::BTreeSet<&str> =
        seen.failures.values().map(String::as_str).collect();
    if reasons.is_empty() {
        return "no operator reported a reason".into();
    }
    reasons.into_iter().collect::<Vec<_>>().join("; ")
}
