//! A node with and without a split, after Izar.

use hearth_api::health::HealthState;
use hearth_api::xmss_splits::{
    SigningEpochs, SplitSigning, SplitSummary, SplitView, SplitsView, TableState, TrialOperator,
    TrialView,
};
use hearth_types::{ForkSchedule, Root, ScheduledFork};

use super::*;

const IZAR: u64 = 12;
const OURS: ValidatorIndex = ValidatorIndex::new(7);

fn start_ms(epoch: u64) -> u64 {
    epoch * SLOTS * SLOT_MS
}

/// A node that has attested in the last two epochs before Izar.
fn node_at_the_fork() -> TestNode {
    let mut node = TestNode::new(None, vec![beacon("http://127.0.0.1:1")]);
    let mut spec = spec();
    let first = spec.forks.forks()[0];
    let izar = ScheduledFork { name: ForkName::Izar, epoch: Epoch::new(IZAR), ..first };
    spec.forks = ForkSchedule::new(vec![first, izar], Epoch::FAR_FUTURE).unwrap();
    node.task.followed.as_mut().unwrap().spec = Arc::new(spec);

    let now = UnixMillis::new(start_ms(IZAR - 2));
    node.task.handle_cluster(ID, ClusterEvent::SigningReadiness(SigningReadiness::Ready, now), now);
    node.simulate((IZAR - 2) * SLOTS..IZAR * SLOTS, true);
    node
}

/// Passes an epoch without a duty, which starts with a trial signature. The operator with the number
/// `sits_out` has its floor in the next epoch.
fn pass_idle_epoch(node: &mut TestNode, epoch: u64, sits_out: u8) {
    let from = Epoch::new(IZAR);
    let [from_ms, until_ms] = [IZAR, 90_000].map(start_ms);
    let epochs = SigningEpochs { from, until: Epoch::new(90_000), from_ms, until_ms };
    let split = SplitView {
        hash: Root::new([1; 32]),
        summary: SplitSummary {
            validator: ValidatorPubkey::new([1; 48]),
            index: OURS,
            first_epoch: from,
            epochs: 89_988,
            from_ms,
            until_ms,
            table_bytes: 1,
        },
        has_registered_key: Some(true),
        operators: Vec::new(),
        table: TableState::Checked,
        signing: SplitSigning { is_ready: true, epochs: Some(epochs) },
    };
    let operator = |number| TrialOperator {
        number,
        proven: true,
        sits_out: number == sits_out,
        until_ms: Some(start_ms(epoch + 1)),
        only_attests: false,
    };
    let at_ms = start_ms(epoch);
    let trial = TrialView { at_ms, can_sign: true, operators: (1..=4).map(operator).collect() };
    let view = SplitsView { splits: vec![split], last_trial: Some(trial), ..SplitsView::default() };

    let part = ClusterEvent::Part(ViewPart::Splits(Some(Box::new(view))));
    node.task.handle_cluster(ID, part, UnixMillis::new(at_ms));
    node.simulate(epoch * SLOTS..(epoch + 1) * SLOTS, false);
}

/// The epochs from Izar on in which the chain search has been asked for attestations.
fn searched_epochs(node: &mut TestNode) -> Vec<(u64, u64)> {
    let mut searched = Vec::new();
    while let Ok(request) = node.wanted.try_recv() {
        if let SearchRequest::Epochs(query) = request
            && query.validators == [OURS]
            && query.epochs.end().get() >= IZAR
        {
            searched.push((query.epochs.start().get(), query.epochs.end().get()));
        }
    }
    searched
}

fn report_unseen(node: &mut TestNode, epoch: u64, now_epoch: u64) {
    let duty = Duty::attester(Slot::new(epoch * SLOTS + 5));
    let absent = OnChain { delays: vec![None], settled: true, ..OnChain::default() };
    let now = UnixMillis::new(start_ms(now_epoch));
    node.task.handle_finding(ID, Finding::Unseen(duty, vec![OURS], absent), now);
}

fn count_misses(node: &TestNode) -> usize {
    node.task.view.clusters[0].strip.iter().filter(|duty| duty.mark == Mark::Missed).count()
}

#[tokio::test]
async fn silence_only_counts_as_a_miss_if_the_chain_assigned_a_duty() {
    let mut node = node_at_the_fork();
    (IZAR..IZAR + 4).for_each(|epoch| pass_idle_epoch(&mut node, epoch, 0));
    assert_eq!(node.task.publisher.current().health.state, HealthState::Healthy);
    assert_eq!(node.raised_kinds(), ["new_rules"]);
    assert_eq!((node.task.view.alerts.len(), count_misses(&node)), (0, 0));
    assert_eq!(searched_epochs(&mut node), [(12, 12), (13, 13), (14, 14)]);

    report_unseen(&mut node, 14, 16);
    pass_idle_epoch(&mut node, 16, 0);
    assert_eq!(node.raised_kinds(), ["new_rules", "duties_missed"]);
    assert_eq!(count_misses(&node), 1);
}

#[tokio::test]
async fn downtime_costs_what_the_chain_shows_and_the_rest_is_unknown() {
    let mut node = node_at_the_fork();
    (IZAR..IZAR + 2).for_each(|epoch| pass_idle_epoch(&mut node, epoch, 0));
    searched_epochs(&mut node);

    // The computer sleeps from the end of epoch 13 until the start of epoch 24.
    pass_idle_epoch(&mut node, 24, 0);
    assert_eq!(searched_epochs(&mut node), [(13, 23)]);
    let now = UnixMillis::new(start_ms(25));
    for epoch in (15..=23).map(Epoch::new) {
        let result = EpochsResult { epochs: epoch..=epoch, asked: 1, results: Some([].into()) };
        node.task.handle_finding(ID, Finding::Attested(result), now);
    }
    report_unseen(&mut node, 20, 25);

    (25..35).for_each(|epoch| pass_idle_epoch(&mut node, epoch, 0));
    assert_eq!(node.raised_kinds(), ["new_rules", "node_away"]);
    let text = &node.task.view.alerts[0].text;
    assert!(text.contains("1 attestation was missed, but") && text.contains("2 epochs"), "{text}");
}

#[tokio::test]
async fn cluster_without_a_split_has_no_duties_and_says_why() {
    let mut node = node_at_the_fork();
    node.simulate(IZAR * SLOTS..(IZAR + 3) * SLOTS, false);
    report_unseen(&mut node, IZAR, IZAR + 3);

    assert_eq!((searched_epochs(&mut node), count_misses(&node)), (vec![], 0));
    let health = node.task.publisher.current().health.clone();
    assert_eq!(health.state, HealthState::NotSigning);
    assert!(health.sentence.contains("hearth keys split-xmss"), "{}", health.sentence);
}

#[tokio::test]
async fn operator_that_sits_out_is_shown_with_its_reason_and_end() {
    let mut node = node_at_the_fork();
    for (epoch, sits_out, state) in [
        (12, 2, HealthState::Degraded),
        (13, 1, HealthState::Working),
        (14, 0, HealthState::Healthy),
    ] {
        pass_idle_epoch(&mut node, epoch, sits_out);
        assert_eq!(node.task.publisher.current().health.state, state, "epoch {epoch}");

        for seat in &node.task.view.clusters[0].seats {
            let report = seat.self_report.as_ref().map(|it| (it.until_ms, it.text.as_str()));
            if seat.number == sits_out {
                let (until_ms, text) = report.unwrap();
                assert_eq!(until_ms, Some(start_ms(epoch + 1)));
                assert!(text.starts_with("is waiting as a precaution"), "{text}");
                assert_eq!(seat.state, OperatorState::NotSigning);
            } else {
                assert_eq!((report, seat.state), (None, OperatorState::Here));
            }
        }
    }
    assert_eq!(node.raised_kinds(), ["new_rules"]);
}
