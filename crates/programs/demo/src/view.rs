//! State of the demo for the display: all operators, and the duties of all slots.

use std::collections::{BTreeMap, BTreeSet};

use hearth_sim::chain::{Chain, DutyCounts};
use hearth_types::{Slot, Threshold, UnixMillis};

use crate::operator::OperatorEvent;
use crate::{HandoverProgress, Options};

/// Number of slots that are kept for the verdict.
const SLOTS_KEPT: usize = 100_000;

/// State of an operator.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum State {
    /// The process is starting.
    Starting,
    /// The operator is ready for duties.
    Running,
    /// The process has stopped.
    Stopped,
}

/// What the display shows about one operator.
#[derive(Clone, Debug)]
pub struct OperatorView {
    /// Number of the operator, from 1.
    pub number: u8,
    /// State of the operator.
    pub state: State,
    /// Process ID.
    pub pid: Option<u32>,
    /// Which run of the operator is current. Events from earlier runs don't change its state.
    instance: u32,
    /// Connected peers.
    pub peers: BTreeSet<u64>,
    /// Latest slot in which it signed.
    pub last_signed: Option<Slot>,
    /// Whether it has learned the other operators' features through infosync, the exchange in which
    /// nodes compare their versions once per epoch.
    knows_versions: bool,
}

/// What happened in one slot. Apart from `served`, this is about the attestations, and the timings
/// are measured from the moment they were due.
#[derive(Clone, Debug, Default)]
pub struct SlotView {
    /// Number of the operator that led the deciding round, counting from 1.
    pub leader: Option<u64>,
    /// The consensus round that reached the decision.
    pub round: Option<u64>,
    /// Milliseconds until consensus was reached, by operator.
    pub decided_ms: BTreeMap<u8, u64>,
    /// Milliseconds until the group signatures were complete, by operator.
    pub completed_ms: BTreeMap<u8, u64>,
    /// Milliseconds until the beacon node responded to the submission, by operator.
    pub submitted_ms: BTreeMap<u8, u64>,
    /// Operators that signed.
    pub signers: BTreeSet<u8>,
    /// Number of operators that ran through the whole slot.
    pub running: Option<usize>,
    /// Whether all operators that weren't stopped knew each other's features, which takes an epoch.
    /// Until then, a sync committee member is only expected to make one contribution per slot.
    all_know_versions: bool,
    /// Assigned and performed duties other than attestations.
    pub served: Vec<(&'static str, DutyCounts)>,
    /// Validators with a duty.
    pub duties: usize,
    /// Validators with an included attestation.
    pub included: usize,
    /// The longest inclusion delay among the included attestations, in slots.
    pub distance: Option<u64>,
    /// Failure reasons that the operators report.
    pub failures: BTreeMap<u8, String>,
}

/// The way across Izar.
#[derive(Clone, Debug)]
pub struct IzarView {
    pub first_slot: Slot,
    pub handover: HandoverProgress,
}

/// Complete state for the display.
#[derive(Clone, Debug)]
pub struct View {
    /// All operators, in order.
    pub operators: Vec<OperatorView>,
    /// All slots so far.
    pub slots: BTreeMap<Slot, SlotView>,
    /// Partial signatures needed for a group signature.
    pub threshold: usize,
    /// Slot of the first block with an attestation.
    pub first_included: Option<Slot>,
    /// Only if the chain crosses Izar.
    pub izar: Option<IzarView>,
    /// Whether these are SSV operators, which make all sync contributions without infosync.
    is_committee: bool,
    genesis: UnixMillis,
    slot_ms: u64,
}

impl View {
    pub(crate) fn new(options: &Options, genesis: UnixMillis) -> Self {
        let operator = |number| OperatorView {
            number,
            state: State::Starting,
            pid: None,
            instance: 0,
            peers: BTreeSet::new(),
            last_signed: None,
            knows_versions: false,
        };
        Self {
            operators: (1..=options.operators).map(operator).collect(),
            slots: BTreeMap::new(),
            threshold: Threshold::default_for(options.operators).count(),
            first_included: None,
            izar: None,
            is_committee: options.ssv,
            genesis,
            slot_ms: options.slot_ms,
        }
    }

    /// Start of `slot`.
    pub fn slot_start(&self, slot: Slot) -> UnixMillis {
        self.genesis.saturating_add(slot.get().saturating_mul(self.slot_ms))
    }

    /// The slot at time `at`, or slot 0 before genesis.
    pub(crate) fn slot_at(&self, at: UnixMillis) -> Slot {
        Slot::new(at.millis_since(self.genesis) / self.slot_ms.max(1))
    }

    /// Whether an operator is ready for duties.
    pub(crate) fn is_ready(&self, number: u8) -> bool {
        self.operators.iter().any(|it| it.number == number && it.state == State::Running)
    }

    /// Number of operators that are ready for duties.
    pub fn running(&self) -> usize {
        self.operators.iter().filter(|operator| operator.state == State::Running).count()
    }

    /// State of the cluster in one sentence.
    pub fn sentence(&self) -> String {
        let running = self.running();
        let all = self.operators.len();
        let need = self.threshold;
        let starting = self.operators.iter().any(|operator| operator.state == State::Starting);

        match running {
            _ if running < need && starting => {
                format!("Starting: {running} of {all} operators are online.")
            }
            _ if running < need => {
                format!(
                    "Not signing: {running} of {all} operators are online, but {need} are needed."
                )
            }
            _ if running == need => {
                format!(
                    "Attesting with {running} of {all} operators. If one more goes offline, \
                     signing stops."
                )
            }
            _ => format!("Attesting with {running} of {all} operators."),
        }
    }

    /// When Izar begins, and how far the handover has come. `None` if the chain doesn't cross it.
    pub fn izar_sentence(&self) -> Option<String> {
        let IzarView { first_slot, handover } = self.izar.as_ref()?;
        let has_begun = self.slots.get(first_slot).is_some_and(|slot| slot.running.is_some());
        let verb = if has_begun { "began" } else { "begins" };
        Some(format!("Izar {verb} in slot {first_slot}. {}", handover.stage))
    }

    /// Records that a new process has been started for an operator.
    pub(crate) fn starting(&mut self, number: u8, instance: u32, pid: Option<u32>) {
        if let Some(operator) = self.operator(number) {
            operator.state = State::Starting;
            operator.instance = instance;
            operator.pid = pid;
            operator.knows_versions = false;
            operator.peers.clear();
        }
    }

    /// Records that an operator's process has ended.
    pub(crate) fn stopped(&mut self, number: u8) {
        if let Some(operator) = self.operator(number) {
            operator.state = State::Stopped;
            operator.pid = None;
            operator.peers.clear();
        }

        // An operator that stops partway through a slot doesn't count as running in that slot.
        let running = self.running();
        if let Some((_, slot)) = self.slots.iter_mut().next_back() {
            slot.running = slot.running.map(|before| before.min(running));
        }
    }

    /// Records an event that an operator printed.
    pub(crate) fn apply(
        &mut self,
        OperatorEvent { operator: number, instance, event }: &OperatorEvent,
    ) {
        let number = *number;
        let text = |path: &str| event.pointer(path).and_then(|field| field.as_str());
        let count = |path: &str| event.pointer(path).and_then(|field| field.as_u64());
        let kind = text("/event").unwrap_or_default();
        let millis = count("/after_ms").unwrap_or_default();
        let duty_slot: Option<Slot> = text("/duty/slot").and_then(|slot| slot.parse().ok());

        // Late output from a killed process must not change the operator's state.
        if let Some(operator) = self.operator(number)
            && operator.instance == *instance
            && operator.state != State::Stopped
        {
            match (kind, count("/operator")) {
                ("started", _) => operator.state = State::Running,
                ("peer_connected", Some(peer)) => drop(operator.peers.insert(peer)),
                ("peer_disconnected", Some(peer)) => drop(operator.peers.remove(&peer)),
                ("signed", _) => operator.last_signed = duty_slot,
                ("compared", _) => operator.knows_versions = true,
                _ => {}
            }
        }

        // Only attestations are shown.
        if text("/duty/kind") != Some("attester") {
            return;
        }
        let Some(duty_slot) = duty_slot else { return };

        let slot = self.slots.entry(duty_slot).or_default();
        match kind {
            "decided" => {
                slot.leader = count("/leader").map(|position| position + 1);
                slot.round = count("/round");
                slot.decided_ms.insert(number, millis);
            }
            "signed" => drop(slot.signers.insert(number)),
            "completed" => drop(slot.completed_ms.insert(number, millis)),
            "submitted" => drop(slot.submitted_ms.insert(number, millis)),
            "finished" => {
                if let Some(detail) = text("/failure/detail") {
                    slot.failures.insert(number, detail.to_owned());
                }
            }
            _ => {}
        }
    }

    /// Records which operators are running as slot `now` begins, and updates the recent slots from
    /// the chain.
    pub(crate) fn settle(&mut self, chain: &Chain, now: Slot) {
        let running = self.running();
        let knows_versions =
            |operator: &OperatorView| operator.state == State::Stopped || operator.knows_versions;
        let all_know_versions = self.is_committee || self.operators.iter().all(knows_versions);

        let seen = self.slots.entry(now).or_default();
        seen.running = Some(running);
        seen.all_know_versions = all_know_versions;

        // Go over the last few slots again, because their attestations may have been included late.
        for slot in (now.saturating_sub(4).get()..=now.get()).map(Slot::new) {
            let seen = self.slots.entry(slot).or_default();
            let inclusions: Vec<_> = chain
                .validators()
                .flat_map(|validator| chain.inclusions(validator, slot..=slot))
                .collect();
            seen.duties = inclusions.len();
            seen.served = chain.served(slot, !seen.all_know_versions).to_vec();
            seen.included =
                inclusions.iter().filter(|inclusion| inclusion.included_in.is_some()).count();

            let blocks = inclusions.iter().filter_map(|inclusion| inclusion.included_in);
            seen.distance = blocks.clone().map(|block| block.get() - slot.get()).max();
            let first = blocks.min();
            self.first_included = self.first_included.into_iter().chain(first).min();
        }

        while self.slots.len() > SLOTS_KEPT {
            self.slots.pop_first();
        }
    }

    fn operator(&mut self, number: u8) -> Option<&mut OperatorView> {
        self.operators.iter_mut().find(|operator| operator.number == number)
    }
}
