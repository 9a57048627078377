//! Lobby of a cluster whose validators exist already. The organizer has their keys.

use std::sync::Arc;

use hearth_api::error::UiError;
use hearth_crypto::SecretKey;
use hearth_obol::ceremony::Split;
use hearth_text::text;

use super::super::kept::Side;
use super::super::keystores::pick;
use super::Lobby;

impl Lobby {
    /// Input of the key ceremony. `None`: the keys are new.
    pub(super) fn split(&self) -> Option<Split> {
        let terms = match &self.side {
            Side::Organizer(organizer) => organizer.terms(),
            Side::Participant(participant) => &participant.invite().terms,
            Side::Named(_) => return None,
        };
        let split = terms.split.as_ref()?;
        Some(Split {
            validators: split.validators(),
            registered_at_s: split.planned_s,
            keys: Arc::clone(&self.keys),
        })
    }

    pub(in super::super) fn needs_keys(&self) -> bool {
        let is_organizer = matches!(self.side, Side::Organizer(_));
        is_organizer && self.keys.is_empty() && !self.is_formed() && self.split().is_some()
    }

    /// Checks that the organizer may start the ceremony. The others can get a cluster that signs even if it fails here,
    /// so the old validator client must have lost the keys before.
    pub(in super::super) fn check_split(&self, are_keys_removed: bool) -> Result<(), UiError> {
        match self.split() {
            Some(_) if self.needs_keys() => Err(UiError::value_refused(text!("split.notOpen"))),
            Some(_) if !are_keys_removed => Err(UiError::value_refused(text!("split.notRemoved"))),
            _ => Ok(()),
        }
    }

    /// Takes the keys that this lobby lacks, if any.
    pub(in super::super) fn offer_keys(&mut self, keys: &[SecretKey]) -> Result<(), UiError> {
        if let Some(split) = self.split().filter(|_| self.needs_keys()) {
            let picked = pick(keys, &split.validators);
            self.keys = picked.ok_or_else(|| UiError::value_refused(text!("split.otherKeys")))?;
        }
        Ok(())
    }
}
