//! Validator API for tests, without a beacon node and an event loop.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::{Bytes, to_bytes};
use axum::extract::State;
use axum::response::IntoResponse;
use hearth_crypto::SecretKey;
use hearth_duties::DutyMessage;
use hearth_obol_duties::{Cluster, ClusterValidator, Input};
use hearth_types::{
    ChainSpec, Duty, DutyKind, Epoch, ForkName, ForkSchedule, ForkVersion, NonSlashableMessage,
    Preset, Root, ScheduledFork, SignatureBytes, Slot, Threshold, ValidatorPubkey,
};
use tokio::sync::mpsc;

use super::ClientHandle;
use crate::task_result::TaskResult;

pub(super) const SLOT: Slot = Slot::new(77);
/// Slots last an hour, so that the current slot doesn't change during a test.
const SLOT_MS: u64 = 3_600_000;

/// A validator API whose current slot is [`SLOT`].
pub(super) struct Api {
    pub(super) handle: ClientHandle,
    /// Receives what the API sends to the event loop.
    driver: mpsc::Receiver<TaskResult>,
    /// The validator client's key. It serves as both the validator's key and every key share.
    pub(super) key: SecretKey,
}

impl Api {
    pub(super) fn new() -> Self {
        let fork =
            |name| ScheduledFork { name, epoch: Epoch::new(0), version: ForkVersion::new([7; 4]) };
        let forks = ForkSchedule::new(
            vec![fork(ForkName::Phase0), fork(ForkName::Gloas)],
            Epoch::FAR_FUTURE,
        )
        .unwrap();
        let genesis = hearth_home::clock::now().saturating_sub(SLOT.get() * SLOT_MS);
        let spec = ChainSpec::new(genesis, Root::new([7; 32]), SLOT_MS, 8, forks)
            .unwrap()
            .with_preset(Preset::MINIMAL);

        let key = SecretKey::from_bytes(&[9; 32]).unwrap();
        let keys = ClusterValidator::new(key.public_key(), vec![key.public_key(); 4]);
        let validators =
            BTreeMap::from([(ValidatorPubkey::new(key.public_key().to_bytes()), keys)]);
        let cluster = Cluster {
            me: hearth_testkit::operator(0),
            operators: 4,
            threshold: Threshold::new(3, 4).unwrap(),
            validators,
        };

        let (sender, driver) = mpsc::channel(16);
        let nodes = Arc::new(hearth_beacon::fuzz::no_nodes(spec.clone()));
        Self { handle: ClientHandle::new(&cluster, nodes, Arc::new(spec), sender), driver, key }
    }

    pub(super) fn state(&self) -> State<ClientHandle> {
        State(self.handle.clone())
    }

    pub(super) fn pubkey(&self) -> ValidatorPubkey {
        ValidatorPubkey::new(self.key.public_key().to_bytes())
    }

    /// Requests a signature, as the node would. Returns 1 if the client has already sent it, and
    /// otherwise 0.
    pub(super) fn want(&self, kind: DutyKind, message: DutyMessage) -> usize {
        self.handle
            .request_signatures(Duty { slot: SLOT, kind }, vec![(self.pubkey(), message, Ok(()))])
            .len()
    }

    pub(super) fn sign(&self, message: NonSlashableMessage) -> SignatureBytes {
        self.key.sign(&message.signing_root(&self.handle.0.spec).unwrap()).to_bytes()
    }

    /// Kinds of the duties whose signatures have reached the event loop since the last call.
    pub(super) fn signed(&mut self) -> Vec<DutyKind> {
        let kind = |result| match result {
            TaskResult::Input(Input::SignedByClient(duty, _)) => Some(duty.kind),
            _ => None,
        };
        std::iter::from_fn(|| self.driver.try_recv().ok()).filter_map(kind).collect()
    }
}

pub(super) async fn body(response: impl IntoResponse) -> (u16, Bytes) {
    let response = response.into_response();
    (response.status().as_u16(), to_bytes(response.into_body(), usize::MAX).await.unwrap())
}
