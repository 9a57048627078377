//! Opens a port that duties don't need, such as the one for metrics. If that fails, the node keeps
//! running, raises an alert, and retries.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use hearth_api::incidents::UnavailableFeature;
use tokio::net::TcpListener;
use tokio::time::sleep;

use crate::status::{StatusEvent, StatusSender};

const BIND_RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// A TCP port that may not be open yet.
pub struct OptionalPort {
    alert: PortAlert,
    attempt: io::Result<TcpListener>,
    is_needed: bool,
}

impl OptionalPort {
    /// Makes the first attempt. `feature` names what the port is for, such as "metrics".
    ///
    /// A port that `is_needed` for duties is never opened, even while its owner isn't using it.
    pub async fn bind(
        feature: &'static str,
        address: SocketAddr,
        is_needed: bool,
        events: StatusSender,
    ) -> Self {
        let attempt = open(address, is_needed).await;
        if let Err(error) = &attempt {
            tracing::warn!(feature, %address, %error, "cannot open a port, duties continue");
        }
        Self { alert: PortAlert { feature, address, events }, attempt, is_needed }
    }

    /// Waits until the port is open. The alert lasts until then, or until the future is dropped.
    pub async fn opened(self) -> TcpListener {
        let Self { alert, mut attempt, is_needed } = self;
        loop {
            match attempt {
                Ok(listener) => return listener,
                Err(error) => alert.raise(&error),
            }
            sleep(BIND_RETRY_INTERVAL).await;
            attempt = open(alert.address, is_needed).await;
        }
    }
}

async fn open(address: SocketAddr, is_needed: bool) -> io::Result<TcpListener> {
    if is_needed {
        return Err(io::Error::other("another setting uses this port for duties"));
    }
    TcpListener::bind(address).await
}

/// Reports a port that can't be opened. Dropping it ends the alert.
struct PortAlert {
    feature: &'static str,
    address: SocketAddr,
    events: StatusSender,
}

impl PortAlert {
    fn raise(&self, error: &io::Error) {
        let failure = UnavailableFeature {
            feature: self.feature.to_owned(),
            target: self.address.to_string(),
            reason: error.to_string(),
        };
        self.events.send(StatusEvent::OptionalFeature(self.feature, Some(failure)));
    }
}

impl Drop for PortAlert {
    fn drop(&mut self) {
        self.events.send(StatusEvent::OptionalFeature(self.feature, None));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Shows: optional-port
    #[tokio::test(start_paused = true)]
    async fn taken_port_is_an_alert_until_it_is_free() {
        let address = SocketAddr::from(([127, 0, 0, 1], hearth_p2p::free_ports(1).unwrap()[0]));
        let taken = TcpListener::bind(address).await.unwrap();
        let (events, mut received) = StatusSender::new();
        let port = OptionalPort::bind("metrics", address, false, events).await;

        let owner = async {
            let Some(StatusEvent::OptionalFeature("metrics", Some(failure))) =
                received.recv().await
            else {
                panic!("no alert")
            };
            assert_eq!(failure.target, address.to_string());
            drop(taken);
            let mut last = None;
            while let Some(event) = received.recv().await {
                last = Some(event);
            }
            assert!(matches!(last, Some(StatusEvent::OptionalFeature("metrics", None))));
        };
        let (listener, ()) = tokio::join!(port.opened(), owner);
        assert_eq!(listener.local_addr().unwrap(), address);
    }
}
