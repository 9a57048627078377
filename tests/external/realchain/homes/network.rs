//! Network namespaces of the homes, with a delay and packet loss between them.
//!
//! Not every kernel has `tc netem`, so this program forwards the packets between TUN devices.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Mutex, mpsc};
use std::time::{Duration, Instant};

use hearth_testkit::network::{Network, works};
use tappers::{Interface, Tun};

use crate::realchain::life::OPERATORS;

/// Home of Charon's relay. It follows those of the operators.
pub(super) const RELAY: usize = OPERATORS;
/// Port at which a home listens for the others.
pub(super) const PEERS: u16 = 3_610;
/// Position of the last byte of the destination in an IPv4 packet.
const DESTINATION: usize = 19;

/// The homes, numbered from 0. They reach only each other and their beacon nodes.
pub(super) struct Homes {
    network: Network,
    traffic: Arc<Mutex<Traffic>>,
}

/// Packets between the homes.
#[derive(Default)]
pub(super) struct Traffic {
    /// Bytes that each home sent, with the headers of IP and TCP.
    pub(super) bytes: [usize; RELAY + 1],
    pub(super) packets: usize,
    pub(super) lost: usize,
    /// Time by which each packet exceeded the delay.
    pub(super) late_ms: Vec<f64>,
}

/// Address of a home for the other homes. It exists only in these namespaces.
///
/// It is outside the private and reserved ranges, because with those Charon stays on its relay
/// (obol-p2p.md 2.4).
pub(super) fn address(home: usize) -> String {
    format!("11.77.0.{}", home + 1)
}

/// Address at which a home reaches its Ethereum clients, without a delay.
pub(super) fn beacon_address(home: usize) -> String {
    format!("10.99.{home}.1")
}

/// Lets this thread, and those that it starts, run before all programs. A real network needs no
/// CPU time.
pub(super) fn run_first() {
    let thread = std::fs::read_link("/proc/thread-self").expect("Linux has it");
    let id = thread.file_name().expect("it ends with the id").display();
    // The table shows how late the packets were.
    let _not_allowed = works(&format!("chrt --fifo --pid 1 {id}"));
}

impl Homes {
    /// Creates the homes. Each packet is lost with this probability, in both directions.
    pub(super) fn connect(delay_ms: u64, loss_percent: f64) -> Self {
        let routes = Command::new("ip").arg("route").output().expect("ip starts");
        assert!(routes.stdout.is_empty(), "the measurement needs its own network namespace");
        let mut network = Network::new("bench");
        let devices =
            (0..=RELAY).map(|home| add(&mut network, home).expect("a home needs root and `ip`"));
        let devices: Arc<BTreeMap<u8, Tun>> = Arc::new((1..).zip(devices).collect());
        let traffic = Arc::default();
        for home in 0..=RELAY {
            let devices = Arc::clone(&devices);
            let traffic = Arc::clone(&traffic);
            let delay = Duration::from_millis(delay_ms);
            std::thread::spawn(move || {
                forward(home, &devices, delay, loss_percent / 100.0, &traffic)
            });
        }
        Self { network, traffic }
    }

    /// Command that starts a program in a home.
    pub(super) fn command(&self, home: usize, program: &Path) -> Command {
        self.network.command(&home.to_string(), program)
    }

    /// Traffic since the last call.
    pub(super) fn take_traffic(&self) -> Traffic {
        std::mem::take(&mut self.traffic.lock().expect("no thread panics"))
    }

    /// Limits what each operator's home sends to the others. Like a home router, it buffers packets
    /// for up to 200 ms.
    pub(super) fn limit_upload(&self, mbit: u64) {
        for home in 0..OPERATORS {
            let limit = format!(
                "tc qdisc replace dev wan{home} root tbf rate {mbit}mbit burst 4k latency 200ms"
            );
            self.network.run(&home.to_string(), &limit).expect("the limit needs `tc`");
        }
    }
}

/// Adds a home. Returns its device to the other homes, or the step that failed.
fn add(network: &mut Network, home: usize) -> Result<Tun, String> {
    let place = home.to_string();
    let wan = format!("wan{home}");
    let lan = format!("lan{home}");
    network.add(&place)?;
    let device = Interface::new(&wan)
        .and_then(Tun::new_named)
        .map_err(|error| format!("TUN device: {error}"))?;
    let namespace = network.name(&place);
    works(&format!("ip link set {wan} netns {namespace}"))?;
    works(&format!("ip link add name {lan} up type veth peer name lan netns {namespace}"))?;
    works(&format!("ip addr add {}/24 dev {lan}", beacon_address(home)))?;
    for (device, address) in [(wan.as_str(), address(home)), ("lan", format!("10.99.{home}.2"))] {
        network.address((&place, device), &format!("{address}/24"))?;
        network.ip(&place, &format!("link set {device} up"))?;
    }
    Ok(device)
}

/// Delivers the packets of a home until its device is gone. `devices` are ordered by the last byte
/// of their address.
fn forward(
    home: usize,
    devices: &BTreeMap<u8, Tun>,
    delay: Duration,
    loss: f64,
    traffic: &Mutex<Traffic>,
) {
    run_first();
    let traffic = || traffic.lock().expect("no thread panics");
    let (sender, in_flight) = mpsc::channel::<(Instant, &Tun, Vec<u8>)>();
    std::thread::scope(|scope| {
        scope.spawn(move || {
            for (due, device, packet) in in_flight {
                std::thread::sleep(due.saturating_duration_since(Instant::now()));
                traffic().late_ms.push(due.elapsed().as_secs_f64() * 1e3);
                let _home_is_gone = device.send(&packet);
            }
        });
        let own = devices.values().nth(home).expect("each home has one");
        let mut buffer = [0; 2_048];
        while let Ok(length) = own.recv(&mut buffer) {
            let due = Instant::now() + delay;
            let is_ipv4 = buffer[0] >> 4 == 4;
            if !is_ipv4 {
                continue;
            }
            let Some(device) = devices.get(&buffer[DESTINATION]) else { continue };
            let mut traffic = traffic();
            traffic.bytes[home] += length;
            traffic.packets += 1;
            if rand::random_bool(loss) {
                traffic.lost += 1;
            } else {
                sender
                    .send((due, device, buffer[..length].to_vec()))
                    .expect("the receiver ends later");
            }
        }
        drop(sender);
    });
}
