//! Notifies other operators by email or ntfy when their nodes are offline, since their own nodes
//! can't tell them.
//!
//! Each operator chooses its *contact*, the address that these messages go to. That address isn't
//! trusted. So the owner of this node must first allow each server or email address, and
//! [`Contact`] refuses addresses in private networks. The text of a message is always ours.

mod book;
mod rules;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hearth_api::alerts::Severity;
use hearth_api::contact::{AllowContactReply, AllowContactRequest, ContactView};
use hearth_api::error::UiError;
use hearth_api::publish::Watcher;
use hearth_api::view::{ClusterView, NodeState, NodeView, OperatorStatus};
use hearth_channels::{AlertMessage, AlertMessageKind, Contact, DeliveryError};
use hearth_home::clock;
use hearth_monitor::channels::ChannelsHandle;
use hearth_monitor::status::{ClusterStatusSender, ViewPart};
use hearth_obol::wire::about_note::WakeAddress;
use hearth_runtime::run_blocking;
use hearth_text::{listed, text};
use hearth_types::{LockHash, MINUTE_MS, OperatorIndex, ShareIndex, UnixMillis, faulty_tolerated};
use tokio::sync::watch;
use tokio::time::sleep;

use crate::peer_protocols::OperatorNotes;
use book::ContactBook;
use rules::{ContactedOperator, DueMessage, Operators, Outages, missed_by};

/// Time between two checks of the operators.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
const MINUTES_OF_DAY: i64 = 24 * 60;

/// Sends the messages, and knows which destinations the owner has allowed. All clusters share it.
/// Cheap to clone.
#[derive(Clone, Debug)]
pub struct Contacts {
    book: Arc<ContactBook>,
    /// The node's own alert channels, which provide the mail server.
    channels: ChannelsHandle,
}

impl Contacts {
    /// Loads the owner's decisions from the data directory.
    pub fn open(folder: &Path, channels: ChannelsHandle) -> Self {
        Self { book: Arc::new(ContactBook::open(folder)), channels }
    }

    /// Stores whether the owner allows messages to `goes_to`, an email address or ntfy server.
    pub async fn allow(
        &self,
        AllowContactRequest { goes_to, allowed }: AllowContactRequest,
    ) -> Result<AllowContactReply, UiError> {
        // The owner picks from the destinations that this node shows, so anything else is a
        // mistake. A bare server name only parses as part of a URL with a topic.
        let is_valid = Contact::parse(&goes_to).is_some()
            || Contact::parse(&format!("https://{goes_to}/topic")).is_some();
        if !is_valid {
            return Err(UiError::value_refused(text!("contact.unknown")));
        }

        let book = Arc::clone(&self.book);
        run_blocking(move || book.allow(goes_to, allowed)).await?;
        Ok(AllowContactReply {})
    }

    /// Sends a message to an operator.
    async fn send(&self, contact: &Contact, message: &AlertMessage) -> Result<(), DeliveryError> {
        let mailer = match contact {
            Contact::Email(_) => self.channels.mailer().await,
            Contact::Ntfy { .. } => None,
        };
        let look_up = |host: String, port: u16| async move {
            let found = tokio::net::lookup_host((host.trim_matches(['[', ']']), port)).await?;
            Ok::<_, std::io::Error>(found.collect::<Vec<_>>())
        };
        contact.send(message, mailer.as_ref(), look_up).await
    }
}

/// The task that notifies one cluster's other operators.
pub(crate) struct ContactTask {
    pub(crate) cluster: LockHash,
    pub(crate) me: OperatorIndex,
    pub(crate) contacts: Contacts,
    /// The node's status, which shows who is online.
    pub(crate) view: Watcher,
    /// The operators' signed statements: their contacts, and which operators each node can't reach.
    pub(crate) notes: watch::Receiver<OperatorNotes>,
    pub(crate) events: ClusterStatusSender,
}

impl ContactTask {
    /// Runs until it is dropped.
    pub(crate) async fn run(&mut self) {
        let mut outages = Outages::default();
        let mut shown = (Vec::new(), Vec::new());
        loop {
            sleep(POLL_INTERVAL).await;
            let view = self.view.current();
            let node: &NodeView = &view;
            if node.node.state != NodeState::Running {
                continue;
            }
            let Some(cluster) = node.clusters.iter().find(|cluster| cluster.id == self.cluster)
            else {
                continue;
            };

            let notes = self.notes.borrow_and_update().clone();
            self.send_due_messages(node, cluster, &notes, &mut outages).await;

            let informed: Vec<u8> =
                outages.informed().map(|operator| operator.share().get()).collect();
            let current = (self.contacts(&notes), informed);
            if current != shown {
                self.events.show(ViewPart::Contacts(current.0.clone(), current.1.clone()));
                shown = current;
            }
        }
    }

    /// Lists the other operators' contacts, each with the owner's decision about it.
    fn contacts(&self, notes: &OperatorNotes) -> Vec<ContactView> {
        let others = notes.contacts.iter().filter(|(operator, _)| **operator != self.me);
        let view = |(operator, wake): (&OperatorIndex, &WakeAddress)| {
            let goes_to = Contact::parse(&wake.address)?.destination();
            let allowed = self.contacts.book.is_allowed(&goes_to);
            Some(ContactView { operator: operator.share().get(), goes_to, allowed })
        };
        others.filter_map(view).collect()
    }

    /// Sends the messages that are due to operators whose nodes went offline or came back.
    async fn send_due_messages(
        &self,
        view: &NodeView,
        cluster: &ClusterView,
        notes: &OperatorNotes,
        outages: &mut Outages,
    ) {
        let now = clock::now();
        let signers = cluster.seats.iter().filter(|peer| peer.may_sign()).count();
        let operators = Operators {
            now,
            me: self.me,
            faulty: faulty_tolerated(u8::try_from(cluster.seats.len()).unwrap_or(u8::MAX)),
            has_spare: signers > usize::from(cluster.needed),
            states: &notes.states,
        };

        for peer in cluster.seats.iter().filter(|peer| !peer.me) {
            let Some(operator) = ShareIndex::new(peer.number).map(ShareIndex::operator) else {
                continue;
            };
            let Some(wake) = notes.contacts.get(&operator) else { continue };
            let Some(contact) = Contact::parse(&wake.address) else { continue };

            let to = (cluster.id, peer.number);
            let subject = ContactedOperator {
                operator,
                is_online: peer.is_online(),
                is_excused: cluster.absences.for_operator(peer.number, now.get()).is_some(),
                minute: minute_of_day(now, wake.utc_offset_minutes),
                last_message: self.contacts.book.last_message(to),
            };
            // Track the outage even if we may not send a message.
            let due = outages.update(&subject, &operators);

            let is_allowed = self.contacts.book.is_allowed(&contact.destination()) == Some(true);
            if !is_allowed {
                continue;
            }
            let Some(due) = due else { continue };

            let time = |at: UnixMillis| local_time(at, wake.utc_offset_minutes);
            let message = match due {
                DueMessage::Offline => {
                    let seen_ms = peer.last_seen_ms.unwrap_or(view.node.started_ms);
                    let missed_by = missed_by(&notes.states, operator);
                    offline_message(cluster, peer, &missed_by, &time(UnixMillis::new(seen_ms)))
                }
                DueMessage::Back(since) => back_message(&time(since)),
            };

            let outcome = self.contacts.send(&contact, &message).await;
            outages.record_attempt(operator, due, outcome.is_ok(), now);
            match outcome {
                Ok(()) => {
                    let is_back = matches!(due, DueMessage::Back(_));
                    tracing::info!(
                        operator = peer.number,
                        is_back,
                        "sent a message to an operator"
                    );
                    let book = Arc::clone(&self.contacts.book);
                    if let Err(error) = run_blocking(move || book.record_message(to, now)).await {
                        tracing::warn!(%error, "cannot store the time of a message to an operator");
                    }
                }
                Err(error) => {
                    tracing::warn!(
                        operator = peer.number,
                        %error,
                        "cannot send a message to an operator"
                    );
                }
            }
        }
    }
}

/// Returns the minutes since midnight in an operator's time zone. `utc_offset_minutes` comes from
/// that operator, so it can have any value.
fn minute_of_day(at: UnixMillis, utc_offset_minutes: i32) -> u16 {
    let minutes = i64::try_from(at.get() / MINUTE_MS).unwrap_or_default();
    let minute = minutes.saturating_add(utc_offset_minutes.into()).rem_euclid(MINUTES_OF_DAY);
    u16::try_from(minute).unwrap_or_default()
}

fn local_time(at: UnixMillis, utc_offset_minutes: i32) -> String {
    let minute = minute_of_day(at, utc_offset_minutes);
    format!("{:02}:{:02}", minute / 60, minute % 60)
}

/// Builds the message that tells `peer` that its node is offline: who can't reach it and since
/// when, and whether the cluster can still sign.
fn offline_message(
    cluster: &ClusterView,
    peer: &OperatorStatus,
    missed_by: &[OperatorIndex],
    since: &str,
) -> AlertMessage {
    let name = |operator: &OperatorIndex| {
        let number = operator.share().get();
        let peer = cluster.seats.iter().find(|peer| peer.number == number);
        peer.map_or_else(|| text!("operator.number", number), OperatorStatus::called)
    };
    let names: Vec<String> = missed_by.iter().map(name).collect();
    let others =
        cluster.seats.iter().filter(|other| other.number != peer.number && other.may_sign());
    let online_count = others.count();
    let needed = cluster.needed;
    let is_enough = online_count >= usize::from(cluster.needed);
    let effect = if is_enough {
        text!("contact.offline.continues", cluster = cluster.name, here = online_count, needed)
    } else {
        text!("contact.offline.stopped", cluster = cluster.name, here = online_count, needed)
    };
    let names = listed(&names);
    let missed = text!("contact.offline.missed", names, since);
    AlertMessage {
        kind: AlertMessageKind::Alert(if is_enough {
            Severity::Warning
        } else {
            Severity::Critical
        }),
        title: text!("contact.offline.title"),
        text: format!("{missed} {effect} {}", text!("contact.offline.remedy")),
    }
}

fn back_message(since: &str) -> AlertMessage {
    AlertMessage {
        kind: AlertMessageKind::Ended,
        title: text!("contact.back.title"),
        text: text!("contact.back.text", since),
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::view::OperatorState;
    use hearth_testkit::{cluster_view, operator};

    use super::*;

    #[test]
    fn time_is_that_of_the_offline_operator() {
        let at = UnixMillis::new((14 * 60 + 2) * 60_000);
        for (offset, expected) in [(0, "14:02"), (120, "16:02"), (-900, "23:02"), (600, "00:02")] {
            assert_eq!(local_time(at, offset), expected, "{offset}");
        }
        assert!(minute_of_day(at, i32::MIN) < 24 * 60);
    }

    #[test]
    fn message_says_who_misses_the_node_and_what_it_means() {
        let seat = |number: u8, name: &str| OperatorStatus {
            number,
            nickname: Some(name.into()),
            state: if number == 4 { OperatorState::Offline } else { OperatorState::Here },
            ..OperatorStatus::default()
        };
        let names = ["Maya", "Priya", "Tomás", "Sam"];
        let mut cluster = cluster_view();
        cluster.seats = (1..).zip(names).map(|(number, name)| seat(number, name)).collect();
        let sam = cluster.seats[3].clone();
        let missed_by = [0, 1].map(operator);
        let message = |cluster: &ClusterView| offline_message(cluster, &sam, &missed_by, "14:02");
        let sent = message(&cluster);
        assert_eq!(sent.kind, AlertMessageKind::Alert(Severity::Warning));
        assert!(
            sent.text.starts_with("Your node hasn't been seen by Maya and Priya since 14:02."),
            "{}",
            sent.text
        );
        for state in [OperatorState::Offline, OperatorState::NotSigning] {
            cluster.seats[2].state = state;
            assert_eq!(message(&cluster).kind, AlertMessageKind::Alert(Severity::Critical));
        }
    }
}
