//! The HTTP server for Prometheus metrics, and for the health checks that container runtimes use.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::routing::get;
use hearth_api::health::HealthState;
use hearth_api::ssv_operator::OwnPart;
use hearth_api::view::{NodeState, NodeView};
use hearth_runtime::TaskMonitor;
use hearth_runtime::http_server::{self, Bounds};
use hearth_status::Publisher;
use hearth_text::text;
use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::{MetricsRegistry, lock};

/// The server's limits. They're low, because only a few scrapers connect.
const BOUNDS: Bounds =
    Bounds { connections: 16, idle: Duration::from_secs(5), answer: Duration::from_secs(10) };

impl MetricsRegistry {
    /// All metrics in the OpenMetrics text format.
    pub fn text(&self) -> String {
        encoded(&lock(&self.registry))
    }

    /// Serves `/metrics`, `/livez` and `/readyz` in the background, from when `listener` has opened
    /// `address` until `stop` is canceled.
    pub fn serve(
        &self,
        address: SocketAddr,
        listener: impl Future<Output = TcpListener> + Send + 'static,
        view: Publisher,
        task_monitor: &TaskMonitor,
        stop: CancellationToken,
    ) {
        let page =
            Arc::new(Page { registry: Arc::clone(&self.registry), encode_lock: Arc::default() });
        let router = Router::new().route("/metrics", get(read_page)).with_state(page);
        let router = router.route("/livez", get(|| async { "ok" }));
        let router = router.route("/readyz", get(|| async move { readiness(&view.current()) }));

        task_monitor.spawn_finite("the server of the metrics", async move {
            let Some(listener) = stop.run_until_cancelled(listener).await else { return };
            tracing::info!(%address, path = "/metrics", "serving metrics");
            if !address.ip().is_loopback() {
                tracing::warn!("metrics are readable from the network");
            }
            http_server::serve(listener, router, BOUNDS, stop).await;
        });
    }
}

/// The response to `/readyz`: whether the node can perform its duties, and if not, why. For SSV
/// committees, it only matters whether this node itself works as an operator.
pub(crate) fn readiness(view: &NodeView) -> (StatusCode, String) {
    let operator_works = *view.monitored_part() == OwnPart::Works && view.left_out.is_empty();
    let has_work = operator_works || view.without_committees().next().is_some();
    // The health states up to `NeedsYou` are those in which a cluster is signing.
    let clusters_sign = view
        .without_committees()
        .all(|cluster| cluster.refuses.is_none() && cluster.health.state <= HealthState::NeedsYou);
    let is_running =
        view.node.state == NodeState::Running && view.monitored_part().obstacle().is_none();

    if !(is_running && has_work && clusters_sign) {
        (StatusCode::SERVICE_UNAVAILABLE, view.health.sentence.clone())
    } else if view.beacons.iter().any(|beacon| beacon.state.usable() == Some(true)) {
        (StatusCode::OK, "ok".to_owned())
    } else {
        (StatusCode::SERVICE_UNAVAILABLE, text!("alert.noBeaconNode.title"))
    }
}

/// The state of the `/metrics` handler.
struct Page {
    registry: Arc<Mutex<Registry>>,
    /// Held while the metrics are encoded, so that concurrent scrapes use at most one CPU core.
    encode_lock: Arc<tokio::sync::Mutex<()>>,
}

/// Handles `/metrics`. Encoding takes milliseconds, so it's kept off the threads that perform
/// duties.
async fn read_page(
    State(page): State<Arc<Page>>,
) -> ([(axum::http::HeaderName, &'static str); 1], String) {
    let encode_lock = Arc::clone(&page.encode_lock).lock_owned().await;
    let written = tokio::task::spawn_blocking(move || {
        let _guard = encode_lock;
        encoded(&lock(&page.registry))
    });
    let text = written.await.unwrap_or_default();
    ([(CONTENT_TYPE, "application/openmetrics-text; version=1.0.0; charset=utf-8")], text)
}

fn encoded(registry: &Registry) -> String {
    let mut text = String::new();
    // Writing to a `String` cannot fail.
    let _written = encode(&mut text, registry);
    text
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{Receiver, channel};

    use prometheus_client::collector::Collector;
    use prometheus_client::encoding::DescriptorEncoder;

    use super::*;

    /// Metric that is written once the test sends a message.
    #[derive(Debug)]
    struct Slow(Mutex<Receiver<()>>);

    impl Collector for Slow {
        fn encode(&self, _: DescriptorEncoder<'_>) -> Result<(), std::fmt::Error> {
            let longest = Duration::from_secs(30);
            self.0.lock().unwrap().recv_timeout(longest).map_err(|_| std::fmt::Error)
        }
    }

    #[test]
    fn node_is_ready_only_while_it_can_sign() {
        use hearth_api::beacons::{BeaconState, BeaconView};
        for (health_state, state, refuses, status) in [
            (HealthState::Healthy, BeaconState::Ready, None, 200),
            (HealthState::Degraded, BeaconState::Ready, None, 200),
            (HealthState::NeedsYou, BeaconState::Ready, None, 200),
            (HealthState::NeedsYou, BeaconState::Ready, Some("its disk is full"), 503),
            (HealthState::Healthy, BeaconState::Stalled, None, 503),
            (HealthState::Working, BeaconState::Ready, None, 503),
            (HealthState::NotSigning, BeaconState::Ready, None, 503),
        ] {
            let mut view =
                NodeView { clusters: vec![hearth_testkit::cluster_view()], ..NodeView::default() };
            view.node.state = NodeState::Running;
            view.clusters[0].health.state = health_state;
            view.clusters[0].refuses = refuses.map(str::to_owned);
            view.beacons.push(BeaconView { state, ..BeaconView::default() });
            assert_eq!(readiness(&view).0, status, "{health_state:?} {state:?} {refuses:?}");
        }
    }

    #[tokio::test]
    async fn page_does_not_use_the_threads_of_duties() {
        let (sender, receiver) = channel();
        let mut registry = Registry::default();
        registry.register_collector(Box::new(Slow(Mutex::new(receiver))));
        let page = Arc::new(Page {
            registry: Arc::new(Mutex::new(registry)),
            encode_lock: Arc::default(),
        });
        // Both run on one thread, and the page is first.
        let ((_, text), sent) = tokio::join!(read_page(State(page)), async { sender.send(()) });
        assert!(sent.is_ok() && text.ends_with("# EOF\n"), "{text}");
    }
}
