//! One-time page on this computer, from which a browser's wallet gets a transaction.

mod claim;
mod content;
mod peer;
mod secret;
mod site;
#[cfg(test)]
mod tests;

use std::convert::Infallible;
use std::net::Ipv4Addr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use hearth_api::wallet::{Transaction, WalletResult};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::call::Call;
use crate::error::WalletError;
use site::Site;

/// Time after which a page ends without a result.
const LIFETIME: Duration = Duration::from_secs(600);
/// Time limit of a connection, which has one request.
const CONNECTION_TIME: Duration = Duration::from_secs(10);
/// Most connections. Further ones wait.
const MAX_CONNECTIONS: usize = 32;
/// Longest head of a request. A browser adds the cookies of all other pages of this computer.
const LONGEST_HEAD: usize = 64 << 10;
/// Pause after a connection was not accepted, for example because there are too many open files.
const REST: Duration = Duration::from_millis(100);

/// Page for one fixed transaction. It responds only during [`WalletPage::result`].
pub struct WalletPage {
    listener: TcpListener,
    port: u16,
    site: Arc<Site>,
    serves_others: bool,
}

impl WalletPage {
    /// Takes a random port on `127.0.0.1`.
    ///
    /// Errors: [`WalletError`].
    pub async fn open(transaction: &Transaction) -> Result<Self, WalletError> {
        if transaction.from_safe {
            return Err(WalletError::NeedsSafe);
        }
        let call = Call::new(transaction)?;
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.map_err(WalletError::Listen)?;
        let address = listener.local_addr().map_err(WalletError::Listen)?;
        let site = Site::new(address, call).map_err(WalletError::Listen)?;
        Ok(Self { listener, port: address.port(), site: Arc::new(site), serves_others: false })
    }

    /// The same page, also for other users of this computer, such as that of a tunnel. Its address must then never
    /// be the argument of a program.
    #[must_use]
    pub fn for_any_user(self) -> Self {
        Self { serves_others: true, ..self }
    }

    /// Address of the page. It contains the token, so it must not be logged.
    pub fn url(&self) -> String {
        self.site.url()
    }

    /// Port of the page.
    pub const fn port(&self) -> u16 {
        self.port
    }

    /// Serves the page until the wallet has answered, `stop` completes, or ten minutes have passed.
    pub async fn result(self, stop: impl Future<Output = ()>) -> WalletResult {
        let mut stop = pin!(stop);
        let mut expired = pin!(sleep(LIFETIME));
        let mut connections = JoinSet::new();
        loop {
            tokio::select! {
                biased;
                () = &mut stop => break,
                () = &mut expired => break,
                Some(_closed) = connections.join_next() => {
                    if self.site.claim.has_ended() {
                        break;
                    }
                }
                accepted = self.listener.accept(), if connections.len() < MAX_CONNECTIONS => match accepted {
                    Ok((_, from)) if !self.serves_others && peer::is_other_user(self.port, from) => {}
                    Ok((stream, _)) => drop(connections.spawn(serve(stream, Arc::clone(&self.site)))),
                    Err(_) => sleep(REST).await,
                },
            }
        }
        self.site.claim.end()
    }
}

async fn serve(stream: TcpStream, site: Arc<Site>) {
    let service = service_fn(move |request| {
        let site = Arc::clone(&site);
        async move { Ok::<_, Infallible>(site.respond(request).await) }
    });
    let mut server = http1::Builder::new();
    server.keep_alive(false).max_buf_size(LONGEST_HEAD);
    // The claim has all that a broken connection changes.
    let _ended = timeout(CONNECTION_TIME, server.serve_connection(TokioIo::new(stream), service)).await;
}
