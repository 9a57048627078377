//! Commands for forming a new cluster or changing an existing one.
//!
//! Most are forwarded to the *lobby*, where the operators take their seats and agree on a plan
//! before the key ceremony (DKG). A *split* is a plan that divides existing validator keys into key
//! shares.

mod split_checks;

use std::sync::Arc;

use hearth_api::commands::{
    AssignSeatRequest, BeginCeremonyRequest, ConfirmWordsRequest, CreateEnrRequest,
    FindKeystoresReply, FindKeystoresRequest, FormingCommands, FormingReply, FormingRequest,
    InviteReply, LeaveFormingRequest, LinkCode, LinkCodeRequest, OldClientReply, OldClientRequest,
    OpenKeystoresReply, OpenKeystoresRequest, PlanChangeRequest, PlanClusterRequest,
    ReadChangeRequest, ReadInviteRequest, ReopenSeatRequest, SaveInviteRequest,
    SetDefinitionRequest, SetReachRequest, SetReadyRequest, TakeSeatRequest,
};
use hearth_api::error::UiError;
use hearth_api::feature::Feature;
use hearth_clients::sufficient_gib;
use hearth_runtime::run_blocking;
use hearth_setup::forming::{FormingHandle, LobbyOrder};
use hearth_ssv_owner::committee::CommitteeService;
use hearth_ssv_owner::{CopyWatch, SsvTasks};
use hearth_stake::StakeService;
use hearth_status::Publisher;

use crate::cluster_handles::ClusterHandles;
use crate::stake::StakeHost;

pub(super) struct FormingHandler {
    pub(super) publisher: Publisher,
    pub(super) clusters: ClusterHandles,
    /// Sends commands to the lobby.
    pub(super) forming: FormingHandle,
    /// Forms SSV committees, which have their own invitations instead of a lobby.
    pub(super) committee: Arc<CommitteeService>,
    /// Holds the keys of a split among SSV operators.
    pub(super) ssv: Arc<SsvTasks>,
    /// Detects key shares that someone has copied and registered with SSV.
    pub(super) copy_watch: Arc<CopyWatch>,
    pub(super) stake: Arc<StakeService<StakeHost>>,
}

impl FormingCommands for FormingHandler {
    async fn find_keystores(&self, _: FindKeystoresRequest) -> Result<FindKeystoresReply, UiError> {
        let network = self.publisher.current().network_name();
        let home = std::env::home_dir();
        let network = network.unwrap_or_else(|| "mainnet".into());
        let find = move || {
            let places = match home {
                Some(home) => hearth_cluster::keystore_places(&home, &network),
                None => Vec::new(),
            };
            Ok::<_, UiError>(FindKeystoresReply { places })
        };
        run_blocking(find).await
    }

    async fn open_keystores(
        &self,
        request: OpenKeystoresRequest,
    ) -> Result<OpenKeystoresReply, UiError> {
        // The owner has turned from SSV operators to a cluster.
        self.ssv.close_keystores();

        // All keys in a split need the same withdrawal address, and the `first` validator decides
        // which. If the keystores are being reopened after a restart, the existing plan names that
        // validator.
        let lobby = self.forming.order(LobbyOrder::Show).await?.forming;
        let planned_first = match lobby {
            Some(lobby) if lobby.needs_keystores => lobby.plan.split.first().copied(),
            _ => None,
        };
        let first = request.validator.or(planned_first);

        let check = |keys| Box::pin(self.find_splittable(keys, first));
        self.forming.open_keystores(&request, check).await
    }

    async fn old_client(&self, request: OldClientRequest) -> Result<OldClientReply, UiError> {
        let for_cluster = |request| Box::pin(self.forming.old_client(request, self));
        self.ssv.old_client(request, for_cluster).await
    }

    async fn forming(&self, _: FormingRequest) -> Result<FormingReply, UiError> {
        self.forming.order(LobbyOrder::Show).await
    }

    async fn plan_cluster(&self, request: PlanClusterRequest) -> Result<FormingReply, UiError> {
        self.forming.plan(request, self).await
    }

    async fn plan_change(&self, request: PlanChangeRequest) -> Result<FormingReply, UiError> {
        self.clusters.require_feature(request.cluster, Feature::KeyChanges)?;
        let view = self.publisher.current();
        // The operators' nicknames, by operator number.
        let names = match view.cluster(request.cluster) {
            Ok(Some(cluster)) => cluster
                .seats
                .iter()
                .filter_map(|seat| Some((seat.number, seat.nickname.clone()?)))
                .collect(),
            _ => Default::default(),
        };
        self.forming.order(LobbyOrder::PlanChange(request, names)).await
    }

    /// Sets how the other operators can reach this node.
    async fn set_reach(&self, request: SetReachRequest) -> Result<FormingReply, UiError> {
        let reply = self.forming.order(LobbyOrder::Show).await?;
        let has_lobby = reply.forming.as_ref().is_some_and(|forming| forming.formed.is_none());
        // Without an open lobby, the request may be meant for an SSV committee that is forming.
        if !has_lobby {
            let was_for_committee = Box::pin(self.committee.set_reach(request.clone())).await?;
            if was_for_committee {
                return Ok(FormingReply::default());
            }
        }
        self.forming.order(LobbyOrder::SetReach(request)).await
    }

    async fn read_invite(&self, request: ReadInviteRequest) -> Result<InviteReply, UiError> {
        let reply = match Box::pin(self.committee.read_invite(&request)).await? {
            Some(invitation) => invitation,
            None => self.forming.read_invite(request).await?,
        };

        // Add how much disk space the Ethereum clients would need on the invitation's network.
        let gib = sufficient_gib(&reply.plan.network, reply.committee.is_some());
        Ok(InviteReply { disk_bytes: gib.map(|gib| gib << 30), ..reply })
    }

    async fn link_code(&self, request: LinkCodeRequest) -> Result<LinkCode, UiError> {
        hearth_api::qr_code::draw(&request)
    }

    async fn read_change(&self, request: ReadChangeRequest) -> Result<InviteReply, UiError> {
        let link = self
            .clusters
            .running(request.cluster, Feature::KeyChanges)?
            .peer_protocols
            .change_request(request.operator)
            .await?;
        self.forming.read_invite(ReadInviteRequest { link, file: None }).await
    }

    async fn take_seat(&self, request: TakeSeatRequest) -> Result<FormingReply, UiError> {
        self.forming.take_seat(request, self).await
    }

    async fn prepare_record(&self, request: CreateEnrRequest) -> Result<FormingReply, UiError> {
        self.forming.order(LobbyOrder::PrepareExternal(request.seat)).await
    }

    async fn set_definition(&self, request: SetDefinitionRequest) -> Result<FormingReply, UiError> {
        self.forming.order(LobbyOrder::SetDefinition(request)).await
    }

    async fn save_invite(&self, request: SaveInviteRequest) -> Result<FormingReply, UiError> {
        self.forming.order(LobbyOrder::SaveInvite(request)).await
    }

    async fn name_seat(&self, request: AssignSeatRequest) -> Result<FormingReply, UiError> {
        self.forming.order(LobbyOrder::AssignSeat(request)).await
    }

    async fn reopen_seat(&self, request: ReopenSeatRequest) -> Result<FormingReply, UiError> {
        self.forming.order(LobbyOrder::ReopenSeat(request.seat)).await
    }

    async fn agree(&self, request: ConfirmWordsRequest) -> Result<FormingReply, UiError> {
        self.forming.order(LobbyOrder::ConfirmWords(request)).await
    }

    async fn set_ready(&self, request: SetReadyRequest) -> Result<FormingReply, UiError> {
        self.forming.order(LobbyOrder::SetReady(request.ready)).await
    }

    async fn begin_ceremony(&self, request: BeginCeremonyRequest) -> Result<FormingReply, UiError> {
        Box::pin(self.forming.begin_ceremony(request, self)).await
    }

    async fn leave_forming(&self, request: LeaveFormingRequest) -> Result<FormingReply, UiError> {
        self.forming.order(LobbyOrder::Leave(request)).await
    }
}
