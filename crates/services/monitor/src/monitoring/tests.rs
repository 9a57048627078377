//! The files for Prometheus and Grafana against their own programs and types.

use std::collections::BTreeSet;
use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::process::Output;
use std::time::Duration;

use hearth_api::duty::OnChain;
use hearth_api::view::NodeView;
use hearth_duties::{DutyEvent, Failure, Round, Stage};
use hearth_runtime::TaskMonitor;
use hearth_status::{Publisher, judge};
use hearth_testkit::{cluster_view, operator, skip};
use hearth_types::{ClusterId, Duty, Slot};
use serde_json::{Value, json};
use tokio::process::Command;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::rules::{JOB, Rule, all};
use super::*;
use crate::metrics::{Fraction, MetricsRegistry, StatusMetrics, names, severity_label};

/// Time limit for Prometheus to start and to read the metrics twice.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Minutes without the problem, then with it, in the played series of a rule.
const BEFORE: u32 = 5;
const DURING: u32 = 30;

/// Metrics of a node that has missed a duty and has an alert. A metric without a value is not
/// shown.
async fn registered() -> MetricsRegistry {
    let mut registered = MetricsRegistry::default();
    let cluster = registered.register_cluster(ClusterId::new([1; 32]), "home");
    let duty = Duty::attester(Slot::new(5));
    let leader = operator(0);
    let failure = Failure {
        stage: Stage::Submit,
        code: hearth_duties::FailureCode::BroadcastBnError,
        detail: String::new(),
    };
    cluster.record_ping(leader, Duration::from_millis(1));
    cluster.record_duty_event(&DutyEvent::Decided {
        duty,
        round: Round::FIRST,
        leader,
        after_ms: 100,
    });
    cluster.record_duty_event(&DutyEvent::Submitted { duty, validators: 1, after_ms: 200 });
    cluster.record_duty_event(&DutyEvent::Finished {
        duty,
        validators: Vec::new(),
        failure: Some(failure),
        signers: vec![leader.share()],
        unheard: Vec::new(),
        fetched_ms: None,
        after_ms: None,
        other_chain: false,
    });
    cluster.count_on_chain_result(
        duty,
        &OnChain {
            delays: vec![Some(1), None],
            best: Some(1),
            settled: true,
            network: None,
            payload: None,
        },
        None,
    );
    cluster.set_month(Some(Fraction { part: 22_000, whole: 67_500 }), std::iter::empty());

    let alert = json!({"kind": {"code": "other_chain"}, "cluster": null, "severity": "critical", "since_ms": 1,
        "recovering_since_ms": null, "resolved_ms": null, "title": "t", "text": "", "action": null, "why": "",
        "rests": null});
    let alerts = vec![serde_json::from_value(alert).unwrap()];
    let view = NodeView { alerts, clusters: vec![cluster_view()], ..NodeView::default() };
    let status = StatusMetrics::default();
    registered.register_status(&status);
    // The publisher is gone, so this ends after the first view.
    let watcher = Publisher::new(judge(view)).watch();
    status.follow(watcher).await;
    registered
}

/// Queries of the dashboard.
fn queries() -> Vec<String> {
    let dashboard: Value = serde_json::from_str(&dashboard()).unwrap();
    let panels = dashboard["panels"].as_array().unwrap();
    let targets = panels.iter().filter_map(|panel| panel["targets"].as_array()).flatten();
    targets.map(|target| target["expr"].as_str().unwrap().to_owned()).collect()
}

/// Output of a program. `None` if it is not installed, and then the test is skipped.
async fn output(program: &str, arguments: &[&str], folder: &Path) -> Option<Output> {
    let output = Command::new(program).args(arguments).current_dir(folder).output().await;
    if let Err(error) = &output {
        skip(format_args!(
            "{program}: {error}. The Debian package prometheus has promtool and prometheus"
        ));
    }
    output.ok()
}

#[tokio::test]
async fn each_metric_of_both_files_is_registered() {
    let text = registered().await.text();
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let series: BTreeSet<&str> = lines.filter_map(|line| line.split(['{', ' ']).next()).collect();
    let files = rules() + &dashboard();
    let words = files.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    let is_metric =
        |word: &&str| ["hearth_", "core_", "p2p_"].iter().any(|prefix| word.starts_with(prefix));
    let used: BTreeSet<&str> = words.filter(is_metric).collect();
    assert!(used.contains(names::ALERT) && used.is_subset(&series), "{used:?} in {series:?}");
}

/// Series that makes each rule fire and end, as a test file of `promtool`.
fn played() -> Value {
    // Metric, its labels, its value without the problem and with it.
    let series = [
        ("up", json!({"job": JOB}), [1, 0]),
        (names::ALERT, json!({"code": "not_signing", "severity": "critical"}), [0, 1]),
        (names::ALERT, json!({"code": "slashed", "severity": "critical"}), [0, 1]),
        (names::ALERT, json!({"code": "budget", "severity": "warning"}), [0, 1]),
        (names::SPARE_OPERATORS, json!({"cluster_name": "home"}), [1, 0]),
    ];
    let tests = all().into_iter().zip(series).map(|(rule, (metric, mut labels, [fine, problem]))| {
        let shown = labels.as_object().unwrap().iter().map(|(label, value)| format!("{label}={value}"));
        let series = format!("{metric}{{{}}}", shown.collect::<Vec<_>>().join(","));
        let values =
            format!("{fine}+0x{} {problem}+0x{} {fine}+0x{BEFORE}", BEFORE - 1, DURING - 1);
        let Rule { name, minutes, severity, summary, command, .. } = rule;
        labels["severity"] = severity_label(severity).into();
        let filled = |text: String| text.replace("{{ $labels.code }}", "slashed");
        let fired = json!([{"exp_labels": labels,
            "exp_annotations": {"summary": filled(summary), "command": filled(command)}}]);
        let at = |minute: u32, name: &str, alerts: &Value| {
            json!({"eval_time": format!("{minute}m"), "alertname": name, "exp_alerts": alerts})
        };
        let none = json!([]);
        let fires = BEFORE + minutes;
        let mut expected =
            vec![at(fires - 1, name, &none), at(fires, name, &fired), at(BEFORE + DURING, name, &none)];
        let others = all().into_iter().filter(|other| other.name != name);
        expected.extend(others.map(|other| at(BEFORE + DURING - 1, other.name, &none)));
        json!({"interval": "1m", "input_series": [{"series": series, "values": values}],
            "alert_rule_test": expected})
    });
    json!({"rule_files": ["rules.yml"], "evaluation_interval": "1m", "tests": tests.collect::<Vec<_>>()})
}

#[tokio::test]
async fn each_rule_fires_and_ends_with_its_problem() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("rules.yml"), rules()).unwrap();
    // JSON is YAML as well.
    fs::write(folder.path().join("tests.yml"), played().to_string()).unwrap();
    if let Some(output) = output("promtool", &["test", "rules", "tests.yml"], folder.path()).await {
        assert!(output.status.success(), "{output:?}");
    }
}

/// Addresses on this computer that no program uses.
fn free_addresses() -> [SocketAddr; 2] {
    let ports: [u16; 2] = hearth_p2p::free_ports(2).unwrap().try_into().unwrap();
    ports.map(|port| (Ipv4Addr::LOCALHOST, port).into())
}

#[tokio::test]
async fn prometheus_answers_each_query_of_the_dashboard() {
    let folder = tempfile::tempdir().unwrap();
    let [metrics, server] = free_addresses();
    let config = json!({"global": {"scrape_interval": "1s", "scrape_timeout": "1s"},
        "scrape_configs": [{"job_name": JOB, "static_configs": [{"targets": [metrics]}]}]});
    fs::write(folder.path().join("prometheus.yml"), config.to_string()).unwrap();
    if output("prometheus", &["--version"], folder.path()).await.is_none() {
        return;
    }
    let stop = CancellationToken::new();
    let view = Publisher::new(judge(NodeView::default()));
    let listener = std::future::ready(tokio::net::TcpListener::bind(metrics).await.unwrap());
    registered().await.serve(metrics, listener, view, &TaskMonitor::default(), stop.clone());
    let mut prometheus = Command::new("prometheus");
    prometheus.args([
        "--config.file=prometheus.yml",
        "--storage.tsdb.path=data",
        "--log.level=error",
    ]);
    prometheus
        .arg(format!("--web.listen-address={server}"))
        .current_dir(folder.path())
        .kill_on_drop(true);
    let mut prometheus = prometheus.spawn().unwrap();

    let url = format!("http://{server}");
    let deadline = Instant::now() + TIMEOUT;
    for query in queries() {
        // A rate needs two measurements.
        while let Some(output) =
            output("promtool", &["query", "instant", &url, &query], folder.path()).await
        {
            if output.status.success() && !output.stdout.trim_ascii().is_empty() {
                break;
            }
            assert!(Instant::now() < deadline, "{query}: {output:?}");
            sleep(Duration::from_millis(500)).await;
        }
    }
    stop.cancel();
    prometheus.kill().await.unwrap();
}

#[tokio::test]
async fn dashboard_has_the_types_that_grafana_publishes() {
    let packages = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../ui/node_modules"));
    let types = packages.join("@grafana/schema/dist/types/index.d.ts");
    if !types.exists() {
        return skip(
            "the npm package @grafana/schema is not installed. Run npm ci in the folder ui",
        );
    }
    let folder = tempfile::tempdir().unwrap();
    let source = format!(
        "import type {{ Dashboard }} from '@grafana/schema';\nexport const dashboard: Dashboard = {};\n",
        dashboard()
    );
    fs::write(folder.path().join("dashboard.ts"), source).unwrap();
    let options = json!({"files": ["dashboard.ts"], "compilerOptions": {"strict": true, "noEmit": true,
        "skipLibCheck": true, "target": "es2022", "module": "preserve", "moduleResolution": "bundler",
        "types": [], "paths": {"@grafana/schema": [types]}}});
    fs::write(folder.path().join("tsconfig.json"), options.to_string()).unwrap();
    let mut compiler = Command::new("node");
    compiler
        .arg(packages.join("typescript/bin/tsc"))
        .args(["-p", "tsconfig.json"])
        .current_dir(folder.path());
    match compiler.output().await {
        Ok(output) => {
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout))
        }
        Err(error) => skip(format_args!("node: {error}")),
    }
}
