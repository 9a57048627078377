//! Requests that accept a split of a leanXMSS key, and sign with it.
//!
//! ```text
//! once a split   NewShareKey ─► the dealer ─► AcceptSplit ─► ReadTable… ─► FinishTable
//! every slot     Tick
//! every block    Reveal
//! every duty     consensus ─► Round1 ─► the other operators ─► Round2 ─► a Combiner
//! ```
//!
//! The node stores the replies of the first two in its [`SplitFolder`](hearth_signer::splits::SplitFolder).
//! A split is named by the hash of its description.

use std::collections::BTreeMap;

use hearth_signer::splits::{ShareKey, SplitRefusal, StoredSplit};
use hearth_slashing::SlashingDb;
use hearth_slashing::leaves::{LeafPermit, SplitTask, Standing};
use hearth_types::{ChainSpec, OperatorIndex, RandaoReveal, Root, Slot, UnixMillis};
use hearth_xmss::split::{CommitmentReader, SecondRound, SplitError};
use serde::{Deserialize, Serialize};

use crate::duty::store_decision;
use crate::split_state::OpenSplits;
use crate::{Decision, HexBytes, Perform, SignerError, SignerState};

/// Creates a key that a dealer can encrypt shares for.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct NewShareKey;

/// Takes a share from the dealer. Anyone can write a description, and its used leaves count for good.
/// So the owner must have confirmed its hash, and the node must have compared its validator, keys and
/// operators with the chain and the cluster.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct AcceptSplit {
    pub key: ShareKey,
    pub description: String,
    pub encrypted_share: HexBytes,
}

/// Hashes the next piece of a table. Offset 0 starts again, and abandons any other table. Keep the
/// pieces small, because duties wait for each.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct ReadTable {
    pub split: Root,
    pub offset: u64,
    pub piece: HexBytes,
}

/// Checks the table and the VRF cache against the description. The split can then sign.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct FinishTable {
    pub split: Root,
    pub vrf_cache: Option<HexBytes>,
}

/// Wipes a share whose file has been destroyed. The leaf record keeps its entries.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct ForgetSplit(pub Root);

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct ReadSplits;

/// Reply to [`ReadSplits`].
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SplitReport {
    /// Whether the signer has read each split's table.
    pub splits: BTreeMap<Root, bool>,
    pub standing: Standing,
    /// Why stored splits couldn't be opened.
    pub problems: Vec<String>,
}

/// Shows that the node is running. Send it in every slot while the signer has a split. Neither value
/// may come from a peer.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct Tick {
    pub now: UnixMillis,
    /// The head of a synced beacon node.
    pub head: Option<Slot>,
}

/// Computes a block's RANDAO reveal. The signer doesn't keep the VRF cache, which has 2.6 MB.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Reveal {
    pub split: Root,
    pub slot: Slot,
    pub vrf_cache: Option<HexBytes>,
}

/// Records the task's leaf and message. The reply has this operator's parts, for all the others.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Round1 {
    pub split: Root,
    pub task: SplitTask,
    pub now: UnixMillis,
    /// Goes into the signing history together with an attestation or a block.
    pub decision: Option<Decision>,
}

/// The same request again, with the other operators' parts of round 1.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Round2(pub Round1, pub Vec<(OperatorIndex, HexBytes)>);

type Reply<T> = Result<T, SplitRefusal>;

impl Perform for NewShareKey {
    type Reply = Reply<ShareKey>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        signer.with_splits(|splits, _, _| Ok(splits.keyring.new_share_key(&mut rand::rng())))
    }
}

impl Perform for AcceptSplit {
    type Reply = Reply<StoredSplit>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let Self { key, description, encrypted_share: HexBytes(share) } = self;
        signer.with_splits(|splits, _, spec| {
            splits.keyring.accept(&key, &description, &share, spec, &mut rand::rng())
        })
    }
}

impl Perform for ReadTable {
    type Reply = Reply<()>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let Self { split, offset, piece: HexBytes(piece) } = self;
        signer.with_splits(|splits, _, _| {
            let mut reader = match splits.table.take() {
                _ if offset == 0 => CommitmentReader::new(splits.keyring.description(split)?),
                Some((of, reader, read)) if (of, read) == (split, offset) => reader,
                _ => return Err(SplitError::Table.into()),
            };
            reader.update(&piece)?;
            splits.table = Some((split, reader, offset + piece.len() as u64));
            Ok(())
        })
    }
}

impl Perform for FinishTable {
    type Reply = Reply<()>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let Self { split, vrf_cache } = self;
        signer.with_splits(|OpenSplits { keyring, record, table, .. }, _, _| {
            let description = keyring.description(split)?;
            let (_, reader, _) = table.take().ok_or(SplitError::Table)?;
            let commitments = reader.finish(description)?;
            keyring.check_vrf(split, vrf_cache.as_ref().map(|cache| cache.0.as_slice()))?;

            record.set_commitments(split, description.record().key, Some(&commitments))?;
            keyring.set_commitments(split, &commitments)
        })
    }
}

impl Perform for ForgetSplit {
    type Reply = Reply<()>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        signer.with_splits(|OpenSplits { keyring, record, .. }, _, _| {
            let key = keyring.description(self.0)?.record().key;
            keyring.remove(self.0);
            Ok(record.set_commitments(self.0, key, None)?)
        })
    }
}

impl Perform for ReadSplits {
    type Reply = Reply<SplitReport>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        signer.with_splits(|OpenSplits { keyring, record, problems, .. }, _, _| {
            let splits = keyring.splits().collect();
            Ok(SplitReport { splits, standing: record.standing(), problems: problems.clone() })
        })
    }
}

impl Perform for Tick {
    type Reply = Reply<Standing>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        signer.with_splits(|splits, _, spec| Ok(splits.record.tick(spec, self.now, self.head)?))
    }
}

impl Perform for Reveal {
    type Reply = Reply<RandaoReveal>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let cache = self.vrf_cache.as_ref().map(|cache| cache.0.as_slice());
        signer.with_splits(|splits, _, _| splits.keyring.reveal(self.split, self.slot, cache))
    }
}

impl Round1 {
    fn permit(
        self,
        splits: &mut OpenSplits,
        history: &mut SlashingDb,
        spec: &ChainSpec,
    ) -> Reply<LeafPermit> {
        store_decision(history, self.decision);
        let description = splits.keyring.ready_description(self.split)?;
        Ok(splits.record.permit(history, spec, description, &self.task, self.now)?)
    }
}

impl Perform for Round1 {
    type Reply = Reply<HexBytes>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        signer.with_splits(|splits, history, spec| {
            let permit = self.permit(splits, history, spec)?;
            splits.keyring.round_1(permit).map(HexBytes)
        })
    }
}

impl Perform for Round2 {
    type Reply = Reply<SecondRound>;

    fn perform(self, signer: &mut SignerState) -> Result<Self::Reply, SignerError> {
        let Self(request, others) = self;
        let others = others.into_iter().map(|(operator, parts)| (operator, parts.0)).collect();
        signer.with_splits(|splits, history, spec| {
            let permit = request.permit(splits, history, spec)?;
            splits.keyring.round_2(permit, &others)
        })
    }
}
