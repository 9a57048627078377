//! The practice run (*rehearsal* in the code), in which the user sets up a cluster on the simulated
//! chain. Their node starts without a cluster, and Hearth plays the other operators and provides
//! the wallets.
//!
//! The user is called the *owner* here. Each operator has a `Computer`: a directory, a simulated
//! beacon node and execution client, and a real `hearth run` process. There are two kinds of
//! practice operator:
//!
//! - *Friends* are home stakers who accept the owner's invitations. A `Friend` task plays the
//!   person at the node.
//! - *Professionals* are made-up companies that run SSV operators. The owner finds them in a
//!   simulated operator `Directory`.
//!
//! A *seat* is one operator's place in a cluster. The seats of an Obol cluster are filled in a
//! *lobby*, and those of an SSV committee through a *checklist* of setup steps.

mod checklist;
mod computer;
mod friend;
mod izar;
mod layout;
mod member;
mod professionals;
mod wallet_socket;
mod wallets;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use checklist::FriendSeat;
pub use checklist::back_up_committee;
use checklist::unfinished_committee;
use computer::{Computer, OwnSettings};
use friend::{Friend, Report};
pub use friend::{PASSPHRASE, back_up};
use hearth_api::client::Client;
use hearth_api::commands::{FormingRequest, StatusRequest};
use hearth_api::committee::{CommitteeAction, CommitteeRequest, CommitteeSeat};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::forming::{Forming, FormingSeat, FormingStage, PlannedStake};
use hearth_api::rehearsal::{
    MAX_PRACTICE_OPERATORS, OWN_NODE, PracticeIzar, PracticeOperator, PracticeOperatorState,
    RehearsalCommand, RehearsalState,
};
use hearth_sim::http::practice::{SLOT_MS, SLOTS_PER_EPOCH, WALLET};
use hearth_sim::http::{Server, SharedChain, now};
use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{
    BeaconClients, ExecutionAddress, ForkName, Network, Root, UnixMillis, client_name,
};
use izar::IzarRun;
pub use layout::PracticeDirs;
use professionals::{Directory, ID_OFFSET};
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;
pub use wallet_socket::pay as pay_with_practice_wallet;
pub use wallets::sign as sign_with_practice_wallet;

use crate::chain_spec;
use crate::committee::WITH_RULES;
use crate::operator::{NAMES, state_folder};

/// How often a node's state is polled.
pub const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Number of friends that start with the practice run. With the owner, they make the usual cluster
/// of four.
const FIRST_OPERATORS: usize = 3;
/// Consensus and execution client names that the simulated beacon nodes report, assigned in
/// rotation.
const CLIENTS: [(&str, &str); 5] = [
    ("lighthouse", "geth"),
    ("teku", "nethermind"),
    ("nimbus", "besu"),
    ("lodestar", "erigon"),
    ("prysm", "reth"),
];

/// A practice run in progress. Dropping it ends every node.
pub struct Rehearsal {
    world: World,
    /// The owner's computer.
    own: Computer,
    /// The friends, and the professionals once they've been started.
    operators: Vec<Operator>,
    directory: Directory,
    /// Professionals whose nodes haven't been started yet. They move to `operators` once the
    /// owner's node has loaded the directory.
    reserve: Vec<Operator>,
    /// SSV IDs of the operators that had a seat when the owner's node was last read.
    seated: BTreeSet<u64>,
    /// Only once the owner has asked for Izar.
    izar: Option<IzarRun>,
    _wallet_socket: AbortOnDropHandle<()>,
}

/// What a command returns. Only the wallet commands fill in a field.
#[derive(Debug, Default, Eq, PartialEq)]
pub struct Outcome {
    /// Hash of the transaction that was sent.
    pub hash: Option<Root>,
    /// Signature of the message that was signed.
    pub signature: Option<String>,
}

/// What all the simulated computers share.
struct World {
    /// Path of the `hearth` binary.
    program: PathBuf,
    /// The directory of the whole practice run.
    folder: PathBuf,
    chain: SharedChain,
}

/// A practice operator: a friend or a professional.
struct Operator {
    /// Identifies the operator in commands. It can differ from its number in a cluster.
    id: u8,
    name: &'static str,
    computer: Computer,
    role: Role,
    /// Link of the last invitation that it has accepted.
    invitation: Option<String>,
    /// Wallet with which it has accepted that invitation.
    wallet: Option<String>,
}

enum Role {
    Friend {
        /// The task that plays the person at the node.
        _person: AbortOnDropHandle<()>,
        /// What the person would tell the owner.
        report: watch::Receiver<Report>,
    },
    Professional,
    /// The operator's computer has been destroyed, and it never comes back.
    Lost,
}

impl Rehearsal {
    /// Starts the chain and the nodes in an empty folder. Returns when the owner's node responds.
    pub async fn start(program: PathBuf, folder: PathBuf) -> Result<Self, UiError> {
        // The beacon API gives the genesis time in whole seconds.
        let genesis = UnixMillis::new(now().get() / 1_000 * 1_000);
        let fork_version = *Network::practice().fork_version.as_bytes();
        let spec = chain_spec(ForkName::Gloas, fork_version, genesis, SLOT_MS, SLOTS_PER_EPOCH);
        let chain = SharedChain::practice(spec.map_err(failed)?).with_contract(WITH_RULES);

        let world = World { program, folder, chain };
        std::fs::create_dir(world.files()).map_err(failed)?;
        let wallet_socket =
            wallet_socket::start(&world.folder, world.chain.clone()).map_err(failed)?;

        let (reserve, directory) = world.professionals().await?;
        let settings = OwnSettings {
            peers: peers(&reserve),
            directory: Some(directory.url.clone()),
            ..OwnSettings::default()
        };
        let mut own = world.computer(OWN_NODE, settings).await?;
        own.start().map_err(failed)?;

        let mut rehearsal = Self {
            world,
            own,
            operators: Vec::new(),
            directory,
            reserve,
            seated: BTreeSet::new(),
            izar: None,
            _wallet_socket: wallet_socket,
        };
        for _ in 0..FIRST_OPERATORS {
            rehearsal.add_operator().await?;
        }
        rehearsal.own_node().await?;
        Ok(rehearsal)
    }

    /// Connects to the owner's node.
    pub async fn own_node(&mut self) -> Result<Client, UiError> {
        self.own.connect().await
    }

    /// Reads the current state. Call this every [`POLL_INTERVAL`], because it also starts the
    /// professionals once they're needed.
    pub async fn state(&mut self) -> RehearsalState {
        if self.directory.was_asked() {
            for mut professional in self.reserve.drain(..) {
                // If this fails, the operator is shown as stopped, and the next attempt to start it
                // reports the reason.
                let _failed = professional.computer.start();
                self.operators.push(professional);
            }
        }

        // Count the unsent invitations of both the lobby and the committee. Errors count as none,
        // because the owner's node may be stopped.
        let open = self.invitations().await.ok().flatten().map_or(0, |(_, links)| links.len());
        let seats = self.inviting_committee().await.unwrap_or_default();
        let open = open + self.unsent(&seats).len();

        if let Ok(seated) = self.read_seated().await {
            self.seated = seated;
        }

        let izar = self.follow_izar().await;
        RehearsalState {
            folder: self.own.data_folder().display().to_string(),
            files: self.world.files().display().to_string(),
            wallet: checksum_address(&WALLET),
            wallets: wallets::show(&self.world.chain),
            open_invitations: u8::try_from(open).unwrap_or(u8::MAX),
            operators: self
                .operators
                .iter_mut()
                .map(|operator| operator.show(&self.seated))
                .collect(),
            izar,
        }
    }

    /// Executes a command.
    pub async fn execute(&mut self, command: RehearsalCommand) -> Result<Outcome, UiError> {
        let mut outcome = Outcome::default();
        match command {
            RehearsalCommand::Pay { transaction } => {
                outcome.hash = Some(wallets::pay(&self.world.chain, &transaction)?)
            }
            RehearsalCommand::Sign { message } => {
                outcome.signature = Some(wallets::sign(&message)?)
            }
            RehearsalCommand::Invite => self.invite().await?,
            RehearsalCommand::ScheduleIzar if self.izar.is_some() => {}
            RehearsalCommand::ScheduleIzar => {
                let mut node = self.own_node().await?;
                let chain = self.world.chain.clone();
                self.izar = Some(IzarRun::start(&mut node, chain, &self.world.files()).await?);
            }
            RehearsalCommand::Stop { operator } => self.computer(operator)?.stop().await,
            RehearsalCommand::Start { operator } => {
                let computer = self.computer(operator)?;
                computer.start().map_err(failed)?;
                computer.connect().await?;
            }
            RehearsalCommand::Lose { operator } => {
                let operator = self.operator(operator)?;
                operator.role = Role::Lost;
                operator.computer.destroy().await.map_err(failed)?;
            }
            RehearsalCommand::LoseComputer => {
                self.own.destroy().await.map_err(failed)?;
                self.own.install().map_err(failed)?;
                self.own.start().map_err(failed)?;
                self.own_node().await?;
            }
        }
        Ok(outcome)
    }

    /// The state directory of the owner's node.
    pub fn own_state_dir(&self) -> PathBuf {
        state_folder(self.own.disk())
    }

    /// Whether the owner has started their node in another terminal, where the practice run can't
    /// stop it.
    pub async fn is_own_node_external(&mut self) -> bool {
        !self.own.is_running() && self.own_node().await.is_ok()
    }

    /// Ends all nodes, and deletes their files.
    pub async fn end(mut self) -> std::io::Result<()> {
        for operator in &mut self.operators {
            operator.computer.destroy().await?;
        }
        self.own.destroy().await
    }

    async fn follow_izar(&mut self) -> Option<PracticeIzar> {
        let izar = self.izar.as_mut()?;
        let view = async { self.own.connect().await?.status(StatusRequest {}).await };
        Some(izar.update(view.await.ok().as_ref()))
    }

    /// Finds a practice operator that hasn't been lost.
    fn operator(&mut self, id: u8) -> Result<&mut Operator, UiError> {
        let found = self
            .operators
            .iter_mut()
            .find(|operator| operator.id == id && !matches!(operator.role, Role::Lost));
        found.ok_or_else(|| UiError::value_refused(text!("rehearsal.noOperator")))
    }

    /// Finds the computer of the owner or of a practice operator.
    fn computer(&mut self, id: u8) -> Result<&mut Computer, UiError> {
        if id == OWN_NODE { Ok(&mut self.own) } else { Ok(&mut self.operator(id)?.computer) }
    }

    /// Starts another friend, and returns its ID.
    async fn add_operator(&mut self) -> Result<u8, UiError> {
        // IDs count from 1, so the last friend's ID is the index of the next name. Professionals
        // are skipped, because their names aren't in `NAMES`.
        let last = self
            .operators
            .iter()
            .rfind(|it| NAMES.contains(&it.name))
            .map_or(OWN_NODE, |friend| friend.id);
        let name = NAMES.get(usize::from(last)).copied();
        let name = name.ok_or_else(|| {
            UiError::value_refused(text!("rehearsal.noneLeft", most = NAMES.len() - 1))
        })?;
        let id = last + 1;

        let settings = OwnSettings { nickname: Some(name), ..OwnSettings::default() };
        let mut computer = self.world.computer(id, settings).await?;
        computer.start().map_err(failed)?;

        let (sender, report) = watch::channel(Report::default());
        let seat = FriendSeat::new(self.world.chain.clone(), account_of(id));
        let friend = Friend::new(
            computer.data_folder(),
            computer.disk().to_owned(),
            self.world.chain.clone(),
            seat,
            sender,
        );
        let role =
            Role::Friend { _person: AbortOnDropHandle::new(tokio::spawn(friend.run())), report };

        self.operators.push(Operator { id, name, computer, role, invitation: None, wallet: None });
        Ok(id)
    }

    /// The owner's lobby, and the invitation links that no practice operator has received. `None`
    /// unless the lobby is at the stage of inviting.
    async fn invitations(&mut self) -> Result<Option<(Forming, Vec<String>)>, UiError> {
        let mut node = self.own_node().await?;
        let forming = node.forming(FormingRequest::default()).await?.forming;
        let Some(forming) = forming.filter(|it| it.stage == FormingStage::Inviting) else {
            return Ok(None);
        };

        // Operators that stay in a changed cluster receive their invitations from the node.
        let mut staying = Vec::new();
        if let Some(change) = &forming.change {
            let clusters = node.status(StatusRequest {}).await?.clusters;
            let Some(cluster) = clusters.iter().find(|it| it.id == change.cluster) else {
                return Ok(None);
            };
            staying.extend(
                cluster
                    .seats
                    .iter()
                    .map(|seat| seat.number)
                    .filter(|it| !change.leaving.contains(it)),
            );
        }

        let is_open = |seat: &&FormingSeat| {
            let stays = seat.operator.is_some_and(|number| staying.contains(&number));
            !seat.taken && !stays && !self.operators.iter().any(|operator| operator.has(seat))
        };
        let links =
            forming.seats.iter().filter(is_open).filter_map(|seat| seat.link.clone()).collect();
        Ok(Some((forming, links)))
    }

    /// Seats of the planned committee, while its checklist asks for the invitations.
    async fn inviting_committee(&mut self) -> Result<Vec<CommitteeSeat>, UiError> {
        let committee = unfinished_committee(&mut self.own_node().await?).await?;
        Ok(committee
            .filter(|it| it.due == Some(CommitteeAction::Invite))
            .map(|it| it.seats)
            .unwrap_or_default())
    }

    /// Reads the SSV IDs of the operators in the owner's planned committee and running clusters.
    /// The set is empty until the directory has been loaded.
    async fn read_seated(&mut self) -> Result<BTreeSet<u64>, UiError> {
        if !self.directory.was_asked() {
            return Ok(BTreeSet::new());
        }

        let mut node = self.own_node().await?;
        let plan = node.committee(CommitteeRequest::Show).await?.committee;
        let planned =
            plan.into_iter().flat_map(|it| it.seats).filter_map(|seat| Some(seat.operator?.number));
        let clusters = node.status(StatusRequest {}).await?.clusters;
        let running =
            clusters.into_iter().flat_map(|it| it.seats).filter_map(|seat| seat.registry_number);
        Ok(planned.chain(running).collect())
    }

    /// The invitation links of the committee seats that no practice operator has received.
    fn unsent(&self, seats: &[CommitteeSeat]) -> Vec<String> {
        let open =
            seats.iter().filter(|seat| !self.operators.iter().any(|operator| operator.holds(seat)));
        open.filter_map(|seat| seat.link.clone()).collect()
    }

    /// Has friends accept the owner's unsent invitations: those of the planned SSV committee if
    /// there are any, and otherwise those of the lobby.
    async fn invite(&mut self) -> Result<(), UiError> {
        let seats = self.inviting_committee().await?;
        let links = self.unsent(&seats);
        if links.is_empty() {
            return self.invite_to_lobby().await;
        }

        for link in links {
            let id = self
                .free_operator(|operator| seats.iter().any(|seat| operator.holds(seat)))
                .await?;

            // There's no peer discovery, so the friend dials the professionals and the owner.
            let peers =
                self.own.settings.peers.iter().cloned().chain(self.own.peer_address()).collect();
            let operator = self.operator(id)?;
            operator.computer.set_peers(peers).await.map_err(failed)?;
            checklist::join(&mut operator.computer.connect().await?, &link).await?;
            operator.invitation = Some(link);
        }
        Ok(())
    }

    /// Has a friend accept each unsent invitation of the owner's lobby.
    async fn invite_to_lobby(&mut self) -> Result<(), UiError> {
        let open = self.invitations().await?.filter(|(_, links)| !links.is_empty());
        let (forming, links) =
            open.ok_or_else(|| UiError::value_refused(text!("rehearsal.noInvitation")))?;
        if forming.plan.operators > MAX_PRACTICE_OPERATORS {
            return Err(UiError::value_refused(text!(
                "practice.operators",
                most = MAX_PRACTICE_OPERATORS
            )));
        }

        // A friend is busy if it already has a seat in this lobby. In a cluster change, so is one
        // that has accepted an invitation before, because it may be in the cluster.
        let is_busy = |operator: &Operator| {
            let is_seated =
                forming.seats.iter().any(|seat| seat.number != forming.me && operator.has(seat));
            let may_be_member = forming.change.is_some() && operator.invitation.is_some();
            is_seated || may_be_member
        };

        // In a new shared stake, each friend joins with one of the plan's wallets. A cluster change
        // doesn't move anyone's share of the stake, so its newcomers get no wallet.
        let mut free_wallets = match (&forming.plan.shared, &forming.change) {
            (Some(stake), None) => wallets_of_friends(stake)?,
            _ => Vec::new(),
        };
        free_wallets.retain(|wallet| {
            !self.operators.iter().any(|it| is_busy(it) && it.wallet.as_ref() == Some(wallet))
        });
        let mut free_wallets = free_wallets.into_iter();

        for link in links {
            let id = self.free_operator(is_busy).await?;
            let operator = self.operator(id)?;
            operator.wallet = free_wallets.next();
            friend::accept(&mut operator.computer.connect().await?, &link, operator.wallet.clone())
                .await?;
            operator.invitation = Some(link);
        }
        Ok(())
    }

    /// Returns the ID of a running friend that isn't busy. Starts a new friend if there is none.
    async fn free_operator(&mut self, is_busy: impl Fn(&Operator) -> bool) -> Result<u8, UiError> {
        for operator in &mut self.operators {
            if operator.is_present_friend() && !is_busy(operator) {
                return Ok(operator.id);
            }
        }
        self.add_operator().await
    }
}

impl World {
    /// The directory for the owner's backups. It's outside the computers' directories, so it
    /// survives the loss of a computer.
    fn files(&self) -> PathBuf {
        self.folder.join("files")
    }

    /// Registers the professionals, installs their nodes without starting them, and starts the
    /// directory that lists them.
    async fn professionals(&self) -> Result<(Vec<Operator>, Directory), UiError> {
        let all = professionals::register(&self.chain)?;
        let directory = Directory::start(&all).await.map_err(failed)?;

        let mut operators = Vec::new();
        for professionals::Professional { id, name, key, ceremony_port, .. } in all {
            let settings = OwnSettings {
                peers: peers(&operators),
                ceremony_port: Some(ceremony_port),
                ..OwnSettings::default()
            };
            let computer = self.computer(id, settings).await?;
            computer.add_key(&key).map_err(failed)?;
            operators.push(Operator {
                id,
                name,
                computer,
                role: Role::Professional,
                invitation: None,
                wallet: None,
            });
        }
        Ok((operators, directory))
    }

    /// Starts an operator's simulated Ethereum clients, and installs its node without starting it.
    async fn computer(&self, id: u8, settings: OwnSettings) -> Result<Computer, UiError> {
        let (consensus, execution) = clients_of(id);
        let names =
            BeaconClients { consensus: client_name(consensus), execution: client_name(execution) };
        let clients = Server::start_as(self.chain.clone(), &names).await.map_err(failed)?;

        let disk = self.folder.join(id.to_string());
        let computer =
            Computer::new(self.program.clone(), disk, clients, settings).map_err(failed)?;
        computer.install().map_err(failed)?;
        Ok(computer)
    }
}

impl Operator {
    fn is_present_friend(&mut self) -> bool {
        matches!(self.role, Role::Friend { .. }) && self.computer.is_running()
    }

    /// Whether the operator has taken this seat in a lobby, or is about to.
    fn has(&self, seat: &FormingSeat) -> bool {
        if seat.taken {
            seat.nickname == self.name
        } else {
            seat.link.is_some() && seat.link == self.invitation
        }
    }

    /// Whether the operator has taken this seat of a committee, or is about to.
    fn holds(&self, seat: &CommitteeSeat) -> bool {
        seat.name == self.name || (seat.link.is_some() && seat.link == self.invitation)
    }

    /// Describes the operator for the app. `seated` has the SSV IDs of the operators that have a
    /// seat.
    fn show(&mut self, seated: &BTreeSet<u64>) -> PracticeOperator {
        let (state, Report { words, problem }) = match (&self.role, self.computer.is_running()) {
            (Role::Lost, _) => (PracticeOperatorState::Lost, Report::default()),
            (_, false) => (PracticeOperatorState::Stopped, Report::default()),
            (Role::Professional, true) => (PracticeOperatorState::Running, Report::default()),
            (Role::Friend { report, .. }, true) => {
                (PracticeOperatorState::Running, report.borrow().clone())
            }
        };

        // Whether the operator has no seat. Only professionals have IDs above `ID_OFFSET`.
        let outside = match self.id.checked_sub(ID_OFFSET) {
            Some(number) => !seated.contains(&number.into()),
            None => self.invitation.is_none(),
        };
        PracticeOperator { id: self.id, name: self.name.to_owned(), state, words, problem, outside }
    }
}

/// The wallets in a shared stake's plan, except the owner's. Refuses the plan if any of its wallets
/// isn't a practice wallet.
fn wallets_of_friends(stake: &PlannedStake) -> Result<Vec<String>, UiError> {
    let is_planned = |wallet: &String| stake.members.iter().any(|member| member.wallet == *wallet);
    let mut planned: Vec<_> = wallets::addresses().filter(is_planned).collect();
    if planned.len() < stake.members.len() {
        return Err(wallets::other_wallet());
    }

    planned.retain(|wallet| stake.own_wallet.as_ref() != Some(wallet));
    Ok(planned)
}

/// Peer addresses of the operators in this list that have an SSV operator key.
fn peers(operators: &[Operator]) -> Vec<String> {
    operators.iter().filter_map(|operator| operator.computer.peer_address()).collect()
}

/// Consensus client and execution client of an operator.
fn clients_of(id: u8) -> (&'static str, &'static str) {
    CLIENTS.into_iter().cycle().nth(id.into()).unwrap_or_default()
}

/// The Ethereum account with which a practice operator registers in SSV.
const fn account_of(id: u8) -> ExecutionAddress {
    ExecutionAddress::new([id; 20])
}

fn failed(error: impl ToString) -> UiError {
    UiError {
        code: ErrorCode::Internal,
        message: text!("rehearsal.failed"),
        details: Some(error.to_string()),
        ..UiError::value_refused(text!("rehearsal.failedRemedy"))
    }
}
