//! Proof of equivocation: two conflicting messages from one operator for the same duty.

use std::sync::Arc;

use hearth_types::{AttestationData, ShareIndex, SignatureBytes, SigningRoot, ValidatorPubkey};

/// Two conflicting messages of one operator for one duty. Anyone with the public keys of the
/// cluster lock can verify them.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Equivocation {
    /// Two consensus votes of one type in one round. Their signatures are verified.
    Votes {
        /// First vote, as its author encoded and signed it.
        first: Proof,
        /// Second vote.
        second: Proof,
    },
    /// Partial signatures of two attestations. **Not checked**: any peer can send invalid
    /// signatures.
    Partials {
        /// The validator.
        validator: ValidatorPubkey,
        /// The signing share.
        share: ShareIndex,
        /// First attestation.
        first: Box<SignedData>,
        /// Second attestation.
        second: Box<SignedData>,
    },
}

/// An attestation and its alleged signature.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct SignedData {
    /// The attestation data.
    pub data: AttestationData,
    /// Its signing root, for the fork of that slot.
    pub root: SigningRoot,
    /// The partial signature.
    pub signature: SignatureBytes,
}

/// A signed consensus vote, in the exact bytes that its author encoded. When a vote is quoted to
/// justify another message, these bytes are passed on unchanged.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Proof(pub Arc<[u8]>);
