//! Four operators let Hearth run Geth and Prysm, attest with them, and update them in turn.

use std::path::{Path, PathBuf};
use std::process::Command;

use hearth_api::clients::{ClientsStage, ClientsView};
use hearth_clients::{Catalogue, Fork};
use hearth_tests::proxy::Proxy;
use hearth_tests::{hearth, node_commands, output_text, pubkeys};
use hearth_update::Version;

use crate::chain::{BEACON, CHAIN_ID, Chain, SLOTS, get, now_ms};
use crate::compare::{Blocks, Vote};
use crate::genesis::Fillers;
use crate::http::number;
use crate::life::{Life, OPERATORS, create};
use crate::publisher::{NETWORK, Publisher, archive};

/// Ends the supervisors and clients in a folder, which outlive their nodes.
struct Leftovers(PathBuf);

impl Drop for Leftovers {
    fn drop(&mut self) {
        let _none = Command::new("pkill").args(["-KILL", "-f", "--"]).arg(&self.0).status();
    }
}

/// The built-in recipes, with the arguments that a private chain on loopback needs.
fn catalogue(publisher: &Publisher, chain: &Chain, folder: &Path, providers: Vec<String>) -> Catalogue {
    let read = |path: PathBuf| std::fs::read(path).expect("it was made");
    let geth =
        publisher.file("geth.tar.gz", archive("geth-linux-amd64/geth", &read(chain.programs.join("geth"))));
    let id = format!("--networkid={CHAIN_ID}");
    let private =
        ["--config={network}/geth.toml", &id, "--syncmode=full", "--nodiscover", "--bootnodes=", "--cache=256"];
    let mut geth = Publisher::recipe("Geth", geth, &private);
    geth.prepare.0.insert(
        NETWORK.into(),
        ["init", "--datadir={data}", "{network}/genesis.json"].map(String::from).into(),
    );
    let prysm = publisher.file("beacon-chain-linux-amd64", read(chain.programs.join("beacon-chain")));
    let private = format!(
        "--chain-config-file={{network}}/config.yaml --contract-deployment-block=0 --no-discovery --bootstrap-node= \
         --p2p-local-ip=127.0.0.1 --disable-peer-scorer --min-sync-peers=1 --p2p-colocation-whitelist=127.0.0.0/8 \
         --minimum-peers-per-subnet=0 --peer={}",
        chain.first_beacon().expect("it runs")
    );
    let prysm = Publisher::recipe("Prysm", prysm, &Vec::from_iter(private.split(' ')));
    let mut files =
        Vec::from(["config.yaml", "genesis.json"].map(|name| publisher.file(name, read(folder.join(name)))));
    files.push(publisher.file("geth.toml", chain.geth_peers().into_bytes()));
    Publisher::catalogue(vec![geth, prysm], providers, files)
}

async fn clients(life: &mut Life, operator: usize) -> ClientsView {
    life.view(operator).await.node.clients.expect("they are installed")
}

/// Adds a row that passes once the clients of all operators meet a condition.
async fn all_are(life: &mut Life, what: &str, epochs: u64, wanted: impl Fn(&ClientsView) -> bool) {
    let last = life.chain.slot() + epochs * SLOTS;
    life.expect(what, last, async |life| {
        for operator in 0..OPERATORS {
            let view = clients(life, operator).await;
            if !wanted(&view) {
                return (false, format!("operator {operator}: {view:?}"));
            }
        }
        (true, clients(life, 0).await.sentence)
    })
    .await;
}

/// Whether Geth reports an unclean shutdown. Soon after a start, its mark for that is not on the disk.
fn is_after_crash(log: &str) -> bool {
    log.contains("Unclean") || log.contains("Truncating dangling head")
}

fn processes(pattern: &str) -> String {
    output_text(&Command::new("pgrep").args(["-f", "--", pattern]).output().expect("pgrep starts"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Geth and Prysm: `cargo xtask realchain` runs it"]
async fn clients_from_empty_folders_to_an_update() {
    let (folder, publisher) = (create(1), Publisher::start());
    let (place, _leftovers) = (folder.path().to_owned(), Leftovers(folder.path().to_owned()));
    let chain = Chain::start_with(&place, &pubkeys(&place), 3, 1, Fillers::Large);
    let base = format!("http://127.0.0.1:{BEACON}");
    let providers = [Proxy::start(&base).await, Proxy::start(&base).await, Proxy::start(&base).await];
    let mut catalogue =
        catalogue(&publisher, &chain, &place, providers.iter().map(|it| it.url.clone()).collect());
    publisher.publish(&catalogue);
    let without_beacon_node = |given: Command| {
        let mut command = Command::new(hearth());
        command.args(given.get_args().filter(|argument| !argument.is_empty() && *argument != "--beacon-node"));
        publisher.lend_to(command.arg("--wait-for-cluster"));
        command
    };
    let commands = node_commands(&place, OPERATORS, |_| "").into_iter().map(without_beacon_node).collect();
    let mut life = Life::with(folder, chain, commands);
    life.expect("the chain has a checkpoint", 5 * SLOTS, async |_| {
        let epoch =
            get("/eth/v1/beacon/states/head/finality_checkpoints").map(|it| number(&it["finalized"]["epoch"]));
        (epoch > Some(0), epoch)
    })
    .await;

    for operator in 0..OPERATORS {
        let told = life.ask(operator, "clients install --yes --anyway --no-wait");
        life.row("hearth clients install", told.starts_with("exit status: 0"), &told);
        // The next operator on this computer finds the ports taken.
        life.expect("other providers confirm the checkpoint", life.chain.slot() + SLOTS, async |life| {
            let view = clients(life, operator).await;
            (matches!(view.stage, ClientsStage::CatchingUp | ClientsStage::Ready), view)
        })
        .await;
    }
    all_are(&mut life, "all clients follow the chain", 2, |view| view.stage == ClientsStage::Ready).await;
    let sockets = output_text(&Command::new("ss").arg("-Hltn").output().expect("ss starts"));
    let public = sockets
        .lines()
        .filter_map(|line| line.split_whitespace().nth(3))
        .filter(|it| !it.starts_with("127.0.0.1:"));
    let public = Vec::from_iter(public.filter_map(|address| address.rsplit_once(':')?.1.parse::<u16>().ok()));
    // The first Geth of the chain has port 8553 for its peers.
    let is_for_peers =
        |port: &u16| *port == 8_553 || [30_303, 9_000].iter().any(|usual| (*usual..usual + 400).contains(port));
    life.row(
        "only ports for peers are public",
        public.len() > OPERATORS && public.iter().all(is_for_peers),
        &public,
    );
    let begun = life.chain.slot();
    life.expect("the cluster attests", begun + 5 * SLOTS, async |life| {
        let blocks = Blocks::read(life);
        let vote = life.attesters.iter().find(|((slot, _), position)| blocks.vote(*slot, **position).is_some());
        (vote.is_some(), vote.map(|(duty, _)| *duty))
    })
    .await;

    // Before a fork, no operator waits for the end of a trial.
    let from = life.chain.slot();
    catalogue.counter += 1;
    catalogue.networks[0].forks.push(Fork { name: "heze".into(), from_ms: now_ms() + 2 * 86_400_000 });
    for recipe in &mut catalogue.clients {
        recipe.version = Version::new(1, 1, 0);
        recipe.forks.push("heze".into());
    }
    publisher.publish(&catalogue);
    for operator in 0..OPERATORS {
        let told = life.ask(operator, "clients update");
        life.row("hearth clients update", told.contains("1.1.0"), &told);
    }
    let is_new =
        |view: &ClientsView| view.clients.iter().all(|it| it.version.as_deref() == Some("1.1.0") && it.running);
    all_are(&mut life, "all four have updated", 10, |view| is_new(view) && view.stage == ClientsStage::Ready)
        .await;
    let updated = from..life.chain.slot();

    let of_first = format!("{}-clients/programs", life.home(0).display());
    let before = processes(&of_first);
    let told = life.ask(0, "restart --yes");
    life.row(
        "hearth restart leaves the clients running",
        before.lines().count() == 3 && processes(&of_first) == before,
        &told,
    );
    let told = life.ask(0, "clients stop --yes") + &life.ask(0, "clients start");
    // With a single peer, Prysm takes about 100 s for that.
    all_are(&mut life, "they follow the chain again after a stop", 3, |view| view.stage == ClientsStage::Ready)
        .await;
    let log = life.ask(0, "clients logs execution -n 2000");
    life.row(
        "Geth reports no unclean shutdown",
        log.contains("Blockchain stopped") && !is_after_crash(&log),
        &told,
    );
    let before = processes(&format!("{of_first}/geth"));
    let _killed = Command::new("pkill").args(["-KILL", "-f", "--", &format!("{of_first}/geth")]).status();
    life.expect("a killed Geth returns, and reports that", life.chain.slot() + SLOTS, async |life| {
        (
            is_after_crash(&life.ask(0, "clients logs execution -n 2000")),
            (before.clone(), processes(&format!("{of_first}/geth"))),
        )
    })
    .await;
    let blocks = Blocks::read(&life);
    let lost = Vec::from_iter(
        life.proposers
            .range(updated.clone())
            .filter(|(slot, _)| !blocks.0.contains_key(slot))
            .map(|(slot, _)| *slot),
    );
    life.row("during the updates: blocks, if any were due", lost.is_empty(), &lost);
    blocks.expect_votes(&mut life, "during the updates", &updated, Vote::Included);
    for operator in 0..OPERATORS {
        let logs = life.ask(operator, "clients logs -n 2000");
        std::fs::write(place.join(format!("clients{operator}.log")), logs).expect("the folder is ours");
    }
    life.end("clients");
}
