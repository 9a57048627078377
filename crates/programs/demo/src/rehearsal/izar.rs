//! Takes a practice run across Izar (a draft). The owner registers and splits the new keys with the
//! real commands or screens. The fork is dated an hour ahead, and is brought forward as soon as the
//! splits are ready.

use std::path::{Path, PathBuf};

use hearth_api::client::Client;
use hearth_api::commands::{ClusterRequest, StatusRequest};
use hearth_api::error::UiError;
use hearth_api::feature::Feature;
use hearth_api::key_registration::KeyStage;
use hearth_api::rehearsal::{PracticeIzar, PracticeIzarStage};
use hearth_api::view::{ClusterStage, ClusterView, NodeView};
use hearth_sim::http::SharedChain;
use hearth_text::text;
use hearth_types::{
    Epoch, ForkName, ForkSchedule, Network, ScheduledFork, ValidatorIndex, ValidatorPubkey,
};

use super::failed;
use crate::new_keys::{NewKeys, PASSWORD, has_ready_split, keystores_in, registration_in};
use crate::origin::run_blocking;
use crate::version_of;

/// The epochs between announcing a fork and its start, in which the nodes restart in turn. That's
/// also longer than a new signer sits out.
const NOTICE_EPOCHS: u64 = 8;
/// The epochs that the owner has for registering and splitting.
const EPOCHS_UNTIL_IZAR: u64 = 1_100;
/// Enough leaves for several splits, and RANDAO proofs for half a day.
const LOG_LIFETIME: u8 = 14;

pub(super) struct IzarRun {
    chain: SharedChain,
    files: PathBuf,
    validators: Vec<(ValidatorIndex, ValidatorPubkey)>,
    heze: Epoch,
    stage: PracticeIzarStage,
}

impl IzarRun {
    /// Creates a key in `files` for each active validator of the owner, and announces both forks.
    pub(super) async fn start(
        node: &mut Client,
        chain: SharedChain,
        files: &Path,
    ) -> Result<Self, UiError> {
        let view = node.status(StatusRequest {}).await?;
        let cluster = own_cluster(&view).filter(|cluster| cluster.stage == ClusterStage::Active);
        let cluster = cluster.ok_or_else(|| UiError::value_refused(text!("rehearsal.noIzar")))?;
        let details = node.cluster(ClusterRequest { cluster: Some(cluster.id) }).await?.validators;
        let staying = details.iter().filter(|validator| validator.exit_ms.is_none());
        let validators = Vec::from_iter(staying.filter_map(|it| Some((it.index?, it.pubkey))));
        if validators.is_empty() {
            return Err(UiError::value_refused(text!("rehearsal.noIzar")));
        }

        let keys = NewKeys { folder: files.to_owned(), log_lifetime: LOG_LIFETIME };
        let names = validators.clone();
        let create = move || {
            names.into_iter().try_for_each(|(index, name)| keys.create(index, name).map(drop))
        };
        run_blocking("creating keys", create).await.map_err(failed)?.map_err(failed)?;

        let heze = current_epoch(&chain).saturating_add(NOTICE_EPOCHS);
        let version = version_of(ForkName::Heze, *Network::practice().fork_version.as_bytes());
        let mut forks = chain.lock().spec().forks.forks().to_vec();
        forks.push(ScheduledFork { name: ForkName::Heze, epoch: heze, version });
        chain.lock().plan(ForkSchedule::new(forks, Epoch::FAR_FUTURE).map_err(failed)?);
        chain.schedule_izar(heze.saturating_add(EPOCHS_UNTIL_IZAR));

        Ok(Self {
            chain,
            files: files.to_owned(),
            validators,
            heze,
            stage: PracticeIzarStage::Opening,
        })
    }

    /// Moves on to the stage that the chain shows, and the owner's node if it has responded.
    pub(super) fn update(&mut self, view: Option<&NodeView>) -> PracticeIzar {
        if let Some(stage) = self.next_stage(view) {
            if stage == PracticeIzarStage::Forking {
                self.bring_fork_forward();
            }
            self.stage = stage;
        }

        PracticeIzar {
            stage: self.stage.clone(),
            keystores: keystores_in(&self.files).display().to_string(),
            password: PASSWORD.to_owned(),
        }
    }

    fn next_stage(&self, view: Option<&NodeView>) -> Option<PracticeIzarStage> {
        let now = current_epoch(&self.chain);
        let izar = self.chain.lock().spec().izar()?.epoch;
        match self.stage {
            PracticeIzarStage::Signing | PracticeIzarStage::TooLate => None,
            PracticeIzarStage::Forking if self.has_attested(izar, now) => {
                Some(PracticeIzarStage::Signing)
            }
            PracticeIzarStage::Forking => None,
            _ if izar <= now => Some(PracticeIzarStage::TooLate),
            _ if now <= self.heze => None,
            _ => self.owners_stage(view?),
        }
    }

    fn owners_stage(&self, view: &NodeView) -> Option<PracticeIzarStage> {
        let cluster = own_cluster(view)?;
        let mut are_finalized = true;
        for (index, validator) in &self.validators {
            match view.node.stake.keys.of(*validator)?.stage {
                KeyStage::Unknown => return None,
                KeyStage::None => {
                    let file = registration_in(&self.files, *index).display().to_string();
                    return Some(PracticeIzarStage::Register {
                        validator: validator.to_string(),
                        file,
                    });
                }
                KeyStage::Queued | KeyStage::InHead => are_finalized = false,
                KeyStage::Finalized => {}
            }
        }

        Some(if !are_finalized {
            PracticeIzarStage::Finalizing
        } else if self.validators.iter().all(|(index, _)| has_ready_split(cluster, *index)) {
            PracticeIzarStage::Forking
        } else {
            PracticeIzarStage::Split
        })
    }

    fn bring_fork_forward(&self) {
        let soon = current_epoch(&self.chain).saturating_add(NOTICE_EPOCHS);
        let planned = self.chain.lock().spec().bls_horizon();
        self.chain.schedule_izar(soon.min(planned));
    }

    fn has_attested(&self, from: Epoch, until: Epoch) -> bool {
        let chain = self.chain.lock();
        let mut epochs = (from.get()..=until.get()).map(Epoch::new);
        epochs
            .any(|epoch| self.validators.iter().any(|(index, _)| chain.has_attested(*index, epoch)))
    }
}

/// The owner's cluster with friends, unless they share its stake.
fn own_cluster(view: &NodeView) -> Option<&ClusterView> {
    view.clusters
        .iter()
        .rfind(|cluster| cluster.has(Feature::KeyShares) && cluster.shared.is_none())
}

fn current_epoch(chain: &SharedChain) -> Epoch {
    let chain = chain.lock();
    chain.spec().epoch_of(chain.head())
}
