//! Responses of servers over HTTP, and of mail, alert and time servers.

use std::net::{Ipv4Addr, UdpSocket};
use std::ops::Range;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use tokio::runtime::{Builder, Runtime};

use crate::assert_is_a_line;

/// Position of the time in a request, and in the answer that must repeat it. Source: RFC 5905, 7.3.
const SENT: Range<usize> = 40..48;
const REPEATED: Range<usize> = 24..32;

/// Longest answer of the time server.
const DATAGRAM_BYTES: usize = 8 << 10;

/// Time server on loopback with a given answer.
struct TimeServer {
    address: String,
    answer: Arc<Mutex<Vec<u8>>>,
    runtime: Runtime,
}

static SERVER: LazyLock<Option<TimeServer>> = LazyLock::new(TimeServer::start);

impl TimeServer {
    /// `None`: the system provides no socket or no runtime.
    fn start() -> Option<Self> {
        let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).ok()?;
        let address = socket.local_addr().ok()?.to_string();
        let answer: Arc<Mutex<Vec<u8>>> = Arc::default();
        let runtime = Builder::new_current_thread().enable_all().build().ok()?;
        let shared = Arc::clone(&answer);
        std::thread::spawn(move || {
            let mut request = [0; 1_024];
            while let Ok((length, from)) = socket.recv_from(&mut request) {
                let mut answer = shared.lock().unwrap_or_else(PoisonError::into_inner).clone();
                let sent = request.get(..length).and_then(|request| request.get(SENT));
                if let (Some(repeated), Some(sent)) = (answer.get_mut(REPEATED), sent) {
                    repeated.copy_from_slice(sent);
                }
                let _not_sent = socket.send_to(&answer, from);
            }
        });
        Some(Self { address, answer, runtime })
    }
}

/// Reads the bytes as the response of each kind of server. Errors must be one line.
pub fn service(input: &[u8]) {
    assert_is_a_line(&hearth_channels::fuzz::refusal(input));
    let Some(TimeServer { address, answer, runtime }) = &*SERVER else { return };
    // A longer datagram could not be sent, and the client would wait for it.
    input
        .get(..DATAGRAM_BYTES)
        .unwrap_or(input)
        .clone_into(&mut answer.lock().unwrap_or_else(PoisonError::into_inner));
    runtime.block_on(async {
        let _offset = hearth_monitor::fuzz::time_server(address.clone()).await;
        let _body = hearth_p2p::fuzz::http(input.to_vec()).await;
        // The library quotes the server, and the channels clean it.
        let _error = hearth_channels::fuzz::email(input.to_vec()).await;
    });
}
