//! Files of the page, and the data that its script shows.

use hearth_api::wallet::{MAX_REQUEST_WEI, MIN_REQUEST_WEI};
use hearth_text::text;
use serde_json::{Value, json};

use crate::call::Call;

/// Media type and content of a fixed file. No data is inserted into any of them.
pub(super) fn file(name: &str) -> Option<(&'static str, &'static str)> {
    match name {
        "" => Some(("text/html; charset=utf-8", include_str!("page.html"))),
        "page.css" => Some(("text/css; charset=utf-8", include_str!("page.css"))),
        "page.js" => Some(("text/javascript; charset=utf-8", include_str!("page.js"))),
        _ => None,
    }
}

/// The transaction with all texts. `fields` has the text of each element by its id.
pub(super) fn description(call: &Call, is_open: bool) -> Value {
    let transaction = &call.transaction;
    let network = call.network();
    let value = call.value();
    let limits = json!({ "least": MIN_REQUEST_WEI.to_string(), "most": MAX_REQUEST_WEI.to_string() });
    let fields = json!({
        "title": transaction.title,
        "intro": text!("wallet.page.intro"),
        "network-label": text!("wallet.page.network"),
        "network": network,
        "account-label": text!("wallet.page.account"),
        "account": transaction.from.clone().unwrap_or_else(|| text!("wallet.page.anyAccount")),
        "contract-label": text!("wallet.page.contract"),
        "contract": transaction.to,
        "value-label": text!("wallet.page.value"),
        "value": if transaction.fee_unread { text!("wallet.page.feeUnread", value) } else { value },
        "data-label": text!("wallet.page.data"),
        "compare": text!("wallet.page.compare"),
    });
    let texts = json!({
        "send": text!("wallet.page.send"),
        "unnamedWallet": text!("wallet.page.unnamedWallet"),
        "ready": text!("wallet.page.ready"),
        "noWallet": text!("wallet.page.noWallet"),
        "connecting": text!("wallet.page.connecting"),
        "notConnected": text!("wallet.page.notConnected"),
        "wrongChain": text!("wallet.page.wrongChain", network),
        "wrongAccount": text!("wallet.page.wrongAccount"),
        "noFee": text!("wallet.page.noFee"),
        "highFee": text!("wallet.page.highFee"),
        "confirm": text!("wallet.page.confirm"),
        "sent": text!("wallet.page.sent"),
        "rejected": text!("wallet.page.rejected"),
        "unknown": text!("wallet.page.unknown"),
        "used": text!("wallet.page.used"),
    });
    json!({
        "open": is_open,
        "call": call.parameter(),
        "feeLimits": transaction.fee_unread.then_some(limits),
        "parts": transaction.parts,
        "fields": fields,
        "texts": texts,
    })
}
