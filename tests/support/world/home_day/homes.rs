//! The operators' connections to each other, and to their beacon nodes.
//!
//! Peers talk over TCP, so there are two kinds of loss. A lost packet only delays its message and
//! those behind it, and limits the connection's throughput. A reset loses whole messages.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use hearth_duties::{BeaconRequest, RequestWithDeadline};
use hearth_testkit::Uplink;
use hearth_types::{ChainSpec, UnixMillis};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::rates::{
    BLOCK_BUILDING_MS, FAILED_ATTEMPTS, LATENCY_MS, PACKET_LOSS, RESPONSE_MS, SLOW_REQUEST_MS,
    SLOW_REQUESTS, UPLOAD_BITS_PER_SECOND,
};
use super::schedule::Schedule;
use crate::exchange::{Exchange, Service};

/// The data in a full packet.
const PACKET_BYTES: usize = 1_400;
/// The headers of IP, TCP, the encryption and the stream, for each packet.
const HEADER_BYTES: usize = 100;
const ROUND_TRIP_MS: u64 = 2 * LATENCY_MS;
/// Linux's retransmission timeout. It doubles each time that the same packet is lost.
const RETRANSMISSION_TIMEOUT_MS: u64 = 200 + ROUND_TRIP_MS;
/// If this many packets follow a lost one, the sender notices after a round trip.
const FAST_RETRANSMIT_PACKETS: usize = 3;

/// The four homes on one seeded day.
#[derive(Debug)]
pub struct Homes {
    pub(super) seed: u64,
    pub(super) schedule: Schedule,
    genesis: UnixMillis,
    rng: ChaCha8Rng,
    uplinks: BTreeMap<usize, Uplink>,
    /// By sender and receiver.
    connections: BTreeMap<(usize, usize), Connection>,
    /// Each hiccup so far, with its time since genesis.
    hiccups: BTreeSet<(u64, Hiccup)>,
}

/// A short fault of a beacon node.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum Hiccup {
    Failed,
    Slow,
}

/// One direction of a TCP connection.
#[derive(Debug)]
struct Connection {
    throughput: Uplink,
    /// No message overtakes an earlier one.
    last_arrival_ms: u64,
}

impl Homes {
    /// The homes of a chain that begins at `genesis`.
    pub fn seeded(seed: u64, genesis: UnixMillis) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        Self {
            seed,
            schedule: Schedule::draw(&mut rng),
            genesis,
            rng,
            uplinks: BTreeMap::new(),
            connections: BTreeMap::new(),
            hiccups: BTreeSet::new(),
        }
    }

    /// Sends a message to a running operator. Returns when it arrives, or `None` if it's lost.
    pub fn send(
        &mut self,
        now: UnixMillis,
        from: usize,
        to: usize,
        bytes: usize,
    ) -> Option<UnixMillis> {
        let now_ms = now.millis_since(self.genesis);
        let packets = bytes.div_ceil(PACKET_BYTES).max(1);
        let bytes = bytes + packets * HEADER_BYTES;
        let retransmission_ms = self.draw_retransmission_ms(packets);

        let uplink = self.uplinks.entry(from).or_insert(Uplink::new(UPLOAD_BITS_PER_SECOND));
        let connection = self.connections.entry((from, to)).or_insert_with(Connection::new);
        let sent_ms = uplink.send(now_ms, bytes).max(connection.throughput.send(now_ms, bytes));
        let arrival_ms = connection.last_arrival_ms.max(sent_ms + retransmission_ms + LATENCY_MS);

        let pair = [from.min(to), from.max(to)];
        if self.schedule.resets(&(now_ms..arrival_ms)).any(|reset| reset.pair == pair) {
            return None;
        }
        connection.last_arrival_ms = arrival_ms;
        Some(self.genesis.saturating_add(arrival_ms))
    }

    /// Begins a request to an operator's beacon node.
    pub fn begin_request(
        &mut self,
        spec: &ChainSpec,
        request: RequestWithDeadline,
        now: UnixMillis,
    ) -> Exchange {
        let builds_block = matches!(request.query, BeaconRequest::Block { .. });
        let service = draw_service(&mut self.rng, builds_block);

        let now_ms = now.millis_since(self.genesis);
        if service.hiccups > 0 {
            self.hiccups.insert((now_ms, Hiccup::Failed));
        }
        if service.queued_ms > 0 {
            self.hiccups.insert((now_ms, Hiccup::Slow));
        }
        Exchange::with_one_node(spec, request, now, service, ChaCha8Rng::from_rng(&mut self.rng))
    }

    /// The hiccups of all requests that began in this time.
    pub(super) fn hiccups(&self, time: &Range<u64>) -> impl Iterator<Item = Hiccup> {
        let within = (time.start, Hiccup::Failed)..(time.end, Hiccup::Failed);
        self.hiccups.range(within).map(|(_, hiccup)| *hiccup)
    }

    /// How much later a message is complete because some of its packets are lost.
    fn draw_retransmission_ms(&mut self, packets: usize) -> u64 {
        let mut longest_ms = 0;
        for following in 0..packets {
            if !self.rng.random_bool(PACKET_LOSS) {
                continue;
            }

            let is_fast = following >= FAST_RETRANSMIT_PACKETS;
            let mut delay_ms = if is_fast { ROUND_TRIP_MS } else { RETRANSMISSION_TIMEOUT_MS };
            let mut timeout_ms = if is_fast { 1 } else { 2 } * RETRANSMISSION_TIMEOUT_MS;
            while self.rng.random_bool(PACKET_LOSS) {
                delay_ms += timeout_ms;
                timeout_ms *= 2;
            }
            longest_ms = longest_ms.max(delay_ms);
        }
        longest_ms
    }
}

impl Connection {
    /// Congestion control slows down after each lost packet. The Mathis equation gives the
    /// throughput that remains, which is 2.9 Mbit/s.
    fn new() -> Self {
        let packets_per_round_trip = (1.5 / PACKET_LOSS).sqrt();
        let bits = packets_per_round_trip * 8.0 * (PACKET_BYTES + HEADER_BYTES) as f64;
        Self { throughput: Uplink::new(bits as u64 * 1_000 / ROUND_TRIP_MS), last_arrival_ms: 0 }
    }
}

/// Draws how a working beacon node treats a request.
pub(super) fn draw_service(rng: &mut ChaCha8Rng, builds_block: bool) -> Service {
    let is_slow = rng.random_bool(SLOW_REQUESTS);
    Service {
        queued_ms: if is_slow { rng.random_range(SLOW_REQUEST_MS) } else { 0 },
        hiccups: (0..).take_while(|_| rng.random_bool(FAILED_ATTEMPTS)).count(),
        response_ms: rng.random_range(if builds_block { BLOCK_BUILDING_MS } else { RESPONSE_MS }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_packets_delay_messages_without_reordering_them() {
        let mut homes = Homes::seeded(0, UnixMillis::new(0));
        let mut arrivals = Vec::new();
        let mut delays = Vec::new();
        for now in (0..1_000).map(|number| UnixMillis::new(number * 100)) {
            let arrival = homes.send(now, 0, 1, 200).unwrap();
            arrivals.push(arrival);
            delays.push(arrival.millis_since(now));
        }

        assert!(arrivals.is_sorted());
        assert_eq!(delays.iter().min(), Some(&26));
        assert!((3..20).contains(&delays.iter().filter(|delay_ms| **delay_ms == 276).count()));
    }

    #[test]
    fn reset_loses_the_messages_of_its_pair_including_those_on_their_way() {
        let mut homes = Homes::seeded(0, UnixMillis::new(0));
        let reset = &homes.schedule.resets[0];
        assert_eq!(reset.pair, [0, 1]);
        let [before, after] = [reset.during.start - 10, reset.during.end].map(UnixMillis::new);

        assert_eq!(homes.send(before, 1, 0, 200), None);
        assert!(homes.send(before, 1, 2, 200).is_some());
        assert!(homes.send(after, 1, 0, 200).is_some());
    }
}
