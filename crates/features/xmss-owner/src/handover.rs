//! The owner's steps, in the order in which the CLI and the app take them.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use hearth_api::client::Client;
use hearth_api::error::UiError;
use hearth_api::secret::Secret;
use hearth_api::xmss_splits::{
    ChangeSplitsRequest, LifetimeChoice, PlanSplitsRequest, PlannedSplit, SplitAction, SplitPlan,
    keys_hash, offer_hash,
};
use hearth_files::write::replace_private;
use hearth_obol::cluster::long_matching_words;
use hearth_signer::keystore::Password;
use hearth_signer::splits::ShareRecipient;
use hearth_signer_process::dealer::{DealError, DealOrder, deal};
use hearth_text::text;
use hearth_types::{ClusterId, Root, ValidatorIndex, ValidatorPubkey};
use hearth_xmss::split::Lifetime;
use serde::{Deserialize, Serialize};

use crate::dealt::{Dealt, remove_folder, unwritable};
use crate::keystores::Keystores;
use crate::{ClientSurvey, OnProgress, Progress, Stage, read_splits, refused};

/// Room for a split's other files, of which the VRF cache is the largest.
const SPARE_BYTES: u64 = 16 << 20;

/// Has the hash of the last offer.
const OFFER_FILE: &str = "offer";

/// What the owner has chosen.
#[derive(Clone, Debug)]
pub struct Handover {
    pub cluster: ClusterId,
    /// Keystores, or folders with them.
    pub keystores: Vec<PathBuf>,
    /// Empty for every validator whose keystore is there.
    pub validators: Vec<ValidatorPubkey>,
    pub lifetime: LifetimeChoice,
    /// Where the dealer's output waits for the node, in a subfolder for the cluster.
    pub work: PathBuf,
    /// The `hearth` binary, which holds the keys. Without it, a thread of this process does.
    pub program: Option<PathBuf>,
}

/// What was found, for the owner to read before they go on.
#[derive(Debug, Deserialize, Serialize)]
pub struct Inspection {
    pub keystores: Vec<ChosenKeystore>,
    /// The validators with a registered key that are left out, because their keystore isn't there.
    pub missing: Vec<ValidatorIndex>,
    /// Clients whose keys Hearth can't see. Neither can it see other computers, so the owner always
    /// has to confirm that no client loads these keys.
    pub unclear: Vec<String>,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct ChosenKeystore {
    pub validator: ValidatorPubkey,
    pub index: ValidatorIndex,
    pub path: PathBuf,
}

impl Handover {
    /// Asks the node what the splits would cost.
    pub async fn plan(&self, node: &mut Client) -> Result<SplitPlan, UiError> {
        node.plan_splits(self.request()).await
    }

    /// Matches the keystores with the validators. Fails if a client loads one of their keys.
    pub fn inspect(&self, plan: &SplitPlan, clients: &ClientSurvey) -> Result<Inspection, UiError> {
        let found = Keystores::search(&self.keystores);
        let mut keystores = Vec::new();
        let mut missing = Vec::new();

        for PlannedSplit { summary, record, .. } in &plan.splits {
            let validator = summary.validator;
            let index = summary.index;
            let Some(path) = found.for_record(*record).map_err(refused)? else {
                missing.push(index);
                continue;
            };
            if let Some(finding) = clients.client_with(record.key) {
                return Err(refused(text!("xmss.owner.inClient", validator = index, finding)));
            }
            keystores.push(ChosenKeystore { validator, index, path });
        }

        let lacks_named = !self.validators.is_empty() && !missing.is_empty();
        if keystores.is_empty() || lacks_named {
            return Err(refused(match (found.problems.first(), missing.first()) {
                (_, None) => text!("xmss.owner.nothingRegistered"),
                (Some(problem), _) => problem.clone(),
                (None, Some(_)) if found.found.is_empty() => text!("xmss.owner.noKeystores"),
                (None, Some(validator)) => text!("xmss.owner.otherKeys", validator),
            }));
        }
        Ok(Inspection { keystores, missing, unclear: clients.unclear() })
    }

    /// Splits the keys for the encryption keys with this `code`, offers the splits, and uploads
    /// them. Returns the words of the offer.
    ///
    /// The operators' nodes must have their encryption keys, after a [`SplitAction::Start`].
    pub async fn split(
        &self,
        node: &mut Client,
        inspection: &Inspection,
        code: &[String],
        password: &Secret,
        on_progress: &OnProgress,
    ) -> Result<Vec<String>, UiError> {
        let shown = read_splits(node, self.cluster).await?.keys.and_then(|keys| keys.code);
        let keys = shown.ok_or_else(|| refused(text!("xmss.owner.noCode")))?.hash;
        let validators = inspection.keystores.iter().map(|keystore| keystore.validator).collect();
        let request =
            PlanSplitsRequest { validators, confirmed_keys: Some(keys), ..self.request() };
        let plan = node.plan_splits(request).await?;
        let recipients = confirmed_recipients(self.cluster, &plan.recipients, keys, code)?;

        // Shares for other encryption keys are useless, because the operators have destroyed those.
        let prefix = format!("{}-", hex::encode(keys.as_bytes()));
        let held = read_splits(node, self.cluster).await?.splits;
        for earlier in Dealt::all_in(&self.folder()) {
            let name = earlier.folder.file_name().unwrap_or_default().to_string_lossy();
            let is_held = held.iter().any(|held| held.hash == earlier.description.sha256());
            if !name.starts_with(&prefix) && !is_held {
                earlier.remove()?;
            }
        }

        let mut dealt = Vec::new();
        for keystore in &inspection.keystores {
            let planned = plan.splits.iter().find(|it| it.summary.validator == keystore.validator);
            let planned = planned.ok_or_else(|| refused(text!("xmss.owner.nothingRegistered")))?;
            let order = DealOrder {
                record: planned.record,
                context: planned.context.clone(),
                lifetime: planned.lifetime,
                recipients: recipients.clone(),
                remembered: planned.remembered.clone(),
                output: self.folder().join(format!("{prefix}{}", keystore.index)),
            };
            let needed_bytes = planned.summary.table_bytes.saturating_add(SPARE_BYTES);
            dealt.push(match Dealt::open(&order.output) {
                Ok(earlier) if self.can_reuse(&earlier, &order) => earlier,
                _ => self.deal(keystore, password, order, needed_bytes, on_progress).await?,
            });
        }

        let splits = dealt.iter().map(Dealt::for_offer).collect::<Result<_, _>>()?;
        let offer = offer_hash(dealt.iter().map(|dealt| dealt.description.sha256()));
        let path = self.folder().join(OFFER_FILE);
        replace_private(&path, offer.to_string().as_bytes()).map_err(unwritable(&path))?;
        self.change(node, SplitAction::Offer { splits }).await?;

        for dealt in dealt {
            dealt.upload(node, self.cluster, on_progress).await?;
        }
        Ok(long_matching_words(&offer).map(str::to_owned).into())
    }

    /// The words of the last offer that was made on this computer. Never show the owner the node's
    /// instead, because it could have offered other splits.
    pub fn offered_words(&self) -> Option<Vec<String>> {
        let offer: Root = fs::read_to_string(self.folder().join(OFFER_FILE)).ok()?.parse().ok()?;
        Some(long_matching_words(&offer).map(str::to_owned).into())
    }

    /// Finishes the uploads of an interrupted handover, and returns whether there were any.
    pub async fn resume(
        &self,
        node: &mut Client,
        on_progress: &OnProgress,
    ) -> Result<bool, UiError> {
        let held = read_splits(node, self.cluster).await?.splits;
        let mut unfinished = Dealt::all_in(&self.folder());
        unfinished.retain(|dealt| held.iter().any(|held| held.hash == dealt.description.sha256()));

        let was_interrupted = !unfinished.is_empty();
        for dealt in unfinished {
            dealt.upload(node, self.cluster, on_progress).await?;
        }
        Ok(was_interrupted)
    }

    /// Withdraws this node's offer, and removes the dealer's output. Its leaves stay used.
    pub async fn cancel(&self, node: &mut Client) -> Result<(), UiError> {
        self.change(node, SplitAction::Cancel).await?;
        remove_folder(&self.folder())
    }

    pub async fn change(&self, node: &mut Client, action: SplitAction) -> Result<(), UiError> {
        node.change_splits(ChangeSplitsRequest { cluster: Some(self.cluster), action }).await?;
        Ok(())
    }

    fn request(&self) -> PlanSplitsRequest {
        PlanSplitsRequest {
            cluster: Some(self.cluster),
            validators: self.validators.clone(),
            lifetime: self.lifetime,
            confirmed_keys: None,
        }
    }

    fn folder(&self) -> PathBuf {
        self.work.join(hex::encode(self.cluster.as_bytes()))
    }

    /// The usual first epoch moves with the clock, so only a chosen one has to be the same.
    fn can_reuse(&self, earlier: &Dealt, order: &DealOrder) -> bool {
        let (description, lifetime) = (&earlier.description, earlier.description.lifetime());
        let wanted = match self.lifetime.first_epoch {
            Some(_) => order.lifetime,
            None => Lifetime { first_epoch: lifetime.first_epoch, ..order.lifetime },
        };
        let overlaps = order.remembered.overlaps(description.leaves());
        *description.context() == order.context
            && description.record() == order.record
            && lifetime == wanted
            && !overlaps
    }

    async fn deal(
        &self,
        keystore: &ChosenKeystore,
        password: &Secret,
        order: DealOrder,
        needed_bytes: u64,
        on_progress: &OnProgress,
    ) -> Result<Dealt, UiError> {
        remove_folder(&order.output)?;
        let folder = self.folder();
        let free_bytes = fs::create_dir_all(&folder).and_then(|()| fs4::available_space(&folder));
        let free_bytes = free_bytes.map_err(unwritable(&folder))?;
        if free_bytes < needed_bytes {
            let megabytes = (needed_bytes - free_bytes).div_ceil(1_000_000);
            return Err(refused(text!(
                "xmss.owner.diskFull",
                megabytes,
                folder = folder.display()
            )));
        }

        let (validator, output) = (keystore.index, order.output.clone());
        let (program, path) = (self.program.clone(), keystore.path.clone());
        let (password, on_progress) = (Password::new(password.reveal()), Arc::clone(on_progress));
        let dealer = tokio::task::spawn_blocking(move || {
            let mut report = |done, total| {
                on_progress(Progress::new(Stage::Splitting, validator, done, total));
                true
            };
            report(0, 1);
            deal(program.as_deref(), &path, &password, &order, &mut report)
        });

        match dealer.await.unwrap_or_else(|error| Err(DealError::Process(error.to_string()))) {
            Ok(_) => Dealt::open(&output),
            Err(reason) => Err(refused(text!("xmss.owner.dealFailed", validator, reason))),
        }
    }
}

/// Returns the operators' encryption keys, if they're the ones whose code the owner has compared.
/// The node says that `shown` is their hash.
fn confirmed_recipients(
    cluster: ClusterId,
    recipients: &[String],
    shown: Root,
    code: &[String],
) -> Result<Vec<ShareRecipient>, UiError> {
    let keys: Result<Vec<_>, _> = recipients.iter().map(hex::decode).collect();
    let keys = keys.map_err(|_| refused(text!("xmss.deal.recipients")))?;
    let hash = keys_hash(cluster, &keys);
    if hash != shown || *code != long_matching_words(&hash) {
        return Err(refused(text!("xmss.owner.otherCode")));
    }
    Ok(keys.into_iter().map(ShareRecipient::from).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_cannot_swap_an_encryption_key_behind_the_compared_words() {
        let cluster = ClusterId::new([7; 32]);
        let (real, swapped) = ([vec![1], vec![2]], [vec![1], vec![3]]);
        let code = long_matching_words(&keys_hash(cluster, &real)).map(str::to_owned);
        let is_confirmed = |sent: &[Vec<u8>], shown: &[Vec<u8>]| {
            let sent = Vec::from_iter(sent.iter().map(hex::encode));
            confirmed_recipients(cluster, &sent, keys_hash(cluster, shown), &code).is_ok()
        };

        assert!(is_confirmed(&real, &real));
        assert!(!is_confirmed(&swapped, &real));
        assert!(!is_confirmed(&swapped, &swapped));
    }
}
