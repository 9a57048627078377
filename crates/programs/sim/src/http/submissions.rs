//! Reads the lists of signed messages that exist on both sides of Izar. From the fork on, they may
//! also come in SSZ.

use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use hearth_types::{
    PayloadAttestationMessage, ProposerPreferences, SignedObject, SingleAttestation, Slot,
    ValidatorSignature,
};
use serde::de::DeserializeOwned;

use super::{outcome, refuse};
use crate::chain::{Chain, Rejection};

pub(super) trait Submission: DeserializeOwned {
    fn slot(&self) -> Slot;

    /// Decodes a list with Izar's signatures.
    fn list_from_ssz(bytes: &[u8]) -> Option<Vec<Self>>;
}

macro_rules! submission {
    ($type:ty, $($slot:ident).+) => {
        impl Submission for $type {
            fn slot(&self) -> Slot {
                self.$($slot).+
            }

            fn list_from_ssz(bytes: &[u8]) -> Option<Vec<Self>> {
                bytes.chunks(Self::izar_ssz_len()).map(Self::from_ssz).collect()
            }
        }
    };
}

submission!(SingleAttestation<ValidatorSignature>, data.slot);
submission!(PayloadAttestationMessage<ValidatorSignature>, data.slot);
submission!(SignedObject<ProposerPreferences, ValidatorSignature>, message.proposal_slot);

/// Passes each message in a request's body to `accept`, and responds with those that it rejects.
pub(super) fn submit_each<T: Submission>(
    chain: &mut Chain,
    headers: &HeaderMap,
    body: &[u8],
    mut accept: impl FnMut(&mut Chain, T) -> Result<(), Rejection>,
) -> Response {
    let is_ssz = headers.get(CONTENT_TYPE).is_some_and(|kind| kind == "application/octet-stream");
    let list = if is_ssz { T::list_from_ssz(body) } else { serde_json::from_slice(body).ok() };
    let Some(list) = list else {
        return refuse(StatusCode::BAD_REQUEST, "the body is not a list of such messages");
    };

    if let Some(refusal) = refuse_other_fork(chain, headers, list.iter().map(T::slot)) {
        return refusal;
    }
    outcome(list.into_iter().map(|message| accept(chain, message)))
}

/// Refuses a request whose `Eth-Consensus-Version` names another fork than that of its `slots` from
/// Gloas on. From Izar on, that header is required.
pub(super) fn refuse_other_fork(
    chain: &Chain,
    headers: &HeaderMap,
    slots: impl IntoIterator<Item = Slot>,
) -> Option<Response> {
    let spec = chain.spec();
    let is_other = |slot| match headers.get("eth-consensus-version") {
        Some(named) => spec.is_gloas(slot) && named != spec.payload_fork_at(slot).as_str(),
        None => chain.is_izar(slot),
    };
    let reason = "header Eth-Consensus-Version doesn't name the fork";
    slots.into_iter().any(is_other).then(|| refuse(StatusCode::BAD_REQUEST, reason))
}
