//! Entry points for `hearth-fuzz` to this crate's parsers of foreign data. No released program
//! calls them.

use std::collections::BTreeMap;
use std::sync::Arc;

use hearth_crypto::SecretKey;
use hearth_duties::ValidatorRecord;
use hearth_obol_duties::{Cluster, ClusterValidator};
use hearth_runtime::http_server::answer_all;
use hearth_types::{
    ChainSpec, Epoch, ForkName, ForkSchedule, ForkVersion, OperatorIndex, Root, ScheduledFork,
    Threshold, UnixMillis, ValidatorIndex, ValidatorPubkey,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex, split};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc;

use crate::task_result::TaskResult;
use crate::validator_api::ClientHandle;

/// Validator API of a cluster with one validator, without network, consensus and beacon nodes.
pub struct ValidatorApi {
    runtime: Runtime,
    handle: ClientHandle,
    _driver: mpsc::Receiver<TaskResult>,
}

impl ValidatorApi {
    /// `None`: the system provides no runtime.
    pub fn new() -> Option<Self> {
        let fork = ScheduledFork {
            name: ForkName::Fulu,
            epoch: Epoch::new(0),
            version: ForkVersion::new([6; 4]),
        };
        let forks = ForkSchedule::new(vec![fork], Epoch::FAR_FUTURE).ok()?;
        // Slots of 1 ms end each wait for the operators at once.
        let spec = ChainSpec::new(UnixMillis::new(0), Root::new([7; 32]), 1, 32, forks).ok()?;
        let key = SecretKey::from_bytes(&[9; 32]).ok()?.public_key();
        let pubkey = ValidatorPubkey::new(key.to_bytes());
        let cluster = Cluster {
            me: OperatorIndex::new(0)?,
            operators: 4,
            threshold: Threshold::new(3, 4).ok()?,
            validators: BTreeMap::from([(pubkey, ClusterValidator::new(key, vec![key; 4]))]),
        };
        let runtime = Builder::new_current_thread().enable_all().build().ok()?;
        let (driver, _driver) = mpsc::channel(1_000);
        let nodes = Arc::new(hearth_beacon::fuzz::no_nodes(spec.clone()));
        let handle = ClientHandle::new(&cluster, nodes, Arc::new(spec), driver);
        let active = true;
        let slashed = false;
        let index = ValidatorIndex::new(7);
        handle.set_validators(&[ValidatorRecord {
            pubkey,
            index,
            active,
            slashed,
            pending_activation: None,
            exit_epoch: None,
            paid_out: false,
        }]);
        Some(Self { runtime, handle, _driver })
    }

    /// Sends the bytes over one connection and returns the complete response.
    pub fn answer(&self, requests: &[u8]) -> Vec<u8> {
        let (near, far) = duplex(1 << 16);
        let (mut read, mut write) = split(far);
        let mut answers = Vec::new();
        let ask = async {
            // The server may have closed the connection.
            let _unread = write.write_all(requests).await;
            let _unread = write.shutdown().await;
        };
        let serve = answer_all(near, self.handle.router());
        let _all_read = self
            .runtime
            .block_on(async { tokio::join!(serve, ask, read.read_to_end(&mut answers)) });
        answers
    }
}
