//! The local socket, through which the app and the CLI talk to the node.
//!
//! If the socket can't be opened, the node still performs its duties. It raises an alert and keeps
//! retrying.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hearth_api::commands::Responder;
use hearth_api::local::ListenError;
use hearth_api::server::Server;
use hearth_monitor::status::{StatusEvent, StatusSender};
use hearth_runtime::Tasks;
use tokio::task::JoinHandle;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::api_handler::ApiHandler;
use crate::guide::{ChangeNotifyingHandler, FactCollector};
use crate::parts::Parts;
use crate::practice::PracticeGuard;

/// The delay between attempts to open the socket. The alert's text mentions this value.
const BIND_RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// The task that serves the socket, and the background tasks that its clients depend on.
pub(super) struct Socket {
    serving: JoinHandle<()>,
    tasks: Tasks,
    closing: CancellationToken,
}

impl Socket {
    /// Starts serving requests. The socket is open when this returns, unless binding it failed.
    pub(super) fn open(node: &Parts) -> Self {
        let mut tasks = Tasks::new(&node.base.task_monitor);
        tasks.start("the plan of a committee", Arc::clone(&node.ssv.committee), |committee| {
            Box::pin(Arc::clone(committee).run())
        });

        // The handler notifies this after each request that may change something, so that the facts
        // behind the setup checklist are read again.
        let changed = Arc::default();
        let facts = Arc::new(FactCollector::new(node, &changed));
        tasks.start(
            "the list of next steps",
            (Arc::clone(&facts), node.events().clone()),
            |(facts, events)| Box::pin(facts.run(events.clone())),
        );

        let handler =
            ChangeNotifyingHandler { handler: Arc::new(ApiHandler::new(node)), facts, changed };
        let serving = serve(node, PracticeGuard::new(handler, node.settings().in_effect()));
        Self { serving, tasks, closing: node.base.close_socket.clone() }
    }

    pub(super) async fn close(self) {
        self.closing.cancel();
        let _ended = self.serving.await;
        self.tasks.shutdown().await;
    }
}

/// Tries to bind the socket right away, and spawns the task that serves it until the node closes.
fn serve(node: &Parts, handler: impl Responder) -> JoinHandle<()> {
    let folder = node.base.path().to_owned();
    let events = node.events().clone();
    let watcher = node.watch();
    let closing = node.base.close_socket.clone();

    let first = Server::bind(&folder);
    if let Err(error) = &first {
        tracing::warn!(%error, "cannot open the local socket, duties continue");
    }

    node.base.task_monitor.spawn_finite("the local socket", async move {
        tokio::select! {
            server = bind_with_retries(first, &folder, &events) => {
                server.serve(watcher, handler, closing.clone()).await
            }
            () = closing.cancelled() => {}
        }
    })
}

/// Retries until the socket is open. Each error is reported to the node's status, and cleared on
/// success.
async fn bind_with_retries(
    mut attempt: Result<Server, ListenError>,
    folder: &Path,
    events: &StatusSender,
) -> Server {
    loop {
        match attempt {
            Ok(server) => {
                events.send(StatusEvent::Socket(None));
                return server;
            }
            Err(error) => events.send(StatusEvent::Socket(Some(error.to_string()))),
        }
        sleep(BIND_RETRY_INTERVAL).await;
        attempt = Server::bind(folder);
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::net::{UnixListener, UnixStream};

    use super::*;

    // Shows: taken-socket
    #[tokio::test(start_paused = true)]
    async fn taken_socket_is_an_alert_until_it_is_free() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("run")).unwrap();
        let path = folder.path().join("run").join("hearth.sock");
        let taken = UnixListener::bind(&path).unwrap();
        let (events, mut received) = StatusSender::new();
        let server = bind_with_retries(Server::bind(folder.path()), folder.path(), &events);
        let owner = async {
            let Some(StatusEvent::Socket(Some(reason))) = received.recv().await else {
                panic!("no reason")
            };
            assert!(reason.starts_with("another process is already listening on "), "{reason}");
            drop(taken);
            while !matches!(received.recv().await, Some(StatusEvent::Socket(None))) {}
        };
        let (_server, ()) = tokio::join!(server, owner);
        assert!(UnixStream::connect(path).is_ok(), "a client can connect");
    }
}
