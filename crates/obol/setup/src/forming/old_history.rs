//! Reads the old validator client's signing history (slashing protection data) when an organizer
//! starts splitting existing validator keys into key shares.

use hearth_api::error::UiError;
use hearth_api::forming::{BeginCeremonyRequest, ClusterPlan};
use hearth_api::split::FoundHistory;
use hearth_cluster::OldHistory;
use hearth_runtime::absolute;
use hearth_slashing_data::{Coverage, SlashingDataError};
use hearth_types::{Networks, Root};

use crate::refusal::Refusal;

/// The old validator client's signing history, with an assessment of how well it protects the keys
/// being split.
#[derive(Clone, Debug)]
pub struct AssessedHistory {
    pub(super) history: OldHistory,
    pub(super) coverage: Coverage,
}

/// Where the signing history comes from.
#[derive(Debug, Eq, PartialEq)]
pub(super) enum HistorySource {
    /// The folder with what the old client returned when it deleted the keys, and a file that
    /// the owner has named as well.
    Returned(String, Option<String>),
    /// A file or database that the owner has named, or that is next to the keystores.
    File(String),
    /// The owner has chosen to go on without a history.
    Waived,
}

impl HistorySource {
    /// Takes the history that the old client has `returned` and the one that the request names, or
    /// else the one that was `found` next to the keystores.
    pub(super) fn choose(
        returned: Option<String>,
        request: BeginCeremonyRequest,
        found: Option<FoundHistory>,
    ) -> Result<Self, Refusal> {
        if let Some(folder) = returned {
            return Ok(Self::Returned(folder, request.history));
        }
        if let Some(path) = request.history {
            return Ok(Self::File(path));
        }
        if request.without_history == Some(true) {
            return Ok(Self::Waived);
        }

        match found {
            // A database that has to be exported first can't be used directly.
            Some(FoundHistory { path, export: None, .. }) => Ok(Self::File(path)),
            _ => Err(Refusal::NoHistory),
        }
    }

    /// Reads the history of the plan's validators, if there is one. Blocks. `chain` is the genesis
    /// validators root according to the beacon nodes.
    ///
    /// Errors: the history is unusable, or it's a file that lacks one of the validators.
    pub(super) fn read(
        &self,
        plan: &ClusterPlan,
        networks: &Networks,
        chain: Option<Root>,
    ) -> Result<Option<AssessedHistory>, UiError> {
        let paths = match self {
            Self::Returned(folder, Some(named)) => vec![absolute(folder)?, absolute(named)?],
            Self::Returned(path, None) | Self::File(path) => vec![absolute(path)?],
            Self::Waived => return Ok(None),
        };
        let network = networks.by_name(&plan.network).ok_or(Refusal::UnknownNetwork)?;

        // A client returns no entry for a key that has never signed. A file without one is more
        // likely to be the wrong file.
        let is_returned = matches!(self, Self::Returned(..));
        let history = match OldHistory::read(&paths, &plan.split, network, chain) {
            Ok(history) => history,
            Err(SlashingDataError::NoClusterValidator(_) | SlashingDataError::NothingFound(_))
                if matches!(self, Self::Returned(_, None)) =>
            {
                return Ok(None);
            }
            Err(error) => return Err(Refusal::UnusableHistory { error: error.to_string() }.into()),
        };

        let unlisted = plan.split.iter().find(|validator| !history.contains(validator));
        if !is_returned && let Some(validator) = unlisted {
            return Err(Refusal::NotInHistory { validator: *validator }.into());
        }
        Ok(Some(AssessedHistory { coverage: history.coverage(&plan.split), history }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_owner_can_leave_out_the_history() {
        use HistorySource::{File, Returned, Waived};

        let readable = FoundHistory { program: "Teku".into(), path: "found".into(), export: None };
        let closed = FoundHistory { export: Some("export".into()), ..readable.clone() };
        let silent = BeginCeremonyRequest::default();
        let named = BeginCeremonyRequest { history: Some("named".into()), without_history: None };
        let waived = BeginCeremonyRequest { history: None, without_history: Some(true) };
        let returned = |named| Returned("api".into(), named);

        for (name, returned, request, found, expected) in [
            ("needs an export", None, &silent, Some(&closed), None),
            ("none found", None, &silent, None, None),
            ("found", None, &silent, Some(&readable), Some(File("found".into()))),
            ("named", None, &named, Some(&readable), Some(File("named".into()))),
            ("waived", None, &waived, Some(&readable), Some(Waived)),
            ("returned", Some("api".into()), &waived, Some(&closed), Some(returned(None))),
            ("both", Some("api".into()), &named, None, Some(returned(Some("named".into())))),
        ] {
            let chosen = HistorySource::choose(returned, request.clone(), found.cloned());
            assert_eq!(chosen.ok(), expected, "{name}");
        }
    }
}
