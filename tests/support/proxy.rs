//! Proxy to a beacon node that a test can stop.

use std::pin::pin;

use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// State of a proxy.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ProxyMode {
    /// It forwards everything.
    Open,
    /// It keeps connections open and forwards nothing, like a program that hangs.
    Frozen,
    /// It closes all connections.
    Closed,
}

/// Proxy on loopback.
#[derive(Debug)]
pub struct Proxy {
    /// Its address.
    pub url: String,
    mode: watch::Sender<ProxyMode>,
    listening: JoinHandle<()>,
}

impl Proxy {
    /// Starts an open proxy to the server at `url`.
    pub async fn start(url: &str) -> Self {
        Self::start_at("127.0.0.1", url).await
    }

    /// Like [`Self::start`], on another address of this network namespace.
    pub async fn start_at(host: &str, url: &str) -> Self {
        let to = url.trim_start_matches("http://").to_owned();
        let listener = TcpListener::bind((host, 0)).await.expect("a port is free");
        let url = format!("http://{}", listener.local_addr().expect("a listener has an address"));
        let (mode, watched) = watch::channel(ProxyMode::Open);
        let listening = tokio::spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                tokio::spawn(forward(near, to.clone(), watched.clone()));
            }
        });
        Self { url, mode, listening }
    }

    /// Changes the state, also for open connections.
    pub fn set(&self, mode: ProxyMode) {
        self.mode.send_replace(mode);
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.listening.abort();
    }
}

async fn forward(mut near: TcpStream, to: String, mut mode: watch::Receiver<ProxyMode>) {
    let Ok(mut far) = TcpStream::connect(to).await else { return };
    let mut passing = pin!(copy_bidirectional(&mut near, &mut far));
    loop {
        let now = *mode.borrow_and_update();
        let changed = match now {
            ProxyMode::Closed => return,
            ProxyMode::Frozen => mode.changed().await,
            ProxyMode::Open => tokio::select! {
                _ended = &mut passing => return,
                changed = mode.changed() => changed,
            },
        };
        // The proxy was dropped.
        if changed.is_err() {
            return;
        }
    }
}
