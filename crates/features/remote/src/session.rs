//! The app's side of one login. Each request gets its own yamux stream over the SSH session.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;

use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_api::paths::FileKind;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, copy_bidirectional, duplex};
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::timeout;
use tokio_util::compat::FuturesAsyncReadCompatExt;
use yamux::Mode;

use crate::content::{receive_file, send_file};
use crate::wire::{Ask, IDLE_TIMEOUT, Source, Stream, Task, lost, multiplex, receive, send};

/// Limit on concurrent commands. Further ones wait, so that the node's socket has room for other
/// programs.
const MAX_COMMANDS: usize = hearth_api::server::MAX_CONNECTIONS / 2;
const BUFFER_BYTES: usize = 64 << 10;

/// A handle to a login. All its methods fail once the login has ended.
#[derive(Clone, Debug)]
pub struct Session {
    /// Requests for a new stream.
    openings: mpsc::Sender<oneshot::Sender<yamux::Stream>>,
    /// One permit for each command in progress.
    commands: Arc<Semaphore>,
}

/// A file that was uploaded to the server. The server deletes it when this is dropped.
pub(crate) struct Upload {
    pub(crate) path: String,
    stream: Stream,
}

impl Upload {
    /// Closes the stream, and waits until the server has deleted the file.
    pub(crate) async fn delete(mut self) {
        let _gone = self.stream.shutdown().await;
        let _ended = self.stream.read_u8().await;
    }
}

impl Session {
    /// Starts a session over `pipe`. The returned future drives all its streams. It completes when
    /// the pipe closes, or if the server opens a stream, which isn't allowed.
    pub(crate) fn over<P: AsyncRead + AsyncWrite + Unpin>(
        pipe: P,
    ) -> (Self, impl Future<Output = ()>) {
        let (openings, mut wanted) = mpsc::channel::<oneshot::Sender<yamux::Stream>>(1);
        let mut connection = multiplex(pipe, Mode::Client);
        let carrier = poll_fn(move |cx| {
            while let Poll::Ready(Some(caller)) = wanted.poll_recv(cx) {
                // This would only be pending with more streams than a connection may have.
                let Poll::Ready(Ok(stream)) = connection.poll_new_outbound(cx) else {
                    return Poll::Ready(());
                };
                let _gone = caller.send(stream);
            }
            connection.poll_next_inbound(cx).map(drop)
        });
        (Self { openings, commands: Arc::new(Semaphore::new(MAX_COMMANDS)) }, carrier)
    }

    /// Connects to the node.
    pub async fn node(&self) -> Result<Client, UiError> {
        Client::over(self.socket().await?, Role::Window).await
    }

    /// Like [`Self::node`], but without sending anything.
    pub async fn open_socket(&self) -> Result<Box<dyn hearth_api::local::Stream>, UiError> {
        Ok(Box::new(self.socket().await?))
    }

    pub async fn task<T: DeserializeOwned>(&self, task: Task) -> Result<T, UiError> {
        self.ask(Ask::Task(task)).await
    }

    /// Sends a command whose paths are all on the server.
    pub(crate) async fn call(&self, command: &str, request: Value) -> Result<Value, UiError> {
        let turn = timeout(IDLE_TIMEOUT, Arc::clone(&self.commands).acquire_owned()).await;
        let turn = turn.map_err(|late| UiError::because(ErrorCode::Busy, late))?.map_err(lost)?;

        let mut socket = self.socket().await?;
        let (near, mut far) = duplex(BUFFER_BYTES);
        // Hold the permit until the node has closed the connection, because the node counts it
        // until then. That can be long after its reply.
        tokio::spawn(async move {
            let _ended = copy_bidirectional(&mut far, &mut socket).await;
            drop(turn);
        });
        Client::over(near, Role::Window).await?.pass_on(command, request).await
    }

    pub(crate) async fn upload(&self, kind: FileKind, content: Vec<u8>) -> Result<Upload, UiError> {
        let mut stream = self.open(Ask::Upload(kind)).await?;
        send_file(&mut stream, content).await?;
        Ok(Upload { path: result(&mut stream).await?, stream })
    }

    pub(crate) async fn fetch(&self, source: Source, max_bytes: u64) -> Result<Vec<u8>, UiError> {
        let mut stream = self.open(Ask::Fetch(source)).await?;
        result::<()>(&mut stream).await?;
        receive_file(&mut stream, max_bytes).await
    }

    /// Sends a request that has a single reply.
    pub(crate) async fn ask<T: DeserializeOwned>(&self, ask: Ask) -> Result<T, UiError> {
        result(&mut self.open(ask).await?).await
    }

    /// Opens a stream that the server connects to the node's socket.
    async fn socket(&self) -> Result<Stream, UiError> {
        let mut stream = self.open(Ask::Node).await?;
        result::<()>(&mut stream).await?;
        Ok(stream)
    }

    async fn open(&self, ask: Ask) -> Result<Stream, UiError> {
        let (caller, opened) = oneshot::channel();
        self.openings.send(caller).await.map_err(lost)?;
        let mut stream = opened.await.map_err(lost)?.compat();
        send(&mut stream, &ask).await.map_err(lost)?;
        Ok(stream)
    }
}

/// Reads the server's reply, which is either a value or its error.
async fn result<T: DeserializeOwned>(stream: &mut Stream) -> Result<T, UiError> {
    receive(stream).await.map_err(lost)?
}
