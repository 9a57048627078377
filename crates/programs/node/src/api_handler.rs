//! Routes each group of commands of the local socket.
//!
//! A feature answers its group itself. A group that joins several features has a module here, with only those.

mod clients;
mod cluster;
mod committees;
mod deposits;
mod duties;
mod forming;
mod keys;
mod program;
mod settings;
mod signing_history;
mod status;

use std::sync::Arc;

use hearth_api::commands::{
    ChannelCommands, ClientCommands, ClusterCommands, CommitteeCommands, DepositCommands, DutyCommands,
    FormingCommands, Handler, KeyCommands, ProgramCommands, SettingsCommands, SigningHistoryCommands,
    StakeCommands, StatusCommands,
};
use hearth_monitor::channels::ChannelsHandle;
use hearth_stake::StakeService;

use self::clients::ClientHandler;
use self::cluster::ClusterHandler;
use self::committees::CommitteeHandler;
use self::deposits::DepositHandler;
use self::duties::DutyHandler;
use self::forming::FormingHandler;
use self::keys::KeyHandler;
use self::program::ProgramHandler;
use self::settings::SettingsHandler;
use self::signing_history::SigningHistoryHandler;
use self::status::StatusHandler;
use crate::features::Features;
use crate::stake::StakeHost;

pub(crate) struct ApiHandler {
    status: StatusHandler,
    duties: DutyHandler,
    cluster: ClusterHandler,
    settings: SettingsHandler,
    clients: ClientHandler,
    channels: ChannelsHandle,
    keys: KeyHandler,
    deposits: DepositHandler,
    stake: Arc<StakeService<StakeHost>>,
    forming: FormingHandler,
    committees: CommitteeHandler,
    signing_history: SigningHistoryHandler,
    program: ProgramHandler,
}

impl ApiHandler {
    pub(crate) fn new(node: Features) -> Self {
        let status = StatusHandler {
            publisher: node.publisher.clone(),
            questions: node.questions.clone(),
            clusters: node.clusters.clone(),
            checks: node.checks,
        };
        let duties = DutyHandler {
            publisher: node.publisher.clone(),
            questions: node.questions,
            history: node.history,
            past_duties: node.past_duties,
            watch_list: node.watch_list,
            clusters: node.clusters.clone(),
        };
        let cluster = ClusterHandler {
            publisher: node.publisher.clone(),
            clusters: node.clusters.clone(),
            contacts: node.contacts,
            status: status.clone(),
        };
        let settings = SettingsHandler {
            publisher: node.publisher.clone(),
            clusters: node.clusters.clone(),
            settings: node.settings.clone(),
            update_trial: node.update_trial,
            choices: node.choices,
            display: node.display,
        };
        let clients = ClientHandler { clients: node.clients, folder: node.folder.clone() };
        let channels = node.channels.clone();
        let keys = KeyHandler {
            publisher: node.publisher.clone(),
            clusters: node.clusters.clone(),
            settings: node.settings.clone(),
            channels: node.channels,
            importer: node.importer,
            progress: node.progress,
            home_seat: node.home_seat,
            folder: node.folder,
            installation: node.installation,
            duties: duties.clone(),
        };
        let deposits = DepositHandler {
            clusters: node.clusters.clone(),
            committee: Arc::clone(&node.committee),
            stake: Arc::clone(&node.stake),
        };
        let stake = Arc::clone(&node.stake);
        let forming = FormingHandler {
            publisher: node.publisher.clone(),
            clusters: node.clusters.clone(),
            forming: node.forming,
            committee: Arc::clone(&node.committee),
            copies: node.copies,
            stake: node.stake,
        };
        let committees = CommitteeHandler { ssv: node.ssv, committee: node.committee };
        let signing_history = SigningHistoryHandler { clusters: node.clusters, settings: node.settings };
        let program = ProgramHandler {
            publisher: node.publisher,
            updates: node.updates,
            restart: node.restart,
            stop_node: node.stop_node,
        };
        Self {
            status,
            duties,
            cluster,
            settings,
            clients,
            channels,
            keys,
            deposits,
            stake,
            forming,
            committees,
            signing_history,
            program,
        }
    }
}

impl Handler for ApiHandler {
    fn status(&self) -> &impl StatusCommands {
        &self.status
    }

    fn duties(&self) -> &impl DutyCommands {
        &self.duties
    }

    fn cluster(&self) -> &impl ClusterCommands {
        &self.cluster
    }

    fn settings(&self) -> &impl SettingsCommands {
        &self.settings
    }

    fn clients(&self) -> &impl ClientCommands {
        &self.clients
    }

    fn channels(&self) -> &impl ChannelCommands {
        &self.channels
    }

    fn keys(&self) -> &impl KeyCommands {
        &self.keys
    }

    fn deposits(&self) -> &impl DepositCommands {
        &self.deposits
    }

    fn stake(&self) -> &impl StakeCommands {
        &*self.stake
    }

    fn forming(&self) -> &impl FormingCommands {
        &self.forming
    }

    fn committees(&self) -> &impl CommitteeCommands {
        &self.committees
    }

    fn signing_history(&self) -> &impl SigningHistoryCommands {
        &self.signing_history
    }

    fn program(&self) -> &impl ProgramCommands {
        &self.program
    }
}
