//! A layer around all endpoints of a simulated beacon node, which makes attempts fail.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};

use axum::body::{Body, Bytes, to_bytes};
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router};
use serde_json::json;

/// A way in which an attempt fails.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Hiccup {
    /// The beacon node refuses it with this status.
    Status(u16),
    /// The connection closes before the beacon node acts.
    Closed,
    /// The connection closes after the beacon node has acted.
    ResponseLost,
}

impl Hiccup {
    pub(super) const ALL: [Self; 6] = [
        Self::Status(500),
        Self::Closed,
        Self::Status(400),
        Self::Status(503),
        Self::ResponseLost,
        Self::Status(404),
    ];
}

/// Lets every attempt pass until [`Self::fail_next`] is called.
#[derive(Clone, Default)]
pub(super) struct HiccupLayer(Arc<Mutex<Script>>);

#[derive(Default)]
struct Script {
    /// What happens to the first attempts of each HTTP request.
    hiccups: Vec<Hiccup>,
    /// The number of attempts so far, by URI and body.
    attempts: BTreeMap<(String, Bytes), usize>,
}

impl HiccupLayer {
    pub(super) fn wrap(&self, router: Router) -> Router {
        router.layer(from_fn_with_state(self.clone(), intercept))
    }

    /// Gives the next attempts of each HTTP request these hiccups, and counts attempts from zero.
    pub(super) fn fail_next(&self, hiccups: Vec<Hiccup>) {
        *self.0.lock().unwrap() = Script { hiccups, attempts: BTreeMap::new() };
    }

    /// The URI of each HTTP request, with its number of attempts.
    pub(super) fn attempts(&self) -> Vec<(String, usize)> {
        let script = self.0.lock().unwrap();
        script.attempts.iter().map(|((uri, _), count)| (uri.clone(), *count)).collect()
    }

    fn count_attempt(&self, uri: String, body: Bytes) -> Option<Hiccup> {
        let script = &mut *self.0.lock().unwrap();
        let attempts = script.attempts.entry((uri, body)).or_default();
        *attempts += 1;
        script.hiccups.get(*attempts - 1).copied()
    }
}

async fn intercept(State(layer): State<HiccupLayer>, request: Request, next: Next) -> Response {
    let (head, body) = request.into_parts();
    let Ok(body) = to_bytes(body, usize::MAX).await else { return close_connection() };
    let hiccup = layer.count_attempt(head.uri.to_string(), body.clone());

    let request = Request::from_parts(head, body.into());
    match hiccup {
        None => next.run(request).await,
        Some(Hiccup::Status(code)) => {
            let error = json!({ "code": code, "message": "not imported yet" });
            (StatusCode::from_u16(code).unwrap(), Json(error)).into_response()
        }
        Some(Hiccup::Closed) => close_connection(),
        Some(Hiccup::ResponseLost) => {
            next.run(request).await;
            close_connection()
        }
    }
}

/// When a body fails at once, the server closes the connection before it has sent any header.
fn close_connection() -> Response {
    let error: io::Result<Bytes> = Err(io::ErrorKind::ConnectionReset.into());
    Response::new(Body::from_stream(futures::stream::iter([error])))
}
