//! Failover between beacon nodes: the order in which to ask them, and when to try the next one because
//! a node isn't responding. Attestation data is compared instead, in `attestation_data`.
//!
//! Nodes are ranked in `status`, and identified by their index in the owner's list. Those that
//! aren't usable come last. Most functions take `ask`, which sends the request to one node, and the
//! `epoch` that the request is about.

use std::sync::Arc;
use std::time::Duration;

use hearth_duties::BeaconFailure;
use hearth_types::{Epoch, Slot};
use tokio::time::Instant;

use crate::attempts::{Attempts, Limits};
use crate::error::{BeaconError, Failures};
use crate::node::BeaconNode;
use crate::nodes::BeaconNodes;
use crate::status::{ranked, ranked_by_head};

/// How long to wait for a node before asking the next one as well. A healthy node answers most
/// requests in a tenth of this time.
pub(crate) const FALLBACK_DELAY: Duration = Duration::from_millis(400);

impl BeaconNodes {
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

#[cfg(test)]
pub(crate) mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use tokio::time::sleep;

    use super::*;
    use crate::error::Problem;
    use crate::network::chain_spec;
    use crate::retry::REPORT_LEAD;
    use crate::{Timeouts, WrongAnswer, wire};

    /// Creates `count` nodes that are marked as healthy. Nothing listens at their addresses.
    pub(crate) fn nodes_marked_healthy(count: u16) -> BeaconNodes {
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

    pub(crate) fn error(node: &BeaconNode, problem: Problem) -> BeaconError {
        BeaconError { node: node.name().clone(), route: "/route", problem }
    }

    pub(crate) fn busy() -> Problem {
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
        let nodes = nodes_marked_healthy(2);
        nodes.mark_slow([1]);
        let turn = AtomicU32::new(0);
        let ask = async |node: Arc<BeaconNode>| {
            if node.name().to_string().ends_with(":2") {
                std::future::pending::<()>().await;
            }
            let is_first = turn.fetch_add(1, Ordering::Relaxed) == 0;
            if is_first { Err(error(&node, busy())) } else { Ok(7) }
        };

        let started = Instant::now();
        assert_eq!(nodes.ask_until(started + Duration::from_secs(60), None, ask).await, Ok(7));
        assert!(started.elapsed() < Duration::from_millis(140), "one pause, on virtual time");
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

    /// A block on top of an old head is lost.
    #[tokio::test(start_paused = true)]
    async fn node_that_is_a_block_behind_does_not_build_the_block() {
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
                "{name}"
            );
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
