//! The node's side of the local API: answers calls, and sends the view (a snapshot of the node's
//! state) to subscribers.
//!
//! Each connection has one task, which reads and writes in turn, and each call runs in a task of
//! its own. Nothing is queued for a subscriber. Once it has received an event, the next one is
//! computed from the current view, so a slow subscriber just gets fewer events. If a write takes
//! `SLOW_WRITE_THRESHOLD`, the subscriber gets the whole view next, and after `WRITE_BUDGET` it's
//! disconnected. A subscriber can't delay the code that publishes views.
//!
//! A call is either a *read* or an *action*, which may change something. An action runs to
//! completion even if its caller disconnects. A half-finished restore, for example, would leave a
//! cluster that never starts.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_util::sync::CancellationToken;

use crate::commands::{Request, Responder};
use crate::error::{ErrorCode, UiError};
use crate::follow::{ViewEvent, difference};
use crate::frame::{Decoder, FrameError, encode};
use crate::local::{ListenError, Listener};
use crate::message::{ClientMessage, Hello, Role, ServerMessage, check_command, check_versions};
use crate::publish::Watcher;
use crate::view::NodeView;

/// Maximum connections.
pub const MAX_CONNECTIONS: usize = 32;
/// Maximum calls in progress on one connection.
const MAX_CALLS: usize = 16;
/// Time limit for a client's hello.
const HELLO_BUDGET: Duration = Duration::from_secs(5);
/// Time limit for a read. It's long because fetching the deposit queue takes minutes on a slow
/// link.
const READ_BUDGET: Duration = Duration::from_secs(300);
/// Time limit for sending one message.
const WRITE_BUDGET: Duration = Duration::from_secs(10);
/// A subscriber that takes this long to accept an event gets the whole view next.
const SLOW_WRITE_THRESHOLD: Duration = Duration::from_secs(1);
/// Minimum time between two events of a subscription.
const MIN_EVENT_INTERVAL: Duration = Duration::from_millis(100);
/// Time limit for pending replies when the server stops.
const LAST_ANSWERS: Duration = Duration::from_secs(1);
/// Bytes per read.
const READ_CHUNK_BYTES: usize = 16 << 10;

/// Socket of a node, before it accepts connections.
#[derive(Debug)]
pub struct Server {
    listener: Listener,
}

impl Server {
    /// Opens the socket for `data_folder`. The caller holds that folder's lock, so no two nodes do
    /// this at once.
    ///
    /// Must be called in a tokio runtime.
    pub fn bind(data_folder: &Path) -> Result<Self, ListenError> {
        Ok(Self { listener: Listener::bind(data_folder)? })
    }

    /// Path of the socket.
    pub fn path(&self) -> &Path {
        self.listener.path()
    }

    /// Answers calls with `handler` and sends the views from `watcher`, until `stop` is canceled.
    /// Returns once all connections have ended.
    ///
    /// Stop the server last, so that the owner can watch the node shut down.
    pub async fn serve<H: Responder>(
        mut self,
        watcher: Watcher,
        handler: H,
        stop: CancellationToken,
    ) {
        let connection_server = ConnectionServer::new(watcher, handler, stop.clone());
        let places = Arc::new(Semaphore::new(MAX_CONNECTIONS));
        let mut connections = JoinSet::new();

        loop {
            let accepted = tokio::select! {
                // A client that has seen its connection close must not reach this run again.
                biased;
                () = stop.cancelled() => break,
                Some(_ended) = connections.join_next() => continue,
                accepted = self.listener.accept() => accepted,
            };

            match (accepted, Arc::clone(&places).try_acquire_owned()) {
                (Ok(stream), Ok(place)) => {
                    let connection_server = connection_server.clone();
                    connections.spawn(async move {
                        let calls = connection_server.handle_until_closed(stream).await;
                        // Free the connection's place before waiting for its actions. One that
                        // hangs, such as on a lost network drive, must not lock out `hearth stop`.
                        drop(place);
                        connection_server.finish(calls).await;
                    });
                }
                (Ok(stream), Err(_full)) => {
                    connections.spawn(refuse(stream));
                }
                (Err(error), _) => {
                    tracing::warn!(%error, "cannot accept connection");
                    sleep(MIN_EVENT_INTERVAL).await;
                }
            }
        }

        while connections.join_next().await.is_some() {}
    }
}

/// Tells a client that there are too many connections, and disconnects. Gives up quickly if the
/// client doesn't read the message.
async fn refuse(mut stream: impl AsyncWrite + Unpin) {
    let error = UiError::because(ErrorCode::Busy, format!("{MAX_CONNECTIONS} connections already"));
    if let Ok(frame) = encode(&ServerMessage::Failed { id: None, error }) {
        let _ignored = timeout(MIN_EVENT_INTERVAL, stream.write_all(&frame)).await;
    }
}

/// Handles single connections of any kind, for [`Server`] and for other transports such as a
/// development WebSocket. Cheap to clone.
#[derive(Debug)]
pub struct ConnectionServer<H> {
    watcher: Watcher,
    handler: Arc<H>,
    stop: CancellationToken,
}

impl<H> Clone for ConnectionServer<H> {
    fn clone(&self) -> Self {
        Self {
            watcher: self.watcher.clone(),
            handler: Arc::clone(&self.handler),
            stop: self.stop.clone(),
        }
    }
}

/// Calls of one connection that are in progress.
#[derive(Default)]
struct Calls {
    /// Each task returns its call's ID and result.
    tasks: JoinSet<(u32, Result<Value, UiError>)>,
    /// Canceled when the connection has closed, which ends the reads.
    closed: CancellationToken,
}

impl Calls {
    /// Spawns a task that handles `request`.
    fn start(&mut self, id: u32, request: Request, handler: Arc<impl Responder>) {
        let closed = self.closed.clone();
        self.tasks.spawn(async move {
            let acts = request.acts();
            let reply = Box::pin(handler.respond(request));
            if acts {
                return (id, reply.await);
            }

            // Unlike an action, a read is abandoned after a timeout, or when the connection closes.
            let in_time =
                timeout(READ_BUDGET, closed.run_until_cancelled(reply)).await.ok().flatten();
            (id, in_time.unwrap_or_else(|| Err(UiError::new(ErrorCode::TimedOut, None))))
        });
    }

    /// Cancels the reads, and waits for the actions to complete.
    async fn finish(mut self) {
        self.closed.cancel();
        while self.tasks.join_next().await.is_some() {}
    }
}

/// Reason for the end of a connection. Most are not errors.
enum End {
    /// Close without a message: the client disconnected or stopped reading, or the node is
    /// stopping.
    Quiet,
    /// Send this error to the client, and then close.
    Failed(UiError),
}

impl From<FrameError> for End {
    fn from(error: FrameError) -> Self {
        Self::Failed(UiError::because(ErrorCode::ConnectionLost, error))
    }
}

impl From<std::io::Error> for End {
    fn from(_: std::io::Error) -> Self {
        Self::Quiet
    }
}

impl<H: Responder> ConnectionServer<H> {
    /// Server that sends the views of `watcher` and answers with `handler`, until `stop`.
    pub fn new(watcher: Watcher, handler: H, stop: CancellationToken) -> Self {
        Self { watcher, handler: Arc::new(handler), stop }
    }

    /// Handles one connection, and returns once it has closed and its actions have ended.
    pub async fn handle(&self, stream: impl AsyncRead + AsyncWrite + Unpin) {
        let calls = self.handle_until_closed(stream).await;
        self.finish(calls).await;
    }

    /// Waits for a closed connection's actions, unless the node stops first.
    async fn finish(&self, calls: Calls) {
        self.stop.run_until_cancelled(calls.finish()).await;
    }

    /// Serves a connection until it closes, and returns the calls that are still in progress.
    async fn handle_until_closed(&self, stream: impl AsyncRead + AsyncWrite + Unpin) -> Calls {
        let mut line = Line {
            stream,
            decoder: Decoder::default(),
            chunk: vec![0; READ_CHUNK_BYTES],
            stop: self.stop.clone(),
        };
        let mut calls = Calls::default();
        if let Err(End::Failed(error)) = self.handle_messages(&mut line, &mut calls).await {
            tracing::debug!(details = ?error.details, "closing local connection");
            let _ignored = line.send(&ServerMessage::Failed { id: None, error }).await;
        }
        calls
    }

    /// Exchanges hellos, and then handles calls and sends events until the connection ends.
    async fn handle_messages<S: AsyncRead + AsyncWrite + Unpin>(
        &self,
        line: &mut Line<S>,
        calls: &mut Calls,
    ) -> Result<(), End> {
        let node = Hello::for_role(Role::Node);
        line.send(&ServerMessage::Hello(node.clone())).await?;
        let program = tokio::select! {
            () = self.stop.cancelled() => return Ok(()),
            first = timeout(HELLO_BUDGET, line.receive()) => match first {
                Ok(Ok(ClientMessage::Hello(hello))) => hello,
                Ok(Err(end)) => return Err(end),
                Ok(Ok(_)) => return Err(End::Failed(UiError::because(ErrorCode::BadRequest, "hello comes first"))),
                Err(_late) => return Err(End::Failed(UiError::new(ErrorCode::TimedOut, None))),
            },
        };

        // A connection has at most one subscription, and a new one replaces the old.
        let mut following: Option<Following> = None;
        loop {
            tokio::select! {
                message = line.receive() => match message? {
                    ClientMessage::Hello(_) => {}
                    ClientMessage::Subscribe { id } => match check_versions(&program, &node) {
                        Ok(()) => following = Some(Following::new(id, self.watcher.clone())),
                        Err(error) => line.answer(Ok((id, Err(error)))).await?,
                    },
                    ClientMessage::Call { id, .. } if calls.tasks.len() >= MAX_CALLS => {
                        let error = UiError::because(ErrorCode::Busy, format!("{MAX_CALLS} calls already"));
                        line.send(&ServerMessage::Failed { id: Some(id), error }).await?;
                    }
                    ClientMessage::Call { id, command, request } => {
                        let allowed = check_command(&program, &node, &command);
                        match allowed.and_then(|()| Request::read(program.role, &command, request)) {
                            Ok(request) => calls.start(id, request, Arc::clone(&self.handler)),
                            Err(error) => line.answer(Ok((id, Err(error)))).await?,
                        }
                    }
                },
                Some(answer) = calls.tasks.join_next() => line.answer(answer).await?,
                event = next_event(&mut following) => {
                    let Some((id, event)) = event else { return Ok(()) };
                    let took = line.send(&ServerMessage::Event { id, event }).await?;
                    if let Some(following) = &mut following {
                        following.pace(took);
                    }
                }
                () = self.stop.cancelled() => break,
            }
        }
        // The node is stopping. Try to send the remaining replies, such as the reply to the call
        // that stopped it.
        let answers = async {
            while let Some(answer) = calls.tasks.join_next().await {
                line.answer(answer).await?;
            }
            Ok(())
        };
        timeout(LAST_ANSWERS, answers).await.unwrap_or(Ok(()))
    }
}

/// A connection's stream, with the state for reading and writing whole messages.
struct Line<S> {
    stream: S,
    decoder: Decoder,
    /// Buffer for a single read.
    chunk: Vec<u8>,
    stop: CancellationToken,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Line<S> {
    /// Next message. Dropping the future is safe, because received bytes are kept.
    async fn receive(&mut self) -> Result<ClientMessage, End> {
        loop {
            if let Some(message) = self.decoder.take()? {
                return Ok(message);
            }
            match self.stream.read(&mut self.chunk).await? {
                0 => return Err(End::Quiet),
                read => self.decoder.push(self.chunk.get(..read).unwrap_or_default()),
            }
        }
    }

    /// Sends a message and returns how long the other side took to accept it.
    async fn send(&mut self, message: &ServerMessage) -> Result<Duration, End> {
        let frame = encode(message).or_else(|error| {
            // The message is too long for a frame. The caller receives this error instead.
            let id = match message {
                ServerMessage::Reply { id, .. } | ServerMessage::Event { id, .. } => Some(*id),
                ServerMessage::Failed { id, .. } => *id,
                ServerMessage::Hello(_) => None,
            };
            encode(&ServerMessage::Failed {
                id,
                error: UiError::because(ErrorCode::TooMuch, error),
            })
        })?;

        // Once the node is stopping, a write only gets a short grace period.
        let began = Instant::now();
        let stopped = async {
            self.stop.cancelled().await;
            sleep(LAST_ANSWERS).await;
        };
        tokio::select! {
            biased;
            written = self.stream.write_all(&frame) => Ok(written.map(|()| began.elapsed())?),
            () = sleep(WRITE_BUDGET) => Err(End::Quiet),
            () = stopped => Err(End::Quiet),
        }
    }

    /// Sends the result of a finished call.
    async fn answer(
        &mut self,
        answer: Result<(u32, Result<Value, UiError>), tokio::task::JoinError>,
    ) -> Result<(), End> {
        let message = match answer {
            Ok((id, Ok(reply))) => ServerMessage::Reply { id, reply },
            Ok((id, Err(error))) => ServerMessage::Failed { id: Some(id), error },
            // A handler panicked. Its call's ID is lost, so the whole connection has to fail.
            Err(error) => return Err(End::Failed(UiError::because(ErrorCode::Internal, error))),
        };
        self.send(&message).await.map(|_| ())
    }
}

/// A connection's subscription to the view.
struct Following {
    id: u32,
    watcher: Watcher,
    /// The view that the subscriber has, or `None` if it needs the whole view.
    has: Option<Arc<NodeView>>,
    /// Whether there's a view that the subscriber hasn't been sent.
    due: bool,
    /// The earliest time for the next event.
    not_before: Instant,
}

impl Following {
    fn new(id: u32, watcher: Watcher) -> Self {
        Self { id, watcher, has: None, due: true, not_before: Instant::now() }
    }

    /// Waits for the next event. Returns `None` if the view's sender was dropped. Dropping the
    /// future is safe.
    async fn next(&mut self) -> Option<ViewEvent> {
        if !self.due {
            self.due = self.watcher.changed().await;
            if !self.due {
                return None;
            }
        }

        // `due` stays set during the sleep, so the change isn't lost if the future is dropped.
        sleep_until(self.not_before).await;
        self.due = false;

        let now = self.watcher.current();
        let event = match &self.has {
            Some(has) => ViewEvent::Update(difference(has, &now)),
            None => ViewEvent::Snapshot(Box::new(NodeView::clone(&now))),
        };
        self.has = Some(now);
        Some(event)
    }

    /// Sets when the next event may be sent. `took` is how long the last one took to write.
    fn pace(&mut self, took: Duration) {
        self.not_before = Instant::now() + MIN_EVENT_INTERVAL;
        if took >= SLOW_WRITE_THRESHOLD {
            self.has = None;
        }
    }
}

/// Waits for the subscription's next event, and returns it with the subscription's ID. Without a
/// subscription, it waits forever.
async fn next_event(following: &mut Option<Following>) -> Option<(u32, ViewEvent)> {
    match following {
        Some(following) => {
            let id = following.id;
            following.next().await.map(|event| (id, event))
        }
        None => std::future::pending().await,
    }
}
