//! Runs the [`Operator`] with the real clock, beacon nodes and gossip network. The loop blocks, so
//! it has a thread of its own.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hearth_beacon::{BeaconNodes, BlockReadRequest};
use hearth_home::{RollbackMarkerFile, clock};
use hearth_monitor::status::ClusterEvent;
use hearth_runtime::{DriverError, LoopMonitor, TaskMonitor};
use hearth_ssv::OperatorId;
use hearth_ssv_duties::wire::{Encode, SignedSsvMessage};
use hearth_ssv_duties::{Committee, CommitteeId, Input, Output};
use hearth_ssv_gossip::{Gossip, Subnets};
use hearth_types::{ChainSpec, Epoch, Slot, UnixMillis, ValidatorPubkey};
use tokio::runtime::Handle;
use tokio::sync::watch;

use crate::event::{Event, Events, Queue};
use crate::home_seat::Listing;
use crate::operator::{Environment, Operator};
use crate::status_reporter::StatusReporter;

/// The loop wakes at least this often, so that it notices a change in the clock or the peers.
const MAX_EVENT_WAIT: Duration = Duration::from_secs(1);

/// Connects a running operator to the outside world, as its [`Environment`].
pub(crate) struct EventLoop {
    pub(crate) spec: Arc<ChainSpec>,
    /// Records how far the signing history has come, so that the next start can detect a rollback.
    pub(crate) marker: RollbackMarkerFile,
    pub(crate) gossip: Gossip,
    pub(crate) beacon: Arc<BeaconNodes>,
    /// The node's async runtime, for requests to the beacon nodes.
    pub(crate) runtime: Handle,
    /// Stops the operator if a task that reads blocks fails without sending its response.
    pub(crate) task_monitor: TaskMonitor,
    pub(crate) events: Events,
    pub(crate) status: StatusReporter,
    /// Publishes the operator's id to the key ceremony server, once the registry has it.
    pub(crate) operator_id: watch::Sender<Option<OperatorId>>,
    /// Publishes the operator's entry in SSV's registry to [`crate::HomeSeat`].
    pub(crate) listing: watch::Sender<Listing>,
}

impl EventLoop {
    /// Runs until the node stops or a component fails, and then closes the signing history.
    /// `watchdog` is told of each iteration, so that a node whose loop hangs is restarted.
    pub(crate) fn run(
        mut self,
        mut operator: Operator,
        queue: &Queue,
        watchdog: &LoopMonitor,
    ) -> Result<(), DriverError> {
        let outcome = self.serve(&mut operator, queue, watchdog);
        operator.close();
        outcome
    }

    fn serve(
        &mut self,
        operator: &mut Operator,
        queue: &Queue,
        watchdog: &LoopMonitor,
    ) -> Result<(), DriverError> {
        let mut peers = self.gossip.status();
        // The operator's state only changes in `refresh_conditions`, which counts its full runs.
        // This is the count that the status view last showed. `None` forces an update.
        let mut shown_refresh = None;

        loop {
            watchdog.beat();
            match next_event(operator, queue) {
                Event::Input(input) => operator.step(input, self)?,
                Event::Roster(roster) => {
                    self.operator_id.send_replace(roster.me.map(|(number, _)| number));
                    self.status.set_accounts(&roster);
                    operator.set_roster(roster, self)?;
                }
                Event::NotInRoster(validators) => {
                    self.status.not_in_roster = validators;
                    shown_refresh = None;
                }
                Event::Liquidated(liquidated) => self.status.liquidated = liquidated,
                Event::RegistryStatus(status) => operator.set_registry_status(status, self)?,
                Event::Terms(terms) => {
                    self.status.terms = Some(terms);
                    shown_refresh = None;
                }
                Event::Blocks(response) => operator.on_blocks_response(response, self)?,
                Event::Command(command) => command(operator),
                Event::End(outcome) => {
                    return outcome.and_then(|()| operator.step(Input::Stopping, self));
                }
            }

            let conditions = operator.conditions();
            let peers_changed = peers.has_changed().map_err(|_| DriverError::Network)?;
            if shown_refresh != Some(conditions.refresh_count) || peers_changed {
                shown_refresh = Some(conditions.refresh_count);
                let peers = peers.borrow_and_update().clone();
                self.listing.send_replace(Listing::from_conditions(conditions));
                self.status.refresh(operator, &peers);
            }
        }
    }
}

/// Waits for the next event, or returns a tick if none comes in time.
fn next_event(operator: &Operator, queue: &Queue) -> Event {
    // Deadlines come first, however long the queue is.
    let until_tick_ms = operator.next_tick().millis_since(clock::now());
    if until_tick_ms == 0 {
        return Event::Input(Input::Tick);
    }

    let timeout = Duration::from_millis(until_tick_ms).min(MAX_EVENT_WAIT);
    queue.next(timeout).unwrap_or(Event::Input(Input::Tick))
}

impl Environment for EventLoop {
    fn now(&self) -> UnixMillis {
        clock::now()
    }

    fn head(&self) -> Slot {
        let statuses = self.beacon.status();
        let statuses = statuses.borrow();
        let heads = statuses
            .iter()
            .filter(|status| status.network_ok)
            .filter_map(|status| status.head_slot);
        newest_head(heads, self.spec.slot_at(clock::now()).unwrap_or_default())
    }

    fn hears(&self) -> bool {
        self.gossip.status().borrow().reached != Subnets::default()
    }

    fn claim(&mut self, validators: BTreeSet<ValidatorPubkey>) -> BTreeSet<ValidatorPubkey> {
        self.status.host().claim(validators)
    }

    fn set_committees(&mut self, committees: &[Committee]) {
        self.status.set_committees(committees);
        self.gossip
            .subscribe(committees.iter().map(|committee| committee.seats.id().subnet()).collect());
    }

    fn has_signed(&mut self, target: Epoch) {
        self.marker.record_signed(target);
    }

    fn read_blocks(&mut self, request: BlockReadRequest) {
        let beacon = Arc::clone(&self.beacon);
        let events = self.events.clone();
        let read = async move {
            events.send(Event::Blocks(beacon.read_recent_attestations(request).await))
        };
        let _in_runtime = self.runtime.enter();
        self.task_monitor.spawn_finite("the reading of blocks", read);
    }

    fn publish(&mut self, committee: CommitteeId, message: &SignedSsvMessage) {
        self.gossip.publish(committee.subnet(), message.as_ssz_bytes());
    }

    fn perform(&mut self, committee: CommitteeId, output: &Output) -> Option<Input> {
        match output {
            Output::BeaconRequest(run, request) => {
                let beacon = Arc::clone(&self.beacon);
                let events = self.events.clone();
                let run = *run;
                let request = request.clone();
                self.runtime.spawn(async move {
                    let response = beacon.answer(request, clock::now()).await;
                    events.send(Event::Input(Input::BeaconResponse(committee, run, response)));
                });
            }
            Output::Report(report) => {
                self.status.send(committee, ClusterEvent::Duty(report.clone()))
            }
            Output::Validators(records) => {
                self.status.send(committee, ClusterEvent::Validators(records.clone()))
            }
            &Output::NextDuties([duty, block]) => {
                self.status.send(committee, ClusterEvent::Next { duty, block })
            }
            Output::Absent(operators) => self.status.set_absent(committee, operators.clone()),
            Output::UnexpectedFeeRecipient(slot, pays) => {
                tracing::warn!(%slot, %pays, "agreed block pays another fee recipient")
            }
            // The operator handles these itself.
            Output::Sign(_)
            | Output::Send(_)
            | Output::Publish(_)
            | Output::Decided(_)
            | Output::SignedByQuorum(..)
            | Output::Stalled(..)
            | Output::DuplicateNode => {}
        }
        None
    }
}

/// The newest head that isn't in the future. A future head only counts if all of them are, so that
/// one faulty beacon node can't make our clock look wrong.
fn newest_head(heads: impl Iterator<Item = Slot>, now: Slot) -> Slot {
    heads.max_by_key(|head| (*head <= now, *head)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn head_in_the_future_counts_only_if_all_beacon_nodes_have_one() {
        let newest =
            |heads: [u64; 3]| newest_head(heads.into_iter().map(Slot::new), Slot::new(100)).get();
        assert_eq!([[98, 9_000, 99], [8_999, 9_000, 9_000]].map(newest), [99, 9_000]);
    }
}
