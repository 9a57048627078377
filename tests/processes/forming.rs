//! Four nodes form a cluster through the API of the app, with restarts and other faults.

#![allow(clippy::indexing_slicing, clippy::panic, reason = "helpers of a test fail as tests do")]

use std::io::{BufRead as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use hearth_api::client::Client;
use hearth_api::duty::Mark;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::forming::{
    BeginCeremonyRequest, ConfirmWordsRequest, CreateEnrRequest, FormedCluster, Forming,
    FormingRequest, FormingStage, LeaveFormingRequest, OwnSeat, PlanClusterRequest,
    ReadInviteRequest, ReopenSeatRequest, SaveInviteRequest, SeatCheckKind, SetDefinitionRequest,
    SetReadyRequest, TakeSeatRequest,
};
use hearth_api::old_client::{OldClientView, RemovalStep};
use hearth_api::settings::{ChangeSettingsRequest, PeerAddresses};
use hearth_api::split::{OldClientAction, OldClientRequest, OpenKeystoresRequest};
use hearth_api::stake::StakeRequest;
use hearth_crypto::bls::{PublicKey, SecretKey};
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_sim::validator_client::{Behavior, MockValidatorClient};
use hearth_tests::{
    BURN_ADDRESS, GENESIS_FORK_VERSION, Running, STATE_POLL_INTERVAL, TIMEOUT, free_ports, hearth,
    new_chain, open_window, output_text, run, wait_for_view, workspace, write_keystores,
    write_teku_history,
};
use hearth_types::{Epoch, ValidatorPubkey};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

const NAMES: [&str; 4] = ["Sam", "Maya", "Priya", "Tomás"];
const SET_BEACON_NODE: &str = "hearth config set beacon-nodes URL";
const OLD_FEE_RECIPIENT: &str = "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359";
const COPY_PASSWORD: &str = "granite walrus umbrella 58";

/// Operator with a node and a connection as the app has it.
pub(crate) struct Owner {
    folder: PathBuf,
    pub(crate) port: u16,
    /// Relay, if peers cannot connect directly. Empty: the relay of the invitation.
    relay: Option<String>,
    pub(crate) node: Running,
    pub(crate) window: Client,
}

/// Four operators whose nodes wait for a cluster.
pub(crate) struct Lobby {
    pub(crate) place: tempfile::TempDir,
    pub(crate) all: Vec<Owner>,
}

fn node(folder: &PathBuf) -> Running {
    let mut command = Command::new(hearth());
    command.args(["run", "--wait-for-cluster", "--time-servers", "off", "--data-dir"]).arg(folder);
    Running::start(command, &folder.join("node.log"))
}

/// Starts a node with a new data folder. Returns both.
pub(crate) fn new_node(folder: PathBuf) -> (PathBuf, Running) {
    std::fs::create_dir(&folder).expect("a folder");
    let testnet = format!(
        "[testnet]\nname = \"devnet\"\nfork-version = \"{GENESIS_FORK_VERSION}\"\nchain-id = 3735928\ngenesis-timestamp = 1\n"
    );
    std::fs::write(folder.join("settings.toml"), testnet).expect("settings");
    let node = node(&folder);
    (folder, node)
}

impl Lobby {
    pub(crate) async fn new() -> Self {
        let place = tempfile::tempdir().expect("a temporary folder");
        let started = NAMES.map(|name| new_node(place.path().join(name)));
        let mut all = Vec::new();
        for (started, port) in started.into_iter().zip(free_ports(NAMES.len())) {
            all.push(Owner::from_running(started, port).await);
        }
        Self { place, all }
    }

    /// Sam creates the plan, and the others join. Returns when all have the same definition.
    pub(crate) async fn seated(&mut self, validators: u32) -> Vec<Forming> {
        let links = self.all[0].plans(validators).await;
        self.take_seats(links).await
    }

    async fn take_seats(&mut self, links: Vec<String>) -> Vec<Forming> {
        for (owner, link) in self.all.iter_mut().skip(1).zip(links) {
            owner.takes(&link).await.expect("the seat is free");
        }
        self.wait_for_words().await
    }

    async fn wait_for_words(&mut self) -> Vec<Forming> {
        self.each("the words", |forming| {
            forming.stage == FormingStage::Agreeing && forming.words.len() == 6
        })
        .await
    }

    /// Waits until the state of every node meets a condition.
    pub(crate) async fn each(
        &mut self,
        what: &str,
        wanted: impl Fn(&Forming) -> bool,
    ) -> Vec<Forming> {
        let mut all = Vec::new();
        for owner in &mut self.all {
            all.push(owner.sees(what, &wanted).await);
        }
        all
    }

    pub(crate) async fn agree(&mut self) {
        for owner in &mut self.all {
            let seen =
                owner.sees("a definition", |forming| forming.definition_hash.is_some()).await;
            let definition_hash = seen.definition_hash.unwrap_or_default();
            owner
                .window
                .agree(ConfirmWordsRequest { definition_hash, knows_newcomer: false })
                .await
                .expect("the words are the same");
        }
    }

    /// Waits until all have the same cluster.
    pub(crate) async fn formed(&mut self) -> FormedCluster {
        let formed =
            self.each("the cluster", |forming| forming.stage == FormingStage::Formed).await;
        let mut formed: Vec<_> = formed.into_iter().filter_map(|forming| forming.formed).collect();
        let same = formed.iter().all(|one| one.cluster == formed[0].cluster && !one.restart_needed);
        assert!(formed.len() == self.all.len() && same, "{formed:#?}");
        formed.remove(0)
    }

    /// Sets the beacon node of all nodes, which starts the cluster.
    pub(crate) async fn follow(&mut self, beacon: &Server) {
        for owner in &mut self.all {
            owner.follow(beacon).await;
        }
    }

    /// All operators are ready, and Sam starts the ceremony.
    pub(crate) async fn start_ceremony(&mut self) {
        self.get_ready().await;
        let request = BeginCeremonyRequest::default();
        self.all[0].window.begin_ceremony(request).await.expect("all are ready");
    }

    async fn get_ready(&mut self) {
        for owner in &mut self.all {
            owner
                .sees("that all agree", |forming| {
                    forming.stage == FormingStage::Lobby && forming.connected
                })
                .await;
            owner.window.set_ready(SetReadyRequest { ready: true }).await.expect("it is stored");
        }
        let ready = |forming: &Forming| {
            let mut seats = forming.seats.iter();
            seats.all(|seat| seat.ready && seat.here && seat.rtt_ms.is_some() == (seat.number > 1))
        };
        self.all[0].sees("that all are ready", ready).await;
    }
}

/// Starts a proxy to a beacon node. While the flag is set, it shows the genesis block as the
/// finalized one.
async fn finality_proxy(beacon: &Server) -> (String, Arc<AtomicBool>) {
    async fn forward(
        near: TcpStream,
        to: String,
        is_stalled: Arc<AtomicBool>,
    ) -> std::io::Result<()> {
        const FINALIZED: &[u8] = b"GET /eth/v1/beacon/headers/finalized";
        let (mut requests, mut to_node) = near.into_split();
        let (mut responses, mut to_beacon) = TcpStream::connect(to).await?.into_split();
        tokio::spawn(async move { tokio::io::copy(&mut responses, &mut to_node).await });
        let mut bytes = Vec::with_capacity(1 << 16);
        while requests.read_buf(&mut bytes).await? > 0 {
            if is_stalled.load(Ordering::SeqCst) && bytes.starts_with(FINALIZED) {
                bytes.splice(..FINALIZED.len(), *b"GET /eth/v1/beacon/headers/0");
            }
            to_beacon.write_all(&bytes).await?;
            bytes.clear();
        }
        Ok(())
    }

    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
    let url = format!("http://{}", listener.local_addr().expect("it listens"));
    let to = beacon.url().replace("http://", "");
    let flag = Arc::new(AtomicBool::new(false));
    let is_stalled = Arc::clone(&flag);
    tokio::spawn(async move {
        while let Ok((near, _)) = listener.accept().await {
            tokio::spawn(forward(near, to.clone(), Arc::clone(&is_stalled)));
        }
    });
    (url, flag)
}

/// Starts a web server on loopback that always sends `body`.
fn page(body: String) -> String {
    let listener = std::net::TcpListener::bind(("127.0.0.1", 0)).expect("a port is free");
    let address = listener.local_addr().expect("it listens");
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let mut reader = std::io::BufReader::new(&stream);
            let mut line = String::new();
            while reader.read_line(&mut line).is_ok_and(|bytes| bytes > 2) {
                line.clear();
            }
            let head = format!(
                "HTTP/1.1 200 OK\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
                body.len()
            );
            let _gone = (&stream).write_all(format!("{head}{body}").as_bytes());
        }
    });
    format!("http://{address}/")
}

/// Starts a chain with the cluster's validators, and its beacon node. A busy machine can do a duty
/// in its slots.
pub(crate) async fn serve(formed: &FormedCluster, slots_per_epoch: u64) -> (SharedChain, Server) {
    let keys = formed.validators.iter().map(|key| {
        let key = key.parse::<hearth_types::ValidatorPubkey>().expect("a key");
        PublicKey::from_bytes(key.as_bytes()).expect("a key")
    });
    let keys = keys.collect();
    let chain = SharedChain::new(Chain::new(new_chain(2_000, slots_per_epoch), keys));
    let beacon = Server::start(chain.clone()).await.expect("a port is free");
    (chain, beacon)
}

impl Owner {
    pub(crate) async fn from_running((folder, mut node): (PathBuf, Running), port: u16) -> Self {
        let window = open_window(&folder, &mut node).await;
        Self { folder, port, relay: None, node, window }
    }

    pub(crate) async fn follow(&mut self, beacon: &Server) {
        self.follow_urls(beacon.url(), None).await;
    }

    async fn follow_urls(&mut self, beacon: String, execution_client: Option<String>) {
        let choice = ChangeSettingsRequest {
            beacon_nodes: Some(vec![beacon]),
            execution_client,
            ..ChangeSettingsRequest::default()
        };
        self.window.change_settings(choice).await.expect("it is accepted");
    }

    pub(crate) fn seat(&self) -> OwnSeat {
        let listen = format!("127.0.0.1:{}", self.port);
        let nickname = self.folder.file_name().expect("a name").to_string_lossy().into_owned();
        // No program listens on port 1.
        let address = if self.relay.is_some() { "127.0.0.1:1".into() } else { listen.clone() };
        OwnSeat {
            nickname,
            listen: Some(listen),
            address: Some(address),
            relay: self.relay.clone().filter(|relay| !relay.is_empty()),
        }
    }

    async fn plans(&mut self, validators: u32) -> Vec<String> {
        self.invites(self.plan(validators)).await
    }

    fn plan(&self, validators: u32) -> PlanClusterRequest {
        PlanClusterRequest {
            name: "friends".into(),
            network: "devnet".into(),
            operators: 4,
            validators,
            withdrawal_address: BURN_ADDRESS.into(),
            fee_recipient: BURN_ADDRESS.into(),
            seat: self.seat(),
            ..PlanClusterRequest::default()
        }
    }

    async fn invites(&mut self, plan: PlanClusterRequest) -> Vec<String> {
        let reply = self.window.plan_cluster(plan).await.expect("a plan");
        let seats = reply.forming.expect("it is being formed").seats;
        seats.into_iter().filter_map(|seat| seat.link).collect()
    }

    pub(crate) async fn takes(&mut self, link: &str) -> Result<(), UiError> {
        let request = TakeSeatRequest { link: link.to_owned(), seat: self.seat(), wallet: None };
        self.window.take_seat(request).await.map(drop)
    }

    async fn sees(&mut self, what: &str, wanted: impl Fn(&Forming) -> bool) -> Forming {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let reply =
                self.window.forming(FormingRequest::default()).await.expect("the node responds");
            if let Some(forming) = reply.forming.clone().filter(|forming| wanted(forming)) {
                return forming;
            }
            self.node.assert_in_time(deadline, format_args!("{what}: {reply:#?}"));
            tokio::time::sleep(STATE_POLL_INTERVAL).await;
        }
    }

    async fn old_client(
        &mut self,
        validator: ValidatorPubkey,
        action: OldClientAction,
    ) -> Result<OldClientView, UiError> {
        let request = OldClientRequest { validators: vec![validator], action };
        Ok(self.window.old_client(request).await?.client)
    }

    /// Tries to start the ceremony, until the node refuses it for this reason.
    async fn cannot_begin(&mut self, reason: &str) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let refused = self
                .window
                .begin_ceremony(BeginCeremonyRequest::default())
                .await
                .expect_err(reason);
            if refused.remedy.contains(reason) {
                return;
            }
            self.node.assert_in_time(deadline, format_args!("{reason}: {refused:?}"));
            tokio::time::sleep(STATE_POLL_INTERVAL).await;
        }
    }

    /// Starts `hearth cluster …` without a terminal, in the directory above the data directory.
    fn cluster(&self, arguments: &str) -> Running {
        let mut command = Command::new(hearth());
        command
            .arg("cluster")
            .args(arguments.split_whitespace())
            .arg("--data-dir")
            .arg(&self.folder);
        command.current_dir(self.folder.join(".."));

        let subcommand = arguments.split_whitespace().next().expect("a subcommand");
        Running::start(command, &self.folder.with_extension(format!("{subcommand}.log")))
    }

    fn create(&self, options: &str) -> Running {
        self.cluster(&format!("create {options}"))
    }

    /// Starts `hearth cluster continue` in a terminal, and types these lines. It needs `script` of
    /// util-linux.
    fn continue_in_terminal(&self, options: &str, lines: &str) -> Running {
        let line = r#"printf %s "$TYPED" | script -qec '"$PROGRAM" cluster continue $OPTIONS --data-dir "$FOLDER"' /dev/null"#;
        let mut command = Command::new("sh");
        command
            .args(["-c", line])
            .env("OPTIONS", options)
            .env("TYPED", lines)
            .env("PROGRAM", hearth())
            .env("FOLDER", &self.folder);
        Running::start(command, &self.folder.with_extension("terminal.log"))
    }

    pub(crate) async fn restart(&mut self) {
        self.node.kill();
        self.node = node(&self.folder);
        self.window = open_window(&self.folder, &mut self.node).await;
    }
}

/// Options of `hearth cluster create` in the manual, with the values of the test.
fn split_of_the_manual() -> String {
    let page = std::fs::read_to_string(workspace().join("docs/existing-validator.md"))
        .expect("the page exists");
    let options = page
        .lines()
        .find_map(|line| line.strip_prefix("    hearth cluster create "))
        .expect("a command");
    let options = options.replace("~/.lighthouse/hoodi", "solo").replace("hoodi", "devnet");
    format!(
        "{} --password-file typed --address 127.0.0.1:1",
        options.replace("1234567,1234568", "0")
    )
}

/// Waits for the end of a command, and checks its result and its output.
fn assert_ends(mut command: Running, succeeds: bool, parts: &[&str]) {
    let has_succeeded = command.wait();
    // A terminal wraps long lines.
    let output = command.log().replace("\r\n", " ");
    assert!(
        has_succeeded == succeeds && parts.iter().all(|part| output.contains(part)),
        "{parts:?}: {output}"
    );
}

/// Key that sorts before a validator. Without a plan, it would decide the withdrawal address of a
/// folder.
fn key_below(validator: ValidatorPubkey) -> SecretKey {
    let mut keys = (9..100).filter_map(|byte| SecretKey::from_bytes(&[byte; 32]).ok());
    keys.find(|key| ValidatorPubkey::new(key.public_key().to_bytes()) < validator)
        .expect("a lower key")
}

/// Writes the keystore of a validator that has another withdrawal address, and is disabled in
/// Lighthouse.
fn add_disabled_validator(chain: &SharedChain, folder: &Path, key: SecretKey) {
    let credentials =
        format!("0x01{}{}", "00".repeat(11), "bb".repeat(20)).parse().expect("32 bytes");
    chain
        .deposits()
        .set_credentials(ValidatorPubkey::new(key.public_key().to_bytes()), credentials);

    write_keystores(folder, &[key], COPY_PASSWORD);
    let settings = "- enabled: false\n  voting_keystore_path: keystore-0.json\n";
    std::fs::write(folder.join("validator_definitions.yml"), settings).expect("the folder is ours");
}

// Shows: split-history, split-after-removal
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn organizer_on_a_server_splits_an_existing_key_also_after_a_restart() {
    let mut lobby = Lobby::new().await;
    let keys = [7, 8].map(|byte| SecretKey::from_bytes(&[byte; 32]).expect("a key"));
    let folder = lobby.place.path().join("solo");
    write_keystores(&folder, &keys, "the password");
    let [known, unknown] =
        keys.each_ref().map(|key| ValidatorPubkey::new(key.public_key().to_bytes()));
    let lower = key_below(known);
    let chain = SharedChain::new(Chain::new(
        new_chain(1_000, 1),
        vec![keys[0].public_key(), lower.public_key()],
    ));
    let beacon = Server::start(chain.clone()).await.expect("a port is free");
    let (proxy, is_stalled) = finality_proxy(&beacon).await;
    let root = chain.lock().spec().genesis_validators_root;
    write_teku_history(&folder, root, known, 1);

    let client = MockValidatorClient::start(Behavior::Lodestar, &[known, unknown], root);
    client.set_fee_recipient(known, OLD_FEE_RECIPIENT.parse().ok());
    client.set_graffiti(known, "solo since 2020");
    let keystore = folder.join("keystore-0.json");
    client.owns_file(known, &keystore);
    std::fs::write(lobby.place.path().join("token"), client.token()).expect("the folder is ours");

    let open = |password: &str| OpenKeystoresRequest {
        folder: folder.display().to_string(),
        password: Some(password.into()),
        ..OpenKeystoresRequest::default()
    };
    let sam = &mut lobby.all[0];
    let blind = sam.window.open_keystores(open("the password")).await.expect("they open");
    assert!(
        matches!(&blind.left_out[..], [reason] if reason.contains(SET_BEACON_NODE)),
        "{blind:?}"
    );
    sam.follow_urls(proxy, Some(beacon.execution_url())).await;
    let wrong = sam.window.open_keystores(open("another one")).await.expect_err("it opens nothing");
    assert!(wrong.remedy.starts_with("Couldn't find a password that unlocks"), "{wrong:?}");
    let opened = sam.window.open_keystores(open("the password")).await.expect("they open");
    assert_eq!(Vec::from_iter(opened.validators.iter().map(|it| it.pubkey)), [known]);
    assert!(opened.left_out.concat().contains(&unknown.abbreviated()), "{opened:?}");

    std::fs::write(lobby.place.path().join("typed"), "the password").expect("the folder is ours");
    let keystores = "--split-keys-dir solo --password-file typed";
    let options =
        format!("friends --network devnet --nickname Sam --address 127.0.0.1:1 {keystores}");
    assert_ends(
        sam.create(&options),
        false,
        &["--split-validators", &known.to_string(), "was skipped"],
    );

    // A failed attempt to join another cluster doesn't get in the way.
    let maya = &mut lobby.all[1];
    let withdrawn = maya.invites(maya.plan(1)).await;
    assert_ends(maya.cluster("cancel"), true, &["Invitation canceled."]);
    let sam = &mut lobby.all[0];
    sam.takes(&withdrawn[0]).await.expect("only the organizer knows that it's withdrawn");
    sam.sees("that nobody responds", |forming| forming.trouble.is_some()).await;

    // The fee recipient is the old client's, and never a default.
    assert_ends(sam.create(&split_of_the_manual()), false, &["--fee-recipient"]);
    let api = format!("--keymanager-url {} --keymanager-token-file token", client.address());
    let mut create = sam.create(&format!("{} {api}", split_of_the_manual()));
    create.wait_for("hearth://join/");
    let shown = create.log();
    assert!(shown.contains(OLD_FEE_RECIPIENT) && shown.contains("solo since 2020"), "{shown}");
    drop(create);
    let planned = sam.sees("the plan", |_| true).await.plan;
    assert_eq!((planned.split, planned.withdrawal_address), (vec![known], BURN_ADDRESS.to_owned()));
    assert_eq!(planned.fee_recipient, OLD_FEE_RECIPIENT);
    // The command cannot choose a port that stays free during the restart.
    assert_ends(sam.cluster("cancel"), true, &["Invitation canceled."]);
    sam.window.open_keystores(open("the password")).await.expect("they open");

    let plan = PlanClusterRequest { split: Some(vec![known]), ..sam.plan(1) };
    let other_address = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed".to_owned();
    for (wrong, reason) in [
        (
            PlanClusterRequest { split: Some(vec![unknown]), ..plan.clone() },
            "isn't on the beacon chain",
        ),
        (
            PlanClusterRequest { withdrawal_address: other_address, ..plan.clone() },
            "their network and withdrawal address",
        ),
        (PlanClusterRequest { fee_recipient: String::new(), ..plan.clone() }, "never chooses"),
    ] {
        let refused = sam.window.plan_cluster(wrong).await.expect_err(reason);
        assert!(refused.remedy.contains(reason), "{refused:?}");
    }
    let links = sam.invites(plan).await;
    let blind = lobby.all[1].takes(&links[0]).await.expect_err("it cannot check the validator");
    assert!(blind.remedy.contains(SET_BEACON_NODE), "{blind:?}");
    // Each joiner takes the seat right after choosing a beacon node, while it's still connecting.
    for (friend, link) in lobby.all[1..].iter_mut().zip(links) {
        friend.follow_urls(beacon.url(), Some(beacon.execution_url())).await;
        friend.takes(&link).await.expect("it waits for its beacon node");
    }
    // The app saves the nickname right before it takes a seat, which must not cause a reconnection.
    let maya = &mut lobby.all[1];
    let rename =
        ChangeSettingsRequest { nickname: Some("May".into()), ..ChangeSettingsRequest::default() };
    maya.window.change_settings(rename).await.expect("it's a valid name");
    maya.window.stake(StakeRequest { validator: "0".into() }).await.expect("it's connected");
    let seen = lobby.wait_for_words().await;
    let log = std::fs::read_to_string(lobby.all[1].folder.join("node.log")).expect("it has a log");
    assert_eq!(log.matches("connected to beacon node").count(), 1, "{log}");
    assert!(seen.iter().all(|one| one.plan.split == [known] && !one.needs_keystores), "{seen:#?}");
    lobby.agree().await;
    lobby.get_ready().await;

    // Neither an empty folder nor a stopped client shows that the key is gone.
    let hidden = lobby.place.path().join("hidden");
    let copy = lobby.place.path().join("copy");
    let sam = &mut lobby.all[0];
    std::fs::rename(&keystore, &hidden).expect("the folder is ours");
    sam.cannot_begin("gone from your old validator client").await;
    client.stop();
    sam.cannot_begin("gone from your old validator client").await;
    if cfg!(target_os = "linux") {
        assert_ends(
            sam.continue_in_terminal("--old-client-is-gone", "absent.json\n"),
            false,
            &["Teku's history", "can't be used", "hasn't been started"],
        );
    }
    std::fs::rename(&hidden, &keystore).expect("the folder is ours");
    client.start_again();

    let delete = || OldClientAction::Delete;
    sam.old_client(known, delete()).await.expect_err("there is no copy");
    let place = || copy.display().to_string();
    let password = || COPY_PASSWORD.into();
    for step in [
        OldClientAction::WriteCopy { folder: place(), password: password() },
        OldClientAction::ReopenCopy { folder: place(), files: Vec::new(), password: password() },
    ] {
        sam.old_client(known, step).await.expect("the copy opens");
    }

    is_stalled.store(true, Ordering::SeqCst);
    sam.cannot_begin("isn't finalizing").await;
    let refused = sam.old_client(known, delete()).await.expect_err("the split would be refused");
    assert!(refused.remedy.contains("isn't finalizing"), "{refused:?}");
    is_stalled.store(false, Ordering::SeqCst);
    assert!(client.keys().contains(&known));

    assert!(sam.old_client(known, delete()).await.expect("it's deleted").can_put_back);
    assert!(client.keys() == [unknown] && !keystore.exists());
    let put_back =
        || OldClientAction::PutBack { folder: place(), files: Vec::new(), password: password() };
    sam.old_client(known, put_back()).await.expect("no share has left");
    assert!(client.keys().contains(&known));

    // The old client has voted since its keystores were opened.
    client.set_signed(known, Epoch::new(0), Epoch::new(3));
    let deleted = sam.old_client(known, delete()).await.expect("it's deleted");
    assert_eq!(deleted.step, RemovalStep::StopClient);
    sam.cannot_begin("gone from your old validator client").await;

    sam.restart().await;
    sam.sees("that the key is forgotten", |forming| forming.needs_keystores).await;
    let early = sam
        .window
        .begin_ceremony(BeginCeremonyRequest::default())
        .await
        .expect_err("there is no key");
    assert!(early.remedy.contains("Open them again"), "{early:?}");
    assert_ends(sam.cluster("continue"), false, &["hearth cluster create --split-keys-dir"]);
    sam.window.stake(StakeRequest { validator: "0".into() }).await.expect("it connects again");
    lobby.get_ready().await;
    let sam = &mut lobby.all[0];
    add_disabled_validator(&chain, &copy.join("more"), lower);
    std::fs::write(copy.with_file_name("typed"), COPY_PASSWORD).expect("the folder is ours");
    let mut create = sam.create("--split-keys-dir copy --password-file typed");
    create.wait_for("Stop the old validator client");
    client.stop();
    create.wait_for("Start the old validator client");
    client.start_again();
    assert_ends(
        create,
        true,
        &[
            "1 was skipped",
            "is disabled",
            "Leave the old client running",
            "Every operator has",
            "Don't make a deposit",
        ],
    );

    let settings = std::fs::read_to_string(sam.folder.join("settings.toml")).expect("it exists");
    assert!(settings.contains("solo since 2020"), "{settings}");
    sam.old_client(known, put_back()).await.expect_err("the friends have their shares");
    assert_eq!(client.keys(), [unknown]);
    assert_eq!(lobby.formed().await.validators, [known.to_string()]);
    wait_for_view(&mut lobby.all[3].window, "an attestation on the chain", |view| {
        let mut strips = view.clusters.iter().flat_map(|cluster| &cluster.strip);
        strips.any(|duty| duty.mark == Mark::Done && duty.delay.is_some())
    })
    .await;
    for (owner, seen) in lobby.all.iter_mut().zip(&seen) {
        let stored =
            std::fs::read_to_string(PathBuf::from(&seen.folder).join("slashing-protection.json"));
        assert!(stored.expect("it was sent").contains(r#""target_epoch":"3""#));
        owner.node.wait_for("old signing history imported");
    }
    let lock = std::fs::read(PathBuf::from(&seen[3].folder).join("cluster-lock.json"))
        .expect("it was written");
    let lock: serde_json::Value = serde_json::from_slice(&lock).expect("a lock is JSON");
    let registered =
        lock["distributed_validators"][0]["builder_registration"]["message"]["timestamp"].as_u64();
    assert!(
        registered >= Some(chain.lock().spec().genesis_time.get() / 1_000),
        "older ones stay in force"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_forms_through_the_relay_of_the_organizer() {
    let mut lobby = Lobby::new().await;
    let mut command = Command::new(hearth());
    command
        .args(["relay", "--p2p-tcp-address", "127.0.0.1:0", "--data-dir"])
        .arg(lobby.place.path().join("relay"));
    let mut relay = Running::start(command, &lobby.place.path().join("relay.log"));
    relay.wait_for("/p2p/");
    let log = relay.log();
    let address =
        log.lines().map(str::trim).find(|line| line.contains("/p2p/")).expect("an address");
    // The web page of a relay has its address, as at Obol's relays.
    lobby.all[0].relay = Some(page(format!("[\"{address}\"]")));
    for owner in lobby.all.iter_mut().skip(1) {
        // The invitation has its address.
        owner.relay = Some(String::new());
    }
    let seen = lobby.seated(1).await;
    assert!(seen[3].addresses.iter().any(|one| one.ends_with("/p2p-circuit")), "{seen:#?}");
    lobby.agree().await;
    lobby.start_ceremony().await;
    let formed = lobby.formed().await;
    let (chain, beacon) = serve(&formed, 1).await;
    lobby.follow(&beacon).await;
    // Through the relay, nodes exchange their addresses. On one machine they then also connect
    // directly.
    let connected = |view: &hearth_api::view::NodeView| {
        let seats = view.clusters.iter().flat_map(|cluster| &cluster.seats);
        seats.filter(|seat| seat.path != hearth_api::view::ConnectionPath::None).count()
            == NAMES.len() - 1
            && view
                .clusters
                .iter()
                .flat_map(|cluster| &cluster.strip)
                .any(|duty| duty.mark == Mark::Done)
    };
    wait_for_view(
        &mut lobby.all[2].window,
        "a duty of operators connected by the relay",
        connected,
    )
    .await;
    assert_eq!(chain.lock().slashable_pairs(), []);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_node_rejoins_a_ceremony_that_can_start_again() {
    let mut lobby = Lobby::new().await;
    // Maya's port is taken, so the others wait.
    let taken =
        std::net::TcpListener::bind(("127.0.0.1", lobby.all[1].port)).expect("her port is free");
    lobby.seated(1).await;
    lobby.agree().await;
    lobby.start_ceremony().await;
    let failed =
        |forming: &Forming| forming.stage != FormingStage::Ceremony && forming.trouble.is_some();
    lobby.all[1].sees("that she cannot listen", failed).await;
    let others =
        |forming: &Forming| forming.seats.iter().filter(|seat| seat.step == Some(0)).count() == 3;
    lobby.all[3].sees("the others", others).await;
    lobby.all[3].restart().await;
    lobby.all[3].sees("the others again", others).await;
    lobby.all[0].sees("Tomás again", others).await;
    let stop = |confirmed| LeaveFormingRequest { confirmed };
    let refused =
        lobby.all[3].window.leave_forming(stop(false)).await.expect_err("it is not confirmed");
    assert!(refused.remedy.contains("for all operators"), "{refused:?}");
    lobby.all[3].window.leave_forming(stop(true)).await.expect("it is confirmed");
    for (owner, why) in [
        (3, "this operator stopped the key ceremony"),
        (0, "operator 4 aborted the ceremony"),
        (2, "operator 4 aborted the ceremony"),
    ] {
        let seen = lobby.all[owner].sees("that it failed", failed).await;
        assert!(
            seen.trouble.as_deref().is_some_and(|reason| reason.contains(why)),
            "{owner}: {seen:#?}"
        );
    }
    drop(taken);
    lobby.start_ceremony().await;
    lobby.formed().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ceremony_does_not_start_if_two_operators_are_unreachable() {
    let mut lobby = Lobby::new().await;
    for hidden in [1, 3] {
        // Their address leads to no program, and no operator has set a relay.
        lobby.all[hidden].relay = Some(String::new());
    }
    lobby.seated(1).await;
    lobby.agree().await;
    let reach = |forming: &Forming, seat: usize| {
        let checks = &forming.seats[seat].checks;
        checks.iter().find(|check| check.kind == SeatCheckKind::Reach).map(|check| check.good)
    };
    let found = |forming: &Forming| {
        [1, 2, 3].map(|seat| reach(forming, seat)) == [Some(false), Some(true), Some(false)]
    };
    for owner in &mut lobby.all {
        owner.sees("the two unreachable operators", found).await;
        owner.window.set_ready(SetReadyRequest { ready: true }).await.expect("it is stored");
    }
    let refused = lobby.all[0]
        .window
        .begin_ceremony(BeginCeremonyRequest::default())
        .await
        .expect_err("two are missing");
    assert!(refused.remedy.contains("isn't reachable"), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_killed_during_a_ceremony_resumes_it() {
    let mut lobby = Lobby::new().await;
    // With so many key shares, Maya's node is killed before it writes them.
    lobby.seated(12).await;
    lobby.agree().await;
    lobby.start_ceremony().await;
    lobby.all[1].sees("the first step", |forming| forming.step.is_some_and(|step| step >= 1)).await;
    lobby.all[1].restart().await;
    for owner in &mut lobby.all {
        let over = |forming: &Forming| forming.stage != FormingStage::Ceremony;
        let seen = owner.sees("the end of it", over).await;
        assert_eq!(
            (seen.stage, seen.trouble),
            (FormingStage::Formed, None),
            "{}",
            owner.node.log()
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_killed_after_writing_keys_reports_the_missing_confirmation() {
    let mut lobby = Lobby::new().await;
    lobby.seated(1).await;
    lobby.agree().await;
    lobby.start_ceremony().await;
    let seen =
        lobby.all[1].sees("the ceremony", |forming| forming.stage == FormingStage::Ceremony).await;
    let folder = PathBuf::from(seen.folder);
    let stored = std::fs::read(folder.join("gathering.cbor")).expect("the lobby is stored");
    lobby.formed().await;
    // State after a power cut: the lock is written, and all later steps are missing.
    lobby.all[1].node.kill();
    std::fs::write(folder.join("gathering.cbor"), stored).expect("it can be written");
    std::fs::write(folder.join("ceremony.sealed"), "").expect("it can be written");
    let settings = std::fs::read_to_string(folder.join("settings.toml")).expect("it was written");
    let (_, testnet) = settings.split_once("[testnet]").expect("it has the network");
    let testnet = testnet.split("\n[").next().expect("a part");
    std::fs::write(folder.join("settings.toml"), format!("[testnet]{testnet}\n"))
        .expect("it can be written");
    lobby.all[1].restart().await;
    let seen =
        lobby.all[1].sees("the cluster", |forming| forming.stage == FormingStage::Formed).await;
    assert!(
        seen.trouble
            .as_deref()
            .is_some_and(|reason| reason.contains("before all the other operators had confirmed")),
        "{seen:#?}"
    );
    assert_eq!(seen.formed.map(|formed| formed.words.len()), Some(6));
    let settings = std::fs::read_to_string(folder.join("settings.toml")).expect("it is there");
    for owner in &lobby.all {
        assert!(settings.contains(&owner.port.to_string()), "{}: {settings}", owner.port);
    }
    let left = lobby.all[1]
        .window
        .leave_forming(LeaveFormingRequest::default())
        .await
        .expect("it is over");
    assert_eq!(left.forming, None);
    assert!(!folder.join("gathering.cbor").exists() && !folder.join("ceremony.sealed").exists());
}

// Shows: twelve-words
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn operator_joins_a_cluster_with_a_definition_from_elsewhere() {
    let lobby = Lobby::new().await;
    let mut owner = lobby.all.into_iter().next().expect("there are four");
    let place = lobby.place.path();
    let prepared = owner.window.prepare_record(CreateEnrRequest { seat: owner.seat() }).await;
    let forming = prepared.expect("a key is made").forming.expect("it is shown");
    assert_eq!((forming.stage, forming.me), (FormingStage::Defining, 0));
    let ours = forming.record.expect("its ENR");

    let home = |number: usize| place.join(format!("institution{number}"));
    let record = |number: usize| {
        let made = output_text(&run(&[
            "create",
            "enr",
            "--data-dir",
            &home(number).display().to_string(),
        ]));
        made.split_whitespace().find(|word| word.starts_with("enr:-")).expect("an ENR").to_owned()
    };
    let theirs: Vec<String> = (0..4).map(record).collect();
    let plan = |name: &str, records: &[&str]| {
        let folder = place.join(name);
        let at = folder.display().to_string();
        let records = records.join(",");
        let mut arguments = vec!["create", "dkg", "--name", "institutions", "--output-dir", &at];
        arguments.extend(["--operator-enrs", &records, "--withdrawal-addresses", BURN_ADDRESS]);
        arguments.extend(["--fee-recipient-addresses", BURN_ADDRESS, "--network", "hoodi"]);
        assert!(run(&arguments).status.success());
        folder.join("cluster-definition.json")
    };
    let without = plan("without", &[&theirs[0], &theirs[1], &theirs[2], &theirs[3]]);
    let with = plan("with", &[&theirs[0], &theirs[1], &ours, &theirs[2]]);

    let ports = free_ports(3);
    let peers = [1, 2, 4].into_iter().zip(&ports).map(|(number, port)| PeerAddresses {
        number,
        addresses: vec![format!("127.0.0.1:{port}")],
    });
    let define =
        |source: String| SetDefinitionRequest { source, ..SetDefinitionRequest::default() };
    for (source, told) in [
        (without.display().to_string(), "record isn't in the cluster plan"),
        (place.join("nowhere.json").display().to_string(), "nowhere.json"),
    ] {
        let refused =
            owner.window.set_definition(define(source)).await.expect_err("it is not valid here");
        assert!(format!("{refused:?}").contains(told), "{refused:?}");
    }
    let defined =
        owner.window.set_definition(define(with.display().to_string())).await.expect("it is valid");
    let forming = defined.forming.expect("it is shown");
    assert_eq!((forming.stage, forming.me, forming.signed), (FormingStage::Agreeing, 3, false));
    assert_eq!(
        forming.words.len(),
        12,
        "its author could search for two definitions with the same six words"
    );
    let early = owner
        .window
        .begin_ceremony(BeginCeremonyRequest::default())
        .await
        .expect_err("words are not compared");
    assert!(early.remedy.contains("Compare the words"), "{early:?}");
    let definition_hash = forming.definition_hash.expect("a hash");
    owner
        .window
        .agree(ConfirmWordsRequest { definition_hash, knows_newcomer: false })
        .await
        .expect("they are the same");
    owner.restart().await;
    // The app sends the peer addresses last. The words need no second comparison.
    let addresses =
        SetDefinitionRequest { peers: peers.collect(), ..SetDefinitionRequest::default() };
    owner.window.set_definition(addresses).await.expect("the definition stays");
    let command = owner.cluster("continue");
    owner.sees("the ceremony", |forming| forming.stage == FormingStage::Ceremony).await;

    let mut institutions: Vec<Running> = [1, 2, 4]
        .into_iter()
        .enumerate()
        .map(|(at, number)| {
            let mut command = Command::new(hearth());
            command.arg("dkg").arg("--definition").arg(&with).arg("--data-dir").arg(home(at));
            command.args([
                "--insecure-keys",
                "--p2p-tcp-address",
                &format!("127.0.0.1:{}", ports[at]),
            ]);
            command.args(["--peer", &format!("3=127.0.0.1:{}", owner.port)]);
            for (other, port) in
                [1, 2, 4].into_iter().zip(&ports).filter(|(other, _)| *other != number)
            {
                command.args(["--peer", &format!("{other}=127.0.0.1:{port}")]);
            }
            Running::start(command, &place.join(format!("institution{at}.log")))
        })
        .collect();
    let formed = owner.sees("the cluster", |forming| forming.stage == FormingStage::Formed).await;
    for institution in &mut institutions {
        assert!(institution.wait(), "{}", institution.log());
        let cluster = formed.formed.as_ref().expect("a cluster").cluster.to_string();
        assert!(institution.log().contains(&cluster), "{cluster}: {}", institution.log());
    }
    assert_ends(command, true, &["The cluster has its keys."]);
    assert_ends(owner.cluster("enr"), true, &[&ours]);
    assert_ends(owner.cluster("show"), true, &[&ours]);
}

// Shows: one-seat-invitation
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invitation_works_once_can_be_revoked_and_survives_a_restart() {
    let mut lobby = Lobby::new().await;
    let links = lobby.all[0].plans(1).await;
    assert_eq!(links.len(), 3);

    let preview = |link: &str| ReadInviteRequest { link: link.to_owned(), file: None };
    let seen = lobby.all[1].window.read_invite(preview(&links[0])).await.expect("it is valid");
    assert_eq!(
        (seen.organizer.as_str(), seen.plan.name.as_str(), seen.seat),
        ("Sam", "friends", 2)
    );
    assert_eq!((seen.plan.threshold, seen.plan.withdrawal_address.as_str()), (3, BURN_ADDRESS));
    assert_eq!(seen.obstacle, None);
    let shorter = &links[0][..links[0].len() - 9];
    for wrong in ["", "https://example.org", "hearth://join/1/", shorter] {
        let refused = lobby.all[1].window.read_invite(preview(wrong)).await.expect_err(wrong);
        assert_eq!(refused.code, ErrorCode::ValueRefused, "{wrong}");
    }
    let newer =
        lobby.all[1].window.read_invite(preview("hearth://join/9/abc")).await.expect_err("newer");
    assert!(newer.remedy.contains("Update Hearth"), "{newer:?}");

    let path = lobby.place.path().join("seat-2.hearthinvite");
    let save = || SaveInviteRequest { seat: 2, path: path.display().to_string() };
    lobby.all[0].window.save_invite(save()).await.expect("the file does not exist");
    let twice = lobby.all[0].window.save_invite(save()).await.expect_err("the file exists");
    assert_eq!(twice.code, ErrorCode::Unwritable);
    let from_file =
        ReadInviteRequest { link: String::new(), file: Some(path.display().to_string()) };
    let read = lobby.all[1].window.read_invite(from_file).await.expect("it is the same");
    assert_eq!(read.link, links[0]);

    let mut organizer = lobby.all[0].cluster("continue");
    organizer.wait_for(&links[2]);
    lobby.all[1].takes(&links[0]).await.expect("a free seat");
    organizer.wait_for("Maya took seat 2.");
    let shown = organizer.log();
    assert_eq!(shown.matches(&links[2]).count(), 1, "the list isn't repeated: {shown}");
    assert!(
        shown.contains("hearth cluster join 'LINK'\n")
            && shown.contains("cluster cancel --data-dir"),
        "{shown}"
    );
    drop(organizer);

    let second = format!("second --network devnet --withdrawal-address {BURN_ADDRESS}");
    let ways_out = ["hearth cluster continue", "hearth cluster cancel"];
    assert_ends(lobby.all[0].create(&second), false, &ways_out);
    assert_ends(lobby.all[1].cluster(&format!("join {}", links[1])), false, &ways_out);
    assert_ends(lobby.all[1].cluster("reopen 3"), false, &["Only the organizer"]);

    lobby.all[2].takes(&links[0]).await.expect("only the organizer knows that it is used");
    let refused =
        lobby.all[2].sees("a refusal", |forming| forming.stage == FormingStage::Refused).await;
    assert!(refused.trouble.unwrap_or_default().contains("another node has already used"));
    // The refused attempt doesn't block the next one, and the command leaves none behind.
    let join_again = format!("join {} --yes --nickname Priya --address 127.0.0.1:1", links[0]);
    assert_ends(
        lobby.all[2].cluster(&join_again),
        false,
        &["another node has already used", "a new link"],
    );
    assert_ends(lobby.all[2].cluster("cancel"), false, &["nothing to cancel"]);

    lobby.all[0].restart().await;
    lobby.all[0]
        .sees("Maya again", |forming| forming.seats[1].taken && forming.seats[1].here)
        .await;
    lobby.all[1].restart().await;
    lobby.all[1].sees("the organizer", |forming| forming.connected).await;

    let reopened =
        lobby.all[0].window.reopen_seat(ReopenSeatRequest { seat: 3 }).await.expect("a seat");
    let fresh =
        reopened.forming.and_then(|forming| forming.seats[2].link.clone()).expect("a new link");
    assert_ne!(fresh, links[1]);
    lobby.all[2].takes(&links[1]).await.expect("its format is valid");
    lobby.all[2]
        .sees("a rejected connection", |forming| !forming.connected && forming.trouble.is_some())
        .await;
    lobby.all[2].takes(&fresh).await.expect("a withdrawn link doesn't block the next one");
    lobby.all[2].sees("the organizer", |forming| forming.connected).await;
    lobby.all[1]
        .sees("the organizer again", |forming| forming.connected && forming.seats[2].taken)
        .await;
    assert_ends(lobby.all[1].cluster("cancel"), true, &["given up your seat"]);
    let left = lobby.all[0].sees("a free seat", |forming| !forming.seats[1].taken).await;
    assert!(left.seats[1].link.is_some(), "the link is not valid again: {left:#?}");

    let sam = &mut lobby.all[0];
    assert_ends(sam.cluster("reopen 3"), false, &["--yes"]);
    let mut reopen = sam.cluster("reopen 3 --yes");
    assert!(reopen.wait(), "{}", reopen.log());
    let newest =
        sam.sees("the seats", |_| true).await.seats[2].link.clone().expect("the seat is free");
    assert!(newest != fresh && reopen.log().contains(&newest), "{}", reopen.log());

    assert_ends(sam.cluster("cancel"), true, &["Invitation canceled."]);
    assert_ends(sam.cluster("continue"), false, &["nothing to continue"]);
}
