//! Applies a cluster's events to its part of the status view, and keeps the state that this needs.
//!
//! A [`ClusterEvent`] comes from the runner, which performs the cluster's duties. A [`Finding`]
//! comes from the history or from a search of the chain. In the view, a *seat* is one operator's
//! entry, and the *strip* is the row of marks for the latest duties.

mod doppelganger;
mod fee_recipients;
mod refusal;
mod self_reports;
mod splits;
mod validators;
mod wait;

use std::collections::{BTreeMap, BTreeSet};

use fee_recipients::{FeeRecipientCheck, replaced_recipient};
use hearth_api::absence::AbsencesView;
use hearth_api::beacons::BeaconView;
use hearth_api::cluster::{ClusterReply, ValidatorDetail};
use hearth_api::deposit::ChainCheck;
use hearth_api::duty::{DutyMark, DutyRecord, Mark, is_judged_by_chain};
use hearth_api::earnings::UpcomingDuties;
use hearth_api::feature::Feature;
use hearth_api::stake::StakeAnnouncement;
use hearth_api::view::{ClusterView, NextDuty};
use hearth_crypto::k1::checksum_address;
use hearth_duties::{DutyEvent, recipient_transition_end};
use hearth_history::Balances;
use hearth_history::chain_search::BalancesQuery;
use hearth_slashing::SigningReadiness;
use hearth_status::Absence;
use hearth_types::{
    ChainSpec, Duty, DutyKind, ExecutionAddress, OperatorIndex, UnixMillis, ValidatorIndex,
    ValidatorPubkey, operators_needed,
};
use splits::SplitFacts;
use validators::{exiting_validators, follow_exits, needed_until, stage, update_validators};
use wait::Wait;

use super::absence;
use super::builders::BuilderFacts;
use super::dependencies::DependencyFacts;
use super::deposit::DepositFacts;
use super::duty_log::{DutyLog, DutyResult};
use super::epochs::{EpochCheck, Pause, UncheckedEpochs};
use super::event::{ClusterEvent, PlannedStart, SigningObstacle};
use super::finding::Finding;
use super::membership::Membership;
use super::peers::{
    mark_away, mark_connected, mark_equivocated, mark_unheard, record_gloas_fit,
    record_peer_program, record_ping,
};
use super::tenures::Tenures;
use super::view_part::ViewPart;

/// What the status task knows about a cluster, beyond what its [`ClusterView`] shows.
pub(super) struct ClusterState {
    /// Why the signer runs inside the node instead of in its own process, if it does.
    pub(super) signer_in_node: Option<String>,
    /// When the node opened the cluster.
    pub(super) opened_ms: u64,
    features: &'static [Feature],
    duty_log: DutyLog,
    /// Details of the cluster from its lock, and of its validators from the chain.
    facts: ClusterReply,
    /// What slashing protection last reported about whether the node may sign, and since when.
    readiness: Option<(SigningReadiness, UnixMillis)>,
    /// The planned wait that the node is in, if any.
    wait: Option<Wait>,
    /// Why doppelganger protection's latest request for past attestations failed, if it did.
    watch_failure: Option<String>,
    /// When the new key shares of a changed cluster will start signing at the latest, if the
    /// operators switch to them as planned.
    planned_start: Option<PlannedStart>,
    /// Operators whose old key shares keep the new ones from signing.
    awaited_operators: Vec<u8>,
    /// If this node has stopped signing because a duplicate of it is running, the explanation.
    duplicate: Option<String>,
    /// The validators that the cluster has stopped signing for, because a doppelganger is signing
    /// for them.
    stopped: BTreeSet<ValidatorPubkey>,
    /// Other causes that stop this node from signing, with their errors.
    obstacles: BTreeMap<SigningObstacle, String>,
    /// Operators whose nodes reject this one.
    rejecting: BTreeSet<OperatorIndex>,
    /// How many operators can be missing while the rest can still sign.
    spare_operators: usize,
    /// Finds attestations that have no result on this node.
    epochs: EpochCheck,
    /// The slots in which the cluster is responsible for each validator.
    tenures: Tenures,
    /// The last balances from the previous run. `None` until they're loaded, and `Some(None)` if
    /// there are none.
    balances: Option<Option<Balances>>,
    /// Last absence of this node while validators had duties.
    absence: Option<Absence>,
    /// Whether the owner has decided which facts about this node the other operators see.
    disclosure_decided: bool,
    me: OperatorIndex,
    deposit: DepositFacts,
    /// Requests from the withdrawal address, such as forced exits, each with the number of the
    /// operator that announced it.
    announced: Vec<(u8, StakeAnnouncement)>,
    builders: BuilderFacts,
    dependencies: DependencyFacts,
    fee_recipients: FeeRecipientCheck,
    splits: SplitFacts,
}

impl ClusterState {
    pub(super) fn new(membership: Membership) -> Self {
        let needed = operators_needed(membership.operators, membership.facts.needed);
        Self {
            duty_log: DutyLog::new(&membership),
            me: membership.me,
            signer_in_node: membership.signer_in_node,
            opened_ms: 0,
            features: membership.features,
            facts: membership.facts,
            readiness: None,
            wait: None,
            watch_failure: None,
            planned_start: None,
            awaited_operators: Vec::new(),
            duplicate: None,
            stopped: BTreeSet::new(),
            obstacles: BTreeMap::new(),
            rejecting: BTreeSet::new(),
            spare_operators: usize::from(membership.operators.saturating_sub(needed)),
            epochs: EpochCheck::default(),
            tenures: Tenures::default(),
            balances: None,
            absence: None,
            disclosure_decided: true,
            deposit: DepositFacts::default(),
            announced: Vec::new(),
            builders: BuilderFacts::default(),
            dependencies: DependencyFacts::default(),
            fee_recipients: FeeRecipientCheck::default(),
            splits: SplitFacts::default(),
        }
    }

    /// Number of this node's operator.
    pub(super) const fn operator_number(&self) -> u8 {
        self.me.share().get()
    }

    pub(super) const fn epoch_check(&mut self) -> &mut EpochCheck {
        &mut self.epochs
    }

    /// Checks the epochs that have ended since the last call, and returns the validators that have
    /// no attestation result in them.
    pub(super) fn unchecked_epochs(
        &mut self,
        spec: &ChainSpec,
        now: UnixMillis,
    ) -> Vec<UncheckedEpochs> {
        if self.epochs.is_new() {
            // The first check also needs the results from the previous run.
            for duty in self.duty_log.newest_first() {
                self.epochs.add_result(spec, duty);
            }
        }
        self.epochs.poll(spec, now, &self.tenures)
    }

    pub(super) const fn tenures(&self) -> &Tenures {
        &self.tenures
    }

    /// The query for tracking the validators' balances. `None` until the previous balances are
    /// loaded and a validator is on the chain.
    pub(super) fn balances_query(&self) -> Option<BalancesQuery> {
        let last = self.balances.clone()?;
        let validators: Vec<_> =
            self.facts.validators.iter().filter_map(|validator| validator.index).collect();
        if validators.is_empty() {
            return None;
        }
        Some(BalancesQuery { cluster: self.facts.cluster, validators, last })
    }

    /// The indexes of the validators that the cluster has stopped signing for because of a
    /// doppelganger.
    pub(super) fn stopped_validators(&self) -> BTreeSet<ValidatorIndex> {
        let validators = self.facts.validators.iter();
        let stopped = validators.filter(|validator| self.stopped.contains(&validator.pubkey));
        stopped.filter_map(|validator| validator.index).collect()
    }

    /// Takes the results for the alerts: see [`DutyLog::take_results`].
    pub(super) fn take_results(&mut self, spec: &ChainSpec, now: UnixMillis) -> Vec<&DutyRecord> {
        self.duty_log.take_results(spec, spec.slot_at(now).unwrap_or_default())
    }

    pub(super) const fn absence(&self) -> Option<Absence> {
        self.absence
    }

    pub(super) const fn absence_mut(&mut self) -> Option<&mut Absence> {
        self.absence.as_mut()
    }

    /// Returns the absence that counts the attestations of this pause. If the pause is new, a new
    /// absence replaces the previous one.
    pub(super) fn absence_of(&mut self, pause: Pause) -> &mut Absence {
        let new = absence::absence_from_pause(pause);
        self.duty_log.away_until = Some(pause.until);
        self.absence.take_if(|known| known.from_ms != new.from_ms);
        self.absence.get_or_insert(new)
    }

    /// Forgets the last pause if it turns out to have been a clock jump. Returns whether that also
    /// removed the absence.
    pub(super) fn drop_false_pause(&mut self, now: UnixMillis) -> bool {
        let Some(Pause { from, .. }) = self.epochs.drop_false_pause(now) else { return false };
        self.absence.take_if(|absence| absence.from_ms == from.get()).is_some()
    }

    /// Details of the cluster from its lock, and of its validators from the chain.
    pub(super) const fn facts(&self) -> &ClusterReply {
        &self.facts
    }

    pub(super) const fn duty_log(&self) -> &DutyLog {
        &self.duty_log
    }

    pub(super) fn into_duty_log(self) -> DutyLog {
        self.duty_log
    }

    /// Adds each operator's pre-deposit checks to the view. `own_chain` says whether this node is
    /// following the chain.
    pub(super) fn show_deposit(&self, cluster: &mut ClusterView, own_chain: ChainCheck) {
        self.deposit.show(cluster, own_chain);
    }

    /// Adds what each operator's node depends on to the view. `beacons` are this node's beacon
    /// nodes.
    pub(super) fn show_dependencies(
        &self,
        cluster: &mut ClusterView,
        beacons: &[BeaconView],
        is_practice: bool,
    ) {
        self.dependencies.show(cluster, beacons, is_practice);
    }

    /// Whether the app should ask the user which details of this node to share with the other
    /// operators. It only asks once the first duty has succeeded.
    pub(super) fn asks_disclosure(&self, cluster: &ClusterView) -> bool {
        let is_done = |duty: &DutyMark| matches!(duty.mark, Mark::Done | Mark::Late);
        let is_undecided = cluster.has(Feature::Disclosure) && !self.disclosure_decided;
        is_undecided && (cluster.asks_disclosure || cluster.strip.iter().any(is_done))
    }

    /// Applies an event to the cluster's state and view. Returns a duty's result if the event ends
    /// or corrects one.
    pub(super) fn apply_event(
        &mut self,
        cluster: &mut ClusterView,
        event: ClusterEvent,
        spec: Option<&ChainSpec>,
        now: UnixMillis,
    ) -> Option<DutyResult> {
        self.fee_recipients.follow_from(now);
        match event {
            // The alert tracker handles these.
            ClusterEvent::SsvRead(_) | ClusterEvent::ConnectionsRejected(..) => {}
            ClusterEvent::Part(part) => self.apply_view_part(cluster, part),
            ClusterEvent::Obstacle(obstacle, error) => {
                self.obstacles.remove(&obstacle);
                if let Some(error) = error {
                    self.obstacles.insert(obstacle, error);
                }
            }
            ClusterEvent::SigningReadiness(readiness, changed_at) => {
                // A wait lasted until the gate changed, whenever the view was last updated.
                let changed_at = changed_at.min(now);
                if self.readiness.is_some_and(|(earlier, _)| !earlier.is_wait_over()) {
                    self.show_wait(cluster, spec, changed_at);
                }

                if let SigningReadiness::Waiting { last, .. } = readiness {
                    self.epochs.wait_until(last);
                }

                // These two waits are reported repeatedly, and are only shown once they have
                // lasted for a while. So a repeated report keeps the time of the first one.
                let since = match (self.readiness, readiness) {
                    (
                        Some((SigningReadiness::Asking { .. }, since)),
                        SigningReadiness::Asking { .. },
                    )
                    | (
                        Some((SigningReadiness::Watching { attested: false }, since)),
                        SigningReadiness::Watching { attested: false },
                    ) => since,
                    _ => changed_at,
                };
                self.readiness = Some((readiness, since));
            }
            ClusterEvent::WatchFailure(error) => self.watch_failure = error,
            ClusterEvent::PlannedStart(start) => self.planned_start = Some(start),
            ClusterEvent::AwaitedOperators(operators) => self.awaited_operators = operators,
            ClusterEvent::DuplicateInstance(reason) => self.duplicate = reason,
            ClusterEvent::SignedElsewhere(validators) => {
                cluster.signed_elsewhere = u32::try_from(validators.len()).unwrap_or(u32::MAX);
                self.stopped = validators;
            }
            ClusterEvent::FeeRecipients(paid) => {
                let paid: BTreeMap<ValidatorPubkey, ExecutionAddress> = paid.into_iter().collect();
                for validator in &mut self.facts.validators {
                    let Some(new) = paid.get(&validator.pubkey).map(checksum_address) else {
                        continue;
                    };
                    if let Some(former) = replaced_recipient(validator, &new) {
                        self.fee_recipients.replace_in_cluster(validator.pubkey, former, now);
                    }
                    validator.fee_recipient = new;
                }
                self.fee_recipients.forget_old(now);
            }
            ClusterEvent::FormerFeeRecipients(recipients) => {
                // What looked like a change at startup may have happened long ago.
                self.fee_recipients.forget_all();
                for (validator, former) in recipients {
                    self.fee_recipients.replace_in_cluster(validator, former, now);
                }
            }
            ClusterEvent::Contradicted(operator) => mark_equivocated(cluster, operator, now),
            ClusterEvent::Duty(mut report) => {
                // Leave out the validators that the cluster wasn't responsible for in that slot. If
                // none remain, the duty doesn't count at all.
                if let DutyEvent::Finished { duty, validators, .. } = &mut report
                    && is_judged_by_chain(duty.kind)
                    && !validators.is_empty()
                {
                    validators.retain(|validator| self.tenures.covers(*validator, duty.slot));
                    if validators.is_empty() {
                        self.duty_log.forget(*duty);
                        cluster.strip = self.duty_log.strip();
                        return None;
                    }
                }

                if let DutyEvent::WrongFeeRecipient { duty, .. } = &report {
                    self.fee_recipients.mark_reported(duty.slot);
                }
                if let DutyEvent::Equivocated { operator, .. } = &report {
                    mark_equivocated(cluster, *operator, now);
                }
                if let DutyEvent::Signed { duty, .. } = &report
                    && duty.kind == DutyKind::Attester
                {
                    cluster.absences.signed = Some(duty.slot);
                }
                if follow_exits(&mut self.facts, &report) {
                    cluster.leaving = exiting_validators(&self.facts, &self.announced);
                }
                if let DutyEvent::Finished { duty, other_chain, .. } = &report
                    && duty.kind == DutyKind::Attester
                {
                    // Count consecutive attestations on a chain that our beacon nodes don't follow.
                    cluster.other_chain =
                        if *other_chain { cluster.other_chain.saturating_add(1) } else { 0 };
                }

                // The result depends on whether the duty was due during a wait, and the view may not
                // have been updated since then.
                if matches!(report, DutyEvent::Finished { .. }) {
                    self.show_wait(cluster, spec, now);
                }

                let result = self.duty_log.apply(spec?, &report, &cluster.seats);
                if let Some(DutyResult::Finished(duty)) = &result {
                    self.epochs.add_result(spec?, duty);
                }
                cluster.strip = self.duty_log.strip();
                return result;
            }
            ClusterEvent::Next { duty: next, block } => {
                let view = |(duty, due): (Duty, UnixMillis)| NextDuty {
                    slot: duty.slot,
                    kind: duty.kind,
                    due_ms: due.get(),
                };
                cluster.next_duty = next.map(view);
                cluster.upcoming.block_ms = block.map(|(_, due)| due.get());
            }
            ClusterEvent::Members(members) => {
                // Validators that were already known keep their on-chain details.
                let mut known: BTreeMap<_, _> =
                    self.facts.validators.drain(..).map(|known| (known.pubkey, known)).collect();
                let merge = |new: ValidatorDetail| {
                    let Some(known) = known.remove(&new.pubkey) else { return new };
                    if let Some(former) = replaced_recipient(&known, &new.fee_recipient) {
                        self.fee_recipients.replace_in_committee(known.pubkey, former, now);
                    }
                    ValidatorDetail { fee_recipient: new.fee_recipient, ..known }
                };
                self.facts.validators = members.into_iter().map(merge).collect();
                self.fee_recipients.forget_old(now);
                cluster.validators = u32::try_from(self.facts.validators.len()).unwrap_or(u32::MAX);
                self.update_tenures(spec, now);
            }
            ClusterEvent::ReplacedFeeRecipients(replaced) => {
                let spec = spec?;
                for (validator, former, replaced_at) in replaced {
                    let until = recipient_transition_end(spec, replaced_at);
                    self.fee_recipients.replace_in_committee(validator, former, until);
                }
            }
            ClusterEvent::RegistryNumbers(numbers) => {
                for (seat, number) in cluster.seats.iter_mut().zip(numbers) {
                    seat.registry_number = Some(number);
                }
            }
            ClusterEvent::FirstEpochs(epochs) => {
                self.tenures.first_epochs = epochs;
                self.update_tenures(spec, now);
            }
            ClusterEvent::DoppelgangerWaits(waits) => {
                self.show_doppelganger_waits(cluster, &waits, spec, now)
            }
            ClusterEvent::Validators(records) => {
                let slashed = records.iter().filter(|record| record.slashed).count();
                cluster.slashed = u32::try_from(slashed).unwrap_or(u32::MAX);
                if let Some(spec) = spec {
                    let epoch = wait::epoch_at(spec, now);
                    let validators = self.facts.validators.len();
                    cluster.stage = stage(validators, &records, spec, epoch);
                    cluster.needed_until_ms = needed_until(validators, &records, spec, epoch);
                    self.epochs.set_validators(epoch, &records);
                }

                update_validators(&mut self.facts, &records, spec, now);
                self.update_tenures(spec, now);
                cluster.leaving = exiting_validators(&self.facts, &self.announced);
            }
            ClusterEvent::Rejected(operator) => drop(self.rejecting.insert(operator)),
            ClusterEvent::Connected(operator, address) => {
                self.rejecting.remove(&operator);
                self.dependencies.connected(operator.share().get(), &address);
                mark_connected(cluster, operator, &address, now);
            }
            ClusterEvent::Away(operator) => {
                self.deposit.key_share_checks.remove(&operator.share().get());
                self.deposit.chain.remove(&operator.share().get());
                mark_away(cluster, operator);
            }
            ClusterEvent::Unheard(operator) => mark_unheard(cluster, operator),
            ClusterEvent::SelfReport(operator, report) => {
                if let Some(seat) = cluster.seats.get_mut(operator.position()) {
                    seat.self_report = report;
                    self.splits.reported_by_trial.remove(&seat.number);
                }
            }
            ClusterEvent::Ping(operator, rtt, inbound) => {
                record_ping(cluster, operator, rtt, inbound, now)
            }
            ClusterEvent::Program(operator, program) => {
                let number = operator.share().get();
                if program.has_other_cluster {
                    self.deposit.other_lock.insert(number);
                } else {
                    self.deposit.other_lock.remove(&number);
                }
                self.deposit.chain.insert(number, program.chain);
                record_peer_program(cluster, operator, *program);
            }
        }
        None
    }

    fn update_tenures(&mut self, spec: Option<&ChainSpec>, now: UnixMillis) {
        if let Some(spec) = spec {
            self.tenures.update(
                spec,
                spec.slot_at(now).unwrap_or_default(),
                &self.facts.validators,
            );
        }
    }

    /// Replaces a part of the view.
    fn apply_view_part(&mut self, cluster: &mut ClusterView, part: ViewPart) {
        match part {
            ViewPart::OwnBuilders(own) => {
                self.builders.own = Some(own);
                self.builders.show(cluster, self.operator_number());
            }
            ViewPart::BuildersOfClient => {
                self.builders.is_left_to_client = true;
                self.builders.show(cluster, self.operator_number());
            }
            ViewPart::ReportedBuilders(reported) => {
                self.builders.reported = reported;
                self.builders.show(cluster, self.operator_number());
            }
            ViewPart::StoredClients(clients) => {
                for (operator, fit) in clients {
                    record_gloas_fit(cluster, operator, fit);
                }
            }
            ViewPart::OtherProposerConfig(differing) => {
                for (operator, seat) in OperatorIndex::all(u8::MAX).zip(&mut cluster.seats) {
                    seat.has_other_proposer_config = differing.contains(&operator);
                }
            }
            ViewPart::ProposerConfig(config) => cluster.gloas.proposer_config = config,
            ViewPart::IgnoresBuilderUrls => cluster.ignores_builder_urls = true,
            ViewPart::Router(router) => cluster.router = router,
            ViewPart::FeeProposal(proposal) => cluster.fee_wish = proposal,
            ViewPart::Deposit(deposit) => cluster.deposit = deposit,
            ViewPart::SharedStake(shared) => cluster.shared = Some(shared),
            ViewPart::Splits(splits) => cluster.splits = splits,
            ViewPart::About(reported) => self.dependencies.reported = reported,
            ViewPart::States(mut states) => {
                for seat in &mut cluster.seats {
                    let state = states.remove(&seat.number);
                    seat.beacon_only_fork_ms = state.as_ref().and_then(|it| it.beacon_only_fork_ms);
                    seat.execution_ready = state.as_ref().map(|it| it.execution_ready);
                    seat.condition = state.map(|it| it.condition);
                }
            }
            ViewPart::Absences(absences) => {
                // These three fields are set by other events, so they're carried over.
                let AbsencesView { contacts, informed, signed, .. } =
                    std::mem::take(&mut cluster.absences);
                cluster.absences = AbsencesView { contacts, informed, signed, ..*absences };
            }
            ViewPart::Contacts(contacts, informed) => {
                cluster.absences.contacts = contacts;
                cluster.absences.informed = informed;
            }
            ViewPart::DisclosureDecided(decided) => self.disclosure_decided = decided,
            ViewPart::StakeNotes(notes) => {
                self.announced = notes;
                cluster.leaving = exiting_validators(&self.facts, &self.announced);
            }
            ViewPart::KeyShares(operator, check) => {
                self.deposit.key_share_checks.insert(operator.share().get(), check);
            }
            ViewPart::Confirmed(operators) => self.deposit.confirmed = operators,
            ViewPart::ConfirmedBackups(operators) => self.deposit.backups = operators,
            ViewPart::ChangeRequests(operators) => {
                for seat in &mut cluster.seats {
                    seat.asks_change = operators.contains(&seat.number);
                }
            }
            ViewPart::Described(descriptions) => self.dependencies.described = descriptions,
            ViewPart::HasValidatorClient => self.dependencies.has_validator_client = true,
            ViewPart::WithoutSelections(shares) => {
                for seat in &mut cluster.seats {
                    seat.lacks_selections = shares.iter().any(|share| share.get() == seat.number);
                }
            }
            ViewPart::Budget(budget) => cluster.budget = budget,
        }
    }

    /// Applies a result from the history or the chain search. Returns a duty's result if the
    /// finding adds or corrects one.
    pub(super) fn apply_finding(
        &mut self,
        cluster: &mut ClusterView,
        finding: Finding,
        spec: Option<&ChainSpec>,
    ) -> Option<DutyResult> {
        match finding {
            Finding::Past(past) => {
                self.duty_log.add_past(past);
                self.forget_false_handover();
                cluster.strip = self.duty_log.strip();
            }
            Finding::Checked(before) => self.epochs.restore(before),
            Finding::Nicknames(names) => {
                for seat in cluster.seats.iter_mut().filter(|seat| seat.nickname.is_none()) {
                    seat.nickname = names.get(&seat.number).cloned();
                }
            }
            Finding::Balances(last) => self.balances = Some(last),
            Finding::Effectiveness(effectiveness) => cluster.effectiveness = effectiveness,
            Finding::Earnings(earnings) => cluster.earnings = *earnings,
            Finding::Outlook(outlook) => {
                cluster.upcoming =
                    UpcomingDuties { block_ms: cluster.upcoming.block_ms, ..outlook };
            }
            Finding::OnChain(duty, on_chain) => {
                let result = self.duty_log.record_on_chain(duty, on_chain);
                cluster.strip = self.duty_log.strip();
                return result;
            }
            Finding::Unseen(duty, mut validators, mut on_chain) => {
                self.tenures.retain_covered(duty.slot, &mut validators, &mut on_chain);
                if validators.is_empty() {
                    return None;
                }
                let result = self.duty_log.add_unseen(spec?, duty, validators, on_chain);
                cluster.strip = self.duty_log.strip();
                return result;
            }
            // Handled by the task that owns the history.
            Finding::Attested(_) | Finding::BalancesUpdated(_) | Finding::Tally(..) => {}
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::cluster::{ValidatorDetail, ValidatorStage};
    use hearth_api::view::ClusterStage;
    use hearth_slashing::HistoryGap;
    use hearth_testkit::chain_spec;
    use hearth_types::{Epoch, ForkName, Slot};

    use super::super::membership::tests::{FEATURES, cluster, facts, operator};
    use super::*;

    pub(super) fn spec() -> ChainSpec {
        chain_spec(ForkName::Fulu, 32)
    }

    #[test]
    fn node_shows_that_the_others_reject_it_unless_it_waits_for_their_switch() {
        let spec = spec();
        let mut cluster = cluster();
        let now = UnixMillis::new(0);
        let membership = Membership {
            me: operator(3),
            operators: 4,
            nickname: "Tomás".into(),
            facts: facts(),
            features: FEATURES,
            signer_in_node: None,
        };
        let mut state = ClusterState::new(membership);
        let last = Epoch::new(1);
        for (event, expected) in [
            (ClusterEvent::SigningReadiness(SigningReadiness::Ready, now), None),
            (ClusterEvent::Rejected(operator(0)), None),
            (ClusterEvent::Rejected(operator(1)), Some("rejecting it")),
            (
                ClusterEvent::SigningReadiness(
                    SigningReadiness::Waiting { gap: HistoryGap::Renewed, last },
                    now,
                ),
                Some("it has new key shares"),
            ),
            (ClusterEvent::AwaitedOperators(vec![2]), Some("waiting for operator 2")),
            (ClusterEvent::SigningReadiness(SigningReadiness::Ready, now), Some("rejecting it")),
            (ClusterEvent::Connected(operator(1), "/ip4/10.0.0.2/tcp/3610".into()), None),
        ] {
            state.apply_event(&mut cluster, event, Some(&spec), now);
            let refuses = state.refusal_reason(ClusterStage::Active, Some(&spec), now);
            let is_expected = expected.map_or(refuses.is_none(), |expected| {
                refuses.as_ref().is_some_and(|refuses| refuses.contains(expected))
            });
            assert!(is_expected, "{expected:?}: {refuses:?}");
        }
        let waited = [last, last.next()].map(|epoch| state.epoch_check().has_waited(epoch));
        assert_eq!(waited, [true, false], "the wait still explains its epochs when it has ended");
    }

    #[test]
    fn wait_for_a_silent_chain_shows_the_error_of_the_beacon_node() {
        let spec = spec();
        let mut cluster = cluster();
        let membership = Membership {
            me: operator(0),
            operators: 4,
            nickname: "Maya".into(),
            facts: facts(),
            features: FEATURES,
            signer_in_node: None,
        };
        let mut state = ClusterState::new(membership);
        for (event, expected) in [
            (
                ClusterEvent::SigningReadiness(
                    SigningReadiness::Watching { attested: false },
                    UnixMillis::new(0),
                ),
                "is synced",
            ),
            (ClusterEvent::WatchFailure(Some("status 500".into())), "status 500"),
            (ClusterEvent::WatchFailure(None), "is synced"),
        ] {
            state.apply_event(&mut cluster, event, Some(&spec), UnixMillis::new(0));
            let refuses =
                state.refusal_reason(ClusterStage::Active, Some(&spec), UnixMillis::new(60_000));
            assert!(
                refuses.as_ref().is_some_and(|refuses| refuses.contains(expected)),
                "{refuses:?}"
            );
        }
    }

    #[test]
    fn node_reports_no_wait_for_another_client_after_an_unknown_fork() {
        use hearth_api::self_report::IdleReason;

        let mut spec = spec();
        let fork = Epoch::new(2);
        spec.forks = hearth_types::ForkSchedule::new(spec.forks.forks().to_vec(), fork).unwrap();
        let mut state = ClusterState::new(Membership {
            me: operator(0),
            operators: 4,
            nickname: "Maya".into(),
            facts: facts(),
            features: FEATURES,
            signer_in_node: None,
        });
        state.readiness =
            Some((SigningReadiness::Watching { attested: false }, UnixMillis::new(0)));

        let reasons = [Epoch::new(1), fork].map(|epoch| {
            state.refusal_report(Some(&spec), spec.slot_start(spec.first_slot(epoch))).reason
        });
        assert_eq!(reasons, [IdleReason::OtherProgram, IdleReason::Fault]);
    }

    #[test]
    fn pause_is_planned_only_for_new_key_shares_and_until_their_start() {
        let spec = spec();
        let mut cluster = cluster();
        let membership = Membership {
            me: operator(0),
            operators: 4,
            nickname: "Maya".into(),
            facts: facts(),
            features: FEATURES,
            signer_in_node: None,
        };
        let mut state = ClusterState::new(membership);
        let start = UnixMillis::new(1_000_000_000);
        let before = start.saturating_sub(1);
        let waiting = |gap| {
            let readiness = SigningReadiness::Waiting { gap, last: Epoch::new(1) };
            ClusterEvent::SigningReadiness(readiness, before)
        };
        for (name, event, expected) in [
            ("unknown plan", waiting(HistoryGap::Renewed), false),
            (
                "known plan",
                ClusterEvent::PlannedStart(PlannedStart { at: start, longest_ms: 3_600_000 }),
                true,
            ),
            ("restored backup", waiting(HistoryGap::Restored), false),
            ("new key shares", waiting(HistoryGap::Renewed), true),
            (
                "full disk",
                ClusterEvent::Obstacle(SigningObstacle::Record, Some("full".into())),
                false,
            ),
            ("free disk", ClusterEvent::Obstacle(SigningObstacle::Record, None), true),
        ] {
            state.apply_event(&mut cluster, event, Some(&spec), before);
            assert_eq!(state.pauses_as_planned(before), expected, "{name}");
        }
        for (name, now, expected) in [
            ("the node restarted before the epoch", start.saturating_add(10_000), true),
            ("it takes longer", start.saturating_add(60_000), false),
            ("a clock is or was wrong by a day", start.saturating_sub(86_400_000), false),
        ] {
            assert_eq!(state.pauses_as_planned(now), expected, "{name}");
        }
    }

    #[test]
    fn stopped_validators_are_known_by_their_index() {
        let spec = spec();
        let mut cluster = cluster();
        let validator = |key: u8| ValidatorDetail {
            pubkey: ValidatorPubkey::new([key; 48]),
            index: Some(ValidatorIndex::new(key.into())),
            stage: ValidatorStage::Active,
            activation_ms: None,
            exit_ms: None,
            paid_out: false,
            fee_recipient: String::new(),
            withdrawal_address: String::new(),
            exit: None,
        };
        let facts = ClusterReply { validators: vec![validator(1), validator(2)], ..facts() };
        let mut state = ClusterState::new(Membership {
            me: operator(0),
            operators: 4,
            nickname: "Maya".into(),
            facts,
            features: FEATURES,
            signer_in_node: None,
        });
        for stopped in [&[2][..], &[]] {
            let keys = stopped.iter().map(|key| ValidatorPubkey::new([*key; 48])).collect();
            let event = ClusterEvent::SignedElsewhere(keys);
            state.apply_event(&mut cluster, event, Some(&spec), UnixMillis::new(0));
            let indexes: Vec<_> = state.stopped_validators().into_iter().collect();
            let expected: Vec<_> =
                stopped.iter().map(|key| ValidatorIndex::new((*key).into())).collect();
            assert_eq!((cluster.signed_elsewhere as usize, indexes), (stopped.len(), expected));
        }
    }

    #[test]
    fn duties_on_another_chain_are_counted_until_one_matches() {
        let spec = spec();
        let mut cluster = cluster();
        let membership = Membership {
            me: operator(0),
            operators: 4,
            nickname: "Maya".into(),
            facts: facts(),
            features: FEATURES,
            signer_in_node: None,
        };
        let mut state = ClusterState::new(membership);
        for (slot, other_chain, counted) in
            [(1, false, 0), (2, true, 1), (3, true, 2), (4, false, 0), (5, true, 1)]
        {
            let duty = Duty::attester(Slot::new(slot));
            let validators = Vec::new();
            let signers = Vec::new();
            let finished = DutyEvent::Finished {
                duty,
                validators,
                failure: None,
                signers,
                unheard: Vec::new(),
                fetched_ms: None,
                after_ms: None,
                other_chain,
            };
            state.apply_event(
                &mut cluster,
                ClusterEvent::Duty(finished),
                Some(&spec),
                UnixMillis::new(0),
            );
            assert_eq!(cluster.other_chain, counted, "slot {slot}");
        }
    }
}
