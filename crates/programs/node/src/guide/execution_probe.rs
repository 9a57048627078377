//! Checks what answers at the execution client's address. Many nodes rarely use that client, so a
//! wrong address would otherwise go unnoticed until the owner needs it.

use std::time::Duration;

use hearth_api::checks::{ExecutionClientState, ExecutionClientView};
use hearth_api::error::UiError;
use hearth_api::text::plain;
use hearth_beacon::ExecutionClient;
use hearth_runtime::run_blocking;
use hearth_settings::this_computer::closed_local_port;
use tokio::sync::{Notify, watch};
use tokio::time::timeout;

/// Delay before the next request after a success.
const HEALTHY_INTERVAL: Duration = Duration::from_secs(1_800);
/// Delay before the next request after a failure.
const RETRY_INTERVAL: Duration = Duration::from_secs(60);
const MAX_DIAGNOSIS_LENGTH: usize = 600;

/// Periodically asks the execution client for its chain ID, and keeps the result.
#[derive(Default)]
pub(super) struct ExecutionProbe {
    url: watch::Sender<Option<String>>,
    result: watch::Sender<Option<ExecutionClientView>>,
}

impl ExecutionProbe {
    /// Checks this address from now on.
    pub(super) fn set_url(&self, url: Option<String>) {
        if *self.url.borrow() != url {
            self.result.send_replace(None);
            self.url.send_replace(url);
        }
    }

    /// The result of the latest request.
    pub(super) fn result(&self) -> Option<ExecutionClientView> {
        self.result.borrow().clone()
    }

    /// Has [`Self::run`] repeat the request now, and waits for the result. Safe to drop.
    pub(super) async fn repeat(&self) {
        if self.url.borrow().is_none() {
            return;
        }
        let mut results = self.result.subscribe();
        self.url.send_modify(|_| {});
        let _never_closed = results.changed().await;
    }

    /// Probes in a loop, and notifies `changed` whenever the result changes. Runs until the future
    /// is dropped, which is safe at any point.
    pub(super) async fn run(&self, changed: &Notify) {
        let mut urls = self.url.subscribe();
        loop {
            let url = urls.borrow_and_update().clone();
            let result = match url {
                Some(url) => Box::pin(probe(url)).await,
                None => None,
            };
            let interval = match result.as_ref().map(|client| &client.state) {
                Some(ExecutionClientState::Responds { .. }) | None => HEALTHY_INTERVAL,
                Some(_) => RETRY_INTERVAL,
            };

            let previous = self.result.send_replace(result.clone());
            if previous != result {
                changed.notify_one();
            }

            let _unchanged = timeout(interval, urls.changed()).await;
        }
    }
}

async fn probe(url: String) -> Option<ExecutionClientView> {
    let client = ExecutionClient::new(url.parse().ok()?).ok()?;

    // The request would be retried for a while, so look for the most common mistake first.
    let closed_port = run_blocking(move || Ok::<_, UiError>(closed_local_port(&url))).await;
    let state = match closed_port {
        Ok(Some(port)) => ExecutionClientState::PortClosed { port },
        _ => match client.chain_id().await {
            Ok(chain_id) => ExecutionClientState::Responds { chain_id },
            Err(error) => ExecutionClientState::Unusable {
                reason: plain(&error.describe(), MAX_DIAGNOSIS_LENGTH),
            },
        },
    };
    Some(ExecutionClientView { url: client.name().to_string(), state })
}
