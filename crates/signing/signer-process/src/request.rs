//! The list of all requests that a node can send to its signer.
//!
//! The `requests!` macro turns the list into [`AnyRequest`], the enum that travels over the pipe,
//! and dispatches each variant to its [`Perform`] implementation.

use serde::{Deserialize, Serialize};

use crate::{
    AcceptSplit, AnswerCeremony, Check, CloseGap, EndEpoch, Export, FinishTable, ForgetSplit, Hold,
    Import, NewShareKey, OpenHistory, OpenOperatorKey, OpenShares, Perform, Permit,
    ReadPeerHistory, ReadSplits, ReadTable, ReadValidatorPasts, RecordAgreements,
    RecoverSignatures, Resume, ResumeValidators, Reveal, Round1, Round2, SeeOnChain, SetRegistered,
    SetSourceBounds, Sign, SignAsOperator, SignFree, SignerError, SignerState, StopValidators,
    StoreGap, StorePeerSignatures, Summarize, Tick,
};

/// A request that can be sent to the signer.
pub trait Request: Perform + Into<AnyRequest> {}

impl<R: Perform + Into<AnyRequest>> Request for R {}

macro_rules! requests {
    ($($(#[$doc:meta])* $request:ident,)*) => {
        /// Any request, in the form in which it travels over the pipe.
        #[derive(Debug, Deserialize, Serialize)]
        pub enum AnyRequest {
            /// Closes the signing history and ends the signer.
            Close,
            $($(#[$doc])* $request($request),)*
        }

        $(impl From<$request> for AnyRequest {
            fn from(request: $request) -> Self {
                Self::$request(request)
            }
        })*

        impl AnyRequest {
            /// Performs the request and returns its reply as JSON, or `None` for `Close`.
            pub(crate) fn answer(
                self,
                signer: &mut SignerState,
            ) -> Result<Option<Vec<u8>>, SignerError> {
                match self {
                    Self::Close => Ok(None),
                    $(Self::$request(request) => {
                        let reply = request.perform(signer)?;
                        Ok(Some(serde_json::to_vec(&reply)?))
                    })*
                }
            }
        }
    };
}

requests! {
    /// Opens the key shares.
    OpenShares,
    /// Opens the signing history.
    OpenHistory,
    /// Signs the messages of a duty.
    Sign,
    /// Records the messages of a duty that an external validator client will sign.
    Permit,
    /// Checks messages without signing them.
    Check,
    /// Signs messages that cannot be slashed.
    SignFree,
    /// Prunes old messages from the signing history.
    EndEpoch,
    /// Lets signing resume after signatures may have gone missing from the history.
    #[serde(rename = "Trust")]
    CloseGap,
    /// Imports our own signatures that a peer had stored.
    #[serde(rename = "Recall")]
    RecoverSignatures,
    /// Resumes stopped validators.
    Resume,
    /// Compares on-chain attestations with the history, to detect a doppelganger.
    SeeOnChain,
    /// Stops validators that are registered with SSV.
    SetRegistered,
    /// Stops validators whose key has signed outside the cluster's splits.
    StopValidators,
    /// Reads what could help a peer rebuild its signing history.
    ReadPeerHistory,
    /// Stores signatures of peers.
    StorePeerSignatures,
    /// Summarizes the signing history.
    Summarize,
    /// Exports the signing history.
    Export,
    /// Imports an EIP-3076 interchange file.
    Import,
    /// Opens an SSV operator key.
    OpenOperatorKey,
    /// Replaces the set of key shares that an SSV operator holds.
    Hold,
    /// Stops signing, because another node may have used the SSV operator key.
    StoreGap,
    /// Reads what the node needs at startup to decide when it's safe to sign.
    ReadValidatorPasts,
    /// Sets the lowest source epoch that individual validators may attest with.
    SetSourceBounds,
    /// Records a committee's decisions, and attestations found in blocks.
    RecordAgreements,
    /// Resumes individual stopped validators.
    ResumeValidators,
    /// Signs a message to other SSV operators with the operator key.
    SignAsOperator,
    /// Takes a step in a key ceremony.
    AnswerCeremony,
    /// Creates a key for receiving shares of leanXMSS keys.
    NewShareKey,
    /// Takes such a share from its dealer.
    AcceptSplit,
    /// Hashes a piece of a split's table.
    ReadTable,
    /// Checks that table, and keeps its commitments.
    FinishTable,
    /// Wipes a split's share.
    ForgetSplit,
    /// Lists the splits, and what the signer sits out.
    ReadSplits,
    /// Tells the leaf record the time.
    Tick,
    /// Computes a RANDAO reveal with a split.
    Reveal,
    /// The first round of signing with a split.
    Round1,
    /// The second round.
    Round2,
}
