//! Four friends in four homes form a cluster from links alone, with the app. A fifth has no way
//! out, and learns why.
//!
//! Each home has a router of its own. Between the homes is a relay, which the program's publisher
//! would run. All of it is made of network namespaces without a way to another network. Needs
//! Linux, root, `ip` and `nft`.
//!
//! | friend | home |
//! | --- | --- |
//! | Sam | router that maps ports |
//! | Maya | router behind a second one |
//! | Priya | IPv6 only |
//! | Tomás | router that maps no ports |
//! | Noor | router without an internet connection |

#![allow(
    clippy::unwrap_used,
    clippy::print_stdout,
    reason = "a test may fail, and friends tell it by lines"
)]

mod home_router;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use hearth_api::client::Client;
use hearth_api::forming::{Forming, FormingRequest, OwnSeat, PlanClusterRequest};
use hearth_api::message::Role;
use hearth_api::reach::ReachWay;
use hearth_testkit::LATE;
use hearth_testkit::network::Network;
use hearth_tests::{BURN_ADDRESS, Running, TIMEOUT, hearth, open_window, output_text, run};

use crate::app::{AppSession, NO_APP, Setup};
use crate::session::Desktop;

/// Role of another process of this program: the address of a router, or the name of a friend and
/// their invitation.
const ROLE: &str = "HEARTH_TEST_HOST";
/// Time between two requests.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Friend without an internet connection.
const NOOR: &str = "Noor";

/// The homes, the relay, and a folder for all files.
struct Homes {
    /// Relay and routers. They end before their network is removed.
    running: Vec<Running>,
    network: Network,
    folder: tempfile::TempDir,
    /// Addresses of the relay, as the publisher sets them.
    relays: String,
}

impl Homes {
    /// Builds the world. If this is not possible, reports the reason and returns `None`.
    fn build(test: &str) -> Option<Self> {
        let mut network = Network::new(test);
        if let Err(command) = homes(&mut network) {
            hearth_testkit::missing(format_args!(
                "network namespaces need root, ip, nft and a system that allows them; failed: {command}"
            ));
            return None;
        }
        let folder = tempfile::tempdir().unwrap();
        let relays = String::new();
        let mut world = Self { running: Vec::new(), network, folder, relays };
        world.relay();
        Some(world)
    }

    fn relay(&mut self) {
        let mut command = self.network.command("net", hearth());
        command.args([
            "relay",
            "--p2p-tcp-address",
            "203.0.113.1:3640",
            "[2001:db8::1]:3640",
            "--data-dir",
        ]);
        command.arg(self.folder.path().join("relay"));
        let mut relay = Running::start(command, &self.folder.path().join("relay.log"));
        relay.wait_for("/ip4/203.0.113.1/tcp/3640/p2p/");
        relay.wait_for("/ip6/2001:db8::1/tcp/3640/p2p/");
        let log = relay.log();
        let addresses = log.lines().map(str::trim).filter(|line| line.contains("/tcp/3640/p2p/"));
        let addresses: BTreeSet<&str> = addresses.collect();
        self.relays = addresses.into_iter().collect::<Vec<_>>().join(",");
        self.running.push(relay);
    }

    /// Creates a command that starts another process of this program in a place.
    fn play(&self, place: &str, test: &str, role: &str) -> Command {
        let mut command = self.network.command(place, std::env::current_exe().unwrap());
        // With one thread, the first line would begin with the name of the test.
        command
            .args(["--exact", test, "--ignored", "--nocapture", "--test-threads", "2"])
            .env(ROLE, role);
        command
    }

    /// Lets a router map ports. `address`: its public one, or the inner one of a router for IPv6.
    fn map_ports(&mut self, router: &str, address: &str) {
        let command = self.play(router, home_router::PROCESS, address);
        let mut playing =
            Running::start(command, &self.folder.path().join(format!("{router}.log")));
        playing.wait_for(home_router::LISTENS);
        self.running.push(playing);
    }

    /// Starts a friend who uses the app in a home.
    async fn friend_with_app(&self, place: &str, role: &str) -> FriendWithApp {
        let folder = self.folder.path().join(place);
        std::fs::create_dir(&folder).unwrap();
        // Only outside of the home, Xvfb sees which screens are in use.
        let desktop = Desktop::open(&folder).await;
        let mut command = self.play(place, "homes::child_process_friend_who_uses_the_app", role);
        desktop.lend_to(&mut command);
        command
            .env("HEARTH_PROGRAM", hearth())
            .env("HEARTH_RELAYS", &self.relays)
            .env("TMPDIR", &folder);
        FriendWithApp {
            process: Running::start(command, &folder.join("friend.log")),
            _desktop: desktop,
        }
    }

    /// Starts a friend's node, as the app does.
    async fn friend(&self, place: &str, name: &'static str) -> Friend {
        let folder = self.folder.path().join(name);
        std::fs::create_dir(&folder).unwrap();
        let mut command = self.network.command(place, hearth());
        // Tests ask no time server.
        command
            .args(["run", "--wait-for-cluster", "--time-servers", "off", "--data-dir"])
            .arg(&folder);
        command.env("HEARTH_RELAYS", &self.relays);
        command.env("HEARTH_STATE_DIR", self.folder.path().join(format!("{name}-state")));
        let log = folder.join("node.log");
        let mut node = Running::start(command, &log);
        let window = open_window(&folder, &mut node).await;
        Friend { name: name.into(), window, log, _node: Some(node) }
    }
}

/// Builds the homes. Routers are called `r`, hosts `h`, and both have the first letter of the
/// friend.
fn homes(network: &mut Network) -> Result<(), String> {
    network.add("net")?;
    network.ip("net", "link add name br0 type bridge")?;
    network.address(("net", "br0"), "203.0.113.1/24")?;
    network.address(("net", "br0"), "2001:db8::1/64")?;
    network.ip("net", "link set br0 up")?;

    for (friend, outside) in [("s", "203.0.113.10/24"), ("t", "203.0.113.40/24")] {
        home(network, friend)?;
        on_the_internet(network, &format!("r{friend}"), outside)?;
        network.route_ipv4(&format!("r{friend}"), "")?;
    }

    home(network, "m")?;
    network.add("provider")?;
    on_the_internet(network, "provider", "203.0.113.20/24")?;
    network.connect(("provider", "lan"), ("rm", "wan"))?;
    network.address(("provider", "lan"), "100.64.0.1/24")?;
    network.address(("rm", "wan"), "100.64.0.2/24")?;
    network.ip("rm", "route add default via 100.64.0.1")?;
    network.route_ipv4("provider", "")?;
    network.route_ipv4("rm", "")?;

    network.add("rp")?;
    network.add("hp")?;
    on_the_internet(network, "rp", "2001:db8::30/64")?;
    network.connect(("rp", "lan"), ("hp", "eth"))?;
    network.address(("rp", "lan"), "2001:db8:30::1/64")?;
    network.address(("hp", "eth"), "2001:db8:30::2/64")?;
    network.ip("hp", "-6 route add default via 2001:db8:30::1")?;
    network.ip("net", "-6 route add 2001:db8:30::/64 via 2001:db8::30")?;
    network.route_ipv6("rp")?;
    network.run("rp", "nft add chain ip6 home pinholes")?;
    network.run("rp", "nft add rule ip6 home way jump pinholes")?;

    home(network, "n")?;

    for router in ["rs", "rm"] {
        for rule in [
            "add chain ip home mapped { type nat hook prerouting priority 0 ; }",
            "add rule ip home way ct status dnat accept",
        ] {
            network.run(router, &format!("nft {rule}"))?;
        }
    }
    Ok(())
}

/// Adds a router and a host with the addresses of most homes.
fn home(network: &mut Network, friend: &str) -> Result<(), String> {
    let router = format!("r{friend}");
    let host = format!("h{friend}");
    network.add(&router)?;
    network.add(&host)?;
    network.connect((&router, "lan"), (&host, "eth"))?;
    network.address((&router, "lan"), "192.168.1.1/24")?;
    network.address((&host, "eth"), "192.168.1.2/24")?;
    network.ip(&host, "route add default via 192.168.1.1")
}

fn on_the_internet(network: &Network, router: &str, address: &str) -> Result<(), String> {
    let cable = format!("to{router}");
    network.connect(("net", &cable), (router, "wan"))?;
    network.ip("net", &format!("link set {cable} master br0"))?;
    network.address((router, "wan"), address)
}

/// Friend with a node and a connection as the app has it.
struct Friend {
    name: String,
    window: Client,
    /// Log of the node.
    log: PathBuf,
    /// `None` if the app started it.
    _node: Option<Running>,
}

impl Friend {
    /// Friend whose app has started the node.
    async fn with_app(app: &AppSession, name: &str) -> Self {
        let folder = Path::new(&app.setup.node);
        let window = Client::connect(folder, Role::Window).await.unwrap();
        Self { name: name.into(), window, log: folder.join("hearth.log"), _node: None }
    }

    async fn plans(&mut self) {
        let plan = PlanClusterRequest {
            name: "friends".into(),
            network: "hoodi".into(),
            operators: 4,
            validators: 1,
            withdrawal_address: BURN_ADDRESS.into(),
            fee_recipient: BURN_ADDRESS.into(),
            // Only the name. No other setting is touched.
            seat: OwnSeat { nickname: self.name.clone(), ..OwnSeat::default() },
            ..PlanClusterRequest::default()
        };
        self.window.plan_cluster(plan).await.unwrap();
    }

    /// Waits until the state of the new cluster meets a condition.
    async fn sees(&mut self, what: &str, wanted: impl Fn(&Forming) -> bool) -> Forming {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let reply = self.window.forming(FormingRequest::default()).await.unwrap();
            if let Some(forming) = reply.forming.clone().filter(|forming| wanted(forming)) {
                return forming;
            }
            let log = || std::fs::read_to_string(&self.log).unwrap_or_default();
            assert!(
                Instant::now() < deadline,
                "{LATE} {}, {what}: {reply:#?}\n{}",
                self.name,
                log()
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// Friend who uses the app: another process of this program, in the network of their home.
struct FriendWithApp {
    process: Running,
    _desktop: Desktop,
}

/// Waits until a friend prints a line with this beginning. Returns the rest. Friends who wait in
/// vain end.
fn line(friends: &mut [FriendWithApp], friend: usize, begins: &str) -> String {
    let rest = |line: &str| Some(line.strip_prefix(begins)?.strip_suffix('\n')?.to_owned());
    loop {
        if let Some(rest) = friends[friend].process.log().split_inclusive('\n').find_map(rest) {
            return rest;
        }
        if !friends.iter_mut().all(|friend| friend.process.is_running()) {
            // The friend who gave up was often waiting for another one.
            let logs = Vec::from_iter(friends.iter().map(|friend| friend.process.log()));
            hearth_testkit::fail_with_child(logs.join("\n"));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Not a test: forms a cluster in the window of the app, as a friend does. Prints each result for
/// the test.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "another test starts it"]
async fn child_process_friend_who_uses_the_app() {
    let Ok(role) = std::env::var(ROLE) else { return };
    let setup = Setup::on_this_desktop(std::env::var_os("HEARTH_APP").unwrap().into());
    let (name, link) = role.split_once(' ').unwrap_or((&role, ""));
    let invited = !link.is_empty();
    let app = if invited { joins(setup, name, link).await } else { invites(setup, name).await };
    if name == NOOR {
        app.wait_for_text("Sam's node isn't responding. Check your node's internet connection")
            .await;
        app.wait_for_text("Other nodes can't reach you yet: the relay isn't responding.").await;
        println!("knows why");
        return std::future::pending().await;
    }
    let mut node = Friend::with_app(&app, name).await;

    println!("words {}", app.words().await.join(" "));
    app.confirm_words().await;
    if invited {
        node.sees("that the relay works", |forming| forming.reach.way == ReachWay::Relay).await;
    }
    app.create_keys().await;
    let formed = node.sees("the cluster", |forming| forming.formed.is_some()).await.formed.unwrap();
    println!("cluster {}", formed.cluster);
    // The others may still need this node.
    std::future::pending::<()>().await;
}

/// Plans a cluster and invites three friends.
async fn invites(setup: Setup, name: &str) -> AppSession {
    let app = AppSession::new(setup, &[]).await;
    app.start().await;
    app.fill("Your name", name).await;
    app.plan().await;
    app.wait_for_text("Other nodes can reach you directly").await;
    let all_ways = |Forming { addresses, .. }: &Forming| {
        let circuits = addresses.iter().filter(|address| address.ends_with("/p2p-circuit")).count();
        addresses.iter().any(|address| address.starts_with("203.0.113.10:")) && circuits == 2
    };
    Friend::with_app(&app, name).await.sees("the mapped port and two circuits", all_ways).await;
    for seat in 2..=4 {
        println!("link {seat} {}", app.invitation(seat).await);
    }
    app
}

/// Clicks on a link, which starts the app, and takes the seat.
async fn joins(setup: Setup, name: &str, link: &str) -> AppSession {
    let app = AppSession::new(setup, &[link]).await;
    app.wait_for_text("Sam has invited you to").await;
    app.press("On this computer").await;
    app.fill("Your name", name).await;
    app.confirm().await;
    app.press("Take this seat").await;
    app.skip_to_lobby().await;
    app
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for routers: `cargo xtask test --long` runs it"]
async fn four_homes_form_a_cluster_from_links_alone_and_a_fifth_learns_why_it_cannot() {
    if std::env::var_os("HEARTH_APP").is_none() {
        return hearth_testkit::missing(NO_APP);
    }
    let Some(mut world) = Homes::build("cluster") else { return };
    world.map_ports("rs", "203.0.113.10");
    world.map_ports("rm", "100.64.0.2");

    let mut friends = vec![world.friend_with_app("hs", "Sam").await];
    // Noor has the same link as Tomás. She cannot use it up.
    for (seat, place, name) in
        [(2, "hm", "Maya"), (3, "hp", "Priya"), (4, "ht", "Tomás"), (4, "hn", NOOR)]
    {
        let link = line(&mut friends, 0, &format!("link {seat} "));
        friends.push(world.friend_with_app(place, &format!("{name} {link}")).await);
    }
    for result in ["words ", "cluster "] {
        let found: BTreeSet<String> =
            (0..4).map(|friend| line(&mut friends, friend, result)).collect();
        assert_eq!(found.len(), 1, "{found:?}");
    }
    line(&mut friends, 4, "knows why");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for routers: `cargo xtask test --long` runs it"]
async fn home_with_only_ipv6_is_reached_through_a_pinhole() {
    let Some(mut world) = Homes::build("ipv6") else { return };
    world.map_ports("rp", "2001:db8:30::1");
    let mut priya = world.friend("hp", "Priya").await;
    priya.plans().await;
    let tested = |forming: &Forming| forming.reach.way == ReachWay::Direct;
    let reached = priya.sees("a connection from outside", tested).await;
    assert!(reached.addresses[0].starts_with("[2001:db8:30::2]:"), "{reached:#?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for routers: `cargo xtask test --long` runs it"]
async fn friend_without_a_way_out_learns_why_and_what_helps() {
    let Some(world) = Homes::build("no way") else { return };
    let mut noor = world.friend("hn", NOOR).await;
    noor.plans().await;
    let stuck = noor.sees("that no way works", |forming| forming.reach.way == ReachWay::None).await;
    assert!(stuck.seats.iter().all(|seat| seat.link.is_none()), "{stuck:#?}");
    let remedy = stuck.reach.remedy.unwrap();
    assert!(stuck.reach.found.contains("the relay isn't responding"), "{}", stuck.reach.found);
    assert!(remedy.contains("Check that the node's computer is online"), "{remedy}");

    let folder = world.folder.path().join(NOOR).display().to_string();
    let told = output_text(&run(&["doctor", "network", "--data-dir", &folder]));
    assert!(told.contains(&stuck.reach.found) && told.contains(&remedy), "{told}");
}
