use hearth_testkit::{operator, seeds};
use hearth_types::HOUR_MS;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::*;

const PIECE: usize = 4;
const TABLE: [u8; 401] = [1; 401];
const CACHE: [u8; 20] = [2; 20];

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Peer {
    Honest,
    Silent,
    /// Sends wrong bytes, and never ends the table.
    Endless,
    /// Sends wrong bytes of the right length.
    Wrong,
    /// Sends wrong pieces at the start of a file, and leaves the rest to others.
    Poisoning,
    /// Sends a wrong piece now and then.
    Trickling,
}

impl Peer {
    fn answer(self, at: FilePosition, rng: &mut StdRng) -> Option<Vec<u8>> {
        let file = if at.file == SplitFile::Table { &TABLE[..] } else { &CACHE };
        let rest = &file[file.len().min(at.offset as usize)..];
        let right = rest[..rest.len().min(PIECE)].to_vec();
        let wrong = vec![9; right.len()];
        match self {
            Self::Honest if rng.random_bool(0.8) => Some(right),
            Self::Endless if at.file == SplitFile::Table => Some(vec![9; PIECE]),
            Self::Wrong => Some(wrong),
            Self::Poisoning if at.offset < 12 => Some(wrong),
            Self::Trickling if rng.random_bool(0.02) => Some(wrong),
            _ => None,
        }
    }
}

/// A node's two files, and how much it has received.
#[derive(Default)]
struct Disk {
    cache: Vec<u8>,
    table: Vec<u8>,
    received: usize,
}

impl Disk {
    fn step(&mut self, transfer: &mut Transfer, peers: &[Peer], now: UnixMillis, rng: &mut StdRng) {
        match transfer.phase() {
            Phase::Unknown => {
                let (has_vrf_cache, table_bytes) = (self.cache == CACHE, self.table.len() as u64);
                transfer.on_survey(Survey { has_vrf_cache, table_bytes }, now);
            }
            Phase::Checking => transfer.on_check(self.table == TABLE, now),
            Phase::Fetching(_) | Phase::Checked => {}
        }

        let holders = Vec::from_iter(OperatorIndex::all(peers.len() as u8));
        let Some((peer, at)) = transfer.next_request(&holders, now) else { return };
        let Some(bytes) = peers[peer.position()].answer(at, rng) else {
            return transfer.on_failure();
        };
        let piece = Piece { at, length: bytes.len(), is_last: bytes.len() < PIECE };
        if !transfer.admits(Source::Peer(peer), piece) {
            return transfer.on_failure();
        }
        if rng.random_bool(0.05) {
            return transfer.on_not_stored("full".into(), now);
        }

        let file = if at.file == SplitFile::Table { &mut self.table } else { &mut self.cache };
        file.truncate(at.offset as usize);
        file.extend(bytes);
        self.received += piece.length;
        transfer.on_stored(piece, now);
    }
}

/// Runs until the table is checked, with up to three restarts.
fn fetch(peers: &[Peer], rng: &mut StdRng) -> Disk {
    let restarts = [(); 3].map(|()| rng.random_range(1..400));
    let mut transfer = Transfer::new(TABLE.len() as u64, UnixMillis::new(0));
    let mut disk = Disk::default();

    for step in 0..6 * HOUR_MS / 2_000 {
        let now = UnixMillis::new(step * 2_000);
        if restarts.contains(&step) {
            transfer = Transfer::new(TABLE.len() as u64, now);
        }
        disk.step(&mut transfer, peers, now, rng);

        assert!(disk.table.len() <= TABLE.len(), "{peers:?}");
        if transfer.phase() == Phase::Checked {
            assert!(disk.table == TABLE && disk.cache == CACHE && transfer.problem.is_none());
            return disk;
        }
    }
    panic!("not finished with {peers:?}: {transfer:?}");
}

#[test]
fn seeded_transfer_finishes_with_one_honest_peer() {
    let faulty = [Peer::Silent, Peer::Endless, Peer::Wrong, Peer::Poisoning, Peer::Trickling];
    for seed in seeds(300) {
        let rng = &mut StdRng::seed_from_u64(seed);
        let mut peers = [(); 3].map(|()| faulty[rng.random_range(0..faulty.len())]);
        peers[rng.random_range(0..3)] = Peer::Honest;

        let disk = fetch(&peers, rng);
        assert!(disk.received <= 8 * (TABLE.len() + CACHE.len()), "seed {seed}: {}", disk.received);
    }
}

#[test]
fn seeded_interruptions_cost_no_part_of_the_table() {
    for seed in seeds(50) {
        let peers = [Peer::Honest, Peer::Silent, Peer::Honest];
        let disk = fetch(&peers, &mut StdRng::seed_from_u64(seed));
        assert!(disk.received <= TABLE.len() + 4 * CACHE.len(), "seed {seed}: {}", disk.received);
    }
}

fn piece(file: SplitFile, offset: u64, length: usize, is_last: bool) -> Piece {
    Piece { at: FilePosition { file, offset }, length, is_last }
}

fn started(survey: Survey) -> Transfer {
    let mut transfer = Transfer::new(100, UnixMillis::new(0));
    transfer.on_survey(survey, UnixMillis::new(0));
    transfer.next_request(&[operator(1)], UnixMillis::new(0)).unwrap();
    transfer
}

#[test]
fn only_the_requested_piece_of_the_asked_peer_reaches_the_disk() {
    use SplitFile::{Table, VrfCache};
    let asked = Source::Peer(operator(1));

    let transfer = started(Survey { has_vrf_cache: true, table_bytes: 90 });
    for (name, source, piece, is_admitted) in [
        ("the rest", asked, piece(Table, 90, 10, true), true),
        ("another peer", Source::Peer(operator(2)), piece(Table, 90, 10, true), false),
        ("past the end", asked, piece(Table, 90, 11, false), false),
        ("an early end", asked, piece(Table, 90, 9, true), false),
        ("another place", asked, piece(Table, 80, 10, false), false),
    ] {
        assert_eq!(transfer.admits(source, piece), is_admitted, "{name}");
    }

    let transfer = started(Survey { has_vrf_cache: false, table_bytes: 0 });
    assert!(transfer.admits(asked, piece(VrfCache, 0, MAX_CACHE_BYTES, false)));
    assert!(!transfer.admits(asked, piece(VrfCache, 0, MAX_CACHE_BYTES + 1, false)));
}

#[test]
fn owner_starts_again_after_a_peer_and_no_peer_is_asked_meanwhile() {
    let mut transfer = started(Survey { has_vrf_cache: true, table_bytes: 90 });
    transfer.on_upload(UnixMillis::new(0));
    assert_eq!(transfer.phase(), fetching(SplitFile::Table, 0));
    assert_eq!(transfer.next_request(&[operator(1)], UnixMillis::new(PATIENCE_MS - 1)), None);
}

#[test]
fn only_source_of_a_wrong_table_is_not_asked_again_at_once() {
    let mut transfer = started(Survey { has_vrf_cache: true, table_bytes: 90 });
    transfer.on_stored(piece(SplitFile::Table, 90, 10, true), UnixMillis::new(0));
    transfer.on_check(false, UnixMillis::new(0));

    let mut ask = |now| transfer.next_request(&[operator(1)], UnixMillis::new(now));
    assert_eq!(ask(PATIENCE_MS - 1), None);
    let start = FilePosition { file: SplitFile::Table, offset: 0 };
    assert_eq!(ask(PATIENCE_MS), Some((operator(1), start)));
}
