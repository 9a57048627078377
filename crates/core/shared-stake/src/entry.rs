//! The messages that the members of a shared stake send each other. Nothing in them has been
//! verified yet.
//!
//! - A *trial* is a signed test message that proves control of a wallet.
//! - An *entry* is a proposed Safe transaction together with signatures.
//! - A *note* bundles a node's trials and entries for its peers.
//!
//! Members can also exchange trials and entries by hand, as text in a chat.

use std::fmt;

use hearth_types::{ExecutionAddress, Wei};
use serde::{Deserialize, Serialize};

use crate::cluster::{NodeId, Recover};
use crate::codec::{self, Codec, codec_of_fields};
use crate::proposal::Proposal;
use crate::transaction::{SafeId, SafeTransaction, Signature};

/// The maximum size of an encoded [`Note`].
pub const MAX_NOTE_BYTES: usize = 4 << 10;
/// The prefix that identifies an [`Entry`] in pasted text.
pub(crate) const ENTRY_MARK: &str = "hearth-proposal:";
/// The prefix that identifies a [`Trial`] in pasted text.
pub(crate) const TRIAL_MARK: &str = "hearth-trial:";

/// A wallet's signature of [`SafeTransaction::trial`]. `Display` gives the text to paste in a chat.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Trial {
    /// The node that the test message names.
    pub node: NodeId,
    pub signature: Signature,
}
codec_of_fields!(Trial: node, signature);

impl Trial {
    /// Recovers the wallet that signed this trial.
    pub fn wallet(&self, safe: SafeId, recover: Recover) -> Option<ExecutionAddress> {
        let digest = SafeTransaction::trial(safe, self.node).hash();
        recover(digest.as_bytes(), self.signature.as_bytes())
    }
}

impl fmt::Display for Trial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&codec::to_text(TRIAL_MARK, self))
    }
}

/// A proposal with signatures. `Display` gives the text to paste in a chat.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Entry {
    pub proposal: Proposal,
    pub signatures: Vec<Signature>,
    /// If the proposal replaces a wallet, the new wallet's trial.
    pub trial: Option<Trial>,
}
codec_of_fields!(Entry: proposal, signatures, trial);

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&codec::to_text(ENTRY_MARK, self))
    }
}

/// Everything that one node tells its peers about the shared stake.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Note {
    /// The trials that were signed at the sending node: at most one by its member's wallet, and one
    /// by a wallet that is meant to replace a member's.
    pub trials: Vec<Trial>,
    /// The open proposals that the sender's member has signed.
    pub entries: Vec<Entry>,
    /// The most recently executed proposals, newest first. They need no signatures, because the
    /// receiver compares each one's hash with the Safe's execution logs.
    pub executed: Vec<Proposal>,
    /// What the sender's member still owes, after their finalized payments and their claim. Missing
    /// in notes that were signed before version 0.3.0.
    pub still_owed: Option<Wei>,
}

impl Codec for Note {
    fn write(&self, bytes: &mut Vec<u8>) {
        self.trials.write(bytes);
        self.entries.write(bytes);
        self.executed.write(bytes);
        if let Some(wei) = self.still_owed {
            wei.write(bytes);
        }
    }

    fn read(bytes: &mut &[u8]) -> Option<Self> {
        Some(Self {
            trials: Codec::read(bytes)?,
            entries: Codec::read(bytes)?,
            executed: Codec::read(bytes)?,
            still_owed: Wei::read(bytes),
        })
    }
}

impl Note {
    pub fn to_bytes(&self) -> Vec<u8> {
        codec::encode(self)
    }

    /// Decodes a note. Trailing bytes are ignored, so that a later version can append fields.
    pub fn from_bytes(mut bytes: &[u8]) -> Option<Self> {
        if bytes.len() > MAX_NOTE_BYTES { None } else { Self::read(&mut bytes) }
    }
}
