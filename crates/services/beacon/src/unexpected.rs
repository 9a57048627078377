//! Diagnoses a misconfigured URL. From a failed request, this works out what answered at the
//! address of a beacon node or an execution client, such as a web page, a login or the Engine API.
//! No I/O.
//!
//! The result only chooses the advice for the owner. Retries and failover depend on the [`Problem`]
//! alone.

use hearth_model::beacons::{AddressProblem, ClientApi, UnexpectedResponse};
use hearth_types::explanation::Explanation;

use crate::error::{BeaconError, Problem, short};

/// Requests that every working client answers. Any other request can fail even though the address
/// is right.
const BASIC_ROUTES: [&str; 5] = [
    "/eth/v1/beacon/genesis",
    "/eth/v1/config/fork_schedule",
    "/eth/v1/config/spec",
    "/eth/v1/node/syncing",
    "eth_chainId",
];

/// Start of the message that replaces an HTML body.
const WEB_PAGE: &str = "an HTML document";
/// Bytes at the start of a body that are searched for a title.
const HTML_HEAD_BYTES: usize = 2_048;
const ENGINE_API_PORT: &str = ":8551";

/// Parts of the messages of rustls, hyper and the operating systems, in lower case.
const CONNECTION_ERRORS: [(UnexpectedResponse, &[&str]); 5] = [
    (UnexpectedResponse::BadCertificate, &["invalid peer certificate"]),
    (UnexpectedResponse::TlsUnsupported, &["received corrupt message"]),
    (UnexpectedResponse::TlsRejected, &["received fatal alert", "peer is incompatible"]),
    // The second message means that the server sent a greeting before it got the request.
    (UnexpectedResponse::NotHttp, &["invalid http", "unexpected message from connection"]),
    (
        UnexpectedResponse::Disconnects,
        &[
            "connection closed",
            "connection reset",
            "broken pipe",
            "handshake eof",
            "(os error 10054)",
        ],
    ),
];

impl BeaconError {
    /// What answered in place of the expected API. `None`: nothing answered, or the error may
    /// concern only this request.
    pub fn unexpected(&self) -> Option<UnexpectedResponse> {
        use UnexpectedResponse::{
            Disconnects, Forbidden, OtherApi, RateLimited, ServerError, WebPage,
        };

        let response = match &self.problem {
            Problem::Connection(message) => classify_connection(message)?,
            Problem::Status { status: 401 | 403, .. }
                if self.node.as_str().ends_with(ENGINE_API_PORT) =>
            {
                UnexpectedResponse::EngineApi
            }
            Problem::Status { status, message, .. } => classify_status(*status, message),
            Problem::Malformed(message) if message.starts_with(WEB_PAGE) => WebPage,
            // JSON-RPC's code for an unknown method.
            Problem::Call { code: -32_601, .. }
            | Problem::Malformed(_)
            | Problem::TooLong { .. } => OtherApi,
            Problem::Call { .. } | Problem::Spec(_) => ServerError,
            _ => return None,
        };

        let may_depend_on_request = matches!(
            response,
            Disconnects | Forbidden | OtherApi | RateLimited | ServerError | WebPage
        );
        if may_depend_on_request && !BASIC_ROUTES.contains(&self.route) {
            return None;
        }
        Some(response)
    }

    /// Explains the result of [`Self::unexpected`] or [`Self::address_problem`] to the owner,
    /// starting with the client's address.
    pub fn diagnosis(&self) -> Option<Explanation> {
        if let Some(problem) = self.address_problem() {
            return Some(Explanation::new(self.to_string(), problem.remedy()));
        }

        let response = self.unexpected()?;
        let api =
            if self.route.starts_with("eth_") { ClientApi::Execution } else { ClientApi::Beacon };

        // A parser's complaint about another API's response helps no one.
        let detail = match &self.problem {
            Problem::Malformed(message) if message.starts_with(WEB_PAGE) => message.clone(),
            Problem::Malformed(_) => format!("unreadable response to {}", self.route),
            problem => problem.to_string(),
        };
        let detail = detail.trim_end_matches([' ', ':']);
        Some(Explanation::new(
            format!("{} {} ({detail})", self.node, response.describe(api)),
            response.remedy(api),
        ))
    }

    /// Why the address may not work from where this node runs, if nothing has responded there.
    pub fn address_problem(&self) -> Option<AddressProblem> {
        let is_silent = self.problem.is_unreachable() && self.unexpected().is_none();
        if is_silent { self.node.address_problem() } else { None }
    }

    /// The diagnosis if there is one, and otherwise the plain error.
    pub fn describe(&self) -> String {
        self.diagnosis().map_or_else(|| self.to_string(), |diagnosis| diagnosis.to_string())
    }
}

fn classify_connection(message: &str) -> Option<UnexpectedResponse> {
    let (response, _) =
        CONNECTION_ERRORS.into_iter().find(|(_, phrases)| mentions(message, phrases))?;
    Some(response)
}

fn classify_status(status: u16, message: &str) -> UnexpectedResponse {
    const HOST: &[&str] = &["unknown host", "invalid host", "host not authorized", "host header"];

    match status {
        300..=399 => UnexpectedResponse::Redirect,
        400 | 403 if mentions(message, HOST) => UnexpectedResponse::HostRejected,
        400 if mentions(message, &["https port", "https server"]) => {
            UnexpectedResponse::TlsRequired
        }
        401 | 403 if message.trim() == "missing token" => UnexpectedResponse::EngineApi,
        401 | 407 | 511 => UnexpectedResponse::LoginRequired,
        402 | 403 => UnexpectedResponse::Forbidden,
        429 => UnexpectedResponse::RateLimited,
        502 | 504 => UnexpectedResponse::BadGateway,
        // A beacon node that is waiting for genesis.
        404 if mentions(message, &["not yet known"]) => UnexpectedResponse::ServerError,
        400..=499 | 501 if message.starts_with(WEB_PAGE) => UnexpectedResponse::WebPage,
        400..=499 | 501 => UnexpectedResponse::OtherApi,
        _ => UnexpectedResponse::ServerError,
    }
}

fn mentions(message: &str, phrases: &[&str]) -> bool {
    let message = message.to_lowercase();
    phrases.iter().any(|phrase| message.contains(phrase))
}

/// Names an HTML body by its title, to keep markup out of errors. `None`: it isn't HTML.
pub(crate) fn summarize_web_page(body: &[u8]) -> Option<String> {
    let body = body.trim_ascii_start();
    if !body.starts_with(b"<") {
        return None;
    }

    let head = String::from_utf8_lossy(body.get(..HTML_HEAD_BYTES).unwrap_or(body));
    if !mentions(&head, &["<html", "<!doctype html"]) {
        return None;
    }

    Some(match head.split_once("<title>").and_then(|(_, rest)| rest.split_once('<')) {
        Some((title, _)) => format!("{WEB_PAGE} titled \"{}\"", short(title.trim())),
        None => WEB_PAGE.to_owned(),
    })
}
