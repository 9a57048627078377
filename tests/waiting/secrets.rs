//! Logs, metrics and command output contain no key share, password, token, node key or sealing key.

use std::fs;
use std::net::Ipv4Addr;
use std::path::PathBuf;

use hearth_home::Installation;
use hearth_signer::keystore::{Keystore, Password};
use hearth_testkit::NEVER_REPEAT;
use hearth_tests::{TestCluster, free_ports, webhook};
use hearth_types::Slot;

/// Bytes in every text format that a log or a response may use.
fn formats(secret: &[u8]) -> Vec<String> {
    let numbers = |with: &str| secret.iter().map(u8::to_string).collect::<Vec<_>>().join(with);
    vec![hex::encode(secret), hex::encode_upper(secret), numbers(", "), numbers(",")]
}

/// Password of the beacon node, and its form in a header: `maya:PASSWORD` in Base64.
const BEACON_PASSWORD: &str = "beacon-password-4711-hunter";
const BEACON_LOGIN: &str = "bWF5YTpiZWFjb24tcGFzc3dvcmQtNDcxMS1odW50ZXI";
/// Secret part of the address of a notification channel.
const CHANNEL_TOKEN: &str = "channel-token-0815-hunter";

/// Secrets of a cluster.
struct Secrets {
    all: Vec<String>,
    /// Folder with the logs of the nodes.
    logs: PathBuf,
}

impl Secrets {
    /// Position of the first secret that a text contains.
    fn find(&self, text: &str) -> Option<usize> {
        self.all.iter().position(|secret| text.contains(secret.as_str()))
    }
}

impl Drop for Secrets {
    /// Searches the logs if the test fails, because it can time out before it has read them.
    #[allow(clippy::print_stderr, reason = "it follows the message of the failure")]
    fn drop(&mut self) {
        let files =
            fs::read_dir(&self.logs).into_iter().flatten().flatten().map(|entry| entry.path());
        let logs = files.filter(|path| {
            std::thread::panicking() && path.extension().is_some_and(|it| it == "log")
        });
        for log in logs {
            if let Some(secret) =
                self.find(&String::from_utf8_lossy(&fs::read(&log).unwrap_or_default()))
            {
                eprintln!("{NEVER_REPEAT} secret {secret} is in {}", log.display());
            }
        }
    }
}

// Shows: no-debug-page, no-secret-output
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn logs_metrics_and_responses_contain_no_secret() {
    // Nodes need more time for each duty if they log everything.
    let mut cluster = TestCluster::with_operators(3)
        .slot_ms(3_000)
        .slots_per_epoch(2)
        .chain(|chain| chain.with_all_duties())
        .create()
        .await;
    let mut secrets = [BEACON_PASSWORD, BEACON_LOGIN, CHANNEL_TOKEN].map(str::to_owned).to_vec();
    let states = cluster.folder().join("state");
    let state = |number: u8| states.join(number.to_string());
    for number in 1..=3 {
        Installation::at(state(number)).load_or_create_sealing_key().expect("the folder is ours");
        let sealing_key =
            fs::read_to_string(state(number).join("sealing-key")).expect("it was created");
        secrets.extend(formats(&hex::decode(sealing_key.trim()).expect("the key is hex")));
        let home = cluster.home(number);
        let node_key =
            fs::read_to_string(home.join("charon-enr-private-key")).expect("each has a key");
        secrets.extend(formats(&hex::decode(node_key.trim()).expect("the key is hex")));
        for validator in 0..3 {
            let file = home.join(format!("validator_keys/keystore-insecure-{validator}.json"));
            let password = fs::read_to_string(file.with_extension("txt")).expect("a password");
            let keystore =
                Keystore::parse(&fs::read(&file).expect("a keystore")).expect("it is one");
            let share = keystore.decrypt(&Password::new(&password)).expect("it opens");
            secrets.extend(formats(&share.to_bytes()[..]));
            secrets.push(password.trim().to_owned());
        }
    }
    // Three sealing keys, three node keys and nine key shares in four formats each, nine passwords,
    // and the constants.
    assert_eq!(secrets.len(), (3 + 3 + 9) * 4 + 9 + 3);
    assert!(secrets.iter().all(|secret| secret.len() >= 16), "short ones would be found by chance");

    let secrets = Secrets { all: secrets, logs: cluster.folder().to_owned() };

    let ports = free_ports(3);
    let beacon = cluster.url.replace("://", &format!("://maya:{BEACON_PASSWORD}@"));
    // Errors contain addresses, so each node also has a beacon node that does not respond.
    let absent = format!("http://maya:{BEACON_PASSWORD}@127.0.0.1:{}", free_ports(1)[0]);
    cluster.start_at(
        |_| &beacon,
        |number, command| {
            command.args(["--beacon-node", &absent]).env("HEARTH_STATE_DIR", state(number));
            let address = format!("{}:{}", Ipv4Addr::LOCALHOST, ports[usize::from(number) - 1]);
            command.env("HEARTH_LOG", "trace").args(["--monitoring-address", &address]);
        },
    );
    let done = |cluster: &TestCluster| {
        let chain = cluster.chain.lock();
        let blocks = (0..=chain.head().get())
            .filter(|slot| chain.paid_in(Slot::new(*slot)).is_some())
            .count();
        blocks > 2
    };
    cluster
        .until("votes and blocks", |cluster| {
            done(cluster) && !cluster.votes_since(Slot::new(0)).is_empty()
        })
        .await;

    let (receiver, _messages) = webhook();
    let address = cluster.folder().join("address").display().to_string();
    for number in 1..=3 {
        let mut all = Vec::new();
        // The beacon node rejects the message.
        for (server, arrives) in [(&receiver, true), (&cluster.url, false)] {
            fs::write(&address, format!("{server}/{CHANNEL_TOKEN}")).expect("the folder is ours");
            let added = cluster
                .ask(number, &["alerts", "channels", "add", "webhook", "--secret-file", &address]);
            assert_eq!(added.starts_with("exit status: 0"), arrives, "{added}");
            all.push(("a new channel".to_owned(), added));
        }
        for question in [
            &["status"][..],
            &["status", "--verbose"],
            &["validator", "duties"],
            &["alerts"],
            &["logs", "--limit", "1000"],
            &["doctor", "report", "--preview"],
            &["alerts", "channels"],
            &["doctor"],
            &["doctor", "beacons"],
            &["slashing", "show"],
            &["validator", "fee-recipient"],
            &["validator", "exit"],
        ] {
            for json in [&["--json"][..], &[]] {
                let answer = cluster.ask(number, &[question, json].concat());
                assert!(!answer.starts_with("exit status: 2"), "{question:?}: {answer}");
                all.push((format!("{question:?}"), answer));
            }
        }
        let log = cluster.ask(number, &["logs"]);
        assert!(
            log.contains("TRACE") || log.contains("DEBUG"),
            "the node keeps its latest lines: {log}"
        );
        let page = async |path: &str| {
            let url = format!("http://127.0.0.1:{}/{path}", ports[usize::from(number) - 1]);
            hearth_beacon::download(&url.parse().expect("a URL"), 1 << 20).await
        };
        let metrics = page("metrics").await.expect("metrics");
        // Finding in Charon: its debug pages were open, too.
        assert!(
            page("debug/pprof/").await.is_err() && page("").await.is_err(),
            "there is another page"
        );
        all.push(("metrics".to_owned(), String::from_utf8(metrics).expect("they are text")));
        // The log is read after the node has stopped, because it also reports that.
        cluster.stop(&[number]);
        let log = cluster.log(number);
        assert!(
            log.contains("TRACE") && log.contains("DEBUG"),
            "the log of operator {number} is incomplete"
        );
        all.push(("log".to_owned(), log));
        for (place, text) in all {
            assert_eq!(secrets.find(&text), None, "operator {number}: a secret is in {place}");
        }
    }
}
