//! Failover between beacon nodes: the order in which to ask them, when to try the next one because
//! a node isn't responding, and which response to use when they differ.
//!
//! Nodes are ranked in `status`, and identified by their index in the owner's list. Those that
//! aren't usable come last. Most functions take `ask`, which sends the request to one node, and the
//! `epoch` that the request is about.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hearth_duties::BeaconFailure;
use hearth_types::{AttestationData, Checkpoint, Epoch, Slot};
use tokio::time::{Instant, timeout_at};

use crate::attempts::{Attempts, Limits};
use crate::error::{BeaconError, Failures};
use crate::node::BeaconNode;
use crate::nodes::BeaconNodes;
use crate::status::{nodes_by_tier, ranked, ranked_by_head};

/// How long to wait for a node before asking the next one as well. A healthy node answers most
/// requests in a tenth of this time.
pub(crate) const FALLBACK_DELAY: Duration = Duration::from_millis(400);
/// When attestation data is compared, how long the other nodes get after the first has responded.
const OTHER_RESPONSES_TIMEOUT: Duration = Duration::from_millis(500);

impl BeaconNodes {
    /// Returns the attestation data for `slot`, by majority among the nodes that respond.
    ///
    /// More than half of them must agree on the source and target, because a target that only a
    /// minority sees may be on a branch that the chain abandons. Among those nodes, the most common
    /// head wins, and a tie goes to the newer head.
    pub(crate) async fn data_to_attest(
        &self,
        deadline: Instant,
        slot: Slot,
    ) -> Result<AttestationData, BeaconFailure> {
        let ask =
            |node: Arc<BeaconNode>| async move { node.attestation_data(&self.spec, slot).await };
        self.compare_data(deadline, slot, ask).await
    }

    /// Asks all healthy nodes at once and returns the majority's data. The next tier is only asked
    /// once they have all failed, or have had the usual time for a request.
    async fn compare_data<Answer>(
        &self,
        deadline: Instant,
        slot: Slot,
        ask: impl Fn(Arc<BeaconNode>) -> Answer,
    ) -> Result<AttestationData, BeaconFailure>
    where
        Answer: Future<Output = Result<AttestationData, BeaconError>>,
    {
        let epoch = Some(self.spec.epoch_of(slot));
        let mut tiers = Vec::from(nodes_by_tier(&self.statuses.borrow(), epoch));
        tiers.push(self.others_than(&tiers.concat()));
        let tier_timeout = self.nodes.first().map_or(FALLBACK_DELAY, |node| node.timeouts().query);

        let attempt = |index, node: Arc<BeaconNode>| {
            self.ask_verified(index, Arc::clone(&node), epoch, ask(node))
        };
        let mut attempts = Attempts::new(self, Limits::until(deadline), attempt);
        let Some((first, data)) = attempts.first_answer(&tiers, tier_timeout).await else {
            return Err(attempts.into_failure());
        };

        // Compare the response with those of the same tier. A node that has failed is only waited
        // for if the first one needed a retry too.
        let rank = tiers.iter().position(|tier| tier.contains(&first)).unwrap_or_default();
        let same_tier = tiers.get(rank).cloned().unwrap_or_default();
        let not_worse: Vec<usize> = tiers.into_iter().take(rank + 1).flatten().collect();
        let mut responses = AttestationDataByNode([(first, data)].into());
        let wait_until = Instant::now() + OTHER_RESPONSES_TIMEOUT;
        loop {
            let is_awaited = |index: &&usize| {
                !responses.0.contains_key(index) && attempts.ended(**index) < attempts.ended(first)
            };
            let awaited: Vec<usize> = same_tier.iter().filter(is_awaited).copied().collect();
            if awaited.is_empty()
                || responses.has_absolute_majority(responses.0.len() + awaited.len())
            {
                break;
            }

            match timeout_at(wait_until, attempts.next()).await {
                Ok(Some((index, Some(data)))) if not_worse.contains(&index) => {
                    responses.0.insert(index, data);
                }
                Ok(Some(_)) => {}
                Ok(None) | Err(_) => {
                    self.mark_slow(awaited);
                    break;
                }
            }
        }
        let overtaken = not_worse.into_iter().filter(|index| !same_tier.contains(index));
        self.mark_slow(overtaken.filter(|index| attempts.ended(*index) == 0));

        let head_of = |index: usize| self.statuses.borrow().get(index)?.head_in(slot);
        let Some(majority) = responses.majority_data(head_of) else {
            // Report the disagreement at once instead of retrying, so that this operator doesn't
            // support another operator's proposed attestation data in the meantime.
            return Err(BeaconFailure::Split(format!(
                "they see different checkpoints in slot {slot}"
            )));
        };

        // Nodes that disagree with the majority are asked last for other requests.
        for (index, data) in &responses.0 {
            self.update_status(*index, |status| {
                status.dissents = checkpoints(data) != checkpoints(&majority)
            });
        }
        Ok(majority)
    }

    /// Asks the nodes, best first, and retries until one gives a valid response or the deadline has
    /// passed.
    pub(crate) async fn ask_until<T, Answer>(
        &self,
        deadline: Instant,
        epoch: Option<Epoch>,
        ask: impl Fn(Arc<BeaconNode>) -> Answer,
    ) -> Result<T, BeaconFailure>
    where
        Answer: Future<Output = Result<T, BeaconError>>,
    {
        let nodes = ranked(&self.statuses.borrow(), epoch);
        let (answer, overtaken) =
            self.ask_in_order(nodes, Limits::until(deadline), FALLBACK_DELAY, epoch, ask).await?;
        self.mark_slow(overtaken);
        Ok(answer)
    }

    /// Like [`Self::ask_until`], for data that depends on the head of the chain in `slot`. Nodes
    /// whose head is behind are asked later. A node that another one overtakes isn't marked as
    /// slow, because building a block takes a moment. `fallback_delay` is how long to wait for a
    /// node before asking the next one as well.
    pub(crate) async fn ask_about_head<T, Answer>(
        &self,
        limits: Limits,
        fallback_delay: Duration,
        slot: Slot,
        ask: impl Fn(Arc<BeaconNode>) -> Answer,
    ) -> Result<T, BeaconFailure>
    where
        Answer: Future<Output = Result<T, BeaconError>>,
    {
        let epoch = self.spec.epoch_of(slot);
        let nodes = ranked_by_head(&self.statuses.borrow(), epoch, slot);
        Ok(self.ask_in_order(nodes, limits, fallback_delay, Some(epoch), ask).await?.0)
    }

    /// Asks these nodes in order and then the others, and returns the first successful response with
    /// the earlier nodes that it overtook. The next node is asked when one fails, or after
    /// `fallback_delay` without a response.
    async fn ask_in_order<T, Answer>(
        &self,
        mut nodes: Vec<usize>,
        limits: Limits,
        fallback_delay: Duration,
        epoch: Option<Epoch>,
        ask: impl Fn(Arc<BeaconNode>) -> Answer,
    ) -> Result<(T, Vec<usize>), BeaconFailure>
    where
        Answer: Future<Output = Result<T, BeaconError>>,
    {
        nodes.extend(self.others_than(&nodes));
        let attempt = |index, node: Arc<BeaconNode>| {
            self.ask_verified(index, Arc::clone(&node), epoch, ask(node))
        };
        let mut attempts = Attempts::new(self, limits, attempt);
        let groups: Vec<_> = nodes.iter().map(|index| vec![*index]).collect();
        let Some((first, answer)) = attempts.first_answer(&groups, fallback_delay).await else {
            return Err(attempts.into_failure());
        };

        let earlier = nodes.into_iter().take_while(|index| *index != first);
        let overtaken = earlier.filter(|index| attempts.ended(*index) == 0).collect();
        Ok((answer, overtaken))
    }

    /// Asks the nodes one after the other, without retries, for data that no duty needs.
    ///
    /// A failure doesn't affect the node's status. A block that is too large, or a state that the
    /// node has pruned, must not move duties to other nodes.
    pub(crate) async fn query<T, Answer>(
        &self,
        epoch: Option<Epoch>,
        ask: impl Fn(Arc<BeaconNode>) -> Answer,
    ) -> Result<T, BeaconFailure>
    where
        Answer: Future<Output = Result<T, BeaconError>>,
    {
        let mut failures = Failures::default();
        let mut may_answer_later = false;
        for (rank, node) in self.verified_nodes(epoch).await?.into_iter().enumerate() {
            let error = match ask(Arc::clone(node)).await {
                Ok(answer) => return Ok(answer),
                Err(error) => error,
            };
            let failure = BeaconFailure::from(&error);
            may_answer_later |=
                error.problem.is_outage() || matches!(failure, BeaconFailure::Unreachable(_));
            failures.add(rank, failure);
        }

        // Callers take a refusal to mean that no node supports the request.
        let failure = failures.combine();
        Err(if may_answer_later {
            BeaconFailure::Unreachable(failure.into_detail())
        } else {
            failure
        })
    }

    fn others_than(&self, nodes: &[usize]) -> Vec<usize> {
        (0..self.nodes.len()).filter(|index| !nodes.contains(index)).collect()
    }
}

/// The attestation data that each node returned, by the node's index. A lower index is preferred.
#[derive(Debug, Default)]
struct AttestationDataByNode(BTreeMap<usize, AttestationData>);

impl AttestationDataByNode {
    /// Whether more than half of `nodes`, the number of nodes that have returned data or still
    /// might, returned identical data. The remaining responses can't change the result then.
    fn has_absolute_majority(&self, nodes: usize) -> bool {
        self.0.values().any(|data| self.count(|other| other == data) * 2 > nodes)
    }

    /// Returns the most common response among those whose source and target are shared by more than
    /// half of the responses. A tie goes to the node with the newest head, whose slot `head_of`
    /// gives. Returns `None` if no source and target have a majority.
    fn majority_data(&self, head_of: impl Fn(usize) -> Option<Slot>) -> Option<AttestationData> {
        let has_majority_checkpoints = |(_, data): &(&usize, &AttestationData)| {
            self.count(|other| checkpoints(other) == checkpoints(data)) * 2 > self.0.len()
        };
        let rank = |(index, data): &(&usize, &AttestationData)| {
            (self.count(|other| other == *data), head_of(**index))
        };
        // Reversed, because `max_by_key` returns the last of several equal elements. A remaining
        // tie then goes to the lowest index.
        self.0.iter().rev().filter(has_majority_checkpoints).max_by_key(rank).map(|(_, data)| *data)
    }

    fn count(&self, like: impl Fn(&AttestationData) -> bool) -> usize {
        self.0.values().filter(|data| like(data)).count()
    }
}

const fn checkpoints(data: &AttestationData) -> [Checkpoint; 2] {
    [data.source, data.target]
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use hearth_types::{CommitteeIndex, Root};
    use tokio::time::sleep;

    use super::*;
    use crate::error::Problem;
    use crate::network::chain_spec;
    use crate::retry::REPORT_LEAD;
    use crate::{Timeouts, WrongAnswer, wire};

    /// Creates `count` nodes that are marked as healthy. Nothing listens at their addresses.
    fn nodes_marked_healthy(count: u16) -> BeaconNodes {
        let genesis = wire::data(include_bytes!("../tests/vectors/genesis.json")).unwrap();
        let config = wire::data(include_bytes!("../tests/vectors/spec.json")).unwrap();
        let spec = chain_spec(&genesis, &config, None).unwrap();
        let url = |port| format!("http://127.0.0.1:{port}").parse().unwrap();
        let node = |port| Arc::new(BeaconNode::new(url(port), Timeouts::default()).unwrap());
        let nodes = BeaconNodes::new((1..=count).map(node).collect(), spec);
        for index in 0..usize::from(count) {
            nodes.update_status(index, |status| {
                status.reachable = true;
                status.synced = true;
                status.network_ok = true;
                status.agrees_until = Epoch::FAR_FUTURE;
                status.execution_online = true;
            });
        }
        nodes
    }

    fn error(node: &BeaconNode, problem: Problem) -> BeaconError {
        BeaconError { node: node.name().clone(), route: "/route", problem }
    }

    fn busy() -> Problem {
        Problem::Status { status: 503, message: "busy".to_owned(), failures: vec![] }
    }

    // Shows: retry-until-deadline
    #[tokio::test(start_paused = true)]
    async fn any_failure_is_retried_until_the_deadline_but_at_most_eight_times_a_slot() {
        let status =
            |status| Problem::Status { status, message: "no".to_owned(), failures: vec![] };
        let problems = [400, 404, 500, 503].map(status).into_iter();
        for problem in problems.chain([Problem::Malformed("no".to_owned())]) {
            let nodes = nodes_marked_healthy(1);
            let slot = Duration::from_millis(nodes.spec.slot_ms());
            let started = Instant::now();
            let asked = std::sync::Mutex::new(Vec::new());
            let ask = |node: Arc<BeaconNode>| {
                asked.lock().unwrap().push(started.elapsed());
                std::future::ready(Err::<(), _>(error(&node, problem.clone())))
            };
            let failure = nodes.ask_until(started + 10 * slot, None, ask).await.unwrap_err();

            assert!(failure.to_string().ends_with(": no"), "{failure}");
            assert_eq!(started.elapsed(), 10 * slot - REPORT_LEAD, "on virtual time");
            let asked = asked.into_inner().unwrap();
            assert_eq!(asked.iter().filter(|at| **at < slot).count(), 8, "{asked:?}");
            assert!((16..=18).contains(&asked.len()), "then once a slot: {asked:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn last_refusal_is_reported_even_if_the_node_falls_silent() {
        let nodes = nodes_marked_healthy(1);
        let turn = AtomicU32::new(0);
        let ask = |node: Arc<BeaconNode>| {
            let problem = match turn.fetch_add(1, Ordering::Relaxed) {
                0 => busy(),
                1 => Problem::Status { status: 400, message: "no".to_owned(), failures: vec![] },
                _ => Problem::Timeout { budget_ms: 1 },
            };
            std::future::ready(Err::<(), _>(error(&node, problem)))
        };
        let answer = nodes.ask_until(Instant::now() + Duration::from_secs(9), None, ask).await;
        let refusal = "http://127.0.0.1:1: /route: status 400: no";
        assert_eq!(answer, Err(BeaconFailure::Refused(refusal.to_owned())));
    }

    // Shows: retry-until-deadline
    #[tokio::test(start_paused = true)]
    async fn fallback_that_hangs_does_not_delay_a_retry() {
        let data = wire::data(include_bytes!("../tests/vectors/attestation_data.json")).unwrap();
        let data: AttestationData = data;
        for compares in [false, true] {
            let nodes = nodes_marked_healthy(2);
            nodes.mark_slow([1]);
            let turn = AtomicU32::new(0);
            let ask = async |node: Arc<BeaconNode>| {
                if node.name().to_string().ends_with(":2") {
                    std::future::pending::<()>().await;
                }
                let is_first = turn.fetch_add(1, Ordering::Relaxed) == 0;
                if is_first { Err(error(&node, busy())) } else { Ok(data) }
            };

            let started = Instant::now();
            let deadline = started + Duration::from_secs(60);
            let answer = if compares {
                nodes.compare_data(deadline, data.slot, ask).await
            } else {
                nodes.ask_until(deadline, None, ask).await
            };
            assert_eq!(answer, Ok(data));
            assert!(started.elapsed() < Duration::from_millis(140), "one pause, on virtual time");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn pending_request_is_abandoned_at_its_deadline() {
        let nodes = nodes_marked_healthy(2);
        let started = Instant::now();
        let answer: Result<(), _> = nodes
            .ask_until(started + Duration::from_millis(700), None, async |_| {
                std::future::pending().await
            })
            .await;
        assert_eq!(answer, Err(BeaconFailure::Unreachable("the deadline passed first".to_owned())));
        assert_eq!(started.elapsed().as_millis(), 700, "on virtual time");
    }

    #[tokio::test(start_paused = true)]
    async fn every_node_is_asked_and_the_failure_names_them() {
        let nodes = nodes_marked_healthy(3);
        let wrong = || Problem::Wrong(WrongAnswer::Committee(hearth_types::CommitteeIndex::new(1)));
        let refused =
            || Problem::Status { status: 400, message: "no".to_owned(), failures: vec![] };
        for (name, problems, expected) in [
            ("all invalid", [wrong(), wrong(), wrong()], "unusable"),
            ("one rejects", [wrong(), refused(), wrong()], "rejected the request"),
            ("one is busy", [wrong(), wrong(), busy()], "rejected the request"),
        ] {
            let turn = AtomicU32::new(0);
            let deadline = Instant::now() + Duration::from_millis(100);
            let answer: Result<(), _> = nodes
                .ask_until(deadline, None, |node: Arc<BeaconNode>| {
                    let turn = turn.fetch_add(1, Ordering::Relaxed) as usize % 3;
                    std::future::ready(Err(error(&node, problems[turn].clone())))
                })
                .await;
            let words = answer.unwrap_err().to_string();
            assert!(words.contains(expected), "{name}: {words}");
            for port in 1..=3 {
                assert!(words.contains(&format!("http://127.0.0.1:{port}:")), "{name}: {words}");
            }
            assert_eq!(turn.load(Ordering::Relaxed), 3, "{name}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn success_after_failures_is_the_answer() {
        let nodes = nodes_marked_healthy(1);
        let left = AtomicU32::new(3);
        let deadline = Instant::now() + Duration::from_secs(60);
        let answer = nodes
            .ask_until(deadline, Some(Epoch::new(4)), |node: Arc<BeaconNode>| {
                let left = left.fetch_sub(1, Ordering::Relaxed);
                std::future::ready(if left == 0 { Ok(7) } else { Err(error(&node, busy())) })
            })
            .await;
        assert_eq!(answer, Ok(7));
    }

    #[tokio::test(start_paused = true)]
    async fn node_that_waits_for_builders_is_not_replaced_early() {
        for (name, alone_ms, answered_by) in
            [("builders are wanted", 1_200, 1), ("its own block is", 400, 2)]
        {
            let nodes = nodes_marked_healthy(2);
            let started = Instant::now();
            let make = |node: Arc<BeaconNode>| async move {
                let first = node.name().to_string().ends_with(":1");
                sleep(Duration::from_millis(if first { 900 } else { 100 })).await;
                Ok(if first { 1 } else { 2 })
            };
            let deadline = started + Duration::from_secs(4);
            let fallback_delay = Duration::from_millis(alone_ms);
            assert_eq!(
                nodes
                    .ask_about_head(Limits::until(deadline), fallback_delay, Slot::new(34), make)
                    .await,
                Ok(answered_by),
                "{name}"
            );
        }
    }

    /// A block on top of an old head is lost, and a vote for it earns less.
    #[tokio::test(start_paused = true)]
    async fn node_that_is_a_block_behind_decides_neither_block_nor_head() {
        for (name, heads, expected) in
            [("the first is behind", [32, 33], 2), ("the second is", [33, 32], 1)]
        {
            let nodes = nodes_marked_healthy(2);
            for (index, head) in heads.into_iter().enumerate() {
                nodes.update_status(index, |status| status.head_slot = Some(Slot::new(head)));
            }
            let number =
                |node: &BeaconNode| if node.name().to_string().ends_with(":1") { 1 } else { 2 };
            let slot = Slot::new(34);
            let make = |node: Arc<BeaconNode>| async move { Ok(number(&node)) };
            let deadline = Instant::now() + Duration::from_secs(4);
            let fallback_delay = FALLBACK_DELAY;
            assert_eq!(
                nodes.ask_about_head(Limits::until(deadline), fallback_delay, slot, make).await,
                Ok(expected),
                "{name}: block"
            );

            let checkpoint =
                |epoch| Checkpoint { epoch: Epoch::new(epoch), root: Root::new([5; 32]) };
            let data = |head| AttestationData {
                slot,
                index: CommitteeIndex::new(0),
                beacon_block_root: Root::new([head; 32]),
                source: checkpoint(3),
                target: checkpoint(4),
            };
            let see = |node: Arc<BeaconNode>| async move { Ok(data(number(&node))) };
            let voted = nodes.compare_data(deadline, slot, see).await.unwrap();
            assert_eq!(voted, data(expected), "{name}: attestation");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn attestation_data_waits_half_a_second_for_silent_nodes() {
        let checkpoint = |epoch| Checkpoint { epoch: Epoch::new(epoch), root: Root::new([5; 32]) };
        let slot = Slot::new(34);
        let data = AttestationData {
            slot,
            index: CommitteeIndex::new(0),
            beacon_block_root: Root::new([6; 32]),
            source: checkpoint(3),
            target: checkpoint(4),
        };
        const FROZEN: u64 = 60_000;
        for (name, answers_ms, after_ms) in [
            ("one of two is frozen", &[100, FROZEN][..], 600),
            ("two of three are", &[FROZEN, 100, FROZEN], 600),
            ("one of three is, and the others agree", &[100, FROZEN, 200], 200),
        ] {
            let nodes = nodes_marked_healthy(u16::try_from(answers_ms.len()).unwrap());
            let started = Instant::now();
            let ask = |node: Arc<BeaconNode>| async move {
                let name = node.name().to_string();
                let at = (0..answers_ms.len())
                    .find(|at| name.ends_with(&format!(":{}", at + 1)))
                    .unwrap();
                sleep(Duration::from_millis(answers_ms[at])).await;
                Ok(data)
            };
            let voted =
                nodes.compare_data(started + Duration::from_secs(60), slot, ask).await.unwrap();
            assert_eq!((voted, started.elapsed().as_millis()), (data, after_ms), "{name}");
        }
    }

    // Shows: beacon-node-disagreement
    #[tokio::test(start_paused = true)]
    async fn nodes_that_are_all_slow_or_all_retried_still_have_to_agree() {
        let data: AttestationData =
            wire::data(include_bytes!("../tests/vectors/attestation_data.json")).unwrap();
        for (response_ms, failures) in [(2_500, 0), (10, 2), (10, 6)] {
            let nodes = nodes_marked_healthy(2);
            let turn = AtomicU32::new(0);
            let ask = async |node: Arc<BeaconNode>| {
                let has_failed = turn.fetch_add(1, Ordering::Relaxed) < failures;
                let is_first = node.name().to_string().ends_with(":1");
                sleep(Duration::from_millis(response_ms + if is_first { 0 } else { 50 })).await;
                let root = Root::new([u8::from(is_first); 32]);
                let own = AttestationData { target: Checkpoint { root, ..data.target }, ..data };
                if has_failed { Err(error(&node, busy())) } else { Ok(own) }
            };
            let deadline = Instant::now() + Duration::from_secs(60);
            let outcome = nodes.compare_data(deadline, data.slot, ask).await;
            assert!(matches!(outcome, Err(BeaconFailure::Split(_))), "{failures}: {outcome:?}");
        }
    }

    // Shows: faulty-beacon-node
    #[tokio::test(start_paused = true)]
    async fn next_node_is_asked_while_the_first_may_still_answer() {
        for (name, first_ms, others_ms, answered_by, after_ms) in [
            ("in time", 300, 1, 1, 300),
            ("silent", 60_000, 100, 2, 500),
            ("slow, and the others slower", 900, 10_000, 1, 900),
        ] {
            let nodes = nodes_marked_healthy(3);
            let started = Instant::now();
            let ask = |node: Arc<BeaconNode>| async move {
                let number = (1..=3)
                    .find(|port| node.name().to_string().ends_with(&format!(":{port}")))
                    .unwrap();
                sleep(Duration::from_millis(if number == 1 { first_ms } else { others_ms })).await;
                Ok(number)
            };
            let answer = nodes.ask_until(started + Duration::from_secs(60), None, ask).await;
            assert_eq!(
                (answer, started.elapsed().as_millis()),
                (Ok(answered_by), after_ms),
                "{name}"
            );
        }
    }
}
