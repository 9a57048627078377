//! Tasks and threads of the node start through `TaskMonitor`, which gives each a name and a
//! supervisor.

use std::collections::BTreeMap;

use crate::architecture::folders_of_crates;
use crate::modules::{Sources, modules_of, sources_in};

/// Crates around the node, which have no `TaskMonitor`.
const OUTSIDE: [&str; 5] =
    ["features/remote", "features/wallet", "hearth-cli", "programs/demo", "programs/sim"];

/// Files that start a task or a thread in another way, with the number of such places.
const EXCEPTIONS: &[(&str, usize)] = &[
    // The supervisor itself.
    ("services/runtime/src/task_monitor.rs", 2),
    // Long-lived. Their end stops the node or the runner, through a closed channel or a join.
    ("obol/obol-node/src/signing.rs", 1),
    ("programs/node/src/node/cluster_set.rs", 2),
    ("services/p2p/src/host.rs", 2),
    ("signing/signer-process/src/client.rs", 2),
    ("signing/signer-process/src/serve.rs", 1),
    ("ssv/ssv-gossip/src/network.rs", 1),
    // Long-lived. A supervised task notices their end, and starts them again with an alert.
    ("obol/setup/src/relay_finder.rs", 1),
    ("services/history/src/history.rs", 1),
    ("services/p2p/src/lasting_mapping.rs", 1),
    ("ssv/ssv-registry/src/guard.rs", 1),
    // One job whose caller receives the result or the failure.
    ("features/clients/src/manager/news.rs", 1),
    ("features/ssv-owner/src/committee/requests.rs", 1),
    ("features/ssv-owner/src/deposit_check.rs", 1),
    ("signing/signer-process/src/whole_keys.rs", 1),
    ("features/ssv-owner/src/tasks.rs", 1),
    ("features/stake/src/log_history.rs", 1),
    ("obol/setup/src/forming/dkg_task.rs", 1),
    ("programs/node/src/updates.rs", 1),
    ("services/monitor/src/checks/clock.rs", 1),
    ("signing/signer/src/cores.rs", 1),
    ("ssv/ssv-registry/src/follow.rs", 1),
    ("ssv/ssv-registry/src/thread.rs", 1),
    // One request, delivery or connection. A panic loses only that one.
    ("obol/obol-node/src/cluster_runtime/standby.rs", 2),
    ("obol/obol-node/src/driver.rs", 1),
    ("obol/obol-node/src/driver/contents.rs", 1),
    ("obol/obol-node/src/driver/signing_history.rs", 2),
    ("obol/obol-node/src/driver/source.rs", 1),
    ("obol/obol-node/src/infosync.rs", 1),
    ("obol/obol-node/src/peer_protocols.rs", 1),
    ("obol/obol-node/src/peer_protocols/block_roots.rs", 2),
    ("obol/obol-node/src/peer_protocols/duty_accounts.rs", 2),
    ("obol/obol-node/src/peer_protocols/key_shares.rs", 1),
    ("obol/obol-node/src/peer_protocols/splits.rs", 1),
    ("obol/obol-node/src/peer_protocols/switch.rs", 1),
    ("obol/obol-node/src/peer_protocols/switch/steps.rs", 1),
    ("services/api/src/server.rs", 3),
    ("services/beacon/src/submit.rs", 2),
    ("services/monitor/src/channels.rs", 3),
    ("services/monitor/src/channels/beat.rs", 1),
    ("services/monitor/src/channels/exit_message.rs", 1),
    ("services/monitor/src/status.rs", 3),
    ("services/monitor/src/watch_list.rs", 1),
    ("services/p2p/src/port_mapping/upnp/device.rs", 1),
    ("services/runtime/src/http_server.rs", 1),
    ("ssv/ssv-node/src/event_loop.rs", 1),
    // Parts of a lobby or a key ceremony, which end with it. No duty and no alert depends on them.
    ("obol/setup/src/ceremony/broadcasts.rs", 1),
    ("obol/setup/src/ceremony/drive.rs", 3),
    ("obol/setup/src/forming/committee.rs", 1),
    ("obol/setup/src/forming/keystores.rs", 1),
    ("obol/setup/src/forming/lobby/reach_checks.rs", 2),
    ("obol/setup/src/forming/lobby_connection.rs", 1),
    ("obol/setup/src/forming/reach.rs", 1),
    // Threads without a supervisor: one writes the key lock file, and one holds the lock against
    // sleep.
    ("obol/cluster/src/key_guard.rs", 1),
    ("programs/node/src/awake/windows.rs", 1),
    // Only for tests with generated input.
    ("services/p2p/src/transport/fuzz.rs", 1),
    ("services/p2p/src/transport/fuzz/hole_punching.rs", 1),
    // Other processes: a relay, and those that run the Ethereum clients.
    ("features/clients/src/keeper.rs", 1),
    ("features/clients/src/supervisor/tester.rs", 1),
    ("programs/node/src/relay.rs", 1),
];

/// Number of such places in each file of a crate. Callers await `spawn_blocking`, so it does not
/// count.
fn bare_spawns(sources: &Sources) -> BTreeMap<&str, usize> {
    let is_bare = |tokens: &&[&str]| match tokens {
        [_, "fn", ..] | ["task_monitor", ".", ..] => false,
        // A process.
        [_, ".", "spawn", "(", ")"] => false,
        [_, _, name, ..] => matches!(*name, "spawn" | "spawn_local" | "spawn_on" | "spawn_scoped"),
        _ => false,
    };
    let mut counts = BTreeMap::new();
    for module in modules_of(sources, "lib.rs") {
        for _place in module.tokens.windows(5).filter(is_bare) {
            *counts.entry(module.file).or_default() += 1;
        }
    }
    counts
}

#[test]
fn each_task_of_the_node_has_a_supervisor_or_is_a_listed_exception() {
    let mut found = BTreeMap::new();
    for folder in folders_of_crates() {
        let path = folder.to_string_lossy().replace('\\', "/");
        let (_, name) = path.rsplit_once("/crates/").expect("a folder in crates");
        if !OUTSIDE.contains(&name) {
            let sources = sources_in(&folder.join("src"));
            found.extend(
                bare_spawns(&sources)
                    .into_iter()
                    .map(|(file, count)| (format!("{name}/src/{file}"), count)),
            );
        }
    }

    let mut wrong = Vec::new();
    for (file, listed) in EXCEPTIONS {
        let count = found.remove(*file).unwrap_or_default();
        if count != *listed {
            wrong.push(format!("{file} has {count}, and the list says {listed}"));
        }
    }
    wrong
        .extend(found.iter().map(|(file, count)| format!("{file} has {count}, and is not listed")));
    assert!(
        wrong.is_empty(),
        "tasks without a supervisor, see \"Add a task\" in CONTRIBUTING.md: {wrong:#?}"
    );
}

#[test]
fn bare_tasks_and_threads_are_counted() {
    for (code, expected) in [
        ("tokio::spawn(watch.run());", Some(1)),
        ("set.spawn(one); set.spawn(two);", Some(2)),
        ("thread::Builder::new().spawn(work);", Some(1)),
        ("jobs.map(tokio::spawn).count();", Some(1)),
        ("self.task_monitor.spawn(\"the view\", work);", None),
        ("command.spawn();", None),
        ("#[cfg(test)] mod tests { fn test() { tokio::spawn(work); } }", None),
    ] {
        let sources = Sources::from([("lib.rs".to_owned(), format!("fn start() {{ {code} }}"))]);
        assert_eq!(bare_spawns(&sources).get("lib.rs").copied(), expected, "{code}");
    }
}
