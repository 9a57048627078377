//! Demo with real nodes on a simulated chain. While it runs, the window shows it instead of the user's node.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_text::text;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::program::helper;

/// Time limit for the start of a demo.
const START_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY: Duration = Duration::from_millis(200);
const OPERATORS: u8 = 4;

/// Argument that starts the app with the demo.
pub(crate) const ARGUMENT: &str = "--demo";

/// Node that the window shows: the owner's, or the first of a demo.
#[derive(Debug)]
pub(crate) struct ShownNode {
    own: PathBuf,
    shown: watch::Sender<PathBuf>,
    demo: Mutex<Option<Running>>,
}

/// Running demo. It ends when its input ends, so it never outlives the app.
#[derive(Debug)]
struct Running {
    process: Child,
    input: Option<ChildStdin>,
}

impl ShownNode {
    pub(crate) fn new(own: PathBuf) -> Self {
        Self { shown: watch::Sender::new(own.clone()), own, demo: Mutex::new(None) }
    }

    /// Data folder of the shown node, with its changes.
    pub(crate) fn folder(&self) -> watch::Receiver<PathBuf> {
        self.shown.subscribe()
    }

    pub(crate) fn shows_demo(&self) -> bool {
        self.running().is_some()
    }

    fn running(&self) -> MutexGuard<'_, Option<Running>> {
        self.demo.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts a demo, and shows it as soon as its first node answers.
    pub(crate) async fn start_demo(&self, program: &Path) -> Result<(), UiError> {
        if self.shows_demo() {
            return Ok(());
        }
        let failed = |error: std::io::Error| UiError::because(ErrorCode::NotRunning, error);
        let mut demo = helper(program);
        demo.args(["demo", "--held", "--operators", &OPERATORS.to_string()]);
        demo.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut process = demo.spawn().map_err(failed)?;
        let input = process.stdin.take();
        let output = process.stdout.take();
        let mut running = Running { process, input };
        let first_line = tokio::task::spawn_blocking(move || {
            let mut line = String::new();
            let _nothing = output.map(|output| BufReader::new(output).read_line(&mut line));
            line
        });
        let cluster = first_line.await.map_err(|error| failed(std::io::Error::other(error)))?;
        let first = Path::new(cluster.trim()).join("node0");
        let deadline = Instant::now() + START_TIMEOUT;
        while Client::connect(&first, Role::Window).await.is_err() {
            let ended = !matches!(running.process.try_wait(), Ok(None));
            if ended || Instant::now() > deadline {
                return Err(UiError::because(ErrorCode::NotRunning, text!("demo.notStarted")));
            }
            sleep(RETRY).await;
        }
        *self.running() = Some(running);
        self.shown.send_replace(first);
        Ok(())
    }

    /// Stops an operator of the demo, or starts it again.
    pub(crate) fn toggle_operator(&self, number: u8) -> Result<(), UiError> {
        let mut running = self.running();
        let sent =
            running.as_mut().and_then(|demo| demo.input.as_mut()).map(|input| writeln!(input, "{number}"));
        match sent {
            Some(Ok(())) => Ok(()),
            _ => Err(UiError::because(ErrorCode::NotReady, text!("demo.none"))),
        }
    }

    /// Shows the owner's node again. Returns a handle to wait for the end of the demo.
    pub(crate) fn leave_demo(&self) -> Option<JoinHandle<()>> {
        self.shown.send_replace(self.own.clone());
        let mut demo = self.running().take()?;
        drop(demo.input.take());
        Some(std::thread::spawn(move || {
            let _ended = demo.process.wait();
        }))
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[tokio::test]
    async fn failed_start_of_the_demo_keeps_the_owners_node() {
        let shown_node = ShownNode::new(PathBuf::from("/own"));
        let error = shown_node.start_demo(Path::new("false")).await.unwrap_err();
        assert_eq!(error.code, ErrorCode::NotRunning);
        assert_eq!(
            (shown_node.folder().borrow().clone(), shown_node.shows_demo()),
            (PathBuf::from("/own"), false)
        );
        assert_eq!(shown_node.toggle_operator(2).unwrap_err().code, ErrorCode::NotReady);
        assert!(shown_node.leave_demo().is_none());
    }
}
