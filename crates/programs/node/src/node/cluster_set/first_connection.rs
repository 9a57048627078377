//! Waits for a beacon node of the clusters' network. The clusters are open meanwhile, so the owner sees them and
//! can back them up.

use futures::FutureExt;
use futures::future::select_all;
use hearth_api::view::StartStep;
use hearth_monitor::status::{StatusEvent, StatusSender};
use hearth_settings::Settings;
use hearth_types::ChainSpec;
use tokio_util::sync::CancellationToken;

use super::super::beacon_connection::{Connection, connect};
use super::{Admitted, ClusterSet, News};
use crate::known_chain::KnownChain;
use crate::run_error::RunError;

impl ClusterSet<'_> {
    /// Connects, and ends the time in which settings apply at once. `None`: the node stops, or it has another setting
    /// or cluster and begins again.
    pub(super) async fn connect(
        &mut self,
        opened: &[Admitted],
        stop: &CancellationToken,
    ) -> Result<Option<Connection>, RunError> {
        let Self { settings, status, pause, home, news: News { changed, arrived, .. }, .. } = self;
        let events = &status.events;
        let fits =
            |spec: &ChainSpec| opened.iter().all(|cluster| cluster.check_network(spec, settings).is_ok());
        let known = KnownChain::read(home.path(), fits);
        let connecting = async {
            if settings.beacon_nodes.is_empty() {
                events.send(StatusEvent::Starting(StartStep::NoBeaconNode));
                return std::future::pending::<Result<_, RunError>>().await;
            }
            events.send(StatusEvent::Starting(StartStep::BeaconNode));
            loop {
                let connection = connect(settings, events, stop, Some(&known)).await?;
                if !connection.as_ref().is_some_and(|it| awaits_other(opened, &it.spec, settings, events)) {
                    return Ok(connection);
                }
                tokio::time::sleep(pause(1)).await;
            }
        };
        let connection = tokio::select! {
            connected = connecting => connected?,
            (failure, ..) = select_all(opened.iter().map(|cluster| cluster.runner.failed())) => return Err(failure.into()),
            () = stop.cancelled() => return Ok(None),
            () = &mut *changed => None,
            () = &mut *arrived => None,
        };
        if connection.is_some() {
            status.settings.set_waiting(false);
            if changed.now_or_never().is_none() {
                return Ok(connection);
            }
        }
        events.send(StatusEvent::NoChain);
        Ok(None)
    }
}

/// Whether the node waits for another beacon node, because this one fits no cluster. Shows the reason.
fn awaits_other(opened: &[Admitted], spec: &ChainSpec, settings: &Settings, events: &StatusSender) -> bool {
    let errors: Option<Vec<RunError>> =
        opened.iter().map(|it| it.check_network(spec, settings).err()).collect();
    let Some(error) = errors.filter(|_| settings.wait_for_cluster).and_then(|errors| errors.into_iter().next())
    else {
        return false;
    };
    tracing::warn!(%error, "waiting for beacon node");
    events.send(StatusEvent::OtherNetwork(error.to_string()));
    true
}
