use std::net::SocketAddr;
use std::sync::Arc;

use rustls::{ClientConfig, RootCertStore};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpSocket};
use tokio::task::JoinHandle;

use super::*;

#[tokio::test]
async fn proxy_that_fails_is_named_without_its_password() {
    for (status, expected) in
        [(407, "name and password"), (403, "won't connect"), (502, "won't connect")]
    {
        let (proxy, head) = serve_once(status).await;
        let failure =
            get("https://releases.example/secret", Access::OwnersProxy, proxy).await.unwrap_err();
        assert!(
            failure.contains(&format!("http://{proxy}")) && failure.contains(expected),
            "{failure}"
        );
        assert!(!failure.contains("secret"), "{failure}");

        let head = head.await.unwrap();
        assert!(head.starts_with("CONNECT releases.example:443 "), "{head}");
        assert!(head.contains("Basic bWF5YTpzZWNyZXQ="), "{head}");
    }
}

#[tokio::test]
async fn closed_port_is_blamed_on_the_proxy_only_if_the_request_uses_it() {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
    let closed = socket.local_addr().unwrap();

    let url = format!("https://releases.example:{}", closed.port());
    let of_proxy = get(&url, Access::OwnersProxy, closed).await.unwrap_err();
    assert_eq!(of_proxy, text!("web.proxy.unreachable", proxy = format!("http://{closed}")));
    let of_server = get(&url, Access::Direct, closed).await.unwrap_err();
    assert!(of_server.starts_with("the server isn't accepting connections"), "{of_server}");
}

#[tokio::test]
async fn direct_requests_neither_use_the_proxy_nor_reveal_its_password() {
    for (host, access) in [("releases.example", Access::Direct), ("127.0.0.1", Access::OwnersProxy)]
    {
        let (proxy, _) = serve_once(502).await;
        let (server, head) = serve_once(200).await;
        assert_eq!(
            get(&format!("http://{host}:{}", server.port()), access, proxy).await,
            Ok(200),
            "{host}"
        );
        assert!(!head.await.unwrap().contains("Basic"), "{host}");
    }
}

#[test]
fn causes_on_this_computer_are_told_from_those_of_the_server() {
    // As the TLS library and the connector wrap them.
    let of_tls =
        |error| io::Error::other(io::Error::other(rustls::Error::InvalidCertificate(error)));
    for (error, expected) in [
        (of_tls(CertificateError::NotValidYet), "clock on the node's computer"),
        (of_tls(CertificateError::Expired), "clock on the node's computer"),
        (of_tls(CertificateError::UnknownIssuer), "Antivirus software"),
        (of_tls(CertificateError::NotValidForName), "requires you to sign in"),
        (ErrorKind::PermissionDenied.into(), "firewall"),
        (ErrorKind::NetworkUnreachable.into(), "the node's computer has no network"),
        (ErrorKind::ConnectionReset.into(), "connection reset"),
    ] {
        let failure = WebFailure::from_error(&error, Access::Direct).to_string();
        assert!(failure.contains(expected), "{error}: {failure}");
    }
}

/// Status of a request while this proxy is set, or the text of its failure.
async fn get(url: &str, access: Access, proxy: SocketAddr) -> Result<u16, String> {
    let settings =
        move || Matcher::builder().all(format!("http://maya:secret@{proxy}")).build_lossy();
    let tls = ClientConfig::builder_with_provider(Arc::new(
        rustls::crypto::aws_lc_rs::default_provider(),
    ));
    let tls = tls
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(RootCertStore::empty());
    let client = access.client_with(tls.with_no_client_auth(), settings);
    let client =
        client.resolve("releases.example", SocketAddr::from(([127, 0, 0, 1], 0))).build().unwrap();
    match client.get(url).send().await {
        Ok(response) => Ok(response.status().as_u16()),
        Err(error) => Err(WebFailure::with_settings(&error, access, &settings()).to_string()),
    }
}

/// Address of a server that answers one request, and the head of that request.
async fn serve_once(status: u16) -> (SocketAddr, JoinHandle<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let head = tokio::spawn(async move {
        let mut stream = BufReader::new(listener.accept().await.unwrap().0);
        let mut head = String::new();
        while stream.read_line(&mut head).await.unwrap() > "\r\n".len() {}
        stream
            .write_all(format!("HTTP/1.1 {status} X\r\ncontent-length: 0\r\n\r\n").as_bytes())
            .await
            .unwrap();
        head
    });
    (address, head)
}
