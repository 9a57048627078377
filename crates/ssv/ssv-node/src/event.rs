//! The events that an SSV operator's event loop handles, and the queue that delivers them. Most
//! come from gossip, the beacon nodes, or the *registry* (our copy of SSV's contract state).

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use hearth_api::ssv_operator::OperatorTerms;
use hearth_beacon::BlockReadResponse;
use hearth_runtime::DriverError;
use hearth_ssv_duties::{Input, VerifiedMessage};

use crate::operator::{Operator, RegistryStatus, Roster};
use crate::own_part::Liquidated;

/// How many bytes of gossip messages may be queued before further ones are dropped.
const MAX_WAITING_BYTES: usize = 32 << 20;

pub(crate) enum Event {
    /// An input for the duty workflow.
    Input(Input),
    /// The operator's committees and key shares, according to the registry.
    Roster(Roster),
    /// How many validators list this operator in the registry, but were left out of its roster.
    NotInRoster(usize),
    /// The operator's validators whose owners have been liquidated.
    Liquidated(Liquidated),
    /// Whether the registry is up to date.
    RegistryStatus(RegistryStatus),
    /// The operator's fee and earnings.
    Terms(OperatorTerms),
    /// Our validators' attestations that were found in blocks, and the epochs in which they didn't
    /// attest.
    Blocks(BlockReadResponse),
    /// A command from the user, to run on the event loop's thread.
    Command(Box<dyn FnOnce(&mut Operator) + Send>),
    /// Ends the loop, because the node is stopping (`Ok`) or a component has failed.
    End(Result<(), DriverError>),
}

/// Sends events to the event loop. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Events {
    sender: mpsc::Sender<Event>,
    waiting_bytes: Arc<AtomicUsize>,
}

/// The event loop's end of the queue. It gives the events in the order of their arrival.
pub(crate) struct Queue {
    receiver: mpsc::Receiver<Event>,
    waiting_bytes: Arc<AtomicUsize>,
}

pub(crate) fn queue() -> (Events, Queue) {
    let (sender, receiver) = mpsc::channel();
    let waiting_bytes = Arc::default();
    (
        Events { sender, waiting_bytes: Arc::clone(&waiting_bytes) },
        Queue { receiver, waiting_bytes },
    )
}

impl Events {
    /// Queues an event without blocking. The event is dropped if the loop has ended.
    pub(crate) fn send(&self, event: Event) {
        let _has_ended = self.sender.send(event);
    }

    /// Queues a gossip message, or drops it if too many bytes of gossip are already waiting.
    pub(crate) fn try_send_gossip(&self, message: VerifiedMessage) {
        if self.waiting_bytes.load(Ordering::Relaxed) < MAX_WAITING_BYTES {
            self.waiting_bytes.fetch_add(message.size(), Ordering::Relaxed);
            self.send(Event::Input(Input::Received(message)));
        }
    }
}

impl Queue {
    /// Waits for the next event. Returns `None` if none arrives within `timeout`.
    pub(crate) fn next(&self, timeout: Duration) -> Option<Event> {
        let event = self.receiver.recv_timeout(timeout).ok()?;
        if let Event::Input(Input::Received(message)) = &event {
            self.waiting_bytes.fetch_sub(message.size(), Ordering::Relaxed);
        }
        Some(event)
    }
}
