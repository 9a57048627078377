//! The signed note ([`Note`]) in which an operator describes its setup to the rest of the cluster,
//! such as its clients, internet provider and country. Each operator decides which facts to share.

use std::num::NonZeroU32;

use hearth_types::{
    BeaconClients, LockHash, MAX_MANAGED_CLIENTS, MAX_REPORTED_BEACON_NODES, ManagedClient,
    OperatorClients, UnixMillis,
};
use prost::Message as _;

use super::notes::Note;

/// The [`Note::kind`] of these notes.
pub const ABOUT_NOTE: &str = "about";

/// Maximum length of a text, in bytes. Longer ones are shortened.
pub const MAX_ABOUT_TEXT_BYTES: usize = 64;
/// Maximum length of the name of a beacon node's client. Longer ones wouldn't fit in the note.
const MAX_CLIENT_NAME_BYTES: usize = 40;
/// Maximum length of a [`WakeAddress::address`], in bytes.
pub const MAX_WAKE_BYTES: usize = 200;
/// Maximum length of the name and each version of a client that Hearth manages. Longer texts
/// wouldn't fit in the note.
const MAX_VERSION_BYTES: usize = 20;
/// Maximum number of entries in [`AboutNote::destroyed`].
const MAX_GENERATIONS: usize = 8;

/// Facts that an operator reports about its node. An empty note reports nothing.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct AboutNote {
    /// The node's clients, operating system, internet provider and country.
    pub clients: OperatorClients,
    /// A fingerprint of each beacon node, or `None` if it's unknown. Operators of a cluster who use
    /// the same beacon node report the same fingerprint.
    pub beacon_fingerprints: Vec<Option<NonZeroU32>>,
    /// Name of the internet connection. Operators in the same home report the same name.
    pub connection: Option<String>,
    /// Where the others can notify the operator when the node is offline.
    pub wake: Option<WakeAddress>,
    /// Hashes of the cluster's earlier locks whose key shares this operator has destroyed.
    pub destroyed: Vec<LockHash>,
}

/// Where to send a notification to an operator.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct WakeAddress {
    /// An ntfy topic as `https://…`, or an email address. **Not validated**: this is whatever the
    /// operator sent.
    pub address: String,
    /// Local time of the operator minus UTC, in minutes.
    pub utc_offset_minutes: i32,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Clients {
    #[prost(string, tag = "1")]
    consensus: String,
    #[prost(string, tag = "2")]
    execution: String,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Wake {
    #[prost(string, tag = "1")]
    address: String,
    #[prost(sint32, tag = "2")]
    utc_offset_minutes: i32,
}

/// The protobuf form of an [`AboutNote`]. An empty string means that the fact isn't reported.
#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Body {
    #[prost(message, repeated, tag = "1")]
    beacon_nodes: Vec<Clients>,
    #[prost(string, tag = "2")]
    signer: String,
    #[prost(string, tag = "3")]
    system: String,
    #[prost(string, tag = "4")]
    provider: String,
    #[prost(string, tag = "5")]
    country: String,
    #[prost(string, tag = "6")]
    connection: String,
    #[prost(message, optional, tag = "7")]
    wake: Option<Wake>,
    #[prost(bytes = "vec", repeated, tag = "8")]
    destroyed: Vec<Vec<u8>>,
    #[prost(message, repeated, tag = "9")]
    managed: Vec<Managed>,
    #[prost(fixed32, repeated, tag = "10")]
    beacon_fingerprints: Vec<u32>,
}

#[derive(Clone, Eq, PartialEq, prost::Message)]
struct Managed {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "2")]
    version: String,
    #[prost(string, tag = "3")]
    failed: String,
    #[prost(bool, tag = "4")]
    ready: bool,
}

impl AboutNote {
    /// Encodes the facts as a note. It never expires, and stays valid until the next one replaces
    /// it.
    pub fn note(&self, now: UnixMillis) -> Note {
        let Self { clients, beacon_fingerprints, connection, wake, destroyed } = self;
        let OperatorClients { beacon_nodes, signer, system, provider, country, managed } = clients;
        let text = |text: &Option<String>| truncate_text(text.as_deref().unwrap_or_default());

        let beacon_nodes = beacon_nodes.iter().take(MAX_REPORTED_BEACON_NODES).map(|node| {
            let name =
                |name: &Option<String>| name.as_deref().and_then(client_name).unwrap_or_default();
            Clients { consensus: name(&node.consensus), execution: name(&node.execution) }
        });
        let fingerprints = beacon_fingerprints.iter().take(MAX_REPORTED_BEACON_NODES);
        let managed = managed.iter().take(MAX_MANAGED_CLIENTS).map(encode_managed);
        let destroyed = destroyed.iter().take(MAX_GENERATIONS).map(|lock| lock.as_bytes().to_vec());

        let body = Body {
            managed: managed.collect(),
            beacon_nodes: beacon_nodes.collect(),
            beacon_fingerprints: fingerprints.map(|it| it.map_or(0, NonZeroU32::get)).collect(),
            signer: text(signer),
            system: text(system),
            provider: text(provider),
            country: text(country),
            connection: text(connection),
            wake: wake.as_ref().map(|wake| Wake {
                address: wake.address.clone(),
                utc_offset_minutes: wake.utc_offset_minutes,
            }),
            destroyed: destroyed.collect(),
        };

        Note {
            kind: ABOUT_NOTE.into(),
            subject: Vec::new(),
            at: now,
            until: UnixMillis::new(u64::MAX),
            body: body.encode_to_vec(),
        }
    }

    /// Decodes a note; `None` if it is malformed. Texts are not cleaned for display.
    pub fn read(note: &Note) -> Option<Self> {
        let body = Body::decode(&note.body[..]).ok()?;

        let beacon_nodes =
            body.beacon_nodes.into_iter().take(MAX_REPORTED_BEACON_NODES).map(|node| {
                BeaconClients {
                    consensus: client_name(&node.consensus),
                    execution: client_name(&node.execution),
                }
            });
        let managed = body.managed.iter().take(MAX_MANAGED_CLIENTS).map(decode_managed);
        let clients = OperatorClients {
            managed: managed.collect(),
            beacon_nodes: beacon_nodes.collect(),
            signer: optional_text(&body.signer),
            system: optional_text(&body.system),
            provider: optional_text(&body.provider),
            country: optional_text(&body.country),
        };

        let locks = body.destroyed.into_iter().take(MAX_GENERATIONS);
        let locks = locks.filter_map(|lock| <[u8; 32]>::try_from(lock).ok());

        let fingerprints = body.beacon_fingerprints.into_iter().take(MAX_REPORTED_BEACON_NODES);

        Some(Self {
            clients,
            beacon_fingerprints: fingerprints.map(NonZeroU32::new).collect(),
            connection: optional_text(&body.connection),
            wake: body.wake.and_then(decode_wake),
            destroyed: locks.map(LockHash::new).collect(),
        })
    }
}

fn encode_managed(client: &ManagedClient) -> Managed {
    Managed {
        name: truncate_client_text(&client.name),
        version: truncate_client_text(&client.version),
        ready: client.ready,
        failed: truncate_client_text(client.failed.as_deref().unwrap_or_default()),
    }
}

fn decode_managed(client: &Managed) -> ManagedClient {
    ManagedClient {
        name: truncate_client_text(&client.name),
        version: truncate_client_text(&client.version),
        ready: client.ready,
        failed: optional_text(&client.failed),
    }
}

fn decode_wake(wake: Wake) -> Option<WakeAddress> {
    if wake.address.is_empty() || wake.address.len() > MAX_WAKE_BYTES {
        return None;
    }
    Some(WakeAddress { address: wake.address, utc_offset_minutes: wake.utc_offset_minutes })
}

/// Shortens a received text. An empty one means that the operator doesn't report this fact.
fn optional_text(text: &str) -> Option<String> {
    if text.is_empty() { None } else { Some(truncate_text(text)) }
}

/// Shortens the name of a beacon node's client. An empty one isn't reported.
fn client_name(text: &str) -> Option<String> {
    optional_text(text.get(..text.floor_char_boundary(MAX_CLIENT_NAME_BYTES))?)
}

fn truncate_client_text(text: &str) -> String {
    text.get(..text.floor_char_boundary(MAX_VERSION_BYTES)).unwrap_or_default().to_owned()
}

fn truncate_text(text: &str) -> String {
    text.get(..text.floor_char_boundary(MAX_ABOUT_TEXT_BYTES)).unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: UnixMillis = UnixMillis::new(5);

    fn about(text: &str) -> AboutNote {
        let managed = ManagedClient {
            name: text.into(),
            version: text.into(),
            failed: Some(text.into()),
            ready: true,
        };
        let text = Some(text.to_owned());
        let of_beacon = BeaconClients { consensus: text.clone(), execution: text.clone() };
        AboutNote {
            clients: OperatorClients {
                beacon_nodes: vec![of_beacon; MAX_REPORTED_BEACON_NODES],
                signer: text.clone(),
                system: text.clone(),
                provider: text.clone(),
                country: text.clone(),
                managed: vec![managed; MAX_MANAGED_CLIENTS],
            },
            beacon_fingerprints: (0..)
                .map(NonZeroU32::new)
                .take(MAX_REPORTED_BEACON_NODES)
                .collect(),
            connection: text,
            wake: Some(WakeAddress {
                address: "m".repeat(MAX_WAKE_BYTES),
                utc_offset_minutes: -210,
            }),
            destroyed: vec![LockHash::new([7; 32]); MAX_GENERATIONS],
        }
    }

    #[test]
    fn facts_about_a_node_survive_a_round_trip() {
        for said in [AboutNote::default(), about("Teku")] {
            assert_eq!(AboutNote::read(&said.note(NOW)), Some(said));
        }
        assert!(AboutNote::default().note(NOW).body.is_empty(), "reports nothing");
    }

    #[test]
    fn long_facts_are_shortened_to_fit_into_a_note() {
        let long = about(&"é".repeat(5_000));
        let many = AboutNote {
            clients: OperatorClients {
                beacon_nodes: vec![BeaconClients::default(); 99],
                ..long.clients.clone()
            },
            ..long.clone()
        };
        assert!(long.note(NOW).body.len() <= 2 << 10, "{}", long.note(NOW).body.len());
        let read = AboutNote::read(&many.note(NOW)).unwrap();
        assert_eq!(read.clients.beacon_nodes.len(), MAX_REPORTED_BEACON_NODES);
        assert_eq!(read.clients.country, Some("é".repeat(MAX_ABOUT_TEXT_BYTES / 2)));
        assert_eq!(AboutNote::read(&Note { body: vec![0xff], ..long.note(NOW) }), None);
    }
}
