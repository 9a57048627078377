//! Reads the signing history of the old validator client, when the organizer starts a split.

use hearth_api::error::UiError;
use hearth_api::forming::{BeginCeremonyRequest, Forming, HISTORY_REFUSED};
use hearth_cluster::OldHistory;
use hearth_runtime::{absolute, sentence};
use hearth_slashing_data::Coverage;
use hearth_text::text;
use hearth_types::{Networks, Root};

use super::lobby::unknown_network;

/// Old signing history of a split, with its protection.
#[derive(Clone, Debug)]
pub struct JudgedHistory {
    pub(super) history: OldHistory,
    pub(super) coverage: Coverage,
}

/// Reads the history that the request names, or else the one next to the keystores. Blocks.
///
/// Nothing is read before the owner has confirmed that the client has lost the keys. `chain`: genesis validators root
/// from the beacon nodes.
pub(super) fn read(
    request: &BeginCeremonyRequest,
    forming: &Forming,
    networks: &Networks,
    chain: Option<Root>,
) -> Result<Option<JudgedHistory>, UiError> {
    let Some(view) = forming.old_history.as_ref().filter(|_| request.keys_removed == Some(true)) else {
        return Ok(None);
    };
    // An earlier app cannot name an export. Its last page asks for an import by hand.
    let found =
        view.found.as_ref().filter(|found| found.export.is_none() && request.without_history != Some(true));
    let Some(path) = request.history.as_ref().or(found.map(|found| &found.path)) else { return Ok(None) };

    let network = networks.by_name(&forming.plan.network).ok_or_else(unknown_network)?;
    let history = OldHistory::read(&[absolute(path)?], &forming.plan.split, network, chain)
        .map_err(|error| refused(sentence(&text!("split.historyUnusable", error))))?;
    match forming.plan.split.iter().find(|validator| !history.contains(validator)) {
        Some(validator) => Err(refused(text!("split.unlisted", validator = validator.abbreviated()))),
        None => Ok(Some(JudgedHistory { coverage: history.coverage(&forming.plan.split), history })),
    }
}

fn refused(remedy: String) -> UiError {
    UiError { details: Some(HISTORY_REFUSED.to_owned()), ..UiError::value_refused(remedy) }
}
