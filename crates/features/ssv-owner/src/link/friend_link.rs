//! Runs the side of a friend who has been invited to a seat in an SSV committee. It drives the
//! state machine in `friend`, and supplies its connection to the owner, its clock, its saved state
//! and its operator key.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use hearth_api::error::UiError;
use hearth_files::state::COMMITTEE_SEAT;
use hearth_home::clock;
use hearth_lobby::committee::CommitteeInvite;
use hearth_runtime::{Mailbox, sentence};
use hearth_setup::forming::committee::FriendConnection;
use hearth_setup::forming::own_name;
use hearth_ssv_dkg_client::{Carrier, CarrierError};
use hearth_ssv_node::OperatorError;
use serde::Serialize;
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;

use super::friend::{Friend, FriendView};
use super::local_operator::LocalOperator;
use super::message::{SignedClaim, Statement, encode};
use super::preview::obstacle;
use super::saved::{Saved, as_problem};
use super::{COMMAND_QUEUE_CAPACITY, LinkResources};
use crate::refusal::Refusal;

/// Interval between reports.
const REPORT_INTERVAL: Duration = Duration::from_secs(1);
/// The pause before an answer is sent, which limits how much work an owner can cause.
const ANSWER_PAUSE: Duration = Duration::from_millis(200);
/// Pause after the signer or the disk has failed.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// A handle to the task that holds this node's seat in someone else's committee. It's cheap to
/// clone, and the task ends when the last handle is dropped.
#[derive(Clone)]
pub struct FriendLink {
    orders: Mailbox<FriendOrder>,
    status: watch::Sender<Statement>,
    pub(super) view: watch::Receiver<FriendView>,
}

type Done = oneshot::Sender<Result<(), UiError>>;

enum FriendOrder {
    Confirm(Vec<String>, Done),
    Close(Done),
    Remove(Done),
}

impl FriendLink {
    /// Accepts an invitation, replacing the stored one, whose handle must already be closed. The
    /// seat is claimed as soon as the operator has a key. If `name` is empty, the name from the
    /// settings is used.
    pub async fn join(
        resources: &LinkResources,
        link: &str,
        name: &str,
        operator: impl LocalOperator,
    ) -> Result<Self, UiError> {
        let (invite, _) = CommitteeInvite::read(link).map_err(Refusal::from)?;
        let settings = resources.settings.in_effect();
        if let Some(obstacle) = obstacle(&invite, &settings) {
            return Err(Refusal::Quoted(sentence(&obstacle)).into());
        }
        let name = own_name(name, &settings)?.to_owned();
        let connection = FriendConnection::open(&invite).await?;

        let earlier = Saved::<Friend>::open(&resources.home, COMMITTEE_SEAT).await?;
        let friend = Friend::new(invite, name, earlier.map(|earlier| earlier.get().clone()));
        let saved = Saved::create(&resources.home, COMMITTEE_SEAT, friend).await?;
        Ok(Self::start(resources, saved, connection, Arc::new(operator)))
    }

    /// Resumes the stored invitation, if there is one.
    pub async fn resume(
        resources: &LinkResources,
        operator: impl LocalOperator,
    ) -> Result<Option<Self>, UiError> {
        let Some(saved) = Saved::<Friend>::open(&resources.home, COMMITTEE_SEAT).await? else {
            return Ok(None);
        };
        let connection = FriendConnection::open(saved.get().invite()).await?;
        Ok(Some(Self::start(resources, saved, connection, Arc::new(operator))))
    }

    fn start(
        resources: &LinkResources,
        saved: Saved<Friend>,
        connection: FriendConnection,
        operator: Arc<dyn LocalOperator>,
    ) -> Self {
        let (orders, queue) = Mailbox::new(COMMAND_QUEUE_CAPACITY);
        let (status, latest) = watch::channel(Statement::default());
        let (publisher, view) = watch::channel(saved.get().view(clock::now()));
        let task = FriendTask {
            saved,
            connection: Arc::new(connection),
            carrier: operator.carrier(),
            operator,
            status: latest,
            publisher,
        };
        let state = (task, queue, resources.stop.clone());
        resources.task_monitor.spawn_restarting(
            "the seat in a committee",
            state,
            |(task, queue, stop)| Box::pin(task.run(queue, stop)),
        );
        Self { orders, status, view }
    }

    pub fn view(&self) -> FriendView {
        self.view.borrow().clone()
    }

    /// Sets the progress that the owner receives once this friend has confirmed the words.
    pub fn set_status(&self, status: &impl Serialize) {
        self.status.send_replace(Statement::new(status));
    }

    /// Confirms the words that the friend has seen.
    pub async fn confirm(&self, words: &[String]) -> Result<(), UiError> {
        self.orders.request(|done| FriendOrder::Confirm(words.to_vec(), done)).await?
    }

    /// Closes the connection, and keeps the invitation.
    pub async fn close(&self) {
        let _ended_before = self.orders.request(FriendOrder::Close).await;
    }

    /// Deletes the invitation, and closes the connection.
    pub async fn remove(&self) -> Result<(), UiError> {
        self.orders.request(FriendOrder::Remove).await?
    }
}

/// The result of an [`Operation`].
enum Event {
    Paused,
    /// The operator key has signed the claim to the seat.
    Signed(Result<SignedClaim, OperatorError>),
    /// The owner's reply to a report, or `None` if there wasn't one.
    Replied(Option<Vec<u8>>),
    /// The local operator's answer to the ceremony request with this ID.
    Answered(u64, Result<Vec<u8>, CarrierError>),
}

/// Something that the task waits for. There's one at a time, and its event decides the next.
type Operation = BoxFuture<'static, Event>;

struct FriendTask {
    saved: Saved<Friend>,
    connection: Arc<FriendConnection>,
    operator: Arc<dyn LocalOperator>,
    /// Delivers the owner's ceremony requests to the local operator.
    carrier: Arc<dyn Carrier>,
    status: watch::Receiver<Statement>,
    publisher: watch::Sender<FriendView>,
}

impl FriendTask {
    async fn run(&mut self, orders: &mut mpsc::Receiver<FriendOrder>, stop: &CancellationToken) {
        let mut operation = self.report();
        // Whoever asked the task to end is only told once the connection is closed.
        let caller = loop {
            tokio::select! {
                () = stop.cancelled() => break None,
                event = &mut operation => {
                    let next = self.step(event).await;
                    self.publish(next.as_ref().err().cloned());
                    operation = next.unwrap_or_else(|_| pause(RETRY_DELAY));
                }
                order = orders.recv() => match order {
                    Some(FriendOrder::Confirm(words, done)) => drop(done.send(self.confirm(&words).await)),
                    Some(FriendOrder::Close(done)) => break Some(done),
                    Some(FriendOrder::Remove(done)) => match self.saved.remove().await {
                        Ok(()) => break Some(done),
                        Err(error) => drop(done.send(Err(error))),
                    },
                    None => break None,
                },
            }
        };

        self.connection.close().await;
        if let Some(done) = caller {
            let _ = done.send(Ok(()));
        }
    }

    /// Handles an event, and returns the next operation. An error describes a problem on this
    /// computer.
    async fn step(&mut self, event: Event) -> Result<Operation, String> {
        let now = clock::now();
        match event {
            // After a refusal, stop reporting for good. The task still handles orders.
            Event::Paused if self.saved.get().is_refused() => {
                self.connection.close().await;
                Ok(Box::pin(std::future::pending()))
            }
            Event::Paused => Ok(self.report()),
            Event::Signed(signed) => {
                let signed = signed.map_err(|error| sentence(&error.to_string()))?;
                self.change(|friend| friend.claim(signed)).await?;
                Ok(self.report())
            }
            Event::Replied(None) => {
                self.change(|friend| friend.miss_reply(now)).await?;
                Ok(pause(REPORT_INTERVAL))
            }
            Event::Replied(Some(reply)) => {
                let asked = self.change(|friend| friend.receive(&reply, now)).await?;
                let Some((route, request)) = asked else { return Ok(pause(REPORT_INTERVAL)) };
                let carrier = Arc::clone(&self.carrier);
                Ok(Box::pin(async move {
                    Event::Answered(request.id, carrier.ask(route, request.body).await)
                }))
            }
            Event::Answered(id, result) => {
                self.change(|friend| friend.answer(id, result)).await?;
                Ok(pause(ANSWER_PAUSE))
            }
        }
    }

    /// Returns the operation that sends the next report. If there's no claim yet, it signs one
    /// instead, or pauses until the operator has a key.
    fn report(&self) -> Operation {
        let friend = self.saved.get();
        if let Some(report) = friend.report(self.operator.number(), &self.status.borrow()) {
            let connection = Arc::clone(&self.connection);
            return Box::pin(async move { Event::Replied(connection.ask(encode(&report)).await) });
        }

        let Some(key) = self.operator.public_key() else { return pause(REPORT_INTERVAL) };
        let claim = friend.draft_claim(&key, &mut rand::rng());
        let message = friend.invite().to_prove(&claim);
        let operator = Arc::clone(&self.operator);
        Box::pin(async move {
            Event::Signed(
                operator.prove(message).await.map(|signature| SignedClaim { claim, signature }),
            )
        })
    }

    async fn confirm(&mut self, words: &[String]) -> Result<(), UiError> {
        let are_same = self.saved.change(|friend| friend.confirm(words)).await?;
        self.publish(None);
        if are_same { Ok(()) } else { Err(Refusal::OtherWords.into()) }
    }

    async fn change<R>(&mut self, step: impl FnOnce(&mut Friend) -> R) -> Result<R, String> {
        self.saved.change(step).await.map_err(as_problem)
    }

    /// Publishes the current view. Problems on this computer take precedence over those with the
    /// owner.
    fn publish(&self, own_problem: Option<String>) {
        let mut view = self.saved.get().view(clock::now());
        let key_problem =
            self.operator.public_key().and_then(|key| self.saved.get().key_problem(&key));
        view.problem = own_problem.or(key_problem).or(view.problem);
        self.publisher.send_replace(view);
    }
}

fn pause(duration: Duration) -> Operation {
    Box::pin(async move {
        tokio::time::sleep(duration).await;
        Event::Paused
    })
}
