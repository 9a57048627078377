//! The owner signs a transaction of `hearth validator` in a real browser, with a test wallet.

use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};

use hearth_tests::workspace;
use serde_json::{Value, json};

use crate::realchain::chain::{CHAIN_ID, EXECUTION_PORT};
use crate::realchain::http::{bytes, call};
use crate::realchain::life::Life;
use crate::realchain::wallet;

/// Runs a command of the first operator with `--browser`. Returns its output, and what the wallet
/// has sent.
pub(crate) fn sign(life: &Life, line: &str) -> (String, Option<Value>) {
    let mut command = life.command(0, &format!("{line} --browser --yes"));
    let mut hearth =
        command.env("BROWSER", "none").stderr(Stdio::piped()).spawn().expect("hearth starts");
    let mut told = String::new();
    let mut sent = None;
    for line in
        BufReader::new(hearth.stderr.take().expect("it is piped")).lines().map_while(Result::ok)
    {
        if let Some(url) =
            line.split_whitespace().find(|word| word.starts_with("http://127.0.0.1:"))
        {
            sent = sent.or_else(|| visit(url));
        }
        told.extend([&line, "\n"]);
    }
    (format!("{}\n{told}", hearth.wait().expect("it was started")), sent)
}

fn visit(url: &str) -> Option<Value> {
    let mut command = Command::new("node");
    command.arg(workspace().join("ui/scripts/wallet.mjs"));
    command.args([url, "--chain", &CHAIN_ID.to_string(), "--account", wallet::ACCOUNT]);
    let mut browser =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("node starts");
    let mut answers = browser.stdin.take().expect("it is piped");
    let mut sent = None;
    for line in
        BufReader::new(browser.stdout.take().expect("it is piped")).lines().map_while(Result::ok)
    {
        let request: Value = serde_json::from_str(&line).expect("a line of JSON");
        let result = match request["method"].as_str() {
            Some("eth_sendTransaction") => {
                send(sent.insert(request["params"][0].clone()))["transactionHash"].take()
            }
            Some(method) => call(EXECUTION_PORT, method, &request["params"])["result"].take(),
            None => break,
        };
        writeln!(answers, "{}", json!({ "result": result })).expect("the browser waits");
    }
    drop(answers);
    browser.wait().expect("it was started");
    sent
}

fn send(transaction: &Value) -> Value {
    let wei = u128::from_str_radix(&transaction["value"].as_str().expect("a value")[2..], 16)
        .expect("a number");
    wallet::transact(transaction["to"].as_str(), wei, &bytes(&transaction["data"]))
}
