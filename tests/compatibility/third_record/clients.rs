//! `clients.json` of a node whose clients run. No test starts them.

use std::fs;
use std::path::Path;

use hearth_clients::{clients_folder, remove_without_node, stop_without_node};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{lost, text_of};

/// Data folder with the recorded file, whose paths lead into that folder.
fn data_folder() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let quoted = json!(folder.path()).to_string();
    let text = text_of("clients/clients.json").replace("/hearth", quoted.trim_matches('"'));
    fs::write(folder.path().join("clients.json"), text).unwrap();
    folder
}

fn stored(folder: &Path) -> Value {
    serde_json::from_slice(&fs::read(folder.join("clients.json")).unwrap()).unwrap()
}

/// Rewrites a program from a catalogue as the release that it's migrated to.
fn expect_release(program: &mut Value) {
    let file = &program["origin"]["catalogue"];
    let evidence = json!({ "catalogue": { "sha256": file["sha256"] } });
    let file = json!({ "name": file["name"], "url": file["url"], "bytes": file["bytes"], "evidence": evidence });
    let release = json!({ "version": program["recipe"]["version"], "file": file });
    program["origin"] = json!({ "release": release });
}

#[test]
fn recorded_clients_are_stopped_and_keep_their_whole_setup() {
    let folder = data_folder();
    let mut old = stored(folder.path());
    assert_eq!(old["setup"]["wanted"], "running");
    assert!(stop_without_node(folder.path()).unwrap().is_some());

    let new = stored(folder.path());
    old["setup"]["wanted"] = json!("stopped");
    expect_release(&mut old["setup"]["consensus"]["package"]["client"]);
    assert_eq!(lost(&old["setup"], &new["setup"], "setup"), None);
    assert_eq!(new["revision"], old["revision"].as_u64().unwrap() + 1);
    assert_eq!(new["launches"], json!({}));
}

#[test]
fn data_of_the_recorded_clients_is_deleted_only_after_their_stop() {
    let folder = data_folder();
    let clients = clients_folder(folder.path()).unwrap().unwrap();
    assert_eq!(clients, folder.path().join("clients"));
    let [created, foreign] = ["data/geth-1", "data/other"].map(|name| clients.join(name));
    for path in [&created, &foreign] {
        fs::create_dir_all(path).unwrap();
    }
    assert!(remove_without_node(folder.path()).is_err() && created.exists());

    assert!(stop_without_node(folder.path()).unwrap().is_some());
    remove_without_node(folder.path()).unwrap();
    assert_eq!((created.exists(), foreign.exists()), (false, true));
}
