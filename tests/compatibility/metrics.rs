//! Metrics of a running node.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use hearth_testkit::LATE;
use hearth_tests::{TIMEOUT, free_ports, hearth, output_text, run};

/// Demo with a peer that sends junk. It ends with its standard input.
struct Demo(Child);

impl Demo {
    fn start(folder: &Path) -> Self {
        let mut command = Command::new(hearth());
        command.args(["demo", "--held", "--all-duties", "--flood", "4", "--keep"]).arg(folder);
        let command = command.env("HEARTH_STATE_DIR", folder.with_extension("state"));
        Self(
            command
                .stdin(Stdio::piped())
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()
                .unwrap(),
        )
    }

    /// Stops or starts an operator.
    fn toggle(&mut self, operator: u8) {
        writeln!(self.0.stdin.as_mut().unwrap(), "{operator}").unwrap();
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        drop(self.0.stdin.take());
        let _ended = self.0.wait();
    }
}

fn scraped(port: u16) -> String {
    let mut answer = String::new();
    if let Ok(mut stream) = TcpStream::connect(("127.0.0.1", port)) {
        let request = "GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
        let _asked = stream.write_all(request.as_bytes());
        let _answered = stream.read_to_string(&mut answer);
    }
    answer
}

/// Type and labels of each series by name.
fn series(text: &str) -> BTreeMap<&str, BTreeSet<&str>> {
    let mut all = BTreeMap::<_, BTreeSet<_>>::new();
    let mut kind = "";
    for line in text.lines() {
        if let Some(family) = line.strip_prefix("# TYPE ") {
            kind = family.rsplit(' ').next().unwrap();
        } else if !line.starts_with('#')
            && let Some((series, _)) = line.rsplit_once(' ')
        {
            let (name, labels) = series.split_once('{').unwrap_or((series, ""));
            let names = labels.split("=\"").filter_map(|part| part.rsplit(['"', ',']).next());
            all.entry(name)
                .or_default()
                .extend(names.filter(|name| !name.is_empty() && *name != "}").chain([kind]));
        }
    }
    all
}

#[test]
fn each_recorded_metric_has_its_type_and_labels() {
    let folder = tempfile::tempdir().unwrap();
    let operators = folder.path().join("operators");
    let node = operators.join("node1");
    let mut demo = Demo::start(&operators);
    let deadline = Instant::now() + TIMEOUT;
    let status = || run(&["status", "--data-dir", &node.display().to_string()]);
    while !status().status.success() {
        assert!(Instant::now() < deadline, "{LATE} the node never signs");
        sleep(Duration::from_millis(200));
    }
    let settings = node.join("settings.toml");
    let port = free_ports(1)[0];
    let text = fs::read_to_string(&settings).unwrap();
    fs::write(&settings, format!("metrics = \"127.0.0.1:{port}\"\n{text}")).unwrap();
    demo.toggle(2);
    while !output_text(&status()).contains("is stopped.") {
        assert!(Instant::now() < deadline, "{LATE} the node does not stop");
        sleep(Duration::from_millis(20));
    }
    demo.toggle(2);
    // The second one needs the result of an attestation, and the third a duty that was in time.
    let of_success = [
        "core_bcast_broadcast_delay_seconds_sum{",
        "hearth_operator_missing_signatures{",
        "core_tracker_success_duties_total{",
    ];
    while !of_success.iter().all(|name| scraped(port).contains(name)) {
        assert!(Instant::now() < deadline, "{LATE} no duty is done");
        sleep(Duration::from_millis(500));
    }
    // Without a third operator, duties are missed.
    demo.toggle(1);

    let records = [
        "metrics.txt",
        "e52ab44f/metrics.txt",
        "c73fb448/metrics.txt",
        "e66b7b3d3/metrics.txt",
        "6d13e7186/metrics.txt",
        "388754afb/metrics.txt",
    ];
    let recorded = records.map(super::text_of).concat();
    let missing = |text: &str| {
        let series = series(text);
        let missing = recorded.lines().filter(|line| {
            let mut words = line.split(' ');
            let found = words.next().and_then(|name| series.get(name));
            !found.is_some_and(|found| words.all(|word| found.contains(word)))
        });
        missing.map(str::to_owned).collect::<Vec<_>>()
    };
    assert!(recorded.lines().count() > 15);
    loop {
        let text = scraped(port);
        let missing = missing(&text);
        if missing.is_empty() {
            break;
        }
        assert!(Instant::now() < deadline, "{LATE} {missing:#?} are not in {text}");
        sleep(Duration::from_secs(1));
    }
}
