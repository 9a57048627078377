//! Messages between the app and `hearth remote`.
//!
//! The server prints a marker line, and from then on both sides use yamux to multiplex streams. The
//! app begins each stream with an [`Ask`], and the server replies with a `Result`. Messages are
//! framed as on the node's local socket: a 32-bit length, followed by JSON.

use std::io;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::frame::{MAX_FRAME_BYTES, encode};
use hearth_api::paths::FileKind;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio_util::compat::{Compat, TokioAsyncReadCompatExt};
use yamux::{Config, Connection, DEFAULT_CREDIT, Mode};

/// Start of the marker line, which ends with the protocol version.
pub(crate) const MARKER: &str = "hearth-remote ";
/// Increase this if the other side would misread a message. A new kind of [`Ask`] doesn't need a
/// new version.
pub(crate) const PROTOCOL_VERSION: u32 = 1;
/// Either side gives up after this long without a message.
pub(crate) const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
const MAX_STREAMS: usize = 128;

pub(crate) type Stream = Compat<yamux::Stream>;

/// The request that opens a stream.
#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Ask {
    /// Returns the server's time.
    Ping,
    /// After the reply, the stream is a connection to the node's socket.
    Node,
    Task(Task),
    /// The file follows the request. Returns its path on the server, which exists until the stream
    /// ends.
    Upload(FileKind),
    /// Returns the path at which the node should write a new download.
    Reserve(Download),
    /// The file follows the reply.
    Fetch(Source),
    /// Returns the downloads whose files exist.
    List,
    Delete(Download),
}

/// Work that needs no running node.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Task {
    /// Returns [`ServerFacts`].
    Facts,
    /// Starts the service.
    Start,
    /// Returns the output of `hearth logs`.
    Log,
    /// Returns the output of `hearth doctor report`.
    Report,
    /// Returns the minutes by which the local time is ahead of UTC.
    Zone,
    /// Returns the leanXMSS keys that the validator clients there load.
    XmssClients,
}

/// A file on the server for the app to fetch.
#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Source {
    Download(Download),
    /// The emergency sheet (instructions for a forced exit) next to a backup.
    Sheet(Download),
    /// A path that the node has named. A folder becomes an archive.
    Named(String),
}

/// File that the node writes for the laptop. It stays on the server until the laptop has it.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct Download {
    pub kind: FileKind,
    pub id: u32,
}

/// What the server can report without a running node.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ServerFacts {
    pub service: Service,
    pub stop_reason: Option<StopReason>,
}

/// Whether a system service starts the node when the server boots.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Service {
    On,
    Off,
    /// The system has no such service, as when Hearth wasn't installed from a package.
    #[serde(other)]
    Missing,
}

/// Why the node stays stopped until the owner starts it.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum StopReason {
    /// Its key shares were exported to another program.
    Export,
    /// The owner stopped it. This also stands for any reason that this version doesn't know.
    #[serde(other)]
    Owner,
}

/// Sets up yamux over `pipe`. A stream's receive window never grows, so that on a slow connection a
/// large file can't hold up the app's status updates.
pub(crate) fn multiplex<P: AsyncRead + AsyncWrite + Unpin>(
    pipe: P,
    mode: Mode,
) -> Connection<Compat<P>> {
    let mut config = Config::default();
    config.set_max_num_streams(MAX_STREAMS);
    config.set_max_connection_receive_window(Some(MAX_STREAMS * DEFAULT_CREDIT as usize));
    Connection::new(pipe.compat(), config, mode)
}

pub(crate) async fn send(
    stream: &mut (impl AsyncWrite + Unpin),
    message: &impl Serialize,
) -> io::Result<()> {
    stream.write_all(&encode(message).map_err(io::Error::other)?).await?;
    stream.flush().await
}

/// Reads one message, and no byte after it.
pub(crate) async fn receive<T: DeserializeOwned>(
    stream: &mut (impl AsyncRead + Unpin),
) -> io::Result<T> {
    let length = stream.read_u32().await? as usize;
    if length > MAX_FRAME_BYTES {
        return Err(io::ErrorKind::InvalidData.into());
    }

    let mut body = vec![0; length];
    stream.read_exact(&mut body).await?;
    Ok(serde_json::from_slice(&body)?)
}

/// Wraps an error as a lost connection.
pub(crate) fn lost(error: impl ToString) -> UiError {
    UiError::because(ErrorCode::ConnectionLost, error)
}

pub(crate) fn now_ms() -> i64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
}
