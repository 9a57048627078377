//! The thread that runs a task: its resources, its progress reports, and the chain queries that all
//! tasks share.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use hearth_api::error::{ErrorCode, UiError};
use hearth_api::ssv::{SsvFailure, SsvStep, SsvTask};
use hearth_ssv::OperatorId;
use hearth_ssv_dkg_client::Carriers;
use hearth_text::text;
use hearth_types::{ForkVersion, SsvNetwork};

use super::failure::Failure;
use super::{Done, Resources, State, kind_of, lock};
use crate::commands::{ChainSource, check_client};

pub(super) struct Worker {
    pub(super) resources: Resources,
    /// The network's genesis fork version.
    pub(super) genesis: ForkVersion,
    pub(super) network: SsvNetwork,
    /// Deliver key ceremony requests to the operators that have no server.
    pub(super) carriers: Carriers,
    state: Arc<Mutex<State>>,
    stop: Arc<AtomicBool>,
}

impl Worker {
    pub(super) fn new(
        resources: Resources,
        genesis: ForkVersion,
        network: SsvNetwork,
        state: Arc<Mutex<State>>,
        stop: Arc<AtomicBool>,
    ) -> Self {
        Self { resources, genesis, network, carriers: Carriers::new(), state, stop }
    }

    /// Runs a task, and stores its result. If the task fails after it was asked to stop, no failure
    /// is stored.
    pub(super) fn run(&self, task: SsvTask) {
        let kind = kind_of(&task);
        let outcome = catch_unwind(AssertUnwindSafe(|| self.perform(task)));
        let outcome =
            outcome.unwrap_or_else(|_| Err(UiError::new(ErrorCode::Internal, None).into()));

        let mut state = lock(&self.state);
        state.reply.running = None;
        match outcome {
            Ok(done) => state.finish(done),
            Err(_) if self.stop.load(Ordering::Relaxed) => {}
            Err(Failure { error, retry_ms }) => {
                tracing::info!(reason = error.message, "task for SSV Network failed");
                state.reply.failed = Some(SsvFailure { task: kind, error, retry_ms });
            }
        }
    }

    fn perform(&self, task: SsvTask) -> Result<Done, Failure> {
        Ok(match task {
            SsvTask::Operators { numbers, known } => {
                Done::Operators(self.find_operators(&numbers, &known)?)
            }
            SsvTask::LoadDirectory => self.load_directory().map(|()| Done::Directory)?,
            SsvTask::Suggest { seats, numbers, known } => {
                Done::Operators(self.suggest(seats, &numbers, &known)?)
            }
            SsvTask::Create { registration, ceremony } => {
                Done::Made(self.create(&registration, &ceremony)?)
            }
            SsvTask::Split { registration, keys } => Done::Made(self.split(&registration, &keys)?),
            SsvTask::Check { file, coverage } => Done::Checked(self.check(&file, coverage)?),
            SsvTask::Watch { subject } => Done::Watched(self.watch(&subject)?),
            SsvTask::Prepare { subject, operators, change, preview } => {
                Done::Prepared(self.prepare(&subject, &operators, &change, preview)?)
            }
        })
    }

    /// Shows `step` as the current step right away, and returns a callback for its progress. The
    /// callback returns whether to continue.
    pub(super) fn progress(&self, step: SsvStep) -> impl FnMut(u64, u64) -> bool + Send {
        let state = Arc::clone(&self.state);
        let stop = Arc::clone(&self.stop);
        let report = move |done: u64, total: u64| {
            if let Some(running) = &mut lock(&state).reply.running {
                running.step = step;
                running.done = done;
                running.total = total;
            }
            !stop.load(Ordering::Relaxed)
        };
        let _begun = report(0, 0);
        report
    }

    /// URL of the execution client, if the node has one. Fails if it follows another chain.
    pub(super) fn client(&self) -> Result<Option<String>, Failure> {
        let client = self.resources.settings.execution_client();
        if let Some(url) = &client {
            check_client(url, self.network)?;
        }
        Ok(client)
    }

    /// Like [`Self::client`], but also fails if the node has no execution client.
    pub(super) fn needed_client(&self) -> Result<String, Failure> {
        let client = self.client()?;
        client.ok_or_else(|| {
            let message = text!("ssv.noClient.message");
            let remedy = text!("ssv.noClient.remedy");
            UiError { message, remedy, ..UiError::new(ErrorCode::NotReady, None) }.into()
        })
    }

    pub(super) fn source<'a>(&'a self, client: &'a str) -> ChainSource<'a> {
        ChainSource {
            execution_client: client,
            installation: &self.resources.installation,
            private: Some(self.network),
        }
    }
}

/// Converts operator IDs to plain numbers for a reply.
pub(super) fn numbers(operators: &[OperatorId]) -> Vec<u64> {
    operators.iter().map(|operator| operator.get()).collect()
}

/// Converts a list's length for a reply, saturating at `u32::MAX`.
pub(super) fn count(size: usize) -> u32 {
    u32::try_from(size).unwrap_or(u32::MAX)
}
