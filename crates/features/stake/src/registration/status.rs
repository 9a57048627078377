//! What the node knows about its validators' registrations, and its view.

use std::collections::BTreeMap;

use hearth_api::key_registration::{
    KeyOrigin, KeyRegistrations, KeyStage, KeyStatus, RegisteredKey,
};
use hearth_api::stake::{FollowedRequest, StakeAnnouncement};
use hearth_beacon::{ChainValidator, ValidatorName};
use hearth_types::{ValidatorIndex, ValidatorPubkey, VrfRoot, XmssPubkey};
use hearth_xmss::KeyRecord;

use super::dates::izar_schedule;
use super::evidence::{Evidence, KeyChange, Newest};
use super::records::{Claim, KeyRecords, announcement};
use super::tracked::Fate;
use crate::state::ChainState;

const UNKNOWN_ROOT: VrfRoot = VrfRoot::new([0; 40]);

#[derive(Default)]
pub(crate) struct KeyMemory {
    /// `None` until the file has been read.
    pub(crate) records: Option<KeyRecords>,
    pub(crate) evidence: Evidence,
    /// The other operators' announcements, each with its operator's name.
    pub(crate) announced: Vec<(String, StakeAnnouncement)>,
    validators: BTreeMap<ValidatorPubkey, Watched>,
    deadline_ms: Option<u64>,
    /// Whether `validators` reflects every request so far.
    is_current: bool,
}

/// A validator at the last poll.
struct Watched {
    index: ValidatorIndex,
    has_address: bool,
    newest: Newest,
}

impl Watched {
    fn registered(&self) -> Option<RegisteredKey> {
        if self.newest.stage != KeyStage::Finalized {
            return None;
        }
        let KeyRecord { key, vrf_root } = self.newest.record()?;
        let vrf_root = if vrf_root == UNKNOWN_ROOT { None } else { Some(vrf_root) };
        Some(RegisteredKey { index: self.index, key, vrf_root })
    }
}

impl KeyMemory {
    /// Judges these validators by the current evidence.
    pub(crate) fn assess(&mut self, validators: &[&ChainValidator], state: &ChainState) {
        let has_begun = state.is_after_izar();
        let watch = |validator: &&ChainValidator| {
            let newest = if has_begun {
                self.after_izar(validator)
            } else {
                self.evidence.newest(validator, state)
            };
            let has_address = validator.address().is_some();
            (validator.pubkey, Watched { index: validator.index, has_address, newest })
        };
        self.validators = validators.iter().map(watch).collect();
        self.is_current = has_begun || self.evidence.are_logs_current;
        self.deadline_ms = izar_schedule(state).and_then(|izar| state.start_ms(izar.deadline));
    }

    /// Makes each assessment unknown that the validator's record in this state after Izar
    /// contradicts. Either beacon node may be the false one, so someone else's key stays in view.
    pub(crate) fn compare_with(&mut self, forked: &ChainState) {
        let mut validators = std::mem::take(&mut self.validators);
        for (key, watched) in &mut validators {
            if watched.newest.change.is_some_and(|it| self.origin(*key, it) != KeyOrigin::Own) {
                continue;
            }
            let record = forked.validator(*key).and_then(|it| self.after_izar(it).record());
            if record.map(|it| it.key) != watched.newest.record().map(|it| it.key) {
                watched.newest = Newest::UNKNOWN;
            }
        }
        self.validators = validators;
    }

    /// The registration that Izar has put into the validator's record.
    fn after_izar(&self, validator: &ChainValidator) -> Newest {
        let Some(izar) = &validator.izar else { return Newest::UNKNOWN };
        if !izar.is_registered {
            return Newest { stage: KeyStage::None, change: None };
        }

        // Some beacon nodes leave the root out. The key must then identify the registration.
        let vrf_root = izar.vrf_root.unwrap_or_else(|| {
            let mut known = self.records.iter().flat_map(|records| {
                let claimed = records.claims.get(&validator.pubkey).map(|claim| claim.record);
                records.shown_for(validator.pubkey).chain(claimed)
            });
            known.find(|it| it.key == izar.key).map_or(UNKNOWN_ROOT, |it| it.vrf_root)
        });
        let record = Some(KeyRecord { key: izar.key, vrf_root });
        Newest {
            stage: KeyStage::Finalized,
            change: Some(KeyChange { record, sweep_threshold: 0 }),
        }
    }

    /// The key that a validator will have after Izar, once its registration is finalized.
    pub(crate) fn finalized_key(&self, validator: ValidatorPubkey) -> Option<XmssPubkey> {
        Some(self.validators.get(&validator)?.registered()?.key)
    }

    pub(crate) fn forget_validators(&mut self) {
        self.validators.clear();
    }

    /// The key of a watched validator.
    pub(crate) fn key_of(&self, name: ValidatorName) -> Option<ValidatorPubkey> {
        let mut validators = self.validators.iter();
        validators.find(|(_, it)| name == ValidatorName::Index(it.index)).map(|(key, _)| *key)
    }

    fn newest(&self, validator: ValidatorPubkey) -> Newest {
        self.validators.get(&validator).map_or(Newest::UNKNOWN, |watched| watched.newest)
    }

    /// Stores what the last assessment means for the origins of keys.
    pub(crate) fn update_origins(&mut self) {
        let claims = Vec::from_iter(self.claims());
        let Some(records) = &mut self.records else { return };
        records.claims.extend(claims);
        for (&validator, watched) in &self.validators {
            // The owner's last transaction also counts if another has arrived instead, or after it.
            let last_sent = records
                .transactions
                .iter()
                .rfind(|it| it.validator == validator && (it.is_sent || it.fate == Fate::Logged))
                .filter(|it| !it.is_outstanding())
                .filter(|it| self.evidence.logged(validator).any(|log| log.block >= it.from_block))
                .and_then(|it| it.change.record);
            for record in last_sent.into_iter().chain(watched.newest.record()) {
                records.supersede_by(validator, record);
            }
        }
    }

    /// The operators who have announced the validators' newest keys.
    fn claims(&self) -> impl Iterator<Item = (ValidatorPubkey, Claim)> {
        self.validators.iter().filter_map(|(validator, watched)| {
            let record = watched.newest.record()?;
            let expected = announcement(watched.index, record);
            let matching = self.announced.iter().filter(|(_, announced)| *announced == expected);
            let mut names = Vec::from_iter(matching.map(|(name, _)| name.clone()));
            names.dedup();
            (!names.is_empty()).then_some((*validator, Claim { record, names }))
        })
    }

    fn origin(&self, validator: ValidatorPubkey, change: KeyChange) -> KeyOrigin {
        let (Some(records), Some(record)) = (&self.records, change.record) else {
            return KeyOrigin::Foreign;
        };
        if records.shown_for(validator).any(|own| own == record) {
            return KeyOrigin::Own;
        }

        // On the node that has the owner's files, no operator's word explains another key.
        let is_owners_node = records.shown_for(validator).next().is_some();
        match records.claims.get(&validator) {
            Some(claim) if claim.record == record && !is_owners_node => {
                KeyOrigin::Announced { names: claim.names.clone() }
            }
            _ => KeyOrigin::Foreign,
        }
    }

    pub(crate) fn view(&self) -> KeyRegistrations {
        let status = |(&validator, watched): (&ValidatorPubkey, &Watched)| KeyStatus {
            validator,
            has_address: watched.has_address,
            stage: watched.newest.stage,
            origin: watched.newest.change.map(|change| self.origin(validator, change)),
            outstanding: self
                .records
                .as_ref()
                .and_then(|records| Some(records.outstanding(validator)?.id)),
            registered: watched.registered(),
        };
        let validators = self.validators.iter().map(status).collect();
        KeyRegistrations { deadline_ms: self.deadline_ms, validators }
    }

    /// The tracked transactions, newest first.
    pub(crate) fn requests(&self) -> impl Iterator<Item = FollowedRequest> {
        let transactions = self.records.iter().flat_map(|records| &records.transactions);
        transactions
            .rev()
            .map(|tracked| tracked.to_view(self.newest(tracked.validator), self.is_current))
    }
}
