//! Decides what happens to the node on this computer once the owner has servers.
//!
//! The app *holds* the local node, and so never starts it automatically, in two cases:
//!
//! - It had nothing to run when a server was added, so the app stopped it. The app starts it again
//!   when the owner opens it.
//! - Its keys may have moved to a server. Only the owner's click on *Start node* ends that.
//!
//! The *Always on* service knows nothing of a hold, and only obeys the node's own stop reason. So
//! the app refuses to move on while the service would restart a node with keys that is down.

use std::sync::atomic::Ordering;

use hearth_api::client::Client;
use hearth_api::commands::{FormingRequest, StatusRequest, StopRequest};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_remote::Service;
use hearth_text::text;
use serde_json::Value;

use super::Nodes;
use super::standing::{Absence, has_no_work};
use crate::launch::{Launcher, StartCause};

/// What the local node is doing.
#[derive(Debug)]
enum Activity {
    Idle(Box<Client>),
    InUse,
    /// It doesn't respond, and has keys or may have some.
    SilentWithKeys,
    SilentWithoutKeys,
}

/// Everything that can change why the local node is silent. Finding out why runs a program, so
/// it's only done when this changes.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct Circumstances {
    is_silent_beside_servers: bool,
    is_held: bool,
}

impl Nodes {
    pub(crate) fn holds_local(&self) -> bool {
        self.list().holds_local
    }

    /// Prepares for one more server. A local node that is in use keeps running.
    pub(crate) async fn settle_local(&self, launcher: &Launcher) -> Result<(), UiError> {
        match activity(launcher).await {
            Activity::Idle(mut node) => {
                self.hold_local(launcher)?;
                node.stop(StopRequest { confirmed: true }).await.map(drop)
            }
            // The owner may be about to restore its backup on the server.
            Activity::SilentWithKeys => {
                ensure_no_unplanned_stop(launcher).await?;
                self.hold_local(launcher)
            }
            Activity::InUse | Activity::SilentWithoutKeys => Ok(()),
        }
    }

    /// Holds the local node if a command for a server could give it the same keys.
    pub(crate) async fn guard_local_keys(
        &self,
        launcher: &Launcher,
        command: &str,
        request: &Value,
    ) -> Result<(), UiError> {
        if restores_keys(command, request) && !launcher.lacks_keys().await {
            ensure_no_unplanned_stop(launcher).await?;
            self.hold_local(launcher)?;
        }
        Ok(())
    }

    /// Starts the local node because the owner has asked for it.
    pub(crate) fn start_local(&self, launcher: &Launcher) -> Result<(), UiError> {
        launcher.start(StartCause::ByOwner)?;
        let mut list = self.list();
        if std::mem::take(&mut list.holds_local) {
            self.try_to_save(&list);
        }
        Ok(())
    }

    /// Starts a held local node that has no keys, because the owner has opened it.
    pub(crate) async fn wake_local(&self, launcher: &Launcher) {
        if self.holds_local() && absence(launcher, true).await == Some(Absence::Unused) {
            // If this fails, the page shows the stopped node with a button to start it.
            let _still_stopped = self.start_local(launcher);
        }
    }

    /// Finds out again why the local node is silent, unless `known` still applies.
    pub(crate) async fn explain_local_silence(
        &self,
        launcher: &Launcher,
        known: &mut Circumstances,
        now_ms: u64,
    ) {
        let is_silent = self.observe(&self.local).fresh_view(now_ms).is_none();
        let has_servers = !self.list().servers.is_empty();
        let current = Circumstances {
            is_silent_beside_servers: is_silent && has_servers,
            is_held: self.holds_local(),
        };
        if std::mem::replace(known, current) == current {
            return;
        }

        self.list().local_absence = None;
        if current.is_silent_beside_servers {
            let found = absence(launcher, current.is_held).await;
            self.list().local_absence = found;
        }
    }

    fn hold_local(&self, launcher: &Launcher) -> Result<(), UiError> {
        // This ends the supervision, which would restart the node after a crash.
        launcher.supervisor.latest_start_id.fetch_add(1, Ordering::SeqCst);
        let mut list = self.list();
        list.holds_local = true;
        self.save(&list)
    }
}

/// Fails if the local node is down with keys, and a service would start it again.
async fn ensure_no_unplanned_stop(launcher: &Launcher) -> Result<(), UiError> {
    if !is_down_with_keys(launcher).await || launcher.stop_reason().await.is_some() {
        return Ok(());
    }
    // A node that can't start can't be stopped either, so this is its owner's way out.
    if matches!(launcher.service().await, Some(Service::Off | Service::Missing)) {
        return Ok(());
    }

    Err(UiError {
        message: text!("remote.localNode.message"),
        remedy: text!("remote.localNode.remedy"),
        ..UiError::new(ErrorCode::NotAllowed, None)
    })
}

pub(crate) async fn is_down_with_keys(launcher: &Launcher) -> bool {
    matches!(activity(launcher).await, Activity::SilentWithKeys)
}

async fn activity(launcher: &Launcher) -> Activity {
    let Ok(mut node) = Client::connect(launcher.folder(), Role::Window).await else {
        let lacks_keys = launcher.lacks_keys().await;
        return if lacks_keys { Activity::SilentWithoutKeys } else { Activity::SilentWithKeys };
    };

    // A node that is forming a cluster is in use too.
    let is_idle = node.status(StatusRequest {}).await.is_ok_and(|view| has_no_work(&view))
        && node.forming(FormingRequest::default()).await.is_ok_and(|reply| reply.forming.is_none());
    if is_idle { Activity::Idle(Box::new(node)) } else { Activity::InUse }
}

/// Why a silent local node isn't expected to run. A node with keys is expected to, unless it was
/// stopped on purpose and is held.
async fn absence(launcher: &Launcher, is_held: bool) -> Option<Absence> {
    let reason = launcher.stop_reason().await;
    if reason != Some("export") && launcher.lacks_keys().await {
        return Some(Absence::Unused);
    }
    if is_held && reason.is_some() { Some(Absence::Stopped) } else { None }
}

/// Whether a command gives a node the key shares of a backup or of Charon, or an SSV operator key.
fn restores_keys(command: &str, request: &Value) -> bool {
    let action = request.get("action").and_then(Value::as_str);
    matches!((command, action), ("bring_back" | "move_in", _) | ("ssv_operator", Some("import")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    // Shows: moved-keys
    #[cfg(unix)]
    #[tokio::test]
    async fn keys_cannot_move_from_a_node_that_a_reboot_would_start() {
        for (has_keys, reason, service, expected) in [
            ("yes", "", "on", Err(ErrorCode::NotAllowed)),
            ("yes", "", "", Err(ErrorCode::NotAllowed)),
            ("", "", "on", Err(ErrorCode::NotAllowed)),
            ("yes", "owner", "on", Ok(())),
            ("yes", "export", "on", Ok(())),
            ("no", "", "on", Ok(())),
            ("yes", "", "off", Ok(())),
            ("yes", "", "missing", Ok(())),
        ] {
            let home = tempfile::tempdir().unwrap();
            let launcher = Launcher::of_silent_node(home.path(), has_keys, reason, service);
            let found = ensure_no_unplanned_stop(&launcher).await.map_err(|error| error.code);
            assert_eq!(found, expected, "{has_keys} {reason} {service}");
        }
    }

    // Shows: moved-keys
    #[tokio::test]
    async fn node_that_cannot_be_asked_may_have_keys() {
        let home = tempfile::tempdir().unwrap();
        let crashed = Launcher::new(home.path().join("absent"), home.path().into());
        assert!(matches!(activity(&crashed).await, Activity::SilentWithKeys));
        assert_eq!(absence(&crashed, true).await, None);
    }

    // Shows: moved-keys
    #[cfg(unix)]
    #[tokio::test]
    async fn only_a_node_without_keys_is_unused() {
        for (has_keys, reason, is_held, expected) in [
            ("no", "owner", true, Some(Absence::Unused)),
            ("no", "export", true, Some(Absence::Stopped)),
            ("yes", "owner", true, Some(Absence::Stopped)),
            ("yes", "owner", false, None),
            ("yes", "", true, None),
        ] {
            let home = tempfile::tempdir().unwrap();
            let launcher = Launcher::of_silent_node(home.path(), has_keys, reason, "off");
            assert_eq!(absence(&launcher, is_held).await, expected, "{has_keys} {reason}");
        }
    }

    // Shows: moved-keys
    #[test]
    fn restoring_counts_as_a_move_and_testing_a_backup_does_not() {
        let commands = [
            ("bring_back", json!({})),
            ("move_in", json!({})),
            ("ssv_operator", json!({"action": "import"})),
            ("ssv_operator", json!({"action": "create"})),
            ("practise_restore", json!({})),
        ];
        assert_eq!(
            commands.map(|(command, request)| restores_keys(command, &request)),
            [true, true, true, false, false]
        );
    }
}
