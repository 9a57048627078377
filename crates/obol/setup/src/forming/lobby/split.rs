//! The steps of a lobby that splits the keys of existing validators into key shares, instead of
//! creating new keys. Only the organizer has the whole keys. It also sends the old validator
//! client's signing history (slashing protection data) to the participants.

use std::path::Path;
use std::sync::Arc;

use hearth_api::error::UiError;
use hearth_api::split::OldHistoryView;
use hearth_cluster::{OldHistory, history_near};
use hearth_lobby::SplitTerms;
use hearth_obol::ceremony::Split;
use hearth_runtime::run_blocking;
use hearth_slashing_data::SlashingDataError;
use hearth_text::text;

use super::super::LobbyResources;
use super::super::kept::Side;
use super::super::keystores::{Keys, Keystores, pick_keys};
use super::Lobby;
use crate::ceremony::JOURNAL;
use crate::refusal::Refusal;

impl Lobby {
    /// Returns the terms of the split, or `None` if the ceremony creates new keys.
    pub(super) fn split_terms(&self) -> Option<&SplitTerms> {
        self.side.terms()?.split.as_ref()
    }

    /// Returns the key ceremony's input for a split, or `None` if the ceremony creates new keys.
    ///
    /// This is the only way from the whole keys into a ceremony, so it fails unless they're gone
    /// from the old validator client. From here on they can't be put back, because the other
    /// operators can end up with a cluster that signs even if the ceremony fails on this node.
    pub(super) async fn release_split(
        &mut self,
        resources: &LobbyResources,
    ) -> Result<Option<Split>, UiError> {
        let Some(terms) = self.split_terms() else { return Ok(None) };
        let split = Split {
            validators: terms.validators(),
            registered_at_s: terms.planned_s,
            keys: Arc::clone(&self.keys),
        };

        // A ceremony with a journal has been here before, and may hold this node's only key share.
        let resumes = self.folder.join(JOURNAL).exists();
        if !split.keys.is_empty() && !resumes {
            let validators = self.announced_plan().split;
            let old_clients = resources.old_clients.clone();
            let beacon_nodes = resources.settings.in_effect().beacon_nodes;
            let release = move || old_clients.release(&validators, &beacon_nodes);
            let _removed = run_blocking(release).await?;
        }
        Ok(Some(split))
    }

    /// Whether this node organizes a split, but doesn't have the keys. They're only held in memory,
    /// so this happens after a restart.
    pub(in super::super) fn needs_keys(&self) -> bool {
        let is_organizer = matches!(self.side, Side::Organizer(_));
        is_organizer && self.keys.is_empty() && !self.is_formed() && self.split_terms().is_some()
    }

    /// The whole keys that this node is about to split.
    pub(in super::super) fn keys(&self) -> Keys {
        Arc::clone(&self.keys)
    }

    /// Takes the keys to split from `keystores`, if this lobby still needs them. Fails if one is
    /// missing.
    pub(in super::super) fn offer_keys(&mut self, keystores: &Keystores) -> Result<(), UiError> {
        if !self.needs_keys() {
            return Ok(());
        }

        let plan = self.announced_plan();
        self.keys = pick_keys(&keystores.keys, &plan.split).ok_or(Refusal::OtherKeystores)?;

        let mut origin = keystores.origin.clone();
        origin.validators.retain(|validator| plan.split.contains(&validator.pubkey));
        let folder = origin.folder.as_deref().map(Path::new);
        self.found_history = folder.and_then(|folder| history_near(folder, &plan.network));
        self.keys_to_remove = Some(origin);
        Ok(())
    }

    /// Describes the old validator client's signing history for the app. Returns `None` unless this
    /// node organizes a split.
    pub(in super::super) fn old_history(&self) -> Option<OldHistoryView> {
        let Side::Organizer(organizer) = &self.side else { return None };
        let is_split = organizer.terms().split.is_some();
        if !is_split {
            return None;
        }

        let coverage = self.history_coverage.as_ref();
        let now = hearth_home::clock::now();
        let sent = if organizer.history.is_some() {
            Some(OldHistory::path_in(&self.folder).display().to_string())
        } else {
            None
        };
        Some(OldHistoryView {
            found: self.found_history.clone(),
            sent,
            summary: coverage.map(|coverage| coverage.summary(now)),
            warning: coverage
                .and_then(|coverage| coverage.gaps(now))
                .map(|gaps| text!("oldHistory.allImport", gaps)),
        })
    }

    /// Checks the signing history that the organizer sent, and saves it. This happens before the
    /// ceremony, so that a crash can't leave key shares on disk without their history.
    pub(super) fn store_received_history(&self) -> Result<(), SlashingDataError> {
        // A participant always knows its network.
        let (Side::Participant(participant), Some(network)) = (&self.side, &self.network) else {
            return Ok(());
        };
        let Some(json) = participant.history() else { return Ok(()) };
        Ok(OldHistory::from_json(json, &self.announced_plan().split, network)?
            .store(&self.folder)?)
    }
}
