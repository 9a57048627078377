//! Typed API clients whose calls go through the app's [`Reviewer`], as the UI's calls do during a
//! practice run.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use hearth_api::client::Client;
use hearth_api::error::UiError;
use hearth_api::frame::{Decoder, encode};
use hearth_api::message::{ClientMessage, Hello, Role, ServerMessage};
use hearth_wallet::{Ask, PlanSource, Reviewer};
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};
use tokio::task::JoinSet;

const BUFFER_BYTES: usize = 16 << 10;

/// The reviewer that all clients of one practice run share.
#[derive(Default)]
pub(super) struct AppReview {
    pub(super) reviewer: Reviewer,
    /// The first error that came from the reviewer instead of the node.
    rejection: OnceLock<String>,
}

impl AppReview {
    /// Returns a client for the node with this data directory.
    pub(super) async fn connect(self: &Arc<Self>, folder: &Path) -> Client {
        let (near, far) = duplex(BUFFER_BYTES);
        tokio::spawn(Arc::clone(self).serve(far, folder.to_owned()));
        Client::over(near, Role::Window).await.unwrap()
    }

    /// The nodes are honest, so a rejected reply is a bug even if another try would succeed.
    pub(super) fn assert_nothing_rejected(&self) {
        assert_eq!(self.rejection.get(), None, "the app rejected a reply");
    }

    /// Responds to a client until it's dropped. Calls run concurrently, because the client probes
    /// the connection while it waits for a slow one.
    async fn serve(self: Arc<Self>, mut stream: DuplexStream, folder: PathBuf) {
        let mut decoder = Decoder::default();
        let mut buffer = vec![0; BUFFER_BYTES];
        let mut responses = JoinSet::new();
        loop {
            tokio::select! {
                read = stream.read(&mut buffer) => {
                    let Ok(length @ 1..) = read else { return };
                    decoder.push(&buffer[..length]);
                    while let Some(message) = decoder.take().unwrap() {
                        responses.spawn(Arc::clone(&self).respond(message, folder.clone()));
                    }
                }
                Some(response) = responses.join_next() => {
                    let frame = encode(&response.unwrap()).unwrap();
                    if stream.write_all(&frame).await.is_err() {
                        return;
                    }
                }
            }
        }
    }

    async fn respond(self: Arc<Self>, message: ClientMessage, folder: PathBuf) -> ServerMessage {
        let (id, command, request) = match message {
            ClientMessage::Hello(_) => return ServerMessage::Hello(Hello::for_role(Role::Node)),
            ClientMessage::Call { id, command, request } => (id, command, request),
            ClientMessage::Subscribe { .. } => panic!("the app doesn't review subscriptions"),
        };

        let node = Node { folder, has_failed: AtomicBool::new(false) };
        match self.reviewer.forward(&node, &PlanSource::Node, &command, request).await {
            Ok(reply) => ServerMessage::Reply { id, reply },
            Err(error) => {
                if !node.has_failed.load(Ordering::Relaxed) {
                    self.rejection.get_or_init(|| format!("{command}: {error:?}"));
                }
                ServerMessage::Failed { id: Some(id), error }
            }
        }
    }
}

/// A real node. As in the app, each command gets its own connection.
struct Node {
    folder: PathBuf,
    has_failed: AtomicBool,
}

impl Ask for Node {
    async fn ask(&self, command: &str, request: Value) -> Result<Value, UiError> {
        let call = async {
            Client::connect(&self.folder, Role::Window).await?.pass_on(command, request).await
        };
        call.await.inspect_err(|_| self.has_failed.store(true, Ordering::Relaxed))
    }
}
