//! The messages in which operators make a split's trial signature, and vote for the epoch at which
//! a new split takes over.
//!
//! Source: hearth.md 17.

use std::collections::BTreeMap;

use hearth_types::{Epoch, OperatorIndex, Root, ShareIndex, Slot};
use prost::Message as _;

/// The protocol of these messages; request and response.
pub const TRIAL_PROTOCOL: &str = "/hearth/trial/1.0.0";

/// The length limit of a message. It fits the parts of seven operators, and 2,000 votes.
pub const TRIAL_FRAME_BYTES: usize = 128 << 10;

/// The epoch that the sender votes for as each split's takeover.
pub type TakeoverVotes = BTreeMap<Root, Epoch>;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct TrialRequest {
    pub votes: TakeoverVotes,
    /// `None` only exchanges votes.
    pub round: Option<TrialRound>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct TrialRound {
    pub split: Root,
    /// Empty in round 1. In round 2, the operators' messages of round 1.
    pub first_parts: BTreeMap<OperatorIndex, Vec<u8>>,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct TrialResponse {
    pub votes: TakeoverVotes,
    /// `None` if the sender didn't sign.
    pub parts: Option<TrialParts>,
}

/// A signer's message for one round. Nobody can check it alone.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct TrialParts {
    pub bytes: Vec<u8>,
    pub floors: Floors,
}

/// Which duties a signer sits out, by its own word. A floor is `None` while it has to rise, but no
/// beacon node has confirmed the clock. Every duty is then below it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Floors {
    /// It signs nothing before this epoch.
    pub epoch: Option<Epoch>,
    /// It only attests in a period that begins before this slot.
    pub period: Option<Slot>,
}

#[derive(Clone, prost::Message)]
struct RequestProto {
    #[prost(message, repeated, tag = "1")]
    votes: Vec<VoteProto>,
    #[prost(bytes = "vec", optional, tag = "2")]
    split: Option<Vec<u8>>,
    /// By share index.
    #[prost(btree_map = "uint32, bytes", tag = "3")]
    first_parts: BTreeMap<u32, Vec<u8>>,
}

#[derive(Clone, prost::Message)]
struct ResponseProto {
    #[prost(message, repeated, tag = "1")]
    votes: Vec<VoteProto>,
    #[prost(message, optional, tag = "2")]
    parts: Option<PartsProto>,
}

#[derive(Clone, prost::Message)]
struct VoteProto {
    #[prost(bytes = "vec", tag = "1")]
    split: Vec<u8>,
    #[prost(uint64, tag = "2")]
    epoch: u64,
}

#[derive(Clone, prost::Message)]
struct PartsProto {
    #[prost(bytes = "vec", tag = "1")]
    parts: Vec<u8>,
    #[prost(uint64, optional, tag = "2")]
    floor: Option<u64>,
    #[prost(uint64, optional, tag = "3")]
    period_floor: Option<u64>,
}

impl TrialRequest {
    pub fn encode(self) -> Vec<u8> {
        let mut proto = RequestProto { votes: encode_votes(self.votes), ..RequestProto::default() };
        if let Some(TrialRound { split, first_parts }) = self.round {
            proto.split = Some(split.as_bytes().to_vec());
            for (operator, parts) in first_parts {
                proto.first_parts.insert(operator.share().get().into(), parts);
            }
        }
        proto.encode_to_vec()
    }

    /// `None` if it's malformed.
    pub fn decode(frame: &[u8]) -> Option<Self> {
        let proto = RequestProto::decode(frame).ok()?;
        let votes = decode_votes(proto.votes)?;
        let Some(split) = proto.split else { return Some(Self { votes, round: None }) };

        let mut first_parts = BTreeMap::new();
        for (share, parts) in proto.first_parts {
            first_parts.insert(ShareIndex::new(share.try_into().ok()?)?.operator(), parts);
        }
        let split = Root::new(split.try_into().ok()?);
        Some(Self { votes, round: Some(TrialRound { split, first_parts }) })
    }
}

impl TrialResponse {
    pub fn encode(self) -> Vec<u8> {
        let parts = self.parts.map(|TrialParts { bytes, floors }| PartsProto {
            parts: bytes,
            floor: floors.epoch.map(Epoch::get),
            period_floor: floors.period.map(Slot::get),
        });
        ResponseProto { votes: encode_votes(self.votes), parts }.encode_to_vec()
    }

    /// `None` if it's malformed.
    pub fn decode(frame: &[u8]) -> Option<Self> {
        let proto = ResponseProto::decode(frame).ok()?;
        let parts = proto.parts.map(|proto| TrialParts {
            bytes: proto.parts,
            floors: Floors {
                epoch: proto.floor.map(Epoch::new),
                period: proto.period_floor.map(Slot::new),
            },
        });
        Some(Self { votes: decode_votes(proto.votes)?, parts })
    }
}

fn encode_votes(votes: TakeoverVotes) -> Vec<VoteProto> {
    let encode = |(split, epoch): (Root, Epoch)| VoteProto {
        split: split.as_bytes().to_vec(),
        epoch: epoch.get(),
    };
    votes.into_iter().map(encode).collect()
}

fn decode_votes(votes: Vec<VoteProto>) -> Option<TakeoverVotes> {
    let decode =
        |vote: VoteProto| Some((Root::new(vote.split.try_into().ok()?), Epoch::new(vote.epoch)));
    votes.into_iter().map(decode).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_have_fixed_bytes_and_malformed_ones_are_refused() {
        let split = Root::new([0xaa; 32]);
        let (votes, hash) = (TakeoverVotes::from([(split, Epoch::new(9))]), "aa".repeat(32));
        let first_parts = BTreeMap::from([(OperatorIndex::new(1).unwrap(), vec![7])]);

        let round = Some(TrialRound { split, first_parts });
        let request = TrialRequest { votes: votes.clone(), round };
        let bytes = request.clone().encode();
        assert_eq!(hex::encode(&bytes), format!("0a240a20{hash}10091220{hash}1a050802120107"));
        assert_eq!(TrialRequest::decode(&bytes), Some(request));
        assert_eq!(TrialRequest::decode(&[]), Some(TrialRequest::default()));

        let floors = Floors { epoch: Some(Epoch::new(4)), period: None };
        let response = TrialResponse { votes, parts: Some(TrialParts { bytes: vec![7], floors }) };
        let bytes = response.clone().encode();
        assert_eq!(hex::encode(&bytes), format!("0a240a20{hash}100912050a01071004"));
        assert_eq!(TrialResponse::decode(&bytes), Some(response));

        // A short hash, a vote without a split, and share index 0.
        for malformed in ["1201aa", "0a021009", &format!("1220{hash}1a03120107")] {
            assert_eq!(TrialRequest::decode(&hex::decode(malformed).unwrap()), None, "{malformed}");
        }
    }
}
