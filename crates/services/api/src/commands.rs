//! The single list of commands that a node accepts.
//!
//! The `commands!` invocation below is that list. From it, the macros generate the [`Request`]
//! enum, the [`Handler`] that the node implements, the dispatch code, a typed method on [`Client`]
//! for each command, and the list for TypeScript. A command without a handler doesn't compile.
//!
//! Each entry has the form `ACCESS name: Variant(RequestType) -> ReplyType;`, where the access is
//! `READS` or `ACTS`. The *view* is the snapshot of the node's state that clients subscribe to, and
//! the *owner* is the person who runs the node.

use std::sync::Arc;

use hearth_types::{ClusterId, DutyKind, Slot, ValidatorIndex};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::alerts::Alert;
use crate::client::Client;
use crate::duty::{DutyRecord, Mark};
use crate::error::{ErrorCode, UiError};
use crate::message::Role;
use crate::text::plain;

// Requests and replies of all commands, so that a handler needs one import.
pub use crate::absence::{AwayReply, AwayRequest, RestartReply, RestartRequest};
pub use crate::alerts::{SetCauseRequest, SnoozeRequest};
pub use crate::beacons::{
    FindBeaconsReply, FindBeaconsRequest, SearchHomeReply, SearchHomeRequest,
};
pub use crate::channels::{
    ChannelsReply, ChannelsRequest, MuteKindRequest, RemoveChannelRequest, SetChannelRequest,
    SetDigestRequest, SetHeartbeatRequest, SetQuietHoursRequest, TestChannelRequest,
};
pub use crate::charter::{
    ChangeCharterRequest, CharterReply, CharterRequest, ReportReply, ReportRequest,
};
pub use crate::checks::{ChecksReply, ChecksRequest};
pub use crate::clients::{
    ChangeClientsReply, ChangeClientsRequest, ClientLogReply, ClientLogRequest, ClientsOffer,
    ClientsOptions,
};
pub use crate::cluster::{ClusterReply, ClusterRequest};
pub use crate::committee::{CommitteeReply, CommitteeRequest};
pub use crate::contact::{AllowContactReply, AllowContactRequest};
pub use crate::controller::{StakeAddressReply, StakeAddressRequest};
pub use crate::deposit::{
    AnnounceDepositReply, AnnounceDepositRequest, ConfirmOperatorReply, ConfirmOperatorRequest,
    DepositReply, DepositRequest, FetchDepositsReply, FetchDepositsRequest, PlanDepositsReply,
    PlanDepositsRequest, SignDepositsReply, SignDepositsRequest,
};
pub use crate::disclosure::{DiscloseRequest, DisclosureReply, DisclosureRequest};
pub use crate::display::{ChangeDisplayRequest, DisplayRequest, DisplaySettings};
pub use crate::diversity::{
    DescribeOperatorReply, DescribeOperatorRequest, DiversityReply, DiversityRequest, WhatIfReply,
    WhatIfRequest,
};
pub use crate::drill::{DrillReply, DrillRequest};
pub use crate::exit::{ExitReply, ExitRequest};
pub use crate::explain::{ExplainDutyReply, ExplainDutyRequest};
pub use crate::fee_recipient::{
    LoadProposerConfigReply, LoadProposerConfigRequest, SetFeeRecipientReply,
    SetFeeRecipientRequest,
};
pub use crate::forming::{
    AssignSeatRequest, BeginCeremonyRequest, ConfirmWordsRequest, CreateEnrRequest, FormingReply,
    FormingRequest, InviteReply, LeaveFormingRequest, LinkCode, LinkCodeRequest, PlanChangeRequest,
    PlanClusterRequest, ReadChangeRequest, ReadInviteRequest, ReopenSeatRequest, SaveInviteRequest,
    SetDefinitionRequest, SetReadyRequest, TakeSeatRequest,
};
pub use crate::history::{HistoryReply, HistoryRequest};
pub use crate::izar::ChooseIzarRequest;
pub use crate::keys::{
    BackUpRequest, BackupReply, ConfirmClientRequest, ConfirmLostShareRequest,
    DestroyOldSharesReply, DestroyOldSharesRequest, ImportCharonRequest, KeysReply, KeysRequest,
    NewClusterReply, RestoreBackupRequest, TestBackupRequest,
};
pub use crate::logs::{LogsReply, LogsRequest};
pub use crate::payment::{CheckDepositRequest, DepositVerdict};
pub use crate::performance::{PerformanceReply, PerformanceRequest, WatchReply, WatchRequest};
pub use crate::progress::{ProgressReply, ProgressRequest};
pub use crate::reach::SetReachRequest;
pub use crate::readiness::{ReadinessReply, ReadinessRequest};
pub use crate::seats::{PlanSeatsRequest, SeatPlan};
pub use crate::settings::{
    ChangeConfigReply, ChangeConfigRequest, ChangeSettingsRequest, ConfigReply, ConfigRequest,
    SettingsReply, SettingsRequest,
};
pub use crate::setup::{PlanConsolidationRequest, SetupChoiceReply, SkipStepRequest};
pub use crate::shared_stake::{
    ChangeSharedRequest, PrepareSharedReply, PrepareSharedRequest, SharedStakeRequest,
    SharedStakeView,
};
pub use crate::slashing::{
    ResumeReply, ResumeRequest, SlashingExportReply, SlashingExportRequest, SlashingImportReply,
    SlashingImportRequest, SlashingReply, SlashingRequest,
};
pub use crate::split::{
    FindKeystoresReply, FindKeystoresRequest, OldClientReply, OldClientRequest, OpenKeystoresReply,
    OpenKeystoresRequest,
};
pub use crate::ssv::{
    SsvFollowRequest, SsvKeystoresRequest, SsvReply, SsvRequest, SsvStartRequest, SsvStopRequest,
};
pub use crate::ssv_directory::{SsvDirectoryReply, SsvDirectoryRequest};
pub use crate::ssv_operator::{SsvOperatorReply, SsvOperatorRequest};
pub use crate::stake::{
    PrepareStakeReply, PrepareStakeRequest, RecordValidatorRequest, ReportStakeRequest, StakeReply,
    StakeRequest, StakeView,
};
pub use crate::trends::{TrendsReply, TrendsRequest};
pub use crate::updates::{UpdateRequest, UpdatesView};
pub use crate::view::NodeView;
pub use crate::xmss_splits::{
    ChangeSplitsRequest, PlanSplitsRequest, SplitPlan, SplitsView, UploadSplitReply,
    UploadSplitRequest,
};

/// Marks a command that any client may call.
const READS: bool = false;
/// Marks a command that is only for clients whose role passes [`Role::may_act`].
const ACTS: bool = true;

/// Replies to requests. The node doesn't implement this directly. It implements [`Handler`], so
/// that it can't miss a command.
pub trait Responder: Send + Sync + 'static {
    /// Replies to one request. If the caller disconnects, the future of a `READS` command is
    /// dropped, but that of an `ACTS` command keeps running.
    fn respond(
        self: Arc<Self>,
        request: Request,
    ) -> impl Future<Output = Result<Value, UiError>> + Send;
}

/// Generates what a node implements: one trait for each group, and the routing.
macro_rules! commands {
    ($($(#[$group_doc:meta])* $group:ident: $commands:ident {
        $($(#[$doc:meta])* $grade:ident $name:ident: $variant:ident($request:ty) -> $reply:ty;)*
    })*) => {
        $($(#[$group_doc])* pub trait $commands: Sync {
            $($(#[$doc])* fn $name(
                &self,
                request: $request,
            ) -> impl Future<Output = Result<$reply, UiError>> + Send;)*
        })*

        /// Says which part of the node handles each group of commands.
        ///
        /// Commands run alongside the duties and never delay them. A slow reply only delays its
        /// caller.
        pub trait Handler: Send + Sync + 'static {
            $($(#[$group_doc])* fn $group(&self) -> &impl $commands;)*
        }

        impl<H: Handler> Responder for H {
            async fn respond(self: Arc<Self>, request: Request) -> Result<Value, UiError> {
                let reply = match request {
                    $($(Request::$variant(request) => serde_json::to_value(self.$group().$name(request).await?),)*)*
                };
                reply.map_err(|error| UiError::because(ErrorCode::Internal, error))
            }
        }

        requests! { $($($(#[$doc])* $grade $name: $variant($request) -> $reply;)*)* }
    };
}

/// Generates what a caller uses: the request type, the client's methods, and the list for
/// TypeScript.
macro_rules! requests {
    ($($(#[$doc:meta])* $grade:ident $name:ident: $variant:ident($request:ty) -> $reply:ty;)*) => {
        /// Request to a node.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Request {
            $($(#[$doc])* $variant($request),)*
        }

        impl Request {
            /// Names of all commands.
            pub const NAMES: &[&str] = &[$(stringify!($name)),*];

            /// Whether this is an `ACTS` command, which may change the node.
            pub fn acts(&self) -> bool {
                match self {
                    $(Self::$variant(_) => $grade == ACTS,)*
                }
            }

            /// Parses a call, and checks that a client with this `role` may make it.
            ///
            /// Errors: [`ErrorCode::UnknownCommand`], [`ErrorCode::NotAllowed`],
            /// [`ErrorCode::BadRequest`].
            pub fn read(role: Role, command: &str, request: Value) -> Result<Self, UiError> {
                // `change_config` can change who signs, and the safety checks. Only the command
                // line may call it, because the app's web view could confirm such a change without
                // the user.
                if command == "change_config" && role != Role::Cli {
                    return Err(UiError::because(ErrorCode::NotAllowed, command));
                }

                match command {
                    $(stringify!($name) => {
                        if $grade == ACTS && !role.may_act() {
                            return Err(UiError::because(ErrorCode::NotAllowed, command));
                        }
                        let request = serde_json::from_value(request);
                        request.map(Self::$variant).map_err(|error| UiError::because(ErrorCode::BadRequest, error))
                    })*
                    _ => Err(UiError::because(ErrorCode::UnknownCommand, plain(command, 100))),
                }
            }
        }

        impl Client {
            $($(#[$doc])* pub async fn $name(&mut self, request: $request) -> Result<$reply, UiError> {
                self.call(stringify!($name), &request).await
            })*
        }

        /// Passes each command to `list`, with its request type, reply type and access.
        #[cfg(test)]
        pub(crate) fn for_typescript(list: &mut impl TypeScriptList) {
            $(list.command::<$request, $reply>(stringify!($name), $grade);)*
        }
    };
}

commands! {
    /// The state of the node: its view, alerts, log and checks.
    status: StatusCommands {
        /// Current view of the node.
        READS status: Status(StatusRequest) -> NodeView;
        /// Details of a cluster: its operators and validators, from its lock and the chain.
        READS cluster: Cluster(ClusterRequest) -> ClusterReply;
        /// Current and recent alerts.
        READS alerts: Alerts(AlertsRequest) -> AlertsReply;
        /// Snoozes an alert, or ends the snooze.
        ACTS snooze: Snooze(SnoozeRequest) -> AlertsReply;
        /// Stores the cause of an ended alert.
        ACTS set_cause: SetCause(SetCauseRequest) -> AlertsReply;
        /// Latest lines of the node's log.
        READS logs: Logs(LogsRequest) -> LogsReply;
        /// Runs all checks again. The view has the latest results.
        ACTS checks: Checks(ChecksRequest) -> ChecksReply;
    }

    /// Upcoming network upgrades.
    upgrades: ReadinessCommands {
        /// Whether the operators and the validators are ready for each upcoming upgrade.
        READS readiness: Readiness(ReadinessRequest) -> ReadinessReply;
        /// Stores what should become of validators at Izar.
        ACTS choose_izar: ChooseIzar(ChooseIzarRequest) -> ReadinessReply;
    }

    /// Past duties, and what follows from them.
    duties: DutyCommands {
        /// Results of recent duties, newest first.
        READS duties: Duties(DutiesRequest) -> DutiesReply;
        /// Asks the other operators what they saw of a duty.
        ACTS explain_duty: ExplainDuty(ExplainDutyRequest) -> ExplainDutyReply;
        /// Totals of the duties of the last day, week or month.
        READS history: History(HistoryRequest) -> HistoryReply;
        /// Earnings by day, operators by day, and figures of each validator.
        READS trends: Trends(TrendsRequest) -> TrendsReply;
        /// Attestations of a cluster and their rewards, compared with the network and with an
        /// earlier time.
        READS performance: Performance(PerformanceRequest) -> PerformanceReply;
        /// Adds or removes watched validators, which are tracked for comparison, and returns the
        /// list.
        ACTS watch: Watch(WatchRequest) -> WatchReply;
        /// Assesses the risk from the clients and infrastructure that a cluster's operators have in
        /// common. Can also try out a change.
        READS diversity: Diversity(DiversityRequest) -> DiversityReply;
        /// Replays the duties of the last 30 days without some operators.
        READS what_if: WhatIf(WhatIfRequest) -> WhatIfReply;
    }

    /// Joint actions of the operators of a running cluster.
    cluster: ClusterCommands {
        /// A cluster's charters (the agreements between its operators), with their signatures.
        READS charter: Charter(CharterRequest) -> CharterReply;
        /// Proposes, signs or leaves a charter.
        ACTS change_charter: ChangeCharter(ChangeCharterRequest) -> CharterReply;
        /// Report of a month: whether the operators met the targets of their charter.
        READS monthly_report: MonthlyReport(ReportRequest) -> ReportReply;
        /// Stores what the owner knows about an operator's node.
        ACTS describe_operator: DescribeOperator(DescribeOperatorRequest) -> DescribeOperatorReply;
        /// Facts about this node that the other operators can see.
        ACTS disclosure: Disclosure(DisclosureRequest) -> DisclosureReply;
        /// Decides which of these facts the other operators see.
        ACTS disclose: Disclose(DiscloseRequest) -> DisclosureReply;
        /// Exits validators permanently. The first call returns the nonce that the second one
        /// needs.
        ACTS exit: Exit(ExitRequest) -> ExitReply;
        /// Proposes a fee recipient. It changes once enough operators propose the same address.
        ACTS set_fee_recipient: SetFeeRecipient(SetFeeRecipientRequest) -> SetFeeRecipientReply;
        /// Loads a new revision of the proposer config that Charon 2 operators have signed.
        ACTS load_proposer_config: LoadProposerConfig(LoadProposerConfigRequest)
            -> LoadProposerConfigReply;
        /// Announces an absence of this operator, or ends it.
        ACTS away: Away(AwayRequest) -> AwayReply;
        /// Decides whether this node sends messages to an operator whose node is offline.
        ACTS allow_contact: AllowContact(AllowContactRequest) -> AllowContactReply;
        /// Shows, proposes, confirms or ends live drills.
        ACTS drill: Drill(DrillRequest) -> DrillReply;
        /// What the dealer needs to split validators' keys for Izar, and what that will cost.
        ACTS plan_splits: PlanSplits(PlanSplitsRequest) -> SplitPlan;
        /// Starts, offers, accepts or declines a handover of such keys.
        ACTS change_splits: ChangeSplits(ChangeSplitsRequest) -> SplitsView;
        /// Takes a piece of a split's table or VRF cache.
        ACTS upload_split: UploadSplit(UploadSplitRequest) -> UploadSplitReply;
    }

    /// Settings, and choices made during setup.
    settings: SettingsCommands {
        /// Searches for beacon nodes on this computer or at given addresses.
        ACTS find_beacons: FindBeacons(FindBeaconsRequest) -> FindBeaconsReply;
        /// Searches one part of the home network for beacon nodes.
        ACTS search_home: SearchHome(SearchHomeRequest) -> SearchHomeReply;
        /// Settings of the node.
        READS settings: Settings(SettingsRequest) -> SettingsReply;
        /// Changes settings of the node.
        ACTS change_settings: ChangeSettings(ChangeSettingsRequest) -> SettingsReply;
        /// Every setting by its key, with its value in effect and where that comes from.
        READS config: Config(ConfigRequest) -> ConfigReply;
        /// Sets or unsets any settings by their keys.
        ACTS change_config: ChangeConfig(ChangeConfigRequest) -> ChangeConfigReply;
        /// Postpones a step of the setup, or opens it again.
        ACTS skip_step: SkipStep(SkipStepRequest) -> SetupChoiceReply;
        /// Asks for a to-do item to appear as soon as a consolidation is possible.
        ACTS plan_consolidation: PlanConsolidation(PlanConsolidationRequest) -> SetupChoiceReply;
        /// Names of validators, and links to an explorer.
        READS display: Display(DisplayRequest) -> DisplaySettings;
        /// Changes names of validators, or the explorer.
        ACTS change_display: ChangeDisplay(ChangeDisplayRequest) -> DisplaySettings;
    }

    /// The Ethereum clients that Hearth runs.
    clients: ClientCommands {
        /// Suggests Ethereum clients to install. Asks the client teams for their latest releases.
        ACTS suggest_clients: SuggestClients(ClientsOptions) -> ClientsOffer;
        /// Installs, stops, updates, replaces or removes the clients. Progress is in the view.
        ACTS change_clients: ChangeClients(ChangeClientsRequest) -> ChangeClientsReply;
        /// The latest log lines of one of the clients.
        READS client_log: ClientLog(ClientLogRequest) -> ClientLogReply;
    }

    /// Notification channels.
    channels: ChannelCommands {
        /// Notification channels, without their secrets.
        READS channels: Channels(ChannelsRequest) -> ChannelsReply;
        /// Adds or changes a notification channel.
        ACTS set_channel: SetChannel(SetChannelRequest) -> ChannelsReply;
        /// Removes a notification channel.
        ACTS remove_channel: RemoveChannel(RemoveChannelRequest) -> ChannelsReply;
        /// Sends a test message through a notification channel.
        ACTS test_channel: TestChannel(TestChannelRequest) -> ChannelsReply;
        /// Sets the hours in which only critical alerts are sent.
        ACTS set_quiet_hours: SetQuietHours(SetQuietHoursRequest) -> ChannelsReply;
        /// Turns the daily digest on or off.
        ACTS set_digest: SetDigest(SetDigestRequest) -> ChannelsReply;
        /// Turns the calls to a monitoring service on or off.
        ACTS set_heartbeat: SetHeartbeat(SetHeartbeatRequest) -> ChannelsReply;
        /// Mutes or unmutes a kind of alert.
        ACTS mute_kind: MuteKind(MuteKindRequest) -> ChannelsReply;
    }

    /// Key shares, the SSV operator key, and their backups.
    keys: KeyCommands {
        /// Key shares of the node, and when they were backed up.
        READS keys: Keys(KeysRequest) -> KeysReply;
        /// Creates a backup: one encrypted file.
        ACTS back_up: BackUp(BackUpRequest) -> BackupReply;
        /// Opens a backup in memory and tests each key share in it. Writes nothing.
        ACTS practise_restore: PractiseRestore(TestBackupRequest) -> BackupReply;
        /// Progress of a long-running call.
        READS progress: Progress(ProgressRequest) -> ProgressReply;
        /// Confirms that the validator client has no old key shares, so that new ones can replace
        /// them.
        ACTS confirm_client: ConfirmClient(ConfirmClientRequest) -> KeysReply;
        /// Confirms that an operator's old key share is lost, so that the switch to new key shares
        /// doesn't wait for that operator.
        ACTS confirm_lost_share: ConfirmLostShare(ConfirmLostShareRequest) -> KeysReply;
        /// Destroys key shares that were replaced.
        ACTS destroy_old_shares: DestroyOldShares(DestroyOldSharesRequest) -> DestroyOldSharesReply;
        /// Restores the cluster of a backup.
        ACTS bring_back: BringBack(RestoreBackupRequest) -> NewClusterReply;
        /// Imports the cluster of a Charon folder.
        ACTS move_in: MoveIn(ImportCharonRequest) -> NewClusterReply;
        /// Creates, imports or backs up an SSV operator key, or prepares a transaction for the
        /// operator.
        ACTS ssv_operator: SsvOperator(SsvOperatorRequest) -> SsvOperatorReply;
    }

    /// The deposits for a cluster's planned validators.
    deposits: DepositCommands {
        /// Deposit files of a cluster, after a check.
        READS deposit: Deposit(DepositRequest) -> DepositReply;
        /// Assesses whether the next deposit is safe to make. Queries all beacon nodes and the
        /// execution client.
        ACTS check_deposit: CheckDeposit(CheckDepositRequest) -> DepositVerdict;
        /// Tells the other operators who is making the deposit, and that it has been made.
        ACTS announce_deposit: AnnounceDeposit(AnnounceDepositRequest) -> AnnounceDepositReply;
        /// Confirms that an operator has the same cluster lock, if their node can't prove it.
        ACTS confirm_operator: ConfirmOperator(ConfirmOperatorRequest) -> ConfirmOperatorReply;
        /// Further deposits that this operator can sign.
        READS plan_deposits: PlanDeposits(PlanDepositsRequest) -> PlanDepositsReply;
        /// Signs further deposits, for operators who exchange signatures through Obol's API.
        ACTS sign_deposits: SignDeposits(SignDepositsRequest) -> SignDepositsReply;
        /// Fetches the deposits that enough operators have signed through Obol's API.
        ACTS fetch_deposits: FetchDeposits(FetchDepositsRequest) -> FetchDepositsReply;
    }

    /// Transactions that change the stake of a validator.
    stake: StakeCommands {
        /// Stake of any validator, and the transactions that are possible. Asks a beacon node.
        ACTS stake: Stake(StakeRequest) -> StakeReply;
        /// Checks and explains a transaction. A second call returns it for the wallet. Progress is
        /// in the view.
        ACTS prepare_stake: PrepareStake(PrepareStakeRequest) -> PrepareStakeReply;
        /// Tells the node whether a prepared transaction was sent.
        ACTS report_stake: ReportStake(ReportStakeRequest) -> StakeView;
        /// Stores a validator's index, or that its emergency sheet was saved.
        ACTS record_validator: RecordValidator(RecordValidatorRequest) -> StakeView;
        /// Finds out who controls a withdrawal address. Queries the execution client.
        ACTS stake_address: StakeAddress(StakeAddressRequest) -> StakeAddressReply;
        /// The members, funds and proposals of a stake that is shared through a Safe.
        READS shared_stake: SharedStake(SharedStakeRequest) -> SharedStakeView;
        /// Checks and explains a member's action. A second call returns it for the wallet.
        ACTS prepare_shared: PrepareShared(PrepareSharedRequest) -> PrepareSharedReply;
        /// Gives the node a member's input, such as a signature, a proposal as text, or a
        /// confirmation.
        ACTS change_shared: ChangeShared(ChangeSharedRequest) -> SharedStakeView;
    }

    /// Forming a new cluster or changing an existing one, up to the key ceremony.
    forming: FormingCommands {
        /// Finds the directories on this computer where validator clients and deposit tools keep
        /// keystores.
        ACTS find_keystores: FindKeystores(FindKeystoresRequest) -> FindKeystoresReply;
        /// Opens keystores, so that a new cluster can split their keys.
        ACTS open_keystores: OpenKeystores(OpenKeystoresRequest) -> OpenKeystoresReply;
        /// Takes keys out of the old validator client, one step at a time.
        ACTS old_client: OldClient(OldClientRequest) -> OldClientReply;
        /// Cluster that is being formed.
        ACTS forming: Forming(FormingRequest) -> FormingReply;
        /// Plans a cluster and creates its invitations.
        ACTS plan_cluster: PlanCluster(PlanClusterRequest) -> FormingReply;
        /// Plans the change of a cluster's operators or key shares, and creates its invitations.
        ACTS plan_change: PlanChange(PlanChangeRequest) -> FormingReply;
        /// Chooses how the other operators reach this node.
        ACTS set_reach: SetReach(SetReachRequest) -> FormingReply;
        /// Content of an invitation.
        ACTS read_invite: ReadInvite(ReadInviteRequest) -> InviteReply;
        /// QR code of a link.
        ACTS link_code: LinkCode(LinkCodeRequest) -> LinkCode;
        /// Content of the invitation with which another operator asks for a change of the cluster.
        ACTS read_change: ReadChange(ReadChangeRequest) -> InviteReply;
        /// Accepts an invitation.
        ACTS take_seat: TakeSeat(TakeSeatRequest) -> FormingReply;
        /// Creates a node key for a cluster definition that is made elsewhere.
        ACTS prepare_record: PrepareRecord(CreateEnrRequest) -> FormingReply;
        /// Sets a cluster definition that was made elsewhere.
        ACTS set_definition: SetDefinition(SetDefinitionRequest) -> FormingReply;
        /// Writes an invitation to a file.
        ACTS save_invite: SaveInvite(SaveInviteRequest) -> FormingReply;
        /// Assigns a seat to a node by its ENR.
        ACTS name_seat: NameSeat(AssignSeatRequest) -> FormingReply;
        /// Withdraws an invitation and makes a new one.
        ACTS reopen_seat: ReopenSeat(ReopenSeatRequest) -> FormingReply;
        /// Confirms that all operators see the same words.
        ACTS agree: Agree(ConfirmWordsRequest) -> FormingReply;
        /// Sets whether this operator is ready.
        ACTS set_ready: SetReady(SetReadyRequest) -> FormingReply;
        /// Starts the key ceremony.
        ACTS begin_ceremony: BeginCeremony(BeginCeremonyRequest) -> FormingReply;
        /// Leaves the key ceremony, or a cluster that is not formed yet.
        ACTS leave_forming: LeaveForming(LeaveFormingRequest) -> FormingReply;
    }

    /// Validators that SSV operators run.
    committees: CommitteeCommands {
        /// Shows what a choice of operators means for the protocol, setup steps, cost and trust.
        ACTS plan_seats: PlanSeats(PlanSeatsRequest) -> SeatPlan;
        /// Shows or continues the checklist of a planned committee.
        ACTS committee: Committee(CommitteeRequest) -> CommitteeReply;
        /// Current task for SSV Network, and the latest results.
        ACTS ssv: Ssv(SsvRequest) -> SsvReply;
        /// Starts a task for SSV Network: choosing operators, making key shares, or watching
        /// validators.
        ACTS ssv_start: SsvStart(SsvStartRequest) -> SsvReply;
        /// Starts the task that opens keystores, so that their keys can be split among SSV
        /// operators.
        ACTS ssv_open_keystores: SsvOpenKeystores(SsvKeystoresRequest) -> SsvReply;
        /// Searches the saved directory of SSV operators.
        ACTS ssv_directory: SsvDirectory(SsvDirectoryRequest) -> SsvDirectoryReply;
        /// Stops the current task for SSV Network.
        ACTS ssv_stop: SsvStop(SsvStopRequest) -> SsvReply;
        /// Starts monitoring an account, when the owner goes ahead with a transaction that they
        /// previewed.
        ACTS ssv_follow: SsvFollow(SsvFollowRequest) -> SsvReply;
    }

    /// The signing history (slashing protection database).
    signing_history: SigningHistoryCommands {
        /// Summary of the signing history, by validator.
        READS slashing: Slashing(SlashingRequest) -> SlashingReply;
        /// Exports the signing history to a file for another client.
        ACTS slashing_export: SlashingExport(SlashingExportRequest) -> SlashingExportReply;
        /// Shows what another client's file would add to the signing history. Imports it if
        /// confirmed.
        ACTS slashing_import: SlashingImport(SlashingImportRequest) -> SlashingImportReply;
        /// Resumes the stopped validators of a cluster.
        ACTS resume: Resume(ResumeRequest) -> ResumeReply;
    }

    /// Updating, restarting and stopping the node.
    program: ProgramCommands {
        /// Looks for a release of Hearth, installs it or skips it. The view has the progress.
        ACTS update: Update(UpdateRequest) -> UpdatesView;
        /// Restarts the node, or shows the effect.
        ACTS restart: Restart(RestartRequest) -> RestartReply;
        /// Shows the effect of stopping the node. Stops it if confirmed.
        ACTS stop: Stop(StopRequest) -> StopReply;
    }
}

impl Client {
    /// Forwards a call from another program, such as the app's UI.
    ///
    /// Errors: [`ErrorCode::UnknownCommand`] if there's no such command, in which case nothing is
    /// sent to the node. Otherwise, any error from the node.
    pub async fn pass_on(&mut self, command: &str, request: Value) -> Result<Value, UiError> {
        if !Request::NAMES.contains(&command) {
            return Err(UiError::because(ErrorCode::UnknownCommand, plain(command, 100)));
        }
        self.call(command, &request).await
    }
}

/// Receives the list of commands for TypeScript.
#[cfg(test)]
pub(crate) trait TypeScriptList {
    /// Receives one command.
    fn command<Request: ts_rs::TS + 'static, Reply: ts_rs::TS + 'static>(
        &mut self,
        name: &str,
        acts: bool,
    );
}

/// Requests the view.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct StatusRequest {}

/// Requests duties. All fields are filters.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct DutiesRequest {
    /// Only duties of this cluster.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Only duties of this validator.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub validator: Option<ValidatorIndex>,
    /// Only missed duties.
    pub only_misses: bool,
    /// Only duties of earlier slots, to continue a list.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub before: Option<Slot>,
    /// Maximum number. Default: [`DEFAULT_DUTIES`], never more than [`MAX_DUTIES`].
    pub limit: Option<u32>,
}

/// Default number of duties in a reply.
pub const DEFAULT_DUTIES: usize = 100;
/// Maximum number of duties in a reply. This keeps the reply under the message size limit.
pub const MAX_DUTIES: usize = 500;

/// The matching duties.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DutiesReply {
    /// Newest first.
    pub duties: Vec<DutyRecord>,
    /// Whether more duties match than the limit allowed.
    pub more: bool,
}

impl DutiesRequest {
    /// Selects the reply from all duties, which are given newest first.
    pub fn answer(&self, newest_first: impl IntoIterator<Item = DutyRecord>) -> DutiesReply {
        let limit =
            self.limit.map_or(DEFAULT_DUTIES, |limit| usize::try_from(limit).unwrap_or(MAX_DUTIES));
        let mut wanted = newest_first.into_iter().filter(|duty| self.wants(duty));
        let duties = wanted.by_ref().take(limit.min(MAX_DUTIES)).collect();
        DutiesReply { duties, more: wanted.next().is_some() }
    }

    /// Whether a duty matches the filters.
    pub fn wants(&self, duty: &DutyRecord) -> bool {
        self.before.is_none_or(|before| duty.slot < before)
            && self.cluster.is_none_or(|cluster| duty.cluster == cluster)
            && self.validator.is_none_or(|validator| duty.validators.contains(&validator))
            && (!self.only_misses || duty.mark() == Mark::Missed)
    }
}

/// Requests alerts.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct AlertsRequest {
    /// Maximum number of ended alerts to return. Defaults to zero.
    pub past: u32,
}

/// Current and ended alerts.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct AlertsReply {
    /// Current alerts, most severe first.
    pub current: Vec<Alert>,
    /// Ended alerts, newest first.
    pub past: Vec<Alert>,
}

/// Requests the effect of stopping the node, or stops it.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct StopRequest {
    /// Whether the owner has read the effect and confirms it.
    pub confirmed: bool,
}

/// Effect of stopping the node.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct StopReply {
    /// Whether the node is stopping. `false` if the request wasn't confirmed.
    pub stopping: bool,
    /// Duty that the node finishes first.
    pub finishing: Option<DutyUnderWay>,
    /// Longest time until the node has stopped.
    pub within_ms: u64,
    /// Effect on the clusters, with a sentence for each.
    pub consequence: String,
}

/// Duty in progress.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DutyUnderWay {
    #[cfg_attr(test, ts(type = "string"))]
    pub slot: Slot,
    /// Kind of the duty.
    #[cfg_attr(test, ts(type = "DutyKind"))]
    pub kind: DutyKind,
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::duty::{DutyOutcome, DutyStage, Trace};

    #[test]
    fn invalid_calls_have_the_matching_error_code() {
        let limited = DutiesRequest { limit: Some(3), ..DutiesRequest::default() };
        for (name, role, command, request, expected) in [
            (
                "all defaults",
                Role::Tray,
                "status",
                json!({}),
                Ok(Request::Status(StatusRequest {})),
            ),
            ("one filter", Role::Cli, "duties", json!({"limit": 3}), Ok(Request::Duties(limited))),
            (
                "a misspelt filter",
                Role::Cli,
                "duties",
                json!({"limits": 3}),
                Err(ErrorCode::BadRequest),
            ),
            ("another shape", Role::Cli, "status", json!(7), Err(ErrorCode::BadRequest)),
            ("no such command", Role::Cli, "sign", json!({}), Err(ErrorCode::UnknownCommand)),
            (
                "the tray acts",
                Role::Tray,
                "stop",
                json!({"confirmed": true}),
                Err(ErrorCode::NotAllowed),
            ),
            ("another program acts", Role::Other, "stop", json!({}), Err(ErrorCode::NotAllowed)),
            (
                "the window changes any setting",
                Role::Window,
                "change_config",
                json!({}),
                Err(ErrorCode::NotAllowed),
            ),
            (
                "the window acts",
                Role::Window,
                "stop",
                json!({}),
                Ok(Request::Stop(StopRequest::default())),
            ),
        ] {
            let found = Request::read(role, command, request).map_err(|error| error.code);
            assert_eq!(found, expected, "{name}");
        }
    }

    #[test]
    fn duties_are_filtered_and_limited_in_one_place() {
        let duty = |slot: u64, validator, missed| DutyRecord {
            cluster: ClusterId::new([slot as u8 % 2; 32]),
            slot: Slot::new(slot),
            kind: DutyKind::Attester,
            due_ms: 0,
            validator_count: 1,
            validators: vec![ValidatorIndex::new(validator)],
            trace: Trace::default(),
            leader: None,
            round: None,
            signers: Vec::new(),
            outcome: if missed {
                DutyOutcome::Missed {
                    stage: DutyStage::Agree,
                    code: "no_consensus".into(),
                    sentence: String::new(),
                    suggestion: None,
                    detail: String::new(),
                }
            } else {
                DutyOutcome::Sent
            },
            on_chain: None,
        };
        let kept = [duty(5, 1, false), duty(4, 2, true), duty(3, 1, true), duty(2, 2, false)];
        let all = DutiesRequest::default();
        for (name, request, slots, more) in [
            ("all", all.clone(), vec![5, 4, 3, 2], false),
            (
                "cluster",
                DutiesRequest { cluster: Some(ClusterId::new([1; 32])), ..all.clone() },
                vec![5, 3],
                false,
            ),
            (
                "validator",
                DutiesRequest { validator: Some(ValidatorIndex::new(2)), ..all.clone() },
                vec![4, 2],
                false,
            ),
            ("misses", DutiesRequest { only_misses: true, ..all.clone() }, vec![4, 3], false),
            (
                "the rest",
                DutiesRequest { before: Some(Slot::new(4)), ..all.clone() },
                vec![3, 2],
                false,
            ),
            ("limit", DutiesRequest { limit: Some(3), ..all.clone() }, vec![5, 4, 3], true),
            (
                "limit just met",
                DutiesRequest { limit: Some(4), ..all.clone() },
                vec![5, 4, 3, 2],
                false,
            ),
            ("none", DutiesRequest { limit: Some(0), ..all }, vec![], true),
        ] {
            let DutiesReply { duties, more: found } = request.answer(kept.clone());
            assert_eq!(
                duties.iter().map(|duty| duty.slot.get()).collect::<Vec<_>>(),
                slots,
                "{name}"
            );
            assert_eq!(found, more, "{name}");
        }
    }
}
