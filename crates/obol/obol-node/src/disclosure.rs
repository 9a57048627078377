//! Shares *facts* about this node with the other operators, such as its clients, alerts and
//! backups.
//!
//! The node's owner decides for each fact whether to disclose it. The same settings say whether the
//! node *abstains* from coordinating planned downtime. A task compares the current facts with the
//! ones that it last sent, and sends the changes as *notes* (signed statements to the cluster). No
//! duty depends on them.

mod facts;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hearth_api::disclosure::{
    DiscloseRequest, DisclosureChange, DisclosureReply, MAX_FACT_BYTES, NodeFact,
};
use hearth_api::diversity::{Dependency, DescribeOperatorRequest};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::publish::Watcher;
use hearth_api::text::plain;
use hearth_api::view::{NodeState, NodeView};
use hearth_channels::Contact;
use hearth_cluster::disclosure::DisclosureSettings;
use hearth_home::BackupNotes;
use hearth_monitor::status::{ClusterStatusSender, ViewPart};
use hearth_obol::wire::about_note::MAX_WAKE_BYTES;
use hearth_obol::wire::notes::Note;
use hearth_runtime::run_blocking;
use hearth_text::text;
use hearth_types::{LockHash, UnixMillis};
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep};

use crate::descriptions::DescriptionsHandle;
use crate::peer_protocols::PeerProtocolsHandle;
use facts::OwnFacts;

/// Time between two checks of the facts.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// The shortest time between two notes of one kind. Peers only accept one per minute.
const MIN_NOTE_INTERVAL: Duration = Duration::from_secs(61);
/// How often an unchanged note is sent again. Peers treat a node's health as outdated after 15
/// minutes.
const NOTE_REPEAT_INTERVAL: Duration = Duration::from_secs(300);
/// How long the node needs after a start to find out most facts.
const SETTLING_MS: u64 = 30_000;

/// Configures a node to disclose all facts and to explain missed duties, from its first start on.
/// This is for demos.
///
/// Errors: the file cannot be written.
pub fn tell_everything(folder: &Path) -> std::io::Result<()> {
    DisclosureSettings::announce(folder)?;
    let mut settings = DisclosureSettings::load(folder);
    settings
        .apply(NodeFact::ALL.map(|fact| DisclosureChange { fact, told: true, value: None }).into());
    settings.save(folder)
}

/// Holds the owner's disclosure settings for one cluster, and runs the task that sends the notes.
/// Cheap to clone.
#[derive(Clone)]
pub struct DisclosureHandle {
    folder: PathBuf,
    cluster: LockHash,
    /// This operator's number.
    me: u8,
    status: ClusterStatusSender,
    /// The lock hashes of the earlier clusters whose key shares this operator has destroyed.
    destroyed: watch::Receiver<Vec<LockHash>>,
    /// The settings file's content. The lock is held while the file is written.
    settings: Arc<Mutex<DisclosureSettings>>,
    /// Wakes the task.
    changed: Arc<Notify>,
    /// Whether the owner has tested a backup since the node started.
    has_new_test: Arc<AtomicBool>,
}

impl DisclosureHandle {
    /// Loads the owner's settings from a cluster's folder.
    pub(crate) fn new(
        folder: &Path,
        cluster: LockHash,
        me: u8,
        destroyed: watch::Receiver<Vec<LockHash>>,
        status: ClusterStatusSender,
    ) -> Self {
        let settings = DisclosureSettings::load(folder);
        status.show(ViewPart::DisclosureDecided(settings.decided));
        let settings = Arc::new(Mutex::new(settings));
        let changed = Arc::default();
        Self {
            folder: folder.to_owned(),
            cluster,
            me,
            status,
            destroyed,
            settings,
            changed,
            has_new_test: Arc::default(),
        }
    }

    /// Tells the other operators about a tested backup at once, because their deposit is waiting
    /// for it.
    pub fn report_backup_test(&self) {
        self.has_new_test.store(true, Ordering::Relaxed);
        self.changed.notify_one();
    }

    /// Collects all facts, whether disclosed or not, along with the current settings. Returns
    /// `None` if `view` doesn't have this cluster.
    async fn facts(
        &self,
        view: &NodeView,
    ) -> Result<Option<(OwnFacts, DisclosureSettings)>, UiError> {
        let folder = self.folder.clone();
        let backup = run_blocking(move || Ok::<_, UiError>(BackupNotes::load(&folder))).await?;
        let stored = (backup, self.destroyed.borrow().clone());
        let settings = self.settings.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let cluster = view.clusters.iter().find(|cluster| cluster.id == self.cluster);
        Ok(cluster.map(|cluster| (OwnFacts::new(view, cluster, &settings, stored), settings)))
    }

    /// Whether the owner has opted out of coordinating planned downtime.
    fn abstains(&self) -> bool {
        self.settings.lock().unwrap_or_else(PoisonError::into_inner).abstains
    }

    /// Lists all facts with their exact content.
    pub async fn show(&self, view: &NodeView) -> Result<DisclosureReply, UiError> {
        let now = UnixMillis::new(view.at_ms);
        let facts = self.facts(view).await?;
        let lines = facts.map(|(facts, settings)| facts.lines(&settings, now)).unwrap_or_default();
        Ok(DisclosureReply { lines, abstains: self.abstains() })
    }

    /// Stores the owner's changes, and then lists all facts.
    pub async fn change(
        &self,
        DiscloseRequest { changes, abstains, .. }: DiscloseRequest,
        descriptions: &DescriptionsHandle,
        view: &NodeView,
    ) -> Result<DisclosureReply, UiError> {
        let mut changes =
            changes.into_iter().map(validate_change).collect::<Result<Vec<_>, _>>()?;

        let mut described = BTreeMap::new();
        for change in &mut changes {
            // The text for a client, provider or similar component is stored with the descriptions
            // of the other operators' setups, and not in the disclosure settings.
            if let Some(on) = dependency(change.fact)
                && let Some(value) = change.value.take()
            {
                described.insert(change.fact, value.clone());
                let cluster = Some(self.cluster);
                let operator = self.me;
                descriptions
                    .describe(DescribeOperatorRequest { cluster, operator, on, value })
                    .await?;
            }
        }

        self.store(changes, abstains).await?;

        let mut reply = self.show(view).await?;
        for line in &mut reply.lines {
            // The status only picks up the new descriptions a moment later, so fill them in here.
            if let Some(text) = described.remove(&line.fact) {
                line.text = text;
            }
        }
        Ok(reply)
    }

    /// Saves the changed settings, and wakes the task.
    async fn store(
        &self,
        changes: Vec<DisclosureChange>,
        abstains: Option<bool>,
    ) -> Result<(), UiError> {
        let folder = self.folder.clone();
        let settings = Arc::clone(&self.settings);
        run_blocking(move || {
            let mut settings = settings.lock().unwrap_or_else(PoisonError::into_inner);
            let mut changed = settings.clone();
            changed.apply(changes);
            changed.abstains = abstains.unwrap_or(changed.abstains);
            changed
                .save(&folder)
                .map_err(|error| UiError::because(ErrorCode::Unwritable, error))?;
            *settings = changed;
            Ok::<_, UiError>(())
        })
        .await?;
        self.status.show(ViewPart::DisclosureDecided(true));
        self.changed.notify_one();
        Ok(())
    }

    /// The task that sends changed facts to the other operators. Runs until it's dropped or the
    /// cluster stops.
    pub(crate) async fn run(self, mut view: Watcher, peers: PeerProtocolsHandle) {
        // One entry for each note: our setup, our health, and our builders.
        let mut last: [LastNote; 3] = Default::default();
        // Peers only accept a few notes ahead of their rate limit, so only the first backup test
        // skips the wait.
        let mut may_skip_wait = true;
        loop {
            if peers.set_abstains(self.abstains()).await.is_err() {
                return;
            }

            let view = view.current();
            let is_urgent = may_skip_wait && self.has_new_test.load(Ordering::Relaxed);
            if (is_urgent || is_settled(&view))
                && let Ok(Some((facts, settings))) = self.facts(&view).await
            {
                if is_urgent {
                    may_skip_wait = false;
                    // Forget the last notes, so that all are due now.
                    last.fill_with(LastNote::default);
                }

                let notes = facts.notes(&settings, UnixMillis::new(view.at_ms));
                for (note, last) in notes.into_iter().zip(&mut last) {
                    if last.record_if_due(&note) && peers.disclose(note).await.is_err() {
                        return;
                    }
                }
            }

            tokio::select! {
                () = sleep(POLL_INTERVAL) => {}
                () = self.changed.notified() => {}
            }
        }
    }
}

/// Whether the node has had time to find out the facts about itself. An earlier note would lack
/// some of them.
fn is_settled(view: &NodeView) -> bool {
    // With clients that Hearth manages, don't wait for the node to be running. The other operators
    // must also hear of a client update after which the beacon node doesn't respond.
    let knows_enough = view.node.state == NodeState::Running || view.node.clients.is_some();
    knows_enough && view.at_ms.saturating_sub(view.node.started_ms) >= SETTLING_MS
}

/// The body of the last note of one kind that we sent, and when we sent it.
#[derive(Default)]
struct LastNote(Option<(Vec<u8>, Instant)>);

impl LastNote {
    /// Returns whether `note` should be sent now, and if so records it as the last one.
    fn record_if_due(&mut self, note: &Note) -> bool {
        let is_due = self.0.as_ref().is_none_or(|(body, at)| {
            let interval =
                if *body == note.body { NOTE_REPEAT_INTERVAL } else { MIN_NOTE_INTERVAL };
            at.elapsed() >= interval
        });
        if is_due {
            self.0 = Some((note.body.clone(), Instant::now()));
        }
        is_due
    }
}

/// Returns the component of an operator's setup that a fact describes, if the cluster's diversity
/// check tracks it.
fn dependency(fact: NodeFact) -> Option<Dependency> {
    match fact {
        NodeFact::ConsensusClient => Some(Dependency::ConsensusClient),
        NodeFact::ExecutionClient => Some(Dependency::ExecutionClient),
        NodeFact::Signer => Some(Dependency::Signer),
        NodeFact::System => Some(Dependency::System),
        NodeFact::Provider => Some(Dependency::Provider),
        NodeFact::Country => Some(Dependency::Country),
        _ => None,
    }
}

/// Cleans up the text that the owner typed for a fact. Fails if it's invalid or too long, or if the
/// node measures that fact itself.
fn validate_change(change: DisclosureChange) -> Result<DisclosureChange, UiError> {
    let Some(value) = change.value.as_deref() else { return Ok(change) };
    let value = plain(value.trim(), usize::MAX);
    let refused = match change.fact {
        NodeFact::Wake => !value.is_empty() && !is_contact(&value),
        NodeFact::Connection => value.len() > MAX_FACT_BYTES,
        fact if dependency(fact).is_some() => value.len() > MAX_FACT_BYTES,
        _ => return Err(UiError::value_refused(text!("disclosure.measured"))),
    };
    if refused {
        let is_contact = change.fact == NodeFact::Wake;
        let remedy =
            if is_contact { text!("disclosure.contact") } else { text!("disclosure.tooLong") };
        return Err(UiError::value_refused(remedy));
    }
    Ok(DisclosureChange { value: Some(value), ..change })
}

/// Whether a text is an email address, or the topic of an ntfy server that other operators can
/// reach.
fn is_contact(text: &str) -> bool {
    text.len() <= MAX_WAKE_BYTES && Contact::parse(text).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contact_is_an_email_address_or_a_topic_on_the_internet() {
        for (text, is_valid) in [
            ("maya@example.org", true),
            ("https://ntfy.sh/maya-7k2p", true),
            ("https://ntfy.example:8443/maya-7k2p", true),
            ("https://[2001:db8::7]/maya-7k2p", true),
            ("http://ntfy.sh/maya-7k2p", false),
            ("https://ntfy.sh/", false),
            ("https://hooks.example/services/abc", false),
            ("https://hooks.example/a?b=c", false),
            ("https://localhost/maya-7k2p", false),
            ("https://192.168.1.5:80/maya-7k2p", false),
            ("https://[::1]/maya-7k2p", false),
            ("https://maya@192.168.1.5/maya-7k2p", false),
            ("maya", false),
            ("Maya <maya@example.org>", false),
            ("a@b.c\r\nBcc: d@b.c", false),
        ] {
            assert_eq!(is_contact(text), is_valid, "{text:?}");
        }
    }

    #[test]
    fn only_texts_that_the_node_does_not_measure_can_be_typed_in() {
        let change = |fact, value: &str| {
            let change = DisclosureChange { fact, told: true, value: Some(value.to_owned()) };
            validate_change(change).map(|change| change.value.unwrap_or_default()).ok()
        };
        assert_eq!(change(NodeFact::Country, " DE\u{202e}\n").as_deref(), Some("DE"));
        assert_eq!(change(NodeFact::Wake, " ").as_deref(), Some(""), "removes it");
        assert_eq!(change(NodeFact::Provider, &"é".repeat(33)), None);
        assert_eq!(change(NodeFact::Wake, "maya"), None);
        assert_eq!(change(NodeFact::Disk, "full"), None);
    }

    #[tokio::test(start_paused = true)]
    async fn notes_are_sent_after_changes_but_not_more_than_once_a_minute() {
        let note = |byte| Note {
            kind: "state".into(),
            subject: Vec::new(),
            at: UnixMillis::new(0),
            until: UnixMillis::new(0),
            body: vec![byte],
        };
        let mut last = LastNote::default();
        let mut sent = Vec::new();
        // The body changes after 10 s, after 200 s, and every 10 s from 800 s on.
        for second in (0..1_000_u64).step_by(10) {
            let byte = match second {
                0 => 0,
                10..200 => 1,
                200..800 => 2,
                _ => u8::try_from(second / 10).unwrap(),
            };
            if last.record_if_due(&note(byte)) {
                sent.push(second);
            }
            tokio::time::advance(Duration::from_secs(10)).await;
        }
        assert_eq!(sent, [0, 70, 200, 500, 800, 870, 940]);
    }
}
