//! Consensus messages: decodes and checks those of peers, signs and encodes our own.
//!
//! Consensus uses QBFT. Here, a *vote* is one signed QBFT message of any type. A consensus message
//! holds the sender's vote, the votes that justify it, and the values whose hashes they name. `n`
//! is the number of operators.
//!
//! A node key signs the hash of a vote's deterministic encoding, without the signature. The hash
//! includes fields that this version doesn't know. So other operators' votes are stored and
//! forwarded in that encoding, with all their fields ([`Proof`]). Normal encoders already produce
//! it, so the bytes don't change.
//!
//! Source: obol-duties.md 5.1 to 5.3.

use std::collections::{BTreeMap, BTreeSet};

use hearth_crypto::k1::{self, InvalidNodeSignature, NodeKey, NodePublicKey};
use hearth_crypto::{Unverified, Verified, Verify};
use hearth_duties::{Proof, Round};
use hearth_obol_duties::{CheckedDraft, ConsensusDraft, ConsensusMessage, Digest, Value};
use hearth_qbft::{Message, MessageKind, Vote, VoteWithProof};
use hearth_types::{Duty, DutyKind, OperatorIndex, Slot};
use prost::Message as _;
use thiserror::Error;

use super::field::{Field, fields};
use super::hash::proto_hash;
use super::proto::{self, QbftConsensusMsg, QbftMsg};
use super::timing::{DutyGater, OutsideDutyWindow};
use super::value::{self, ValueRejection};
use super::{CONSENSUS_FRAME_BYTES, agrees_on, may_be_later};

/// Length limit of a signed vote. A normal one has about 150 bytes; the rest is reserved for later
/// versions. Without a limit, an operator could pad its votes until the justifications that quote
/// them exceed the frame size or exhaust memory.
const MAX_VOTE_BYTES: usize = 1_024;

/// Reason to reject a consensus message. The caller adds the peer that delivered it.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum ConsensusRejection {
    /// The message is longer than a frame.
    #[error("{bytes} bytes exceed the frame size")]
    TooLong {
        /// Length of the message.
        bytes: usize,
    },
    /// The bytes cannot be decoded.
    #[error("not a consensus message")]
    Undecodable,
    /// The vote is missing.
    #[error("the message is missing")]
    Missing,
    /// The vote of the sender breaks a rule.
    #[error("the message {0}")]
    Message(VoteRejection),
    /// The duty is outside its time window.
    #[error(transparent)]
    Untimely(#[from] OutsideDutyWindow),
    /// The message may be valid, but this version does not perform such duties.
    #[error("this version does not perform duty {0}")]
    NotPerformed(Duty),
    /// There are more than `2n` justifications.
    #[error("more than {most} justifications")]
    TooManyJustifications {
        /// Limit.
        most: usize,
    },
    /// There are more values than two per vote.
    #[error("more than {most} values")]
    TooManyValues {
        /// Limit.
        most: usize,
    },
    /// A justification breaks a rule.
    #[error("justification {position} {reason}")]
    Justification {
        /// Position of the justification, from 0.
        position: usize,
        /// Broken rule.
        reason: VoteRejection,
    },
    /// A justification is for another duty.
    #[error("justification {position} is about duty {duty}")]
    ForeignJustification {
        /// Position of the justification, from 0.
        position: usize,
        /// Duty of the justification.
        duty: Duty,
    },
    /// A value breaks a rule.
    #[error("value {position} is {reason}")]
    Value {
        /// Position of the value, from 0.
        position: usize,
        /// Broken rule.
        reason: ValueRejection,
    },
    /// A vote refers to a value that is not in the message.
    #[error("the value 0x{} is missing", hex::encode(.0.0))]
    ValueMissing(Digest),
}

impl ConsensusRejection {
    /// Whether an honest peer could have sent this message. That's the case if it arrived at the
    /// wrong time, if it's about a duty that only other versions perform, or if the problem is with
    /// a value. Peers repeat the leader's value without reading it, and a value appears to be
    /// missing if the peer hashes a different encoding of it.
    pub fn is_innocent(&self) -> bool {
        match self {
            Self::Untimely(_)
            | Self::NotPerformed(_)
            | Self::Value { .. }
            | Self::ValueMissing(_) => true,
            Self::Message(VoteRejection::DutyKind(kind)) => may_be_later(*kind),
            _ => false,
        }
    }
}

/// Reason to reject a signed vote.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum VoteRejection {
    /// The vote is too long.
    #[error("is longer than {MAX_VOTE_BYTES} bytes")]
    TooLong,
    /// The vote cannot be decoded.
    #[error("cannot be decoded")]
    Undecodable,
    /// The vote has no duty.
    #[error("has no duty")]
    NoDuty,
    /// The duty type does not exist.
    #[error("has the unknown duty type {0}")]
    DutyKind(i32),
    /// The message type does not exist.
    #[error("has the unknown type {0}")]
    Kind(i64),
    /// The round is not a positive number.
    #[error("has the invalid round {0}")]
    Round(i64),
    /// The prepared round is negative. Zero means none.
    #[error("has the invalid prepared round {0}")]
    PreparedRound(i64),
    /// The cluster has no operator at this position.
    #[error("is by the unknown operator position {0}")]
    Author(i64),
    /// The signature is malformed.
    #[error("of {author} has no valid signature: {reason}")]
    Signature {
        /// Claimed author.
        author: OperatorIndex,
        /// Problem with the signature.
        reason: InvalidNodeSignature,
    },
    /// The signature was made with another key.
    #[error("is not signed by its author, {author}")]
    ForeignSignature {
        /// Claimed author.
        author: OperatorIndex,
    },
}

/// Reason why our own message cannot be sent.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum DraftRejection {
    /// The message exceeds a limit of the protocol, so peers would drop it.
    #[error("{count} {what}, but peers accept at most {most}")]
    TooMuch {
        /// Kind of the items.
        what: &'static str,
        /// Number of items.
        count: usize,
        /// Limit of the protocol.
        most: usize,
    },
    /// The round number is too large for the message.
    #[error("round {0} is too large for the message")]
    Round(Round),
    /// The author is not in the cluster, or the key does not match.
    #[error("our own vote {0}")]
    Vote(VoteRejection),
}

/// A decision by a quorum of operators: the duty, and the hash of the decided value.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Agreement {
    pub(crate) duty: Duty,
    pub(crate) digest: Digest,
}

/// Reason why votes do not prove a decision.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub(crate) enum NoAgreement {
    #[error("a vote {0}")]
    Vote(#[from] VoteRejection),
    #[error("the votes do not commit to the same value")]
    Mixed,
    #[error("only {authors} of {quorum} needed operators committed to it")]
    TooFew { authors: usize, quorum: usize },
}

/// Decodes, checks, signs and encodes the consensus messages of a cluster.
#[derive(Clone, Debug)]
pub struct ConsensusCodec {
    operators: Vec<NodePublicKey>,
}

impl ConsensusCodec {
    /// Codec for the operators with these keys, in the order of the cluster definition.
    pub const fn new(operators: Vec<NodePublicKey>) -> Self {
        Self { operators }
    }

    /// Runs all checks on a received message that don't need the state of its consensus instance:
    /// its format, whether `gate` accepts its duty at this time, every signature, and that it
    /// contains all the values that its votes refer to. From Gloas on, a PREPARE or COMMIT may
    /// leave out its block.
    ///
    /// Costs at most `2n + 1` signature checks and one hash over the frame.
    pub fn decode(
        &self,
        frame: &[u8],
        gate: &DutyGater<'_>,
    ) -> Result<Verified<ConsensusMessage>, ConsensusRejection> {
        self.decode_with_known(frame, gate, |_, _| None)
    }

    /// Same result as [`Self::decode`], but skips hashing a value that we already have. `known`
    /// looks such a value up by duty and digest.
    ///
    /// Most messages carry their whole value. For a block with blobs, hashing is most of the work.
    pub fn decode_with_known<'a>(
        &self,
        frame: &[u8],
        gate: &DutyGater<'_>,
        known: impl FnOnce(Duty, Digest) -> Option<&'a Value>,
    ) -> Result<Verified<ConsensusMessage>, ConsensusRejection> {
        if frame.len() > CONSENSUS_FRAME_BYTES {
            return Err(ConsensusRejection::TooLong { bytes: frame.len() });
        }
        let max_justifications = 2 * self.operators.len();
        let Parts { message, justifications, values } = Parts::read(frame, max_justifications)?;

        let message = self.parse_vote(message).map_err(ConsensusRejection::Message)?;
        gate.admit_consensus(message.duty)?;
        // Preferences have a consensus from Izar on.
        if !agrees_on(message.duty.kind) && message.duty.kind != DutyKind::ProposerPreferences {
            return Err(ConsensusRejection::NotPerformed(message.duty));
        }
        let message = self.verify(message).map_err(ConsensusRejection::Message)?;

        // Check each justification in the same way.
        let mut verified_justifications = Vec::with_capacity(justifications.len());
        for (position, vote) in justifications.into_iter().enumerate() {
            let reject = |reason| ConsensusRejection::Justification { position, reason };
            let vote = self.parse_vote(vote).map_err(reject)?;
            if vote.duty != message.duty {
                return Err(ConsensusRejection::ForeignJustification { position, duty: vote.duty });
            }
            verified_justifications.push(self.verify(vote).map_err(reject)?);
        }

        // Decode and hash the values.
        let Vote { kind, value, prepared_value, .. } = message.signed.vote;
        let known = value.or(prepared_value).and_then(|digest| known(message.duty, digest));
        let mut by_digest = BTreeMap::new();
        for (position, any) in values.into_iter().enumerate() {
            let value = value::unwrap(message.duty.kind, any, known)
                .map_err(|reason| ConsensusRejection::Value { position, reason })?;
            by_digest.insert(value.digest, value);
        }

        // Every value that a vote refers to must be there. Any other values are dropped.
        let may_omit_value = message.duty.kind == DutyKind::Proposer
            && gate.spec().is_gloas(message.duty.slot)
            && matches!(kind, MessageKind::Prepare | MessageKind::Commit);
        let mut referenced = BTreeMap::new();
        let votes = std::iter::once(&message)
            .chain(&verified_justifications)
            .map(|parsed| &parsed.signed.vote);
        for digest in votes.flat_map(|vote| [vote.value, vote.prepared_value]).flatten() {
            if let Some(value) = by_digest.get(&digest) {
                referenced.insert(digest, value.clone());
            } else if !may_omit_value {
                return Err(ConsensusRejection::ValueMissing(digest));
            }
        }

        let justification =
            verified_justifications.into_iter().map(|parsed| parsed.into_inner().signed).collect();
        let values = referenced.into_values().collect();
        Ok(message.map(|parsed| ConsensusMessage {
            duty: parsed.duty,
            message: Message { signed: parsed.signed, justification },
            values,
        }))
    }

    /// Checks that a quorum of operators committed to the same value in the same round, and returns
    /// it.
    ///
    /// Errors: [`NoAgreement`].
    pub(crate) fn read_agreement(
        &self,
        commits: &[Vec<u8>],
        quorum: usize,
    ) -> Result<Agreement, NoAgreement> {
        let mut agreement = None;
        let mut authors = BTreeSet::new();
        if commits.len() > self.operators.len() {
            return Err(NoAgreement::Mixed);
        }

        for bytes in commits {
            let SignedVote { duty, signed: VoteWithProof { vote, .. }, .. } =
                self.verify(self.parse_vote(bytes)?)?.into_inner();
            let (MessageKind::Commit, Some(digest)) = (vote.kind, vote.value) else {
                return Err(NoAgreement::Mixed);
            };

            // The first vote sets what all the others must match.
            let committed = (duty, vote.round, digest);
            if committed != *agreement.get_or_insert(committed) {
                return Err(NoAgreement::Mixed);
            }
            authors.insert(vote.from);
        }

        match agreement {
            Some((duty, _, digest)) if authors.len() >= quorum => Ok(Agreement { duty, digest }),
            _ => Err(NoAgreement::TooFew { authors: authors.len(), quorum }),
        }
    }

    /// Signs our own message. Returns the bytes for the peers and the checked message for
    /// ourselves.
    ///
    /// The justifications were checked when they arrived. The key is compared with the author's, so
    /// a node with a wrong key fails at its first vote.
    ///
    /// Errors: [`DraftRejection`] if peers would drop the message.
    pub fn encode(
        &self,
        checked_draft: &CheckedDraft,
        key: &NodeKey,
    ) -> Result<(Vec<u8>, Verified<ConsensusMessage>), DraftRejection> {
        let ConsensusDraft { duty, draft, values } = checked_draft.draft();
        let justification = &draft.justification;
        for (what, count, most) in [
            ("justifications", justification.len(), 2 * self.operators.len()),
            ("values", values.len(), max_values(justification.len())),
        ] {
            if count > most {
                return Err(DraftRejection::TooMuch { what, count, most });
            }
        }

        // Decoding our own vote again puts it through the same checks as a peer's.
        let vote = sign(*duty, &draft.vote, key)?;
        let parsed = self.parse_vote(&vote).map_err(DraftRejection::Vote)?;
        let own = SignedVote { signer: Some(key.public()), ..parsed };
        let message = self.verify(own).map_err(DraftRejection::Vote)?;

        let message = message.map(|parsed| ConsensusMessage {
            duty: parsed.duty,
            message: Message { signed: parsed.signed, justification: justification.clone() },
            values: values.clone(),
        });

        let bytes = Self::encode_signed(&message);
        if bytes.len() > CONSENSUS_FRAME_BYTES {
            let count = bytes.len();
            let most = CONSENSUS_FRAME_BYTES;
            return Err(DraftRejection::TooMuch { what: "bytes", count, most });
        }
        Ok((bytes, message))
    }

    /// Encodes a message that already has its signature.
    pub fn encode_signed(signed: &ConsensusMessage) -> Vec<u8> {
        let ConsensusMessage { duty, message, values } = signed;
        QbftConsensusMsg {
            msg: message.signed.proof.0.to_vec(),
            justification: message.justification.iter().map(|vote| vote.proof.0.to_vec()).collect(),
            values: values.iter().map(|value| value::wrap(duty.kind, value)).collect(),
        }
        .encode_to_vec()
    }

    /// Decodes a signed vote and checks everything except its signature.
    fn parse_vote(&self, bytes: &[u8]) -> Result<SignedVote, VoteRejection> {
        let RawVote { fields, duty, unknown } = RawVote::read(bytes)?;
        let kind = read_kind(fields.kind).ok_or(VoteRejection::Kind(fields.kind))?;
        let duty_kind = DutyKind::from_number(duty.kind.into())
            .map_err(|_| VoteRejection::DutyKind(duty.kind))?;

        let from = u8::try_from(fields.peer_idx)
            .ok()
            .filter(|position| usize::from(*position) < self.operators.len())
            .and_then(OperatorIndex::new)
            .ok_or(VoteRejection::Author(fields.peer_idx))?;

        let round = u64::try_from(fields.round).ok().and_then(Round::new);
        let round = round.ok_or(VoteRejection::Round(fields.round))?;
        // `Round::new` turns 0 into `None`, which means that nothing was prepared.
        let prepared_round = u64::try_from(fields.prepared_round).map(Round::new);
        let prepared_round =
            prepared_round.map_err(|_| VoteRejection::PreparedRound(fields.prepared_round))?;

        let vote = Vote {
            kind,
            from,
            round,
            value: read_hash(&fields.value_hash),
            prepared_round,
            prepared_value: read_hash(&fields.prepared_value_hash),
        };
        let proof = Proof([fields.encode_to_vec(), unknown.clone()].concat().into());
        let signature = fields.signature.clone();
        Ok(SignedVote {
            duty: Duty { slot: Slot::new(duty.slot), kind: duty_kind },
            signed: VoteWithProof { vote, proof },
            digest: signed_digest(fields, &unknown),
            signature,
            signer: None,
        })
    }

    /// Checks that the vote is signed by the operator that it names as its author.
    fn verify(&self, parsed: SignedVote) -> Result<Verified<SignedVote>, VoteRejection> {
        Unverified::new(parsed).verify(&self.operators)
    }
}

/// Parts of a received message, counted before they are decoded.
struct Parts<'a> {
    message: &'a [u8],
    justifications: Vec<&'a [u8]>,
    values: Vec<&'a [u8]>,
}

impl<'a> Parts<'a> {
    fn read(frame: &'a [u8], max_justifications: usize) -> Result<Self, ConsensusRejection> {
        let mut message = None;
        let mut justifications = Vec::new();
        let mut values = Vec::new();
        for field in fields(frame) {
            let Field { number, payload, .. } =
                field.map_err(|_| ConsensusRejection::Undecodable)?;
            // These are the field numbers of `QbftConsensusMsg`.
            match (number, payload) {
                (1, Some(vote)) if message.is_none() => message = Some(vote),
                (2, Some(vote)) => justifications.push(vote),
                (3, Some(value)) => values.push(value),
                (1..=3, _) => return Err(ConsensusRejection::Undecodable),
                // Fields of later versions.
                _ => {}
            }
            if justifications.len() > max_justifications {
                return Err(ConsensusRejection::TooManyJustifications { most: max_justifications });
            }
            // Values may precede the justifications, so the exact limit is checked after the loop.
            if values.len() > max_values(max_justifications) {
                return Err(ConsensusRejection::TooManyValues {
                    most: max_values(max_justifications),
                });
            }
        }

        let most = max_values(justifications.len());
        if values.len() > most {
            return Err(ConsensusRejection::TooManyValues { most });
        }
        Ok(Self { message: message.ok_or(ConsensusRejection::Missing)?, justifications, values })
    }
}

/// Every vote refers to at most two values.
const fn max_values(justifications: usize) -> usize {
    2 * (justifications + 1)
}

/// Received vote with its known fields in deterministic form.
struct RawVote {
    fields: QbftMsg,
    duty: proto::Duty,
    /// The raw bytes of all fields that this version doesn't know, in their original order.
    unknown: Vec<u8>,
}

impl RawVote {
    fn read(bytes: &[u8]) -> Result<Self, VoteRejection> {
        if bytes.len() > MAX_VOTE_BYTES {
            return Err(VoteRejection::TooLong);
        }
        let reject = |_| VoteRejection::Undecodable;
        let mut known = QbftMsg::decode(bytes).map_err(|_| VoteRejection::Undecodable)?;

        // Find the duty (field 2 of `QbftMsg`), and collect the unknown fields.
        let mut duty = None;
        let mut unknown = Vec::new();
        for field in fields(bytes) {
            match field.map_err(reject)? {
                Field { number: 2, payload: Some(payload), .. } if duty.is_none() => {
                    duty = Some(payload)
                }
                // Two duty fields would have to be merged, but no encoder writes two.
                Field { number: 2, .. } => return Err(VoteRejection::Undecodable),
                // The other known fields, which are decoded above.
                Field { number: 1 | 3 | 4 | 6 | 8 | 11 | 12, .. } => {}
                Field { raw, .. } => unknown.extend_from_slice(raw),
            }
        }

        // Re-encode the duty in the same way: its slot (1) and type (2), then any unknown fields.
        let bytes = duty.ok_or(VoteRejection::NoDuty)?;
        let duty = proto::Duty::decode(bytes).map_err(|_| VoteRejection::Undecodable)?;
        let mut deterministic = duty.encode_to_vec();
        for field in fields(bytes) {
            match field.map_err(reject)? {
                Field { number: 1 | 2, .. } => {}
                Field { raw, .. } => deterministic.extend_from_slice(raw),
            }
        }
        known.duty = Some(deterministic);
        Ok(Self { fields: known, duty, unknown })
    }
}

/// Well-formed vote with its claimed author.
struct SignedVote {
    duty: Duty,
    signed: VoteWithProof<Digest, Proof>,
    /// The hash that `signature` signs.
    digest: [u8; 32],
    signature: Vec<u8>,
    /// Our own key, if we signed this vote. Otherwise the signer must be recovered from the
    /// signature, which is slow.
    signer: Option<NodePublicKey>,
}

impl Verify for SignedVote {
    /// Node keys of the operators, by position.
    type Context = [NodePublicKey];
    type Error = VoteRejection;

    fn check(&self, operators: &[NodePublicKey]) -> Result<(), VoteRejection> {
        let author = self.signed.vote.from;
        let signer = match self.signer {
            Some(own) => own,
            None => k1::recover(&self.digest, &self.signature)
                .map_err(|reason| VoteRejection::Signature { author, reason })?,
        };
        match operators.get(author.position()) {
            Some(key) if *key == signer => Ok(()),
            _ => Err(VoteRejection::ForeignSignature { author }),
        }
    }
}

/// Digest that a node key signs: the hash of the vote without its signature, with unknown fields
/// last.
fn signed_digest(mut fields: QbftMsg, unknown: &[u8]) -> [u8; 32] {
    fields.signature = Vec::new();
    let mut content = fields.encode_to_vec();
    content.extend_from_slice(unknown);
    proto_hash(&content)
}

/// Encodes a vote and signs it with the node key.
pub(super) fn sign(
    duty: Duty,
    vote: &Vote<Digest>,
    key: &NodeKey,
) -> Result<Vec<u8>, DraftRejection> {
    let number =
        |round: Round| i64::try_from(round.get()).map_err(|_| DraftRejection::Round(round));
    let hash = |digest: Option<Digest>| digest.map_or([0; 32], |digest| digest.0).to_vec();
    let duty = proto::Duty { slot: duty.slot.get(), kind: duty.kind.number().into() };

    let mut fields = QbftMsg {
        kind: write_kind(vote.kind),
        duty: Some(duty.encode_to_vec()),
        peer_idx: u8::from(vote.from).into(),
        round: number(vote.round)?,
        prepared_round: vote.prepared_round.map_or(Ok(0), number)?,
        signature: Vec::new(),
        value_hash: hash(vote.value),
        prepared_value_hash: hash(vote.prepared_value),
    };
    fields.signature = key.sign(&signed_digest(fields.clone(), &[])).to_vec();
    Ok(fields.encode_to_vec())
}

/// Decodes a value's hash. All zeros, or any length other than 32 bytes, means that there's no
/// value.
fn read_hash(bytes: &[u8]) -> Option<Digest> {
    bytes.try_into().ok().filter(|hash| *hash != [0; 32]).map(Digest)
}

fn read_kind(number: i64) -> Option<MessageKind> {
    [
        MessageKind::PrePrepare,
        MessageKind::Prepare,
        MessageKind::Commit,
        MessageKind::RoundChange,
        MessageKind::Decided,
    ]
    .into_iter()
    .find(|kind| write_kind(*kind) == number)
}

const fn write_kind(kind: MessageKind) -> i64 {
    match kind {
        MessageKind::PrePrepare => 1,
        MessageKind::Prepare => 2,
        MessageKind::Commit => 3,
        MessageKind::RoundChange => 4,
        MessageKind::Decided => 5,
    }
}
