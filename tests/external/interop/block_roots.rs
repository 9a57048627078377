//! Roots of blocks that Charon sends. It sends JSON, and Hearth reads only SSZ, so Lodestar's
//! libraries compute them.

use std::process::Stdio;

use hearth_tests::signing_client::FORK;
use hearth_tests::workspace;
use hearth_types::Root;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::Mutex;

/// Process that computes roots.
pub(crate) struct BlockRoots(Mutex<Process>);

struct Process {
    input: ChildStdin,
    output: Lines<BufReader<ChildStdout>>,
    _child: Child,
}

impl BlockRoots {
    /// Starts the process. The packages of `tests/external/devnet` must be installed.
    pub(crate) fn start() -> Self {
        let folder = workspace().join("tests/external/devnet");
        let mut child = Command::new("node")
            .arg(folder.join("block-roots.mjs"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .expect("Node.js is installed");
        let input = child.stdin.take().expect("it is a pipe");
        let output = BufReader::new(child.stdout.take().expect("it is a pipe")).lines();
        Self(Mutex::new(Process { input, output, _child: child }))
    }

    /// Root of a block.
    pub(crate) async fn root(&self, blinded: bool, block: &Value) -> Root {
        let line = json!({ "fork": FORK, "blinded": blinded, "block": block }).to_string() + "\n";
        let mut process = self.0.lock().await;
        process.input.write_all(line.as_bytes()).await.expect("it is running");
        let root = process
            .output
            .next_line()
            .await
            .expect("it is running")
            .expect("it returns every root");
        root.parse().expect("a root")
    }
}
