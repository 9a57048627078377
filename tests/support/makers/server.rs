//! One server for all host names, with and without TLS.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::{Arc, Mutex};

use base64::prelude::{BASE64_STANDARD, Engine};
use hearth_update::Timestamp;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};

/// State of the servers.
pub struct Served {
    /// Answers by their whole address.
    pub pages: BTreeMap<String, Page>,
    /// Addresses of all requests.
    pub requests: Vec<String>,
    /// Requests that GitHub's API still answers. Then it names a time that is half an hour away.
    pub requests_left: u32,
}

/// Answer at an address.
#[derive(Clone)]
pub enum Page {
    /// This content.
    File(Arc<Vec<u8>>),
    /// A redirect to this address.
    Redirect(String),
}

/// Listens on ports 443 and 80, and writes the certificate for these names.
pub(super) fn start(names: Vec<String>, certificate: &Path) -> Arc<Mutex<Served>> {
    let rcgen::CertifiedKey { cert, signing_key } =
        rcgen::generate_simple_self_signed(names).unwrap();
    let encoded = BASE64_STANDARD.encode(cert.der());
    std::fs::write(
        certificate,
        format!("-----BEGIN CERTIFICATE-----\n{encoded}\n-----END CERTIFICATE-----\n"),
    )
    .unwrap();
    let tls = ServerConfig::builder_with_provider(Arc::new(
        rustls::crypto::aws_lc_rs::default_provider(),
    ))
    .with_safe_default_protocol_versions()
    .unwrap()
    .with_no_client_auth()
    .with_single_cert(
        vec![cert.der().clone()],
        PrivatePkcs8KeyDer::from(signing_key.serialize_der()).into(),
    );
    let tls = Arc::new(tls.unwrap());

    let served = Arc::new(Mutex::new(Served {
        pages: BTreeMap::new(),
        requests: Vec::new(),
        requests_left: 60,
    }));
    let shared = Arc::clone(&served);
    listen(443, move |stream| {
        answer(
            "https",
            StreamOwned::new(ServerConnection::new(Arc::clone(&tls)).unwrap(), stream),
            &shared,
        )
    });
    let shared = Arc::clone(&served);
    listen(80, move |stream| answer("http", stream, &shared));
    served
}

fn listen(port: u16, serve: impl Fn(TcpStream) -> io::Result<()> + Clone + Send + 'static) {
    let listener = TcpListener::bind(("127.0.0.1", port)).unwrap();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let serve = serve.clone();
            std::thread::spawn(move || serve(stream));
        }
    });
}

fn answer(scheme: &str, mut stream: impl Read + Write, served: &Mutex<Served>) -> io::Result<()> {
    let mut head = String::new();
    let mut request = BufReader::new(&mut stream);
    while !head.ends_with("\r\n\r\n") && request.read_line(&mut head)? > 0 {}
    let (status, content) = served.lock().unwrap().answer(scheme, &head);
    write!(
        stream,
        "HTTP/1.1 {status}\r\nConnection: close\r\nContent-Length: {}\r\n\r\n",
        content.len()
    )?;
    if !head.starts_with("HEAD ") {
        stream.write_all(&content)?;
    }
    stream.flush()
}

impl Served {
    /// Status with further headers, and content.
    fn answer(&mut self, scheme: &str, head: &str) -> (String, Arc<Vec<u8>>) {
        let header = |wanted: &str| {
            let mut headers = head.lines().filter_map(|line| line.split_once(": "));
            headers
                .find(|(name, _)| name.eq_ignore_ascii_case(wanted))
                .map_or("", |(_, value)| value)
        };
        let url =
            format!("{scheme}://{}{}", header("host"), head.split(' ').nth(1).unwrap_or_default());
        self.requests.push(url.clone());
        if header("host") == "api.github.com" {
            let form = if url.contains("/commits/") {
                "application/vnd.github.sha"
            } else {
                "application/vnd.github+json"
            };
            if header("user-agent").is_empty() || header("accept") != form {
                return ("403 Forbidden".into(), Arc::default());
            }
            if self.requests_left == 0 {
                let reset = Timestamp::now().as_second() + 1_800;
                return (
                    format!(
                        "403 Forbidden\r\nx-ratelimit-remaining: 0\r\nx-ratelimit-reset: {reset}"
                    ),
                    Arc::default(),
                );
            }
            self.requests_left -= 1;
        }
        match self.pages.get(&url) {
            Some(Page::File(content)) => ("200 OK".into(), Arc::clone(content)),
            Some(Page::Redirect(to)) => (format!("302 Found\r\nLocation: {to}"), Arc::default()),
            None => ("404 Not Found".into(), Arc::default()),
        }
    }
}
