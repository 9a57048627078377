//! Tells the owner's dealer what to split, for whom and for how long.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join_all;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::key_registration::RegisteredKey;
use hearth_api::xmss_splits::{
    LifetimeChoice, MAX_OFFERED_SPLITS, PlanSplitsRequest, PlannedSplit, SplitPlan, keys_hash,
};
use hearth_home::clock;
use hearth_obol::wire::splits::SplitRequest;
use hearth_status::SplitEligibility;
use hearth_text::text;
use hearth_types::{Epoch, Gwei, OperatorIndex, Root, ValidatorIndex, ValidatorPubkey, XmssPubkey};
use hearth_xmss::split::Lifetime;
use hearth_xmss::{KeyRecord, UsedLeaves};

use super::Delivery;
use super::checks::Chain;
use super::handover::{VRF_CACHE_BYTES, no_answer};
use super::show::summary;

/// The stakes are read this far back, because the latest slots may have no state yet.
const STAKE_AGE_SLOTS: u64 = 4;
const SAMPLED_VALIDATORS: usize = 512;

/// What decides how often a validator proposes.
#[derive(Default)]
struct Stakes {
    balances: BTreeMap<ValidatorIndex, Gwei>,
    total: Gwei,
}

impl Stakes {
    fn estimate(
        balances: BTreeMap<ValidatorIndex, Gwei>,
        sample: &[ValidatorIndex],
        attesters: u64,
    ) -> Self {
        let sampled = sample.iter().filter_map(|index| balances.get(index));
        let sum = sampled.map(|balance| balance.get()).fold(0, u64::saturating_add);
        let average = sum.checked_div(sample.len() as u64).unwrap_or_default();
        Self { total: Gwei::new(average.saturating_mul(attesters)), balances }
    }
}

impl Delivery {
    pub async fn plan(&self, request: PlanSplitsRequest) -> Result<SplitPlan, UiError> {
        let PlanSplitsRequest { validators, lifetime: choice, confirmed_keys, .. } = request;
        let members = &self.node.members;
        self.check_operators()?;
        let izar = self.node.spec.izar().ok_or_else(|| refused(text!("splits.noDate")))?.epoch;
        let is_private_network = self.node.public_network.is_none();
        if !is_private_network && choice != LifetimeChoice::default() {
            return Err(refused(text!("splits.publicLifetime")));
        }

        let registered = self.registered_keys(&validators)?;
        let chain = self.chain().await?;
        let choice = if self.node.is_practice { for_practice(choice, chain.now) } else { choice };
        let indices = Vec::from_iter(registered.values().map(|key| key.index));
        let stakes = match choice.period {
            Some(_) => Stakes::default(),
            None => Box::pin(self.read_stakes(&indices)).await?,
        };

        let keys = Vec::from_iter(registered.values().map(|registered| registered.key));
        let mut remembered = self.used_leaves(keys.clone()).await?;
        let mut recipients = Vec::new();
        if let Some(confirmed) = confirmed_keys {
            let asked = members.peers().map(|peer| self.remembered_by(peer, &keys));
            for theirs in try_join_all(asked).await? {
                remembered.iter_mut().zip(&theirs).for_each(|(all, used)| all.merge(used));
            }
            recipients = self.confirmed_recipients(confirmed)?;
        }

        let mut splits = Vec::new();
        for ((validator, registered), remembered) in registered.iter().zip(remembered) {
            let RegisteredKey { index, key, vrf_root } = *registered;
            let vrf_root = vrf_root.ok_or_else(|| refused(text!("splits.noVrfRoot", index)))?;
            let lifetime = choose_lifetime(choice, chain, izar, &stakes, index)?;
            splits.push(PlannedSplit {
                summary: summary(*validator, index, lifetime, chain.spec),
                context: members.context(chain, *validator, index),
                record: KeyRecord { key, vrf_root },
                lifetime,
                remembered,
            });
        }
        splits.sort_by_key(|split| split.summary.index);

        let mut unregistered = Vec::new();
        if validators.is_empty() {
            unregistered
                .extend(members.validators.iter().filter(|it| !registered.contains_key(it)));
        }
        let disk_bytes = splits.iter().map(|it| it.summary.table_bytes + VRF_CACHE_BYTES).sum();
        let free_bytes = self.on_tables(|tables| Ok(tables.free_bytes())).await.unwrap_or_default();
        Ok(SplitPlan {
            cluster: members.id,
            is_private_network,
            splits,
            unregistered,
            disk_bytes,
            free_bytes,
            upload_bytes: disk_bytes * members.peers().count() as u64,
            recipients,
        })
    }

    /// Fails if this cluster couldn't sign with a split.
    pub(super) fn check_operators(&self) -> Result<(), UiError> {
        let members = &self.node.members;
        match self.node.facts.eligibility(members.id, members.threshold) {
            SplitEligibility::Eligible => Ok(()),
            SplitEligibility::Blocked(obstacle) => Err(refused(obstacle.to_string())),
            SplitEligibility::Unknown => Err(UiError::new(ErrorCode::NotReady, None)),
        }
    }

    /// The keys of the `chosen` validators. Without a choice, all that are registered.
    fn registered_keys(
        &self,
        chosen: &[ValidatorPubkey],
    ) -> Result<BTreeMap<ValidatorPubkey, RegisteredKey>, UiError> {
        let registrations = self.node.facts.registrations();
        let mut found = BTreeMap::new();
        for validator in &self.node.members.validators {
            let registered = registrations.of(*validator).and_then(|it| it.registered);
            if chosen.is_empty() || chosen.contains(validator) {
                found.extend(registered.map(|registered| (*validator, registered)));
            }
        }

        if found.is_empty() || chosen.iter().any(|validator| !found.contains_key(validator)) {
            return Err(refused(text!("splits.unregistered")));
        }
        if found.len() > MAX_OFFERED_SPLITS {
            return Err(refused(text!("splits.count", limit = MAX_OFFERED_SPLITS)));
        }
        Ok(found)
    }

    pub(super) async fn chain(&self) -> Result<Chain<'_>, UiError> {
        let spec = &*self.node.spec;
        let id = *self.chain_id.get_or_try_init(|| Box::pin(self.read_chain_id())).await?;
        Ok(Chain { id, spec, now: spec.epoch_of(spec.slot_at(clock::now()).unwrap_or_default()) })
    }

    /// Only a private network's ID has to be asked for.
    async fn read_chain_id(&self) -> Result<u64, UiError> {
        for (node, status) in self.node.beacon.nodes_with_status() {
            if status.network_ok
                && let Ok(config) = node.config().await
                && let Some(id) = config.get("DEPOSIT_CHAIN_ID").and_then(|id| id.as_str())
                && let Ok(id) = id.parse()
            {
                return Ok(id);
            }
        }
        Err(chain_unread("DEPOSIT_CHAIN_ID"))
    }

    /// Estimates the total from a sample of one slot's attesters. After Izar, that misses the small
    /// validators who don't attest, which only makes periods shorter.
    async fn read_stakes(&self, indices: &[ValidatorIndex]) -> Result<Stakes, UiError> {
        let (spec, beacon) = (&self.node.spec, &self.node.beacon);
        let slot = spec.slot_at(clock::now()).unwrap_or_default().saturating_sub(STAKE_AGE_SLOTS);
        let committees = beacon.committees(slot).await.map_err(chain_unread)?;
        let in_slot = Vec::from_iter(committees.iter().flat_map(|it| &it.validators).copied());
        let attesters = spec.slots_per_epoch().saturating_mul(in_slot.len() as u64);
        let sample = Vec::from_iter(in_slot.into_iter().take(SAMPLED_VALIDATORS));

        let asked = Vec::from_iter(BTreeSet::from_iter(sample.iter().chain(indices).copied()));
        let found = beacon.balances(slot, &asked).await.map_err(chain_unread)?;
        if let Some(index) = indices.iter().find(|index| !found.contains_key(index)) {
            return Err(chain_unread(format!("no balance of validator {index}")));
        }

        let balances = found.into_iter().map(|(index, it)| (index, it.effective_balance)).collect();
        Ok(Stakes::estimate(balances, &sample, attesters))
    }

    /// Also gets the peer's current status, because it may have replaced its share key.
    async fn remembered_by(
        &self,
        peer: OperatorIndex,
        keys: &[XmssPubkey],
    ) -> Result<Vec<UsedLeaves>, UiError> {
        self.exchange_status(peer).await.ok_or_else(|| no_answer(peer))?;
        let response = self.ask(peer, &SplitRequest::UsedLeaves(keys.to_vec())).await;
        let used = response.and_then(|json| serde_json::from_slice::<Vec<UsedLeaves>>(&json).ok());
        used.filter(|used| used.len() == keys.len()).ok_or_else(|| no_answer(peer))
    }

    fn confirmed_recipients(&self, confirmed: Root) -> Result<Vec<String>, UiError> {
        let members = &self.node.members;
        match self.state().recipients(members) {
            Some(all) if keys_hash(members.id, &all) == confirmed => {
                Ok(all.iter().map(hex::encode).collect())
            }
            _ => Err(refused(text!("splits.keysChanged"))),
        }
    }
}

/// A practice run's user is waiting, so its split is about 20 minutes long, with a table of 4 MB.
/// New signers skip their first period, so that's short too.
fn for_practice(choice: LifetimeChoice, now: Epoch) -> LifetimeChoice {
    LifetimeChoice {
        first_epoch: choice.first_epoch.or(Some(now.get())),
        epochs: choice.epochs.or(Some(408)),
        period: choice.period.or(Some(8)),
    }
}

fn choose_lifetime(
    choice: LifetimeChoice,
    chain: Chain<'_>,
    izar: Epoch,
    stakes: &Stakes,
    index: ValidatorIndex,
) -> Result<Lifetime, UiError> {
    let slots_per_epoch = u32::try_from(chain.spec.slots_per_epoch()).unwrap_or(u32::MAX);
    let balance = stakes.balances.get(&index).copied().unwrap_or_default();
    let usual = Lifetime::usual(chain.now, izar, slots_per_epoch, balance, stakes.total);
    let lifetime = Lifetime {
        first_epoch: choice.first_epoch.map_or(usual.first_epoch, Epoch::new),
        epochs: choice.epochs.unwrap_or(usual.epochs),
        period: choice.period.unwrap_or(usual.period),
        slots_per_epoch,
    };

    let end = lifetime.first_epoch.saturating_add(lifetime.epochs.into());
    if lifetime.leaves().is_err() || end <= chain.now {
        return Err(refused(text!("splits.lifetime", index)));
    }
    Ok(lifetime)
}

fn refused(reason: String) -> UiError {
    UiError::value_refused(reason)
}

fn chain_unread(details: impl ToString) -> UiError {
    let remedy = text!("splits.chainUnread");
    UiError { remedy, ..UiError::because(ErrorCode::NotReady, details) }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::{ForkName, GWEI_PER_ETH};

    use super::*;

    #[test]
    fn renewal_after_izar_counts_the_balances_of_the_few_attesters() {
        // Five of six attesters on mainnet are among the largest validators.
        let sample = Vec::from_iter((0..6).map(ValidatorIndex::new));
        let amounts = [32, 2048, 2048, 2048, 2048, 2048].map(|eth| Gwei::new(eth * GWEI_PER_ETH));
        let stakes = Stakes::estimate(sample.iter().copied().zip(amounts).collect(), &sample, 6144);

        let spec = chain_spec(ForkName::Izar, 32);
        let chain = Chain { id: 1, spec: &spec, now: Epoch::new(100) };
        let usual = |index| {
            choose_lifetime(LifetimeChoice::default(), chain, Epoch::new(0), &stakes, index)
                .unwrap()
        };
        assert_eq!((usual(sample[0]).period, usual(sample[0]).leaves()), (1024, Ok(92_394)));
        assert_eq!((usual(sample[1]).period, usual(sample[1]).first_epoch), (32, Epoch::new(132)));
    }
}
