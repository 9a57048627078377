//! Updates a cluster's metrics with its duties' on-chain results and its attestation rewards.

use std::sync::PoisonError;

use hearth_api::duty::OnChain;
use hearth_api::performance::VoteSums;
use hearth_types::{Duty, DutyKind};

use super::{AmountLabel, ChainLabel, Metrics, WhoseLabel};

impl Metrics {
    /// Counts a duty's on-chain result. `replaced` is the earlier result, if a reorg has changed
    /// it.
    pub(crate) fn count_on_chain_result(
        &self,
        duty: Duty,
        found: &OnChain,
        replaced: Option<&OnChain>,
    ) {
        let reason =
            if found.has_lost_payload() { "payload_not_included" } else { "not_included_onchain" };
        let is_included = |found: &OnChain| found.delays.iter().all(Option::is_some);

        // The earlier result has been counted, and counters can't go down. So the only correction
        // is to add a failure if the reorg lost the duty.
        if let Some(replaced) = replaced {
            if is_included(replaced) && !is_included(found) {
                self.count_duty_result(duty.kind, Some(reason));
            }
            return;
        }

        let mut awaited = self.awaited.lock().unwrap_or_else(PoisonError::into_inner);
        if found.settled {
            // A payload shares the result of its proposal.
            let payload = (duty.kind == DutyKind::Proposer)
                .then_some(Duty { kind: DutyKind::Payload, ..duty });
            for duty in std::iter::once(duty).chain(payload) {
                let Some(code) = awaited.remove(&duty) else { continue };
                let failure = if is_included(found) { None } else { Some(code.unwrap_or(reason)) };
                self.count_duty_result(duty.kind, failure);
            }
            for delay in &found.delays {
                let included = if delay.is_some() { "yes" } else { "no" };
                self.on_chain.get_or_create(&ChainLabel { duty: duty.kind.name(), included }).inc();
            }
        }

        let sums = VoteSums::from_on_chain(found);
        if sums.votes > 0 {
            for (whose, all, on_time) in [
                ("cluster", sums.votes, sums.on_time),
                ("network", sums.network_votes, sums.network_on_time),
            ] {
                self.votes.get_or_create(&WhoseLabel { whose }).inc_by(all.unsigned_abs());
                self.votes_on_time
                    .get_or_create(&WhoseLabel { whose })
                    .inc_by(on_time.unsigned_abs());
            }
        }
    }

    /// Counts attestation rewards. Counters can't go down, so a negative total is counted as
    /// `lost`.
    pub(crate) fn count_rewards(&self, sums: &VoteSums) {
        let VoteSums { earned, ideal, saved, .. } = *sums;
        let lost = earned.saturating_neg();
        for (kind, gwei) in [("earned", earned), ("lost", lost), ("ideal", ideal), ("saved", saved)]
        {
            // A negative amount adds nothing, so only one of `earned` and `lost` grows.
            let gwei = u64::try_from(gwei).unwrap_or_default();
            self.vote_gwei.get_or_create(&AmountLabel { kind }).inc_by(gwei);
        }
    }

    /// Stops waiting for a duty's result, without counting it as succeeded or failed. This is for
    /// duties from a time when another client was running the validators.
    pub(crate) fn skip_duty(&self, duty: Duty) {
        self.awaited.lock().unwrap_or_else(PoisonError::into_inner).remove(&duty);
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::duty::{NetworkVotes, PayloadOnChain};
    use hearth_duties::{DutyEvent, Failure, Stage};
    use hearth_types::Slot;
    use prometheus_client::registry::Registry;

    use super::super::{DutyLabel, FailureLabel};
    use super::*;

    #[test]
    fn votes_are_counted_next_to_those_of_the_network() {
        let mut registry = Registry::default();
        let metrics = Metrics::register(&mut registry);
        let network = Some(NetworkVotes { on_time: 97, of: 100 });
        let found = |delays: &[Option<u8>], settled| OnChain {
            delays: delays.to_vec(),
            best: Some(1),
            settled,
            network,
            payload: None,
        };
        let duty = Duty::attester(Slot::new(5));
        metrics.count_on_chain_result(duty, &found(&[Some(1), None], false), None);
        metrics.count_on_chain_result(duty, &found(&[Some(1), Some(2)], true), None);
        let shown = ["cluster", "network"].map(|whose| {
            let label = WhoseLabel { whose };
            (
                metrics.votes_on_time.get_or_create(&label).get(),
                metrics.votes.get_or_create(&label).get(),
            )
        });
        assert_eq!(shown, [(1, 2), (194, 200)]);
        let mut page = String::new();
        prometheus_client::encoding::text::encode(&mut page, &registry).unwrap();
        assert!(page.contains(r#"votes_total{whose="network"} 200"#), "{page}");

        for earned in [9_000, -6_000] {
            metrics.count_rewards(&VoteSums { earned, ideal: 9_099, ..VoteSums::default() });
        }
        let gwei = ["earned", "lost", "ideal", "saved"]
            .map(|kind| metrics.vote_gwei.get_or_create(&AmountLabel { kind }).get());
        assert_eq!(gwei, [9_000, 6_000, 18_198, 0]);
    }

    #[test]
    fn lost_payload_fails_its_proposal_with_a_reason_of_its_own() {
        for (included, delay, successes, failures) in [(true, Some(0), 1, 0), (false, None, 0, 1)] {
            let metrics = Metrics::register(&mut Registry::default());
            let duties = [DutyKind::Proposer, DutyKind::Payload]
                .map(|kind| Duty { slot: Slot::new(5), kind });
            for duty in duties {
                metrics.record_duty_event(&DutyEvent::Finished {
                    duty,
                    validators: Vec::new(),
                    failure: None,
                    signers: Vec::new(),
                    unheard: Vec::new(),
                    fetched_ms: None,
                    after_ms: None,
                    other_chain: false,
                });
            }
            let payload = PayloadOnChain {
                from_builder: false,
                included: Some(included),
                fee_recipient: None,
            };
            let found = OnChain {
                delays: vec![delay],
                settled: true,
                payload: Some(payload),
                ..OnChain::default()
            };
            metrics.count_on_chain_result(duties[0], &found, None);

            for duty in duties.map(|duty| duty.kind.name()) {
                let failure = FailureLabel { duty, reason: "payload_not_included" };
                assert_eq!(metrics.success.get_or_create(&DutyLabel { duty }).get(), successes);
                assert_eq!(metrics.failed.get_or_create(&failure).get(), failures);
            }
        }
    }

    #[test]
    fn proposal_succeeds_once_its_block_is_on_the_chain() {
        let included = |settled, delay| OnChain {
            delays: vec![delay],
            best: Some(0),
            settled,
            network: None,
            payload: None,
        };
        let refused = Failure {
            stage: Stage::Submit,
            code: hearth_duties::FailureCode::BroadcastBnError,
            detail: String::new(),
        };
        // Response of the beacon node, result on the chain, number of successes, reason of a
        // failure.
        for (failure, found, successes, reason) in [
            (None, included(true, Some(0)), 1, None),
            (None, included(true, None), 0, Some("not_included_onchain")),
            (None, included(false, None), 0, None),
            (Some(refused.clone()), included(true, Some(0)), 1, None),
            (Some(refused), included(true, None), 0, Some("broadcast_bn_error")),
        ] {
            let metrics = Metrics::register(&mut Registry::default());
            let duty = Duty { slot: Slot::new(5), kind: DutyKind::Proposer };
            let name = format!("{failure:?} {found:?}");
            let validators = Vec::new();
            let signers = Vec::new();
            metrics.record_duty_event(&DutyEvent::Finished {
                duty,
                validators,
                failure,
                signers,
                unheard: Vec::new(),
                fetched_ms: None,
                after_ms: None,
                other_chain: false,
            });
            // The search repeats after an outage of the beacon nodes.
            metrics.count_on_chain_result(duty, &found, None);
            metrics.count_on_chain_result(duty, &found, None);
            let duty = duty.kind.name();
            assert_eq!(
                metrics.success.get_or_create(&DutyLabel { duty }).get(),
                successes,
                "{name}"
            );
            for code in ["not_included_onchain", "broadcast_bn_error"] {
                let failed =
                    metrics.failed.get_or_create(&FailureLabel { duty, reason: code }).get();
                assert_eq!(failed, u64::from(reason == Some(code)), "{name}: {code}");
            }
        }
    }
}
