//! The signed note ([`Note`]) in which an operator reports its node's health to the rest of the
//! cluster. It contains counts and dates, but no addresses, names or amounts.

use hearth_types::{MINUTE_MS, OperatorIndex, ShareIndex, UnixMillis};
use prost::Message as _;

use super::notes::Note;

/// The [`Note::kind`] of these notes.
pub const STATE_NOTE: &str = "state";

/// Time after which a state is outdated.
const RETENTION_MS: u64 = 15 * MINUTE_MS;
/// Maximum number of reported alerts.
pub const MAX_REPORTED_ALERTS: usize = 16;
/// Maximum length of a version and of the code of an alert, in bytes.
const MAX_TEXT_BYTES: usize = 40;

/// The health of a node. A field is `None` if the operator doesn't share that fact.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct StateNote {
    /// Hearth's version, and the time at which the node started.
    pub program: Option<(String, UnixMillis)>,
    /// Codes of the current alerts, with their severity: 1 for information, 2 warning, 3 critical.
    pub alerts: Option<Vec<(String, u32)>>,
    /// Number of health checks with each result: good, unknown, amber, red.
    pub checks: Option<[u32; 4]>,
    /// The number of usable beacon nodes, and the total number.
    pub beacon_nodes: Option<(u32, u32)>,
    /// Start time of the newest fork that any of the beacon nodes knows. If the execution client
    /// lacks a fork, it's the fork before that one. Only sent together with [`Self::beacon_nodes`].
    pub newest_fork: Option<UnixMillis>,
    /// Only sent together with [`Self::beacon_nodes`].
    pub execution_client: ExecutionState,
    /// Days until the disk is full. `Some(None)` means that it isn't expected to fill up.
    pub disk_full_in_days: Option<Option<u32>>,
    /// Times of the last backup and of its last test, if there were any.
    pub backup: Option<(Option<UnixMillis>, Option<UnixMillis>)>,
    /// Operators that this node has not seen for some minutes.
    pub unseen: Option<Vec<OperatorIndex>>,
    /// The operators in [`Self::unseen`] that this node has sent a notification to. Only sent
    /// together with that field.
    pub informed: Vec<OperatorIndex>,
}

/// Whether a node's execution client has the forks of its beacon nodes.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum ExecutionState {
    /// The node can't tell, or its version of Hearth doesn't check.
    #[default]
    Unknown,
    Ready,
    /// The client lacks a fork. `beacon_fork` is the start of the beacon nodes' newest one.
    Outdated {
        beacon_fork: UnixMillis,
    },
}

impl ExecutionState {
    /// The start of the beacon nodes' newest fork, if the execution client is outdated.
    pub const fn beacon_only_fork_ms(self) -> Option<u64> {
        match self {
            Self::Outdated { beacon_fork } => Some(beacon_fork.get()),
            Self::Unknown | Self::Ready => None,
        }
    }
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Program {
    #[prost(string, tag = "1")]
    version: String,
    #[prost(uint64, tag = "2")]
    started_ms: u64,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Alert {
    #[prost(string, tag = "1")]
    code: String,
    #[prost(uint32, tag = "2")]
    severity: u32,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Alerts {
    #[prost(message, repeated, tag = "1")]
    current: Vec<Alert>,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Checks {
    #[prost(uint32, tag = "1")]
    good: u32,
    #[prost(uint32, tag = "2")]
    unknown: u32,
    #[prost(uint32, tag = "3")]
    amber: u32,
    #[prost(uint32, tag = "4")]
    red: u32,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct BeaconNodes {
    #[prost(uint32, tag = "1")]
    usable: u32,
    #[prost(uint32, tag = "2")]
    all: u32,
    #[prost(uint64, optional, tag = "3")]
    newest_fork_ms: Option<u64>,
    #[prost(bool, tag = "4")]
    is_execution_ready: bool,
    /// Only present if the execution client is outdated: the newest fork that it has too, or 0.
    /// `newest_fork_ms` is still the beacon nodes'.
    #[prost(uint64, optional, tag = "5")]
    shared_fork_ms: Option<u64>,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Disk {
    #[prost(uint32, optional, tag = "1")]
    full_in_days: Option<u32>,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Backup {
    #[prost(uint64, optional, tag = "1")]
    made_ms: Option<u64>,
    #[prost(uint64, optional, tag = "2")]
    tested_ms: Option<u64>,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Unseen {
    #[prost(uint32, repeated, tag = "1")]
    shares: Vec<u32>,
    #[prost(uint32, repeated, tag = "2")]
    informed: Vec<u32>,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Body {
    #[prost(message, optional, tag = "1")]
    program: Option<Program>,
    #[prost(message, optional, tag = "2")]
    alerts: Option<Alerts>,
    #[prost(message, optional, tag = "3")]
    checks: Option<Checks>,
    #[prost(message, optional, tag = "4")]
    beacon_nodes: Option<BeaconNodes>,
    #[prost(message, optional, tag = "5")]
    disk: Option<Disk>,
    #[prost(message, optional, tag = "6")]
    backup: Option<Backup>,
    #[prost(message, optional, tag = "7")]
    unseen: Option<Unseen>,
}

impl StateNote {
    /// Encodes the state as a note, which expires after 15 minutes.
    pub fn note(&self, now: UnixMillis) -> Note {
        let Self {
            program,
            alerts,
            checks,
            beacon_nodes,
            newest_fork,
            execution_client,
            disk_full_in_days,
            backup,
            unseen,
            informed,
        } = self;

        let program = program.as_ref();
        let alert = |(code, severity): &(String, u32)| Alert {
            code: truncate_text(code),
            severity: *severity,
        };

        let body = Body {
            program: program.map(|(version, started)| Program {
                version: truncate_text(version),
                started_ms: started.get(),
            }),
            alerts: alerts.as_ref().map(|alerts| Alerts {
                current: alerts.iter().take(MAX_REPORTED_ALERTS).map(alert).collect(),
            }),
            checks: checks.map(|[good, unknown, amber, red]| Checks { good, unknown, amber, red }),
            beacon_nodes: beacon_nodes.map(|(usable, all)| BeaconNodes {
                usable,
                all,
                newest_fork_ms: execution_client
                    .beacon_only_fork_ms()
                    .or(newest_fork.map(UnixMillis::get)),
                is_execution_ready: *execution_client == ExecutionState::Ready,
                shared_fork_ms: execution_client
                    .beacon_only_fork_ms()
                    .map(|_| newest_fork.map_or(0, UnixMillis::get)),
            }),
            disk: disk_full_in_days.map(|full_in_days| Disk { full_in_days }),
            backup: backup.map(|(made, tested)| Backup {
                made_ms: made.map(UnixMillis::get),
                tested_ms: tested.map(UnixMillis::get),
            }),
            unseen: unseen.as_ref().map(|unseen| Unseen {
                shares: encode_operators(unseen),
                informed: encode_operators(informed),
            }),
        };

        Note {
            kind: STATE_NOTE.into(),
            subject: Vec::new(),
            at: now,
            until: now.saturating_add(RETENTION_MS),
            body: body.encode_to_vec(),
        }
    }

    /// Decodes a note; `None` if it is malformed. Texts are not cleaned for display.
    pub fn read(note: &Note) -> Option<Self> {
        let Body { program, alerts, checks, beacon_nodes, disk, backup, unseen } =
            Body::decode(&note.body[..]).ok()?;

        let program = program
            .map(|program| (truncate_text(&program.version), UnixMillis::new(program.started_ms)));
        let alerts = alerts.map(|alerts| {
            let reported = alerts.current.into_iter().take(MAX_REPORTED_ALERTS);
            reported.map(|alert| (truncate_text(&alert.code), alert.severity)).collect()
        });
        let newest_fork_ms =
            beacon_nodes.as_ref().and_then(|nodes| nodes.shared_fork_ms.or(nodes.newest_fork_ms));
        let execution_client = match beacon_nodes {
            Some(BeaconNodes { shared_fork_ms: Some(_), newest_fork_ms: Some(ms), .. }) => {
                ExecutionState::Outdated { beacon_fork: UnixMillis::new(ms) }
            }
            Some(BeaconNodes { is_execution_ready: true, .. }) => ExecutionState::Ready,
            _ => ExecutionState::Unknown,
        };
        let backup = backup.map(|Backup { made_ms, tested_ms }| {
            (made_ms.map(UnixMillis::new), tested_ms.map(UnixMillis::new))
        });
        let informed = match &unseen {
            Some(unseen) => decode_operators(&unseen.informed),
            None => Vec::new(),
        };

        Some(Self {
            program,
            alerts,
            checks: checks.map(|Checks { good, unknown, amber, red }| [good, unknown, amber, red]),
            newest_fork: newest_fork_ms.map(UnixMillis::new),
            execution_client,
            beacon_nodes: beacon_nodes.map(|nodes| (nodes.usable, nodes.all)),
            disk_full_in_days: disk.map(|disk| disk.full_in_days),
            backup,
            unseen: unseen.map(|unseen| decode_operators(&unseen.shares)),
            informed,
        })
    }
}

/// Operators are sent as their share indices.
fn encode_operators(operators: &[OperatorIndex]) -> Vec<u32> {
    operators.iter().map(|operator| operator.share().get().into()).collect()
}

/// Skips numbers that aren't share indices.
fn decode_operators(shares: &[u32]) -> Vec<OperatorIndex> {
    shares
        .iter()
        .filter_map(|share| ShareIndex::new(u8::try_from(*share).ok()?))
        .map(ShareIndex::operator)
        .collect()
}

fn truncate_text(text: &str) -> String {
    text.get(..text.floor_char_boundary(MAX_TEXT_BYTES)).unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use hearth_testkit::operator;

    use super::*;

    const NOW: UnixMillis = UnixMillis::new(1_800_000_000_000);

    fn full(alerts: usize) -> StateNote {
        StateNote {
            program: Some(("v".repeat(MAX_TEXT_BYTES), NOW)),
            alerts: Some(vec![("a".repeat(MAX_TEXT_BYTES), 3); alerts]),
            checks: Some([u32::MAX; 4]),
            beacon_nodes: Some((u32::MAX, u32::MAX)),
            newest_fork: Some(UnixMillis::new(u64::MAX)),
            execution_client: ExecutionState::Outdated { beacon_fork: UnixMillis::new(u64::MAX) },
            disk_full_in_days: Some(Some(u32::MAX)),
            backup: Some((Some(NOW), Some(NOW))),
            unseen: Some((0..32).map(operator).collect()),
            informed: (0..32).map(operator).collect(),
        }
    }

    #[test]
    fn state_survives_a_round_trip_and_fits_into_a_note() {
        let nothing_wrong = StateNote {
            alerts: Some(Vec::new()),
            beacon_nodes: Some((1, 1)),
            execution_client: ExecutionState::Ready,
            disk_full_in_days: Some(None),
            backup: Some((None, None)),
            unseen: Some(Vec::new()),
            ..StateNote::default()
        };
        for said in [StateNote::default(), nothing_wrong, full(MAX_REPORTED_ALERTS)] {
            let note = said.note(NOW);
            assert!(note.body.len() <= 1 << 10, "{} bytes", note.body.len());
            assert_eq!(StateNote::read(&note), Some(said));
        }
        assert!(StateNote::default().note(NOW).body.is_empty(), "reports nothing");
    }

    #[test]
    fn execution_client_is_unknown_unless_it_is_reported() {
        // Field 4, with one usable beacon node of one, and a newest fork at 9 ms.
        let body = vec![0x22, 6, 0x08, 1, 0x10, 1, 0x18, 9];
        let read = StateNote::read(&Note { body: body.clone(), ..full(0).note(NOW) }).unwrap();
        assert_eq!(read.newest_fork, Some(UnixMillis::new(9)));
        assert_eq!(read.execution_client, ExecutionState::Unknown);
        assert_eq!(read.note(NOW).body, body);
    }

    #[test]
    fn outdated_execution_client_is_reported_with_both_forks() {
        let state = StateNote {
            beacon_nodes: Some((1, 1)),
            newest_fork: Some(UnixMillis::new(7)),
            execution_client: ExecutionState::Outdated { beacon_fork: UnixMillis::new(9) },
            ..StateNote::default()
        };
        let note = state.note(NOW);
        assert_eq!(note.body, [0x22, 8, 0x08, 1, 0x10, 1, 0x18, 9, 0x28, 7]);
        assert_eq!(StateNote::read(&note), Some(state));
    }

    #[test]
    fn excess_alerts_and_unknown_operators_are_left_out() {
        assert_eq!(StateNote::read(&full(99).note(NOW)), Some(full(MAX_REPORTED_ALERTS)));
        let unseen = Some(Unseen { shares: vec![0, 2, 255, 256], informed: vec![0] });
        let body = Body { unseen, ..Body::default() }.encode_to_vec();
        let read = StateNote::read(&Note { body, ..full(0).note(NOW) }).unwrap();
        assert_eq!(read, StateNote { unseen: Some(vec![operator(1)]), ..StateNote::default() });
        assert_eq!(StateNote::read(&Note { body: vec![0xff], ..full(0).note(NOW) }), None);
    }
}
