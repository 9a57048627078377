//! Commands that work while the node is stopped.

use super::*;

#[test]
fn clients_are_stopped_and_removed_without_their_node() {
    let work = WorkingFolder::new();
    for folder in ["node", "clients/data/geth-1", "clients/data/mine"] {
        fs::create_dir_all(work.path(folder)).unwrap();
    }
    work.refuses("clients remove --yes --data-dir node", "isn't managing any Ethereum clients");
    let catalogue = hearth_clients::Catalogue::built_in();
    let folder = work.path("clients");
    let program = json!({ "recipe": catalogue.clients[0], "origin": { "owner": "geth" } });
    let client = json!({ "package": { "client": program }, "data": "data/geth-1" });
    let setup = json!({
        "folder": folder, "network": catalogue.networks[0], "short_history": false, "ports": 0, "wanted": "running",
        "execution": client, "consensus": client, "announced": [], "created": ["data/geth-1"], "folders": 1,
        "checkpoint": { "stage": "confirmed", "attempt": 0, "distrusted": [], "trusted_ms": 0 },
    });
    let record =
        json!({ "revision": 1, "folder": folder, "launches": { "execution": {} }, "setup": setup });
    fs::write(work.path("node/clients.json"), record.to_string()).unwrap();
    work.refuses("clients remove --data-dir node", "Nothing was changed");

    // The lock of a supervisor, which ends once the command waits for it.
    let supervisor = fs::File::create(work.path("node/clients.lock")).unwrap();
    supervisor.lock().unwrap();
    let mut stop = command_in(work.folder.path(), hearth());
    let mut stop = stop
        .args(["clients", "stop", "--data-dir", "node"])
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(stop.stderr.take().unwrap()).lines().map(Result::unwrap);
    let first = lines.next().unwrap();
    let _unlocked = supervisor.unlock();
    let second = lines.next().unwrap();
    assert!(
        stop.wait().unwrap().success() && first.starts_with("Waiting for the clients to stop"),
        "{first}"
    );
    assert!(second.contains(&format!("data is still in {}", folder.display())), "{second}");
    assert_eq!(listing(&folder, 2), ["data", "data/geth-1", "data/mine"]);

    assert_eq!(
        work.succeeds("clients remove --yes --data-dir node").trim(),
        "The clients have been removed."
    );
    assert_eq!(listing(&folder, 2), ["data", "data/mine"]);
}

#[test]
fn log_and_report_of_a_stopped_node_come_from_its_folder() {
    let work = WorkingFolder::new();
    fs::create_dir(work.path("hearth")).unwrap();
    let settings = "nickname = 'Maya'\nbeacon-nodes = ['http://sam:hunter2@nas.example:5052']\n";
    fs::write(work.path("hearth/settings.toml"), settings).unwrap();
    let log = "2026-05-02T18:20:11.123456Z  WARN connection lost peer=2 address=203.0.113.7:3610\n";
    fs::write(work.path("hearth/hearth.log"), log).unwrap();

    assert!(work.succeeds("logs --level warn lost").contains("connection lost peer=2"));
    assert!(!work.succeeds("logs --level error").contains("lost"));
    work.succeeds("doctor report report.zip");
    assert!(fs::read(work.path("report.zip")).unwrap().starts_with(b"PK"));
    work.refuses("doctor report report.zip", "already exists and was not changed");
    let report = work.succeeds("doctor report --preview --json");
    assert!(report.contains("connection lost peer=2 address=ip-1:3610"), "{report}");
    assert!(report.contains("http://…@host-1:5052") && report.contains("Maya"), "{report}");
    for secret in ["hunter2", "nas.example", "203.0.113.7"] {
        assert!(!report.contains(secret), "{secret} in {report}");
    }
}

#[test]
fn monitoring_files_and_handbook_need_no_node() {
    let work = WorkingFolder::new();
    for (command, part) in [
        ("alerts metrics rules", "alert: HearthNotSigning"),
        ("alerts metrics dashboard", "\"schemaVersion\""),
        ("alerts handbook", "hearth alerts fix not_signing"),
    ] {
        assert!(work.succeeds(command).contains(part), "hearth {command}");
    }
    let page: String = serde_json::from_str(&work.succeeds("alerts handbook --json")).unwrap();
    assert!(work.succeeds("alerts handbook").contains(page.trim_end()));
}
