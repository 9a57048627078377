//! Handler of requests over the local socket.

mod backups;
mod copies;
mod new_keys;

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use hearth_api::commands::*;
use hearth_api::duty::Mark;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::feature::Feature;
use hearth_api::lido::Lido;
use hearth_api::progress::{ProgressReply, ProgressRequest};
use hearth_api::selection::unknown_cluster;
use hearth_clients::{ClientsHandle, client_log};
use hearth_history::DutyHistory;
use hearth_home::clock;
use hearth_monitor::channels::ChannelsHandle;
use hearth_monitor::checks::Measure;
use hearth_monitor::status::{DutyFinder, Question};
use hearth_monitor::watch_list::WatchList;
use hearth_monitor::{diversity, recent_log};
use hearth_obol_node::{Contacts, LAST_DUTY, explain, typed_fee_recipient};
use hearth_runtime::{Mailbox, run_blocking};
use hearth_settings::{DisplayHandle, SettingsHandle};
use hearth_setup::ClusterImporter;
use hearth_setup::forming::{FormingHandle, Order};
use hearth_ssv_owner::committee::{CommitteeService, plan_seats};
use hearth_ssv_owner::{CopyWatch, SsvTasks};
use hearth_stake::StakeService;
use hearth_status::{Publisher, checks, compare, without_this_node};
use hearth_text::text;
use hearth_types::{ClusterId, Gwei};
use tokio_util::sync::CancellationToken;

use crate::beacon_search::find_beacons;
use crate::cluster_handles::ClusterHandles;
use crate::home_search::search_home;
use crate::restart::RestartHandle;
use crate::setup_choices::SetupChoices;
use crate::stake::StakeHost;
use crate::updates::{UpdatesHandle, settings_may_change};

/// Handler of all requests.
pub(crate) struct ApiHandler {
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
    pub(crate) progress: hearth_runtime::ProgressBoard,
    pub(crate) forming: FormingHandle,
    pub(crate) home_seat: hearth_ssv_node::HomeSeat,
    pub(crate) ssv: SsvTasks,
    pub(crate) committee: Arc<CommitteeService>,
    pub(crate) copies: Arc<CopyWatch>,
    pub(crate) updates: Option<UpdatesHandle>,
    pub(crate) contacts: Contacts,
    pub(crate) restart: Option<RestartHandle>,
    pub(crate) clients: ClientsHandle,
    pub(crate) stake: Arc<StakeService<StakeHost>>,
    /// Data folder.
    pub(crate) folder: PathBuf,
    pub(crate) installation: Arc<hearth_home::Installation>,
    pub(crate) stop_node: CancellationToken,
}

impl ApiHandler {
    /// Name of the node's network, if it is known.
    fn network(&self) -> Option<String> {
        self.publisher.current().network.as_ref().map(|network| network.name.clone())
    }

    /// Results of past duties. Errors: the history cannot be opened.
    fn past_duties(&self) -> Result<&DutyHistory, UiError> {
        let absent = || UiError::because(ErrorCode::NotReady, text!("node.noHistory"));
        self.history.as_ref().ok_or_else(absent)
    }

    /// Times of the live drills of a cluster. None are known while it starts.
    async fn drill_times(&self, cluster: Option<ClusterId>) -> Result<Vec<Range<u64>>, UiError> {
        match self.clusters.running(cluster, Feature::LiveDrills) {
            Ok(handles) => handles.absence.drill_times().await,
            Err(_) => Ok(Vec::new()),
        }
    }

    /// Adds what the files of a cluster do not tell about its key shares.
    async fn complete_keys(
        &self,
        mut keys: KeysReply,
        cluster: Option<ClusterId>,
    ) -> Result<KeysReply, UiError> {
        let cluster = self.clusters.id(cluster)?;
        self.clusters.complete_switch(&mut keys, cluster, &self.settings)?;
        if let Some(latest) = keys.earlier.first_mut() {
            let request = DutiesRequest { cluster, ..DutiesRequest::default() };
            latest.duties = new_keys::count_signed(&self.duties(request).await?.duties, latest.replaced_ms);
        }
        Ok(keys)
    }
}

impl Handler for ApiHandler {
    async fn status(&self, _: StatusRequest) -> Result<NodeView, UiError> {
        Ok(NodeView::clone(&self.publisher.current()))
    }

    async fn duties(&self, request: DutiesRequest) -> Result<DutiesReply, UiError> {
        let Some(history) = &self.history else {
            return self.questions.request(|reply| Question::Duties(request, reply)).await;
        };
        let mut duties = self.questions.request(|reply| Question::Pending(request.clone(), reply)).await?;
        let kept = history.duties(request.clone()).await?;
        let limit = usize::try_from(request.limit.unwrap_or(u32::MAX)).unwrap_or(usize::MAX);
        let pending = duties.len();
        duties.extend(kept.duties);
        // Pending duties are added on top, so that the next page begins where the stored duties of this page
        // end.
        duties.truncate(limit.max(pending));
        Ok(DutiesReply { duties, more: kept.more })
    }

    async fn progress(&self, _: ProgressRequest) -> Result<ProgressReply, UiError> {
        Ok(ProgressReply { percent: self.progress.percent() })
    }

    async fn explain_duty(&self, request: ExplainDutyRequest) -> Result<ExplainDutyReply, UiError> {
        let cluster = self.clusters.running(Some(request.cluster), Feature::DutyExplanations)?;
        explain(request, &cluster.peer_protocols, &self.past_duties, &self.publisher).await
    }

    async fn history(&self, request: HistoryRequest) -> Result<HistoryReply, UiError> {
        self.past_duties()?.history(request, clock::now().get()).await
    }

    async fn trends(&self, request: TrendsRequest) -> Result<TrendsReply, UiError> {
        let Some(cluster) = self.clusters.id(request.cluster)? else { return Ok(TrendsReply::default()) };
        self.past_duties()?.trends(cluster, request.validators, clock::now().get()).await
    }

    async fn performance(&self, request: PerformanceRequest) -> Result<PerformanceReply, UiError> {
        let history = self.past_duties()?;
        let times = (request.since_ms, clock::now().get());
        let mut reply = match self.clusters.id(request.cluster)? {
            Some(cluster) => history.performance(cluster, times).await?,
            None => PerformanceReply::default(),
        };
        let view = self.publisher.current();
        let network = view.network.as_ref();
        let epoch_ms = network.map(|network| network.slot_ms.saturating_mul(network.slots_per_epoch));
        compare(&mut reply, network.map(|network| &network.coin), epoch_ms);
        Ok(reply)
    }

    async fn watch(&self, request: WatchRequest) -> Result<WatchReply, UiError> {
        self.watch_list.change(request).await
    }

    async fn charter(&self, request: CharterRequest) -> Result<CharterReply, UiError> {
        self.clusters.running(request.cluster, Feature::Charter)?.charter.show(&self.publisher.current()).await
    }

    async fn change_charter(&self, request: ChangeCharterRequest) -> Result<CharterReply, UiError> {
        let handles = self.clusters.running(request.cluster, Feature::Charter)?;
        handles.charter.change(request.change, &self.publisher.current()).await
    }

    async fn monthly_report(&self, request: ReportRequest) -> Result<ReportReply, UiError> {
        self.clusters.running(request.cluster, Feature::Charter)?.charter.report(request).await
    }

    async fn cluster(&self, request: ClusterRequest) -> Result<ClusterReply, UiError> {
        let cluster = self.clusters.id(request.cluster)?.ok_or_else(unknown_cluster)?;
        self.questions.request(|reply| Question::Cluster(cluster, reply)).await?.ok_or_else(unknown_cluster)
    }

    async fn diversity(&self, request: DiversityRequest) -> Result<DiversityReply, UiError> {
        let drills = self.drill_times(request.cluster).await?;
        diversity::diversity(
            diversity::Known {
                view: &self.publisher.current(),
                history: self.history.as_ref(),
                drills: &drills,
            },
            request,
        )
        .await
    }

    async fn what_if(&self, request: WhatIfRequest) -> Result<WhatIfReply, UiError> {
        let drills = self.drill_times(request.cluster).await?;
        diversity::drill(
            diversity::Known {
                view: &self.publisher.current(),
                history: self.history.as_ref(),
                drills: &drills,
            },
            request,
        )
        .await
    }

    async fn describe_operator(
        &self,
        request: DescribeOperatorRequest,
    ) -> Result<DescribeOperatorReply, UiError> {
        self.clusters.running(request.cluster, Feature::Descriptions)?.descriptions.describe(request).await
    }

    async fn alerts(&self, request: AlertsRequest) -> Result<AlertsReply, UiError> {
        self.questions.request(|reply| Question::Alerts(request, reply)).await
    }

    async fn logs(&self, request: LogsRequest) -> Result<LogsReply, UiError> {
        run_blocking(move || recent_log::answer(&request)).await
    }

    async fn checks(&self, _: ChecksRequest) -> Result<ChecksReply, UiError> {
        let machine = self.checks.request(Measure).await?;
        Ok(ChecksReply { checks: checks(&self.publisher.current(), &machine) })
    }

    async fn find_beacons(&self, request: FindBeaconsRequest) -> Result<FindBeaconsReply, UiError> {
        find_beacons(request).await
    }

    async fn search_home(&self, request: SearchHomeRequest) -> Result<SearchHomeReply, UiError> {
        search_home(request).await
    }

    async fn settings(&self, request: SettingsRequest) -> Result<SettingsReply, UiError> {
        self.clusters.settings(request.cluster)?.unwrap_or_else(|| self.settings.clone()).show().await
    }

    async fn change_settings(&self, request: ChangeSettingsRequest) -> Result<SettingsReply, UiError> {
        settings_may_change(&self.publisher.current())?;
        self.clusters.settings(request.cluster)?.unwrap_or_else(|| self.settings.clone()).change(request).await
    }

    async fn update(&self, request: UpdateRequest) -> Result<UpdatesView, UiError> {
        match &self.updates {
            Some(updates) => updates.choose(request.choice).await,
            None => Ok(UpdatesView::default()),
        }
    }

    async fn suggest_clients(&self, options: ClientsOptions) -> Result<ClientsOffer, UiError> {
        self.clients.offer(options).await
    }

    async fn change_clients(&self, request: ChangeClientsRequest) -> Result<ChangeClientsReply, UiError> {
        self.clients.change(request).await
    }

    async fn client_log(
        &self,
        ClientLogRequest { layer, lines }: ClientLogRequest,
    ) -> Result<ClientLogReply, UiError> {
        let folder = self.folder.clone();
        let lines = run_blocking(move || Ok::<_, UiError>(client_log(&folder, layer, lines.into()))).await?;
        Ok(ClientLogReply { lines: lines.unwrap_or_default() })
    }

    async fn skip_step(&self, request: SkipStepRequest) -> Result<SetupChoiceReply, UiError> {
        self.choices.skip(request).await
    }

    async fn plan_consolidation(&self, request: PlanConsolidationRequest) -> Result<SetupChoiceReply, UiError> {
        self.choices.plan(request).await
    }

    async fn display(&self, _: DisplayRequest) -> Result<DisplaySettings, UiError> {
        self.display.show(self.network()).await
    }

    async fn change_display(&self, request: ChangeDisplayRequest) -> Result<DisplaySettings, UiError> {
        settings_may_change(&self.publisher.current())?;
        self.display.change(request, self.network()).await
    }

    async fn disclosure(&self, request: DisclosureRequest) -> Result<DisclosureReply, UiError> {
        self.clusters
            .running(request.cluster, Feature::Disclosure)?
            .disclosure
            .show(&self.publisher.current())
            .await
    }

    async fn disclose(&self, request: DiscloseRequest) -> Result<DisclosureReply, UiError> {
        let handles = self.clusters.running(request.cluster, Feature::Disclosure)?;
        let view = self.publisher.current();
        handles.disclosure.change(request, &handles.descriptions, &view).await
    }

    async fn channels(&self, _: ChannelsRequest) -> Result<ChannelsReply, UiError> {
        self.channels.show().await
    }

    async fn set_channel(&self, request: SetChannelRequest) -> Result<ChannelsReply, UiError> {
        self.channels.set(request).await
    }

    async fn set_digest(&self, request: SetDigestRequest) -> Result<ChannelsReply, UiError> {
        self.channels.set_digest(request).await
    }

    async fn set_heartbeat(&self, request: SetHeartbeatRequest) -> Result<ChannelsReply, UiError> {
        self.channels.set_heartbeat(request).await
    }

    async fn mute_kind(&self, request: MuteKindRequest) -> Result<ChannelsReply, UiError> {
        self.channels.mute_kind(request).await
    }

    async fn snooze(&self, request: SnoozeRequest) -> Result<AlertsReply, UiError> {
        self.questions.request(|reply| Question::Snooze(request, reply)).await?
    }

    async fn set_cause(&self, request: SetCauseRequest) -> Result<AlertsReply, UiError> {
        self.questions.request(|reply| Question::SetCause(request, reply)).await?
    }

    async fn remove_channel(&self, request: RemoveChannelRequest) -> Result<ChannelsReply, UiError> {
        self.channels.remove(request).await
    }

    async fn test_channel(&self, request: TestChannelRequest) -> Result<ChannelsReply, UiError> {
        self.channels.test(request).await
    }

    async fn set_quiet_hours(&self, request: SetQuietHoursRequest) -> Result<ChannelsReply, UiError> {
        self.channels.set_quiet_hours(request).await
    }

    async fn keys(&self, request: KeysRequest) -> Result<KeysReply, UiError> {
        self.all_keys(request.cluster).await
    }

    async fn confirm_client(&self, request: ConfirmClientRequest) -> Result<KeysReply, UiError> {
        let keys = self.clusters.keys(request.cluster, Feature::KeyChanges)?.confirm_client().await?;
        self.complete_keys(keys, request.cluster).await
    }

    async fn confirm_lost_share(&self, request: ConfirmLostShareRequest) -> Result<KeysReply, UiError> {
        let cluster = request.cluster;
        let keys = self.clusters.keys(cluster, Feature::KeyChanges)?.confirm_lost(request).await?;
        self.complete_keys(keys, cluster).await
    }

    async fn destroy_old_shares(
        &self,
        request: DestroyOldSharesRequest,
    ) -> Result<DestroyOldSharesReply, UiError> {
        let keys = self.clusters.keys(request.cluster, Feature::KeyChanges)?;
        let known = self.complete_keys(keys.show().await?, request.cluster).await?;
        let duties = known.earlier.first().map_or(0, |latest| latest.duties);
        keys.destroy_old(request, duties).await
    }

    async fn back_up(&self, request: BackUpRequest) -> Result<BackupReply, UiError> {
        self.clusters.backups(request.cluster)?.back_up(request, self.progress.begin()).await
    }

    async fn practise_restore(&self, request: TestBackupRequest) -> Result<BackupReply, UiError> {
        backups::refuse_operator_backup(&request.path).await?;
        let left_out = self.clusters.kept(request.cluster);
        left_out
            .map_or_else(|| self.clusters.keys_or_none(request.cluster), Ok)?
            .test_backup(request, self.progress.begin())
            .await
    }

    async fn bring_back(&self, request: RestoreBackupRequest) -> Result<NewClusterReply, UiError> {
        self.restore_cluster(request).await
    }

    async fn move_in(&self, request: ImportCharonRequest) -> Result<NewClusterReply, UiError> {
        self.importer.move_in(request, self.settings.in_effect().beacon_nodes, self.progress.begin()).await
    }

    async fn deposit(&self, request: DepositRequest) -> Result<DepositReply, UiError> {
        // Without a running cluster there is no chain to query, but the files can still be checked.
        let mut reply = self.clusters.keys(request.cluster, Feature::Deposits)?.deposit().await?;
        // Lido's page takes the files without an announcement.
        if reply.lido.is_some() {
            let check = CheckDepositRequest { cluster: request.cluster, keyshares: None };
            self.check_deposit(check).await?.withhold(&mut reply);
        }
        let Ok(handles) = self.clusters.running(request.cluster, Feature::Deposits) else { return Ok(reply) };
        handles.deposits.refresh();
        let Some(cluster) = self.clusters.id(request.cluster)? else { return Ok(reply) };
        Box::pin(self.stake.only_unpaid(cluster, &handles.stake_plan, reply)).await
    }

    async fn check_deposit(&self, mut request: CheckDepositRequest) -> Result<DepositVerdict, UiError> {
        if request.keyshares.is_none() {
            self.clusters.require(request.cluster, Feature::Deposits)?;
            request.cluster = self.clusters.id(request.cluster)?;
        }
        let verdict = Box::pin(self.stake.check_deposit(request)).await?;
        // The reason can be a deposit that the plan has not seen.
        if matches!(verdict, DepositVerdict::Refuse { .. }) {
            self.committee.refresh_stake();
        }
        Ok(verdict)
    }

    async fn announce_deposit(&self, request: AnnounceDepositRequest) -> Result<AnnounceDepositReply, UiError> {
        let handles = self.clusters.running(request.cluster, Feature::Deposits)?;
        match self.clusters.id(request.cluster)? {
            Some(cluster) => Box::pin(self.stake.announce_deposit(cluster, request.progress)).await?,
            None => handles.deposits.announce(request.progress, Gwei::default()).await?,
        }
        Ok(AnnounceDepositReply {})
    }

    async fn confirm_operator(&self, request: ConfirmOperatorRequest) -> Result<ConfirmOperatorReply, UiError> {
        self.clusters.running(request.cluster, Feature::Deposits)?.deposits.confirm(request).await
    }

    async fn plan_deposits(&self, request: PlanDepositsRequest) -> Result<PlanDepositsReply, UiError> {
        self.clusters.running(request.cluster, Feature::Deposits)?.obol_api.plan_deposits(&request)
    }

    async fn sign_deposits(&self, request: SignDepositsRequest) -> Result<SignDepositsReply, UiError> {
        let handles = self.clusters.running(request.cluster, Feature::Deposits)?;
        Box::pin(self.stake.check_signing(&handles.stake_plan, &request.validators)).await?;
        handles.obol_api.sign_deposits(request).await
    }

    async fn fetch_deposits(&self, request: FetchDepositsRequest) -> Result<FetchDepositsReply, UiError> {
        self.clusters.running(request.cluster, Feature::Deposits)?.obol_api.fetch_deposits().await
    }

    async fn stake(&self, request: StakeRequest) -> Result<StakeReply, UiError> {
        Box::pin(self.stake.show(request)).await
    }

    async fn prepare_stake(&self, request: PrepareStakeRequest) -> Result<PrepareStakeReply, UiError> {
        Box::pin(self.stake.prepare(request)).await
    }

    async fn report_stake(&self, request: ReportStakeRequest) -> Result<StakeView, UiError> {
        self.stake.report(request).await
    }

    async fn stake_address(&self, request: StakeAddressRequest) -> Result<StakeAddressReply, UiError> {
        Box::pin(self.stake.address(request)).await
    }

    async fn find_keystores(&self, _: FindKeystoresRequest) -> Result<FindKeystoresReply, UiError> {
        let network = self.publisher.current().network.as_ref().map(|network| network.name.clone());
        let home = std::env::home_dir();
        let network = network.unwrap_or_else(|| "mainnet".into());
        let find =
            move || home.map(|home| hearth_cluster::keystore_places(&home, &network)).unwrap_or_default();
        hearth_runtime::run_blocking(move || Ok::<_, UiError>(FindKeystoresReply { places: find() })).await
    }

    async fn open_keystores(&self, request: OpenKeystoresRequest) -> Result<OpenKeystoresReply, UiError> {
        // After a restart, the plan decides which withdrawal address counts.
        let planned = self.forming.order(Order::Show(None)).await?.forming.filter(|it| it.needs_keystores);
        let first = request.validator.or_else(|| planned?.plan.split.first().copied());

        let check = |keys| async move {
            let mut reply = Box::pin(self.stake.splittable(keys, first)).await;
            Box::pin(self.leave_out_copied(&mut reply)).await;
            reply
        };
        self.forming.open_keystores(&request, check).await
    }

    async fn forming(&self, request: FormingRequest) -> Result<FormingReply, UiError> {
        self.forming.order(Order::Show(request.code_of)).await
    }

    async fn plan_cluster(&self, request: PlanClusterRequest) -> Result<FormingReply, UiError> {
        self.forming.plan(request, self).await
    }

    async fn plan_change(&self, request: PlanChangeRequest) -> Result<FormingReply, UiError> {
        self.clusters.require(request.cluster, Feature::KeyChanges)?;
        let view = self.publisher.current();
        let cluster = view.cluster(request.cluster).ok().flatten();
        let operators = cluster.into_iter().flat_map(|cluster| &cluster.seats);
        let names = operators.filter_map(|operator| Some((operator.number, operator.nickname.clone()?)));
        let names = names.collect();
        self.forming.order(Order::Change(request, names)).await
    }

    async fn set_reach(&self, request: SetReachRequest) -> Result<FormingReply, UiError> {
        let reply = self.forming.order(Order::Show(None)).await?;
        let has_lobby = reply.forming.as_ref().is_some_and(|forming| forming.formed.is_none());
        if !has_lobby && Box::pin(self.committee.set_reach(request.clone())).await? {
            return Ok(FormingReply::default());
        }
        self.forming.order(Order::Reach(request)).await
    }

    async fn read_invite(&self, request: ReadInviteRequest) -> Result<InviteReply, UiError> {
        match Box::pin(self.committee.read_invite(&request)).await? {
            Some(invitation) => Ok(invitation),
            None => self.forming.read(request).await,
        }
    }

    async fn read_change(&self, request: ReadChangeRequest) -> Result<InviteReply, UiError> {
        let link = self
            .clusters
            .running(request.cluster, Feature::KeyChanges)?
            .peer_protocols
            .change_request(request.operator)
            .await?;
        self.forming.read(ReadInviteRequest { link, file: None }).await
    }

    async fn prepare_record(&self, request: CreateEnrRequest) -> Result<FormingReply, UiError> {
        self.forming.order(Order::Prepare(request.seat)).await
    }

    async fn set_definition(&self, request: SetDefinitionRequest) -> Result<FormingReply, UiError> {
        self.forming.order(Order::Define(request)).await
    }

    async fn save_invite(&self, request: SaveInviteRequest) -> Result<FormingReply, UiError> {
        self.forming.order(Order::Save(request)).await
    }

    async fn take_seat(&self, request: TakeSeatRequest) -> Result<FormingReply, UiError> {
        self.forming.take_seat(request, self).await
    }

    async fn name_seat(&self, request: AssignSeatRequest) -> Result<FormingReply, UiError> {
        self.forming.order(Order::Name(request)).await
    }

    async fn reopen_seat(&self, request: ReopenSeatRequest) -> Result<FormingReply, UiError> {
        self.forming.order(Order::Reopen(request.seat)).await
    }

    async fn agree(&self, request: ConfirmWordsRequest) -> Result<FormingReply, UiError> {
        self.forming.order(Order::Agree(request)).await
    }

    async fn set_ready(&self, request: SetReadyRequest) -> Result<FormingReply, UiError> {
        self.forming.order(Order::Ready(request.ready)).await
    }

    async fn begin_ceremony(&self, request: BeginCeremonyRequest) -> Result<FormingReply, UiError> {
        Box::pin(self.forming.begin(request, self)).await
    }

    async fn leave_forming(&self, request: LeaveFormingRequest) -> Result<FormingReply, UiError> {
        self.forming.order(Order::Leave(request)).await
    }

    async fn plan_seats(&self, request: PlanSeatsRequest) -> Result<SeatPlan, UiError> {
        plan_seats(&request.seats)
    }

    async fn committee(&self, request: CommitteeRequest) -> Result<CommitteeReply, UiError> {
        Box::pin(self.committee.respond(request)).await
    }

    async fn ssv(&self, _: SsvRequest) -> Result<SsvReply, UiError> {
        Ok(self.ssv.show())
    }

    async fn ssv_start(&self, mut request: SsvStartRequest) -> Result<SsvReply, UiError> {
        self.committee.share_parts(&mut request).await?;
        self.ssv.start(request)
    }

    async fn ssv_directory(&self, request: SsvDirectoryRequest) -> Result<SsvDirectoryReply, UiError> {
        self.ssv.search(request).await
    }

    async fn ssv_stop(&self, _: SsvStopRequest) -> Result<SsvReply, UiError> {
        Ok(self.ssv.stop())
    }

    async fn ssv_operator(&self, request: SsvOperatorRequest) -> Result<SsvOperatorReply, UiError> {
        let number = self.publisher.current().node.ssv_operator.as_ref().and_then(|operator| operator.number);
        let adds = matches!(request, SsvOperatorRequest::Create { .. } | SsvOperatorRequest::Import { .. });
        let answer = hearth_ssv_node::answer(
            &self.folder,
            Arc::clone(&self.installation),
            self.home_seat.settings(),
            number,
            self.network(),
            request,
        );
        let hearth_ssv_node::Answer { mut reply, settings } = answer
            .await
            .map_err(|error| UiError::value_refused(hearth_runtime::sentence(&error.to_string())))?;
        let added = self.settings.add_missing(settings).await;
        if adds {
            self.importer.report_import();
            reply.settings.extend(self.load_restored_channels().await);
        }
        reply.settings.extend(added?);
        Ok(reply)
    }

    async fn slashing(&self, request: SlashingRequest) -> Result<SlashingReply, UiError> {
        self.clusters.history(request.cluster)?.slashing().await
    }

    async fn slashing_export(&self, request: SlashingExportRequest) -> Result<SlashingExportReply, UiError> {
        self.clusters.history(request.cluster)?.export(request).await
    }

    async fn slashing_import(&self, request: SlashingImportRequest) -> Result<SlashingImportReply, UiError> {
        self.clusters.history(request.cluster)?.import(request, &self.settings.in_effect().beacon_nodes).await
    }

    async fn resume(&self, request: ResumeRequest) -> Result<ResumeReply, UiError> {
        // Only committees have owners.
        let of_owner =
            self.clusters.operator().filter(|_| request.owner.is_some() && request.cluster.is_none());
        let history = match of_owner {
            Some(operator) => operator,
            None => self.clusters.history(request.cluster)?,
        };
        history.resume(request).await
    }

    async fn exit(&self, request: ExitRequest) -> Result<ExitReply, UiError> {
        self.clusters.running(request.cluster, Feature::Exits)?.exits.exit(request).await
    }

    async fn set_fee_recipient(
        &self,
        request: SetFeeRecipientRequest,
    ) -> Result<SetFeeRecipientReply, UiError> {
        let handles = self.clusters.running(request.cluster, Feature::FeeRecipient)?;
        if request.withdraw {
            handles.obol_api.allow_withdrawal()?;
            return handles.peer_protocols.set_fee_recipient(None).await;
        }
        let cluster = self.cluster(ClusterRequest { cluster: request.cluster }).await?;
        let address = typed_fee_recipient(&request.fee_recipient, cluster.network.as_deref())?;
        let mut addresses = cluster.validators.iter().filter_map(|it| it.withdrawal_address.parse().ok());
        if let Some(lido) = addresses.find_map(Lido::of_vault)
            && !lido.gets_fees_at(*address)
        {
            return Err(UiError::value_refused(lido.fee_rule()));
        }
        let reply = handles.peer_protocols.set_fee_recipient(Some(address)).await?;
        handles.obol_api.propose_fee_recipient(address).await?;
        Ok(reply)
    }

    async fn away(&self, request: AwayRequest) -> Result<AwayReply, UiError> {
        self.clusters.require(None, Feature::Absences)?;
        if request.until_ms.is_some()
            && let Some(obstacle) = hearth_status::absence_obstacle(&self.publisher.current())
        {
            return Err(UiError::value_refused(obstacle));
        }
        self.clusters.absences.announce(request.until_ms).await
    }

    async fn allow_contact(&self, request: AllowContactRequest) -> Result<AllowContactReply, UiError> {
        self.contacts.allow(request).await
    }

    async fn drill(&self, request: DrillRequest) -> Result<DrillReply, UiError> {
        self.clusters.running(request.cluster, Feature::LiveDrills)?.absence.drill(request.choice).await
    }

    async fn restart(&self, request: RestartRequest) -> Result<RestartReply, UiError> {
        match &self.restart {
            Some(restart) => restart.choose(request.choice).await,
            None => Err(UiError { remedy: text!("restart.byHand"), ..UiError::new(ErrorCode::NotReady, None) }),
        }
    }

    async fn stop(&self, request: StopRequest) -> Result<StopReply, UiError> {
        let view = self.publisher.current();
        let pending = |view: &NodeView| {
            let strips = view.clusters.iter().flat_map(|cluster| &cluster.strip);
            let mut waiting = strips.filter(|duty| duty.mark == Mark::Waiting && Some(duty.slot) == view.slot);
            waiting.next().map(|duty| DutyUnderWay { slot: duty.slot, kind: duty.kind })
        };
        if request.confirmed {
            tracing::info!("stop requested over the local socket");
            self.stop_node.cancel();
        }
        Ok(StopReply {
            stopping: request.confirmed,
            finishing: pending(&view),
            within_ms: u64::try_from(LAST_DUTY.as_millis()).unwrap_or(u64::MAX),
            consequence: without_this_node(&view),
        })
    }
}
