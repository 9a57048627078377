//! The JSON messages in a key generation run: bundles of deals, and complaints.
//!
//! In a run, each *dealer* picks a polynomial and sends every other receiver a *deal*, which is an
//! encrypted share of it. A dealer's deals and its commitments to the polynomial form a *bundle*.
//! Messages refer to an operator by its *position*, which is its operator ID minus one.
//!
//! Source: ssv-keyshares.md 7.2.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hearth_crypto::{PublicKey, Signature};
use hearth_dkg::pedersen::{Deal, Session};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// One dealer's bundle. Parsing only checks its format, and `Run::check` verifies the content.
pub(super) struct Bundle {
    /// The dealer's position.
    pub(super) dealer: u32,
    /// The deals, sorted by the position of their receivers.
    pub(super) deals: Vec<Deal>,
    /// The commitments to the polynomial's coefficients, starting with the secret.
    pub(super) public: Vec<PublicKey>,
    pub(super) session: Session,
    pub(super) signature: Signature,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct JsonBundle {
    deal: JsonDeals,
    public: Option<Vec<String>>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct JsonDeals {
    dealer_index: u32,
    deals: Option<Vec<JsonDeal>>,
    /// Always null. The commitments are outside of this object.
    #[serde(default)]
    public: Value,
    #[serde(rename = "SessionID")]
    session_id: Option<String>,
    signature: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct JsonDeal {
    share_index: u32,
    encrypted_share: String,
}

/// An operator's responses to the deals. One with a `status` of `false` is a complaint.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct JsonResponses {
    responses: Option<Vec<JsonResponse>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct JsonResponse {
    dealer_index: u32,
    status: bool,
}

impl Bundle {
    /// Parses a bundle. Returns `None` if it's malformed.
    pub(super) fn parse(json: &[u8]) -> Option<Self> {
        let JsonBundle {
            deal: JsonDeals { dealer_index, deals, session_id, signature, .. },
            public,
        } = serde_json::from_slice(json).ok()?;

        let deal = |deal: JsonDeal| {
            Some(Deal { to: deal.share_index, sealed: from_base64(&deal.encrypted_share)? })
        };
        let mut deals: Vec<Deal> = deals?.into_iter().map(deal).collect::<Option<_>>()?;
        deals.sort_by_key(|deal| deal.to);

        let point =
            |digits: String| PublicKey::from_bytes(&hex::decode_to_array(digits).ok()?).ok();

        Some(Self {
            dealer: dealer_index,
            deals,
            public: public?.into_iter().map(point).collect::<Option<_>>()?,
            session: Session::from_bytes(from_base64(&session_id?)?),
            signature: Signature::from_bytes(&from_base64(&signature?)?).ok()?,
        })
    }

    /// Serializes the bundle.
    pub(super) fn to_json(&self) -> String {
        let deal = |deal: &Deal| JsonDeal {
            share_index: deal.to,
            encrypted_share: STANDARD.encode(deal.sealed),
        };
        write(&JsonBundle {
            deal: JsonDeals {
                dealer_index: self.dealer,
                deals: Some(self.deals.iter().map(deal).collect()),
                public: Value::Null,
                session_id: Some(STANDARD.encode(self.session.as_bytes())),
                signature: Some(STANDARD.encode(self.signature.to_bytes().as_bytes())),
            },
            public: Some(self.public.iter().map(|point| hex::encode(point.to_bytes())).collect()),
        })
    }
}

/// Returns the empty bundle that an operator sends in a reshare if it has no key share to deal.
pub(super) fn no_deals() -> String {
    write(&JsonBundle::default())
}

/// Whether this is an empty bundle, like the one from [`no_deals`].
pub(super) fn is_empty(json: &[u8]) -> bool {
    serde_json::from_slice(json).is_ok_and(|bundle: JsonBundle| bundle.deal.deals.is_none())
}

/// Returns the position of the first dealer that an operator's responses complain about.
pub(super) fn complaint(json: &[u8]) -> Option<u32> {
    let JsonResponses { responses } = serde_json::from_slice(json).ok()?;
    responses?.iter().find(|response| !response.status).map(|response| response.dealer_index)
}

fn write(bundle: &JsonBundle) -> String {
    serde_json::to_string(bundle).expect("strings and numbers go into memory without error")
}

fn from_base64<const N: usize>(text: &str) -> Option<[u8; N]> {
    STANDARD.decode(text).ok()?.try_into().ok()
}
