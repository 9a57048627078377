//! The features of a running node, before the local socket and the guide get the ones that they need.

use std::path::PathBuf;
use std::sync::Arc;

use hearth_clients::ClientsHandle;
use hearth_history::DutyHistory;
use hearth_home::Installation;
use hearth_monitor::channels::ChannelsHandle;
use hearth_monitor::checks::Measure;
use hearth_monitor::status::{DutyFinder, Question};
use hearth_monitor::watch_list::WatchList;
use hearth_obol_node::Contacts;
use hearth_runtime::{Mailbox, ProgressBoard, UpdateTrial};
use hearth_settings::{DisplayHandle, SettingsHandle};
use hearth_setup::ClusterImporter;
use hearth_setup::forming::FormingHandle;
use hearth_ssv_node::HomeSeat;
use hearth_ssv_owner::committee::CommitteeService;
use hearth_ssv_owner::{CopyWatch, SsvTasks};
use hearth_stake::StakeService;
use hearth_status::Publisher;
use tokio_util::sync::CancellationToken;

use crate::cluster_handles::ClusterHandles;
use crate::restart::RestartHandle;
use crate::setup_choices::SetupChoices;
use crate::stake::StakeHost;
use crate::updates::UpdatesHandle;

pub(crate) struct Features {
    pub(crate) publisher: Publisher,
    pub(crate) questions: Mailbox<Question>,
    pub(crate) history: Option<DutyHistory>,
    pub(crate) past_duties: DutyFinder,
    pub(crate) watch_list: WatchList,
    pub(crate) clusters: ClusterHandles,
    pub(crate) checks: Mailbox<Measure>,
    pub(crate) settings: SettingsHandle,
    pub(crate) choices: Arc<SetupChoices>,
    pub(crate) display: DisplayHandle,
    pub(crate) channels: ChannelsHandle,
    pub(crate) importer: ClusterImporter,
    pub(crate) progress: ProgressBoard,
    pub(crate) forming: FormingHandle,
    pub(crate) home_seat: HomeSeat,
    pub(crate) ssv: SsvTasks,
    pub(crate) committee: Arc<CommitteeService>,
    pub(crate) copies: Arc<CopyWatch>,
    pub(crate) updates: Option<UpdatesHandle>,
    pub(crate) contacts: Contacts,
    pub(crate) restart: Option<RestartHandle>,
    pub(crate) clients: ClientsHandle,
    pub(crate) stake: Arc<StakeService<StakeHost>>,
    pub(crate) update_trial: UpdateTrial,
    /// Data folder.
    pub(crate) folder: PathBuf,
    pub(crate) installation: Arc<Installation>,
    pub(crate) stop_node: CancellationToken,
}
