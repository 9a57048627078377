//! Runs the owner's side of the invitations to a planned SSV committee. It drives one state machine
//! from `owner` for each friend's seat, and supplies their connection, clock and saved state.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::forming::OwnSeat;
use hearth_api::reach::{Reachability, SetReachRequest};
use hearth_crypto::k1::NodeKey;
use hearth_files::state::COMMITTEE_INVITATIONS;
use hearth_home::clock;
use hearth_lobby::committee::LinkTerms;
use hearth_runtime::{Mailbox, sentence};
use hearth_setup::forming::committee::{OwnerConnection, Rendezvous};
use hearth_ssv::ceremony::Route;
use hearth_ssv_dkg_client::{Carrier, CarrierError};
use hearth_text::text;
use minicbor::{Decode, Encode};
use serde::Serialize;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::MissedTickBehavior;

use super::message::{Answer, Report, Request, Statement, encode};
use super::owner::{InvitedSeat, Seat};
use super::saved::{Saved, as_problem};
use super::{COMMAND_QUEUE_CAPACITY, LinkResources};
use crate::refusal::Refusal;

/// How often [`OwnerTask::poll`] runs.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A handle to the task that serves a plan's invitations. It's cheap to clone, and the task ends
/// when the last handle is dropped.
#[derive(Clone)]
pub struct OwnerLink {
    orders: Mailbox<OwnerOrder>,
    progress: watch::Sender<Statement>,
    pub(super) published: watch::Receiver<OwnerView>,
}

/// State of the invitations.
#[derive(Clone, Debug, Default)]
pub struct OwnerView {
    /// Whether and how friends reach this node.
    pub reach: Reachability,
    /// A problem with the port or the file.
    pub problem: Option<String>,
    /// Seats of the friends.
    pub seats: Vec<InvitedSeat>,
}

type Done = oneshot::Sender<Result<(), UiError>>;

enum OwnerOrder {
    Change(Change, Done),
    /// Sends a key ceremony request to the friend on this seat.
    Ask(u8, Request, oneshot::Sender<Answer>),
    Remove(Done),
}

enum Change {
    Confirm(u8, Vec<String>),
    Reopen(u8),
    Reach(SetReachRequest),
}

/// The saved state of the invitations.
#[derive(Clone, Encode, Decode)]
#[cbor(map)]
struct Invitations {
    /// The private key that signs the invitation links and authenticates this node. It has no other
    /// use.
    #[cbor(n(0), with = "minicbor::bytes")]
    key: [u8; 32],
    /// How friends reach this node.
    #[n(1)]
    rendezvous: Rendezvous,
    #[n(2)]
    seats: BTreeMap<u8, Seat>,
}

impl OwnerLink {
    /// Invites the friends of these terms. Replaces the stored invitations.
    pub async fn create(
        resources: &LinkResources,
        terms: LinkTerms,
        own: &OwnSeat,
    ) -> Result<Self, UiError> {
        if !terms.is_valid() {
            return Err(Refusal::InvalidLinkTerms.into());
        }
        let rendezvous =
            Rendezvous::choose(&resources.home, &resources.settings.in_effect(), own).await?;

        let key = NodeKey::generate(&mut rand::rng());
        let mut seats = BTreeMap::new();
        for number in terms.friends() {
            let owner = (&key, rendezvous.nickname());
            seats.insert(
                number,
                Seat::open(terms.clone(), owner, number, clock::now(), &mut rand::rng()),
            );
        }

        let invitations = Invitations { key: *key.to_bytes(), rendezvous, seats };
        let saved = Saved::create(&resources.home, COMMITTEE_INVITATIONS, invitations).await?;
        Self::start(resources, saved).await
    }

    /// Resumes the stored invitations, if there are any.
    pub async fn resume(resources: &LinkResources) -> Result<Option<Self>, UiError> {
        let Some(saved) = Saved::open(&resources.home, COMMITTEE_INVITATIONS).await? else {
            return Ok(None);
        };
        Self::start(resources, saved).await.map(Some)
    }

    async fn start(resources: &LinkResources, saved: Saved<Invitations>) -> Result<Self, UiError> {
        let key = NodeKey::from_bytes(&saved.get().key)
            .map_err(|error| UiError::because(ErrorCode::Unreadable, error))?;

        let (orders, queue) = Mailbox::new(COMMAND_QUEUE_CAPACITY);
        let (progress, latest) = watch::channel(Statement::default());
        let (publisher, published) = watch::channel(OwnerView::default());
        let mut task = OwnerTask {
            resources: resources.clone(),
            connection: OwnerConnection::new(saved.get().rendezvous.clone()),
            key,
            saved,
            progress: latest,
            publisher,
            askers: BTreeMap::new(),
            port_problem: None,
            file_problem: None,
        };

        // Poll once now, so that the first view is already filled in.
        task.poll().await;
        resources.task_monitor.spawn_restarting(
            "the invitations to a committee",
            (task, queue),
            |(task, queue)| Box::pin(task.run(queue)),
        );
        Ok(Self { orders, progress, published })
    }

    pub fn view(&self) -> OwnerView {
        self.published.borrow().clone()
    }

    /// Sets the progress for all friends whose words the owner has confirmed.
    pub fn set_progress(&self, progress: &impl Serialize) {
        self.progress.send_replace(Statement::new(progress));
    }

    /// Confirms the words that the owner has seen for a seat.
    pub async fn confirm(&self, seat: u8, words: &[String]) -> Result<(), UiError> {
        self.change(Change::Confirm(seat, words.to_vec())).await
    }

    /// Gives a seat a new link. The earlier link and its friend lose their access.
    pub async fn reopen(&self, seat: u8) -> Result<(), UiError> {
        self.change(Change::Reopen(seat)).await
    }

    /// Uses another relay, or only the home network.
    pub async fn set_reach(&self, request: SetReachRequest) -> Result<(), UiError> {
        self.change(Change::Reach(request)).await
    }

    /// Returns a carrier that delivers key ceremony requests to the friend on `seat`, one at a
    /// time.
    pub fn carrier(&self, seat: u8) -> Arc<dyn Carrier> {
        Arc::new(FriendCarrier { orders: self.orders.clone(), seat })
    }

    /// Deletes the invitations, and closes the port.
    pub async fn remove(&self) -> Result<(), UiError> {
        self.orders.request(OwnerOrder::Remove).await?
    }

    async fn change(&self, change: Change) -> Result<(), UiError> {
        self.orders.request(|done| OwnerOrder::Change(change, done)).await?
    }
}

struct FriendCarrier {
    orders: Mailbox<OwnerOrder>,
    seat: u8,
}

impl Carrier for FriendCarrier {
    fn ask(&self, route: Route, body: Vec<u8>) -> BoxFuture<'_, Result<Vec<u8>, CarrierError>> {
        let request = Request { id: rand::random(), path: route.path().to_owned(), body };
        Box::pin(async move {
            match self.orders.request(|asker| OwnerOrder::Ask(self.seat, request, asker)).await {
                Ok(answer) if answer.is_refusal => Err(CarrierError::Refused(answer.body)),
                Ok(answer) => Ok(answer.body),
                Err(_) => Err(CarrierError::Unavailable(text!("link.absent"))),
            }
        })
    }
}

struct OwnerTask {
    resources: LinkResources,
    key: NodeKey,
    saved: Saved<Invitations>,
    connection: OwnerConnection,
    progress: watch::Receiver<Statement>,
    publisher: watch::Sender<OwnerView>,
    /// The carriers that are waiting for an answer, by seat. Dropping a sender tells its carrier
    /// that the friend is unavailable.
    askers: BTreeMap<u8, oneshot::Sender<Answer>>,
    port_problem: Option<String>,
    file_problem: Option<String>,
}

impl OwnerTask {
    async fn run(&mut self, orders: &mut mpsc::Receiver<OwnerOrder>) {
        let stop = self.resources.stop.clone();
        let mut polls = tokio::time::interval(POLL_INTERVAL);
        polls.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                () = stop.cancelled() => break,
                _ = polls.tick() => self.poll().await,
                (seat, report, channel) = self.connection.request() => {
                    if let Some(reply) = self.receive(seat, &report).await {
                        channel.send(reply);
                    }
                }
                order = orders.recv() => match order {
                    Some(OwnerOrder::Change(change, done)) => {
                        let changed = self.change(change).await;
                        self.poll().await;
                        let _ = done.send(changed);
                    }
                    Some(OwnerOrder::Ask(seat, request, asker)) => self.ask(seat, request, asker).await,
                    Some(OwnerOrder::Remove(done)) => match self.saved.remove().await {
                        Ok(()) => {
                            self.connection.close().await;
                            let _ = done.send(Ok(()));
                            return;
                        }
                        Err(error) => drop(done.send(Err(error))),
                    },
                    None => break,
                },
            }
        }
        self.connection.close().await;
    }

    /// Renews expired links, withdraws abandoned requests, and maintains the connection.
    async fn poll(&mut self) {
        let now = clock::now();
        self.askers.retain(|_, asker| !asker.is_closed());
        let renewed = self.saved.change(|invitations| {
            for (number, seat) in &mut invitations.seats {
                if seat.has_expired(now) {
                    seat.reopen(&self.key, now, &mut rand::rng());
                }
                if !self.askers.contains_key(number) {
                    seat.withdraw_request();
                }
            }
        });
        if let Err(error) = renewed.await {
            self.file_problem = Some(as_problem(error));
        }

        let invites: Vec<_> = self.saved.get().seats.values().map(Seat::invite).collect();
        let settings = self.resources.settings.in_effect();
        let listening = self.connection.maintain(&self.key, &invites, &settings).await;
        self.port_problem = listening.err().map(|error| sentence(&error.to_string()));
        self.publish();
    }

    /// Handles a report for the seat `number`, and returns the encoded reply. There's no reply if
    /// the report is invalid, or if its effect couldn't be stored.
    async fn receive(&mut self, number: u8, report: &[u8]) -> Option<Vec<u8>> {
        let report = Report::read(report)?;
        let progress = self.progress.borrow().clone();
        let received =
            step(&mut self.saved, number, |seat| seat.receive(report, &progress, clock::now()))
                .await;
        self.file_problem = received.as_ref().err().cloned().map(as_problem);
        self.publish();

        let (reply, answer) = received.ok()?;
        if let Some(answer) = answer
            && let Some(asker) = self.askers.remove(&number)
        {
            let _ = asker.send(answer);
        }
        Some(encode(&reply))
    }

    /// Makes `request` the seat's pending request. If the friend can't answer, `asker` is dropped.
    async fn ask(&mut self, number: u8, request: Request, asker: oneshot::Sender<Answer>) {
        self.askers.remove(&number);
        if step(&mut self.saved, number, |seat| seat.ask(request, clock::now())).await == Ok(true) {
            self.askers.insert(number, asker);
        }
    }

    async fn change(&mut self, change: Change) -> Result<(), UiError> {
        match change {
            Change::Confirm(number, words) => {
                let are_same = step(&mut self.saved, number, |seat| seat.confirm(&words)).await?;
                if are_same { Ok(()) } else { Err(Refusal::OtherWords.into()) }
            }
            Change::Reopen(number) => {
                self.askers.remove(&number);
                step(&mut self.saved, number, |seat| {
                    seat.reopen(&self.key, clock::now(), &mut rand::rng())
                })
                .await
            }
            Change::Reach(request) => {
                let rendezvous = self.connection.set_reach(&request).await?;
                self.saved.change(|invitations| invitations.rendezvous = rendezvous).await
            }
        }
    }

    fn publish(&self) {
        let now = clock::now();
        let seats = self.saved.get().seats.values().map(|seat| {
            let link = self
                .connection
                .addresses()
                .and_then(|addresses| seat.link(addresses, &self.key, now));
            let invite = seat.invite();
            InvitedSeat {
                number: invite.seat,
                link,
                expires_ms: invite.expires_ms,
                friend: seat.friend(now),
            }
        });
        self.publisher.send_replace(OwnerView {
            reach: self.connection.reachability().clone(),
            problem: self.port_problem.clone().or_else(|| self.file_problem.clone()),
            seats: seats.collect(),
        });
    }
}

/// Applies `change` to the seat `number`, and saves the result.
async fn step<R>(
    saved: &mut Saved<Invitations>,
    number: u8,
    change: impl FnOnce(&mut Seat) -> R,
) -> Result<R, UiError> {
    let result = saved.change(|invitations| invitations.seats.get_mut(&number).map(change)).await?;
    result.ok_or_else(|| Refusal::NoInvitedSeat.into())
}
