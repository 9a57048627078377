//! Commands that involve the other operators of a running cluster: the charter, shared node
//! details, exits, the fee recipient, planned downtime and drills.
//!
//! The *charter* is a set of service targets that the operators have agreed on. A *drill* tests how
//! the cluster copes with a failure.
//!
//! Most commands just find the cluster with [`ClusterHandles::running`], which fails if it isn't
//! running or lacks the feature, and pass the request on.

use std::sync::Arc;

use hearth_api::commands::{
    AllowContactReply, AllowContactRequest, AwayReply, AwayRequest, ChangeCharterRequest,
    CharterReply, CharterRequest, ClusterCommands, ClusterRequest, DescribeOperatorReply,
    DescribeOperatorRequest, DiscloseRequest, DisclosureReply, DisclosureRequest, DrillReply,
    DrillRequest, ExitReply, ExitRequest, LoadProposerConfigReply, LoadProposerConfigRequest,
    ReportReply, ReportRequest, SetFeeRecipientReply, SetFeeRecipientRequest, StatusCommands,
};
use hearth_api::error::UiError;
use hearth_api::feature::Feature;
use hearth_api::lido::Lido;
use hearth_api::xmss_splits::{
    ChangeSplitsRequest, PlanSplitsRequest, SplitPlan, SplitsView, UploadSplitReply,
    UploadSplitRequest,
};
use hearth_obol_node::{Contacts, typed_fee_recipient};
use hearth_stake::StakeService;
use hearth_status::Publisher;

use super::status::StatusHandler;
use crate::cluster_handles::ClusterHandles;
use crate::stake::StakeHost;

pub(super) struct ClusterHandler {
    pub(super) publisher: Publisher,
    pub(super) clusters: ClusterHandles,
    /// Sends messages to operators whose nodes are offline.
    pub(super) contacts: Contacts,
    pub(super) status: StatusHandler,
    /// Checks an exit before this operator signs it.
    pub(super) stake: Arc<StakeService<StakeHost>>,
}

impl ClusterCommands for ClusterHandler {
    async fn charter(&self, request: CharterRequest) -> Result<CharterReply, UiError> {
        self.clusters
            .running(request.cluster, Feature::Charter)?
            .charter
            .show(&self.publisher.presence())
            .await
    }

    async fn change_charter(&self, request: ChangeCharterRequest) -> Result<CharterReply, UiError> {
        let handles = self.clusters.running(request.cluster, Feature::Charter)?;
        handles.charter.change(request.change, &self.publisher.presence()).await
    }

    async fn monthly_report(&self, request: ReportRequest) -> Result<ReportReply, UiError> {
        self.clusters.running(request.cluster, Feature::Charter)?.charter.report(request).await
    }

    async fn describe_operator(
        &self,
        request: DescribeOperatorRequest,
    ) -> Result<DescribeOperatorReply, UiError> {
        self.clusters
            .running(request.cluster, Feature::Descriptions)?
            .descriptions
            .describe(request)
            .await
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

    async fn exit(&self, request: ExitRequest) -> Result<ExitReply, UiError> {
        let handles = self.clusters.running(request.cluster, Feature::Exits)?;
        let warnings = Box::pin(self.stake.check_voluntary_exit(&request)).await?;
        let reply = handles.exits.exit(request).await?;
        Ok(ExitReply { warnings, ..reply })
    }

    async fn set_fee_recipient(
        &self,
        request: SetFeeRecipientRequest,
    ) -> Result<SetFeeRecipientReply, UiError> {
        let handles = self.clusters.running(request.cluster, Feature::FeeRecipient)?;
        // The operator is withdrawing their open proposal for a new fee recipient.
        if request.withdraw {
            // This is refused while Obol's API is in use, because our signature would stay there.
            handles.obol_api.allow_withdrawal()?;
            return handles.peer_protocols.set_fee_recipient(None).await;
        }

        let cluster = self.status.cluster(ClusterRequest { cluster: request.cluster }).await?;
        let address = typed_fee_recipient(&request.fee_recipient, cluster.network.as_deref())?;

        // A validator that withdraws to Lido has to send its fees where Lido requires.
        let lido = cluster
            .validators
            .iter()
            .filter_map(|validator| validator.withdrawal_address.parse().ok())
            .find_map(Lido::by_vault);
        if let Some(lido) = lido
            && !lido.gets_fees_at(*address)
        {
            return Err(UiError::value_refused(lido.fee_rule()));
        }

        // Propose the address to the other operators directly, and through Obol's API if that's in
        // use.
        let reply = handles.peer_protocols.set_fee_recipient(Some(address)).await?;
        handles.obol_api.propose_fee_recipient(address).await?;
        Ok(reply)
    }

    async fn load_proposer_config(
        &self,
        request: LoadProposerConfigRequest,
    ) -> Result<LoadProposerConfigReply, UiError> {
        let handles = self.clusters.running(request.cluster, Feature::FeeRecipient)?;
        handles.peer_protocols.load_proposer_config(request).await
    }

    /// Announces planned downtime to the other operators. It's refused if others are already
    /// absent, and a cluster needs this node to reach its threshold.
    async fn away(&self, request: AwayRequest) -> Result<AwayReply, UiError> {
        self.clusters.require_feature(None, Feature::Absences)?;
        if request.until_ms.is_some()
            && let Some(obstacle) = hearth_status::absence_obstacle(&self.publisher.current())
        {
            return Err(UiError::value_refused(obstacle));
        }
        self.clusters.absences.announce(request.until_ms).await
    }

    async fn allow_contact(
        &self,
        request: AllowContactRequest,
    ) -> Result<AllowContactReply, UiError> {
        self.contacts.allow(request).await
    }

    async fn drill(&self, request: DrillRequest) -> Result<DrillReply, UiError> {
        self.clusters
            .running(request.cluster, Feature::LiveDrills)?
            .absence
            .drill(request.choice)
            .await
    }

    async fn plan_splits(&self, request: PlanSplitsRequest) -> Result<SplitPlan, UiError> {
        self.clusters.running(request.cluster, Feature::KeyShares)?.splits.plan(request).await
    }

    async fn change_splits(&self, request: ChangeSplitsRequest) -> Result<SplitsView, UiError> {
        let handles = self.clusters.running(request.cluster, Feature::KeyShares)?;
        handles.splits.change(request.action).await
    }

    async fn upload_split(&self, request: UploadSplitRequest) -> Result<UploadSplitReply, UiError> {
        self.clusters.running(request.cluster, Feature::KeyShares)?.splits.upload(request).await
    }
}
