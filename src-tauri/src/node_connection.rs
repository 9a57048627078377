//! Subscribes to the node's state (its *view*), and passes it on as events to the *page*, the web
//! UI in the app's window. Reconnects whenever the connection is lost.

mod page_view;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use hearth_api::client::{Client, Subscription, open_socket};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::follow::ViewEvent;
use hearth_api::local::Stream;
use hearth_api::message::Role;
use hearth_api::view::{HEARTBEAT_MS, NodeView};
use hearth_remote::Link;
use hearth_wallet::Ask;
use serde::Serialize;
use serde_json::Value;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use page_view::PageView;

/// The delay between connection attempts. A node that comes back must show up within two seconds.
const RECONNECT_INTERVAL: Duration = Duration::from_millis(500);
/// How long a node that starts with the app gets before the page reports it as missing.
const STARTUP_GRACE: Duration = Duration::from_secs(2);
/// The delay between attempts during [`STARTUP_GRACE`]. It's short because the first screen is
/// waiting for the node.
const STARTUP_RECONNECT_INTERVAL: Duration = Duration::from_millis(50);
/// The connection counts as lost after this long without a message. The node sends one every
/// [`HEARTBEAT_MS`].
const HEARTBEAT_TIMEOUT: Duration = Duration::from_millis(3 * HEARTBEAT_MS);
/// Limits the page to ten events per second.
const MIN_EVENT_INTERVAL: Duration = Duration::from_millis(100);

/// Event for the page.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(crate) enum ConnectionEvent {
    /// A node has answered.
    Connected,
    /// The state of the node has changed.
    Event { event: ViewEvent },
    /// No node answers.
    Lost { error: UiError },
}

/// Where a node can be reached.
#[derive(Clone, Debug)]
pub(crate) enum Endpoint {
    /// The node that uses this data folder on this computer.
    Folder(PathBuf),
    /// A node on a server, reached over SSH.
    Server(Arc<Link>),
}

impl Endpoint {
    pub(crate) async fn connect(&self) -> Result<Client, UiError> {
        match self {
            Self::Folder(folder) => Client::connect(folder, Role::Window).await,
            Self::Server(link) => link.session()?.node().await,
        }
    }

    /// Connects without sending anything, for a child process.
    pub(crate) async fn open_socket(&self) -> Result<Box<dyn Stream>, UiError> {
        match self {
            Self::Folder(folder) => open_socket(folder).await,
            Self::Server(link) => link.session()?.open_socket().await,
        }
    }
}

/// Controls the background task that stays connected to a node.
#[derive(Debug)]
pub(crate) struct NodeConnection {
    refresh: mpsc::Sender<()>,
    /// Latest view of the node.
    pub(crate) view: watch::Receiver<Option<Arc<NodeView>>>,
    /// Whether the node responds, but has another API version. There's no view then.
    pub(crate) has_other_version: watch::Receiver<bool>,
}

/// The other end of [`NodeConnection`], which the background task owns.
pub(crate) struct ConnectionDriver {
    endpoint: Endpoint,
    refresh: mpsc::Receiver<()>,
    /// Publishes the latest view to [`NodeConnection::view`].
    latest_view: watch::Sender<Option<Arc<NodeView>>>,
    /// Publishes [`NodeConnection::has_other_version`].
    mismatch: watch::Sender<bool>,
}

impl NodeConnection {
    /// Creates both ends of a connection. Nothing connects until the second end is passed to
    /// [`run_connection`].
    pub(crate) fn new(endpoint: Endpoint) -> (Self, ConnectionDriver) {
        let (refresh, requests) = mpsc::channel(1);
        let (seen, view) = watch::channel(None);
        let (mismatch, has_other_version) = watch::channel(false);
        (
            Self { refresh, view, has_other_version },
            ConnectionDriver { endpoint, refresh: requests, latest_view: seen, mismatch },
        )
    }

    /// Makes the next event a full snapshot of the view, for a page that is new or has missed
    /// events.
    pub(crate) fn refresh(&self) {
        // If the channel is full, the request that is already in it covers this one too.
        let _asked = self.refresh.try_send(());
    }
}

/// Sends a command to the node in `folder` and returns its reply. Each command gets its own
/// connection, so that a slow one doesn't delay the others.
pub(crate) async fn send_command(
    folder: &Path,
    command: &str,
    request: Value,
) -> Result<Value, UiError> {
    // These commands are the app's own, and must not reach the node.
    if command.starts_with("app_") {
        return Err(UiError::new(ErrorCode::UnknownCommand, None));
    }
    let mut node = Client::connect(folder, Role::Window).await?;
    node.pass_on(command, request).await
}

/// Sends commands to the node that uses this data folder.
pub(crate) struct LocalNode<'a>(pub(crate) &'a Path);

impl Ask for LocalNode<'_> {
    async fn ask(&self, command: &str, request: Value) -> Result<Value, UiError> {
        send_command(self.0, command, request).await
    }
}

/// Keeps reconnecting to the node, and passes its events to `send`. Returns once the node is
/// unreachable and the [`NodeConnection`] has been dropped.
pub(crate) async fn run_connection(mut source: ConnectionDriver, send: impl Fn(ConnectionEvent)) {
    let began = Instant::now();
    loop {
        let connected = source.endpoint.connect().await.and_then(Client::follow);
        let is_mismatch = connected.as_ref().is_err_and(|error| error.code.is_version_mismatch());
        source.mismatch.send_replace(is_mismatch);
        if is_mismatch {
            source.latest_view.send_replace(None);
        }

        let error = match connected {
            Ok(subscription) => {
                send(ConnectionEvent::Connected);
                forward_view_changes(&mut source, subscription, &send).await
            }
            Err(error)
                if error.code == ErrorCode::NotRunning && began.elapsed() < STARTUP_GRACE =>
            {
                sleep(STARTUP_RECONNECT_INTERVAL).await;
                continue;
            }
            Err(error) => error,
        };

        send(ConnectionEvent::Lost { error: error.clone() });
        tokio::select! {
            () = sleep(RECONNECT_INTERVAL) => {}
            request = source.refresh.recv() => match request {
                // A page has asked for a refresh, and may have missed the error above.
                Some(()) => send(ConnectionEvent::Lost { error }),
                None => return,
            },
        }
    }
}

/// Sends an event for each change of the view until the connection ends, and returns why it ended.
///
/// At most one event is sent per [`MIN_EVENT_INTERVAL`]. Nothing is lost by waiting, because the
/// node merges the changes that haven't been read yet.
async fn forward_view_changes(
    source: &mut ConnectionDriver,
    mut subscription: Subscription,
    send: &impl Fn(ConnectionEvent),
) -> UiError {
    let mut page = PageView::default();
    // Routine changes, such as a new slot, are held back briefly. This is when they must be sent.
    let mut due = None;
    loop {
        tokio::select! {
            next = timeout(HEARTBEAT_TIMEOUT, subscription.next()) => match next {
                Ok(Ok(_)) => {}
                Ok(Err(error)) => return error,
                Err(_) => return UiError::new(ErrorCode::TimedOut, None),
            },
            // Forgetting what the page has received makes the next event a full snapshot.
            Some(()) = source.refresh.recv() => page = PageView::default(),
            () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {}
        }

        let Some(view) = subscription.view().cloned().map(Arc::new) else { continue };
        due = page.hold_back_until(&view, Instant::now());
        if due.is_none() {
            send(ConnectionEvent::Event { event: page.advance(&view, Instant::now()) });
        }
        source.latest_view.send_replace(Some(view));
        sleep(MIN_EVENT_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn page_gets_an_error_for_each_request_without_a_node() {
        let folder = tempfile::tempdir().unwrap();
        let (connection, source) = NodeConnection::new(Endpoint::Folder(folder.path().to_owned()));
        let (sender, mut events) = mpsc::unbounded_channel();
        let showing = tokio::spawn(run_connection(source, move |event| drop(sender.send(event))));
        for _ in 0..3 {
            connection.refresh();
            let Some(ConnectionEvent::Lost { error }) = events.recv().await else {
                panic!("there is no node")
            };
            assert_eq!(error.code, ErrorCode::NotRunning);
        }
        assert!(connection.view.borrow().is_none());
        drop(connection);
        showing.await.unwrap();
    }

    #[test]
    fn events_have_the_format_that_the_page_reads() {
        let lost = ConnectionEvent::Lost { error: UiError::new(ErrorCode::NotRunning, None) };
        assert_eq!(
            serde_json::to_value(ConnectionEvent::Connected).unwrap(),
            serde_json::json!({"kind": "connected"})
        );
        assert_eq!(serde_json::to_value(lost).unwrap()["error"]["code"], "not_running");
        let event = ConnectionEvent::Event { event: ViewEvent::Snapshot(Box::default()) };
        assert!(serde_json::to_value(event).unwrap()["event"]["snapshot"]["seq"].is_number());
    }
}
