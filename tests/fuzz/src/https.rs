//! Encrypted connections with web servers, such as remote beacon nodes: TLS, and the frames of
//! HTTP/2.

use std::sync::{Arc, LazyLock};

use http_body_util::{BodyExt as _, Empty, Limited};
use hyper::Request;
use hyper::body::Bytes;
use hyper::client::conn::http2::handshake;
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, RootCertStore};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, copy, duplex, sink, split};
use tokio::runtime::{Builder, Runtime};

/// Size limit of a response.
const MAX_BYTES: usize = 1 << 16;
/// Bytes with which a client begins a connection. Source: RFC 9113, 3.4.
const PREFACE_BYTES: usize = 24;
/// Type of the frame with which a request begins. Source: RFC 9113, 6.2.
const HEADERS: u8 = 1;

static RUNTIME: LazyLock<Option<Runtime>> =
    LazyLock::new(|| Builder::new_current_thread().enable_all().build().ok());

/// TLS as in the clients of a node, without trusted certificates.
static TLS: LazyLock<Option<Arc<ClientConfig>>> = LazyLock::new(|| {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let versions =
        ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions().ok()?;
    Some(Arc::new(versions.with_root_certificates(RootCertStore::empty()).with_no_client_auth()))
});

/// Reads the bytes as the messages of a server, and as its frames after the encryption was removed.
pub fn https(input: &[u8]) {
    tls(input);
    let Some(runtime) = RUNTIME.as_ref() else { return };
    let body = runtime.block_on(http2(input));
    assert!(body.is_none_or(|body| body.len() <= MAX_BYTES), "the body is too long");
}

/// No server without a trusted certificate can complete a handshake.
fn tls(mut input: &[u8]) {
    let (Some(config), Ok(server)) = (TLS.as_ref(), ServerName::try_from("beacon.example")) else {
        return;
    };
    let Ok(mut connection) = ClientConnection::new(Arc::clone(config), server) else { return };
    while connection.read_tls(&mut input).is_ok_and(|length| length > 0) {
        if connection.process_new_packets().is_err() {
            return;
        }
        assert!(connection.is_handshaking(), "the certificate of a server was not checked");
    }
}

/// Sends a request to a server with these frames. Returns the body of the response.
async fn http2(frames: &[u8]) -> Option<Bytes> {
    let (near, mut far) = duplex(MAX_BYTES);
    let respond = async {
        let _ended = request(&mut far).await;
        let (mut reading, mut writing) = split(far);
        let mut nowhere = sink();
        let write = async {
            let _refused = writing.write_all(frames).await;
            let _refused = writing.shutdown().await;
        };
        let _ended = tokio::join!(write, copy(&mut reading, &mut nowhere));
    };
    let ask = async {
        let (mut sender, connection) =
            handshake(TokioExecutor::new(), TokioIo::new(near)).await.ok()?;
        let connection = tokio::spawn(connection);
        let request = Request::get("https://beacon.example/").body(Empty::<Bytes>::new()).ok()?;
        let response = sender.send_request(request).await;
        drop(sender);
        let body = match response {
            Ok(response) => Limited::new(response.into_body(), MAX_BYTES).collect().await.ok(),
            Err(_) => None,
        };
        let _ended = connection.await;
        body.map(|body| body.to_bytes())
    };
    tokio::join!(respond, ask).1
}

/// Reads up to the client's request. A response before it would be an error.
async fn request(far: &mut DuplexStream) -> std::io::Result<()> {
    far.read_exact(&mut [0; PREFACE_BYTES]).await?;
    loop {
        let mut head = [0; 9];
        far.read_exact(&mut head).await?;
        let [high, middle, low, kind, ..] = head;
        let length = u32::from_be_bytes([0, high, middle, low]);
        copy(&mut (&mut *far).take(length.into()), &mut sink()).await?;
        if kind == HEADERS {
            return Ok(());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn corpus_has_a_response() {
        let response = include_bytes!("../corpus/https/http2-response");
        let body = RUNTIME.as_ref().unwrap().block_on(http2(response));
        assert_eq!(body.as_deref(), Some(b"{}".as_slice()));
    }
}
