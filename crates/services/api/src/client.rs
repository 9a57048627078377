//! The client side of the local API: calls a node's commands and subscribes to its view, which is a
//! snapshot of the node's state.
//!
//! The typed method for each command is generated in `commands.rs`.

use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;

use crate::error::{ErrorCode, UiError};
use crate::follow::{ViewEvent, apply};
use crate::frame::{Decoder, encode};
use crate::local::{self, Stream};
use crate::message::{ClientMessage, Hello, Role, ServerMessage, check_command, check_versions};
use crate::view::NodeView;

/// Time limit for the node's hello.
const HELLO_BUDGET: Duration = Duration::from_secs(5);
/// After this much silence during a call, the client sends a probe to see if the node still runs.
const PROBE_AFTER: Duration = Duration::from_secs(5);
/// Time limit for the node to respond after a probe. The call itself has no time limit, because the
/// node would carry on with the work anyway.
const PROBE_BUDGET: Duration = Duration::from_secs(25);
/// Bytes per read.
const READ_CHUNK_BYTES: usize = 16 << 10;

/// A connection to a node, which handles one call at a time. To subscribe to the view as well, open
/// a second connection.
///
/// A node of another API version can be connected to, but everything except the
/// [frozen commands](crate::message::FROZEN_COMMANDS) then fails like [`Self::check_version`].
///
/// All methods are cancel-safe: if a future is dropped, the next method resumes where it left off.
pub struct Client {
    stream: Box<dyn Stream>,
    decoder: Decoder,
    /// Buffer for a single read.
    chunk: Vec<u8>,
    /// Bytes that are not written yet.
    outgoing: Vec<u8>,
    /// This side's hello.
    mine: Hello,
    /// The node's hello.
    node: Hello,
    /// The ID of the latest call or subscription.
    last_id: u32,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client").field("node", &self.node).finish_non_exhaustive()
    }
}

impl Client {
    /// Connects to the node of `data_folder`.
    ///
    /// Errors: [`ErrorCode::NotRunning`], [`ErrorCode::NotTrusted`], [`ErrorCode::Busy`].
    pub async fn connect(data_folder: &Path, role: Role) -> Result<Self, UiError> {
        Self::greet(open_socket(data_folder).await?, role).await
    }

    /// Connects over an existing stream, instead of the local socket.
    pub async fn over(
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        role: Role,
    ) -> Result<Self, UiError> {
        Self::greet(Box::new(stream), role).await
    }

    /// Exchanges hellos.
    async fn greet(stream: Box<dyn Stream>, role: Role) -> Result<Self, UiError> {
        let mine = Hello::for_role(role);
        let mut client = Self {
            stream,
            decoder: Decoder::default(),
            chunk: vec![0; READ_CHUNK_BYTES],
            outgoing: Vec::new(),
            mine: mine.clone(),
            // A placeholder, until the node's own hello arrives.
            node: mine.clone(),
            last_id: 0,
        };

        client.send(&ClientMessage::Hello(mine))?;
        match within(HELLO_BUDGET, client.receive()).await? {
            ServerMessage::Hello(node) => client.node = node,
            ServerMessage::Failed { error, .. } => return Err(error),
            _ => return Err(UiError::because(ErrorCode::ConnectionLost, "the node sent no hello")),
        }
        Ok(client)
    }

    /// Checks that the node has the same API version as this program.
    ///
    /// Errors: [`ErrorCode::NodeTooOld`], [`ErrorCode::ProgramTooOld`].
    pub fn check_version(&self) -> Result<(), UiError> {
        check_versions(&self.mine, &self.node)
    }

    /// Waits until the node closes the connection, which is the last thing it does when it stops or
    /// restarts.
    pub async fn closed(mut self) {
        while self.receive().await.is_ok() {}
    }

    /// Turns this connection into a subscription to the node's view.
    pub fn follow(self) -> Result<Subscription, UiError> {
        self.check_version()?;
        let mut subscription = Subscription { client: self, id: 0, view: None };
        subscription.start()?;
        Ok(subscription)
    }

    /// Calls a command and waits for its reply.
    pub(crate) async fn call<Q: Serialize, A: DeserializeOwned>(
        &mut self,
        command: &str,
        request: &Q,
    ) -> Result<A, UiError> {
        check_command(&self.mine, &self.node, command)?;
        let request = serde_json::to_value(request)
            .map_err(|error| UiError::because(ErrorCode::BadRequest, error))?;
        let mine = self.next_id();
        self.send(&ClientMessage::Call { id: mine, command: command.into(), request })?;

        let reply = loop {
            match self.receive_while_alive().await? {
                ServerMessage::Reply { id, reply } if id == mine => break reply,
                // An error without an ID is about the whole connection.
                ServerMessage::Failed { id, error } if id.is_none_or(|id| id == mine) => {
                    return Err(error);
                }
                // Reply to a probe, or to a call that was dropped.
                _ => {}
            }
        };

        serde_json::from_value(reply)
            .map_err(|error| UiError::because(ErrorCode::ConnectionLost, error))
    }

    /// Waits for the next message, and probes the node if it stays silent. A node of another
    /// version refuses the probe, which also shows that it's running.
    async fn receive_while_alive(&mut self) -> Result<ServerMessage, UiError> {
        if let Ok(message) = timeout(PROBE_AFTER, self.receive()).await {
            return message;
        }

        let id = self.next_id();
        self.send(&ClientMessage::Call {
            id,
            command: "progress".into(),
            request: serde_json::json!({}),
        })?;
        within(PROBE_BUDGET, self.receive()).await
    }

    fn next_id(&mut self) -> u32 {
        self.last_id = self.last_id.wrapping_add(1);
        self.last_id
    }

    /// Queues a message. [`Self::receive`] writes it.
    fn send(&mut self, message: &ClientMessage) -> Result<(), UiError> {
        let frame =
            encode(message).map_err(|error| UiError::because(ErrorCode::BadRequest, error))?;
        self.outgoing.extend_from_slice(&frame);
        Ok(())
    }

    /// Writes any queued messages, and then reads the next message from the node.
    async fn receive(&mut self) -> Result<ServerMessage, UiError> {
        let lost =
            |error: &dyn std::fmt::Display| UiError::because(ErrorCode::ConnectionLost, error);

        while !self.outgoing.is_empty() {
            match self.stream.write(&self.outgoing).await {
                // The node has closed the connection. It may have sent a reason first, so drop the
                // unsent bytes and go on to read.
                Ok(0) => self.outgoing.clear(),
                Err(error)
                    if matches!(
                        error.kind(),
                        ErrorKind::BrokenPipe | ErrorKind::ConnectionReset
                    ) =>
                {
                    self.outgoing.clear();
                }
                Ok(written) => drop(self.outgoing.drain(..written)),
                Err(error) => return Err(lost(&error)),
            }
        }

        loop {
            if let Some(message) = self.decoder.take().map_err(|error| lost(&error))? {
                return Ok(message);
            }
            match self.stream.read(&mut self.chunk).await {
                Ok(0) => return Err(lost(&"the node closed the connection")),
                Ok(read) => self.decoder.push(self.chunk.get(..read).unwrap_or_default()),
                Err(error) => return Err(lost(&error)),
            }
        }
    }
}

/// Connects to a node's socket without sending anything.
pub async fn open_socket(data_folder: &Path) -> Result<Box<dyn Stream>, UiError> {
    local::connect(data_folder).await.map_err(|error| match error.kind() {
        ErrorKind::NotFound | ErrorKind::ConnectionRefused | ErrorKind::NotADirectory => {
            let folder =
                std::path::absolute(data_folder).unwrap_or_else(|_| data_folder.to_owned());
            let message = hearth_text::text!("error.notRunning.folder", folder = folder.display());
            UiError { message, ..UiError::because(ErrorCode::NotRunning, error) }
        }
        ErrorKind::PermissionDenied => UiError::because(ErrorCode::NotTrusted, error),
        _ => UiError::because(ErrorCode::ConnectionLost, error),
    })
}

/// Runs `work`, and fails with [`ErrorCode::TimedOut`] if it takes longer than `budget`.
async fn within<T>(
    budget: Duration,
    work: impl Future<Output = Result<T, UiError>>,
) -> Result<T, UiError> {
    let late = || {
        UiError::because(ErrorCode::TimedOut, format!("no response within {} s", budget.as_secs()))
    };
    timeout(budget, work).await.unwrap_or_else(|_| Err(late()))
}

/// A copy of the node's view, which is kept up to date by the node's events.
#[derive(Debug)]
pub struct Subscription {
    client: Client,
    /// The ID of the current subscription. Events with any other ID are ignored.
    id: u32,
    view: Option<NodeView>,
}

impl Subscription {
    /// Waits for the next event and applies it to [`Self::view`]. If an update doesn't fit the
    /// current view, it's skipped and the whole view is requested again.
    ///
    /// A running node sends an event at least every [`crate::view::HEARTBEAT_MS`]. The caller
    /// chooses the time limit.
    pub async fn next(&mut self) -> Result<ViewEvent, UiError> {
        loop {
            let event = match self.client.receive().await? {
                ServerMessage::Event { id, event } if id == self.id => event,
                ServerMessage::Failed { id, error } if id.is_none_or(|id| id == self.id) => {
                    return Err(error);
                }
                _ => continue,
            };

            match (&event, &mut self.view) {
                (ViewEvent::Snapshot(view), _) => {
                    self.view = Some(NodeView::clone(view));
                    return Ok(event);
                }
                (ViewEvent::Update(update), Some(view)) => match apply(view, update.clone()) {
                    Ok(()) => return Ok(event),
                    Err(gap) => {
                        tracing::debug!(%gap, "missed an update, requesting the whole view");
                        self.start()?;
                    }
                },
                (ViewEvent::Update(_), None) => self.start()?,
            }
        }
    }

    /// View after the latest event; `None` before the first.
    pub fn view(&self) -> Option<&NodeView> {
        self.view.as_ref()
    }

    /// Discards the view and subscribes under a new ID, so that the node sends the whole view.
    fn start(&mut self) -> Result<(), UiError> {
        self.view = None;
        self.id = self.client.next_id();
        self.client.send(&ClientMessage::Subscribe { id: self.id })
    }
}
