//! Takes the demo's cluster across Izar (a draft). The chain starts on Heze, with the new keys
//! registered. The first operator then splits them through its node, as an owner does, and the
//! others accept.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::error::UiError;
use hearth_api::key_registration::KeyStage;
use hearth_api::message::Role;
use hearth_api::view::NodeView;
use hearth_api::xmss_splits::{LifetimeChoice, MAX_OFFERED_SPLITS, SplitAction};
use hearth_crypto::PublicKey;
use hearth_sim::http::SharedChain;
use hearth_types::{ClusterId, Epoch, Slot, ValidatorIndex, ValidatorPubkey};
use hearth_xmss::KeyRecord;
use hearth_xmss::split::Lifetime;
use hearth_xmss_owner::{ClientSurvey, Handover, OnProgress};
use tokio::sync::watch;
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use crate::new_keys::{NewKeys, PASSWORD, accept_offers, has_ready_split, keystores_in};
use crate::operator::node_folder;
use crate::origin::run_blocking;
use crate::{DemoError, LAST_CALL_SLOTS, Options, system_error};

/// How many slots follow the fork if the options name no end. Each costs 32 kB of table.
const DEFAULT_SLOTS: u64 = 200;
/// The most that fit into a key which is created in a second.
const MAX_SLOTS: u64 = 1_000;
/// The slots in which the nodes find the registrations, and exchange their keys and the tables.
const HANDOVER_SLOTS: u64 = 5;
/// The time for splitting and checking one validator's key, on top of that.
const HANDOVER_MS_PER_VALIDATOR: u64 = 2_000;
/// The epochs that a new signer sits out, counting the one in which it accepts its share.
const SIT_OUT_EPOCHS: u64 = 3;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// How far the handover of the new keys has come.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub enum HandoverStage {
    #[default]
    Registered,
    Splitting,
    Delivering,
    Ready,
}

impl fmt::Display for HandoverStage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Registered => "The nodes are reading the registered keys.",
            Self::Splitting => "Operator 1 is splitting the new keys.",
            Self::Delivering => "The operators are checking their splits.",
            Self::Ready => "The splits are ready.",
        })
    }
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct HandoverProgress {
    pub stage: HandoverStage,
    /// Why the last attempt at this stage has failed. It's repeated.
    pub problem: Option<String>,
}

/// The new keys, before the chain has started.
pub(crate) struct IzarKeys {
    records: Vec<KeyRecord>,
    /// The slots from the fork on that the demo judges.
    slots: u64,
    lifetime: Lifetime,
}

/// A handover in progress. Dropping it stops the work.
pub(crate) struct Crossing {
    pub(crate) first_slot: Slot,
    /// The last slot that the splits are made for.
    pub(crate) last_slot: Slot,
    pub(crate) progress: watch::Receiver<HandoverProgress>,
    _task: AbortOnDropHandle<()>,
}

/// Refuses the options with which a cluster can't cross Izar.
pub(crate) fn check_options(options: &Options) -> Result<(), DemoError> {
    let reason = if options.ssv {
        "an SSV cluster has no duties after Izar".to_owned()
    } else if !(4..=7).contains(&options.operators) {
        "a cluster needs 4 to 7 operators for Izar".to_owned()
    } else if options.attacker.is_some() {
        "all operators have to accept the keys for Izar, so none can be an attacker".to_owned()
    } else if usize::from(options.validators) > MAX_OFFERED_SPLITS {
        format!("the demo takes at most {MAX_OFFERED_SPLITS} validators across Izar")
    } else if options.slots.is_some_and(|slots| slots > MAX_SLOTS) {
        format!("the demo's keys for Izar last for at most {MAX_SLOTS} slots")
    } else {
        return Ok(());
    };
    Err(DemoError::Senseless(reason))
}

/// The earliest epoch for the fork that leaves time for the handover. A computer on which the nodes
/// took `startup_ms` to start gets that much more.
pub(crate) fn fork_epoch(options: &Options, startup_ms: u64) -> Epoch {
    let work_ms = startup_ms + HANDOVER_MS_PER_VALIDATOR * u64::from(options.validators);
    let slots = HANDOVER_SLOTS + work_ms.div_ceil(options.slot_ms);
    Epoch::new(slots / options.slots_per_epoch + SIT_OUT_EPOCHS)
}

impl IzarKeys {
    /// Creates the smallest keys that last until the end of the demo.
    pub(crate) async fn create(
        options: &Options,
        group_keys: &[PublicKey],
    ) -> Result<Self, DemoError> {
        let slots = options.slots.unwrap_or(DEFAULT_SLOTS);
        // The nodes sign preferences an epoch ahead.
        let epochs = (slots + LAST_CALL_SLOTS).div_ceil(options.slots_per_epoch) + 1;
        let lifetime = Lifetime {
            first_epoch: Epoch::new(0),
            epochs: epochs as u32,
            period: 1,
            slots_per_epoch: options.slots_per_epoch as u32,
        };
        let leaves = lifetime.leaves().map_err(|error| DemoError::Senseless(error.to_string()))?;

        // The split takes its leaves from the upper half. The RANDAO proofs have to cover the slots
        // before the fork too.
        let log_lifetime = (2 * leaves).next_power_of_two().ilog2().max(10) as u8;
        let keys = NewKeys { folder: options.folder.clone(), log_lifetime };

        let names =
            Vec::from_iter(group_keys.iter().map(|key| ValidatorPubkey::new(key.to_bytes())));
        let create = move || {
            let validators = (0..).map(ValidatorIndex::new).zip(names);
            validators.map(|(index, name)| keys.create(index, name)).collect::<Result<_, _>>()
        };
        let records = run_blocking("creating keys", create).await?;
        Ok(Self { records: records.map_err(system_error("creating keys"))?, slots, lifetime })
    }

    /// Schedules the fork, registers the keys, and starts the handover.
    pub(crate) fn start(self, options: &Options, chain: &SharedChain, fork: Epoch) -> Crossing {
        chain.schedule_izar(fork);
        let validators = Vec::from_iter(chain.lock().validators());
        for (index, record) in validators.iter().zip(self.records) {
            chain.register_key_at_genesis(*index, record);
        }

        let (sender, progress) = watch::channel(HandoverProgress::default());
        let operators = Operators {
            folder: options.folder.clone(),
            program: options.program.clone(),
            count: options.operators,
            validators,
            lifetime: LifetimeChoice {
                first_epoch: Some(fork.get()),
                epochs: Some(self.lifetime.epochs),
                period: Some(self.lifetime.period),
            },
            progress: sender,
        };
        let task = tokio::spawn(async move {
            tokio::join!(Box::pin(operators.hand_over()), Box::pin(operators.accept()));
        });

        let first_slot = chain.lock().spec().first_slot(fork);
        let last_slot = first_slot.saturating_add(self.slots.saturating_sub(1));
        Crossing { first_slot, last_slot, progress, _task: AbortOnDropHandle::new(task) }
    }
}

/// Plays the people at the nodes. The user may stop a node at any time, so each step is retried.
struct Operators {
    folder: PathBuf,
    program: PathBuf,
    count: u8,
    validators: Vec<ValidatorIndex>,
    lifetime: LifetimeChoice,
    progress: watch::Sender<HandoverProgress>,
}

impl Operators {
    /// The owner's part, until its node has the splits.
    async fn hand_over(&self) {
        loop {
            match self.take_owners_step().await {
                Ok(true) => return self.reach(HandoverStage::Delivering),
                Ok(false) => {}
                Err(error) => self.report(&error),
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns whether that was the last step.
    async fn take_owners_step(&self) -> Result<bool, UiError> {
        let (mut node, view) = read_node(&self.folder, 1).await?;
        let keys = view.node.stake.keys.validators.iter();
        let finalized = keys.filter(|key| key.stage == KeyStage::Finalized).count();
        let Some(cluster) = view.clusters.first() else { return Ok(false) };
        if finalized < self.validators.len() {
            return Ok(false);
        }

        self.reach(HandoverStage::Splitting);
        let handover = self.handover(cluster.id);
        let silent: OnProgress = Arc::new(|_| {});
        let splits = cluster.splits.as_deref().cloned().unwrap_or_default();
        if !splits.splits.is_empty() {
            return handover.resume(&mut node, &silent).await.map(|_| true);
        }

        let Some(keys) = splits.keys else {
            return handover.change(&mut node, SplitAction::Start).await.map(|()| false);
        };
        let Some(code) = keys.code else { return Ok(false) };

        // These keys were just made, so no validator client can have them.
        let found = handover.inspect(&handover.plan(&mut node).await?, &ClientSurvey::default())?;
        handover.split(&mut node, &found, &code.words, &PASSWORD.into(), &silent).await?;
        Ok(true)
    }

    fn handover(&self, cluster: ClusterId) -> Handover {
        Handover {
            cluster,
            keystores: vec![keystores_in(&self.folder)],
            validators: Vec::new(),
            lifetime: self.lifetime,
            work: self.folder.join("dealt-splits"),
            program: Some(self.program.clone()),
        }
    }

    /// The other operators' part, until the splits are ready on every node.
    async fn accept(&self) {
        let mut waiting = Vec::from_iter(1..=self.count);
        while !waiting.is_empty() {
            sleep(POLL_INTERVAL).await;
            if self.progress.borrow().stage == HandoverStage::Registered {
                continue;
            }

            for number in waiting.clone() {
                match self.take_operators_step(number).await {
                    Ok(true) => waiting.retain(|other| *other != number),
                    Ok(false) => {}
                    Err(error) => self.report(&error),
                }
            }
        }
        self.reach(HandoverStage::Ready);
    }

    /// Returns whether this operator's splits are ready.
    async fn take_operators_step(&self, number: u8) -> Result<bool, UiError> {
        let (mut node, view) = read_node(&self.folder, number).await?;
        let Some(cluster) = view.clusters.first() else { return Ok(false) };
        accept_offers(&mut node, cluster).await?;
        Ok(self.validators.iter().all(|validator| has_ready_split(cluster, *validator)))
    }

    fn reach(&self, stage: HandoverStage) {
        if self.progress.borrow().stage < stage {
            self.progress.send_replace(HandoverProgress { stage, problem: None });
        }
    }

    fn report(&self, error: &UiError) {
        let reason = error.details.as_ref().unwrap_or(&error.remedy);
        let problem = Some(format!("{} {reason}", error.message));
        if self.progress.borrow().problem != problem {
            self.progress.send_modify(|progress| progress.problem = problem);
        }
    }
}

async fn read_node(folder: &Path, number: u8) -> Result<(Client, NodeView), UiError> {
    let mut node = Client::connect(&node_folder(folder, number), Role::Window).await?;
    let view = node.status(StatusRequest {}).await?;
    Ok((node, view))
}
