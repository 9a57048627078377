//! Nodes that cannot sign, and nodes that do not receive their duties.

#![allow(clippy::indexing_slicing, reason = "helpers of a test fail as tests do")]

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hearth_api::client::Client;
use hearth_api::history::{HistoryReply, HistoryRequest};
use hearth_api::message::Role;
use hearth_testkit::LATE;
use hearth_tests::TestCluster;
use hearth_types::Slot;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::faulty_beacon_node::request;

/// Folder in which no file can be created, not even by root.
#[cfg(target_os = "linux")]
struct Immutable(std::path::PathBuf);

#[cfg(target_os = "linux")]
impl Immutable {
    fn set(&self, attribute: &str) -> bool {
        let status = std::process::Command::new("chattr").arg(attribute).arg(&self.0).status();
        status.is_ok_and(|status| status.success())
    }
}

#[cfg(target_os = "linux")]
impl Drop for Immutable {
    fn drop(&mut self) {
        self.set("-i");
    }
}

// Shows: closed-folder
#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn attestations_continue_with_one_operator_offline_and_one_that_cannot_create_files() {
    let mut cluster = TestCluster::with_operators(4).start().await;
    let signs = |cluster: &TestCluster| cluster.ask(4, &["status"]).contains("oldest first: ooo");
    cluster.until("it signs", signs).await;
    let folder = Immutable(cluster.home(4));
    if !folder.set("+i") {
        return hearth_testkit::skip("chattr +i needs root, and a file system with attributes");
    }
    assert!(std::fs::write(folder.0.join("new"), "").is_err());
    cluster.stop(&[3]);
    let from = cluster.head().saturating_add(2);
    cluster.until("attestations continue", |cluster| cluster.votes_since(from).len() >= 8).await;
}

/// Starts a proxy to a beacon node that rejects requests for attester duties while `rejects` is
/// set.
async fn start_proxy(to: &str, rejects: Arc<AtomicBool>) -> String {
    let to = to.trim_start_matches("http://").to_owned();
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
    let url = format!("http://{}", listener.local_addr().expect("a listener has an address"));
    tokio::spawn(async move {
        while let Ok((near, _)) = listener.accept().await {
            let to = to.clone();
            let rejects = Arc::clone(&rejects);
            tokio::spawn(async move { forward(near, &to, &rejects).await.unwrap_or_default() });
        }
    });
    url
}

async fn forward(mut near: TcpStream, to: &str, rejects: &AtomicBool) -> std::io::Result<()> {
    let request = request(&mut near).await?;
    let line = request.split(|byte| *byte == b'\r').next().unwrap_or_default();
    if rejects.load(Ordering::Relaxed)
        && String::from_utf8_lossy(line).contains("/duties/attester/")
    {
        let body = r#"{"code":503,"message":"too busy for duties"}"#;
        let head = format!(
            "HTTP/1.0 503 Busy\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\r\n",
            body.len()
        );
        return near.write_all([head.as_bytes(), body.as_bytes()].concat().as_slice()).await;
    }
    let mut far = TcpStream::connect(to).await?;
    far.write_all(&request).await?;
    let mut answer = Vec::new();
    far.read_to_end(&mut answer).await?;
    near.write_all(&answer).await
}

async fn history(cluster: &TestCluster, number: u8) -> HistoryReply {
    let mut window =
        Client::connect(&cluster.home(number), Role::Window).await.expect("the node responds");
    window.history(HistoryRequest::default()).await.expect("it has a history")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn duties_that_no_beacon_node_reports_have_their_results_from_the_chain() {
    let mut cluster = TestCluster::with_operators(4).create().await;
    let one = Arc::new(AtomicBool::new(false));
    let others = Arc::new(AtomicBool::new(false));
    let of_one = start_proxy(&cluster.url, Arc::clone(&one)).await;
    let of_others = start_proxy(&cluster.url, Arc::clone(&others)).await;
    cluster.start_at(|number| if number == 4 { &of_one } else { &of_others }, |_, _| {});
    cluster.until("all sign", |cluster| cluster.ask(4, &["status"]).contains("ooo")).await;
    cluster.epochs_pass(3).await;
    let before = history(&cluster, 4).await.total;
    one.store(true, Ordering::Relaxed);
    let is_reported = |cluster: &TestCluster| {
        cluster.ask(4, &["alerts"]).contains("failing requests needed for duties")
    };
    cluster.until("operator 4 has an alert, although the others sign", is_reported).await;
    assert!(cluster.ask(4, &["status"]).contains("too busy for duties"));

    others.store(true, Ordering::Relaxed);
    cluster.epochs_pass(4).await;
    [one, others].iter().for_each(|rejects| rejects.store(false, Ordering::Relaxed));
    let is_listed = |cluster: &TestCluster| {
        cluster
            .ask(4, &["validator", "duties", "--misses"])
            .contains("This node didn't participate")
    };
    cluster.until("duties that no operator knew are missed", is_listed).await;
    cluster.epochs_pass(5).await;
    let total = history(&cluster, 4).await.total;
    let end = cluster.head().get() - 8;
    let lacking = end
        - cluster.votes_since(Slot::default()).iter().filter(|(slot, _)| slot.get() < end).count()
            as u64;
    assert!(
        total.missed >= before.missed + 8 && u64::from(total.missed) <= lacking,
        "{LATE} {total:?} of {lacking}"
    );
}
