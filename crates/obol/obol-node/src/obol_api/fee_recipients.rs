//! Changes the fee recipient together with operators who run Charon, through Obol's public API.
//!
//! Those operators change it by signing a new *validator registration*, the message that tells
//! builders a validator's fee recipient and gas limit. The API collects the partial signatures. The
//! registration with the latest timestamp and a threshold of signatures applies.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hearth_api::error::{ErrorCode, UiError};
use hearth_beacon::WebService;
use hearth_cluster::RegistrationFile;
use hearth_home::clock;
use hearth_obol::cluster::{CollectedPartials, DEFAULT_GAS_LIMIT, read_collected_registrations};
use hearth_obol_duties::ClusterValidator;
use hearth_runtime::run_blocking;
use hearth_text::text;
use hearth_types::{
    Approved, ExecutionAddress, NonSlashableMessage, SignedObject, ValidatorPubkey,
    ValidatorRegistration,
};

use super::{ObolApi, ObolApiError, call};

/// How often to ask the API for new registrations.
const POLL_INTERVAL: Duration = Duration::from_secs(3_600);
/// How often to ask while a registration still needs more signatures.
const PENDING_POLL_INTERVAL: Duration = Duration::from_secs(600);
/// How far ahead of ours another operator's clock may be, in seconds.
const MAX_CLOCK_LEAD_S: u64 = 3_600;

/// Latest registration of each validator.
type Registrations = BTreeMap<ValidatorPubkey, ValidatorRegistration>;

impl ObolApi {
    /// Polls the API for registrations that enough operators have signed, until it's dropped.
    /// They're saved to the cluster's registration file, and take effect when another task reads
    /// it.
    pub(crate) async fn follow_fee_recipients(self: Arc<Self>) {
        loop {
            let is_complete = match self.fetch_fee_recipients().await {
                Ok(is_complete) => is_complete,
                Err(UiError { message, details, .. }) => {
                    let error = details.unwrap_or(message);
                    tracing::warn!(error, "cannot get fee recipients from Obol's API");
                    // Retry at the slow rate.
                    true
                }
            };
            tokio::time::sleep(if is_complete { POLL_INTERVAL } else { PENDING_POLL_INTERVAL })
                .await;
        }
    }

    /// Fetches and stores new registrations, if the API is turned on. Returns `false` if some
    /// registration still needs more signatures.
    pub(super) async fn fetch_fee_recipients(self: &Arc<Self>) -> Result<bool, UiError> {
        let Some(service) = self.service()? else { return Ok(true) };
        let collected = self.collected_registrations(&service).await?;
        let api = Arc::clone(self);
        run_blocking(move || api.store_registrations(&collected)).await
    }

    async fn collected_registrations(
        &self,
        service: &WebService,
    ) -> Result<Vec<CollectedPartials<ValidatorRegistration>>, ObolApiError> {
        let reply = call(service, "fee recipients", self.user().fetch_registrations()).await?;
        let Some(reply) = reply else { return Ok(Vec::new()) };
        // A long reply with many signatures takes seconds, and duties must not wait for it.
        let read = tokio::task::spawn_blocking(move || read_collected_registrations(&reply));
        Ok(read.await.map_err(std::io::Error::other)??)
    }

    /// Combines and stores the registrations that are newer than the stored ones. Returns `false`
    /// if one of them has too few valid signatures.
    fn store_registrations(
        &self,
        collected: &[CollectedPartials<ValidatorRegistration>],
    ) -> Result<bool, UiError> {
        let known = read_stored(&self.registrations)?;
        let mut new = Vec::new();
        let mut is_complete = true;
        for registration in collected {
            let message = registration.message;
            let Some(keys) = self.cluster.validators.get(&message.pubkey) else { continue };
            let is_outdated =
                known.get(&message.pubkey).is_some_and(|known| known.order() >= message.order());
            if is_outdated {
                continue;
            }

            let root = message.signing_root(self.plan.genesis());
            match registration.combine(keys, self.cluster.threshold, &root) {
                Some(signature) => {
                    new.push(SignedObject { message, signature: signature.to_bytes() })
                }
                None => is_complete = false,
            }
        }

        let added = self.registrations.add(&new);
        if added.map_err(|error| UiError::because(ErrorCode::Unwritable, error))? {
            tracing::info!("operators agreed on a fee recipient through Obol's API");
        }
        Ok(is_complete)
    }

    /// Signs and submits registrations with a new fee recipient, if the API is turned on. This is
    /// for operators who run Charon. Hearth nodes get the proposal directly.
    pub async fn propose_fee_recipient(
        self: &Arc<Self>,
        address: Approved<ExecutionAddress>,
    ) -> Result<(), UiError> {
        let Some(service) = self.service()? else { return Ok(()) };
        let sent = self.sign_registrations(&service, *address).await;
        sent.map_err(|error| UiError { stake: text!("obolApi.onlyHearth"), ..error })?;
        // Our signature may have been the last one needed. If this fetch fails, the next poll finds
        // the result.
        let _later = self.fetch_fee_recipients().await;
        Ok(())
    }

    /// Checks that a fee recipient proposal may be withdrawn. That's refused while the API is
    /// turned on, because our signature would stay there.
    pub fn allow_withdrawal(&self) -> Result<(), UiError> {
        self.service()?
            .map_or(Ok(()), |_| Err(UiError::value_refused(text!("feeRecipient.atObol"))))
    }

    /// Returns each validator's latest registration, from our file or from the API.
    ///
    /// One from the API only counts if at least one operator has signed it, because the API could
    /// invent others. It also must not be dated in the future, which would keep builders from using
    /// it.
    pub(super) fn latest_registrations(
        &self,
        collected: &[CollectedPartials<ValidatorRegistration>],
        now_s: u64,
    ) -> Result<Registrations, UiError> {
        let mut latest = read_stored(&self.registrations)?;
        for registration in collected {
            let message = registration.message;
            let Some(keys) = self.cluster.validators.get(&message.pubkey) else { continue };
            let is_older =
                latest.get(&message.pubkey).is_some_and(|known| known.order() >= message.order());
            let is_in_future = message.timestamp_s > now_s.saturating_add(MAX_CLOCK_LEAD_S);
            if is_older || is_in_future {
                continue;
            }

            let root = message.signing_root(self.plan.genesis());
            let has_valid_signature = !registration.by_share(&keys.shares, &root).is_empty();
            if has_valid_signature {
                latest.insert(message.pubkey, message);
            }
        }
        Ok(latest)
    }

    /// Signs a registration with `fee_recipient` for each validator, and submits the partial
    /// signatures.
    async fn sign_registrations(
        self: &Arc<Self>,
        service: &WebService,
        fee_recipient: ExecutionAddress,
    ) -> Result<(), UiError> {
        let api = Arc::clone(self);
        let now_s = clock::now().get() / 1_000;
        let collected = self.collected_registrations(service).await?;
        let latest = run_blocking(move || api.latest_registrations(&collected, now_s)).await?;

        let message = |(pubkey, keys): (&ValidatorPubkey, &ClusterValidator)| {
            next_registration(*pubkey, keys.gas_limit, latest.get(pubkey), (fee_recipient, now_s))
        };
        let messages: Vec<ValidatorRegistration> =
            self.cluster.validators.iter().map(message).collect();

        let unsigned = |message: &ValidatorRegistration| {
            (message.pubkey, NonSlashableMessage::ValidatorRegistration(*message))
        };
        let signatures = self.sign(messages.iter().map(unsigned).collect()).await?;
        let signed = messages.into_iter().zip(signatures);
        let signed: Vec<_> = signed
            .map(|(message, signature)| SignedObject { message, signature: signature.to_bytes() })
            .collect();

        let request = self.user().submit_registrations(&signed);
        Ok(self.submit(service, "partial registrations", request).await?)
    }
}

fn read_stored(file: &RegistrationFile) -> Result<Registrations, UiError> {
    let signed = file.read().map_err(|error| UiError::because(ErrorCode::Unreadable, error))?;
    Ok(signed.into_iter().map(|signed| (signed.message.pubkey, signed.message)).collect())
}

/// Returns the registration to sign in order to change the fee recipient.
///
/// If the `latest` one already has that address, it's reused, because partial signatures can only
/// be combined for the same message. Otherwise the new one is dated after it.
///
/// Source: obol-cluster.md 11.
fn next_registration(
    pubkey: ValidatorPubkey,
    gas_limit: Option<u64>,
    latest: Option<&ValidatorRegistration>,
    (fee_recipient, now_s): (ExecutionAddress, u64),
) -> ValidatorRegistration {
    let gas_limit =
        latest.map(|latest| latest.gas_limit).or(gas_limit).unwrap_or(DEFAULT_GAS_LIMIT);
    let earliest_s = latest.map_or(0, |latest| latest.timestamp_s.saturating_add(1));
    let new = ValidatorRegistration {
        fee_recipient,
        gas_limit,
        timestamp_s: now_s.max(earliest_s),
        pubkey,
    };
    latest.filter(|latest| latest.fee_recipient == fee_recipient).copied().unwrap_or(new)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proposal_joins_the_latest_one_for_the_same_address() {
        let registration = |to: u8, gas_limit, timestamp_s| ValidatorRegistration {
            fee_recipient: ExecutionAddress::new([to; 20]),
            gas_limit,
            timestamp_s,
            pubkey: ValidatorPubkey::new([1; 48]),
        };
        for (name, latest, expected) in [
            ("the first one", None, registration(7, 36, 100)),
            ("of another operator", Some(registration(7, 60, 90)), registration(7, 60, 90)),
            ("another address", Some(registration(8, 60, 90)), registration(7, 60, 100)),
            ("its clock is ahead", Some(registration(8, 60, 100)), registration(7, 60, 101)),
        ] {
            let change = (ExecutionAddress::new([7; 20]), 100);
            let found =
                next_registration(ValidatorPubkey::new([1; 48]), Some(36), latest.as_ref(), change);
            assert_eq!(found, expected, "{name}");
        }
    }
}
