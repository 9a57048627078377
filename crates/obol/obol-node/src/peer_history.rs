//! Lets a node recover its signing history from the other operators.
//!
//! Every node stores proofs of its peers' signatures and of the cluster's decisions. A node that
//! starts asks its peers for them, and verifies each proof, so a peer can't make one up. This
//! module builds the proofs, queries and replies, and verifies replies.
//!
//! Nodes and simulations both use it. [`hearth_slashing::SigningGate`] decides when signing
//! resumes, by the rules in `docs/internals/slashing-protection.md`.

use std::collections::{BTreeMap, BTreeSet};

use hearth_obol::wire::ConsensusCodec;
use hearth_obol::wire::signing_history::{
    RecalledMessage, SigningHistoryQuery, SigningHistoryReply, encode_decision,
    encode_peer_signatures, read_decision, read_peer_signatures,
};
use hearth_obol_duties::{Cluster, DecisionProof, PeerSignature};
use hearth_signer_process::{Decision, HexBytes, PeerHistory, ReadPeerHistory, read_peer_history};
use hearth_slashing::{
    Agreements, PROOF_RETENTION_SLOTS, SignedAttestation, SignedBlock, SigningHistory, SlashingDb,
    StorageError,
};
use hearth_types::{ChainSpec, Duty, Epoch, ShareIndex, Slot};

/// How many proofs of each kind (signatures and decisions) we read from a reply. A peer stores at
/// most one attestation and one block for each slot that it retains, hence the factor of two.
const MAX_PROOFS: usize = 2 * PROOF_RETENTION_SLOTS as usize;

/// What [`verify_history_reply`] needs to check the proofs in a reply.
#[derive(Clone, Copy, Debug)]
pub struct HistoryVerifier<'a> {
    pub spec: &'a ChainSpec,
    /// The cluster, whose `me` is the operator that sent the query.
    pub cluster: &'a Cluster,
    /// Verifies the operators' signatures on consensus messages.
    pub codec: &'a ConsensusCodec,
}

/// A peer's reply, reduced to what it has proved.
#[derive(Clone, Debug, Default)]
pub struct VerifiedReply {
    /// The epoch since which that operator has been storing its peers' signatures, by its own
    /// account.
    pub storing_since: Epoch,
    /// Whether that operator says that its own signing history is complete.
    pub is_history_complete: bool,
    /// The attestations and blocks that our key shares have signed, for each validator.
    pub own_signatures: Vec<SigningHistory>,
    /// The attestations and blocks that the cluster has decided on in consensus.
    pub decisions: Agreements,
    /// Number of invalid proofs.
    pub invalid_proofs: usize,
}

/// Encodes the proof of a decision, which the signer stores along with our signatures.
pub(crate) fn encode_proof(proof: &DecisionProof) -> Decision {
    Decision { duty: proof.duty, proof: HexBytes(encode_decision(proof)) }
}

/// Encodes the peers' signatures as proofs to store, with one proof for each duty and key share.
pub fn proofs_to_store(
    cluster: &Cluster,
    seen: &[PeerSignature],
) -> BTreeMap<Duty, Vec<(ShareIndex, Vec<u8>)>> {
    let mut by_share = BTreeMap::<(Duty, ShareIndex), Vec<&PeerSignature>>::new();
    for signature in seen {
        by_share.entry((signature.duty, signature.share)).or_default().push(signature);
    }

    let mut proofs_by_duty = BTreeMap::<_, Vec<_>>::new();
    for ((duty, share), seen) in by_share {
        if let Some(proof) = encode_peer_signatures(cluster, &seen) {
            proofs_by_duty.entry(duty).or_default().push((share, proof));
        }
    }
    proofs_by_duty
}

/// Encodes a query for our signatures and the cluster's decisions after a slot.
pub(crate) fn encode_history_query(after: Slot) -> Vec<u8> {
    SigningHistoryQuery { after: after.get() }.write()
}

/// Turns a peer's query into a request for the signer to read the signatures of `share`. A
/// malformed query asks for everything.
pub(crate) fn decode_history_query(share: ShareIndex, query: &[u8]) -> ReadPeerHistory {
    let after = Slot::new(SigningHistoryQuery::read(query).unwrap_or_default().after);
    ReadPeerHistory { share, after }
}

/// Encodes a reply. `is_history_complete` says whether our own signing history is complete.
pub(crate) fn encode_history_reply(
    PeerHistory { watching, seen, agreed }: PeerHistory,
    is_history_complete: bool,
) -> Vec<u8> {
    let to_bytes = |proofs: Vec<HexBytes>| -> Vec<Vec<u8>> {
        proofs.into_iter().map(|proof| proof.0).collect()
    };
    // If we have never stored our peers' signatures, the far future says that we cover no epoch.
    let watching = watching.map_or(u64::MAX, Epoch::get);
    SigningHistoryReply {
        watching,
        seen: to_bytes(seen),
        agreed: to_bytes(agreed),
        certain: is_history_complete,
    }
    .write()
}

/// Builds the reply to a query from the operator with share `to`, just as a node would. This is for
/// simulations.
///
/// Errors: [`StorageError`] when the signing history cannot be read.
pub fn answer_history_query(
    db: &SlashingDb,
    to: ShareIndex,
    query: &[u8],
    is_history_complete: bool,
) -> Result<Vec<u8>, StorageError> {
    Ok(encode_history_reply(
        read_peer_history(db, decode_history_query(to, query))?,
        is_history_complete,
    ))
}

/// Decodes a reply and verifies its proofs. Invalid proofs are counted and skipped. Returns `None`
/// if the reply is malformed.
///
/// Costs one pairing for each slot in which this node signed, and a quorum of signature checks for
/// each slot in which the cluster decided.
pub fn verify_history_reply(bytes: &[u8], verifier: HistoryVerifier<'_>) -> Option<VerifiedReply> {
    let HistoryVerifier { spec, cluster, codec } = verifier;
    let reply = SigningHistoryReply::read(bytes)?;
    let mut invalid_proofs = 0;

    // What our own key shares have signed.
    let mut signed = BTreeMap::new();
    for proof in distinct_proofs(&reply.seen) {
        let Ok(messages) = read_peer_signatures(proof, (spec, cluster, cluster.me.share())) else {
            invalid_proofs += 1;
            continue;
        };
        for (pubkey, message) in messages {
            let history = signed.entry(pubkey).or_insert_with(|| SigningHistory {
                pubkey,
                signed_blocks: Vec::new(),
                signed_attestations: Vec::new(),
            });
            match message {
                RecalledMessage::Vote(vote) => {
                    history.signed_attestations.push(SignedAttestation::from(vote))
                }
                RecalledMessage::Block(slot, signing_root) => {
                    history.signed_blocks.push(SignedBlock { slot, signing_root });
                }
            }
        }
    }

    // What the cluster has decided.
    let mut agreed = Agreements::default();
    for proof in distinct_proofs(&reply.agreed) {
        let Ok(messages) = read_decision(proof, (spec, cluster, codec)) else {
            invalid_proofs += 1;
            continue;
        };
        for (validator, message) in messages {
            match message {
                RecalledMessage::Vote(vote) => agreed.votes.push((validator, vote)),
                RecalledMessage::Block(slot, _) => agreed.blocks.push((validator, slot)),
            }
        }
    }

    Some(VerifiedReply {
        storing_since: Epoch::new(reply.watching),
        is_history_complete: reply.certain,
        own_signatures: signed.into_values().collect(),
        decisions: agreed,
        invalid_proofs,
    })
}

/// Takes the first [`MAX_PROOFS`] proofs, and removes duplicates.
fn distinct_proofs(proofs: &[Vec<u8>]) -> impl Iterator<Item = &Vec<u8>> {
    proofs.iter().take(MAX_PROOFS).collect::<BTreeSet<_>>().into_iter()
}
