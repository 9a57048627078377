//! A model of a single validator client that has the full keys, and one operator's computer and
//! beacon node.
//!
//! It has that operator's outages and the same rate of hiccups, and retries as Hearth does. Every
//! other assumption is in its favor. It has no peers, so the network never affects it. It signs
//! instantly, always knows its duties and its fee recipient, and is back as soon as its beacon node
//! is, without doppelganger protection.

use hearth_beacon::duty_backoff;
use hearth_types::{ChainSpec, Duty, DutyKind, UnixMillis};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::Homes;
use super::duties::{IMPORT_MS, deadline};
use super::homes::draw_service;
use super::schedule::{Outage, OutageKind};
use crate::bad_day::OPERATORS;

/// A duty that the client has lost.
#[derive(Debug, Eq, PartialEq)]
pub(super) struct ClientLoss {
    pub(super) kind: DutyKind,
    pub(super) is_in_power_cut: bool,
}

/// The losses of a client in each of the homes.
pub(super) fn find_losses(spec: &ChainSpec, homes: &Homes, due: &[Duty]) -> Vec<Vec<ClientLoss>> {
    let losses_at = |operator| {
        let mut rng = ChaCha8Rng::seed_from_u64(homes.seed);
        rng.set_stream(1 + operator as u64);
        let outages = homes.schedule.outages.iter().filter(|outage| outage.operator == operator);
        SingleClient { spec, outages: outages.cloned().collect(), rng }.perform(due)
    };
    (0..OPERATORS).map(losses_at).collect()
}

struct SingleClient<'a> {
    spec: &'a ChainSpec,
    outages: Vec<Outage>,
    rng: ChaCha8Rng,
}

impl SingleClient<'_> {
    /// Performs duties in their order, and returns those that are lost.
    fn perform(mut self, due: &[Duty]) -> Vec<ClientLoss> {
        let mut losses = Vec::new();
        let mut block_published = None;
        for &duty in due {
            let published = if duty.kind == DutyKind::Payload {
                block_published
                    .and_then(|at: UnixMillis| self.submit(duty, at.saturating_add(IMPORT_MS)))
            } else {
                self.fetch(duty).and_then(|at| self.submit(duty, at))
            };
            if duty.kind == DutyKind::Proposer {
                block_published = published;
            }

            if published.is_none() {
                let outage = self.outage_at(self.spec.due(duty));
                let is_in_power_cut = outage == Some(OutageKind::PowerCut);
                losses.push(ClientLoss { kind: duty.kind, is_in_power_cut });
            }
        }
        losses
    }

    /// When the client has the data to sign.
    fn fetch(&mut self, duty: Duty) -> Option<UnixMillis> {
        let service = draw_service(&mut self.rng, duty.kind == DutyKind::Proposer);
        let first = self.spec.start(duty).saturating_add(service.queued_ms);
        Some(self.retry(duty, first, service.hiccups)?.saturating_add(service.response_ms))
    }

    /// When the beacon node has published the signed duty.
    fn submit(&mut self, duty: Duty, now: UnixMillis) -> Option<UnixMillis> {
        let service = draw_service(&mut self.rng, false);
        self.retry(duty, now.saturating_add(service.queued_ms), service.hiccups)
    }

    /// The time of the attempt that succeeds, unless the duty's deadline comes first.
    fn retry(&mut self, duty: Duty, first: UnixMillis, mut hiccups: usize) -> Option<UnixMillis> {
        let mut backoff = duty_backoff(self.spec);
        let mut now = first;
        while now <= deadline(self.spec, duty) {
            if self.outage_at(now).is_none() {
                if hiccups == 0 {
                    return Some(now);
                }
                hiccups -= 1;
            }
            now = now.saturating_add(backoff.failed(self.rng.random()).as_millis() as u64);
        }
        None
    }

    fn outage_at(&self, now: UnixMillis) -> Option<OutageKind> {
        let now_ms = now.millis_since(self.spec.genesis_time);
        self.outages.iter().find(|outage| outage.during.contains(&now_ms)).map(|it| it.kind)
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::{ForkName, Slot};

    use super::*;

    #[test]
    fn client_only_loses_the_duties_whose_deadline_passes_during_an_outage() {
        use DutyKind::{Attester, Payload, Proposer};

        let spec = chain_spec(ForkName::Gloas, 32);
        let due = [Proposer, Payload, Attester].map(|kind| Duty { slot: Slot::new(0), kind });
        for (during, expected) in [
            (0..200, &[][..]),
            (0..4_000, &[Proposer, Payload]),
            (2_900..7_000, &[Attester]),
            (0..7_000, &[Proposer, Payload, Attester]),
        ] {
            let outage = Outage { operator: 0, kind: OutageKind::Stall, during: during.clone() };
            let rng = ChaCha8Rng::seed_from_u64(0);
            let losses = SingleClient { spec: &spec, outages: vec![outage], rng }.perform(&due);
            assert_eq!(Vec::from_iter(losses.iter().map(|it| it.kind)), expected, "{during:?}");
        }
    }
}
