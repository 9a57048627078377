//! Background tasks that the owner starts in the app: choosing SSV operators, creating key shares,
//! and checking or watching a registration.
//!
//! Each task runs on a thread of its own, because it can take minutes and must not delay any duty.
//! Only one runs at a time. The latest result of each kind is kept until the node stops.

mod changes;
mod failure;
mod key_shares;
mod operators;
mod registrations;
mod worker;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::ssv::{
    SsvChecked, SsvMade, SsvOperators, SsvProgress, SsvReply, SsvStartRequest, SsvStep, SsvTask,
    SsvTaskKind, SsvWatched,
};
use hearth_api::ssv_changes::SsvPrepared;
use hearth_api::ssv_directory::{SsvDirectoryReply, SsvDirectoryRequest};
use hearth_home::Installation;
use hearth_runtime::run_blocking;
use hearth_settings::{Settings, SettingsHandle};
use hearth_ssv_dkg_client::Carriers;
use hearth_text::text;
use hearth_types::{Network, SsvNetwork};
use tokio::sync::oneshot;
use worker::Worker;

use crate::refusal::Refusal;

/// Starts, stops and shows the tasks.
pub struct SsvTasks {
    resources: Resources,
    state: Arc<Mutex<State>>,
}

/// Resources of the node that the tasks use.
#[derive(Clone)]
struct Resources {
    /// Data directory.
    home: PathBuf,
    settings: SettingsHandle,
    installation: Arc<Installation>,
    /// The binary to run as the key splitter process. If `None`, keys are split on a thread.
    program: Option<PathBuf>,
}

#[derive(Default)]
struct State {
    reply: SsvReply,
    /// Stops the current task.
    stop: Arc<AtomicBool>,
}

/// Result of a task.
enum Done {
    /// The directory is saved.
    Directory,
    Operators(SsvOperators),
    Made(SsvMade),
    Checked(SsvChecked),
    Watched(SsvWatched),
    Prepared(SsvPrepared),
}

impl SsvTasks {
    /// Creates the tasks for the node whose data directory is `home`. `program` is the binary to
    /// run as the key splitter process.
    pub fn new(
        home: &Path,
        settings: SettingsHandle,
        installation: Arc<Installation>,
        program: Option<PathBuf>,
    ) -> Self {
        let resources = Resources { home: home.to_owned(), settings, installation, program };
        Self { resources, state: Arc::default() }
    }

    /// Current task and latest results.
    pub fn show(&self) -> SsvReply {
        lock(&self.state).reply.clone()
    }

    /// Searches the saved operator directory. This works even while a task is running.
    pub async fn search(&self, request: SsvDirectoryRequest) -> Result<SsvDirectoryReply, UiError> {
        let chain_id = self.network(&request.network)?.0.chain_id;
        let resources = self.resources.clone();
        run_blocking(move || Ok::<_, UiError>(resources.search(chain_id, &request))).await
    }

    fn network(&self, name: &str) -> Result<(Network, SsvNetwork), UiError> {
        named_network(&self.resources.settings.in_effect(), name)
    }

    /// Turns on the alerts for an account. Does nothing in a practice run, which only monitors the
    /// account of its plan.
    pub async fn follow(&self, account: &str) -> Result<(), UiError> {
        let settings = self.resources.settings.clone();
        if settings.in_effect().is_practice_run() {
            return Ok(());
        }
        let owner = account.parse().map_err(|error| Refusal::InvalidAddress { error })?;
        run_blocking(move || settings.follow_ssv_owner(owner)).await
    }

    /// Asks the current task to stop, without waiting for it.
    pub fn stop(&self) -> SsvReply {
        let state = lock(&self.state);
        state.stop.store(true, Ordering::Relaxed);
        state.reply.clone()
    }

    /// Starts a task, unless another one runs.
    pub fn start(&self, request: SsvStartRequest) -> Result<SsvReply, UiError> {
        let (worker, task) = self.prepare(request)?;
        if let Err(error) =
            thread::Builder::new().name("ssv-task".into()).spawn(move || worker.run(task))
        {
            lock(&self.state).reply.running = None;
            return Err(UiError::because(ErrorCode::Internal, error));
        }
        Ok(self.show())
    }

    /// Runs one task, and returns its result. `carriers` deliver ceremony requests to operators
    /// that have no server. Dropping the future stops the task.
    pub(crate) async fn perform_alone(
        self,
        request: SsvStartRequest,
        carriers: Carriers,
    ) -> Result<SsvReply, UiError> {
        let (mut worker, task) = self.prepare(request)?;
        worker.carriers = carriers;
        let (done, ended) = oneshot::channel();
        let started = thread::Builder::new().name("ssv-task".into()).spawn(move || {
            worker.run(task);
            let _ = done.send(());
        });
        started.map_err(|error| UiError::because(ErrorCode::Internal, error))?;
        ended.await.map_err(|error| UiError::because(ErrorCode::Internal, error))?;

        let reply = self.show();
        match reply.failed {
            Some(failure) => Err(failure.error),
            None => Ok(reply),
        }
    }

    /// Marks a task as running, or fails if another one is. The caller must then have the worker
    /// run it.
    fn prepare(&self, request: SsvStartRequest) -> Result<(Worker, SsvTask), UiError> {
        let SsvStartRequest { network, task } = request;
        let (chain, network) = self.network(&network)?;

        let mut state = lock(&self.state);
        if state.reply.running.is_some() {
            let message = text!("ssv.busy.message");
            let remedy = text!("ssv.busy.remedy");
            return Err(UiError { message, remedy, ..UiError::new(ErrorCode::Busy, None) });
        }

        let stop = state.begin(&task);
        Ok((
            Worker::new(
                self.resources.clone(),
                chain.fork_version,
                network,
                Arc::clone(&self.state),
                stop,
            ),
            task,
        ))
    }
}

impl Drop for SsvTasks {
    /// Stops the current task. The node does not wait for it.
    fn drop(&mut self) {
        lock(&self.state).stop.store(true, Ordering::Relaxed);
    }
}

impl State {
    /// Marks `task` as running, and clears the earlier results that it replaces. Returns the flag
    /// that stops it.
    fn begin(&mut self, task: &SsvTask) -> Arc<AtomicBool> {
        let reply = &mut self.reply;
        match task {
            SsvTask::Operators { .. } | SsvTask::Suggest { .. } => reply.operators = None,
            SsvTask::LoadDirectory => {}
            SsvTask::Create { .. } | SsvTask::Split { .. } => reply.made = None,
            SsvTask::Check { .. } => reply.checked = None,
            // Keep showing the previous result while the same subject is refreshed.
            SsvTask::Watch { subject } => {
                reply.watched =
                    reply.watched.take().filter(|watched| watched.subject == subject.trim());
            }
            SsvTask::Prepare { .. } => {}
        }

        reply.failed = None;
        reply.prepared = None;
        reply.running =
            Some(SsvProgress { task: kind_of(task), step: SsvStep::Chain, done: 0, total: 0 });
        self.stop = Arc::default();
        Arc::clone(&self.stop)
    }

    fn finish(&mut self, done: Done) {
        let reply = &mut self.reply;
        match done {
            // The names and the verdict in the operator review came from the earlier directory.
            Done::Directory => reply.operators = None,
            Done::Operators(operators) => reply.operators = Some(operators),
            Done::Made(made) => reply.made = Some(made),
            Done::Checked(checked) => reply.checked = Some(checked),
            Done::Watched(watched) => reply.watched = Some(watched),
            Done::Prepared(prepared) => reply.prepared = Some(Box::new(prepared)),
        }
    }
}

/// Looks up a network by name, and returns its chain and its SSV deployment. This can be the
/// private network from the settings.
pub(crate) fn named_network(
    settings: &Settings,
    name: &str,
) -> Result<(Network, SsvNetwork), UiError> {
    let chain = settings.networks().by_name(name).cloned();
    let ssv = chain.as_ref().and_then(|chain| settings.ssv.network_on(chain.chain_id));
    chain.zip(ssv).ok_or_else(|| Refusal::NetworkWithoutSsv.into())
}

const fn kind_of(task: &SsvTask) -> SsvTaskKind {
    match task {
        SsvTask::Operators { .. } | SsvTask::LoadDirectory | SsvTask::Suggest { .. } => {
            SsvTaskKind::Operators
        }
        SsvTask::Create { .. } | SsvTask::Split { .. } => SsvTaskKind::Make,
        SsvTask::Check { .. } => SsvTaskKind::Check,
        SsvTask::Watch { .. } | SsvTask::Prepare { .. } => SsvTaskKind::Watch,
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use hearth_api::secret::Secret;
    use hearth_api::ssv::{SsvCeremony, SsvCoverage, SsvFailure, SsvKeys, SsvServer, SsvTerms};
    use hearth_api::ssv_changes::SsvChange;
    use hearth_crypto::SecretKey;
    use hearth_signer::keystore::{Cost, Password, encrypt};
    use hearth_types::OwnerNonce;

    use super::*;
    use crate::commands::{Operators, Registration, parse_operator, split_for_ssv};
    use crate::directory::DirectoryFile;
    use crate::directory::tests::{account, directory_of, listed_operator};
    use crate::ssv_world::beacon::Rewards;
    use crate::ssv_world::{self, Contract, IDS};

    const OWNER: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";

    /// Tasks of a node without an execution client and without beacon nodes.
    fn tasks(home: &Path) -> SsvTasks {
        let installation = Arc::new(Installation::at(home.join("state")));
        SsvTasks::new(home, SettingsHandle::new(home, Settings::default()), installation, None)
    }

    fn request(task: SsvTask) -> SsvStartRequest {
        SsvStartRequest { network: "hoodi".into(), task }
    }

    /// Performs a task in this thread.
    fn perform(tasks: &SsvTasks, task: SsvTask) -> SsvReply {
        let (worker, task) = tasks.prepare(request(task)).unwrap();
        worker.run(task);
        tasks.show()
    }

    /// Operators 1 to 4 with their public keys, as the owner types them.
    fn operators() -> Vec<String> {
        let path =
            concat!(env!("CARGO_MANIFEST_DIR"), "/../../ssv/ssv/tests/vectors/operators.json");
        let vectors: serde_json::Value =
            serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        let key = |at: usize| vectors["operators"][at]["public"].as_str().unwrap().to_owned();
        (0..4).map(|at| format!("{}={}", at + 1, key(at))).collect()
    }

    #[test]
    fn one_task_runs_at_a_time_and_a_stopped_one_leaves_no_failure() {
        let home = tempfile::tempdir().unwrap();
        let tasks = tasks(home.path());
        let list = SsvTask::Operators { numbers: Vec::new(), known: Vec::new() };
        let (worker, task) = tasks.prepare(request(list.clone())).unwrap();
        assert_eq!(tasks.show().running.map(|running| running.task), Some(SsvTaskKind::Operators));
        assert_eq!(
            tasks.prepare(request(list.clone())).err().map(|error| error.code),
            Some(ErrorCode::Busy)
        );
        worker.run(task);
        let failed = tasks.show().failed.unwrap();
        assert!(failed.error.message.contains("No execution client"), "{failed:?}");

        let (worker, task) = tasks.prepare(request(list)).unwrap();
        tasks.stop();
        worker.run(task);
        assert_eq!(tasks.show(), SsvReply::default());
    }

    #[test]
    fn keys_are_not_split_while_another_program_may_sign() {
        let home = tempfile::tempdir().unwrap();
        let keystores = home.path().join("keys");
        let file = home.path().join("keyshares.json");
        std::fs::create_dir(&keystores).unwrap();
        let key = SecretKey::generate(&mut rand::rng());
        let json =
            encrypt(&key, &Password::new("horse"), Cost::Insecure, &mut rand::rng()).unwrap();
        std::fs::write(keystores.join("keystore-0.json"), json).unwrap();
        let path = |path: &Path| path.display().to_string();
        let split = |confirmed, nonce| SsvTask::Split {
            registration: SsvTerms { operators: operators(), owner: OWNER.into(), nonce },
            keys: SsvKeys {
                keystores: path(&keystores),
                password: Secret::from("horse"),
                file: path(&file),
                confirmed,
                ..SsvKeys::default()
            },
        };
        let tasks = tasks(home.path());
        for (task, reason) in [
            (split(false, Some(0)), "has been stopped permanently"),
            (split(true, None), "how many validators"),
            (split(true, Some(0)), "no beacon node is responding"),
        ] {
            let UiError { message, remedy, .. } = perform(&tasks, task).failed.unwrap().error;
            assert!(
                format!("{message} {remedy}").to_lowercase().contains(reason),
                "{message} {remedy}"
            );
            assert!(!file.exists());
        }
    }

    /// Tasks of a node with an execution client.
    fn tasks_on(
        contract: &Arc<Mutex<Contract>>,
        beacon_nodes: Vec<String>,
        home: &Path,
    ) -> SsvTasks {
        let execution_client = Some(ssv_world::serve(contract));
        let settings = Settings { execution_client, beacon_nodes, ..Settings::default() };
        let installation = Arc::new(Installation::at(home.join("state")));
        SsvTasks::new(home, SettingsHandle::new(home, settings), installation, None)
    }

    #[test]
    fn window_gets_the_transaction_and_the_runway_for_the_stake_on_the_beacon_chain() {
        let home = tempfile::tempdir().unwrap();
        let contract = Arc::new(Mutex::new(Contract::new()));
        let validator =
            ssv_world::split(home.path(), "keyshares.json", (1, 0)).validators()[0].validator();
        let file = home.path().join("keyshares.json").display().to_string();
        let check = |stake_eth| SsvTask::Check {
            file: file.clone(),
            coverage: SsvCoverage { days: 180, stake_eth },
        };
        let failed =
            perform(&tasks_on(&contract, Vec::new(), home.path()), check(None)).failed.unwrap();
        assert_eq!(failed.error.remedy, "Enter the stake for each validator.");

        let tasks = tasks_on(
            &contract,
            vec![ssv_world::beacon::serve(&[(validator, 2048)], &[])],
            home.path(),
        );
        // The beacon chain's stake wins over the one in the request.
        let chain = perform(&tasks, check(Some(32))).checked.unwrap().chain.unwrap();
        assert_eq!(
            (chain.value.as_str(), chain.stake.as_deref()),
            ("0.4307808", Some("2048 ETH (beacon chain)"))
        );
        assert_eq!(
            Vec::from_iter(Settings::load(home.path()).unwrap().ssv_owners),
            [ssv_world::owner()]
        );
        let wallet = chain.transaction.unwrap();
        assert_eq!((wallet.chain_id, wallet.from.as_deref()), (560_048, Some(OWNER)));
        let call = hearth_types::ContractCall {
            from: Some(OWNER.parse().unwrap()),
            to: wallet.to.parse().unwrap(),
            value_wei: wallet.value_wei,
            data: hex::decode(wallet.data().trim_start_matches("0x")).unwrap(),
        };
        contract.lock().unwrap().send(&call).unwrap();
        let watched = perform(&tasks, SsvTask::Watch { subject: OWNER.into() }).watched.unwrap();
        let cluster = &watched.clusters[0];
        assert_eq!(
            (cluster.stake_eth, cluster.runway_days, watched.warnings.len()),
            (Some(2048), Some(180), 1)
        );

        let prepare = |change| SsvTask::Prepare {
            subject: OWNER.into(),
            operators: IDS.to_vec(),
            change,
            preview: true,
        };
        std::fs::write(home.path().join("settings.toml"), "").unwrap();
        let added = perform(&tasks, prepare(SsvChange::AddBalance { days: 190 })).prepared.unwrap();
        assert_eq!(added.transaction.value_wei.get(), 10 * 7_200 * 64 * 5 * ssv_world::FEE);
        let followed = || Vec::from_iter(Settings::load(home.path()).unwrap().ssv_owners);
        assert_eq!(followed(), []);
        tokio::runtime::Runtime::new().unwrap().block_on(tasks.follow(OWNER)).unwrap();
        assert_eq!(followed(), [ssv_world::owner()]);
        let refused = perform(&tasks, prepare(SsvChange::Withdraw));
        assert_eq!(refused.prepared, None, "the earlier transaction is gone");
        assert_eq!(
            refused.failed.unwrap().error.message,
            "The balance is still paying for a validator."
        );
    }

    #[test]
    fn window_refuses_a_validator_that_still_attests_and_says_when_to_try_again() {
        let home = tempfile::tempdir().unwrap();
        let contract = Arc::new(Mutex::new(Contract::new()));
        let shares =
            ssv_world::split(home.path(), "keyshares.json", (1, 0)).validators()[0].clone();
        let beacon_nodes =
            vec![ssv_world::beacon::serve_active(&[shares.validator()], Rewards::Attested)];
        let assert_refused = |tasks: &SsvTasks, task, cause: &str| {
            let before = hearth_home::clock::now().get();
            let SsvReply { failed, checked, prepared, .. } = perform(tasks, task);
            let SsvFailure { error, retry_ms, .. } = failed.unwrap();
            assert!(error.message.contains(cause), "{error:?}");
            assert!(retry_ms.is_some_and(|retry_ms| retry_ms > before), "{retry_ms:?}");
            assert_eq!((checked, prepared), (None, None));
            error.remedy
        };
        let file = home.path().join("keyshares.json").display().to_string();
        let check = SsvTask::Check { file, coverage: SsvCoverage { days: 180, stake_eth: None } };

        let settings = Settings { beacon_nodes: beacon_nodes.clone(), ..Settings::default() };
        let installation = Arc::new(Installation::at(home.path().join("state")));
        let no_client = SsvTasks::new(
            home.path(),
            SettingsHandle::new(home.path(), settings),
            installation,
            None,
        );
        assert!(
            assert_refused(&no_client, check.clone(), "signed recently")
                .contains("already registered")
        );

        let tasks = tasks_on(&contract, beacon_nodes, home.path());
        assert_refused(&tasks, check, "signed recently");

        // This registration is in a liquidated cluster.
        contract.lock().unwrap().add(&shares);
        let change = SsvChange::Reactivate { days: 90 };
        let reactivate = SsvTask::Prepare {
            subject: OWNER.into(),
            operators: Vec::new(),
            change,
            preview: false,
        };
        assert_refused(&tasks, reactivate, "may be running elsewhere");
    }

    #[test]
    fn no_key_shares_are_made_for_a_nonce_that_the_chain_contradicts() {
        let home = tempfile::tempdir().unwrap();
        let key = SecretKey::generate(&mut rand::rng());
        let json =
            encrypt(&key, &Password::new("horse"), Cost::Insecure, &mut rand::rng()).unwrap();
        std::fs::write(home.path().join("keystore-0.json"), json).unwrap();
        let tasks = tasks_on(&Arc::new(Mutex::new(Contract::new())), Vec::new(), home.path());
        let folder = home.path().display().to_string();
        let operators = IDS.map(|id| id.to_string()).to_vec();
        let registration = SsvTerms { operators, owner: OWNER.into(), nonce: Some(5) };
        let keys = SsvKeys {
            keystores: folder.clone(),
            password: Secret::from("horse"),
            file: format!("{folder}/keyshares.json"),
            confirmed: true,
            ..SsvKeys::default()
        };
        let withdrawal_address = OWNER.into();
        let ceremony = SsvCeremony {
            validators: 1,
            withdrawal_address,
            amount_eth: 32,
            folder,
            ..SsvCeremony::default()
        };
        for task in [
            SsvTask::Split { registration: registration.clone(), keys },
            SsvTask::Create { registration, ceremony },
        ] {
            assert_eq!(perform(&tasks, task).failed.unwrap().error.remedy, "Use the nonce 0.");
        }
    }

    #[test]
    fn address_from_the_directory_needs_the_confirmed_account_and_never_leads_home() {
        let home = tempfile::tempdir().unwrap();
        let tasks = tasks_on(&Arc::new(Mutex::new(Contract::new())), Vec::new(), home.path());
        let printer = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        printer.set_nonblocking(true).unwrap();

        // On the chain, all operators have the account 7.
        for (listed, confirmed, reason) in [
            (7, None, "operator's address must be"),
            (8, Some(8), "isn't the one you confirmed"),
            (8, Some(7), "no usable address"),
            (7, Some(7), "lists an address in your home network"),
        ] {
            let mut entries = IDS.map(listed_operator);
            for entry in &mut entries {
                entry["owner_address"] = account(listed).to_string().into();
                entry["dkg_address"] = printer.local_addr().unwrap().to_string().into();
            }
            DirectoryFile::new(&tasks.resources.installation, 560_048)
                .write(&directory_of(&entries))
                .unwrap();
            let confirmed = confirmed.map(|number| account(number).to_string());
            let server = |operator| SsvServer {
                operator,
                address: String::new(),
                account: confirmed.clone(),
            };
            let ceremony = SsvCeremony {
                servers: IDS.map(server).to_vec(),
                validators: 1,
                withdrawal_address: OWNER.into(),
                amount_eth: 32,
                folder: home.path().display().to_string(),
                ..SsvCeremony::default()
            };
            let registration = SsvTerms {
                operators: vec!["12,220,221,223".into()],
                owner: OWNER.into(),
                nonce: None,
            };

            let error =
                perform(&tasks, SsvTask::Create { registration, ceremony }).failed.unwrap().error;
            assert!(format!("{error:?}").contains(reason), "{error:?}");
        }
        assert!(printer.accept().is_err(), "no connection has arrived");
    }

    #[test]
    fn file_is_checked_as_far_as_possible_without_an_execution_client() {
        let home = tempfile::tempdir().unwrap();
        let file = home.path().join("keyshares.json");
        let operators =
            operators().iter().map(|operator| parse_operator(operator).unwrap()).collect();
        let registration = Registration {
            operators: Operators::new(operators).unwrap(),
            owner: OWNER.parse().unwrap(),
            first_nonce: OwnerNonce::after(3),
        };
        let keys = [SecretKey::generate(&mut rand::rng())];
        split_for_ssv(&keys, &registration, &file, &mut |_, _| true).unwrap();
        let coverage = SsvCoverage { days: 180, stake_eth: None };
        let check = SsvTask::Check { file: file.display().to_string(), coverage };
        let SsvChecked { shares, chain, warning, .. } =
            perform(&tasks(home.path()), check).checked.unwrap();
        assert!(
            warning.unwrap().starts_with("Hearth hasn't checked whether another client is signing")
        );
        assert_eq!((shares.owner.as_str(), shares.needed, chain), (OWNER, 3, None));
        assert_eq!((shares.operators, shares.validators[0].nonce), (vec![1, 2, 3, 4], 3));
    }
}
